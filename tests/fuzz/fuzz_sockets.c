/* Gives any line to the parser of the kernel's socket tables. Each socket that it accepts must
 * parse again when it is printed in the kernel's format, unless its state says that it is a
 * connection. */
#include <linux/in.h>
#include <stdio.h>
#include <string.h>

#include "applets/worker/network/named_ports.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_read_again(const struct named_port *p, struct ip address, const char *state)
{
	struct named_port again;
	struct ip address_again;
	uint32_t words[4];
	char line[128];

	memcpy(words, address.bytes, sizeof(words));
	(void)snprintf(line, sizeof(line), "   0: %08X%08X%08X%08X:%04X %032d:0000 %s 0", words[0],
		       words[1], words[2], words[3], p->port, 0, state);
	return named_ports_parse(slice_of(line), &again, &address_again) &&
	       ip_equal(address, address_again) && again.port == p->port &&
	       again.protocol == p->protocol;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	for (struct slice rest = { (const char *)data, size }; rest.len;) {
		struct named_port p;
		struct ip address;

		if (!named_ports_parse(slice_cut(&rest, '\n'), &p, &address))
			continue;
		fuzz_require(ip_family(address) == IP_V4 ? ip_equal(ip_of_v4(p.address), address) :
							   p.address == 0);
		fuzz_require(is_read_again(&p, address, p.protocol == IPPROTO_TCP ? "0A" : "07"));
		fuzz_require(!is_read_again(&p, address, "01"));
	}
	return 0;
}
