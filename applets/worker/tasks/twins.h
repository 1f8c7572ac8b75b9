/* twins.h - handles a task's container that another program has recreated (a "twin"). Pure.
 *
 * An updater such as Watchtower stops a container, removes it, and starts a copy with the same
 * labels. The copy is in no netmap, and no fence or move would stop it, yet it writes to the task's
 * volumes. The stop also looks like a user's, after which the service would stay down.
 *
 * So the ended task adopts the copy as its container, and stops it. It also removes the copy, which
 * a restart policy would otherwise start with the engine. It then reports CAUSE_TWIN, and the
 * managers give the slot a new task. While the task's own container exists, other containers with
 * its labels are left alone, because an image from `docker commit` has those labels too. */
#ifndef SB_APPLETS_WORKER_TASKS_TWINS_H
#define SB_APPLETS_WORKER_TASKS_TWINS_H
#include <stdbool.h>
#include "applets/lib/engine/container.h"

enum {
	TWINS_ID_SIZE = 65, /* the size of a container's id, with its NUL */
	/* How long to wait for a recreated container: an updater stops all outdated containers
	 * before it creates the first copy. */
	TWINS_WAIT_MS = 5 * 60 * 1000,
	/* Some updaters start the copy first, and then remove the task's container at once. */
	TWINS_EARLY_MS = 60 * 1000,
};

struct twins {
	char own[TWINS_ID_SIZE]; /* the container that the task has started; "": none yet */
	/* a recreated container that the task has not adopted yet, or "" */
	char other[TWINS_ID_SIZE];
	uint64_t noted_ms; /* when the engine last reported `other` */
	bool has_run; /* the adopted container has run, which is not reported yet */
	/* until this time the task's files are kept, because a recreated container needs them to
	 * start; or 0 */
	uint64_t awaited_ms;
};

struct worker_task;
struct worker_tasks;

/* Returns true if that container, which has the task's labels, is not the task's own. */
bool twins_is_other(const struct worker_task *t, struct slice container);
/* Remembers a container that has the task's labels but is not its own. Ignores an id that is too
 * long. */
void twins_note(const struct worker_tasks *tasks, struct worker_task *t, struct slice container);
/* Restores the id of the task's own container from a stored status that shows a start. id is "" if
 * that container is gone. */
void twins_recall(const struct worker_tasks *tasks, struct worker_task *t, const char *id);
/* Handles the removal of the task's own container. Another container that has long existed beside
 * it is not a replacement, and is forgotten. */
void twins_saw_removal(const struct worker_tasks *tasks, struct worker_task *t);
/* Begins to wait for a recreated container, because the task is ending without its own. */
void twins_await(struct worker_tasks *tasks, struct worker_task *t);
/* Ends the wait of twins_await when it is due, or sets the timer. */
void twins_review(struct worker_tasks *tasks, struct worker_task *t);
/* Handles the inspection of a recreated container, and stops it if it runs. */
void twins_inspected(struct worker_tasks *tasks, struct worker_task *t, const struct container *c);
/* For PHASE_DEAD: adopts a recreated container, removes it if it has run, and then reports it.
 * Returns true if the task is in another phase now. */
bool twins_settle(struct worker_tasks *tasks, struct worker_task *t);
#endif
