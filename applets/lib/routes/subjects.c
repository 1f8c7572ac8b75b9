/* Implements subjects.h. A wildcard stands for exactly one label (RFC 9525, 6.3). */
#include "applets/lib/routes/subjects.h"

const char *subjects_find(const struct strings *names, const char *host)
{
	const struct slice parent = slice_of(strchr(host, '.'));
	const char *wildcard = NULL;

	for (uint32_t i = 0; i < names->count; i++) {
		const char *name = names->items[i];

		if (slice_is_nocase(slice_of(host), name))
			return name;
		if (*name == '*' && parent.len && slice_is_nocase(parent, name + 1))
			wildcard = name;
	}
	return wildcard;
}

bool subjects_need_http(const struct lb_settings *s)
{
	return strings_have(&s->certificate, ROUTE_ACME) && !s->acme_dns;
}

bool subjects_spare_port(const struct lb_route *r, const struct lb_listen *at)
{
	return at->kind == LB_HTTP && r->subjects.count && r->set.acme_dns &&
	       r->set.redirect != OPTION_NO;
}

const char *subjects_dns_secret(const struct lb_settings *s)
{
	if (!s->acme_dns)
		return NULL;
	const char *end =
		s->acme_dns + strspn(s->acme_dns, "abcdefghijklmnopqrstuvwxyz0123456789-");

	return end > s->acme_dns && *end == ':' && end[1] > ' ' ? end + 1 : NULL;
}

const char *subjects_stand_in(struct arena *a, const struct lb_route *r)
{
	const struct strings *all = &r->set.certificate;

	if (!r->is_router || all->count != 2 || strcmp(all->items[0], ROUTE_ACME) != 0)
		return NULL;
	return arena_str(a, (struct slice){ all->items[1], strcspn(all->items[1], ":") });
}

int subjects_complete(struct lb_route *r, struct errmsg *msg)
{
	const struct lb_settings *s = &r->set;
	const int has_acme = strings_have(&s->certificate, ROUTE_ACME);

	/* The message does not quote the value, which may be a token. */
	if (s->acme_dns && !subjects_dns_secret(s))
		return errmsg_set(msg, ERR_INVALID,
				  "acme-dns: must be PROVIDER:SECRET, such as cloudflare:my_dns");
	if (s->acme_domain.count && !s->acme_dns)
		return errmsg_set(msg, ERR_INVALID, "acme-domain: needs acme-dns");
	/* Traefik routers are exempt from this check, because an acme-dns label applies to all
	 * routers of a service, including those without TLS. */
	if (s->acme_dns && !has_acme && !r->is_router)
		return errmsg_set(msg, ERR_INVALID, "acme-dns: needs the certificate acme");
	if (!has_acme)
		return 0;
	r->subjects = s->acme_domain;
	for (uint32_t i = 0; i < s->host.count; i++) {
		const char *host = s->host.items[i];

		if (*host == '*' && !s->acme_dns)
			return errmsg_set(msg, ERR_INVALID,
					  "host: acme gets the wildcard %.80s only with acme-dns",
					  host);
		if (*host == '*' && !strings_have(&r->subjects, host))
			r->subjects = strings_with(&r->arena, &r->subjects, host);
	}
	for (uint32_t i = 0; i < s->host.count; i++)
		if (!subjects_find(&r->subjects, s->host.items[i]))
			r->subjects = strings_with(&r->arena, &r->subjects, s->host.items[i]);
	return r->subjects.count ? 0 :
				   errmsg_set(msg, ERR_INVALID, "certificate: acme needs a host");
}
