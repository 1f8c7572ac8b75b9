/* single_file.h - copies and restores a volume that is one file. I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_SINGLE_FILE_H
#define SB_APPLETS_TRANSFER_SINGLE_FILE_H

struct job;
struct job_volumes;

/* Returns the name under which a fetch stages that volume in a slot's folder. */
const char *single_file_name(struct job *job, const char *volume);
/* For TRANSFER_RESTORE in a slot's folder. Returns 0 unless a fetch has staged that volume as a
 * single file, which no manifest can describe. Else it puts the file in its place. */
int single_file_place(struct job_volumes *volumes, const char *name);
/* Copies a file durably, with its owner, mode and time. */
void single_file_copy(struct job *job, const char *from, const char *to);
#endif
