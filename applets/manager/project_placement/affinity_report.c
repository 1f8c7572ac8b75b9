/* Explains what decides a service's node. Implements the reports of affinity.h, and the
 * affinity_report part of private.h. Waiting tasks, drains, `health`, `inspect` and the page all
 * use these texts. */
#include "applets/manager/project_placement/private.h"
#include "applets/manager/mounts/holder.h"

static const char *hold_of_host(struct pass *pass, const struct project_service *r,
				const char *node_id)
{
	return arena_printf(pass->arena, "it stays on %s because of \"%.200s\"",
			    node_query_name(pass->state, node_id), r->host_need->text);
}

/* Returns the command that lets services leave the node. A node that is down must be removed,
 * because no data can move away from it. */
static const char *advise_lifting(struct pass *pass, const char *node_id)
{
	const struct node *n = state_node(pass->state, node_id);
	const char *host = node_query_name(pass->state, node_id);

	if (node_query_is_up(pass->state, node_id))
		return arena_printf(pass->arena, "drain %s with --move-volumes", host);
	if (n && n->spec.role == ROLE_MANAGER)
		return arena_printf(pass->arena,
				    "remove the node with 'swarmbox node demote %s' and 'swarmbox "
				    "node rm %s'",
				    host, host);
	return arena_printf(pass->arena, "remove the node with 'swarmbox node rm %s'", host);
}

static bool can_project_move(struct pass *pass, const struct project_service *r)
{
	const struct project_data *data = project_data_find(pass, r->project);

	for (uint32_t i = 0; data && i < data->part_count; i++) {
		if (holder_is_lost(pass->state, volume_home(data->parts[i].volume)))
			return false;
	}
	return data && !data->is_too_large;
}

static const char *way_out_of_host(struct pass *pass, const struct project_service *r,
				   const char *node_id)
{
	return arena_printf(pass->arena, "if it can run elsewhere, %s, or " EXPLAIN_CONSTRAINT,
			    can_project_move(pass, r) ?
				    arena_printf(pass->arena,
						 "run 'swarmbox compose -p %s move NODE'",
						 r->project) :
				    advise_lifting(pass, node_id));
}

static const char *hold_of_neighbour(struct pass *pass, const struct project_service *r,
				     const struct project_service *other)
{
	return arena_printf(pass->arena, "it stays with %s on %s because of \"%.200s\"",
			    other->service->spec.name,
			    node_query_name(pass->state, project_service_place(pass->state, other)),
			    neighbours_reason(r, other)->text);
}

static const char *way_out_of_data(struct pass *pass, const struct project_service *r,
				   const char *to)
{
	const struct state *s = pass->state;
	const char *name = LIST_AT(&r->volumes, struct mounted, 0)->name;
	const struct volume *v = state_volume(s, name);
	const struct strings names = v && v->set.count ? v->set : (struct strings){ &name, 1 };
	struct volume **members = arena_array(pass->arena, names.count, sizeof(struct volume *));
	uint32_t count = 0;

	for (uint32_t i = 0; i < names.count; i++) {
		members[count] = (struct volume *)(uintptr_t)state_volume(s, names.items[i]);
		count += members[count] != NULL;
	}
	return project_data_advise_move(pass, members, count,
					v ? v : &(struct volume){ .name = name }, to);
}

static const char *way_out_of_neighbour(struct pass *pass, const struct project_service *other)
{
	if (other->data_id)
		return way_out_of_data(pass, other, "NODE");
	if (project_service_pin(pass->state, other))
		return arena_printf(pass->arena, "if both can run elsewhere, %s",
				    advise_lifting(pass, other->needed_id));
	return "if they can run apart, give each a placement constraint";
}

const char *affinity_report_host(struct pass *pass, const struct project_service *r,
				 const char *node_id, const char *what)
{
	return arena_printf(pass->arena, "%s: %s; %s", hold_of_host(pass, r, node_id), what,
			    way_out_of_host(pass, r, node_id));
}

const char *affinity_report_neighbour(struct pass *pass, const struct project_service *r,
				      const struct project_service *other, const char *what)
{
	return arena_printf(pass->arena, "%s: %s; %s", hold_of_neighbour(pass, r, other), what,
			    way_out_of_neighbour(pass, other));
}

const char *affinity_report_left_behind(struct pass *pass, struct project_service *r,
					const struct list *volumes)
{
	const struct neighbours *neighbours = neighbours_find(pass, r);
	const struct mounted *m = volumes->items;
	const char *what = "a service that must run beside it has left";

	while (!m->is_followed)
		m++;
	for (uint32_t i = 0; i < neighbours->count; i++) {
		const struct project_service *other = neighbours->members[i];

		if (other->data_id && mounted_find(&other->volumes, m->name))
			what = arena_printf(
				pass->arena,
				"%s, with which it shares \"%.200s\", has gone to %s; %s",
				other->service->spec.name, neighbours_reason(r, other)->text,
				node_query_name(pass->state, other->data_id),
				way_out_of_data(pass, other,
						node_query_name(pass->state, r->needed_id)));
	}
	return affinity_report_host(pass, r, r->needed_id, what);
}

const char *affinity_report_wait(struct pass *pass, const struct task *t, const char *why)
{
	struct project_service *r =
		project_service_find(pass, state_service(pass->state, t->service_id));
	const struct neighbours *neighbours =
		r && t->group_volumes.count ? neighbours_find(pass, r) : NULL;

	for (uint32_t i = 0; neighbours && i < neighbours->count; i++) {
		const struct project_service *other = neighbours->members[i];
		const struct mounted *m = other->volumes.items;

		if (other != r && other->data_id && group_has_volume(&t->group_volumes, m->name) &&
		    !mounted_find(&r->volumes, m->name) &&
		    !is_same_node(r->data_id, other->data_id))
			return arena_printf(pass->arena, "%s: %s",
					    hold_of_neighbour(pass, r, other), why);
	}
	return why;
}

static const char *hold_of_data(struct pass *pass, const struct project_service *r)
{
	struct arena *a = pass->arena;
	const char *where = "";

	if (r->data_id)
		where = arena_printf(a, " on %s", node_query_name(pass->state, r->data_id));
	return arena_printf(a, "it stays with its data%s for %s", where,
			    project_service_quote_volume(a, r));
}

static const char *describe_free(struct pass *pass, const struct project_service *r)
{
	if (r->service->spec.mode.global || r->service->spec.mode.global_job)
		return "it runs on each node that fits";
	if (r->has_replicas && !project_service_needs_host(r))
		return "its replicas spread over the nodes";
	if (!r->is_single && !project_service_needs_host(r))
		return "its \"deploy.placement\" chooses its node";
	if (project_service_needs_host(r))
		return arena_printf(pass->arena,
				    "it has \"%.200s\", and stays on the next host where it runs",
				    r->host_need->text);
	return "it does not depend on its host, so it moves to another node in a drain or an "
	       "outage";
}

/* Fills in what decides the service's node, in the order of the rules in affinity.h. */
static void report_hold(struct pass *pass, struct project_service *r, struct affinity_report *out)
{
	const struct project_service *other = neighbours_beside(pass, r);
	const char *pin = project_service_pin(pass->state, r);

	if (r->volumes.count) {
		out->hold = hold_of_data(pass, r);
		out->way_out = way_out_of_data(pass, r, "NODE");
	} else if (pin) {
		out->hold = hold_of_host(pass, r, pin);
		out->way_out = way_out_of_host(pass, r, pin);
	} else if (other) {
		out->hold = hold_of_neighbour(pass, r, other);
		out->way_out = way_out_of_neighbour(pass, other);
	} else {
		out->hold = describe_free(pass, r);
	}
}

const char *affinity_report_hold(struct pass *pass, const struct project_service *r)
{
	if (r->volumes.count)
		return arena_printf(pass->arena, "%s has data in %s", r->service->spec.name,
				    project_service_quote_volume(pass->arena, r));
	if (r->has_loose_data)
		return arena_printf(pass->arena, "%s has a volume on its host",
				    r->service->spec.name);
	return arena_printf(pass->arena, "%s needs its host for \"%.200s\"", r->service->spec.name,
			    r->host_need->text);
}

/* Returns what keeps the project on its home now, or else why the home was chosen. */
static const char *explain_home(struct pass *pass, struct project_service *r,
				const struct project_home *home)
{
	if (!is_same_node(home->node_id, home->stored.node_id))
		return home->node_id ? "the project is moving there" : NULL;
	for (enum tie tie = TIE_DATA; tie <= TIE_NEED; tie++) {
		const struct project_service *o =
			home_rules_find_tied(pass, r->first, tie, home->node_id);

		if (o)
			return home_rules_explain_tie(pass, o);
	}
	return home->stored.reason;
}

/* ---- the reports ---- */

/* Returns the service's oldest task that runs, or NULL. */
static const struct task *find_running_task(const struct state *state, const struct service *s)
{
	const struct task *found = NULL;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && task_occupies_node(t) && !in_place_is_at_rest(t) &&
		    (!found || t->meta.created_at < found->meta.created_at))
			found = t;
	}
	return found;
}

/* Returns the error of a task that must run beside another service's volume, but is tied to another
 * host than that volume's; or NULL. */
static const char *find_left_behind(struct pass *pass, const struct project_service *r)
{
	const struct state *s = pass->state;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, r->service->meta.id, &it);
	     t && project_service_is_fixed(s, r); t = state_tasks_next(&it)) {
		const struct list volumes = pinned_volumes(pass->arena, s, t);
		const char *followed = project_service_locate(s, &volumes, 1);

		if (task_is_active(t) && !t->node_id && followed &&
		    !is_same_node(followed, project_service_place(s, r)))
			return t->status.err;
	}
	return NULL;
}

int affinity_report(struct pass *pass, const struct service *s, struct affinity_report *out)
{
	struct project_service *r = project_service_find(pass, s);

	if (!r)
		return 0;
	const struct project_home *home = project_home_find(pass, r);
	const struct task *t = find_running_task(pass->state, s);

	*out = (struct affinity_report){ .is_single = r->is_single,
					 .home_id = home->node_id,
					 .home_reason = explain_home(pass, r, home),
					 .first_reason = home->stored.reason };
	report_hold(pass, r, out);
	out->has_neighbours = neighbours_find(pass, r)->count > 1;
	if (project_service_needs_host(r)) {
		out->host_need = r->host_need->text;
		out->needed_id = state_node(pass->state, r->needed_id) ? r->needed_id : NULL;
	}
	out->runs_on = t && r->is_single ? t->node_id : NULL;
	out->is_away = t && is_same_node(affinity_destination(pass, t, 1), home->node_id);
	out->left_behind = find_left_behind(pass, r);
	if (out->left_behind) {
		out->hold = out->left_behind;
		out->way_out = NULL;
	}
	return 1;
}

static const char *advise_gathering(struct pass *pass, const struct project_service *r,
				    const char *host)
{
	if (r->volumes.count)
		return way_out_of_data(pass, r, host);
	if (r->group.count || mounted_data(&r->service->spec.task_template) != DATA_NONE ||
	    !r->service->spec.mode.replicated)
		return arena_printf(pass->arena, "give it the constraint node.hostname==%s", host);
	return arena_printf(pass->arena, "run 'swarmbox service rebalance %s'",
			    r->service->spec.name);
}

/* Describes a task that runs apart from its project while the project's home accepts no tasks.
 * Returns NULL if most of the project runs on the task's node. */
static const char *describe_split_in_exile(struct pass *pass, struct project_service *r,
					   const struct task *t)
{
	const struct state *s = pass->state;
	const char *rest_id = home_rules_find_host(pass, r->first, TIE_TASK);
	const struct project_service *other =
		home_rules_find_tied(pass, r->first, TIE_TASK, rest_id);

	if (!node_query_is_open(state_node(s, rest_id)) || is_same_node(rest_id, t->node_id) ||
	    !project_service_is_with_home(pass, other))
		return NULL;
	return arena_printf(pass->arena,
			    "%s runs on %s, apart from %s on %s, while their project's home %s "
			    "takes no tasks. So the project fails with either host",
			    r->service->spec.name, node_query_name(s, t->node_id),
			    other->service->spec.name, node_query_name(s, rest_id),
			    node_query_name(s, project_home_find(pass, r)->node_id));
}

/* Gives no advice for a service that returns to its project's home node by itself, or that cannot
 * run there. */
const char *affinity_report_split(struct pass *pass, const struct service *s, int *is_notice)
{
	struct project_service *r = project_service_find(pass, s);

	if (!project_service_is_with_home(pass, r) || live_migration_of_service(pass, s))
		return NULL;
	const struct project_home *home = project_home_find(pass, r);
	const struct task *t = find_running_task(pass->state, s);

	if (!t || s->job_status || !home->gathers || is_same_node(t->node_id, home->node_id))
		return NULL;
	const struct node *n = state_node(pass->state, home->node_id);
	/* Data that was created elsewhere while the home was paused will not return by itself. */
	const bool is_parted = n && n->spec.availability == AVAILABILITY_PAUSE && r->data_id;

	if (!node_query_is_open(n) && !is_parted) {
		*is_notice = 1;
		return describe_split_in_exile(pass, r, t);
	}
	if (!project_service_fits(pass, r, home->node_id))
		return NULL;
	*is_notice = affinity_destination(pass, t, 0) && !in_place_never_repeats(&t->spec);
	if (*is_notice)
		return arena_printf(pass->arena,
				    "%s runs on %s, apart from its project on %s. It moves back as "
				    "soon as it is healthy and that host has room for it",
				    s->spec.name, node_query_name(pass->state, t->node_id),
				    node_query_name(pass->state, home->node_id));
	const struct project_service *other = neighbours_beside(pass, r);

	if (!other || other->first == r->first || !project_service_is_fixed(pass->state, other))
		other = neighbours_find_objector(pass, r, home->node_id);
	const char *host = node_query_name(pass->state, home->node_id);

	*is_notice = other != NULL;
	if (other)
		return arena_printf(
			pass->arena,
			"%s runs on %s, apart from its project on %s, because it shares \"%.200s\" "
			"with %s. So the project fails if either host fails, until you move it to "
			"%s",
			s->spec.name, node_query_name(pass->state, t->node_id), host,
			neighbours_reason(r, other)->text, other->service->spec.name,
			node_query_name(pass->state, t->node_id));
	return arena_printf(
		pass->arena,
		"%s runs on %s, apart from its project on %s, so the project fails if either host "
		"fails. To bring it back, run 'swarmbox compose -p %s move %s'. To keep it apart, "
		"give it a constraint",
		s->spec.name, node_query_name(pass->state, t->node_id), host, r->project, host);
}

/* Checks each of the service's tasks, because its replicas may run on different hosts. */
const char *affinity_report_apart(struct pass *pass, const struct service *s)
{
	struct project_service *r = project_service_find(pass, s);
	struct state_tasks it;

	if (!r || r->is_one_off || neighbours_find(pass, r)->count == 1)
		return NULL;
	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_is_active(t) || !task_occupies_node(t) || t->leaves_at ||
		    in_place_is_at_rest(t))
			continue;
		const struct project_service *other = neighbours_apart(pass, r, t->node_id);

		if (!other)
			continue;
		const char *host =
			node_query_name(pass->state, project_service_place(pass->state, other));

		return arena_printf(pass->arena,
				    "%s runs on %s, apart from %s on %s, although they share "
				    "\"%.200s\": to bring them together, %s",
				    s->spec.name, node_query_name(pass->state, t->node_id),
				    other->service->spec.name, host,
				    neighbours_reason(r, other)->text,
				    advise_gathering(pass, r, host));
	}
	return NULL;
}
