/* published.h - events and effects between a worker and its lb and dns. Pure. */
#ifndef SB_STEP_PUBLISHED_H
#define SB_STEP_PUBLISHED_H
#include "base/slice.h"

/* Comes at the start, after EFFECT_TRAFFIC, and within SESSION_LOAD_MS after each change. */
struct event_traffic {
	struct slice lines;	/* lb's counters, as from report_stats (lb/report/report.h) */
};

struct event_ports_status {
	struct slice body;	/* the published ports that lb serves on this node: lines that
				 * changed (applets/lb/routing/lb.h) */
	int whole;		/* these are all lines: forget the earlier ones */
};

struct event_published {	/* the answer to EFFECT_PUBLISH */
	struct slice why;	/* why it failed; empty: the file is written */
};

struct effect_publish {		/* answered by EVENT_PUBLISHED */
	struct slice name;	/* of a file in the daemon's runtime folder */
	struct slice body;	/* its new content, whole lines */
	int append;		/* keep the present content, and add this */
};
#endif
