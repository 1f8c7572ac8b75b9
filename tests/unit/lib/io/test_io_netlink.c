/* The kernel accepts the messages of lib/net. Runs in its own network namespace; does nothing
 * where that is not allowed. */
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/sockios.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/lib/io/netlink.h"
#include "applets/lib/net/link.h"
#include "applets/lib/net/nft.h"
#include "unit.h"

#define TABLE ((struct nft_table){ "test", IP_V4 })

struct seen {
	struct link bridge, vxlan;
	int gone;
};

static void on_links(void *context, struct slice messages)
{
	struct seen *seen = context;
	struct netlink_message m;
	struct link link;

	while (netlink_next(&messages, &m)) {
		if (link_parse(&m, &link) < 0)
			continue;
		if (link.gone && strcmp(link.name, "vx0") == 0)
			seen->gone = 1;
		else if (strcmp(link.name, "vx0") == 0)
			seen->vxlan = link;
		else if (strcmp(link.name, "br0") == 0)
			seen->bridge = link;
	}
}

/* Sends and empties `out`. Prints the kernel's errors. */
static int send_messages(enum netlink_family family, struct buf *out)
{
	struct errmsg msg = { { 0 } };
	int err = netlink_send(family, buf_slice(out), &msg);

	if (err < 0)
		printf("%s\n", msg.text);
	buf_reset(out);
	return err;
}

static int run_loop(struct loop *l)
{
	for (int i = 0; i < 20; i++) {
		if (loop_turn(l, 5, NULL) < 0)
			return -1;
	}
	return 0;
}

/* Returns the number of the step that failed, or 0. */
static int use_links(struct loop *l, struct seen *seen, struct buf *out)
{
	struct mac mac = { { 2, 0x42, 10, 0, 0, 3 } };
	struct vxlan vxlan = { "vx0", 4097, 4789, IP_LOOPBACK_V4, 0, 1450 };

	if (run_loop(l) < 0 || seen->bridge.index == 0)
		return 10;
	vxlan.bridge = seen->bridge.index;
	link_set_bridge(out, seen->bridge.index, mac, 1);
	link_add_vxlan(out, &vxlan);
	link_add_vxlan(out, &vxlan);	/* repeating it is not an error */
	if (send_messages(NETLINK_LINKS, out) < 0)
		return 11;
	if (run_loop(l) < 0 || seen->vxlan.master != seen->bridge.index || seen->vxlan.mtu != 1450)
		return 12;
	link_set_port(out, seen->vxlan.index, 1);
	link_forward(out, seen->vxlan.index, mac, ip_of_v4(0x0a000002));
	link_forward(out, seen->vxlan.index, mac, ip_of_v4(0x0a000004));
	link_neighbour(out, seen->bridge.index, ip_of_v4(0x0a000003), mac);
	mac.bytes[5]++;
	link_forward(out, seen->vxlan.index, mac, ip_of_v4(0));
	link_forward_remove(out, seen->vxlan.index, mac);
	link_forward_remove(out, seen->vxlan.index, mac);
	link_neighbour_remove(out, seen->bridge.index, ip_of_v4(0x0a000003));
	link_neighbour_remove(out, seen->bridge.index, ip_of_v4(0x0a000003));
	if (send_messages(NETLINK_LINKS, out) < 0)
		return 13;
	link_remove(out, seen->vxlan.index);
	link_remove(out, seen->vxlan.index);
	if (send_messages(NETLINK_LINKS, out) < 0 || run_loop(l) < 0 || !seen->gone)
		return 14;
	return 0;
}

static int use_rules(struct buf *out)
{
	static const struct nft_hook hook = { "nat", NF_INET_PRE_ROUTING, -101 };
	static const struct nft_set vips = { "vips", 0, NFT_TYPE_ADDRESS, NFT_TYPE_VERDICT, 4, 4 };
	static const struct nft_set to = { NULL, 1, NFT_TYPE_INTEGER, NFT_TYPE_ADDRESS_PORT, 4, 8 };
	static const uint8_t target[8] = { 10, 0, 0, 3, 0, 80 };
	uint32_t first = 0;
	struct nft_rule rule;

	nft_begin(out);
	nft_add_table(out, TABLE);
	nft_remove_table(out, TABLE);
	nft_add_table(out, TABLE);
	nft_add_chain(out, TABLE, "web", NULL);
	nft_add_set(out, TABLE, &vips);
	nft_add_goto(out, TABLE, &vips, "\n\0\0\1", "web");
	nft_add_goto(out, TABLE, &vips, "\n\0\0\1", "web");
	nft_add_chain(out, TABLE, "pre", &hook);
	nft_rule_begin(&rule, out, TABLE, "pre");
	nft_payload(&rule, NFT_PAYLOAD_NETWORK_HEADER, 16, 4, NFT_REG_1);
	nft_lookup(&rule, &vips, NFT_REG_1, NFT_REG_VERDICT);
	nft_rule_end(&rule);
	nft_add_set(out, TABLE, &to);
	nft_add_element(out, TABLE, &to, &first, target);
	nft_rule_begin(&rule, out, TABLE, "web");
	nft_count(&rule, 1, NFT_REG_1);
	nft_lookup(&rule, &to, NFT_REG_1, NFT_REG_1);
	nft_dnat(&rule, 1);
	nft_rule_end(&rule);
	nft_end(out);
	if (send_messages(NETLINK_RULES, out) < 0)
		return 20;
	nft_begin(out);
	nft_remove_element(out, TABLE, &vips, "\n\0\0\1");
	nft_flush_chain(out, TABLE, "web");
	nft_remove_chain(out, TABLE, "web");
	nft_end(out);
	if (send_messages(NETLINK_RULES, out) < 0)
		return 21;
	nft_begin(out);
	nft_remove_chain(out, TABLE, "web");
	nft_end(out);
	return netlink_send(NETLINK_RULES, buf_slice(out), NULL) == ERR_NOT_FOUND ? 0 : 22;
}

static int add_bridge(const char *name)
{
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0), err;

	if (fd < 0)
		return -1;
	err = ioctl(fd, SIOCBRADDBR, name);
	close(fd);
	return err;
}

static int use_kernel(void)
{
	struct seen seen = { 0 };
	struct netlink_watch watch = { .call = on_links, .context = &seen };
	struct errmsg msg = { { 0 } };
	struct loop l;
	struct buf out;
	int failed;

	buf_init(&out, 65536);
	if (add_bridge("br0") < 0)
		return errno != ENOSYS && errno != ENOTTY;	/* qemu-user has no bridges */
	if (loop_init(&l, &msg) < 0 || netlink_watch_start(&watch, &l, &msg) < 0)
		return 1;
	failed = use_links(&l, &seen, &out);
	buf_reset(&out);
	failed = failed ? failed : use_rules(&out);
	netlink_watch_stop(&watch);
	loop_done(&l);
	buf_done(&out);
	return failed;
}

TEST(the_kernel_takes_links_and_rules)
{
	pid_t pid = fork();
	int status;

	CHECK(pid >= 0);
	if (pid == 0) {
		if (unshare(CLONE_NEWNET) < 0)
			_exit(0);
		_exit(use_kernel());
	}
	CHECK_INT(waitpid(pid, &status, 0), pid);
	CHECK_INT(status, 0);
}
