/* sock.h - creates sockets, non-blocking and close-on-exec, with errors as text. I/O.
 *
 * Addresses are IPv4 in host byte order, as in codec/netmap.h. A function that creates a socket
 * returns its descriptor (>= 0), which the caller closes, or an error. The path of a unix socket
 * may begin with '@': then it is a name in the abstract namespace, without a file or a mode
 * (unix(7)).
 */
#ifndef SB_IO_SOCK_H
#define SB_IO_SOCK_H
#include <stdint.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/types.h>
#include "base/err.h"
#include "base/slice.h"

enum {
	SOCK_BACKLOG = 4096,	/* connections that wait to be accepted: the default of
				 * net.core.somaxconn */
	SOCK_PATH_MAX = 107,	/* sun_path without the final NUL, unix(7) */
};

/* Parses "192.0.2.1:2377". 0, or ERR_INVALID: malformed, or port 0. */
int sock_parse_address(struct slice text, uint32_t *address, uint16_t *port);

/* Listens, with SO_REUSEADDR. ERR_IN_USE, ERR_DENIED, ERR_INVALID (not an address of this host) or
 * ERR_IO; msg contains only the reason ("address already in use"). */
int sock_listen_tcp(uint32_t address, uint16_t port, struct errmsg *msg);
/* Binds a datagram socket; same errors. */
int sock_bind_udp(uint32_t address, uint16_t port, struct errmsg *msg);
/* Opens either kind at an address that the host need not have yet (IP_FREEBIND). */
int sock_bind_ahead(uint32_t address, uint16_t port, int is_tcp, struct errmsg *msg);
/* Opens either kind so that the next process of the same user can bind the port before this one
 * releases it (SO_REUSEPORT). */
int sock_bind_shared(uint32_t address, uint16_t port, int is_tcp, struct errmsg *msg);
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
int sock_accept_from(int listener, uint32_t *address);

/*
 * Starts connecting, with TCP_NODELAY. When the socket is writable, call sock_connected for the
 * result. ERR_LIMIT, ERR_UNAVAILABLE (refused or unreachable at once).
 */
int sock_connect_tcp(uint32_t address, uint16_t port, struct errmsg *msg);
/* The same to an address of this host, from 127.0.0.1: engines masquerade a bridge's address. */
int sock_connect_own(uint32_t address, uint16_t port, struct errmsg *msg);
/* Opens a datagram socket for one peer. Same errors. */
int sock_connect_udp(uint32_t address, uint16_t port, struct errmsg *msg);
/* The same two, with a DSCP (RFC 2474, 0-63) in each packet: a number that the other end can read
 * without a byte of the stream. Other operators' networks may reset it to 0. */
int sock_connect_tcp_dscp(uint32_t address, uint16_t port, uint8_t dscp, struct errmsg *msg);
int sock_connect_udp_dscp(uint32_t address, uint16_t port, uint8_t dscp, struct errmsg *msg);
/* sock_connect_tcp or sock_connect_udp for an IPv6 address. */
int sock_connect_ipv6(const uint8_t address[16], uint16_t port, int is_tcp);
/* Makes the DSCP of incoming packets readable, for a listener or a bound UDP socket. */
void sock_want_dscp(int fd);
/* Returns the DSCP of an accepted connection; 0 if not known. */
uint8_t sock_dscp(int fd);
/* Like recvfrom(2); *dscp is the datagram's, 0 if not known. */
ssize_t sock_receive(int fd, void *data, size_t size, struct sockaddr_in *from, uint8_t *dscp);
/* Sends datagrams with as few system calls as possible; a datagram that cannot be sent is lost. The
 * caller has zeroed the structs, with all padding, before filling them in. */
void sock_send_batch(int fd, struct mmsghdr *datagrams, unsigned count);
/* 192.0.2.1, RFC 5737: packets to it take the default route. */
#define ADDRESS_ANYWHERE UINT32_C(0xc0000201)
/* Returns the source address of packets to `to`, without sending one; 0: no route. */
uint32_t sock_own_address(uint32_t to);
/* Returns the IPv4 address of the other end of a connection, or 0. */
uint32_t sock_peer_address(int fd);
/* Returns 1 if this host has the address now. */
int sock_is_local(uint32_t address);
/* Finds the first address of an interface, such as "eth0". 0 or ERR_NOT_FOUND. */
int sock_interface(struct slice name, uint32_t *address);
/* Returns a descriptor that becomes readable when this host's IPv4 addresses change: then call
 * sock_drain and check the addresses. rtnetlink(7). ERR_LIMIT, ERR_IO. */
int sock_address_changes(void);
/* Reads and discards everything that waits. */
void sock_drain(int fd);
/* Connects to a unix socket, without waiting. ERR_NOT_FOUND, ERR_DENIED, ERR_UNAVAILABLE (refused,
 * or its backlog is full), ERR_LIMIT; msg names the path. */
int sock_connect_unix(const char *path, struct errmsg *msg);
/* Returns the result of connecting: 0, or ERR_UNAVAILABLE with msg. */
int sock_connected(int fd, struct errmsg *msg);

void sock_nodelay(int fd);
/* Makes the kernel detect a dead peer on an idle connection. On a listener: for all connections
 * that it accepts. */
void sock_keepalive(int fd);
/* Like sock_keepalive, but the connection also fails when the other end does not answer anything
 * for limit_ms, neither unacknowledged data nor the kernel's probes, one each second. */
void sock_end_when_silent(int fd, unsigned limit_ms);
/* Returns the time since the other end's kernel last acknowledged a packet, also after the
 * connection has failed; 0 if that time is not known. */
uint32_t sock_silent_ms(int fd);
/* Makes the next close discard unsent data and reset the connection. */
void sock_reset_on_close(int fd);
#endif
