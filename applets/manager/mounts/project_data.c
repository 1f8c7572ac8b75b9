/* Implements project_data.h.
 *
 * Easy to get wrong: a lookup from any of a project's volumes must give the same project_data.
 * Otherwise the checks of two volumes would disagree on which volumes are copied together, and undo
 * each other's changes forever. So a volume belongs to the project's data only if the project can
 * also be found from the volume. */
#include "applets/manager/mounts/project_data.h"
#include <stdlib.h>
#include <string.h>
#include "applets/manager/state/group.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/mounts/data_writers.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/mounts/nested.h"
#include "applets/manager/mounts/project_inventory.h"
#include "base/ascii.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/session.h"

/* One service's mount of one of the project's volumes or folders. */
struct use {
	const struct volume *volume;
	const struct service *service;
	const char *source;
	int is_placed;
	bool is_idle; /* no service mounts the volume; `service` only stands for the project */
};

/* ---- one project ---- */

static const char *project_of(const struct service *s)
{
	return s && affinity_label_is_set(&s->spec) && s->spec.task_template.container_spec ?
		       revisions_stack_of(s) :
		       NULL;
}

/* Returns what the names of the project's services begin with, for state_service_from. */
static const char *make_name_prefix(struct arena *a, const char *project)
{
	char *prefix = arena_printf(a, "%s_", project);

	for (char *c = prefix; *c; c++)
		*c = ascii_lower(*c);
	return prefix;
}

/* Under `--volumes leave`, no project is treated as a unit: a service would not follow its volume
 * to the project's next host. */
bool project_data_exists(struct pass *pass, const char *project)
{
	const char *prefix = make_name_prefix(pass->arena, project);

	for (struct map_entry *e = state_service_from(pass->state, prefix);
	     e && slice_has_prefix(e->key, prefix); e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (s->is_confined && slice_is(slice_of(project_of(s)), project))
			return !mounted_may_leave(pass->state);
	}
	return false;
}

/* Returns the project's services as const struct service *, or an empty list if the project is not
 * treated as a unit yet. */
static struct list list_services(struct pass *pass, const char *project)
{
	const char *prefix = make_name_prefix(pass->arena, project);
	struct list all = { 0 };

	if (!project_data_exists(pass, project))
		return all;
	for (struct map_entry *e = state_service_from(pass->state, prefix);
	     e && slice_has_prefix(e->key, prefix); e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!slice_is(slice_of(project_of(s)), project))
			continue;
		all.items = arena_grow(pass->arena, all.items, all.count, sizeof(void *));
		*LIST_AT(&all, const struct service *, all.count++) = s;
	}
	return all;
}

/* Returns the names of the projects that may use v. */
static struct strings list_projects(struct pass *pass, const struct volume *v)
{
	struct strings all = v->stacks;
	struct state_tasks it;

	if (v->project && !strings_have(&all, v->project))
		all = strings_with(pass->arena, &all, v->project);
	for (const struct task *t = state_volume_tasks(pass->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const char *project = project_of(state_service(pass->state, t->service_id));

		if (project && !strings_have(&all, project))
			all = strings_with(pass->arena, &all, project);
	}
	return all;
}

static bool has_constraints(const struct service *s)
{
	const struct placement *p = s->spec.task_template.placement;

	return p && p->constraints.count;
}

bool project_data_is_placed(struct pass *pass, const struct service *s)
{
	const struct group group = group_find(pass->arena, pass->state, s);
	bool is_placed = has_constraints(s);

	for (uint32_t i = 1; i < group.count; i++)
		is_placed |= has_constraints(group.members[i].service);
	return is_placed;
}

static void add_uses(struct pass *pass, const struct service *s, struct list *uses)
{
	const struct list all = mounted_by_slot(pass->arena, s, 1);

	if (!all.count)
		return;
	const int has_replicas =
		group_replicas(s) > 1 || labels_get(&s->spec.labels, AUTOSCALE_LABEL);
	const int slots_spread =
		/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): each service exists */
		has_replicas && !persistent_has_folders(s->spec.task_template.container_spec);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);
		const struct volume *v = state_find(pass->state, OBJECT_VOLUME, m->id);

		if (!volume_home(v) || !mounted_is_pinned(pass->state, &s->spec, m))
			continue;
		if (m->is_of_slot && slots_spread)
			continue;
		const struct strings known = list_projects(pass, v);

		if (!strings_have(&known, project_of(s)))
			continue;
		uses->items = arena_grow(pass->arena, uses->items, uses->count, sizeof(struct use));
		*LIST_AT(uses, struct use, uses->count++) =
			(struct use){ v, s, m->mount->source,
				      .is_placed = project_data_is_placed(pass, s) };
	}
}

/* ---- the projects that share data ---- */

static bool has_use_of(const struct list *uses, const struct volume *v)
{
	for (uint32_t i = 0; i < uses->count; i++) {
		if (LIST_AT(uses, struct use, i)->volume == v)
			return true;
	}
	return false;
}

/* Adds a project and its mounts. If `shared` is not NULL, the project is added only if it uses that
 * volume. */
static void add_project(struct pass *pass, struct project_data *data, const char *name,
			const struct volume *shared, struct list *uses)
{
	const struct list services = list_services(pass, name);
	const struct project_record *record = state_project(pass->state, name);
	struct arena *a = pass->arena;
	struct list own = { 0 };

	for (uint32_t i = 0; i < services.count; i++)
		add_uses(pass, *LIST_AT(&services, const struct service *, i), &own);
	if (shared && !has_use_of(&own, shared))
		return;
	data->names = strings_with(a, &data->names, name);
	for (uint32_t i = 0; i < services.count; i++) {
		const struct service *s = *LIST_AT(&services, const struct service *, i);

		data->services = arena_grow(a, data->services, data->service_count, sizeof(void *));
		data->services[data->service_count++] = s;
		data->is_copied |= labels_get(&s->spec.labels, COPY_LABEL) != NULL;
	}
	for (uint32_t i = 0; i < own.count; i++) {
		uses->items = arena_grow(a, uses->items, uses->count, sizeof(struct use));
		*LIST_AT(uses, struct use, uses->count++) = *LIST_AT(&own, struct use, i);
	}
	if (record && record->move && record->move->state == PROJECT_MOVING)
		data->move = record->move;
}

/* Returns a struct use for each mount of the project `name`, and of the projects that share data
 * with it. */
static struct list gather_projects(struct pass *pass, struct project_data *data, const char *name)
{
	struct list uses = { 0 };

	add_project(pass, data, name, NULL, &uses);
	for (uint32_t i = 0; i < uses.count; i++) {
		const struct volume *v = LIST_AT(&uses, struct use, i)->volume;
		const struct strings others = list_projects(pass, v);

		for (uint32_t n = 0; n < others.count; n++) {
			if (!strings_have(&data->names, others.items[n]))
				add_project(pass, data, others.items[n], v, &uses);
		}
	}
	return uses;
}

/* ---- idle data ---- */

static bool is_idle(struct pass *pass, const struct project_data *data, const struct volume *v)
{
	if (!volume_home(v))
		return false;
	const char *owner = project_inventory_owner(pass->arena, v);

	if (!owner || !strings_have(&data->names, owner))
		return false;
	return !mount_users_find(pass, v->name) && !pinned_has_task(pass->arena, pass->state, v);
}

/* Returns true if the folder v overlaps a mounted folder, which takes precedence. */
static bool overlaps_part(const struct project_data *data, const struct volume *v)
{
	for (uint32_t i = 0; i < data->part_count; i++) {
		if (nested_is_within(v, data->parts[i].volume))
			return true;
		/* If v contains a mounted folder, it may be a checkout with files that the target
		 * has, too. */
		if (nested_is_within(data->parts[i].volume, v) && !projects_owns_data(v->name))
			return true;
	}
	return false;
}

/* Returns true if the project's move can take along v, which no service mounts. Data that cannot
 * move must not keep the project on its host. */
static bool can_go_along(struct pass *pass, const struct project_data *data, const struct volume *v)
{
	if (volume_is_shared(v) || volume_fixed_kind(v) ||
	    holder_is_lost(pass->state, volume_home(v)))
		return false;
	/* The folder of a former checkout is no longer the project's. */
	if (*v->name == '/' && data_writers_have_replaced(pass->arena, pass->state, v))
		return false;
	return !overlaps_part(data, v) && !nested_newer(pass->state, v);
}

struct list project_data_list_idle(struct pass *pass, const struct project_data *data,
				   const char *node_id)
{
	struct list all = { 0 };

	for (struct map_entry *e = state_first(pass->state, OBJECT_VOLUME); e && node_id;
	     e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (data->part_count + all.count >= SESSION_STORED_VOLUMES_MAX)
			break;
		if (!is_idle(pass, data, v) || strcmp(volume_home(v)->node_id, node_id) != 0)
			continue;
		if (project_data_part(data, v->name) || !can_go_along(pass, data, v))
			continue;
		all.items = arena_grow(pass->arena, all.items, all.count, sizeof(void *));
		*LIST_AT(&all, const struct volume *, all.count++) = v;
	}
	return all;
}

/* Returns true if v is part of the project's move: v is moving or arriving with it, or has failed
 * since the move began. */
static bool is_in_move(const struct project_move *move, const struct volume *v)
{
	if (v->move)
		return slice_is(slice_of(v->move->to), move->to);
	if (v->arrival)
		return v->arrival->from != NULL;
	return v->err && v->failed_at >= move->at;
}

/* Adds to `uses` the unmounted volumes that the project's move takes along. Each is attributed to a
 * service without a constraint, so that it is treated like the project's other data. */
static void add_idle_uses(struct pass *pass, const struct project_data *data, struct list *uses)
{
	uint32_t lead = 0;

	while (lead + 1 < data->service_count && project_data_is_placed(pass, data->services[lead]))
		lead++;
	for (struct map_entry *e = state_first(pass->state, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (!is_in_move(data->move, v) || !is_idle(pass, data, v))
			continue;
		uses->items = arena_grow(pass->arena, uses->items, uses->count, sizeof(struct use));
		*LIST_AT(uses, struct use, uses->count++) =
			(struct use){ v, data->services[lead], .is_idle = true };
	}
}

/* ---- the parts ---- */

/* Sorts by volume. Among one volume's uses, those without a constraint come first. */
static int compare_uses(const void *left, const void *right)
{
	const struct use *a = left, *b = right;
	const int order = strcmp(a->volume->name, b->volume->name);

	if (order || a->is_placed != b->is_placed)
		return order ? order : a->is_placed - b->is_placed;
	return strcmp(a->service->spec.name, b->service->spec.name);
}

static bool is_outside_folder(struct arena *a, const struct use *use)
{
	const char *name = use->volume->name;

	if (*name != '/' || projects_is_own(name))
		return false;
	const struct labels folders =
		persistent_folders(a, use->service->spec.task_template.container_spec);

	return data_writers_is_outside(labels_get(&folders, name));
}

/* Classifies a volume by all its uses, which range from `first` to `end`. */
static enum part_kind classify_part(struct arena *a, const struct use *first, const struct use *end)
{
	int is_asked_for = 0, is_outside = 1;

	if (first->is_idle)
		return PART_IDLE;
	for (const struct use *use = first; use < end; use++) {
		const struct labels *labels = &use->service->spec.labels;

		if (data_writers_is_listed(a, use->service, labels_get(labels, COPY_EXCLUDE_LABEL),
					   use->volume->name, use->source))
			return PART_EXCLUDED;
		is_asked_for |= labels_get(labels, COPY_LABEL) != NULL;
		is_outside &= is_outside_folder(a, use);
	}
	if (first->is_placed)
		return PART_PLACED;
	if (is_asked_for)
		return PART_COPIED;
	if (volume_fixed_kind(first->volume))
		return PART_FIXED;
	return is_outside ? PART_OUTSIDE : PART_COPIED;
}

/* Marks the folders inside a copied folder as copied, because the copy includes them. */
static void include_inner_folders(struct project_data *data)
{
	const struct project_part *end = data->parts + data->part_count;

	for (struct project_part *inner = data->parts; inner < end; inner++) {
		if (inner->kind == PART_COPIED || inner->kind == PART_PLACED)
			continue;
		for (const struct project_part *outer = data->parts; outer < inner; outer++) {
			if (outer->kind == PART_COPIED && *outer->volume->name == '/' &&
			    host_path_is_within(inner->volume->name, outer->volume->name))
				inner->kind = PART_COPIED;
		}
	}
}

static void list_parts(struct arena *a, struct project_data *data, const struct list *uses)
{
	struct use *all = uses->items;

	if (!uses->count)
		return;
	qsort(all, uses->count, sizeof(*all), compare_uses);
	data->parts = arena_array(a, uses->count, sizeof(*data->parts));
	for (uint32_t first = 0, end = 0; first < uses->count; first = end) {
		while (end < uses->count && all[end].volume == all[first].volume)
			end++;
		data->parts[data->part_count++] =
			(struct project_part){ all[first].volume, all[first].service,
					       classify_part(a, all + first, all + end) };
	}
	include_inner_folders(data);
	data->is_too_large = data->part_count > SESSION_STORED_VOLUMES_MAX;
}

struct project_data *project_data_find(struct pass *pass, const char *name)
{
	struct project_data *data = pass->projects;

	while (data && !strings_have(&data->names, name))
		data = data->next;
	if (!data) {
		data = arena_new(pass->arena, sizeof(*data));
		struct list uses = gather_projects(pass, data, name);

		if (data->move && data->service_count)
			add_idle_uses(pass, data, &uses);
		list_parts(pass->arena, data, &uses);
		data->next = pass->projects;
		pass->projects = data;
	}
	return data->service_count ? data : NULL;
}

struct project_data *project_data_of_service(struct pass *pass, const struct service *s)
{
	return project_of(s) ? project_data_find(pass, project_of(s)) : NULL;
}

struct project_data *project_data_of_volume(struct pass *pass, const struct volume *v)
{
	const struct strings projects =
		volume_home(v) ? list_projects(pass, v) : (struct strings){ 0 };

	for (uint32_t i = 0; i < projects.count; i++) {
		struct project_data *data = project_data_find(pass, projects.items[i]);

		if (project_data_part(data, v->name))
			return data;
	}
	return NULL;
}

static int compare_to_part(const void *name, const void *part)
{
	return strcmp(name, ((const struct project_part *)part)->volume->name);
}

const struct project_part *project_data_part(const struct project_data *data, const char *name)
{
	if (!data || !data->part_count)
		return NULL;
	return bsearch(name, data->parts, data->part_count, sizeof(*data->parts), compare_to_part);
}

/* ---- the set ---- */

bool project_data_is_spared(const struct project_data *data, const struct project_part *part)
{
	if (!part || part->kind == PART_COPIED || part->kind == PART_PLACED)
		return false;
	return part->kind == PART_EXCLUDED || (data->is_copied && !data->is_too_large);
}

/* Returns true if this volume or folder of the project is moving. Data that is created during a
 * move goes along with the other data on its host. */
static bool is_part_moving(const struct project_data *data, const struct project_part *part)
{
	const struct volume *v = part->volume;

	if (v->move || v->arrival)
		return true;
	for (uint32_t i = 0; i < data->part_count && part->kind != PART_PLACED; i++) {
		const struct volume *other = data->parts[i].volume;

		if (other->move &&
		    strcmp(volume_home(other)->node_id, volume_home(v)->node_id) == 0)
			return true;
	}
	return false;
}

static bool is_plain_part(const struct project_part *part)
{
	return part->kind == PART_COPIED || part->kind == PART_OUTSIDE;
}

/* Returns true if this volume or folder must join the move of another of the project's volumes. A
 * service that must run beside another takes its volume along, and the rest of the project's data
 * must not stay behind. */
static bool is_part_drawn_along(const struct project_data *data, const struct project_part *part)
{
	const struct volume *v = part->volume;

	if (!is_plain_part(part))
		return false;
	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct volume *other = data->parts[i].volume;

		if (is_plain_part(&data->parts[i]) && other->move && !other->move->is_automatic &&
		    strcmp(volume_home(other)->node_id, volume_home(v)->node_id) == 0)
			return true;
	}
	return v->arrival && v->arrival->from;
}

bool project_data_is_in_set(const struct project_data *data, const struct project_part *part)
{
	if (!part || data->is_too_large)
		return false;
	if (data->is_copied && part->kind == PART_COPIED)
		return true;
	return data->move ? is_part_moving(data, part) : is_part_drawn_along(data, part);
}

int64_t project_data_wait_ns(const struct project_data *data)
{
	int64_t wait_ns = 0;

	for (uint32_t i = 0; data && data->is_copied && i < data->service_count; i++) {
		if (whole_copy_wait_ns(data->services[i]) > wait_ns)
			wait_ns = whole_copy_wait_ns(data->services[i]);
	}
	return wait_ns;
}

/* ---- a move ---- */

const struct project_data *project_data_moving_with(struct pass *pass, const struct volume *v)
{
	const struct project_data *data = project_data_of_volume(pass, v);

	if (!data || data->is_too_large)
		return NULL;
	const struct project_part *part = project_data_part(data, v->name);

	if (data->move && project_data_is_in_set(data, part))
		return data;
	return project_data_is_placed(pass, part->user) ? NULL : data;
}

const char *project_data_advise_move(struct pass *pass, struct volume *const *members,
				     uint32_t count, const struct volume *v, const char *to)
{
	const struct project_data *data = project_data_moving_with(pass, v);
	int is_fixed = volume_fixed_kind(v) != NULL;

	for (uint32_t i = 0; i < count; i++)
		is_fixed |= volume_fixed_kind(members[i]) != NULL;
	if (!data || is_fixed)
		return volume_advise_move(pass->arena, members, count, v, to);
	return arena_printf(pass->arena, "run 'swarmbox compose -p %s move %s'",
			    data->names.items[0], to);
}
