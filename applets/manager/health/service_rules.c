/* Implements service_rules.h. */
#include "applets/manager/health/service_rules.h"
#include "applets/manager/api/autonomous.h"
#include "applets/manager/api/services/job_outcome.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/history/rollback_plan.h"
#include "applets/manager/health/crashes.h"
#include "applets/manager/health/degraded.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/orchestrate/replace.h"
#include "applets/manager/pass/finished_replicas.h"
#include "applets/manager/pass/predecessors.h"
#include "applets/manager/pass/settled_one_off.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/mounts/eviction.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/payload.h"
#include "applets/manager/state/sealed.h"

enum { ROLLBACK_S = 3600 }; /* how long a failed update remains a problem */
/* how long a container that an updater has recreated remains a problem; most updaters run each
 * night */
enum { TWIN_S = 24 * 3600 };

enum ailment {
	AIL_LOOP,
	AIL_UNHEALTHY,
	AIL_PAUSED,
	AIL_STARTING,
	AIL_REFUSING,
	AIL_UNHEARD,
	AIL_NONE,
};

/* A service, and the facts gathered from its tasks. Times are the swarm's, and 0 if no task
 * applies. */
struct evidence {
	const struct volume_rules *out;
	struct api *api;
	const struct service *service;
	const char *name;
	struct pass look; /* a read-only view of the state */
	struct settings settings;
	struct service_counts n;
	const struct task *first[AIL_NONE];
	uint64_t ailing[AIL_NONE];
	uint64_t explained; /* missing replicas that a task's problem or a volume accounts for */
	const struct task *preparing; /* any task in TASK_PREPARING, or NULL */
	const char *awaited; /* what a preparing task waits for according to its node, or NULL */
	const struct node *absent; /* an autonomous node that a task waits for, or NULL */
	int is_serving; /* a task works, and is in no quick crash loop */
	int is_long_unheard; /* a task has been unreported for longer than alert-after */
	int is_long_refusing; /* a task has refused connections for longer than alert-after */
	int has_failed_container; /* a container of the current spec has failed */
	int may_listen; /* some task is not known to refuse connections */
	/* since when a task has waited for a node, or a job's task for its start */
	int64_t waiting_ns;
	int64_t advanced_ns; /* the last start of a task of the current spec */
	int64_t changed_ns; /* the last change of a task */
	const char *error; /* the newest error of a task, or NULL */
	int64_t error_ns;
};

/* Returns the project that `compose` has made the service for, or NULL. */
static const char *find_compose_project(const struct service *s)
{
	return labels_get(&s->spec.labels, PERSISTENT_COMPOSE_LABEL) ? revisions_stack_of(s) : NULL;
}

/* Returns the command of `compose` for this service, which works in any folder; or NULL. */
static const char *word_compose_command(const struct evidence *e, const char *verb)
{
	const char *project = find_compose_project(e->service);
	const char *key = labels_get(&e->service->spec.labels, PROJECT_SERVICE_LABEL);

	if (!project || !key)
		return NULL;
	return arena_printf(e->look.arena, "swarmbox compose -p %s %s %s", project, verb, key);
}

static const char *advise_logs(const struct evidence *e)
{
	const char *command = word_compose_command(e, "logs");

	if (command)
		return arena_printf(e->look.arena, "See '%s'", command);
	return arena_printf(e->look.arena, "See 'swarmbox service logs %s'", e->name);
}

static const char *advise_placement(const struct evidence *e)
{
	return arena_printf(e->look.arena,
			    "See 'swarmbox service inspect --pretty %s' and 'swarmbox node ls'",
			    e->name);
}

static const char *advise_unpause(const struct evidence *e, const struct task *t)
{
	const char *command = word_compose_command(e, "unpause");
	const struct container_status *c = t->status.container_status;

	if (command)
		return arena_printf(e->look.arena, "Run '%s'", command);
	return arena_printf(e->look.arena, "Run 'docker unpause %.12s' there",
			    c && c->container_id ? c->container_id : "CONTAINER");
}

/* Reports a problem as "text: reason. step". reason may be NULL; step says what the user can do. */
static void tell_with_step(const struct evidence *e, enum severity severity, enum health_rule rule,
			   const char *text, const char *reason, const char *step)
{
	if (reason && *reason)
		text = arena_printf(e->look.arena, "%s: %.300s", text, reason);
	e->out->found(e->out->context, severity, rule,
		      arena_printf(e->look.arena, "%s. %s", text, step));
}

/* Reports a problem, with a next step that depends on how far the tasks have come: there are logs
 * only once a container exists. */
static void tell_finding(const struct evidence *e, enum severity severity, enum health_rule rule,
			 const char *text, const char *reason)
{
	const char *step =
		arena_printf(e->look.arena, "See 'swarmbox service ps --no-trunc %s'", e->name);

	if (e->waiting_ns)
		step = advise_placement(e);
	else if (e->has_failed_container)
		step = advise_logs(e);
	tell_with_step(e, severity, rule, text, reason, step);
}

static bool is_overdue_since(const struct evidence *e, int64_t since_ns)
{
	return e->look.wall_ns - since_ns >= e->settings.alert_after_ns;
}

static int64_t later_time(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

/* ---- the tasks ---- */

/* Returns true if the task's node has not confirmed the task's stored status, which may therefore
 * be outdated, as after a power cut. */
static bool is_task_unheard(const struct evidence *e, const struct task *t)
{
	const struct node *n = state_node(e->look.state, t->node_id);

	if (!n || !e->look.sessions || !t->status.container_status)
		return false;
	return n->status.state != NODE_READY ||
	       !assignments_is_described(e->look.sessions, t->node_id) ||
	       !assignments_is_confirmed(e->look.sessions, t);
}

static enum ailment ailment_of(const struct evidence *e, const struct task *t)
{
	const enum condition_kind is = condition_of_task(t);

	if (is == SLOT_READY && is_task_unheard(e, t))
		return AIL_UNHEARD;
	if (is == SLOT_READY)
		return condition_of_port(t) == REFUSAL_NONE ? AIL_NONE : AIL_REFUSING;
	if (is == SLOT_WAITING || !container_state_is_up(t))
		return AIL_NONE;
	return is == SLOT_PAUSED ? AIL_PAUSED : is == SLOT_UNHEALTHY ? AIL_UNHEALTHY : AIL_STARTING;
}

/* Returns true if the task has refused connections for too long. The state stores only the time of
 * the last report, so an overdue port counts from the task's start. Otherwise its report would turn
 * a warning back into a notice. */
static bool is_refusal_late(const struct evidence *e, const struct task *t)
{
	return is_overdue_since(e, condition_of_port(t) == REFUSAL_OVERDUE ? t->running_at :
									     t->meta.updated_at);
}

/* Records what is wrong with the task t. c is the condition of the replica that t belongs to. */
static void note_ailment(struct evidence *e, const struct condition *c, const struct task *t)
{
	const enum crash_loop loop =
		crashes_find_loop(&e->api->monitor->crashes, t, e->look.wall_ns);
	const enum ailment ailment = loop ? AIL_LOOP : ailment_of(e, t);

	e->is_serving |= loop ? loop == LOOP_SLOW : condition_of_task(t) == SLOT_READY;
	e->may_listen |= condition_of_port(t) == REFUSAL_NONE;
	e->is_long_refusing |= ailment == AIL_REFUSING && is_refusal_late(e, t);
	if (ailment == AIL_NONE)
		return;
	const int64_t *absent_ns = map_get(&e->api->monitor->absences, slice_of(t->node_id));
	const struct node *n = state_node(e->look.state, t->node_id);

	/* A node that is not ready may keep its session, and still report nothing. */
	if (n && n->status.state != NODE_READY && (!absent_ns || n->meta.updated_at < *absent_ns))
		absent_ns = &n->meta.updated_at;
	e->is_long_unheard |=
		ailment == AIL_UNHEARD && absent_ns && is_overdue_since(e, *absent_ns);
	if (!e->ailing[ailment]++)
		e->first[ailment] = t;
	e->explained += t == c->task && c->is != SLOT_READY;
}

/* Chooses the error to show. What keeps a task from starting now takes precedence over earlier
 * failures. */
static void note_reason(struct evidence *e, const struct condition *c, const struct task *t)
{
	const char *own = t->status.err ? t->status.err : predecessors_explain(&e->look, t);

	if (!slice_of(own).len)
		own = container_state_awaited(t);
	const char *why = slice_of(own).len ? own : condition_reason(e->look.arena, c);
	int64_t rank_ns = c->failed ? c->failed->meta.updated_at : t->meta.updated_at;

	if (slice_of(own).len && task_is_active(t) && !t->running_at)
		rank_ns = INT64_MAX - 1;
	if (task_is_active(t) && t->status.run && t->status.run->activity == ACTIVITY_HELD &&
	    e->error_ns < INT64_MAX) {
		why = start_order_again(&e->look, e->service);
		why = why ? why : "a container waits for the services that it depends on";
		rank_ns = INT64_MAX;
	}
	if (why && rank_ns >= e->error_ns && e->error_ns < INT64_MAX) {
		e->error = why;
		e->error_ns = rank_ns;
	}
}

/* Returns true if t has failed to replace a task that may now stay, as after an undone drain. */
static bool is_needless_replacement(const struct condition *c, const struct task *t)
{
	return task_is_dead(t) && !c->task->leaves_at && t->spec_version == c->task->spec_version &&
	       condition_of_task(c->task) == SLOT_READY;
}

/* Returns true if the task's container has run. After a failed pre_start, the container exists but
 * has never run. */
static bool has_log(const struct task *t)
{
	const struct task_run *run = t->status.run;

	return t->status.container_status && !(run && run->hook_error && !run->started_at);
}

/* Notes when the service has last changed, and when its current spec has last advanced. */
static void note_progress(struct evidence *e, const struct condition *c, const struct task *t)
{
	e->changed_ns = later_time(e->changed_ns, t->meta.updated_at);
	if (t->spec_version == e->service->spec_version)
		e->advanced_ns = later_time(e->advanced_ns, t->running_at);
	if (c->failed && c->failed->spec_version == e->service->spec_version) {
		e->advanced_ns = later_time(e->advanced_ns, c->failed->running_at);
		e->has_failed_container |= has_log(c->failed);
	}
}

/* Notes since when the service's oldest task has waited for a node; in a job, for its start. */
static void note_waiting(struct evidence *e, const struct task *t)
{
	const int64_t due_ns = later_time(t->meta.created_at, t->start_after);
	const bool lacks_node = t->status.state <= TASK_PENDING;
	const bool is_late_job =
		t->job_iteration && !task_has_begun(t) && is_overdue_since(e, due_ns);

	if (!lacks_node && !is_late_job)
		return;
	if (!e->waiting_ns || due_ns < e->waiting_ns)
		e->waiting_ns = due_ns;
}

/* Records in e what the rules need to know about t, which is a replica's current task or its
 * replacement. */
static void weigh_task(struct evidence *e, const struct condition *c, const struct task *t)
{
	const struct node *absent = autonomous_unreached(e->out->api_context, t);

	note_progress(e, c, t);
	/* An autonomous node is allowed to be offline, so a task that waits for it has not
	 * failed. */
	if (absent && !in_place_is_at_rest(t)) {
		e->absent = absent;
		e->explained += t->slot && t == c->task;
		return;
	}
	if (task_has_succeeded(t))
		return;
	/* The volumes' rules report a task that waits for its data. */
	if (volume_use_is_awaited(t))
		return;
	/* The task's node has only just joined. */
	if (service_task_is_early(e->look.state, t))
		return;
	if (t->status.state == TASK_PREPARING && t->desired_state <= TASK_RUNNING)
		e->preparing = t;
	if (container_state_awaited(t) && t->desired_state <= TASK_COMPLETE)
		e->awaited = container_state_awaited(t);
	note_reason(e, c, t);
	if (!in_place_is_at_rest(t) && (task_is_active(t) || task_ended_badly(t)))
		note_ailment(e, c, t);
	if (task_is_active(t))
		note_waiting(e, t);
}

/* ---- the roll-out ---- */

/* Returns the update or rollback settings of a rollout that is under way, or NULL. */
static const struct update_config *find_rollout(const struct service *s)
{
	static const struct update_config usual = { .parallelism = 1 };
	const int state = s->update_status ? s->update_status->state : UPDATE_NONE;
	const struct update_config *given =
		state == UPDATE_UPDATING ? s->spec.update_config : s->spec.rollback_config;

	if (state != UPDATE_UPDATING && state != UPDATE_ROLLBACK_STARTED)
		return NULL;
	return given ? given : &usual;
}

/* Returns true if the rollout has made no progress for too long. Allows for the delay after each
 * task, and for the monitoring period of the last task. */
static bool has_rollout_stalled(const struct evidence *e, const struct update_config *c)
{
	const int64_t started_ns = e->service->update_status->started_at;
	const int64_t watch_ns = later_time(time_after(c->delay, SECOND_NS),
					    c->monitor ? c->monitor : UPDATE_MONITOR_DEFAULT);

	if (e->advanced_ns < started_ns)
		return is_overdue_since(e, started_ns);
	return is_overdue_since(e, time_after(time_after(e->advanced_ns, c->delay), watch_ns));
}

static const char *describe_slow_start(const struct evidence *e)
{
	const struct task *t = e->preparing;
	const struct node *n = t ? state_node(e->look.state, t->node_id) : NULL;
	struct slice image = slice_of(n ? t->spec.container_spec->image : NULL);

	if (e->awaited)
		return e->awaited;
	if (!n)
		return "a new task is still starting";
	return arena_printf(e->look.arena, "%s is still pulling %s, or creating its container",
			    monitor_node_name(n), arena_str(e->look.arena, slice_cut(&image, '@')));
}

static void tell_stopped_rollout(const struct evidence *e, const struct update_status *u)
{
	struct arena *a = e->look.arena;
	const char *text = arena_printf(a, "the rollout of service %s has stopped", e->name);
	const char *project = find_compose_project(e->service), *reason = u->message;

	if (u->unprepared)
		reason = arena_printf(a,
				      "the old tasks keep running, because a new one could not be "
				      "prepared: %s",
				      u->unprepared);
	if (project && u->state == UPDATE_PAUSED &&
	    rollback_plan_exists(e->api, e->out->api_context, project))
		tell_with_step(
			e, SEVERITY_WARNING, RULE_UPDATE, text, reason,
			arena_printf(a, "To undo it: swarmbox compose -p %s rollback", project));
	else
		tell_finding(e, SEVERITY_WARNING, RULE_UPDATE, text, reason);
}

/* Returns what a running update waits for, such as a dependency or a node that is too old; or
 * NULL. */
static const char *find_update_wait(struct evidence *e, const struct update_status *u)
{
	const struct service *s = e->service;
	struct service_pass sc = { .turn = &e->look, .service = s };
	const char *awaited = u->state == UPDATE_UPDATING ? start_order_update(&sc) : NULL;
	struct state_tasks it;

	if (awaited || (u->state != UPDATE_UPDATING && u->state != UPDATE_ROLLBACK_STARTED))
		return awaited;
	for (const struct task *t = state_service_tasks(e->look.state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct node *n = t->node_id ? state_node(e->look.state, t->node_id) : NULL;

		if (t->slot && task_is_active(t) && t->spec_version != s->spec_version &&
		    node_is_refused(n))
			return arena_printf(e->look.arena, "node %.64s is too old",
					    monitor_node_name(n));
	}
	return NULL;
}

/* Reports an update that is paused, stalled or rolled back. An automatic rollback is recognised by
 * the missing previous spec. */
static void judge_update(struct evidence *e, const struct update_status *u)
{
	const struct service *s = e->service;
	const struct update_config *rollout = find_rollout(s);
	const char *awaited = find_update_wait(e, u);
	const int has_stalled = rollout && has_rollout_stalled(e, rollout);
	struct arena *a = e->look.arena;

	if (u->state == UPDATE_PAUSED || u->state == UPDATE_ROLLBACK_PAUSED)
		tell_stopped_rollout(e, u);
	else if (u->state >= UPDATE_ROLLBACK_STARTED && !s->previous_spec &&
		 e->look.wall_ns - s->meta.updated_at < ROLLBACK_S * SECOND_NS)
		tell_finding(e, SEVERITY_WARNING, RULE_UPDATE,
			     arena_printf(a, "service %s was rolled back", e->name),
			     u->unprepared ? u->unprepared : "its update failed");
	else if (awaited)
		tell_finding(e, has_stalled ? SEVERITY_WARNING : SEVERITY_NOTICE, RULE_UPDATE,
			     arena_printf(a,
					  "the rollout of service %s is "
					  "waiting",
					  e->name),
			     awaited);
	else if (has_stalled && !e->waiting_ns)
		tell_finding(e, SEVERITY_WARNING, RULE_UPDATE,
			     arena_printf(a, "the rollout of service %s does not advance", e->name),
			     e->error_ns >= u->started_at ? e->error : describe_slow_start(e));
}

/* ---- the replicas ---- */

/* Returns the severity of the missing replicas. An advancing rollout may lack as many as its
 * parallelism. */
static enum severity rate_missing_replicas(const struct evidence *e)
{
	const struct update_config *rollout = find_rollout(e->service);

	if (e->n.well >= e->n.due ||
	    !is_overdue_since(e, degraded_since(&e->api->monitor->shortfalls, e->service)))
		return SEVERITY_NOTICE;
	if (!e->n.well)
		return SEVERITY_CRITICAL;
	if (rollout && e->n.due - e->n.well <= rollout->parallelism &&
	    !is_overdue_since(e, e->advanced_ns))
		return SEVERITY_NOTICE;
	return SEVERITY_WARNING;
}

static bool has_restarted_in_place(const struct task *t)
{
	return t->status.run && t->status.run->restarts && in_place_is_set(&t->spec);
}

/* Reports a port that refuses connections. If all tasks refuse, it uses the same text as the nodes'
 * probes, which scripts may match. */
static void tell_refusal(const struct evidence *e, const struct task_refusal *r, const char *who)
{
	const struct problem_words *words = &problem_kinds[PROBLEM_NOT_LISTENING];
	const char *ports = r->ports ? r->ports : "";
	struct arena *a = e->look.arena;
	const char *text = problem_fill(a, words->cause, e->name, ports);
	const int has_listeners = slice_of(r->listeners).len > 0;
	const char *reason = arena_printf(a, "the program listens at %s",
					  has_listeners ? r->listeners : "no TCP port");
	const char *step = has_listeners && !e->may_listen ? words->remedy : advise_logs(e);

	if (e->may_listen)
		text = arena_printf(a, "%s refuses connections to its port %s", who, ports);
	tell_with_step(e, e->is_long_refusing ? SEVERITY_WARNING : SEVERITY_NOTICE,
		       RULE_NOT_LISTENING, text, reason, step);
}

/* Returns the task's name and node, with "(and N more)" if `count` is above 1. */
static const char *name_tasks(const struct evidence *e, const struct task *t, uint64_t count)
{
	const struct node *node = t->node_id ? state_node(e->look.state, t->node_id) : NULL;
	struct arena *a = e->look.arena;
	const char *replica = t->slot ? arena_printf(a, "%s.%ju", e->name, t->slot) : e->name;
	const char *who = arena_printf(a, "%s on %s", replica,
				       node ? monitor_node_name(node) : "a removed node");

	return count > 1 ? arena_printf(a, "%s (and %ju more)", who, count - 1) : who;
}

static void tell_ailment(const struct evidence *e, enum ailment ailment)
{
	const enum severity severity =
		e->is_serving && rate_missing_replicas(e) != SEVERITY_CRITICAL ? SEVERITY_WARNING :
										 SEVERITY_CRITICAL;
	const struct task *t = e->first[ailment];
	const char *who = name_tasks(e, t, e->ailing[ailment]);
	struct arena *a = e->look.arena;

	if (ailment == AIL_LOOP && has_restarted_in_place(t))
		tell_with_step(e, severity, RULE_RESTARTS,
			       arena_printf(a,
					    "%s keeps failing: %ju restarts, last exit status %jd",
					    who, t->status.run->restarts, t->status.run->exit_code),
			       t->status.err, advise_logs(e));
	else if (ailment == AIL_LOOP)
		tell_finding(e, severity, RULE_REPLICAS,
			     arena_printf(a, "the tasks of service %s keep failing", e->name),
			     e->error);
	else if (ailment == AIL_UNHEALTHY)
		tell_with_step(e, severity, RULE_UNHEALTHY, arena_printf(a, "%s is unhealthy", who),
			       t->status.run->health_output, advise_logs(e));
	else if (ailment == AIL_PAUSED)
		tell_with_step(e, SEVERITY_WARNING, RULE_PAUSED,
			       arena_printf(a, "%s is paused", who), NULL, advise_unpause(e, t));
	else if (ailment == AIL_REFUSING)
		tell_refusal(e, t->status.refusal, who);
	else if (ailment == AIL_STARTING)
		tell_with_step(e, rate_missing_replicas(e), RULE_STARTING,
			       arena_printf(a, "%s waits for its health check", who), NULL,
			       advise_logs(e));
	else
		tell_with_step(e, e->is_long_unheard ? SEVERITY_WARNING : SEVERITY_NOTICE,
			       RULE_UNHEARD, arena_printf(a, "%s may have stopped", who),
			       "its node does not report it", HEALTH_CHECK_HOST);
}

static const char *describe_stay(const struct evidence *e, const struct task *t,
				 const struct node *n)
{
	return arena_printf(e->look.arena, "%s.%ju still runs on the drained node %s", e->name,
			    t->slot, monitor_node_name(n));
}

/* If a replica's task must leave its node but has no replacement, reports that and returns true. */
static bool judge_leaver(const struct evidence *e, const struct condition *c)
{
	const struct task *t = c->task;
	const struct node *n = t->leaves_at ? state_node(e->look.state, t->node_id) : NULL;
	const int has_failed = c->failed && c->failed->meta.created_at > t->meta.created_at;
	struct arena *a = e->look.arena;
	char at[TIME_TEXT_MAX];

	if (!n || !task_is_active(t) ||
	    !(has_failed || is_overdue_since(e, t->leaves_at - REPLACE_LEAVE_NS)))
		return false;
	const struct live_migration *live_migration =
		live_migration_of_service(e->out->view, e->service);

	if (live_migration && live_migration->obstacle) {
		e->out->found(e->out->context, SEVERITY_WARNING, RULE_LEAVING,
			      arena_printf(a, "%s: %s", describe_stay(e, t, n),
					   live_migration->obstacle));
		return true;
	}
	if (eviction_awaits_target(a, e->look.state, t)) {
		tell_with_step(e, SEVERITY_WARNING, RULE_LEAVING, describe_stay(e, t, n),
			       "no other host is ready for its data", "See 'swarmbox volume ls'");
		return true;
	}
	time_format(t->leaves_at / SECOND_NS * SECOND_NS, at);
	tell_finding(e, SEVERITY_WARNING, RULE_LEAVING,
		     arena_printf(a,
				  "%s.%ju has no replacement yet, and will be stopped at %s unless "
				  "it is allowed to stay on %s",
				  e->name, t->slot, at, monitor_node_name(n)),
		     has_failed ? condition_reason_of_task(a, c->failed) : describe_slow_start(e));
	return true;
}

/* Reports a service on an unreachable autonomous node. The managers cannot tell a lost link, which
 * is normal for such a node, from a dead host. */
static void tell_absence(const struct evidence *e)
{
	const int is_late = rate_missing_replicas(e) != SEVERITY_NOTICE ||
			    is_overdue_since(e, e->absent->meta.updated_at);

	tell_with_step(
		e, is_late ? SEVERITY_WARNING : SEVERITY_NOTICE, RULE_ABSENT,
		arena_printf(e->look.arena, "service %s is out of reach on autonomous node %s",
			     e->name, monitor_node_name(e->absent)),
		"if only the link has failed, the node keeps running its tasks", HEALTH_CHECK_HOST);
}

/* Returns true if another program has recently recreated t's container, the node has stopped that
 * container, and no user has changed the service since. */
static bool had_twin_lately(const struct evidence *e, const struct task *t)
{
	const struct desired_container *desired = e->service->wish;

	return (t->status.causes & CAUSE_TWIN) && t->spec_version == e->service->spec_version &&
	       e->look.wall_ns - t->meta.updated_at < TWIN_S * SECOND_NS &&
	       !(desired && desired->serial > (uint64_t)(t->meta.updated_at / MS_NS));
}

static void judge_twins(const struct evidence *e)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(e->look.state, e->service->meta.id, &it);
	struct arena *a = e->look.arena;

	while (t && !had_twin_lately(e, t))
		t = state_tasks_next(&it);
	if (!t)
		return;
	const struct node *n = state_node(e->look.state, t->node_id);
	const char *command = find_compose_project(e->service) ? "compose up -d --pull always" :
								 "service update --image";

	tell_with_step(e, SEVERITY_WARNING, RULE_UPDATER,
		       arena_printf(a, "a program on %s has replaced a container of service %s",
				    n ? monitor_node_name(n) : "a removed node", e->name),
		       "the node has stopped the new container, so the service is not updated",
		       arena_printf(a,
				    "Turn off updaters such as Watchtower, and use 'swarmbox %s'",
				    command));
}

/* Returns the name of a secret whose content is newer than what the service uses, or NULL. Skips
 * secrets that hold the file of a bind, because those belong to a release. */
static const char *find_replaced_secret(const struct state *state, const struct container_spec *c)
{
	for (uint32_t i = 0; c && i < c->secrets.count; i++) {
		const struct payload_reference *r =
			LIST_AT(&c->secrets, struct payload_reference, i);
		const struct payload *used = state_find(state, OBJECT_SECRET, r->id);

		if (!used || !used->replaced || retained_specs_is_file(state, c, r))
			continue;
		if (state_find_name(state, OBJECT_SECRET, r->name))
			return r->name;
	}
	return NULL;
}

static void judge_secrets(const struct evidence *e)
{
	const struct service *s = e->service;
	const char *name =
		find_replaced_secret(e->look.state, s->spec.task_template.container_spec);
	const int will_run = e->n.due || e->settings.schedule.is_set;

	if (!name || !will_run)
		return;
	tell_with_step(e, SEVERITY_WARNING, RULE_SECRET,
		       arena_printf(e->look.arena,
				    "service %s still has the former content of secret %s", e->name,
				    name),
		       NULL,
		       "Deploy the service again, or rotate the secret to content that the "
		       "service accepts");
}

/* Reports containers that have exited without a request, and that only a user can start again. */
static void judge_finished(struct evidence *e, const struct conditions *all)
{
	const struct finished_replicas found = finished_replicas_find(&e->look, e->service, all);
	const char *command = word_compose_command(e, "start");
	struct arena *a = e->look.arena;

	if (!found.count)
		return;
	if (!command)
		command = arena_printf(a, "swarmbox service start %s", e->name);
	const char *step = e->settings.schedule.is_set ?
				   "Its schedule starts it again" :
				   arena_printf(a, "To run it again: %s", command);
	const int is_down = labelled_is_server(&e->service->spec) && !e->n.well;
	const enum severity severity = is_down ? SEVERITY_CRITICAL : SEVERITY_WARNING;
	const char *who = name_tasks(e, found.first, found.count);
	const char *fate = found.first->is_lost ? "may have been interrupted" : "was interrupted";

	e->explained += found.missing;
	if (found.is_interrupted)
		tell_with_step(e, severity, RULE_INTERRUPTED, arena_printf(a, "%s %s", who, fate),
			       "with restart: \"no\", it is not repeated", step);
	else
		tell_with_step(e, severity, RULE_EXITED,
			       arena_printf(a, "%s has exited with 0", who),
			       "it has a port or a route, but does not restart", step);
}

/* Reports the service's missing replicas. Returns true if they have been reported, here or as a
 * crash loop. */
static bool judge_replicas(const struct evidence *e)
{
	const struct service_counts *n = &e->n;
	struct arena *a = e->look.arena;

	/* The crash loop is already reported under this rule. Add no second problem: an alert
	 * tracks one problem per rule, and that problem must not change with each restart. */
	if (e->first[AIL_LOOP] && !has_restarted_in_place(e->first[AIL_LOOP]))
		return true;
	if (e->service->spec.mode.global && !n->due && !n->succeeded && !n->stopped && !e->absent)
		tell_with_step(e, SEVERITY_NOTICE, RULE_REPLICAS,
			       arena_printf(a, "service %s runs nowhere", e->name),
			       "no node suits it", advise_placement(e));
	if (n->well + e->explained >= n->due)
		return false;
	tell_finding(e, rate_missing_replicas(e), RULE_REPLICAS,
		     arena_printf(a, "service %s runs %ju of %ju replicas", e->name, n->running,
				  n->due > n->desired ? n->due : n->desired),
		     e->error);
	return true;
}

/* ---- jobs ---- */

/* Reports the job and returns true if its last run has failed. A run that the schedule had to
 * replace counts as failed. */
static bool judge_job(const struct evidence *e)
{
	const struct job_outcome outcome = job_outcome_of(e->out->api_context, e->service);
	const int is_replaced =
		outcome.result == JOB_RESULT_STOPPED && outcome.state != JOB_STATE_IDLE;

	if (outcome.result != JOB_RESULT_FAILED && !is_replaced)
		return false;
	tell_finding(e, SEVERITY_WARNING, RULE_JOB,
		     arena_printf(e->look.arena, "job %s has failed", e->name),
		     is_replaced ? "its last run was stopped before its end" :
				   outcome.task->status.err);
	return true;
}

/* Reports a missed run. It is only a notice if the operator lets the swarm skip missed runs. */
static void judge_schedule(const struct evidence *e)
{
	const struct service *s = e->service;
	const int64_t since_ns = e->n.active ? s->job_status->last_execution :
					       later_time(s->meta.updated_at, e->changed_ns);
	const struct schedule *all = &e->settings.schedule;
	struct schedule_entry one;
	int64_t due_ns = 0;
	bool is_skipped = !e->n.active;
	char due[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < schedule_count(all->times); i++) {
		if (schedule_read(all, i, &one, NULL) < 0)
			continue;
		const int64_t next_ns = job_next_run(&e->look, &one.cron, since_ns);

		if (!next_ns || !is_overdue_since(e, next_ns))
			continue;
		is_skipped &= one.missed == MISSED_SKIP;
		if (!due_ns || next_ns < due_ns)
			due_ns = next_ns;
	}
	if (!due_ns)
		return;
	time_format(due_ns, due);
	tell_finding(e, is_skipped ? SEVERITY_NOTICE : SEVERITY_WARNING, RULE_SCHEDULE,
		     arena_printf(e->look.arena, "job %s has missed its run of %s", e->name, due),
		     e->n.active ? "the previous run is still in progress" : NULL);
}

static void judge_settled(const struct evidence *e)
{
	const struct task *t = settled_one_off_find_unfinished(e->look.state, e->service);
	struct arena *a = e->look.arena;

	if (!t)
		return;
	tell_finding(e, SEVERITY_NOTICE, RULE_SETTLED,
		     arena_printf(a,
				  "since the rollback, no service waits for %s, which has not "
				  "completed",
				  e->name),
		     t->status.err ? t->status.err : e->error);
}

/* Reports waiting tasks that do not show up as missing replicas, such as a job's tasks or
 * replacements. */
static void judge_waits(const struct evidence *e)
{
	const struct update_config *rollout = find_rollout(e->service);
	const int is_told = rollout && has_rollout_stalled(e, rollout);
	struct arena *a = e->look.arena;

	if (e->waiting_ns)
		tell_finding(
			e, is_overdue_since(e, e->waiting_ns) ? SEVERITY_WARNING : SEVERITY_NOTICE,
			RULE_WAITING, arena_printf(a, "a task of %s cannot start", e->name),
			e->error);
	else if (e->awaited && !is_told)
		tell_finding(e, SEVERITY_NOTICE, RULE_WAITING,
			     arena_printf(a, "a task of %s is being prepared", e->name),
			     e->awaited);
}

/* Returns true if the service is not started because the swarm is a sealed recovery drill (until
 * `swarmbox offsite unseal`), and reports that. */
static bool tell_seal(const struct evidence *e, const struct conditions *all)
{
	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		if (!task_is_active(c->task) || !(c->task->status.causes & CAUSE_SEALED))
			continue;
		tell_with_step(e, SEVERITY_NOTICE, RULE_SEALED,
			       arena_printf(e->look.arena, "service %s is not started", e->name),
			       c->task->status.err, "'swarmbox offsite unseal' starts it");
		return true;
	}
	return false;
}

void service_rules_judge(const struct volume_rules *out, struct api *api, const struct service *s)
{
	const struct container_spec *container = s->spec.task_template.container_spec;
	const struct api_context *context = out->api_context;
	const struct conditions all = service_slots(context->arena, context->state, s);
	struct evidence e = { .out = out, .api = api, .service = s, .name = s->spec.name };

	e.look = (struct pass){ .state = context->state,
				.arena = context->arena,
				.sessions = context->dispatch,
				.wall_ns = context->wall_ns,
				.ahead_ns = context->wall_ns - context->clock_ns };
	if (tell_seal(&e, &all))
		return;
	e.settings = settings_of_service(&s->spec);
	e.n = service_count(context->state, s);
	for (const struct condition *c = all.slots; c < all.slots + all.count; c++) {
		weigh_task(&e, c, c->task);
		if (c->newest != c->task && !is_needless_replacement(c, c->newest))
			weigh_task(&e, c, c->newest);
		if (c->replacement && c->current != c->task)
			weigh_task(&e, c, c->current);
	}
	if (settled_one_off_applies(context->state, s)) {
		judge_settled(&e);
		return;
	}
	e.explained += volume_rules_service(out, s, e.n.running,
					    !s->job_status &&
						    rate_missing_replicas(&e) != SEVERITY_NOTICE);
	if (container && settings_of_container(container).is_one_off)
		return; /* `compose run` reports to its user directly */
	if (s->update_status)
		judge_update(&e, s->update_status);
	for (enum ailment i = 0; i < AIL_NONE; i++) {
		if (e.first[i])
			tell_ailment(&e, i);
	}
	for (uint32_t i = 0; i < all.count; i++) {
		if (judge_leaver(&e, &all.slots[i]))
			break; /* only the first: an alert tracks one problem per rule */
	}
	if (e.absent)
		tell_absence(&e);
	judge_twins(&e);
	judge_secrets(&e);
	if (job_is_stopped(s))
		return;
	judge_finished(&e, &all);
	if (s->job_status && e.settings.schedule.is_set && !sealed_is_swarm(context->state))
		judge_schedule(&e);
	if (!(s->job_status ? judge_job(&e) : judge_replicas(&e)))
		judge_waits(&e);
}
