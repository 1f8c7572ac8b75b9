/* inventory_job.h - lists the engine's volumes, and the node's copies. I/O; an error ends the job.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_INVENTORY_JOB_H
#define SB_APPLETS_DAEMON_TRANSFER_INVENTORY_JOB_H

struct job_volumes;

/* Carries out TRANSFER_LIST. Its result is a line of JSON, struct session_holdings. The problems
 * of the node's container follow, as problems_write writes them. */
void inventory_job_run(struct job_volumes *volumes);
#endif
