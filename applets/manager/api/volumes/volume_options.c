/* Implements volume_options.h. */
#include "applets/manager/api/volumes/volume_options.h"
#include <string.h>
#include "applets/manager/placement/required_volumes.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"

enum { SLOTS_COMPARED = 100 }; /* limited, because each slot may need its templates evaluated */

static struct driver_config driver_of_mount(const struct mount *m)
{
	const struct volume_options *o = m->volume_options;

	return o && o->driver ? *o->driver : (struct driver_config){ .name = NULL };
}

static bool is_other_driver(const struct driver_config *driver)
{
	return !volume_is_local(slice_of(driver->name), SLICE(""));
}

static bool asks_for_options(const struct mount *m)
{
	const struct driver_config driver = driver_of_mount(m);

	return driver.options.count || is_other_driver(&driver);
}

/* Evaluates the templates in the driver's options. Returns false if a template fails, or depends on
 * the node. */
static bool expand_driver(struct arena *a, const struct task *t, struct driver_config *driver)
{
	for (uint32_t i = 0; i < driver->options.count; i++) {
		const char *written = driver->options.items[i].value;
		const char *value = mounted_expand(a, t, written);

		if (!value || strstr(value, "{{"))
			return false;
		if (value != written)
			driver->options = labels_with(a, &driver->options,
						      driver->options.items[i].key, value);
	}
	return true;
}

static bool has_other_options(const struct volume_holder *h, const struct driver_config *driver,
			      uint64_t digest)
{
	if (!h->options) /* not known */
		return false;
	/* If another host has created a plugin's volume, this host's engine knows only its driver,
	 * and not its options. So the driver's name alone also counts as a match. */
	return h->options != digest &&
	       !(is_other_driver(driver) &&
		 h->options == volume_digest(&(struct driver_config){ .name = driver->name }));
}

/* Returns the warning, or NULL. Looks at the task's node; without one, at all nodes. */
static const char *compare_mount(struct arena *a, const struct state *s, const struct task *t,
				 const struct mount *m)
{
	const char *name = m->source ? mounted_expand(a, t, m->source) : NULL, *host = NULL;
	const struct volume *v = name ? state_volume(s, name) : NULL;
	struct driver_config driver = driver_of_mount(m);
	uint32_t count = 0;

	if (!v || !expand_driver(a, t, &driver))
		return NULL;
	uint64_t digest = volume_digest(&driver);

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (!h->is_seen || h->standing == HOLDER_DOOMED ||
		    !has_other_options(h, &driver, digest) ||
		    (t->node_id && strcmp(t->node_id, h->node_id) != 0) ||
		    !state_node(s, h->node_id))
			continue;
		host = host ? host : holder_hostname(s, h);
		count++;
	}
	if (!host)
		return NULL;
	return arena_printf(
		a,
		"volume %s on %.64s%s keeps the driver and options with which it was created, "
		"and service %s asks for others: give the volume another name, or "
		"save its data and remove it",
		name, host, count > 1 ? arena_printf(a, " and %u more", count - 1) : "",
		t->service_name);
}

struct strings volume_options_of_spec(struct arena *a, const struct state *s,
				      const struct service_spec *spec)
{
	const struct list *mounts = &spec->task_template.container_spec->mounts;
	const struct replicated_mode *mode = spec->mode.replicated;
	uint64_t replicas = mode && mode->replicas && *mode->replicas ? *mode->replicas : 1;
	struct task t = { .meta.id = "",
			  .spec = spec->task_template,
			  .service_id = "{{.Service.ID}}",
			  .service_name = spec->name ? spec->name : "",
			  .service_labels = spec->labels };
	struct strings found = { NULL, 0 };

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);
		uint64_t slots = m->source && strstr(m->source, SLOT_TEMPLATE) ? replicas : 1;
		const char *text = NULL;

		if (!asks_for_options(m) && !volume_is_declared(m))
			continue;
		for (t.slot = 1; t.slot <= slots && t.slot <= SLOTS_COMPARED && !text; t.slot++)
			text = compare_mount(a, s, &t, m);
		if (text)
			found = strings_with(a, &found, text);
	}
	return found;
}

/* Returns a warning if the service asks for a volume on remote storage, but that volume's data is
 * on a node's own disk (required_volumes.h); else NULL. Works even if the service has no task. */
static const char *name_stranded(struct arena *a, const struct state *s,
				 const struct service *service)
{
	if (!required_volumes_has_remote(&service->spec.task_template))
		return NULL;
	struct service local = *service;

	local.spec.task_template = required_volumes_as_local(a, &service->spec.task_template);
	const struct list first = mounted_by_slot(a, &local, 1);
	int has_slots = mounted_data(&local.spec.task_template) == DATA_OF_SLOT;

	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);
		const struct volume_holder *h =
			v->is_released ? NULL : required_volumes_stranded(v);

		if (h && (mounted_find(&first, v->name) ||
			  (has_slots && mounted_by_service(a, &local, v->name, NULL))))
			return arena_printf(
				a,
				"volume %s is on the disk of %.64s, not on the storage that "
				"service %s asks for: save its data with 'swarmbox volume "
				"export', and remove it on that host",
				v->name, holder_hostname(s, h), service->spec.name);
	}
	return NULL;
}

const char *volume_options_of_tasks(struct arena *a, const struct state *s,
				    const struct service *service)
{
	const struct container_spec *c = service->spec.task_template.container_spec;
	const char *text = name_stranded(a, s, service);

	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		struct state_tasks it;

		if (!asks_for_options(m))
			continue;
		for (const struct task *t = state_service_tasks(s, service->meta.id, &it);
		     t && !text; t = state_tasks_next(&it)) {
			if (task_is_active(t) && task_occupies_node(t))
				text = compare_mount(a, s, t, m);
		}
	}
	return text;
}
