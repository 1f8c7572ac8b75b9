/* Implements release_plan.h. */
#include "applets/stack/compose/data/release_plan.h"
#include <string.h>

struct bind_root *release_plan_find_root(const struct release_plan *r, const char *local)
{
	RELEASE_EACH_ROOT(r, x)
	{
		if (host_path_is_within(local, x->local))
			return x;
	}
	return NULL;
}

const char *release_plan_locate(const struct release_plan *r, const char *path)
{
	const char *found = NULL;

	/* A key comes before those that lie within it. */
	for (const struct label *f = r->folders.items; f < r->folders.items + r->folders.count;
	     f++) {
		const char *outer = project_path_of_key(f->key);

		if (outer && project_path_is_within(path, outer))
			found = arena_printf(r->project->cli->arena, "%s%s",
					     persistent_path(f->value), path + strlen(outer));
	}
	return found;
}

int release_plan_is_live(const struct release_plan *r, const char *path)
{
	const struct project *p = r->project;
	const char *there = r->host->is_here ? release_plan_locate(r, path) : NULL;
	const char *local = project_path_local(p, path);

	return there &&
	       (strcmp(there, local) == 0 || strcmp(p->edge->resolve(p->cli->arena, there),
						    p->edge->resolve(p->cli->arena, local)) == 0);
}

void release_plan_note(struct release_plan *r, const char *key, const char *name)
{
	struct arena *a = r->project->cli->arena;
	const struct labels before = r->next.folders;
	const char *path = project_path_of_key(key);

	if (r->is_one_off && labels_get(&r->folders, key))
		return;
	/* The own folder has no part elsewhere. */
	for (uint32_t i = 0; i < before.count && path && projects_is_own(name); i++) {
		const char *inner = project_path_of_key(before.items[i].key);

		if (inner && project_path_is_within(inner, path))
			r->next.folders = labels_without(a, &r->next.folders, before.items[i].key);
	}
	r->next.folders = labels_with(a, &r->next.folders, key, name);
}

/* ---- finding the roots ---- */

/* Returns 1 for a bind in the project that its files have, and not only this `run`. */
static int is_lasting_bind(const struct project *p, const struct declared_service *m,
			   uint32_t index)
{
	return project_path_key(p, project_bind_at(m, index)->source) &&
	       !LIST_AT(&m->details->binds, struct stack_bind, index)->is_passing;
}

/* Returns the outermost bind that contains the path. Read-only binds that overlap a writable one
 * must show its data, so they lie with it. */
static const char *find_outermost(const struct project *p, const char *path)
{
	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		for (uint32_t i = 0; i < m->details->binds.count; i++) {
			const char *source = project_bind_at(m, i)->source;

			if (is_lasting_bind(p, m, i) && host_path_is_within(path, source))
				path = source;
		}
	}
	return path;
}

/* Returns the path of a host to which the service has written at that target, or NULL. */
static const char *find_written_source(const struct declared_service *m, const char *target)
{
	const struct container_spec *had =
		m->stored ? m->stored->spec.task_template.container_spec : NULL;
	const struct mount *old = had ? persistent_find_mount(had, target) : NULL;

	return old && !old->read_only && slice_has_prefix(slice_of(old->source), "/") ?
		       old->source :
		       NULL;
}

static int is_persistent_source(struct arena *a, const struct declared_service *m,
				const char *source)
{
	const struct labels kept =
		persistent_folders(a, m->stored->spec.task_template.container_spec);

	for (uint32_t i = 0; i < kept.count; i++) {
		if (host_path_is_within(source, persistent_path(kept.items[i].key)))
			return 1;
	}
	return 0;
}

/* Returns 1 if the source is a version of the place's file that the record does not have. */
static int is_other_version(const struct release_plan *r, const struct bind_root *x,
			    const char *source)
{
	for (uint32_t i = 0; i < r->folders.count; i++) {
		if (slice_is(slice_of(source), r->folders.items[i].value))
			return 0;
	}
	const char *recorded = labels_get(&r->folders, x->key);

	return projects_version_of(source).len && projects_version_of(recorded).len &&
	       strcmp(strrchr(source, '/'), strrchr(recorded, '/')) == 0;
}

static int overlaps_inactive_bind(const struct project *p, const char *local)
{
	const struct strings *all = &p->stack.inactive_binds;

	for (uint32_t i = 0; i < all->count; i++) {
		if (host_path_is_within(local, all->items[i]) ||
		    host_path_is_within(all->items[i], local))
			return 1;
	}
	return 0;
}

static void add_bind(struct release_plan *r, const struct declared_service *m, uint32_t index)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const struct mount *bind = project_bind_at(m, index);
	const struct strings *constraints = &m->spec->task_template.placement->constraints;
	const char *path = project_path_of_key(project_path_key(p, bind->source));
	const char *written = find_written_source(m, bind->target);
	struct bind_root *x = release_plan_find_root(r, bind->source);
	struct tar_entry e;

	if (!x) {
		r->places.items = arena_grow(a, r->places.items, r->places.count, sizeof(*x));
		x = LIST_AT(&r->places, struct bind_root, r->places.count++);
		*x = (struct bind_root){ .local = find_outermost(p, bind->source) };
		x->key = project_path_key(p, x->local);
		x->path = project_path_of_key(x->key);
		x->is_file = p->edge->look(a, x->local, 1, &e, NULL) == 0 && e.kind != TAR_FOLDER;
		x->is_written = overlaps_inactive_bind(p, x->local);
	}
	if (!x->member || (project_bind_mount(x->member, x->bind)->read_only && !bind->read_only)) {
		x->member = m;
		x->bind = LIST_AT(&m->details->binds, struct stack_bind, index);
	}
	if (!strings_have(&x->bound, path))
		x->bound = strings_with(a, &x->bound, path);
	for (uint32_t i = 0; i < constraints->count; i++)
		x->constraints = strings_with(a, &x->constraints, constraints->items[i]);
	x->is_written |= !bind->read_only;
	x->is_tied |= m->spec->mode.global || m->spec->mode.global_job ||
		      (written && !is_persistent_source(a, m, written));
	if (m->is_chosen && is_other_version(r, x, written))
		x->other_version = written;
}

void release_plan_list_roots(struct release_plan *r)
{
	const struct project *p = r->project;

	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		for (uint32_t i = 0; i < m->details->binds.count; i++) {
			if (is_lasting_bind(p, m, i))
				add_bind(r, m, i);
		}
	}
	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		for (uint32_t i = 0; i < m->details->binds.count && m->is_chosen; i++) {
			struct bind_root *x =
				release_plan_find_root(r, project_bind_at(m, i)->source);

			if (x) /* also for a bind of `run -v` */
				x->is_used = 1;
		}
	}
}
