/* up_options.h - the options of `up` and `build`, which most of their steps read. Pure.
 *
 * A flag is above 0 if it is set, and below 0 if it is set to false (lib/cli/option.h).
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_UP_OPTIONS_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_UP_OPTIONS_H
#include "applets/lib/cli/option.h"
#include "applets/lib/model/table.h"

struct build_options {
	struct strings args, ssh, allowed;
	int no_cache, pulls, pushes, quiet, with_dependencies, unused;
	int is_whole; /* for `build`: with all platforms, and with attestations */
	const char *progress, *builder, *provenance, *sbom;
};

enum folders_choice { FOLDERS_KEEP, FOLDERS_SWARM, FOLDERS_CHECKOUT };
enum untracked_choice { UNTRACKED_SKIP, UNTRACKED_SEND };

struct up_options {
	int detach, wait, builds, no_build, no_deps, no_start, force_recreate, no_recreate;
	int remove_orphans, renews_volumes, with_logins, quiet_pull, unused;
	int aborts_on_exit, aborts_on_failure, no_prefix, timestamps, attaches_all, recreates_all;
	int agrees, rolls_back, keeps_host_files, replaces_host_files, is_deployed;
	bool keeps_deployed; /* `run` and `scale`: deploy only the services that the swarm lacks */
	const char *exit_code_from, *format, *message, *home;
	struct strings scales, attach, no_attach;
	struct option_number pull, wait_timeout, timeout, folders, untracked;
	struct build_options build;
};
#endif
