/* What the managers store of a node's list of volumes. */
#include "applets/manager/volumes/private.h"
#include "control_fixture.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/volume.h"
#include "unit.h"

static uint32_t count_stored_paths(struct world *w, struct strings displaced)
{
	struct session_holding h = { .name = "data", .displaced = displaced };

	inventory_report(&w->control.volumes, "n1",
			 &(struct session_holdings){ .items = { &h, 1 } }, w->now_ns);
	world_settle(w);
	return volume_holder(state_volume(&w->state, "data"), "n1")->displaced.count;
}

TEST(a_nodes_displaced_paths_are_limited_in_number_and_size)
{
	struct world *w = world_new(1);
	struct strings many = { 0 }, large = { 0 };
	struct cluster c = *state_cluster(&w->state);
	struct arena a;

	arena_init(&a);
	c.level = LEVEL_OWN;
	world_put(w, OBJECT_CLUSTER, &c);
	world_node(w, "n1");
	for (int i = 0; i <= VOLUME_DISPLACED_MAX; i++) {
		many = strings_with(&a, &many, arena_printf(&a, "/v.before-%d", i));
		large = strings_with(&a, &large, arena_printf(&a, "/%30000d", i));
	}
	CHECK_INT(count_stored_paths(w, large), 2);
	CHECK_INT(count_stored_paths(w, many), VOLUME_DISPLACED_MAX);
	arena_done(&a);
	world_free(w);
}

/* Processes the nodes' lists of volumes in a run of the control loops that may make `room` changes,
 * and discards the changes. */
static void read_lists(struct world *w, uint32_t room)
{
	struct txn txn;
	struct pass pass = { &w->state, &w->rng, &w->arena, w->now_ns, .txn = &txn, .fx = &w->fx };

	txn_init(&txn, w->now_ns);
	for (uint32_t i = room; i < TXN_CHANGES_MAX; i++)
		txn_remove(&txn, OBJECT_TASK, arena_printf(&w->arena, "t%u", i), 1);
	(void)inventory_run(&w->control.volumes, &pass);
	txn_done(&txn);
}

/* A move's tasks stop only after the target's list of volumes is read, because that list may name
 * other data. */
TEST(a_list_stays_unread_while_the_pass_has_no_room_for_it)
{
	struct world *w = world_new(1);
	struct session_holding h = { .name = "data" };
	struct cluster c = *state_cluster(&w->state);

	c.level = LEVEL_OWN;
	world_put(w, OBJECT_CLUSTER, &c);
	world_node(w, "n1");
	inventory_report(&w->control.volumes, "n1",
			 &(struct session_holdings){ .items = { &h, 1 } }, w->now_ns);
	read_lists(w, 0);
	CHECK_INT(inventory_is_unread(&w->control.volumes, "n1"), 1);
	read_lists(w, TXN_CHANGES_MAX);
	CHECK_INT(inventory_is_unread(&w->control.volumes, "n1"), 0);
	world_free(w);
}
