/* Implements chat_text.h. Where a chat's markup has no escape, an invisible character splits it. */
#include "applets/swarm/health/chat_text.h"
#include "applets/lib/cli/cli.h"
#include "base/ascii.h"

#define ZERO_WIDTH_SPACE "\u200b"

enum { CHAT_TEXT_MAX = 1900 }; /* bytes; Discord takes 2000 characters, the others more */

static void add_html_character(struct buf *out, char c)
{
	if (c == '&')
		buf_add_str(out, "&amp;");
	else if (c == '<')
		buf_add_str(out, "&lt;");
	else if (c == '>')
		buf_add_str(out, "&gt;");
	else
		buf_add_char(out, c);
}

static bool follows_word(struct slice text, size_t i)
{
	return i > 0 && ascii_is_alnum(text.data[i - 1]);
}

/* An underscore after a letter does not start emphasis, and escaping it would break a URL. */
static bool is_discord_markup(struct slice text, size_t i)
{
	if (text.data[i] == '_')
		return !follows_word(text, i);
	return strchr("\\*~|`[<", text.data[i]) != nullptr;
}

static void add_chat_character(struct buf *out, enum notify_format format, struct slice text,
			       size_t i)
{
	const char c = text.data[i];

	switch (format) {
	case NOTIFY_SLACK:
		add_html_character(out, c);
		/* Mattermost accepts Slack's format, and treats @all in plain text as a mention. */
		if (c == '@' && !follows_word(text, i))
			buf_add_str(out, ZERO_WIDTH_SPACE);
		break;
	case NOTIFY_TELEGRAM:
		add_html_character(out, c);
		break;
	case NOTIFY_DISCORD:
		if (is_discord_markup(text, i))
			buf_add_char(out, '\\');
		buf_add_char(out, c);
		break;
	case NOTIFY_GOOGLE_CHAT:
		buf_add_char(out, c);
		/* These would begin a mention such as <users/all>, or end the block of code. */
		if (c == '<' || c == '`')
			buf_add_str(out, ZERO_WIDTH_SPACE);
		break;
	case NOTIFY_AUTO:
	case NOTIFY_JSON:
	case NOTIFY_TEAMS:
	case NOTIFY_NTFY:
	case NOTIFY_GOTIFY:
		buf_add_char(out, c);
		break;
	}
}

/* Shortens a text to CHAT_TEXT_MAX at a line break. Only the first line may be cut in the middle,
 * between two characters. */
static const char *fit_chat_text(struct arena *a, struct slice text)
{
	size_t len = CHAT_TEXT_MAX, more = 0;

	if (text.len <= len)
		return arena_str(a, text);
	const bool has_line = slice_find(text, '\n') <= len;

	while (len && (has_line ? text.data[len] != '\n' : (text.data[len] & 0xc0) == 0x80))
		len--;
	for (size_t i = len; i < text.len; i++)
		more += text.data[i] == '\n';
	if (!more)
		return arena_printf(a, "%.*s...", (int)len, text.data);
	return arena_printf(a, "%.*s\nand %zu more: see 'swarmbox health'", (int)len, text.data,
			    more);
}

const char *chat_text_build(struct arena *a, enum notify_format format, struct slice lines)
{
	struct buf escaped;

	buf_init(&escaped, CLI_TEXT_MAX);
	for (size_t i = 0; i < lines.len; i++)
		add_chat_character(&escaped, format, lines, i);
	const char *text = fit_chat_text(a, buf_slice(&escaped));

	buf_done(&escaped);
	if (format == NOTIFY_GOOGLE_CHAT)
		return arena_printf(a, "```\n%s\n```", text);
	/* Outside a code block, Telegram treats @NAME as a mention, and /PATH as a command. */
	if (format == NOTIFY_TELEGRAM)
		return arena_printf(a, "<pre>%s</pre>", text);
	return text;
}
