/* Implements waiting.h. */
#include "applets/lib/cli/waiting.h"

enum {
	EAGER_MS = 5000,
	EAGER_PAUSE_MIN_MS = 5,
	EAGER_PAUSE_MAX_MS = 40,
	EAGER_SHARE = 25, /* the pause is the time waited so far, divided by this number */
	/* A poll costs the manager and the command about 0.1 ms for each task. An engine that stops
	 * many containers needs all processors, so polling is limited to a tenth of one
	 * processor. */
	EAGER_PAUSE_PER_TASK_MS = 1,
};

static uint64_t limit_to(uint64_t ms, uint64_t max_ms)
{
	return ms < max_ms ? ms : max_ms;
}

static int pause_eagerly(const struct waiting_loop *w, uint64_t begin_ms)
{
	const uint64_t waited_ms = w->cli->now_ms(w->cli) - begin_ms;
	const uint64_t max_ms = waited_ms < EAGER_MS ? EAGER_PAUSE_MAX_MS : WAITING_PAUSE_MAX_MS;
	const uint64_t ms = limit_to(EAGER_PAUSE_MIN_MS + waited_ms / EAGER_SHARE, max_ms);
	const uint64_t min_ms =
		limit_to((uint64_t)w->task_count * EAGER_PAUSE_PER_TASK_MS, WAITING_PAUSE_MAX_MS);

	return w->cli->wait(w->cli, ms > min_ms ? ms : min_ms);
}

int waiting_run(const struct waiting_loop *w, struct errmsg *msg)
{
	struct cli *cli = w->cli;
	const uint64_t begin_ms = cli->now_ms(cli);
	uint64_t answered_ms = begin_ms, pause_ms = WAITING_PAUSE_FIRST_MS;
	struct arena a;
	int result;

	arena_init(&a);
	for (;;) {
		result = w->look(w->context, &a, msg);
		if (result != ERR_UNAVAILABLE)
			answered_ms = cli->now_ms(cli);
		else if (w->outlasts_elections && cli->now_ms(cli) < answered_ms + WAITING_STALL_MS)
			result = 0;
		if (result != 0 || (w->limit_ms && cli->now_ms(cli) >= begin_ms + w->limit_ms) ||
		    (w->is_eager ? pause_eagerly(w, begin_ms) :
				   cli->wait(cli, w->pause_ms ? w->pause_ms : pause_ms)))
			break;
		pause_ms =
			2 * pause_ms < WAITING_PAUSE_MAX_MS ? 2 * pause_ms : WAITING_PAUSE_MAX_MS;
		arena_reset(&a);
	}
	arena_done(&a);
	return result;
}
