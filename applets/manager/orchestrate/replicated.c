/* Replicated services: as many numbered slots as replicas. Implements replicated_scale of
 * loops.h. */
#include "applets/manager/orchestrate/group_slots.h"
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include <stdlib.h>

/* For so many new tasks, a pass of their own costs less than writing each task twice. */
enum { BULK_MIN = 100 };

/* A slot that may be removed. */
struct candidate {
	struct slot *slot;
	int running;
	int is_at_home;		/* its node has the data of the last replica's volume */
	int may_have_written;	/* also to a volume that its node has last reported as empty */
	const char *node_id;	/* NULL: no task, or more than one */
	uint32_t copy;		/* number of this copy on its node; slots without a node come
				 * last */
};

static int compare_candidates(const void *left, const void *right)
{
	const struct candidate *a = left, *b = right;

	if (a->is_at_home != b->is_at_home)
		return a->is_at_home ? -1 : 1;
	if (a->copy != b->copy)
		return a->copy < b->copy ? -1 : 1;
	if (a->running != b->running)
		return a->running ? -1 : 1;
	if (!a->is_at_home && a->may_have_written != b->may_have_written)
		return a->may_have_written ? -1 : 1;
	return a->slot->number < b->slot->number ? -1 : 1;
}

static void describe_candidate(struct service_pass *sc, struct candidate *c, struct slot *slot)
{
	uint32_t active = 0;

	c->slot = slot;
	c->is_at_home = group_tasks_is_at_home(sc, slot);
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (!task_is_active(t))
			continue;
		active++;
		c->running |= t->status.state == TASK_RUNNING;
		c->is_at_home |= holder_is_under_task(sc->turn->arena, sc->turn->state, t);
		c->may_have_written |= pinned_has_started(t) &&
				       pinned_volumes(sc->turn->arena, sc->turn->state, t).count;
		c->node_id = t->node_id;
	}
	if (active != 1)
		c->node_id = NULL;
	if (in_place_is_set(&sc->service->spec.task_template))	/* as in Compose */
		*c = (struct candidate){ .slot = slot, .is_at_home = c->is_at_home,
					 .may_have_written = c->may_have_written };
}

/* Numbers the copies on each node: running ones first, then by slot number. */
static void number_copies(struct candidate *list, uint32_t count)
{
	struct map copies;

	map_init(&copies);
	for (int running = 1; running >= 0; running--) {
		for (uint32_t i = 0; i < count; i++) {
			struct slice key = slice_of(list[i].node_id);
			uintptr_t n = (uintptr_t)map_get(&copies, key);

			if (list[i].running != running)
				continue;
			list[i].copy = key.len ? (uint32_t)n : UINT32_MAX;
			if (key.len)
				map_set(&copies, key, (void *)(n + 1));
		}
	}
	map_done(&copies);
}

/* Without tasks, only the service can tell which host it needs. Returns 0 until it does. */
static int remember_needed_host(struct service_pass *sc)
{
	struct service changed = *sc->service;

	changed.needed_host = affinity_held_on(sc->turn, sc->service);
	if (slice_equal(slice_of(changed.needed_host), slice_of(sc->service->needed_host)))
		return 1;
	if (!txn_touches(sc->turn->txn, OBJECT_SERVICE, changed.meta.id))
		txn_put(sc->turn->txn, OBJECT_SERVICE, &changed);
	return 0;
}

/* Removes slots from the nodes with most copies first, then those that do not run, then high
 * numbers. Slots with a volume of their own, or that restart in place, go by their numbers. */
static void scale_down(struct service_pass *sc, uint32_t occupied, uint32_t wanted)
{
	struct candidate *list = arena_array(sc->turn->arena, occupied, sizeof(*list));
	uint32_t n = 0;

	for (uint32_t i = 0; i < sc->slot_count; i++) {
		if (slot_is_occupied(sc, &sc->slots[i]))
			describe_candidate(sc, &list[n++], &sc->slots[i]);
	}
	if (!wanted && !remember_needed_host(sc))
		return;
	number_copies(list, occupied);
	if (sc->data != DATA_OF_SLOT)
		qsort(list, occupied, sizeof(*list), compare_candidates);
	for (uint32_t i = wanted; i < occupied; i++) {
		if (!list[i].slot->busy)
			slot_drop(sc, list[i].slot);
	}
}

/* Creates slots with the lowest free numbers. */
static void scale_up(struct service_pass *sc, uint64_t missing)
{
	int is_bulk = missing >= BULK_MIN && sc->data == DATA_NONE && !sc->group;
	uint32_t next = 0;

	for (uint64_t number = 1; missing > 0; number++) {
		const struct slot fresh = { .number = number };

		while (next < sc->slot_count && sc->slots[next].number < number)
			next++;
		if (next < sc->slot_count && sc->slots[next].number == number)
			continue;
		if (!service_pass_room(sc, sc->turn->unwritten_count + 1))
			return;
		if (is_bulk)
			slot_add_unwritten(sc, &fresh);
		else
			slot_add_first(sc, &fresh);
		missing--;
	}
}

void replicated_scale(struct service_pass *sc)
{
	uint64_t wanted = *sc->service->spec.mode.replicated->replicas;
	uint32_t occupied = 0, left = 0;

	for (uint32_t i = 0; i < sc->slot_count; i++) {
		if (slot_is_occupied(sc, &sc->slots[i])) {
			occupied++;
			sc->slots[left++] = sc->slots[i];
		} else {
			slot_drop(sc, &sc->slots[i]);
		}
	}
	sc->slot_count = left;
	if (group_slots_follow_lead(sc))
		return;
	if (occupied <= wanted)
		scale_up(sc, wanted - occupied);
	else if (service_pass_room(sc, 1))
		scale_down(sc, occupied, (uint32_t)wanted);
}
