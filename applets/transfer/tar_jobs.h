/* tar_jobs.h - from a volume to a tar archive, and from an archive to a copy. I/O. */
#ifndef SB_APPLETS_TRANSFER_TAR_JOBS_H
#define SB_APPLETS_TRANSFER_TAR_JOBS_H

/* Carry out TRANSFER_EXPORT and TRANSFER_STAGE. */
void tar_jobs_export(void);
void tar_jobs_stage(void);
#endif
