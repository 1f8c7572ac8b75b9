/* projected_sources.h - the sources of projected files (model/projected.h) that this manager's host
 * has. I/O.
 *
 * A task of this node starts with the source itself, unless that is gone, is hidden from the
 * node's container, or has changed and the service was rolled back. A task whose folder is deleted
 * restarts in place. A task on any node that reads a copy of a changed source is a problem of this
 * node.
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
	struct engine_client api; /* this node's own */
	struct engine_client_handler handler;
	struct problems stale; /* of the last comparison */
	struct map restarted; /* the processes that have lost their folders, by their ids */
	struct map mounts; /* during a round: a process's id -> the text of its mounts */
	uint64_t digest; /* of the state and the sources at the last round */
	uint64_t rounds, calls;
};

/* Starts to watch, on a manager. */
void projected_sources_start(struct projected_sources *s);
void projected_sources_done(struct projected_sources *s);
/* Points the links that EFFECT_TASK_FILES has just made to their sources. */
void projected_sources_link(struct projected_sources *s, const struct effect_task_files *x);
#endif
