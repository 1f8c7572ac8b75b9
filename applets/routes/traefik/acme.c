/* Implements acme.h. */
#include "applets/routes/traefik/acme.h"
#include <stdio.h>
#include "applets/routes/route.h"

enum { LIST_MAX = 2048 }; /* leaves a router most of its text */

static int is_acme_key(struct slice key)
{
	return slice_is(key, "url") || slice_is(key, "email") || slice_is(key, "eab") ||
	       slice_is(key, "profile");
}

int traefik_acme_add(const char *list, struct buf *text, struct errmsg *msg)
{
	for (struct slice rest = slice_trim(slice_of(list)); rest.len;) {
		struct slice value = slice_cut(&rest, ',');
		struct slice key = slice_trim(slice_cut(&value, '='));
		char name[sizeof("acme-profile")];

		if (!is_acme_key(key) || !slice_trim(value).len)
			return errmsg_set(msg, ERR_INVALID,
					  "\"%.*s\" is not url=URL, email=ADDRESS, eab=SECRET or "
					  "profile=NAME",
					  SLICE_SHOWN(key));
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
	int err = traefik_acme_add(list, &text, msg);

	if (err == 0)
		err = route_parse(buf_str(&text), &route, msg);
	route_free(route);
	buf_done(&text);
	return err < 0 ? errmsg_prefix(msg, ERR_INVALID, "--traefik-acme") : 0;
}
