/* container_names.h - which of the node's containers have Compose's names. Pure.
 *
 * The names follow from the node's own tasks, or after a start without a manager from the labels of
 * their containers. So they need no manager, and tell nothing about other nodes.
 *
 * model/condition.h chooses among the containers of one slot. An ended container that the managers
 * have shut down has no name: its slot may run on another node, with newer data.
 */
#ifndef SB_APPLETS_WORKER_CLIENTS_CONTAINER_NAMES_H
#define SB_APPLETS_WORKER_CLIENTS_CONTAINER_NAMES_H
#include "applets/worker/tasks/tasks.h"

/* Returns a list of struct netview_name, in a. Its ids are borrowed until the next step. */
struct list container_names_list(const struct worker_tasks *tasks, struct arena *a);
#endif
