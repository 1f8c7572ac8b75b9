/* Follows the task of a `run`. Its container is created stopped, and starts only when the client is
 * attached, so that no output is lost. */
#include <string.h>

#include "applets/stack/compose/images/engine_progress.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/run/one_off.h"
#include "applets/lib/cli/waiting.h"
#include "docker/logmux.h"
#include "applets/lib/model/condition.h"

enum {
	/* after this much silence, the client asks whether the task still exists */
	SILENCE_MS = 1000,
	/* time from the stream's end until the managers know the exit status */
	END_REPORT_MS = 10000,
};

enum stage { STAGE_CREATED, STAGE_STARTED, STAGE_ENDED };

struct follower {
	struct project *project;
	struct cli *cli;
	const struct declared_service *service;
	const char *path; /* API path of the service */
	struct arena look;
	struct task task; /* in `look`; zero until the task exists */
	struct logmux mux;
	enum stage stage; /* the stage that the client waits for */
	uint64_t begin_ms; /* when the wait for `stage` began */
	int is_started, is_told, err;
	int is_left; /* its removal has failed, so the guard process tries again after we exit */
	struct errmsg msg;
};

static int look_at_one_off(struct follower *f)
{
	const struct json *all = NULL;
	struct arena *a = &f->look;

	arena_reset(a);
	const char *filter = arena_printf(a, "{\"service\":{\"%s\":true}}", f->service->spec->name);
	int err = cli_get(f->cli, a, cli_path(a, "/tasks?filters=%s", filter), &all, &f->msg);

	f->task = (struct task){ .slot = 0 };
	if (err < 0 || !json_first(all))
		return err;
	return model_decode(a, &task_table, MODEL_API, json_first(all), &f->task, &f->msg);
}

static const char *container_of_one_off(const struct follower *f)
{
	const struct container_status *c = f->task.status.container_status;

	return c && c->container_id ? c->container_id : "";
}

static const char *path_in_one_off(const struct follower *f, const char *rest)
{
	struct arena *a = f->cli->arena;

	return arena_printf(a, "%s/%s", cli_path(a, "/containers/%s", container_of_one_off(f)),
			    rest);
}

/* Returns 1 if the task has come so far, 0 if it still may, or an error. */
static int check_one_off_stage(struct follower *f, enum stage stage)
{
	const struct task *t = &f->task;
	int has_run = t->status.run ? t->status.run->started_at != 0 : task_has_begun(t);
	int has_ended = task_is_dead(t) || in_place_has_ended(t) ||
			(has_run && in_place_is_stopped(t) && !in_place_is_pending(t));

	if (has_ended && !has_run)
		return errmsg_set(&f->msg, ERR_IO, "the container cannot start: %s",
				  t->status.err ? t->status.err : "it was stopped");
	if (stage == STAGE_CREATED)
		return *container_of_one_off(f) != '\0';
	return stage == STAGE_STARTED ? has_run : has_ended;
}

static int check_one_off_node(struct follower *f)
{
	struct arena *a = &f->look;
	struct node node;

	if (!f->task.node_id)
		return 0;
	const int err = objects_get(f->cli, a, cli_path(a, "/nodes/%s", f->task.node_id),
				    &node_table, &node, &f->msg);

	if (err < 0 || node.status.state != NODE_DOWN)
		return err;
	return errmsg_set(&f->msg, ERR_IO,
			  "its node %s is down, and the command will not run again: check how much "
			  "of its work is done",
			  node.description.hostname);
}

static int poll_one_off(void *context, struct arena *unused, struct errmsg *msg)
{
	struct follower *f = context;
	const uint64_t waited_ms = f->cli->now_ms(f->cli) - f->begin_ms;
	int result = look_at_one_off(f);
	const char *why = f->stage == STAGE_ENDED ? NULL : f->task.status.err;

	(void)unused; /* f->task must outlive the polling loop's arena, so it is in f->look */
	if (result == 0)
		result = check_one_off_stage(f, f->stage);
	if (result == 0 && waited_ms >= SILENCE_MS)
		result = check_one_off_node(f);
	if (result != 0)
		return result;
	if (why && waited_ms >= WAITING_STALL_MS && condition_of_task(&f->task) != SLOT_PREPARED)
		return errmsg_set(msg, ERR_TIMEOUT, "the task has not started for a minute: %s",
				  why);
	if (f->stage == STAGE_ENDED && waited_ms >= END_REPORT_MS)
		why = "the output has ended, but not the container";
	if (why && waited_ms >= SILENCE_MS && !f->is_told) {
		cli_printf(f->cli, CLI_ERR, "waiting: %s\n", why);
		f->is_told = 1;
	}
	return 0;
}

static int await_one_off(struct follower *f, enum stage stage)
{
	const struct waiting_loop loop = { f->cli, poll_one_off, f, .is_eager = 1 };

	f->stage = stage;
	f->begin_ms = f->cli->now_ms(f->cli);
	f->is_told = 0;
	const int result = waiting_run(&loop, &f->msg);

	if (result == 0)
		return errmsg_set(&f->msg, ERR_UNAVAILABLE, "interrupted");
	return result < 0 ? result : 0;
}

/* Sends a signal or a resize, once the container runs. Errors are ignored, since neither matters
 * after the container has ended. */
static void post_to_one_off(struct follower *f, const char *verb)
{
	if (await_one_off(f, STAGE_STARTED) == 0)
		(void)cli_send(f->cli, "POST", path_in_one_off(f, verb), SLICE(""), &f->msg);
}

static void resize_one_off(struct follower *f)
{
	uint64_t height, width;

	if (f->service->container->tty && f->cli->window(f->cli, &height, &width))
		post_to_one_off(f, arena_printf(f->cli->arena, "resize?h=%u&w=%u", (unsigned)height,
						(unsigned)width));
}

static int pass_one_off_input(void *context, struct slice bytes, int is_end)
{
	struct follower *f = context;

	if (bytes.len || is_end)
		return f->cli->send(f->cli, bytes) < 0;
	resize_one_off(f);
	return 0;
}

static int start_attached_task(struct follower *f)
{
	const struct container_spec *c = f->service->container;
	const struct cli_input input = { pass_one_off_input, f, c->open_stdin, c->tty };
	int err = cli_send(f->cli, "POST", arena_printf(f->cli->arena, "%s/start", f->path),
			   SLICE(""), &f->msg);

	f->is_started = 1;
	if (err < 0)
		return err;
	resize_one_off(f);
	err = f->cli->pass_input(f->cli, &input, &f->msg);
	f->project->edge->pass_signals();
	return err;
}

static int take_one_off_output(void *context, struct slice bytes)
{
	struct follower *f = context;
	const struct one_off_options *o = f->cli->options;
	enum logmux_stream stream;
	struct slice part;

	if (!f->is_started)
		f->err = start_attached_task(f);
	else if (!bytes.len && !task_has_begun(&f->task) && look_at_one_off(f) == 0 &&
		 check_one_off_stage(f, STAGE_STARTED) < 0)
		f->err = ERR_IO;
	while (bytes.len && f->err == 0) {
		int more = logmux_next(&f->mux, &bytes, &stream, &part);

		if (more < 0)
			f->err = errmsg_set(
				&f->msg, ERR_IO, "%s",
				logmux_error(&f->mux, "the API's answer is not a stream"));
		else if (more)
			cli_relay(f->cli, stream == LOGMUX_STDERR || o->is_earlier_job,
				  f->service->container->tty, part);
	}
	return f->err < 0;
}

static int attach_to_one_off(struct follower *f)
{
	const struct container_spec *c = f->service->container;
	const struct cli_request r = {
		.method = "POST",
		.path = path_in_one_off(f, c->open_stdin ?
						   "attach?stream=1&stdout=1&stderr=1&stdin=1" :
						   "attach?stream=1&stdout=1&stderr=1"),
		.hijacks = 1,
		.piece = take_one_off_output,
		.context = f,
		.idle_ms = SILENCE_MS,
	};
	struct cli_answer answer;
	int err;

	logmux_init(&f->mux, c->tty);
	err = cli_call(f->cli, &r, f->cli->arena, &answer, &f->msg);
	(void)f->cli->pass_input(f->cli, NULL, NULL); /* only stops passing input */
	if (f->err < 0 || (err < 0 && !f->is_started))
		return ERR_IO;
	/* A reset connection is no error: it also happens if the program leaves input unread.
	 * Output is lost only if the stream ends inside a frame, or long before its container. */
	const uint64_t end_ms = f->cli->now_ms(f->cli);

	err = await_one_off(f, STAGE_ENDED);
	if (err < 0 || (!f->mux.left && f->cli->now_ms(f->cli) < end_ms + END_REPORT_MS))
		return err;
	return errmsg_set(&f->msg, ERR_IO,
			  "the command has exited with %d, but its output may be incomplete",
			  project_exit_code(&f->task));
}

/* Forwards a signal, or cleans up after the command has died. Runs in the guard, a child
 * process. */
static void guard_one_off(void *context, int signal)
{
	struct follower *f = context;
	const struct one_off_options *o = f->cli->options;

	if (signal)
		post_to_one_off(f, arena_printf(f->cli->arena, "kill?signal=%d", signal));
	/* If this request fails, the managers remove the service when its task has ended. */
	else if (o->removes > 0)
		(void)cli_send(f->cli, "DELETE", f->path, SLICE(""), &f->msg);
}

/* Removes the one-off service, and waits until its container is gone, since a script may delete the
 * container's volume or image next. */
static void remove_one_off(struct follower *f)
{
	const struct cli_request r = { .method = "POST",
				       .path = path_in_one_off(f, "wait?condition=removed"),
				       .timeout_ms = END_REPORT_MS };
	struct cli_answer answer;

	const int err = cli_send(f->cli, "DELETE", f->path, SLICE(""), &f->msg);

	f->is_left = err < 0 && err != ERR_NOT_FOUND;
	if (err < 0 || !*container_of_one_off(f))
		return;
	/* Managers that have forgotten the task no longer find its container by the id. In that
	 * case, wait as `down` does. */
	if (cli_call(f->cli, &r, &f->look, &answer, &f->msg) != ERR_NOT_FOUND)
		return;
	struct stack_removal gone = { .stack = f->project->name };

	stack_removal_add(&f->look, &gone, &f->task);
	/* Ignore a failure, because the command must exit with the container's status. */
	(void)stack_wait_until_gone(f->cli, &gone);
}

static int follow_created_service(struct follower *f)
{
	const struct one_off_options *o = f->cli->options;
	int is_attached = o->up.detach <= 0, status = 0;
	int err = await_one_off(f, is_attached ? STAGE_CREATED : STAGE_STARTED);

	if (err == 0)
		project_tell(f->project, "Container", f->service->spec->name, "Created");
	if (err == 0 && is_attached)
		err = attach_to_one_off(f);
	if (err < 0)
		status = cli_failed(f->cli, &f->msg);
	else if (is_attached)
		status = project_exit_code(&f->task);
	else
		cli_printf(f->cli, CLI_OUT, "%s\n", container_of_one_off(f));
	/* Remove the service with --rm, or after an error if its task has not started, so that it
	 * cannot start later. */
	if (f->is_started ? o->removes > 0 : err < 0)
		remove_one_off(f);
	return status;
}

int one_off_task_follow(struct project *p, const struct declared_service *d,
			const struct stack *stack)
{
	struct follower f = { .project = p, .cli = p->cli, .service = d };
	struct plan plan;
	int status;

	f.path = cli_path(p->cli->arena, "/services/%s", d->spec->name);
	arena_init(&f.look);
	if (p->edge->guard(guard_one_off, &f, &f.msg) < 0)
		return cli_failed(p->cli, &f.msg);
	project_mute(p, 1);
	status = stack_deploy(p->cli, stack,
			      &(struct stack_deploy){ .login = engine_progress_login }, &plan);
	project_mute(p, 0);
	if (status == 0)
		status = follow_created_service(&f);
	if (!f.is_left)
		/* with NULL, this only ends the child process that cleans up if this command
		 * dies */
		(void)p->edge->guard(NULL, NULL, NULL);
	arena_done(&f.look);
	return status;
}
