/* sizes.h - how many bytes the nodes' volumes have. Pure.
 *
 * Sizes change all the time, so the log has none. A node measures when the leader asks, which it
 * does for a user's request; a new leader knows no size.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_SIZES_H
#define SB_APPLETS_MANAGER_VOLUMES_SIZES_H
#include "base/map.h"
#include "applets/lib/model/session.h"

enum {
	/* after this time without an answer, a node may be asked again */
	SIZES_PATIENCE_MS = 60000,
	/* Measuring reads all of a volume's folders. So a node pauses afterwards, for this multiple
	 * of the time that it took, however often users ask. */
	SIZES_REST_FACTOR = 3,
	SIZES_RECENT_MS = 5000,
	SIZES_LOGS_LEVEL = 8, /* the first level at which a node measures the logs of stacks */
};

struct sizes {
	struct map nodes; /* private: node id -> its sizes */
};

void sizes_init(struct sizes *s);
/* Forgets all sizes, and frees their memory. */
void sizes_reset(struct sizes *s);
void sizes_forget(struct sizes *s, const char *node_id);
/* Returns true if the caller must now send `measure_volumes` to the node. */
bool sizes_ask(struct sizes *s, const char *node_id, uint64_t now_ms);
/* Stores a part of a node's answer. Ignores it unless the node was asked. */
void sizes_report(struct sizes *s, const char *node_id, const struct session_holdings *in,
		  uint64_t now_ms);
/* Returns true if the node was asked, and its answer is still expected. */
bool sizes_is_awaited(const struct sizes *s, const char *node_id, uint64_t now_ms);
/* Returns true if the node was asked within SIZES_RECENT_MS, and so has listed its volumes
 * again. */
bool sizes_is_recent(const struct sizes *s, const char *node_id, uint64_t now_ms);
/* Returns the last size that the node has reported, in bytes; -1 if it is not known. */
int64_t sizes_find(const struct sizes *s, const char *node_id, const char *name);
/* Returns the bytes of the volume's failover copies on the node, and of the replaced contents that
 * are kept beside the volume. */
int64_t sizes_find_stored(const struct sizes *s, const char *node_id, const char *name);
/* Returns the part of sizes_find_stored that the volume's replaced contents (old data) take. */
uint64_t sizes_find_former(const struct sizes *s, const char *node_id, const char *name);
/* Returns the bytes of the logs of a stack's containers on that node, or -1. */
int64_t sizes_find_logs(const struct sizes *s, const char *node_id, const char *stack);
/* Returns what the node has last reported about a replaced content of the volume, without its
 * texts; or NULL. The result is valid until the next report. `ending` selects the content, as in
 * struct session_content, and `a` is scratch memory. */
const struct session_content *sizes_find_content(struct arena *a, const struct sizes *s,
						 const char *node_id, const char *name,
						 const char *ending);
#endif
