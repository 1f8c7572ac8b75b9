/* release_plan.h - what one `up` does with a project's files and data. Pure.
 *
 * The problem. `up` may come from any checkout on any computer, and no checkout shows where the
 * data is, or which files the last release had. A wrong guess starts a database on an empty folder.
 *
 * The design. The swarm keeps a record of each project (model/project.h). The record decides, and a
 * checkout only brings files. `up` fills in one struct release_plan, in this order:
 *
 *	project_record.h	reads the record; own_checkout.h tells whose checkout this is
 *	projection.h		turns small read-only binds into secrets
 *	release_files.h		tells the release's files from data
 *	own_folder.h		chooses a checkout or the swarm's own folder for each other path
 *	replica_volumes.h	keeps replicas with their named volumes
 *	data_nodes.h		finds the node of each service's data
 *	home_choice.h		asks the managers for the project's home
 *	release_sync.h		asks the nodes whether they can take the release's files
 *	untracked_content.h	asks whether a new bind gets the checkout's untracked content
 *	binds.h			makes each bind persistent, a tie, or a path of each node
 *	home_choice.h		tells the managers what each service needs of its host
 *	volume_owner.h		asks before it takes a volume that the project has never had
 *	left_data.h		names the data that the release leaves behind
 *
 * Nothing has changed until then. release_sync.h now sends the files, the deploy follows, and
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
 * the binds ./conf and ./conf/tls, the root is ./conf. All its binds lie together, either in a
 * checkout or in the own folder. */
struct bind_root {
	/* From release_plan_list_roots: */
	const char *path, *key;
	const char *local; /* in this checkout, absolute */
	/* Its first bind, a writable one if there is any: for messages, and the owner of files. */
	const struct declared_service *service;
	const struct stack_bind *bind;
	struct strings bound; /* the paths of its binds */
	struct strings constraints; /* of their services */
	bool is_written, is_file;
	bool is_used; /* by a chosen service */
	bool needs_checkout; /* a service has it without a volume, so it cannot move */
	/* The version of a writable file that tasks have in place of the record's, as after a
	 * rollback; or NULL. */
	const char *other_version;

	/* From release_files_list: */
	struct labels files; /* path -> digest, of this release */
	struct labels noted; /* the same for the record: without what tasks may have written */
	bool is_unsure; /* `noted` may still have that, or files that the host lacks */
	bool is_confirmed; /* tasks use this checkout, and git vouches for all of `noted` */
	const char *missing; /* a bind whose files this checkout lacks, or NULL */
	const char *why_unlisted; /* `files` is not known, or NULL */
	const char *why_unsent; /* `files` cannot go to a node, or NULL */
	struct strings pointers; /* the paths of `files` that only stand for files in Git LFS */

	/* From own_folder_choose. In a checkout, only is_replaced may be set. */
	const char *source, *volume; /* its path in the own folder, and the volume around that */
	const char *node_id; /* of a new one, only after release_sync_check */
	const char *adopted; /* the path on that node from which it gets its data; may be NULL */
	const char *untracked; /* the first file of data that this checkout has in it, or NULL */
	bool is_new; /* the swarm does not know its volume */
	bool is_replaced; /* its data, since the last `up`, as by a restore */
	/* Of a writable folder, by its node's last report (model/tracked.h): */
	struct strings tracked; /* the versions that it has */
	bool is_off_record; /* these are not the last `up`'s, or a changed file has stayed */

	/* From release_sync.h: */
	bool is_outdated; /* the check has shown that its node has something to write */
	bool is_synced; /* its node has written the files */
	bool is_absent; /* of a root with `untracked`: the check has shown that its node lacks it */

	bool sends_untracked; /* from untracked_content_choose */
};

struct release_plan {
	struct project *project;
	const struct host *host;
	const struct up_options *options;
	bool is_one_off; /* `run`: what the record has stays as it is */
	int has_old_containers; /* other hosts keep some, until this `up` saves the record */
	struct project_record stored; /* without an id if the swarm has none */
	/* As in `stored`, but also what only the services and volumes tell, and without the folders
	 * that the swarm has forgotten. */
	struct labels folders;
	struct strings moved; /* the old paths of folders that have come to this checkout */
	struct strings env_file_names; /* the variables that .env set at the last `up` */
	struct project_record next;
	const char *first_home; /* id of the node that --home chooses (home_choice.h), or NULL */
	/* From home_choice_ask: id of the node on which new folders begin. NULL: the swarm has one
	 * node, or none that takes tasks. */
	const char *home;
	bool is_home_settled; /* the project's services run there */
	struct checkout checkout; /* what git says of this folder */
	struct project_checkout here; /* this folder, as the record lists it */
	bool is_checkout_confirmed; /* the user has just confirmed that it belongs to the project */
	uint32_t file_mode; /* of its first compose file, which shows its umask; or 0 */
	struct list roots; /* struct bind_root */
	struct list syncs; /* private to release_sync.c */
};

#define RELEASE_EACH_ROOT(r, root) \
	for (struct bind_root * (root) = (r)->roots.items; \
	     (root) < (struct bind_root *)(r)->roots.items + (r)->roots.count; (root)++)

/* Fills r->roots with what the services' binds tell. */
void release_plan_list_roots(struct release_plan *r);
/* Returns the root in which an absolute path of this checkout lies, or NULL. */
struct bind_root *release_plan_find_root(const struct release_plan *r, const char *local);
/* Returns where the swarm has a path of the project, by the innermost folder around it; or NULL. */
const char *release_plan_locate(const struct release_plan *r, const char *path);
/* Returns 1 if that is this checkout's own path. */
int release_plan_is_live(const struct release_plan *r, const char *path);
/* Returns true if the command is a `run`, and the project has a folder for that key. Such a command
 * changes neither that folder's files nor what the record says of it. */
bool release_plan_is_frozen(const struct release_plan *r, const char *key);
/* Notes the folder, tie or version that this command chooses for a key. */
void release_plan_note(struct release_plan *r, const char *key, const char *name);
#endif
