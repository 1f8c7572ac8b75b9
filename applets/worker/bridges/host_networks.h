/* host_networks.h - a node's local networks, and tasks' interfaces in networks that are no
 * overlays (model/interface.h). Pure. Only for applets/worker.
 *
 * docs/reference/addresses.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_HOST_NETWORKS_H
#define SB_APPLETS_WORKER_HOST_NETWORKS_H
#include "applets/lib/model/table.h"

struct bridges;
struct docker_event;
struct event_engine_reply;
struct network_attachment;
struct task;
struct worker_task;

enum { HOST_NETWORKS_MAX = 256 }; /* the managers store them with the node */

struct host_networks {
	struct arena arena; /* owns drivers */
	struct labels drivers; /* the local networks: name -> driver */
	int is_due; /* the engine's list may have changed */
	uint64_t call, listed_ms;
};

/* Stores the local networks from the engine's list, which is a list of struct bridge. */
void host_networks_set(struct bridges *bridges, const struct list *found);
void host_networks_event(struct bridges *bridges, const struct docker_event *event);
/* Asks for the engine's list, if that is due. */
void host_networks_pump(struct bridges *bridges);
void host_networks_reply(struct bridges *bridges, const struct event_engine_reply *ev);
/* Adds the node's local networks to the attachments of a task that was just assigned, and gives
 * each attachment its options. Leaves out the ingress network if clients reach the task through
 * another network. */
void host_networks_attach(struct worker_task *t);
/* Fills what depends on the network's driver, or on the engine. */
void host_networks_describe(const struct bridges *bridges, struct network_attachment *n);
/* Completes the task's network attachments before its container is created. The request to create
 * it may contain only the first network, so a first network without a gateway for DNS gets the
 * gateway of another. */
void host_networks_complete(const struct bridges *bridges, struct worker_task *t);
/* Announces a started container's addresses in the LANs of its direct networks. Hosts and switches
 * there may still associate an address with another node. */
void host_networks_announce(struct bridges *bridges, const struct task *t);
/* Returns true if the engine sets only the MAC address in a new container's first network. */
bool host_networks_has_one_mac(const struct bridges *bridges);
#endif
