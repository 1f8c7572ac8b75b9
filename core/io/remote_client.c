/* Implements remote_client.h. */
#include "io/remote_client.h"
#include <stdlib.h>
#include "io/api_client.h"
#include "io/file.h"

enum { BUNDLE_MAX = 4 << 20 };

/* Loads the trusted authorities from the usual places of the distributions. */
static int load_trust(struct remote_client *c, struct errmsg *msg)
{
	static const char *const places[] = {
		"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
		"/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
	};
	const char *own = getenv("SSL_CERT_FILE");
	struct buf text;
	int err;

	if (c->trust.count)
		return 0;
	buf_init(&text, BUNDLE_MAX);
	err = own ? file_read(own, BUNDLE_MAX, &text, msg) : ERR_NOT_FOUND;
	for (size_t i = 0; !own && err < 0 && i < sizeof(places) / sizeof(*places); i++)
		err = file_read(places[i], BUNDLE_MAX, &text, msg);
	if (err == 0 && web_trust_add(&c->trust, buf_slice(&text)) == 0)
		err = ERR_INVALID;
	buf_done(&text);
	return err < 0 ? errmsg_set(msg, err, "no list of trusted authorities on this host: "
		"install "
		"ca-certificates, or name one in $SSL_CERT_FILE") : 0;
}

/* Splits "https://name:port/target" into its parts, in a. Refuses characters that could end a line
 * or a header. */
static int split_url(struct arena *a, const char *url, struct api_client_web *web,
		     struct slice *target, int *secure, struct errmsg *msg)
{
	struct slice rest = slice_of(url), host, port;
	uint64_t number;

	for (size_t i = 0; i < rest.len; i++)
		if (rest.data[i] <= ' ' || rest.data[i] > '~')
			return errmsg_set(msg, ERR_INVALID, "an address with a blank or a "
				"character that is not ASCII: \"%s\"", url);
	*secure = slice_has_prefix(rest, "https://");
	if (!*secure && !slice_has_prefix(rest, "http://"))
		return errmsg_set(msg, ERR_UNSUPPORTED, "\"%s\" does not begin with https://", url);
	rest.data += *secure ? 8 : 7;
	rest.len -= *secure ? 8 : 7;
	port.len = slice_find(rest, '/');
	host = (struct slice){ rest.data, port.len };
	*target = rest.len > port.len ?
		(struct slice){ rest.data + port.len, rest.len - port.len } : SLICE("/");
	port = host;
	host = slice_cut(&port, ':');
	number = *secure ? 443 : 80;
	if (host.len == 0 || (port.data && (slice_to_u64(port, 65535, &number) < 0 || !number)))
		return errmsg_set(msg, ERR_INVALID, "\"%s\" has no proper host and port", url);
	web->name = arena_str(a, host);
	web->port = (uint16_t)number;
	return 0;
}

void remote_client_init(struct remote_client *c, struct arena *a)
{
	web_trust_init(&c->trust, a);
}

int remote_client_exchange(struct remote_client *c, const struct remote_request *r, struct arena *a,
			   struct remote_answer *answer, struct errmsg *msg)
{
	struct http_request request = {
		.method = slice_of(r->method), .headers = slice_of(r->headers), .body = r->body,
		.content_type = slice_of(r->content_type ? r->content_type :
					 r->body.len ? "application/json" : ""),
	};
	struct api_client_web web = { .trust = NULL };
	struct web_trust own;
	struct buf body, headers;
	struct api_client_exchange x = {
		.request = &request, .body = &body, .headers = &headers,
		.timeout_ms = r->timeout_ms ? r->timeout_ms : REMOTE_TIMEOUT_MS,
	};
	struct api_client client;
	int secure = 0, err = split_url(a, r->url, &web, &request.target, &secure, msg);

	if (err == 0 && secure && !r->trust)
		err = load_trust(c, msg);
	if (err < 0)
		return err;
	web_trust_init(&own, a);
	if (r->trust) {
		web_trust_add(&own, slice_of(r->trust->authority));
		web.cert = slice_of(r->trust->cert);
		web.key = slice_of(r->trust->key);
	}
	web.trust = !secure ? NULL : r->trust ? &own : &c->trust;
	request.host = slice_of(web.port == (secure ? 443 : 80) ? web.name :
				arena_printf(a, "%s:%u", web.name, web.port));
	buf_init(&headers, HTTP_HEAD_MAX);
	buf_init(&body, REMOTE_BODY_MAX);
	api_client_init_web(&client, web.name, &web);
	err = api_client_exchange(&client, &x, msg);
	api_client_done(&client);
	if (err == 0) {
		answer->status = x.status;
		answer->retry_after_s = x.retry_after_s;
		answer->body = arena_copy(a, buf_slice(&body));
		answer->headers = arena_copy(a, buf_slice(&headers));
	}
	buf_done(&headers);
	buf_done(&body);
	return err;
}
