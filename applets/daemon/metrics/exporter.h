/* exporter.h - measures this node: its load for the managers, and GET /metrics. I/O. */
#ifndef SB_APPLETS_DAEMON_METRICS_EXPORTER_H
#define SB_APPLETS_DAEMON_METRICS_EXPORTER_H
#include "applets/daemon/metrics/host.h"
#include "io/loop.h"

struct api_server;
struct effect_check;

struct exporter {
	struct loop *loop;
	struct daemon_config *config;
	struct event_queue *queue;
	struct own_node *node;
	struct ports *ports;
	struct working *working;
	struct managing *managing;
	struct manager_disk *disk;
	struct page *page;
	struct helpers *helpers;
	struct daemon_network *network;
	struct own_problems *own_problems;
	struct session_load load;		/* for worker_config */
	struct strings devices;			/* likewise; in devices_arena */
	uint64_t oom_kill_ms;			/* likewise */
	struct arena devices_arena;
	struct metrics_histogram commits;	/* private, as all below */
	uint64_t timed_index, timed_us;		/* the entry whose commit is being timed */
	struct host_ticks ticks;
	int64_t oom_kills;
	struct loop_timer timer;
	struct scrape *scrape;			/* NULL: none is under way */
};

/* Measures the load and lists the devices, now and every SESSION_LOAD_MS, and calls page_follow
 * and network_follow_traffic each time. */
void exporter_start(struct exporter *x);
void exporter_done(struct exporter *x);
/* Times the commits of log entries, one at a time. Call it in each iteration of the loop. */
void exporter_time_commits(struct exporter *x);
/* Answer with the metrics a little later: a client's request, or EFFECT_CHECK with is_metrics. */
void exporter_request(void *exporter, struct api_server *server, uint64_t id);
void exporter_check(struct exporter *x, const struct effect_check *check);
#endif
