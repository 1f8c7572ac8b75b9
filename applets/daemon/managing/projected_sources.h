/* projected_sources.h - watches the originals of projected files on this manager's host. I/O.
 *
 * A projected file (model/projected.h) is a bind mount whose content is copied to the nodes. Its
 * original is also called its source. A task on this node mounts the original instead of the copy,
 * unless the original is gone, is hidden from the node's container, or has changed and the service
 * was rolled back. A task whose mounted folder is deleted restarts in place. If a task on any node
 * reads a copy whose original has changed, this node reports a problem.
 *
 * A round is one periodic check of all originals.
 *
 * docs/reference/mounts.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_PROJECTED_SOURCES_H
#define SB_APPLETS_DAEMON_MANAGING_PROJECTED_SOURCES_H
#include "applets/daemon/managing/managing.h"
#include "io/engine_client.h"
#include "applets/lib/model/problem.h"

struct projected_sources {
	struct loop *loop;
	struct managing *managing;
	struct problems *problems;
	/* private */
	struct loop_timer timer;
	struct engine_client api; /* a client of this node's own API */
	struct engine_client_handler handler;
	struct problems stale; /* the outdated copies that the last comparison found */
	/* the pids of the tasks that were restarted because their folder was deleted */
	struct map restarted;
	/* during one periodic check: a process's id -> the text of its mountinfo */
	struct map mounts;
	/* a hash of the swarm's state and of the original files at the last check */
	uint64_t digest;
	uint64_t rounds, calls;
};

/* Starts to watch, on a manager. */
void projected_sources_start(struct projected_sources *s);
void projected_sources_done(struct projected_sources *s);
/* Points the symbolic links that EFFECT_TASK_FILES has just made for a task's bind mounts to the
 * original files on this host. */
void projected_sources_link(struct projected_sources *s, const struct effect_task_files *x);
#endif
