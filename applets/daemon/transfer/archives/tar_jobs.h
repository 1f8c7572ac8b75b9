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
/* Packs a folder like tar_jobs_send_folder, but feeds the archive to an unpacker. `name` is a path
 * if `root` is a single file. */
void tar_jobs_copy_folder(struct tar_unpacker *to, const char *name, const char *root);
/* Carries out TRANSFER_RELEASE over the same kind of connection as an export. */
void tar_jobs_release(struct peer_connection *peer);
/* Carries out TRANSFER_DISCARD over the same kind of connection as an export. */
void tar_jobs_discard(struct peer_connection *peer, struct job_volumes *volumes);
#endif
