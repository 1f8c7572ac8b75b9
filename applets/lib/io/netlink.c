/* Implements io/netlink.h. The kernel processes messages before sendto returns, so all errors can
 * be read at once. */
#include "applets/lib/io/netlink.h"
#include <endian.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/lib/net/link.h"
#include "applets/lib/net/fib.h"

enum {
	LIST_MAX = 16 << 20,		/* bytes: 10,000 interfaces */
	SEND_SPARE = 64 * 1024,		/* for what the kernel counts in addition to the messages */
};

static const struct sockaddr_nl kernel = { .nl_family = AF_NETLINK };

static int open_socket(int protocol, unsigned groups, struct errmsg *msg)
{
	struct sockaddr_nl own = { .nl_family = AF_NETLINK, .nl_groups = groups };
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol), one = 1;

	if (fd < 0)
		return errmsg_set(msg, ERR_IO, "netlink: %s", strerror(errno));
	/* Both make error messages shorter or clearer; kernels before 4.12 have neither. */
	(void)setsockopt(fd, SOL_NETLINK, NETLINK_CAP_ACK, &one, sizeof(one));
	(void)setsockopt(fd, SOL_NETLINK, NETLINK_EXT_ACK, &one, sizeof(one));
	if (bind(fd, (const struct sockaddr *)&own, sizeof(own)) == 0)
		return fd;
	errmsg_set(msg, ERR_IO, "netlink: %s", strerror(errno));
	close(fd);
	return ERR_IO;
}

/* Returns 1 if the error only means that the requested state exists already. */
static int is_harmless(int error, const struct nlmsghdr *request)
{
	switch (request->nlmsg_type) {
	case RTM_NEWADDR:
	case RTM_NEWROUTE:	/* of net/fib.h */
		return (request->nlmsg_flags & NLM_F_EXCL) &&
		       (error == EEXIST || error == ENODEV || error == ENETDOWN);
	case RTM_NEWLINK:
		return error == EEXIST || error == ENODEV;
	case RTM_SETLINK:
	case RTM_NEWNEIGH:
		return error == ENODEV;	/* the interface has just gone, and the news is under way */
	case RTM_DELLINK:
	case RTM_DELNEIGH:
	case RTM_DELROUTE:
		return error == ENOENT || error == ENODEV || error == ESRCH;
	default:
		return 0;
	}
}

static int error_code(int error)
{
	switch (error) {
	case EPERM:
	case EACCES:
		return ERR_DENIED;
	case EOPNOTSUPP:
	case EPROTONOSUPPORT:
	case EAFNOSUPPORT:
		return ERR_UNSUPPORTED;
	case ENOENT:
	case ENODEV:
		return ERR_NOT_FOUND;
	default:
		return ERR_IO;
	}
}

/* Returns the error in an answer, or 0. */
static int read_error(const struct netlink_message *m, struct errmsg *msg)
{
	struct nlmsgerr answer;
	struct slice text = { NULL, 0 };

	if (m->type != NLMSG_ERROR || m->payload.len < sizeof(answer))
		return 0;
	memcpy(&answer, m->payload.data, sizeof(answer));
	if (answer.error == 0 || is_harmless(-answer.error, &answer.msg))
		return 0;
	if (m->flags & NLM_F_ACK_TLVS)
		text = netlink_find((struct slice){ m->payload.data + sizeof(answer),
						    m->payload.len - sizeof(answer) },
				    NLMSGERR_ATTR_MSG);
	return errmsg_set(msg, error_code(-answer.error), "%s%s%.*s (netlink message %#x)",
			  strerror(-answer.error), text.len ? ": " : "",
			  (int)(text.len ? text.len - 1 : 0), text.len ? text.data : "",
			  answer.msg.nlmsg_type);
}

/* Reads all answers. Returns the first error. */
static int read_answers(int fd, struct errmsg *msg)
{
	char data[NETLINK_RECEIVE_MAX];
	int first = 0;

	for (;;) {
		ssize_t n = recv(fd, data, sizeof(data), 0);
		struct slice rest = { data, n > 0 ? (size_t)n : 0 };
		struct netlink_message m;

		if (n < 0 && errno == EINTR)
			continue;
		/* ENOBUFS: there were more errors than the socket could hold; read those that it
		 * holds. */
		if (n < 0 && errno == ENOBUFS)
			continue;
		if (n <= 0)
			return first;
		while (netlink_next(&rest, &m)) {
			int err = read_error(&m, first ? NULL : msg);

			first = first ? first : err;
		}
	}
}

static const int protocols[] = {
	[NETLINK_LINKS] = NETLINK_ROUTE, [NETLINK_RULES] = NETLINK_NETFILTER,
	[NETLINK_TUNNELS] = NETLINK_GENERIC,
};

static int write_messages(int fd, struct slice messages, struct errmsg *msg)
{
	int size = (int)messages.len + SEND_SPARE;

	/* Without the privilege this fails, but then the kernel also refuses the messages, with a
	 * reason. */
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size));
	if (sendto(fd, messages.data, messages.len, 0, (const struct sockaddr *)&kernel,
		   sizeof(kernel)) >= 0)
		return 0;
	return errmsg_set(msg, error_code(errno), "netlink: %s", strerror(errno));
}

int netlink_request(enum netlink_family family, struct slice messages, struct errmsg *msg)
{
	int fd = open_socket(protocols[family], 0, msg), err;

	if (fd < 0)
		return fd;
	err = write_messages(fd, messages, msg);
	if (err < 0)
		close(fd);
	return err < 0 ? err : fd;
}

int netlink_send_kept(int *fd, enum netlink_family family, struct slice messages,
		      struct errmsg *msg)
{
	int err;

	if (*fd <= 0)
		*fd = open_socket(protocols[family], 0, msg);
	if (*fd < 0)
		return *fd;
	err = write_messages(*fd, messages, msg);
	return err < 0 ? err : read_answers(*fd, msg);
}

int netlink_send(enum netlink_family family, struct slice messages, struct errmsg *msg)
{
	int fd = 0, err = netlink_send_kept(&fd, family, messages, msg);

	if (fd >= 0)
		close(fd);
	return err;
}

int netlink_send_buf(enum netlink_family family, struct buf *messages, struct errmsg *msg)
{
	int err = netlink_send(family, buf_slice(messages), msg);

	buf_wipe(messages);
	return err;
}

int netlink_ask(enum netlink_family family, struct slice request, struct buf *answer,
		struct errmsg *msg)
{
	int fd = netlink_request(family, request, msg), err = 0;
	char *to = buf_reserve(answer, NETLINK_RECEIVE_MAX);
	struct netlink_message m;
	struct slice rest;
	ssize_t n = -1;

	if (fd < 0)
		return fd;
	if (to)
		n = recv(fd, to, NETLINK_RECEIVE_MAX, 0);
	if (n < 0)
		err = errmsg_set(msg, error_code(errno), "netlink: %s", strerror(errno));
	close(fd);
	rest = (struct slice){ to, n > 0 ? (size_t)n : 0 };
	answer->len += rest.len;
	if (netlink_next(&rest, &m))
		err = read_error(&m, msg);
	return err;
}

int netlink_list(enum netlink_family family, struct slice request, struct buf *answers,
		 struct errmsg *msg)
{
	int fd = netlink_request(family, request, msg), err = 0;
	struct netlink_message m = { 0 };

	if (fd < 0)
		return fd;
	while (err == 0 && m.type != NLMSG_DONE) {	/* each recv makes the kernel continue */
		char *to = buf_reserve(answers, NETLINK_RECEIVE_MAX);
		ssize_t n = to ? recv(fd, to, NETLINK_RECEIVE_MAX, 0) : -1;
		struct slice rest = { to, n > 0 ? (size_t)n : 0 };

		if (n <= 0)
			err = errmsg_set(msg, to ? ERR_IO : ERR_LIMIT, "netlink: incomplete list");
		answers->len += rest.len;
		while (err == 0 && netlink_next(&rest, &m))
			err = read_error(&m, msg);
	}
	close(fd);
	return err;
}

/* ---- watching ---- */

/* Each topic has its own socket, because a socket reads only one list at a time. */
static const struct topic {
	int protocol;
	unsigned groups;
	void (*list)(struct buf *out);	/* NULL: only changes */
	uint16_t listed;	/* the type of its answers */
} topics[NETLINK_TOPICS] = {
	{ NETLINK_ROUTE, RTMGRP_LINK, link_list, RTM_NEWLINK },
	{ NETLINK_ROUTE, RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR, link_list_addresses,
	  RTM_NEWADDR },
	{ NETLINK_ROUTE, RTMGRP_IPV4_ROUTE, fib_list, RTM_NEWROUTE },
	{ NETLINK_ROUTE, RTMGRP_NEIGH, NULL, 0 },
	{ NETLINK_NETFILTER, 1 << (NFNLGRP_NFTABLES - 1), NULL, 0 },
};

static int ask_for_all(int fd, void (*list)(struct buf *out))
{
	struct buf request;
	ssize_t n;

	buf_init(&request, 256);
	list(&request);
	n = sendto(fd, request.data, request.len, 0, (const struct sockaddr *)&kernel,
		   sizeof(kernel));
	buf_done(&request);
	return n < 0 ? ERR_IO : 0;
}

/* Of nftables, ignores our own changes: a notification has the sequence number of its request. Ours
 * is 0; nft and iptables count. Of neighbours, ignores all but removals. */
static int ignore_needless_news(int fd, int is_nftables)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_seq)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
	};
	const struct sock_filter removals[] = {
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_type)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, be16toh(RTM_DELNEIGH), 1, 0),
	};
	struct sock_fprog filter = { sizeof(code) / sizeof(code[0]), code };

	if (!is_nftables)
		memcpy(code, removals, sizeof(removals));
	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
}

/* The lost news may have been a removal, so the new list must arrive as a whole. */
static void list_again(struct netlink_watch *w, const struct topic *topic, int fd)
{
	struct nlmsghdr whole = { sizeof(whole), NETLINK_WHOLE_LIST, topic->listed, 0, 0 };
	struct buf request, all;
	char *to;

	buf_init(&request, 256);
	buf_init(&all, LIST_MAX);
	/* The news that remain are older than the list. */
	while ((to = buf_reserve(&all, NETLINK_RECEIVE_MAX)) != NULL) {
		ssize_t n = recv(fd, to, NETLINK_RECEIVE_MAX, 0);

		if (n == 0 || (n < 0 && errno != ENOBUFS))
			break;
		all.len += n > 0 ? (size_t)n : 0;
	}
	topic->list(&request);
	buf_add(&all, &whole, sizeof(whole));
	/* If this fails, the next lost notification repeats it. */
	if (netlink_list(NETLINK_LINKS, buf_slice(&request), &all, NULL) == 0)
		w->call(w->context, buf_slice(&all));
	buf_done(&request);
	buf_done(&all);
}

static void on_messages(struct loop_watch *watch, uint32_t events)
{
	static const struct nlmsghdr lost = { sizeof(lost), NLMSG_OVERRUN, 0, 0, 0 };
	struct netlink_watch *w = watch->context;
	const struct topic *topic = &topics[watch - w->watches];
	char data[NETLINK_RECEIVE_MAX];
	ssize_t n = recv(watch->fd, data, sizeof(data), 0);

	(void)events;
	if (n > 0)
		w->call(w->context, (struct slice){ data, (size_t)n });
	if (n >= 0 || errno != ENOBUFS)
		return;
	if (topic->list)
		list_again(w, topic, watch->fd);
	else if (topic->protocol == NETLINK_NETFILTER)	/* of neighbours, one removal suffices */
		w->call(w->context, (struct slice){ (const char *)&lost, sizeof(lost) });
}

static int watch_topic(struct netlink_watch *w, int i, struct errmsg *msg)
{
	int fd = open_socket(topics[i].protocol, topics[i].groups, msg);

	if (fd < 0)
		return topics[i].list ? fd : 0;		/* the kernel may lack nftables */
	w->watches[i] = (struct loop_watch){ .call = on_messages, .context = w };
	if ((topics[i].list ? ask_for_all(fd, topics[i].list) :
	     ignore_needless_news(fd, topics[i].protocol == NETLINK_NETFILTER)) == 0 &&
	    loop_watch(w->loop, &w->watches[i], fd, EPOLLIN) == 0)
		return 0;
	errmsg_set(msg, ERR_IO, "netlink: %s", strerror(errno));
	close(fd);
	return ERR_IO;
}

int netlink_watch_start(struct netlink_watch *w, struct loop *l, struct errmsg *msg)
{
	int err = 0;

	w->loop = l;
	for (int i = 0; i < NETLINK_TOPICS && err == 0; i++)
		err = watch_topic(w, i, msg);
	if (err < 0)
		netlink_watch_stop(w);
	return err;
}

void netlink_watch_bridges(struct netlink_watch *w)
{
	if (w->watches[0].events)	/* if it fails, the next call repeats it */
		(void)ask_for_all(w->watches[0].fd, link_list_bridges);
}

void netlink_watch_stop(struct netlink_watch *w)
{
	for (int i = 0; i < NETLINK_TOPICS; i++)
		loop_close(w->loop, &w->watches[i]);
}
