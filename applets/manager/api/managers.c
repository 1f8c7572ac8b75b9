/* Searches and counts the members of Raft's configuration. Implements parts of api.h and
 * private.h. */
#include <string.h>
#include "applets/manager/api/private.h"

const struct api_manager *api_manager_find(const struct api_context *turn, const char *node_id)
{
	const struct api_manager *found = NULL;

	for (uint32_t i = 0; i < turn->manager_count; i++) {
		const struct api_manager *m = &turn->managers[i];

		if (strcmp(m->node_id, node_id) == 0 && (!found || m->votes))
			found = m;
	}
	return found;
}

void count_managers(const struct api_context *turn, int *all, int *reachable)
{
	*all = *reachable = 0;
	for (uint32_t i = 0; i < turn->manager_count; i++) {
		const struct api_manager *m = &turn->managers[i];

		if (api_manager_find(turn, m->node_id) != m)
			continue;
		++*all;
		*reachable += m->reachable;
	}
}

const struct api_manager *monitor_leader(const struct api_context *turn)
{
	for (uint32_t i = 0; i < turn->manager_count; i++) {
		if (turn->managers[i].leader)
			return &turn->managers[i];
	}
	return NULL;
}
