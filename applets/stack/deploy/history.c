/* Implements history.h. */
#include "applets/stack/deploy/history.h"
#include <string.h>
#include "applets/lib/cli/author.h"
#include "applets/lib/cli/failure_log.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/progress.h"
#include "applets/lib/cli/wording.h"
#include "applets/stack/deploy/send.h"
#include "applets/stack/deploy/stack.h"
#include "base/timefmt.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"

enum { CELL_BYTES = 60, DIGEST_DIGITS = 12, COMMIT_DIGITS = 7 };

const struct option history_rows[] = {
	ROWS_FORMAT, ROWS_NO_TRUNC, ROWS_QUIET_FLAG, { .name = NULL }
};
const struct option history_rollback_rows[] = {
	HISTORY_ROLLBACK_ROWS,
	{ .name = NULL },
};

static uint64_t number_of_member(const struct json *object, const char *name)
{
	uint64_t number = 0;

	(void)json_to_u64(json_get(object, name), &number); /* absent: 0 */
	return number;
}

static bool has_outcome(const struct json *revision, const char *outcome)
{
	return slice_is(json_string(json_get(revision, "Outcome")), outcome);
}

static int get_stack_history(struct cli *cli, struct arena *a, const char *stack,
			     const struct json **all, struct errmsg *msg)
{
	const struct cli_request request = { .path = cli_path(a, "/swarm/stacks/%s/history",
							      stack) };
	const int err = stack_check_name(stack, msg);

	return err < 0 ? err : cli_call_shown(cli, &request, a, all, msg);
}

/* Returns "&by=NAME", or "", in which case the manager records the user of its socket. */
static const char *author_parameter(struct cli *cli)
{
	const char *name = author_claim(cli);

	return name ? cli_path(cli->arena, "&by=%s", name) : "";
}

/* Adds nothing for a value that is NULL. */
static const char *add_query_parameter(struct arena *a, const char *query, const char *key,
				       const char *value)
{
	return value ? arena_printf(a, "%s&%s=%s", query, key, cli_path(a, "%s", value)) : query;
}

const char *history_query(struct cli *cli, const char *stack, const struct stack_deploy *how,
			  const struct provenance *origin)
{
	struct arena *a = cli->arena;
	const char *query = author_parameter(cli);

	if (how->rolls_back)
		query = add_query_parameter(a, query, "rollback-on-failure", "1");
	query = add_query_parameter(a, query, "routes", how->routes);
	query = add_query_parameter(a, query, "files", how->files);
	if (how->rolls_back || how->routes || how->files)
		query = add_query_parameter(a, query, "stack", stack);
	query = add_query_parameter(a, query, "commit", origin->commit);
	if (origin->is_modified)
		query = add_query_parameter(a, query, "modified", "1");
	if (slice_of(origin->note).len)
		query = add_query_parameter(a, query, "message", origin->note);
	return *query ? arena_printf(a, "?%s", query + 1) : "";
}

const char *history_refuse_message(const char *message)
{
	_Static_assert(PROVENANCE_NOTE_MAX == 500, "the texts name the limit");
	return slice_of(message).len > PROVENANCE_NOTE_MAX ?
		       "--message has more than 500 bytes: shorten it" :
		       NULL;
}

void history_warn_of_message(struct cli *cli, const char *message)
{
	if (slice_of(message).len)
		cli_printf(cli, CLI_ERR,
			   "warning: --message is not stored: this deploy makes no revision\n");
}

int history_end(struct cli *cli, const char *stack)
{
	const char *path = cli_path(cli->arena, "/swarm/stacks/%s/history", stack);
	struct errmsg msg = { "" };
	const int err = cli_send(cli, "DELETE", path, SLICE(""), &msg);

	return err < 0 && err != ERR_NOT_FOUND ? cli_failed(cli, &msg) : 0;
}

/* ---- the table ---- */

static const char *join_history_cell(struct arena *a, const struct strings *items,
				     const char *between, int is_whole)
{
	const char *text = "";

	for (uint32_t i = 0; i < items->count; i++) {
		if (i && !is_whole && strlen(text) + strlen(items->items[i]) > CELL_BYTES)
			return arena_printf(a, "%s (+%u)", text, items->count - i);
		text = arena_printf(a, "%s%s%s", text, i ? between : "", items->items[i]);
	}
	return text;
}

/* Returns false for a change of only SOURCES_LABEL. Another checkout changes that label of all
 * services, which would hide the real change. */
static bool is_notable_change(const struct json *what)
{
	return what && !slice_is(json_string(what), "label " SOURCES_LABEL);
}

/* Returns the revision's images, with those of changed services first. */
static struct strings images_of_revision(struct arena *a, const struct json *r, int is_whole)
{
	struct strings groups[2] = { 0 };

	for (const struct json *e = json_first(json_get(r, "Images")); e; e = json_next(e)) {
		struct slice digest = json_string(e), name = slice_cut(&digest, '@');
		const int is_same = !is_notable_change(
			json_get(json_get(r, "Changes"), arena_str(a, json_key(e))));
		const char *image = arena_str(a, json_string(e));

		slice_cut(&digest, ':');
		if (digest.len > DIGEST_DIGITS && !is_whole)
			image = arena_printf(a, "%.*s@%.*s", SLICE_ARGS(name), DIGEST_DIGITS,
					     digest.data);
		if (!strings_have(&groups[is_same], image))
			groups[is_same] = strings_with(a, &groups[is_same], image);
	}
	strings_sort(&groups[0]);
	strings_sort(&groups[1]);
	for (uint32_t i = 0; i < groups[1].count; i++)
		if (!strings_have(&groups[0], groups[1].items[i]))
			groups[0] = strings_with(a, &groups[0], groups[1].items[i]);
	return groups[0];
}

static struct strings changes_of_revision(struct arena *a, const struct json *r)
{
	const char *prefix = arena_printf(a, "%s_", json_text(a, r, "Stack"));
	struct strings all = { 0 };
	int has_other_source = 0;

	if (number_of_member(r, "Restores"))
		all = strings_with(
			a, &all,
			arena_printf(a, "rollback to %ju", number_of_member(r, "Restores")));
	for (const struct json *e = json_first(json_get(r, "Changes")); e; e = json_next(e)) {
		struct slice name = json_key(e);

		if (!is_notable_change(e)) {
			has_other_source = 1;
			continue;
		}
		if (slice_has_prefix(name, prefix))
			name = slice_skip(name, strlen(prefix));
		all = strings_with(a, &all,
				   arena_printf(a, "%.*s: %.*s", SLICE_ARGS(name),
						SLICE_ARGS(json_string(e))));
	}
	return has_other_source ? strings_with(a, &all, "another checkout") : all;
}

static const char *commit_of_revision(struct arena *a, const struct json *r, int is_whole)
{
	return arena_printf(a, "%.*s%s", is_whole ? PROVENANCE_COMMIT_MAX : COMMIT_DIGITS,
			    json_text(a, r, "Commit"),
			    json_is_true(json_get(r, "Modified")) ? " (modified)" : "");
}

static const char *note_of_revision(struct arena *a, const struct json *r, int is_whole)
{
	const char *note = json_text(a, r, "Note");
	const struct slice head = slice_head_utf8(slice_of(note), CELL_BYTES);

	return is_whole || !note[head.len] ? note : arena_printf(a, "%.*s...", SLICE_ARGS(head));
}

static const char *author_of_revision(struct arena *a, const struct json *r, int is_table)
{
	const char *by = json_text(a, r, "By"), *author = json_text(a, r, "Author");

	return is_table && *author ? arena_printf(a, "%s (claimed by %s)", by, author) : by;
}

/* Fills in a revision's row. Only the table marks a modified checkout in the commit's cell. */
static void add_revision_row(struct cli *cli, const struct json *r, int is_table, const char **row)
{
	const int is_whole = ((const struct rows_options *)cli->options)->no_trunc > 0 || !is_table;
	struct arena *a = cli->arena;
	const struct strings images = images_of_revision(a, r, is_whole);
	const struct strings changes = changes_of_revision(a, r);
	const char *created = json_text(a, r, "CreatedAt");
	struct strings notes = { 0 };
	int64_t created_ns;

	if (!is_whole && time_parse(slice_of(created), &created_ns) == 0)
		created = rows_ago(a, created_ns, cli->wall_ns(cli));
	if (json_get(r, "Message"))
		notes = strings_with(a, &notes, json_text(a, r, "Message"));
	for (const struct json *w = json_first(json_get(r, "Warnings")); w; w = json_next(w))
		notes = strings_with(a, &notes, arena_str(a, json_string(w)));
	*row++ = arena_printf(a, "%ju", number_of_member(r, "Revision"));
	*row++ = created;
	*row++ = author_of_revision(a, r, is_table);
	*row++ = json_text(a, r, "Outcome");
	*row++ = join_history_cell(a, &images, ", ", is_whole);
	*row++ = join_history_cell(a, &changes, "; ", is_whole);
	*row++ = is_table ? commit_of_revision(a, r, is_whole) : json_text(a, r, "Commit");
	*row++ = note_of_revision(a, r, is_whole);
	*row++ = join_history_cell(a, &notes, "; ", is_whole);
	if (is_table)
		return;
	*row++ = json_is_true(json_get(r, "Modified")) ? "true" : "false";
	*row = json_text(a, r, json_get(r, "Author") ? "Author" : "By");
}

int history_print(struct cli *cli, const char *stack)
{
	static const struct column columns[] = {
		{ "REVISION", "Revision" }, { "CREATED", "CreatedAt" }, { "BY", "By" },
		{ "OUTCOME", "Outcome" },   { "IMAGES", "Images" },	{ "CHANGES", "Changes" },
		{ "COMMIT", "Commit" },	    { "NOTE", "Note" },		{ "MESSAGE", "Message" },
		{ "MODIFIED", "Modified" }, { "AUTHOR", "Author" },
	};
	const unsigned count = sizeof(columns) / sizeof(*columns), in_table = count - 2;
	const struct rows_options *o = cli->options;
	struct errmsg msg = { "" };
	const struct json *all;
	enum rows_form form;
	struct rows rows;
	struct buf out;

	if (rows_form(o, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (get_stack_history(cli, cli->arena, stack, &all, &msg) < 0)
		return cli_failed(cli, &msg);
	rows_init(&rows, cli->arena, columns, form == ROWS_TABLE ? in_table : count);
	rows.json_columns = 1U << in_table;
	for (const struct json *r = json_first(all); r; r = json_next(r))
		add_revision_row(cli, r, form == ROWS_TABLE, rows_add(&rows));
	buf_init(&out, CLI_TEXT_MAX);
	rows_write(&rows, form, &out);
	const int err = rows_finish(o, cli->arena, &out, &msg);

	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

/* ---- waiting ---- */

struct following {
	struct cli *cli;
	const char *stack;
	uint64_t number;
	int is_quiet;
	int is_brief; /* only a failure matters, and later revisions do not */
	int status;
	uint64_t give_up_ms; /* when to stop waiting for an outcome, or 0 for never */
	struct errmsg told;
	struct strings warned;
};

static int fail_as_superseded(struct cli *cli, const char *stack, uint64_t revision)
{
	return cli_fail(cli,
			"revision %ju was superseded by another deploy or a rollback: see '%s', "
			"and run this command again if it should be the last",
			revision, wording_command(cli, stack, "history"));
}

/* Prints the logs of the revision's failed tasks. A deploy token may not read logs, so then it
 * prints nothing. */
static void print_failed_tasks(struct cli *cli, struct arena *a, const struct json *r)
{
	const char *project = wording_is_compose(cli) ? json_text(a, r, "Stack") : NULL;
	int64_t since_ns = 0;

	(void)time_parse(json_string(json_get(r, "CreatedAt")), &since_ns);
	for (const struct json *e = json_first(json_get(r, "Changes")); e; e = json_next(e)) {
		const char *service = arena_str(a, json_key(e));

		failure_log_print(cli, project, service, progress_tasks_path(cli, service, 0),
				  since_ns);
	}
}

/* Prints the warnings of an array that `told` lacks, and adds them to it. all may be NULL. */
static void print_new_warnings(struct cli *cli, const struct json *all, struct strings *told)
{
	for (const struct json *w = json_first(all); w; w = json_next(w)) {
		const char *text = arena_str(cli->arena, json_string(w));

		if (strings_have(told, text))
			continue;
		cli_printf(cli, CLI_ERR, "warning: %s\n", text);
		*told = strings_with(cli->arena, told, text);
	}
}

static int look_at_files(void *context, struct arena *a, struct errmsg *msg)
{
	const struct following *f = context;
	const struct json *files;
	const int err =
		cli_get(f->cli, a, cli_path(a, "/swarm/projects/%s/files", f->stack), &files, msg);

	if (err < 0)
		return err;
	if (json_is_true(json_get(files, "Pending")) && f->cli->now_ms(f->cli) < f->give_up_ms)
		return 0;
	send_print_warnings(f->cli, files);
	return 1;
}

/* Waits until a project's nodes have restored its earlier files, and prints those that they
 * keep. */
static void await_files(struct following f)
{
	enum { FILES_MS = 10000 };
	struct errmsg ignored = { "" }; /* a deploy token may not ask */

	f.give_up_ms = f.cli->now_ms(f.cli) + FILES_MS;
	(void)waiting_run(&(struct waiting_loop){ f.cli, look_at_files, .context = &f }, &ignored);
}

enum rollout {
	ROLLOUT_RUNS, /* it has no outcome yet, or the managers are about to undo it */
	ROLLOUT_OVERDUE, /* it has no outcome, and the command has waited long enough */
	ROLLOUT_SUCCEEDED,
	ROLLOUT_FAILING, /* it has failed, and the managers have yet to begin its rollback */
	ROLLOUT_FAILED,
	ROLLOUT_SUPERSEDED, /* by a later revision */
	ROLLOUT_NO_FAILURE, /* with is_brief: it has succeeded or is superseded */
};

/* Classifies revision r, which is NULL if later revisions have pushed it out of the history. */
static enum rollout classify_rollout(const struct following *f, const struct json *r)
{
	const bool rolls_back = json_is_true(json_get(r, "RollsBack"));

	if (has_outcome(r, "deploying"))
		return f->give_up_ms && f->cli->now_ms(f->cli) >= f->give_up_ms ? ROLLOUT_OVERDUE :
										  ROLLOUT_RUNS;
	if (has_outcome(r, "failed"))
		return rolls_back ? ROLLOUT_FAILING : ROLLOUT_FAILED;
	if (f->is_brief)
		return ROLLOUT_NO_FAILURE;
	if (has_outcome(r, "succeeded"))
		return ROLLOUT_SUCCEEDED;
	return rolls_back ? ROLLOUT_RUNS : ROLLOUT_SUPERSEDED;
}

/* For a rollback, prints what the rollback is waiting for, without repeating a message. */
static void tell_of_waiting(struct following *f, struct arena *a, const struct json *r)
{
	const char *message = json_text(a, r, "Message");
	const bool is_news = *message && strcmp(message, f->told.text) != 0;

	if (number_of_member(r, "Restores") && !f->is_quiet && is_news)
		cli_printf(f->cli, CLI_ERR, "waiting for %s\n", message);
	errmsg_set(&f->told, 0, "%s", message);
}

/* Shows the logs of the failed tasks, unless the command has already failed. */
static void tell_of_failure(struct following *f, struct arena *a, const struct json *r)
{
	if (f->status)
		return;
	print_failed_tasks(f->cli, a, r);
	f->status = CLI_FAILED;
}

/* Goes on to the next revision if that is a rollback, else returns 1. next may be NULL. */
static int follow_rollback(struct following *f, const struct json *next)
{
	if (f->is_brief || !number_of_member(next, "Restores"))
		return 1;
	f->number++;
	f->give_up_ms = 0;
	cli_printf(f->cli, CLI_OUT, "Rolling back %s\n", f->stack);
	print_new_warnings(f->cli, json_get(next, "Warnings"), &f->warned);
	return 0;
}

static int fail_as_overdue(const struct following *f, struct arena *a, const struct json *r)
{
	return cli_fail(f->cli,
			"revision %ju has no outcome yet: %s (the managers keep "
			"trying%s: see '%s')",
			f->number, json_text(a, r, "Message"),
			json_is_true(json_get(r, "RollsBack")) ? ", and undo it if it fails" : "",
			wording_command(f->cli, f->stack, "history"));
}

/* Returns true when the wait is over. r may be NULL, as for classify_rollout. */
static bool look_at_revision(struct following *f, struct arena *a, const struct json *r)
{
	const struct json *next = r ? json_next(r) : nullptr;
	const uint64_t restored = number_of_member(r, "Restores");
	const bool restores_files = restored && wording_is_compose(f->cli);

	switch (classify_rollout(f, r)) {
	case ROLLOUT_RUNS:
		tell_of_waiting(f, a, r);
		return false;
	case ROLLOUT_OVERDUE:
		f->status = fail_as_overdue(f, a, r);
		break;
	case ROLLOUT_SUCCEEDED:
		if (restores_files)
			await_files(*f);
		if (restored)
			cli_printf(f->cli, CLI_OUT, "%s is rolled back to revision %ju\n", f->stack,
				   restored);
		break;
	case ROLLOUT_FAILING:
		tell_of_failure(f, a, r);
		print_new_warnings(f->cli, json_get(r, "Skips"), &f->warned);
		tell_of_waiting(f, a, r);
		return false;
	case ROLLOUT_FAILED:
		if (restores_files)
			/* report unrestored files, which may have caused the failure */
			await_files(*f);
		tell_of_failure(f, a, r);
		f->status = cli_fail(f->cli, "revision %ju has failed: %s", f->number,
				     json_text(a, r, "Message"));
		return follow_rollback(f, next);
	case ROLLOUT_SUPERSEDED:
		/* Report the revision as superseded, unless the command has already failed and the
		 * next revision is its rollback. */
		if (!f->status || !number_of_member(next, "Restores"))
			f->status = fail_as_superseded(f->cli, f->stack, f->number);
		return follow_rollback(f, next);
	case ROLLOUT_NO_FAILURE:
		break;
	}
	return true;
}

static int poll_revision(void *context, struct arena *a, struct errmsg *msg)
{
	struct following *f = context;
	const struct json *all, *r;
	int err = get_stack_history(f->cli, a, f->stack, &all, msg);

	if (err < 0)
		return err;
	for (r = json_first(all); r && number_of_member(r, "Revision") != f->number;)
		r = json_next(r);
	return look_at_revision(f, a, r);
}

static int follow_to_outcome(struct following *f)
{
	const struct waiting_loop loop = { f->cli, poll_revision, f, .outlasts_elections = 1 };
	struct errmsg msg = { "" };
	const int result = waiting_run(&loop, &msg);

	if (result == 0 && !f->is_brief)
		return cli_fail(f->cli, "the managers continue: see '%s'",
				wording_command(f->cli, f->stack, "history"));
	return result < 0 ? cli_failed(f->cli, &msg) : f->status;
}

/* If the deploy's own wait has failed (`status`), the revision is followed only for
 * STACK_SILENT_MS. The leader soon finds most failures itself. But if the client has merely timed
 * out, the leader keeps waiting, and no outcome may come. */
int history_conclude(struct cli *cli, const char *stack, uint64_t revision, int status)
{
	struct following f = { .cli = cli, .stack = stack, .number = revision, .status = status };

	if (status)
		f.give_up_ms = cli->now_ms(cli) + STACK_SILENT_MS;
	return follow_to_outcome(&f);
}

/* The wait is longer than a minute, because a replica that has kept failing must run that long
 * before the managers trust it. */
int history_await(struct cli *cli, const char *stack, uint64_t revision)
{
	struct following f = { .cli = cli, .stack = stack, .number = revision, .is_brief = 1 };

	f.give_up_ms = cli->now_ms(cli) + WAITING_STALL_MS + PROGRESS_STABLE_MS;
	return revision ? follow_to_outcome(&f) : 0;
}

/* Returns true if a later revision has changed one of r's services again. */
static bool was_outrun(struct arena *a, const struct json *r)
{
	for (const struct json *e = json_first(json_get(r, "Changes")); e; e = json_next(e))
		for (const struct json *later = json_next(r); later; later = json_next(later))
			if (json_get(json_get(later, "Changes"), arena_str(a, json_key(e))))
				return true;
	return false;
}

/* What history_review has found in the history. */
struct reviewing {
	struct cli *cli;
	const struct history_review *what;
	uint64_t give_up_ms; /* when to stop waiting for a failed revision to recover */
	bool has_told_wait;
	uint64_t number; /* number of the revision to review, or 0 if there is none */
	const char *failure, *ended_route; /* NULL if there is none; in the command's arena */
	bool is_outrun, can_be_undone;
};

/* Returns the command's revision, or NULL. A repeated deploy makes no revision, so it returns the
 * newest one if that has failed. */
static const struct json *find_reviewed(const struct json *all, uint64_t number)
{
	for (const struct json *r = json_first(all); r; r = json_next(r)) {
		const bool is_repeated = !number && !json_next(r) && has_outcome(r, "failed");

		if (is_repeated || (number && number_of_member(r, "Revision") == number))
			return r;
	}
	return nullptr;
}

static bool has_earlier_success(const struct json *all, const struct json *r)
{
	for (const struct json *e = json_first(all); e && e != r; e = json_next(e))
		if (has_outcome(e, "succeeded"))
			return true;
	return false;
}

static int look_at_reviewed(void *context, struct arena *a, struct errmsg *msg)
{
	struct reviewing *x = context;
	struct cli *cli = x->cli;
	const struct json *all;
	const int err = get_stack_history(cli, a, x->what->stack, &all, msg);

	if (err < 0)
		return err;
	const struct json *r = find_reviewed(all, x->what->revision);
	const bool has_failed = has_outcome(r, "failed");

	x->number = number_of_member(r, "Revision");
	x->failure = has_failed ? json_text(cli->arena, r, "Message") : nullptr;
	x->ended_route =
		json_get(r, "EndedRoute") ? json_text(cli->arena, r, "EndedRoute") : nullptr;
	x->is_outrun = !has_outcome(r, "succeeded") && was_outrun(a, r);
	x->can_be_undone = r && !json_next(r) && has_earlier_success(all, r);
	if (!has_failed || x->ended_route || cli->now_ms(cli) >= x->give_up_ms)
		return 1;
	if (!x->has_told_wait)
		cli_printf(cli, CLI_ERR, "waiting for revision %ju to recover from its failure\n",
			   x->number);
	x->has_told_wait = true;
	return 0;
}

int history_review(struct cli *cli, const struct history_review *what, int status)
{
	const bool must_judge = what->needs_success && !status;
	const uint64_t usual_ms = WAITING_STALL_MS + PROGRESS_STABLE_MS;
	struct reviewing x = { .cli = cli, .what = what };
	const struct waiting_loop loop = { cli, look_at_reviewed, &x,
					   .outlasts_elections = must_judge };
	struct errmsg msg = { "" };

	if (!what->revision && !status && !must_judge)
		return 0;
	if (must_judge && !what->revision)
		x.give_up_ms = cli->now_ms(cli) + (what->limit_ms ? what->limit_ms : usual_ms);
	const int result = waiting_run(&loop, &msg);

	/* A missing history (ERR_NOT_FOUND) is no error, since a stack without services has
	 * none. */
	if (result < 0)
		return must_judge && result != ERR_NOT_FOUND ? cli_failed(cli, &msg) : status;
	if (x.is_outrun)
		return fail_as_superseded(cli, what->stack, x.number);
	if (!status && x.ended_route)
		status = cli_fail(cli, "%s", x.ended_route);
	else if (must_judge && x.failure)
		status = cli_fail(cli, "revision %ju has failed: %s", x.number, x.failure);
	if (status && what->network)
		cli_printf(cli, CLI_ERR,
			   "To undo the deploy, run 'up' with the former files: a rollback keeps "
			   "the new settings of network %s\n",
			   what->network);
	else if (status && x.can_be_undone)
		cli_printf(cli, CLI_ERR, "To undo the whole deploy: %s\n",
			   wording_command(cli, what->stack, "rollback"));
	return status;
}

/* ---- rollback ---- */

/* Makes the nodes report which of a project's writable files the tasks have changed, which the
 * managers need for a rollback. */
static void refresh_versions(struct cli *cli, const char *stack)
{
	struct arena *a = cli->arena;
	const char *name = projects_folder(a, stack, "/" PROJECTS_RELEASES);

	/* Ignore errors: most stacks have no volume of release files, and a deploy token may not
	 * ask. */
	(void)volume_query_measure(cli, volume_ref_path(cli, a, name), VOLUME_QUERY_MEASURE_MS,
				   nullptr);
}

/* Warns of the revisions that a rollback without a number would skip. Errors are ignored, because
 * the rollback reports them itself, and its answer lists any further skipped revisions. */
static void warn_of_skips(struct following *f)
{
	struct errmsg ignored = { "" };
	const struct json *all;

	if (get_stack_history(f->cli, f->cli->arena, f->stack, &all, &ignored) < 0)
		return;
	for (const struct json *r = json_first(all); r; r = json_next(r))
		print_new_warnings(f->cli, json_get(r, "Skips"), &f->warned);
}

int history_roll_back(struct cli *cli, const char *stack, const char *revision)
{
	const struct rollback_options *o = cli->options;
	const char *query = cli_path(cli->arena, "to=%s&force=%s", revision ? revision : "",
				     o->force > 0 ? "1" : "0");
	const struct cli_request request = {
		.method = "POST",
		.path = arena_printf(cli->arena, "%s?%s%s&detach=1",
				     cli_path(cli->arena, "/swarm/stacks/%s/rollback", stack),
				     query, author_parameter(cli)),
	};
	struct following f = { .cli = cli, .stack = stack, .is_quiet = o->quiet > 0 };
	const struct json *answer = NULL;
	struct errmsg msg = { "" };
	int err = stack_check_name(stack, &msg);

	if (revision && !*revision)
		return cli_usage(cli, "the revision is empty: give its number, or omit it");
	if (!revision)
		warn_of_skips(&f);
	if (err == 0)
		refresh_versions(cli, stack);
	if (err < 0 || cli_call_shown(cli, &request, cli->arena, &answer, &msg) < 0)
		return cli_failed(cli, &msg);
	f.number = number_of_member(answer, "Revision");
	cli_printf(cli, CLI_OUT, "Rolling back %s\n", stack);
	print_new_warnings(cli, json_get(answer, "Warnings"), &f.warned);
	return o->detach > 0 || !f.number ? 0 : follow_to_outcome(&f);
}
