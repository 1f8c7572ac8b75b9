/* safe_mode.h - chooses a manager's safe mode, and counts the crashes that call for it. I/O.
 *
 * A stored object that crashes one leader crashes every leader. A leader in safe mode runs no
 * control loop (applets/manager/config.h), so the operator can remove that object.
 *
 * The file `crashes` in the runtime folder grows by one byte each time that a manager's daemon
 * crashes. It is emptied once the manager has worked in its swarm for a minute, and by a start in
 * safe mode.
 */
#ifndef SB_APPLETS_DAEMON_HOST_SAFE_MODE_H
#define SB_APPLETS_DAEMON_HOST_SAFE_MODE_H
#include "applets/daemon/host/config.h"
#include "applets/lib/model/problem.h"

/* The variable that preserves safe mode across restarts (exec). Users must set it themselves if the
 * installed binary, which reads the options first, is too old for --safe-mode. */
#define SAFE_MODE_VARIABLE "SWARMBOX_SAFE_MODE"

/* Decides by the option (OPTION_YES, OPTION_NO or 0), or else by the variable.
 * ERR_INVALID with msg: the variable has a wrong value. */
[[nodiscard]] int safe_mode_choose(int option, int *is_safe_mode, struct errmsg *msg);
/* For a manager's daemon that has locked its data folder: logs the mode or earlier crashes, adds
 * the mode to its problems, and counts a crash of this process. */
void safe_mode_watch(const struct daemon_config *c, struct problems *problems);
/* Records, after each of the manager's steps, whether it is ready. The count of crashes is reset
 * once the manager has been ready for a minute. */
void safe_mode_note_step(bool is_ready, uint64_t now_ms);
/* For `doctor`: appends a problem's line if the daemon keeps crashing. */
void safe_mode_check(const char *run_dir, struct buf *found);
#endif
