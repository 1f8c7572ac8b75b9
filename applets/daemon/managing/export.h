/* export.h - writes a manager as one text, for a backup. I/O.
 *
 *	length u32, node.json; length u32, the identity (identity_build); then the state, with
 *	everything that the manager has recorded (manager_snapshot_all)
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_EXPORT_H
#define SB_APPLETS_DAEMON_MANAGING_EXPORT_H
#include "applets/daemon/store/identity.h"
#include "base/sink.h"

/* The request that `swarmbox backup` sends to a running manager. Only root is allowed, because the
 * answer contains keys. */
#define EXPORT_PATH "/v1/backup"

enum { EXPORT_NODE_MAX = 65536 };	/* limit for node.json */

/* Writes the manager. Afterwards m cannot be used for anything else (manager_snapshot_all).
 * ERR_NOT_FOUND: it has not recorded anything yet. Or the sink's error. */
int export_write(const struct manager_config *node, const struct identity *trust,
		 struct manager *m, struct sink *sink);
#endif
