/* What a manager may say to another one, and what it must not achieve: forged, late and impossible
 * messages in a simulated swarm. */
#include <stdio.h>
#include <string.h>
#include "applets/lib/model/session.h"
#include "trio.h"
#include "unit.h"
#include "unit_text.h"

#define WEB "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"app0\"}}}"

static struct host *host_at(struct scenario *s, int n)
{
	return &s->sim->hosts[n];
}

/* ---- members ---- */

/* Otherwise it would give up its log, which others may need. */
TEST(only_the_leader_tells_a_manager_that_it_was_removed)
{
	struct scenario *s = trio_new();
	struct host *node = host_at(s, 2);
	uint64_t asked = node->identity.asking;
	struct peer_message m = { .kind = PEER_LEFT, .id = node->store.raft_id };

	scenario_say(node, host_at(s, 1)->store.raft_id, &m);
	CHECK_INT(node->identity.asking, asked);
	scenario_say(node, trio_leader(s)->store.raft_id, &m);
	CHECK(node->identity.asking > asked);	/* it asks for the certificate of its new role */
	trio_end(s);
}

/* The text would become a separate line in every manager's list of addresses. */
TEST(a_request_to_join_without_a_node_is_ignored)
{
	static const char *const texts[] = { "", "%s", "%s b c", "%s b\n9", "%s \xff", "x 1" };
	struct scenario *s = trio_new();
	const struct host *from = host_at(s, 1);
	const struct raft *r = manager_raft(trio_leader(s)->manager);
	uint64_t id = from->store.raft_id;
	char about[RAFT_ABOUT_MAX], before[RAFT_ABOUT_MAX];

	memcpy(before, raft_member(r, id)->about, sizeof(before));
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		const char *rest = strchr(texts[i], '%');

		snprintf(about, sizeof(about), "%s%s", rest ? from->node_id : texts[i],
			 rest ? rest + 2 : "");
		scenario_say(trio_leader(s), id, &(struct peer_message){
			.kind = PEER_JOIN, .id = id, .body = slice_of(about) });
		CHECK_STR(raft_member(r, id)->about, before);
	}
	trio_end(s);
}

/* Each connection takes some ms of CPU time at both ends, which the election needs. */
TEST(managers_that_elect_a_leader_open_no_connections)
{
	struct scenario *s = scenario_new(0);
	uint64_t dials;

	(void)scenario_do(s, "a swarm of 5 managers");
	dials = s->sim->dials;
	(void)scenario_do(s, "host1 is killed");
	CHECK_INT(unit_count(scenario_do(s, "after 500 ms"), "new leader"), 1);
	CHECK_INT(s->sim->dials, dials);
	trio_end(s);
}

/* ---- sessions ---- */

static struct event stranger_event(uint64_t id)
{
	return (struct event){ .kind = EVENT_SESSION_UP,
			       .session_up = { id, SLICE("stranger") } };
}

/* The other managers may have elected another leader, and added that node. */
TEST(only_a_leader_with_a_majority_tells_a_node_that_it_was_removed)
{
	struct scenario *s = trio_new();
	struct event up = stranger_event(90001);

	(void)scenario_do(s, "host1 is cut off");
	host_deliver(trio_leader(s), 0, MANAGER, &up);
	CHECK_INT(unit_count(scenario_do(s, "after 2 s"), "removed node"), 0);
	(void)scenario_do(s, "host1 is connected again");
	(void)scenario_do(s, "after 20 s");
	up = stranger_event(90002);
	host_deliver(scenario_host(s, "leader"), 0, MANAGER, &up);
	CHECK_INT(unit_count(scenario_do(s, "after 10 ms"), "closes a session of a removed node"),
		  1);
	trio_end(s);
}

/* An attacker with a copy of the node's identity, or a session that ended unnoticed: the node gets
 * its tasks all the same. */
TEST(a_second_session_does_not_lock_the_node_out)
{
	struct scenario *s = trio_new();
	char step[160];

	for (int i = 0; i < 2; i++) {
		struct host *node = host_at(s, i);

		scenario_say(trio_leader(s), host_at(s, 2)->store.raft_id, &(struct peer_message){
			.kind = PEER_SESSION_UP, .id = 900 + (uint64_t)i,
			.body = slice_of(node->node_id) });
		(void)scenario_do(s, "after 200 ms");
		snprintf(step, sizeof(step), "host1$ swarmbox service create --quiet --name web%d "
			 "--constraint node.hostname==%s app0", i, node->name);
		CHECK_INT(unit_count(scenario_do(s, step), " runs app0"), 1);
	}
	trio_end(s);
}

/* The leader may learn of the newer session first, and of the older one's end last. */
TEST(of_two_sessions_of_a_node_the_newer_counts)
{
	struct scenario *s = trio_new();
	struct host *node = host_at(s, 1);
	struct peer_message m = { .kind = PEER_SESSION_UP, .id = 900,
				  .body = slice_of(node->node_id) };
	struct event report = { .kind = EVENT_SESSION_MESSAGE,
				.session_message.body = SLICE("{\"NodeMessage\":\"\"}") };

	scenario_say(trio_leader(s), node->store.raft_id, &m);
	m.kind = PEER_SESSION_DOWN;
	m.id = node->session;
	scenario_say(trio_leader(s), node->store.raft_id, &m);
	m.id = 900;
	scenario_say(trio_leader(s), node->store.raft_id, &m);
	report.session_message.id = node->session;
	host_deliver(node, 0, MANAGER, &report);	/* the agent opens a new session */
	(void)scenario_do(s, "after 1 s");
	CHECK_INT(unit_count(scenario_do(s, "host1$ swarmbox service create --quiet --name web "
					 "--constraint node.hostname==host2 app0"),
			     "runs app0:latest on host2"), 1);
	trio_end(s);
}

TEST(a_session_ends_at_its_first_report_that_does_not_parse)
{
	struct scenario *s = trio_new();

	for (int i = 0; i < 3; i++) {	/* at the leader, and through another manager */
		struct host *node = host_at(s, i);
		uint64_t session = node->session;
		struct event ev = { .kind = EVENT_SESSION_MESSAGE,
				    .session_message = { session, SLICE("{}") } };

		host_deliver(node, 0, MANAGER, &ev);
		(void)scenario_do(s, "after 1 s");
		CHECK_INT(node->session, session);
		ev.session_message.body = SLICE("{\"Statuses\":7}");
		host_deliver(node, 0, MANAGER, &ev);
		host_deliver(node, 0, MANAGER, &ev);	/* it was on its way */
		session = s->sim->last_session;
		(void)scenario_do(s, "after 1 s");
		CHECK_INT(s->sim->last_session, session + 1);
		CHECK_INT(node->session, session + 1);
	}
	trio_end(s);
}

/* Each small value costs the leader more time than its bytes: such a report took 37 ms. */
TEST(a_session_ends_at_a_report_of_too_many_values)
{
	static char text[SESSION_REPORT_MAX];
	struct scenario *s = trio_new();
	struct host *node = host_at(s, 1);
	uint64_t session = node->session;
	struct event ev = { .kind = EVENT_SESSION_MESSAGE, .session_message.id = session };

	memset(text, ' ', sizeof(text));
	memcpy(text, "{\"Statuses\":[{}", 15);
	for (size_t i = 15; i < sizeof(text) - 4; i += 3)
		memcpy(text + i, ",{}", 3);
	memcpy(text + sizeof(text) - 2, "]}", 2);
	ev.session_message.body = (struct slice){ text, sizeof(text) };
	CHECK(!session_report_fits(ev.session_message.body));
	host_deliver(node, 0, MANAGER, &ev);
	(void)scenario_do(s, "after 1 s");
	CHECK(node->session > session);
	trio_end(s);
}

TEST(agents_open_new_sessions_with_a_new_leader)
{
	struct scenario *s = trio_new();
	uint64_t session = s->sim->last_session;

	(void)scenario_do(s, "host1 is killed");
	(void)scenario_do(s, "after 2 s");
	CHECK(s->sim->last_session >= session + 2);	/* two agents are left */
	CHECK(s->sim->last_session <= session + 4);
	trio_end(s);
}

/* ---- requests ---- */

/* HTTP has no such status, and writing it to a client would fail an assertion. */
TEST(a_leaders_answer_with_any_status_is_asked_for_again)
{
	static const int statuses[] = { 1, 199, 600, 65535 };
	struct scenario *s = trio_new();

	for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
		(void)scenario_do(s, "host2$ PUT /v1/kv/a 1 &");
		scenario_say(host_at(s, 1), trio_leader(s)->store.raft_id, &(struct peer_message){
			.kind = PEER_REPLY, .id = s->last_request, .status = statuses[i] });
		CHECK_INT(unit_count(scenario_do(s, "after 1 s"), "200 true"), 1);
	}
	trio_end(s);
}

/* Requests are sent in another kind of message, with stricter checks. */
TEST(a_manager_that_asks_for_the_index_gets_nothing_else)
{
	static const char *const asked[][2] = {
		{ "POST", "/swarm/leave?force=1" }, { "POST", "/services/create" },
		{ "POST", "/swarm/enrol/node000000000000000000000" },
	};
	struct scenario *s = trio_new();

	for (size_t i = 0; i < sizeof(asked) / sizeof(asked[0]); i++)
		scenario_say(trio_leader(s), host_at(s, 1)->store.raft_id, &(struct peer_message){
			.kind = PEER_READ, .id = 1, .method = slice_of(asked[i][0]),
			.target = slice_of(asked[i][1]), .type = SLICE("application/json"),
			.body = SLICE(WEB) });
	CHECK_STR(scenario_do(s, "after 5 s"), "");
	CHECK(host_runs(trio_leader(s)));
	CHECK_STR(scenario_do(s, "host1$ swarmbox service ls --quiet"), "");
	trio_end(s);
}

/* It waits for an entry that never arrives. It is the first request that host2 forwards. */
TEST(a_read_that_waits_for_an_impossible_entry_fails)
{
	static char never[8] = { -1, -1, -1, -1, -1, -1, -1, -1 };
	struct scenario *s = trio_new();

	(void)scenario_do(s, "host2$ GET /services &");
	scenario_say(host_at(s, 1), trio_leader(s)->store.raft_id, &(struct peer_message){
		.kind = PEER_INDEX, .id = 1, .body = { never, sizeof(never) } });
	CHECK_INT(unit_count(scenario_do(s, "after 20 s"), "[1] 503"), 1);
	trio_end(s);
}

/* The leader has announced more pieces for each answer, and then fails. */
TEST(the_maximum_number_of_answers_is_aborted)
{
	struct scenario *s = trio_new();
	char step[64];

	snprintf(step, sizeof(step), "host2$ %d times GET /services &", MANAGER_REQUESTS_MAX);
	(void)scenario_do(s, "host2 hears nothing from host1");
	(void)scenario_do(s, step);
	for (uint64_t i = 0; i < MANAGER_REQUESTS_MAX; i++)
		scenario_say(host_at(s, 1), trio_leader(s)->store.raft_id, &(struct peer_message){
			.kind = PEER_REPLY, .status = 200, .more = 1, .id = s->last_request - i });
	(void)scenario_do(s, "host1 is killed");
	CHECK_INT(unit_count(scenario_do(s, "after 10 s"), "[1] 200 (4096 times)"), 1);
	trio_end(s);
}

/* ---- long answers ---- */

/* The follower builds the answer, and does not wait again. */
TEST(a_long_answer_to_a_watch_through_a_follower_comes_when_it_is_due)
{
	struct scenario *s = trio_new();
	static char text[20000];
	int status;

	memset(text, 'x', sizeof(text) - 1);
	(void)scenario_ask(s, host_at(s, 1), "PUT", "/v1/kv/a", text, &status);
	(void)scenario_do(s, "host2$ GET /v1/kv/a?index=999999&wait=60s &");
	CHECK_STR(scenario_do(s, "after 60 s"), "");
	CHECK_INT(unit_count(scenario_do(s, "after 10 s"), "[1] 200 "), 1);
	trio_end(s);
}

/* Creates a swarm whose lists are some MB long. */
static struct scenario *filled_swarm(const char *swarm)
{
	static char label[60000], text[61000], path[32];
	struct scenario *s = scenario_new(0);
	int status;

	for (int i = 0; i < HOSTS; i++)
		s->sim->hosts[i].config.list_piece_bytes = 0;	/* as in the daemon */
	(void)scenario_do(s, swarm);
	memset(label, 'x', sizeof(label) - 1);
	for (int i = 0; i < 60; i++) {
		snprintf(text, sizeof(text), "{\"Name\":\"s%d\",\"Labels\":{\"a\":\"%s\"},"
			 "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"app0\"}},"
			 "\"Mode\":{\"Replicated\":{\"Replicas\":0}}}", i, label);
		(void)scenario_ask(s, trio_leader(s), "POST", "/services/create", text, &status);
		snprintf(path, sizeof(path), "/v1/kv/dir%d/a", i);
		(void)scenario_ask(s, trio_leader(s), "PUT", path, label, &status);
	}
	(void)scenario_do(s, "after 500 ms");
	return s;
}

/* However long the answers are, no step takes long; and a follower's clients cost the leader only
 * some bytes. */
TEST(long_answers_make_no_long_steps)
{
	static const char *const targets[] = {
		"/services", "/services?status=1", "/tasks", "/v1/kv/?recurse", "/v1/kv/?keys",
	};
	struct scenario *s = filled_swarm("a swarm of 2 managers");
	struct host *leader = trio_leader(s), *other = host_at(s, 1);

	for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++) {
		const char *own, *far;
		int status;

		leader->longest_bytes = other->longest_bytes = 0;
		far = scenario_ask(s, other, "GET", targets[i], "", &status);
		CHECK_INT(status, 200);
		CHECK(leader->longest_bytes < 10000);
		own = scenario_ask(s, leader, "GET", targets[i], "", &status);
		CHECK_INT(status, 200);
		CHECK(strcmp(own, far) == 0);
		CHECK(i != 0 || strlen(own) > 3 << 20);
		CHECK(leader->longest_bytes < 500000);
		CHECK(other->longest_bytes < 500000);
	}
	trio_end(s);
}

/* Many simultaneous answers are interleaved. */
TEST(many_long_answers_at_once_make_no_long_steps)
{
	struct scenario *s = filled_swarm("a swarm of 1 manager");

	trio_leader(s)->longest_bytes = 0;
	(void)scenario_do(s, "host1$ 6 times GET /services &");
	(void)scenario_do(s, "host1$ 6 times GET /v1/kv/?recurse &");
	CHECK_INT(unit_count(scenario_do(s, "after 20 s"), "200 (6 times)"), 2);
	CHECK(trio_leader(s)->longest_bytes < 500000);
	trio_end(s);
}

/* ---- autolock ---- */

TEST(a_new_swarm_locks_with_the_key_it_was_made_with)
{
	struct scenario *s = scenario_new(0);
	const struct cluster *c;

	snprintf(trio_leader(s)->store.lock, UNLOCK_TEXT_LEN + 1, "SWMKEY-1-%043d", 7);
	CHECK_STR(scenario_do(s, "a swarm of 1 manager"), "");
	c = state_cluster(manager_state(trio_leader(s)->manager));
	CHECK_STR(c->unlock_key, trio_leader(s)->store.lock);
	CHECK(c->spec.encryption.auto_lock_managers);
	trio_end(s);
}

TEST(the_folder_is_sealed_before_the_user_gets_the_answer)
{
	struct scenario *s = scenario_new(0);
	const struct cluster *c;
	char path[64];
	int status;

	(void)scenario_do(s, "a swarm of 1 manager");
	c = state_cluster(manager_state(trio_leader(s)->manager));
	snprintf(path, sizeof(path), "/swarm/update?version=%llu",
		 (unsigned long long)c->meta.version);
	(void)scenario_ask(s, trio_leader(s), "POST", path, "{\"Name\":\"default\","
			   "\"EncryptionConfig\":{\"AutoLockManagers\":true}}", &status);
	CHECK_INT(status, 200);
	CHECK_INT(s->event_count, 1);
	CHECK_STR(s->events[0], "host1 locks its folder with key 1");
	trio_end(s);
}
