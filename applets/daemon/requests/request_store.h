/* request_store.h - the request log on a node's disk (routes/request_log.h). I/O.
 *
 * The folder has files named LOG-ID.SERIES.NUMBER, with one request, an entry, in each line. A
 * series is a sequence of numbered files. A space is the set of all logs of one project. When a
 * space exceeds its size limit, its largest series loses its oldest file. New entries come from the
 * spool, a file that the load balancer writes.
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
	/* the most bytes that one read takes from each series of files */
	REQUEST_STORE_PAGE_BYTES = 64 << 10,
	/* with more files in the folder, only projects listed in `spaces` get a new file */
	REQUEST_STORE_UNKNOWN_MAX = 4096,
};

/* Set `folder`; the rest is zeroed at first. */
struct request_store {
	const char *folder; /* it is created with the first entry */
	/* the keys are the projects' parts of the log (spaces) that are in use. The caller fills
	 * it */
	struct map spaces;
	bool is_complete; /* `spaces` lists all spaces that exist */
	struct map losses; /* private: a log's id -> the entries that could not be written */
};

/* Frees both maps. */
void request_store_done(struct request_store *s);
/* Stores the request lines that the load balancer has written to its spool file. Skips invalid
 * lines and those of removed projects. Returns 0, or the last error of io/file.h with msg; the log
 * then counts the lost entries. */
[[nodiscard]] int request_store_add(struct request_store *s, struct slice spool,
				    struct errmsg *msg);
/* Deletes the log files of removed projects. Returns true if any files remain. */
bool request_store_sweep(struct request_store *s);
/* Appends the log entries that `page` asks for to `frames`, and sets out->next and out->is_end.
 * Returns 0, or an error of io/file.h. */
[[nodiscard]] int request_store_read(const struct request_store *s,
				     const struct effect_requests *page, struct buf *frames,
				     struct event_requests *out, struct errmsg *msg);
#endif
