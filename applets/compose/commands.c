/* The tables of `swarmbox compose`. Options have the names and meanings of Docker's Compose. */
#include "applets/compose/private.h"

#define ROW_OF(type, letter, name, kind, value, member, help) \
	{ name, letter, OPTION_##kind, value, NULL, help, offsetof(struct type, member), NULL }
#define CHOICE_OF(type, name, member, choices, help) \
	{ name, 0, OPTION_CHOICE, NULL, NULL, help, offsetof(struct type, member), choices }
#define FLAG_OF(type, letter, name, member, help) \
	ROW_OF(type, letter, name, FLAG, NULL, member, help)

#define NO_COLOR(type) FLAG_OF(type, 0, "no-color", unused, "No effect: the output has no colours")
#define NO_PREFIX(type) \
	FLAG_OF(type, 0, "no-log-prefix", no_prefix, "Do not begin a line with its task's name")
#define TIMEOUT(type) \
	ROW_OF(type, 't', "timeout", COUNT, "seconds", timeout, \
	       "Ignored with a warning: stop_grace_period applies")
#define BUILDER(type, member) \
	CHOICE_OF(type, "builder", member, builder_names, \
		  "Build with your docker or the manager's engine (auto: docker if it works)")

static const char *const builder_names[] = { "auto", "docker", "manager", NULL };
/* In the order of enum stack_pull. */
static const char *const pull_names[] = { "missing", "always", "never", "build", "policy", NULL };
static const char *const image_names[] = { "local", "all", NULL };
static const char *const format_names[] = { "yaml", "json", NULL };

#define GLOBAL(...) ROW_OF(compose_globals, __VA_ARGS__)

static const struct option global_options[] = {
	GLOBAL('f', "file", LIST, "file", files,
	       "A compose file, or - for standard input; later files win"),
	GLOBAL('p', "project-name", STRING, "name", name, "The name of the project and its stack"),
	GLOBAL(0, "project-directory", STRING, "folder", folder,
	       "The base of relative paths (default: the first file's folder)"),
	GLOBAL(0, "env-file", LIST, "file", env_files, "A file with variables, in place of .env"),
	GLOBAL(0, "profile", LIST, "name", profiles, "Also use the services of this profile"),
	GLOBAL(0, "ansi", STRING, "when", ansi, "No effect: the output has no colours"),
	GLOBAL(0, "dry-run", FLAG, NULL, is_dry, "Refused: 'config --quiet' checks the files"),
	GLOBAL(0, "progress", STRING, "kind", progress, "With quiet, show no progress"),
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

static const struct option up_rows[] = {
	UP(0, "abort-on-container-exit", aborts_on_exit, "Stop all services when a task ends"),
	UP(0, "abort-on-container-failure", aborts_on_failure,
	   "Stop all services when a task fails"),
	ROW_OF(up_options, 0, "attach", LIST, "service", attach, "Show only this service's logs"),
	UP(0, "build", builds, "Build images even if they exist"),
	BUILDER(up_options, build.builder),
	UP('d', "detach", detach, "Return when the containers have started"),
	ROW_OF(up_options, 0, "exit-code-from", STRING, "service", exit_code_from,
	       "Stop all services when this one ends, and exit with its status"),
	UP(0, "force-recreate", force_recreate, "Replace the tasks even if nothing has changed"),
	ROW_OF(up_options, 0, "no-attach", LIST, "service", no_attach,
	       "Do not show this service's logs"),
	UP(0, "no-build", no_build, "Build no image"),
	NO_COLOR(up_options),
	UP(0, "no-deps", no_deps, "Do not start the services that the named ones depend on"),
	NO_PREFIX(up_options),
	UP(0, "no-recreate", no_recreate, "Do not change services that run"),
	UP(0, "no-start", no_start, "Create the services without tasks"),
	CHOICE_OF(up_options, "pull", pull, pull_names, "Use this in place of each pull_policy"),
	UP(0, "quiet-build", build.quiet, "Do not show the output of builds"),
	UP(0, "quiet-pull", quiet_pull, "Do not show the progress of pulls"),
	UP(0, "remove-orphans", remove_orphans, "Remove services that the files no longer have"),
	UP('V', "renew-anon-volumes", renews_volumes, "Give services empty anonymous volumes"),
	ROW_OF(up_options, 0, "scale", LIST, "service=number", scales, "The number of replicas"),
	TIMEOUT(up_options),
	UP(0, "timestamps", timestamps, "Print the time of each line"),
	UP(0, "wait", wait, "Return when the services run and are healthy"),
	ROW_OF(up_options, 0, "wait-timeout", COUNT, "seconds", wait_timeout,
	       "Fail if that takes longer"),
	UP(0, "with-registry-auth", with_logins,
	   "Give the nodes your logins for the images' registries (default: true)"),
	UP('y', "yes", unused, "No effect: the command asks nothing"),
	{ .name = NULL },
};

static const struct option build_rows[] = {
	ROW_OF(build_options, 0, "build-arg", LIST, "name=value", args, "A variable of the build"),
	BUILDER(build_options, builder),
	FLAG_OF(build_options, 0, "no-cache", no_cache, "Do not use the cache"),
	FLAG_OF(build_options, 0, "pull", pulls, "Pull newer versions of the base images"),
	FLAG_OF(build_options, 'q', "quiet", quiet, "Do not show the output"),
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
	{ .name = NULL },
};

static const struct option ps_rows[] = {
	FLAG_OF(ps_options, 'a', "all", all, "Also list tasks that do not run"),
	ROWS_FORMAT,
	ROWS_NO_TRUNC,
	FLAG_OF(ps_options, 'q', "quiet", rows.quiet, "Only print the IDs of the containers"),
	FLAG_OF(ps_options, 0, "services", services, "Only print the names of the services"),
	ROW_OF(ps_options, 0, "status", LIST, "state", states,
	       "List tasks in this state: created, running, restarting or exited"),
	{ .name = NULL },
};

static const struct option logs_rows[] = {
	FLAG_OF(logs_options, 'f', "follow", follow, "Follow the log output"),
	ROW_OF(logs_options, 0, "index", COUNT, NULL, index, "Print only this replica's lines"),
	NO_COLOR(logs_options),
	NO_PREFIX(logs_options),
	ROW_OF(logs_options, 0, "since", STRING, "time", since,
	       "Print lines since a time (2026-01-02T13:23:37Z) or duration (42m)"),
	ROW_OF(logs_options, 'n', "tail", STRING, "number", tail,
	       "Number of lines from the end, for each task"),
	FLAG_OF(logs_options, 't', "timestamps", timestamps, "Print the time of each line"),
	ROW_OF(logs_options, 0, "until", STRING, "time", until, "Print lines before such a time"),
	{ .name = NULL },
};

static const struct option exec_rows[] = {
	FLAG_OF(exec_options, 'd', "detach", detach, "Run the command in the background"),
	ROW_OF(exec_options, 'e', "env", LIST, NULL, env, "An environment variable (NAME=value)"),
	ROW_OF(exec_options, 0, "index", COUNT, NULL, index, "The replica, from 1"),
	FLAG_OF(exec_options, 'i', "interactive", interactive,
		"Pass standard input on (default: true)"),
	FLAG_OF(exec_options, 'T', "no-tty", no_tty, "Do not give the command a terminal"),
	FLAG_OF(exec_options, 0, "no-TTY", no_tty, "The same"),
	FLAG_OF(exec_options, 't', "tty", tty,
		"Give the command a terminal (default: in a terminal)"),
	ROW_OF(exec_options, 'u', "user", STRING, NULL, user,
	       "User name or id, with an optional :group"),
	ROW_OF(exec_options, 'w', "workdir", STRING, NULL, working_dir,
	       "Working directory of the command"),
	{ .name = NULL },
};

static const struct option config_rows[] = {
	CHOICE_OF(config_options, "format", format, format_names, "The form of the output"),
	FLAG_OF(config_options, 0, "images", images, "Print the names of the images"),
	FLAG_OF(config_options, 0, "networks", networks, "Print the names of the networks"),
	FLAG_OF(config_options, 0, "no-interpolate", no_interpolate,
		"Only merge the files; variables stay"),
	ROW_OF(config_options, 'o', "output", STRING, "file", output, "Write to this file"),
	FLAG_OF(config_options, 0, "profiles", profiles, "Print the names of the profiles"),
	FLAG_OF(config_options, 'q', "quiet", quiet, "Only check the files"),
	FLAG_OF(config_options, 0, "services", services, "Print the names of the services"),
	FLAG_OF(config_options, 0, "volumes", volumes, "Print the names of the volumes"),
	{ .name = NULL },
};

#define OF_SERVICES(word, function, text) \
	.name = #word, .summary = (text), .arguments = "[SERVICE...]", .options = word##_rows, \
	.size = sizeof(struct word##_options), .run = (function), .args_max = -1

const struct command compose_commands[] = {
	{ OF_SERVICES(build, build_run, "Build the images of services"), .example = "web" },
	{ OF_SERVICES(config, config_run, "Print what the project's files say together"),
	  .example = "--services" },
	{ OF_SERVICES(down, down_run, "Remove the project's services and networks"),
	  .example = "--remove-orphans" },
	{ .name = "exec",
	  .summary = "Run a command in a service's task, on any node",
	  .example = "db psql -U postgres",
	  .arguments = "SERVICE COMMAND [ARG...]",
	  .options = exec_rows,
	  .size = sizeof(struct exec_options),
	  .run = ps_exec,
	  .args_min = 2,
	  .args_max = -1,
	  .options_first = 1 },
	{ OF_SERVICES(logs, logs_run_compose, "Print the logs of services"), .example = "-f web" },
	{ OF_SERVICES(ps, ps_run, "List the project's tasks"), .example = "web", .shows = 1 },
	{ OF_SERVICES(up, up_run, "Build, create, update and start services"),
	  .example = "-d --build" },
	{ .name = NULL },
};
