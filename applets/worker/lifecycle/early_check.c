/* Runs a starting container's health check before its engine does. See lifecycle.h.
 *
 * An engine waits a whole interval for the first check, by default 30 seconds, and that would be a
 * part of each restart's and move's outage. So the node runs the check's command itself, at growing
 * pauses. A success within the check's timeout makes the container healthy until the engine's first
 * check. A failure means nothing. The engine sends no event if its first check fails, so the node
 * inspects the container until then.
 *
 * Easy to get wrong: a first start must wait for the engine. The images of PostgreSQL and MySQL
 * fill an empty volume through a temporary server, which passes the usual checks. A tmpfs is empty
 * at each start. */
#include <stdio.h>
#include "applets/lib/model/run.h"
#include "applets/worker/lifecycle/lifecycle.h"
#include "base/timefmt.h"

enum {
	ANSWER_MS = 30000,
	/* Each pause is the time since the start divided by PAUSE_PARTS, but at least the minimum
	 * below. */
	PAUSE_PARTS = 4,
	CHECK_PAUSE_MS = 100, /* the minimum pause before the next check command */
	/* the minimum pause before asking again whether the command has ended */
	LOOK_PAUSE_MS = 20,
	INSPECT_PAUSE_MS = 5000, /* the minimum pause before looking for the engine's first check */
	DEFAULT_TIMEOUT_MS = 30000, /* the engines' timeout for a check that sets none */
	/* when early checks stop: by then, their pauses are as long as a usual interval */
	GIVE_UP_MS = 60000,
};

static bool has_been_healthy(const struct worker_task *t)
{
	return t->restart.is_in_place && (t->state == TASK_RUNNING || t->spec->was_healthy);
}

static bool mounts_tmpfs(struct arena *a, const struct container_spec *spec)
{
	for (uint32_t i = 0; i < spec->mounts.count; i++) {
		const struct mount *m = LIST_AT(&spec->mounts, struct mount, i);
		const struct volume_options *o = m->volume_options;
		const char *type =
			o && o->driver ? labels_get(&o->driver->options, "type") : m->type;

		if (!m->read_only && slice_is(slice_of(type), "tmpfs"))
			return true;
	}
	return run_get(a, &spec->labels, RUN_TMPFS).count > 0;
}

bool early_check_precedes_engine(const struct container *c)
{
	int64_t checked_at = 0;

	/* The engine's log still has the checks from before a restart. */
	return time_parse(c->checked, &checked_at) < 0 || checked_at < c->started_at;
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
	k->awaits_engine = false;
	if (c->health != HEALTH_STARTING || c->is_paused || !early_check_precedes_engine(c))
		return;
	if (!k->began_ms) {
		k->began_ms = life->step->now_ms;
		pause_early_check(life, k, CHECK_PAUSE_MS);
	}
	k->awaits_engine = t->restart.run.health == HEALTH_STATUS_HEALTHY;
	if (k->awaits_engine) {
		pause_early_check(life, k, INSPECT_PAUSE_MS);
		return;
	}
	if (!c->check_command.count || !t->spec || !has_been_healthy(t) ||
	    mounts_tmpfs(life->step->arena, t->spec->spec.container_spec))
		return;
	if (k->due_ms > k->began_ms + GIVE_UP_MS)
		return;
	k->timeout_ms = c->check_timeout_ns > 0 ? (uint64_t)(c->check_timeout_ns / MS_NS) :
						  DEFAULT_TIMEOUT_MS;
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
	const bool has_next_step = k->request || k->awaits_engine;

	if (has_next_step && life->step->now_ms < k->due_ms)
		worker_retry_at(life->step, k->due_ms);
	return has_next_step && life->step->now_ms >= k->due_ms;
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
		k->has_passed = is_accepted && code == 0 &&
				life->step->now_ms - k->asked_ms <= k->timeout_ms;
		k->step = EARLY_CHECK_CREATE;
		pause_early_check(life, k, CHECK_PAUSE_MS);
	}
	/* inspect again: events were ignored during the call */
	task_to(life->tasks, t, PHASE_INSPECT);
}
