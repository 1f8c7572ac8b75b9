/* lifecycle.h - the phases of a task, and the functions of task.c that they need. Pure. */
#ifndef SB_APPLETS_WORKER_LIFECYCLE_H
#define SB_APPLETS_WORKER_LIFECYCLE_H
#include "applets/worker/private.h"
#include "docker/image.h"

/*
 * Functions of one phase. go: called when no call is in progress and there is room for one: makes
 * the phase's call, or moves to another phase, or does nothing and so waits for the manager or an
 * engine event. reply: handles the answer (status > 0).
 */
struct wphase_row {
	void (*go)(struct worker *w, struct worker_task *t);
	void (*reply)(struct worker *w, struct worker_task *t, const struct event_engine_reply *ev);
};

extern const struct wphase_row lifecycle_table[PHASE_COUNT];

/* Advances the observed state; ignores an earlier state. */
void task_observe(struct worker *w, struct worker_task *t, int state);
/* Moves to a phase, whose `go` runs as soon as there is room. */
void task_to(struct worker *w, struct worker_task *t, enum phase phase);
/* Frees t, which must have no call in progress and no container. */
void task_forget(struct worker *w, struct worker_task *t);
/* Frees the stream of a completed pull. */
void task_pull_done(struct worker_task *t);
int task_has_failed(const struct worker_task *t);
int task_desired(const struct worker_task *t);
/* Returns 1 if the task's container must not run. */
int task_must_stop(const struct worker_task *t);
/* Returns the time between the stop signal and the kill; -1 if only the engine knows it. */
int64_t task_grace_ns(const struct worker_task *t);
#endif
