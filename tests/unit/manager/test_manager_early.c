/* Managers and agents of the commit 44a9554 are recognised by their bytes, and no others are. */
#include "applets/manager/legacy.h"
#include "applets/manager/peer_message.h"
#include "trio.h"
#include "unit.h"

#define NUMBER(n)   n "\0\0\0\0\0\0\0"
#define HIGHEST	    "\xff\xff\xff\xff\xff\xff\xff\x3f"
#define BYTES(text) ((struct slice){ text, sizeof(text) - 1 })

/* Term 3; index 9, log_term 3, commit 9, round 1; no entries. */
#define EARLY_HEARTBEAT \
	"\1\3" NUMBER("\3") NUMBER("\x09") NUMBER("\3") NUMBER("\x09") NUMBER("\1") "\0\0\0\0"
#define PROBE	      "\1\1" HIGHEST HIGHEST HIGHEST "\1\0"
#define PROBE_GRANTED "\1\2" HIGHEST "\1\1"

TEST(an_early_manager_is_recognised_by_its_heartbeat_or_by_granting_the_probe)
{
	struct buf probe;

	buf_init(&probe, 256);
	legacy_probe_build(&probe);
	CHECK(slice_equal(buf_slice(&probe), BYTES(PROBE)));
	buf_done(&probe);
	CHECK_INT(legacy_manager_sign(BYTES(EARLY_HEARTBEAT)), EARLY_LEADER);
	CHECK_INT(legacy_manager_sign(BYTES(PROBE_GRANTED)), EARLY_VOTER);
	CHECK_INT(legacy_manager_sign(BYTES(PROBE)), EARLY_NO_SIGN);
	for (size_t n = 0; n < sizeof(EARLY_HEARTBEAT) - 1; n++)
		CHECK_INT(legacy_manager_sign((struct slice){ EARLY_HEARTBEAT, n }), EARLY_NO_SIGN);
}

TEST(no_message_of_ours_looks_early_and_only_votes_need_the_probe)
{
	struct buf out;

	buf_init(&out, 4096);
	for (int type = RAFT_VOTE; type <= RAFT_OUTDATED; type++) {
		if (type == RAFT_SNAPSHOT)
			continue; /* it needs a configuration, and is longer */
		buf_reset(&out);
		peer_message_build(&out, &(struct peer_message){ .kind = PEER_RAFT });
		raft_message_build(&out, &(struct raft_message){
						 .type = (enum raft_message_type)type,
						 .term = 3,
						 .pre = 1,
						 .granted = 1,
					 });
		CHECK_INT(legacy_manager_sign(buf_slice(&out)), EARLY_NO_SIGN);
		CHECK_INT(legacy_needs_probe(buf_slice(&out)),
			  type == RAFT_VOTE || type == RAFT_VOTE_REPLY);
	}
	buf_done(&out);
}

/* It comes from the leader, so it would be granted like any other pre-vote. */
TEST(our_managers_do_not_answer_the_probe)
{
	struct scenario *s = trio_new();
	struct host *node = &s->sim->hosts[1];
	struct event ev = { .kind = EVENT_PEER_MESSAGE,
			    .peer_message = { trio_leader(s)->store.raft_id, BYTES(PROBE) } };
	struct effects fx;

	(void)scenario_do(s, "after 1 s");
	effects_init(&fx);
	manager_step(node->manager, &ev, &fx);
	for (uint32_t i = 0; i < fx.count; i++)
		CHECK(fx.items[i].kind != EFFECT_PEER_SEND &&
		      fx.items[i].kind != EFFECT_WAL_APPEND);
	effects_done(&fx);
	trio_end(s);
}

static const struct node *after_report(struct scenario *s, struct host *node, struct slice report)
{
	struct event ev = { .kind = EVENT_SESSION_MESSAGE,
			    .session_message = { node->session, report } };

	host_deliver(node, 0, MANAGER, &ev);
	(void)scenario_do(s, "after 1 s");
	return state_node(manager_state(trio_leader(s)->manager), node->node_id);
}

#define DESCRIPTION \
	"\"Description\":{\"Hostname\":\"host2\",\"Engine\":{\"EngineVersion\":\"20.10.24\"}}"

TEST(the_node_of_an_early_agent_is_not_ready_and_says_what_to_do)
{
	struct scenario *s = trio_new();
	struct host *host = &s->sim->hosts[1];
	const struct node *n;

	n = after_report(s, host, SLICE("{" DESCRIPTION ",\"NodeMessage\":\"\"}"));
	CHECK_INT(n->status.state, NODE_READY);
	n = after_report(
		s, host,
		SLICE("{" DESCRIPTION ",\"Addr\":\"192.0.2.2:2377\",\"NodeMessage\":\"\"}"));
	CHECK_INT(n->status.state, NODE_DISCONNECTED);
	n = after_report(s, host, SLICE("{\"NodeMessage\":\"\"}"));
	CHECK_INT(n->status.state, NODE_DISCONNECTED);
	CHECK_STR(n->status.message, EARLY_AGENT_MESSAGE);
	n = after_report(s, host, SLICE("{" DESCRIPTION ",\"NodeMessage\":\"\"}"));
	CHECK_INT(n->status.state, NODE_READY);
	trio_end(s);
}
