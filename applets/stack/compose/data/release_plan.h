/* record.h - the swarm's record of a project (model/project.h), as `up` uses it. Pure.
 *
 * `up` may come from any checkout on any computer, and none of them shows where the data is or
 * what the last release had. So the record decides, and a checkout only brings files:
 *
 *	record.c	reads and writes the record, and tells another application from this one
 *	places.c	chooses the swarm's own folder for a path, or leaves it to binds.c
 *	binds.c		chooses among the folders of checkouts, and keeps services with theirs
 *	sources.c	decides whether a missing source is created, refused or left to its node
 *	moved.c		finds that the user has moved a checkout's folder on its host
 *	files.c		tells a release's files from data, and finds what has changed
 *	delivery.c	brings those files, and a checkout's data, to the own folder
 *	earlier.c	knows what earlier releases have brought, for data that was replaced
 *	neighbours.c	finds the host of a member's data, where its new folders belong
 *	leftovers.c	names the data that the release leaves behind (leftovers.h)
 *	replicas.c	keeps replicas with their named volumes
 *	ownership.c	knows which hosts' volumes the project has had (ownership.h)
 *	homes.c		tells the managers what a member needs of its place (homes.h)
 *
 * Errors are as in private.h. A path of the project is "." or begins with "./".
 *
 * docs/reference/mounts.md has the rules that users can observe.
 */
#ifndef SB_COMPOSE_RECORD_RECORD_H
#define SB_COMPOSE_RECORD_RECORD_H
#include "applets/stack/compose/private.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/tracked.h"

/* An outermost path of the project that is bound, and does not travel as secrets. */
struct place {
	const char *path, *key;
	const char *local; /* in this checkout, absolute */
	/* Its first bind, a writable one if there is any: for messages, and the owner of files. */
	const struct member *member;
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
	const char *node_id; /* of a new one, after delivery_check */
	const char *adopted; /* the path on that node from which it gets its data; may be NULL */
	/* The version of a writable file that tasks have in place of the record's, as after a
	 * rollback; or NULL. */
	const char *other_version;
	int is_new; /* the swarm does not know its volume */
	int is_delivered; /* its node has written the files */
	int is_replaced; /* since the last `up`, as by a restore; also in a checkout */
	int is_outdated; /* after delivery_check: its node has something to write */
	/* Of a writable folder, by its node's last report (model/tracked.h): */
	struct strings tracked; /* the versions that it has */
	int is_off_record; /* these are not the last `up`'s, or a changed file has stayed */
};

struct record {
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
	const char *first_home; /* id of the node that --home chooses (homes.h), or NULL */
	struct checkout checkout; /* what git says of this folder */
	uint32_t file_mode; /* of its first compose file, which shows its umask; or 0 */
	struct list places; /* struct place */
	struct list shipments; /* private to delivery.c */
};

#define RECORD_EACH_PLACE(r, x) \
	for (struct place * (x) = (r)->places.items; \
	     (x) < (struct place *)(r)->places.items + (r)->places.count; (x)++)

/* ---- record.c ---- */

/* Reads the record, and project->volumes. Refuses another application of that name. The caller
 * sets the first four members. */
int record_read(struct record *r, struct errmsg *msg);
/* Refuses to delete these volumes from the checkout of another application of that name. */
int record_check_deletion(struct project *p, const struct strings *volumes, struct errmsg *msg);
/* Returns 1 if the project's last `up` has run on another computer, or the managers do not tell. */
int record_has_other_computer(const struct project *p);
/* Returns 1 if the project of that name has come from another git repository than this checkout. */
int record_has_other_origin(const struct record *r, const char *name);
/* Returns the key for an absolute path; or NULL if that lies outside the project. */
const char *record_key(const struct project *p, const char *path);
/* Returns a key's path of the project, or NULL. */
const char *record_path(const char *key);
/* Returns 1 if a path of the project is that other one, or lies below it. */
int record_is_within(const char *path, const char *outer);
/* Returns 1 if it is within one of these. */
int record_is_within_any(const char *path, const struct strings *outer);
/* Returns the absolute path in this checkout. */
const char *record_local(const struct project *p, const char *path);
/* Returns where the swarm has a path of the project, by the innermost folder around it; or NULL. */
const char *record_locate(const struct record *r, const char *path);
/* Returns 1 if that is this checkout's own path. */
int record_is_live(const struct record *r, const char *path);
/* Notes the folder, tie or version that this command chooses for a key. */
void record_note(struct record *r, const char *key, const char *name);
/* Stores what the command has brought. Unless is_deployed, only the files that it has changed in
 * writable folders. */
int record_save(struct record *r, int is_deployed, struct errmsg *msg);
/* After `down -v` of all services: removes the record, unless it has a folder. */
void record_drop(struct project *p);

/* ---- places.c ---- */

/* Fills r->places, and chooses those for the own folder. */
int places_choose(struct record *r, struct errmsg *msg);
/* Returns the place in which an absolute path of this checkout lies, or NULL. */
struct place *places_find(const struct record *r, const char *local);
/* Points a member's bind to its place in the own folder. */
void places_mount(const struct record *r, const struct place *x, struct member *m,
		  struct mount *bind);
/* Returns `files` of struct stack_deploy. */
const char *places_list_versions(const struct record *r);

/* ---- binds.c; private.h has more ---- */

/* Keeps services with their binds that have not travelled, after delivery_check. Changes nothing
 * outside of r and its project. missing: the folders that the caller must create. */
int binds_prepare(struct record *r, struct strings *missing, struct errmsg *msg);
/* Lets the revision say which files the binds in a checkout have. is_release: a member has changed.
 * What only tasks have written must make no revision. */
void binds_label_checkout(const struct record *r, int is_release);
/* Both return the mount of a member's bind. */
struct mount *binds_mount_of(const struct member *m, const struct stack_bind *b);
struct mount *binds_mount(const struct member *m, uint32_t index);
/* Returns the id of a node that has one of the project's folders, or NULL. */
const char *binds_find_home(const struct project *p);

/* ---- sources.c ---- */

/* Returns the stored service's bind with that source and access, or NULL. */
const struct mount *sources_find_stored(const struct member *m, const struct mount *bind);
/* Returns ERR_NOT_FOUND for a missing source with `create_host_path: false`. */
int sources_refuse(const struct stack_bind *b, const char *source, struct errmsg *msg);
/* Refuses a new bind of a socket that this host lacks, if that is the node; NULL means it, too. */
int sources_check_socket(const struct record *r, const struct member *m, const struct stack_bind *b,
			 const char *node_id, struct errmsg *msg);
/* Returns 1 if one of the system's paths is the project's to create. As a tie (model/kept.h), it
 * then has a home, which knows whether it has had files. *home: id of the node with the project's
 * data, or NULL; it becomes the tie's. */
int sources_needs_tie(const struct record *r, const struct member *m, const struct stack_bind *b,
		      const char **home);
/* Checks a path of which each node has its own. Returns 1 if the caller must create it here, else 0
 * or an error. */
int sources_check_own(const struct record *r, const struct member *m, const struct stack_bind *b,
		      const char *home, struct errmsg *msg);
/* Once the member has its origin: tells that node's engine what to create, and changes the spec if
 * a file has replaced an empty folder. */
void sources_finish(const struct record *r, const struct member *m);
/* Returns 1 if the engine creates that source of a chosen member, should the caller fail to. */
int sources_is_engines(const struct project *p, const char *path);

/* ---- moved.c ---- */

/* Returns 1 if the key's recorded folder is on this host, has left a disk that is still there, and
 * has come to this checkout. May wait for the node's next report. */
int moved_is_here(const struct record *r, const char *key);

/* ---- files.c ---- */

/* What the last release has had in the place of a Git LFS pointer. */
enum pointer_past { POINTER_IS_NEW, POINTER_IS_SAME, POINTER_REPLACES };

/* Judges such a pointer, which `up` would send. is_bound: a bind names the file itself, so tasks
 * read it. Returns 0 after a warning, or ERR_INVALID with msg. */
int files_judge_pointer(struct cli *cli, const char *path, enum pointer_past past, int is_bound,
			struct errmsg *msg);
/* Fills in the files of all places that are used. */
void files_list(struct record *r);
/* Returns those that lie within a path of the project; borrowed. */
struct labels files_within(struct arena *a, const struct labels *files, const char *path);
/* Returns the first file within the path that differs from the last `up`, or NULL. */
const char *files_find_change(const struct record *r, const struct place *x, const char *path);
/* Returns the first file of data that this checkout has in the place, or NULL. since_s: only a
 * file that was written after that Unix time; 0: any. */
const char *files_find_data(const struct record *r, const struct place *x, int64_t since_s);
/* Returns 1 if this checkout has a file within the path that no fresh one would have: neither a
 * release's, nor a compose or env file, nor a single file that is empty. */
int files_has_own_data(const struct record *r, const struct place *x, const char *path);
/* For a file (path -> digest) that has left the release: returns 1 if the checkout keeps it. */
int files_has_become_data(const struct project *p, const struct label *file);
/* Returns 1 if a folder of this host has nothing but what the last `up` brought for that path. */
int files_are_pristine(const struct record *r, const char *folder, const char *path);

/* ---- earlier.c ---- */

/* Returns 1 if the place's data was replaced after the last `up`. */
int earlier_is_replaced(const struct record *r, const struct place *x);
/* Notes in `to` that the place's present data has the release's files. */
void earlier_note_delivery(const struct record *r, const struct place *x,
			   struct project_record *to);
/* Adds the files of `to` that this release changes or removes to its earlier files. */
void earlier_note_files(const struct record *r, const struct place *x, struct project_record *to);
/* Adds path -> digests, with blanks, for the place's files in the last and earlier releases. */
void earlier_list(const struct record *r, const struct place *x, struct map *files);

/* ---- neighbours.c ---- */

/* Returns the swarm's volume with this name, also if it has no home; or NULL. */
const struct json *neighbours_find_volume(const struct project *p, const char *name);
/* Adds the ids of the nodes whose data of that volume counts. v may be NULL. */
void neighbours_add_nodes(struct arena *a, const struct json *v, struct strings *nodes);
/* Adds those for the volumes that each of the member's replicas has of its own. */
void neighbours_add_slots(const struct project *p, const struct member *m, struct strings *nodes);
/* Sets each member's data_node and near_node, after places_choose. */
void neighbours_locate(const struct record *r);
/* After that: returns the id of a node with data of a member that lives at the project's home; else
 * r->first_home. */
const char *neighbours_find_home(const struct record *r);
/* Returns 1 if the node is ready and active. id may be NULL. */
int neighbours_takes_tasks(const struct host *host, const char *id);
/* Returns the name of a node that has a volume; else its id. */
const char *neighbours_host(const struct project *p, const char *node_id);
/* Names the writable files that the chosen members lose, and their data on different hosts. */
void neighbours_warn_of_dropped(const struct record *r);

/* ---- replicas.c ---- */

/* Gives the chosen members TOGETHER_LABEL. tasks: struct task, the project's newest. */
void replicas_gather(const struct record *r, const struct list *tasks);
/* Returns 1 if the container mounts that volume. writes: only a writable mount counts. */
int replicas_mount(const struct container_spec *c, const char *name, int writes);

/* ---- delivery.c ---- */

/* Asks the nodes whether they can take the files, and so gives new places a node. Changes no
 * file. tasks: struct task, the project's newest. */
int delivery_check(struct record *r, const struct list *tasks, struct errmsg *msg);
/* Sends them. For data to adopt, it first stops its services; the deploy starts them again. */
int delivery_run(struct record *r, struct errmsg *msg);
/* After delivery_run or the deploy has failed: starts those services, and gives the writable
 * folders the files of the services as they are now. */
void delivery_give_up(struct record *r);
/* Returns 1 if that would change what running tasks see. */
int delivery_is_visible(const struct record *r);
#endif
