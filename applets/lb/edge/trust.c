/* TLS to backends: which authorities a route trusts, and which name it expects. */
#include "applets/lb/edge/relay.h"
#include "base/mem.h"
#include "crypt/web.h"
#include "io/log.h"
#include "applets/lib/io/trust_store.h"

/* The CA certificates for one value of backend-ca. Reference-counted, because handshakes borrow
 * them. */
struct lb_trust {
	struct web_trust trust;
	struct arena arena;
	uint32_t holds;
};

void trust_release(struct lb_trust *t)
{
	if (!t || --t->holds)
		return;
	arena_done(&t->arena);
	mem_free(t);
}

void lb_forget_trusts(struct lb_app *app)
{
	for (struct map_entry *e = map_first(&app->trusts); e; e = map_next(e))
		trust_release(e->value);
	map_done(&app->trusts);
}

static int read_authorities(struct lb_app *app, const char *name, struct web_trust *trust,
			    struct errmsg *msg)
{
	struct buf pem;
	int err;

	if (!name && app->options.netmap)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "name a secret with the tasks' authority, or set backend-verify "
				  "to false");
	if (!name)
		return trust_store_load(trust, msg);
	buf_init(&pem, LB_TEXT_MAX);
	err = lb_read_secret(app, name, 0, &pem, msg);
	buf_wipe(&app->keyring);
	if (err == 0)
		/* the secret may hold a backend's own certificate, too */
		web_trust_add_system(trust, buf_slice(&pem));
	if (err == 0 && web_trust_is_empty(trust))
		err = errmsg_set(msg, ERR_INVALID, "%s: has no certificate in PEM", name);
	buf_wipe(&pem);
	return err;
}

/* After an error the result is empty, so that it trusts no backend. */
static struct lb_trust *find_route_trust(struct lb_app *app, const struct lb_settings *s)
{
	struct lb_trust *t = map_get(&app->trusts, slice_of(s->backend_ca));
	struct errmsg why = { "" };

	if (t)
		return t;
	t = mem_new(sizeof(*t));
	t->holds = 1;
	arena_init(&t->arena);
	web_trust_init(&t->trust, &t->arena);
	if (read_authorities(app, s->backend_ca, &t->trust, &why) < 0)
		log_printf(LOG_ERROR, "lb: route %s: backend-ca: %s", s->name, why.text);
	map_set(&app->trusts, slice_of(s->backend_ca), t);
	return t;
}

static const char *find_expected_name(const struct lb_route *route, const struct lb_backend *b,
				      char address[REPORT_ADDRESS_MAX])
{
	const struct lb_settings *s = &route->set;

	if (s->backend_name)
		return s->backend_name;
	for (const struct lb_target *t = route->targets; t < route->targets + route->target_count;
	     t++)
		if (t->is_named && strncmp(t->task, b->task, sizeof(b->task) - 1) == 0)
			return t->task;
	if (s->host.count && *s->host.items[0] != '*')
		return s->host.items[0];
	return ip_format(b->address, address);
}

int trust_connect(struct lb_app *app, struct wire *w, const struct lb_route *route,
		  const struct lb_backend *b, int is_http2, struct lb_trust **trust)
{
	char address[REPORT_ADDRESS_MAX];
	struct web_config peer = { .host = find_expected_name(route, b, address),
				   .protocols = is_http2 ? SITE_HTTP2 : SITE_HTTP1 };

	if (route->set.backend_verify != OPTION_NO) {
		*trust = find_route_trust(app, &route->set);
		(*trust)->holds++;
		peer.trust = &(*trust)->trust;
	}
	return wire_connect_tls(app, w, &peer, NULL);
}
