/* interface.h - a task's interface in one network, and networks that are no overlays. Pure.
 *
 * Docker's API has no field for a service's fixed address. So such settings are DriverOpts of the
 * attachment (SETTING_OF_INTERFACE in model/settings.h), which every client sends back.
 *
 * A direct network is a network of the swarm with the driver macvlan or ipvlan: the managers choose
 * the addresses, and each node creates it on its parent interface. A local network belongs to a
 * node's engine, and services name it. Neither has virtual IPs, nor a part in the netmap.
 */
#ifndef SB_MODEL_INTERFACE_H
#define SB_MODEL_INTERFACE_H
#include "applets/lib/model/table.h"

struct network_spec;
struct network_target;
struct node_description;
struct task_spec;

#define INTERFACE_PARENT_OPTION "parent"
#define INTERFACE_NAME_OPTION	"com.docker.network.endpoint.ifname"

/* Returns true for macvlan and ipvlan. driver may be NULL. */
bool interface_is_direct_driver(const char *driver);
/* Returns true if the target is the name of a local network. */
bool interface_is_local(const struct network_target *target);
/* Returns the IPv4 address that a user has chosen, or NULL. */
const char *interface_address(const struct network_target *target);
/* Returns true if the spec has an address of any kind that two tasks cannot share. */
bool interface_is_fixed(const struct task_spec *spec);
/* Returns true if the node has the parent interface of a macvlan or ipvlan network. Docker itself
 * creates a VLAN interface such as eth0.10; Podman does not. */
bool interface_has_parent(const struct node_description *node, const struct network_spec *network);
/* Returns the option for a field of `docker run --network`, such as "ip"; or NULL. */
const char *interface_option(struct arena *a, const char *field);
/* Checks the text of one option. 0, also for an unknown option; or ERR_INVALID with msg. */
[[nodiscard]] int interface_check_option(const char *key, const char *value, struct errmsg *msg);
/* Returns the options without swarmbox's own, in a. */
struct labels interface_engine_options(struct arena *a, const struct labels *options);
#endif
