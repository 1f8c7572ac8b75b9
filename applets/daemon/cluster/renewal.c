/* Renews the node's certificate before it expires, or when its role or issuer must change. See
 * cluster.h and agent_client.h. Every manager accepts the request. A manager asks the
 * others first and itself last, because a removed manager has no leader to ask. But asking itself
 * needs no valid certificate, so a single manager can always continue, even after a long
 * absence. */
#include <stdio.h>
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/network/network.h"
#include "applets/daemon/node/own_node.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/frames.h"
#include "codec/json.h"
#include "io/clock.h"
#include "io/log.h"

enum {
	LOOK_S = 60,		/* limited, because the clock may be set meanwhile */
	AGAIN_S = 5,		/* after a refusal: there may be no leader at the moment */
	ADDRESS_TEXT_MAX = 32,
};

static void look_after(struct node_renewal *r, int64_t s)
{
	s = s < 0 ? 0 : s > LOOK_S ? LOOK_S : s;
	loop_timer_set(r->loop, &r->timer, loop_now_ms(r->loop) + (uint64_t)s * 1000);
}

static int64_t seconds_left(const struct node_renewal *r)
{
	return identity_renew_at(r->node->trust) - clock_wall_ns() / SECOND_NS;
}

static void on_renewal_answer(void *context, int status, struct slice body);

/* Asks the other managers, and this node's own one if none of them helps. */
static void ask_renewal(struct node_renewal *r)
{
	struct errmsg msg = { { 0 } };

	buf_init(&r->key, X509_PEM_MAX);
	buf_init(&r->request, GREETING_MAX);
	identity_request(&r->key, NULL, &r->request);
	r->enrol = (struct enrol){ .context = r,
				   .loop = r->loop,
				   .channels = &r->node->channels,
				   .manager_unit = identity_manager_unit,
				   .done = on_renewal_answer,
				   .request = buf_slice(&r->request) };
	r->asking = 1;
	r->own = 0;
	/* The required role may change while we wait for the answer. */
	r->asked_now = r->now;
	r->now = 0;
	if (enrol_start(&r->enrol, &r->config->node.contacts, &msg) < 0)
		on_renewal_answer(r, ERR_UNAVAILABLE, slice_of(msg.text));
}

static void forget_request(struct node_renewal *r)
{
	r->asking = 0;
	buf_wipe(&r->key);
	buf_wipe(&r->request);
}

static void on_renewal_timer(struct loop_timer *t)
{
	struct node_renewal *r = t->context;
	int64_t left = seconds_left(r);

	if (r->asking || r->config->node.is_clone)
		return;
	if (left > 0 && !r->now)
		look_after(r, left);
	else
		ask_renewal(r);
	if (!r->asking && (left <= 0 || r->now))
		look_after(r, AGAIN_S);
}

void renewal_now(struct node_renewal *r)
{
	r->now = 1;
	if (!r->asking)
		look_after(r, 0);
}

void renewal_start(struct node_renewal *r)
{
	r->timer.call = on_renewal_timer;
	r->timer.context = r;
	look_after(r, seconds_left(r));
}

/* Uses the new certificate. */
static int take_renewed(struct node_renewal *r, struct slice body, struct errmsg *msg)
{
	struct identity *next = mem_new(sizeof(*next));
	const struct json *root;
	struct arena arena;
	int err;

	arena_init(&arena);
	err = json_parse(&arena, body, &root, msg);
	if (err == 0)
		err = identity_take(next, json_string(json_get(root, "Certificate")),
				    buf_slice(&r->key),
				    json_string(json_get(root, "Trust")), (struct slice){ NULL, 0 },
				    msg);
	if (err == 0 && next->cert.not_after_s < clock_wall_ns() / SECOND_NS &&
	    next->cert.not_after_s < r->node->trust->cert.not_after_s)
		err = errmsg_set(msg, ERR_INVALID, "the manager's clock is behind");
	if (err == 0)
		err = links_trust(r->node, next, msg);
	else
		mem_free(next);
	arena_done(&arena);
	return err;
}

static void log_refusal(int status, struct slice body)
{
	const struct json *root = NULL;
	struct arena arena;

	arena_init(&arena);
	if (status > 0) {
		(void)json_parse(&arena, body, &root, NULL);
		body = json_string(json_get(root, "message"));
	}
	log_printf(LOG_WARNING, "this node's certificate is not renewed yet: %.*s",
		   SLICE_ARGS(body));
	arena_done(&arena);
}

/* Restarts the process if the new certificate has another role. */
static void check_role(struct node_renewal *r)
{
	int is_manager = identity_is_manager(r->node->trust);

	if (is_manager == r->node->is_manager)
		return;
	log_printf(LOG_INFO, "this node is now a %s", is_manager ? "manager" : "worker");
	/* The command that started this node waits for this process. */
	daemon_tell(r->process, "ready\n");
	waiting_answer(r->starter, 200, NULL);
	daemon_restart(r->process);
}

/* Reports an expired certificate: all managers refuse this node. */
static void check_life(struct node_renewal *r)
{
	if (clock_wall_ns() / SECOND_NS <= r->node->trust->cert.not_after_s ||
	    r->config->node.error)
		return;
	r->config->node.error = "this node's certificate has expired, or its clock is wrong. If "
		"the clock is right, run 'swarmbox swarm join-token' on a manager, "
		"and run the printed command here. The node keeps its containers "
		"and volumes";
	log_printf(LOG_ERROR, "%s", r->config->node.error);
	daemon_tell(r->process, r->config->node.error);
}

static void take_answer(struct node_renewal *r, struct slice body)
{
	struct errmsg msg = { { 0 } };
	int err = take_renewed(r, body, &msg);

	if (err < 0) {
		log_printf(LOG_ERROR, "this node's certificate cannot be renewed: %s", msg.text);
		r->now |= r->asked_now;
	} else {
		log_printf(LOG_INFO, "this node has a new certificate");
		r->config->node.error = NULL;
		network_follow_tunnel_key(r->network);
	}
}

void renewal_answer(struct node_renewal *r, int status, struct slice body)
{
	r->id = 0;
	if (!r->asking || r->process->restart)	/* a repair's certificate must stay */
		return;
	if ((status < 0 || status >= 500) && r->node->is_manager && !r->own) {
		r->own = 1;
		r->id = api_server_draw(r->server);
		links_ask(r->links, r->id, buf_slice(&r->request));
		return;
	}
	if (status == 200) {
		take_answer(r, body);
	} else if (status == 403) {
		daemon_removed(r->process);
	} else {
		r->now |= r->asked_now;
		log_refusal(status, body);
		check_life(r);
	}
	forget_request(r);
	if (status == 403)
		return;		/* permanently refused */
	look_after(r, !r->now && seconds_left(r) > AGAIN_S ? seconds_left(r) : AGAIN_S);
	if (status == 200)
		check_role(r);
}

static void on_renewal_answer(void *context, int status, struct slice body)
{
	renewal_answer(context, status, body);
}

/* ---- a manager that leads alone -------------------------------------------------------- */

static void on_removed_answer(void *context, int status, struct slice body)
{
	struct node_renewal *r = context;
	struct event ev = { .kind = EVENT_REMOVED, .removed = { r->question.number } };

	(void)body;
	r->question.channels = NULL;
	if (status == 403)
		daemon_deliver(r->queue, MANAGER, &ev);
}

/* A manager refuses a removed node before it looks for a key in the request. */
void renewal_ask_removed(struct node_renewal *r, struct slice address)
{
	char text[ADDRESS_TEXT_MAX];
	const char *item = text;

	if (r->question.channels)
		return;		/* the last one is not answered yet */
	snprintf(text, sizeof(text), "%.*s", SLICE_ARGS(address));
	r->question = (struct enrol){ .context = r, .loop = r->loop, .channels = &r->node->channels,
				      .manager_unit = identity_manager_unit,
				      .done = on_removed_answer, .request = SLICE("{}") };
	if (enrol_start(&r->question, &(struct strings){ &item, 1 }, NULL) < 0)
		r->question.channels = NULL;
}

void renewal_done(struct node_renewal *r)
{
	if (r->question.channels)
		enrol_done(&r->question);
	if (r->asking)
		enrol_done(&r->enrol);
	forget_request(r);
	loop_timer_clear(r->loop, &r->timer);
}
