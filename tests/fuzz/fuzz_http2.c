/* Gives the input to a server and to a client of HTTP/2, and to the reader of a ClientHello. Each
 * message that passes must be exactly one message of HTTP/1, with the same body. */
#include "applets/lb/tls/client_hello.h"
#include "applets/lb/exchange/rewrite.h"
#include "fuzz.h"
#include "applets/lb/http/http1.h"
#include "applets/lb/http/http2.h"

enum { OWNERS = 4 };

/* An HTTP/2 stream, and its output so far, converted to HTTP/1. */
struct owner {
	struct http_stream *stream;
	struct buf text;
	size_t bytes;
	int is_chunked, is_response, is_done;
};

static void wake_fuzzed(void *context)
{
	(void)context;
}

static void check_as_http1(struct owner *o)
{
	static struct http1_scratch scratch;
	struct http1_reader reader = { 0 };
	struct slice in = buf_slice(&o->text);
	struct http_piece piece;
	int n;

	http1_scratch_init(&scratch);
	n = o->is_response ? http1_read_response(&reader, in, 0, &scratch) :
			     http1_read_request(&reader, in, 0, &scratch);
	fuzz_require(n > 0 || n == ERR_LIMIT);
	if (n > 0) {
		in = slice_skip(in, (size_t)n);
		n = http1_read_body(&reader, &in, &scratch, &piece);
		fuzz_require(n < 0 ? o->text.len > HTTP_TRAILER_MAX :
				     piece.is_last && !in.len && piece.data.len == o->bytes);
	}
	http1_done(&reader);
	http1_scratch_done(&scratch);
}

/* Passes one piece of a message through lb's conversion to HTTP/1. Returns false if lb refuses the
 * message. */
static bool pass_fuzzed_piece(struct owner *o, struct http_piece *piece)
{
	struct http_message *head = piece->head;
	char host[ROUTE_HOST_MAX];

	if (head && o->is_response && head->status < 200)
		return head->status != 101;
	if (head && !o->is_response && rewrite_read_target(head, host) < 0)
		return false;
	if (head) {
		(void)rewrite_fields(head, 0);
		o->is_chunked = head->has_body && !head->has_length;
		if (o->is_response)
			http1_write_response(head, o->is_chunked, NULL, &o->text);
		else
			fuzz_require(http1_write_request(head, &o->text) == o->is_chunked);
	}
	if (piece->trailers)
		(void)rewrite_fields(piece->trailers, 0);
	fuzz_require(o->text.len > 0);
	(void)http1_write_body(piece, o->is_chunked, &o->text);
	o->bytes += piece->data.len;
	if (piece->is_last)
		check_as_http1(o);
	o->is_done = piece->is_last;
	return true;
}

static void end_fuzzed_stream(struct owner *o, enum stream_end how)
{
	if (o->stream)
		o->stream->kind->end(o->stream, how);
	buf_done(&o->text);
	*o = (struct owner){ 0 };
}

static void own_fuzzed_stream(struct owner *o, struct http_stream *s, int is_response)
{
	end_fuzzed_stream(o, STREAM_ABORT);
	*o = (struct owner){ .stream = s, .is_response = is_response };
	buf_init(&o->text, 1 << 24);
	s->wake = wake_fuzzed;
	s->owner = o;
}

/* Writes a request or a response. Its body and trailers are copies of its header fields. */
static void write_fuzzed_message(struct http_stream *s, int status)
{
	struct http_message m;

	message_init(&m);
	m.status = (uint16_t)status;
	message_set_part(&m, HTTP_METHOD, SLICE("POST"));
	message_set_part(&m, HTTP_TARGET, SLICE("/"));
	message_add(&m, SLICE("A"), SLICE("b"));
	s->kind->write(s, &(struct http_piece){ &m, buf_slice(&m.bytes), 1, &m });
	message_done(&m);
}

static void read_fuzzed_stream(struct owner *o)
{
	struct http_piece piece;
	int got = 1;

	while (o->stream && !o->is_done && got > 0) {
		got = o->stream->kind->read(o->stream, &piece);
		if (got < 0 || (got > 0 && !pass_fuzzed_piece(o, &piece)))
			end_fuzzed_stream(o, STREAM_ABORT);
	}
	if (!o->stream || !o->is_done)
		return;
	if (!o->is_response)
		write_fuzzed_message(o->stream, 200);
	end_fuzzed_stream(o, STREAM_DONE);
}

static void accept_fuzzed_streams(struct http2 *h, struct owner *owners, size_t *turn)
{
	for (;;) {
		struct http_piece first;
		int is_too_large;
		struct http_stream *s = http2_accept(h, &first, &is_too_large);
		struct owner *o = &owners[*turn % OWNERS];

		if (!s)
			return;
		++*turn;
		own_fuzzed_stream(o, s, 0);
		if (is_too_large || !pass_fuzzed_piece(o, &first))
			end_fuzzed_stream(o, STREAM_ABORT);
	}
}

static void fuzz_http2_end(struct slice in, int is_server, struct buf *out)
{
	size_t held = 0, turn = 0, step = in.len % 3 ? in.len % 31 + 1 : in.len;
	struct http2_shared shared = { .held = &held };
	struct http2 *h =
		http2_new(&(struct http2_config){ &shared, wake_fuzzed, NULL, 8, is_server, 0 });
	struct owner owners[OWNERS] = { 0 };

	for (int i = 0; i < OWNERS && !is_server; i++) {
		own_fuzzed_stream(&owners[i], http2_request(h), 1);
		write_fuzzed_message(owners[i].stream, 0);
	}
	if (is_server)
		(void)http2_feed(h, SLICE(HTTP2_PREFACE "SM\r\n\r\n"), 0);
	(void)http2_feed(h, SLICE("\0\0\0\4\0\0\0\0\0"), 0); /* SETTINGS */
	while (in.len && !http2_is_over(h)) {
		struct slice part = { in.data, step < in.len ? step : in.len };

		buf_reset(out);
		(void)http2_produce(h, out, 100 + step);
		in = slice_skip(in, part.len);
		(void)http2_feed(h, part, 0);
		accept_fuzzed_streams(h, owners, &turn);
		for (int i = 0; i < OWNERS; i++)
			read_fuzzed_stream(&owners[i]);
		if (is_server && turn > OWNERS)
			http2_drain(h);
	}
	(void)http2_produce(h, out, 1 << 20);
	http2_free(h, ERR_UNAVAILABLE);
	for (int i = 0; i < OWNERS; i++) {
		read_fuzzed_stream(&owners[i]);
		end_fuzzed_stream(&owners[i], STREAM_ABORT);
	}
	http2_shared_done(&shared);
	fuzz_require(held == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice in = { (const char *)data, size };
	char host[ROUTE_HOST_MAX];
	struct buf out;
	int n, before;

	buf_init(&out, 1 << 24);
	fuzz_http2_end(in, 1, &out);
	fuzz_http2_end(in, 0, &out);
	n = client_hello_find_name(in, &out, host);
	before = client_hello_find_name((struct slice){ in.data, size / 2 }, &out, host);
	fuzz_require(n <= ROUTE_HOST_MAX && (before == ERR_MORE || before == n));
	buf_done(&out);
	return 0;
}
