/* peer_message.h - what managers say to each other beside Raft's messages, as bytes. Pure.
 *
 * Raft's may be lost; all others rely on the connection: whole and in order until it is down.
 *
 * Little endian: kind u8; PEER_RAFT: the message (raft/message.h). All others: id u64, status
 * u16, more u8, uid 16, then method, target, type, headers and body, each with its length u32.
 */
#ifndef SB_APPLETS_MANAGER_PEER_MESSAGE_H
#define SB_APPLETS_MANAGER_PEER_MESSAGE_H
#include "applets/manager/state/entry.h"
#include "base/buf.h"

enum peer_kind {
	PEER_RAFT = 1,
	/* to the leader; a manager asks for itself only */
	PEER_JOIN,		/* id = the raft id that asks to be a member; body = its about
				 * text */
	PEER_LEAVE,		/* the same, to end its membership */
	/* a user's request, from the manager that received it to the leader */
	PEER_REQUEST,		/* id; uid; method, target, type, body */
	PEER_GONE,		/* id: the client left */
	/* and back */
	PEER_REPLY,		/* id; status (0: we are not the leader, try again); more; type,
				 * headers, body */
	PEER_CHUNK,		/* id; more; body. status 1: the rest of the answer is lost */
	/* an agent's session, from the manager that the agent is connected to, to the leader */
	PEER_SESSION_UP,	/* id; body = node id; target = the agent's address */
	PEER_SESSION_DOWN,	/* id (0: all of this manager); status 1: its host is silent */
	PEER_REPORT,		/* id; body */
	/* and back */
	PEER_ORDER,		/* id; body */
	PEER_SESSION_DROP,	/* id; status, as of EFFECT_SESSION_DROP */
	/* from a new leader to all managers */
	PEER_LEADING,		/* -: send requests and sessions to it now */
	/* the leader's answer to PEER_LEAVE, or to PEER_JOIN of a worker: the change of the
	 * configuration that took it out is committed */
	PEER_LEFT,		/* id = the raft id that is not a member */
	/* a read: the manager that received it answers it from its own state, and asks the leader
	 * how new that state must be */
	PEER_READ,		/* id. Answer: PEER_INDEX, or PEER_REPLY with status 0 */
	PEER_INDEX,		/* id; body = index u64: the read is correct from a state that has
				 * this entry applied */
	/* for an answer in pieces, to the manager that writes it */
	PEER_SENT,		/* id: all pieces so far have gone out to the client;
				 * body = their number u64 */
	/* from a follower that got PEER_JOIN or PEER_LEAVE */
	PEER_ASK_LEADER,	/* id = the leader's raft id; body = its about text */
	/* to each member, first on each connection: several managers vote (outdated.c) */
	PEER_MEMBERS,		/* id = index in the log; body = its term u64, the configuration */
	/* next on each connection, and when the second number changes (levels.c) */
	PEER_LEVEL,		/* id = the level of the sender's binary; status = the level that it
				 * asks of the receiver's */
	/* from the leader to each manager (clocks.c) */
	PEER_CLOCK,		/* id = now_ns of struct leader_clock; body = its ahead_ns u64 */
	/* likewise, from level 8 on (idle_copies.c) */
	PEER_CONFIRMED,		/* body = JSON of struct session_round, with ROUND_REMINDER */
	PEER_KIND_LAST = PEER_CONFIRMED,
};

/*
 * What the receiver of a message knows of its sender: from the state, the configuration, and (if
 * newer than the state) the sender's certificate. membership_standing looks it up for each message.
 * A higher standing may send all that a lower one may.
 */
enum standing {
	STANDING_NONE,		/* not a manager: demoted, removed, or always a worker */
	STANDING_PEER,		/* a manager that is not yet a member of Raft; a demoted manager
				 * that is still a member; or a manager whose certificate is newer
				 * than our state */
	STANDING_MANAGER,	/* a manager, and a member of Raft under this id */
};

/* The standing that a sender of this kind of message needs; below it the message is ignored. */
enum standing peer_message_needs(enum peer_kind kind);

/* No connection takes more at once, see applets/daemon/managing/manager_links.h. */
enum { PEER_MESSAGE_MAX = 8 << 20 };

struct peer_message {
	enum peer_kind kind;
	uint64_t id;
	int status, more;
	struct request_id uid;
	struct slice method, target, type, headers;
	struct slice body;	/* of PEER_RAFT: all there is */
};

void peer_message_build(struct buf *out, const struct peer_message *m);
/* 0; the slices are borrowed from bytes. ERR_CORRUPT. */
int peer_message_parse(struct slice bytes, struct peer_message *m);
#endif
