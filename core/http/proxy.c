/* Implements proxy.h. A proxy's address may have a password, so no message repeats it. */
#include "http/proxy.h"
#include <string.h>
#include "base/buf.h"
#include "codec/base64.h"
#include "base/ip.h"
#include "http/url.h"

enum { HTTP_PORT = 80, HTTPS_PORT = 443 };

static const char always_direct[] = "localhost,127.0.0.0/8,::1,169.254.0.0/16,fe80::/10";

static bool is_visible_ascii(struct slice text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] <= ' ' || text.data[i] > '~')
			return false;
	return true;
}

/* Splits "name", "name:port" or "[IPv6]:port". *port is unchanged if the text has no port. */
static int split_name_and_port(struct slice text, struct slice *name, uint16_t *port)
{
	if (ip_split(text, name, port) < 0)
		return ERR_INVALID;
	return text.data[0] == '[' || slice_find(*name, ':') == name->len ? 0 : ERR_INVALID;
}

int proxy_split_url(struct arena *a, const char *url, struct proxy_url *out, struct errmsg *msg)
{
	struct slice rest = slice_of(url), name;
	int is_secure = slice_has_prefix(rest, "https://");
	uint16_t usual = is_secure ? HTTPS_PORT : HTTP_PORT, port = usual;
	size_t end;

	if (!is_visible_ascii(rest))
		return errmsg_set(
			msg, ERR_INVALID,
			"an address with a blank or a character that is not ASCII: \"%s\"", url);
	if (!is_secure && !slice_has_prefix(rest, "http://"))
		return errmsg_set(msg, ERR_UNSUPPORTED, "\"%s\" does not begin with https://", url);
	rest = slice_after(rest, is_secure ? "https://" : "http://");
	end = slice_find(rest, '/');
	if (split_name_and_port((struct slice){ rest.data, end }, &name, &port) < 0)
		return errmsg_set(msg, ERR_INVALID, "\"%s\" has no proper host and port", url);
	*out = (struct proxy_url){ .is_secure = is_secure, .port = port };
	out->name = arena_str(a, name);
	out->target = end < rest.len ? slice_skip(rest, end) : SLICE("/");
	out->host = rest.data[0] == '[' ? arena_printf(a, "[%s]", out->name) : out->name;
	out->host_and_port = arena_printf(a, "%s:%u", out->host, out->port);
	if (port != usual)
		out->host = out->host_and_port;
	return 0;
}

/* ---- exceptions ---- */

/* subnet: "10.0.0.0/8", or one address. */
static bool is_in_subnet(struct ip address, struct slice subnet)
{
	struct ip_subnet parsed;

	return ip_parse_subnet(subnet, &parsed) >= 0 && ip_in_subnet(address, &parsed);
}

static struct slice without_last_dot(struct slice name)
{
	if (name.data && name.len && name.data[name.len - 1] == '.')
		name.len--;
	return name;
}

static bool is_in_domain(struct slice name, struct slice domain)
{
	size_t at;

	if (slice_has_prefix(domain, "*."))
		domain = slice_skip(domain, 1);
	if (slice_has_prefix(domain, "."))
		domain = slice_skip(domain, 1);
	name = without_last_dot(name);
	domain = without_last_dot(domain);
	if (!domain.len || name.len < domain.len)
		return false;
	at = name.len - domain.len;
	return (at == 0 || name.data[at - 1] == '.') &&
	       slice_same_nocase(name.data + at, domain.data, domain.len);
}

static bool is_exception(struct slice entry, const struct proxy_url *to)
{
	struct ip address;
	int is_address = ip_parse(slice_of(to->name), &address) == 0;
	uint16_t port = to->port;
	struct slice name;

	if (slice_is(entry, "*") || (is_address && is_in_subnet(address, entry)))
		return true;
	if (split_name_and_port(entry, &name, &port) < 0 || port != to->port)
		return false;
	return is_address ? is_in_subnet(address, name) : is_in_domain(slice_of(to->name), name);
}

bool proxy_is_excepted(struct slice list, const struct proxy_url *to)
{
	while (list.len)
		for (struct slice part = slice_cut(&list, ','); part.len;)
			if (is_exception(slice_trim(slice_cut(&part, ' ')), to))
				return true;
	return false;
}

/* ---- the proxy ---- */

/* Writes the header for "user:password", which is percent-encoded (RFC 7617). */
static int write_login(struct arena *a, struct slice login, const char **header)
{
	struct buf text;

	if (http_url_decode(a, login, &login) < 0)
		return ERR_INVALID;
	if (slice_find(login, ':') == login.len)
		login = slice_of(arena_printf(a, "%s:", login.data));
	buf_init(&text, 2 * login.len + 64);
	buf_add_str(&text, "Proxy-Authorization: Basic ");
	base64_encode(login, &text);
	buf_add_str(&text, "\r\n");
	*header = arena_str(a, buf_slice(&text));
	buf_wipe(&text);
	return 0;
}

/* Parses "[http://][user:password@]name[:port][/]". */
static int parse_proxy(struct arena *a, const char *name, const char *text, struct proxy *out,
		       struct errmsg *msg)
{
	const char *scheme_end = strstr(text, "://"), *at, *headers = "";
	struct proxy_url url = { .name = NULL };

	if (scheme_end &&
	    !slice_is_nocase((struct slice){ text, (size_t)(scheme_end - text) }, "http"))
		return errmsg_set(
			msg, ERR_UNSUPPORTED,
			"$%s: only an http:// proxy is supported: set such a proxy, or add the "
			"server to $NO_PROXY",
			name);
	text = scheme_end ? scheme_end + 3 : text;
	at = strrchr(text, '@');
	if ((at && write_login(a, (struct slice){ text, (size_t)(at - text) }, &headers) < 0) ||
	    proxy_split_url(a, arena_printf(a, "http://%s", at ? at + 1 : text), &url, NULL) < 0)
		return errmsg_set(
			msg, ERR_INVALID,
			"$%s is not like http://[USER:PASSWORD@]HOST:PORT; write a %% in a "
			"password as %%25",
			name);
	*out = (struct proxy){ url.name, url.port, headers,
			       arena_printf(a, "the proxy %s of $%s", url.host_and_port, name) };
	return 0;
}

int proxy_choose(struct arena *a, const struct proxy_url *to,
		 const char *(*variable)(const char *name), struct proxy *out, struct errmsg *msg)
{
	const char *name = to->is_secure ? "HTTPS_PROXY" : "HTTP_PROXY";
	struct slice exceptions = slice_of(variable("NO_PROXY")), text;

	if (!slice_of(variable(name)).len)
		name = to->is_secure ? "https_proxy" : "http_proxy";
	if (!exceptions.len)
		exceptions = slice_of(variable("no_proxy"));
	text = slice_trim(slice_of(variable(name)));
	if (text.len && !proxy_is_excepted(SLICE(always_direct), to) &&
	    !proxy_is_excepted(exceptions, to))
		return parse_proxy(a, name, arena_str(a, text), out, msg);
	*out = (struct proxy){ .headers = "", .shown = "" };
	return 0;
}

int proxy_explain(const struct proxy *p, int status, struct errmsg *msg)
{
	if (status == 407 && *p->headers)
		return errmsg_set(msg, ERR_DENIED, "%s does not accept that user and password",
				  p->shown);
	if (status == 407)
		return errmsg_set(msg, ERR_DENIED,
				  "%s wants a login: write http://USER:PASSWORD@HOST:PORT",
				  p->shown);
	if (status >= 500 || status == 429)
		return errmsg_set(msg, ERR_UNAVAILABLE, "%s cannot reach it now (HTTP status %d)",
				  p->shown, status);
	if (status >= 0)
		return errmsg_set(
			msg, ERR_DENIED,
			"%s refuses to connect to it (HTTP status %d): allow it there, or add it "
			"to $NO_PROXY",
			p->shown, status);
	if (status == ERR_CORRUPT)
		return errmsg_set(msg, ERR_DENIED, "%s does not speak HTTP: check its port",
				  p->shown);
	return errmsg_set(msg, ERR_UNAVAILABLE, "%s %s", p->shown,
			  status == ERR_TIMEOUT ? "does not answer in time" :
						  "has closed the connection");
}
