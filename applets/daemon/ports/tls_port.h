/* tls_port.h - a TCP port with TLS for a server that handles only plain sockets. I/O.
 *
 * After the handshake the owner gets one end of a socket pair, and this module moves the bytes
 * between the other end and the client. A client's close_notify is a half-close, as docker's client
 * expects. Handshakes run in LANE_STRANGERS.
 */
#ifndef SB_APPLETS_DAEMON_PORTS_TLS_PORT_H
#define SB_APPLETS_DAEMON_PORTS_TLS_PORT_H
#include "base/ip.h"
#include "crypt/site.h"
#include "io/loop.h"
#include "applets/lib/model/quota.h"

enum {
	TLS_PORT_OPEN_MAX = 256,	/* connections after their handshake: up to 80 KB and three
					 * descriptors each */
	TLS_PORT_STRANGERS_MAX = 64,	/* handshakes; one more ends the oldest handshake of the
					 * address that has most */
	TLS_PORT_HANDSHAKE_MS = 10000,
	TLS_PORT_HANDSHAKE_BYTES = 16 << 10,	/* a hello, and a chain of four certificates */
};

/* The caller zeroes the struct, and sets the first three fields. */
struct tls_port {
	struct site_config site;	/* only `cert` and `clients` are used */
	/* Takes over the plain socket of a client. */
	void (*accepted)(void *context, int fd);
	void *context;
	struct loop *loop;		/* private, as all below */
	struct loop_watch listener, twin;
	struct loop_timer again;
	struct tls_client *clients;
	uint32_t open, strangers;
};

/* Serves a listening socket (sock_listen_tcp). 0, or an error of loop_watch: then the caller still
 * owns the socket. */
int tls_port_start(struct tls_port *p, struct loop *l, int listener);
/* Returns the computer behind a socket that `accepted` has got, and has not closed. */
struct asker tls_port_asker(const struct tls_port *p, int fd);
/* Returns the same client's channel_client_name; NULL if its connection is lost. */
const char *tls_port_client_name(const struct tls_port *p, int fd);
/* Opens or closes the port in the other family (dual_stack.h). Errors of dual_stack_follow. */
int tls_port_reach(struct tls_port *p, enum ipv6_reach reach, struct errmsg *msg);
/* Sends what it can without waiting, and closes all connections. Returns the listening socket,
 * which the caller owns again; -1 if the port was not started. */
int tls_port_stop(struct tls_port *p);
#endif
