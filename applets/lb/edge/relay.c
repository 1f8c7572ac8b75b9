/* Implements relay.h. Each relay runs as a job (deferred_jobs.c), never within an event. */
#include "applets/lb/edge/relay.h"
#include "applets/lb/tls/site_certificates.h"
#include "applets/lb/middleware/middleware.h"
#include "base/mem.h"

#define CHALLENGES "/.well-known/acme-challenge/"

enum {
	SPARES_MAX = 256, /* freed relays that are kept for reuse */
	SPARE_BYTES = 4096, /* the largest buffers that a spare relay keeps */
};

/* ---- relays ---- */

static void free_relay(struct lb_relay *r)
{
	struct lb_app *app = r->client->app;

	lb_cancel(&r->job);
	loop_timer_clear(&app->loop, &r->timer);
	app->relay_count--;
	if (r->exchange.request.bytes.capacity + r->exchange.body.capacity > SPARE_BYTES)
		exchange_done(&r->exchange);
	if (app->spare_relay_count == SPARES_MAX) {
		exchange_done(&r->exchange);
		mem_free(r);
		return;
	}
	r->next = app->spare_relays;
	app->spare_relays = r;
	app->spare_relay_count++;
}

static void run_relay(void *context)
{
	struct lb_relay *r = context;
	struct lb_app *app = r->client->app;
	uint64_t now_ms = loop_now_ms(&app->loop), at_ms = exchange_run(&r->exchange, now_ms);

	if (!at_ms)
		free_relay(r);
	else if (at_ms <= now_ms)
		lb_defer(app, &r->job);
	else
		lb_wake_by(app, &r->timer, at_ms);
}

static void wake_relay(void *context)
{
	struct lb_relay *r = context;

	lb_defer(r->client->app, &r->job);
}

static void on_relay_timer(struct loop_timer *t)
{
	wake_relay(t->context);
}

struct lb_relay *relay_new(struct lb_client *c, struct origin *from, int fd)
{
	struct lb_app *app = c->app;
	struct lb_relay *r = app->spare_relays;

	if (r) {
		app->spare_relays = r->next;
		app->spare_relay_count--;
	} else {
		r = mem_new(sizeof(*r));
		exchange_init(&r->exchange);
		r->job = (struct lb_job){ .run = run_relay, .context = r };
		r->timer = (struct loop_timer){ .call = on_relay_timer, .context = r };
	}
	app->relay_count++;
	r->client = c;
	r->from = from;
	r->fd = fd;
	return r;
}

void relay_begin(struct lb_relay *r, struct http_stream *stream, const struct http_piece *first,
		 enum lb_reason fault)
{
	struct lb_client *c = r->client;
	struct exchange_caller caller = {
		.host = &c->app->host,
		.context = r,
		.stream = stream,
		.from = r->from,
		.at = c->port->at,
	};

	exchange_begin(&r->exchange, &caller, first, fault, loop_now_ms(&c->app->loop));
	if (r->exchange.pool)
		c->idle_ms = (uint32_t)r->exchange.pool->route->set.idle_timeout.value;
	run_relay(r);
}

void relay_cut(struct lb_relay *r, enum lb_reason reason)
{
	exchange_abort(&r->exchange, reason, loop_now_ms(&r->client->app->loop));
	free_relay(r);
}

/* ---- what exchanges need of the process ---- */

static void answer_with_text(struct lb_exchange *x, int status, struct buf *text)
{
	struct http_message *head = exchange_new_answer(x, status);

	message_add(head, SLICE("Content-Type"), SLICE("text/plain"));
	exchange_answer(x, head, buf_slice(text));
	buf_done(text);
}

static void serve_own_port(struct lb_exchange *x, struct slice path)
{
	struct lb_relay *r = x->caller.context;
	struct lb_app *app = r->client->app;
	struct lb_totals others = app->totals;
	struct buf text;

	others.connections--;
	buf_init(&text, LB_TEXT_MAX);
	if (slice_is(path, "/metrics")) {
		report_metrics(&app->lb.router, &others, &text);
		site_certificates_metrics(&app->certificates, &text);
	} else if (slice_is(path, "/stats")) {
		report_stats(&app->lb.router, &others, &text);
	} else if (slice_is(path, "/sockets") && x->caller.at.kind == LB_CONTROL) {
		lb_hand_over(app, r->fd);
	}
	answer_with_text(x, text.len ? 200 : 404, &text);
}

/* Returns true if the route requires TLS 1.3 and the client uses an older version. This is checked
 * for each request, because the handshake may have named another host, or a host that also has a
 * route for TLS 1.2. */
static bool has_too_old_tls(const struct lb_exchange *x)
{
	const struct lb_client *c = ((const struct lb_relay *)x->caller.context)->client;

	return c->app->has_tls13_routes && x->caller.at.kind == LB_HTTPS && !c->has_tls13 &&
	       x->pool && lb_requires_tls13(x->pool);
}

static void serve_own_request(struct lb_exchange *x)
{
	struct lb_app *app = ((struct lb_relay *)x->caller.context)->client->app;
	struct slice path = rewrite_path(&x->request);
	struct buf text;

	if (x->caller.at.kind >= LB_METRICS) {
		serve_own_port(x, path);
	} else if (has_too_old_tls(x)) {
		exchange_refuse(x, LB_MISDIRECTED);
	} else if (app->thumbprint.len && slice_has_prefix(path, CHALLENGES) &&
		   http_is_token(slice_after(path, CHALLENGES)) &&
		   router_has_acme(&app->lb.router, (struct slice){ x->host, x->host_len })) {
		/* Answer the ACME challenge. Only the owner of the account's key can use this
		 * answer (RFC 8555 8.3), so every node gives it, without knowing which certificate
		 * was ordered. */
		buf_init(&text, LB_TEXT_MAX);
		buf_printf(&text, "%.*s.%s", SLICE_ARGS(slice_after(path, CHALLENGES)),
			   buf_str(&app->thumbprint));
		answer_with_text(x, 200, &text);
	}
}

static void account_exchange(struct lb_exchange *x, struct lb_access *access)
{
	lb_account(((struct lb_relay *)x->caller.context)->client, x->pool, access);
}

void relay_init_host(struct lb_app *app)
{
	app->host = (struct exchange_host){
		.router = &app->lb.router,
		.middlewares = middleware_table,
		.rng = &app->rng,
		.rates = &app->rates,
		.passwords = &app->passwords,
		.header_values = &app->header_values,
		.held = &app->held,
		.wake = wake_relay,
		.connect = upstream_connect,
		.find_login = upstream_find_login,
		.serve_own = serve_own_request,
		.account = account_exchange,
	};
	exchange_host_init(&app->host);
	app->http2.held = &app->held;
	http1_scratch_init(&app->http1);
}
