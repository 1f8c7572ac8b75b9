/* Runs a starting container's health check before its engine does. See lifecycle.h.
 *
 * An engine waits a whole interval for the first check, by default 30 seconds, and that would be a
 * part of each restart's and move's outage. So the node runs the check's command itself, at growing
 * pauses. A success makes the container healthy until the engine has a verdict. A failure means
 * nothing.
 *
 * Easy to get wrong: a first start must wait for the engine. The images of PostgreSQL and MySQL
 * fill an empty volume through a temporary server, which passes the usual checks. */
#include <stdio.h>
#include "applets/worker/lifecycle/lifecycle.h"

enum {
	ANSWER_MS = 30000,
	/* Each pause is the time since the start divided by PAUSE_PARTS, but at least the minimum
	 * below. */
	PAUSE_PARTS = 4,
	CHECK_PAUSE_MS = 100, /* the minimum pause before the next check command */
	/* the minimum pause before asking again whether the command has ended */
	LOOK_PAUSE_MS = 20,
	GIVE_UP_MS = 60000, /* by then, the pauses are as long as a usual interval */
};

static bool has_been_healthy(const struct worker_task *t)
{
	return t->restart.is_in_place && (t->state == TASK_RUNNING || t->spec->was_healthy);
}

static void pause_early_check(const struct lifecycle *life, struct early_check *k, uint64_t min_ms)
{
	const uint64_t now_ms = life->step->now_ms;
	const uint64_t since_ms = k->step == EARLY_CHECK_LOOK ? k->asked_ms : k->began_ms;
	const uint64_t pause_ms = (now_ms - since_ms) / PAUSE_PARTS;

	k->due_ms = now_ms + (pause_ms > min_ms ? pause_ms : min_ms);
}

void early_check_review(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	struct early_check *k = &t->restart.early;

	k->request = nullptr;
	if (t->restart.run.health != HEALTH_STATUS_STARTING || c->is_paused ||
	    !c->check_command.count)
		return;
	if (!has_been_healthy(t))
		return;
	if (!k->began_ms) {
		k->began_ms = life->step->now_ms;
		pause_early_check(life, k, CHECK_PAUSE_MS);
	}
	if (k->due_ms > k->began_ms + GIVE_UP_MS)
		return;
	struct json_writer w;
	struct buf body;

	buf_init(&body, DOCKER_BODY_MAX);
	json_begin(&w, &body);
	json_open_object(&w);
	json_put_strings(&w, "Cmd", c->check_command.items, c->check_command.count);
	json_close_object(&w);
	k->request = arena_str(&t->seen, buf_slice(&body));
	buf_done(&body);
}

bool early_check_is_due(struct lifecycle *life, const struct worker_task *t)
{
	const struct early_check *k = &t->restart.early;

	if (k->request && life->step->now_ms < k->due_ms)
		worker_retry_at(life->step, k->due_ms);
	return k->request && life->step->now_ms >= k->due_ms;
}

/* The command runs detached, so a hanging check holds up neither the task nor its stop. */
void early_check_go(struct lifecycle *life, struct worker_task *t)
{
	const struct early_check *k = &t->restart.early;
	struct arena *a = life->step->arena;
	struct docker_request r = {};

	switch (k->step) {
	case EARLY_CHECK_CREATE:
		r = docker_request(a, "POST", ANSWER_MS, "/containers/%s/exec", t->container);
		r.body = arena_copy(a, slice_of(k->request));
		break;
	case EARLY_CHECK_START:
		r = docker_request(a, "POST", ANSWER_MS, "/exec/%s/start", k->exec);
		r.body = SLICE("{\"Detach\":true}");
		break;
	case EARLY_CHECK_LOOK:
		r = docker_request(a, "GET", ANSWER_MS, "/exec/%s/json", k->exec);
		break;
	}
	t->call = call_start_task(life->engine, t, &r, 0);
}

void early_check_reply(struct lifecycle *life, struct worker_task *t,
		       const struct event_engine_reply *ev)
{
	struct early_check *k = &t->restart.early;
	const struct json *root = nullptr;
	int64_t code = -1;

	(void)json_parse(life->step->arena, ev->body, &root, nullptr); /* a start has no body */
	const bool is_accepted = ev->status < 300;
	const bool has_ended = !json_is_true(json_get(root, "Running")) &&
			       json_to_i64(json_get(root, "ExitCode"), &code) == 0;

	if (is_accepted && k->step == EARLY_CHECK_CREATE) {
		snprintf(k->exec, sizeof(k->exec), "%s", json_text(life->step->arena, root, "Id"));
		k->step = EARLY_CHECK_START;
		k->asked_ms = life->step->now_ms;
	} else if (is_accepted && (k->step == EARLY_CHECK_START || !has_ended)) {
		k->step = EARLY_CHECK_LOOK;
		pause_early_check(life, k, LOOK_PAUSE_MS);
	} else {
		k->has_passed = is_accepted && code == 0;
		k->step = EARLY_CHECK_CREATE;
		pause_early_check(life, k, CHECK_PAUSE_MS);
	}
	task_to(life->tasks, t, PHASE_INSPECT); /* an event during the call has been ignored */
}
