/* route_figures.h - what lb has counted for each route in the last minute. Pure.
 *
 * The node keeps this window itself, so a leader that asks once gets a rate, and no messages are
 * needed while no page is open.
 */
#ifndef SB_APPLETS_WORKER_REPORTS_ROUTE_FIGURES_H
#define SB_APPLETS_WORKER_REPORTS_ROUTE_FIGURES_H
#include "applets/lib/model/session.h"
#include "applets/lib/routes/latency.h"

struct route_figures {
	uint64_t requests, errors;
	struct latency latency;
};

/* One period more than fits into SESSION_FIGURES_MS, because the newest period may just have
 * begun. */
enum { ROUTE_PERIODS = SESSION_FIGURES_MS / SESSION_LOAD_MS + 1 };

/* Zeroed at first. All fields are private. */
struct route_window {
	struct route_figures totals; /* lb's counters at the last reading */
	struct route_period {
		uint64_t read_ms; /* the time of the period's last reading */
		struct route_figures growth;
	} periods[ROUTE_PERIODS];
};

/* Records a reading of lb's counters. With is_baseline, only stores the totals, because the time of
 * their growth is unknown. */
void route_figures_take(struct route_window *w, const struct route_figures *totals, uint64_t now_ms,
			bool is_baseline);
/* Returns the sums of the last SESSION_FIGURES_MS. */
struct route_figures route_figures_sum(const struct route_window *w, uint64_t now_ms);
#endif
