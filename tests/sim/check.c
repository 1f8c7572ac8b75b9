/* Invariants that always hold, and conditions that must hold at the end of a run. Implements the
 * check part of sim.h. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "applets/lib/net/netmap.h"
#include "raft/raft.h"
#include "paths.h"
#include "scenario.h"
#include "check_derived.h"
#include "check_restarts.h"
#include "check_homes.h"
#include "check_rollbacks.h"
#include "check_tasks.h"
#include "check_volumes.h"
#include "witness.h"

enum { HASH_EVERY = 40 };	/* entries */
#define STOP_WAIT_NS (INT64_C(60) * 1000000000)

/* A task as it was at the last check. */
struct seen_task {
	int state, desired;
	char node[32];
	int gone;
	int attached;
	struct restart_entries restarts;
	int64_t not_before;	/* earliest start, if its predecessor ended by itself */
};

int check_was_tied_by_group(const struct sim *sim, const struct task *t)
{
	const struct seen_task *seen = map_get(&sim->checks.tasks, slice_of(t->meta.id));

	return seen && seen->restarts.was_tied_by_group;
}

uint64_t check_mark(const struct task_spec *t)
{
	uint64_t mark = 0;

	for (uint32_t i = 0; t->container_spec && i < t->container_spec->env.count; i++) {
		struct slice value = slice_of(t->container_spec->env.items[i]);

		if (slice_is(slice_cut(&value, '='), "SIM_MARK"))
			(void)slice_to_u64(value, UINT64_MAX, &mark);
	}
	return mark;
}

void check_init(struct sim *sim)
{
	state_init(&sim->checks.shadow);
	map_init(&sim->checks.tasks);
	map_init(&sim->checks.services);
	map_init(&sim->checks.hashes);
	map_init(&sim->checks.removed);
}

void check_done(struct sim *sim)
{
	state_done(&sim->checks.shadow);
	for (struct map_entry *e = map_first(&sim->checks.tasks); e; e = map_next(e))
		mem_free(e->value);
	map_done(&sim->checks.tasks);
	map_done(&sim->checks.services);
	map_done(&sim->checks.removed);
	map_done(&sim->checks.not_unpacked);
	for (struct map_entry *e = map_first(&sim->checks.hashes); e; e = map_next(e))
		mem_free(e->value);
	map_done(&sim->checks.hashes);
}

/* ---- tasks --------------------------------------------------------------------- */

static int runs_as_desired(const struct task *t)
{
	return t->status.state == TASK_RUNNING && task_shown_desire(t) == TASK_RUNNING;
}

static void check_slot(struct sim *sim, const struct task *t)
{
	struct state_tasks it;

	if (!runs_as_desired(t) || map_get(&sim->checks.services, slice_of(t->service_id)))
		return;
	for (const struct task *o = state_service_tasks(&sim->checks.shadow, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (o != t && o->slot == t->slot && runs_as_desired(o) && !o->move_to &&
		    !t->move_to && (t->slot || strcmp(o->node_id, t->node_id) == 0))
			sim_fail(sim, "slot %llu of %s runs twice: %s and %s",
				 (unsigned long long)t->slot, t->service_name, t->meta.id,
				 o->meta.id);
	}
}

/* Returns the previous task of the same slot. */
static const struct task *find_predecessor(struct sim *sim, const struct task *t)
{
	const struct task *found = NULL;
	struct state_tasks it;

	for (const struct task *o = state_service_tasks(&sim->checks.shadow, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (o != t && o->slot == t->slot && !o->replaces &&
		    o->meta.created_at < t->meta.created_at &&
		    (!found || o->meta.created_at > found->meta.created_at))
			found = o;
	}
	return found;
}

static void note_delay(struct sim *sim, const struct task *t, struct seen_task *seen)
{
	const struct task *before = find_predecessor(sim, t);
	const struct restart_policy *policy = t->spec.restart_policy;
	const struct node *n = before && before->node_id ?
		state_node(&sim->checks.shadow, before->node_id) : NULL;

	/* When clocks are changed, the delay is only approximate. */
	if (!before || t->move_to || sim->options[OPT_CLOCK] || !sim_is_one_node(sim) ||
	    before->spec_version != t->spec_version ||
	    before->desired_state != TASK_SHUTDOWN || !n ||
	    n->spec.availability != AVAILABILITY_ACTIVE || n->meta.version + 5 > t->meta.version ||
	    !task_ended_by_itself(before))
		return;
	/* A user has started it, or has asked for a start that its predecessor never had. */
	if (t->wish && t->wish->serial >= (uint64_t)(before->status.state == TASK_REJECTED ?
						     before->meta.created_at :
						     before->status.timestamp) / 1000000)
		return;
	seen->not_before = before->status.timestamp +
			   (policy && policy->delay ? *policy->delay : RESTART_DELAY_DEFAULT);
}

static void check_task_change(struct sim *sim, const struct change *change)
{
	const struct task *t = state_task(&sim->checks.shadow, change->id);
	struct seen_task *seen = map_get(&sim->checks.tasks, slice_of(change->id));
	int first = !seen;

	if (!seen) {
		seen = mem_new(sizeof(*seen));
		map_set(&sim->checks.tasks, slice_of(change->id), seen);
		if (change->old) /* it comes from a backup */
			seen->state = ((const struct task *)change->old)->status.state;
	}
	if (!t) {
		seen->gone = 1;
		return;
	}
	/* An agent repeats its request for an attachment until it has the answer. */
	if (seen->gone && !task_is_attachment(t))
		sim_fail(sim, "task %s comes back", change->id);
	if (!change->old && seen->state == TASK_REJECTED && task_is_attachment(t))
		seen->state = TASK_NEW;	/* that request gets its own answer */
	if (t->status.state < seen->state)
		sim_fail(sim, "task %s goes back from %s to %s", change->id,
			 task_state_names[seen->state], task_state_names[t->status.state]);
	if (change->old && t->meta.updated_at < ((const struct task *)change->old)->meta.updated_at)
		sim_fail(sim, "the time of task %s goes back", change->id);
	if (*seen->node && (!t->node_id || strcmp(seen->node, t->node_id) != 0))
		sim_fail(sim, "task %s moves to another node", change->id);
	if (first)
		note_delay(sim, t, seen);
	if (t->desired_state == TASK_RUNNING && (first || seen->desired < TASK_RUNNING) &&
	    t->meta.updated_at < seen->not_before)
		sim_fail(sim, "task %s starts before its restart delay is over", change->id);
	if (!seen->attached && t->networks_attachments.count) {
		seen->attached = 1;
		check_tasks_addresses(sim, t);
	}
	if (seen->state < TASK_ASSIGNED && t->status.state == TASK_ASSIGNED)
		check_engine_placed(sim, t);
	if (t->node_id)
		snprintf(seen->node, sizeof(seen->node), "%s", t->node_id);
	check_restarts_entry(sim, change, &seen->restarts);
	check_tasks_change(sim, change, seen->state, seen->desired);
	seen->state = t->status.state;
	seen->desired = t->desired_state;
	check_slot(sim, t);
}

static int starts_first(const struct update_config *c)
{
	return c && c->order == ORDER_START_FIRST;
}

static void note_service(struct sim *sim, const struct change *change)
{
	const struct service *s = state_service(&sim->checks.shadow, change->id);
	int state = s && s->update_status ? s->update_status->state : UPDATE_NONE;

	if (!s)
		return;
	check_tasks_service(sim, s);
	if (starts_first(s->spec.update_config) || starts_first(s->spec.rollback_config))
		map_set(&sim->checks.services, slice_of(change->id), sim);
	sim->marks[MARK_PAUSED] += state == UPDATE_PAUSED;
	sim->marks[MARK_ROLLED_BACK] += state == UPDATE_ROLLBACK_STARTED;
}

static void note_state_change(void *context, const struct change *change)
{
	struct sim *sim = context;

	admins_note(sim, change);
	check_nodes_note(sim, change);
	check_rollbacks_note(sim, change);
	scenario_changed(sim, change);
	witness_changed(sim, change);
	check_homes_changed(sim, change);
	check_volumes_changed(sim, change);
	if (change->kind == OBJECT_TASK)
		check_task_change(sim, change);
	if (change->kind == OBJECT_SERVICE)
		note_service(sim, change);
	if (change->kind == OBJECT_NODE) {
		const struct node *n = change->object;

		sim->marks[MARK_DRAIN] += n && n->spec.availability == AVAILABILITY_DRAIN;
	}
}

/* ---- the log and the state ----------------------------------------------------- */

void check_commit(struct sim *sim, const struct entry_seen *e)
{
	struct state *shadow = &sim->checks.shadow;
	struct errmsg msg = { { 0 } };

	if (e->kind == RAFT_COMMAND)
		(void)state_apply(shadow, e->index, e->data, note_state_change, sim, &msg);
	else
		shadow->applied = e->index;
	kv_users_applied(sim, e);
	check_nodes_commit(sim, e);
}

static int add_hash(void *context, struct slice piece)
{
	uint64_t *hash = context, word;

	for (; piece.len >= 8; piece.data += 8, piece.len -= 8) {
		memcpy(&word, piece.data, 8);
		*hash = (*hash ^ word) * UINT64_C(0x9e3779b97f4a7c15);
		*hash ^= *hash >> 29;
	}
	for (; piece.len; piece.data++, piece.len--)
		*hash = (*hash ^ (uint8_t)*piece.data) * UINT64_C(0x100000001b3);
	return 0;
}

static uint64_t hash_of(const struct state *state)
{
	uint64_t hash = 1;
	struct sink sink = { add_hash, &hash };

	(void)state_save(state, &sink);		/* this sink accepts everything */
	return hash;
}

/* Checks that all managers have the same state at an index, and that it results from the log's
 * entries. */
static void check_hash(struct host *host, int surely)
{
	const struct state *state = manager_state(host->manager);
	struct checks *c = &host->sim->checks;
	char key[8];
	uint64_t *hash = map_get(&c->hashes, sim_key(state->applied, key));

	if (!hash && state->applied == c->shadow.applied &&
	    (surely || state->applied >= c->hashed + HASH_EVERY)) {
		hash = mem_new(sizeof(*hash));
		*hash = hash_of(&c->shadow);
		map_set(&c->hashes, sim_key(state->applied, key), hash);
		c->hashed = state->applied;
	} else if (!hash || host->compared == state->applied) {
		return;
	}
	host->compared = state->applied;
	if (*hash != hash_of(state))
		sim_fail(host->sim, "%s: the state at entry %llu is not what was applied up to it",
			 host->name, (unsigned long long)state->applied);
}

/* Checks that every acknowledged service exists until somebody asked for its removal. */
static void check_services(struct sim *sim, const struct state *state)
{
	for (int i = 0; i < SERVICES; i++) {
		const struct client_service *c = &sim->clients.services[i];
		const struct service *s;

		if (!*c->id || c->removing || sim->now_us < c->unsure_us)
			continue;
		s = state_service(state, c->id);
		if (!s)
			sim_fail(sim, "acknowledged service svc%d (%s) is lost", i, c->id);
		else if (check_mark(&s->spec.task_template) < c->acked && !c->rolls_back)
			sim_fail(sim, "acknowledged update %llu of svc%d is lost",
				 (unsigned long long)c->acked, i);
	}
}

void check_step(struct host *host)
{
	uint64_t before = host->sim->checks.committed_count;
	int surely = host->sim->checks.committed_count < 4;

	seen_check(host);
	if (host->sim->failed)
		return;
	check_hash(host, surely);
	check_derived_step(host, host->sim->checks.committed_count > before);
	if (host->sim->checks.committed_count > before && host->sim->plan.services)
		check_services(host->sim, &host->sim->checks.shadow);
}

void check_acked(struct sim *sim, const struct client_request *r, const char *id)
{
	const struct service *s = state_service(&sim->checks.shadow, id);
	/* An update may fail and roll back before a slow manager has answered. */
	const int is_undone = sim->clients.services[r->slot].undone == r->mark;

	if (r->kind == REQUEST_REMOVE) {
		if (s)
			sim_fail(sim, "the removal of svc%d is acknowledged and not done", r->slot);
	} else if (!s || (check_mark(&s->spec.task_template) != r->mark && !is_undone)) {
		sim_fail(sim, "request %llu for svc%d is acknowledged and not done",
			 (unsigned long long)r->id, r->slot);
	}
}

/* ---- the engine ---------------------------------------------------------------- */

void check_create(struct host *host, const struct container *c)
{
	for (const struct container *o = host->engine.containers; o; o = o->next) {
		if (*c->task && strcmp(o->task, c->task) == 0)
			sim_fail(host->sim, "a second container for task %s", c->task);
	}
}

/* Checks that a waiting task starts only after its predecessor has ended, or after a minute. */
static void check_start_order(struct host *host, const struct task *t)
{
	const struct state *state = &host->sim->checks.shadow;

	/* The leader waits, by its own clock. */
	if (!t->start_after || host->sim->options[OPT_CLOCK] ||
	    state->time_ns > t->start_after + STOP_WAIT_NS ||
	    map_get(&host->sim->checks.services, slice_of(t->service_id)))
		return;
	for (const struct container *o = host->engine.containers; o; o = o->next) {
		const struct task *before = state_task(state, o->task);

		if (before && before != t && o->state == RUNNING && !task_is_dead(before) &&
		    before->slot == t->slot && before->desired_state == TASK_SHUTDOWN &&
		    strcmp(before->service_id, t->service_id) == 0)
			sim_fail(host->sim, "container of task %s is started before %s has ended",
				 t->meta.id, o->name);
	}
}

void check_start(struct host *host, const struct container *c)
{
	const struct task *t = state_task(&host->sim->checks.shadow, c->task);

	/* An order to an engine cannot be taken back. The container must be gone only at the
	 * end. */
	if (host->engine.alone)
		return;
	/* check_restarts.c judges these when the worker decides. */
	if (c->starts && (!t || in_place_is_set(&t->spec) || c->is_restarted_alone))
		return;
	if (c->starts && !c->unasked)
		sim_fail(host->sim, "container %s is started a second time", c->name);
	/* With several managers, a report from before the restart may still be on its way. */
	if (t && task_is_dead(t) && sim_is_one_node(host->sim))
		sim_fail(host->sim, "container %s is started and its task is dead", c->name);
	if (t)
		check_start_order(host, t);
}

void check_address(struct host *host, const struct container *c, const struct container *other)
{
	const struct task *t = state_task(&host->sim->checks.shadow, other->task);

	if (t && !task_is_dead(t))
		sim_fail(host->sim, "%s is started with the address of %s", c->name, other->name);
}

void check_explain(char why[256], const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(why, 256, format, args);
	va_end(args);
}

/* ---- the end ------------------------------------------------------------------- */

/* Returns 1 if the service waits for a removed network with the same name that is still in use. */
static int waits_for_network(const struct state *state, const struct service *s)
{
	const struct list *targets = &s->spec.task_template.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network *own =
			state_network(state, LIST_AT(targets, struct network_target, i)->target);

		for (struct map_entry *e = state_first(state, OBJECT_NETWORK); own && e;
		     e = map_next(e)) {
			const struct network *n = state_entry(e);

			if (n->pending_delete && strcmp(n->spec.name, own->spec.name) == 0)
				return 1;
		}
	}
	return 0;
}

int check_may_rest(const struct sim *sim, const struct service *s)
{
	const struct restart_policy *p = s->spec.task_template.restart_policy;
	int state = s->update_status ? s->update_status->state : UPDATE_NONE;

	return (p && (p->condition != RESTART_ANY || p->max_attempts)) ||
	       state == UPDATE_PAUSED || state == UPDATE_ROLLBACK_PAUSED ||
	       s->spec.task_template.placement || check_tasks_ports(s, PUBLISH_HOST) ||
	       waits_for_network(&sim->checks.shadow, s);
}

static int is_host_up(const struct container *c)
{
	return c->state == RUNNING && (c->health == NO_CHECK || c->health == HEALTHY);
}

/* Returns the next container of any host. Initialize *host and the previous result with NULL. */
static const struct container *next_container(struct sim *sim, struct host **host,
					      const struct container *c)
{
	if (c)
		c = c->next;
	while (!c) {
		*host = *host ? *host + 1 : sim->hosts;
		if (*host == sim->hosts + HOSTS)
			return NULL;
		if (!(*host)->exited)
			c = (*host)->engine.containers;
	}
	return c;
}

/* Counts the nodes on which a global service should run. */
static uint64_t nodes_fit(struct sim *sim)
{
	uint64_t fit = 0;

	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_NODE); e;
	     e = map_next(e)) {
		const struct node *n = state_entry(e);

		fit += n->spec.availability == AVAILABILITY_ACTIVE && n->status.state == NODE_READY;
	}
	return fit;
}

int check_service(struct sim *sim, const struct service *s, char why[256])
{
	uint64_t mark = check_mark(&s->spec.task_template), right = 0, all = 0;
	uint64_t wanted = s->spec.mode.replicated ? *s->spec.mode.replicated->replicas : 1;

	struct host *host = NULL;

	if (!s->spec.mode.replicated)
		wanted = s->job_status ? 0 : nodes_fit(sim);
	for (const struct container *c = NULL; (c = next_container(sim, &host, c)) != NULL;) {
		if (strcmp(c->service, s->meta.id) != 0)
			continue;
		all += c->state == RUNNING;
		right += is_host_up(c) && c->mark == mark;
	}
	check_explain(why, "%s runs %llu containers, %llu as it should be, and wants %llu",
		 s->spec.name, (unsigned long long)all, (unsigned long long)right,
		 (unsigned long long)wanted);
	return all == right && right == wanted && check_tasks_settled(sim, s, why);
}

/* Returns 1 if the node has left the swarm. */
static int has_gone(const struct sim *sim, const char *node_id)
{
	for (int i = 0; i < HOSTS && node_id; i++) {
		if (strcmp(sim->hosts[i].node_id, node_id) == 0)
			return sim->hosts[i].exited;
	}
	return 0;
}

static int is_reported_up(const struct task *t)
{
	return t->status.state == TASK_RUNNING &&
	       (!t->status.run || t->status.run->activity == ACTIVITY_UP);
}

static int check_containers(struct sim *sim, char why[256])
{
	const struct state *state = &sim->checks.shadow;
	struct host *host = NULL;

	for (const struct container *c = NULL; (c = next_container(sim, &host, c)) != NULL;) {
		const struct task *t = state_task(state, c->task);

		if (!*c->task)
			continue;	/* a user's */
		if (!t || (c->state == RUNNING) != is_reported_up(t)) {
			check_explain(why, "container %s is %s, its task %s", c->name,
				 c->state == RUNNING ? "running" : "not running",
				 t ? task_state_names[t->status.state] : "gone");
			return 0;
		}
	}
	for (struct map_entry *e = state_first(state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);
		const struct container *c = NULL;

		if (has_gone(sim, t->node_id))
			continue;	/* no node can report its state */
		if (task_is_attachment(t)) {
			check_explain(why, "address of %s is reserved for no container",
				      t->service_name);
			if (!task_is_dead(t) && !check_has_user(sim, t))
				return 0;
			continue;
		}
		host = NULL;
		do {
			c = next_container(sim, &host, c);
		} while (c && strcmp(c->task, t->meta.id) != 0);
		if (is_reported_up(t) && (!c || c->state != RUNNING)) {
			check_explain(why, "task %s is running without a container", t->meta.id);
			return 0;
		}
	}
	return 1;
}

/* A removed network stays while a task uses it; if that task's service has stopped for good,
 * forever. */
static int check_networks(struct sim *sim, int pushed, char why[256])
{
	const struct state *state = &sim->checks.shadow;

	for (int i = 0; i < HOSTS; i++) {
		const struct bridge_net *n = sim->hosts[i].engine.networks;

		while (n && (state_network(state, n->id) || sim->hosts[i].exited))
			n = n->next;
		if (n) {
			check_explain(why, "network %s is left in the engine", n->name);
			return 0;
		}
	}
	for (struct map_entry *e = state_first(state, OBJECT_NETWORK); e; e = map_next(e)) {
		const struct network *n = state_entry(e);

		if (n->pending_delete && pushed) {
			check_explain(why, "network %s is not removed", n->spec.name);
			return 0;
		}
	}
	return 1;
}

/* Other nodes reach the container through its host's lb, at the host's address. */
static int is_at(const struct netmap_backend *b, const struct host *host)
{
	char text[IP_TEXT_MAX];

	return b->node && !b->closed &&
	       slice_is(host_address(host), ip_format(netmap_main_address(b->node), text)) &&
	       strcmp(b->node->id, host->node_id) == 0;
}

/* A container created before its service published ports has another address. */
static int is_backend(const struct netmap *map, const struct netmap_port *port,
		      const struct host *host, const struct container *c)
{
	int on_ingress = 0;

	for (int i = 0; i < c->network_count; i++)
		on_ingress |= strcmp(c->networks[i].network, "ingress") == 0;
	for (int i = 0; i < c->network_count; i++) {
		uint32_t address;

		if ((on_ingress && strcmp(c->networks[i].network, "ingress") != 0) ||
		    ipv4_parse(slice_of(c->networks[i].address), &address) < 0)
			continue;
		for (uint32_t k = 0; k < port->backend_count; k++) {
			const struct netmap_backend *b = &port->backends[k];
			const uint32_t forwarded = netmap_forwarded_address(map, b->task);

			if ((forwarded ? forwarded : b->address) == address && is_at(b, host) &&
			    strcmp(b->task, c->task) == 0)
				return 1;
		}
	}
	return 0;
}

/* Checks that each port leads to exactly the containers that run for it. */
static int check_port_backends(struct sim *sim, const struct netmap *map,
			       const struct netmap_port *port, char why[256])
{
	const struct service *s = state_find_name(&sim->checks.shadow, OBJECT_SERVICE,
						  port->service);
	struct host *host = NULL;
	uint32_t count = 0;

	for (const struct container *c = NULL; s && (c = next_container(sim, &host, c)) != NULL;) {
		if (c->state != RUNNING || strcmp(c->service, s->meta.id) != 0 ||
		    c->network_count == 0)
			continue;
		count++;
		if (!is_backend(map, port, host, c)) {
			check_explain(why, "the netmap lacks %s", c->name);
			return 0;
		}
	}
	check_explain(why, "the netmap has %u tasks of %s at port %u, not %u", port->backend_count,
		 port->service, port->published, count);
	return s && count == port->backend_count;
}

/* Checks the ports of a record, and counts them. */
static int check_record(struct host *host, const struct map_entry *record, uint32_t *ports,
			char why[256])
{
	struct netmap map = { 0 };
	struct arena a;
	int ok;

	arena_init(&a);
	ok = netmap_parse(&a, slice_of(record->value), &map, NULL) == 0 &&
	     (*map.id || (map.node && strcmp(map.node, host->node_id) == 0));
	if (!ok)
		check_explain(why, "a record of %s is wrong", host->name);
	if (ok && !*map.id)
		ok = check_tunnel_keys(host, &map, why);
	ok = ok && paths_are_as_chosen(host, &map, why);
	for (uint32_t i = 0; i < map.port_count && ok; i++)
		ok = check_port_backends(host->sim, &map, &map.ports[i], why);
	*ports += map.port_count;
	arena_done(&a);
	return ok;
}

static int check_host_netmap(struct host *host, char why[256])
{
	uint32_t ports = 0, has = 0;

	for (struct map_entry *e = state_first(&host->sim->checks.shadow, OBJECT_SERVICE); e;
	     e = map_next(e))
		ports += check_tasks_ports(state_entry(e), PUBLISH_INGRESS);
	for (struct map_entry *e = map_first(&host->netmap); e; e = map_next(e))
		if (!check_record(host, e, &has, why))
			return 0;
	check_explain(why, "the netmap of %s has %u ports, not %u", host->name, has, ports);
	return has == ports && map_find(&host->netmap, SLICE(""));
}

static int is_member(const struct host *host)
{
	return host->used && !host->exited;
}

/* Checks that only the swarm's unlock key, if there is one, opens the data folder. */
static int is_sealed(const struct host *host)
{
	const struct cluster *c = state_cluster(manager_state(host->manager));

	return c && strcmp(host->store.lock, c->unlock_key ? c->unlock_key : "") == 0;
}

/* Checks that a manager votes, knows the leader, and has the whole log. */
static int check_manager_agrees(const struct host *host, const struct raft *leader, char why[256])
{
	const struct raft *r = host->manager ? manager_raft(host->manager) : NULL;
	const struct raft_member *member = raft_member(leader, host->store.raft_id);

	check_explain(why, "%s is not up", host->name);
	if (!r || !host_runs(host))
		return 0;
	check_explain(why, "%s is not ready", host->name);
	if (!manager_is_ready(host->manager))
		return 0;
	check_explain(why, "%s does not vote", host->name);
	if (!member || !member->votes)
		return 0;
	check_explain(why, "%s knows another leader", host->name);
	if (r->leader != leader->id || r->hard.term != leader->hard.term)
		return 0;
	check_explain(why, "%s has %llu of %llu entries", host->name,
		      (unsigned long long)host->applied,
		      (unsigned long long)host->sim->checks.committed_count);
	if (host->applied != host->sim->checks.committed_count)
		return 0;
	check_explain(why, "%s is not sealed with the swarm's key", host->name);
	return is_sealed(host);
}

int check_agreed(struct sim *sim, char why[256])
{
	const struct host *leader = seen_leader(sim);
	const struct raft *r = leader ? manager_raft(leader->manager) : NULL;
	uint32_t members = 0;

	faults_look(sim);
	check_explain(why, "there is no leader");
	if (!r || !raft_is_ready(r))
		return 0;
	for (int i = 0; i < HOSTS; i++) {
		if (!is_member(&sim->hosts[i]))
			continue;
		check_explain(why, "%s: its log has gone back, and it goes on", sim->hosts[i].name);
		if (sim->hosts[i].damaged == SET_BACK)
			return 0;
		if (!check_nodes_agreed(&sim->hosts[i], r, why))
			return 0;
		if (sim->hosts[i].is_worker)
			continue;
		members++;
		if (!check_manager_agrees(&sim->hosts[i], r, why))
			return 0;
	}
	check_explain(why, "there are %u members, not %u", r->config.count, members);
	if (r->config.count != members)
		return 0;
	for (int i = 0; i < HOSTS && !sim->failed; i++) {
		if (is_member(&sim->hosts[i]) && !sim->hosts[i].is_worker)
			check_hash(&sim->hosts[i], 1);
	}
	return 1;
}

static int all_hosts_up(struct sim *sim, char why[256])
{
	for (int i = 0; i < HOSTS; i++) {
		const struct host *host = &sim->hosts[i];

		check_explain(why, "%s is not ready", host->name);
		if (is_member(host) && (!host_runs(host) || host->engine.away ||
					(!host->is_worker && !manager_is_ready(host->manager))))
			return 0;
	}
	return 1;
}

int check_converged(struct sim *sim, int pushed, char why[256])
{
	if (!all_hosts_up(sim, why))
		return 0;
	check_explain(why, "a request waits for its answer");
	if (!clients_quiet(sim))
		return 0;
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!check_service(sim, s, why) && (pushed || !check_may_rest(sim, s)))
			return 0;
	}
	for (int i = 0; i < HOSTS && pushed; i++) {
		check_explain(why, "an engine call is under way");
		if (is_member(&sim->hosts[i]) && !engine_quiet(&sim->hosts[i]))
			return 0;
	}
	if (!check_containers(sim, why) || !check_networks(sim, pushed, why))
		return 0;
	for (int i = 0; i < HOSTS; i++) {
		if (is_member(&sim->hosts[i]) && !check_host_netmap(&sim->hosts[i], why))
			return 0;
	}
	return 1;
}

int check_left(struct sim *sim, char why[256])
{
	const struct host *host = &sim->hosts[0];
	const struct container *c = host->engine.containers;

	while (c && !*c->task)
		c = c->next;	/* users keep theirs */
	check_explain(why, "the node has not left: a container %s, a network %s",
		      c ? c->name : "-",
		      host->engine.networks ? host->engine.networks->name : "-");
	return host->exited && sim->clients.left && !c && !host->engine.networks;
}
