/* Implements offload.h. The virtio header has the host's byte order, but for its offsets of the
 * outer datagram and the inner packet, which are little-endian. */
#include "applets/tunnel/offload.h"
#include <string.h>
#include "applets/tunnel/tunnel.h"
#include "base/bytes.h"

enum {
	NEEDS_CHECKSUM = 1, /* flags */
	GSO_NONE = 0,
	GSO_UDP = 5,
	GSO_TCP_IN_TUNNEL = 1 | 0x20, /* TCP over IPv4, in UDP over IPv4 */

	IPV4_BYTES = 20,
	IPV4_PLAIN = 0x45, /* the first byte of a header without options */
	IPV4_LENGTH = 2,
	IPV4_ID = 4,
	IPV4_FRAGMENT = 6,
	IPV4_FRAGMENT_BITS = 0x3fff,
	IPV4_NO_FRAGMENTS = 0x4000,
	IPV4_PROTOCOL = 9,
	IPV4_CHECKSUM = 10,
	IPV4_ADDRESSES = 12,
	IPV4_TCP = 6,
	IPV4_UDP = 17,

	UDP_BYTES = 8,
	UDP_TO = 2,
	UDP_LENGTH = 4,
	UDP_CHECKSUM = 6,
	OUTER_BYTES = IPV4_BYTES + UDP_BYTES,

	/* Where the parts of an IPv4 packet in VXLAN begin: */
	INNER_TYPE = OUTER_BYTES + 8 + 12,
	INNER_IP = INNER_TYPE + 2,
	INNER_TCP = INNER_IP + IPV4_BYTES,
	TYPE_IPV4 = 0x0800,

	TCP_BYTES = 20,
	TCP_SEQUENCE = 4,
	TCP_ACKNOWLEDGED = 8,
	TCP_OFFSET = 12,
	TCP_FLAGS = 13,
	TCP_WINDOW = 14,
	TCP_CHECKSUM = 16,
	TCP_URGENT = 18,
	TCP_PSH = 0x08,
	TCP_ACK = 0x10,
	TCP_ONLY_LAST = 0x01 | 0x08, /* FIN and PSH: only the last segment keeps these flags */
	TCP_ONLY_FIRST = 0x80, /* CWR: only the first segment keeps this flag */
};

struct virtio_header {
	uint8_t flags, gso_type;
	uint16_t header_bytes, segment_bytes, checksum_start, checksum_offset;
	uint8_t unused[10], outer_udp[2], inner_ip[2];
};

_Static_assert(sizeof(struct virtio_header) == OFFLOAD_HEADER, "as the device is told");

#define LINUX_RELEASE(major, minor, patch) ((major) * 1000000U + (minor) * 1000U + (patch))

/* Returns LINUX_RELEASE of a text such as "6.8.0-31-generic". A missing number counts as 0. */
static uint64_t parse_linux_release(const char *release)
{
	struct slice rest = { release, strspn(release, "0123456789.") };
	uint64_t numbers[3] = { 0 };

	for (size_t i = 0; i < 3 && rest.len; i++)
		(void)slice_to_u64(slice_cut(&rest, '.'), 999, &numbers[i]);
	return LINUX_RELEASE(numbers[0], numbers[1], numbers[2]);
}

bool offload_loses_joined(const char *release)
{
	return parse_linux_release(release) < LINUX_RELEASE(6, 11, 0);
}

bool offload_damages_runs(const char *release)
{
	uint64_t number = parse_linux_release(release);

	return number >= LINUX_RELEASE(7, 0, 0) && number < LINUX_RELEASE(7, 1, 5);
}

static size_t get_be16(const uint8_t *at)
{
	return (size_t)at[0] << 8 | at[1];
}

static void set_be16(uint8_t *at, size_t value)
{
	at[0] = (uint8_t)(value >> 8);
	at[1] = (uint8_t)value;
}

/* Adds bytes to a sum as in RFC 1071, which works in any byte order. The lanes become a vector, and
 * cannot overflow within OFFLOAD_PACKET_MAX. */
static uint16_t add_to_checksum(uint32_t sum, const uint8_t *at, size_t n)
{
	uint32_t lanes[4] = { 0 };

	/* NOLINTNEXTLINE(bugprone-sizeof-expression): n counts bytes */
	for (; n >= sizeof(lanes); at += sizeof(lanes), n -= sizeof(lanes)) {
		uint32_t words[4];

		memcpy(words, at, sizeof(words));
		for (size_t i = 0; i < 4; i++)
			lanes[i] += (words[i] & 0xffff) + (words[i] >> 16);
	}
	sum += lanes[0] + lanes[1] + lanes[2] + lanes[3];
	for (; n >= 2; at += 2, n -= 2)
		sum += htobe16((uint16_t)get_be16(at));
	if (n)
		sum += htobe16((uint16_t)(at[0] << 8));
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return (uint16_t)sum;
}

/* Returns the sum of the pseudo header for n bytes of TCP or UDP. */
static uint16_t begin_checksum(const uint8_t *ip, size_t n)
{
	const uint8_t rest[] = { 0, ip[IPV4_PROTOCOL], (uint8_t)(n >> 8), (uint8_t)n };

	return add_to_checksum(add_to_checksum(0, ip + IPV4_ADDRESSES, 8), rest, sizeof(rest));
}

/* Completes a checksum over n bytes, whose field already holds the sum of the other bytes (the
 * pseudo header). UDP reads 0 as "no checksum", so 0 is written as 0xffff. */
static void finish_checksum(uint8_t *start, size_t n, size_t offset)
{
	uint16_t sum = (uint16_t)~add_to_checksum(0, start, n);

	if (!sum && offset == UDP_CHECKSUM)
		sum = 0xffff;
	memcpy(start + offset, &sum, sizeof(sum));
}

static void finish_ip_header(uint8_t *ip, size_t header_bytes, size_t packet_bytes, size_t id_step)
{
	set_be16(ip + IPV4_LENGTH, packet_bytes);
	set_be16(ip + IPV4_ID, get_be16(ip + IPV4_ID) + id_step);
	set_be16(ip + IPV4_CHECKSUM, 0);
	finish_checksum(ip, header_bytes, IPV4_CHECKSUM);
}

/* Where the parts of a large packet begin. */
struct large_packet {
	size_t inner, tcp, data, end, segment_bytes;
};

/* Makes the copied headers fit a segment of n bytes. The outer checksum is left out, as RFC 7348
 * allows: the cipher protects the packet. */
static void finish_segment(uint8_t *segment, size_t n, const struct large_packet *p, size_t number)
{
	uint8_t *tcp = segment + p->tcp;
	size_t before = number * p->segment_bytes;
	size_t low = get_be16(tcp + TCP_SEQUENCE + 2) + before;
	uint16_t sum;

	finish_ip_header(segment, IPV4_BYTES, n, number);
	set_be16(segment + IPV4_BYTES + UDP_LENGTH, n - IPV4_BYTES);
	set_be16(segment + IPV4_BYTES + UDP_CHECKSUM, 0);
	finish_ip_header(segment + p->inner, p->tcp - p->inner, n - p->inner, number);
	set_be16(tcp + TCP_SEQUENCE, get_be16(tcp + TCP_SEQUENCE) + (low >> 16));
	set_be16(tcp + TCP_SEQUENCE + 2, low);
	if (number)
		tcp[TCP_FLAGS] &= (uint8_t)~TCP_ONLY_FIRST;
	if (before + n < p->end)
		tcp[TCP_FLAGS] &= (uint8_t)~TCP_ONLY_LAST;
	sum = begin_checksum(segment + p->inner, n - p->tcp);
	memcpy(tcp + TCP_CHECKSUM, &sum, sizeof(sum));
	finish_checksum(tcp, n - p->tcp, TCP_CHECKSUM);
}

static int split_large_packet(const struct virtio_header *h, const uint8_t *packet, size_t n,
			      const struct offload_sink *sink)
{
	struct large_packet p = { .inner = (size_t)bytes_get(h->inner_ip, 2),
				  .tcp = h->checksum_start,
				  .end = n,
				  .segment_bytes = h->segment_bytes };
	uint8_t segment[TUNNEL_PACKET_MAX];

	if (p.inner < OUTER_BYTES || p.tcp < p.inner + IPV4_BYTES || p.tcp + TCP_BYTES > n ||
	    packet[0] != IPV4_PLAIN || packet[p.inner + IPV4_PROTOCOL] != IPV4_TCP)
		return ERR_INVALID;
	p.data = p.tcp + (size_t)(packet[p.tcp + TCP_OFFSET] >> 4) * 4;
	if (p.data < p.tcp + TCP_BYTES || p.data >= n || !p.segment_bytes ||
	    p.data + p.segment_bytes > sizeof(segment))
		return ERR_INVALID;
	for (size_t number = 0, at = p.data; at < n; number++, at += p.segment_bytes) {
		size_t bytes = n - at < p.segment_bytes ? n - at : p.segment_bytes;

		memcpy(segment, packet, p.data);
		memcpy(segment + p.data, packet + at, bytes);
		finish_segment(segment, p.data + bytes, &p, number);
		sink->take(sink->context, (struct slice){ (const char *)segment, p.data + bytes });
	}
	return 0;
}

int offload_split(uint8_t *frame, size_t n, const struct offload_sink *sink)
{
	struct virtio_header h;
	uint8_t *packet;

	if (n < sizeof(h) + IPV4_BYTES)
		return ERR_INVALID;
	memcpy(&h, frame, sizeof(h));
	packet = frame + sizeof(h);
	n -= sizeof(h);
	if (h.gso_type == GSO_TCP_IN_TUNNEL)
		return split_large_packet(&h, packet, n, sink);
	if (h.gso_type != GSO_NONE)
		return ERR_INVALID;
	if (h.flags & NEEDS_CHECKSUM) {
		if ((size_t)h.checksum_start + h.checksum_offset + 2 > n)
			return ERR_INVALID;
		finish_checksum(packet + h.checksum_start, n - h.checksum_start, h.checksum_offset);
	}
	sink->take(sink->context, (struct slice){ (const char *)packet, n });
	return 0;
}

static bool is_whole_datagram(const uint8_t *packet, size_t n)
{
	return n > OUTER_BYTES && packet[0] == IPV4_PLAIN && packet[IPV4_PROTOCOL] == IPV4_UDP &&
	       !(get_be16(packet + IPV4_FRAGMENT) & IPV4_FRAGMENT_BITS) &&
	       get_be16(packet + IPV4_BYTES + UDP_LENGTH) == n - IPV4_BYTES;
}

/* Returns where the data begin, if the datagram has an ordinary TCP segment in VXLAN; else 0. */
static size_t find_tcp_data(const uint8_t *packet, size_t n)
{
	const uint8_t *ip = packet + INNER_IP, *tcp = packet + INNER_TCP;

	if (n <= INNER_TCP + TCP_BYTES ||
	    get_be16(packet + IPV4_BYTES + UDP_TO) != TUNNEL_VXLAN_PORT)
		return 0;
	if (get_be16(packet + INNER_TYPE) != TYPE_IPV4 || ip[0] != IPV4_PLAIN ||
	    ip[IPV4_PROTOCOL] != IPV4_TCP)
		return 0;
	if (get_be16(ip + IPV4_FRAGMENT) != IPV4_NO_FRAGMENTS ||
	    get_be16(ip + IPV4_LENGTH) != n - INNER_IP)
		return 0;
	if ((tcp[TCP_FLAGS] & ~TCP_PSH) != TCP_ACK)
		return 0;
	const size_t data = INNER_TCP + (size_t)(tcp[TCP_OFFSET] >> 4) * 4;

	return data >= INNER_TCP + TCP_BYTES && data < n ? data : 0;
}

/* Verifies the checksums before joining. The kernel verifies none in a joined packet, and a segment
 * may have been damaged before it entered the tunnel. */
static bool is_intact_segment(const uint8_t *packet, size_t n)
{
	const uint8_t *ip = packet + INNER_IP;
	const size_t tcp_bytes = n - INNER_TCP;

	return add_to_checksum(0, ip, IPV4_BYTES) == 0xffff &&
	       add_to_checksum(begin_checksum(ip, tcp_bytes), packet + INNER_TCP, tcp_bytes) ==
		       0xffff;
}

static uint8_t *joined_packet(struct offload_join *j)
{
	return j->frame + OFFLOAD_HEADER + OFFLOAD_OPTIONS;
}

static bool has_same_bytes(const uint8_t *a, const uint8_t *b, size_t from, size_t to)
{
	uint8_t differences = 0;

	for (size_t i = from; i < to; i++)
		differences |= a[i] ^ b[i];
	return !differences;
}

static uint32_t get_sequence(const uint8_t *packet)
{
	const uint8_t *at = packet + INNER_TCP + TCP_SEQUENCE;

	return (uint32_t)(get_be16(at) << 16 | get_be16(at + 2));
}

/* Compares all inner headers but their lengths, ids, sums and sequence numbers, and PSH. */
static bool continues_stream(struct offload_join *j, const uint8_t *packet, size_t n)
{
	const uint8_t *first = joined_packet(j);
	const size_t ip = INNER_IP, tcp = INNER_TCP;

	if (find_tcp_data(packet, n) != j->header_bytes)
		return false;
	if (get_sequence(packet) != (uint32_t)(get_sequence(first) + j->len - j->header_bytes))
		return false;
	if (!has_same_bytes(first, packet, OUTER_BYTES, ip + IPV4_LENGTH) ||
	    !has_same_bytes(first, packet, ip + IPV4_FRAGMENT, ip + IPV4_CHECKSUM) ||
	    !has_same_bytes(first, packet, ip + IPV4_ADDRESSES, tcp + TCP_SEQUENCE) ||
	    !has_same_bytes(first, packet, tcp + TCP_ACKNOWLEDGED, tcp + TCP_FLAGS) ||
	    !has_same_bytes(first, packet, tcp + TCP_WINDOW, tcp + TCP_CHECKSUM) ||
	    !has_same_bytes(first, packet, tcp + TCP_URGENT, j->header_bytes))
		return false;
	if (j->count == 1 && !is_intact_segment(first, j->len))
		return false;
	return is_intact_segment(packet, n);
}

/* Compares type of service, flags, time to live, addresses and ports. */
static bool continues_frame(struct offload_join *j, const uint8_t *packet, size_t n)
{
	const uint8_t *first = joined_packet(j);

	if (!j->count || j->count == OFFLOAD_SEGMENTS_MAX || !is_whole_datagram(packet, n))
		return false;
	if (n <= j->header_bytes || n - j->header_bytes > j->segment_bytes ||
	    OFFLOAD_OPTIONS + j->len + n - j->header_bytes > OFFLOAD_PACKET_MAX)
		return false;
	if (first[1] != packet[1] || !has_same_bytes(first, packet, IPV4_FRAGMENT, IPV4_CHECKSUM) ||
	    !has_same_bytes(first, packet, IPV4_ADDRESSES, IPV4_BYTES + UDP_LENGTH))
		return false;
	return j->header_bytes == OUTER_BYTES || continues_stream(j, packet, n);
}

/* Returns true if the last segment of a joined TCP packet has come. */
static bool note_push(struct offload_join *j, const uint8_t *packet)
{
	if (j->header_bytes == OUTER_BYTES || !(packet[INNER_TCP + TCP_FLAGS] & TCP_PSH))
		return false;
	joined_packet(j)[INNER_TCP + TCP_FLAGS] |= TCP_PSH;
	return true;
}

void offload_join_add(struct offload_join *j, const uint8_t *packet, size_t n)
{
	if (continues_frame(j, packet, n)) {
		const size_t bytes = n - j->header_bytes;

		memcpy(joined_packet(j) + j->len, packet + j->header_bytes, bytes);
		j->len += bytes;
		j->count++;
		/* a shorter segment must be the frame's last */
		if (note_push(j, packet) || bytes < j->segment_bytes)
			offload_join_flush(j);
		return;
	}
	offload_join_flush(j);
	memcpy(joined_packet(j), packet, n);
	j->len = n;
	j->count = 1;
	if (!j->may_join || !is_whole_datagram(packet, n)) {
		offload_join_flush(j);
		return;
	}
	const size_t data = j->may_join_tcp ? find_tcp_data(packet, n) : 0;

	j->header_bytes = data ? data : OUTER_BYTES;
	j->segment_bytes = n - j->header_bytes;
	if (note_push(j, packet))
		offload_join_flush(j);
}

static struct virtio_header finish_joined_datagrams(struct offload_join *j)
{
	uint8_t *packet = joined_packet(j);
	const uint16_t sum = begin_checksum(packet, j->len - IPV4_BYTES);

	finish_ip_header(packet, IPV4_BYTES, j->len, 0);
	set_be16(packet + IPV4_BYTES + UDP_LENGTH, j->len - IPV4_BYTES);
	memcpy(packet + IPV4_BYTES + UDP_CHECKSUM, &sum, sizeof(sum));
	return (struct virtio_header){ .flags = NEEDS_CHECKSUM,
				       .gso_type = GSO_UDP,
				       .header_bytes = OUTER_BYTES,
				       .segment_bytes = (uint16_t)j->segment_bytes,
				       .checksum_start = IPV4_BYTES,
				       .checksum_offset = UDP_CHECKSUM };
}

/* Linux expects the datagram no earlier than after an Ethernet header, even on a TUN device. So the
 * outer header gets empty options, and the packet begins OFFLOAD_OPTIONS earlier. */
static struct virtio_header finish_joined_segments(struct offload_join *j)
{
	uint8_t *packet = joined_packet(j), *outer = packet - OFFLOAD_OPTIONS;
	const uint16_t sum = begin_checksum(packet + INNER_IP, j->len - INNER_TCP);
	struct virtio_header h = { .flags = NEEDS_CHECKSUM,
				   .gso_type = GSO_TCP_IN_TUNNEL,
				   .header_bytes = (uint16_t)(OFFLOAD_OPTIONS + j->header_bytes),
				   .segment_bytes = (uint16_t)j->segment_bytes,
				   .checksum_start = OFFLOAD_OPTIONS + INNER_TCP,
				   .checksum_offset = TCP_CHECKSUM };

	bytes_put(h.outer_udp, 2, OFFLOAD_OPTIONS + IPV4_BYTES);
	bytes_put(h.inner_ip, 2, OFFLOAD_OPTIONS + INNER_IP);
	memcpy(packet + INNER_TCP + TCP_CHECKSUM, &sum, sizeof(sum));
	finish_ip_header(packet + INNER_IP, IPV4_BYTES, j->len - INNER_IP, 0);
	set_be16(packet + IPV4_BYTES + UDP_LENGTH, j->len - IPV4_BYTES);
	set_be16(packet + IPV4_BYTES + UDP_CHECKSUM, 0);
	memmove(outer, packet, IPV4_BYTES);
	memset(outer + IPV4_BYTES, 0, OFFLOAD_OPTIONS);
	outer[0] = IPV4_PLAIN + OFFLOAD_OPTIONS / 4;
	finish_ip_header(outer, IPV4_BYTES + OFFLOAD_OPTIONS, OFFLOAD_OPTIONS + j->len, 0);
	return h;
}

void offload_join_flush(struct offload_join *j)
{
	uint8_t *frame = j->frame + OFFLOAD_OPTIONS;
	struct virtio_header h = { 0 };

	if (!j->count)
		return;
	if (j->count > 1 && j->header_bytes == OUTER_BYTES) {
		h = finish_joined_datagrams(j);
	} else if (j->count > 1) {
		h = finish_joined_segments(j);
		frame = j->frame;
	}
	memcpy(frame, &h, sizeof(h));
	j->count = 0;
	j->sink.take(j->sink.context,
		     (struct slice){ (char *)frame, (size_t)(joined_packet(j) + j->len - frame) });
}

bool offload_is_joined_tcp(struct slice frame)
{
	return frame.data[offsetof(struct virtio_header, gso_type)] == GSO_TCP_IN_TUNNEL;
}
