/* Converts what 0.6 has stored. Implements steps_from_level_5 of steps.h. */
#include "applets/manager/migrate/old_projects.h"
#include "applets/manager/migrate/steps.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/project.h"

/* Marks nodes that are too old as disconnected, so that no control loop gives them tasks or
 * data. */
static void refuse_older_nodes(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_NODE); e; e = map_next(e)) {
		struct node n = *(const struct node *)state_entry(e);
		const bool is_up =
			n.status.state == NODE_READY || n.status.state == NODE_DISCONNECTED;

		if (!is_up || !node_is_older(&n))
			continue;
		if (node_is_refused(&n) && slice_is(slice_of(n.status.message), OLDER_NODE_MESSAGE))
			continue;
		if (!txn_has_room(pass->txn, 1))
			return;
		n.status.state = NODE_DISCONNECTED;
		n.status.message = OLDER_NODE_MESSAGE;
		txn_put(pass->txn, OBJECT_NODE, &n);
	}
}

/* Adds the labels for host-dependent settings to the services of older Compose projects
 * (old_projects.h). A spec keeps its version, so no task is replaced, and no job runs again. */
static void give_projects_needs(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_SERVICE);
	     e && txn_has_room(pass->txn, 1); e = map_next(e)) {
		const struct service *s =
			old_projects_convert_service(pass->arena, pass->state, state_entry(e));

		if (s)
			txn_put(pass->txn, OBJECT_SERVICE, s);
	}
}

static void record_project(struct pass *pass, const char *name)
{
	char id[ID_LEN + 1];

	if (!name || !txn_has_room(pass->txn, 1))
		return;
	volume_id(name, id);
	if (txn_touches(pass->txn, OBJECT_PROJECT, id))
		return;
	const struct project_record *r = old_projects_derive_record(pass->arena, pass->state, name);

	if (r)
		txn_put(pass->txn, OBJECT_PROJECT, r);
}

/* Gives each Compose project a record. Up to 0.4, `up` wrote no record, and later versions wrote
 * none while a node was that old. After `down`, only its folders show that a project exists. */
static void record_projects(struct pass *pass)
{
	const struct state *s = pass->state;

	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);

		record_project(pass, old_projects_of_spec(&service->spec));
	}
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e))
		record_project(pass, old_projects_of_volume(pass->arena, state_entry(e)));
}

migration_step *const steps_from_level_5[] = {
	refuse_older_nodes,
	give_projects_needs,
	record_projects,
	NULL,
};
