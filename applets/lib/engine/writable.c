/* Implements writable.h.
 *
 * Easy to get wrong: a renamed project has new names for its volumes, but a volume with the option
 * `device` still leads to the same files. */
#include "applets/lib/engine/writable.h"
#include <string.h>
#include "base/path.h"
#include "docker/reference.h"
#include "applets/lib/model/persistent.h"

/* Returns the volume's name for a path in an engine's .../volumes/NAME/_data; else NULL. */
static const char *find_volume_in_path(struct arena *a, const char *path)
{
	for (const char *at = strstr(path, "/volumes/"); at; at = strstr(at + 1, "/volumes/")) {
		struct slice rest = slice_of(at + strlen("/volumes/"));
		const struct slice name = slice_cut(&rest, '/');

		if (slice_is(slice_cut(&rest, '/'), "_data"))
			return arena_str(a, name);
	}
	return NULL;
}

/* Adds the place that a mount's source or a volume's device names. source may be NULL. */
static void add_writable_place(struct arena *a, const struct template_values *values,
			       const char *source, bool is_device, struct strings *places)
{
	const char *text = source ? template_expand(a, values, source, NULL) : NULL;

	if (!text || !*text)
		return;
	const char *path = path_clean(a, "", slice_of(text));
	const char *volume = *text == '/' ? find_volume_in_path(a, path) : path + 1;

	if (volume)
		*places = strings_with(a, places, volume);
	else if (is_device || !host_path_is_of_system(path))
		*places = strings_with(a, places, path);
}

struct strings writable_of_task(struct arena *a, const struct task *t,
				const struct template_node *node)
{
	const struct container_spec *c = t->spec.container_spec;
	struct strings places = { 0 };

	if (!c || !c->mounts.count)
		return places;
	const struct template_values values = { .task = t,
						.task_name = task_name(a, t),
						.node = node };

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		const struct volume_options *o = m->volume_options;
		const char *device =
			o && o->driver ? labels_get(&o->driver->options, "device") : NULL;

		if (m->read_only || slice_is(slice_of(m->type), "tmpfs"))
			continue;
		add_writable_place(a, &values, m->source, false, &places);
		if (device && strchr(device, '/'))
			add_writable_place(a, &values, device, true, &places);
	}
	return places;
}

struct strings writable_of_service(struct arena *a, const struct service_spec *spec)
{
	static const struct template_node any = { "NODE", "HOST", "OS", "ARCHITECTURE" };
	const struct task first = {
		.meta.id = spec->name, /* the name stands in for the id: both are unique */
		.service_id = spec->name,
		.service_name = spec->name,
		.service_labels = spec->labels,
		.spec = spec->task_template,
		.slot = 1,
	};

	return writable_of_task(a, &first, &any);
}

/* Returns the inner place if both are the same, or if one lies within the other; else NULL. */
static const char *find_inner_place(const char *a, const char *b)
{
	size_t n = 0;

	while (a[n] && a[n] == b[n])
		n++;
	if (!a[n] && (!b[n] || b[n] == '/'))
		return b;
	return !b[n] && a[n] == '/' ? a : NULL;
}

const char *writable_find_common(const struct strings *a, const struct strings *b)
{
	const char *common = NULL;

	for (uint32_t i = 0; i < a->count && !common; i++) {
		for (uint32_t k = 0; k < b->count && !common; k++)
			common = find_inner_place(a->items[i], b->items[k]);
	}
	return common;
}

bool writable_has(const struct strings *places, const char *place)
{
	return writable_find_common(places, &(struct strings){ &place, 1 }) != NULL;
}

const char *writable_describe(struct arena *a, const char *place)
{
	return *place == '/' ? place : arena_printf(a, "volume %s", place);
}

bool writable_is_same_program(struct arena *a, const struct task_spec *one,
			      const struct task_spec *other)
{
	const struct container_spec *x = one->container_spec, *y = other->container_spec;

	if (!x || !y || !x->image || !y->image || !strings_equal(&x->command, &y->command) ||
	    !strings_equal(&x->args, &y->args))
		return false;
	const char *id = task_image_id_of(x);

	return (id && slice_is(slice_of(task_image_id_of(y)), id)) ||
	       reference_is_same_repository(a, x->image, y->image);
}
