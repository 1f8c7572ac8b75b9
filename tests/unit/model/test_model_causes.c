/* Causes as codes, and as the texts of level 1. */
#include "model/session.h"
#include "unit.h"

TEST(the_texts_of_level_1_give_their_codes)
{
	static const struct task_status cases[] = {
		{ .message = "started" },
		{ .message = "stopping", .causes = CAUSE_STOPPING },
		{ .message = "fetching the image from other nodes", .causes = CAUSE_FETCHING },
		{ .err = "no such image", .causes = CAUSE_OTHER },
		{ .message = "stopping",
		  .err = "port 80/tcp is not served on this node: in use",
		  .causes = CAUSE_STOPPING | CAUSE_PORT_CLOSED },
		{ .err = "its volume cannot be restored: this node has lost its copy",
		  .causes = CAUSE_COPY_LOST },
		{ .err = "x: only the peer has the data: drain this node",
		  .causes = CAUSE_VOLUME_LOST },
		{ .err = "its volume is on a: (max replicas per node limit exceed)",
		  .causes = CAUSE_HOME_AWAITED | CAUSE_MAX_REPLICAS },
		{ .err = "no suitable node (host-mode port already in use on 1 node)",
		  .causes = CAUSE_HOST_PORT },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct task_status old = cases[i];

		old.causes = 0;
		CHECK(causes_of_status(&old) == cases[i].causes);
	}
	CHECK(causes_of_copy(&(struct session_copied){ .err = "from a: " SESSION_COPY_LOST }) ==
	      CAUSE_COPY_LOST);
	CHECK(causes_of_copy(&(struct session_copied){ .err = "" }) == 0);
}

TEST(with_a_code_the_text_decides_nothing)
{
	const struct task_status status = { .err = "port " SESSION_COPY_LOST,
					    .causes = CAUSE_OTHER };

	CHECK(causes_of_status(&status) == CAUSE_OTHER);
}

TEST(a_code_of_a_later_version_is_read_but_not_stored)
{
	struct task_status status;
	struct arena a;

	arena_init(&a);
	CHECK_INT(model_parse(&a, &task_status_table, MODEL_STORE,
			      SLICE("{\"SwarmboxCauses\":1099511627776}"), &status, NULL),
		  0);
	CHECK(causes_to_store(status.causes, CAUSES_LEVEL) == CAUSE_OTHER);
	CHECK(causes_to_store(status.causes | CAUSE_STOPPING, CAUSES_LEVEL) == CAUSE_STOPPING);
	CHECK(causes_to_store(CAUSE_STOPPING, CAUSES_LEVEL - 1) == 0);
	arena_done(&a);
}
