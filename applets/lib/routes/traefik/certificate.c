/* Implements certificate.h. */
#include "applets/lib/routes/traefik/certificate.h"
#include "applets/lib/routes/subjects.h"
#include "applets/lib/routes/traefik/acme.h"

static int has_wildcard_name(const struct strings *names)
{
	for (uint32_t i = 0; i < names->count; i++)
		if (*names->items[i] == '*')
			return 1;
	return 0;
}

static void borrow_shared_domains(struct arena *a, const struct traefik_certificate *c,
				  struct strings *domains)
{
	for (uint32_t i = 0; i < c->hosts->count; i++) {
		const char *name = subjects_find(&c->shared->domains, c->hosts->items[i]);

		if (name && !subjects_find(domains, c->hosts->items[i]))
			*domains = strings_with(a, domains, name);
	}
}

static const char *name_unordered_domain(struct arena *a, const struct strings *domains,
					 const struct strings *hosts)
{
	const char *name = NULL;

	for (uint32_t i = 0; i < domains->count; i++)
		if (*domains->items[i] == '*' ||
		    (!name && !subjects_find(hosts, domains->items[i])))
			name = domains->items[i];
	if (!name)
		return NULL;
	return arena_printf(a,
			    "tls.domains: %.80s needs 'swarmbox swarm update --traefik-acme "
			    "dns=PROVIDER:SECRET'; without it, lb orders only the rule's hosts, "
			    "and public authorities publish them",
			    name);
}

static int write_acme_settings(const struct traefik_certificate *c, const struct strings *domains,
			       struct buf *text, struct errmsg *msg)
{
	/* Another provider cannot prove the swarm's domains. */
	int err = traefik_acme_add(c->shared->acme, !c->own_dns, text, msg);

	if (err == 0 && c->own_dns) /* the later line counts */
		err = route_add(text, SLICE("acme-dns"), slice_of(c->own_dns), msg);
	if (err == 0 && c->own_domain)
		err = route_add(text, SLICE("acme-domain"), slice_of(c->own_domain), msg);
	for (uint32_t i = 0; i < domains->count && err == 0; i++)
		err = route_add(text, SLICE("acme-domain"), slice_of(domains->items[i]), msg);
	buf_add_str(text, "certificate=" ROUTE_ACME "\n");
	return err;
}

int traefik_certificate_write(struct arena *a, struct traefik_certificate *c, struct buf *text,
			      struct errmsg *msg)
{
	const char *usual = c->own ? c->own : arena_str(a, slice_of(c->shared->certificate));
	const char *secret = *usual && strcmp(usual, ROUTE_ACME) != 0 ? usual : NULL;
	const int has_dns = c->own_dns || traefik_acme_has(c->shared->acme, "dns");
	int orders = c->has_resolver || (*usual && !secret), err = 0;
	struct strings domains = { 0 };

	traefik_acme_domains(a, c->options, &domains);
	if (has_dns)
		borrow_shared_domains(a, c, &domains);
	if (c->own || c->own_dns || c->own_domain)
		orders = !c->own || !secret;
	else if (has_dns)
		orders = domains.count || (orders && (c->hosts->count ||
						      traefik_acme_has(c->shared->acme, "domain")));
	else
		orders &= c->hosts->count && !has_wildcard_name(c->hosts) &&
			  !(secret && has_wildcard_name(&domains));
	if (orders && !has_dns) {
		borrow_shared_domains(a, c, &domains);
		c->note = name_unordered_domain(a, &domains, c->hosts);
		domains.count = 0;
	}
	if (orders)
		err = write_acme_settings(c, &domains, text, msg);
	if (secret && err == 0)
		err = route_add(text, SLICE("certificate"), slice_of(secret), msg);
	return err < 0 ? err : orders || secret;
}
