/* capture.h - stores a consistent snapshot of volumes. I/O; an error ends the job.
 *
 * A database's files are only usable if they are all from the same moment, but its container may be
 * frozen only briefly. So a capture, the taking of such a snapshot, scans the volumes in several
 * passes. It reads while the writers (the containers that write to the volumes) run, and freezes
 * them only for the last changes. Calls blocks/, volumes/, job/, manifest/ and lib/runner.
 *
 * After the thaw, the capture checks that no other file has changed meanwhile, and otherwise tries
 * again.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_TRANSFER_CAPTURE_H
#define SB_APPLETS_TRANSFER_CAPTURE_H
#include "applets/daemon/transfer/blocks/blocks.h"
#include "applets/daemon/transfer/volumes/job_volumes.h"

enum { CAPTURE_RECENT_MAX = 4096 }; /* checking so many entries takes about 10 ms */

/* The caller zeroes it, and sets the first three fields. */
struct capture {
	struct job *job;
	struct job_volumes *volumes;
	struct blocks *blocks;
	struct buf newest; /* the manifest from the last scan of the volumes */
	struct frozen *frozen; /* for freezer.c: the writers' cgroups */
	uint32_t locked_count; /* the number of locked cgroups in `frozen` */
	struct staging *stagings; /* for a backup (staging_pool.h): one for each volume */
	uint32_t staging_count;
};

struct capture_pause {
	void (*freeze)(struct capture *capture); /* NULL: nothing writes to the volumes */
	void (*thaw)(struct capture *capture);
	/* how many recently changed files, and as many folders, a short freeze checks */
	uint32_t recent_max;
};

/* Writes the version counters of the job's volumes (marks.h), and returns their folders, with NULL
 * for a volume that the engine lacks. Fails if the engine lacks them all. */
const char **capture_roots(struct capture *capture);
/* Stores the volumes as they are at one moment, and returns their manifest. */
struct slice capture_volumes(struct capture *capture, struct slice old_manifest);
/* Works like capture_volumes, but stops the writers with `pause`. The manifest is valid until the
 * next call. */
struct slice capture_with(struct capture *capture, struct slice old_manifest,
			  const struct capture_pause *pause);
/* Asks the engine which containers write to the job's volumes, because containers outside the swarm
 * may do so too. A paused container needs no freezing. Returns false if no container has a volume
 * open. */
int capture_find_writers(struct capture *capture);
int capture_is_writer(const struct effect_transfer *order, int64_t pid);
/* Returns true if the path is a single file that is an SQLite database with a WAL. */
bool capture_lacks_wal(const char *path);
#define CAPTURE_CAPABILITY "security.capability"
/* Returns 1 for the extended attributes that a copy keeps; the others belong to the host. */
int capture_keeps(const char *attribute);
#endif
