/* Implements http_wire.h. */
#include "applets/lb/edge/http_wire.h"

enum { FRAMES_BYTES = 64 << 10 }; /* the most HTTP/2 bytes in one send */

int http_wire_read_body(struct lb_app *app, struct wire *w, struct http1_reader *reader,
			struct slice in, struct http_piece *piece)
{
	struct buf *copy = &app->http1.bytes;
	int err = http1_read_body(reader, &in, &app->http1, piece);

	/* copy first: wire_keep moves the buffered input */
	if (w->in_len && !copy->len && piece->data.len) {
		buf_add_slice(copy, piece->data);
		piece->data = buf_slice(copy);
	}
	wire_keep(app, w, in, 0);
	return err < 0 || copy->failed ? ERR_INVALID : 1;
}

int http_wire_read_more(struct lb_app *app, struct wire *w, struct http1_reader *reader,
			struct http_piece *piece)
{
	struct slice in;
	int got = wire_read(app, w, &in);

	*piece = (struct http_piece){ 0 };
	if (got == ERR_UNAVAILABLE && reader->body.kind == HTTP_BODY_CLOSE) {
		reader->is_done = 1;
		piece->is_last = 1;
		return 1;
	}
	if (got <= 0)
		return got < 0 ? ERR_UNAVAILABLE : 0;
	return http_wire_read_body(app, w, reader, in, piece);
}

int http_wire_feed(struct lb_app *app, struct wire *w, struct http2 *h)
{
	struct slice in;
	int got = wire_read(app, w, &in), err;

	if (got <= 0)
		return got;
	err = http2_feed(h, in, loop_now_ms(&app->loop));
	wire_keep(app, w, SLICE(""), 0);
	return err < 0 ? err : 1;
}

int http_wire_flush(struct lb_app *app, struct wire *w, struct http2 *h, int *has_data)
{
	if (w->out_len)
		return 0;
	buf_reset(&app->out);
	*has_data = http2_produce(h, &app->out, FRAMES_BYTES);
	if (app->out.len)
		wire_send(app, w, buf_slice(&app->out), 0);
	return app->out.len >= FRAMES_BYTES || w->broken;
}
