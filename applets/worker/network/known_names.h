/* known_names.h - the names of the netmap that Docker's DNS server must leave to dns. Pure.
 *
 * That server, at 127.0.0.11, answers the host name of every local container in a common network
 * before it asks dns. So a foreign container with the host name "db" would hide a task's own
 * service "db", and all tasks with a published port have the ingress network in common.
 *
 * swarmbox tells that server which names to leave to the swarm, as links to `_swarmbox` in each new
 * container. That list has at most 1,024 names, and lacks the names that the swarm gets later.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_KNOWN_NAMES_H
#define SB_APPLETS_WORKER_NETWORK_KNOWN_NAMES_H
#include "applets/worker/network/data_plane.h"
#include "applets/lib/model/task.h"

/* the limit for one network of a task, as the engine stores each name */
enum { KNOWN_NAMES_MAX = 1024 };

/* Returns the DNS names in a service's netmap record, as a text that the caller frees
 * (mem_free). */
char *known_names_of_record(const struct netmap *map);
/*
 * Returns, in the arena, the names that the engine must not look up in one network of the task. For
 * the ingress network, these are the names in all of the task's networks, service names first. For
 * another network, they are the service names of the task's project or stack, and the aliases of
 * other projects' services with one replica. The engine would otherwise answer such a host name
 * with the task's own address.
 */
struct strings known_names_to_hide(const struct data_plane *d, struct arena *a,
				   const struct task *t, int is_ingress);
#endif
