/* Implements job_cells.h. A newer manager may name states and results that this version does not
 * know, so their names are shown as they come. */
#include "applets/lib/cli/job_cells.h"
#include "base/ascii.h"
#include "base/timefmt.h"

static const char *with_capital(struct arena *a, const char *text)
{
	return *text ? arena_printf(a, "%c%s", ascii_upper(*text), text + 1) : "";
}

/* Returns "failed (3) 5 seconds ago", or "" without a result. */
static const char *word_job_result(struct arena *a, const struct json *report, int64_t now_ns)
{
	const char *result = json_text(a, report, "Result");
	int64_t ended_ns;
	uint64_t code;

	if (time_parse(json_string(json_get(report, "EndedAt")), &ended_ns) < 0)
		return result;
	if (json_to_u64(json_get(report, "ExitCode"), &code) == 0)
		result = arena_printf(a, "%s (%ju)", result, code);
	return arena_printf(a, "%s %s", result, rows_ago(a, ended_ns, now_ns));
}

static const char *word_last_run(struct arena *a, const struct json *report, bool is_at_rest,
				 int64_t now_ns)
{
	const char *result = word_job_result(a, report, now_ns);
	const char *state = with_capital(a, json_text(a, report, "State"));

	if (is_at_rest)
		return *result ? with_capital(a, result) : "Not run yet";
	return *result ? arena_printf(a, "%s; %s", state, result) : state;
}

static const char *word_next_run(struct arena *a, const struct json *report, int64_t now_ns)
{
	char words[TIME_TEXT_MAX];
	int64_t next_ns;

	if (time_parse(json_string(json_get(report, "NextRunAt")), &next_ns) < 0)
		return "";
	duration_words(next_ns > now_ns ? next_ns - now_ns : 0, words);
	*words = ascii_lower(*words);
	return arena_printf(a, "In %s", words);
}

struct job_cells job_cells_of(struct arena *a, const struct json *service, int64_t now_ns)
{
	const struct json *report = json_get(service, "SwarmboxJob");
	const struct slice state = json_string(json_get(report, "State"));
	const bool is_suspended = slice_is(state, "suspended");
	struct job_cells job = { .has_report = report != nullptr,
				 .is_at_rest = is_suspended || slice_is(state, "idle") };

	(void)json_to_u64(json_get(report, "Slots"), &job.slots); /* else both stay 0 */
	(void)json_to_u64(json_get(report, "Completed"), &job.completed);
	job.cells[JOB_CELL_LAST_RUN] = word_last_run(a, report, job.is_at_rest, now_ns);
	job.cells[JOB_CELL_NEXT_RUN] =
		is_suspended ? "Suspended" : word_next_run(a, report, now_ns);
	job.cells[JOB_CELL_RESULT] = json_text(a, report, "Result");
	job.cells[JOB_CELL_ENDED_AT] = json_text(a, report, "EndedAt");
	job.cells[JOB_CELL_NEXT_AT] = json_text(a, report, "NextRunAt");
	return job;
}

unsigned job_cells_width(const struct job_cells *job)
{
	if (*job->cells[JOB_CELL_NEXT_RUN])
		return 2;
	return job->has_report ? 1 : 0;
}
