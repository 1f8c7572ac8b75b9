/* Implements connections.h. The kernel produces the next piece of its list with each recv. */
#include "applets/daemon/network/connections.h"
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/lib/io/netlink.h"
#include "applets/daemon/network/conntrack.h"

/* Beside the actions: a gateway, and the results for a report. */
enum { IS_GATEWAY = 1 << 8, HAS_CLOSED = 1 << 9, HAS_OPEN = 1 << 10 };

/* Returns 1 for a flow whose server would go on sending to a client that has ended, and so never
 * reach the next task behind that address. TCP ends by itself, and the next task may already have
 * connections. */
static int has_lost_client(const struct map *wanted, const struct conntrack *entry)
{
	const struct slice key = { (const char *)&entry->client, sizeof(entry->client) };

	return !entry->is_tcp && ((uintptr_t)map_get(wanted, key) & CONNECTIONS_REMOVE);
}

static bool is_for_report(const struct map *wanted, uintptr_t actions,
			  const struct conntrack *entry)
{
	const struct slice key = { (const char *)&entry->client, sizeof(entry->client) };

	if (!entry->is_tcp)
		return false;
	if (actions & CONNECTIONS_REPORT_NODES)
		return (uintptr_t)map_get(wanted, key) & IS_GATEWAY;
	return actions & CONNECTIONS_REPORT;
}

/* Handles one piece of the list. */
static void check_connections(struct map *wanted, struct slice rest)
{
	struct netlink_message m;
	struct conntrack entry;
	struct buf removals;

	buf_init(&removals, rest.len);
	while (netlink_next(&rest, &m)) {
		struct slice key = { (const char *)&entry.server, sizeof(entry.server) };
		uintptr_t actions;

		if (conntrack_parse(&m, &entry) < 0)
			continue;
		actions = (uintptr_t)map_get(wanted, key);
		if (actions & CONNECTIONS_REMOVE || has_lost_client(wanted, &entry) ||
		    (actions & CONNECTIONS_REMOVE_UNANSWERED && !entry.answered))
			conntrack_remove(&removals, &entry);
		else if (is_for_report(wanted, actions, &entry))
			map_set(wanted, key,
				(void *)(actions | (entry.established ? HAS_OPEN : HAS_CLOSED)));
	}
	if (removals.len)	/* fails for connections that have ended meanwhile */
		(void)netlink_send_buf(NETLINK_RULES, &removals, NULL);
}

/* Runs in the thread. */
static int search_table(void *context)
{
	struct connections *c = context;
	char data[NETLINK_RECEIVE_MAX];
	struct buf request;
	ssize_t n;
	int fd;

	buf_init(&request, 256);
	conntrack_list(&request);
	fd = netlink_request(NETLINK_RULES, buf_slice(&request), NULL);
	buf_done(&request);
	if (fd < 0)
		return fd;
	while ((n = recv(fd, data, sizeof(data), 0)) > 0)
		check_connections(&c->now, (struct slice){ data, (size_t)n });
	close(fd);
	return 0;
}

static void begin_search(struct connections *c)
{
	if (c->now.count || !c->next.count)
		return;
	c->now = c->next;
	map_init(&c->next);
	if (background_begin(&c->search) == 0)
		return;
	/* The system gives no thread. Removals cannot wait; reports only postpone a task's stop. */
	(void)search_table(c);
	map_done(&c->now);
}

static void report_addresses(struct connections *c, enum connection_use use)
{
	struct event_connected answer = { .use = use };

	for (struct map_entry *e = map_first(&c->now); e; e = map_next(e)) {
		uintptr_t actions = (uintptr_t)e->value;
		const enum connection_use found = actions & HAS_OPEN ? CONNECTION_OPEN :
			actions & HAS_CLOSED ? CONNECTION_CLOSED : CONNECTION_NONE;

		memcpy(&answer.address, e->key.data, sizeof(answer.address));
		if (actions & (CONNECTIONS_REPORT | CONNECTIONS_REPORT_NODES) && found == use)
			c->found(c->context, &answer);
	}
}

static void report_connected(void *context, int err)
{
	struct connections *c = context;

	(void)err;	/* then nothing is connected */
	report_addresses(c, CONNECTION_OPEN);
	report_addresses(c, CONNECTION_CLOSED);
	report_addresses(c, CONNECTION_NONE);
	map_done(&c->now);
	begin_search(c);
}

void connections_init(struct connections *c, struct loop *loop,
		      void (*found)(void *context, const struct event_connected *ev),
		      void *context)
{
	*c = (struct connections){ .found = found, .context = context };
	background_init(&c->search, loop, search_table, report_connected, c);
	map_init(&c->now);
	map_init(&c->next);
}

static void mark_addresses(struct map *wanted, const uint32_t *addresses, uint32_t count,
			   uintptr_t mark)
{
	for (uint32_t i = 0; i < count; i++) {
		struct slice key = { (const char *)&addresses[i], sizeof(addresses[i]) };

		map_set(wanted, key, (void *)((uintptr_t)map_get(wanted, key) | mark));
	}
}

void connections_search(struct connections *c, const struct effect_connections *x)
{
	mark_addresses(&c->next, x->addresses, x->count, x->action);
	mark_addresses(&c->next, x->gateways, x->gateway_count, IS_GATEWAY);
	begin_search(c);
}

void connections_done(struct connections *c)
{
	background_end(&c->search);
	map_done(&c->now);
	map_done(&c->next);
}
