/* Implements bind_volume.h. */
#include "applets/manager/mounts/bind_volume.h"
#include <string.h>
#include "applets/manager/state/mounted.h"
#include "applets/manager/mounts/data_writers.h"
#include "base/path.h"
#include "applets/lib/model/offsite.h"

/* Returns a mount that creates the volume, or NULL: an external volume has none. */
static const struct mount *find_creating_mount(struct arena *a, const struct state *state,
					       const struct volume *v)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct list all = state_mounted(a, state, t);
		const struct mounted *m = mounted_find(&all, v->name);
		const struct volume_options *o = m ? m->mount->volume_options : NULL;

		if (o && task_is_active(t) && (o->driver || volume_is_declared(m->mount)))
			return m->mount;
	}
	return NULL;
}

static struct labels find_saved_options(const struct repository *r, const char *name)
{
	for (uint32_t i = r ? r->runs.count : 0; i-- > 0;) {
		const struct list *parts = &LIST_AT(&r->runs, struct offsite_run, i)->parts;

		for (uint32_t n = 0; n < parts->count; n++) {
			const struct offsite_run_part *p =
				LIST_AT(parts, struct offsite_run_part, n);

			if (p->kind == RESTIC_VOLUME && strcmp(p->name, name) == 0)
				return p->options;
		}
	}
	return (struct labels){ 0 };
}

static struct labels find_asked_options(struct arena *a, const struct state *state,
					const struct repository *saved, const char *name)
{
	const struct volume *v = state_volume(state, name);
	const struct mount *m = v ? find_creating_mount(a, state, v) : NULL;

	if (m)
		return m->volume_options->driver ? m->volume_options->driver->options :
						   (struct labels){ 0 };
	if (v && volume_home(v))
		return v->options;
	return find_saved_options(saved, name);
}

static bool is_same_path(struct arena *a, const char *path, const char *clean)
{
	return path && strcmp(path_clean(a, "/", slice_of(path)), clean) == 0;
}

struct labels bind_volume_options(struct arena *a, const struct state *state,
				  const struct repository *saved, const char *name)
{
	const struct volume_holder *home = volume_home(state_volume(state, name));
	const struct labels asked = find_asked_options(a, state, saved, name);
	struct labels found = { 0 };

	if (!home || !home->device)
		return volume_bind_device(&asked) ? asked : found;
	if (is_same_path(a, volume_bind_device(&asked), home->device))
		return asked;
	found = labels_with(a, &found, "device", home->device);
	found = labels_with(a, &found, "o", "bind");
	return labels_with(a, &found, "type", "none");
}

const char *bind_volume_path(struct arena *a, const struct state *state,
			     const struct repository *saved, const char *name)
{
	if (*name == '/')
		return name;
	const struct labels options = bind_volume_options(a, state, saved, name);
	const char *device = volume_bind_device(&options);

	return device ? path_clean(a, "/", slice_of(device)) : NULL;
}

bool bind_volume_is_of_host(struct arena *a, const struct state *state, const char *name)
{
	const char *path = persistent_path(name) ? NULL : bind_volume_path(a, state, NULL, name);

	return path && data_writers_is_hosts_path(path);
}

bool bind_volume_has_path(struct arena *a, const struct state *state, const struct task *t,
			  const char *path)
{
	const struct list mounted = state_mounted(a, state, t);

	for (uint32_t i = 0; i < mounted.count; i++) {
		const struct mounted *m = LIST_AT(&mounted, struct mounted, i);
		const char *other =
			persistent_path(m->name) ? NULL : bind_volume_path(a, state, NULL, m->name);

		if (other && host_path_is_within(other, path))
			return true;
	}
	return persistent_has_bind(t->spec.container_spec, path);
}
