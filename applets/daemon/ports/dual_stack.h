/* dual_stack.h - the second listener of a port that accepts both IPv4 and IPv6. I/O.
 *
 * Each socket has one IP family (sock.h). So the IPv6 listener can be opened and closed while IPv4
 * goes on, and a host without IPv6 needs no special case. ip_dual_stack says which ports have a
 * second listener.
 */
#ifndef SB_APPLETS_DAEMON_PORTS_DUAL_STACK_H
#define SB_APPLETS_DAEMON_PORTS_DUAL_STACK_H
#include "base/ip.h"
#include "io/loop.h"

/* Opens, moves or closes the second listener of a TCP port. It copies the callback, the lane and
 * the events of `first`, and is closed if `first` is not registered. Returns 0, also on a host
 * without that IP family, or an error of sock_bind_ahead or loop_watch. */
[[nodiscard]] int dual_stack_follow(struct loop *l, const struct loop_watch *first,
				    struct loop_watch *second, enum ipv6_reach reach,
				    struct errmsg *msg);
/* Changes the epoll events of a port's two listeners. */
void dual_stack_rewatch(struct loop *l, struct loop_watch *first, struct loop_watch *second,
			uint32_t events);
#endif
