/* tar_jobs.h - from a volume to a tar archive, and from an archive to files that wait for their
 * import (tar_import.h). I/O.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_JOBS_H
#define SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_JOBS_H

struct blocks;
struct capture;
struct job_volumes;
struct peer_connection;
struct tar_unpacker;

/* Carry out TRANSFER_EXPORT and TRANSFER_STAGE. */
void tar_jobs_export(struct capture *capture, struct peer_connection *peer);
void tar_jobs_stage(struct peer_connection *peer, struct job_volumes *volumes,
		    struct blocks *blocks);
/* Exports a folder that nothing writes to. */
void tar_jobs_send_folder(struct peer_connection *peer, const char *folder);
/* Likewise, but gives the archive to an unpacker. name: a path if `root` is a single file. */
void tar_jobs_copy_folder(struct tar_unpacker *to, const char *name, const char *root);
/* Gives TRANSFER_RELEASE the same connection. */
void tar_jobs_release(struct peer_connection *peer);
/* Likewise for TRANSFER_DISCARD. */
void tar_jobs_discard(struct peer_connection *peer, struct job_volumes *volumes);
#endif
