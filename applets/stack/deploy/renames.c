/* Implements renames.h.
 *
 * Easy to get wrong: after a rename back, the service exists already, but is stopped. And a
 * stopped container with `restart: always` returns at the next boot. */
#include "applets/stack/deploy/renames.h"
#include <string.h>
#include "applets/lib/cli/progress.h"
#include "applets/lib/engine/writable.h"
#include "applets/lib/model/container_state.h"

enum writing { WRITES_NOT, WRITES_AFTER_BOOT, WRITES_NOW };

/* A stored service whose containers may outlast the deploy on a volume or folder that they should
 * give up. */
struct former_writer {
	struct cli *cli;
	struct service_spec spec;
	const struct service_spec *updated; /* the files' version; NULL for an orphan */
	const char *remedy;
};

static enum writing rate_writing(const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (!task_is_active(t) || task_has_succeeded(t))
		return WRITES_NOT;
	if (container_state_is_up(t) || !in_place_is_at_rest(t))
		return WRITES_NOW;
	return run && run->activity == ACTIVITY_STOPPED && run->started_at && !run->stays_stopped &&
			       container_state_returns_with_engine(&t->spec, run) ?
		       WRITES_AFTER_BOOT :
		       WRITES_NOT;
}

/* Finds out whether the service's tasks write to that volume or folder, on the given node, or on
 * any if node_id is NULL. A missing service has no tasks. */
static int ask_for_writing(struct cli *cli, const char *service, const char *source,
			   const char *node_id, enum writing *out, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	struct objects tasks;
	int err = objects_list_exact(cli, a, progress_tasks_path(cli, service, 0), &task_table,
				     &tasks, msg);

	*out = WRITES_NOT;
	if (err < 0)
		return err == ERR_NOT_FOUND ? 0 : err;
	OBJECTS_EACH(task, t, &tasks) {
		const struct strings sources = writable_of_service(
			a, &(struct service_spec){ .name = service, .task_template = t->spec });

		if (writable_has(&sources, source) && rate_writing(t) > *out &&
		    (!node_id || slice_is(slice_of(t->node_id), node_id)))
			*out = rate_writing(t);
	}
	return 0;
}

/* Finds out whether the former service writes beside the next one, which does not write yet. */
static int ask_for_overlap(struct cli *cli, const struct renames_pair *pair, enum writing *out,
			   struct errmsg *msg)
{
	enum writing next;

	if (ask_for_writing(cli, pair->former->name, pair->former_data, pair->node_id, out, msg) <
		    0 ||
	    ask_for_writing(cli, pair->next->name, pair->next_data, NULL, &next, msg) < 0)
		return ERR_IO;
	if (next == WRITES_NOW)
		*out = WRITES_NOT;
	return 0;
}

/* Returns true if Compose has named the image after the service, which builds it. */
static bool has_image_of_its_name(struct arena *a, const struct service_spec *s)
{
	const char *key = labels_get(&s->labels, STACK_SERVICE_LABEL);

	return key &&
	       slice_is_nocase(slice_of(labels_get(&s->labels, STACK_IMAGE_LABEL)),
			       arena_printf(a, "%s-%s", labels_get(&s->labels, STACK_LABEL), key));
}

/* Returns true if `want` looks like `former` under a new name. Built images are not compared: a
 * rename gives them another name, and another id if the context includes the compose file. */
static bool is_renamed(struct arena *a, const struct service_spec *want,
		       const struct service_spec *former)
{
	const struct container_spec *x = want->task_template.container_spec;
	const struct container_spec *y = former->task_template.container_spec;

	return writable_is_same_program(a, &want->task_template, &former->task_template) ||
	       (has_image_of_its_name(a, want) && has_image_of_its_name(a, former) &&
		strings_equal(&x->command, &y->command) && strings_equal(&x->args, &y->args));
}

int renames_find_collision(struct cli *cli, const struct renames_pair *pair, int *collides,
			   struct errmsg *msg)
{
	const struct container_spec *next = pair->next->task_template.container_spec;
	struct service_spec *edited = model_copy(cli->arena, &service_spec_table, pair->former);
	enum writing former = WRITES_NOT;

	edited->task_template.container_spec->command = next->command;
	edited->task_template.container_spec->args = next->args;
	if (is_renamed(cli->arena, pair->next, edited) &&
	    ask_for_overlap(cli, pair, &former, msg) < 0)
		return ERR_IO;
	*collides = former != WRITES_NOT;
	return 0;
}

/* Returns true if the compose files let both the former service and `want` write to this volume or
 * folder, and `want` does not take over the former's image and command. */
static bool is_shared_by_files(const struct former_writer *f, const struct service_spec *want,
			       const char *source)
{
	struct arena *a = f->cli->arena;

	if (!f->updated)
		return false;
	const struct strings kept = writable_of_service(a, f->updated);

	return writable_has(&kept, source) &&
	       (is_renamed(a, f->updated, &f->spec) || !is_renamed(a, want, &f->spec));
}

static int check_next_writer(const struct former_writer *f, const struct service_spec *want,
			     struct errmsg *msg)
{
	struct arena *a = f->cli->arena;
	const struct strings held = writable_of_service(a, &f->spec);
	const struct strings wanted = writable_of_service(a, want);

	for (uint32_t i = 0; i < held.count; i++) {
		const char *source = held.items[i];
		const struct renames_pair pair = { &f->spec, want, source, source, NULL };
		enum writing former;

		if (!writable_has(&wanted, source) || is_shared_by_files(f, want, source))
			continue;
		if (ask_for_overlap(f->cli, &pair, &former, msg) < 0)
			return ERR_IO;
		if (former == WRITES_NOT)
			continue;
		if (is_renamed(a, want, &f->spec))
			return errmsg_set(msg, ERR_IN_USE,
					  "service %s seems to be %s under a new name, and both "
					  "would write to %.200s%s: %s",
					  want->name, f->spec.name, writable_describe(a, source),
					  former == WRITES_NOW ? "" : " after a reboot", f->remedy);
		cli_printf(f->cli, CLI_ERR,
			   "warning: service %s may write to %s beside %s; if that can damage "
			   "its data, %s\n",
			   want->name, writable_describe(a, source), f->spec.name, f->remedy);
	}
	return 0;
}

/* Returns the files' version of a service if the deploy may not stop its old container at once and
 * permanently; else NULL. */
static const struct service_spec *find_late_update(const struct stack *stack, const char *name)
{
	for (uint32_t i = 0; i < stack->services.count; i++) {
		const struct service_spec *s = LIST_AT(&stack->services, struct service_spec, i);
		const struct update_config *u = s->update_config;

		if (strcmp(s->name, name) == 0 &&
		    (LIST_AT(&stack->after, struct strings, i)->count ||
		     (u &&
		      (u->order == ORDER_START_FIRST || u->failure_action == FAILURE_ROLLBACK))))
			return s;
	}
	return NULL;
}

int renames_check(struct cli *cli, const struct stack *stack, const struct plan_state *state,
		  const char *flag, struct errmsg *msg)
{
	const struct service_spec *wanted = stack->services.items;
	struct arena *a = cli->arena;
	int err = 0;

	OBJECTS_EACH(service, s, &state->services) {
		struct former_writer f = { .cli = cli, .spec = s->spec };
		const char *name = s->spec.name;

		if (strcmp(objects_label(&s->spec.labels, STACK_LABEL), stack->name) != 0)
			continue;
		f.updated = find_late_update(stack, name);
		if (f.updated)
			f.remedy = arena_printf(a, "first run 'swarmbox service rm %s'", name);
		else if (flag && plan_is_orphan(stack, name))
			f.remedy = arena_printf(a, "add %s, which removes %s", flag, name);
		else
			continue;
		for (uint32_t i = 0; i < stack->services.count && err == 0; i++)
			err = check_next_writer(&f, &wanted[i], msg);
	}
	return err;
}
