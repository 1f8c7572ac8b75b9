/*
 * HTTP connections of clients. With HTTP/1, one request after the other becomes a relay
 * (relay.h), to which this file is the client's stream. With HTTP/2, each stream does.
 *
 * Every event defers advance_visitor(), which makes all steps that are possible. Only that function
 * frees a connection. The time limit follows from the state (limit_of_visitor), so no step sets a
 * timer. A client that closes after one quick request never enters epoll.
 */
#include <poll.h>
#include "applets/lb/edge/http_wire.h"
#include "applets/lb/edge/relay.h"
#include "base/mem.h"
#include "io/sock.h"

enum {
	STEPS_MAX = 4,		/* of one connection in a run of its job */
	LINGER_MS = 2000,	/* of silence, for reading on after the last response (RFC 9112
				 * 9.6), */
	LINGER_MAX_MS = 30000,	/* and in all: some clients read only after their whole upload */
	PROBE_MS = 250,		/* after this wait for a response: has the client left? */
	LEFT_MS = 1000,		/* a pause in a response, after which a client's FIN means that */
	FEW_STREAMS = 16,	/* in a full lb, a connection with fewer waits for room */
};

enum phase {
	RESTING,	/* between two requests */
	HEAD,		/* the handshake or a head has begun */
	EXCHANGE,
	MULTIPLEXED,	/* HTTP/2 */
	LINGERING,	/* sends the rest and the end; drops what the client still sends */
	CLOSING,	/* sends the rest */
	BROKEN,
};

/* All that an idle client costs. */
struct visitor {
	struct lb_client client;
	struct wire wire;
	struct lb_job job;
	struct loop_timer timer;	/* at the time limit, or earlier */
	struct lb_relay *relay;		/* in the phase EXCHANGE */
	struct http2 *http2;		/* in the phase MULTIPLEXED */
	uint64_t since_ms;		/* the time limit counts from here */
	uint32_t lingered_ms;		/* before since_ms */
	struct origin from;
	uint8_t phase;
	uint8_t has_asked;		/* it has sent a request */
	uint8_t counted_streams;	/* its part of lb_count_streams */
	uint8_t has_streams;		/* HTTP/2 had requests at the last step */
	uint8_t is_resting;		/* counted in app->resting */
};

static uint64_t visitor_now(const struct visitor *v)
{
	return loop_now_ms(&v->client.app->loop);
}

static void enter_phase(struct visitor *v, enum phase phase)
{
	v->phase = (uint8_t)phase;
	v->since_ms = visitor_now(v);
}

static void wake_visitor(struct visitor *v)
{
	lb_defer(v->client.app, &v->job);
}

/* Returns the number of further streams of the client's address, if its port has a client-limit. */
static intptr_t count_visitor_streams(struct visitor *v)
{
	uint32_t owned = http2_owned(v->http2);
	int further = owned ? (int)owned - 1 : 0, change = further - v->counted_streams;

	v->counted_streams = (uint8_t)further;
	return v->client.is_counted ? lb_count_streams(&v->client, change) : 0;
}

/* Ends HTTP/2 with all its requests. */
static void end_multiplexing(struct visitor *v, enum lb_reason reason, enum phase next)
{
	while (http2_owned(v->http2))
		relay_cut(http2_find_owner(v->http2), reason);
	(void)count_visitor_streams(v);
	http2_free(v->http2, ERR_UNAVAILABLE);
	v->http2 = NULL;
	enter_phase(v, next);
}

/* Ends with a reset, so that the client does not take half a response for a whole one. */
static void break_visitor(struct visitor *v, enum lb_reason reason)
{
	if (v->relay)
		relay_cut(v->relay, reason);
	else if (!v->http2 || !http2_owned(v->http2))
		v->client.app->totals.errors[reason]++;
	if (v->http2)
		end_multiplexing(v, reason ? reason : LB_CLIENT_GONE, BROKEN);
	enter_phase(v, BROKEN);
}

/* ---- HTTP/2 ---- */

static void wake_for_frames(void *context)
{
	wake_visitor(context);
}

/* Returns 1 if the connection's first bytes, or its handshake, ask for HTTP/2. */
static int wants_http2(const struct visitor *v, struct slice in)
{
	const struct lb_port *port = v->client.port;

	if (v->wire.tls)
		return in.len && channel_protocol(v->wire.tls) == SITE_HTTP2;
	return port->at.kind == LB_HTTP && port->pool->route->set.http2 != OPTION_NO &&
	       slice_has_prefix(in, HTTP2_PREFACE);
}

static void begin_multiplexing(struct visitor *v)
{
	int64_t limit = v->client.port->pool->route->set.client_limit.value;

	v->http2 = http2_new(&(struct http2_config){ .shared = &v->client.app->http2,
		.wake = wake_for_frames, .context = v, .is_server = 1,
		.streams_max = limit && limit < HTTP2_STREAMS_MAX ? (uint32_t)limit :
			HTTP2_STREAMS_MAX });
	v->phase = MULTIPLEXED;
}

/* A connection can always have one stream. Further ones wait while its address has too many. */
static void accept_visitor_streams(struct visitor *v)
{
	struct lb_app *app = v->client.app;
	int64_t limit = v->client.port->pool->route->set.client_limit.value;

	for (;;) {
		struct http_piece first;
		struct http_stream *s;
		uint32_t owned = http2_owned(v->http2);
		int is_too_large, is_limited = count_visitor_streams(v) + 1 >= limit && limit;
		/* Each stream may need a descriptor. A quarter stays for other clients. */
		int is_full = owned && app->totals.connections + app->relay_count >
			      app->connections_max / 2 * 3;

		if (owned && (is_limited || (is_full && owned < FEW_STREAMS)))
			return;
		s = http2_accept(v->http2, &first, &is_too_large);
		if (!s)
			return;
		v->has_asked = 1;
		v->since_ms = visitor_now(v);
		relay_begin(relay_new(&v->client, &v->from, v->wire.watch.fd), s, &first,
			    is_too_large ? LB_LARGE_HEAD : is_full ? LB_NO_ROOM : LB_FINE);
	}
}

/* Sends what is left, which ends with a GOAWAY. */
static void leave_multiplexing(struct visitor *v, enum lb_reason reason, enum phase next)
{
	int has_data;

	(void)http_wire_flush(v->client.app, &v->wire, v->http2, &has_data);
	end_multiplexing(v, reason, next);
	wire_send(v->client.app, &v->wire, SLICE(""), 1);
}

static int step_multiplexed(struct visitor *v)
{
	struct lb_app *app = v->client.app;
	int got = v->wire.out_len ? 0 : http_wire_feed(app, &v->wire, v->http2);
	int has_data = 0, has_more;

	app->totals.errors[LB_FLOOD] += got == ERR_LIMIT;
	app->totals.errors[LB_BAD_REQUEST] += got == ERR_INVALID;
	app->totals.errors[LB_BAD_TLS] += got == ERR_CORRUPT;
	if (got < 0) {
		leave_multiplexing(v, LB_CLIENT_GONE, got == ERR_INVALID ? LINGERING : CLOSING);
		return 1;
	}
	if (!v->client.port->listener)
		http2_drain(v->http2);
	has_more = http_wire_flush(app, &v->wire, v->http2, &has_data);
	accept_visitor_streams(v);	/* unless the flush has reset them */
	if (has_data || (v->has_streams && !v->wire.out_len))
		v->since_ms = visitor_now(v);
	v->has_streams = http2_owned(v->http2) > 0;
	if (!http2_is_over(v->http2))
		return got || has_more;
	leave_multiplexing(v, LB_CLIENT_GONE, LINGERING);
	return 1;
}

/* ---- the stream of a request by HTTP/1 ---- */

static int read_from_visitor(struct http_stream *stream, struct http_piece *piece)
{
	struct visitor_stream *s = (struct visitor_stream *)stream;
	struct visitor *v = s->visitor;
	int got;

	if (s->reader.is_done && s->is_tunnel)
		http1_read_tunnel(&s->reader);
	got = http_wire_read_more(v->client.app, &v->wire, &s->reader, piece);
	if (got > 0)
		v->since_ms = visitor_now(v);
	if (v->wire.out_len)
		wake_visitor(v);
	return got;
}

/* Finds out whether the client has closed its side, also if its socket is not in epoll. */
static int has_visitor_hung_up(struct visitor *v)
{
	struct pollfd p = { .fd = v->wire.watch.fd, .events = POLLRDHUP };

	if (!v->wire.watch.events && !v->wire.hangup && poll(&p, 1, 0) == 1)
		v->wire.hangup = v->wire.readable = 1;
	return v->wire.hangup;
}

static void write_visitor_head(struct visitor_stream *s, const struct http_message *head,
			       struct buf *out)
{
	int has_no_length = head->has_body && !head->has_length;

	if (head->status < 200 && head->status != 101) {
		if (s->version > 10)	/* RFC 9110 15.2 */
			http1_write_response(head, 0, NULL, out);
		return;
	}
	s->has_head = 1;
	s->is_tunnel = head->status == 101;
	s->is_chunked = has_no_length && s->version > 10 && !head->ends_connection;
	s->closes = s->is_last || !s->reader.is_done || !s->visitor->client.port->listener ||
		    head->ends_connection || (has_no_length && !s->is_chunked);
	http1_write_response(head, s->is_chunked, s->closes ? "close" :
			     s->version > 10 ? NULL : "keep-alive", out);
}

static void write_to_visitor(struct http_stream *stream, const struct http_piece *piece)
{
	struct visitor_stream *s = (struct visitor_stream *)stream;
	struct visitor *v = s->visitor;
	struct buf *out = &v->client.app->out;
	struct slice bytes;

	buf_reset(out);
	if (piece->head)
		write_visitor_head(s, piece->head, out);
	bytes = http1_write_body(piece, s->is_chunked, out);
	if (bytes.len) {
		bytes = slice_skip(bytes, s->sent_ahead);
		s->sent_ahead = 0;
		s->is_probed = !piece->is_last && has_visitor_hung_up(v);
	}
	s->is_answered = (uint8_t)piece->is_last;
	wire_send(v->client.app, &v->wire, bytes, piece->is_last && s->closes);
	v->since_ms = visitor_now(v);
	if (v->wire.out_len || s->is_tunnel || (!piece->is_last && !v->wire.watch.events))
		wake_visitor(v);
	if (v->wire.broken)
		stream->wake(stream->owner);
}

static unsigned state_of_visitor(struct http_stream *stream)
{
	const struct wire *w = &((struct visitor_stream *)stream)->visitor->wire;

	return (w->out_len ? STREAM_BLOCKED : 0u) | (w->broken ? STREAM_BROKEN : 0u);
}

static int has_visitor_left(struct http_stream *stream)
{
	return has_visitor_hung_up(((struct visitor_stream *)stream)->visitor);
}

static void end_visitor_stream(struct http_stream *stream, enum stream_end how)
{
	struct visitor_stream *s = (struct visitor_stream *)stream;
	struct visitor *v = s->visitor;

	enter_phase(v, how == STREAM_ABORT ? BROKEN : !s->closes ? RESTING :
		    s->is_last && s->reader.is_done && !v->wire.in_len ? CLOSING : LINGERING);
	http1_done(&s->reader);
	v->relay = NULL;
	wake_visitor(v);
}

/* reader: after the head, or zeroed. */
static struct visitor_stream *open_visitor_stream(struct visitor *v,
						  const struct http1_reader *reader)
{
	static const struct http_stream_kind kind = { read_from_visitor, write_to_visitor,
		state_of_visitor, end_visitor_stream, has_visitor_left };

	enter_phase(v, EXCHANGE);
	v->has_asked = 1;
	v->relay = relay_new(&v->client, &v->from, v->wire.watch.fd);
	v->relay->plain = (struct visitor_stream){ .stream.kind = &kind, .reader = *reader,
		.visitor = v, .is_last = !reader->keeps_alive };
	return &v->relay->plain;
}

static void refuse_visitor(struct visitor *v, enum lb_reason reason)
{
	struct visitor_stream *s = open_visitor_stream(v, &(struct http1_reader){ 0 });

	relay_begin(v->relay, &s->stream, &(struct http_piece){ 0 }, reason);
}

static int read_visitor_head(struct visitor *v)
{
	struct lb_app *app = v->client.app;
	struct http_piece first = { .head = &app->http1.head };
	struct http1_reader reader = { 0 };
	struct visitor_stream *s;
	struct slice in;
	int n = v->wire.out_len ? 0 : wire_read(app, &v->wire, &in);

	app->totals.errors[LB_BAD_TLS] += n == ERR_CORRUPT;
	if (n < 0)
		enter_phase(v, CLOSING);
	if (n <= 0)
		return n < 0;
	if (v->phase == RESTING)
		enter_phase(v, HEAD);
	if (!v->has_asked && in.len && v->wire.tls)
		v->client.has_tls13 = channel_is_tls13(v->wire.tls);
	if (!v->has_asked && wants_http2(v, in)) {
		wire_keep(app, &v->wire, in, 0);
		begin_multiplexing(v);
		return 1;
	}
	n = http1_read_request(&reader, in, v->wire.seen, &app->http1);
	if (n < 0) {
		wire_keep(app, &v->wire, in, n == ERR_MORE);
		if (n != ERR_MORE)
			refuse_visitor(v, n == ERR_LIMIT ? LB_LARGE_HEAD :
				       n == ERR_UNSUPPORTED ? LB_UNSUPPORTED : LB_BAD_REQUEST);
		return 1;
	}
	s = open_visitor_stream(v, &reader);
	s->version = first.head->version;
	n = http_wire_read_body(app, &v->wire, &s->reader, slice_skip(in, (size_t)n), &first);
	relay_begin(v->relay, &s->stream, &first, n < 0 ? LB_BAD_REQUEST : LB_FINE);
	return 1;
}

/*
 * A client that has closed its side may have left, or may still read. Only bytes tell them apart: a
 * closed socket answers with a reset. Every head begins with "H", so that byte can go ahead. Within
 * a body no byte can: there the client has left if it closed its side after our last bytes.
 */
static void probe_visitor(struct visitor *v)
{
	struct visitor_stream *s = &v->relay->plain;

	if (s->has_head) {
		break_visitor(v, LB_CLIENT_GONE);
		return;
	}
	s->is_probed = s->sent_ahead = 1;
	wire_send(v->client.app, &v->wire, SLICE("H"), 0);
}

/* ---- the connection ---- */

/* Closing with unread bytes would reset the connection, and the client could lose the response. */
static int linger_on_visitor(struct visitor *v)
{
	struct slice in;
	int got = wire_shut(&v->wire) ? wire_read(v->client.app, &v->wire, &in) : 0;

	if (got < 0)
		enter_phase(v, CLOSING);
	if (got > 0 && v->lingered_ms < LINGER_MAX_MS) {
		v->lingered_ms += (uint32_t)(visitor_now(v) - v->since_ms);
		v->since_ms = visitor_now(v);
	}
	wire_keep(v->client.app, &v->wire, SLICE(""), 0);
	return got != 0;
}

static int must_probe_visitor(const struct visitor *v)
{
	const struct visitor_stream *s = &v->relay->plain;

	return v->wire.hangup && !s->is_probed && !s->is_tunnel && !v->wire.out_len;
}

/* Returns how long the present wait may last; -1: only the exchange has a limit. */
static int64_t limit_of_visitor(const struct visitor *v)
{
	if (v->phase == EXCHANGE && must_probe_visitor(v))
		return v->relay->plain.has_head ? LEFT_MS : PROBE_MS;
	if (v->phase == EXCHANGE)
		return v->wire.watch.events ? -1 : PROBE_MS;
	if (v->phase == MULTIPLEXED && http2_owned(v->http2))
		return -1;
	if (v->phase == HEAD || (v->phase == MULTIPLEXED && !v->has_asked))
		return v->client.port->pool->route->set.header_timeout.value;
	return v->wire.out_len || v->phase <= MULTIPLEXED ? v->client.idle_ms : LINGER_MS;
}

static void on_visitor_timer(struct loop_timer *t)
{
	struct visitor *v = t->context;
	int64_t limit_ms = limit_of_visitor(v);

	wake_visitor(v);
	if (limit_ms < 0 || visitor_now(v) - v->since_ms < (uint64_t)limit_ms ||
	    v->phase == BROKEN || (v->http2 && v->has_streams))
		return;
	if (v->phase == EXCHANGE) {
		if (wire_watch(v->client.app, &v->wire) < 0)
			break_visitor(v, LB_NO_ROOM);
		else if (must_probe_visitor(v))
			probe_visitor(v);
	} else if (v->wire.out_len) {
		break_visitor(v, LB_SLOW_CLIENT);
	} else if (v->phase == MULTIPLEXED) {
		v->client.app->totals.errors[LB_SLOW_CLIENT] +=
			!v->has_asked || !http2_is_idle(v->http2);
		http2_finish(v->http2);
		leave_multiplexing(v, LB_SLOW_CLIENT, LINGERING);
	} else if (v->phase == HEAD && v->wire.in_len) {
		refuse_visitor(v, LB_SLOW_CLIENT);
	} else {
		v->client.app->totals.errors[v->phase == HEAD ? LB_SLOW_CLIENT : LB_FINE]++;
		wire_send(v->client.app, &v->wire, SLICE(""), 1);
		enter_phase(v, CLOSING);
	}
}

/* Asks for the events and the time at which the connection can go on. 0, or an error. */
static int wait_for_visitor(struct visitor *v)
{
	const struct visitor_stream *s = v->relay ? &v->relay->plain : NULL;
	int is_quick = s && s->is_last && s->reader.is_done && !s->has_head && !v->wire.out_len;
	int err = is_quick ? 0 : wire_watch(v->client.app, &v->wire);
	int64_t limit_ms = limit_of_visitor(v);

	if (v->http2 && http2_has_new(v->http2))	/* another connection may make room */
		lb_wake_by(v->client.app, &v->timer, visitor_now(v) + EXCHANGE_LOOK_MS);
	if (limit_ms >= 0)
		lb_wake_by(v->client.app, &v->timer, v->since_ms + (uint64_t)limit_ms);
	return err;
}

static int step_visitor(struct visitor *v)
{
	if (v->wire.broken && v->phase != BROKEN)
		break_visitor(v, v->relay && !v->relay->plain.is_answered ? LB_CLIENT_GONE :
			      LB_FINE);
	switch ((enum phase)v->phase) {
	case RESTING:
	case HEAD: return read_visitor_head(v);
	case MULTIPLEXED: return step_multiplexed(v);
	case LINGERING: return linger_on_visitor(v);
	case EXCHANGE:
		if (v->relay->plain.is_tunnel && v->relay->plain.is_answered)
			wire_shut(&v->wire);	/* the tunnel's other direction goes on */
		break;
	case CLOSING:
	case BROKEN: break;
	}
	return 0;
}

static void advance_visitor(void *context)
{
	struct visitor *v = context;
	struct lb_app *app = v->client.app;
	int steps = 0;

	while (steps < STEPS_MAX && step_visitor(v))
		steps++;
	app->resting -= v->is_resting;
	if (v->phase != BROKEN && (v->phase != CLOSING || v->wire.out_len)) {
		if (wait_for_visitor(v) == 0) {
			v->is_resting = !v->wire.out_len && (v->phase == RESTING ||
				(v->http2 && http2_is_idle(v->http2)));
			app->resting += v->is_resting;
			if (steps == STEPS_MAX)
				wake_visitor(v);
			return;
		}
		break_visitor(v, LB_NO_ROOM);
	}
	if (v->phase == BROKEN)
		sock_reset_on_close(v->wire.watch.fd);
	lb_cancel(&v->job);
	loop_timer_clear(&app->loop, &v->timer);
	wire_close(app, &v->wire);
	upstream_forget(&v->client);
	lb_leave(&v->client);
	mem_free(v);
}

static void on_visitor_event(struct loop_watch *w, uint32_t events)
{
	struct visitor *v = w->context;
	int has_sent = wire_event(v->client.app, &v->wire, events);

	if (has_sent && v->phase != HEAD)
		v->since_ms = visitor_now(v);
	v->wire.broken |= (events & EPOLLERR) != 0;
	wake_visitor(v);
	if (v->relay) {
		struct http_stream *s = &v->relay->plain.stream;

		s->has_moved |= has_sent;
		s->wake(s->owner);
	}
}

static void cut_visitor(struct lb_client *c)
{
	break_visitor((struct visitor *)c, LB_NO_ROOM);
	advance_visitor(c);
}

static size_t weigh_relay(const void *relay)
{
	const struct lb_relay *r = relay;

	return r ? exchange_weigh(&r->exchange, upstream_weigh) : 0;
}

static size_t weigh_visitor(const struct lb_client *c)
{
	const struct visitor *v = (const struct visitor *)c;

	return wire_weigh(&v->wire) +
	       (v->http2 ? http2_weigh(v->http2, weigh_relay) : weigh_relay(v->relay));
}

void lb_serve_http(const struct lb_client *client, int fd, const struct origin *from)
{
	struct visitor *v = mem_new(sizeof(*v));

	lb_enter(&v->client, client, cut_visitor, &v->since_ms);
	v->wire.watch = (struct loop_watch){ .call = on_visitor_event, .context = v, .fd = fd };
	v->wire.readable = 1;
	if (client->port->at.kind == LB_HTTPS)
		wire_accept_tls(&v->client, &v->wire,
				client->port->pool->route->set.http2 != OPTION_NO);
	v->job = (struct lb_job){ .run = advance_visitor, .context = v };
	v->client.job = &v->job;
	v->client.weigh = weigh_visitor;
	v->timer = (struct loop_timer){ .call = on_visitor_timer, .context = v };
	v->from = *from;
	v->client.idle_ms = (uint32_t)route_default.set.idle_timeout.value;
	enter_phase(v, HEAD);
	wake_visitor(v);
}
