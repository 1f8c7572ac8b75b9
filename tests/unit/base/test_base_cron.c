/* Schedules: the times that an expression names, also when the clocks change. */
#include "base/cron.h"
#include "base/timefmt.h"
#include "unit.h"

#define PARIS "CET-1CEST,M3.5.0,M10.5.0/3"
#define CASABLANCA "<+01>-1 1801965600-1804989600=0"
#define SYDNEY "AEST-10AEDT,M10.1.0,M4.1.0/3"

/* Returns the next time after this one, or the error. */
static const char *next_time(const char *expression, const char *zone, const char *after)
{
	static char text[TIME_TEXT_MAX];
	static struct errmsg msg;
	struct cron c;
	int64_t at;

	if (cron_parse(slice_of(expression), slice_of(zone), &c, &msg) < 0)
		return msg.text;
	if (time_parse(slice_of(after), &at) < 0)
		return "a wrong test";
	at = cron_next(&c, at);
	if (!at)
		return "never";
	time_format(at, text);
	return text;
}

TEST(a_schedule_names_its_next_time)
{
	static const struct {
		const char *expression, *zone, *after, *next;
	} cases[] = {
		{ "* * * * *", "", "2026-12-22T18:00:00Z", "2026-12-22T18:01:00Z" },
		{ "*/15 * * * *", "", "2026-12-22T18:50:01Z", "2026-12-22T19:00:00Z" },
		{ "5/20 3,4 * * *", "", "2026-12-22T03:45:00Z", "2026-12-22T04:05:00Z" },
		{ "30 3 * * mon-fri", "", "2026-12-25T03:30:00Z", "2026-12-28T03:30:00Z" },
		{ "0 0 13 * FRI", "", "2026-12-01T00:00:00Z", "2026-12-04T00:00:00Z" },
		{ "0 0 */2 * 1", "", "2026-12-01T00:00:00Z", "2026-12-07T00:00:00Z" },
		{ "0 12 * * 7", "", "2026-12-22T00:00:00Z", "2026-12-27T12:00:00Z" },
		{ "0 12 * * sat-sun", "", "2026-12-26T13:00:00Z", "2026-12-27T12:00:00Z" },
		{ "0 12 * * 5-0", "", "2026-12-27T13:00:00Z", "2027-01-01T12:00:00Z" },
		{ "0 12 * * sun-sun", "", "2026-12-22T00:00:00Z", "2026-12-27T12:00:00Z" },
		{ "*/60 */24 * * *", "", "2026-12-22T00:00:00Z", "2026-12-23T00:00:00Z" },
		{ "*/90 * * * *", "", "2026-12-22T00:00:00Z", "2026-12-22T01:00:00Z" },
		{ "\t5\t3 \t* *\t*\t", "", "2026-12-22T00:00:00Z", "2026-12-22T03:05:00Z" },
		{ " @daily\t", "", "2026-12-22T00:00:00Z", "2026-12-23T00:00:00Z" },
		{ "0 0 29 feb *", "", "2026-12-22T00:00:00Z", "2028-02-29T00:00:00Z" },
		{ "0 0 30 2 *", "", "2026-12-22T00:00:00Z", "never" },
		{ "@yearly", "", "2026-12-22T00:00:00Z", "2027-01-01T00:00:00Z" },
		{ "0 9 * * *", PARIS, "2026-12-22T09:00:00Z", "2026-12-23T08:00:00Z" },
		{ "0 9 * * *", PARIS, "2026-07-01T00:00:00Z", "2026-07-01T07:00:00Z" },
		{ "0 9 * * *", SYDNEY, "2026-12-22T00:00:00Z", "2026-12-22T22:00:00Z" },
		{ "0 9 * * *", SYDNEY, "2026-07-01T00:00:00Z", "2026-07-01T23:00:00Z" },
		{ "0 9 * * *", "<+0530>-5:30", "2026-07-01T04:00:00Z", "2026-07-02T03:30:00Z" },
		/* 2:30 does not exist on the first of these days, and comes twice on the other. */
		{ "30 2 * * *", PARIS, "2026-03-28T12:00:00Z", "2026-03-29T01:30:00Z" },
		{ "30 2 * * *", PARIS, "2026-10-24T12:00:00Z", "2026-10-25T00:30:00Z" },
		{ "30 2 * * *", PARIS, "2026-10-25T00:30:00Z", "2026-10-26T01:30:00Z" },
		/* A schedule for every hour goes on while the clocks repeat one. */
		{ "*/5 * * * *", PARIS, "2026-10-25T00:50:00Z", "2026-10-25T00:55:00Z" },
		{ "*/5 * * * *", PARIS, "2026-10-25T00:55:00Z", "2026-10-25T01:00:00Z" },
		{ "*/5 * * * *", PARIS, "2026-10-25T01:00:00Z", "2026-10-25T01:05:00Z" },
		{ "*/5 * * * *", PARIS, "2026-10-25T01:55:00Z", "2026-10-25T02:00:00Z" },
		{ "@hourly", PARIS, "2026-10-25T00:00:00Z", "2026-10-25T01:00:00Z" },
		{ "@hourly", PARIS, "2026-03-29T01:00:00Z", "2026-03-29T02:00:00Z" },
		{ "*/5 2 * * *", PARIS, "2026-10-25T00:55:00Z", "2026-10-26T01:00:00Z" },
		/* The skipped 2:45 comes after 3:15, and Greenland's 23:30 on the next day. */
		{ "15,45 2,3 * * *", PARIS, "2026-03-29T01:00:00Z", "2026-03-29T01:15:00Z" },
		{ "30 23 * * *", "<-02>2<-01>,M3.5.0/-1,M10.5.0/0", "2026-03-29T01:10:00Z",
		  "2026-03-29T01:30:00Z" },
		/* Ireland's rule has its standard time in summer. */
		{ "30 1 * * *", "IST-1GMT0,M10.5.0,M3.5.0/1", "2026-03-28T12:00:00Z",
		  "2026-03-29T01:30:00Z" },
		{ "0 3 * * *", CASABLANCA, "2027-02-01T00:00:00Z", "2027-02-01T02:00:00Z" },
		{ "0 3 * * *", CASABLANCA, "2027-02-15T00:00:00Z", "2027-02-15T03:00:00Z" },
		{ "0 3 * * *", CASABLANCA, "2027-03-14T00:00:00Z", "2027-03-14T02:00:00Z" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_STR(next_time(cases[i].expression, cases[i].zone, cases[i].after),
			  cases[i].next);
}

TEST(a_wrong_schedule_is_refused)
{
	static const char *const cases[][3] = {
		{ "", "", "\"\" must have five fields: minute, hour, day, month, weekday" },
		{ "* * * *", "",
		  "\"* * * *\" must have five fields: minute, hour, day, month, weekday" },
		{ "* * * * * *", "", "\"* * * * * *\" has more than five fields" },
		{ "0 0 0 * * *", "", "\"0 0 0 * * *\" has more than five fields" },
		{ "@every 5m", "", "\"@every 5m\" is unknown: use @hourly, @daily, @weekly, "
		  "@monthly, @yearly or five fields" },
		{ "60 * * * *", "", "\"60\" is not a valid minute" },
		{ "* 5-3 * * *", "", "\"5-3\" is not a valid hour" },
		{ "* * 0 * *", "", "\"0\" is not a valid day of the month" },
		{ "* * * foo *", "", "\"foo\" is not a valid month" },
		{ "* * * * 1-", "", "\"1-\" is not a valid day of the week" },
		{ "*/0 * * * *", "", "\"*/0\" is not a valid minute" },
		{ "1,,2 * * * *", "", "\"1,,2\" is not a valid minute" },
		{ "* * * * *", "Europe/Paris",
		  "\"Europe/Paris\" is not a time zone such as \"CET-1CEST,M3.5.0,M10.5.0/3\"" },
		{ "* * * * *", "CET-1CEST,M13.5.0,M10.5.0",
		  "\"CET-1CEST,M13.5.0,M10.5.0\" is not a time zone such as "
		  "\"CET-1CEST,M3.5.0,M10.5.0/3\"" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_STR(next_time(cases[i][0], cases[i][1], "2026-12-22T00:00:00Z"), cases[i][2]);
}
