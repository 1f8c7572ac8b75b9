/* Implements older.h. */
#include "applets/lib/model/older.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/node.h"

bool node_is_older(const struct node *n)
{
	/* The first releases name no level, and neither does a node that has yet to report. */
	const bool is_known = n->description.level || n->description.engine.engine_version;

	return is_known && node_level(n) < LEVEL_OLDEST;
}

bool node_is_refused(const struct node *n)
{
	return n && n->status.state == NODE_DISCONNECTED && node_is_older(n);
}
