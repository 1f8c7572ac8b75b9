/* The operations MOVE and IMPORT, until the new content can be unpacked. Implements the moves part
 * of private.h.
 *
 * The problem. A move should stop the tasks only briefly, must lose no write, and must not replace
 * other data on its target.
 *
 * The design. The target receives a first copy (a "draft") while the tasks run. Then they stop
 * (mounts/eviction.h), and only a final copy, made with no task on the home, changes the home.
 * Until then, any obstacle undoes the move, and the tasks start again where they were. */
#include "applets/manager/mounts/nested.h"
#include "applets/manager/volumes/set/private.h"

#define MOVE_TRIES_NS (10 * SECOND_NS) /* a move fails when its copies have failed for this long */

/* ---- obstacles ---- */

/* Returns the name of one of these volumes under which that node has other data that may be newer;
 * or nullptr. */
static const char *find_other_data(const struct volume_set *set, const char *node_id)
{
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume_holder *h = volume_holder(set->members[i], node_id);

		if (h && volume_may_be_newer(h))
			return set->members[i]->name;
	}
	return nullptr;
}

/* Returns why a task keeps the node from replacing or giving up its data, or nullptr. */
static const char *find_own_user(const struct set_step *x, const char *node_id)
{
	const char *why = nullptr;

	for (uint32_t i = 0; i < x->set->count && !why; i++)
		why = members_own_user(x, x->set->members[i], node_id);
	return why;
}

/* Returns why the home's data cannot be replaced or taken away now, or nullptr. */
static const char *find_home_obstacle(const struct set_step *x)
{
	const struct volume_holder *home = volume_home(x->set->members[0]);

	if (!node_query_is_up(x->state, home->node_id))
		return arena_printf(x->arena, "%s is down", holder_hostname(x->state, home));
	return find_own_user(x, home->node_id);
}

/* Returns why a folder within or around one of the moving folders prevents the move to that node,
 * or nullptr. */
static const char *find_nesting(const struct set_step *x, const char *node_id)
{
	const struct volume_set *set = x->set;

	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume *v = set->members[i];
		const struct volume *tenant = nested_tenant(x->state, v, node_id);
		const struct volume *left = nested_left_behind(x->state, v, &set->names);

		if (tenant)
			return arena_printf(x->arena, "it overlaps %s there: move that away first",
					    tenant->name);
		if (left)
			return arena_printf(x->arena,
					    "all files of %s are in %s, which would stay: move "
					    "that first",
					    persistent_path(v->name), left->name);
	}
	return nullptr;
}

/* Returns why that node cannot take the moving volumes now, or nullptr. */
static const char *find_target_obstacle(const struct set_step *x, const char *to)
{
	if (!state_node(x->state, to))
		return "that node was removed";
	if (!node_query_is_up(x->state, to))
		return "that node is down";
	const char *user = find_own_user(x, to);

	if (user)
		return user;
	const char *other = find_other_data(x->set, to);

	if (other)
		return arena_printf(x->arena, "that node has other data named %s", other);
	return find_nesting(x, to);
}

/* ---- moves that the swarm begins by itself ---- */

static bool can_take_tasks(const struct set_step *x, const struct node *n)
{
	return node_query_is_open(n) && members_fit(x, n) && n != members_home(x);
}

const struct node *moves_find_node(const struct set_step *x)
{
	for (struct map_entry *e = state_first(x->state, OBJECT_NODE); e; e = map_next(e)) {
		if (can_take_tasks(x, state_entry(e)))
			return state_entry(e);
	}
	return nullptr;
}

static bool has_fixed_member(const struct volume_set *set)
{
	for (uint32_t i = 0; i < set->count; i++) {
		if (volume_fixed_kind(set->members[i]))
			return true;
	}
	return false;
}

static bool fits_any_service(const struct set_step *x, const struct node *n)
{
	for (uint32_t i = 0; i < x->set->task_count; i++) {
		const struct service *s = state_service(x->state, x->set->tasks[i]->service_id);

		if (node_query_fits(x->state, &s->spec.task_template, n))
			return true;
	}
	return false;
}

enum move_reason {
	MOVE_NO_REASON,
	MOVE_TO_COPY, /* copied volumes leave a node that is drained, or fails a constraint */
	MOVE_TO_COMMON_NODE, /* services that share a volume need a node that fits them all */
};

static enum move_reason classify_reason(const struct set_step *x)
{
	const struct volume_set *set = x->set;
	const struct node *home = members_home(x);
	const bool fits = members_fit(x, home);
	const bool is_used = set->task_count || !set->members[0]->is_released;

	/* The tasks can stay. */
	if (fits && home->spec.availability != AVAILABILITY_DRAIN)
		return MOVE_NO_REASON;
	/* The project is not ready to leave the drained node, and its volumes leave only
	 * together. */
	if (set->is_held_back)
		return MOVE_NO_REASON;
	if (has_fixed_member(set))
		return MOVE_NO_REASON;
	if (set->copy && is_used)
		return MOVE_TO_COPY;
	/* The home still meets the constraints and is only drained. A drain moves only volumes that
	 * have a failover copy. */
	if (fits)
		return MOVE_NO_REASON;
	/* The home fails a constraint. That causes a move only if the home still fits one of the
	 * services that share the volumes. */
	if (!fits_any_service(x, home))
		return MOVE_NO_REASON;
	/* Do not move a volume with driver options, which may mean something else on another
	 * host. */
	if (set->members[0]->options.count)
		return MOVE_NO_REASON;
	return MOVE_TO_COMMON_NODE;
}

/* Returns the node to which the swarm moves these volumes without a command, or nullptr. */
static const struct node *find_automatic_target(const struct set_step *x)
{
	const struct node *to = nullptr;

	switch (classify_reason(x)) {
	case MOVE_NO_REASON:
		break;
	case MOVE_TO_COPY:
		to = state_node(x->state, x->set->copy->peer);
		break;
	case MOVE_TO_COMMON_NODE:
		to = moves_find_node(x);
		break;
	}
	if (!to || !can_take_tasks(x, to))
		return nullptr;
	/* Do not move onto a node with other data of that name: it may be newer, and only the
	 * operator may give it up. */
	if (find_other_data(x->set, to->meta.id))
		return nullptr;
	return to;
}

/* ---- a move under way ---- */

/* Advances the move, and hands the volumes over once their final copy is complete. Returns why the
 * move has failed, or nullptr. */
static const char *advance_move(struct set_step *x, struct volume_move *move)
{
	const char *obstacle = find_target_obstacle(x, move->to);

	SET_ASSERT(x, x->set->operation.kind == OPERATION_MOVE);
	if (obstacle)
		return obstacle;
	replication_need_folder(x);
	/* The copying begins, so the last failure is over. */
	if (!move->copy.peer)
		members_note_failure(x, nullptr);
	move->copy.peer = move->to;
	replication_take_reports(x, &move->copy);
	/* Each move makes its own final copy: a container outside the swarm may have written since
	 * the last regular copy. */
	if (move->copy.is_final && !members_writer(x)) {
		arrivals_hand_over(x, x->set->folder, move->copy);
		return nullptr;
	}
	if (!move->copy.err) {
		move->failed_at = 0;
		return nullptr;
	}
	if (!move->failed_at)
		move->failed_at = x->wall_ns;
	/* An automatic move is retried for as long as its reason lasts. */
	if (move->is_automatic)
		return nullptr;
	if (!set_step_is_due(x, time_after(move->failed_at, MOVE_TRIES_NS)))
		return nullptr;
	return move->copy.err;
}

static void undo_move(struct set_step *x, const char *why)
{
	const char *host = node_query_name(x->state, x->set->operation.move.to);

	SET_ASSERT(x, x->set->operation.kind == OPERATION_MOVE);
	members_note_failure(x, arena_printf(x->arena, "the move to %s is undone: %s", host, why));
	operation_end_move(x);
}

/* Returns true if the move is no longer needed. `wanted` is the result of find_automatic_target. */
static bool is_move_obsolete(const struct volume_set *set, const struct node *wanted)
{
	const struct volume_move *move = &set->operation.move;

	/* An automatic move ends when its reason does. */
	if (move->is_automatic)
		return !wanted || strcmp(wanted->meta.id, move->to) != 0;
	/* The operator's move ends when the volumes are on its target. */
	return strcmp(move->to, members_home_id(set)) == 0;
}

void moves_run(struct set_step *x)
{
	struct set_operation *op = &x->set->operation;
	const char *err = find_home_obstacle(x);
	const struct node *wanted = err ? nullptr : find_automatic_target(x);

	if (op->kind == OPERATION_MOVE && is_move_obsolete(x->set, wanted))
		operation_end_move(x);
	if (op->kind == OPERATION_NONE && wanted && !members_must_rest(x))
		operation_move(x, wanted->meta.id, true);
	if (op->kind != OPERATION_MOVE)
		return;
	if (!err)
		err = advance_move(x, &op->move);
	if (err)
		undo_move(x, err);
}

void moves_end_lost(struct set_step *x)
{
	struct set_operation *op = &x->set->operation;
	const bool is_up = node_query_is_up(x->state, members_home_id(x->set));

	if (op->move.copy.peer)
		/* completes the move if its final copy has arrived; errors no longer matter */
		(void)advance_move(x, &op->move);
	/* An operator waits for the result of a requested move, so store why it is undone. */
	if (op->kind == OPERATION_MOVE && !op->move.is_automatic)
		undo_move(x, is_up ? "its home lacks the data" : find_home_obstacle(x));
	operation_end_move(x);
	SET_ASSERT(x, op->kind != OPERATION_MOVE);
}

/* ---- imports ---- */

static void unpack_import(struct set_step *x, struct volume *v)
{
	struct volume_set *set = x->set;
	const bool awaits_first_copy = set->copy && !set->copy->copied_at;

	/* Record that the data is lost. The end of the import then keeps the failover copy, which
	 * may be newer than the archive. */
	if (volume_is_missing(volume_home(v)))
		set->lost_at = x->wall_ns;
	/* The report of the first failover copy may be on the way. Remember the version
	 * (generation) that ends now, so that this report is still recognised. */
	if (awaits_first_copy && set->operation.kind == OPERATION_IMPORT)
		set->copy->generation = v->generation;
	operation_unpack(x, v,
			 (struct volume_arrival){ v->import, .generation = ARCHIVE_GENERATION });
	members_begin_generation(x, nullptr);
}

static void fail_imports(struct set_step *x, const char *why)
{
	for (uint32_t i = 0; i < x->set->count; i++)
		operation_end(x, x->set->members[i]);
	SET_ASSERT(x, x->set->operation.kind == OPERATION_NONE);
	members_note_failure(x, arena_printf(x->arena, "the import has failed: %s", why));
}

void moves_run_imports(struct set_step *x)
{
	const char *err = find_home_obstacle(x);

	if (err) {
		fail_imports(x, err);
		return;
	}
	for (uint32_t i = 0; i < x->set->count; i++) {
		struct volume *v = x->set->members[i];

		/* The volume's tasks must end first. */
		if (v->import && !pinned_writer(x->state, v, members_home_id(x->set)))
			unpack_import(x, v);
	}
	members_note_failure(x, nullptr);
}
