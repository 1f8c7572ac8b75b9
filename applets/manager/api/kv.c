/*
 * /v1/kv/KEY, like Consul's HTTP API. Implements the kv part of private.h.
 *
 * Differences from Consul: no sessions (?acquire and ?release are refused) and no datacenters;
 * errors are {"message": ...} as in the whole API. As in Consul, a parameter counts if it is
 * present, whatever its value.
 */
#include <stdio.h>
#include <string.h>
#include "applets/manager/api/private.h"
#include "base/timefmt.h"
#include "codec/base64.h"

#define SECOND_NS INT64_C(1000000000)

enum {
	/* Default and maximum time that a read waits, as in Consul. */
	WAIT_S = 300,
	WAIT_MAX_S = 600,
};

struct query {
	int recurse, keys, raw, stale, consistent, has_cas;
	uint64_t index, flags, cas;
	int64_t wait_ns;
	struct slice separator;
	const char *refused;	/* error text: a parameter asks for something unsupported */
};

/* Returns 0, or -1 after replying with an error. */
static int read_number(struct call *c, struct slice name, struct slice value, uint64_t *number)
{
	if (slice_to_u64(value, UINT64_MAX, number) == 0)
		return 0;
	fail(c, 400, "Invalid %.*s: it must be a number", SLICE_ARGS(name));
	return -1;
}

static int read_wait(struct call *c, struct slice value, int64_t *wait_ns)
{
	if (duration_parse(value, wait_ns) < 0) {
		fail(c, 400, "Invalid wait time: it must be as in 10s or 1m30s");
		return -1;
	}
	if (*wait_ns <= 0)
		*wait_ns = WAIT_S * SECOND_NS;
	if (*wait_ns > WAIT_MAX_S * SECOND_NS)
		*wait_ns = WAIT_MAX_S * SECOND_NS;
	return 0;
}

static int read_parameter(struct call *c, struct query *q, struct slice name, struct slice value)
{
	if (slice_is(name, "recurse"))
		q->recurse = 1;
	else if (slice_is(name, "keys"))
		q->keys = 1;
	else if (slice_is(name, "raw"))
		q->raw = 1;
	else if (slice_is(name, "stale"))
		q->stale = 1;
	else if (slice_is(name, "consistent"))
		q->consistent = 1;
	else if (slice_is(name, "separator"))
		q->separator = value;
	else if (slice_is(name, "index"))
		return read_number(c, name, value, &q->index);
	else if (slice_is(name, "flags"))
		return read_number(c, name, value, &q->flags);
	else if (slice_is(name, "wait"))
		return read_wait(c, value, &q->wait_ns);
	else if (slice_is(name, "acquire") || slice_is(name, "release"))
		q->refused = "sessions and locks are not supported: use ?cas=";
	else if (slice_is(name, "dc") && value.len && !slice_is(value, CONSUL_DATACENTER))
		q->refused = "datacenters are not supported: ask a manager of the other swarm";
	if (!slice_is(name, "cas"))
		return 0;
	q->has_cas = 1;
	return read_number(c, name, value, &q->cas);
}

/* Returns 0, or -1 after replying with an error. */
static int read_query(struct call *c, struct query *q)
{
	struct slice rest = c->query, name, value;

	*q = (struct query){ .wait_ns = WAIT_S * SECOND_NS };
	while (http_query_next(&rest, c->turn->arena, &name, &value) == 1) {
		if (read_parameter(c, q, name, value) < 0)
			return -1;
	}
	if (q->refused)
		fail(c, 400, "%s", q->refused);
	else if (q->stale && q->consistent)
		fail(c, 400, "Cannot specify ?stale with ?consistent, conflicting semantics.");
	else
		return 0;
	return -1;
}

/* Reads the key; a prefix may be empty. Returns 0, or -1 after replying with an error. */
static int read_kv_key(struct call *c, int is_prefix, struct slice *key)
{
	*key = slice_of(c->ref);
	if (key->len == 0 && !is_prefix)
		fail(c, 400, "Missing key name");
	else if (key->len > KV_KEY_MAX)
		fail(c, 400, "the key is longer than %d bytes", KV_KEY_MAX);
	else
		return 0;
	return -1;
}

/* ---- reads ---- */

/* Adds Consul's headers; its clients may read Knownleader and LastContact. */
struct slice kv_headers(struct call *c, uint64_t index, const char *more)
{
	return slice_of(arena_printf(c->turn->arena, "X-Consul-Index: %llu\r\n"
				     "X-Consul-Knownleader: %s\r\nX-Consul-Lastcontact: 0\r\n%s",
				     (unsigned long long)index, c->turn->ready ? "true" : "false",
				     more));
}

enum api_outcome kv_reply(struct call *c, int status, uint64_t index, struct slice type,
			  struct slice body)
{
	struct effect_reply *x = &effects_add(c->turn->fx, EFFECT_REPLY)->reply;
	const char *sandbox = slice_is(type, "text/plain") ?
		"X-Content-Type-Options: nosniff\r\nContent-Security-Policy: sandbox\r\n" : "";

	x->to = c->from;
	x->status = status;
	x->headers = arena_copy(&c->turn->fx->arena, kv_headers(c, index, sandbox));
	x->type = type;
	x->body = arena_copy(&c->turn->fx->arena, body);
	return API_REPLIED;
}

static void write_pair(struct body *b, const struct pair *p)
{
	struct json_writer *w = &b->w;

	json_open_object(w);
	json_put_u64(w, "LockIndex", 0);
	json_put_slice(w, "Key", pair_key(p));
	json_put_u64(w, "Flags", p->flags);
	json_write_key(w, "Value");
	if (pair_value(p).len == 0) {
		json_write_null(w);
	} else {
		json_write_raw(w, SLICE("\""));
		base64_encode(pair_value(p), &b->text);
		buf_add_char(&b->text, '"');
	}
	json_put_u64(w, "CreateIndex", p->create);
	json_put_u64(w, "ModifyIndex", p->modify);
	json_close_object(w);
}

static enum api_outcome reply_pair(struct call *c, const struct query *q, struct slice key,
				   uint64_t index)
{
	const struct pair *p = pairs_find(&c->turn->state->kv.pairs, key);
	struct body b;

	if (!p)
		return kv_reply(c, 404, index, (struct slice){ NULL, 0 },
				(struct slice){ NULL, 0 });
	if (q->raw)
		return kv_reply(c, 200, index, SLICE("text/plain"), pair_value(p));
	body_begin(&b);
	json_open_array(&b.w);
	write_pair(&b, p);
	json_close_array(&b.w);
	(void)kv_reply(c, 200, index, SLICE("application/json"), buf_slice(&b.text));
	buf_done(&b.text);
	return API_REPLIED;
}

/* ---- lists: all pairs as they were at one moment ---- */

static int write_pairs(struct call *c, struct listing *l)
{
	const struct pair *p;

	(void)c;
	while (listing_has_room(l)) {
		if (!kv_view_next(&l->view, &p))
			return 0;
		if (p)
			write_pair(&l->body, p);
	}
	return 1;
}

/* Returns the key up to and including the first separator after the prefix. */
static struct slice cut_key(struct slice key, size_t prefix_len, struct slice separator)
{
	for (size_t i = prefix_len; separator.len && i + separator.len <= key.len; i++) {
		if (memcmp(key.data + i, separator.data, separator.len) == 0)
			return (struct slice){ key.data, i + separator.len };
	}
	return key;
}

static int write_keys(struct call *c, struct listing *l)
{
	const struct pair *p;

	(void)c;
	while (listing_has_room(l)) {
		struct slice key;

		if (!kv_view_next(&l->view, &p))
			return 0;
		if (!p)
			continue;
		key = cut_key(pair_key(p), l->view.prefix_len, l->separator);
		if (buf_slice(&l->last).len && slice_equal(key, buf_slice(&l->last)))
			continue;
		json_write_string(&l->body.w, key);
		buf_reset(&l->last);
		buf_add_slice(&l->last, key);
	}
	return 1;
}

static enum api_outcome reply_below(struct call *c, const struct query *q, struct slice prefix,
				    uint64_t index)
{
	const struct kv *kv = &c->turn->state->kv;
	struct listing *l;

	if (!pair_is_below(pairs_from(&kv->pairs, prefix), prefix))
		return kv_reply(c, 404, index, (struct slice){ NULL, 0 },
				(struct slice){ NULL, 0 });
	l = listing_new(c, q->keys ? write_keys : write_pairs);
	l->end = "";
	l->separator = arena_copy(&l->arena, q->separator);
	kv_view_begin(&l->view, kv, prefix, c->turn->state->applied);
	return listing_reply(c, l, kv_headers(c, index, ""));
}

static enum api_outcome park_read(struct call *c, const struct query *q, struct slice key)
{
	struct kv_wait wait = {
		.request = c->from, .index = q->index, .below = q->recurse || q->keys,
		.key = key, .target = c->request->target,
		.deadline_ms = c->turn->now_ms + (uint64_t)(q->wait_ns / 1000000),
	};

	if (wait.target.len > KV_WATCH_TARGET_MAX)
		return fail(c, 414, "the path is longer than %d bytes", KV_WATCH_TARGET_MAX);
	if (kv_watch_add(&c->api->watch, &wait) < 0)
		return fail(c, 503, "too many requests wait for a change: try again");
	return API_WAITS;
}

int kv_blocks(struct call *c, struct slice key, uint64_t index, enum api_outcome *outcome)
{
	struct query q;

	*outcome = API_REPLIED;
	if (read_query(c, &q) < 0)
		return 1;
	if (!q.index || index > q.index || c->resumed)
		return 0;
	*outcome = park_read(c, &q, key);
	return 1;
}

enum api_outcome kv_read(struct call *c)
{
	const struct kv *kv = &c->turn->state->kv;
	struct query q;
	struct slice key;
	uint64_t index;

	if (read_query(c, &q) < 0)
		return API_REPLIED;
	if (!c->turn->ready && !q.stale)
		return fail_not_ready(c);
	if (read_kv_key(c, q.recurse || q.keys, &key) < 0)
		return API_REPLIED;
	index = q.recurse || q.keys ? kv_index_below(kv, key) : kv_index(kv, key);
	if (q.index && index <= q.index && !c->resumed)
		return park_read(c, &q, key);
	if (q.recurse || q.keys)
		return reply_below(c, &q, key, index);
	return reply_pair(c, &q, key, index);
}

/* ---- writes ---- */

static enum api_outcome propose_kv(struct call *c, const struct kv_command *command)
{
	struct arena *a = c->turn->arena;
	struct entry e = { .type = ENTRY_KV, .id = c->turn->request_id };

	e.payload = kv_command_build(a, command);
	c->turn->entry = entry_build(a, &e);
	return API_KV;
}

enum api_outcome kv_write(struct call *c)
{
	struct kv_command command = { .value = c->request->body };
	struct query q;

	if (read_query(c, &q) < 0 || read_kv_key(c, 0, &command.key) < 0)
		return API_REPLIED;
	if (c->request->body.len > KV_VALUE_MAX)
		return fail(c, 413, "Request body(%zu bytes) too large, max size: %d bytes",
			    c->request->body.len, KV_VALUE_MAX);
	command.verb = q.has_cas ? KV_PUT_CAS : KV_PUT;
	command.flags = q.flags;
	command.index = q.cas;
	return propose_kv(c, &command);
}

enum api_outcome kv_delete(struct call *c)
{
	struct kv_command command = { 0 };
	struct query q;

	if (read_query(c, &q) < 0 || read_kv_key(c, q.recurse, &command.key) < 0)
		return API_REPLIED;
	if (q.recurse && q.has_cas)
		return fail(c, 400, "Conflicting flags: recurse and cas");
	command.verb = q.recurse ? KV_DELETE_TREE : q.has_cas ? KV_DELETE_CAS : KV_DELETE;
	command.index = q.cas;
	return propose_kv(c, &command);
}

enum api_outcome kv_method(struct call *c)
{
	return fail(c, 405, "method %.*s not allowed: GET, PUT and DELETE are",
		    SLICE_ARGS(c->request->method));
}
