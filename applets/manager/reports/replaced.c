/* Implements replaced.h. */
#include "applets/manager/reports/replaced.h"
#include <string.h>

/* Returns a manager that votes, is reachable, and has the same hostname and address as the dead
 * one. */
static const struct api_manager *find_successor(const struct api_context *view,
						const struct api_manager *old,
							const struct node *dead)
{
	for (uint32_t i = 0; i < view->manager_count; i++) {
		const struct api_manager *m = &view->managers[i];
		const struct node *node = state_node(view->state, m->node_id);

		if (m != old && node && m->votes && m->reachable &&
		    strcmp(m->node_id, old->node_id) != 0 && strcmp(m->addr, old->addr) == 0 &&
		    node->description.hostname && dead->description.hostname &&
		    strcmp(node->description.hostname, dead->description.hostname) == 0)
			return m;
	}
	return NULL;
}

void replaced_retire(const struct api_context *view)
{
	for (uint32_t i = 0; i < view->manager_count; i++) {
		const struct api_manager *m = &view->managers[i];
		const struct node *stored = state_node(view->state, m->node_id), *by;
		struct node node;

		if (m->reachable || !stored || stored->spec.role != ROLE_MANAGER ||
		    !find_successor(view, m, stored) ||
		    txn_touches(view->txn, OBJECT_NODE, m->node_id) || !txn_has_room(view->txn, 1))
			continue;
		by = state_node(view->state, find_successor(view, m, stored)->node_id);
		node = *stored;
		node.spec.role = ROLE_WORKER;
		txn_put(view->txn, OBJECT_NODE, &node);
		effects_log(view->fx, LOG_INFO, "node %s is down, and %s has its name and address: "
			    "it is no longer a manager", m->node_id, by->meta.id);
	}
}
