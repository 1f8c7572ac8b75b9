/* The tables of `swarmbox compose`. Options have the names and meanings of Docker's Compose. */
#include "applets/stack/compose/commands.h"
#include "applets/lib/cli/request_printer.h"
#include "applets/stack/compose/archive/compose_archive.h"
#include "applets/stack/compose/compose_move.h"
#include "applets/stack/compose/compose_offsite.h"
#include "applets/stack/compose/destroy/destroy.h"
#include "applets/stack/compose/disk_usage.h"
#include "applets/stack/compose/project/removal_guard.h"
#include "applets/stack/compose/project_containers.h"
#include "applets/stack/compose/rollback_preview.h"
#include "applets/stack/compose/stored/change_preview.h"
#include "applets/stack/compose/run/one_off.h"
#include "applets/stack/deploy/history.h"

#define ROW_OF(type, letter, name, kind, value, member, help) \
	{ name, letter, OPTION_##kind, value, NULL, help, offsetof(struct type, member), NULL }
#define CHOICE_OF(type, name, member, choices, help) \
	{ name, 0, OPTION_CHOICE, NULL, NULL, help, offsetof(struct type, member), choices }
#define HINTED_OF(type, name, member, choices, help) \
	{ name, 0, OPTION_STRING, NULL, NULL, help, offsetof(struct type, member), choices }
#define FLAG_OF(type, letter, name, member, help) \
	ROW_OF(type, letter, name, FLAG, NULL, member, help)

#define NO_COLOR(type) FLAG_OF(type, 0, "no-color", unused, "No effect: the output has no colours")
#define NO_PREFIX(type) \
	FLAG_OF(type, 0, "no-log-prefix", no_prefix, "Do not begin a line with its task's name")
#define TIMEOUT(type) \
	ROW_OF(type, 't', "timeout", COUNT, "seconds", timeout, \
	       "Kill a container this long after its stop signal (default: stop_grace_period)")
#define CONFIRMS_CHECKOUT(type) \
	FLAG_OF(type, 'y', "yes", agrees, \
		"Delete volumes even if this checkout does not belong to the project")
#define BUILDER(type, builder, allowed) \
	ROW_OF(type, 0, "allow", LIST, "entitlement", allowed, \
	       "Grant this to the builds that ask for it, such as security.insecure"), \
		HINTED_OF(type, "builder", builder, builder_names, \
			  "A builder of buildx, or one of these (auto: your docker if it works)")

static const char *const builder_names[] = { "auto", "docker", "manager", NULL };
/* In the order of enum stack_pull. */
static const char *const pull_names[] = { "missing", "always", "never", "build", "policy", NULL };
/* In the order of enum folders_choice. */
static const char *const folders_names[] = { "keep", "swarm", "checkout", NULL };
/* In the order of enum untracked_choice. */
static const char *const untracked_names[] = { "skip", "send", NULL };
static const char *const image_names[] = { "local", "all", NULL };
static const char *const format_names[] = { "yaml", "json", NULL };

#define GLOBAL(...) ROW_OF(compose_globals, __VA_ARGS__)

static const struct option global_options[] = {
	GLOBAL('f', "file", LIST, "file", files,
	       "A compose file, or - for standard input; later files win"),
	GLOBAL('p', "project-name", STRING, "name", name, "The name of the project"),
	GLOBAL(0, "project-directory", STRING, "folder", folder,
	       "The base of relative paths (default: the first file's folder)"),
	GLOBAL(0, "env-file", LIST, "file", env_files, "A file with variables, in place of .env"),
	GLOBAL(0, "profile", LIST, "name", profiles, "Also use the services of this profile"),
	GLOBAL(0, "all-resources", FLAG, NULL, keeps_unused,
	       "Also create the networks that no service uses"),
	GLOBAL(0, "ansi", STRING, "when", ansi, "No effect: the output has no colours"),
	GLOBAL(0, "compatibility", FLAG, NULL, is_compatible,
	       "Name containers as Compose 1 did: shop_web_1"),
	GLOBAL(0, "dry-run", FLAG, NULL, is_dry, "Say what would change, and change nothing"),
	GLOBAL(0, "verbose", FLAG, NULL, is_verbose, "Print each request to the manager"),
	GLOBAL(0, "no-ansi", FLAG, NULL, unused, "No effect: the output has no colours"),
	GLOBAL(0, "parallel", INT, NULL, parallel, "No effect: the nodes set their own pace"),
	GLOBAL(0, "progress", STRING, "kind", progress,
	       "quiet: show no progress; plain: print it "
	       "line by line"),
	{ .name = NULL },
};

const struct command compose_front = {
	.name = "",
	.summary = "Options before the command",
	.arguments = "COMMAND",
	.options = global_options,
	.size = sizeof(struct compose_globals),
	.args_max = -1,
	.options_first = 1,
};

#define UP(...) FLAG_OF(up_options, __VA_ARGS__)

#define PREPARING_ROWS \
	UP(0, "build", builds, "Build images even if they exist"), \
		BUILDER(up_options, build.builder, build.allowed), \
		CHOICE_OF(up_options, "pull", pull, pull_names, \
			  "Use this in place of each pull_policy"), \
		CHOICE_OF(up_options, "untracked", untracked, untracked_names, \
			  "Whether a new bind includes files that git does not track (default: " \
			  "ask)" \
			  "ask)"), \
		UP(0, "quiet-build", build.quiet, "Do not show the output of builds"), \
		UP(0, "quiet-pull", quiet_pull, "Do not show the progress of pulls"), \
		UP(0, "remove-orphans", remove_orphans, \
		   "Remove services that the files no longer have")
#define CREATING_ROWS \
	PREPARING_ROWS, \
		UP(0, "force-recreate", force_recreate, \
		   "Replace the tasks even if nothing has changed"), \
		CHOICE_OF(up_options, "folders", folders, folders_names, \
			  "Where the project's folders are stored from now on (default: keep)"), \
		UP(0, "keep-host-files", keeps_host_files, \
		   "Keep the host's version of a file that the release cannot replace"), \
		UP(0, "replace-host-files", replaces_host_files, \
		   "Replace a file that was changed on the host; the old file is kept beside " \
		   "the bind"), \
		UP(0, "no-build", no_build, "Build no image"), \
		UP(0, "no-recreate", no_recreate, "Do not change services that run"), \
		ROW_OF(up_options, 0, "scale", LIST, "service=number", scales, \
		       "The number of replicas"), \
		UP('y', "yes", agrees, \
		   "Answer yes to all questions, and allow routes to be removed")
#define DEPLOYED(type) \
	FLAG_OF(type, 0, "deployed", is_deployed, \
		"Use the project as it is deployed, and no files (default: outside its checkout)")
#define NO_DEPS UP(0, "no-deps", no_deps, "Do not start the services that the named ones depend on")

#define TAKES_PORTS UP('y', "yes", agrees, "Answer each question with yes")

static const struct option up_rows[] = {
	CREATING_ROWS,
	NO_DEPS,
	UP(0, "abort-on-container-exit", aborts_on_exit, "Stop all services when a task ends"),
	UP(0, "abort-on-container-failure", aborts_on_failure,
	   "Stop all services when a task fails"),
	ROW_OF(up_options, 0, "attach", LIST, "service", attach, "Show only this service's logs"),
	UP(0, "always-recreate-deps", recreates_all, "Replace the tasks of dependencies, too"),
	UP(0, "attach-dependencies", attaches_all, "Also show the logs of dependencies"),
	UP('d', "detach", detach, "Return when the containers have started"),
	ROW_OF(up_options, 0, "exit-code-from", STRING, "service", exit_code_from,
	       "Stop all services when this one ends, and exit with its status"),
	ROW_OF(up_options, 0, "format", STRING, "json", format, HISTORY_FORMAT_HELP),
	ROW_OF(up_options, 0, "home", STRING, "NODE", home,
	       "The host on which a new project starts"),
	ROW_OF(up_options, 0, "no-attach", LIST, "service", no_attach,
	       "Do not show this service's logs"),
	UP(0, "menu", unused, "No effect: there is no menu"),
	ROW_OF(up_options, 0, "message", STRING, "text", message, HISTORY_MESSAGE_HELP),
	NO_COLOR(up_options),
	NO_PREFIX(up_options),
	UP(0, "no-start", no_start, "Create the containers, and do not start them"),
	UP('V', "renew-anon-volumes", renews_volumes, "Give services empty anonymous volumes"),
	UP(0, "rollback-on-failure", rolls_back, HISTORY_UNDO_HELP),
	TIMEOUT(up_options),
	UP(0, "timestamps", timestamps, "Print the time of each line"),
	UP(0, "wait", wait, "Return when the services run and are healthy"),
	ROW_OF(up_options, 0, "wait-timeout", COUNT, "seconds", wait_timeout,
	       "Fail if --wait, or the wait for dependencies, takes longer"),
	UP(0, "with-registry-auth", with_logins,
	   "Give the nodes your logins for the images' registries (default: true)"),
	{ .name = NULL },
};

static const struct option build_rows[] = {
	ROW_OF(build_options, 0, "build-arg", LIST, "name=value", args, "A variable of the build"),
	BUILDER(build_options, builder, allowed),
	FLAG_OF(build_options, 0, "force-rm", unused, "No effect, as in Compose"),
	FLAG_OF(build_options, 0, "parallel", unused, "No effect, as in Compose"),
	ROW_OF(build_options, 0, "progress", STRING, "kind", progress, "No effect: see --quiet"),
	FLAG_OF(build_options, 0, "no-cache", no_cache, "Do not use the cache"),
	ROW_OF(build_options, 0, "provenance", STRING, "value", provenance,
	       "Add an attestation of how the images were built"),
	FLAG_OF(build_options, 0, "pull", pulls, "Pull newer versions of the base images"),
	FLAG_OF(build_options, 0, "push", pushes, "Then push the images to their registries"),
	FLAG_OF(build_options, 'q', "quiet", quiet, "Do not show the output"),
	ROW_OF(build_options, 0, "sbom", STRING, "value", sbom, "Add a software bill of materials"),
	ROW_OF(build_options, 0, "ssh", LIST, "id", ssh, "An SSH agent or key for the build"),
	FLAG_OF(build_options, 0, "with-dependencies", with_dependencies,
		"Also build the services that the named ones depend on"),
	{ .name = NULL },
};

static const struct option down_rows[] = {
	FLAG_OF(down_options, 0, "remove-orphans", remove_orphans,
		"Also remove services that the files no longer have"),
	CHOICE_OF(down_options, "rmi", images, image_names,
		  "Also remove the images from the manager (local: of services without `image`)"),
	TIMEOUT(down_options),
	FLAG_OF(down_options, 'v', "volumes", volumes,
		"Also delete the project's volumes on all hosts, except external ones"),
	CONFIRMS_CHECKOUT(down_options),
	{ .name = NULL },
};

static const struct option ps_rows[] = {
	FLAG_OF(ps_options, 'a', "all", all, "Also list tasks that do not run"),
	ROW_OF(ps_options, 0, "filter", LIST, "status=state", rows.filter, "The same as --status"),
	ROWS_FORMAT,
	ROWS_NO_TRUNC,
	FLAG_OF(ps_options, 0, "orphans", orphans,
		"Also list services that the files do not have (default: true)"),
	FLAG_OF(ps_options, 'q', "quiet", rows.quiet, "Only print the IDs of the containers"),
	FLAG_OF(ps_options, 0, "services", services, "Only print the names of the services"),
	ROW_OF(ps_options, 0, "status", LIST, "state", states,
	       "List tasks in this state: created, running, restarting or exited"),
	{ .name = NULL },
};

static const struct option logs_rows[] = {
	FLAG_OF(logs_options, 'f', "follow", follow, "Follow the log output"),
	CHOICE_OF(logs_options, "format", format, request_printer_formats,
		  REQUEST_PRINTER_FORMAT_HELP),
	ROW_OF(logs_options, 0, "index", COUNT, NULL, index, "Print only this replica's lines"),
	NO_COLOR(logs_options),
	NO_PREFIX(logs_options),
	FLAG_OF(logs_options, 0, "requests", requests, REQUEST_PRINTER_HELP),
	ROW_OF(logs_options, 0, "since", STRING, "time", since,
	       "Print lines since a time (2026-01-02T13:23:37Z) or duration (42m)"),
	ROW_OF(logs_options, 'n', "tail", STRING, "number", tail,
	       "Number of lines from the end, for each present container"),
	FLAG_OF(logs_options, 't', "timestamps", timestamps, "Print the time of each line"),
	ROW_OF(logs_options, 0, "until", STRING, "time", until,
	       "Print lines before a time or "
	       "duration, as for --since"),
	{ .name = NULL },
};

static const struct option exec_rows[] = {
	FLAG_OF(containers_options, 'd', "detach", detach, "Run the command in the background"),
	ROW_OF(containers_options, 'e', "env", LIST, NULL, env,
	       "An environment variable (NAME=value)"),
	ROW_OF(containers_options, 0, "index", COUNT, NULL, index, "The replica, from 1"),
	FLAG_OF(containers_options, 'i', "interactive", interactive,
		"Pass standard input on (default: true)"),
	FLAG_OF(containers_options, 'T', "no-tty", no_tty, "Do not give the command a terminal"),
	FLAG_OF(containers_options, 0, "no-TTY", no_tty, "The same"),
	FLAG_OF(containers_options, 0, "privileged", privileged,
		"Give the command all capabilities"),
	FLAG_OF(containers_options, 't', "tty", tty,
		"Give the command a terminal (default: in a terminal)"),
	ROW_OF(containers_options, 'u', "user", STRING, NULL, user,
	       "User name or id, with an optional :group"),
	ROW_OF(containers_options, 'w', "workdir", STRING, NULL, working_dir,
	       "Working directory of the command"),
	{ .name = NULL },
};

#define ON(...) ROW_OF(containers_options, __VA_ARGS__)

static const struct option attach_rows[] = {
	ON(0, "detach-keys", STRING, "keys", detach_keys,
	   "The keys that detach from a terminal (default: ctrl-p,ctrl-q)"),
	ON(0, "index", COUNT, NULL, index, "The replica, from 1"),
	ON(0, "no-stdin", FLAG, NULL, no_stdin, "Do not pass standard input on"),
	ON(0, "sig-proxy", FLAG, NULL, passes_signals, "Pass signals on (default: true)"),
	{ .name = NULL },
};

static const struct option stats_rows[] = {
	ON('a', "all", FLAG, NULL, all, "Also list containers that do not run"),
	ROWS_FORMAT,
	ON(0, "no-stream", FLAG, NULL, no_stream, "Print the list once"),
	ROWS_NO_TRUNC,
	{ .name = NULL },
};

static const struct option cp_rows[] = {
	ON(0, "all", FLAG, NULL, all, "Also copy to the containers of 'run'"),
	ON('a', "archive", FLAG, NULL, keeps_owners, "Give the files to the container's user"),
	ON('L', "follow-link", FLAG, NULL, follows_link,
	   "If the source is a link, copy its target"),
	ON(0, "index", COUNT, NULL, index, "The replica (default: to all, from the first)"),
	{ .name = NULL },
};

static const struct option events_rows[] = {
	ON(0, "json", FLAG, NULL, json, "Print a JSON object in each line"),
	ON(0, "since", STRING, "time", since,
	   "Begin at a time (2026-01-02T13:23:37Z) or duration (42m)"),
	ON(0, "until", STRING, "time", until, "End at a time or duration, as for --since"),
	{ .name = NULL },
};

static const struct option export_rows[] = {
	ON(0, "index", COUNT, NULL, index, "The replica, from 1"),
	ON('o', "output", STRING, "file", output, "Write to this file"),
	{ .name = NULL },
};

static const struct option images_rows[] = {
	ON(0, "format", STRING, NULL, rows.format,
	   "Output format: table, json (an array), or a Go template"),
	ROWS_QUIET_FLAG,
	{ .name = NULL },
};

static const struct option kill_rows[] = {
	ON(0, "remove-orphans", FLAG, NULL, remove_orphans,
	   "Also kill services that the files no longer have"),
	ON('s', "signal", STRING, "signal", signal, "The signal to send (default: SIGKILL)"),
	{ .name = NULL },
};

static const struct option port_rows[] = {
	ON(0, "index", COUNT, NULL, index, "The replica, from 1"),
	ON(0, "protocol", STRING, NULL, protocol, "tcp or udp (default with a PORT: tcp)"),
	{ .name = NULL },
};

static const struct option config_rows[] = {
	DEPLOYED(config_options),
	FLAG_OF(config_options, 0, "environment", environment,
		"Print the environment for interpolation, with its values"),
	CHOICE_OF(config_options, "format", format, format_names, "The form of the output"),
	ROW_OF(config_options, 0, "hash", STRING, "services", hash,
	       "Print the label config-hash that 'up' would give these services (a,b or *)"),
	FLAG_OF(config_options, 0, "images", images, "Print the names of the images"),
	FLAG_OF(config_options, 0, "models", models, "Print the names of the models"),
	FLAG_OF(config_options, 0, "networks", networks, "Print the names of the networks"),
	FLAG_OF(config_options, 0, "no-consistency", is_unchecked,
		"Do not check the services, or read their env files"),
	FLAG_OF(config_options, 0, "no-env-resolution", is_unchecked, "The same"),
	FLAG_OF(config_options, 0, "no-interpolate", no_interpolate,
		"Only merge the files, and do not replace variables"),
	FLAG_OF(config_options, 0, "no-normalize", no_normalize,
		"Do not rewrite keys in their "
		"long form"),
	FLAG_OF(config_options, 0, "no-path-resolution", keeps_paths,
		"Do not make relative paths "
		"absolute"),
	FLAG_OF(config_options, 0, "normalize", normalizes,
		"Print Compose's long forms (default: under the name docker-compose)"),
	ROW_OF(config_options, 'o', "output", STRING, "file", output, "Write to this file"),
	FLAG_OF(config_options, 0, "profiles", profiles, "Print the names of the profiles"),
	FLAG_OF(config_options, 'q', "quiet", quiet, "Only check the files"),
	FLAG_OF(config_options, 0, "services", services, "Print the names of the services"),
	FLAG_OF(config_options, 0, "variables", variables,
		"Print the variables that the files use"),
	FLAG_OF(config_options, 0, "volumes", volumes, "Print the names of the volumes"),
	{ .name = NULL },
};

static const struct option create_rows[] = { CREATING_ROWS, { .name = NULL } };
static const struct option scale_rows[] = {
	DEPLOYED(up_options), NO_DEPS, TAKES_PORTS, { .name = NULL }
};

#define RUN(...) ROW_OF(one_off_options, __VA_ARGS__)

static const struct option run_rows[] = {
	PREPARING_ROWS,
	NO_DEPS,
	RUN(0, "cap-add", LIST, "name", cap_add, "Add a Linux capability"),
	RUN(0, "cap-drop", LIST, "name", cap_drop, "Drop a Linux capability"),
	DEPLOYED(up_options),
	UP('d', "detach", detach, "Print the container's ID, and return when it has started"),
	RUN(0, "entrypoint", STRING, "command", entrypoint, "Replace the image's entrypoint"),
	RUN('e', "env", LIST, NULL, env, "An environment variable (NAME=value)"),
	RUN(0, "env-from-file", LIST, "file", env_files, "A file with environment variables"),
	RUN('i', "interactive", FLAG, NULL, interactive, "Pass standard input on (default: true)"),
	RUN('l', "label", LIST, "name=value", labels, "A label of the container"),
	RUN(0, "name", STRING, "name", name, "The name of the one-off service"),
	UP(0, "no-recreate", unused, "No effect: 'run' replaces no dependency"),
	RUN('T', "no-tty", FLAG, NULL, no_tty, "Do not give the command a terminal"),
	RUN(0, "no-TTY", FLAG, NULL, no_tty, "The same"),
	RUN('p', "publish", LIST, "port", ports, "Publish a port on the task's node"),
	RUN('q', "quiet", FLAG, NULL, quiet, "Show no progress"),
	RUN(0, "rm", FLAG, NULL, removes, "Remove the container at the end"),
	RUN('P', "service-ports", FLAG, NULL, has_service_ports,
	    "Publish the service's ports on the task's node"),
	RUN('t', "tty", FLAG, NULL, tty, "Give the command a terminal (default: in a terminal)"),
	RUN(0, "use-aliases", FLAG, NULL, uses_aliases, "Answer to the service's names, too"),
	RUN('u', "user", STRING, NULL, user, "User name or id, with an optional :group"),
	RUN('v', "volume", LIST, "source:target", volumes, "Mount a volume or a folder"),
	RUN(0, "volumes", LIST, "source:target", volumes, "The same"),
	RUN('w', "workdir", STRING, NULL, working_dir, "Working directory of the command"),
	TAKES_PORTS,
	{ .name = NULL },
};

#define STATE(...) FLAG_OF(start_stop_options, __VA_ARGS__)

static const struct option stop_rows[] = { TIMEOUT(start_stop_options), { .name = NULL } };

static const struct option start_rows[] = {
	STATE(0, "wait", wait, "Return when the services are healthy"),
	ROW_OF(start_stop_options, 0, "wait-timeout", COUNT, "seconds", wait_timeout,
	       "Fail if --wait takes longer"),
	{ .name = NULL },
};

static const struct option restart_rows[] = {
	STATE(0, "no-deps", no_deps, "Do not restart the services that depend on these"),
	TIMEOUT(start_stop_options),
	{ .name = NULL },
};

static const struct option wait_rows[] = {
	STATE(0, "down-project", downs, "Then remove the whole project"),
	{ .name = NULL },
};

static const struct option rm_rows[] = {
	STATE('f', "force", force, "Do not ask"),
	STATE('s', "stop", stops, "Stop the containers first"),
	STATE('v', "volumes", volumes, "Also delete their anonymous volumes"),
	CONFIRMS_CHECKOUT(start_stop_options),
	{ .name = NULL },
};

#define REGISTRY(...) FLAG_OF(pull_push_options, __VA_ARGS__)
#define REGISTRY_ROWS(failures) \
	REGISTRY(0, failures, forgives, "Only warn of an image that fails"), \
		REGISTRY(0, "include-deps", with_dependencies, \
			 "Also include the images of " \
			 "dependencies"), \
		REGISTRY('q', "quiet", quiet, "Show no progress")

static const char *const policy_names[] = { "missing", "always", NULL };

static const struct option pull_rows[] = {
	REGISTRY_ROWS("ignore-pull-failures"),
	REGISTRY(0, "ignore-buildable", skips_buildable, "Skip the images that can be built"),
	REGISTRY(0, "no-parallel", unused, "No effect: images are pulled one by one"),
	REGISTRY(0, "parallel", unused, "The same"),
	CHOICE_OF(pull_push_options, "policy", policy, policy_names,
		  "Use this in place of each pull_policy"),
	{ .name = NULL },
};

static const struct option push_rows[] = {
	REGISTRY_ROWS("ignore-push-failures"),
	REGISTRY(0, "ignore-missing", skips_missing, "Skip the images that the manager lacks"),
	{ .name = NULL },
};

#define ONLY_NAMES FLAG_OF(ls_options, 'q', "quiet", rows.quiet, "Only print the names")

static const struct option ls_rows[] = {
	FLAG_OF(ls_options, 'a', "all", all, "Also list stopped projects"),
	ROW_OF(ls_options, 0, "filter", LIST, "name=text", rows.filter,
	       "List the projects with this in their name"),
	ROW_OF(ls_options, 0, "format", STRING, NULL, rows.format,
	       "Output format: table, json (an array), or a Go template"),
	ONLY_NAMES,
	{ .name = NULL },
};

static const struct option move_rows[] = {
	FLAG_OF(move_options, 0, "cancel", cancel, "End the move: the project stays where it is"),
	FLAG_OF(move_options, 'd', "detach", detach, "Do not wait until the project has arrived"),
	FLAG_OF(move_options, 'q', "quiet", quiet, "Do not show the progress"),
	{ .name = NULL },
};

#define ARCHIVE(...) ROW_OF(archive_options, __VA_ARGS__)
#define ARCHIVE_ROWS \
	ARCHIVE(0, "exclude", LIST, "part", excluded, \
		"Leave out a volume or folder, such as uploads or ./data"), \
		ARCHIVE('q', "quiet", FLAG, NULL, quiet, "Do not show the progress")

static const struct option save_rows[] = {
	ARCHIVE('o', "output", STRING, "file", file, "Write to a file, not to standard output"),
	ARCHIVE(0, "with-secrets", FLAG, NULL, with_secrets, "Also save the values of secrets"),
	ARCHIVE_ROWS,
	{ .name = NULL },
};

static const struct option load_rows[] = {
	ARCHIVE('i', "input", STRING, "file", file, "Read from a file, not from standard input"),
	ARCHIVE('y', "yes", FLAG, NULL, agrees, "Replace the project's data without asking"),
	ARCHIVE_ROWS,
	{ .name = NULL },
};

#define OFFSITE(...) ROW_OF(compose_offsite_options, __VA_ARGS__)
#define OFFSITE_ROWS \
	OFFSITE('d', "detach", FLAG, NULL, detach, "Do not wait for the end"), \
		OFFSITE('q', "quiet", FLAG, NULL, quiet, "Do not show the progress")

static const struct option backup_rows[] = { OFFSITE_ROWS, { .name = NULL } };

static const struct option restore_rows[] = {
	OFFSITE_ROWS,
	OFFSITE(0, "as", STRING, "project", as, "Restore into this other project"),
	OFFSITE(0, "at", STRING, "time", at,
		"Use the last backup up to then: 2026-01-02T13:23:37Z, or 36h ago"),
	OFFSITE(0, "force", FLAG, NULL, force,
		"Restore even if a service has switched to another volume since the backup"),
	OFFSITE(0, "from", STRING, "volumes|dump|either", from,
		"Restore a database from its volumes or from its dump"),
	OFFSITE(0, "no-services", FLAG, NULL, no_services,
		"Bring back only the data of a removed project"),
	OFFSITE(0, "run", STRING, "number", run,
		"Use the backup with this run number: see "
		"'offsite ls'"),
	OFFSITE(0, "skip-shared", FLAG, NULL, skips_shared,
		"Skip shared volumes, and folders outside the project"),
	OFFSITE('y', "yes", FLAG, NULL, agrees, "Answer each question with yes"),
	{ .name = NULL },
};

static const struct option destroy_rows[] = {
	FLAG_OF(destroy_options, 0, "backups", has_backups, "Also remove the project's backups"),
	ROWS_FORMAT,
	TIMEOUT(destroy_options),
	FLAG_OF(destroy_options, 'y', "yes", agrees, "Do not ask"),
	{ .name = NULL },
};

static const struct option df_rows[] = { ROWS_FORMAT, { .name = NULL } };

static const struct option volumes_rows[] = { ROWS_FORMAT, ONLY_NAMES, { .name = NULL } };

static const struct option version_rows[] = {
	ROW_OF(ls_options, 'f', "format", STRING, NULL, rows.format, "pretty or json"),
	FLAG_OF(ls_options, 0, "short", is_short, "Only print the number"),
	{ .name = NULL },
};

static const struct option rollback_rows[] = {
	HISTORY_ROLLBACK_ROWS,
	ROW_OF(rollback_options, 0, "format", STRING, "json", format, HISTORY_FORMAT_HELP),
	{ .name = NULL },
};

static int print_project_history(struct cli *cli)
{
	struct errmsg msg = { "" };
	struct project p;

	if (project_load(cli, PROJECT_NAME, &(struct strings){ 0 }, &p, &msg) < 0)
		return cli_failed(cli, &msg);
	return history_print(cli, p.name);
}

static int roll_project_back(struct cli *cli)
{
	struct errmsg msg = { "" };
	struct project p;

	if (removal_guard_check(cli, &msg) < 0 ||
	    project_load(cli, PROJECT_NAME, &(struct strings){ 0 }, &p, &msg) < 0)
		return cli_failed(cli, &msg);
	const char *format = ((const struct rollback_options *)cli->options)->format;

	if (change_preview_refuse_format(format, p.is_dry))
		return cli_usage(cli, "%s", change_preview_refuse_format(format, p.is_dry));
	if (p.is_dry)
		return rollback_preview_print(&p, cli->arg_count ? cli->args[0] : NULL);
	return history_roll_back(cli, p.name, cli->arg_count ? cli->args[0] : NULL);
}

#define VERB(word, type, function, text, sample) \
	.name = #word, .summary = (text), .options = word##_rows, \
	.size = sizeof(struct type##_options), .run = (function), .example = (sample)
#define ANY_SERVICES .arguments = "[SERVICE...]", .args_max = -1
#define OF_SERVICES(word, function, text) \
	.name = #word, .summary = (text), .arguments = "[SERVICE...]", .options = word##_rows, \
	.size = sizeof(struct word##_options), .run = (function), .args_max = -1
#define PLAIN(word, function, text) \
	.name = #word, .summary = (text), .size = sizeof(struct containers_options), \
	.run = (function), .example = "web", ANY_SERVICES

const struct command compose_commands[] = {
	{ VERB(attach, containers, compose_exec_attach,
	       "Connect to the input and output of a container", "web"),
	  .arguments = "SERVICE", .args_min = 1, .args_max = 1 },
	{ VERB(backup, compose_offsite, compose_offsite_backup,
	       "Make a backup of this project off site", "--detach"),
	  .arguments = "" },
	{ OF_SERVICES(build, compose_build_run, "Build the images of services"), .example = "web" },
	{ OF_SERVICES(config, compose_config_run,
		      "Print the merged compose files, or what is deployed"),
	  .example = "--services" },
	{ VERB(cp, containers, compose_cp_run, "Copy files to or from a service's containers",
	       "db:/tmp/dump.sql ."),
	  .arguments = "[SERVICE:]SOURCE [SERVICE:]TARGET", .args_min = 2, .args_max = 2 },
	{ VERB(create, up, compose_create_run, "Create containers without starting them", "db"),
	  ANY_SERVICES },
	{ VERB(destroy, destroy, destroy_run,
	       "Remove the project with all its data, images, history and logins", "--dry-run"),
	  .arguments = "" },
	{ VERB(df, rows, disk_usage_run, "Show the project's use of the disks on all hosts",
	       "--format json"),
	  .arguments = "" },
	{ OF_SERVICES(down, compose_down_run, "Remove the project's services and networks"),
	  .example = "--remove-orphans" },
	{ VERB(events, containers, compose_events_run, "Follow the events of the containers",
	       "--json"),
	  ANY_SERVICES },
	{ .name = "exec",
	  .summary = "Run a command in a service's task, on any node",
	  .example = "db psql -U postgres",
	  .arguments = "SERVICE COMMAND [ARG...]",
	  .options = exec_rows,
	  .size = sizeof(struct containers_options),
	  .run = compose_exec_run,
	  .args_min = 2,
	  .args_max = -1,
	  .options_first = 1 },
	{ VERB(export, containers, compose_cp_export, "Write a container's files as a tar archive",
	       "-o web.tar web"),
	  .arguments = "SERVICE", .args_min = 1, .args_max = 1 },
	{ VERB(history, rows, print_project_history, "List the project's revisions", "--no-trunc"),
	  .arguments = "", .shows = 1 },
	{ VERB(images, containers, compose_images_run, "List the images of the containers", "web"),
	  ANY_SERVICES },
	{ VERB(kill, containers, compose_signal_kill, "Send a signal to the containers",
	       "-s HUP web"),
	  ANY_SERVICES },
	{ VERB(load, archive, compose_load_run,
	       "Create a project from an archive, or replace its data", "-i shop.tar"),
	  .arguments = "" },
	{ OF_SERVICES(logs, compose_logs_run, "Print the logs of services"), .example = "-f web" },
	{ VERB(ls, ls, compose_ls_run, "List the projects", "--all"), .arguments = "", .shows = 1 },
	{ VERB(move, move, compose_move_run, "Move the project and its data to another node", "h2"),
	  .arguments = "NODE", .args_max = 1 },
	{ PLAIN(pause, compose_signal_pause, "Freeze the containers") },
	{ VERB(port, containers, compose_port_run, "Print where a service's ports are published",
	       "web 80"),
	  .arguments = "SERVICE [PORT]", .args_min = 1, .args_max = 2 },
	{ OF_SERVICES(ps, compose_ps_run, "List the project's tasks"), .example = "web",
	  .shows = 1 },
	{ VERB(pull, pull_push, compose_pull_run, "Pull the images for the next 'up'", "web"),
	  ANY_SERVICES },
	{ VERB(push, pull_push, compose_push_run, "Push built images to their registries", "web"),
	  ANY_SERVICES },
	{ VERB(restart, start_stop, compose_restart_run, "Restart the same containers", "web"),
	  ANY_SERVICES },
	{ VERB(restore, compose_offsite, compose_offsite_restore,
	       "Restore the project's data from a backup", "--at 36h"),
	  .arguments = "" },
	{ VERB(rm, start_stop, compose_rm_run, "Remove stopped services", "-sf web"),
	  ANY_SERVICES },
	{ .name = "rollback",
	  .summary = "Return the project to its last working revision, or to another",
	  .example = "3",
	  .arguments = "[REVISION]",
	  .options = rollback_rows,
	  .size = sizeof(struct rollback_options),
	  .run = roll_project_back,
	  .args_max = 1 },
	{ VERB(run, one_off, compose_run_one_off,
	       "Run a command once, in a new container of a service", "--rm web ./migrate"),
	  .arguments = "SERVICE [COMMAND] [ARG...]", .args_min = 1, .args_max = -1,
	  .options_first = 1 },
	{ VERB(save, archive, compose_save_run,
	       "Write the project with all its data as a tar archive", "-o shop.tar"),
	  .arguments = "" },
	{ VERB(scale, up, compose_scale_run, "Set the replicas of services", "web=3"),
	  .arguments = "SERVICE=NUMBER...", .args_min = 1, .args_max = -1 },
	{ VERB(start, start_stop, compose_start_run, "Start stopped containers", "web"),
	  ANY_SERVICES },
	{ VERB(stats, containers, compose_stats_run, "Show the resources that the containers use",
	       "--no-stream"),
	  ANY_SERVICES },
	{ VERB(stop, start_stop, compose_stop_run, "Stop containers, and keep them", "-t 30 web"),
	  ANY_SERVICES },
	{ PLAIN(top, compose_top_run, "List the processes of the containers") },
	{ PLAIN(unpause, compose_signal_unpause, "Let frozen containers continue") },
	{ OF_SERVICES(up, compose_up_run, "Build, create, update and start services"),
	  .example = "-d --build" },
	{ VERB(version, ls, compose_version_run,
	       "Print the Compose version that swarmbox is "
	       "compatible with",
	       "--short"),
	  .arguments = "", .alone = 1 },
	{ VERB(volumes, ls, compose_volumes_run, "List the project's volumes", "db"),
	  ANY_SERVICES },
	{ VERB(wait, start_stop, compose_wait_run,
	       "Wait until services end, and exit with their status", "tests"),
	  .arguments = "SERVICE...", .args_min = 1, .args_max = -1 },
	{ .name = NULL },
};
