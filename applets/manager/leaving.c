/* Implements leaving.h. */
#include "applets/manager/leaving.h"
#include "applets/manager/api/api.h"
#include "codec/json.h"
#include "applets/lib/model/session.h"

int leaving_begin(struct leaving *l, const struct event *ev, uint64_t limit_ms, struct effects *fx)
{
	if (l->deadline_ms) {
		api_error(fx, address_here(ev->request.id), 503,
			  "this node is already leaving the swarm");
		return 0;
	}
	l->request = ev->request.id;
	l->deadline_ms = ev->now_ms + limit_ms;
	return 1;
}

void leaving_order(uint64_t session, struct effects *fx)
{
	const struct session_order order = { .leave = 1 };
	struct json_writer w;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &session_order_table, MODEL_STORE, &order);
	effects_send(fx, address_here(session), buf_slice(&text));
	buf_done(&text);
}

#define LEFTOVERS "the engine did not answer: containers of the swarm may be left on this node"

static void end_leaving(struct leaving *l, int is_clean, struct effects *fx)
{
	struct effect_reply reply = { .to = address_here(l->request), .status = 200 };

	if (l->ended)
		return;
	l->ended = 1;
	if (!is_clean) {
		effects_log(fx, LOG_WARNING, LEFTOVERS);
		reply.type = SLICE("application/json");
		reply.body = SLICE("{\"Warnings\":[\"" LEFTOVERS "\"]}\n");
	}
	effects_add(fx, EFFECT_WIPE);
	effects_add(fx, EFFECT_REPLY)->reply = reply;
	effects_add(fx, EFFECT_EXIT);
}

int leaving_report(struct leaving *l, const struct session_report *report, struct effects *fx)
{
	if (!l->deadline_ms || !report->left)
		return 0;
	end_leaving(l, !report->gave_up, fx);
	return 1;
}

void leaving_run(struct leaving *l, uint64_t now_ms, struct effects *fx)
{
	if (l->deadline_ms && now_ms >= l->deadline_ms)
		end_leaving(l, 0, fx);
}
