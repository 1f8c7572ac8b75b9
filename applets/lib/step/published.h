/* published.h - events and effects between a worker and its lb and dns. Pure. */
#ifndef SB_STEP_PUBLISHED_H
#define SB_STEP_PUBLISHED_H
#include "base/id.h"
#include "base/slice.h"

/* Comes at the start, after EFFECT_TRAFFIC, and within SESSION_LOAD_MS after each change. */
struct event_traffic {
	struct slice lines; /* lb's counters, as from report_stats (lb/report/report.h) */
};

/* A node keeps two series of each service's requests, so that a busy site with `access-log` does
 * not push out its errors. */
enum request_series { REQUESTS_NOTABLE, REQUESTS_ORDINARY, REQUEST_SERIES };

/* A position in a service's request log. Zeroed, it is the start. Only the code that reads the
 * log's files interprets it. */
struct request_cursor {
	uint64_t places[REQUEST_SERIES];
};

/* Read the next page of a service's request log. Answered by EVENT_REQUESTS. */
struct effect_requests {
	uint64_t id;
	char log_id[ID_LEN + 1]; /* see routes/request_log.h */
	bool has_tail; /* begin with the last `tail` entries of each series */
	bool is_past; /* true until the reader has reached the log's end for the first time */
	uint64_t tail;
	int64_t since_ns; /* leave out older entries */
	struct request_cursor at;
};

struct event_requests {
	/* the id of the EFFECT_REQUESTS that this answers; 0 only announces that new entries were
	 * stored */
	uint64_t id;
	struct slice frames; /* the entries in order of time, as a log with timestamps */
	struct slice why; /* why the log cannot be read, or empty */
	struct request_cursor next;
	bool is_end; /* there are no further entries at present */
};

struct event_ports_status {
	struct slice body; /* the published ports that lb serves on this node: lines that
				 * changed (applets/lb/routing/lb.h) */
	int whole; /* these are all lines: forget the earlier ones */
};

struct event_published { /* the answer to EFFECT_PUBLISH */
	struct slice why; /* why it failed; empty if the file was written */
};

struct effect_publish { /* answered by EVENT_PUBLISHED */
	struct slice name; /* the name of a file in the daemon's runtime folder */
	struct slice body; /* its new content, whole lines */
	int append; /* keep the present content, and add this */
};
#endif
