/* Implements down_history.h. */
#include "applets/manager/history/down_history.h"
#include <string.h>
#include "applets/manager/api/private.h"
#include "applets/manager/state/former_contents.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/payload.h"

void down_history_end(const struct api_context *context, const char *stack)
{
	for (const struct revision *r = revisions_next(context->state, stack, 0); r;
	     r = revisions_next(context->state, stack, r->number))
		txn_remove(context->txn, OBJECT_REVISION, r->meta.id, r->meta.version);
}

/* If REVISIONS_DOWN_KEPT projects that are down have a history, removes the history of the project
 * that has been down longest. The time of a project's `down` is the last change of its newest
 * revision. */
static void end_oldest_history(const struct api_context *context)
{
	const struct revision *oldest = nullptr;
	uint32_t count = 0;

	for (struct map_entry *e = state_first(context->state, OBJECT_REVISION); e;
	     e = map_next(e)) {
		const struct revision *r = state_entry(e);

		if (!r->stack || revisions_next(context->state, r->stack, r->number) ||
		    revisions_has_services(context->state, r->stack))
			continue;
		count++;
		if (!oldest || r->meta.updated_at < oldest->meta.updated_at)
			oldest = r;
	}
	if (count >= REVISIONS_DOWN_KEPT && txn_has_room(context->txn, 2 * REVISIONS_KEPT))
		down_history_end(context, oldest->stack);
}

void down_history_keep(const struct api_context *context, const struct revision *last, bool is_down)
{
	struct revision kept = *last;

	kept.one_offs = rollout_status_close(context, last).one_offs;
	/* Turn automatic rollback off for a project that is down, because a rollback would start it
	 * again. */
	if (is_down) {
		kept.rolls_back = 0;
		kept.secret_contents =
			former_contents_of_revision(context->arena, context->state, last);
	}
	if (is_down || kept.one_offs.count != last->one_offs.count)
		txn_put(context->txn, OBJECT_REVISION, &kept);
	if (is_down)
		end_oldest_history(context);
}

bool down_history_is_foreign(const struct api_context *context, const struct revision *last)
{
	for (struct map_entry *e = map_first(&context->txn->services); e; e = map_next(e)) {
		const struct service *s = e->value;

		if (s && labels_get(&s->spec.labels, PROJECT_HASH_LABEL) &&
		    revisions_service(last, s->spec.name))
			return false;
	}
	return true;
}

/* Makes the references in `now` comparable with those in `then`. `down` has removed the configs and
 * secrets, so equal ones have new ids; this puts the old ids back. A secret always counts as equal:
 * the managers keep no old secret, and a rollback would not restore it. */
static void use_former_payloads(const struct state *s, enum object_kind kind,
				const struct list *then, struct list *now)
{
	for (uint32_t i = 0; i < now->count && i < then->count; i++) {
		struct payload_reference *r = LIST_AT(now, struct payload_reference, i);
		const char *id = LIST_AT(then, struct payload_reference, i)->id;
		const struct payload *old = state_find(s, kind, id);
		const struct payload *present = state_find(s, kind, r->id);

		if (!old || (present && slice_is(slice_of(old->spec.data), present->spec.data)))
			r->id = id;
	}
}

static void use_former_networks(const struct state *after, const struct revision *last,
				struct list *targets)
{
	for (uint32_t i = 0; i < targets->count; i++) {
		struct network_target *t = LIST_AT(targets, struct network_target, i);
		const struct network *present = state_network(after, t->target);

		for (uint32_t k = 0; present && k < last->networks.count; k++) {
			const struct network *old = LIST_AT(&last->networks, struct network, k);

			if (strcmp(old->spec.name, present->spec.name) == 0)
				t->target = old->meta.id;
		}
	}
}

static bool is_same_service(const struct api_context *context, const struct state *after,
			    const struct revision *last, const struct service *s)
{
	const struct service *then = revisions_service(last, s->spec.name);

	if (!then)
		return false;
	struct service *now = model_copy(context->arena, &service_table, s);
	const struct task_spec *was = &then->spec.task_template;
	struct task_spec *is = &now->spec.task_template;

	use_former_payloads(after, OBJECT_CONFIG, &was->container_spec->configs,
			    &is->container_spec->configs);
	use_former_payloads(after, OBJECT_SECRET, &was->container_spec->secrets,
			    &is->container_spec->secrets);
	use_former_networks(after, last, &is->networks);
	return !difference_is_change(context->arena, then, now);
}

bool down_history_is_resumed(const struct api_context *context, const struct state *after)
{
	const struct map_entry *first = map_first(&context->txn->services);
	const char *stack = first ? revisions_stack_of(first->value) : nullptr;
	const struct revision *last = stack ? revisions_newest(context->state, stack) : nullptr;
	uint32_t count = 0;

	if (!last || revisions_has_services(context->state, stack))
		return false;
	for (const struct map_entry *e = first; e; e = map_next(e)) {
		if (e->value && !is_same_service(context, after, last, e->value))
			return false;
		count += e->value != nullptr;
	}
	return count == last->services.count;
}

enum api_outcome down_history_remove(struct call *c)
{
	if (!revision_log_find_newest(c))
		return API_REPLIED;
	if (revisions_has_services(c->turn->state, c->ref))
		return fail(c, 409,
			    "%s still has services: remove them before you delete its history",
			    c->ref);
	down_history_end(c->turn, c->ref);
	return reply_later(c, 200, nullptr);
}
