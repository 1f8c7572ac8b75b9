/* Implements project_moves.h. */
#include "applets/manager/volumes/project_moves.h"
#include <string.h>
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/project_placement/move_check.h"
#include "applets/manager/project_placement/project_home.h"
#include "applets/manager/volumes/private.h"
#include "applets/manager/placement/node_query.h"

enum { EARLIER_MOVE_LEVEL = 8 };

static void store_move(struct pass *pass, const char *name, struct project_move move)
{
	const struct project_record *stored = state_project(pass->state, name);
	char *id = arena_new(pass->arena, ID_LEN + 1);

	volume_id(name, id);
	struct project_record r =
		stored ? *stored : (struct project_record){ .meta.id = id, .name = name };
	struct stored_home home = { move.to, PROJECT_HOME_CHOSEN, .at = pass->wall_ns };

	if (r.move && state_level(pass->state) >= EARLIER_MOVE_LEVEL) {
		const bool has_succeeded = r.move->state == PROJECT_MOVED;

		move.earlier_to = has_succeeded ? r.move->to : r.move->earlier_to;
		move.earlier_at = has_succeeded ? r.move->at : r.move->earlier_at;
	}
	r.move = &move;
	if (move.state == PROJECT_MOVED && project_home_can_be_stored(pass->state))
		r.home = &home;
	txn_put(pass->txn, OBJECT_PROJECT, &r);
}

static void store_moves(struct pass *pass, const struct project_data *data,
			struct project_move move)
{
	for (uint32_t i = 0; i < data->names.count; i++)
		store_move(pass, data->names.items[i], move);
}

/* Submits the event to one of the project's volumes. If several volumes move together, the event
 * for the first applies to all of them, and the events for the others are ignored. */
static void submit_to_part(struct pass *pass, const struct volume *v, struct set_event event)
{
	event.volume = v->name;
	/* if the volume refuses, project_moves_run notices that later */
	(void)set_store_command(pass, event);
}

void project_moves_begin(struct pass *pass, const char *name, const struct project_data *data,
			 const char *to)
{
	struct project_move move = { to, pass->wall_ns, .state = PROJECT_MOVED };

	if (!data) {
		store_move(pass, name, move);
		return;
	}
	move.state = PROJECT_MOVING;
	store_moves(pass, data, move);
	const struct list volumes = move_check_list_volumes(pass, data, to);

	for (uint32_t i = 0; i < volumes.count; i++)
		submit_to_part(pass, *LIST_AT(&volumes, const struct volume *, i),
			       (struct set_event){ SET_MOVE, .node_id = to });
}

void project_moves_undo(struct pass *pass, const struct project_data *data, const char *err)
{
	store_moves(pass, data,
		    (struct project_move){ data->move->to, pass->wall_ns, PROJECT_NOT_MOVED,
					   .err = err });
	for (uint32_t i = 0; i < data->part_count; i++) {
		if (data->parts[i].volume->move)
			submit_to_part(pass, data->parts[i].volume,
				       (struct set_event){ .kind = SET_CANCEL });
	}
}

/* ---- the loop ---- */

static bool is_volume_travelling(const struct volume *v)
{
	return v && (v->move || v->arrival);
}

static bool is_drained(const struct node *n)
{
	return n && n->spec.availability == AVAILABILITY_DRAIN;
}

/* Returns true if the change may begin a live migration. */
static bool may_begin_live_migration(const struct change *change)
{
	const struct volume *old = change->old, *v = change->object;

	if (change->kind != OBJECT_VOLUME)
		return change->kind == OBJECT_PROJECT || change->kind == OBJECT_NODE;
	if (!old || !v || !v->copy)
		return is_volume_travelling(v);
	return is_volume_travelling(v) || !old->copy ||
	       !slice_equal(slice_of(old->copy->peer), slice_of(v->copy->peer));
}

static bool is_moving(const struct project_record *r)
{
	return r && r->move && r->move->state == PROJECT_MOVING;
}

void project_moves_note(struct project_moves *m, const struct change *change)
{
	if (change && change->kind == OBJECT_PROJECT)
		m->has_ended |= is_moving(change->old) && !is_moving(change->object);
	m->is_due |= !change || m->has_live_migrations || may_begin_live_migration(change);
}

static void wake_at(struct project_moves *m, int64_t at_ns)
{
	if (!m->due_ns || at_ns < m->due_ns)
		m->due_ns = at_ns;
}

/* Returns why the move cannot continue, or NULL. Returns NULL while data is being unpacked, because
 * the result of that decides. */
static const char *find_failure(struct project_moves *m, struct pass *pass,
				const struct project_data *data,
				const struct live_migration *migration)
{
	const struct node *to = state_node(pass->state, migration->to);

	for (uint32_t i = 0; i < data->part_count; i++) {
		if (data->parts[i].volume->arrival)
			return NULL;
	}
	if (!to)
		return "that node was removed";
	if (to->status.state == NODE_DOWN)
		return "that node is down";
	if (to->spec.availability != AVAILABILITY_ACTIVE)
		return "that node takes no tasks";
	if (migration->failure && pass->wall_ns < migration->failure_ns)
		wake_at(m, migration->failure_ns);
	return pass->wall_ns >= migration->failure_ns ? migration->failure : NULL;
}

static void end_move(struct project_moves *m, struct pass *pass, const struct project_data *data,
		     const struct live_migration *migration)
{
	if (!txn_has_room(pass->txn, data->names.count + data->part_count)) {
		wake_at(m, pass->wall_ns);
		return;
	}
	const char *failure = migration->phase == LIVE_MIGRATION_ARRIVED ?
				      NULL :
				      find_failure(m, pass, data, migration);

	if (failure) {
		effects_log(pass->fx, LOG_WARNING, "project %s has not moved to %s: %s",
			    data->names.items[0], node_query_name(pass->state, migration->to),
			    failure);
		project_moves_undo(pass, data, failure);
	} else if (migration->phase == LIVE_MIGRATION_ARRIVED) {
		store_moves(pass, data,
			    (struct project_move){ migration->to, data->move->at,
						   .state = PROJECT_MOVED });
	}
}

/* Queues all of the project's services and volumes, because a step of any one may unblock
 * another. */
static void wake_project(struct volume_control *c, const struct project_data *data)
{
	for (uint32_t i = 0; i < data->service_count; i++)
		work_queue_add(c->queue, data->services[i]->meta.id);
	for (uint32_t i = 0; i < data->part_count; i++)
		map_set(&c->due, slice_of(data->parts[i].volume->meta.id), NULL);
	c->queue->placeable = 1;
}

/* Advances the project's live migration. `seen` has the first name of each project that this pass
 * has handled. */
static void tend_project(struct project_moves *m, struct volume_control *c, struct pass *pass,
			 struct project_data *data, struct strings *seen)
{
	const struct live_migration *migration = live_migration_of_project(pass, data);

	if (!migration || strings_have(seen, data->names.items[0]))
		return;
	*seen = strings_with(pass->arena, seen, data->names.items[0]);
	m->has_live_migrations = 1;
	m->is_due = !c->has_checked_all;
	wake_project(c, data);
	if (data->move && c->has_checked_all)
		end_move(m, pass, data, migration);
}

static void tend_record(struct project_moves *m, struct volume_control *c, struct pass *pass,
			const struct project_record *r, struct strings *seen)
{
	if (!is_moving(r))
		return;
	struct project_data *data = project_data_find(pass, r->name);

	if (data)
		tend_project(m, c, pass, data, seen);
	else if (txn_has_room(pass->txn, 1))
		store_move(pass, r->name,
			   (struct project_move){ r->move->to, pass->wall_ns, PROJECT_NOT_MOVED,
						  .err = "the project was removed" });
}

/* Queues the projects that have had a move. Nothing else tells a service without data that its
 * replacement is no longer wanted. */
static void wake_moved_projects(struct volume_control *c, struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_PROJECT); e; e = map_next(e)) {
		const struct project_record *r = state_entry(e);
		const struct project_data *data = r->move ? project_data_find(pass, r->name) : NULL;

		if (data)
			wake_project(c, data);
	}
}

/* Returns true if a drain may move the volume: it has a copy and its home node is drained, or it is
 * already arriving from a drained node. */
static bool is_on_drained_node(const struct state *s, const struct volume *v)
{
	if (v->arrival)
		return is_drained(state_node(s, v->arrival->from));
	return v->copy && volume_home(v) && is_drained(state_node(s, volume_home(v)->node_id));
}

int64_t project_moves_run(struct project_moves *m, struct volume_control *c, struct pass *pass)
{
	const struct state *s = pass->state;
	struct strings seen = { 0 };

	if (!m->is_due && !(m->due_ns && pass->wall_ns >= m->due_ns))
		return m->due_ns;
	if (m->has_ended)
		wake_moved_projects(c, pass);
	*m = (struct project_moves){ .is_due = 0 };
	for (struct map_entry *e = state_first(s, OBJECT_PROJECT); e; e = map_next(e))
		tend_record(m, c, pass, state_entry(e), &seen);
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		if (is_on_drained_node(s, state_entry(e)))
			tend_project(m, c, pass, project_data_of_volume(pass, state_entry(e)),
				     &seen);
	}
	return m->due_ns;
}
