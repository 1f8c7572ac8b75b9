/* Implements start_options.h, and has the tables of commands.h. */
#include "applets/daemon/start_options.h"
#include <stdio.h>
#include <stdlib.h>
#include "applets/lib/cli/service_file.h"
#include "applets/lib/cli/words.h"
#include "applets/daemon/commands.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/host/safe_mode.h"
#include "applets/daemon/processes/program.h"
#include "http/url.h"

#define OPTION(member, name_, kind_, placeholder_, default_, help_) \
	{ .name = (name_), .kind = (kind_), .placeholder = (placeholder_), \
	  .default_text = (default_), .help = (help_), \
	  .offset = offsetof(struct start_options, member) }
#define WHERE \
	OPTION(data_dir, "data-dir", OPTION_STRING, "DIR", DAEMON_DATA_DIR, \
	       "Folder of the node's state"), \
	OPTION(run_dir, "run-dir", OPTION_STRING, "DIR", DAEMON_RUN_DIR, \
	       "Folder of its sockets and other runtime files"), \
	OPTION(engine, "engine", OPTION_STRING, "ADDRESS", NULL, DAEMON_ENGINE_HELP), \
	{ .name = "host", .letter = 'H', .kind = OPTION_STRING, .placeholder = "address", \
	  .help = "Address to serve the API at: unix://PATH or tcp://IP:PORT (default: " \
		  "$SWARMBOX_HOST, or this host's socket)", \
	  .offset = offsetof(struct start_options, host) }, \
	OPTION(tls_files[TLS_FILE_CA], "tlscacert", OPTION_STRING, "FILE", NULL, \
	       "Serve --host tcp://ADDRESS:2376 with TLS, to clients of this authority"), \
	OPTION(tls_files[TLS_FILE_CERT], "tlscert", OPTION_STRING, "FILE", NULL, \
	       "Certificate for that port"), \
	OPTION(tls_files[TLS_FILE_KEY], "tlskey", OPTION_STRING, "FILE", NULL, "Key for that port")

#define ADDRESSES \
	OPTION(advertise_addr, "advertise-addr", OPTION_STRING, "HOST[:PORT]", NULL, \
	       "Address at which other nodes reach this manager"), \
	OPTION(data_path_addr, "data-path-addr", OPTION_STRING, "ADDRESS|INTERFACE", NULL, \
	       "Address for the packets between containers, if it differs"), \
	OPTION(listen_addr, "listen-addr", OPTION_STRING, "HOST[:PORT]", "0.0.0.0:2377", \
	       "Address to listen at for other nodes")
#define AVAILABILITY \
	OPTION(availability, "availability", OPTION_STRING, "active|pause|drain", "active", \
	       "Whether this node may get tasks")
#define FOREGROUND \
	OPTION(foreground, "foreground", OPTION_FLAG, NULL, NULL, "Run in the foreground")

static const struct option init_options[] = {
	ADDRESSES,
	AVAILABILITY,
	OPTION(data_path_port, "data-path-port", OPTION_COUNT, "PORT", "4789",
	       "UDP port for the packets between containers"),
	OPTION(default_addr_pool, "default-addr-pool", OPTION_LIST, "SUBNET", "10.0.0.0/8",
	       "Address pool for the subnets of networks; the default begins at 10.208.0.0"),
	OPTION(subnet_size, "default-addr-pool-mask-length", OPTION_COUNT, "BITS", "24",
	       "Prefix length of these subnets"),
	OPTION(autolock, "autolock", OPTION_FLAG, NULL, NULL,
	       "Managers need an unlock key after a restart"),
	OPTION(cert_expiry, "cert-expiry", OPTION_DURATION, NULL, "2160h",
	       "Lifetime of nodes' certificates"),
	OPTION(heartbeat, "dispatcher-heartbeat", OPTION_DURATION, NULL, "5s",
	       "How often a node reports to the managers"),
	OPTION(snapshots, "max-snapshots", OPTION_COUNT, NULL, NULL,
	       "Number of old snapshots to keep"),
	OPTION(snapshot_interval, "snapshot-interval", OPTION_COUNT, NULL, NULL,
	       "Log entries between two snapshots"),
	OPTION(task_history, "task-history-limit", OPTION_COUNT, NULL, "5",
	       "Number of old tasks to keep for each slot"),
	OPTION(force_new_cluster, "force-new-cluster", OPTION_FLAG, NULL, NULL,
	       "Make this node the swarm's only manager; it keeps everything that its log "
	       "contains"),
	WEB_SETTINGS_OPTIONS(struct start_options),
	FOREGROUND,
	WHERE,
	{ 0 },
};
static const struct option join_options[] = {
	ADDRESSES,
	AVAILABILITY,
	OPTION(token, "token", OPTION_STRING, "TOKEN", NULL,
	       "Join token: see 'swarmbox swarm join-token'"),
	FOREGROUND,
	WHERE,
	{ 0 },
};
static const struct option manager_options[] = {
	OPTION(foreground, "foreground", OPTION_FLAG, NULL, "true",
	       "Run in the foreground; =false: continue in the background once ready"),
	OPTION(safe_mode, "safe-mode", OPTION_FLAG, NULL, NULL,
	       "After crashes: answer the API, but run no control loop (also " SAFE_MODE_VARIABLE
	       "=1)"),
	OPTION(record, "record", OPTION_STRING, "FILE", NULL,
	       "Record what this manager does, for developers; most secrets are masked"),
	OPTION(core_dumps, "core-dumps", OPTION_FLAG, NULL, NULL,
	       "Allow core dumps, which hold this node's keys"),
	WHERE,
	{ 0 },
};

static const char *const init_system_names[INIT_SYSTEMS + 1] = {
	[INIT_SYSTEMD] = "systemd", [INIT_OPENRC] = "openrc", [INIT_PROCD] = "procd",
};
#define INIT_SYSTEM \
	{ .name = "init", .kind = OPTION_CHOICE, .choices = init_system_names, \
	  .placeholder = "systemd|openrc|procd", \
	  .help = "The init system to use (default: the running one)", \
	  .offset = offsetof(struct start_options, init_system) }

const struct option start_options_install[] = { INIT_SYSTEM, WHERE, { 0 } };
const struct option start_options_uninstall[] = { INIT_SYSTEM, { 0 } };

const struct command init_commands[] = {
	{ .name = "", .summary = "Create a swarm with this node as its manager", .arguments = "",
	  .example = "--advertise-addr 192.0.2.11",
	  .options = init_options, .size = sizeof(struct start_options) },
	{ 0 },
};
const struct command join_commands[] = {
	{ .name = "", .summary = "Join a swarm; the token decides whether as worker or manager",
	  .example = "--token SWMTKN-1-... 192.0.2.11",
	  .arguments = "HOST[:PORT]",
	  .options = join_options, .size = sizeof(struct start_options), .args_min = 1,
	  .args_max = 1 },
	{ 0 },
};
const struct command manager_commands[] = {
	{ .name = "", .summary = "Run this host's daemon, in a swarm or not", .arguments = "",
	  .options = manager_options, .size = sizeof(struct start_options) },
	{ 0 },
};

/* The same daemon: the role comes from the node's certificate, and may change. */
const struct command worker_commands[] = {
	{ .name = "", .summary = "Run this node in any role; the same as 'swarmbox manager'",
	  .arguments = "", .options = manager_options, .size = sizeof(struct start_options) },
	{ 0 },
};

/* Returns the path of a unix:// address. */
static int socket_path(const char *text, const char *option, char out[FILE_PATH_MAX],
		       struct errmsg *msg)
{
	struct slice s = slice_of(text);

	if (!slice_has_prefix(s, "unix://") || s.len - 7 >= FILE_PATH_MAX || s.len == 7)
		return errmsg_set(msg, ERR_INVALID, "%s %s: must be unix:///PATH", option, text);
	snprintf(out, FILE_PATH_MAX, "%s", text + 7);
	return 0;
}

/* Sets where to serve the API. A unix:// address replaces the socket in the runtime folder; a
 * tcp:// address is served in addition. Without TLS it must be a loopback address. */
static int take_host(const char *host, struct daemon_config *c, struct errmsg *msg)
{
	struct http_address to;
	struct ip address = IP_LOOPBACK_V4;
	int err;

	if (slice_has_prefix(slice_of(host), "unix://"))
		return socket_path(host, "--host", c->api_path, msg);
	err = http_address_parse(slice_of(host), &to, msg);
	if (err < 0)
		return errmsg_prefix(msg, err, "--host");
	if (!slice_is(to.host, "localhost") && ip_parse(to.host, &address) < 0)
		return errmsg_set(msg, ERR_INVALID, "--host %s: must be an IP address", host);
	if (!ip_is_loopback(address) && !c->tls_files[TLS_FILE_CA])
		return errmsg_set(msg, ERR_INVALID, "--host %s: without --tlscacert it must be "
				  "a loopback address such as tcp://127.0.0.1:2375", host);
	ip_format_port(address, to.port, c->api_tcp);
	return 0;
}

static int copy_path(const char *given, const char *fallback, char out[FILE_PATH_MAX],
		     struct errmsg *msg)
{
	int n = snprintf(out, FILE_PATH_MAX, "%s", given ? given : fallback);

	return n < FILE_PATH_MAX ? 0 : errmsg_set(msg, ERR_INVALID, "path too long");
}

int start_options_take(const struct start_options *o, struct daemon_config *c, struct errmsg *msg)
{
	const char *host = o->host ? o->host : getenv("SWARMBOX_HOST");
	int err = copy_path(o->data_dir, DAEMON_DATA_DIR, c->data_dir, msg);

	for (int i = 0; i < TLS_FILES; i++) {
		c->tls_files[i] = o->tls_files[i];
		if (o->tls_files[i] && (!o->tls_files[(i + 1) % TLS_FILES] ||
					!slice_has_prefix(slice_of(host), "tcp://")))
			return errmsg_set(msg, ERR_INVALID, "TLS needs all of --tlscacert, "
					  "--tlscert, --tlskey and --host tcp://ADDRESS:2376");
	}
	c->core_dumps = o->core_dumps == OPTION_YES;
	if (err == 0)
		err = copy_path(o->record, "", c->record, msg);
	if (err == 0)
		err = copy_path(o->run_dir, DAEMON_RUN_DIR, c->run_dir, msg);
	c->engine_origin = o->engine ? ORIGIN_OPTION : ORIGIN_NONE;
	if (err == 0 && o->engine)
		err = socket_path(o->engine, "--engine", c->engine_path, msg);
	if (err == 0 && snprintf(c->api_path, FILE_PATH_MAX, "%s/docker.sock", c->run_dir) >=
	    FILE_PATH_MAX)
		err = errmsg_set(msg, ERR_INVALID, "path too long");
	return err == 0 && host && *host ? take_host(host, c, msg) : err;
}

/* Returns the text with one more option, whose value is scheme and then path. */
static const char *with_path_option(struct arena *a, const char *text, const char *name,
				    const char *scheme, const char *path)
{
	const char *value = arena_printf(a, "%s%s", scheme, engine_socket_absolute(a, path));

	return arena_printf(a, "%s %s %s", text, name, words_quote(a, value));
}

const char *start_options_text(struct arena *a, const struct daemon_config *c)
{
	const char *text = "";

	if (strcmp(c->data_dir, DAEMON_DATA_DIR) != 0)
		text = with_path_option(a, text, "--data-dir", "", c->data_dir);
	if (strcmp(c->run_dir, DAEMON_RUN_DIR) != 0)
		text = with_path_option(a, text, "--run-dir", "", c->run_dir);
	if (c->engine_origin == ORIGIN_OPTION && !c->request.data)
		text = with_path_option(a, text, "--engine", "unix://", c->engine_path);
	if (c->api_tcp[0])
		text = arena_printf(a, "%s --host 'tcp://%s'", text, c->api_tcp);
	else if (strcmp(c->api_path, arena_printf(a, "%s/docker.sock", c->run_dir)) != 0)
		text = with_path_option(a, text, "--host", "unix://", c->api_path);
	for (int i = 0; i < TLS_FILES && c->tls_files[i]; i++)
		text = with_path_option(a, text, api_tls_options[i], "", c->tls_files[i]);
	return *text ? text + 1 : text;
}

int start_options_parse(struct arena *a, const char *text, struct daemon_config *c,
			struct errmsg *msg)
{
	struct option_result r;
	struct strings words;

	if (words_split(a, slice_of(arena_printf(a, "manager %s", text)), &words, msg) < 0)
		return ERR_INVALID;
	char **argv = arena_array(a, words.count + 1, sizeof(*argv));

	memcpy(argv, words.items, words.count * sizeof(*argv));
	if (option_parse(manager_commands, a, (int)words.count, argv, &r, msg) < 0)
		return ERR_INVALID;
	memset(c, 0, sizeof(*c));
	return start_options_take(r.values, c, msg) < 0 ? ERR_INVALID : 0;
}
