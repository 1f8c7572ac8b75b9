/* copy_steps.h - the version counters of copies (model/lineage.h). I/O.
 *
 * Each copy raises the marks of all its volumes to the same counter value, its step. Both nodes
 * store the step in the file `step` of the slot's folder, which is the working directory. */
#ifndef SB_APPLETS_DAEMON_TRANSFER_COPIES_COPY_STEPS_H
#define SB_APPLETS_DAEMON_TRANSFER_COPIES_COPY_STEPS_H
#include "applets/daemon/transfer/copies/copy_job.h"

/* Call it first at both ends. Calls peer_request if this end has dialled. The sender learns the
 * step of the receiver's copy from the request, or from the first message if the sender has
 * dialled. */
void copy_steps_meet(struct copy_job *copy);

/* A sender calls this function and the next two in this order. Fails with ERR_NO_VOLUME unless each
 * volume descends from its newest known state, and from the receiver's copy. */
void copy_steps_check(struct copy_job *copy);
/* Raises the marks. Call it after the capture: a disk with that mark must have the whole copy. */
void copy_steps_advance(struct copy_job *copy);
void copy_steps_send(struct copy_job *copy);

/* A receiver calls this function and the next two in this order. */
void copy_steps_receive(struct copy_job *copy);
/* Stores that step. Call it just before the manifest is stored. */
void copy_steps_commit(struct copy_job *copy);
/* Makes the new copy's step and obstacle the job's result. shortage: why this node has no room to
 * unpack the copy, or NULL. stored: "SAME,DIGEST,FINGERPRINT" (step/transfers.h), or "". */
void copy_steps_report(struct copy_job *copy, const char *shortage, const char *stored);
#endif
