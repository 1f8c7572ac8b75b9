/* Implements url.h. */
#include "http/url.h"
#include "base/ascii.h"
#include <stdbool.h>
#include <stddef.h>

/* Returns the path and query of an absolute-form target; an empty path means "/". */
static struct slice after_authority(struct slice target)
{
	size_t i = target.data[4] == ':' ? sizeof("http://") - 1 : sizeof("https://") - 1;

	while (i < target.len && target.data[i] != '/' && target.data[i] != '?')
		i++;
	return (struct slice){ target.data + i, target.len - i };
}

int http_hex_value(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}

/* Returns the byte that the %XX at the front of text encodes, or ERR_INVALID. */
static int decode_escape(struct slice text)
{
	int high = text.len > 2 ? http_hex_value(text.data[1]) : -1;
	int low = text.len > 2 ? http_hex_value(text.data[2]) : -1;

	if (high < 0 || low < 0 || (high == 0 && low == 0))
		return ERR_INVALID;
	return high * 16 + low;
}

static bool is_well_encoded(struct slice text)
{
	for (size_t i = 0; i < text.len; i++) {
		if (text.data[i] == '\0')
			return false;
		if (text.data[i] == '%' && decode_escape(slice_skip(text, i)) < 0)
			return false;
	}
	return true;
}

int http_url_split(struct slice target, struct http_url *url)
{
	struct slice rest = target;
	int absolute = slice_has_prefix(target, "http://") || slice_has_prefix(target, "https://");

	if (absolute)
		rest = after_authority(target);
	else if (!slice_has_prefix(rest, "/") && !slice_is(rest, "*"))
		return ERR_INVALID;
	if (!is_well_encoded(rest))
		return ERR_INVALID;
	url->path = slice_cut(&rest, '?');
	url->query = rest;
	if (url->path.len == 0)
		url->path = SLICE("/");
	return 0;
}

/* Decodes text. plus: the replacement for '+'. */
static int decode_percent(struct arena *a, struct slice text, char plus, struct slice *out)
{
	if (!is_well_encoded(text))
		return ERR_INVALID;
	char *data = arena_new(a, text.len + 1);
	size_t n = 0;

	while (text.len) {
		size_t step = 1;
		int c = text.data[0] == '+' ? plus : text.data[0];

		if (c == '%') {
			c = decode_escape(text);
			step = 3;
		}
		data[n++] = (char)c;
		text.data += step;
		text.len -= step;
	}
	*out = (struct slice){ data, n };
	return 0;
}

int http_url_decode(struct arena *a, struct slice text, struct slice *out)
{
	return decode_percent(a, text, '+', out);
}

int http_query_decode(struct arena *a, struct slice text, struct slice *out)
{
	return decode_percent(a, text, ' ', out);
}

/* ---- the normal form of a path ---- */

/* Returns 1 if the path needs no change, as most paths. */
static int is_normal(struct slice path)
{
	for (size_t i = 0; i < path.len; i++) {
		char next = i + 1 < path.len ? path.data[i + 1] : 0;

		if (path.data[i] == '%' || path.data[i] == '#' ||
		    (path.data[i] == '/' && (next == '/' || next == '.')))
			return 0;
	}
	return 1;
}

static size_t last_slash(struct slice path)
{
	size_t i = path.len - 1;

	while (path.data[i] != '/')
		i--;
	return i;
}

/* Ends the last segment of the path data[0..n), which begins with '/'. Resolves "." and "..", so
 * that the result ends with '/'. Returns its length. */
static size_t end_segment(const char *data, size_t n)
{
	struct slice path = { data, n };
	size_t start = last_slash(path) + 1;
	struct slice segment = { data + start, n - start };

	if (slice_is(segment, "."))
		return start;
	if (!slice_is(segment, ".."))
		return n;
	return start > 1 ? last_slash((struct slice){ data, start - 1 }) + 1 : start;
}

static size_t add_character(char *data, size_t n, int c)
{
	static const char hex[] = "0123456789ABCDEF";

	if (c > ' ' && c < 0x7f && c != '%' && c != '?' && c != '#') {
		data[n++] = (char)c;
		return n;
	}
	data[n++] = '%';
	data[n++] = hex[c >> 4];
	data[n++] = hex[c & 15];
	return n;
}

int http_path_normal(struct arena *a, struct slice path, struct slice *out)
{
	size_t n = 1;
	char *data;

	*out = path;
	if (is_normal(path) || path.data[0] != '/')
		return 0;
	/* The result is never longer: every character that needs encoding was encoded in the
	 * input. */
	data = arena_new(a, path.len + 1);
	data[0] = '/';
	for (size_t i = 1; i < path.len; i++) {
		int c = (unsigned char)path.data[i];

		if (c == '%') {
			c = decode_escape((struct slice){ path.data + i, path.len - i });
			i += 2;
		}
		if (c < 0 || (c == '#' && path.data[i] == '#'))
			return ERR_INVALID;
		if (c != '/') {
			n = add_character(data, n, c);
			continue;
		}
		n = end_segment(data, n);
		if (data[n - 1] != '/')
			data[n++] = '/';
	}
	*out = (struct slice){ data, end_segment(data, n) };
	return 0;
}

static int is_unreserved(char c)
{
	return ascii_is_alnum(c) || c == '-' || c == '.' || c == '_' || c == '~';
}

void http_url_encode(struct buf *out, struct slice text)
{
	static const char hex[] = "0123456789ABCDEF";

	for (size_t i = 0; i < text.len; i++) {
		unsigned char c = (unsigned char)text.data[i];

		if (is_unreserved(text.data[i])) {
			buf_add_char(out, text.data[i]);
			continue;
		}
		buf_add_char(out, '%');
		buf_add_char(out, hex[c >> 4]);
		buf_add_char(out, hex[c & 15]);
	}
}

int http_query_next(struct slice *rest, struct arena *a, struct slice *name, struct slice *value)
{
	while (rest->len) {
		struct slice raw_value = slice_cut(rest, '&');
		struct slice raw_name = raw_value;
		struct slice decoded_name, decoded_value;

		if (raw_value.len == 0)
			continue;
		raw_name = slice_cut(&raw_value, '=');
		if (http_query_decode(a, raw_name, &decoded_name) < 0 ||
		    http_query_decode(a, raw_value, &decoded_value) < 0)
			return ERR_INVALID;
		*name = decoded_name;
		*value = decoded_value;
		return 1;
	}
	return 0;
}

int http_query_find(struct slice query, const char *name, struct arena *a, struct slice *value)
{
	struct slice found_name, found_value;
	int got;

	while ((got = http_query_next(&query, a, &found_name, &found_value)) == 1) {
		if (slice_is(found_name, name)) {
			*value = found_value;
			return 0;
		}
	}
	return got < 0 ? got : ERR_NOT_FOUND;
}

int http_query_bool(struct slice query, const char *name)
{
	static const char *const no[] = { "", "0", "no", "false", "none" };
	struct slice value;
	struct arena a;
	int is_true;

	arena_init(&a);
	is_true = http_query_find(query, name, &a, &value) == 0;
	for (size_t i = 0; is_true && i < sizeof(no) / sizeof(no[0]); i++)
		is_true = !slice_is_nocase(slice_trim(value), no[i]);
	arena_done(&a);
	return is_true;
}

int http_path_version(struct slice *path)
{
	struct slice rest = *path;
	struct slice minor;
	uint64_t a, b;

	if (!slice_has_prefix(rest, "/v"))
		return 0;
	rest.data += 2;
	rest.len -= 2;
	minor = (struct slice){ rest.data, slice_find(rest, '/') };
	if (minor.len == rest.len)
		return 0;
	rest.data += minor.len;
	rest.len -= minor.len;
	if (slice_find(minor, '.') == minor.len ||
	    slice_to_u64(slice_cut(&minor, '.'), 99, &a) < 0 || slice_to_u64(minor, 99, &b) < 0 ||
	    a == 0)
		return 0;
	*path = rest;
	return (int)(a * 100 + b);
}

void http_version_limit(struct slice target, int lowest, int highest, struct buf *out)
{
	struct slice rest = target;
	int asked = http_path_version(&rest);
	int version = asked < lowest ? lowest : asked > highest ? highest : asked;

	if (asked && version != asked)
		buf_printf(out, "/v%d.%d", version / 100, version % 100);
	else
		rest = target;
	buf_add_slice(out, rest);
}

/* Compares pattern and path segment by segment; parts may be NULL. */
static int match_pattern(struct slice path, struct slice pattern, struct slice *parts)
{
	for (;;) {
		struct slice want, have;

		if (path.len == 0 || pattern.len == 0)
			return path.len == pattern.len;
		if (path.data[0] != '/')
			return 0;
		path.data++;
		path.len--;
		pattern.data++;
		pattern.len--;
		if (slice_is(pattern, "...")) {
			if (parts)
				*parts = path;
			return path.len > 0;
		}
		want = (struct slice){ pattern.data, slice_find(pattern, '/') };
		have = (struct slice){ path.data, slice_find(path, '/') };
		if (slice_is(want, "{}")) {
			if (have.len == 0)
				return 0;
			if (parts)
				*parts++ = have;
		} else if (!slice_equal(want, have)) {
			return 0;
		}
		pattern = (struct slice){ pattern.data + want.len, pattern.len - want.len };
		path = (struct slice){ path.data + have.len, path.len - have.len };
	}
}

int http_path_match(struct slice path, const char *pattern, struct slice *parts)
{
	if (!match_pattern(path, slice_of(pattern), NULL))
		return 0;
	return parts ? match_pattern(path, slice_of(pattern), parts) : 1;
}

static int parse_unix(struct slice path, struct http_address *address, struct errmsg *msg)
{
	if (path.len == 0 || path.data[0] != '/')
		return errmsg_set(msg, ERR_INVALID, "unix:// needs an absolute path, as in "
				  "unix:///run/swarmbox/docker.sock");
	*address = (struct http_address){ .kind = HTTP_ADDRESS_UNIX, .path = path };
	return 0;
}

/* Parses "host:port" or "[v6]:port", both also without a port; a final '/' is allowed. */
static int parse_tcp(struct slice rest, struct http_address *address, struct errmsg *msg)
{
	enum { DOCKER_PORT = 2375 };
	struct slice host;
	uint64_t port = DOCKER_PORT;

	if (rest.len && rest.data[rest.len - 1] == '/')
		rest.len--;
	if (slice_has_prefix(rest, "[")) {
		rest = slice_after(rest, "[");
		if (slice_find(rest, ']') == rest.len)
			return errmsg_set(msg, ERR_INVALID, "a ']' is missing");
		host = slice_cut(&rest, ']');
		if (rest.len && rest.data[0] != ':')
			return errmsg_set(msg, ERR_INVALID, "':' and a port must follow the ']'");
	} else {
		host = (struct slice){ rest.data, slice_find(rest, ':') };
		rest = (struct slice){ rest.data + host.len, rest.len - host.len };
	}
	if (host.len == 0 || slice_find(host, '/') < host.len || slice_find(host, ' ') < host.len)
		return errmsg_set(msg, ERR_INVALID, "the host name is missing or invalid");
	if (rest.len && (slice_to_u64(slice_after(rest, ":"), 65535, &port) < 0 || port == 0))
		return errmsg_set(msg, ERR_INVALID, "the port must be a number from 1 to 65535");
	*address = (struct http_address){ .kind = HTTP_ADDRESS_TCP, .host = host,
					  .port = (uint16_t)port };
	return 0;
}

int http_address_parse(struct slice text, struct http_address *address, struct errmsg *msg)
{
	if (slice_has_prefix(text, "unix://"))
		return parse_unix(slice_after(text, "unix://"), address, msg);
	if (slice_has_prefix(text, "tcp://"))
		return parse_tcp(slice_after(text, "tcp://"), address, msg);
	if (slice_has_prefix(text, "http://"))
		return parse_tcp(slice_after(text, "http://"), address, msg);
	return errmsg_set(msg, ERR_UNSUPPORTED, "\"%.*s\" is not an address that starts with "
			  "unix:// or tcp://", SLICE_ARGS(text));
}
