/* The requests to web hooks. tests/cli/alerts.tests sends them to mocks. */
#include "applets/web/webhook.h"
#include "unit.h"

#define FOR_PROGRAMS "{\"leader\":\"n1\"}"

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
	struct hook_message m = { url, 0, SLICE(FOR_PROGRAMS), slice_of(text), 1, 0 };

	return webhook_post(&edge, &arena, &m, NULL) == 0 ? arena_str(&arena, sent.body) : "";
}

TEST(ntfy_gets_text_and_a_priority_unless_the_url_has_its_own)
{
	CHECK_STR(body_for("https://ntfy.example.org/topic", "a\nb"), "a\nb");
	CHECK_STR(sent.headers, "X-Title: swarmbox\r\nX-Priority: high\r\n");
	CHECK_STR(body_for("https://ntfy.sh/topic?title=shop&priority=5", "a"), "a");
	CHECK_STR(sent.headers, "");
	CHECK_STR(body_for("https://ntfy.sh/topic?t=shop&p=5", "a"), "a");
	CHECK_STR(sent.headers, "");
	arena_done(&arena);
}

TEST(other_hooks_keep_the_body_for_programs)
{
	CHECK_STR(body_for("https://chat.example.org/hooks/1234", "a"), FOR_PROGRAMS);
	CHECK_STR(body_for("https://example.org/api/webhooks/swarm/1", "a"), FOR_PROGRAMS);
	CHECK_STR(body_for("https://example.org/api/webhooks/12", "a"), FOR_PROGRAMS);
	CHECK_STR(body_for("https://ntfy.sh/topic?tpl=yes&m={{.text}}", "a"), FOR_PROGRAMS);
	arena_done(&arena);
}

TEST(a_chat_gets_whole_lines_up_to_its_limit_and_the_number_of_the_rest)
{
	const char *text = arena_printf(&arena, "%0900d\n%0900d\n%0900d\nlast", 1, 2, 3);

	CHECK_STR(body_for("https://ntfy.sh/topic", text),
		  arena_printf(&arena, "%0900d\n%0900d\nand 2 more: see 'swarmbox health'", 1, 2));
	arena_done(&arena);
}

TEST(a_first_line_beyond_the_limit_is_cut_between_characters)
{
	CHECK_STR(body_for("https://ntfy.sh/topic", arena_printf(&arena, "%01899d\xc3\xa4", 1)),
		  arena_printf(&arena, "%01899d...", 1));
	arena_done(&arena);
}

TEST(slack_and_discord_show_their_markup_as_text)
{
	CHECK_STR(body_for("https://hooks.slack.com/services/T1/B1/x", "a &lt; > *"),
		  "{\"text\":\"a &amp;lt; &gt; *\",\"mrkdwn\":false}");
	CHECK(strstr(body_for("https://discord.com/api/webhooks/1/x", "*.a || s_b & *.c"),
		     "\"\\\\*.a \\\\|\\\\| s_b & \\\\*.c\""));
	arena_done(&arena);
}

TEST(a_flow_at_azure_gets_the_card_and_the_members_for_programs)
{
	const char *body = body_for("https://a.example/triggers/manual/paths/invoke", "a");
	const struct json *root = NULL;

	CHECK_INT(json_parse(&arena, slice_of(body), &root, NULL), 0);
	CHECK_STR(json_text(&arena, root, "leader"), "n1");
	CHECK(json_first(json_get(root, "attachments")));
	CHECK(slice_has_prefix(slice_of(body_for("https://a.example/webhookb2/x", "a")),
			       "{\"type\":\"message\","));
	struct hook_message large = { .url = "https://a.example/triggers/manual/paths/invoke",
				      .json = slice_of(
					      arena_printf(&arena, "{\"text\":\"%028000d\"}", 1)),
				      .text = SLICE("a") };

	CHECK_INT(
		webhook_post(&(struct web_edge){ .exchange = keep_request }, &arena, &large, NULL),
		0);
	CHECK(sent.body.len < 28000);
	arena_done(&arena);
}
