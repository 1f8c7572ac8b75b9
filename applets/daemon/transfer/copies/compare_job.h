/* compare_job.h - checks whether copies are still current (worker/transfers/idle_rounds.c). I/O.
 *
 * One job checks many copies. It opens no connection, freezes nothing and writes nothing, except
 * that the copy's node deletes a damaged block.
 *
 * The volumes' home node compares its volumes with its own stored manifest, which must equal that
 * of the copy's node. The copy's node compares the names, sizes and times of the files in the
 * copy's folder with those after the last fetch. If the order asks for it, that node also inspects
 * the copy as a fetch would.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_COPIES_COMPARE_JOB_H
#define SB_APPLETS_DAEMON_TRANSFER_COPIES_COMPARE_JOB_H
#include "applets/daemon/transfer/copies/copy_job.h"

/* Carries out TRANSFER_COMPARE, in DATA/copies. */
void compare_job_run(struct copy_job *copy);
/* These compute the fields of struct idle_copy: `digest` from a complete manifest_file, and
 * `fingerprint` from a folder. The fingerprint is 0 if the folder cannot be read. */
uint64_t compare_job_digest(struct slice manifest);
uint64_t compare_job_fingerprint(const char *folder);
#endif
