/* kv_watch.h - reads of the key-value store that wait for a change. Pure.
 *
 * A wait is due when its key (or a key below its prefix) changed after its index, or when its time
 * is up. A change costs nothing for waits on other keys. Any manager may hold waits, not only the
 * leader: its state held all that was acknowledged when the wait began, and only moves forward.
 */
#ifndef SB_APPLETS_MANAGER_API_KV_WATCH_H
#define SB_APPLETS_MANAGER_API_KV_WATCH_H
#include "applets/manager/state/kv.h"
#include "base/map.h"
#include "applets/lib/step/step.h"

enum {
	KV_WATCH_MAX = 4096,		/* as many connections as the API has */
	KV_WATCH_TARGET_MAX = 4096,	/* the longest key, all of it escaped, and parameters */
};

struct kv_wait {
	struct address request;
	uint64_t index;			/* what the client has seen */
	uint64_t deadline_ms;
	int below;			/* key is a prefix */
	struct slice key;
	struct slice target;		/* of the request */
	/* private */
	int due;
	struct kv_wait *next, *previous;	/* of the same key */
};

struct kv_watch {
	struct map keys;	/* private: key, then 'b' for a prefix -> first of the waits */
	struct map requests;	/* private: request -> wait */
	struct map order;	/* private: deadline (0: due), request -> wait */
	uint32_t lengths[KV_KEY_MAX + 1];	/* private: of prefixes, how many have it */
	uint32_t prefixes;	/* private: sum of lengths */
};

void kv_watch_init(struct kv_watch *w);
void kv_watch_done(struct kv_watch *w);
/* Copies what wait says, up to `target`. ERR_LIMIT: too many wait, or target is too long. */
int kv_watch_add(struct kv_watch *w, const struct kv_wait *wait);
/* The client of a request is gone. It need not wait here. */
void kv_watch_drop(struct kv_watch *w, struct address request);
/* struct kv's note; context is the struct kv_watch. */
void kv_watch_note(void *context, struct slice key, uint64_t index);
/* The waits for all keys with this prefix are due. */
void kv_watch_wake(struct kv_watch *w, struct slice prefix);
/* All are due: the state is another one. */
void kv_watch_all(struct kv_watch *w);
/* When kv_watch_take has something: 0 = nothing waits, 1 = now. */
uint64_t kv_watch_deadline(const struct kv_watch *w);
/* Returns the next wait that is due, or NULL. The caller frees it with kv_wait_free. */
struct kv_wait *kv_watch_take(struct kv_watch *w, uint64_t now_ms);
void kv_wait_free(struct kv_wait *wait);
#endif
