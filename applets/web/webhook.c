/* Implements webhook.h. Errors reach `health` and the log, whose readers may not know the URL. */
#include "applets/web/webhook.h"
#include "codec/base64.h"
#include "http/proxy.h"
#include "http/url.h"
#include "model/settings.h"

#define AZURE_FLOW "/triggers/manual/paths/invoke"

enum {
	CHAT_TEXT_MAX = 1900, /* bytes; Discord takes 2000 characters, the others more */
	FLOW_JSON_MAX = 20000, /* with the card, that is within the 28 KB of Teams */
	REASON_MAX = 160,
	SECRET_MIN = 4, /* shorter words of a URL are not hidden */
};

/* Moves the URL's login into a header. */
static void split_hook_login(struct arena *a, struct remote_request *r)
{
	const char *host = strstr(r->url, "://");
	const size_t start = host ? (size_t)(host - r->url) + 3 : 0;
	struct slice login = { r->url + start, strcspn(r->url + start, "/") };
	struct buf coded;

	while (login.len && login.data[login.len - 1] != '@')
		login.len--;
	if (!login.len)
		return;
	r->url = arena_printf(a, "%.*s%s", (int)start, r->url, login.data + login.len);
	login.len--;
	(void)http_url_decode(a, login, &login); /* else its % is meant as it stands */
	buf_init(&coded, CLI_TEXT_MAX);
	base64_encode(login, &coded);
	r->headers = arena_printf(a, "Authorization: Basic %s\r\n", buf_str(&coded));
	buf_wipe(&coded);
	buf_done(&coded);
}

/* Paths count rather than hosts, of which each service has several. Discord's .../slack and ntfy's
 * templates read our JSON. */
static enum notify_format guess_hook_format(const char *host, const char *target)
{
	const char *webhooks = strstr(target, "/webhooks/");
	struct slice rest = slice_of(webhooks ? webhooks + strlen("/webhooks/") : "");

	if (slice_has_prefix(slice_of(target), "/api/") &&
	    slice_to_u64(slice_cut(&rest, '/'), UINT64_MAX, &(uint64_t){ 0 }) == 0 && rest.len)
		return strstr(rest.data, "/slack") ? NOTIFY_SLACK : NOTIFY_DISCORD;
	if (strcmp(host, "hooks.slack.com") == 0 ||
	    slice_has_prefix(slice_of(target), "/services/T"))
		return NOTIFY_SLACK;
	if (strstr(target, AZURE_FLOW) || strstr(target, "/webhookb2/"))
		return NOTIFY_TEAMS;
	if (strstr(host, "ntfy") && !strstr(target, "tpl=") && !strstr(target, "template="))
		return NOTIFY_NTFY;
	return NOTIFY_JSON;
}

/* Escapes the markup of the chat. Discord leaves an underscore within a word alone. */
static struct slice escape_chat_text(struct arena *a, enum notify_format format, struct slice text)
{
	struct buf out;

	buf_init(&out, CLI_TEXT_MAX);
	for (size_t i = 0; i < text.len; i++) {
		const char c = text.data[i];

		if (format == NOTIFY_SLACK && strchr("&<>", c))
			buf_add_str(&out, c == '&' ? "&amp;" : c == '<' ? "&lt;" : "&gt;");
		else if (format == NOTIFY_DISCORD && strchr("\\*~|`", c))
			buf_printf(&out, "\\%c", c);
		else
			buf_add_char(&out, c);
	}
	text = arena_copy(a, buf_slice(&out));
	buf_done(&out);
	return text;
}

/* Cuts after a line; only the first line may be cut between two characters. */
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

/* Completes an open object. A text block of Teams ignores single line breaks. */
static void write_teams_card(struct buf *body, struct arena *a, struct slice text)
{
	struct json_writer w;

	buf_add_str(body,
		    "\"type\":\"message\",\"attachments\":[{\"contentUrl\":null,"
		    "\"contentType\":\"application/vnd.microsoft.card.adaptive\",\"content\":{"
		    "\"$schema\":\"http://adaptivecards.io/schemas/adaptive-card.json\","
		    "\"type\":\"AdaptiveCard\",\"version\":\"1.2\",\"body\":");
	json_begin(&w, body);
	json_open_array(&w);
	while (text.len)
		json_printf(&w, "{'type':'TextBlock','wrap':true,'text':%s}",
			    arena_str(a, slice_cut(&text, '\n')));
	json_close_array(&w);
	buf_add_str(body, "}}]}");
}

/* names: a parameter's spellings, with blanks. */
static bool has_url_parameter(struct arena *a, const char *url, struct slice names)
{
	while (names.len) {
		const char *name = arena_str(a, slice_cut(&names, ' '));

		if (strstr(url, arena_printf(a, "?%s=", name)) ||
		    strstr(url, arena_printf(a, "&%s=", name)))
			return true;
	}
	return false;
}

static void fill_hook_request(struct arena *a, enum notify_format format,
			      const struct hook_message *m, struct remote_request *r)
{
	const char *text = fit_chat_text(a, escape_chat_text(a, format, m->text));
	struct json_writer w;
	struct buf body;

	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	switch (format) {
	case NOTIFY_AUTO:
	case NOTIFY_JSON:
		buf_add_slice(&body, m->json);
		break;
	case NOTIFY_SLACK:
		json_printf(&w, "{'text':%s,'mrkdwn':false}", text);
		break;
	case NOTIFY_DISCORD:
		json_printf(&w, "{'content':%s,'allowed_mentions':{'parse':[]}}", text);
		/* Otherwise Discord answers before it knows whether the message is saved. */
		if (!strstr(r->url, "wait="))
			r->url = arena_printf(a, "%s%cwait=true", r->url,
					      strchr(r->url, '?') ? '&' : '?');
		break;
	case NOTIFY_TEAMS:
		/* The user's own flow has such a URL, too, and reads the members for programs. */
		if (m->format == NOTIFY_AUTO && strstr(r->url, AZURE_FLOW) &&
		    m->json.len <= FLOW_JSON_MAX)
			buf_printf(&body, "%.*s,", (int)m->json.len - 1, m->json.data);
		else
			buf_add_char(&body, '{');
		write_teams_card(&body, a, slice_of(text));
		break;
	case NOTIFY_NTFY:
		buf_add_str(&body, text);
		r->content_type = "text/plain; charset=utf-8";
		/* A header would override the user's own parameter. */
		if (!has_url_parameter(a, r->url, SLICE("x-title title t")))
			r->headers = arena_printf(a, "%sX-Title: swarmbox\r\n", r->headers);
		if (m->is_critical &&
		    !has_url_parameter(a, r->url, SLICE("x-priority priority prio p")))
			r->headers = arena_printf(a, "%sX-Priority: high\r\n", r->headers);
		break;
	}
	r->body = arena_copy(a, buf_slice(&body));
	buf_done(&body);
}

/* Returns a refusal's start in one line. Servers quote the target, whose words are secret. */
static const char *show_hook_reason(struct arena *a, struct slice body, const char *target)
{
	char *reason = arena_str(a, slice_trim(body));

	for (size_t n; *target; target += n ? n : 1) {
		n = strcspn(target, "/?&=%");
		const char *word = arena_str(a, (struct slice){ target, n });

		for (char *at = strstr(reason, word); at && n >= SECRET_MIN;
		     at = strstr(at + n, word))
			memset(at, '*', n);
	}
	for (char *at = reason; *at; at++) {
		if (*at < ' ' || *at > '~')
			*at = ' ';
	}
	return arena_printf(a, "%s%.*s", *reason ? ": " : "", REASON_MAX, reason);
}

int webhook_post(const struct web_edge *edge, struct arena *a, struct hook_message *m,
		 struct errmsg *msg)
{
	struct remote_request request = { .method = "POST", .url = m->url, .headers = "" };
	struct remote_answer answer;
	struct proxy_url to;

	split_hook_login(a, &request);
	if (proxy_split_url(a, request.url, &to, NULL) < 0)
		return errmsg_set(msg, ERR_INVALID,
				  "the web hook: its URL is not like "
				  "https://HOST/PATH, in ASCII and without blanks");
	const char *target = arena_str(a, to.target);

	fill_hook_request(
		a, m->format ? (enum notify_format)m->format : guess_hook_format(to.name, target),
		m, &request);
	int err = edge->exchange(&request, a, &answer, msg);

	if (err == 0 && answer.status / 100 != 2) {
		m->retry_after_s = answer.retry_after_s;
		err = errmsg_set(msg, ERR_IO, "status %d%s", answer.status,
				 show_hook_reason(a, answer.body, target));
	}
	return err < 0 ? errmsg_prefix(msg, err, "the web hook") : 0;
}
