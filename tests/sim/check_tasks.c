/* Implements check_tasks.h. The checks read the state after a whole entry, so they skip a decision
 * if the same entry has changed what the decision was based on. */
#include "check_tasks.h"
#include "check_affinity.h"
#include "check_restarts.h"
#include "check_volumes.h"
#include "witness.h"
#include <stdio.h>
#include <string.h>
#include "applets/manager/state/mounted.h"
#include "applets/manager/state/group.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"
#include "shares.h"

enum { SLOTS = 64 };	/* a bit for each */

#define EACH_TASK(t, sim, service_id, it) \
	for (const struct task *t = state_service_tasks(&(sim)->checks.shadow, service_id, it); t; \
	     t = state_tasks_next(it))

static int is_up_and_wanted(const struct task *t)
{
	return t->status.state == TASK_RUNNING && task_is_active(t);
}

static int is_usable_node(const struct sim *sim, const char *id)
{
	const struct node *n = state_node(&sim->checks.shadow, id);

	return n && n->meta.version < sim->checks.shadow.applied && n->status.state == NODE_READY &&
	       n->spec.availability != AVAILABILITY_DRAIN;
}

/* Returns 1 if the task has failed without an end, and the user wants the update to go on. */
static int is_tolerated_in_place(const struct update_config *config, const struct task *t)
{
	return config && config->failure_action == FAILURE_CONTINUE && task_is_active(t) &&
	       in_place_is_set(&t->spec) && t->status.run &&
	       t->status.run->health == HEALTH_STATUS_UNHEALTHY;
}

/* An update has stopped a running task: no more slots may be missing than its parallelism, apart
 * from slots whose task fails or fits nowhere. Without an update, no slot may be missing for it. */
static void check_parallelism(struct sim *sim, const struct service *s, const struct task *stopped)
{
	int state = s->update_status ? s->update_status->state : UPDATE_NONE;
	const struct update_config *config = state == UPDATE_ROLLBACK_STARTED ?
		s->spec.rollback_config : s->spec.update_config;
	uint64_t allowed = config ? config->parallelism : 1, wanted = 0, excused = 0, have_run = 0;
	struct state_tasks it;

	EACH_TASK(t, sim, s->meta.id, &it) {
		uint64_t bit = UINT64_C(1) << t->slot % SLOTS;

		/* The same entry may add slots, whose first tasks have no start time. */
		if (task_is_active(t) && (t->start_after || t->status.state > TASK_NEW))
			wanted |= bit;
		if (t->running_at)
			have_run |= bit;
		if (is_up_and_wanted(t) || task_ended_by_itself(t) || t->status.err ||
		    in_place_is_stopped(t) || is_tolerated_in_place(config, t))
			excused |= bit;
	}
	if (!((wanted & ~excused) >> stopped->slot % SLOTS & 1))
		return;
	sim->marks[MARK_STOP_FIRST]++;
	if (stopped->spec_version == s->spec_version && !sim->scenario)
		sim_fail(sim, "task %s is stopped before its successor runs", stopped->meta.id);
	if (stopped->status.run && (stopped->status.run->activity == ACTIVITY_PAUSED ||
				    stopped->status.run->activity == ACTIVITY_RESTARTING ||
				    stopped->status.run->activity == ACTIVITY_HELD ||
				    stopped->status.run->health == HEALTH_STATUS_UNHEALTHY))
		return;		/* its slot was missing already */
	/* A task that does not listen need not wait for the slots that have never served. */
	if (stopped->status.refusal && stopped->status.refusal->stage >= REFUSAL_AWAITED)
		wanted &= have_run;
	if (allowed && state != UPDATE_NONE &&
	    (uint64_t)__builtin_popcountll(wanted & ~excused) > allowed)
		sim_fail(sim, "an update of %s leaves %d slots without a task", s->spec.name,
			 __builtin_popcountll(wanted & ~excused));
}

/* Returns 1 if a volume of the task is about to leave its node, or no longer counts there. */
static int loses_volume(struct sim *sim, const struct task *t)
{
	const struct list mounts = mounted_by_task(&sim->data, t);

	for (uint32_t i = 0; i < mounts.count; i++) {
		const struct volume *v = state_volume(&sim->checks.shadow,
						      LIST_AT(&mounts, struct mounted, i)->name);
		const struct volume_holder *h = volume_holder(v, t->node_id);

		if (volume_is_missing(h))
			return 1;
		if (v && (v->move || v->import || v->arrival || (h && h->standing >= HOLDER_LEFT) ||
			  v->meta.version == sim->checks.shadow.applied))
			return 1;
	}
	return 0;
}

static void check_job_tasks(struct sim *sim, const struct service *s)
{
	uint64_t active = 0, taken = 0;
	struct state_tasks it;

	EACH_TASK(t, sim, s->meta.id, &it) {
		uint64_t bit = UINT64_C(1) << t->slot % SLOTS;

		if (!task_is_of_run(s, t) || task_shown_desire(t) > TASK_COMPLETE)
			continue;
		active += task_is_active(t) ? 1 : 0;
		if (taken & bit)
			sim_fail(sim, "slot %u of job %s runs twice", (unsigned)t->slot,
				 s->spec.name);
		taken |= bit;
	}
	if (active > *s->spec.mode.replicated_job->max_concurrent)
		sim_fail(sim, "job %s has %u tasks at once", s->spec.name, (unsigned)active);
}

static uint64_t host_port_of(const struct task *t)
{
	return t->ports.count ? LIST_AT(&t->ports, struct port_config, 0)->published_port : 0;
}

/* Returns 1 if `staged` will start only after t, of the same slot, has ended. */
static int is_staged_for(const struct task *staged, const struct task *t)
{
	return staged->replaces && !staged->starts_first && staged->slot == t->slot &&
	       strcmp(staged->service_id, t->service_id) == 0;
}

/* A task has got its node: the limits of add_placement (clients.c) and its host port must hold. */
static void check_placed_task(struct sim *sim, const struct task *placed)
{
	const struct state *state = &sim->checks.shadow;
	const struct node *n = state_node(state, placed->node_id);
	const struct placement *p = placed->spec.placement;
	struct state_tasks it;
	uint64_t replicas = 0;

	for (const struct task *t = state_node_tasks(state, placed->node_id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_occupies_node(t))
			continue;
		replicas += task_is_active(t) && strcmp(t->service_id, placed->service_id) == 0;
		if (t != placed && host_port_of(t) && host_port_of(t) == host_port_of(placed) &&
		    !is_staged_for(placed, t) && !is_staged_for(t, placed))
			sim_fail(sim, "task %s gets a host port that is in use", placed->meta.id);
	}
	if (!p || !p->constraints.count || !is_usable_node(sim, placed->node_id))
		return;
	if (p->max_replicas && replicas > p->max_replicas)
		sim_fail(sim, "task %s is one too many for its node", placed->meta.id);
	if (slice_is(slice_of(n->description.hostname), strchr(p->constraints.items[0], '=') + 1))
		sim_fail(sim, "task %s is placed against its constraint", placed->meta.id);
}

/* Returns 1 if a member of the task's group is still bound to the volume. */
static int is_used_in_group(struct sim *sim, const struct task *t, const char *name)
{
	const struct state *state = &sim->checks.shadow;
	const struct group group =
		group_find(&sim->data, state, state_service(state, t->service_id));

	for (uint32_t i = 0; i < group.count; i++) {
		const struct service *s = group.members[i].service;
		uint64_t slot = 0;

		if (mounted_by_service(&sim->data, s, name, &slot) &&
		    (slot ? group_replicas(s) > 0 : group_replicas(s) == 1))
			return 1;
	}
	return 0;
}

/* Returns 1 if a user has taken the task's data from its node. */
static int has_forgotten_data(struct sim *sim, const struct task *t)
{
	const struct list mounts = mounted_by_task(&sim->data, t);

	for (uint32_t i = 0; i < mounts.count; i++) {
		const struct volume *v = state_volume(&sim->checks.shadow,
						      LIST_AT(&mounts, struct mounted, i)->name);
		const struct volume_holder *h = volume_holder(v, t->node_id);

		if (v && group_has_volume(&t->group_volumes, v->name) &&
		    !is_used_in_group(sim, t, v->name))
			return 1;
		if (v && (!h || h->standing != HOLDER_HOME) &&
		    judge_was_commanded(witness_judge(sim), v->name, t->meta.id))
			return 1;
	}
	return !mounts.count && check_was_tied_by_group(sim, t);
}

/* A user who scales a group changes no spec's version in the other members. */
static int was_freed_by_scaling(struct sim *sim, const struct service *s, const struct task *t)
{
	const struct list mounts = mounted_by_task(&sim->data, t);

	return sim->plan.has_volumes && mounts.count &&
	       !LIST_AT(&mounts, struct mounted, 0)->is_of_slot && group_replicas(s) > 1 &&
	       s->meta.updated_at > t->meta.created_at;
}

/* Returns 1 if a project's task makes way for a successor on another node, at home or with its
 * neighbours. check_affinity.h says where it may go. */
static int is_going_home(struct sim *sim, const struct service *s, const struct task *old)
{
	struct state_tasks it;

	EACH_TASK(t, sim, old->service_id, &it) {
		if (t->slot == old->slot && (task_is_active(t) || t->replaces) && t->move_to &&
		    strcmp(t->move_to, old->node_id) != 0)
			return labels_get(&s->spec.labels, NEEDS_LABEL) != NULL;
	}
	return 0;
}

/* Returns 1 if an operator has moved the task's project since the task began, or has tried to. */
static int was_project_moved(struct sim *sim, const struct task *t)
{
	const char *name = check_affinity_whole(sim, t->service_id);
	const struct project_record *r = name ? state_project(&sim->checks.shadow, name) : NULL;

	return r && r->move &&
	       (r->move->state == PROJECT_MOVING || r->move->at > t->meta.created_at);
}

/* A lost task stays when its node returns. If that node may restart it alone, only a user's change
 * gives it a successor elsewhere. */
static void check_lost_predecessor(struct sim *sim, const struct service *s, const struct task *t)
{
	const struct state *state = &sim->checks.shadow;
	struct state_tasks it;

	EACH_TASK(old, sim, s->meta.id, &it) {
		const struct host *host = check_volumes_host(sim, old->node_id);
		int is_beside = slice_is(slice_of(old->node_id), t->node_id);

		if (old->slot != t->slot || !task_occupies_node(old) || old == t)
			continue;
		if (is_beside && old->is_lost)
			sim_fail(sim, "task %s is replaced though its node is back", old->meta.id);
		if (!is_beside && t->slot && old->may_restart_alone &&
		    old->spec_version == s->spec_version && state_node(state, old->node_id) &&
		    state_cluster(state)->meta.updated_at < old->meta.created_at && host &&
		    !host->exited && !has_forgotten_data(sim, old) &&
		    !was_freed_by_scaling(sim, s, old) && !check_affinity_is_lifted(host) &&
		    !check_affinity_was_freed(sim, old) && !was_project_moved(sim, old) &&
		    !(s->rebalancing_since && is_going_home(sim, s, old)))
			sim_fail(sim, "task %s is replaced, and its node may restart it alone",
				 old->meta.id);
	}
}

/* Returns 1 if the task's node has returned too late: a successor has another node already. */
static int is_back_too_late(struct sim *sim, const struct task *old)
{
	struct state_tasks it;

	EACH_TASK(t, sim, old->service_id, &it) {
		if (old->is_lost && t->slot == old->slot && task_is_active(t) &&
		    task_occupies_node(t) && strcmp(t->node_id, old->node_id) != 0)
			return 1;
	}
	return 0;
}

void check_tasks_change(struct sim *sim, const struct change *change, int state, int desired)
{
	const struct task *t = change->object;
	const struct service *s = state_service(&sim->checks.shadow, t->service_id);
	int is_placed = state < TASK_ASSIGNED && t->status.state == TASK_ASSIGNED;

	if (t->desired_state < desired)
		sim_fail(sim, "desired state of task %s goes back", t->meta.id);
	if ((t->is_trial && !t->replaces) ||
	    (t->replaces && (t->desired_state == TASK_RUNNING || t->awaits_check)))
		sim_fail(sim, "task %s may start, though it only prepares", t->meta.id);
	if (!s)
		return;
	sim->marks[MARK_MOVED] += is_placed && t->move_to;
	sim->marks[MARK_JOB_TASK] += t->job_iteration && t->status.state == TASK_COMPLETE;
	if (s->spec.mode.replicated_job)
		check_job_tasks(sim, s);
	if (s->spec.mode.replicated && t->status.state == TASK_RUNNING && desired == TASK_RUNNING &&
	    t->desired_state == TASK_SHUTDOWN && is_usable_node(sim, t->node_id) &&
	    t->level <= node_level(state_node(&sim->checks.shadow, t->node_id)) &&
	    !loses_volume(sim, t) && !group_find(&sim->data, &sim->checks.shadow, s).count &&
	    !t->owners.count && !is_back_too_late(sim, change->old) && !is_going_home(sim, s, t) &&
	    !was_project_moved(sim, t))
		check_parallelism(sim, s, t);
	if (t->may_restart_alone && t->job_iteration)
		sim_fail(sim, "a node may run the job's task %s again", t->meta.id);
	if (is_placed)
		check_lost_predecessor(sim, s, t);
	if (is_placed && !t->is_trial)
		shares_check_placed(sim, t);
	if (is_placed && !sim->scenario)
		check_placed_task(sim, t);
}

uint32_t check_tasks_ports(const struct service *s, int mode)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < s->endpoint.ports.count; i++)
		n += LIST_AT(&s->endpoint.ports, struct port_config, i)->publish_mode == mode;
	return n;
}

static void check_published_once(struct sim *sim, const struct service *s)
{
	const struct port_config *own = s->endpoint.ports.items;

	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *o = state_entry(e);
		const struct port_config *other = o->endpoint.ports.items;

		if (o != s && s->endpoint.ports.count && o->endpoint.ports.count &&
		    own->published_port == other->published_port &&
		    (own->publish_mode == PUBLISH_INGRESS ||
		     other->publish_mode == PUBLISH_INGRESS))
			sim_fail(sim, "%s and %s share a port", s->spec.name, o->spec.name);
	}
}

void check_tasks_service(struct sim *sim, const struct service *s)
{
	struct checks *c = &sim->checks;
	uint64_t n;

	if (sim->scenario)
		return;
	check_published_once(sim, s);
	if (!labels_get(&s->spec.labels, AUTOSCALE_LABEL))
		return;
	n = *s->spec.mode.replicated->replicas;
	if (c->has_shrunk && n > c->scaled_to)
		sim_fail(sim, "%s shrinks and grows again under a steady load", s->spec.name);
	c->has_shrunk |= !sim->faults && n < c->scaled_to && s->meta.version != s->spec_version;
	c->scaled_to = n;
}

void check_tasks_scaled(struct sim *sim)
{
	uint64_t n = sim->checks.scaled_to, load = sim->plan.load;

	if (!state_service(&sim->checks.shadow, sim->clients.services[SERVICE_SCALED].id))
		return;
	/* The tolerance is a tenth; the leader's clock may drift by some percent. */
	if ((n < SCALED_MAX && load * 100 > n * SCALED_TARGET * 118) ||
	    load * 107 < (n - 1) * SCALED_TARGET * 100)
		sim_fail(sim, "%u replicas share a load of %u %%", (unsigned)n, (unsigned)load);
}

int check_tasks_settled(struct sim *sim, const struct service *s, char why[256])
{
	unsigned completed = 0, most = 0, fewest = SLOTS;
	uint64_t filled = 0;
	struct state_tasks it;

	EACH_TASK(t, sim, s->meta.id, &it) {
		uint64_t bit = UINT64_C(1) << t->slot % SLOTS;

		if (!t->slot || t->desired_state > TASK_RUNNING || s->job_status)
			continue;
		check_explain(why, "slot %u of %s has two tasks", (unsigned)t->slot, s->spec.name);
		if (filled & bit)
			return 0;
		filled |= bit;
	}
	if (s->spec.mode.replicated_job) {
		uint64_t slots = 0;

		EACH_TASK(t, sim, s->meta.id, &it) {
			if (task_is_of_run(s, t) && t->status.state == TASK_COMPLETE)
				slots |= UINT64_C(1) << t->slot % SLOTS;
		}
		completed = (unsigned)__builtin_popcountll(slots);
		check_explain(why, "job %s has completed %u tasks", s->spec.name, completed);
		return completed == *s->spec.mode.replicated_job->total_completions;
	}
	for (int i = 0; i < HOSTS && labels_get(&s->spec.labels, REBALANCE_LABEL); i++) {
		const struct node *n = state_node(&sim->checks.shadow, sim->hosts[i].node_id);
		unsigned count = 0;

		if (!n || n->status.state != NODE_READY || sim->hosts[i].exited)
			continue;
		for (const struct container *c = sim->hosts[i].engine.containers; c; c = c->next)
			count += c->state == RUNNING && strcmp(c->service, s->meta.id) == 0;
		most = count > most ? count : most;
		fewest = count < fewest ? count : fewest;
	}
	check_explain(why, "%s has %u tasks on one node, and %u on another", s->spec.name, most,
		      fewest);
	return most <= fewest + 1;
}

int check_tasks_is_of(const struct container *c, int service)
{
	return strncmp(c->name, "svc", 3) == 0 && c->name[3] == '0' + service;
}

int64_t check_tasks_load(const struct sim *sim, const struct container *c, uint64_t us)
{
	uint64_t sharers = 0;

	for (int i = 0; i < HOSTS; i++) {
		for (const struct container *o = sim->hosts[i].engine.containers; o; o = o->next)
			sharers += o->state == RUNNING && !sim->hosts[i].exited &&
				   strcmp(o->service, c->service) == 0;
	}
	return (int64_t)(us * sim->plan.load * 10 / (sharers ? sharers : 1));
}

void check_tasks_trace(struct sim *sim)
{
	const struct state *state = &sim->checks.shadow;
	struct state_tasks it;

	for (struct map_entry *e = state_first(state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		sim_trace(sim, "state: node %.5s is %s, state %d, availability %d", n->meta.id,
			  n->description.hostname ? n->description.hostname : "new",
			  n->status.state, n->spec.availability);
	}
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		sim_trace(sim, "state: %s, spec %u: %s", s->spec.name, (unsigned)s->spec_version,
			  s->update_status ? s->update_status->message : "no update");
		EACH_TASK(t, sim, s->meta.id, &it)
			sim_trace(sim, "state: %s.%u on %.5s, spec %u: %s, wanted %s; %s",
				  s->spec.name, (unsigned)t->slot, t->node_id ? t->node_id : "-",
				  (unsigned)t->spec_version, task_state_names[t->status.state],
				  task_state_names[t->desired_state],
				  t->status.err ? t->status.err : "no error");
	}
}

/* Returns 1 if one of the tasks has got the other's fixed address on another node, as after a
 * node's loss. fixed_address.scenario shows when that happens. */
static int passes_address(const struct task *a, const struct task *b)
{
	return interface_is_fixed(&a->spec) && strcmp(a->service_id, b->service_id) == 0 &&
	       task_is_active(a) != task_is_active(b) && strcmp(a->node_id, b->node_id) != 0;
}

/* Returns 1 if the task uses its addresses: it runs or should run. */
static int holds_addresses(const struct task *t)
{
	return !task_is_dead(t) && (t->status.state >= TASK_ASSIGNED || task_is_active(t));
}

static int share_address(const struct task *a, const struct task *b)
{
	for (uint32_t i = 0; i < a->networks_attachments.count; i++) {
		const struct network_attachment *x = LIST_AT(&a->networks_attachments,
							     struct network_attachment, i);

		for (uint32_t k = 0; k < b->networks_attachments.count; k++) {
			const struct network_attachment *y = LIST_AT(&b->networks_attachments,
				struct network_attachment, k);

			if (strcmp(x->network.id, y->network.id) == 0 &&
			    strcmp(x->addresses.items[0], y->addresses.items[0]) == 0)
				return 1;
		}
	}
	return 0;
}

/* A trial's container is in no network, and never starts: check_tasks_change checks that. */
static int is_trial_of(const struct task *trial, const struct task *t)
{
	return trial->is_trial && strcmp(trial->service_id, t->service_id) == 0 &&
	       trial->slot == t->slot;
}

void check_tasks_addresses(struct sim *sim, const struct task *t)
{
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_TASK); e;
	     e = map_next(e)) {
		const struct task *other = state_entry(e);

		if (other != t && holds_addresses(other) && share_address(t, other) &&
		    !passes_address(t, other) && !is_trial_of(t, other) && !is_trial_of(other, t))
			sim_fail(sim, "tasks %s and %s share an address", t->meta.id,
				 other->meta.id);
	}
}
