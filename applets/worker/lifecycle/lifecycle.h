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

/* Fills in what the engine's calls need: the network's name in the engine, and its gateway, where
 * dns answers. */
void lifecycle_describe_network(struct worker_task *t, struct network_attachment *n,
				const struct task_bridge *bridge);

/* Continues with a task whose image the engine has. */
void lifecycle_has_image(struct worker *w, struct worker_task *t);

/* Checks the networks of a running container, which may be one of the early version. Returns 1 if
 * that has chosen the task's next phase. */
int early_task_check(struct worker *w, struct worker_task *t, const struct container *c);
/* The functions of PHASE_REJOIN, which connects the network number t->attached. */
void early_rejoin_go(struct worker *w, struct worker_task *t);
void early_rejoin_reply(struct worker *w, struct worker_task *t,
			const struct event_engine_reply *ev);

/* Advances the observed state; ignores an earlier state. */
void task_observe(struct worker *w, struct worker_task *t, int state);
/* Moves to a phase, whose `go` runs as soon as there is room. */
void task_to(struct worker *w, struct worker_task *t, enum phase phase);
/* Frees t, which must have no call in progress and no container. */
void task_forget(struct worker *w, struct worker_task *t);
int task_has_failed(const struct worker_task *t);
int task_desired(const struct worker_task *t);
/* Returns 1 if the task's container must not run. */
int task_must_stop(const struct worker_task *t);
/* Returns the time between the stop signal and the kill; -1 if only the engine knows it. */
int64_t task_grace_ns(const struct worker_task *t);
#endif
