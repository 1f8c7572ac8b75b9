/* `compose up` in the foreground. It watches and stops only the services that it names, not their
 * dependencies. The logs go on while it starts and stops them. */
#include <string.h>

#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/data/home_choice.h"
#include "applets/stack/compose/project/project_jobs.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/up/one_host.h"
#include "applets/stack/compose/up/up.h"

struct attachment {
	struct up *up;
	struct project *project;
	const struct up_options *o;
	struct map told; /* task exits and reasons for waiting that have been printed */
	struct strings lines; /* lines to print at the end, after the last logs */
	struct dependency_order stop;
	uint64_t deadline_ms; /* for the dependencies, from --wait-timeout; 0: none */
	int must_stop, is_stopping, is_interrupted, status;
	int is_placed; /* the tasks of all chosen services have begun */
};

static void tell_once(struct attachment *x, const char *key, const char *line, int to)
{
	struct cli *cli = x->project->cli;
	struct errmsg shown;

	if (map_set(&x->told, slice_of(key), x))
		return;
	errmsg_set(&shown, 0, "%s", line);
	if (to == CLI_OUT && x->must_stop)
		x->lines = strings_with(cli->arena, &x->lines,
					arena_str(cli->arena, slice_of(shown.text)));
	else
		cli_printf(cli, to, "%s\n", shown.text);
}

static void abort_project(struct attachment *x, int status)
{
	if (!x->must_stop)
		x->status = status;
	x->must_stop = 1;
}

static bool is_service_watched(const struct project *p, const struct declared_service *d)
{
	int is_named = !p->cli->arg_count;

	for (int i = 0; i < p->cli->arg_count; i++)
		is_named |= strcmp(p->cli->args[i], d->details->key) == 0;
	return d->is_chosen && is_named;
}

static bool is_completion_awaited(const struct project *p, const struct declared_service *d)
{
	for (const struct declared_service *o = p->declared; o < p->declared + p->count; o++)
		for (uint32_t k = 0; k < o->after->count && o->is_chosen; k++)
			if (strchr(o->after->items[k], ':') &&
			    project_find(p, o->after->items[k]) == d)
				return true;
	return false;
}

/* Returns a unique key for the task's last exit, or NULL if it has never exited. */
static const char *name_task_end(struct arena *a, const struct task *t)
{
	if (t->status.run && t->status.run->ended_at && task_is_active(t))
		return arena_printf(a, "%s %lld", t->meta.id, (long long)t->status.run->ended_at);
	return task_ended_by_itself(t) && !(t->status.run && t->status.state == TASK_SHUTDOWN) ?
		       t->meta.id :
		       NULL;
}

static void note_task_end(struct attachment *x, struct arena *a, const struct declared_service *d,
			  const struct task *t)
{
	const char *name = project_task_name(a, d->details->key, t), *end = name_task_end(a, t);
	const char *from = x->o->exit_code_from;
	int code = project_exit_code(t), is_decisive = slice_is(slice_of(from), d->details->key);
	int has_run = t->status.run ? t->status.run->started_at != 0 : task_has_begun(t);
	int is_watched = is_service_watched(x->project, d);

	if (!end || map_get(&x->told, slice_of(end)))
		return;
	if (is_decisive ||
	    (is_watched &&
	     (from ? !is_completion_awaited(x->project, d) : x->o->aborts_on_exit > 0)) ||
	    (code && x->o->aborts_on_failure > 0))
		abort_project(x, from ? CLI_FAILED : code);
	if (is_decisive && !x->is_interrupted)
		x->status = code;
	if (!has_run && !x->must_stop)
		x->status = CLI_FAILED;
	if (has_run)
		tell_once(x, end, arena_printf(a, "%s exited with code %d", name, code), CLI_OUT);
	else
		tell_once(
			x, end,
			arena_printf(a, "%s failed: %s", name, t->status.err ? t->status.err : ""),
			CLI_ERR);
}

/* A summary of the states of a service's tasks. */
struct fate {
	int has_any, is_live, is_pending;
};

/* Returns true if another command has removed the service. Otherwise a service without tasks is
 * about to get them. */
static bool is_service_removed(struct cli *cli, struct arena *a, const struct service *s)
{
	struct errmsg ignored = { "" };
	const struct json *found;

	return cli_get(cli, a, cli_path(a, "/services/%s", s->meta.id), &found, &ignored) ==
	       ERR_NOT_FOUND;
}

static struct fate look_at_service(struct attachment *x, struct arena *a,
				   const struct declared_service *d, const struct list *tasks)
{
	const struct replicated_mode *mode = d->spec->mode.replicated;
	struct fate f = { .has_any = mode && mode->replicas && !*mode->replicas };

	for (const struct task *t = NULL; project_next_task(tasks, d->stored, &t);) {
		f.has_any = 1;
		f.is_live |= task_is_active(t) && (task_is_dead(t) || !project_is_resting(t));
		f.is_pending |= task_is_active(t) && t->status.state <= TASK_PENDING;
		note_task_end(x, a, d, t);
		if (t->status.err && (t->status.state == TASK_PENDING ||
				      (t->status.causes & CAUSE_WRITER_AWAITED))) {
			const char *line =
				arena_printf(a, "%s: waiting: %s", d->details->key, t->status.err);

			tell_once(x, line, line, CLI_ERR);
		}
	}
	if (!f.has_any && is_service_removed(x->project->cli, a, d->stored))
		return f;
	f.is_live |= !f.has_any || dependency_order_is_open(&x->up->starts, d->stored);
	return f;
}

/* Aborts if a service waits for a dependency that has failed, since it would wait forever. */
static void check_dependencies(struct attachment *x, const struct fate *fates,
			       const struct list *tasks)
{
	struct project *p = x->project;
	struct errmsg why = { "" };

	for (uint32_t i = 0; i < p->count; i++) {
		const struct declared_service *d = &p->declared[i];

		for (uint32_t k = 0; k < d->after->count && fates[i].is_pending; k++) {
			const struct declared_service *dependency =
				project_find(p, d->after->items[k]);

			if (dependency->is_chosen &&
			    !dependency_order_is_open(&x->up->starts, dependency->stored) &&
			    dependency_order_is_hopeless(p, d->stored, d->after->items[k], tasks,
							 &why))
				abort_project(x,
					      cli_fail(p->cli, "%s cannot start: %s has failed",
						       d->details->key, dependency->details->key));
		}
	}
}

static void check_deadline(struct attachment *x, const struct fate *fates)
{
	const struct project *p = x->project;

	if (!x->deadline_ms || p->cli->now_ms(p->cli) < x->deadline_ms)
		return;
	for (uint32_t i = 0; i < p->count; i++) {
		const struct declared_service *d = &p->declared[i];

		if (!d->is_chosen || !d->after->count)
			continue;
		if (fates[i].is_pending || dependency_order_is_open(&x->up->starts, d->stored))
			abort_project(x,
				      cli_fail(p->cli,
					       "%s cannot start: timeout waiting for dependencies",
					       d->details->key));
	}
	x->deadline_ms = 0; /* a later restart may wait again */
}

static void begin_project_stop(struct attachment *x, const struct fate *fates)
{
	const struct project *p = x->project;

	x->is_stopping = 1;
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		int can_restart = d->stored && dependency_order_applies_to(d->stored);
		int is_live = fates[d - p->declared].is_live;

		if (!is_service_watched(p, d) || (!is_live && !can_restart))
			continue;
		if (!can_restart && !d->spec->mode.replicated) {
			cli_printf(p->cli, CLI_ERR, "%s is not replicated, and runs until 'down'\n",
				   d->details->key);
			continue;
		}
		if (is_live)
			cli_printf(p->cli, CLI_ERR, "Stopping %s\n", d->details->key);
		dependency_order_add(&x->stop, d->stored);
	}
}

/* Returns 1 if a watched service runs, or will. */
static int look_at_services(struct attachment *x, struct arena *a)
{
	const struct project *p = x->project;
	struct fate *fates = arena_array(a, p->count, sizeof(*fates));
	struct errmsg ignored = { "" };
	struct list tasks;
	int has_live = 0, is_placed = 1;

	if (project_tasks(p, a, TASKS_NEWEST, &tasks, &ignored) < 0)
		return 1; /* keep going; if the manager is gone, the log stream ends, too */
	for (uint32_t i = 0; i < p->count; i++) {
		/* Ignore scheduled jobs: they neither keep `up` running, nor end it. */
		if (!p->declared[i].is_chosen || project_jobs_is_scheduled(&p->declared[i]))
			continue;
		const struct task *last = project_last_task(&tasks, p->declared[i].stored);

		fates[i] = look_at_service(x, a, &p->declared[i], &tasks);
		is_placed &= last ? task_has_begun(last) : !fates[i].is_live;
		has_live |= fates[i].is_live && is_service_watched(p, &p->declared[i]);
	}
	if (is_placed && !x->is_placed) {
		one_host_warn_of_traefik(p, &x->up->host);
		home_choice_tell(&x->up->release, x->up->is_first);
	}
	x->is_placed |= is_placed;
	if (!x->must_stop)
		check_dependencies(x, fates, &tasks);
	if (!x->must_stop)
		check_deadline(x, fates);
	if (x->must_stop && !x->is_stopping)
		begin_project_stop(x, fates);
	return has_live;
}

static int is_attachment_over(void *context)
{
	struct attachment *x = context;
	struct cli *cli = x->project->cli;
	const int was_stopping = x->is_stopping;
	struct errmsg msg = { "" };
	int has_live, result = 0;
	struct arena a;

	if (!x->is_interrupted && cli->wait(cli, 0)) {
		x->is_interrupted = 1;
		abort_project(x, PROJECT_INTERRUPTED);
		(void)x->project->edge->pause(cli, 0); /* the next Ctrl-C ends the process */
	}
	if (was_stopping || !x->must_stop)
		result = dependency_order_step(was_stopping ? &x->stop : &x->up->starts, &msg);
	if (result < 0) {
		x->status = cli_failed(cli, &msg);
		x->must_stop = 1;
	}
	arena_init(&a);
	has_live = look_at_services(x, &a);
	arena_done(&a);
	return was_stopping ? result != 0 : !has_live && !x->must_stop;
}

static bool is_service_shown(const struct project *p, const struct up_options *o,
			     const struct declared_service *d)
{
	if (!d->is_chosen || strings_have(&o->no_attach, d->details->key))
		return false;
	if (o->attach.count)
		return strings_have(&o->attach, d->details->key);
	return (o->attaches_all > 0 || is_service_watched(p, d)) &&
	       (!d->details->is_attached || *d->details->is_attached);
}

int foreground_run(struct up *u)
{
	struct project *p = &u->project;
	struct arena *a = p->cli->arena;
	struct attachment x = { .up = u, .project = p, .o = &u->o };
	const struct logs_options logs = {
		.follow = OPTION_YES,
		.timestamps = u->o.timestamps,
		.no_prefix = u->o.no_prefix,
		.since = *u->host.time ? u->host.time : NULL,
	};
	struct list shown = { NULL, 0 };
	const char *names = "";
	int err;

	(void)p->cli->wait(p->cli, 0); /* from now on, Ctrl-C does not end the process */
	x.stop = (struct dependency_order){ .project = p,
					    .kind = DESIRED_STOP,
					    .timeout = u->o.timeout,
					    .is_final = 1,
					    .goes_on = true };
	const uint64_t timeout_ms = up_goal(p, &u->o.wait_timeout).timeout_ms;

	x.deadline_ms = timeout_ms ? p->cli->now_ms(p->cli) + timeout_ms : 0;
	map_init(&x.told);
	/* Do not report exits from before this command. */
	for (uint32_t i = 0; i < u->before.count; i++)
		map_set(&x.told, slice_of(name_task_end(a, LIST_AT(&u->before, struct task, i))),
			&x);
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!is_service_shown(p, x.o, d))
			continue;
		project_add_service(p, &shown, d->stored);
		names = arena_printf(a, "%s%s%s-1", names, *names ? ", " : "", d->details->key);
	}
	if (!p->is_quiet)
		cli_printf(p->cli, CLI_OUT, "Attaching to %s\n", names);
	err = compose_logs_print(p, &shown, &logs, &(struct logs_watch){ is_attachment_over, &x },
				 &u->msg);
	map_done(&x.told);
	for (uint32_t i = 0; i < x.lines.count; i++)
		cli_printf(p->cli, CLI_OUT, "%s\n", x.lines.items[i]);
	for (uint32_t i = 0; i < x.stop.failures.count; i++)
		x.status = cli_fail(p->cli, "%s", x.stop.failures.items[i]);
	return err < 0 ? cli_fail(p->cli, "%s (the services continue)", u->msg.text) : x.status;
}
