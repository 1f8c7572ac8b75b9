/* Implements page.h. */
#include "http/page.h"
#include "base/ip.h"

/* text: a Host header. */
static int is_loopback(struct slice text)
{
	struct slice host;
	struct ip address;

	if (ip_split(text, &host, &(uint16_t){ 0 }) < 0)
		return 0;
	return ip_parse(host, &address) == 0 ? ip_is_loopback(address) :
					       slice_is_nocase(host, "localhost");
}

static int is_server(struct slice origin, struct slice host)
{
	struct slice scheme = SLICE("http://");

	return slice_has_prefix(origin, scheme.data) && host.len &&
	       slice_equal((struct slice){ origin.data + scheme.len, origin.len - scheme.len },
			   host);
}

int http_check_page(const struct http_head *head, struct errmsg *msg)
{
	struct slice host = http_head_find(head, "Host");

	if (host.len && !is_loopback(host))
		return errmsg_set(msg, ERR_DENIED, "this port answers only programs on this host, "
				  "and Host: %.*s is not a loopback address: use localhost or "
				  "127.0.0.1", SLICE_ARGS(host));
	for (unsigned i = 0; i < head->header_count; i++) {
		const struct http_header *h = &head->headers[i];

		if (slice_is_nocase(h->name, "origin") && !is_server(h->value, host))
			return errmsg_set(msg, ERR_DENIED, "this port does not answer web pages "
					  "of other servers (Origin: %.*s)", SLICE_ARGS(h->value));
	}
	return 0;
}
