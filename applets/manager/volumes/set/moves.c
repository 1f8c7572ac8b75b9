/* The operations MOVE and IMPORT, until the new content can be unpacked. Implements the moves part
 * of private.h. */
#include "applets/manager/mounts/nested.h"
#include "applets/manager/volumes/set/private.h"

#define MOVE_TRIES_NS (10 * SECOND_NS) /* a move ends when its copies have failed for so long */

const struct node *moves_find_node(const struct set_step *x)
{
	for (struct map_entry *e = state_first(x->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (node_query_is_open(n) && members_fit(x, n) && n != members_home(x))
			return n;
	}
	return NULL;
}

/* Returns the node to which the swarm moves the set by itself, or NULL. A copied set leaves a
 * node that is drained or unfit; services that share a volume need a node that fits them all. */
static const struct node *find_automatic_target(const struct set_step *x, const struct node *home)
{
	const struct volume_set *set = x->set;
	const struct node *peer = set->copy ? state_node(x->state, set->copy->peer) : NULL;
	const int fits = members_fit(x, home);
	int fits_one_service = 0;

	if ((fits && home->spec.availability != AVAILABILITY_DRAIN) || set->is_held_back)
		return NULL;
	for (uint32_t i = 0; i < set->count; i++) {
		if (volume_fixed_kind(set->members[i]))
			return NULL;
	}
	if (set->copy && (set->task_count || !set->members[0]->is_released))
		return node_query_is_open(peer) && members_fit(x, peer) && peer != home ? peer :
											  NULL;
	for (uint32_t i = 0; i < set->task_count; i++) {
		const struct service *service = state_service(x->state, set->tasks[i]->service_id);

		fits_one_service |= node_query_fits(x->state, &service->spec.task_template, home);
	}
	if (fits || !fits_one_service || set->members[0]->options.count)
		return NULL;
	return moves_find_node(x);
}

/* Returns a member of whose name that node has other data, which may be newer; or NULL. */
static const struct volume *find_rival(const struct volume_set *set, const char *node_id)
{
	for (uint32_t i = 0; i < set->count; i++) {
		const struct volume_holder *h = volume_holder(set->members[i], node_id);

		if (h && volume_may_be_newer(h))
			return set->members[i];
	}
	return NULL;
}

/* Returns why the set's data on that node cannot be replaced or taken away now, or NULL. */
static const char *find_obstacle(const struct set_step *x, const char *node_id)
{
	const char *why = NULL;

	if (!node_query_is_up(x->state, node_id))
		return arena_printf(x->arena, "%s is down",
				    holder_hostname(x->state, volume_home(x->set->members[0])));
	for (uint32_t i = 0; i < x->set->count && !why; i++)
		why = members_own_user(x, x->set->members[i], node_id);
	return why;
}

/* Returns why the folders within or around the members keep the set from that node, or NULL. */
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
	return NULL;
}

/* Returns why the move has failed, or NULL. Each move takes its own final copy: a container outside
 * the swarm may have written since the peer's. */
static const char *advance_move(struct set_step *x, struct volume_move *move)
{
	const struct volume *rival = find_rival(x->set, move->to);
	const char *nesting = find_nesting(x, move->to);

	if (!node_query_is_up(x->state, move->to))
		return state_node(x->state, move->to) ? "that node is down" :
							"that node was removed";
	if (find_obstacle(x, move->to))
		return find_obstacle(x, move->to);
	if (rival)
		return arena_printf(x->arena, "that node has other data named %s", rival->name);
	if (nesting)
		return nesting;
	replication_need_folder(x);
	if (!move->copy.peer)
		members_note_failure(x, NULL);
	move->copy.peer = move->to;
	replication_take_reports(x, &move->copy);
	if (move->copy.is_final && !members_writer(x)) {
		arrivals_hand_over(x, x->set->folder, move->copy);
		return NULL;
	}
	if (!move->copy.err || !move->failed_at)
		move->failed_at = move->copy.err ? x->wall_ns : 0;
	if (!move->failed_at || move->is_automatic)
		return NULL;
	return members_is_due(x, time_after(move->failed_at, MOVE_TRIES_NS)) ? move->copy.err :
									       NULL;
}

static void undo_move(struct set_step *x, const char *why)
{
	const char *host = node_query_name(x->state, x->set->operation.move.to);

	members_note_failure(x, arena_printf(x->arena, "the move to %s is undone: %s", host, why));
	operation_end_move(x);
}

void moves_run(struct set_step *x)
{
	struct set_operation *op = &x->set->operation;
	const char *home = members_home_id(x->set), *err = find_obstacle(x, home);
	const struct node *wanted = err ? NULL : find_automatic_target(x, members_home(x));

	if (wanted && (find_rival(x->set, wanted->meta.id) || members_too_new(x, home) ||
		       members_too_new(x, wanted->meta.id)))
		wanted = NULL;
	if (op->kind == OPERATION_MOVE &&
	    (op->move.is_automatic ? !wanted || strcmp(wanted->meta.id, op->move.to) != 0 :
				     strcmp(op->move.to, home) == 0))
		operation_end_move(x);
	if (op->kind == OPERATION_NONE && wanted && !members_must_rest(x))
		operation_move(x, wanted->meta.id, 1);
	if (op->kind != OPERATION_MOVE)
		return;
	err = err ? err : advance_move(x, &op->move);
	if (err)
		undo_move(x, err);
}

void moves_end_lost(struct set_step *x)
{
	struct set_operation *op = &x->set->operation;
	const char *home = members_home_id(x->set);

	if (op->move.copy.peer)
		(void)advance_move(x, &op->move); /* only a final copy matters now */
	if (op->kind == OPERATION_MOVE && !op->move.is_automatic)
		undo_move(x, node_query_is_up(x->state, home) ? "its home lacks the data" :
								find_obstacle(x, home));
	operation_end_move(x);
}

void moves_run_imports(struct set_step *x)
{
	struct volume_set *set = x->set;
	const char *home = members_home_id(set), *err = find_obstacle(x, home);

	for (uint32_t i = 0; i < set->count; i++) {
		struct volume *v = set->members[i];

		if (err)
			operation_end(x, v);
		if (!v->import || pinned_writer(x->state, v, home))
			continue;
		if (volume_is_missing(volume_home(v)))
			set->lost_at = x->wall_ns;
		if (set->copy && !set->copy->copied_at && set->operation.kind == OPERATION_IMPORT)
			set->copy->generation = v->generation; /* its report may be on the way */
		operation_unpack(
			x, v,
			(struct volume_arrival){ v->import, .generation = ARCHIVE_GENERATION });
		members_begin_generation(x, NULL);
	}
	members_note_failure(x,
			     err ? arena_printf(x->arena, "the import has failed: %s", err) : NULL);
}
