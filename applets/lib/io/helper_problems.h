/* helper_problems.h - the problems that lb, acme, dns or the tunnel finds in itself. I/O.
 *
 * The helper keeps them in the file NETMAP.APPLET.problems, which it opens while it has the rights.
 * The daemon reads that file every few seconds. A process without a daemon has no such file, and
 * its problems go nowhere: so log them, too.
 */
#ifndef SB_IO_HELPER_PROBLEMS_H
#define SB_IO_HELPER_PROBLEMS_H
#include "io/loop.h"
#include "applets/lib/model/problem.h"

/* Begins an empty file, to which a predecessor cannot write. helper_take_over calls it. */
void helper_problems_open(const char *netmap, const char *applet);
/* As problems_set and problems_clear. Return true if the list has changed. */
bool helper_problem_set(enum problem_kind kind, const char *subject, const char *detail);
bool helper_problem_clear(enum problem_kind kind, const char *subject);
/* From now on, the file shows every few seconds that the loop runs. helper_follow calls it. */
void helper_problems_beat(struct loop *l);
/* Suspends the beats until the loop runs again: for a helper that blocks on purpose, and limits its
 * waits itself. */
void helper_problems_pause(void);
/* For the daemon: appends the helper's problems, as problems_write does. Returns a number that
 * changes with each beat; 0: this helper does not beat now. */
uint64_t helper_problems_read(const char *netmap, const char *applet, struct buf *lines);
#endif
