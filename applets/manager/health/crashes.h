/* crashes.h - distinguishes a replica's crash loop from occasional exits of its program. Pure.
 *
 * The state stores only a short task history, and how often each container was restarted. So each
 * manager records the times of the exits for each slot (one replica of a service), whether a new
 * task or a restart of the same container followed.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_CRASHES_H
#define SB_APPLETS_MANAGER_HEALTH_CRASHES_H
#include "applets/manager/state/state.h"

enum crash_loop { LOOP_NONE, LOOP_QUICK, LOOP_SLOW /* the program runs for over five minutes */ };

/* Records a change of a task, and returns the number of new exits that nothing had requested. `all`
 * holds the recent exits of each slot (replica); free it with its values. */
uint64_t crashes_note(struct map *all, const struct change *change);
/* Returns LOOP_NONE, unless t is the newest task of a slot that keeps failing. now_ns: the swarm's
 * time. */
enum crash_loop crashes_find_loop(const struct map *all, const struct task *t, int64_t now_ns);
#endif
