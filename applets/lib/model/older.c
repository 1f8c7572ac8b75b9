/* Implements older.h. */
#include "applets/lib/model/older.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/node.h"

bool node_is_older(const struct node *n)
{
	/* Level 0 means either one of the first releases, or a node that has not reported yet. The
	 * engine's version tells them apart. */
	const bool is_known = n->description.level || n->description.engine.engine_version;

	return is_known && node_level(n) < LEVEL_OLDEST;
}

bool node_is_refused(const struct node *n)
{
	return n && n->status.state == NODE_DISCONNECTED && node_is_older(n);
}
