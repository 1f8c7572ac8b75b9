/* A manager that starts on an older release's data: alone, under a hold, and beside older ones. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/migrate/loaded_state.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/manager.h"
#include "applets/manager/peer_message.h"
#include "golden.h"
#include "migrated.h"
#include "applets/lib/model/settings.h"
#include "raft/message.h"
#include "unit.h"

enum { META_BYTES = 2048, ROUNDS = 300, OLD_TERM = 5, OLD_PEER = 2, NEW_PEER = 3 };

static const char *const node_ids[] = { "node1", "node2", "node3" };

/* The manager of node1, and what it has done. */
static struct {
	struct manager_config config;
	struct manager *manager;
	struct effects fx;
	struct buf answer;
	int status;
	uint64_t now_ms, appended;
	uint32_t folder_level;
	/* the number of log entries, and of those written while the data folder's level was below
	 * LEVEL_OLDEST */
	uint32_t changes, unmarked_changes;
	uint32_t sent[RAFT_OUTDATED + 1][NEW_PEER + 1]; /* by type and receiver */
	int level_asked;
} one;

static int collect_piece(void *context, struct slice piece)
{
	buf_add_slice(context, piece);
	return 0;
}

static void note_record(struct slice bytes)
{
	struct raft_record r;

	CHECK_INT(raft_record_parse(bytes, &r), 0);
	if (r.type != RAFT_RECORD_ENTRY || r.entry.kind != RAFT_COMMAND)
		return;
	one.changes++;
	one.unmarked_changes += one.folder_level < LEVEL_OLDEST;
}

static void note_message(const struct effect_peer_send *x)
{
	struct raft_message raft;
	struct peer_message p;

	CHECK_INT(peer_message_parse(x->body, &p), 0);
	if (p.kind == PEER_LEVEL && x->id == OLD_PEER)
		one.level_asked = p.status;
	if (p.kind == PEER_RAFT && raft_message_parse(&one.fx.arena, p.body, &raft) == 0)
		one.sent[raft.type][x->id]++;
}

static void deliver_event(struct event ev)
{
	ev.now_ms = one.now_ms += 5;
	ev.wall_ns = (int64_t)one.now_ms * MS_NS;
	effects_reset(&one.fx);
	manager_step(one.manager, &ev, &one.fx);
	for (const struct effect *x = one.fx.items; x < one.fx.items + one.fx.count; x++) {
		if (x->kind == EFFECT_LEVEL)
			one.folder_level = x->level.level;
		if (x->kind == EFFECT_PEER_SEND)
			note_message(&x->peer_send);
		if (x->kind == EFFECT_REPLY) {
			one.status = x->reply.status;
			buf_add_slice(&one.answer, x->reply.body);
		}
		if (x->kind == EFFECT_WAL_APPEND) {
			one.appended = x->wal_append.record;
			note_record(x->wal_append.body);
		}
	}
}

static void run_rounds(void)
{
	for (int i = 0; i < ROUNDS; i++) {
		deliver_event((struct event){ .kind = EVENT_FLUSH });
		deliver_event(
			(struct event){ .kind = EVENT_WAL_DONE, .wal_done.record = one.appended });
		deliver_event((struct event){ .kind = EVENT_TIMER });
	}
}

static void send_request(const char *method, const char *target, const char *body)
{
	buf_reset(&one.answer);
	one.status = 0;
	deliver_event((struct event){ .kind = EVENT_REQUEST,
				      .request = { .id = one.now_ms,
						   .method = slice_of(method),
						   .target = slice_of(target),
						   .type = SLICE("application/json"),
						   .body = slice_of(body) } });
	run_rounds();
}

static void hold_level(struct state *s)
{
	struct cluster held = *state_cluster(s);

	held.spec.labels = (struct labels){ &(struct label){ LEVEL_HOLD_LABEL, "true" }, 1 };
	migrated_put(s, OBJECT_CLUSTER, &held);
}

/* Starts the manager on a snapshot of a golden state, to which it adds the members' nodes. */
static void start_on(const char *golden, uint32_t members, bool is_held)
{
	struct raft_snapshot meta = { .term = OLD_TERM, .hard.term = OLD_TERM, .wal_keep = 1 };
	struct buf snapshot;
	struct state s;

	migrated_load(&s, golden);
	for (uint32_t i = 0; i < members; i++) {
		struct raft_member *m = &meta.config.members[meta.config.count++];

		*m = (struct raft_member){ .id = i + 1, .votes = 1 };
		snprintf(m->about, sizeof(m->about), "%s 192.0.2.%u:2377", node_ids[i], i + 1);
		migrated_put(&s, OBJECT_NODE,
			     &(struct node){ .meta.id = node_ids[i], .spec.role = ROLE_MANAGER });
	}
	if (is_held)
		hold_level(&s);
	meta.index = s.applied;
	buf_init(&snapshot, GOLDEN_MAX);
	raft_snapshot_build(&snapshot, &meta);
	while (snapshot.len < META_BYTES)
		buf_add_char(&snapshot, '\0');
	CHECK_INT(state_save(&s, &(struct sink){ collect_piece, &snapshot }), 0);
	state_done(&s);

	memset(&one, 0, sizeof(one));
	one.config = (struct manager_config){ .node_id = node_ids[0],
					      .raft_id = 1,
					      .begin = RAFT_JOIN,
					      .hostname = "node1",
					      .advertise_addr = "192.0.2.1:2377" };
	one.manager = manager_new(&one.config, 1);
	effects_init(&one.fx);
	buf_init(&one.answer, GOLDEN_MAX);
	CHECK_INT(manager_recover_snapshot(one.manager, buf_slice(&snapshot), NULL), 0);
	CHECK_INT(manager_recovered(one.manager, NULL), 0);
	buf_done(&snapshot);
	deliver_event((struct event){ .kind = EVENT_START });
}

static void stop_manager(void)
{
	manager_free(one.manager);
	effects_done(&one.fx);
	buf_done(&one.answer);
}

TEST(a_manager_raises_each_releases_data_and_first_closes_it_to_that_release)
{
	static const char *const states[] = {
		"44a9554/manager.state",  "7f8de1ea/manager.state", "47c62312/manager.state",
		"04788534/manager.state", "5f01a2f4/manager.state", "6b0127b3/manager.state",
		"25d82f3d/manager.state",
	};

	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++) {
		start_on(states[i], 1, false);
		send_request("POST", "/configs/create", "{\"Name\":\"new\",\"Data\":\"eA==\"}");
		CHECK_INT(one.status, 201);
		CHECK_INT(state_level(manager_state(one.manager)), LEVEL_OLDEST);
		CHECK_INT(one.unmarked_changes, 0);
		stop_manager();
	}
}

TEST(what_0_7_has_made_needs_only_the_setting_for_its_router_and_refuses_its_nodes)
{
	struct state s;

	migrated_load(&s, "25d82f3d/manager.state");
	CHECK_INT(migrated_run(&s), 1 + s.objects[OBJECT_NODE].count);
	CHECK_STR(labels_get(&state_cluster(&s)->spec.labels, "swarmbox.traefik-labels"), "follow");
	state_done(&s);
}

TEST(no_step_takes_what_0_8_has_made_for_older_data)
{
	struct state s;

	migrated_load(&s, "d94d3e7d/manager.state");
	CHECK_INT(migrated_run(&s), 0);
	state_done(&s);
}

/* Adds a stack in the shape of 0.3, without revisions. Returns true if a migration adds one. */
static bool converts_late_stack(struct state *s, const char *name)
{
	struct service late = { .meta.id = name, .spec.name = name };

	late.spec.labels = (struct labels){ &(struct label){ VOLUME_STACK_LABEL, name }, 1 };
	late.spec.task_template.container_spec = &(struct container_spec){ .image = "i" };
	migrated_put(s, OBJECT_SERVICE, &late);
	return loaded_state_migrate(s, NULL) == 0 && revisions_newest(s, name) != NULL;
}

TEST(the_data_of_0_7_is_converted_once_and_that_of_0_8_never)
{
	struct state s;

	migrated_load(&s, "25d82f3d/manager.state");
	CHECK(converts_late_stack(&s, "first"));
	CHECK_INT(state_level(&s), LEVEL_OLDEST);
	CHECK(!converts_late_stack(&s, "second"));
	state_done(&s);
	migrated_load(&s, "d94d3e7d/manager.state");
	CHECK(!converts_late_stack(&s, "first"));
	state_done(&s);
}

TEST(under_a_hold_an_old_swarm_stays_as_it_is_until_the_named_step)
{
	static const char step[] = "'swarmbox swarm update --hold-level=false'";
	char update[64];

	start_on("5f01a2f4/manager.state", 1, true);
	snprintf(update, sizeof(update), "/swarm/update?version=%ju",
		 state_cluster(manager_state(one.manager))->meta.version);
	send_request("GET", "/nodes", "");
	CHECK_INT(one.status, 200);
	send_request("POST", "/configs/create", "{\"Name\":\"new\",\"Data\":\"eA==\"}");
	CHECK(one.status == 503 && strstr(buf_str(&one.answer), step));
	send_request("GET", "/swarm/unlockkey", ""); /* this read would write to the audit log */
	CHECK(one.status == 503 && strstr(buf_str(&one.answer), step));
	send_request("POST", update, "{\"Dispatcher\":{\"HeartbeatPeriod\":9000000000}}");
	CHECK(one.status == 503 && strstr(buf_str(&one.answer), step));
	send_request("GET", "/swarm/health", "");
	CHECK(strstr(buf_str(&one.answer), step) != NULL);
	CHECK_INT(one.changes, 0);
	CHECK_INT(one.folder_level, 4);

	send_request("POST", update, "{\"Labels\":{}}");
	CHECK_INT(one.status, 200);
	CHECK_INT(state_level(manager_state(one.manager)), LEVEL_OLDEST);
	stop_manager();
}

static void hear_peer(uint64_t peer, const struct peer_message *head,
		      const struct raft_message *raft)
{
	struct buf bytes;

	buf_init(&bytes, GOLDEN_MAX);
	peer_message_build(&bytes, head);
	if (raft)
		raft_message_build(&bytes, raft);
	deliver_event((struct event){ .kind = EVENT_PEER_MESSAGE,
				      .peer_message = { peer, buf_slice(&bytes) } });
	buf_done(&bytes);
}

static void connect_peer(uint64_t peer, uint32_t level)
{
	deliver_event((struct event){ .kind = EVENT_PEER_UP,
				      .peer_up = { peer, slice_of(node_ids[peer - 1]), 1 } });
	hear_peer(peer, &(struct peer_message){ .kind = PEER_LEVEL, .id = level, .status = 5 },
		  NULL);
}

static void hear_old_leader(void)
{
	const uint64_t index = manager_state(one.manager)->applied;

	hear_peer(OLD_PEER, &(struct peer_message){ .kind = PEER_RAFT },
		  &(struct raft_message){ .type = RAFT_APPEND,
					  .term = OLD_TERM,
					  .index = index,
					  .log_term = OLD_TERM,
					  .commit = index });
	run_rounds();
}

TEST(an_older_leader_is_followed_only_until_the_newer_managers_are_a_majority)
{
	uint32_t replies;

	start_on("6b0127b3/manager.state", 3, false);
	connect_peer(OLD_PEER, 5);
	hear_old_leader();
	replies = one.sent[RAFT_APPEND_REPLY][OLD_PEER];
	CHECK(replies > 0);
	CHECK_INT(one.level_asked, 5);

	connect_peer(NEW_PEER, LEVEL_OWN);
	hear_old_leader();
	CHECK_INT(one.sent[RAFT_APPEND_REPLY][OLD_PEER], replies);
	CHECK_INT(one.level_asked, LEVEL_OLDEST);
	CHECK(one.sent[RAFT_VOTE][NEW_PEER] > 0);
	CHECK_INT(one.sent[RAFT_VOTE][OLD_PEER], 0);
	CHECK_INT(one.changes, 0);
	stop_manager();
}
