/* Implements release_plan.h. */
#include "applets/stack/compose/data/release_plan.h"
#include <string.h>

struct bind_root *release_plan_find_root(const struct release_plan *r, const char *local)
{
	RELEASE_EACH_ROOT(r, root)
	{
		if (host_path_is_within(local, root->local))
			return root;
	}
	return NULL;
}

const char *release_plan_locate(const struct release_plan *r, const char *path)
{
	const char *found = NULL;

	/* The keys are sorted, so the last match is the innermost folder. */
	for (const struct label *f = r->folders.items; f < r->folders.items + r->folders.count;
	     f++) {
		const char *outer = project_path_of_key(f->key);

		if (outer && project_path_is_within(path, outer))
			found = arena_printf(r->project->cli->arena, "%s%s",
					     persistent_path(f->value), path + strlen(outer));
	}
	return found;
}

bool release_plan_is_live(const struct release_plan *r, const char *path)
{
	const struct project *p = r->project;
	const char *there = r->host->is_here ? release_plan_locate(r, path) : NULL;
	const char *local = project_path_local(p, path);

	return there &&
	       (strcmp(there, local) == 0 || strcmp(p->edge->resolve(p->cli->arena, there),
						    p->edge->resolve(p->cli->arena, local)) == 0);
}

bool release_plan_is_frozen(const struct release_plan *r, const char *key)
{
	return r->is_one_off && labels_get(&r->folders, key);
}

void release_plan_note(struct release_plan *r, const char *key, const char *name)
{
	struct arena *a = r->project->cli->arena;
	const struct labels before = r->next.folders;
	const char *path = project_path_of_key(key);

	if (release_plan_is_frozen(r, key))
		return;
	/* A folder under /var/lib/swarmbox-projects stores everything inside it, so drop the
	 * record's entries for inner paths. */
	for (uint32_t i = 0; i < before.count && path && projects_is_own(name); i++) {
		const char *inner = project_path_of_key(before.items[i].key);

		if (inner && project_path_is_within(inner, path))
			r->next.folders = labels_without(a, &r->next.folders, before.items[i].key);
	}
	r->next.folders = labels_with(a, &r->next.folders, key, name);
}

/* ---- finding the roots ---- */

/* Returns true for a bind inside the project that the compose files declare, unlike one of `run
 * -v`. */
static bool is_lasting_bind(const struct project *p, const struct declared_service *d,
			    uint32_t index)
{
	return project_path_key(p, project_bind_at(d, index)->source) &&
	       !LIST_AT(&d->details->binds, struct stack_bind, index)->is_passing;
}

/* Returns the outermost bind that contains the path. Read-only binds that overlap a writable one
 * must show its data, so they are stored with it. */
static const char *find_outermost(const struct project *p, const char *path)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->details->binds.count; i++) {
			const char *source = project_bind_at(d, i)->source;

			if (is_lasting_bind(p, d, i) && host_path_is_within(path, source))
				path = source;
		}
	}
	return path;
}

/* Returns the host path that the deployed service mounts writable at that target, or NULL. */
static const char *find_written_source(const struct declared_service *d, const char *target)
{
	const struct container_spec *had =
		d->stored ? d->stored->spec.task_template.container_spec : NULL;
	const struct mount *old = had ? persistent_find_mount(had, target) : NULL;

	return old && !old->read_only && slice_has_prefix(slice_of(old->source), "/") ?
		       old->source :
		       NULL;
}

static bool is_persistent_source(struct arena *a, const struct declared_service *d,
				 const char *source)
{
	const struct labels kept =
		persistent_folders(a, d->stored->spec.task_template.container_spec);

	for (uint32_t i = 0; i < kept.count; i++) {
		if (host_path_is_within(source, persistent_path(kept.items[i].key)))
			return true;
	}
	return false;
}

/* Returns true if `source` is a stored version of the bound file `root`, but not a version that the
 * project's record lists. */
static bool is_other_version(const struct release_plan *r, const struct bind_root *root,
			     const char *source)
{
	for (uint32_t i = 0; i < r->folders.count; i++) {
		if (slice_is(slice_of(source), r->folders.items[i].value))
			return false;
	}
	const char *recorded = labels_get(&r->folders, root->key);

	return projects_version_of(source).len && projects_version_of(recorded).len &&
	       strcmp(strrchr(source, '/'), strrchr(recorded, '/')) == 0;
}

static bool overlaps_inactive_bind(const struct project *p, const char *local)
{
	const struct strings *all = &p->stack.inactive_binds;

	for (uint32_t i = 0; i < all->count; i++) {
		if (host_path_is_within(local, all->items[i]) ||
		    host_path_is_within(all->items[i], local))
			return true;
	}
	return false;
}

static void add_bind(struct release_plan *r, const struct declared_service *d, uint32_t index)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const struct mount *bind = project_bind_at(d, index);
	const struct strings *constraints = &d->spec->task_template.placement->constraints;
	const char *path = project_path_of_key(project_path_key(p, bind->source));
	const char *written = find_written_source(d, bind->target);
	struct bind_root *root = release_plan_find_root(r, bind->source);
	struct tar_entry e;

	if (!root) {
		r->roots.items = arena_grow(a, r->roots.items, r->roots.count, sizeof(*root));
		root = LIST_AT(&r->roots, struct bind_root, r->roots.count++);
		*root = (struct bind_root){ .local = find_outermost(p, bind->source) };
		root->key = project_path_key(p, root->local);
		root->path = project_path_of_key(root->key);
		root->is_file =
			p->edge->look(a, root->local, 1, &e, NULL) == 0 && e.kind != TAR_FOLDER;
		root->is_written = overlaps_inactive_bind(p, root->local);
	}
	if (!root->service ||
	    (project_bind_mount(root->service, root->bind)->read_only && !bind->read_only)) {
		root->service = d;
		root->bind = LIST_AT(&d->details->binds, struct stack_bind, index);
	}
	if (!strings_have(&root->bound, path))
		root->bound = strings_with(a, &root->bound, path);
	for (uint32_t i = 0; i < constraints->count; i++)
		root->constraints = strings_with(a, &root->constraints, constraints->items[i]);
	root->is_written |= !bind->read_only;
	root->needs_checkout |= d->spec->mode.global || d->spec->mode.global_job ||
				(written && !is_persistent_source(a, d, written));
	if (d->is_chosen && is_other_version(r, root, written))
		root->other_version = written;
}

void release_plan_list_roots(struct release_plan *r)
{
	const struct project *p = r->project;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->details->binds.count; i++) {
			if (is_lasting_bind(p, d, i))
				add_bind(r, d, i);
		}
	}
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->details->binds.count && d->is_chosen; i++) {
			struct bind_root *root =
				release_plan_find_root(r, project_bind_at(d, i)->source);

			if (root) /* a bind of `run -v` uses its root too */
				root->is_used = 1;
		}
	}
}
