/* Checks the secrets and configs that a service's spec names. Implements the payload_references
 * part of private.h. */
#include <string.h>
#include "applets/manager/api/private.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/lib/model/payload.h"

/* Also fills in the id if it is missing: Docker's clients look it up, ours do not. */
static int check_reference(struct call *c, enum object_kind kind, struct payload_reference *r)
{
	const char *noun = object_kind_names[kind];
	const struct payload *p;

	if (r->runtime.len) {
		fail(c, 501, UNIMPLEMENTED "ContainerSpec: a config as credential spec is not "
		     "supported");
		return -1;
	}
	p = r->id && *r->id ? NULL : state_find_name(c->turn->state, kind, r->name);
	if (p)
		r->id = arena_str(c->turn->arena, slice_of(p->meta.id));
	if (!r->name || !*r->name) {
		fail(c, 400, INVALID_ARGUMENT "malformed %s reference", noun);
		return -1;
	}
	if (r->file && r->file->name && *r->file->name)
		return 0;
	fail(c, 400, INVALID_ARGUMENT "malformed file %s reference, no target", noun);
	return -1;
}

static int check_references(struct call *c, enum object_kind kind, const struct list *all)
{
	const char *noun = object_kind_names[kind], *missing = "";
	int count = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		struct payload_reference *r = LIST_AT(all, struct payload_reference, i);

		if (check_reference(c, kind, r) < 0)
			return -1;
		for (uint32_t j = 0; j < i; j++) {
			const struct payload_reference *o =
				LIST_AT(all, struct payload_reference, j);

			if (strcmp(o->file->name, r->file->name) != 0)
				continue;
			fail(c, 400, INVALID_ARGUMENT "%s references '%s' and '%s' have a "
			     "conflicting target: '%s'", noun, o->name, r->name, r->file->name);
			return -1;
		}
		if (state_find(c->turn->state, kind, r->id) || ++count > PAYLOAD_USERS_SHOWN)
			continue;
		missing = arena_printf(c->turn->arena, "%s%s%s", missing, *missing ? ", " : "",
				       r->name);
	}
	if (count == 0)
		return 0;
	fail(c, 400, INVALID_ARGUMENT "%s%s not found: %s", noun, count > 1 ? "s" : "", missing);
	return -1;
}

int check_payloads(struct call *c, const struct service_spec *spec)
{
	const struct task_spec *t = &spec->task_template;

	if (check_references(c, OBJECT_SECRET, payload_references(t, OBJECT_SECRET)) < 0)
		return -1;
	return check_references(c, OBJECT_CONFIG, payload_references(t, OBJECT_CONFIG));
}

int renew_payloads(struct call *c, const struct service_spec *spec)
{
	static const enum object_kind kinds[] = { OBJECT_SECRET, OBJECT_CONFIG };

	for (size_t i = 0; i < 2; i++) {
		const struct list *all = payload_references(&spec->task_template, kinds[i]);

		for (uint32_t k = 0; k < all->count; k++) {
			struct payload_reference *r = LIST_AT(all, struct payload_reference, k);

			if (state_find(c->turn->state, kinds[i], r->id))
				continue;
			r->id = NULL;
			warnings_add(c, "%s %s keeps its present data: its earlier data is gone",
				     object_kind_names[kinds[i]], r->name);
		}
	}
	return check_payloads(c, spec);
}
