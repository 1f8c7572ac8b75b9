/* The phases of a task: each makes an engine call and handles the answer. Every call may be
 * repeated after a crash, or after the engine disappeared in the middle of it; engine_sync.c then
 * finds out what the engine has done. */
#include "applets/worker/lifecycle/restarts.h"
#include <stdio.h>
#include <string.h>
#include "applets/lib/flags/api_mounts.h"
#include "applets/lib/engine/podman.h"
#include "applets/lib/model/persistent.h"
#include "applets/worker/network/seal_rules.h"
#include "applets/lib/model/pre_start.h"
#include "applets/lib/flags/engine_limits.h"
#include "applets/lib/model/run.h"

enum { RETRY_FIRST_MS = 250, RETRY_MAX_MS = 10000 };
#define CHECK_INTERVAL_NS INT64_C(30000000000)	/* the engines' default */

static const char *name_in_log(struct lifecycle *life, const struct worker_task *t)
{
	return t->spec ? task_name(life->step->arena, t->spec) : t->container;
}

static const char *engine_error_text(struct lifecycle *life, const struct event_engine_reply *ev)
{
	return docker_error(life->step->arena, ev->status, ev->body);
}

static void ask_for_task(struct lifecycle *life, struct worker_task *t,
			 struct docker_request request)
{
	t->call = call_start_task(life->engine, t, &request, task_is_slow(t));
}

void lifecycle_retry(struct lifecycle *life, struct worker_task *t, enum phase phase)
{
	t->retry_ms = life->step->now_ms +
		      worker_backoff(life->step, t->tries++, RETRY_FIRST_MS, RETRY_MAX_MS);
	task_to(life->tasks, t, phase);
}

static int is_attachment(const struct worker_task *t)
{
	return t->spec && task_is_attachment(t->spec);
}

static void container_vanished(struct lifecycle *life, struct worker_task *t)
{
	if (is_attachment(t)) {
		attach_end(life->bridges, t);
		return;
	}
	if (task_miss_container(t))
		return;
	t->container[0] = '\0';
	t->running = 0;
	t->pid = 0;
	bridge_recheck(life->bridges);
	container_end_without_container(life, t);
}

static void held_go(struct lifecycle *life, struct worker_task *t)
{
	if (!t->spec && !t->removed) {
		if ((t->restart.is_fenced || life->step->config.is_clone) && t->running)
			task_to(life->tasks, t, PHASE_STOP);
		return;
	}
	task_image_adopt(life, t);
	if (t->container[0])
		task_to(life->tasks, t,
			task_has_failed(t) && !t->running ? PHASE_DEAD : PHASE_INSPECT);
	else if (task_has_failed(t))
		task_to(life->tasks, t, PHASE_DEAD);
	else if (task_must_stop(t))
		container_end_as_asked(life, t);
	else if (is_attachment(t) && attach_is_wanted(life->attach, t->id))
		prepare_begin(life, t, NEED_NETWORKS);
	else if (life->session->is_recalled)
		return;		/* the engine may yet get its disk with the container */
	else if (is_attachment(t) || t->state >= TASK_READY || t->ran)
		container_vanished(life, t);
	else if (t->spec->level > step_context_level(life->step))
		task_fail(life->tasks, t,
			  "this node's swarmbox is too old for the service's settings");
	else
		prepare_begin(life, t, NEED_IMAGE);
}

/* Leaves out of a trial what its predecessor may still have, or what lies on another node yet. The
 * engine checks the rest: binds, limits, the log driver, the runtime. */
static void strip_trial(struct arena *a, struct task *t)
{
	t->spec = *(struct task_spec *)model_copy(a, &task_spec_table, &t->spec);
	const struct labels folders = persistent_folders(a, t->spec.container_spec);
	struct list *mounts = &t->spec.container_spec->mounts;
	uint32_t count = 0;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);
		int is_data = !m->type || !*m->type || strcmp(m->type, "volume") == 0;

		for (uint32_t k = 0; k < folders.count && m->source; k++) {
			const char *path = persistent_path(folders.items[k].key);

			is_data |= path && host_path_is_within(m->source, path);
		}
		if (!is_data)
			*LIST_AT(mounts, struct mount, count++) = *m;
	}
	mounts->count = count;
	t->networks_attachments.count = 0;
}

int lifecycle_create_request(struct lifecycle *life, struct task *task,
			     struct container_files files, struct docker_request *out,
			     struct errmsg *msg)
{
	const struct template_node node = task_template_node(life->engine);
	struct arena *a = life->step->arena;

	files.dir = life->step->config.files_dir;
	files.is_podman = life->engine->versions.is_podman;
	if (life->session->limits_logs)
		engine_state_limit_log(life->engine, task);
	task->spec = *(struct task_spec *)model_copy(a, &task_spec_table, &task->spec);
	struct container_spec *c = task->spec.container_spec;

	/* The engine may have been replaced since the managers chose this node. */
	if (run_get(a, &c->labels, RUN_UMASK).count &&
	    life->engine->versions.highest < ENGINE_LIMITS_UMASK_API)
		return errmsg_set(msg, ERR_UNSUPPORTED, "this node's engine lacks umask");
	c->mounts = pre_start_mounts_in(a, files.step_folder, &c->mounts);
	api_mounts_redirect(c, life->step->config.api_path, life->step->config.reading_path);
	if (files.is_podman)
		podman_fit(a, task, &node, life->engine->description.engine.engine_version);
	return container_create_request(a, task, &node, files, out, msg);
}

void lifecycle_create(struct lifecycle *life, struct worker_task *t)
{
	struct task task = *t->spec;
	struct docker_request request;
	struct errmsg msg = { { 0 } };

	t->phase = PHASE_CREATE;
	host_networks_complete(life->bridges, t);
	if (task.is_trial) {
		strip_trial(life->step->arena, &task);
	} else {
		resolver_share(life->bridges, &task, group_members_addressee(life->tasks, &task));
		group_members_fill_request(life->tasks, &task);
		if (t->has_resolver)
			resolver_mount(life->bridges, &task);
		resolver_hide_names(life->bridges, &task);
		task.networks_attachments.count = task_networks_at_create(life->tasks, t);
	}
	t->is_new = 1;
	struct container_spec container = *task.spec.container_spec;

	if (t->image_id[0])
		container.image = t->image_id;
	task.spec.container_spec = &container;
	if (lifecycle_create_request(life, &task, (struct container_files){}, &request, &msg) < 0)
		task_fail(life->tasks, t, "%s", msg.text);
	else
		ask_for_task(life, t, request);
}

/* Runs only if the call must be repeated. */
static void create_go(struct lifecycle *life, struct worker_task *t)
{
	prepare_begin(life, t, NEED_VOLUMES);
}

static int keep_id(struct worker_task *t, const char *id)
{
	size_t n = id ? strlen(id) : 0;

	if (n == 0 || n > WORKER_ID_MAX)
		return ERR_INVALID;
	memcpy(t->container, id, n + 1);
	return 0;
}

static void create_reply(struct lifecycle *life, struct worker_task *t,
			 const struct event_engine_reply *ev)
{
	const char *warnings = "";

	if (ev->status == 409) {	/* the container exists: from an earlier call of ours, or
					 * from another program */
		task_to(life->tasks, t, PHASE_INSPECT);
		return;
	}
	if (ev->status != 201) {
		bridge_doubt(life->bridges, t->spec);
		task_fail(life->tasks, t, "%s", engine_error_text(life, ev));
		return;
	}
	if (keep_id(t, container_created_id(life->step->arena, ev->body)) < 0) {
		task_fail(life->tasks, t, "the engine returned no container id");
		return;
	}
	for (const struct json *e = container_warnings(life->step->arena, ev->body); e;
	     e = json_next(e)) {
		effects_log(life->step->fx, LOG_WARNING, "task %s: the engine warns: %.*s",
			    name_in_log(life, t), SLICE_ARGS(json_string(e)));
		warnings = arena_printf(life->step->arena, "%s%s%.*s", warnings,
					*warnings ? " " : "", SLICE_ARGS(json_string(e)));
	}
	task_problems_created(life->tasks, t, warnings);
	t->attached = task_networks_at_create(life->tasks, t);
	task_to(life->tasks, t, PHASE_CONNECT);
}

static void inspect_go(struct lifecycle *life, struct worker_task *t)
{
	const char *name = t->container[0] ? t->container : name_in_log(life, t);
	struct docker_request request = container_inspect_request(life->step->arena, name);

	t->again = 0;
	if (life->engine->versions.is_podman && t->restart.is_in_place && t->restart.died_ms)
		request = container_podman_inspect_request(life->step->arena, name);
	/* see container_end.c */
	request.is_fresh = t->restart.is_signalled && !task_must_halt(t);
	ask_for_task(life, t, request);
}

/* Returns 1 if we must request a health check. Podman lets systemd run health checks, so without
 * systemd they never run: if none has begun for an interval, we request one. */
static int must_check(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	const struct container_spec *s = t->spec ? t->spec->spec.container_spec : NULL;
	int64_t interval = s && s->healthcheck ? s->healthcheck->interval : 0;

	if (!life->engine->versions.is_podman || c->health == HEALTH_NONE || task_must_stop(t))
		return 0;
	if (t->check_ms && life->step->now_ms >= t->check_ms && slice_is(c->checked, t->checked))
		return 1;
	if (t->check_ms && slice_is(c->checked, t->checked))
		return 0;
	snprintf(t->checked, sizeof(t->checked), "%.*s", SLICE_ARGS(c->checked));
	t->check_ms = life->step->now_ms +
		      (uint64_t)(interval > 0 ? interval : CHECK_INTERVAL_NS) / 1000000;
	return 0;
}

static void saw_running(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	int has_closed_socket = life->step->config.api_is_new && !t->is_new && t->spec &&
				api_mounts_exist(t->spec->spec.container_spec);

	/* Others may wait for the start alone (task_has_begun), and the next daemon compares with
	 * the process that the managers know. */
	if (t->pid != c->pid && !t->restart.is_in_place)
		task_changed(life->tasks, t);
	if (t->pid && t->pid != c->pid)
		group_members_owner_restarted(life->tasks, t);
	restarts_saw_running(life, t, c);
	t->running = t->ran = 1;
	t->pid = c->pid;
	t->has_check = c->health != HEALTH_NONE;
	t->stop_signal = c->stop_signal;
	t->exit_code = 0;
	if (t->image_volumes.count != c->image_volumes.count ||
	    t->anonymous.count != c->anonymous.count)
		task_changed(life->tasks, t);
	arena_reset(&t->seen);
	task_keep_volumes(t, &c->image_volumes, &c->anonymous);
	t->ports.items = arena_array(&t->seen, c->ports.count, sizeof(struct port_config));
	t->ports.count = c->ports.count;
	if (c->ports.count)
		memcpy(t->ports.items, c->ports.items, c->ports.count * sizeof(struct port_config));
	if (!task_has_failed(t))
		task_observe(life->tasks, t, TASK_STARTING);
	if (has_closed_socket && t->restart.is_in_place)
		restartable_halt(life->tasks, t, END_ORDERED);
	else if (has_closed_socket)
		container_end_blameless(life, t,
			       "swarmbox has restarted: the mounted docker.sock is closed");
	if (t->restart.run.health == HEALTH_STATUS_UNHEALTHY && !task_must_stop(t) &&
	    !t->restart.is_in_place) {
		t->unhealthy = 1;
		task_changed(life->tasks, t);
	} else if ((c->health == HEALTH_NONE || t->restart.run.health == HEALTH_STATUS_HEALTHY) &&
		   !t->restart.run.is_in_hook) {
		/* Its project is down for a move until the managers know this. */
		if (t->state < TASK_RUNNING && t->spec && t->spec->was_healthy)
			life->tasks->is_awaited = 1;
		task_observe(life->tasks, t, TASK_RUNNING);
	}
	early_check_review(life, t, c);
	bridge_check_macs(life->bridges, t, c);
	task_to(life->tasks, t, must_check(life, t, c) ? PHASE_CHECK : PHASE_RUNNING);
}

static void saw_exited(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	t->running = 0;
	t->ran = 1;
	if (group_members_may_be_killed(t, c)) {
		lifecycle_retry(life, t, PHASE_INSPECT);
		return;
	}
	t->tries = 0;
	if (!task_has_failed(t)) {
		t->pid = 0;
		t->exit_code = c->exit_code;
	}
	bridge_recheck(life->bridges);
	if (!t->restart.end)
		container_end_note(life, t, c);
	if (restarts_handle_end(life, t, c))
		task_to(life->tasks, t, PHASE_RESTARTABLE);
	else
		container_end_finish(life, t, c);
}

static void attached_go(struct lifecycle *life, struct worker_task *t)
{
	const struct network_attachment *n = t->spec->networks_attachments.items;

	if (task_must_stop(t) && t->container[0])
		ask_for_task(life, t,
			     container_disconnect_request(life->step->arena, t->container,
							  n->network.spec.name));
	else if (task_must_stop(t))
		attach_end(life->bridges, t);
}

static void attached_reply(struct lifecycle *life, struct worker_task *t,
			   const struct event_engine_reply *ev)
{
	(void)ev;	/* the container may be gone */
	attach_end(life->bridges, t);
}

static void saw_container(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	if (t->is_unverified) {
		t->is_unverified = 0;
		task_changed(life->tasks, t);
	}
	if (is_attachment(t)) {
		attached_inspected(life->bridges, t, c);
		return;
	}
	if (twins_is_other(t, slice_of(t->container))) {
		twins_inspected(life->tasks, t, c);
		return;
	}
	restarts_saw_start(life, t, c);
	resolver_note_mount(life->bridges, t, c);
	/* After a reboot, old versions of Podman call each container created. */
	switch (c->state == CONTAINER_CREATED && t->restart.run.started_at ? CONTAINER_EXITED :
									  c->state) {
	case CONTAINER_CREATED:
		t->running = t->ran = 0;
		t->attached = 1;
		task_to(life->tasks, t, PHASE_CONNECT);
		break;
	case CONTAINER_RUNNING:
		saw_running(life, t, c);
		break;
	case CONTAINER_EXITED:
		saw_exited(life, t, c);
		break;
	case CONTAINER_REMOVING:
		lifecycle_retry(life, t, PHASE_INSPECT);
		break;
	}
}

/* Returns 1 if this process has created the container, and its start is yet to come. */
static int is_only_prepared(const struct worker_task *t)
{
	return t->is_new && t->state < TASK_STARTING && !t->ran && !task_has_failed(t) &&
	       !task_must_stop(t) && !restartable_is_at_rest(t) && !is_attachment(t);
}

static void inspect_reply(struct lifecycle *life, struct worker_task *t,
			  const struct event_engine_reply *ev)
{
	struct container c;
	struct errmsg msg = { { 0 } };

	if (ev->status == 404 && t->container[0] && is_only_prepared(t)) {
		t->container[0] = '\0';	/* a prune has taken it */
		bridge_recheck(life->bridges);
		prepare_begin(life, t, NEED_IMAGE);
		return;
	}
	if (ev->status == 404 && t->container[0]) {
		container_vanished(life, t);
		return;
	}
	if (ev->status == 404) {	/* the old container with that name was removed meanwhile */
		lifecycle_retry(life, t, PHASE_CREATE);
		return;
	}
	if (ev->status != 200 || container_parse(life->step->arena, ev->body, &c, &msg) < 0) {
		lifecycle_retry(life, t, PHASE_INSPECT);
		return;
	}
	if (!t->container[0] && (!c.task_id || strcmp(c.task_id, t->id) != 0)) {
		task_fail(life->tasks, t, "the container name %s is in use", name_in_log(life, t));
		return;
	}
	if (keep_id(t, c.id) < 0)
		task_fail(life->tasks, t, "the engine returned no container id");
	else if (t->again)
		task_to(life->tasks, t, PHASE_INSPECT);
	else
		saw_container(life, t, &c);
}

static void connect_go(struct lifecycle *life, struct worker_task *t)
{
	const struct list *nets = t->spec ? &t->spec->networks_attachments : NULL;

	if (task_must_stop(t)) {
		container_end_as_asked(life, t);
	} else if (t->spec && t->spec->is_trial) {
		task_to(life->tasks, t, PHASE_READY);
	} else if (nets && t->attached < nets->count) {
		const struct network_attachment n =
			resolver_attachment(life->bridges, t->spec, t->attached);

		ask_for_task(life, t,
			     container_connect_request(life->step->arena, t->container, &n));
	} else {
		t->has_stale_network = 0;
		task_to(life->tasks, t, t->restart.is_in_place ? PHASE_RESTARTABLE : PHASE_READY);
	}
}

static void connect_reply(struct lifecycle *life, struct worker_task *t,
			  const struct event_engine_reply *ev)
{
	const char *err = engine_error_text(life, ev);

	/* The call may have been made before a crash. */
	if (ev->status == 200 || container_was_connected(ev->status, err)) {
		t->attached++;
		task_to(life->tasks, t, PHASE_CONNECT);
		return;
	}
	bridge_doubt(life->bridges, t->spec);
	task_fail(life->tasks, t, "%s", err);
}

/* Returns 1 if the container must not start now; the task is then in another phase. */
static int cancel_start(struct lifecycle *life, struct worker_task *t)
{
	if (task_must_stop(t))
		container_end_as_asked(life, t);
	else if (restarts_hold_start(life, t))
		task_to(life->tasks, t, PHASE_RESTARTABLE);
	else if (t->phase == PHASE_START && one_writer_hold_task(life->tasks, t))
		task_to(life->tasks, t, PHASE_READY);
	else
		return 0;
	return 1;
}

static void ready_go(struct lifecycle *life, struct worker_task *t)
{
	if (cancel_start(life, t))
		return;
	if (t->spec && t->spec->replaces) {	/* the rest depends on its predecessor's end */
		task_observe(life->tasks, t, TASK_READY);
		return;
	}
	if (seal_rules_explain_wait(life->bridges->plane, t->spec,
				    life->engine->versions.is_podman))
		return;
	const int awaits_writer = one_writer_hold_task(life->tasks, t);

	if (volume_transfers_hold_task(life->duties, t) || group_members_hold_task(life->tasks, t))
		return;
	task_observe(life->tasks, t, TASK_READY);
	if (!awaits_writer && task_desired(t) >= TASK_RUNNING &&
	    !hook_calls_begin(life, t, HOOK_PRE_START))
		task_to(life->tasks, t, PHASE_START);
}

static void start_go(struct lifecycle *life, struct worker_task *t)
{
	if (cancel_start(life, t))
		return;
	t->restart.halt = END_NONE;
	t->restart.is_signalled = 0;
	t->restart.died_ms = 0;
	t->restart.is_watched = t->is_new = 1;
	task_observe(life->tasks, t, TASK_STARTING);
	ask_for_task(life, t, container_start_request(life->step->arena, t->container));
}

static void start_reply(struct lifecycle *life, struct worker_task *t,
			const struct event_engine_reply *ev)
{
	if (ev->status == 204 || ev->status == 304) {
		bridge_started(life->bridges, t->spec);
		task_to(life->tasks, t, PHASE_INSPECT);
		return;
	}
	const char *why = arena_printf(life->step->arena, "starting container failed: %s",
				       engine_error_text(life, ev));

	bridge_doubt(life->bridges, t->spec);
	if (!t->ran)
		task_fail(life->tasks, t, "%s", why);
	else if (ev->status == 404)	/* a prune has taken the container or its network */
		container_end_blameless(life, t, why);
	else
		restarts_refused(life, t, why);
}

static void running_go(struct lifecycle *life, struct worker_task *t)
{
	restarts_review_running(life, t);
	if (hook_calls_begin(life, t, HOOK_POST_START))
		return;
	if (task_must_halt(t)) {
		if (!drain_must_wait(life->drain, t) && !group_members_hold_owner(life->tasks, t) &&
		    !hook_calls_begin(life, t, HOOK_PRE_STOP))
			task_to(life->tasks, t, PHASE_STOP);
	} else if (early_check_is_due(life, t)) {
		task_to(life->tasks, t,
			t->restart.early.awaits_engine ? PHASE_INSPECT : PHASE_EARLY_CHECK);
	} else if (t->check_ms && life->step->now_ms >= t->check_ms) {
		task_to(life->tasks, t, PHASE_INSPECT);
	} else if (t->check_ms) {
		worker_retry_at(life->step, t->check_ms);
	}
}

static void check_go(struct lifecycle *life, struct worker_task *t)
{
	if (task_must_halt(t))
		task_to(life->tasks, t, PHASE_RUNNING);
	else
		ask_for_task(life, t, container_check_request(life->step->arena, t->container));
}

/* Ignores the answer: the next inspection shows the result. If the check could not start, the next
 * attempt follows after an interval. */
static void check_reply(struct lifecycle *life, struct worker_task *t,
			const struct event_engine_reply *ev)
{
	(void)ev;
	t->check_ms = 0;
	task_to(life->tasks, t, PHASE_INSPECT);
}

/* Stops the container. The engine kills it after the grace period. Podman refuses to stop a
 * paused container. */
static void stop_go(struct lifecycle *life, struct worker_task *t)
{
	struct arena *a = life->step->arena;

	if (t->restart.is_paused && life->engine->versions.is_podman)
		ask_for_task(life, t, container_unpause_request(a, t->container));
	else
		ask_for_task(life, t, container_stop_request(a, t->container, task_grace_ns(t)));
}

static void stop_reply(struct lifecycle *life, struct worker_task *t,
		       const struct event_engine_reply *ev)
{
	const int is_stopped = ev->status == 204 || ev->status == 304 || ev->status == 404;
	const enum phase next = t->spec || t->removed ? PHASE_INSPECT : PHASE_HELD;

	if (next == PHASE_HELD)
		t->running = !is_stopped;
	if (is_stopped)
		task_to(life->tasks, t, next);
	else
		lifecycle_retry(life, t, next);
}

/* Keeps an ended container, but removes it at once if it never ran: an unanswered start, from
 * before a crash or an engine's failure, might still be executed. */
static void dead_go(struct lifecycle *life, struct worker_task *t)
{
	if (is_attachment(t))
		t->container[0] = '\0';		/* it is the user's */
	if (twins_settle(life->tasks, t))
		return;
	if (!t->twins.awaited_ms || t->removed)
		payloads_remove_files(life->payloads, t);
	if (t->container[0] && (task_desired(t) >= TASK_REMOVE || !t->ran ||
				group_members_block_removal(life->tasks, t))) {
		task_to(life->tasks, t, PHASE_REMOVE);
	} else if (!t->container[0] && t->removed) {
		task_forget(life->tasks, t);
		bridge_recheck(life->bridges);
	}
}

static void remove_go(struct lifecycle *life, struct worker_task *t)
{
	const int has_heir = !(t->spec && t->spec->replaces) && writers_has_heir(life->tasks, t);

	ask_for_task(life, t, has_heir || t->twins.has_run ?
		     container_release_request(life->step->arena, t->container) :
		     container_remove_request(life->step->arena, t->container));
}

static void remove_reply(struct lifecycle *life, struct worker_task *t,
			 const struct event_engine_reply *ev)
{
	if (ev->status != 200 && ev->status != 204 && ev->status != 404) {
		lifecycle_retry(life, t, PHASE_REMOVE);	/* 409: the engine is already removing it */
		return;
	}
	t->container[0] = t->twins.other[0] = '\0';
	t->tries = 0;
	if (t->spec && !t->removed && !task_has_failed(t))
		container_vanished(life, t);	/* restored managers have assigned it meanwhile */
	else
		task_to(life->tasks, t, PHASE_DEAD);
}

static void no_reply(struct lifecycle *life, struct worker_task *t,
		     const struct event_engine_reply *ev)
{
	(void)ev;
	task_run(life->tasks, t);
}

const struct wphase_row lifecycle_table[PHASE_COUNT] = {
	[PHASE_HELD] = { held_go, no_reply },
	[PHASE_PREPARE] = { prepare_go, prepare_reply },
	[PHASE_CREATE] = { create_go, create_reply },
	[PHASE_INSPECT] = { inspect_go, inspect_reply },
	[PHASE_CONNECT] = { connect_go, connect_reply },
	[PHASE_READY] = { ready_go, no_reply },
	[PHASE_START] = { start_go, start_reply },
	[PHASE_RUNNING] = { running_go, no_reply },
	[PHASE_CHECK] = { check_go, check_reply },
	[PHASE_EARLY_CHECK] = { early_check_go, early_check_reply },
	[PHASE_HOOK] = { hook_calls_go, hook_calls_reply },
	[PHASE_STOP] = { stop_go, stop_reply },
	[PHASE_RESTARTABLE] = { restarts_go, no_reply },
	[PHASE_DEAD] = { dead_go, no_reply },
	[PHASE_REMOVE] = { remove_go, remove_reply },
	[PHASE_ATTACHED] = { attached_go, attached_reply },
};
