/* Implements address.h. */
#include "applets/daemon/address.h"
#include <arpa/inet.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "codec/netmap.h"
#include "io/file.h"
#include "io/sock.h"

int address_full(struct arena *a, const char *option, const char *given, const char *fallback,
		 const char **out, struct errmsg *msg)
{
	struct slice port = slice_of(given ? given : fallback), host = slice_cut(&port, ':');
	uint64_t number = CLUSTER_PORT;
	uint32_t address;
	char text[16];

	if ((ipv4_parse(host, &address) < 0 && sock_interface(host, &address) < 0) ||
	    (port.data && (slice_to_u64(port, 65535, &number) < 0 || number == 0)))
		return errmsg_set(msg, ERR_INVALID, "%s %s: must be an IPv4 address with an "
				  "optional port", option, given);
	ipv4_format(address, text);
	*out = arena_printf(a, "%s:%llu", text, (unsigned long long)number);
	return 0;
}

void address_split(const char *text, uint32_t *address, uint16_t *port)
{
	struct slice rest = slice_of(text);
	uint64_t number = 0;

	(void)ipv4_parse(slice_cut(&rest, ':'), address);
	(void)slice_to_u64(rest, 65535, &number);
	*port = (uint16_t)number;
}

int address_advertised(struct arena *a, const char *given, const char *fallback, const char **out,
		       struct errmsg *msg)
{
	enum { MULTICAST = 224 };	/* first byte of multicast addresses; reserved ones and the
					 * broadcast address are above */
	uint32_t address = 0;
	uint16_t port;
	int err = address_full(a, "--advertise-addr", given, fallback, out, msg);

	if (err < 0 || !given)
		return err;
	address_split(*out, &address, &port);
	if (address >> 24 == 0 || address >> 24 >= MULTICAST)
		return errmsg_set(msg, ERR_INVALID, "--advertise-addr %s: other nodes cannot "
				  "connect to it: give an address of this host", given);
	return 0;
}

int address_data_path(struct arena *a, const char *given, const char **out, struct errmsg *msg)
{
	char *text = given ? arena_new(a, 16) : NULL;
	uint32_t address;

	if (given && ipv4_parse(slice_of(given), &address) < 0 &&
	    sock_interface(slice_of(given), &address) < 0)
		return errmsg_set(msg, ERR_INVALID, "--data-path-addr %s: must be an IPv4 address, "
				  "or an interface with such an address", given);
	if (given)
		ipv4_format(address, text);
	*out = text;
	return 0;
}

int address_is_local(const char *text)
{
	uint32_t address = 0;
	uint16_t port;

	address_split(text, &address, &port);
	return sock_is_local(address);
}

static const char *with_port(struct arena *a, uint32_t address, uint16_t port)
{
	char text[16];

	ipv4_format(address, text);
	return arena_printf(a, "%s:%u", text, port);
}

int address_follow(struct arena *a, struct manager_config *node)
{
	uint32_t old = 0, listen = 0, to = ADDRESS_ANYWHERE, own;
	uint16_t port, listen_port, any;

	if (node->advertise_fixed || !*node->advertise_addr ||
	    address_is_local(node->advertise_addr))
		return 0;
	address_split(node->advertise_addr, &old, &port);
	address_split(node->listen_addr, &listen, &listen_port);
	if (node->contacts.count)
		address_split(node->contacts.items[0], &to, &any);
	own = sock_own_address(to);
	if (own == 0 || own == old)
		return 0;
	node->advertise_addr = with_port(a, own, port);
	if (listen == old)
		node->listen_addr = with_port(a, own, listen_port);
	return 1;
}

const char *address_search_line(struct arena *a)
{
	const char *found = NULL;
	struct buf text;

	buf_init(&text, 65536);
	(void)file_read("/etc/resolv.conf", text.max, &text, NULL);	/* or it stays empty */
	for (struct slice rest = buf_slice(&text); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		if (slice_has_prefix(line, "search"))
			found = arena_str(a, line);
	}
	buf_done(&text);
	return found;
}

const char *address_other_pool(void)
{
	struct ifreq list[64];
	struct ifconf all = { .ifc_len = sizeof(list), .ifc_req = list };
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	size_t count = ioctl(fd, SIOCGIFCONF, &all) < 0 ? 0 : (size_t)all.ifc_len / sizeof(*list);

	close(fd);
	for (size_t i = 0; i < count; i++) {
		const struct sockaddr_in *own = (const void *)&list[i].ifr_addr;

		/* 10.0.0.0/14 has the first 1,024 networks of docker's pool. */
		if (ntohl(own->sin_addr.s_addr) >> 18 == 10 << 6)
			return "10.208.0.0/12";
	}
	return NULL;
}
