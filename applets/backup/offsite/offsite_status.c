/* Implements offsite_status.h. */
#include "applets/backup/offsite/offsite_status.h"
#include <string.h>
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "applets/backup/offsite/verify_report.h"
#include "applets/stack/deploy/send.h"
#include "applets/swarm/volume/volume_show.h"
#include "base/map.h"
#include "base/timefmt.h"
#include "http/url.h"
#include "applets/lib/model/settings.h"

enum { POLL_MS = 250, PROGRESS_MS = 5000 };

const char *offsite_status_volume_name(struct cli *cli, const char *typed)
{
	struct slice name = slice_of(volume_ref_of(cli, cli->arena, typed));

	return http_url_decode(cli->arena, name, &name) < 0 ? typed : name.data;
}

int offsite_status_fetch(struct cli *cli, struct arena *a, struct offsite_status *out,
			 struct errmsg *msg)
{
	const struct cli_request request = { .path = "/swarm/offsite" };
	const int err = cli_call_shown(cli, &request, a, &out->json, msg);

	return err < 0 ? err :
			 model_decode(a, &offsite_plan_table, MODEL_API,
				      json_get(out->json, "Plan"), &out->plan, msg);
}

/* Prints "NAME: TEXT" for each element of the list that has a text. Returns 1 if any has. */
static int tell_each_text(struct cli *cli, const struct json *list, const char *name,
			  const char *text)
{
	int has_any = 0;

	for (const struct json *e = json_first(list); e; e = json_next(e)) {
		if (json_string(json_get(e, text)).len)
			has_any = cli_fail(cli, "%s: %s", json_text(cli->arena, e, name),
					   json_text(cli->arena, e, text));
	}
	return has_any;
}

/* Names the data that the run lacks, although no part has failed. Returns the exit status. */
static int tell_run_gap(struct cli *cli, const struct json *part)
{
	const char *title = json_text(cli->arena, part, "Title");
	const char *reason = json_text(cli->arena, part, "Omitted");

	if (json_get(part, "Excused"))
		return cli_fail(cli,
				"%s was saved only as a dump: %s; if that is enough, add the "
				"label " BACKUP_DUMP_ONLY_LABEL "=true",
				title, json_text(cli->arena, part, "Excused"));
	if (slice_is(json_string(json_get(part, "Gap")), "failing"))
		return cli_fail(cli, "the backup lacks %s: %s", title, reason);
	if (json_get(part, "Gap"))
		cli_printf(cli, CLI_ERR, "warning: the backup lacks %s: %s\n", title, reason);
	return 0;
}

/* Returns the exit status. */
static int tell_run_result(struct cli *cli, const struct offsite_status *s)
{
	const struct json *parts = json_get(s->json, "Parts");
	const struct offsite_options *o = cli->options;
	int status = 0, has_gap = 0;

	if (s->plan.outage)
		return cli_fail(cli, "the destination does not work: %s", s->plan.outage);
	for (const struct json *p = json_first(parts); p; p = json_next(p)) {
		if (json_get(p, "Obstacle"))
			cli_printf(cli, CLI_ERR,
				   "warning: %s is saved, but could not be restored in place: %s\n",
				   json_text(cli->arena, p, "Title"),
				   json_text(cli->arena, p, "Obstacle"));
		if (json_get(p, "HadFiles"))
			cli_printf(cli, CLI_ERR, "warning: " OFFSITE_EMPTIED "\n",
				   json_text(cli->arena, p, "Title"));
		status |= tell_run_gap(cli, p);
		has_gap |= json_get(p, "Gap") != NULL;
	}
	status |= tell_each_text(cli, parts, "Title", "Err");
	status |= tell_each_text(cli, json_get(s->json, "Repositories"), "Name", "Err");
	if (!status && o->rows.quiet != OPTION_YES)
		cli_printf(cli, CLI_OUT, "%s\n",
			   has_gap ? "All other data is saved." : "The backup is complete.");
	return status;
}

/* only: the repository that matters, or NULL. */
static void tell_restore_warnings(struct cli *cli, const struct offsite_status *s, const char *only)
{
	for (const struct json *r = json_first(json_get(s->json, "Repositories")); r;
	     r = json_next(r)) {
		if (!only || slice_is(json_string(json_get(r, "Name")), only))
			send_print_warnings(cli, r);
	}
}

/* Returns the exit status, or -1 while the work goes on. */
static int judge_offsite_goal(struct cli *cli, const struct offsite_status *s,
			      enum offsite_goal goal, const char *repository)
{
	const struct json *all = json_get(s->json, "Repositories");
	const struct json *failed =
		NULL; /* the others' restores go on, so the command waits for them */
	int is_restoring = 0;

	if (goal == GOAL_SETTINGS && !s->plan.pending)
		return s->plan.pending_err ?
			       cli_fail(cli, "%s; nothing has changed", s->plan.pending_err) :
			       0;
	if (goal == GOAL_RUN && !s->plan.is_wanted && s->plan.ended_at)
		return tell_run_result(cli, s);
	if (goal == GOAL_VERIFY && !s->plan.verification)
		return verify_report_tell(cli, &s->plan, repository);
	for (const struct json *r = json_first(all); r && goal == GOAL_RESTORE; r = json_next(r)) {
		uint64_t requests = 0;

		if (repository && !slice_is(json_string(json_get(r, "Name")), repository))
			continue;
		if (json_string(json_get(r, "RestoreErr")).len && !json_get(r, "Reverting"))
			failed = r;
		else
			is_restoring |=
				json_to_u64(json_get(r, "Restoring"), &requests) == 0 && requests;
	}
	if (goal != GOAL_RESTORE || is_restoring)
		return -1;
	if (!failed)
		return !repository && s->plan.recovery ? -1 : 0;
	for (const struct json *r = json_first(all); r; r = json_next(r)) {
		if (r == failed || (!repository && json_string(json_get(r, "RestoreErr")).len))
			(void)cli_fail(
				cli, "%s%s", json_text(cli->arena, r, "RestoreErr"),
				!repository && s->plan.recovery ? "; the swarm keeps trying" : "");
	}
	return CLI_FAILED;
}

/* told: the lines so far, which are not repeated. only: the repository that matters, or NULL. */
static void tell_backup_jobs(struct cli *cli, struct arena *a, const struct offsite_status *s,
			     const char *only, struct map *told, int with_progress)
{
	const struct offsite_recovery *recovery = s->plan.recovery;
	char time[TIME_TEXT_MAX];

	if (recovery && !recovery->is_placed && recovery->nodes > 1 &&
	    !map_set(told, SLICE("nodes"), cli)) {
		time_format(recovery->until, time);
		cli_printf(cli, CLI_ERR,
			   "The data returns when the swarm has %ju nodes, or else at %.19sZ.\n",
			   recovery->nodes, time);
	}
	const struct offsite_verification *v = s->plan.verification;

	if (v && v->step == VERIFY_SERVICE && v->services.count &&
	    (!only || offsite_is_restore_test(only)) &&
	    !map_set(told, slice_of(v->services.items[0]), cli))
		cli_printf(cli, CLI_ERR, "trying service %s\n", v->services.items[0]);
	for (const struct json *r = json_first(json_get(s->json, "Repositories")); r;
	     r = json_next(r)) {
		const char *progress = with_progress ? json_text(a, r, "Progress") : "";
		const char *line = arena_printf(a, "%s%s%s", json_text(a, r, "Doing"),
						*progress ? ": " : "", progress);

		if (*line && (!only || slice_is(json_string(json_get(r, "Name")), only)) &&
		    !map_set(told, slice_of(line), cli))
			cli_printf(cli, CLI_ERR, "%s\n", line);
	}
}

struct followed_goal {
	struct cli *cli;
	enum offsite_goal goal;
	const char *repository;
	struct map told;
	uint64_t looks;
	int status; /* the exit status; negative while the goal is open */
};

static int look_at_goal(void *context, struct arena *a, struct errmsg *msg)
{
	struct followed_goal *x = context;
	const struct offsite_options *o = x->cli->options;
	const char *only = x->goal == GOAL_VERIFY ? RESTORE_TEST_REPOSITORY : x->repository;
	struct offsite_status s = { 0 };

	if (offsite_status_fetch(x->cli, a, &s, msg) < 0)
		return ERR_UNAVAILABLE; /* the manager may be restarting, and lack its socket */
	if (o->rows.quiet != OPTION_YES)
		tell_backup_jobs(x->cli, a, &s, only, &x->told,
				 ++x->looks % (PROGRESS_MS / POLL_MS) == 0);
	x->status = judge_offsite_goal(x->cli, &s, x->goal, x->repository);
	if (x->status >= 0 && x->goal == GOAL_RESTORE)
		tell_restore_warnings(x->cli, &s, x->repository);
	return x->status >= 0;
}

int offsite_status_follow(struct cli *cli, enum offsite_goal goal, const char *repository)
{
	struct followed_goal x = { cli, goal, .repository = repository };
	const struct waiting_loop loop = { cli, look_at_goal, &x, .outlasts_elections = 1,
					   .pause_ms = POLL_MS };
	struct errmsg msg = { "" };
	const int result = waiting_run(&loop, &msg);

	map_done(&x.told);
	if (result == 0)
		return cli_fail(cli, "the swarm goes on with it: see 'swarmbox offsite status', or "
				     "'cancel'");
	return result < 0 ? cli_failed(cli, &msg) : x.status;
}

int offsite_status_await(struct cli *cli, enum offsite_goal goal, const char *repository)
{
	const struct offsite_options *o = cli->options;

	return o->detach == OPTION_YES ? 0 : offsite_status_follow(cli, goal, repository);
}

/* ---- lists ---- */

static int write_backup_parts(struct cli *cli, const struct json *answer, enum rows_form form,
			      struct buf *out, struct errmsg *msg)
{
	enum { WHAT, REPOSITORY, BACKUP, REASON, VERIFIED, COLUMNS };
	static const struct column columns[COLUMNS] = { { "WHAT", "What" },
							{ "REPOSITORY", "Repository" },
							{ "BACKUP", "Backup" },
							{ "REASON", "Reason" },
							{ "VERIFIED", "Verified" } };
	struct arena *a = cli->arena;
	struct offsite_plan plan;
	struct rows rows;

	if (model_decode(a, &offsite_plan_table, MODEL_API, json_get(answer, "Plan"), &plan, msg) <
	    0)
		return ERR_INVALID;
	rows_init(&rows, a, columns, COLUMNS);
	for (const struct json *p = json_first(json_get(answer, "Parts")); p; p = json_next(p)) {
		const char **row = rows_add(&rows);

		row[WHAT] = json_text(a, p, "Title");
		row[REPOSITORY] = json_text(a, p, "Repository");
		row[BACKUP] = volume_show_backup(cli, p);
		row[REASON] = json_text(a, p, *json_text(a, p, "Err") ? "Err" : "Omitted");
		if (!*row[REASON] && *json_text(a, p, "RepositoryErr"))
			row[REASON] = "its repository has a warning: see below";
		if (!*row[REASON])
			row[REASON] = json_text(a, p, "Obstacle");
		if (json_get(p, "Excused"))
			row[REASON] = arena_printf(a, "saved only as a dump: %s",
						   json_text(a, p, "Excused"));
		if (!*row[REASON] && json_get(p, "Empty"))
			row[REASON] = "its backup is empty";
		if (!*json_text(a, p, "Omitted"))
			row[VERIFIED] = verify_report_age(cli, &plan, row[REPOSITORY]);
	}
	rows_write(&rows, form, out);
	return 0;
}

static void print_offsite_plan(struct cli *cli, const struct offsite_status *s)
{
	const struct offsite_settings *set = &s->plan.settings;
	const char *drill = json_text(cli->arena, s->json, "Drill");

	if (*drill)
		cli_printf(cli, CLI_OUT, "Backups are off: %s.\n", drill);
	else if (!s->plan.is_on)
		cli_printf(cli, CLI_OUT,
			   "Backups are off: see 'swarmbox offsite enable --help'.\n");
	else
		cli_printf(cli, CLI_OUT,
			   "Destination: %s\nSchedule:    %s, next at %s\nKeep:        %s\n",
			   set->destination, set->schedule,
			   json_text(cli->arena, s->json, "NextRun"), set->keep);
	if (s->plan.is_on && set->verify_schedule)
		cli_printf(cli, CLI_OUT, "Verify:      %s\n", set->verify_schedule);
	if (s->plan.is_on && set->upload_rate)
		cli_printf(cli, CLI_OUT, "Upload rate: %s a second\n",
			   volume_show_size(cli->arena, *set->upload_rate));
	if (s->plan.is_on && set->read_share)
		cli_printf(cli, CLI_OUT, "Read share:  %s\n", set->read_share);
	if (s->plan.is_on && s->plan.writer)
		cli_printf(cli, CLI_OUT, "Writer:      %s%s\n", s->plan.writer,
			   cli->out_is_tty ? " (this swarm's name at the destination)" : "");
	cli_printf(cli, CLI_OUT, "\n");
}

int offsite_status_show(struct cli *cli)
{
	const struct offsite_options *o = cli->options;
	struct errmsg msg = { "" };
	struct map told = { 0 };
	struct offsite_status s = { 0 };

	if (offsite_status_fetch(cli, cli->arena, &s, &msg) < 0)
		return cli_failed(cli, &msg);
	if (!o->rows.format)
		print_offsite_plan(cli, &s);
	int status = cli_list(cli, "/swarm/offsite", NULL, write_backup_parts);

	tell_backup_jobs(cli, cli->arena, &s, NULL, &told, 1);
	map_done(&told);
	(void)tell_each_text(cli, json_get(s.json, "Repositories"), "Name",
			     "Err"); /* `health` judges */
	(void)tell_each_text(cli, json_get(s.json, "Repositories"), "Name", "RestoreErr");
	tell_restore_warnings(cli, &s, NULL);
	for (uint32_t i = 0; i < s.plan.test_results.count; i++)
		verify_report_explain(
			cli, LIST_AT(&s.plan.test_results, struct offsite_test_result, i), "note");
	return status;
}

static int write_backup_list(struct cli *cli, const struct json *array, enum rows_form form,
			     struct buf *out, struct errmsg *msg)
{
	enum { ID, TIME, REPOSITORY, KIND, NAMES, SIZE, ADDED, RUN, COLUMNS };
	static const struct column columns[COLUMNS] = {
		{ "SNAPSHOT", "ID" }, { "TIME", "Time" },   { "REPOSITORY", "Repository" },
		{ "KIND", "Kind" },   { "NAMES", "Names" }, { "SIZE", "Size" },
		{ "ADDED", "Added" }, { "RUN", "Run" }
	};
	struct arena *a = cli->arena;
	const char *name = cli->arg_count ? offsite_status_volume_name(cli, cli->args[0]) : NULL;
	char time[TIME_TEXT_MAX];
	struct repository r;
	struct rows rows;

	rows_init(&rows, a, columns, COLUMNS);
	for (const struct json *e = json_first(array); e; e = json_next(e)) {
		if (model_decode(a, &repository_table, MODEL_API, e, &r, msg) < 0)
			return ERR_INVALID;
		int is_listed = !name || slice_is(slice_of(r.name), name) ||
				slice_is(slice_of(r.name), arena_printf(a, "stack-%s", name));

		for (uint32_t i = 0; i < r.snapshots.count; i++) {
			const struct offsite_snapshot *n =
				LIST_AT(&r.snapshots, struct offsite_snapshot, i);

			if (!is_listed && !strings_have(&n->names, name))
				continue;
			const char **row = rows_add(&rows);

			time_format(n->run_at, time);
			row[ID] = rows_id(a, n->id, 0);
			row[TIME] = arena_printf(a, "%.19sZ", time);
			row[REPOSITORY] = r.name;
			row[KIND] = n->is_partial ? "state (a part failed)" :
						    restic_kind_names[n->kind];
			for (uint32_t k = 0; k < n->names.count; k++)
				row[NAMES] = arena_printf(a, "%s%s%s", row[NAMES], k ? ", " : "",
							  n->names.items[k]);
			row[SIZE] = volume_show_size(a, n->bytes);
			row[ADDED] = volume_show_size(a, n->added_bytes);
			row[RUN] = n->serial ? arena_printf(a, "%ju", n->serial) : "";
		}
	}
	rows_write(&rows, form, out);
	return 0;
}

int offsite_status_list(struct cli *cli)
{
	return cli_list(cli, "/swarm/offsite/repositories", NULL, write_backup_list);
}
