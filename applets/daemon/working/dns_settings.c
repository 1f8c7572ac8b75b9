/* Implements dns_settings.h. Each file that is read here may be missing, and then adds no
 * settings. */
#include "applets/daemon/working/dns_settings.h"
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "codec/json.h"
#include "applets/daemon/working/resolv_conf.h"
#include "applets/lib/io/helper.h"
#include "applets/lib/io/host_root.h"
#include "io/log.h"
#include "io/sock.h"

static void name_engine_settings(const char *run_dir, char path[HELPER_PATH_MAX])
{
	(void)snprintf(path, HELPER_PATH_MAX, "%s/netmap.json" HELPER_ENGINE_DNS, run_dir);
}

/* The engine's settings other than those for DNS. */
struct engine_habits {
	int limits_logs;
	/* the IP families for which the engine writes no firewall rules
	 * (resolv_conf_engine_spares) */
	unsigned spared;
	bool forwards_ipv6; /* as of resolv_conf_engine_forwards_ipv6 */
};

static void name_spared_file(const char *run_dir, char path[HELPER_PATH_MAX])
{
	(void)snprintf(path, HELPER_PATH_MAX, "%s/engine-spares", run_dir);
}

/* Writes the path of the file that is empty unless the engine forwards IPv6 clients. */
static void name_forwards_file(const char *run_dir, char path[HELPER_PATH_MAX])
{
	(void)snprintf(path, HELPER_PATH_MAX, "%s/engine-forwards-ipv6", run_dir);
}

static void name_bindings_file(const char *run_dir, char path[HELPER_PATH_MAX])
{
	(void)snprintf(path, HELPER_PATH_MAX, "%s/engine-bindings", run_dir);
}

/* Reads a file of the host. In swarmbox's container, an absolute link does not lead to the host's
 * file. The container's own file is then read instead, because the engine has copied resolv.conf
 * there. */
static void read_file_of_host(struct slice name, struct buf *out)
{
	char path[FILE_PATH_MAX];
	const char *root = host_root_path();

	(void)snprintf(path, sizeof(path), "%s%.*s", root, SLICE_ARGS(name));
	if (file_read(path, out->max, out, NULL) < 0 && *root)
		(void)file_read(path + strlen(root), out->max, out, NULL);
}

/* Returns the engine's process id, or 0. With socket activation, systemd owns the socket. */
static uint64_t find_engine_process(const char *engine_path)
{
	int fd = sock_connect_unix(engine_path, NULL);
	struct ucred peer = { 0 };
	socklen_t size = sizeof(peer);
	uint64_t pid = 0;
	struct buf text;

	if (fd >= 0) {
		(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size);
		close(fd);
	}
	if (peer.pid > 1)
		return (uint64_t)peer.pid;
	buf_init(&text, 32);
	read_file_of_host(SLICE("/run/docker.pid"), &text);
	(void)slice_to_u64(slice_trim(buf_slice(&text)), INT32_MAX, &pid);
	buf_done(&text);
	return pid;
}

static void read_podman_line(struct slice line, struct engine_habits *habits)
{
	const struct slice key = slice_trim(slice_cut(&line, '=')), value = slice_trim(line);

	if (slice_is(key, "log_size_max"))
		habits->limits_logs = !slice_has_prefix(value, "-");
	if (!slice_is(key, "firewall_driver"))
		return;
	const bool is_none =
		slice_has_prefix(value, "\"none\"") || slice_has_prefix(value, "'none'");

	habits->spared = is_none ? 1U << IP_V4 | 1U << IP_V6 : 0;
}

/* Reads containers.conf(5) and the files in containers.conf.d; the last value counts. */
static struct engine_habits read_podman_settings(void)
{
	static const char *const patterns[] = { "/usr/share/containers/containers.conf",
						"/etc/containers/containers.conf",
						"/etc/containers/containers.*conf.d/*.conf" };
	char path[FILE_PATH_MAX];
	glob_t files = { 0 };
	struct engine_habits habits = { .forwards_ipv6 = true };
	struct buf text;

	for (size_t i = 0; i < sizeof(patterns) / sizeof(*patterns); i++) {
		(void)snprintf(path, sizeof(path), "%s%s", host_root_path(), patterns[i]);
		/* tidy: listing: the C library expands the pattern */
		(void)glob(path, i ? GLOB_APPEND : 0, NULL, &files);
	}
	for (size_t i = 0; i < files.gl_pathc; i++) {
		buf_init(&text, JSON_TEXT_MAX);
		(void)file_read(files.gl_pathv[i], text.max, &text, NULL);
		for (struct slice rest = buf_slice(&text); rest.len;)
			read_podman_line(slice_cut(&rest, '\n'), &habits);
		buf_wipe(&text);
	}
	globfree(&files);
	return habits;
}

static struct engine_habits read_engine_settings(const char *engine_path, int api_version,
						 struct buf *out, struct buf *bindings)
{
	struct buf arguments, config;
	char path[FILE_PATH_MAX];

	buf_init(&arguments, RESOLV_CONF_MAX);
	buf_init(&config, JSON_TEXT_MAX);
	(void)snprintf(path, sizeof(path), "/proc/%u/cmdline",
		       (unsigned)find_engine_process(engine_path));
	(void)file_read(path, arguments.max, &arguments, NULL);
	read_file_of_host(resolv_conf_engine_path(buf_slice(&arguments)), &config);
	resolv_conf_of_engine(buf_slice(&arguments), buf_slice(&config), out);
	resolv_conf_engine_bindings(buf_slice(&arguments), buf_slice(&config), bindings);
	const struct engine_habits habits = {
		resolv_conf_engine_limits_logs(buf_slice(&arguments), buf_slice(&config)),
		resolv_conf_engine_spares(buf_slice(&arguments), buf_slice(&config)),
		resolv_conf_engine_forwards_ipv6(buf_slice(&arguments), buf_slice(&config),
						 api_version),
	};

	buf_wipe(&arguments); /* both may have a proxy's password */
	buf_wipe(&config);
	return habits;
}

int dns_settings_store(const char *run_dir, const char *engine_path,
		       const struct effect_engine_versions *engine)
{
	struct errmsg msg = { { 0 } };
	char path[HELPER_PATH_MAX];
	struct buf text, bindings;

	buf_init(&text, RESOLV_CONF_MAX);
	buf_init(&bindings, RESOLV_CONF_MAX);
	const struct engine_habits habits =
		engine->is_podman ?
			read_podman_settings() :
			read_engine_settings(engine_path, engine->highest, &text, &bindings);

	name_engine_settings(run_dir, path);
	if (file_write(path, buf_slice(&text), 0644, FILE_VOLATILE, &msg) < 0)
		log_printf(LOG_WARNING, "tasks lack the engine's DNS settings: %s", msg.text);
	buf_reset(&text);
	buf_printf(&text, "%u", habits.spared);
	name_spared_file(run_dir, path);
	if (file_write(path, buf_slice(&text), 0644, FILE_VOLATILE, &msg) < 0)
		log_printf(LOG_WARNING, "published ports may bypass the firewall: %s", msg.text);
	name_forwards_file(run_dir, path);
	buf_reset(&text);
	buf_add_str(&text, habits.forwards_ipv6 ? "1" : "");
	if (file_write(path, buf_slice(&text), 0644, FILE_VOLATILE, &msg) < 0)
		log_printf(LOG_WARNING, "IPv6 clients may take another way: %s", msg.text);
	name_bindings_file(run_dir, path);
	if (file_write(path, buf_slice(&bindings), 0644, FILE_VOLATILE, &msg) < 0)
		log_printf(LOG_WARNING, "projects lack the engine's binding address: %s", msg.text);
	buf_done(&bindings);
	buf_done(&text);
	return habits.limits_logs;
}

struct slice dns_settings_add_bindings(const char *run_dir, struct arena *a, struct slice info)
{
	struct slice members = info;
	char path[HELPER_PATH_MAX];
	struct buf text;

	(void)slice_cut(&members, '{');
	buf_init(&text, RESOLV_CONF_MAX);
	name_bindings_file(run_dir, path);
	if (file_read(path, text.max, &text, NULL) == 0 && text.len)
		info = slice_of(members.len ? arena_printf(a, "{\"Swarmbox\":%s,%.*s",
							   buf_str(&text), SLICE_ARGS(members)) :
					      arena_printf(a, "{\"Swarmbox\":%s}", buf_str(&text)));
	buf_done(&text);
	return info;
}

struct event_firewall dns_settings_firewall(const char *run_dir)
{
	char path[HELPER_PATH_MAX];
	uint64_t families = 0;
	struct buf text;

	buf_init(&text, 16);
	name_spared_file(run_dir, path);
	if (file_read(path, text.max, &text, NULL) == 0)
		(void)slice_to_u64(buf_slice(&text), UINT8_MAX, &families); /* or it stays 0 */
	buf_reset(&text);
	name_forwards_file(run_dir, path);
	const bool forwards_ipv6 = file_read(path, text.max, &text, NULL) == 0 && text.len;

	buf_done(&text);
	return (struct event_firewall){ .is_about_engine = 1,
					.spared = (unsigned)families,
					.forwards_ipv6 = forwards_ipv6 };
}

/* Reads the engine's and the host's DNS settings. Initialises both buffers. */
static void read_resolver_files(const char *run_dir, struct buf *engine, struct buf *host)
{
	char path[HELPER_PATH_MAX];

	buf_init(engine, RESOLV_CONF_MAX);
	buf_init(host, RESOLV_CONF_MAX);
	name_engine_settings(run_dir, path);
	(void)file_read(path, engine->max, engine, NULL);
	read_file_of_host(SLICE("/etc/resolv.conf"), host);
}

void dns_settings_options(const char *run_dir, char options[DNS_SETTINGS_OPTIONS_MAX])
{
	struct buf engine, host, text;

	read_resolver_files(run_dir, &engine, &host);
	buf_init(&text, RESOLV_CONF_MAX);
	resolv_conf_options(buf_slice(&engine), buf_slice(&host), &text);
	(void)snprintf(options, DNS_SETTINGS_OPTIONS_MAX, "%s", buf_str(&text));
	buf_done(&text);
	buf_done(&engine);
	buf_done(&host);
}

void dns_settings_complete(const char *run_dir, struct slice own, struct buf *out)
{
	struct buf engine, host;

	read_resolver_files(run_dir, &engine, &host);
	resolv_conf_merge(own, buf_slice(&engine), buf_slice(&host), out);
	buf_done(&engine);
	buf_done(&host);
}
