#include <string.h>

#include "applets/lib/cli/progress.h"
#include "applets/lib/cli/registry_auth.h"
#include "applets/lib/cli/resolve.h"
#include "applets/lib/cli/rows.h"
#include "applets/lib/cli/service_table.h"
#include "applets/lib/flags/taken_ports.h"
#include "applets/stack/deploy/anonymous.h"
#include "applets/stack/deploy/changes.h"
#include "applets/stack/deploy/checkout.h"
#include "applets/stack/load/job_tree.h"
#include "applets/stack/load/config.h"
#include "applets/stack/deploy/conversion.h"
#include "applets/stack/deploy/externals.h"
#include "applets/stack/deploy/history.h"
#include "applets/stack/deploy/plan.h"
#include "applets/stack/deploy/race.h"
#include "applets/stack/deploy/stack_reading.h"
#include "applets/stack/deploy/renames.h"
#include "applets/stack/deploy/send.h"
#include "applets/stack/deploy/set_image.h"
#include "applets/stack/deploy/stack.h"
#include "applets/lib/cli/task_table.h"
#include "base/map.h"
#include "base/path.h"
#include "codec/yaml.h"
#include "docker/docker.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/model/service.h"

/* ---- steps --------------------------------------------------------------------- */

static bool is_diff_command(const struct cli *cli)
{
	return strcmp(cli->command->name, "diff") == 0;
}

static int read_stack_state(struct cli *cli, const struct stack *stack, struct plan_state *state,
			    struct errmsg *msg)
{
	const struct stack_reading r = { stack->name, stack,
					 .is_for_changes = is_diff_command(cli) };

	return stack_reading_get(cli, &r, state, msg);
}

/* Returns 1 if the plan failed because somebody else changed an object since it was made: then a
 * new plan may succeed. */
static int is_outdated(int err)
{
	return err == ERR_STALE || err == ERR_NOT_FOUND;
}

/* ---- deploy -------------------------------------------------------------------- */

struct deploy_options {
	struct strings files, env_files;
	int prune, detach, quiet, with_registry_auth, skip_interpolation, rolls_back, agrees;
	struct option_number resolve_image;
	const char *message;
};

enum { RESOLVE_ALWAYS, RESOLVE_CHANGED, RESOLVE_NEVER };

static const char *get_env(void *context, const char *name)
{
	struct cli *cli = context;

	return cli->env(cli, name);
}

static int read_for_loader(void *context, const char *path, struct buf *out, struct errmsg *msg)
{
	struct cli *cli = context;

	return cli->read_file(cli, path, out->max, out, msg);
}

/* Returns the base folder for relative paths in the file: the file's own folder; for standard
 * input, the working directory. */
static const char *folder_of(struct cli *cli, const char *path)
{
	const char *slash = path ? strrchr(path, '/') : NULL;
	const char *here = cli->folder(cli);
	struct slice front = { path, slash ? (size_t)(slash - path) : 0 };

	if (!slash)
		return here;
	if (*path == '/')
		return arena_str(cli->arena, front);
	return arena_printf(cli->arena, "%s/%.*s", here, SLICE_ARGS(front));
}

/* text: must remain while the source is in use. */
static int read_compose(struct cli *cli, const char *path, struct stack_source *source,
			struct buf *text, struct errmsg *msg)
{
	int is_stdin = strcmp(path, "-") == 0;
	int err = cli->read_file(cli, is_stdin ? "/dev/stdin" : path, YAML_TEXT_MAX, text, msg);

	source->file = is_stdin ? "stdin" : path;
	source->text = buf_slice(text);
	return err;
}

/* Loads all files of -c. Paths in them are relative to the first one. */
static int load_files(struct cli *cli, const char *name, struct stack *stack, struct errmsg *msg)
{
	const struct deploy_options *o = cli->options;
	const struct strings *files = &o->files;
	struct stack_source *sources = arena_array(cli->arena, files->count, sizeof(*sources));
	struct buf *texts = arena_array(cli->arena, files->count, sizeof(*texts));
	int err = 0;

	*stack = (struct stack){ .name = name };
	for (uint32_t i = 0; i < files->count; i++) {
		buf_init(&texts[i], YAML_TEXT_MAX);
		if (err == 0)
			err = read_compose(cli, files->items[i], &sources[i], &texts[i], msg);
		if (i > 0)
			sources[i - 1].over = &sources[i];
	}
	sources->dir = folder_of(cli, strcmp(files->items[0], "-") == 0 ? NULL : files->items[0]);
	for (uint32_t i = 0; i < o->env_files.count; i++) {
		const char *path = o->env_files.items[i];

		sources->env_files = strings_with(cli->arena, &sources->env_files, *path == '/' ?
			path : arena_printf(cli->arena, "%s/%s", cli->folder(cli), path));
	}
	sources->skip_interpolation = o->skip_interpolation == OPTION_YES;
	sources->context = cli;
	sources->env = get_env;
	sources->read = read_for_loader;
	if (err == 0)
		err = stack_load(cli->arena, name, sources, stack, msg);
	if (!o->env_files.count && slice_find(sources->text, '$') < sources->text.len &&
	    read_for_loader(cli, arena_printf(cli->arena, "%s/.env", sources->dir), texts,
			    NULL) == 0)
		cli_printf(cli, CLI_ERR, "warning: .env is only read with --env-file\n");
	for (uint32_t i = 0; i < files->count; i++)
		buf_done(&texts[i]);
	for (uint32_t i = 0; i < stack->warnings.count; i++)
		cli_printf(cli, CLI_ERR, "warning: %s\n", stack->warnings.items[i]);
	return err;
}

/* No updater watches a new service, so only the revision shows whether it keeps running. */
static int wait_for_services(struct cli *cli, const char *stack, const struct plan *plan)
{
	const struct deploy_options *o = cli->options;
	const char **names = arena_array(cli->arena, plan->steps.count + 1, sizeof(*names));
	struct progress_goal goal = { .quiet = o->quiet == OPTION_YES, .awaits_ports = 1,
				      .is_judged = o->rolls_back == OPTION_YES, .stack = stack,
				      .ignores_schedules = 1 };
	uint32_t n = 0;
	int creates = 0;

	for (uint32_t i = 0; i < plan->steps.count; i++) {
		const struct plan_step *step = LIST_AT(&plan->steps, struct plan_step, i);

		if (step->service)
			names[n++] = step->service;
		creates |= step->service && !step->before;
		progress_add_order(cli->arena, &goal, &step->after);
	}
	int status = progress_wait_for(cli, names, n, &goal);

	if (goal.is_judged && plan->revision)
		return history_conclude(cli, stack, plan->revision, status);
	if (status == 0 && creates)
		status = history_await(cli, stack, plan->revision);
	const struct history_review review = { stack, plan->revision, .needs_success = true };

	return history_review(cli, &review, status);
}

/* Loads the command's files. 0, or -1 with the exit status. */
static int load_stack(struct cli *cli, const char *name, struct stack *stack, int *status)
{
	const struct deploy_options *o = cli->options;
	struct errmsg msg = { { 0 } };

	if (o->files.count == 0)
		*status = cli_usage(cli, "give a --compose-file");
	else if (history_refuse_message(o->message))
		*status = cli_usage(cli, "%s", history_refuse_message(o->message));
	else if (stack_check_name(name, &msg) < 0 ||
		 load_files(cli, name, stack, &msg) < 0 || send_check_size(stack, &msg) < 0)
		*status = cli_failed(cli, &msg);
	else
		return 0;
	return -1;
}

static const char *folder_of_checkout(struct cli *cli)
{
	const char *file = ((const struct deploy_options *)cli->options)->files.items[0];

	return path_clean(cli->arena, "/", slice_of(folder_of(cli, file)));
}

/* After updates that could not be prepared, the tasks still have an earlier spec. */
static const struct task_spec *find_running_version(struct cli *cli, const struct service *stored,
						    const struct service_spec *wanted)
{
	struct arena *a = cli->arena;
	const char *filters = arena_printf(a,
		"{\"service\":[\"%s\"],\"desired-state\":[\"running\"]}", stored->meta.id);
	struct objects tasks;

	if (!stored->update_status || stored->update_status->state != UPDATE_PAUSED ||
	    objects_list(cli, a, cli_path(a, "/tasks?filters=%s", filters), &task_table, &tasks,
			 NULL) < 0)
		return &stored->spec.task_template;
	OBJECTS_EACH(task, t, &tasks)
		if (image_version_keep(a, &t->spec,
				       model_copy(a, &task_spec_table, &wanted->task_template)))
			return &t->spec;
	return &stored->spec.task_template;
}

/* The managers do the same for any client; here it keeps the plan free of false changes. Returns
 * the stored service's task, or NULL. */
static const struct task_spec *keep_stored_data(struct cli *cli, const struct plan_state *state,
						struct service_spec *s)
{
	const struct service *stored = objects_find_named(&state->services, s->name);
	const struct task_spec *task = NULL;

	if (stored) {
		persistent_follow_project(cli->arena, &stored->spec, s, folder_of_checkout(cli));
		persistent_inherit(cli->arena, &stored->spec, s);
		task = find_running_version(cli, stored, s);
	}
	anonymous_keep(cli, stored, s);
	return task;
}

/* Names all that needs a yes, and then asks once. `diff` only names it. */
static int confirm_stack_deploy(struct cli *cli, const struct stack *stack,
				const struct plan_state *state, struct errmsg *msg)
{
	const struct deploy_options *o = cli->options;
	const char *conversion = conversion_warn(cli, stack, state, o->prune == OPTION_YES);
	struct taken_ports ports = { .cli = cli, .stack = stack->name };
	struct taken_routes taken;

	OBJECTS_EACH(service, s, &state->services)
		if (strcmp(objects_label(&s->spec.labels, STACK_LABEL), stack->name) == 0)
			taken_ports_hold(&ports, &s->spec);
	OBJECTS_EACH(service_spec, spec, &stack->services)
		taken_ports_want(&ports, spec->name, spec, false);
	if (taken_ports_warn(&ports, &taken, msg) < 0)
		return ERR_IO;
	if (is_diff_command(cli))
		return 0;
	return cli_require_consent(cli, conversion ? conversion : taken.step,
				   o->agrees == OPTION_YES, msg);
}

/* Asks the registries for the digests of the services' images, and checks their specs. */
static int resolve_stack(struct cli *cli, const struct stack *stack, const struct plan_state *state,
			 struct errmsg *msg)
{
	const struct deploy_options *o = cli->options;
	struct task_spec **tasks = arena_array(cli->arena, stack->services.count + 1,
					       sizeof(*tasks));
	const struct task_spec **stored = arena_array(cli->arena, stack->services.count + 1,
						      sizeof(*stored));
	uint32_t n = 0;

	for (uint32_t i = 0; i < stack->services.count; i++) {
		struct service_spec *s = LIST_AT(&stack->services, struct service_spec, i);

		resolve_zone(cli, &s->labels);
		stored[n] = keep_stored_data(cli, state, s);
		if (o->resolve_image.value != RESOLVE_CHANGED || !plan_keeps_image(state, s))
			tasks[n++] = &s->task_template;
	}
	if (slice_has_prefix(slice_of(cli->host), "unix:") &&
	    externals_check_paths(cli, stack, folder_of_checkout(cli), msg) < 0)
		return ERR_UNSUPPORTED;
	if (renames_check(cli, stack, state, o->prune == OPTION_YES ? NULL : "--prune", msg) < 0)
		return ERR_INVALID;
	if (confirm_stack_deploy(cli, stack, state, msg) < 0)
		return ERR_DENIED;
	return o->resolve_image.value == RESOLVE_NEVER ? 0 :
		resolve_images(cli, tasks, stored, n, RESOLVE_KEEPS |
			       (o->with_registry_auth == OPTION_YES ? RESOLVE_WITH_LOGIN : 0), msg);
}

/* Returns 1 if the stored service mounts the same volume without one of the user's labels. */
static int has_new_labels(const struct service *s, const struct mount *m)
{
	const struct container_spec *c = s ? s->spec.task_template.container_spec : NULL;
	const struct mount *old = NULL;

	for (uint32_t i = 0; c && !old && i < c->mounts.count; i++)
		if (slice_is(slice_of(LIST_AT(&c->mounts, struct mount, i)->source), m->source))
			old = LIST_AT(&c->mounts, struct mount, i);
	for (uint32_t i = 0; old && i < m->volume_options->labels.count; i++) {
		const struct label *l = &m->volume_options->labels.items[i];
		const struct volume_options *options = old->volume_options;
		const char *had = options ? labels_get(&options->labels, l->key) : NULL;

		if (!slice_has_prefix(slice_of(l->key), "com.docker.") &&
		    !slice_has_prefix(slice_of(l->key), "swarmbox.") &&
		    (!had || !slice_is(slice_of(l->value), had)))
			return 1;
	}
	return 0;
}

/* An engine gives a volume its labels only when it creates the volume. */
static void warn_of_volume_labels(struct cli *cli, const struct stack *stack,
				  const struct plan_state *state)
{
	struct strings told = { NULL, 0 };

	for (uint32_t i = 0; i < stack->services.count; i++) {
		const struct service_spec *s = LIST_AT(&stack->services, struct service_spec, i);
		const struct list *mounts = &s->task_template.container_spec->mounts;
		const struct service *stored = objects_find_named(&state->services, s->name);

		for (uint32_t k = 0; k < mounts->count; k++) {
			const struct mount *m = LIST_AT(mounts, struct mount, k);

			if (!m->source || !m->volume_options || !has_new_labels(stored, m) ||
			    strings_have(&told, m->source))
				continue;
			told = strings_with(cli->arena, &told, m->source);
			cli_printf(cli, CLI_ERR, "warning: volume %s keeps its old labels: give it "
				   "another name, or save its data and remove it\n", m->source);
		}
	}
}

/* Plans what the stack needs. 0, or -1 with the exit status. */
static int plan_stack(struct cli *cli, const struct stack *stack, const struct stack_deploy *how,
		      struct plan_state *state, struct plan *plan, int *status)
{
	struct errmsg msg = { { 0 } };

	if (read_stack_state(cli, stack, state, &msg) < 0 ||
	    (how->prepare && how->prepare(cli, stack, state, &msg) < 0) ||
	    plan_deploy(cli->arena, stack, how->prunes, state, plan, &msg) < 0) {
		*status = cli_failed(cli, &msg);
		return -1;
	}
	for (uint32_t i = 0; i < plan->old_networks.count; i++)
		cli_printf(cli, CLI_ERR, "warning: network %s keeps its old settings: give it "
			   "another name\n", plan->old_networks.items[i]);
	send_print_plan_warnings(cli, plan);
	warn_of_volume_labels(cli, stack, state);
	return 0;
}

/* Adds the user's credentials for each service's image to its request. */
static int add_logins(struct cli *cli, const struct stack *stack, const struct stack_deploy *how,
		      struct plan *plan, struct errmsg *msg)
{
	for (uint32_t i = 0; i < plan->steps.count; i++) {
		struct plan_step *step = LIST_AT(&plan->steps, struct plan_step, i);
		const char *query;

		for (uint32_t k = 0; step->service && k < stack->services.count; k++) {
			const struct service_spec *s =
				LIST_AT(&stack->services, struct service_spec, k);

			if (strcmp(s->name, step->service) != 0)
				continue;
			if (how->login(cli, s->task_template.container_spec->image, &query,
				       msg) < 0)
				return ERR_INVALID;
			/* The path has a query already (plan.c). */
			if (*query)
				step->path = arena_printf(cli->arena, "%s&%s", step->path, query);
		}
	}
	return 0;
}

int stack_prune(struct cli *cli, const struct stack *stack)
{
	struct errmsg msg = { { 0 } };
	struct plan_state state;
	struct plan plan;

	if (read_stack_state(cli, stack, &state, &msg) < 0 ||
	    plan_prune(cli->arena, stack, &state, &plan, &msg) < 0)
		return cli_failed(cli, &msg);
	send_print_plan_warnings(cli, &plan);
	if (plan.steps.count > 1 && send_steps(cli, plan.steps.items, plan.steps.count, &msg) == 0)
		return 0;
	/* An object that is in use or gone must not keep the others. */
	for (uint32_t i = 0; i < plan.steps.count; i++) {
		int err = send_steps(cli, LIST_AT(&plan.steps, struct plan_step, i), 1, &msg);

		if (err < 0 && err != ERR_INVALID && err != ERR_NOT_FOUND)
			return cli_failed(cli, &msg);
	}
	return 0;
}

static bool may_succeed_again(const struct plan *plan, int err)
{
	return is_outdated(err) || (err == ERR_EXISTS && plan->may_lose_race);
}

int stack_deploy(struct cli *cli, const struct stack *stack, const struct stack_deploy *how,
		 struct plan *plan)
{
	struct errmsg msg = { { 0 } };
	struct plan_state state;
	const struct provenance origin = { how->checkout.commit, how->checkout.is_modified,
					   how->message };
	int status, err = ERR_STALE;

	for (int i = 0; i < CLI_STALE_TRIES && may_succeed_again(plan, err); i++) {
		if (plan_stack(cli, stack, how, &state, plan, &status) < 0)
			return status;
		if (how->login && add_logins(cli, stack, how, plan, &msg) < 0)
			return cli_failed(cli, &msg);
		plan->query = how->is_interim ? "?interim=1" :
			history_query(cli, stack->name, how, &origin);
		err = plan->steps.count ? send_plan(cli, plan, &msg) : 0;
	}
	if (err == ERR_EXISTS)
		err = race_explain_conflict(cli, stack, plan, state.replaced, &msg);
	if (err == ERR_STALE)
		err = race_explain_attempts(stack, &msg);
	if (err == 0 && !plan->is_noted)
		history_warn_of_message(cli, how->message);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

static struct stack_deploy deploy_of_options(const struct deploy_options *o)
{
	return (struct stack_deploy){
		.prunes = o->prune == OPTION_YES, .prepare = resolve_stack,
		.rolls_back = o->rolls_back == OPTION_YES, .message = o->message,
		.login = o->with_registry_auth == OPTION_YES ? registry_auth_query : NULL,
	};
}

static int deploy_stack(struct cli *cli)
{
	const struct deploy_options *o = cli->options;
	struct stack_deploy how = deploy_of_options(o);
	struct errmsg msg = { { 0 } };
	struct stack stack;
	struct plan plan;
	int status;

	if (load_stack(cli, cli->args[0], &stack, &status) < 0)
		return status;
	if (externals_check(cli, &stack, &msg) < 0)
		return cli_failed(cli, &msg);
	checkout_read(cli, folder_of_checkout(cli), &how.checkout);
	status = stack_deploy(cli, &stack, &how, &plan);
	if (status != 0)
		return status;
	if (o->with_registry_auth == OPTION_YES)
		registry_auth_warn_of_services(cli, &stack.services);
	status = o->detach == OPTION_YES ? 0 : wait_for_services(cli, stack.name, &plan);
	/* An update that still runs may return to the earlier secrets and networks. */
	return status == 0 && o->prune == OPTION_YES && o->detach != OPTION_YES ?
		stack_prune(cli, &stack) : status;
}

/* Exit status 2 says that a deploy would change something, like diff's 1. */
static int diff_stack(struct cli *cli)
{
	enum { DIFFERS = 2 };
	const struct deploy_options *o = cli->options;
	const struct stack_deploy how = deploy_of_options(o);
	struct errmsg msg = { { 0 } };
	struct plan_state state;
	struct stack stack;
	struct plan plan;
	struct buf out;
	int status;

	if (load_stack(cli, cli->args[0], &stack, &status) < 0 ||
	    plan_stack(cli, &stack, &how, &state, &plan, &status) < 0)
		return status;
	if (send_comparisons(cli, &plan, &msg) < 0)
		return cli_failed(cli, &msg);
	cli->warning = NULL;	/* about images whose digest stays as it is */
	buf_init(&out, CLI_TEXT_MAX);
	changes_write(cli->arena, &plan, &state, &out);
	if (o->prune == OPTION_YES && plan_prune(cli->arena, &stack, &state, &plan, &msg) == 0)
		changes_write(cli->arena, &plan, &state, &out);
	status = out.len ? DIFFERS : 0;
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return status;
}

static int print_config(struct cli *cli)
{
	const struct deploy_options *o = cli->options;
	struct stack stack;
	struct buf out;
	int status;

	if (load_stack(cli, "stack", &stack, &status) < 0)
		return status;
	buf_init(&out, CLI_TEXT_MAX);
	job_tree_separate(cli->arena, stack.tree);
	config_write(stack.tree, o->skip_interpolation == OPTION_YES, &out);
	status = out.failed ? cli_fail(cli, "the result has more than %d bytes", CLI_TEXT_MAX) : 0;
	if (status == 0)
		cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return status;
}

/* ---- rm ------------------------------------------------------------------------ */

struct remove_options {
	int detach;
};

static int remove_stack(struct cli *cli, const char *name, struct plan *plan, struct errmsg *msg)
{
	struct stack rest = { .name = name };
	struct plan_state state;
	int err = ERR_STALE;

	for (int i = 0; i < CLI_STALE_TRIES && is_outdated(err); i++) {
		err = read_stack_state(cli, &rest, &state, msg);
		if (err < 0 || plan_remove(cli->arena, name, &state, plan, msg) < 0)
			return cli_failed(cli, msg);
		if (plan->steps.count == 0) {
			cli_printf(cli, CLI_ERR, "Nothing found in stack: %s\n", name);
			return 0;
		}
		rest.joined = plan_joined_networks(cli->arena, name, &state);
		err = send_plan(cli, plan, msg);
	}
	if (err < 0)
		return cli_failed(cli, msg);
	if (rest.joined.count)	/* that repeats the plan's warnings */
		return stack_prune(cli, &rest);
	send_print_plan_warnings(cli, plan);
	return 0;
}

static int remove_stacks(struct cli *cli)
{
	const struct remove_options *o = cli->options;
	struct stack_removal *gone = arena_array(cli->arena, (size_t)cli->arg_count, sizeof(*gone));
	int status = 0;

	for (int i = 0; i < cli->arg_count; i++) {
		const struct list tasks = stack_removal_read_tasks(cli, cli->args[i]);
		struct errmsg msg = { { 0 } };
		struct plan plan = { 0 };

		if (stack_check_name(cli->args[i], &msg) < 0)
			status = cli_failed(cli, &msg);
		else if (remove_stack(cli, cli->args[i], &plan, &msg) != 0)
			status = CLI_FAILED;
		gone[i] = stack_removal_of(cli->arena, cli->args[i], plan.services, &tasks);
	}
	for (int i = 0; i < cli->arg_count && o->detach != OPTION_YES; i++)
		if (gone[i].services.count && stack_wait_until_gone(cli, &gone[i]) != 0)
			status = CLI_FAILED;
	return status;
}

/* ---- lists --------------------------------------------------------------------- */

/* Counts each stack's services: map from name to uint64_t. */
static void count_stacks(struct cli *cli, const struct objects *services, struct map *counts)
{
	OBJECTS_EACH(service, s, services) {
		struct slice stack = slice_of(labels_get(&s->spec.labels, STACK_LABEL));
		uint64_t *n = map_get(counts, stack);

		if (stack.len == 0)
			continue;
		if (!n) {
			n = arena_new(cli->arena, sizeof(*n));
			map_set(counts, stack, n);
		}
		++*n;
	}
}

static int list_stacks(struct cli *cli)
{
	static const struct column columns[] = { { "NAME", "Name" }, { "SERVICES", "Services" } };
	const struct rows_options *o = cli->options;
	struct objects services;
	struct errmsg msg = { { 0 } };
	enum rows_form form;
	struct map counts;
	struct rows rows;
	struct buf out;
	int err;

	if (rows_form(o, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (objects_list(cli, cli->arena, cli_path(cli->arena, "/services?filters=%s",
			"{\"label\":{\"" STACK_LABEL "\":true}}"), &service_table, &services,
			&msg) < 0)
		return cli_failed(cli, &msg);
	map_init(&counts);
	count_stacks(cli, &services, &counts);
	rows_init(&rows, cli->arena, columns, 2);
	for (struct map_entry *e = map_first(&counts); e; e = map_next(e)) {
		const char **row = rows_add(&rows);

		row[0] = arena_str(cli->arena, e->key);
		row[1] = arena_printf(cli->arena, "%llu",
			(unsigned long long)*(const uint64_t *)e->value);
	}
	map_done(&counts);
	buf_init(&out, CLI_TEXT_MAX);
	rows_write(&rows, form, &out);
	err = rows_finish(o, cli->arena, &out, &msg);
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

/* Returns front with the user's filters and the stack's own one. NULL: the exit status is in
 * *status. */
static const char *list_path(struct cli *cli, const char *front, const char *const *keys,
			     int *status)
{
	const struct rows_options *o = cli->options;
	struct strings filters = strings_with(cli->arena, &o->filter,
		arena_printf(cli->arena, "label=" STACK_LABEL "=%s", cli->args[0]));
	struct errmsg msg = { { 0 } };
	const char *path = NULL;
	struct buf out;

	if (stack_check_name(cli->args[0], &msg) < 0) {
		*status = cli_failed(cli, &msg);
		return NULL;
	}
	buf_init(&out, CLI_TEXT_MAX);
	buf_add_str(&out, front);
	if (cli_filters(&out, &filters, keys, &msg) < 0)
		*status = cli_usage(cli, "%s", msg.text);
	else
		path = arena_str(cli->arena, buf_slice(&out));
	buf_done(&out);
	return path;
}

static const char *nothing_found(struct cli *cli)
{
	return arena_printf(cli->arena, "Nothing found in stack: %s\n", cli->args[0]);
}

static int list_services(struct cli *cli)
{
	static const char *const keys[] = { "id", "label", "mode", "name", NULL };
	int status = 0;
	const char *path = list_path(cli, "/services?status=true", keys, &status);

	return path ? service_table_print(cli, path, cli->options, nothing_found(cli)) : status;
}

static int list_tasks(struct cli *cli)
{
	static const char *const keys[] = {
		"id", "label", "name", "node", "desired-state", NULL,
	};
	int status = 0;
	const char *path = list_path(cli, "/tasks", keys, &status);

	return path ? task_table_print(cli, path, cli->options, nothing_found(cli)) : status;
}

static int print_stack_history(struct cli *cli)
{
	return history_print(cli, cli->args[0]);
}

static int roll_stack_back(struct cli *cli)
{
	return history_roll_back(cli, cli->args[0], cli->arg_count > 1 ? cli->args[1] : NULL);
}

/* ---- the table ----------------------------------------------------------------- */

#define COMPOSE_FILES { "compose-file", 'c', OPTION_LIST, "file", NULL, \
	"A compose file, or - for standard input; later files win", \
	offsetof(struct deploy_options, files), NULL }, \
	{ "env-file", 0, OPTION_LIST, "file", NULL, \
	"A file with values for ${VARIABLES}, such as .env", \
	offsetof(struct deploy_options, env_files), NULL }
#define PRUNE { "prune", 0, OPTION_FLAG, NULL, NULL, "Remove what the files do not have", \
	offsetof(struct deploy_options, prune), NULL }

#define RESOLVE_IMAGE { "resolve-image", 0, OPTION_CHOICE, NULL, "always", \
	"When to ask the registry for the digest of an image", \
	offsetof(struct deploy_options, resolve_image), resolve_choices }
#define REGISTRY_AUTH { "with-registry-auth", 0, OPTION_FLAG, NULL, NULL, \
	"Give the nodes your logins for the images' registries", \
	offsetof(struct deploy_options, with_registry_auth), NULL }

static const char *const resolve_choices[] = { "always", "changed", "never", NULL };

static const struct option config_options[] = {
	COMPOSE_FILES,
	{ "skip-interpolation", 0, OPTION_FLAG, NULL, NULL, "Only merge the files, and do not "
		"replace variables",
	  offsetof(struct deploy_options, skip_interpolation), NULL },
	{ .name = NULL },
};
static const struct option diff_options[] = {
	COMPOSE_FILES, PRUNE, RESOLVE_IMAGE, REGISTRY_AUTH, { .name = NULL },
};

static const struct option deploy_options[] = {
	COMPOSE_FILES,
	{ "detach", 'd', OPTION_FLAG, NULL, NULL, "Do not wait until the services run",
	  offsetof(struct deploy_options, detach), NULL },
	{ "message", 0, OPTION_STRING, "text", NULL, HISTORY_MESSAGE_HELP,
	  offsetof(struct deploy_options, message), NULL },
	{ "prune", 0, OPTION_FLAG, NULL, NULL,
	  "Remove what the files do not have (with -d: only services)",
	  offsetof(struct deploy_options, prune), NULL },
	{ "quiet", 'q', OPTION_FLAG, NULL, NULL, "Do not show progress",
	  offsetof(struct deploy_options, quiet), NULL },
	{ "rollback-on-failure", 0, OPTION_FLAG, NULL, NULL, HISTORY_UNDO_HELP,
	  offsetof(struct deploy_options, rolls_back), NULL },
	{ "yes", 'y', OPTION_FLAG, NULL, NULL,
	  "Do not ask before making a stack of a project, or taking a port from routes",
	  offsetof(struct deploy_options, agrees), NULL },
	RESOLVE_IMAGE, REGISTRY_AUTH,
	{ .name = NULL },
};

static const struct option remove_options[] = {
	{ "detach", 'd', OPTION_FLAG, NULL, NULL, "Do not wait until its tasks have ended",
	  offsetof(struct remove_options, detach), NULL },
	{ .name = NULL },
};

static const struct option stacks_options[] = { ROWS_FORMAT, { .name = NULL } };

static const struct option services_options[] = {
	ROWS_FILTER, ROWS_FORMAT, ROWS_NO_TRUNC, ROWS_QUIET_FLAG, { .name = NULL },
};

static const struct option tasks_options[] = {
	ROWS_FILTER, ROWS_FORMAT, ROWS_NO_RESOLVE, ROWS_NO_TRUNC, ROWS_QUIET_FLAG,
	{ .name = NULL },
};

#define DEPLOY(name_) { \
	.name = name_, .summary = "Create or update a stack", \
	.example = "-c compose.yml shop", \
	.arguments = "STACK", .options = deploy_options, .size = sizeof(struct deploy_options), \
	.run = deploy_stack, .args_min = 1, .args_max = 1 }
#define REMOVE(name_) { \
	.name = name_, .summary = "Remove one or more stacks", .arguments = "STACK [STACK...]", \
	.example = "shop", \
	.options = remove_options, .size = sizeof(struct remove_options), .run = remove_stacks, \
	.args_min = 1, .args_max = -1 }

const struct command stack_commands[] = {
	{ .name = "config", .summary = "Print the merged compose files",
	  .example = "-c compose.yml -c production.yml",
	  .arguments = "", .options = config_options, .size = sizeof(struct deploy_options),
	  .run = print_config },
	DEPLOY("deploy"),
	{ .name = "diff", .summary = "Print what a deploy would change; status 2 if anything",
	  .example = "-c compose.yml shop",
	  .arguments = "STACK", .options = diff_options, .size = sizeof(struct deploy_options),
	  .run = diff_stack, .args_min = 1, .args_max = 1 },
	REMOVE("down"),
	{ .name = "history", .summary = "List the revisions of a stack", .arguments = "STACK",
	  .example = "shop", .options = history_rows, .size = sizeof(struct rows_options),
	  .run = print_stack_history, .shows = 1, .args_min = 1, .args_max = 1 },
	{ .name = "ls", .summary = "List stacks", .arguments = "", .options = stacks_options,
	  .example = "",
	  .size = sizeof(struct rows_options), .run = list_stacks, .shows = 1 },
	{ .name = "ps", .summary = "List the tasks of a stack", .arguments = "STACK",
	  .example = "shop",
	  .options = tasks_options, .size = sizeof(struct rows_options), .run = list_tasks,
	  .shows = 1,
	  .args_min = 1, .args_max = 1 },
	REMOVE("rm"),
	{ .name = "rollback", .summary = "Return a stack to its last working revision, or to "
		"another",
	  .arguments = "STACK [REVISION]", .example = "shop", .options = history_rollback_rows,
	  .size = sizeof(struct rollback_options), .run = roll_stack_back,
	  .args_min = 1, .args_max = 2 },
	{ .name = "services", .summary = "List the services of a stack", .arguments = "STACK",
	  .example = "shop",
	  .options = services_options, .size = sizeof(struct rows_options), .run = list_services,
	  .shows = 1,
	  .args_min = 1, .args_max = 1 },
	{ .name = "set-image", .summary = "Deploy other tags or digests of a stack's images",
	  .arguments = "STACK [SERVICE=]IMAGE...", .example = "shop example/shop:1.4",
	  .options = set_image_rows, .size = sizeof(struct set_image_options),
	  .run = set_image_run, .args_min = 2, .args_max = -1 },
	DEPLOY("up"),
	{ .name = NULL },
};
