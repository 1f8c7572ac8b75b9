/* Implements project_inventory.h.
 *
 * Easy to get wrong: `project` of a volume is only its last writer, which may have mounted it as an
 * external volume. It does not make that project the owner. */
#include "applets/manager/mounts/project_inventory.h"
#include <stdlib.h>
#include <string.h>
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/manager/mounts/data_writers.h"
#include "applets/manager/state/mounted.h"
#include "applets/manager/state/revisions.h"

enum { MOUNTS_LEVEL = 8 }; /* the first level at which a volume stores its mounts */
/* the most mounts that a volume remembers; each renamed service adds one */
enum { MOUNTS_MAX = 50 };

/* Returns the service's name in its Compose file, without the stack's prefix. */
static const char *name_in_stack(struct arena *a, const struct service *s, const char *stack)
{
	const char *prefix = arena_printf(a, "%s_", stack);

	return s->spec.name +
	       (slice_has_prefix(slice_of(s->spec.name), prefix) ? strlen(prefix) : 0);
}

/* Returns the path in the container, or NULL. A container may bind only a part of a folder. */
static const char *find_target(const struct container_spec *c, const struct mounted *m)
{
	const char *of_part = nullptr;

	if (!m || m->is_of_group)
		return nullptr;
	if (*m->name != '/')
		return m->mount->target;
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *bind = LIST_AT(&c->mounts, struct mount, i);

		if (slice_is(slice_of(bind->source), m->name))
			return bind->target;
		if (!of_part && bind->source && host_path_is_within(bind->source, m->name))
			of_part = bind->target;
	}
	return of_part;
}

void project_inventory_note_mount(struct arena *a, const struct state *s, const struct task *t,
				  struct volume *v)
{
	const struct service *service = state_service(s, t->service_id);
	const char *stack = revisions_stack_of(service);

	if (!stack || !t->node_id || state_level(s) < MOUNTS_LEVEL || persistent_is_tie(v->name))
		return;
	const struct list all = state_mounted(a, s, t);
	const char *target = find_target(t->spec.container_spec, mounted_find(&all, v->name));
	const char *key = arena_printf(a, "%s/%s", stack, name_in_stack(a, service, stack));

	if (target && (v->mounts.count < MOUNTS_MAX || labels_get(&v->mounts, key)))
		v->mounts = labels_with(a, &v->mounts, key, target);
}

const char *project_inventory_owner(struct arena *a, const struct volume *v)
{
	struct slice key = slice_of(v->key);

	if (projects_owns_data(v->name))
		return arena_str(a, projects_name_in(v->name));
	if (persistent_is_tie(v->name))
		return nullptr;
	if (*v->name == '/')
		return key.len && !data_writers_is_outside(v->key) ?
			       arena_str(a, slice_cut(&key, ':')) :
			       nullptr;
	if (persistent_anonymous_owner(a, v) && v->stacks.count)
		return v->stacks.items[0];
	return labels_get(&v->labels, VOLUME_STACK_LABEL);
}

static enum data_kind classify_data(struct arena *a, const struct volume *v, bool is_owner)
{
	if (*v->name != '/' && !is_owner)
		return DATA_KIND_EXTERNAL;
	if (*v->name != '/')
		return persistent_anonymous_owner(a, v) ? DATA_KIND_ANONYMOUS : DATA_KIND_VOLUME;
	if (!is_owner)
		return DATA_KIND_HOST_PATH;
	if (!projects_owns_data(v->name))
		return DATA_KIND_CHECKOUT;
	/* The folder of the releases also holds single files that containers may write to. Once a
	 * container has (v->project), the folder counts as the project's data. */
	if (projects_is_releases(v->name) && !v->project)
		return DATA_KIND_RELEASES;
	return DATA_KIND_OWN_FOLDER;
}

static struct strings list_present_mounts(struct arena *a, const struct state *state,
					  const char *project, const char *name)
{
	struct stacks_cursor it;
	struct strings all = {};

	for (const struct service *s = stacks_first(&state->stacks, project, &it); s;
	     s = stacks_next(&it)) {
		uint64_t slot = 0;

		if (!revisions_stack_of(s) || !mounted_by_service(a, s, name, &slot))
			continue;
		const struct list mounts = mounted_by_slot(a, s, slot ? slot : 1);
		const char *target = find_target(s->spec.task_template.container_spec,
						 mounted_find(&mounts, name));
		const char *service = name_in_stack(a, s, project);

		all = strings_with(a, &all,
				   target ? arena_printf(a, "%s:%s", service, target) : service);
	}
	strings_sort(&all);
	return all;
}

static struct strings list_last_mounts(struct arena *a, const struct volume *v, const char *project)
{
	struct strings all = {};

	for (uint32_t i = 0; i < v->mounts.count; i++) {
		struct slice service = slice_of(v->mounts.items[i].key);

		if (slice_is(slice_cut(&service, '/'), project))
			all = strings_with(a, &all,
					   arena_printf(a, "%.*s:%s", SLICE_ARGS(service),
							v->mounts.items[i].value));
	}
	return all;
}

/* ---- what the project's files say ---- */

/* The names of the volumes that a Compose file declares as its own, and as external. */
struct declarations {
	struct strings own, external;
};

static void add_declarations(struct arena *a, const struct service *s, struct declarations *to)
{
	const struct container_spec *c = s->spec.task_template.container_spec;

	for (uint32_t i = 0; revisions_stack_of(s) && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (!m->source || !slice_is(slice_of(m->type), "volume"))
			continue;
		if (volume_is_declared(m))
			to->own = strings_with(a, &to->own, m->source);
		else if (volume_is_external(c, m))
			to->external = strings_with(a, &to->external, m->source);
	}
}

/* Returns struct declarations: those of each revision, and last those of the present services. */
static struct list list_declarations(struct arena *a, const struct state *state,
				     const char *project)
{
	struct declarations *all = arena_grow(a, nullptr, 0, sizeof(*all));
	struct stacks_cursor it;
	uint32_t last = 0;

	all[last] = (struct declarations){};
	for (const struct revision *r = revisions_next(state, project, 0); r;
	     r = revisions_next(state, project, r->number)) {
		for (uint32_t i = 0; i < r->services.count; i++)
			add_declarations(a, LIST_AT(&r->services, struct service, i), &all[last]);
		all = arena_grow(a, all, ++last, sizeof(*all));
		all[last] = (struct declarations){};
	}
	for (const struct service *s = stacks_first(&state->stacks, project, &it); s;
	     s = stacks_next(&it))
		add_declarations(a, s, &all[last]);
	return (struct list){ all, last + 1 };
}

enum declared_as { DECLARED_NOWHERE, DECLARED_OWN, DECLARED_EXTERNAL };

/* Returns whether the project declares the named volume as its own or as external. The latest
 * release that mounts the volume decides. */
static enum declared_as find_declaration(const struct list *all, const char *name)
{
	for (uint32_t i = all->count; i-- > 0;) {
		const struct declarations *d = LIST_AT(all, struct declarations, i);

		if (strings_have(&d->own, name))
			return DECLARED_OWN;
		if (strings_have(&d->external, name))
			return DECLARED_EXTERNAL;
	}
	return DECLARED_NOWHERE;
}

/* Returns true if the project may have mounted v. That is always so for a volume on shared storage,
 * because the managers do not track who mounts it. */
static bool may_have_mounted(const struct volume *v, const char *project)
{
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (LIST_AT(&v->holders, struct volume_holder, i)->is_shared)
			return true;
	}
	return strings_have(&v->stacks, project);
}

/* Returns true if the project owns v. A volume without a home, such as that of a global service,
 * has no labels, so the project's declarations decide. */
static bool is_owned_by(struct arena *a, const struct volume *v, const char *project,
			enum declared_as declared)
{
	const char *owner = project_inventory_owner(a, v);

	if (declared == DECLARED_EXTERNAL)
		return false;
	if (owner)
		return strcmp(owner, project) == 0;
	if (v->restored_from && !v->stacks.count && declared == DECLARED_NOWHERE)
		return strcmp(v->restored_from, project) == 0;
	/* `compose load` may fill the volume of a job that has not run yet. The project owns such a
	 * volume although it has never mounted it. */
	const bool awaits_first_task = v->replaced && !v->stacks.count;

	return declared == DECLARED_OWN && (may_have_mounted(v, project) || awaits_first_task);
}

/* ---- the list ---- */

static int compare_items(const void *left, const void *right)
{
	const struct inventory_item *a = left, *b = right;

	return strcmp(a->volume->name, b->volume->name);
}

struct list project_inventory_list(struct arena *a, const struct state *s, const char *project)
{
	const struct list declarations = list_declarations(a, s, project);
	struct list all = {};

	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);
		const bool is_owner =
			is_owned_by(a, v, project, find_declaration(&declarations, v->name));

		if (persistent_is_tie(v->name) || (!is_owner && !strings_have(&v->stacks, project)))
			continue;
		const struct strings present = list_present_mounts(a, s, project, v->name);

		all.items = arena_grow(a, all.items, all.count, sizeof(struct inventory_item));
		*LIST_AT(&all, struct inventory_item, all.count++) = (struct inventory_item){
			v, classify_data(a, v, is_owner),
			present.count ? present : list_last_mounts(a, v, project), present.count > 0
		};
	}
	if (all.count)
		qsort(all.items, all.count, sizeof(struct inventory_item), compare_items);
	return all;
}
