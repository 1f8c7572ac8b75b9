/* obstacles.h - checks that new content can replace a volume, before fetching it. I/O; an error
 * ends the job.
 *
 * This is a node's first step of the sequence in swarm/volume/sequence.h, for every source of data.
 * No service has stopped yet, so anything that would make the later replacement of the content fail
 * must fail here.
 *
 * An import or a restore replaces what is at the target, because the user has asked for that. A
 * move, a failover and a recovery must not replace files that the swarm has never seen, such as
 * another checkout of the project at a bind's path.
 *
 * Call these functions before the job gives up its access to the engine. docs/reference/volumes.md
 * has the rules that users see.
 */
#ifndef SB_APPLETS_TRANSFER_OBSTACLES_H
#define SB_APPLETS_TRANSFER_OBSTACLES_H

struct job_volumes;

/* Fails unless new content can take the place of that volume or folder: the job sees it, no mount
 * lies inside, its disk is writable, and no container outside the swarm uses it. */
void obstacles_require_place(struct job_volumes *volumes, const char *name);
/* Works like obstacles_require_place, but ignores containers. It is for a dry run: the containers
 * may be stopped before a real restore. */
void obstacles_require_disk(struct job_volumes *volumes, const char *name);
/* Returns true unless the volume, folder or file is missing or empty. */
bool obstacles_has_data(struct job_volumes *volumes, const char *name);
/* Fails if the volume or folder would not be empty after its content is replaced, which PostgreSQL
 * requires. A mount point cannot be renamed, so its old data is kept in a subfolder. */
void obstacles_require_bare(struct job_volumes *volumes, const char *name);
/* Checks the target paths if the job brings another node's data. Call it after folders_begin in
 * each job. A host path that tasks only read is not copied, so it must already exist. A move or a
 * failover fails with ERR_EXISTS if something is in the way. The fetch of a copy only sets
 * volumes->obstacle, because it replaces nothing. */
void obstacles_check(struct job_volumes *volumes);
#endif
