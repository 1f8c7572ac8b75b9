/* Implements moved_folders.h. A folder that is still there keeps its place in a rollback: the user
 * may want to undo `up --folders=checkout`. */
#include "applets/manager/mounts/moved_folders.h"
#include <string.h>
#include "applets/manager/mounts/vanished.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"

/* Returns the name (the host path) that the folder with this key has in the service's present spec,
 * or else in its project's record; or NULL. */
static const char *find_present_name(struct arena *a, const struct state *s,
				     const struct service_spec *now, const char *key)
{
	const struct labels folders =
		persistent_folders(a, now ? now->task_template.container_spec : NULL);

	for (uint32_t i = 0; i < folders.count; i++) {
		if (strcmp(folders.items[i].value, key) == 0)
			return folders.items[i].key;
	}
	const struct project_record *project =
		state_project(s, arena_str(a, (struct slice){ key, strcspn(key, ":") }));

	return project ? labels_get(&project->folders, key) : NULL;
}

/* Returns the present name of a bound folder if it has moved to another path in a checkout, else
 * NULL. */
static const char *find_new_name(struct arena *a, const struct state *s,
				 const struct service_spec *now, const struct label *folder)
{
	const char *name = *folder->value ? find_present_name(a, s, now, folder->value) : NULL;

	if (!name || !persistent_path(name) || strcmp(name, folder->key) == 0 ||
	    persistent_is_tie(name) != persistent_is_tie(folder->key))
		return NULL;
	return projects_is_own(persistent_path(name)) ||
			       projects_is_own(persistent_path(folder->key)) ?
		       NULL :
		       name;
}

/* Returns whether the folder has vanished from its host. An unknown folder counts as vanished,
 * because the swarm forgets a vanished folder as soon as no service uses it. */
static bool is_folder_gone(const struct state *s, const char *name)
{
	const struct volume_holder *home = volume_home(state_volume(s, name));

	return !persistent_is_tie(name) && (!home || vanished_is_holder(home));
}

static void move_binds(struct arena *a, struct container_spec *c, const char *from, const char *to)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (m->source && *m->source == '/' && host_path_is_within(m->source, from))
			m->source = arena_printf(a, "%s%s", to, m->source + strlen(from));
	}
}

void moved_folders_follow(struct arena *a, const struct state *s, const struct service_spec *now,
			  struct service_spec *former)
{
	struct container_spec *c = former->task_template.container_spec;
	const struct labels folders = persistent_folders(a, c);
	const struct label *end = folders.items ? folders.items + folders.count : NULL;
	int has_moved = 0;

	for (const struct label *f = folders.items; f != end; f++)
		has_moved |= is_folder_gone(s, f->key) && find_new_name(a, s, now, f);
	if (!has_moved)
		return;
	c->labels = labels_without(a, &c->labels, FOLDERS_LABEL);
	for (const struct label *f = folders.items; f != end; f++) {
		const int follows = persistent_is_tie(f->key) || is_folder_gone(s, f->key);
		const char *name = follows ? find_new_name(a, s, now, f) : NULL;

		if (name)
			move_binds(a, c, persistent_path(f->key), persistent_path(name));
		persistent_add_folder(a, c, name ? name : f->key, f->value);
	}
}
