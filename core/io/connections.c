/* Implements io/connections.h. The kernel produces the next piece of its list with each recv. */
#include "io/connections.h"
#include <sys/socket.h>
#include <unistd.h>
#include "io/netlink.h"
#include "net/conntrack.h"

static void begin_search(struct connections *c)
{
	struct buf request;
	int fd;

	if (c->watch.events || !c->next.count)
		return;
	map_done(&c->now);
	c->now = c->next;
	map_init(&c->next);
	buf_init(&request, 256);
	conntrack_list(&request);
	fd = netlink_request(NETLINK_RULES, buf_slice(&request), NULL);
	buf_done(&request);
	if (fd >= 0 && loop_watch(c->loop, &c->watch, fd, EPOLLIN) < 0)
		close(fd);
}

static void check_connection(struct connections *c, const struct conntrack *entry,
			     struct buf *removals)
{
	struct slice key = { (const char *)&entry->server, sizeof(entry->server) };
	uintptr_t actions = (uintptr_t)map_get(&c->now, key);

	if (actions & CONNECTIONS_REMOVE ||
	    (actions & CONNECTIONS_REMOVE_UNANSWERED && !entry->answered)) {
		conntrack_remove(removals, entry);
	} else if (actions & CONNECTIONS_REPORT && entry->established) {
		map_set(&c->now, key, (void *)(actions ^ CONNECTIONS_REPORT));
		c->found(c->context, entry->server);
	}
}

static void on_table_piece(struct loop_watch *w, uint32_t events)
{
	struct connections *c = w->context;
	char data[NETLINK_RECEIVE_MAX];
	ssize_t n = recv(w->fd, data, sizeof(data), 0);
	struct slice rest = { data, n > 0 ? (size_t)n : 0 };
	struct netlink_message m;
	struct conntrack entry;
	struct buf removals;

	(void)events;
	buf_init(&removals, sizeof(data));
	while (netlink_next(&rest, &m)) {
		if (conntrack_parse(&m, &entry) == 0)
			check_connection(c, &entry, &removals);
	}
	if (removals.len)	/* fails for connections that have ended meanwhile */
		(void)netlink_send_buf(NETLINK_RULES, &removals, NULL);
	if (n > 0 && recv(w->fd, data, 1, MSG_PEEK) > 0)
		return;
	loop_close(c->loop, w);
	begin_search(c);
}

void connections_init(struct connections *c, struct loop *loop,
		      void (*found)(void *context, uint32_t address), void *context)
{
	*c = (struct connections){ .loop = loop, .found = found, .context = context,
				   .watch = { .call = on_table_piece, .context = c } };
	map_init(&c->now);
	map_init(&c->next);
}

void connections_search(struct connections *c, const struct effect_connections *x)
{
	for (uint32_t i = 0; i < x->count; i++) {
		struct slice key = { (const char *)&x->addresses[i], sizeof(x->addresses[i]) };

		map_set(&c->next, key, (void *)((uintptr_t)map_get(&c->next, key) | x->action));
	}
	begin_search(c);
}

void connections_done(struct connections *c)
{
	loop_close(c->loop, &c->watch);
	map_done(&c->now);
	map_done(&c->next);
}
