/* tar_jobs.h - from a volume to a tar archive, and from an archive to a copy. I/O.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_TRANSFER_TAR_JOBS_H
#define SB_APPLETS_TRANSFER_TAR_JOBS_H

struct blocks;
struct capture;
struct job_volumes;
struct peer;

/* Carry out TRANSFER_EXPORT and TRANSFER_STAGE. */
void tar_jobs_export(struct capture *capture, struct peer *peer);
void tar_jobs_stage(struct peer *peer, struct job_volumes *volumes, struct blocks *blocks);
/* Exports a folder that nothing writes to. */
void tar_jobs_send_folder(struct peer *peer, const char *folder);
/* Gives TRANSFER_RELEASE the same connection. */
void tar_jobs_release(struct peer *peer);
/* Likewise for TRANSFER_DISCARD. */
void tar_jobs_discard(struct peer *peer, struct job_volumes *volumes);
#endif
