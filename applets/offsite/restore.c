/* Implements restore.h. */
#include "applets/offsite/restore.h"
#include <string.h>
#include "applets/offsite/download.h"
#include "applets/offsite/revival.h"
#include "applets/offsite/status.h"
#include "base/timefmt.h"
#include "model/project.h"

/* Lists show whole seconds, so a time means the end of its second, and a day its end. */
int restore_read_time(struct cli *cli, int64_t *at_ns, struct errmsg *msg)
{
	const char *text = ((const struct offsite_options *)cli->options)->at;

	*at_ns = INT64_MAX;
	if (!text)
		return 0;
	if (duration_parse(slice_of(text), at_ns) == 0)
		*at_ns = cli->wall_ns(cli) - *at_ns;
	else if (time_parse(slice_of(text), at_ns) < 0 &&
		 time_parse(slice_of(arena_printf(cli->arena, "%sT23:59:59Z", text)), at_ns) < 0)
		return errmsg_set(msg, ERR_INVALID,
				  "--at: \"%.80s\" is not a time such as 2026-01-02T13:23:37Z, "
				  "2026-01-02 or 36h",
				  text);
	if (*at_ns % SECOND_NS == 0 && *at_ns < INT64_MAX - SECOND_NS)
		*at_ns += SECOND_NS - 1;
	return 0;
}

/* Gives the part of a query that chooses the backup. */
static int build_time_query(struct cli *cli, const char **query, struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	char time[TIME_TEXT_MAX];
	int64_t at_ns = 0, age_ns = 0;

	if (o->at && o->run.given)
		return errmsg_set(msg, ERR_INVALID, "give either --at or --run");
	if (restore_read_time(cli, &at_ns, msg) < 0)
		return ERR_INVALID;
	time_format(at_ns, time);
	if (o->run.given)
		*query = arena_printf(cli->arena, "run=%jd", o->run.value);
	else
		*query = cli_path(cli->arena, "at=%s&ago=%s", o->at ? time : "",
				  o->at && duration_parse(slice_of(o->at), &age_ns) == 0 ? o->at :
											   "");
	return 0;
}

static int ask_for_restore(struct cli *cli, const char *method, const char *query,
			   const struct json **answer, struct errmsg *msg)
{
	const struct cli_request request = {
		.method = method,
		.path = arena_printf(cli->arena, "/swarm/offsite/restore?%s", query)
	};

	return cli_call_shown(cli, &request, cli->arena, answer, msg);
}

/* The restore's wish holds the services from their first moment, so it comes before them. */
static int restore_stack(struct cli *cli, const char *query, const struct json **answer,
			 struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	const struct offsite_edge *edge = cli->edge;
	struct errmsg ignored = { "" }; /* the request itself gets the same refusal */
	struct offsite_stack saved = { 0 };
	struct plan plan = { 0 };
	int err = 0;

	if (ask_for_restore(cli, "GET", query, answer, &ignored) < 0 || !json_get(*answer, "State"))
		return ask_for_restore(cli, "POST", query, answer, msg);
	err = edge->read_stack(cli, query, o->stack, &saved, msg);
	if (err == 0)
		err = revival_prepare(cli, &saved, &plan, msg);
	if (err < 0)
		return errmsg_prefix(msg, err, "the services of %s cannot return", o->stack);
	err = ask_for_restore(cli, "POST", query, answer, msg);
	if (err == 0)
		err = revival_run(cli, o->stack, &saved, &plan, msg);
	if (err == 0 && saved.project && saved.project->sources)
		cli_printf(cli, CLI_OUT,
			   "'swarmbox offsite get --stack %s FOLDER' writes its compose files\n",
			   o->stack);
	return err;
}

static const char *build_subject_query(struct cli *cli)
{
	const struct offsite_options *o = cli->options;

	if (o->stack)
		return cli_path(cli->arena, "stack=%s&as=%s&services=%s", o->stack,
				o->as ? o->as : "", o->no_services == OPTION_YES ? "0" : "1");
	return cli_path(cli->arena, "name=%s&as=%s", status_volume_name(cli, cli->args[0]),
			o->as ? status_volume_name(cli, o->as) : "");
}

int restore_run(struct cli *cli)
{
	const struct offsite_options *o = cli->options;
	const struct json *answer = NULL;
	struct arena *a = cli->arena;
	struct errmsg msg = { "" };
	const char *time = NULL;
	enum offsite_from from;

	if (!o->stack == !cli->arg_count || (o->as && !*o->as) || (o->stack && !*o->stack))
		return cli_usage(cli, "give either a NAME or --stack, perhaps with --as NEW");
	if (build_time_query(cli, &time, &msg) < 0 || offsite_parse_from(o->from, &from, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	const char *what = build_subject_query(cli);
	const char *query = arena_printf(a, "%s&%s&from=%s%s", what, time, from ? o->from : "",
					 o->force == OPTION_YES ? "&force=1" : "");
	const int err = o->stack && !o->as ? restore_stack(cli, query, &answer, &msg) :
					     ask_for_restore(cli, "POST", query, &answer, &msg);

	if (err < 0)
		return cli_failed(cli, &msg);
	for (const struct json *e = json_first(json_get(answer, "Notes")); e; e = json_next(e))
		cli_printf(cli, CLI_OUT, "%.*s\n", SLICE_ARGS(json_string(e)));
	return status_await(cli, GOAL_RESTORE, json_text(a, answer, "Repository"));
}

static int get_sources(struct cli *cli, const char *time, struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	const struct offsite_edge *edge = cli->edge;
	const char *query =
		arena_printf(cli->arena, "%s&%s", cli_path(cli->arena, "stack=%s", o->stack), time);
	struct offsite_stack saved = { 0 };
	const int err = edge->read_stack(cli, query, o->stack, &saved, msg);

	return err < 0 ? err : download_sources(cli, &saved, cli->args[0], msg);
}

static int get_part(struct cli *cli, const char *time, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const char *typed = cli->args[0], *prefix_end = typed;

	if (slice_has_prefix(slice_of(typed), "volume:"))
		prefix_end += strlen("volume:");
	const char *colon = strstr(prefix_end, ":/");
	const char *name =
		colon ? arena_str(a, (struct slice){ typed, (size_t)(colon - typed) }) : typed;
	const char *what = cli_path(a, "name=%s&path=%s", status_volume_name(cli, name),
				    colon ? colon + 1 : "");

	return download_part(cli, typed, arena_printf(a, "%s&%s", what, time), cli->args[1], msg);
}

int restore_get(struct cli *cli)
{
	const struct offsite_options *o = cli->options;
	struct errmsg msg = { "" };
	const char *time = NULL;

	if (cli->arg_count != (o->stack ? 1 : 2))
		return cli_usage(cli, "give a NAME and where to put it, or --stack and a folder");
	if (build_time_query(cli, &time, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	return (o->stack ? get_sources : get_part)(cli, time, &msg) < 0 ? cli_failed(cli, &msg) : 0;
}
