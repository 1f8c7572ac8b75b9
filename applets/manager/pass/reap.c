/* Removes old ended tasks from the history of each slot. Implements the
 * reaper of service_pass.h.
 *
 * Under Compose, a container keeps its files until an `up` replaces it. So a project's task that
 * another host has replaced stays until then (RETENTION_KEPT).
 */
#include "applets/manager/pass/service_pass.h"
#include <string.h>
#include "applets/lib/engine/project_labels.h"

enum { KEPT_MAX = 10 };	/* of one slot: a project may move without end, and never get an `up` */

static int64_t history_limit(const struct service_pass *sc)
{
	const struct restart_policy *p = sc->service->spec.task_template.restart_policy;

	/* restart.c counts the attempts in the history. */
	if (p && p->max_attempts > 0)
		return p->max_attempts < INT32_MAX ? (int64_t)p->max_attempts + 1 : -1;
	return state_cluster(sc->turn->state)->spec.orchestration.task_history_retention_limit;
}

/* Returns 1 for the first task that an update made in this slot. It must stay in the history,
 * because the updater reads the result of the update from it. */
static int tells_of_update(const struct service_pass *sc, const struct slot *slot, uint32_t i)
{
	const struct update_status *status = sc->service->update_status;
	uint64_t version = sc->service->spec_version;

	return status &&
	       (status->state == UPDATE_UPDATING || status->state == UPDATE_ROLLBACK_STARTED) &&
	       slot->tasks[i]->spec_version == version &&
	       (i + 1 == slot->count || slot->tasks[i + 1]->spec_version != version);
}

/* Returns 1 for the last task before an unfinished update of a one-off service. The updater reads
 * from it whether the service was running. */
static int precedes_update(const struct service_pass *sc, const struct slot *slot, uint32_t i)
{
	const struct update_status *status = sc->service->update_status;
	uint64_t version = sc->service->spec_version;

	return status && (status->state == UPDATE_UPDATING || status->state == UPDATE_PAUSED) &&
	       task_may_succeed(sc->service) && slot->tasks[i]->spec_version != version &&
	       slot->tasks[i - 1]->spec_version == version;
}

/* Returns the number of the slot's newest tasks among which restart.c counts the attempts. */
static uint32_t span_of_attempts(const struct service_pass *sc, const struct slot *slot)
{
	const struct restart_policy *p = sc->service->spec.task_template.restart_policy;
	uint32_t i = 1;

	for (uint64_t ends = 0; p && ends < p->max_attempts && i < slot->count; i++)
		ends += task_ended_by_itself(slot->tasks[i]) != 0;
	return i;
}

/* Returns 1 for a project's task that has run and must end, unless its fate is decided. */
static int may_have_files(const struct service_pass *sc, const struct task *t)
{
	return t->retention == RETENTION_NONE && t->running_at && t->slot && !t->job_iteration &&
	       t->desired_state == TASK_SHUTDOWN && !task_has_succeeded(t) &&
	       labels_get(&sc->service->spec.labels, PROJECT_NAME_LABEL) &&
	       state_node(sc->turn->state, t->node_id);
}

/* Returns the next task after the one at that index that has got a node, or NULL. */
static const struct task *find_successor(const struct slot *slot, uint32_t i)
{
	while (i > 0 && !slot->tasks[i - 1]->node_id)
		i--;
	return i ? slot->tasks[i - 1] : NULL;
}

/* A release is meant to replace the container, but it may also meet an outage or a drain. */
static int is_left_behind(const struct service_pass *sc, const struct slot *slot, uint32_t i)
{
	const struct task *t = slot->tasks[i], *next = find_successor(slot, i);
	const struct node *n = state_node(sc->turn->state, t->node_id);

	if (!next || strcmp(next->node_id, t->node_id) == 0)
		return 0;
	return next->spec_version == t->spec_version ||
	       (task_is_active(next) && next->status.state < TASK_RUNNING &&
		(n->status.state == NODE_DOWN || n->spec.availability == AVAILABILITY_DRAIN));
}

static void keep_left_containers(struct service_pass *sc, struct slot *slot)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < slot->count; i++)
		kept += slot->tasks[i]->retention == RETENTION_KEPT;
	for (uint32_t i = 1; i < slot->count && kept < KEPT_MAX && !slot->busy; i++) {
		if (!may_have_files(sc, slot->tasks[i]) || !is_left_behind(sc, slot, i))
			continue;
		struct task changed = *slot->tasks[i];

		changed.retention = RETENTION_KEPT;
		if (service_pass_room(sc, 1) &&
		    !txn_touches(sc->turn->txn, OBJECT_TASK, changed.meta.id))
			slot_put(sc, slot, &changed);
		slot->busy = 1;
	}
}

/* Returns 1 if the task's container is kept, or may be once its successor has a node. */
static int is_kept(const struct service_pass *sc, const struct slot *slot, uint32_t i)
{
	const struct task *t = slot->tasks[i];

	return (t->retention == RETENTION_KEPT && state_node(sc->turn->state, t->node_id)) ||
	       (may_have_files(sc, t) && !find_successor(slot, i));
}

void reap_slot(struct service_pass *sc, struct slot *slot)
{
	int64_t limit = history_limit(sc), count = slot->count;
	uint32_t span = span_of_attempts(sc, slot);

	keep_left_containers(sc, slot);
	if (slot->busy || limit < 0)
		return;
	for (uint32_t i = 0; i < slot->count; i++)	/* they take no place in the history */
		count -= slot->tasks[i]->retention == RETENTION_KEPT && is_kept(sc, slot, i);
	/* Keeps the newest task: it shows whether the slot has ended for good. */
	for (uint32_t i = slot->count; i-- > 1 && count > limit;) {
		const struct task *t = slot->tasks[i];

		if (task_is_active(t) || t->is_lost || is_kept(sc, slot, i) ||
		    tells_of_update(sc, slot, i) ||
		    precedes_update(sc, slot, i) || (i < span && task_ended_by_itself(t)) ||
		    !(task_is_dead(t) || t->status.state < TASK_ASSIGNED))
			continue;
		if (!service_pass_room(sc, 1))
			return;
		txn_remove(sc->turn->txn, OBJECT_TASK, t->meta.id, t->meta.version);
		slot->busy = 1;
		count--;
	}
}
