/* commands.h - the options and functions of Compose's commands. Pure.
 *
 * A function compose_NAME_run is the command NAME, and returns its exit status. Those that work on
 * containers are in project_containers.h. docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_COMMANDS_H
#define SB_APPLETS_STACK_COMPOSE_COMMANDS_H
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/up_options.h"

/* ---- compose_start_stop.c; `create` and `scale` are kinds of `up` ---- */

struct start_stop_options {
	int no_deps, wait, downs, force, stops, volumes, agrees;
	struct option_number timeout, wait_timeout;
};

[[nodiscard]] int compose_up_run(struct cli *cli);
[[nodiscard]] int compose_stop_run(struct cli *cli);
[[nodiscard]] int compose_start_run(struct cli *cli);
[[nodiscard]] int compose_restart_run(struct cli *cli);
[[nodiscard]] int compose_wait_run(struct cli *cli);
[[nodiscard]] int compose_rm_run(struct cli *cli);
/* The options of these two are struct up_options. */
[[nodiscard]] int compose_create_run(struct cli *cli);
[[nodiscard]] int compose_scale_run(struct cli *cli);

/* ---- compose_build_pull_push.c ---- */

struct pull_push_options {
	int quiet, with_dependencies, forgives, skips_buildable, skips_missing, unused;
	struct option_number policy; /* enum stack_pull */
};

[[nodiscard]] int compose_pull_run(struct cli *cli);
[[nodiscard]] int compose_push_run(struct cli *cli);
[[nodiscard]] int compose_build_run(struct cli *cli); /* with struct build_options */

/* ---- compose_ls.c ---- */

struct ls_options {
	struct rows_options rows;
	int all, is_short;
};

[[nodiscard]] int compose_ls_run(struct cli *cli);
[[nodiscard]] int compose_volumes_run(struct cli *cli);
[[nodiscard]] int compose_version_run(struct cli *cli);
/* Prints a list. With as_array, JSON is printed as one array instead of one object per line. */
[[nodiscard]] int compose_ls_print(struct cli *cli, const struct rows *rows, enum rows_form form,
				   int as_array);

/* ---- compose_logs.c ---- */

struct logs_options {
	int follow, timestamps, no_prefix, unused, requests;
	const char *since, *until, *tail;
	struct option_number index, format;
};

struct logs_watch {
	int (*is_over)(void *context); /* called several times a second */
	void *context;
};

/* Prints the logs of services (const struct service *). watch may be NULL. */
[[nodiscard]] int compose_logs_print(struct project *p, const struct list *services,
				     const struct logs_options *o, const struct logs_watch *watch,
				     struct errmsg *msg);

/* ---- the commands: each returns its exit status ---- */

enum removed_images { IMAGES_LOCAL, IMAGES_ALL };

struct down_options {
	int is_interim; /* a deploy follows, so `down` adds no revision to the project's history */
	int volumes, remove_orphans, agrees;
	struct option_number timeout, images;
	/* secrets and configs to keep, as `payloads` of struct stack; or NULL */
	const struct list *kept_payloads;
};

struct ps_options {
	struct rows_options rows;
	int all, services, orphans;
	struct strings states;
};

struct config_options {
	int quiet, services, volumes, networks, images, profiles, models, variables, environment;
	int no_interpolate, is_unchecked, normalizes, no_normalize, keeps_paths, is_deployed;
	const char *output, *hash;
	struct option_number format;
};

[[nodiscard]] int compose_down_run(struct cli *cli);
[[nodiscard]] int compose_ps_run(struct cli *cli);
[[nodiscard]] int compose_logs_run(struct cli *cli);
[[nodiscard]] int compose_config_run(struct cli *cli);

/* ---- compose_down.c ---- */

/* Runs `down` for a project, after project_read_swarm. Returns the exit status. */
[[nodiscard]] int compose_down_project(struct project *p, const struct strings *keys,
				       const struct down_options *o);
/* Removes only these services (const struct service *), dependents first. With o->volumes, it also
 * deletes their anonymous volumes. Returns the exit status. */
[[nodiscard]] int compose_down_services(struct project *p, const struct list *services,
					const struct down_options *o);
struct volume_owner;
struct volume_change_options;
/* Checks that the command may delete the project's volumes, asks if necessary, and fills in *owner.
 * Call it before the command's first change. */
[[nodiscard]] int compose_down_prepare_deletion(struct project *p, const struct down_options *o,
						struct volume_owner *owner, struct errmsg *msg);
/* Runs `volume rm`, and returns its exit status. */
[[nodiscard]] int compose_down_remove_volume(const struct project *p, const char *name,
					     const struct volume_change_options *options);
enum own_volumes { VOLUMES_NAMED = 1, VOLUMES_ANONYMOUS = 2 };
/* Adds to *names the volumes that the project has created for these services. `kinds` is a mask of
 * enum own_volumes. */
void compose_down_add_volumes(const struct project *p, const struct list *services, unsigned kinds,
			      struct strings *names);
#endif
