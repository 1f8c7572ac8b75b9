/* IP addresses as people type them, subnets, and the addresses in networks. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include "base/err.h"
#include "base/ip.h"
#include "base/rng.h"
#include "unit.h"
#include "unit_text.h"

static const char *address_text(const char *subnet, uint32_t ipv4)
{
	static char text[IP_TEXT_MAX];
	struct ip_subnet s;

	if (ipv6_parse_subnet(slice_of(subnet), &s) < 0)
		return "invalid";
	return ip_format(ip_in_network(&s, ipv4), text);
}

TEST(an_address_ends_in_the_ipv4_address)
{
	CHECK_STR(address_text("fd00:1::/64", 0x0a000103), "fd00:1::a00:103");
	CHECK_STR(address_text("fd00:1:2:3::/64", 0x0a000103), "fd00:1:2:3::a00:103");
	CHECK_STR(address_text("fd00:1:2:3:4:5::/96", 0x0a000103), "fd00:1:2:3:4:5:a00:103");
	CHECK_STR(address_text("2001:DB8:0:1::/64", 0), "2001:db8:0:1::");
	CHECK_STR(address_text("::/8", 1), "::1");
	CHECK_STR(address_text("1:0:0:2::/64", 0xa0001), "1::2:0:0:a:1");
	CHECK_STR(address_text("fd00:1:2:3:4:5:0:0/96", 1), "fd00:1:2:3:4:5:0:1");
}

TEST(overlap)
{
	struct ip_subnet a, b, c;

	CHECK_INT(ipv6_parse_subnet(SLICE("fd00:1::/32"), &a), 0);
	CHECK_INT(ipv6_parse_subnet(SLICE("fd00:1:2::/64"), &b), 0);
	CHECK_INT(ipv6_parse_subnet(SLICE("fd00:2::/32"), &c), 0);
	CHECK(ip_overlap(&a, &b));
	CHECK(ip_overlap(&b, &a));
	CHECK(!ip_overlap(&a, &c));
	CHECK(!ip_overlap(&c, &b));
}

TEST(what_is_no_subnet_is_refused)
{
	static const char *const texts[] = {
		"",
		"/64",
		"fd00::",
		"fd00::/0",
		"fd00::/97",
		"fd00::1/64",
		"fd00:/64",
		":fd00::/64",
		"fd00:::/64",
		"fd00::1::/64",
		"1:2:3:4:5:6:7:8:9/64",
		"1:2:3/64",
		"fd00g::/64",
		"fd000::/64",
		"10.0.0.0/24",
		":fd00/64",
		"1:2:3:4:5:6:7:8::/96",
		"fd00::/",
		":::/8",
		":/8",
	};
	struct ip_subnet s;

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		struct slice text = slice_of(texts[i]);

		text.data = unit_guard(texts[i], text.len);
		if (ipv6_parse_subnet(text, &s) == 0)
			CHECK_STR(texts[i], "refused");
	}
}

static const char *usual_form(const char *typed)
{
	static char text[IP_TEXT_MAX];
	uint16_t port = 2377;
	struct ip a;

	if (ip_parse_port(unit_guard_text(typed), &a, &port) < 0)
		return "invalid";
	return ip_format_port(a, port, text);
}

TEST(addresses_as_people_type_them_get_one_form)
{
	static const char *const pairs[][2] = {
		{ "192.0.2.1", "192.0.2.1:2377" },
		{ "192.0.2.1:80", "192.0.2.1:80" },
		{ "2001:DB8:0:0:0:0:0:0001", "[2001:db8::1]:2377" },
		{ "[2001:db8::1]", "[2001:db8::1]:2377" },
		{ "[2001:db8::1]:80", "[2001:db8::1]:80" },
		{ "2001:db8::1:80", "[2001:db8::1:80]:2377" },
		{ "::ffff:192.0.2.1", "192.0.2.1:2377" },
		{ "[::FFFF:c000:201]:80", "192.0.2.1:80" },
		{ "64:ff9b::192.0.2.1", "[64:ff9b::c000:201]:2377" },
		{ "[::]:80", "[::]:80" },
		{ "1::", "[1::]:2377" },
		{ "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff",
		  "[ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff]:2377" },
	};
	static const char *const wrong[] = {
		"",
		":80",
		"[]",
		"[::1",
		"::1]",
		"[::1]80",
		"[::1]:",
		"[::1]:0",
		"[::1]:65536",
		"[[::1]]",
		"fe80::1%eth0",
		"192.0.2.1:",
		"192.0.2.01",
		"::ffff:192.0.2",
		"host",
		"::192.0.2.1:80",
		"1:2:3:4:5:6:7:192.0.2.1",
		" ::1",
		"::1/128",
	};

	for (size_t i = 0; i < sizeof(pairs) / sizeof(*pairs); i++)
		CHECK_STR(usual_form(pairs[i][0]), pairs[i][1]);
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		if (strcmp(usual_form(wrong[i]), "invalid") != 0)
			CHECK_STR(wrong[i], "refused");
	}
}

/* Returns the form of RFC 5952, section 4, by a search in the text. inet_ntop is no model for it:
 * of two equal sequences of zeros, musl's may shorten the second. */
static const char *recommended_form(struct ip a, char out[IP_TEXT_MAX])
{
	static const char zeros[] = ":0:0:0:0:0:0:0:0:";
	char all[IP_TEXT_MAX] = ":";
	int end = 1;

	for (size_t i = 0; i < sizeof(a.bytes); i += 2)
		end += snprintf(all + end, sizeof(all) - (size_t)end,
				"%x:", a.bytes[i] << 8 | a.bytes[i + 1]);
	all[end - 1] = '\0';
	snprintf(out, IP_TEXT_MAX, "%s", all + 1);
	all[end - 1] = ':';
	for (const char *run = zeros; strlen(run) >= strlen(":0:0:"); run += 2) {
		const char *at = strstr(all, run);

		if (!at)
			continue;
		all[end - 1] = '\0';
		snprintf(out, IP_TEXT_MAX, "%.*s::%s", at > all ? (int)(at - all) - 1 : 0, all + 1,
			 at + strlen(run));
		break;
	}
	return out;
}

TEST(the_c_library_reads_what_we_print_and_the_reverse)
{
	char ours[IP_TEXT_MAX], theirs[IP_TEXT_MAX];
	struct ip a, back;
	struct rng rng;

	rng_init(&rng, 47);
	for (int round = 0; round < 20000; round++) {
		for (size_t i = 0; i < sizeof(a.bytes); i += 2) {
			const uint64_t kind = rng_below(&rng, 4);
			const uint64_t group = kind < 2 ? 0 : rng_next(&rng) >> rng_below(&rng, 64);

			a.bytes[i] = (uint8_t)(group >> 8);
			a.bytes[i + 1] = (uint8_t)group;
		}
		CHECK_INT(
			ip_parse(slice_of(inet_ntop(AF_INET6, &a, theirs, sizeof(theirs))), &back),
			0);
		CHECK(ip_equal(a, back));
		if (ip_family(a) == IP_V4)
			continue;
		CHECK_STR(ip_format(a, ours), recommended_form(a, theirs));
		CHECK_INT(inet_pton(AF_INET6, ours, &back), 1);
		CHECK(ip_equal(a, back));
	}
}

static bool is_within(const char *address, const char *subnet)
{
	struct ip_subnet s;
	struct ip a;

	return ip_parse(slice_of(address), &a) == 0 && ip_parse_subnet(slice_of(subnet), &s) >= 0 &&
	       ip_in_subnet(a, &s);
}

TEST(a_subnet_has_only_addresses_of_its_family)
{
	CHECK(is_within("10.1.2.3", "10.9.9.9/8") && is_within("10.1.2.3", "::ffff:10.0.0.0/104"));
	CHECK(is_within("fd7f::1", "fd00::/9") && !is_within("fd80::1", "fd00::/9"));
	CHECK(is_within("10.1.2.3", "0.0.0.0/0") && !is_within("::1", "0.0.0.0/0"));
	CHECK(is_within("::1", "::/0") && !is_within("10.1.2.3", "::/0"));
	CHECK(!is_within("10.1.2.3", "10.1.2.3/33") && !is_within("10.1.2.4", "10.1.2.3"));
}

static const char *client_text(const char *address)
{
	static char text[IP_TEXT_MAX];
	struct ip a = IP_ANY_V6;

	(void)ip_parse(slice_of(address), &a);
	return ip_format(ip_client(a), text);
}

TEST(a_client_is_a_64_bit_prefix_unless_a_translator_stands_for_ipv4)
{
	CHECK_STR(client_text("192.0.2.7"), "192.0.2.7");
	CHECK_STR(client_text("2001:db8:1:2:3::7"), "2001:db8:1:2::");
	CHECK_STR(client_text("64:ff9b::192.0.2.7"), "192.0.2.7");
	CHECK_STR(client_text("64:ff9b::1:192.0.2.7"), "64:ff9b::");
}

TEST(only_a_port_at_all_addresses_is_dual_stack)
{
	struct ip second;

	CHECK(ip_dual_stack(IP_ANY_V4, IPV6_OPEN, &second) && ip_equal(second, IP_ANY_V6));
	CHECK(ip_dual_stack(IP_ANY_V4, IPV6_LOOPBACK, &second) && ip_equal(second, IP_LOOPBACK_V6));
	CHECK(ip_dual_stack(IP_ANY_V6, IPV6_CLOSED, &second) && ip_equal(second, IP_ANY_V4));
	CHECK(!ip_dual_stack(IP_ANY_V4, IPV6_CLOSED, &second));
	CHECK(!ip_dual_stack(IP_LOOPBACK_V4, IPV6_OPEN, &second));
}
