/* `create`, `join` and `rm`. A failed `create` removes all that it created at the provider. */
#include <string.h>

#include "applets/machine/cloud.h"
#include "applets/machine/commands.h"
#include "applets/machine/context.h"
#include "applets/machine/create_flags.h"
#include "applets/machine/node_address.h"
#include "applets/machine/provision.h"
#include "applets/machine/release_download.h"
#include "applets/machine/host_values.h"
#include "applets/machine/swarm.h"

/* ---- create ------------------------------------------------------------------------- */

/* Removes everything that a failed `create` created, and then the machine's folder. */
static void take_back(struct cli *cli, struct machine *m)
{
	struct errmsg msg = { { 0 } };
	int err;

	m->world->forget_interrupt(m->world);
	err = m->driver->remove(m, &msg);
	if (err == 0)
		err = context_remove(m, &msg);
	if (err == 0)
		err = m->world->remove(m->world, m->folder, &msg);
	if (err < 0)
		cli_fail(cli, "%s: cannot remove what was created: %s. Remove it with '%s rm %s'",
			m->name, msg.text, m->world->program, m->name);
}

static int write_adopted_context(struct machine *m, struct errmsg *msg)
{
	struct certificates c;
	int err = certificates_read(m, &c, msg);

	return err < 0 ? err : context_write(m, &c, msg);
}

/* Says where later commands find the provider's secret. */
static void say_where_secret_is(struct machine *m)
{
	const struct setting *s = m->driver->settings, *id = NULL;
	const char *saved;

	for (; s->flag && !(s->flags & SETTING_SECRET); s++)
		id = s->flags & SETTING_KEY_ID ? s : id;
	if (!s->flag || !*tree_text(m->secrets, s->key))
		return;
	saved = driver_text(m, s->key);
	if (*saved == '@')
		machine_say(m, "Later commands read the secret from %s", saved + 1);
	else if (strcmp(saved, tree_text(m->secrets, s->key)) == 0)
		machine_say(m, "The secret is kept for later commands in %s",
			machine_path(m, "config.json"));
	else
		machine_say(m, "The secret is not saved: stop, start and rm will need %s%s%s$%s. "
			"--save-secrets would keep it", id ? "$" : "", id ? id->variable : "",
			id ? " and " : "", s->variable);
}

/* Saves the machine for the first time, unless another command has taken its name meanwhile: that
 * command's record of its server must stay. */
static int claim_name(struct cli *cli, struct machine *m, struct errmsg *msg)
{
	const struct create_options *o = cli->options;
	struct machine other;
	int err;

	m->world->lock(m->world, arena_printf(m->arena, "%s/machines", m->store));
	if (o->resume <= 0 &&
	    machine_load(m->world, m->arena, m->store, m->name, &other, NULL) == 0)
		err = errmsg_set(msg, ERR_EXISTS, "Docker machine \"%s\" already exists", m->name);
	else
		err = machine_save(m, msg);
	m->world->lock(m->world, NULL);
	return err;
}

/* is_chosen: the machine has the results of its cloud's `choose` already. */
static int check_machine(struct machine *m, int is_chosen, struct errmsg *msg)
{
	const struct cloud *cloud = m->driver->cloud;
	int err = cloud_check_account(m, msg);

	/* Once the server exists, it no longer matters what is on sale. */
	if (err == 0 && cloud && !is_chosen && !cloud_may_exist(m, &cloud->server))
		err = cloud->choose(m, msg);
	return err < 0 ? err : m->driver->check(m, msg);
}

/* With --swarm, m must be a manager. */
static void say_how_to_connect(struct cli *cli, struct machine *m)
{
	const struct create_options *o = cli->options;

	machine_say(m, "To connect docker to it: eval $(%s env %s%s%s)", m->world->program,
		slice_of(cli->env(cli, "SHELL")).len ? "" : "--shell sh ",
		o->swarm ? "--swarm " : "", m->name);
}

/* Prints the error, and removes what was created. */
static int give_up_machine(struct cli *cli, struct machine *m, const struct errmsg *msg)
{
	const struct create_options *o = cli->options;

	cli_fail(cli, "%s: Error creating machine: %s", m->name, msg->text);
	/* A machine that existed before may be in use. */
	if (o->keep <= 0 && o->resume <= 0)
		take_back(cli, m);
	else if (m->driver->cloud)
		cli_printf(cli, CLI_ERR, "%s is kept, and may cost money: repeat the command with "
			"--resume, or run '%s rm %s'\n", m->name, m->world->program, m->name);
	return CLI_FAILED;
}

/* The first half of `create`: afterwards the machine's host runs. */
static int create_host(struct cli *cli, struct machine *m, int is_chosen)
{
	const struct create_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	int err;

	/* From now on Ctrl-C ends the waiting, not the process, which must clean up. */
	if (m->world->wait(m->world, 0))
		return CLI_FAILED;
	err = check_machine(m, is_chosen, &msg);
	if (err == 0 && o->context > 0)
		err = context_claim(m, &msg);
	if (err < 0) {
		cli_fail(cli, "%s: Error with pre-create check: %s", m->name, msg.text);
		return COMMANDS_CHECK_FAILED;
	}
	err = claim_name(cli, m, &msg);
	if (err == ERR_EXISTS)
		return cli_failed(cli, &msg);
	if (err == 0) {
		say_where_secret_is(m);
		err = m->driver->create(m, &msg);
	}
	if (err == 0)
		err = machine_save(m, &msg);
	return err < 0 ? give_up_machine(cli, m, &msg) : 0;
}

static int set_up_host(struct cli *cli, struct machine *m)
{
	const struct create_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	int err;

	if (m->driver->engine_only)
		err = write_adopted_context(m, &msg);
	else
		err = provision_run(m, m->driver->existing ? 0 : PROVISION_NEW, &msg);
	if (err == 0 && o->swarm)
		err = swarm_prepare(m, o->swarm, o->binaries, &msg);
	if (err < 0)
		return give_up_machine(cli, m, &msg);
	if (!m->driver->engine_only && !o->swarm)
		say_how_to_connect(cli, m);
	return 0;
}

static int refuse_taken_name(struct cli *cli, const struct machine *m, const struct driver *driver)
{
	const struct create_options *o = cli->options;
	const char *join = !o->swarm ? "" : arena_printf(cli->arena, ". To make it a node, run "
		"'%s join --swarm %s %s'", m->world->program, o->swarm, m->name);

	return cli_fail(cli, "Docker machine \"%s\" already exists%s%s", m->name, join,
		m->driver != driver || driver->engine_only ? "" :
		". If its create has not finished, repeat that with --resume");
}

/* Makes the machine in memory, or with --resume reads it. Prints its error itself. */
static int begin_machine(struct cli *cli, const struct driver *driver, const char *name,
			 struct machine *m)
{
	const struct create_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	int err;

	if (!machine_name_is_valid(name))
		return cli_fail(cli, "Invalid hostname specified: \"%s\". Allowed hostname chars "
			"are: 0-9a-zA-Z . -", name);
	err = machine_load(commands_world(cli), cli->arena, commands_store(cli), name, m, &msg);
	if (err == 0 && o->resume <= 0)
		return refuse_taken_name(cli, m, driver);
	if (err < 0 && err != ERR_NOT_FOUND)
		return cli_failed(cli, &msg);
	/* The flags are those of this driver. */
	if (err == 0 && m->driver != driver)
		return cli_fail(cli, "%s: its driver is \"%s\": name it with --driver", name,
			tree_text(m->config, "DriverName"));
	if (err == ERR_NOT_FOUND)
		machine_new(commands_world(cli), cli->arena, commands_store(cli), name, driver, m);
	return 0;
}

struct creation {
	struct cli *cli;
	const struct driver *driver;
	const struct machine *model;	/* has the cloud's choices for all machines; or NULL */
	const struct machine *neighbour;	/* as in struct machine */
	struct machine *first;		/* the first name's, if its host runs already; or NULL */
};

/* Asks the provider once for all names, so that a wrong flag gives one line. */
static int choose_for_all(struct cli *cli, struct creation *c)
{
	const struct create_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	struct machine *m;

	if (!c->driver->cloud || cli->arg_count == 1 || o->resume > 0)
		return 0;
	m = arena_new(cli->arena, sizeof(*m));
	machine_new(commands_world(cli), cli->arena, commands_store(cli), cli->args[0], c->driver,
		m);
	create_flags_take(cli, m);
	m->neighbour = c->neighbour;
	c->model = m;
	if (c->driver->cloud->choose(m, &msg) == 0)
		return 0;
	cli_fail(cli, "Error with pre-create check: %s", msg.text);
	return COMMANDS_CHECK_FAILED;
}

static void copy_choices(const struct machine *model, struct machine *m)
{
	for (const struct tree *t = tree_find(model->config, "Driver")->first; t; t = t->next)
		if (strcmp(t->key, "MachineName") != 0)
			tree_set(m->arena, m->config, arena_printf(m->arena, "Driver.%s", t->key),
				t);
	m->secrets = model->secrets;
}

static int create_nth_host(const struct creation *c, uint32_t i, struct machine *m)
{
	int status = begin_machine(c->cli, c->driver, c->cli->args[i], m);

	if (status == 0)
		status = create_flags_check_fixed(c->cli, m);
	if (status)
		return status;
	create_flags_take(c->cli, m);
	if (c->model)
		copy_choices(c->model, m);
	(void)create_flags_take_own(c->cli, m, i, NULL);	/* check_several has tried it */
	m->neighbour = c->neighbour;
	return create_host(c->cli, m, c->model != NULL);
}

static int create_job(void *context, uint32_t i, struct buf *out)
{
	const struct creation *c = context;
	struct machine m;

	(void)out;
	if (i == 0 && c->first)
		return set_up_host(c->cli, c->first);
	const int status = create_nth_host(c, i, &m);

	return status ? status : set_up_host(c->cli, &m);
}

/* Refuses names whose jobs would work on one machine or one host at the same time. */
static int check_several(struct cli *cli, const struct driver *driver)
{
	struct machine *all = arena_array(cli->arena, (size_t)cli->arg_count, sizeof(*all));
	struct errmsg msg = { { 0 } };
	int err = 0;

	for (int i = 0; err == 0 && i < cli->arg_count; i++) {
		machine_new(commands_world(cli), cli->arena, commands_store(cli), cli->args[i],
			driver, &all[i]);
		err = create_flags_take_own(cli, &all[i], (uint32_t)i, &msg);
	}
	if (err == 0)
		err = host_values_check(all, (uint32_t)cli->arg_count, &msg);
	return err < 0 ? cli_usage(cli, "%s", msg.text) : 0;
}

/* `adopt` is `create` with the driver `none`, and refuses an engine that does not answer. */
int create_adopt(struct cli *cli)
{
	const struct create_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	struct certificates c;
	const char *version;
	struct machine m;
	int status = begin_machine(cli, driver_find("none"), cli->args[0], &m);

	if (status)
		return status;
	driver_set_text(&m, "URL", cli->args[1]);
	driver_set_text(&m, "TLSCerts", o->tls_certs ? o->tls_certs : "");
	status = create_host(cli, &m, 0);
	if (status == 0)
		status = set_up_host(cli, &m);
	if (status)
		return status;
	if (certificates_read(&m, &c, &msg) == 0 && certificates_ask(&m, &c, &version, &msg) == 0) {
		machine_say(&m, "Docker is up and running: version %s", version);
		return 0;
	}
	take_back(cli, &m);
	return cli_fail(cli, "%s: no engine answers at %s: %s", m.name, cli->args[1], msg.text);
}

/* ---- the swarm -------------------------------------------------------------------------- */

/* A swarm's machines in the store. */
struct members {
	uint32_t count, managers;
	struct machine manager;		/* the first that answers */
};

static int is_argument(const struct cli *cli, const char *name)
{
	for (int i = 0; i < cli->arg_count; i++)
		if (strcmp(cli->args[i], name) == 0)
			return 1;
	return 0;
}

/* others = 1: without the machines that the command names. */
static struct members find_members(struct cli *cli, const char *name, int others)
{
	struct members found = { .count = 0 };
	struct world *w = commands_world(cli);
	struct strings names = { NULL, 0 };
	enum machine_state state = MACHINE_STOPPED;

	/* Without a store there are no machines. */
	(void)machine_names(w, cli->arena, commands_store(cli), &names, NULL);
	for (uint32_t i = 0; i < names.count; i++) {
		struct machine m;

		if ((others && is_argument(cli, names.items[i])) ||
		    machine_load(w, cli->arena, commands_store(cli), names.items[i], &m, NULL) <
			    0 ||
		    strcmp(swarm_name(&m), name) != 0)
			continue;
		found.count++;
		found.managers += (uint32_t)swarm_is_manager(&m);
		if (swarm_is_manager(&m) && state != MACHINE_RUNNING) {
			found.manager = m;
			(void)driver_dial(&m, &state);	/* cannot fail */
		}
	}
	return found;
}

/* Returns a machine with a server of this driver that is in the swarm, a manager if possible; or
 * else a machine from an earlier run of this command. NULL: there is no such machine. */
static const struct machine *find_neighbour(struct cli *cli, const struct driver *driver)
{
	const struct create_options *o = cli->options;
	const struct machine *member = NULL, *begun = NULL;
	struct world *w = commands_world(cli);
	struct strings names = { NULL, 0 };

	/* Without a store there are no machines. */
	(void)machine_names(w, cli->arena, commands_store(cli), &names, NULL);
	for (uint32_t i = 0; i < names.count; i++) {
		struct machine *m = arena_new(cli->arena, sizeof(*m));

		if (machine_load(w, cli->arena, commands_store(cli), names.items[i], m, NULL) < 0)
			continue;
		if (m->driver != driver || !cloud_may_exist(m, &driver->cloud->server))
			continue;
		const bool is_member = strcmp(swarm_name(m), o->swarm) == 0;

		if (is_member && swarm_is_manager(m))
			return m;
		if (is_member && !member)
			member = m;
		if (is_argument(cli, m->name) && !begun)
			begun = m;
	}
	return member ? member : begun;
}

/* Decides what the command's jobs have in common. It may create the first machine's host. */
static int prepare_jobs(struct cli *cli, struct creation *c)
{
	const struct create_options *o = cli->options;

	if (!o->swarm || !c->driver->cloud || !c->driver->cloud->is_placed_by_order)
		return choose_for_all(cli, c);
	c->neighbour = find_neighbour(cli, c->driver);
	if (c->neighbour)
		return choose_for_all(cli, c);
	c->first = arena_new(cli->arena, sizeof(*c->first));
	const int status = create_nth_host(c, 0, c->first);

	c->neighbour = c->first;
	return status;
}

/* Returns why the driver's machines cannot be nodes, or NULL. */
static const char *why_no_nodes(const struct driver *driver)
{
	if (!driver || driver->engine_only)
		return "this driver has no access to the host";
	return driver->secluded ? "the machines of this driver cannot reach each other" : NULL;
}

static int check_swarm_options(struct cli *cli)
{
	const struct create_options *o = cli->options;
	struct errmsg msg = { { 0 } };

	if (release_download_check(commands_world(cli), cli->arena, o->binaries, &msg) < 0)
		return cli_failed(cli, &msg);
	return machine_name_is_valid(o->swarm) ? 0 :
		cli_usage(cli, "--swarm: such a name is not allowed");
}

/* role_option: the name under which the command takes the role. */
static int check_managers(struct cli *cli, const char *role_option)
{
	const struct create_options *o = cli->options;
	struct members found = find_members(cli, o->swarm, 0);

	if (found.managers && o->swarm_init > 0)
		return cli_fail(cli, "the swarm \"%s\" exists: %s is a manager", o->swarm,
				found.manager.name);
	return found.managers || !o->swarm_join.given ? 0 : cli_fail(cli, "the swarm \"%s\" has no "
		"manager in this store: omit %s to create it", o->swarm, role_option);
}

/* Refuses a new server of another provider before it costs money. */
static int check_managers_reach(struct cli *cli, const struct driver *driver)
{
	const struct create_options *o = cli->options;
	const struct members found = find_members(cli, o->swarm, 0);

	if (!found.managers || !driver->cloud || found.manager.driver == driver ||
	    !node_address_is_confined(&found.manager))
		return 0;
	return cli_fail(cli, "the swarm \"%s\" uses private addresses at %s, which a server at %s "
		"cannot reach: create the machine in the network of %s", o->swarm,
		found.manager.driver->cloud->name, driver->cloud->name, found.manager.name);
}

static int check_swarm(struct cli *cli, const struct creation *c)
{
	const struct create_options *o = cli->options;
	int status;

	if (!o->swarm)
		return o->swarm_init > 0 || o->swarm_join.given || o->binaries.count ?
			cli_usage(cli, "--swarm NAME is needed, too") : 0;
	if (why_no_nodes(c->driver))
		return cli_usage(cli, "--swarm: %s", why_no_nodes(c->driver));
	status = check_swarm_options(cli);
	if (status == 0)
		status = check_managers(cli, "--swarm-join");
	return status ? status : check_managers_reach(cli, c->driver);
}

/* Loads the machines that the command names, into its arena. Prints its error itself. */
static int open_all(struct cli *cli, struct machine **out)
{
	struct machine *all = arena_array(cli->arena, (size_t)cli->arg_count, sizeof(*all));
	int status = 0;

	for (int i = 0; i < cli->arg_count && status == 0; i++)
		status = commands_open(cli, i, &all[i]);
	*out = all;
	return status;
}

/* The machines join one after the other: a manager that joins changes the majority. again: tells
 * the user how to continue after an error. */
static int form_swarm(struct cli *cli, const char *again)
{
	const struct create_options *o = cli->options;
	struct members found = find_members(cli, o->swarm, 0);
	struct errmsg msg = { { 0 } };
	struct machine *all;
	uint32_t newcomers = 0;
	int status = open_all(cli, &all);

	if (status)
		return status;
	for (struct machine *m = all; m < all + cli->arg_count; m++)
		newcomers += !*swarm_name(m);
	for (struct machine *m = all; m < all + cli->arg_count; m++) {
		int err, is_new = !*swarm_name(m);
		int as_manager = !is_new ? swarm_is_manager(m) :
			o->swarm_join.given ? o->swarm_join.value == 1 :
			found.managers < SWARM_MANAGERS &&
			found.managers + newcomers >= SWARM_MANAGERS;

		if (!is_new && o->resume > 0)
			continue;
		err = found.managers ? swarm_join(m, &found.manager, as_manager, &msg) :
			swarm_init(m, o->swarm, &msg);
		if (err < 0)
			return cli_fail(cli, "%s: %s. %s", m->name, msg.text, again);
		if (found.managers == 0)
			found.manager = *m;
		found.managers += found.managers == 0 || (is_new && swarm_is_manager(m));
		newcomers -= (uint32_t)is_new;
	}
	if (found.managers)
		say_how_to_connect(cli, &found.manager);
	return 0;
}

/* A node serves its API with the engine's certificate, so the engine must be set up. */
static int prepare_to_join(struct cli *cli, struct machine *m)
{
	const struct create_options *o = cli->options;
	enum machine_state state = MACHINE_NONE;
	struct errmsg msg = { { 0 } };
	struct certificates c;
	const char *version;

	if (commands_state(m, &state, &msg) < 0)
		return commands_failed(cli, m, &msg);
	if (state != MACHINE_RUNNING && m->driver->existing)
		return cli_fail(cli, "%s: its host does not answer: switch it on", m->name);
	if (state != MACHINE_RUNNING)
		return cli_fail(cli, "%s: it does not run: first run '%s start %s'", m->name,
			m->world->program, m->name);
	if (certificates_client(m, &c, &msg) < 0 || certificates_ask(m, &c, &version, &msg) < 0)
		return cli_fail(cli, "%s: its engine is not ready: %s. First run '%s provision %s'",
			m->name, msg.text, m->world->program, m->name);
	/* The provider has named the private address, which an older config lacks. */
	if (node_address_inner(m) && machine_save(m, &msg) < 0)
		return commands_failed(cli, m, &msg);
	return swarm_prepare(m, o->swarm, o->binaries, &msg) < 0 ?
		commands_failed(cli, m, &msg) : 0;
}

/* `join` is the second half of `create --swarm`. */
int create_join(struct cli *cli)
{
	const struct create_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	struct machine *all;
	int status;

	if (!o->swarm)
		return cli_usage(cli, "--swarm NAME is needed");
	status = open_all(cli, &all);
	if (status)
		return status;
	for (struct machine *m = all; m < all + cli->arg_count; m++)
		if (why_no_nodes(m->driver))
			return cli_fail(cli, "%s cannot be a node: %s. Make a machine with another "
				"driver, such as generic", m->name, why_no_nodes(m->driver));
	if (host_values_check(all, (uint32_t)cli->arg_count, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	status = check_swarm_options(cli);
	if (status == 0)
		status = commands_each(cli, prepare_to_join);
	/* Only now does the store know which managers have left. */
	if (status == 0)
		status = check_managers(cli, "--role");
	return status ? status : form_swarm(cli, "Repeat the command to continue");
}

static int refuse_driver(struct cli *cli, const char *name)
{
	struct buf all;

	buf_init(&all, ERRMSG_MAX);
	for (const struct driver *const *d = drivers; *d; d++)
		buf_printf(&all, "%s%s", d == drivers ? "" : ", ", (*d)->name);
	cli_fail(cli, "there is no driver \"%s\": choose one with --driver: %s. Programs named "
		"docker-machine-driver-%s cannot be used", name, buf_str(&all), name);
	buf_done(&all);
	return CLI_FAILED;
}

int create_run(struct cli *cli)
{
	const struct create_options *o = cli->options;
	const char *name = o->driver ? o->driver : cli->env(cli, "MACHINE_DRIVER");
	struct creation c = { .cli = cli,
			      .driver = driver_find(name && *name ? name : "virtualbox") };
	struct errmsg msg = { { 0 } };
	int status;

	if (!c.driver)
		return refuse_driver(cli, name);
	if (!c.driver->engine_only && certificates_open(commands_world(cli), cli->arena,
		commands_store(cli), &msg) < 0)
		return cli_failed(cli, &msg);
	status = check_several(cli, c.driver);
	if (status == 0)
		status = check_swarm(cli, &c);
	if (status == 0)
		status = prepare_jobs(cli, &c);
	if (status)
		return status;
	status = commands_parallel(cli, (uint32_t)cli->arg_count, create_job, &c);
	if (status && o->swarm && cli->arg_count > 1)
		cli_fail(cli, "none of these machines has joined the swarm yet: correct the error, "
			"and repeat the command with --resume");
	return status || !o->swarm ? status : form_swarm(cli, "Repeat the command with --resume");
}

/* ---- rm --------------------------------------------------------------------------------- */

/* Removes the machine's node from its swarm. A host without a provider stays a node. */
static int release_node(struct cli *cli, struct machine *m)
{
	const struct machine_options *o = cli->options;
	struct members found = find_members(cli, swarm_name(m), 1);
	struct errmsg msg = { "no other machine in this store is a manager" };

	if (m->driver->existing)
		cli_printf(cli, CLI_ERR, "%s stays a node of the swarm %s, until 'swarmbox leave "
			"--force' runs there\n", m->name, swarm_name(m));
	if (m->driver->existing || !found.count ||
	    (found.managers && swarm_release(m, &found.manager, &msg) == 0))
		return 0;
	cli_fail(cli, "%s: cannot remove it from the swarm %s: %s%s", m->name, swarm_name(m),
		msg.text, o->force > 0 ? "" : ". --force removes the machine nevertheless");
	return o->force > 0 ? 0 : CLI_FAILED;
}

/* One after the other, because a manager that leaves changes the majority. */
static int prepare_removals(struct cli *cli)
{
	const struct machine_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	int status = 0;

	for (int i = 0; i < cli->arg_count && status == 0; i++) {
		struct machine m;

		/* remove_job reports a machine that cannot be loaded. */
		if (machine_load(commands_world(cli), cli->arena, commands_store(cli), cli->args[i],
			&m, NULL) < 0 || !m.driver)
			continue;
		/* With the token of another account, a server would seem to be deleted. */
		if (o->force <= 0 && cloud_check_account(&m, &msg) < 0)
			return cli_fail(cli, "%s: %s. Check the token; --force forgets the machine",
					m.name, msg.text);
		if (*swarm_name(&m))
			status = release_node(cli, &m);
	}
	return status;
}

static int forget_machine(struct cli *cli, struct machine *m)
{
	struct errmsg msg = { { 0 } };

	if (m->world->remove(m->world, m->folder, &msg) < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "Successfully removed %s\n", m->name);
	return 0;
}

/* Forgets a machine that its driver could not remove, and names what is left of it. Fails if
 * that is a server at a cloud, so that a script notices the cost. */
static int abandon_machine(struct cli *cli, struct machine *m)
{
	const struct cloud *cloud = m->driver ? m->driver->cloud : NULL;
	const char *address = driver_text(m, MACHINE_ADDRESS);
	const char *provider = tree_text(m->config, "DriverName");
	const char *region = driver_text(m, "Region"), *key = "";
	struct errmsg msg = { { 0 } };

	if (m->world->remove(m->world, m->folder, &msg) < 0)
		return cli_failed(cli, &msg);
	if (*region)
		provider = arena_printf(m->arena, "%s, region %s", provider, region);
	if (cloud && !cloud_may_exist(m, &cloud->server)) {
		cli_printf(cli, CLI_ERR, "warning: %s is only forgotten: it has no %s, but its %s "
			"may be left. Delete it at %s\n", m->name, cloud->server.noun,
			cloud_describe(m, &cloud->key), provider);
		return 0;
	}
	if (cloud && cloud_may_exist(m, &cloud->key))
		key = arena_printf(m->arena, " and its %s", cloud_describe(m, &cloud->key));
	cli_printf(cli, CLI_ERR, "warning: %s is only forgotten: its %s%s%s may still run and "
		"cost money. Delete it%s at %s\n", m->name, cloud ?
		cloud_describe(m, &cloud->server) : arena_printf(m->arena, "machine %s", m->name),
		*address ? " at " : "", address, key, *provider ? provider : "its provider");
	return cloud ? CLI_FAILED : 0;
}

static int remove_at_provider(struct machine *m, int is_forced, struct errmsg *msg)
{
	int err;

	if (!m->driver)
		return commands_state(m, NULL, msg);
	/* Without --force, prepare_removals has checked. Other errors may spare the removal. */
	err = is_forced ? cloud_check_account(m, msg) : 0;
	m->is_account_unproven = err < 0;
	return err == ERR_AMBIGUOUS ? err : m->driver->remove(m, msg);
}

static int remove_job(void *context, uint32_t i, struct buf *out)
{
	struct cli *cli = context;
	const struct machine_options *o = cli->options;
	struct errmsg msg = { { 0 } };
	struct machine m;
	int is_gone, err = machine_load(commands_world(cli), cli->arena, commands_store(cli),
		cli->args[i], &m, &msg);

	(void)out;
	if (err == 0)
		err = remove_at_provider(&m, o->force > 0, &msg);
	is_gone = err == 0;
	if (err == 0)
		err = context_remove(&m, &msg);
	if (err == 0)
		return forget_machine(cli, &m);
	cli_fail(cli, "Error removing host \"%s\": %s", cli->args[i], msg.text);
	if (o->force <= 0)
		return CLI_FAILED;
	if (!m.config && err == ERR_NOT_FOUND) {
		/* A command that was killed may have left a folder without a config. */
		if (machine_name_is_valid(m.name))
			(void)m.world->remove(m.world, m.folder, NULL);
		return 0;
	}
	return is_gone ? forget_machine(cli, &m) : abandon_machine(cli, &m);
}

int create_remove(struct cli *cli)
{
	const struct machine_options *o = cli->options;
	int status;

	cli_printf(cli, CLI_OUT, "About to remove ");
	for (int i = 0; i < cli->arg_count; i++)
		cli_printf(cli, CLI_OUT, "%s%s", i ? ", " : "", cli->args[i]);
	cli_printf(cli, CLI_OUT, "\nWARNING: This also deletes the machines at their provider. "
		"Hosts without a provider keep running.\n");
	if (o->force <= 0 && o->yes <= 0 && !cli->ask(cli, "Are you sure?", CLI_ANY_INPUT))
		return cli_fail(cli, "not confirmed, so nothing is removed: answer y, or use -y");
	status = prepare_removals(cli);
	return status ? status : commands_parallel(cli, (uint32_t)cli->arg_count, remove_job, cli);
}
