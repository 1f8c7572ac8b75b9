/* What keeps a project from leaving its host whole. Implements move_check.h. */
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/project_placement/private.h"
#include "applets/lib/model/session.h"

/* Returns the id of the host that the project would leave, or NULL. */
static const char *find_home_id(struct pass *pass, const struct service *s)
{
	const struct project_service *r = project_service_find(pass, s);

	return r ? project_home_find(pass, r)->node_id : NULL;
}

/* ---- a move ---- */

const struct task *move_check_find_one_off(struct pass *pass, const struct volume *v)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(pass->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_has_ended(pass, t) &&
		    settings_of_container(t->spec.container_spec).is_one_off)
			return t;
	}
	return NULL;
}

/* Returns true if the project would be split if the service stayed on that node. */
static bool must_leave_with_project(struct pass *pass, const struct project_service *r,
				    const char *node_id)
{
	if (!r || r->is_one_off || !is_same_node(project_service_place(pass->state, r), node_id))
		return false;
	return r->volumes.count || project_service_is_with_home(pass, r);
}

static const char *explain_unfit(struct pass *pass, const struct project_service *r, const char *to)
{
	const struct task model =
		service_pass_task(&(struct service_pass){ .turn = pass, .service = r->service });
	struct placing all;

	placing_init(&all, pass);
	placing_group(&all, &model);
	const struct candidate *c = placing_find(&all, to);
	const char *why = c->filter == FILTER_NONE ?
				  "a service that it runs with does not fit there" :
				  placing_explain(&all, c, 1);

	placing_done(&all);
	return arena_printf(pass->arena, "service %s cannot run on %s: %s", r->service->spec.name,
			    node_query_name(pass->state, to), why);
}

/* Returns the service of another project beside which r must run, or NULL. If both or neither have
 * a failover copy, their data moves together, so the result is NULL. */
static const struct project_service *find_foreign_lead(struct pass *pass,
						       const struct project_data *data,
						       struct project_service *r)
{
	struct project_service *lead = project_service_find(
		pass, neighbours_lead(pass, r) ? neighbours_lead(pass, r)->service : NULL);

	if (!lead || strings_have(&data->names, lead->project) ||
	    !project_service_is_fixed(pass->state, lead))
		return NULL;
	if (r->volumes.count && neighbours_is_copied(pass, lead) == neighbours_is_copied(pass, r))
		return NULL;
	return lead;
}

/* Returns why r cannot move without `lead`, a service of another project that it must run beside;
 * or NULL. lead may be NULL. */
static const char *explain_lead(struct pass *pass, const struct project_service *r,
				const struct project_service *lead, const char *to,
				const char *emptied)
{
	const char *place = lead ? project_service_place(pass->state, lead) : NULL;

	if (!lead || is_same_node(place, to) || is_same_node(place, emptied))
		return NULL;
	return arena_printf(
		pass->arena, "service %s shares \"%.200s\" with %s on %s: first move project %s",
		r->service->spec.name, neighbours_reason(r, lead)->text, lead->service->spec.name,
		node_query_name(pass->state, place), lead->project);
}

/* Returns why the services that must share a host with r prevent its move, or NULL. On a node that
 * is being emptied, these services cannot stay either. */
static const char *explain_neighbours(struct pass *pass, const struct project_data *data,
				      struct project_service *r, const char *to,
				      const char *emptied)
{
	const struct project_service *objector =
		is_same_node(r->site_id, emptied) ? NULL : neighbours_find_objector(pass, r, to);

	if (!objector)
		return explain_lead(pass, r, find_foreign_lead(pass, data, r), to, emptied);
	if (!project_service_fits(pass, objector, to))
		return arena_printf(pass->arena,
				    "service %s shares \"%.200s\" with %s, and %s; change that, or "
				    "choose another node",
				    r->service->spec.name, neighbours_reason(r, objector)->text,
				    objector->service->spec.name,
				    explain_unfit(pass, objector, to));
	return strings_have(&data->names, objector->project) ?
		       NULL :
		       explain_lead(pass, r, objector, to, emptied);
}

const char *move_check_find_obstacle(struct pass *pass, const struct project_data *data,
				     const char *to, const char *emptied)
{
	const char *why = NULL;

	if (data->is_too_large)
		return arena_printf(pass->arena,
				    "it has more than %d volumes and folders: move them one by one",
				    SESSION_STORED_VOLUMES_MAX);
	for (uint32_t i = 0; i < data->service_count && !why; i++) {
		struct project_service *r = project_service_find(pass, data->services[i]);

		if (!must_leave_with_project(pass, r, find_home_id(pass, data->services[i])))
			continue;
		if (is_same_node(project_service_place(pass->state, r),
				 to)) /* it is on the target already */
			continue;
		if (project_service_fits(pass, r, to))
			why = explain_neighbours(pass, data, r, to, emptied);
		else
			why = arena_printf(pass->arena, "%s; change that, or choose another node",
					   explain_unfit(pass, r, to));
	}
	for (uint32_t i = 0; i < data->part_count && !why; i++) {
		const struct volume *v = data->parts[i].volume;
		const struct task *t = move_check_find_one_off(pass, v);

		if (t && move_check_takes_part(pass, &data->parts[i], to))
			why = arena_printf(
				pass->arena,
				"%s of 'compose run' uses volume %s: wait until it exits, or stop "
				"it",
				t->service_name, v->name);
	}
	return why;
}

bool move_check_takes_part(struct pass *pass, const struct project_part *part, const char *to)
{
	const struct project_service *r = project_service_find(pass, part->user);
	const char *node_id = volume_home(part->volume)->node_id;

	if (is_same_node(node_id, to) || !project_service_fits(pass, r, to))
		return false;
	return project_service_is_with_home(pass, r) ||
	       is_same_node(node_id, find_home_id(pass, part->user));
}

struct list move_check_list_volumes(struct pass *pass, const struct project_data *data,
				    const char *to)
{
	const char *home_id = project_home_id(pass, data->names.items[0]);
	struct list all =
		project_data_list_idle(pass, data, is_same_node(home_id, to) ? NULL : home_id);

	for (uint32_t i = 0; i < data->part_count; i++) {
		if (!move_check_takes_part(pass, &data->parts[i], to))
			continue;
		all.items = arena_grow(pass->arena, all.items, all.count, sizeof(void *));
		*LIST_AT(&all, const struct volume *, all.count++) = data->parts[i].volume;
	}
	return all;
}

bool move_check_takes_service(struct pass *pass, const struct service *s, const char *to)
{
	const struct project_service *r = project_service_find(pass, s);
	struct state_tasks it;

	if (!r || r->is_one_off || !project_service_fits(pass, r, to) ||
	    neighbours_is_held_by_other_project(pass, r, to))
		return false;
	const char *place = project_service_place(pass->state, r);

	if (!project_service_is_with_home(pass, r))
		return r->volumes.count && !is_same_node(place, to) &&
		       is_same_node(place, find_home_id(pass, s));
	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && !is_same_node(t->node_id, to))
			return true;
	}
	return place && !is_same_node(place, to);
}

/* ---- a node that is emptied ---- */

static const char *find_watcher(struct pass *pass, const struct project_data *data)
{
	for (uint32_t i = 0; i < data->service_count; i++) {
		const struct project_service *r = project_service_find(pass, data->services[i]);
		const struct project_service *watcher = r ? home_rules_find_watcher(pass, r) : NULL;

		if (watcher)
			return project_service_place(pass->state, watcher);
	}
	return NULL;
}

const char *move_check_find_preferred(struct pass *pass, const struct project_data *data,
				      const char *from)
{
	const char *watcher_id = find_watcher(pass, data);

	/* Where a service without data happens to run must not decide where data goes. */
	if (watcher_id || data->part_count)
		return watcher_id;
	for (uint32_t i = 0; i < data->service_count; i++) {
		const struct project_service *r = project_service_find(pass, data->services[i]);

		if (r && r->is_single && r->site_id && !is_same_node(r->site_id, from))
			return r->site_id;
	}
	return NULL;
}

enum move_role move_check_find_role(struct pass *pass, const struct project_data *data,
				    const char *node_id)
{
	int follows = is_same_node(find_watcher(pass, data), node_id), is_tied = 0;

	for (uint32_t i = 0; i < data->service_count; i++) {
		struct project_service *r = project_service_find(pass, data->services[i]);

		if (!must_leave_with_project(pass, r, node_id))
			continue;
		const struct project_service *lead = find_foreign_lead(pass, data, r);

		follows |= lead && is_same_node(project_service_place(pass->state, lead), node_id);
		is_tied |= (project_service_is_with_home(pass, r) &&
			    project_service_is_fixed(pass->state, r)) ||
			   is_same_node(project_home_find(pass, r)->node_id, node_id);
	}
	if (!is_tied)
		return MOVE_NOT_NEEDED;
	if (!follows)
		return MOVE_LEADS;
	/* A project without data or host-dependent settings follows by itself. */
	for (uint32_t i = 0; i < data->service_count; i++) {
		if (project_service_is_fixed(pass->state,
					     project_service_find(pass, data->services[i])))
			return MOVE_FOLLOWS;
	}
	return MOVE_NOT_NEEDED;
}

static bool is_other_open_node(const struct state *s, const char *node_id, const char *from)
{
	return node_query_is_open(state_node(s, node_id)) && !is_same_node(node_id, from);
}

const char *move_check_find_only_target(struct pass *pass, const struct project_data *data,
					const char *from)
{
	const char *home_id = find_home_id(pass, data->services[0]);

	if (is_other_open_node(pass->state, home_id, from))
		return home_id;
	for (uint32_t i = 0; i < data->service_count; i++) {
		const struct project_service *r = project_service_find(pass, data->services[i]);

		if (project_service_is_with_home(pass, r) &&
		    is_other_open_node(pass->state, r->data_id, from))
			return r->data_id;
	}
	return NULL;
}

/* ---- a failover or a drain, which only a copy follows ---- */

struct gap {
	const char *text; /* NULL if nothing is left behind */
	/* what to do about it; NULL if the user has chosen to leave it behind */
	const char *way_out;
	int is_data;
};

static struct gap describe_part(struct arena *a, const struct project_part *part)
{
	const char *name = part->volume->name, *user = part->user->spec.name;
	const char *label_it = arena_printf(a,
					    "give %s the label " COPY_LABEL
					    ", or name the mount in its label " COPY_EXCLUDE_LABEL,
					    user);

	switch (part->kind) {
	case PART_EXCLUDED:
		return (struct gap){
			arena_printf(a, "the label " COPY_EXCLUDE_LABEL " omits %s", name), NULL, 1
		};
	case PART_OUTSIDE:
		return (struct gap){ arena_printf(
					     a, "%s of %s is outside the project, and has no copy",
					     name, user),
				     label_it, 1 };
	case PART_FIXED:
		return (struct gap){
			arena_printf(a, "%s of %s %s, and has no copy", name, user,
				     volume_fixed_kind(part->volume)),
			arena_printf(a, "use a plain volume or a folder, or name the mount in the "
					"label " COPY_EXCLUDE_LABEL),
			1
		};
	case PART_PLACED:
		if (part->volume->copy)
			break;
		return (struct gap){ arena_printf(
					     a, "%s has a constraint, so its volume %s has no copy",
					     user, name),
				     label_it, 1 };
	case PART_COPIED:
	case PART_IDLE:
		break;
	}
	return (struct gap){ .text = NULL };
}

/* Describes the setting that pins r to the project's home, node_id, if there is one. */
static struct gap describe_need(struct pass *pass, const struct project_service *r,
				const char *node_id)
{
	if (!r || !is_same_node(project_service_pin(pass->state, r), node_id))
		return (struct gap){ .text = NULL };
	return (struct gap){
		.text = arena_printf(pass->arena, "%s needs its host for \"%.200s\"",
				     r->service->spec.name, r->host_need->text),
		.way_out = EXPLAIN_ANY_HOST,
	};
}

static void add_gap(struct arena *a, const struct project_data *data, struct list *all,
		    struct gap gap)
{
	if (!gap.text)
		return;
	const char *text =
		arena_printf(a, "project %s fails over only in part: %s%s%s", data->names.items[0],
			     gap.text, gap.way_out ? "; " : "", gap.way_out ? gap.way_out : "");

	all->items = arena_grow(a, all->items, all->count, sizeof(struct failover_gap));
	*LIST_AT(all, struct failover_gap, all->count++) =
		(struct failover_gap){ text, gap.is_data && gap.way_out };
}

struct list move_check_list_gaps(struct pass *pass, const struct project_data *data)
{
	struct arena *a = pass->arena;
	struct list all = { 0 };

	if (!data || !data->is_copied || !data->part_count)
		return all;
	const char *home_id = find_home_id(pass, data->parts[0].user);

	if (data->is_too_large)
		add_gap(a, data, &all,
			(struct gap){ arena_printf(a, "it has more than %d volumes and folders",
						   SESSION_STORED_VOLUMES_MAX),
				      "give each service with data the label " COPY_LABEL, 1 });
	for (uint32_t i = 0; i < data->part_count; i++) {
		if (is_same_node(volume_home(data->parts[i].volume)->node_id, home_id))
			add_gap(a, data, &all, describe_part(a, &data->parts[i]));
	}
	for (uint32_t i = 0; i < data->service_count; i++)
		add_gap(a, data, &all,
			describe_need(pass, project_service_find(pass, data->services[i]),
				      home_id));
	return all;
}

const char *move_check_explain_other_data(struct pass *pass, const struct volume *v,
					  const char *node_id)
{
	const struct volume_holder *h = volume_holder(v, node_id);

	if (!h || !volume_may_be_newer(h))
		return NULL;
	return arena_printf(pass->arena, "%s has other data named %s",
			    node_query_name(pass->state, node_id), v->name);
}

/* Returns why some data cannot leave the drained node, or NULL. Skips the data of services with a
 * constraint, which drain by their own rules. */
static const char *find_staying_part(struct pass *pass, const struct project_data *data,
				     const struct live_migration *migration)
{
	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct project_part *part = &data->parts[i];
		const struct volume *v = part->volume;

		if (!is_same_node(volume_home(v)->node_id, migration->from) ||
		    project_data_is_placed(pass, part->user))
			continue;
		if (project_data_is_spared(data, part))
			return describe_part(pass->arena, part).text;
		if (volume_fixed_kind(v))
			return arena_printf(pass->arena, "%s %s", v->name, volume_fixed_kind(v));
		if (move_check_explain_other_data(pass, v, migration->to))
			return move_check_explain_other_data(pass, v, migration->to);
	}
	return NULL;
}

const char *move_check_find_drain_obstacle(struct pass *pass, const struct project_data *data,
					   const struct live_migration *migration)
{
	const char *why = find_staying_part(pass, data, migration);

	for (uint32_t i = 0; i < data->service_count && !why; i++) {
		const struct project_service *r = project_service_find(pass, data->services[i]);

		why = describe_need(pass, r, migration->from).text;
		if (why || !project_service_is_with_home(pass, r) ||
		    project_service_fits(pass, r, migration->to))
			continue;
		if (project_service_has_task_on(pass->state, r, migration->from))
			why = explain_unfit(pass, r, migration->to);
	}
	if (!why)
		return NULL;
	return arena_printf(
		pass->arena,
		"project %s keeps running, because not all of it can move to its copy: %s. Drain "
		"%s with --move-volumes, or stop the project",
		data->names.items[0], why, node_query_name(pass->state, migration->from));
}
