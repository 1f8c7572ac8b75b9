/* Implements release_scope.h. */
#include "applets/manager/history/release_scope.h"
#include "applets/lib/model/condition.h"

/* Returns true if the transaction gives the service with that name other settings. */
static bool changes_service(const struct api_context *context, const struct revision *last,
			    const char *name)
{
	const struct service *old = state_find_name(context->state, OBJECT_SERVICE, name);

	/* The service is new, or is a one-off service, such as a database migration, that a
	 * rollback has kept from running and that now runs again. */
	if (!old || strings_have(&last->spared, name))
		return true;
	const struct map_entry *e = map_find(&context->txn->services, slice_of(old->meta.id));

	return e && difference_is_change(context->arena, old, e->value);
}

bool release_scope_is_repetition(const struct api_context *context, const struct revision *last,
				 const struct revision *r)
{
	for (uint32_t i = 0; i < r->changes.count; i++)
		if (changes_service(context, last, r->changes.items[i].key))
			return false;
	return !r->restores;
}

void release_scope_add_repeated(const struct api_context *context, const struct revision *last,
				struct revision *r)
{
	const struct strings unready = rollout_status_list_unready(context, last);

	for (uint32_t i = 0; i < unready.count; i++) {
		const char *name = unready.items[i];
		const struct service *s = state_find_name(context->state, OBJECT_SERVICE, name);

		if (strings_have(&context->included, s->meta.id) && !labels_get(&r->changes, name))
			r->changes = labels_with(context->arena, &r->changes, name, "repeated");
	}
}

/* Returns true if one of r's changed services cannot start before the service `name` has
 * completed. */
static bool is_awaited_by_change(const struct api_context *context, const struct revision *r,
				 const char *name)
{
	const char *entry = arena_printf(context->arena, "%s:completed", name);

	for (struct map_entry *e = map_first(&context->txn->services); e; e = map_next(e)) {
		const struct service *s = e->value;

		if (s && strings_have(&s->start_after, entry) &&
		    labels_get(&r->changes, s->spec.name) &&
		    difference_is_change(context->arena, state_service(context->state, s->meta.id),
					 s))
			return true;
	}
	return false;
}

/* Returns true if r changes each service again that `last` has changed. */
static bool covers_release(const struct revision *r, const struct revision *last)
{
	for (uint32_t i = 0; i < last->changes.count; i++)
		if (!labels_get(&r->changes, last->changes.items[i].key))
			return false;
	return last->changes.count > 0;
}

void release_scope_set(const struct api_context *context, const struct revision *last,
		       bool is_repetition, struct revision *r)
{
	const bool is_pending =
		last->rolls_back && !last->restores && last->outcome != REVISION_SUCCEEDED;
	const bool takes_over = r->rolls_back && !r->restores && is_pending &&
				(is_repetition || covers_release(r, last));

	if (takes_over)
		r->base = last->base;
	if (takes_over && is_repetition)
		r->changes = last->changes;
	if (state_level(context->state) < REVISIONS_SCOPE_LEVEL)
		return;
	if (r->rolls_back && !r->restores && !takes_over)
		r->base = last->number;
	const struct strings unready = rollout_status_list_unready(context, last);

	for (uint32_t i = 0; i < unready.count; i++) {
		const char *name = unready.items[i];
		const bool is_listed = labels_get(&r->changes, name) != nullptr;
		bool is_own = is_listed &&
			      (is_repetition ? !takes_over : changes_service(context, last, name));

		/* A rollback is also responsible for the services of the release before it. */
		if ((takes_over || r->restores) && labels_get(&last->changes, name))
			is_own |= !strings_have(&last->excused, name);
		if (!is_own && !is_awaited_by_change(context, r, name))
			r->excused = strings_with(context->arena, &r->excused, name);
	}
}

bool release_scope_is_empty(struct arena *a, const struct revision *base, const struct revision *r)
{
	for (uint32_t i = 0; i < r->changes.count; i++) {
		const char *name = r->changes.items[i].key;
		const struct service *was = revisions_service(base, name);

		if (strings_have(&base->spared, name) ||
		    difference_is_change(a, was, revisions_service(r, name)))
			return false;
	}
	for (uint32_t i = 0; i < r->files.count; i++)
		if (!labels_get(&base->files, r->files.items[i].key))
			return false;
	return true;
}

/* Returns true if a container that was created before revision r is still ready, and runs the given
 * version of the service. */
static bool still_serves(const struct state *s, const struct revision *r,
			 const struct service *version)
{
	struct task_spec wanted = version->spec.task_template;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, version->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		wanted.force_update = t->spec.force_update;
		wanted.placement = t->spec.placement;
		if (t->meta.created_at < r->meta.created_at && task_is_active(t) &&
		    condition_of_task(t) == SLOT_READY && condition_of_port(t) < REFUSAL_AWAITED &&
		    model_equal(&task_spec_table, &wanted, &t->spec))
			return true;
	}
	return false;
}

const struct revision *release_scope_find_origin(const struct state *s, const struct revision *base,
						 const struct revision *r,
						 const struct service *now)
{
	const struct service *released = now ? revisions_namesake(r, now) : nullptr;
	const struct revision *stored = base, *serving = nullptr;

	if (!released)
		return base;
	const struct service_spec *ran = difference_is_release(&released->spec, &now->spec) ?
						 &now->spec :
						 now->previous_spec;

	/* A scaling may have overwritten the previous spec with the released one. The version that
	 * ran before is then unknown. */
	if (ran && !difference_is_release(ran, &released->spec))
		ran = nullptr;
	for (const struct revision *e = revisions_next(s, r->stack, 0);
	     e && e->number <= base->number; e = revisions_next(s, r->stack, e->number)) {
		const struct service *then = revisions_namesake(e, now);

		if (then && ran && !difference_is_release(&then->spec, ran))
			stored = e;
		if (then && still_serves(s, r, then))
			serving = e;
	}
	return serving && serving->number < stored->number ? serving : stored;
}
