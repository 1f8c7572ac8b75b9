/* Splitting and joining the packets of the tunnel's device. */
#include <string.h>
#include "applets/tunnel/offload.h"
#include "base/err.h"
#include "unit.h"

enum { INNER = 50, TCP = INNER + 20, DATA = TCP + 32, KEPT_MAX = 8, KEPT_BYTES = 4096 };

static uint8_t kept[KEPT_MAX][KEPT_BYTES], test_frame[OFFLOAD_FRAME_MAX];
static size_t kept_bytes[KEPT_MAX], kept_count;

static void keep_offloaded(void *context, struct slice packet)
{
	(void)context;
	CHECK(kept_count < KEPT_MAX);
	memcpy(kept[kept_count], packet.data, packet.len < KEPT_BYTES ? packet.len : KEPT_BYTES);
	kept_bytes[kept_count++] = packet.len;
}

static const struct offload_sink keeper = { keep_offloaded, NULL };

static size_t big_endian_at(const uint8_t *at, size_t n)
{
	size_t number = 0;

	for (size_t i = 0; i < n; i++)
		number = number << 8 | at[i];
	return number;
}

/* RFC 1071, byte by byte: 0xffff if the checksum among the bytes is right. */
static size_t slow_sum(size_t sum, const uint8_t *at, size_t n)
{
	for (size_t i = 0; i < n; i++)
		sum += i % 2 ? at[i] : (size_t)at[i] << 8;
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return sum;
}

/* Writes a large TCP packet in VXLAN. Returns the frame's length. */
static size_t make_large_frame(size_t data_bytes)
{
	const uint16_t fields[] = { DATA, 1000, TCP, 16 };
	uint8_t *packet = test_frame + OFFLOAD_HEADER;

	kept_count = 0;
	for (size_t i = 0; i < DATA + data_bytes; i++)
		packet[i] = (uint8_t)(i * 7 + i / 256);
	memset(test_frame, 0, OFFLOAD_HEADER);
	test_frame[0] = 1;
	test_frame[1] = 0x21;
	memcpy(test_frame + 2, fields, sizeof(fields));
	test_frame[22] = INNER;
	packet[0] = packet[INNER] = 0x45;
	packet[INNER + 9] = 6;
	memset(packet + TCP + 4, 0xff, 4); /* the sequence number wraps */
	packet[TCP + 12] = 8 << 4;
	packet[TCP + 13] = 0x99; /* CWR, ACK, PSH, FIN */
	return OFFLOAD_HEADER + DATA + data_bytes;
}

TEST(a_large_tcp_packet_becomes_segments_with_right_headers)
{
	static const size_t sequences[] = { 0xffffffff, 999, 1999 }, flags[] = { 0x90, 0x10, 0x19 };

	CHECK_INT(offload_split(test_frame, make_large_frame(2333), &keeper), 0);
	CHECK_INT(kept_count, 3);
	for (size_t i = 0; i < 3; i++) {
		const uint8_t *p = kept[i];
		size_t n = kept_bytes[i];

		CHECK_INT(n, DATA + (i < 2 ? 1000 : 333));
		CHECK(memcmp(p + DATA, test_frame + OFFLOAD_HEADER + DATA + i * 1000, n - DATA) ==
		      0);
		CHECK_INT(big_endian_at(p + 2, 2), n);
		CHECK_INT(big_endian_at(p + 24, 4), (n - 20) << 16);
		CHECK_INT(big_endian_at(p + INNER + 2, 2), n - INNER);
		CHECK_INT(big_endian_at(p + INNER + 4, 2),
			  big_endian_at(kept[0] + INNER + 4, 2) + i);
		CHECK_INT(big_endian_at(p + TCP + 4, 4), sequences[i]);
		CHECK_INT(p[TCP + 13], flags[i]);
		CHECK_INT(slow_sum(0, p, 20), 0xffff);
		CHECK_INT(slow_sum(0, p + INNER, 20), 0xffff);
		CHECK_INT(slow_sum(slow_sum(6 + n - TCP, p + INNER + 12, 8), p + TCP, n - TCP),
			  0xffff);
	}
}

TEST(a_single_packet_gets_its_checksum_finished)
{
	size_t n = make_large_frame(77), bytes = n - OFFLOAD_HEADER - TCP;
	size_t begun = big_endian_at(test_frame + OFFLOAD_HEADER + TCP + 16, 2);

	test_frame[1] = 0;
	CHECK_INT(offload_split(test_frame, n, &keeper), 0);
	CHECK_INT(kept_count, 1);
	CHECK_INT(slow_sum(begun, kept[0] + TCP, bytes), 0xffff);
}

TEST(a_frame_with_wrong_offsets_is_dropped)
{
	/* The upper byte of a field in the host's order. */
	enum { HIGH = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ };
	static const uint8_t changes[][2] = { { 1, 1 },		{ 4 + HIGH, 9 },
					      { 6 + HIGH, 99 }, { 22, 3 },
					      { 23, 200 },	{ OFFLOAD_HEADER + TCP + 12, 0 } };

	for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		size_t n = make_large_frame(2333);

		test_frame[changes[i][0]] = changes[i][1];
		CHECK_INT(offload_split(test_frame, n, &keeper), ERR_INVALID);
	}
	for (size_t n = 0; n <= OFFLOAD_HEADER + DATA; n++) {
		make_large_frame(1);
		CHECK_INT(offload_split(test_frame, n, &keeper), ERR_INVALID);
	}
	CHECK_INT(kept_count, 0);
}

static void join_test_datagram(struct offload_join *j, uint8_t port, size_t data_bytes)
{
	uint8_t packet[2048] = { 0x45, [9] = 17, [21] = port };

	packet[24] = (uint8_t)((data_bytes + 8) >> 8);
	packet[25] = (uint8_t)(data_bytes + 8);
	memset(packet + 28, (uint8_t)data_bytes, data_bytes);
	offload_join_add(j, packet, 28 + data_bytes);
}

TEST(only_datagrams_of_one_flow_and_size_are_joined)
{
	static const size_t sizes[] = { 100, 100, 40, 100, 120 }, frames[] = { 240, 100, 120, 120 };
	static struct offload_join j;
	uint16_t segment_bytes;

	j = (struct offload_join){ .sink = keeper, .may_join = 1 };
	kept_count = 0;
	for (size_t i = 0; i < 5; i++)
		join_test_datagram(&j, 1, sizes[i]);
	join_test_datagram(&j, 2, 120);
	offload_join_flush(&j);
	CHECK_INT(kept_count, 4);
	for (size_t i = 0; i < 4; i++) {
		CHECK_INT(kept_bytes[i], OFFLOAD_HEADER + 28 + frames[i]);
		CHECK_INT(kept[i][1], i ? 0 : 5);
		CHECK_INT(big_endian_at(kept[i] + OFFLOAD_HEADER + 24, 2), 8 + frames[i]);
	}
	memcpy(&segment_bytes, kept[0] + 4, 2);
	CHECK_INT(segment_bytes, 100);
	CHECK_INT(slow_sum(0, kept[0] + OFFLOAD_HEADER, 20), 0xffff);
	CHECK_INT(big_endian_at(kept[0] + OFFLOAD_HEADER + 28 + 199, 2), 100 << 8 | 40);
}

TEST(a_joined_frame_keeps_the_kernels_limits)
{
	static struct offload_join j;

	j = (struct offload_join){ .sink = keeper, .may_join = 1 };
	kept_count = 0;
	for (size_t i = 0; i < 65; i++)
		join_test_datagram(&j, 1, 10);
	for (size_t i = 0; i < 47; i++)
		join_test_datagram(&j, 1, 1400);
	CHECK_INT(kept_count, 3);
	CHECK_INT(kept_bytes[0], OFFLOAD_HEADER + 28 + 64 * 10);
	CHECK_INT(kept_bytes[2], OFFLOAD_HEADER + 28 + 46 * 1400);
	offload_join_flush(&j);
	j.may_join = 0;
	join_test_datagram(&j, 1, 10);
	join_test_datagram(&j, 1, 10);
	CHECK_INT(kept_count, 6);
}

TEST(faulty_offloads_are_known_by_the_kernels_release)
{
	static const struct {
		const char *release;
		bool loses_joined, damages_runs;
	} kernels[] = {
		{ "", true, false },
		{ "4.19.325", true, false },
		{ "6.8.0-31-generic", true, false },
		{ "6.10.3", true, false },
		{ "6.11", false, false },
		{ "6.12.48+deb13-amd64", false, false },
		{ "7.0.2-6-pve", false, true },
		{ "7.1.4", false, true },
		{ "7.1.5", false, false },
		{ "7.10.0-rc1", false, false },
	};

	for (size_t i = 0; i < sizeof(kernels) / sizeof(kernels[0]); i++) {
		CHECK_INT(offload_loses_joined(kernels[i].release), kernels[i].loses_joined);
		CHECK_INT(offload_damages_runs(kernels[i].release), kernels[i].damages_runs);
	}
}

enum { OPTIONS = OFFLOAD_OPTIONS, STREAM_BYTES = 2333, SEGMENTS = 3 };

static uint8_t segments[SEGMENTS][KEPT_BYTES];
static size_t segment_sizes[SEGMENTS];

/* Makes the segments of one stream, the last with PSH. */
static void make_segments(void)
{
	const size_t n = make_large_frame(STREAM_BYTES);
	uint8_t *packet = test_frame + OFFLOAD_HEADER;

	packet[6] = packet[7] = packet[INNER + 7] = 0;
	packet[9] = 17;
	packet[22] = 4790 >> 8;
	packet[23] = 4790 & 255;
	packet[INNER - 2] = 8;
	packet[INNER - 1] = 0;
	packet[INNER + 6] = 0x40;
	packet[TCP + 13] = 0x18;
	CHECK_INT(offload_split(test_frame, n, &keeper), 0);
	memcpy(segments, kept, sizeof(segments));
	memcpy(segment_sizes, kept_bytes, sizeof(segment_sizes));
	kept_count = 0;
}

/* Returns the size of the largest frame that has TCP's offload, or 0. */
static size_t join_segments(void)
{
	static struct offload_join j;
	size_t largest = 0;

	j = (struct offload_join){ .sink = keeper, .may_join = 1, .may_join_tcp = 1 };
	for (size_t i = 0; i < SEGMENTS; i++)
		offload_join_add(&j, segments[i], segment_sizes[i]);
	offload_join_flush(&j);
	for (size_t i = 0; i < kept_count; i++) {
		if (offload_is_joined_tcp((struct slice){ (char *)kept[i], kept_bytes[i] }))
			largest = kept_bytes[i] > largest ? kept_bytes[i] : largest;
	}
	return largest;
}

TEST(the_segments_of_a_stream_become_one_large_packet)
{
	const uint8_t *p = kept[0] + OFFLOAD_HEADER, *inner = p + OPTIONS + INNER;
	const size_t n = OPTIONS + DATA + STREAM_BYTES;
	uint16_t fields[4];

	make_segments();
	CHECK_INT(join_segments(), OFFLOAD_HEADER + n);
	memcpy(fields, kept[0] + 2, sizeof(fields));
	CHECK(fields[0] == OPTIONS + DATA && fields[1] == 1000 && fields[2] == OPTIONS + TCP);
	CHECK(kept[0][20] == OPTIONS + 20 && kept[0][22] == OPTIONS + INNER);
	CHECK_INT(p[0], 0x49);
	CHECK_INT(big_endian_at(p + 2, 2), n);
	CHECK_INT(slow_sum(0, p, OPTIONS + 20), 0xffff);
	CHECK_INT(big_endian_at(p + OPTIONS + 24, 4), (n - OPTIONS - 20) << 16);
	CHECK_INT(big_endian_at(inner + 2, 2), n - OPTIONS - INNER);
	CHECK_INT(slow_sum(0, inner, 20), 0xffff);
	CHECK_INT(p[OPTIONS + TCP + 13], 0x18);
	CHECK_INT(big_endian_at(p + OPTIONS + TCP + 16, 2),
		  slow_sum(6 + n - OPTIONS - TCP, inner + 12, 8));
	CHECK(memcmp(p + OPTIONS + DATA, test_frame + OFFLOAD_HEADER + DATA, STREAM_BYTES) == 0);
}

/* The outer length, id and checksums are the only bytes that may differ. */
TEST(a_damaged_segment_or_one_of_another_network_is_not_joined)
{
	for (size_t at = 0; at < DATA + 1000; at++) {
		if ((at >= 2 && at < 6) || at == 10 || at == 11 || at == 26 || at == 27)
			continue;
		for (size_t i = 0; i < 2; i++) {
			make_segments();
			segments[i][at] ^= 4;
			const size_t joined = join_segments();

			/* After a damaged first segment, the other two may be joined. */
			CHECK(!joined ||
			      (i == 0 && joined == OFFLOAD_HEADER + OPTIONS + DATA + 1333));
		}
	}
}

/* The test changes a header field by swapping two 16-bit words, which keeps the checksums valid. */
TEST(only_the_next_segment_of_the_same_stream_is_joined)
{
	static const size_t words[] = { INNER + 12, INNER + 16, TCP, TCP + 6, TCP + 8, TCP + 20 };

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		const size_t other = words[i] + (words[i] == TCP + 6 ? DATA - TCP : 2);
		uint8_t word[2];

		make_segments();
		memcpy(word, segments[1] + words[i], 2);
		memcpy(segments[1] + words[i], segments[1] + other, 2);
		memcpy(segments[1] + other, word, 2);
		CHECK_INT(join_segments(), 0);
	}
}
