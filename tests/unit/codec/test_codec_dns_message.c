/* DNS messages in both directions: constant examples, and messages that must be refused. */
#include <string.h>
#include "base/err.h"
#include "codec/dns_message.h"
#include "unit.h"

#define WEB "\3web\0"
#define ONE "\0\1"
#define NONE "\0\0"

static struct slice guard_bytes(const char *data, size_t len)
{
	return (struct slice){ unit_guard(data, len), len };
}

/* dig +noedns web; dig +dnssec web */
static const char plain[] = "\x12\x34\1\0" ONE NONE NONE NONE "\3WeB\0" ONE "\0\1";
static const char with_opt[] = "\x12\x34\1\20" ONE NONE NONE ONE "\3WeB\0" ONE "\0\1"
	"\0\0\x29\x10\0\0\0\x80\0\0\0";

TEST(a_question_is_read)
{
	struct slice m = guard_bytes(plain, sizeof(plain) - 1);
	struct dns_query q;

	CHECK_INT(dns_parse_query(m.data, m.len, &q), 0);
	CHECK_INT(q.type, DNS_A);
	CHECK_INT(q.name.len, 5);
	CHECK(memcmp(q.name.bytes, "\3web", 5) == 0);
	CHECK(q.recursion && !q.edns && !q.dnssec && !q.unchecked);
	CHECK_INT(q.size, DNS_UDP_MIN);
	m = guard_bytes(with_opt, sizeof(with_opt) - 1);
	CHECK_INT(dns_parse_query(m.data, m.len, &q), 0);
	CHECK(q.edns && q.dnssec && q.unchecked);
	CHECK_INT(q.size, DNS_UDP_MAX);
}

TEST(a_question_cut_short_is_refused)
{
	for (size_t n = 0; n < sizeof(with_opt) - 1; n++) {
		struct slice m = guard_bytes(with_opt, n);
		struct dns_query q;
		int wanted = n < DNS_HEADER ? ERR_INVALID : DNS_MALFORMED;

		/* Complete up to the OPT record that the header announces. */
		CHECK_INT(dns_parse_query(m.data, m.len, &q),
			  n == sizeof(plain) - 1 ? 0 : wanted);
	}
}

TEST(invalid_questions)
{
	static const struct {
		const char *text;
		size_t len;
		int wanted;
	} cases[] = {
#define CASE(text, wanted) { text, sizeof(text) - 1, wanted }
		CASE("\0\1\x81\0" ONE NONE NONE NONE WEB ONE ONE, ERR_INVALID),	/* an answer */
		/* An update. */
		CASE("\0\1\x29\0" ONE NONE NONE NONE WEB ONE ONE, DNS_NOT_DONE),
		CASE("\0\1\1\0" "\0\2" NONE NONE NONE WEB ONE ONE, DNS_MALFORMED),
		CASE("\0\1\1\0" ONE NONE NONE NONE "\xc0\x0c" ONE ONE, DNS_MALFORMED),
		CASE("\0\1\1\0" ONE NONE NONE NONE "\x40web" ONE ONE, DNS_MALFORMED),
		CASE("\0\1\1\0" ONE NONE NONE NONE WEB "\0\xfc" ONE, DNS_NOT_DONE),	/* AXFR */
		CASE("\0\1\1\0" ONE NONE NONE NONE WEB ONE "\0\3", DNS_REFUSED),	/* CHAOS */
		CASE("\0\1\1\0" ONE NONE NONE ONE WEB ONE ONE "\0\0\x29\4\0\0\1\0\0\0\0",
		     DNS_BAD_VERSION),
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct slice m = guard_bytes(cases[i].text, cases[i].len);
		struct dns_query q;

		CHECK_INT(dns_parse_query(m.data, m.len, &q), cases[i].wanted);
	}
}

static void parse_asked(struct dns_query *q, const char *message, size_t len)
{
	CHECK_INT(dns_parse_query(message, len, q), 0);
}

TEST(answers_of_our_own_golden)
{
	static const char address[] = "\x12\x34\x85\x80" ONE ONE NONE NONE "\3WeB\0" ONE ONE
		"\xc0\x0c" ONE ONE "\0\0\0\0\0\4\12\0\1\2";
	static const char service[] = "\x12\x34\x85\x90" ONE ONE NONE ONE "\3WeB\0" ONE ONE
		"\xc0\x0c\0\x21" ONE "\0\0\0\0\0\x0b\0\0\0\1\0\x50" WEB
		"\0\0\x29\4\xd0\0\0\x80\0\0\0";
	uint8_t out[DNS_UDP_MAX];
	struct dns_writer w = { .data = out };
	struct dns_query q;

	parse_asked(&q, plain, sizeof(plain) - 1);
	dns_begin(&w, &q, DNS_OK);
	dns_add_address(&w, 0x0a000102);
	dns_end(&w);
	CHECK_INT(w.len, sizeof(address) - 1);
	CHECK(memcmp(out, address, w.len) == 0);
	parse_asked(&q, with_opt, sizeof(with_opt) - 1);
	dns_begin(&w, &q, DNS_OK);
	dns_add_service(&w, 80, (const uint8_t *)WEB, 5);
	dns_end(&w);
	CHECK_INT(w.len, sizeof(service) - 1);
	CHECK(memcmp(out, service, w.len) == 0);
}

TEST(an_answer_that_does_not_fit_is_truncated)
{
	uint8_t out[DNS_UDP_MAX];
	struct dns_writer w = { .data = out };
	struct dns_query q;

	parse_asked(&q, plain, sizeof(plain) - 1);
	dns_begin(&w, &q, DNS_OK);
	for (uint32_t i = 0; i < 100; i++)
		dns_add_address(&w, i);
	dns_end(&w);
	CHECK(w.len <= DNS_UDP_MIN && w.len > DNS_UDP_MIN - 16);
	CHECK(out[2] & 2);
	CHECK_INT(out[7], (w.len - 21) / 16);
}

/* ---- answers of other servers ---------------------------------------------------- */

#define ASKED "\7example\3com\0"
#define QUESTION ASKED ONE ONE
#define REPLY(code, counts) "\x77\x77\x81" code ONE counts
#define RECORD(type, ttl, len, data) "\0" type ONE "\0\0" ttl "\0" len data

static int check_reply_text(const char *text, size_t len, struct dns_reply *reply)
{
	struct slice m = guard_bytes(text, len);
	uint8_t asked[DNS_QUERY_MAX];
	struct dns_query q = { .type = DNS_A };
	size_t n;

	dns_name_from(SLICE("example.com"), &q.name);
	n = dns_build_query(asked, &q, 0x7777, 0);
	return dns_check_reply(m.data, m.len, asked, n, reply);
}

#define CHECKED(text, reply) check_reply_text(text, sizeof(text) - 1, reply)

TEST(an_answer_from_outside_is_checked)
{
	struct dns_reply r;

	CHECK_INT(CHECKED(REPLY("\x80", ONE NONE NONE) QUESTION
			  "\xc0\x0c" RECORD("\1", "\0\x3c", "\4", "\1\2\3\4"), &r), 0);
	CHECK_INT(r.ttl, 60);
	CHECK_INT(r.code, DNS_OK);
	/* An alias, and the address of its target. */
	CHECK_INT(CHECKED(REPLY("\x80", "\0\2" NONE NONE) QUESTION
			  "\xc0\x0c" RECORD("\5", "\0\x3c", "\6", "\3www\xc0\x0c")
			  "\xc0\x29" RECORD("\1", "\0\x0a", "\4", "\1\2\3\4"), &r), 0);
	CHECK_INT(r.ttl, 10);
	/* A wrong id; a name in other letters than sent. */
	CHECK_INT(CHECKED("\x77\x78\x81\x80" ONE ONE NONE NONE QUESTION
			  "\xc0\x0c" RECORD("\1", "\0\x3c", "\4", "\1\2\3\4"), &r), ERR_STALE);
	CHECK_INT(CHECKED(REPLY("\x80", NONE NONE NONE) "\7Example\3com\0" ONE ONE, &r), ERR_STALE);
	/* An address for another name. */
	CHECK_INT(CHECKED(REPLY("\x80", ONE NONE NONE) QUESTION
			  "\4bank\xc0\x14" RECORD("\1", "\0\x3c", "\4", "\1\2\3\4"), &r),
		  ERR_INVALID);
	/* Ignores additional records. */
	CHECK_INT(CHECKED(REPLY("\x80", ONE NONE ONE) QUESTION
			  "\xc0\x0c" RECORD("\1", "\0\x3c", "\4", "\1\2\3\4")
			  "\4bank\xc0\x14" RECORD("\1", "\0\x3c", "\4", "\1\2\3\4"), &r), 0);
	CHECK_INT(r.len, DNS_HEADER + 17 + 16);
	/* A pointer to itself. */
	CHECK_INT(CHECKED(REPLY("\x80", ONE NONE NONE) QUESTION
			  "\xc0\x1d" RECORD("\1", "\0\x3c", "\4", "\1\2\3\4"), &r), ERR_INVALID);
}

TEST(a_server_without_recursion_is_unable_to_answer)
{
	struct dns_reply r;

	CHECK_INT(CHECKED(REPLY("\x00", NONE NONE NONE) QUESTION, &r), 0);
	CHECK(r.is_unable);
	CHECK_INT(CHECKED(REPLY("\x84", NONE NONE NONE) QUESTION, &r), 0);
	CHECK(r.is_unable);
	CHECK_INT(CHECKED(REPLY("\x80", NONE NONE NONE) QUESTION, &r), 0);
	CHECK(!r.is_unable);
	CHECK_INT(CHECKED("\x77\x77\x85\x00" ONE NONE NONE NONE QUESTION, &r), 0);
	CHECK(!r.is_unable);
}

#define SOA_DATA "\0\0" "\0\0\0\1" "\0\0\0\1" "\0\0\0\1" "\0\0\0\1" "\0\0\0\x1e"

TEST(a_missing_name_is_kept_as_long_as_its_zone_says)
{
	struct dns_reply r;

	CHECK_INT(CHECKED(REPLY("\x83", NONE ONE NONE) QUESTION
			  "\xc0\x14" RECORD("\6", "\1\0", "\x16", SOA_DATA), &r), 0);
	CHECK_INT(r.code, DNS_NO_NAME);
	CHECK_INT(r.ttl, 30);
	/* Another name's zone does not say anything about this name. */
	CHECK_INT(CHECKED(REPLY("\x83", NONE ONE NONE) QUESTION
			  "\3org\0" RECORD("\6", "\1\0", "\x16", SOA_DATA), &r), 0);
	CHECK_INT(r.ttl, 0);
	CHECK_INT(CHECKED(REPLY("\x82", NONE NONE NONE) QUESTION, &r), 0);
	CHECK_INT(r.ttl, 0);
}

TEST(an_answer_is_passed_on_with_its_age)
{
	static const char known[] = REPLY("\x80", ONE NONE NONE) "\3web\0" ONE ONE
		"\xc0\x0c" RECORD("\1", "\0\x3c", "\4", "\1\2\3\4");
	static const char wanted[] = "\x12\x34\x81\x80" ONE ONE NONE NONE "\3WeB\0" ONE ONE
		"\xc0\x0c" RECORD("\1", "\0\x32", "\4", "\1\2\3\4");
	struct slice message = { known, sizeof(known) - 1 };
	uint8_t out[DNS_UDP_MIN];
	struct dns_query q;

	parse_asked(&q, plain, sizeof(plain) - 1);
	CHECK_INT(dns_relay(out, &q, message, 10), sizeof(wanted) - 1);
	CHECK(memcmp(out, wanted, sizeof(wanted) - 1) == 0);
	q.size = 30;
	CHECK_INT(dns_relay(out, &q, message, 10), 21);
	CHECK(out[2] & 2);
}

TEST(letters_of_a_question_take_random_cases)
{
	uint8_t out[DNS_QUERY_MAX];
	struct dns_query q = { .type = DNS_A };

	CHECK_INT(dns_name_from(SLICE("a1b-c.de"), &q.name), 0);
	dns_build_query(out, &q, 1, 0x15);
	CHECK(memcmp(out + DNS_HEADER, "\5A1b-C\2dE", 9) == 0);
}

TEST(names_as_text)
{
	static const char *const bad[] = { "", "..", "a..b", ".a",
		"x123456789x123456789x123456789x123456789x123456789x123456789x123" };
	char text[DNS_NAME_MAX + 1];
	struct dns_name name;

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		CHECK_INT(dns_name_from(slice_of(bad[i]), &name), ERR_INVALID);
	CHECK_INT(dns_name_from(SLICE("Shop_Web.1."), &name), 0);
	dns_name_text(name.bytes, text);
	CHECK_STR(text, "shop_web.1");
	CHECK_INT(dns_name_from(SLICE("."), &name), 0);
	CHECK_INT(name.len, 1);
	dns_name_text((const uint8_t *)"\2\33[\0", text);
	CHECK_STR(text, "??");
}

TEST(a_name_must_end_before_the_name_that_points_to_it)
{
	uint8_t m[] = { [DNS_HEADER] = 1, 'a', 0, 1, 'b', 0xc0, DNS_HEADER, 0 }, name[DNS_NAME_MAX];

	CHECK_INT(dns_read_name(m, sizeof(m), DNS_HEADER + 3, name), DNS_HEADER + 7);
	CHECK(memcmp(name, "\1b\1a", 5) == 0);
	m[DNS_HEADER] = 6;	/* the label now covers the pointer */
	CHECK_INT(dns_read_name(m, sizeof(m), DNS_HEADER + 3, name), 0);
}
