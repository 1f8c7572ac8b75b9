/* steps.h - the steps of `up`. Pure. Results and errors are as in private.h.
 *
 * The owners and modes of deployed files follow only the checkout on a manager that last changed
 * the service, or `--force-recreate`. The first replica prefers the manager that has the originals
 * of its read-only binds, because tasks there mount these.
 *
 * docs/reference/mounts.md has the rules for files, and projects.md those for host names.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_STEPS_H
#define SB_APPLETS_STACK_COMPOSE_UP_STEPS_H
#include "applets/stack/compose/private.h"

enum {
	/* What travels is kept in the memory of every manager, and each file is a mount. */
	BINDS_FILES_MAX = 256,
	BINDS_BYTES_MAX = 4 << 20,
};
/* Turns read-only binds into secrets. The members' lists of binds keep the others. */
void projection_prepare(struct project *p, const struct host *host);
/* Afterwards: refuses, or warns of, a chosen member's file that only stands for one in Git LFS. */
int projection_check(const struct project *p, int is_one_off, struct errmsg *msg);
/* Says which of the chosen members' binds are copies. */
void projection_tell(const struct project *p, const struct host *host);
/* After the deploy and project_read_swarm: warns of each member whose containers have stayed with
 * a copy, although new ones would get the original. */
void projection_warn_of_kept_copies(const struct project *p);

/* Comes last before the members get their hashes. Keeps the deployed owners and modes of the chosen
 * members' files against another checkout. With a one_off, which may be NULL, the running members
 * also keep their files' content. tasks: the newest ones. */
void file_versions_prepare(struct project *p, const struct host *host, const struct up_options *o,
			   const struct declared_service *one_off, const struct list *tasks);
/* After file_versions_prepare. ERR_IN_USE: the deploy would replace the tasks of a service whose volume
 * is undecided, so that their successors would wait. */
int file_versions_check_volumes(const struct project *p, struct errmsg *msg);
/* Returns the value of PROJECT_HASH_LABEL for these settings. */
const char *file_versions_hash(struct arena *a, const struct table *table, const void *object);
/* Returns the one of a container's secrets or configs that has this path, or NULL. */
const struct payload_reference *file_versions_find_file(const struct list *references,
							const char *path);

/* Gives the containers that Docker's Compose has for the project on the manager. ERR_IN_USE: one of
 * them runs, or another container is in one of its networks. ERR_LIMIT: the swarm has no room for
 * their reservations. networks: gets Compose's networks that the swarm's must replace. */
int takeover_find(struct project *p, const struct host *host, const struct json **containers,
		  struct labels *networks, struct errmsg *msg);
/* Announces the reads of takeover_find (lib/cli/prefetch.h). */
void takeover_announce(const struct project *p);
/* Asks whether the managers would accept the deploy. */
int takeover_rehearse(struct project *p, int prunes, struct errmsg *msg);
/* Remove what Docker's Compose has left: before the deploy its networks, whose names the swarm
 * needs, and after it the chosen members' containers. No volume is removed, and a container's own
 * files stay in an image. */
int takeover_remove_networks(struct project *p, const struct labels *networks, struct errmsg *msg);
void takeover_remove_containers(struct project *p, const struct json *containers);

struct release_plan;
/* Names the folders to which Compose's containers have written, and in whose place new services
 * would get other folders. Returns that step for cli_require_consent, or NULL. */
const char *takeover_warn_of_left_folders(const struct release_plan *r,
					  const struct json *containers);
/* Returns ERR_IN_USE if the project still runs under a former name, on data that a chosen member
 * would write to. created: the folders that this `up` makes. */
int renamed_project_check(const struct release_plan *r, const struct strings *created,
			  struct errmsg *msg);

/* Lets the chosen members with data keep the host names that the engine gave to Compose's
 * containers, or to tasks that did not restart in place. */
int hostnames_inherit(struct project *p, const struct json *containers, struct errmsg *msg);

/* Sets p->replaced to what network_changes_apply will remove, for takeover_rehearse. ERR_NOT_FOUND: no
 * node has a new parent interface. */
int network_changes_prepare(struct project *p, const struct strings *changed, struct errmsg *msg);
/* Refuses if one of these networks would stay, and lacks a restriction of the files. replaces: the
 * command replaces networks at all. 0, or an error with msg. */
int network_changes_check(struct project *p, const struct strings *changed, int replaces,
			  struct errmsg *msg);
/* ERR_LIMIT: one of the files' networks surely has too few addresses for the members. */
int network_changes_check_room(const struct project *p, const struct host *host,
			       const struct strings *changed, struct errmsg *msg);
/* Removes these networks with their services, for the deploy to create again; but none with a
 * service that is not chosen. Prints its errors, and returns an exit status. */
int network_changes_apply(struct project *p, const struct strings *changed);
/* Before the deploy: warns of each chosen member that leaves all networks in which a service finds
 * it now, although the two will have another network in common. */
void network_changes_warn_of_partings(const struct project *p);
/* Before the deploy: returns 1 if a program of the host has a port that is new to the project. */
int host_ports_has_busy(const struct project *p, const struct host *host);
/* After it: fails if the host does not serve a chosen member's port. Returns an exit status. */
int host_ports_check(const struct project *p, const struct host *host, int was_busy);
/* Announces its first read (lib/cli/prefetch.h). */
void host_ports_announce(const struct project *p);
#endif
