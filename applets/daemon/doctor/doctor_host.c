/* `swarmbox doctor`: checks what a node needs from this host. It needs no daemon, so it also works
 * before `init` and when the daemon cannot start. Implements the command of doctor.h. */
#include "applets/daemon/doctor/doctor.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <unistd.h>
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/host/safe_mode.h"
#include "applets/daemon/host/tunnel_needs.h"
#include "applets/daemon/working/memory_folder.h"
#include "applets/swarm/network/network.h"
#include "docker/docker.h"
#include "applets/lib/engine/project_labels.h"
#include "io/clock.h"
#include "io/file.h"
#include "applets/lib/io/host_root.h"
#include "io/temporary.h"

enum {
	FREE_MB_LEAST = 64,	/* some segments of the log, and a snapshot */
	MEMORY_MB_LEAST = 128,	/* what an engine needs; swarmbox itself needs some MB */
	SYNC_MS_MAX = 100,
	SYNCS = 3,		/* the fastest counts: a busy disk is not a slow disk */
};

struct doctor_options {
	struct rows_options rows;
	const char *data_dir, *run_dir, *engine;
};

static void check_data_disk(const char *folder, int fd, struct buf *found)
{
	uint64_t fastest_ms = UINT64_MAX, free_mb;
	struct statvfs disk;

	if (statvfs(folder, &disk) < 0)
		return;
	free_mb = (uint64_t)disk.f_bfree * disk.f_frsize >> 20;
	if (disk.f_blocks && free_mb < FREE_MB_LEAST)
		buf_printf(found, "full %ju MB left in %s\n", free_mb, folder);
	if (disk.f_flag & ST_NOEXEC)
		buf_printf(found, "noexec %s\n", folder);
	for (int i = 0; i < SYNCS && fastest_ms > SYNC_MS_MAX; i++) {
		uint64_t ms = clock_now_ms();

		if (write(fd, "", 1) < 0 || fsync(fd) < 0)
			return;
		ms = clock_now_ms() - ms;
		fastest_ms = ms < fastest_ms ? ms : fastest_ms;
	}
	if (fastest_ms > SYNC_MS_MAX)
		buf_printf(found, "slow %ju\n", fastest_ms);
}

/* Writes a file in the folder or, if the daemon would create that folder, in the nearest above. */
static void check_folder(struct arena *a, const char *path, int is_data, struct buf *found)
{
	char *folder = arena_printf(a, "%s/%s", *path == '/' ? "" : ".", path), *file;
	struct temporary_hold hold;
	int fd;

	while (access(folder, F_OK) < 0 && strchr(folder + 1, '/'))
		*strrchr(folder, '/') = '\0';
	folder += folder[0] == '/' && folder[1];
	file = arena_printf(a, "%s/doctor-XXXXXX", folder);
	temporary_hold(&hold);
	fd = mkstemp(file);
	if (fd >= 0)
		(void)unlink(file);
	temporary_release(&hold);
	if (fd < 0 || (!is_data && write(fd, "", 1) < 0))
		buf_printf(found, "folder %s: %s\n", path, strerror(errno));
	else if (is_data)
		check_data_disk(folder, fd, found);
	if (fd >= 0)
		close(fd);
}

/* Only for a daemon that runs: it mounts a tmpfs at its start, if it can. */
static void check_tasks_folder(struct arena *a, const char *run_dir, struct buf *found)
{
	const char *folder = arena_printf(a, "%s/tasks", run_dir);

	if (access(folder, F_OK) == 0 && memory_folder_check(folder, NULL) < 0)
		buf_printf(found, "run_on_disk %s\n", folder);
}

static int has_iptables(struct arena *a)
{
	struct slice rest = slice_of(arena_printf(a, "/usr/sbin:/sbin:%s",
						  getenv("PATH") ? getenv("PATH") : ""));

	while (rest.len) {
		struct slice folder = slice_cut(&rest, ':');
		const char *path = arena_printf(a, "%s%.*s/iptables", host_root_path(),
						SLICE_ARGS(folder));

		/* From a container, the host's absolute links lead nowhere. */
		if (in_image() ? lstat(path, &(struct stat){ 0 }) == 0 : access(path, X_OK) == 0)
			return 1;
	}
	return 0;
}

/* doctor_check_kernel names the tunnel's other needs. */
static void check_tunnel_needs(struct buf *found)
{
	const enum tunnel_lack device = tunnel_needs_check_device();

	if (device == TUNNEL_LACKS_DEVICE)
		buf_add_str(found, "tun\n");
	else if (device == TUNNEL_LACKS_ACCESS)
		buf_add_str(found, "tunnel-rights \tit may not open /dev/net/tun\n");
	else if (tunnel_needs_check() == TUNNEL_LACKS_PORT)
		buf_add_str(found, "tunnel \tUDP port 2377 is in use\n");
}

static const char *find_api_path(struct cli *cli)
{
	const struct doctor_options *o = cli->options;
	const char *host = cli->env(cli, "SWARMBOX_HOST");

	if (!o->run_dir && slice_has_prefix(slice_of(host), "unix://"))
		return host + strlen("unix://");
	return arena_printf(cli->arena, "%s/docker.sock", o->run_dir ? o->run_dir : DAEMON_RUN_DIR);
}

/* Returns the address of the running daemon's engine, or of the engine that a daemon would take.
 * NULL with msg: the data folder cannot be read. */
static const char *find_engine_address(struct cli *cli, struct errmsg *msg)
{
	const struct doctor_options *o = cli->options;
	struct daemon_config *c = arena_new(cli->arena, sizeof(*c));
	const char *path;

	snprintf(c->data_dir, FILE_PATH_MAX, "%s", o->data_dir ? o->data_dir : DAEMON_DATA_DIR);
	snprintf(c->api_path, FILE_PATH_MAX, "%s", find_api_path(cli));
	path = engine_socket_of_daemon(c->api_path, cli->arena);
	if (!path && engine_socket_choose(c, msg) < 0)
		return NULL;
	return arena_printf(cli->arena, "unix://%s", path ? path : c->engine_path);
}

/* Only Podman's own route shows its limit, as a Size such as "30MB", "0B" or "-1B". */
static int has_unlimited_log(struct arena *a, const char *path, const char *id)
{
	const char *target = arena_printf(a, "/v4.0.0/libpod/containers/%s/json", id);
	const struct json *log = daemon_client_json(path, a, target);

	if (!log)
		log = daemon_client_json(path, a, strstr(target, "/containers/"));
	log = json_get(json_get(log, "HostConfig"), "LogConfig");
	return strstr(json_text(a, log, "Type"), "-file") && *json_text(a, log, "Size") <= '0' &&
	       !json_get(json_get(log, "Config"), "max-size");
}

static void check_engine_settings(struct arena *a, const char *path, struct slice info,
				  struct buf *found)
{
	const struct json *root = NULL, *all = daemon_client_json(path, a, "/containers/json");

	(void)json_parse(a, info, &root, NULL);	/* or it says nothing */
	if (json_get(root, "MemoryLimit") && !json_is_true(json_get(root, "MemoryLimit")))
		buf_add_str(found, "memory_limit\n");
	if (docker_has_security_option(root, "name=rootless"))
		buf_add_str(found, "rootless\n");
	if (slice_has_prefix(json_string(json_get(root, "DockerRootDir")), "/var/snap/"))
		buf_printf(found, "snap %s\n", json_text(a, root, "DockerRootDir"));
	for (const struct json *c = json_first(all); c; c = json_next(c)) {
		const char *service = json_text(a, json_get(c, "Labels"), LABEL_SERVICE_NAME);
		const char *line = arena_printf(a, "unlimited_log %s\n", docker_escape(a, service));

		if (*service && !strstr(buf_str(found), line) &&
		    has_unlimited_log(a, path, json_text(a, c, "Id")))
			buf_add_str(found, line);
	}
}

/* The open socket is no fault, so it does not change the exit status. Only a manager lists
 * services, and only a manager's socket refuses Docker's Compose. */
static void advise_docker_socket(struct cli *cli, const char *engine_path)
{
	const char *target = arena_printf(
		cli->arena, "/services?filters=%s",
		docker_escape(cli->arena, "{\"label\":[\"" PROJECT_NAME_LABEL "\"]}"));
	struct stat engine, dockers;

	if (in_image() || stat(engine_path, &engine) < 0 ||
	    stat(DAEMON_DOCKER_SOCKET, &dockers) < 0 || engine.st_dev != dockers.st_dev ||
	    engine.st_ino != dockers.st_ino ||
	    !json_first(daemon_client_json(find_api_path(cli), cli->arena, target)))
		return;
	cli_printf(cli, CLI_ERR,
		   "advice: Docker's own Compose reaches the bare engine here, and can stop the "
		   "tasks of the swarm's projects: run 'swarmbox docker-socket on'\n");
}

static int doctor_run(struct cli *cli)
{
	const struct doctor_options *o = cli->options;
	const char *engine;
	struct sysinfo host = { 0 };
	struct errmsg msg = { "" };
	struct slice info;
	uint64_t memory_mb;
	struct buf found;
	int status;

	if (geteuid() != 0)
		return cli_fail(cli, "this needs root, as the daemon does");
	engine = o->engine ? o->engine : find_engine_address(cli, &msg);
	if (!engine)
		return cli_failed(cli, &msg);
	if (!slice_has_prefix(slice_of(engine), "unix://"))
		return cli_usage(cli, "--engine %s: must be unix:///PATH", engine);
	buf_init(&found, DOCTOR_OUTPUT_MAX);
	if (daemon_client_get(engine + strlen("unix://"), cli->arena, "/info", &info, &msg) != 200)
		buf_printf(&found, "socket %s\n", engine);
	else if (engine_socket_is_in_swarm(cli->arena, info))
		buf_add_str(&found, "swarm\n");
	else
		check_engine_settings(cli->arena, engine + strlen("unix://"), info, &found);
	doctor_check_selinux(cli->arena, engine + strlen("unix://"), find_api_path(cli),
			     &found);
	check_folder(cli->arena, o->data_dir ? o->data_dir : DAEMON_DATA_DIR, 1, &found);
	check_folder(cli->arena, o->run_dir ? o->run_dir : DAEMON_RUN_DIR, 0, &found);
	(void)sysinfo(&host);	/* it fails only for a wrong pointer */
	memory_mb = (uint64_t)host.totalram * host.mem_unit >> 20;
	if (memory_mb < MEMORY_MB_LEAST)
		buf_printf(&found, "memory %ju\n", memory_mb);
	if (!has_iptables(cli->arena))
		buf_add_str(&found, "iptables\n");
	check_tunnel_needs(&found);
	doctor_check_kernel(&found);
	safe_mode_check(o->run_dir ? o->run_dir : DAEMON_RUN_DIR, &found);
	if (daemon_client_get(find_api_path(cli), cli->arena, "/v1/problems", &info, &msg) == 200) {
		buf_add_slice(&found, info);
		check_tasks_folder(cli->arena, o->run_dir ? o->run_dir : DAEMON_RUN_DIR, &found);
	}
	in_image_explain(&found);
	status = network_doctor_host(cli, buf_slice(&found));
	advise_docker_socket(cli, engine + strlen("unix://"));
	buf_done(&found);
	return status;
}

#define PLACE(name, member, placeholder, default_text, help) \
	{ name, 0, OPTION_STRING, placeholder, default_text, help, \
	  offsetof(struct doctor_options, member), NULL }

static const struct option host_doctor_options[] = {
	PLACE("data-dir", data_dir, "DIR", DAEMON_DATA_DIR, "Folder of the node's state"),
	PLACE("run-dir", run_dir, "DIR", DAEMON_RUN_DIR,
	      "Folder of its sockets and other runtime files"),
	PLACE("engine", engine, "ADDRESS", NULL, DAEMON_ENGINE_HELP),
	ROWS_FORMAT,
	{ .name = NULL },
};

const struct command doctor_commands[] = {
	{ .name = "", .summary = "Check this host for problems, and show how to fix them (exit "
				 "status 2)",
	  .arguments = "", .options = host_doctor_options, .size = sizeof(struct doctor_options),
	  .run = doctor_run, .alone = 1 },
	{ .name = NULL },
};
