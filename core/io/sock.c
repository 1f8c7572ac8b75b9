#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

#include "io/sock.h"

/* linux/in6.h, which cannot be included beside musl's headers */
enum { ADDRESS_PREFERENCES = 72, PREFER_PUBLIC_SOURCE = 2 };

static int socket_code(int error)
{
	switch (error) {
	case EADDRINUSE:
		return ERR_IN_USE;
	case EACCES:
	case EPERM:
		return ERR_DENIED;
	case EADDRNOTAVAIL:
		return ERR_INVALID;
	case EAFNOSUPPORT:
		return ERR_UNSUPPORTED;
	case ENOENT:
	case ENOTDIR:
		return ERR_NOT_FOUND;
	case EMFILE:
	case ENFILE:
	case ENOBUFS:
	case ENOMEM:
		return ERR_LIMIT;
	case ECONNREFUSED:
	case EHOSTUNREACH:
	case ENETUNREACH:
	case ETIMEDOUT:
	case EAGAIN:
		return ERR_UNAVAILABLE;
	default:
		return ERR_IO;
	}
}

/* Sets the message to strerror's text, beginning in lower case, because it continues our own
 * line. */
static int refuse_socket(struct errmsg *msg, int error)
{
	char text[64] = { 0 };

	strncpy(text, strerror(error), sizeof(text) - 1);
	if (text[0] >= 'A' && text[0] <= 'Z')
		text[0] = (char)(text[0] + 'a' - 'A');
	return errmsg_set(msg, socket_code(error), "%s", text);
}

static int close_and_refuse(int fd, struct errmsg *msg, int error)
{
	close(fd);
	return refuse_socket(msg, error);
}

static void switch_on(int fd, int level, int option)
{
	int on = 1;

	setsockopt(fd, level, option, &on, sizeof(on));
}

union sock_address sock_address_of(struct ip address, uint16_t port)
{
	union sock_address a = { .v6 = { .sin6_family = AF_INET6, .sin6_port = htons(port) } };

	if (ip_family(address) == IP_V6) {
		memcpy(&a.v6.sin6_addr, address.bytes, sizeof(address.bytes));
		return a;
	}
	a.v4.sin_family = AF_INET;
	a.v4.sin_addr.s_addr = htonl(ip_v4(address));
	return a;
}

socklen_t sock_address_size(const union sock_address *a)
{
	return a->any.sa_family == AF_INET6 ? sizeof(a->v6) : sizeof(a->v4);
}

struct ip sock_address_ip(const struct sockaddr *a)
{
	const char *bytes = (const char *)a;

	if (a->sa_family == AF_INET)
		return ip_unpack((struct slice){ bytes + offsetof(struct sockaddr_in, sin_addr),
						 sizeof(struct in_addr) });
	return ip_unpack((struct slice){ bytes + offsetof(struct sockaddr_in6, sin6_addr),
					 a->sa_family == AF_INET6 ? sizeof(struct in6_addr) : 0 });
}

uint16_t sock_address_port(const union sock_address *a)
{
	return a->any.sa_family == AF_INET || a->any.sa_family == AF_INET6 ?
	       ntohs(a->v4.sin_port) : 0;
}

int sock_open(enum ip_family family, int type)
{
	int fd = socket(family == IP_V4 ? AF_INET : AF_INET6, type | SOCK_NONBLOCK | SOCK_CLOEXEC,
			0);
	int preferred = PREFER_PUBLIC_SOURCE;

	if (fd >= 0 && family == IP_V6) {
		switch_on(fd, IPPROTO_IPV6, IPV6_V6ONLY);
		setsockopt(fd, IPPROTO_IPV6, ADDRESS_PREFERENCES, &preferred, sizeof(preferred));
	}
	return fd;
}

/* Opens and binds a socket. share: SO_REUSEADDR, SO_REUSEPORT, or 0. */
static int bind_new_socket(union sock_address to, int type, int share, int is_ahead,
			   struct errmsg *msg)
{
	int fd = sock_open(to.any.sa_family == AF_INET ? IP_V4 : IP_V6, type);

	if (fd < 0)
		return refuse_socket(msg, errno);
	if (share)
		switch_on(fd, SOL_SOCKET, share);
	if (is_ahead)
		switch_on(fd, IPPROTO_IP, IP_FREEBIND);
	if (bind(fd, &to.any, sock_address_size(&to)) < 0)
		return close_and_refuse(fd, msg, errno);
	return fd;
}

static int bind_socket(struct ip address, uint16_t port, int type, int share, struct errmsg *msg)
{
	return bind_new_socket(sock_address_of(address, port), type, share, 0, msg);
}

static int start_listening(int fd, struct errmsg *msg)
{
	if (fd >= 0 && listen(fd, SOCK_BACKLOG) < 0)
		return close_and_refuse(fd, msg, errno);
	return fd;
}

int sock_listen_tcp(struct ip address, uint16_t port, struct errmsg *msg)
{
	return start_listening(bind_socket(address, port, SOCK_STREAM, SO_REUSEADDR, msg), msg);
}

int sock_bind_udp(struct ip address, uint16_t port, struct errmsg *msg)
{
	/* With SO_REUSEADDR a second process could steal the port. */
	return bind_socket(address, port, SOCK_DGRAM, 0, msg);
}

int sock_bind_ahead(struct ip address, uint16_t port, int is_tcp, struct errmsg *msg)
{
	int fd = bind_new_socket(sock_address_of(address, port), is_tcp ? SOCK_STREAM : SOCK_DGRAM,
				 is_tcp ? SO_REUSEADDR : 0, 1, msg);

	return is_tcp ? start_listening(fd, msg) : fd;
}

int sock_bind_shared(struct ip address, uint16_t port, int is_tcp, struct errmsg *msg)
{
	int fd = bind_socket(address, port, is_tcp ? SOCK_STREAM : SOCK_DGRAM, SO_REUSEPORT, msg);

	return is_tcp ? start_listening(fd, msg) : fd;
}

static int unix_address(const char *path, struct sockaddr_un *to, struct errmsg *msg)
{
	size_t n = strlen(path);

	if (n > SOCK_PATH_MAX)
		return errmsg_set(msg, ERR_LIMIT, "%s: a socket's path has at most %d bytes", path,
			SOCK_PATH_MAX);
	memset(to, 0, sizeof(*to));
	to->sun_family = AF_UNIX;
	memcpy(to->sun_path, path, n + 1);
	if (*path == '@')
		to->sun_path[0] = '\0';
	return 0;
}

/* Removes a socket file whose process has ended. */
static int remove_stale(const char *path, struct errmsg *msg)
{
	struct stat st;
	int fd;

	if (lstat(path, &st) < 0)
		return 0;
	if (!S_ISSOCK(st.st_mode))
		return errmsg_set(msg, ERR_EXISTS, "%s: exists and is not a socket", path);
	fd = sock_connect_unix(path, NULL);
	if (fd >= 0) {
		close(fd);
		return errmsg_set(msg, ERR_IN_USE, "%s: another process answers there", path);
	}
	/* Only ECONNREFUSED proves that the process has ended; EAGAIN means that its backlog is
	 * full. */
	if (errno == EAGAIN)
		return errmsg_set(msg, ERR_IN_USE, "%s: another process listens there", path);
	if (errno != ECONNREFUSED && errno != ENOENT)
		return errmsg_prefix(msg, refuse_socket(msg, errno), "%s", path);
	if (unlink(path) < 0 && errno != ENOENT)
		return errmsg_prefix(msg, refuse_socket(msg, errno), "%s", path);
	return 0;
}

int sock_listen_unix(const char *path, mode_t mode, struct errmsg *msg)
{
	struct sockaddr_un to;
	mode_t before;
	int fd, r, err = unix_address(path, &to, msg);

	if (err == 0)
		err = remove_stale(path, msg);
	if (err < 0)
		return err;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return errmsg_prefix(msg, refuse_socket(msg, errno), "%s", path);
	/* umask sets the mode from the beginning; a chmod would come too late. */
	before = umask(~mode & 0777);
	r = bind(fd, (struct sockaddr *)&to, sizeof(to));
	umask(before);
	if (r < 0 || listen(fd, SOCK_BACKLOG) < 0)
		return errmsg_prefix(msg, close_and_refuse(fd, msg, errno), "%s", path);
	return fd;
}

static int accept_client_socket(int listener, union sock_address *from)
{
	for (;;) {
		socklen_t size = sizeof(*from);
		int fd = accept4(listener, (struct sockaddr *)from, from ? &size : NULL,
			SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd >= 0)
			return fd;
		switch (errno) {
		case EAGAIN:
			return ERR_MORE;
		case EMFILE:
		case ENFILE:
		case ENOBUFS:
		case ENOMEM:
			return ERR_LIMIT;
		case EBADF:
		case EINVAL:
		case ENOTSOCK:
		case EOPNOTSUPP:
		case EFAULT:
			return ERR_IO;
		default:
			/* Try again after an error of the connection itself, accept(2). */
			break;
		}
	}
}

int sock_accept(int listener)
{
	return accept_client_socket(listener, NULL);
}

int sock_accept_from(int listener, struct ip *address)
{
	union sock_address from = { .v6 = { 0 } };
	int fd = accept_client_socket(listener, &from);

	*address = sock_address_ip(&from.any);
	return fd;
}

static int connect_socket(int fd, const struct sockaddr *to, socklen_t size, struct errmsg *msg)
{
	int error;

	if (connect(fd, to, size) == 0 || errno == EINPROGRESS)
		return fd;
	error = errno;
	close(fd);
	refuse_socket(msg, error);
	errno = error;
	return socket_code(error);
}

/* Connects. Sets the DSCP first, so that the first packet has it too. */
static int connect_inet(int type, struct ip address, uint16_t port, uint8_t dscp,
	struct errmsg *msg)
{
	union sock_address to = sock_address_of(address, port);
	int fd = sock_open(ip_family(address), type), is_v4 = ip_family(address) == IP_V4;
	int tos = dscp << 2;

	if (fd < 0)
		return refuse_socket(msg, errno);
	if (type == SOCK_STREAM)
		sock_nodelay(fd);
	if (dscp)
		setsockopt(fd, is_v4 ? IPPROTO_IP : IPPROTO_IPV6, is_v4 ? IP_TOS : IPV6_TCLASS,
			   &tos, sizeof(tos));
	return connect_socket(fd, &to.any, sock_address_size(&to), msg);
}

int sock_connect_tcp(struct ip address, uint16_t port, struct errmsg *msg)
{
	return connect_inet(SOCK_STREAM, address, port, 0, msg);
}

int sock_connect_own(uint32_t address, uint16_t port, struct errmsg *msg)
{
	struct sockaddr_in from = sock_address_of(IP_LOOPBACK_V4, 0).v4;
	struct sockaddr_in to = sock_address_of(ip_of_v4(address), port).v4;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return refuse_socket(msg, errno);
	(void)bind(fd, (struct sockaddr *)&from, sizeof(from));	/* else the kernel chooses */
	return connect_socket(fd, (struct sockaddr *)&to, sizeof(to), msg);
}

int sock_connect_udp(struct ip address, uint16_t port, struct errmsg *msg)
{
	return connect_inet(SOCK_DGRAM, address, port, 0, msg);
}

int sock_connect_tcp_dscp(struct ip address, uint16_t port, uint8_t dscp, struct errmsg *msg)
{
	return connect_inet(SOCK_STREAM, address, port, dscp, msg);
}

int sock_connect_udp_dscp(struct ip address, uint16_t port, uint8_t dscp, struct errmsg *msg)
{
	return connect_inet(SOCK_DGRAM, address, port, dscp, msg);
}

void sock_want_dscp(int fd, enum ip_family family)
{
	switch_on(fd, family == IP_V4 ? IPPROTO_IP : IPPROTO_IPV6,
		  family == IP_V4 ? IP_RECVTOS : IPV6_RECVTCLASS);
}

void sock_want_destination(int fd, enum ip_family family)
{
	switch_on(fd, family == IP_V4 ? IPPROTO_IP : IPPROTO_IPV6,
		  family == IP_V4 ? IP_PKTINFO : IPV6_RECVPKTINFO);
}

enum { OWN_ADDRESS_AT = offsetof(struct in_pktinfo, ipi_spec_dst) };

union control_messages {
	struct cmsghdr first;
	char bytes[128];
};

/* The TOS byte is one byte for an IPv4 datagram, and else an int, as is the traffic class. */
static void read_control(const union control_messages *all, size_t size, struct sock_datagram *out)
{
	struct cmsghdr c;

	for (size_t at = 0; at + sizeof(c) <= size; at += CMSG_ALIGN(c.cmsg_len)) {
		const char *data = all->bytes + at + CMSG_LEN(0);
		int is_v4, tos = 0;

		memcpy(&c, all->bytes + at, sizeof(c));
		if (c.cmsg_len <= CMSG_LEN(0) || c.cmsg_len > size - at)
			return;
		is_v4 = c.cmsg_level == IPPROTO_IP;
		if (c.cmsg_type == (is_v4 ? IP_PKTINFO : IPV6_PKTINFO))
			out->to = ip_unpack(is_v4 ?
				(struct slice){ data + OWN_ADDRESS_AT, 4 } :
				(struct slice){ data, sizeof(struct ip) });
		if (c.cmsg_type != (is_v4 ? IP_TOS : IPV6_TCLASS))
			continue;
		if (c.cmsg_len < CMSG_LEN(sizeof(tos)))
			tos = (uint8_t)*data;
		else
			memcpy(&tos, data, sizeof(tos));
		out->dscp = (uint8_t)((unsigned)tos >> 2);
	}
}

uint8_t sock_dscp(int fd, enum ip_family family)
{
	struct sock_datagram found = { .dscp = 0 };
	union control_messages control;
	socklen_t size = sizeof(control);

	if (getsockopt(fd, family == IP_V4 ? IPPROTO_IP : IPPROTO_IPV6,
		       family == IP_V4 ? IP_PKTOPTIONS : IPV6_2292PKTOPTIONS, &control, &size) == 0)
		read_control(&control, size, &found);
	return found.dscp;
}

ssize_t sock_receive(int fd, void *data, size_t size, struct sock_datagram *out)
{
	union control_messages control;
	struct iovec into = { data, size };
	struct msghdr m = {
		.msg_name = &out->from, .msg_namelen = sizeof(out->from), .msg_iov = &into,
		.msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control),
	};
	ssize_t n;

	memset(out, 0, sizeof(*out));
	n = recvmsg(fd, &m, 0);
	if (n >= 0)
		read_control(&control, m.msg_controllen, out);
	return n;
}

void sock_answer(int fd, const struct sock_datagram *asked, const void *data, size_t size)
{
	const int is_v4 = asked->from.any.sa_family == AF_INET;
	const size_t info = is_v4 ? sizeof(struct in_pktinfo) : sizeof(struct in6_pktinfo);
	const struct slice source = ip_packed(&asked->to);
	union control_messages control = { .bytes = { 0 } };
	struct iovec part = { (void *)(uintptr_t)data, size };
	struct msghdr m = {
		.msg_name = (void *)(uintptr_t)&asked->from,
		.msg_namelen = sock_address_size(&asked->from), .msg_iov = &part, .msg_iovlen = 1,
	};

	if (ip_is_unicast(asked->to)) {
		control.first.cmsg_len = (socklen_t)CMSG_LEN(info);
		control.first.cmsg_level = is_v4 ? IPPROTO_IP : IPPROTO_IPV6;
		control.first.cmsg_type = is_v4 ? IP_PKTINFO : IPV6_PKTINFO;
		memcpy(control.bytes + CMSG_LEN(is_v4 ? OWN_ADDRESS_AT : 0),
		       source.data, source.len);
		m.msg_control = &control;
		m.msg_controllen = (socklen_t)CMSG_SPACE(info);
	}
	(void)sendmsg(fd, &m, MSG_NOSIGNAL);
}

/* musl's sendmmsg makes one system call for each datagram, because the padding in its structs may
 * not be 0. */
void sock_send_batch(int fd, struct mmsghdr *datagrams, unsigned count)
{
	for (unsigned at = 0; at < count;) {
		long n = syscall(SYS_sendmmsg, fd, datagrams + at, count - at, MSG_NOSIGNAL);

		at += n > 0 ? (unsigned)n : 1;
	}
}

union sock_address sock_own_end(int fd)
{
	union sock_address a = { .v6 = { 0 } };
	socklen_t n = sizeof(a);

	(void)getsockname(fd, &a.any, &n);	/* else it stays empty */
	return a;
}

union sock_address sock_other_end(int fd)
{
	union sock_address a = { .v6 = { 0 } };
	socklen_t n = sizeof(a);

	(void)getpeername(fd, &a.any, &n);	/* else it stays empty */
	return a;
}

struct ip sock_own_address(struct ip to)
{
	int fd = sock_connect_udp(to, 9, NULL);
	union sock_address self = sock_own_end(fd);

	if (fd >= 0)
		close(fd);
	return sock_address_ip(&self.any);
}

struct ip sock_peer_address(int fd)
{
	union sock_address peer = sock_other_end(fd);

	return sock_address_ip(&peer.any);
}

int sock_is_local(struct ip address)
{
	union sock_address at = sock_address_of(address, 0);
	int fd = sock_open(ip_family(address), SOCK_DGRAM), err;

	if (fd < 0)
		return errno != EAFNOSUPPORT;	/* it may exist: we cannot check */
	err = bind(fd, &at.any, sock_address_size(&at));
	close(fd);
	return err == 0;
}

int sock_address_changes(void)
{
	struct sockaddr_nl group = { .nl_family = AF_NETLINK,
				     .nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR };
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);

	if (fd < 0)
		return errno == EMFILE || errno == ENFILE ? ERR_LIMIT : ERR_IO;
	if (bind(fd, (struct sockaddr *)&group, sizeof(group)) == 0)
		return fd;
	close(fd);
	return ERR_IO;
}

void sock_drain(int fd)
{
	char bytes[4096];

	/* ENOBUFS: more changes than the kernel kept; their number does not matter. */
	while (recv(fd, bytes, sizeof(bytes), 0) > 0 || errno == ENOBUFS || errno == EINTR)
		;
}

int sock_connect_unix(const char *path, struct errmsg *msg)
{
	struct sockaddr_un to;
	int fd, err = unix_address(path, &to, msg);

	if (err < 0)
		return err;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return errmsg_prefix(msg, refuse_socket(msg, errno), "%s", path);
	fd = connect_socket(fd, (struct sockaddr *)&to, sizeof(to), msg);
	return fd < 0 ? errmsg_prefix(msg, fd, "%s", path) : fd;
}

int sock_connected(int fd, struct errmsg *msg)
{
	int error = 0;
	socklen_t size = sizeof(error);

	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0)
		error = errno;
	if (error == 0)
		return 0;
	refuse_socket(msg, error);
	return ERR_UNAVAILABLE;
}

void sock_nodelay(int fd)
{
	switch_on(fd, IPPROTO_TCP, TCP_NODELAY);
}

void sock_keepalive(int fd)
{
	switch_on(fd, SOL_SOCKET, SO_KEEPALIVE);
}

void sock_probe_after(int fd, int idle_s)
{
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
}

void sock_end_when_silent(int fd, unsigned limit_ms)
{
	int every_s = 1;

	sock_keepalive(fd);
	sock_probe_after(fd, every_s);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof(every_s));
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, sizeof(limit_ms));
}

uint32_t sock_silent_ms(int fd)
{
	struct tcp_info info;
	socklen_t size = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) < 0 ? 0 :
	       info.tcpi_last_ack_recv;
}

void sock_reset_on_close(int fd)
{
	struct linger now = { .l_onoff = 1, .l_linger = 0 };

	setsockopt(fd, SOL_SOCKET, SO_LINGER, &now, sizeof(now));
}

union descriptors {
	struct cmsghdr head;
	char bytes[CMSG_SPACE(SOCK_DESCRIPTORS_MAX * sizeof(int))];
};

void sock_send_descriptors(int fd, char byte, const struct sock_descriptors *passed)
{
	union descriptors d = { .head = { .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS } };
	struct msghdr m = { .msg_iov = &(struct iovec){ &byte, 1 }, .msg_iovlen = 1,
			    .msg_control = &d };

	memcpy(d.bytes + CMSG_LEN(0), passed->fds, passed->count * sizeof(int));
	d.head.cmsg_len = (socklen_t)CMSG_LEN(passed->count * sizeof(int));
	m.msg_controllen = passed->count ? d.head.cmsg_len : 0;
	(void)sendmsg(fd, &m, MSG_NOSIGNAL);	/* the other end then hears nothing */
}

ssize_t sock_receive_descriptors(int fd, void *data, size_t size, struct sock_descriptors *passed)
{
	union descriptors d = { .head.cmsg_len = CMSG_LEN(0) };
	struct msghdr m = { .msg_iov = &(struct iovec){ data, size }, .msg_iovlen = 1,
			    .msg_control = &d,
			    .msg_controllen = passed ? CMSG_LEN(sizeof(passed->fds)) : 0 };
	ssize_t n = recvmsg(fd, &m, MSG_CMSG_CLOEXEC);

	if (passed) {
		passed->count = (unsigned)((d.head.cmsg_len - CMSG_LEN(0)) / sizeof(int));
		memcpy(passed->fds, d.bytes + CMSG_LEN(0), passed->count * sizeof(int));
	}
	return n;
}
