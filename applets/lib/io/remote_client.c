/* Implements remote_client.h. */
#include "applets/lib/io/remote_client.h"
#include <stdlib.h>
#include "http/proxy.h"
#include "io/api_client.h"
#include "applets/lib/io/trust_store.h"
#include "applets/lib/model/version.h"

static const char *get_proxy_variable(const char *name)
{
	return getenv(name);
}

/* Completes the request's headers for a direct or proxied connection. A proxy's login is never sent
 * through the tunnel. */
static void address_request(struct arena *a, const struct proxy_url *to, struct api_client_web *web,
			    struct http_request *request)
{
	const char *agent = arena_printf(a, "User-Agent: swarmbox/%s\r\n", version_text);
	const char *login = web->proxy ? web->proxy->headers : "";

	web->name = to->name;
	web->port = to->port;
	request->host = slice_of(to->host);
	request->target = to->target;
	request->headers = slice_of(arena_printf(a, "%s%s%.*s", agent, to->is_secure ? "" : login,
						 SLICE_ARGS(request->headers)));
	if (web->proxy && to->is_secure)
		web->tunnel =
			slice_of(arena_printf(a,
					      "CONNECT %s HTTP/1.1\r\nHost: %s\r\n"
					      "%s%s\r\n",
					      to->host_and_port, to->host_and_port, agent, login));
	else if (web->proxy)
		request->target = slice_of(
			arena_printf(a, "http://%s%.*s", to->host, SLICE_ARGS(to->target)));
}

void remote_client_init(struct remote_client *c, struct arena *a)
{
	web_trust_init(&c->trust, a);
}

int remote_client_exchange(struct remote_client *c, const struct remote_request *r, struct arena *a,
			   struct remote_answer *answer, struct errmsg *msg)
{
	struct http_request request = {
		.method = slice_of(r->method),
		.headers = slice_of(r->headers),
		.body = r->body,
		.content_type = slice_of(r->content_type ? r->content_type :
					 r->body.len	 ? "application/json" :
							   ""),
	};
	struct api_client_web web = { .trust = NULL };
	struct web_trust own;
	struct buf body, headers;
	struct api_client_exchange x = {
		.request = &request,
		.body = &body,
		.headers = &headers,
		.timeout_ms = r->timeout_ms ? r->timeout_ms : REMOTE_TIMEOUT_MS,
	};
	struct api_client client;
	struct proxy proxy = { .name = NULL };
	struct proxy_url to;
	int err = proxy_split_url(a, r->url, &to, msg);

	if (err == 0 && !r->is_direct)
		err = proxy_choose(a, &to, get_proxy_variable, &proxy, msg);
	if (err == 0 && to.is_secure && !r->trust && web_trust_is_empty(&c->trust))
		err = trust_store_load(&c->trust, msg);
	if (err < 0)
		return err;
	web_trust_init(&own, a);
	if (r->trust) {
		web_trust_add(&own, slice_of(r->trust->authority));
		web.cert = slice_of(r->trust->cert);
		web.key = slice_of(r->trust->key);
	}
	web.trust = !to.is_secure ? NULL : r->trust ? &own : &c->trust;
	web.proxy = proxy.name ? &proxy : NULL;
	address_request(a, &to, &web, &request);
	buf_init(&headers, HTTP_HEAD_MAX);
	buf_init(&body, REMOTE_BODY_MAX);
	api_client_init_web(&client, web.name, &web);
	err = api_client_exchange(&client, &x, msg);
	api_client_done(&client);
	if (err == 0 && web.proxy && !to.is_secure && x.status == 407)
		err = proxy_explain(&proxy, x.status, msg);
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
