/*
 * Waits for services by the conditions of their slots. Unlike docker, it does not wait for the
 * update's monitoring period again: the manager has done that before it reports "completed".
 *
 * A service that is ready may still fail while the command waits for others. So it is only settled:
 * it is checked again from time to time, and the wait ends with a round that checks all services.
 */
#include <string.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/global_nodes.h"
#include "applets/lib/cli/failure_log.h"
#include "applets/lib/cli/progress.h"
#include "applets/lib/cli/stack_look.h"
#include "applets/lib/cli/wording.h"
#include "base/timefmt.h"

enum {
	BOARD_TICK_MS = 100,
	BOARD_REASON_MS = 10000,	/* then a wait's reason gets a line that stays */
	SINGLE_LOOKS_MAX = 8,		/* so few services cost less than their whole stack */
	REVIEW_MS = 1000,		/* with more services, between two looks at settled ones */
};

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

static int is_under_way(const struct progress *p)
{
	return p->update == UPDATE_UPDATING || p->update == UPDATE_ROLLBACK_STARTED;
}

/* Returns 1 if an update goes on, although its tasks fail again and again. */
static int is_retrying(const struct progress *p)
{
	return is_under_way(p) && p->errors >= CONDITION_FAILURES;
}

/* Returns 1 between two steps of an update. */
static int is_watched(const struct progress *p)
{
	return is_under_way(p) && p->started && p->running == p->started;
}

/* Returns 1 if the manager says more of a running update than Docker's usual words. */
static int has_own_reason(const struct progress *p)
{
	return p->update == UPDATE_UPDATING && *p->message &&
	       strcmp(p->message, UPDATE_USUAL_MESSAGE) != 0;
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
		p->slots[SLOT_PUT_OFF] ? "failed" : "has ended", delay, *p->error ? ": " : "",
		p->error);
}

/* Returns 1 if something other than a task's usual start holds the service up; why: one line that
 * says what. */
static int progress_reason(const struct progress *p, struct errmsg *why)
{
	if (p->delay_ns)
		describe_delay(p, why);
	else if (p->ports[REFUSAL_AWAITED] && strcmp(p->error, p->refusal) == 0)
		errmsg_set(why, 0, "waiting: %s (by default, it has %d minutes, or %d seconds once "
			"it is healthy and listens)", p->error, CONDITION_PORT_S / 60,
			CONDITION_HEALTHY_PORT_S);
	else if (*p->error)
		errmsg_set(why, 0, "%s%s", p->errors ? "a task failed: " : "waiting: ", p->error);
	else if (has_own_reason(p))
		errmsg_set(why, 0, "%s", p->message);
	else if (is_watched(p))
		errmsg_set(why, 0, "waiting: the manager checks that the new tasks keep running "
			"before it continues");
	else
		return 0;
	return 1;
}

/* Returns 1 if the update has stopped, or if tasks keep failing; why: one line that explains it. */
static int progress_is_stuck(const struct progress *p, const struct progress_goal *goal,
			     struct errmsg *why)
{
	const uint64_t missing = p->desired > p->running ? p->desired - p->running : 1;

	if (is_paused(p) && *p->unprepared) {
		errmsg_set(why, 0, "the %s is paused, and the old tasks keep running: %s",
			p->update == UPDATE_PAUSED ? "update" : "rollback", p->unprepared);
		return 1;
	}
	if (p->ports[REFUSAL_OVERDUE]) {
		errmsg_set(why, 0, "%s%s", is_paused(p) ? "the update is paused: " : "",
			p->refusal);
		return 1;
	}
	if (is_paused(p)) {
		/* The manager's message names only a task, not its error. */
		errmsg_set(why, 0, "the %s is paused: %s",
			p->update == UPDATE_PAUSED ? "update" : "rollback",
			*p->error ? p->error : goal->project && *p->crash ? p->crash : p->message);
		return 1;
	}
	if (p->given_up && p->running + p->slots[SLOT_FAILED] >= p->desired && !is_retrying(p)) {
		errmsg_set(why, 0, "a task failed, and %s%s%s", p->given_up, *p->error ? ": " : "",
			p->error);
		return 1;
	}
	if (p->slots[SLOT_UNHEALTHY]) {
		errmsg_set(why, 0, "a container is unhealthy%s%s", *p->error ? ": " : "", p->error);
		return 1;
	}
	if (p->errors >= CONDITION_FAILURES * (goal->is_judged ? missing : 1)) {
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
	int is_over, is_start_enough, must_complete, must_run, is_global;
	int is_settled;			/* the last look has found it done */
	int has_told_end;		/* its warnings and its last line were printed */
	uint64_t stumbled_ms;		/* when a look last found a new crash; 0: never */
	int64_t since_ns;		/* the manager's time of the change that we wait for */
	uint64_t changed_ms;		/* when its progress last changed */
	int was_moving;			/* so a pause is the failure of the awaited update */
	uint64_t advanced_ms;		/* when the number of running tasks last changed */
	int shown;			/* the user has seen its progress */
	uint64_t busy_ms;		/* from the start to the last look that found it not done */
	int has_failed;
	struct progress last;
	struct errmsg overdue;		/* explains a rollback for which no task has failed */
	struct errmsg reason;		/* the reason shown last, and its error */
	char told[ERRMSG_MAX];
	char image[ERRMSG_MAX];		/* that the service had at the first look */
	int64_t failed_ns;		/* when the newest task failed */
	unsigned failures;		/* seen so far */
};

struct waits {
	struct cli *cli;
	const struct progress_goal *goal;
	struct arena look;		/* emptied before each request */
	const struct stack_look *stack;	/* the answers of this round, or NULL */
	struct wait *first;		/* that is still waited for, or NULL */
	bool is_review;			/* this round includes the settled services */
	uint64_t begin_ms, reviewed_ms;
	struct wait *all;
	uint32_t count;
	int quiet, status;
	uint64_t moved_ms;		/* when a service last changed, started a task or watched
					 * new ones: others may wait for that */
	int is_unanswered;		/* the user knows that the managers do not answer */
	int changed;			/* since the terminal's lines were drawn */
	uint64_t drawn_ms;
	unsigned lines;			/* of the terminal, that are drawn again after a change */
};

static int read_one_service(struct waits *w, const struct wait *s, const char *tasks_path,
			    struct progress_look *look, struct errmsg *msg)
{
	if (w->stack && tasks_path == s->tasks_path)
		return stack_look_find(w->stack, s->service, &look->service, &look->tasks, msg);
	const int err = objects_get_exact(w->cli, &w->look, s->service_path, &service_table,
					  &look->service, msg);

	return err < 0 ? err :
		objects_list_exact(w->cli, &w->look, tasks_path, &task_table, &look->tasks, msg);
}

static int read_progress(struct waits *w, struct wait *s, const char *tasks_path,
			 struct progress *now, struct errmsg *msg)
{
	struct progress_look look = { 0 };
	struct global_nodes nodes;

	arena_reset(&w->look);
	int err = read_one_service(w, s, tasks_path, &look, msg);

	if (err < 0)
		return err;
	s->is_global = look.service.spec.mode.global || look.service.spec.mode.global_job;
	if (s->is_global)
		err = global_nodes_read(w->cli, &w->look, s->all_tasks_path, &nodes, msg);
	if (err < 0)
		return err;
	if (!s->since_ns)
		s->since_ns = look.service.meta.updated_at;
	look.nodes = s->is_global ? &nodes : NULL;
	progress_sum(&w->look, &look, s->since_ns, now);
	return 0;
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

static const char *name_board_state(const struct wait *s)
{
	const struct progress *p = &s->last;

	if (s->has_failed)
		return "Failed";
	if (!s->is_settled && p->errors)
		return "Failing";
	if (!s->is_settled)
		return p->slots[SLOT_WAITING] ? "Waiting" :
			is_under_way(p) ? "Updating" : "Starting";
	if (!p->desired)
		return "Created";
	if (p->slots[SLOT_COMPLETED] || p->slots[SLOT_FAILED] || p->slots[SLOT_RESTING])
		return "Exited";
	if (p->slots[SLOT_RESTARTING] || p->slots[SLOT_PUT_OFF])
		return "Restarting";
	if (!s->is_start_enough)
		return "Healthy";
	return s->busy_ms ? "Started" : "Running";
}

static void print_board_line(struct waits *w, const struct wait *s)
{
	const char *why = s->is_settled || s->is_over ? "" : s->last.error;
	size_t width = 0;

	for (uint32_t i = 0; i < w->count; i++) {
		const size_t n = strlen(wording_key(w->goal->project, w->all[i].service));

		width = n > width ? n : width;
	}
	cli_printf(w->cli, CLI_ERR, " %-*s  %-10s %ju/%ju %3ju.%jus%s%s", (int)width,
		   wording_key(w->goal->project, s->service), name_board_state(s), s->last.running,
		   s->last.desired, s->busy_ms / 1000, s->busy_ms / 100 % 10,
		   *why ? "  " : "", why);
}

/* Draws the board for the last time. */
static void finish_board(struct waits *w)
{
	if (!w->goal->has_board || w->quiet)
		return;
	erase_lines(w);
	for (uint32_t i = 0; i < w->count; i++) {
		print_board_line(w, &w->all[i]);
		cli_printf(w->cli, CLI_ERR, "\n");
	}
	w->quiet = 1;
}

static void draw_lines(struct waits *w)
{
	const int keeps_all = w->goal->has_board && w->count <= PROGRESS_LINES;
	const uint64_t now_ms = w->cli->now_ms(w->cli);
	uint32_t left = 0;

	w->changed |= w->goal->has_board && now_ms >= w->drawn_ms + BOARD_TICK_MS;
	if (w->quiet || !w->cli->err_is_tty || !w->changed)
		return;
	w->drawn_ms = now_ms;
	erase_lines(w);
	/* Without automatic wrapping, so that each service has one line. */
	cli_printf(w->cli, CLI_ERR | CLI_RAW, "\033[?7l");
	for (uint32_t i = 0; i < w->count; i++) {
		const bool is_done = w->all[i].is_over || w->all[i].is_settled;

		if ((is_done && !keeps_all) || ++left > PROGRESS_LINES)
			continue;
		cli_printf(w->cli, CLI_ERR, "%s", w->lines++ ? "\n" : "");
		if (w->goal->has_board)
			print_board_line(w, &w->all[i]);
		else
			print_progress(w, &w->all[i], "");
	}
	if (left > PROGRESS_LINES)
		cli_printf(w->cli, CLI_ERR, " (and %u more services)", left - PROGRESS_LINES);
	cli_printf(w->cli, CLI_ERR | CLI_RAW, "\033[?7h");
	w->changed = 0;
}

/* Returns what a message about the service begins with. */
static const char *introduce_service(const struct waits *w, const struct wait *s)
{
	const char *project = w->goal->has_board ? w->goal->project : NULL;

	return w->count == 1 && !project ? "" :
		arena_printf(w->cli->arena, "%s: ", wording_key(project, s->service));
}

/* Shows why the service does not run yet, once for each reason, in a line that stays. */
static void show_reason(struct waits *w, struct wait *s, const struct progress *now)
{
	struct errmsg why = { "" };

	if (w->quiet || !progress_reason(now, &why) || is_same_error(why.text, s->reason.text))
		return;
	if (w->goal->has_board && (!*now->error || now->errors ||
				   w->cli->now_ms(w->cli) < s->changed_ms + BOARD_REASON_MS))
		return;
	s->reason = why;
	memcpy(s->told, now->error, sizeof(s->told));
	erase_lines(w);
	cli_printf(w->cli, CLI_ERR, "%s%s\n", introduce_service(w, s), why.text);
}

/* ---- waiting ------------------------------------------------------------------- */

/* Prints a service's warnings, and leaves its state on the terminal. */
static void tell_of_end(struct waits *w, struct wait *s)
{
	if (s->has_told_end)
		return;
	s->has_told_end = 1;
	if (s->last.ports[REFUSAL_EXCUSED] && (!w->quiet || w->goal->project) &&
	    (w->goal->awaits_ports || s->last.update != UPDATE_NONE)) {
		erase_lines(w);
		cli_printf(w->cli, CLI_ERR, "warning: %s: %s (not waiting for it: the previous "
			   "version also refused connections "
			   "there)\n", s->service, s->last.refusal);
	}
	if (s->last.deferred && !w->quiet) {
		erase_lines(w);
		cli_printf(w->cli, CLI_ERR, "%s: an autonomous node is absent, and is updated when "
			   "it returns\n", s->service);
	}
	if (w->quiet || !w->cli->err_is_tty || !s->shown)
		return;
	erase_lines(w);
	if (!w->goal->has_board)
		print_progress(w, s, "\n");
}

static void end_wait(struct waits *w, struct wait *s)
{
	s->is_over = 1;
	s->has_told_end &= !s->has_failed;
	tell_of_end(w, s);
}

static int has_stopped_serving(const struct wait *s)
{
	return s->must_run && s->last.slots[SLOT_COMPLETED];
}

static void stop_waiting(struct waits *w, struct wait *s, const char *why)
{
	const char *next = "the service remains, and the manager keeps trying";

	if (s->last.slots[SLOT_UNHEALTHY])
		next = "the container keeps running: see its logs";
	if (s->last.given_up)
		next = "to start it again: 'swarmbox service update --force'";
	if (s->last.update == UPDATE_ROLLBACK_COMPLETED && *s->last.unprepared)
		next = "correct the cause, and update again";
	else if (s->last.update == UPDATE_ROLLBACK_COMPLETED)
		next = "'swarmbox service ps --no-trunc' shows the failed tasks";
	else if (is_paused(&s->last))
		next = "until the next 'swarmbox service update' or 'swarmbox service rollback'";
	if (w->goal->retry && (s->last.given_up || s->last.slots[SLOT_PUT_OFF] ||
			       s->last.update == UPDATE_ROLLBACK_COMPLETED ||
			       is_paused(&s->last) || has_stopped_serving(s)))
		next = arena_printf(w->cli->arena, "correct the cause, and run '%s' again",
			w->goal->retry);
	if (w->goal->retry && !w->goal->is_judged && is_paused(&s->last) &&
	    s->last.slots[SLOT_UNHEALTHY])
		next = "the container keeps running, and the update continues if it recovers; "
			"'up --force-recreate' replaces it";
	if (s->last.ports[REFUSAL_OVERDUE])
		next = "listen on that port of 0.0.0.0, or correct the route's label for the "
			"port; swarmbox.probes=off in deploy.labels disables this check";
	s->has_failed = 1;
	end_wait(w, s);
	if (strings_have(&w->goal->optional, s->service)) {
		cli_printf(w->cli, CLI_ERR, "warning: optional dependency %s failed to start: %s\n",
			   s->service, why);
		return;
	}
	finish_board(w);
	failure_log_print(w->cli, w->goal->project, s->service, s->all_tasks_path, s->since_ns);
	w->status = cli_fail(w->cli, "%s%s (%s)", introduce_service(w, s), why, next);
}

/* Finds the error among all tasks, because those of the newest spec belong to the rollback. */
static void stop_rolled_back(struct waits *w, struct wait *s)
{
	struct progress failed = { 0 };
	struct errmsg why = { "" };

	(void)read_progress(w, s, s->all_tasks_path, &failed, &why);	/* else without the error */
	if (*s->last.unprepared)
		progress_copy_line(failed.error, s->last.unprepared);
	else if (!failed.errors && *s->overdue.text)
		progress_copy_line(failed.error, s->overdue.text);
	errmsg_set(&why, 0, "%s%s%s", s->last.has_way_back && !*failed.error ?
		"another command has rolled the update back" :
		"the update failed and was rolled back",
		*failed.error ? ": " : "", failed.error);
	stop_waiting(w, s, why.text);
}

/* Notes the service's progress, and shows it if it has changed. */
static void note_progress(struct waits *w, struct wait *s, const struct progress *now)
{
	int is_new = !s->shown || now->running != s->last.running ||
		now->desired != s->last.desired;

	if (s->shown && now->crashes > s->last.crashes)
		s->stumbled_ms = w->cli->now_ms(w->cli);
	if (memcmp(now, &s->last, sizeof(*now)) != 0)
		s->changed_ms = w->moved_ms = w->cli->now_ms(w->cli);
	if (now->moving || is_watched(now))
		w->moved_ms = w->cli->now_ms(w->cli);
	if (is_new)
		s->advanced_ms = w->cli->now_ms(w->cli);
	if (now->update == UPDATE_UPDATING && *now->refusal && *now->error)
		errmsg_set(&s->overdue, 0, "%s", now->refusal);
	if (now->update == UPDATE_UPDATING && now->deadline_ms)
		errmsg_set(&s->overdue, 0, "it did not become ready within its deadline%s%s",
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
	return (s->last.given_up || s->last.slots[SLOT_PUT_OFF] || s->last.slots[SLOT_UNHEALTHY] ||
		s->last.ports[REFUSAL_OVERDUE]) && is_under_way(&s->last) &&
		!is_retrying(&s->last) && now_ms < s->changed_ms + PROGRESS_STABLE_MS;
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
			     now_ms < w->moved_ms + WAITING_STALL_MS)
		return;
	errmsg_set(&why, 0, "%s%s%s", p->deadline_ms ? "no progress within its deadline" :
		"nothing has changed for a minute", *p->error ? ": " : "", p->error);
	stop_waiting(w, s, why.text);
}

/* Returns the error if the managers may answer again, as after an election; else 0. */
static int take_poll_error(struct waits *w, struct wait *s, int err, struct errmsg *msg)
{
	w->moved_ms = w->cli->now_ms(w->cli);
	if (err == ERR_UNAVAILABLE) {
		erase_lines(w);
		if (!w->quiet && !w->is_unanswered)
			cli_printf(w->cli, CLI_ERR, "waiting for the managers to answer again\n");
		w->is_unanswered = 1;
		return err;
	}
	if (err == ERR_NOT_FOUND && s->since_ns)
		errmsg_set(msg, err, "a rollback or another command has removed %s%s%s", s->service,
			   s->last.errors ? ", after a task failed: " : "",
			   s->last.errors ? s->last.error : "");
	s->has_failed = 1;
	end_wait(w, s);
	finish_board(w);
	w->status = cli_failed(w->cli, msg);
	return 0;
}

/* Counts as running what is enough for the command's goal. */
static void apply_goal(const struct waits *w, const struct wait *s, struct progress *now)
{
	const uint64_t refusing = now->ports[REFUSAL_AWAITED] + now->ports[REFUSAL_OVERDUE];

	if (now->is_scheduled && w->goal->ignores_schedules) {
		*now = (struct progress){ .is_scheduled = 1 };
		return;
	}
	if (refusing && (w->goal->awaits_ports || is_under_way(now) || is_paused(now))) {
		now->running -= refusing;
		now->moving += refusing;
		if (w->cli->now_ms(w->cli) < w->begin_ms + CONDITION_PORT_NEWS_MS &&
		    !is_paused(now))
			now->ports[REFUSAL_OVERDUE] = 0;
		if (!now->errors)
			progress_copy_line(now->error, now->refusal);
	} else {
		now->ports[REFUSAL_OVERDUE] = 0;
	}
	if (now->update == UPDATE_ROLLBACK_COMPLETED && strings_have(&w->goal->kept, s->service))
		now->update = UPDATE_NONE;
	if (s->must_complete && now->is_unfinished) {
		now->moving += now->running;
		now->running = 0;
	}
	if (s->is_start_enough && !is_under_way(now) && !is_paused(now))
		now->slots[SLOT_UNHEALTHY] = 0;
	if (w->goal->ends_at_failure)
		now->running += now->slots[SLOT_RESTING];
	if (s->is_start_enough && now->begun >= now->desired && !is_rollback_in_sight(now)) {
		now->running = now->desired;
		now->errors = 0;
		now->update = now->update == UPDATE_ROLLBACK_COMPLETED ? now->update : UPDATE_NONE;
	}
}

/* A deploy of a stack asks its history instead. */
static int is_superseded(const struct waits *w, const struct wait *s)
{
	return strcmp(w->cli->command->name, "update") == 0 && strcmp(s->image, s->last.image) != 0;
}

/* Returns 1 if the tasks that run have done so for long enough. */
static int has_lasted(const struct waits *w, const struct wait *s, uint64_t now_ms)
{
	if (s->last.errors)
		return now_ms >= s->changed_ms + PROGRESS_STABLE_MS;
	/* A container that has restarted in place may only be between two crashes. */
	if (s->stumbled_ms && !s->is_start_enough && now_ms < s->stumbled_ms + PROGRESS_STABLE_MS)
		return 0;
	return !s->last.unchecked || !strings_have(&w->goal->fresh, s->service) ||
		now_ms >= s->changed_ms + PROGRESS_SETTLE_MS;
}

/* Returns true if nothing that the service does from now on can fail the command. */
static bool is_out_of_concern(const struct wait *s)
{
	return (s->is_start_enough && !s->must_run) || s->last.is_scheduled;
}

/* Ends the waiting for a service if its last progress is enough, or hopeless. */
static void judge_progress(struct waits *w, struct wait *s, uint64_t now_ms)
{
	const struct progress *now = &s->last;
	struct progress untold = *now;	/* without an error that the user has read */
	struct errmsg why = { "" };

	s->was_moving |= !is_paused(now);
	s->is_settled = progress_is_done(now) && !(s->was_moving && is_paused(now)) &&
		has_lasted(w, s, now_ms);
	if (!s->is_settled)
		s->busy_ms = now_ms - w->begin_ms + 1;
	if (is_same_error(now->error, s->told))
		*untold.error = '\0';
	if (s->is_settled && now->update == UPDATE_ROLLBACK_COMPLETED &&
	    strcmp(w->cli->command->name, "rollback") != 0) {
		stop_rolled_back(w, s);
	} else if (s->is_settled && is_superseded(w, s)) {
		end_wait(w, s);
		w->status = cli_fail(w->cli, "another update has superseded this one: it runs %s",
				     now->image);
	} else if (has_stopped_serving(s)) {
		stop_waiting(w, s, strings_have(&w->goal->healthy, s->service) ?
			"it has exited with 0, but others need it to be healthy" :
			"it has exited with 0, so nothing answers at its port or route");
	} else if (s->is_settled) {
		s->is_over = is_out_of_concern(s);
		tell_of_end(w, s);
	} else if (awaits_failure_action(s, now_ms)) {
		return;
	} else if (progress_is_stuck(&untold, w->goal, &why)) {
		stop_waiting(w, s, why.text);
	} else if (w->goal->ends_at_failure && now->slots[SLOT_PUT_OFF]) {
		describe_delay(&untold, &why);
		stop_waiting(w, s, why.text);
	} else {
		show_reason(w, s, now);
		stop_if_stalled(w, s, now_ms);
	}
}

/* Checks a service once. Returns 0, or ERR_UNAVAILABLE with msg. */
static int poll_service(struct waits *w, struct wait *s, struct errmsg *msg)
{
	const uint64_t now_ms = w->cli->now_ms(w->cli);
	struct progress now;
	const int err = read_progress(w, s, s->tasks_path, &now, msg);

	if (err < 0)
		return take_poll_error(w, s, err, msg);
	w->is_unanswered = 0;
	if (!*s->image)
		progress_copy_line(s->image, now.image);
	count_failures(s, &now);
	apply_goal(w, s, &now);
	note_progress(w, s, &now);
	judge_progress(w, s, now_ms);
	return 0;
}

static bool is_in_round(const struct waits *w, const struct wait *s)
{
	return !s->is_over && (w->is_review || !s->is_settled);
}

/* Announces the reads of a round. Returns true if it is about the whole stack. */
static bool announce_round(const struct waits *w, struct arena *a)
{
	uint32_t open = 0;

	for (const struct wait *s = w->all; s < w->all + w->count; s++)
		open += is_in_round(w, s);
	const bool is_whole =
		w->goal->stack && open > 1 && (open == w->count || open > SINGLE_LOOKS_MAX);

	if (is_whole)
		stack_look_announce(w->cli, a, w->goal->stack);
	for (const struct wait *s = w->all; s < w->all + w->count; s++) {
		if (is_in_round(w, s) && !is_whole) {
			prefetch_announce(w->cli, s->service_path);
			prefetch_announce(w->cli, s->tasks_path);
		}
		if (is_in_round(w, s) && s->is_global) {
			prefetch_announce(w->cli, "/nodes");
			prefetch_announce(w->cli, s->all_tasks_path);
		}
	}
	return is_whole;
}

/* Checks the services of one round. Sets w->first. Returns 0, or ERR_UNAVAILABLE with msg. */
static int poll_round(struct waits *w, struct arena *a, bool is_review, struct errmsg *msg)
{
	int err = 0;

	w->is_review = is_review;
	w->first = NULL;
	w->stack = announce_round(w, a) ? stack_look_read(w->cli, a, w->goal->stack) : NULL;
	for (struct wait *s = w->all; s < w->all + w->count; s++) {
		if (is_in_round(w, s) && err == 0)
			err = poll_service(w, s, msg);
		if (!s->is_over && !w->first && (!s->is_settled || err < 0))
			w->first = s;
	}
	if (is_review)
		w->reviewed_ms = w->cli->now_ms(w->cli);
	return err;
}

static int poll_services(void *context, struct arena *a, struct errmsg *msg)
{
	struct waits *w = context;
	const uint64_t timeout_ms = w->goal->timeout_ms;
	const bool is_review = !w->first || w->count <= SINGLE_LOOKS_MAX ||
		w->cli->now_ms(w->cli) >= w->reviewed_ms + REVIEW_MS;
	int err = poll_round(w, a, is_review, msg);

	if (!w->first && !is_review)
		err = poll_round(w, a, true, msg);
	struct wait *first = w->first;

	for (struct wait *s = w->all; s < w->all + w->count && !first; s++)
		if (!s->is_over)
			end_wait(w, s);
	if (!first)
		return 1;
	draw_lines(w);
	if (timeout_ms && w->cli->now_ms(w->cli) - w->begin_ms >= timeout_ms)
		stop_waiting(w, first, arena_printf(w->cli->arena,
			"it is not ready in time: application not healthy after %us",
			(unsigned)(timeout_ms / 1000)));
	if (!w->status || !w->goal->ends_at_failure)
		return err;
	erase_lines(w);
	return 1;
}

const char *progress_service_path(struct cli *cli, const char *service)
{
	return cli_path(cli->arena, "/services/%s?placement=0", service);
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

int progress_wait_for(struct cli *cli, const char *const *services, uint32_t n,
		      const struct progress_goal *goal)
{
	struct waits w = { .cli = cli, .goal = goal, .count = n, .quiet = goal->quiet,
		.moved_ms = cli->now_ms(cli), .begin_ms = cli->now_ms(cli) };
	const struct waiting_loop loop = { cli, poll_services, &w, goal->is_eager,
		.outlasts_elections = 1 };
	struct errmsg msg = { "" };

	w.all = arena_array(cli->arena, n + 1, sizeof(*w.all));
	for (uint32_t i = 0; i < n; i++)
		w.all[i] = (struct wait){
			.service = services[i],
			.service_path = progress_service_path(cli, services[i]),
			.tasks_path = progress_tasks_path(cli, services[i], 1),
			.all_tasks_path = progress_tasks_path(cli, services[i], 0),
			.changed_ms = cli->now_ms(cli),
			.is_start_enough = strings_have(&goal->started, services[i]),
			.must_run = strings_have(&goal->healthy, services[i]) ||
				strings_have(&goal->servers, services[i]),
			.must_complete = strings_have(&goal->after,
				arena_printf(cli->arena, "%s:completed", services[i])),
		};
	arena_init(&w.look);
	const int result = waiting_run(&loop, &msg);

	arena_done(&w.look);
	finish_board(&w);
	if (result == 0)
		cli_printf(cli, CLI_ERR, "%s%s in the background: see '%s'\n",
			   w.lines ? "\n" : "",
			   n == 1 ? "The service continues" : "The services continue",
			   goal->project ? wording_command(cli, goal->project, "ps") :
			   arena_printf(cli->arena, "swarmbox service ps %s", w.first->service));
	if (result < 0)
		erase_lines(&w);
	return result < 0 ? cli_failed(cli, &msg) : w.status;
}
