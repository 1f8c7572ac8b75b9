/* Implements keyring.h. */
#include "applets/lib/routes/keyring.h"
#include "applets/lib/routes/subjects.h"
#include "codec/base64.h"
#include "applets/lib/model/payload.h"

/* A secret's name has no '*'. */
static char *name_after_subject(struct arena *a, const char *prefix, const char *host)
{
	int room = PAYLOAD_NAME_MAX - (int)strlen(prefix);
	char *name = (int)strlen(host) <= room ? arena_printf(a, "%s%s", prefix, host) :
		arena_printf(a, "%s%.*s-%08x", prefix, room - (int)strlen("-12345678"), host,
			     route_hash(slice_of(host)));

	if (*host == '*')
		name[strlen(prefix)] = '_';
	return name;
}

char *keyring_acme_name(struct arena *a, const char *host)
{
	return name_after_subject(a, "acme-", host);
}

char *keyring_order_name(struct arena *a, const char *host)
{
	return name_after_subject(a, "acme_order-", host);
}

char *keyring_host_name(struct arena *a, const struct lb_route *route, const char *host)
{
	const char *subject = subjects_find(&route->subjects, host);

	return keyring_acme_name(a, subject ? subject : route->subjects.items[0]);
}

void keyring_keeper_names(struct lb_route *route, struct buf *out)
{
	const struct lb_settings *s = &route->set;

	if (!strings_have(&s->certificate, ROUTE_ACME))
		return;
	if (s->acme_eab)
		buf_printf(out, KEYRING_KEEPER "%s\n", s->acme_eab);
	if (s->acme_dns)
		buf_printf(out, KEYRING_KEEPER "%s\n", subjects_dns_secret(s));
	for (uint32_t i = 0; i < route->subjects.count; i++)
		buf_printf(out, KEYRING_KEEPER "%s\n",
			   keyring_order_name(&route->arena, route->subjects.items[i]));
}

void keyring_names(struct lb_route *route, struct buf *out)
{
	const struct lb_settings *s = &route->set;

	if (s->backend_ca)
		buf_printf(out, "%s\n", s->backend_ca);
	if (s->forward_auth_ca)
		buf_printf(out, "%s\n", s->forward_auth_ca);
	for (uint32_t i = 0; i < s->basic_auth.count; i++)
		buf_printf(out, "%s\n", s->basic_auth.items[i]);
	for (uint32_t i = 0; i < route->rules.header_secrets.count; i++)
		buf_printf(out, "%s\n", route->rules.header_secrets.items[i]);
	for (uint32_t i = 0; i < s->certificate.count; i++) {
		struct slice rest = slice_of(s->certificate.items[i]);

		if (slice_is(rest, ROUTE_ACME)) {
			rest = SLICE(KEYRING_ACCOUNT ":" KEYRING_THUMBPRINT);
			for (uint32_t k = 0; k < route->subjects.count; k++)
				buf_printf(out, "%s\n", keyring_acme_name(&route->arena,
					route->subjects.items[k]));
			/* These serve until their wildcard exists. */
			for (uint32_t k = 0; s->acme_dns && k < s->host.count; k++)
				buf_printf(out, "%s\n",
					   keyring_acme_name(&route->arena, s->host.items[k]));
		}
		while (rest.len) {
			buf_add_slice(out, slice_cut(&rest, ':'));
			buf_add_char(out, '\n');
		}
	}
}

int keyring_is_used(const struct strings *routes, const char *name)
{
	for (uint32_t i = 0; i < routes->count; i++)
		for (struct slice rest = slice_of(routes->items[i]); rest.len;) {
			struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');

			if (slice_is(key, "acme-dns") && slice_cut(&value, ':').len &&
			    slice_is_nocase(value, name))
				return 1;
			if (slice_is(key, "request-header-secret") && slice_cut(&value, ':').len &&
			    slice_is_nocase(slice_trim(value), name))
				return 1;
			if ((slice_is(key, "certificate") || slice_is(key, "acme-eab") ||
			     slice_is(key, "backend-ca") || slice_is(key, "basic-auth") ||
			     slice_is(key, "forward-auth-ca")) &&
			    (slice_is_nocase(slice_cut(&value, ':'), name) ||
			     slice_is_nocase(value, name)))
				return 1;
		}
	return 0;
}

bool keyring_is_page(const struct strings *routes, const char *name)
{
	for (uint32_t i = 0; i < routes->count; i++)
		for (struct slice rest = slice_of(routes->items[i]); rest.len;) {
			struct slice value = slice_cut(&rest, '\n');

			if (slice_is(slice_cut(&value, '='), "error-page") &&
			    slice_is_nocase(value, name))
				return true;
		}
	return false;
}

int keyring_find(struct slice keyring, const char *name, struct buf *out)
{
	while (keyring.len) {
		struct slice line = slice_cut(&keyring, '\n');

		if (slice_is(slice_cut(&line, ' '), name))
			return base64_decode(line, out);
	}
	return ERR_NOT_FOUND;
}
