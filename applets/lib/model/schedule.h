/* schedule.h - a job's schedules, as its labels give them. Pure.
 *
 * SCHEDULE_LABEL has one or more cron expressions, separated by semicolons. The labels for the
 * zone, for missed runs and for overlaps have either one value for all schedules, or one for each,
 * also separated by semicolons. An empty value in such a list means the default.
 */
#ifndef SB_MODEL_SCHEDULE_H
#define SB_MODEL_SCHEDULE_H
#include "base/cron.h"

enum { SCHEDULES_MAX = 16 }; /* per job; the managers compute the next time of each in one step */

enum schedule_missed { MISSED_RUN, MISSED_SKIP };
enum schedule_overlap { OVERLAP_SKIP, OVERLAP_REPLACE, OVERLAP_QUEUE };

/* The values of these enums in labels; each list ends with NULL. */
extern const char *const schedule_missed_names[], *const schedule_overlap_names[];

/* The labels' texts, each of which may be NULL. */
struct schedule {
	int is_set; /* `times` and `zones` can be read */
	const char *times, *zones, *missed, *overlap;
};

/* One of a job's schedules. It borrows the labels' texts. */
struct schedule_entry {
	struct slice times, zone;
	struct cron cron;
	enum schedule_missed missed;
	enum schedule_overlap overlap;
};

/* Returns the number of values in a label's text; 0 for NULL. */
uint32_t schedule_count(const char *text);
/* Returns a label's value for the schedule with this index. text may be NULL. */
struct slice schedule_value(const char *text, uint32_t index);
/* Reads the schedule with this index. A policy that cannot be read has its default. Returns 0, or
 * ERR_INVALID with msg, which may be NULL. */
[[nodiscard]] int schedule_read(const struct schedule *all, uint32_t index,
				struct schedule_entry *out, struct errmsg *msg);
/* Returns true if all schedules can be read. */
bool schedule_is_readable(const struct schedule *all);
/* For the API: also refuses lists of different lengths, and a day that never comes. Returns 0, or
 * ERR_INVALID with msg. */
[[nodiscard]] int schedule_check(const struct schedule *all, struct errmsg *msg);
/* Returns the first time after after_ns (Unix ns) at which any of the schedules is due, or 0. */
int64_t schedule_next(const struct schedule *all, int64_t after_ns);
#endif
