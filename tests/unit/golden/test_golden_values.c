/* The fields that 0.4 added to the state and to a node's folder must have the values that
 * tests/lab/fill.sh gave them. Comparing bytes alone would miss a field that today's code only
 * passes through. */
#include <string.h>
#include "applets/manager/state/revisions.h"
#include "applets/manager/volumes/orders.h"
#include "applets/daemon/store/assignment_file.h"
#include "golden.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/volume.h"
#include "place.h"
#include "unit.h"

static struct arena arena;
static struct state state;
static struct buf text, again;

static void end_values_test(void)
{
	buf_done(&text);
	buf_done(&again);
	state_done(&state);
	arena_done(&arena);
}

static void begin_values_test(void)
{
	arena_init(&arena);
	state_init(&state);
	buf_init(&text, GOLDEN_MAX);
	buf_init(&again, GOLDEN_MAX);
	unit_after_test(end_values_test);
	CHECK_INT(state_load(&state, golden_read("04788534/manager.state"), NULL), 0);
	CHECK_INT(state_level(&state), 3);
}

static const void *find_by_hashed_name(enum object_kind kind, const char *name)
{
	char id[ID_LEN + 1];

	volume_id(name, id);
	return state_find(&state, kind, id);
}

TEST(a_released_history_has_each_revisions_command)
{
	static const char *const commands[] = { "echo one ", "echo two ", "echo three " };

	begin_values_test();
	for (uint64_t i = 0; i < 3; i++) {
		const struct revision *r = revisions_next(&state, "notes", i);
		const struct service *app = revisions_service(r, "notes_app");

		CHECK(app != NULL);
		const struct strings *args = &app->spec.task_template.container_spec->args;

		CHECK_INT(r->number, i + 1);
		CHECK_INT(r->outcome, REVISION_SUCCEEDED);
		CHECK(args->count == 3 && slice_has_prefix(slice_of(args->items[2]), commands[i]));
	}
}

TEST(a_released_folder_has_its_key_its_home_and_its_mark)
{
	begin_values_test();
	const struct volume *v = find_by_hashed_name(OBJECT_VOLUME, "/root/notes/data");
	const struct volume_holder *home = volume_home(v);

	CHECK(home != NULL);
	CHECK_STR(v->key, "notes:./data");
	CHECK_STR(home->host, "h1");
	CHECK_INT(home->generation, 0x1a2c4025332);
	/* the version counter has counted three releases and two restarts */
	CHECK_INT(home->step, 5);
}

TEST(released_repositories_have_their_plan_and_snapshots)
{
	begin_values_test();
	const struct repository *first = find_by_hashed_name(OBJECT_REPOSITORY, "state");
	const struct repository *notes = find_by_hashed_name(OBJECT_REPOSITORY, "stack-notes");

	CHECK(first && first->plan && notes && notes->snapshots.count);
	CHECK_STR(first->plan->settings.destination, "s3:http://192.0.2.1:9000/bucket");
	CHECK_STR(first->plan->settings.schedule, "@yearly");
	CHECK(slice_has_prefix(slice_of(first->plan->key), "SWMKEY-1-"));
	CHECK_INT(first->snapshots.count, 1);
	CHECK(strings_have(&LIST_AT(&notes->snapshots, struct offsite_snapshot, 0)->names,
			   "/root/notes/data"));
}

/* Adds the names of the order's services and networks, and its secret's data. */
static void collect_assigned(const struct session_order *order, struct strings *all)
{
	const struct session_assign *assign = order->assign;

	if (order->payload)
		*all = strings_with(&arena, all, order->payload->data);
	for (uint32_t i = 0; assign && i < assign->tasks.count; i++)
		*all = strings_with(&arena, all,
				    LIST_AT(&assign->tasks, struct task, i)->service_name);
	for (uint32_t i = 0; assign && i < assign->networks.count; i++)
		*all = strings_with(&arena, all,
				    LIST_AT(&assign->networks, struct network, i)->spec.name);
}

static void check_assignments(const char *folder)
{
	static struct place node;
	struct strings assigned = { 0 };
	struct session_order order;
	struct json_writer w;

	buf_reset(&text);
	buf_reset(&again);
	place_copy(&node, folder);
	CHECK_INT(datadir_open(&node.dir, node.path, NULL), 0);
	CHECK_INT(assignment_file_read(&node.dir.folder, &node.dir.key, &text, NULL), 0);
	datadir_close(&node.dir);
	place_end(&node);
	for (struct slice rest = buf_slice(&text); rest.len;) {
		const struct slice line = slice_cut(&rest, '\n');

		CHECK_INT(
			model_parse(&arena, &session_order_table, MODEL_STORE, line, &order, NULL),
			0);
		collect_assigned(&order, &assigned);
		json_begin(&w, &again);
		model_encode(&w, &session_order_table, MODEL_BRIEF, &order);
		buf_add_char(&again, '\n');
	}
	golden_compare_assignments(&arena, buf_slice(&text), buf_slice(&again));
	CHECK(strings_have(&assigned, "web"));
	CHECK(strings_have(&assigned, "shop"));
	/* the base64 of "not a real password" */
	CHECK(strings_have(&assigned, "bm90IGEgcmVhbCBwYXNzd29yZA=="));
}

TEST(a_released_workers_assignments_have_its_task_network_and_secret)
{
	begin_values_test();
	check_assignments("04788534/worker");
	check_assignments("5f01a2f4/worker");
	check_assignments("6b0127b3/worker");
	check_assignments("25d82f3d/worker");
	check_assignments("d94d3e7d/worker");
}

/* Returns the level in the leader's order for h2 to fetch a volume's copy, or 0 if h2 has no such
 * order. */
static uint64_t level_of_copy(uint32_t worker_level)
{
	struct transfer_plan plan;
	uint64_t level = 0;

	((struct cluster *)(uintptr_t)state_cluster(&state))->level = LEVEL_OWN;
	((struct node *)(uintptr_t)state_node_named(&state, "h1"))->description.level = LEVEL_OWN;
	((struct node *)(uintptr_t)state_node_named(&state, "h2"))->description.level =
		worker_level;
	transfer_plan_init(&plan);
	plan.state = &state;
	plan.era = ((const struct volume *)find_by_hashed_name(OBJECT_VOLUME, "data.1"))->era;
	orders_of_volumes(&plan, &state);
	const struct list *orders =
		map_get(&plan.nodes, slice_of(state_node_named(&state, "h2")->meta.id));

	for (uint32_t i = 0; orders && i < orders->count; i++) {
		if (LIST_AT(orders, struct transfer_message, i)->action == TRANSFER_FETCH)
			level = LIST_AT(orders, struct transfer_message, i)->level;
	}
	transfer_plan_done(&plan);
	return level;
}

TEST(a_copy_is_ordered_at_its_workers_level_and_not_for_an_older_one)
{
	begin_values_test();
	CHECK(!unit_failed());
	CHECK_INT(level_of_copy(LEVEL_OLDEST), LEVEL_OLDEST);
	CHECK_INT(level_of_copy(LEVEL_OLDEST - 1), 0);
}
