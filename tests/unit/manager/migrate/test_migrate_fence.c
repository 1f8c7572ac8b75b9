/* The leader turns off fencing on an older node, also if the session that carries this order is
 * lost. */
#include <string.h>
#include "applets/manager/older_nodes.h"
#include "migrated.h"
#include "applets/lib/model/settings.h"
#include "unit.h"

static struct state state;
static struct older_nodes older;
static bool must_restart;

static void put_fenced_task(void)
{
	struct label labels[] = { { COPY_LABEL, "5s" }, { COPY_FENCE_LABEL, "true" } };
	const struct service db = { .meta.id = "db",
				    .spec = { .name = "db", .labels = { labels, 2 } } };

	migrated_put(&state, OBJECT_NODE,
		     &(struct node){ .meta.id = "node", .status.state = NODE_DISCONNECTED });
	migrated_put(&state, OBJECT_SERVICE, &db);
	migrated_put(&state, OBJECT_TASK,
		     &(struct task){ .meta.id = "task", .service_id = "db", .node_id = "node" });
}

/* Returns true if the report is answered with an assignment. */
static bool gets_assignment(const struct session_report *report)
{
	bool is_sent = false;
	struct effects fx;

	effects_init(&fx);
	must_restart = older_nodes_refuse(&older, &state, "node", report, &fx);
	for (const struct effect *x = fx.items; x < fx.items + fx.count; x++)
		is_sent |= x->kind == EFFECT_SESSION_SEND &&
			   slice_has_prefix(x->session_send.body, "{\"Assign\"");
	effects_done(&fx);
	return is_sent;
}

TEST(the_order_that_lifts_a_fence_is_repeated_until_the_node_has_answered)
{
	struct session_status running = { .task_id = "task", .status.state = TASK_RUNNING };
	struct node_description description = { .level = 4 };
	const struct session_report whole = { .description = &description,
					      .statuses = { &running, 1 } };

	state_init(&state);
	put_fenced_task();
	older_nodes_hold(&older, "node", address_here(1));
	CHECK(gets_assignment(&whole) && !must_restart);

	/* That session ends. In the next session, the task is in the second part of a report. */
	older_nodes_hold(&older, "node", address_here(2));
	CHECK(!gets_assignment(&(struct session_report){ .description = &description }));
	CHECK(gets_assignment(&(struct session_report){ .statuses = { &running, 1 } }));
	CHECK(!gets_assignment(&(struct session_report){ .resync = 1 }) && must_restart);

	older_nodes_hold(&older, "node", address_here(3));
	CHECK(!gets_assignment(&whole) && !must_restart);
	older_nodes_done(&older);
	state_done(&state);
}
