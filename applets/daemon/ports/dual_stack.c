/* Implements dual_stack.h. */
#include "applets/daemon/ports/dual_stack.h"
#include <unistd.h>
#include "io/sock.h"

int dual_stack_follow(struct loop *l, const struct loop_watch *first, struct loop_watch *second,
		      enum ipv6_reach reach, struct errmsg *msg)
{
	const union sock_address at = sock_own_end(first->events ? first->fd : -1);
	const union sock_address now = sock_own_end(second->events ? second->fd : -1);
	struct ip wanted = IP_ANY_V6;
	const bool is_wanted =
		first->events && ip_dual_stack(sock_address_ip(&at.any), reach, &wanted);
	int fd, err;

	if (second->events && is_wanted && ip_equal(sock_address_ip(&now.any), wanted))
		return 0;
	if (second->events)
		loop_close(l, second);
	if (!is_wanted)
		return 0;
	fd = sock_bind_ahead(wanted, sock_address_port(&at), 1, msg);
	if (fd < 0)
		return fd == ERR_UNSUPPORTED ? 0 : fd;
	*second = (struct loop_watch){ .call = first->call,
				       .context = first->context,
				       .lane = first->lane };
	sock_nodelay(fd);
	sock_keepalive(fd);
	err = loop_watch(l, second, fd, first->events);
	if (err == 0)
		return 0;
	close(fd);
	return errmsg_set(msg, err, "it cannot be watched");
}

/* A listener that cannot be changed stays as it was. */
void dual_stack_rewatch(struct loop *l, struct loop_watch *first, struct loop_watch *second,
			uint32_t events)
{
	(void)loop_rewatch(l, first, events);
	if (second->events)
		(void)loop_rewatch(l, second, events);
}
