/* Implements ip.h. Every rule works on the 16 bytes, so the families share their code. */
#include "base/ip.h"
#include <stdio.h>
#include "base/err.h"

enum { BYTES = 16, GROUPS = 8, BITS = 128, IPV4_BITS = 32 };

struct slice ip_packed(const struct ip *a)
{
	const size_t at = ip_family(*a) == IP_V4 ? IPV4_AT : 0;

	return (struct slice){ (const char *)a->bytes + at, BYTES - at };
}

struct ip ip_unpack(struct slice bytes)
{
	struct ip a = bytes.len == BYTES - IPV4_AT ? IP_ANY_V4 : IP_ANY_V6;

	if (bytes.len == BYTES - IPV4_AT || bytes.len == BYTES)
		memcpy(a.bytes + BYTES - bytes.len, bytes.data, bytes.len);
	return a;
}

static struct ip keep_first_bits(struct ip a, unsigned bits)
{
	for (unsigned i = bits / 8; i < BYTES; i++)
		a.bytes[i] &= (uint8_t)(i == bits / 8 ? 0xff00U >> bits % 8 : 0);
	return a;
}

bool ip_is_loopback(struct ip a)
{
	return ip_v4(a) >> 24 == 127 || ip_equal(a, IP_LOOPBACK_V6);
}

bool ip_is_link_local(struct ip a)
{
	return a.bytes[0] == 0xfe && a.bytes[1] >> 6 == 2;
}

bool ip_is_unicast(struct ip a)
{
	enum { MULTICAST = 224 }; /* reserved addresses and the broadcast address are above */

	if (ip_family(a) == IP_V4)
		return a.bytes[IPV4_AT] != 0 && a.bytes[IPV4_AT] < MULTICAST;
	return ip_is_set(a) && a.bytes[0] != 0xff;
}

struct ip ip_client(struct ip a)
{
	/* A translator puts all its IPv4 clients into this prefix (RFC 6052, 2.1). */
	static const uint8_t translated[IPV4_AT] = { 0, 0x64, 0xff, 0x9b };

	if (memcmp(a.bytes, translated, sizeof(translated)) == 0)
		return ip_unpack(
			(struct slice){ (const char *)a.bytes + IPV4_AT, BYTES - IPV4_AT });
	return ip_family(a) == IP_V4 ? a : keep_first_bits(a, 64);
}

bool ip_dual_stack(struct ip a, enum ipv6_reach reach, struct ip *second)
{
	if (ip_is_set(a) || (ip_family(a) == IP_V4 && reach == IPV6_CLOSED))
		return false;
	if (ip_family(a) == IP_V6)
		*second = IP_ANY_V4;
	else
		*second = reach == IPV6_OPEN ? IP_ANY_V6 : IP_LOOPBACK_V6;
	return true;
}

/* ---- the parser ---- */

int ipv4_parse(struct slice text, uint32_t *address)
{
	uint32_t sum = 0;

	for (int i = 0; i < 4; i++) {
		struct slice part = slice_cut(&text, '.');
		uint64_t byte;

		/* Some programs read a leading zero as octal: refuse it, as inet_pton does. */
		if (part.len > 1 && part.data[0] == '0')
			return ERR_INVALID;
		/* slice_cut leaves a pointer only if it found a dot. */
		if (slice_to_u64(part, 255, &byte) < 0 || (text.data != NULL) != (i < 3))
			return ERR_INVALID;
		sum = sum << 8 | (uint32_t)byte;
	}
	*address = sum;
	return 0;
}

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

/* "::" stands for as many zeros as are missing. The last two groups may be written as IPv4. */
static int parse_groups(struct slice text, uint8_t out[BYTES])
{
	size_t n = 0, gap = SIZE_MAX;
	uint32_t ipv4;

	if (slice_has_prefix(text, "::"))
		text = slice_skip(text, 1);
	else if (slice_has_prefix(text, ":"))
		return ERR_INVALID;
	while (text.len) {
		if (slice_has_prefix(text, ":") && gap == SIZE_MAX) {
			gap = n;
			text = slice_skip(text, 1);
			continue;
		}
		if (n <= IPV4_AT && ipv4_parse(text, &ipv4) == 0) {
			memcpy(out + n, ip_of_v4(ipv4).bytes + IPV4_AT, 4);
			n += 4;
			break;
		}
		if (n == BYTES || parse_group(slice_cut(&text, ':'), out + n) < 0 ||
		    (text.data && !text.len))
			return ERR_INVALID;
		n += 2;
	}
	if ((n < BYTES) != (gap != SIZE_MAX))
		return ERR_INVALID;
	if (gap != SIZE_MAX) {
		memmove(out + gap + BYTES - n, out + gap, n - gap);
		memset(out + gap, 0, BYTES - n);
	}
	return 0;
}

int ip_parse(struct slice text, struct ip *out)
{
	struct ip a = IP_ANY_V6;
	uint32_t ipv4;

	if (text.len >= 2 && text.data[0] == '[' && text.data[text.len - 1] == ']')
		text = (struct slice){ text.data + 1, text.len - 2 };
	if (ipv4_parse(text, &ipv4) == 0)
		a = ip_of_v4(ipv4);
	else if (parse_groups(text, a.bytes) < 0)
		return ERR_INVALID;
	*out = a;
	return 0;
}

int ip_split(struct slice text, struct slice *host, uint16_t *port)
{
	struct slice rest = text, name = slice_cut(&rest, ':');
	uint64_t number = 0;
	struct ip any;

	if (slice_has_prefix(text, "[")) {
		rest = slice_skip(text, 1);
		name = slice_cut(&rest, ']');
		if (!rest.data || ip_parse(name, &any) < 0 || slice_cut(&rest, ':').len)
			return ERR_INVALID;
	} else if (slice_find(rest, ':') < rest.len) {
		name = text;
		rest = (struct slice){ NULL, 0 };
	}
	if (!name.len || (rest.data && (slice_to_u64(rest, UINT16_MAX, &number) < 0 || !number)))
		return ERR_INVALID;
	*host = name;
	*port = number ? (uint16_t)number : *port;
	return 0;
}

int ip_parse_port(struct slice text, struct ip *out, uint16_t *port)
{
	uint16_t number = *port;
	struct slice host;

	if (ip_split(text, &host, &number) < 0 || !number || ip_parse(host, out) < 0)
		return ERR_INVALID;
	*port = number;
	return 0;
}

/* Returns the length of the prefix within the 16 bytes. */
static unsigned whole_prefix_bits(const struct ip_subnet *s)
{
	return ip_family(s->first) == IP_V4 ? BITS - IPV4_BITS + s->bits : s->bits;
}

int ip_parse_subnet(struct slice text, struct ip_subnet *out)
{
	const struct slice address = slice_cut(&text, '/');
	const unsigned all = slice_find(address, ':') < address.len ? BITS : IPV4_BITS;
	uint64_t bits = all;
	struct ip a;

	if (ip_parse(address, &a) < 0 || (text.data && slice_to_u64(text, all, &bits) < 0))
		return ERR_INVALID;
	bits += BITS - all;
	out->first = keep_first_bits(a, (unsigned)bits);
	out->bits = (uint8_t)(ip_family(out->first) == IP_V4 ? bits - (BITS - IPV4_BITS) : bits);
	return !ip_equal(a, out->first);
}

int ipv4_parse_subnet(struct slice text, uint32_t *address, uint8_t *bits)
{
	struct slice length = text;
	struct ip_subnet s;
	uint32_t first;

	if (ipv4_parse(slice_cut(&length, '/'), &first) < 0 || !length.data ||
	    ip_parse_subnet(text, &s) != 0 || !s.bits)
		return ERR_INVALID;
	*address = first;
	*bits = s.bits;
	return 0;
}

int ipv6_parse_subnet(struct slice text, struct ip_subnet *out)
{
	struct ip_subnet s;

	if (ip_parse_subnet(text, &s) != 0 || ip_family(s.first) != IP_V6 || !s.bits ||
	    s.bits > BITS - IPV4_BITS || text.data[0] == '[')
		return ERR_INVALID;
	*out = s;
	return 0;
}

/* ---- the printer ---- */

/* Without printf, which would cost lb 3 % of each request. */
void ipv4_format(uint32_t address, char out[IPV4_TEXT_MAX])
{
	for (int shift = 24; shift >= 0; shift -= 8) {
		const unsigned n = address >> shift & 0xff;

		if (n >= 100)
			*out++ = (char)('0' + n / 100);
		if (n >= 10)
			*out++ = (char)('0' + n / 10 % 10);
		*out++ = (char)('0' + n % 10);
		*out++ = shift ? '.' : '\0';
	}
}

const char *ip_format(struct ip a, char out[IP_TEXT_MAX])
{
	size_t at = GROUPS, length = 1, run = 0; /* the longest sequence of zeros (RFC 5952, 4.2) */
	char *to = out;

	if (ip_family(a) == IP_V4) {
		ipv4_format(ip_v4(a), out);
		return out;
	}
	for (size_t i = 0; i < GROUPS; i++) {
		run = a.bytes[2 * i] || a.bytes[2 * i + 1] ? 0 : run + 1;
		if (run > length) {
			length = run;
			at = i + 1 - run;
		}
	}
	for (size_t i = 0; i < GROUPS; i++) {
		const unsigned group = (unsigned)a.bytes[2 * i] << 8 | a.bytes[2 * i + 1];

		if (i || i == at)
			*to++ = ':';
		if (i == at) {
			i += length - 1;
			if (i == GROUPS - 1)
				*to++ = ':';
			continue;
		}
		for (int shift = 12; shift >= 0; shift -= 4)
			if (group >> shift || !shift)
				*to++ = "0123456789abcdef"[group >> shift & 0xf];
	}
	*to = '\0';
	return out;
}

const char *ip_format_port(struct ip a, uint16_t port, char out[IP_TEXT_MAX])
{
	char text[IP_TEXT_MAX];

	snprintf(out, IP_TEXT_MAX, ip_family(a) == IP_V4 ? "%.39s:%u" : "[%.39s]:%u",
		 ip_format(a, text), port);
	return out;
}

const char *ip_format_subnet(const struct ip_subnet *s, char out[IP_TEXT_MAX])
{
	char text[IP_TEXT_MAX];

	snprintf(out, IP_TEXT_MAX, "%.39s/%u", ip_format(s->first, text), s->bits);
	return out;
}

/* ---- subnets ---- */

bool ip_in_subnet(struct ip a, const struct ip_subnet *s)
{
	return ip_family(a) == ip_family(s->first) &&
	       ip_equal(keep_first_bits(a, whole_prefix_bits(s)), s->first);
}

bool ip_overlap(const struct ip_subnet *a, const struct ip_subnet *b)
{
	return ip_in_subnet(a->first, b) || ip_in_subnet(b->first, a);
}

struct ip ip_in_network(const struct ip_subnet *subnet, uint32_t ipv4)
{
	struct ip a = subnet->first;

	memcpy(a.bytes + IPV4_AT, ip_of_v4(ipv4).bytes + IPV4_AT, BYTES - IPV4_AT);
	return a;
}
