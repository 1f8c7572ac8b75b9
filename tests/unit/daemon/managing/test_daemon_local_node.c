/* A worker answers the API for itself, and leaves the swarm. */
#include <string.h>
#include "applets/daemon/managing/local_node.h"
#include "unit.h"

#define MANAGERS_SHOWN "\"RemoteManagers\":[{\"NodeID\":\"\",\"Addr\":\"192.0.2.2:2377\"}]"

enum { AGENT = 1, CLIENT = 7 };

static const struct manager_config config = {
	.raft_id = 7, .node_id = "n1", .hostname = "h1", .listen_addr = "0.0.0.0:2377",
	.advertise_addr = "192.0.2.1:2377", .contacts = { (const char *[]){ "192.0.2.2:2377" }, 1 },
};
static struct effects fx;

static struct local_node *open_local_node(void)
{
	struct local_node *n = local_node_new(&config);
	const struct event up = { .kind = EVENT_SESSION_UP, .now_ms = 1,
				  .session_up = { AGENT, SLICE("n1") } };

	effects_init(&fx);
	local_node_step(n, &up, &fx);
	return n;
}

static void close_local_node(struct local_node *n)
{
	effects_done(&fx);
	local_node_free(n);
}

/* Returns the effect of that kind of the last step, or NULL. */
static const struct effect *find_effect(enum effect_kind kind)
{
	for (uint32_t i = 0; i < fx.count; i++) {
		if (fx.items[i].kind == kind)
			return &fx.items[i];
	}
	return NULL;
}

static int ask_local_node(struct local_node *n, const char *method, const char *target)
{
	const struct event ev = { .kind = EVENT_REQUEST, .now_ms = 2,
				  .request = { .id = CLIENT, .method = slice_of(method),
					       .target = slice_of(target) } };
	const struct effect *x;

	effects_reset(&fx);
	local_node_step(n, &ev, &fx);
	x = find_effect(EFFECT_REPLY);
	return x && x->reply.to.id == CLIENT ? x->reply.status : 0;
}

static void report_to_local_node(struct local_node *n, const char *text, uint64_t now_ms)
{
	const struct event ev = { .kind = EVENT_SESSION_MESSAGE, .now_ms = now_ms,
				  .session_message = { AGENT, slice_of(text) } };

	effects_reset(&fx);
	local_node_step(n, &ev, &fx);
}

TEST(a_worker_answers_for_itself_alone)
{
	struct local_node *n = open_local_node();

	CHECK_INT(ask_local_node(n, "GET", "/_ping"), 200);
	CHECK_INT(ask_local_node(n, "GET", "/v1.41/version"), 200);
	CHECK_INT(ask_local_node(n, "GET", "/info"), 200);
	CHECK_INT(ask_local_node(n, "GET", "/nodes"), 503);
	CHECK_INT(ask_local_node(n, "GET", "/v1/kv/a?stale"), 503);
	CHECK_INT(ask_local_node(n, "POST", "/swarm/join"), 503);
	CHECK_INT(ask_local_node(n, "POST", "/swarm/unlock"), 409);
	close_local_node(n);
}

TEST(a_worker_knows_the_managers_addresses)
{
	struct local_node *n = open_local_node();
	struct slice body;

	CHECK_INT(ask_local_node(n, "GET", "/info"), 200);
	body = find_effect(EFFECT_REPLY)->reply.body;
	CHECK(memmem(body.data, body.len, MANAGERS_SHOWN, strlen(MANAGERS_SHOWN)) != NULL);
	close_local_node(n);
}

/* Each changed task once made the node request its next certificate. */
TEST(a_workers_reports_do_not_renew_its_certificate)
{
	struct local_node *n = open_local_node();

	for (uint64_t i = 0; i < 10; i++) {
		report_to_local_node(n, "{\"NodeMessage\":\"\"}", 1 + i * 7000);
		CHECK(!find_effect(EFFECT_NODE));
	}
	close_local_node(n);
}

TEST(a_worker_leaves_when_its_agent_is_done)
{
	struct local_node *n = open_local_node();

	CHECK_INT(ask_local_node(n, "POST", "/swarm/leave"), 0);
	CHECK(find_effect(EFFECT_SESSION_SEND));
	CHECK_INT(ask_local_node(n, "POST", "/swarm/leave"), 503);
	report_to_local_node(n, "{\"NodeMessage\":\"\"}", 3);
	CHECK(!find_effect(EFFECT_EXIT));
	report_to_local_node(n, "{\"Left\":true}", 4);
	CHECK(find_effect(EFFECT_REPLY) && find_effect(EFFECT_WIPE) && find_effect(EFFECT_EXIT));
	close_local_node(n);
}

TEST(a_worker_leaves_without_its_agent_in_the_end)
{
	struct local_node *n = open_local_node();
	struct event timer = { .kind = EVENT_TIMER };

	CHECK_INT(ask_local_node(n, "POST", "/swarm/leave"), 0);
	timer.now_ms = find_effect(EFFECT_TIMER)->timer.deadline_ms;
	CHECK(timer.now_ms > 0);
	effects_reset(&fx);
	local_node_step(n, &timer, &fx);
	CHECK(find_effect(EFFECT_REPLY) && find_effect(EFFECT_WIPE) && find_effect(EFFECT_EXIT));
	CHECK(slice_has_prefix(find_effect(EFFECT_REPLY)->reply.body, "{\"Warnings\":[\"the eng"));
	close_local_node(n);
}
