/* POST /swarm/stacks/NAME/rollback: restores a revision, as a batch of ordinary requests. So it has
 * a deploy's checks, and each service follows the update policy of that revision. The parameters
 * are in history/rollback_plan.h.
 *
 * Implements the rollback part of router.h. */
#include "applets/manager/api/audit.h"
#include "applets/manager/history/history.h"
#include "applets/manager/history/rollback_plan.h"
#include "applets/manager/router/router.h"
#include "applets/manager/state/draft.h"

enum api_outcome rollback_run(struct call *c)
{
	struct draft draft;

	draft_begin(&draft, c->turn->state);
	const struct json *parts = rollback_plan_make(c, &draft);
	const enum api_outcome outcome = parts ? batch_apply(c, &draft, parts) : API_REPLIED;

	draft_done(&draft);
	return outcome;
}

void rollback_failed(struct api *api, const struct api_context *context, const struct revision *r)
{
	struct effects *replies = arena_new(context->arena, sizeof(*replies));
	const struct event_request request = { .method = SLICE("POST") };
	struct api_context own = *context;
	struct call c = { .api = api,
			  .turn = &own,
			  .request = &request,
			  .ref = r->stack,
			  .author = { AUTHOR_SWARM, .name = "rollback-on-failure" },
			  .deed = { "stack rollback", r->stack, .stack = r->stack },
			  .query = SLICE("by=rollback-on-failure") };

	if (r->only_images)
		c.query = SLICE("by=rollback-on-failure&only=images");
	effects_init(replies);
	own.fx = replies;
	if (rollback_run(&c) == API_PROPOSED) {
		revision_log_record(&c);
		own.fx = context->fx;
		audit_change(&c);
	} else {
		const struct json *refusal = NULL;
		struct revision stuck = *r;

		(void)json_parse(context->arena, replies->items[0].reply.body, &refusal, NULL);
		stuck.rolls_back = 0;
		stuck.message = arena_printf(context->arena, "%s; not rolled back: %s", r->message,
					     json_text(context->arena, refusal, "message"));
		txn_done(context->txn); /* a batch may be refused after its changes are written */
		txn_init(context->txn, context->wall_ns);
		txn_limit(context->txn, context->state);
		txn_put(context->txn, OBJECT_REVISION, &stuck);
	}
	effects_done(replies);
}
