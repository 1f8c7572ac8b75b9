/* Both ends of the connection between a node's agent and the managers, and requests for
 * certificates. */
#include <stdlib.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/sock.h"
#include "io_nodes.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/window.h"
#include "unit.h"

#define STORY(s, i) buf_str(&(s)->managers[i].story)
#define HEARD(s) buf_str(&(s)->heard)

enum { QUICK_PERIOD_MS = 100 };

/* A list of texts, for one call. */
#define TEXTS(...) (&(struct strings){ (const char *[]){ __VA_ARGS__ }, \
				       sizeof((const char *[]){ __VA_ARGS__ }) / sizeof(char *) })

/* Connects the agent to manager 0. A session ends after three missed heartbeats. */
static struct nodes *nodes_with_period(uint32_t period_ms)
{
	struct nodes *s = nodes_open();

	s->managers[0].agents.period_ms = period_ms;
	agent_client_managers(&s->agent, TEXTS(s->managers[0].address));
	NODES_WAIT(s, s->heard.len);
	return s;
}

static struct nodes *nodes_with_agent(void)
{
	return nodes_with_period(NODES_PERIOD_MS);
}

static void turn_nodes_for(struct nodes *s, uint64_t for_ms)
{
	uint64_t end_ms = clock_now_ms() + for_ms;

	while (clock_now_ms() < end_ms)
		nodes_turn(s);
}

TEST(an_agent_and_its_manager_speak_in_order)
{
	struct nodes *s = nodes_with_agent();

	CHECK_STR(HEARD(s), "+ ");
	CHECK_STR(STORY(s, 0), "+1:worker1 ");
	agent_client_send(&s->agent, SLICE("one"));
	agent_client_send(&s->agent, SLICE("two"));
	agent_server_send(&s->managers[0].agents, 1, SLICE("three"));
	agent_server_send(&s->managers[0].agents, 1, SLICE("four"));
	agent_server_send(&s->managers[0].agents, 2, SLICE("for no session"));
	NODES_WAIT(s, s->heard.len > 10 && s->managers[0].story.len > 20);
	CHECK_STR(HEARD(s), "+ three|four|");
	CHECK_STR(STORY(s, 0), "+1:worker1 1:one 1:two ");
	nodes_close(s);
}

TEST(large_messages_fit_through_small_buffers)
{
	struct nodes *s = nodes_with_agent();
	struct slice large = { mem_new(1 << 18), 1 << 18 };

	agent_client_send(&s->agent, large);
	agent_server_send(&s->managers[0].agents, 1, large);
	NODES_WAIT(s, s->heard.len > 2 && s->managers[0].story.len > 12);
	CHECK_STR(HEARD(s), "+ long|");
	CHECK_STR(STORY(s, 0), "+1:worker1 1:long ");
	mem_free((char *)(uintptr_t)large.data);
	nodes_close(s);
}

TEST(beats_keep_a_quiet_connection)
{
	struct nodes *s = nodes_with_period(QUICK_PERIOD_MS);

	turn_nodes_for(s, 6 * QUICK_PERIOD_MS);
	CHECK_STR(HEARD(s), "+ ");
	CHECK_STR(STORY(s, 0), "+1:worker1 ");
	nodes_close(s);
}

TEST(a_relaxed_session_outlasts_the_managers_periods_until_that_is_undone)
{
	struct nodes *s = nodes_with_period(QUICK_PERIOD_MS);

	agent_client_relax(&s->agent, HEARTBEAT_MAX_MS);
	loop_timer_clear(&s->loop, &s->agent.timer);
	turn_nodes_for(s, 5 * QUICK_PERIOD_MS);
	CHECK_STR(STORY(s, 0), "+1:worker1 ");
	agent_client_relax(&s->agent, 0);
	loop_timer_clear(&s->loop, &s->agent.timer);
	NODES_WAIT(s, s->managers[0].story.len > 12);
	CHECK(strncmp(STORY(s, 0), "+1:worker1 -1 ", 14) == 0);
	nodes_close(s);
}

TEST(an_agent_cannot_ask_for_more_than_the_longest_heartbeat)
{
	struct nodes *s = nodes_with_agent();

	agent_client_relax(&s->agent, HEARTBEAT_MAX_MS + 1);
	NODES_WAIT(s, s->managers[0].story.len > 12);
	CHECK(strncmp(STORY(s, 0), "+1:worker1 -1 ", 14) == 0);
	nodes_close(s);
}

TEST(a_silent_session_is_closed_after_three_periods)
{
	struct nodes *s = nodes_with_period(QUICK_PERIOD_MS);
	uint64_t since_ms = clock_now_ms(), took_ms;

	loop_timer_clear(&s->loop, &s->agent.timer);
	NODES_WAIT(s, s->managers[0].story.len > 12);
	took_ms = clock_now_ms() - since_ms;
	CHECK(took_ms > 2 * QUICK_PERIOD_MS);
	CHECK(took_ms < 20 * QUICK_PERIOD_MS);
	CHECK(strncmp(STORY(s, 0), "+1:worker1 -1 ", 14) == 0);
	/* The agent reconnects with a new session. */
	NODES_WAIT(s, s->heard.len >= 6);
	CHECK_STR(HEARD(s), "+ - + ");
	CHECK_STR(STORY(s, 0), "+1:worker1 -1 +2:worker1 ");
	nodes_close(s);
}

TEST(a_session_stays_while_the_manager_has_no_time_to_read_it)
{
	struct nodes *s = nodes_with_period(QUICK_PERIOD_MS);
	uint64_t until_ms = clock_now_ms() + 4 * QUICK_PERIOD_MS;

	agent_client_send(&s->agent, SLICE("late"));
	agent_client_flush(&s->agent);
	while (clock_now_ms() < until_ms) {
		s->loop.lanes[LANE_SESSIONS].debt_us = UINT32_MAX;
		nodes_turn(s);
	}
	NODES_WAIT(s, s->managers[0].story.len > 12);
	CHECK(strncmp(STORY(s, 0), "+1:worker1 1:late ", 18) == 0);
	nodes_close(s);
}

TEST(a_new_session_can_use_the_same_connection)
{
	struct nodes *s = nodes_with_agent();

	agent_server_send(&s->managers[0].agents, 1, SLICE("a"));
	agent_server_restart(&s->managers[0].agents, 1);
	agent_server_restart(&s->managers[0].agents, 99);
	/* Both ends ignore messages of the previous session. */
	agent_server_send(&s->managers[0].agents, 1, SLICE("b"));
	agent_client_send(&s->agent, SLICE("old"));
	NODES_WAIT(s, s->managers[0].story.len > 14);
	agent_server_send(&s->managers[0].agents, 1, SLICE("for the ended session"));
	agent_server_send(&s->managers[0].agents, 2, SLICE("c"));
	agent_client_send(&s->agent, SLICE("new"));
	NODES_WAIT(s, s->heard.len >= 10 && s->managers[0].story.len >= 31);
	CHECK_STR(HEARD(s), "+ a|- + c|");
	CHECK_STR(STORY(s, 0), "+1:worker1 -1 +2:worker1 2:new ");
	nodes_close(s);
}

TEST(a_node_that_was_removed_does_not_come_again)
{
	struct nodes *s = nodes_with_agent();

	agent_server_refuse(&s->managers[0].agents, 1);
	agent_server_refuse(&s->managers[0].agents, 1);
	agent_server_send(&s->managers[0].agents, 1, SLICE("not any more"));
	agent_client_send(&s->agent, SLICE("nor this"));
	NODES_WAIT(s, s->heard.len > 4 && s->managers[0].story.len > 11);
	CHECK_STR(HEARD(s), "+ - removed ");
	CHECK_STR(STORY(s, 0), "+1:worker1 -1 ");
	agent_client_managers(&s->agent, TEXTS(s->managers[1].address));
	turn_nodes_for(s, 300);
	CHECK_STR(HEARD(s), "+ - removed ");
	CHECK_STR(STORY(s, 1), "");
	nodes_close(s);
}

TEST(a_session_can_be_closed_without_a_message)
{
	struct nodes *s = nodes_with_agent();

	agent_server_close(&s->managers[0].agents, 2);
	turn_nodes_for(s, 50);
	CHECK_STR(STORY(s, 0), "+1:worker1 ");
	agent_server_close(&s->managers[0].agents, 1);
	CHECK_STR(STORY(s, 0), "+1:worker1 ");	/* not called from inside the function */
	NODES_WAIT(s, s->managers[0].story.len > 11);
	CHECK(strncmp(STORY(s, 0), "+1:worker1 -1 ", 14) == 0);
	nodes_close(s);
}

TEST(an_agent_whose_manager_fails_connects_to_another)
{
	struct nodes *s = nodes_with_agent();

	agent_client_managers(&s->agent, TEXTS(s->managers[0].address, s->managers[1].address));
	turn_nodes_for(s, 50);
	CHECK_STR(STORY(s, 1), "");	/* the connection stays */
	nodes_manager_end(s, 0);
	NODES_WAIT(s, s->managers[1].story.len);
	CHECK_STR(STORY(s, 1), "+1:worker1 ");
	NODES_WAIT(s, s->heard.len >= 6);
	CHECK_STR(HEARD(s), "+ - + ");
	nodes_manager_start(s, 0);
	nodes_close(s);
}

/* The manager's certificate is still valid, but the node knows the current managers. */
TEST(a_demoted_manager_is_not_trusted)
{
	struct nodes *s = nodes_open();
	struct manager_address known[] = { { .node_id = SLICE("manager7") },
					   { .node_id = SLICE("manager8") } };

	agent_client_know(&s->agent, known, 2);
	agent_client_managers(&s->agent, TEXTS(s->managers[0].address));
	turn_nodes_for(s, 500);
	CHECK_STR(HEARD(s), "");
	CHECK_STR(STORY(s, 0), "");
	known[1].node_id = SLICE("manager1");
	agent_client_know(&s->agent, known, 2);
	NODES_WAIT(s, s->heard.len);
	CHECK_STR(HEARD(s), "+ ");
	nodes_close(s);
}

TEST(a_missing_manager_is_dialed_less_and_less_often)
{
	struct nodes *s = nodes_open();

	nodes_manager_end(s, 0);
	agent_client_managers(&s->agent, TEXTS(s->managers[0].address));
	CHECK_INT(s->agent.wait_ms, AGENT_RETRY_MIN_MS);
	NODES_WAIT(s, s->agent.wait_ms == 4 * AGENT_RETRY_MIN_MS);
	CHECK_INT(s->agent.wait_ms, 4 * AGENT_RETRY_MIN_MS);
	s->agent.wait_ms = AGENT_RETRY_MAX_MS - 1;
	loop_timer_set(&s->loop, &s->agent.timer, 1);
	NODES_WAIT(s, s->agent.wait_ms == AGENT_RETRY_MAX_MS);
	CHECK_INT(s->agent.wait_ms, AGENT_RETRY_MAX_MS);
	CHECK(s->agent.timer.deadline_ms > loop_now_ms(&s->loop) + AGENT_RETRY_MAX_MS / 2 - 100);
	nodes_manager_start(s, 0);
	loop_timer_set(&s->loop, &s->agent.timer, 1);
	NODES_WAIT(s, s->heard.len);
	CHECK_STR(HEARD(s), "+ ");
	CHECK_INT(s->agent.wait_ms, AGENT_RETRY_MIN_MS);
	nodes_close(s);
}

TEST(after_a_missing_manager_another_is_dialed)
{
	struct nodes *s = nodes_open();
	uint16_t last = 0;

	agent_client_managers(&s->agent, TEXTS("127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"));
	for (int i = 0; i < 20; i++) {
		NODES_WAIT(s, s->agent.wait_ms == 2 * AGENT_RETRY_MIN_MS);
		CHECK_INT(s->agent.wait_ms, 2 * AGENT_RETRY_MIN_MS);
		CHECK(s->agent.last.port != last);
		last = s->agent.last.port;
		s->agent.wait_ms = AGENT_RETRY_MIN_MS;
		loop_timer_set(&s->loop, &s->agent.timer, 1);
	}
	nodes_close(s);
}

TEST(a_node_that_is_not_a_manager_is_ignored)
{
	struct nodes *s = nodes_open();

	s->manager.config.identity = &s->worker.identity;
	agent_client_managers(&s->agent, TEXTS(s->managers[0].address));
	NODES_WAIT(s, s->agent.logged);
	CHECK_INT(s->agent.logged, ERR_DENIED);
	CHECK_STR(HEARD(s), "");
	CHECK_STR(STORY(s, 0), "");
	nodes_close(s);
}

/* Sends a frame of a wrong kind over the agent's connection. */
static void wrong_frame(const char *bytes, size_t n)
{
	struct nodes *s = nodes_with_agent();

	channel_send(s->agent.channel, (struct slice){ bytes, n });
	NODES_WAIT(s, s->managers[0].story.len > 12);
	CHECK(strncmp(STORY(s, 0), "+1:worker1 -1 ", 14) == 0);
	nodes_close(s);
}

/* An agent may ask for all its assignments without a pause. */
TEST(what_an_agent_is_sent_counts_towards_the_sessions_time)
{
	struct nodes *s = nodes_with_agent();
	struct slice large = { mem_new(1 << 20), 1 << 20 };
	uint64_t before = s->loop.lanes[LANE_SESSIONS].debt_us;

	agent_server_send(&s->managers[0].agents, 1, large);
	CHECK(s->loop.lanes[LANE_SESSIONS].debt_us >= before + 1024 * AGENTS_SENT_KB_US);
	mem_free((void *)(uintptr_t)large.data);
	nodes_close(s);
}

TEST(a_piece_of_output_costs_the_sessions_no_more_time_than_a_heartbeat)
{
	static const char piece[2 << 10] = "{\"Output\":{}}";
	struct nodes *s = nodes_with_agent();
	const size_t story_len = s->managers[0].story.len;

	s->loop.lanes[LANE_SESSIONS].debt_us = 0;
	agent_client_send(&s->agent, (struct slice){ piece, sizeof(piece) });
	NODES_WAIT(s, s->managers[0].story.len > story_len);
	CHECK_INT(s->loop.lanes[LANE_SESSIONS].debt_us, AGENTS_MESSAGE_US);
	nodes_close(s);
}

/* Returns what the sessions' lane is charged for the report, beyond its CPU time. */
static uint64_t charge_for_report(struct nodes *s, struct slice report)
{
	const size_t story_len = s->managers[0].story.len;
	struct channel *channel = s->managers[0].agents.memory.first;

	channel_enter(channel, LANE_NONE); /* then only charges count */
	s->loop.lanes[LANE_SESSIONS].debt_us = 0;
	agent_client_send(&s->agent, report);
	NODES_WAIT(s, s->managers[0].story.len > story_len);
	return s->loop.lanes[LANE_SESSIONS].debt_us;
}

TEST(full_pieces_and_one_confirmation_of_each_cost_the_sessions_only_their_cpu_time)
{
	static const char output[WINDOW_PIECE_FULL] = "{\"Output\":{}}";
	static const char input[WINDOW_PIECE_FULL] = "{\"Exec\":{}}";
	static const char other[WINDOW_PIECE_FULL] = "{\"Statuses\":[]}";
	struct nodes *s = nodes_with_agent();

	CHECK_INT(charge_for_report(s, (struct slice){ output, sizeof(output) }), 0);
	agent_server_send(&s->managers[0].agents, 1, (struct slice){ input, sizeof(input) });
	CHECK_INT(s->loop.lanes[LANE_SESSIONS].debt_us, 0);
	CHECK_INT(charge_for_report(s, (struct slice){ other, sizeof(other) }),
		  AGENTS_MESSAGE_US + sizeof(other) / 1024 * AGENTS_KB_US);
	CHECK_INT(charge_for_report(s, SLICE("written")), 0);
	CHECK_INT(charge_for_report(s, SLICE("written")), AGENTS_MESSAGE_US);
	nodes_close(s);
}

TEST(an_invalid_message_ends_an_agents_connection)
{
	char *large = mem_new(SESSION_REPORT_MAX + 2);

	large[0] = 'M';
	wrong_frame("", 0);
	wrong_frame("R", 1);
	wrong_frame("Bx", 2);
	wrong_frame("hello", 5);
	wrong_frame(large, SESSION_REPORT_MAX + 2);
	mem_free(large);
}

TEST(managers_addresses_have_one_form)
{
	struct nodes *s = nodes_open();
	char texts[AGENT_MANAGERS_MAX + 3][16];
	const char *many[AGENT_MANAGERS_MAX + 3];

	agent_client_managers(&s->agent, TEXTS("host:1", "1.2.3.4", "1.2.3.4:0", "",
						 "127.0.0.1:9"));
	CHECK_INT(s->agent.manager_count, 1);
	for (int i = 0; i < AGENT_MANAGERS_MAX + 3; i++) {
		snprintf(texts[i], sizeof(texts[i]), "127.0.0.1:%d", i + 1);
		many[i] = texts[i];
	}
	agent_client_managers(&s->agent, &(struct strings){ many, AGENT_MANAGERS_MAX + 3 });
	CHECK_INT(s->agent.manager_count, AGENT_MANAGERS_MAX);
	agent_client_managers(&s->agent, &(struct strings){ NULL, 0 });
	CHECK_INT(s->agent.manager_count, 0);
	nodes_close(s);
}

/* ---- requests for certificates ---- */

struct asking {
	struct enrol enrol;
	struct buf said;
	int status, done;
};

static void on_done(void *context, int status, struct slice body)
{
	struct asking *a = context;

	a->done++;
	a->status = status;
	buf_add_slice(&a->said, body);
}

static struct asking *ask_certificate_of(struct nodes *s, struct nodes_who *who,
					 const struct strings *addresses)
{
	struct asking *a = mem_new(sizeof(*a));
	struct errmsg msg = { { 0 } };

	a->enrol.context = a;
	a->enrol.loop = &s->loop;
	a->enrol.channels = &who->config;
	a->enrol.manager_unit = "swarm-manager";
	a->enrol.request = SLICE("{\"CSR\":1}");
	a->enrol.done = on_done;
	buf_init(&a->said, 1 << 16);
	if (enrol_start(&a->enrol, addresses, &msg) < 0)
		abort();
	return a;
}

static void asking_free(struct asking *a)
{
	enrol_done(&a->enrol);
	buf_done(&a->said);
	mem_free(a);
}

TEST(a_client_without_a_certificate_can_request_one)
{
	struct nodes *s = nodes_open();
	struct asking *a = ask_certificate_of(s, &s->stranger, TEXTS(s->managers[0].address));
	char answer[40000];

	memset(answer, 'x', sizeof(answer));
	NODES_WAIT(s, s->managers[0].enrol);
	CHECK_STR(STORY(s, 0), "enrol::{\"CSR\":1} ");
	CHECK_INT(a->done, 0);
	cluster_port_enrolled(&s->managers[0].port, 1, 200,
			      (struct slice){ answer, sizeof(answer) });
	NODES_WAIT(s, a->done);
	CHECK_INT(a->status, 200);
	CHECK_INT(a->said.len, sizeof(answer));
	CHECK(slice_equal(tls_pin_authority(&s->pin), buf_slice(&s->root.cert)));
	NODES_WAIT(s, !s->managers[0].port.guests);
	CHECK_INT(a->done, 1);
	asking_free(a);
	nodes_close(s);
}

TEST(a_refusal_is_the_answer)
{
	struct nodes *s = nodes_open();
	struct asking *a = ask_certificate_of(s, &s->worker, TEXTS(s->managers[0].address));

	NODES_WAIT(s, s->managers[0].enrol);
	CHECK_STR(STORY(s, 0), "enrol:worker1:{\"CSR\":1} ");
	cluster_port_enrolled(&s->managers[0].port, 1, 403, SLICE("no"));
	NODES_WAIT(s, a->done);
	CHECK_INT(a->status, 403);
	CHECK_STR(buf_str(&a->said), "no");
	asking_free(a);
	nodes_close(s);
}

TEST(the_next_manager_is_asked_when_one_cannot)
{
	struct nodes *s = nodes_open();
	struct asking *a = ask_certificate_of(s, &s->stranger, TEXTS("127.0.0.1:1",
					      s->managers[0].address, s->managers[1].address));

	NODES_WAIT(s, s->managers[0].enrol);
	CHECK_INT(s->managers[1].enrol, 0);
	cluster_port_enrolled(&s->managers[0].port, 1, 503, SLICE("no leader"));
	NODES_WAIT(s, s->managers[1].enrol);
	cluster_port_enrolled(&s->managers[1].port, 1, 503, SLICE("nor here"));
	NODES_WAIT(s, a->done);
	CHECK_INT(a->status, 503);
	CHECK_STR(buf_str(&a->said), "nor here");
	asking_free(a);
	nodes_close(s);
}

TEST(another_authority_than_the_pinned_one_gets_no_token)
{
	struct nodes *s = nodes_open();
	struct asking *a;

	s->pin.digest[5] ^= 1;
	a = ask_certificate_of(s, &s->stranger, TEXTS(s->managers[0].address));
	NODES_WAIT(s, a->done);
	CHECK(a->status < 0);
	CHECK(strstr(buf_str(&a->said), s->managers[0].address));
	CHECK_STR(STORY(s, 0), "");
	asking_free(a);
	nodes_close(s);
}

TEST(a_join_token_is_sent_only_to_managers)
{
	struct nodes *s = nodes_open();
	struct asking *a;

	s->manager.config.identity = &s->worker.identity;
	a = ask_certificate_of(s, &s->stranger, TEXTS(s->managers[0].address));
	NODES_WAIT(s, a->done);
	CHECK(a->status < 0);
	CHECK(strstr(buf_str(&a->said), "it does not have a manager's certificate"));
	CHECK_STR(STORY(s, 0), "");
	asking_free(a);
	nodes_close(s);
}

TEST(waiting_for_an_answer_has_an_end)
{
	struct nodes *s = nodes_open();
	struct asking *a = ask_certificate_of(s, &s->stranger, TEXTS(s->managers[0].address));

	NODES_WAIT(s, s->managers[0].enrol);
	/* Checks only that there is a time limit. */
	CHECK(a->enrol.channel->timer.place);
	CHECK(a->enrol.channel->timer.deadline_ms <= loop_now_ms(&s->loop) + ENROL_WAIT_MS);
	loop_timer_set(&s->loop, &a->enrol.channel->timer, 1);
	NODES_WAIT(s, a->done);
	CHECK(a->status < 0);
	CHECK(strstr(buf_str(&a->said), "it sent nothing in time"));
	asking_free(a);
	/* A request can be cancelled. */
	a = ask_certificate_of(s, &s->stranger, TEXTS(s->managers[0].address));
	NODES_WAIT(s, s->managers[0].enrol == 2);
	enrol_done(&a->enrol);
	NODES_WAIT(s, !s->managers[0].port.guests);
	CHECK_INT(a->done, 0);
	asking_free(a);
	nodes_close(s);
}

TEST(an_impossible_request_fails_at_once)
{
	static char large[GREETING_MAX];
	struct enrol e = { .request = { large, sizeof(large) } };
	struct errmsg msg = { { 0 } };

	CHECK_INT(enrol_start(&e, TEXTS("127.0.0.1:1"), &msg), ERR_LIMIT);
	e.request.len = 1;
	CHECK_INT(enrol_start(&e, TEXTS("host:1"), &msg), ERR_INVALID);
	CHECK_STR(msg.text, "host:1: must be ADDRESS:PORT, with an IP address");
	CHECK_INT(enrol_start(&e, &(struct strings){ NULL, 0 }, &msg), ERR_INVALID);
}
