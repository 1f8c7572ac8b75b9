/* Implements sharing.h. Sharing is transitive: a service with two volumes joins the users of both.
 * The state may still have the old version of the service being checked, so that version is
 * skipped. */
#include "applets/manager/api/volumes/sharing.h"
#include <string.h>
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/orchestrate/replace.h"
#include "applets/manager/pass/sole_writer.h"
#include "applets/manager/placement/constraint.h"
#include "applets/manager/state/group.h"
#include "applets/manager/mounts/nested.h"
#include "applets/manager/state/database_mount.h"
#include "applets/manager/mounts/project_data.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/placement/node_query.h"
#include "applets/lib/engine/writable.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/settings.h"

enum {
	/* These limit the work for one request. A conflict beyond them shows in a task's status. */
	SHARERS_MAX = 64,
	SLOTS_CHECKED = 16,
	WARNINGS_MAX = 32,
};

/* The services that must run on one node. */
struct sharers {
	const struct service *services[SHARERS_MAX];
	const char *through[SHARERS_MAX]; /* the volume by which each was found, or NULL */
	uint32_t count;
	struct strings volumes;
};

static uint64_t count_slots(const struct service *s)
{
	const struct replicated_mode *r = s->spec.mode.replicated;

	if (mounted_data(&s->spec.task_template) != DATA_OF_SLOT || !r || !r->replicas)
		return 1;
	return *r->replicas ? *r->replicas : 1;
}

static void add_sharer(struct arena *a, const struct state *state, struct sharers *all,
		       const struct volume_user *u, const char *through)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(all->services[i]->meta.id, u->service->meta.id) == 0)
			return;
	}
	if (all->count == SHARERS_MAX)
		return;
	const struct list mounts = mounted_by_slot(a, u->service, u->slot ? u->slot : 1);

	all->through[all->count] = through;
	all->services[all->count++] = u->service;
	for (uint32_t i = 0; i < mounts.count && all->volumes.count < SHARERS_MAX; i++) {
		const struct mounted *m = LIST_AT(&mounts, struct mounted, i);

		if (mounted_is_pinned(state, &u->service->spec, m) &&
		    !strings_have(&all->volumes, m->name))
			all->volumes = strings_with(a, &all->volumes, m->name);
	}
}

static void find_sharers(struct arena *a, const struct state *state, const struct service *s,
			 uint64_t slot, struct sharers *all)
{
	const struct group group = group_find(a, state, s);

	add_sharer(a, state, all, &(struct volume_user){ .service = s, .slot = slot }, NULL);
	for (uint32_t i = 1; i < group.count && !s->spec.mode.global && !s->spec.mode.global_job;
	     i++) {
		const struct volume_user u = { .service = group.members[i].service, .slot = slot };

		if (group_replicas(u.service) && group_replicas(s))
			add_sharer(a, state, all, &u, NULL);
	}
	for (uint32_t i = 0; i < all->volumes.count; i++) {
		const char *name = all->volumes.items[i];
		const struct list users = volume_use_users(a, state, name);

		for (uint32_t k = 0; k < users.count; k++) {
			const struct volume_user *u = LIST_AT(&users, struct volume_user, k);

			if (u->is_pinned)
				add_sharer(a, state, all, u, name);
		}
	}
}

/* Returns true if some node meets the constraints of all->services[first] to all->services[end -
 * 1]. */
static bool has_common_node(const struct state *state, const struct sharers *all, uint32_t first,
			    uint32_t end)
{
	for (struct map_entry *e = state_first(state, OBJECT_NODE); e; e = map_next(e)) {
		uint32_t i = first;

		while (i < end && node_query_fits(state, &all->services[i]->spec.task_template,
						  state_entry(e)))
			i++;
		if (i == end)
			return true;
	}
	return false;
}

static bool is_in_conflict(const struct state *state, const struct sharers *all)
{
	bool can_each_run = true;

	if (all->count < 2 || has_common_node(state, all, 0, all->count))
		return false;
	for (uint32_t i = 0; i < all->count; i++) {
		for (uint32_t k = 0; k < i; k++) {
			if (constraint_excludes(all->services[i]->spec.task_template.placement,
						all->services[k]->spec.task_template.placement))
				return true;
		}
		can_each_run &= has_common_node(state, all, i, i + 1);
	}
	return can_each_run;
}

/* Returns "db (node.role==manager) and app (node.hostname==h2)". */
static const char *name_sharers(struct arena *a, const struct sharers *all)
{
	const char *text = "";

	for (uint32_t i = 0; i < all->count; i++) {
		const struct placement *p = all->services[i]->spec.task_template.placement;

		text = arena_printf(a, "%s%s%s", text,
				    !i		       ? "" :
				    i + 1 < all->count ? ", " :
							 " and ",
				    all->services[i]->spec.name);
		for (uint32_t k = 0; p && k < p->constraints.count && strlen(text) < ERRMSG_MAX;
		     k++)
			text = arena_printf(a, "%s%s%s%s", text, k ? ", " : " (",
					    p->constraints.items[k],
					    k + 1 < p->constraints.count ? "" : ")");
	}
	return text;
}

/* `all` are services that must run on one node. If some node fits them all, adds to `settled` each
 * service that needs no check of its own, because that check would find no service beyond `all`. */
static void note_settled(struct arena *a, const struct state *state, const struct sharers *all,
			 struct strings *settled)
{
	if (!settled || !has_common_node(state, all, 0, all->count))
		return;
	for (uint32_t i = 1; i < all->count; i++) {
		const struct service *o = all->services[i];

		if (mounted_data(&o->spec.task_template) == DATA_OF_NODE &&
		    !group_find(a, state, o).count && !strings_have(settled, o->meta.id))
			*settled = strings_with(a, settled, o->meta.id);
	}
}

/* Returns an error text if no node meets the constraints of s and of all services that must run on
 * its node; else NULL. settled: collects the services that need no further check; may be NULL. */
static const char *find_conflict(struct arena *a, const struct state *state,
				 const struct service *s, struct strings *settled)
{
	for (uint64_t slot = 1; slot <= count_slots(s) && slot <= SLOTS_CHECKED; slot++) {
		struct sharers all = { .count = 0 };

		find_sharers(a, state, s, slot, &all);
		note_settled(a, state, &all, settled);
		if (!is_in_conflict(state, &all))
			continue;
		if (!all.through[1])
			return arena_printf(a,
					    "services %.300s run together, but no node meets all "
					    "their constraints: change these",
					    name_sharers(a, &all));
		return arena_printf(a,
				    "services %.300s share the volume %s, so they must run on "
				    "one node, but no node meets all their constraints: "
				    "change these, or give each service its own volume",
				    name_sharers(a, &all), all.through[1]);
	}
	return NULL;
}

const char *sharing_stale_folder(struct arena *a, const struct state *state,
				 const struct service *stored, const struct service_spec *spec)
{
	const struct labels all = persistent_folders(a, spec->task_template.container_spec);
	const struct labels had =
		stored ? persistent_folders(a, stored->spec.task_template.container_spec) :
			 (struct labels){ 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct label *f = &all.items[i];
		const struct volume *v = state_volume(state, f->key);
		const struct volume *newer =
			labels_get(&had, f->key) ? NULL : nested_newer(state, v);

		if (newer)
			return arena_printf(
				a,
				"%s would get old files in %s, because newer ones are on %s: "
				"first run 'swarmbox volume move %s %s'",
				spec->name, v->name, holder_hostname(state, volume_home(newer)),
				volume_argument(a, newer->name),
				holder_hostname(state, volume_home(v)));
	}
	return NULL;
}

static bool has_running_task(const struct state *state, const struct service *s)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(state, s->meta.id, &it);

	while (t && (!task_is_active(t) || in_place_is_at_rest(t)))
		t = state_tasks_next(&it);
	return t != NULL;
}

static struct strings constraints_of(const struct service *s)
{
	const struct placement *p = s->spec.task_template.placement;

	return p ? p->constraints : (struct strings){ 0 };
}

/* Returns true if both services run the same database program on the same files. If their
 * environment variables, subpath or placement differ, each server may have its own files, so the
 * result is false. */
static bool is_same_database(struct arena *a, const struct service *s, const struct service *other)
{
	const struct task_spec *ours = &s->spec.task_template, *theirs = &other->spec.task_template;
	const struct mount *one = database_mount_find(&s->spec);
	const struct mount *two = database_mount_find(&other->spec);
	const struct strings places = constraints_of(s), other_places = constraints_of(other);

	if (!two || strcmp(one->source, two->source) != 0 || strstr(one->source, "{{"))
		return false;
	if (one->volume_options && one->volume_options->subpath)
		return false;
	return strings_equal(&places, &other_places) &&
	       strings_equal(&ours->container_spec->env, &theirs->container_spec->env) &&
	       writable_is_same_program(a, ours, theirs);
}

/* Returns what to do if the services are of two stacks, or else NULL. The other stack may be the
 * production of which this one is a copy, so the advice names no command that removes it. */
static const char *advise_other_stack(struct arena *a, const struct service *s,
				      const struct service *other)
{
	const char *ours = labels_get(&s->spec.labels, VOLUME_STACK_LABEL);
	const char *theirs = labels_get(&other->spec.labels, VOLUME_STACK_LABEL);

	if (!ours || !theirs || strcmp(ours, theirs) == 0)
		return NULL;
	return arena_printf(a,
			    "give %s its own data, for example with a separate checkout, unless it "
			    "replaces %s",
			    ours, theirs);
}

/* Returns an error if s seems to be a second server on a running database's files. swarmbox's own
 * deploys refuse any rename that leaves two writers. Docker's client creates its services one by
 * one, so here a rename looks like two workers that share a volume, except for a database. */
static const char *find_second_server(struct sharing *sh, const struct service *s)
{
	if (!database_mount_find(&s->spec) || s->spec.mode.replicated_job ||
	    s->spec.mode.global_job)
		return NULL;
	if (settings_of_container(s->spec.task_template.container_spec).is_one_off)
		return NULL;
	for (struct map_entry *e = state_first(sh->after, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *other = state_entry(e);

		if (!is_same_database(sh->arena, s, other) || !has_running_task(sh->before, other))
			continue;
		const char *advice = advise_other_stack(sh->arena, s, other);

		if (advice)
			advice = arena_printf(sh->arena,
					      "%s, which you must then remove "
					      "first",
					      advice);
		else
			advice = arena_printf(sh->arena, "first run 'swarmbox service rm %s'",
					      other->spec.name);
		return arena_printf(
			sh->arena,
			"service %s seems to be %s under a new name, and two servers would "
			"damage the database in %s: %s",
			s->spec.name, other->spec.name,
			writable_describe(sh->arena, database_mount_find(&s->spec)->source),
			advice);
	}
	return NULL;
}

/* Adds the names of the volumes and folders that a copy of the service would have to contain. */
static void add_pinned_names(struct arena *a, const struct state *state, const struct service *s,
			     struct map *names)
{
	const struct list mounts = mounted_by_slot(a, s, 1);

	for (uint32_t i = 0; i < mounts.count; i++) {
		const struct mounted *m = LIST_AT(&mounts, struct mounted, i);

		if (mounted_is_pinned(state, &s->spec, m))
			map_set(names, slice_of(m->name), nullptr);
	}
}

static const char *find_compose_project(const struct service *s)
{
	return labels_get(&s->spec.labels, PERSISTENT_COMPOSE_LABEL) ? stacks_name_of(s) : nullptr;
}

/* Returns the number of volumes and folders that will be copied together with those of s: all of
 * its project's, or else its own. Returns 0 if no label asks for a copy. */
static size_t count_copied_volumes(struct arena *a, const struct state *state,
				   const struct service *s)
{
	const char *project = find_compose_project(s);
	bool is_copied = labels_get(&s->spec.labels, COPY_LABEL) != nullptr;
	struct stacks_cursor it;
	struct map names = {};

	if (!is_copied && mounted_data(&s->spec.task_template) == DATA_NONE)
		return 0;
	for (const struct service *o = stacks_first(&state->stacks, project, &it); o && !is_copied;
	     o = stacks_next(&it))
		is_copied = !slice_is(slice_of(s->meta.id), o->meta.id) &&
			    labels_get(&o->spec.labels, COPY_LABEL);
	if (!is_copied)
		return 0;
	add_pinned_names(a, state, s, &names);
	for (const struct service *o = stacks_first(&state->stacks, project, &it); o;
	     o = stacks_next(&it)) {
		if (!slice_is(slice_of(s->meta.id), o->meta.id))
			add_pinned_names(a, state, o, &names);
	}
	const size_t count = names.count;

	map_done(&names);
	return count;
}

/* Returns an error text if the request makes a copy include too many volumes, or else nullptr. A
 * project that already exceeded the limit can still be updated, and `health` warns of it. */
static const char *find_oversized_copy(struct sharing *sh, const struct service *s)
{
	const struct service *old = state_service(sh->before, s->meta.id);
	const char *project = find_compose_project(s);
	struct arena scratch;

	if (project && slice_is(slice_of(sh->counted), project))
		return nullptr;
	arena_init(&scratch);
	const size_t count = count_copied_volumes(&scratch, sh->after, s);
	const bool is_refused = count > SESSION_STORED_VOLUMES_MAX &&
				!(old && count_copied_volumes(&scratch, sh->before, old) >= count);

	arena_done(&scratch);
	if (count && count <= SESSION_STORED_VOLUMES_MAX)
		sh->counted = project;
	if (!is_refused)
		return nullptr;
	return arena_printf(sh->arena,
			    "%s would be copied with %zu volumes and folders, and a copy holds at "
			    "most %d: use fewer, or remove the label " COPY_LABEL,
			    s->spec.name, count, SESSION_STORED_VOLUMES_MAX);
}

const char *sharing_conflict(struct sharing *sh, const struct service *s)
{
	const struct service *old = state_service(sh->before, s->meta.id);
	const char *conflict = old ? NULL : find_second_server(sh, s);

	if (!conflict)
		conflict = find_oversized_copy(sh, s);
	if (conflict)
		return conflict;
	if ((mounted_data(&s->spec.task_template) == DATA_NONE || mounted_may_leave(sh->after)) &&
	    !group_find(sh->arena, sh->after, s).count)
		return NULL;
	if (strings_have(&sh->settled, s->meta.id))
		return NULL;
	conflict = find_conflict(sh->arena, sh->after, s, &sh->settled);
	return conflict && old && find_conflict(sh->arena, sh->before, old, NULL) ? NULL : conflict;
}

/* ---- warnings ---- */

static bool has_several_replicas(const struct service *s)
{
	const struct replicated_mode *r = s ? s->spec.mode.replicated : NULL;

	return r && r->replicas && *r->replicas > 1;
}

static const char *warn_of_replicas(struct sharing *sh, const struct service *s,
				    const struct mounted *m)
{
	const struct service *old = state_service(sh->before, s->meta.id);

	if (!has_several_replicas(s) || mounted_may_leave(sh->after) ||
	    volume_is_shared(state_volume(sh->after, m->name)) ||
	    (has_several_replicas(old) && mounted_by_service(sh->arena, old, m->name, NULL) &&
	     !mounted_is_pinned(sh->before, &old->spec, m)))
		return NULL;
	return arena_printf(sh->arena,
			    "service %s has several replicas, so each node keeps its own "
			    "volume %s, with its own data",
			    s->spec.name, m->name);
}

/* Returns a named volume that keeps several replicas on one host, or NULL. s may be NULL. */
static const char *find_common_volume(struct sharing *sh, const struct service *s)
{
	const struct list all =
		has_several_replicas(s) ? mounted_by_slot(sh->arena, s, 1) : (struct list){ 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);

		if (!m->is_of_slot && mounted_is_pinned(sh->after, &s->spec, m))
			return m->name;
	}
	return NULL;
}

static bool is_project_copied(struct sharing *sh, const struct service *s)
{
	struct pass pass = { sh->after, .arena = sh->arena };
	const struct project_data *data = project_data_of_service(&pass, s);

	return data && data->is_copied && !project_data_is_placed(&pass, s);
}

static void warn_of_common_host(struct sharing *sh, const struct service *s)
{
	const char *name = find_common_volume(sh, s);

	if (!name || persistent_has_folders(s->spec.task_template.container_spec) ||
	    find_common_volume(sh, state_service(sh->before, s->meta.id)))
		return;
	const bool is_copied =
		settings_of_service(&s->spec).copy_every_ns || is_project_copied(sh, s);
	const char *drain = is_copied ? "all of them while the volume moves" :
					"all of them, unless you add --move-volumes";

	sh->warnings = strings_with(
		sh->arena, &sh->warnings,
		arena_printf(sh->arena,
			     "the replicas of %s share the host of volume %s, so a drain stops %s; "
			     "for a cache, the container label " KEEP_LABEL
			     "=false lets them spread",
			     s->spec.name, name, drain));
}

static bool fits_other_user(struct sharing *sh, const struct service *s, const char *name,
			    const struct node *n)
{
	const struct list users = volume_use_users(sh->arena, sh->after, name);

	for (uint32_t i = 0; i < users.count; i++) {
		const struct volume_user *u = LIST_AT(&users, struct volume_user, i);

		if (u->is_pinned && !u->is_scaled_down &&
		    strcmp(u->service->meta.id, s->meta.id) != 0 &&
		    node_query_fits(sh->after, &u->service->spec.task_template, n))
			return true;
	}
	return false;
}

/* Warns if the constraints exclude the volume's home. No warning is needed where the leader moves
 * the volume by itself: if it has copies, or if its users would otherwise run on different
 * nodes. */
static const char *warn_of_home(struct sharing *sh, const struct service *s,
				const struct mounted *m)
{
	const struct volume *v = state_volume(sh->after, m->name);
	const struct volume_holder *h = volume_source(v);
	const struct node *n = h ? state_node(sh->after, h->node_id) : NULL;

	if (!n || (h->standing != HOLDER_HOME && h->is_empty) || v->move ||
	    settings_of_service(&s->spec).copy_every_ns || mounted_may_leave(sh->after) ||
	    node_query_fits(sh->after, &s->spec.task_template, n) ||
	    fits_other_user(sh, s, m->name, n))
		return NULL;
	const char *by_hand = volume_use_by_hand(sh->arena, sh->after, v);

	return arena_printf(sh->arena,
			    "volume %s is on %s, which the constraints of service %s "
			    "exclude: its task waits until you %s",
			    m->name, holder_hostname(sh->after, h), s->spec.name,
			    by_hand ? by_hand : volume_advise_move(sh->arena, NULL, 0, v, "NODE"));
}

/* Returns true if the constraints admit at most one of the swarm's nodes. */
static bool has_one_place(const struct state *state, const struct service *s)
{
	int count = 0;

	for (struct map_entry *e = state_first(state, OBJECT_NODE); e && count < 2; e = map_next(e))
		count += node_query_fits(state, &s->spec.task_template, state_entry(e));
	return count < 2;
}

static const char *warn_of_unkept(struct sharing *sh, const struct service *s,
				  const struct mount *m)
{
	if (!persistent_wants_warning(&s->spec) || mounted_may_leave(sh->after))
		return NULL;
	if (persistent_is_nameless(m) && !m->read_only)
		return arena_printf(sh->arena, PERSISTENT_VOLUME_WARNING, s->spec.name, m->target);
	if (!persistent_bind_name(sh->arena, m) ||
	    persistent_has_folders(s->spec.task_template.container_spec) ||
	    has_one_place(sh->after, s))
		return NULL;
	return arena_printf(sh->arena,
			    "%s may start on another node, without its data if %s is on a local "
			    "disk: " PERSISTENT_ADVICE,
			    s->spec.name, m->source);
}

static void warn_of_losses(struct sharing *sh, const struct service *s)
{
	const struct service *old = state_service(sh->before, s->meta.id);
	const struct list *mounts = &s->spec.task_template.container_spec->mounts;

	for (uint32_t i = 0; i < mounts->count && sh->warnings.count < WARNINGS_MAX; i++) {
		const char *text = warn_of_unkept(sh, s, LIST_AT(mounts, struct mount, i));

		if (text)
			sh->warnings = strings_with(sh->arena, &sh->warnings, text);
	}
	if (old && settings_of_service(&old->spec).copy_every_ns &&
	    !settings_of_service(&s->spec).copy_every_ns &&
	    labels_get(&s->spec.labels, VOLUME_STACK_LABEL) && !is_project_copied(sh, s))
		sh->warnings = strings_with(
			sh->arena, &sh->warnings,
			arena_printf(sh->arena,
				     "the volumes of %s are no longer copied: to keep the copies, "
				     "add '" COPY_LABEL ": %s' to its deploy.labels",
				     s->spec.name, labels_get(&old->spec.labels, COPY_LABEL)));
}

static const char *warn_of_start_first(struct sharing *sh, const struct service *s,
				       const char *place)
{
	const struct update_config *update = s->spec.update_config, *back = s->spec.rollback_config;
	const int is_update = update && update->order == ORDER_START_FIRST;

	if (!(is_update || (back && back->order == ORDER_START_FIRST)) ||
	    !s->spec.mode.replicated || group_replicas(s) != 1)
		return NULL;
	const struct group group = group_find(sh->arena, sh->after, s);

	if (database_mount_find(&s->spec))
		return arena_printf(sh->arena,
				    "%s stops first despite start-first, because two servers would "
				    "damage its database in %s",
				    s->spec.name, database_mount_find(&s->spec)->target);
	const struct pass pass = { .state = sh->after, .arena = sh->arena };
	const char *shared = sole_writer_volume_of_service(&pass, s);

	if (shared)
		return arena_printf(sh->arena,
				    "%s stops first despite start-first, because it writes to the "
				    "network volume %s: if two of its containers may share that "
				    "volume, give it the container label " KEEP_LABEL "=false",
				    s->spec.name, shared);
	if (!replace_may_start_first(&pass, s, &group))
		return NULL;
	return arena_printf(sh->arena,
			    "with start-first, two containers of %s write to %s during %s: "
			    "use stop-first unless the program allows that",
			    s->spec.name, writable_describe(sh->arena, place),
			    is_update ? "an update" : "a rollback");
}

/* Warns if a new service seems to be a renamed service, and both write to the same data. swarmbox's
 * own deploys refuse a rename within a stack; this covers other clients and renamed stacks. */
static const char *warn_of_twin(struct sharing *sh, const struct service *s,
				const struct strings *places)
{
	const char *text = NULL;
	struct arena scratch;

	if (state_service(sh->before, s->meta.id) ||
	    !labels_get(&s->spec.labels, VOLUME_STACK_LABEL) ||
	    settings_of_container(s->spec.task_template.container_spec).is_one_off)
		return NULL;
	arena_init(&scratch);
	for (struct map_entry *e = state_first(sh->before, OBJECT_SERVICE); e && !text;
	     e = map_next(e)) {
		const struct service *o = state_service(sh->after, e->key.data);

		if (!o)
			continue;
		const struct strings theirs = writable_of_service(&scratch, &o->spec);
		const char *place = writable_find_common(places, &theirs);

		if (place && !o->job_status &&
		    writable_is_same_program(&scratch, &s->spec.task_template,
					     &o->spec.task_template)) {
			const char *advice = advise_other_stack(&scratch, s, o);

			if (!advice)
				advice = arena_printf(
					&scratch,
					"if it replaces that service, run 'swarmbox service rm %s'",
					o->spec.name);
			text = arena_printf(sh->arena,
					    "service %s has the image and command of %s, and both "
					    "may write to %s: %s",
					    s->spec.name, o->spec.name,
					    writable_describe(&scratch, place), advice);
		}
		arena_reset(&scratch);
	}
	arena_done(&scratch);
	return text;
}

static void warn_of_two_writers(struct sharing *sh, const struct service *s)
{
	const struct strings places = writable_of_service(sh->arena, &s->spec);

	if (!places.count || sh->warnings.count >= WARNINGS_MAX)
		return;
	const char *texts[] = { warn_of_start_first(sh, s, places.items[0]),
				warn_of_twin(sh, s, &places) };

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		if (texts[i])
			sh->warnings = strings_with(sh->arena, &sh->warnings, texts[i]);
	}
}

void sharing_warn(struct sharing *sh, const struct service *s)
{
	const struct placement *p = s->spec.task_template.placement;
	uint64_t slots = p && p->constraints.count ? count_slots(s) : 1;

	warn_of_losses(sh, s);
	warn_of_two_writers(sh, s);
	warn_of_common_host(sh, s);
	for (uint64_t slot = 1; slot <= slots && slot <= SLOTS_CHECKED; slot++) {
		const struct list mounts = mounted_by_slot(sh->arena, s, slot);

		for (uint32_t i = 0; i < mounts.count && sh->warnings.count < WARNINGS_MAX; i++) {
			const struct mounted *m = LIST_AT(&mounts, struct mounted, i);
			const char *text = NULL;

			if (mounted_is_pinned(sh->after, &s->spec, m))
				text = warn_of_home(sh, s, m);
			else if (!m->is_of_slot && !strstr(m->name, "{{"))
				text = warn_of_replicas(sh, s, m);
			if (!text || strings_have(&sh->warned, m->name))
				continue;
			sh->warned = strings_with(sh->arena, &sh->warned, m->name);
			sh->warnings = strings_with(sh->arena, &sh->warnings, text);
		}
	}
}
