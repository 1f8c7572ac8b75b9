/* tracked.h - keeps the tracked files of a writable folder at the wanted release. Pure.
 *
 * A writable folder contains a release's files, and tasks write their data beside them. A rollback
 * must bring the old files back without touching the data, and no client is there to send those
 * files.
 *
 * So, as git does, the folder's node keeps an object store outside the folder: a copy of each file,
 * a list of paths and digests for each release, and an index that names the present list. A version
 * is a hash of one bind's files in a release. A file sync is the job in which `up` writes a
 * release. The managers only name the versions that the last `up` or rollback has chosen. The node
 * changes the folder from the present list to the wanted one. It touches a path only if its content
 * still matches the present list (choose_file_step).
 *
 * A job may be interrupted at any step. It first stores its target list, so that the next job can
 * distinguish its half-done work from a task's writes.
 *
 * A copy or a move includes the object store. A backup or an export does not, and an import leaves
 * it in place. docs/reference/mounts.md has the rules that users can observe.
 */
#ifndef SB_MODEL_TRACKED_H
#define SB_MODEL_TRACKED_H
#include "base/map.h"
#include "applets/lib/model/release.h"

enum { TRACKED_LEFT_MAX = 20 /* the most paths in tracked_state.left */ };

/* The name under which a copy of a folder includes the folder's object store, at its top level. */
#define TRACKED_IN_COPY ".swarmbox-tracked"
/* The object store's index file. A folder without it is not an object store. */
#define TRACKED_INDEX "swarmbox-index"

/* What a job is told about a writable folder. A version identifies a bind's files in one release,
 * and is written "./BIND=VERSION". */
struct tracked_folder {
	const char *volume;
	/* The wanted versions. From the managers they are sorted; an inner bind takes precedence,
	 * and then the last synced version. From `up` they are those of the new release. */
	struct strings versions;
	/* The log index at which an `up` of an older client chose the versions; else 0. Such a
	 * client does not tell the node that a file has become data. */
	uint64_t unsure_at;
	/* from `up`: "./path" -> digest, for the last and the new release */
	struct labels last, next;
};

/* The object store's index. A list holds the paths and digests of one release's files, and is
 * stored in a file that is named after its content. */
struct tracked_state {
	struct strings lists; /* names of the lists, the last synced one first */
	const char *synced, *present; /* the lists of the last `up`, and of the folder */
	const char *pending; /* the target list of an unfinished job, or NULL */
	/* an import has replaced the folder since `present`, so it may match any list */
	int is_replaced;
	/* after an import (is_replaced), `left` already lists the files that differ from the
	 * release */
	int is_compared;
	uint64_t unsure_at; /* tracked_folder.unsure_at at the last file sync */
	/* keys: the paths that have held tasks' data, which only `up` may remove */
	struct labels data;
	struct strings versions; /* the versions of the list `present` */
	/* paths that still differ from the list after the last change or import */
	struct strings left;
};

extern const struct table tracked_folder_table;
struct tracked;

/* The files of a folder and of its object store. A path begins with "./". An error ends the job. */
struct tracked_disk {
	/* Returns a file of the object store; empty if it is missing. */
	struct slice (*read)(const struct tracked *t, const char *name);
	/* Replaces a file of the object store atomically, after all earlier changes are durable. */
	void (*write)(const struct tracked *t, const char *name, struct slice text);
	/* Removes the object store's files whose names are not keys of the map. */
	void (*sweep)(const struct tracked *t, const struct map *needed);
	/* Returns the digest of what is at the path, or NULL. */
	const char *(*look)(const struct tracked *t, const char *path);
	/* Copies the file or link (path -> digest) to the object store, if it has that digest. */
	void (*keep)(const struct tracked *t, struct label file);
	/* Restores a file from the object store in place of `present`, or creates a folder. Without
	 * a digest, removes a file or an empty folder. Returns 0 if the object store lacks the
	 * file, or if the path has just changed. */
	int (*put)(const struct tracked *t, struct label file, const char *present);
};

/* The caller sets the first four members, and zeroes the others. */
struct tracked {
	const struct tracked_disk *disk;
	void *context;
	struct arena *arena;
	const struct tracked_folder *folder;
	struct tracked_state state; /* read-only */
	/* private; `changes` and `data` belong to a file sync */
	struct labels present, changes, data;
	int is_listed; /* private: the client's `up` has listed this folder in the release's head */
};

/* Returns the path of the store that keeps the volume's release files, or NULL unless the volume is
 * a writable folder below PROJECTS_FOLDER. */
const char *tracked_object_store(struct arena *a, const char *volume);
/* Returns the project's "./path" for a host path within PROJECTS_FOLDER/NAME/project; else NULL.
 * source may be NULL. */
const char *tracked_path(struct arena *a, const char *source);
/* Returns the name of a file's copy in the object store. */
const char *tracked_name(struct arena *a, struct label file);
/* Returns "BIND=VERSION", where VERSION is a hash of those of `files` (path -> digest) that are
 * within the bind. */
const char *tracked_version(struct arena *a, const char *bind, const struct labels *files);
/* Returns BIND for a text "BIND=VERSION". */
const char *tracked_bind(struct arena *a, const char *version);

/* Reads t->state, which stays zero if there is no object store. */
void tracked_read(struct tracked *t);
/* Notes that an import or a restore replaces the folder. */
void tracked_doubt(struct tracked *t);
/* Changes the folder's release files to the versions in t->folder, as far as the object store has
 * them. */
void tracked_fit(struct tracked *t);

/* ---- the steps of a file sync, for each folder ---- */

/* Returns the folders to process, as struct tracked_folder: those that the client lists in `head`,
 * and then the remaining ones from `ordered`. */
struct list tracked_list(struct arena *a, const struct release_head *head,
			 const struct list *ordered);
/* Begins a file sync of the folder. is_listed: the folder is in the release's head. */
void tracked_open(struct tracked *t, int is_listed);
/* Records one file of the new release; call it before release_decide. It adjusts e so that a file
 * which a rollback has put at its path is not a conflict. */
void tracked_note(struct tracked *t, struct release_entry *e, const char *at_path);
/* Call tracked_begin before the first change, and tracked_finish after the last. tracked_finish
 * also restores the files that a rollback has reverted, and forgets all versions except those in
 * `kept`. */
void tracked_begin(struct tracked *t, const struct release_head *head);
void tracked_finish(struct tracked *t, const struct strings *kept);
#endif
