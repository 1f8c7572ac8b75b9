/* The migration of nodes whose binary is below LEVEL_OLDEST. */
#include "migrated.h"
#include "applets/lib/model/older.h"
#include "unit.h"

static void put_node(struct state *s, const char *id, uint64_t level, int state)
{
	const struct node n = { .meta.id = id,
				.description = { .level = level, .engine.engine_version = "26.1" },
				.status.state = state };

	migrated_put(s, OBJECT_NODE, &n);
}

TEST(the_ready_nodes_of_an_older_release_become_refused)
{
	static const char *const files[] = { "44a9554/manager.state", "6b0127b3/manager.state" };

	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		struct state s;
		uint32_t refused = 0;

		migrated_load(&s, files[i]);
		(void)migrated_run(&s);
		for (struct map_entry *e = state_first(&s, OBJECT_NODE); e; e = map_next(e)) {
			const struct node *n = state_entry(e);

			CHECK(n->status.state != NODE_READY);
			refused += node_is_refused(n);
		}
		CHECK(refused > 0);
		state_done(&s);
	}
}

TEST(a_node_that_is_down_or_new_enough_keeps_its_state)
{
	struct state s;

	migrated_load(&s, "25d82f3d/manager.state");
	put_node(&s, "down", LEVEL_OLDEST - 1, NODE_DOWN);
	put_node(&s, "current", LEVEL_OLDEST, NODE_READY);
	put_node(&s, "first", 0, NODE_READY);
	(void)migrated_run(&s);
	CHECK_INT(state_node(&s, "down")->status.state, NODE_DOWN);
	CHECK_INT(state_node(&s, "current")->status.state, NODE_READY);
	CHECK(node_is_refused(state_node(&s, "first")));
	CHECK_STR(state_node(&s, "first")->status.message, OLDER_NODE_MESSAGE);
	state_done(&s);
}
