/* Implements main_wire.h. Each read is decrypted completely, and each send is encrypted completely.
 * While the signer's thread may have a wire's channel, nothing here touches that channel. */
#include "applets/lb/edge/main_wire.h"
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"
#include "base/timefmt.h"
#include "crypt/web.h"
#include "io/clock.h"
#include "io/entropy.h"

_Static_assert(RELAY_BUFFER - LB_READ_MAX >= CHANNEL_RECORD_MAX, "text would overtake records");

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
		w->has_sent |= !w->tls || channel_phase(w->tls) == CHANNEL_OPEN;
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

static void count_tls_bytes(struct lb_app *app, struct wire *w)
{
	app->held -= w->tls_bytes;
	w->tls_bytes = (uint32_t)channel_bytes(w->tls);
	app->held += w->tls_bytes;
}

/* Sends app->cipher, which has records of the handshake, before the text that waits for its end. */
static void send_handshake(struct lb_app *app, struct wire *w)
{
	enum channel_phase phase = channel_phase(w->tls);
	size_t records_len = w->out_len - w->early_len;
	char *all = w->out;
	struct slice early = { w->early_len ? all + records_len : NULL, w->early_len };

	if (early.len) {
		app->held -= w->out_len;
		w->out = NULL;
		w->out_len = w->early_len = 0;
		hold_more(app, &w->out, &w->out_len, (struct slice){ all, records_len });
	}
	if (early.len && phase != CHANNEL_HANDSHAKE)
		(void)channel_encrypt(w->tls, early, 0, &app->cipher);	/* wire_read tells */
	send_or_hold(app, w, buf_slice(&app->cipher), 0);
	if (early.len && phase == CHANNEL_HANDSHAKE && !w->broken) {
		hold_more(app, &w->out, &w->out_len, early);
		w->early_len = (uint32_t)early.len;
	}
	if (early.len)
		mem_free(all);
}

/* Decrypts records from the shared buffer's second half into its beginning, and answers handshakes.
 * Returns the text. */
static struct slice decrypt_records(struct lb_app *app, struct wire *w, size_t n)
{
	char *text = app->pool.buffer, *records = text + RELAY_BUFFER - LB_READ_MAX;
	size_t len;

	buf_reset(&app->cipher);
	len = channel_decrypt(w->tls, records, n, text, &app->cipher);
	if (channel_phase(w->tls) == CHANNEL_SIGNING && !app->signer) {
		channel_sign(w->tls);
		len += channel_decrypt(w->tls, records, 0, text + len, &app->cipher);
	}
	if (app->cipher.len || w->early_len)
		send_handshake(app, w);
	count_tls_bytes(app, w);
	if (channel_phase(w->tls) == CHANNEL_SIGNING)
		signer_add(app->signer, w);
	return (struct slice){ text, len };
}

void wire_resume_handshake(struct lb_app *app, struct wire *w)
{
	hold_more(app, &w->in, &w->in_len, decrypt_records(app, w, 0));
}

void wire_accept_tls(struct lb_client *c, struct wire *w, int has_http2)
{
	w->tls = lb_accept_tls(c, has_http2);
	w->source = c->source;
	count_tls_bytes(c->app, w);
}

int wire_connect_tls(struct lb_app *app, struct wire *w, const struct web_config *peer,
		     struct errmsg *msg)
{
	struct web_config config = *peer;
	int err;

	config.now_s = clock_wall_ns() / SECOND_NS;
	entropy_fill(config.seed, sizeof(config.seed));
	buf_reset(&app->cipher);
	err = channel_connect(&config, &app->cipher, &w->tls, msg);
	mem_wipe(config.seed, sizeof(config.seed));
	if (err < 0)
		return err;
	w->is_calling = 1;
	send_handshake(app, w);
	count_tls_bytes(app, w);
	return 0;
}

/* Returns 1 and the text of new bytes, or else as wire_read. */
static int receive_on_wire(struct lb_app *app, struct wire *w, struct slice *text)
{
	char *to = app->pool.buffer + (w->tls ? RELAY_BUFFER - LB_READ_MAX : 0);
	ssize_t n, room = w->tls ? LB_READ_MAX : RELAY_BUFFER;

	if (w->signing)
		return w->hangup ? ERR_UNAVAILABLE : 0;
	if (w->tls && channel_phase(w->tls) >= CHANNEL_ENDED)
		return channel_phase(w->tls) == CHANNEL_ENDED ? ERR_UNAVAILABLE : ERR_CORRUPT;
	if (!w->readable)
		return 0;
	n = recv(w->watch.fd, to, (size_t)room, 0);
	if (n == 0 || (n < 0 && errno != EAGAIN))
		return n == 0 && !w->broken ? ERR_UNAVAILABLE : ERR_IO;
	w->readable = n == room || (n > 0 && w->hangup);
	if (n < 0)
		return 0;
	*text = w->tls ? decrypt_records(app, w, (size_t)n) : (struct slice){ to, (size_t)n };
	return 1;
}

int wire_event(struct lb_app *app, struct wire *w, uint32_t events)
{
	uint32_t before = w->out_len, records_len = before - w->early_len;
	struct slice text;

	w->hangup |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
	w->readable |= (events & ~(uint32_t)EPOLLOUT) != 0;
	if (records_len)
		hold_last(app, &w->out, &w->out_len, w->early_len +
			  offer_bytes(w, (struct slice){ w->out, records_len }, 0).len);
	while (w->is_calling && channel_phase(w->tls) == CHANNEL_HANDSHAKE &&
	       receive_on_wire(app, w, &text) > 0)
		hold_more(app, &w->in, &w->in_len, text);
	return w->out_len < before;
}

void wire_send(struct lb_app *app, struct wire *w, struct slice bytes, int is_last)
{
	if (w->is_calling && channel_phase(w->tls) == CHANNEL_HANDSHAKE) {
		hold_more(app, &w->out, &w->out_len, bytes);
		w->early_len += (uint32_t)bytes.len;
		return;
	}
	if (w->tls) {
		buf_reset(&app->cipher);
		if (w->signing || channel_encrypt(w->tls, bytes, is_last, &app->cipher) < 0)
			w->broken |= bytes.len > 0;
		bytes = buf_slice(&app->cipher);
	}
	send_or_hold(app, w, bytes, is_last);
}

int wire_read(struct lb_app *app, struct wire *w, struct slice *bytes)
{
	int got;

	*bytes = (struct slice){ w->in, w->in_len };
	if (w->in_len > w->seen)
		return 1;
	got = receive_on_wire(app, w, bytes);
	if (got > 0 && w->in_len) {
		hold_more(app, &w->in, &w->in_len, *bytes);
		*bytes = (struct slice){ w->in, w->in_len };
	}
	return got;
}

void wire_keep(struct lb_app *app, struct wire *w, struct slice rest, int needs_more)
{
	if (w->in_len)
		hold_last(app, &w->in, &w->in_len, rest.len);
	else
		hold_more(app, &w->in, &w->in_len, rest);
	w->seen = needs_more ? (uint32_t)rest.len : 0;
}

size_t wire_weigh(const struct wire *w)
{
	return (size_t)w->in_len + w->out_len + w->tls_bytes;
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
	app->held -= w->tls_bytes;
	if (!w->signing || !signer_remove(w))
		channel_free(w->tls);
}
