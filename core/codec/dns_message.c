/* Implements dns_message.h. Every offset comes from outside, so each read is checked against the
 * end of the message. A compressed name may only point backwards, so it cannot loop. */
#include "codec/dns_message.h"
#include <string.h>
#include "base/err.h"

enum {
	/* Bits of the header's second word. */
	FLAG_REPLY = 0x8000, FLAG_OPCODE = 0x7800, FLAG_OWN = 0x0400, FLAG_TRUNCATED = 0x0200,
	FLAG_RECURSION = 0x0100, FLAG_CAN_RECURSE = 0x0080, FLAG_UNCHECKED = 0x0010,
	FLAG_CODE = 0x000f,
	CLASS_IN = 1,
	OPT_SIZE = 11,
	OPT_DNSSEC = 0x8000,
	RECORD_HEAD = 10,	/* type, class, TTL, length */
	CHAIN_MAX = 10,		/* aliases in one answer: other resolvers follow about as many */
};

static uint16_t get_u16(const uint8_t *p)
{
	return (uint16_t)(p[0] << 8 | p[1]);
}

static uint32_t get_u32(const uint8_t *p)
{
	return (uint32_t)get_u16(p) << 16 | get_u16(p + 2);
}

static uint8_t *put_u16(uint8_t *p, unsigned value)
{
	p[0] = (uint8_t)(value >> 8);
	p[1] = (uint8_t)value;
	return p + 2;
}

static uint8_t *put_u32(uint8_t *p, uint32_t value)
{
	return put_u16(put_u16(p, value >> 16), value & 0xffff);
}

static uint8_t to_lower(uint8_t c)
{
	return c >= 'A' && c <= 'Z' ? c | 0x20 : c;
}

int dns_name_from(struct slice text, struct dns_name *name)
{
	size_t at = 0;

	if (text.len == 0)
		return ERR_INVALID;
	if (slice_is(text, "."))
		text = (struct slice){ NULL, 0 };
	else if (text.data[text.len - 1] == '.')
		text.len--;
	while (text.data) {
		struct slice label = slice_cut(&text, '.');

		if (label.len == 0 || label.len > DNS_LABEL_MAX ||
		    at + 1 + label.len + 1 > DNS_NAME_MAX)
			return ERR_INVALID;
		name->bytes[at++] = (uint8_t)label.len;
		for (size_t i = 0; i < label.len; i++)
			name->bytes[at++] = to_lower((uint8_t)label.data[i]);
	}
	name->bytes[at++] = 0;
	name->len = (uint8_t)at;
	return 0;
}

static int is_plain(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       c == '-' || c == '_';
}

void dns_name_text(const uint8_t *name, char out[DNS_NAME_MAX + 1])
{
	char *to = out;

	while (*name) {
		if (to != out)
			*to++ = '.';
		for (unsigned n = *name++; n; n--, name++)
			*to++ = is_plain(*name) ? (char)*name : '?';
	}
	if (to == out)
		*to++ = '.';
	*to = '\0';
}

size_t dns_read_name(const void *message, size_t len, size_t at, uint8_t out[DNS_NAME_MAX])
{
	const uint8_t *m = message;
	size_t end = 0, n = 0, start = at;

	for (;;) {
		if (at >= len)
			return 0;
		if (m[at] >= 0xc0) {
			size_t to;

			if (at + 2 > len)
				return 0;
			to = get_u16(m + at) & 0x3fff;
			end = end ? end : at + 2;
			if (to >= start || to < DNS_HEADER)	/* a relay rewrites the header */
				return 0;
			len = start;	/* a prior name cannot reach into this record's TTL */
			start = at = to;
			continue;
		}
		if (m[at] > DNS_LABEL_MAX || at + 1 + m[at] > len || n + 1 + m[at] > DNS_NAME_MAX)
			return 0;
		out[n++] = m[at];
		if (m[at] == 0)
			return end ? end : at + 1;
		for (unsigned i = 1; i <= m[at]; i++)
			out[n++] = to_lower(m[at + i]);
		at += 1 + (size_t)m[at];
	}
}

/* Parses the question, which cannot be compressed because it comes first. Returns where it ends, or
 * 0. */
static size_t parse_question(const uint8_t *m, size_t len, struct dns_query *q)
{
	size_t at = DNS_HEADER;
	uint8_t *to = q->name.bytes;

	while (at < len && m[at] && m[at] <= DNS_LABEL_MAX) {
		size_t n = m[at];

		if (at + 1 + n >= len || at + 1 + n - DNS_HEADER >= DNS_NAME_MAX)
			return 0;
		*to++ = m[at++];
		for (; n; n--)
			*to++ = to_lower(m[at++]);
	}
	if (at + 5 > len || m[at])
		return 0;
	*to++ = 0;
	q->name.len = (uint8_t)(to - q->name.bytes);
	q->type = get_u16(m + at + 1);
	return at + 5;
}

/* Looks for the client's OPT record after the question. 0 or an enum dns_code. */
static int parse_additional(const uint8_t *m, size_t len, size_t at, struct dns_query *q)
{
	uint32_t count = (uint32_t)get_u16(m + 6) + get_u16(m + 8) + get_u16(m + 10);
	uint8_t name[DNS_NAME_MAX];

	for (; count; count--) {
		uint16_t size;

		at = dns_read_name(m, len, at, name);
		if (at == 0 || at + RECORD_HEAD > len ||
		    at + RECORD_HEAD + get_u16(m + at + 8) > len)
			return DNS_MALFORMED;
		if (get_u16(m + at) == DNS_OPT) {
			if (q->edns || name[0])
				return DNS_MALFORMED;
			q->edns = 1;
			size = get_u16(m + at + 2);
			if (size > q->size)
				q->size = size < DNS_UDP_MAX ? size : DNS_UDP_MAX;
			q->dnssec = (get_u16(m + at + 6) & OPT_DNSSEC) != 0;
			if (m[at + 5] != 0)
				return DNS_BAD_VERSION;
		}
		at += RECORD_HEAD + (size_t)get_u16(m + at + 8);
	}
	return 0;
}

int dns_parse_query(const void *message, size_t len, struct dns_query *q)
{
	const uint8_t *m = message;
	size_t end;
	unsigned flags;

	q->question = NULL;
	q->edns = q->dnssec = 0;
	q->size = DNS_UDP_MIN;
	if (len < DNS_HEADER || (m[2] & 0x80))
		return ERR_INVALID;
	memcpy(&q->id, m, 2);
	flags = get_u16(m + 2);
	q->recursion = (flags & FLAG_RECURSION) != 0;
	q->unchecked = (flags & FLAG_UNCHECKED) != 0;
	if (flags & FLAG_OPCODE)
		return DNS_NOT_DONE;
	if (get_u16(m + 4) != 1)
		return DNS_MALFORMED;
	end = parse_question(m, len, q);
	if (end == 0)
		return DNS_MALFORMED;
	q->question = m + DNS_HEADER;
	if (get_u16(m + end - 2) != CLASS_IN)
		return DNS_REFUSED;
	if (q->type >= DNS_TRANSFERS && q->type < DNS_ANY)
		return DNS_NOT_DONE;
	if (q->type == DNS_OPT || q->type == 0)
		return DNS_MALFORMED;
	return end == len ? 0 : parse_additional(m, len, end, q);
}

static size_t question_size(const struct dns_query *q)
{
	return q->question ? (size_t)q->name.len + 4 : 0;
}

/* Writes header and question. Returns the place for what follows. */
static uint8_t *begin_reply(uint8_t *to, const struct dns_query *q, unsigned flags)
{
	size_t n = question_size(q);

	flags |= FLAG_REPLY | FLAG_CAN_RECURSE | (q->recursion ? FLAG_RECURSION : 0) |
		 (q->unchecked ? FLAG_UNCHECKED : 0);
	memcpy(to, &q->id, 2);
	put_u16(to + 2, flags);
	put_u32(put_u32(to + 4, n ? 1U << 16 : 0), 0);
	if (n)
		memcpy(to + DNS_HEADER, q->question, n);
	return to + DNS_HEADER + n;
}

static uint8_t *put_opt(uint8_t *to, const struct dns_query *q, unsigned code)
{
	*to++ = 0;
	to = put_u16(put_u16(to, DNS_OPT), DNS_UDP_MAX);
	to = put_u32(to, (uint32_t)(code >> 4) << 24 | (q->dnssec ? OPT_DNSSEC : 0));
	return put_u16(to, 0);
}

void dns_begin(struct dns_writer *w, const struct dns_query *q, enum dns_code code)
{
	int knows = code == DNS_OK || code == DNS_NO_NAME;
	uint8_t *end = begin_reply(w->data, q, (knows ? FLAG_OWN : 0) | (code & FLAG_CODE));

	w->len = (size_t)(end - w->data);
	w->max = q->size;
	w->answers = 0;
	w->truncated = 0;
	w->query = q;
	/* Reserve room for the OPT record. */
	if (q->edns) {
		w->max -= OPT_SIZE;
		put_opt(w->data + w->max, q, code);
	}
}

/* Writes the head of a record. Returns the place for its data, or NULL without room. */
static uint8_t *add_record(struct dns_writer *w, enum dns_type type, size_t size)
{
	uint8_t *to = w->data + w->len;

	if (w->truncated || w->len + 2 + RECORD_HEAD + size > w->max) {
		w->truncated = 1;
		return NULL;
	}
	to = put_u16(to, 0xc000 | DNS_HEADER);
	to = put_u32(to, (uint32_t)type << 16 | CLASS_IN);
	to = put_u16(put_u32(to, 0), (unsigned)size);
	w->len += 2 + RECORD_HEAD + size;
	w->answers++;
	return to;
}

void dns_add_address(struct dns_writer *w, uint32_t address)
{
	uint8_t *to = add_record(w, DNS_A, 4);

	if (to)
		put_u32(to, address);
}

void dns_add_ipv6(struct dns_writer *w, const uint8_t address[16])
{
	uint8_t *to = add_record(w, DNS_AAAA, 16);

	if (to)
		memcpy(to, address, 16);
}

void dns_add_pointer(struct dns_writer *w, const uint8_t *name, size_t len)
{
	uint8_t *to = add_record(w, DNS_PTR, len);

	if (to)
		memcpy(to, name, len);
}

void dns_add_service(struct dns_writer *w, uint16_t port, const uint8_t *name, size_t len)
{
	uint8_t *to = add_record(w, DNS_SRV, 6 + len);

	if (to)	/* priority 0, weight 1: HAProxy sends nothing to weight 0 */
		memcpy(put_u16(put_u32(to, 1), port), name, len);
}

void dns_end(struct dns_writer *w)
{
	put_u16(w->data + 6, w->answers);
	if (w->truncated)
		w->data[2] |= FLAG_TRUNCATED >> 8;
	if (!w->query->edns)
		return;
	memmove(w->data + w->len, w->data + w->max, OPT_SIZE);
	w->len += OPT_SIZE;
	w->data[11] = 1;
}

size_t dns_build_query(void *to, const struct dns_query *q, uint16_t id, uint64_t cases)
{
	uint8_t *p = put_u16(put_u16(to, id), FLAG_RECURSION | (q->unchecked ? FLAG_UNCHECKED : 0));

	p = put_u32(put_u32(p, 1U << 16), 1);
	for (unsigned i = 0; i < q->name.len; i++) {
		uint8_t c = q->name.bytes[i];

		/* Cannot match the length of a label, which is below 64. */
		if (c >= 'a' && c <= 'z') {
			c = (uint8_t)(c - (cases & 1) * 0x20);
			cases = cases >> 1 | cases << 63;
		}
		*p++ = c;
	}
	p = put_u16(put_u16(p, q->type), CLASS_IN);
	return (size_t)(put_opt(p, q, 0) - (uint8_t *)to);
}

static int is_same(const uint8_t *a, const uint8_t *b)
{
	for (; *a == *b; a += 1 + *a, b += 1 + *b)
		if (*a == 0 || memcmp(a, b, 1 + (size_t)*a) != 0)
			return *a == 0;
	return 0;
}

static int is_below(const uint8_t *name, const uint8_t *parent)
{
	for (; !is_same(name, parent); name += 1 + *name)
		if (*name == 0)
			return 0;
	return 1;
}

/* The names that an answer may describe: the requested one, and its aliases. */
struct chain {
	uint8_t names[CHAIN_MAX + 1][DNS_NAME_MAX];
	unsigned count;
};

static int accept_record(struct chain *chain, const uint8_t *m, size_t len, size_t data,
			 const struct dns_record *r)
{
	const uint8_t *last = chain->names[chain->count - 1];

	if ((r->type == DNS_DNAME || r->type == DNS_RRSIG) && is_below(last, r->name))
		return 1;
	for (unsigned i = 0; i < chain->count; i++) {
		if (!is_same(r->name, chain->names[i]))
			continue;
		if (r->type == DNS_CNAME)
			return chain->count <= CHAIN_MAX &&
			       dns_read_name(m, len, data, chain->names[chain->count++]) != 0;
		return 1;
	}
	return 0;
}

/* Reads the record at `at`. Returns where it ends, or 0. */
static size_t read_record(const uint8_t *m, size_t len, size_t at, struct dns_record *r)
{
	at = dns_read_name(m, len, at, r->name);
	if (at == 0 || at + RECORD_HEAD > len)
		return 0;
	r->type = get_u16(m + at);
	r->ttl = get_u32(m + at + 4);
	r->len = get_u16(m + at + 8);
	r->data = m + at + RECORD_HEAD;
	at += RECORD_HEAD + (size_t)r->len;
	return at <= len ? at : 0;
}

static uint32_t min_of(uint32_t a, uint32_t b)
{
	return a < b ? a : b;
}

/* Returns the lower of the SOA's own TTL and its last field (RFC 2308, 5). 0 if the record is
 * malformed, or its zone does not contain the name. */
static uint32_t negative_ttl(const struct dns_record *r, const uint8_t *name)
{
	if (r->len < 22 || !is_below(name, r->name))
		return 0;
	return min_of(min_of(r->ttl, get_u32(r->data + r->len - 4)), DNS_NEGATIVE_TTL_MAX);
}

/* Checks the answer and authority sections, and computes reply->len and ->ttl. */
static int check_records(const uint8_t *m, size_t len, size_t at, struct chain *chain,
			 struct dns_reply *reply, int dnssec)
{
	unsigned answers = get_u16(m + 6), authority = get_u16(m + 8);
	struct dns_record r;
	uint32_t ttl = DNS_TTL_MAX, negative = 0;

	for (unsigned i = 0; i < answers; i++) {
		at = read_record(m, len, at, &r);
		if (at == 0 || !accept_record(chain, m, len, (size_t)(r.data - m), &r))
			return ERR_INVALID;
		ttl = min_of(ttl, r.ttl > INT32_MAX ? 0 : r.ttl);	/* RFC 2181, 8 */
	}
	reply->len = at;
	for (unsigned i = 0; i < authority; i++) {
		at = read_record(m, len, at, &r);
		if (at == 0)
			return ERR_INVALID;
		if (r.type == DNS_SOA)
			negative = negative_ttl(&r, chain->names[chain->count - 1]);
	}
	/* Only clients that check signatures need the records after the answers. */
	if (negative || dnssec)
		reply->len = at;
	if (reply->code == DNS_NO_NAME || answers == 0 || negative)
		ttl = min_of(ttl, negative);
	reply->ttl = reply->code == DNS_OK || reply->code == DNS_NO_NAME ? ttl : 0;
	return 0;
}

int dns_check_reply(const void *message, size_t len, const void *asked, size_t asked_len,
		    struct dns_reply *reply)
{
	const uint8_t *m = message, *a = asked;
	size_t question = asked_len - DNS_HEADER - OPT_SIZE;
	struct dns_reply result = { 0 };
	struct chain chain;
	unsigned flags;

	if (len < DNS_HEADER + question || memcmp(m, a, 2) != 0 || !(m[2] & 0x80) ||
	    get_u16(m + 4) != 1 || memcmp(m + DNS_HEADER, a + DNS_HEADER, question) != 0)
		return ERR_STALE;
	flags = get_u16(m + 2);
	if (flags & FLAG_OPCODE)
		return ERR_INVALID;
	result.code = (enum dns_code)(flags & FLAG_CODE);
	result.truncated = (flags & FLAG_TRUNCATED) != 0;
	result.is_unable = result.code == DNS_NOT_DONE ||
		(result.code == DNS_OK && !get_u16(m + 6) &&
		 !(flags & (FLAG_OWN | FLAG_CAN_RECURSE)));
	result.len = DNS_HEADER + question;
	chain.count = 1;
	(void)dns_read_name(a, asked_len, DNS_HEADER, chain.names[0]);	/* we built it, so it is
									 * valid */
	if (!result.truncated &&
	    check_records(m, len, result.len, &chain, &result,
			  get_u16(a + asked_len - 4) & OPT_DNSSEC) < 0)
		return ERR_INVALID;
	*reply = result;
	return 0;
}

/* Copies the records after the question and reduces each TTL by its age. Returns their end. */
static uint8_t *copy_records(uint8_t *out, const uint8_t *m, size_t len, size_t at, uint32_t age)
{
	unsigned answers = get_u16(m + 6), count = 0;
	struct dns_record r;

	memcpy(out + at, m + at, len - at);
	for (; at < len; count++) {
		size_t end = read_record(out, len, at, &r);

		if (end == 0)
			break;	/* its name points into a TTL, which has just changed */
		put_u32(out + (r.data - out) - 6,
			r.ttl > age ? min_of(r.ttl - age, DNS_TTL_MAX) : 0);
		at = end;
	}
	/* The last records may have been left out. */
	answers = answers < count ? answers : count;
	put_u16(put_u16(out + 6, answers), count - answers);
	return out + at;
}

size_t dns_relay(void *to, const struct dns_query *q, struct slice message, uint32_t age_s)
{
	const uint8_t *m = (const uint8_t *)message.data;
	uint8_t *out = to, *end = begin_reply(out, q, get_u16(m + 2) & FLAG_CODE);

	if (message.len + (q->edns ? OPT_SIZE : 0) > q->size)
		out[2] |= FLAG_TRUNCATED >> 8;
	else
		end = copy_records(out, m, message.len, (size_t)(end - out), age_s);
	if (q->edns) {
		end = put_opt(end, q, 0);
		out[11] = 1;
	}
	return (size_t)(end - out);
}

uint32_t dns_hash(const struct dns_query *q, uint32_t seed)
{
	uint64_t h = (uint64_t)seed + q->type;

	for (unsigned i = 0; i < q->name.len; i++) {
		h = (h ^ q->name.bytes[i]) * 0x9e3779b97f4a7c15u;
		h ^= h >> 32;
	}
	return (uint32_t)h;
}

int dns_next(const void *message, size_t len, size_t *at, struct dns_record *record)
{
	const uint8_t *m = message;
	struct dns_query q;

	if (*at == 0 && len >= DNS_HEADER && get_u16(m + 4) == 1)
		*at = parse_question(m, len, &q);
	if (*at == 0 || *at >= len)
		return 0;
	*at = read_record(m, len, *at, record);
	return *at != 0;
}
