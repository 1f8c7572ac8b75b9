/* Implements call.h. */
#include "applets/machine/call.h"
#include <string.h>
#include "applets/machine/driver.h"
#include "base/timefmt.h"
#include "http/url.h"

enum { PAUSE_MAX_S = 30 };

const char *call_encode(struct machine *m, const char *text)
{
	struct buf out;
	const char *result;

	buf_init(&out, 3 * strlen(text) + 1);
	http_url_encode(&out, slice_of(text));
	result = arena_str(m->arena, buf_slice(&out));
	buf_done(&out);
	return result;
}

/* Returns 1 if repeating the request does no harm: every method but POST (RFC 9110, 9.2.2). */
static int may_repeat(const struct call *c)
{
	return c->form || !c->method || strcmp(c->method, "POST") != 0;
}

/* Returns 1 unless the provider has refused the request, or cannot have received it. */
static int may_have_worked(const struct call *c, int err)
{
	return err == 0 || err == ERR_IO || err == ERR_TIMEOUT || err == ERR_CORRUPT ||
		(err == ERR_LIMIT && !c->status);
}

/* Returns the number of attempts that this error deserves. */
static int tries_for(const struct call *c, int err)
{
	int tries = c->tries ? c->tries : CALL_TRIES;

	if (c->status && (err == ERR_LIMIT || err == ERR_LOCKED))
		return tries == 1 ? 1 : 2 * tries;
	if (err == ERR_UNAVAILABLE ||
	    (may_repeat(c) && (err == ERR_IO || err == ERR_TIMEOUT || err == ERR_CORRUPT)))
		return tries;
	return 1;
}

bool call_is_sold_out(const char *code, const char *message)
{
	/* Only its text tells this refusal from a wrong name or image. */
	if (strcmp(code, "invalid_input") == 0)
		return strcmp(message, "unsupported location for server type") == 0;
	return strcmp(code, "resource_unavailable") == 0 || strcmp(code, "placement_error") == 0;
}

/* Converts a provider's error to one of ours, with the provider's own text: "message", or
 * "error.message". */
static int status_error(struct machine *m, struct call *c, struct slice body, struct errmsg *msg)
{
	/* The last row that matches counts. The codes are Hetzner's. */
	static const struct {
		int status, err;
		const char *code;
	} errors[] = {
		{ 401, ERR_DENIED, NULL }, { 403, ERR_DENIED, NULL }, { 404, ERR_NOT_FOUND, NULL },
		{ 409, ERR_EXISTS, NULL }, { 410, ERR_NOT_FOUND, NULL }, { 429, ERR_LIMIT, NULL },
		{ 0, ERR_LOCKED, "conflict" }, { 0, ERR_LOCKED, "locked" },
		{ 0, ERR_INVALID, "resource_limit_exceeded" },
		{ 0, ERR_INVALID, "deprecated_api_endpoint" },
	};
	const struct tree *answer = tree_parse(m->arena, body, NULL);
	const char *text = tree_text(answer, "message");
	int err = c->status >= 500 ? ERR_IO :
		c->status == c->busy_status ? ERR_LOCKED : ERR_INVALID;

	if (!*text)
		text = tree_text(answer, "error.message");
	c->code = tree_text(answer, "error.code");
	for (size_t i = 0; i < sizeof(errors) / sizeof(*errors); i++)
		if (errors[i].code ? strcmp(errors[i].code, c->code) == 0 :
				     errors[i].status == c->status)
			err = errors[i].err;
	if (call_is_sold_out(c->code, text))
		err = ERR_FULL;
	if (err == ERR_NOT_FOUND && !*text)
		return errmsg_set(msg, ERR_INVALID, "another server has answered (HTTP status %d): "
			"check the address of the API", c->status);
	return errmsg_set(msg, err, "%s (HTTP status %d)", *text ? text : err_text(err), c->status);
}

static int parse_json_answer(struct machine *m, struct call *c, struct slice body,
			     struct errmsg *msg)
{
	if (!slice_trim(body).len)
		return 0;
	c->answer = tree_parse(m->arena, body, msg);
	return c->answer ? 0 : errmsg_prefix(msg, ERR_CORRUPT, "its answer is not JSON");
}

/* Makes one attempt. Saves the intent first: this process may not live to read the answer. */
static int attempt_call(struct machine *m, struct call *c, const struct remote_request *r,
			struct remote_answer *answer, struct errmsg *msg)
{
	int64_t was_pending = c->pending ? driver_number(m, c->pending) : 0;
	int err;

	if (c->pending) {
		driver_set_number(m, c->pending, 1);
		driver_set_number(m, CALL_TIME, m->world->wall_ns(m->world) / SECOND_NS);
		if (machine_save(m, msg) < 0) {
			driver_set_number(m, c->pending, was_pending);
			return ERR_INVALID;
		}
	}
	err = m->world->exchange(m->world, r, m->arena, answer, msg);
	c->status = err < 0 ? 0 : answer->status;
	c->is_unknown_host = err == ERR_NOT_FOUND;
	if (err == ERR_NOT_FOUND)	/* a host name or a file here, not the object */
		err = ERR_INVALID;
	if (err == 0)
		err = (c->status / 100 == 2 ? c->parse : c->explain)(m, c, answer->body, msg);
	if (c->pending && !may_have_worked(c, err))
		driver_set_number(m, c->pending, was_pending);
	return err;
}

static int send_call(struct machine *m, struct call *c, const struct remote_request *r,
		     struct remote_answer *answer, struct errmsg *msg)
{
	uint64_t pause_s = 1;

	for (int i = 1;; i++, pause_s = 2 * pause_s < PAUSE_MAX_S ? 2 * pause_s : PAUSE_MAX_S) {
		int err;

		*answer = (struct remote_answer){ .status = 0 };
		c->status = 0;
		c->code = "";
		c->answer = NULL;
		if (c->rate_limit && !m->skips_rate_limit && rate_limit_wait(m, c->rate_limit))
			break;
		err = attempt_call(m, c, r, answer, msg);
		if (i >= tries_for(c, err) || answer->retry_after_s > CALL_WAIT_MAX_S)
			return err < 0 ? errmsg_prefix(msg, err, "%s", c->provider) : 0;
		if (answer->retry_after_s > pause_s)
			machine_say(m, "%s asks us to wait for %u s", c->provider,
				answer->retry_after_s);
		if (m->world->wait(m->world, 1000 * (answer->retry_after_s > pause_s ?
						     answer->retry_after_s : pause_s)))
			break;
	}
	return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
}

int call_form(struct machine *m, struct call *c, struct errmsg *msg)
{
	const struct remote_request r = {
		.method = "POST", .url = c->url, .headers = c->headers, .body = slice_of(c->form),
		.content_type = CALL_FORM,
	};
	struct remote_answer got;

	return send_call(m, c, &r, &got, msg);
}

int call_provider(struct machine *m, struct call *c, struct tree **answer, struct errmsg *msg)
{
	struct remote_request r = { .method = c->method ? c->method : "GET", .url = c->url };
	struct remote_answer got;
	struct buf body;
	int err;

	if (c->token && c->token[strcspn(c->token, "\r\n")])
		return errmsg_set(msg, ERR_DENIED, "%s: the token has more than one line",
			c->provider);
	buf_init(&body, WORLD_OUTPUT_MAX);
	if (c->body)
		tree_write(c->body, 0, &body);
	r.body = buf_slice(&body);
	if (c->token)
		r.headers = arena_printf(m->arena, "Authorization: Bearer %s\r\n", c->token);
	c->parse = parse_json_answer;
	c->explain = status_error;
	err = send_call(m, c, &r, &got, msg);
	buf_done(&body);
	if (err == 0 && answer)
		*answer = c->answer;
	return err;
}
