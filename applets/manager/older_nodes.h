/* older_nodes.h - the leader's refusal of nodes that are too old for it (model/older.h). Pure.
 *
 * Such a node keeps its connection, but its session is not served, and only its description is
 * read. A closed connection would make it dial again at once, and SESSION_REMOVED would be final.
 * Without instructions from the leader it keeps its containers, as it does whenever there is no
 * leader.
 *
 * One thing would still stop the containers: fencing (COPY_FENCE_LABEL), by which a node that is
 * cut off stops the tasks of a copied volume, so that the copy can take over. No copy takes over
 * from a refused node, so the leader turns that node's fencing off.
 *
 * sessions.c calls this module, and owns the sessions.
 */
#ifndef SB_APPLETS_MANAGER_OLDER_NODES_H
#define SB_APPLETS_MANAGER_OLDER_NODES_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/session.h"
#include "applets/lib/step/step.h"

/* The refused nodes of one leadership. Zeroed at first. */
struct older_nodes {
	struct map all; /* private: node id -> struct older_node */
	/* private: the Raft index at which all these nodes were last known to exist */
	uint64_t checked_index;
};

void older_nodes_done(struct older_nodes *o);
/* Records the unserved session of a node that is too old, as far as the leader knows. */
void older_nodes_hold(struct older_nodes *o, const char *node_id, struct address session);
/* Forgets a node that has been upgraded. */
void older_nodes_release(struct older_nodes *o, const char *node_id);
/* Answers a report of a refused session. If the report has a description, it must be that of an old
 * version. Returns true if the session must begin again. */
bool older_nodes_refuse(struct older_nodes *o, const struct state *s, const char *node_id,
			const struct session_report *report, struct effects *fx);
/* Forgets a node that has been removed, and returns its last session. The session's id is 0 if no
 * node is left to forget. */
struct address older_nodes_next_removed(struct older_nodes *o, const struct state *s);
#endif
