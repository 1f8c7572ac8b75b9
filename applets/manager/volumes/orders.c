/* Derives from the volumes what each node must do with them. Implements orders.h. */
#include "applets/manager/volumes/orders.h"
#include "applets/manager/state/group.h"
#include "applets/manager/volumes/private.h"
#include <string.h>
#include "model/session.h"

enum { MOVE_EVERY_MS = 2500 }; /* between two attempts of a move's copy, or of a final copy */

/* The tasks of a set on its home. */
struct users {
	const struct task *runner; /* the first that runs */
	int has_writer;
	int64_t every_ns, wait_ns; /* the shortest of their services */
	int is_fenced, may_reverse;
};

static struct users find_set_users(struct arena *a, const struct state *s, const struct volume *v)
{
	const char *home = volume_home(v)->node_id;
	struct users u = { .runner = NULL };
	const struct task *t;
	char id[ID_LEN + 1];

	for (uint32_t i = 0; i < v->set.count; i++) {
		struct bound_tasks it = { 0 };

		volume_id(v->set.items[i], id);
		u.has_writer |= bound_writer(s, id, home) != NULL;
		while ((t = bound_next(a, s, id, &it))) {
			const struct service *service = state_service(s, t->service_id);
			const struct settings set = settings_of_service(&service->spec);
			int64_t ns = set.copy_every_ns;

			u.is_fenced |= set.is_fenced;
			u.may_reverse |= service->may_reverse_copies;
			if (ns && (!u.wait_ns || set.copy_wait_ns < u.wait_ns))
				u.wait_ns = set.copy_wait_ns;
			u.every_ns = ns && (!u.every_ns || ns < u.every_ns) ? ns : u.every_ns;
			if (!u.runner && t->status.state == TASK_RUNNING &&
			    strcmp(t->node_id, home) == 0)
				u.runner = t;
		}
	}
	return u;
}

static int is_set_unready(const struct state *s, const struct volume *v)
{
	for (uint32_t i = 0; i < v->set.count; i++) {
		const struct volume *member = state_volume(s, v->set.items[i]);

		if (!member || member->arrival || member->generation != v->generation ||
		    volume_is_missing(volume_home(member)))
			return 1;
	}
	return 0;
}

static struct list list_set_members(struct arena *a, const struct state *s, const struct volume *v)
{
	struct transfer_member *all = arena_array(a, v->set.count, sizeof(*all));
	uint32_t count = 0;

	for (uint32_t i = 0; i < v->set.count; i++) {
		const struct volume *member = state_volume(s, v->set.items[i]);

		if (member)
			all[count++] = (struct transfer_member){ member->name, member->labels };
	}
	return (struct list){ all, count };
}

/* v: the first of its set. copy: at the peer, or at a move's target. awaited: the folders from
 * which volumes must yet be unpacked; a new copy would lack a volume that has left the set. */
static void plan_copy(struct transfer_plan *p, const struct state *s, const struct volume *v,
		      const struct volume_copy *copy, const struct map *awaited)
{
	int is_move = copy != v->copy;
	const char *home = volume_home(v)->node_id;
	const struct users u = find_set_users(&p->arena, s, v);
	const uint32_t home_level = bound_level(s, home), peer_level = bound_level(s, copy->peer);
	struct transfer x = {
		.task_id = u.runner ? u.runner->meta.id : moves_ticket(&p->arena, v),
		.slot = v->folder,
		.volumes = v->set,
		.generation = v->generation,
		.is_copied = copy->copied_at != 0,
		.is_final = !u.has_writer,
		.level = peer_level < home_level ? peer_level : home_level,
		.every_ms = is_move || !u.runner ? MOVE_EVERY_MS : (uint64_t)(u.every_ns / MS_NS),
	};

	x.is_move = is_move && x.level;
	x.may_reverse = x.level && (v->move || u.may_reverse);
	if (x.is_move)
		x.members = list_set_members(&p->arena, s, v);
	if (!copy->is_final && (u.runner || x.is_final) && x.every_ms && !is_set_unready(s, v) &&
	    !map_find(awaited, slice_of(v->folder)) && !v->finds.count &&
	    (!v->era || v->era == p->era || x.is_final) && state_node(s, copy->peer) &&
	    transfers_add_both(p, x, state_node(s, home), copy->peer))
		return;
	if (copy->peer)
		transfers_add(p, copy->peer, &x);
	transfers_add(p, home, &x);
}

void orders_of_task(struct transfer_plan *p, const struct state *s, const struct task *t)
{
	const struct list all = bound_volumes(&p->arena, s, t);
	struct transfer x = { .action = t->copy ? TRANSFER_RESTORE : TRANSFER_CHECK,
			      .task_id = t->meta.id,
			      .level = bound_level(s, t->node_id) };

	if (t->running_at && (t->copy || !x.level || !(all.count || t->awaits_check)))
		return;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v =
			state_find(s, OBJECT_VOLUME, LIST_AT(&all, struct mounted, i)->id);
		const struct volume_holder *home = volume_home(v);

		if (!home || v->era != p->era || bound_must_stop(&p->arena, s, t) ||
		    (t->awaits_check && volume_is_missing(volume_holder(v, t->node_id))))
			return;
		if (strcmp(home->node_id, t->node_id) != 0 ||
		    !bound_is_listed(s, v->name, t->node_id) ||
		    group_has_volume(&t->group_volumes, v->name))
			continue;
		const struct users u =
			x.level && v->copy ? find_set_users(&p->arena, s, v) : (struct users){ 0 };

		if (u.is_fenced)
			x.fence_ms = (uint64_t)(u.wait_ns / MS_NS);
		x.volumes = strings_with(&p->arena, &x.volumes, v->name);
		if (!x.restores && v->generation > x.generation)
			x.generation = v->generation;
		if (!t->copy && !x.level && !v->is_released && home->generation)
			x.marked = strings_with(&p->arena, &x.marked, v->name);
		if (t->copy && v->arrival && v->arrival->folder) {
			x.slot = v->arrival->folder; /* the set may have got another since */
			x.generation = v->generation;
			x.restores = v->arrival->generation;
			x.is_copied = 1;
		} else if (t->copy && v->folder && !x.restores) {
			x.slot = v->folder;
			x.is_copied = v->copy && v->copy->copied_at;
		}
	}
	if (t->copy && !x.slot)
		x.slot = arena_printf(&p->arena, "%s.%ju", t->service_id, t->slot);
	transfers_add(p, t->node_id, &x);
}

static void plan_arrival(struct transfer_plan *p, const struct state *s, const struct volume *v)
{
	const struct node *n = state_node(s, volume_home(v)->node_id);
	const struct task *t = n ? bound_writer(s, v->meta.id, n->meta.id) : NULL;

	if (!n || node_level(n) < VOLUMES_LEVEL || (bound_unpacks(t, v) && task_is_active(t)))
		return;
	transfers_add(p, n->meta.id,
		      &(struct transfer){
			      .action = v->arrival->folder ? TRANSFER_RESTORE : TRANSFER_CLEAR,
			      .task_id = v->meta.id,
			      .slot = v->arrival->folder,
			      .restores = v->arrival->generation,
			      .level = bound_level(s, n->meta.id),
			      .step = bound_level(s, n->meta.id) ? v->arrival->step : 0,
			      .volumes = strings_with(&p->arena, &(struct strings){ 0 }, v->name),
			      .generation = v->generation,
			      .labels = v->labels });
}

/* A volume is still released while the first task of a new service waits for it. */
static int is_unneeded(struct transfer_plan *p, const struct state *s, const struct volume *v,
		       const struct volume_holder *h)
{
	struct bound_tasks it = { 0 };

	return v->is_released && !v->move && !v->arrival &&
	       !bound_writer(s, v->meta.id, h->node_id) &&
	       !bound_next(&p->arena, s, v->meta.id, &it);
}

static void plan_removal(struct transfer_plan *p, const struct state *s, const struct volume *v,
			 const struct volume_holder *h)
{
	const struct transfer x = {
		.action = TRANSFER_REMOVE,
		.task_id = v->meta.id,
		.generation = v->generation > h->generation ? v->generation : h->generation,
		.level = inventory_awaits_word(s, h) ? bound_level(s, h->node_id) : 0,
		.volumes = strings_with(&p->arena, &(struct strings){ 0 }, v->name),
	};

	transfers_add(p, h->node_id, &x);
}

/* needed: node id -> struct transfer with TRANSFER_KEEP. */
static void plan_holders(struct transfer_plan *p, const struct state *s, const struct volume *v,
			 struct map *needed)
{
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct node *n = state_node(s, h->node_id);
		struct transfer *keep = map_get(needed, slice_of(h->node_id));

		if (!n || node_level(n) < VOLUMES_LEVEL ||
		    !(bound_is_listed(s, v->name, h->node_id) ||
		      (h->standing == HOLDER_DOOMED && volume_name_is_anonymous(v->name))))
			continue;
		if (h->standing == HOLDER_DOOMED && n->counted_era == p->era)
			plan_removal(p, s, v, h);
		if (h->standing == HOLDER_DOOMED ||
		    (h->standing == HOLDER_LEFT ? !v->arrival : is_unneeded(p, s, v, h)))
			continue;
		if (!keep) {
			keep = arena_new(&p->arena, sizeof(*keep));
			*keep = (struct transfer){ .action = TRANSFER_KEEP, .task_id = "keep" };
			map_set(needed, slice_of(h->node_id), keep);
		}
		keep->volumes.items = arena_grow(&p->arena, keep->volumes.items,
						 keep->volumes.count, sizeof(*keep->volumes.items));
		keep->volumes.items[keep->volumes.count++] = v->name;
		if (bound_level(s, h->node_id))
			lineage_add(&p->arena, &keep->marks, volume_mark(v, h));
	}
}

/* Keeps the nodes from deleting copies that the leader has yet to judge. */
static void plan_finds(struct transfer_plan *p, const struct volume *v)
{
	for (uint32_t i = 0; i < v->finds.count; i++) {
		const struct volume_find *find = LIST_AT(&v->finds, struct volume_find, i);

		transfers_add(p, find->node_id,
			      &(struct transfer){ .task_id = v->meta.id, .slot = find->folder });
	}
}

/* The node keeps the copy, and unpacks it unless it has a use for its volume of that name. */
static void plan_displaced(struct transfer_plan *p, const struct volume *v)
{
	const struct volume_find *copy = v->displaced;
	const struct volume_holder *h = volume_holder(v, copy->node_id);
	int unpacks = volume_home(v) && !v->arrival && (!h || h->standing == HOLDER_LEFT);

	transfers_add(p, copy->node_id,
		      &(struct transfer){ .action = unpacks ? TRANSFER_RESTORE : TRANSFER_NONE,
					  .task_id = v->meta.id,
					  .slot = copy->folder,
					  .volumes = { (const char *[]){ v->name }, 1 },
					  .generation = copy->generation,
					  .restores = copy->generation });
}

void orders_of_volumes(struct transfer_plan *p, const struct state *s)
{
	struct map needed, awaited;

	map_init(&needed);
	map_init(&awaited);
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (volume_home(v) && v->arrival && v->arrival->folder)
			map_set(&awaited, slice_of(v->arrival->folder), p);
	}
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);
		const struct volume_copy *moved =
			v->move && v->move->copy.peer ? &v->move->copy : NULL;

		plan_holders(p, s, v, &needed);
		plan_finds(p, v);
		origins_ask_heirs(p, s, v);
		if (v->displaced)
			plan_displaced(p, v);
		if (v->copy && v->copy->peer && v->folder && bound_state(s, v) == VOLUME_LOST)
			transfers_add(p, v->copy->peer,
				      &(struct transfer){ .task_id = "lost", .slot = v->folder });
		if (volume_home(v) && v->arrival && !v->finds.count)
			plan_arrival(p, s, v);
		if (!volume_home(v) || !v->folder || !v->set.count ||
		    strcmp(v->set.items[0], v->name) != 0)
			continue;
		if (moved)
			plan_copy(p, s, v, moved, &awaited);
		if (v->copy && !(moved && slice_is(slice_of(v->copy->peer), moved->peer)))
			plan_copy(p, s, v, v->copy, &awaited);
	}
	for (struct map_entry *e = map_first(&needed); e; e = map_next(e))
		transfers_add(p, e->key.data, e->value);
	map_done(&needed);
	map_done(&awaited);
}
