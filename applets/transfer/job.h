/* job.h - carries out one transfer, in a process of its own (launch.h). I/O.
 *
 * A job blocks, and its first error ends its process (job_fail): so the functions below return no
 * errors, and the process has one struct job. It may be killed at any moment.
 *
 * The receiver dials the sender's cluster port and sends its request (codec/frames.h). The sender
 * closes the connection, or accepts with an empty message. A message is a frame whose first byte is
 * 0; any other first byte is a negated error code, and the rest says why the sender gives up. A
 * volume's sender that cannot be reached dials instead, and then the receiver accepts.
 *
 *	job.c       the connection, the engine, errors
 *	rights.c    confines the process
 *	layers.c    sends and fetches an image
 *	blocks.c    a slot's folder in DATA/copies
 *	copy.c      from that folder to another node's
 *	move.c      from the volumes straight to another node's folder
 *	capture.c   from the volumes to that folder; freezer.c stops the containers meanwhile
 *	scan.c      one of its passes over the volumes
 *	room.c      keeps the disks from filling
 *	spill.c     keeps the memory from filling
 *	unpack.c    from that folder to the volumes; ready.c begins early, mirror.c writes the files
 *	shelf.c     measures and frees the copies of a volume
 *	marks.c     a volume's generation; replaces its content
 *	chores.c    checks, clears and removes volumes
 *	survey.c    lists the engine's volumes, and the node's copies
 *	tar_jobs.c  from a volume to a tar archive, and from an archive to a copy
 */
#ifndef SB_APPLETS_TRANSFER_JOB_H
#define SB_APPLETS_TRANSFER_JOB_H
#include "applets/transfer/owners.h"
#include "applets/transfer/stored.h"
#include "base/ip.h"
#include "step/step.h"
#include "codec/frames.h"
#include "io/channel_config.h"
#include "model/lineage.h"
#include "model/session.h"

/* What the engine says about one of the order's volumes. */
struct job_volume {
	const char *root;		/* its folder; NULL: it has none that we can copy */
	const char *place;		/* where it has its mark: also the folder on which its
					 * device is mounted; NULL: its data is not on this host */
	uint64_t identity;		/* of the folder that has its data */
	uint64_t generation;		/* of a link: that of its mark before identity was read */
	const char *unseen;		/* why the job must not touch its data (job_check_path), or
					 * NULL. Only a check or a list goes on without the data */
	int exists;
	int is_foreign;			/* it has a device or a driver */
	const char *user;		/* name of a running container that mounts it; known only
					 * for TRANSFER_RESTORE and TRANSFER_CLEAR */
};

/* launch.c sets the fields up to `arena`. */
struct job {
	struct effect_transfer order;
	const char *folder;		/* DATA/copies */
	const char *frozen_link;	/* see freezer_freeze */
	const char *engine_path;
	struct owners owners;		/* of the files that the job reads or writes next */
	struct tls_identity identity;	/* to dial; job_request wipes the key */
	struct tls_anchor anchors[TLS_ANCHORS_MAX];
	uint32_t anchor_count;
	int fd;				/* the accepted connection; for an
					 * archive: a blocking socket to the daemon */
	struct tls *tls;		/* its state; else NULL */
	struct arena arena;
	struct job_volume *volumes;	/* see job_find_volumes */
	struct buf message;		/* the last received message */
	const char *unfinished;		/* a folder to remove after a failure, or NULL */
	const char *note;		/* for the node's log after a success, or NULL */
	const char *obstacle;		/* as in struct volume_copy */
	int is_accepted, is_frozen, is_in_slot;
};

extern struct job job_state;

/* Carries out the order. The exit status is the negated `err` of struct event_transfer_done. The
 * standard output gets the text of an error, or `note`, or the result of TRANSFER_LIST. */
_Noreturn void job_run(void);
_Noreturn void job_fail(int err, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns the result of a system call on that file; fails if the result is negative. */
int job_check(long result, const char *name);
/* Fails if fd's disk is almost full, because the node's log needs room, too. fd may be -1. */
void job_check_room(int fd);
/* Writes to a file, after job_check_room. */
void job_write(int fd, struct slice bytes);
/* Removes a folder with its content, as far as possible. Works outside a job, too. */
void job_remove_tree(const char *path);

/* Makes DATA/copies the working directory. */
void job_enter_copies(void);
/* Dials unless the other end has, and reads nothing yet. Fails with ERR_UNAVAILABLE. */
void job_connect(void);
/* Likewise for a job that must keep its rights: a child without any makes the TLS handshake. */
void job_connect_apart(void);
/* Then makes that handshake if it is due, sends the request, and waits until it is accepted. */
void job_request(void);
void job_send(struct slice body);
/* Likewise, but the message may wait for the next job_send. */
void job_queue(struct slice body);
/* Returns the next message, of at most max bytes; valid until the next call. */
struct slice job_receive(size_t max);
/* Writes to a non-blocking socket. 0, or ERR_IO. */
int job_put(int fd, struct slice bytes);
/* Reads from a non-blocking socket. Returns 0 at its end, or after an error. */
size_t job_get(int fd, char *bytes, size_t size);
/* Sends GET to the engine, with name in place of the format's %s. Returns the answer, or NULL for
 * the status 404. If to_fd is not 0, that file gets the answer, and the result is NULL. */
const struct json *job_ask(const char *format, const char *name, int to_fd);
/* Sends a request that changes something. Fails unless the status is 2xx or 404. */
void job_tell(const char *method, const char *target, struct slice body);
/* Returns the refusal if the path may mean another file to the engine (io/host_root.h), else NULL.
 * Call it before the job is confined. */
const char *job_check_path(const char *path);
/* Fails with that refusal, unless it is NULL. */
void job_refuse_unseen(const char *refusal);
/* Reads the engine's description of a volume; about may be NULL. */
struct job_volume job_read_volume(const struct json *about);
/* Returns the containers that mount the volume, all or the running ones, and then NULL. */
const struct json **job_volume_users(const char *name, int all);
/* Returns the name of a container in that list. */
const char *job_user_name(const struct json *container);
/* Asks the engine about all of the order's volumes, while the job may still do so. */
void job_find_volumes(void);
/* Returns one of them. Fails if it has a device or a driver. */
const struct job_volume *job_volume(const char *name);

/* Each of these leaves the job only what its next step needs. */
/* The engine's socket, and no files but the open ones. */
void rights_load_image(void);
/* The same, until rights_send_image. The working directory must be the job's folder. */
void rights_save_image(void);
/* Only the open descriptors, in an empty root directory. */
void rights_send_image(void);
/* The slot's folder, the volumes and the freezer, until rights_move_blocks. No new sockets. Call
 * blocks_enter and job_find_volumes first. */
void rights_capture(void);
/* After that, for a job without a folder: only reads the volumes. */
void rights_stream(void);
/* The engine's socket and all copies. */
void rights_remove(void);
/* The slot's folder and the volumes, with files of any owner; likewise. */
void rights_restore(void);
/* Only the folders of the order's volumes, with files of any owner. */
void rights_mark(void);
/* Reads these volumes' folders, and the copies if the order lists them; nothing else. */
void rights_survey(const struct job_volume *volumes, size_t count);
/* Only the slot's folder, which becomes the root directory. */
void rights_move_blocks(void);
/* Returns 1 if this absolute path, which may be missing, is a name in the root directory. To
 * replace it, a job would need the right to change every file. */
int rights_is_at_top(const char *path);

void layers_send(void);
void layers_fetch(void);

/* Makes the slot's folder the working directory. */
void blocks_enter(void);
/* Then locks that folder. Returns the last whole manifest; at least its head. It is valid
 * until blocks_commit stores another. */
struct slice blocks_open(void);
/* For a receiver: both of these, with its connection and its rights. */
struct slice blocks_begin_fetch(void);
/* Return the format that both ends of the order can read, and its limit. */
enum manifest_digest blocks_digest(void);
size_t blocks_manifest_max(void);
/* Returns 1 if the last manifest has a newer format than that. */
int blocks_are_newer(void);
/* Return a reader of the manifest's entries, and like manifest_next the next entry. */
struct manifest_reader blocks_reader(struct slice manifest);
int blocks_next(struct manifest_reader *r, struct manifest_entry *e);
/* Takes the first of a file's hashes, with its repetitions. */
const char *blocks_next_hash(struct slice *hashes);
/* Returns 1 if all these blocks are stored. */
int blocks_have(struct slice hashes);
/* Return a block, valid until the next call. blocks_peek: empty if it is missing. blocks_read
 * checks the digest. */
struct slice blocks_peek(const char *hash);
struct slice blocks_read(const char *hash);
/* Adds a block, which is durable after blocks_sync. Returns its hash, until the next call. */
struct slice blocks_add(struct slice bytes);
/* Adds these blocks from the next messages. */
void blocks_receive(struct slice hashes);
void blocks_sync(void);
/* Removes the draft, and the blocks that are neither in the last manifest nor in this one. */
void blocks_sweep(struct slice coming);
/* Fails with ERR_STALE if the last manifest has a newer generation, and the order is_ordered. */
void blocks_refuse_older(uint64_t generation);
/* Makes the manifest the last whole one, durably, and removes the blocks that it does not use.
 * Calls blocks_refuse_older. */
void blocks_commit(struct slice manifest);
/* Stores a draft (stored.h), and removes nothing. */
void blocks_commit_draft(struct slice manifest);
/* For job_fail: removes the blocks of a failed copy, unless the next fetch can use them. */
void blocks_abandon(int err);
/* Returns how many bytes the folder may still take (room.h). */
uint64_t blocks_room(void);
/* Fails unless that manifest and so many bytes of blocks fit. */
void blocks_require_room(struct slice manifest, uint64_t bytes);

/* Carry out TRANSFER_SEND and TRANSFER_FETCH of volumes, without and with is_move. */
void copy_send(void);
void copy_fetch(void);
void move_send(void);
void move_fetch(void);

/* Notes in DATA/copies, the working directory, that the slot may need ready_sweep. */
void ready_note_move(void);
/* Returns the folder in which a move prepares the content of a volume's root. */
const char *ready_folder(const char *root);
/* Carries out TRANSFER_RESTORE with is_move: unpacks the draft into those folders. */
void ready_prepare(void);
/* Fills the folder of marks_fresh, from what is ready if possible. Returns a warning, or NULL. */
const char *ready_finish(const char *root, struct manifest_reader from);
/* Outside a job: removes what a move has unpacked, unless a job has the slot's folder. The blocks
 * stay for the next attempt, if they have fitted. */
void ready_sweep(const char *note, const char *slot_folder);

/* Adds to `sizes`, by survey_add, the room that the node's copies take for each volume. */
void shelf_measure(struct list *sizes);
/* Removes the copies that have the volume, unless they are newer or the order keeps them. */
void shelf_free(const char *name);

/* Marks the volumes, and returns their roots; NULL: the engine lacks it. Fails without any. */
const char **capture_roots(void);
/* Stores the volumes as they are at one moment, and returns their manifest. */
struct slice capture_volumes(struct slice old_manifest);
#define CAPTURE_CAPABILITY "security.capability"
/* Returns 1 for the extended attributes that a copy keeps; the others belong to the host. */
int capture_keeps(const char *attribute);
/* Notes beside the volume's folder that its content is of the order's generation. Fails if it is
 * newer. An export leaves the mark as it is. */
void unpack_mark(const char *root);
/* Returns 1 if the engine has lost a volume that has been copied. manifest: this node's last. */
int unpack_is_needed(struct slice manifest);
/* Returns the volume's name if the entry is the root of one of the order's volumes, else NULL. */
const char *unpack_volume_of(const struct manifest_entry *e);
/* Replaces volumes by the last whole copy: after a move, or if the engine has lost them. */
void unpack_volumes(void);

/* Reads a file with a mark; zeros if it is missing. */
struct volume_mark marks_load(const char *path);
/* Writes the order's generation and this step, durably. 0, or an error of file_write with msg. */
int marks_store(const char *path, uint64_t step, struct errmsg *msg);
/* Returns a folder's identity (model/lineage.h). Call it before the job is confined. */
uint64_t marks_identify(const char *folder);
/* Returns the volume's mark, without its name. */
struct volume_mark marks_of_volume(const struct job_volume *v);
/* Returns 1 if another job may have replaced v's folder, so that this result of marks_of_volume has
 * the new generation with the old identity. The managers would refuse the new folder for good. */
int marks_is_torn(const struct job_volume *v, struct volume_mark mark);
/* Fails with ERR_NO_VOLUME unless the order allows that mark (lineage_allows); if the volume is
 * unseen, with that refusal instead. */
void marks_require(const char *name, const struct job_volume *v);

/* Each of these takes a volume's `place`. Returns its generation; 0: it has none. */
uint64_t marks_read(const char *place);
/* Notes where the place leads if it is a symbolic link, while the job may still read links. */
void marks_follow_link(const char *place);
/* Returns that folder, which may be missing; NULL: the place is no link. */
const char *marks_link_target(const char *place);
/* Fails with ERR_STALE if that generation is newer than the order's. */
void marks_refuse_newer(const char *place);
/* Raises the mark as marks_store does, unless marks_refuse_newer fails. */
int marks_write(const char *place, uint64_t least_step, struct errmsg *msg);
/* Returns the paths of the folders with content that was replaced. */
struct strings marks_displaced(const char *place);
/* Returns 1 if a job replaces the volume's content, or was interrupted while it did so. */
int marks_is_replacing(const char *place);
/* Locks the volume until the next call, and finishes or undoes what an interrupted job has left.
 * Returns 0 if this process cannot see the volume's folders. */
int marks_settle(const char *place);
/* Returns the name of the folder for new content, which a failure or marks_settle removes. Fails if
 * no folder could replace the present one. */
const char *marks_fresh(const char *place);
/* Makes that folder, which must be durable, the volume's content, of the order's generation. Keeps
 * the earlier content beside it. */
void marks_replace(const char *place);

/* Creates a volume in the engine, unless it exists. */
void chores_create(const char *name, const struct labels *labels);
/* Returns the volume's root if it needs the content of the order's generation; NULL if it has that.
 * Fails if the content cannot be replaced. Call marks_settle first. */
const char *chores_outdated(const char *name);
/* Replaces the content by an empty folder. */
void chores_empty(const char *name, const char *root);
/* Each carries out the action of its name. */
void chores_check(void);
void chores_clear(void);
void chores_remove(void);
/* Carries out TRANSFER_LIST. Its result is a line of JSON, struct session_holdings. The problems
 * of the node's container follow, as problems_write writes them. */
void survey_volumes(void);
/* Returns 1 for a folder that can be read, and has nothing in it. */
int survey_is_empty(const char *path);
/* Returns the bytes that a folder takes on the disk; 0 if that is not known. */
uint64_t survey_bytes(const char *path);
/* Adds a struct session_holding with a name and bytes. */
void survey_add(struct list *sizes, const char *name, uint64_t bytes);

/* Carry out TRANSFER_EXPORT and TRANSFER_STAGE. */
void tar_jobs_export(void);
void tar_jobs_stage(void);

/* Freezes the order's writers. Meanwhile frozen_link points to the first cgroup's control file, and
 * links with the endings ".1", ".2" to the others, so that the daemon can thaw the containers if
 * the job is killed. */
void freezer_freeze(void);
/* Thaws the containers, if the link exists. Works outside a job, too. */
void freezer_thaw(const char *link);
#endif
