/* log_flow.h - flow control for one client's stream of logs. Pure.
 *
 * A log can be larger than any buffer, and shares its connections with heartbeats, orders and
 * commands. So both hops have a window (credit.h):
 *
 *	nodes --- pieces, by credit ---> the leader's queue --- pieces, by credit ---> client
 *
 * The client may be connected to another manager. The nodes get new credit only while the queue is
 * short, so a client that does not read stops the engines' logs, and nothing else.
 */
#ifndef SB_APPLETS_MANAGER_API_STREAMS_LOG_FLOW_H
#define SB_APPLETS_MANAGER_API_STREAMS_LOG_FLOW_H
#include "applets/manager/api/streams/credit.h"
#include "base/map.h"
#include "applets/lib/model/session.h"
#include "applets/lib/step/step.h"

/* One node that sends logs into a client's stream, with that node's credit (struct
 * session_logs). */
struct log_sender;

struct client_log_flow {
	struct buf queue; /* output for the client, which the owner appends */
	struct address client; /* private, as all fields below */
	size_t sent_bytes; /* the bytes of the queue that have been sent */
	struct credit credit;
	uint64_t passed; /* the pieces that the client has received */
	struct map senders; /* struct log_sender, by the address of the node's session */
};

void log_flow_init(struct client_log_flow *f, struct address client);
/* Frees the memory, without notifying the nodes or the client. */
void log_flow_done(struct client_log_flow *f);

/* Adds one log to the client's stream, and returns the sender for that log's node. `order` is the
 * request to the node, and must already have its id; this sets its flow and credit. */
struct log_sender *log_flow_join(struct client_log_flow *f, struct address session,
				 struct session_logs *order);
/* Removes a log. Removing a node's last log frees the sender. fx: NULL if the node is
 * unreachable. */
void log_flow_leave(struct client_log_flow *f, struct log_sender *from, struct effects *fx);
/* Counts a chunk of log that the node has sent. Returns false if the node has exceeded its
 * credit. */
[[nodiscard]] bool log_flow_count(struct log_sender *from, size_t size_bytes);

/* Records how many pieces the client has received; UINT64_MAX means all. */
void log_flow_passed(struct client_log_flow *f, uint64_t pieces, uint64_t now_ms);
/* Sends pieces to the client and credit to the nodes, as far as the windows allow. */
void log_flow_run(struct client_log_flow *f, struct effects *fx, uint64_t now_ms);
/* Returns how much of the queue is not sent yet. */
size_t log_flow_waiting_bytes(const struct client_log_flow *f);
/* Returns true if the client has received the whole queue. */
bool log_flow_is_delivered(const struct client_log_flow *f);
#endif
