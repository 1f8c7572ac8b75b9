/* Implements renames.h.
 *
 * Easy to get wrong: after a rename back, the service exists already, but is stopped. */
#include "applets/stack/renames.h"
#include "applets/cli/progress.h"
#include "docker/writable.h"
#include "model/doing.h"

struct rename_check {
	struct cli *cli;
	const char *flag;
	struct errmsg *msg;
};

/* Returns 1 if a task of the service runs or is about to, and may write to that place; else 0, or
 * an error. */
static int has_writing_task(const struct rename_check *c, const char *service, const char *place)
{
	struct arena *a = c->cli->arena;
	const struct json *tasks = NULL;
	int err = cli_get(c->cli, a, progress_tasks_path(c->cli, service, 0), &tasks, c->msg);

	if (err < 0)
		return err == ERR_NOT_FOUND ? 0 : err;
	for (const struct json *e = json_first(tasks); e; e = json_next(e)) {
		struct task t;

		err = model_decode(a, &task_table, MODEL_API, e, &t, c->msg);
		if (err < 0)
			return err;
		const struct strings places = writable_of_service(
			a, &(struct service_spec){ .name = service, .task_template = t.spec });

		if (task_is_active(&t) && !task_has_succeeded(&t) &&
		    (doing_is_up(&t) || !in_place_is_at_rest(&t)) &&
		    writable_find_common(&places, &(struct strings){ &place, 1 }))
			return 1;
	}
	return 0;
}

static int check_beside_orphan(const struct rename_check *c, const struct service_spec *want,
			       const struct service_spec *orphan)
{
	struct arena *a = c->cli->arena;
	const char *place = writable_find_shared(a, want, orphan);
	int writes = place ? has_writing_task(c, orphan->name, place) : 0;

	if (writes <= 0)
		return writes;
	writes = has_writing_task(c, want->name, place);
	if (writes != 0)
		return writes < 0 ? writes : 0; /* they run side by side already */
	if (writable_is_same_program(a, want, orphan))
		return errmsg_set(
			c->msg, ERR_IN_USE,
			"service %s seems to be %s under a new name, and both would "
			"write to %.200s: add %s to replace it, or keep both in the files",
			want->name, orphan->name, writable_describe(a, place), c->flag);
	cli_printf(c->cli, CLI_ERR,
		   "warning: service %s writes to %s beside %s, which the files no longer have: "
		   "%s removes it\n",
		   want->name, writable_describe(a, place), orphan->name, c->flag);
	return 0;
}

int renames_check(struct cli *cli, const struct stack *stack, const struct plan_state *state,
		  const char *flag, struct errmsg *msg)
{
	const struct rename_check c = { cli, flag, msg };
	const struct service_spec *wanted = stack->services.items;
	int err = 0;

	for (const struct json *e = json_first(state->services); e && err == 0; e = json_next(e)) {
		const struct json *spec = json_get(e, "Spec");
		struct service_spec orphan;

		if (!slice_is(json_string(json_get(json_get(spec, "Labels"), STACK_LABEL)),
			      stack->name) ||
		    !plan_is_orphan(stack, json_text(cli->arena, spec, "Name")))
			continue;
		err = model_decode(cli->arena, &service_spec_table, MODEL_API, spec, &orphan, msg);
		for (uint32_t i = 0; i < stack->services.count && err == 0; i++)
			err = check_beside_orphan(&c, &wanted[i], &orphan);
	}
	return err;
}
