/* Implements restore_sharers.h. */
#include "applets/manager/backups/restore_sharers.h"
#include <string.h>
#include "applets/manager/pass/current_task.h"
#include "applets/manager/state/mounted.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/data_writers.h"
#include "applets/manager/mounts/database.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/project.h"

static bool is_of_stack(const struct service *s, const char *stack)
{
	return slice_is(slice_of(labels_get(&s->spec.labels, VOLUME_STACK_LABEL)), stack);
}

/* ---- the project's own paths ---- */

static const char *find_key(const struct restore_sharers *x, const char *name)
{
	const struct volume *v = state_volume(x->state, name);

	for (uint32_t i = 0; i < x->run->parts.count; i++) {
		const struct offsite_run_part *p =
			LIST_AT(&x->run->parts, struct offsite_run_part, i);

		if (p->key && strcmp(p->name, name) == 0)
			return p->key;
	}
	return v ? v->key : NULL;
}

/* Returns true if the path is inside the checkout, which may be NULL. The checkout "/" contains no
 * path, or else all of the host would belong to the project. */
static bool is_in_checkout(const char *path, const char *checkout)
{
	return checkout && checkout[0] == '/' && checkout[1] && host_path_is_within(path, checkout);
}

/* Returns true if the path belongs to the project. That includes folders of an earlier checkout,
 * which stay where they are when a later `up` comes from another one. */
static bool is_in_project(const struct restore_sharers *x, const char *name, const char *path)
{
	const struct project_record *record = state_project(x->state, x->stack);
	const char *own_key = arena_printf(x->arena, "%s:.", x->stack);

	if (host_path_is_within(path, projects_folder(x->arena, x->stack, "")))
		return true;
	if (data_writers_lies_outside(x->arena, x->state, x->stack, path))
		return false;
	if (*name == '/' && slice_has_prefix(slice_of(find_key(x, name)), own_key))
		return true;
	for (uint32_t i = 0; record && i < record->folders.count; i++) {
		const struct label *folder = &record->folders.items[i];

		if (slice_has_prefix(slice_of(folder->key), own_key) &&
		    is_in_checkout(path, persistent_path(folder->value)))
			return true;
	}
	for (struct map_entry *e = state_first(x->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (is_of_stack(s, x->stack) &&
		    is_in_checkout(path, labels_get(&s->spec.labels, PROJECT_FOLDER_LABEL)))
			return true;
	}
	return record && is_in_checkout(path, record->checkout);
}

/* ---- other users ---- */

static bool has_started(const struct state *state, const struct task *t)
{
	(void)state;
	return pinned_has_started(t);
}

/* Returns false if the service is known to use the paths of another host than the data's. */
static bool may_share_host(const struct restore_sharers *x, const struct service *s,
			   const char *name)
{
	const struct volume_holder *home = volume_home(state_volume(x->state, name));
	const struct task *last = current_task_newest(x->state, s->meta.id, has_started);

	return !home || !last || s->spec.mode.global || strcmp(last->node_id, home->node_id) == 0;
}

/* Returns true if the service mounts the volume or folder `name`. A bind above the path is ignored:
 * a file manager, for example, binds the folders of all projects. path: where the data is on its
 * host, or NULL. */
static bool is_user(const struct restore_sharers *x, const struct service *s, const char *name,
		    const char *path)
{
	if (!s->spec.task_template.container_spec || offsite_is_restore_test(s->spec.name))
		return false;
	if (*name != '/' && mounted_by_service(x->arena, s, name, NULL))
		return true;
	const struct task first = mounted_slot_task(s, 1);

	return path && bind_volume_has_path(x->arena, x->state, &first, path) &&
	       may_share_host(x, s, name);
}

static const char *name_user(struct arena *a, const struct service *s)
{
	const char *stack = labels_get(&s->spec.labels, VOLUME_STACK_LABEL);

	return stack ? arena_printf(a, "project %s", stack) :
		       arena_printf(a, "service %s", s->spec.name);
}

/* Returns such names as "project wiki", sorted. Includes a project that is down if it wrote
 * last. */
static struct strings list_other_users(const struct restore_sharers *x, const char *name,
				       const char *path)
{
	const struct volume *v = state_volume(x->state, name);
	struct strings users = { 0 };

	if (v && v->project && strcmp(v->project, x->stack) != 0)
		users = strings_with(x->arena, &users,
				     arena_printf(x->arena, "project %s", v->project));
	for (struct map_entry *e = state_first(x->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (is_of_stack(s, x->stack) || !is_user(x, s, name, path))
			continue;
		const char *user = name_user(x->arena, s);

		if (!strings_have(&users, user))
			users = strings_with(x->arena, &users, user);
	}
	strings_sort(&users);
	return users;
}

/* Returns who else may use the volume or folder, or NULL if only the stack does. */
static const char *explain_volume(const struct restore_sharers *x, const char *name)
{
	struct arena *a = x->arena;
	const char *path = bind_volume_path(a, x->state, x->saved, name);
	const struct strings users = list_other_users(x, name, path);
	const char *text = arena_printf(a, "%s %s", *name == '/' ? "folder" : "volume", name);

	if (path && path != name)
		text = arena_printf(a, "%s, in %s,", text, path);
	for (uint32_t i = 0; i < users.count; i++)
		text = arena_printf(a, "%s %s %s", text, i ? "and" : "is shared with",
				    users.items[i]);
	if (users.count)
		return text;
	if (!path || is_in_project(x, name, path))
		return NULL;
	return arena_printf(a, "%s is outside the project", text);
}

/* Returns the volumes and folders that a load of the service's dump may change. */
static struct strings list_database(const struct restore_sharers *x, const char *service)
{
	const struct service *db = state_find_name(x->state, OBJECT_SERVICE, service);
	const char *prefix = arena_printf(x->arena, "%s:", service);
	struct strings names = { 0 };

	if (db)
		return database_find(x->arena, x->state, db,
				     labels_get(&x->saved->image_volumes, service))
			.volumes;
	for (uint32_t i = 0; i < x->run->mounts.count; i++) {
		const struct label *mount = &x->run->mounts.items[i];

		if (slice_has_prefix(slice_of(mount->key), prefix))
			names = strings_with(x->arena, &names, mount->value);
	}
	return names;
}

struct strings restore_sharers_explain(const struct restore_sharers *x, int kind,
				       const char *target)
{
	const struct strings changed =
		kind == RESTIC_DUMP ? list_database(x, target) : (struct strings){ &target, 1 };
	struct strings lines = { 0 };

	for (uint32_t i = 0; i < changed.count; i++) {
		const char *why = explain_volume(x, changed.items[i]);

		if (why)
			lines = strings_with(x->arena, &lines, why);
	}
	return lines;
}

bool restore_sharers_is_mounted(const struct restore_sharers *x, const char *name)
{
	for (struct map_entry *e = state_first(x->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (is_of_stack(s, x->stack) && is_user(x, s, name, *name == '/' ? name : NULL))
			return true;
	}
	return false;
}
