/* Implements wishes.h. */
#include "applets/compose/wishes.h"
#include <string.h>
#include "model/start_outcome.h"
#include "model/older.h"
#include "model/settings.h"

/* With these causes, a task's error says what it waits for. */
enum {
	CAUSES_OF_WAIT =
		CAUSE_HOME_AWAITED | CAUSE_HOST_NEEDED | CAUSE_WRITER_AWAITED | CAUSE_STOP_HANGS
};

enum { NODE_LOOK_MS = 2000 }; /* between two looks at the nodes that a wish waits for */

struct wish_entry {
	const struct service *service;
	enum { ENTRY_WAITS, ENTRY_SENT, ENTRY_DONE } state;
	uint64_t moved_ms; /* when none of its tasks last waited for a node or a volume */
	uint64_t serial; /* of its wish, which reaches the tasks a moment later */
	int has_told_wait; /* the user knows that a task waits for its data or a node */
	uint64_t looked_ms; /* when the wish was sent, or its nodes were last looked at */
	uint32_t met; /* so many of its dependencies have come far enough */
	struct strings running; /* ids of the tasks that a start has found running */
};

int wishes_depends_on(const struct service *s, const struct service *other)
{
	for (uint32_t i = 0; i < s->start_after.count; i++) {
		struct slice how = slice_of(s->start_after.items[i]);

		if (slice_is(slice_cut(&how, ':'), other->spec.name))
			return 1;
	}
	return 0;
}

int wishes_apply_to(const struct service *s)
{
	return s->job_status || in_place_is_set(&s->spec.task_template);
}

int wishes_is_stopped(const struct service *s)
{
	return s && s->wish && s->wish->kind == WISH_STOP;
}

int wishes_is_settled(const struct project *p, const struct service *s)
{
	const struct objects *all = &p->state.services;
	const struct service *listed = objects_find(all, s->meta.id);

	return listed && json_is_true(json_get(objects_json(all, listed), "Settled"));
}

int wishes_is_resting(const struct task *t)
{
	return task_is_dead(t) || !task_is_active(t) || in_place_has_ended(t) ||
	       (t->status.run ?
			t->status.run->activity == ACTIVITY_STOPPED && !in_place_is_pending(t) :
			in_place_is_stopped(t));
}

int wishes_all_rest(const struct service *s, const struct list *tasks)
{
	for (const struct task *t = NULL; project_next_task(tasks, s, &t);)
		if (!wishes_is_resting(t))
			return 0;
	return 1;
}

int wishes_awaits_start(const struct task *t, const struct list *tasks)
{
	if (task_is_active(t))
		return !task_is_dead(t) && (wishes_is_resting(t) || start_outcome_is_refused(t));
	const struct task *current = project_slot(tasks, t).current;

	return t->slot && in_place_is_at_rest(t) && current &&
	       strcmp(current->meta.id, t->meta.id) == 0;
}

int wishes_exit_code(const struct task *t)
{
	const struct container_status *c = t->status.container_status;

	if (t->status.run && t->status.run->ended_at && (!task_is_dead(t) || in_place_has_ended(t)))
		return (uint8_t)t->status.run->exit_code;
	if (c && c->exit_code)
		return (uint8_t)c->exit_code;
	return t->status.state != TASK_COMPLETE;
}

static int read_service_again(struct cli *cli, struct arena *a, const struct service *s,
			      struct service *now, struct errmsg *msg)
{
	return objects_get_exact(cli, a, cli_path(a, "/services/%s", s->meta.id), &service_table,
				 now, msg);
}

int wishes_scale(struct cli *cli, const struct service *s, uint64_t replicas, struct errmsg *msg)
{
	const char *path = cli_path(cli->arena, "/services/%s", s->meta.id);
	int err = ERR_STALE;

	for (int i = 0; i < CLI_STALE_TRIES && err == ERR_STALE; i++) {
		struct service now;

		if (read_service_again(cli, cli->arena, s, &now, msg) < 0)
			return ERR_IO;
		now.spec.mode.replicated = &(struct replicated_mode){ &replicas };
		err = cli_send(cli, "POST",
			       arena_printf(cli->arena, "%s/update?version=%llu", path,
					    (unsigned long long)now.meta.version),
			       plan_encode(cli->arena, &service_spec_table, &now.spec), msg);
	}
	return err;
}

void wishes_add(struct wishes *w, const struct service *s)
{
	struct list *all = &w->entries;

	all->items = arena_grow(w->project->cli->arena, all->items, all->count,
				sizeof(struct wish_entry));
	*LIST_AT(all, struct wish_entry, all->count++) = (struct wish_entry){ .service = s };
}

int wishes_are_open(const struct wishes *w, const struct service *s)
{
	const struct wish_entry *all = w->entries.items;

	for (uint32_t i = 0; i < w->entries.count; i++)
		if (strcmp(all[i].service->meta.id, s->meta.id) == 0)
			return all[i].state != ENTRY_DONE;
	return 0;
}

static void tell_of_wish(const struct wishes *w, const struct wish_entry *e,
			 const struct list *tasks, const char *event)
{
	for (const struct task *t = NULL;
	     project_next_current(tasks, e->service, &t) && !w->is_silent;)
		if (task_is_active(t) && !strings_have(&e->running, t->meta.id))
			project_tell_task(w->project, e->service, t, event);
}

int wishes_check_hooks(const struct project *p, const struct service *s, const struct task *t,
		       struct errmsg *msg)
{
	if (!task_is_active(t) || !t->status.run || !t->status.run->hook_error)
		return 0;
	return errmsg_set(msg, ERR_IO, "%s %s", project_key_of(p, s), t->status.run->hook_error);
}

static int fail_with_task(const struct project *p, const struct service *s, const struct task *t,
			  struct errmsg *msg)
{
	const char *name = project_container_name(p, s, t);

	if (t->status.err && start_outcome_is_refused(t))
		return errmsg_set(msg, ERR_IO, "container %s: %s (its node keeps trying)", name,
				  t->status.err);
	if (t->status.err && *t->status.err &&
	    (!task_has_begun(t) || (t->status.causes & CAUSES_OF_WAIT)))
		return errmsg_set(msg, ERR_IO, "container %s: %s", name, t->status.err);
	if (wishes_is_resting(t))
		return errmsg_set(msg, ERR_IO, "container %s exited (%d): see its logs", name,
				  wishes_exit_code(t));
	return errmsg_set(msg, ERR_IO, "container %s is unhealthy: see 'swarmbox health'", name);
}

static int has_failed_as_dependency(const struct condition *c, int must_complete)
{
	if (c->is == SLOT_UNHEALTHY)
		return !must_complete;
	if (c->is == SLOT_RESTARTING)
		return condition_has_failed(c);
	if (c->is == SLOT_VACANT) /* its task may be of an earlier release with the same spec */
		return in_place_is_at_rest(c->task);
	return c->is != SLOT_PREPARED && wishes_is_resting(c->task);
}

/* Returns 1 if a dependency is healthy, or has completed; 0 if it still may, or an error. */
static int check_dependency(const struct project *p, const struct service *s, int must_complete,
			    const struct list *tasks, struct errmsg *msg)
{
	const struct replicated_mode *mode = s->spec.mode.replicated;
	const struct condition *failed = NULL;
	struct conditions all;
	struct arena a;
	int result = 0, may_yet = 0;

	arena_init(&a);
	condition_init(&all, &a, s, tasks->count, 0);
	for (const struct task *t = NULL; project_next_task(tasks, s, &t);)
		if (!s->job_status || !t->job_iteration ||
		    *t->job_iteration >= s->job_status->iteration)
			condition_add(&all, t);
	for (const struct condition *c = all.slots; c < all.slots + all.count; c++) {
		result |= c->is == (must_complete ? SLOT_COMPLETED : SLOT_READY);
		if (has_failed_as_dependency(c, must_complete))
			failed = c;
		else
			may_yet = 1;
	}
	if (!all.count)
		result = mode && mode->replicas && !*mode->replicas;
	if (!result && failed && !may_yet)
		result = errmsg_prefix(msg, fail_with_task(p, s, failed->task, msg),
				       "dependency failed to start");
	arena_done(&a);
	return result;
}

/* Returns 1 if a container without a check has only just been started by this command. */
static int is_unsettled(const struct wishes *w, const struct wish_entry *e,
			const struct list *tasks)
{
	const struct task *last = e ? project_last_task(tasks, e->service) : NULL;

	return last && last->status.run && last->status.run->health == CHECKUP_NONE &&
	       !strings_have(&e->running, last->meta.id) &&
	       w->project->cli->now_ms(w->project->cli) < e->moved_ms + CONDITION_SETTLE_MS;
}

/* Returns an error if the dependency's update has paused before it could replace a task. */
static int check_preparation(const struct project *p, struct arena *a, const struct service *s,
			     struct errmsg *msg)
{
	struct service now;
	const int err = read_service_again(p->cli, a, s, &now, msg);
	const struct update_status *update = err < 0 ? NULL : now.update_status;

	if (!update || update->state != UPDATE_PAUSED || !slice_of(update->unprepared).len)
		return err;
	return errmsg_set(msg, ERR_IO, "dependency failed to start: %s: %s", project_key_of(p, s),
			  update->unprepared);
}

/* As check_dependency, but without an old task, which ends when its successor is prepared: neither
 * its success nor its failure counts. */
static int check_newest_tasks(const struct project *p, const struct service *s, int must_complete,
			      struct errmsg *msg)
{
	struct list tasks;
	struct arena a;

	arena_init(&a);
	int result = project_tasks(p, &a, TASKS_NEWEST, &tasks, msg);

	if (result == 0)
		result = check_dependency(p, s, must_complete, &tasks, msg);
	if (result == 0)
		result = check_preparation(p, &a, s, msg);
	arena_done(&a);
	return result;
}

/* Returns 1 if the entry's conditions hold, as far as the command is about these services. */
static int check_conditions(const struct wishes *w, struct wish_entry *e, const struct list *tasks,
			    struct errmsg *msg)
{
	const struct project *p = w->project;
	const struct wish_entry *all = w->entries.items;

	for (; e->met < e->service->start_after.count; e->met++) {
		struct slice how = slice_of(e->service->start_after.items[e->met]);
		struct slice name = slice_cut(&how, ':');
		const struct member *m = project_find(p, name.data);
		const struct service *s = m && m->is_chosen ? m->stored : NULL;
		const struct wish_entry *other = NULL;

		for (uint32_t i = 0; i < w->entries.count; i++)
			if (slice_is(name, all[i].service->spec.name))
				other = &all[i];
		s = other ? other->service : s;
		if (!s || strings_have(&e->service->start_only, s->spec.name))
			continue;
		if (!other && wishes_is_settled(p, s))
			continue;
		const int holds = m ? check_newest_tasks(p, s, how.len > 0, msg) :
				      check_dependency(p, s, how.len > 0, tasks, msg);

		if (holds > 0 && !how.len && is_unsettled(w, other, tasks))
			return 0;
		if (holds > 0)
			tell_of_wish(w, &(struct wish_entry){ .service = s }, tasks,
				     how.len ? "Exited" : "Healthy");
		if (holds < 0 && project_labels_is_optional(&e->service->spec, s->spec.name))
			cli_printf(p->cli, CLI_ERR, "warning: optional %s\n", msg->text);
		else if (holds <= 0)
			return holds;
	}
	return 1;
}

int wishes_is_hopeless(const struct project *p, const struct service *s, const char *entry,
		       const struct list *tasks, struct errmsg *msg)
{
	const struct member *m = project_find(p, entry);

	if (!m || !m->is_chosen || project_labels_is_optional(&s->spec, m->spec->name))
		return 0;
	for (const struct task *t = NULL; project_next_task(tasks, m->stored, &t);)
		if (strings_have(&s->start_only, m->spec->name) &&
		    (task_has_begun(t) || in_place_is_stopped(t)))
			return 0;
	return check_dependency(p, m->stored, strchr(entry, ':') != NULL, tasks, msg) < 0;
}

static int has_open_forerunner(const struct wishes *w, const struct wish_entry *e)
{
	const struct wish_entry *all = w->entries.items;

	for (uint32_t i = 0; i < w->entries.count; i++)
		if (all[i].state != ENTRY_DONE &&
		    (w->kind == WISH_STOP ? wishes_depends_on(all[i].service, e->service) :
					    wishes_depends_on(e->service, all[i].service)))
			return 1;
	return 0;
}

static int send_entrys_wish(const struct wishes *w, struct wish_entry *e, const struct list *tasks,
			    struct errmsg *msg)
{
	static const char *const events[] = { "Starting", "Stopping", "Restarting" };
	const struct service *s = e->service;
	struct cli *cli = w->project->cli;
	const char *path = cli_path(cli->arena, "/services/%s/%s", s->meta.id, wish_names[w->kind]);
	struct service now;

	for (const struct task *t = NULL; project_next_task(tasks, s, &t);)
		if (w->kind == WISH_START && !wishes_is_resting(t) && !start_outcome_is_refused(t))
			e->running = strings_with(cli->arena, &e->running,
						  arena_str(cli->arena, slice_of(t->meta.id)));
	e->state = ENTRY_SENT;
	e->moved_ms = cli->now_ms(cli);
	e->looked_ms = e->moved_ms;
	tell_of_wish(w, e, tasks, events[w->kind]);
	if (!wishes_apply_to(s))
		return wishes_scale(cli, s, 0, msg);
	if (w->timeout.given)
		path = arena_printf(cli->arena, "%s?t=%lld", path, (long long)w->timeout.value);
	if (w->is_temporary)
		path = arena_printf(cli->arena, "%s%ctemporary=1", path,
				    w->timeout.given ? '&' : '?');
	const struct member *m = project_find(w->project, s->spec.name);
	const int is_deployed = w->kind == WISH_START && m && m->details->is_rerun;

	if ((!is_deployed && cli_send(cli, "POST", path, w->renewal, msg) < 0) ||
	    read_service_again(cli, cli->arena, s, &now, msg) < 0)
		return ERR_IO;
	e->serial = now.wish ? now.wish->serial : 0;
	if (now.job_status) /* it may have begun another run */
		e->service = model_copy(cli->arena, &service_table, &now);
	return 0;
}

static int has_fulfilled_wish(const struct wish_entry *e, const struct task *t)
{
	return t->status.run && t->status.run->fulfilled >= e->serial;
}

static int is_still_stopping(const struct wishes *w, const struct wish_entry *e,
			     const struct task *t)
{
	if (!in_place_is_set(&t->spec))
		return task_occupies_node(t) && t->desired_state != TASK_SHUTDOWN && !e->serial;
	if (!task_is_active(t) || !task_occupies_node(t))
		return 0;
	return !has_fulfilled_wish(e, t) && (t->status.run || (!w->is_final && !t->status.err));
}

/* Returns 1 if the task's error says what it waits for. */
static int is_waiting_for_others(const struct task *t)
{
	return t->status.err &&
	       ((t->status.causes & CAUSES_OF_WAIT) || t->status.state == TASK_PENDING);
}

/* t has yet to carry out the wish. Only its node's state shows that the node cannot. */
static void tell_of_absent_node(const struct wishes *w, struct wish_entry *e, const struct task *t)
{
	struct cli *cli = w->project->cli;
	struct node node;
	struct arena a;

	if (e->has_told_wait || !t->node_id)
		return;
	arena_init(&a);
	const int err = objects_get(cli, &a, cli_path(&a, "/nodes/%s", t->node_id), &node_table,
				    &node, NULL);

	if (err == 0 && node_is_refused(&node)) {
		cli_printf(cli, CLI_ERR, "%s: waiting for node %s: " OLDER_NODE_MESSAGE "\n",
			   e->service->spec.name, node.description.hostname);
		e->has_told_wait = 1;
	} else if (err == 0 && node.status.state != NODE_READY) {
		cli_printf(cli, CLI_ERR, "%s: waiting: %snode %s does not answer\n",
			   e->service->spec.name,
			   node.status.state == NODE_DISCONNECTED ? "the engine of " : "",
			   node.description.hostname);
		e->has_told_wait = 1;
	}
	arena_done(&a);
}

/* Returns 1 if the entry's wish is carried out, 0 if not yet, or an error. */
static int check_sent_wish(const struct wishes *w, struct wish_entry *e, const struct list *tasks,
			   struct errmsg *msg)
{
	const struct service *s = e->service;
	const struct task *last = project_last_task(tasks, s), *stuck = NULL;
	uint64_t now_ms = w->project->cli->now_ms(w->project->cli);
	const int looks_at_nodes = now_ms >= e->looked_ms + NODE_LOOK_MS;
	int is_done = 1;

	if (looks_at_nodes)
		e->looked_ms = now_ms;
	for (const struct task *t = NULL; project_next_task(tasks, s, &t);) {
		if (has_fulfilled_wish(e, t) && wishes_check_hooks(w->project, s, t, msg) < 0)
			return ERR_IO;
		if (w->kind == WISH_STOP) {
			if (!is_still_stopping(w, e, t))
				continue;
			is_done = 0;
			if (looks_at_nodes)
				tell_of_absent_node(w, e, t);
			if (t->status.causes & CAUSE_STOP_HANGS)
				stuck = t;
			continue;
		}
		if (start_outcome_failure(t, e->serial))
			return fail_with_task(w->project, s, t, msg);
		if ((!task_is_active(t) && t != last) ||
		    (has_fulfilled_wish(e, t) && task_has_begun(t)))
			continue;
		is_done = 0;
		if (looks_at_nodes)
			tell_of_absent_node(w, e, t);
		if (t->status.err || wishes_is_resting(t))
			stuck = t;
	}
	if (!stuck || causes_await_timely_stop(stuck->status.causes))
		e->moved_ms = now_ms;
	else if (now_ms >= e->moved_ms + WAITING_STALL_MS ||
		 (stuck->status.err && has_fulfilled_wish(e, stuck)))
		return fail_with_task(w->project, s, stuck, msg);
	if (stuck && is_waiting_for_others(stuck) && !e->has_told_wait) {
		cli_printf(w->project->cli, CLI_ERR, "%s: waiting: %s\n", s->spec.name,
			   stuck->status.err);
		e->has_told_wait = 1;
	}
	return is_done;
}

/* The API shows the task of a node that is down like a task that is about to stop. */
static int is_node_given_up(struct cli *cli, const struct task *t)
{
	struct node node;
	struct arena a;

	arena_init(&a);
	const int err = objects_get(cli, &a, cli_path(&a, "/nodes/%s", t->node_id), &node_table,
				    &node, NULL);
	const int is_down = err == 0 ? node.status.state == NODE_DOWN : err == ERR_NOT_FOUND;

	arena_done(&a);
	return is_down;
}

static int has_job_stopped(struct cli *cli, const struct service *job, const struct list *tasks)
{
	for (const struct task *t = NULL; project_next_task(tasks, job, &t);)
		if (task_occupies_node(t) && !is_node_given_up(cli, t))
			return 0;
	return 1;
}

/* As check_sent_wish. A job has started with the first task of its run. */
static int check_job_wish(const struct wishes *w, struct wish_entry *e, const struct list *tasks,
			  struct errmsg *msg)
{
	const struct service *job = e->service;
	struct cli *cli = w->project->cli;
	const struct task *stuck = NULL;

	if (w->kind == WISH_STOP)
		return has_job_stopped(cli, job, tasks);
	if (settings_of_service(&job->spec).schedule.is_set)
		return 1;
	for (const struct task *t = NULL; project_next_task(tasks, job, &t);) {
		if (!task_is_of_run(job, t))
			continue;
		if (task_has_begun(t))
			return 1;
		if (task_is_dead(t))
			return fail_with_task(w->project, job, t, msg);
		if (t->status.err && !causes_await_timely_stop(t->status.causes))
			stuck = t;
		else
			e->moved_ms = cli->now_ms(cli);
	}
	if (cli->now_ms(cli) < e->moved_ms + WAITING_STALL_MS)
		return 0;
	if (stuck)
		return fail_with_task(w->project, job, stuck, msg);
	return errmsg_set(msg, ERR_IO, "job %s gets no task: see 'swarmbox health'",
			  project_key_of(w->project, job));
}

static int step_with_tasks(struct wishes *w, const struct list *tasks, struct errmsg *msg)
{
	struct wish_entry *all = w->entries.items, *blocked = NULL;
	int is_dry = w->project->is_dry, is_busy = 0, result = 0;

	for (uint32_t i = 0; i < w->entries.count && result >= 0; i++) {
		if (all[i].state != ENTRY_SENT)
			continue;
		if (is_dry)
			result = 1;
		else if (all[i].service->job_status)
			result = check_job_wish(w, &all[i], tasks, msg);
		else
			result = check_sent_wish(w, &all[i], tasks, msg);
		is_busy |= result == 0;
		if (result <= 0)
			continue;
		all[i].state = ENTRY_DONE;
		tell_of_wish(w, &all[i], tasks, w->kind == WISH_STOP ? "Stopped" : "Started");
	}
	for (uint32_t i = 0; i < w->entries.count && result >= 0; i++) {
		if (all[i].state != ENTRY_WAITS)
			continue;
		if (has_open_forerunner(w, &all[i])) {
			blocked = &all[i];
			continue;
		}
		is_busy = 1;
		result = is_dry || w->kind == WISH_STOP ? 1 :
							  check_conditions(w, &all[i], tasks, msg);
		if (result > 0)
			result = send_entrys_wish(w, &all[i], tasks, msg);
	}
	/* Services of different deploys may wait for each other. */
	if (result >= 0 && blocked && !is_busy)
		return send_entrys_wish(w, blocked, tasks, msg);
	return result < 0 ? result : !is_busy;
}

int wishes_step(struct wishes *w, struct errmsg *msg)
{
	struct list tasks;
	struct arena a;
	int result;

	if (!w->entries.count)
		return 1;
	arena_init(&a);
	/* After a deploy, a task of an older spec must not stand for its service. */
	result = project_tasks(w->project, &a,
			       w->project->count && w->kind == WISH_START ? TASKS_SERVING :
									    TASKS_ALL,
			       &tasks, msg);
	if (result == 0)
		result = step_with_tasks(w, &tasks, msg);
	arena_done(&a);
	if (result != 0)
		w->entries.count = 0;
	return result;
}

static int look_at_wishes(void *context, struct arena *unused, struct errmsg *msg)
{
	struct wishes *w = context;
	const int result = wishes_step(w, msg);

	(void)unused;
	if (result == 0 && w->limit_ms &&
	    w->project->cli->now_ms(w->project->cli) >= w->begin_ms + w->limit_ms)
		return errmsg_set(msg, ERR_TIMEOUT, "the services have not started in time");
	return result;
}

int wishes_finish(struct wishes *w, struct errmsg *msg)
{
	const struct waiting loop = { w->project->cli, look_at_wishes, w, .is_eager = 1 };

	w->begin_ms = loop.cli->now_ms(loop.cli);
	const int result = waiting_run(&loop, msg);

	if (result == 0)
		return errmsg_set(msg, ERR_UNAVAILABLE,
				  "interrupted: run the command again to finish it");
	return result < 0 ? result : 0;
}
