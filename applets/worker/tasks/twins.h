/* twins.h - containers that another program has made in the place of a task's. Pure.
 *
 * An updater such as Watchtower stops a container, removes it, and starts a copy with the same
 * labels. That twin is in no netmap, and no fence or move would stop it, yet it writes to the
 * task's volumes. And the stop looks like a user's, after which the service would stay down.
 *
 * So the ended task takes the twin as its container, and stops it. It removes the twin, which a
 * restart policy would start with the engine, and then reports CAUSE_TWIN, for which the managers
 * give the slot a new task. While the task's own container exists, others with its labels are left
 * alone: an image of `docker commit` has them, too. */
#ifndef SB_APPLETS_WORKER_TASKS_TWINS_H
#define SB_APPLETS_WORKER_TASKS_TWINS_H
#include <stdbool.h>
#include "applets/lib/engine/container.h"

enum {
	TWINS_ID_SIZE = 65, /* of a container's id, with its NUL */
	/* An updater stops all outdated containers before it creates the first twin. */
	TWINS_WAIT_MS = 5 * 60 * 1000,
	/* Some start the twin first, and then remove the task's container at once. */
	TWINS_EARLY_MS = 60 * 1000,
};

struct twins {
	char own[TWINS_ID_SIZE]; /* the container that the task has started; "": none yet */
	char other[TWINS_ID_SIZE]; /* a twin that the task has not taken yet, or "" */
	uint64_t noted_ms; /* when the engine has last told of that twin */
	bool has_run; /* the twin that it has taken, and has yet to report */
	uint64_t awaited_ms; /* until then its files stay, without which no twin starts; 0: over */
};

struct worker_task;
struct worker_tasks;

/* Returns true if that container, which has the task's labels, is not the task's own. */
bool twins_is_other(const struct worker_task *t, struct slice container);
/* Remembers such a container. A longer id than the engines' is ignored. */
void twins_note(const struct worker_tasks *tasks, struct worker_task *t, struct slice container);
/* Learns the task's own container from its stored status, which has a start. id: "" if that
 * container is gone. */
void twins_recall(const struct worker_tasks *tasks, struct worker_task *t, const char *id);
/* Handles the event of the own container's removal. A long-standing neighbour is no twin. */
void twins_saw_removal(const struct worker_tasks *tasks, struct worker_task *t);
/* Begins to wait for a twin, as the task ends without its container. */
void twins_await(struct worker_tasks *tasks, struct worker_task *t);
/* Ends that wait when it is due, or sets the timer. */
void twins_review(struct worker_tasks *tasks, struct worker_task *t);
/* Handles the inspection of a twin: it is stopped if it runs. */
void twins_inspected(struct worker_tasks *tasks, struct worker_task *t, const struct container *c);
/* For PHASE_DEAD: takes a twin, removes it if it has run, and then reports it. Returns true if the
 * task is in another phase now. */
bool twins_settle(struct worker_tasks *tasks, struct worker_task *t);
#endif
