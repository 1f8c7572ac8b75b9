/* What a command may send to a swarm below LEVEL_OLDEST, and how many round trips the query for the
 * level costs. */
#include <string.h>
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/swarm_level.h"
#include "unit.h"

#define REFUSAL \
	"the swarm has level 6, and this swarmbox needs level 7: install this version on all " \
	"managers, and then on the workers; or use the swarm's own version"

static struct arena arena;
static struct prefetch ahead;
static struct command command;
static struct cli cli;
static struct swarm_level known;
static const char *swarm; /* the manager's answer, or NULL if the node is not in a swarm */
static const char *trips; /* the first request of each round trip */

static struct cli_answer answer_for(const char *path)
{
	if (strcmp(path, SWARM_LEVEL_PATH) != 0)
		return (struct cli_answer){ .status = 200, .body = SLICE("{}") };
	return (struct cli_answer){ .status = swarm ? 200 : 406, .body = slice_of(swarm) };
}

static int exchange_with_manager(struct cli *from, const struct cli_request *r, struct arena *a,
				 struct cli_answer *answer, struct errmsg *msg)
{
	(void)from, (void)msg;
	if (prefetch_take(&ahead, r, a, answer))
		return 0;
	struct http_followers *all = prefetch_next_batch(&ahead, r->path).followers;

	for (; all && all->answered < all->count; all->answered++) {
		struct http_follower *one = &all->items[all->answered];

		one->status = answer_for(one->target.data).status;
		one->body = answer_for(one->target.data).body;
	}
	trips = arena_printf(&arena, "%s %s", trips, r->path);
	*answer = answer_for(r->path);
	return 0;
}

static int exchange_by_level(struct cli *from, const struct cli_request *r, struct arena *a,
			     struct cli_answer *answer, struct errmsg *msg)
{
	return swarm_level_exchange(&known, from, r, a, answer, msg);
}

static void begin_command(const char *answer)
{
	arena_init(&arena);
	prefetch_init(&ahead);
	known = (struct swarm_level){ .exchange = exchange_with_manager };
	cli = (struct cli){
		.command = &command, .arena = &arena, .ahead = &ahead, .exchange = exchange_by_level
	};
	swarm = answer;
	trips = "";
}

static void end_command(void)
{
	prefetch_forget(&ahead);
	arena_done(&arena);
}

/* Sends the request, and returns the error's text. A NULL method means GET. */
static const char *send_request(const char *method, const char *path)
{
	struct errmsg msg = { "" };

	(void)cli_send(&cli, method, path, SLICE(""), &msg);
	return arena_str(&arena, slice_of(msg.text));
}

TEST(an_older_swarm_gets_no_change_and_its_own_routes_show_nothing)
{
	begin_command("{\"SwarmboxLevel\":6}");
	CHECK_STR(send_request("POST", "/services/a/update"), REFUSAL);
	CHECK_STR(send_request("POST", "/swarm/batch?check=1"), REFUSAL);
	CHECK_STR(send_request(NULL, "/swarm/volumes"), REFUSAL);
	CHECK_STR(trips, " " SWARM_LEVEL_PATH);
	end_command();
	begin_command("{\"SwarmboxLevel\":6}");
	CHECK_STR(send_request(NULL, "/swarm/volumes"), REFUSAL);
	end_command();
}

TEST(the_refusal_of_a_held_swarm_names_the_hold)
{
	begin_command(
		"{\"SwarmboxLevel\":4,\"Spec\":{\"Labels\":{\"swarmbox.level.hold\":\"true\"}}}");
	CHECK(strstr(send_request("POST", "/services/create"), "--hold-level=false"));
	end_command();
}

TEST(a_swarm_that_names_no_level_is_the_oldest)
{
	begin_command("{}");
	CHECK(strstr(send_request("POST", "/services/create"), "the swarm has level 1,"));
	end_command();
}

TEST(reads_and_the_steps_of_an_upgrade_work_at_any_level)
{
	begin_command("{\"SwarmboxLevel\":6}");
	CHECK_STR(send_request(NULL, "/nodes"), "");
	CHECK_STR(send_request(NULL, "/swarm/health?stale"), "");
	CHECK_STR(send_request("POST", "/swarm/update?version=1"), "");
	CHECK_STR(send_request("POST", "/nodes/n/upgrade"), "");
	CHECK_STR(send_request("DELETE", "/nodes/n"), "");
	/* allowed, because safe mode needs it */
	CHECK_STR(send_request("DELETE", "/services/a"), "");
	CHECK_STR(send_request("POST", "/v1/backup"), "");
	end_command();
}

TEST(the_question_costs_no_round_trip_after_a_read)
{
	begin_command("{\"SwarmboxLevel\":7}");
	CHECK_STR(send_request(NULL, "/services/a"), "");
	CHECK_STR(send_request("POST", "/services/a/update"), "");
	CHECK_STR(trips, " /services/a /services/a/update");
	end_command();
}

TEST(outside_a_swarm_the_request_gets_its_own_answer)
{
	begin_command(NULL);
	CHECK_STR(send_request("POST", "/services/create"), "");
	CHECK_STR(trips, " " SWARM_LEVEL_PATH " /services/create");
	end_command();
}
