/* kv_view.h - the pairs below a prefix as they were at one moment, read over many steps. Pure.
 *
 * A reader walks the live pairs. Before a command changes or removes a pair that a reader has not
 * reached yet, the store copies the old pair for that reader, and the reader skips pairs that were
 * written after its moment. So a reader costs only the memory of what changes while it reads.
 *
 * A manager sends long lists in pieces, as fast as the client reads. `?recurse` and `?keys` return
 * a consistent snapshot, whereas Docker's lists show each object as it is when its piece is
 * written. If slow clients force the store to keep more than 16 MB of old values, the connection
 * that needs most of them is closed.
 */
#ifndef SB_APPLETS_MANAGER_STATE_KV_VIEW_H
#define SB_APPLETS_MANAGER_STATE_KV_VIEW_H
#include "applets/manager/state/kv.h"

/* Limit for the old pairs that a store copies for all its readers together. Over it the reader with
 * the most copies loses its view. */
enum { KV_VIEW_BYTES_MAX = 16 << 20 };

struct kv_view {
	int is_lost;		/* read: the reader cannot go on */
	struct kv *kv;		/* private, as all below; NULL: it has ended */
	struct kv_view *next, *previous;
	uint64_t index;		/* the reader sees changes up to this one */
	struct pairs kept;
	uint64_t kept_bytes;
	const struct pair *live, *old;	/* the next pair in the store, and in `kept` */
	int is_placed;		/* live and old are valid */
	size_t prefix_len, after_len;
	char prefix[KV_KEY_MAX];
	char after[KV_KEY_MAX + 1];	/* the reader has passed all keys below this one */
};

/* index: of the newest applied entry. v must not move in memory until kv_view_end. kv is const, as
 * its readers are not part of its content. */
void kv_view_begin(struct kv_view *v, const struct kv *kv, struct slice prefix, uint64_t index);
void kv_view_end(struct kv_view *v);
/*
 * 1: *pair is the next pair, or NULL when it is newer than the view. (A skipped pair counts as a
 * call, so that the caller can limit the work of one step.) 0: no more pairs, or is_lost. Valid
 * until the next kv_apply.
 */
int kv_view_next(struct kv_view *v, const struct pair **pair);

/* ---- for kv.c ---- */

/* Before each command: pairs may move in memory. */
void kv_view_note_change(struct kv *kv);
/* Before p is changed or removed. */
void kv_view_keep(struct kv *kv, const struct pair *p);
/* The store goes away. */
void kv_view_lose_all(struct kv *kv);
#endif
