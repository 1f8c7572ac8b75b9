/* Implements redact.h. It also hides values in labels that lb refuses or does not read, because
 * these may contain credentials, too. */
#include "applets/lib/routes/redact.h"
#include "base/ascii.h"
#include "applets/lib/net/netmap.h"

#define HIDDEN "(hidden)"

/* key: the words that end a label's key; if a dot follows them, more words may follow. value: a
 * text that the label's value must contain. */
static const struct {
	const char *key, *value;
} hidden_rows[] = {
	{ "basic-auth-users", "" },
	{ "request-header", ":" },
	{ "response-header", ":" },
	{ "header", ":" },
	{ "when", "header:" },
	{ "when", "query:" },
	/* Commands of the backups */
	{ "backup.dump", "" },
	{ "backup.load", "" },
	/* Traefik */
	{ "users", ":" },
	{ "auth.basic", ":" },
	{ "customrequestheaders.", "" },
	{ "customresponseheaders.", "" },
	{ "healthcheck.headers.", "" },
	{ "rule", "header(" },
	{ "rule", "headers(" },
	{ "rule", "headerregexp(" },
	{ "rule", "headersregexp(" },
	{ "rule", "query(" },
	{ "rule", "queryregexp(" },
	{ "tls.key", "" },
	{ "password", "" },
	{ "secret", "" },
	{ "token", "" },
	{ "plugin.", "" },
	/* Caddy */
	{ "basicauth.", "$" },
	{ "basic_auth.", "$" },
	{ "header_up.", "" },
	{ "header_down.", "" },
};

static bool has_key_words(struct slice key, struct slice words)
{
	int is_open = words.data[words.len - 1] == '.';

	words.len -= (size_t)is_open;
	/* Compare the last character first, because most keys differ there. */
	if (!is_open && (key.len < words.len ||
			 ascii_lower(key.data[key.len - 1]) != words.data[words.len - 1]))
		return false;
	for (; key.len >= words.len; (void)slice_cut(&key, '.'))
		if ((key.len == words.len || (is_open && key.data[words.len] == '.')) &&
		    slice_same_nocase(key.data, words.data, words.len))
			return true;
	return false;
}

/* Returns true if the value contains `part`. Ignores case and blanks, as Traefik's rules do. */
static bool has_value_part(struct slice value, const char *part)
{
	const char *wanted = part;

	for (size_t i = 0; i < value.len && *wanted; i++) {
		char c = ascii_lower(value.data[i]);

		if (c == *wanted)
			wanted++;
		else if ((uint8_t)c > ' ')
			wanted = part + (c == *part);
	}
	return !*wanted;
}

/* Returns true for a URL or a path that has a user or a query. */
static bool is_url_with_credential(struct slice value)
{
	struct slice scheme = slice_cut(&value, '/');

	if (!value.len || slice_find(scheme, ' ') < scheme.len ||
	    (scheme.len && scheme.data[scheme.len - 1] != ':'))
		return false;
	if (slice_find(value, '?') < value.len)
		return true;
	value = slice_skip(value, 1);
	return scheme.len && slice_find(value, '@') < slice_find(value, '/');
}

bool redact_is_due(struct slice key, struct slice value)
{
	/* Skip "traefik.http.routers.NAME.", because users choose NAME, and it may equal a key in
	 * hidden_rows. */
	for (int words = slice_has_prefix(key, "traefik.http.") ? 4 : 0; words; words--)
		(void)slice_cut(&key, '.');
	for (size_t i = 0; value.len && i < sizeof(hidden_rows) / sizeof(*hidden_rows); i++)
		if (has_key_words(key, slice_of(hidden_rows[i].key)) &&
		    has_value_part(value, hidden_rows[i].value))
			return true;
	return is_url_with_credential(slice_trim(value)) && !has_value_part(key, "regex") &&
	       !has_key_words(key, SLICE("replace-path"));
}

/* Traefik may read the redacted labels from the service catalog. It drops a router that it cannot
 * parse, and gives the requests to the next matching router. So a hidden list of users keeps a
 * valid form, without a usable password. And if one router's rule is hidden, all rules are. */
struct labels redact_labels(struct arena *a, const struct labels *labels)
{
	struct label *items = arena_array(a, labels->count, sizeof(*items));
	int hides_rules = 0;

	for (uint32_t i = 0; i < labels->count; i++) {
		struct slice key = slice_of(labels->items[i].key);

		items[i] = labels->items[i];
		if (!redact_is_due(key, slice_of(items[i].value)))
			continue;
		if (has_key_words(key, SLICE("basicauth.users")))
			items[i].value = HIDDEN ":*";
		else if (has_key_words(key, SLICE("digestauth.users")))
			items[i].value = HIDDEN ":" HIDDEN ":*"; /* user, unused realm, hash */
		else
			items[i].value = HIDDEN;
		hides_rules |= has_key_words(key, SLICE("rule"));
	}
	for (uint32_t i = 0; hides_rules && i < labels->count; i++)
		if (has_key_words(slice_of(items[i].key), SLICE("rule")))
			items[i].value = HIDDEN;
	return (struct labels){ items, labels->count };
}

static bool has_hidden_setting(const struct netmap *record)
{
	for (uint32_t i = 0; i < record->route_count; i++)
		for (struct slice rest = slice_of(record->routes[i]); rest.len;) {
			struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');

			if (redact_is_due(key, value))
				return true;
		}
	return false;
}

void redact_netmap(struct slice lines, struct buf *out)
{
	static const char member[] = "\"routes\":";

	while (lines.len) {
		struct slice line = slice_cut(&lines, '\n');
		struct netmap record = { 0 };
		struct arena a;
		int err = 0;

		arena_init(&a);
		if (memmem(line.data, line.len, member, strlen(member)))
			err = netmap_parse(&a, line, &record, NULL);
		if (err == 0 && has_hidden_setting(&record)) {
			record.route_count = 0;
			netmap_build(&record, out);
		} else if (err == 0) {
			buf_add_slice(out, line);
		}
		if (err == 0)
			buf_add_char(out, '\n');
		arena_done(&a);
	}
}
