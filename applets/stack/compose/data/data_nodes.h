/* data_nodes.h - finds the node that has a service's data. Pure.
 *
 * All mounts of a task must be on one host, and tasks that share a mount must run on the same host.
 * So a service's new folder must be created on the node that has its other data, or its tasks could
 * not start.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_DATA_NODES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_DATA_NODES_H
#include "applets/stack/compose/data/release_plan.h"

/* Adds the ids of the nodes whose data of volume v tasks would use. v may be NULL. */
void data_nodes_add(struct arena *a, const struct volume_answer *v, struct strings *nodes);
/* Adds the ids of the nodes that store the service's per-replica volumes. */
void data_nodes_add_slots(const struct project *p, const struct declared_service *d,
			  struct strings *nodes);
/* Sets each service's data_node, added_data_node and has_used_data. Call it after
 * own_folder_choose. */
void data_nodes_locate(const struct release_plan *r);
#endif
