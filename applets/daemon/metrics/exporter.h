/* exporter.h - measures this node: its load for the managers, and GET /metrics. I/O. */
#ifndef SB_APPLETS_DAEMON_METRICS_EXPORTER_H
#define SB_APPLETS_DAEMON_METRICS_EXPORTER_H
#include "applets/web/host.h"
#include "io/loop.h"

struct daemon;
struct effect_check;

/* Zeroed at first. */
struct exporter {
	struct session_load load;		/* for worker_config */
	struct strings devices;			/* likewise; in devices_arena */
	struct arena devices_arena;
	struct metrics_histogram syncs;		/* of the log; disk.c counts them */
	uint64_t sync_us;			/* the last one; written by the syncing thread */
	struct metrics_histogram commits;	/* private, as all below */
	uint64_t timed_index, timed_us;		/* the entry whose commit is being timed */
	struct host_ticks ticks;
	struct loop_timer timer;
	struct scrape *scrape;			/* NULL: none is under way */
};

/* Measures the load and lists the devices, now and every SESSION_LOAD_MS, and calls page_follow
 * each time. */
void exporter_start(struct daemon *d);
void exporter_done(struct daemon *d);
/* Times the commits of log entries, one at a time. Call it in each iteration of the loop. */
void exporter_time_commits(struct daemon *d);
/* Answer with the metrics a little later: a client's request, or EFFECT_CHECK with is_metrics. */
void exporter_request(struct daemon *d, uint64_t id, struct slice body);
void exporter_check(struct daemon *d, const struct effect_check *x);
#endif
