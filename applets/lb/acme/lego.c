/* Implements lego.h. The errors of DNS providers quote their requests and answers, including
 * tokens. So the secret's values are hidden in all that is shown of lego's log. */
#include "applets/lb/acme/lego.h"
#include <stdckdint.h>
#include <stdio.h>
#include "base/timefmt.h"
#include "codec/json.h"
#include "http/parse.h"

enum { PART_MIN = 10 }; /* shorter parts of a value, such as "https://", are common text */

enum { SLEEP_MAX_S = 60 }; /* without a Retry-After, lego sleeps for 30 s at most */

enum { STATUS_TOO_OLD = 64 }; /* the exit status of the script below for an old lego */

/* lego's log entries have no codes, so their "msg" field identifies them. */
#define LOG_POST_WAITS "Retry."
#define LOG_GET_WAITS  "retrying request"
#define LOG_CNAME      "dns01: Found CNAME entry."
#define LOG_END	       "Error"
/* Substrings that identify the parts of lego's error texts. Only the first is a stable code: the
 * type of the authority's error (RFC 8555, 6.7). */
#define ERROR_LIMITED " :: urn:ietf:params:acme:error:rateLimited :: "
#define ERROR_CAUSES  "one or more domains had a problem: "

/* The script that runs lego. It adds / to the PATH, because the official image has the program at
 * /lego. It detects an old lego by its help text, because a build may lack a version number. */
static const char lego_script[] =
	"set -e; PATH=$PATH:/; cd /tmp; help=$(lego --help)\n"
	"case $help in *--log.format*) ;; *) exit 64 ;; esac\n"
	"[ $# -gt 0 ] || exit 0\n"
	"folder=accounts/$1/swarmbox; shift\n"
	"mkdir -p \"$folder\"\n"
	"cat account.json >\"$folder/account.json\"\n"
	"cat account.key >\"$folder/swarmbox.key\"\n"
	"lego --log.format json --log.level debug run --path /tmp --account-id swarmbox --pem "
	"\"$@\" >&2\n"
	"cat certificates/*.pem\n";

/* Returns lego's folder for the accounts at an authority. */
static const char *name_authority_folder(const struct acme *a)
{
	struct slice rest = slice_after(slice_of(a->url), "https://");
	char *name = arena_str(a->arena, slice_cut(&rest, '/'));

	for (char *colon = strchr(name, ':'); colon; colon = strchr(colon, ':'))
		*colon = '_';
	return name;
}

static struct strings write_lego_command(const struct acme *a, const char *name,
					 const struct lego_secret *secret)
{
	const char *first[] = {
		"sh",
		"/tmp/lego.sh",
		name_authority_folder(a),
		arena_printf(a->arena, "--server=%s", a->url),
		arena_printf(a->arena, "--dns=%s", secret->provider),
	};
	struct strings all = { first, sizeof(first) / sizeof(*first) };

	all = strings_with(a->arena, &all, arena_printf(a->arena, "--domains=%s", name));
	if (a->profile)
		all = strings_with(a->arena, &all,
				   arena_printf(a->arena, "--profile=%s", a->profile));
	for (uint32_t i = 0; i < secret->options.count; i++)
		all = strings_with(a->arena, &all, secret->options.items[i]);
	return all;
}

/* Each variable is also written to a file, because some providers accept only a path. */
static struct labels write_lego_files(const struct acme *a, const struct restic_credentials *c)
{
	struct labels all = c->variables;
	struct buf key;

	buf_init(&key, X509_PEM_MAX);
	pem_write_key(&key, a->key);
	const struct label own[] = {
		{ "lego.sh", lego_script },
		{ "key", c->ssh_key },
		{ "account.key", arena_str(a->arena, buf_slice(&key)) },
		{ "account.json",
		  arena_printf(a->arena,
			       "{\"id\":\"swarmbox\",\"keyType\":\"EC256\","
			       "\"registration\":{\"status\":\"valid\",\"accountURL\":\"%s\"}}",
			       a->account) },
	};

	buf_wipe(&key);
	for (size_t i = 0; i < sizeof(own) / sizeof(*own); i++)
		all = labels_with(a->arena, &all, own[i].key, own[i].value);
	return all;
}

int lego_prepare(const struct acme *a, const struct lego_order *order, struct lego *lego,
		 struct errmsg *msg)
{
	struct lego_secret secret;

	if (lego_secret_read(a->arena, order->dns, order->secret, &secret, msg) < 0)
		return ERR_INVALID;
	const struct restic_credentials *c = &secret.lines;
	/* Drop SSL_CERT_FILE: it is a path on the user's own computer, and would replace the host's
	 * CA certificates. */
	struct labels variables = labels_without(a->arena, &c->variables, "SSL_CERT_FILE");

	/* Default to P-256 keys, because a signature with lego's default, P-384, takes several
	 * times as long. A flag of the user overrides this variable. */
	if (!labels_get(&variables, "LEGO_KEY_TYPE"))
		variables = labels_with(a->arena, &variables, "LEGO_KEY_TYPE", "EC256");
	*lego = (struct lego){
		.image = secret.image,
		.command = write_lego_command(a, order->name, &secret),
		/* lego logs how long it sleeps after a GET only if this variable is set. */
		.variables = labels_with(a->arena, &variables, "LEGO_DEBUG_ACME_HTTP_CLIENT", "1"),
		.files = write_lego_files(a, c),
		.authorities = c->authorities,
		.hidden = labels_with(a->arena, &(struct labels){ 0 }, "key", c->ssh_key),
	};
	for (uint32_t i = 0; i < c->variables.count; i++) {
		const struct label *v = &c->variables.items[i];
		const char *end = strrchr(v->key, '_');

		if (!end || !http_list_has(SLICE("_TTL,_INTERVAL,_TIMEOUT,_IMAGE,_OPTIONS"), end))
			lego->hidden = labels_with(a->arena, &lego->hidden, v->key, v->value);
	}
	return 0;
}

struct lego lego_prepare_check(struct arena *a, const char *image)
{
	const struct strings shell = strings_with(a, &(struct strings){}, "sh");

	return (struct lego){
		.image = image,
		.command = strings_with(a, &shell, "/tmp/lego.sh"),
		.files = labels_with(a, &(struct labels){}, "lego.sh", lego_script),
	};
}

/* Returns the number of bytes at the start of the text that spell c: plainly, percent-encoded, or
 * escaped with a backslash. Returns 0 if the text starts with another character. */
static size_t match_spelling(struct slice text, char c)
{
	char code[sizeof("%ff")];

	if (text.len > 2 && *text.data == '%' &&
	    snprintf(code, sizeof(code), "%%%02x", (uint8_t)c) > 0 &&
	    slice_same_nocase(text.data, code, strlen(code)))
		return strlen(code);
	if (text.len > 1 && *text.data == '\\' && text.data[1] == c)
		return 2;
	return text.len && (*text.data == c || (*text.data == '+' && c == ' '));
}

/* Returns how many bytes at the start of `text` are the secret `value`, or a part of it with at
 * least PART_MIN bytes. */
static size_t match_hidden_value(struct slice text, const char *value)
{
	size_t longest = slice_has_prefix(text, value) ? strlen(value) : 0;

	for (const char *part = value; *part; part++) {
		size_t taken = 0, n = 0;

		for (; part[n] && match_spelling(slice_skip(text, taken), part[n]); n++)
			taken += match_spelling(slice_skip(text, taken), part[n]);
		if (taken > longest && (n >= PART_MIN || (part == value && !part[n])))
			longest = taken;
	}
	return longest;
}

/* Appends the beginning of a log line, with $NAME in place of a secret value. Returns the number of
 * the line's bytes that were consumed. */
static size_t show_lego_piece(const struct lego *lego, struct slice line, struct buf *out)
{
	const char *name = NULL;
	size_t taken = 0;

	for (uint32_t i = 0; i < lego->hidden.count; i++) {
		const size_t n = match_hidden_value(line, lego->hidden.items[i].value);

		name = n > taken ? lego->hidden.items[i].key : name;
		taken = n > taken ? n : taken;
	}
	if (name) {
		buf_printf(out, "$%s", name);
		return taken;
	}
	buf_add_char(out, (uint8_t)*line.data < ' ' ? (char)' ' : *line.data);
	for (taken = 1;
	     *line.data == '?' && taken < line.len && !strchr(" \"\n", line.data[taken]);)
		taken++;
	return taken;
}

/* Returns the part of the line after the substring `mark`. The result's data is NULL if the line
 * lacks that substring. */
static struct slice find_after_mark(struct slice line, const char *mark)
{
	for (; line.len; line = slice_skip(line, 1))
		if (slice_has_prefix(line, mark))
			return slice_after(line, mark);
	return (struct slice){ NULL, 0 };
}

/* Replaces msg by the text, as one line. */
static void show_lego_text(const struct lego *lego, struct slice text, struct errmsg *msg)
{
	const struct slice causes = find_after_mark(text, ERROR_CAUSES);
	struct buf shown;

	if (causes.len)
		text = causes;
	buf_init(&shown, 2 * (size_t)ERRMSG_MAX);
	while (text.len && shown.len < ERRMSG_MAX && !shown.failed)
		text = slice_skip(text, show_lego_piece(lego, text, &shown));
	errmsg_set(msg, 0, "%s", buf_str(&shown));
	buf_done(&shown);
}

/* Reads a text such as "1d3h46m40s". Returns 0 if it is not a duration. */
static int64_t parse_lego_duration_ns(struct slice text)
{
	enum { DAYS_MAX = 36500, DAY_SECONDS = 86400 };
	uint64_t days = 0;
	int64_t ns = 0, sum;

	if (slice_find(text, 'd') < text.len &&
	    slice_to_u64(slice_cut(&text, 'd'), DAYS_MAX, &days) < 0)
		return 0;
	if (text.len && duration_parse(text, &ns) < 0)
		return 0;
	return ckd_add(&sum, ns, (int64_t)days * DAY_SECONDS * SECOND_NS) ? 0 : sum;
}

/* Handles lego's announcement that it will sleep for `ns`. A short sleep for a busy authority is
 * allowed. For a long sleep or a rate limit, sets lego->told_s, so that the caller stops lego. */
static void take_lego_sleep(struct lego *lego, struct slice reason, int64_t ns)
{
	const int64_t sleep_s = ns > 0 ? ((ns - 1) / SECOND_NS) + 1 : 1; /* rounded up */
	const bool is_limited = find_after_mark(reason, ERROR_LIMITED).data != nullptr;

	if (!is_limited && sleep_s <= SLEEP_MAX_S)
		return;
	lego->told_s = sleep_s < UINT32_MAX ? (uint32_t)sleep_s : UINT32_MAX;
	show_lego_text(lego, reason, &lego->said);
}

static void take_lego_entry(struct lego *lego, struct arena *a, const struct json *entry)
{
	const struct slice kind = json_string(json_get(entry, "msg"));
	const struct slice error = json_string(json_get(entry, "error"));
	int64_t ns;

	if (slice_is(kind, LOG_POST_WAITS))
		take_lego_sleep(lego, error,
				parse_lego_duration_ns(json_string(json_get(entry, "duration"))));
	if (slice_is(kind, LOG_GET_WAITS) && json_to_i64(json_get(entry, "timeout"), &ns) == 0)
		take_lego_sleep(lego, json_string(json_get(entry, "request")), ns);
	if (slice_is(kind, LOG_CNAME))
		show_lego_text(lego, json_string(json_get(entry, "cname")), &lego->alias);
	if (slice_is(json_string(json_get(entry, "level")), "DEBUG"))
		return;
	if (slice_is(kind, LOG_END))
		show_lego_text(lego, error, &lego->said);
	else
		show_lego_text(lego,
			       slice_trim(slice_of(arena_printf(a, "%.*s %.*s", SLICE_ARGS(kind),
								SLICE_ARGS(error)))),
			       &lego->said);
}

/* Not every line is JSON: our shell script writes plain text, and so does lego when it rejects a
 * flag. */
void lego_take_line(struct lego *lego, struct slice line)
{
	const struct json *entry;
	struct arena a;

	line = slice_trim(line);
	if (!line.len)
		return;
	arena_init(&a);
	if (json_parse(&a, line, &entry, nullptr) == 0 && json_get(entry, "msg"))
		take_lego_entry(lego, &a, entry);
	else
		show_lego_text(lego, line, &lego->said);
	arena_done(&a);
}

/* Advice comes first, because `health` cuts a long text. */
void lego_explain(const struct lego *lego, int status, struct errmsg *msg)
{
	if (status == STATUS_TOO_OLD)
		errmsg_set(msg, 0, LEGO_TOO_OLD);
	else if (lego->told_s)
		errmsg_set(msg, 0, "the authority asks to wait: %s", lego->said.text);
	else if (*lego->alias.text)
		errmsg_set(msg, 0,
			   "lego failed after following a CNAME to %s, which "
			   "LEGO_DISABLE_CNAME_SUPPORT=true in the secret prevents: %s",
			   lego->alias.text, lego->said.text);
	else
		errmsg_set(msg, 0, "lego has failed with status %d: %s", status, lego->said.text);
}
