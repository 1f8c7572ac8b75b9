/* The requests to web hooks. tests/cli/alerts.tests sends them to mocks. */
#include "applets/web/webhook.h"
#include "unit.h"

static struct arena arena;
static struct remote_request sent;

static int keep_request(const struct remote_request *r, struct arena *a,
			struct remote_answer *answer, struct errmsg *msg)
{
	(void)a;
	(void)msg;
	sent = *r;
	*answer = (struct remote_answer){ .status = 200 };
	return 0;
}

static const char *body_for(const char *url, const char *text)
{
	const struct web_edge edge = { .exchange = keep_request };
	const struct hook_message m = { url, 0, SLICE("{}"), slice_of(text), 1 };

	return webhook_post(&edge, &arena, &m, NULL) == 0 ? arena_str(&arena, sent.body) : "";
}

TEST(ntfy_gets_text_and_a_priority_unless_the_url_has_its_own)
{
	CHECK_STR(body_for("https://ntfy.example.org/topic", "a\nb"), "a\nb");
	CHECK_STR(sent.headers, "X-Title: swarmbox\r\nX-Priority: high\r\n");
	CHECK_STR(body_for("https://ntfy.sh/topic?title=shop&priority=5", "a"), "a");
	CHECK_STR(sent.headers, "");
	arena_done(&arena);
}

TEST(other_hooks_keep_the_body_for_programs)
{
	CHECK_STR(body_for("https://chat.example.org/hooks/1234", "a"), "{}");
	CHECK_STR(body_for("https://example.org/api/webhooks/swarm/1", "a"), "{}");
	CHECK_STR(body_for("https://example.org/api/webhooks/12", "a"), "{}");
	CHECK_STR(body_for("https://ntfy.sh/topic?tpl=yes&m={{.text}}", "a"), "{}");
	arena_done(&arena);
}

TEST(a_chat_gets_whole_lines_up_to_its_limit_and_the_number_of_the_rest)
{
	const char *text = arena_printf(&arena, "%0900d\n%0900d\n%0900d\nlast", 1, 2, 3);

	CHECK_STR(body_for("https://ntfy.sh/topic", text),
		  arena_printf(&arena, "%0900d\n%0900d\nand 2 more: see 'swarmbox health'", 1, 2));
	arena_done(&arena);
}
