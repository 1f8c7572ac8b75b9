/* Implements net/link.h. */
#include "applets/lib/net/link.h"
#include <endian.h>
#include <linux/if.h>
#include <linux/if_bridge.h>
#include <linux/if_link.h>
#include <linux/ip.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include "base/err.h"

static void put_ip_attribute(struct buf *out, unsigned type, struct ip address)
{
	netlink_put(out, type, ip_packed(&address).data, ip_packed(&address).len);
}

static void read_vxlan(struct slice info, struct link *out)
{
	struct slice kind = netlink_find(info, IFLA_INFO_KIND);
	struct slice data = netlink_find(info, IFLA_INFO_DATA);
	struct slice port = netlink_find(data, IFLA_VXLAN_PORT);
	struct slice local = netlink_find(data, IFLA_VXLAN_LOCAL);

	if (!slice_has_prefix(kind, "vxlan"))
		return;
	out->vxlan_id = netlink_find_u32(data, IFLA_VXLAN_ID);
	out->vxlan_local = ip_unpack(local.len ? local : netlink_find(data, IFLA_VXLAN_LOCAL6));
	if (port.len == 2)
		out->vxlan_port = (uint8_t)port.data[0] * 256U + (uint8_t)port.data[1];
}

static unsigned read_lacks(struct slice attributes)
{
	struct slice info = netlink_find(attributes, IFLA_LINKINFO);
	struct slice filter = netlink_find(netlink_find(info, IFLA_INFO_DATA),
					   IFLA_BR_NF_CALL_IPTABLES);
	struct slice all = netlink_find(netlink_find(netlink_find(attributes, IFLA_AF_SPEC),
						     AF_INET), IFLA_INET_CONF);
	uint32_t values[IPV4_DEVCONF_ROUTE_LOCALNET];	/* the first setting has the number 1 */

	if (!slice_has_prefix(netlink_find(info, IFLA_INFO_KIND), "bridge") ||
	    all.len < sizeof(values))
		return 0;
	memcpy(values, all.data, sizeof(values));
	return (filter.len && !filter.data[0] ? LINK_LACKS_FILTER : 0U) |
	       (values[IPV4_DEVCONF_ROUTE_LOCALNET - 1] ? 0U : LINK_LACKS_LOOPBACK) |
	       (values[IPV4_DEVCONF_FORWARDING - 1] ? 0U : LINK_LACKS_FORWARDING);
}

int link_parse(const struct netlink_message *message, struct link *out)
{
	struct ifinfomsg info;
	struct slice attributes, name, address;

	if ((message->type != RTM_NEWLINK && message->type != RTM_DELLINK) ||
	    message->payload.len < sizeof(info))
		return ERR_INVALID;
	memcpy(&info, message->payload.data, sizeof(info));
	/* A bridge reports its ports under its own family. Those messages lack most attributes, and
	 * the removal of a port is not the removal of an interface. */
	if (info.ifi_family == AF_BRIDGE)
		return ERR_INVALID;
	attributes = (struct slice){ message->payload.data + sizeof(info),
				     message->payload.len - sizeof(info) };
	name = netlink_find(attributes, IFLA_IFNAME);
	*out = (struct link){
		.index = info.ifi_index,
		.gone = message->type == RTM_DELLINK,
		.master = (int)netlink_find_u32(attributes, IFLA_MASTER),
		.is_up = (info.ifi_flags & IFF_UP) != 0,
		.has_ipv6 = netlink_find(netlink_find(attributes, IFLA_AF_SPEC), AF_INET6).len > 0,
		.lacks = read_lacks(attributes),
		.mtu = netlink_find_u32(attributes, IFLA_MTU),
	};
	if (name.len == 0 || name.len > sizeof(out->name))
		return ERR_INVALID;
	memcpy(out->name, name.data, name.len - 1);
	address = netlink_find(attributes, IFLA_ADDRESS);
	if (address.len == sizeof(struct mac))
		memcpy(out->address, address.data, address.len);
	read_vxlan(netlink_find(attributes, IFLA_LINKINFO), out);
	return 0;
}

static size_t begin_link(struct buf *out, unsigned type, unsigned flags, struct ifinfomsg info)
{
	return netlink_begin(out, type, flags, &info, sizeof(info));
}

void link_list(struct buf *out)
{
	netlink_end(out, begin_link(out, RTM_GETLINK, NLM_F_DUMP, (struct ifinfomsg){ 0 }));
}

void link_list_bridges(struct buf *out)
{
	size_t begin = begin_link(out, RTM_GETLINK, NLM_F_DUMP, (struct ifinfomsg){ 0 });
	size_t info = netlink_open(out, IFLA_LINKINFO);

	netlink_put_str(out, IFLA_INFO_KIND, "bridge");
	netlink_close(out, info);
	netlink_end(out, begin);
}

void link_set_mtu(struct buf *out, int index, uint32_t mtu)
{
	size_t begin = begin_link(out, RTM_NEWLINK, 0, (struct ifinfomsg){ .ifi_index = index });

	netlink_put_u32(out, IFLA_MTU, mtu);
	netlink_end(out, begin);
}

struct ipv4_setting {
	unsigned name;		/* IPV4_DEVCONF_* */
	uint32_t value;
};

/* The kernel reads only one IFLA_AF_SPEC of a message. */
static void put_ipv4_settings(struct buf *out, const struct ipv4_setting *all, size_t count)
{
	size_t families = netlink_open(out, IFLA_AF_SPEC), inet = netlink_open(out, AF_INET);
	size_t settings = netlink_open(out, IFLA_INET_CONF);

	for (size_t i = 0; i < count; i++)
		netlink_put_u32(out, all[i].name, all[i].value);
	netlink_close(out, settings);
	netlink_close(out, inet);
	netlink_close(out, families);
}

static void put_ipv4_setting(struct buf *out, unsigned name, uint32_t value)
{
	put_ipv4_settings(out, &(struct ipv4_setting){ name, value }, 1);
}

void link_set_forwarding(struct buf *out, int index)
{
	size_t begin = begin_link(out, RTM_NEWLINK, 0, (struct ifinfomsg){ .ifi_index = index });

	put_ipv4_setting(out, IPV4_DEVCONF_FORWARDING, 1);
	netlink_end(out, begin);
}

void link_remove(struct buf *out, int index)
{
	netlink_end(out, begin_link(out, RTM_DELLINK, 0,
				    (struct ifinfomsg){ .ifi_index = index }));
}

int link_parse_address(const struct netlink_message *message, struct link_address *out)
{
	const unsigned passing = IFA_F_TEMPORARY | IFA_F_DEPRECATED | IFA_F_TENTATIVE;
	struct slice attributes, address, label;
	struct ifaddrmsg info;

	if ((message->type != RTM_NEWADDR && message->type != RTM_DELADDR) ||
	    message->payload.len < sizeof(info))
		return ERR_INVALID;
	memcpy(&info, message->payload.data, sizeof(info));
	attributes = (struct slice){ message->payload.data + sizeof(info),
				     message->payload.len - sizeof(info) };
	/* With a peer, IFA_ADDRESS is the peer's. Without one, IPv6 has no IFA_LOCAL. */
	address = netlink_find(attributes, IFA_LOCAL);
	*out = (struct link_address){
		.index = (int)info.ifa_index, .gone = message->type == RTM_DELADDR,
		.address = ip_unpack(address.len ? address : netlink_find(attributes, IFA_ADDRESS)),
		.bits = info.ifa_prefixlen,
		.is_lasting = info.ifa_scope < RT_SCOPE_LINK &&
			      (info.ifa_family == AF_INET || !(info.ifa_flags & passing)),
	};
	/* DHCP clients give an address of 169.254.0.0/16 the global scope. */
	if (ip_v4(out->address) >> 16 == (169 << 8 | 254))
		out->is_lasting = 0;
	label = netlink_find(attributes, IFA_LABEL);
	if (label.len && label.len <= sizeof(out->label))
		memcpy(out->label, label.data, label.len - 1);
	return info.ifa_family == AF_INET || info.ifa_family == AF_INET6 ? 0 : ERR_INVALID;
}

void link_list_addresses(struct buf *out)
{
	struct ifaddrmsg info = { .ifa_family = AF_UNSPEC };

	netlink_end(out, netlink_begin(out, RTM_GETADDR, NLM_F_DUMP, &info, sizeof(info)));
}

static struct ifinfomsg turned_on(int index)
{
	return (struct ifinfomsg){ .ifi_index = index, .ifi_flags = IFF_UP, .ifi_change = IFF_UP };
}

void link_lease_address(struct buf *out, int index, uint32_t address, uint32_t lifetime_s)
{
	struct ifaddrmsg head = { AF_INET, 32, .ifa_index = (uint32_t)index };
	struct ifa_cacheinfo lease = { .ifa_prefered = lifetime_s, .ifa_valid = lifetime_s };
	size_t begin = netlink_begin(out, lifetime_s ? RTM_NEWADDR : RTM_DELADDR,
		lifetime_s ? NLM_F_CREATE | NLM_F_REPLACE : 0, &head, sizeof(head));

	netlink_put_be32(out, IFA_LOCAL, address);
	netlink_put_be32(out, IFA_ADDRESS, address);
	netlink_put(out, IFA_CACHEINFO, &lease, sizeof(lease));
	netlink_end(out, begin);
}

void link_set_master(struct buf *out, int index, int bridge)
{
	size_t begin = begin_link(out, RTM_NEWLINK, 0, turned_on(index));

	netlink_put_u32(out, IFLA_MASTER, (uint32_t)bridge);
	netlink_end(out, begin);
}

void link_add_vxlan(struct buf *out, const struct vxlan *vxlan)
{
	uint16_t port = htobe16(vxlan->port);
	/* The source port is a hash of the inner connection. 64 ports spread the load over paths
	 * and cores; with all ports, each connection would cost two more conntrack entries. New
	 * kernels use the range's last port, too; old ones do not. */
	struct ifla_vxlan_port_range sources = { htobe16(61000), htobe16(61063) };
	size_t begin = begin_link(out, RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, turned_on(0));
	size_t info, data;

	netlink_put_str(out, IFLA_IFNAME, vxlan->name);
	netlink_put_u32(out, IFLA_MASTER, (uint32_t)vxlan->bridge);
	netlink_put_u32(out, IFLA_MTU, vxlan->mtu);
	info = netlink_open(out, IFLA_LINKINFO);
	netlink_put_str(out, IFLA_INFO_KIND, "vxlan");
	data = netlink_open(out, IFLA_INFO_DATA);
	netlink_put_u32(out, IFLA_VXLAN_ID, vxlan->id);
	put_ip_attribute(out, ip_family(vxlan->local) == IP_V4 ? IFLA_VXLAN_LOCAL :
			 IFLA_VXLAN_LOCAL6, vxlan->local);
	netlink_put_u8(out, IFLA_VXLAN_LEARNING, 0);
	netlink_put(out, IFLA_VXLAN_PORT, &port, sizeof(port));
	netlink_put(out, IFLA_VXLAN_PORT_RANGE, &sources, sizeof(sources));
	netlink_close(out, data);
	netlink_close(out, info);
	netlink_end(out, begin);
}

void link_set_bridge(struct buf *out, int bridge, struct mac address, int with_loopback)
{
	/* The MAC address changes with the node's address. Without an announcement, a busy
	 * container would keep the old address: other nodes' traffic confirms its entry. */
	const struct ipv4_setting settings[] = {
		{ IPV4_DEVCONF_ROUTE_LOCALNET, with_loopback != 0 }, { IPV4_DEVCONF_ARP_NOTIFY, 1 },
	};
	size_t begin = begin_link(out, RTM_NEWLINK, 0, turned_on(bridge));
	size_t info, data;

	netlink_put(out, IFLA_ADDRESS, address.bytes, sizeof(address.bytes));
	info = netlink_open(out, IFLA_LINKINFO);
	netlink_put_str(out, IFLA_INFO_KIND, "bridge");
	data = netlink_open(out, IFLA_INFO_DATA);
	netlink_put_u8(out, IFLA_BR_NF_CALL_IPTABLES, 1);
	netlink_put_u8(out, IFLA_BR_NF_CALL_IP6TABLES, 1);
	netlink_close(out, data);
	netlink_close(out, info);
	put_ipv4_settings(out, settings, sizeof(settings) / sizeof(*settings));
	netlink_end(out, begin);
}

void link_set_loose(struct buf *out, int link)
{
	enum { RP_FILTER_LOOSE = 2 };
	size_t begin = begin_link(out, RTM_NEWLINK, 0, turned_on(link));

	put_ipv4_setting(out, IPV4_DEVCONF_RP_FILTER, RP_FILTER_LOOSE);
	netlink_end(out, begin);
}

void link_set_port(struct buf *out, int port, int is_vxlan)
{
	size_t begin = begin_link(out, RTM_SETLINK, 0,
				  (struct ifinfomsg){ .ifi_family = AF_BRIDGE, .ifi_index = port });
	size_t settings = netlink_open(out, IFLA_PROTINFO);

	if (is_vxlan) {
		netlink_put_u8(out, IFLA_BRPORT_LEARNING, 0);
		netlink_put_u8(out, IFLA_BRPORT_UNICAST_FLOOD, 0);
		netlink_put_u8(out, IFLA_BRPORT_MCAST_FLOOD, 0);
		netlink_put_u8(out, IFLA_BRPORT_BCAST_FLOOD, 0);
		netlink_put_u8(out, IFLA_BRPORT_NEIGH_SUPPRESS, 1);
	} else {
		netlink_put_u8(out, IFLA_BRPORT_MODE, 1);	/* hairpin */
	}
	netlink_close(out, settings);
	netlink_end(out, begin);
}

int link_parse_unset_port(const struct netlink_message *message)
{
	struct slice settings, hairpin, suppress;
	struct ifinfomsg info;

	if (message->type != RTM_NEWLINK || message->payload.len < sizeof(info))
		return 0;
	memcpy(&info, message->payload.data, sizeof(info));
	settings = netlink_find((struct slice){ message->payload.data + sizeof(info),
						message->payload.len - sizeof(info) },
				IFLA_PROTINFO);
	hairpin = netlink_find(settings, IFLA_BRPORT_MODE);
	suppress = netlink_find(settings, IFLA_BRPORT_NEIGH_SUPPRESS);
	return info.ifi_family == AF_BRIDGE && hairpin.len && !hairpin.data[0] && suppress.len &&
	       !suppress.data[0] ? info.ifi_index : 0;
}

int link_parse_lost_entry(const struct netlink_message *message, struct link_entry *out)
{
	struct slice attributes, address;
	struct ndmsg entry;

	if (message->type != RTM_DELNEIGH || message->payload.len < sizeof(entry))
		return ERR_INVALID;
	memcpy(&entry, message->payload.data, sizeof(entry));
	attributes = (struct slice){ message->payload.data + sizeof(entry),
				     message->payload.len - sizeof(entry) };
	address = netlink_find(attributes, entry.ndm_family == AF_BRIDGE ? NDA_LLADDR : NDA_DST);
	if (address.len < sizeof(out->address))
		return ERR_INVALID;
	memcpy(&out->address, address.data + address.len - sizeof(out->address),
	       sizeof(out->address));
	*out = (struct link_entry){ entry.ndm_ifindex, be32toh(out->address),
				    (uint16_t)((uint8_t)address.data[0] << 8 |
					       (uint8_t)address.data[1]) };
	return 0;
}

static size_t begin_neighbour(struct buf *out, unsigned type, struct ndmsg neighbour)
{
	unsigned flags = type == RTM_NEWNEIGH ? NLM_F_CREATE | NLM_F_REPLACE : 0;

	return netlink_begin(out, type, flags, &neighbour, sizeof(neighbour));
}

/* Returns an entry for two tables: the bridge's (NTF_MASTER) and the VXLAN device's own
 * (NTF_SELF). Without NTF_STICKY, the bridge moves even a static entry to any port that sends from
 * that address, such as the port of a dead container that a killed engine has left. */
static struct ndmsg forwarding_entry(int vxlan, int is_remote)
{
	return (struct ndmsg){
		.ndm_family = AF_BRIDGE, .ndm_ifindex = vxlan,
		.ndm_state = NUD_NOARP | NUD_REACHABLE,
		.ndm_flags = (uint8_t)(NTF_MASTER | NTF_STICKY | (is_remote ? NTF_SELF : 0)),
	};
}

void link_forward(struct buf *out, int vxlan, struct mac address, struct ip remote)
{
	size_t begin = begin_neighbour(out, RTM_NEWNEIGH,
				       forwarding_entry(vxlan, ip_is_set(remote)));

	netlink_put(out, NDA_LLADDR, address.bytes, sizeof(address.bytes));
	if (ip_is_set(remote))
		put_ip_attribute(out, NDA_DST, remote);
	netlink_end(out, begin);
}

void link_forward_remove(struct buf *out, int vxlan, struct mac address)
{
	size_t begin = begin_neighbour(out, RTM_DELNEIGH, forwarding_entry(vxlan, 1));

	netlink_put(out, NDA_LLADDR, address.bytes, sizeof(address.bytes));
	netlink_end(out, begin);
}

static struct ndmsg permanent_entry(int bridge, struct ip address)
{
	return (struct ndmsg){
		.ndm_family = ip_family(address) == IP_V4 ? AF_INET : AF_INET6,
		.ndm_ifindex = bridge, .ndm_state = NUD_PERMANENT,
	};
}

void link_neighbour(struct buf *out, int bridge, struct ip address, struct mac mac)
{
	size_t begin = begin_neighbour(out, RTM_NEWNEIGH, permanent_entry(bridge, address));

	put_ip_attribute(out, NDA_DST, address);
	netlink_put(out, NDA_LLADDR, mac.bytes, sizeof(mac.bytes));
	netlink_end(out, begin);
}

void link_neighbour_remove(struct buf *out, int bridge, struct ip address)
{
	size_t begin = begin_neighbour(out, RTM_DELNEIGH, permanent_entry(bridge, address));

	put_ip_attribute(out, NDA_DST, address);
	netlink_end(out, begin);
}
