/* Implements lego.h. Providers' errors quote requests and answers, and so their tokens. */
#include "applets/lb/acme/lego.h"
#include <stdio.h>
#include "applets/cli/words.h"
#include "base/ascii.h"
#include "base/timefmt.h"
#include "http/parse.h"
#include "model/restic.h"

enum { PART_MIN = 10 }; /* shorter parts of a value, such as "https://", are common text */

enum { SLEEP_MAX_S = 60 }; /* without a Retry-After, lego sleeps for 30 s at most */

/* lego 4 has no other output than its log. Only the type of the error is a code (RFC 8555, 6.7). */
#define LOG_TIME    "0000/00/00 00:00:00 "
#define LOG_REFUSAL "[WARN] retry: "
#define LOG_REQUEST "[DEBUG] "
#define LOG_SLEEP   ": retrying in "
#define LOG_CNAME   "[INFO] Found CNAME entry for "
#define LOG_LIMITED " :: urn:ietf:params:acme:error:rateLimited :: "

/* The maker's image has /lego. As the account exists, --email only names its folder, and --eab only
 * satisfies lego's own check. */
static const char lego_script[] =
	"set -e; PATH=$PATH:/; cd /tmp; folder=accounts/$1/swarmbox; shift\n"
	"mkdir -p \"$folder/keys\"\n"
	"cat account.json >\"$folder/account.json\"\n"
	"cat account.key >\"$folder/keys/swarmbox.key\"\n"
	"lego --path /tmp --email swarmbox --eab --pem \"$@\" >&2\n"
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

static struct strings write_lego_command(const struct acme *a, const struct lego_order *order,
					 const struct strings *options)
{
	const char *first[] = {
		"sh",
		"/tmp/lego.sh",
		name_authority_folder(a),
		arena_printf(a->arena, "--server=%s", a->url),
		arena_printf(a->arena, "--dns=%.*s", (int)strcspn(order->dns, ":"), order->dns),
		arena_printf(a->arena, "--domains=%s", order->name),
	};
	struct strings all = { first, sizeof(first) / sizeof(*first) };

	for (uint32_t i = 0; i < options->count; i++)
		all = strings_with(a->arena, &all, options->items[i]);
	all = strings_with(a->arena, &all, "run");
	if (!a->profile)
		return all;
	return strings_with(a->arena, &all, arena_printf(a->arena, "--profile=%s", a->profile));
}

/* Each variable is a file, too: some providers take only a path. */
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
		  arena_printf(
			  a->arena,
			  "{\"registration\":{\"body\":{\"status\":\"valid\"},\"uri\":\"%s\"}}",
			  a->account) },
	};

	buf_wipe(&key);
	for (size_t i = 0; i < sizeof(own) / sizeof(*own); i++)
		all = labels_with(a->arena, &all, own[i].key, own[i].value);
	return all;
}

static int read_lego_secret(struct arena *a, struct slice secret, struct restic_credentials *c,
			    struct strings *options, struct errmsg *msg)
{
	if (restic_read_lines(a, secret, c, msg) < 0)
		return ERR_INVALID;
	if (*c->known_hosts)
		return errmsg_set(msg, ERR_INVALID,
				  "the secret must have lines NAME=VALUE: see 'lego dnshelp'");
	if (words_split(a, slice_of(labels_get(&c->variables, "LEGO_OPTIONS")), options, NULL) < 0)
		return errmsg_set(msg, ERR_INVALID, "LEGO_OPTIONS: close its quotes");
	return 0;
}

int lego_check_secret(struct arena *a, struct slice secret, struct errmsg *msg)
{
	return read_lego_secret(a, secret, &(struct restic_credentials){ 0 },
				&(struct strings){ 0 }, msg);
}

int lego_prepare(const struct acme *a, const struct lego_order *order, struct lego *lego,
		 struct errmsg *msg)
{
	struct restic_credentials c;
	struct strings options = { 0 };

	if (read_lego_secret(a->arena, order->secret, &c, &options, msg) < 0)
		return ERR_INVALID;
	const char *image = labels_get(&c.variables, "LEGO_IMAGE");
	/* A path from the user's own computer would displace the host's authorities. */
	const struct labels variables = labels_without(a->arena, &c.variables, "SSL_CERT_FILE");

	*lego = (struct lego){
		.image = image && *image ? image : LEGO_IMAGE,
		.command = write_lego_command(a, order, &options),
		/* Only with this variable does lego tell how long it sleeps. */
		.variables = labels_with(a->arena, &variables, "LEGO_DEBUG_ACME_HTTP_CLIENT", "1"),
		.files = write_lego_files(a, &c),
		.authorities = c.authorities,
		.hidden = labels_with(a->arena, &(struct labels){ 0 }, "key", c.ssh_key),
	};
	for (uint32_t i = 0; i < c.variables.count; i++) {
		const struct label *v = &c.variables.items[i];
		const char *end = strrchr(v->key, '_');

		if (!end || !http_list_has(SLICE("_TTL,_INTERVAL,_TIMEOUT,_IMAGE,_OPTIONS"), end))
			lego->hidden = labels_with(a->arena, &lego->hidden, v->key, v->value);
	}
	return 0;
}

/* Returns how many bytes at the text's start spell the character: plainly, as in a URL, or as in a
 * quoted string. 0: the text has another. */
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

/* Returns how many bytes at the text's start are the value, or a longer part of it. */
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

/* Appends the beginning of the line, or its replacement. Returns the number of bytes taken. */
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
	buf_add_char(out, *line.data);
	for (taken = 1; *line.data == '?' && taken < line.len && !strchr(" \"", line.data[taken]);)
		taken++;
	return taken;
}

static int has_log_time(struct slice line)
{
	for (size_t i = 0; i < strlen(LOG_TIME); i++)
		if (i == line.len ||
		    (ascii_is_digit(line.data[i]) ? '0' : line.data[i]) != LOG_TIME[i])
			return 0;
	return 1;
}

/* Appends a line to the text that msg has. */
static void show_lego_line(const struct lego *lego, struct slice line, struct errmsg *msg)
{
	struct buf text;

	buf_init(&text, 2 * (size_t)ERRMSG_MAX);
	if (*msg->text)
		buf_printf(&text, "%s ", msg->text);
	while (slice_has_prefix(line, "[") && slice_find(line, ']') + 1 == slice_find(line, ' '))
		slice_cut(&line, ' ');
	while (line.len && text.len < ERRMSG_MAX && !text.failed)
		line = slice_skip(line, show_lego_piece(lego, line, &text));
	errmsg_set(msg, 0, "%s", buf_str(&text));
	buf_done(&text);
}

/* Returns what follows the mark in the line; its data is NULL if the line lacks the mark. */
static struct slice find_after_mark(struct slice line, const char *mark)
{
	for (; line.len; line = slice_skip(line, 1))
		if (slice_has_prefix(line, mark))
			return slice_after(line, mark);
	return (struct slice){ NULL, 0 };
}

/* Such a line looks like "POST URL (status: 429): retrying in 27h46m40s (5 left)". */
static void take_lego_request(struct lego *lego, struct slice line)
{
	struct slice rest = find_after_mark(line, LOG_SLEEP);
	int64_t ns;

	if (!rest.len || duration_parse(slice_word(&rest), &ns) < 0)
		return;
	const int64_t sleep_s = ((ns - 1) / SECOND_NS) + 1; /* rounded up, and at least 1 */

	if (!lego->is_limited && sleep_s <= SLEEP_MAX_S)
		return;
	lego->told_s = sleep_s < UINT32_MAX ? (uint32_t)sleep_s : UINT32_MAX;
	if (!lego->is_limited) {
		*lego->said.text = '\0';
		show_lego_line(lego, line, &lego->said);
	}
}

/* An entry has several lines. The line that begins with "[NAME] " has the cause. */
void lego_take_line(struct lego *lego, struct slice line)
{
	line = slice_trim(line);
	const int begins_entry = has_log_time(line);

	if (begins_entry)
		line = slice_after(line, LOG_TIME);
	if (slice_has_prefix(line, LOG_REQUEST)) {
		take_lego_request(lego, line);
		return;
	}
	if (!line.len || (lego->is_limited && begins_entry))
		return;
	if (slice_has_prefix(line, LOG_CNAME)) {
		*lego->alias.text = '\0';
		show_lego_line(lego, find_after_mark(line, "\": "), &lego->alias);
	}
	if (begins_entry || *line.data == '[')
		*lego->said.text = '\0';
	if (slice_has_prefix(line, LOG_REFUSAL)) {
		line = slice_after(line, LOG_REFUSAL);
		lego->is_limited = find_after_mark(line, LOG_LIMITED).data != NULL;
	}
	show_lego_line(lego, line, &lego->said);
}

/* Advice comes first, because `health` cuts a long text. */
void lego_explain(const struct lego *lego, int status, struct errmsg *msg)
{
	if (lego->is_limited || lego->told_s)
		errmsg_set(msg, 0, "the authority asks to wait: %s", lego->said.text);
	else if (*lego->alias.text)
		errmsg_set(msg, 0,
			   "lego has followed a CNAME to %s, which the secret's line "
			   "LEGO_DISABLE_CNAME_SUPPORT=true prevents, and has failed: %s",
			   lego->alias.text, lego->said.text);
	else
		errmsg_set(msg, 0, "lego has failed with status %d: %s", status, lego->said.text);
}
