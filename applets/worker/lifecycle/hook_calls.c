/* Runs a task's hooks (model/hooks.h), one engine call at a time. See lifecycle.h.
 *
 * A pre_start's container has the label of a task that no manager assigns. So after an interrupted
 * hook, the node removes that container like any other. */
#include <stdio.h>
#include <string.h>
#include "applets/worker/lifecycle/lifecycle.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/failure_line.h"
#include "applets/lib/model/pre_start.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"
#include "applets/lib/model/stop_time.h"
#include "docker/reference.h"

enum {
	ANSWER_MS = 30000,
	/* the pause before asking the engine again: it records a command's exit only after the
	 * output has ended */
	LOOK_AGAIN_MS = 50,
	CANNOT_RUN_EXIT = 125, /* as from `docker run` */
};

/* Returns the hook that is due, or NULL. Skips hooks that another replica runs. */
static const struct hook *find_due_hook(struct lifecycle *life, struct worker_task *t)
{
	struct hook_progress *p = &t->restart.hook;
	const struct list all = hooks_of_spec(life->step->arena, &t->spec->spec).at[p->stage];

	for (; p->index < all.count; p->index++) {
		const struct hook *h = LIST_AT(&all, struct hook, p->index);

		if (p->stage != HOOK_PRE_START || h->per_replica || t->spec->slot <= 1)
			return h;
	}
	return NULL;
}

static int begin_hook(struct lifecycle *life, struct worker_task *t)
{
	struct hook_progress *p = &t->restart.hook;

	if (!find_due_hook(life, t))
		return 0;
	p->step = p->stage == HOOK_PRE_START ? HOOK_CLEAR : HOOK_EXEC;
	p->has_pulled = p->has_failed = 0;
	p->output[0] = '\0';
	logmux_init(&p->mux, 0);
	task_to(life->tasks, t, PHASE_HOOK);
	return 1;
}

static bool is_stage_wanted(const struct worker_task *t, enum hook_stage stage)
{
	const struct desired_container *desired = restartable_find_desired_state(t);
	const bool is_start_desired = desired && desired->kind == DESIRED_START;
	const bool is_stop_desired = desired && desired->kind == DESIRED_STOP;

	/* The task is fenced: a copy of its volumes may take over on another node, so no hook may
	 * write to them. */
	if (t->restart.is_fenced)
		return false;
	/* pre_stop runs before a final stop and before a user's stop or restart, if the container
	 * is up. */
	if (stage == HOOK_PRE_STOP)
		return (task_must_stop(t) || desired) && t->restart.run.activity == ACTIVITY_UP;
	/* post_start ends when the container must stop or restart. */
	if (stage == HOOK_POST_START)
		return t->restart.run.is_in_hook && !task_must_halt(t) &&
		       (!desired || is_start_desired);
	if (task_must_stop(t) || is_stop_desired)
		return false;
	/* pre_start runs before the first start and before a user's start, but not before a
	 * restart. */
	if (t->ran && !is_start_desired)
		return false;
	return !settings_of_container(t->spec->spec.container_spec).is_one_off;
}

bool hook_calls_begin(struct lifecycle *life, struct worker_task *t, enum hook_stage stage)
{
	struct hook_progress *p = &t->restart.hook;

	if (!t->restart.is_in_place || !is_stage_wanted(t, stage))
		return false;
	if (p->stage != stage) {
		*p = (struct hook_progress){ .stage = stage };
		p->end_ms = life->step->now_ms + stop_time_hooks_ms(task_grace_ns(t));
	}
	return begin_hook(life, t);
}

/* Continues with the next hook, or with the task. */
static void finish_hook(struct lifecycle *life, struct worker_task *t)
{
	struct hook_progress *p = &t->restart.hook;

	p->index = p->has_failed ? UINT32_MAX : p->index + 1;
	if (begin_hook(life, t))
		return;
	if (p->stage == HOOK_PRE_START && p->has_failed)
		p->index = 0; /* for the next start */
	t->restart.run.is_in_hook = 0;
	if (p->stage == HOOK_POST_START || p->has_failed)
		task_changed(life->tasks, t);
	task_to(life->tasks, t, p->stage == HOOK_PRE_START ? PHASE_RESTARTABLE : PHASE_INSPECT);
}

static void leave_hook(struct lifecycle *life, struct worker_task *t)
{
	if (t->restart.hook.stage == HOOK_PRE_START)
		t->restart.hook.step = HOOK_REMOVE;
	else
		finish_hook(life, t);
}

/* Only a pre_start's failure changes what happens to the container. */
static void fail_hook(struct lifecycle *life, struct worker_task *t, int64_t code, const char *why)
{
	struct restart_state *restart = &t->restart;

	errmsg_set(&restart->hook_error, 0, "hook exited with status %lld (%s[%u])%s%s",
		   (long long)code, hooks_stage_names[restart->hook.stage], restart->hook.index,
		   *why ? ": " : "", why);
	effects_log(life->step->fx, LOG_WARNING, "task %s: %s[%u] has failed with status %lld",
		    t->id, hooks_stage_names[restart->hook.stage], restart->hook.index,
		    (long long)code);
	restart->hook_error_serial = t->spec->wish ? t->spec->wish->serial : 0;
	restart->hook.has_failed = 1;
	if (restart->hook.stage == HOOK_PRE_START) {
		restart->run.activity = ACTIVITY_ENDED;
		restart->run.exit_code = code;
		restart->run.fulfilled = restart->hook_error_serial;
	}
	leave_hook(life, t);
}

/* ---- requests ---- */

/* Returns a copy of the task with the id and labels for a pre_start container. */
static struct task task_of_hook(struct arena *a, const struct worker_task *t)
{
	struct task task = *t->spec;

	task.meta.id = arena_printf(a, "%s" HOOK_ID_ENDING, t->id);
	/* Tools must not take this container for a replica. */
	task.service_labels = labels_without(a, &task.service_labels, PROJECT_VERSION_LABEL);
	task.ports.count = 0;
	return task;
}

/* A step that names its service's image uses the task's version of that image, which may be a local
 * build. */
static const char *image_of_hook(struct arena *a, const struct worker_task *t, const struct hook *h)
{
	const char *pushed = t->image_id[0] ? t->image_id : task_image_id(t->spec);
	const char *own = t->spec->spec.container_spec->image;
	const struct slice name = { own, strcspn(own, "@") };

	if (h->image && !(reference_is_valid(slice_of(h->image)) &&
			  slice_is(name, reference_familiar(a, h->image))))
		return h->image;
	return pushed ? pushed : own;
}

/* Gives a pre_start step's container the addresses of its task, whose own container does not run
 * yet. */
static void lend_networks(struct lifecycle *life, struct worker_task *t, struct task *task)
{
	struct network_attachment *n = task->networks_attachments.items;

	for (uint32_t i = 0; i < task->networks_attachments.count; i++) {
		const struct task_bridge *b = bridge_get(life->bridges, slice_of(n[i].network.id));

		if (b && !n[i].is_local)
			bridge_describe(t, &n[i], b);
	}
	host_networks_complete(life->bridges, t);
	resolver_hide_names(life->bridges, task);
	t->attached = task->networks_attachments.count = task_networks_at_create(life->tasks, t);
}

/* Gives a pre_start step's container the namespaces that its task shares, and the mounts of the
 * task's container. */
static void lend_shares(struct lifecycle *life, const struct worker_task *t, struct task *task)
{
	struct list *all = &task->shares;

	group_members_fill_request(life->tasks, task);
	all->items = arena_grow(life->step->arena, all->items, all->count, sizeof(struct share));
	*LIST_AT(all, struct share, all->count++) =
		(struct share){ SHARE_VOLUMES, t->container, 0 };
}

static int create_hook_request(struct lifecycle *life, struct worker_task *t, const struct hook *h,
			       struct docker_request *out, struct errmsg *msg)
{
	struct arena *a = life->step->arena;
	const struct container_spec *own = t->spec->spec.container_spec;
	const struct container_files files = { .step_folder =
						       pre_start_folder(a, t->restart.hook.index),
					       .task_id = t->id };
	struct task task = task_of_hook(a, t);

	task.spec = pre_start_spec(a, &t->spec->spec, h);
	struct container_spec *c = task.spec.container_spec;

	if (!c)
		return errmsg_set(msg, ERR_INVALID, "its settings are invalid");
	c->image = image_of_hook(a, t, h);
	c->mounts = own->mounts;
	c->secrets = own->secrets;
	c->configs = own->configs;
	lend_shares(life, t, &task);
	resolver_mount_for_step(life->bridges, &task, t, t->restart.hook.index);
	if (h->network) {
		t->attached = task.networks_attachments.count;
		task.networks_attachments.count = 0;
	} else {
		lend_networks(life, t, &task);
	}
	return lifecycle_create_request(life, &task, files, out, msg);
}

static struct docker_request exec_hook_request(struct arena *a, const struct worker_task *t,
					       const struct hook *h)
{
	struct docker_request r =
		docker_request(a, "POST", ANSWER_MS, "/containers/%s/exec", t->container);
	struct json_writer w;
	struct buf b;

	buf_init(&b, DOCKER_BODY_MAX);
	json_begin(&w, &b);
	model_encode(&w, &hook_table, MODEL_API, h);
	struct slice members = buf_slice(&b);

	(void)slice_cut(&members, '{');
	r.body = slice_of(arena_printf(a, "{\"AttachStdout\":true,\"AttachStderr\":true,%.*s",
				       SLICE_ARGS(members)));
	buf_wipe(&b);
	return r;
}

/* Sends the service's registry login only to the registry or account of the service's own image. */
static const char *login_for_hook(const struct task *t, const char *image)
{
	size_t n = strcspn(image, "/");

	return strncmp(image, t->spec.container_spec->image, n + 1) == 0 ? t->registry_auth : NULL;
}

void hook_calls_go(struct lifecycle *life, struct worker_task *t)
{
	static const struct session_logs tail = { .stdout_too = 1, .stderr_too = 1, .tail = "100" };
	struct arena *a = life->step->arena;
	const struct hook *h = find_due_hook(life, t);
	const struct task task = task_of_hook(a, t);
	const char *name = task_name(a, &task), *image = image_of_hook(a, t, h);
	struct network_attachment n;
	struct docker_request r;
	struct errmsg msg;

	switch (t->restart.hook.step) {
	case HOOK_EXEC:
		r = exec_hook_request(a, t, h);
		break;
	case HOOK_EXEC_START:
		r = docker_request(a, "POST", 0, "/exec/%s/start", t->restart.hook.exec);
		r.body = SLICE("{}");
		r.hijacks = 1;
		break;
	case HOOK_EXEC_INSPECT:
		r = docker_request(a, "GET", ANSWER_MS, "/exec/%s/json", t->restart.hook.exec);
		break;
	case HOOK_CLEAR:
	case HOOK_REMOVE:
		r = container_remove_request(a, name);
		break;
	case HOOK_PULL:
		r = image_pull_request(a, image, login_for_hook(t->spec, image));
		break;
	case HOOK_CREATE:
		if (create_hook_request(life, t, h, &r, &msg) == 0)
			break;
		fail_hook(life, t, CANNOT_RUN_EXIT, msg.text);
		task_run(life->tasks, t);
		return;
	case HOOK_CONNECT:
		n = resolver_attachment(life->bridges, t->spec, t->attached++);
		r = container_connect_request(a, name, &n);
		break;
	case HOOK_START:
		/* Clear the last error, or clients would blame this start for it. */
		t->err.text[0] = '\0';
		task_changed(life->tasks, t);
		task_observe(life->tasks, t, TASK_STARTING);
		r = container_start_request(a, name);
		break;
	case HOOK_WAIT:
		r = docker_request(a, "POST", 0, "/containers/%s/wait", name);
		break;
	case HOOK_LOGS:
		r = container_logs_request(a, name, &tail);
		break;
	}
	t->call = call_start_task(life->engine, t, &r, task_is_slow(t));
}

/* ---- answers ---- */

void hook_calls_data(struct lifecycle *life, struct worker_task *t, struct slice input)
{
	struct hook_progress *p = &t->restart.hook;
	enum logmux_stream stream;
	struct slice piece;

	while (logmux_next(&p->mux, &input, &stream, &piece) > 0) {
		const char *all =
			arena_printf(life->step->arena, "%s %.*s", p->output, SLICE_ARGS(piece));

		snprintf(p->output, sizeof(p->output), "%s",
			 restartable_one_line(life->tasks, slice_of(all)));
	}
}

/* Returns the cause of a pre_start's failure. Each frame of the log has a time and one line. */
static const char *summarize_step_log(struct arena *a, struct slice log)
{
	struct strings lines = {};
	enum logmux_stream stream;
	struct slice piece;
	struct logmux mux;

	logmux_init(&mux, 0);
	while (logmux_next(&mux, &log, &stream, &piece) > 0) {
		(void)slice_cut(&piece, ' '); /* the time */
		lines.items = arena_grow(a, lines.items, lines.count, sizeof(char *));
		lines.items[lines.count++] = arena_str(a, slice_cut(&piece, '\n'));
	}
	return failure_line_summarize(a, &lines);
}

static void take_hook_answer(struct lifecycle *life, struct worker_task *t, struct slice body)
{
	struct hook_progress *p = &t->restart.hook;
	const struct json *root = NULL;

	(void)json_parse(life->step->arena, body, &root, NULL); /* most answers have no body */
	switch (p->step) {
	case HOOK_EXEC:
		snprintf(p->exec, sizeof(p->exec), "%s", json_text(life->step->arena, root, "Id"));
		p->step = HOOK_EXEC_START;
		break;
	case HOOK_EXEC_START:
		p->step = HOOK_EXEC_INSPECT;
		break;
	case HOOK_EXEC_INSPECT:
		if (json_is_true(json_get(root, "Running")) ||
		    json_to_i64(json_get(root, "ExitCode"), &p->code) < 0)
			t->retry_ms = life->step->now_ms + LOOK_AGAIN_MS;
		else if (p->code)
			fail_hook(life, t, p->code, p->output);
		else
			finish_hook(life, t);
		break;
	case HOOK_CLEAR:
		p->step = HOOK_CREATE;
		if (find_due_hook(life, t)->pull == HOOK_PULL_ALWAYS)
			p->step = HOOK_PULL;
		break;
	case HOOK_PULL:
		p->step = HOOK_CREATE;
		break;
	case HOOK_CREATE:
	case HOOK_CONNECT:
		p->step = t->attached < t->spec->networks_attachments.count ? HOOK_CONNECT :
									      HOOK_START;
		break;
	case HOOK_START:
		bridge_started(life->bridges, t->spec);
		p->step = HOOK_WAIT;
		break;
	case HOOK_WAIT:
		if (json_to_i64(json_get(root, "StatusCode"), &p->code) < 0)
			p->code = CANNOT_RUN_EXIT;
		p->step = p->code ? HOOK_LOGS : HOOK_REMOVE;
		break;
	case HOOK_LOGS:
		fail_hook(life, t, p->code, summarize_step_log(life->step->arena, body));
		break;
	case HOOK_REMOVE:
		finish_hook(life, t);
		break;
	}
}

void hook_calls_reply(struct lifecycle *life, struct worker_task *t,
		      const struct event_engine_reply *ev)
{
	struct hook_progress *p = &t->restart.hook;

	if (p->step == HOOK_CLEAR && ev->status == 409) { /* it is being removed */
		t->retry_ms = life->step->now_ms + LOOK_AGAIN_MS;
	} else if (ev->status < 300 || p->step == HOOK_CLEAR || p->step >= HOOK_LOGS) {
		take_hook_answer(life, t, ev->body);
	} else if (p->step == HOOK_CREATE && ev->status == 404 && !p->has_pulled &&
		   find_due_hook(life, t)->pull != HOOK_PULL_NEVER) {
		p->has_pulled = 1;
		p->step = HOOK_PULL;
	} else if (p->step == HOOK_PULL && !p->has_pulled) {
		/* the pull failed, so the step uses the image that the node has */
		p->step = HOOK_CREATE;
	} else if (p->stage == HOOK_PRE_STOP && (ev->status == 404 || ev->status == 409)) {
		finish_hook(life, t); /* the container has ended */
	} else {
		fail_hook(life, t, CANNOT_RUN_EXIT,
			  docker_error(life->step->arena, ev->status, ev->body));
	}
	task_run(life->tasks, t);
}

void hook_calls_review(struct lifecycle *life, struct worker_task *t)
{
	struct hook_progress *p = &t->restart.hook;

	if (p->stage == HOOK_PRE_STOP && life->step->now_ms < p->end_ms && !t->restart.is_fenced) {
		worker_retry_at(life->step, p->end_ms);
		return;
	}
	/* A create is not cancelled: the engine would still carry it out, after our removal. */
	if (p->stage != HOOK_PRE_STOP &&
	    (is_stage_wanted(t, p->stage) || p->step == HOOK_CREATE || p->step == HOOK_REMOVE))
		return;
	call_cancel(life->engine, t->call);
	t->call = 0;
	p->has_failed = 1;
	if (p->stage == HOOK_PRE_STOP && !t->restart.is_fenced)
		fail_hook(life, t, CANNOT_RUN_EXIT, "it takes too long: raise stop_grace_period");
	else
		leave_hook(life, t);
	task_run(life->tasks, t);
}
