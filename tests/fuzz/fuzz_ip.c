/* Each address that the parser accepts must parse again after it is printed. The parser must also
 * agree with the C library about addresses without brackets. */
#include <arpa/inet.h>
#include <stdint.h>
#include <stdio.h>

#include "base/ip.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void compare_with_library(struct slice text)
{
	struct ip ours = IP_ANY_V6, theirs = IP_ANY_V4;
	char copy[64];
	int is_valid;

	if (text.len >= sizeof(copy) || slice_find(text, '\0') < text.len ||
	    slice_has_prefix(text, "["))
		return;
	(void)snprintf(copy, sizeof(copy), "%.*s", SLICE_ARGS(text));
	is_valid = inet_pton(AF_INET, copy, theirs.bytes + IPV4_AT) == 1 ||
		   inet_pton(AF_INET6, copy, theirs.bytes) == 1;
	fuzz_require((ip_parse(text, &ours) == 0) == is_valid);
	fuzz_require(!is_valid || ip_equal(ours, theirs));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct slice text = { (const char *)data, size };
	struct ip_subnet subnet, subnet_again;
	uint16_t port = 1, port_again = 0;
	char printed[IP_TEXT_MAX];
	struct ip a, again;

	compare_with_library(text);
	if (ip_parse_port(text, &a, &port) == 0) {
		ip_format_port(a, port, printed);
		fuzz_require(ip_parse_port(slice_of(printed), &again, &port_again) == 0);
		fuzz_require(ip_equal(a, again) && port == port_again);
	}
	if (ip_parse_subnet(text, &subnet) >= 0) {
		ip_format_subnet(&subnet, printed);
		fuzz_require(ip_parse_subnet(slice_of(printed), &subnet_again) == 0);
		fuzz_require(ip_equal(subnet.first, subnet_again.first) &&
			     subnet.bits == subnet_again.bits &&
			     ip_in_subnet(subnet.first, &subnet));
	}
	(void)ipv6_parse_subnet(text, &subnet);
	return 0;
}
