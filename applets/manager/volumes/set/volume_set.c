/* Passes each event to the file that handles it, and asserts what holds after every step.
 * Implements volume_set.h. */
#include <assert.h>
#include "applets/manager/volumes/set/private.h"

/* ---- one generation for all members ---- */

/* Returns true if a failover or an undone move may yet need a copy from before the last change of
 * which volumes are copied together. */
static bool depends_on_copy(const struct set_step *x)
{
	bool has_copy = x->set->copy && x->set->copy->copied_at;
	bool is_unsettled = members_are_lost(x);

	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];

		if (v->former)
			has_copy = true;
		if (v->arrival && v->arrival->from)
			is_unsettled = true;
	}
	return has_copy && is_unsettled;
}

/* A node's report of a copy names its version counter (generation), but no folder. So a volume that
 * returns to its previous copy gets a new generation: otherwise a late report of the abandoned copy
 * would count for the previous one. */
static void fence_abandoned_copies(struct set_step *x)
{
	for (uint32_t i = 0; i < x->set->count; i++) {
		struct volume *v = x->set->members[i];
		const struct volume *stored = state_volume(x->state, v->name);

		if (!v->former || v->arrival)
			continue;
		if (!stored || !stored->folder)
			continue;
		if (!slice_is(slice_of(v->former->folder), stored->folder))
			members_begin_generation(x, v);
	}
}

enum unity {
	UNITY_WHOLE,
	UNITY_DIVIDED, /* the volumes' generations differ, or their copy had another folder */
	/* as UNITY_DIVIDED, but a copy of a current generation may still be needed */
	UNITY_DIVIDED_IN_NEED,
	UNITY_RESTORED, /* a generation is from before a restore of the managers */
};

static enum unity classify_unity(const struct set_step *x)
{
	const struct volume_set *set = x->set;
	bool is_divided = set->is_regrouped;

	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = set->members[i];

		if (v->era && v->era != x->event->era)
			return UNITY_RESTORED;
		if (v->generation != set->members[0]->generation)
			is_divided = true;
	}
	if (!is_divided)
		return UNITY_WHOLE;
	return depends_on_copy(x) ? UNITY_DIVIDED_IN_NEED : UNITY_DIVIDED;
}

/* Begins a new generation after a restore of the managers. Tasks may have run, and generations may
 * have begun, of which the backup knows nothing. */
static void resume_after_restore(struct set_step *x)
{
	struct volume_set *set = x->set;

	for (uint32_t i = 0; i < set->count; i++)
		arrivals_end_past(x, set->members[i]);
	replication_outdate(set);
	members_begin_generation(x, nullptr);
	for (uint32_t i = 0; i < set->count; i++)
		set->members[i]->since = set->members[i]->generation;
}

/* Gives all volumes of the set the same version counter (generation), dating from after the last
 * restore of the managers. */
static void unite_members(struct set_step *x)
{
	struct volume_set *set = x->set;
	/* After a restore, the managers begin a new generation only once all nodes have reported,
	 * because it would hide newer data on a node that has not. While no task needs the volumes,
	 * they begin none. */
	const bool may_resume = set->task_count && !x->event->awaited;

	switch (classify_unity(x)) {
	case UNITY_WHOLE:
		break;
	case UNITY_DIVIDED:
		members_begin_generation(x, nullptr);
		break;
	case UNITY_DIVIDED_IN_NEED:
		if (set->is_regrouped)
			fence_abandoned_copies(x);
		break;
	case UNITY_RESTORED:
		if (!may_resume)
			return;
		resume_after_restore(x);
		break;
	}
	if (set->is_regrouped && !depends_on_copy(x))
		set->is_regrouped = false;
	for (uint32_t i = 0; may_resume && i < set->count; i++)
		set->members[i]->era = x->event->era;
}

/* ---- the leader's check ---- */

/* Splits off the volumes whose home is not that node into sets of their own. */
static void part_by_home(struct set_step *x, struct volume_set *set, const char *node_id)
{
	const struct volume_set all = *set;

	for (uint32_t i = 0; i < all.count; i++) {
		x->set = set;
		if (!members_has_home_at(all.members[i], node_id))
			operation_detach(x, all.members[i]);
	}
	x->set = set;
}

/* Returns true if a node has yet to report, and may have newer data than restored managers know. */
static bool must_await_node(const struct set_step *x)
{
	const uint64_t own_era = x->set->members[0]->era;

	if (!x->event->awaited || own_era == x->event->era)
		return false;
	/* A volume that records no era (period between restores of the managers) is new, unless the
	 * managers have ever been restored. */
	return own_era || x->event->era > 1;
}

/* Runs failovers, copies, moves and empty starts, for volumes that are neither being imported nor
 * unpacked. */
static void keep_data_available(struct set_step *x)
{
	if (members_are_lost(x)) {
		failover_run(x);
	} else {
		if (x->set->copying != COPYING_LATER)
			replication_keep(x);
		moves_run(x);
	}
	empty_start_run(x);
}

static void check_set(struct set_step *x)
{
	const struct volume_set all = *x->set;
	struct volume_set *set = x->set;

	for (uint32_t i = 0; i < all.count; i++) {
		x->set = set;
		homes_check(x, all.members[i]);
	}
	part_by_home(x, set, x->old_home);
	/* A volume has been split off from the others. Stop here: the next check loads the new
	 * groups. */
	if (x->has_parted)
		return;
	SET_ASSERT(x, members_home_id(set));
	replication_follow(x);
	unite_members(x);
	if (must_await_node(x))
		return;
	if (set->operation.kind == OPERATION_MOVE && members_are_lost(x))
		moves_end_lost(x);
	switch (set->operation.kind) {
	case OPERATION_NONE:
	case OPERATION_MOVE:
		keep_data_available(x);
		break;
	case OPERATION_IMPORT:
		moves_run_imports(x);
		break;
	case OPERATION_UNPACK:
		arrivals_run(x);
		break;
	}
}

/* ---- the step ---- */

/* Runs a command. When unpacking ends, v->loss shows whether it has replaced the content. A command
 * may clear v->loss earlier, so the replacement is noted here. */
static void take_command(struct set_step *x, struct volume *v)
{
	const bool had_loss = v->loss != nullptr;

	x->result.refusal = set_commands_run(x, v);
	if (had_loss && !v->loss && v->arrival)
		members_note_replaced(v);
}

static void take_event(struct set_step *x, struct volume *v)
{
	switch (x->event->kind) {
	case SET_ORDERS:
		set_orders_list(x);
		break;
	case SET_WAIT:
		wait_reason_explain(x, v);
		break;
	case SET_FORESEE:
		failover_foresee(x);
		break;
	case SET_CHECK:
		check_set(x);
		break;
	case SET_HOLDING:
		holders_report(x, v);
		break;
	case SET_FOUND:
		found_copies_note(x, v);
		break;
	case SET_FIRST_HOME:
		homes_choose_first(x, v);
		break;
	case SET_START:
		homes_start(x, v);
		break;
	case SET_MOVE:
	case SET_CANCEL:
	case SET_COPY:
	case SET_IMPORT:
	case SET_RETURN:
	case SET_FORGET:
	case SET_KEEP:
	case SET_END_WARNINGS:
	case SET_REMOVE:
	case SET_RECOVER:
	case SET_INHERIT:
	case SET_CARRIED:
		take_command(x, v);
		break;
	}
}

static struct volume_set *copy_set(struct arena *a, const struct volume_set *set)
{
	struct volume_set *next = arena_new(a, sizeof(*next));

	*next = *set;
	next->parted = nullptr;
	next->copy = set->copy ? model_copy(a, &volume_copy_table, set->copy) : nullptr;
	next->members = arena_array(a, set->count, sizeof(struct volume *));
	for (uint32_t i = 0; i < set->count; i++)
		next->members[i] = model_copy(a, &volume_table, set->members[i]);
	return next;
}

/* Asserts that the volumes of each set have one home node, and agree with the set's operation.
 * Returns the number of volumes. */
static uint32_t assert_sets(struct set_step *x, const struct volume_set *set)
{
	uint32_t count = 0;

	for (; set; count += set->count, set = set->parted) {
		const enum operation_kind kind = set->operation.kind;
		bool has_arrival = false, has_import = false;

		for (uint32_t i = 0; i < set->count; i++) {
			SET_ASSERT(x, set->count == 1 || members_has_home_at(set->members[i],
									     members_home_id(set)));
			has_arrival |= set->members[i]->arrival != nullptr;
			has_import |= set->members[i]->import != nullptr;
		}
		SET_ASSERT(x, has_arrival == (kind == OPERATION_UNPACK));
		SET_ASSERT(x, has_arrival || has_import == (kind == OPERATION_IMPORT));
		SET_ASSERT(x, kind != OPERATION_MOVE || set->operation.move.to);
	}
	return count;
}

static uint32_t find_member(const struct volume_set *set, const char *name)
{
	uint32_t i = 0;

	while (i < set->count && strcmp(set->members[i]->name, name) != 0)
		i++;
	assert(i < set->count);
	return i;
}

/* Sets x->result.next only if the event may have changed the set. */
static void run_step(struct set_step *x)
{
	const enum set_event_kind kind = x->event->kind;
	const bool is_question = kind == SET_ORDERS || kind == SET_WAIT || kind == SET_FORESEE;
	const struct volume_set *set = x->set;
	struct volume_set *next = is_question ? x->set : copy_set(x->arena, set);
	struct volume *const *members = next->members;
	struct volume *named = members[find_member(set, x->event->volume)];

	x->set = next;
	take_event(x, named);
	if (is_question || x->result.refusal)
		return;
	part_by_home(x, next, members_home_id(next));
	SET_ASSERT(x, assert_sets(x, next) == set->count);
	for (uint32_t i = 0; i < set->count && kind != SET_INHERIT; i++)
		SET_ASSERT(x, members[i]->generation >= set->members[i]->generation);
	x->result.next = next;
	x->result.member = named;
}

struct set_result volume_set_step(const struct volume_set *set, const struct set_event *event)
{
	const struct pass *pass = event->pass;
	struct volume_set asked = *set;
	struct set_step x = { event,	     pass->state, pass->arena,
			      pass->wall_ns, &asked,	  .old_home = members_home_id(set) };

	if (!event->fault)
		set_assert_run(&x, run_step);
	const char *fault = event->fault ? event->fault : x.result.fault;

	if (fault)
		x.result = (struct set_result){ .fault = fault, .refusal = fault, .wait = fault };
	if (!x.result.next) {
		x.result.next = set;
		x.result.member = set->members[find_member(set, event->volume)];
	}
	/* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): only x.set points to `asked` */
	return x.result;
}
