/* GET /swarm/traffic: sums the nodes' figures of each route. See private.h.
 *
 * Easy to get wrong: a node's report is not trusted. Its numbers may wrap around in a sum, which
 * spoils only the figures. A login sees a route only if the state shows that the login may access
 * the route's service. */
#include <stdio.h>
#include "applets/lib/routes/latency.h"
#include "applets/lib/routes/request_log.h"
#include "applets/lib/routes/route.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/web/private.h"
#include "base/mem.h"

enum {
	ASK_PAUSE_MS = 2000, /* between two questions to a node, however many pages ask */
	FIGURES_OLD_MS = 15000,
	ANSWER_MS = 5000, /* a node that takes longer counts as missing */
};

struct route_traffic {
	char key[ID_LEN + 1 + ROUTE_NAME_MAX + 1]; /* "SERVICE-ID ROUTE" */
	uint64_t requests, errors;
	struct latency latency;
};

struct node_figures {
	uint64_t asked_ms; /* when the node was last asked */
	uint64_t awaited_ms; /* when the first unanswered question was sent, or 0 */
	uint64_t at_ms; /* when the last report came, or 0 */
	bool is_partial;
	uint32_t count;
	struct route_traffic routes[];
};

void monitor_figures(struct monitor *m, const char *node_id, const struct session_figures *report,
		     uint64_t now_ms)
{
	struct node_figures *old = map_get(&m->figures, slice_of(node_id));

	if (!old || report->items.count > SESSION_FIGURES_MAX)
		return;
	struct node_figures *n = mem_new(sizeof(*n) + report->items.count * sizeof(*n->routes));

	n->asked_ms = old->asked_ms;
	n->at_ms = now_ms;
	n->is_partial = report->is_partial;
	for (uint32_t i = 0; i < report->items.count; i++) {
		const struct session_figure *in = LIST_AT(&report->items, struct session_figure, i);
		struct route_traffic *r = &n->routes[n->count];

		if (slice_of(in->service_id).len != ID_LEN || !in->route)
			continue;
		*r = (struct route_traffic){ "", in->requests, in->errors,
					     latency_parse(slice_of(in->latency)) };
		(void)snprintf(r->key, sizeof(r->key), "%s %s", in->service_id, in->route);
		n->count++;
	}
	mem_free(map_set(&m->figures, slice_of(node_id), n));
}

/* Asks the node for its routes' traffic figures, unless it was asked recently. Returns what it has
 * reported so far; nullptr if it cannot report. */
static const struct node_figures *ask_for_figures(struct call *c, const struct node *node)
{
	const struct api_context *context = c->turn;
	const struct address session = assignments_session(context->dispatch, node->meta.id);
	struct map *all = &c->api->monitor->figures;
	struct node_figures *n = map_get(all, slice_of(node->meta.id));

	if (!session.id || node_level(node) < REQUEST_LOG_LEVEL)
		return nullptr;
	if (!n) {
		n = mem_new(sizeof(*n));
		map_set(all, slice_of(node->meta.id), n);
	}
	if ((n->asked_ms && context->now_ms - n->asked_ms < ASK_PAUSE_MS) ||
	    effects_room(context->fx) < EFFECTS_MAX / 4)
		return n;
	n->asked_ms = context->now_ms;
	n->awaited_ms = n->awaited_ms ? n->awaited_ms : context->now_ms;
	order_node(context->fx, session, &(struct session_order){ .measure_routes = 1 });
	return n;
}

static void add_node_figures(struct arena *a, const struct node_figures *n, struct map *sums)
{
	for (const struct route_traffic *r = n->routes; r < n->routes + n->count; r++) {
		struct route_traffic *sum = map_get(sums, slice_of(r->key));

		if (!sum) {
			sum = arena_new(a, sizeof(*sum));
			map_set(sums, slice_of(r->key), sum);
		}
		sum->requests += r->requests;
		sum->errors += r->errors;
		latency_add(&sum->latency, &r->latency, nullptr);
	}
}

static void write_route_traffic(struct call *c, struct json_writer *w, const struct map_entry *e)
{
	const char *id = arena_str(c->turn->arena, (struct slice){ e->key.data, ID_LEN });
	const struct service *s = state_service(c->turn->state, id);
	const struct route_traffic *sum = e->value;
	const uint64_t responses = latency_count(&sum->latency);
	const uint32_t p95_ms = latency_percentile_ms(&sum->latency, 95);

	if (!s || !scope_allows(&c->author.stacks, scope_stack_of(nullptr, OBJECT_SERVICE, s)))
		return;
	json_open_object(w);
	json_printf(w, "'service':%s,'route':%s,'requests':%ju,'errors':%ju", id,
		    e->key.data + ID_LEN + 1, sum->requests, sum->errors);
	json_write_key(w, "rate"); /* three decimals; the cast to 32 bits prevents an overflow */
	json_write_nano(w, (int64_t)((uint32_t)sum->requests * UINT64_C(1000000) /
				     SESSION_FIGURES_MS * 1000000));
	if (responses) {
		json_put_u64(w, "average_ms", sum->latency.sum_ms / responses);
		json_write_key(w, "p95_ms");
		if (p95_ms)
			json_write_u64(w, p95_ms);
		else
			json_write_null(w);
	}
	json_close_object(w);
}

enum api_outcome route_traffic_read(struct call *c)
{
	const uint64_t now_ms = c->turn->now_ms;
	struct map sums = {};
	bool is_pending = false;
	struct body b;

	body_begin(&b);
	json_open_object(&b.w);
	json_put_array(&b.w, "missing");
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node_figures *n = ask_for_figures(c, state_entry(e));
		const bool is_fresh = n && n->at_ms && now_ms - n->at_ms < FIGURES_OLD_MS;
		const bool is_awaited = n && !is_fresh && now_ms - n->awaited_ms < ANSWER_MS;

		if (is_fresh)
			add_node_figures(c->turn->arena, n, &sums);
		if (is_fresh ? n->is_partial : !is_awaited)
			json_write_str(&b.w, monitor_node_name(state_entry(e)));
		is_pending |= is_awaited;
	}
	json_close_array(&b.w);
	json_put_u64(&b.w, "seconds", SESSION_FIGURES_MS / 1000);
	json_put_bool(&b.w, "pending", is_pending);
	json_put_array(&b.w, "routes");
	for (const struct map_entry *e = map_first(&sums); e; e = map_next(e))
		write_route_traffic(c, &b.w, e);
	json_close_array(&b.w);
	json_close_object(&b.w);
	map_done(&sums);
	return body_send(c, 200, &b);
}
