/* Implements swarm_level.h. */
#include "applets/lib/cli/swarm_level.h"
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/words.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/node.h"

/* The routes below /swarm/ that are always allowed: Docker's, and those that show what an upgrade
 * still needs. */
#define OPEN_ROUTES "check health init join leave unlock unlockkey update"

static bool is_read(const struct cli_request *r)
{
	return !r->method || slice_is(slice_of(r->method), "GET") ||
	       slice_is(slice_of(r->method), "HEAD");
}

/* Returns true if the request may go to a swarm of any level. */
static bool is_always_open(const struct cli_request *r)
{
	struct slice rest = slice_of(r->path);
	const struct slice path = slice_cut(&rest, '?');

	if (slice_has_prefix(path, "/swarm/"))
		return words_have(OPEN_ROUTES, slice_after(path, "/swarm/"));
	/* Always allow removals. Managers in safe mode do not convert old data, so their level
	 * stays low, and the operator must still be able to remove the object that crashes them. */
	if (slice_is(slice_of(r->method), "DELETE"))
		return true;
	/* An upgrade changes nodes, and /v1/ has the daemon's own routes, such as the backup's. */
	return is_read(r) || slice_has_prefix(path, "/nodes/") || slice_has_prefix(path, "/v1/");
}

/* Returns true for a read whose answer is not streamed, so that other requests may be pipelined
 * behind it. */
static bool can_be_followed(const struct cli_request *r)
{
	return (!r->method || slice_is(slice_of(r->method), "GET")) && !r->piece && !r->headers &&
	       !r->registry_auth;
}

static int ask_for_level(struct swarm_level *known, struct cli *cli, struct arena *a,
			 struct errmsg *msg)
{
	const struct cli_request r = { .path = SWARM_LEVEL_PATH };
	struct cluster swarm;
	struct cli_answer answer;
	const int err = known->exchange(cli, &r, a, &answer, msg);

	if (err < 0)
		return err;
	known->is_asked = true;
	if (answer.status != 200 ||
	    model_parse(a, &cluster_table, MODEL_API, answer.body, &swarm, NULL) < 0)
		return 0;
	known->level = level_of_number(swarm.level);
	known->is_held = cluster_holds_level(&swarm.spec);
	return 0;
}

static int read_with_level(struct swarm_level *known, struct cli *cli, const struct cli_request *r,
			   struct arena *a, struct cli_answer *answer, struct errmsg *msg)
{
	prefetch_announce(cli, SWARM_LEVEL_PATH);
	const int err = known->exchange(cli, r, a, answer, msg);

	/* After a server error, the pipelined request for the level gets no answer, so do not wait
	 * for it. */
	if (err < 0 || answer->status >= 500)
		return err;
	return ask_for_level(known, cli, a, msg);
}

static bool is_too_old(const struct swarm_level *known)
{
	return known->level && known->level < LEVEL_OLDEST;
}

static int refuse_request(const struct swarm_level *known, struct arena *a,
			  struct cli_answer *answer)
{
	const char *step =
		known->is_held ?
			"run 'swarmbox swarm update --hold-level=false', with this version on all "
			"managers" :
			"install this version on all managers, and then on the workers";

	answer->status = 501;
	answer->body = slice_of(arena_printf(
		a,
		"{\"message\":\"the swarm has level %u, and this swarmbox needs level %d: %s; or "
		"use the swarm's own version\"}",
		known->level, LEVEL_OLDEST, step));
	return 0;
}

int swarm_level_exchange(struct swarm_level *known, struct cli *cli, const struct cli_request *r,
			 struct arena *a, struct cli_answer *answer, struct errmsg *msg)
{
	const bool is_open = is_always_open(r);
	const bool may_need_level = !is_open || !cli->command->shows;
	bool is_sent = false;
	int err = 0;

	if (!known->is_asked && may_need_level && can_be_followed(r)) {
		err = read_with_level(known, cli, r, a, answer, msg);
		is_sent = true;
	} else if (!known->is_asked && !is_open) {
		err = ask_for_level(known, cli, a, msg);
	}
	if (err < 0)
		return err;
	if (!is_open && is_too_old(known))
		return refuse_request(known, a, answer);
	return is_sent ? 0 : known->exchange(cli, r, a, answer, msg);
}

uint64_t swarm_level_read(struct cli *cli)
{
	struct cluster swarm;

	(void)objects_get(cli, cli->arena, SWARM_LEVEL_PATH, &cluster_table, &swarm, nullptr);
	return swarm.level; /* 0 after an error */
}
