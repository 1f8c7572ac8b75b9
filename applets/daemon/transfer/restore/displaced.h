/* displaced.h - undoes an import or a restore. I/O; an error ends the job.
 *
 * New content never deletes the content whose place it takes: marks_replace keeps that *displaced*
 * content beside the volume. If the new content turns out to be bad, this job swaps them back.
 */
#ifndef SB_APPLETS_TRANSFER_RESTORE_DISPLACED_H
#define SB_APPLETS_TRANSFER_RESTORE_DISPLACED_H

struct job_volumes;

/* Carries out a TRANSFER_RESTORE that undoes an import or a restore. The order's field `slot` then
 * begins with ARCHIVE_FORMER. */
void displaced_bring_back(struct job_volumes *volumes);
#endif
