/* Implements webhook.h. Errors appear in `health` and in the log, whose readers must not learn the
 * URL. */
#include "applets/swarm/health/webhook.h"
#include "applets/swarm/health/chat_text.h"
#include "codec/base64.h"
#include "http/parse.h"
#include "http/proxy.h"
#include "http/url.h"

#define AZURE_FLOW   "/triggers/manual/paths/invoke"
#define TELEGRAM_URL "https://api.telegram.org/botTOKEN/sendMessage?chat_id=ID"

enum {
	SHARED_JSON_MAX = 20000, /* leaves room for the card within Teams' limit of 28 KB */
	REASON_MAX = 160,
	SECRET_MIN = 4, /* shorter words of a URL are not hidden */
	GOTIFY_SOUNDS = 5, /* priorities, named after what the Android app does */
	GOTIFY_VIBRATES = 8,
};

/* One message on its way. */
struct hook_post {
	struct arena *arena;
	const struct hook_message *message;
	enum notify_format format; /* never NOTIFY_AUTO */
	const char *host, *path;
	struct slice query;
	struct slice chat_id; /* of Telegram */
	struct remote_request request;
};

/* ---- the URL ---- */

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
	(void)http_url_decode(a, login, &login); /* if invalid, % is literal */
	buf_init(&coded, CLI_TEXT_MAX);
	base64_encode(login, &coded);
	r->headers = arena_printf(a, "Authorization: Basic %s\r\n", buf_str(&coded));
	buf_wipe(&coded);
	buf_done(&coded);
}

static bool has_hook_parameter(const struct hook_post *p, const char *name)
{
	return http_query_find(p->query, name, p->arena, &(struct slice){}) == 0;
}

static bool has_path_ending(const struct hook_post *p, const char *ending)
{
	const char *last = strrchr(p->path, '/');

	return last && slice_is_nocase(slice_of(last), ending);
}

static bool is_number_text(struct slice text)
{
	return slice_to_u64(text, UINT64_MAX, &(uint64_t){}) == 0;
}

/* Returns true for a path of Discord, such as /api/v10/webhooks/ID/TOKEN. */
static bool is_discord_hook(const struct hook_post *p)
{
	struct slice rest = slice_after(slice_of(strstr(p->path, "/webhooks/")), "/webhooks/");

	return slice_has_prefix(slice_of(p->path), "/api/") &&
	       is_number_text(slice_cut(&rest, '/')) && rest.len;
}

/* Returns true for Telegram's host, or for a path such as /botID:KEY/sendMessage. */
static bool is_telegram_hook(const struct hook_post *p)
{
	if (strcmp(p->host, "api.telegram.org") == 0)
		return true;
	return slice_has_prefix(slice_of(p->path), "/bot") && has_path_ending(p, "/sendMessage");
}

/* Guesses the format mostly from the URL's path, because each service has several hosts. */
static enum notify_format guess_hook_format(const struct hook_post *p)
{
	const struct slice path = slice_of(p->path);

	if (is_discord_hook(p))
		return NOTIFY_DISCORD;
	if (strcmp(p->host, "hooks.slack.com") == 0 || slice_has_prefix(path, "/services/T"))
		return NOTIFY_SLACK;
	if (strstr(p->path, AZURE_FLOW))
		return NOTIFY_TEAMS;
	if (slice_has_prefix(path, "/v1/spaces/") && has_path_ending(p, "/messages"))
		return NOTIFY_GOOGLE_CHAT;
	if (is_telegram_hook(p))
		return NOTIFY_TELEGRAM;
	/* A URL with an ntfy template gets our JSON, which the template reads. */
	if (strstr(p->host, "ntfy") && !has_hook_parameter(p, "tpl") &&
	    !has_hook_parameter(p, "template") && !has_hook_parameter(p, "x-template"))
		return NOTIFY_NTFY;
	if (has_path_ending(p, "/message") && has_hook_parameter(p, "token"))
		return NOTIFY_GOTIFY;
	return NOTIFY_JSON;
}

/* Returns the scheme, host and path. */
static const char *cut_hook_query(const struct hook_post *p)
{
	return arena_str(p->arena, (struct slice){ p->request.url, strcspn(p->request.url, "?") });
}

/* Builds the URL of Discord's own endpoint, because its Slack-compatible endpoint cannot disable
 * mentions. Without wait=true, Discord answers before it knows whether the message is saved. */
static const char *build_discord_url(const struct hook_post *p)
{
	struct slice base = slice_of(cut_hook_query(p));
	const char *wait = p->query.len ? "&wait=true" : "wait=true";

	if (has_path_ending(p, "/slack"))
		base.len -= strlen("/slack");
	return arena_printf(p->arena, "%.*s?%.*s%s", SLICE_ARGS(base), SLICE_ARGS(p->query),
			    has_hook_parameter(p, "wait") ? "" : wait);
}

/* Fills in the rest of p from the URL of p->message. */
static int read_hook_url(struct hook_post *p, struct errmsg *msg)
{
	const enum notify_format chosen = (enum notify_format)p->message->format;
	struct proxy_url to;

	p->request =
		(struct remote_request){ .method = "POST", .url = p->message->url, .headers = "" };
	split_hook_login(p->arena, &p->request);
	if (proxy_split_url(p->arena, p->request.url, &to, nullptr) < 0)
		return errmsg_set(
			msg, ERR_INVALID,
			"its URL is not like https://HOST/PATH, in ASCII and without blanks");
	p->host = to.name;
	p->query = to.target;
	p->path = arena_str(p->arena, slice_cut(&p->query, '?'));
	if (chosen == NOTIFY_AUTO && slice_has_prefix(slice_of(p->path), "/webhookb2/"))
		return errmsg_set(msg, ERR_INVALID,
				  "Microsoft has retired such connectors: create a web hook with "
				  "the app Workflows in Teams, and use its URL");
	p->format = chosen == NOTIFY_AUTO ? guess_hook_format(p) : chosen;
	if (p->format == NOTIFY_DISCORD)
		p->request.url = build_discord_url(p);
	if (p->format != NOTIFY_TELEGRAM)
		return 0;
	/* chat_id stays empty if it is absent */
	(void)http_query_find(p->query, "chat_id", p->arena, &p->chat_id);
	if (!p->chat_id.len || !has_path_ending(p, "/sendMessage"))
		return errmsg_set(msg, ERR_INVALID, "for Telegram, its URL must be " TELEGRAM_URL);
	p->request.url = cut_hook_query(p);
	return 0;
}

/* ---- the body ---- */

/* Opens the body's JSON object. If the format was guessed, the URL may belong to a user's own flow
 * or server, so the object also gets the members of the plain JSON format. */
static void open_shared_object(struct json_writer *w, const struct hook_message *m)
{
	json_open_object(w);
	if (m->format == NOTIFY_AUTO && m->json.len <= SHARED_JSON_MAX)
		json_write_members(w, (struct slice){ m->json.data + 1, m->json.len - 2 });
}

/* Writes the message as a Teams card. It uses a TextRun, because a TextBlock would interpret
 * Markdown. */
static void write_teams_card(struct json_writer *w, const struct hook_post *p, struct slice text)
{
	open_shared_object(w, p->message);
	json_printf(w, "'type':'message'");
	json_put_array(w, "attachments");
	json_open_object(w);
	json_printf(w, "'contentUrl':null,'contentType':'application/vnd.microsoft.card.adaptive'");
	json_put_object(w, "content");
	json_printf(w, "'$schema':'http://adaptivecards.io/schemas/adaptive-card.json',"
		       "'type':'AdaptiveCard','version':'1.2'");
	json_put_array(w, "body");
	while (text.len)
		json_printf(w, "{'type':'RichTextBlock','inlines':[{'type':'TextRun','text':%s}]}",
			    arena_str(p->arena, slice_cut(&text, '\n')));
	json_close_array(w);
	json_close_object(w);
	json_close_object(w);
	json_close_array(w);
	json_close_object(w);
}

/* Without a priority, the message would have its application's default of 0, which is silent. */
static void write_gotify_message(struct json_writer *w, const struct hook_post *p, const char *text)
{
	open_shared_object(w, p->message);
	json_printf(w, "'message':%s,'priority':%d", text,
		    p->message->is_critical ? GOTIFY_VIBRATES : GOTIFY_SOUNDS);
	json_close_object(w);
}

/* The URL's parameters move into the body, because in the URL they would override ours. */
static void write_telegram_message(struct json_writer *w, const struct hook_post *p,
				   const char *text)
{
	struct slice rest = p->query, name, value;

	json_open_object(w);
	json_printf(w, "'chat_id':%s,'text':%s,'parse_mode':'HTML'",
		    arena_str(p->arena, p->chat_id), text);
	while (http_query_next(&rest, p->arena, &name, &value) > 0) {
		if (!http_list_has(SLICE("chat_id,text,parse_mode,entities"), name.data))
			json_printf(w, "%s:%s", name.data, arena_str(p->arena, value));
	}
	json_close_object(w);
}

/* Returns true if the hook's URL has one of the parameters in `spellings`, which are separated by
 * blanks. */
static bool has_ntfy_parameter(const struct hook_post *p, struct slice spellings)
{
	while (spellings.len) {
		if (has_hook_parameter(p, arena_str(p->arena, slice_cut(&spellings, ' '))))
			return true;
	}
	return false;
}

/* Adds a title and a priority, unless the URL sets them: a header would override the user's
 * parameter. */
static void add_ntfy_headers(struct hook_post *p)
{
	struct remote_request *r = &p->request;

	r->content_type = "text/plain; charset=utf-8";
	if (!has_ntfy_parameter(p, SLICE("x-title title t")))
		r->headers = arena_printf(p->arena, "%sX-Title: swarmbox\r\n", r->headers);
	if (p->message->is_critical && !has_ntfy_parameter(p, SLICE("x-priority priority prio p")))
		r->headers = arena_printf(p->arena, "%sX-Priority: high\r\n", r->headers);
}

static void fill_hook_body(struct hook_post *p)
{
	const char *text = chat_text_build(p->arena, p->format, p->message->text);
	struct json_writer w;
	struct buf body;

	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	switch (p->format) {
	case NOTIFY_AUTO:
	case NOTIFY_JSON:
		buf_add_slice(&body, p->message->json);
		break;
	case NOTIFY_SLACK:
		json_printf(&w, "{'text':%s,'mrkdwn':false}", text);
		break;
	case NOTIFY_DISCORD:
		json_printf(&w, "{'content':%s,'allowed_mentions':{'parse':[]}}", text);
		break;
	case NOTIFY_TEAMS:
		write_teams_card(&w, p, slice_of(text));
		break;
	case NOTIFY_NTFY:
		buf_add_str(&body, text);
		add_ntfy_headers(p);
		break;
	case NOTIFY_GOOGLE_CHAT:
		json_printf(&w, "{'text':%s}", text); /* Google Chat refuses unknown members */
		break;
	case NOTIFY_GOTIFY:
		write_gotify_message(&w, p, text);
		break;
	case NOTIFY_TELEGRAM:
		write_telegram_message(&w, p, text);
		break;
	}
	p->request.body = arena_copy(p->arena, buf_slice(&body));
	buf_done(&body);
}

/* ---- the answer ---- */

/* Replaces each word of this part of the URL by stars. */
static void hide_url_words(struct arena *a, char *reason, const char *part)
{
	for (size_t n; *part; part += n ? n : 1) {
		n = strcspn(part, "/=%:");
		const char *word = arena_str(a, (struct slice){ part, n });

		for (char *at = strstr(reason, word); at && n >= SECRET_MIN;
		     at = strstr(at + n, word))
			memset(at, '*', n);
	}
}

/* Returns the sentence in an error of Google, Gotify or Telegram; or else the whole body. */
static struct slice find_hook_reason(struct arena *a, struct slice body)
{
	const struct json *root;

	if (json_parse(a, body, &root, nullptr) < 0)
		return body;
	const struct slice sentences[] = {
		json_string(json_get(json_get(root, "error"), "message")),
		json_string(json_get(root, "errorDescription")),
		json_string(json_get(root, "description")),
	};

	for (size_t i = 0; i < sizeof(sentences) / sizeof(*sentences); i++) {
		if (sentences[i].len)
			return sentences[i];
	}
	return body;
}

/* Returns the start of a refusal's text as one line. It hides the URL's path and parameter values,
 * which are secret, and which servers may quote. */
static const char *show_hook_reason(const struct hook_post *p, struct slice body)
{
	struct arena *a = p->arena;
	char *reason = arena_str(a, slice_trim(find_hook_reason(a, body)));

	hide_url_words(a, reason, p->path);
	for (struct slice rest = p->query; rest.len;) {
		struct slice value = slice_cut(&rest, '&');
		const struct slice name = slice_cut(&value, '=');
		const bool is_bare = !value.len || *value.data == '='; /* base64 may end in = */

		hide_url_words(a, reason, arena_str(a, is_bare ? name : value));
	}
	for (char *at = reason; *at; at++) {
		if (*at < ' ' || *at > '~')
			*at = ' ';
	}
	return arena_printf(a, "%s%.*s", *reason ? ": " : "", REASON_MAX, reason);
}

/* A Telegram group gets a new id when it becomes a supergroup. If the answer has such an id, stores
 * it in p and returns true. */
static bool follow_telegram_group(struct hook_post *p, const struct remote_answer *answer)
{
	const struct json *root;
	int64_t id;

	if (p->format != NOTIFY_TELEGRAM)
		return false;
	if (json_parse(p->arena, answer->body, &root, nullptr) < 0)
		return false;
	if (json_to_i64(json_get(json_get(root, "parameters"), "migrate_to_chat_id"), &id) < 0)
		return false;
	p->chat_id = slice_of(arena_printf(p->arena, "%jd", (intmax_t)id));
	return true;
}

static int send_hook_post(const struct alert_io *edge, struct hook_post *p,
			  struct remote_answer *answer, struct errmsg *msg)
{
	fill_hook_body(p);
	return edge->exchange(&p->request, p->arena, answer, msg);
}

int webhook_post(const struct alert_io *edge, struct arena *a, struct hook_message *m,
		 struct errmsg *msg)
{
	struct hook_post post = { .arena = a, .message = m };
	struct remote_answer answer;
	int err = read_hook_url(&post, msg);

	if (err == 0)
		err = send_hook_post(edge, &post, &answer, msg);
	if (err == 0 && follow_telegram_group(&post, &answer))
		err = send_hook_post(edge, &post, &answer, msg);
	if (err == 0 && answer.status / 100 != 2) {
		m->retry_after_s = answer.retry_after_s;
		err = errmsg_set(msg, ERR_IO, "status %d%s", answer.status,
				 show_hook_reason(&post, answer.body));
	}
	return err < 0 ? errmsg_prefix(msg, err, "the web hook") : 0;
}
