/* Implements dependency_order.h. */
#include "applets/stack/compose/project/dependency_order.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/project/state_request.h"
#include <assert.h>
#include <string.h>
#include "applets/lib/model/start_outcome.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/desired_container_limits.h"

/* With these causes, a task's error text describes what the task waits for, and not a failure. */
enum {
	CAUSES_OF_WAIT =
		CAUSE_HOME_AWAITED | CAUSE_HOST_NEEDED | CAUSE_WRITER_AWAITED | CAUSE_STOP_HANGS
};

enum {
	NODE_LOOK_MS = 2000, /* interval for checking the nodes that a request waits for */
	/* how long a stop waits for an absent node, whose engine may restart */
	NODE_RETURN_MS = 30000,
};

enum entry_state {
	ENTRY_WAITS,
	ENTRY_DUE, /* its request is sent in this step */
	ENTRY_SENT,
	ENTRY_DONE,
	ENTRY_FAILED, /* this state and the next occur only with goes_on */
	ENTRY_PASSED_OVER,
};

struct order_entry {
	const struct service *service;
	enum entry_state state;
	/* the failed service because of which it was skipped, or NULL */
	const struct service *obstacle;
	/* the last time at which none of the service's tasks waited for a node or a volume */
	uint64_t moved_ms;
	uint64_t serial; /* serial number of its request, which reaches the tasks a moment later */
	int has_told_wait; /* the user was told that a task waits for its data or a node */
	uint64_t looked_ms; /* when the request was sent, or its nodes were last looked at */
	uint64_t sent_ms; /* when the request was sent */
	/* the command has given up waiting, because a node has not confirmed the stop */
	bool is_unconfirmed;
	uint32_t met; /* number of its dependencies whose condition is met */
	struct strings running; /* ids of the tasks that a start has found running */
};

/* What one step reads from the swarm. Each list is read at most once, and all except `tasks` only
 * if an entry needs them. */
struct order_look {
	const struct project *project;
	struct arena arena;
	struct list tasks, newest; /* struct task */
	struct objects services, nodes;
	bool has_newest, has_services, has_asked_nodes, has_nodes;
};

static void set_entry_state(struct order_entry *e, enum entry_state next)
{
	static const enum entry_state comes_from[] = {
		[ENTRY_DUE] = ENTRY_WAITS,   [ENTRY_PASSED_OVER] = ENTRY_WAITS,
		[ENTRY_SENT] = ENTRY_DUE,    [ENTRY_DONE] = ENTRY_SENT,
		[ENTRY_FAILED] = ENTRY_SENT,
	};

	assert(next != ENTRY_WAITS && e->state == comes_from[next]);
	e->state = next;
}

static int read_newest_tasks(struct order_look *look, struct errmsg *msg)
{
	if (look->has_newest)
		return 0;
	const int err =
		project_tasks(look->project, &look->arena, TASKS_NEWEST, &look->newest, msg);

	look->has_newest = err == 0;
	return err;
}

/* Sets *now to the current state of the service, in look->arena. */
static int find_present_service(struct order_look *look, const struct service *s,
				const struct service **now, struct errmsg *msg)
{
	const struct project *p = look->project;
	const char *path = cli_path(&look->arena, "/services?near=%s", p->name);

	if (!look->has_services &&
	    objects_list(p->cli, &look->arena, path, &service_table, &look->services, msg) < 0)
		return ERR_IO;
	look->has_services = true;
	*now = objects_find(&look->services, s->meta.id);
	if (!*now)
		return errmsg_set(msg, ERR_NOT_FOUND, "service %s not found", s->spec.name);
	return objects_check(&look->services, *now, msg);
}

/* Returns the node's current state. Returns NULL if the node was removed, or if the nodes could not
 * be read; then look->has_nodes is false. */
static const struct node *find_present_node(struct order_look *look, const char *id)
{
	if (!look->has_asked_nodes)
		look->has_nodes = objects_list(look->project->cli, &look->arena, "/nodes",
					       &node_table, &look->nodes, NULL) == 0;
	look->has_asked_nodes = true;
	return objects_find(&look->nodes, id);
}

bool dependency_order_applies_to(const struct service *s)
{
	return s->job_status || in_place_is_set(&s->spec.task_template);
}

void dependency_order_add(struct dependency_order *order, const struct service *s)
{
	struct list *all = &order->entries;

	all->items = arena_grow(order->project->cli->arena, all->items, all->count,
				sizeof(struct order_entry));
	*LIST_AT(all, struct order_entry, all->count++) = (struct order_entry){ .service = s };
}

bool dependency_order_is_open(const struct dependency_order *order, const struct service *s)
{
	const struct order_entry *all = order->entries.items;

	for (uint32_t i = 0; i < order->entries.count; i++)
		if (strcmp(all[i].service->meta.id, s->meta.id) == 0)
			return all[i].state != ENTRY_DONE;
	return false;
}

/* Returns true if t only waits to replace a container that may still run, and that users know by
 * the same name. */
static bool stands_for_unstopped(const struct list *tasks, const struct service *s,
				 const struct task *t)
{
	if (task_occupies_node(t))
		return false;
	for (const struct task *other = nullptr; project_next_task(tasks, s, &other);)
		if (condition_shares_slot(t, other) && project_may_still_run(other))
			return true;
	return false;
}

static void tell_of_entry(const struct dependency_order *order, const struct order_entry *e,
			  const struct list *tasks, const char *event)
{
	for (const struct task *t = NULL;
	     project_next_current(tasks, e->service, &t) && !order->is_silent;) {
		if (order->kind == DESIRED_STOP && stands_for_unstopped(tasks, e->service, t))
			continue;
		if (task_is_active(t) && !strings_have(&e->running, t->meta.id))
			project_tell_task(order->project, e->service, t, event);
	}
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
	if (project_is_resting(t))
		return errmsg_set(msg, ERR_IO, "container %s exited (%d): see its logs", name,
				  project_exit_code(t));
	return errmsg_set(msg, ERR_IO, "container %s is unhealthy: see 'swarmbox health'", name);
}

static bool has_failed_as_dependency(const struct condition *c, int must_complete)
{
	if (c->is == SLOT_UNHEALTHY)
		return !must_complete;
	if (c->is == SLOT_RESTARTING)
		return condition_has_failed(c);
	/* The replica has no current task. Its last task may belong to an earlier release with the
	 * same spec, so it counts as failed only if it stays stopped in place. */
	if (c->is == SLOT_VACANT)
		return in_place_is_at_rest(c->task);
	return c->is != SLOT_PREPARED && project_is_resting(c->task);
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

/* Returns true if this command has only just started a container that has no health check. */
static bool is_unsettled(const struct dependency_order *order, const struct order_entry *e,
			 const struct list *tasks)
{
	const struct task *last = e ? project_last_task(tasks, e->service) : NULL;

	return last && last->status.run && last->status.run->health == HEALTH_STATUS_NONE &&
	       !strings_have(&e->running, last->meta.id) &&
	       order->project->cli->now_ms(order->project->cli) < e->moved_ms + CONDITION_SETTLE_MS;
}

/* Returns an error if the dependency's update has paused before it could replace a task. */
static int check_preparation(struct order_look *look, const struct service *s, struct errmsg *msg)
{
	const struct service *now = NULL;
	const int err = find_present_service(look, s, &now, msg);
	const struct update_status *update = err < 0 ? NULL : now->update_status;

	if (!update || update->state != UPDATE_PAUSED || !slice_of(update->unprepared).len)
		return err;
	return errmsg_set(msg, ERR_IO, "dependency failed to start: %s: %s",
			  project_key_of(look->project, s), update->unprepared);
}

/* Like check_dependency, but ignores an old task that ends once its replacement is prepared:
 * neither its success nor its failure matters. */
static int check_newest_tasks(struct order_look *look, const struct service *s, int must_complete,
			      struct errmsg *msg)
{
	int result = read_newest_tasks(look, msg);

	if (result == 0)
		result = check_dependency(look->project, s, must_complete, &look->newest, msg);
	return result == 0 ? check_preparation(look, s, msg) : result;
}

static bool has_entry_failed(const struct order_entry *e)
{
	return e->state == ENTRY_FAILED || e->state == ENTRY_PASSED_OVER;
}

static void put_off_failure(struct dependency_order *order, const struct errmsg *msg)
{
	struct arena *a = order->project->cli->arena;

	if (!strings_have(&order->failures, msg->text))
		order->failures =
			strings_with(a, &order->failures, arena_str(a, slice_of(msg->text)));
}

/* Returns true if s gets its request even though a service that goes first has failed. A stop
 * always continues: the user may be about to switch the host off. Under Compose, only `restart:
 * true` makes a restart depend on another. */
static bool can_do_without(const struct dependency_order *order, const struct service *s,
			   const struct service *forerunner)
{
	if (order->kind == DESIRED_STOP)
		return true;
	if (project_labels_is_optional(&s->spec, forerunner->spec.name))
		return true;
	return order->kind == DESIRED_RESTART && !project_restarts_with(s, forerunner);
}

/* One item of a service's depends_on. */
struct dependency {
	const struct service *service; /* NULL if the command does not wait for it */
	/* the dependency's own start or stop in this command, or NULL */
	const struct order_entry *entry;
	bool is_declared; /* the files have it, so a deploy may be replacing its tasks */
	bool must_complete; /* otherwise it must be healthy */
};

/* Looks up one dependency of e's service. `item` is from the service's start_after list: "NAME" or
 * "NAME:completed". */
static struct dependency find_dependency(const struct dependency_order *order,
					 const struct order_entry *e, const char *item)
{
	const struct order_entry *all = order->entries.items;
	struct slice how = slice_of(item);
	const struct slice name = slice_cut(&how, ':');
	const struct declared_service *d = project_find(order->project, item);
	struct dependency on = { .is_declared = d != nullptr, .must_complete = how.len > 0 };

	for (uint32_t i = 0; i < order->entries.count; i++)
		if (slice_is(name, all[i].service->spec.name))
			on.entry = &all[i];
	/* Wait only for services that the command applies to. */
	if (on.entry)
		on.service = on.entry->service;
	else if (d && d->is_chosen)
		on.service = d->stored;
	if (!on.service)
		return on;
	/* For service_started, the order of the requests is enough. */
	if (strings_have(&e->service->start_only, on.service->spec.name))
		return (struct dependency){};
	/* Do not wait for a service whose failure is reported, or that a rollback has marked
	 * done. */
	if (on.entry ? has_entry_failed(on.entry) : project_is_settled(order->project, on.service))
		return (struct dependency){};
	return on;
}

/* Returns 1 if this dependency no longer holds back e's service, 0 if the service must still wait,
 * or an error. */
static int check_condition(struct dependency_order *order, const struct order_entry *e,
			   const struct dependency *on, struct order_look *look, struct errmsg *msg)
{
	const struct project *p = order->project;
	const int holds =
		on->is_declared ?
			check_newest_tasks(look, on->service, on->must_complete, msg) :
			check_dependency(p, on->service, on->must_complete, &look->tasks, msg);

	if (holds == 0)
		return 0;
	if (holds > 0) {
		if (!on->must_complete && is_unsettled(order, on->entry, &look->tasks))
			return 0;
		tell_of_entry(order, &(struct order_entry){ .service = on->service }, &look->tasks,
			      on->must_complete ? "Exited" : "Healthy");
		return 1;
	}
	/* The dependency has failed. */
	if (project_labels_is_optional(&e->service->spec, on->service->spec.name)) {
		cli_printf(p->cli, CLI_ERR, "warning: optional %s\n", msg->text);
		return 1;
	}
	if (order->goes_on && can_do_without(order, e->service, on->service)) {
		put_off_failure(order, msg);
		return 1;
	}
	return holds;
}

/* Returns 1 if no dependency holds back e's service, 0 if the service must still wait, or an
 * error. */
static int check_conditions(struct dependency_order *order, struct order_entry *e,
			    struct order_look *look, struct errmsg *msg)
{
	for (; e->met < e->service->start_after.count; e->met++) {
		const struct dependency on =
			find_dependency(order, e, e->service->start_after.items[e->met]);
		const int result = on.service ? check_condition(order, e, &on, look, msg) : 1;

		if (result <= 0)
			return result;
	}
	return 1;
}

bool dependency_order_is_hopeless(const struct project *p, const struct service *s,
				  const char *entry, const struct list *tasks, struct errmsg *msg)
{
	const struct declared_service *d = project_find(p, entry);

	if (!d || !d->is_chosen || project_labels_is_optional(&s->spec, d->spec->name))
		return false;
	for (const struct task *t = NULL; project_next_task(tasks, d->stored, &t);)
		if (strings_have(&s->start_only, d->spec->name) &&
		    (task_has_begun(t) || in_place_is_stopped(t)))
			return false;
	return check_dependency(p, d->stored, strchr(entry, ':') != NULL, tasks, msg) < 0;
}

static bool is_forerunner(const struct dependency_order *order, const struct order_entry *first,
			  const struct order_entry *second)
{
	return order->kind == DESIRED_STOP ? project_depends_on(first->service, second->service) :
					     project_depends_on(second->service, first->service);
}

/* Returns a service that must be started or stopped before e's, and that is not done yet or has
 * failed; or NULL. */
static const struct order_entry *find_open_forerunner(const struct dependency_order *order,
						      const struct order_entry *e)
{
	const struct order_entry *all = order->entries.items;

	for (const struct order_entry *o = all; o < all + order->entries.count; o++) {
		if (o->state == ENTRY_DONE || !is_forerunner(order, o, e))
			continue;
		if (!has_entry_failed(o) || !can_do_without(order, e->service, o->service))
			return o;
	}
	return NULL;
}

/* ---- sending ---- */

static void make_entry_due(const struct dependency_order *order, struct order_entry *e,
			   const struct list *tasks)
{
	static const char *const events[] = { "Starting", "Stopping", "Restarting" };
	struct cli *cli = order->project->cli;

	for (const struct task *t = NULL; project_next_task(tasks, e->service, &t);)
		if (order->kind == DESIRED_START && !project_is_resting(t) &&
		    !start_outcome_is_refused(t))
			e->running = strings_with(cli->arena, &e->running, t->meta.id);
	set_entry_state(e, ENTRY_DUE);
	e->moved_ms = cli->now_ms(cli);
	e->looked_ms = e->sent_ms = e->moved_ms;
	tell_of_entry(order, e, tasks, events[order->kind]);
}

/* Returns true if the deploy has already requested the start, as it does for a one-off service that
 * runs again. */
static bool is_start_deployed(const struct dependency_order *order, const struct service *s)
{
	const struct declared_service *d =
		order->kind == DESIRED_START ? project_find(order->project, s->spec.name) : NULL;

	return d && d->details->is_rerun;
}

static int note_sent_entry(struct order_entry *e, struct order_look *look, struct errmsg *msg)
{
	const struct service *now;

	set_entry_state(e, ENTRY_SENT);
	if (!dependency_order_applies_to(e->service))
		return 0;
	if (find_present_service(look, e->service, &now, msg) < 0)
		return ERR_IO;
	e->serial = now->wish ? now->wish->serial : 0;
	/* keep the job's new state, since the request may have begun another run */
	if (now->job_status)
		e->service = model_copy(look->project->cli->arena, &service_table, now);
	return 0;
}

static int send_due_entries(struct dependency_order *order, struct order_look *look,
			    struct errmsg *msg)
{
	struct order_entry *const all = order->entries.items, *const end =
								      all + order->entries.count;
	struct strings ids = {
		(const char **)arena_array(&look->arena, order->entries.count, sizeof(char *)), 0
	};

	for (const struct order_entry *e = all; e < end; e++) {
		if (e->state != ENTRY_DUE)
			continue;
		if (!dependency_order_applies_to(e->service) &&
		    project_scale(order->project->cli, e->service, 0, false, msg) < 0)
			return ERR_IO;
		if (dependency_order_applies_to(e->service) &&
		    !is_start_deployed(order, e->service))
			ids.items[ids.count++] = e->service->meta.id;
	}
	const struct state_request request = { order->project->cli, order->kind, order->timeout,
					       order->is_temporary, order->renewed };

	if (state_request_send(&request, ids, msg) < 0)
		return ERR_IO;
	look->has_services = false;
	for (struct order_entry *e = all; e < end; e++)
		if (e->state == ENTRY_DUE && note_sent_entry(e, look, msg) < 0)
			return ERR_IO;
	return 0;
}

/* ---- waiting ---- */

static bool has_carried_out(const struct order_entry *e, const struct task *t)
{
	return t->status.run && t->status.run->fulfilled >= e->serial;
}

static bool is_still_stopping(const struct dependency_order *order, const struct order_entry *e,
			      const struct task *t)
{
	if (!in_place_is_set(&t->spec))
		return task_occupies_node(t) && t->desired_state != TASK_SHUTDOWN && !e->serial;
	if (!task_is_active(t) || !task_occupies_node(t))
		return false;
	return !has_carried_out(e, t) && (t->status.run || (!order->is_final && !t->status.err));
}

/* Returns true if the task's error says what it waits for. */
static bool is_waiting_for_others(const struct task *t)
{
	return t->status.err &&
	       ((t->status.causes & CAUSES_OF_WAIT) || t->status.state == TASK_PENDING);
}

/* Prints once that the node of t is unavailable, if it is. t has not carried out the request yet,
 * and only the node's state shows why. */
static void tell_of_absent_node(struct order_look *look, struct order_entry *e,
				const struct task *t)
{
	struct cli *cli = look->project->cli;
	const struct node *n =
		e->has_told_wait || !t->node_id ? NULL : find_present_node(look, t->node_id);

	if (n && node_is_refused(n)) {
		cli_printf(cli, CLI_ERR, "%s: waiting for node %s: " OLDER_NODE_MESSAGE "\n",
			   e->service->spec.name, n->description.hostname);
		e->has_told_wait = 1;
	} else if (n && n->status.state != NODE_READY) {
		cli_printf(cli, CLI_ERR, "%s: waiting: %snode %s does not answer\n",
			   e->service->spec.name,
			   n->status.state == NODE_DISCONNECTED ? "the engine of " : "",
			   n->description.hostname);
		e->has_told_wait = 1;
	}
}

/* Returns the task's node if that cannot carry out a request now, else NULL. */
static const struct node *find_absent_node(struct order_look *look, const struct task *t)
{
	const struct node *n = t->node_id ? find_present_node(look, t->node_id) : NULL;

	if (!n || n->status.state == NODE_DOWN || n->status.state == NODE_DISCONNECTED)
		return n;
	return node_is_refused(n) ? n : NULL;
}

/* Reports that task t has not started or stopped because its node n does not answer. Returns
 * ERR_UNAVAILABLE. */
static int fail_with_node(const struct dependency_order *order, const struct service *s,
			  const struct task *t, const struct node *n, struct errmsg *msg)
{
	const bool is_stop = order->kind == DESIRED_STOP;

	return errmsg_set(msg, ERR_UNAVAILABLE,
			  "%s %s, as %sits node %s does not answer. It %s when the node is back; "
			  "see 'swarmbox health'",
			  project_container_name(order->project, s, t),
			  is_stop ? "may still run" : "has not started",
			  n->status.state == NODE_DISCONNECTED ? "the engine of " : "",
			  n->description.hostname, is_stop ? "stops" : "starts");
}

/* Returns the node of t, which has not stopped yet, if that node is absent and the stop has waited
 * long enough for it. Otherwise returns NULL. */
static const struct node *find_hopeless_node(struct order_look *look, const struct order_entry *e,
					     const struct task *t)
{
	struct cli *cli = look->project->cli;

	return cli->now_ms(cli) >= e->sent_ms + NODE_RETURN_MS ? find_absent_node(look, t) : NULL;
}

/* Gives up waiting for a service to stop, because its last task t is on a node that does not
 * answer. Returns 1 if the service is removed next, else an error. */
static int give_up_stop(const struct dependency_order *order, struct order_entry *e,
			struct order_look *look, const struct task *t, struct errmsg *msg)
{
	e->is_unconfirmed = true;
	return order->precedes_removal ?
		       1 :
		       fail_with_node(order, e->service, t, find_absent_node(look, t), msg);
}

/* How far a task is with the stop, start or restart that was sent. */
enum task_progress { PROGRESS_DONE, PROGRESS_UNDER_WAY, PROGRESS_STUCK, PROGRESS_FAILED };

static enum task_progress find_stop_progress(const struct dependency_order *order,
					     const struct order_entry *e, const struct task *t)
{
	if (!is_still_stopping(order, e, t))
		return PROGRESS_DONE;
	return t->status.causes & CAUSE_STOP_HANGS ? PROGRESS_STUCK : PROGRESS_UNDER_WAY;
}

/* Returns how far t has come with a start. `last` is the newest of the service's current tasks. */
static enum task_progress find_start_progress(const struct order_entry *e, const struct task *t,
					      const struct task *last)
{
	if (start_outcome_failure(t, e->serial))
		return PROGRESS_FAILED;
	/* An ended task matters only until it has a replacement. */
	if (!task_is_active(t) && t != last)
		return PROGRESS_DONE;
	if (has_carried_out(e, t) && task_has_begun(t))
		return PROGRESS_DONE;
	return t->status.err || project_is_resting(t) ? PROGRESS_STUCK : PROGRESS_UNDER_WAY;
}

/* Gives up on a stuck task, or prints once what it waits for. `stuck` is NULL if there is none. */
static int check_stuck_task(const struct dependency_order *order, struct order_entry *e,
			    struct order_look *look, const struct task *stuck, struct errmsg *msg)
{
	const uint64_t now_ms = order->project->cli->now_ms(order->project->cli);

	/* Waiting for another container to stop does not count as being stuck: its grace period may
	 * be long, but it ends. */
	if (!stuck || causes_await_timely_stop(stuck->status.causes)) {
		e->moved_ms = now_ms;
	} else if (now_ms >= e->moved_ms + WAITING_STALL_MS ||
		   (stuck->status.err && has_carried_out(e, stuck))) {
		const struct node *absent =
			task_is_active(stuck) ? find_absent_node(look, stuck) : NULL;

		return absent ? fail_with_node(order, e->service, stuck, absent, msg) :
				fail_with_task(order->project, e->service, stuck, msg);
	}
	if (stuck && is_waiting_for_others(stuck) && !e->has_told_wait) {
		cli_printf(order->project->cli, CLI_ERR, "%s: waiting: %s\n", e->service->spec.name,
			   stuck->status.err);
		e->has_told_wait = 1;
	}
	return 0;
}

/* Returns 1 if all tasks of e's service have carried out the stop, start or restart that was sent,
 * 0 if not yet, or an error. */
static int check_sent_entry(const struct dependency_order *order, struct order_entry *e,
			    struct order_look *look, struct errmsg *msg)
{
	const struct service *s = e->service;
	const struct task *last = project_last_task(&look->tasks, s), *stuck = nullptr;
	const uint64_t now_ms = order->project->cli->now_ms(order->project->cli);
	const bool looks_at_nodes = now_ms >= e->looked_ms + NODE_LOOK_MS;
	const struct task *cut_off = nullptr; /* it cannot stop, because its node is absent */
	int is_done = 1;

	if (looks_at_nodes)
		e->looked_ms = now_ms;
	for (const struct task *t = nullptr; project_next_task(&look->tasks, s, &t);) {
		if (has_carried_out(e, t) && project_check_hooks(order->project, s, t, msg) < 0)
			return ERR_IO;
		const enum task_progress progress = order->kind == DESIRED_STOP ?
							    find_stop_progress(order, e, t) :
							    find_start_progress(e, t, last);

		switch (progress) {
		case PROGRESS_DONE:
			continue;
		case PROGRESS_FAILED:
			return fail_with_task(order->project, s, t, msg);
		case PROGRESS_STUCK:
			stuck = t;
			break;
		case PROGRESS_UNDER_WAY:
			break;
		}
		if (looks_at_nodes)
			tell_of_absent_node(look, e, t);
		if (looks_at_nodes && order->kind == DESIRED_STOP && find_hopeless_node(look, e, t))
			cut_off = t;
		else
			is_done = 0;
	}
	if (is_done && cut_off)
		return give_up_stop(order, e, look, cut_off, msg);
	const int err = check_stuck_task(order, e, look, stuck, msg);

	return err < 0 ? err : is_done;
}

/* Returns true if the task's node is down or removed. In the API, such a task looks like a task
 * that is about to stop. */
static bool is_node_given_up(struct order_look *look, const struct task *t)
{
	const struct node *n = find_present_node(look, t->node_id);

	return n ? n->status.state == NODE_DOWN : look->has_nodes;
}

/* Like check_sent_entry, for the stop of a job. */
static int check_job_stop(const struct dependency_order *order, struct order_entry *e,
			  struct order_look *look, struct errmsg *msg)
{
	const struct task *cut_off = NULL;

	for (const struct task *t = NULL; project_next_task(&look->tasks, e->service, &t);) {
		if (!task_occupies_node(t) || is_node_given_up(look, t))
			continue;
		if (!find_hopeless_node(look, e, t))
			return 0;
		cut_off = t;
	}
	return cut_off ? give_up_stop(order, e, look, cut_off, msg) : 1;
}

/* Like check_sent_entry, for a job. A job has started once the first task of its run has. */
static int check_job_entry(const struct dependency_order *order, struct order_entry *e,
			   struct order_look *look, struct errmsg *msg)
{
	const struct service *job = e->service;
	struct cli *cli = order->project->cli;
	const struct task *stuck = NULL;

	if (order->kind == DESIRED_STOP)
		return check_job_stop(order, e, look, msg);
	if (settings_of_service(&job->spec).schedule.is_set)
		return 1;
	for (const struct task *t = NULL; project_next_task(&look->tasks, job, &t);) {
		if (!task_is_of_run(job, t))
			continue;
		if (task_has_begun(t))
			return 1;
		if (task_is_dead(t))
			return fail_with_task(order->project, job, t, msg);
		if (t->status.err && !causes_await_timely_stop(t->status.causes))
			stuck = t;
		else
			e->moved_ms = cli->now_ms(cli);
	}
	if (cli->now_ms(cli) < e->moved_ms + WAITING_STALL_MS)
		return 0;
	if (stuck)
		return fail_with_task(order->project, job, stuck, msg);
	return errmsg_set(msg, ERR_IO, "job %s gets no task: see 'swarmbox health'",
			  project_key_of(order->project, job));
}

/* Checks the progress of each service whose stop, start or restart was sent. Returns 1 if one is
 * not done yet, else 0 or an error. */
static int review_sent_entries(struct dependency_order *order, struct order_look *look,
			       struct errmsg *msg)
{
	struct order_entry *const all = order->entries.items;
	int is_busy = 0;

	for (struct order_entry *e = all; e < all + order->entries.count; e++) {
		int result = 1;

		if (e->state != ENTRY_SENT)
			continue;
		if (!order->project->is_dry)
			result = e->service->job_status ? check_job_entry(order, e, look, msg) :
							  check_sent_entry(order, e, look, msg);
		if (result < 0 && !order->goes_on)
			return result;
		if (result < 0) {
			set_entry_state(e, ENTRY_FAILED);
			put_off_failure(order, msg);
		} else if (result > 0) {
			set_entry_state(e, ENTRY_DONE);
			if (!e->is_unconfirmed)
				tell_of_entry(order, e, &look->tasks,
					      order->kind == DESIRED_STOP ? "Stopped" : "Started");
		}
		is_busy |= result == 0;
	}
	return is_busy;
}

/* Marks the services that no longer wait for another as due, so that their requests are sent in
 * this step. is_busy is true if an earlier request is not done yet. Returns 1 if the command needs
 * another step, else 0 or an error. */
static int review_waiting_entries(struct dependency_order *order, struct order_look *look,
				  bool is_busy, struct errmsg *msg)
{
	struct order_entry *const all = order->entries.items, *blocked = NULL;

	for (struct order_entry *e = all; e < all + order->entries.count; e++) {
		if (e->state != ENTRY_WAITS)
			continue;
		const struct order_entry *forerunner = find_open_forerunner(order, e);

		if (forerunner && !has_entry_failed(forerunner)) {
			blocked = e;
			continue;
		}
		is_busy = true;
		if (forerunner) {
			set_entry_state(e, ENTRY_PASSED_OVER);
			e->obstacle = forerunner->service;
			continue;
		}
		const bool has_conditions = !order->project->is_dry && order->kind != DESIRED_STOP;
		const int result = has_conditions ? check_conditions(order, e, look, msg) : 1;

		if (result < 0 && !order->goes_on)
			return result;
		if (result < 0) {
			set_entry_state(e, ENTRY_PASSED_OVER);
			put_off_failure(order, msg);
		} else if (result > 0) {
			make_entry_due(order, e, &look->tasks);
		}
	}
	/* If services wait for each other, which can happen when they come from different deploys,
	 * let one of them go first. */
	if (blocked && !is_busy)
		make_entry_due(order, blocked, &look->tasks);
	return is_busy || blocked;
}

static int step_with_tasks(struct dependency_order *order, struct order_look *look,
			   struct errmsg *msg)
{
	int result = review_sent_entries(order, look, msg);

	if (result >= 0)
		result = review_waiting_entries(order, look, result > 0, msg);
	/* Send the requests that are due even if a dependency of another service has failed. */
	const int err = send_due_entries(order, look, result < 0 ? &(struct errmsg){ "" } : msg);

	if (result < 0 || err < 0)
		return result < 0 ? result : err;
	return !result;
}

/* Prints the services whose request was never sent, and empties the list. */
static void end_order(struct dependency_order *order)
{
	static const char *const participles[] = { "started", "stopped", "restarted" };
	const struct order_entry *all = order->entries.items;
	const struct project *p = order->project;

	for (uint32_t i = 0; i < order->entries.count && order->goes_on; i++) {
		const struct order_entry *e = &all[i];

		if (e->state != ENTRY_WAITS && e->state != ENTRY_PASSED_OVER)
			continue;
		cli_printf(p->cli, CLI_ERR, "warning: %s was not %s", project_key_of(p, e->service),
			   participles[order->kind]);
		if (e->obstacle)
			cli_printf(p->cli, CLI_ERR, ", because %s must be %s first",
				   project_key_of(p, e->obstacle), participles[order->kind]);
		cli_printf(p->cli, CLI_ERR, "\n");
	}
	order->entries.count = 0;
}

int dependency_order_step(struct dependency_order *order, struct errmsg *msg)
{
	struct order_look look = { .project = order->project };

	if (!order->entries.count)
		return 1;
	/* When starting after a deploy, ignore tasks with an older spec: they say nothing about the
	 * new version. */
	const enum project_which which =
		order->project->count && order->kind == DESIRED_START ? TASKS_SERVING : TASKS_ALL;

	/* With a single service and no deploy, read only that service's tasks. Only after a deploy
	 * may it depend on a service outside the list. */
	const struct order_entry *first = order->entries.items;
	const struct service *only =
		order->entries.count == 1 && !order->project->count ? first->service : NULL;

	arena_init(&look.arena);
	int result = project_tasks_of(order->project, only, &look.arena, which, &look.tasks, msg);

	if (result == 0)
		result = step_with_tasks(order, &look, msg);
	arena_done(&look.arena);
	if (result != 0)
		end_order(order);
	return result;
}

static int look_at_order(void *context, struct arena *unused, struct errmsg *msg)
{
	struct dependency_order *order = context;
	const int result = dependency_order_step(order, msg);

	(void)unused;
	if (result == 0 && order->limit_ms &&
	    order->project->cli->now_ms(order->project->cli) >= order->begin_ms + order->limit_ms)
		return errmsg_set(msg, ERR_TIMEOUT, "the services have not started in time");
	return result;
}

int dependency_order_finish(struct dependency_order *order, struct errmsg *msg)
{
	const struct waiting_loop loop = { order->project->cli, look_at_order, order, .is_eager = 1,
					   .task_count = order->kind == DESIRED_STOP ?
								 order->entries.count :
								 0 };

	order->begin_ms = loop.cli->now_ms(loop.cli);
	const int result = waiting_run(&loop, msg);

	if (order->goes_on) /* print the skipped services after Ctrl-C or the time limit, too */
		end_order(order);
	for (uint32_t i = 0; i < order->failures.count; i++) {
		if (result > 0 && i + 1 == order->failures.count)
			return errmsg_set(msg, ERR_IO, "%s", order->failures.items[i]);
		/* a final error is returned below */
		(void)cli_fail(loop.cli, "%s", order->failures.items[i]);
	}
	if (result == 0)
		return errmsg_set(msg, ERR_UNAVAILABLE,
				  "interrupted: run the command again to finish it");
	return result < 0 ? result : 0;
}
