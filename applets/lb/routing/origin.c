/* Implements origin.h. */
#include "applets/lb/routing/origin.h"
#include "applets/lb/routing/pool.h"
#include "base/bytes.h"

#define SIGNATURE SLICE("\r\n\r\n\0\r\nQUIT\n")

enum {
	LINE_MAX_BYTES = 107,
	FIXED_BYTES = 16,
	LOCAL = 0x20,
	PROXY = 0x21,
	TCP4 = 0x11,
	TCP6 = 0x21
};

void origin_set(struct origin *o, int end, struct ip address, uint16_t port)
{
	o->address[end] = address;
	o->port[end] = port;
	o->size = (uint8_t)ip_packed(&address).len;
}

void origin_parse_client(struct slice text, struct origin *o)
{
	struct ip address;

	if (ip_parse_port(text, &address, &(uint16_t){ 1 }) == 0)
		origin_set(o, 0, address, 0);
	else
		o->size = 0;
}

int origin_is_in(const struct origin *o, const struct lb_networks *networks)
{
	return o->size && route_network(networks, o->address[0]);
}

uint32_t origin_source(struct ip client)
{
	client = ip_client(client);
	if (ip_family(client) == IP_V4)
		return ip_v4(client);
	return (uint32_t)pool_mix(bytes_get_u64(client.bytes)) | 0xf0000000;
}

void origin_add_address(const struct origin *o, int end, struct buf *out)
{
	char text[IP_TEXT_MAX];

	buf_add_str(out, ip_format(o->address[end], text));
}

static int parse_proxy_line(struct slice in, struct origin *o)
{
	size_t end = slice_find(in, '\n');
	struct origin read = { .size = 0 };
	struct slice family;
	uint64_t port;

	if (end >= LINE_MAX_BYTES || end == in.len)
		return end >= LINE_MAX_BYTES ? ERR_INVALID : ERR_MORE;
	if (in.data[end - 1] != '\r')
		return ERR_INVALID;
	in = slice_after((struct slice){ in.data, end - 1 }, "PROXY ");
	family = slice_cut(&in, ' ');
	if (slice_is(family, "UNKNOWN"))
		return (int)end + 1;
	for (int i = 0; i < 2; i++) {
		struct slice text = slice_cut(&in, ' ');

		read.size = slice_find(text, ':') < text.len ? 16 : 4;
		if (!slice_is(family, read.size == 4 ? "TCP4" : "TCP6") ||
		    slice_has_prefix(text, "[") || ip_parse(text, &read.address[i]) < 0)
			return ERR_INVALID;
	}
	for (int i = 0; i < 2; i++) {
		if (slice_to_u64(i ? in : slice_cut(&in, ' '), UINT16_MAX, &port) < 0)
			return ERR_INVALID;
		read.port[i] = (uint16_t)port;
	}
	*o = read;
	return (int)end + 1;
}

static int parse_proxy_block(struct slice in, struct origin *o)
{
	const uint8_t *b = (const uint8_t *)in.data;
	int length, size;

	if (in.len < FIXED_BYTES)
		return ERR_MORE;
	length = FIXED_BYTES + (b[14] << 8 | b[15]);
	size = b[12] != PROXY ? 0 : b[13] == TCP4 ? 4 : b[13] == TCP6 ? 16 : 0;
	if ((b[12] != LOCAL && b[12] != PROXY) || b[13] >> 4 > 3 || (b[13] & 15) > 2 ||
	    length > ORIGIN_HEADER_MAX || (size && length < FIXED_BYTES + 2 * size + 4))
		return ERR_INVALID;
	if (in.len < (size_t)length)
		return ERR_MORE;
	b += FIXED_BYTES;
	for (int i = 0; size && i < 2; i++) {
		o->address[i] = ip_unpack((struct slice){ (const char *)b + i * size,
							  (size_t)size });
		o->port[i] = (uint16_t)(b[2 * (size + i)] << 8 | b[2 * (size + i) + 1]);
		o->size = (uint8_t)size;
	}
	return length;
}

static int may_begin_with(struct slice in, struct slice start)
{
	return slice_same(in.data, start.data, in.len < start.len ? in.len : start.len);
}

int origin_parse(struct slice in, struct origin *o)
{
	if (may_begin_with(in, SIGNATURE))
		return parse_proxy_block(in, o);
	return may_begin_with(in, SLICE("PROXY ")) ? parse_proxy_line(in, o) : ERR_INVALID;
}

void origin_build(const struct origin *o, int version, struct buf *out)
{
	uint8_t head[] = { PROXY, o->size == 4 ? TCP4 : TCP6, 0, (uint8_t)(2 * o->size + 4) };

	if (version == 1 && !o->size) {
		buf_add_str(out, "PROXY UNKNOWN\r\n");
	} else if (version == 1) {
		buf_add_str(out, o->size == 4 ? "PROXY TCP4" : "PROXY TCP6");
		for (int i = 0; i < 2; i++) {
			buf_add_str(out, o->size > ip_packed(&o->address[i]).len ? " ::ffff:" :
										   " ");
			origin_add_address(o, i, out);
		}
		buf_printf(out, " %u %u\r\n", o->port[0], o->port[1]);
	} else {
		buf_add_slice(out, SIGNATURE);
		buf_add(out, o->size ? head : (uint8_t[4]){ LOCAL }, sizeof(head));
		for (int i = 0; i < 2; i++)
			buf_add(out, o->address[i].bytes + sizeof(struct ip) - o->size, o->size);
		for (int i = 0; o->size && i < 2; i++)
			buf_add_uint(out, 2, __builtin_bswap16(o->port[i]));
	}
}
