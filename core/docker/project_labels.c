/* Implements project_labels.h. */
#include "docker/project_labels.h"
#include "http/parse.h"

struct labels project_labels_passed(const struct labels *service)
{
	struct labels passed = { NULL, 0 };

	if (!labels_get(service, PROJECT_VERSION_LABEL))
		return passed;
	/* Labels are sorted, so these are neighbours. */
	for (uint32_t i = 0; i < service->count; i++)
		if (slice_has_prefix(slice_of(service->items[i].key), PROJECT_LABELS) &&
		    passed.count++ == 0)
			passed.items = &service->items[i];
	return passed;
}

static int marks_one_off(const struct labels *labels)
{
	return slice_is(slice_of(labels_get(labels, PROJECT_ONE_OFF_LABEL)), "True");
}

struct labels project_labels_of_task(struct arena *a, const struct task *t)
{
	const struct labels passed = project_labels_passed(&t->service_labels);
	struct labels all = t->spec.container_spec->labels;

	for (uint32_t i = 0; i < passed.count; i++)
		all = labels_with(a, &all, passed.items[i].key, passed.items[i].value);
	if (!passed.count || marks_one_off(&passed))
		return all;
	all = labels_with(a, &all, PROJECT_ONE_OFF_LABEL, "False");
	return labels_with(a, &all, PROJECT_LABELS "container-number",
			   arena_printf(a, "%ju", t->slot ? t->slot : 1));
}

static const char *fixed_container_name(const struct service *s)
{
	return marks_one_off(&s->spec.labels) ?
		       s->spec.name :
		       labels_get(&s->spec.labels, PROJECT_CONTAINER_LABEL);
}

const char *project_labels_name(struct arena *a, const struct service *s, const struct task *t)
{
	const char *project = labels_get(&s->spec.labels, PROJECT_NAME_LABEL);
	const char *key = labels_get(&s->spec.labels, PROJECT_SERVICE_LABEL);

	if (!project || !key)
		return NULL;
	if (fixed_container_name(s) && t->slot <= 1 && !s->spec.mode.global)
		return fixed_container_name(s);
	if (t->slot && labels_get(&s->spec.labels, PROJECT_COMPATIBLE_LABEL))
		return arena_printf(a, "%s_%s_%ju", project, key, t->slot);
	return t->slot ? arena_printf(a, "%s-%s-%ju", project, key, t->slot) :
			 arena_printf(a, "%s-%s-%.5s", project, key, t->node_id ? t->node_id : "");
}

int project_labels_may_name(const struct service *s, const char *name)
{
	const char *project = labels_get(&s->spec.labels, PROJECT_NAME_LABEL);

	return project && (slice_has_prefix(slice_of(name), project) ||
			   slice_is(slice_of(fixed_container_name(s)), name));
}

int project_labels_is_optional(const struct service_spec *spec, const char *name)
{
	return http_list_has(slice_of(labels_get(&spec->labels, PROJECT_OPTIONAL_LABEL)), name);
}
