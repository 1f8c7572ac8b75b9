/* Implements cron.h. */
#include "base/cron.h"
#include <string.h>
#include "base/ascii.h"
#include "base/timefmt.h"

enum { HOUR = 3600, DAY = 86400, DAYS_AHEAD = 8 * 366 };

/* ---- the expression ---- */

static const char *const months[] = {
	"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec", NULL,
};
static const char *const weekdays[] = { "sun", "mon", "tue", "wed", "thu", "fri", "sat", NULL };

struct cron_field {
	const char *what;
	uint64_t min, max;
	const char *const *names;	/* of min and the following values, or NULL */
};

static const struct cron_field cron_fields[] = {
	{ "minute", 0, 59, NULL }, { "hour", 0, 23, NULL }, { "day of the month", 1, 31, NULL },
	{ "month", 1, 12, months }, { "day of the week", 0, 7, weekdays },
};
enum { CRON_FIELDS = sizeof(cron_fields) / sizeof(cron_fields[0]) };

static const char *const shortcuts[][2] = {
	{ "@hourly", "0 * * * *" }, { "@daily", "0 0 * * *" }, { "@midnight", "0 0 * * *" },
	{ "@weekly", "0 0 * * 0" }, { "@monthly", "0 0 1 * *" }, { "@yearly", "0 0 1 1 *" },
	{ "@annually", "0 0 1 1 *" },
};

static int parse_value(const struct cron_field *f, struct slice text, uint64_t *value)
{
	for (uint64_t i = 0; f->names && f->names[i]; i++) {
		if (slice_is_nocase(text, f->names[i])) {
			*value = f->min + i;
			return 0;
		}
	}
	return slice_to_u64(text, f->max, value) < 0 || *value < f->min ? ERR_INVALID : 0;
}

/* Adds "*", "5", "1-5" or "mon-fri", with an optional step, to the bits. */
static int parse_cron_range(const struct cron_field *f, struct slice text, uint64_t *bits)
{
	struct slice step = text, range = slice_cut(&step, '/'), last = range;
	struct slice first = slice_cut(&last, '-');
	uint64_t from = f->min, to = f->max, by = 1;

	if (step.data && (slice_to_u64(step, UINT32_MAX, &by) < 0 || by == 0))
		return ERR_INVALID;
	if (!slice_is(range, "*")) {
		if (parse_value(f, first, &from) < 0 ||
		    (last.data && parse_value(f, last, &to) < 0))
			return ERR_INVALID;
		if (f->names == weekdays && from > 0 && to == 0)	/* "sat-sun" */
			to = f->max;
		if (to < from)
			return ERR_INVALID;
		if (!last.data && !step.data)
			to = from;
	}
	for (uint64_t i = from; i <= to; i += by)
		*bits |= UINT64_C(1) << i;
	return 0;
}

static int parse_field(const struct cron_field *f, struct slice text, uint64_t *bits)
{
	*bits = 0;
	do {
		if (parse_cron_range(f, slice_cut(&text, ','), bits) < 0)
			return ERR_INVALID;
	} while (text.data);
	return 0;
}

/* Other schedulers begin with the seconds: an error about one field would then mislead. */
static int has_too_many_fields(struct slice text)
{
	for (int i = 0; i < CRON_FIELDS; i++)
		(void)slice_word(&text);
	return slice_word(&text).len > 0;
}

static int parse_expression(struct slice text, struct cron *c, struct errmsg *msg)
{
	uint64_t *bits[] = { &c->minutes, &c->hours, &c->days, &c->months, &c->weekdays };
	struct slice rest = text;

	for (size_t i = 0; i < sizeof(shortcuts) / sizeof(shortcuts[0]); i++) {
		if (slice_is_nocase(slice_trim(text), shortcuts[i][0]))
			rest = slice_of(shortcuts[i][1]);
	}
	if (slice_has_prefix(slice_trim(rest), "@"))
		return errmsg_set(msg, ERR_INVALID, "\"%.*s\" is unknown: use @hourly, @daily, "
				  "@weekly, @monthly, @yearly or five fields", SLICE_SHOWN(text));
	if (has_too_many_fields(rest))
		return errmsg_set(msg, ERR_INVALID, "\"%.*s\" has more than five fields",
				  SLICE_SHOWN(text));
	for (int i = 0; i < CRON_FIELDS; i++) {
		struct slice word = slice_word(&rest);

		if (word.len == 0)
			return errmsg_set(msg, ERR_INVALID, "\"%.*s\" must have five fields: "
					  "minute, hour, day, month, weekday", SLICE_SHOWN(text));
		if (parse_field(&cron_fields[i], word, bits[i]) < 0)
			return errmsg_set(msg, ERR_INVALID, "\"%.*s\" is not a valid %s",
					  SLICE_SHOWN(word), cron_fields[i].what);
		c->any_hour |= i == 1 && word.data[0] == '*';
		c->any_day |= i == 2 && word.data[0] == '*';
		c->any_weekday |= i == 4 && word.data[0] == '*';
	}
	c->weekdays |= c->weekdays >> 7;	/* 7 is Sunday, too */
	return 0;
}

/* ---- the zone ---- */

static char first_char(const struct slice *s)
{
	return s->len ? s->data[0] : '\0';
}

static void skip_chars(struct slice *s, size_t n)
{
	s->data += n;
	s->len -= n;
}

/* Skips "CET" or "<+03>". */
static int skip_name(struct slice *s)
{
	size_t n = 0;

	if (first_char(s) == '<') {
		n = slice_find(*s, '>') + 1;
	} else {
		while (n < s->len && ascii_is_letter(s->data[n]))
			n++;
	}
	if (n < 3 || n > s->len)
		return ERR_INVALID;
	skip_chars(s, n);
	return 0;
}

static int take_zone_number(struct slice *s, int64_t max, int64_t *value)
{
	size_t n = 0;
	uint64_t number;

	while (n < s->len && ascii_is_digit(s->data[n]))
		n++;
	if (slice_to_u64((struct slice){ s->data, n }, (uint64_t)max, &number) < 0)
		return ERR_INVALID;
	*value = (int64_t)number;
	skip_chars(s, n);
	return 0;
}

/* Reads "-1", "5:30" or "3" as seconds. */
static int take_time(struct slice *s, int64_t *seconds)
{
	static const int64_t units[] = { HOUR, 60, 1 };
	int negative = first_char(s) == '-';
	int64_t value;

	if (negative || first_char(s) == '+')
		skip_chars(s, 1);
	*seconds = 0;
	for (int i = 0; i < 3; i++) {
		if (i && first_char(s) != ':')
			break;
		if (i)
			skip_chars(s, 1);
		if (take_zone_number(s, i ? 59 : 167, &value) < 0)
			return ERR_INVALID;
		*seconds += value * units[i];
	}
	if (negative)
		*seconds = -*seconds;
	return 0;
}

/* Reads ",M3.5.0/2". */
static int take_rule(struct slice *s, struct zone_rule *r)
{
	int64_t *values[] = { &r->month, &r->week, &r->weekday };
	static const int64_t highest[] = { 12, 5, 6 };
	static const char before[] = { 'M', '.', '.' };

	if (first_char(s) != ',')
		return ERR_INVALID;
	skip_chars(s, 1);
	for (int i = 0; i < 3; i++) {
		if (first_char(s) != before[i])
			return ERR_INVALID;
		skip_chars(s, 1);
		if (take_zone_number(s, highest[i], values[i]) < 0 || (i < 2 && *values[i] == 0))
			return ERR_INVALID;
	}
	r->second = 2 * HOUR;
	if (first_char(s) != '/')
		return 0;
	skip_chars(s, 1);
	return take_time(s, &r->second);
}

static int parse_zone_rule(struct slice s, struct cron *c)
{
	if (s.len == 0)
		return 0;
	if (skip_name(&s) < 0 || take_time(&s, &c->standard) < 0)
		return ERR_INVALID;
	c->standard = -c->standard;	/* POSIX counts to the west */
	if (s.len == 0)
		return 0;
	c->summer = c->standard + HOUR;
	if (skip_name(&s) < 0)
		return ERR_INVALID;
	if (first_char(&s) != ',') {
		if (take_time(&s, &c->summer) < 0)
			return ERR_INVALID;
		c->summer = -c->summer;
	}
	return take_rule(&s, &c->begin) < 0 || take_rule(&s, &c->end) < 0 || s.len ?
		ERR_INVALID : 0;
}

struct zone_period {
	int64_t from, to, offset;
};

/* Reads "FROM-TO=OFFSET". */
static int take_zone_period(struct slice *periods, struct zone_period *out)
{
	struct slice rest = slice_cut(periods, ' ');

	if (slice_to_i64(slice_cut(&rest, '-'), &out->from) < 0 ||
	    slice_to_i64(slice_cut(&rest, '='), &out->to) < 0 ||
	    slice_to_i64(rest, &out->offset) < 0)
		return ERR_INVALID;
	return out->offset > -DAY && out->offset < DAY ? 0 : ERR_INVALID;
}

static int parse_zone(struct slice s, struct cron *c)
{
	struct zone_period period;

	if (parse_zone_rule(slice_cut(&s, ' '), c) < 0)
		return ERR_INVALID;
	c->periods = s;
	while (s.len) {
		if (take_zone_period(&s, &period) < 0)
			return ERR_INVALID;
	}
	return 0;
}

int cron_parse(struct slice text, struct slice zone, struct cron *out, struct errmsg *msg)
{
	memset(out, 0, sizeof(*out));
	if (parse_zone(zone, out) < 0)
		return errmsg_set(msg, ERR_INVALID, "\"%.*s\" is not a time zone such as "
				  "\"CET-1CEST,M3.5.0,M10.5.0/3\"", SLICE_SHOWN(zone));
	return parse_expression(text, out, msg);
}

/* ---- the next time ---- */

static int64_t weekday_of(int64_t day)
{
	return ((day + 4) % 7 + 7) % 7;		/* 1970-01-01 was a Thursday */
}

/* Returns the local second, since 1970, at which the clocks change in this year. */
static int64_t change_time(const struct zone_rule *r, int64_t year)
{
	int64_t first = date_to_days((struct date){ year, r->month, 1 });
	int64_t next = date_to_days((struct date){ year + r->month / 12, r->month % 12 + 1, 1 });
	int64_t day = first + (r->weekday - weekday_of(first) + 7) % 7 + 7 * (r->week - 1);

	while (day >= next)
		day -= 7;
	return day * DAY + r->second;
}

static int is_summer(const struct cron *c, int64_t utc)
{
	int64_t year = date_from_days((utc + c->standard) / DAY).year, begin, end;

	if (c->begin.month == 0)
		return 0;
	begin = change_time(&c->begin, year) - c->standard;
	end = change_time(&c->end, year) - c->summer;
	return begin < end ? utc >= begin && utc < end : utc >= begin || utc < end;
}

static int64_t offset_at(const struct cron *c, int64_t utc)
{
	struct slice rest = c->periods;
	struct zone_period period;

	while (rest.len && take_zone_period(&rest, &period) == 0) {
		if (utc >= period.from && utc < period.to)
			return period.offset;
	}
	return is_summer(c, utc) ? c->summer : c->standard;
}

int64_t cron_zone_offset(struct slice zone, int64_t unix_ns)
{
	struct cron c = { 0 };

	if (parse_zone(zone, &c) < 0)
		return 0;
	return offset_at(&c, unix_ns / SECOND_NS);
}

static int is_day(const struct cron *c, int64_t day)
{
	struct date d = date_from_days(day);
	int of_month = c->days >> d.day & 1, of_week = c->weekdays >> weekday_of(day) & 1;

	if (!(c->months >> d.month & 1))
		return 0;
	return c->any_day || c->any_weekday ? of_month && of_week : of_month || of_week;
}

/* The offsets around a local day, within which the clocks change at most once. */
struct day_offsets {
	int64_t before, after;
	int64_t change;		/* the first second with the offset `after` */
};

static struct day_offsets find_day_offsets(const struct cron *c, int64_t day)
{
	int64_t early = (day - 1) * DAY;
	struct day_offsets o = { .before = offset_at(c, early), .change = (day + 2) * DAY };

	o.after = offset_at(c, o.change);
	while (o.before != o.after && early + 1 < o.change) {
		const int64_t middle = early + (o.change - early) / 2;

		if (offset_at(c, middle) == o.before)
			early = middle;
		else
			o.change = middle;
	}
	return o;
}

/* Only a time that exists after the change, and not before it, has the new offset. */
static int64_t utc_of(const struct day_offsets *o, int64_t local)
{
	const bool is_new = local - o->before >= o->change && local - o->after >= o->change;

	return local - (is_new ? o->after : o->before);
}

/* Returns the first time of that local day after this one, if it precedes `first`; else `first`.
 * A time that the clocks skip may come after later ones. */
static int64_t next_of_day(const struct cron *c, int64_t day, int64_t after, int64_t first)
{
	const struct day_offsets offsets = find_day_offsets(c, day);

	for (int64_t hour = 0; hour < 24; hour++) {
		for (int64_t minute = 0; minute < 60 && (c->hours >> hour & 1); minute++) {
			const int64_t local = day * DAY + hour * HOUR + minute * 60;
			const int64_t repeated = local - offsets.after;
			int64_t utc = utc_of(&offsets, local);

			if (c->any_hour && utc <= after && repeated >= offsets.change)
				utc = repeated;
			if ((c->minutes >> minute & 1) && utc > after && utc < first)
				first = utc;
		}
	}
	return first;
}

int64_t cron_next(const struct cron *c, int64_t after_ns)
{
	const int64_t after = after_ns / SECOND_NS, today = (after + offset_at(c, after)) / DAY;
	int64_t first = INT64_MAX, last_day = today + DAYS_AHEAD;

	/* A skipped time may fall on the next day, so the days on both sides count, too. */
	for (int64_t day = today - 1; day <= last_day; day++) {
		if (is_day(c, day))
			first = next_of_day(c, day, after, first);
		if (first != INT64_MAX && last_day > day + 1)
			last_day = day + 1;
	}
	return first == INT64_MAX ? 0 : first * SECOND_NS;
}
