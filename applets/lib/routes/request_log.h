/* request_log.h - the lines of the request log, on their way from lb to a client. Pure.
 *
 * lb must never wait for a disk, and cannot leave its folder. So it only appends to a spool there:
 *
 *	lb/report/kept_requests.h       chooses the requests, and limits their rate
 *	daemon/requests/                moves the spool to the disk, and reads pages from there
 *	worker/streams/log_streams.c    sends the pages like a task's log
 *	manager/api/streams/logs.c      merges the nodes' logs
 *	lib/cli/request_printer.h       sorts and prints them
 *
 * An entry is a JSON object in printable ASCII that begins with its time: a request (report.h), or
 * {"time":...,"route":...,"dropped":N}. A line of the spool is "LOG-ID SERIES ENTRY".
 *
 * Each service has a log, whose id the managers choose (manager/dispatch/request_spaces.h). Logs
 * whose ids begin alike share a space: they have one size limit, and are deleted together.
 */
#ifndef SB_APPLETS_LIB_ROUTES_REQUEST_LOG_H
#define SB_APPLETS_LIB_ROUTES_REQUEST_LOG_H
#include "applets/lib/step/published.h"
#include "base/buf.h"

/* The suffix of the spool, beside lb's netmap. Its users lock it with F_OFD_SETLK. */
#define REQUEST_LOG_SPOOL ".requests"

enum {
	/* the first level whose nodes keep requests, and report routes' figures */
	REQUEST_LOG_LEVEL = 8,
	/* this many first characters of a log's id name its shared size limit */
	REQUEST_LOG_SPACE_LEN = 15,
	REQUEST_LOG_SPOOL_MAX = 4 << 20, /* bytes: it is in memory, and fills without a daemon */
	REQUEST_LOG_ENTRY_MAX = 4096, /* bytes: lb shortens a request's texts to half of that */
};

struct spooled_request {
	struct slice log_id, entry;
	enum request_series series;
	int64_t time_ns;
};

/* Returns the first REQUEST_LOG_SPACE_LEN characters of a log's id, or of a text that begins with
 * that id; borrowed. Logs with the same result share one size limit. */
struct slice request_log_space_of(struct slice log_id);
/* Returns true, and the entry's time, if the line has the form of an entry. The line has no line
 * break. The JSON is not parsed, so any thread may call this function. */
[[nodiscard]] bool request_log_parse_entry(struct slice line, int64_t *time_ns);
/* Parses a line of the spool; *out borrows from it. Returns false for an invalid line. */
[[nodiscard]] bool request_log_parse_spooled(struct slice line, struct spooled_request *out);
/* Appends the start of a line of the spool. */
void request_log_begin_spooled(const char *log_id, enum request_series series, struct buf *out);
/* Appends the start of an entry, up to the end of its time. */
void request_log_begin_entry(int64_t wall_ns, struct buf *out);
/* Appends an entry that counts requests which were not logged. route: a name that needs no escapes,
 * or "" if unknown. */
void request_log_add_dropped(int64_t wall_ns, const char *route, uint64_t count, struct buf *out);
/* Appends an entry as a frame of a log with timestamps (docker/logmux.h). */
void request_log_add_frame(int64_t time_ns, struct slice entry, struct buf *out);
#endif
