/* Implements payload_rotation.h. */
#include "applets/manager/pass/payload_rotation.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/state/revisions.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/settings.h"

/* Returns the labels without Compose's, which only describe a deploy, such as its folder and the
 * hash of its settings. */
static struct labels list_setting_labels(struct arena *a, const struct labels *all)
{
	struct labels settings = labels_without(a, all, SOURCES_LABEL);

	for (uint32_t i = 0; i < all->count; i++)
		if (slice_has_prefix(slice_of(all->items[i].key), PROJECT_LABELS))
			settings = labels_without(a, &settings, all->items[i].key);
	return settings;
}

/* Returns the spec without its files, its replicas and its count of forced updates. */
static struct service_spec strip_files(struct arena *a, const struct service_spec *spec)
{
	struct service_spec rest = *spec;
	struct container_spec *c = arena_new(a, sizeof(*c));

	*c = *spec->task_template.container_spec;
	c->secrets.count = 0;
	c->configs.count = 0;
	c->labels = labels_without(a, &c->labels, FILES_LABEL);
	rest.task_template.container_spec = c;
	rest.task_template.force_update = 0;
	rest.labels = list_setting_labels(a, &spec->labels);
	rest.mode = (struct service_mode){ 0 };
	return rest;
}

static bool differs_only_in_files(struct arena *a, const struct service_spec *before,
				  const struct service_spec *after)
{
	const struct service_spec rest_before = strip_files(a, before);
	const struct service_spec rest_after = strip_files(a, after);

	return model_equal(&service_spec_table, &rest_before, &rest_after);
}

/* Returns the stack's last successful revision before `newest`; without one, its oldest
 * revision. */
static const struct revision *find_base_revision(const struct state *state,
						 const struct revision *newest)
{
	const struct revision *good = revisions_before(state, newest, REVISION_SUCCEEDED);

	return good ? good : revisions_next(state, newest->stack, 0);
}

/* Returns true if a revision has synced other versions of files that containers can write to. */
static bool has_other_writable_files(const struct revision *base, const struct revision *newest)
{
	for (uint32_t i = 0; i < newest->files.count; i++)
		if (!labels_get(&base->files, newest->files.items[i].key))
			return true;
	return false;
}

/* Returns true if any service of the stack has changed more than its files. All services matter: a
 * migration is not the same service as the server that reads its result. */
static bool has_stack_changed_more(struct arena *a, const struct state *state, const char *stack)
{
	const struct revision *newest = revisions_newest(state, stack);

	if (!newest || newest->outcome == REVISION_SUCCEEDED)
		return false;
	const struct revision *base = find_base_revision(state, newest);

	/* The revision was too large to keep its services, so their changes are unknown. */
	if (!newest->services.count)
		return true;
	for (uint32_t i = 0; i < newest->services.count; i++) {
		const struct service *now = LIST_AT(&newest->services, struct service, i);
		const struct service *before = revisions_namesake(base, now);

		if (!before || !differs_only_in_files(a, &before->spec, &now->spec))
			return true;
	}
	return has_other_writable_files(base, newest);
}

/* Returns true if a rollback would change the number of replicas. It restores the previous spec's
 * number, unless the service is autoscaled. */
static bool has_been_scaled(const struct service *s)
{
	if (settings_of_service(&s->spec).autoscale.max)
		return false;
	return !model_equal(&service_mode_table, &s->previous_spec->mode, &s->spec.mode);
}

bool payload_rotation_is_only_change(struct arena *a, const struct state *state,
				     const struct service *s)
{
	const char *stack = revisions_stack_of(s);

	if (has_been_scaled(s))
		return false;
	if (!differs_only_in_files(a, retained_specs_fallback(s), &s->spec))
		return false;
	return !stack || !has_stack_changed_more(a, state, stack);
}
