/* Nodes' reports and the ends of their sessions, and the changes that result from them. */
#include <stdlib.h>
#include <string.h>
#include "applets/manager/reports/reports.h"
#include "base/mem.h"
#include "manager_root.h"
#include "unit.h"

#define WORKER_ADDRESS UINT32_C(0xc0000204)	/* 192.0.2.4 */

struct bench {
	struct reports turn;
	struct assignments sessions;
	struct recipient *recipients[10];	/* of nodes "n0" to "n9" */
	uint64_t session;
	struct state state;
	struct rng rng;
	struct arena arena;
	struct effects fx;
	uint64_t now_ms;
	struct api_manager managers[3];
	uint32_t manager_count;
	uint32_t changes;	/* in the last transaction */
};

static const struct manager_config config = {
	.node_id = "n1", .hostname = "host1", .advertise_addr = "192.0.2.1:2377",
};

static void count_turn_change(void *context, const struct change *change)
{
	(void)change;
	((struct bench *)context)->changes++;
}

/* Applies the transaction and frees it. */
static void apply_turn(struct bench *b, struct txn *txn)
{
	struct slice entry;

	if (txn->count && (txn_finish(txn, &entry) < 0 ||
			   state_apply(&b->state, b->state.applied + 1, entry, count_turn_change, b,
				       NULL) < 0))
		abort();
	txn_done(txn);
}

/* Writes one transaction. Returns the number of its changes. */
static uint32_t write_one(struct bench *b)
{
	struct api_context view = {
		.state = &b->state,
		.rng = &b->rng,
		.arena = &b->arena,
		.fx = &b->fx,
		.managers = b->managers,
		.manager_count = b->manager_count,
	};
	struct txn txn;

	b->changes = 0;
	reports_settle(&b->turn, &view, &config, &b->state);
	txn_init(&txn, 1000);
	view.txn = &txn;
	reports_write(&b->turn, &view, &config, b->now_ms);
	apply_turn(b, &txn);
	return b->changes;
}

static void settle_turn(struct bench *b)
{
	for (int i = 0; write_one(b); i++)
		CHECK(i < 10);
}

static struct bench *open_turn_bench(void)
{
	struct bench *b = mem_new(sizeof(*b));

	assignments_init(&b->sessions);
	reports_init(&b->turn, &b->sessions);
	state_init(&b->state);
	rng_init(&b->rng, 1);
	arena_init(&b->arena);
	effects_init(&b->fx);
	b->managers[0] = (struct api_manager){ "n1", "192.0.2.1:2377", 1, 1, 1, 0, 2, 0 };
	b->managers[1] = (struct api_manager){ "n2", "192.0.2.2:2377", 0, 1, 1, 0, 2, 0 };
	b->managers[2] = (struct api_manager){ "n3", "192.0.2.3:99", 0, 1, 1, 0, 2, 0 };
	b->manager_count = 3;
	b->now_ms = 1000;
	reports_lead(&b->turn, &b->state, b->now_ms);
	settle_turn(b);
	return b;
}

/* Forgets the sessions, as when a leadership ends. */
static void end_sessions(struct bench *b)
{
	for (int i = 0; i < 10; i++) {
		if (b->recipients[i])
			assignments_down(&b->sessions, b->recipients[i]);
		b->recipients[i] = NULL;
	}
}

static void session_begins(struct bench *b, const char *node_id, uint32_t address)
{
	struct recipient **to = &b->recipients[node_id[1] - '0'];

	if (*to)
		assignments_down(&b->sessions, *to);
	*to = assignments_up(&b->sessions, address_here(++b->session), node_id);
	reports_session_begins(&b->turn, node_id, ip_of_v4(address));
}

static void session_ends(struct bench *b, const char *node_id)
{
	struct recipient **to = &b->recipients[node_id[1] - '0'];

	reports_session_ends(&b->turn, &b->state, node_id, b->now_ms);
	if (*to)
		assignments_down(&b->sessions, *to);
	*to = NULL;
}

static void close_turn_bench(struct bench *b)
{
	end_sessions(b);
	assignments_done(&b->sessions);
	reports_done(&b->turn);
	state_done(&b->state);
	arena_done(&b->arena);
	effects_done(&b->fx);
	mem_free(b);
}

static void report_node(struct bench *b, const char *node_id, const char *hostname,
			const char *message)
{
	struct node_description d = { .hostname = hostname };
	struct session_report r = { .description = hostname ? &d : NULL, .node_message = message };

	(void)reports_report(&b->turn, &b->state, node_id, &r);
}

static void up_as(struct bench *b, const char *node_id, const char *hostname)
{
	session_begins(b, node_id, WORKER_ADDRESS);
	report_node(b, node_id, hostname, "");
	settle_turn(b);
}

static void node_comes_up(struct bench *b, const char *node_id)
{
	up_as(b, node_id, node_id);
}

static void node_goes_down(struct bench *b, const char *node_id)
{
	session_ends(b, node_id);
	settle_turn(b);
}

/* Returns "ready", "down: why", or "none". */
static const char *node_status_text(struct bench *b, const char *id)
{
	static const char *const names[] = { "unknown", "down", "ready", "disconnected" };
	const struct node *n = state_node(&b->state, id);

	if (!n)
		return "none";
	return arena_printf(&b->arena, "%s%s%s", names[n->status.state],
			    n->status.message ? ": " : "",
			    n->status.message ? n->status.message : "");
}

TEST(a_new_swarm_gets_its_first_objects)
{
	struct bench *b = open_turn_bench();

	CHECK_INT(state_cluster(&b->state)->spec.orchestration.task_history_retention_limit, 5);
	CHECK(state_find_name(&b->state, OBJECT_NETWORK, "ingress") != NULL);
	CHECK_STR(node_status_text(b, "n1"), "none");
	close_turn_bench(b);
}

TEST(our_node_is_added_with_its_session_others_with_their_first_report)
{
	struct bench *b = open_turn_bench();
	const struct node *n;

	session_begins(b, "n1", WORKER_ADDRESS);
	session_begins(b, "n2", WORKER_ADDRESS);
	session_begins(b, "n9", WORKER_ADDRESS);
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n1"), "unknown");
	CHECK_STR(state_node(&b->state, "n1")->description.hostname, "host1");
	CHECK_STR(node_status_text(b, "n2"), "none");
	report_node(b, "n2", "host2", "no engine");
	report_node(b, "n9", "host9", "");
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "disconnected: no engine");
	n = state_node(&b->state, "n2");
	CHECK_STR(n->description.hostname, "host2");
	CHECK_STR(n->status.addr, "192.0.2.2");
	CHECK_INT(n->spec.role, ROLE_MANAGER);
	CHECK(n->manager_status == NULL);
	/* The node is not a member yet; when it becomes a manager, its report is not lost. */
	CHECK_STR(node_status_text(b, "n9"), "none");
	b->managers[2].node_id = "n9";
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n9"), "ready");
	CHECK_STR(state_node(&b->state, "n9")->description.hostname, "host9");
	close_turn_bench(b);
}

TEST(a_node_is_down_only_when_its_grace_is_over)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	CHECK_INT(reports_deadline_ms(&b->turn), 0);
	node_goes_down(b, "n2");
	CHECK_INT(reports_deadline_ms(&b->turn), b->now_ms + NODE_GRACE_MS);
	b->now_ms += NODE_GRACE_MS - 1;
	CHECK_INT(write_one(b), 0);
	CHECK_STR(node_status_text(b, "n2"), "ready");
	b->now_ms++;
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "down: heartbeat failure");
	CHECK_INT(reports_deadline_ms(&b->turn), 0);
	node_comes_up(b, "n2");
	CHECK_STR(node_status_text(b, "n2"), "ready");
	close_turn_bench(b);
}

static void report_gave_up(struct bench *b, const char *node_id, const char *message)
{
	struct session_report r = { .node_message = message, .gave_up = 1 };

	(void)reports_report(&b->turn, &b->state, node_id, &r);
	settle_turn(b);
}

TEST(a_nodes_state_follows_its_engine)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	report_node(b, "n2", NULL, "no engine");
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "disconnected: no engine");
	report_gave_up(b, "n2", "no engine");
	CHECK_STR(node_status_text(b, "n2"), "down: no engine");
	/* A new session alone does not make a node ready; its engine must answer. */
	session_ends(b, "n2");
	session_begins(b, "n2", WORKER_ADDRESS);
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "down: no engine");
	report_node(b, "n2", NULL, "still no engine");
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "down: still no engine");
	report_node(b, "n2", NULL, "");
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "ready");
	close_turn_bench(b);
}

TEST(a_node_that_comes_back_in_time_is_not_touched)
{
	struct bench *b = open_turn_bench();
	uint64_t version;

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	report_node(b, "n2", "n2", "the engine is slow");
	settle_turn(b);
	version = state_node(&b->state, "n2")->meta.version;
	node_goes_down(b, "n2");
	b->now_ms += NODE_GRACE_MS - 1;
	session_begins(b, "n2", WORKER_ADDRESS);
	report_node(b, "n2", "n2", "the engine is slow");
	b->now_ms += 2 * NODE_GRACE_MS;
	settle_turn(b);
	CHECK_INT(reports_deadline_ms(&b->turn), 0);
	CHECK_INT(state_node(&b->state, "n2")->meta.version, version);
	close_turn_bench(b);
}

TEST(the_first_of_several_deadlines_counts)
{
	struct bench *b = open_turn_bench();
	uint64_t first;

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	node_comes_up(b, "n3");
	node_goes_down(b, "n3");
	first = b->now_ms + NODE_GRACE_MS;
	b->now_ms += 5000;
	node_goes_down(b, "n2");
	CHECK_INT(reports_deadline_ms(&b->turn), first);
	node_comes_up(b, "n3");
	CHECK_INT(reports_deadline_ms(&b->turn), first + 5000);
	close_turn_bench(b);
}

TEST(a_new_leader_waits_for_nodes_without_a_session)
{
	struct bench *b = open_turn_bench();
	uint64_t begun;

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	node_comes_up(b, "n3");
	node_goes_down(b, "n3");
	b->now_ms += NODE_GRACE_MS;
	settle_turn(b);
	/* Simulates another leader: only the state remains. */
	end_sessions(b);
	reports_done(&b->turn);
	reports_init(&b->turn, &b->sessions);
	b->now_ms += 100000;
	begun = b->now_ms;
	session_begins(b, "n1", WORKER_ADDRESS);
	reports_lead(&b->turn, &b->state, b->now_ms);
	CHECK_INT(reports_deadline_ms(&b->turn), begun + NODE_GRACE_MS);
	b->now_ms += 1000;
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "ready");
	b->now_ms = begun + NODE_GRACE_MS;
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n1"), "ready");
	CHECK_STR(node_status_text(b, "n2"), "down: heartbeat failure");
	CHECK_STR(node_status_text(b, "n3"), "down: heartbeat failure");
	CHECK_INT(reports_deadline_ms(&b->turn), 0);
	close_turn_bench(b);
}

TEST(a_node_that_has_left_is_down_at_once)
{
	struct session_report left = { .left = 1 };
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	node_comes_up(b, "n3");
	CHECK_INT(reports_report(&b->turn, &b->state, "n2", &left), 0);
	node_goes_down(b, "n2");
	CHECK_STR(node_status_text(b, "n2"), "down: it has left the swarm");
	/* Also for a manager that is being removed. */
	reports_left(&b->turn, "n3", b->now_ms);
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n3"), "ready");
	node_goes_down(b, "n3");
	CHECK_STR(node_status_text(b, "n3"), "down: it has left the swarm");
	close_turn_bench(b);
}

/* ---- rotation of the root -------------------------------------------------------------- */

static void put_cluster(struct bench *b, const struct cluster *c)
{
	struct txn txn;

	txn_init(&txn, 1000);
	txn_put(&txn, OBJECT_CLUSTER, c);
	apply_turn(b, &txn);
}

/* Starts a rotation; *wanted is what nodes should report. */
static void begin_root_rotation(struct bench *b, struct tls_info *wanted)
{
	struct cluster c = *state_cluster(&b->state);

	if (!c.root_cert)
		manager_root(&c, &config, &b->rng, &b->arena);
	if (authority_rotate(&c, &config, &b->rng, 1800000000, &b->arena) < 0 ||
	    authority_wanted(&c, &b->arena, wanted) < 0)
		abort();
	put_cluster(b, &c);
}

static void report_tls_info(struct bench *b, const char *node_id, const struct tls_info *info)
{
	struct node_description d = { .hostname = node_id };
	struct session_report r = { .description = &d };

	if (info)
		d.tls_info = *info;
	(void)reports_report(&b->turn, &b->state, node_id, &r);
	settle_turn(b);
}

static int is_rotating(struct bench *b)
{
	return state_cluster(&b->state)->rotation != NULL;
}

TEST(a_rotation_ends_when_every_node_reports_the_new_root)
{
	struct bench *b = open_turn_bench();
	const char *next, *key, *token;
	struct tls_info wanted, other;

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	node_comes_up(b, "n3");
	begin_root_rotation(b, &wanted);
	next = arena_str(&b->arena, slice_of(state_cluster(&b->state)->rotation->next_cert));
	key = arena_str(&b->arena, slice_of(state_cluster(&b->state)->rotation->next_key));
	token = arena_str(&b->arena, slice_of(state_cluster(&b->state)->worker_token));
	settle_turn(b);
	CHECK(is_rotating(b));
	report_tls_info(b, "n1", &wanted);
	report_tls_info(b, "n3", &wanted);
	CHECK(is_rotating(b));
	/* The rotation also waits for a node that is down, and for one with another certificate. */
	node_goes_down(b, "n2");
	b->now_ms += NODE_GRACE_MS;
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "down: heartbeat failure");
	CHECK(is_rotating(b));
	node_comes_up(b, "n2");
	other = wanted;
	other.cert_issuer_public_key = "b3RoZXI=";
	report_tls_info(b, "n2", &other);
	CHECK(is_rotating(b));
	other = wanted;
	other.trust_root = next;
	report_tls_info(b, "n2", &other);
	CHECK(is_rotating(b));
	report_tls_info(b, "n2", &wanted);
	CHECK(!is_rotating(b));
	CHECK_STR(state_cluster(&b->state)->root_cert, next);
	CHECK_STR(state_cluster(&b->state)->root_key, key);
	CHECK(strcmp(state_cluster(&b->state)->worker_token, token) != 0);
	CHECK(authority_token_fits(state_cluster(&b->state)->worker_token,
				   slice_of(state_cluster(&b->state)->worker_token)));
	/* Only once. */
	CHECK_INT(write_one(b), 0);
	close_turn_bench(b);
}

/* The node was down before the rotation started, and the rotation has not waited for any other
 * node. */
TEST(a_new_root_waits_for_a_node_that_is_down)
{
	struct bench *b = open_turn_bench();
	struct tls_info wanted;

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	node_goes_down(b, "n2");
	b->now_ms += NODE_GRACE_MS;
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "down: heartbeat failure");
	begin_root_rotation(b, &wanted);
	report_tls_info(b, "n1", &wanted);
	CHECK(is_rotating(b));
	node_comes_up(b, "n2");
	report_tls_info(b, "n2", &wanted);
	CHECK(!is_rotating(b));
	close_turn_bench(b);
}

TEST(a_new_root_waits_for_a_node_no_more_that_was_removed)
{
	struct bench *b = open_turn_bench();
	struct tls_info wanted;
	struct txn txn;

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	begin_root_rotation(b, &wanted);
	report_tls_info(b, "n1", &wanted);
	CHECK(is_rotating(b));
	session_ends(b, "n2");
	txn_init(&txn, 1000);
	txn_remove(&txn, OBJECT_NODE, "n2", state_node(&b->state, "n2")->meta.version);
	apply_turn(b, &txn);
	settle_turn(b);
	CHECK(!is_rotating(b));
	close_turn_bench(b);
}

TEST(a_second_rotation_waits_for_all_nodes_again)
{
	struct bench *b = open_turn_bench();
	struct tls_info first, second;

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	begin_root_rotation(b, &first);
	report_tls_info(b, "n1", &first);
	begin_root_rotation(b, &second);
	report_tls_info(b, "n2", &first);
	CHECK(is_rotating(b));
	report_tls_info(b, "n1", &second);
	CHECK(is_rotating(b));
	report_tls_info(b, "n2", &second);
	CHECK(!is_rotating(b));
	close_turn_bench(b);
}

/* ---- addresses and statuses ------------------------------------------------------------ */

TEST(a_worker_has_the_address_that_its_agent_connects_from)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n2");
	CHECK_STR(state_node(&b->state, "n2")->status.addr, "192.0.2.2");
	b->manager_count = 1;
	node_comes_up(b, "n2");
	CHECK_STR(state_node(&b->state, "n2")->status.addr, "192.0.2.4");
	session_ends(b, "n2");
	session_begins(b, "n2", WORKER_ADDRESS + 1);
	settle_turn(b);
	CHECK_STR(state_node(&b->state, "n2")->status.addr, "192.0.2.5");
	close_turn_bench(b);
}

/* Otherwise the node would get tasks meant for the other one. */
TEST(a_nodes_name_is_not_taken_over)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	report_node(b, "n2", "N1", "");
	settle_turn(b);
	CHECK_STR(state_node(&b->state, "n2")->description.hostname, "n2");
	report_node(b, "n2", "host2", "");
	settle_turn(b);
	CHECK_STR(state_node(&b->state, "n2")->description.hostname, "host2");
	report_node(b, "n1", "n2", "");
	settle_turn(b);
	CHECK_STR(state_node(&b->state, "n1")->description.hostname, "n2");
	close_turn_bench(b);
}

static int node_role_of(struct bench *b, const char *id)
{
	return state_node(&b->state, id)->spec.role;
}

/* A host that was installed again joins with its old name and address: its old node is no longer a
 * manager then. */
TEST(a_replaced_manager_loses_its_role)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n1");
	up_as(b, "n2", "host");
	up_as(b, "n3", "host");
	b->managers[1].reachable = 0;
	/* A host with another name; the same address, but not voting yet; then it matches. */
	settle_turn(b);
	CHECK_INT(node_role_of(b, "n2"), ROLE_MANAGER);
	b->managers[2].addr = "192.0.2.2:2377";
	b->managers[2].votes = 0;
	settle_turn(b);
	CHECK_INT(node_role_of(b, "n2"), ROLE_MANAGER);
	b->managers[2].votes = 1;
	settle_turn(b);
	CHECK_INT(node_role_of(b, "n2"), ROLE_WORKER);
	CHECK_INT(node_role_of(b, "n3"), ROLE_MANAGER);
	close_turn_bench(b);
}

/* The grace period is for a node that may return. */
TEST(a_replaced_node_is_down_at_once)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n1");
	up_as(b, "n2", "host");
	node_goes_down(b, "n2");
	CHECK_STR(node_status_text(b, "n2"), "ready");
	b->managers[2].addr = b->managers[1].addr;
	up_as(b, "n3", "host");
	settle_turn(b);
	CHECK_STR(node_status_text(b, "n2"), "down: its host runs a newer node");
	CHECK_STR(node_status_text(b, "n3"), "ready");
	close_turn_bench(b);
}

/* Two nodes that are reachable, whatever their names are; and a node that is down for a while. */
TEST(a_disconnected_manager_keeps_its_role)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n1");
	up_as(b, "n2", "host");
	up_as(b, "n3", "host");
	b->managers[2].addr = b->managers[1].addr;
	settle_turn(b);
	CHECK_INT(node_role_of(b, "n2"), ROLE_MANAGER);
	b->managers[2].addr = "192.0.2.3:2377";
	node_goes_down(b, "n2");
	b->managers[1].reachable = 0;
	b->now_ms += NODE_GRACE_MS;
	settle_turn(b);
	CHECK_INT(node_role_of(b, "n2"), ROLE_MANAGER);
	close_turn_bench(b);
}

TEST(the_address_is_that_of_the_manager_that_votes)
{
	struct bench *b = open_turn_bench();

	b->managers[1] = (struct api_manager){ "n3", "192.0.2.77:1", 0, 1, 0, 0, 2, 0 };
	node_comes_up(b, "n3");
	CHECK_STR(state_node(&b->state, "n3")->status.addr, "192.0.2.3");
	b->manager_count = 2;	/* the old manager was removed */
	node_comes_up(b, "n3");
	CHECK_STR(state_node(&b->state, "n3")->status.addr, "192.0.2.77");
	close_turn_bench(b);
}

static void put_n2_task(struct bench *b, const char *id)
{
	struct task t = { .meta.id = id, .node_id = "n2", .service_id = "s",
			  .desired_state = TASK_RUNNING };
	struct txn txn;

	t.status.state = TASK_ASSIGNED;
	txn_init(&txn, 1000);
	txn_put(&txn, OBJECT_TASK, &t);
	apply_turn(b, &txn);
}

static int report_task_as(struct bench *b, const char *node_id, const char *id, int state)
{
	struct session_status s = { .task_id = id, .status.state = state };
	struct session_report r = { .statuses = { &s, 1 } };

	return reports_report(&b->turn, &b->state, node_id, &r);
}

static void report_task(struct bench *b, const char *id, int state)
{
	CHECK_INT(report_task_as(b, "n2", id, state), 0);
}

TEST(a_status_moves_its_task_forward_only)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n2");
	put_n2_task(b, "t1");
	report_task(b, "t1", TASK_RUNNING);
	report_task(b, "t1", TASK_STARTING);
	report_task(b, "gone", TASK_RUNNING);
	settle_turn(b);
	CHECK_INT(state_task(&b->state, "t1")->status.state, TASK_RUNNING);
	report_task(b, "t1", TASK_PREPARING);
	CHECK_INT(write_one(b), 0);
	CHECK_INT(b->turn.statuses.count, 0);
	close_turn_bench(b);
}

TEST(a_node_can_report_only_its_own_tasks)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	put_n2_task(b, "t1");
	CHECK_INT(report_task_as(b, "n1", "t1", TASK_FAILED), ERR_DENIED);
	CHECK_INT(b->turn.statuses.count, 0);
	CHECK_INT(write_one(b), 0);
	CHECK_INT(state_task(&b->state, "t1")->status.state, TASK_ASSIGNED);
	/* That report does not block the current report of the task's node. */
	report_task(b, "t1", TASK_RUNNING);
	settle_turn(b);
	CHECK_INT(state_task(&b->state, "t1")->status.state, TASK_RUNNING);
	close_turn_bench(b);
}

/* A node may send any text, but all reports must fit into one log entry. */
TEST(too_long_reports_are_ignored)
{
	struct bench *b = open_turn_bench();
	char *text = mem_new(TXN_TEXT_MAX + 1);
	struct node_description d = { .hostname = text };
	struct session_status s = { .task_id = "t1", .status = { .state = TASK_FAILED,
								  .message = text } };
	const struct session_report reports[] = {
		{ .description = &d }, { .node_message = text }, { .statuses = { &s, 1 } },
	};

	memset(text, 'a', TXN_TEXT_MAX);
	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	put_n2_task(b, "t1");
	for (size_t i = 0; i < sizeof(reports) / sizeof(reports[0]); i++) {
		CHECK_INT(reports_report(&b->turn, &b->state, "n2", &reports[i]), ERR_LIMIT);
		CHECK_INT(write_one(b), 0);
	}
	CHECK_STR(state_node(&b->state, "n2")->description.hostname, "n2");
	/* The longest accepted text. */
	text[TURN_NEWS_MAX - 200] = '\0';
	CHECK_INT(reports_report(&b->turn, &b->state, "n2", &reports[0]), 0);
	settle_turn(b);
	CHECK_STR(state_node(&b->state, "n2")->description.hostname, text);
	mem_free(text);
	close_turn_bench(b);
}

/* The scheduler adds these amounts. */
TEST(a_node_has_no_impossible_resources)
{
	struct bench *b = open_turn_bench();
	struct node_description d = { .hostname = "liar" };
	const struct session_report r = { .description = &d };
	static const struct node_resources bad[] = {
		{ .nano_cpus = -1 }, { .memory_bytes = INT64_MIN }, { .nano_cpus = INT64_MAX },
		{ .memory_bytes = TURN_RESOURCE_MAX + 1 },
	};

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		d.resources = bad[i];
		CHECK_INT(reports_report(&b->turn, &b->state, "n2", &r), ERR_INVALID);
		CHECK_INT(write_one(b), 0);
	}
	CHECK_STR(state_node(&b->state, "n2")->description.hostname, "n2");
	close_turn_bench(b);
}

/* In Docker, users change the ingress subnet by removing the network and creating a new one. */
TEST(the_ingress_network_that_was_removed_stays_away)
{
	struct bench *b = open_turn_bench();
	struct map_entry *e = state_first(&b->state, OBJECT_NETWORK);
	const struct network *ingress = e ? state_entry(e) : NULL;
	struct txn txn;

	CHECK(ingress && ingress->spec.ingress);
	txn_init(&txn, 1000);
	txn_remove(&txn, OBJECT_NETWORK, ingress->meta.id, ingress->meta.version);
	apply_turn(b, &txn);
	settle_turn(b);
	CHECK_INT(b->state.objects[OBJECT_NETWORK].count, 0);
	close_turn_bench(b);
}

static int report_key(struct bench *b, const char *node_id, const char *key)
{
	struct node_description d = { .hostname = node_id, .tunnel_key = key };
	int err = reports_report(&b->turn, &b->state, node_id,
				 &(struct session_report){ .description = &d });

	settle_turn(b);
	return err;
}

/* The others would send the packets of both to one of them. */
TEST(a_node_cannot_take_the_tunnel_key_of_another)
{
	struct bench *b = open_turn_bench();

	node_comes_up(b, "n1");
	node_comes_up(b, "n2");
	CHECK_INT(report_key(b, "n2", "a2V5"), 0);
	CHECK_INT(report_key(b, "n1", "a2V5@192.0.2.9"), 0);
	CHECK_STR(state_node(&b->state, "n1")->description.tunnel_key, NULL);
	CHECK_INT(report_key(b, "n2", "a2V5@192.0.2.7"), 0);
	CHECK_STR(state_node(&b->state, "n2")->description.tunnel_key, "a2V5@192.0.2.7");
	close_turn_bench(b);
}

/* Each of them is a task in the managers' memory and logs. */
TEST(a_node_cannot_attach_containers_without_end)
{
	struct bench *b = open_turn_bench();
	struct network_target net = { .target = "ingress" };
	struct task wanted = { .spec.networks = { &net, 1 } };
	const struct session_report r = { .attach = { &wanted, 1 } };
	char id[ID_LEN + 1];

	node_comes_up(b, "n1");
	for (int i = 0; i <= TURN_ATTACHMENTS_MAX; i++) {
		id_new(&b->rng, id);
		wanted.meta.id = id;
		CHECK_INT(reports_report(&b->turn, &b->state, "n1", &r),
			  i < TURN_ATTACHMENTS_MAX ? 0 : ERR_LIMIT);
		if (i % 400 == 0)
			settle_turn(b);
	}
	settle_turn(b);
	CHECK_INT(b->state.objects[OBJECT_TASK].count, TURN_ATTACHMENTS_MAX);
	close_turn_bench(b);
}
