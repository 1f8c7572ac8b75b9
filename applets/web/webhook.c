/* Implements webhook.h. Errors reach `health` and the log, whose readers may not know the URL. */
#include "applets/web/webhook.h"
#include "codec/base64.h"
#include "http/proxy.h"
#include "http/url.h"
#include "model/settings.h"

enum {
	CHAT_TEXT_MAX = 1900, /* bytes; Discord takes 2000 characters, the others more */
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
	if (strstr(target, "/triggers/manual/paths/invoke") || strstr(target, "/webhookb2/"))
		return NOTIFY_TEAMS;
	if (strstr(host, "ntfy") && !strstr(target, "tpl=") && !strstr(target, "template="))
		return NOTIFY_NTFY;
	return NOTIFY_JSON;
}

static const char *fit_chat_text(struct arena *a, struct slice text)
{
	size_t len = CHAT_TEXT_MAX, more = 0;

	if (text.len <= len)
		return arena_str(a, text);
	while (len && text.data[len] != '\n')
		len--;
	for (size_t i = len; i < text.len; i++)
		more += text.data[i] == '\n';
	return arena_printf(a, "%.*s\nand %zu more: see 'swarmbox health'", (int)len, text.data,
			    more);
}

/* A text block of Teams ignores single line breaks. */
static void write_teams_card(struct buf *body, struct arena *a, struct slice text)
{
	struct json_writer w;

	buf_add_str(body,
		    "{\"type\":\"message\",\"attachments\":[{\"contentUrl\":null,"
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

static void fill_hook_request(struct arena *a, enum notify_format format,
			      const struct hook_message *m, struct remote_request *r)
{
	const char *text = fit_chat_text(a, m->text);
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
		write_teams_card(&body, a, slice_of(text));
		break;
	case NOTIFY_NTFY:
		buf_add_str(&body, text);
		r->content_type = "text/plain; charset=utf-8";
		/* A header would override the user's own parameter. */
		r->headers = arena_printf(a, "%s%s%s", r->headers,
					  strstr(r->url, "title=") ? "" : "X-Title: swarmbox\r\n",
					  m->is_critical && !strstr(r->url, "priority=") ?
						  "X-Priority: high\r\n" :
						  "");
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

int webhook_post(const struct web_edge *edge, struct arena *a, const struct hook_message *m,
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

	if (err == 0 && answer.status / 100 != 2)
		err = errmsg_set(msg, ERR_IO, "status %d%s", answer.status,
				 show_hook_reason(a, answer.body, target));
	return err < 0 ? errmsg_prefix(msg, err, "the web hook") : 0;
}
