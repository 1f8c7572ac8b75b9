/*
 * channel.h with BearSSL. Its engine makes the handshake, one whole record at a time. Then the
 * channel takes the engine's two ciphers and frees the rest; they encrypt and decrypt in the
 * caller's memory.
 *
 * The engine cannot wait for a signature. But its output depends only on the seed and the input: so
 * a first engine stops where it needs the signature, and a second one, with the same seed, reads
 * the client's hello again and finds the signature ready.
 */
#include <string.h>
#include "base/mem.h"
#include "channel_private.h"
#include "crypt/channel_build.h"
#include "tls_private.h"

enum {
	HEAD = 5, /* type, version, length */
	FIRST_TYPE = 20,
	ALERT = 21,
	TEXT = 23,
	ALERT_WARNING = 1,
	ALERT_CLOSE_NOTIFY = 0,
	SEAL_BYTES = 32, /* header, nonce and tag of our ciphers */
};

/* A client's engine. */
struct calling {
	struct web web;
	char host[CHANNEL_HOST_MAX + 1];
	char buffer[TLS_BUFFER_FULL];
};

struct handshake {
	struct tls *tls;
	/* the client's engine, or NULL for a server, which uses the fields below */
	struct calling *calling;
	struct site_config config;
	struct site_signature signature;
	struct buf hello; /* the records that came before our first answer */
	int has_answered;
};

union cipher {
	const br_sslrec_in_class *in;
	const br_sslrec_out_class *out;
	br_sslrec_gcm_context gcm;
	br_sslrec_chapol_context chapol;
};

struct bear {
	struct tls_channel channel;
	struct handshake *handshake; /* NULL after the handshake */
	char *part; /* the beginning of a record */
	size_t part_len;
	size_t text_max; /* the most plaintext that the peer accepts in one record */
	union cipher in, out;
};

static struct bear *bear_of(struct tls_channel *c)
{
	return (struct bear *)c;
}

static void end_bear_handshake(struct bear *b)
{
	struct handshake *h = b->handshake;

	if (!h)
		return;
	if (h->calling)
		web_done(&h->calling->web);
	else
		site_free(h->tls);
	mem_free(h->calling);
	site_cert_free(h->signature.cert);
	buf_done(&h->hello);
	mem_wipe(h, sizeof(*h));
	mem_free(h);
	b->handshake = NULL;
}

static void open_bear(struct bear *b)
{
	const br_ssl_engine_context *e = &state_of(b->handshake->tls)->u.engine;
	const char *protocol =
		br_ssl_engine_get_selected_protocol(&state_of(b->handshake->tls)->u.engine);

	_Static_assert(sizeof(b->in) <= sizeof(e->in) && sizeof(b->out) <= sizeof(e->out), "");
	memcpy(&b->in, &e->in, sizeof(b->in));
	memcpy(&b->out, &e->out, sizeof(b->out));
	b->text_max =
		e->peer_log_max_frag_len ? (size_t)1 << e->peer_log_max_frag_len : CHANNEL_TEXT_MAX;
	if (protocol)
		b->channel.protocol = strcmp(protocol, "h2") == 0 ? SITE_HTTP2 : SITE_HTTP1;
	if (!b->handshake->calling)
		channel_name_client(&b->channel, site_client_name(b->handshake->tls));
	b->channel.phase = CHANNEL_OPEN;
	end_bear_handshake(b);
}

/* Lets the engine take the records, and appends its answer. */
static void run_engine(struct tls *t, struct slice records, struct buf *out)
{
	for (size_t moved = 1; moved;) {
		moved = tls_feed(t, records);
		records = slice_skip(records, moved);
		for (struct slice s = tls_out(t); s.len; s = tls_out(t)) {
			buf_add_slice(out, s);
			tls_sent(t, s.len);
			moved++;
		}
	}
}

static void advance_bear_handshake(struct bear *b, struct slice records, struct buf *out)
{
	struct handshake *h = b->handshake;
	struct errmsg why = { "the other end sent an unexpected message" };
	size_t before = out->len;

	run_engine(h->tls, records, out);
	if (h->signature.cert && !h->signature.is_made) {
		out->len = before;
		b->channel.phase = CHANNEL_SIGNING;
	} else if (tls_is_idle(h->tls)) {
		open_bear(b);
	} else if ((h->calling ? web_error(&h->calling->web, &why) : tls_error(h->tls, &why)) < 0 ||
		   tls_is_open(h->tls)) {
		b->channel.err = h->calling ? web_error(&h->calling->web, NULL) : 0;
		channel_fail(&b->channel, why.text);
	} else {
		h->has_answered |= out->len > before;
	}
}

static void resume_with_signature(struct bear *b, struct buf *out)
{
	struct handshake *h = b->handshake;

	site_free(h->tls);
	h->config.cert = h->signature.cert;
	h->tls = site_new_handshake(&h->config, &h->signature);
	b->channel.phase = CHANNEL_HANDSHAKE;
	advance_bear_handshake(b, buf_slice(&h->hello), out);
}

static void take_handshake_record(struct bear *b, struct slice record, struct buf *out)
{
	struct handshake *h = b->handshake;

	if (!h->has_answered)
		buf_add_slice(&h->hello, record);
	if (h->hello.failed)
		channel_fail(&b->channel, "the client's hello is too long");
	else if (b->channel.phase == CHANNEL_HANDSHAKE)
		advance_bear_handshake(b, record, out);
}

/* Processes a whole record. Returns its plaintext, which lies inside the record. */
static struct slice take_bear_record(struct bear *b, char *record, size_t size, struct buf *out)
{
	size_t len = size - HEAD;
	const unsigned char *text = NULL;

	if (b->handshake) {
		take_handshake_record(b, (struct slice){ record, size }, out);
		return SLICE("");
	}
	if (record[2] == 3 && b->in.in->check_length(&b->in.in, len))
		text = b->in.in->decrypt(&b->in.in, record[0], BR_TLS12, record + HEAD, &len);
	if (text && record[0] == TEXT)
		return (struct slice){ (const char *)text, len };
	if (!text)
		channel_fail(&b->channel, "a record was damaged or changed in transit");
	else if (record[0] != ALERT)
		channel_fail(&b->channel, "the other end asked for another handshake");
	else if (len == 2 && text[0] == ALERT_WARNING)
		b->channel.phase = CHANNEL_ENDED;
	else
		channel_fail(&b->channel, "the other end broke off with a TLS alert");
	return SLICE("");
}

/* Returns the size of the record that begins with these bytes, or HEAD if they do not tell yet. */
static size_t size_of_record(struct bear *b, const char *bytes, size_t n)
{
	size_t size = n < HEAD ? HEAD : HEAD + ((size_t)(uint8_t)bytes[3] << 8 | (uint8_t)bytes[4]);

	if (n >= HEAD && (bytes[0] < FIRST_TYPE || bytes[0] > TEXT || bytes[1] != 3))
		channel_fail(&b->channel, "the other end does not use TLS: it may use plain HTTP");
	else if (size > CHANNEL_RECORD_MAX)
		channel_fail(&b->channel, "a record is too long");
	return size;
}

static void drop_record_part(struct bear *b)
{
	mem_wipe(b->part, b->part_len);
	mem_free(b->part);
	b->part = NULL;
	b->part_len = 0;
}

static size_t decrypt_with_bear(struct tls_channel *c, char *records, size_t n, char *text,
				struct buf *out)
{
	struct bear *b = bear_of(c);
	size_t len = 0;

	if (c->phase == CHANNEL_SIGNING && b->handshake->signature.is_made)
		resume_with_signature(b, out);
	while (n && c->phase < CHANNEL_ENDED) {
		size_t size = b->part_len ? size_of_record(b, b->part, b->part_len) :
					    size_of_record(b, records, n);
		size_t taken = size - b->part_len < n ? size - b->part_len : n;
		struct slice opened = SLICE("");

		if (c->phase == CHANNEL_FAILED)
			break;
		if (taken == size) {
			opened = take_bear_record(b, records, size, out);
		} else {
			b->part = mem_resize(b->part, b->part_len + taken);
			memcpy(b->part + b->part_len, records, taken);
			b->part_len += taken;
			size = size_of_record(b, b->part, b->part_len);
			if (b->part_len == size && c->phase != CHANNEL_FAILED)
				opened = take_bear_record(b, b->part, size, out);
		}
		memmove(text + len, opened.data, opened.len);
		len += opened.len;
		if (b->part_len == size)
			drop_record_part(b);
		records += taken;
		n -= taken;
	}
	return len;
}

static int add_bear_record(struct bear *b, int type, struct slice text, struct buf *out)
{
	char *to = buf_reserve(out, text.len + SEAL_BYTES);
	size_t begin = HEAD, end = text.len + SEAL_BYTES;

	if (!to)
		return ERR_LIMIT;
	/* Leaves exactly the room for the header and the nonce: the record begins at `to`. */
	b->out.out->max_plaintext(&b->out.out, &begin, &end);
	memcpy(to + begin, text.data, text.len);
	b->out.out->encrypt(&b->out.out, type, BR_TLS12, to + begin, &text.len);
	out->len += text.len;
	return 0;
}

static int encrypt_with_bear(struct tls_channel *c, struct slice text, int is_last, struct buf *out)
{
	static const char close_notify[] = { ALERT_WARNING, ALERT_CLOSE_NOTIFY };
	struct bear *b = bear_of(c);

	while (text.len) {
		size_t n = text.len < b->text_max ? text.len : b->text_max;

		if (add_bear_record(b, TEXT, (struct slice){ text.data, n }, out) < 0)
			return ERR_LIMIT;
		text = slice_skip(text, n);
	}
	if (!is_last)
		return 0;
	return add_bear_record(b, ALERT, (struct slice){ close_notify, sizeof(close_notify) }, out);
}

static void sign_for_bear(struct tls_channel *c)
{
	site_sign(&bear_of(c)->handshake->signature);
}

static size_t count_bear_bytes(const struct tls_channel *c)
{
	const struct bear *b = (const struct bear *)c;
	const struct handshake *h = b->handshake;
	size_t bytes = sizeof(*b) + b->part_len;

	if (h)
		bytes += sizeof(*h) + h->hello.len +
			 (h->calling ? sizeof(*h->calling) : SITE_HANDSHAKE_BYTES);
	return bytes;
}

static void end_bear(struct tls_channel *c)
{
	struct bear *b = bear_of(c);

	end_bear_handshake(b);
	drop_record_part(b);
	mem_wipe(b, sizeof(*b));
}

static struct bear *new_bear(void)
{
	static const struct channel_kind kind = { decrypt_with_bear, encrypt_with_bear,
						  sign_for_bear, count_bear_bytes, end_bear };
	struct bear *b = mem_new(sizeof(*b));

	b->channel.kind = &kind;
	b->handshake = mem_new(sizeof(*b->handshake));
	buf_init(&b->handshake->hello, CHANNEL_HELLO_MAX);
	return b;
}

/* This and the next two functions are weak symbols, so that channel_openssl.c can replace them. */
__attribute__((weak)) bool channel_has_openssl(void)
{
	return false;
}

__attribute__((weak)) struct tls_channel *channel_accept(const struct site_config *c)
{
	struct bear *b = new_bear();

	b->handshake->config = *c;
	b->handshake->tls = site_new_handshake(c, &b->handshake->signature);
	return &b->channel;
}

__attribute__((weak)) int channel_connect(const struct web_config *c, struct buf *out,
					  struct tls_channel **channel, struct errmsg *msg)
{
	struct web_config own = *c;
	struct calling *calling;
	struct bear *b;

	if (strlen(c->host) > CHANNEL_HOST_MAX)
		return errmsg_set(msg, ERR_INVALID, "the server's name is too long");
	calling = mem_new(sizeof(*calling));
	own.host = memcpy(calling->host, c->host, strlen(c->host) + 1);
	if (web_init(&calling->web, &own, calling->buffer, msg) < 0) {
		mem_free(calling);
		return ERR_INVALID;
	}
	b = new_bear();
	b->handshake->calling = calling;
	b->handshake->tls = &calling->web.tls;
	advance_bear_handshake(b, SLICE(""), out);
	*channel = &b->channel;
	return 0;
}
