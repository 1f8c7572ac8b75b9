/* Implements set_store.h.
 *
 * A volume's record names one copy, for exactly the volumes listed in its `set`. If tasks have
 * regrouped the volumes since, that copy is loaded as each volume's previous copy (`former`). It is
 * still stored as the record's `copy` until a new copy is begun. */
#include "applets/manager/volumes/set_store.h"
#include <stdlib.h>
#include <string.h>
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/volumes/set_faults.h"
#include "applets/lib/model/settings.h"

/* ---- the members ---- */

/* Adds the volume to the set if it has the same home. v may be nullptr. */
static void add_member(struct set_store *store, struct volume_set *set, const struct volume *v)
{
	const struct volume_holder *home = set->count ? volume_home(set->members[0]) : nullptr;
	uint32_t i = 0;

	if (!v || set->count == SET_MEMBERS_MAX || map_find(&store->sets, slice_of(v->name)) ||
	    (set->count &&
	     !(home && volume_home(v) && volume_home(v) == volume_holder(v, home->node_id))))
		return;
	while (i < set->count && set->members[i]->name != v->name)
		i++;
	if (i < set->count)
		return;
	set->members =
		arena_grow(store->pass->arena, set->members, set->count, sizeof(struct volume *));
	set->members[set->count] = arena_new(store->pass->arena, sizeof(*v));
	*set->members[set->count] = *v;
	set->members[set->count++]->copy =
		whole_copy_confirmed(store->pass->arena, store->pass->state, v);
}

/* Returns true if a project keeps the volume apart from those that are copied. */
static bool is_held_apart(struct pass *pass, const struct volume *v)
{
	const struct project_data *data = project_data_of_volume(pass, v);
	const struct project_part *part = data ? project_data_part(data, v->name) : nullptr;

	return project_data_is_spared(data, part) && !project_data_is_in_set(data, part);
}

/* Like add_member, but does not mix volumes that their project's copy omits with other volumes. */
static void join_member(struct set_store *store, struct volume_set *set, const struct volume *v)
{
	if (v && is_held_apart(store->pass, v) == is_held_apart(store->pass, set->members[0]))
		add_member(store, set, v);
}

/* Adds to the set the other volumes that v's project copies and moves together. done: the projects
 * that have been added. */
static void add_project_parts(struct set_store *store, struct volume_set *set,
			      const struct volume *v, struct strings *done)
{
	const struct project_data *data = project_data_of_volume(store->pass, v);

	if (!data || !project_data_is_in_set(data, project_data_part(data, v->name)) ||
	    strings_have(done, data->names.items[0]))
		return;
	*done = strings_with(store->pass->arena, done, data->names.items[0]);
	for (uint32_t i = 0; i < data->part_count; i++) {
		if (project_data_is_in_set(data, &data->parts[i]))
			add_member(store, set, data->parts[i].volume);
	}
}

/* Adds t and returns 1, unless the set already has it. A task that is only planned is not added if
 * the set has any task of its service. */
static int add_user(struct arena *a, struct volume_set *set, const struct task *t)
{
	for (uint32_t i = 0; i < set->user_count; i++) {
		if (set->tasks[i] == t ||
		    (!*t->meta.id && strcmp(set->tasks[i]->service_id, t->service_id) == 0))
			return 0;
	}
	set->tasks = arena_grow(a, set->tasks, set->user_count, sizeof(struct task *));
	set->tasks[set->user_count++] = t;
	return 1;
}

static void join_volumes_of(struct set_store *store, struct volume_set *set, const struct task *t)
{
	const struct list all = pinned_volumes(store->pass->arena, store->pass->state, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);

		if (!m->is_followed)
			join_member(store, set,
				    state_find(store->pass->state, OBJECT_VOLUME, m->id));
	}
}

/* Adds the tasks that are pinned to the set's volumes. With by_tasks, also adds the tasks' other
 * volumes, those of the volumes' projects, and so on. */
static void add_tasks(struct set_store *store, struct volume_set *set, int by_tasks)
{
	struct arena *a = store->pass->arena;
	const struct state *s = store->pass->state;
	struct strings projects = {};
	const struct task *t;

	for (uint32_t i = 0; i < set->count; i++) {
		struct pinned_tasks it = {};

		if (by_tasks)
			add_project_parts(store, set, set->members[i], &projects);
		while ((t = pinned_next(a, s, set->members[i]->meta.id, &it))) {
			if (add_user(a, set, t) && by_tasks)
				join_volumes_of(store, set, t);
		}
	}
	set->task_count = set->user_count;
}

/* Returns true if two volumes that no task uses are still copied and moved together. The answer
 * must not depend on their order: otherwise their checks would disagree, and undo each other's
 * changes forever. Restored managers give volumes a common version counter (generation) only for a
 * task, so unused volumes that differ stay apart. */
static bool stay_together(const struct volume *a, const struct volume *b, uint64_t era)
{
	const int is_restored = (a->era && a->era < era) || (b->era && b->era < era);

	if (is_restored && a->generation != b->generation && a->is_released && b->is_released)
		return false;
	return strings_have(&a->set, b->name) && strings_have(&b->set, a->name);
}

/* Returns true if a task uses `other`, or if either volume is copied and moved with its project. */
static bool is_claimed(struct pass *pass, const struct volume *v, const struct volume *other)
{
	const struct volume *const both[] = { v, other };

	for (size_t i = 0; i < 2; i++) {
		const struct project_data *data = project_data_of_volume(pass, both[i]);

		if (data && project_data_is_in_set(data, project_data_part(data, both[i]->name)))
			return true;
	}
	return pinned_has_task(pass->arena, pass->state, other);
}

/* Adds the volumes that were last stored in the same set. With by_tasks, adds only those that no
 * task uses. */
static void add_companions(struct set_store *store, struct volume_set *set, int by_tasks,
			   uint64_t era)
{
	/* the names of the set's volumes; a map, because each volume may list all others */
	struct map names = {};
	uint32_t named = 0;

	for (uint32_t i = 0; i < (by_tasks ? set->count : 1); i++) {
		const struct volume *v = set->members[i];

		while (named < set->count)
			map_set(&names, slice_of(set->members[named++]->name), nullptr);
		for (uint32_t n = 0; n < v->set.count; n++) {
			if (map_find(&names, slice_of(v->set.items[n])))
				continue;
			const struct volume *other =
				state_volume(store->pass->state, v->set.items[n]);

			if (!other)
				continue;
			if (!by_tasks && volume_shares_copy(v, other))
				add_member(store, set, other);
			else if (by_tasks && stay_together(v, other, era) &&
				 !is_claimed(store->pass, v, other))
				join_member(store, set, other);
		}
	}
	map_done(&names);
}

/* Adds a planned task for each stopped service that mounts one of the set's volumes. The search
 * reads all services, so it is done in only two cases: the volume has a copy that no current task
 * asks for; or may_wait is set, and the volume is lost or not in use. */
static void add_stopped_users(struct pass *pass, struct volume_set *set, int may_wait)
{
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = set->members[i];
		const int has_idle_copy = (v->copy || v->former) && !set->policy.every_ns;

		if (!may_wait && !(has_idle_copy && set->task_count))
			continue;
		/* Skip a volume that is in use and not lost, unless only a project's label asks for
		 * its copy: the copy's node must then fit some stopped service. */
		if (!has_idle_copy && pinned_is_in_use(pass->state, v) &&
		    (set->task_count || !set->labelled.count) &&
		    !holder_is_lost(pass->state, volume_home(v)))
			continue;
		const struct list users = mount_users_tasks(pass, v->name);

		for (uint32_t n = 0; n < users.count; n++)
			(void)add_user(pass->arena, set,
				       *LIST_AT(&users, const struct task *, n)); /* once */
	}
}

static int compare_members(const void *a, const void *b)
{
	return strcmp((*(struct volume *const *)a)->name, (*(struct volume *const *)b)->name);
}

/* ---- what they share ---- */

static void add_labelled(struct arena *a, struct volume_set *set, const struct project_data *data)
{
	for (uint32_t i = 0; i < data->service_count; i++) {
		if (!whole_copy_wait_ns(data->services[i]) &&
		    !labels_get(&data->services[i]->spec.labels, COPY_AGE_LABEL) &&
		    !labels_get(&data->services[i]->spec.labels, COPY_FENCE_LABEL))
			continue;
		set->labelled.items =
			arena_grow(a, set->labelled.items, set->labelled.count, sizeof(void *));
		*LIST_AT(&set->labelled, const struct service *, set->labelled.count++) =
			data->services[i];
	}
}

/* Adds to the set what the projects of its volumes say about the copy and about a drain. */
static void load_projects(struct pass *pass, struct volume_set *set, enum set_event_kind kind)
{
	const struct project_data *last = nullptr;
	uint32_t spared = 0;

	for (uint32_t i = 0; i < set->count; i++) {
		struct project_data *data = project_data_of_volume(pass, set->members[i]);
		const struct project_part *part = project_data_part(data, set->members[i]->name);

		spared += project_data_is_spared(data, part) != 0;
		if (data == last || !project_data_is_in_set(data, part) ||
		    part->kind != PART_COPIED)
			continue;
		last = data;
		add_labelled(pass->arena, set, data);
		const struct live_migration *migration =
			kind == SET_CHECK ? live_migration_of_project(pass, data) : nullptr;

		set->is_held_back |= migration && migration->from && !migration->is_return &&
				     !migration->is_prepared;
	}
	if (spared)
		set->copying = spared == set->count ? COPYING_NEVER : COPYING_LATER;
}

/* Returns true if the volume's copy is no longer needed. v may be nullptr. */
static bool is_dropped(struct pass *pass, const struct volume *v)
{
	return !v ||
	       (!mount_users_find(pass, v->name) && !pinned_has_task(pass->arena, pass->state, v) &&
		!v->arrival && !holder_is_lost(pass->state, volume_home(v)));
}

/* Returns true if new copies may go to the stored copy's folder: it has all volumes of the set, and
 * no other volume needs it. If a set was split, only the part with its first volume may write to
 * the folder. */
static bool may_keep_folder(struct pass *pass, const struct volume_set *set)
{
	const struct volume *first = set->members[0];

	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = set->members[i];

		if (!volume_shares_copy(first, v) || !strings_have(&v->set, v->name) ||
		    (v->displaced && slice_is(slice_of(v->folder), v->displaced->folder)))
			return false;
	}
	for (uint32_t i = 0; i < first->set.count; i++) {
		if (!strings_have(&set->names, first->set.items[i]) &&
		    !is_dropped(pass, state_volume(pass->state, first->set.items[i])))
			return false;
	}
	return first->set.count && strcmp(first->set.items[0], first->name) == 0;
}

static void load_copies(struct pass *pass, struct volume_set *set, int by_tasks)
{
	const struct volume *first = set->members[0];

	set->names = by_tasks ?
			     (struct strings){ arena_array(pass->arena, set->count, sizeof(char *)),
					       set->count } :
			     first->set;
	for (uint32_t i = 0; i < set->count && by_tasks; i++)
		set->names.items[i] = set->members[i]->name;
	const int keeps_folder = !by_tasks || may_keep_folder(pass, set);

	set->folder = keeps_folder ? first->folder : nullptr;
	set->copy = keeps_folder ? first->copy : nullptr;
	for (uint32_t i = 0; i < set->count; i++) {
		struct volume *v = set->members[i];

		if (v->copy && v->copy->lost_at > set->lost_at)
			set->lost_at = v->copy->lost_at;
		if (v->former && v->former->copy.lost_at > set->lost_at)
			set->lost_at = v->former->copy.lost_at;
		set->is_regrouped |= !keeps_folder && v->folder;
		if (!keeps_folder && v->copy)
			v->former = is_dropped(pass, v) ?
					    nullptr :
					    whole_copy_as_former(pass->arena, pass->state, v,
								 v->folder, v->set, v->copy);
	}
}

/* Derives the set's operation from the records of its volumes. A volume that has just joined the
 * set lacks the move of the others. */
static void load_operation(struct volume_set *set)
{
	const struct volume_move *move = nullptr;
	int has_arrival = 0, has_import = 0, is_same_set = 1;

	for (uint32_t i = 0; i < set->count; i++) {
		struct volume *v = set->members[i];

		move = !move && v->move && v->move->to ? v->move : move;
		has_arrival |= v->arrival != nullptr;
		has_import |= v->import != nullptr;
		is_same_set &= strings_equal(&v->set, &set->names) && !set->is_regrouped;
	}
	if (has_arrival)
		set->operation =
			(struct set_operation){ OPERATION_UNPACK,
						.move_to = move && !move->is_automatic ? move->to :
											 nullptr };
	else if (has_import)
		set->operation = (struct set_operation){ .kind = OPERATION_IMPORT };
	else if (move)
		set->operation = (struct set_operation){ OPERATION_MOVE, .move = *move };
	if (set->operation.kind == OPERATION_MOVE && !is_same_set)
		set->operation.move.copy = (struct volume_copy){};
}

/* Loads the event's volume with those that are copied and moved with it. Only the leader's check
 * (SET_CHECK) stores a new grouping of the volumes. But the answers for a waiting task and for a
 * prediction (SET_FORESEE) must use the same grouping. */
static struct volume_set *load_set(struct set_store *store, const struct set_event *event)
{
	struct pass *pass = store->pass;
	struct volume_set *set = arena_new(pass->arena, sizeof(*set));
	char *id = arena_new(pass->arena, ID_LEN + 1);

	volume_id(event->volume, id);
	const struct volume *v = state_find(pass->state, OBJECT_VOLUME, id);
	const int decides = event->kind == SET_CHECK || event->kind == SET_FORESEE;
	const int by_tasks = volume_home(v) && (decides || event->kind == SET_WAIT);

	add_member(store, set,
		   v ? v :
		       &(struct volume){ .meta.id = id, .name = event->volume, .is_released = 1 });
	if (by_tasks)
		add_tasks(store, set, 1);
	if (!set->task_count)
		add_companions(store, set, by_tasks, event->era);
	qsort(set->members, set->count, sizeof(struct volume *), compare_members);
	if (!by_tasks && (event->kind != SET_ORDERS || set->members[0]->folder))
		add_tasks(store, set, 0);
	if (by_tasks || (event->kind == SET_ORDERS && set->members[0]->copy))
		load_projects(pass, set, event->kind);
	set->policy = set_policy_find(pass->state, set);
	add_stopped_users(pass, set, decides || (event->kind == SET_WAIT && event->task));
	if (set->user_count > set->task_count)
		set->policy = set_policy_find(pass->state, set);
	load_copies(pass, set, by_tasks);
	load_operation(set);
	return set;
}

static void keep_set(struct set_store *store, const struct volume_set *set)
{
	for (uint32_t i = 0; i < set->count; i++)
		map_set(&store->sets, slice_of(set->members[i]->name), (void *)set);
}

const struct volume_set *set_store_find(struct set_store *store, const struct set_event *event)
{
	const struct volume_set *known = map_get(&store->sets, slice_of(event->volume));

	if (known)
		return known;
	struct volume_set *set = load_set(store, event);

	for (uint32_t i = 0; i < set->count; i++) {
		struct volume *v = set->members[i];

		if (store->pass->txn && txn_touches(store->pass->txn, OBJECT_VOLUME, v->meta.id))
			return nullptr;
		v->set = (struct strings){};
		v->folder = nullptr;
		v->copy = nullptr;
		v->move = nullptr;
	}
	keep_set(store, set);
	return set;
}

static struct set_result step_set(struct pass *pass, const struct volume_set *set,
				  struct set_event event)
{
	event.pass = pass;
	event.fault = set_faults_find(pass, set);
	const struct set_result result = volume_set_step(set, &event);

	if (result.fault && !event.fault)
		set_faults_add(pass, event.volume, result.fault);
	return result;
}

struct set_result set_store_submit(struct set_store *store, struct set_event event)
{
	const struct volume_set *set = set_store_find(store, &event);

	if (!set)
		return (struct set_result){};
	const struct set_result result = step_set(store->pass, set, event);

	for (const struct volume_set *part = result.next; part && result.next != set;
	     part = part->parted)
		keep_set(store, part);
	return result;
}

/* ---- storing ---- */

/* Returns the set's move as each record repeats it, or zeros. */
static struct volume_move find_stored_move(const struct set_operation *op)
{
	switch (op->kind) {
	case OPERATION_MOVE:
		return op->move;
	case OPERATION_UNPACK:
		return (struct volume_move){ .to = op->move_to };
	case OPERATION_NONE:
	case OPERATION_IMPORT:
		break;
	}
	return (struct volume_move){};
}

/* Returns since when the home node is lost, to be stored with v's previous copy; 0 if v itself is
 * intact. An intact volume may count as a set of its own, whose check would clear the time
 * again. */
static int64_t find_former_lost_at(const struct state *s, const struct volume_set *set,
				   const struct volume *v)
{
	const bool is_intact = !v->arrival && volume_home(v) && !holder_is_lost(s, volume_home(v));

	return is_intact ? 0 : set->lost_at;
}

static bool needs_record(struct pass *pass, const struct volume *v)
{
	if (v->holders.count || v->finds.count)
		return true;
	/* Keep the record while `health` still warns of the volume's data loss. */
	if (v->loss)
		return true;
	/* Keep the record while a task is pinned to v, because v's next version counter
	 * (generation) must exceed the last. */
	return v->generation && pinned_has_task(pass->arena, pass->state, v);
}

/* Returns true if v need not be written to the Raft log. A mere confirmation that its copy is still
 * current is not written, unless a failover may depend on it. */
static bool is_recorded(struct pass *pass, const struct volume *v, const struct volume *stored)
{
	struct volume confirmed = *stored;

	if (model_equal(&volume_table, v, stored))
		return true;
	confirmed.copy = whole_copy_confirmed(pass->arena, pass->state, stored);
	return confirmed.copy != stored->copy && !stored->copy->lost_at &&
	       model_equal(&volume_table, v, &confirmed);
}

static void write_record(struct pass *pass, const struct volume *v)
{
	const struct volume *stored = state_find(pass->state, OBJECT_VOLUME, v->meta.id);

	if (!needs_record(pass, v)) {
		if (stored)
			txn_remove(pass->txn, OBJECT_VOLUME, v->meta.id, v->meta.version);
		return;
	}
	if (!stored || !is_recorded(pass, v, stored))
		txn_put(pass->txn, OBJECT_VOLUME, v);
}

static void store_member(struct pass *pass, const struct volume_set *set, struct volume v)
{
	struct volume_move move = find_stored_move(&set->operation);
	struct volume_former former = v.former ? *v.former : (struct volume_former){};
	struct volume_copy copy = set->copy ? *set->copy : (struct volume_copy){};

	copy.lost_at = set->lost_at;
	former.copy.lost_at = find_former_lost_at(pass->state, set, &v);
	v.move = move.to ? &move : nullptr;
	if (v.former && set->is_regrouped && !set->folder) {
		/* No new copy has begun since the volumes were regrouped, so store the previous
		 * copy as the record's current one. */
		v.set = former.volumes;
		v.folder = former.folder;
		v.copy = &former.copy;
		v.former = nullptr;
	} else {
		v.set = set->names;
		v.folder = set->folder;
		v.copy = set->copy ? &copy : nullptr;
		v.former = v.former ? &former : nullptr;
	}
	write_record(pass, &v);
}

uint32_t set_store_write(struct set_store *store)
{
	const uint32_t before = store->pass->txn->count;

	for (struct map_entry *e = map_first(&store->sets); e; e = map_next(e)) {
		const struct volume_set *set = e->value;
		uint32_t i = 0;

		while (!slice_is(e->key, set->members[i]->name))
			i++;
		store_member(store->pass, set, *set->members[i]);
	}
	set_store_done(store);
	return store->pass->txn->count - before;
}

void set_store_done(struct set_store *store)
{
	map_done(&store->sets);
}

/* A cached set of volumes. A listing asks the same question about each volume, so a read-only pass
 * remembers the sets that have several volumes. */
struct asked_set {
	const struct volume_set *set;
	enum set_event_kind kind;
	const struct asked_set *next;
};

static bool is_listed_question(const struct pass *pass, const struct set_event *event)
{
	return !pass->txn && !event->task &&
	       (event->kind == SET_WAIT || event->kind == SET_FORESEE);
}

static int compare_to_member(const void *name, const void *member)
{
	return strcmp(name, (*(struct volume *const *)member)->name);
}

static const struct volume_set *find_asked_set(const struct pass *pass,
					       const struct set_event *event)
{
	for (const struct asked_set *x = pass->asked_sets; x; x = x->next) {
		if (x->kind == event->kind && bsearch(event->volume, x->set->members, x->set->count,
						      sizeof(struct volume *), compare_to_member))
			return x->set;
	}
	return nullptr;
}

struct set_result set_store_ask(struct pass *pass, struct set_event event)
{
	const bool is_listed = is_listed_question(pass, &event);
	const struct volume_set *known = is_listed ? find_asked_set(pass, &event) : nullptr;

	if (known)
		return step_set(pass, known, event);
	struct set_store store = { .pass = pass };
	const struct set_result result = set_store_submit(&store, event);

	set_store_done(&store);
	if (is_listed && result.next->count > 1) {
		struct asked_set *x = arena_new(pass->arena, sizeof(*x));

		*x = (struct asked_set){ result.next, event.kind, pass->asked_sets };
		pass->asked_sets = x;
	}
	return result;
}

struct set_result set_store_command(struct pass *pass, struct set_event event)
{
	struct set_store store = { .pass = pass };
	const struct set_result result = set_store_submit(&store, event);

	if (result.refusal)
		set_store_done(&store);
	else
		(void)set_store_write(&store); /* a command may change nothing */
	return result;
}
