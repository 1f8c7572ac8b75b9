/*
 * `swarmbox lb float`: keeps a floating address on one of several hosts (vrrp.h). A process of its
 * own, so lb needs no right to change the network, and its restart does not move the address.
 *
 * The master renews the address with each advertisement. If this process is killed, the kernel
 * removes the address when its lifetime ends.
 */
#include <errno.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "applets/lib/cli/cli.h"
#include "applets/lb/edge/main.h"
#include "applets/lb/float/vrrp.h"
#include "base/timefmt.h"
#include "io/api_client.h"
#include "io/log.h"
#include "applets/lib/io/netlink.h"
#include "io/sock.h"
#include "applets/lib/net/link.h"
#include "applets/lib/net/announcement.h"

enum { INTERFACES_MAX = 256, CONNECT_MS = 100 };

#define ROW(name, kind, value, usual, help) \
	{ \
#name, 0, OPTION_##kind, value, usual, help, \
			offsetof(struct lb_float_options, name), NULL \
	}
const struct option lb_float_options[] = {
	ROW(priority, COUNT, NULL, "100", "The host with the highest priority gets the address; 1 "
					  "to 254"),
	ROW(port, COUNT, NULL, "80", "Give up the address while this port is closed"),
	ROW(peer, STRING, "address", NULL, "The other host, in a network without multicast"),
	ROW(id, COUNT, NULL, "the address's last number", "Virtual router ID; 1 to 255"),
	ROW(interval, DURATION, NULL, "250ms", "Time between two advertisements"),
	{ .name = NULL },
};

struct floater {
	struct loop loop;
	struct vrrp vrrp;
	struct loop_watch watch;
	struct loop_timer due, look;
	const char *name;	/* the address as text */
	int arp_fd, index;
	struct mac mac;
	uint16_t port;
	int has_failed;
	int closed_looks;	/* in a row; 2: unfit */
};

static void set_floating_address(struct floater *f, uint32_t lifetime_s)
{
	struct errmsg msg = { "" };
	struct buf message;

	buf_init(&message, 256);
	link_lease_address(&message, f->index, f->vrrp.address, lifetime_s);
	if (netlink_send_buf(NETLINK_LINKS, &message, &msg) < 0 && lifetime_s) {
		log_printf(LOG_ERROR, "lb: %s: %s", f->name, msg.text);
		f->has_failed = 1;
		loop_stop(&f->loop);
	}
}

static void announce_floating_address(struct floater *f)
{
	struct sockaddr_ll lan = { .sll_family = AF_PACKET, .sll_ifindex = f->index };
	uint8_t bytes[ANNOUNCEMENT_FRAME_MAX];
	struct slice frame =
		announcement_build(f->mac, ip_of_v4(f->vrrp.address), bytes);

	sendto(f->arp_fd, frame.data, frame.len, 0, (struct sockaddr *)&lan, sizeof(lan));
}

static void step_floater(struct floater *f, struct slice packet)
{
	static const char *const states[] = { "unfit, port closed or stopping", "backup",
					      "master" };
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(f->vrrp.to) };
	enum vrrp_state before = f->vrrp.state;
	uint8_t out[VRRP_OUT_MAX];
	int sends = vrrp_step(&f->vrrp, loop_now_ms(&f->loop), packet, f->closed_looks < 2, out);

	for (int i = 0; i < sends; i++)
		sendto(f->watch.fd, out + i * VRRP_BYTES, VRRP_BYTES, 0, (struct sockaddr *)&to,
		       sizeof(to));
	if (f->vrrp.state != before)
		log_printf(LOG_INFO, "lb: %s: this host is %s", f->name, states[f->vrrp.state]);
	if (f->vrrp.state != before && f->vrrp.state != VRRP_MASTER)
		set_floating_address(f, 0);
	if (sends && f->vrrp.state == VRRP_MASTER) {
		set_floating_address(f, 2 + f->vrrp.interval_cs * 3u / 100);
		/* Each time: after a partition, neighbours may know another master's MAC
		 * address. */
		announce_floating_address(f);
	}
	loop_timer_set(&f->loop, &f->due, f->vrrp.due_ms);
}

static void on_vrrp_packet(struct loop_watch *w, uint32_t events)
{
	char packet[VRRP_PACKET_MAX];
	ssize_t n = recv(w->fd, packet, sizeof(packet), 0);

	(void)events;
	step_floater(w->context, (struct slice){ packet, n > 0 ? (size_t)n : 0 });
}

static void on_vrrp_due(struct loop_timer *t)
{
	step_floater(t->context, SLICE(""));
}

static void look_at_own_port(struct loop_timer *t)
{
	struct floater *f = t->context;
	int fd = api_client_connect("127.0.0.1", f->port, CONNECT_MS, NULL);

	if (fd >= 0) {
		sock_reset_on_close(fd);	/* so an HTTP port never accepts it */
		close(fd);
	}
	f->closed_looks = fd >= 0 ? 0 : f->closed_looks ? 2 : 1;
	loop_timer_set(&f->loop, t, loop_now_ms(&f->loop) + 10u * f->vrrp.interval_cs);
	step_floater(f, SLICE(""));
}

static void on_floater_signal(void *context, int signal)
{
	struct floater *f = context;

	if (signal != SIGHUP)
		loop_stop(&f->loop);
}

static uint32_t address_in_request(const struct ifreq *r)
{
	return ntohl(((const struct sockaddr_in *)(const void *)&r->ifr_addr)->sin_addr.s_addr);
}

/* Finds the interface whose network contains the floating address. Returns 1 if there is one. */
static int find_floating_interface(struct floater *f, int fd, char name[IFNAMSIZ])
{
	struct ifreq all[INTERFACES_MAX];
	struct ifconf list = { .ifc_len = sizeof(all), .ifc_req = all };

	if (ioctl(fd, SIOCGIFCONF, &list) < 0)
		return 0;
	for (struct ifreq *r = all; (char *)r < (char *)all + list.ifc_len; r++) {
		f->vrrp.own = address_in_request(r);
		if (f->vrrp.own == f->vrrp.address || ioctl(fd, SIOCGIFNETMASK, r) < 0 ||
		    ((f->vrrp.own ^ f->vrrp.address) & address_in_request(r)) ||
		    ioctl(fd, SIOCGIFHWADDR, r) < 0)
			continue;
		memcpy(&f->mac, r->ifr_hwaddr.sa_data, sizeof(f->mac));
		f->index = ioctl(fd, SIOCGIFINDEX, r) < 0 ? 0 : r->ifr_ifindex;
		r->ifr_name[strcspn(r->ifr_name, ":")] = '\0';	/* an address's label */
		memcpy(name, r->ifr_name, IFNAMSIZ);
		return 1;
	}
	return 0;
}

static int open_floater(struct floater *f, struct errmsg *msg)
{
	int fd = socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK, VRRP_PROTOCOL), ttl = VRRP_TTL;
	struct ip_mreqn group = { .imr_multiaddr.s_addr = htonl(VRRP_GROUP) };
	char name[IFNAMSIZ];

	f->arp_fd = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK, 0);
	if (fd < 0 || f->arp_fd < 0)
		return errmsg_set(msg, ERR_DENIED, "raw sockets: %s: run it as root",
				  strerror(errno));
	if (!find_floating_interface(f, fd, name))
		return errmsg_set(msg, ERR_INVALID, "%s is not a free address in a network of this "
				  "host", f->name);
	/* Containers must not take part. By name: SO_BINDTOIFINDEX needs Linux 5.0. */
	if (setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, name, IFNAMSIZ) < 0)
		return errmsg_set(msg, ERR_IO, "cannot use only the interface %s: %s", name,
				  strerror(errno));
	group.imr_address.s_addr = htonl(f->vrrp.own);
	group.imr_ifindex = f->index;
	f->watch = (struct loop_watch){ .call = on_vrrp_packet, .context = f };
	if (setsockopt(fd, IPPROTO_IP, IP_TTL, &ttl, sizeof(ttl)) < 0 ||
	    setsockopt(fd, IPPROTO_IP, IP_MULTICAST_TTL, &ttl, sizeof(ttl)) < 0 ||
	    setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &group, sizeof(group)) < 0 ||
	    setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &group, sizeof(group)) < 0 ||
	    loop_watch(&f->loop, &f->watch, fd, EPOLLIN) < 0)
		return errmsg_set(msg, ERR_IO, "multicast: %s", strerror(errno));
	f->due = (struct loop_timer){ .call = on_vrrp_due, .context = f };
	f->look = (struct loop_timer){ .call = look_at_own_port, .context = f };
	loop_timer_set(&f->loop, &f->look, 0);
	return loop_signals(&f->loop, on_floater_signal, f, msg);
}

/* Returns the option's value or the usual one; 0 above the maximum. */
static uint16_t float_number(struct option_number n, int64_t unit, uint16_t usual, int64_t max)
{
	return (uint16_t)(!n.given ? usual : n.value / unit <= max ? n.value / unit : 0);
}

int lb_float(struct cli *cli)
{
	struct floater f = { 0 };
	const struct lb_float_options *o = cli->options;
	struct errmsg msg = { "" };
	struct vrrp *v = &f.vrrp;

	f.name = cli->args[0];
	v->to = VRRP_GROUP;
	if (ipv4_parse(slice_of(f.name), &v->address) < 0 ||
	    (o->peer && ipv4_parse(slice_of(o->peer), &v->to) < 0))
		return cli_usage(cli, "an IPv4 address such as 192.0.2.10 is needed");
	v->id = (uint8_t)float_number(o->id, 1, v->address & 255, 255);
	v->priority = (uint8_t)float_number(o->priority, 1, 100, 254);
	v->interval_cs = float_number(o->interval, 10 * MS_NS, 25, 4095);
	f.port = float_number(o->port, 1, 80, UINT16_MAX);
	if (!v->id || !v->priority || !v->interval_cs || !f.port)
		return cli_usage(cli, "--%s is out of range", !v->id ? "id" :
				 !v->priority ? "priority" : !f.port ? "port" : "interval");
	if (loop_init(&f.loop, &msg) < 0 || open_floater(&f, &msg) < 0 ||
	    loop_run(&f.loop, &msg) < 0)
		return cli_failed(cli, &msg);
	f.closed_looks = 2;
	step_floater(&f, SLICE(""));
	return f.has_failed;
}
