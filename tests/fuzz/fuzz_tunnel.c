/* Feeds the input to a tunnel as datagrams and packets, with pauses. The first byte of each piece
 * says what it is. Some pieces are valid messages with a few altered bytes, so that the checks
 * behind the signatures are reached. */
#include <string.h>
#include "applets/tunnel/tunnel.h"
#include "base/bytes.h"
#include "codec/base64.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { PIECE = 40 };

struct end {
	struct tunnel tunnel;
	struct end *other;
	uint8_t last[TUNNEL_DATAGRAM_MAX];	/* that it has sent */
	size_t last_len;
};

static uint8_t next_random;

static void fill_bytes(void *out, size_t n)
{
	memset(out, ++next_random, n);
}

static void keep_datagram(void *context, struct tunnel_endpoint to, const void *bytes, size_t n)
{
	struct end *e = context;

	(void)to;
	fuzz_require(n <= sizeof(e->last));
	memcpy(e->last, bytes, n);
	e->last_len = n;
}

/* The nodes' addresses in the netmap are 1 and 2. */
static uint32_t end_address(const struct end *e)
{
	return netmap_tunnel_address(ip_v4(e->tunnel.listed) == 1 ? "a" : "b");
}

static void check_packet(void *context, const void *packet, size_t n)
{
	struct end *e = context;
	uint32_t from;

	memcpy(&from, (const char *)packet + 12, sizeof(from));
	fuzz_require(n >= 20 && n <= TUNNEL_PACKET_MAX);
	fuzz_require(be32toh(from) == end_address(e->other));
}

static void share_keys(struct end ends[2])
{
	struct netmap_node nodes[2] = { { .id = "a", .address = 1 },
					{ .id = "b", .address = 2 } };
	struct netmap map = { .id = "", .nodes = nodes, .node_count = 2 };
	struct buf keys[2];

	for (int i = 0; i < 2; i++) {
		buf_init(&keys[i], 64);
		base64_encode((struct slice){ (char *)&ends[i].tunnel.identity.open,
					      NOISE_KEY_LEN }, &keys[i]);
		nodes[i].key = buf_str(&keys[i]);
	}
	for (int i = 0; i < 2; i++) {
		map.node = nodes[i].id;
		tunnel_nodes(&ends[i].tunnel, &map, 1);
	}
	buf_done(&keys[0]);
	buf_done(&keys[1]);
}

static void use_piece(struct end *e, const uint8_t *piece, size_t n, uint64_t *now_ms)
{
	struct tunnel_endpoint from = { ip_of_v4(3), 4 };
	uint8_t message[TUNNEL_DATAGRAM_MAX], packet[60] = { 0x45, 0, 0, 60 };
	size_t len = e->other->last_len;

	switch (piece[0] >> 1 & 7) {
	case 0:
		*now_ms += (uint64_t)(n > 1 ? piece[1] : 1) * 1000;
		tunnel_tick(&e->tunnel, *now_ms);
		return;
	case 1:
		tunnel_receive(&e->tunnel, from, (struct slice){ (const char *)piece + 1, n - 1 },
			       *now_ms);
		return;
	case 2:
		memcpy(message, e->other->last, len);
		for (size_t i = 1; i + 1 < n && len; i += 2)
			message[piece[i] % len] ^= piece[i + 1];
		tunnel_receive(&e->tunnel, from, (struct slice){ (char *)message, len }, *now_ms);
		return;
	case 3:
		tunnel_transmit(&e->tunnel, (struct slice){ (const char *)piece + 1, n - 1 },
				*now_ms);
		return;
	default:
		bytes_put(packet + 12, 4, be32toh(end_address(e)));
		bytes_put(packet + 16, 4, be32toh(end_address(e->other)));
		if (n > 2)
			packet[piece[1] % sizeof(packet)] ^= piece[2];
		tunnel_transmit(&e->tunnel, (struct slice){ (char *)packet, sizeof(packet) },
				*now_ms);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct end ends[2];
	struct noise_key secret;
	uint64_t now_ms = 1;

	next_random = 0;
	for (int i = 0; i < 2; i++) {
		ends[i] = (struct end){ .other = &ends[!i], .tunnel = {
			.send = keep_datagram, .deliver = check_packet, .random = fill_bytes,
			.context = &ends[i] } };
		fill_bytes(&secret, sizeof(secret));
		tunnel_init(&ends[i].tunnel, &secret, &secret);
	}
	share_keys(ends);
	while (size) {
		size_t n = size < PIECE ? size : PIECE;

		use_piece(&ends[data[0] & 1], data, n, &now_ms);
		data += n;
		size -= n;
	}
	tunnel_done(&ends[0].tunnel);
	tunnel_done(&ends[1].tunnel);
	return 0;
}
