/* Implements offsite_restore.h. */
#include "applets/backup/offsite/offsite_restore.h"
#include <string.h>
#include "applets/backup/offsite/download.h"
#include "applets/backup/offsite/undelete.h"
#include "applets/backup/offsite/offsite_status.h"
#include "applets/swarm/volume/sequence.h"
#include "base/timefmt.h"
#include "applets/lib/model/project.h"

/* `offsite` lists backups by whole seconds, so a time in --at means the end of that second, and a
 * date means the end of that day. */
int offsite_restore_read_time(struct cli *cli, int64_t *at_ns, struct errmsg *msg)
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

/* Sets *query to the URL parameters that select the backup. */
static int build_time_query(struct cli *cli, const char **query, struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	char time[TIME_TEXT_MAX];
	int64_t at_ns = 0, age_ns = 0;

	if (o->at && o->run.given)
		return errmsg_set(msg, ERR_INVALID, "give either --at or --run");
	if (offsite_restore_read_time(cli, &at_ns, msg) < 0)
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
			   struct offsite_restore_answer *answer, struct errmsg *msg)
{
	const struct cli_request request = {
		.method = method,
		.path = arena_printf(cli->arena, "/swarm/offsite/restore?%s", query)
	};
	const struct json *json = nullptr;
	const int err = cli_call_shown(cli, &request, cli->arena, &json, msg);

	if (err < 0)
		return err;
	answer_decode(cli->arena, &offsite_restore_answer_table, json, answer);
	return 0;
}

/* Returns *texts, or an empty list if texts is NULL. */
static struct strings texts_or_none(const struct strings *texts)
{
	return texts ? *texts : (struct strings){};
}

/* Prints the restore's risks and the shared data that it changes, and asks for confirmation.
 * Returns 0, or ERR_DENIED with msg. */
static int require_consent(struct cli *cli, const struct offsite_restore_answer *preview,
			   struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	const struct strings shared = texts_or_none(preview->shared);
	const struct strings risks = texts_or_none(preview->risks);

	if (o->agrees == OPTION_YES || (!shared.count && !risks.count))
		return 0;
	/* When another project's data is restored (--as), print the notes before asking: the user's
	 * decision depends on which settings differ. */
	for (uint32_t i = 0; o->as && i < preview->notes.count; i++) {
		const char *note = preview->notes.items[i];

		if (!strings_have(&shared, note) && !strings_have(&risks, note))
			cli_printf(cli, CLI_ERR, "note: %s\n", note);
	}
	for (uint32_t i = 0; i < shared.count; i++)
		cli_printf(cli, CLI_ERR, "warning: %s\n", shared.items[i]);
	for (uint32_t i = 0; i < risks.count; i++)
		cli_printf(cli, CLI_ERR, "warning: %s\n", risks.items[i]);
	if (!shared.count)
		return cli_require_consent(cli, "such a restore", 0, msg);
	struct errmsg refusal;

	if (cli_require_consent(cli, "overwriting that data", 0, &refusal) == 0)
		return 0;
	return errmsg_set(msg, ERR_DENIED, "%s; --skip-shared restores only the rest",
			  refusal.text);
}

/* Recreates a removed stack. The restore is requested before the services are created, so that it
 * keeps them from starting without their data. */
static int undelete_stack(struct cli *cli, const char *query, struct offsite_restore_answer *answer,
			  struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	const struct offsite_edge *edge = cli->edge;
	struct offsite_stack saved = { 0 };
	struct plan plan = { 0 };
	int err = edge->read_stack(cli, query, o->stack, &saved, msg);

	if (err == 0)
		err = undelete_prepare(cli, &saved, &plan, msg);
	if (err < 0)
		return errmsg_prefix(msg, err, "the services of %s cannot be restored", o->stack);
	err = ask_for_restore(cli, "POST", query, answer, msg);
	if (err == 0)
		err = undelete_run(cli, o->stack, &saved, &plan, msg);
	if (err == 0 && saved.project && saved.project->sources)
		cli_printf(cli, CLI_OUT,
			   "'swarmbox offsite get --stack %s FOLDER' writes its compose files\n",
			   o->stack);
	return err;
}

/* Starts the restore. The user confirms only the warnings in the preview: the managers refuse the
 * request if a new reason to ask has appeared since. */
static int begin_restore(struct cli *cli, const char *query,
			 const struct offsite_restore_answer *preview,
			 struct offsite_restore_answer *answer, struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	const int err = require_consent(cli, preview, msg);

	if (err < 0)
		return err;
	if (o->agrees == OPTION_YES || texts_or_none(preview->shared).count ||
	    texts_or_none(preview->risks).count)
		query = arena_printf(cli->arena, "%s&yes=1", query);
	if (*preview->state)
		return undelete_stack(cli, query, answer, msg);
	return ask_for_restore(cli, "POST", query, answer, msg);
}

int offsite_restore_judge(struct cli *cli, const struct offsite_restore_answer *preview)
{
	const struct offsite_options *o = cli->options;
	struct sequence_result result = { "the data is back",
					  .is_quiet = o->rows.quiet == OPTION_YES };
	struct errmsg msg = { "" };

	if (preview) {
		result.services = texts_or_none(preview->services);
		result.volumes = texts_or_none(preview->volumes);
	}
	/* List the services again, because the preview lacks those that this command has created
	 * since. */
	if ((!preview || *preview->state) &&
	    sequence_list_services(cli, o->stack, &result.services, &msg) < 0)
		return cli_fail(cli, "%s, but its services are not known to run: %s", result.done,
				msg.text);
	if (sequence_judge(cli, &result))
		return CLI_FAILED;
	if (!result.is_quiet)
		cli_printf(cli, CLI_OUT, "The data is back.\n");
	return 0;
}

static const char *build_subject_query(struct cli *cli)
{
	const struct offsite_options *o = cli->options;

	if (o->stack)
		return cli_path(cli->arena, "stack=%s&as=%s&services=%s&skip=%s", o->stack,
				o->as ? o->as : "", o->no_services == OPTION_YES ? "0" : "1",
				o->skips_shared == OPTION_YES ? "1" : "0");
	return cli_path(cli->arena, "name=%s&as=%s", offsite_status_volume_name(cli, cli->args[0]),
			o->as ? offsite_status_volume_name(cli, o->as) : "");
}

static void print_notes(struct cli *cli, const struct strings *notes)
{
	for (uint32_t i = 0; i < notes->count; i++)
		cli_printf(cli, CLI_OUT, "%s\n", notes->items[i]);
}

int offsite_restore_run(struct cli *cli)
{
	const struct offsite_options *o = cli->options;
	struct offsite_restore_answer preview = {}, answer = {};
	struct arena *a = cli->arena;
	struct errmsg msg = { "" };
	const char *time = NULL;
	enum offsite_from from;

	if (!o->stack == !cli->arg_count || (o->as && !*o->as) || (o->stack && !*o->stack))
		return cli_usage(cli, "give either a NAME or --stack, perhaps with --as NEW");
	if (o->skips_shared == OPTION_YES && !o->stack)
		return cli_usage(cli, "--skip-shared needs --stack");
	if (build_time_query(cli, &time, &msg) < 0 || offsite_parse_from(o->from, &from, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	const char *what = build_subject_query(cli);
	const char *query = arena_printf(a, "%s&%s&from=%s%s", what, time, from ? o->from : "",
					 o->force == OPTION_YES ? "&force=1" : "");

	if (ask_for_restore(cli, "GET", query, &preview, &msg) < 0)
		return cli_failed(cli, &msg);
	if (o->is_dry == OPTION_YES) {
		print_notes(cli, &preview.notes);
		return 0;
	}
	if (begin_restore(cli, query, &preview, &answer, &msg) < 0)
		return cli_failed(cli, &msg);
	print_notes(cli, answer.is_shortened ? &preview.notes : &answer.notes);
	if (o->detach == OPTION_YES)
		return 0;
	if (offsite_status_follow(cli, GOAL_RESTORE, answer.repository))
		return CLI_FAILED;
	return offsite_restore_judge(cli, &preview);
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
	const char *what = cli_path(a, "name=%s&path=%s", offsite_status_volume_name(cli, name),
				    colon ? colon + 1 : "");

	return download_part(cli, typed, arena_printf(a, "%s&%s", what, time), cli->args[1], msg);
}

int offsite_restore_get(struct cli *cli)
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
