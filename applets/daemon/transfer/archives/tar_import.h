/* tar_import.h - makes an unpacked archive (restore/staged_tree.h) the content of its volume. I/O;
 * an error ends the job.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_IMPORT_H
#define SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_IMPORT_H

struct job_volumes;

/* Carries out TRANSFER_RESTORE in a slot's folder if the slot has an unpacked archive for the
 * order's only volume: moves that content into place. Returns false if the slot has no such
 * archive. */
[[nodiscard]] bool tar_import_place(struct job_volumes *volumes);
#endif
