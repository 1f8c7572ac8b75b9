/* containers.h - the commands that work on a project's containers. Pure.
 *
 * They send Docker's own container requests, which the manager passes to each container's node.
 * Errors are as in ../private.h.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_COMPOSE_CONTAINERS_CONTAINERS_H
#define SB_COMPOSE_CONTAINERS_CONTAINERS_H
#include "applets/stack/compose/private.h"

/* Each command has some of these. */
struct containers_options {
	struct rows_options rows;
	struct option_number index;
	struct strings env;
	const char *user, *working_dir, *signal, *protocol, *since, *until, *output, *detach_keys;
	int interactive, tty, no_tty, detach, privileged, no_stdin, passes_signals, no_stream;
	int all, follows_link, keeps_owners, remove_orphans, json;
};

/* ---- containers.c ---- */

struct chosen {
	const struct service *service;
	const struct task *task;
	const char *name; /* Compose's */
	const char *path; /* "/containers/ID" */
	int is_one_off;
};

enum containers_kind { WITH_RESTING = 1, WITH_ONE_OFFS = 2, WITH_ORPHANS = 4 };

struct containers {
	struct project project;
	struct chosen *items; /* by name, those of `run` last */
	uint32_t count;
	struct strings given_up_on; /* ids of nodes: see containers_report_absent */
	struct errmsg msg;
};

/* Gives the running containers of these services, or of all without keys; with --index only that
 * replica's. A successor is never among them. kinds: of enum containers_kind. */
int containers_find(struct cli *cli, const struct strings *keys, unsigned kinds,
		    struct containers *c);
/* Gives them again for the project in c, as they are now. A key without a service is no error. */
int containers_read(const struct strings *keys, unsigned kinds, struct containers *c);
/* As containers_find, for one service. No container is an error. */
int containers_of_service(struct cli *cli, const char *key, unsigned kinds, struct containers *c);

/* Prints an error for each node that is not ready and has a container of these services whose task
 * the managers have given up, while no other container has taken its place. Only WITH_RESTING gives
 * such a container. Returns the exit status. */
int containers_report_absent(struct containers *c);

/* Announces GET PATH/suffix for each container (lib/cli/ahead.h). */
void containers_announce(const struct containers *c, const char *suffix);

/* ---- the commands: each returns its exit status ---- */

int enter_run(struct cli *cli);
int enter_attach(struct cli *cli);
int usage_run(struct cli *cli);
int copy_run(struct cli *cli);
int copy_export(struct cli *cli);
int signals_kill(struct cli *cli);
int signals_pause(struct cli *cli);
int signals_unpause(struct cli *cli);
int facts_top(struct cli *cli);
int facts_port(struct cli *cli);
int facts_images(struct cli *cli);
int journal_run(struct cli *cli);
#endif
