/* The part of http2.h that tells what waits in a connection. */
#include "http2_private.h"

size_t http2_weigh_stream(const struct http_stream *stream)
{
	return ((const struct http2_stream *)stream)->held;
}

size_t http2_weigh(const struct http2 *h, size_t (*weigh_owner)(const void *owner))
{
	size_t bytes = h->reading.bytes.capacity + h->cookies.capacity;

	for (const struct http2_stream *s = h->first; s; s = s->next)
		bytes += s->held + (s->is_owned ? weigh_owner(s->stream.owner) : 0);
	return bytes;
}

int http2_has_new(const struct http2 *h)
{
	return h->first_new != NULL;
}
