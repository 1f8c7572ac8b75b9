/* session.h - the node's session with the leader, and whether all its tasks have arrived. Pure.
 *
 * An "order" is a message from the leader. An "assignment" is an order that lists the node's tasks,
 * or changes to them. Each report is sent at once; nothing waits here for the next session. Calls
 * only step_context.h, and reads engine/. */
#ifndef SB_APPLETS_WORKER_SESSION_H
#define SB_APPLETS_WORKER_SESSION_H
#include "applets/worker/engine/engine.h"
#include "docker/logmux.h"

#define OLDER_SWARM_TEXT \
	"the swarm is too old for its swarmbox, so it only keeps its containers running: install " \
	"that version on all managers, and hold no level"
#define HOST_SHUTDOWN_TEXT "its host shuts down"
#define LEAVING_TEXT	   "its host leaves the swarm"

/* What the leader's messages show about a swarm whose protocol level is below LEVEL_OLDEST. */
struct older_swarm {
	/* the session's last order of this kind showed an older swarm */
	bool by_node, by_transfers;
	uint64_t tell_ms;
	bool is_told; /* reported; stays set across sessions until an assignment is accepted */
};

struct worker_session {
	struct step_context *step;
	const struct worker_engine *engine;
	/* synced: the node has the leader's assignment `version`, and can apply changes to it */
	int is_up, synced;
	uint64_t id, version, generation; /* generation: counts the complete assignments */
	int settled; /* the complete first assignment has arrived */
	int is_partial; /* the leader has announced more changes than have arrived */
	int netmap_settled; /* the complete first netmap of the session has arrived */
	struct older_swarm older;
	/* As in the last struct session_node: */
	int prunes_images, limits_logs;
	uint32_t heartbeat_ms; /* from the last struct session_node, or 0 before the first */
	int is_autonomous; /* as in the last struct session_node, also a stored one */
	int is_recalled; /* the assignments are from the disk: no leader has sent any yet */
	/* The node has a session, but gets no answer, because the managers have no leader or the
	 * leader is in safe mode. The state begins at unanswered_ms, which is 0 once an assignment
	 * has arrived. */
	int is_unanswered;
	uint64_t unanswered_ms;
	int leaving; /* the node leaves the swarm */
	int news; /* the description or the engine's state must be sent */
	int has_announced_exit; /* shutdown.c sets this and the next */
	int is_vacating; /* the node reports that it is down */
};

/* Returns true if the node cannot expect any order from a manager. */
static inline bool session_is_alone(const struct worker_session *session)
{
	return !session->is_up || session->is_unanswered;
}

/* ---- send.c: messages to the leader ---- */

/* Asks the leader to send the complete list of the node's tasks again. */
void status_resync(struct worker_session *session);
void status_log(const struct worker_session *session, const struct session_log *log);
/* Sends at most LOG_TEXT_MAX bytes of a log as `data`, which needs no credit. */
void status_log_text(const struct worker_session *session, uint64_t id, enum logmux_stream stream,
		     struct slice text);
void status_output(const struct worker_session *session, struct session_output *output);
/* Sends a report without statuses, if there is a session. */
void status_usage(const struct worker_session *session, struct session_report *report);
/* Asks the managers for network addresses for containers outside any service. attach: a list of
 * struct task (model/session.h). */
void status_attach(const struct worker_session *session, const struct list *attach);
/* Sends a report with statuses, in as many messages as they need. */
void send_in_parts(const struct worker_session *session, struct session_report *report);

/* ---- older_swarm.c: a swarm below LEVEL_OLDEST ---- */

/* Returns true if the leader's message must be ignored because the swarm's protocol level is too
 * old. The node keeps its session, so it does not count as down. It asks for all its tasks as soon
 * as a message shows that the level has risen. */
bool older_swarm_refuses(struct worker_session *session, const struct session_order *order);
/* Returns true while the present session's orders are ignored. */
bool older_swarm_is_seen(const struct worker_session *session);
/* If the leader's messages stay ignored because the swarm is too old, reports that once: in the
 * log, as a problem, and to the leader, which then gives the node no tasks. Call it after each
 * event. */
void older_swarm_pump(struct worker_session *session);
#endif
