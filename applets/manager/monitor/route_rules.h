/* route_rules.h - the rules of `health` about routes. Pure. */
#ifndef SB_APPLETS_MANAGER_MONITOR_ROUTE_RULES_H
#define SB_APPLETS_MANAGER_MONITOR_ROUTE_RULES_H
#include "applets/manager/monitor/volume_rules.h"

/* Finds the routes that lack a host, a port, a secret or a guard, that answer with errors, or whose
 * HTTPS requests cross the hosts in clear text. Sets *object to the id of each problem's service,
 * or of the swarm, before r gets that problem. */
void route_rules_judge(struct call *c, const struct volume_rules *r, const char **object);
#endif
