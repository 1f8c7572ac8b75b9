/* engine_routing.h - finds the node whose engine answers for a task's container or volume. Pure.
 *
 * The problem: `docker exec` or `docker logs` asks the client's own engine, but the task's
 * container may run on any node. So each request to the engine is examined first. If it refers to a
 * task's container or volume, this module returns the node and the container's id, and the daemon
 * proxies the request.
 *
 * Nodes report the ids of their containers themselves. So only well-formed ids are accepted, names
 * take precedence over ids, and an id that two tasks claim is refused.
 *
 * A worker has no state, and knows only the Compose names of its own containers. These names also
 * take precedence while a manager has no leader, because its state may be outdated.
 *
 * The client receives the other engine's answer, which contains that engine's own network ids.
 *
 * docs/reference/api.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_API_ENGINE_ROUTING_H
#define SB_APPLETS_MANAGER_API_ENGINE_ROUTING_H
#include "applets/manager/state/state.h"
#include "http/parse.h"

enum { ENGINE_ROUTING_ID_LEN = 64 }; /* the length of an engine's ids */

/* All texts are in the arena. */
struct engine_route {
	const char *refusal; /* why no engine may answer; or NULL */
	/* the node whose engine answers; NULL if the node follows from `exec`, or the request
	 * concerns no task */
	const char *node_id;
	const char *target; /* the request target to send to that node's engine */
	const char *word; /* the name or id by which the client refers to the container, or NULL */
	int is_name; /* `word` is a name, not an id */
	const char *exec; /* the exec instance that the request is about, or NULL */
	int creates_exec;
	/* For the audit log: a task's or volume's id, and what is done to it; or NULL. */
	const char *object_id, *action;
	/* the volume to inspect or remove, or NULL; borrowed from the state */
	const struct volume *volume;
	/* the new body of `create` or `connect`, with ids in place of tasks' names */
	struct slice body;
};

struct engine_routing_origin {
	const struct state *state; /* NULL on a worker */
	const char *node_id; /* the node that the client has asked */
	int has_leader; /* without a leader, the state may be too old to say where a volume is */
	struct slice body; /* the request's body, once it has been read */
	struct slice locals; /* the list of the containers on the node `node_id`; may be empty */
	/* struct netview_name: the names of the containers on the node `node_id` */
	struct list names;
};

struct engine_route engine_routing_find(struct arena *a, struct engine_routing_origin o,
					const struct http_head *head);
/* Returns the id of the task's container, or NULL. */
const char *engine_routing_container_id(const struct task *t);
#endif
