/* Implements acme.h. */
#include "applets/lib/routes/traefik/acme.h"
#include <stdio.h>
#include <strings.h>
#include "applets/lib/routes/route.h"

enum { LIST_MAX = 2048 }; /* leaves most of a route's text for the router */

static bool is_acme_key(struct slice key)
{
	return slice_is(key, "url") || slice_is(key, "email") || slice_is(key, "eab") ||
	       slice_is(key, "profile") || slice_is(key, "dns") || slice_is(key, "domain");
}

int traefik_acme_add(const char *list, int with_domains, struct buf *text, struct errmsg *msg)
{
	for (struct slice rest = slice_trim(slice_of(list)); rest.len;) {
		struct slice value = slice_cut(&rest, ',');
		struct slice key = slice_trim(slice_cut(&value, '='));
		char name[sizeof("acme-profile")];

		if (!is_acme_key(key) || !slice_trim(value).len)
			return errmsg_set(msg, ERR_INVALID,
					  "\"%.*s\" is not url=URL, email=ADDRESS, eab=SECRET, "
					  "profile=NAME, dns=PROVIDER:SECRET or domain=NAME",
					  SLICE_SHOWN(key));
		if (!with_domains && slice_is(key, "domain"))
			continue;
		(void)snprintf(name, sizeof(name), "acme-%.*s", SLICE_ARGS(key)); /* it fits */
		if (route_add(text, slice_of(name), slice_trim(value), msg) < 0)
			return ERR_INVALID;
	}
	return 0;
}

int traefik_acme_check(const char *list, struct errmsg *msg)
{
	struct lb_route *route = NULL;
	struct buf text;

	buf_init(&text, LIST_MAX);
	buf_add_str(&text, "host=example.org\ncertificate=" ROUTE_ACME "\n");
	int err = traefik_acme_add(list, 1, &text, msg);

	if (err == 0)
		err = route_parse(buf_str(&text), &route, msg);
	route_free(route);
	buf_done(&text);
	return err < 0 ? errmsg_prefix(msg, ERR_INVALID, "--traefik-acme") : 0;
}

bool traefik_acme_has(const char *list, const char *key)
{
	for (struct slice rest = slice_of(list); rest.len;) {
		struct slice pair = slice_cut(&rest, ',');

		if (slice_is(slice_trim(slice_cut(&pair, '=')), key))
			return true;
	}
	return false;
}

void traefik_acme_domains(struct arena *a, const struct labels *options, struct strings *names)
{
	for (uint32_t i = 0; i < options->count; i++) {
		struct slice rest = slice_of(options->items[i].value);

		if (strncasecmp(options->items[i].key, "tls.domains", strlen("tls.domains")) != 0)
			continue;
		while (rest.len && names->count < TRAEFIK_DOMAINS_MAX) {
			const char *name = arena_str(a, slice_trim(slice_cut(&rest, ',')));

			if (*name && !strings_have(names, name))
				*names = strings_with(a, names, name);
		}
	}
}
