/* The table of all applets. */
#include <string.h>

#include "applets/box/applets.h"
#include "applets/lib/cli/cli.h"
#include "applets/stack/compose/compose.h"
#include "applets/lb/edge/main.h"
#include "applets/daemon/daemon.h"
#include "applets/backup/backup.h"
#include "applets/daemon/commands.h"
#include "applets/daemon/install/install_command.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/doctor/doctor.h"
#include "applets/daemon/processes/standby.h"
#include "applets/dns/main.h"
#include "applets/machine/commands.h"
#include "applets/machine/edge/edge.h"
#include "applets/swarm/network/network.h"
#include "applets/swarm/node/node.h"
#include "applets/backup/offsite/commands.h"
#include "applets/secret/secret.h"
#include "applets/swarm/service/service.h"
#include "applets/stack/import/import.h"
#include "applets/stack/deploy/stack.h"
#include "applets/swarm/swarm/swarm.h"
#include "applets/daemon/transfer/launch.h"
#include "applets/tunnel/main.h"
#include "applets/swarm/commands.h"
#include "applets/swarm/volume/volume.h"
#include "applets/swarm/health/commands.h"
#include "applets/web/web.h"

int applets_run_compose(const char *overriding, int argc, char **argv)
{
	return compose_main((struct compose_offsite){ offsite_commands, offsite_main_edge },
			    overriding, argc, argv);
}

static int run_compose(int argc, char **argv)
{
	return applets_run_compose(NULL, argc, argv);
}

/* Each script asks `swarmbox --complete` with the words up to the cursor. */
static int completion_run(struct cli *cli)
{
	static const char *const scripts[][2] = {
		{ "bash", "_swarmbox() {\n"
		  "\tlocal all=$(swarmbox --complete \"${COMP_WORDS[@]:0:COMP_CWORD+1}\" | "
		  "cut -f1)\n"
		  "\tCOMPREPLY=($(compgen -W \"$all\" -- \"${COMP_WORDS[COMP_CWORD]}\"))\n}\n"
		  "complete -o default -F _swarmbox swarmbox "
		  "$(swarmbox --list | sed s/^/swarmbox-/)" },
		{ "zsh", "#compdef swarmbox\n_swarmbox() {\n"
		  "\tlocal all=(${(f)\"$(swarmbox --complete \"${(@)words[1,CURRENT]}\" | "
		  "tr '\\t' :)\"})\n\t_describe swarmbox all || _files\n}\n"
		  "if [[ $funcstack[1] = _swarmbox ]] { _swarmbox } "
		  "else { compdef _swarmbox swarmbox }" },
		{ "fish", "function __swarmbox\n"
		  "\tswarmbox --complete (commandline -opc) (commandline -ct) | string match '*'\n"
		  "end\ncomplete -c swarmbox -f -n '__swarmbox >/dev/null' -a '(__swarmbox)'" },
	};

	for (size_t i = 0; i < sizeof(scripts) / sizeof(scripts[0]); i++) {
		if (strcmp(cli->args[0], scripts[i][0]) != 0)
			continue;
		cli_printf(cli, CLI_OUT, "%s\n", scripts[i][1]);
		return 0;
	}
	return cli_usage(cli, "\"%s\": the shell must be bash, zsh or fish", cli->args[0]);
}

static const struct command completion_commands[] = {
	{ .name = "", .summary = "Print a shell's completion script",
	  .arguments = "bash|zsh|fish",
	  .run = completion_run, .args_min = 1, .args_max = 1 },
	{ .name = NULL },
};

const struct applet applets[] = {
	{ "acme", "Get certificates for lb (the daemon starts it)",
	  NULL, acme_commands, APPLET_INTERNAL, APPLET_LOCAL | APPLET_HELPER },
	{ "audit", "List who has changed what",
	  NULL, audit_commands, APPLET_MONITORING, 0 },
	{ "backup", "Save this manager's state to a file, without volumes",
	  NULL, backup_commands, APPLET_CLUSTER, 0 },
	{ "completion", "Print a shell's completion script",
	  NULL, completion_commands, APPLET_HOST, 0 },
	{ "compose", "Run a Compose project on the swarm",
	  run_compose, compose_commands, APPLET_EVERYDAY, APPLET_OWN_HELP },
	{ "config", "Configuration files for services",
	  NULL, config_commands, APPLET_RESOURCES, 0 },
	{ "daemon", "Start swarmbox at each boot, as a service of this host",
	  NULL, daemon_commands, APPLET_HOST, APPLET_LOCAL },
	{ "demote", "Demote managers to workers",
	  NULL, node_demote_commands, APPLET_CLUSTER, 0 },
	{ "dns", "Resolve the names of services and tasks",
	  dns_main, dns_commands, APPLET_HOST, APPLET_LOCAL | APPLET_HELPER },
	{ "docker-socket", "Serve the API at Docker's own socket, or stop doing so",
	  NULL, docker_socket_commands, APPLET_HOST, 0 },
	{ "doctor", "Check this host for problems, and suggest fixes",
	  doctor_main, doctor_commands, APPLET_MONITORING, APPLET_LOCAL },
	{ "events", "Print what happens in the swarm",
	  NULL, events_commands, APPLET_MONITORING, 0 },
	{ "health", "Say what is wrong now",
	  health_main, health_commands, APPLET_EVERYDAY, 0 },
	{ "image", "Images without a registry",
	  NULL, image_commands, APPLET_RESOURCES, 0 },
	{ "import-swarm", "Write stack files and a plan from Docker's swarm mode",
	  import_main, import_commands, APPLET_CLUSTER, 0 },
	{ "info", "Show this node's role, engine and swarm",
	  NULL, swarm_info_commands, APPLET_MONITORING, 0 },
	{ "init", "Create a swarm with this node as its manager",
	  init_main, init_commands, APPLET_EVERYDAY, APPLET_LOCAL },
	{ "join", "Join a swarm as a worker or a manager",
	  join_main, join_commands, APPLET_EVERYDAY, APPLET_LOCAL },
	{ "lb", "Balance HTTP, TCP and UDP",
	  lb_main, lb_commands, APPLET_HOST, APPLET_LOCAL | APPLET_HELPER },
	{ "leave", "Leave the swarm",
	  NULL, swarm_leave_commands, APPLET_CLUSTER, 0 },
	{ "log-level", "Print or change this node's log level",
	  NULL, log_level_commands, APPLET_MONITORING, 0 },
	{ "logs", "Print the newest lines of this node's log",
	  NULL, logs_commands, APPLET_MONITORING, 0 },
	{ "machine", "Create, provision and remove Docker hosts, like docker-machine",
	  machine_main, machine_commands, APPLET_CLUSTER, APPLET_LOCAL | APPLET_OWN_HELP },
	{ "manager", "Run this host's daemon, in a swarm or not",
	  manager_main, manager_commands, APPLET_HOST, APPLET_LOCAL },
	{ "network", "Networks between services",
	  NULL, network_commands, APPLET_RESOURCES, 0 },
	{ "node", "The hosts of the swarm",
	  NULL, node_commands, APPLET_EVERYDAY, 0 },
	{ "offsite", "Backups of the whole swarm, in a bucket or on a server",
	  offsite_main, offsite_commands, APPLET_CLUSTER, 0 },
	{ "promote", "Make nodes managers of the swarm",
	  NULL, node_promote_commands, APPLET_CLUSTER, 0 },
	{ "restore", "Create a manager's data folder from a file of 'backup'",
	  NULL, restore_commands, APPLET_CLUSTER, APPLET_LOCAL },
	{ "secret", "Passwords, keys and other secrets for services",
	  NULL, secret_commands, APPLET_RESOURCES, 0 },
	{ "service", "Services and their tasks",
	  NULL, service_commands, APPLET_EVERYDAY, 0 },
	{ "stack", "Stacks: services and networks from a compose file",
	  NULL, stack_commands, APPLET_EVERYDAY, 0 },
	{ "standby", "The processes that outlive the daemon",
	  NULL, standby_commands, APPLET_INTERNAL, APPLET_HELPER },
	{ "swarm", "The swarm: tokens, keys, certificates, settings",
	  NULL, swarm_commands, APPLET_CLUSTER, 0 },
	{ "task", "Individual tasks of services",
	  NULL, task_commands, APPLET_RESOURCES, 0 },
	{ "top", "Show nodes, services and tasks, live",
	  NULL, top_commands, APPLET_MONITORING, 0 },
	{ "transfer", "Move an image or volumes between nodes (the daemon starts it)",
	  launch_main, launch_commands, APPLET_INTERNAL, APPLET_LOCAL | APPLET_HELPER },
	{ "tunnel", "Encrypt the packets between nodes (the daemon starts it)",
	  tunnel_main, tunnel_commands, APPLET_INTERNAL, APPLET_LOCAL | APPLET_HELPER },
	{ "upgrade", "Replace swarmbox on all nodes, one by one",
	  NULL, upgrade_commands, APPLET_CLUSTER, 0 },
	{ "volume", "The volumes of all hosts: where the data is",
	  NULL, volume_commands, APPLET_RESOURCES, 0 },
	{ "web", "Print a login link for the web page",
	  web_main, web_commands, APPLET_MONITORING, 0 },
	{ "worker", "Run this node: the same as manager",
	  worker_main, worker_commands, APPLET_HOST, APPLET_LOCAL },
	{ .name = NULL },
};
