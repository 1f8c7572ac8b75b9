/* request_store.h - the request log on a node's disk (routes/request_log.h). I/O.
 *
 * The folder has files named LOG-ID.SERIES.NUMBER, with one entry in each line. A series grows
 * by new files. When a project exceeds its space, its largest series loses its oldest file.
 *
 * A new project of the same name has another space, so it never sees the old files. The node
 * deletes them by itself once it knows that their space is gone.
 *
 * Nothing is synced. After a power cut or on a full disk, a file may end in a torn line, which the
 * next write ends and all readers skip.
 *
 * These functions wait for the disk, and may run in any one thread.
 */
#ifndef SB_APPLETS_DAEMON_REQUESTS_REQUEST_STORE_H
#define SB_APPLETS_DAEMON_REQUESTS_REQUEST_STORE_H
#include "applets/lib/routes/request_log.h"
#include "base/err.h"
#include "base/map.h"

enum {
	REQUEST_STORE_PROJECT_BYTES = 10 << 20, /* some 30,000 requests */
	REQUEST_STORE_FILE_BYTES = 512 << 10, /* a file ends with the line that exceeds this */
	REQUEST_STORE_PAGE_BYTES = 64 << 10, /* the size of a page, for each series */
	REQUEST_STORE_UNKNOWN_MAX = 4096, /* with more files, only known spaces get a new one */
};

/* Set `folder`; the rest is zeroed at first. */
struct request_store {
	const char *folder; /* it is created with the first entry */
	struct map spaces; /* those in use, without values. The caller fills it */
	bool is_complete; /* `spaces` lists all spaces that exist */
	struct map losses; /* private: a log's id -> the entries that could not be written */
};

/* Frees both maps. */
void request_store_done(struct request_store *s);
/* Stores the lines of a spool, and skips invalid ones and those of spaces that are gone. Returns
 * 0, or the last error of io/file.h with msg; the log then counts the lost entries. */
[[nodiscard]] int request_store_add(struct request_store *s, struct slice spool,
				    struct errmsg *msg);
/* Deletes the files of the spaces that are gone. Returns true if any files remain. */
bool request_store_sweep(struct request_store *s);
/* Appends a page to `frames`, and sets out->next and out->is_end. 0, or an error of io/file.h. */
[[nodiscard]] int request_store_read(const struct request_store *s,
				     const struct effect_requests *page, struct buf *frames,
				     struct event_requests *out, struct errmsg *msg);
#endif
