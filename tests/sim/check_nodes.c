/* Invariants about nodes and their roles. Implements the check_nodes part of nodes.h. */
#include <string.h>
#include "applets/manager/authority.h"
#include "applets/lib/net/netmap.h"
#include "scenario.h"
#include "sim.h"
#include "versions.h"

/* Time in which earlier reports that wait at a stopped leader arrive. */
enum { LATE_US = 10 * SECOND };
/* A removed node learns it after at most one session with each possible leader. */
enum { BEGUN_MOST = 20 };

static int has_member(const struct raft_config *c, uint64_t raft_id)
{
	for (uint32_t i = 0; i < c->count; i++) {
		if (c->members[i].id == raft_id)
			return 1;
	}
	return 0;
}

int check_nodes_member(const struct sim *sim, uint64_t raft_id)
{
	return has_member(&sim->checks.config, raft_id);
}

void check_nodes_commit(struct sim *sim, const struct entry_seen *e)
{
	struct checks *c = &sim->checks;
	struct raft_config next;
	char key[8];

	if (e->kind != RAFT_CONFIG || raft_config_parse(e->data, &next) < 0)
		return;
	for (uint32_t i = 0; i < c->config.count; i++) {
		if (!has_member(&next, c->config.members[i].id))
			map_set(&c->out, sim_key(c->config.members[i].id, key), sim);
	}
	/* A node that was disconnected for too long may join again. */
	for (uint32_t i = 0; i < next.count; i++)
		(void)map_remove(&c->out, sim_key(next.members[i].id, key));
	scenario_members(sim, &c->config, &next);
	c->config = next;
}

/* Each request for a certificate has its own key, so the same key must not create another node. */
static void check_joined(struct sim *sim, const struct node *n)
{
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_NODE); e;
	     e = map_next(e)) {
		const struct node *o = state_entry(e);

		if (o != n && o->join_key && n->join_key && strcmp(o->join_key, n->join_key) == 0)
			sim_fail(sim, "nodes %s and %s have joined with one request", o->meta.id,
				 n->meta.id);
	}
}

static const struct host *removed_host_of(struct sim *sim, const char *node_id)
{
	for (int i = 0; i < HOSTS && node_id; i++) {
		if (sim->hosts[i].removed_index && strcmp(sim->hosts[i].node_id, node_id) == 0)
			return &sim->hosts[i];
	}
	return NULL;
}

void check_nodes_note(struct sim *sim, const struct change *change)
{
	const struct task *t = change->kind == OBJECT_TASK ?
		state_task(&sim->checks.shadow, change->id) : NULL;
	const struct host *removed = t ? removed_host_of(sim, t->node_id) : NULL;

	versions_changed(sim, change);
	if (change->kind == OBJECT_NODE && change->action == CHANGE_CREATE)
		check_joined(sim, state_node(&sim->checks.shadow, change->id));
	if (!removed || sim->now_us < removed->removed_us + LATE_US)
		return;
	if (t->status.state <= TASK_RUNNING && t->status.state > TASK_ASSIGNED)
		sim_fail(sim, "task %s is %s, says %s, which was removed %llu ms before",
			 t->meta.id, task_state_names[t->status.state], removed->name,
			 (unsigned long long)((sim->now_us - removed->removed_us) / MS));
}

void check_nodes_life(struct sim *sim, const struct x509_cert *cert)
{
	int64_t life = cert->not_after_s - cert->not_before_s - CA_BEFORE_S;

	if (life != (admins_lives_set(sim) ? CA_NODE_MIN_S : CA_NODE_S))
		sim_fail(sim, "a certificate is given for %lld s", (long long)life);
}

void check_nodes_begins(struct host *host)
{
	if (host->removed_index && ++host->begun > BEGUN_MOST)
		sim_fail(host->sim, "%s was removed, did not learn it, and opened %u new sessions",
			 host->name, host->begun);
}

/* A manager that knows of a node's removal closes its connection, at the latest when the managers'
 * next change is committed; but it reads PEER_MEMBERS. The only manager waits for that, and ignores
 * another first message (manager/outdated.c). As long as its state does not have its own node, a
 * manager trusts all. */
void check_nodes_heard(struct host *host, const struct event_peer_message *ev)
{
	const struct host *from = seen_host(host->sim, ev->id);
	const struct raft *raft = manager_raft(host->manager);

	if (ev->body.len && ev->body.data[0] == PEER_MEMBERS)
		return;
	if (from && from->removed_index && host->applied >= from->removed_index &&
	    raft->config_index <= raft->commit && raft->config.count > 1 &&
	    state_node(manager_state(host->manager), host->node_id))
		sim_fail(host->sim, "%s listens to %s, which was removed by entry %llu", host->name,
			 from->name, (unsigned long long)from->removed_index);
}

static int check_worker(const struct host *host, const struct raft *leader, char why[256])
{
	check_explain(why, "%s is a worker, and a member of Raft", host->name);
	if (raft_member(leader, host->store.raft_id))
		return 0;
	check_explain(why, "%s has no session", host->name);
	return host->agent.epoch && host->session;
}

int check_nodes_agreed(const struct host *host, const struct raft *leader, char why[256])
{
	const struct node *n = state_node(&host->sim->checks.shadow, host->node_id);

	check_explain(why, "%s has not joined", host->name);
	if (!host->identity.enrolled)
		return 0;
	check_explain(why, "%s is not up", host->name);
	if (!host_runs(host) || !host->worker)
		return 0;
	check_explain(why, "%s (%s) is of the swarm no more and does not leave", host->name,
		      host->node_id);
	if (!n)
		return 0;
	check_explain(why, "%s is a %s and is to be a %s", host->name,
		      host->is_worker ? "worker" : "manager",
		      n->spec.role == ROLE_MANAGER ? "manager" : "worker");
	if ((n->spec.role == ROLE_MANAGER) != !host->is_worker)
		return 0;
	check_explain(why, "%s is not ready in the state, but %d", host->name, n->status.state);
	if (n->status.state != NODE_READY)
		return 0;
	check_explain(why, "%s has the wrong address in the state", host->name);
	if (!slice_equal(slice_of(n->status.addr), host_address(host)))
		return 0;
	return !host->is_worker || check_worker(host, leader, why);
}

int check_tunnel_keys(const struct host *host, const struct netmap *nodes, char why[256])
{
	for (int i = 0; i < HOSTS; i++) {
		const struct host *other = &host->sim->hosts[i];
		uint32_t n = 0;

		while (n < nodes->node_count &&
		       strcmp(nodes->nodes[n].id, other->node_id) != 0)
			n++;
		if (n == nodes->node_count || !other->up)
			continue;
		check_explain(why, "%s does not know the key of %s", host->name, other->name);
		if (!nodes->nodes[n].key ||
		    strcmp(nodes->nodes[n].key, other->tunnel_key) != 0)
			return 0;
	}
	return 1;
}
