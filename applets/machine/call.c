/* Implements call.h. */
#include "applets/machine/call.h"
#include <string.h>
#include "http/url.h"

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

/* Returns 1 if the error may disappear by itself. */
static int is_passing(const struct call *c, int err, int status)
{
	if (err == ERR_UNAVAILABLE || status == 429)
		return 1;
	return may_repeat(c) && (err == ERR_IO || err == ERR_TIMEOUT || status >= 500);
}

/* Converts a provider's error to one of ours, with the provider's own text: "message", or
 * "error.message". */
static int status_error(struct machine *m, const struct call *c, struct slice body,
			struct errmsg *msg)
{
	static const struct {
		int status, err;
	} codes[] = {
		{ 401, ERR_DENIED }, { 403, ERR_DENIED }, { 404, ERR_NOT_FOUND },
		{ 409, ERR_EXISTS }, { 410, ERR_NOT_FOUND }, { 429, ERR_LIMIT },
	};
	const struct tree *answer = tree_parse(m->arena, body, NULL);
	const char *text = tree_text(answer, "message");
	int err = c->status >= 500 ? ERR_UNAVAILABLE : ERR_INVALID;

	if (!*text)
		text = tree_text(answer, "error.message");
	for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++)
		if (codes[i].status == c->status)
			err = codes[i].err;
	if (err == ERR_NOT_FOUND && !*text)
		return errmsg_set(msg, ERR_INVALID, "%s: another server has answered (HTTP status "
			"%d): check the address of the API", c->provider, c->status);
	return errmsg_set(msg, err, "%s: %s (HTTP status %d)", c->provider,
		*text ? text : err_text(err), c->status);
}

static int take_call_answer(struct machine *m, const struct call *c, struct slice body,
			    struct tree **answer, struct errmsg *msg)
{
	struct tree *found = NULL;

	if (c->status / 100 != 2)
		return status_error(m, c, body, msg);
	if (answer && slice_trim(body).len) {
		found = tree_parse(m->arena, body, msg);
		if (!found)
			return errmsg_prefix(msg, ERR_CORRUPT, "%s: its answer is not JSON",
				c->provider);
	}
	if (answer)
		*answer = found;
	return 0;
}

static int send_call(struct machine *m, struct call *c, const struct remote_request *r,
		     struct remote_answer *answer, struct errmsg *msg)
{
	uint64_t pause_s = 1;

	for (int i = 1;; i++, pause_s *= 2) {
		int err;

		*answer = (struct remote_answer){ .status = 0 };
		err = m->world->exchange(m->world, r, m->arena, answer, msg);
		c->status = err < 0 ? 0 : answer->status;
		if (err == ERR_NOT_FOUND)	/* a host name or a file here, not the object */
			return ERR_INVALID;
		if (i == CALL_TRIES || !is_passing(c, err, c->status))
			return err;
		if (answer->retry_after_s > CALL_WAIT_MAX_S)
			return err;
		if (answer->retry_after_s > pause_s)
			machine_say(m, "%s asks us to wait for %u s", c->provider,
				answer->retry_after_s);
		if (m->world->wait(m->world, 1000 * (answer->retry_after_s > pause_s ?
						     answer->retry_after_s : pause_s)))
			return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
	}
}

int call_text(struct machine *m, struct call *c, struct slice *text, struct errmsg *msg)
{
	const struct remote_request r = {
		.method = "POST", .url = c->url, .headers = c->headers, .body = slice_of(c->form),
		.content_type = CALL_FORM,
	};
	struct remote_answer got;
	int err = send_call(m, c, &r, &got, msg);

	*text = got.body;
	return err < 0 ? errmsg_prefix(msg, err, "%s", c->provider) : 0;
}

int call_provider(struct machine *m, struct call *c, struct tree **answer, struct errmsg *msg)
{
	struct remote_request r = { .method = c->method ? c->method : "GET", .url = c->url };
	struct remote_answer got;
	struct buf body;
	int err;

	if (c->token && c->token[strcspn(c->token, "\r\n")])
		return errmsg_set(msg, ERR_INVALID, "%s: the token has more than one line",
			c->provider);
	buf_init(&body, WORLD_OUTPUT_MAX);
	if (c->body)
		tree_write(c->body, 0, &body);
	r.body = buf_slice(&body);
	if (c->token)
		r.headers = arena_printf(m->arena, "Authorization: Bearer %s\r\n", c->token);
	err = send_call(m, c, &r, &got, msg);
	buf_done(&body);
	return err < 0 ? errmsg_prefix(msg, err, "%s", c->provider) :
		take_call_answer(m, c, got.body, answer, msg);
}

int call_may_have_arrived(int err)
{
	return err == ERR_IO || err == ERR_TIMEOUT || err == ERR_UNAVAILABLE || err == ERR_CORRUPT;
}
