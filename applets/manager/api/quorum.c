/* Says whether a majority of the managers answers, and which do not. Implements parts of api.h and
 * private.h. */
#include "applets/manager/api/private.h"
#include "applets/manager/api/level_rise.h"

int api_has_majority(const struct api_context *turn)
{
	int all, reachable;

	count_managers(turn, &all, &reachable);
	return !all || reachable > all / 2;	/* a worker knows no managers */
}

const char *managers_away(const struct api_context *turn)
{
	const char *away = "";

	for (uint32_t i = 0; i < turn->manager_count; i++) {
		const struct api_manager *m = &turn->managers[i];

		if (!m->reachable && api_manager_find(turn, m->node_id) == m)
			away = arena_printf(turn->arena, "%s%s%s%s", away, *away ? ", " : "",
					    m->addr, level_rise_is_behind(turn, m) ?
					    " (its swarmbox is too old: upgrade it)" : "");
	}
	return away;
}

void api_no_leader(const struct api_context *turn, struct address request)
{
	const char *away = managers_away(turn);

	if (turn->lacks_level) {
		api_error(turn->fx, request, 503, "%s", level_rise_lacking(turn));
		return;
	}
	api_error(turn->fx, request, 503, "The swarm does not have a leader. It's possible that "
		  "too few managers are online. Make sure more than half of the managers are "
		  "online.%s%s", *away ? " These do not answer: " : "", away);
}
