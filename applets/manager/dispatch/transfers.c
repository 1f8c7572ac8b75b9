/* Derives from the state which node may fetch what from which other node. Implements the transfers
 * part of orchestrator.h. These lists are the only permission that a node has. */
#include "applets/manager/volumes/reconcile.h"
#include "model/session.h"

enum {
	FETCHERS_MAX = 256,	/* nodes that fetch an image at once; further nodes' tasks retry */
};

void transfers_init(struct transfer_plan *p)
{
	*p = (struct transfer_plan){ .is_due = 1 };
	map_init(&p->tasks);
	map_init(&p->nodes);
	arena_init(&p->arena);
}

void transfers_done(struct transfer_plan *p)
{
	map_done(&p->tasks);
	map_done(&p->nodes);
	arena_done(&p->arena);
}

static int wants_image(const struct task *t)
{
	return t->status.state == TASK_PREPARING && t->spec.container_spec &&
	       (causes_of_status(&t->status) & CAUSE_FETCHING);
}

static void note_transfer_task(struct transfer_plan *p, const char *id, const struct task *t)
{
	if (t && task_is_active(t) &&
	    (t->copy || wants_image(t) || (t->awaits_check && !t->running_at)))
		map_set(&p->tasks, slice_of(id), p);
	else if (!map_remove(&p->tasks, slice_of(id)) && !(t && t->copy))
		return;
	p->is_due = 1;
}

void transfers_note(struct transfer_plan *p, const struct change *change)
{
	const struct task *t = change->kind != OBJECT_TASK ? NULL :
			       change->object ? change->object : change->old;

	if (t)
		note_transfer_task(p, change->id, change->object);
	if (pushed_is_affected(p, change))
		p->is_due = p->has_images = 1;
	p->is_due |= change->kind == OBJECT_VOLUME ||
		     (p->has_volumes && (t ? mounted_has_any(t) : 1));
	p->is_due |= p->tasks.count && (change->kind != OBJECT_TASK || !change->object ||
					task_is_dead(change->object));
}

void transfers_add(struct transfer_plan *p, const char *node_id, const struct transfer *x)
{
	struct list *l = map_get(&p->nodes, slice_of(node_id));

	if (!l) {
		l = arena_new(&p->arena, sizeof(*l));
		map_set(&p->nodes, slice_of(node_id), l);
	}
	if (l->count >= SESSION_TRANSFERS_MAX && x->action < TRANSFER_RESTORE)
		return;		/* the health rule "copy" names such slots */
	l->items = arena_grow(&p->arena, l->items, l->count, sizeof(*x));
	*LIST_AT(l, struct transfer, l->count++) =
		*(struct transfer *)model_copy(&p->arena, &transfer_table, x);
}

int transfers_add_both(struct transfer_plan *p, struct transfer x, const struct node *from,
		       const char *to)
{
	const struct node *fetcher = to ? state_node(p->state, to) : NULL;
	char text[IP_TEXT_MAX];
	struct ip address;

	if (!from || !fetcher || from->status.state != NODE_READY ||
	    !from->description.transfer_port || strcmp(from->meta.id, to) == 0)
		return 0;
	address = netmap_cluster_address(fetcher, from);
	if (!ip_is_set(address))
		return 0;
	x.action = TRANSFER_SEND;
	x.peer = to;
	transfers_add(p, from->meta.id, &x);
	x.action = TRANSFER_FETCH;
	x.peer = from->meta.id;
	x.address = ip_format_port(address, (uint16_t)from->description.transfer_port, text);
	transfers_add(p, to, &x);
	return 1;
}

/* At level 1. */
static void plan_slot(struct transfer_plan *p, const struct state *s, const struct task *t)
{
	const struct list all = mounted_by_task(&p->arena, t);
	const char *home = t->node_id ? t->node_id : t->home;
	const struct service *service = state_service(s, t->service_id);
	int64_t every_ns = service ? settings_of_service(&service->spec).copy_every_ns : 0;
	struct transfer x = {
		.task_id = t->meta.id, .generation = t->copy->generation,
		.slot = arena_printf(&p->arena, "%s.%ju", t->service_id, t->slot),
		.restores = t->copy->restores, .every_ms = (uint64_t)(every_ns / MS_NS),
		.is_copied = t->copy->copied_at != 0,
		.is_final = !t->node_id && home && !home_is_being_freed(s, t),
	};

	for (uint32_t i = 0; i < all.count; i++) {
		if (LIST_AT(&all, struct mounted, i)->is_of_slot)
			x.volumes = strings_with(&p->arena, &x.volumes,
						 LIST_AT(&all, struct mounted, i)->name);
	}
	if (!x.restores && x.every_ms && !t->copy->is_final && (x.is_final || t->running_at) &&
	    state_node(s, t->copy->peer) &&
	    transfers_add_both(p, x, state_node(s, home), t->copy->peer))
		return;
	transfers_add(p, t->copy->peer, &x);
	x.action = t->node_id && !t->running_at ? TRANSFER_RESTORE : TRANSFER_NONE;
	transfers_add(p, home, &x);
}

static void plan_transfers(struct transfer_plan *p, const struct state *s,
			   const struct strings *managers)
{
	struct map fetchers;

	for (struct map_entry *e = state_first(s, OBJECT_TASK); e && !p->has_read; e = map_next(e))
		note_transfer_task(p, e->key.data, state_entry(e));
	pushed_plan_copies(p, s, managers);
	p->has_read = 1;
	map_init(&fetchers);
	for (struct map_entry *e = map_first(&p->tasks); e; e = map_next(e)) {
		const struct task *t = state_task(s, e->key.data);

		if (t && t->copy && state_level(s) < VOLUMES_LEVEL)
			plan_slot(p, s, t);
		else if (t && (t->copy || t->awaits_check) && t->node_id && !t->running_at)
			errands_of_task(p, s, t);
		if (t && wants_image(t) && fetchers.count < FETCHERS_MAX &&
		    !map_set(&fetchers, slice_of(t->node_id), p))
			pushed_plan_fetch(p, s, t, managers);
	}
	map_done(&fetchers);
	errands_of_volumes(p, s);
	p->has_volumes = s->objects[OBJECT_VOLUME].count > 0;
}

void transfers_run(struct assignments *d, const struct state *s,
		   void (*changed)(struct assignments *d, struct slice node_id))
{
	struct transfer_plan *p = &d->transfers, old = *p;

	map_init(&p->nodes);
	arena_init(&p->arena);
	p->state = s;
	plan_transfers(p, s, &d->manager_ids);
	p->is_due = 0;
	for (struct map_entry *e = map_first(&p->nodes); e; e = map_next(e)) {
		const struct list *was = map_remove(&old.nodes, e->key);

		if (!was || !model_equal_lists(&transfer_table, was, e->value))
			changed(d, e->key);
	}
	for (struct map_entry *e = map_first(&old.nodes); e; e = map_next(e))
		changed(d, e->key);
	map_done(&old.nodes);
	arena_done(&old.arena);
}
