/* release_plan.h - the swarm's record of a project (model/project.h), as `up` uses it. Pure.
 *
 * `up` may come from any checkout on any computer, and none of them shows where the data is or
 * what the last release had. So the record decides, and a checkout only brings files:
 *
 *	project_record.c	reads and writes the record, and tells another application from this one
 *	own_folder.c	chooses the swarm's own folder for a path, or leaves it to binds.c
 *	binds.c		chooses among the folders of checkouts, and keeps services with theirs
 *	missing_sources.c	decides whether a missing source is created, refused or left to its node
 *	moved_checkout.c		finds that the user has moved a checkout's folder on its host
 *	release_files.c		tells a release's files from data, and finds what has changed
 *	release_sync.c	brings those files, and a checkout's data, to the own folder
 *	past_releases.c	knows what earlier releases have brought, for data that was replaced
 *	data_nodes.c	finds the host of a member's data, where its new folders belong
 *	left_data.c	names the data that the release leaves behind (left_data.h)
 *	replica_volumes.c	keeps replicas with their named volumes
 *	volume_owner.c	knows which hosts' volumes the project has had (volume_owner.h)
 *	home_choice.c		tells the managers what a member needs of its place (home_choice.h)
 *
 * Errors are as in private.h. A path of the project is "." or begins with "./".
 *
 * docs/reference/mounts.md has the rules that users can observe.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_PLAN_H
#define SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_PLAN_H
#include "applets/stack/compose/private.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/tracked.h"

/* An outermost path of the project that is bound, and does not travel as secrets. */
struct bind_root {
	const char *path, *key;
	const char *local; /* in this checkout, absolute */
	/* Its first bind, a writable one if there is any: for messages, and the owner of files. */
	const struct declared_service *member;
	const struct stack_bind *bind;
	struct strings bound; /* the paths of its binds */
	struct strings constraints; /* of their members */
	int is_written, is_file;
	int is_used; /* by a chosen member */
	int is_tied; /* a service has it without a volume, so it cannot leave its checkout */
	struct labels files; /* path -> digest, of this release */
	struct labels noted; /* the same for the record: without what tasks may have written */
	int is_unsure; /* `noted` may still have that, or files that the host lacks */
	int is_confirmed; /* tasks use this checkout, and git vouches for all of `noted` */
	const char *missing; /* a bind whose files this checkout lacks, or NULL */
	const char *why_unlisted; /* `files` is not known, or NULL */
	const char *why_unsent; /* `files` cannot go to a node, or NULL */
	struct strings pointers; /* the paths of `files` that only stand for files in Git LFS */
	/* In the own folder; all NULL if a checkout has it: */
	const char *source, *volume;
	const char *node_id; /* of a new one, after release_sync_check */
	const char *adopted; /* the path on that node from which it gets its data; may be NULL */
	/* The version of a writable file that tasks have in place of the record's, as after a
	 * rollback; or NULL. */
	const char *other_version;
	int is_new; /* the swarm does not know its volume */
	int is_delivered; /* its node has written the files */
	int is_replaced; /* since the last `up`, as by a restore; also in a checkout */
	int is_outdated; /* after release_sync_check: its node has something to write */
	/* Of a writable folder, by its node's last report (model/tracked.h): */
	struct strings tracked; /* the versions that it has */
	int is_off_record; /* these are not the last `up`'s, or a changed file has stayed */
};

struct release_plan {
	struct project *project;
	const struct host *host;
	const struct up_options *options;
	int is_one_off; /* `run`: what the record has stays as it is */
	int has_old_containers; /* other hosts keep some, until this `up` saves the record */
	struct project_record stored; /* without an id if the swarm has none */
	/* As in `stored`, but also what only the services and volumes tell, and without the folders
	 * that the swarm has forgotten. */
	struct labels folders;
	struct strings moved; /* the old paths of folders that have come to this checkout */
	struct project_record next;
	const char *first_home; /* id of the node that --home chooses (home_choice.h), or NULL */
	struct checkout checkout; /* what git says of this folder */
	uint32_t file_mode; /* of its first compose file, which shows its umask; or 0 */
	struct list places; /* struct bind_root */
	struct list shipments; /* private to release_sync.c */
};

#define RELEASE_EACH_ROOT(r, x) \
	for (struct bind_root * (x) = (r)->places.items; \
	     (x) < (struct bind_root *)(r)->places.items + (r)->places.count; (x)++)

/* ---- project_record.c ---- */

/* Reads the record, and project->volumes. Refuses another application of that name. The caller
 * sets the first four members. */
int project_record_read(struct release_plan *r, struct errmsg *msg);
/* Refuses to delete these volumes from the checkout of another application of that name. */
int project_record_check_deletion(struct project *p, const struct strings *volumes,
				  struct errmsg *msg);
/* Returns 1 if the project's last `up` has run on another computer, or the managers do not tell. */
int project_record_has_other_computer(const struct project *p);
/* Returns 1 if the project of that name has come from another git repository than this checkout. */
int project_record_has_other_origin(const struct release_plan *r, const char *name);
/* Returns the key for an absolute path; or NULL if that lies outside the project. */
const char *project_path_key(const struct project *p, const char *path);
/* Returns a key's path of the project, or NULL. */
const char *project_path_of_key(const char *key);
/* Returns 1 if a path of the project is that other one, or lies below it. */
int project_path_is_within(const char *path, const char *outer);
/* Returns 1 if it is within one of these. */
int project_path_is_within_any(const char *path, const struct strings *outer);
/* Returns the absolute path in this checkout. */
const char *project_path_local(const struct project *p, const char *path);
/* Returns where the swarm has a path of the project, by the innermost folder around it; or NULL. */
const char *release_plan_locate(const struct release_plan *r, const char *path);
/* Returns 1 if that is this checkout's own path. */
int release_plan_is_live(const struct release_plan *r, const char *path);
/* Notes the folder, tie or version that this command chooses for a key. */
void release_plan_note(struct release_plan *r, const char *key, const char *name);
/* Stores what the command has brought. Unless is_deployed, only the files that it has changed in
 * writable folders. */
int project_record_save(struct release_plan *r, int is_deployed, struct errmsg *msg);
/* After `down -v` of all services: removes the record, unless it has a folder. */
void project_record_drop(struct project *p);

/* ---- own_folder.c ---- */

/* Fills r->places, and chooses those for the own folder. */
int own_folder_choose(struct release_plan *r, struct errmsg *msg);
/* Returns the place in which an absolute path of this checkout lies, or NULL. */
struct bind_root *release_plan_find_root(const struct release_plan *r, const char *local);
/* Points a member's bind to its place in the own folder. */
void own_folder_mount(const struct release_plan *r, const struct bind_root *x,
		      struct declared_service *m, struct mount *bind);
/* Returns `files` of struct stack_deploy. */
const char *own_folder_list_versions(const struct release_plan *r);

/* ---- binds.c; private.h has more ---- */

/* Keeps services with their binds that have not travelled, after release_sync_check. Changes nothing
 * outside of r and its project. missing: the folders that the caller must create. */
int binds_prepare(struct release_plan *r, struct strings *missing, struct errmsg *msg);
/* Lets the revision say which files the binds in a checkout have. is_release: a member has changed.
 * What only tasks have written must make no revision. */
void binds_label_checkout(const struct release_plan *r, int is_release);
/* Both return the mount of a member's bind. */
struct mount *project_bind_mount(const struct declared_service *m, const struct stack_bind *b);
struct mount *project_bind_at(const struct declared_service *m, uint32_t index);
/* Returns the id of a node that has one of the project's folders, or NULL. */
const char *project_volume_find_node(const struct project *p);

/* ---- missing_sources.c ---- */

/* Returns the stored service's bind with that source and access, or NULL. */
const struct mount *missing_sources_find_stored(const struct declared_service *m,
						const struct mount *bind);
/* Returns ERR_NOT_FOUND for a missing source with `create_host_path: false`. */
int missing_sources_refuse(const struct stack_bind *b, const char *source, struct errmsg *msg);
/* Refuses a new bind of a socket that this host lacks, if that is the node; NULL means it, too. */
int missing_sources_check_socket(const struct release_plan *r, const struct declared_service *m,
				 const struct stack_bind *b, const char *node_id,
				 struct errmsg *msg);
/* Returns 1 if one of the system's paths is the project's to create. As a tie (model/persistent.h), it
 * then has a home, which knows whether it has had files. *home: id of the node with the project's
 * data, or NULL; it becomes the tie's. */
int missing_sources_needs_tie(const struct release_plan *r, const struct declared_service *m,
			      const struct stack_bind *b, const char **home);
/* Checks a path of which each node has its own. Returns 1 if the caller must create it here, else 0
 * or an error. */
int missing_sources_check_own(const struct release_plan *r, const struct declared_service *m,
			      const struct stack_bind *b, const char *home, struct errmsg *msg);
/* Once the member has its origin: tells that node's engine what to create, and changes the spec if
 * a file has replaced an empty folder. */
void missing_sources_finish(const struct release_plan *r, const struct declared_service *m);
/* Returns 1 if the engine creates that source of a chosen member, should the caller fail to. */
int missing_sources_is_engines(const struct project *p, const char *path);

/* ---- moved_checkout.c ---- */

/* Returns 1 if the key's recorded folder is on this host, has left a disk that is still there, and
 * has come to this checkout. May wait for the node's next report. */
int moved_checkout_is_here(const struct release_plan *r, const char *key);

/* ---- release_files.c ---- */

/* What the last release has had in the place of a Git LFS pointer. */
enum pointer_past { POINTER_IS_NEW, POINTER_IS_SAME, POINTER_REPLACES };

/* Judges such a pointer, which `up` would send. is_bound: a bind names the file itself, so tasks
 * read it. Returns 0 after a warning, or ERR_INVALID with msg. */
int release_files_judge_pointer(struct cli *cli, const char *path, enum pointer_past past,
				int is_bound, struct errmsg *msg);
/* Fills in the files of all places that are used. */
void release_files_list(struct release_plan *r);
/* Returns those that lie within a path of the project; borrowed. */
struct labels release_files_within(struct arena *a, const struct labels *files, const char *path);
/* Returns the first file within the path that differs from the last `up`, or NULL. */
const char *release_files_find_change(const struct release_plan *r, const struct bind_root *x,
				      const char *path);
/* Returns the first file of data that this checkout has in the place, or NULL. since_s: only a
 * file that was written after that Unix time; 0: any. */
const char *release_files_find_data(const struct release_plan *r, const struct bind_root *x,
				    int64_t since_s);
/* Returns 1 if this checkout has a file within the path that no fresh one would have: neither a
 * release's, nor a compose or env file, nor a single file that is empty. */
int release_files_has_own_data(const struct release_plan *r, const struct bind_root *x,
			       const char *path);
/* For a file (path -> digest) that has left the release: returns 1 if the checkout keeps it. */
int release_files_has_become_data(const struct project *p, const struct label *file);
/* Returns 1 if a folder of this host has nothing but what the last `up` brought for that path. */
int release_files_are_pristine(const struct release_plan *r, const char *folder, const char *path);

/* ---- past_releases.c ---- */

/* Returns 1 if the place's data was replaced after the last `up`. */
int past_releases_is_replaced(const struct release_plan *r, const struct bind_root *x);
/* Notes in `to` that the place's present data has the release's files. */
void past_releases_note_sync(const struct release_plan *r, const struct bind_root *x,
			     struct project_record *to);
/* Adds the files of `to` that this release changes or removes to its earlier files. */
void past_releases_note_files(const struct release_plan *r, const struct bind_root *x,
			      struct project_record *to);
/* Adds path -> digests, with blanks, for the place's files in the last and earlier releases. */
void past_releases_list(const struct release_plan *r, const struct bind_root *x, struct map *files);

/* ---- data_nodes.c ---- */

/* Returns the swarm's volume with this name, also if it has no home; or NULL. */
const struct json *project_volume_named(const struct project *p, const char *name);
/* Adds the ids of the nodes whose data of that volume counts. v may be NULL. */
void data_nodes_add(struct arena *a, const struct json *v, struct strings *nodes);
/* Adds those for the volumes that each of the member's replicas has of its own. */
void data_nodes_add_slots(const struct project *p, const struct declared_service *m,
			  struct strings *nodes);
/* Sets each member's data_node and near_node, after own_folder_choose. */
void data_nodes_locate(const struct release_plan *r);
/* After that: returns the id of a node with data of a member that lives at the project's home; else
 * r->first_home. */
const char *data_nodes_find_home(const struct release_plan *r);
/* Returns 1 if the node is ready and active. id may be NULL. */
int data_nodes_takes_tasks(const struct host *host, const char *id);
/* Returns the name of a node that has a volume; else its id. */
const char *project_volume_host(const struct project *p, const char *node_id);
/* Names the writable files that the chosen members lose, and their data on different hosts. */
void data_nodes_warn_of_dropped(const struct release_plan *r);

/* ---- replica_volumes.c ---- */

/* Gives the chosen members TOGETHER_LABEL. tasks: struct task, the project's newest. */
void replica_volumes_gather(const struct release_plan *r, const struct list *tasks);
/* Returns 1 if the container mounts that volume. writes: only a writable mount counts. */
int project_mounts_volume(const struct container_spec *c, const char *name, int writes);

/* ---- release_sync.c ---- */

/* Asks the nodes whether they can take the files, and so gives new places a node. Changes no
 * file. tasks: struct task, the project's newest. */
int release_sync_check(struct release_plan *r, const struct list *tasks, struct errmsg *msg);
/* Sends them. For data to adopt, it first stops its services; the deploy starts them again. */
int release_sync_run(struct release_plan *r, struct errmsg *msg);
/* After release_sync_run or the deploy has failed: starts those services, and gives the writable
 * folders the files of the services as they are now. */
void release_sync_give_up(struct release_plan *r);
/* Returns 1 if that would change what running tasks see. */
int release_sync_is_visible(const struct release_plan *r);
#endif
