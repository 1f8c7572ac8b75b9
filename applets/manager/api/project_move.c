/* Implements project_move.h. Each refusal comes before anything has changed. */
#include "applets/manager/api/project_move.h"
#include "applets/manager/api/placement.h"
#include "applets/manager/api/volumes.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/volumes/affinity/departure.h"
#include "applets/manager/volumes/facts/bound.h"
#include "applets/manager/volumes/project_moves.h"

/* Returns the id of the project's home, or NULL. data may be NULL. */
static const char *find_home(struct call *c, const struct project_data *data)
{
	struct affinity_report report;

	return data && affinity_report(placement_view(c), data->services[0], &report) ?
		       report.home_id :
		       NULL;
}

/* Returns why the project cannot go to that node, or NULL. data may be NULL. */
static const char *refuse_node(struct call *c, const struct project_data *data,
			       const struct node *to)
{
	struct pass *view = placement_view(c);
	const char *why = volumes_refuse_target(view->arena, to);

	if (why || !data)
		return why;
	why = departure_find_obstacle(view, data, to->meta.id);
	for (uint32_t i = 0; i < data->part_count && !why; i++) {
		if (departure_takes_part(view, &data->parts[i], to->meta.id))
			why = volumes_refuse_move(view->arena, view->state, data->parts[i].volume,
						  to);
	}
	return why;
}

static int is_peer(const struct project_data *data, const struct node *n)
{
	for (uint32_t i = 0; data && i < data->part_count; i++) {
		const struct volume_copy *copy = data->parts[i].volume->copy;

		if (copy && slice_is(slice_of(copy->peer), n->meta.id))
			return 1;
	}
	return 0;
}

/* The peer has most of the data already. */
static int is_better_target(const struct state *s, const struct project_data *data,
			    const struct node *a, const struct node *b)
{
	const struct cluster_spec *swarm = &state_cluster(s)->spec;

	if (is_peer(data, a) != is_peer(data, b))
		return is_peer(data, a);
	if (node_is_autonomous(a, swarm) != node_is_autonomous(b, swarm))
		return node_is_autonomous(b, swarm);
	return state_tasks_of(s, OBJECT_NODE, a->meta.id)->load.active <
	       state_tasks_of(s, OBJECT_NODE, b->meta.id)->load.active;
}

/* Returns NULL with *why if no other node can take the project. */
static const struct node *choose_target(struct call *c, const struct project_data *data,
					const char **why)
{
	const struct state *s = c->turn->state;
	const struct node *home = state_node(s, find_home(c, data)), *best = NULL;

	*why = "no other node is ready and active";
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n == home || !bound_is_open(n) || (best && !is_better_target(s, data, n, best)))
			continue;
		const char *refusal = refuse_node(c, data, n);

		if (refusal)
			*why = refusal;
		else
			best = n;
	}
	return best;
}

static struct pass writing_turn(struct call *c)
{
	struct pass turn = *placement_view(c);

	turn.txn = c->turn->txn;
	return turn;
}

static enum api_outcome cancel_move(struct call *c, const char *name,
				    const struct project_data *data)
{
	struct pass turn = writing_turn(c);

	if (!data || !data->move)
		return fail(c, 409, "project %s is not moving", name);
	for (uint32_t i = 0; i < data->part_count; i++) {
		if (data->parts[i].volume->arrival)
			return fail(c, 409,
				    "it is too late: the data of %s is being unpacked on its new "
				    "host. Move it back afterwards",
				    name);
	}
	project_moves_undo(&turn, data, "the move was cancelled");
	return reply_later(c, 200, NULL);
}

static enum api_outcome reply_with_target(struct call *c, const char *name,
					  const struct project_data *data, const struct node *to)
{
	const char *from = data && data->move ? NULL : find_home(c, data);
	struct body b;

	body_begin(&b);
	json_open_object(&b.w);
	json_put_strings(&b.w, "Projects", data ? data->names.items : &name,
			 data ? data->names.count : 1);
	json_printf(&b.w, "'NodeID':%s,'Host':%s,'From':%s", to->meta.id, monitor_node_name(to),
		    from ? bound_node_name(c->turn->state, from) : "");
	json_close_object(&b.w);
	return c->turn->txn->count ? body_later(c, 200, &b) : body_send(c, 200, &b);
}

static int has_any_service(const struct state *s, const char *name)
{
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		if (slice_is(slice_of(revisions_stack_of(state_entry(e))), name))
			return 1;
	}
	return 0;
}

enum api_outcome project_move_answer(struct call *c, const struct project_move_request *request)
{
	const struct state *s = c->turn->state;
	const char *name = request->name, *why = NULL;
	const struct project_data *data = project_data_find(placement_view(c), name);
	const struct node *to = request->to;

	if (request->cancels)
		return cancel_move(c, name, data);
	if (state_level(s) < PROJECTS_MOVE_LEVEL)
		return fail(c, 409,
			    "to move a project, the swarm needs level %d: see 'swarmbox upgrade'",
			    PROJECTS_MOVE_LEVEL);
	if (!data && has_any_service(s, name))
		return fail(c, 409,
			    "%s moves as a whole only after 'swarmbox compose up' of this version: "
			    "run that, or move its volumes with 'swarmbox volume move'",
			    name);
	const struct node *current = data && data->move ? state_node(s, data->move->to) : NULL;

	if (current && (!to || to == current))
		return reply_with_target(c, name, data, current);
	if (data && data->move)
		return fail(c, 409,
			    "project %s is already moving to %s: first run 'swarmbox compose -p %s "
			    "move --cancel'",
			    name, bound_node_name(s, data->move->to), name);
	if (to)
		why = refuse_node(c, data, to);
	else
		to = choose_target(c, data, &why);
	if (!to || (request->to && why))
		return fail(c, 409, "project %s cannot move, and nothing has stopped: %s", name,
			    why);
	struct pass turn = writing_turn(c);

	if (!request->is_trial)
		project_moves_begin(&turn, name, data, to->meta.id);
	return reply_with_target(c, name, data, to);
}

enum api_outcome project_move_post(struct call *c)
{
	struct project_move_request request = { .name = c->ref,
						.is_trial = http_query_bool(c->query, "try"),
						.cancels = http_query_bool(c->query, "cancel") };
	const char *ref = query_text(c, "node");
	struct errmsg msg = { "" };
	int status = 0;

	if (!projects_name_is_valid(c->ref))
		return fail(c, 400, "\"%.80s\" is no name for a project", c->ref);
	request.to = *ref ? resolve(c, OBJECT_NODE, ref, &status, &msg) : NULL;
	if (*ref && !request.to)
		return fail_text(c, status, "", &msg);
	return project_move_answer(c, &request);
}
