/* Implements conversion.h. */
#include "applets/stack/deploy/conversion.h"
#include <string.h>
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/persistent.h"

static bool is_composed_spec(const struct service_spec *spec)
{
	return labels_get(&spec->labels, PERSISTENT_COMPOSE_LABEL) != NULL;
}

static const struct service_spec *find_wanted_spec(const struct stack *stack, const char *name)
{
	OBJECTS_EACH(service_spec, wanted, &stack->services)
		if (strcmp(wanted->name, name) == 0)
			return wanted;
	return NULL;
}

static bool is_stack_member(const struct stack *stack, const struct service_spec *spec)
{
	return strcmp(objects_label(&spec->labels, STACK_LABEL), stack->name) == 0 &&
	       strcmp(objects_label(&spec->labels, PROJECT_ONE_OFF_LABEL), "True") != 0;
}

static bool has_plain_service(const struct stack *stack)
{
	OBJECTS_EACH(service_spec, wanted, &stack->services)
		if (!is_composed_spec(wanted))
			return true;
	return false;
}

/* Returns true if the deploy turns a project into a stack. Services that an earlier conversion has
 * left cause no further question. */
static bool converts_project(const struct stack *stack, const struct plan_state *state, bool prunes)
{
	uint32_t services = 0, composed = 0;

	OBJECTS_EACH(service, s, &state->services) {
		if (!is_stack_member(stack, &s->spec))
			continue;
		services++;
		if (!is_composed_spec(&s->spec))
			continue;
		composed++;
		const struct service_spec *wanted = find_wanted_spec(stack, s->spec.name);

		if (wanted ? !is_composed_spec(wanted) : prunes)
			return true;
	}
	return composed && composed == services && has_plain_service(stack);
}

const char *conversion_warn(struct cli *cli, const struct stack *stack,
			    const struct plan_state *state, bool prunes)
{
	if (!converts_project(stack, state, prunes))
		return NULL;
	cli_printf(cli, CLI_ERR,
		   "warning: %s is a Compose project, and this deploy makes it a stack: it leaves "
		   "'compose ls', and its containers are replaced, without .env and the keys that "
		   "only Compose has. To release the project, run 'swarmbox compose up'\n",
		   stack->name);
	return arena_printf(cli->arena, "making a stack of the project %s", stack->name);
}
