/* Implements node_constraint.h. */
#include "applets/stack/compose/data/node_constraint.h"
#include <string.h>

const char *node_constraint_find(const struct declared_service *d, const struct host *host)
{
	const char *constraint =
		d->stored ? persistent_find_constraint(&d->stored->spec, d->spec) : nullptr;

	if (!constraint)
		return nullptr;
	const char *id = constraint + strlen(PERSISTENT_CONSTRAINT);
	const struct node *n = objects_find(&host->nodes, id);

	if (strcmp(id, host->node_id) == 0)
		return id;
	/* Ignore a node that was removed. */
	if (!n)
		return nullptr;
	/* Also ignore this host's former node, from before it joined again. */
	if (strcmp(n->description.hostname, host->name) == 0 && n->status.state == NODE_DOWN)
		return nullptr;
	return id;
}

void node_constraint_add(struct arena *a, struct declared_service *d, const struct host *host)
{
	struct strings *all = &d->spec->task_template.placement->constraints;
	const char *id = node_constraint_find(d, host);
	const char *constraint =
		arena_printf(a, PERSISTENT_CONSTRAINT "%s", id ? id : host->node_id);

	d->is_constrained = 1;
	if (!strings_have(all, constraint))
		*all = strings_with(a, all, constraint);
}
