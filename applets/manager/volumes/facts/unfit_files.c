/* Implements unfit_files.h. */
#include "applets/manager/volumes/facts/unfit_files.h"
#include <string.h>
#include "applets/manager/volumes/facts/bound.h"
#include "applets/manager/volumes/facts/wanted_files.h"
#include "model/kept.h"
#include "model/project.h"

#define OTHER_FILES \
	"%s has files of another release in %s: run 'swarmbox " \
	"compose up' with the files that you want"

/* Returns a bind whose present version no service wants, by itself or with a folder around it; or
 * NULL. */
static const char *find_unfit_bind(struct arena *a, struct strings wanted, struct strings present)
{
	for (uint32_t i = 0; i < present.count; i++) {
		const char *bind = tracked_bind(a, present.items[i]);
		int is_bound = 0, fits = 0;

		for (uint32_t k = 0; k < wanted.count; k++) {
			const char *other = tracked_bind(a, wanted.items[k]);

			is_bound |= strcmp(bind, other) == 0;
			fits |= kept_is_within(bind, other) &&
				strings_have(&present, wanted.items[k]);
		}
		if (is_bound && !fits)
			return bind;
	}
	return NULL;
}

/* A folder without a store has the files of the last `up`, unless its data was replaced. */
static struct strings list_recorded(struct arena *a, const struct state *s, const char *project,
				    struct strings wanted)
{
	struct strings all = { 0 };
	char id[ID_LEN + 1];

	volume_id(project, id);
	const struct project_record *record = state_find(s, OBJECT_PROJECT, id);

	for (uint32_t i = 0; record && i < wanted.count; i++)
		all = strings_with(
			a, &all,
			tracked_version(a, tracked_bind(a, wanted.items[i]), &record->files));
	return all;
}

struct unfit_files unfit_files_of_volume(struct arena *a, const struct state *s,
					 const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	/* Without a task, the node waits for the next start. */
	if (!home || !tracked_path(a, v->name) || v->arrival || !bound_is_up(s, home->node_id) ||
	    !bound_writer(s, v, home->node_id))
		return (struct unfit_files){ 0 };
	struct slice below = slice_of(v->name + strlen(PROJECTS_FOLDER "/"));
	const char *project = arena_str(a, slice_cut(&below, '/'));
	const struct strings wanted = wanted_files_find(a, s, v).versions;
	struct unfit_files found = { .has_store = home->tracked.count > 0 };
	const char *bind = find_unfit_bind(
		a, wanted, found.has_store ? home->tracked : list_recorded(a, s, project, wanted));

	if (bind && (found.has_store || !v->replaced))
		found.other = arena_printf(a, "project " OTHER_FILES, project, bind);
	if (!home->edited.count)
		return found;
	const char *names = home->edited.items[0];

	for (uint32_t i = 1; i < home->edited.count; i++)
		names = arena_printf(a, "%s, %s", names, home->edited.items[i]);
	found.changed = arena_printf(
		a,
		"project %s keeps what has changed on its host, in place of its release's "
		"%s%s: the next 'swarmbox compose up' ends this notice",
		project, names, home->edited.count < TRACKED_LEFT_MAX ? "" : ", and perhaps more");
	return found;
}

const char *unfit_files_of_checkout(struct arena *a, const struct service *s)
{
	if (!labels_get(&s->spec.labels, PROJECTS_WANTED_LABEL))
		return NULL;
	return arena_printf(a, "service " OTHER_FILES, s->spec.name,
			    "its checkout since a rollback");
}
