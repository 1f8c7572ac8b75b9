/* How the version counters (marks) of a volume's data are ordered. */
#include "applets/lib/model/lineage.h"
#include "unit.h"

#define MARK(generation, step, id) ((struct volume_mark){ "v", generation, step, id, 0 })

TEST(a_mark_descends_from_earlier_generations_and_steps)
{
	CHECK(lineage_descends(MARK(5, 3, 0), MARK(5, 3, 0)));
	CHECK(lineage_descends(MARK(6, 0, 0), MARK(5, 3, 0)));
	CHECK(!lineage_descends(MARK(5, 2, 0), MARK(5, 3, 0)));
	CHECK(!lineage_descends(MARK(4, 9, 0), MARK(5, 3, 0)));
}

TEST(another_folder_does_not_descend_whatever_its_mark)
{
	CHECK(!lineage_descends(MARK(6, 9, 71), MARK(5, 3, 70)));
	CHECK(!lineage_descends(MARK(5, 3, LINEAGE_NO_FOLDER), MARK(5, 3, 70)));
	CHECK(!lineage_descends(MARK(0, 0, 0), MARK(0, 0, 70)));
}

TEST(a_folder_may_be_new_to_the_swarm_or_gain_its_first_mark)
{
	CHECK(lineage_descends(MARK(5, 0, 70), MARK(5, 0, 0)));
	CHECK(lineage_descends(MARK(5, 1, 70), MARK(5, 1, LINEAGE_NO_FOLDER)));
	CHECK(lineage_descends(MARK(5, 1, 0), MARK(0, 0, 70)));
}
