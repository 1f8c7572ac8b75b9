/* Compares two versions of a service, see history.h. Everyone who may see the page reads the
 * result, so it names settings and never their values. */
#include "applets/manager/history/history.h"
#include <string.h>
#include "applets/manager/migrate/old_projects.h"
#include "applets/lib/engine/project_labels.h"

/* The limit for the description of a service's changes; a longer text is cut and ends with "...".
 * It is small because one deploy may change 1,000 services. */
enum { DESCRIPTION_BYTES = 200 };

struct difference {
	struct arena *arena;
	struct strings named;
	const char *text;
};

static void name_difference(struct difference *d, const char *noun, struct slice name)
{
	if (strlen(d->text) > DESCRIPTION_BYTES)
		return;
	const char *item =
		name.len ? arena_printf(d->arena, "%s %.*s", noun, SLICE_SHOWN(name)) : noun;

	if (strings_have(&d->named, item))
		return;
	d->named = strings_with(d->arena, &d->named, item);
	d->text = arena_printf(d->arena, "%s%s%s", d->text, *d->text ? ", " : "", item);
}

/* Labels that clients derive from other settings are left out. */
static void name_other_labels(struct difference *d, const struct labels *a, const struct labels *b)
{
	for (uint32_t i = 0; i < a->count; i++) {
		const struct slice key = slice_of(a->items[i].key);
		const char *other = labels_get(b, key.data);

		if ((!other || strcmp(other, a->items[i].value) != 0) &&
		    !slice_is(key, PUSHED_LABEL) && !slice_has_prefix(key, PROJECT_LABELS) &&
		    !slice_is(key, NEEDS_LABEL) && !slice_is(key, ORIGIN_LABEL) &&
		    !slice_has_prefix(key, "com.docker.stack."))
			name_difference(d, "label", key);
	}
}

static void name_other_payloads(struct difference *d, const char *noun, const struct list *a,
				const struct list *b)
{
	const struct payload_reference *ours = a->items, *others = b->items;

	for (uint32_t i = 0; i < a->count; i++) {
		uint32_t k = 0;

		while (k < b->count && strcmp(others[k].id, ours[i].id) != 0)
			k++;
		if (k == b->count)
			name_difference(d, noun, slice_of(ours[i].name));
	}
}

/* Adds to d the variables, configs, secrets and labels that spec `a` has, and that spec `b` lacks
 * or has with other values. */
static void name_other_items(struct difference *d, const struct service_spec *a,
			     const struct service_spec *b)
{
	const struct container_spec *ours = a->task_template.container_spec;
	const struct container_spec *other = b->task_template.container_spec;
	struct map variables;

	map_init(&variables);
	for (uint32_t i = 0; i < other->env.count; i++)
		map_set(&variables, slice_of(other->env.items[i]), NULL);
	for (uint32_t i = 0; i < ours->env.count; i++) {
		struct slice variable = slice_of(ours->env.items[i]);

		if (!map_find(&variables, variable))
			name_difference(d, "env", slice_cut(&variable, '='));
	}
	map_done(&variables);
	name_other_payloads(d, "config", &ours->configs, &other->configs);
	name_other_payloads(d, "secret", &ours->secrets, &other->secrets);
	name_other_labels(d, &a->labels, &b->labels);
	name_other_labels(d, &ours->labels, &other->labels);
}

/* Lists the remaining fields that differ, by their names in the API. */
static void name_other_fields(struct difference *d, const struct table *table, const void *a,
			      const void *b)
{
	static const char *handled[] = { "TaskTemplate", "ContainerSpec", "Mode",
					 "ForceUpdate",	 "Image",	  "Labels",
					 "Env",		 "Configs",	  "Secrets" };
	const struct strings skipped = { handled, sizeof(handled) / sizeof(*handled) };

	for (const struct field *f = table->fields; f->name; f++) {
		const struct field only[] = { *f, { 0 } };
		const struct table part = { table->name, table->size, TABLE_NO_EXTRA, only };

		if (!strings_have(&skipped, f->name) && !model_equal(&part, a, b))
			name_difference(d, f->name, SLICE(""));
	}
}

/* Returns the spec without its placement platforms. They follow from the image, so they are not
 * reported as a change of their own. */
static struct task_spec without_platforms(struct arena *a, struct task_spec task)
{
	struct placement *placement = arena_new(a, sizeof(*placement));

	if (task.placement)
		*placement = *task.placement;
	placement->platforms.count = 0;
	task.placement = placement;
	return task;
}

bool difference_is_release(const struct service_spec *a, const struct service_spec *b)
{
	struct service_spec rest = *a;

	if (a->mode.replicated && b->mode.replicated)
		rest.mode = b->mode;
	rest.task_template.force_update = b->task_template.force_update;
	rest.stored_routers = b->stored_routers; /* derived from the labels, which are compared */
	/* An older swarmbox may have stored a revision's spec in another form, which is no
	 * difference. */
	return !model_equal(&service_spec_table, &rest, b) &&
	       !old_projects_is_same_release(&rest, b);
}

static struct service_spec without_surroundings(struct arena *a, struct service_spec spec)
{
	struct container_spec *c = arena_new(a, sizeof(*c));

	*c = *spec.task_template.container_spec;
	c->labels = labels_without(a, &c->labels, PROJECT_HASHES_LABEL);
	spec.task_template.container_spec = c;
	spec.labels = labels_without(a, &spec.labels, SOURCES_LABEL);
	return spec;
}

bool difference_is_change(struct arena *a, const struct service *old, const struct service *now)
{
	if (!old || !now)
		return old != now;
	const struct service_spec was = without_surroundings(a, old->spec);
	const struct service_spec is = without_surroundings(a, now->spec);

	return difference_is_release(&was, &is) ||
	       !model_equal(&service_mode_table, &was.mode, &is.mode) ||
	       !strings_equal(&old->start_after, &now->start_after) ||
	       !strings_equal(&old->start_only, &now->start_only);
}

const char *difference_image(const struct service *s)
{
	const struct container_spec *c = s->spec.task_template.container_spec;
	const char *pushed = task_image_id_of(c) ? labels_get(&c->labels, PUSHED_LABEL) : NULL;

	return pushed ? pushed : c->image;
}

const char *difference_describe(struct arena *a, const struct service *old,
				const struct service *now)
{
	struct difference d = { .arena = a, .text = "" };

	if (!old || !now)
		return old ? "removed" : "created";
	const struct task_spec was = without_platforms(a, old->spec.task_template);
	const struct task_spec is = without_platforms(a, now->spec.task_template);

	if (!model_equal(&service_mode_table, &old->spec.mode, &now->spec.mode))
		name_difference(&d, "replicas", SLICE(""));
	if (strcmp(difference_image(old), difference_image(now)) != 0)
		name_difference(&d, "image", SLICE(""));
	if (!strings_equal(&old->start_after, &now->start_after) ||
	    !strings_equal(&old->start_only, &now->start_only))
		name_difference(&d, "depends_on", SLICE(""));
	if (!difference_is_release(&old->spec, &now->spec))
		return d.text;
	name_other_items(&d, &now->spec, &old->spec);
	name_other_items(&d, &old->spec, &now->spec);
	name_other_fields(&d, &container_spec_table, was.container_spec, is.container_spec);
	name_other_fields(&d, &task_spec_table, &was, &is);
	name_other_fields(&d, &service_spec_table, &old->spec, &now->spec);
	if (strlen(d.text) > DESCRIPTION_BYTES)
		return arena_printf(a, "%s, ...", d.text);
	return *d.text ? d.text : "settings";
}
