/*
 * The rules of GET /swarm/health, see private.h.
 *
 * The rules have no memory but crashes.h: they read durations from the time stamps in the state.
 * So they cost nothing while no client asks, and a new leader comes to the same result.
 */
#include <stdarg.h>
#include <stdio.h>
#include "applets/manager/api/autonomous.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/api/volume_use.h"
#include "applets/manager/monitor/backup_status.h"
#include "applets/manager/monitor/crashes.h"
#include "applets/manager/monitor/private.h"
#include "applets/manager/monitor/versions.h"
#include "applets/manager/monitor/volume_rules.h"
#include "applets/manager/orchestrate/loops.h"
#include "model/doing.h"
#include "model/payload.h"
#include "applets/manager/monitor/route_rules.h"

enum {
	PROBLEMS_MAX = 100,		/* listed of each severity; the status counts all */
	STEADY_S = 60,			/* a task that ran so long had started well */
	ROLLBACK_S = 3600,		/* how long a failed update remains a problem */
	DISK_WARNING = 90, DISK_CRITICAL = 97, MEMORY_WARNING = 95,	/* percent used */
};

enum severity { NOTICE = HEALTH_NOTICE, WARNING = HEALTH_WARNING, CRITICAL = HEALTH_CRITICAL,
		SEVERITIES };
static const char *const severity_names[] = { "notice", "warning", "critical" };

struct findings {
	const struct api_context *turn;
	struct json_writer *w;
	const char *object;	/* id of the object that the rules look at */
	int counts[SEVERITIES];
	struct volume_rules volumes;
	const struct map *crashes;
};

__attribute__((format(printf, 4, 5)))
static void add_problem(struct findings *f, enum severity severity, const char *rule,
			const char *format, ...)
{
	char text[2 * ERRMSG_MAX];	/* a task's error, and what it means */
	va_list args;

	if (f->counts[severity]++ >= PROBLEMS_MAX)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	json_printf(f->w, "{'severity':%s,'rule':%s,'object':%s,'text':%s}",
		    severity_names[severity], rule, f->object, text);
}

static void add_volume_problem(void *context, enum health_severity severity, const char *rule,
			       const char *text)
{
	add_problem(context, (enum severity)severity, rule, "%s", text);
}

/* Alerts tell such problems apart by their subject, too. */
static void add_node_problem(void *context, const struct node_finding *n)
{
	struct findings *f = context;

	if (f->counts[n->severity]++ < PROBLEMS_MAX)
		json_printf(f->w, "{'severity':%s,'rule':%s,'object':%s,'subject':%s,'text':%s}",
			    severity_names[n->severity], n->kind, n->node_id, n->subject, n->text);
}

/* Returns ": text", or "" without a text. */
static const char *as_reason(const struct findings *f, const char *text)
{
	return text && *text ? arena_printf(f->turn->arena, ": %.300s", text) : "";
}

/* The API accepts some wrong labels, because earlier versions did. */
static void judge_labels(struct findings *f, const struct labels *labels, enum setting_place place,
			 const char *owner)
{
	struct errmsg why = { "" };

	if (settings_find_ignored(labels, place, &why))
		add_problem(f, NOTICE, "label", "%s: %s", owner, why.text);
}

static void judge_managers(struct findings *f)
{
	const struct state *state = f->turn->state;
	const char *secret = settings_of_swarm(&state_cluster(state)->spec).web_cert;
	int all, reachable;

	if (secret && !state_find_name(state, OBJECT_SECRET, secret))
		add_problem(f, WARNING, "certificate", "--web-cert: secret %s not found", secret);
	if (f->turn->lacks_level)
		add_problem(f, CRITICAL, "version", "%s", level_rise_lacking(f->turn));
	else if (f->turn->disk_error)
		add_problem(f, CRITICAL, "disk", "the log cannot be written: %s",
			    f->turn->disk_error);
	count_managers(f->turn, &all, &reachable);
	if (reachable < all)
		add_problem(f, reachable > all / 2 ? WARNING : CRITICAL, "quorum",
			    "only %d of %d managers answer%s (missing: %s)%s", reachable, all,
			    reachable == 1 ? "s" : "", managers_away(f->turn),
			    reachable <= all / 2 ? ": the swarm accepts no changes" :
			    reachable - 1 <= all / 2 ? ": one more failure stops all changes" : "");
	else if (!monitor_leader(f->turn))
		add_problem(f, CRITICAL, "quorum", "the managers have no leader");
	else if (all == 2)
		add_problem(f, WARNING, "quorum", "the swarm has two managers, and needs both: "
			    "promote a third node");
}

static void judge_versions(struct findings *f)
{
	const char *mixed = versions_mixed(f->turn), *waiting = versions_waiting(f->turn);

	if (mixed)
		add_problem(f, NOTICE, "version", "%s", mixed);
	if (waiting)
		add_problem(f, NOTICE, "level", "%s", waiting);
}

static void judge_binary(struct findings *f, const struct node *n)
{
	const struct api_manager *m = api_manager_find(f->turn, n->meta.id);
	/* A node that was promoted while it was down may be too old to become a member. */
	uint32_t level = m ? m->level : n->spec.role == ROLE_MANAGER && *node_version(n) ?
					node_level(n) : 0;
	const char *missed = autonomous_missed(f->turn, n);
	const char *too_old = level ? level_rise_excludes(f->turn, level) : NULL;
	const char *lacks = n->status.state == NODE_DOWN ? NULL : versions_unit_lacks(f->turn, n);

	if (missed)
		add_problem(f, NOTICE, "behind", "node %s is behind: %s", monitor_node_name(n),
			    missed);
	if (too_old)
		add_problem(f, WARNING, "version", "manager %s takes no part: %s. Install a newer "
			    "version there, or demote it", monitor_node_name(n), too_old);
	if (m && n->description.installed_level &&
	    n->description.installed_level < state_level(f->turn->state))
		add_problem(f, NOTICE, "installed", "the swarmbox that is installed on manager %s "
			    "is too old for its data, so 'swarmbox backup' fails there: install "
			    "version %s", monitor_node_name(n), node_version(n));
	if (lacks)
		add_problem(f, WARNING, "unit", "%s", lacks);
}

static void judge_node(struct findings *f, const struct node *n, const struct load_history *l)
{
	const uint8_t *used = l ? l->percents[(l->count - 1) % LOAD_HISTORY] : NULL;
	const char *name = monitor_node_name(n);
	char left[TIME_TEXT_MAX];

	judge_labels(f, &n->spec.labels, SETTING_OF_NODE, name);
	/* Operators drain a node before they switch it off. */
	if (n->status.state != NODE_READY)
		add_problem(f, n->status.state == NODE_UNKNOWN ||
			    n->spec.availability == AVAILABILITY_DRAIN ? NOTICE : WARNING, "node",
			    "node %s %s%s", name, n->status.state == NODE_DOWN ? "is down" :
			    "is not ready", as_reason(f, n->status.message));
	if (!l)
		return;
	if (used[LOAD_DISK] >= DISK_WARNING)
		add_problem(f, used[LOAD_DISK] >= DISK_CRITICAL ? CRITICAL : WARNING, "disk",
			    "the disk of node %s is %d %% full: %ju MB are left", name,
			    used[LOAD_DISK],
			    (l->last.disk_bytes - l->last.disk_used) >> 20);
	if (used[LOAD_MEMORY] >= MEMORY_WARNING)
		add_problem(f, WARNING, "memory", "node %s uses %d %% of its memory", name,
			    used[LOAD_MEMORY]);
	if (!l->last.cert_left_s)
		return;
	duration_format((int64_t)l->last.cert_left_s * SECOND_NS, left);
	add_problem(f, WARNING, "certificate", "a certificate of node %s expires in %s: see "
		    "'swarmbox logs' there", name, left);
}

/* What the tasks of a service, or of a job's last run, tell about its past. */
struct record {
	int64_t since_ns;	/* the last change of the service, or end of a steady task */
	int64_t waiting_ns;	/* the longest time that a task has waited for a node */
	int is_held;		/* a container waits for another service */
	int has_steady;		/* a steady task runs */
	int failures;		/* recent ends of tasks that were not steady */
	int64_t failed_life_ns;	/* the longest time that such a task ran */
	int64_t started_ns;	/* the last start of a task that runs */
	const char *error;	/* the newest one, or NULL */
};

static struct record read_task_record(const struct api_context *turn, const struct service *s)
{
	struct record r = { .since_ns = s->meta.updated_at };
	int64_t error_ns = 0, now_ns = turn->wall_ns;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		int runs = in_place_is_well(t) && task_is_active(t);
		int64_t at_ns = t->meta.updated_at;

		if (!task_is_of_run(s, t) || task_has_succeeded(t))
			continue;
		if (t->status.err && *t->status.err && at_ns >= error_ns &&
		    !volume_use_is_awaited(t)) {
			error_ns = at_ns;
			r.error = t->status.err;
		}
		if (!r.error && t->status.run && t->status.run->activity == ACTIVITY_STOPPED &&
		    task_is_active(t) && !in_place_is_stopped(t) && !in_place_is_pending(t))
			r.error = "a container was stopped at its engine";
		r.is_held |= task_is_active(t) && t->status.run &&
			     t->status.run->activity == ACTIVITY_HELD;
		if (runs && t->running_at > r.started_ns)
			r.started_ns = t->running_at;
		if (task_ended_by_itself(t) && t->running_at &&
		    now_ns - at_ns < FAILURES_S * SECOND_NS &&
		    at_ns - t->running_at > r.failed_life_ns)
			r.failed_life_ns = at_ns - t->running_at;
		if (runs)
			r.has_steady |= now_ns - t->running_at > STEADY_S * SECOND_NS;
		else if ((t->status.run && !task_is_dead(t)) ||
			 (t->running_at && at_ns - t->running_at > STEADY_S * SECOND_NS))
			r.since_ns = at_ns > r.since_ns ? at_ns : r.since_ns;
		else if (task_ended_by_itself(t))
			r.failures += t->meta.created_at >= s->meta.updated_at &&
				      now_ns - at_ns < FAILURES_S * SECOND_NS;
		else if (t->status.state <= TASK_PENDING && task_is_active(t) &&
			 !volume_use_is_awaited(t) && now_ns - t->meta.created_at > r.waiting_ns)
			r.waiting_ns = now_ns - t->meta.created_at;
	}
	return r;
}

static const char *find_awaited_service(const struct api_context *turn, const struct service *s)
{
	struct pass look = { .state = turn->state, .arena = turn->arena,
			     .sessions = turn->dispatch };
	const char *why = start_order_again(&look, s);

	return why ? why : "a container waits for the services that it depends on";
}

/* Returns 1 if each running task is steady, or has clearly outlived the failed tasks. */
static int has_recovered(const struct record *r, int64_t now_ns)
{
	int64_t life_ns = now_ns - r->started_ns;

	return life_ns > STEADY_S * SECOND_NS ||
	       life_ns > 2 * r->failed_life_ns + RECOVERED_S * SECOND_NS;
}

/* Returns 1 if a task of the last run has failed, and no task has completed in its place. */
static int has_job_failed(const struct state *state, const struct service *s)
{
	struct state_tasks it;
	struct map places;	/* slot or node where a task has ended -> not NULL if complete */
	size_t complete = 0;
	int has_failed;

	map_init(&places);
	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		struct slice place = t->slot ? map_id_key(&t->slot) : slice_of(t->node_id);

		if (!task_is_of_run(s, t) || !task_ended_by_itself(t) || map_get(&places, place))
			continue;
		map_set(&places, place, t->status.state == TASK_COMPLETE ? &places : NULL);
		complete += t->status.state == TASK_COMPLETE;
	}
	has_failed = complete < places.count;
	map_done(&places);
	return has_failed;
}

/* Only the managers' own rollback leaves no previous spec. */
static void judge_update(struct findings *f, const struct service *s, const struct update_status *u)
{
	struct pass look = { .state = f->turn->state, .arena = f->turn->arena };
	struct service_pass sc = { .turn = &look, .service = s };
	const char *awaited = u->state == UPDATE_UPDATING ? start_order_update(&sc) : NULL;

	if (u->state == UPDATE_PAUSED || u->state == UPDATE_ROLLBACK_PAUSED)
		add_problem(f, WARNING, "update", "the roll-out of service %s has stopped%s",
			    s->spec.name, as_reason(f, u->message));
	else if (u->state >= UPDATE_ROLLBACK_STARTED && !s->previous_spec &&
		 f->turn->wall_ns - s->meta.updated_at < ROLLBACK_S * SECOND_NS)
		add_problem(f, WARNING, "update", "service %s was rolled back: its update failed",
			    s->spec.name);
	else if (awaited)
		add_problem(f, NOTICE, "update", "the roll-out of service %s waits: %s",
			    s->spec.name, awaited);
}

enum ailment { AIL_LOOP, AIL_UNHEALTHY, AIL_PAUSED, AIL_STARTING, AIL_NONE };

static enum ailment ailment_of(const struct findings *f, const struct task *t)
{
	if (crashes_is_loop(f->crashes, t, f->turn->wall_ns))
		return AIL_LOOP;
	if (!doing_is_up(t) || in_place_is_well(t))
		return AIL_NONE;
	if (t->status.run->activity == ACTIVITY_PAUSED)
		return AIL_PAUSED;
	return t->status.run->health == CHECKUP_UNHEALTHY ? AIL_UNHEALTHY : AIL_STARTING;
}

/* t: the first of `count` tasks with that ailment. */
static void add_ailment(struct findings *f, enum severity severity, enum ailment ailment,
			const struct task *t, uint64_t count)
{
	struct arena *a = f->turn->arena;
	const struct node *node = state_node(f->turn->state, t->node_id);
	const char *who = arena_printf(a, "%s%s on %s%s", t->service_name,
				       t->slot ? arena_printf(a, ".%ju", t->slot) : "",
				       node ? monitor_node_name(node) : t->node_id,
				       count > 1 ? arena_printf(a, " (and %ju more)", count - 1) :
						   "");

	if (ailment == AIL_LOOP)
		add_problem(f, severity, "restarts", "%s keeps failing: %ju restarts, last exit "
			    "status %jd%s", who, t->status.run->restarts, t->status.run->exit_code,
			    as_reason(f, t->status.err));
	else if (ailment == AIL_UNHEALTHY)
		add_problem(f, severity, "unhealthy", "%s is unhealthy%s", who,
			    as_reason(f, t->status.run->health_output));
	else if (ailment == AIL_PAUSED)
		add_problem(f, WARNING, "paused", "%s is paused", who);
	else
		add_problem(f, NOTICE, "starting", "%s waits for its health check", who);
}

/* Names the troubled containers that restart in place. Returns how many of them service_count does
 * not count as running. */
static uint64_t judge_containers(struct findings *f, const struct service *s)
{
	const struct task *first[AIL_NONE] = { NULL };
	uint64_t counts[AIL_NONE] = { 0 }, missing = 0;
	enum severity severity = CRITICAL;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(f->turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_is_active(t) || !task_occupies_node(t) || in_place_is_stopped(t))
			continue;
		const enum ailment ailment = ailment_of(f, t);

		if (ailment == AIL_NONE) {
			severity = in_place_is_well(t) ? WARNING : severity;
			continue;
		}
		if (!counts[ailment]++)
			first[ailment] = t;
		missing += t->status.state != TASK_RUNNING ||
			   t->status.run->activity != ACTIVITY_UP;
	}
	for (enum ailment i = 0; i < AIL_NONE; i++) {
		if (first[i])
			add_ailment(f, severity, i, first[i], counts[i]);
	}
	return missing;
}

static void judge_service(struct findings *f, const struct service *s)
{
	const struct state *state = f->turn->state;
	const struct container_spec *container = s->spec.task_template.container_spec;
	const struct service_counts n = service_count(state, s);
	/* A slot's history includes its living task. */
	int64_t kept = state_cluster(state)->spec.orchestration.task_history_retention_limit - 1;
	int64_t after_ns = settings_of_service(&s->spec).alert_after_ns;
	uint64_t explained = volume_rules_service(&f->volumes, s, n.running);
	struct record r;

	if (container && settings_of_container(container).is_one_off)
		return;		/* `compose run` tells its user */
	judge_labels(f, &s->spec.labels, SETTING_OF_SERVICE, s->spec.name);
	if (container)
		judge_labels(f, &container->labels, SETTING_OF_CONTAINER, s->spec.name);
	if (s->update_status)
		judge_update(f, s, s->update_status);
	explained += judge_containers(f, s);
	if (n.running >= n.desired && n.running == n.active && !n.ended)
		return;
	r = read_task_record(f->turn, s);
	if (r.is_held)
		r.error = find_awaited_service(f->turn, s);
	if ((n.running || n.succeeded) && n.running >= n.due &&
	    has_recovered(&r, f->turn->wall_ns))
		r.failures = 0;
	if (s->job_status && has_job_failed(state, s))
		add_problem(f, WARNING, "job", "job %s has failed%s", s->spec.name,
			    as_reason(f, r.error));
	/* Such a service runs now and then: the alert must not change each time. */
	else if (!s->job_status && r.failures >= (kept > 0 && kept < FAILURES_MIN ? kept :
						  FAILURES_MIN))
		add_problem(f, r.has_steady ? WARNING : CRITICAL, "replicas",
			    "the tasks of service %s keep failing%s", s->spec.name,
			    as_reason(f, r.error));
	else if (!s->job_status && n.running + explained < n.due)
		add_problem(f, f->turn->wall_ns - r.since_ns < after_ns ? NOTICE :
			    n.running ? WARNING : CRITICAL, "replicas",
			    "service %s runs %ju of %ju replicas%s", s->spec.name, n.running,
			    n.desired, as_reason(f, r.error));
	else if (r.waiting_ns)
		add_problem(f, r.waiting_ns < after_ns ? NOTICE : WARNING, "waiting",
			    "a task of %s cannot start%s", s->spec.name, as_reason(f, r.error));
}

void health_write(struct call *c, struct json_writer *w)
{
	const struct api_manager *leader = monitor_leader(c->turn);
	const struct state *state = c->turn->state;
	size_t nodes = state->objects[OBJECT_NODE].count;
	size_t services = state->objects[OBJECT_SERVICE].count;
	struct findings f = { .turn = c->turn, .w = w };

	f.volumes = (struct volume_rules){ c->turn, add_volume_problem, &f };
	json_open_object(w);
	json_write_key(w, "problems");
	json_open_array(w);
	judge_managers(&f);
	judge_versions(&f);
	volume_rules_level(&f.volumes);
	judge_labels(&f, &state_cluster(state)->spec.labels, SETTING_OF_SWARM, "the swarm");
	for (struct map_entry *e = state_first(state, OBJECT_NODE); e; e = map_next(e)) {
		f.object = e->key.data;
		judge_binary(&f, state_entry(e));
		judge_node(&f, state_entry(e), monitor_load_of(c->api->monitor, state_entry(e)));
	}
	f.crashes = &c->api->monitor->crashes;
	node_problems_judge(&c->api->monitor->problems, c->turn, add_node_problem, &f);
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		f.object = e->key.data;
		judge_service(&f, state_entry(e));
	}
	route_rules_judge(c, &f.volumes, &f.object);
	for (struct map_entry *e = state_first(state, OBJECT_VOLUME); e; e = map_next(e)) {
		f.object = e->key.data;
		volume_rules_volume(&f.volumes, state_entry(e));
	}
	backup_status_judge(&f.volumes, &f.object);
	json_close_array(w);
	if (*query_text(c, "routes"))
		routes_write(c, w);
	json_put_u64(w, "level", state_level(state));
	json_printf(w, "'status':%s,'summary':%s,'leader':%s",
		    f.counts[CRITICAL] ? "critical" : f.counts[WARNING] ? "warning" : "ok",
		    arena_printf(c->turn->arena, "%zu node%s, %zu service%s", nodes,
				 nodes == 1 ? "" : "s", services, services == 1 ? "" : "s"),
		    leader ? leader->node_id : "");
	json_close_object(w);
}

enum api_outcome health_read(struct call *c)
{
	struct body b;

	body_begin(&b);
	health_write(c, &b.w);
	return body_send(c, 200, &b);
}
