/* setup.h - the decisions of `swarmbox daemon install` and `uninstall`. Pure.
 *
 * The service's file is the same on all hosts, except for the binary's folder. The daemon's options
 * are stored in SETUP_DEFAULTS, which a package's service also reads. A running daemon keeps its
 * options. A service file that somebody else has written or edited is left unchanged.
 *
 * Without options, the command keeps those of the running daemon, or else those in SETUP_DEFAULTS.
 *
 * docs/reference/install.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_INSTALL_SETUP_H
#define SB_APPLETS_DAEMON_INSTALL_SETUP_H
#include <stdbool.h>
#include "applets/lib/cli/service_file.h"
#include "base/err.h"

#define SETUP_DEFAULTS SERVICE_FILE_DEFAULTS

enum { SETUP_PLACES_MAX = 4 }; /* three folders, and NULL */

/* The list ends with NULL. The commands are words with one blank between them. */
struct setup_system {
	const char *folders[SETUP_PLACES_MAX]; /* for the binary, by preference */
	const char *enable, *disable, *start, *restart, *stop;
	const char *status; /* succeeds while the service runs */
	const char *reload; /* makes the init system read the file again; NULL: not needed */
	const char *log; /* shows why the daemon fails */
};

extern const struct setup_system setup_systems[INIT_SYSTEMS];

/* What the command has found on the host. All options are in the format of start_options_text. */
struct setup_facts {
	enum init_system system;
	const char *given; /* the command's options; NULL: it has none */
	const char *background; /* the options of a background daemon, or NULL if none runs */
	const char *stored; /* the options in SETUP_DEFAULTS, or "" */
	bool is_running; /* the service is running */
	const char *path; /* the path of the service's file, or NULL without such a file */
	const char *file; /* its text, if there is a path */
};

/* Chooses the service's options, which are borrowed from f. Returns ERR_IN_USE if a daemon runs
 * with other options than the given ones. Returns ERR_UNSUPPORTED if the service's file or
 * SETUP_DEFAULTS cannot pass the options, or if that file is too old to take over from the running
 * daemon. Both errors set msg. */
[[nodiscard]] int setup_choose_options(const struct setup_facts *f, const char **options,
				       struct errmsg *msg);
/* Checks that this system's service can use the absolute folders. ERR_UNSUPPORTED with
 * msg. */
[[nodiscard]] int setup_check_folders(enum init_system system, const char *data_dir,
				      const char *run_dir, struct errmsg *msg);

/* Returns the service's file, in a. Its last line has the checksum of the others. */
const char *setup_build_file(struct arena *a, enum init_system system, const char *folder);
/* Returns true if setup_build_file of any version wrote the text, and it was not edited. */
bool setup_is_own_file(struct arena *a, const char *text);

/* Returns the options in a text of SETUP_DEFAULTS, or "", in a. */
const char *setup_parse_defaults(struct arena *a, const char *text);
/* Returns a text of SETUP_DEFAULTS with the options replaced, in a. The other lines stay. */
const char *setup_build_defaults(struct arena *a, const char *text, const char *options);
#endif
