/* Implements conversion.h. */
#include "applets/stack/conversion.h"
#include "model/kept.h"

static int replaces_composed_service(const struct stack *stack, const struct plan_state *state)
{
	OBJECTS_EACH(service_spec, wanted, &stack->services) {
		const struct service *s = objects_find_named(&state->services, wanted->name);

		if (s && labels_get(&s->spec.labels, KEPT_COMPOSE_LABEL) &&
		    !labels_get(&wanted->labels, KEPT_COMPOSE_LABEL))
			return 1;
	}
	return 0;
}

int conversion_confirm(struct cli *cli, const struct stack *stack, const struct plan_state *state,
		       int asks, struct errmsg *msg)
{
	if (!replaces_composed_service(stack, state))
		return 0;
	cli_printf(cli, CLI_ERR,
		   "warning: %s is a Compose project, and this deploy makes it a stack: it leaves "
		   "'compose ls', and its containers are replaced, without .env and the keys that "
		   "only Compose has. To release the project, run 'swarmbox compose up'\n",
		   stack->name);
	if (asks && cli->may_continue && !cli->may_continue(cli))
		return errmsg_set(msg, ERR_DENIED, "cancelled: nothing has changed");
	return 0;
}
