/* Implements transfer_plan.h. */
#include "applets/manager/transfers/transfer_plan.h"
#include "applets/manager/network/allocate.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/session.h"

void transfer_plan_init(struct transfer_plan *p)
{
	*p = (struct transfer_plan){ .is_due = 1 };
	map_init(&p->tasks);
	map_init(&p->nodes);
	arena_init(&p->arena);
}

void transfer_plan_done(struct transfer_plan *p)
{
	image_needs_done(&p->needs);
	map_done(&p->tasks);
	map_done(&p->nodes);
	arena_done(&p->arena);
}

void transfer_plan_add(struct transfer_plan *p, const char *node_id, const struct transfer *x)
{
	struct list *l = map_get(&p->nodes, slice_of(node_id));

	if (!l) {
		l = arena_new(&p->arena, sizeof(*l));
		map_set(&p->nodes, slice_of(node_id), l);
	}
	if (l->count >= SESSION_TRANSFERS_MAX && x->action < TRANSFER_RESTORE)
		return; /* the list is full; the health rule "copy" reports the volumes left out */
	const struct transfer_message message = transfer_to_message(x);

	l->items = arena_grow(&p->arena, l->items, l->count, sizeof(message));
	model_copy_to(&p->arena, &transfer_message_table, &message,
		      LIST_AT(l, struct transfer_message, l->count++));
}

static uint32_t shared_level(const struct state *s, const struct node *a, const struct node *b)
{
	const uint32_t of_nodes = node_level(a) < node_level(b) ? node_level(a) : node_level(b);

	return of_nodes < state_level(s) ? of_nodes : state_level(s);
}

bool transfer_plan_add_both(struct transfer_plan *p, struct transfer x, const struct node *from,
			    const char *to)
{
	const struct node *fetcher = to ? state_node(p->state, to) : NULL;
	char text[IP_TEXT_MAX];
	struct ip address;

	if (!from || !fetcher || from->status.state != NODE_READY ||
	    !from->description.transfer_port || strcmp(from->meta.id, to) == 0)
		return false;
	address = netmap_cluster_address(fetcher, from);
	if (!ip_is_set(address))
		return false;
	if (node_is_older(from) || node_is_older(fetcher))
		return false;
	if (x.is_image)
		x.level = shared_level(p->state, from, fetcher);
	x.action = TRANSFER_SEND;
	x.peer = to;
	if (!x.is_image && transfer_as_copy(&x)->may_reverse &&
	    fetcher->status.state == NODE_READY && fetcher->description.transfer_port &&
	    ip_is_set(netmap_cluster_address(from, fetcher)))
		x.address = ip_format_port(netmap_cluster_address(from, fetcher),
					   (uint16_t)fetcher->description.transfer_port, text);
	transfer_plan_add(p, from->meta.id, &x);
	x.action = TRANSFER_FETCH;
	x.peer = from->meta.id;
	x.address = ip_format_port(address, (uint16_t)from->description.transfer_port, text);
	transfer_plan_add(p, to, &x);
	return true;
}
