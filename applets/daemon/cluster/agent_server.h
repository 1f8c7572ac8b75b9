/* agent_server.h - a manager's connections to the nodes' agents. I/O.
 *
 * cluster_port.h accepts them; the other side is agent_client.h. The first byte of
 * each frame is its kind:
 *
 *	'P'	beat period u32, window u32, in ms: the manager's first frame
 *	'B'	the agent's heartbeat, after a period without another frame
 *	'H'	period u32, in ms: the agent uses this longer one; 0: that of 'P'
 *	'M'	a message of the session, in either direction
 *	'R'	begin a new session on this connection: manager to agent; the agent repeats it
 *	'X'	this node was removed from the swarm: manager to agent, its last message
 *
 * An agent that is silent for AGENTS_PERIODS periods is disconnected. After a connection ends, the
 * agent waits for a random part of the window, so that the agents of a stopping manager do not all
 * connect to another one at the same time. The window grows with the number of agents, because each
 * connection costs a handshake.
 *
 * All agents together have a limited share of the loop's time (LANE_SESSIONS) and of memory for
 * incomplete messages; what exceeds it waits in the sockets. Each message also costs
 * AGENTS_MESSAGE_US and AGENTS_KB_US of the lane's time, for the work that it causes at the leader,
 * and each answer AGENTS_SENT_KB_US: an agent may ask for all its assignments. A full piece of a
 * stream (model/window.h) and its confirmation cause no pass, so only their CPU time counts.
 *
 * An idle connection needs 2 KB, and CHANNEL_MEMORY while a record is under way; the agent needs
 * 17 KB. An iteration of the loop handles only the connections that have something to send.
 *
 * Callbacks are called from the loop, or from inside agent_server_take. A callback may call every
 * function but agent_server_done.
 */
#ifndef SB_APPLETS_DAEMON_CLUSTER_AGENT_SERVER_H
#define SB_APPLETS_DAEMON_CLUSTER_AGENT_SERVER_H
#include "base/map.h"
#include "base/slice.h"
#include "applets/daemon/ports/channel.h"
#include "io/loop.h"

enum {
	AGENTS_MAX = 16384,		/* 700 MB if all stop within a record; a lower limit for
					 * descriptors may apply first */
	AGENTS_SHAKE_MS = 4,		/* CPU time that a manager needs for each new connection */
	AGENTS_MESSAGE_US = 100,	/* so all agents together can send 10,000 messages a
					 * second */
	AGENTS_KB_US = 40,		/* and 25 MB a second */
	AGENTS_SENT_KB_US = 20,		/* to write and encrypt assignments */
	AGENTS_MESSAGE_MAX = 8 << 20,	/* to an agent: as between managers, because managers
					 * forward these messages. Agents' own messages have
					 * SESSION_REPORT_MAX */
	AGENTS_PERIODS = 3,		/* two heartbeats may be late */
	AGENTS_LINGER_MS = 1000,	/* after 'X': the agent closes the connection when it has
					 * received that */
	AGENTS_PARAMETERS = 8,		/* number of bytes after 'P' */
};

struct agent_server_handler {
	void *context;
	/* Returns a number for a new connection that was never used before. */
	uint64_t (*draw)(void *context);
	/* An agent connected from that address; node_id: the common name in its certificate,
	 * valid during the call. */
	void (*up)(void *context, uint64_t id, const char *node_id, struct ip address);
	/* The connection closed: the last messages may be lost. is_silent: see struct channel. */
	void (*down)(void *context, uint64_t id, int is_silent);
	/* body is valid during the call. */
	void (*message)(void *context, uint64_t id, struct slice body);
};

struct agent_session_end;

struct agent_server {		/* all private */
	struct loop *loop;
	const struct agent_server_handler *handler;
	uint32_t period_ms, window_ms;
	struct map ends;		/* by id */
	struct channel_memory memory;
	struct agent_session_end *full;		/* connections with something to send */
};

/* Borrows handler. period_ms, window_ms: sent to each new agent. */
void agent_server_init(struct agent_server *a, struct loop *l,
		       const struct agent_server_handler *handler, uint32_t period_ms,
		       uint32_t window_ms);
/* Sends the queued messages as far as possible without waiting, and closes all connections; no
 * callback. */
void agent_server_done(struct agent_server *a);
/* Takes over an agent's connection (port_handler.agent). 0: a owns c now. ERR_LIMIT with c->why:
 * AGENTS_MAX are connected, and the caller still owns c. */
int agent_server_take(struct agent_server *a, struct channel *c, struct ip address);
/* The functions below do nothing if the id is unknown. */
/* Queues a message of at most AGENTS_MESSAGE_MAX - 1 bytes. If more than CHANNEL_OUT_MAX wait,
 * closes the connection: `down` follows. */
void agent_server_send(struct agent_server *a, uint64_t id, struct slice body);
/* Ends the session and begins another one on the same connection. When the agent has answered,
 * `down` for id and `up` for a new id follow; until then messages are dropped in both
 * directions. */
void agent_server_restart(struct agent_server *a, uint64_t id);
/* Tells the agent that its node was removed from the swarm, and ignores everything that it sends
 * afterwards; `down` follows. */
void agent_server_refuse(struct agent_server *a, uint64_t id);
/* Closes the connection without a message; `down` follows. */
void agent_server_close(struct agent_server *a, uint64_t id);
/* Sends the queued messages: call it at the end of each iteration of the loop. */
void agent_server_flush(struct agent_server *a);
#endif
