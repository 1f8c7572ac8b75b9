/* survey.h - lists the engine's volumes, and the node's copies. I/O; an error ends the job.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_TRANSFER_SURVEY_H
#define SB_APPLETS_TRANSFER_SURVEY_H

struct job_volumes;

/* Carries out TRANSFER_LIST. Its result is a line of JSON, struct session_holdings. The problems
 * of the node's container follow, as problems_write writes them. */
void survey_volumes(struct job_volumes *volumes);
#endif
