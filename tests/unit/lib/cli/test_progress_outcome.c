/* What a command reports when it polls between a task's failure and the manager's reaction. */
#include <string.h>

#include "applets/lib/cli/progress.h"
#include "cli_fake.h"
#include "quotes.h"
#include "unit.h"

#define POLICY "'RestartPolicy':{'Condition':'on-failure','MaxAttempts':1,'Delay':600000000000}"
#define SERVICE(update) \
	"{'ID':'s1','UpdatedAt':'2026-11-24T00:00:00Z','UpdateStatus':{'State':'" update "'}," \
	"'Spec':{'Name':'a','TaskTemplate':{" POLICY "},'Mode':{'Replicated':{'Replicas':1}}}}"
#define FAILED \
	"{'ID':'a','ServiceID':'s1','Slot':1,'UpdatedAt':'2026-11-24T00:00:05Z'," \
	"'DesiredState':'shutdown'," \
	"'Status':{'State':'failed','Err':'no user','Timestamp':'2026-11-24T00:00:05Z'}}"
#define SUCCESSOR \
	"{'ID':'b','ServiceID':'s1','Slot':1,'DesiredState':'ready'," \
	"'CreatedAt':'2026-11-24T00:00:05Z','Spec':{" POLICY "},'Status':{'State':'ready'}}"

static const char put_off[] = "[" FAILED "," SUCCESSOR "]", given_up[] = "[" FAILED "]";

/* The first poll finds the update in progress, and later polls find the service `later`. */
static void check_outcome(const char *tasks, const char *later, const char *said)
{
	struct fake_answer answers[] = {
		{ "GET /services/s1", 200, SERVICE("updating"), 1, 0 },
		{ "GET /services/s1", 200, later, 0, 0 },
		{ "GET /tasks", 200, tasks, 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	const struct progress_goal goal = { .ends_at_failure = 1 };
	const char *service = "s1";
	struct cli_fake f;

	cli_fake_init(&f, answers);
	for (struct fake_answer *a = answers; a->request; a++)
		a->body = quotes(&f.arena, a->body);
	f.cli.path = "swarmbox compose up";
	CHECK_INT(progress_wait_for(&f.cli, &service, 1, &goal), CLI_FAILED);
	CHECK(strstr(buf_str(&f.err), said));
	CHECK(f.now_ms < 2 * (uint64_t)PROGRESS_STABLE_MS);
	cli_fake_done(&f);
}

TEST(a_failed_update_is_reported_with_the_reaction_of_the_manager)
{
	check_outcome(put_off, SERVICE("paused"), "the update is paused: no user (");
	check_outcome(given_up, SERVICE("paused"), "the update is paused: no user (");
}

TEST(a_failed_update_that_continues_is_not_waited_for)
{
	check_outcome(put_off, SERVICE("updating"), "its restart delay is 10m0s: no user (");
	check_outcome(given_up, SERVICE("updating"), "restart attempts are used up: no user (");
}

TEST(an_unhealthy_container_is_reported_with_the_output_of_its_check)
{
	static const char sick[] =
		"[{'ID':'a','ServiceID':'s1','Slot':1,'DesiredState':'running',"
		"'Status':{'State':'starting','SwarmboxRun':{'StartedAt':'2026-11-24T00:00:05Z',"
		"'Health':'unhealthy','HealthOutput':'disk full'}}}]";

	check_outcome(sick, SERVICE("completed"), "says: disk full (the container keeps running");
	check_outcome(sick, SERVICE("paused"), "is paused: the health check says: disk full (");
}

/* The second poll receives that HTTP status or error, once or permanently. */
static void check_interruption(int status, int once, const char *said, int exit_status)
{
	struct fake_answer answers[] = {
		{ "GET /services/s1", 200, SERVICE("updating"), 1, 0 },
		{ "GET /services/s1", status, "{'message':'no leader'}", once, 0 },
		{ "GET /services/s1", 200, SERVICE("completed"), 0, 0 },
		{ "GET /tasks", 200, given_up, 1, 0 },
		{ "GET /tasks", 200, "[{'DesiredState':'running','Status':{'State':'running'}}]", 0,
		  0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	const char *service = "s1";
	struct cli_fake f;

	cli_fake_init(&f, answers);
	for (struct fake_answer *a = answers; a->request; a++)
		a->body = quotes(&f.arena, a->body);
	f.cli.path = "swarmbox stack deploy";
	f.cli.command = &(const struct command){ .name = "deploy" };
	CHECK_INT(progress_wait(&f.cli, &service, 1, 0), exit_status);
	CHECK(strstr(buf_str(&f.err), said));
	cli_fake_done(&f);
}

TEST(the_waiting_outlasts_an_election_and_a_restart_but_not_a_lost_swarm)
{
	check_interruption(503, 1, "waiting for the managers", 0);
	check_interruption(ERR_NOT_FOUND, 1, "waiting for the managers", 0);
	check_interruption(503, 0, "no leader", CLI_FAILED);
}

TEST(a_service_that_is_removed_during_the_waiting_is_reported_with_its_failure)
{
	check_interruption(404, 0, "has removed s1, after a task failed: no user", CLI_FAILED);
}
