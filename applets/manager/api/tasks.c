/* /tasks. Implements private.h. */
#include <string.h>
#include "applets/manager/api/autonomous.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/pass/predecessors.h"
#include "applets/manager/placement/constraint.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/manager/mounts/volume_alias.h"

/* Replaces names in the service and node filters by ids. Returns 0, or -1 after replying with an
 * error. */
static int resolve_filter(struct call *c, struct filters *f, const char *key,
			  enum object_kind kind)
{
	struct errmsg msg = { "" };
	const struct meta *found;
	int status;

	for (uint32_t i = 0; i < f->count; i++) {
		if (strcmp(f->items[i].key, key) != 0)
			continue;
		found = resolve(c, kind, f->items[i].value, &status, &msg);
		if (!found) {
			fail_text(c, status, "", &msg);
			return -1;
		}
		f->items[i].value = found->id;
	}
	return 0;
}

/* Scaling changes a service's spec, but does not make its tasks outdated. New placement rules do so
 * only for a task whose node does not meet them: a client must wait for its replacement. So it must
 * for new ports. */
static int is_task_up_to_date(struct pass *turn, const struct service *s, const struct task *t)
{
	const struct state *state = turn->state;
	const struct node *n = state_node(state, t->node_id);
	struct task_spec wanted, has;

	if (!s || !task_is_of_run(s, t))
		return 0;
	if (s->spec_version == t->spec_version)
		return 1;
	wanted = image_version_uncorrected(turn->arena, &s->spec.task_template);
	has = image_version_uncorrected(turn->arena, &t->spec);
	if (!n || constraints_match(state, wanted.placement, n))
		wanted.placement = t->spec.placement;
	return model_equal(&task_spec_table, &wanted, &has) &&
	       task_ports_fit(&(struct service_pass){ .turn = turn, .service = s }, t);
}

/* Applies the filter _up-to-date. With its value "serving", a task also counts while its successor
 * is staged. */
static int is_task_current(struct call *c, const struct filters *f, const struct service *s,
			   const struct task *t)
{
	struct pass look = { .state = c->turn->state, .arena = c->turn->arena };
	struct state_tasks it;

	if (is_task_up_to_date(&look, s, t) || autonomous_awaited(c->turn, t))
		return 1;
	if (!task_is_active(t) || !filters_exact(f, "_up-to-date", "serving"))
		return 0;
	for (const struct task *o = state_service_tasks(look.state, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (slice_is(slice_of(o->replaces), t->meta.id))
			return 1;
	}
	return 0;
}

static int is_task_listed(struct call *c, const struct task *t, const struct filters *f)
{
	const struct service *s = state_service(c->turn->state, t->service_id);

	return !task_is_attachment(t) && filters_exact(f, "service", t->service_id) &&
	       filters_exact(f, "node", t->node_id) &&
	       filters_exact(f, "desired-state", task_state_names[task_shown_desire(t)]) &&
	       filters_prefix(f, "id", t->meta.id) &&
	       filters_exact(f, "runtime", "container") &&
	       (!filters_have(f, "name") ||
		filters_prefix(f, "name", task_name(c->turn->arena, t))) &&
	       (!filters_have(f, "label") ||
		(s && filters_labels(f, "label", &s->spec.labels))) &&
	       (!filters_have(f, "_up-to-date") || is_task_current(c, f, s, t));
}

static struct task_status show_task_status(const struct call *c, const struct task *t)
{
	const struct pass look = { .state = c->turn->state, .arena = c->turn->arena,
				   .wall_ns = c->turn->wall_ns };
	struct task_status status = volume_use_status(look.arena, look.state, t);
	const char *wait = predecessors_explain(&look, t);

	if (wait) {
		status.err = wait;
		status.causes = CAUSE_WRITER_AWAITED;
	}
	const struct service *s = t->replaces ? state_service(look.state, t->service_id) : NULL;

	if (s && task_is_prepared(t) && predecessors_may_keep_volume(&look, s)) {
		status.err = predecessors_explain_handover(&look, s);
		status.causes = CAUSE_HOME_AWAITED;
	}
	status.err = volume_alias_rewrite(look.arena, look.state, status.err);
	return status;
}

/* A proxy takes any of a task's addresses, and the one in the ingress network is closed to it. */
static struct list show_task_networks(const struct call *c, const struct task *t)
{
	const struct state *s = c->turn->state;
	const struct list *all = &t->networks_attachments;

	if (all->count < 2 || settings_of_swarm(&state_cluster(s)->spec).is_ingress_open)
		return *all;
	struct network_attachment *shown = arena_array(c->turn->arena, all->count, sizeof(*shown));
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct network_attachment *n = LIST_AT(all, struct network_attachment, i);
		const struct network *network = state_network(s, n->network.id);

		if (!network || !network->spec.ingress)
			shown[count++] = *n;
	}
	return (struct list){ shown, count };
}

/* Returns `more`, which may be NULL, followed by the age of the task's copy if it has one. */
static const char *add_copy_age(struct call *c, const struct task *shown, const char *more)
{
	if (!shown->copy || !shown->copy->copied_at)
		return more;
	return arena_printf(c->turn->arena, "%s%s\"VolumeCopyAge\":%ju", more ? more : "",
			    more ? "," : "", whole_copy_age_ns(shown->copy, c->turn->wall_ns));
}

static void write_task(struct call *c, struct body *b, const void *object, const struct filters *f)
{
	struct task t = *(const struct task *)object;

	if (!is_task_listed(c, object, f))
		return;
	/* Only clients that wait for a service use this filter. Docker's counts a job's slots from
	 * 0, and would wait forever for slot 0. */
	if (t.job_iteration && t.slot && filters_have(f, "_up-to-date"))
		t.slot--;
	t.desired_state = task_shown_desire(&t);
	t.status = show_task_status(c, object);
	t.networks_attachments = show_task_networks(c, object);
	t.copy = pinned_copy(c->turn->arena, c->turn->state, object, 1);
	const struct node *absent = autonomous_awaited(c->turn, object);
	const char *more = !absent ? NULL :
		arena_printf(c->turn->arena, "\"AwaitedNode\":\"%s\"", absent->meta.id);

	if (t.replaces)
		more = arena_printf(c->turn->arena, "%s%s\"Staged\":true", more ? more : "",
				    more ? "," : "");
	body_object(b, &task_table, &t, slice_of(add_copy_age(c, &t, more)));
}

enum api_outcome task_list(struct call *c)
{
	static const char *const keys[] = {
		"id", "name", "label", "service", "node", "desired-state", "runtime",
		"_up-to-date", NULL,
	};
	struct filters f;

	if (filters_read(c, keys, &f) < 0 ||
	    filters_check(c, &f, "desired-state", task_state_names, 500) < 0 ||
	    resolve_filter(c, &f, "service", OBJECT_SERVICE) < 0 ||
	    resolve_filter(c, &f, "node", OBJECT_NODE) < 0)
		return API_REPLIED;
	return listing_of(c, OBJECT_TASK, &f, write_task);
}

enum api_outcome task_inspect(struct call *c)
{
	const struct task *t = find_object(c, OBJECT_TASK);
	struct task shown;
	struct body b;

	if (!t)
		return API_REPLIED;
	shown = *t;
	shown.desired_state = task_shown_desire(t);
	shown.status = show_task_status(c, t);
	shown.networks_attachments = show_task_networks(c, t);
	shown.copy = pinned_copy(c->turn->arena, c->turn->state, t, 1);
	body_begin(&b);
	body_object(&b, &task_table, &shown, slice_of(add_copy_age(c, &shown, NULL)));
	return body_send(c, 200, &b);
}
