/* Implements wanted_files.h. */
#include "applets/manager/volumes/facts/wanted_files.h"
#include <string.h>
#include "applets/manager/volumes/facts/bound.h"
#include "model/kept.h"
#include "model/project.h"
#include "model/settings.h"

/* A bind without tracked files has no entry. A path may contain commas. */
static const char *find_version(struct arena *a, const struct container_spec *c, const char *bind)
{
	const char *label = labels_get(&c->labels, PROJECTS_FILES_LABEL);
	const char *all = arena_printf(a, ",%s", label ? label : "");
	const char *entry = strstr(all, arena_printf(a, ",%s=", bind));

	if (!entry)
		return tracked_version(a, bind, &(struct labels){ 0 });
	return arena_printf(a, "%.*s", (int)strlen(bind) + 1 + PROJECTS_VERSION_LEN, entry + 1);
}

void wanted_files_of_spec(struct arena *a, const struct service_spec *spec, const char *folder,
			  struct strings *versions)
{
	const struct container_spec *c = spec->task_template.container_spec;
	const char *project = labels_get(&spec->labels, VOLUME_STACK_LABEL);

	if (!c || !project || !labels_get(&spec->labels, KEPT_COMPOSE_LABEL) ||
	    labels_get(&spec->labels, ONE_OFF_LABEL) ||
	    !kept_is_within(folder, projects_folder(a, project, "")))
		return;
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *source = LIST_AT(&c->mounts, struct mount, i)->source;
		const char *bind = tracked_path(a, source);

		if (!bind || !kept_is_within(source, folder))
			continue;
		const char *version = find_version(a, c, bind);

		if (!strings_have(versions, version))
			*versions = strings_with(a, versions, version);
	}
}

struct tracked_folder wanted_files_find(struct arena *a, const struct state *s,
					const struct volume *v)
{
	struct tracked_folder f = { .volume = v->name };
	const struct service *newest = NULL;
	struct strings seen = { 0 };
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct service *user = state_service(s, t->service_id);

		if (!user || strings_have(&seen, t->service_id))
			continue;
		seen = strings_with(a, &seen, t->service_id);
		wanted_files_of_spec(a, &user->spec, v->name, &f.versions);
		if (!newest || user->spec_version > newest->spec_version)
			newest = user;
	}
	f.is_return = newest && newest->update_status &&
		      newest->update_status->state >= UPDATE_ROLLBACK_STARTED;
	if (f.is_return) {
		f.versions.count = 0;
		wanted_files_of_spec(a, &newest->spec, v->name, &f.versions);
	}
	strings_sort(&f.versions);
	return f;
}

void wanted_files_order(struct arena *a, const struct state *s, const struct volume *v,
			const char *node_id, struct list *tracked)
{
	const struct volume_holder *home = volume_home(v);

	if (!tracked_path(a, v->name) || !home || strcmp(home->node_id, node_id) != 0 ||
	    bound_level(s, node_id) < TRACKED_LEVEL)
		return;
	tracked->items =
		arena_grow(a, tracked->items, tracked->count, sizeof(struct tracked_folder));
	*LIST_AT(tracked, struct tracked_folder, tracked->count++) = wanted_files_find(a, s, v);
}
