/* copy_job.h - sends volumes that are copied together to another node's block store. I/O; an error
 * ends the job.
 *
 * The receiver may have most of the data, so it lists the blocks that it lacks. For a copy, the
 * sender first stores a consistent snapshot, and then sends it. A move streams directly from the
 * volumes, so its source needs no disk space. Calls restore/, rights.c and the folders below these.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_COPIES_COPY_JOB_H
#define SB_APPLETS_DAEMON_TRANSFER_COPIES_COPY_JOB_H
#include <stdint.h>
#include "base/slice.h"

struct blocks;
struct capture;
struct job;
struct job_volumes;
struct peer_connection;

/* The caller zeroes it, and sets the pointers. */
struct copy_job {
	struct job *job;
	struct peer_connection *peer;
	struct job_volumes *volumes;
	struct blocks *blocks;
	struct capture *capture;
	/* This copy's step, a version counter that each copy raises (model/lineage.h). It is 0 if
	 * the copy lacks a volume, whose first counter value would otherwise seem too old. */
	uint64_t step;
};

/* Carry out TRANSFER_SEND and TRANSFER_FETCH of volumes, without and with is_move. */
void copy_job_send(struct copy_job *copy);
void copy_job_fetch(struct copy_job *copy);
void move_job_send(struct copy_job *copy);
void move_job_fetch(struct copy_job *copy);

/* The last part of copy_job_send: sends the receiver the parts of the stored copy that it lacks. */
void copy_job_pass(struct copy_job *copy, struct slice manifest);
/* Prepares a receiver: calls blocks_enter and blocks_open, connects, and drops its rights. */
struct slice copy_job_begin_fetch(struct copy_job *copy);
/* Checks a few of the stored copy's blocks, or all, and removes the damaged ones. Returns false if
 * one of them is missing or was damaged. */
bool copy_job_scrub(struct copy_job *copy, struct slice manifest, bool checks_all);
#endif
