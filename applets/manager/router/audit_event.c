/* Runs before and after each API handler, for the audit log (api/audit.h). Before, it sets the
 * call's author and audit event. Afterwards, it writes the log entry, or logs the refusal.
 * Implements audit_event_* of router.h. */
#include "applets/manager/api/audit.h"
#include "applets/manager/api/audit_outcomes.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/history/history.h"
#include "applets/manager/router/router.h"
#include "applets/manager/state/draft.h"
#include "applets/manager/state/group.h"

enum { STACKS_NAMED_MAX = 8 }; /* an audit entry has room for only a few names */

void audit_event_begin(struct call *c, const char *pattern, const char *action)
{
	const struct slice path = slice_of(pattern);
	const struct state *s = c->turn->state;

	c->author = author_read(c->turn->arena, c->query);
	c->deed.action = action;
	/* Reads get no audit entry. But a refused read is logged if the login is limited to some
	 * stacks. */
	c->deed.is_read = !action && c->author.stacks.count;
	if (c->deed.is_read)
		c->deed.action = "read";
	if (slice_has_prefix(path, "/swarm/stacks/") || slice_has_prefix(path, "/swarm/projects/"))
		c->deed.object = c->deed.stack = c->ref;
	if (slice_has_prefix(path, "/swarm/volumes/") && action && c->ref) {
		c->deed.object = c->ref;
		c->deed.stack = scope_stack_of(s, OBJECT_VOLUME, state_volume(s, c->ref));
	}
}

struct batch_summary {
	struct strings stacks;
	uint32_t changed, removed, one_offs;
};

static void summarise_object(struct call *c, const struct draft *draft, enum object_kind kind,
			     const char *id, struct batch_summary *sum)
{
	const void *now = state_find(&draft->state, kind, id);
	const void *object = now ? now : state_find(c->turn->state, kind, id);
	const char *stack = scope_stack_of(NULL, kind, object);
	struct arena *a = c->turn->arena;

	if (stack && !strings_have(&sum->stacks, stack) && sum->stacks.count < STACKS_NAMED_MAX)
		sum->stacks = strings_with(a, &sum->stacks, arena_str(a, slice_of(stack)));
	if (!object || !txn_touches(c->turn->txn, kind, id))
		return;
	sum->changed++;
	sum->removed += !now || is_going(kind, now);
	sum->one_offs += kind == OBJECT_SERVICE && stack && !revisions_stack_of(object);
	audit_add_detail(c, arena_printf(a, "%s %s", object_kind_names[kind],
					 audit_name_of(a, kind, object)));
}

/* Chooses the audit action for a batch of requests. A batch is a deploy, a removal or a `compose
 * run` of one stack, unless a script has made it. */
void audit_event_name_batch(struct call *c, const struct draft *draft)
{
	static const enum object_kind kinds[] = { OBJECT_SERVICE, OBJECT_NETWORK, OBJECT_SECRET,
						  OBJECT_CONFIG };
	struct arena *a = c->turn->arena;
	struct batch_summary sum = { 0 };

	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++)
		for (struct map_entry *e = map_first(&draft->changed); e; e = map_next(e))
			summarise_object(c, draft, kinds[i], e->key.data, &sum);
	if (!sum.changed)
		c->deed.detail = "no change";
	else if (!sum.stacks.count)
		c->deed.action = "batch";
	else if (sum.removed == sum.changed)
		c->deed.action = "stack rm";
	else if (sum.one_offs)
		c->deed.action = "compose run";
	c->deed.stack = sum.stacks.count == 1 ? sum.stacks.items[0] : NULL;
	for (uint32_t i = 0; i < sum.stacks.count; i++)
		c->deed.object =
			i ? arena_printf(a, "%s, %s", c->deed.object, sum.stacks.items[i]) :
			    sum.stacks.items[0];
}

static const char *describe_same_settings(const struct service *old, const struct service *now)
{
	if (old->spec.task_template.force_update == now->spec.task_template.force_update)
		return "no change";
	if (now->job_status)
		return "a new run";
	const int is_rollback =
		now->update_status && now->update_status->state == UPDATE_ROLLBACK_STARTED;

	return is_rollback ? "a restart is undone" : AUDIT_OUTCOMES_FORCED;
}

/* Sets the audit event's detail to the names of the settings that a service update changes.
 * difference_describe lists "replicas" first, and this adds their numbers. */
static void describe_service_update(struct call *c)
{
	const struct service *now = c->deed.service;

	if (!now)
		return;
	const struct service *old = state_service(c->turn->state, now->meta.id);
	const char *what = difference_describe(c->turn->arena, old, now);

	if (slice_has_prefix(slice_of(what), "replicas") && now->spec.mode.replicated)
		what = arena_printf(c->turn->arena, "replicas %ju to %ju%s", group_replicas(old),
				    group_replicas(now), what + strlen("replicas"));
	c->deed.detail = *what ? what : describe_same_settings(old, now);
}

/* Returns the status of the reply among the effects from `first` on, or 0. */
static int find_reply_status(const struct call *c, uint32_t first)
{
	const struct effects *fx = c->turn->fx;

	for (uint32_t i = first; i < fx->count; i++)
		if (fx->items[i].kind == EFFECT_REPLY &&
		    address_equal(&fx->items[i].reply.to, &c->from))
			return fx->items[i].reply.status;
	return 0;
}

void audit_event_end(struct call *c, enum api_outcome outcome, uint32_t first_effect)
{
	if (!c->deed.action)
		return;
	const int status = find_reply_status(c, first_effect);

	if (outcome == API_PROPOSED && !c->deed.is_read) {
		describe_service_update(c);
		audit_change(c);
	} else if (outcome == API_LEAVE || outcome == API_UNLOCK || outcome == API_INIT ||
		   outcome == API_JOIN || status == API_START_ALONE || status == API_REPAIR) {
		/* no leader handles this request, so it only goes to this node's log */
		(void)audit_admit(c, "accepted");
	} else if (c->deed.is_read ? status == 403 : status >= 400 && status != REPLY_BY_ENGINE) {
		c->deed.detail = NULL;
		audit_mention(c, arena_printf(c->turn->arena, "refused with status %d", status));
	}
}
