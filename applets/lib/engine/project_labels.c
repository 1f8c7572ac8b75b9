/* Implements project_labels.h. */
#include "applets/lib/engine/project_labels.h"
#include "docker/docker.h"
#include "http/parse.h"

struct labels project_labels_passed(const struct labels *service)
{
	struct labels passed = { NULL, 0 };

	if (!labels_get(service, PROJECT_VERSION_LABEL))
		return passed;
	/* Labels are sorted, so those with this prefix are adjacent. */
	for (uint32_t i = 0; i < service->count; i++)
		if (slice_has_prefix(slice_of(service->items[i].key), PROJECT_LABELS) &&
		    passed.count++ == 0)
			passed.items = &service->items[i];
	return passed;
}

bool project_labels_is_one_off(const struct labels *labels)
{
	return slice_is(slice_of(labels_get(labels, PROJECT_ONE_OFF_LABEL)), "True");
}

struct labels project_labels_of_task(struct arena *a, const struct task *t)
{
	const struct labels passed = project_labels_passed(&t->service_labels);
	struct labels all = t->spec.container_spec->labels;

	for (uint32_t i = 0; i < passed.count; i++)
		all = labels_with(a, &all, passed.items[i].key, passed.items[i].value);
	if (!passed.count || project_labels_is_one_off(&passed))
		return all;
	all = labels_with(a, &all, PROJECT_ONE_OFF_LABEL, "False");
	return labels_with(a, &all, PROJECT_LABELS "container-number",
			   arena_printf(a, "%ju", t->slot ? t->slot : 1));
}

static const char *fixed_container_name(const struct labels *labels, const char *service_name)
{
	return project_labels_is_one_off(labels) ? service_name :
						   labels_get(labels, PROJECT_CONTAINER_LABEL);
}

static const char *name_for_slot(struct arena *a, const struct labels *labels, const char *fixed,
				 const struct task *t)
{
	const char *project = labels_get(labels, PROJECT_NAME_LABEL);
	const char *key = labels_get(labels, PROJECT_SERVICE_LABEL);

	if (!project || !key)
		return NULL;
	if (fixed && t->slot <= 1)
		return fixed;
	if (t->slot && labels_get(labels, PROJECT_COMPATIBLE_LABEL))
		return arena_printf(a, "%s_%s_%ju", project, key, t->slot);
	return t->slot ? arena_printf(a, "%s-%s-%ju", project, key, t->slot) :
			 arena_printf(a, "%s-%s-%.5s", project, key, t->node_id ? t->node_id : "");
}

const char *project_labels_name(struct arena *a, const struct service *s, const struct task *t)
{
	const char *fixed = fixed_container_name(&s->spec.labels, s->spec.name);

	return name_for_slot(a, &s->spec.labels, s->spec.mode.global ? NULL : fixed, t);
}

const char *project_labels_name_of_task(struct arena *a, const struct task *t)
{
	const struct labels passed = project_labels_passed(&t->service_labels);
	const char *fixed = fixed_container_name(&passed, t->service_name);

	return name_for_slot(a, &passed, t->slot ? fixed : NULL, t);
}

/* An image that Compose has built carries the project and service labels, but never
 * PROJECT_ONE_OFF_LABEL. So that label shows that the container's labels are not merely
 * inherited. */
const char *project_labels_name_of_container(struct arena *a, const struct json *labels,
					     struct slice name)
{
	struct task t = { .service_name = json_text(a, labels, LABEL_SERVICE_NAME),
			  .node_id = json_text(a, labels, LABEL_NODE_ID) };

	name = slice_skip(name, slice_has_prefix(name, "/") != 0);
	if (!json_get(labels, PROJECT_ONE_OFF_LABEL) || !name.len ||
	    !slice_equal(name, json_string(json_get(labels, LABEL_TASK_NAME))))
		return NULL;
	for (const struct json *m = json_first(labels); m; m = json_next(m)) {
		if (slice_has_prefix(json_key(m), PROJECT_LABELS))
			t.service_labels =
				labels_with(a, &t.service_labels, arena_str(a, json_key(m)),
					    arena_str(a, json_string(m)));
	}
	const char *service = arena_printf(a, "%s.", t.service_name);

	if (!slice_has_prefix(name, service))
		return NULL;
	name = slice_after(name, service);
	/* without a replica number, this is a node's id */
	(void)slice_to_u64(slice_cut(&name, '.'), UINT32_MAX, &t.slot);
	return project_labels_name_of_task(a, &t);
}

bool project_labels_may_name(const struct service *s, const char *name)
{
	const char *project = labels_get(&s->spec.labels, PROJECT_NAME_LABEL);
	const char *fixed = fixed_container_name(&s->spec.labels, s->spec.name);

	return project &&
	       (slice_has_prefix(slice_of(name), project) || slice_is(slice_of(fixed), name));
}

bool project_labels_is_optional(const struct service_spec *spec, const char *name)
{
	return http_list_has(slice_of(labels_get(&spec->labels, PROJECT_OPTIONAL_LABEL)), name);
}
