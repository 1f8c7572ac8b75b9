/* Implements older_orders.h. */
#include "older_orders.h"
#include "applets/lib/model/session.h"

enum { WANTS_MOUNTS_LEVEL = 5 }; /* the first level whose leaders ask nodes for their mounts */

void older_orders_step(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);
	uint64_t level = 0;

	if (slice_to_u64(slice_of(args[1]), LEVEL_OWN, &level) < 0)
		errmsg_set(&s->error, 0, "no such level");
	else if (host)
		host->orders_level = level < LEVEL_OLDEST ? (uint32_t)level : 0;
}

struct slice older_orders_rewrite(const struct host *host, struct arena *a, struct slice order)
{
	struct session_order parsed;
	struct json_writer w;
	struct buf text;

	if (!host->orders_level ||
	    model_parse(a, &session_order_table, MODEL_STORE, order, &parsed, NULL) < 0)
		return order;
	if (parsed.node)
		parsed.node->wants_mounts = host->orders_level >= WANTS_MOUNTS_LEVEL;
	for (uint32_t i = 0; parsed.assign && i < parsed.assign->transfers.count; i++)
		LIST_AT(&parsed.assign->transfers, struct transfer_message, i)->level =
			host->orders_level;
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &session_order_table, MODEL_STORE, &parsed);
	order = arena_copy(a, buf_slice(&text));
	buf_done(&text);
	return order;
}
