/* A node sends logs only while it has flow-control credit, and pauses the engine's stream
 * meanwhile. */
#include <string.h>
#include "docker/logmux.h"
#include "applets/lib/model/quota.h"
#include "unit.h"
#include "worker_fake.h"

static struct fake f;

static void order_logs(struct session_logs logs)
{
	fake_message(&f, &(struct session_order){ .logs = &logs });
}

/* The logs 5 and 6 form the flow 5, which has credit for one piece. */
static void begin_flow(void)
{
	fake_init(&f);
	fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	for (uint64_t id = 5; id <= 6; id++)
		order_logs((struct session_logs){
			.id = id, .flow = 5, .credit = 1, .task_id = "t1", .stdout_too = 1 });
}

static void say_pieces(int call, size_t pieces)
{
	static char text[2 * LOG_PIECE_MAX];
	struct buf frame;

	buf_init(&frame, sizeof(text));
	logmux_add_head(&frame, LOGMUX_STDOUT, (uint32_t)(pieces * LOG_PIECE_MAX - 8));
	buf_add(&frame, text, pieces * LOG_PIECE_MAX - 8);
	fake_data(&f, f.calls[call].id, frame.data, frame.len);
	buf_done(&frame);
}

TEST(the_logs_of_a_flow_take_turns_and_pause_the_engine_without_credit)
{
	begin_flow();
	say_pieces(0, 2);
	say_pieces(1, 2);
	CHECK_STR(f.logged, "5+");
	CHECK_INT(f.paused_calls, 2);
	order_logs((struct session_logs){ .flow = 5, .credit = 3 });
	CHECK_STR(f.logged, "5+6+5+");
	CHECK_INT(f.paused_calls, 1);
	order_logs((struct session_logs){ .flow = 5, .credit = 9 });
	CHECK_STR(f.logged, "5+6+5+6+");
	CHECK_INT(f.paused_calls, 0);
	fake_done(&f);
}

static bool is_call_open(const char *part)
{
	for (int i = 0; i < f.call_count; i++)
		if (strstr(f.calls[i].target, part))
			return true;
	return false;
}

/* The engine would end the log of a container that has not started at once, and the leader would
 * not ask again. */
TEST(a_followed_log_begins_only_when_the_engine_has_started_the_container)
{
	fake_init(&f);
	fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	for (int turn = 0; turn < FAKE_CALLS_MAX && !is_call_open("/start"); turn++)
		fake_turns(&f, 1);
	CHECK(is_call_open("/start"));
	order_logs((struct session_logs){
		.id = 5, .flow = 5, .credit = 1, .task_id = "t1", .stdout_too = 1, .follow = 1 });
	CHECK(!is_call_open("/logs"));
	fake_turns(&f, 1);
	CHECK(!is_call_open("/start") && is_call_open("/logs"));
	fake_done(&f);
}

TEST(the_end_of_a_log_follows_its_last_piece)
{
	begin_flow();
	say_pieces(0, 2);
	fake_run(&f, 10);
	CHECK_INT(f.log_ended, 1);
	order_logs((struct session_logs){ .flow = 5, .credit = 2 });
	CHECK_STR(f.logged, "5+5+");
	CHECK_INT(f.log_ended, 2);
	CHECK_INT(f.logs_broken, 0);
	fake_done(&f);
}

TEST(the_logs_of_an_engine_that_goes_away_are_broken)
{
	begin_flow();
	fake_engine_down(&f);
	fake_run(&f, 10);
	CHECK_INT(f.logs_broken, 2);
	CHECK_STR(f.log_err, "the engine does not answer");
	fake_done(&f);
}

TEST(the_end_of_a_flow_or_a_session_closes_its_logs)
{
	for (int ends_session = 0; ends_session < 2; ends_session++) {
		begin_flow();
		say_pieces(0, 2);
		CHECK_INT(f.call_count, 2);
		if (ends_session)
			fake_session_down(&f);
		else
			order_logs((struct session_logs){ .flow = 5, .cancel = 1 });
		CHECK_INT(f.call_count, 0);
		fake_done(&f);
	}
}

TEST(logs_beyond_the_limit_wait_for_a_place_unless_all_places_follow)
{
	for (int follows = 0; follows < 2; follows++) {
		begin_flow();
		order_logs((struct session_logs){ .flow = 5, .cancel = 1 });
		for (uint64_t i = 0; i < QUOTA_LOGS_MAX + 10; i++)
			order_logs((struct session_logs){
				.id = 7 + i, .flow = 7, .task_id = "t1", .follow = follows });
		CHECK_INT(f.call_count, QUOTA_LOGS_MAX);
		fake_run(&f, 10);
		CHECK_INT(f.log_ended, QUOTA_LOGS_MAX + 10);
		CHECK_INT(f.logs_broken, follows ? 10 : 0);
		fake_done(&f);
	}
}
