/* A recording of a manager: the replay has the same effects, and the file contains no secrets. */
#include <stdio.h>
#include <string.h>
#include "applets/daemon/store/identity.h"
#include "applets/manager/recording/recording.h"
#include "base/mem.h"
#include "unit.h"

static const struct seal_key mask = { { 3, 1, 4 } };

/* A manager with a log in memory, and its recording. */
struct recorded {
	struct identity identity;
	struct manager_config config;
	struct manager *manager;
	struct effects fx;
	struct buf file, replies;
	uint64_t now_ms, appended, durable, requests;
	int flush;
};

static void step_recorded(struct recorded *r, struct event *ev)
{
	ev->now_ms = r->now_ms += 10;
	ev->wall_ns = 1800000000000000000 + (int64_t)r->now_ms * 1000000;
	recording_add_event(&r->file, ev, &mask);
	effects_reset(&r->fx);
	manager_step(r->manager, ev, &r->fx);
	recording_add_effects(&r->file, &r->fx);
	for (uint32_t i = 0; i < r->fx.count; i++) {
		const struct effect *x = &r->fx.items[i];

		if (x->kind == EFFECT_WAL_APPEND)
			r->appended = x->wal_append.record;
		if (x->kind == EFFECT_REPLY)
			buf_add_slice(&r->replies, x->reply.body);
		r->flush |= x->kind == EFFECT_FLUSH;
	}
}

static void run_recorded(struct recorded *r, struct event *first)
{
	step_recorded(r, first);
	for (int i = 0; i < 20; i++) {
		struct event ev = { .kind = EVENT_TIMER };

		if (r->appended > r->durable) {
			ev.kind = EVENT_WAL_DONE;
			ev.wal_done.record = r->durable = r->appended;
		} else if (r->flush) {
			r->flush = 0;
			ev.kind = EVENT_FLUSH;
		}
		step_recorded(r, &ev);
	}
}

static void feed_api(struct recorded *r, const char *method, const char *target, const char *body)
{
	struct event ev = { .kind = EVENT_REQUEST, .request = {
		.id = ++r->requests, .method = slice_of(method), .target = slice_of(target),
		.type = SLICE("application/json"), .body = slice_of(body) } };

	run_recorded(r, &ev);
}

static void start_recorded(struct recorded *r)
{
	struct event start = { .kind = EVENT_START };
	struct event session = { .kind = EVENT_SESSION_UP,
				 .session_up = { .id = 1, .node_id = SLICE("node1") } };

	memset(r, 0, sizeof(*r));
	CHECK_INT(identity_found(&r->identity, "node1", "swarm1", 1800000000, NULL), 0);
	r->config = (struct manager_config){
		.node_id = "node1", .raft_id = 77, .begin = RAFT_FOUND,
		.hostname = "h", .listen_addr = "0.0.0.0:2377", .advertise_addr = "10.0.0.1:2377",
		.swarm_id = "swarm1", .engine_socket = "",
		.data_dir = "", .secrets = { { 9 } },
	};
	r->config.root_cert = arena_str(&r->identity.arena, r->identity.roots);
	r->config.root_key = arena_str(&r->identity.arena, r->identity.root_key);
	effects_init(&r->fx);
	buf_init(&r->file, 1 << 24);
	buf_init(&r->replies, 1 << 24);
	recording_begin(&r->file, &r->config, 5, &mask);
	r->manager = manager_new(&r->config, 5);
	CHECK_INT(manager_recovered(r->manager, NULL), 0);
	run_recorded(r, &start);
	run_recorded(r, &session);
	feed_api(r, "GET", "/swarm", "");
	feed_api(r, "POST", "/services/create", "{\"Name\":\"web\",\"TaskTemplate\":{"
		 "\"ContainerSpec\":{\"Image\":\"i\",\"Env\":[\"PASSWORD=hunter2!\","
		 "\"SLOT={{.Task.Slot}}\"]}},\"Mode\":{\"Replicated\":{\"Replicas\":2}}}");
	feed_api(r, "GET", "/services/web", "");
	/* As Python writes it. */
	feed_api(r, "POST", "/services/create?registryAuth=aHVudGVyNg%3D%3D",
		 "{\"Name\": \"job\", \"TaskTemplate\": {"
		 "\"ContainerSpec\": {\"Image\": \"i\", \"env\" : [\"PIN=hunter3\"]}}}");
	feed_api(r, "POST", "/secrets/create", "{\"Name\": \"s\", \"Data\": \"aHVudGVyNA==\"}");
	feed_api(r, "POST", "/configs/create", "{\"Name\":\"c\",\"Data\":\"aHVudGVyNDU=\"}");
	feed_api(r, "GET", "/configs/c", "");
}

static void end_recorded(struct recorded *r)
{
	manager_free(r->manager);
	effects_done(&r->fx);
	buf_done(&r->file);
	buf_done(&r->replies);
	identity_done(&r->identity);
}

static int holds_text(const struct buf *b, const char *text)
{
	return memmem(b->data, b->len, text, strlen(text)) != NULL;
}

TEST(a_replay_gives_the_same_effects_as_the_recorded_run)
{
	static struct recorded r;
	struct replay replay = { .version = NULL };
	struct errmsg msg = { { 0 } };
	struct arena a;

	start_recorded(&r);
	arena_init(&a);
	CHECK_INT(recording_replay(buf_slice(&r.file), &replay, &a, &msg), 0);
	CHECK_STR(msg.text, "");
	CHECK_INT(replay.events, r.now_ms / 10);
	CHECK_INT(replay.differs, 0);
	/* The digest detects a changed event: here a service with another name. */
	memcpy((char *)memmem(r.file.data, r.file.len, "\"web\"", 5), "\"wed\"", 5);
	CHECK_INT(recording_replay(buf_slice(&r.file), &replay, &a, &msg), 0);
	CHECK(replay.differs > 0);
	arena_done(&a);
	end_recorded(&r);
}

TEST(secrets_are_masked_in_a_recording)
{
	static struct recorded r;
	const char *token;
	char secret[26] = "";

	start_recorded(&r);
	token = strstr(buf_str(&r.replies), "SWMTKN-1-");
	CHECK(token != NULL);
	if (token)
		memcpy(secret, token + 60, 25);
	CHECK(holds_text(&r.replies, secret) && !holds_text(&r.file, secret));
	CHECK(holds_text(&r.replies, "PASSWORD=hunter2!") && !holds_text(&r.file, "hunter2"));
	CHECK(!holds_text(&r.file, "hunter3"));
	CHECK(holds_text(&r.replies, "aHVudGVyN") && !holds_text(&r.file, "aHVudGVyN"));
	CHECK(holds_text(&r.file, "PASSWORD=") && holds_text(&r.file, "SLOT={{.Task.Slot}}"));
	CHECK(holds_text(&r.file, "-----BEGIN EC PRIVATE KEY-----"));
	CHECK(!holds_text(&r.file, arena_str(&r.identity.arena,
					     (struct slice){ r.identity.root_key.data + 40, 40 })));
	end_recorded(&r);
}

TEST(a_recording_that_is_cut_or_damaged_does_no_harm)
{
	static struct recorded r;
	struct replay replay = { .version = NULL };
	struct errmsg msg = { { 0 } };
	struct arena a;

	start_recorded(&r);
	arena_init(&a);
	for (size_t n = 0; n < r.file.len; n += 997) {
		struct slice cut = { unit_guard(r.file.data, n), n };

		(void)recording_replay(cut, &replay, &a, &msg);
		CHECK_INT(replay.differs, 0);
	}
	CHECK_INT(recording_replay(SLICE("another file"), &replay, &a, &msg), ERR_CORRUPT);
	arena_done(&a);
	end_recorded(&r);
}
