/* dns_message.h - DNS messages: questions, our own answers, and other servers' answers. Pure.
 *
 * RFC 1035 (messages), 2308 (negative answers), 2782 (SRV), 6891 (EDNS). Names are in wire format:
 * labels, each after its length, and an empty label at the end.
 */
#ifndef SB_CODEC_DNS_MESSAGE_H
#define SB_CODEC_DNS_MESSAGE_H
#include <stddef.h>
#include <stdint.h>
#include "base/slice.h"

enum { RESOLV_CONF_MAX = 65536 };	/* bytes of a resolv.conf(5) */

enum {
	DNS_HEADER = 12,
	DNS_NAME_MAX = 255,		/* RFC 1035, 2.3.4, as the next */
	DNS_LABEL_MAX = 63,
	DNS_UDP_MIN = 512,		/* what a client without EDNS accepts in a datagram */
	DNS_UDP_MAX = 1232,		/* our largest datagram: small enough that no path fragments
					 * it */
	DNS_MESSAGE_MAX = 65535,	/* over TCP */
	DNS_QUERY_MAX = DNS_HEADER + DNS_NAME_MAX + 4 + 11,	/* the largest result of
								 * dns_build_query */
	DNS_TTL_MAX = 86400,		/* seconds for which we cache an answer at most */
	DNS_NEGATIVE_TTL_MAX = 3600,	/* RFC 2308, 5: one to three hours */
};

enum dns_type {
	DNS_A = 1, DNS_NS = 2, DNS_CNAME = 5, DNS_SOA = 6, DNS_PTR = 12, DNS_AAAA = 28,
	DNS_SRV = 33, DNS_DNAME = 39, DNS_OPT = 41, DNS_DS = 43, DNS_RRSIG = 46, DNS_DNSKEY = 48,
	DNS_TRANSFERS = 251,	/* and the three after it: IXFR, AXFR, MAILB, MAILA */
	DNS_ANY = 255,
};

enum dns_code {
	DNS_OK = 0, DNS_MALFORMED = 1, DNS_FAILED = 2, DNS_NO_NAME = 3, DNS_NOT_DONE = 4,
	DNS_REFUSED = 5, DNS_BAD_VERSION = 16,
};

struct dns_name {
	uint8_t len;			/* with the empty label at the end */
	uint8_t bytes[DNS_NAME_MAX];	/* ASCII letters are in lower case */
};

/* A client's question. */
struct dns_query {
	uint16_t id;			/* as sent: two bytes in any order */
	uint8_t recursion;		/* the client's RD flag */
	uint8_t unchecked;		/* CD: the client checks signatures itself */
	uint8_t edns;			/* the client sent an OPT record */
	uint8_t dnssec;			/* DO: the client wants signatures */
	uint16_t size;			/* the largest answer that the client accepts, at most
					 * DNS_UDP_MAX. For a question over TCP the caller sets it
					 * to DNS_MESSAGE_MAX */
	uint16_t type;
	const uint8_t *question;	/* as sent, in the message; NULL: malformed */
	struct dns_name name;
};

/* Parses "web.shop" or "web.shop." into a name. 0, or ERR_INVALID: an empty or too long label or
 * name. */
int dns_name_from(struct slice text, struct dns_name *name);
/* Writes a name as text, without a dot at the end; "." is the root. Replaces bytes other than
 * letters, digits, '-' and '_' by '?'. At most DNS_NAME_MAX bytes and a NUL. */
void dns_name_text(const uint8_t *name, char out[DNS_NAME_MAX + 1]);

/* Parses a question. 0; or an enum dns_code to refuse the question with (use dns_begin); or
 * ERR_INVALID: not a question, so it must not be answered. */
int dns_parse_query(const void *message, size_t len, struct dns_query *q);

/* An answer being written, in the caller's memory. */
struct dns_writer {
	uint8_t *data;		/* the caller's: as many bytes as the query's `size` */
	size_t len;		/* read: complete after dns_end */
	size_t max;		/* private, as all below */
	uint16_t answers;
	uint8_t truncated;
	const struct dns_query *query;
};

/* Begins the answer to q, which must live until dns_end. */
void dns_begin(struct dns_writer *w, const struct dns_query *q, enum dns_code code);
/* These add a record for the name in the question, with a TTL of 0. A record that does not fit
 * marks the answer as truncated: the client then asks again over TCP. */
void dns_add_address(struct dns_writer *w, uint32_t address);
void dns_add_ipv6(struct dns_writer *w, const uint8_t address[16]);
void dns_add_pointer(struct dns_writer *w, const uint8_t *name, size_t len);
void dns_add_service(struct dns_writer *w, uint16_t port, const uint8_t *name, size_t len);
/* Completes the answer and sets w->len. */
void dns_end(struct dns_writer *w);

/* Writes a question for another server to `to`, at most DNS_QUERY_MAX bytes, and returns its
 * length. Each bit of `cases` selects the case of one letter: the answer must repeat it, which
 * makes forging harder. */
size_t dns_build_query(void *to, const struct dns_query *q, uint16_t id, uint64_t cases);

/* Another server's answer. */
struct dns_reply {
	size_t len;		/* length to keep: without the additional records */
	uint32_t ttl;		/* seconds for which the answer may be cached; 0: do not cache */
	enum dns_code code;
	int truncated;
	int is_unable;		/* NOTIMP, or a referral by a server without recursion */
};
/*
 * Checks an answer to `asked`, which dns_build_query wrote. A valid answer may be cached for that
 * question only. ERR_STALE: the answer does not belong to the question (an attacker may be
 * guessing); ERR_INVALID: it is malformed, or contains records for names that were not asked for.
 */
int dns_check_reply(const void *message, size_t len, const void *asked, size_t asked_len,
		    struct dns_reply *reply);
/* Writes such an answer as the reply to q, age_s seconds after it arrived; `to` has q->size bytes.
 * Truncates it if it does not fit. Returns the length. */
size_t dns_relay(void *to, const struct dns_query *q, struct slice message, uint32_t age_s);
/* Hashes a question. Use a random seed, because clients choose the names. */
uint32_t dns_hash(const struct dns_query *q, uint32_t seed);

/* A record of an answer, for printing. */
struct dns_record {
	uint8_t name[DNS_NAME_MAX];
	uint16_t type;
	uint32_t ttl;
	const uint8_t *data;	/* in the message */
	uint16_t len;
};
/* Finds the next record of the answer section: 1 and *record, or 0 at the end or if the answer is
 * malformed. *at must be 0 before the first call. */
int dns_next(const void *message, size_t len, size_t *at, struct dns_record *record);
/* Reads the name at message + at, which may be compressed. Returns where it ends, or 0 if it is
 * malformed. */
size_t dns_read_name(const void *message, size_t len, size_t at, uint8_t out[DNS_NAME_MAX]);
#endif
