/* The messages between managers have their released bytes: tests/golden/README.md. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/peer_message.h"
#include "codec/frames.h"
#include "golden.h"
#include "applets/lib/model/version.h"
#include "raft/message.h"
#include "unit.h"

/* No two bytes of these numbers are equal, so the test detects a field with another size or
 * position. */
#define TERM	 UINT64_C(0x0102030405060708)
#define INDEX	 UINT64_C(0x1112131415161718)
#define LOG_TERM UINT64_C(0x00f2f3f4f5f6f7f8)
#define COMMIT	 UINT64_C(0x1022232425262728)
#define ROUND	 UINT64_C(0x3132333435363738)
#define DURABLE	 UINT64_C(0x1042434445464748)
#define OFFSET	 UINT64_C(0x2152535455565758)
#define ID	 UINT64_C(0x6162636465666768)

#define ABOUT  "9xq2n7w4k1c8b5v0m3z6h9j2t 192.0.2.1:2377"
#define CONFIG "\x01\0\0\0\x07\0\0\0\0\0\0\0\x01\x28" ABOUT

static struct slice kept_and_freed(struct buf *b)
{
	struct slice bytes = { unit_guard(b->data, b->len), b->len };

	buf_done(b);
	return bytes;
}

TEST(a_managers_hello_has_its_golden_bytes)
{
	const struct hello sent = { .id = ID, .boot = ROUND, .turn = OFFSET };
	uint8_t body[HELLO_LEN];
	struct slice golden, frame;
	struct frames frames;
	struct hello got;
	struct buf out;

	hello_build(body, &sent);
	buf_init(&out, GOLDEN_MAX);
	frames_add(&out, (struct slice){ (char *)body, sizeof(body) });
	golden = golden_check(golden_of_managers("hello"), kept_and_freed(&out));
	frames_init(&frames, HELLO_MAX);
	CHECK_INT(frames_next(&frames, &golden, &frame), 1);
	CHECK_INT(hello_parse(frame, &got), 0);
	CHECK(got.id == ID && got.boot == ROUND && got.turn == OFFSET && golden.len == 0);
	frames_done(&frames);
}

/* ---- Raft ---- */

static struct raft_message sample_append(void)
{
	static const struct raft_entry entries[] = {
		{ .index = INDEX + 1, .term = LOG_TERM, .kind = RAFT_NOOP },
		{ .index = INDEX + 2, .term = TERM, .kind = RAFT_COMMAND, .data = { "text", 4 } },
		{ .index = INDEX + 3,
		  .term = TERM,
		  .kind = RAFT_CONFIG,
		  .data = { CONFIG, sizeof(CONFIG) - 1 } },
	};

	return (struct raft_message){ .index = INDEX,
				      .log_term = LOG_TERM,
				      .commit = COMMIT,
				      .round = ROUND,
				      .durable = DURABLE,
				      .entries = entries,
				      .entry_count = 3 };
}

/* Fills m with a sample message of that type, and returns its name, or NULL for an unknown type.
 * The switch has no default, so a new type does not compile until it has a sample. */
static const char *sample_of_raft(int type, struct raft_message *m)
{
	*m = (struct raft_message){ .index = INDEX, .log_term = LOG_TERM };
	/* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): each byte is tried */
	switch ((enum raft_message_type)type) {
	case RAFT_VOTE:
		m->pre = 1;
		return "raft-vote";
	case RAFT_VOTE_REPLY:
		*m = (struct raft_message){ .granted = 1 };
		return "raft-vote-reply";
	case RAFT_APPEND:
		*m = sample_append();
		return "raft-append";
	case RAFT_APPEND_REPLY:
		m->granted = 1;
		m->round = ROUND;
		return "raft-append-reply";
	case RAFT_SNAPSHOT:
		m->offset = OFFSET;
		m->more = 1;
		m->config = (struct raft_config){ 2, { { 7, 1, ABOUT }, { ID, 0, "learner" } } };
		m->data = SLICE("piece");
		return "raft-snapshot";
	case RAFT_SNAPSHOT_REPLY:
		*m = (struct raft_message){ .index = INDEX, .offset = OFFSET, .granted = 1 };
		return "raft-snapshot-reply";
	case RAFT_LEAD_NOW:
		*m = (struct raft_message){ 0 };
		return "raft-lead-now";
	case RAFT_HAD:
		return "raft-had";
	case RAFT_OUTDATED:
		m->log_term = 0;
		return "raft-outdated";
	}
	return NULL;
}

static void check_same_raft(const struct raft_message *a, const struct raft_message *b)
{
	CHECK(a->type == b->type && a->term == b->term && a->index == b->index);
	CHECK(a->log_term == b->log_term && a->commit == b->commit && a->round == b->round);
	CHECK(a->durable == b->durable && a->offset == b->offset && slice_equal(a->data, b->data));
	CHECK(a->pre == b->pre && a->transfer == b->transfer && a->granted == b->granted);
	CHECK(a->more == b->more && a->entry_count == b->entry_count);
	for (uint32_t i = 0; i < a->entry_count; i++) {
		const struct raft_entry *x = &a->entries[i], *y = &b->entries[i];

		CHECK(x->index == y->index && x->term == y->term && x->kind == y->kind);
		CHECK(slice_equal(x->data, y->data));
	}
	CHECK_INT(a->config.count, b->config.count);
	for (uint32_t i = 0; i < a->config.count; i++) {
		const struct raft_member *x = &a->config.members[i], *y = &b->config.members[i];

		CHECK(x->id == y->id && x->votes == y->votes && strcmp(x->about, y->about) == 0);
	}
}

/* Compares the message with its golden bytes. Also checks that no unknown type is parsed with this
 * message's fields. */
static void check_raft_sample(const char *name, const struct raft_message *sent, struct arena *a)
{
	struct raft_message got;
	struct slice golden;
	struct buf out;
	char *retyped;

	buf_init(&out, GOLDEN_MAX);
	raft_message_build(&out, sent);
	golden = golden_check(golden_of_managers(name), kept_and_freed(&out));
	CHECK_INT(raft_message_parse(a, golden, &got), 0);
	check_same_raft(&got, sent);
	retyped = unit_guard(golden.data, golden.len);
	for (int type = 0; type <= UINT8_MAX; type++) {
		*retyped = (char)type;
		CHECK(sample_of_raft(type, &got) ||
		      raft_message_parse(a, (struct slice){ retyped, golden.len }, &got) < 0);
	}
}

TEST(each_raft_message_has_its_golden_bytes)
{
	struct arena a;

	arena_init(&a);
	for (int type = 0; type <= UINT8_MAX; type++) {
		struct raft_message m;
		const char *name = sample_of_raft(type, &m);

		if (!name)
			continue;
		m.type = (enum raft_message_type)type;
		m.term = TERM;
		check_raft_sample(name, &m, &a);
	}
	arena_done(&a);
}

/* ---- the other messages ---- */

/* clang-format off */
#define TEXT(text) { text, sizeof(text) - 1 }
static const struct {
	const char *name;
	struct peer_message message;
} peer_samples[PEER_KIND_LAST + 1] = {
	[PEER_RAFT] = { "peer-raft", { .body = TEXT("\x07\x05\0\0\0\0\0\0\0") } },
	[PEER_JOIN] = { "peer-join", { .id = ID, .body = TEXT(ABOUT) } },
	[PEER_LEAVE] = { "peer-leave", { .id = ID, .body = TEXT(ABOUT) } },
	[PEER_REQUEST] = { "peer-request", {
		.id = ID, .uid = { { 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16 } },
		.method = TEXT("POST"), .target = TEXT("/v1.44/services/create"),
		.type = TEXT("application/json"), .headers = TEXT("e30="),
		.body = TEXT("{\"Name\":\"web\"}") } },
	[PEER_GONE] = { "peer-gone", { .id = ID } },
	[PEER_REPLY] = { "peer-reply", {
		.id = ID, .status = 404, .more = 1, .type = TEXT("text/plain"),
		.headers = TEXT("X-Consul-Index: 7\r\n"), .body = TEXT("first") } },
	[PEER_CHUNK] = { "peer-chunk", { .id = ID, .more = 1, .body = TEXT("next") } },
	[PEER_SESSION_UP] = { "peer-session-up", {
		.id = ID, .target = TEXT("192.0.2.4"), .body = TEXT("node4") } },
	[PEER_SESSION_DOWN] = { "peer-session-down", { .id = ID, .status = 1 } },
	[PEER_REPORT] = { "peer-report", { .id = ID, .body = TEXT("{\"Resync\":true}") } },
	[PEER_ORDER] = { "peer-order", { .id = ID, .body = TEXT("{\"Leave\":true}") } },
	[PEER_SESSION_DROP] = { "peer-session-drop", { .id = ID, .status = 1 } },
	[PEER_LEADING] = { "peer-leading", { .id = 0 } },
	[PEER_LEFT] = { "peer-left", { .id = ID } },
	[PEER_READ] = { "peer-read", { .id = ID } },
	[PEER_INDEX] = { "peer-index", { .id = ID, .body = TEXT("\x09\0\0\0\0\0\0\0") } },
	[PEER_SENT] = { "peer-sent", { .id = ID } },
	[PEER_ASK_LEADER] = { "peer-ask-leader", { .id = ID, .body = TEXT(ABOUT) } },
	[PEER_MEMBERS] = { "peer-members", {
		.id = INDEX, .body = TEXT("\x05\0\0\0\0\0\0\0" CONFIG) } },
	[PEER_LEVEL] = { "peer-level", { .id = 3, .status = 2 } },
	[PEER_CLOCK] = { "peer-clock", { .id = ID, .body = TEXT("\0\xca\x9a\x3b\0\0\0\0") } },
	[PEER_CONFIRMED] = { "peer-confirmed", { .body = TEXT("{\"Stage\":\"reminder\"}") } },
};
/* clang-format on */

static void check_peer_sample(enum peer_kind kind)
{
	struct peer_message sent = peer_samples[kind].message, got;
	struct buf out;

	if (!peer_samples[kind].name)
		printf("peer message %d needs a level, a sample here and a golden file\n", kind);
	CHECK(peer_samples[kind].name);
	sent.kind = kind;
	buf_init(&out, GOLDEN_MAX);
	peer_message_build(&out, &sent);
	CHECK_INT(peer_message_parse(golden_check(golden_of_managers(peer_samples[kind].name),
						  kept_and_freed(&out)),
				     &got),
		  0);
	CHECK(got.kind == kind && got.id == sent.id && got.status == sent.status);
	CHECK(got.more == sent.more && !memcmp(&got.uid, &sent.uid, sizeof(got.uid)));
	CHECK(slice_equal(got.method, sent.method) && slice_equal(got.target, sent.target));
	CHECK(slice_equal(got.type, sent.type) && slice_equal(got.headers, sent.headers));
	CHECK(slice_equal(got.body, sent.body));
}

TEST(each_peer_message_has_its_golden_bytes)
{
	for (int kind = PEER_RAFT; kind <= PEER_KIND_LAST; kind++)
		check_peer_sample((enum peer_kind)kind);
}

/* ---- what a node reads in a binary before it runs it ---- */

TEST(the_version_in_a_released_binary_is_found)
{
	struct slice golden = golden_read("7f8de1ea/version");
	char binary[2 * sizeof(struct version)] = "";
	const struct version *v;

	CHECK(golden.len < sizeof(binary));
	memcpy(binary, golden.data, golden.len);
	v = version_find((struct slice){ binary, sizeof(binary) });
	CHECK(v != NULL);
	CHECK_STR(v->text, "7f8de1ea");
	CHECK_INT(v->managers_protocol, 2);
	CHECK_INT(v->agents_protocol, 1);
}

static void check_released_level(const char *file, const char *text, uint32_t level)
{
	struct slice golden = golden_read(file);
	const struct version *v = version_find(golden);

	CHECK(v != NULL);
	CHECK_STR(v->text, text);
	CHECK_INT(version_level(v), level);
	CHECK_INT(((const char *)&version_own)[golden.len - 1], version_level(&version_own));
}

TEST(the_level_is_where_the_releases_read_it)
{
	check_released_level("47c62312/version", "47c62312", 2);
	check_released_level("04788534/version", "04788534", 3);
	check_released_level("5f01a2f4/version", "5f01a2f4", 4);
	check_released_level("6b0127b3/version", "6b0127b3", 5);
	check_released_level("25d82f3d/version", "25d82f3d", 6);
	check_released_level("d94d3e7d/version", "d94d3e7d", 7);
}

/* The release refuses a binary with other protocol numbers. */
TEST(the_release_finds_the_version_in_this_binary)
{
	struct slice golden = golden_read("7f8de1ea/version");
	const size_t head = sizeof(version_own.magic) + 2;

	CHECK(golden.len > head && golden.len <= sizeof(version_own));
	golden_compare("struct version", (struct slice){ golden.data, head },
		       (struct slice){ (const char *)&version_own, head });
	CHECK_STR((const char *)&version_own + head, version_text);
	CHECK_INT(((const char *)&version_own)[golden.len - 1], 0);
}
