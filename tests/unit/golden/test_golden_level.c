/* What a swarm of level 2 stores: the entry that raises it, the saved state, and the data folder's
 * marker. */
#include <stdio.h>
#include "applets/manager/state/state.h"
#include "golden.h"
#include "place.h"
#include "unit.h"

static void pass_over_change(void *context, const struct change *change)
{
	(void)context;
	(void)change;
}

static int collect_state(void *context, struct slice piece)
{
	buf_add_slice(context, piece);
	return 0;
}

static void check_second_level(const struct state *s)
{
	CHECK_INT(state_level(s), 2);
	CHECK_INT(node_level(state_node(s, "node")), 2);
	CHECK(state_node(s, "node")->description.is_on_trial);
	CHECK_INT(state_task(s, "task")->level, 2);
	CHECK_INT(state_task(s, "task")->status.causes, CAUSE_HOST_PORT);
}

TEST(an_entry_of_the_second_level_still_gives_the_same_state)
{
	struct state applied, loaded;
	struct buf saved;

	state_init(&applied);
	state_init(&loaded);
	buf_init(&saved, GOLDEN_MAX);
	CHECK_INT(state_apply(&applied, 1, golden_read("level-2/entry"), pass_over_change, NULL,
			      NULL),
		  0);
	check_second_level(&applied);
	CHECK_INT(state_save(&applied, &(struct sink){ collect_state, &saved }), 0);
	CHECK_INT(
		state_load(&loaded, golden_check("level-2/manager.state", buf_slice(&saved)), NULL),
		0);
	check_second_level(&loaded);
	buf_done(&saved);
	state_done(&loaded);
	state_done(&applied);
}

TEST(a_volume_keeps_its_id_and_its_bytes)
{
	struct volume_holder holders[] = {
		{ "node1", "h1", HOLDER_HOME, 9, .is_seen = 1 },
		{ "node2", "h2", HOLDER_LEFT, 7, .is_empty = 1, .is_shared = 1, .err = "in use" },
	};
	const struct volume sent = {
		.meta.id = "volume",
		.name = "data",
		.labels = { &(struct label){ "team", "shop" }, 1 },
		.options = { &(struct label){ "device", "/srv" }, 1 },
		.holders = { holders, 2 },
		.generation = 9,
		.since = 5,
		.era = 2,
		.turn = 40,
		.set = { (const char *[]){ "data", "logs" }, 2 },
		.is_released = 1,
		.folder = "folder",
		.copy = &(struct volume_copy){ .generation = 8, .peer = "node2", .copied_at = 3 },
		.move = &(struct volume_move){ "node3", 1, 4, .copy.peer = "node3" },
		.import = "staged",
		.arrival = &(struct volume_arrival){ "folder", 8, .from = "node2" },
		.loss = &(struct volume_loss){ LOSS_VANISHED, 5, "h1", 3 },
		.err = "why",
		.failed_at = 6,
	};
	char id[ID_LEN + 1];
	struct json_writer w;
	struct volume got;
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, GOLDEN_MAX);
	json_begin(&w, &out);
	model_encode(&w, &volume_table, MODEL_STORE, &sent);
	CHECK_INT(model_parse(&a, &volume_table, MODEL_STORE,
			      golden_check("level-2/volume.json", buf_slice(&out)), &got, NULL),
		  0);
	CHECK(model_equal(&volume_table, &got, &sent));
	volume_id("data", id);
	CHECK_STR(id, "qegpfpc79fomitcthe8h02199");
	buf_done(&out);
	arena_done(&a);
}

TEST(a_folder_has_the_marker_of_its_level_until_its_log_is_removed)
{
	static struct place node;

	place_copy(&node, "7f8de1ea/manager");
	CHECK_INT(datadir_open(&node.dir, node.path, NULL), 0);
	for (uint32_t level = 2; level <= LEVEL_OWN; level++) {
		char name[SCRATCH_PATH];

		snprintf(name, sizeof(name), "level-%u/manager/swarmbox.json", level);
		CHECK_INT(datadir_mark(&node.dir, level, NULL), 0);
		datadir_close(&node.dir);
		(void)golden_check(name,
				   golden_read_path(scratch_file(node.path, "swarmbox.json")));
		CHECK_INT(datadir_open(&node.dir, node.path, NULL), 0);
		CHECK_INT(node.dir.level, level);
	}
	CHECK_INT(datadir_wipe_log(&node.dir, NULL), 0);
	golden_compare("a worker's marker", golden_read("7f8de1ea/worker/swarmbox.json"),
		       golden_read_path(scratch_file(node.path, "swarmbox.json")));
	datadir_close(&node.dir);
	place_end(&node);
}

static const struct audit_entry stops[] = {
	{ 1000, { "user", "ann@h1", "", "service stop", "shop_a", "shop", "done" } },
	{ 1001, { "user", "ann@h1", "", "service stop", "shop_b", "shop", "done" } },
	{ 1002, { "user", "ann@h1", "bob", "service stop", "c", "", "done" } },
};
enum { STOPS = sizeof(stops) / sizeof(*stops) };

static void check_audited_stops(const struct audit_log *log)
{
	CHECK_INT(log->count, STOPS);
	for (uint32_t i = 0; i < STOPS; i++) {
		const struct audit_entry got = audit_log_at(log, i + 1);

		CHECK_INT(got.time_ns, stops[i].time_ns);
		for (int k = 0; k < AUDIT_TEXTS; k++)
			CHECK_STR(got.texts[k], stops[i].texts[k]);
	}
}

TEST(an_entry_of_the_seventh_level_has_several_audit_records)
{
	struct slice entry;
	struct state s;
	struct txn t;

	txn_init(&t, 2000);
	t.entry.level = 7;
	for (uint32_t i = 0; i < STOPS; i++)
		txn_add_audit(&t, &stops[i]);
	CHECK_INT(txn_finish(&t, &entry), 0);
	const struct slice golden = golden_check("level-7/entry-audits", entry);

	txn_done(&t);
	state_init(&s);
	CHECK_INT(state_apply(&s, 1, golden, pass_over_change, nullptr, nullptr), 0);
	check_audited_stops(&s.audit);
	state_done(&s);
}
