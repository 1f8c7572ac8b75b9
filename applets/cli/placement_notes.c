/* Implements placement_notes.h. A need's text comes from a user's file, so the answer is parsed
 * without control characters. */
#include "applets/cli/placement_notes.h"
#include "model/volume.h"

static const char *name_of_service(struct arena *a, const struct json *service)
{
	return json_text(a, json_get(service, "Spec"), "Name");
}

static const char *project_of_service(struct arena *a, const struct json *service)
{
	return json_text(a, json_get(json_get(service, "Spec"), "Labels"), VOLUME_STACK_LABEL);
}

static const char *read_placement(struct arena *a, const struct json *service, const char *key)
{
	return json_text(a, json_get(service, PLACEMENT_MEMBER), key);
}

const struct json *placement_notes_read(struct cli *cli)
{
	const struct cli_request r = { .path = "/services?placement=1" };
	struct errmsg ignored = { "" };
	const struct json *all = NULL;
	struct cli_answer answer;

	if (cli_call(cli, &r, cli->arena, &answer, &ignored) < 0 ||
	    cli_parse_shown(cli->arena, answer.body, &all, &ignored) < 0)
		return NULL;
	return all;
}

const char *placement_notes_hold(struct arena *a, const struct json *service)
{
	const char *way_out = read_placement(a, service, "WayOut");

	return arena_printf(a, "%s%s%s", read_placement(a, service, "Hold"), *way_out ? "; " : "",
			    way_out);
}

int placement_notes_is_needed(struct cli *cli, const struct json *all, const char *node_id)
{
	const struct json *s = json_first(all);

	while (s && !(json_is_true(json_get(json_get(s, PLACEMENT_MEMBER), "HasNeighbours")) &&
		      slice_is(slice_of(read_placement(cli->arena, s, "NeededNodeID")), node_id)))
		s = json_next(s);
	return s != NULL;
}

static void warn_of_lost_need(struct cli *cli, const struct json *service)
{
	cli_printf(cli, CLI_ERR,
		   "warning: service %s has \"%s\": check that this works on its next host\n",
		   name_of_service(cli->arena, service),
		   read_placement(cli->arena, service, "HostNeed"));
}

void placement_notes_warn_lifted(struct cli *cli, const struct json *all, const char *node_id,
				 const struct strings *names)
{
	struct arena *a = cli->arena;

	for (const struct json *s = json_first(all); s; s = json_next(s)) {
		const char *needed = read_placement(a, s, "NeededNodeID");

		if (*needed && (!node_id || slice_is(slice_of(needed), node_id)) &&
		    (!names || strings_have(names, name_of_service(a, s))))
			warn_of_lost_need(cli, s);
	}
}

/* was, is: one service, before and after a move. */
static void warn_of_move(struct cli *cli, const struct json *was, const struct json *is,
			 const struct strings *told)
{
	struct arena *a = cli->arena;
	const struct slice needed = slice_of(read_placement(a, was, "NeededNodeID"));
	const char *left = read_placement(a, is, "LeftBehind");

	if (*left && !*read_placement(a, was, "LeftBehind"))
		cli_printf(cli, CLI_ERR, "warning: service %s cannot follow, and waits: %s\n",
			   name_of_service(a, is), left);
	else if (needed.len && !strings_have(told, name_of_service(a, was)) &&
		 !slice_is(needed, read_placement(a, is, "NeededNodeID")))
		warn_of_lost_need(cli, was);
}

void placement_notes_warn_left(struct cli *cli, const struct json *all, const struct strings *told)
{
	const struct json *now = placement_notes_read(cli);

	for (const struct json *s = json_first(all); s; s = json_next(s)) {
		for (const struct json *n = json_first(now); n; n = json_next(n)) {
			if (slice_equal(json_string(json_get(n, "ID")),
					json_string(json_get(s, "ID"))))
				warn_of_move(cli, s, n, told);
		}
	}
}

static void name_away_of_project(struct cli *cli, const struct json *all, const char *project)
{
	struct arena *a = cli->arena;
	const char *away = "", *home = "";

	for (const struct json *s = json_first(all); s; s = json_next(s)) {
		if (!json_is_true(json_get(json_get(s, PLACEMENT_MEMBER), "Away")) ||
		    !slice_is(slice_of(project), project_of_service(a, s)))
			continue;
		away = arena_printf(a, "%s %s", away, name_of_service(a, s));
		home = read_placement(a, s, "Home");
	}
	if (*away)
		cli_printf(cli, CLI_ERR,
			   "project %s has its home on %s: 'swarmbox service rebalance%s' brings "
			   "the rest of it there\n",
			   project, home, away);
}

void placement_notes_name_away(struct cli *cli, const struct strings *names)
{
	const struct json *all = placement_notes_read(cli);
	struct arena *a = cli->arena;
	struct strings projects = { 0 };

	for (const struct json *s = json_first(all); s; s = json_next(s)) {
		const char *project = project_of_service(a, s);

		if (!strings_have(names, name_of_service(a, s)) || strings_have(&projects, project))
			continue;
		projects = strings_with(a, &projects, project);
		name_away_of_project(cli, all, project);
	}
}
