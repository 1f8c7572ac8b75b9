/* attack_end.h - an attacker's blocking connection to a cluster port, with any certificate or none.
 * I/O. */
#ifndef SB_TESTS_LAB_ATTACK_END_H
#define SB_TESTS_LAB_ATTACK_END_H
#include <stdint.h>
#include "base/ip.h"
#include "applets/daemon/store/identity.h"
#include "codec/frames.h"
#include "crypt/tls.h"

enum { END_WAIT_MS = 15000, END_TEXT_MAX = 8 << 20 };

/* The target and the attacker's identity. */
struct attacker {
	struct ip address;
	uint16_t port;
	struct tls_anchor anchor;		/* the swarm's root certificate */
	const struct tls_identity *identity;	/* NULL = no certificate */
	struct slice root;	/* DER of another root, to be sent many times; empty = not used */
};

/* The target's reaction. */
enum heard { HEARD_FRAME, HEARD_CLOSED, HEARD_NOTHING };

struct end {
	int fd;
	struct tls tls;
	struct frames frames;
	struct buf in;		/* received bytes; frames start at offset `at` */
	size_t at;
	char buffer[TLS_BUFFER_FULL];
};

uint64_t end_now_ms(void);
/* Returns a connected socket, or -1. */
int end_socket(const struct attacker *a);
/* Connects and completes the handshake. HEARD_FRAME: connected. HEARD_NOTHING: not within
 * END_WAIT_MS. */
enum heard end_open(struct end *e, const struct attacker *a);
/* To be called after any end_open. */
void end_close(struct end *e);
/* Sends bytes outside of TLS. */
void end_send_raw(struct end *e, struct slice bytes);
/* Sends bytes inside TLS, but outside of frames. */
void end_send_text(struct end *e, struct slice text);
/* Sends TLS's pending output. */
void end_push(struct end *e);
/* Sends one frame; kind '\0': body is the whole frame. */
void end_say(struct end *e, char kind, struct slice body);
/* Reads the next frame within wait_ms; body is borrowed until the next call. */
enum heard end_hear(struct end *e, int wait_ms, struct slice *body);
#endif
