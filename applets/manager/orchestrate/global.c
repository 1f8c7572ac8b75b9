/* Global services and jobs: one task on each eligible node. Implements the global part of
 * loops.h. */
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/placement/constraint.h"

static int is_eligible(const struct service_pass *sc, const struct node *n)
{
	const struct placement *placement = sc->service->spec.task_template.placement;

	return node_fitness(sc->turn, n->meta.id) == NODE_FITS && group_tasks_fit_owners(sc, n) &&
	       constraints_match(sc->turn->state, placement, n) && platforms_match(placement, n);
}

static struct slot *find_slot(const struct service_pass *sc, const char *node_id)
{
	uint32_t low = 0, high = sc->slot_count;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;
		int order = slice_compare(slice_of(sc->slots[middle].node_id), slice_of(node_id));

		if (order == 0)
			return &sc->slots[middle];
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

/* Removes all tasks from a node that is no longer eligible. On a drained or lost node, the ended
 * tasks stay as history. */
static void settle_slot(struct service_pass *sc, struct slot *slot)
{
	const struct node *n = state_node(sc->turn->state, slot->node_id);

	if (slot->busy)
		return;
	if (!n || (slot_active(slot) && node_fitness(sc->turn, slot->node_id) == NODE_FITS &&
		   !is_eligible(sc, n)))
		slot_drop(sc, slot);
}

/* Returns 1 if the slot's next task must wait until the last has stopped: that of a job's run
 * before, or one whose order to stop has not reached its autonomous node. */
static int must_await_stop(const struct service_pass *sc, const struct slot *slot,
			   const struct node *n)
{
	return slot && (sc->service->job_status || autonomy_applies(sc->turn->state, n));
}

void global_scale(struct service_pass *sc)
{
	for (uint32_t i = 0; i < sc->slot_count; i++)
		settle_slot(sc, &sc->slots[i]);
	for (struct map_entry *e = state_first(sc->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		struct slot *slot = find_slot(sc, n->meta.id);
		const struct slot fresh = { .node_id = n->meta.id };

		if (n->spec.availability != AVAILABILITY_ACTIVE || !is_eligible(sc, n) ||
		    (slot && slot_is_occupied(sc, slot)))
			continue;
		if (!service_pass_room(sc, 1))
			return;
		slot_add(sc, slot ? slot : &fresh,
			 must_await_stop(sc, slot, n) ? TASK_READY : sc->run_state, 0);
		if (slot)
			slot->busy = 1;		/* so that the updater skips it */
	}
}
