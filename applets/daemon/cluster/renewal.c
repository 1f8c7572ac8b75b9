/* Renews the node's certificate before it expires, or when its role or issuer must change. See
 * private.h and agent_client.h. Every manager accepts the request. A manager asks the
 * others first and itself last, because a removed manager has no leader to ask. But asking itself
 * needs no valid certificate, so a single manager can always continue, even after a long
 * absence. */
#include <stdio.h>
#include "applets/manager/authority/authority.h"
#include "applets/daemon/private.h"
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

static void look_after(struct daemon *d, int64_t s)
{
	s = s < 0 ? 0 : s > LOOK_S ? LOOK_S : s;
	loop_timer_set(&d->loop, &d->renewal.timer, loop_now_ms(&d->loop) + (uint64_t)s * 1000);
}

static int64_t seconds_left(const struct daemon *d)
{
	return authority_renew_at(&d->trust->cert) - clock_wall_ns() / SECOND_NS;
}

static void on_renewal_answer(void *context, int status, struct slice body);

/* Asks the other managers, and this node's own one if none of them helps. */
static void ask_renewal(struct daemon *d)
{
	struct renewal *r = &d->renewal;
	struct errmsg msg = { { 0 } };

	buf_init(&r->key, X509_PEM_MAX);
	buf_init(&r->request, GREETING_MAX);
	identity_request(&r->key, NULL, &r->request);
	r->enrol = (struct enrol){ .context = d,
				   .loop = &d->loop,
				   .channels = &d->channels,
				   .manager_unit = authority_manager_unit,
				   .done = on_renewal_answer,
				   .request = buf_slice(&r->request) };
	r->asking = 1;
	r->own = 0;
	/* The required role may change while we wait for the answer. */
	r->asked_now = r->now;
	r->now = 0;
	if (enrol_start(&r->enrol, &d->config->node.contacts, &msg) < 0)
		on_renewal_answer(d, ERR_UNAVAILABLE, slice_of(msg.text));
}

static void forget_request(struct daemon *d)
{
	d->renewal.asking = 0;
	buf_wipe(&d->renewal.key);
	buf_wipe(&d->renewal.request);
}

static void on_renewal_timer(struct loop_timer *t)
{
	struct daemon *d = t->context;
	int64_t left = seconds_left(d);

	if (d->renewal.asking)
		return;
	if (left > 0 && !d->renewal.now)
		look_after(d, left);
	else
		ask_renewal(d);
	if (!d->renewal.asking && (left <= 0 || d->renewal.now))
		look_after(d, AGAIN_S);
}

void renewal_now(struct daemon *d)
{
	d->renewal.now = 1;
	if (!d->renewal.asking)
		look_after(d, 0);
}

void renewal_start(struct daemon *d)
{
	d->renewal.timer.call = on_renewal_timer;
	d->renewal.timer.context = d;
	look_after(d, seconds_left(d));
}

/* Uses the new certificate. */
static int take_renewed(struct daemon *d, struct slice body, struct errmsg *msg)
{
	struct identity *next = mem_new(sizeof(*next));
	const struct json *root;
	struct arena arena;
	int err;

	arena_init(&arena);
	err = json_parse(&arena, body, &root, msg);
	if (err == 0)
		err = identity_take(next, json_string(json_get(root, "Certificate")),
				    buf_slice(&d->renewal.key),
				    json_string(json_get(root, "Trust")), (struct slice){ NULL, 0 },
				    msg);
	if (err == 0 && next->cert.not_after_s < clock_wall_ns() / SECOND_NS &&
	    next->cert.not_after_s < d->trust->cert.not_after_s)
		err = errmsg_set(msg, ERR_INVALID, "the manager's clock is behind");
	if (err == 0)
		err = links_trust(d, next, msg);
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
static void check_role(struct daemon *d)
{
	int is_manager = strcmp(d->trust->cert.subject.unit, authority_manager_unit) == 0;

	if (is_manager == d->is_manager)
		return;
	log_printf(LOG_INFO, "this node is now a %s", is_manager ? "manager" : "worker");
	/* The command that started this node waits for this process. */
	daemon_tell(d, "ready\n");
	waiting_answer(d, 200, NULL);
	daemon_restart(d);
}

/* Reports an expired certificate: all managers refuse this node. */
static void check_life(struct daemon *d)
{
	if (clock_wall_ns() / SECOND_NS <= d->trust->cert.not_after_s || d->config->node.error)
		return;
	d->config->node.error = "this node's certificate has expired, or its clock is wrong. If "
		"the clock is right, run 'swarmbox leave --force' and join again";
	log_printf(LOG_ERROR, "%s", d->config->node.error);
	daemon_tell(d, d->config->node.error);
}

static void take_answer(struct daemon *d, struct slice body)
{
	struct errmsg msg = { { 0 } };
	int err = take_renewed(d, body, &msg);

	if (err < 0) {
		log_printf(LOG_ERROR, "this node's certificate cannot be renewed: %s", msg.text);
		d->renewal.now |= d->renewal.asked_now;
	} else {
		log_printf(LOG_INFO, "this node has a new certificate");
		d->config->node.error = NULL;
	}
}

void renewal_answer(struct daemon *d, int status, struct slice body)
{
	struct renewal *r = &d->renewal;

	r->id = 0;
	if (!r->asking)
		return;
	if ((status < 0 || status >= 500) && d->is_manager && !r->own) {
		r->own = 1;
		links_ask(d, buf_slice(&r->request));
		return;
	}
	if (status == 200) {
		take_answer(d, body);
	} else if (status == 403) {
		daemon_removed(d);
	} else {
		r->now |= r->asked_now;
		log_refusal(status, body);
		check_life(d);
	}
	forget_request(d);
	if (status == 403)
		return;		/* permanently refused */
	look_after(d, !r->now && seconds_left(d) > AGAIN_S ? seconds_left(d) : AGAIN_S);
	if (status == 200)
		check_role(d);
}

static void on_renewal_answer(void *context, int status, struct slice body)
{
	renewal_answer(context, status, body);
}

/* ---- a manager that leads alone -------------------------------------------------------- */

static void on_removed_answer(void *context, int status, struct slice body)
{
	struct daemon *d = context;
	struct event ev = { .kind = EVENT_REMOVED, .removed = { d->question.number } };

	(void)body;
	d->question.channels = NULL;
	if (status == 403)
		daemon_deliver(d, MANAGER, &ev);
}

/* A manager refuses a removed node before it looks for a key in the request. */
void renewal_ask_removed(struct daemon *d, struct slice address)
{
	char text[ADDRESS_TEXT_MAX];
	const char *item = text;

	if (d->question.channels)
		return;		/* the last one is not answered yet */
	snprintf(text, sizeof(text), "%.*s", SLICE_ARGS(address));
	d->question = (struct enrol){ .context = d, .loop = &d->loop, .channels = &d->channels,
				      .manager_unit = authority_manager_unit,
				      .done = on_removed_answer, .request = SLICE("{}") };
	if (enrol_start(&d->question, &(struct strings){ &item, 1 }, NULL) < 0)
		d->question.channels = NULL;
}

void renewal_done(struct daemon *d)
{
	if (d->question.channels)
		enrol_done(&d->question);
	if (d->renewal.asking)
		enrol_done(&d->renewal.enrol);
	forget_request(d);
	loop_timer_clear(&d->loop, &d->renewal.timer);
}
