/* start_options.h - the options of the commands that start a daemon. I/O. */
#ifndef SB_APPLETS_DAEMON_START_OPTIONS_H
#define SB_APPLETS_DAEMON_START_OPTIONS_H
#include "applets/lib/cli/option.h"
#include "applets/daemon/host/config.h"
#include "applets/swarm/swarm/web_settings.h"

struct start_options {
	const char *data_dir, *run_dir, *engine, *host;
	const char *listen_addr, *advertise_addr, *data_path_addr, *token, *availability;
	const char *record;
	const char *tls_files[TLS_FILES];
	struct strings default_addr_pool;
	struct web_settings web;
	struct option_number subnet_size, data_path_port;
	struct option_number cert_expiry, heartbeat, snapshots, snapshot_interval, task_history;
	struct option_number init_system; /* of enum init_system */
	int foreground, force_new_cluster, autolock, core_dumps, safe_mode;
};

/* Sets the folders, the sockets and the files in c; $SWARMBOX_HOST stands in for --host. c borrows
 * from o. ERR_INVALID with msg. */
[[nodiscard]] int start_options_take(const struct start_options *o, struct daemon_config *c,
				     struct errmsg *msg);
/* Returns the options with which a service runs the same daemon as c: the folders, the sockets and
 * the files for TLS, unless they are the defaults. They are words of a shell, with absolute paths,
 * in a. A new node's engine is left out, because the node stores it. */
const char *start_options_text(struct arena *a, const struct daemon_config *c);
/* Parses a text from start_options_text into c, which then borrows from a. Returns ERR_INVALID with
 * msg. */
[[nodiscard]] int start_options_parse(struct arena *a, const char *text, struct daemon_config *c,
				      struct errmsg *msg);

/* The options of `swarmbox daemon install` and `uninstall`. */
extern const struct option start_options_install[], start_options_uninstall[];
#endif
