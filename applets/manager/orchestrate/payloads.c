/* Secrets and configs that have new data: removes the old object when its last task has ended.
 * Implements the payloads part of orchestrator.h and loops.h. */
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/state/retained_specs.h"
#include <string.h>
#include "base/timefmt.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/projected.h"

struct list *payload_references(const struct task_spec *spec, enum object_kind kind)
{
	static struct list none;

	if (!spec->container_spec)
		return &none;
	return kind == OBJECT_SECRET ? &spec->container_spec->secrets :
				       &spec->container_spec->configs;
}

int payload_in_spec(const struct task_spec *spec, enum object_kind kind, const char *id)
{
	const struct list *all = payload_references(spec, kind);

	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(LIST_AT(all, struct payload_reference, i)->id, id) == 0)
			return 1;
	}
	return 0;
}

int payload_in_service(const struct service *s, enum object_kind kind, const char *id)
{
	int state = s->update_status ? s->update_status->state : UPDATE_NONE;

	return payload_in_spec(&s->spec.task_template, kind, id) ||
	       ((state == UPDATE_UPDATING || state == UPDATE_PAUSED) && s->previous_spec &&
		(payload_in_spec(&s->previous_spec->task_template, kind, id) ||
		 payload_in_spec(&retained_specs_fallback(s)->task_template, kind, id)));
}

static int payload_is_needed(const struct pass *turn, enum object_kind kind, const char *id)
{
	const struct state *s = turn->state;

	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		/* This pass may begin an update that needs the data; the next pass sees that. */
		if (payload_in_service(state_entry(e), kind, id) ||
		    txn_touches(turn->txn, OBJECT_SERVICE, e->key.data))
			return 1;
	}
	for (struct map_entry *e = state_first(s, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (!task_is_dead(t) && payload_in_spec(&t->spec, kind, id))
			return 1;
	}
	return 0;
}

static int has_replaced_payload(const struct state *s, enum object_kind kind)
{
	struct map_entry *e = state_first(s, kind);

	while (e && !((const struct payload *)state_entry(e))->replaced)
		e = map_next(e);
	return e != NULL;
}

static int sweep_payloads(struct pass *turn, const struct map *kept)
{
	static const enum object_kind kinds[] = { OBJECT_SECRET, OBJECT_CONFIG };

	for (size_t i = 0; i < 2; i++) {
		struct map_entry *e = state_first(turn->state, kinds[i]);

		for (; e; e = map_next(e)) {
			const struct payload *p = state_entry(e);
			int64_t end_ns = p->meta.created_at + PAYLOAD_STAGED_S * SECOND_NS;

			if (p->staged && turn->wall_ns < end_ns) {
				if (turn->next_ns == 0 || end_ns < turn->next_ns)
					turn->next_ns = end_ns;
				continue;
			}
			if (!p->replaced || map_find(kept, e->key) ||
			    payload_is_needed(turn, kinds[i], p->meta.id))
				continue;
			if (!txn_has_room(turn->txn, 1))
				return 1;
			txn_remove(turn->txn, kinds[i], p->meta.id, p->meta.version);
		}
	}
	return 0;
}

/* A config or file belongs to its version of a service. An old secret may have leaked, so it
 * goes. */
int payloads_run(struct pass *turn)
{
	struct map kept;
	int is_cut;

	map_init(&kept);
	if (has_replaced_payload(turn->state, OBJECT_CONFIG) ||
	    has_replaced_payload(turn->state, OBJECT_SECRET))
		retained_specs_payloads(turn->arena, turn->state, &kept);
	is_cut = sweep_payloads(turn, &kept);
	map_done(&kept);
	return is_cut;
}

static bool has_payload_named(const struct task_spec *spec, enum object_kind kind, const char *name)
{
	const struct list *all = payload_references(spec, kind);

	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(LIST_AT(all, struct payload_reference, i)->name, name) == 0)
			return true;
	}
	return false;
}

/* A payload that a user has removed during the update has no name either, but also no successor. */
int payload_is_rotating(const struct state *s, const struct service *service)
{
	static const enum object_kind kinds[] = { OBJECT_SECRET, OBJECT_CONFIG };
	const struct task_spec *now = &service->spec.task_template;

	for (size_t i = 0; i < 2 && service->previous_spec; i++) {
		const struct list *before =
			payload_references(&retained_specs_fallback(service)->task_template,
					   kinds[i]);

		for (uint32_t k = 0; k < before->count; k++) {
			const struct payload_reference *r =
				LIST_AT(before, struct payload_reference, k);
			const struct payload *p = state_find(s, kinds[i], r->id);

			if (!p || !p->replaced || payload_in_spec(now, kinds[i], r->id))
				continue;
			if (has_payload_named(now, kinds[i], r->name))
				return 1;
			if (labels_get(&p->spec.labels, PROJECTED_LABEL))
				return 1;
		}
	}
	return 0;
}
