/* clear_text.h - the rule of `health` for a swarm that has not chosen its encryption. Pure. */
#ifndef SB_APPLETS_MANAGER_MONITOR_CLEAR_TEXT_H
#define SB_APPLETS_MANAGER_MONITOR_CLEAR_TEXT_H
#include "applets/manager/monitor/volume_rules.h"

/* Finds the services whose requests one node decrypts, and then sends to another in clear text.
 * Reports one problem for all of them. */
void clear_text_judge(struct call *c, const struct volume_rules *r);
#endif
