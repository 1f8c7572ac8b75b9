/* The lines that a failed command shows of a container that keeps crashing. */
#include <string.h>
#include "applets/lib/cli/failure_log.h"
#include "cli_fake.h"
#include "quotes.h"
#include "unit.h"

static const char task[] =
	"[{'ID':'t1','DesiredState':'running','Spec':{'ContainerSpec':{'TTY':true}},'Status':{"
	"'State':'running','ContainerStatus':{'ContainerID':'c1'},"
	"'SwarmboxRun':{'Restarts':1}}}]";

/* Each run prints its error, and then the numbers from 1. The log ends after `total` lines. */
static const char *show_log(struct arena *a, int of_run, int total)
{
	struct fake_answer answers[] = {
		{ .request = "GET /tasks/t1/logs", .status = 200, .body = "" },
		{ .request = "GET /tasks", .status = 200, .body = quotes(a, task) },
		{ .request = "GET /containers", .status = 404, .body = "{}" },
		{ .request = NULL },
	};
	struct cli_fake f;

	for (int i = 0; i < total; i++)
		answers[0].body = i % of_run ?
					  arena_printf(a, "%s%d\n", answers[0].body, i % of_run) :
					  arena_printf(a, "%sError: x\n", answers[0].body);
	cli_fake_init(&f, answers);
	f.cli.path = "swarmbox service update";
	f.cli.command = &(const struct command){ .name = "update" };
	failure_log_print(&f.cli, NULL, "web", "/tasks", 0);
	const char *shown = arena_str(a, buf_slice(&f.err));

	cli_fake_done(&f);
	return shown;
}

TEST(a_run_that_has_just_begun_does_not_change_the_lines)
{
	struct arena a;

	arena_init(&a);
	for (int total = 3; total < 10; total++)
		CHECK_STR(show_log(&a, 3, total), "web | Error: x\nweb | 1\nweb | 2\n");
	const char *whole = show_log(&a, 61, 61);

	CHECK(slice_has_prefix(slice_of(whole), "web | Error: x\nweb | ...\nweb | 21\n"));
	CHECK(strstr(whole, "web | 60\n"));
	for (int total = 62; total < 300; total += 13)
		CHECK_STR(show_log(&a, 61, total), whole);
	arena_done(&a);
}
