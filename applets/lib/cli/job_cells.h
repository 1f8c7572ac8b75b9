/* job_cells.h - formats the managers' report on a job or one-off service as table cells. Pure.
 *
 * The report is a service's member "SwarmboxJob" (applets/manager/api/services/job_outcome.h).
 * Without it, all cells are empty.
 */
#ifndef SB_APPLETS_CLI_JOB_CELLS_H
#define SB_APPLETS_CLI_JOB_CELLS_H
#include "applets/lib/cli/rows.h"
#include "codec/json.h"

/* The cells. Tables show only the first two, which are written for people. */
enum {
	JOB_CELL_LAST_RUN, /* "Failed (3) 5 seconds ago" */
	JOB_CELL_NEXT_RUN, /* "In 4 hours" */
	JOB_CELL_RESULT, /* "completed", "failed" or "stopped" */
	JOB_CELL_ENDED_AT, /* RFC 3339, as is JOB_CELL_NEXT_AT */
	JOB_CELL_NEXT_AT,
	JOB_CELLS
};

/* The entries for a table of struct column. */
/* clang-format off */
#define JOB_COLUMNS \
	{ "LAST RUN", "LastRun" }, { "NEXT RUN", "NextRun" }, { "LAST RESULT", "LastResult" }, \
	{ "LAST RUN AT", "LastRunAt" }, { "NEXT RUN AT", "NextRunAt" }
/* clang-format on */

struct job_cells {
	const char *cells[JOB_CELLS]; /* in the arena; "" if there is nothing to say */
	bool has_report;
	bool is_at_rest; /* no run is under way */
	uint64_t slots,
		completed; /* the tasks of the current run so far, and how many have completed */
};

/* Returns the cells. service: from GET /services?status=true or GET /services/ID, or NULL. now_ns:
 * Unix time. */
struct job_cells job_cells_of(struct arena *a, const struct json *service, int64_t now_ns);
/* Returns how many of the job's columns a table needs for this row: 0, 1 or 2. */
unsigned job_cells_width(const struct job_cells *job);
#endif
