/* Implements verify_report.h. A stored test result may lack the results of individual services, so
 * its own messages must be enough for a report. */
#include "applets/backup/offsite/verify_report.h"
#include <string.h>
#include "applets/lib/cli/rows.h"
#include "base/timefmt.h"

enum { STATUS_UNTRIED = 2 }; /* the exit status for a stack that is not verified */

void verify_report_explain(struct cli *cli, const struct offsite_test_result *result,
			   const char *word)
{
	for (uint32_t i = 0; i < result->untried.count; i++)
		cli_printf(cli, CLI_ERR, "%s: %s: %s\n", word, result->repository,
			   result->untried.items[i]);
	if (result->err)
		(void)cli_fail(cli, "%s: %s", result->repository, result->err); /* status ignored */
	for (uint32_t i = 0; i < result->results.count; i++) {
		const struct offsite_service_result *r =
			LIST_AT(&result->results, struct offsite_service_result, i);

		if (r->outcome == OFFSITE_FAILED &&
		    !slice_equal(slice_of(r->reason), slice_of(result->err)))
			/* status ignored */
			(void)cli_fail(cli, "%s: %s", result->repository, r->reason);
		for (uint32_t n = 0; n < r->lines.count; n++)
			cli_printf(cli, CLI_ERR, "%s | %s\n", r->service, r->lines.items[n]);
	}
}

static void print_test_result(struct cli *cli, const struct offsite_test_result *result)
{
	const struct rows_options *o = cli->options;
	char time[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < result->results.count && o->quiet != OPTION_YES; i++) {
		const struct offsite_service_result *r =
			LIST_AT(&result->results, struct offsite_service_result, i);

		if (r->outcome == OFFSITE_PASSED)
			cli_printf(cli, CLI_ERR, "%s starts on its backup\n", r->service);
	}
	for (uint32_t i = 0; i < result->empty.count; i++)
		cli_printf(cli, CLI_ERR, "note: %s: the backup of %s is empty\n",
			   result->repository, result->empty.items[i]);
	verify_report_explain(cli, result, "warning");
	time_format(result->run_at, time);
	if (result->err || o->format)
		return;
	if (offsite_outcome_of(result) == OFFSITE_UNTRIED)
		cli_printf(cli, CLI_OUT, "%s: " OFFSITE_UNVERIFIED "\n", result->repository);
	else if (result->run_at)
		cli_printf(cli, CLI_OUT, "%s: the backup of %.19sZ has passed%s\n",
			   result->repository, time,
			   result->untried.count ? ", as far as it could be tried" : "");
	else
		cli_printf(cli, CLI_OUT, "%s: its images are intact\n", result->repository);
}

enum { REPOSITORY, SERVICE, OUTCOME, REASON, COLUMNS };

/* The row for the repository as a whole has an empty service name. */
static void add_result_rows(struct rows *rows, const struct offsite_test_result *result)
{
	const struct offsite_service_result whole = { "", (int)offsite_outcome_of(result),
						      .reason = result->err };

	for (uint32_t i = 0; i <= result->results.count; i++) {
		const struct offsite_service_result *r =
			i ? LIST_AT(&result->results, struct offsite_service_result, i - 1) :
			    &whole;
		const char **row = rows_add(rows);

		row[REPOSITORY] = result->repository;
		row[SERVICE] = r->service;
		row[OUTCOME] = offsite_outcome_names[r->outcome];
		row[REASON] = r->reason ? r->reason : "";
	}
}

static int print_result_rows(struct cli *cli, const struct rows *rows)
{
	const struct rows_options *typed = cli->options, o = { .format = typed->format };
	struct errmsg msg = { "" };
	enum rows_form form;
	struct buf out;

	if (!o.format)
		return 0;
	if (rows_form(&o, &form, &msg) < 0)
		return cli_failed(cli, &msg);
	buf_init(&out, CLI_TEXT_MAX);
	rows_write(rows, form, &out);
	const int err = rows_finish(&o, cli->arena, &out, &msg);

	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

int verify_report_tell(struct cli *cli, const struct offsite_plan *plan, const char *repository)
{
	static const struct column columns[COLUMNS] = { { "REPOSITORY", "Repository" },
							{ "SERVICE", "Service" },
							{ "OUTCOME", "Outcome" },
							{ "REASON", "Reason" } };
	int has_failed = 0, has_untried = 0, has_any = 0;
	struct rows rows;

	rows_init(&rows, cli->arena, columns, COLUMNS);
	for (uint32_t i = 0; i < plan->test_results.count; i++) {
		const struct offsite_test_result *result =
			LIST_AT(&plan->test_results, struct offsite_test_result, i);

		if (result->ended_at < plan->verify_from ||
		    (repository && strcmp(repository, result->repository) != 0))
			continue;
		has_any = 1;
		has_failed |= result->err != NULL;
		has_untried |= offsite_outcome_of(result) == OFFSITE_UNTRIED;
		print_test_result(cli, result);
		add_result_rows(&rows, result);
	}
	if (!has_any || plan->is_verify_cancelled)
		return cli_fail(cli, "the verification was cancelled");
	if (print_result_rows(cli, &rows) || has_failed)
		return CLI_FAILED;
	return has_untried ? STATUS_UNTRIED : 0;
}

const char *verify_report_age(struct cli *cli, const struct offsite_plan *plan,
			      const char *repository)
{
	for (uint32_t i = 0; i < plan->test_results.count; i++) {
		const struct offsite_test_result *result =
			LIST_AT(&plan->test_results, struct offsite_test_result, i);

		if (strcmp(result->repository, repository) != 0)
			continue;
		if (offsite_outcome_of(result) == OFFSITE_UNTRIED)
			return "no (not tried)";
		const char *age = result->succeeded_at ? rows_ago(cli->arena, result->succeeded_at,
								  cli->wall_ns(cli)) :
							 "never";

		if (!result->err && !result->untried.count)
			return age;
		return arena_printf(cli->arena, "%s (%s)", age, result->err ? "failing" : "partly");
	}
	return "";
}
