/* Implements main_wire.h. TLS keeps nothing here: each read is decrypted completely, and each send
 * is encrypted completely. */
#include "applets/lb/main_wire.h"
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"

static void hold_more(struct lb_app *app, char **data, uint32_t *len, struct slice bytes)
{
	if (!bytes.len)
		return;
	*data = mem_resize(*data, *len + bytes.len);
	memcpy(*data + *len, bytes.data, bytes.len);
	*len += (uint32_t)bytes.len;
	app->held += bytes.len;
}

/* Keeps only the last n bytes. */
static void hold_last(struct lb_app *app, char **data, uint32_t *len, size_t n)
{
	if (n == *len)
		return;
	memmove(*data, *data + *len - n, n);
	app->held -= *len - n;
	*len = (uint32_t)n;
	if (!n)
		mem_free(*data);
	*data = n ? mem_resize(*data, n) : NULL;
}

/* Returns the bytes that must wait. */
static struct slice offer_bytes(struct wire *w, struct slice bytes, int flags)
{
	ssize_t n = w->broken ? -1 : send(w->watch.fd, bytes.data, bytes.len, MSG_NOSIGNAL | flags);

	if (n >= 0) {
		w->has_sent = 1;
		return slice_skip(bytes, (size_t)n);
	}
	if (!w->broken && errno == EAGAIN)
		return bytes;
	w->broken = w->readable = w->hangup = 1;
	return SLICE("");
}

static void send_or_hold(struct lb_app *app, struct wire *w, struct slice bytes, int is_last)
{
	if (bytes.len && !w->out_len)
		bytes = offer_bytes(w, bytes, is_last ? MSG_MORE : 0);
	hold_more(app, &w->out, &w->out_len, bytes);
}

int wire_event(struct lb_app *app, struct wire *w, uint32_t events)
{
	uint32_t before = w->out_len;

	w->hangup |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
	w->readable |= (events & ~(uint32_t)EPOLLOUT) != 0;
	if (before)
		hold_last(app, &w->out, &w->out_len,
			  offer_bytes(w, (struct slice){ w->out, before }, 0).len);
	return w->out_len < before;
}

/* Moves the finished records to app->cipher. Returns their size. */
static size_t collect_records(struct lb_app *app, struct tls *t)
{
	size_t n = 0;

	for (struct slice s = tls_out(t); s.len; s = tls_out(t)) {
		buf_add_slice(&app->cipher, s);
		tls_sent(t, s.len);
		n += s.len;
	}
	return n;
}

void wire_send(struct lb_app *app, struct wire *w, struct slice bytes, int is_last)
{
	if (w->tls) {
		buf_reset(&app->cipher);
		while (bytes.len && !w->broken) {
			bytes = slice_skip(bytes, tls_write(w->tls, bytes));
			tls_flush(w->tls);
			w->broken = !collect_records(app, w->tls);
		}
		if (is_last) {
			tls_close(w->tls);
			collect_records(app, w->tls);
		}
		bytes = buf_slice(&app->cipher);
	}
	send_or_hold(app, w, bytes, is_last);
}

/* Decrypts records from the shared buffer's second half into its beginning, and answers handshakes.
 * The text cannot overtake the records: the engine holds at most 16 KiB from before. */
static size_t decrypt_records(struct lb_app *app, struct wire *w, struct slice records)
{
	size_t len = 0, moved = 1;

	buf_reset(&app->cipher);
	while (moved) {
		size_t taken = tls_feed(w->tls, records);
		struct slice text = tls_read(w->tls);

		records = slice_skip(records, taken);
		if (text.len)
			memcpy(app->pool.buffer + len, text.data, text.len);
		len += text.len;
		tls_taken(w->tls, text.len);
		moved = taken + text.len + collect_records(app, w->tls);
	}
	send_or_hold(app, w, buf_slice(&app->cipher), 0);
	return len;
}

int wire_read(struct lb_app *app, struct wire *w, struct slice *bytes)
{
	char *to = app->pool.buffer + (w->tls ? RELAY_BUFFER - LB_READ_MAX : 0);
	ssize_t n, room = w->tls ? LB_READ_MAX : RELAY_BUFFER;
	int err = w->tls ? tls_error(w->tls, NULL) : 0;

	*bytes = (struct slice){ w->in, w->in_len };
	if (w->in_len > w->seen)
		return 1;
	if (err < 0)
		return err == ERR_UNAVAILABLE ? err : ERR_CORRUPT;
	if (!w->readable)
		return 0;
	n = recv(w->watch.fd, to, (size_t)room, 0);
	if (n == 0 || (n < 0 && errno != EAGAIN))
		return n == 0 && !w->broken ? ERR_UNAVAILABLE : ERR_IO;
	w->readable = n == room || (n > 0 && w->hangup);
	if (n < 0)
		return 0;
	*bytes = (struct slice){ to, (size_t)n };
	if (w->tls)
		*bytes = (struct slice){ app->pool.buffer, decrypt_records(app, w, *bytes) };
	if (w->in_len) {
		hold_more(app, &w->in, &w->in_len, *bytes);
		*bytes = (struct slice){ w->in, w->in_len };
	}
	return 1;
}

void wire_keep(struct lb_app *app, struct wire *w, struct slice rest, int needs_more)
{
	if (w->in_len)
		hold_last(app, &w->in, &w->in_len, rest.len);
	else
		hold_more(app, &w->in, &w->in_len, rest);
	w->seen = needs_more ? (uint16_t)rest.len : 0;
}

int wire_shut(struct wire *w)
{
	if (!w->is_shut && !w->out_len) {
		shutdown(w->watch.fd, SHUT_WR);
		w->is_shut = 1;
	}
	return w->is_shut;
}

int wire_watch(struct lb_app *app, struct wire *w)
{
	if (w->watch.events)
		return w->out_len ? loop_rewatch(&app->loop, &w->watch, RELAY_EVENTS) : 0;
	return loop_watch(&app->loop, &w->watch, w->watch.fd,
			  w->out_len ? RELAY_EVENTS : RELAY_EVENTS & ~(uint32_t)EPOLLOUT);
}

void wire_close(struct lb_app *app, struct wire *w)
{
	if (w->watch.events)
		loop_close(&app->loop, &w->watch);
	else
		close(w->watch.fd);
	hold_last(app, &w->in, &w->in_len, 0);
	hold_last(app, &w->out, &w->out_len, 0);
	app->held -= w->tls ? SITE_BYTES : 0;
	site_free(w->tls);
}
