/* channel.h - exchanges messages over one TLS connection between nodes. I/O.
 *
 * Owns the socket after channel_dial or channel_take: connects, performs the handshake, splits the
 * stream into frames (codec/frames.h), queues messages and encrypts them in large records when they
 * are flushed. The owner identifies the other end and interprets the messages.
 *
 * Callbacks are called from the loop only, never from inside a function of this module, in this
 * order: `ready` once, then `frame` for each message, and finally `ended` once. After `ended` or
 * channel_close no callback follows, and the struct may be freed. A callback may call every
 * function, except channel_close on its own channel.
 *
 * A forked child inherits the sockets and would keep them open if this process were killed. So the
 * child must close them first: then the other ends notice at once.
 *
 * A channel in a lane of the loop (channel_enter) reads only as much as the lane has time for. The
 * rest waits in the socket, which slows the sender down.
 *
 * Memory: CHANNEL_MEMORY from the first byte of a handshake on (CHANNEL_MEMORY_SMALL for a client
 * with `small`), one incomplete frame, and the queued messages (at most CHANNEL_OUT_MAX). A server
 * always needs CHANNEL_MEMORY: when it learns which size the client asks for, its own buffer is
 * already in use. After channel_share, an idle channel has only struct tls_parked.
 */
#ifndef SB_APPLETS_DAEMON_PORTS_CHANNEL_H
#define SB_APPLETS_DAEMON_PORTS_CHANNEL_H
#include "base/buf.h"
#include "base/err.h"
#include "codec/frames.h"
#include "base/ip.h"
#include "crypt/tls.h"
#include "io/channel_config.h"
#include "io/loop.h"

enum {
	CHANNEL_MEMORY = sizeof(struct tls) + TLS_BUFFER_FULL,	/* 41 KB */
	CHANNEL_MEMORY_SMALL = sizeof(struct tls) + TLS_BUFFER_SMALL,	/* 17 KB */
	CHANNEL_OUT_MAX = 32 << 20,	/* queued but not sent: some of the largest messages. Up to
					 * half of it may have been sent already */
	CHANNEL_OUT_KEEP = 1 << 20,	/* memory kept for the next messages */
	CHANNEL_WRITE_BYTES = 64 << 10,	/* records in one write; they wait if the socket is full */
	CHANNEL_SILENT_MS = 3000,	/* a host that does not answer for so long is dead. Two
					 * probes fit into it, so one packet may be lost */
	CHANNEL_RELAXED_MS = 15000,	/* the same after channel_relax, or one period */
	CHANNEL_UNFINISHED_MAX = 16 << 20,	/* 64 of the largest reports */
	CHANNEL_READ_TURNS = 8,		/* reads from one channel in an iteration of the loop */
	CHANNEL_SHAKE_BYTES = 512,	/* read in one iteration during a handshake: it causes less
					 * than 2 ms of arithmetic, whereas all of a server's
					 * messages together cause more (tests/bench/run tls) */
};

enum channel_stage { CHANNEL_CONNECTING, CHANNEL_SILENT, CHANNEL_SHAKING, CHANNEL_OPEN };

struct channel_secret;

/* Channels that share a limit for their incomplete messages. If these exceed
 * CHANNEL_UNFINISHED_MAX, the channel with the longest one ends with ERR_LIMIT. Zero it before
 * use. */
struct channel_memory {
	size_t bytes;		/* private, as all fields */
	struct channel *first;
	struct channel_secret *spare;	/* wiped, for the next channel that wakes up; or NULL */
};

struct channel {
	void *context;		/* the owner sets the first four fields before any call */
	/* The handshake is complete: channel_peer_name and channel_send may be used. */
	void (*ready)(struct channel *c);
	/* body is valid during the call. A returned error ends the channel with that error. */
	int (*frame)(struct channel *c, struct slice body);
	/* The connection is closed and freed. err: ERR_UNAVAILABLE (refused, or the other end
	 * closed it), ERR_TIMEOUT, ERR_DENIED, ERR_CORRUPT, ERR_UNSUPPORTED (tls_error), ERR_LIMIT
	 * (CHANNEL_OUT_MAX, or a frame over the maximum), or the error that `frame` returned, then
	 * without text. */
	void (*ended)(struct channel *c, int err, const struct errmsg *why);
	enum channel_stage stage;	/* read */
	int is_silent;			/* read, in `ended`: the other host stopped answering. A
					 * host answers even if its process is busy or frozen */
	struct loop *loop;		/* private, as all fields below */
	const struct channel_config *config;
	struct loop_watch watch;
	struct loop_timer timer;
	uint64_t patience_ms;		/* of channel_expect; 0: the timer ends the channel */
	struct channel_secret *secret;	/* NULL before the handshake, and while parked */
	struct tls_parked *parked;
	char peer_name[TLS_NAME_MAX + 1], peer_unit[TLS_NAME_MAX + 1];
	uint64_t peer_number;
	struct frames frames;
	struct channel_memory *memory;	/* NULL: not shared */
	size_t counted_bytes;		/* what `memory` counts for this channel */
	struct channel *next, **at;	/* links in the list of `memory` */
	struct buf out;
	size_t out_at;
	struct buf unsent;		/* records that the socket has not accepted yet */
	int kept;
	int failed;
	struct errmsg why;
};

/* Zeroes everything but the owner's four fields. frame_max: the limit for frames until
 * channel_keep. */
void channel_init(struct channel *c, struct loop *l, const struct channel_config *config,
		  uint32_t frame_max);
/* Connects to address:port as the TLS client. Reports every failure through `ended`. */
void channel_dial(struct channel *c, struct ip address, uint16_t port);
/* Takes over an accepted socket, as the TLS server. */
void channel_take(struct channel *c, int fd);
/* Moves c to a lane of the loop; c need not have a socket yet. */
void channel_enter(struct channel *c, enum lane lane);
/* Adds c to the channels that share m, which must outlive c. Only once for each channel,
 * after channel_take and `ready`. */
void channel_share(struct channel *c, struct channel_memory *m);
/* Accepts the other end: removes the time limit, and allows frames up to frame_max. */
void channel_keep(struct channel *c, uint32_t frame_max);
/* Sets a time limit again: the channel ends with ERR_TIMEOUT after limit_ms, unless this is called
 * again. 0: as soon as the loop runs. */
void channel_limit(struct channel *c, uint64_t limit_ms);
/* The same, but the time begins again if bytes wait in the socket: then this process is late, not
 * the other end. */
void channel_expect(struct channel *c, uint64_t limit_ms);
/* For a channel that carries a message every period_ms: the kernel probes only if that message is
 * overdue. 0: it probes each second, as at first. */
void channel_relax(struct channel *c, uint32_t period_ms);
/* These return the common name and the unit in the other end's certificate, from `ready` on; ""
 * without a certificate. */
const char *channel_peer_name(const struct channel *c);
const char *channel_peer_unit(const struct channel *c);
/* Returns the serial number in the subject of the other end's certificate; 0 if it has none. */
uint64_t channel_peer_number(const struct channel *c);

/* Returns the address that the other end connects from; not set if unknown. */
struct ip channel_peer_address(const struct channel *c);

/* Queues a message, from `ready` on. If more than CHANNEL_OUT_MAX wait, the channel fails: `ended`
 * follows from the loop, and later messages are dropped. */
void channel_send(struct channel *c, struct slice body);
/* Queues a message whose first byte is `kind`, followed by body. */
void channel_send_kind(struct channel *c, char kind, struct slice body);
/* Encrypts the queued messages and writes as much as the socket accepts; the rest follows when it
 * accepts more. */
void channel_flush(struct channel *c);
/* Inside `frame`, which must then return an error: gives the socket to the caller, for a forked
 * child. Returns the state of TLS, valid until `frame` returns; the frame is still unread there. */
struct tls *channel_detach(struct channel *c, int *fd);
/* Closes and frees the connection at once, without calling `ended`. Messages that were flushed may
 * still arrive. */
void channel_close(struct channel *c);
#endif
