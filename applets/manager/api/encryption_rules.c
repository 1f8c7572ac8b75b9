/* Implements encryption_rules.h. */
#include "applets/manager/api/encryption_rules.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

/* the tunnel's largest MTU: see applets/worker/network/oversize.h */
enum { TUNNEL_CARRIES_MAX = 1500 };

/* Returns why the node cannot switch, and what to do; or NULL. */
static const char *find_hindrance(struct arena *a, const struct node *n, bool turns_on)
{
	const char *name = monitor_node_name(n);

	if (n->status.state != NODE_READY)
		return arena_printf(a,
				    "node %s is %s, and would miss the switch: bring it back, or "
				    "remove it with 'swarmbox node rm %s'",
				    name, node_state_names[n->status.state], name);
	if (n->description.is_stopped)
		return arena_printf(a, "the daemon of node %s is stopped: start it", name);
	if (turns_on && n->description.encryption_obstacle)
		return arena_printf(a, "node %s cannot encrypt: %s", name,
				    n->description.encryption_obstacle);
	return NULL;
}

static int check_all_nodes(struct call *c, bool turns_on)
{
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		const char *why = find_hindrance(c->turn->arena, state_entry(e), turns_on);

		if (why) {
			fail(c, 400, "%s", why);
			return -1;
		}
	}
	return 0;
}

/* Refuses encryption if a network's MTU is too large: the encrypted tunnel carries no jumbo frames,
 * and a container's MTU cannot change. Returns 0, or -1 after replying with an error. */
static int check_all_networks(struct call *c)
{
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NETWORK); e;
	     e = map_next(e)) {
		const struct network *n = state_entry(e);

		if (network_mtu(&n->spec) <= TUNNEL_CARRIES_MAX || encryption_made_for_tunnel(n) ||
		    interface_is_direct_driver(n->spec.driver))
			continue;
		fail(c, 400,
		     "network %s has the MTU %u, and the tunnel carries at most %u: create that "
		     "network again without " NETWORK_MTU_OPTION,
		     n->spec.name, network_mtu(&n->spec), TUNNEL_CARRIES_MAX);
		return -1;
	}
	return 0;
}

int encryption_rules_check_swarm(struct call *c, struct cluster_spec *spec)
{
	const struct state *s = c->turn->state;
	const struct cluster_spec *stored = &state_cluster(s)->spec;
	const struct settings was = settings_of_swarm(stored);

	if (settings_of_swarm(spec).encryption == ENCRYPTION_UNDECIDED &&
	    was.encryption != ENCRYPTION_UNDECIDED)
		spec->labels = labels_with(c->turn->arena, &spec->labels, ENCRYPTION_LABEL,
					   labels_get(&stored->labels, ENCRYPTION_LABEL));
	const struct settings now = settings_of_swarm(spec);
	const bool was_on = was.encryption == ENCRYPTION_ON;
	const bool switches = (now.encryption == ENCRYPTION_ON) != was_on;
	const bool begins_check = now.checks_both_paths && !was.checks_both_paths;

	if ((switches || begins_check) && !was_on && check_all_networks(c) < 0)
		return -1;
	/* A swarm of one node has no path between nodes to check. */
	if (s->objects[OBJECT_NODE].count == 1)
		return 0;
	if (switches && !was.checks_both_paths) {
		fail(c, 400,
		     "the paths between the nodes have not been checked: run "
		     "'swarmbox swarm update --encryption%s'",
		     was_on ? "=false" : "");
		return -1;
	}
	return switches || begins_check ? check_all_nodes(c, !was_on) : 0;
}
