/* The MAC addresses of containers, see container.h. */
#include <stdio.h>
#include "applets/lib/net/netmap.h"
#include "applets/lib/engine/container.h"
#include "http/url.h"

/* The first two bytes of the MAC addresses that are derived from a container's IPv4 address, and of
 * the nodes' MAC addresses (worker/network/private.h). */
enum { DERIVED_PREFIX = 0x0242, PLAIN_NODE_PREFIX = 0x025b, ENCRYPTED_NODE_PREFIX = 0x025d };

uint64_t container_mac_derived(uint32_t address)
{
	return (uint64_t)DERIVED_PREFIX << 32 | address;
}

void container_mac_bytes(uint64_t number, uint8_t mac[6])
{
	for (int i = 0; i < 6; i++)
		mac[i] = (uint8_t)(number >> (40 - 8 * i));
}

void container_mac(uint32_t address, uint8_t mac[6])
{
	container_mac_bytes(container_mac_derived(address), mac);
}

void container_mac_format(uint64_t number, char mac[CONTAINER_MAC_TEXT])
{
	uint8_t m[6];

	container_mac_bytes(number, m);
	(void)snprintf(mac, CONTAINER_MAC_TEXT, "%02x:%02x:%02x:%02x:%02x:%02x", m[0], m[1], m[2],
		       m[3], m[4], m[5]);
}

int container_mac_text(const char *address_text, char mac[CONTAINER_MAC_TEXT])
{
	struct slice rest = slice_of(address_text);
	uint32_t address;

	if (ipv4_parse(slice_cut(&rest, '/'), &address) < 0)
		return ERR_INVALID;
	container_mac_format(container_mac_derived(address), mac);
	return 0;
}

uint64_t container_mac_parse(struct slice text)
{
	uint64_t number = 0;

	if (text.len != CONTAINER_MAC_TEXT - 1)
		return 0;
	for (size_t i = 0; i < text.len; i++) {
		int digit = http_hex_value(text.data[i]);

		if (i % 3 == 2 ? text.data[i] != ':' && text.data[i] != '-' : digit < 0)
			return 0;
		if (i % 3 != 2)
			number = number << 4 | (uint64_t)digit;
	}
	return number;
}

bool container_mac_is_free(uint64_t number, const char *address_text)
{
	struct slice length = slice_of(address_text);
	uint64_t prefix = number >> 32;
	uint64_t bits;
	uint32_t address;

	if (ipv4_parse(slice_cut(&length, '/'), &address) < 0 ||
	    slice_to_u64(length, 32, &bits) < 0)
		return false;
	if (prefix == DERIVED_PREFIX)
		return (number ^ container_mac_derived(address)) >> (32 - bits) != 0;
	/* The lowest bit of the first byte marks a multicast address. */
	return number && prefix <= UINT16_MAX && !(prefix & 0x100) && prefix != PLAIN_NODE_PREFIX &&
	       prefix != ENCRYPTED_NODE_PREFIX;
}
