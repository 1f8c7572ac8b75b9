/* Implements race.h. A conflict has many causes, such as a port in use, and all have the same HTTP
 * status. Only a new plan shows that it was a race. */
#include "applets/stack/deploy/race.h"
#include <string.h>
#include "applets/lib/cli/cli.h"
#include "applets/stack/deploy/stack_reading.h"

#define AWAIT_OTHER_DEPLOY "let that one end, then run this command again"

static bool is_creation(const struct plan_step *step)
{
	return !step->before && step->body.len;
}

static bool creates_object(const struct plan *plan, const char *about)
{
	OBJECTS_EACH(plan_step, step, &plan->steps)
		if (is_creation(step) && strcmp(step->about, about) == 0)
			return true;
	return false;
}

int race_explain_conflict(struct cli *cli, const struct stack *stack, const struct plan *refused,
			  struct strings replaced, struct errmsg *msg)
{
	const struct stack_reading reading = { stack->name, .wanted = stack };
	struct errmsg ignored = { "" };
	struct plan_state state;
	struct plan now;

	if (stack_reading_get(cli, &reading, &state, &ignored) < 0)
		return ERR_EXISTS;
	state.replaced = replaced;
	if (plan_deploy(cli->arena, stack, 0, &state, &now, msg) <
	    0) /* the new plan's error explains the conflict */
		return ERR_EXISTS;
	OBJECTS_EACH(plan_step, step, &refused->steps) {
		if (is_creation(step) && !creates_object(&now, step->about))
			return errmsg_set(msg, ERR_EXISTS,
					  "another deploy of %s runs at the same time, "
					  "and has created %s first: %s",
					  stack->name, step->about, AWAIT_OTHER_DEPLOY);
	}
	return ERR_EXISTS;
}

int race_explain_attempts(const struct stack *stack, struct errmsg *msg)
{
	return errmsg_set(
		msg, ERR_STALE,
		"%s was changed during each of %d attempts, probably by another deploy: %s",
		stack->name, CLI_STALE_TRIES, AWAIT_OTHER_DEPLOY);
}
