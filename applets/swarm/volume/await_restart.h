/* await_restart.h - waits until the services run again that a move or an import has stopped. Pure.
 *
 * The user's next command usually needs them. The data is in place whatever becomes of them, so a
 * service that does not start gets a warning, and the exit status stays 0. The waiting ends a few
 * seconds after a task was last seen starting without a failure, after WAITING_STALL_MS, or with
 * Ctrl-C.
 *
 * is_quiet: only the warnings are printed. Jobs, the services of `compose run` and stopped services
 * are not awaited.
 */
#ifndef SB_APPLETS_SWARM_VOLUME_AWAIT_RESTART_H
#define SB_APPLETS_SWARM_VOLUME_AWAIT_RESTART_H
#include "applets/lib/cli/cli.h"

void await_restart_of_services(struct cli *cli, const struct strings *names, int is_quiet);
/* Waits for the users of the volume, and of the rest of its set. */
void await_restart_of_volume(struct cli *cli, const char *name, int is_quiet);
#endif
