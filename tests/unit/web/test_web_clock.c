/* Logins and tokens in a simulated swarm whose managers' clocks are set. */
#include <string.h>
#include "applets/manager/state/state.h"
#include "base/timefmt.h"
#include "applets/lib/model/web.h"
#include "tests/sim/scenario.h"
#include "unit.h"

#define HASH(digit) "00000000000000000000000000000000000000000000000000000000000000" digit digit
#define MINUTE_TEXT "60000000000"
#define DAY_TEXT    "86400000000000"
#define TOKEN(digit, life) \
	"{\"Name\":\"t" digit "\",\"Role\":\"program\",\"Lifetime\":" life \
	",\"Hash\":\"" HASH(digit) "\"}"

static struct scenario *s;
static int status, managers;

static void begin_swarm(int count)
{
	s = scenario_new(0);
	managers = count;
	scenario_do(s, count == 1 ? "a swarm of 1 manager" : "a swarm of 3 managers");
}

static const char *ask_last_host(const char *method, const char *path, const char *body)
{
	return scenario_ask(s, &s->sim->hosts[managers - 1], method, path, body, &status);
}

static int make_login(const char *body)
{
	ask_last_host("POST", "/swarm/logins", body);
	return status;
}

/* Shifts the host's clock, and writes a key so that the Raft log records the new time. */
static void set_clock(const char *host, const char *shift)
{
	scenario_do(s, arena_printf(&s->arena, "the clock of %s is %s", host, shift));
	ask_last_host("PUT", "/v1/kv/shift", shift);
	scenario_do(s, "after 1 s");
}

static void jump_and_return(const char *shift)
{
	set_clock("host1", shift);
	set_clock("host1", "0 hours ahead");
}

/* Returns 1 if each manager lists the login and its port accepts it, 0 if none does, else -1. */
static int judge_login(const char *hash)
{
	int yes = 0;

	for (int i = 0; i < managers; i++) {
		struct host *host = &s->sim->hosts[i];
		const char *list = scenario_ask(s, host, "GET", "/swarm/logins", "", &status);
		const struct leader_clock clock =
			manager_leader_clock(host->manager, host_now_ms(host), host_wall_ns(host));

		yes += strstr(list, hash) != NULL;
		yes += web_login_find(&state_cluster(manager_state(host->manager))->logins, hash,
				      clock) != NULL;
	}
	if (yes == 0)
		return 0;
	return yes == 2 * managers ? 1 : -1;
}

/* The login must work until 10 s before that time, and no longer 10 s after it. */
static bool ends_after(const char *hash, int seconds)
{
	scenario_do(s, arena_printf(&s->arena, "after %d s", seconds - 10));
	const int before = judge_login(hash);

	scenario_do(s, "after 20 s");
	return before == 1 && judge_login(hash) == 0;
}

TEST(a_token_outlasts_a_clock_that_was_beyond_its_end)
{
	begin_swarm(3);
	make_login(TOKEN("1", DAY_TEXT));
	set_clock("host1", "960 hours ahead");
	CHECK_INT(judge_login(HASH("1")), 0);
	CHECK_INT(make_login(TOKEN("2", DAY_TEXT)), 200);
	set_clock("host1", "0 hours ahead");
	CHECK_INT(make_login(TOKEN("3", DAY_TEXT)), 200);
	CHECK_INT(judge_login(HASH("1")), 1);
	scenario_free(s);
}

TEST(a_token_that_is_made_after_a_jump_ends_on_time_despite_the_next_jump)
{
	begin_swarm(3);
	jump_and_return("960 hours ahead");
	make_login(TOKEN("1", MINUTE_TEXT));
	jump_and_return("1680 hours ahead");
	CHECK(ends_after(HASH("1"), 60));
	scenario_free(s);
}

TEST(tokens_links_and_sessions_that_are_made_during_a_jump_end_on_time)
{
	begin_swarm(3);
	set_clock("host1", "960 hours ahead");
	make_login(TOKEN("1", MINUTE_TEXT));
	make_login("{\"Name\":\"ann\",\"Hash\":\"" HASH("2") "\"}");
	make_login("{\"Name\":\"bob\",\"Lifetime\":120000000000,\"Hash\":\"" HASH("3") "\"}");
	ask_last_host("POST", "/swarm/logins/" HASH("3") "?session=" HASH("4"), "");
	set_clock("host1", "0 hours ahead");
	CHECK(ends_after(HASH("1"), 60));
	CHECK(ends_after(HASH("4"), 50));
	CHECK(ends_after(HASH("2"), 170));
	scenario_free(s);
}

TEST(a_token_of_a_short_jump_ends_on_time_after_the_clock_has_passed_its_making)
{
	begin_swarm(3);
	set_clock("host1", "30 s ahead");
	make_login(TOKEN("1", MINUTE_TEXT));
	set_clock("host1", "0 s ahead");
	CHECK(ends_after(HASH("1"), 60));
	scenario_free(s);
}

TEST(a_token_of_a_jump_gains_no_time_while_its_manager_is_away)
{
	begin_swarm(1);
	set_clock("host1", "960 hours ahead");
	make_login(TOKEN("1", "120000000000"));
	set_clock("host1", "0 hours ahead");
	scenario_do(s, "after 60 s");
	scenario_do(s, "host1 is restarted");
	CHECK(ends_after(HASH("1"), 60));
	scenario_free(s);
}

TEST(a_new_leader_ends_on_time_what_a_leader_with_a_wrong_clock_has_made)
{
	begin_swarm(3);
	set_clock("host1", "960 hours ahead");
	make_login(TOKEN("1", MINUTE_TEXT));
	scenario_do(s, "host1 is cut off");
	scenario_do(s, "after 10 s");
	scenario_do(s, "host1 is connected again");
	CHECK(ends_after(HASH("1"), 50));
	scenario_free(s);
}

TEST(the_clocks_of_followers_do_not_count)
{
	begin_swarm(3);
	make_login(TOKEN("1", MINUTE_TEXT));
	set_clock("host2", "960 hours ahead");
	set_clock("host3", "24 hours behind");
	CHECK(ends_after(HASH("1"), 60));
	scenario_free(s);
}

TEST(a_token_ends_on_time_after_a_clock_that_was_behind)
{
	static const char *const shifts[] = { "24 hours behind", "490896 hours behind" };

	for (int i = 0; i < 2; i++) {
		begin_swarm(3);
		make_login(TOKEN("1", MINUTE_TEXT));
		set_clock("host1", shifts[i]);
		CHECK_INT(judge_login(HASH("1")), 1);
		make_login(TOKEN("2", "120000000000"));
		set_clock("host1", "0 hours ahead");
		CHECK(ends_after(HASH("1"), 60));
		CHECK(ends_after(HASH("2"), 50));
		scenario_free(s);
	}
}

TEST(expired_tokens_give_their_places_to_new_ones)
{
	begin_swarm(1);
	for (int i = 0; i <= WEB_LOGINS_MAX; i++) {
		if (i == WEB_LOGINS_MAX)
			scenario_do(s, "after 61 s");
		CHECK_INT(
			make_login(arena_printf(&s->arena,
						"{\"Name\":\"t%d\",\"Role\":\"program\","
						"\"Lifetime\":" MINUTE_TEXT ",\"Hash\":\"%064d\"}",
						i, i)),
			200);
	}
	scenario_free(s);
}
