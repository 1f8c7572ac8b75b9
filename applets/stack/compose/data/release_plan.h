/* release_plan.h - what one `up` does with a project's files and data. Pure.
 *
 * The problem. `up` may come from any checkout on any computer, and no checkout shows where the
 * data is, or which files the last release had. A wrong guess starts a database on an empty folder.
 *
 * The design. The swarm keeps a record of each project (model/project.h). The record decides, and a
 * checkout only supplies files. The "own folder" is the project's folder under
 * /var/lib/swarmbox-projects. `up` fills in one struct release_plan, in this order:
 *
 *	project_record.h	reads the record; own_checkout.h tells whose checkout this is
 *	projection.h		turns small read-only binds into secrets
 *	release_files.h		tells the release's files from data
 *	own_folder.h		chooses a checkout or the own folder for each other path
 *	replica_volumes.h	keeps replicas with their named volumes
 *	data_nodes.h		finds the node of each service's data
 *	home_choice.h		asks the managers for the project's home
 *	release_sync.h		asks the nodes whether they can take the release's files
 *	untracked_content.h	asks whether a new bind gets the checkout's untracked content
 *	binds.h			makes each bind persistent, a tie, or a path of each node
 *	home_choice.h		tells the managers which settings depend on the host
 *	volume_owner.h		asks before using a volume that the project has never had
 *	left_data.h		warns of data that the release stops using
 *
 * These steps change nothing. Then release_sync.h sends the files, the deploy follows, and
 * project_record.h stores the new record.
 *
 * project/project_paths.h explains paths and keys. docs/reference/mounts.md has the rules that
 * users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_PLAN_H
#define SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_PLAN_H
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/project_paths.h"
#include "applets/stack/compose/project/project_volumes.h"
#include "applets/stack/compose/project/up_options.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/tracked.h"

/* A root is an outermost path of the project that services bind, and that is not projected. With
 * the binds ./conf and ./conf/tls, the root is ./conf. All its binds are stored together, either in
 * a checkout or in the own folder. */
struct bind_root {
	/* From release_plan_list_roots: */
	const char *path, *key;
	const char *local; /* the root's absolute path in this checkout */
	/* The root's first bind, a writable one if there is any, and its service. They are used in
	 * messages, and to choose the owner of files. */
	const struct declared_service *service;
	const struct stack_bind *bind;
	struct strings bound; /* the project paths of all binds inside this root */
	struct strings constraints; /* placement constraints of the services that bind it */
	bool is_written, is_file;
	bool is_used; /* a service that this command deploys binds the root */
	/* a service binds the root without a managed volume, so it must stay in a checkout */
	bool needs_checkout;
	/* The version of a writable file that tasks use instead of the recorded version, for
	 * example after a rollback; or NULL. */
	const char *other_version;

	/* From release_files_list: */
	struct labels files; /* path -> digest, for this release */
	/* `files` as they are recorded: without changes that tasks may have made */
	struct labels noted;
	bool is_unsure; /* `noted` may still include tasks' changes, or files that the host lacks */
	/* tasks use this checkout, and git shows that all of `noted` is unchanged */
	bool is_confirmed;
	const char *missing; /* a bind whose files this checkout lacks, or NULL */
	const char *why_unlisted; /* why `files` could not be listed, or NULL */
	const char *why_unsent; /* why `files` cannot be sent to a node, or NULL */
	struct strings pointers; /* the paths in `files` that are Git LFS pointers */

	/* The next fields are set by own_folder_choose. For a root that stays in a checkout, only
	 * is_replaced may be set. */
	/* the root's path under /var/lib/swarmbox-projects, and the volume that contains that
	 * path */
	const char *source, *volume;
	/* the node that stores the root; for a new root, set only after release_sync_check */
	const char *node_id;
	/* for --folders=swarm: the checkout's path on that node from which the data is copied, or
	 * NULL */
	const char *adopted;
	/* the first file in this checkout's root that is data, and no part of the release; or
	 * NULL */
	const char *untracked;
	bool is_new; /* the swarm does not know the root's volume yet */
	bool is_replaced; /* its data was replaced since the last `up`, for example by a restore */
	/* For a writable folder, the next two fields come from its node's last report
	 * (model/tracked.h): */
	struct strings tracked; /* the versions of the tracked files that the node has */
	/* `tracked` differs from the project's record, or the node has kept a changed file */
	bool is_off_record;

	/* From release_sync.h: */
	/* release_sync_check has shown that the root's node must write some file */
	bool is_outdated;
	bool is_synced; /* its node has written the files */
	/* `untracked` is set, and release_sync_check has shown that the node lacks the root's
	 * path */
	bool is_absent;

	/* the root's untracked content is sent too; set by untracked_content_choose */
	bool sends_untracked;
};

struct release_plan {
	struct project *project;
	const struct host *host;
	const struct up_options *options;
	bool is_one_off; /* the command is `run`, which keeps the record's existing entries */
	/* other hosts keep the project's earlier containers until this `up` saves the record */
	int has_old_containers;
	/* the project's record in the swarm; without an id if the swarm has none */
	struct project_record stored;
	/* Maps the key of each bound path, such as "shop:./data", to its volume's name. It starts
	 * from stored.folders, adds the folders that only the deployed services and the volumes
	 * show, and omits the folders that the swarm has forgotten. */
	struct labels folders;
	struct strings moved; /* former paths of the folders that have moved to this checkout */
	struct strings env_file_names; /* the variables that .env set at the last `up` */
	struct project_record next;
	const char *first_home; /* id of the node that --home chooses (home_choice.h), or NULL */
	/* The id of the node on which new folders are created, from home_choice_ask. NULL if the
	 * swarm has only one node, or no node that accepts tasks. */
	const char *home;
	bool is_home_settled; /* the project's services already run on `home` */
	struct checkout checkout; /* what git says of this folder */
	/* the description of this checkout for the record's list of checkouts */
	struct project_checkout here;
	/* the user has just confirmed that this checkout belongs to the project */
	bool is_checkout_confirmed;
	uint32_t file_mode; /* mode of the first compose file, which reveals the umask; or 0 */
	struct list roots; /* struct bind_root */
	struct list syncs; /* private to release_sync.c */
};

#define RELEASE_EACH_ROOT(r, root) \
	for (struct bind_root * (root) = (r)->roots.items; \
	     (root) < (struct bind_root *)(r)->roots.items + (r)->roots.count; (root)++)

/* Fills r->roots with the outermost paths of the project that the services bind. */
void release_plan_list_roots(struct release_plan *r);
/* Returns the outermost bound path that contains an absolute path of this checkout, or NULL. */
struct bind_root *release_plan_find_root(const struct release_plan *r, const char *local);
/* Returns the host path at which the swarm stores a path of the project, according to the innermost
 * recorded folder around it; or NULL. */
const char *release_plan_locate(const struct release_plan *r, const char *path);
/* Returns true if tasks use this very checkout for that path of the project. */
bool release_plan_is_live(const struct release_plan *r, const char *path);
/* Returns true if the command is a `run`, and the project has a folder for that key. Such a command
 * changes neither that folder's files nor what the record says of it. */
bool release_plan_is_frozen(const struct release_plan *r, const char *key);
/* Notes in the project's next record where this command stores the bound path with this key, such
 * as "shop:./data". `name` is the name of its volume, or the host path of a stored version. */
void release_plan_note(struct release_plan *r, const char *key, const char *name);
#endif
