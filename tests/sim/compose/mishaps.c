/* Implements mishaps.h. */
#include "mishaps.h"
#include <string.h>
#include "verdicts.h"

enum { REQUESTS_MOST = 45, REST_S = 45 };

static const char *lose_client(struct console *c, struct rng *rng, const char *command)
{
	const char *how = rng_chance(rng, 1, 2) ? "is killed" : "loses its link";

	console_step(
		c, "the next command %s after %ju requests", how,
		1 + rng_below(rng, strstr(command, " up ") ? REQUESTS_MOST : REQUESTS_MOST / 3));
	return console_type(c, "%s", command);
}

/* Types the command while a host fails. With three managers, the loss of the leader's host also
 * causes an election. */
static const char *lose_host(struct console *c, struct rng *rng, const char *command)
{
	static const char *const steps[][2] = { { "loses power", "starts" },
						{ "is killed", "starts" },
						{ "is cut off", "is connected again" } };
	const char *const *step = steps[rng_below(rng, sizeof(steps) / sizeof(*steps))];
	const uint64_t host = 1 + rng_below(rng, MISHAP_HOSTS);
	const uint64_t begin_ms = rng_below(rng, UINT64_C(64) << rng_below(rng, 8));
	const int is_long = rng_chance(rng, 1, 2);

	console_step(c, "in %ju ms host%ju %s", begin_ms, host, step[0]);
	console_step(c, "in %ju ms host%ju %s",
		     begin_ms + (is_long ? 50000 : 1 + rng_below(rng, 8000)), host, step[1]);
	if (is_long && rng_chance(rng, 1, 2)) {
		console_step(c, "after 35 s");
		verdicts_health(c);
	}
	const char *output = console_type(c, "%s", command);

	console_step(c, "after %d s", is_long ? 60 : 17);
	return output;
}

static const char *drain_host(struct console *c, struct rng *rng, const char *command)
{
	const uint64_t host = 1 + rng_below(rng, MISHAP_HOSTS);

	console_type(c, "swarmbox node update --availability drain %shost%ju",
		     rng_chance(rng, 2, 3) ? "--move-volumes " : "", host);
	const char *output = console_type(c, "%s", command);

	console_step(c, "after 15 s");
	verdicts_health(c);
	console_demand(c, "swarmbox node update --availability active host%ju", host);
	return output;
}

const char *mishaps_type(struct console *c, struct rng *rng, const char *command)
{
	static const char *(*const kinds[])(struct console *, struct rng *,
					    const char *) = { lose_client, lose_client, lose_host,
							      lose_host, drain_host };
	const char *output = kinds[rng_below(rng, sizeof(kinds) / sizeof(*kinds))](c, rng, command);

	console_step(c, "after %d s", REST_S);
	return output;
}
