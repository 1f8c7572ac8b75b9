/* `swarmbox docker-socket`, see docker_socket.h. The command asks the daemon to move the sockets,
 * so that the daemon never mistakes its own socket for the engine's. */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "applets/lib/cli/cli.h"
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/processes/standby.h"
#include "applets/daemon/processes/program.h"
#include "applets/daemon/host/service_manager.h"
#include "io/api_client.h"
#include "io/clock.h"
#include "io/sock.h"
#include "io/spawn.h"

#define BOOT_UNIT      "swarmbox-docker-socket.service"
#define BOOT_UNIT_PATH "/etc/systemd/system/" BOOT_UNIT

enum { STANDBY_START_MS = 20000, STANDBY_LOOK_MS = 10 };

/* The systemd unit that takes over Docker's socket at boot. The engine restarts containers before
 * the daemon runs, and they mount whichever socket is at Docker's path at that time. */
#define BOOT_UNIT_TEXT \
	"# 'swarmbox docker-socket off' removes this file.\n" \
	"[Unit]\n" \
	"Description=swarmbox at Docker's socket, before the engine starts containers\n" \
	"ConditionFileIsExecutable=%s\n" \
	"RequiresMountsFor=\"%s\"\n" \
	"After=docker.socket podman.socket\n" \
	"Before=docker.service podman-restart.service " SERVICE_MANAGER_UNIT "\n\n" \
	"[Service]\n" \
	"Type=oneshot\n" \
	"RemainAfterExit=yes\n" \
	"KillMode=process\n" \
	"ExecStart=\"%s\" docker-socket resume \"--data-dir=%s\" \"--host=unix://%s\" " \
	"\"--run-dir=%s\"\n" \
	"NoNewPrivileges=yes\n" \
	"CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_KILL\n" \
	"OOMScoreAdjust=-500\n\n" \
	"[Install]\n" \
	"WantedBy=multi-user.target docker.service\n"

struct docker_socket_options {
	const char *data_dir, *run_dir;
};

/* Returns a config with the daemon's folders and socket. If the command cannot change them, prints
 * the reason and returns NULL. */
static struct daemon_config *find_socket_places(struct cli *cli)
{
	const struct docker_socket_options *o = cli->options;
	struct daemon_config *c = arena_new(cli->arena, sizeof(*c));
	bool is_default = strcmp(cli->host, "unix://" DAEMON_RUN_DIR "/docker.sock") == 0;

	standby_set_places(c, o->data_dir, o->run_dir, is_default ? NULL : cli->host);
	if (!slice_has_prefix(slice_of(cli->host), "unix:///"))
		(void)cli_fail(cli,
			       "%s: this command changes files on the host, so run it on that "
			       "host",
			       cli->host);
	else if (c->data_dir[0] != '/' || c->run_dir[0] != '/')
		(void)cli_fail(cli, "--data-dir and --run-dir must be absolute paths");
	else if (geteuid() != 0)
		(void)cli_fail(cli, "this needs root, as the daemon does");
	else
		return c;
	return NULL;
}

static int tell_daemon_setting(struct cli *cli, const struct daemon_config *c, struct errmsg *msg)
{
	const char *path =
		docker_socket_is_wanted(c) ? DOCKER_SOCKET_ROUTE "/on" : DOCKER_SOCKET_ROUTE "/off";
	const struct http_request request = { .method = SLICE("POST"), .target = slice_of(path) };
	struct slice answer;
	int status =
		daemon_client_ask(c->api_path, cli->arena, &request, CLI_TIMEOUT_MS, &answer, msg);

	if (status == 404)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "the running daemon is too old for this: upgrade it");
	if (status > 0 && status != 200)
		return errmsg_set(msg, ERR_IO, "%s", cli_error_text(cli->arena, status, answer));
	return status < 0 ? status : 0;
}

static int install_boot_unit(struct cli *cli, const struct daemon_config *c, struct errmsg *msg)
{
	const char *self = program_installed_path();
	const char *text = arena_printf(cli->arena, BOOT_UNIT_TEXT, self, c->data_dir, self,
					c->data_dir, c->api_path, c->run_dir);

	if (!service_manager_is_systemd())
		return 0;
	if (file_write(BOOT_UNIT_PATH, slice_of(text), 0644, FILE_DURABLE, msg) < 0)
		return ERR_IO;
	if (!service_manager_run((const char *[]){ "enable", BOOT_UNIT, NULL }))
		return errmsg_set(msg, ERR_IO, "'systemctl enable " BOOT_UNIT "' failed");
	return 0;
}

static void remove_boot_unit(void)
{
	if (access(BOOT_UNIT_PATH, F_OK) < 0)
		return;
	/* Failures are ignored: without a running systemd, the unit's links remain, and the next
	 * boot skips them. */
	(void)service_manager_run((const char *[]){ "disable", "--now", BOOT_UNIT });
	(void)unlink(BOOT_UNIT_PATH);
	(void)service_manager_run((const char *[]){ "daemon-reload", NULL });
}

static int show_docker_socket(struct cli *cli, const struct daemon_config *c)
{
	const char *engine = engine_socket_of_daemon(c->api_path, cli->arena);

	if (!docker_socket_is_wanted(c))
		cli_printf(cli, CLI_OUT, "off: " DAEMON_DOCKER_SOCKET " is the engine's\n");
	else
		cli_printf(cli, CLI_OUT,
			   "on: " DAEMON_DOCKER_SOCKET " leads to swarmbox%s; the bare engine is "
			   "at unix://%s\n",
			   docker_socket_is_ours(c) ? "" : " once the engine and swarmbox run",
			   engine ? engine : DOCKER_SOCKET_MOVED);
	return 0;
}

static int run_socket_status(struct cli *cli)
{
	const struct daemon_config *c = find_socket_places(cli);

	return c ? show_docker_socket(cli, c) : CLI_FAILED;
}

/* Returns true if the engine is in Docker's swarm mode. With the socket replaced, `docker swarm
 * leave` and `import-swarm` would reach swarmbox instead of that swarm. */
static bool would_hide_swarm(struct cli *cli)
{
	struct errmsg ignored = { "" };
	struct slice info;

	return daemon_client_get(DAEMON_DOCKER_SOCKET, cli->arena, "/info", &info, &ignored) ==
		       200 &&
	       engine_socket_is_in_swarm(cli->arena, info);
}

static int run_socket_on(struct cli *cli)
{
	const struct daemon_config *c = find_socket_places(cli);
	struct errmsg msg = { "" };

	if (!c)
		return CLI_FAILED;
	service_manager_await(c->api_path);
	if (!daemon_client_is_served(c->api_path))
		return cli_fail(cli, "no daemon answers at %s: start the service swarmbox first",
				c->api_path);
	bool was_on = docker_socket_is_wanted(c);

	if (!was_on && !docker_socket_is_ours(c) && would_hide_swarm(cli))
		return cli_fail(cli, "the engine is in Docker's swarm mode, which docker would no "
				     "longer reach: first run 'swarmbox import-swarm' to keep its "
				     "services, and then 'docker swarm leave'");
	if (docker_socket_want(c, &msg) < 0 || tell_daemon_setting(cli, c, &msg) < 0) {
		if (!was_on)
			docker_socket_forget(c);
		return cli_failed(cli, &msg);
	}
	if (install_boot_unit(cli, c, &msg) < 0)
		cli_printf(cli, CLI_ERR,
			   "warning: containers that the engine starts at boot will get the bare "
			   "engine: %s\n",
			   msg.text);
	return show_docker_socket(cli, c);
}

static int run_socket_off(struct cli *cli)
{
	const struct daemon_config *c = find_socket_places(cli);
	struct errmsg msg = { "" };

	if (!c)
		return CLI_FAILED;
	bool was_on = docker_socket_is_wanted(c) || docker_socket_is_ours(c);

	docker_socket_forget(c);
	int err = was_on && daemon_client_is_served(c->api_path) ?
			  tell_daemon_setting(cli, c, &msg) :
			  0;

	if (err == ERR_IO)
		return cli_failed(cli, &msg);
	docker_socket_give_back(c);
	if (was_on)
		(void)unlink(DOCKER_SOCKET_MOVED); /* left by an engine that has exited */
	remove_boot_unit();
	return show_docker_socket(cli, c);
}

/* Creates the API's socket before the daemon starts, and starts the standby process that keeps it
 * open. */
static int run_socket_resume(struct cli *cli)
{
	const struct daemon_config *c = find_socket_places(cli);
	uint64_t end_ms = clock_now_ms() + STANDBY_START_MS;
	struct errmsg msg = { "" };

	if (!c)
		return CLI_FAILED;
	if (!docker_socket_is_wanted(c) || daemon_client_is_served(c->api_path) ||
	    standby_ask(c->api_path, STANDBY_ASK, NULL) != STANDBY_SILENT)
		return 0;
	if (file_mkdirs(c->run_dir, 0755, &msg) < 0)
		return cli_failed(cli, &msg);
	const int listener = sock_listen_unix(c->api_path, 0660, &msg);
	const int reading = listener < 0 ? listener : standby_listen_reading(c->run_dir, &msg);
	const int streams[] = { listener, reading < 0 ? SPAWN_OURS : reading, SPAWN_OURS };
	const struct spawn_program standby = { .path = SPAWN_SELF,
					       .argv = standby_argv(cli->arena, c, 0),
					       .streams = streams,
					       .closes_others = true,
					       .ignored_signal = SIGHUP };

	if (streams[0] < 0 || standby_link(c->api_path, &msg) < 0 ||
	    spawn_start(&standby, &msg) < 0)
		return cli_failed(cli, &msg);
	standby_note_new(c->api_path);
	while (standby_ask(c->api_path, STANDBY_ASK, NULL) == STANDBY_SILENT) {
		if (clock_now_ms() >= end_ms)
			return cli_fail(cli, "the standby does not start: see its messages above");
		(void)poll(NULL, 0, STANDBY_LOOK_MS);
	}
	return 0;
}

static const struct option docker_socket_options[] = {
	{ "data-dir", 0, OPTION_STRING, "DIR", DAEMON_DATA_DIR, "The daemon's data folder",
	  offsetof(struct docker_socket_options, data_dir), NULL },
	{ "run-dir", 0, OPTION_STRING, "DIR", DAEMON_RUN_DIR, "The daemon's runtime folder",
	  offsetof(struct docker_socket_options, run_dir), NULL },
	{ .name = NULL },
};

#define SOCKET_COMMAND(name_, summary_, run_) \
	{ .name = (name_), \
	  .summary = (summary_), \
	  .arguments = "", \
	  .options = docker_socket_options, \
	  .size = sizeof(struct docker_socket_options), \
	  .run = (run_) }

const struct command docker_socket_commands[] = {
	SOCKET_COMMAND("off", "Give " DAEMON_DOCKER_SOCKET " back to the engine", run_socket_off),
	SOCKET_COMMAND("on", "Answer at " DAEMON_DOCKER_SOCKET ", so that docker sees the swarm",
		       run_socket_on),
	SOCKET_COMMAND("resume", "Take over Docker's socket at boot, before the daemon runs",
		       run_socket_resume),
	SOCKET_COMMAND("status",
		       "Show which program answers at Docker's "
		       "socket",
		       run_socket_status),
	{ .name = NULL },
};
