/* The table of machine's commands. Implements that part of commands.h. */
#include <stddef.h>
#include "applets/machine/create_flags.h"

#define OPTION(letter_, name_, kind_, member, help_) \
	{ name_, letter_, kind_, NULL, NULL, help_, offsetof(struct machine_options, member), NULL }
#define END { .name = NULL }

static const struct option adopt_options[] = {
	{ "context", 0, OPTION_FLAG, NULL, NULL, "Also create a Docker context",
	  offsetof(struct create_options, context), NULL },
	{ "tls-certs", 0, OPTION_STRING, NULL, NULL,
	  "Folder with ca.pem, cert.pem and key.pem for the engine",
	  offsetof(struct create_options, tls_certs), NULL },
	END,
};

static const struct option config_options[] = {
	OPTION(0, "swarm", OPTION_FLAG, swarm, "Connect to the machine's swarm"), END,
};

static const struct option env_options[] = {
	OPTION(0, "no-proxy", OPTION_FLAG, no_proxy, "Add the machine's address to $NO_PROXY"),
	OPTION(0, "shell", OPTION_STRING, shell,
		"Print for this shell: fish, cmd, powershell, tcsh, emacs (default: $SHELL)"),
	OPTION(0, "swarm", OPTION_FLAG, swarm, "Connect to the machine's swarm"),
	OPTION('u', "unset", OPTION_FLAG, unset, "Unset the variables instead of setting them"),
	END,
};

static const struct option inspect_options[] = {
	OPTION('f', "format", OPTION_STRING, format, "Format the output with a Go template"), END,
};

static const struct option list_options[] = {
	OPTION(0, "filter", OPTION_LIST, filter,
		"Show only what matches driver=, label=, name=, state= or swarm="),
	OPTION('f', "format", OPTION_STRING, format,
		"Output format: table, json (one object in each line), or a Go template"),
	OPTION('q', "quiet", OPTION_FLAG, quiet, "Only print names"),
	OPTION('t', "timeout", OPTION_COUNT, timeout_s, "Time limit in seconds (default 10)"), END,
};

static const struct option active_options[] = {
	OPTION('t', "timeout", OPTION_COUNT, timeout_s, "Time limit in seconds (default 10)"), END,
};

static const struct option mount_options[] = {
	OPTION('u', "unmount", OPTION_FLAG, unset, "Unmount instead of mounting"), END,
};

static const struct option remove_options[] = {
	OPTION('f', "force", OPTION_FLAG, force,
		"Remove it from the store even if the provider does not remove it; do not ask"),
	OPTION('y', "yes", OPTION_FLAG, yes, "Do not ask for confirmation"), END,
};

static const struct option renew_options[] = {
	OPTION(0, "client-certs", OPTION_FLAG, client_certs,
		"Also replace the client's certificate, and the authority if it expires soon"),
	OPTION('f', "force", OPTION_FLAG, force, "Do not ask for confirmation"), END,
};

static const struct option scp_options[] = {
	OPTION('d', "delta", OPTION_FLAG, delta, "Send only differences, with rsync"),
	OPTION('q', "quiet", OPTION_FLAG, quiet, "Show no progress"),
	OPTION('r', "recursive", OPTION_FLAG, recursive, "Copy folders with their content"), END,
};

static const struct option upgrade_options[] = {
	OPTION(0, "swarm-binary", OPTION_LIST, binaries,
		"swarmbox for hosts with another processor, or a release's folder"), END,
};

#define COMMAND(name_, summary_, arguments_, options_, run_, min_, max_) \
	{ .name = name_, .summary = summary_, .arguments = arguments_, .options = options_, \
	  .size = sizeof(struct machine_options), .run = run_, .args_min = min_, .args_max = max_, \
	  .alone = 1 }

const struct command machine_commands[] = {
	COMMAND("active", "Print the machine that $DOCKER_HOST points to", "", active_options,
		list_active, 0, 0),
	{ .name = "adopt", .summary = "Add an engine that exists; nothing changes on its host",
	  .arguments = "NAME URL", .options = adopt_options, .size = sizeof(struct create_options),
	  .run = create_adopt, .args_min = 2, .args_max = 2, .alone = 1 },
	COMMAND("config", "Print the options that connect docker to a machine", "[NAME]",
		config_options, show_config, 0, 1),
	/* For the list of commands; machine_main runs the result of create_command. */
	{ .name = "create", .summary = "Create machines", .arguments = "NAME [NAME...]",
	  .example = "--driver hetzner --swarm shop shop-1 shop-2 shop-3",
	  .options = create_options, .size = sizeof(struct machine_options), .run = create_run,
	  .args_min = 1, .args_max = -1, .alone = 1 },
	COMMAND("env", "Print the commands that connect docker to a machine", "[NAME]",
		env_options, show_env, 0, 1),
	COMMAND("export", "Write a machine with its keys to an encrypted file", "NAME FILE", NULL,
		share_export, 2, 2),
	COMMAND("import", "Import a machine from a file of "
			  "'export'", "FILE", NULL, share_import, 1, 1),
	COMMAND("inspect", "Print a machine's configuration", "[NAME]", inspect_options,
		show_inspect, 0, 1),
	COMMAND("ip", "Print the IP address of machines", "[NAME...]", NULL, show_ip, 0, -1),
	{ .name = "join", .summary = "Make existing machines the nodes of a swarm",
	  .arguments = "NAME [NAME...]", .example = "--swarm shop shop-1 shop-2 shop-3",
	  .options = create_join_options, .size = sizeof(struct create_options), .run = create_join,
	  .args_min = 1, .args_max = -1, .alone = 1 },
	COMMAND("kill", "Stop machines at once", "[NAME...]", NULL, control_kill, 0, -1),
	COMMAND("ls", "List machines", "", list_options, list_run, 0, 0),
	COMMAND("mount", "Mount a machine's folder here, with sshfs", "[NAME:]PATH [MOUNTPOINT]",
		mount_options, reach_mount, 1, 2),
	COMMAND("provision", "Set up machines' engines again", "[NAME...]", NULL,
		control_provision, 0, -1),
	COMMAND("regenerate-certs", "Replace the certificates of machines' engines", "[NAME...]",
		renew_options, control_renew, 0, -1),
	COMMAND("restart", "Restart machines", "[NAME...]", NULL, control_restart, 0, -1),
	COMMAND("rm", "Remove machines", "NAME [NAME...]", remove_options, create_remove, 1, -1),
	COMMAND("scp", "Copy files between machines", "[[USER@]NAME:]PATH [[USER@]NAME:]PATH",
		scp_options, reach_scp, 2, 2),
	{ .name = "ssh", .summary = "Log in to a machine, or run a command there",
	  .arguments = "[NAME [COMMAND...]]", .run = reach_ssh, .args_max = -1, .options_first = 1,
	  .alone = 1 },
	COMMAND("start", "Start machines", "[NAME...]", NULL, control_start, 0, -1),
	COMMAND("status", "Print the state of a machine", "[NAME]", NULL, show_status, 0, 1),
	COMMAND("stop", "Stop machines", "[NAME...]", NULL, control_stop, 0, -1),
	COMMAND("upgrade", "Install the newest engine, and this swarmbox, on machines",
		"[NAME...]", upgrade_options, control_upgrade, 0, -1),
	COMMAND("url", "Print the URL of a machine's engine", "[NAME]", NULL, show_url, 0, 1),
	COMMAND("version", "Print the version of this program, or of a machine's engine", "[NAME]",
		NULL, show_version, 0, 1),
	{ .name = NULL },
};

const struct command *create_command(struct arena *a, const struct driver *driver)
{
	const struct command *row = machine_commands;

	while (row->run != create_run)
		row++;
	return create_flags_command(a, row, driver);
}
