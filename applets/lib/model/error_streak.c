/* Implements model/error_streak.h. The share of errors alone would end a long streak far too late:
 * an hour of errors outweighs minutes of good answers. So `surplus` tracks by how much the recent
 * good answers exceed the recent errors. */
#include "applets/lib/model/error_streak.h"
#include "base/timefmt.h"

/* Returns true if the share of errors is too low for a streak. A short streak is rated as if it had
 * ERROR_STREAK_ANSWERS answers, because its next answers may still be errors. */
static bool is_streak_diluted(const struct error_count *c)
{
	const uint64_t judged =
		c->answers > ERROR_STREAK_ANSWERS ? c->answers : ERROR_STREAK_ANSWERS;

	return (c->answers - c->errors) * 100 >= judged * (100 - ERROR_STREAK_PERCENT);
}

static bool is_streak_idle(const struct error_streak *s, int64_t now_ns)
{
	return now_ns - s->count.last_ns >= ERROR_STREAK_IDLE_S * SECOND_NS;
}

static bool has_streak_recovered(const struct error_streak *s, int64_t now_ns)
{
	const bool is_calm = now_ns - s->count.last_ns >= ERROR_STREAK_CALM_S * SECOND_NS;

	return s->surplus >= (is_calm ? 1 : ERROR_STREAK_RECOVERY);
}

void error_streak_add(struct error_streak *s, const struct error_count *more)
{
	struct error_count *c = &s->count;

	if (is_streak_idle(s, more->first_ns))
		*s = (struct error_streak){};
	if (!c->errors && !more->errors)
		return;
	if (!c->errors)
		*c = (struct error_count){ .first_ns = more->first_ns, .last_ns = more->last_ns };
	if (more->errors && more->first_ns < c->first_ns)
		c->first_ns = more->first_ns;
	if (more->errors && more->last_ns > c->last_ns)
		c->last_ns = more->last_ns;
	c->answers += more->answers;
	c->errors += more->errors;
	s->surplus += (int64_t)(more->answers - more->errors) - (int64_t)more->errors;
	if (is_streak_diluted(c))
		*s = (struct error_streak){};
}

void error_streak_review(struct error_streak *s, int64_t now_ns)
{
	if (s->surplus < 0)
		s->surplus = 0;
	if (has_streak_recovered(s, now_ns) || is_streak_idle(s, now_ns))
		*s = (struct error_streak){};
}
