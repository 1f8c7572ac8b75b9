/* Implements desired_container.h. A service may have more tasks than a transaction can change. So
 * the desired state is stored in the service, and orchestrate/in_place_slot.c copies it to the
 * tasks. */
#include "applets/manager/api/services/desired_container.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/services/payload_renewal.h"
#include "applets/manager/pass/current_task.h"
#include "applets/manager/state/revisions.h"
#include "applets/lib/model/desired_container_limits.h"

static uint64_t next_serial(const struct call *c, const struct service *service)
{
	const struct state *s = c->before ? c->before : c->turn->state;
	const struct desired_container *last =
		in_place_newer_state(service->wish, service->added_wish);
	uint64_t now_ms = (uint64_t)(c->turn->wall_ns / MS_NS);
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it))
		last = in_place_newer_state(last, t->wish);
	return last && last->serial >= now_ms ? last->serial + 1 : now_ms;
}

static int read_desired_state(struct call *c, enum desired_action kind, struct service *service)
{
	struct desired_container *desired = arena_new(c->turn->arena, sizeof(*desired));
	struct slice timeout = slice_of(query_text(c, "t"));
	uint64_t seconds = INT32_MAX; /* for Docker's -1, which means no limit */

	if (timeout.len && !slice_is(timeout, "-1") &&
	    slice_to_u64(timeout, INT32_MAX, &seconds) < 0) {
		fail(c, 400, INVALID_ARGUMENT "t: \"%.*s\" is not a number of seconds",
		     SLICE_SHOWN(timeout));
		return -1;
	}
	*desired =
		(struct desired_container){ .serial = next_serial(c, service), .kind = (int)kind };
	desired->is_ordered = kind == DESIRED_START && http_query_bool(c->query, "rerun");
	desired->is_temporary = kind == DESIRED_STOP && http_query_bool(c->query, "temporary");
	if (timeout.len) {
		desired->timeout = arena_new(c->turn->arena, sizeof(*desired->timeout));
		*desired->timeout = (int64_t)seconds * SECOND_NS;
	}
	service->wish = desired;
	return 0;
}

int desired_container_read(struct call *c, enum desired_action kind, struct service *service)
{
	if (!in_place_is_set(&service->spec.task_template)) {
		fail(c, 409,
		     "service %s does not restart in place, so it has no containers to %s: give "
		     "it the container label " RESTART_LABEL "=in-place, or scale it",
		     service->spec.name, desired_action_names[kind]);
		return -1;
	}
	return read_desired_state(c, kind, service);
}

int desired_container_read_for_added(struct call *c, struct service *service)
{
	const struct state *s = c->before ? c->before : c->turn->state;
	const struct service *before = state_service(s, service->meta.id);
	const struct replicated_mode *had = before ? before->spec.mode.replicated : nullptr;
	struct service stopped = *service;

	service->added_wish = nullptr;
	service->added_from = 0;
	if (!http_query_bool(c->query, "stopped") || !had ||
	    *service->spec.mode.replicated->replicas <= *had->replicas)
		return 0;
	/* If the whole service is stopped, its new replicas begin stopped anyway. */
	if (service->wish && service->wish->kind == DESIRED_STOP)
		return 0;
	if (state_level(c->turn->state) < ADDED_STOPPED_LEVEL) {
		fail(c, 409, "below level %d, an added replica would start: upgrade all managers",
		     ADDED_STOPPED_LEVEL);
		return -1;
	}
	if (desired_container_read(c, DESIRED_STOP, &stopped) < 0)
		return -1;
	service->added_wish = stopped.wish;
	service->added_from = *had->replicas + 1;
	return 0;
}

static bool is_job_running(const struct state *s, const struct service *job)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(s, job->meta.id, &it);

	while (t && !(task_is_active(t) && task_is_of_run(job, t)))
		t = state_tasks_next(&it);
	return t && !job->wish;
}

/* Returns true if the action begins a new run. A start of a job with a schedule does not: the job
 * waits for its next scheduled time. */
static bool begins_job_run(const struct state *s, const struct service *job,
			   enum desired_action kind)
{
	if (is_job_running(s, job))
		return kind == DESIRED_RESTART;
	return !settings_of_service(&job->spec).schedule.is_set;
}

/* Sets the stop grace period of the job's active tasks to the user's timeout. Unlike other tasks,
 * they have no desired container state that could carry the timeout. */
static void set_job_grace(struct call *c, const struct service *job, int64_t *timeout)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(c->turn->state, job->meta.id, &it);
	     t && txn_has_room(c->turn->txn, 2); t = state_tasks_next(&it)) {
		if (!task_is_active(t))
			continue;
		struct task *changed = model_copy(c->turn->arena, &task_table, t);

		changed->spec.container_spec->stop_grace_period = timeout;
		txn_put(c->turn->txn, OBJECT_TASK, changed);
	}
}

/* Stops, starts or restarts a job. A job keeps no container to start again, so only a stop is
 * stored as its desired state; a start may begin a new run instead. */
static enum api_outcome store_for_job(struct call *c, const struct service *stored,
				      enum desired_action kind)
{
	struct job_status run = { stored->job_status->iteration + 1, c->turn->wall_ns };
	struct service job = *stored;

	if (read_desired_state(c, kind, &job) < 0)
		return API_REPLIED;
	if (kind != DESIRED_START && job.wish->timeout)
		set_job_grace(c, &job, job.wish->timeout);
	if (kind != DESIRED_STOP) {
		job.wish = NULL;
		if (begins_job_run(c->turn->state, stored, kind))
			job.job_status = &run;
	}
	if (kind == DESIRED_START && is_job_running(c->turn->state, stored))
		txn_put(c->turn->txn, OBJECT_SERVICE, &job);
	else if (payload_renewal_put_service(c, &job, kind) < 0)
		return API_REPLIED;
	return reply_later(c, 200, "{}");
}

/* Stops, starts or restarts one replica, given by its number (`slot`) or its node. Stores the
 * desired state only in that replica's current task; the replica's other tasks follow that task. */
static enum api_outcome store_for_replica(struct call *c, const struct service *service,
					  struct slice slot, struct slice node)
{
	uint64_t number = 0;

	if (c->before)
		return fail(c, 400, "a batch cannot stop or start a single replica");
	if (slot.len && (node.len || slice_to_u64(slot, UINT32_MAX, &number) < 0 || !number))
		return fail(c, 400, INVALID_ARGUMENT "give either a slot from 1, or a node's id");
	const struct task place = { .service_id = service->meta.id,
				    .slot = number,
				    .node_id = arena_str(c->turn->arena, node) };
	const struct task *t = current_task_slot(c->turn->state, &place).current;

	if (!t)
		return fail(c, 404, "service %s has no such replica: see 'swarmbox service ps %s'",
			    service->spec.name, service->spec.name);
	if (!in_place_is_set(&t->spec))
		return fail(c, 409,
			    "that replica cannot restart in place until it has been "
			    "updated");
	struct task changed = *t;

	changed.wish = service->wish;
	txn_put(c->turn->txn, OBJECT_TASK, &changed);
	return reply_later(c, 200, "{}");
}

static bool has_started_once(const struct state *s, const struct service *service)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(s, service->meta.id, &it);

	return t && t->status.state >= TASK_STARTING;
}

static enum api_outcome store_for_service(struct call *c, enum desired_action kind)
{
	const struct service *stored = find_object(c, OBJECT_SERVICE);
	struct slice slot = slice_of(query_text(c, "slot")), node = slice_of(query_text(c, "node"));
	struct service service;

	if (!stored)
		return API_REPLIED;
	/* In safe mode, `compose down` would wait forever for its first stop, and remove
	 * nothing. */
	if (c->api->config->is_safe_mode && kind != DESIRED_START)
		return fail(c, 409,
			    "the leader runs in safe mode, and stops no container: remove "
			    "services with 'swarmbox service rm' or 'swarmbox stack rm'");
	if (stored->job_status && !slot.len && !node.len)
		return store_for_job(c, stored, kind);
	service = *stored;
	if (desired_container_read(c, kind, &service) < 0)
		return API_REPLIED;
	if (settings_of_container(stored->spec.task_template.container_spec).is_one_off &&
	    kind != DESIRED_STOP && has_started_once(c->turn->state, stored))
		return fail(c, 409, "service %s runs only once: repeat its 'compose run'",
			    stored->spec.name);
	if (slot.len || node.len)
		return store_for_replica(c, &service, slot, node);
	if (payload_renewal_put_service(c, &service, kind) < 0)
		return API_REPLIED;
	return reply_later(c, 200, "{}");
}

/* Returns 0, or -1 after replying with an error. */
static int check_several_services(struct call *c, const struct json *names)
{
	if (c->before)
		fail(c, 400, "a batch cannot contain this request");
	else if (json_type(names) != JSON_ARRAY || !json_count(names) ||
		 json_count(names) > DESIRED_STATES_AT_ONCE_MAX)
		fail(c, 400, INVALID_ARGUMENT "Services: give 1 to %d names",
		     DESIRED_STATES_AT_ONCE_MAX);
	else if (*query_text(c, "slot") || *query_text(c, "node"))
		fail(c, 400, INVALID_ARGUMENT "for one replica, name its service in the path");
	else
		return 0;
	return -1;
}

/* Returns true if the transaction may have been too full for all changes to s, or has no room left
 * for the audit entries and a revision. In a full transaction, some tasks would not get their
 * renewed secrets or a job's stop timeout. */
static bool is_change_crowded(const struct call *c, const struct service *s)
{
	const bool changes_tasks = s->job_status || json_get(c->body, "Renew");
	uint32_t changes = REVISIONS_KEPT + 2;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(c->turn->state, s->meta.id, &it);
	     t && changes_tasks; t = state_tasks_next(&it))
		changes++;
	return !txn_has_room(c->turn->txn, changes);
}

static enum api_outcome store_one_of_several(struct call *c, enum desired_action kind)
{
	const struct service *s = find_object(c, OBJECT_SERVICE);

	if (!s)
		return API_REPLIED;
	if (txn_touches(c->turn->txn, OBJECT_SERVICE, s->meta.id))
		return fail(c, 400, INVALID_ARGUMENT "Services: %s occurs twice", s->spec.name);
	if (store_for_service(c, kind) != API_PROPOSED)
		return API_REPLIED;
	if (is_change_crowded(c, s))
		return fail(c, DESIRED_STATES_TOO_LARGE,
			    "these services are too large for one change: name fewer, or one in "
			    "the path");
	return API_PROPOSED;
}

/* Stops, starts or restarts the service in the path, or all services in the body. Each service gets
 * its own entry in the audit log. */
static enum api_outcome store_desired_state(struct call *c, enum desired_action kind)
{
	const struct deed blank = c->deed;
	const struct json *root;

	if (c->ref)
		return store_for_service(c, kind);
	if (read_body(c, &root) < 0 || check_several_services(c, json_get(root, "Services")) < 0)
		return API_REPLIED;
	c->body = root;
	for (const struct json *e = json_first(json_get(root, "Services")); e; e = json_next(e)) {
		c->deed = blank;
		c->ref = arena_str(c->turn->arena, json_string(e));
		if (store_one_of_several(c, kind) != API_PROPOSED)
			return API_REPLIED;
		/* The router writes the audit entry of the last service, so write only those of the
		 * others here. */
		if (json_next(e))
			audit_change(c);
	}
	return API_PROPOSED;
}

enum api_outcome desired_container_stop(struct call *c)
{
	return store_desired_state(c, DESIRED_STOP);
}

enum api_outcome desired_container_start(struct call *c)
{
	return store_desired_state(c, DESIRED_START);
}

enum api_outcome desired_container_restart(struct call *c)
{
	return store_desired_state(c, DESIRED_RESTART);
}
