/* `swarmbox daemon install` and `uninstall`; install/setup.h decides. All checks come before the
 * first change, and a running daemon ends only when the service itself takes over (detached.h). */
#include <errno.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/lib/cli/advice.h"
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/words.h"
#include "applets/daemon/install/install_command.h"
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/host/detached.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/host/service_manager.h"
#include "applets/daemon/install/setup.h"
#include "applets/daemon/start_options.h"
#include "applets/daemon/store/datadir.h"
#include "io/clock.h"
#include "io/spawn.h"
#include "applets/lib/model/version.h"

#define OPENRC_LINK "/etc/runlevels/default/swarmbox"

enum {
	/* how long to wait for the daemon to answer, the same as in `standby wait` */
	SERVED_MS = 80000,
	SERVED_LOOK_MS = 100,
};

struct installation {
	struct arena *arena;
	const struct setup_system *system;
	bool is_booted; /* that init system is running; otherwise the service is only enabled */
	bool is_own_file; /* we wrote the service's file, or it does not exist yet */
	struct setup_facts facts;
	const char *defaults; /* the text of SETUP_DEFAULTS */
	const char *options; /* for the service */
	struct daemon_config config; /* the config that results from the options */
	const char *folder; /* the binary's folder; set if is_own_file */
	bool has_copied;
	struct errmsg msg;
};

/* ---- looking ---- */

/* Runs a command without its output. ERR_IO with msg, which may be NULL. */
static int run_setup_command(struct arena *a, const char *command, struct errmsg *msg)
{
	static const int streams[] = { SPAWN_NULL, SPAWN_NULL, SPAWN_NULL };
	struct strings words;
	int status = 0;

	if (words_split(a, slice_of(command), &words, msg) < 0)
		return ERR_IO;
	const char **argv = arena_array(a, words.count + 1, sizeof(*argv));

	memcpy(argv, words.items, words.count * sizeof(*argv));
	pid_t pid = spawn_start(&(struct spawn_program){ .argv = argv, .streams = streams }, msg);

	if (pid < 0)
		return ERR_IO;
	if (waitpid(pid, &status, 0) != pid || status != 0)
		return errmsg_set(msg, ERR_IO, "'%s' failed: run it to see why", command);
	return 0;
}

/* Reads a file into *text. A missing file gives an empty text and no error. */
static int read_settings(struct installation *in, const char *path, const char **text)
{
	struct buf content;

	buf_init(&content, SERVICE_FILE_MAX);
	int err = file_read(path, SERVICE_FILE_MAX, &content, &in->msg);

	*text = arena_str(in->arena, buf_slice(&content));
	buf_done(&content);
	return err == ERR_NOT_FOUND ? 0 : err;
}

/* Returns the running init system, or INIT_SYSTEMS if it is unknown. */
static enum init_system find_booted_system(void)
{
	if (service_manager_is_systemd())
		return INIT_SYSTEMD;
	if (access("/sbin/procd", X_OK) == 0)
		return INIT_PROCD;
	return access("/run/openrc/softlevel", F_OK) == 0 ? INIT_OPENRC : INIT_SYSTEMS;
}

static int choose_init_system(struct installation *in, struct option_number named)
{
	const char *host = getenv("SWARMBOX_HOST");
	enum init_system booted = find_booted_system();

	if (in_image())
		return errmsg_set(
			&in->msg, ERR_UNSUPPORTED,
			"a container has no services: run it with --restart unless-stopped");
	if (host && *host && !slice_has_prefix(slice_of(host), "unix://"))
		return errmsg_set(&in->msg, ERR_INVALID,
				  "%s: this command changes files on the host, so run it on that "
				  "host",
				  host);
	if (geteuid() != 0)
		return errmsg_set(&in->msg, ERR_DENIED, "this needs root, as the daemon does");
	if (!named.given && booted == INIT_SYSTEMS)
		return errmsg_set(
			&in->msg, ERR_UNSUPPORTED,
			"neither systemd, OpenRC nor procd runs here: name one with --init, "
			"or have your init system run 'swarmbox manager'");
	(void)unsetenv("SWARMBOX_HOST"); /* the service will not have it */
	in->facts.system = named.given ? (enum init_system)named.value : booted;
	in->system = &setup_systems[in->facts.system];
	in->is_booted = in->facts.system == booted;
	return 0;
}

static int look_at_service(struct installation *in, const struct start_options *o)
{
	struct setup_facts *f = &in->facts;
	int err = choose_init_system(in, o->init_system);

	if (err < 0)
		return err;
	for (const char *const *path = service_file_paths(f->system); *path && !f->path; path++)
		f->path = access(*path, F_OK) == 0 ? *path : NULL;
	err = f->path ? read_settings(in, f->path, &f->file) : 0;
	if (err < 0)
		return err;
	in->is_own_file = !f->path || setup_is_own_file(in->arena, f->file);
	f->is_running =
		in->is_booted && run_setup_command(in->arena, in->system->status, NULL) == 0;
	return 0;
}

/* Sets the service's options and the resulting config. A background daemon is searched in two
 * runtime folders: this command's, and the one in the service's stored options. */
static int choose_service_options(struct installation *in, const struct start_options *o)
{
	struct setup_facts *f = &in->facts;
	struct daemon_config *c = &in->config;

	if (start_options_take(o, c, &in->msg) < 0 ||
	    read_settings(in, SETUP_DEFAULTS, &in->defaults) < 0)
		return ERR_INVALID;
	if (o->data_dir || o->run_dir || o->engine || o->host)
		f->given = start_options_text(in->arena, c);
	f->stored = setup_parse_defaults(in->arena, in->defaults);
	f->background = detached_find(in->arena, c->run_dir).options;
	if (!f->background && !f->given && start_options_parse(in->arena, f->stored, c, NULL) == 0)
		f->background = detached_find(in->arena, c->run_dir).options;
	if (setup_choose_options(f, &in->options, &in->msg) < 0)
		return ERR_INVALID;
	if (start_options_parse(in->arena, in->options, c, &in->msg) < 0)
		return errmsg_prefix(&in->msg, ERR_INVALID, SETUP_DEFAULTS);
	return setup_check_folders(f->system, c->data_dir, c->run_dir, &in->msg);
}

static bool is_data_folder_used(const char *path)
{
	struct datadir dir;

	if (datadir_look(&dir, path, NULL) < 0)
		return false;
	bool is_used = dir.in_use;

	datadir_close(&dir);
	return is_used;
}

/* Returns true if a daemon outside of the service has locked the data folder. systemd reports the
 * service as active even while it only waits for that lock. */
static bool is_data_folder_foreign(struct installation *in)
{
	const char *pid = "", *cgroups = "";

	if (in->facts.system != INIT_SYSTEMD || !is_data_folder_used(in->config.data_dir) ||
	    read_settings(in, arena_printf(in->arena, "%s/lock", in->config.data_dir), &pid) < 0 ||
	    !*pid ||
	    read_settings(in, arena_printf(in->arena, "/proc/%s/cgroup", pid), &cgroups) < 0)
		return false;
	return *cgroups && !strstr(cgroups, "/swarmbox.service");
}

/* Finds what would keep the service from running this host's node. */
static int check_present_node(struct installation *in)
{
	const struct daemon_config *c = &in->config;
	struct statfs disk;

	if (in->is_booted && !in->facts.background &&
	    (in->facts.is_running ?
		     is_data_folder_foreign(in) :
		     daemon_client_is_served(c->api_path) || is_data_folder_used(c->data_dir)))
		return errmsg_set(&in->msg, ERR_IN_USE,
				  "a daemon runs in the foreground, in another version or with "
				  "another --run-dir: stop it first (its containers keep running)");
	/* procd's script redirects the default folder to /opt, but only if the folder does not
	 * exist yet. */
	if (in->facts.system == INIT_PROCD && statfs(c->data_dir, &disk) == 0 &&
	    disk.f_type == TMPFS_MAGIC)
		return errmsg_set(
			&in->msg, ERR_UNSUPPORTED,
			"%s is in memory, so a reboot would lose the node: stop the daemon, "
			"and move that folder to /opt/swarmbox",
			c->data_dir);
	return 0;
}

/* ---- changing ---- */

static int write_host_file(struct installation *in, const char *path, struct slice content,
			   mode_t mode)
{
	const char *folder =
		arena_printf(in->arena, "%.*s", (int)(strrchr(path, '/') - path), path);
	struct errmsg why = { "" };

	if (file_mkdirs(folder, 0755, &why) < 0 ||
	    file_write(path, content, mode, FILE_DURABLE, &why) < 0)
		return errmsg_set(&in->msg, ERR_IO,
				  "%s: make that folder writable, and run this "
				  "command again",
				  why.text);
	return 0;
}

/* Returns ERR_NOT_FOUND if no usual folder has a binary. */
static int find_installed_binary(struct installation *in, struct slice own)
{
	struct buf other;
	const char *differing = NULL;

	buf_init(&other, BINARY_MAX);
	for (const char *const *folder = in->system->folders; *folder && !in->folder; folder++) {
		const char *path = arena_printf(in->arena, "%s/swarmbox", *folder);

		buf_reset(&other);
		if (file_read(path, BINARY_MAX, &other, NULL) == ERR_NOT_FOUND)
			continue;
		if (slice_equal(buf_slice(&other), own) && access(path, X_OK) == 0)
			in->folder = *folder;
		else if (!differing)
			differing = path;
	}
	buf_done(&other);
	if (in->folder || !differing)
		return in->folder ? 0 : ERR_NOT_FOUND;
	return errmsg_set(&in->msg, ERR_EXISTS,
			  "%s is a different binary: run this command with that binary, or remove "
			  "it. To change a node's version, use 'swarmbox upgrade'",
			  differing);
}

/* Copies this binary into the first writable folder. The error message names the last folder. */
static int copy_own_binary(struct installation *in, struct slice own)
{
	for (const char *const *folder = in->system->folders; *folder; folder++) {
		const char *path = arena_printf(in->arena, "%s/swarmbox", *folder);

		if (write_host_file(in, path, own, 0755) < 0)
			continue;
		in->folder = *folder;
		in->has_copied = true;
		return run_setup_command(
			in->arena, arena_printf(in->arena, "%s --install -s %s", path, *folder),
			&in->msg);
	}
	return ERR_IO;
}

static int write_service_files(struct installation *in)
{
	struct buf own;

	buf_init(&own, BINARY_MAX);
	int err = file_read(SPAWN_SELF, BINARY_MAX, &own, &in->msg);

	if (err == 0)
		err = find_installed_binary(in, buf_slice(&own));
	if (err == ERR_NOT_FOUND && own.len)
		err = copy_own_binary(in, buf_slice(&own));
	buf_done(&own);
	if (err < 0)
		return err;
	in->facts.path = service_file_paths(in->facts.system)[0];
	return write_host_file(in, in->facts.path,
			       slice_of(setup_build_file(in->arena, in->facts.system, in->folder)),
			       in->facts.system == INIT_SYSTEMD ? 0644 : 0755);
}

static int reload_init_system(struct installation *in)
{
	if (!in->is_booted || !in->system->reload)
		return 0;
	return run_setup_command(in->arena, in->system->reload, &in->msg);
}

static int enable_own_service(struct installation *in)
{
	const char *defaults = setup_build_defaults(in->arena, in->defaults, in->options);
	int err = in->is_own_file ? write_service_files(in) : 0;

	if (err == 0 && strcmp(in->options, in->facts.stored) != 0)
		err = write_host_file(in, SETUP_DEFAULTS, slice_of(defaults), 0644);
	if (err == 0)
		err = reload_init_system(in);
	return err < 0 ? err : run_setup_command(in->arena, in->system->enable, &in->msg);
}

/* Returns the node's state as Docker names it, or NULL if the service's daemon does not answer. */
static const char *await_own_service(struct installation *in)
{
	const struct daemon_config *c = &in->config;
	uint64_t end_ms = clock_now_ms() + SERVED_MS;
	const struct json *info;
	struct slice body;

	while (clock_now_ms() < end_ms &&
	       run_setup_command(in->arena, in->system->status, NULL) == 0) {
		if (!detached_find(in->arena, c->run_dir).pid &&
		    daemon_client_is_served(c->api_path) &&
		    daemon_client_get(c->api_path, in->arena, "/info?scope=swarm", &body,
				      &in->msg) == 200 &&
		    json_parse(in->arena, body, &info, NULL) == 0)
			return json_text(in->arena, json_get(info, "Swarm"), "LocalNodeState");
		(void)poll(NULL, 0, SERVED_LOOK_MS);
	}
	return NULL;
}

static int start_own_service(struct cli *cli, struct installation *in)
{
	/* While a daemon runs in the background, the service may be failing with old options, so
	 * restart it. */
	const char *command = in->facts.background ? in->system->restart : in->system->start;
	int err = run_setup_command(in->arena, command, NULL);
	const char *state = err < 0 ? NULL : await_own_service(in);

	if (!state)
		return cli_fail(cli,
				"the service is enabled, but its daemon does not answer at %s: "
				"run '%s' to see why",
				in->config.api_path, in->system->log);
	cli_printf(cli, CLI_OUT, "The service swarmbox runs, and starts at each boot.\n");
	if (in->facts.background)
		cli_printf(cli, CLI_OUT,
			   "It has taken over from the running daemon; containers keep running.\n");
	if (strcmp(arena_printf(in->arena, "unix://%s", in->config.api_path), CLI_HOST_DEFAULT) !=
	    0)
		cli_printf(cli, CLI_OUT, "Commands reach it with SWARMBOX_HOST=unix://%s.\n",
			   in->config.api_path);
	if (strcmp(state, "inactive") == 0)
		cli_printf(cli, CLI_OUT, "It waits for 'swarmbox init' or 'swarmbox join'.\n");
	if (strcmp(state, "locked") == 0)
		cli_printf(cli, CLI_OUT, "This node is locked: run 'swarmbox swarm unlock'.\n");
	/* The systemd unit that `docker-socket on` wrote still runs the binary that wrote it, so
	 * advise repeating that command. */
	if (in->has_copied && docker_socket_is_wanted(&in->config))
		cli_printf(cli, CLI_OUT,
			   "Run '%s/swarmbox docker-socket on' again, so that this binary is used "
			   "at boot.\n",
			   in->folder);
	return 0;
}

static struct installation *new_installation(struct cli *cli)
{
	struct installation *in = arena_new(cli->arena, sizeof(*in));

	in->arena = cli->arena;
	return in;
}

static int run_daemon_install(struct cli *cli)
{
	struct installation *in = new_installation(cli);

	if (look_at_service(in, cli->options) < 0 || choose_service_options(in, cli->options) < 0 ||
	    check_present_node(in) < 0 || enable_own_service(in) < 0)
		return cli_failed(cli, &in->msg);
	if (in->has_copied)
		cli_printf(cli, CLI_OUT, "Copied this binary to %s/swarmbox, with its links.\n",
			   in->folder);
	if (in->is_own_file)
		cli_printf(cli, CLI_OUT, "Wrote %s.\n", in->facts.path);
	else
		cli_printf(cli, CLI_OUT, "Kept %s, and the binary that it names.\n",
			   in->facts.path);
	if (*in->options)
		cli_printf(cli, CLI_OUT, SETUP_DEFAULTS " has its options: %s\n", in->options);
	if (in->is_booted)
		return start_own_service(cli, in);
	cli_printf(cli, CLI_OUT, "The service swarmbox starts when that init system boots.\n");
	return 0;
}

static int remove_own_service(struct installation *in)
{
	int err = in->is_booted ? run_setup_command(in->arena, in->system->stop, &in->msg) : 0;

	/* With OpenRC, disable the service only if it is enabled, because rc-update fails
	 * otherwise. */
	if (err == 0 && (in->facts.system != INIT_OPENRC || access(OPENRC_LINK, F_OK) == 0))
		err = run_setup_command(in->arena, in->system->disable, &in->msg);
	if (err < 0 || !in->is_own_file)
		return err;
	if (unlink(in->facts.path) < 0)
		return errmsg_set(&in->msg, ERR_IO, "%s: %s: remove it yourself", in->facts.path,
				  strerror(errno));
	return reload_init_system(in);
}

static int run_daemon_uninstall(struct cli *cli)
{
	struct installation *in = new_installation(cli);

	if (look_at_service(in, cli->options) < 0 || (in->facts.path && remove_own_service(in) < 0))
		return cli_failed(cli, &in->msg);
	if (!in->facts.path) {
		cli_printf(cli, CLI_OUT, "This host has no service swarmbox.\n");
		return 0;
	}
	cli_printf(cli, CLI_OUT,
		   "The service swarmbox is stopped and disabled. %s %s.\n"
		   "The binary, the node's state and its containers stay.\n",
		   in->is_own_file ? "Removed" : "Kept", in->facts.path);
	return 0;
}

const struct command daemon_commands[] = {
	{ .name = "install",
	  .summary = "Install, enable and start the service of systemd, OpenRC or procd",
	  .arguments = "",
	  .options = start_options_install,
	  .size = sizeof(struct start_options),
	  .run = run_daemon_install,
	  .alone = 1 },
	{ .name = "uninstall",
	  .summary = "Stop, disable and remove the swarmbox service; containers keep running",
	  .arguments = "",
	  .options = start_options_uninstall,
	  .size = sizeof(struct start_options),
	  .run = run_daemon_uninstall,
	  .alone = 1 },
	{ .name = NULL },
};
