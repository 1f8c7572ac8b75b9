/* Implements wanted_files.h. */
#include "applets/manager/mounts/wanted_files.h"
#include <string.h>
#include "applets/manager/mounts/pinned.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"

/* Returns the version of a bind's release files, as "BIND=VERSION", from the container's label. A
 * bind without tracked files is not in the label. A path may contain commas. */
static const char *find_version(struct arena *a, const struct container_spec *c, const char *bind)
{
	const char *label = labels_get(&c->labels, PROJECTS_FILES_LABEL);
	const char *all = arena_printf(a, ",%s", label ? label : "");
	const char *entry = strstr(all, arena_printf(a, ",%s=", bind));

	if (!entry)
		return tracked_version(a, bind, &(struct labels){ 0 });
	return arena_printf(a, "%.*s", (int)strlen(bind) + 1 + PROJECTS_VERSION_LEN, entry + 1);
}

void wanted_files_of_spec(struct arena *a, const struct service_spec *spec,
			  struct strings *versions)
{
	const struct container_spec *c = spec->task_template.container_spec;
	const char *project = labels_get(&spec->labels, VOLUME_STACK_LABEL);

	if (!c || !project || !labels_get(&spec->labels, PERSISTENT_COMPOSE_LABEL) ||
	    labels_get(&spec->labels, ONE_OFF_LABEL))
		return;
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *source = LIST_AT(&c->mounts, struct mount, i)->source;
		const char *bind = tracked_path(a, source);

		if (!bind || !host_path_is_within(source, projects_folder(a, project, "")))
			continue;
		const char *version = find_version(a, c, bind);

		if (!strings_have(versions, version))
			*versions = strings_with(a, versions, version);
	}
}

/* Adds to `gained` the versions of bound release files that `now` wants and `old` did not. old may
 * be NULL. */
static void add_gained(struct arena *a, const struct service *old, const struct service *now,
		       struct strings *gained)
{
	struct strings had = { 0 };

	if (old)
		wanted_files_of_spec(a, &old->spec, &had);
	const uint32_t count = had.count;

	wanted_files_of_spec(a, &now->spec, &had);
	for (uint32_t i = count; i < had.count; i++)
		*gained = strings_with(a, gained, had.items[i]);
}

static bool is_version_within(struct arena *a, const char *inner, const char *outer)
{
	return host_path_is_within(tracked_bind(a, inner), tracked_bind(a, outer));
}

/* Adds these versions of binds' release files to `files`, replacing all entries within the same
 * binds. unsure_at is the value to store, as in a revision's `files`. */
static void overlay_versions(struct arena *a, struct labels *files, struct strings versions,
			     const char *unsure_at)
{
	const struct labels before = *files;

	for (uint32_t i = 0; i < before.count; i++) {
		for (uint32_t k = 0; k < versions.count; k++) {
			if (is_version_within(a, before.items[i].key, versions.items[k]))
				*files = labels_without(a, files, before.items[i].key);
		}
	}
	for (uint32_t k = 0; k < versions.count; k++)
		*files = labels_with(a, files, versions.items[k], unsure_at);
}

/* Returns only those versions of release files that belong to outermost binds. Within one release,
 * a bind's version covers the binds inside it. */
static struct strings list_outermost(struct arena *a, struct strings versions)
{
	struct strings outermost = { 0 };

	for (uint32_t i = 0; i < versions.count; i++) {
		int is_inner = 0;

		for (uint32_t k = 0; k < versions.count; k++)
			is_inner |= is_version_within(a, versions.items[i], versions.items[k]) &&
				    !is_version_within(a, versions.items[k], versions.items[i]);
		if (!is_inner)
			outermost = strings_with(a, &outermost, versions.items[i]);
	}
	return outermost;
}

static struct strings list_versions(struct arena *a, struct labels files)
{
	struct strings all = { 0 };

	for (uint32_t i = 0; i < files.count; i++)
		all = strings_with(a, &all, files.items[i].key);
	return all;
}

/* Returns the project's current `files`, and adds the volumes of its services' binds to
 * `folders`. */
static struct labels find_files(struct arena *a, const struct state *s, const char *project,
				struct strings *folders)
{
	const struct revision *newest = revisions_newest(s, project);
	struct labels files = newest ? newest->files : (struct labels){ 0 };
	struct strings gained = { 0 };
	struct stacks_cursor it;

	for (const struct service *now = stacks_first(&s->stacks, project, &it); now;
	     now = stacks_next(&it)) {
		if (!slice_is(slice_of(revisions_stack_of(now)), project))
			continue;
		const struct labels persistent =
			persistent_folders(a, now->spec.task_template.container_spec);
		const struct service *old = revisions_namesake(newest, now);

		for (uint32_t i = 0; i < persistent.count; i++)
			*folders = strings_with(a, folders, persistent.items[i].key);
		if (!files.count) /* the revision lists no files, so take those of every service */
			add_gained(a, NULL, now, &gained);
		else if (old)
			add_gained(a, old, now, &gained);
	}
	overlay_versions(a, &files, list_outermost(a, gained), "");
	return files;
}

static bool is_in_folder(struct arena *a, const char *version, const char *folder)
{
	const char *path = tracked_path(a, folder);

	return path && host_path_is_within(tracked_bind(a, version), path);
}

/* Returns the present `files`, without the folders that no service binds. */
static struct labels find_mounted_files(struct arena *a, const struct state *s, const char *project)
{
	struct strings folders = { 0 };
	const struct labels all = find_files(a, s, project, &folders);
	struct labels mounted = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		for (uint32_t k = 0; k < folders.count; k++) {
			if (is_in_folder(a, all.items[i].key, folders.items[k]))
				mounted = labels_with(a, &mounted, all.items[i].key,
						      all.items[i].value);
		}
	}
	return mounted;
}

bool wanted_files_revise(struct arena *a, const struct state *s, const struct map *changed,
			 struct slice synced, struct revision *r)
{
	const struct labels before = find_mounted_files(a, s, r->stack);
	const struct revision *target =
		state_find(s, OBJECT_REVISION, revisions_id(a, r->stack, r->restores));
	struct strings gained = { 0 }, named = { 0 };
	int is_rollback = target != NULL;

	for (const struct map_entry *e = map_first(changed); e; e = map_next(e)) {
		const struct service *now = e->value;

		if (!slice_is(slice_of(revisions_stack_of(now)), r->stack))
			continue;
		add_gained(a, state_service(s, e->key.data), now, &gained);
		is_rollback |= !now->spec_version && now->update_status &&
			       now->update_status->state == UPDATE_ROLLBACK_STARTED;
	}
	while (synced.len)
		named = strings_with(a, &named, arena_str(a, slice_cut(&synced, '\n')));
	r->files = before;
	overlay_versions(a, &r->files, list_outermost(a, gained),
			 is_rollback ? "" : arena_printf(a, "%ju", s->applied));
	overlay_versions(a, &r->files, target ? list_versions(a, target->files) : named, "");
	bool differs = r->files.count != before.count;

	for (uint32_t i = 0; i < before.count; i++)
		differs |= !labels_get(&r->files, before.items[i].key);
	return differs;
}

const char *wanted_files_project(struct arena *a, const struct volume *v)
{
	struct slice below = slice_of(v->name + strlen(PROJECTS_FOLDER "/"));

	return arena_str(a, slice_cut(&below, '/'));
}

bool wanted_files_is_replaced(struct arena *a, const struct state *s, const struct volume *v)
{
	const struct project_record *record = state_project(s, wanted_files_project(a, v));

	return v->replaced && v->key && record &&
	       !slice_is(slice_of(labels_get(&record->replaced, v->key)),
			 arena_printf(a, "%ju", v->replaced));
}

static struct tracked_folder find_folder_files(struct arena *a, const struct state *s,
					       const struct volume *v, struct wanted_files_study *x)
{
	struct tracked_folder f = { .volume = v->name };
	const char *project = wanted_files_project(a, v);

	if (!x->project || strcmp(x->project, project) != 0) {
		*x = (struct wanted_files_study){ .project = project };
		x->files = find_files(a, s, project, &x->folders);
	}
	const struct labels files = x->files;

	for (uint32_t i = 0; i < files.count && strings_have(&x->folders, v->name); i++) {
		uint64_t at;

		if (!is_in_folder(a, files.items[i].key, v->name))
			continue;
		f.versions = strings_with(a, &f.versions, files.items[i].key);
		if (slice_to_u64(slice_of(files.items[i].value), UINT64_MAX, &at) == 0 &&
		    at > f.unsure_at)
			f.unsure_at = at;
	}
	strings_sort(&f.versions);
	return f;
}

struct tracked_folder wanted_files_find(struct arena *a, const struct state *s,
					const struct volume *v)
{
	return find_folder_files(a, s, v, &(struct wanted_files_study){});
}

void wanted_files_order(struct arena *a, const struct state *s, const struct volume *v,
			const char *node_id, struct wanted_files_study *study, struct list *tracked)
{
	const struct volume_holder *home = volume_home(v);

	if (!tracked_path(a, v->name) || !home || strcmp(home->node_id, node_id) != 0)
		return;
	tracked->items =
		arena_grow(a, tracked->items, tracked->count, sizeof(struct tracked_folder));
	*LIST_AT(tracked, struct tracked_folder, tracked->count++) =
		find_folder_files(a, s, v, study);
}
