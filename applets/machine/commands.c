/* What the commands share. Implements that part of commands.h. */
#include "applets/machine/commands.h"

struct world *commands_world(const struct cli *cli)
{
	return cli->edge;
}

const char *commands_store(const struct cli *cli)
{
	const char *store = cli->env((struct cli *)(uintptr_t)cli, "MACHINE_STORAGE_PATH");
	const char *home = cli->env((struct cli *)(uintptr_t)cli, "HOME");

	return store && *store ? store :
		arena_printf(cli->arena, "%s/.docker/machine", home ? home : "");
}

int commands_failed(struct cli *cli, const struct machine *m, const struct errmsg *msg)
{
	return cli_fail(cli, "%s: %s", m->name, msg->text);
}

static int open_named(struct cli *cli, const char *name, struct machine *m)
{
	struct errmsg msg = { { 0 } };

	return machine_load(commands_world(cli), cli->arena, commands_store(cli), name, m,
		&msg) < 0 ?
		cli_failed(cli, &msg) : 0;
}

int commands_open(struct cli *cli, int arg, struct machine *m)
{
	struct errmsg msg = { { 0 } };

	if (arg < cli->arg_count)
		return open_named(cli, cli->args[arg], m);
	if (machine_load(commands_world(cli), cli->arena, commands_store(cli), "default", m,
		&msg) < 0)
		return cli_fail(cli, "No machine name(s) specified and no \"default\" machine "
			"exists");
	return 0;
}

struct each {
	struct cli *cli;
	int (*job)(struct cli *cli, struct machine *m);
};

static int run_one(void *context, uint32_t i, struct buf *out)
{
	const struct each *e = context;
	struct machine m;
	int status = commands_open(e->cli, (int)i, &m);

	(void)out;
	return status ? status : e->job(e->cli, &m);
}

int commands_parallel(struct cli *cli, uint32_t count,
		      int (*call)(void *context, uint32_t i, struct buf *out), void *context)
{
	struct world_jobs jobs = { .call = call, .context = context, .count = count };
	int status = 0;

	if (count == 1)
		return call(context, 0, NULL);
	jobs.outs = arena_array(cli->arena, count, sizeof(*jobs.outs));
	jobs.results = arena_array(cli->arena, count, sizeof(*jobs.results));
	commands_world(cli)->each(commands_world(cli), &jobs);
	for (uint32_t i = 0; i < count && status == 0; i++)
		status = jobs.results[i];
	return status;
}

int commands_each(struct cli *cli, int (*job)(struct cli *cli, struct machine *m))
{
	struct each e = { cli, job };

	return commands_parallel(cli, cli->arg_count ? (uint32_t)cli->arg_count : 1, run_one, &e);
}

int commands_state(struct machine *m, enum machine_state *state, struct errmsg *msg)
{
	const char *name = tree_text(m->config, "DriverName");
	int err;

	if (!m->driver)
		return errmsg_set(msg, ERR_UNSUPPORTED, "there is no driver \"%s\"; programs named "
			"docker-machine-driver-%s cannot be used", name, name);
	/* One question should not wait behind a large `create`, nor write to the store. */
	m->skips_rate_limit = 1;
	err = m->driver->state(m, state, msg);
	m->skips_rate_limit = 0;
	return err;
}
