/* Implements step_context.h. */
#include "applets/worker/step_context.h"
#include "applets/lib/model/level.h"

void worker_retry_at(struct step_context *step, uint64_t when_ms)
{
	if (!when_ms)
		when_ms = 1;
	if (!step->retry_ms || when_ms < step->retry_ms)
		step->retry_ms = when_ms;
}

uint64_t worker_backoff(struct step_context *step, unsigned tries, uint64_t first_ms,
			uint64_t max_ms)
{
	uint64_t ms = tries < 16 ? first_ms << tries : max_ms;

	if (ms > max_ms)
		ms = max_ms;
	return ms - rng_below(&step->rng, ms / 4 + 1);
}

uint32_t step_context_level(const struct step_context *step)
{
	return step->config.program && step->config.program->level ? step->config.program->level :
								     LEVEL_OWN;
}

enum exit_reason step_context_exit_reason(const struct step_context *step)
{
	return step->config.program ? step->config.program->exit_reason : EXIT_REASON_NONE;
}

void step_context_problems(const struct step_context *step, struct buf *lines)
{
	problems_write(&step->problems, lines);
	if (step->config.problems)
		problems_write(step->config.problems, lines);
}
