/* The commands that change a machine: start, stop, restart, kill; provision, upgrade and
 * regenerate-certs. */

#include "applets/machine/cloud.h"
#include "applets/machine/commands.h"
#include "applets/machine/provision.h"
#include "applets/machine/release_download.h"
#include "applets/machine/ssh.h"
#include "applets/machine/swarm.h"

enum { SCRIPT_MS = 30000 };

/* A file that only exists until the host has started again: /run is in memory. */
#define MARK "/run/swarmbox-machine-restarts"

/* Waits for the state, then saves the machine's address, which may be new. */
static int wait_and_save(struct machine *m, enum machine_state wanted, struct errmsg *msg)
{
	int err = driver_wait(m, wanted, msg);

	return err < 0 ? err : machine_save(m, msg);
}

/* Waits for the engine of a machine that has started. A new address needs a new certificate, which
 * provisioning makes; otherwise that changes nothing. */
static int wait_until_ready(struct machine *m, struct errmsg *msg)
{
	const struct ssh_script nothing = { .timeout_ms = SCRIPT_MS, .patient = 1 };
	int err = wait_and_save(m, MACHINE_RUNNING, msg);

	if (err < 0)
		return err;
	/* New certificates would lock out the owner of an imported machine. */
	return certificates_are_ours(m) ? provision_run(m, PROVISION_NEW, msg) :
		ssh_run(m, &nothing, msg);
}

/* Reads the state for a command that acts on it. Without its secret, a cloud's driver only guesses
 * the state, and would call a silent server stopped. */
static int read_certain_state(struct machine *m, enum machine_state *state, struct errmsg *msg)
{
	const char *secret;
	int err = m->driver && m->driver->cloud ? m->driver->cloud->secret(m, &secret, msg) : 0;

	return err < 0 ? err : commands_state(m, state, msg);
}

static int stop_machine(struct cli *cli, struct machine *m, enum driver_act act)
{
	struct errmsg msg = { { 0 } };
	enum machine_state state = MACHINE_NONE;
	int err;

	if (read_certain_state(m, &state, &msg) < 0)
		return commands_failed(cli, m, &msg);
	if (state == MACHINE_STOPPED)
		return cli_fail(cli, "Machine \"%s\" is already stopped.", m->name);
	cli_printf(cli, CLI_OUT, "%s \"%s\"...\n", act == DRIVER_KILL ? "Killing" : "Stopping",
		m->name);
	if (m->driver->act(m, act, &msg) < 0)
		return commands_failed(cli, m, &msg);
	err = wait_and_save(m, MACHINE_STOPPED, &msg);
	if (err == ERR_TIMEOUT && act == DRIVER_STOP && !m->driver->existing)
		return cli_fail(cli, "%s: %s. '%s kill %s' switches it off", m->name, msg.text,
			m->world->program, m->name);
	if (err < 0)
		return commands_failed(cli, m, &msg);
	cli_printf(cli, CLI_OUT, "Machine \"%s\" was %s.\n", m->name,
		act == DRIVER_KILL ? "killed" : "stopped");
	return 0;
}

static int stop_gently(struct cli *cli, struct machine *m)
{
	return stop_machine(cli, m, DRIVER_STOP);
}

static int kill_machine(struct cli *cli, struct machine *m)
{
	return stop_machine(cli, m, DRIVER_KILL);
}

static int start_machine(struct cli *cli, struct machine *m)
{
	struct errmsg msg = { { 0 } };
	enum machine_state state = MACHINE_NONE;

	if (commands_state(m, &state, &msg) < 0)
		return commands_failed(cli, m, &msg);
	if (state == MACHINE_RUNNING)
		return cli_fail(cli, "Machine \"%s\" is already running.", m->name);
	cli_printf(cli, CLI_OUT, "Starting \"%s\"...\n", m->name);
	if (m->driver->act(m, DRIVER_START, &msg) < 0 || wait_until_ready(m, &msg) < 0)
		return commands_failed(cli, m, &msg);
	cli_printf(cli, CLI_OUT, "Machine \"%s\" was started.\n", m->name);
	return 0;
}

/* The old system may still answer for some time after the restart was requested. While it does, the
 * second script ends like a connection that was refused, which is tried again. */
static int restart_machine(struct cli *cli, struct machine *m)
{
	const struct ssh_script mark = { .text = SLICE(": >" MARK "\n"), .timeout_ms = SCRIPT_MS };
	const struct ssh_script marked = {
		.text = SLICE("[ ! -e " MARK " ] || { echo 'it does not restart'; exit 255; }\n"),
		.timeout_ms = SCRIPT_MS, .patient = 1,
	};
	struct errmsg msg = { { 0 } };

	if (!m->driver)
		return commands_state(m, NULL, &msg) < 0 ? commands_failed(cli, m, &msg) : 0;
	cli_printf(cli, CLI_OUT, "Restarting \"%s\"...\n", m->name);
	(void)ssh_run(m, &mark, NULL);	/* a provider also restarts a host that hangs */
	if (m->driver->act(m, DRIVER_RESTART, &msg) < 0 ||
	    ssh_run(m, &marked, &msg) < 0 || wait_until_ready(m, &msg) < 0)
		return commands_failed(cli, m, &msg);
	cli_printf(cli, CLI_OUT, "Machine \"%s\" was restarted.\n", m->name);
	return 0;
}

static int run_and_remind(struct cli *cli, int (*job)(struct cli *cli, struct machine *m),
			  const char *done)
{
	int status = commands_each(cli, job);

	if (status == 0)
		cli_printf(cli, CLI_OUT, "%s machines may have new IP addresses. You may need to "
			"re-run the `%s env %s` command.\n", done, commands_world(cli)->program,
			cli->arg_count ? cli->args[0] : "default");
	return status;
}

int control_kill(struct cli *cli)
{
	return commands_each(cli, kill_machine);
}

int control_restart(struct cli *cli)
{
	return run_and_remind(cli, restart_machine, "Restarted");
}

int control_start(struct cli *cli)
{
	return run_and_remind(cli, start_machine, "Started");
}

int control_stop(struct cli *cli)
{
	return commands_each(cli, stop_gently);
}

/* ---- provisioning ----------------------------------------------------------------------- */

/* Provisions each machine. The store's authority must exist before the parallel jobs begin. */
static int provision_each(struct cli *cli, int (*job)(struct cli *cli, struct machine *m))
{
	struct errmsg msg = { { 0 } };

	if (certificates_open(commands_world(cli), cli->arena, commands_store(cli), &msg) < 0)
		return cli_failed(cli, &msg);
	return commands_each(cli, job);
}

/* Asks the provider for the address of a server whose `create` was killed before it knew one. */
static int learn_address(struct machine *m, struct errmsg *msg)
{
	enum machine_state state = MACHINE_NONE;
	int err = read_certain_state(m, &state, msg);

	if (err == 0 && state == MACHINE_STOPPED)
		return errmsg_set(msg, ERR_UNAVAILABLE, "it is stopped: run '%s start %s'",
			m->world->program, m->name);
	return err < 0 ? err : wait_and_save(m, MACHINE_RUNNING, msg);
}

static int provision_with(struct cli *cli, struct machine *m, unsigned flags)
{
	const struct machine_options *o = cli->options;
	struct errmsg msg = { { 0 } };

	if (!m->driver || m->driver->engine_only)
		return cli_fail(cli, "%s: its driver \"%s\" cannot provision it", m->name,
			tree_text(m->config, "DriverName"));
	if (!(flags & PROVISION_FRESH_CERTS) && !certificates_are_ours(m))
		return cli_fail(cli, "%s trusts another authority: '%s regenerate-certs %s' "
			"replaces it", m->name, m->world->program, m->name);
	if (m->driver->cloud && !*driver_text(m, MACHINE_ADDRESS)) {
		if (learn_address(m, &msg) < 0)
			return commands_failed(cli, m, &msg);
		flags |= PROVISION_NEW;
	}
	if (provision_run(m, flags, &msg) < 0 ||
	    (flags & PROVISION_UPGRADE && *swarm_name(m) &&
	     swarm_install(m, o->binaries, &msg) < 0))
		return commands_failed(cli, m, &msg);
	return 0;
}

static int provision_again(struct cli *cli, struct machine *m)
{
	return provision_with(cli, m, 0);
}

static int renew_machine(struct cli *cli, struct machine *m)
{
	return provision_with(cli, m, PROVISION_FRESH_CERTS);
}

static int upgrade_machine(struct cli *cli, struct machine *m)
{
	return provision_with(cli, m, PROVISION_UPGRADE);
}

int control_provision(struct cli *cli)
{
	return provision_each(cli, provision_again);
}

int control_renew(struct cli *cli)
{
	const struct machine_options *o = cli->options;
	struct errmsg msg = { { 0 } };

	if (o->force <= 0 && !cli->ask(cli, "Regenerate TLS machine certs?  Warning: this "
		"is irreversible.", CLI_ANY_INPUT))
		return cli_fail(cli,
			"not confirmed, so nothing has changed: answer y, or use --force");
	if (o->client_certs > 0 && certificates_renew(commands_world(cli), cli->arena,
		commands_store(cli), &msg) < 0)
		return cli_failed(cli, &msg);
	return provision_each(cli, renew_machine);
}

int control_upgrade(struct cli *cli)
{
	const struct machine_options *o = cli->options;
	struct errmsg msg = { { 0 } };

	if (release_download_check(commands_world(cli), cli->arena, o->binaries, &msg) < 0)
		return cli_failed(cli, &msg);
	return provision_each(cli, upgrade_machine);
}
