/* Implements move_client.h. */
#include "applets/swarm/volume/move_client.h"
#include <string.h>
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/volume/await_restart.h"
#include "base/timefmt.h"

enum { REMINDER_MS = 30000 }; /* between two lines about the same step */

struct watched_move {
	const struct move_client *r;
	const char *path, *node_id, *host;
	const char *step; /* the last that was shown */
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

	if (!*node) /* the managers would choose one */
		return errmsg_set(msg, ERR_INVALID, "the node's name is empty");
	if (request == MOVE_CLIENT_TRY)
		post.path = arena_printf(a, "%s&try=1", post.path);
	return cli_call_shown(r->cli, &post, a, &r->answer, msg);
}

struct strings move_client_list(const struct move_client *r, const char *member)
{
	struct arena *a = r->cli->arena;
	struct strings all = { 0 };

	for (const struct json *e = json_first(json_get(r->answer, member)); e; e = json_next(e))
		all = strings_with(a, &all, arena_str(a, json_string(e)));
	return all;
}

void move_client_warn(const struct move_client *r)
{
	struct arena *a = r->cli->arena;

	for (const struct json *e = json_first(json_get(r->answer, "Needs")); e; e = json_next(e))
		cli_printf(r->cli, CLI_ERR,
			   "warning: service %s has \"%s\": check that this works on %s\n",
			   json_text(a, e, "Service"), json_text(a, e, "Need"),
			   json_text(a, r->answer, "Host"));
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
	const struct json *move = NULL;
	const int err =
		cli_call_shown(w->r->cli, &(struct cli_request){ .path = w->path }, a, &move, msg);
	const struct slice state = json_string(json_get(move, "State"));

	if (err < 0)
		return err;
	if (!slice_is(json_string(json_get(move, "NodeID")), w->node_id))
		return errmsg_set(msg, ERR_STALE, "another command has sent project %s to %s",
				  w->r->project, json_text(a, move, "Host"));
	if (slice_is(state, "failed"))
		return errmsg_set(msg, ERR_EXISTS, "project %s has not moved to %s: %s",
				  w->r->project, w->host, json_text(a, move, "Err"));
	tell_step(w, json_text(a, move, "Step"));
	return slice_is(state, "moved");
}

static void tell_arrival(const struct move_client *r, const char *host)
{
	const char *from = json_text(r->cli->arena, r->answer, "From");

	if (json_count(json_get(r->answer, "Volumes")) && *from && strcmp(from, host) != 0)
		cli_printf(r->cli, CLI_ERR,
			   "%s: is on %s. Old data remains on %s, and edits there do not count: "
			   "see 'swarmbox volume prune'\n",
			   r->project, host, from);
	else
		cli_printf(r->cli, CLI_ERR, "%s: is on %s\n", r->project, host);
}

static void tell_unchanged(const struct move_client *r, const char *host)
{
	if (slice_is(json_string(json_get(r->answer, "From")), host))
		cli_printf(r->cli, CLI_ERR, "%s: is already on %s\n", r->project, host);
	else
		cli_printf(r->cli, CLI_ERR,
			   "%s: nothing moves, because its services spread, have constraints or "
			   "do not run\n",
			   r->project);
}

int move_client_follow(const struct move_client *r, struct errmsg *msg)
{
	struct cli *cli = r->cli;
	struct arena *a = cli->arena;
	struct watched_move w = { r,
				  cli_path(a, "/swarm/projects/%s/move", r->project),
				  json_text(a, r->answer, "NodeID"),
				  json_text(a, r->answer, "Host"),
				  .step = "",
				  .begin_ms = cli->now_ms(cli) };
	const struct waiting_loop loop = { cli, look_at_move, &w, .outlasts_elections = 1 };
	const struct strings projects = move_client_list(r, "Projects");
	const struct strings services = move_client_list(r, "Services");
	const int is_unchanged = json_is_true(json_get(r->answer, "Unchanged"));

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
			"--cancel' ends that)",
			r->project);
	if (result > 0 && is_unchanged && !r->is_quiet)
		tell_unchanged(r, w.host);
	if (result < 0 || is_unchanged || r->detaches)
		return result < 0 ? result : 0;
	if (!r->is_quiet)
		tell_arrival(r, w.host);
	await_restart_of_services(cli, &services, r->is_quiet);
	return 0;
}

int move_client_run(struct move_client *r, const char *node, struct errmsg *msg)
{
	const int err = move_client_ask(r, MOVE_CLIENT_BEGIN, node, msg);

	return err < 0 ? err : move_client_follow(r, msg);
}
