/* main_wire.h - the sockets of HTTP connections, to clients and to backends. I/O.
 *
 * A wire has no buffers of its own: it reads into the shared buffer, and keeps on the heap only
 * what its owner or the kernel cannot take yet. Events are edge-triggered, and a short read counts
 * as "drained". The owner does not read one side while the other side has bytes waiting.
 */
#ifndef SB_APPLETS_LB_EDGE_MAIN_WIRE_H
#define SB_APPLETS_LB_EDGE_MAIN_WIRE_H
#include "applets/lb/edge/main.h"

struct wire {
	struct loop_watch watch;	/* the owner sets call, context and fd */
	struct tls_channel *tls;	/* or NULL; see wire_accept_tls and wire_connect_tls */
	struct lb_signing *signing;	/* private, as the next three: it waits for the signer */
	uint32_t source;		/* of its client */
	uint32_t tls_bytes;		/* its part of app->held */
	uint32_t early_len;		/* the end of `out` is text that waits for the handshake */
	char *in, *out;			/* received but not used; not sent yet */
	uint32_t in_len, out_len;
	uint32_t seen;			/* bytes of `in` that are useless without further bytes */
	uint8_t readable;		/* may have bytes that no event will announce */
	uint8_t hangup;			/* the peer has closed: read until 0 */
	uint8_t broken;			/* sending has failed: further bytes are dropped */
	uint8_t has_sent;		/* the kernel has taken bytes; the owner may reset it */
	uint8_t is_shut;		/* wire_shut has sent the end */
	uint8_t is_calling;		/* private: we are the client of TLS */
};

/* Begins TLS on a new wire from a client. has_http2: offer it by ALPN. Once wire_read has returned
 * bytes, channel_protocol(w->tls) says what the client has chosen. Borrows c. */
void wire_accept_tls(struct lb_client *c, struct wire *w, int has_http2);
/*
 * Begins TLS on a new wire to a server, which may still be connecting. Of `peer` (crypt/web.h), set
 * trust, host and protocols. wire_event makes the handshake. Meanwhile wire_send keeps its bytes,
 * which count in out_len, and has_sent stays 0. channel_phase(w->tls) tells its end. After a
 * failure wire_read returns ERR_CORRUPT, and channel_fault(w->tls) says why. ERR_INVALID with
 * msg: see channel_connect.
 */
int wire_connect_tls(struct lb_app *app, struct wire *w, const struct web_config *peer,
		     struct errmsg *msg);
/* Notes the events, and sends waiting bytes. Returns 1 if some were sent. */
int wire_event(struct lb_app *app, struct wire *w, uint32_t events);
/* Returns 1 and the kept and new bytes, maybe none, which are valid until wire_keep; call that
 * next. 0: wait for an event. ERR_UNAVAILABLE: the end. ERR_IO: reset. ERR_CORRUPT: bad TLS. */
int wire_read(struct lb_app *app, struct wire *w, struct slice *bytes);
/* Keeps the unused end of the bytes. needs_more: they are of no use without further bytes. */
void wire_keep(struct lb_app *app, struct wire *w, struct slice rest, int needs_more);
/* Sends the bytes now or later. is_last: wire_shut or wire_close follows, in the same packet. */
void wire_send(struct lb_app *app, struct wire *w, struct slice bytes, int is_last);
/* Returns the wire's part of app->held. */
size_t wire_weigh(const struct wire *w);
/* Sends the end, unless bytes wait. Returns w->is_shut. */
int wire_shut(struct wire *w);
/* Asks for the events that the wire needs now. 0, or an error of loop_watch. */
int wire_watch(struct lb_app *app, struct wire *w);
void wire_close(struct lb_app *app, struct wire *w);

/* signer.c. When a wire's signature is ready, the signer calls wire_resume_handshake, and then
 * the wire's watch. signer_remove returns 1 if the signer will free the wire's channel. */
void signer_add(struct lb_signer *s, struct wire *w);
int signer_remove(struct wire *w);
void wire_resume_handshake(struct lb_app *app, struct wire *w);
#endif
