/* tracked.h - keeps the tracked files of a writable folder at the wanted release. Pure.
 *
 * The problem. A writable folder has a release's files, and tasks write their data beside these. A
 * rollback must bring the old files back and touch no data. It has no client to send those files.
 *
 * The design. As git does, the folder's node keeps an object store outside the folder: a copy of
 * each file, a list for each release, and an index that names the present list. The managers only
 * name the versions that the last `up` or rollback has chosen. The node goes from the present list
 * to the wanted one, and touches a path only if it still has what the present list says
 * (choose_file_step).
 *
 * A job may end at any step. It first stores the list that it aims at, so the next job can tell
 * its half-done work from a task's.
 *
 * A copy or a move carries the object store. A backup or an export does not, and an import leaves
 * it. docs/reference/mounts.md has the rules that users can observe.
 */
#ifndef SB_MODEL_TRACKED_H
#define SB_MODEL_TRACKED_H
#include "base/map.h"
#include "applets/lib/model/release.h"

enum { TRACKED_LEFT_MAX = 20 /* further files stay without being named */ };

/* The object store's name at the top of its folder, within a copy. */
#define TRACKED_IN_COPY ".swarmbox-tracked"
/* The file with its index. A folder without it is no object store. */
#define TRACKED_INDEX "swarmbox-index"

/* What a job is told about a folder. A version is written "./BIND=VERSION". */
struct tracked_folder {
	const char *volume;
	/* From the managers: sorted. An inner bind wins, and then the last synced version.
	 * From `up`: of the new release. */
	struct strings versions;
	/* The log's index when an older `up` has chosen them; else 0. Such a client does not tell
	 * the node that a file has become data. */
	uint64_t unsure_at;
	struct labels last, next; /* from `up`: "./path" -> digest, of its record and its release */
};

/* The object store's index. A list is a file that is named after its content. */
struct tracked_state {
	struct strings lists; /* the last synced one first */
	const char *synced, *present; /* the lists of the last `up`, and of the folder */
	const char *pending; /* that of an unfinished job, or NULL */
	int is_replaced; /* since `present`, by an import: it may have the files of any list */
	int is_compared; /* with is_replaced: `left` has the import's differences */
	uint64_t unsure_at; /* the folder's, at the last file sync */
	struct labels data; /* its keys: paths that have been data, which only `up` may remove */
	struct strings versions; /* of `present` */
	struct strings left; /* paths that the last change or import has left with other content */
};

extern const struct table tracked_folder_table;
struct tracked;

/* The files of a folder and of its object store. A path begins with "./". An error ends the job. */
struct tracked_disk {
	/* Returns a file of the object store; empty if it is missing. */
	struct slice (*read)(const struct tracked *t, const char *name);
	/* Replaces such a file in one step, after all earlier changes are durable. */
	void (*write)(const struct tracked *t, const char *name, struct slice text);
	/* Removes the object store's files whose names are no keys of the map. */
	void (*sweep)(const struct tracked *t, const struct map *needed);
	/* Returns the digest of what is at the path, or NULL. */
	const char *(*look)(const struct tracked *t, const char *path);
	/* Copies the file or link (path -> digest) to the object store, if it has that digest. */
	void (*keep)(const struct tracked *t, struct label file);
	/* Brings it back in place of `present`, or makes a folder. Without a digest, removes a file
	 * or an empty folder. Returns 0 if the object store lacks it, or the path has just
	 * changed. */
	int (*put)(const struct tracked *t, struct label file, const char *present);
};

/* The caller sets the first four members, and zeroes the others. */
struct tracked {
	const struct tracked_disk *disk;
	void *context;
	struct arena *arena;
	const struct tracked_folder *folder;
	struct tracked_state state; /* read */
	struct labels present, changes, data; /* private; the last two are a file sync's */
	int is_listed; /* private: `folder` is from `up` */
};

/* Returns the path of the volume's object store, or NULL unless it is a writable own folder. */
const char *tracked_object_store(struct arena *a, const char *volume);
/* Returns the project's path for a path within such a folder, or NULL. source may be NULL. */
const char *tracked_path(struct arena *a, const char *source);
/* Returns the name of a file's copy in the object store. */
const char *tracked_name(struct arena *a, struct label file);
/* Returns the version of those files that lie within the bind. */
const char *tracked_version(struct arena *a, const char *bind, const struct labels *files);
/* Returns the bind of a version. */
const char *tracked_bind(struct arena *a, const char *version);

/* Reads t->state, which stays zero if there is no object store. */
void tracked_read(struct tracked *t);
/* Notes that an import or a restore replaces the folder. */
void tracked_doubt(struct tracked *t);
/* Gives the folder the files of its versions, as far as the object store has them. */
void tracked_fit(struct tracked *t);

/* ---- the steps of a file sync, for each folder ---- */

/* Returns struct tracked_folder: those of the head, and then the others of the order. */
struct list tracked_list(struct arena *a, const struct release_head *head,
			 const struct list *ordered);
/* is_listed: the folder is one of the head's. */
void tracked_open(struct tracked *t, int is_listed);
/* Notes an entry, before release_decide. What a rollback has put at its path is no conflict. */
void tracked_note(struct tracked *t, struct release_entry *e, const char *at_path);
/* Call these before the first change, and after the last. The second also brings the files that a
 * rollback has taken back, and forgets all versions but those in `kept`. */
void tracked_begin(struct tracked *t, const struct release_head *head);
void tracked_finish(struct tracked *t, const struct strings *kept);
#endif
