/* Implements ipv6.h. */
#include "codec/ipv6.h"
#include <stdio.h>
#include <string.h>
#include "base/err.h"

enum { GROUPS = 8 };

static int parse_group(struct slice text, uint8_t out[2])
{
	unsigned value = 0;

	if (text.len == 0 || text.len > 4)
		return ERR_INVALID;
	for (size_t i = 0; i < text.len; i++) {
		static const char digits[] = "0123456789abcdefABCDEF";
		const char *at = memchr(digits, text.data[i], sizeof(digits) - 1);

		if (!at)
			return ERR_INVALID;
		value = value << 4 | (unsigned)(at - digits < 16 ? at - digits : at - digits - 6);
	}
	out[0] = (uint8_t)(value >> 8);
	out[1] = (uint8_t)value;
	return 0;
}

/* "::" stands for as many zeros as are missing. */
int ipv6_parse(struct slice text, uint8_t out[2 * GROUPS])
{
	int count = 0, gap = -1;

	memset(out, 0, 2 * GROUPS);
	if (slice_has_prefix(text, "::"))
		text = slice_skip(text, 1);
	else if (slice_has_prefix(text, ":"))
		return ERR_INVALID;
	while (text.len) {
		if (*text.data == ':' && gap < 0) {
			gap = count;
			text = slice_skip(text, 1);
			continue;
		}
		if (count == GROUPS || parse_group(slice_cut(&text, ':'), out + 2 * count++) < 0 ||
		    (text.data && !text.len))
			return ERR_INVALID;
	}
	if ((count < GROUPS) != (gap >= 0))
		return ERR_INVALID;
	if (gap >= 0) {
		size_t after = 2 * (size_t)(count - gap);

		memmove(out + 2 * GROUPS - after, out + 2 * gap, after);
		memset(out + 2 * gap, 0, 2 * (size_t)(GROUPS - count));
	}
	return 0;
}

int ipv6_parse_subnet(struct slice text, struct ipv6_subnet *subnet)
{
	struct ipv6_subnet s;
	uint64_t bits;

	if (ipv6_parse(slice_cut(&text, '/'), s.first) < 0 || slice_to_u64(text, 96, &bits) < 0 ||
	    bits == 0)
		return ERR_INVALID;
	for (uint64_t i = bits; i < 128; i++) {
		if (s.first[i / 8] >> (7 - i % 8) & 1)
			return ERR_INVALID;
	}
	s.bits = (uint8_t)bits;
	*subnet = s;
	return 0;
}

int ipv6_overlap(const struct ipv6_subnet *a, const struct ipv6_subnet *b)
{
	int bits = a->bits < b->bits ? a->bits : b->bits, i = 0;

	while (i < bits && !((a->first[i / 8] ^ b->first[i / 8]) >> (7 - i % 8) & 1))
		i++;
	return i == bits;
}

void ipv6_address(const struct ipv6_subnet *subnet, uint32_t ipv4, uint8_t out[16])
{
	memcpy(out, subnet->first, 16);
	for (int i = 0; i < 4; i++)
		out[12 + i] = (uint8_t)(ipv4 >> (24 - 8 * i));
}

void ipv6_format(const uint8_t address[16], char out[IPV6_TEXT_MAX])
{
	int at = 0, length = 1, run = 0;	/* the longest sequence of zeros (RFC 5952, 4.2) */
	size_t n = 0;

	for (int i = 0; i < GROUPS; i++) {
		run = address[2 * i] || address[2 * i + 1] ? 0 : run + 1;
		if (run > length) {
			length = run;
			at = i + 1 - run;
		}
	}
	for (int i = 0; i < GROUPS; i++) {
		if (length > 1 && i == at) {
			n += (size_t)snprintf(out + n, IPV6_TEXT_MAX - n, i ? ":" : "::");
			i += length - 1;
			continue;
		}
		n += (size_t)snprintf(out + n, IPV6_TEXT_MAX - n, i < GROUPS - 1 ? "%x:" : "%x",
				      address[2 * i] << 8 | address[2 * i + 1]);
	}
}
