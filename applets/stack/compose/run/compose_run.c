/* `compose run`: creates a separate service with one task (ONE_OFF_LABEL), prepared as `up` would
 * prepare it. It has the same volumes and folders, so it runs where they are. But it has no name,
 * port, address or route that would bring it the service's traffic. Without a checkout, it copies
 * the deployed service. */
#include <string.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/deployed/deployed.h"
#include "applets/stack/compose/run/one_off.h"
#include "applets/stack/compose/up/one_host.h"
#include "applets/stack/compose/up/up.h"
#include "applets/stack/load/dotenv.h"
#include "codec/yaml.h"
#include "crypt/sha256.h"
#include "applets/lib/model/settings.h"

/* How long the managers keep a finished `run --rm`, so that a slow client can read its result. */
#define REMOVE_AFTER "30s"

static void put_typed_list(struct json_writer *w, const char *key, const struct strings *list)
{
	if (!list->count)
		return;
	json_put_strings(w, key, list->items, list->count);
}

static const char *find_run_variable(void *cli, const char *name)
{
	return ((struct cli *)cli)->env(cli, name);
}

/* Gives the variables of --env-from-file, and then those of --env. */
static int read_run_variables(struct cli *cli, struct strings *env, struct errmsg *msg)
{
	const struct one_off_options *o = cli->options;
	struct map values;
	struct dotenv file = { .arena = cli->arena,
			       .outside = { cli, find_run_variable, DIALECT_COMPOSE },
			       .values = &values };
	struct buf text;
	int err = 0;

	map_init(&values);
	buf_init(&text, CLI_FILE_MAX);
	for (uint32_t i = 0; i < o->env_files.count && err == 0; i++) {
		file.path = o->env_files.items[i];
		buf_reset(&text);
		err = cli->read_file(cli, file.path, CLI_FILE_MAX, &text, msg);
		if (err == 0)
			err = dotenv_read(&file, buf_slice(&text), msg);
	}
	for (uint32_t i = 0; i < file.warnings.count; i++)
		cli_printf(cli, CLI_ERR, "warning: %s\n", file.warnings.items[i]);
	env->items = arena_array(cli->arena, values.count + o->env.count + 1, sizeof(char *));
	for (struct map_entry *e = map_first(&values); e; e = map_next(e))
		env->items[env->count++] = arena_printf(cli->arena, "%.*s=%s", SLICE_ARGS(e->key),
							(const char *)e->value);
	for (uint32_t i = 0; i < o->env.count; i++)
		env->items[env->count++] = o->env.items[i];
	buf_wipe(&text);
	map_done(&values);
	return err;
}

/* Returns the options as a compose file, so that the loader reads and checks them. */
static struct slice write_typed_options(struct cli *cli, const struct strings *env)
{
	const struct one_off_options *o = cli->options;
	struct strings volumes = { NULL, 0 };
	struct json_writer w;
	struct slice text;
	struct buf out;

	for (uint32_t i = 0; i < o->volumes.count; i++) {
		const char *v = o->volumes.items[i];

		/* A relative path starts at the working directory, not at the project's folder. */
		volumes = strings_with(
			cli->arena, &volumes,
			*v == '.' ? arena_printf(cli->arena, "%s/%s", cli->folder(cli), v) : v);
	}
	buf_init(&out, YAML_TEXT_MAX);
	json_begin(&w, &out);
	json_open_object(&w);
	json_put_object(&w, "services");
	json_put_object(&w, cli->args[0]);
	put_typed_list(&w, "environment", env);
	put_typed_list(&w, "labels", &o->labels);
	put_typed_list(&w, "volumes", &volumes);
	put_typed_list(&w, "cap_add", &o->cap_add);
	put_typed_list(&w, "cap_drop", &o->cap_drop);
	if (o->entrypoint)
		json_put_str(&w, "entrypoint", o->entrypoint);
	if (o->has_service_ports <= 0) {
		json_write_key(&w, "ports");
		buf_add_str(&out, " !override ");
		json_write_strings(&w, o->ports.items, o->ports.count);
	}
	for (int i = 0; i < 3; i++)
		json_close_object(&w);
	text = arena_copy(cli->arena, buf_slice(&out));
	buf_wipe(&out);
	return text;
}

static void apply_run_command(struct cli *cli, struct container_spec *c, int has_tty)
{
	const struct one_off_options *o = cli->options;
	const struct strings words = project_arguments(cli);

	if (words.count > 1 || o->entrypoint)
		c->args = (struct strings){ words.items + 1, words.count - 1 };
	c->user = o->user ? o->user : c->user;
	c->dir = o->working_dir ? o->working_dir : c->dir;
	c->tty = has_tty;
	c->open_stdin = o->interactive >= 0;
}

/* Gives the one-off service its own copies of the secrets or configs. If it shared them, a changed
 * file would replace the deployed service's running tasks. */
static void own_one_off_payloads(struct project *p, const struct declared_service *d,
				 enum payload_kind kind)
{
	const struct list *used =
		kind == PAYLOAD_SECRET ? &d->container->secrets : &d->container->configs;
	struct payload_reference *references = used->items;
	struct arena *a = p->cli->arena;

	for (uint32_t i = 0; i < p->stack.payloads[kind].count; i++) {
		struct stack_payload *one =
			LIST_AT(&p->stack.payloads[kind], struct stack_payload, i);
		const char *name = stack_fit_name(a, arena_printf(a, "%s-%u", d->spec->name, i));

		if (one->external)
			continue;
		for (uint32_t k = 0; k < used->count; k++)
			if (strcmp(references[k].name, one->spec.name) == 0)
				references[k].name = name;
		one->original = one->spec.name;
		one->spec.name = name;
		one->spec.labels = labels_with(a, &one->spec.labels, ONE_OFF_LABEL, d->spec->name);
	}
}

static void shun_services_traffic(struct arena *a, struct declared_service *d, int uses_aliases)
{
	static const char *const fixed[] = { IP_OPTION, IP6_OPTION, MAC_OPTION };
	const struct list *networks = &d->spec->task_template.networks;
	const struct list *ports = &d->spec->endpoint_spec->ports;
	const struct labels labels = d->container->labels;

	for (uint32_t i = 0; i < networks->count; i++) {
		struct network_target *t = LIST_AT(networks, struct network_target, i);

		if (!uses_aliases)
			t->aliases.count = 0;
		for (size_t k = 0; k < sizeof(fixed) / sizeof(*fixed); k++)
			t->driver_opts = labels_without(a, &t->driver_opts, fixed[k]);
	}
	for (uint32_t i = 0; i < labels.count; i++) {
		const char *key = labels.items[i].key;
		const struct label_setting *s = settings_find(key, SETTING_OF_CONTAINER);

		if ((s && s->type == SETTING_ROUTES) || slice_has_prefix(slice_of(key), "traefik."))
			d->container->labels = labels_without(a, &d->container->labels, key);
	}
	/* Drop the host name: the engine would resolve it for the other containers of its node. */
	if (!uses_aliases && d->stored)
		d->container->hostname = NULL;
	/* Publish ports on the task's host. In the routing mesh, the service would keep them after
	 * its task has ended. */
	for (uint32_t i = 0; i < ports->count; i++)
		LIST_AT(ports, struct port_config, i)->publish_mode = PUBLISH_HOST;
	d->spec->endpoint_spec->mode = ENDPOINT_DNSRR;
}

static void label_one_off(const struct project *p, struct declared_service *d)
{
	const struct one_off_options *o = p->cli->options;
	const struct label both[] = {
		{ STACK_LABEL, p->name },
		{ STACK_PROJECT_LABEL, p->name },
		{ STACK_SERVICE_LABEL, d->details->key },
		{ PROJECT_ONE_OFF_LABEL, "True" },
		{ PROJECT_VERSION_LABEL, PROJECT_VERSION },
	};
	static const char *const kept[] = { SOURCES_LABEL,	  ORIGIN_LABEL,
					    NEEDS_LABEL,	  BACKUP_LABEL,
					    BACKUP_EXCLUDE_LABEL, BACKUP_INCLUDE_LABEL,
					    BACKUP_LIVE_LABEL };
	const struct labels had = d->spec->labels;
	struct labels *own = &d->spec->labels, *inner = &d->container->labels;
	struct arena *a = p->cli->arena;

	*own = labels_with(a, &(struct labels){ NULL, 0 }, STACK_IMAGE_LABEL,
			   labels_get(own, STACK_IMAGE_LABEL));
	for (size_t i = 0; i < sizeof(both) / sizeof(*both); i++) {
		*own = labels_with(a, own, both[i].key, both[i].value);
		*inner = labels_with(a, inner, both[i].key, both[i].value);
	}
	*own = labels_with(a, own, PROBE_LABEL, "off");
	for (size_t i = 0; i < sizeof(kept) / sizeof(*kept); i++)
		if (labels_get(&had, kept[i]))
			*own = labels_with(a, own, kept[i], labels_get(&had, kept[i]));
	if (o->removes > 0)
		*own = labels_with(a, own, ONE_OFF_REMOVE_LABEL,
				   o->up.detach > 0 ? "2s" : REMOVE_AFTER);
	*inner = labels_with(a, inner, ONE_OFF_LABEL, "true");
	*inner = labels_with(a, inner, RESTART_LABEL, "in-place");
}

static const char *name_one_off(const struct project *p, const char *key)
{
	const struct one_off_options *o = p->cli->options;
	struct arena *a = p->cli->arena;
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(slice_of(arena_printf(a, "%lld", (long long)p->cli->wall_ns(p->cli))), hash);
	sha256_hex(hash, hex);
	return stack_fit_name(a, o->name ? o->name :
					   arena_printf(a, "%s-%s-run-%.12s", p->name, key, hex));
}

/* Constrains the one-off service to the first replica's node. Replicas on several nodes have a
 * volume on each node, so the managers could not choose. */
static void join_first_replica(const struct up *u, const struct declared_service *d)
{
	struct strings *constraints = &d->spec->task_template.placement->constraints;
	struct arena *a = u->project.cli->arena;
	const struct task *first = NULL;
	uint32_t count = 0;
	int has_volume = 0;

	for (uint32_t i = 0; i < d->container->mounts.count; i++) {
		const struct mount *v = LIST_AT(&d->container->mounts, struct mount, i);

		if (!slice_is(slice_of(v->type), "volume") || !v->source)
			continue;
		/* A global service has no first replica. If its volume has a home node, add no
		 * constraint, so that the task runs there. */
		if (d->stored && d->stored->spec.mode.global &&
		    project_volume_find(&u->project, v->source))
			return;
		has_volume = 1;
	}
	for (const struct task *t = NULL;
	     d->stored && project_next_current(&u->before, d->stored, &t);) {
		if (!task_is_active(t) || !t->node_id)
			continue;
		count++;
		first = first && first->slot <= t->slot ? first : t;
	}
	if (count > 1 && has_volume)
		*constraints = strings_with(a, constraints,
					    arena_printf(a, "node.id==%s", first->node_id));
}

/* Turns the prepared service into the one-off service, and returns a stack with only that
 * service. */
static struct stack make_one_off(struct up *u, const char *name)
{
	struct project *p = &u->project;
	const struct one_off_options *o = p->cli->options;
	struct arena *a = p->cli->arena;
	struct declared_service *d = u->one_off;

	for (struct declared_service *other = p->declared; other < p->declared + p->count; other++)
		other->is_chosen = other == d;
	d->spec->name = name;
	d->spec->mode =
		(struct service_mode){ .replicated = arena_new(a, sizeof(struct replicated_mode)) };
	*d->spec->task_template.restart_policy =
		(struct restart_policy){ .condition = RESTART_NONE };
	d->after->count = d->details->started.count = 0;
	d->details->is_stopped = o->up.detach <= 0;
	label_one_off(p, d);
	join_first_replica(u, d);
	shun_services_traffic(a, d, o->uses_aliases > 0);
	own_one_off_payloads(p, d, PAYLOAD_SECRET);
	own_one_off_payloads(p, d, PAYLOAD_CONFIG);
	return project_chosen_stack(p);
}

static const char *path_of_namesakes(const struct project *p, const char *name)
{
	struct arena *a = p->cli->arena;

	return cli_path(a, "/services?near=%s&names=%s", p->name, name);
}

static int check_one_off(struct up *u, const char *name)
{
	struct cli *cli = u->project.cli;
	struct objects named;

	if (objects_list(cli, cli->arena, path_of_namesakes(&u->project, name), &service_table,
			 &named, &u->msg) < 0)
		return ERR_IO;
	if (objects_find_named(&named, name))
		return errmsg_set(&u->msg, ERR_EXISTS,
				  "the name %s is in use: choose another, or run "
				  "'swarmbox service rm %s'",
				  name, name);
	return 0;
}

/* This function and the next prepare the service and its dependencies, and return an exit
 * status. */
static int prepare_from_files(struct up *u, const struct strings *key, const char *name)
{
	struct project *p = &u->project;

	if (up_check(u, key) < 0 || check_one_off(u, name) < 0 ||
	    one_host_confirm_routes(p, &u->o, u->one_off, &u->routes, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	project_mute(p, 1);
	int status = up_deploy(u);

	if (status == 0) {
		one_off_tell_of_dependencies(p);
		status = up_wait(u);
	}
	project_mute(p, 0);
	return status;
}

static int prepare_from_swarm(struct up *u, const struct strings *key, const char *name,
			      struct slice typed)
{
	struct project *p = &u->project;

	if (one_off_deployed_prepare(p, u->one_off, typed, &u->msg) < 0 ||
	    check_one_off(u, name) < 0 ||
	    project_read_volumes(p, &(struct strings){ NULL, 0 }, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	project_mute(p, 1);
	const int status = deployed_start(u, key);

	project_mute(p, 0);
	return status;
}

/* Loads the project's files. If `run` starts several dependent jobs, the files' warnings are
 * printed only once. */
static int load_for_run(struct cli *cli, const struct strings *key, struct slice typed,
			struct up *u)
{
	const struct one_off_options *o = cli->options;
	void (*write)(struct cli *, int, struct slice) = cli->write;

	if (o->is_earlier_job)
		cli->write = project_write_nothing;
	const int err = project_load_typed(cli, PROJECT_WHOLE, key, typed, &u->project, &u->msg);

	cli->write = write;
	return err;
}

int compose_run_one_off(struct cli *cli)
{
	const struct one_off_options *o = cli->options;
	struct strings key = project_arguments(cli), env = { NULL, 0 };
	struct up u = { .o = o->up };
	struct project *p = &u.project;
	uint64_t size;
	int types = cli->window(cli, &size, &size), asked = o->no_tty ? -o->no_tty : o->tty, status;

	key.count = 1;
	u.o.keeps_deployed = true;
	if (o->has_service_ports > 0 && o->ports.count)
		return cli_usage(cli, "--service-ports and --publish exclude each other");
	if (asked > 0 && o->interactive >= 0 && o->up.detach <= 0 && !types)
		return cli_fail(cli, "cannot attach stdin to a TTY-enabled container because "
				     "stdin is not a terminal: use -T");
	if (read_run_variables(cli, &env, &u.msg) < 0)
		return cli_failed(cli, &u.msg);
	const struct slice typed = write_typed_options(cli, &env);
	const int is_deployed = deployed_is_meant(cli, u.o.is_deployed > 0, &u.msg);
	int err = is_deployed;

	if (is_deployed > 0)
		err = deployed_load(cli, &key, p, &u.msg);
	else if (is_deployed == 0)
		err = load_for_run(cli, &key, typed, &u);
	if (err < 0)
		return cli_failed(cli, &u.msg);
	p->is_quiet |= o->quiet > 0;
	u.one_off = project_find_key(p, slice_of(cli->args[0]));
	status = u.one_off ? one_off_run_earlier_jobs(p, u.one_off) : 0;
	if (status != 0)
		return status;
	const char *name = name_one_off(p, cli->args[0]);

	prefetch_announce(cli, path_of_namesakes(p, name));
	status = is_deployed ? prepare_from_swarm(&u, &key, name, typed) :
			       prepare_from_files(&u, &key, name);
	if (status != 0 || cli->wait(cli, 0))
		return status ? status : PROJECT_INTERRUPTED;
	apply_run_command(cli, u.one_off->container, asked ? asked > 0 : types && cli->out_is_tty);
	const struct stack stack = make_one_off(&u, name);

	project_tell(p, "Container", name, "Creating");
	return p->is_dry ? 0 : one_off_task_follow(p, u.one_off, &stack);
}
