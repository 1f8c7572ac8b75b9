/* Implements stop_time.h. */
#include "applets/lib/model/stop_time.h"
#include "base/timefmt.h"
#include "applets/lib/model/hooks.h"

/* Keeps the sums of such times far from an overflow. */
#define GRACE_MAX_NS (SECOND_NS * 86400 * 365)

static uint64_t bounded_grace_ms(int64_t grace_ns)
{
	if (grace_ns < 0)
		return 0;
	return (uint64_t)((grace_ns < GRACE_MAX_NS ? grace_ns : GRACE_MAX_NS) / MS_NS);
}

int64_t stop_time_grace_ns(const struct task_spec *spec)
{
	const struct container_spec *c = spec->container_spec;

	return c && c->stop_grace_period ? *c->stop_grace_period : STOP_GRACE_DEFAULT;
}

uint64_t stop_time_hooks_ms(int64_t grace_ns)
{
	const uint64_t grace_ms = bounded_grace_ms(grace_ns);

	return grace_ms > STOP_TIME_HOOKS_MS ? grace_ms : STOP_TIME_HOOKS_MS;
}

uint64_t stop_time_whole_ms(struct arena *a, const struct task_spec *spec, int64_t grace_ns)
{
	uint64_t ms = STOP_TIME_DRAIN_MS + bounded_grace_ms(grace_ns) + STOP_TIME_KILL_MS;

	if (spec->container_spec && hooks_of_spec(a, spec).at[HOOK_PRE_STOP].count)
		ms += stop_time_hooks_ms(grace_ns);
	return ms;
}

uint64_t stop_time_longer_drain_ms(const struct task *t)
{
	const struct container_spec *c = t->spec.container_spec;

	if (!t->is_relieved || !c || !c->stop_grace_period)
		return 0;
	const uint64_t grace_ms = bounded_grace_ms(*c->stop_grace_period);

	return grace_ms > STOP_TIME_DRAIN_MS ? grace_ms - STOP_TIME_DRAIN_MS : 0;
}
