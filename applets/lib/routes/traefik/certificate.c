/* Implements certificate.h. */
#include "applets/lib/routes/traefik/certificate.h"
#include "applets/lib/routes/subjects.h"
#include "applets/lib/routes/traefik/acme.h"
#include "http/parse.h"

static bool has_wildcard_name(const struct strings *names)
{
	for (uint32_t i = 0; i < names->count; i++)
		if (*names->items[i] == '*')
			return true;
	return false;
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
	/* Omit the swarm's domains if the router has its own DNS provider, which cannot prove
	 * them. */
	int err = traefik_acme_add(c->shared->acme, !c->own_dns, text, msg);

	if (err == 0 && c->own_dns) /* the router's own DNS provider overrides the swarm's */
		err = route_add(text, SLICE("acme-dns"), slice_of(c->own_dns), msg);
	if (err == 0 && c->own_domain)
		err = route_add(text, SLICE("acme-domain"), slice_of(c->own_domain), msg);
	for (uint32_t i = 0; i < domains->count && err == 0; i++)
		err = route_add(text, SLICE("acme-domain"), slice_of(domains->items[i]), msg);
	return err;
}

/* The certificate sources that the labels and the swarm's settings offer a router. */
struct certificate_sources {
	const char *secret; /* a secret with a certificate, or NULL */
	bool asks_for_acme; /* a resolver or the swarm's default certificate asks for ACME */
	bool has_dns; /* a DNS provider, which can prove wildcards */
	struct strings domains; /* the names in tls.domains */
};

/* Returns true if lb orders a certificate by ACME. */
static bool must_order(const struct traefik_certificate *c, const struct certificate_sources *s)
{
	/* swarmbox's own labels for the router take precedence. */
	if (c->own)
		return !s->secret || http_list_has(slice_of(c->own), ROUTE_ACME);
	if (c->own_dns || c->own_domain)
		return true;
	/* With a DNS provider, tls.domains orders a certificate even without a resolver. */
	if (s->has_dns && s->domains.count)
		return true;
	if (!s->asks_for_acme)
		return false;
	if (s->has_dns)
		return c->hosts->count || traefik_acme_has(c->shared->acme, "domain");
	/* Without a DNS provider, lb can prove only the rule's hosts, and no wildcard. */
	if (!c->hosts->count || has_wildcard_name(c->hosts))
		return false;
	/* If tls.domains has a wildcard and a secret has a certificate, use the secret instead. */
	return !s->secret || !has_wildcard_name(&s->domains);
}

int traefik_certificate_write(struct arena *a, struct traefik_certificate *c, struct buf *text,
			      struct errmsg *msg)
{
	const char *named = c->own ? c->own : arena_str(a, slice_of(c->shared->certificate));
	const bool names_acme = strcmp(named, ROUTE_ACME) == 0;
	struct certificate_sources s = {
		.secret = *named && !names_acme ? named : NULL,
		.asks_for_acme = c->has_resolver || names_acme,
		.has_dns = c->own_dns || traefik_acme_has(c->shared->acme, "dns"),
	};
	int err = 0;

	traefik_acme_domains(a, c->options, &s.domains);
	if (s.has_dns)
		borrow_shared_domains(a, c, &s.domains);
	const bool orders = must_order(c, &s);

	/* Without a DNS provider, the domains are used only for a warning. */
	if (orders && !s.has_dns) {
		borrow_shared_domains(a, c, &s.domains);
		c->note = name_unordered_domain(a, &s.domains, c->hosts);
		s.domains.count = 0;
	}
	if (orders)
		err = write_acme_settings(c, &s.domains, text, msg);
	/* Add "acme", unless swarmbox's label already lists it, as in "old_cert, acme". */
	if (orders && !(c->own && s.secret))
		buf_add_str(text, "certificate=" ROUTE_ACME "\n");
	if (s.secret && err == 0)
		err = route_add(text, SLICE("certificate"), slice_of(s.secret), msg);
	return err < 0 ? err : orders || s.secret;
}
