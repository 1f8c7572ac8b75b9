/* Implements clear_text.h. */
#include "applets/manager/monitor/clear_text.h"
#include "applets/manager/api/deployed.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/state/claims.h"
#include "applets/routes/route.h"
#include "model/encryption.h"
#include "model/settings.h"

static bool decrypts_requests(const struct claimant *by)
{
	bool decrypts = false;
	struct lb_route *route;

	for (uint32_t i = 0; i < by->served.count && !decrypts; i++) {
		if (route_parse(by->served.items[i], &route, NULL) < 0)
			continue;
		decrypts = route_port(route, LB_HTTPS) && route->set.passthrough <= 0 &&
			   !route->backend_tls;
		route_free(route);
	}
	return decrypts;
}

static bool has_task_off(const struct state *s, const char *service_id, const char *node_id)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, service_id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && t->node_id && !slice_is(slice_of(t->node_id), node_id))
			return true;
	}
	return false;
}

/* Only a node with the certificates' keys serves HTTPS. */
static bool crosses_hosts(const struct state *s, const char *service_id)
{
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		const bool has_keys =
			n->spec.role == ROLE_MANAGER || settings_of_node(&n->spec).has_tls_keys;

		if (has_keys && has_task_off(s, service_id, n->meta.id))
			return true;
	}
	return false;
}

static bool awaits_choice(const struct state *s)
{
	const struct network *ingress = ingress_network(s);

	/* Below that level, the operator cannot choose. */
	if (state_level(s) < ENCRYPTION_LEVEL)
		return false;
	if (ingress && encryption_covers(state_cluster(s), ingress))
		return false;
	return settings_of_swarm(&state_cluster(s)->spec).encryption == ENCRYPTION_UNDECIDED;
}

void clear_text_judge(struct call *c, const struct volume_rules *r)
{
	const struct state *s = c->turn->state;
	struct strings exposed = { 0 };

	if (!awaits_choice(s))
		return;
	const struct claims *all = deployed_claims(c);

	for (uint32_t i = 0; i < all->count; i++) {
		const struct claimant *by = &all->items[i];

		if (decrypts_requests(by) && crosses_hosts(s, by->id))
			exposed = strings_with(c->turn->arena, &exposed, by->id);
	}
	if (!exposed.count)
		return;
	*r->also = exposed;
	r->found(r->context, HEALTH_WARNING, "clear_text",
		 "HTTPS requests cross the hosts' network unencrypted. Run 'swarmbox swarm update "
		 "--encryption', or '--encryption=false' if you trust that network");
}
