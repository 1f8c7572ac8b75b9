/* error_streak.h - a time in which a route has answered nearly only with 5xx. Pure.
 *
 * Each node follows its own lb (worker/reports/route_answers.h), and the leader follows the sum of
 * all nodes (applets/manager/health/failing_routes.h). Both use these rules.
 *
 * docs/reference/health.md has the rules that users see.
 */
#ifndef SB_MODEL_ERROR_STREAK_H
#define SB_MODEL_ERROR_STREAK_H
#include <stdint.h>

enum {
	ERROR_STREAK_ANSWERS = 20, /* fewer answers prove nothing */
	ERROR_STREAK_PERCENT = 90, /* more than this share of the answers are errors */
	ERROR_STREAK_RECOVERY = 10, /* so many more good answers than errors end a streak */
	ERROR_STREAK_CALM_S = 300, /* one more is enough after so long a time without an error */
	ERROR_STREAK_IDLE_S = 3600, /* after this time, none is needed */
};

/* The answers of one period. */
struct error_count {
	uint64_t answers, errors; /* the answers include the errors */
	int64_t first_ns, last_ns;
};

/* Zeroed at first. */
struct error_streak {
	struct error_count count; /* read; no errors: there is no streak. last_ns: its last error */
	int64_t surplus; /* private: recent good answers, less the errors among them */
};

/* Adds a period's answers, which may begin a streak, or dilute it so that it ends. */
void error_streak_add(struct error_streak *s, const struct error_count *more);
/* Ends the streak if the route has recovered, or has long been idle. The answers since the last
 * call count as simultaneous. */
void error_streak_review(struct error_streak *s, int64_t now_ns);
#endif
