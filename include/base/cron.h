/* cron.h - schedules: "30 3 * * mon-fri", as in crontab(5), and time zones. Pure.
 *
 * An expression has five fields: minute, hour, day of the month, month, day of the week (0 and 7:
 * Sunday). A field is * or a list of numbers, names and ranges, each with an optional step: "1,15",
 * "mon-fri", "0-59/5". If both days are restricted, one of them has to match. @hourly, @daily,
 * @weekly, @monthly and @yearly stand for the usual expressions.
 *
 * A zone is the POSIX form of TZ (IEEE Std 1003.1, chapter 8.3) with rules of the form Mm.w.d:
 * "CET-1CEST,M3.5.0,M10.5.0/3". Periods that depart from the rule may follow, each after a blank,
 * as "FROM-TO=OFFSET": two Unix times, and the seconds east of UTC. When the clocks change, a time
 * that does not exist counts an hour later, and a time that exists twice counts once. But if the
 * hour begins with a star, such a time counts twice, so that the schedule does not pause.
 */
#ifndef SB_BASE_CRON_H
#define SB_BASE_CRON_H
#include <stdint.h>
#include "base/err.h"
#include "base/slice.h"

/* Private: when the clocks change, every year. */
struct zone_rule {
	int64_t month, week, weekday;	/* the week's day of the month; week 5 is the last one */
	int64_t second;			/* of that day, in the time before the change */
};

struct cron {				/* private: a bit for each value */
	uint64_t minutes, hours, days, months, weekdays;
	int any_hour, any_day, any_weekday;	/* the field begins with a star */
	int64_t standard, summer;	/* seconds east of UTC */
	struct zone_rule begin, end;	/* of summer time; month 0: the zone has no summer time */
	struct slice periods;		/* that depart from the rule */
};

/* Reads an expression and its zone ("" is UTC), which must outlive *out. Returns 0, or ERR_INVALID
 * with msg. */
int cron_parse(struct slice text, struct slice zone, struct cron *out, struct errmsg *msg);
/* Returns the first time after this one (Unix ns) that the schedule names; 0 if the next eight
 * years have no such time. */
int64_t cron_next(const struct cron *c, int64_t after_ns);
/* Returns the seconds by which a zone is east of UTC at that time; 0 if the text is no zone. */
int64_t cron_zone_offset(struct slice zone, int64_t unix_ns);
#endif
