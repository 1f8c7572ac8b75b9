/* replaced.h - demotes managers whose host was installed again. Pure.
 *
 * docs/reference/nodes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_REPORTS_REPLACED_H
#define SB_APPLETS_MANAGER_REPORTS_REPLACED_H
#include "applets/manager/api/api.h"

/* When a host was installed again, its new node has joined with the same name and address. The old
 * manager can never answer there, so it must not count towards the majority: writes its demotion
 * into view->txn. */
void replaced_retire(const struct api_context *view);
#endif
