/* Implements tunnel_needs.h. Each check sends a request that must fail: the error's code tells a
 * missing feature from a bad request. */
#include "applets/daemon/host/tunnel_needs.h"
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <unistd.h>
#include "applets/lib/io/host_root.h"
#include "applets/lib/io/netlink.h"
#include "io/sock.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/nft.h"

#define UNUSED_NAME "swarmbox-none"

enum { QUESTION_MAX = 1024 };

/* Asks for an element of a table that does not exist. */
static int ask_for_nftables(void)
{
	const struct nft_set set = { .name = UNUSED_NAME, .key_bytes = sizeof(uint32_t) };
	const uint32_t key = 0;
	struct buf question;

	buf_init(&question, QUESTION_MAX);
	nft_ask_element(&question, (struct nft_table){ UNUSED_NAME, IP_V4 }, &set, &key);
	const int err = netlink_send_buf(NETLINK_RULES, &question, NULL);

	return err == ERR_NOT_FOUND ? 0 : err;
}

/* Asks for a VXLAN device without a network id. A kernel with VXLAN rejects that as invalid rather
 * than unsupported. */
static bool has_vxlan_driver(void)
{
	struct buf request;

	buf_init(&request, QUESTION_MAX);
	device_add(&request, UNUSED_NAME, "vxlan");
	return netlink_send_buf(NETLINK_LINKS, &request, NULL) != ERR_UNSUPPORTED;
}

static bool has_wireguard_driver(void)
{
	struct buf question;

	buf_init(&question, QUESTION_MAX);
	device_ask_type(&question);
	return netlink_send_buf(NETLINK_TUNNELS, &question, NULL) == 0;
}

/* Returns true if another program has bound the port. If the interface exists, the port belongs to
 * our own tunnel. */
static bool is_tunnel_port_taken(void)
{
	if (if_nametoindex(TUNNEL_INTERFACE))
		return false;
	const int fd = sock_bind_udp(IP_ANY_V4, TUNNEL_PORT, NULL);

	if (fd >= 0)
		close(fd);
	return fd == ERR_IN_USE && !if_nametoindex(TUNNEL_INTERFACE);
}

enum tunnel_lack tunnel_needs_check_device(void)
{
	const int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
	const bool is_denied = fd < 0 && (errno == EPERM || errno == EACCES);

	if (fd >= 0)
		close(fd);
	if (fd >= 0 || has_wireguard_driver())
		return TUNNEL_LACKS_NOTHING;
	return is_denied ? TUNNEL_LACKS_ACCESS : TUNNEL_LACKS_DEVICE;
}

enum tunnel_lack tunnel_needs_check(void)
{
	const int err = ask_for_nftables();

	if (err == ERR_DENIED)
		return TUNNEL_LACKS_RIGHT;
	if (err < 0)
		return TUNNEL_LACKS_NFTABLES;
	if (!has_vxlan_driver())
		return TUNNEL_LACKS_VXLAN;
	const enum tunnel_lack device = tunnel_needs_check_device();

	if (device != TUNNEL_LACKS_NOTHING)
		return device;
	return is_tunnel_port_taken() ? TUNNEL_LACKS_PORT : TUNNEL_LACKS_NOTHING;
}

const char *tunnel_needs_obstacle(enum tunnel_lack lack)
{
	switch (lack) {
	case TUNNEL_LACKS_NOTHING:
		break;
	case TUNNEL_LACKS_RIGHT:
		return "its daemon lacks CAP_NET_ADMIN: run it as root, and its container with "
		       "--cap-add NET_ADMIN";
	case TUNNEL_LACKS_NFTABLES:
		return "its kernel lacks nftables: run 'modprobe nf_tables' there";
	case TUNNEL_LACKS_VXLAN:
		return "its kernel lacks VXLAN: run 'modprobe vxlan' there";
	case TUNNEL_LACKS_DEVICE:
		if (host_root_is_apart())
			return "it has neither WireGuard nor /dev/net/tun: start its container "
			       "with --device /dev/net/tun";
		return "it has neither WireGuard nor /dev/net/tun: run 'modprobe wireguard' or "
		       "'modprobe tun' there, or pass that device to its container";
	case TUNNEL_LACKS_ACCESS:
		return "it has no WireGuard, and may not open /dev/net/tun: run 'modprobe "
		       "wireguard' there, or start its container with --device /dev/net/tun";
	case TUNNEL_LACKS_PORT:
		return "another program uses its UDP port 2377: find the program with 'ss -lnpu', "
		       "and stop it";
	}
	return NULL;
}
