/* obstacles.h - decides whether a user's folder, file or tie may come to this host. I/O; an error
 * ends the job.
 *
 * A bind has the same path on each host. On the target of a move or a failover, that path may have
 * files that the swarm has never seen, such as another checkout of the project. New content would
 * take their place. So each job that brings such a path first classifies what lies there, and goes
 * on only if that is nothing, or what the swarm itself has left. A tie brings no content, so its
 * path must be there already.
 *
 * An import or the restore of a backup is not checked: the user has asked to replace the content.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_TRANSFER_OBSTACLES_H
#define SB_APPLETS_TRANSFER_OBSTACLES_H

struct job_volumes;

/* Follows folders_begin in each job. A move or a restore fails with ERR_EXISTS at an obstacle. The
 * fetch of a copy only sets volumes->obstacle, because a copy replaces nothing. */
void obstacles_check(struct job_volumes *volumes);
#endif
