/* The requests to web hooks. tests/cli/alerts.tests sends them to mocks. */
#include "applets/swarm/health/webhook.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/settings.h"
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
	const struct alert_io edge = { .exchange = keep_request };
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
	CHECK_STR(body_for("https://example.org/message", "a"), FOR_PROGRAMS);
	CHECK_STR(body_for("https://example.org/bots/1?token=x", "a"), FOR_PROGRAMS);
	CHECK_STR(body_for("https://example.org/v1/spaces/a", "a"), FOR_PROGRAMS);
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
	CHECK(strstr(body, "{\"type\":\"TextRun\",\"text\":\"a\"}"));
	struct hook_message large = { .url = "https://a.example/triggers/manual/paths/invoke",
				      .json = slice_of(
					      arena_printf(&arena, "{\"text\":\"%028000d\"}", 1)),
				      .text = SLICE("a") };

	CHECK_INT(
		webhook_post(&(struct alert_io){ .exchange = keep_request }, &arena, &large, NULL),
		0);
	CHECK(sent.body.len < 28000);
	arena_done(&arena);
}

#define ZERO_WIDTH "\u200b"
#define GOOGLE	   "https://chat.googleapis.com/v1/spaces/AAQA/messages?key=k&token=t%3D"
#define TELEGRAM   "https://api.telegram.org/bot1:k/sendMessage"

TEST(discord_gets_no_hidden_link_and_no_emphasis_also_at_its_url_for_slack)
{
	CHECK_STR(body_for("https://discord.com/api/webhooks/1/x/slack?thread_id=7",
			   "[a](b) _c_ <@1>"),
		  "{\"content\":\"\\\\[a](b) \\\\_c_ \\\\<@1>\","
		  "\"allowed_mentions\":{\"parse\":[]}}");
	CHECK_STR(sent.url, "https://discord.com/api/webhooks/1/x?thread_id=7&wait=true");
	arena_done(&arena);
}

TEST(slacks_body_mentions_nobody_and_leaves_a_digest_alone)
{
	CHECK_STR(body_for("https://hooks.slack.com/services/T1/B1/x", "<!here> @all a@sha256"),
		  "{\"text\":\"&lt;!here&gt; @" ZERO_WIDTH "all a@sha256\",\"mrkdwn\":false}");
	arena_done(&arena);
}

TEST(google_chat_gets_only_a_block_of_code_that_the_text_cannot_end)
{
	CHECK_STR(body_for(GOOGLE, "*.a``<users/all>"),
		  "{\"text\":\"```\\n*.a`" ZERO_WIDTH "`" ZERO_WIDTH "<" ZERO_WIDTH
		  "users/all>\\n```\"}");
	CHECK_STR(sent.url, GOOGLE);
	CHECK(strstr(body_for(GOOGLE, arena_printf(&arena, "%03000d\nb", 1)), "health'\\n```\"}"));
	arena_done(&arena);
}

TEST(gotify_gets_a_priority_by_the_severity)
{
	struct hook_message warning = {
		"https://a.example/", NOTIFY_GOTIFY, SLICE(FOR_PROGRAMS), SLICE("a"), 0, 0
	};

	CHECK_STR(body_for("https://a.example/push/message?token=t", "*a*"),
		  "{\"leader\":\"n1\",\"message\":\"*a*\",\"priority\":8}");
	CHECK_INT(webhook_post(&(struct alert_io){ .exchange = keep_request }, &arena, &warning,
			       nullptr),
		  0);
	CHECK_STR(arena_str(&arena, sent.body), "{\"message\":\"a\",\"priority\":5}");
	arena_done(&arena);
}

TEST(telegram_gets_a_block_of_code_and_the_parameters_that_leave_the_text_alone)
{
	CHECK_STR(body_for(TELEGRAM "?parse_mode=Markdown&chat_id=%40ops&text=&message_thread_id=7",
			   "@ann </pre> &"),
		  "{\"chat_id\":\"@ops\",\"text\":\"<pre>@ann &lt;/pre&gt; &amp;</pre>\","
		  "\"parse_mode\":\"HTML\",\"message_thread_id\":\"7\"}");
	CHECK_STR(sent.url, TELEGRAM);
	CHECK(strstr(body_for(TELEGRAM "?chat_id=1", arena_printf(&arena, "%03000d", 1)),
		     "...</pre>"));
	CHECK_STR(body_for(TELEGRAM "?chat_id=", "a"), "");
	CHECK_STR(body_for("https://api.telegram.org/bot1:k?chat_id=1", "a"), "");
	arena_done(&arena);
}

static uint32_t level_of_format(const char *format)
{
	const struct cluster_spec spec = {
		.labels = { &(struct label){ NOTIFY_FORMAT_LABEL, format }, 1 }
	};

	return level_needed(&cluster_spec_table, &spec).level;
}

TEST(a_format_is_stored_only_when_every_manager_knows_it)
{
	CHECK_INT(level_of_format("ntfy"), LEVEL_OLDEST);
	CHECK_INT(level_of_format(""), LEVEL_OLDEST);
	CHECK_INT(level_of_format("telegram"), 7);
}
