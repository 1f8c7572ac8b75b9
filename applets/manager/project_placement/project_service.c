/* Lists the services with an affinity label, and finds where each one is. Implements the
 * project_service part of private.h.
 *
 * A pass lists a project when it is first asked about it. */
#include <stdlib.h>
#include "applets/manager/placement/requirements.h"
#include "applets/manager/project_placement/private.h"
#include "applets/manager/mounts/folder_origin.h"
#include "applets/manager/mounts/holder.h"
#include "applets/lib/model/condition.h"

static int compare_services(const struct service *a, const struct service *b)
{
	const int order = strcmp(stacks_name_of(a), stacks_name_of(b));

	return order ? order : strcmp(a->spec.name, b->spec.name);
}

bool project_service_precedes(const struct project_service *a, const struct project_service *b)
{
	return a->first == b->first ? a < b : strcmp(a->project, b->project) < 0;
}

static bool has_needs(const struct service *s)
{
	return s && affinity_label_is_set(&s->spec) && s->spec.task_template.container_spec;
}

bool project_service_is_watcher(const struct project_service *r)
{
	const struct service_spec *spec = &r->service->spec;

	return affinity_label_find(&r->needs, AFFINITY_ENGINE) && spec->mode.replicated &&
	       group_replicas(r->service) == 1 &&
	       !labels_get(&spec->task_template.container_spec->labels, ONE_OFF_LABEL);
}

struct project_services *project_service_of_pass(struct pass *pass)
{
	if (!pass->project_services)
		pass->project_services = arena_new(pass->arena, sizeof(*pass->project_services));
	return pass->project_services;
}

/* ---- one project ---- */

static int compare_names(const void *left, const void *right)
{
	const struct service *const *a = left, *const *b = right;

	return strcmp((*a)->spec.name, (*b)->spec.name);
}

static struct project_service *list_project(struct pass *pass, const char *project)
{
	const struct service **services = NULL;
	struct stacks_cursor it;
	uint32_t count = 0;

	for (const struct service *s = stacks_first(&pass->state->stacks, project, &it); s;
	     s = stacks_next(&it)) {
		if (!has_needs(s))
			continue;
		services = arena_grow(pass->arena, services, count, sizeof(void *));
		services[count++] = s;
	}
	if (!count)
		return NULL;
	const struct project_record *record = state_project(pass->state, project);
	struct project_service *all = arena_array(pass->arena, count, sizeof(*all));
	/* `project` may not outlive the result, so borrow the name from the service */
	const char *name = stacks_name_of(services[0]);

	qsort(services, count, sizeof(void *), compare_names);
	for (uint32_t i = 0; i < count; i++)
		all[i] = (struct project_service){ .service = services[i],
						   .project = name,
						   .move = record ? record->move : NULL,
						   .needs = affinity_label_read(pass->arena,
										&services[i]->spec),
						   .first = all,
						   .end = all + count };
	return all;
}

struct project_service *project_service_first(struct pass *pass, const char *project)
{
	struct project_services *x = project_service_of_pass(pass);
	uint32_t first = 0, end = x->count;

	while (first < end) {
		const uint32_t middle = first + (end - first) / 2;
		const int order = strcmp(x->projects[middle]->project, project);

		if (order == 0)
			return x->projects[middle];
		if (order < 0)
			first = middle + 1;
		else
			end = middle;
	}
	struct project_service *r = list_project(pass, project);

	if (!r)
		return NULL;
	x->projects = arena_grow(pass->arena, x->projects, x->count, sizeof(void *));
	memmove(x->projects + first + 1, x->projects + first, (x->count - first) * sizeof(void *));
	x->projects[first] = r;
	x->count++;
	return r;
}

struct project_service *project_service_next_project(struct pass *pass,
						     const struct project_service *r)
{
	const struct stacks *stacks = &pass->state->stacks;

	for (const char *name = stacks_after(stacks, r ? r->project : NULL); name;
	     name = stacks_after(stacks, name)) {
		struct project_service *first = project_service_first(pass, name);

		if (first)
			return first;
	}
	return NULL;
}

static int compare_to_service(const void *name, const void *r)
{
	return strcmp(name, ((const struct project_service *)r)->service->spec.name);
}

static struct project_service *find_unstudied(struct pass *pass, const struct service *s)
{
	struct project_service *all =
		has_needs(s) ? project_service_first(pass, stacks_name_of(s)) : NULL;

	if (!all)
		return NULL;
	return bsearch(s->spec.name, all, (size_t)(all->end - all), sizeof(*all),
		       compare_to_service);
}

struct project_service *project_service_find(struct pass *pass, const struct service *s)
{
	struct project_service *r = find_unstudied(pass, s);

	return r ? project_service_study(pass, r) : NULL;
}

/* ---- those that concern other projects ---- */

static int compare_sharers(const void *left, const void *right)
{
	const struct sharer *a = left, *b = right;
	const int order = slice_compare(a->shared, b->shared);

	return order ? order : compare_services(a->service, b->service);
}

static void add_shared_names(struct arena *a, const struct service *s, struct list *all)
{
	const struct list needs = affinity_label_read(a, &s->spec);

	for (uint32_t i = 0; i < needs.count && has_needs(s); i++) {
		const struct affinity_need *need = LIST_AT(&needs, struct affinity_need, i);

		if (need->kind != AFFINITY_NEIGHBOURS)
			continue;
		all->items = arena_grow(a, all->items, all->count, sizeof(struct sharer));
		*LIST_AT(all, struct sharer, all->count++) =
			(struct sharer){ slice_of(need->shared), s };
	}
}

const struct list *project_service_sharers(struct pass *pass)
{
	if (project_service_of_pass(pass)->sharers)
		return pass->project_services->sharers;
	struct list *all = pass->project_services->sharers = arena_new(pass->arena, sizeof(*all));

	for (struct map_entry *e = map_first(&pass->state->stacks.sharers); e; e = map_next(e))
		add_shared_names(pass->arena, e->value, all);
	if (all->count)
		qsort(all->items, all->count, sizeof(struct sharer), compare_sharers);
	return all;
}

static int compare_watchers(const void *left, const void *right)
{
	const struct project_service *const *a = left, *const *b = right;

	return compare_services((*a)->service, (*b)->service);
}

const struct list *project_service_watchers(struct pass *pass)
{
	if (project_service_of_pass(pass)->watchers)
		return pass->project_services->watchers;
	struct list *all = pass->project_services->watchers = arena_new(pass->arena, sizeof(*all));

	for (struct map_entry *e = map_first(&pass->state->stacks.watchers); e; e = map_next(e)) {
		struct project_service *r = find_unstudied(pass, e->value);

		if (!r || !project_service_is_watcher(r))
			continue;
		all->items = arena_grow(pass->arena, all->items, all->count, sizeof(void *));
		*LIST_AT(all, struct project_service *, all->count++) = r;
	}
	if (all->count)
		qsort(all->items, all->count, sizeof(void *), compare_watchers);
	return all;
}

/* ---- one service ---- */

static bool has_constraints(const struct service_spec *spec)
{
	return spec->task_template.placement && spec->task_template.placement->constraints.count;
}

static void study_spec(struct project_service *r)
{
	const struct service_spec *spec = &r->service->spec;
	const struct placement *p = spec->task_template.placement;

	if (spec->mode.global || spec->mode.global_job)
		return;
	r->is_one_off = settings_of_container(spec->task_template.container_spec).is_one_off;
	r->has_replicas = group_replicas(r->service) > 1 || settings_of_service(spec).autoscale.max;
	r->is_single = !r->has_replicas && !has_constraints(spec) &&
		       !(p && (p->preferences.count || p->max_replicas));
	r->host_need = affinity_label_find(&r->needs, AFFINITY_NETWORK);
	if (!r->host_need && !r->has_replicas)
		r->host_need = affinity_label_find(&r->needs, AFFINITY_HOST);
}

/* Adds the volumes of s, which is r's own service or another member of its group. */
static void study_volumes(struct pass *pass, struct project_service *r, const struct service *s)
{
	const struct list all = mounted_by_slot(pass->arena, s, 1);
	const int slots_spread =
		r->has_replicas && !persistent_has_folders(s->spec.task_template.container_spec);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);
		const struct volume *v = state_find(pass->state, OBJECT_VOLUME, m->id);

		if (!mounted_is_pinned(pass->state, &s->spec, m)) {
			r->has_loose_data |= !volume_is_shared(v);
			continue;
		}
		if ((m->is_of_slot && slots_spread) || mounted_find(&r->volumes, m->name))
			continue;
		r->volumes.items =
			arena_grow(pass->arena, r->volumes.items, r->volumes.count, sizeof(*m));
		*LIST_AT(&r->volumes, struct mounted, r->volumes.count++) = *m;
		/* a folder without a home: ask where it would get one */
		if (!r->data_id && persistent_path(m->name))
			r->data_id = folder_origin_first_home(
				pass, s, v ? v : &(struct volume){ .name = m->name });
	}
}

/* Returns true if the task shows which host its service depends on. A task that began before its
 * service had host-dependent settings has neither needed_host nor follows_home; then the task's own
 * node is that host. */
static bool tells_of_host(const struct task *t)
{
	if (t->replaces && (task_is_dead(t) || t->desired_state != TASK_READY))
		return false;
	return t->needed_host || t->follows_home ||
	       (t->node_id && !t->replaces && (pinned_has_started(t) || task_occupies_node(t)));
}

static bool is_wanted_task(const struct task *t)
{
	return task_is_active(t) || (t->replaces && t->desired_state == TASK_READY);
}

/* Returns true if t shows the needed host better than `other`. Usually the newest task does, but a
 * failed replacement leaves the old task running. */
static bool knows_host_better(const struct task *t, const struct task *other)
{
	if (other && is_wanted_task(t) != is_wanted_task(other))
		return is_wanted_task(t);
	return condition_is_newer(t, other);
}

/* Returns true if the task keeps its container while its service gains a host-dependent setting for
 * all replicas. The task's node is then the host that all replicas need, because new replicas may
 * be placed before the task's needed_host is set. */
static bool draws_replicas(const struct project_service *r, const struct task *t)
{
	struct task_spec wanted = r->service->spec.task_template;

	wanted.placement = t->spec.placement;
	return r->has_replicas && task_is_active(t) &&
	       model_equal(&task_spec_table, &wanted, &t->spec);
}

/* Returns true for a replacement that was meant for the target of a move that has failed. */
static bool is_of_failed_move(const struct project_move *move, const struct task *t)
{
	if (!move || move->state != PROJECT_NOT_MOVED || t->meta.created_at > move->at)
		return false;
	if (!t->replaces && t->node_id && t->running_at)
		return false;
	return is_same_node(t->node_id, move->to) || is_same_node(t->needed_host, move->to);
}

/* After an operator's move, makes the target the needed host, even for a stopped service. `told` is
 * the task that showed the needed host, or NULL. */
static void follow_move(struct pass *pass, struct project_service *r, const struct task *told,
			const char *to, int64_t at)
{
	if (!r->needed_id || (told && told->meta.created_at >= at))
		return;
	if (project_service_fits(pass, r, to) && !project_data_is_placed(pass, r->service))
		r->needed_id = to;
}

static void study_tasks(struct pass *pass, struct project_service *r)
{
	const struct task *told = NULL, *placed = NULL;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(pass->state, r->service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		r->has_group_volumes |= t->group_volumes.count > 0;
		r->was_placed |= t->node_id != NULL;
		if (is_of_failed_move(r->move, t))
			continue;
		if (t->desired_state != TASK_REMOVE && tells_of_host(t) &&
		    knows_host_better(t, told))
			told = t;
		if (is_wanted_task(t) && task_occupies_node(t) && condition_is_newer(t, placed) &&
		    node_fitness(pass, t->node_id) == NODE_FITS)
			placed = t;
	}
	if (r->host_need || affinity_label_find(&r->needs, AFFINITY_HOST))
		r->needed_id = told ? told->needed_host : r->service->needed_host;
	if (told && r->host_need && !told->needed_host &&
	    (!told->follows_home || draws_replicas(r, told)))
		r->needed_id = told->node_id;
	if (r->move && r->move->earlier_to)
		follow_move(pass, r, told, r->move->earlier_to, r->move->earlier_at);
	if (r->move && r->move->state != PROJECT_NOT_MOVED)
		follow_move(pass, r, told, r->move->to, r->move->at);
	r->site_id = placed ? placed->node_id : NULL;
}

struct project_service *project_service_study(struct pass *pass, struct project_service *r)
{
	if (r->is_studied)
		return r;
	r->is_studied = 1;
	r->group = group_find(pass->arena, pass->state, r->service);
	study_spec(r);
	study_volumes(pass, r, r->service);
	for (uint32_t i = 1; i < r->group.count; i++)
		study_volumes(pass, r, r->group.members[i].service);
	if (project_service_locate(pass->state, &r->volumes, 0))
		r->data_id = project_service_locate(pass->state, &r->volumes, 0);
	study_tasks(pass, r);
	return r;
}

static const struct service *sketch_service(struct pass *pass, const struct service_spec *spec)
{
	const struct task_spec *task = &spec->task_template;
	struct container_spec *container = arena_new(pass->arena, sizeof(*container));
	struct service *s = arena_new(pass->arena, sizeof(*s));

	if (task->container_spec)
		container->labels = task->container_spec->labels;
	s->meta = (struct meta){ .id = "", .created_at = pass->wall_ns };
	s->spec = (struct service_spec){ .name = spec->name ? spec->name : "",
					 .labels = spec->labels,
					 .mode = spec->mode,
					 .task_template = { .container_spec = container,
							    .resources = task->resources,
							    .placement = task->placement,
							    .networks = task->networks } };
	return s;
}

struct project_service *project_service_sketch(struct pass *pass, const char *project,
					       const struct list *specs)
{
	const struct project_record *record = state_project(pass->state, project);
	struct project_service *all = arena_array(pass->arena, specs->count, sizeof(*all));

	for (uint32_t i = 0; i < specs->count; i++) {
		const struct service_spec *spec = LIST_AT(specs, struct service_spec, i);
		const struct container_spec *container = spec->task_template.container_spec;

		all[i] = (struct project_service){
			.service = sketch_service(pass, spec),
			.project = project,
			.move = record ? record->move : NULL,
			.needs = affinity_label_read(pass->arena, spec),
			.first = all,
			.end = all + specs->count,
			.is_studied = 1,
			.has_new_data = container && container->mounts.count,
		};
		study_spec(&all[i]);
		/* Replicas that share a path of the host will stay on that host, so treat the path
		 * as a host-dependent setting. */
		if (!all[i].host_need && all[i].has_new_data && !persistent_needs_spread(spec))
			all[i].host_need = affinity_label_find(&all[i].needs, AFFINITY_HOST);
	}
	return all;
}

const char *project_service_locate(const struct state *s, const struct list *volumes, int followed)
{
	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct mounted *m = LIST_AT(volumes, struct mounted, i);
		const struct volume *v = state_find(s, OBJECT_VOLUME, m->id);
		bool is_undecided = false;
		const struct volume_holder *h =
			volume_home(v) ? volume_home(v) : holder_choose(s, v, NULL, &is_undecided);

		if (h && m->is_followed == followed)
			return h->node_id;
	}
	return NULL;
}

const struct volume *project_service_first_volume(const struct state *s,
						  const struct project_service *r)
{
	return r->volumes.count ?
		       state_find(s, OBJECT_VOLUME, LIST_AT(&r->volumes, struct mounted, 0)->id) :
		       NULL;
}

const char *project_service_quote_volume(struct arena *a, const struct project_service *r)
{
	const struct mounted *m = r->volumes.items;
	const char *source = persistent_path(m->name) ? persistent_path(m->name) : m->name;

	return arena_printf(a, "\"volumes: %s%s%s\"", source, m->mount->target ? ":" : "",
			    m->mount->target ? m->mount->target : "");
}

bool project_service_has_task_on(const struct state *s, const struct project_service *r,
				 const char *node_id)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(s, r->service->meta.id, &it);

	while (t && !(task_is_active(t) && is_same_node(t->node_id, node_id)))
		t = state_tasks_next(&it);
	return t != NULL;
}

bool project_service_needs_host(const struct project_service *r)
{
	return r->host_need && !has_constraints(&r->service->spec);
}

bool project_service_is_lifted(const struct state *s, const char *node_id)
{
	const struct node *n = state_node(s, node_id);

	return !n || (n->lifts_needs && n->spec.availability == AVAILABILITY_DRAIN);
}

bool project_service_may_be_pinned(const struct state *s, const struct project_service *r)
{
	return !has_constraints(&r->service->spec) && !r->volumes.count &&
	       !project_service_is_lifted(s, r->needed_id);
}

const char *project_service_pin(const struct state *s, const struct project_service *r)
{
	return r->host_need && project_service_may_be_pinned(s, r) ? r->needed_id : NULL;
}

static bool fits_service(struct pass *pass, const struct service *s, const struct node *n)
{
	const struct task_spec *spec = &s->spec.task_template;
	const struct requirements needs = requirements_read(pass->arena, spec);

	return node_query_fits(pass->state, spec, n) && platforms_match(&needs.platform, n) &&
	       !requirements_missing(&needs, n) &&
	       !requirements_missing_network(pass->arena, pass->state, spec, n);
}

bool project_service_fits(struct pass *pass, const struct project_service *r, const char *node_id)
{
	const struct node *n = state_node(pass->state, node_id);
	bool fits = n && fits_service(pass, r->service, n);

	for (uint32_t i = 1; i < r->group.count && fits; i++)
		fits = fits_service(pass, r->group.members[i].service, n);
	return fits;
}

const char *project_service_place(const struct state *s, const struct project_service *r)
{
	if (r->data_id)
		return r->data_id;
	return project_service_pin(s, r) ? project_service_pin(s, r) : r->site_id;
}

bool project_service_is_fixed(const struct state *s, const struct project_service *r)
{
	return r->data_id || project_service_pin(s, r);
}

bool project_service_is_with_home(struct pass *pass, const struct project_service *r)
{
	if (!r || r->is_one_off || project_data_is_placed(pass, r->service))
		return false;
	if (r->volumes.count || r->is_single)
		return true;
	return project_service_needs_host(r) && !r->has_loose_data;
}

struct project_service *project_service_of_task(struct pass *pass, const struct task *t)
{
	return t->slot ? project_service_find(pass, state_service(pass->state, t->service_id)) :
			 NULL;
}
