/*
 * Moves a service's tasks from full nodes to empty nodes. Implements the rebalance parts of
 * orchestrator.h and loops.h.
 *
 * A move is a replacement (replace.h) that starts first if the service allows that. Every move
 * narrows a difference of two or more between two branches of the placement preferences, or between
 * two nodes of one branch, so the moves end. A project's task that belongs on one node moves there
 * instead (affinity.h).
 */
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/orchestrate/replace.h"
#include "applets/manager/placement/placing.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"

#define MINUTE_NS (60 * SECOND_NS)

int rebalance_check(const struct service_spec *spec, struct errmsg *msg)
{
	if (!spec->mode.replicated)
		return errmsg_set(msg, ERR_INVALID, "only a replicated service can be rebalanced");
	if (in_place_never_repeats(&spec->task_template))
		return errmsg_set(msg, ERR_INVALID, "a service with " RESTART_NEVER_LABEL
				  " cannot be rebalanced: its program would run again");
	if (mounted_data(&spec->task_template) != DATA_NONE)
		return errmsg_set(msg, ERR_INVALID, "a service with local volumes cannot be "
				  "rebalanced: its tasks would leave their data behind");
	return 0;
}

struct past_moves {
	int64_t last_ns;	/* when the newest move began */
	int64_t failed_ns;	/* when the newest move that failed began */
	const char *failed_to;	/* id of its target, or NULL */
};

static void note_failed_move(struct past_moves *past, const struct task *t)
{
	if (!t->move_to || t->meta.created_at <= past->failed_ns)
		return;
	past->failed_ns = t->meta.created_at;
	past->failed_to = t->move_to;
}

/* Returns 1 if no task of the service is starting or stopping; then *past is complete. */
static int is_at_rest(const struct service_pass *sc, struct past_moves *past)
{
	for (const struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		const struct task *staged = slot->staged;

		if (replace_find_staged(slot))
			return 0;
		if (staged)
			note_failed_move(past, staged);
		for (uint32_t i = 0; i < slot->count; i++) {
			const struct task *t = slot->tasks[i];
			int64_t moved_ns = t->move_to ? t->meta.created_at : 0;

			if (slot->busy || (task_is_active(t) ? !in_place_is_well(t) :
							       !task_has_ended(sc->turn, t)))
				return 0;
			if (moved_ns > past->last_ns)
				past->last_ns = moved_ns;
			if (task_ended_badly(t))
				note_failed_move(past, t);
		}
	}
	return sc->slot_count == *sc->service->spec.mode.replicated->replicas;
}

/* Notes the best node that can take a task, in each branch and in the root. */
static void find_targets(struct service_pass *sc, const struct placing *p, struct branch *root)
{
	for (const struct candidate *c = p->nodes; c < p->nodes + p->node_count; c++) {
		if (!placing_is_usable(c)) {
			/* Only time, or a change of another service, will let this node fit. */
			if (c->filter != FILTER_CLOSED && c->unfit == FILTER_NONE)
				service_pass_wake(sc, sc->turn->wall_ns + MINUTE_NS);
			continue;
		}
		for (uint32_t level = 0; level <= p->spread.levels; level++) {
			struct branch *b = level ? c->branches[level - 1] : root;

			if (!b->best || placing_is_better(p, c, b->best))
				b->best = c;
		}
	}
}

/* The level below the last preference is the node itself. */
static uint32_t tasks_at_level(const struct placing *p, const struct candidate *c, uint32_t level)
{
	return level < p->spread.levels ? c->branches[level]->tasks : c->of_service;
}

/* Returns the slot that should move to even out this level, with its move_to; or NULL. */
static struct slot *choose_move(struct service_pass *sc, const struct placing *p,
				const struct branch *root, uint32_t level)
{
	const struct candidate *fullest = NULL, *target = NULL;
	struct slot *slot = NULL;

	for (uint32_t i = sc->slot_count; i-- > 0;) {
		const struct task *t = slot_active(&sc->slots[i]);
		const struct candidate *from = t ? placing_find(p, t->node_id) : NULL, *to;

		/* A paused node keeps its tasks. */
		if (!from || from->filter == FILTER_CLOSED || task_is_dirty(sc, t))
			continue;
		to = level ? from->branches[level - 1]->best : root->best;
		if (!to || tasks_at_level(p, from, level) < tasks_at_level(p, to, level) + 2 ||
		    (fullest && !placing_is_better(p, fullest, from)))
			continue;
		fullest = from;
		target = to;
		slot = &sc->slots[i];
	}
	if (slot)
		slot->move_to = target->node->meta.id;
	return slot;
}

/* Returns a slot whose task belongs on another node, with its move_to; or NULL. */
static struct slot *choose_homing(struct service_pass *sc, int is_asked)
{
	for (struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		const struct task *t = slot_active(slot);
		const char *to = t ? affinity_destination(sc->turn, t, is_asked) : NULL;

		if (!to || task_is_dirty(sc, t) ||
		    !node_query_is_open(state_node(sc->turn->state, t->node_id)))
			continue;
		/* The task may still have a constraint that its service has lost. */
		const struct task model = service_pass_task(sc);
		struct placing p;

		placing_init(&p, sc->turn);
		placing_group(&p, &model);
		const int is_usable = placing_is_usable(placing_find(&p, to));

		placing_done(&p);
		if (is_usable) {
			slot->move_to = to;
			return slot;
		}
		service_pass_wake(sc, sc->turn->wall_ns + MINUTE_NS);
	}
	return NULL;
}

/* Returns 0 if no task can go where it belongs. A single replica may not expect a twin, so the move
 * has the order of the service's updates. */
static int bring_task_home(struct service_pass *sc, int is_asked)
{
	const struct update_config *config = sc->service->spec.update_config;
	struct slot *slot = choose_homing(sc, is_asked);

	if (!slot)
		return 0;
	const int starts_first = config && config->order == ORDER_START_FIRST &&
				 replace_may_start_first(sc->turn, sc->service, NULL) &&
				 !affinity_is_confined(sc->turn, sc->service);

	effects_log(sc->turn->fx, LOG_INFO, "rebalance: %s.%u goes home to node %s",
		    sc->service->spec.name, (unsigned)slot->number, slot->move_to);
	if (service_pass_room(sc, slot->count + 2))
		replace_begin(sc, slot, starts_first ? ORDER_START_FIRST : ORDER_STOP_FIRST);
	return 1;
}

/* Returns 0 if no move would spread the tasks more evenly. */
static int move_one_task(struct service_pass *sc)
{
	const struct task model = service_pass_task(sc);
	struct branch root = { 0 };
	struct slot *slot = NULL;
	struct placing p;

	if (sc->group)	/* it has joined one since the API's check */
		return 0;
	if (bring_task_home(sc, 1))
		return 1;
	if (affinity_is_confined(sc->turn, sc->service))
		return 0;
	placing_init(&p, sc->turn);
	placing_group(&p, &model);
	find_targets(sc, &p, &root);
	for (uint32_t level = 0; level <= p.spread.levels && !slot; level++)
		slot = choose_move(sc, &p, &root, level);
	placing_done(&p);
	if (!slot)
		return 0;
	effects_log(sc->turn->fx, LOG_INFO, "rebalance: %s.%u moves to node %s",
		    sc->service->spec.name, (unsigned)slot->number, slot->move_to);
	const int starts_first = replace_may_start_first(sc->turn, sc->service, NULL);

	if (service_pass_room(sc, slot->count + 2))
		replace_begin(sc, slot, starts_first ? ORDER_START_FIRST : ORDER_STOP_FIRST);
	return 1;
}

/* Returns true if a task of the service belongs on that node, and is not there. */
static bool is_destination(struct service_pass *sc, const char *node_id)
{
	for (struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		const struct task *t = slot_active(slot);

		if (t && slice_is(slice_of(affinity_destination(sc->turn, t, 0)), node_id))
			return true;
	}
	return false;
}

void rebalance_run(struct service_pass *sc)
{
	struct service s = *sc->service;
	int update = s.update_status ? s.update_status->state : UPDATE_NONE;
	int64_t rate = sc->settings.moves_per_minute, due;
	struct past_moves past = { 0 };

	if ((!rate && !s.rebalancing_since && !sc->settings.needs) ||
	    rebalance_check(&s.spec, NULL) < 0 ||
	    txn_touches(sc->turn->txn, OBJECT_SERVICE, s.meta.id))
		return;
	/* A request lifts a need of the host, so it must not linger until a neighbour leaves. */
	const int is_done = s.rebalancing_since && affinity_is_in_place(sc->turn, sc->service);
	const int is_updating = update == UPDATE_UPDATING || update == UPDATE_ROLLBACK_STARTED;

	if ((!is_done && (is_updating || !is_at_rest(sc, &past))) || !service_pass_room(sc, 1))
		return;
	if (s.rebalancing_since) {
		if (!is_done && past.failed_ns < s.rebalancing_since && move_one_task(sc))
			return;
		s.rebalancing_since = 0;
		txn_put(sc->turn->txn, OBJECT_SERVICE, &s);
		return;
	}
	due = time_after(past.failed_ns, MINUTE_NS);
	/* A move that has failed on one node must not keep a task from its neighbour on another. */
	if (!rate && past.failed_to && !is_destination(sc, past.failed_to))
		due = 0;
	if (rate && past.last_ns > past.failed_ns)
		due = time_after(past.last_ns, MINUTE_NS / rate);
	if (sc->turn->wall_ns < due)
		service_pass_wake(sc, due);
	else if (rate)
		(void)move_one_task(sc);
	else
		(void)bring_task_home(sc, 0);
}
