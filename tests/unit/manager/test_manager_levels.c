/* Levels, where the simulator has no host for them: data of a level above this binary's. Mixed
 * swarms are in tests/sim/versions.c and tests/sim/scenario/levels*.scenario. */
#include <stddef.h>
#include <string.h>
#include "applets/daemon/host/unit.h"
#include "applets/manager/manager.h"
#include "applets/manager/state/state.h"
#include "io/file.h"
#include "applets/lib/model/version.h"
#include "raft/record.h"
#include "unit.h"

#define EMPTY_TXN "{\"Time\":1,\"Changes\":[]}"

enum { TEXT_MAX = 1 << 20, ROUNDS = 200 };

static void skip_change(void *context, const struct change *change)
{
	(void)context;
	(void)change;
}

static struct slice entry_of_level(struct arena *a, uint32_t level)
{
	return entry_build(
		a,
		&(struct entry){ .type = ENTRY_TXN, .payload = SLICE(EMPTY_TXN), .level = level });
}

TEST(an_entry_names_its_level_in_two_bytes_unless_that_is_the_first)
{
	struct slice first, second;
	struct entry parsed;
	struct arena a;

	arena_init(&a);
	first = entry_of_level(&a, 1);
	second = entry_of_level(&a, 2);
	CHECK_INT(first.data[0], 1);
	CHECK_INT(second.len, first.len + 2);
	CHECK(memcmp(second.data, "\3\2", 2) == 0);
	CHECK(slice_equal(slice_skip(second, 2), first));
	CHECK_INT(entry_parse(second, &parsed), 0);
	CHECK_INT(parsed.level, 2);
	CHECK_INT(entry_level(first), 1);
	CHECK_INT(entry_level(SLICE("\3\7 of any form")), 7);
	arena_done(&a);
}

TEST(an_entry_that_is_too_new_is_not_skipped_like_an_invalid_one)
{
	struct errmsg msg = { "" };
	struct state s;
	struct arena a;

	arena_init(&a);
	state_init(&s);
	CHECK_INT(state_apply(&s, 1, SLICE("\11"), skip_change, NULL, &msg), ERR_INVALID);
	CHECK_INT(state_apply(&s, 2, entry_of_level(&a, LEVEL_OWN), skip_change, NULL, &msg), 0);
	CHECK_INT(state_apply(&s, 3, entry_of_level(&a, LEVEL_OWN + 1), skip_change, NULL, &msg),
		  ERR_UNSUPPORTED);
	CHECK_INT(s.applied, 2);
	CHECK(strstr(msg.text, "use a newer version") != NULL);
	state_done(&s);
	arena_done(&a);
}

/* ---- what a change needs ---- */

static int keep_saved(void *context, struct slice piece)
{
	buf_add_slice(context, piece);
	return 0;
}

/* Applies a transaction with one object. If `limited` is set, it is written as a leader of this
 * version writes it. */
static int commit_object(struct state *s, enum object_kind kind, const void *object, int limited)
{
	struct slice entry;
	struct txn t;
	int err;

	txn_init(&t, 1);
	if (limited)
		txn_limit(&t, s);
	txn_put(&t, kind, object);
	err = txn_finish(&t, &entry);
	if (err == 0)
		err = state_apply(s, s->applied + 1, entry, skip_change, NULL, NULL);
	txn_done(&t);
	return err;
}

TEST(a_nodes_own_level_can_be_stored_at_any_level)
{
	struct node n = { .meta.id = "node", .description = { .level = 9, .is_on_trial = 1 } };

	CHECK_INT(level_needed(&node_table, &n).level, LEVEL_OLDEST);
}

TEST(only_false_or_no_value_releases_the_level)
{
	static const char *const values[] = { "", "false", "true", "yes", "True" };

	for (int i = 0; i < 5; i++) {
		struct label hold = { "swarmbox.level.hold", values[i] };

		CHECK_INT(cluster_holds_level(&(struct cluster_spec){ .labels = { &hold, 1 } }),
			  i > 1);
	}
}

TEST(an_enum_value_in_a_list_needs_its_own_level)
{
	static const char *const names[] = { "old", "new", NULL };
	static const uint8_t levels[] = { 0, LEVEL_OWN };
	static const struct field item_fields[] = {
		{ .name = "Kind", .kind = FIELD_ENUM, .names = names, .levels = levels },
		{ 0 },
	};
	static const struct table item_table = { "Item", sizeof(int), TABLE_NO_EXTRA, item_fields };
	static const struct field fields[] = {
		{ .name = "Items", .kind = FIELD_LIST, .table = &item_table },
		{ 0 },
	};
	static const struct table table = { "All", sizeof(struct list), TABLE_NO_EXTRA, fields };
	int items[] = { 0, 1 };

	CHECK_INT(level_needed(&table, &(struct list){ items, 1 }).level, LEVEL_OLDEST);
	CHECK_INT(level_needed(&table, &(struct list){ items, 2 }).level, LEVEL_OWN);
	CHECK_STR(level_needed(&table, &(struct list){ items, 2 }).what, "new");
}

TEST(a_saved_state_names_its_level_and_a_higher_one_is_refused)
{
	static const char head[] = "{\"Format\":3,\"Level\":7,";
	struct state s, loaded;
	struct buf text;

	state_init(&s);
	buf_init(&text, TEXT_MAX);
	CHECK_INT(commit_object(&s, OBJECT_CLUSTER, &(struct cluster){ .meta.id = "c", .level = 7 },
				1),
		  0);
	CHECK_INT(state_save(&s, &(struct sink){ keep_saved, &text }), 0);
	CHECK(slice_has_prefix(buf_slice(&text), head));
	state_init(&loaded);
	CHECK_INT(state_load(&loaded, buf_slice(&text), NULL), 0);
	CHECK_INT(state_level(&loaded), 7);
	state_done(&loaded);
	text.data[sizeof(head) - 3] = '0' + LEVEL_OWN + 1;
	state_init(&loaded);
	CHECK_INT(state_load(&loaded, buf_slice(&text), NULL), ERR_UNSUPPORTED);
	state_done(&loaded);
	state_done(&s);
	buf_done(&text);
}

TEST(a_state_that_a_migration_has_begun_to_change_is_closed_to_its_old_release)
{
	const struct cluster old = { .meta.id = "c", .level = 2 };
	struct state s, loaded;
	struct buf text;

	state_init(&s);
	state_init(&loaded);
	buf_init(&text, TEXT_MAX);
	CHECK_INT(commit_object(&s, OBJECT_CLUSTER, &old, 0), 0);
	CHECK_INT(state_data_level(&s), 2);
	CHECK_INT(commit_object(&s, OBJECT_NODE, &(struct node){ .meta.id = "node" }, 1), 0);
	CHECK_INT(state_save(&s, &(struct sink){ keep_saved, &text }), 0);
	CHECK(slice_has_prefix(buf_slice(&text), "{\"Format\":3,\"Level\":7,"));
	CHECK_INT(state_load(&loaded, buf_slice(&text), NULL), 0);
	CHECK_INT(state_level(&loaded), 2);
	CHECK_INT(state_data_level(&loaded), LEVEL_OLDEST);
	state_done(&loaded);
	state_done(&s);
	buf_done(&text);
}

/* ---- a manager that meets a higher level ---- */

struct lone {
	struct manager *manager;
	/* a manager that recovers the records that this one writes; or NULL */
	struct manager *next;
	struct effects fx;
	struct buf answer;
	uint64_t now_ms, appended;
};

static void step_lone(struct lone *l, struct event ev)
{
	ev.now_ms = l->now_ms += 10;
	ev.wall_ns = (int64_t)l->now_ms * 1000000;
	effects_reset(&l->fx);
	manager_step(l->manager, &ev, &l->fx);
	for (const struct effect *x = l->fx.items; x < l->fx.items + l->fx.count; x++) {
		if (x->kind == EFFECT_REPLY)
			buf_add_slice(&l->answer, x->reply.body);
		if (x->kind != EFFECT_WAL_APPEND)
			continue;
		l->appended = x->wal_append.record;
		if (l->next)
			CHECK_INT(manager_recover_record(l->next, l->appended, x->wal_append.body,
							 NULL),
				  0);
	}
}

static void run_lone(struct lone *l)
{
	step_lone(l, (struct event){ .kind = EVENT_START, .start.record = l->appended });
	for (int i = 0; i < ROUNDS; i++) {
		if (i == ROUNDS / 2)
			step_lone(l, (struct event){
					     .kind = EVENT_SESSION_UP,
					     .session_up = { .id = 1, .node_id = SLICE("node") } });
		step_lone(l, (struct event){ .kind = EVENT_FLUSH });
		step_lone(l,
			  (struct event){ .kind = EVENT_WAL_DONE, .wal_done.record = l->appended });
		step_lone(l, (struct event){ .kind = EVENT_TIMER });
	}
}

static void ask_lone(struct lone *l, const char *target)
{
	buf_reset(&l->answer);
	step_lone(l, (struct event){ .kind = EVENT_REQUEST,
				     .request = { .id = l->now_ms,
						  .method = SLICE("GET"),
						  .target = slice_of(target) } });
}

TEST(a_manager_that_meets_a_higher_level_stops_and_says_so)
{
	struct manager_config founder = { .node_id = "node",
					  .raft_id = 1,
					  .begin = RAFT_FOUND,
					  .hostname = "h1",
					  .advertise_addr = "192.0.2.1:2377" };
	struct manager_config again = founder;
	struct lone l = { .manager = manager_new(&founder, 1), .next = manager_new(&again, 2) };
	struct raft_entry too_new = { .kind = RAFT_COMMAND };
	struct buf record;
	struct arena a;

	again.begin = RAFT_JOIN;
	arena_init(&a);
	effects_init(&l.fx);
	buf_init(&l.answer, TEXT_MAX);
	buf_init(&record, TEXT_MAX);
	run_lone(&l);
	CHECK(manager_is_ready(l.manager));
	too_new.index = manager_raft(l.manager)->commit + 1;
	too_new.term = manager_raft(l.manager)->hard.term;
	too_new.data = entry_of_level(&a, LEVEL_OWN + 1);
	raft_entry_build(&record, &too_new);
	CHECK_INT(manager_recover_record(l.next, ++l.appended, buf_slice(&record), NULL), 0);
	manager_free(l.manager);
	l.manager = l.next;
	l.next = NULL;

	run_lone(&l);
	CHECK_INT(manager_state(l.manager)->applied, too_new.index - 1);
	CHECK(manager_raft(l.manager)->role != RAFT_LEADER);
	CHECK(!manager_is_ready(l.manager));
	ask_lone(&l, "/swarm/health?stale");
	CHECK(strstr(buf_str(&l.answer), "\"severity\":\"critical\",\"rule\":\"version\"") != NULL);
	ask_lone(&l, "/services");
	CHECK(strstr(buf_str(&l.answer), "use a newer version") != NULL);
	CHECK_INT(manager_snapshot_all(l.manager, &(struct sink){ keep_saved, &record }),
		  ERR_UNSUPPORTED);
	manager_free(l.manager);
	buf_done(&record);
	buf_done(&l.answer);
	effects_done(&l.fx);
	arena_done(&a);
}

/* ---- binaries and units ---- */

TEST(a_binary_without_the_levels_mark_has_the_first_level)
{
	struct version old = version_own;

	CHECK_INT(version_level(&version_own), LEVEL_OWN);
	/* the end of the first release's struct */
	CHECK_INT(offsetof(struct version, level_mark), 65);
	memset(old.level_mark, 7, sizeof(old.level_mark));
	CHECK_INT(version_level(&old), LEVEL_FIRST);
}

TEST(a_node_checks_for_exactly_the_capabilities_of_our_unit)
{
	struct strings granted = { 0 };
	uint32_t checked = 0;
	struct buf unit;
	struct arena a;

	arena_init(&a);
	buf_init(&unit, TEXT_MAX);
	CHECK_INT(file_read("tools/units/swarmbox.service", TEXT_MAX, &unit, NULL), 0);
	for (struct slice rest = buf_slice(&unit); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		if (!slice_is(slice_cut(&line, '='), "CapabilityBoundingSet"))
			continue;
		while (line.len)
			granted = strings_with(&a, &granted, arena_str(&a, slice_cut(&line, ' ')));
	}
	for (; unit_capabilities[checked].name; checked++)
		CHECK(strings_have(&granted, unit_capabilities[checked].name));
	CHECK_INT(checked, granted.count);
	buf_done(&unit);
	arena_done(&a);
}
