/* Implements job_outcome.h. With Compose's default restart policy, even a server is a one-off
 * service. So a one-off service gets a report only when it has finished, and not if an outage has
 * ended it. */
#include "applets/manager/api/services/job_outcome.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/pass/finished_replicas.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/settings.h"
#include "applets/manager/state/sealed.h"

static const char *const job_state_names[] = {
	[JOB_STATE_IDLE] = "idle",
	[JOB_STATE_PENDING] = "pending",
	[JOB_STATE_RUNNING] = "running",
	[JOB_STATE_SUSPENDED] = "suspended",
};

static const char *const job_result_names[] = {
	[JOB_RESULT_COMPLETED] = "completed",
	[JOB_RESULT_STOPPED] = "stopped",
	[JOB_RESULT_FAILED] = "failed",
};

enum which_run { RUN_PRESENT, RUN_BEFORE };

/* A task of the previous run is ignored if the job has been updated since. */
static bool is_task_of(const struct service *s, const struct task *t, enum which_run run)
{
	if (run == RUN_PRESENT)
		return task_is_of_run(s, t);
	if (!t->job_iteration || t->spec_version != s->spec_version)
		return false;
	return *t->job_iteration + 1 == s->job_status->iteration;
}

static struct conditions slots_of_run(const struct api_context *turn, const struct service *s,
				      enum which_run run)
{
	const struct task_group *group = state_tasks_of(turn->state, OBJECT_SERVICE, s->meta.id);
	struct conditions all;
	struct state_tasks it;

	condition_init(&all, turn->arena, s, group->tasks.count, 0);
	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (is_task_of(s, t, run))
			condition_add(&all, t);
	}
	return all;
}

/* The slot with the worst result decides. Among equal results, the latest one does. */
static void weigh_result(struct job_outcome *r, enum job_result result, const struct task *t)
{
	if (result < r->result)
		return;
	if (result == r->result && container_state_since(t) < container_state_since(r->task))
		return;
	r->result = result;
	r->task = t;
}

static void weigh_job_slots(struct job_outcome *r, const struct conditions *all)
{
	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		if (!c->ended)
			weigh_result(r, JOB_RESULT_STOPPED, c->newest);
		else if (task_has_succeeded(c->ended))
			weigh_result(r, JOB_RESULT_COMPLETED, c->ended);
		else
			weigh_result(r, JOB_RESULT_FAILED, c->ended);
	}
}

static bool is_slot_under_way(const struct condition *c)
{
	if (c->is == SLOT_COMPLETED || c->is == SLOT_FAILED)
		return false;
	return task_is_active(c->task);
}

/* Sets the state, and counts the slots that have completed. */
static struct job_outcome begin_report(const struct conditions *all)
{
	struct job_outcome r = { .state = JOB_STATE_IDLE, .slots = all->count };

	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		r.completed += c->is == SLOT_COMPLETED;
		if (!is_slot_under_way(c) || r.state == JOB_STATE_RUNNING)
			continue;
		r.state = task_has_begun(c->task) ? JOB_STATE_RUNNING : JOB_STATE_PENDING;
	}
	return r;
}

static struct job_outcome report_job(const struct api_context *turn, const struct service *s)
{
	const struct schedule schedule = settings_of_service(&s->spec).schedule;
	const struct conditions present = slots_of_run(turn, s, RUN_PRESENT);
	struct job_outcome r = begin_report(&present);
	const bool has_ended = present.count && r.state == JOB_STATE_IDLE;

	weigh_job_slots(&r, &present);
	if (!has_ended && r.result != JOB_RESULT_FAILED) {
		r.result = JOB_RESULT_NONE;
		r.task = nullptr;
	}
	if (schedule.is_set && r.result == JOB_RESULT_NONE) {
		const struct conditions before = slots_of_run(turn, s, RUN_BEFORE);

		weigh_job_slots(&r, &before);
	}
	if (job_is_stopped(s))
		r.state = JOB_STATE_SUSPENDED;
	else if (schedule.is_set && !sealed_is_swarm(turn->state))
		r.next_ns = schedule_next(&schedule, turn->clock_ns);
	return r;
}

static struct job_outcome report_one_off(const struct api_context *turn, const struct service *s)
{
	const struct pass look = { .state = turn->state, .arena = turn->arena };
	const struct conditions all = slots_of_run(turn, s, RUN_PRESENT);
	struct job_outcome r = begin_report(&all);

	if (finished_replicas_find(&look, s, &all).count)
		return (struct job_outcome){};
	for (uint32_t i = 0; i < all.count && r.state == JOB_STATE_IDLE; i++) {
		const struct condition *c = &all.slots[i];

		if (c->is == SLOT_COMPLETED)
			weigh_result(&r, JOB_RESULT_COMPLETED, c->task);
		else if (c->is == SLOT_FAILED)
			weigh_result(&r, JOB_RESULT_FAILED, c->task);
	}
	return r.completed || r.result != JOB_RESULT_NONE ? r : (struct job_outcome){};
}

struct job_outcome job_outcome_of(const struct api_context *turn, const struct service *s)
{
	if (s->job_status)
		return report_job(turn, s);
	return task_may_succeed(s) ? report_one_off(turn, s) : (struct job_outcome){};
}

/* ---- encodings ---- */

static void put_failure(struct arena *a, struct json_writer *w, const struct job_outcome *r,
			const char *exit_key, const char *error_key)
{
	if (r->result != JOB_RESULT_FAILED)
		return;
	const char *reason = condition_reason_of_task(a, r->task);

	if (container_state_last_exit(r->task) > 0)
		json_put_i64(w, exit_key, container_state_last_exit(r->task));
	if (reason)
		json_put_str(w, error_key, reason);
}

static void put_api_time(struct json_writer *w, const char *key, int64_t ns)
{
	char text[TIME_TEXT_MAX];

	time_format(ns, text);
	json_put_str(w, key, text);
}

struct slice job_outcome_json(const struct api_context *turn, const struct service *s)
{
	const struct job_outcome r = job_outcome_of(turn, s);
	struct json_writer w;
	struct buf text;

	if (r.state == JOB_STATE_NONE)
		return (struct slice){};
	buf_init(&text, SIZE_MAX);
	buf_add_str(&text, "\"SwarmboxJob\":");
	json_begin(&w, &text);
	json_open_object(&w);
	json_printf(&w, "'State':%s,'Slots':%ju,'Completed':%ju", job_state_names[r.state], r.slots,
		    r.completed);
	if (r.task) {
		json_put_str(&w, "Result", job_result_names[r.result]);
		put_api_time(&w, "EndedAt", container_state_since(r.task));
	}
	put_failure(turn->arena, &w, &r, "ExitCode", "Error");
	if (r.next_ns)
		put_api_time(&w, "NextRunAt", r.next_ns);
	json_close_object(&w);
	const struct slice member = arena_copy(turn->arena, buf_slice(&text));

	buf_done(&text);
	return member;
}

void job_outcome_put_row(const struct api_context *turn, const struct service *s,
			 struct json_writer *w)
{
	const struct job_outcome r = job_outcome_of(turn, s);

	if (r.state == JOB_STATE_NONE)
		return;
	json_write_key(w, "job");
	json_open_object(w);
	json_put_str(w, "state", job_state_names[r.state]);
	if (r.task) {
		json_put_str(w, "result", job_result_names[r.result]);
		json_put_i64(w, "ended", container_state_since(r.task) / MS_NS);
	}
	put_failure(turn->arena, w, &r, "exit", "error");
	if (r.next_ns)
		json_put_i64(w, "next", r.next_ns / MS_NS);
	json_close_object(w);
}
