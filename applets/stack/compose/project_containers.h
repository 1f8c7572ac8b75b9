/* project_containers.h - the commands that work on a project's containers. Pure.
 *
 * They send Docker's own container requests, which the manager passes to each container's node.
 * Errors are as in project/project.h.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_CONTAINERS_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_CONTAINERS_H
#include "applets/stack/compose/project/project.h"

/* The options of all these commands; each command uses some of them. */
struct containers_options {
	struct rows_options rows;
	struct option_number index;
	struct strings env;
	const char *user, *working_dir, *signal, *protocol, *since, *until, *output, *detach_keys;
	int interactive, tty, no_tty, detach, privileged, no_stdin, passes_signals, no_stream;
	int all, follows_link, keeps_owners, remove_orphans, json;
};

/* ---- project_containers.c ---- */

struct chosen_container {
	const struct service *service;
	const struct task *task;
	const char *name; /* the container's name under Compose */
	const char *path; /* "/containers/ID" */
	int is_one_off;
};

enum containers_kind { WITH_RESTING = 1, WITH_ONE_OFFS = 2, WITH_ORPHANS = 4 };

struct containers {
	struct project project;
	struct chosen_container *items; /* sorted by name, with those of `run` last */
	uint32_t count;
	struct strings given_up_on; /* ids of nodes: see project_containers_report_absent */
	struct errmsg msg;
};

/* Fills *c with the running containers of the services with these keys, or of all services if there
 * are no keys. --index selects one replica. Replacement tasks are never included. `kinds` is a mask
 * of enum containers_kind. */
[[nodiscard]] int project_containers_find(struct cli *cli, const struct strings *keys,
					  unsigned kinds, struct containers *c);
/* Reads the containers of c->project again. A key without a service is no error. */
[[nodiscard]] int project_containers_read(const struct strings *keys, unsigned kinds,
					  struct containers *c);
/* Like project_containers_find, for one service. It fails if there is no container. */
[[nodiscard]] int project_containers_of_service(struct cli *cli, const char *key, unsigned kinds,
						struct containers *c);

/* Prints an error for each node that is not ready and has a container that the managers have given
 * up without replacing it. Such a container is listed only with WITH_RESTING. Returns the exit
 * status. */
[[nodiscard]] int project_containers_report_absent(struct containers *c);

/* Sends GET PATH/suffix for each container in advance (lib/cli/prefetch.h). */
void project_containers_announce(const struct containers *c, const char *suffix);

/* ---- the commands: each returns its exit status ---- */

[[nodiscard]] int compose_exec_run(struct cli *cli);
[[nodiscard]] int compose_exec_attach(struct cli *cli);
[[nodiscard]] int compose_stats_run(struct cli *cli);
[[nodiscard]] int compose_cp_run(struct cli *cli);
[[nodiscard]] int compose_cp_export(struct cli *cli);
[[nodiscard]] int compose_signal_kill(struct cli *cli);
[[nodiscard]] int compose_signal_pause(struct cli *cli);
[[nodiscard]] int compose_signal_unpause(struct cli *cli);
[[nodiscard]] int compose_top_run(struct cli *cli);
[[nodiscard]] int compose_port_run(struct cli *cli);
[[nodiscard]] int compose_images_run(struct cli *cli);
[[nodiscard]] int compose_events_run(struct cli *cli);
#endif
