/* Implements site_certificates.h. */
#include "applets/lb/tls/site_certificates.h"
#include <stdio.h>
#include "base/mem.h"

enum { WARNING_MAX_S = 30 * 86400, CLOCK_SLACK_S = 3600 };

static bool is_at_port(const struct lb_certificate *c, struct lb_listen at)
{
	for (uint32_t i = 0; i < c->port_count; i++)
		if (c->ports[i].port == at.port && ip_equal(c->ports[i].address, at.address))
			return true;
	return false;
}

void site_certificates_add_route(struct lb_certificate *c, const struct lb_route *route)
{
	for (uint32_t i = 0; i < route->listen_count; i++) {
		if (route->listens[i].kind != LB_HTTPS || is_at_port(c, route->listens[i]))
			continue;
		c->ports = mem_resize(c->ports, (c->port_count + 1) * sizeof(*c->ports));
		c->ports[c->port_count++] = route->listens[i];
	}
}

void site_certificates_done(struct map *all)
{
	for (struct map_entry *e = map_first(all); e; e = map_next(e)) {
		struct lb_certificate *c = e->value;

		site_cert_free(c->cert);
		mem_free(c->ports);
		mem_free(c);
	}
	map_done(all);
}

struct site_cert *site_certificates_choose(const struct map *all, struct lb_listen at,
					   const struct site_hello *hello, int64_t now_s)
{
	struct site_cert *best = NULL;
	int64_t best_rank = INT64_MIN;

	for (struct map_entry *e = map_first(all); e; e = map_next(e)) {
		const struct lb_certificate *c = e->value;
		int64_t rank = INT64_MIN;

		if (c->cert && is_at_port(c, at))
			rank = site_cert_rank(c->cert, hello, now_s);
		if (rank > best_rank) {
			best = c->cert;
			best_rank = rank;
		}
	}
	return best;
}

bool site_certificates_serves_name(const struct lb_route *route, struct lb_listen at,
				   struct slice name)
{
	const struct slice parent = slice_skip(name, slice_find(name, '.'));
	const struct strings *hosts = &route->set.host;
	bool has_port = false, has_name = !hosts->count;

	for (const struct lb_listen *l = route->listens; l < route->listens + route->listen_count;
	     l++)
		has_port |= l->kind == LB_HTTPS && route_is_same_socket(*l, at);
	for (uint32_t i = 0; has_port && i < hosts->count; i++)
		has_name |= *hosts->items[i] == '*' ? slice_is_nocase(parent, hosts->items[i] + 1) :
						      slice_is_nocase(name, hosts->items[i]);
	return has_port && has_name;
}

static bool is_host_covered(const struct map *all, struct lb_listen at, const char *host)
{
	/* A client sends no address as a server name (RFC 6066 3). */
	if (strchr(host, ':') || !host[strspn(host, "0123456789.")])
		return true;
	for (struct map_entry *e = map_first(all); e; e = map_next(e)) {
		const struct lb_certificate *c = e->value;

		if (c->cert && is_at_port(c, at) && site_cert_covers(c->cert, slice_of(host)))
			return true;
	}
	return false;
}

void site_certificates_note_missing(const struct map *all, const struct lb_route *route)
{
	const struct lb_settings *s = &route->set;
	struct lb_certificate *first = NULL;

	for (uint32_t i = s->certificate.count; i-- > 0;) {
		first = map_get(all, slice_of(s->certificate.items[i]));
		if (!first || !first->cert)
			return;
	}
	for (uint32_t i = 0; first && i < route->listen_count * s->host.count; i++) {
		struct lb_listen at = route->listens[i / s->host.count];
		const char *host = s->host.items[i % s->host.count];

		if (!first->missing[0] && at.kind == LB_HTTPS && !is_host_covered(all, at, host))
			(void)snprintf(first->missing, sizeof(first->missing), "%s",
				       host); /* fits */
	}
}

enum certificate_state site_certificates_judge(const struct site_cert *cert, int64_t now_s)
{
	int64_t end_s = site_cert_age_s(cert, 100);

	if (now_s >= end_s)
		return CERTIFICATE_ENDED;
	if (now_s + CLOCK_SLACK_S < site_cert_age_s(cert, 0))
		return CERTIFICATE_EARLY;
	if (now_s >= site_cert_age_s(cert, 90) && now_s >= end_s - WARNING_MAX_S)
		return CERTIFICATE_ENDING;
	return CERTIFICATE_VALID;
}

void site_certificates_metrics(const struct map *all, struct buf *out)
{
	static const char name[] = "swarmbox_lb_certificate_expiry_timestamp_seconds";

	buf_printf(out, "# HELP %s When a certificate expires.\n# TYPE %s gauge\n", name, name);
	for (struct map_entry *e = map_first(all); e; e = map_next(e)) {
		const struct lb_certificate *c = e->value;

		if (!c->cert)
			continue;
		buf_printf(out, "%s{certificate=\"", name);
		for (size_t i = 0; i < e->key.len; i++) {
			char letter = e->key.data[i];

			if (letter == '"' || letter == '\\' || letter == '\n')
				buf_add_char(out, '\\');
			buf_add_char(out, letter == '\n' ? (char)'n' : letter);
		}
		buf_add_str(out, "\"} ");
		buf_add_i64(out, site_cert_age_s(c->cert, 100));
		buf_add_char(out, '\n');
	}
}
