/* What the leader says to a node below LEVEL_OLDEST, and how often. */
#include <string.h>
#include "applets/manager/older_nodes.h"
#include "tests/unit/manager/migrate/migrated.h"
#include "unit.h"

static uint32_t count_effects(const struct effects *fx, enum effect_kind kind)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < fx->count; i++)
		n += fx->items[i].kind == kind;
	return n;
}

TEST(an_older_node_is_logged_once_and_reads_its_refusal_once_in_each_session)
{
	struct node_description description = { .level = 5 };
	const struct session_report report = { .description = &description };
	struct older_nodes older = { 0 };
	struct session_order order;
	struct errmsg msg = { "" };
	struct effects fx;
	struct state s;

	migrated_load(&s, "6b0127b3/manager.state");
	const char *node_id = state_first(&s, OBJECT_NODE)->key.data;

	effects_init(&fx);
	for (uint64_t session = 1; session <= 2; session++) {
		older_nodes_hold(&older, node_id, address_here(session));
		for (int i = 0; i < 3; i++)
			CHECK(!older_nodes_refuse(&older, &s, node_id, &report, &fx));
	}
	CHECK_INT(count_effects(&fx, EFFECT_LOG), 1);
	CHECK_INT(count_effects(&fx, EFFECT_SESSION_SEND), 2);
	/* A worker logs this error, and acts on no part of the order. */
	CHECK_INT(model_parse(&fx.arena, &session_order_table, MODEL_STORE,
			      fx.items[fx.count - 1].session_send.body, &order, &msg),
		  ERR_INVALID);
	CHECK(strstr(msg.text, "too old: install the managers' version here"));
	effects_done(&fx);
	older_nodes_done(&older);
	state_done(&s);
}
