/* The routes in GET /swarm/health?routes=1, with the dates of their certificates. See private.h. */
#include "applets/manager/monitor/private.h"
#include "applets/manager/api/deployed.h"
#include "applets/routes/keyring.h"
#include "applets/routes/labelled.h"
#include "codec/base64.h"
#include "crypt/web.h"
#include "model/payload.h"

int64_t routes_expiry_ms(const struct payload *secret)
{
	struct slice data = slice_of(secret ? secret->spec.data : NULL);
	int64_t end_s = 0;
	struct buf pem;

	buf_init(&pem, KEYRING_SECRET_MAX);
	if (data.len && data.len <= KEYRING_SECRET_MAX && base64_decode(data, &pem) == 0)
		end_s = web_end_s(buf_slice(&pem));
	buf_wipe(&pem);
	return end_s * 1000;
}

struct strings routes_chains(struct lb_route *route, const char *host)
{
	const struct strings *named = &route->set.certificate;
	struct strings chains = { 0 };

	for (uint32_t i = 0; i < named->count; i++) {
		struct slice rest = slice_of(named->items[i]);
		const char *name = slice_is(rest, ROUTE_ACME) ?
					   keyring_acme_name(&route->arena, host) :
					   arena_str(&route->arena, slice_cut(&rest, ':'));

		chains = strings_with(&route->arena, &chains, name);
	}
	return chains;
}

static void put_route_host(struct call *c, struct json_writer *w, struct lb_route *route,
			   const char *host)
{
	struct strings chains = routes_chains(route, host);

	json_printf(w, "'route':%s,'host':%s", route->set.name, host);
	json_write_key(w, "certificates");
	json_open_array(w);
	for (uint32_t i = 0; i < chains.count; i++)
		json_printf(w, "{'secret':%s,'expires':%jd}", chains.items[i],
			    routes_expiry_ms(state_find_name(c->turn->state, OBJECT_SECRET,
							     chains.items[i])));
	json_close_array(w);
}

void routes_write(struct call *c, struct json_writer *w)
{
	json_write_key(w, "routes");
	json_open_array(w);
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);
		struct labelled routes;
		struct lb_route *route;

		labelled_served(c->turn->arena, s, deployed_shared(c), &routes);
		for (uint32_t i = 0; i < routes.texts.count; i++) {
			if (route_parse(routes.texts.items[i], &route, NULL) < 0)
				continue;
			for (uint32_t k = 0; k < route->set.host.count || k == 0; k++) {
				json_open_object(w);
				json_put_str(w, "service", s->spec.name);
				put_route_host(c, w, route,
					       route->set.host.count ? route->set.host.items[k] :
								       "*");
				json_close_object(w);
			}
			route_free(route);
		}
	}
	json_close_array(w);
}
