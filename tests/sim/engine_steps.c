/* Implements engine_steps.h. */
#include "engine_steps.h"

void engine_steps_stop(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host && !host->engine.away)
		engine_leave(host, NEVER_US, 0);
}

void engine_steps_restart(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host && !host->engine.away)
		engine_leave(host, 12 * SECOND, 1);
}

void engine_steps_ignore_changes(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->engine.ignores_changes = 1;
}

void engine_steps_take_no_calls(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->engine.takes_no_calls = 1;
}

void engine_steps_start(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		engine_return(host);
}
