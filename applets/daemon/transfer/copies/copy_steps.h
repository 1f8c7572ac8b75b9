/* copy_steps.h - the version counters of copies (model/lineage.h). I/O.
 *
 * Each volume has a mark, a file with version counters. Each copy raises the marks of all its
 * volumes to the same counter value, its step. Both nodes store the step in the file `step` of the
 * copy's folder, which is the working directory. */
#ifndef SB_APPLETS_DAEMON_TRANSFER_COPIES_COPY_STEPS_H
#define SB_APPLETS_DAEMON_TRANSFER_COPIES_COPY_STEPS_H
#include "applets/daemon/transfer/copies/copy_job.h"

/* Call it first at both ends. Calls peer_request if this end has dialled. The sender learns the
 * step (the version counter) of the receiver's copy from the request, or from the first message if
 * the sender has dialled. */
void copy_steps_meet(struct copy_job *copy);

/* A sender calls this function and the next two in this order. Fails with ERR_NO_VOLUME unless each
 * volume descends from its newest known state, and from the receiver's copy. */
void copy_steps_check(struct copy_job *copy);
/* Raises the volumes' version counters. Call it after the snapshot, because a disk with the new
 * value must contain everything in the copy. */
void copy_steps_advance(struct copy_job *copy);
void copy_steps_send(struct copy_job *copy);

/* A receiver calls this function and the next two in this order. */
void copy_steps_receive(struct copy_job *copy);
/* Stores the copy's version counter, copy->step. Call it just before the manifest is stored. */
void copy_steps_commit(struct copy_job *copy);
/* Sets the job's result to the new copy's version counter, and to what would prevent a failover to
 * this node. `shortage` says why this node has no space to unpack the copy, or is NULL. `stored` is
 * "SAME,DIGEST,FINGERPRINT" (step/transfers.h), or "". */
void copy_steps_report(struct copy_job *copy, const char *shortage, const char *stored);
#endif
