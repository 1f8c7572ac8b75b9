/* Implements local_node.h. The API is the manager's, without a state (api_context). */
#include "applets/daemon/managing/local_node.h"
#include "applets/manager/api/private.h"
#include "applets/manager/leaving.h"
#include "applets/manager/router/router.h"
#include "base/mem.h"

struct local_node {
	struct api api;
	const struct worker *worker;
	uint64_t session;		/* of this node's agent; 0 = none */
	struct leaving leaving;
};

struct local_node *local_node_new(const struct manager_config *config)
{
	struct local_node *n = mem_new(sizeof(*n));

	api_init(&n->api, config);
	return n;
}

void local_node_watch(struct local_node *n, const struct worker *w)
{
	n->worker = w;
}

void local_node_free(struct local_node *n)
{
	if (n)
		api_done(&n->api);
	mem_free(n);
}

static void order_leave(const struct local_node *n, struct effects *fx)
{
	if (n->session && n->leaving.deadline_ms)
		leaving_order(n->session, fx);
}

static void answer_alone(struct local_node *n, const struct event *ev, struct effects *fx)
{
	struct api_context turn = { .arena = &fx->arena, .fx = fx, .now_ms = ev->now_ms,
				    .wall_ns = ev->wall_ns, .clock_ns = ev->wall_ns };
	struct slice query = ev->request.target, path = slice_cut(&query, '?');

	(void)http_path_version(&path);	/* only removes it */
	if (n->worker && slice_is(ev->request.method, "GET") && slice_is(path, "/swarm/health") &&
	    !http_query_bool(query, "routes"))
		local_health_answer(&(struct call){ .api = &n->api, .turn = &turn,
			.request = &ev->request, .from = address_here(ev->request.id) }, n->worker);
	else if (api_request(&n->api, &turn, &ev->request) == API_LEAVE &&
		 leaving_begin(&n->leaving, ev, LEAVE_MS, fx))
		order_leave(n, fx);
}

static void take_own_report(struct local_node *n, const struct event *ev, struct effects *fx)
{
	struct session_report report;

	if (ev->session_message.id != n->session ||
	    model_parse(&fx->arena, &session_report_table, MODEL_STORE, ev->session_message.body,
			&report, NULL) < 0)
		return;
	api_self(&n->api, &report);
	(void)leaving_report(&n->leaving, &report, fx);	/* local_node_step reads `ended` */
}

void local_node_step(struct local_node *n, const struct event *ev, struct effects *fx)
{
	if (n->leaving.ended)
		return;
	switch ((int)ev->kind) {
	case EVENT_REQUEST: answer_alone(n, ev, fx); break;
	case EVENT_SESSION_UP:
		n->session = ev->session_up.id;
		order_leave(n, fx);
		break;
	case EVENT_SESSION_DOWN:
		if (ev->session_down.id == n->session)
			n->session = 0;
		break;
	case EVENT_SESSION_MESSAGE: take_own_report(n, ev, fx); break;
	case EVENT_STOP: effects_add(fx, EFFECT_EXIT); break;
	}
	leaving_run(&n->leaving, ev->now_ms, fx);
	effects_add(fx, EFFECT_TIMER)->timer.deadline_ms = n->leaving.deadline_ms;
}
