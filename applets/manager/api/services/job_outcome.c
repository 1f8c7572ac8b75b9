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

/* Returns true if t belongs to the job's current or previous run, as `run` selects. A task of the
 * previous run is ignored if the job has been updated since. */
static bool is_task_of(const struct service *s, const struct task *t, enum which_run run)
{
	if (run == RUN_PRESENT)
		return task_is_of_run(s, t);
	if (!t->job_iteration || t->spec_version != s->spec_version)
		return false;
	return *t->job_iteration + 1 == s->job_status->iteration;
}

static struct conditions slots_of_run(const struct api_context *context, const struct service *s,
				      enum which_run run)
{
	const struct task_group *group = state_tasks_of(context->state, OBJECT_SERVICE, s->meta.id);
	struct conditions all;
	struct state_tasks it;

	condition_init(&all, context->arena, s, group->tasks.count, 0);
	for (const struct task *t = state_service_tasks(context->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (is_task_of(s, t, run))
			condition_add(&all, t);
	}
	return all;
}

/* Merges one replica's result into the job's outcome. The worst result wins, and among equal
 * results the latest one. */
static void weigh_result(struct job_outcome *outcome, enum job_result result, const struct task *t)
{
	if (result < outcome->result)
		return;
	if (result == outcome->result &&
	    container_state_since(t) < container_state_since(outcome->task))
		return;
	outcome->result = result;
	outcome->task = t;
}

static void weigh_job_slots(struct job_outcome *outcome, const struct conditions *all)
{
	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		if (!c->ended)
			weigh_result(outcome, JOB_RESULT_STOPPED, c->newest);
		else if (task_has_succeeded(c->ended))
			weigh_result(outcome, JOB_RESULT_COMPLETED, c->ended);
		else
			weigh_result(outcome, JOB_RESULT_FAILED, c->ended);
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
	struct job_outcome outcome = { .state = JOB_STATE_IDLE, .slots = all->count };

	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		outcome.completed += c->is == SLOT_COMPLETED;
		if (!is_slot_under_way(c) || outcome.state == JOB_STATE_RUNNING)
			continue;
		outcome.state = task_has_begun(c->task) ? JOB_STATE_RUNNING : JOB_STATE_PENDING;
	}
	return outcome;
}

static struct job_outcome report_job(const struct api_context *context, const struct service *s)
{
	const struct schedule schedule = settings_of_service(&s->spec).schedule;
	const struct conditions present = slots_of_run(context, s, RUN_PRESENT);
	struct job_outcome outcome = begin_report(&present);
	const bool has_ended = present.count && outcome.state == JOB_STATE_IDLE;

	weigh_job_slots(&outcome, &present);
	if (!has_ended && outcome.result != JOB_RESULT_FAILED) {
		outcome.result = JOB_RESULT_NONE;
		outcome.task = nullptr;
	}
	if (schedule.is_set && outcome.result == JOB_RESULT_NONE) {
		const struct conditions before = slots_of_run(context, s, RUN_BEFORE);

		weigh_job_slots(&outcome, &before);
	}
	if (job_is_stopped(s))
		outcome.state = JOB_STATE_SUSPENDED;
	else if (schedule.is_set && !sealed_is_swarm(context->state))
		outcome.next_ns = schedule_next(&schedule, context->clock_ns);
	return outcome;
}

static struct job_outcome report_one_off(const struct api_context *context, const struct service *s)
{
	const struct pass pass = { .state = context->state, .arena = context->arena };
	const struct conditions all = slots_of_run(context, s, RUN_PRESENT);
	struct job_outcome outcome = begin_report(&all);

	if (finished_replicas_find(&pass, s, &all).count)
		return (struct job_outcome){};
	for (uint32_t i = 0; i < all.count && outcome.state == JOB_STATE_IDLE; i++) {
		const struct condition *c = &all.slots[i];

		if (c->is == SLOT_COMPLETED)
			weigh_result(&outcome, JOB_RESULT_COMPLETED, c->task);
		else if (c->is == SLOT_FAILED)
			weigh_result(&outcome, JOB_RESULT_FAILED, c->task);
	}
	return outcome.completed || outcome.result != JOB_RESULT_NONE ? outcome :
									(struct job_outcome){};
}

struct job_outcome job_outcome_of(const struct api_context *context, const struct service *s)
{
	if (s->job_status)
		return report_job(context, s);
	return task_may_succeed(s) ? report_one_off(context, s) : (struct job_outcome){};
}

/* ---- encodings ---- */

static void put_failure(struct arena *a, struct json_writer *w, const struct job_outcome *outcome,
			const char *exit_key, const char *error_key)
{
	if (outcome->result != JOB_RESULT_FAILED)
		return;
	const char *reason = condition_reason_of_task(a, outcome->task);

	if (container_state_last_exit(outcome->task) > 0)
		json_put_i64(w, exit_key, container_state_last_exit(outcome->task));
	if (reason)
		json_put_str(w, error_key, reason);
}

static void put_api_time(struct json_writer *w, const char *key, int64_t ns)
{
	char text[TIME_TEXT_MAX];

	time_format(ns, text);
	json_put_str(w, key, text);
}

struct slice job_outcome_json(const struct api_context *context, const struct service *s)
{
	const struct job_outcome outcome = job_outcome_of(context, s);
	struct json_writer w;
	struct buf text;

	if (outcome.state == JOB_STATE_NONE)
		return (struct slice){};
	buf_init(&text, SIZE_MAX);
	buf_add_str(&text, "\"SwarmboxJob\":");
	json_begin(&w, &text);
	json_open_object(&w);
	json_printf(&w, "'State':%s,'Slots':%ju,'Completed':%ju", job_state_names[outcome.state],
		    outcome.slots, outcome.completed);
	if (outcome.task) {
		json_put_str(&w, "Result", job_result_names[outcome.result]);
		put_api_time(&w, "EndedAt", container_state_since(outcome.task));
	}
	put_failure(context->arena, &w, &outcome, "ExitCode", "Error");
	if (outcome.next_ns)
		put_api_time(&w, "NextRunAt", outcome.next_ns);
	json_close_object(&w);
	const struct slice member = arena_copy(context->arena, buf_slice(&text));

	buf_done(&text);
	return member;
}

void job_outcome_put_row(const struct api_context *context, const struct service *s,
			 struct json_writer *w)
{
	const struct job_outcome outcome = job_outcome_of(context, s);

	if (outcome.state == JOB_STATE_NONE)
		return;
	json_write_key(w, "job");
	json_open_object(w);
	json_put_str(w, "state", job_state_names[outcome.state]);
	if (outcome.task) {
		json_put_str(w, "result", job_result_names[outcome.result]);
		json_put_i64(w, "ended", container_state_since(outcome.task) / MS_NS);
	}
	put_failure(context->arena, w, &outcome, "exit", "error");
	if (outcome.next_ns)
		json_put_i64(w, "next", outcome.next_ns / MS_NS);
	json_close_object(w);
}
