/* Implements unfit_files.h. */
#include "applets/manager/mounts/unfit_files.h"
#include <string.h>
#include "applets/manager/placement/node_query.h"
#include "applets/manager/mounts/wanted_files.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

#define OTHER_FILES \
	"%s has files of another release in %s: run 'swarmbox " \
	"compose up' with the files that you want"

/* Returns a bind whose files on the host are not of the wanted release, or NULL. Skips a bind that
 * contains a bind of another release, because it has no single version to compare. */
static const char *find_unfit_bind(struct arena *a, struct strings wanted, struct strings present)
{
	for (uint32_t i = 0; i < present.count; i++) {
		const char *bind = tracked_bind(a, present.items[i]);
		int is_mounted = 0, fits = 0;

		for (uint32_t k = 0; k < wanted.count; k++) {
			const char *other = tracked_bind(a, wanted.items[k]);

			is_mounted |= strcmp(bind, other) == 0;
			if (strcmp(bind, other) == 0)
				fits |= strings_have(&present, wanted.items[k]);
			else
				fits |= host_path_is_within(other, bind);
		}
		if (is_mounted && !fits)
			return bind;
	}
	return NULL;
}

/* Returns the versions of the binds' files that the project's last `up` recorded. A folder whose
 * node stores no earlier versions has these files, unless its data was replaced. */
static struct strings list_recorded(struct arena *a, const struct state *s, const char *project,
				    struct strings wanted)
{
	const struct project_record *record = state_project(s, project);
	struct strings all = { 0 };

	for (uint32_t i = 0; record && i < wanted.count; i++)
		all = strings_with(
			a, &all,
			tracked_version(a, tracked_bind(a, wanted.items[i]), &record->files));
	return all;
}

/* Returns true if a task on the node uses v and is not stopped. If there is no such task, the node
 * updates v's files only when the next task starts. */
static bool has_unstopped_task(const struct state *s, const struct volume *v, const char *node_id)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_occupies_node(t) && strcmp(t->node_id, node_id) == 0 &&
		    condition_of_task(t) != SLOT_STOPPED && condition_of_task(t) != SLOT_HALTED)
			return true;
	}
	return false;
}

struct unfit_files unfit_files_of_volume(struct arena *a, const struct state *s,
					 const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	if (!home || !tracked_path(a, v->name) || v->arrival ||
	    !node_query_is_up(s, home->node_id) || !has_unstopped_task(s, v, home->node_id))
		return (struct unfit_files){ 0 };
	const char *project = wanted_files_project(a, v);
	const struct strings wanted = wanted_files_find(a, s, v).versions;
	struct unfit_files found = { .has_store = home->tracked.count > 0 };
	const char *bind = find_unfit_bind(
		a, wanted, found.has_store ? home->tracked : list_recorded(a, s, project, wanted));

	if (bind && (found.has_store || !v->replaced))
		found.other = arena_printf(a, "project " OTHER_FILES, project, bind);
	if (!home->edited.count || !wanted.count)
		return found;
	const char *names = home->edited.items[0];

	for (uint32_t i = 1; i < home->edited.count; i++)
		names = arena_printf(a, "%s, %s", names, home->edited.items[i]);
	if (home->edited.count >= TRACKED_LEFT_MAX)
		names = arena_printf(a, "%s, and perhaps more", names);
	if (wanted_files_is_replaced(a, s, v))
		found.changed = arena_printf(
			a,
			"the data of project %s was replaced, and differs from its release in %s: "
			"run 'swarmbox compose up' to restore the release's files",
			project, names);
	else
		found.changed = arena_printf(
			a,
			"project %s keeps files that were changed on its host instead of its "
			"release's %s: run 'swarmbox compose up' with --keep-host-files or "
			"--replace-host-files",
			project, names);
	return found;
}

const char *unfit_files_of_checkout(struct arena *a, const struct service *s)
{
	if (!labels_get(&s->spec.labels, PROJECTS_WANTED_LABEL))
		return NULL;
	return arena_printf(a, "service " OTHER_FILES, s->spec.name,
			    "its checkout since a rollback");
}
