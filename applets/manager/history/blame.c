/* Implements blame.h. */
#include "applets/manager/history/blame.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/pass/update_state.h"
#include "applets/lib/engine/project_labels.h"

#define WARM_UP_NS (10 * SECOND_NS) /* a dependency may run before it answers */

/* Returns since when a service has served: INT64_MAX while it is down, 0 if it need not run. */
static int64_t find_serving_since(struct pass *pass, const struct service *s)
{
	int64_t since_ns = INT64_MAX;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const enum condition_kind is = condition_of_task(t);

		if (is == SLOT_COMPLETED || is == SLOT_RESTING)
			return 0;
		if (is == SLOT_READY && t->status.timestamp < since_ns)
			since_ns = t->status.timestamp;
	}
	return since_ns;
}

/* Returns since when all required dependencies have served, or INT64_MAX. */
static int64_t find_outage_end(struct pass *pass, const struct service *s)
{
	int64_t end_ns = 0;

	for (uint32_t i = 0; i < s->start_after.count; i++) {
		const char *name = s->start_after.items[i];
		const struct service *needed = state_find_name(pass->state, OBJECT_SERVICE, name);

		if (!needed || project_labels_is_optional(&s->spec, name))
			continue;
		const int64_t since_ns = find_serving_since(pass, needed);

		end_ns = since_ns > end_ns ? since_ns : end_ns;
	}
	return end_ns;
}

/* Returns how long the task's container had run at its last report; 0 if it was never ready. */
static int64_t measure_last_run(const struct task *t)
{
	if (!t->running_at)
		return 0;
	return t->status.timestamp - (t->status.run ? t->status.run->started_at : t->running_at);
}

/* Returns true if the replica ran longer, and without a failure, on the node that it has left. The
 * duration matters: a version that crashes late may just have left that node before its crash. */
static bool has_run_better_before(struct pass *pass, const struct service *s,
				  const struct task *failed)
{
	const struct service_pass sc = { .turn = pass, .service = s };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!t->slot || t->slot != failed->slot || !t->running_at ||
		    t->meta.created_at >= failed->meta.created_at ||
		    slice_equal(slice_of(t->node_id), slice_of(failed->node_id)) ||
		    condition_has_broken_down(t) || task_is_dirty(&sc, t))
			continue;
		const int64_t left_ns = task_is_active(t) ? pass->wall_ns : failed->meta.created_at;

		if (left_ns - t->running_at > measure_last_run(failed))
			return true;
	}
	return false;
}

/* Returns true if a host is to blame for each slot that has had a failure. */
static bool is_fault_of_hosts(struct pass *pass, const struct service *s, int64_t since_ns)
{
	const struct conditions all = last_good_slots(pass, s, since_ns);

	for (const struct condition *c = all.slots; c < all.slots + all.count; c++) {
		const int is_ill =
			c->is == SLOT_UNHEALTHY || condition_of_port(c->task) == REFUSAL_OVERDUE;
		const struct task *failed = is_ill ? c->task : c->failed;

		if (failed && !has_run_better_before(pass, s, failed))
			return false;
	}
	return true;
}

struct bake_status blame_bake_status(struct pass *pass, const struct service *s, int64_t since_ns)
{
	const struct bake_status bake = last_good_bake_status(pass, s, since_ns);
	const struct bake_status excused = { .has_stumbled = bake.has_stumbled };

	/* Nothing has failed, so there is nothing to excuse. */
	if (!bake.failure && !bake.is_shaky)
		return bake;
	/* The update has paused, so the updater has already found this version at fault. */
	if (update_state_is_paused(s))
		return bake;
	const int64_t calm_ns = time_after(find_outage_end(pass, s), WARM_UP_NS);

	/* A dependency is down, or has only just returned. */
	if (pass->wall_ns < calm_ns)
		return excused;
	if (is_fault_of_hosts(pass, s, since_ns))
		return excused;
	/* The version works again after a dependency's outage, so only later failures matter. */
	if (bake.is_working && calm_ns > since_ns)
		return last_good_bake_status(pass, s, calm_ns);
	return bake;
}
