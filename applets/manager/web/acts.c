/* POST /swarm/act/, see private.h. An act cannot name an image, a mount or a role: so the page's
 * operators need no right to Docker's updates, which give root on every host. */
#include "applets/manager/web/private.h"
#include "applets/manager/api/services/desired_container.h"
#include "applets/manager/history/history.h"
#include "applets/manager/state/group.h"

/* Runs Docker's update with this spec, and so with all of its checks. */
static enum api_outcome update_as_client(struct call *c, const struct service *s,
					 const struct service_spec *spec, int rollback)
{
	struct event_request request = *c->request;
	struct call update = *c;
	struct body b;

	body_begin(&b);
	model_encode(&b.w, &service_spec_table, MODEL_API, spec);
	request.type = SLICE("application/json");
	request.body = arena_copy(c->turn->arena, buf_slice(&b.text));
	buf_done(&b.text);
	update.request = &request;
	update.query = slice_of(arena_printf(c->turn->arena, "version=%ju&rollback=%s",
					     s->meta.version, rollback ? "previous" : ""));
	const enum api_outcome outcome = service_update(&update);

	c->deed = update.deed;
	c->warnings = update.warnings;
	return outcome;
}

static enum api_outcome act_on_service(struct call *c, const struct service *s, const char *act)
{
	struct service_spec *spec = model_copy(c->turn->arena, &service_spec_table, &s->spec);

	if (strcmp(act, "start") == 0) {
		c->deed.action = "service start";
		return desired_container_start(c);
	}
	if (strcmp(act, "rollback") == 0)
		return update_as_client(c, s, spec, 1);
	if (strcmp(act, "restart") == 0) {
		c->deed.action = "service restart";
		spec->task_template.force_update++;
		return update_as_client(c, s, spec, 0);
	}
	if (strcmp(act, "scale") != 0)
		return fail(c, 400, "do: must be scale, restart, start, rollback, drain, pause or "
			    "active");
	if (!spec->mode.replicated || settings_of_service(spec).autoscale.max)
		return fail(c, 400, "service %s has no fixed number of replicas", spec->name);
	if (slice_to_u64(slice_of(query_text(c, "replicas")), REPLICAS_MAX,
			 spec->mode.replicated->replicas) < 0)
		return fail(c, 400, "replicas: must be 0 to %d", REPLICAS_MAX);
	return update_as_client(c, s, spec, 0);
}

/* Carries the act out, but replies at once, so its transaction is never proposed. */
static enum api_outcome check_act(struct call *c, const char *act)
{
	const struct service *s = find_object(c, OBJECT_SERVICE);
	struct body b;

	if (!s || act_on_service(c, s, act) != API_PROPOSED)
		return API_REPLIED;
	const struct service *next = c->deed.service ? c->deed.service : s;

	body_begin(&b);
	json_open_object(&b.w);
	json_printf(&b.w, "'Service':%s,'What':%s,'Image':%s,'NewImage':%s,'Replicas':%ju,"
		    "'NewReplicas':%ju", s->spec.name, difference_describe(c->turn->arena, s, next),
		    difference_image(s), difference_image(next), group_replicas(s),
		    group_replicas(next));
	json_put_bool(&b.w, "ReplacesTasks", !model_equal(&task_spec_table, &s->spec.task_template,
							  &next->spec.task_template));
	json_put_strings(&b.w, "Warnings", c->warnings.items, c->warnings.count);
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}

enum api_outcome acts_run(struct call *c)
{
	const char *act = query_text(c, "do");
	int availability, is_node = availability_parse(slice_of(act), &availability) == 0;
	const void *object;
	struct node node;

	if (*query_text(c, "check"))
		return check_act(c, query_text(c, "check"));
	if (is_node)
		c->deed = (struct deed){ "node update", .detail = act };
	object = find_object(c, is_node ? OBJECT_NODE : OBJECT_SERVICE);
	if (!object)
		return API_REPLIED;
	if (!is_node)
		return act_on_service(c, object, act);
	node = *(const struct node *)object;
	node.spec.availability = availability;
	txn_put(c->turn->txn, OBJECT_NODE, &node);
	return reply_later(c, 200, NULL);
}
