/* POST /swarm/volumes/NAME/move and /copy, see volumes.h. A volume moves with its set, the volumes
 * that must stay together. volumes_submit refuses a move that would hide data, and move_targets.h
 * refuses a move after which no task could start. */
#include <string.h>
#include "applets/manager/api/volumes/move_targets.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/lib/model/move_answer.h"
#include "applets/manager/api/volumes/project_move.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/api/volumes/volumes.h"
#include "applets/manager/mounts/holder.h"

static enum api_outcome cancel_move(struct call *c)
{
	if (!volumes_submit(c, (struct set_event){ .kind = SET_CANCEL }))
		return API_REPLIED;
	return reply_later(c, 200, NULL);
}

enum api_outcome volume_move_copy_now(struct call *c)
{
	if (!volumes_find(c) || !volumes_submit(c, (struct set_event){ .kind = SET_COPY }))
		return API_REPLIED;
	return reply_later(c, 202, NULL);
}

static enum api_outcome reply_to_move(struct call *c, const struct volume *v, const struct node *to,
				      int is_stored)
{
	const struct move_answer answer = {
		.node_id = to->meta.id,
		.host = monitor_node_name(to),
		.from = holder_hostname(c->turn->state, volume_source(v)),
		.is_unchanged = !is_stored && !v->move && !v->arrival,
		.keeps_old_data =
			holder_has_unmerged_data(c->turn->state, v, volume_holder(v, to->meta.id)),
	};
	struct body b;

	body_begin(&b);
	model_encode(&b.w, &move_answer_volume_table, MODEL_API, &answer);
	return is_stored ? body_later(c, 200, &b) : body_send(c, 200, &b);
}

/* Moves a volume whose move does not involve a whole project. */
static enum api_outcome move_volume(struct call *c, const struct volume *v, const struct node *to)
{
	const struct volume_holder *from = volume_source(v);

	/* A move to the volume's current node only cancels any other move. */
	if (from && strcmp(from->node_id, to->meta.id) == 0)
		return v->move ? cancel_move(c) : reply_to_move(c, v, to, 0);
	const char *why = move_targets_refuse_volume(c->turn->arena, c->turn->state, v, to);

	if (why)
		return fail(c, 409, "%s", why);
	/* This move is already under way; a move to another node would have been refused above. */
	if (v->move && !v->move->is_automatic)
		return reply_to_move(c, v, to, 0);
	if (!volumes_submit(c, (struct set_event){ SET_MOVE, .node_id = to->meta.id }))
		return API_REPLIED;
	return reply_to_move(c, v, to, 1);
}

static enum api_outcome try_move(struct call *c, const struct volume *v, const struct node *to)
{
	const char *why = move_targets_refuse_volume(c->turn->arena, c->turn->state, v, to);

	return why ? fail(c, 409, "%s", why) : reply_to_move(c, v, to, 0);
}

enum api_outcome volume_move_post(struct call *c)
{
	const struct volume *v = volumes_find(c);
	const char *tried = query_text(c, "try");
	const char *ref = *tried ? tried : query_text(c, "node");
	struct errmsg msg = { "" };
	int status = 0;

	if (!v)
		return API_REPLIED;
	const struct project_data *data = project_data_moving_with(placement_view(c), v);
	struct project_move_request request = { data ? data->names.items[0] : NULL,
						.is_dry_run = *tried != '\0',
						.cancels = http_query_bool(c->query, "cancel") };

	if (request.cancels)
		return data && data->move ? project_move_answer(c, &request) : cancel_move(c);
	if (!*ref)
		return fail(c, 400, "node: the target is missing");
	request.to = resolve(c, OBJECT_NODE, ref, &status, &msg);
	if (!request.to)
		return fail_text(c, status, "", &msg);
	if (data)
		return project_move_answer(c, &request);
	if (request.is_dry_run)
		return try_move(c, v, request.to);
	return move_volume(c, v, request.to);
}
