#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

#include "io/sock.h"
#include "codec/netmap.h"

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

static struct sockaddr_in inet_address(uint32_t address, uint16_t port)
{
	return (struct sockaddr_in){
		.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(address),
	};
}

/* Opens and binds a socket. share: SO_REUSEADDR, SO_REUSEPORT, or 0. */
static int bind_new_socket(struct sockaddr_in to, int type, int share, int is_ahead,
			   struct errmsg *msg)
{
	int fd = socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return refuse_socket(msg, errno);
	if (share)
		switch_on(fd, SOL_SOCKET, share);
	if (is_ahead)
		switch_on(fd, IPPROTO_IP, IP_FREEBIND);
	if (bind(fd, (struct sockaddr *)&to, sizeof(to)) < 0)
		return close_and_refuse(fd, msg, errno);
	return fd;
}

static int bind_socket(uint32_t address, uint16_t port, int type, int share, struct errmsg *msg)
{
	return bind_new_socket(inet_address(address, port), type, share, 0, msg);
}

int sock_parse_address(struct slice text, uint32_t *address, uint16_t *port)
{
	struct slice host = slice_cut(&text, ':');
	uint32_t parsed;
	uint64_t number;

	if (ipv4_parse(host, &parsed) < 0 || slice_to_u64(text, UINT16_MAX, &number) < 0 ||
	    number == 0)
		return ERR_INVALID;
	*address = parsed;
	*port = (uint16_t)number;
	return 0;
}

static int start_listening(int fd, struct errmsg *msg)
{
	if (fd >= 0 && listen(fd, SOCK_BACKLOG) < 0)
		return close_and_refuse(fd, msg, errno);
	return fd;
}

int sock_listen_tcp(uint32_t address, uint16_t port, struct errmsg *msg)
{
	return start_listening(bind_socket(address, port, SOCK_STREAM, SO_REUSEADDR, msg), msg);
}

int sock_bind_udp(uint32_t address, uint16_t port, struct errmsg *msg)
{
	/* With SO_REUSEADDR a second process could steal the port. */
	return bind_socket(address, port, SOCK_DGRAM, 0, msg);
}

int sock_bind_ahead(uint32_t address, uint16_t port, int is_tcp, struct errmsg *msg)
{
	int fd = bind_new_socket(inet_address(address, port), is_tcp ? SOCK_STREAM : SOCK_DGRAM,
				 is_tcp ? SO_REUSEADDR : 0, 1, msg);

	return is_tcp ? start_listening(fd, msg) : fd;
}

int sock_bind_shared(uint32_t address, uint16_t port, int is_tcp, struct errmsg *msg)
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

static int accept_client_socket(int listener, struct sockaddr_in *from)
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

int sock_accept_from(int listener, uint32_t *address)
{
	struct sockaddr_in from = { 0 };
	int fd = accept_client_socket(listener, &from);

	*address = ntohl(from.sin_addr.s_addr);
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
static int connect_inet(int type, uint32_t address, uint16_t port, uint8_t dscp,
	struct errmsg *msg)
{
	struct sockaddr_in to = inet_address(address, port);
	int fd = socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int tos = dscp << 2;

	if (fd < 0)
		return refuse_socket(msg, errno);
	if (type == SOCK_STREAM)
		sock_nodelay(fd);
	if (dscp)
		setsockopt(fd, IPPROTO_IP, IP_TOS, &tos, sizeof(tos));
	return connect_socket(fd, (struct sockaddr *)&to, sizeof(to), msg);
}

int sock_connect_tcp(uint32_t address, uint16_t port, struct errmsg *msg)
{
	return connect_inet(SOCK_STREAM, address, port, 0, msg);
}

int sock_connect_own(uint32_t address, uint16_t port, struct errmsg *msg)
{
	struct sockaddr_in from = inet_address(INADDR_LOOPBACK, 0);
	struct sockaddr_in to = inet_address(address, port);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return refuse_socket(msg, errno);
	(void)bind(fd, (struct sockaddr *)&from, sizeof(from));	/* else the kernel chooses */
	return connect_socket(fd, (struct sockaddr *)&to, sizeof(to), msg);
}

int sock_connect_udp(uint32_t address, uint16_t port, struct errmsg *msg)
{
	return connect_inet(SOCK_DGRAM, address, port, 0, msg);
}

int sock_connect_tcp_dscp(uint32_t address, uint16_t port, uint8_t dscp, struct errmsg *msg)
{
	return connect_inet(SOCK_STREAM, address, port, dscp, msg);
}

int sock_connect_udp_dscp(uint32_t address, uint16_t port, uint8_t dscp, struct errmsg *msg)
{
	return connect_inet(SOCK_DGRAM, address, port, dscp, msg);
}

int sock_connect_ipv6(const uint8_t address[16], uint16_t port, int is_tcp)
{
	struct sockaddr_in6 to = { .sin6_family = AF_INET6, .sin6_port = htons(port) };
	int type = is_tcp ? SOCK_STREAM : SOCK_DGRAM;
	int fd = socket(AF_INET6, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return socket_code(errno);
	memcpy(&to.sin6_addr, address, sizeof(to.sin6_addr));
	return connect_socket(fd, (struct sockaddr *)&to, sizeof(to), NULL);
}

void sock_want_dscp(int fd)
{
	switch_on(fd, IPPROTO_IP, IP_RECVTOS);
}

/* Returns the upper six bits of the TOS byte, which is the only control message that we request. It
 * is one byte for a datagram and an int for a stream. */
static uint8_t find_dscp(const struct msghdr *m)
{
	const struct cmsghdr *c = CMSG_FIRSTHDR(m);
	int tos = 0;

	if (!c || c->cmsg_level != IPPROTO_IP || c->cmsg_type != IP_TOS)
		return 0;
	if (c->cmsg_len < CMSG_LEN(sizeof(tos)))
		return (uint8_t)(*(const uint8_t *)CMSG_DATA(c) >> 2);
	memcpy(&tos, CMSG_DATA(c), sizeof(tos));
	return (uint8_t)((unsigned)tos >> 2);
}

uint8_t sock_dscp(int fd)
{
	char control[128] __attribute__((aligned(__alignof__(struct cmsghdr))));
	struct msghdr m = { .msg_control = control };
	socklen_t size = sizeof(control);

	if (getsockopt(fd, IPPROTO_IP, IP_PKTOPTIONS, control, &size) < 0)
		return 0;
	m.msg_controllen = size;
	return find_dscp(&m);
}

ssize_t sock_receive(int fd, void *data, size_t size, struct sockaddr_in *from, uint8_t *dscp)
{
	char control[128] __attribute__((aligned(__alignof__(struct cmsghdr))));
	struct iovec into = { data, size };
	struct msghdr m = {
		.msg_name = from, .msg_namelen = sizeof(*from), .msg_iov = &into, .msg_iovlen = 1,
		.msg_control = control, .msg_controllen = sizeof(control),
	};
	ssize_t n = recvmsg(fd, &m, 0);

	*dscp = n < 0 ? 0 : find_dscp(&m);
	return n;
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

uint32_t sock_own_address(uint32_t to)
{
	struct sockaddr_in self = { 0 };
	socklen_t n = sizeof(self);
	int fd = sock_connect_udp(to, 9, NULL);

	if (fd >= 0 && getsockname(fd, (struct sockaddr *)&self, &n) < 0)
		self.sin_addr.s_addr = 0;
	if (fd >= 0)
		close(fd);
	return ntohl(self.sin_addr.s_addr);
}

uint32_t sock_peer_address(int fd)
{
	struct sockaddr_in peer = { 0 };
	socklen_t n = sizeof(peer);

	return getpeername(fd, (struct sockaddr *)&peer, &n) < 0 ? 0 : ntohl(peer.sin_addr.s_addr);
}

int sock_is_local(uint32_t address)
{
	struct sockaddr_in at = inet_address(address, 0);
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), err = -1;

	if (fd < 0)
		return 1;	/* it may exist: we cannot check */
	err = bind(fd, (struct sockaddr *)&at, sizeof(at));
	close(fd);
	return err == 0;
}

int sock_interface(struct slice name, uint32_t *address)
{
	struct ifreq r = { .ifr_addr.sa_family = AF_INET };
	int fd, err;

	if (name.len == 0 || name.len >= sizeof(r.ifr_name))
		return ERR_NOT_FOUND;
	memcpy(r.ifr_name, name.data, name.len);
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	err = fd < 0 ? -1 : ioctl(fd, SIOCGIFADDR, &r);
	if (fd >= 0)
		close(fd);
	if (err < 0)
		return ERR_NOT_FOUND;
	*address = ntohl(((const struct sockaddr_in *)(const void *)&r.ifr_addr)->sin_addr.s_addr);
	return 0;
}

int sock_address_changes(void)
{
	struct sockaddr_nl group = { .nl_family = AF_NETLINK, .nl_groups = RTMGRP_IPV4_IFADDR };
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

void sock_end_when_silent(int fd, unsigned limit_ms)
{
	int every_s = 1;

	sock_keepalive(fd);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &every_s, sizeof(every_s));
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
