/* sock.h - creates sockets, non-blocking and close-on-exec, with errors as text. I/O.
 *
 * A function that creates a socket returns its descriptor (>= 0), which the caller closes, or an
 * error. A socket has one family: "::" accepts no IPv4. The path of a unix socket may begin with
 * '@': then it is a name in the abstract namespace, without a file or a mode (unix(7)).
 */
#ifndef SB_IO_SOCK_H
#define SB_IO_SOCK_H
#include <stdint.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/types.h>
#include "base/err.h"
#include "base/ip.h"

enum {
	SOCK_BACKLOG = 4096,	/* connections that wait to be accepted: the default of
				 * net.core.somaxconn */
	SOCK_PATH_MAX = 107,	/* sun_path without the final NUL, unix(7) */
};

/* An address and a port as the kernel has them. */
union sock_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};
union sock_address sock_address_of(struct ip address, uint16_t port);
socklen_t sock_address_size(const union sock_address *a);
/* These read either family; another one gives "::" and 0. */
struct ip sock_address_ip(const struct sockaddr *a);
uint16_t sock_address_port(const union sock_address *a);

/* Opens a socket without an address. type: SOCK_STREAM or SOCK_DGRAM. -1 with errno. */
int sock_open(enum ip_family family, int type);
/* Listens, with SO_REUSEADDR. ERR_IN_USE, ERR_DENIED, ERR_INVALID (not an address of this host),
 * ERR_UNSUPPORTED (the kernel lacks the family) or ERR_IO; msg contains only the reason ("address
 * already in use"). */
int sock_listen_tcp(struct ip address, uint16_t port, struct errmsg *msg);
/* Binds a datagram socket; same errors. */
int sock_bind_udp(struct ip address, uint16_t port, struct errmsg *msg);
/* Opens either kind at an address that the host need not have yet (IP_FREEBIND). */
int sock_bind_ahead(struct ip address, uint16_t port, int is_tcp, struct errmsg *msg);
/* Opens either kind so that the next process of the same user can bind the port before this one
 * releases it (SO_REUSEPORT). */
int sock_bind_shared(struct ip address, uint16_t port, int is_tcp, struct errmsg *msg);
/*
 * Listens on a unix socket. Replaces a socket file that no process uses; ERR_IN_USE if a process
 * answers there. ERR_LIMIT (path longer than SOCK_PATH_MAX), ERR_EXISTS (path is not a socket),
 * ERR_NOT_FOUND (no such folder), ERR_DENIED, ERR_IO; msg names the path.
 */
int sock_listen_unix(const char *path, mode_t mode, struct errmsg *msg);

/* Accepts the next connection. ERR_MORE (none waits), ERR_LIMIT (descriptors or memory: try again
 * later), ERR_IO (the listener is broken). */
int sock_accept(int listener);
/* The same for TCP; *address is the client's. */
int sock_accept_from(int listener, struct ip *address);

/*
 * Starts connecting, with TCP_NODELAY. When the socket is writable, call sock_connected for the
 * result. ERR_LIMIT, ERR_UNAVAILABLE (refused or unreachable at once).
 */
int sock_connect_tcp(struct ip address, uint16_t port, struct errmsg *msg);
/* The same to an IPv4 address of this host, from 127.0.0.1: engines masquerade a bridge's. */
int sock_connect_own(uint32_t address, uint16_t port, struct errmsg *msg);
/* Opens a datagram socket for one peer. Same errors. */
int sock_connect_udp(struct ip address, uint16_t port, struct errmsg *msg);
/* The same two, with a DSCP (RFC 2474, 0-63) in each packet: a number that the other end can read
 * without a byte of the stream. Other operators' networks may reset it to 0. */
int sock_connect_tcp_dscp(struct ip address, uint16_t port, uint8_t dscp, struct errmsg *msg);
int sock_connect_udp_dscp(struct ip address, uint16_t port, uint8_t dscp, struct errmsg *msg);
/* Makes the DSCP of incoming packets readable, for a listener or a bound UDP socket. */
void sock_want_dscp(int fd, enum ip_family family);
/* Returns the DSCP of an accepted connection; 0 if not known. */
uint8_t sock_dscp(int fd, enum ip_family family);
/* Makes sock_receive tell at which of the host's addresses a datagram has arrived. */
void sock_want_destination(int fd, enum ip_family family);

struct sock_datagram {
	union sock_address from;
	struct ip to;	/* not set if not known */
	uint8_t dscp;	/* 0 if not known */
};
/* Like recvfrom(2). */
ssize_t sock_receive(int fd, void *data, size_t size, struct sock_datagram *out);
/* Answers a datagram from the address to which it was sent; the kernel might choose another one,
 * which the client would ignore. An answer that cannot be sent is lost. */
void sock_answer(int fd, const struct sock_datagram *asked, const void *data, size_t size);
/* Sends datagrams with as few system calls as possible; a datagram that cannot be sent is lost. The
 * caller has zeroed the structs, with all padding, before filling them in. */
void sock_send_batch(int fd, struct mmsghdr *datagrams, unsigned count);
/* Packets to these take the default route: 192.0.2.1 (RFC 5737) and 2001:db8::1 (RFC 3849). */
#define ADDRESS_ANYWHERE    ip_of_v4(0xc0000201)
#define ADDRESS_ANYWHERE_V6 ((struct ip){ { 0x20, 0x01, 0x0d, 0xb8, [15] = 1 } })
/* Returns the source address of packets to `to`, without sending one; not set: no route. Like each
 * connection here, it prefers a lasting IPv6 address to a temporary one (RFC 8981). */
struct ip sock_own_address(struct ip to);
/* These return an end of a socket, or only zeros. */
union sock_address sock_own_end(int fd);
union sock_address sock_other_end(int fd);
/* Returns the address of the other end of a connection; not set if there is no such end. */
struct ip sock_peer_address(int fd);
/* Returns 1 if this host has the address now. */
int sock_is_local(struct ip address);
/* Returns a descriptor that becomes readable when this host's addresses change: then call
 * sock_drain and check the addresses. rtnetlink(7). ERR_LIMIT, ERR_IO. */
int sock_address_changes(void);
/* Reads and discards everything that waits. */
void sock_drain(int fd);
/* Connects to a unix socket, without waiting. ERR_NOT_FOUND, ERR_DENIED, ERR_UNAVAILABLE (refused,
 * or its backlog is full), ERR_LIMIT; msg names the path. */
int sock_connect_unix(const char *path, struct errmsg *msg);
/* Returns the result of connecting: 0, or ERR_UNAVAILABLE with msg. */
int sock_connected(int fd, struct errmsg *msg);

enum { SOCK_DESCRIPTORS_MAX = 253 };	/* the kernel's limit for one message */
struct sock_descriptors {
	int fds[SOCK_DESCRIPTORS_MAX];
	unsigned count;
};
/* Sends a byte and copies of the descriptors over a unix socket. After an error, none arrives. */
void sock_send_descriptors(int fd, char byte, const struct sock_descriptors *passed);
/* Like recv(2). The caller owns the descriptors in *passed; with NULL the kernel closes them. */
ssize_t sock_receive_descriptors(int fd, void *data, size_t size, struct sock_descriptors *passed);

void sock_nodelay(int fd);
/* Makes the kernel detect a dead peer on an idle connection. On a listener: for all connections
 * that it accepts. */
void sock_keepalive(int fd);
/* Like sock_keepalive, but the connection also fails when the other end does not answer anything
 * for limit_ms, neither unacknowledged data nor the kernel's probes, one each second. */
void sock_end_when_silent(int fd, unsigned limit_ms);
/* After that call: the probes begin only when the connection has been idle for so long. */
void sock_probe_after(int fd, int idle_s);
/* Returns the time since the other end's kernel last acknowledged a packet, also after the
 * connection has failed; 0 if that time is not known. */
uint32_t sock_silent_ms(int fd);
/* Makes the next close discard unsent data and reset the connection. */
void sock_reset_on_close(int fd);
#endif
