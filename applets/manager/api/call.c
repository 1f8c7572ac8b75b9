/* What the handlers of the API share: replies, errors, and the parts of a request. Implements the
 * first parts of private.h; calls no handler. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "applets/manager/api/private.h"
#include "applets/lib/model/payload.h"
#include "applets/manager/mounts/volume_alias.h"

enum { ERROR_TEXT_MAX = 2048 };	/* room for names, ids and a list of filters */

#define JSON_TYPE SLICE("application/json")

/* ---- replies ---- */

static void add_reply(struct effects *fx, struct address request, int status, struct slice body)
{
	effects_add(fx, EFFECT_REPLY)->reply = (struct effect_reply){
		.to = request, .status = status, .body = arena_copy(&fx->arena, body),
		.type = body.len ? JSON_TYPE : (struct slice){ NULL, 0 },
	};
}

void api_applied(struct effects *fx, struct address request, const struct outcome *outcome)
{
	add_reply(fx, request, outcome->status, outcome->body);
}

static void reply_error_text(struct effects *fx, struct address request, int status,
			     const char *text)
{
	struct json_writer w;
	struct buf body;

	buf_init(&body, 8 * ERROR_TEXT_MAX);
	json_begin(&w, &body);
	json_open_object(&w);
	json_put_str(&w, "message", text);
	json_close_object(&w);
	buf_add_char(&body, '\n');
	add_reply(fx, request, status, buf_slice(&body));
	buf_done(&body);
}

void api_error(struct effects *fx, struct address request, int status, const char *format, ...)
{
	char text[ERROR_TEXT_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	reply_error_text(fx, request, status, text);
}

enum api_outcome fail(struct call *c, int status, const char *format, ...)
{
	static const char before[] = " desc = ";	/* as in INVALID_ARGUMENT */
	char raw[ERROR_TEXT_MAX];
	const char *rest;
	va_list args;

	va_start(args, format);
	vsnprintf(raw, sizeof(raw), format, args);
	va_end(args);
	const char *text = volume_alias_rewrite(c->turn->arena, c->turn->state, raw);

	rest = strstr(text, before);
	rest = rest ? rest + sizeof(before) - 1 : text;
	if (c->about)
		api_error(c->turn->fx, c->from, status, "%.*s%s: %s", (int)(rest - text), text,
			  c->about, rest);
	else
		reply_error_text(c->turn->fx, c->from, status, text);
	return API_REPLIED;
}

enum api_outcome fail_text(struct call *c, int status, const char *prefix,
			   const struct errmsg *msg)
{
	return fail(c, status, "%s%s", prefix, msg->text);
}

enum api_outcome ask_engine_instead(struct call *c)
{
	if (c->about)
		return fail(c, 404, "this is not a network of the swarm: its networks have the "
			    "driver overlay");
	return fail(c, REPLY_BY_ENGINE, "the engine answers this");
}

int is_outside(const struct call *c)
{
	return !*c->api->config->node_id;
}

enum api_outcome fail_not_ready(struct call *c)
{
	if (is_outside(c))
		return fail(c, 503, "This node is not a swarm manager. Use \"docker swarm init\" "
			    "or \"docker swarm join\" to connect this node to swarm and try "
			    "again.");
	if (!c->turn->state)
		return fail(c, 503, "This node is not a swarm manager. Worker nodes can't be used "
			    "to view or modify cluster state. Please run this command on a manager "
			    "node or promote the current node to a manager.");
	return fail(c, 503, "This node is not a swarm manager. Manager is being prepared or has "
		    "trouble connecting to the cluster.");
}

void api_refused(struct effects *fx, struct address request, int err, const struct errmsg *msg)
{
	if (err == ERR_STALE)
		api_error(fx, request, 500, "%s", OUT_OF_SEQUENCE);
	else if (err == ERR_EXISTS)
		api_error(fx, request, 409, ALREADY_EXISTS "%s", msg->text);
	else if (err == ERR_LIMIT)
		api_error(fx, request, 507, "%s", msg->text);
	else
		api_error(fx, request, 500, UNKNOWN "%s", *msg->text ? msg->text : err_text(err));
}

enum api_outcome reply_later(struct call *c, int status, const char *text)
{
	c->turn->reply_status = status;
	c->turn->reply_body = slice_of(text);
	return API_PROPOSED;
}

struct effect_reply_chunk *reply_piece(struct effects *fx, struct address request,
				       struct slice body, int more)
{
	struct effect_reply_chunk *x = &effects_add(fx, EFFECT_REPLY_CHUNK)->reply_chunk;

	*x = (struct effect_reply_chunk){ request, arena_copy(&fx->arena, body), .more = more };
	return x;
}

void order_node(struct effects *fx, struct address session, const struct session_order *order)
{
	struct body b;

	body_begin(&b);
	model_encode(&b.w, &session_order_table, MODEL_STORE, order);
	effects_send_piece(fx, session, buf_slice(&b.text),
			   order->exec ? order->exec->bytes : SLICE(""));
	buf_done(&b.text);
}

void body_begin(struct body *b)
{
	buf_init(&b->text, API_BODY_MAX);
	json_begin(&b->w, &b->text);
}

enum api_outcome body_send(struct call *c, int status, struct body *b)
{
	buf_add_char(&b->text, '\n');
	if (b->text.failed)
		fail(c, 500, "the answer is larger than %d bytes", API_BODY_MAX);
	else
		add_reply(c->turn->fx, c->from, status, buf_slice(&b->text));
	buf_done(&b->text);
	return API_REPLIED;
}

enum api_outcome body_later(struct call *c, int status, struct body *b)
{
	c->turn->reply_status = status;
	c->turn->reply_body = arena_copy(c->turn->arena, buf_slice(&b->text));
	buf_done(&b->text);
	return API_PROPOSED;
}

void body_object(struct body *b, const struct table *table, const void *object,
		 struct slice members)
{
	struct json_writer w;
	struct buf text;

	if (members.len == 0) {
		model_encode(&b->w, table, MODEL_API, object);
		return;
	}
	buf_init(&text, API_BODY_MAX);
	json_begin(&w, &text);
	model_encode(&w, table, MODEL_API, object);
	if (!text.failed) {
		text.len--;	/* removes the closing brace; every object has an ID, so a comma is
				 * right */
		buf_add_char(&text, ',');
		buf_add_slice(&text, members);
		buf_add_char(&text, '}');
		json_write_raw(&b->w, buf_slice(&text));
	}
	b->text.failed |= text.failed;
	buf_done(&text);
}

/* ---- requests ---- */

const char *query_text(struct call *c, const char *name)
{
	struct slice value;

	if (http_query_find(c->query, name, c->turn->arena, &value) < 0)
		return "";
	return arena_str(c->turn->arena, value);
}

int is_going(enum object_kind kind, const void *object)
{
	if (kind == OBJECT_NETWORK)
		return ((const struct network *)object)->pending_delete;
	return (kind == OBJECT_SECRET || kind == OBJECT_CONFIG) &&
	       ((const struct payload *)object)->replaced;
}

/* Checks the content type like Docker. This also stops requests of foreign web pages: without
 * permission a browser sends a page's request body only as text or as a form. (The key-value store
 * accepts any type: a browser asks for permission before each PUT.) */
static int check_type(struct call *c)
{
	struct slice rest = c->request->type, type = slice_trim(slice_cut(&rest, ';'));

	if (c->request->body.len == 0 || slice_is_nocase(type, "application/json"))
		return 0;
	if (type.len == 0)
		fail(c, 400, "malformed Content-Type header (%.*s): mime: no media type",
		     SLICE_ARGS(c->request->type));
	else
		fail(c, 400, "unsupported Content-Type header (%.*s): must be 'application/json'",
		     SLICE_ARGS(c->request->type));
	return -1;
}

int read_body(struct call *c, const struct json **root)
{
	struct errmsg msg = { "" };

	*root = c->body;
	if (!c->about && check_type(c) < 0)
		return -1;
	if (!c->about && json_parse(c->turn->arena, c->request->body, root, &msg) < 0) {
		fail_text(c, 400, "invalid JSON: ", &msg);
		return -1;
	}
	if (json_type(*root) == JSON_OBJECT)
		return 0;
	fail(c, 400, "invalid JSON: the body must be an object");
	return -1;
}

int check_version(struct call *c, const char *noun, uint64_t stored)
{
	const char *text = query_text(c, "version");
	uint64_t version;

	if (slice_to_u64(slice_of(text), UINT64_MAX, &version) < 0) {
		fail(c, 400, "invalid %s version '%s': strconv.ParseUint: parsing \"%s\": "
		     "invalid syntax", noun, text, text);
		return -1;
	}
	if (version == stored)
		return 0;
	fail(c, 500, "%s", OUT_OF_SEQUENCE);
	return -1;
}

const char *monitor_node_name(const struct node *n)
{
	return slice_of(n->description.hostname).len ? n->description.hostname : n->meta.id;
}

const char *monitor_stack(const struct labels *labels)
{
	return labels_get(labels, "com.docker.stack.namespace");
}
