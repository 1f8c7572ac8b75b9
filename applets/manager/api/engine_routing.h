/* engine_routing.h - finds the node whose engine answers for a task's container or volume. Pure.
 *
 * The problem: `docker exec` or `docker logs` asks the client's own engine, but the task's
 * container may run on any node. So each request to the engine is looked at first. If it names a
 * task's container or volume, it gets that node and the container's id; the daemon then proxies it.
 *
 * A node reports its containers' ids itself. So only well-formed ids count, names come before ids,
 * and an id that two tasks claim leads nowhere.
 *
 * A worker has no state, and knows only Compose's names of its own containers. These names also
 * come first while a manager has no leader, because its state may be old.
 *
 * The answer is that engine's, with its own ids of networks.
 *
 * docs/reference/api.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_API_ENGINE_ROUTING_H
#define SB_APPLETS_MANAGER_API_ENGINE_ROUTING_H
#include "applets/manager/state/state.h"
#include "http/parse.h"

enum { ENGINE_ROUTING_ID_LEN = 64 }; /* of an engine's ids */

/* All texts are in the arena. */
struct engine_route {
	const char *refusal; /* why no engine may answer; or NULL */
	const char *node_id; /* NULL: that of `exec`, or else the request is no task's */
	const char *target; /* for that node's engine */
	const char *word; /* the client's for the container, or NULL */
	int is_name; /* that word is no id */
	const char *exec; /* the exec instance that the request is about, or NULL */
	int creates_exec;
	/* For the audit log: a task's or volume's id, and what is done to it; or NULL. */
	const char *object_id, *action;
	const struct volume *volume; /* to inspect or remove, or NULL; borrowed from the state */
	struct slice body; /* of `create` or `connect`, with ids in place of tasks' names */
};

struct engine_routing_origin {
	const struct state *state; /* NULL on a worker */
	const char *node_id; /* of the node that the client asks */
	int has_leader; /* else the state may be too old to say where a volume is */
	struct slice body; /* of the request, once it is read */
	struct slice locals; /* that node's list of containers; may be empty */
	struct list names; /* struct netview_name: those of that node's containers */
};

struct engine_route engine_routing_find(struct arena *a, struct engine_routing_origin o,
					const struct http_head *head);
/* Returns the id of the task's container, or NULL. */
const char *engine_routing_container_id(const struct task *t);
#endif
