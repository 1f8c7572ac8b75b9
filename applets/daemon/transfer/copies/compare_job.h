/* compare_job.h - the jobs of an idle round (worker/transfers/idle_rounds.c). I/O.
 *
 * One job serves many copies. It opens no connection, freezes nothing and writes nothing, except
 * that a peer deletes a damaged block.
 *
 * The home compares its volumes with its own stored manifest, which must be the peer's. The peer
 * compares the names, sizes and times of the files in the copy's folder with those after the last
 * fetch. When the order asks for it, the peer also inspects the copy as a fetch would.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_COPIES_COMPARE_JOB_H
#define SB_APPLETS_DAEMON_TRANSFER_COPIES_COMPARE_JOB_H
#include "applets/daemon/transfer/copies/copy_job.h"

/* Carries out TRANSFER_COMPARE, in DATA/copies. */
void compare_job_run(struct copy_job *copy);
/* Return `digest` of struct idle_copy for a whole manifest_file, and `fingerprint` for a folder.
 * The latter is 0 if the folder cannot be read. */
uint64_t compare_job_digest(struct slice manifest);
uint64_t compare_job_fingerprint(const char *folder);
#endif
