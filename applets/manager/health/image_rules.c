/* Implements image_rules.h. A revision's services are copies, which outlast a removed service. */
#include "applets/manager/health/image_rules.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/lib/engine/images/image_version.h"

enum { REPORTED_S = 10 }; /* a node reports a new image within this time */

/* Returns a description of the spec's image if it is lost and not yet reported, or else NULL. spec
 * may be NULL. */
static const char *find_lost_image(struct image_search *x, const struct service *s,
				   const struct service_spec *spec)
{
	const struct container_spec *c = spec ? spec->task_template.container_spec : NULL;
	const struct api_context *context = x->out->api_context;
	const char *id = task_image_id_of(c);

	if (!c || !id || !context->dispatch)
		return NULL;
	const char *key = arena_printf(context->arena, "%s %s", id, s->spec.name);

	if (map_set(&x->seen, slice_of(key), x))
		return NULL;
	if (!pushed_is_lost(context->dispatch->transfers.pushed, context->state, s->meta.id, c))
		return NULL;
	if (strings_have(x->named, key))
		return NULL;
	*x->named = strings_with(x->arena, x->named, key);
	*x->object = s->meta.id;
	return arena_printf(context->arena, "no running node has the image %s (%.*s)", c->image,
			    SLICE_ARGS(image_version_short(c)));
}

/* Returns true just after a deploy, or while a first task is prepared, as after a recovery. */
static bool may_lack_report(const struct api_context *context, const struct service *s)
{
	const int64_t since_ns = context->wall_ns - REPORTED_S * SECOND_NS;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(context->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it))
		if (t->status.state < TASK_RUNNING && !t->failures.count &&
		    t->meta.updated_at > since_ns)
			return true;
	return s->meta.updated_at > since_ns;
}

void image_rules_judge_present(struct image_search *x, const struct service *s)
{
	const struct api_context *context = x->out->api_context;
	const char *lost = find_lost_image(x, s, &s->spec);

	if (lost && !may_lack_report(context, s))
		x->out->found(x->out->context, SEVERITY_WARNING, RULE_IMAGE,
			      arena_printf(context->arena,
					   "service %s cannot start: %s. Start a node that has it, "
					   "or build and deploy it again",
					   s->spec.name, lost));
}

/* Reports the lost image of an earlier spec. r is its revision, or NULL if the service itself
 * stores the spec. */
static void judge_former_image(struct image_search *x, const struct service *s,
			       const struct service_spec *spec, const struct revision *r)
{
	struct arena *a = x->out->api_context->arena;
	const char *lost = find_lost_image(x, s, spec);

	if (lost)
		x->out->found(x->out->context, SEVERITY_NOTICE, RULE_IMAGE,
			      arena_printf(a,
					   "service %s cannot return to %s: %s. A prune keeps such "
					   "images only if it goes through swarmbox's socket. To "
					   "roll back, build and deploy that version again",
					   s->spec.name,
					   r ? arena_printf(a, "revision %ju", r->number) :
					       "an earlier version",
					   lost));
}

void image_rules_judge_revision(struct image_search *x, const struct revision *r)
{
	const struct service *all = r->services.items;

	if (!r->services.count || !revisions_has_services(x->out->api_context->state, r->stack))
		return;
	for (uint32_t i = 0; i < r->services.count; i++)
		judge_former_image(x, &all[i], &all[i].spec, r);
}

void image_rules_judge_former(struct image_search *x, const struct service *s)
{
	judge_former_image(x, s, s->previous_spec, NULL);
	judge_former_image(x, s, s->good_spec, NULL);
	judge_former_image(x, s, s->reserve_spec, NULL);
}

void image_rules_done(struct image_search *x)
{
	map_done(&x->seen);
}
