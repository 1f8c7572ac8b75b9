/* A command waits for a global service on two nodes, of which the first has its new task. */
#include "applets/lib/cli/progress.h"
#include "cli_fake.h"
#include "quotes.h"
#include "unit.h"

#define TASK(node, desire, state) \
	"{'NodeID':'" node "','DesiredState':'" desire "','Status':{'State':'" state \
	"','Timestamp':'2026-11-24T00:00:05Z'}}"
#define FIRST TASK("a", "running", "running")

static const char first_alone[] = "[" FIRST "]";
static const char both_running[] = "[" FIRST "," TASK("b", "running", "running") "]";
static const char second_failed[] = "[" FIRST "," TASK("b", "shutdown", "failed") "]";

/* Returns the command's exit status if these answers never change. `update` is a member of the
 * service's JSON, or "". `availability` is that of the second node. */
static int wait_for_global(const char *update, const char *availability, const char *newest,
			   const char *all)
{
	const char *service = "s1";
	const struct progress_goal goal = { .started = { &service, 1 } };
	struct fake_answer answers[5] = { 0 };
	struct cli_fake f;

	cli_fake_init(&f, answers);
	answers[0].request = "GET /services/s1";
	answers[0].body = arena_printf(&f.arena,
				       "{%s'UpdatedAt':'2026-11-24T00:00:00Z',"
				       "'Spec':{'Mode':{'Global':{}}}}",
				       update);
	answers[1].request = "GET /nodes";
	answers[1].body = arena_printf(
		&f.arena,
		"[{'ID':'a','Spec':{'Availability':'active'},'Status':{'State':'ready'}},"
		"{'ID':'b','Spec':{'Availability':'%s'},'Status':{'State':'ready'}}]",
		availability);
	answers[2].request =
		arena_printf(&f.arena, "GET %s", progress_tasks_path(&f.cli, service, 1));
	answers[2].body = newest;
	answers[3].request = "GET /tasks";
	answers[3].body = all;
	for (struct fake_answer *a = answers; a->request; a++) {
		a->status = 200;
		a->body = quotes(&f.arena, a->body);
	}
	f.cli.path = "swarmbox compose up";
	f.cli.command = &(const struct command){ .name = "up" };
	const int status = progress_wait_for(&f.cli, &service, 1, &goal);

	cli_fake_done(&f);
	return status;
}

TEST(a_global_service_has_not_started_while_a_node_has_its_old_task)
{
	CHECK_INT(wait_for_global("", "active", first_alone, both_running), CLI_FAILED);
	CHECK_INT(wait_for_global("'UpdateStatus':{'State':'paused'},", "active", first_alone,
				  both_running),
		  CLI_FAILED);
	CHECK_INT(wait_for_global("'UpdateStatus':{'State':'updating'},", "active", both_running,
				  both_running),
		  0);
}

TEST(a_global_service_has_failed_if_one_node_has)
{
	CHECK_INT(wait_for_global("", "active", second_failed, second_failed), CLI_FAILED);
}

TEST(a_global_service_is_not_awaited_on_a_paused_or_drained_node)
{
	CHECK_INT(wait_for_global("", "pause", first_alone, both_running), 0);
	CHECK_INT(wait_for_global("", "drain", second_failed, second_failed), 0);
}
