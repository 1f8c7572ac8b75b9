/* Implements retained_specs.h. */
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/state/revisions.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/projected.h"

const struct service_spec *retained_specs_fallback(const struct service *s)
{
	return s->good_spec ? s->good_spec : s->previous_spec;
}

static void add_retained_spec(struct arena *a, const struct service *s,
			      const struct service_spec *spec, struct list *all)
{
	if (!spec)
		return;
	all->items = arena_grow(a, all->items, all->count, sizeof(struct retained_spec));
	*LIST_AT(all, struct retained_spec, all->count++) = (struct retained_spec){ s, spec };
}

void retained_specs_add(struct arena *a, const struct service *s, struct list *all)
{
	add_retained_spec(a, s, &s->spec, all);
	add_retained_spec(a, s, s->previous_spec, all);
	add_retained_spec(a, s, s->good_spec, all);
	add_retained_spec(a, s, s->reserve_spec, all);
}

void retained_specs_add_object(struct arena *a, enum object_kind kind, const void *object,
			       struct list *all)
{
	const struct revision *r = kind == OBJECT_REVISION ? object : NULL;

	if (object && kind == OBJECT_SERVICE)
		retained_specs_add(a, object, all);
	for (uint32_t i = 0; r && i < r->services.count; i++)
		retained_specs_add(a, LIST_AT(&r->services, struct service, i), all);
}

struct list retained_specs_all(struct arena *a, const struct state *state)
{
	struct list all = { NULL, 0 };

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e))
		retained_specs_add(a, state_entry(e), &all);
	for (struct map_entry *e = state_first(state, OBJECT_REVISION); e; e = map_next(e))
		retained_specs_add_object(a, OBJECT_REVISION, state_entry(e), &all);
	return all;
}

bool retained_specs_is_file(const struct state *state, const struct container_spec *c,
			    const struct payload_reference *secret)
{
	const struct payload *p = state_find(state, OBJECT_SECRET, secret->id);

	return (p && labels_get(&p->spec.labels, PROJECTED_LABEL)) || projected_path_of(c, secret);
}

void retained_specs_payloads(struct arena *a, const struct state *state, struct map *ids)
{
	const struct list specs = retained_specs_all(a, state);

	for (uint32_t i = 0; i < specs.count; i++) {
		const struct container_spec *c = LIST_AT(&specs, struct retained_spec, i)
							 ->spec->task_template.container_spec;

		for (uint32_t k = 0; c && k < c->configs.count; k++)
			map_set(ids,
				slice_of(LIST_AT(&c->configs, struct payload_reference, k)->id),
				NULL);
		for (uint32_t k = 0; c && k < c->secrets.count; k++) {
			const struct payload_reference *r =
				LIST_AT(&c->secrets, struct payload_reference, k);

			if (!map_find(ids, slice_of(r->id)) && retained_specs_is_file(state, c, r))
				map_set(ids, slice_of(r->id), NULL);
		}
	}
}
