/* Implements rewrite.h. This runs for every request, so one pass looks at each field. */
#include "applets/lb/exchange/rewrite.h"
#include "base/ascii.h"

enum field_class {
	CLASS_END_TO_END,
	CLASS_OURS,		/* hop-by-hop (RFC 9110 7.6.1), or written by lb */
	CLASS_CONNECTION,
	CLASS_TE,
	CLASS_CLAIM,		/* says something about the client: only proxies may send it */
	CLASS_LOGIN,
	CLASS_TYPE,
};

/* By the length of the name. */
#define FIELD(place, name, class) [sizeof(name) - 1][place] = { CLASS_##class, name }
static const struct {
	uint8_t class;
	char name[18];
} fields[][2] = {
	FIELD(0, "te", TE), FIELD(0, "host", OURS), FIELD(0, "proxy", OURS),
	FIELD(0, "upgrade", OURS),
	FIELD(0, "forwarded", CLAIM), FIELD(1, "x-real-ip", CLAIM),
	FIELD(0, "connection", CONNECTION), FIELD(1, "keep-alive", OURS),
	FIELD(0, "x-request-id", CLAIM), FIELD(1, "content-type", TYPE),
	FIELD(0, "authorization", LOGIN), FIELD(0, "content-length", OURS),
	FIELD(0, "proxy-connection", OURS), FIELD(1, "www-authenticate", LOGIN),
	FIELD(0, "transfer-encoding", OURS),
};

/* Compares as CGI servers do, for which "X_Real.IP" is "X-Real-IP". */
static int is_like_field(const char *name, const char *known, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if ((name[i] | 0x20) != known[i] && (known[i] != '-' || ascii_is_alnum(name[i])))
			return 0;
	return 1;
}

static enum field_class classify_field(struct slice name)
{
	for (int i = 0; i < 2 && name.len < sizeof(fields) / sizeof(*fields); i++)
		if (is_like_field(name.data, fields[name.len][i].name, name.len))
			return fields[name.len][i].class;
	return name.len > 12 && is_like_field(name.data, "x-forwarded-", 12) ? CLASS_CLAIM :
		CLASS_END_TO_END;
}

int rewrite_is_claim(struct slice name)
{
	return classify_field(name) == CLASS_CLAIM;
}

int rewrite_is_same_name(struct slice a, struct slice b)
{
	for (size_t i = 0; a.len == b.len && i < a.len; i++)
		if (ascii_lower(a.data[i]) != ascii_lower(b.data[i]) &&
		    (ascii_is_alnum(a.data[i]) || ascii_is_alnum(b.data[i])))
			return 0;
	return a.len == b.len;
}

void rewrite_set_field(struct http_message *m, struct slice name, struct slice value)
{
	for (struct http_field f = { 0 }; message_next(m, &f);)
		if (rewrite_is_same_name(f.name, name))
			message_drop(m, &f);
	if (value.len)
		message_add(m, name, value);
}

static int begins_nocase(struct slice text, const char *start)
{
	return text.len >= strlen(start) && slice_same_nocase(text.data, start, strlen(start));
}

static int names_connection_login(struct slice list)
{
	while (list.len) {
		struct slice scheme = slice_trim(slice_cut(&list, ','));

		/* The last two are WinRM's. */
		if (begins_nocase(scheme, "ntlm") || begins_nocase(scheme, "negotiate") ||
		    begins_nocase(scheme, "kerberos") || begins_nocase(scheme, "credssp"))
			return 1;
	}
	return 0;
}

/* Drops the fields that a Connection header names. *names_left bounds the work for a message. */
static void drop_named_fields(struct http_message *m, struct slice list, int *names_left)
{
	while (list.len && *names_left > 0) {
		struct slice name = slice_trim(slice_cut(&list, ','));

		--*names_left;
		if (!slice_is_nocase(name, "keep-alive") &&
		    classify_field(name) != CLASS_CONNECTION && classify_field(name) != CLASS_TE)
			message_remove(m, name);
	}
}

unsigned rewrite_fields(struct http_message *m, int with_claims)
{
	int names_left = MESSAGE_FIELDS_MAX;
	unsigned seen = 0;

	for (struct http_field f = { 0 }; message_next(m, &f);) {
		enum field_class class = classify_field(f.name);

		if (class == CLASS_CONNECTION)
			drop_named_fields(m, f.value, &names_left);
		else if (class == CLASS_TE)
			m->wants_trailers |= (uint8_t)http_list_has(f.value, "trailers");
		else if (class == CLASS_LOGIN && names_connection_login(f.value))
			seen |= REWRITE_LOGIN;
		else if (class == CLASS_TYPE && begins_nocase(f.value, "text/event-stream"))
			seen |= REWRITE_EVENTS;
		else if (class == CLASS_TYPE && begins_nocase(f.value, "application/grpc"))
			seen |= REWRITE_GRPC;
		if (class == CLASS_OURS || class == CLASS_CONNECTION || class == CLASS_TE ||
		    (class == CLASS_CLAIM && !with_claims))
			message_drop(m, &f);
	}
	/* With HTTP/2 in the tunnel, the client's next requests would bypass the routes. It has
	 * several names: h2c, h2, HTTP/2.0. */
	if (!m->status && memchr(message_part(m, HTTP_UPGRADE).data, '2',
				 message_part(m, HTTP_UPGRADE).len))
		message_set_part(m, HTTP_UPGRADE, SLICE(""));
	return seen;
}

/* ---- requests ---- */

int rewrite_has_parent(struct slice path)
{
	int dots = 0;	/* of the segment so far; above 2: it is another segment */

	for (size_t i = 0; i < path.len; i++) {
		char c = path.data[i];

		if (c == '%' && i + 2 < path.len) {
			struct slice code = { path.data + i + 1, 2 };

			c = slice_is_nocase(code, "2e") ? '.' :
			    slice_is_nocase(code, "2f") || slice_is_nocase(code, "5c") ? '/' : c;
			i += c == '%' ? 0 : 2;
		}
		if (c != '/' && c != '\\' && c != ';')
			dots += c == '.' ? 1 : 3;
		else if (dots == 2)
			return 1;
		else
			dots = 0;
	}
	return dots == 2;
}

/* Returns the length of the host in an authority; more than that if a bracket stays open. */
static size_t host_len_of(struct slice authority)
{
	return slice_has_prefix(authority, "[") ? slice_find(authority, ']') + 1 :
		slice_find(authority, ':');
}

static int read_authority(struct slice port, char lower[ROUTE_HOST_MAX])
{
	int is_literal = slice_has_prefix(port, "[");
	size_t n = host_len_of(port);

	if (n > port.len || n > ROUTE_HOST_MAX)
		return ERR_INVALID;
	for (size_t i = 0; i < n; i++) {
		char c = port.data[i];

		if (!ascii_is_alnum(c) && c != '.' && !strchr(is_literal ? "[:]" : "-_", c))
			return ERR_INVALID;
		lower[i] = ascii_lower(c);
	}
	for (size_t i = n; i < port.len; i++)
		if (i == n ? port.data[i] != ':' : i > n + 5 || !ascii_is_digit(port.data[i]))
			return ERR_INVALID;
	return (int)n - (n && lower[n - 1] == '.');
}

struct slice rewrite_path(const struct http_message *request)
{
	struct slice target = message_part(request, HTTP_TARGET);

	return (struct slice){ target.data, slice_find(target, '?') };
}

void rewrite_set_target(struct http_message *request, struct slice target)
{
	if (slice_has_prefix(target, "/"))
		message_set_part(request, HTTP_TARGET, target);
	else
		message_join_part(request, HTTP_TARGET, SLICE("/"), target);
}

void rewrite_add_url(const struct http_message *request, int is_secure, struct buf *out)
{
	struct slice target = message_part(request, HTTP_TARGET);

	buf_add_str(out, is_secure ? "https://" : "http://");
	buf_add_slice(out, message_part(request, HTTP_AUTHORITY));
	buf_add_slice(out, slice_is(target, "*") ? SLICE("/") : target);
}

int rewrite_read_target(struct http_message *request, char host[ROUTE_HOST_MAX])
{
	struct slice rest = message_part(request, HTTP_TARGET);
	struct slice method = message_part(request, HTTP_METHOD), authority;

	if (slice_is_nocase(method, "CONNECT"))
		return ERR_UNSUPPORTED;
	message_set_part(request, HTTP_AUTHORITY, message_find(request, "host"));
	if (!slice_has_prefix(rest, "/") && !(slice_is(rest, "*") && slice_is(method, "OPTIONS"))) {
		struct slice scheme = slice_cut(&rest, ':');
		size_t n = 2;

		if ((!slice_is_nocase(scheme, "http") && !slice_is_nocase(scheme, "https")) ||
		    !slice_has_prefix(rest, "//"))
			return ERR_INVALID;
		while (n < rest.len && rest.data[n] != '/' && rest.data[n] != '?')
			n++;
		message_set_part(request, HTTP_AUTHORITY, (struct slice){ rest.data + 2, n - 2 });
		rewrite_set_target(request, slice_skip(rest, n));
	}
	rest = message_part(request, HTTP_TARGET);
	authority = message_part(request, HTTP_AUTHORITY);
	if (rewrite_has_parent(rewrite_path(request)) || slice_find(rest, '#') < rest.len ||
	    (request->version > 10 && !authority.len))
		return ERR_INVALID;
	return read_authority(authority, host);
}

int rewrite_is_idempotent(struct slice method)
{
	static const char names[][8] = { "GET", "HEAD", "OPTIONS", "PUT", "DELETE", "TRACE" };

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (slice_is(method, names[i]))
			return 1;
	return 0;
}

uint64_t rewrite_read_cookie(const struct http_message *request, const char *name)
{
	struct slice rest = message_find(request, "cookie");
	uint64_t id;

	while (rest.len) {
		struct slice value = slice_trim(slice_cut(&rest, ';'));

		if (slice_is(slice_cut(&value, '='), name) &&
		    slice_to_u64(value, UINT64_MAX, &id) == 0)
			return id;
	}
	return 0;
}

static inline void add_own_claim(struct http_message *request, int is_trusted, const char *name,
		      struct slice value)
{
	if (!is_trusted || !message_find(request, name).len)
		message_add(request, slice_of(name), value);
}

/* Returns the port that the client has asked for: as Traefik does, from the host or the scheme. */
static struct slice find_asked_port(const struct http_message *request, int is_secure)
{
	struct slice authority = message_part(request, HTTP_AUTHORITY);
	size_t n = host_len_of(authority) + 1;

	return n < authority.len ? slice_skip(authority, n) : slice_of(is_secure ? "443" : "80");
}

void rewrite_add_claims(struct http_message *request, const struct origin *from, int is_secure,
			int is_trusted, char id[REWRITE_ID_MAX + 1], struct buf *scratch)
{
	struct slice its_id = is_trusted ? message_find(request, "x-request-id") : SLICE("");
	size_t own;

	if (its_id.len <= REWRITE_ID_MAX && http_is_token(its_id)) {
		memcpy(id, its_id.data, its_id.len);
		id[its_id.len] = '\0';
	}
	buf_reset(scratch);
	for (struct http_field f = { 0 }; is_trusted && message_next(request, &f);) {
		if (f.name.len != 15 || !is_like_field(f.name.data, "x-forwarded-for", 15))
			continue;
		if (slice_is_nocase(f.name, "x-forwarded-for")) {
			buf_add_slice(scratch, f.value);
			buf_add_str(scratch, ", ");
		}
		message_drop(request, &f);
	}
	own = scratch->len;
	origin_add_address(from, 0, scratch);
	message_add(request, SLICE("X-Forwarded-For"), buf_slice(scratch));
	add_own_claim(request, is_trusted, "X-Forwarded-Proto",
		      slice_of(is_secure ? "https" : "http"));
	add_own_claim(request, is_trusted, "X-Forwarded-Host",
		      message_part(request, HTTP_AUTHORITY));
	add_own_claim(request, is_trusted, "X-Request-Id", slice_of(id));
	add_own_claim(request, is_trusted, "X-Forwarded-Port", find_asked_port(request, is_secure));
	add_own_claim(request, is_trusted, "X-Real-IP", slice_skip(buf_slice(scratch), own));
}

void rewrite_strip_path(struct http_message *request, size_t prefix_len)
{
	message_add(request, SLICE("X-Forwarded-Prefix"),
		    (struct slice){ message_part(request, HTTP_TARGET).data, prefix_len });
	rewrite_set_target(request, slice_skip(message_part(request, HTTP_TARGET), prefix_len));
}
