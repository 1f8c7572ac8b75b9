/* Short connections that end with the other node's hello. See cluster.h. */
#include <string.h>
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/host/address.h"
#include "base/mem.h"

static void on_call_open(struct channel *c)
{
	(void)c; /* nothing is sent, because the other node speaks first */
}

static void dial_node(struct own_node *n, struct channel *c, struct slice address)
{
	struct ip host = IP_ANY_V4;
	uint16_t port = 0;

	(void)ip_parse_port(address, &host, &port); /* after an invalid address, the dial fails */
	c->ready = on_call_open;
	channel_init(c, n->loop, &n->channels, HELLO_MAX);
	channel_dial(c, host, port);
}

static int tell_own_address(struct channel *c, struct slice hello)
{
	const struct links *l = c->context;
	struct buf call;

	(void)hello;
	buf_init(&call, GREETING_MAX);
	buf_printf(&call, CALL_GREETING "%s", l->config->node.advertise_addr);
	channel_send(c, buf_slice(&call));
	channel_flush(c);
	buf_done(&call);
	return ERR_EXISTS; /* any error closes the connection */
}

static void on_call_end(struct channel *c, int err, const struct errmsg *why)
{
	struct links *l = c->context;

	(void)err; /* ignored, because the leader repeats a failed call */
	(void)why;
	l->calls--;
	mem_free(c);
}

void calls_start(struct links *l, struct slice address)
{
	if (l->calls == CALLS_OPEN_MAX)
		return;
	struct channel *c = mem_new(sizeof(*c));

	*c = (struct channel){ .context = l, .frame = tell_own_address, .ended = on_call_end };
	l->calls++;
	dial_node(l->node, c, address);
}

static int compare_node_ids(struct channel *c, struct slice hello)
{
	struct manager_config *node = &((struct own_node *)c->context)->config->node;

	(void)hello;
	node->is_clone = strcmp(channel_peer_name(c), node->node_id) == 0;
	return ERR_EXISTS; /* any error closes the connection */
}

static void on_search_end(struct channel *c, int err, const struct errmsg *why)
{
	(void)err; /* usually no host has that address */
	(void)why;
	loop_stop(((struct own_node *)c->context)->loop);
}

int calls_seek_original(struct own_node *n, struct errmsg *msg)
{
	struct manager_config *node = &n->config->node;
	const char *former = address_former(node);
	struct channel c = { .context = n, .frame = compare_node_ids, .ended = on_search_end };

	if (!former)
		return 0;
	own_node_begin_channels(n);
	dial_node(n, &c, slice_of(former));
	int err = loop_run(n->loop, msg);

	channel_close(&c);
	if (err < 0 || !node->is_clone)
		return err;
	node->advertise_addr = former;
	node->contacts = strings_with(n->arena, &node->contacts, former);
	return own_node_save(n, msg);
}

struct census {
	struct loop loop;
	uint32_t open, managers;
};

static int count_manager(struct channel *c, struct slice body)
{
	struct census *census = c->context;
	struct hello hello;

	census->managers += hello_parse(body, &hello) == 0 && hello.id != 0;
	return ERR_EXISTS; /* any error closes the connection */
}

static void on_census_end(struct channel *c, int err, const struct errmsg *why)
{
	(void)err; /* ignored: usually the manager's host is lost */
	(void)why;
	((struct census *)c->context)->open--;
}

/* Counts the addresses at which a manager of the node's swarm answers. */
static int take_census(struct own_node *n, struct census *census, const struct strings *addresses,
		       struct errmsg *msg)
{
	int err = loop_init(&census->loop, msg);

	if (err < 0)
		return err;
	struct channel *all = arena_array(n->arena, addresses->count, sizeof(*all));
	const uint64_t end_ms = loop_now_ms(&census->loop) + CHANNEL_SILENT_MS;

	n->loop = &census->loop;
	own_node_begin_channels(n);
	census->open = addresses->count;
	for (uint32_t i = 0; i < addresses->count; i++) {
		all[i] = (struct channel){ .context = census,
					   .frame = count_manager,
					   .ended = on_census_end };
		dial_node(n, &all[i], slice_of(addresses->items[i]));
	}
	while (err == 0 && census->open && loop_now_ms(n->loop) < end_ms)
		err = loop_turn(n->loop, (int)(end_ms - loop_now_ms(n->loop)), msg);
	for (uint32_t i = 0; i < addresses->count; i++)
		channel_close(&all[i]);
	loop_done(&census->loop);
	return err;
}

int calls_check_restored(const struct daemon_config *c, struct errmsg *msg)
{
	static struct identity trust;
	static struct census census;
	struct arena a;
	struct own_node n = { .arena = &a, .trust = &trust };
	int err = 0;

	if (datadir_look(&n.dir, c->data_dir, NULL) < 0)
		return 0; /* the node's start reports the error */
	arena_init(&a);
	const struct strings all = strings_with(&a, &c->node.contacts, c->node.advertise_addr);

	if (!n.dir.locked && identity_load(&trust, &n.dir, NULL) == 0)
		err = take_census(&n, &census, &all, msg);
	if (err == 0 && 2 * census.managers > all.count)
		err = errmsg_set(
			msg, ERR_IN_USE,
			"the swarm of this backup still runs (%u of its %u managers answer), and a "
			"restored copy would take over its workers in their next outage. Stop "
			"those managers first, or test the restore on a host that cannot reach "
			"them",
			census.managers, all.count);
	identity_done(&trust);
	datadir_close(&n.dir);
	arena_done(&a);
	return err;
}
