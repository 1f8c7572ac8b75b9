/* Implements offsite_status.h. */
#include "applets/backup/offsite/offsite_status.h"
#include <string.h>
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "applets/backup/offsite/verify_report.h"
#include "applets/swarm/volume/volume_show.h"
#include "base/map.h"
#include "base/timefmt.h"
#include "http/url.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/cli/volume_query.h"

enum { POLL_MS = 250, PROGRESS_MS = 5000 };
enum { GOAL_IS_OPEN = -1 }; /* replaces the exit status while the work continues */

const char *offsite_status_volume_name(struct cli *cli, const char *typed)
{
	struct slice name = slice_of(volume_ref_of(cli, cli->arena, typed));

	return http_url_decode(cli->arena, name, &name) < 0 ? typed : name.data;
}

int offsite_status_fetch(struct cli *cli, struct arena *a, struct offsite_status *out,
			 struct errmsg *msg)
{
	const struct cli_request request = { .path = "/swarm/offsite" };
	const struct json *json = nullptr;
	const int err = cli_call_shown(cli, &request, a, &json, msg);

	return err < 0 ? err : offsite_answers_read_status(a, json, out, msg);
}

static const struct offsite_part_status *part_at(const struct offsite_status *s, uint32_t i)
{
	return LIST_AT(&s->parts, struct offsite_part_status, i);
}

static const struct offsite_repository_status *repository_at(const struct offsite_status *s,
							     uint32_t i)
{
	return LIST_AT(&s->repositories, struct offsite_repository_status, i);
}

/* Returns true if r is the repository named by `only`, or if `only` is NULL. */
static bool is_meant(const struct offsite_repository_status *r, const char *only)
{
	return !only || strcmp(r->name, only) == 0;
}

/* ---- the end of the work ---- */

/* Prints "NAME: TEXT" as an error, unless the text is empty. Returns the exit status. */
static int tell_if_failed(struct cli *cli, const char *name, const char *text)
{
	return *text ? cli_fail(cli, "%s: %s", name, text) : 0;
}

/* Reports a part (a volume, folder, dump or image) that the backup lacks although no step failed.
 * Returns the exit status. */
static int tell_run_gap(struct cli *cli, const struct offsite_part_status *p)
{
	if (*p->excused)
		return cli_fail(cli,
				"%s was saved only as a dump: %s; if that is enough, add the "
				"label " BACKUP_DUMP_ONLY_LABEL "=true",
				p->title, p->excused);
	switch ((enum offsite_gap)p->gap) {
	case GAP_NONE:
		break;
	case GAP_NAMED:
		cli_printf(cli, CLI_ERR, "warning: the backup lacks %s: %s\n", p->title,
			   p->omitted);
		break;
	case GAP_FAILING:
		return cli_fail(cli, "the backup lacks %s: %s", p->title, p->omitted);
	}
	return 0;
}

/* Returns true if a backup of the repository `only` (NULL: of all) includes the part. A backup of
 * one stack also saves the swarm's state. */
static bool is_of_run(const struct offsite_part_status *p, const char *only)
{
	return !only || strcmp(p->repository, only) == 0 ||
	       strcmp(p->repository, OFFSITE_STATE) == 0;
}

/* Returns true until a run that saves the repository has begun and ended. */
static bool is_run_open(const struct offsite_plan *plan, const char *only)
{
	if (only ? strings_have(&plan->wanted_only, only) : plan->is_wanted)
		return true;
	return !plan->ended_at && (!plan->only || slice_is(slice_of(only), plan->only));
}

/* Returns the exit status. */
static int tell_run_result(struct cli *cli, const struct offsite_status *s, const char *only)
{
	const struct offsite_options *o = cli->options;
	bool has_gap = false;
	int status = 0;

	if (s->plan.outage)
		return cli_fail(cli, "the destination does not work: %s", s->plan.outage);
	for (uint32_t i = 0; i < s->parts.count; i++) {
		const struct offsite_part_status *p = part_at(s, i);

		if (!is_of_run(p, only))
			continue;
		if (*p->obstacle)
			cli_printf(cli, CLI_ERR,
				   "warning: %s is saved, but could not be restored in place: %s\n",
				   p->title, p->obstacle);
		if (p->had_files)
			cli_printf(cli, CLI_ERR, "warning: " OFFSITE_EMPTIED "\n", p->title);
		status |= tell_run_gap(cli, p);
		has_gap |= p->gap != GAP_NONE;
	}
	for (uint32_t i = 0; i < s->parts.count; i++) {
		if (is_of_run(part_at(s, i), only))
			status |= tell_if_failed(cli, part_at(s, i)->title, part_at(s, i)->err);
	}
	for (uint32_t i = 0; i < s->repositories.count; i++) {
		const struct offsite_repository_status *r = repository_at(s, i);

		if (is_meant(r, only))
			status |= tell_if_failed(cli, r->name, r->err);
	}
	if (!status && o->rows.quiet != OPTION_YES)
		cli_printf(cli, CLI_OUT, "%s\n",
			   has_gap ? "All other data is saved." : "The backup is complete.");
	return status;
}

/* Here and in the next functions, `only` is a repository's name, or NULL for all. */
static void tell_restore_warnings(struct cli *cli, const struct offsite_status *s, const char *only)
{
	for (uint32_t i = 0; i < s->repositories.count; i++) {
		const struct offsite_repository_status *r = repository_at(s, i);

		for (uint32_t n = 0; is_meant(r, only) && n < r->warnings.count; n++)
			cli_printf(cli, CLI_ERR, "warning: %s\n", r->warnings.items[n]);
	}
}

enum restore_progress { RESTORE_GOES_ON, RESTORE_HAS_FAILED, RESTORE_IS_DONE };

static enum restore_progress classify_restores(const struct offsite_status *s, const char *only)
{
	bool has_failed = false;

	for (uint32_t i = 0; i < s->repositories.count; i++) {
		const struct offsite_repository_status *r = repository_at(s, i);

		if (!is_meant(r, only))
			continue;
		/* A failure is reported only after the previous data is back, and all other
		 * restores have ended. */
		if (*r->restore_err && !r->is_reverting)
			has_failed = true;
		else if (r->restoring)
			return RESTORE_GOES_ON;
	}
	if (has_failed)
		return RESTORE_HAS_FAILED;
	/* A recovery continues until the managers remove it from their status. */
	return !only && s->plan.recovery ? RESTORE_GOES_ON : RESTORE_IS_DONE;
}

/* Checks whether the restores have ended, and prints their errors. Returns the exit status, or
 * GOAL_IS_OPEN while they continue. */
static int judge_restores(struct cli *cli, const struct offsite_status *s, const char *only)
{
	const char *outlook = !only && s->plan.recovery ? "; the swarm keeps trying" : "";

	switch (classify_restores(s, only)) {
	case RESTORE_GOES_ON:
		return GOAL_IS_OPEN;
	case RESTORE_IS_DONE:
		return 0;
	case RESTORE_HAS_FAILED:
		break;
	}
	for (uint32_t i = 0; i < s->repositories.count; i++) {
		const struct offsite_repository_status *r = repository_at(s, i);

		if (is_meant(r, only) && *r->restore_err)
			(void)cli_fail(cli, "%s%s", r->restore_err,
				       outlook); /* always CLI_FAILED */
	}
	return CLI_FAILED;
}

/* Checks whether the awaited work has ended. Returns the exit status if so, else GOAL_IS_OPEN. */
static int judge_offsite_goal(struct cli *cli, const struct offsite_status *s,
			      enum offsite_goal goal, const char *only)
{
	const struct offsite_plan *plan = &s->plan;

	switch (goal) {
	case GOAL_SETTINGS:
		if (plan->pending)
			break;
		return plan->pending_err ?
			       cli_fail(cli, "%s; nothing has changed", plan->pending_err) :
			       0;
	case GOAL_RUN:
		if (is_run_open(plan, only))
			break;
		return tell_run_result(cli, s, only);
	case GOAL_RESTORE:
		return judge_restores(cli, s, only);
	case GOAL_VERIFY:
		if (plan->verification)
			break;
		return verify_report_tell(cli, plan, only);
	}
	return GOAL_IS_OPEN;
}

/* ---- the progress ---- */

/* Prints the progress. told: the lines already printed, which are not repeated. only: the
 * repository to report on, or NULL for all. */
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
	for (uint32_t i = 0; i < s->repositories.count; i++) {
		const struct offsite_repository_status *r = repository_at(s, i);
		const char *progress = with_progress ? r->progress : "";
		const char *line =
			arena_printf(a, "%s%s%s", r->activity, *progress ? ": " : "", progress);

		if (*line && is_meant(r, only) && !map_set(told, slice_of(line), cli))
			cli_printf(cli, CLI_ERR, "%s\n", line);
	}
}

struct followed_goal {
	struct cli *cli;
	enum offsite_goal goal;
	const char *repository;
	struct map told;
	uint64_t looks;
	int status; /* the exit status, or GOAL_IS_OPEN */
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
	if (x->status != GOAL_IS_OPEN && x->goal == GOAL_RESTORE)
		tell_restore_warnings(x->cli, &s, x->repository);
	return x->status != GOAL_IS_OPEN;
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
		return cli_fail(cli, "the work continues in the swarm: follow it with 'swarmbox "
				     "offsite status', or stop it with 'swarmbox offsite cancel'");
	return result < 0 ? cli_failed(cli, &msg) : x.status;
}

int offsite_status_await(struct cli *cli, enum offsite_goal goal, const char *repository)
{
	const struct offsite_options *o = cli->options;

	return o->detach == OPTION_YES ? 0 : offsite_status_follow(cli, goal, repository);
}

/* ---- lists ---- */

/* Returns the most serious problem in backing up p (a volume, folder, dump or image), or "". */
static const char *explain_part(struct arena *a, const struct offsite_part_status *p)
{
	if (*p->excused)
		return arena_printf(a, "saved only as a dump: %s", p->excused);
	if (*p->err)
		return p->err;
	if (*p->omitted)
		return p->omitted;
	if (*p->repository_err)
		return "its repository has a warning: see below";
	if (*p->obstacle)
		return p->obstacle;
	return p->is_empty ? "its backup is empty" : "";
}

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
	struct offsite_status s;
	struct rows rows;

	if (offsite_answers_read_status(a, answer, &s, msg) < 0)
		return ERR_INVALID;
	rows_init(&rows, a, columns, COLUMNS);
	for (uint32_t i = 0; i < s.parts.count; i++) {
		const struct offsite_part_status *p = part_at(&s, i);
		const char **row = rows_add(&rows);

		row[WHAT] = p->title;
		row[REPOSITORY] = p->repository;
		row[BACKUP] = volume_show_backup(cli, p);
		row[REASON] = explain_part(a, p);
		if (!*p->omitted)
			row[VERIFIED] = verify_report_age(cli, &s.plan, p->repository);
	}
	rows_write(&rows, form, out);
	return 0;
}

static void print_offsite_plan(struct cli *cli, const struct offsite_status *s)
{
	const struct offsite_settings *set = &s->plan.settings;

	if (s->is_sealed)
		cli_printf(cli, CLI_ERR, "note: " OFFSITE_SEALED "\n");
	if (*s->drill)
		cli_printf(cli, CLI_OUT, "Backups are off: %s.\n", s->drill);
	else if (!s->plan.is_on)
		cli_printf(cli, CLI_OUT,
			   "Backups are off: see 'swarmbox offsite enable --help'.\n");
	else
		cli_printf(cli, CLI_OUT,
			   "Destination: %s\nSchedule:    %s, next at %s\nKeep:        %s\n",
			   set->destination, set->schedule, s->next_run, set->keep);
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
	/* These errors do not change the exit status. Scripts use `health` for that. */
	for (uint32_t i = 0; i < s.repositories.count; i++)
		(void)tell_if_failed(cli, repository_at(&s, i)->name, repository_at(&s, i)->err);
	for (uint32_t i = 0; i < s.repositories.count; i++)
		(void)tell_if_failed(cli, repository_at(&s, i)->name,
				     repository_at(&s, i)->restore_err);
	tell_restore_warnings(cli, &s, NULL);
	for (uint32_t i = 0; i < s.plan.test_results.count; i++)
		verify_report_explain(
			cli, LIST_AT(&s.plan.test_results, struct offsite_test_result, i), "note");
	return status;
}

/* Returns the snapshot's kind for display. `json` is the same snapshot as JSON. The kind is read
 * from there, because a newer manager may send a kind that the enum lacks. */
static const char *name_snapshot_kind(struct arena *a, const struct offsite_snapshot *snapshot,
				      const struct json *json)
{
	if (snapshot->is_partial)
		return "state (a part failed)";
	return snapshot->only ? arena_printf(a, "state (with %s only)", snapshot->only) :
				json_text(a, json, "Kind");
}

/* Returns the name by which users know the volume. titles: a cache of earlier results, because many
 * snapshots have the same volume. */
static const char *find_title(struct cli *cli, struct labels *titles, const char *name)
{
	if (!labels_get(titles, name))
		*titles = labels_with(cli->arena, titles, name, volume_query_title(cli, name));
	return labels_get(titles, name);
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
	struct labels titles = {};
	char time[TIME_TEXT_MAX];
	struct repository r;
	struct rows rows;

	if (name)
		name = volume_query_resolve(cli, name);
	rows_init(&rows, a, columns, COLUMNS);
	for (const struct json *e = json_first(array); e; e = json_next(e)) {
		/* An unknown value from a newer manager is treated as absent. */
		if (model_decode_answer(a, &repository_table, e, &r, msg) < 0 && !r.name)
			return ERR_INVALID;
		const struct json *json = json_first(json_get(e, "Snapshots"));
		int is_listed = !name || slice_is(slice_of(r.name), name) ||
				slice_is(slice_of(r.name), arena_printf(a, "stack-%s", name));

		for (uint32_t i = 0; json && i < r.snapshots.count; i++, json = json_next(json)) {
			const struct offsite_snapshot *snapshot =
				LIST_AT(&r.snapshots, struct offsite_snapshot, i);

			if (!is_listed && !strings_have(&snapshot->names, name))
				continue;
			const char **row = rows_add(&rows);

			time_format(snapshot->run_at, time);
			row[ID] = rows_id(a, snapshot->id, 0);
			row[TIME] = arena_printf(a, "%.19sZ", time);
			row[REPOSITORY] = r.name;
			row[KIND] = name_snapshot_kind(a, snapshot, json);
			for (uint32_t k = 0; k < snapshot->names.count; k++)
				row[NAMES] = arena_printf(
					a, "%s%s%s", row[NAMES], k ? ", " : "",
					form == ROWS_TABLE ?
						find_title(cli, &titles, snapshot->names.items[k]) :
						snapshot->names.items[k]);
			row[SIZE] = volume_show_size(a, snapshot->bytes);
			row[ADDED] = volume_show_size(a, snapshot->added_bytes);
			row[RUN] = snapshot->serial ? arena_printf(a, "%ju", snapshot->serial) : "";
		}
	}
	rows_write(&rows, form, out);
	return 0;
}

int offsite_status_list(struct cli *cli)
{
	return cli_list(cli, "/swarm/offsite/repositories", NULL, write_backup_list);
}
