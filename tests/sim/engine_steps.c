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
	for (struct bridge_net *n = host ? host->engine.networks : NULL; n; n = n->next)
		n->is_miscounted = 0;
}

void engine_steps_miscount(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	for (struct bridge_net *n = host ? host->engine.networks : NULL; n; n = n->next)
		n->is_miscounted = 1;
}

void engine_steps_show_networks(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	for (struct bridge_net *n = host ? host->engine.networks : NULL; n; n = n->next)
		scenario_event(host->sim, "%s has %s in %s", host->name, n->name, n->subnet);
}

void engine_steps_turn_live_restore_on(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	engine_steps_restart(s, args);
	if (host)
		host->engine.gets_live_restore = 1;
}

void engine_steps_switch_store(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (!host)
		return;
	engine_leave(host, SECOND, 0);
	for (struct container *c = host->engine.containers; c; c = c->next)
		c->is_hidden = !c->is_hidden;
}

void engine_steps_kill_hidden(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	for (struct container *c = host ? host->engine.containers : NULL, *next; c; c = next) {
		next = c->next;
		if (!c->is_hidden)
			continue;
		if (c->state == RUNNING)
			engine_ended(host, c, 0);
		engine_free(host, c);
	}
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

void engine_steps_set_version(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);
	struct slice minor = slice_of(args[1]);
	const struct slice major = slice_cut(&minor, '.');

	if (host && (slice_to_u64(major, UINT16_MAX, &host->engine.docker) < 0 ||
		     slice_to_u64(minor.len ? minor : SLICE("10"), UINT16_MAX,
				  &host->engine.docker_minor) < 0))
		errmsg_set(&s->error, 0, "%s is not a version such as 26 or 29.8", args[1]);
}
