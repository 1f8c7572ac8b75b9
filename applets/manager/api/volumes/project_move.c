/* Implements project_move.h. All checks come first, so a refused request changes nothing. */
#include "applets/manager/api/volumes/project_move.h"
#include "applets/lib/model/move_answer.h"
#include "applets/manager/api/volumes/move_targets.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/project_placement/move_check.h"
#include "applets/manager/project_placement/project_home.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/volumes/project_moves.h"
#include "applets/manager/mounts/volume_alias.h"
#include "applets/manager/mounts/holder.h"

static struct pass writing_turn(struct call *c)
{
	struct pass pass = *placement_view(c);

	pass.txn = c->turn->txn;
	return pass;
}

static enum api_outcome cancel_move(struct call *c, const char *name,
				    const struct project_data *data)
{
	struct pass pass = writing_turn(c);

	if (!data || !data->move)
		return fail(c, 409, "project %s is not moving", name);
	for (uint32_t i = 0; i < data->part_count; i++) {
		if (data->parts[i].volume->arrival)
			return fail(c, 409,
				    "it is too late: the data of %s is being unpacked on its new "
				    "host. Move it back afterwards",
				    name);
	}
	project_moves_undo(&pass, data, "the move was cancelled");
	return reply_later(c, 200, NULL);
}

/* Adds to the answer the services that move to out->node_id, and their settings that depend on the
 * host. */
static void add_services(struct pass *pass, const struct project_data *data,
			 struct move_answer *out)
{
	struct need_answer *needs =
		arena_array(pass->arena, data->service_count + 1, sizeof(*needs));

	out->needs.items = needs;
	for (uint32_t i = 0; i < data->service_count; i++) {
		const struct service *s = data->services[i];
		struct affinity_report report;

		if (!move_check_takes_service(pass, s, out->node_id) ||
		    !affinity_report(pass, s, &report))
			continue;
		out->services = strings_with(pass->arena, &out->services, s->spec.name);
		if (report.host_need)
			needs[out->needs.count++] =
				(struct need_answer){ s->spec.name, report.host_need };
	}
}

/* Adds to the answer the volumes that move to out->node_id. */
static void add_volumes(struct pass *pass, const struct project_data *data, struct move_answer *out)
{
	const struct list volumes = move_check_list_volumes(pass, data, out->node_id);

	for (uint32_t i = 0; i < volumes.count; i++) {
		const struct volume *v = *LIST_AT(&volumes, const struct volume *, i);

		if (persistent_is_tie(v->name))
			continue;
		out->volumes = strings_with(pass->arena, &out->volumes, v->name);
		out->keeps_old_data |=
			holder_has_unmerged_data(pass->state, v, volume_holder(v, out->node_id));
	}
	strings_sort(&out->volumes);
}

static enum api_outcome reply_with_target(struct call *c, const char *name,
					  const struct project_data *data, const struct node *to)
{
	const bool is_moving = data && data->move;
	const char *from = is_moving ? NULL : project_home_id(placement_view(c), name);
	struct move_answer answer = {
		.projects = data ? data->names : (struct strings){ &name, 1 },
		.node_id = to->meta.id,
		.host = monitor_node_name(to),
		.from = from ? node_query_name(c->turn->state, from) : "",
		.is_deployed = data != NULL,
	};
	struct body b;

	if (data) {
		add_services(placement_view(c), data, &answer);
		add_volumes(placement_view(c), data, &answer);
	}
	answer.is_unchanged = !answer.services.count && !answer.volumes.count && !is_moving;
	body_begin(&b);
	model_encode(&b.w, &move_answer_project_table, MODEL_API, &answer);
	return c->turn->txn->count ? body_later(c, 200, &b) : body_send(c, 200, &b);
}

static bool has_any_service(const struct state *s, const char *name)
{
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		if (slice_is(slice_of(revisions_stack_of(state_entry(e))), name))
			return true;
	}
	return false;
}

enum api_outcome project_move_answer(struct call *c, const struct project_move_request *request)
{
	const struct state *s = c->turn->state;
	const char *name = request->name, *why = NULL;
	const struct project_data *data = project_data_find(placement_view(c), name);
	const struct node *to = request->to;

	if (request->cancels)
		return cancel_move(c, name, data);
	if (mounted_may_leave(s) && has_any_service(s, name))
		return fail(c, 409,
			    "no project moves as a whole under '--volumes leave': run 'swarmbox "
			    "swarm update --volumes wait', or use 'swarmbox volume move'");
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
			    name, node_query_name(s, data->move->to), name);
	const char *home_id = project_home_id(placement_view(c), name);
	const struct move_search search = { data, .avoided = { &home_id, home_id != NULL } };

	if (to)
		why = move_targets_refuse(c, &search, to);
	else
		to = move_targets_choose(c, &search, &why);
	if (why && !data)
		return fail(c, 409, "%s", why);
	if (!to || why)
		return fail(c, 409, "project %s cannot move, and nothing has stopped: %s", name,
			    why);
	struct pass pass = writing_turn(c);

	if (!request->is_dry_run)
		project_moves_begin(&pass, name, data, to->meta.id);
	return reply_with_target(c, name, data, to);
}

enum api_outcome project_move_post(struct call *c)
{
	struct project_move_request request = { .name = c->ref,
						.is_dry_run = http_query_bool(c->query, "try"),
						.cancels = http_query_bool(c->query, "cancel") };
	const char *ref = query_text(c, "node");
	struct errmsg msg = { "" };
	int status = 0;

	if (!projects_name_is_valid(c->ref))
		return fail(c, 400, "\"%.80s\" is not a valid name for a project", c->ref);
	request.to = *ref ? resolve(c, OBJECT_NODE, ref, &status, &msg) : NULL;
	if (*ref && !request.to)
		return fail_text(c, status, "", &msg);
	return project_move_answer(c, &request);
}

/* ---- the first home ---- */

/* Replaces the network names in the request's specs by ids, which stored specs use. */
static void resolve_networks(const struct state *s, const struct list *specs)
{
	for (uint32_t i = 0; i < specs->count; i++) {
		const struct list *all =
			&LIST_AT(specs, struct service_spec, i)->task_template.networks;

		for (uint32_t k = 0; k < all->count; k++) {
			struct network_target *t = LIST_AT(all, struct network_target, k);
			const struct network *n =
				t->target ? state_find_name(s, OBJECT_NETWORK, t->target) : NULL;

			t->target = n ? n->meta.id : t->target ? t->target : "";
		}
	}
}

enum api_outcome project_move_post_home(struct call *c)
{
	struct errmsg msg = { "" };
	struct home_request request;
	const struct json *root;
	struct body b;

	if (!projects_name_is_valid(c->ref))
		return fail(c, 400, "\"%.80s\" is not a valid name for a project", c->ref);
	if (read_body(c, &root) < 0)
		return API_REPLIED;
	if (model_decode(c->turn->arena, &home_request_table, MODEL_API, root, &request, &msg) < 0)
		return fail_text(c, 400, INVALID_ARGUMENT, &msg);
	if (!request.specs.count || request.specs.count > TXN_CHANGES_MAX)
		return fail(c, 400, "a project must have 1 to %d services", TXN_CHANGES_MAX);
	resolve_networks(c->turn->state, &request.specs);
	struct pass pass = { c->turn->state, .arena = c->turn->arena, .wall_ns = c->turn->wall_ns,
			     .txn = http_query_bool(c->query, "try") ? NULL : c->turn->txn };
	const struct home_answer home = project_home_answer(&pass, c->ref, &request);

	body_begin(&b);
	json_open_object(&b.w);
	if (home.node_id)
		json_put_str(&b.w, "NodeID", home.node_id);
	if (home.refusal)
		json_put_str(&b.w, "Refusal", home.refusal);
	json_put_bool(&b.w, "Settled", home.is_settled);
	json_write_key(&b.w, "Unfit");
	json_open_object(&b.w);
	for (uint32_t i = 0; i < home.unfit.count; i++)
		json_put_bool(&b.w, home.unfit.items[i], true);
	json_close_object(&b.w);
	json_close_object(&b.w);
	return c->turn->txn->count ? body_later(c, 200, &b) : body_send(c, 200, &b);
}

/* ---- the progress ---- */

static const char *describe_step(struct pass *pass, const struct project_data *data,
				 const struct live_migration *migration)
{
	const char *host = node_query_name(pass->state, migration->to);

	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct volume *v = data->parts[i].volume;

		if (v->arrival)
			return arena_printf(pass->arena, "unpacking its data on %s", host);
		if (v->move && v->move->copy.err)
			return arena_printf(pass->arena, "a copy has failed, trying again: %s",
					    v->move->copy.err);
	}
	switch (migration->phase) {
	case LIVE_MIGRATION_BLOCKED:
	case LIVE_MIGRATION_PREPARING:
		return arena_printf(pass->arena, "preparing its containers on %s%s", host,
				    migration->has_data ? ", and copying its data" : "");
	case LIVE_MIGRATION_SWITCHING:
		return migration->has_data ? "stopping its services, and copying the last changes" :
					     "replacing its containers";
	case LIVE_MIGRATION_ARRIVED:
		break;
	}
	return "";
}

enum api_outcome project_move_read(struct call *c)
{
	const struct project_record *r = state_project(c->turn->state, c->ref);
	struct pass *pass = placement_view(c);
	struct body b;

	if (!r || !r->move)
		return fail(c, 404, "project %.80s has no move", c->ref);
	struct project_data *data = project_data_find(pass, c->ref);
	struct move_progress progress = { .state = r->move->state,
					  .node_id = r->move->to,
					  .host = node_query_name(pass->state, r->move->to),
					  .err = volume_alias_rewrite(pass->arena, pass->state,
								      r->move->err) };

	if (data && data->move)
		progress.step = describe_step(pass, data, live_migration_of_project(pass, data));
	body_begin(&b);
	model_encode(&b.w, &move_answer_progress_table, MODEL_API, &progress);
	return body_send(c, 200, &b);
}
