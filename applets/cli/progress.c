/*
 * Waits for services by looking at their tasks, like docker: the manager does not report the state
 * of a whole service. Unlike docker, it does not wait for the update's monitoring period again: the
 * manager has done that before it reports "completed".
 */
#include <stdio.h>
#include <string.h>

#include "applets/cli/last_words.h"
#include "applets/cli/progress.h"
#include "base/timefmt.h"
#include "model/settings.h"

enum { EAGER_MS = 5000, EAGER_POLL_MS = 40 };

static void copy_first_line(char out[ERRMSG_MAX], const char *text)
{
	snprintf(out, ERRMSG_MAX, "%.*s", (int)strcspn(text ? text : "", "\r\n"),
		text ? text : "");
}

static int has_failed(const struct task *t)
{
	return t->status.state == TASK_FAILED || t->status.state == TASK_REJECTED;
}

/* Compares errors. Ignores numbers, because ports and times differ between attempts. */
static int is_same_error(const char *a, const char *b)
{
	static const char digits[] = "0123456789";

	while (*a && *b) {
		size_t n = strspn(a, digits), k = strspn(b, digits);

		if (!n != !k || (!n && *a != *b))
			return 0;
		a += n ? n : 1;
		b += k ? k : 1;
	}
	return *a == *b;
}

/* Returns how many failed tasks have this error. */
static unsigned count_error(const struct task *tasks, size_t n, const char *text, int64_t since_ns)
{
	unsigned count = 0;

	for (size_t i = 0; i < n; i++)
		count += has_failed(&tasks[i]) && tasks[i].status.timestamp >= since_ns &&
			tasks[i].status.err && is_same_error(tasks[i].status.err, text);
	return count;
}

/* Finds the most frequent error; without an error, the reason why a task waits. */
static void find_error(const struct task *tasks, size_t n, int64_t since_ns, struct progress *out)
{
	const char *waiting = NULL;

	for (size_t i = 0; i < n; i++) {
		const char *text = tasks[i].status.err;
		unsigned count;

		if (!text || !*text)
			continue;
		if (!has_failed(&tasks[i])) {
			if (task_is_active(&tasks[i]))
				waiting = text;
			continue;
		}
		if (tasks[i].status.timestamp > out->failed_ns)
			out->failed_ns = tasks[i].status.timestamp;
		count = count_error(tasks, n, text, since_ns);
		if (count > out->errors) {
			out->errors = count;
			copy_first_line(out->error, text);
		}
	}
	if (!out->errors)
		copy_first_line(out->error, waiting);
}

/* Returns 1 if the change of that time has not started a run: the service's schedule will. */
static int runs_later(const struct service *s, int64_t changed_ns)
{
	return settings_of_service(&s->spec).schedule.is_set && s->job_status &&
		(!s->job_status->iteration || s->job_status->last_execution < changed_ns);
}

static int share_slot(const struct task *a, const struct task *b)
{
	return a->slot == b->slot &&
		slice_equal(slice_of(a->service_id), slice_of(b->service_id)) &&
		(a->slot || slice_equal(slice_of(a->node_id), slice_of(b->node_id)));
}

/* The API does not show a task's start time. But the change that creates a restart also gives up
 * its predecessor, while an update finds the tasks that ended earlier given up already. */
const struct task *progress_find_ended(const struct task *tasks, size_t n, const struct task *t)
{
	if (t->status.run && t->status.run->activity == ACTIVITY_RESTARTING && task_is_active(t))
		return t;
	if (t->desired_state != TASK_READY)
		return NULL;
	for (const struct task *o = tasks; o < tasks + n; o++)
		if (!task_is_active(o) && task_ended_by_itself(o) && share_slot(o, t) &&
		    o->meta.updated_at >= t->meta.created_at)
			return o;
	return NULL;
}

const struct task *progress_find_put_off(const struct task *tasks, size_t n, const struct task *t)
{
	const struct restart_policy *p = t->spec.restart_policy;

	return p && p->delay && *p->delay / 1000000 > PROGRESS_DELAY_MS ?
		progress_find_ended(tasks, n, t) : NULL;
}

/* Returns 1 if the failed task t gets no successor. A successor is created when t is given up. */
static int is_last_attempt(const struct restart_policy *policy, const struct task *tasks, size_t n,
			   const struct task *t)
{
	if (!policy || policy->condition == RESTART_NONE)
		return policy != NULL;
	if (!policy->max_attempts || t->desired_state != TASK_SHUTDOWN)
		return 0;
	for (const struct task *o = tasks; o < tasks + n; o++)
		if (share_slot(o, t) &&
		    (task_is_active(o) || o->meta.created_at > t->meta.created_at))
			return 0;
	return 1;
}

/* Counts the tasks; those that have ended for good too, as far as replicas are missing. */
static void count_progress(const struct service *s, const struct task *tasks, size_t n,
			struct progress *out)
{
	const struct restart_policy *policy = s->spec.task_template.restart_policy;
	const struct job_mode *job = s->spec.mode.replicated_job;
	uint64_t completed = 0;

	for (size_t i = 0; i < n; i++) {
		int state = tasks[i].status.state;

		out->begun += task_has_begun(&tasks[i]) != 0;
		if (task_may_succeed(s) && state == TASK_COMPLETE) {
			completed++;
		} else if (task_is_active(&tasks[i])) {
			const struct task *ended = progress_find_put_off(tasks, n, &tasks[i]);

			if (ended) {
				out->put_off += has_failed(ended) != 0;
				out->resting += !has_failed(ended);
				out->delay_ns = *tasks[i].spec.restart_policy->delay;
			}
			out->started++;
			out->blocked += (tasks[i].status.causes & CAUSE_STOP_HANGS) != 0;
			out->running += state == TASK_RUNNING && !s->job_status;
			out->working += state == TASK_RUNNING && s->job_status;
			out->starting += state >= TASK_PREPARING && state < TASK_RUNNING;
		} else if (has_failed(&tasks[i]) && is_last_attempt(policy, tasks, n, &tasks[i])) {
			out->given_up++;
			if (policy->condition != RESTART_NONE)
				out->attempts = policy->max_attempts;
		}
	}
	out->is_unfinished = task_may_succeed(s) && !completed;
	out->desired = out->started + completed;
	if (s->spec.mode.replicated)
		out->desired = s->spec.mode.replicated->replicas ?
			*s->spec.mode.replicated->replicas : 1;
	out->desired -= out->deferred < out->desired ? out->deferred : out->desired;
	if (job && job->total_completions)
		out->desired = *job->total_completions;
	if (out->started + completed > out->desired)
		completed = out->desired > out->started ? out->desired - out->started : 0;
	out->started += completed;
	out->running += completed;
}

/* Gives a task that restarts in place the state that its container has now. */
static void show_kept_task(struct arena *a, const struct service *s, struct task *t,
			   struct progress *out)
{
	const struct task_run *run = t->status.run;

	/* A stopped task needs no node yet. */
	if (in_place_is_stopped(t) && t->status.state == TASK_PENDING && t->status.err)
		t->status.state = TASK_RUNNING;
	if (!run || task_is_dead(t) || !task_is_active(t))
		return;
	if (t->status.causes & CAUSE_WRITER_AWAITED) {
		t->status.state = TASK_READY;
	} else if (run->activity == ACTIVITY_STOPPED || in_place_is_stopped(t)) {
		t->status.state = in_place_is_stopped(t) ? TASK_RUNNING : TASK_STARTING;
	} else if (in_place_has_ended(t) || run->activity == ACTIVITY_RESTARTING) {
		t->status.state = run->exit_code || !run->started_at ? TASK_FAILED :
			in_place_has_ended(t) && task_may_succeed(s) ? TASK_COMPLETE :
			TASK_STARTING;
		if (in_place_has_ended(t))
			t->desired_state = TASK_SHUTDOWN;
		if (run->exit_code && !t->status.err)
			t->status.err = arena_printf(a, "task: non-zero exit (%d)",
						     (int)run->exit_code);
		/* It has begun, but task_has_begun no longer says so. */
		out->begun += run->started_at && !task_has_begun(t);
	} else if (t->status.state >= TASK_STARTING && !in_place_is_well(t)) {
		t->status.state = TASK_STARTING;
		out->unhealthy += run->health == CHECKUP_UNHEALTHY;
		if (!t->status.err && slice_of(run->health_output).len)
			t->status.err = arena_printf(a, "the health check says: %s",
						     run->health_output);
	}
}

int progress_read(struct arena *a, const struct json *service, const struct json *tasks,
		  int64_t since_ns, struct progress *out, struct errmsg *msg)
{
	struct task *all = arena_array(a, json_count(tasks) + 1, sizeof(*all));
	struct service s;
	size_t n = 0;
	int err = model_decode(a, &service_table, MODEL_API, service, &s, msg);

	memset(out, 0, sizeof(*out));
	for (const struct json *e = json_first(tasks); err == 0 && e; e = json_next(e)) {
		if (json_get(e, "AwaitedNode"))
			out->deferred++;
		else
			err = model_decode(a, &task_table, MODEL_API, e, &all[n++], msg);
	}
	if (err < 0)
		return err;
	for (size_t i = 0; i < n; i++)
		show_kept_task(a, &s, &all[i], out);
	count_progress(&s, all, n, out);
	if (s.update_status) {
		out->update = s.update_status->state;
		out->may_roll_back = s.spec.update_config &&
			s.spec.update_config->failure_action == FAILURE_ROLLBACK;
		copy_first_line(out->message, s.update_status->message);
	}
	out->deadline_ms = (uint64_t)(settings_of_service(&s.spec).deadline_ns / MS_NS);
	find_error(all, n, since_ns, out);
	/* The manager may not have created a global service's tasks yet. */
	if ((s.spec.mode.global || s.spec.mode.global_job) && out->started == 0)
		out->desired = !out->deferred;
	if (runs_later(&s, since_ns))
		out->desired = out->running;
	return 0;
}

static int is_under_way(const struct progress *p)
{
	return p->update == UPDATE_UPDATING || p->update == UPDATE_ROLLBACK_STARTED;
}

/* Returns 1 between two steps of an update. */
static int is_watched(const struct progress *p)
{
	return is_under_way(p) && p->started && p->running == p->started;
}

int progress_is_done(const struct progress *p)
{
	return p->running == p->desired && !is_under_way(p);
}

static int is_paused(const struct progress *p)
{
	return p->update == UPDATE_PAUSED || p->update == UPDATE_ROLLBACK_PAUSED;
}

static void describe_delay(const struct progress *p, struct errmsg *why)
{
	char delay[TIME_TEXT_MAX];

	duration_format(p->delay_ns, delay);
	errmsg_set(why, 0, "a task %s, and its restart delay is %s%s%s",
		p->put_off ? "failed" : "has ended", delay, *p->error ? ": " : "", p->error);
}

/* Returns 1 if something other than a task's usual start holds the service up; why: one line that
 * says what. */
static int progress_reason(const struct progress *p, struct errmsg *why)
{
	if (p->put_off || p->resting)
		describe_delay(p, why);
	else if (*p->error)
		errmsg_set(why, 0, "%s%s", p->errors ? "a task failed: " : "waiting: ", p->error);
	else if (is_watched(p))
		errmsg_set(why, 0, "waiting: the manager watches whether the new tasks keep "
			"running, before it continues");
	else
		return 0;
	return 1;
}

/* Returns 1 if the update has stopped, or if the same error keeps occurring; why: one line that
 * explains it. */
static int progress_is_stuck(const struct progress *p, struct errmsg *why)
{
	if (is_paused(p)) {
		/* The manager's message names only a task, not its error. */
		errmsg_set(why, 0, "the %s is paused: %s",
			p->update == UPDATE_PAUSED ? "update" : "rollback",
			*p->error ? p->error : p->message);
		return 1;
	}
	if (p->given_up && p->running + p->given_up >= p->desired) {
		errmsg_set(why, 0, "a task failed, and %s%s%s", p->attempts ?
			"its restart attempts are used up" : "its restart condition is \"none\"",
			*p->error ? ": " : "", p->error);
		return 1;
	}
	if (p->unhealthy) {
		errmsg_set(why, 0, "a container is unhealthy%s%s", *p->error ? ": " : "", p->error);
		return 1;
	}
	if (p->errors >= PROGRESS_ERRORS) {
		errmsg_set(why, 0, "tasks keep failing%s%s", *p->error ? ": " : "", p->error);
		return 1;
	}
	return 0;
}

/* A service that the command waits for. */
struct wait {
	const char *service;		/* its name or id */
	const char *service_path, *tasks_path;
	const char *all_tasks_path;	/* also those of older specs */
	int is_over, is_start_enough, must_complete;
	int64_t since_ns;		/* the manager's time of the change that we wait for */
	uint64_t changed_ms;		/* when its progress last changed */
	int was_moving;			/* so a pause is the failure of the awaited update */
	uint64_t advanced_ms;		/* when the number of running tasks last changed */
	int shown;			/* the user has seen its progress */
	struct progress last;
	struct errmsg overdue;		/* explains a rollback for which no task has failed */
	struct errmsg reason;		/* the reason shown last, and its error */
	char told[ERRMSG_MAX];
	int64_t failed_ns;		/* when the newest task failed */
	unsigned failures;		/* seen so far */
};

struct waits {
	struct cli *cli;
	const struct progress_goal *goal;
	struct arena look;		/* emptied before each request */
	struct wait *all;
	uint32_t count;
	int quiet, status;
	uint64_t moved_ms;		/* when a service last changed, started a task or watched
					 * new ones: others may wait for that */
	uint64_t give_up_ms;		/* while the managers do not answer; else 0 */
	int changed;			/* since the terminal's lines were drawn */
	unsigned lines;			/* of the terminal, that are drawn again after a change */
};

static int64_t updated_at(struct arena *a, const struct json *service)
{
	struct errmsg ignored = { "" };
	struct service s;

	return model_decode(a, &service_table, MODEL_API, service, &s, &ignored) < 0 ? 0 :
		s.meta.updated_at;
}

static int read_progress(struct waits *w, struct wait *s, const char *tasks_path,
			 struct progress *now, struct errmsg *msg)
{
	const struct json *service, *tasks;
	int err;

	arena_reset(&w->look);
	err = cli_get(w->cli, &w->look, s->service_path, &service, msg);
	if (err == 0)
		err = cli_get(w->cli, &w->look, tasks_path, &tasks, msg);
	if (err < 0)
		return err;
	if (!s->since_ns)
		s->since_ns = updated_at(&w->look, service);
	return progress_read(&w->look, service, tasks, s->since_ns, now, msg);
}

/* Counts failures over time: the swarm may keep only one ended task of each slot. */
static void count_failures(struct wait *s, struct progress *now)
{
	if (now->errors && now->failed_ns > s->failed_ns) {
		s->failed_ns = now->failed_ns;
		s->failures++;
	}
	if (now->errors && now->errors < s->failures)
		now->errors = s->failures;
}

/* ---- output: on a terminal one line for each service, drawn again after each change ---- */

static void erase_lines(struct waits *w)
{
	if (w->lines > 1)
		cli_printf(w->cli, CLI_ERR | CLI_RAW, "\033[%uA", w->lines - 1);
	if (w->lines)
		cli_printf(w->cli, CLI_ERR | CLI_RAW, "\r\033[J");
	w->lines = 0;
	w->changed = 1;
}

static void print_progress(struct waits *w, const struct wait *s, const char *end)
{
	cli_printf(w->cli, CLI_ERR, "%s: %llu out of %llu tasks%s",
		   w->count == 1 ? "overall progress" : s->service,
		   (unsigned long long)s->last.running, (unsigned long long)s->last.desired, end);
}

static void draw_lines(struct waits *w)
{
	uint32_t left = 0;

	if (w->quiet || !w->cli->err_is_tty || !w->changed)
		return;
	erase_lines(w);
	/* Without automatic wrapping, so that each service has one line. */
	cli_printf(w->cli, CLI_ERR | CLI_RAW, "\033[?7l");
	for (uint32_t i = 0; i < w->count; i++) {
		if (w->all[i].is_over || ++left > PROGRESS_LINES)
			continue;
		cli_printf(w->cli, CLI_ERR, "%s", w->lines++ ? "\n" : "");
		print_progress(w, &w->all[i], "");
	}
	if (left > PROGRESS_LINES)
		cli_printf(w->cli, CLI_ERR, " (and %u more services)", left - PROGRESS_LINES);
	cli_printf(w->cli, CLI_ERR | CLI_RAW, "\033[?7h");
	w->changed = 0;
}

/* Shows why the service does not run yet, once for each reason, in a line that stays. */
static void show_reason(struct waits *w, struct wait *s, const struct progress *now)
{
	struct errmsg why = { "" };

	if (w->quiet || !progress_reason(now, &why) || is_same_error(why.text, s->reason.text))
		return;
	s->reason = why;
	memcpy(s->told, now->error, sizeof(s->told));
	erase_lines(w);
	cli_printf(w->cli, CLI_ERR, "%s%s%s\n", w->count == 1 ? "" : s->service,
		   w->count == 1 ? "" : ": ", why.text);
}

/* ---- waiting ------------------------------------------------------------------- */

/* Ends the waiting for a service; its last state stays on the terminal. */
static void end_wait(struct waits *w, struct wait *s)
{
	s->is_over = 1;
	if (s->last.deferred && !w->quiet) {
		erase_lines(w);
		cli_printf(w->cli, CLI_ERR, "%s: an autonomous node is absent, and follows when it "
			   "returns\n", s->service);
	}
	if (w->quiet || !w->cli->err_is_tty || !s->shown)
		return;
	erase_lines(w);
	print_progress(w, s, "\n");
}

static void stop_waiting(struct waits *w, struct wait *s, const char *why)
{
	const char *next = "the service remains, and the manager keeps trying";

	if (s->last.unhealthy)
		next = "the container keeps running: see its logs";
	if (s->last.given_up)
		next = "to start it again: 'swarmbox service update --force'";
	if (s->last.update == UPDATE_ROLLBACK_COMPLETED)
		next = "'swarmbox service ps --no-trunc' shows the failed tasks";
	else if (is_paused(&s->last))
		next = "until the next 'swarmbox service update' or 'swarmbox service rollback'";
	if (w->goal->retry && (s->last.given_up || s->last.put_off || is_paused(&s->last)))
		next = arena_printf(w->cli->arena, "correct the cause, and run '%s' again",
			w->goal->retry);
	end_wait(w, s);
	if (strings_have(&w->goal->optional, s->service)) {
		cli_printf(w->cli, CLI_ERR, "warning: optional dependency %s failed to start: %s\n",
			   s->service, why);
		return;
	}
	last_words_print(w->cli, s->service, s->all_tasks_path, s->since_ns);
	w->status = cli_fail(w->cli, "%s%s%s (%s)", w->count == 1 ? "" : s->service,
			     w->count == 1 ? "" : ": ", why, next);
}

/* Finds the error among all tasks, because those of the newest spec belong to the rollback. */
static void stop_rolled_back(struct waits *w, struct wait *s)
{
	struct progress failed = { 0 };
	struct errmsg why = { "" };

	(void)read_progress(w, s, s->all_tasks_path, &failed, &why);	/* else without the error */
	if (!failed.errors && *s->overdue.text)
		copy_first_line(failed.error, s->overdue.text);
	errmsg_set(&why, 0, "the update failed and was rolled back%s%s", *failed.error ? ": " : "",
		failed.error);
	stop_waiting(w, s, why.text);
}

/* Notes the service's progress, and shows it if it has changed. */
static void note_progress(struct waits *w, struct wait *s, const struct progress *now)
{
	int is_new = !s->shown || now->running != s->last.running ||
		now->desired != s->last.desired;

	if (memcmp(now, &s->last, sizeof(*now)) != 0)
		s->changed_ms = w->moved_ms = w->cli->now_ms(w->cli);
	if (now->starting > now->blocked || now->working || is_watched(now))
		w->moved_ms = w->cli->now_ms(w->cli);
	if (is_new)
		s->advanced_ms = w->cli->now_ms(w->cli);
	if (now->update == UPDATE_UPDATING && now->deadline_ms)
		errmsg_set(&s->overdue, 0, "it has not got ready within its deadline%s%s",
			   *now->error ? ": " : "", now->error);
	s->last = *now;
	if (!s->shown && !now->desired)
		return;		/* a schedule starts its tasks, or it has none */
	s->shown = 1;
	w->changed |= is_new;
	if (is_new && !w->quiet && !w->cli->err_is_tty)
		print_progress(w, s, "\n");
}

/* The manager pauses or rolls back an update a moment after a task has failed, and the user must
 * read that outcome. It never comes if the update may continue. */
static int awaits_failure_action(const struct wait *s, uint64_t now_ms)
{
	return (s->last.given_up || s->last.put_off || s->last.unhealthy) &&
		is_under_way(&s->last) && now_ms < s->changed_ms + PROGRESS_STABLE_MS;
}

/* Then a task's start proves nothing: it may be undone, or belong to the old spec. */
static int is_rollback_in_sight(const struct progress *p)
{
	return p->update == UPDATE_ROLLBACK_STARTED || p->update == UPDATE_ROLLBACK_PAUSED ||
		(p->update == UPDATE_UPDATING && p->may_roll_back);
}

/* The managers apply the deadline to an update. A new service has none. */
static void stop_if_stalled(struct waits *w, struct wait *s, uint64_t now_ms)
{
	const struct progress *p = &s->last;
	struct errmsg why = { "" };

	if (p->deadline_ms ? is_under_way(p) || progress_is_done(p) ||
			     now_ms < s->advanced_ms + p->deadline_ms :
			     now_ms < w->moved_ms + PROGRESS_STALL_MS)
		return;
	errmsg_set(&why, 0, "%s%s%s", p->deadline_ms ? "no progress within its deadline" :
		"nothing has changed for a minute", *p->error ? ": " : "", p->error);
	stop_waiting(w, s, why.text);
}

/* A roll-out outlasts an election and a manager's restart, and so does the waiting. */
static void take_poll_error(struct waits *w, struct wait *s, int err, struct errmsg *msg)
{
	w->moved_ms = w->cli->now_ms(w->cli);
	if (err == ERR_UNAVAILABLE && !w->give_up_ms) {
		w->give_up_ms = w->moved_ms + PROGRESS_STALL_MS;
		erase_lines(w);
		if (!w->quiet)
			cli_printf(w->cli, CLI_ERR, "waiting for the managers to answer again\n");
	}
	if (err == ERR_UNAVAILABLE && w->moved_ms < w->give_up_ms)
		return;
	if (err == ERR_NOT_FOUND && s->since_ns)
		errmsg_set(msg, err, "a rollback or another command has removed %s%s%s", s->service,
			   s->last.errors ? ", after a task failed: " : "",
			   s->last.errors ? s->last.error : "");
	end_wait(w, s);
	w->status = cli_failed(w->cli, msg);
}

/* Checks a service once. */
static void poll_service(struct waits *w, struct wait *s)
{
	struct errmsg msg = { "" };
	struct progress now, untold;	/* untold: without an error that the user has read */
	uint64_t now_ms = w->cli->now_ms(w->cli);
	int err = read_progress(w, s, s->tasks_path, &now, &msg);

	if (err < 0) {
		take_poll_error(w, s, err, &msg);
		return;
	}
	w->give_up_ms = 0;
	count_failures(s, &now);
	if (s->must_complete && now.is_unfinished) {
		now.working += now.running;
		now.running = 0;
	}
	if (s->is_start_enough && !is_under_way(&now))
		now.unhealthy = 0;
	if (w->goal->ends_at_failure)
		now.running += now.resting;
	if (s->is_start_enough && now.begun >= now.desired && !is_rollback_in_sight(&now)) {
		now.running = now.desired;
		now.errors = 0;
		now.update = now.update == UPDATE_ROLLBACK_COMPLETED ? now.update : UPDATE_NONE;
	}
	note_progress(w, s, &now);
	s->was_moving |= !is_paused(&now);
	if (progress_is_done(&now) && !(s->was_moving && is_paused(&now)) &&
	    (!now.errors || now_ms >= s->changed_ms + PROGRESS_STABLE_MS)) {
		if (now.update == UPDATE_ROLLBACK_COMPLETED &&
		    strcmp(w->cli->command->name, "rollback") != 0)
			stop_rolled_back(w, s);
		else
			end_wait(w, s);
		return;
	}
	if (awaits_failure_action(s, now_ms))
		return;
	untold = now;
	if (is_same_error(now.error, s->told))
		*untold.error = '\0';
	if (progress_is_stuck(&untold, &msg)) {
		stop_waiting(w, s, msg.text);
		return;
	}
	if (w->goal->ends_at_failure && now.put_off) {
		describe_delay(&untold, &msg);
		stop_waiting(w, s, msg.text);
		return;
	}
	show_reason(w, s, &now);
	stop_if_stalled(w, s, now_ms);
}

/* Returns the first service that is still waited for, after checking all of them, or NULL. */
static const struct wait *poll_services(struct waits *w)
{
	const struct wait *first = NULL;

	for (uint32_t i = 0; i < w->count; i++) {
		struct wait *s = &w->all[i];

		if (!s->is_over)
			poll_service(w, s);
		if (!s->is_over && !first)
			first = s;
	}
	if (first)
		draw_lines(w);
	return first;
}

const char *progress_tasks_path(struct cli *cli, const char *service, int newest)
{
	const char *items[] = { arena_printf(cli->arena, "service=%s", service),
		"_up-to-date=true" };
	const struct strings filters = { items, newest ? 2 : 1 };
	const char *path;
	struct buf out;

	buf_init(&out, ERRMSG_MAX * 4);
	buf_add_str(&out, "/tasks");
	cli_filters(&out, &filters, NULL, NULL);
	path = arena_str(cli->arena, buf_slice(&out));
	buf_done(&out);
	return path;
}

int progress_wait(struct cli *cli, const char *const *services, uint32_t n, int quiet)
{
	return progress_wait_for(cli, services, n, &(struct progress_goal){ .quiet = quiet });
}

void progress_add_order(struct arena *a, struct progress_goal *goal, const struct strings *after)
{
	for (uint32_t i = 0; i < after->count; i++)
		if (!strings_have(&goal->after, after->items[i]))
			goal->after = strings_with(a, &goal->after, after->items[i]);
}

static int wait_until_over(struct cli *cli, const char *const *services, uint32_t n,
			   const struct progress_goal *goal, int *is_cut_short)
{
	struct waits w = { .cli = cli, .goal = goal, .count = n, .quiet = goal->quiet,
		.moved_ms = cli->now_ms(cli) };
	uint64_t pause_ms = PROGRESS_POLL_FIRST_MS, begin_ms = w.moved_ms;
	const struct wait *first;

	w.all = arena_array(cli->arena, n + 1, sizeof(*w.all));
	for (uint32_t i = 0; i < n; i++)
		w.all[i] = (struct wait){
			.service = services[i],
			.service_path = cli_path(cli->arena, "/services/%s", services[i]),
			.tasks_path = progress_tasks_path(cli, services[i], 1),
			.all_tasks_path = progress_tasks_path(cli, services[i], 0),
			.changed_ms = cli->now_ms(cli),
			.is_start_enough = strings_have(&goal->started, services[i]),
			.must_complete = strings_have(&goal->after,
				arena_printf(cli->arena, "%s:completed", services[i])),
		};
	arena_init(&w.look);
	while ((first = poll_services(&w)) != NULL) {
		if (goal->timeout_ms && cli->now_ms(cli) - begin_ms >= goal->timeout_ms)
			stop_waiting(&w, &w.all[first - w.all], arena_printf(cli->arena,
				"it is not ready in time: application not healthy after %us",
				(unsigned)(goal->timeout_ms / 1000)));
		if (w.status && goal->ends_at_failure) {
			erase_lines(&w);
			break;
		}
		if (cli->wait(cli, pause_ms)) {
			cli_printf(cli, CLI_ERR, "%s%s in the background: see 'swarmbox service "
				   "ps %s'\n", w.lines ? "\n" : "",
				   n == 1 ? "The service continues" : "The services continue",
				   first->service);
			break;
		}
		pause_ms *= 2;
		if (pause_ms > PROGRESS_POLL_MAX_MS)
			pause_ms = PROGRESS_POLL_MAX_MS;
		if (goal->is_eager && pause_ms > EAGER_POLL_MS &&
		    cli->now_ms(cli) < begin_ms + EAGER_MS)
			pause_ms = EAGER_POLL_MS;
	}
	arena_done(&w.look);
	*is_cut_short = first != NULL;
	return w.status;
}

int progress_wait_for(struct cli *cli, const char *const *services, uint32_t n,
		      const struct progress_goal *goal)
{
	return wait_until_over(cli, services, n, goal, &(int){ 0 });
}

int progress_wait_and_confirm(struct cli *cli, const char *const *services, uint32_t n,
			      const struct progress_goal *goal)
{
	const uint64_t long_ms = cli->now_ms(cli) + PROGRESS_STABLE_MS;
	int is_cut_short;
	const int status = wait_until_over(cli, services, n, goal, &is_cut_short);
	struct progress_goal again = *goal;

	if (status != 0 || n < 2 || cli->now_ms(cli) < long_ms || is_cut_short)
		return status;
	again.quiet = 1;
	return progress_wait_for(cli, services, n, &again);
}
