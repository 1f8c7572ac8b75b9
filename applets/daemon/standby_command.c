/* `swarmbox standby`: runs the process that keeps the API's socket open during restarts, and has
 * the subcommands that service files and packages need. */
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "applets/lib/cli/cli.h"
#include "applets/daemon/commands.h"
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/host/detached.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/processes/helper_process.h"
#include "applets/daemon/processes/standby.h"
#include "io/clock.h"
#include "applets/lib/io/helper.h"
#include "io/sock.h"

enum {
	START_WAIT_MS = 80000, /* less than systemd's limit for a start */
	IDLE_END_MS = 2000, /* a helper without open connections ends sooner */
	DRAIN_WAIT_MS = 10000, /* as long as a stopping lb gives its connections */
	END_WAIT_MS = 5000,
	LOOK_AGAIN_MS = 10,
	COMMAND_LINE_MAX = 64 << 10,
	COMMAND_WORDS_MAX = 64,
};

struct standby_options {
	const char *data_dir, *run_dir, *engine;
	struct option_number daemon;
};

static struct daemon_config *find_standby_places(struct cli *cli)
{
	const struct standby_options *o = cli->options;
	struct daemon_config *c = arena_new(cli->arena, sizeof(*c));
	bool is_default = strcmp(cli->host, "unix://" DAEMON_RUN_DIR "/docker.sock") == 0;

	standby_set_places(c, o->data_dir, o->run_dir, is_default ? NULL : cli->host);
	return c;
}

static int run_standby_process(struct cli *cli)
{
	const struct standby_options *o = cli->options;
	struct daemon_config *c = arena_new(cli->arena, sizeof(*c));
	socklen_t size = sizeof(int);
	int listens = 0;

	if (getsockopt(STDIN_FILENO, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) < 0 || !listens)
		return cli_fail(cli, "only the daemon starts this process");
	standby_set_places(c, o->data_dir, o->run_dir, cli->host);
	if (slice_has_prefix(slice_of(o->engine), "unix://")) {
		(void)snprintf(c->engine_path, FILE_PATH_MAX, "%s", o->engine + strlen("unix://"));
		c->engine_origin = ORIGIN_OPTION;
	}
	return standby_run(c, (pid_t)o->daemon.value, STDIN_FILENO);
}

static const char *find_daemon_option(const struct option_result *r, const char *name)
{
	const struct option *o = manager_commands->options;
	const char *value = NULL;

	while (strcmp(o->name, name) != 0)
		o++;
	memcpy(&value, (const char *)r->values + o->offset, sizeof(value));
	return value;
}

/* Sets c's socket from the daemon's command line. Returns false if the daemon has not executed its
 * program yet. */
static bool read_daemon_places(struct cli *cli, pid_t daemon, struct daemon_config *c)
{
	char *words[COMMAND_WORDS_MAX + 1] = { NULL };
	const char *host;
	struct option_result r;
	struct buf line;
	int count = 0;

	buf_init(&line, COMMAND_LINE_MAX);
	/* On failure, the command line has no words. */
	(void)file_read(arena_printf(cli->arena, "/proc/%d/cmdline", (int)daemon), COMMAND_LINE_MAX,
			&line, NULL);
	for (struct slice rest = buf_slice(&line); rest.len && count < COMMAND_WORDS_MAX;)
		words[count++] = arena_str(cli->arena, slice_cut(&rest, '\0'));
	buf_done(&line);
	if (count < 2 || (strcmp(words[1], "manager") != 0 && strcmp(words[1], "worker") != 0) ||
	    option_parse(manager_commands, cli->arena, count - 1, words + 1, &r, NULL) < 0)
		return false;
	host = find_daemon_option(&r, "host");
	standby_set_places(c, NULL, find_daemon_option(&r, "run-dir"),
			   host ? host : cli->env(cli, "SWARMBOX_HOST"));
	return true;
}

static int wait_for_daemon(struct cli *cli)
{
	struct daemon_config *c = find_standby_places(cli);
	uint64_t end_ms = clock_now_ms() + START_WAIT_MS;
	struct errmsg ignored = { "" };
	struct slice answer;
	uint64_t daemon = 0;

	/* systemd passes the service's pid. Without it, use this command's options. */
	(void)slice_to_u64(slice_of(cli->env(cli, "MAINPID")), INT32_MAX, &daemon);
	for (bool is_known = !daemon; clock_now_ms() < end_ms; (void)poll(NULL, 0, LOOK_AGAIN_MS)) {
		if (daemon && kill((pid_t)daemon, 0) < 0)
			return cli_fail(cli, "the daemon has ended: see its log");
		is_known = is_known || read_daemon_places(cli, (pid_t)daemon, c);
		/* While a daemon that was started outside the service still runs, it would answer
		 * in place of the service's daemon, so keep waiting. */
		if (daemon && detached_find(cli->arena, c->run_dir).pid)
			continue;
		if (daemon_client_is_served(c->api_path) &&
		    daemon_client_get(c->api_path, cli->arena, "/v1/log/level", &answer, &ignored) >
			    0)
			return 0;
	}
	return cli_fail(cli, "no daemon answers at %s after %d s: see its log", c->api_path,
			START_WAIT_MS / 1000);
}

static bool has_daemon(struct cli *cli, const struct daemon_config *c)
{
	return file_find_holder(arena_printf(cli->arena, DAEMON_ALIVE_PATH, c->run_dir)) ||
	       daemon_client_is_served(c->api_path);
}

static pid_t find_any_helper(const struct daemon_config *c)
{
	char netmap[FILE_PATH_MAX + 16];
	pid_t pid = helper_process_find(c->run_dir, "standby");

	for (int i = 0; !pid && i < HELPER_APPLETS; i++)
		pid = helper_process_find(c->run_dir, helper_process_applets[i]);
	helper_process_netmap(c->run_dir, netmap);
	return pid ? pid : helper_find_alive(netmap);
}

/* Returns true if all helpers exit within wait_ms. Each poll sends `signal` to one remaining
 * helper, unless the signal is 0. */
static bool wait_for_helpers(const struct daemon_config *c, uint64_t wait_ms, int signal)
{
	uint64_t end_ms = clock_now_ms() + wait_ms;
	pid_t pid;

	while ((pid = find_any_helper(c)) != 0 && clock_now_ms() < end_ms) {
		(void)kill(pid, signal); /* it may have ended already */
		(void)poll(NULL, 0, LOOK_AGAIN_MS);
	}
	return !pid;
}

/* Returns true if the name refers to this host. `localhost` and the hostname are not looked up,
 * because DNS may be down. */
static bool is_own_name(const char *name)
{
	struct addrinfo *found = NULL;
	struct utsname own;
	bool is_own = false;

	(void)uname(&own); /* it cannot fail */
	const struct slice label = { own.nodename, strcspn(own.nodename, ".") };

	if (strcasecmp(name, "localhost") == 0 || strcasecmp(name, own.nodename) == 0 ||
	    slice_is_nocase(label, name))
		return true;
	/* tidy: banned: this program does nothing else while it waits */
	if (getaddrinfo(name, NULL, NULL, &found) != 0)
		return false;
	for (const struct addrinfo *a = found; a && !is_own; a = a->ai_next)
		is_own = sock_is_local(sock_address_ip(a->ai_addr));
	freeaddrinfo(found);
	return is_own;
}

/* The address is "unix://PATH", or "SCHEME://[USER@]HOST[:PORT][/PATH]". */
static bool names_other_host(const struct cli *cli)
{
	const char *slashes = strstr(cli->host, "//");
	struct slice rest = slice_of(slashes ? slashes + 2 : cli->host);
	struct slice login = slice_cut(&rest, '/');
	struct slice host = login;

	if (slice_has_prefix(slice_of(cli->host), "unix:"))
		return false;
	while (login.len)
		host = slice_cut(&login, '@');
	return ip_split(host, &host, &(uint16_t){ 0 }) < 0 ||
	       !is_own_name(arena_str(cli->arena, host));
}

static int end_all_helpers(struct cli *cli)
{
	struct daemon_config *c = find_standby_places(cli);

	if (names_other_host(cli))
		return cli_fail(cli, "this ends only local processes: run it on that host, "
				     "without -H or SWARMBOX_HOST");
	if (geteuid() != 0 && access(c->run_dir, W_OK) < 0)
		return cli_fail(cli, "this needs root, as the daemon does");
	if (has_daemon(cli, c))
		return cli_fail(cli, "the daemon is running, and would start these processes "
				     "again: stop it first");
	helper_process_end(c->run_dir, "standby");
	for (int i = 0; i < HELPER_APPLETS; i++)
		helper_process_end(c->run_dir, helper_process_applets[i]);
	if (!wait_for_helpers(c, IDLE_END_MS, 0)) {
		cli_printf(cli, CLI_ERR, "Waiting up to %d s for open connections to finish\n",
			   DRAIN_WAIT_MS / 1000);
		if (!wait_for_helpers(c, DRAIN_WAIT_MS, 0) && has_daemon(cli, c))
			return cli_fail(cli, "a daemon has started meanwhile: stop it first");
	}
	/* Send SIGTERM again, because a load balancer that has handed its ports over would
	 * otherwise wait for minutes. */
	bool has_ended = wait_for_helpers(c, END_WAIT_MS, SIGTERM);

	docker_socket_give_back(c);
	standby_unlink(c->api_path);
	return has_ended ? 0 : cli_fail(cli, "a process does not end: see 'ps ax'");
}

#define STANDBY_OPTION(member, ...) \
	{ .offset = offsetof(struct standby_options, member), __VA_ARGS__ }
#define STANDBY_RUN_DIR \
	STANDBY_OPTION(run_dir, .name = "run-dir", .kind = OPTION_STRING, .placeholder = "DIR", \
		       .default_text = DAEMON_RUN_DIR, .help = "The daemon's runtime folder")

static const struct option standby_place_options[] = { STANDBY_RUN_DIR, { .name = NULL } };
static const struct option standby_run_options[] = {
	STANDBY_OPTION(daemon, .name = "daemon", .kind = OPTION_COUNT, .placeholder = "PID",
		       .help = "The daemon's process"),
	STANDBY_OPTION(data_dir, .name = "data-dir", .kind = OPTION_STRING, .placeholder = "DIR",
		       .default_text = DAEMON_DATA_DIR, .help = "The daemon's data folder"),
	STANDBY_OPTION(engine, .name = "engine", .kind = OPTION_STRING, .placeholder = "ADDRESS",
		       .help = "The daemon's own --engine"),
	STANDBY_RUN_DIR,
	{ .name = NULL },
};

const struct command standby_commands[] = {
	{ .name = "end",
	  .summary = "Stop the helper processes that remain after the daemon has stopped",
	  .arguments = "",
	  .options = standby_place_options,
	  .size = sizeof(struct standby_options),
	  .run = end_all_helpers },
	{ .name = "run",
	  .summary = "Keep the API's socket open (the daemon starts it)",
	  .arguments = "",
	  .options = standby_run_options,
	  .size = sizeof(struct standby_options),
	  .run = run_standby_process },
	{ .name = "wait",
	  .summary = "Wait until a daemon that has just been started answers",
	  .arguments = "",
	  .options = standby_place_options,
	  .size = sizeof(struct standby_options),
	  .run = wait_for_daemon },
	{ .name = NULL },
};
