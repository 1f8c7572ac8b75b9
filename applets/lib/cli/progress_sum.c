/* Sums up the conditions of a service's slots (its replicas). Implements a part of progress.h. */
#include <stdio.h>
#include <string.h>

#include "applets/lib/cli/global_nodes.h"
#include "applets/lib/cli/progress.h"
#include "base/timefmt.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/scheduled_job.h"
#include "applets/lib/model/settings.h"

void progress_copy_line(char out[ERRMSG_MAX], const char *text)
{
	snprintf(out, ERRMSG_MAX, "%.*s", (int)strcspn(text ? text : "", "\r\n"), text ? text : "");
}

static bool is_scheduled_job(const struct service *s)
{
	return settings_of_service(&s->spec).schedule.is_set && s->job_status;
}

/* Returns true if the change at changed_ns has not started a run, which the service's schedule will
 * start later. */
static bool runs_later(const struct service *s, int64_t changed_ns)
{
	return is_scheduled_job(s) &&
	       (!s->job_status->iteration || s->job_status->last_execution < changed_ns);
}

static const char *explain_last_attempt(const struct service *s)
{
	const struct restart_policy *policy = s->spec.task_template.restart_policy;

	if (scheduled_job_has_one_attempt(&s->spec))
		return "a scheduled job has one attempt for each run";
	if (policy && policy->condition == RESTART_NONE)
		return "its restart condition is \"none\"";
	return policy && policy->max_attempts ? "its restart attempts are used up" :
						"no task replaces it";
}

/* Records the error of one replica in *out. Its last failure takes precedence over a reason for
 * waiting. A container that has recovered after a restart has no error. */
static void note_slot_error(struct arena *a, const struct condition *c, struct progress *out)
{
	const char *error = c->failed ? condition_reason_of_task(a, c->failed) : NULL;

	out->crashes += c->failures;
	if (error)
		progress_copy_line(out->crash, error);
	if (error && !(c->failed == c->task && (c->is == SLOT_READY || c->is == SLOT_STOPPED))) {
		out->errors += (unsigned)c->failures;
		if (c->failed_ns >= out->failed_ns)
			progress_copy_line(out->error, error);
		out->failed_ns = c->failed_ns > out->failed_ns ? c->failed_ns : out->failed_ns;
	} else if (!out->errors && task_is_active(c->task) && !task_is_dead(c->task) &&
		   (c->is != SLOT_READY || (c->task->status.err && !c->task->status.refusal)) &&
		   condition_reason_of_task(a, c->task)) {
		progress_copy_line(out->error, condition_reason_of_task(a, c->task));
	} else if (!out->errors && container_state_awaited(c->newest)) {
		progress_copy_line(out->error, container_state_awaited(c->newest));
	}
}

/* Returns true if the replica is making progress, so that the command keeps waiting. During a
 * restart delay, that is so only if the replacement task is already prepared. */
static bool is_slot_moving(const struct condition *c)
{
	if (c->is == SLOT_RESTARTING || c->is == SLOT_PUT_OFF)
		return c->task->status.state == TASK_READY;
	return c->is != SLOT_WAITING && c->is != SLOT_HALTED && !task_is_dead(c->task);
}

static unsigned has_slot_begun(const struct condition *c)
{
	return task_has_begun(c->task) || (c->ended && task_has_begun(c->ended));
}

static void count_slot_progress(const struct service *s, const struct condition *c,
				struct progress *out)
{
	out->slots[c->is]++;
	out->begun += has_slot_begun(c);
	out->left_stopped += c->is == SLOT_VACANT &&
			     (in_place_is_stopped(c->task) || in_place_is_cut_short(c->task));
	if (c->is == SLOT_VACANT || c->is == SLOT_FAILED)
		return;
	out->started++;
	out->unchecked += c->is == SLOT_READY && c->task->status.run &&
			  c->task->status.run->health == HEALTH_STATUS_NONE;
	if (c->is == SLOT_PUT_OFF || c->is == SLOT_RESTING)
		out->delay_ns = *c->task->spec.restart_policy->delay;
	if (c->is == SLOT_COMPLETED || c->is == SLOT_STOPPED ||
	    (c->is == SLOT_READY && !s->job_status))
		out->running++;
	else
		out->moving += is_slot_moving(c) != 0;
}

static uint64_t count_desired(const struct service *s, const struct progress *p)
{
	const struct service_mode *mode = &s->spec.mode;
	const struct replicated_mode *fixed = mode->replicated;
	const uint64_t replicas = fixed && fixed->replicas ? *fixed->replicas : 1;

	if (mode->replicated_job && mode->replicated_job->total_completions)
		return *mode->replicated_job->total_completions;
	if (fixed)
		return replicas > p->deferred ? replicas - p->deferred : 0;
	/* The manager may not have created a global service's tasks yet. */
	return p->started || !(mode->global || mode->global_job) ? p->started : !p->deferred;
}

/* Counts the nodes of a global service that an update has yet to reach, and those on which the new
 * task has failed. Other tasks that have ended are ignored. */
static void count_global_nodes(const struct conditions *all, const struct global_nodes *nodes,
			       struct progress *out)
{
	uint64_t desired = nodes->occupied.count, begun = 0;

	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		const char *node = c->task->node_id ? c->task->node_id : "";
		const int is_failure_due = (c->failed || task_is_active(c->task)) &&
					   strings_have(&nodes->usable, node);

		if (c->is == SLOT_VACANT || (c->is == SLOT_FAILED && !is_failure_due))
			continue;
		desired += !strings_have(&nodes->occupied, node);
		begun += has_slot_begun(c);
	}
	if (!desired)
		return;
	out->desired = desired;
	out->begun = begun;
}

void progress_sum(struct arena *a, const struct progress_look *look, int64_t since_ns,
		  struct progress *out)
{
	const struct service s = look->service;
	struct conditions all;

	memset(out, 0, sizeof(*out));
	if (s.spec.task_template.container_spec)
		out->is_one_off =
			settings_of_container(s.spec.task_template.container_spec).is_one_off;
	condition_init(&all, a, &s, look->tasks.count, since_ns);
	OBJECTS_EACH(task, t, &look->tasks) {
		if (json_get(objects_json(&look->tasks, t), "AwaitedNode"))
			out->deferred++;
		else
			condition_add(&all, t);
	}
	for (const struct condition *c = all.slots; c < all.slots + all.count; c++) {
		count_slot_progress(&s, c, out);
		note_slot_error(a, c, out);
		out->ports[condition_of_port(c->task)]++;
		if (condition_of_port(c->task) != REFUSAL_NONE)
			progress_copy_line(out->refusal, condition_reason_of_task(a, c->task));
	}
	out->desired = runs_later(&s, since_ns) ? out->running : count_desired(&s, out);
	if (look->nodes && !runs_later(&s, since_ns))
		count_global_nodes(&all, look->nodes, out);
	out->is_scheduled = is_scheduled_job(&s);
	out->is_unfinished = task_may_succeed(&s) && !out->slots[SLOT_COMPLETED];
	out->given_up = out->slots[SLOT_FAILED] ? explain_last_attempt(&s) : NULL;
	if (s.update_status) {
		out->update = s.update_status->state;
		out->may_roll_back = s.spec.update_config &&
				     s.spec.update_config->failure_action == FAILURE_ROLLBACK;
		progress_copy_line(out->message, s.update_status->message);
		progress_copy_line(out->unprepared, s.update_status->unprepared);
	}
	out->has_way_back = s.previous_spec != NULL;
	if (s.spec.task_template.container_spec)
		progress_copy_line(out->image, s.spec.task_template.container_spec->image);
	out->deadline_ms = (uint64_t)(settings_of_service(&s.spec).deadline_ns / MS_NS);
}
