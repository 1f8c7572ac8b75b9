/* Implements database.h.
 *
 * Easy to get wrong: `compose up` mounts a volume at each VOLUME of the image, even if the database
 * keeps its data elsewhere. So only a mount that the user has declared shows that the database uses
 * that path. */
#include "applets/manager/mounts/database.h"
#include <string.h>
#include "applets/manager/state/mounted.h"
#include "applets/manager/mounts/data_writers.h"
#include "applets/manager/mounts/nested.h"
#include "base/path.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"

/* Returns the service's newest task that has reported its volumes, or has run without any; or
 * nullptr. */
static const struct task *find_telling_task(const struct state *state, const struct service *s)
{
	const struct task *last = nullptr;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct container_status *c = t->status.container_status;

		if (c && (t->running_at || c->image_volumes.count || c->anonymous.count) &&
		    condition_is_newer(t, last))
			last = t;
	}
	return last;
}

struct strings database_undeclared(struct arena *a, const struct state *state,
				   const struct service *s)
{
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct task *t = find_telling_task(state, s);
	struct strings paths = {};

	for (uint32_t i = 0; t && i < t->status.container_status->anonymous.count; i++) {
		const char *path = t->status.container_status->anonymous.items[i];

		if (!persistent_find_mount(c, path) && !settings_of_container(c).shared_volumes)
			paths = strings_with(a, &paths, path);
	}
	return paths;
}

bool database_has_release_files(struct arena *a, const struct state *state, const struct service *s,
				const char *folder)
{
	const struct labels folders = persistent_folders(a, s->spec.task_template.container_spec);

	return nested_has_release_files(a, state, labels_get(&folders, folder));
}

/* ---- the data's paths in the container ---- */

static struct strings list_image_volumes(struct arena *a, const struct task *t, const char *known)
{
	struct strings all = {};

	if (t && t->status.container_status->image_volumes.count)
		return t->status.container_status->image_volumes;
	for (struct slice rest = slice_of(known); rest.len;)
		all = strings_with(a, &all, path_clean(a, "/", slice_cut(&rest, '\n')));
	return all;
}

/* Returns the absolute paths in the environment variables whose "NAME=" begins with the prefix. */
static struct strings list_variable_paths(struct arena *a, const struct container_spec *c,
					  const char *prefix)
{
	struct strings all = {};

	for (uint32_t i = 0; i < c->env.count; i++) {
		if (!slice_has_prefix(slice_of(c->env.items[i]), prefix))
			continue;
		for (const char *at = strchr(c->env.items[i], '/'); at; at = strchr(at, '/')) {
			const struct slice path = { at, strcspn(at, " '\"") };

			all = strings_with(a, &all, path_clean(a, "/", path));
			at += path.len;
		}
	}
	return all;
}

static bool is_below_any_path(const char *target, const struct strings *paths)
{
	for (uint32_t i = 0; i < paths->count; i++) {
		if (host_path_is_within(target, paths->items[i]))
			return true;
	}
	return false;
}

static bool overlaps_any_path(const char *target, const struct strings *paths)
{
	for (uint32_t i = 0; i < paths->count; i++) {
		if (host_path_is_within(paths->items[i], target))
			return true;
	}
	return is_below_any_path(target, paths);
}

/* ---- the mounts ---- */

struct written_mount {
	const struct mount *mount;
	const char *target;
	/* the name of the mount's volume, or of the persistent folder that contains it; or
	 * nullptr */
	const char *name;
};

static const char *name_written_mount(struct arena *a, const struct task *t, const struct mount *m)
{
	const struct labels folders = persistent_folders(a, t->spec.container_spec);
	const char *path = persistent_bind_name(a, m);

	for (uint32_t i = 0; path && !labels_get(&folders, path) && i < folders.count; i++) {
		if (host_path_is_within(path, folders.items[i].key))
			return folders.items[i].key;
	}
	return path || !slice_of(m->source).len ? path : mounted_expand(a, t, m->source);
}

/* Returns the mounts that can hold a database: struct written_mount. */
static struct list list_written_mounts(struct arena *a, const struct state *state,
				       const struct service *s, const struct task *last)
{
	const struct task t = mounted_slot_task(s, last && last->slot ? last->slot : 1);
	const struct list *mounts = &t.spec.container_spec->mounts;
	struct written_mount *all = arena_array(a, mounts->count + 1, sizeof(*all));
	uint32_t count = 0;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);
		const char *name = name_written_mount(a, &t, m);
		const struct volume *v = name ? state_volume(state, name) : nullptr;
		const int is_of_host = name && *name == '/' && !persistent_bind_name(a, m);

		if (!m->read_only && !is_of_host && !(v && volume_is_file(v)) &&
		    !projects_version_of(m->source).len)
			all[count++] =
				(struct written_mount){ m, path_clean(a, "/", slice_of(m->target)),
							name };
	}
	return (struct list){ all, count };
}

/* Returns true if files at that path go to the mount, and not to an undeclared volume within it. */
static bool is_path_in_mount(const char *path, const char *target, const struct strings *undeclared)
{
	for (uint32_t i = 0; i < undeclared->count; i++) {
		if (host_path_is_within(path, undeclared->items[i]) &&
		    host_path_is_within(undeclared->items[i], target))
			return false;
	}
	return host_path_is_within(path, target);
}

/* The paths that show where a service's database is stored. All are paths in its container. */
struct data_paths {
	struct strings of_image; /* the image's VOLUMEs */
	/* the image's VOLUMEs whose content is lost when the task ends */
	struct strings undeclared;
	struct strings pgdata; /* the path in PGDATA */
	/* The WAL's folder. PostgreSQL refuses to initialise while an old WAL exists, wherever it
	 * is. */
	struct strings wal;
	bool has_match; /* a mount that the user has declared overlaps a VOLUME */
	/* PGDATA is inside a mount; or, without PGDATA, a mount is inside a VOLUME */
	bool is_in_mount;
};

static bool holds_data_path(const struct data_paths *paths, const struct written_mount *m)
{
	if (paths->pgdata.count)
		return is_path_in_mount(paths->pgdata.items[0], m->target, &paths->undeclared);
	if (is_below_any_path(m->target, &paths->undeclared))
		return false;
	return is_below_any_path(m->target, &paths->of_image);
}

static void match_mounts(struct data_paths *paths, const struct list *mounts)
{
	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct written_mount *m = LIST_AT(mounts, struct written_mount, i);

		if (!persistent_is_of_image(m->mount) &&
		    overlaps_any_path(m->target, &paths->of_image))
			paths->has_match = true;
		if (holds_data_path(paths, m))
			paths->is_in_mount = true;
	}
}

enum mount_role {
	MOUNT_UNRELATED,
	MOUNT_RULED_OUT, /* it might have the data, but a mounted PGDATA lies elsewhere */
	MOUNT_NEEDED,
};

static enum mount_role classify_mount(struct arena *a, const struct state *state,
				      const struct service *s, const struct data_paths *paths,
				      const struct written_mount *m)
{
	if (overlaps_any_path(m->target, &paths->of_image))
		return MOUNT_NEEDED;
	if (overlaps_any_path(m->target, &paths->pgdata) ||
	    overlaps_any_path(m->target, &paths->wal))
		return MOUNT_NEEDED;
	/* The user has mounted the image's own place for the data. */
	if (paths->has_match)
		return MOUNT_UNRELATED;
	/* The mount has no volume, like a tmpfs. */
	if (!m->name && !persistent_is_nameless(m->mount))
		return MOUNT_UNRELATED;
	/* The folder has the project's code or configuration. */
	if (m->name && database_has_release_files(a, state, s, m->name))
		return MOUNT_UNRELATED;
	return paths->pgdata.count && paths->is_in_mount ? MOUNT_RULED_OUT : MOUNT_NEEDED;
}

struct database database_find(struct arena *a, const struct state *state, const struct service *s,
			      const char *known)
{
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct task *last = find_telling_task(state, s);
	const struct list mounts = list_written_mounts(a, state, s, last);
	struct data_paths paths = {
		.of_image = list_image_volumes(a, last, known),
		.undeclared = database_undeclared(a, state, s),
		.pgdata = list_variable_paths(a, c, "PGDATA="),
		.wal = list_variable_paths(a, c, "POSTGRES_INITDB_"),
	};
	struct database db = { .pgdata = paths.pgdata.count ? paths.pgdata.items[0] : nullptr };

	match_mounts(&paths, &mounts);
	for (uint32_t i = 0; i < mounts.count; i++) {
		const struct written_mount *m = LIST_AT(&mounts, struct written_mount, i);

		switch (classify_mount(a, state, s, &paths, m)) {
		case MOUNT_UNRELATED:
			break;
		case MOUNT_RULED_OUT:
			if (m->name)
				db.volumes = strings_with(a, &db.volumes, m->name);
			break;
		case MOUNT_NEEDED:
			if (m->name) {
				db.volumes = strings_with(a, &db.volumes, m->name);
				db.needed = strings_with(a, &db.needed, m->name);
			} else {
				db.unkept = m->target;
			}
			break;
		}
	}
	/* The data is in a mount, so ignore unmounted VOLUMEs. An image may declare further ones,
	 * such as MongoDB's for a configuration server. */
	if (paths.is_in_mount)
		return db;
	if (db.pgdata)
		db.unkept = db.pgdata;
	else if (paths.undeclared.count)
		db.unkept = paths.undeclared.items[0];
	return db;
}
