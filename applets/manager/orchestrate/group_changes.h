/* group_changes.h - queues all members of a sidecar group for a check when one changes. Pure. */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_CHANGES_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_CHANGES_H
#include "applets/manager/pass/pass.h"
#include "applets/manager/pass/work_queue.h"

/* Zeroed at first. */
struct group_changes {
	struct map names; /* private: the names of the services whose groups have changed */
	int has_groups; /* callers may read it: sidecar groups existed in the last pass */
};

void group_changes_done(struct group_changes *c);
/* Notes a change of a task or service; ignores other changes. */
void group_changes_note(struct group_changes *c, const struct change *change);
/* Adds the members of the noted groups to the queue, and forgets them. */
void group_changes_flush(struct group_changes *c, struct work_queue *queue, struct pass *pass);
#endif
