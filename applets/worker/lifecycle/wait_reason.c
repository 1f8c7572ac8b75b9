/* Implements wait_reason.h.
 *
 * The text is derived from the task's phase, and every phase has a text, so every wait has an
 * explanation. */
#include "applets/worker/lifecycle/wait_reason.h"
#include <stdio.h>
#include <string.h>
#include "applets/worker/bridges/leftover_bridges.h"
#include "applets/worker/lifecycle/lifecycle.h"
#include "applets/worker/network/seal_rules.h"

enum {
	/* no reason is reported before this time, in which a usual start finishes */
	AWAITED_QUIET_MS = 3000,
	AWAITED_REVIEW_MS = 1000,
};

static const char *explain_image_step(struct lifecycle *life, const struct worker_task *t)
{
	struct arena *a = life->step->arena;
	struct slice rest = slice_of(t->spec->spec.container_spec->image);
	const char *image = arena_str(a, slice_cut(&rest, '@'));

	switch (t->image_step) {
	case IMAGE_STEP_PULL:
		return arena_printf(a, "the engine is pulling %s", image);
	case IMAGE_STEP_FETCH:
		return arena_printf(a, "waiting for %s from other nodes", image);
	case IMAGE_STEP_LOOK:
	case IMAGE_STEP_COMPARE:
	case IMAGE_STEP_DONE:
		break;
	}
	return arena_printf(a, "the engine is inspecting %s", image);
}

/* Returns why the task waits for its volumes or its main containers, or NULL if it does not. */
static const char *explain_hold(struct lifecycle *life, const struct worker_task *t)
{
	if (volume_transfers_hold_task(life->duties, t))
		return "its volumes are being checked, copied or restored";
	return group_members_explain_wait(life->tasks, t);
}

static const char *explain_need(struct lifecycle *life, const struct worker_task *t)
{
	switch (t->need) {
	case NEED_IMAGE:
		return explain_image_step(life, t);
	case NEED_NETWORKS:
		return leftover_bridges_explain_wait(life->bridges, t->spec);
	case NEED_FILES:
		if (t->writing_files)
			return "its secrets and configs are being written";
		return "its secrets have not arrived from the managers";
	case NEED_VOLUMES:
		return t->call ? "the engine is creating its volumes" : explain_hold(life, t);
	case NEED_NOTHING:
		break;
	}
	return NULL;
}

static const char *explain_created(struct lifecycle *life, const struct worker_task *t)
{
	const char *seal = seal_rules_explain_wait(life->bridges->plane, t->spec,
						   life->engine->versions.is_podman);
	const char *hold = seal ? seal : explain_hold(life, t);

	if (hold)
		return hold;
	return "the managers have not allowed its start";
}

/* Returns why the task waits in its current phase, or NULL if it only waits for its turn. */
static const char *explain_phase(struct lifecycle *life, const struct worker_task *t)
{
	switch (t->phase) {
	case PHASE_PREPARE:
		return explain_need(life, t);
	case PHASE_CREATE:
		return "the engine is creating its container";
	case PHASE_CONNECT:
		return "the engine is connecting its container to its networks";
	case PHASE_READY:
	case PHASE_RESTARTABLE:
		return explain_created(life, t);
	case PHASE_HOOK:
		return "one of its hooks is running";
	case PHASE_HELD:
	case PHASE_INSPECT:
	case PHASE_CHECK:
	case PHASE_EARLY_CHECK:
	case PHASE_RUNNING:
	case PHASE_ATTACHED:
		return "the engine has not reported the state of its container";
	case PHASE_START:
		return "the engine is starting its container";
	case PHASE_STOP:
	case PHASE_DEAD:
	case PHASE_REMOVE:
		return "the engine is removing its container";
	case PHASE_COUNT:
		break;
	}
	return NULL;
}

static void review_preparing_task(struct lifecycle *life, struct worker_task *t)
{
	const bool lacks_room = t->queued && life->engine->quick >= WORKER_CALLS_MAX;
	const char *why = lacks_room ? NULL : explain_phase(life, t);
	char text[sizeof(t->awaited)];

	(void)snprintf(text, sizeof(text), "on %s, %s", life->engine->description.hostname,
		       why ? why : "the engine is busy with other tasks");
	if (strcmp(text, t->awaited) == 0)
		return;
	memcpy(t->awaited, text, sizeof(text));
	task_changed(life->tasks, t);
}

void wait_reason_review(struct lifecycle *life)
{
	if (life->step->now_ms < life->awaited_ms)
		return;
	life->awaited_ms = life->step->now_ms + AWAITED_REVIEW_MS;
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->state != TASK_PREPARING || !t->spec || !t->spec->spec.container_spec)
			continue;
		if (life->step->now_ms >= t->preparing_ms + AWAITED_QUIET_MS)
			review_preparing_task(life, t);
	}
}
