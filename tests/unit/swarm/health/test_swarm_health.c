/* The rules about a node's load, and what `health --notify` posts. */
#include <stdio.h>
#include "api_fake.h"
#include "applets/swarm/health/commands.h"
#include "applets/manager/health/monitor.h"
#include "cli_fake.h"
#include "unit.h"

static int health_with_load(struct session_load load, const char *part)
{
	struct api_fake f;
	int has;

	api_fake_init(&f);
	monitor_load(f.api.monitor, "node1", &load);
	has = api_fake_call(&f, "GET", "/swarm/health", NULL) == 200 && strstr(f.body, part);
	api_fake_done(&f);
	return has;
}

#define HEALTH(part, ...) health_with_load((struct session_load){ __VA_ARGS__ }, part)

TEST(a_disk_or_certificate_that_runs_out_is_a_problem)
{
	CHECK(HEALTH("\"ok\"", .disk_used = 89, .disk_bytes = 100));
	CHECK(HEALTH("\"warning\"", .disk_used = 90, .disk_bytes = 100));
	CHECK(HEALTH("\"critical\"", .disk_used = 97, .disk_bytes = 100));
	CHECK(HEALTH("of node host1 expires in 1h0m0s", .cert_left_s = 3600));
}

TEST(an_impossible_load_is_ignored)
{
	CHECK(HEALTH("\"ok\"", .disk_used = 2, .disk_bytes = 1));
	CHECK(HEALTH("\"ok\"", .cert_left_s = UINT64_MAX));
}

static struct cli_fake fake;
static int hook_failures;
static uint32_t hook_pause_s;

/* Notes each text in the command's output. */
static int note_post(const struct remote_request *r, struct arena *a, struct remote_answer *answer,
		     struct errmsg *msg)
{
	const struct json *root = NULL;

	(void)json_parse(a, r->body, &root, msg);
	buf_printf(&fake.out, "%s %s; ", r->url + strlen("http://"), json_text(a, root, "text"));
	*answer = (struct remote_answer){ .status = hook_failures-- > 0 ? 400 : 204 };
	if (hook_pause_s)
		*answer = (struct remote_answer){ .status = 429, .retry_after_s = hook_pause_s };
	hook_pause_s = 0;
	return 0;
}

static enum alerts_order next_order;
static const char *reports;

static enum alerts_order give_order(void)
{
	const enum alerts_order order = next_order;

	next_order = ALERTS_WATCH;
	return order;
}

static void note_report(enum alerts_order order, const char *why)
{
	static char all[512];
	const size_t len = reports ? strlen(all) : 0;

	snprintf(all + len, sizeof(all) - len, "%s%s; ", order == ALERTS_TRIAL ? "trial " : "",
		 *why ? why : "ok");
	reports = all;
}

#define DOWN(once) { "GET /swarm/health", 200, "{\"leader\":\"n1\",\"problems\":[{\"severity\":" \
	"\"warning\",\"rule\":\"node\",\"object\":\"n2\",\"text\":\"down\"}]}", once, 0 }
#define WELL { "GET /swarm/health", 200, "{\"leader\":\"n1\",\"problems\":[]}", 0, 0 }
#define SELF(id) { "GET /info", 200, "{\"Swarm\":{\"NodeID\":\"" id "\",\"Cluster\":{\"Spec\":" \
	"{\"Labels\":{\"swarmbox.notify\":\"http://URL\"}}}}}", 0, 0 }
#define ANSWERS(...) (struct fake_answer[]){ __VA_ARGS__, { .request = NULL } }

static void check_posts(const struct fake_answer *answers, int failures, const char *posts)
{
	struct command commands[] = { health_commands[0], { .name = NULL } };
	struct alert_io edge = { note_post, give_order, note_report };

	commands[0].name = "health";
	cli_fake_init(&fake, answers);
	fake.cli.edge = &edge;
	fake.interrupt_at = 9;
	hook_failures = failures;
	reports = NULL;
	cli_fake_run(&fake, commands, "health --notify swarm");
	CHECK_STR(buf_str(&fake.out), posts);
	cli_fake_done(&fake);
}

TEST(the_leader_posts_the_beginning_and_the_end_of_a_problem)
{
	check_posts(ANSWERS(SELF("n1"), DOWN(1), DOWN(1), DOWN(1), DOWN(1), WELL), 0,
		    "URL warning: down; URL resolved: down; ");
}

TEST(a_follower_posts_nothing)
{
	check_posts(ANSWERS(SELF("n3"), DOWN(0)), 0, "");
}

TEST(a_problem_of_a_moment_is_not_posted)
{
	check_posts(ANSWERS(SELF("n1"), DOWN(1), WELL), 0, "");
}

TEST(a_failed_post_is_repeated)
{
	check_posts(ANSWERS(SELF("n1"), DOWN(0)), 1, "URL warning: down; URL warning: down; ");
	CHECK_STR(reports, "ok; ");
}

TEST(a_hook_gets_the_pause_that_it_asks_for_and_is_a_problem_meanwhile)
{
	hook_pause_s = 60;
	check_posts(ANSWERS(SELF("n1"), DOWN(0)), 0, "URL warning: down; ");
	CHECK_STR(reports, "the web hook: status 429; ");
	hook_pause_s = 12;
	check_posts(ANSWERS(SELF("n1"), DOWN(0)), 0, "URL warning: down; URL warning: down; ");
	CHECK_STR(reports, "the web hook: status 429; ok; ");
}

#define TRIAL "URL trial: the alerts of this swarm arrive here; "

TEST(a_new_hook_is_a_problem_until_it_accepts_a_post)
{
	next_order = ALERTS_PROVE;
	check_posts(ANSWERS(SELF("n1"), WELL), 2, TRIAL TRIAL TRIAL);
	CHECK_STR(reports, "the web hook: status 400; ok; ");
}

TEST(a_hook_that_keeps_failing_is_tried_less_often)
{
	next_order = ALERTS_PROVE;
	check_posts(ANSWERS(SELF("n1"), WELL), 99, TRIAL TRIAL TRIAL TRIAL);
}

TEST(a_follower_posts_a_trial_only_for_a_user)
{
	next_order = ALERTS_PROVE;
	check_posts(ANSWERS(SELF("n3"), WELL), 0, "");
	next_order = ALERTS_TRIAL;
	check_posts(ANSWERS(SELF("n3"), WELL), 0, TRIAL);
	CHECK_STR(reports, "trial ok; ");
}

#define ONLY(leader, problems) { "GET /swarm/health", 200, \
	"{\"leader\":\"" leader "\",\"problems\":[" problems "]}", 0, 0 }
#define PROBLEM(severity, text) "{\"severity\":\"" severity "\",\"rule\":\"node\"," \
	"\"object\":\"n2\",\"text\":\"" text "\"}"

TEST(neither_a_notice_nor_a_lost_leader_resolves_an_alert)
{
	check_posts(ANSWERS(SELF("n1"), DOWN(1), DOWN(1), ONLY("n1", PROBLEM("notice", "x"))), 0,
		    "URL warning: down; ");
	check_posts(ANSWERS(SELF("n1"), DOWN(1), DOWN(1), ONLY("", "")), 0, "URL warning: down; ");
}

TEST(a_new_leader_posts_the_open_alerts_without_markup)
{
	check_posts(ANSWERS(SELF("n3"), DOWN(1), DOWN(1), ONLY("n3", PROBLEM("warning", "<!all>"))),
		    0, "URL warning: ?!all>; ");
}
