/* Ends the rotation of the swarm's root certificate. Implements a part of private.h. */
#include <stdio.h>
#include "applets/manager/reports/private.h"
#include "applets/manager/authority.h"

/* Returns 1 if some node does not have the new root yet. Checks first the node that it found the
 * last time: a rotation may wait for days, and a swarm may have many nodes. */
static int rotation_waits(struct reports *t, const struct api_context *view,
			  const struct cluster *c)
{
	const struct node *n = state_node(view->state, t->waits_for);
	struct tls_info wanted;

	if (authority_wanted(c, view->arena, &wanted) < 0)
		return 1;
	if (!n || authority_has_changed(&wanted, n))
		n = authority_waits_for(&wanted, view->state);
	snprintf(t->waits_for, sizeof(t->waits_for), "%s", n ? n->meta.id : "");
	return n != NULL;
}

void root_rotation_end(struct reports *t, const struct api_context *view,
		       const struct manager_config *config)
{
	const struct cluster *stored = state_cluster(view->state);
	struct cluster c;

	if (!stored || !stored->rotation || rotation_waits(t, view, stored))
		return;
	c = *stored;
	if (authority_rotation_end(&c, config, view->rng, view->arena) < 0)
		return;
	txn_put(view->txn, OBJECT_CLUSTER, &c);
	effects_log(view->fx, LOG_INFO, "every node has a certificate of the new root: the old "
		    "root and the old join tokens are now invalid");
}
