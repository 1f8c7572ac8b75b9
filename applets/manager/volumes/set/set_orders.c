/* Derives the leader's instructions ("orders") to each node for a set: the volumes that are copied
 * and moved together. Implements the set_orders part of private.h.
 *
 * A node deletes a copy that no order names, so each copy that may be needed must have an order. */
#include <string.h>
#include "applets/manager/mounts/nested.h"
#include "applets/manager/volumes/set/private.h"

enum { MOVE_EVERY_MS = 2500 }; /* between two attempts of a move's copy, or of a final copy */
/* the first level at which a node accepts failover copies while it unpacks a move's first copy */
enum { COPY_BESIDE_DRAFT_LEVEL = 8 };
enum { IMAGE_LOOKUP_LEVEL = 8 }; /* the first level at which a node answers transfer_copy.images */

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

/* ---- copies ---- */

/* Returns true if a new copy would have all volumes that the copy's folder holds now, with their
 * newest data. */
static bool may_copy(const struct volume_set *set)
{
	/* One of the volumes in the present copy has left this set. A new copy would lack that
	 * volume, and so destroy its last copy. */
	if (set->count != set->names.count)
		return false;
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = set->members[i];

		/* The home node lacks the content: it is still being unpacked, or is missing. */
		if (v->arrival || volume_is_missing(volume_home(v)))
			return false;
		/* After a restore of the managers, a node has reported a copy that may be newer
		 * than the home's data. Do not overwrite it. */
		if (v->finds.count)
			return false;
		/* All volumes of a copy must have the same version counter (generation). */
		if (v->generation != set->members[0]->generation)
			return false;
	}
	return true;
}

/* Returns true if the volumes' home node must send a copy. has_runner says that a task runs on that
 * node; `how` holds the transfer's settings. */
static bool must_send(const struct set_step *x, const struct volume_copy *copy, bool has_runner,
		      const struct transfer_copy *how)
{
	const struct volume *first = x->set->members[0];
	const bool is_restored = first->era && first->era != x->event->era;

	/* The copy is final: nothing has been written since, so no further copy is needed. */
	if (copy->is_final)
		return false;
	/* Without a running task, send only a final copy. A task is about to start, or has just
	 * ended. */
	if (!has_runner && !how->is_final)
		return false;
	/* No service asks for copies. */
	if (!how->every_ms)
		return false;
	/* After a restore of the managers, a volume in use is copied only once the restored
	 * managers have given it a new version counter (generation). */
	if (is_restored && !how->is_final)
		return false;
	return may_copy(x->set);
}

static struct list list_members(struct set_step *x)
{
	struct transfer_member *all = arena_array(x->arena, x->set->count, sizeof(*all));

	for (uint32_t i = 0; i < x->set->count; i++)
		all[i] = (struct transfer_member){ x->set->members[i]->name,
						   x->set->members[i]->labels };
	return (struct list){ all, x->set->count };
}

/* Returns a task of these volumes that was told to stop, and still runs on their home node; or
 * nullptr. It may write for its whole grace period. */
static const struct task *find_stopping_task(const struct set_step *x)
{
	for (uint32_t i = 0; i < x->set->count; i++) {
		struct state_tasks it;

		for (const struct task *t =
			     state_volume_tasks(x->state, x->set->members[i]->meta.id, &it);
		     t; t = state_tasks_next(&it)) {
			if (task_is_active(t) || t->status.state != TASK_RUNNING)
				continue;
			if (strcmp(t->node_id, members_home_id(x->set)) == 0 &&
			    pinned_volumes(x->arena, x->state, t).count)
				return t;
		}
	}
	return nullptr;
}

static uint64_t find_interval_ms(const struct set_step *x, const struct task *runner)
{
	const struct volume_set *set = x->set;
	const struct service *service = state_service(x->state, runner->service_id);
	uint64_t usual_ms = (uint64_t)(set->policy.every_ns / MS_NS);

	/* The combined policy omits a service that was scaled to 0, so use that service's own
	 * interval while its task still runs. */
	if (!usual_ms && !task_is_active(runner))
		usual_ms = (uint64_t)(settings_of_service(&service->spec).copy_every_ns / MS_NS);
	for (uint32_t i = 0; i < set->count; i++) {
		if (set->members[i]->copy_wanted_at && usual_ms > MOVE_EVERY_MS)
			/* a copy was requested; the node adopts the shorter interval at once */
			return MOVE_EVERY_MS;
	}
	return usual_ms;
}

/* Returns the images of the volumes' tasks that have neither a registry's digest nor a pushed
 * id. */
static struct strings list_plain_tags(struct set_step *x)
{
	struct strings names = {};

	for (uint32_t i = 0; i < x->set->task_count; i++) {
		const struct container_spec *c = x->set->tasks[i]->spec.container_spec;

		if (!c->image || strchr(c->image, '@') || task_image_id_of(c))
			continue;
		if (!strings_have(&names, c->image))
			names = strings_with(x->arena, &names, c->image);
	}
	strings_sort(&names);
	return names;
}

/* Tells the nodes to transfer `copy`, which is the volumes' regular failover copy or the copy of a
 * move. */
static void order_copy(struct set_step *x, const struct volume_copy *copy)
{
	const struct volume_set *set = x->set;
	const struct volume *first = set->members[0];
	const bool is_move = copy != set->copy;
	const struct task *active = members_runner(x);
	const struct task *runner = active || is_move ? active : find_stopping_task(x);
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

	how->every_ms = is_move || !runner ? MOVE_EVERY_MS : find_interval_ms(x, runner);
	how->is_move = is_move;
	how->may_reverse = set->operation.kind == OPERATION_MOVE || set->policy.may_reverse;
	if (is_move)
		how->members = list_members(x);
	if (!is_move && job.level >= IMAGE_LOOKUP_LEVEL)
		how->images = list_plain_tags(x);
	how->filled = ties_list_filled(x);
	if (must_send(x, copy, runner != nullptr, how))
		job.action = TRANSFER_SEND;
	add_order(x, members_home_id(set), job);
}

/* Returns true if a move to the copy's node suspends the regular copies, which go to the same
 * folder. */
static bool replaces_copies(const struct set_step *x, const struct volume_copy *at_target)
{
	if (!slice_is(slice_of(x->set->copy->peer), at_target->peer))
		return false;
	/* No task writes now, so the move's final copy has everything. */
	if (!members_writer(x))
		return true;
	/* On a node of 0.8, a regular copy would delete the move's first copy that is on its
	 * way. */
	return node_query_level(x->state, at_target->peer) < COPY_BESIDE_DRAFT_LEVEL &&
	       !at_target->copied_at && !at_target->err;
}

static void order_copies(struct set_step *x)
{
	const struct volume_set *set = x->set;
	const struct volume_copy *at_target = &set->operation.move.copy;

	if (!members_home_id(set) || !set->folder)
		return;
	const bool is_moving = set->operation.kind == OPERATION_MOVE && at_target->peer;

	if (is_moving)
		order_copy(x, at_target);
	if (set->copy && !(is_moving && replaces_copies(x, at_target)))
		order_copy(x, set->copy);
}

/* ---- arrivals ---- */

static bool comes_from_same_copy(const struct volume *v, const struct volume *other)
{
	if (!other->arrival || !v->arrival->folder)
		return false;
	return slice_is(slice_of(other->arrival->folder), v->arrival->folder);
}

/* Returns true if the home node must unpack the volume `other` before v. */
static bool must_come_after(const struct set_step *x, const struct volume *v,
			    const struct volume *other)
{
	if (arrivals_is_unpacked(other))
		return false;
	/* A host path that tasks only need to exist (a tie) goes first if it must contain files.
	 * Otherwise a failover to a node that lacks these files would unpack the other volumes
	 * again at each attempt. */
	if (!persistent_is_tie(v->name) && ties_plan_arrival(x, other) == TIE_NEEDS_FILES)
		return true;
	/* Unpack an outer folder first, because it replaces all that lies within it. */
	return comes_from_same_copy(v, other) && nested_is_within(v, other);
}

/* Returns the folders within and around v that come from the same copy: struct transfer_member. */
static struct list list_nested(struct set_step *x, const struct volume *v)
{
	struct list all = {};

	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *other = x->set->members[i];

		if (!comes_from_same_copy(v, other))
			continue;
		if (!nested_is_within(v, other) && !nested_is_within(other, v))
			continue;
		all.items =
			arena_grow(x->arena, all.items, all.count, sizeof(struct transfer_member));
		*LIST_AT(&all, struct transfer_member, all.count++) =
			(struct transfer_member){ .name = other->name };
	}
	return all;
}

static void order_unpacking(struct set_step *x, const struct volume *v)
{
	const struct node *n = members_home(x);

	if (!n)
		return;
	for (uint32_t i = 0; i < x->set->count; i++) {
		if (must_come_after(x, v, x->set->members[i]))
			return;
	}
	const enum tie_arrival need = ties_plan_arrival(x, v);
	/* A host path without data (a tie) has no content, so clearing it differs from restoring it
	 * only in that the node checks no path. */
	const char *folder = need == TIE_NEEDS_NOTHING ? nullptr : v->arrival->folder;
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
	job.as.restore.members = list_nested(x, v);
	add_order(x, n->meta.id, job);
}

/* ---- what the holders keep and delete ---- */

/* Returns true if a task, a move or a failed unpacking may need v's data on the host h. */
static bool is_needed(const struct set_step *x, const struct volume *v,
		      const struct volume_holder *h)
{
	/* While new content is unpacked, all data is needed: if the unpacking fails, the volume
	 * returns to its old data. */
	if (v->arrival)
		return true;
	if (h->standing == HOLDER_LEFT)
		return false;
	if (!v->is_released)
		return true;
	if (x->set->operation.kind == OPERATION_MOVE)
		return true;
	/* The task of a removed service has yet to end. */
	if (pinned_writer(x->state, v, h->node_id))
		return true;
	/* A volume still counts as unused (is_released) while the first task of a new service waits
	 * for it. */
	return pinned_has_task(x->arena, x->state, v);
}

/* Returns true if the host h has old data of the volume, which may be all that remains of some
 * writes. The engine removes replaced contents together with their volume. */
static bool has_old_data(const struct volume_holder *h)
{
	return h->standing == HOLDER_LEFT || h->displaced.count;
}

/* Makes Docker's prune at the node's socket spare the volume. */
static void order_keeping(struct set_step *x, const struct volume *v, const struct volume_holder *h)
{
	struct transfer *keep = add_order(
		x, h->node_id, (struct transfer){ TRANSFER_KEEP, .volumes = list_name(x, v) });

	/* Send the expected version counter only for data that is needed. The counter makes the
	 * node check that it has the volume's current content, and old data would fail that
	 * check. */
	if (!is_needed(x, v, h))
		return;
	struct volume_mark mark = volume_mark(v, h);

	/* While new content is being unpacked, send no lineage (the content's first generation):
	 * the end of the unpacking sets it. */
	if (v->arrival)
		mark.lineage = 0;
	/* The node must create no folder in a single file's place. */
	if (v->arrival && !mark.identity && volume_is_file(v))
		mark.identity = LINEAGE_NO_FOLDER;
	lineage_add(x->arena, &keep->marks, mark);
	if (h == volume_home(v) && volume_lacks_files(v))
		keep->as.keep.awaited_ties = keep->volumes;
}

static void order_removal(struct set_step *x, const struct volume *v, const struct volume_holder *h)
{
	struct transfer job = { TRANSFER_REMOVE, v->meta.id, .volumes = list_name(x, v) };

	SET_ASSERT(x, h->standing == HOLDER_DOOMED);
	/* Restored managers delete nothing before they have the node's list: it may have newer data
	 * than the operator has given up. */
	if (state_node(x->state, h->node_id)->counted_era != x->event->era)
		return;
	/* A node that was downgraded would only forget the folder, without deleting its files. */
	if (h->deletes_files && node_query_level(x->state, h->node_id) < FOLDER_DELETION_LEVEL)
		return;
	job.as.remove.deletes_files = h->deletes_files;
	job.generation = v->generation > h->generation ? v->generation : h->generation;
	if (holder_removes_only_copy(x->state, h))
		job.level = node_query_level(x->state, h->node_id);
	add_order(x, h->node_id, job);
}

static void order_holder(struct set_step *x, const struct volume *v, const struct volume_holder *h)
{
	if (!state_node(x->state, h->node_id))
		return;
	const bool is_named = persistent_name_is_valid(v->name);

	if (h->standing == HOLDER_DOOMED && (is_named || volume_name_is_anonymous(v->name)))
		order_removal(x, v, h);
	if (is_named && h->standing != HOLDER_DOOMED && (has_old_data(h) || is_needed(x, v, h)))
		order_keeping(x, v, h);
}

/* If the host of a lost home node has joined again, asks it to list the folder: the new node may
 * have lost the folder's version counter. */
static void ask_heirs(struct set_step *x, const struct volume *v)
{
	const char *host = holder_hostname(x->state, volume_home(v));

	for (struct map_entry *e = state_first(x->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (volume_holder(v, n->meta.id))
			continue;
		if (!slice_is(slice_of(n->description.hostname), host))
			continue;
		struct transfer *keep =
			add_order(x, n->meta.id, (struct transfer){ .action = TRANSFER_KEEP });

		lineage_add(x->arena, &keep->marks, (struct volume_mark){ .name = v->name });
	}
}

/* Orders the node to keep a replaced copy, and to unpack it as old data unless its volume of that
 * name is in use. */
static void order_displaced(struct set_step *x, const struct volume *v)
{
	const struct volume_find *copy = v->displaced;
	const struct volume_holder *h = volume_holder(v, copy->node_id);
	const bool is_settled = volume_home(v) && !v->arrival;
	const bool is_name_free = !h || h->standing == HOLDER_LEFT;
	struct transfer job = { TRANSFER_NONE, v->meta.id, .slot = copy->folder,
				.volumes = list_name(x, v), .generation = copy->generation };

	if (is_settled && is_name_free) {
		job.action = TRANSFER_RESTORE;
		job.as.restore.copy_generation = copy->generation;
	} else {
		job.as.copy.restores = copy->generation;
	}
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
	if (!home)
		return;
	if (persistent_path(v->name) && !node_query_is_up(x->state, home->node_id))
		ask_heirs(x, v);
	/* Do not unpack while reported copies await evaluation: one of them may show that the
	 * unpacking finished long ago. */
	if (v->arrival && !v->finds.count)
		order_unpacking(x, v);
}

void set_orders_list(struct set_step *x)
{
	for (uint32_t i = 0; i < x->set->count; i++)
		order_member(x, x->set->members[i]);
	order_copies(x);
}
