/* tar_import.h - makes an unpacked archive (restore/staged_tree.h) the content of its volume. I/O;
 * an error ends the job.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_IMPORT_H
#define SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_IMPORT_H

struct job_volumes;

/* For TRANSFER_RESTORE in a slot's folder. Returns false unless the slot has such an archive for
 * the order's one volume. Else it puts the content in its place. */
[[nodiscard]] bool tar_import_place(struct job_volumes *volumes);
#endif
