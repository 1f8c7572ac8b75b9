/* files.h - the files of the web page, which tools/embed compresses into the binary. Pure.
 *
 * The leader keeps ten minutes of each node's load in memory. The page has these views:
 *
 * - A stack: Its history, and for operators a rollback to each revision.
 * - A service: Why it fails, if it does; then its routes, volumes, roll-out, tasks and logs.
 * - Volumes: Each volume with its host, size, users and copy; data that was left behind, moves and
 *   open questions.
 * - Routes: The load balancer's addresses and the published ports, with their services and the
 *   certificates' expiry dates.
 * - Backups: The backups of each stack, and for operators a button that starts a run.
 * - Events: The last 256 changes, and the starts and ends of tasks.
 * - Audit: The audit log.
 *
 * A service's CPU and memory are measured while the page is open, for up to 200 tasks; 100 % is one
 * CPU. A log line is red if it names a level such as `ERROR`.
 *
 * A log shows the last 100 lines of each task. A search reads 1,000, and Earlier lines goes back up
 * to 10,000; the page says what it has searched.
 *
 * The folder page/ is plain JavaScript in the layout of prettier.
 */
#ifndef SB_APPLETS_WEB_FILES_H
#define SB_APPLETS_WEB_FILES_H
#include "http/write.h"

/* Returns 1 and the answer, in static memory, if path names a file; else 0. The answer is always
 * compressed: every browser takes gzip. */
int files_find(struct slice path, struct http_reply *reply);
#endif
