/* error_streak.h - detects a period in which a route answers almost only with 5xx. Pure.
 *
 * Each node tracks its own lb (worker/reports/route_answers.h), and the leader tracks the sum of
 * all nodes (applets/manager/health/failing_routes.h). Both use these rules.
 *
 * docs/reference/health.md has the rules that users see.
 */
#ifndef SB_MODEL_ERROR_STREAK_H
#define SB_MODEL_ERROR_STREAK_H
#include <stdint.h>

enum {
	ERROR_STREAK_ANSWERS = 20, /* the fewest answers that can make a streak */
	/* in a streak, more than this percentage of the answers are errors */
	ERROR_STREAK_PERCENT = 90,
	/* a streak ends when good answers exceed errors by this number */
	ERROR_STREAK_RECOVERY = 10,
	/* after this time without an error, one more good answer than errors ends it */
	ERROR_STREAK_CALM_S = 300,
	/* after this time without an error, it ends without any good answer */
	ERROR_STREAK_IDLE_S = 3600,
};

/* The answers of one period. */
struct error_count {
	uint64_t answers, errors; /* the answers include the errors */
	int64_t first_ns, last_ns;
};

/* Zeroed at first. */
struct error_streak {
	/* read-only; no errors means no streak, and last_ns is the last error's time */
	struct error_count count;
	int64_t surplus; /* private: recent good answers, less the errors among them */
};

/* Adds a period's answers, which may begin a streak, or dilute it so that it ends. */
void error_streak_add(struct error_streak *s, const struct error_count *more);
/* Ends the streak if the route has recovered, or has long been idle. The answers since the last
 * call count as simultaneous. */
void error_streak_review(struct error_streak *s, int64_t now_ns);
#endif
