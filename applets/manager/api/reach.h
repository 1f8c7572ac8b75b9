/* reach.h - finds the node whose engine answers a request about a task's container. Pure.
 *
 * A node reports its containers' ids itself. So only well-formed ids count, names come before ids,
 * and an id that two tasks claim leads nowhere.
 */
#ifndef SB_APPLETS_MANAGER_API_REACH_H
#define SB_APPLETS_MANAGER_API_REACH_H
#include "applets/manager/state/state.h"
#include "http/parse.h"

enum { REACH_ID_LEN = 64 }; /* of an engine's ids */

/* All texts are in the arena. */
struct reach {
	const char *refusal; /* why no engine may answer; or NULL */
	const char *node_id; /* NULL: that of `exec`, or else the request is no task's */
	const char *target; /* for that node's engine */
	const char *word; /* the client's for the container, or NULL */
	int is_name; /* that word is no id */
	const char *exec; /* the exec instance that the request is about, or NULL */
	int creates_exec;
	int is_too_new; /* for the swarm's level, unless the node is the client's own */
};

struct reach reach_find(struct arena *a, const struct state *state, const struct http_head *head);
/* Returns 1 for an engine's full id. */
int reach_is_id(struct slice text);
/* Returns the id of the task's container, or NULL. */
const char *reach_container(const struct task *t);
/* Returns 1 if the task's container stands for its slot: of those with a container, the task that
 * should run, or else the newest. */
int reach_is_current(const struct state *state, const struct task *t);
#endif
