/* The routes in GET /swarm/health?routes=1, with the dates of their certificates. See private.h.
 *
 * With ?routes-of=STACK, the answer has nothing else, and only that stack's routes. */
#include "applets/manager/health/private.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/state/claims.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/subjects.h"
#include "codec/base64.h"
#include "crypt/site.h"
#include "crypt/web.h"
#include "applets/lib/model/health_answer.h"
#include "applets/lib/model/payload.h"

int64_t route_certificates_expiry_ms(const struct payload *secret)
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

static bool is_host_in_secret(const struct payload *secret, const char *host)
{
	struct buf pem;

	buf_init(&pem, KEYRING_SECRET_MAX);
	const bool covers = secret && base64_decode(slice_of(secret->spec.data), &pem) == 0 &&
			    site_chain_covers(buf_slice(&pem), slice_of(host));

	buf_wipe(&pem);
	return covers;
}

struct strings route_certificates_chains(const struct state *state, struct lb_route *route,
					 const char *host)
{
	struct arena *a = &route->arena;
	const struct strings *named = &route->set.certificate;
	const char *stand_in = subjects_stand_in(a, route);
	struct strings chains = { 0 };

	for (uint32_t i = 0; i < (stand_in ? 1 : named->count); i++) {
		struct slice rest = slice_of(named->items[i]);
		const char *name = slice_is(rest, ROUTE_ACME) ? keyring_host_name(a, route, host) :
								arena_str(a, slice_cut(&rest, ':'));

		if (slice_is(rest, ROUTE_ACME) && !state_find_name(state, OBJECT_SECRET, name) &&
		    state_find_name(state, OBJECT_SECRET, keyring_acme_name(a, host)))
			name = keyring_acme_name(a, host);
		if (stand_in && !state_find_name(state, OBJECT_SECRET, name) &&
		    is_host_in_secret(state_find_name(state, OBJECT_SECRET, stand_in), host))
			name = stand_in;
		chains = strings_with(a, &chains, name);
	}
	return chains;
}

struct strings route_certificates_spare_secrets(const struct state *state, struct lb_route *route)
{
	struct arena *a = &route->arena;
	struct strings spare = { 0 }, shown = { 0 };

	if (!route->subjects.count || (!route->set.acme_dns && !subjects_stand_in(a, route)))
		return spare;
	for (uint32_t i = 0; i < route->set.host.count; i++) {
		const struct strings chains =
			route_certificates_chains(state, route, route->set.host.items[i]);

		for (uint32_t k = 0; k < chains.count; k++)
			shown = strings_with(a, &shown, chains.items[k]);
		if (!strings_have(&route->subjects, route->set.host.items[i]))
			spare = strings_with(a, &spare,
					     keyring_acme_name(a, route->set.host.items[i]));
	}
	for (uint32_t i = 0; shown.count && i < route->subjects.count; i++) {
		const char *name = keyring_acme_name(a, route->subjects.items[i]);

		if (!strings_have(&shown, name))
			spare = strings_with(a, &spare, name);
	}
	if (subjects_stand_in(a, route))
		spare = strings_with(a, &spare, subjects_stand_in(a, route));
	spare = strings_with(a, &spare, KEYRING_ACCOUNT);
	return strings_with(a, &spare, KEYRING_THUMBPRINT);
}

static void put_route_host(struct call *c, struct json_writer *w, const struct service *s,
			   struct lb_route *route, const char *host)
{
	struct strings chains = route_certificates_chains(c->turn->state, route, host);
	struct certificate_answer *all = arena_array(&route->arena, chains.count + 1, sizeof(*all));
	const struct route_answer answer = {
		s->spec.name, route->set.name ? route->set.name : "", host, { all, chains.count }
	};

	for (uint32_t i = 0; i < chains.count; i++)
		all[i] = (struct certificate_answer){
			chains.items[i], route_certificates_expiry_ms(state_find_name(
						 c->turn->state, OBJECT_SECRET, chains.items[i]))
		};
	model_encode(w, &health_answer_route_table, MODEL_API, &answer);
}

static void put_service_routes(struct call *c, struct json_writer *w, const struct service *s)
{
	const struct claimant *by = claims_find(deploy_routes_claims(c), s->meta.id);
	struct lb_route *route;

	for (uint32_t i = 0; i < by->served.count; i++) {
		if (claims_parse_route(by, by->served.items[i], &route) < 0)
			continue;
		for (uint32_t k = 0; k < route->set.host.count || k == 0; k++)
			put_route_host(c, w, s, route,
				       route->set.host.count ? route->set.host.items[k] : "*");
		route_free(route);
	}
}

void route_certificates_write(struct call *c, struct json_writer *w)
{
	const struct state *state = c->turn->state;
	const char *stack = query_text(c, "routes-of");
	struct stacks_cursor it;

	json_put_array(w, "routes");
	if (*stack) {
		for (const struct service *s = stacks_first(&state->stacks, stack, &it); s;
		     s = stacks_next(&it))
			put_service_routes(c, w, s);
	} else {
		for (struct map_entry *e = state_first_routed(state); e; e = map_next(e))
			put_service_routes(c, w, state_entry(e));
	}
	json_close_array(w);
}
