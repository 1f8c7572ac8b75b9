/* release_job.h - writes a release's files into a project's own folder. I/O; an error ends the job.
 *
 * A release is the set of files that a client sends from its checkout for a deploy. The project's
 * own folder is under /var/lib/swarmbox-projects. The client may be killed, the disk may fill up,
 * and a container may have put a link anywhere. So the job first stores all bytes in the folder
 * `staging`, then decides what to do with every file (model/release.h), and only then renames them.
 * No path is followed through a link (release_paths.h). Calls job/ and manifest/.
 */
#ifndef SB_APPLETS_TRANSFER_RELEASE_JOB_H
#define SB_APPLETS_TRANSFER_RELEASE_JOB_H
#include "base/buf.h"

struct job;

/* Carries out TRANSFER_RELEASE with the input from that socket. Appends its output to `out`. */
void release_job_run(struct job *job, int input_fd, struct buf *out);
#endif
