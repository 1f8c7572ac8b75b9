/* Derives from a set what each node must do with it. Implements the orders part of private.h.
 *
 * A node deletes a copy that no order names, so each copy that may be needed has one. */
#include "applets/manager/mounts/nested.h"
#include "applets/manager/volumes/set/private.h"

enum { MOVE_EVERY_MS = 2500 }; /* between two attempts of a move's copy, or of a final copy */

static struct transfer *add_order(struct set_step *x, const char *node_id, struct transfer job)
{
	struct list *all = &x->result.orders;

	all->items = arena_grow(x->arena, all->items, all->count, sizeof(struct set_order));
	*LIST_AT(all, struct set_order, all->count) = (struct set_order){ node_id, job };
	return &LIST_AT(all, struct set_order, all->count++)->job;
}

static struct strings list_name(struct set_step *x, const struct volume *v)
{
	const char **name = arena_new(x->arena, sizeof(*name));

	*name = v->name;
	return (struct strings){ name, 1 };
}

/* Returns 1 if a new copy would have all volumes of the folder, with their newest data. */
static int may_copy(const struct volume_set *set)
{
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = set->members[i];

		if (v->arrival || v->finds.count || v->generation != set->members[0]->generation ||
		    volume_is_missing(volume_home(v)))
			return 0;
	}
	return set->count == set->names.count;
}

static struct list list_members(struct set_step *x)
{
	struct transfer_member *all = arena_array(x->arena, x->set->count, sizeof(*all));

	for (uint32_t i = 0; i < x->set->count; i++)
		all[i] = (struct transfer_member){ x->set->members[i]->name,
						   x->set->members[i]->labels };
	return (struct list){ all, x->set->count };
}

static uint64_t find_interval_ms(const struct volume_set *set)
{
	const uint64_t usual_ms = (uint64_t)(set->policy.every_ns / MS_NS);

	for (uint32_t i = 0; i < set->count; i++) {
		if (set->members[i]->copy_wanted_at && usual_ms > MOVE_EVERY_MS)
			return MOVE_EVERY_MS; /* a node follows a new interval at once */
	}
	return usual_ms;
}

/* copy: at the peer, or at a move's target. */
static void order_copy(struct set_step *x, const struct volume_copy *copy)
{
	const struct volume_set *set = x->set;
	const struct volume *first = set->members[0];
	const struct task *runner = members_runner(x);
	const int is_move = copy != set->copy;
	const uint32_t home_level = node_query_level(x->state, members_home_id(set));
	const uint32_t peer_level = node_query_level(x->state, copy->peer);
	struct transfer job = {
		.task_id = runner ? runner->meta.id : job_reports_ticket(x->arena, first),
		.peer = copy->peer,
		.slot = set->folder,
		.volumes = set->names,
		.generation = first->generation,
		.as.copy = { .is_copied = copy->copied_at != 0, .is_final = !members_writer(x) },
		.level = peer_level < home_level ? peer_level : home_level,
	};
	struct transfer_copy *how = &job.as.copy;

	how->every_ms = is_move || !runner ? MOVE_EVERY_MS : find_interval_ms(set);
	how->is_move = is_move;
	how->may_reverse = set->operation.kind == OPERATION_MOVE || set->policy.may_reverse;
	if (how->is_move)
		how->members = list_members(x);
	how->filled = ties_list_filled(x);
	if (!copy->is_final && (runner || how->is_final) && how->every_ms && may_copy(set) &&
	    (!first->era || first->era == x->event->era || how->is_final))
		job.action = TRANSFER_SEND;
	add_order(x, members_home_id(set), job);
}

static int is_unpacked(const struct volume *v)
{
	return !v->arrival || volume_home(v)->generation >= v->generation;
}

/* Lists the folders within and around v that come from the same copy. Returns 0 if v must wait: an
 * outer folder replaces all that lies within it, and a failover that lacks a tie's files would
 * unpack the other members again at each attempt. */
static int list_nested(struct set_step *x, const struct volume *v, struct list *nested)
{
	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *other = x->set->members[i];

		if (!persistent_is_tie(v->name) && !is_unpacked(other) &&
		    ties_plan_arrival(x, other) == TIE_NEEDS_FILES)
			return 0;
		if (!other->arrival || !v->arrival->folder ||
		    !slice_is(slice_of(other->arrival->folder), v->arrival->folder))
			continue;
		if (nested_is_within(v, other) && !is_unpacked(other))
			return 0;
		if (!nested_is_within(v, other) && !nested_is_within(other, v))
			continue;
		nested->items = arena_grow(x->arena, nested->items, nested->count,
					   sizeof(struct transfer_member));
		*LIST_AT(nested, struct transfer_member, nested->count++) =
			(struct transfer_member){ .name = other->name };
	}
	return 1;
}

static void order_unpacking(struct set_step *x, const struct volume *v)
{
	const struct node *n = members_home(x);

	if (!n)
		return;
	const enum tie_arrival need = ties_plan_arrival(x, v);
	/* A tie has no content, so to clear it differs only in that the node checks no path. */
	const char *folder = need == TIE_NEEDS_NOTHING ? NULL : v->arrival->folder;
	struct transfer job = { .action = folder ? TRANSFER_RESTORE : TRANSFER_CLEAR,
				.task_id = v->meta.id,
				.slot = folder,
				.level = node_query_level(x->state, n->meta.id),
				.volumes = list_name(x, v),
				.generation = v->generation,
				.as.restore = { .copy_generation = v->arrival->generation,
						.labels = v->labels } };

	job.as.restore.copy_step = folder ? v->arrival->step : 0;
	if (need == TIE_NEEDS_FILES)
		job.as.restore.filled = job.volumes;
	if (list_nested(x, v, &job.as.restore.members))
		add_order(x, n->meta.id, job);
}

/* Returns 1 if a prune must spare the holder's data. A volume is still released while the first
 * task of a new service waits for it. */
static int is_needed(const struct set_step *x, const struct volume *v,
		     const struct volume_holder *h)
{
	if (h->standing >= HOLDER_LEFT)
		return h->standing == HOLDER_LEFT && v->arrival;
	return !v->is_released || x->set->operation.kind == OPERATION_MOVE || v->arrival ||
	       pinned_writer(x->state, v, h->node_id) || pinned_has_task(x->arena, x->state, v);
}

static void order_holder(struct set_step *x, const struct volume *v, const struct volume_holder *h)
{
	const struct node *n = state_node(x->state, h->node_id);
	const uint32_t level = node_query_level(x->state, h->node_id);

	if (!n || !(persistent_name_is_valid(v->name) ||
		    (h->standing == HOLDER_DOOMED && volume_name_is_anonymous(v->name))))
		return;
	if (h->standing == HOLDER_DOOMED && n->counted_era == x->event->era)
		add_order(x, h->node_id,
			  (struct transfer){
				  TRANSFER_REMOVE, v->meta.id, .volumes = list_name(x, v),
				  .generation = v->generation > h->generation ? v->generation :
										h->generation,
				  .level = holder_removes_only_copy(x->state, h) ? level : 0 });
	if (!is_needed(x, v, h))
		return;
	struct transfer *keep = add_order(
		x, h->node_id, (struct transfer){ TRANSFER_KEEP, .volumes = list_name(x, v) });
	struct volume_mark mark = volume_mark(v, h);

	if (v->arrival)
		mark.lineage = 0;
	if (v->arrival && !mark.identity && volume_is_file(v))
		mark.identity = LINEAGE_NO_FOLDER; /* so the node creates no folder there */
	lineage_add(x->arena, &keep->marks, mark);
	if (h == volume_home(v) && volume_lacks_files(v))
		keep->as.keep.awaited_ties = keep->volumes;
}

/* Asks a lost home's host for the folder, if it has joined again: it may have lost its marks. */
static void ask_heirs(struct set_step *x, const struct volume *v)
{
	for (struct map_entry *e = state_first(x->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (!volume_holder(v, n->meta.id) &&
		    slice_is(slice_of(n->description.hostname),
			     holder_hostname(x->state, volume_home(v))))
			lineage_add(x->arena,
				    &add_order(x, n->meta.id,
					       (struct transfer){ .action = TRANSFER_KEEP })
					     ->marks,
				    (struct volume_mark){ .name = v->name });
	}
}

/* The node keeps the copy, and unpacks it unless it has a use for its volume of that name. */
static void order_displaced(struct set_step *x, const struct volume *v)
{
	const struct volume_find *copy = v->displaced;
	const struct volume_holder *h = volume_holder(v, copy->node_id);
	const int unpacks = volume_home(v) && !v->arrival && (!h || h->standing == HOLDER_LEFT);
	struct transfer job = { unpacks ? TRANSFER_RESTORE : TRANSFER_NONE, v->meta.id,
				.slot = copy->folder, .volumes = list_name(x, v),
				.generation = copy->generation };

	if (unpacks)
		job.as.restore.copy_generation = copy->generation;
	else
		job.as.copy.restores = copy->generation;
	add_order(x, copy->node_id, job);
}

static void order_member(struct set_step *x, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct volume_find *finds = v->finds.items;

	for (uint32_t i = 0; i < v->holders.count; i++)
		order_holder(x, v, LIST_AT(&v->holders, struct volume_holder, i));
	for (uint32_t i = 0; i < v->finds.count; i++)
		add_order(x, finds[i].node_id,
			  (struct transfer){ .task_id = v->meta.id, .slot = finds[i].folder });
	if (v->former)
		add_order(x, v->former->copy.peer,
			  (struct transfer){ .task_id = "former", .slot = v->former->folder });
	if (v->displaced)
		order_displaced(x, v);
	if (home && persistent_path(v->name) && !node_query_is_up(x->state, home->node_id))
		ask_heirs(x, v);
	if (home && v->arrival && !v->finds.count)
		order_unpacking(x, v);
}

void set_orders_list(struct set_step *x)
{
	const struct volume_set *set = x->set;
	const struct volume_copy *moved = &set->operation.move.copy;

	for (uint32_t i = 0; i < set->count; i++)
		order_member(x, set->members[i]);
	if (!members_home_id(set) || !set->folder)
		return;
	if (set->operation.kind != OPERATION_MOVE || !moved->peer)
		moved = NULL;
	if (moved)
		order_copy(x, moved);
	if (set->copy && !(moved && slice_is(slice_of(set->copy->peer), moved->peer)))
		order_copy(x, set->copy);
}
