/* frames.h - splits a byte stream into messages, and encodes the first message of each connection.
 * Pure.
 *
 *	frame	length u32, that many bytes
 *	hello	"SWBX", version u32, id u64, boot u64, turn u64	(a manager's first frame)
 *	agent	"SWAG", version u32	(an agent's first frame)
 *	enrol	"SWCR", the request	(the first frame of a node that needs a certificate)
 *	answer	status u16, the answer to that request
 *	transfer "SWTR", the request	(the first frame of a node that wants an image or a volume)
 *	call	"SWCL", "ADDRESS:PORT"	(from a leader that looks for its worker)
 *
 * Little endian. A later version may append fields to a hello, which older versions ignore. If they
 * must not ignore a change, it needs a new version number.
 */
#ifndef SB_CODEC_FRAMES_H
#define SB_CODEC_FRAMES_H
#include <stdint.h>
#include "base/buf.h"
#include "base/err.h"
#include "base/ip.h"
#include "base/slice.h"

#define TRANSFER_GREETING "SWTR"
#define CALL_GREETING "SWCL"
/* Replaces the hello of an agent whose host lacks the node's address; 0.3 refuses it. Its sessions
 * have WAITING_ADDRESS, from which no host connects. They only learn whether they are a clone's. */
#define WAITING_GREETING "SWWT"
#define WAITING_ADDRESS ip_of_v4(UINT32_MAX)

enum {
	FRAMES_HEAD = 4,
	FRAMES_KEEP = 64 << 10,		/* memory kept for the next incomplete frame */
	FRAMES_PROOF = 64,		/* a frame gets its whole memory when 1/64 of it is here */
	HELLO_VERSION = 2,
	HELLO_LEN = 32,
	HELLO_MAX = 256,		/* room for the hello of later versions */
	AGENT_VERSION = 1,
	AGENT_LEN = 8,
	ENROL_HEAD = 4,
	ENROL_ANSWER_HEAD = 2,
	GREETING_MAX = 4096,		/* for a first frame: a request and a token in JSON */
};

/* Reassembles frames. Needs memory only for one incomplete frame, and at most FRAMES_PROOF times
 * the bytes received. */
struct frames {
	struct buf held;	/* private, as all fields */
	uint32_t max;
};

/* max: limit for the body of a frame. */
void frames_init(struct frames *f, uint32_t max);
void frames_done(struct frames *f);
/* Frees the memory, unless a frame is incomplete. The body returned last becomes invalid. */
void frames_trim(struct frames *f);
/* Changes the limit from the next frame on. */
void frames_set_max(struct frames *f, uint32_t max);
/*
 * Returns the next frame. 1: *body is its body, valid until the next call or until the bytes of *in
 * are gone; *in is the unread rest. 0: all of *in is consumed, feed more. ERR_LIMIT: a frame
 * exceeds max, and the stream cannot be read further.
 */
int frames_next(struct frames *f, struct slice *in, struct slice *body);
/* Appends a frame; body.len must fit into 32 bits. */
void frames_add(struct buf *out, struct slice body);
/* Appends one frame whose body is head and then body. */
void frames_add_two(struct buf *out, struct slice head, struct slice body);

/* A manager's first message. The dialed manager sends its hello first, then the dialing one, then
 * the first one again: that confirms the connection (applets/daemon/managing/manager_links.h). */
struct hello {
	uint32_t version;
	uint64_t id;		/* raft id, not 0 */
	uint64_t boot;		/* a random number that identifies the process */
	uint64_t turn;		/* counts this process's confirmations */
};

/* Writes a hello of HELLO_VERSION as the body of a frame. */
void hello_build(uint8_t out[HELLO_LEN], const struct hello *h);
/* ERR_CORRUPT: not a hello. ERR_UNSUPPORTED: another version; only h->version is set. */
int hello_parse(struct slice body, struct hello *h);

/* Writes an agent's first message, of AGENT_VERSION, as the body of a frame. */
void agent_hello_build(uint8_t out[AGENT_LEN]);
/* ERR_CORRUPT: not an agent's message. ERR_UNSUPPORTED: another version, which *version is set
 * to. */
int agent_hello_parse(struct slice body, uint32_t *version);

/* Says what to do about a node with another version of a protocol. Returns ERR_UNSUPPORTED. */
int hello_refuse(struct errmsg *msg, const char *protocol, uint32_t version, uint32_t own_version);

/* Write a request for a certificate, and the answer to it, as bodies of frames. */
void enrol_build(struct buf *out, struct slice request);
void enrol_answer_build(struct buf *out, int status, struct slice answer);
/* Returns 1 if body is such a request; *request is borrowed from body. */
int enrol_parse(struct slice body, struct slice *request);
/* 0, with *answer borrowed from body. ERR_CORRUPT: body is too short. */
int enrol_answer_parse(struct slice body, int *status, struct slice *answer);
#endif
