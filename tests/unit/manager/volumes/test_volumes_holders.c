/* Single steps of volume_set_step, for orders of events that a scenario cannot arrange. */
#include "applets/manager/state/object.h"
#include "applets/manager/volumes/set/volume_set.h"
#include "unit.h"

/* Without the name, the data of a removed node is never recognised when its host joins again. */
TEST(a_holder_gets_the_name_that_its_host_has_told_together_with_its_volumes)
{
	const struct node n = { .meta.id = "node",
				.status.state = NODE_READY,
				.description.hostname = "host1" };
	struct volume_holder holder = { .node_id = "node", .host = "node", .is_seen = 1 };
	struct volume v = { .meta.id = "id", .name = "data", .holders = { &holder, 1 } };
	const struct volume_set set = { .members = (struct volume *[]){ &v }, .count = 1 };
	const struct job_reports none = { .full_until_ns = 0 };
	struct state state;
	struct arena a;

	arena_init(&a);
	state_init(&state);
	CHECK(!state_install(&state, object_copy(&a, OBJECT_NODE, &n)));
	struct pass pass = { &state, .arena = &a };
	const struct set_result r = volume_set_step(
		&set, &(struct set_event){ SET_CHECK, &pass, "data", .era = 1, .reports = &none });

	CHECK_STR(volume_holder(r.member, "node")->host, "host1");
	CHECK(state_take(&state, OBJECT_NODE, "node"));
	state_done(&state);
	arena_done(&a);
}

/* Sets *copy to the volumes' copy as it is recorded after the report of the node that holds it.
 * Only the copy's numbers are valid. */
static void check_with_report(const struct node *home, const struct volume_set *set,
			      const struct job_report *r, struct volume_copy *copy)
{
	struct job_reports reports = { .full_until_ns = 0 };
	struct state state;
	struct arena a;

	arena_init(&a);
	state_init(&state);
	CHECK(!state_install(&state, object_copy(&a, OBJECT_NODE, home)));
	job_reports_add(&reports, "id", "peer", r, 0, 0);
	struct pass pass = { &state, .arena = &a };
	const struct set_event check = { SET_CHECK, &pass, "data", .era = 1, .reports = &reports };

	*copy = *volume_set_step(set, &check).next->copy;
	job_reports_done(&reports);
	CHECK(state_take(&state, OBJECT_NODE, "home"));
	state_done(&state);
	arena_done(&a);
}

/* A copy of generation 5 is reported while an import is unpacked. The volume's content has begun
 * with `lineage`. */
static void report_copy_late(uint64_t lineage, int must_count)
{
	const struct node n = { .meta.id = "home",
				.status.state = NODE_READY,
				.description.level = LEVEL_OWN };
	struct volume_holder holder = { "home", "host1", HOLDER_HOME, .generation = 5,
					.is_seen = 1 };
	struct volume v = { .meta.id = "id",
			    .name = "data",
			    .holders = { &holder, 1 },
			    .generation = 9,
			    .lineage = lineage,
			    .era = 1,
			    .import = "archive",
			    .arrival = &(struct volume_arrival){ .folder = "archive" } };
	const struct volume_set set = { .members = (struct volume *[]){ &v },
					.count = 1,
					.copy = &(struct volume_copy){ .generation = 5,
								       .peer = "peer" },
					.operation.kind = OPERATION_UNPACK };
	const struct job_report first = { .generation = 5, .copied_at = 77 };
	struct volume_copy copy = { 0 };

	check_with_report(&n, &set, &first, &copy);
	CHECK(copy.copied_at == (must_count ? 77 : 0));
}

TEST(a_first_copy_counts_although_an_import_has_overtaken_its_report)
{
	report_copy_late(5, 1);
}

TEST(a_late_copy_of_replaced_content_does_not_count)
{
	report_copy_late(6, 0);
}

TEST(a_last_copy_is_an_ordinary_copy_if_a_task_was_placed_before_its_report)
{
	const struct node n = { .meta.id = "home",
				.status.state = NODE_DOWN,
				.description.level = LEVEL_OWN };
	struct volume_holder holder = { "home", "host1", HOLDER_HOME, .generation = 5,
					.is_seen = 1 };
	struct volume v = { .meta.id = "id",
			    .name = "data",
			    .holders = { &holder, 1 },
			    .generation = 5,
			    .era = 1,
			    .turn = 8 };
	const struct job_report last = { "id.7", .generation = 5, .copied_at = 77, .is_final = 1 };
	const struct volume_set set = { .members = (struct volume *[]){ &v },
					.count = 1,
					.copy = &(struct volume_copy){ .peer = "peer" } };
	struct volume_copy copy = { 0 };

	check_with_report(&n, &set, &last, &copy);
	CHECK(copy.copied_at == 77 && !copy.is_final);
}
