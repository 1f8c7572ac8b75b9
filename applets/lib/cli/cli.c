/* Sends requests to the API, and turns error answers into messages. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "applets/lib/cli/advice.h"
#include "applets/lib/cli/cli.h"
#include "base/timefmt.h"
#include "codec/json_list.h"
#include "http/url.h"
#include "http/write.h"

enum { LINE_MAX_BYTES = 4096 };

void cli_printf(struct cli *cli, int to, const char *format, ...)
{
	struct buf text;
	va_list args;

	buf_init(&text, SIZE_MAX / 2);
	va_start(args, format);
	buf_vprintf(&text, format, args);
	va_end(args);
	cli->write(cli, to, (struct slice){ buf_str(&text), text.len });
	buf_wipe(&text);
}

void cli_write(struct cli *cli, int to, struct buf *text)
{
	cli->write(cli, to, buf_slice(text));
	buf_reset(text);
}

void cli_relay(struct cli *cli, int is_stderr, int has_tty, struct slice bytes)
{
	cli->write(cli, (is_stderr ? CLI_ERR : CLI_OUT) | (has_tty ? CLI_RAW : 0), bytes);
}

/* Returns "service create" for "swarmbox service create". */
static const char *command_name(const struct cli *cli)
{
	const char *blank = strchr(cli->path, ' ');

	return blank ? blank + 1 : cli->path;
}

int cli_fail(struct cli *cli, const char *format, ...)
{
	char text[LINE_MAX_BYTES - 128];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	cli_printf(cli, CLI_ERR, "swarmbox: %s: %s\n", command_name(cli), text);
	return CLI_FAILED;
}

int cli_usage(struct cli *cli, const char *format, ...)
{
	char text[LINE_MAX_BYTES - 128];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	cli_printf(cli, CLI_ERR, "swarmbox: %s: %s: see '%s --help'\n", command_name(cli), text,
		   cli->typed ? cli->typed : cli->path);
	return CLI_USAGE;
}

int cli_failed(struct cli *cli, const struct errmsg *msg)
{
	return cli_fail(cli, "%s", msg->text);
}

int cli_require_consent(struct cli *cli, const char *step, int has_yes, struct errmsg *msg)
{
	if (!step || has_yes || cli->ask(cli, "Continue?", CLI_TERMINAL_ONLY))
		return 0;
	return errmsg_set(msg, ERR_DENIED, "%s needs confirmation, so nothing has changed: add "
			  "--yes to confirm", step);
}

const char *cli_path(struct arena *a, const char *format, ...)
{
	struct buf out;
	va_list args;
	char *path;

	buf_init(&out, LINE_MAX_BYTES * 4);
	va_start(args, format);
	for (const char *c = format; *c; c++) {
		if (c[0] == '%' && c[1] == 's') {
			http_url_encode(&out, slice_of(va_arg(args, const char *)));
			c++;
		} else {
			buf_add_char(&out, *c);
		}
	}
	va_end(args);
	path = arena_str(a, buf_slice(&out));
	buf_done(&out);
	return path;
}

static int known_key(const char *const *known, struct slice key)
{
	for (; known && *known; known++)
		if (slice_is(key, *known))
			return 1;
	return !known;
}

int cli_same_key(const char *a, const char *b)
{
	size_t n = strcspn(a, "=");

	return n == strcspn(b, "=") && memcmp(a, b, n) == 0;
}

/* Writes all values for the key of filter i, unless an earlier filter has the same key. */
static void write_key(struct json_writer *w, const struct strings *filters, uint32_t i)
{
	struct slice rest = slice_of(filters->items[i]);

	for (uint32_t k = 0; k < i; k++)
		if (cli_same_key(filters->items[k], filters->items[i]))
			return;
	json_write_key_slice(w, slice_cut(&rest, '='));
	json_open_object(w);
	for (uint32_t k = i; k < filters->count; k++) {
		struct slice value = slice_of(filters->items[k]);
		int seen = 0;

		if (!cli_same_key(filters->items[k], filters->items[i]))
			continue;
		for (uint32_t m = i; m < k; m++)
			seen |= strcmp(filters->items[m], filters->items[k]) == 0;
		if (seen)
			continue;
		slice_cut(&value, '=');
		json_write_key_slice(w, value);
		json_write_bool(w, 1);
	}
	json_close_object(w);
}

int cli_filters(struct buf *out, const struct strings *filters, const char *const *known,
		struct errmsg *msg)
{
	struct json_writer w;
	struct buf text;

	for (uint32_t i = 0; i < filters->count; i++) {
		struct slice rest = slice_of(filters->items[i]);
		struct slice key = slice_cut(&rest, '=');

		if (!rest.data || key.len == 0)
			return errmsg_set(msg, ERR_INVALID, "--filter: \"%s\" is not key=value",
				filters->items[i]);
		if (!known_key(known, key))
			return errmsg_set(msg, ERR_INVALID, "--filter: there is no filter \"%.*s\"",
				SLICE_ARGS(key));
	}
	if (filters->count == 0)
		return 0;
	buf_init(&text, CLI_TEXT_MAX);
	json_begin(&w, &text);
	json_open_object(&w);
	for (uint32_t i = 0; i < filters->count; i++)
		write_key(&w, filters, i);
	json_close_object(&w);
	buf_add_char(out, memchr(out->data, '?', out->len) ? '&' : '?');
	buf_add_str(out, "filters=");
	http_url_encode(out, buf_slice(&text));
	buf_done(&text);
	return 0;
}

static struct slice text_after(struct slice s, const char *mark)
{
	size_t n = strlen(mark);

	for (size_t i = 0; i + n <= s.len; i++)
		if (memcmp(s.data + i, mark, n) == 0)
			return (struct slice){ s.data + i + n, s.len - i - n };
	return s;
}

/* The API names docker's commands, for docker's users. Ours are "swarmbox init" and "swarmbox swarm
 * unlock". */
static const char *name_our_commands(struct arena *a, const char *text)
{
	const char *theirs;

	while ((theirs = strstr(text, "\"docker swarm "))) {
		const char *name = theirs + strlen("\"docker swarm ");
		int is_short = !strncmp(name, "init", 4) || !strncmp(name, "join", 4) ||
			!strncmp(name, "leave", 5);

		text = arena_printf(a, "%.*s\"swarmbox %s%s", (int)(theirs - text), text,
				    is_short ? "" : "swarm ", name);
	}
	return text;
}

const char *cli_error_text(struct arena *a, int status, struct slice body)
{
	struct errmsg ignored = { "" };
	const struct json *root = NULL;
	struct slice text = body;

	if (json_parse(a, body, &root, &ignored) == 0)
		text = json_string(json_get(root, "message"));
	if (slice_has_prefix(text, "rpc error: "))
		text = text_after(text, " desc = ");
	text = slice_trim(text);
	text.len = slice_find(text, '\n');
	if (text.len == 0)
		return arena_printf(a, "the API answered %d (%s)", status, http_reason(status));
	return name_our_commands(a, arena_str(a, text));
}

enum refusal { REFUSAL_OTHER, REFUSAL_STALE, REFUSAL_NO_LEADER, REFUSAL_NO_SWARM };

/* The only reader of the API's error texts: Docker's API has no codes for these cases. */
static enum refusal read_refusal(int status, const char *text)
{
	if (strstr(text, "update out of sequence"))
		return REFUSAL_STALE;
	if (status == 503 && strstr(text, "does not have a leader"))
		return REFUSAL_NO_LEADER;
	return strstr(text, "swarmbox init") ? REFUSAL_NO_SWARM : REFUSAL_OTHER;
}

static int error_of_status(int status, enum refusal refusal)
{
	if (refusal == REFUSAL_STALE)
		return ERR_STALE;
	switch (status) {
	case 404:
		return ERR_NOT_FOUND;
	case 409:
		return ERR_EXISTS;
	case 503:
		return ERR_UNAVAILABLE;
	default:
		return status / 100 == 4 ? ERR_INVALID : ERR_IO;
	}
}

static int explain_unreachable(struct cli *cli, int err, struct errmsg *msg)
{
	struct errmsg why = *msg;
	const char *advice;

	if (err == ERR_INVALID || err == ERR_UNSUPPORTED)
		return errmsg_prefix(msg, err, "the manager's address");
	advice = advice_unreachable(cli, err);
	return errmsg_set(msg, ERR_UNAVAILABLE, "cannot reach the manager at %s%s%s", why.text,
		advice ? ": " : "", advice ? advice : "");
}

/* The API's advice, which follows its first sentence, is for a reader at that node. */
static const char *explain_no_swarm(struct cli *cli, struct arena *a, const char *text)
{
	const char *advice = advice_no_swarm(cli);

	return advice ? arena_printf(a, "%.*s: %s", (int)strcspn(text, "."), text, advice) : text;
}

/* Asks a manager that has no leader for what it knows. */
static int exchange_old(struct cli *cli, const struct cli_request *r, struct arena *a,
			struct cli_answer *answer, struct errmsg *msg)
{
	struct cli_request old = *r;

	old.path = arena_printf(a, "%s%cstale", r->path, strchr(r->path, '?') ? '&' : '?');
	return cli->exchange(cli, &old, a, answer, msg);
}

int cli_call(struct cli *cli, const struct cli_request *r, struct arena *a,
	     struct cli_answer *answer, struct errmsg *msg)
{
	const char *text;
	enum refusal refusal;

	answer->status = 0;
	int err = cli->no_leader ? exchange_old(cli, r, a, answer, msg) :
		cli->exchange(cli, r, a, answer, msg);

	const bool is_too_large = err == ERR_LIMIT && answer->status;

	cli->is_cut_off = err < 0 && !is_too_large;
	/* With ssh, ERR_NOT_FOUND is about that program. */
	answer->is_outside = err == ERR_UNAVAILABLE ||
		(err == ERR_NOT_FOUND && !slice_has_prefix(slice_of(cli->host), "ssh://"));
	if (is_too_large)
		return errmsg_set(msg, err, "the answer to %.*s is too large for this command: "
			"narrow it by a name or a filter", (int)strcspn(r->path, "?"), r->path);
	if (err < 0)
		return explain_unreachable(cli, err, msg);
	if (answer->status / 100 == 2)
		return 0;
	text = cli_error_text(a, answer->status, answer->body);
	refusal = read_refusal(answer->status, text);
	answer->is_outside = refusal == REFUSAL_NO_SWARM;
	if (refusal == REFUSAL_NO_SWARM && answer->status == 503)
		text = explain_no_swarm(cli, a, text);
	if (cli->command->shows && !cli->no_leader && refusal == REFUSAL_NO_LEADER) {
		cli_printf(cli, CLI_ERR, "WARNING: %s\n"
			   "The following comes from this manager alone, and may be "
			   "out of date:\n", text);
		cli->no_leader = 1;
		return cli_call(cli, r, a, answer, msg);
	}
	return errmsg_set(msg, error_of_status(answer->status, refusal), "%s", text);
}

int cli_get(struct cli *cli, struct arena *a, const char *path, const struct json **root,
	    struct errmsg *msg)
{
	struct cli_request r = { .path = path };
	struct cli_answer answer;
	int err = cli_call(cli, &r, a, &answer, msg);

	if (err < 0)
		return err;
	err = json_list_parse(a, answer.body, root, msg);
	return err < 0 ? errmsg_prefix(msg, ERR_IO, "the API's answer") : 0;
}

int cli_parse_shown(struct arena *a, struct slice body, const struct json **root,
		    struct errmsg *msg)
{
	return json_list_parse(a, json_shown(a, body, 0), root, msg);
}

int cli_call_shown(struct cli *cli, const struct cli_request *r, struct arena *a,
		   const struct json **root, struct errmsg *msg)
{
	struct cli_answer answer;
	int err = cli_call(cli, r, a, &answer, msg);

	return err < 0 ? err : cli_parse_shown(a, answer.body, root, msg);
}

int cli_self(struct cli *cli, const char **id, struct errmsg *msg)
{
	const struct json *info;
	int err = cli_get(cli, cli->arena, "/info?scope=swarm", &info, msg);

	if (err == 0)
		*id = arena_str(cli->arena, json_string(json_get(json_get(info, "Swarm"),
			"NodeID")));
	return err;
}

int cli_send(struct cli *cli, const char *method, const char *path, struct slice body,
	     struct errmsg *msg)
{
	struct cli_request r = { .method = method, .path = path, .body = body };
	struct cli_answer answer;

	return cli_call(cli, &r, cli->arena, &answer, msg);
}

int cli_delete(struct cli *cli, const char *path_format)
{
	int status = 0;

	for (int i = 0; i < cli->arg_count; i++) {
		const char *path = cli_path(cli->arena, path_format, cli->args[i]);
		struct errmsg msg = { "" };
		int err = cli_send(cli, "DELETE", path, (struct slice){ NULL, 0 }, &msg);

		if (err == 0)
			cli_printf(cli, CLI_OUT, "%s\n", cli->args[i]);
		else if (err != ERR_NOT_FOUND || !cli->forgives)
			status = cli_failed(cli, &msg);
	}
	return status;
}

int cli_list(struct cli *cli, const char *path, const char *const *keys,
	     int (*write)(struct cli *cli, const struct json *array, enum rows_form form,
			  struct buf *out, struct errmsg *msg))
{
	const struct rows_options *o = cli->options;
	struct errmsg msg = { "" };
	const struct json *array;
	enum rows_form form;
	struct buf out;
	int err;

	buf_init(&out, CLI_TEXT_MAX);
	buf_add_str(&out, path);
	if (cli_filters(&out, &o->filter, keys, &msg) < 0 || rows_form(o, &form, &msg) < 0) {
		buf_done(&out);
		return cli_usage(cli, "%s", msg.text);
	}
	err = cli_get(cli, cli->arena, buf_str(&out), &array, &msg);
	buf_reset(&out);
	if (err == 0)
		err = write(cli, array, form, &out, &msg);
	if (err == 0)
		err = rows_finish(o, cli->arena, &out, &msg);
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

int cli_time(struct cli *cli, const char *text, const char **out, struct errmsg *msg)
{
	struct slice s = slice_of(text), rest = s;
	uint64_t seconds;
	int64_t ns;

	*out = text;
	if (slice_to_u64(slice_cut(&rest, '.'), INT64_MAX, &seconds) == 0)
		return 0;
	if (duration_parse(s, &ns) == 0)
		ns = cli->wall_ns(cli) - ns;
	else if (time_parse(s, &ns) < 0)
		return errmsg_set(msg, ERR_INVALID, "--since: \"%s\" is not a time such as "
			"2026-01-02T13:23:37Z or 42m", text);
	*out = arena_printf(cli->arena, "%lld.%09lld", (long long)(ns / SECOND_NS),
		(long long)(ns % SECOND_NS));
	return 0;
}
