/* Finds the services that must run on one host ("neighbours"), and the volumes that this adds to a
 * task. Implements the neighbours part of private.h.
 *
 * Easy to get wrong: neighbours may be apart already, each with its data. Pinning a task to both
 * would stop it for good. So a task gains only the volumes on its own node, and keeps those that it
 * has. */
#include <stdlib.h>
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/project_placement/private.h"

/* ---- who runs together ---- */

/* Returns true if the service may be moved to the host of the services that it shares something
 * with. Gathering replicas that have a volume on each node would hide data. */
static bool may_join(struct pass *pass, struct project_service *r)
{
	const struct service_spec *spec = &project_service_study(pass, r)->service->spec;

	if (spec->mode.global || spec->mode.global_job || r->has_loose_data)
		return false;
	return !persistent_is_declined(spec->task_template.container_spec) &&
	       !(r->has_replicas && persistent_needs_spread(spec));
}

static void add_neighbour(struct pass *pass, struct neighbours *neighbours,
			  struct project_service *r)
{
	r->found_for = neighbours;
	neighbours->members = arena_grow(pass->arena, neighbours->members, neighbours->count,
					 sizeof(struct project_service *));
	neighbours->members[neighbours->count++] = r;
}

/* Collects the services that must run on r's host because they share the volume or path `name`
 * with r. With is_prefix, any volume or path that begins with `name` counts. */
static void add_sharers(struct pass *pass, struct neighbours *neighbours,
			const struct project_service *r, struct slice name, int is_prefix)
{
	const struct list *sharers = project_service_sharers(pass);
	const struct sharer *all = sharers->items;
	uint32_t first = 0, end = sharers->count;

	while (first < end) {
		const uint32_t middle = first + (end - first) / 2;

		if (slice_compare(all[middle].shared, name) < 0)
			first = middle + 1;
		else
			end = middle;
	}
	for (const struct sharer *s = all + first; s < all + sharers->count; s++) {
		if (s->shared.len < name.len || memcmp(s->shared.data, name.data, name.len) != 0 ||
		    (!is_prefix && s->shared.len > name.len))
			return;
		struct project_service *o = project_service_find(pass, s->service);

		if (o->found_for != neighbours &&
		    affinity_label_find_shared(&r->needs, &o->needs) && may_join(pass, o) &&
		    !o->is_one_off)
			add_neighbour(pass, neighbours, o);
	}
}

/* Adds the services that share a path within or around each of the paths that r shares. */
static void add_neighbours_of(struct pass *pass, struct neighbours *neighbours,
			      const struct project_service *r)
{
	for (uint32_t i = 0; i < r->needs.count; i++) {
		const struct affinity_need *need = LIST_AT(&r->needs, struct affinity_need, i);
		const char *name = need->shared;

		if (need->kind != AFFINITY_NEIGHBOURS)
			continue;
		add_sharers(pass, neighbours, r, slice_of(name), 1);
		for (const char *at = strchr(name, '/'); at; at = strchr(at + 1, '/'))
			add_sharers(pass, neighbours, r,
				    (struct slice){ name, at == name ? 1 : (size_t)(at - name) },
				    0);
	}
}

static int compare_members(const void *left, const void *right)
{
	const struct project_service *const *a = left, *const *b = right;

	return strcmp((*a)->service->spec.name, (*b)->service->spec.name);
}

/* The service of a `compose run` must run beside the services that it shares something with, but
 * these need not follow it. */
const struct neighbours *neighbours_find(struct pass *pass, struct project_service *r)
{
	if (r->neighbours)
		return r->neighbours;
	struct neighbours *neighbours = r->neighbours = arena_new(pass->arena, sizeof(*neighbours));

	add_neighbour(pass, neighbours, r);
	if (!affinity_label_find(&r->needs, AFFINITY_NEIGHBOURS) || !may_join(pass, r))
		return neighbours;
	for (uint32_t i = 0; i < neighbours->count; i++)
		add_neighbours_of(pass, neighbours, neighbours->members[i]);
	for (uint32_t i = 1; i < neighbours->count && !r->is_one_off; i++)
		neighbours->members[i]->neighbours = neighbours;
	/* Sort the services, so that a message names the same one, whichever of them has asked
	 * first. */
	qsort(neighbours->members, neighbours->count, sizeof(struct project_service *),
	      compare_members);
	return neighbours;
}

uint32_t neighbours_count_fitting(struct pass *pass, const struct neighbours *neighbours,
				  const char *node_id)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < neighbours->count; i++)
		count += project_service_fits(pass, neighbours->members[i], node_id) != 0;
	return count;
}

const struct affinity_need *neighbours_reason(const struct project_service *r,
					      const struct project_service *other)
{
	const struct affinity_need *direct = affinity_label_find_shared(&r->needs, &other->needs);

	for (uint32_t i = 0; i < r->neighbours->count && !direct; i++) {
		if (r->neighbours->members[i] != r)
			direct = affinity_label_find_shared(&r->needs,
							    &r->neighbours->members[i]->needs);
	}
	return direct ? direct : affinity_label_find(&r->needs, AFFINITY_NEIGHBOURS);
}

/* ---- whose home counts ---- */

/* When services of several projects must share a host, one project's home node wins. This rates the
 * claim of r's project; the highest rating wins. A service that mounts the engine's socket rates
 * highest, the oldest first, because other projects follow such a service and it must not follow
 * them. `chosen` is a service whose project's home counts as firm, or NULL. */
static int64_t rate_claim(struct pass *pass, const struct project_service *r,
			  const struct project_service *chosen)
{
	if (project_service_is_watcher(r))
		return INT64_MAX - r->service->meta.created_at;
	if (!r->is_single)
		return 0;
	return 1 + (project_home_find(pass, r)->is_firm || (chosen && chosen->first == r->first));
}

static const struct project_service *find_claimant(struct pass *pass,
						   const struct neighbours *neighbours,
						   const struct project_service *chosen)
{
	const struct project_service *best = neighbours->members[0];

	for (uint32_t i = 1; i < neighbours->count; i++) {
		const int64_t lead = rate_claim(pass, neighbours->members[i], chosen) -
				     rate_claim(pass, best, chosen);

		if (lead > 0 ||
		    (lead == 0 && project_service_precedes(neighbours->members[i], best)))
			best = neighbours->members[i];
	}
	return best;
}

const struct project_home *neighbours_home(struct pass *pass, const struct neighbours *neighbours)
{
	return project_home_find(pass, find_claimant(pass, neighbours, NULL));
}

/* ---- whose data has a copy ---- */

/* Returns true if the project or a service of one of r's volumes asks for copies of it. */
static bool asks_for_copy(struct pass *pass, const struct project_service *r)
{
	const struct project_data *data = project_data_of_service(pass, r->service);

	for (uint32_t i = 0; i < r->volumes.count; i++) {
		const char *name = LIST_AT(&r->volumes, struct mounted, i)->name;
		const struct project_part *part = project_data_part(data, name);
		const struct list users = mount_users_tasks(pass, name);

		if (part && part->kind == PART_COPIED && data->is_copied)
			return true;
		for (uint32_t k = 0; k < users.count && !project_data_is_spared(data, part); k++) {
			const struct task *t = *LIST_AT(&users, const struct task *, k);

			if (labels_get(&state_service(pass->state, t->service_id)->spec.labels,
				       COPY_LABEL))
				return true;
		}
	}
	return false;
}

static bool has_folder_within(const struct project_service *r, const struct project_service *outer)
{
	const struct mounted *own = r->volumes.items, *other = outer->volumes.items;

	for (uint32_t i = 0; i < r->volumes.count; i++) {
		const char *path = persistent_path(own[i].name);

		for (uint32_t k = 0; path && k < outer->volumes.count; k++) {
			if (*other[k].name == '/' && host_path_is_within(path, other[k].name))
				return true;
		}
	}
	return false;
}

/* Returns true if neither a constraint nor a volume that cannot move would hinder the service's
 * failover. */
static bool may_fail_over(const struct state *s, const struct project_service *r)
{
	const struct placement *p = r->service->spec.task_template.placement;

	for (uint32_t i = 0; i < r->volumes.count; i++) {
		const struct volume *v =
			state_find(s, OBJECT_VOLUME, LIST_AT(&r->volumes, struct mounted, i)->id);

		if (v && volume_fixed_kind(v))
			return false;
	}
	return !p || !p->constraints.count;
}

/* A folder's copy includes the folders inside it, so r also counts as copied if its folder lies
 * within a copied folder of another service. */
bool neighbours_is_copied(struct pass *pass, struct project_service *r)
{
	if (r->knows_copy)
		return r->is_copied;
	r->knows_copy = true;
	r->is_copied = asks_for_copy(pass, r);
	for (uint32_t i = 0; i < r->neighbours->count && may_fail_over(pass->state, r); i++) {
		const struct project_service *outer = r->neighbours->members[i];

		r->is_copied |= has_folder_within(r, outer) && asks_for_copy(pass, outer);
	}
	return r->is_copied;
}

/* ---- who leads ---- */

/* Rates r as the service whose node the others that must share its host should use. Each of
 * them must compute the same ranking, or two of them would swap their nodes endlessly. */
static uint64_t rate_lead(struct pass *pass, const struct neighbours *neighbours,
			  struct project_service *r)
{
	const char *place = project_service_place(pass->state, r);
	const int is_home = is_same_node(place, neighbours_home(pass, neighbours)->node_id);
	uint64_t rating = r->data_id && neighbours_is_copied(pass, r);

	rating = 2 * rating + (r->data_id != NULL);
	rating = 2 * rating + (project_service_pin(pass->state, r) && !r->data_id);
	return (rating << 33) + 2 * (uint64_t)neighbours_count_fitting(pass, neighbours, place) +
	       (uint64_t)is_home;
}

const struct project_service *neighbours_lead(struct pass *pass, struct project_service *r)
{
	const struct neighbours *neighbours = neighbours_find(pass, r);
	const struct project_service *best = NULL;
	uint64_t best_rating = 0;

	for (uint32_t i = 0; i < neighbours->count && neighbours->count > 1; i++) {
		struct project_service *o = neighbours->members[i];

		if (!project_service_fits(pass, r, project_service_place(pass->state, o)))
			continue;
		if (!o->lead_rating)
			o->lead_rating = 1 + rate_lead(pass, neighbours_find(pass, o), o);
		if (!best || o->lead_rating > best_rating ||
		    (o->lead_rating == best_rating && project_service_precedes(o, best))) {
			best = o;
			best_rating = o->lead_rating;
		}
	}
	return best;
}

const struct project_service *neighbours_beside(struct pass *pass, struct project_service *r)
{
	const struct project_service *lead = neighbours_lead(pass, r);

	for (uint32_t i = 0; lead == r && i < r->neighbours->count; i++) {
		const struct project_service *o = r->neighbours->members[i];

		if (o != r && is_same_node(project_service_place(pass->state, o),
					   project_service_place(pass->state, r)))
			return o;
	}
	return lead == r ? NULL : lead;
}

const struct project_service *neighbours_apart(struct pass *pass, struct project_service *r,
					       const char *node_id)
{
	const struct project_service *lead = neighbours_lead(pass, r);

	if (!lead)
		return NULL;
	if (lead != r)
		return is_same_node(project_service_place(pass->state, lead), node_id) ? NULL :
											 lead;
	/* If r is the service that the others follow, its node is that of its newest task. That may
	 * be another replica, or a replacement that is being prepared. */
	if (!is_same_node(project_service_place(pass->state, r), node_id) &&
	    neighbours_beside(pass, r))
		return neighbours_beside(pass, r);
	/* The service that the others follow must itself move if only another node fits them
	 * all. */
	for (uint32_t i = 0; i < r->neighbours->count; i++) {
		const struct project_service *o = r->neighbours->members[i];
		const char *place = project_service_place(pass->state, o);

		if (!project_service_fits(pass, o, node_id) &&
		    neighbours_count_fitting(pass, r->neighbours, place) == r->neighbours->count)
			return o;
	}
	return NULL;
}

const struct project_service *neighbours_find_objector(struct pass *pass, struct project_service *r,
						       const char *to)
{
	const struct project_service *lead = neighbours_lead(pass, r);

	if (!lead || project_service_is_fixed(pass->state, lead))
		return NULL;
	const struct neighbours *neighbours = r->neighbours;
	const int fits_here =
		neighbours_count_fitting(pass, neighbours, r->site_id) == neighbours->count;

	for (uint32_t i = 0; i < neighbours->count && fits_here; i++) {
		if (!project_service_fits(pass, neighbours->members[i], to))
			return neighbours->members[i];
	}
	const struct project_service *claimant = find_claimant(pass, neighbours, r);
	const struct project_home *home = project_home_find(pass, claimant);

	if (claimant->first == r->first || !home->gathers || is_same_node(home->node_id, to))
		return NULL;
	return claimant;
}

bool neighbours_is_held_by_other_project(struct pass *pass, const struct project_service *r,
					 const char *to)
{
	const struct project_service *lead =
		neighbours_lead(pass, project_service_find(pass, r->service));

	return lead && lead->first != r->first && !r->volumes.count &&
	       project_service_is_fixed(pass->state, lead) &&
	       !is_same_node(project_service_place(pass->state, lead), to);
}

bool neighbours_all_fit(struct pass *pass, struct project_service *r, const char *node_id)
{
	const struct neighbours *neighbours = neighbours_find(pass, r);

	return neighbours_count_fitting(pass, neighbours, node_id) == neighbours->count;
}

bool neighbours_would_follow(struct pass *pass, struct project_service *r, const char *node_id)
{
	const struct neighbours *neighbours = neighbours_find(pass, r);

	for (uint32_t i = 0; i < neighbours->count; i++) {
		const struct project_service *o = neighbours->members[i];

		if (o != r && (o->group.count || project_service_pin(pass->state, o) ||
			       mounted_data(&o->service->spec.task_template) != DATA_NONE))
			return false;
	}
	return neighbours_all_fit(pass, r, node_id);
}

/* ---- volumes ---- */

static int share_volume(const struct project_service *a, const struct project_service *b)
{
	for (uint32_t i = 0; i < a->volumes.count; i++) {
		if (mounted_find(&b->volumes, LIST_AT(&a->volumes, struct mounted, i)->name))
			return 1;
	}
	return 0;
}

struct lending {
	struct pass *pass;
	const struct project_service *borrower;
	const struct list *before;
	/* the task may be pinned to other services' volumes on this node; or NULL */
	const char *node_id;
	struct list *volumes;
	int has_node; /* the task is assigned */
};

/* Returns true if the task may become pinned to another service's volume on node_id. If that node
 * was removed, this holds only for a service that is pinned to its host, or will be once it runs:
 * the data may still arrive elsewhere, where such a service could not follow it. */
static bool may_borrow_at(const struct lending *x, const char *node_id)
{
	if (!state_node(x->pass->state, node_id))
		return x->borrower->data_id || project_service_needs_host(x->borrower);
	return project_service_fits(x->pass, x->borrower, node_id);
}

/* Returns true if the task may become pinned to v, a volume of others. An assigned task must not
 * while v is still being unpacked, because it would have to stop. */
static bool may_gain_volume(const struct lending *x, const struct volume *v)
{
	return is_same_node(volume_home(v)->node_id, x->node_id) && !(x->has_node && v->arrival);
}

/* Returns true if v is left out of its project's copy. A task that is pinned to such data could not
 * fail over with the rest. */
static bool is_spared(struct pass *pass, const struct volume *v)
{
	const struct project_data *data = project_data_of_volume(pass, v);

	return project_data_is_spared(data, project_data_part(data, v->name));
}

static void lend_volumes(const struct lending *x, const struct project_service *owner,
			 int is_followed)
{
	for (uint32_t i = 0; i < owner->volumes.count; i++) {
		const struct mounted *m = LIST_AT(&owner->volumes, struct mounted, i);
		const struct volume *v = state_find(x->pass->state, OBJECT_VOLUME, m->id);
		const struct volume_holder *home = volume_home(v);
		struct mount lent = *m->mount;

		if (!home || group_has_volume(x->volumes, m->name) || is_spared(x->pass, v) ||
		    !may_borrow_at(x, home->node_id) ||
		    !(may_gain_volume(x, v) || group_has_volume(x->before, m->name)))
			continue;
		lent.source = m->name;
		if (is_followed)
			lent.type = MOUNTED_FOLLOWED;
		x->volumes->items = arena_grow(x->pass->arena, x->volumes->items, x->volumes->count,
					       sizeof(lent));
		*LIST_AT(x->volumes, struct mount, x->volumes->count++) = lent;
	}
}

/* Returns the node whose volumes, although mounted only by other services, the task may become
 * pinned to; or NULL. */
static const char *find_lending_node(struct pass *pass, struct project_service *r,
				     const struct task *t, const struct list *of_group)
{
	const struct project_service *lead = neighbours_lead(pass, r);
	struct task bare = *t;

	bare.group_volumes = *of_group;
	const struct list own = pinned_volumes(pass->arena, pass->state, &bare);

	if (t->status.state >= TASK_ASSIGNED)
		return t->node_id;
	if (project_service_locate(pass->state, &own, 0))
		return project_service_locate(pass->state, &own, 0);
	if (project_service_is_fixed(pass->state, r))
		return project_service_place(pass->state, r);
	return lead ? lead->data_id : NULL;
}

/* Returns true if the two services' volumes should be copied separately. To copy them together, one
 * node would have to fit both services, and a constraint may leave none. */
static bool keep_own_copies(struct pass *pass, struct project_service *a, struct project_service *b)
{
	if (!neighbours_is_copied(pass, a) || !neighbours_is_copied(pass, b))
		return false;
	return (project_data_is_placed(pass, a->service) ||
		project_data_is_placed(pass, b->service)) &&
	       !has_folder_within(a, b) && !has_folder_within(b, a);
}

/* Pins the task to the volumes of the services that must share a host with r: of those whose data
 * has a failover copy or, if is_copied is false, of those without one. */
static void borrow_volumes(const struct lending *x, struct project_service *r, bool is_copied)
{
	const bool may_stay = project_service_needs_host(r) && !r->volumes.count;
	const bool only_follows = is_copied && !neighbours_is_copied(x->pass, r);

	for (uint32_t i = 0; i < r->neighbours->count; i++) {
		struct project_service *o = r->neighbours->members[i];

		if (o != r && o->volumes.count && neighbours_is_copied(x->pass, o) == is_copied &&
		    !share_volume(r, o) && !keep_own_copies(x->pass, r, o))
			lend_volumes(x, o, only_follows || may_stay);
	}
}

/* Returns true if s may have to share a host with another service. This quick check does not
 * analyse the project. s may be NULL. */
static bool may_have_neighbours(struct pass *pass, const struct service *s)
{
	const struct list needs = s ? affinity_label_read(pass->arena, &s->spec) : (struct list){};

	return affinity_label_find(&needs, AFFINITY_NEIGHBOURS) != NULL;
}

void neighbours_add_volumes(struct pass *pass, const struct task *t, const struct list *before,
			    struct list *volumes)
{
	const struct service *s = state_service(pass->state, t->service_id);
	struct project_service *r =
		may_have_neighbours(pass, s) ? project_service_find(pass, s) : NULL;

	if (!r || !t->slot || r->is_one_off || neighbours_find(pass, r)->count == 1)
		return;
	const struct lending x = { pass,    r,
				   before,  find_lending_node(pass, r, t, volumes),
				   volumes, t->status.state >= TASK_ASSIGNED };
	const uint32_t count = volumes->count;

	/* Volumes with a failover copy are added first: a task must not wait for a service whose
	 * data cannot follow a failover. */
	borrow_volumes(&x, r, true);
	if (volumes->count == count && !neighbours_is_copied(pass, r))
		borrow_volumes(&x, r, false);
}
