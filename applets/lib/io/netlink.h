/* netlink.h - sends net/netlink.h's messages to the kernel, and receives its notifications. I/O. */
#ifndef SB_IO_NETLINK_H
#define SB_IO_NETLINK_H
#include "base/buf.h"
#include "base/slice.h"
#include "io/loop.h"
#include "applets/lib/net/netlink.h"

enum { NETLINK_RECEIVE_MAX = 32 * 1024 };	/* the largest datagram of a kernel's dump */

/*
 * Sends all messages; the kernel needs microseconds for each. After an error it still processes the
 * following messages, except within a transaction of NETLINK_RULES. Adding what exists, and
 * removing what does not exist, is not an error.
 * 0; ERR_DENIED (not root, or without CAP_NET_ADMIN), ERR_UNSUPPORTED (missing in this kernel),
 * ERR_NOT_FOUND, ERR_IO; msg describes the first error.
 */
int netlink_send(enum netlink_family family, struct slice messages, struct errmsg *msg);
/* The same on a socket that the caller keeps, and closes in the end; it is opened if *fd <= 0.
 * Closing a socket of NETLINK_RULES waits until the kernel has freed replaced rules: 15 ms. */
int netlink_send_kept(int *fd, enum netlink_family family, struct slice messages,
		      struct errmsg *msg);
/* netlink_send for a buffer. Then wipes and frees its memory: messages may contain a key. */
int netlink_send_buf(enum netlink_family family, struct buf *messages, struct errmsg *msg);
/* Sends one request, and appends the first answer to `answer`. Same errors. */
int netlink_ask(enum netlink_family family, struct slice request, struct buf *answer,
		struct errmsg *msg);
/* Sends one request. Returns a socket with the answers, which the caller closes, or an error. */
int netlink_request(enum netlink_family family, struct slice request, struct errmsg *msg);

/* Appends all answers to a request for a list. Same errors, and ERR_LIMIT. */
int netlink_list(enum netlink_family family, struct slice request, struct buf *answers,
		 struct errmsg *msg);

enum { NETLINK_TOPICS = 5 };

/* Reports all interfaces, IPv4 addresses and routes, and then every change. Also reports removed
 * neighbours, and what other programs change in nftables. */
struct netlink_watch {
	/* messages: for net/link.h, net/fib.h and nft_parse_change; valid during the call */
	void (*call)(void *context, struct slice messages);
	void *context;
	struct loop *loop;	/* private */
	struct loop_watch watches[NETLINK_TOPICS];	/* private */
};

/* Starts watching; set w->call and w->context first. 0, or ERR_IO with msg. */
int netlink_watch_start(struct netlink_watch *w, struct loop *l, struct errmsg *msg);
/* Reports the bridges again: see link_list_bridges. Does nothing if w was not started. */
void netlink_watch_bridges(struct netlink_watch *w);
/* Stops watching. Does nothing if w was not started. */
void netlink_watch_stop(struct netlink_watch *w);
#endif
