/* The codes that describe the cause of a task's state. */
#include "applets/lib/model/session.h"
#include "unit.h"

TEST(a_code_of_a_later_version_is_read_but_not_stored)
{
	struct task_status status;
	struct arena a;

	arena_init(&a);
	CHECK_INT(model_parse(&a, &task_status_table, MODEL_STORE,
			      SLICE("{\"SwarmboxCauses\":1099511627776}"), &status, NULL),
		  0);
	CHECK(causes_to_store(status.causes) == CAUSE_OTHER);
	CHECK(causes_to_store(status.causes | CAUSE_STOPPING) == CAUSE_STOPPING);
	CHECK(causes_to_store(CAUSE_START_REFUSED) == CAUSE_START_REFUSED);
	arena_done(&a);
}
