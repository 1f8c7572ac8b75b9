/* What surrounds each handler for the audit log (api/audit.h): the author and the deed before it,
 * the entry or the refusal after it. Implements deeds_begin and deeds_end of router.h. */
#include "applets/manager/api/audit.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/history/history.h"
#include "applets/manager/router/router.h"

void deeds_begin(struct call *c, const char *pattern, const char *action)
{
	const struct slice path = slice_of(pattern);
	const struct state *s = c->turn->state;

	c->author = author_read(c->turn->arena, c->query);
	c->deed.action = action;
	/* A limited login's reads leave no entry, but their refusals are worth a line. */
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

/* Names the settings that an update changes. */
static void describe_service_update(struct call *c)
{
	const struct api_context *turn = c->turn;

	if (!c->deed.detail && c->deed.service)
		c->deed.detail = difference_describe(
			turn->arena, state_service(turn->state, c->deed.service->meta.id),
			c->deed.service);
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

void deeds_end(struct call *c, enum api_outcome outcome, uint32_t first_effect)
{
	if (!c->deed.action)
		return;
	const int status = find_reply_status(c, first_effect);

	if (outcome == API_PROPOSED && !c->deed.is_read) {
		describe_service_update(c);
		audit_change(c);
	} else if (outcome == API_LEAVE || outcome == API_UNLOCK || outcome == API_INIT ||
		   outcome == API_JOIN || status == API_START_ALONE || status == API_REPAIR) {
		(void)audit_admit(c, "accepted"); /* no leader takes part, so it is only logged */
	} else if (c->deed.is_read ? status == 403 : status >= 400 && status != REPLY_BY_ENGINE) {
		c->deed.detail = NULL;
		audit_mention(c, arena_printf(c->turn->arena, "refused with status %d", status));
	}
}
