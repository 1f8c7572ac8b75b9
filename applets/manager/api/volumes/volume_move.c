/* POST /swarm/volumes/NAME/move, see volumes.h. The volume's set refuses what would hide data. This
 * file adds the checks that spare the operator a move after which no task could start. */
#include <string.h>
#include "applets/manager/api/volumes/placement.h"
#include "applets/lib/model/move_answer.h"
#include "applets/manager/api/volumes/project_move.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/api/volumes/volumes.h"

/* The functions below return why the move is refused, or NULL. */

const char *move_targets_refuse_node(struct arena *a, const struct node *to)
{
	const char *host = monitor_node_name(to);

	if (to->status.state != NODE_READY)
		return arena_printf(a, "%s is %s: start it, or choose another node", host,
				    to->status.state == NODE_DOWN ? "down" : "not ready");
	if (to->spec.availability != AVAILABILITY_ACTIVE)
		return arena_printf(
			a,
			"%s is %s, so no task could start there: first run 'swarmbox node "
			"update --availability active %s'",
			host, to->spec.availability == AVAILABILITY_DRAIN ? "drained" : "paused",
			host);
	return NULL;
}

static const char *refuse_users(struct arena *a, const struct state *s, const struct volume *v,
				const struct node *to)
{
	const struct list users = volume_use_users(a, s, v->name);
	const char *from = volume_source(v)->node_id;
	struct state_tasks it;
	uint32_t unfit = 0;

	for (uint32_t i = 0; i < users.count; i++) {
		const struct volume_user *u = LIST_AT(&users, struct volume_user, i);

		if (node_query_fits(s, &u->service->spec.task_template, to))
			continue;
		if (++unfit == users.count || u->is_bound)
			return arena_printf(a,
					    "%s does not meet the constraints or platforms of "
					    "service %s, which uses %s: change them first, or "
					    "choose another node",
					    monitor_node_name(to), u->service->spec.name, v->name);
	}
	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		struct slice at = slice_of(t->node_id);

		if (task_occupies_node(t) && (slice_is(at, from) || slice_is(at, to->meta.id)) &&
		    !pinned_to(a, s, t, v->meta.id))
			return arena_printf(a,
					    "service %s uses %s on %s, and its tasks do not follow "
					    "a volume: stop them there first",
					    t->service_name, v->name,
					    volume_use_host(s, v, t->node_id));
	}
	return NULL;
}

const char *move_targets_refuse_volume(struct arena *a, const struct state *s,
				       const struct volume *v, const struct node *to)
{
	const char *why = move_targets_refuse_node(a, to);

	if (why)
		return why;
	const struct set_result r = volume_use_ask(
		a, s, (struct set_event){ SET_MOVE, .volume = v->name, to->meta.id });

	why = r.refusal;
	for (uint32_t i = 0; !why && i < r.next->count; i++)
		why = refuse_users(a, s, r.next->members[i], to);
	return why;
}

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
	};
	struct body b;

	body_begin(&b);
	model_encode(&b.w, &move_answer_volume_table, MODEL_API, &answer);
	return is_stored ? body_later(c, 200, &b) : body_send(c, 200, &b);
}

enum api_outcome volume_move_post(struct call *c)
{
	const struct volume *v = volumes_find(c);
	const char *trial = query_text(c, "try"), *why;
	const char *ref = *trial ? trial : query_text(c, "node");
	const struct volume_holder *from;
	struct errmsg msg = { "" };
	const struct node *to;
	int status = 0;

	if (!v)
		return API_REPLIED;
	const struct project_data *data = project_data_moving_with(placement_view(c), v);
	struct project_move_request request = { data ? data->names.items[0] : NULL,
						.is_trial = *trial != '\0',
						.cancels = http_query_bool(c->query, "cancel") };

	if (request.cancels)
		return data && data->move ? project_move_answer(c, &request) : cancel_move(c);
	if (!*ref)
		return fail(c, 400, "node: the target is missing");
	to = resolve(c, OBJECT_NODE, ref, &status, &msg);
	if (!to)
		return fail_text(c, status, "", &msg);
	request.to = to;
	if (data)
		return project_move_answer(c, &request);
	why = *trial ? move_targets_refuse_volume(c->turn->arena, c->turn->state, v, to) : NULL;
	if (*trial)
		return why ? fail(c, 409, "%s", why) : reply_to_move(c, v, to, 0);
	from = volume_source(v);
	if (from && strcmp(from->node_id, to->meta.id) == 0 && !v->move)
		return reply_to_move(c, v, to, 0);
	if (from && strcmp(from->node_id, to->meta.id) == 0)
		return cancel_move(c);
	why = move_targets_refuse_volume(c->turn->arena, c->turn->state, v, to);
	if (why)
		return fail(c, 409, "%s", why);
	if (v->move && !v->move->is_automatic)
		return reply_to_move(c, v, to, 0);
	if (!volumes_submit(c, (struct set_event){ SET_MOVE, .node_id = to->meta.id }))
		return API_REPLIED;
	return reply_to_move(c, v, to, 1);
}
