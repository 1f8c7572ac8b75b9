/* Implements stored_services.h. */
#include "applets/stack/compose/stored/stored_services.h"
#include <stdlib.h>
#include "applets/lib/model/persistent.h"

/* Adds the parts that a spec from our loader always has, but that another client may omit. */
static void complete_spec(struct arena *a, struct service_spec *spec)
{
	struct task_spec *t = &spec->task_template;

	if (!t->placement)
		t->placement = arena_new(a, sizeof(*t->placement));
	if (!t->restart_policy)
		t->restart_policy = arena_new(a, sizeof(*t->restart_policy));
	if (!spec->endpoint_spec)
		spec->endpoint_spec = arena_new(a, sizeof(*spec->endpoint_spec));
	if (!labels_get(&spec->labels, STACK_IMAGE_LABEL))
		spec->labels =
			labels_with(a, &spec->labels, STACK_IMAGE_LABEL, t->container_spec->image);
	spec->networks = (struct list){};
	t->force_update = 0;
}

static struct declared_service make_service(const struct project *p, const struct service *s)
{
	struct arena *a = p->cli->arena;
	struct declared_service m = { .spec = model_copy(a, &service_spec_table, &s->spec),
				      .details = arena_new(a, sizeof(*m.details)),
				      .after = arena_new(a, sizeof(*m.after)),
				      .stored = s };

	complete_spec(a, m.spec);
	m.container = m.spec->task_template.container_spec;
	m.details->key = project_key_of(p, s);
	m.details->place = arena_printf(a, "service %s", m.details->key);
	m.details->started = s->start_only;
	/* Give each service a group of its own: the managers already scale a service and its
	 * sidecars together. */
	m.details->group = (uint32_t)(s - p->services);
	return m;
}

static int compare_services(const void *a, const void *b)
{
	const struct declared_service *x = a, *y = b;

	return rows_compare_names(x->details->key, y->details->key);
}

/* Lists the service's dependencies in d->after, except those that have been removed since. */
static void link_dependencies(const struct project *p, const struct declared_service *d)
{
	const struct strings *all = &d->stored->start_after;

	for (uint32_t i = 0; i < all->count; i++) {
		if (project_find(p, all->items[i]))
			*d->after = strings_with(p->cli->arena, d->after, all->items[i]);
	}
}

void stored_services_declare(struct project *p)
{
	p->declared = arena_array(p->cli->arena, p->service_count + 1, sizeof(*p->declared));
	p->count = 0;
	for (uint32_t i = 0; i < p->service_count; i++)
		p->declared[p->count++] = make_service(p, &p->services[i]);
	qsort(p->declared, p->count, sizeof(*p->declared), compare_services);
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		link_dependencies(p, d);
}

void stored_services_unname_volumes(struct container_spec *c)
{
	struct mount *all = c->mounts.items;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		if (persistent_is_anonymous(&all[i]))
			all[i].source = nullptr;
		if (!persistent_is_of_image(&all[i]))
			all[kept++] = all[i];
	}
	c->mounts.count = kept;
}
