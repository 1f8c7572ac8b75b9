#include <string.h>

#include "applets/lib/cli/image_volumes.h"
#include "applets/lib/cli/inspect.h"
#include "applets/lib/cli/moves.h"
#include "applets/lib/cli/progress.h"
#include "applets/lib/cli/registry_auth.h"
#include "applets/lib/cli/resolve.h"
#include "applets/swarm/service/flag_checks.h"
#include "applets/swarm/service/run_flags.h"
#include "applets/swarm/service/rebalance.h"
#include "applets/swarm/service/service.h"
#include "applets/swarm/service/spec.h"
#include "applets/lib/flags/environment.h"
#include "applets/lib/flags/taken_ports.h"
#include "applets/lib/cli/service_table.h"
#include "applets/lib/cli/task_table.h"
#include "docker/reference.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/volume.h"

/* ---- environment ------------------------------------------------------------- */

struct variables {
	struct cli *cli;
	const char **items;
	uint32_t count, capacity;
};

static void add_variable(struct variables *v, const char *text)
{
	struct arena *a = v->cli->arena;

	if (v->count == v->capacity) {
		uint32_t capacity = v->capacity ? v->capacity * 2 : 16;
		const char **items = arena_array(a, capacity, sizeof(*items));

		if (v->count)
			memcpy(items, v->items, v->count * sizeof(*items));
		v->items = items;
		v->capacity = capacity;
	}
	v->items[v->count++] = text;
}

/* "NAME=value" of a name that stands alone: the value is that of our own environment. NULL: it has
 * none. */
static const char *own_variable(struct cli *cli, const char *name)
{
	const char *value = cli->env(cli, name);

	return value ? environment_join(cli->arena, slice_of(name), slice_of(value)) : NULL;
}

static int add_variable_lines(struct variables *v, struct slice text, struct errmsg *msg)
{
	struct environment file = { text, 0 };
	struct slice name, value;
	int err;

	while ((err = environment_next(&file, &name, &value, msg)) > 0) {
		const char *one = value.data ? environment_join(v->cli->arena, name, value) :
			own_variable(v->cli, arena_str(v->cli->arena, name));

		if (one)
			add_variable(v, one);
	}
	return err;
}

static int add_variable_file(struct variables *v, const char *path, struct errmsg *msg)
{
	struct buf text;
	int err;

	buf_init(&text, CLI_FILE_MAX);
	err = v->cli->read_file(v->cli, path, CLI_FILE_MAX, &text, msg);
	if (err == 0) {
		err = add_variable_lines(v, buf_slice(&text), msg);
		if (err < 0)
			errmsg_prefix(msg, err, "%s", path);
	}
	buf_done(&text);
	return err < 0 ? errmsg_prefix(msg, err, "--env-file") : 0;
}

/* Reads files first, so that the command line overrides them. */
static int read_environment(struct cli *cli, struct service_flags *f, struct errmsg *msg)
{
	struct variables v = { .cli = cli };
	int err = 0;

	for (uint32_t i = 0; err == 0 && i < f->env_file.count; i++)
		err = add_variable_file(&v, f->env_file.items[i], msg);
	for (uint32_t i = 0; i < f->env.count; i++) {
		const char *text = f->env.items[i];
		const char *own = strchr(text, '=') ? NULL : own_variable(cli, text);

		add_variable(&v, own ? own : text);
	}
	f->env = (struct strings){ v.items, v.count };
	return err;
}

/* ---- create ------------------------------------------------------------------ */

static struct slice encode_service(struct arena *a, const struct service_spec *spec)
{
	struct json_writer w;
	struct slice done;
	struct buf out;

	buf_init(&out, CLI_TEXT_MAX);
	json_begin(&w, &out);
	model_encode(&w, &service_spec_table, MODEL_API, spec);
	done = arena_copy(a, buf_slice(&out));
	buf_done(&out);
	return done;
}

static void print_warnings(struct cli *cli, const struct json *answer)
{
	for (const struct json *w = json_first(json_get(answer, "Warnings")); w; w = json_next(w))
		cli_printf(cli, CLI_ERR, "swarmbox: warning: %.*s\n",
			SLICE_ARGS(json_string(w)));
}

/* Sends a POST and parses the answer. */
static int post_service(struct cli *cli, const char *path, struct slice body,
			const struct json **answer, struct errmsg *msg)
{
	struct cli_request r = { .method = "POST", .path = path, .body = body };
	struct cli_answer got;
	int err = cli_call(cli, &r, cli->arena, &got, msg);

	*answer = NULL;
	if (err < 0)
		return err;
	/* An answer without a body has no warnings. */
	if (got.body.len && json_parse(cli->arena, got.body, answer, msg) < 0)
		return ERR_IO;
	print_warnings(cli, *answer);
	return 0;
}

/* ports: has those of the stored service. */
static int confirm_new_ports(struct taken_ports *ports, const struct service_spec *spec,
			     const struct service_flags *f, struct errmsg *msg)
{
	struct taken_routes taken;

	ports->stack = labels_get(&spec->labels, VOLUME_STACK_LABEL);
	ports->service = spec->name;
	taken_ports_want(ports, slice_of(spec->name).len ? spec->name : "the service", spec, false);
	if (taken_ports_warn(ports, &taken, msg) < 0)
		return ERR_IO;
	return cli_require_consent(ports->cli, taken.step, f->agrees == OPTION_YES, msg);
}

/* Applies the options. 0, CLI_USAGE, or an error with msg. */
static int apply_flags(struct cli *cli, void *context, struct service_spec *spec,
		       struct errmsg *msg)
{
	struct task_spec *task = &spec->task_template;
	const struct task_spec *stored = model_copy(cli->arena, &task_spec_table, task);
	struct service_flags *f = context;
	struct taken_ports ports = { .cli = cli };

	taken_ports_hold(&ports, spec);
	if (run_flags_read_files(cli, f, msg) < 0)
		return ERR_INVALID;
	if (service_spec_apply(cli->arena, f, spec, msg) < 0)
		return CLI_USAGE;
	if (flag_checks_run(cli, f, task, stored, msg) < 0)
		return ERR_UNSUPPORTED;
	if (confirm_new_ports(&ports, spec, f, msg) < 0)
		return ERR_DENIED;
	resolve_zone(cli, &spec->labels);
	cli->is_quiet = f->quiet == OPTION_YES;
	if (f->image || settings_of_container(task->container_spec).keeps_data)
		image_volumes_apply(cli, spec);
	return !f->image || f->no_resolve_image == OPTION_YES ? 0 :
		resolve_images(cli, &task, &stored, 1,
			       f->with_registry_auth == OPTION_YES ? RESOLVE_WITH_LOGIN : 0, msg);
}

static int finish_command(struct cli *cli, int err, const struct errmsg *msg)
{
	if (err == CLI_USAGE)
		return cli_usage(cli, "%s", msg->text);
	return err < 0 ? cli_failed(cli, msg) : 0;
}

static int create_service(struct cli *cli)
{
	struct service_flags f = *(const struct service_flags *)cli->options;
	struct strings args = { (const char **)(void *)(cli->args + 1),
		(uint32_t)cli->arg_count - 1 };
	struct service_spec spec;
	const struct json *answer;
	struct errmsg msg = { "" };
	const char *id, *auth = "";
	int err;

	service_spec_init(cli->arena, &spec);
	f.image = cli->args[0];
	if (read_environment(cli, &f, &msg) < 0)
		return cli_failed(cli, &msg);
	err = apply_flags(cli, &f, &spec, &msg);
	if (err != 0)
		return finish_command(cli, err, &msg);
	spec.task_template.container_spec->args = args;
	if (f.with_registry_auth == OPTION_YES &&
	    registry_auth_query(cli, f.image, &auth, &msg) < 0)
		return cli_failed(cli, &msg);
	if (f.with_registry_auth == OPTION_YES)
		registry_auth_warn(cli, (struct strings){ &f.image, 1 });
	if (post_service(cli, arena_printf(cli->arena, "/services/create%s%s", *auth ? "?" : "",
					   auth),
			 encode_service(cli->arena, &spec), &answer, &msg) < 0)
		return cli_failed(cli, &msg);
	id = arena_str(cli->arena, json_string(json_get(answer, "ID")));
	cli_printf(cli, CLI_OUT, "%s\n", id);
	return f.detach == OPTION_YES ? 0 : progress_wait(cli, &id, 1, f.quiet == OPTION_YES);
}

/* ---- changes ----------------------------------------------------------------- */

static int get_service(struct cli *cli, const char *name, struct service *out, struct errmsg *msg)
{
	return objects_get_exact(cli, cli->arena, cli_path(cli->arena, "/services/%s", name),
				 &service_table, out, msg);
}

/* Changes a spec. 0, or an error with msg; CLI_USAGE: the user's input is wrong. */
typedef int change_fn(struct cli *cli, void *context, struct service_spec *spec,
		      struct errmsg *msg);

struct change {
	change_fn *apply;	/* NULL: send the spec unchanged */
	void *context;
	const char *query;	/* "&rollback=previous", or "" */
};

/* Reads a service, changes it and writes it back; starts again if it was updated in between. 0,
 * CLI_USAGE or an error. */
static int change_service(struct cli *cli, const char *name, const struct change *change,
			  const char **id, struct errmsg *msg)
{
	int err = ERR_STALE;

	for (int i = 0; err == ERR_STALE && i < CLI_STALE_TRIES; i++) {
		const struct json *answer;
		struct service s;

		err = get_service(cli, name, &s, msg);
		if (err == 0 && change->apply)
			err = change->apply(cli, change->context, &s.spec, msg);
		if (err != 0)
			return err;
		*id = s.meta.id;
		err = post_service(cli,
				   arena_printf(cli->arena, "/services/%s/update?version=%llu%s",
			s.meta.id, (unsigned long long)s.meta.version, change->query),
			encode_service(cli->arena, &s.spec), &answer, msg);
	}
	return err;
}

/* A service stores the name of a node's local network. */
static int has_local_network(struct cli *cli, const char *name)
{
	struct service s;

	/* Without the service, the caller reports the network. */
	(void)get_service(cli, cli->args[0], &s, NULL);
	OBJECTS_EACH(network_target, n, &s.spec.task_template.networks)
		if (slice_is(slice_of(n->target), name))
			return 1;
	return 0;
}

/* Adds the ids of the named networks, because a service stores ids, but the user may give names. */
static int resolve_networks(struct cli *cli, struct strings *names, struct errmsg *msg)
{
	struct strings all = { arena_array(cli->arena, (size_t)names->count * 2 + 1,
		sizeof(*all.items)), 0 };

	for (uint32_t i = 0; i < names->count; i++) {
		const struct json *network;
		int err = cli_get(cli, cli->arena, cli_path(cli->arena, "/networks/%s?scope=swarm",
			names->items[i]), &network, msg);

		all.items[all.count++] = names->items[i];
		if (err == ERR_NOT_FOUND && has_local_network(cli, names->items[i]))
			continue;
		if (err < 0)
			return err;
		all.items[all.count++] = arena_str(cli->arena,
			json_string(json_get(network, "Id")));
	}
	*names = all;
	return 0;
}

/* Returns 1 if --rollback is combined with an option that changes the spec. */
static int is_mixed(const struct service_flags *f)
{
	struct service_flags alone;

	memset(&alone, 0, sizeof(alone));
	alone.rollback = f->rollback;
	alone.detach = f->detach;
	alone.quiet = f->quiet;
	alone.agrees = f->agrees;
	return f->rollback && memcmp(&alone, f, sizeof(alone)) != 0;
}

/* Adds the user's credentials for the service's image to a change's query. */
static int add_credentials(struct cli *cli, const struct service_flags *f, struct change *change,
			   struct errmsg *msg)
{
	const char *image = f->image, *auth = "";
	struct service s;
	int err = 0;

	if (f->with_registry_auth != OPTION_YES)
		return 0;
	if (!image)
		err = get_service(cli, cli->args[0], &s, msg);
	if (!image && err == 0)
		image = s.spec.task_template.container_spec->image;
	if (err == 0)
		err = registry_auth_query(cli, image, &auth, msg);
	if (err == 0)
		registry_auth_warn(cli, (struct strings){ &image, 1 });
	if (err == 0 && *auth)
		change->query = arena_printf(cli->arena, "%s&%s", change->query, auth);
	return err;
}

static int update_services(struct cli *cli)
{
	struct service_flags f = *(const struct service_flags *)cli->options;
	struct change change = { apply_flags, &f, "" };
	struct errmsg msg = { "" };
	const char *id = NULL;
	int err;

	if (is_mixed(cli->options))
		return cli_usage(cli, "--rollback cannot be combined with other changes");
	if (f.rollback == OPTION_YES)
		change = (struct change){ NULL, NULL, "&rollback=previous" };
	err = read_environment(cli, &f, &msg);
	if (err == 0)
		err = resolve_networks(cli, &f.network_rm, &msg);
	if (err == 0)
		err = add_credentials(cli, &f, &change, &msg);
	if (err == 0)
		err = change_service(cli, cli->args[0], &change, &id, &msg);
	if (err != 0)
		return finish_command(cli, err, &msg);
	cli_printf(cli, CLI_OUT, "%s\n", cli->args[0]);
	return f.detach == OPTION_YES ? 0 : progress_wait(cli, &id, 1, f.quiet == OPTION_YES);
}

struct wait_options {
	int detach, quiet;
};

static int roll_back_service(struct cli *cli)
{
	const struct wait_options *o = cli->options;
	struct change change = { NULL, NULL, "&rollback=previous" };
	struct errmsg msg = { "" };
	const char *id = NULL;
	int err = change_service(cli, cli->args[0], &change, &id, &msg);

	if (err != 0)
		return finish_command(cli, err, &msg);
	cli_printf(cli, CLI_OUT, "%s\n", cli->args[0]);
	return o->detach == OPTION_YES ? 0 : progress_wait(cli, &id, 1, o->quiet == OPTION_YES);
}

/* context: the value of PUSHED_LABEL. */
static int apply_push(struct cli *cli, void *context, struct service_spec *spec, struct errmsg *msg)
{
	struct container_spec *c = spec->task_template.container_spec;
	struct slice pushed = slice_of(context);

	(void)msg;
	c->image = arena_str(cli->arena, slice_cut(&pushed, '@'));
	c->labels = labels_with(cli->arena, &c->labels, PUSHED_LABEL, context);
	return 0;
}

static int push_image(struct cli *cli)
{
	const struct wait_options *o = cli->options;
	struct arena *a = cli->arena;
	const char *name = reference_familiar(a, cli->args[0]), *id;
	struct change change = { apply_push, NULL, "" };
	const struct json *image;
	struct objects all;
	struct strings names = { 0 };
	struct errmsg msg = { "" };

	if (!reference_is_valid(slice_of(name)) || strchr(name, '@'))
		return cli_usage(cli, "\"%s\" is not NAME[:TAG]", name);
	if (objects_list(cli, a, "/services", &service_table, &all, &msg) < 0 ||
	    cli_get(cli, a, arena_printf(a, "/images/%s/json", name), &image, &msg) < 0)
		return cli_failed(cli, &msg);
	change.context = arena_printf(a, "%s@%s", name, json_text(a, image, "Id"));
	OBJECTS_EACH(service, s, &all) {
		const struct container_spec *c = s->spec.task_template.container_spec;
		struct slice used = slice_of(c ? c->image : NULL);

		if (strcmp(reference_familiar(a, arena_str(a, slice_cut(&used, '@'))), name) != 0)
			continue;
		if (!names.count && resolve_hold(cli, json_text(a, image, "Id"), &msg) < 0)
			return cli_failed(cli, &msg);
		if (change_service(cli, s->meta.id, &change, &id, &msg) < 0)
			return cli_failed(cli, &msg);
		cli_printf(cli, CLI_OUT, "%s\n", s->spec.name);
		names = strings_with(a, &names, s->spec.name);
	}
	if (!names.count)
		cli_printf(cli, CLI_ERR, "No service uses %s yet. Nodes fetch it when they need "
			   "it.\n", name);
	return !names.count || o->detach == OPTION_YES ? 0 :
	       progress_wait(cli, names.items, names.count, o->quiet == OPTION_YES);
}

static int apply_scale(struct cli *cli, void *context, struct service_spec *spec,
		       struct errmsg *msg)
{
	struct replicated_mode *r = arena_new(cli->arena, sizeof(*r));

	if (!spec->mode.replicated)
		return errmsg_set(msg, ERR_INVALID,
			"%s: only a replicated service can be scaled", spec->name);
	if (settings_of_service(spec).autoscale.max)
		return errmsg_set(msg, ERR_INVALID, "%s uses autoscaling. To turn that off, run "
			"'swarmbox service update --autoscale \"\" %s'", spec->name,
			spec->name);
	r->replicas = context;
	spec->mode.replicated = r;
	return 0;
}

/* Splits "web=3". */
static int parse_scale(struct cli *cli, const char *text, const char **name, uint64_t *replicas)
{
	struct slice count = slice_of(text);
	struct slice front = slice_cut(&count, '=');

	*name = arena_str(cli->arena, front);
	return front.len ? slice_to_u64(count, INT64_MAX, replicas) : ERR_INVALID;
}

static int scale_services(struct cli *cli)
{
	const struct wait_options *o = cli->options;
	const char **names = arena_array(cli->arena, (size_t)cli->arg_count, sizeof(*names));
	uint32_t scaled = 0;
	int status = 0;

	for (int i = 0; i < cli->arg_count; i++) {
		const char *name;
		uint64_t n;

		if (parse_scale(cli, cli->args[i], &name, &n) < 0)
			return cli_usage(cli, "\"%s\" is not SERVICE=REPLICAS", cli->args[i]);
	}
	for (int i = 0; i < cli->arg_count; i++) {
		uint64_t *n = arena_new(cli->arena, sizeof(*n));
		struct change change = { apply_scale, n, "" };
		struct errmsg msg = { "" };
		const char *id;

		parse_scale(cli, cli->args[i], &names[scaled], n);
		if (change_service(cli, names[scaled], &change, &id, &msg) != 0) {
			status = cli_failed(cli, &msg);
			continue;
		}
		cli_printf(cli, CLI_OUT, "%s scaled to %llu\n", names[scaled++],
			   (unsigned long long)*n);
	}
	if (o->detach != OPTION_YES &&
	    progress_wait(cli, names, scaled, o->quiet == OPTION_YES) != 0)
		status = CLI_FAILED;
	return status;
}

struct wish_options {
	int detach;
	const char *slot, *timeout;
};

static int send_service_wishes(struct cli *cli, enum desired_action kind)
{
	const struct wish_options *o = cli->options;
	const char *verb = desired_action_names[kind];
	uint64_t slot = 0;
	int status = 0;

	(void)slice_to_u64(slice_of(o->slot), UINT32_MAX, &slot);	/* the manager checks it */
	for (int i = 0; i < cli->arg_count; i++) {
		const char *path = cli_path(cli->arena, "/services/%s/%s?slot=%s&t=%s",
					    cli->args[i], verb, o->slot ? o->slot : "",
					    o->timeout ? o->timeout : "");
		struct errmsg msg = { "" };

		if (cli_send(cli, "POST", path, SLICE(""), &msg) < 0)
			status = cli_failed(cli, &msg);
		else if (o->detach != OPTION_YES &&
			 moves_wait_wish(cli, cli->args[i], kind, slot) != 0)
			status = CLI_FAILED;
		else
			cli_printf(cli, CLI_OUT, "%s\n", cli->args[i]);
	}
	return status;
}

static int stop_kept_containers(struct cli *cli)
{
	return send_service_wishes(cli, DESIRED_STOP);
}

static int start_kept_containers(struct cli *cli)
{
	return send_service_wishes(cli, DESIRED_START);
}

static int restart_kept_containers(struct cli *cli)
{
	return send_service_wishes(cli, DESIRED_RESTART);
}

static int remove_services(struct cli *cli)
{
	return cli_delete(cli, "/services/%s");
}

/* ---- lists ------------------------------------------------------------------- */

static int list_service_rows(struct cli *cli)
{
	static const char *const keys[] = { "id", "label", "mode", "name", NULL };
	const struct rows_options *o = cli->options;
	struct errmsg msg = { "" };
	struct buf path;
	const char *target;
	int err;

	buf_init(&path, CLI_TEXT_MAX);
	buf_add_str(&path, "/services?status=true");
	err = cli_filters(&path, &o->filter, keys, &msg);
	target = arena_str(cli->arena, buf_slice(&path));
	buf_done(&path);
	return err < 0 ? cli_usage(cli, "%s", msg.text) : service_table_print(cli, target, o, NULL);
}

static int list_service_tasks(struct cli *cli)
{
	static const char *const keys[] = {
		"id", "name", "node", "desired-state", "service", NULL,
	};
	const struct rows_options *o = cli->options;
	struct strings filter = { arena_array(cli->arena,
		(size_t)o->filter.count + (size_t)cli->arg_count, sizeof(*filter.items)), 0 };
	struct errmsg msg = { "" };
	const char *target;
	struct buf path;
	int err = 0, status = 0, found = 0;

	for (uint32_t i = 0; i < o->filter.count; i++)
		filter.items[filter.count++] = o->filter.items[i];
	for (int i = 0; i < cli->arg_count; i++) {
		struct service s;

		if (get_service(cli, cli->args[i], &s, &msg) < 0) {
			status = cli_failed(cli, &msg);
			continue;
		}
		filter.items[filter.count++] = arena_printf(cli->arena, "service=%s", s.meta.id);
		found = 1;
	}
	if (!found)
		return status;
	buf_init(&path, CLI_TEXT_MAX);
	buf_add_str(&path, "/tasks");
	err = cli_filters(&path, &filter, keys, &msg);
	target = arena_str(cli->arena, buf_slice(&path));
	buf_done(&path);
	if (err < 0)
		return cli_usage(cli, "%s", msg.text);
	err = task_table_print(cli, target, o, NULL);
	return err ? err : status;
}

/* ---- the table --------------------------------------------------------------- */

static const struct option list_options[] = {
	ROWS_FILTER, ROWS_FORMAT, ROWS_NO_TRUNC, ROWS_QUIET_FLAG, { .name = NULL },
};

static const struct option task_options[] = {
	ROWS_FILTER, ROWS_FORMAT, ROWS_NO_RESOLVE, ROWS_NO_TRUNC, ROWS_QUIET_FLAG,
	{ .name = NULL },
};

/* `start` has all but the first. */
static const struct option wish_options[] = {
	{ "timeout", 't', OPTION_STRING, "seconds", NULL, "Time until the containers are killed",
	  offsetof(struct wish_options, timeout), NULL },
	{ "detach", 'd', OPTION_FLAG, NULL, NULL, "Do not wait until the nodes have done it",
	  offsetof(struct wish_options, detach), NULL },
	{ "slot", 0, OPTION_STRING, "number", NULL, "Only the replica with this number",
	  offsetof(struct wish_options, slot), NULL },
	{ .name = NULL },
};

static const struct option wait_options[] = {
	{ "detach", 'd', OPTION_FLAG, NULL, NULL, "Do not wait until the service runs",
	  offsetof(struct wait_options, detach), NULL },
	{ "quiet", 'q', OPTION_FLAG, NULL, NULL, "Do not show progress",
	  offsetof(struct wait_options, quiet), NULL },
	{ .name = NULL },
};

const struct command service_commands[] = {
	{ .name = "create", .summary = "Create a new service",
	  .example = "--name web --replicas 3 --publish 8080:80 nginx:alpine",
	  .arguments = "IMAGE [COMMAND] [ARG...]", .options = service_create_options,
	  .size = sizeof(struct service_flags), .run = create_service, .args_min = 1,
		  .args_max = -1,
	  .options_first = 1 },
	{ .name = "exec", .summary = "Run a command in a task of a service, on any node",
	  .example = "web sh",
	  .arguments = "SERVICE[.SLOT] COMMAND [ARG...]", .options = service_exec_options,
	  .size = sizeof(struct exec_command), .run = service_exec_run, .args_min = 2,
	  .args_max = -1, .options_first = 1 },
	{ .name = "inspect", .summary = "Show details of one or more services",
	  .example = "--pretty web",
	  .arguments = "SERVICE [SERVICE...]", .options = service_inspect_options,
	  .size = sizeof(struct inspect_options), .run = service_inspect_run,
	  .shows = 1, .args_min = 1,
	  .args_max = -1 },
	{ .name = "logs", .summary = "Show the logs of a service or task",
	  .example = "--follow --tail 20 web",
	  .arguments = "SERVICE|TASK", .options = service_logs_options,
	  .size = sizeof(struct service_logs_flags), .run = service_logs_run, .args_min = 1,
	  .args_max = 1 },
	{ .name = "ls", .summary = "List services", .arguments = "", .options = list_options,
	  .example = "--filter name=web",
	  .size = sizeof(struct rows_options), .run = list_service_rows, .shows = 1 },
	{ .name = "ps", .summary = "List the tasks of one or more services",
	  .example = "--no-trunc web",
	  .arguments = "SERVICE [SERVICE...]", .options = task_options,
	  .size = sizeof(struct rows_options), .run = list_service_tasks, .shows = 1, .args_min = 1,
		  .args_max = -1 },
	{ .name = "rebalance",
	  .summary = "Spread the replicas of services evenly, or else all projects without data",
	  .example = "web",
	  .arguments = "[SERVICE...]", .options = rebalance_rows,
	  .size = sizeof(struct rebalance_options), .run = rebalance_command, .args_max = -1 },
	{ .name = "restart", .summary = "Restart the containers of services in place",
	  .example = "web", .arguments = "SERVICE [SERVICE...]", .options = wish_options,
	  .size = sizeof(struct wish_options), .run = restart_kept_containers, .args_min = 1,
	  .args_max = -1 },
	{ .name = "rm", .summary = "Remove one or more services",
	  .example = "web",
	  .arguments = "SERVICE [SERVICE...]", .run = remove_services, .args_min = 1,
	  .args_max = -1 },
	{ .name = "rollback", .summary = "Return a service to its previous specification",
	  .example = "web",
	  .arguments = "SERVICE", .options = wait_options, .size = sizeof(struct wait_options),
	  .run = roll_back_service, .args_min = 1, .args_max = 1 },
	{ .name = "scale", .summary = "Set the number of tasks of one or more services",
	  .example = "web=5",
	  .arguments = "SERVICE=REPLICAS [SERVICE=REPLICAS...]", .options = wait_options,
	  .size = sizeof(struct wait_options), .run = scale_services, .args_min = 1,
		  .args_max = -1 },
	{ .name = "start", .summary = "Start the stopped containers of services",
	  .example = "web", .arguments = "SERVICE [SERVICE...]", .options = wish_options + 1,
	  .size = sizeof(struct wish_options), .run = start_kept_containers, .args_min = 1,
	  .args_max = -1 },
	{ .name = "stop", .summary = "Stop the containers of services, and keep them",
	  .example = "web", .arguments = "SERVICE [SERVICE...]", .options = wish_options,
	  .size = sizeof(struct wish_options), .run = stop_kept_containers, .args_min = 1,
	  .args_max = -1 },
	{ .name = "update", .summary = "Update a service", .arguments = "SERVICE",
	  .example = "--image nginx:1.27-alpine web",
	  .options = service_update_options, .size = sizeof(struct service_flags),
		  .run = update_services,
	  .args_min = 1, .args_max = 1 },
	{ .name = NULL },
};

const struct command image_commands[] = {
	{ .name = "push", .summary = "Update an image's services to the manager's version",
	  .example = "shop",
	  .arguments = "NAME[:TAG]", .options = wait_options, .size = sizeof(struct wait_options),
	  .run = push_image, .args_min = 1, .args_max = 1 },
	{ .name = NULL },
};
