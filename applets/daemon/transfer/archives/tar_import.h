/* tar_import.h - makes an unpacked archive (restore/staged_tree.h) the content of its volume. I/O;
 * an error ends the job.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_IMPORT_H
#define SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_IMPORT_H

struct job_volumes;

/* Carries out TRANSFER_RESTORE for an import: makes the unpacked archive in the transfer's staging
 * folder, which is the working directory, the volume's content. Returns false if that folder has no
 * unpacked archive for the volume. */
[[nodiscard]] bool tar_import_place(struct job_volumes *volumes);
#endif
