/* timefmt.h - times and durations as text. Pure.
 *
 * Times are Unix nanoseconds (int64_t, years 1678-2262), written as RFC 3339 with
 * nanoseconds in UTC. Durations are nanoseconds.
 */
#ifndef SB_BASE_TIMEFMT_H
#define SB_BASE_TIMEFMT_H
#include <stdint.h>
#include "base/slice.h"

#define MS_NS INT64_C(1000000)
#define SECOND_NS INT64_C(1000000000)

/* A calendar date in the proleptic Gregorian calendar. */
struct date {
	int64_t year;
	int64_t month;	/* 1 - 12 */
	int64_t day;	/* 1 - 31 */
};
/* Convert between dates and days since 1970-01-01. */
int64_t date_to_days(struct date d);
struct date date_from_days(int64_t days);

enum { TIME_TEXT_MAX = 40 };

/* Writes "2026-11-24T00:22:22.123456789Z", without trailing zeros in the fraction. 0 gives Go's
 * zero time, "0001-01-01T00:00:00Z". */
void time_format(int64_t unix_ns, char out[TIME_TEXT_MAX]);
/* Parses RFC 3339 with an optional fraction and any offset. Year 1 gives 0. 0 or ERR_INVALID. */
int time_parse(struct slice text, int64_t *unix_ns);
/* Parses "1h30m", "10s", "1.5s", "300ms", "5us", "7ns", "0" like Go's ParseDuration, but no
 * negative duration. 0 or ERR_INVALID. */
int duration_parse(struct slice text, int64_t *ns);
/* Writes "1h30m0s", "10s", "300ms" like Go's Duration.String. */
void duration_format(int64_t ns, char out[TIME_TEXT_MAX]);
/* Writes a duration in docker's words: "Less than a second", "5 seconds", "About a minute", "3
 * minutes", "About an hour", "2 hours", "3 days", "2 weeks", "5 months", "2 years". */
void duration_words(int64_t ns, char out[TIME_TEXT_MAX]);
/* Parses "64m", "1.5g", "512k", "10b", "1024" into bytes (powers of 1024), like docker's
 * units.RAMInBytes. 0 or ERR_INVALID. */
int size_parse(struct slice text, int64_t *bytes);

/* Returns 0 for a time before 2020: a host without a battery has not learnt the time yet. */
static inline int time_is_set(int64_t wall_ns)
{
	return wall_ns >= INT64_C(1577836800) * SECOND_NS;
}
#endif
