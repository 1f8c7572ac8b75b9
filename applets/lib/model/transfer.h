/* transfer.h - what a node must do with an image or with volumes. Pure.
 *
 * The leader gives each node a list of transfers, a client's command sends a single one, and the
 * worker hands each to a job (daemon/transfer/job_run.h).
 *
 * Terms: a slot is the job's staging folder in DATA/copies, not a replica's number. A volume's home
 * is the node with its valid data. A mark is the version counter of a volume's data (lineage.h). A
 * tie is a host path that tasks need but keep no data in (persistent.h). Displaced content is a
 * volume's earlier content, kept as old data.
 *
 * All actions are sent as the same JSON object, struct transfer_message, in which one member means
 * different things to different actions. So only the code that sends, stores or receives a transfer
 * sees the message. All other code uses struct transfer: what the actions share, and a struct for
 * the one action. Read that struct only through transfer_as_*, which assert the action.
 */
#ifndef SB_MODEL_TRANSFER_H
#define SB_MODEL_TRANSFER_H
#include "applets/lib/model/table.h"

struct restic_order;

/* The prefix of the folder in DATA/copies that receives an uploaded archive. The id of the upload's
 * struct session_exec follows. */
#define ARCHIVE_FOLDER "archive."
#define ARCHIVE_OWNER  "owner" /* the file in an ARCHIVE_FOLDER that has transfer_stage.owner */
/* The prefix of a folder name that does not exist on disk; a volume's version counter (generation)
 * follows. Importing that name undoes the first import after that version: it restores the content
 * which that import has replaced, and deletes the present content. */
#define ARCHIVE_FORMER	   ARCHIVE_FOLDER "before-"
#define BACKUP_STAGED_DUMP "dump" /* the file in an ARCHIVE_FOLDER that has a database's dump */
/* The prefix of a name in DATA/copies which shows that a move to this node has begun. The name of
 * the copy's folder follows. */
#define MOVE_FOLDER "move."

/* What a transfer does. A node refuses each action if its data or copy has a newer version than
 * transfer.generation. */
enum transfer_action {
	/* The first three actions use struct transfer_image or struct transfer_copy. */
	/* TRANSFER_NONE runs no job. For volumes, it keeps the copy in the folder `slot`. For an
	 * image, it says that all nodes which could send the image are listed. */
	TRANSFER_NONE,
	TRANSFER_SEND,
	TRANSFER_FETCH,
	/* Once no container uses the volume: creates it if needed, gives it the content of the copy
	 * in the folder `slot`, and stores the transfer's version counter with it. A volume that
	 * already has this version is left alone. The node reports its volumes, or an error in
	 * struct session_copied. */
	TRANSFER_RESTORE,
	TRANSFER_CLEAR, /* like TRANSFER_RESTORE, with the same struct, but empties the volume */
	/* Raises the version counters of a task's volumes before a task with awaits_check starts.
	 * The task waits while one of the volumes is older than the newest known version. */
	TRANSFER_CHECK,
	TRANSFER_REMOVE, /* deletes the volume; reported like TRANSFER_RESTORE */
	TRANSFER_KEEP, /* runs no job: services need `volumes` or images, so a prune spares them */
	TRANSFER_LIST, /* never sent: the node's own job that lists its volumes */
	/* These two come in struct session_exec, with one volume; from level 8 on, an export may
	 * have several. */
	TRANSFER_EXPORT, /* sends a tar archive of the volumes, or of what `backup` fetches */
	TRANSFER_STAGE, /* stores the input, a tar archive, as a copy in ARCHIVE_FOLDER */
	TRANSFER_BACKUP, /* runs `backup` once */
	/* Like TRANSFER_STAGE, but the input is a release's files (release.h), for the project's
	 * folder that `volumes` names. */
	TRANSFER_RELEASE,
	/* Sent like TRANSFER_EXPORT. Deletes the volume's replaced contents that were kept as old
	 * data, and its present content if that has the version `generation`. The output is a line
	 * for each deleted path. */
	TRANSFER_DISCARD,
	/* Never sent: the node's own job that checks whether copies are still current (struct
	 * session_round). Its result has a character for each copy, which is COMPARE_SAME if
	 * nothing has changed. */
	TRANSFER_COMPARE,
};

enum { TRANSFER_ACTIONS = TRANSFER_COMPARE + 1 };
enum { COMPARE_SAME = '=', COMPARE_OTHER = '!' };

/* A complete copy of volumes, which two nodes check to see whether it is still up to date. */
struct idle_copy {
	const char *id; /* the id of the first of its volumes */
	uint64_t generation, step;
	uint64_t digest; /* the digest of its manifest */
	/* Only with ROUND_REMINDER: the swarm's time at which the copy was last up to date, and the
	 * time that has passed on the copy's node since then. */
	int64_t confirmed_at;
	uint64_t age_ms;
	/* Only for TRANSFER_COMPARE. `slot` is the copy's folder in DATA/copies. */
	const char *slot;
	struct strings volumes, filled; /* as in the copy's transfer */
	uint64_t fingerprint; /* the fingerprint of the copy's files after the last fetch */
	int has_obstacle; /* the last fetch has found that the copy cannot be unpacked */
	/* the copy's node also reads some blocks, and checks that it can unpack the copy */
	int needs_inspection;
};

extern const struct table idle_copy_table;

/* Adds a copy to a list that only this function has filled. */
void transfer_add_idle(struct arena *a, struct list *all, struct idle_copy copy);

/* A volume that arrives together with others. */
struct transfer_member {
	const char *name;
	struct labels labels; /* the labels to create the volume with */
};

struct transfer_image {
	const char *name;
	const char *id; /* see task_image_id; may be NULL */
	/* The digest of the image's configuration, or NULL. If `id` is set and differs from this
	 * digest, a worker must send the image with this digest. If `id` is NULL, the receiver
	 * already has that image. */
	const char *config;
	const char *lent_key; /* the only tag that the receiver gives the image, or NULL */
	bool is_trusted; /* the sender is a manager */
	/* a spare copy of a pushed image, for no task; task_id is the image's key */
	bool is_second_copy;
};

/* A copy of volumes that move together, from the node that has them to the folder transfer.slot of
 * another node. */
struct transfer_copy {
	uint64_t every_ms;
	bool is_copied; /* the receiver has a whole copy */
	bool is_final; /* the tasks have ended, and the next task has no node */
	/* The volumes will move to the receiver. Unless is_final, it gets only a preliminary copy,
	 * which it unpacks beside the volumes (transfer_to_precopy). */
	bool is_move;
	bool may_reverse; /* the receiver may listen, and the sender dial */
	struct list members; /* struct transfer_member: the volumes that a move's target creates */
	struct strings filled; /* see transfer_filled */
	/* From feature level 8 on: the tasks' images that have a tag but no digest. Both nodes look
	 * them up in their engines, and answer with struct session_image. */
	struct strings images;
	/* the version counter `step` of the receiver's copy; set by the sender */
	uint64_t receiver_step;
	uint64_t restores; /* as for a postponed restore; only distinguishes two transfers */
};

struct transfer_restore {
	uint64_t copy_generation, copy_step; /* the version of the oldest acceptable copy */
	struct labels labels; /* for a volume that the node must create */
	/* struct transfer_member. For a host path: the other folders that move with it and come
	 * from the same copy. With is_precopy: the volumes to create. */
	struct list members;
	struct strings filled; /* see transfer_filled */
	/* unpacks a move's preliminary copy beside the volumes, and replaces nothing */
	bool is_precopy;
};

struct transfer_check {
	/* how long the task may run without contact to the leader; 0: no limit */
	uint64_t fence_ms;
	uint64_t added_steps; /* what to add to the volumes' version counters; the node sets it */
	struct strings filled; /* see transfer_filled */
	/* struct tracked_folder (tracked.h): the folders whose release files the job updates, even
	 * if `volumes` is empty. */
	struct list tracked;
};

struct transfer_remove {
	/* the folders of copies that other transfers need; set by the node */
	struct strings kept_slots;
	/* deletes the files of a folder that the swarm owns; any other is only forgotten */
	int deletes_files;
};

struct transfer_keep {
	struct strings images; /* keys of engine/own_tags.h */
	/* From level 8 on, the images of destroyed projects. An image given by its key may be
	 * removed without the usual delay. "NAME@ID" is a name to remove, which the node then
	 * reports as absent. */
	struct strings doomed_images;
	/* host paths at which tasks need files, and that have none yet */
	struct strings awaited_ties;
};

struct transfer_list {
	bool has_copies; /* the list also has the node's copies */
};

struct transfer_stage {
	uint64_t strip; /* the number of leading components to remove from each path */
	struct strings sources; /* a folder on the node to read instead of the input, or empty */
	bool is_dump; /* the input is not an archive, but a dump for RESTIC_LOAD */
	/* "PROJECT" or "PROJECT.NUMBER", by which the uploaded data can be deleted again; or
	 * NULL. */
	const char *owner;
	/* If set, the job stores nothing. Instead it deletes the uploaded data that waits for its
	 * import and has this id, owner or project. NULL for an ordinary job. */
	const char *dropped;
};

struct transfer_release {
	struct strings sources; /* paths on the node from which it may copy files */
	struct strings kept_versions;
	/* struct tracked_folder: the project's writable folders on this node */
	struct list tracked;
};

struct transfer_discard {
	/* The paths to delete, or empty for all. Listed paths are deleted only if all are
	 * CONTENT_UNCHANGED. The volume's name stands for its own content. */
	struct strings paths;
};

struct transfer_compare {
	struct list copies; /* struct idle_copy */
	bool is_peer; /* the node checks the copies that it holds; else it checks its volumes */
};

union transfer_details {
	struct transfer_image image;
	struct transfer_copy copy;
	struct transfer_restore restore;
	struct transfer_check check;
	struct transfer_remove remove;
	struct transfer_keep keep;
	struct transfer_list list;
	struct transfer_stage stage;
	struct transfer_release release;
	struct transfer_discard discard;
	struct transfer_compare compare;
};

/* One transfer. It borrows all that it points to. */
struct transfer {
	enum transfer_action action;
	const char *task_id; /* names the transfer; it is a task's id only if a task takes part */
	bool is_image; /* with TRANSFER_NONE, _SEND or _FETCH: `as` holds an image, not a copy */
	/* The feature level that the swarm and all nodes of the job have. It lets a node notice a
	 * swarm that is too old. TRANSFER_REMOVE has it only for a node with nothing but a copy,
	 * which must then report the removal. */
	uint64_t level;
	const char *peer; /* id of the node at the other end, or NULL */
	const char *address; /* "ADDRESS:PORT" of that node, for an end that may dial; else NULL */
	const char *slot; /* the job's folder in DATA/copies, or NULL */
	struct strings volumes; /* their names in the engine */
	uint64_t generation; /* the data's version counter, as in struct volume_copy */
	/* struct volume_mark: the newest known state of the node's volumes. The leader sends them
	 * with TRANSFER_KEEP, and the node passes them on to its other jobs. */
	struct list marks;
	struct restic_order *backup; /* if the job runs restic; else NULL */
	union {
		/* This member comes first so that an initializer zeroes all of `as`: it zeroes only
		 * a union's first member. */
		char zeros[sizeof(union transfer_details)];
		union transfer_details as;
	};
};

/* Each returns the struct of x's action, and asserts that x has that action. */
const struct transfer_image *transfer_as_image(const struct transfer *x);
const struct transfer_copy *transfer_as_copy(const struct transfer *x);
const struct transfer_restore *transfer_as_restore(const struct transfer *x);
const struct transfer_check *transfer_as_check(const struct transfer *x);
const struct transfer_remove *transfer_as_remove(const struct transfer *x);
const struct transfer_keep *transfer_as_keep(const struct transfer *x);
const struct transfer_list *transfer_as_list(const struct transfer *x);
const struct transfer_stage *transfer_as_stage(const struct transfer *x);
const struct transfer_release *transfer_as_release(const struct transfer *x);
const struct transfer_discard *transfer_as_discard(const struct transfer *x);
const struct transfer_compare *transfer_as_compare(const struct transfer *x);

/* ---- questions to a transfer of any action ---- */

/* Returns true if x has struct transfer_copy. */
bool transfer_is_copy(const struct transfer *x);
/* Returns true for a copy with is_final. */
bool transfer_is_final(const struct transfer *x);
/* Returns true for a copy with is_move, and for the restore that unpacks its preliminary copy. */
bool transfer_is_move(const struct transfer *x);
/* Returns true for an image with is_second_copy. */
bool transfer_is_second_copy(const struct transfer *x);
/* Returns true if the job's folder (x->slot) is for an archive, from a client or from a backup. */
bool transfer_has_archive(const struct transfer *x);
/* Returns true for a valid restore, clearing or removal: task_id is the id of its one volume. */
bool transfer_changes_volume(const struct transfer *x);
/* Returns a copy's every_ms; 0 for the other actions. */
uint64_t transfer_interval_ms(const struct transfer *x);
/* Returns the host paths that tasks only read (ties, see persistent.h), and that must have files on
 * this node, or the job fails. */
struct strings transfer_filled(const struct transfer *x);
/* Returns the folders whose release files the job writes, as struct tracked_folder. */
struct list transfer_tracked(const struct transfer *x);

/* Returns the restore that unpacks the preliminary copy which this move's fetch has stored. */
struct transfer transfer_to_precopy(const struct transfer *fetch);
/* Returns a deep copy in a. */
struct transfer *transfer_clone(struct arena *a, const struct transfer *x);
bool transfer_equal(const struct transfer *a, const struct transfer *b);

/* ---- as it is sent and stored ---- */

/* The members of all actions. transfer_from_message and transfer_to_message map them to those of
 * struct transfer. */
struct transfer_message {
	int action; /* enum transfer_action */
	const char *task_id, *peer, *address, *slot;
	const char *image, *image_id, *config, *lent_key, *owner, *dropped;
	uint64_t level, generation, restores, step, every_ms, fence_ms, strip;
	int is_trusted, is_second_copy, is_copied, is_final, is_move, may_reverse, deletes_files;
	int is_dump;
	struct strings volumes, images, sources, kept, filled;
	struct list marks, members, tracked, copies;
	struct labels labels;
	struct restic_order *backup;
};

extern const struct table transfer_message_table;

/* Both results borrow what the argument points to. A message may have any members: those of other
 * actions are dropped. */
struct transfer transfer_from_message(const struct transfer_message *m);
struct transfer_message transfer_to_message(const struct transfer *x);
#endif
