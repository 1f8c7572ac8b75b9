/* task_names.h - fills in a task's DNS names and flags in the netmap. Pure. */
#ifndef SB_APPLETS_MANAGER_DISPATCH_TASK_NAMES_H
#define SB_APPLETS_MANAGER_DISPATCH_TASK_NAMES_H
#include "applets/lib/net/netmap.h"

struct node;
struct service;
struct strings;
struct task;

/* Bytes of a host name: the engine's default, and the kernel's limit. */
enum { TASK_NAMES_SHORT_ID = 12, TASK_NAMES_HOST_MAX = 64 };

/* Sets the names (allocated in `a`), the flags and the MAC address of a task that has been assigned
 * to the node `home`. to->address must be set. A user's stop or restart marks the task as closed,
 * which removes it from DNS and routes even if it is the service's last task. */
void task_names_fill(struct arena *a, const struct task *t, const struct node *home,
		     struct netmap_task *to);
/* Returns true for a project's service or job that has one replica, once a deploy has set its
 * is_confined (pass/confinement.h). Its task then connects from the service's virtual IP
 * (NETMAP_SINGLE). */
bool task_names_is_single(const struct service *s);
/* Returns the alias that only the first of several replicas has, such as "shop-web-1"; NULL if all
 * aliases lead to the service. */
const char *task_names_of_first(struct arena *a, const struct service *s);
/* After task_names_fill, adds the name that Compose would give the container, such as "shop-web-2".
 * For a service with one replica, that name is already among the service's aliases. */
void task_names_add_replica(struct arena *a, const struct service *s, const struct task *t,
			    const struct strings *aliases, struct netmap_task *to);
/* After task_names_fill, marks the task as its service's only replica. A host name that is also an
 * alias then resolves only to the virtual IP, which outlives the task. */
void task_names_make_sole(const struct strings *aliases, struct netmap_task *to);
#endif
