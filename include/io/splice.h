/* splice.h - forwards bytes between two connected sockets, in both directions. I/O.
 *
 * Small messages are copied through one buffer that all relays share. After a read of RELAY_STREAM
 * bytes a direction continues with splice(2) through a pipe from a small pool, until the stream
 * pauses. (Measured over the loopback: copying answers of 2 to 16 KB costs 3 to 8 % less, from 16
 * to 130 KB there is hardly a difference, and splicing 4 MB costs 0.36 times as much as copying.)
 * Descriptors are registered once, edge-triggered; a short read counts as "drained", so there is no
 * extra read for EAGAIN.
 *
 * If one side does not accept its bytes, the other side is not read. Up to RELAY_BUFFER bytes per
 * direction wait meanwhile, in a kernel pipe or on the heap. When half of RELAY_HELD_MAX is used,
 * each direction reads only RELAY_TIGHT at a time, so that peers that do not read leave enough
 * memory for all others.
 * A half-close is forwarded. A reset, or any error, resets both sides, so that a truncated answer
 * is not mistaken for a complete one. Bytes that a side sent before it stopped accepting are
 * delivered first.
 */
#ifndef SB_IO_SPLICE_H
#define SB_IO_SPLICE_H
#include <stdint.h>
#include "base/slice.h"
#include "io/loop.h"

enum {
	RELAY_BUFFER = 65536,	/* size of the shared buffer, and the most that one direction
				 * holds, apart from splice_give */
	RELAY_STREAM = 16384,	/* bytes in one read from which splicing is cheaper */
	RELAY_TURN = 16,	/* reads of one direction in an iteration of the loop */
	RELAY_PIPES = 256,	/* pipes in use at once, 2 descriptors each; further streams are
				 * copied */
	RELAY_PIPES_IDLE = 16,	/* kept open for the next stream */
	RELAY_HELD_MAX = 64 << 20,	/* heap bytes of a pool: the first half holds 512 full
					 * buffers, */
	RELAY_TIGHT = 2048,		/* the second half both directions of 8,192 relays */
};

/* The events for a watch that is already registered when splice_start gets it. */
#define RELAY_EVENTS (EPOLLIN | EPOLLOUT | EPOLLRDHUP | (uint32_t)EPOLLET)

/* What relays share: one for each loop. Lives in the caller's memory; all fields are private. */
struct splice_pool {
	struct loop *loop;
	char *buffer;
	int idle[RELAY_PIPES_IDLE][2];
	uint32_t idle_count;
	uint32_t pipe_count;	/* idle and in use */
	uint32_t pipes_max;	/* RELAY_PIPES; the caller may set less */
	uint32_t held;
};

/* One socket, and the bytes received from it that are not yet delivered to the other one. */
struct splice_side {
	struct loop_watch watch;
	uint64_t bytes;		/* read: received from this side */
	char *held;		/* private, as all below */
	uint32_t held_at, held_len;
	int pipe[2];		/* -1: no pipe */
	uint32_t piped;		/* bytes in the pipe */
	uint32_t burst;		/* bytes spliced since the socket was last drained */
	uint8_t readable;	/* may have bytes that no event will announce */
	uint8_t hangup;		/* the peer has closed: read until 0 */
	uint8_t streaming;
	uint8_t ended;		/* read completely */
	uint8_t passed;		/* the end was forwarded to the other side, or that side accepts no
				 * more */
};

struct splice {
	struct splice_side side[2];
	/* Called once, after both descriptors are closed; may free the struct. err: 0, or ERR_IO (a
	 * side was reset), ERR_LIMIT (RELAY_HELD_MAX). */
	void (*done)(struct splice *r, int err);
	void *context;			/* for the caller's use */
	uint64_t moved_ms;		/* read: when bytes last arrived, or the time of
					 * splice_init */
	struct splice_pool *pool;	/* private, as all fields below */
	struct loop_timer again;
	int err;
};

void splice_pool_init(struct splice_pool *p, struct loop *l);
/* Frees the pool. All relays must have ended. */
void splice_pool_done(struct splice_pool *p);

/* Initialises r. Zero it first, except for `done`, `context` and watches that are already
 * registered. */
void splice_init(struct splice *r, struct splice_pool *p);
/*
 * Adds bytes (copied) that were already read from side `from`, to be sent to the other side first.
 * Once per side, before splice_start. 0, or ERR_LIMIT (over RELAY_HELD_MAX).
 */
int splice_give(struct splice *r, int from, struct slice bytes);
/*
 * Takes over both sockets. A side whose watch is registered (with RELAY_EVENTS) keeps its
 * registration, and its fd parameter is ignored; the caller passes on pending events with
 * r->side[i].watch.call. 0, or ERR_LIMIT / ERR_IO: then call splice_stop; the caller still owns a
 * descriptor whose side is not registered. `done` is never called from inside splice_start.
 */
int splice_start(struct splice *r, int fd0, int fd1);
/* Ends the relay at once without calling `done`: closes registered descriptors and frees the
 * buffers. */
void splice_stop(struct splice *r);
#endif
