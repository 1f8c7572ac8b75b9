/* assignment_file.h - an autonomous node's tasks, secrets and configs in its data folder. I/O.
 *
 * `assignments` is a sealed file (sealed.h). Its key is derived from the folder's key and the
 * random bytes in `assignments.key`. Blocks of earlier versions may remain on the disk; overwriting
 * the random bytes makes them unreadable.
 */
#ifndef SB_APPLETS_STORE_ASSIGNMENT_FILE_H
#define SB_APPLETS_STORE_ASSIGNMENT_FILE_H
#include "applets/daemon/store/sealed.h"

/* Replaces the file atomically and durably. An empty text wipes it, and so does a failure: outdated
 * assignments must not start. Errors of folder.h. */
[[nodiscard]] int assignment_file_write(const struct folder *f, const struct seal_key *master,
					struct slice text, struct errmsg *msg);
/* Appends the text to `out`; nothing if the file does not exist. Errors of sealed_open. */
[[nodiscard]] int assignment_file_read(const struct folder *f, const struct seal_key *master,
				       struct buf *out, struct errmsg *msg);
/* Removes both files, if they exist. Errors of folder.h. */
[[nodiscard]] int assignment_file_wipe(const struct folder *f, struct errmsg *msg);
#endif
