/* The homes and copies of level 1 become volumes, and the control loops go on from there. */
#include <string.h>
#include "applets/manager/mounts/holder.h"
#include "control_fixture.h"
#include "migrated.h"
#include "applets/lib/model/session.h"
#include "quotes.h"
#include "unit.h"

#define SLOT_SPEC \
	"{'ContainerSpec':{'Image':'db','Mounts':[{'Type':'volume'," \
	"'Source':'data.{{.Task.Slot}}','Target':'/d'}]}}"
#define COPY_TIME "'CopiedAt':'1970-01-12T13:46:00Z'"
#define RUNS_ON(n) \
	"'NodeID':'" n "','RunningAt':'1970-01-12T13:00:00Z','Status':{'State':'running'}"
#define GOES_TO(n)  "'NodeID':'" n "','Status':{'State':'assigned'}"
#define WAITS_AT(n) "'Home':'" n "','Status':{'State':'pending'}"
/* The replica has left n1, and needs the volume's copy of generation 40. */
#define LEFT_N1 ",'VolumeCopy':{'Generation':50,'Restores':40,'NodeID':'n1'," COPY_TIME "}"

static struct world *w;
static struct arena arena;

static void store_json(enum object_kind kind, const char *json)
{
	void *object = arena_new(&arena, object_table(kind)->size);
	struct errmsg msg = { "" };

	(void)model_parse(&arena, object_table(kind), MODEL_STORE, slice_of(quotes(&arena, json)),
			  object, &msg);
	CHECK_STR(msg.text, "");
	migrated_put(&w->state, kind, object);
}

static void store_level(uint32_t level)
{
	struct cluster c = *state_cluster(&w->state);

	c.level = level;
	migrated_put(&w->state, OBJECT_CLUSTER, &c);
}

/* A swarm of 0.2 with the nodes n1 to n3. */
static void begin_swarm(void)
{
	arena_init(&arena);
	w = world_new(1);
	store_level(0);
	for (int i = 1; i <= 3; i++) {
		const char *name = arena_printf(&arena, "n%d", i);
		const struct node n = { .meta.id = name,
					.status.state = NODE_READY,
					.description = { .hostname = name,
							 .engine.engine_version = "26",
							 .transfer_port = 2378 } };

		migrated_put(&w->state, OBJECT_NODE, &n);
	}
}

static void end_swarm(void)
{
	world_free(w);
	arena_done(&arena);
}

static void store_service(int replicas, const char *more)
{
	store_json(OBJECT_SERVICE,
		   arena_printf(&arena,
				"{'ID':'db','Spec':{'Name':'db','Labels':{'" COPY_LABEL "':'10s'},"
				"'Mode':{'Replicated':{'Replicas':%d}},'TaskTemplate':" SLOT_SPEC
				"}%s}",
				replicas, more));
}

static void store_task(const char *more)
{
	store_service(1, "");
	store_json(OBJECT_TASK,
		   arena_printf(&arena,
				"{'ID':'old','ServiceID':'db','ServiceName':'db','Slot':1,"
				"'DesiredState':'running','Spec':" SLOT_SPEC ",%s}",
				more));
}

static void lead_migrated(void)
{
	CHECK(migrated_run(&w->state) > 0);
	store_level(LEVEL_OWN);
	w->index = w->state.applied;
	w->control.volumes.era = 1;
	orchestrator_all(&w->control, &w->state);
	world_settle(w);
}

/* Upgrades the node to this version. It has data.1 with the generation `mark`, or no volume if
 * `mark` is 0. */
static void upgrade_node(const char *name, uint64_t mark)
{
	struct session_holding h = { .name = "data.1", .generation = mark };
	const struct volume_holder *known = volume_holder(state_volume(&w->state, h.name), name);
	struct node n = *state_node(&w->state, name);

	h.is_behind = known && mark < known->generation;
	n.description.level = LEVEL_OWN;
	n.status.state = NODE_READY;
	inventory_report(&w->control.volumes, name,
			 &(struct session_holdings){ .items = { &h, mark != 0 } }, w->now_ns);
	world_put_node(w, &n);
}

static const struct volume *find_data(void)
{
	return state_volume(&w->state, "data.1");
}

/* Returns the node of the task that should run, or why it waits. */
static const char *find_place(void)
{
	for (struct map_entry *e = state_first(&w->state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (task_is_active(t))
			return t->node_id ? t->node_id : t->status.err;
	}
	return "no task";
}

/* ---- what the releases have written ---- */

TEST(a_copied_slot_of_0_2_gets_its_home_its_mark_and_its_copy)
{
	struct state before, s;

	migrated_load(&before, "7f8de1ea/manager.state");
	migrated_load(&s, "7f8de1ea/manager.state");
	CHECK(migrated_run(&s) > 0);
	const struct volume *v = state_volume(&s, "data.1");
	struct state_tasks it;

	CHECK(v);
	const struct task *old = state_volume_tasks(&before, v->meta.id, &it);
	const struct task *t = state_task(&s, old->meta.id);

	CHECK_STR(volume_home(v)->node_id, "ix7hkicrz4prdgqhgafwvgfjh");
	CHECK_STR(volume_home(v)->host, "h1");
	CHECK_INT(volume_home(v)->generation, 53);
	CHECK_INT(v->generation, 53);
	CHECK_STR(v->copy->peer, "q0znndfgjwpe4fj4tfnn6fjhx");
	CHECK_INT(v->copy->generation, 53);
	CHECK(v->copy->copied_at && v->copy->copied_at == old->copy->copied_at);
	CHECK(slice_is(slice_after(slice_of(v->folder), old->service_id), ".1"));
	CHECK(!t->copy && t->awaits_check);
	CHECK_STR(t->node_id, old->node_id);
	CHECK_INT(t->desired_state, TASK_RUNNING);
	state_done(&before);
	state_done(&s);
}

TEST(the_nodes_of_0_1_are_awaited)
{
	uint32_t count = 0;
	struct state s;

	migrated_load(&s, "44a9554/manager.state");
	CHECK(migrated_run(&s) > 0);
	for (struct map_entry *e = state_first(&s, OBJECT_NODE); e; e = map_next(e), count++)
		CHECK(((const struct node *)state_entry(e))->counted_era == ERA_UNLISTED);
	CHECK(count > 0);
	state_done(&s);
}

static void check_volumes_stay(const char *golden)
{
	struct state before, s;

	migrated_load(&before, golden);
	migrated_load(&s, golden);
	(void)migrated_run(&s); /* only the volumes must stay unchanged */
	CHECK(before.objects[OBJECT_VOLUME].count > 0);
	CHECK_INT(s.objects[OBJECT_VOLUME].count, before.objects[OBJECT_VOLUME].count);
	for (struct map_entry *e = state_first(&before, OBJECT_VOLUME); e; e = map_next(e))
		CHECK(model_equal(&volume_table, state_entry(e),
				  state_find(&s, OBJECT_VOLUME, e->key.data)));
	for (struct map_entry *e = state_first(&s, OBJECT_NODE); e; e = map_next(e))
		CHECK_INT(((const struct node *)state_entry(e))->counted_era,
			  state_node(&before, e->key.data)->counted_era);
	state_done(&before);
	state_done(&s);
}

TEST(the_volumes_of_0_3_and_later_stay_as_they_are)
{
	check_volumes_stay("47c62312/manager.state");
	check_volumes_stay("04788534/manager.state");
	check_volumes_stay("5f01a2f4/manager.state");
	check_volumes_stay("6b0127b3/manager.state");
	check_volumes_stay("25d82f3d/manager.state");
	check_volumes_stay("d94d3e7d/manager.state");
}

/* ---- tasks ---- */

TEST(a_waiting_task_stays_with_a_home_that_is_down)
{
	begin_swarm();
	struct node n = *state_node(&w->state, "n2");

	n.status.state = NODE_DOWN;
	migrated_put(&w->state, OBJECT_NODE, &n);
	store_task(WAITS_AT("n2"));
	lead_migrated();
	upgrade_node("n1", 0);
	upgrade_node("n3", 0);
	world_pass(w, 3600);
	CHECK(strstr(find_place(), "its volume is on n2: that node is down"));
	end_swarm();
}

TEST(a_copy_of_level_1_serves_a_failover)
{
	begin_swarm();
	store_task(RUNS_ON("n1") ",'VolumeCopy':{'Generation':40,'NodeID':'n2'," COPY_TIME "}");
	lead_migrated();
	CHECK_STR(find_place(), "n1");
	CHECK_INT(find_data()->lineage, 40);
	upgrade_node("n1", 40);
	upgrade_node("n2", 0);
	world_node_state(w, "n1", NODE_DOWN, AVAILABILITY_ACTIVE);
	world_pass(w, 600);
	CHECK_STR(find_place(), "its volume is being restored on n2");
	CHECK_STR(find_data()->arrival->folder, "db.1");
	CHECK_INT(find_data()->arrival->generation, 40);
	end_swarm();
}

TEST(a_home_that_has_lost_its_copied_volume_gets_no_task)
{
	begin_swarm();
	store_task(WAITS_AT(
		"n1") ",'VolumeCopy':{'Generation':40,'NodeID':'n2','Only':true," COPY_TIME "}");
	lead_migrated();
	CHECK(!find_data()->copy->is_only);
	upgrade_node("n1", 0);
	CHECK(strstr(find_place(), "its volume is on n1: that node no longer has the data"));
	end_swarm();
}

/* ---- in the middle of a failover ---- */

TEST(a_new_home_that_has_unpacked_unheard_keeps_its_writes)
{
	begin_swarm();
	store_task(GOES_TO("n2") LEFT_N1);
	lead_migrated();
	CHECK(state_task(&w->state, "old")->awaits_check);
	upgrade_node("n1", 40);
	world_node_state(w, "n2", NODE_DOWN, AVAILABILITY_ACTIVE);
	world_pass(w, 3600);
	CHECK(strstr(find_place(), "its volume is on n2: that node is down"));
	upgrade_node("n2", 50);
	world_node_state(w, "n2", NODE_READY, AVAILABILITY_ACTIVE);
	world_pass(w, 3600);
	CHECK_STR(find_place(), "n2");
	CHECK(!find_data()->arrival && !find_data()->loss);
	CHECK_INT(volume_holder(find_data(), "n1")->standing, HOLDER_LEFT);
	end_swarm();
}

TEST(a_new_home_that_has_not_unpacked_does_so_before_a_task_starts)
{
	begin_swarm();
	store_task(GOES_TO("n2") LEFT_N1);
	lead_migrated();
	upgrade_node("n2", 30);
	CHECK(strstr(find_place(), "that node has an older state of the data"));
	world_pass(w, 600);
	CHECK_STR(find_place(), "its volume is being restored on n2");
	CHECK_STR(find_data()->arrival->folder, "db.1");
	CHECK_INT(find_data()->arrival->generation, 40);
	end_swarm();
}

TEST(a_slot_whose_copy_could_not_be_unpacked_returns_to_its_former_home)
{
	begin_swarm();
	store_task("'NodeID':'n2','Status':{'State':'rejected'}" LEFT_N1);
	CHECK(migrated_run(&w->state) > 0);
	CHECK_STR(volume_home(find_data())->node_id, "n1");
	CHECK_INT(volume_home(find_data())->generation, 40);
	CHECK_STR(find_data()->copy->peer, "n2");
	CHECK_STR(state_task(&w->state, "old")->home, "n1");
	end_swarm();
}

static void migrate_arrival(const char *task)
{
	char id[ID_LEN + 1];

	volume_id("data.1", id);
	begin_swarm();
	store_level(2);
	store_task(arena_printf(&arena, "%s" LEFT_N1, task));
	store_json(OBJECT_VOLUME,
		   arena_printf(&arena,
				"{'ID':'%s','Name':'data.1','Generation':50,'Since':1,'Folder':'f',"
				"'Holders':[{'NodeID':'n2','Standing':'home'}],"
				"'Arrival':{'Folder':'f','Generation':40,'From':'n1'}}",
				id));
	CHECK(migrated_run(&w->state) > 0);
	CHECK_INT(find_data()->era, 1);
}

TEST(an_arrival_that_a_task_of_level_1_may_have_unpacked_becomes_the_homes_mark)
{
	migrate_arrival(GOES_TO("n2"));
	CHECK(!find_data()->arrival);
	CHECK_INT(volume_home(find_data())->generation, 50);
	end_swarm();
	migrate_arrival("'NodeID':'n2','Status':{'State':'rejected'}");
	CHECK(find_data()->arrival);
	CHECK_INT(volume_home(find_data())->generation, 0);
	end_swarm();
}

/* ---- without tasks ---- */

TEST(a_stopped_slot_returns_to_its_home_while_other_nodes_are_not_upgraded)
{
	begin_swarm();
	store_service(0,
		      ",'Homes':['n3'],'Copies':[{'Generation':40,'NodeID':'n2'," COPY_TIME "}]");
	lead_migrated();
	CHECK_INT(world_service(w, "db")->homes.count + world_service(w, "db")->copies.count, 0);
	CHECK_STR(find_data()->copy->peer, "n2");
	upgrade_node("n3", 40);
	world_scale(w, "db", 1);
	CHECK_STR(find_place(), "n3");
	end_swarm();
}

TEST(more_stopped_slots_than_one_entry_holds_all_keep_their_homes)
{
	const char *homes = "'n1'";

	begin_swarm();
	for (int i = 0; i < TXN_CHANGES_MAX; i++)
		homes = arena_printf(&arena, "%s,'n2'", homes);
	store_service(0, arena_printf(&arena, ",'Homes':[%s]", homes));
	CHECK(migrated_run(&w->state) > 0);
	CHECK_INT(w->state.objects[OBJECT_VOLUME].count, TXN_CHANGES_MAX + 1);
	CHECK_STR(volume_home(find_data())->node_id, "n1");
	end_swarm();
}

TEST(a_removed_services_successor_waits_for_all_nodes_and_gets_the_newest_data)
{
	struct label home = { "db.1", "n3" };
	struct errmsg msg = { "" };

	begin_swarm();
	struct cluster c = *state_cluster(&w->state);

	c.homes = (struct labels){ &home, 1 };
	migrated_put(&w->state, OBJECT_CLUSTER, &c);
	lead_migrated();
	CHECK_INT(state_cluster(&w->state)->homes.count, 0);
	upgrade_node("n1", 0);
	upgrade_node("n2", 40);
	CHECK_INT(world_create(
			  w, "db",
			  quotes(&arena,
				 "{'Mode':{'Replicated':{'Replicas':1}},'TaskTemplate':" SLOT_SPEC
				 "}"),
			  &msg),
		  0);
	world_pass(w, 86400);
	CHECK_STR(find_place(), "n3 may have data of its volume, but has not reported it yet: "
				"start this version of swarmbox there, or run "
				"'swarmbox node rm n3'");
	upgrade_node("n3", 50);
	world_pass(w, 60);
	CHECK_STR(find_place(), "n3");
	end_swarm();
}
