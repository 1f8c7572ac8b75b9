/* Chooses the services to check, and calls the control loops in order. Implements orchestrator.h.
 */
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/orchestrate/group_slots.h"
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/orchestrate/in_place_slot.h"
#include "applets/manager/orchestrate/last_good.h"
#include "applets/manager/pass/one_off.h"
#include "applets/manager/orchestrate/lost_tasks.h"
#include "applets/manager/orchestrate/replace.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/project_placement/project_home.h"
#include "applets/manager/state/revisions.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "applets/lib/model/offsite.h"

/* Checked in one pass, some ms of work; but a service is always checked as a whole. */
enum { TASKS_PER_TURN = 4000, SERVICES_PER_TURN = 100 };
/* A pass studies each project that it meets. That takes as long as the checks of so many services,
 * in a small project; in a large one, smaller passes would only repeat the study. */
enum { PROJECT_COST = 2 };

void orchestrator_init(struct orchestrator *c)
{
	*c = (struct orchestrator){ 0 };
	work_queue_init(&c->queue);
	volume_control_init(&c->volumes, &c->queue);
	map_init(&c->followers);
}

void orchestrator_done(struct orchestrator *c)
{
	pushed_done(&c->pushed);
	group_changes_done(&c->groups);
	map_done(&c->followers);
	map_done(&c->projects_due);
	volume_control_done(&c->volumes);
	work_queue_done(&c->queue);
}

/* The service has changed, or a task of it. */
static void service_changed(struct orchestrator *c, const char *id)
{
	struct map_entry *e = id ? map_from(&c->followers, slice_of(id)) : NULL, *next;

	work_queue_add(&c->queue, id);
	for (; e && slice_has_prefix(e->key, id); e = next) {
		next = map_next(e);
		work_queue_add(&c->queue, strchr(e->key.data, ' ') + 1);
		(void)map_remove(&c->followers, e->key);
	}
}

/* Attached containers count as services (task_is_attachment), and so do removed services whose
 * tasks have not ended. */
static void all_services(struct orchestrator *c, const struct state *s)
{
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e))
		work_queue_add(&c->queue, e->key.data);
	for (struct map_entry *e = map_first(&s->service_tasks); e; e = map_next(e))
		work_queue_add(&c->queue, e->key.data);
}

void orchestrator_all(struct orchestrator *c, const struct state *s)
{
	all_services(c, s);
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);

		/* Services of the commit 44a9554 lack their virtual IPs. */
		if (service->spec.task_template.networks.count &&
		    !service->endpoint.virtual_ips.count)
			work_queue_add_task(&c->queue, service->meta.id, "");
	}
	for (struct map_entry *e = state_first(s, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (t->status.state <= TASK_PENDING)
			work_queue_add_task(&c->queue, t->service_id, t->meta.id);
	}
	c->queue.placeable = 1;
	c->networks_due = 1;
	c->payloads_due = 1;
	c->newcomers_due = 1;
	c->affinity_due = 1;
	volume_control_all(&c->volumes);
	project_moves_note(&c->moves, NULL);
}

void orchestrator_refused(struct orchestrator *c, const struct state *s)
{
	orchestrator_all(c, s);
}

/* Returns 1 if a task has only got its node: its service needs no check for that. */
static int is_only_placed(const struct task *old, const struct task *t)
{
	return t && (!old || old->status.state == TASK_NEW) && t->status.state == TASK_ASSIGNED &&
	       t->desired_state == TASK_RUNNING;
}

/* Returns 1 if the volume may get another home without a command, see in_place_slot.h. */
static int is_mobile_volume(const struct volume *v)
{
	return v && (v->copy || v->former || v->move || v->arrival);
}

/* A new phase may stop any service. r may be NULL. */
static int phase_of_restore(const struct repository *r)
{
	return r ? r->restore.phase : RESTORE_FETCHING;
}

/* Volumes that a restore replaces a second time stop their tasks again. r may be NULL. */
static uint32_t count_fallbacks(const struct repository *r)
{
	uint32_t count = 0;

	for (uint32_t i = 0; r && i < r->requests.count; i++)
		count += LIST_AT(&r->requests, struct restore_request, i)->is_fallback != 0;
	return count;
}

/* A rollback settles these services without changing them. r may be NULL. */
static void note_spared_services(struct orchestrator *c, const struct revision *r)
{
	for (uint32_t i = 0; r && i < r->spared.count; i++) {
		const struct service *s = revisions_service(r, r->spared.items[i]);

		if (s)
			service_changed(c, s->meta.id);
	}
}

void orchestrator_note(struct orchestrator *c, const struct change *change)
{
	reconcile_note(&c->volumes, change, c->groups.has_groups);
	group_changes_note(&c->groups, change);
	project_moves_note(&c->moves, change);
	c->affinity_due |= affinity_is_affected(change);
	switch (change->kind) {
	case OBJECT_SERVICE:
		service_changed(c, change->id);
		c->queue.placeable |= change->action != CHANGE_CREATE;	/* it may free addresses */
		c->payloads_due = 1;
		break;
	case OBJECT_TASK:
		if (!is_only_placed(change->old, change->object))
			service_changed(c, change->service_id);
		if (change->action == CHANGE_REMOVE)
			job_reports_forget(&c->volumes.reports, change->id);
		if (change->action == CHANGE_CREATE &&
		    ((const struct task *)change->object)->status.state <= TASK_PENDING)
			work_queue_add_task(&c->queue, change->service_id, change->id);
		c->queue.placeable = 1;
		c->networks_due = 1;
		c->payloads_due = 1;
		break;
	case OBJECT_NETWORK:
		c->queue.placeable = 1;
		c->networks_due = 1;
		break;
	case OBJECT_CLUSTER:
	case OBJECT_NODE:
		c->queue.placeable = 1;
		c->nodes_changed = 1;
		c->networks_due = 1;
		c->newcomers_due |= change->action == CHANGE_CREATE;
		break;
	case OBJECT_SECRET:
	case OBJECT_CONFIG:
		c->payloads_due = 1;
		break;
	case OBJECT_REVISION:
		note_spared_services(c, change->object);
		c->payloads_due = 1;
		break;
	case OBJECT_VOLUME:
		if (is_mobile_volume(change->old) != is_mobile_volume(change->object))
			c->nodes_changed = 1;
		c->queue.placeable = 1;
		break;
	case OBJECT_REPOSITORY:
		c->nodes_changed |=
			phase_of_restore(change->old) != phase_of_restore(change->object) ||
			count_fallbacks(change->old) != count_fallbacks(change->object);
		c->queue.placeable = 1;
		break;
	case OBJECT_PROJECT:
	case OBJECT_KINDS:
		break;
	}
}

/* Returns the number of tasks that it checked. */
static uint32_t run_service(struct orchestrator *c, struct service_pass *sc, const char *id)
{
	uint32_t tasks = 0;

	sc->service = state_service(sc->turn->state, id);
	if (!sc->service) {
		service_pass_drop_all(sc, id);
		return 0;
	}
	sc->settings = settings_of_service(&sc->service->spec);
	sc->group = group_tasks_view(sc->turn, sc->service);
	sc->data = group_tasks_data(sc);
	sc->run_state = sc->service->job_status ? TASK_COMPLETE : TASK_RUNNING;
	service_pass_collect(sc);
	for (uint32_t i = 0; i < sc->slot_count; i++)
		tasks += sc->slots[i].count;
	if (one_off_run(sc)) {
		in_place_slot_reconcile(sc, &sc->slots[0]);
		pushed_run(sc, &c->pushed);
		return tasks;
	}
	for (uint32_t i = 0; i < sc->slot_count; i++) {
		lost_tasks_settle(sc, &sc->slots[i]);
		group_slots_reconcile(sc, &sc->slots[i]);
		restart_slot(sc, &sc->slots[i]);
		replace_run(sc, &sc->slots[i]);
	}
	if (job_is_stopped(sc->service))
		return tasks;
	if (sc->service->job_status && !job_schedule(sc))
		return tasks;
	if (sc->service->spec.mode.replicated)
		replicated_scale(sc);
	else if (sc->service->spec.mode.replicated_job)
		job_scale(sc);
	else
		global_scale(sc);
	if (!sc->service->job_status)
		update_run(sc);
	if (sc->service->update_status &&
	    sc->service->update_status->state >= UPDATE_ROLLBACK_STARTED) {
		work_queue_add_task(&c->queue, id, "");	/* for the old networks' virtual IPs */
		c->queue.placeable = 1;
	}
	rebalance_run(sc);
	pushed_run(sc, &c->pushed);
	for (uint32_t i = 0; i < sc->slot_count; i++) {
		in_place_slot_reconcile(sc, &sc->slots[i]);
		reap_slot(sc, &sc->slots[i]);
	}
	last_good_review(sc);
	c->queue.placeable |= start_order_is_over(sc) | affinity_has_waited(sc);
	return tasks;
}

static void note_follower(struct orchestrator *c, struct pass *turn, const char *awaited,
			  const char *id)
{
	if (awaited)
		(void)map_set(&c->followers, slice_of(arena_printf(turn->arena, "%s %s", awaited,
								   id)), NULL);
}

/* services, tasks: checked so far. Each pass checks one service, whatever else it has written. */
static bool may_check_more(const struct pass *turn, uint32_t services, uint32_t tasks)
{
	if (turn->unwritten || !txn_has_room(turn->txn, 1))
		return false;
	return !services || (services < SERVICES_PER_TURN && tasks < TASKS_PER_TURN &&
			     txn_bytes(turn->txn) < TXN_PASS_BYTES);
}

/* Returns what the check of s has cost, in services. last: the service before; both may be NULL. */
static uint32_t weigh_check(const struct service *s, const struct service *last)
{
	if (!s || !last || !settings_of_service(&s->spec).needs ||
	    strcmp(stacks_name_of(s), stacks_name_of(last)) == 0)
		return 1;
	return 1 + PROJECT_COST;
}

/* Checks the services that are due, starting where the last pass stopped. The rest follows in the
 * next pass. */
static void run_services(struct orchestrator *c, struct pass *turn)
{
	struct map_entry *e = map_from(&c->queue.services, slice_of(c->next_service)), *next;
	const struct service *last = NULL;
	uint32_t services = 0, tasks = 0;

	for (size_t n = c->queue.services.count; n > 0; n--, e = next) {
		struct service_pass sc = { .turn = turn };
		int64_t *at;

		e = e ? e : map_first(&c->queue.services);
		next = map_next(e);
		at = e->value;
		if (*at <= turn->wall_ns && !may_check_more(turn, services, tasks)) {
			snprintf(c->next_service, sizeof(c->next_service), "%.*s",
				 SLICE_ARGS(e->key));
			turn->next_ns = turn->wall_ns;
			return;
		}
		if (*at <= turn->wall_ns) {
			tasks += run_service(c, &sc, e->key.data);
			services += weigh_check(sc.service, last);
			last = sc.service;
			*at = sc.cut ? turn->wall_ns : sc.wake_ns;
			note_follower(c, turn, sc.awaited, e->key.data);
		}
		if (*at == 0) {
			mem_free(map_remove(&c->queue.services, e->key));
			continue;
		}
		if (turn->next_ns == 0 || *at < turn->next_ns)
			turn->next_ns = *at;
	}
	c->next_service[0] = '\0';
}

static int task_needs_network(const struct task *t, const char *id)
{
	const struct list *wants = &t->spec.networks, *has = &t->networks_attachments;

	if (task_is_dead(t))
		return 0;
	for (uint32_t i = 0; i < wants->count && t->status.state < TASK_ASSIGNED; i++) {
		const char *target = LIST_AT(wants, struct network_target, i)->target;

		if (target && strcmp(target, id) == 0)
			return 1;
	}
	for (uint32_t i = 0; i < has->count; i++) {
		const char *attached = LIST_AT(has, struct network_attachment, i)->network.id;

		if (attached && strcmp(attached, id) == 0)
			return 1;
	}
	return 0;
}

/* Takes the tasks of lost nodes out of a removed network. Returns 1 if no task was in it. */
static int vacate_network(struct pass *turn, const char *id)
{
	int is_empty = 1;

	for (struct map_entry *e = state_first(turn->state, OBJECT_TASK); e; e = map_next(e)) {
		if (!task_needs_network(state_entry(e), id))
			continue;
		lost_tasks_detach(turn, state_entry(e));
		is_empty = 0;
	}
	return is_empty;
}

const struct task *network_task(const struct state *s, const char *network_id,
				const char *unattached)
{
	for (struct map_entry *e = state_first(s, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		/* A removed service's tasks will be stopped a moment later. */
		if (task_is_active(t) &&
		    (state_service(s, t->service_id) ||
		     (task_is_attachment(t) && !slice_is(slice_of(t->node_id), unattached))) &&
		    task_needs_network(t, network_id))
			return t;
	}
	return NULL;
}

/* Deletes networks that a user has removed, as soon as no task uses them. */
static void run_networks(struct orchestrator *c, struct pass *turn)
{
	if (!c->networks_due)
		return;
	c->networks_due = 0;
	for (struct map_entry *e = state_first(turn->state, OBJECT_NETWORK); e; e = map_next(e)) {
		const struct network *n = state_entry(e);

		if (!n->pending_delete || txn_touches(turn->txn, OBJECT_NETWORK, n->meta.id) ||
		    !vacate_network(turn, n->meta.id))
			continue;
		if (!txn_has_room(turn->txn, 1)) {
			c->networks_due = 1;
			return;
		}
		txn_remove(turn->txn, OBJECT_NETWORK, n->meta.id, n->meta.version);
	}
}

/* Calls run if *is_due is set or the time *at_ns has come, and sets both for the next pass. */
static void run_when_due(struct pass *turn, int (*run)(struct pass *turn), int *is_due,
			 int64_t *at_ns)
{
	int64_t next_ns = turn->next_ns;

	if (*is_due || (*at_ns && turn->wall_ns >= *at_ns)) {
		turn->next_ns = 0;
		*is_due = run(turn);
		*at_ns = turn->next_ns;
	}
	turn->next_ns = next_ns && (!*at_ns || next_ns < *at_ns) ? next_ns : *at_ns;
}

/* The next pass creates the tasks again that schedule_run has left out. */
static void forget_unwritten(struct orchestrator *c, struct pass *turn)
{
	const struct task *last = turn->unwritten[turn->unwritten_count - 1];

	if (!txn_touches(turn->txn, OBJECT_TASK, last->meta.id)) {
		work_queue_add(&c->queue, last->service_id);
		turn->next_ns = turn->wall_ns;
	}
	turn->unwritten = NULL;
	turn->unwritten_count = 0;
}

static void all_projects(struct orchestrator *c, const struct state *s)
{
	for (const char *name = stacks_after(&s->stacks, NULL); name;
	     name = stacks_after(&s->stacks, name))
		(void)map_set(&c->projects_due, slice_of(name), NULL);
	for (struct map_entry *e = state_first(s, OBJECT_PROJECT); e; e = map_next(e)) {
		const struct project_record *r = state_entry(e);

		(void)map_set(&c->projects_due, slice_of(r->name), NULL);
	}
}

/* Looks at some of the projects that are due. The rest follows in the next pass. */
static void wake_projects(struct orchestrator *c, struct pass *turn)
{
	for (uint32_t services = 0; c->projects_due.count && services < SERVICES_PER_TURN;) {
		const struct slice name = map_first(&c->projects_due)->key;

		if (!project_home_store(turn, name.data))
			break;
		services += (1 + PROJECT_COST) * affinity_wake(turn, name.data, &c->queue);
		(void)map_remove(&c->projects_due, name);
	}
	if (c->projects_due.count)
		turn->next_ns = turn->wall_ns;
}

void orchestrator_run(struct orchestrator *c, struct pass *turn)
{
	turn->next_ns = 0;
	turn->awaited = NULL;
	turn->knows_awaited = 0;
	turn->volume_users = NULL;
	turn->project_services = NULL;
	turn->projects = NULL;
	turn->set_faults = &c->volumes.faults;
	group_changes_flush(&c->groups, &c->queue, turn);
	const int64_t moves_ns = project_moves_run(&c->moves, &c->volumes, turn);

	if (reconcile_run(&c->volumes, turn)) {
		turn->next_ns = turn->wall_ns;
		return;
	}
	if (c->nodes_changed)
		all_services(c, turn->state);
	if (c->nodes_changed || c->affinity_due)
		all_projects(c, turn->state);
	c->nodes_changed = c->affinity_due = 0;
	wake_projects(c, turn);
	/* Of very many tasks, the first ones start while the others are still being created. */
	if (c->queue.placeable && c->queue.waiting.count >= TXN_CHANGES_MAX / 2) {
		uint32_t before = turn->txn->count;

		c->queue.placeable = schedule_run(&c->queue, &c->volumes, turn);
		if (turn->txn->count > before) {
			turn->next_ns = turn->wall_ns;
			return;
		}
	}
	run_services(c, turn);
	if (c->queue.placeable || *c->queue.next_waiting || turn->unwritten)
		c->queue.placeable = schedule_run(&c->queue, &c->volumes, turn);
	if (turn->unwritten)
		forget_unwritten(c, turn);
	const int64_t volumes_ns = volume_control_deadline_ns(&c->volumes, turn->wall_ns);

	if (volumes_ns && (!turn->next_ns || volumes_ns < turn->next_ns))
		turn->next_ns = volumes_ns;
	if (moves_ns && (!turn->next_ns || moves_ns < turn->next_ns))
		turn->next_ns = moves_ns;
	run_networks(c, turn);
	run_when_due(turn, payloads_run, &c->payloads_due, &c->payloads_ns);
	run_when_due(turn, newcomers_run, &c->newcomers_due, &c->newcomers_ns);
	if (c->queue.placeable || *c->queue.next_waiting || c->networks_due || c->payloads_due ||
	    c->newcomers_due)
		turn->next_ns = turn->wall_ns;
}
