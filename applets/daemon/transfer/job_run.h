/* job_run.h - carries out one transfer, in a process of its own (launch.h). I/O.
 *
 * Disks and encryption must not delay the daemon's loop, and another node's bytes must not reach
 * its memory. So each order, the managers' instruction to copy, move, restore or check data, gets a
 * job: a process that blocks, gives up rights as it goes on (rights.h), and ends at its first
 * error. Only this file joins the subjects of the folders.
 *
 * A slot is an order's folder in DATA/copies, where a copy is stored or new content is staged. A
 * manifest lists the files of volumes. A mark is a file with a volume's version counters. A job is
 * confined once it has entered its sandbox.
 *
 * inventory_job.c lists the node's volumes. Each folder calls only those below it.
 *
 * - backup/: saves and fetches with restic.
 * - archives/: exports and imports volumes as tar archives, for a client.
 * - copies/, images/: sends volumes, for a copy or a move, and images to another node.
 * - restore/: gives volumes new content; checks and removes them, and deletes old data.
 * - capture/: reads volumes as they are at one moment, with a short freeze of their writers.
 * - blocks/: the block store: a slot's last whole copy.
 * - volumes/: finds volumes and users' folders, and keeps their marks.
 * - release/: writes a release's files into a project's own folder.
 * - job/: the order, the connection to the other node, and the host's disks, mounts and owners.
 * - manifest/: describes the files of volumes at one moment, as pure code.
 */
#ifndef SB_APPLETS_TRANSFER_JOB_RUN_H
#define SB_APPLETS_TRANSFER_JOB_RUN_H
#include "applets/daemon/transfer/blocks/blocks.h"
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/copies/copy_job.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/peer.h"
#include "applets/daemon/transfer/volumes/job_volumes.h"

struct job_run {
	struct job job;
	struct peer_connection peer;
	struct job_volumes volumes;
	struct blocks blocks;
	struct capture capture;
	struct copy_job copy;
};

/* Connects the parts of a zeroed struct, and makes job_fail clean them up. The caller sets its
 * fields of `job` and `peer`, before or afterwards. The struct must last until the exit. */
void job_run_init(struct job_run *run);

/* Carries out the order. The exit status is the negated `err` of struct event_transfer_done. The
 * standard output gets the text of an error, or `note`, or the result of TRANSFER_LIST. */
_Noreturn void job_run(struct job_run *run);
#endif
