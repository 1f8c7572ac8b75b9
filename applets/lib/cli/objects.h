/* objects.h - reads services, tasks, nodes, secrets, configs and the swarm as structs. Pure.
 *
 * A newer manager may answer with a value that this version does not know. A command that needs
 * only a name must not fail because of it. So an unknown value is treated as absent, and a node
 * with an unknown availability as paused. A command that prints such a value, bases a decision on
 * it or sends it back uses the `exact` functions or objects_check, which fail instead. Unknown
 * members are never an error, and specs keep them (model/table.h).
 *
 * `table` describes a struct that begins with struct meta. Its id, a node's host name, and the name
 * of a service, secret or config are never NULL. Results are allocated in `a`, and are empty if the
 * request has failed. The API's networks have another form than the model's, so they remain
 * JSON.
 */
#ifndef SB_APPLETS_CLI_OBJECTS_H
#define SB_APPLETS_CLI_OBJECTS_H
#include "applets/lib/model/node.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/task.h"

struct cli;

/* A list of objects, in the order in which the API has returned them. Zeroed, it is empty. */
struct objects {
	void *items; /* array of the table's struct */
	uint32_t count;
	const struct table *table;
	struct object_source *sources; /* private: one for each item */
};

/* Loops over a struct objects or a struct list: OBJECTS_EACH(node, n, &nodes) */
#define OBJECTS_EACH(type, x, all) \
	for (const struct type *(x) = (all)->items; \
	     (x) && (x) < LIST_AT(all, const struct type, (all)->count); (x)++)

/* Each function sends GET path, and returns 0 or an error of cli_get with msg, which may be NULL.
 * The `exact` functions also return the errors of objects_check, but still fill *out in that
 * case. */
[[nodiscard]] int objects_get(struct cli *cli, struct arena *a, const char *path,
			      const struct table *table, void *out, struct errmsg *msg);
[[nodiscard]] int objects_get_exact(struct cli *cli, struct arena *a, const char *path,
				    const struct table *table, void *out, struct errmsg *msg);
[[nodiscard]] int objects_list(struct cli *cli, struct arena *a, const char *path,
			       const struct table *table, struct objects *out, struct errmsg *msg);
[[nodiscard]] int objects_list_exact(struct cli *cli, struct arena *a, const char *path,
				     const struct table *table, struct objects *out,
				     struct errmsg *msg);

/* Both decode an answer that the caller has already. NULL gives an empty result. */
void objects_decode(struct arena *a, const struct table *table, const struct json *json, void *out);
struct objects objects_of(struct arena *a, const struct table *table, const struct json *array);

/* Returns ERR_INVALID with msg if the item had an unknown value, which was treated as absent; else
 * 0. If item is NULL, checks all items. */
[[nodiscard]] int objects_check(const struct objects *all, const void *item, struct errmsg *msg);
/* Returns an item's JSON, for the members that the API computes and no table has. */
const struct json *objects_json(const struct objects *all, const void *item);
/* Appends a shallow copy of an item of `from` to the list `to`, in a. A new list must be zeroed. */
void objects_add(struct arena *a, struct objects *to, const struct objects *from, const void *item);
/* Both return the matching item, or NULL if there is none or the key is NULL. A node's name is its
 * host name. */
const void *objects_find(const struct objects *all, const char *id);
const void *objects_find_named(const struct objects *all, const char *name);

/* Returns the value of a label, or "". */
const char *objects_label(const struct labels *labels, const char *key);
/* Returns true if the node is ready and active, so that it gets new tasks. */
bool objects_is_usable(const struct node *n);
#endif
