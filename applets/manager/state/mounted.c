/* Implements mounted.h. */
#include "applets/manager/state/mounted.h"
#include <string.h>
#include "applets/manager/state/state.h"
#include "applets/lib/engine/template.h"
#include "applets/lib/model/settings.h"

#define PLAIN_SLOT "{{" SLOT_TEMPLATE "}}"

static bool is_local_volume(const struct mount *m)
{
	const struct driver_config *driver = m->volume_options ? m->volume_options->driver : NULL;

	if (!m->source || !*m->source || (m->type && *m->type && strcmp(m->type, "volume") != 0) ||
	    strstr(m->source, ".Task.ID") || strstr(m->source, ".Task.Name"))
		return false;
	return !driver || volume_is_local(slice_of(driver->name),
					  slice_of(labels_get(&driver->options, "device")));
}

enum local_data mounted_data(const struct task_spec *spec)
{
	const struct container_spec *c = spec->container_spec;
	enum local_data data = persistent_has_folders(c) ? DATA_OF_NODE : DATA_NONE;

	for (uint32_t i = 0; c && i < c->mounts.count && data != DATA_OF_SLOT; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (is_local_volume(m))
			data = strstr(m->source, SLOT_TEMPLATE) ? DATA_OF_SLOT : DATA_OF_NODE;
	}
	return data;
}

/* The state calls this to index each task, so the usual template bypasses the interpreter. */
const char *mounted_expand(struct arena *a, const struct task *t, const char *source)
{
	static const struct template_node any = { "{{.Node.ID}}", "{{.Node.Hostname}}",
						  "{{.Node.Platform.OS}}",
						  "{{.Node.Platform.Architecture}}" };
	const char *at = strstr(source, "{{");

	if (!at)
		return source;
	if (t->slot && slice_has_prefix(slice_of(at), PLAIN_SLOT) && !strstr(at + 1, "{{"))
		return arena_printf(a, "%.*s%ju%s", (int)(at - source), source, t->slot,
				    at + strlen(PLAIN_SLOT));
	return template_expand(a, &(struct template_values){ .task = t, .node = &any }, source,
			       NULL);
}

bool mounted_has_any(const struct task *t)
{
	return t->group_volumes.count || mounted_data(&t->spec) != DATA_NONE;
}

static void add_mounted(struct arena *a, struct list *all, struct mounted one)
{
	if (mounted_find(all, one.name))
		return;
	volume_id(one.name, one.id);
	all->items = arena_grow(a, all->items, all->count, sizeof(one));
	*LIST_AT(all, struct mounted, all->count++) = one;
}

static bool is_followed_mount(const struct mount *m)
{
	return slice_is(slice_of(m->type), MOUNTED_FOLLOWED);
}

struct list mounted_by_task(struct arena *a, const struct task *t)
{
	const struct container_spec *c = t->spec.container_spec;
	const struct labels folders = persistent_folders(a, c);
	struct list all = { 0 };

	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		const char *name = is_local_volume(m) ? mounted_expand(a, t, m->source) : NULL;

		/* The engine refuses such a volume. A name that is a path would be mistaken for a
		 * folder. */
		if (!name || !*name || strlen(name) > VOLUME_NAME_MAX || persistent_path(name))
			continue;
		const int is_of_slot = t->slot && strstr(m->source, SLOT_TEMPLATE);

		add_mounted(a, &all,
			    (struct mounted){ name, .mount = m, .is_of_slot = is_of_slot });
	}
	for (uint32_t i = 0; i < folders.count; i++) {
		struct mount *m = arena_new(a, sizeof(*m));

		*m = (struct mount){ .type = "bind", .source = folders.items[i].key };
		add_mounted(a, &all, (struct mounted){ m->source, .mount = m });
	}
	for (uint32_t i = 0; i < t->group_volumes.count; i++) {
		const struct mount *m = LIST_AT(&t->group_volumes, struct mount, i);

		if (m->source)
			add_mounted(a, &all,
				    (struct mounted){ m->source, .mount = m, .is_of_group = 1,
						      .is_followed = is_followed_mount(m) });
	}
	return all;
}

bool mounted_is_followed(const struct task *t, const char *name)
{
	for (uint32_t i = 0; i < t->group_volumes.count; i++) {
		const struct mount *m = LIST_AT(&t->group_volumes, struct mount, i);

		if (is_followed_mount(m) && slice_is(slice_of(m->source), name))
			return true;
	}
	return false;
}

struct task mounted_slot_task(const struct service *s, uint64_t slot)
{
	return (struct task){ .meta.id = "",
			      .spec = s->spec.task_template,
			      .service_id = s->meta.id ? s->meta.id : "",
			      .service_name = s->spec.name,
			      .service_labels = s->spec.labels,
			      .slot = slot };
}

struct list mounted_by_slot(struct arena *a, const struct service *s, uint64_t slot)
{
	const struct task t = mounted_slot_task(s, slot);

	return mounted_by_task(a, &t);
}

const struct mounted *mounted_find(const struct list *all, const char *name)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(LIST_AT(all, struct mounted, i)->name, name) == 0)
			return LIST_AT(all, struct mounted, i);
	}
	return NULL;
}

/* Returns true if all replicas mount a volume of just that name. */
static bool has_plain_volume(const struct container_spec *c, const char *name)
{
	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (m->source && strcmp(m->source, name) == 0)
			return is_local_volume(m) && volume_name_is_valid(name);
	}
	return false;
}

/* A per-replica volume has the replica's number in its name. So only the numbers that occur in
 * `name` are tried, instead of all replicas. */
bool mounted_by_service(struct arena *a, const struct service *s, const char *name, uint64_t *slot)
{
	if (has_plain_volume(s->spec.task_template.container_spec, name)) {
		if (slot)
			*slot = 0;
		return true;
	}
	enum local_data data = mounted_data(&s->spec.task_template);
	struct list all = data == DATA_NONE ? (struct list){ 0 } : mounted_by_slot(a, s, 1);
	const struct mounted *found = mounted_find(&all, name);
	uint64_t number = 1;

	for (const char *from = name; *from && !found && data == DATA_OF_SLOT; from++) {
		number = 0;
		for (const char *at = from; !found && *at >= '0' && *at <= '9'; at++) {
			number = 10 * number + (uint64_t)(*at - '0');
			if (!number || number > REPLICAS_MAX)
				break;
			all = mounted_by_slot(a, s, number);
			found = mounted_find(&all, name);
		}
	}
	if (found && slot)
		*slot = found->is_of_slot ? number : 0;
	return found != NULL;
}

bool mounted_runs_one_task(const struct service_spec *spec)
{
	const struct service_mode *mode = &spec->mode;

	if (mode->replicated_job)
		return !mode->replicated_job->max_concurrent ||
		       *mode->replicated_job->max_concurrent <= 1;
	return mode->replicated &&
	       (!mode->replicated->replicas || *mode->replicated->replicas <= 1);
}

bool mounted_may_leave(const struct state *s)
{
	const struct cluster *c = state_cluster(s);

	return c && settings_of_swarm(&c->spec).volumes_mode == VOLUMES_LEAVE;
}

bool mounted_is_pinned(const struct state *s, const struct service_spec *spec,
		       const struct mounted *m)
{
	if (spec->mode.global || spec->mode.global_job ||
	    volume_is_shared(state_find(s, OBJECT_VOLUME, m->id)))
		return false;
	if (m->is_of_slot || m->is_of_group)
		return true;
	/* persistent_has_folders comes last, because it is slow: it reads all mounts. */
	return ((mounted_runs_one_task(spec) || persistent_stays_together(spec, m->name)) &&
		(!mounted_may_leave(s) || settings_of_service(spec).copy_every_ns)) ||
	       persistent_has_folders(spec->task_template.container_spec);
}
