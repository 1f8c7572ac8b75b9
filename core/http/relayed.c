/* Implements relayed.h. */
#include "http/relayed.h"
#include "codec/json.h"
#include "http/write.h"

void relayed_init(struct relayed *r, size_t out_max)
{
	r->has_head = 0;
	buf_init(&r->out, out_max);
	buf_init(&r->head, out_max);
}

void relayed_done(struct relayed *r)
{
	buf_done(&r->out);
	buf_done(&r->head);
}

static void write_relayed_head(struct buf *out, const struct http_head *head)
{
	buf_printf(out, "HTTP/1.%d %d %.*s\r\n", head->minor, head->status,
		   SLICE_SHOWN(head->reason));
	for (const struct http_header *h = head->headers; h < head->headers + head->header_count;
	     h++) {
		if (slice_is_nocase(h->name, "Connection") || slice_is_nocase(h->name, "Location"))
			continue;
		buf_add_slice(out, h->name);
		buf_add_str(out, ": ");
		buf_add_slice(out, h->value);
		buf_add_str(out, "\r\n");
	}
	buf_printf(out, "Connection: %s\r\n\r\n", head->status == 101 ? "Upgrade" : "close");
}

int relayed_feed(struct relayed *r, struct slice bytes)
{
	struct http_head head;

	buf_add_slice(r->has_head ? &r->out : &r->head, bytes);
	while (!r->has_head && r->head.len) {
		const int n = http_parse_response(buf_slice(&r->head), 0, &head);

		if (n < 0)
			return n == ERR_MORE ? r->head.failed : n;
		write_relayed_head(&r->out, &head);
		r->has_head = head.status >= 200 || head.status == 101;
		buf_consume(&r->head, (size_t)n);
		if (r->has_head)
			buf_add_slice(&r->out, buf_slice(&r->head));
	}
	return r->head.failed ? r->head.failed : r->out.failed;
}

void relayed_end(struct relayed *r, int status, const char *why)
{
	struct http_reply reply = { .status = status, .content_type = SLICE("application/json") };
	struct json_writer w;

	if (r->has_head)
		return;
	buf_reset(&r->head);
	json_begin(&w, &r->head);
	json_printf(&w, "{'message':%s}", why);
	reply.body = buf_slice(&r->head);
	http_write_reply_head(&r->out, &reply, SLICE(""), "close", 0);
	buf_add_slice(&r->out, reply.body);
	r->has_head = 1;
}

/* The field is added last, because Podman reads only the first field of a name. */
void relayed_allow_one_request(struct buf *out)
{
	static const char field[] = "\r\nConnection: close";
	const size_t n = strlen(field);
	char *end = buf_reserve(out, n) ? memmem(out->data, out->len, "\r\n\r\n", 4) : NULL;

	if (!end)
		return;
	memmove(end + n, end, out->len - (size_t)(end - out->data));
	memcpy(end, field, n);
	out->len += n;
}
