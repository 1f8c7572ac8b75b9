/* step_context.h - what every part of the worker gets: the configuration, the current step's time
 * and effects, random numbers and the timer. Pure.
 *
 * Calls no other part. */
#ifndef SB_APPLETS_WORKER_STEP_CONTEXT_H
#define SB_APPLETS_WORKER_STEP_CONTEXT_H
#include "applets/worker/config.h"
#include "base/rng.h"
#include "applets/lib/step/step.h"

struct step_context {
	struct worker_config config;
	struct rng rng;
	struct problems problems; /* found by the worker itself */
	uint64_t last_id; /* the last id given to an engine call or a job */
	uint64_t retry_ms; /* the earliest retry of a task or network; 0: none */
	int64_t started_ns; /* Unix ns of the daemon's start */
	struct effects *fx; /* this and all following fields belong to the current step */
	struct arena *arena; /* the arena of fx */
	uint64_t now_ms;
	int64_t wall_ns;
};

/* Returns the level of the binary that runs (model/level.h). */
uint32_t step_context_level(const struct step_context *step);
/* Makes sure that the timer runs at when_ms or earlier. */
void worker_retry_at(struct step_context *step, uint64_t when_ms);
/* Returns 2^tries x first_ms, at most max_ms, minus a random part of up to a quarter. */
uint64_t worker_backoff(struct step_context *step, unsigned tries, uint64_t first_ms,
			uint64_t max_ms);
/* Returns why the daemon is about to end. */
enum exit_reason step_context_exit_reason(const struct step_context *step);
/* Appends the worker's and the driver's problems, as problems_write does. */
void step_context_problems(const struct step_context *step, struct buf *lines);
#endif
