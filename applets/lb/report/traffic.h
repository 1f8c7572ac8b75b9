/* traffic.h - `swarmbox lb top`: a table of routes and backends with their traffic. Pure. */
#ifndef SB_APPLETS_LB_REPORT_TRAFFIC_H
#define SB_APPLETS_LB_REPORT_TRAFFIC_H
#include "applets/lib/cli/cli.h"

struct traffic_options {
	struct option_number format;
	int no_stream;
};

extern const struct option traffic_options[];

/* Runs the command. ask: appends the lines of report_stats (report.h), maybe among other lines, and
 * returns the number of lbs that have answered. */
int traffic_show(struct cli *cli, int (*ask)(struct buf *out));
#endif
