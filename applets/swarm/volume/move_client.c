/* Implements move_client.h. */
#include "applets/swarm/volume/move_client.h"
#include <string.h>
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/waiting.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/project.h"
#include "applets/swarm/volume/sequence.h"
#include "base/timefmt.h"
#include "applets/lib/model/volume.h"

enum { REMINDER_MS = 30000 }; /* the interval at which the line about a lasting step is repeated */

struct watched_move {
	const struct move_client *r;
	const char *path;
	const char *step; /* the last step of the move that was printed */
	uint64_t begin_ms, told_ms;
};

int move_client_ask(struct move_client *r, enum move_client_request request, const char *node,
		    struct errmsg *msg)
{
	struct arena *a = r->cli->arena;
	struct cli_request post = {
		.method = "POST",
		.path = cli_path(a, "/swarm/projects/%s/move?node=%s", r->project, node),
	};
	const struct json *answer = nullptr;

	if (!*node) /* with an empty name, the managers would choose a node themselves */
		return errmsg_set(msg, ERR_INVALID, "the node's name is empty");
	if (request == MOVE_CLIENT_TRY)
		post.path = arena_printf(a, "%s&try=1", post.path);
	const int err = cli_call_shown(r->cli, &post, a, &answer, msg);

	if (err == 0)
		answer_decode(a, &move_answer_project_table, answer, &r->answer);
	return err;
}

void move_client_warn(const struct move_client *r)
{
	OBJECTS_EACH(need_answer, n, &r->answer.needs)
		cli_printf(r->cli, CLI_ERR,
			   "warning: service %s has \"%s\": check that this works on %s\n",
			   n->service, n->need, r->answer.host);
}

static void tell_step(struct watched_move *w, const char *step)
{
	struct cli *cli = w->r->cli;
	const uint64_t now_ms = cli->now_ms(cli);
	char spent[TIME_TEXT_MAX];

	if (w->r->is_quiet || !*step)
		return;
	if (strcmp(step, w->step) != 0) {
		w->step = arena_str(cli->arena, slice_of(step));
		cli_printf(cli, CLI_ERR, "%s: %s\n", w->r->project, step);
	} else if (now_ms >= w->told_ms + REMINDER_MS) {
		duration_format((int64_t)(now_ms - w->begin_ms) * MS_NS / SECOND_NS * SECOND_NS,
				spent);
		cli_printf(cli, CLI_ERR, "%s: %s (%s so far)\n", w->r->project, step, spent);
	} else {
		return;
	}
	w->told_ms = now_ms;
}

static int look_at_move(void *context, struct arena *a, struct errmsg *msg)
{
	struct watched_move *w = context;
	const struct move_client *r = w->r;
	const struct json *answer = nullptr;
	struct move_progress move;
	const int err =
		cli_call_shown(r->cli, &(struct cli_request){ .path = w->path }, a, &answer, msg);

	if (err < 0)
		return err;
	answer_decode(a, &move_answer_progress_table, answer, &move);
	if (strcmp(move.node_id, r->answer.node_id) != 0)
		return errmsg_set(msg, ERR_STALE, "another command has sent project %s to %s",
				  r->project, move.host);
	if (move.state == PROJECT_NOT_MOVED)
		return errmsg_set(msg, ERR_EXISTS, "project %s has not moved to %s: %s", r->project,
				  r->answer.host, move.err);
	tell_step(w, move.step);
	return move.state == PROJECT_MOVED;
}

static void tell_arrival(const struct move_client *r)
{
	const char *from = r->answer.from, *host = r->answer.host;

	if (r->answer.volumes.count && *from && strcmp(from, host) != 0)
		cli_printf(r->cli, CLI_ERR,
			   "%s: is on %s. Old data remains on %s, and edits there have no effect: "
			   "see 'swarmbox volume prune'\n",
			   r->project, host, from);
	else
		cli_printf(r->cli, CLI_ERR, "%s: is on %s\n", r->project, host);
	if (r->answer.keeps_old_data)
		cli_printf(r->cli, CLI_ERR, "%s: " VOLUME_KEPT_DATA "\n", r->project, host);
}

static void tell_unchanged(const struct move_client *r)
{
	if (strcmp(r->answer.from, r->answer.host) == 0)
		cli_printf(r->cli, CLI_ERR, "%s: is already on %s\n", r->project, r->answer.host);
	else
		cli_printf(r->cli, CLI_ERR,
			   "%s: nothing moves, because its services spread, have constraints or "
			   "do not run\n",
			   r->project);
}

static int judge_move(const struct move_client *r, struct errmsg *msg)
{
	struct arena *a = r->cli->arena;
	const struct sequence_result result = {
		arena_printf(a, "project %s is on %s", r->project, r->answer.host),
		r->answer.services,
		.undo = arena_printf(a, "swarmbox compose -p %s move %s", r->project,
				     *r->answer.from ? r->answer.from : "HOST"),
		.is_quiet = r->is_quiet,
	};

	if (sequence_judge(r->cli, &result) == 0)
		return 0;
	return errmsg_set(msg, ERR_IO, "project %s does not run after its move", r->project);
}

int move_client_follow(const struct move_client *r, struct errmsg *msg)
{
	struct cli *cli = r->cli;
	struct arena *a = cli->arena;
	struct watched_move w = { r, cli_path(a, "/swarm/projects/%s/move", r->project), .step = "",
				  .begin_ms = cli->now_ms(cli) };
	const struct waiting_loop loop = { cli, look_at_move, &w, .outlasts_elections = 1 };
	const struct strings projects = r->answer.projects;
	const int is_unchanged = r->answer.is_unchanged;

	move_client_warn(r);
	for (uint32_t i = 0; i < projects.count && !r->is_quiet && !is_unchanged; i++) {
		if (strcmp(projects.items[i], r->project) != 0)
			cli_printf(cli, CLI_ERR, "%s: shares data with %s, and moves along\n",
				   projects.items[i], r->project);
	}
	const int result = r->detaches ? 1 : waiting_run(&loop, msg);

	if (result == 0)
		return errmsg_set(
			msg, ERR_UNAVAILABLE,
			"interrupted (the managers continue: 'swarmbox compose -p %s move "
			"--cancel' cancels the move)",
			r->project);
	if (result > 0 && is_unchanged && !r->is_quiet)
		tell_unchanged(r);
	if (result < 0 || is_unchanged || r->detaches)
		return result < 0 ? result : 0;
	if (!r->is_quiet)
		tell_arrival(r);
	return judge_move(r, msg);
}

int move_client_run(struct move_client *r, const char *node, struct errmsg *msg)
{
	const int err = move_client_ask(r, MOVE_CLIENT_BEGIN, node, msg);

	return err < 0 ? err : move_client_follow(r, msg);
}
