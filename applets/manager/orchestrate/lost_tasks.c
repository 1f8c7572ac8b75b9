/*
 * The tasks of nodes that are down. Implements lost_tasks.h.
 *
 * Easy to get wrong: a node that returns takes new tasks at once. The scheduler must not give it
 * the replacement of a task that still runs there.
 */
#include "applets/manager/orchestrate/lost_tasks.h"
#include <string.h>
#include "applets/manager/mounts/eviction.h"

static bool is_on_down_node(const struct state *s, const struct task *t)
{
	const struct node *n = state_node(s, t->node_id);

	return n && n->status.state == NODE_DOWN;
}

int lost_tasks_mark(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	struct task changed = *t;

	if (!task_occupies_node(t) || t->desired_state != sc->run_state ||
	    !is_on_down_node(sc->turn->state, t))
		return 0;
	changed.is_lost = 1;
	slot_put(sc, slot, &changed);
	return 1;
}

static bool is_replaced_elsewhere(const struct slot *slot, const struct task *t)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *other = slot->tasks[i];

		if (other->desired_state <= TASK_COMPLETE && other->status.state >= TASK_ASSIGNED &&
		    other->meta.created_at > t->meta.created_at &&
		    strcmp(other->node_id, t->node_id) != 0)
			return true;
	}
	return false;
}

static bool may_still_return(const struct service_pass *sc, const struct slot *slot,
			     const struct task *t)
{
	const struct state *s = sc->turn->state;

	return state_node(s, t->node_id) && task_is_of_run(sc->service, t) &&
	       !is_replaced_elsewhere(slot, t) && !eviction_is_required(sc->turn->arena, s, t);
}

static void take_task_back(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	struct task changed = *t;

	for (uint32_t i = 0; i < slot->count; i++) {
		if (slot->tasks[i]->status.state < TASK_ASSIGNED)
			slot_desire(sc, slot, slot->tasks[i], TASK_SHUTDOWN);
	}
	changed.is_lost = 0;
	slot_put(sc, slot, &changed);
}

void lost_tasks_settle(struct service_pass *sc, struct slot *slot)
{
	for (uint32_t i = 0; i < slot->count && !slot->busy; i++) {
		const struct task *t = slot->tasks[i];

		if (!t->is_lost || !service_pass_room(sc, slot->count))
			continue;
		if (!may_still_return(sc, slot, t))
			slot_desire(sc, slot, t, TASK_SHUTDOWN);
		else if (!is_on_down_node(sc->turn->state, t))
			take_task_back(sc, slot, t);
	}
}

const struct task *lost_tasks_find(const struct slot *slot)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		if (slot->tasks[i]->is_lost)
			return slot->tasks[i];
	}
	return NULL;
}

bool lost_tasks_are_back(const struct state *s, const char *service_id)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, service_id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->is_lost && !is_on_down_node(s, t))
			return true;
	}
	return false;
}

/* Detaching does not mark the task as ended, because it may still write to its volumes when its
 * node returns. */
void lost_tasks_detach(struct pass *pass, const struct task *t)
{
	struct task changed = *t;

	if (task_is_active(t) || !task_occupies_node(t) || !t->networks_attachments.count ||
	    !is_on_down_node(pass->state, t) || txn_touches(pass->txn, OBJECT_TASK, t->meta.id) ||
	    !txn_has_room(pass->txn, 2))
		return;
	changed.networks_attachments = (struct list){ 0 };
	changed.desired_state = task_shown_desire(t);
	changed.is_lost = 0;
	txn_put(pass->txn, OBJECT_TASK, &changed);
}

void lost_tasks_free_addresses(struct pass *pass, const struct node *n, const struct task *waiting)
{
	struct state_tasks it;

	if (n->status.state != NODE_DOWN)
		return;
	for (const struct task *t = state_node_tasks(pass->state, n->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!t->is_lost ||
		    (t->slot == waiting->slot && strcmp(t->service_id, waiting->service_id) == 0))
			lost_tasks_detach(pass, t);
	}
}
