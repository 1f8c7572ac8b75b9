/* helper_problems.h - reports the problems that lb, acme, dns or the tunnel finds in itself. I/O.
 *
 * The helper process keeps them in the file NETMAP.APPLET.problems, which it opens before it drops
 * its privileges. The daemon reads that file every few seconds. A process without a daemon has no
 * such file, so callers should also log each problem.
 */
#ifndef SB_IO_HELPER_PROBLEMS_H
#define SB_IO_HELPER_PROBLEMS_H
#include "io/loop.h"
#include "applets/lib/model/problem.h"

/* Creates a new, empty file, so that the previous helper process cannot write to it.
 * helper_take_over calls this function. */
void helper_problems_open(const char *netmap, const char *applet);
/* These work like problems_set and problems_clear, on this helper's problems. They return true if
 * the list has changed. */
bool helper_problem_set(enum problem_kind kind, const char *subject, const char *detail);
bool helper_problem_clear(enum problem_kind kind, const char *subject);
/* Starts a heartbeat: every few seconds, a write to the file shows that the loop still runs.
 * helper_follow calls this function. */
void helper_problems_beat(struct loop *l);
/* Suspends the heartbeat until the loop runs again. For a helper that blocks on purpose, with its
 * own timeouts. */
void helper_problems_pause(void);
/* For the daemon: appends the helper's problems, as problems_write does. Returns a number that
 * changes with each heartbeat, or 0 if the helper's heartbeat is off. */
uint64_t helper_problems_read(const char *netmap, const char *applet, struct buf *lines);
#endif
