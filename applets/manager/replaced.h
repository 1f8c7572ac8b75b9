/* replaced.h - demotes managers whose host was installed again. Pure.
 *
 * A removed manager may also return with outdated data, as after the reset of a virtual machine. If
 * it finds another manager among the nodes that it knew, it stops leading, and `swarmbox info` says
 * what to do. If it knows no other node, it continues as a swarm of its own.
 */
#ifndef SB_APPLETS_MANAGER_REPLACED_H
#define SB_APPLETS_MANAGER_REPLACED_H
#include "applets/manager/api/api.h"

/* When a host was installed again, its new node has joined with the same name and address. The old
 * manager can never answer there, so it must not count towards the majority: writes its demotion
 * into view->txn. */
void replaced_retire(const struct api_context *view);
#endif
