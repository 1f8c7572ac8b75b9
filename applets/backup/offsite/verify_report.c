/* Implements verify_report.h. A stored test result may lack the results of individual services, so
 * its own messages must be enough for a report. */
#include "applets/backup/offsite/verify_report.h"
#include <string.h>
#include "applets/lib/cli/rows.h"
#include "base/timefmt.h"

enum { STATUS_UNTRIED = 2 }; /* the exit status for a stack that is not verified */

void verify_report_explain(struct cli *cli, const struct offsite_test_result *v, const char *word)
{
	for (uint32_t i = 0; i < v->untried.count; i++)
		cli_printf(cli, CLI_ERR, "%s: %s: %s\n", word, v->repository, v->untried.items[i]);
	if (v->err)
		(void)cli_fail(cli, "%s: %s", v->repository, v->err); /* status ignored */
	for (uint32_t i = 0; i < v->results.count; i++) {
		const struct offsite_service_result *r =
			LIST_AT(&v->results, struct offsite_service_result, i);

		if (r->outcome == OFFSITE_FAILED &&
		    !slice_equal(slice_of(r->reason), slice_of(v->err)))
			/* status ignored */
			(void)cli_fail(cli, "%s: %s", v->repository, r->reason);
		for (uint32_t n = 0; n < r->lines.count; n++)
			cli_printf(cli, CLI_ERR, "%s | %s\n", r->service, r->lines.items[n]);
	}
}

static void print_test_result(struct cli *cli, const struct offsite_test_result *v)
{
	const struct rows_options *o = cli->options;
	char time[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < v->results.count && o->quiet != OPTION_YES; i++) {
		const struct offsite_service_result *r =
			LIST_AT(&v->results, struct offsite_service_result, i);

		if (r->outcome == OFFSITE_PASSED)
			cli_printf(cli, CLI_ERR, "%s starts on its backup\n", r->service);
	}
	for (uint32_t i = 0; i < v->empty.count; i++)
		cli_printf(cli, CLI_ERR, "note: %s: the backup of %s is empty\n", v->repository,
			   v->empty.items[i]);
	verify_report_explain(cli, v, "warning");
	time_format(v->run_at, time);
	if (v->err || o->format)
		return;
	if (offsite_outcome_of(v) == OFFSITE_UNTRIED)
		cli_printf(cli, CLI_OUT, "%s: " OFFSITE_UNVERIFIED "\n", v->repository);
	else if (v->run_at)
		cli_printf(cli, CLI_OUT, "%s: the backup of %.19sZ has passed%s\n", v->repository,
			   time, v->untried.count ? ", as far as it could be tried" : "");
	else
		cli_printf(cli, CLI_OUT, "%s: its images are intact\n", v->repository);
}

enum { REPOSITORY, SERVICE, OUTCOME, REASON, COLUMNS };

/* The repository's own row has no service. */
static void add_result_rows(struct rows *rows, const struct offsite_test_result *v)
{
	const struct offsite_service_result whole = { "", (int)offsite_outcome_of(v),
						      .reason = v->err };

	for (uint32_t i = 0; i <= v->results.count; i++) {
		const struct offsite_service_result *r =
			i ? LIST_AT(&v->results, struct offsite_service_result, i - 1) : &whole;
		const char **row = rows_add(rows);

		row[REPOSITORY] = v->repository;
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
		const struct offsite_test_result *v =
			LIST_AT(&plan->test_results, struct offsite_test_result, i);

		if (v->ended_at < plan->verify_from ||
		    (repository && strcmp(repository, v->repository) != 0))
			continue;
		has_any = 1;
		has_failed |= v->err != NULL;
		has_untried |= offsite_outcome_of(v) == OFFSITE_UNTRIED;
		print_test_result(cli, v);
		add_result_rows(&rows, v);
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
		const struct offsite_test_result *v =
			LIST_AT(&plan->test_results, struct offsite_test_result, i);

		if (strcmp(v->repository, repository) != 0)
			continue;
		if (offsite_outcome_of(v) == OFFSITE_UNTRIED)
			return "no (not tried)";
		const char *age = v->succeeded_at ?
					  rows_ago(cli->arena, v->succeeded_at, cli->wall_ns(cli)) :
					  "never";

		if (!v->err && !v->untried.count)
			return age;
		return arena_printf(cli->arena, "%s (%s)", age, v->err ? "failing" : "partly");
	}
	return "";
}
