/* Implements main_kernel.h. */
#include "applets/tunnel/main_kernel.h"
#include <net/if.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/tunnel/tunnel.h"
#include "base/mem.h"
#include "io/log.h"
#include "applets/lib/io/netlink.h"
#include "applets/lib/net/link.h"

enum { MESSAGES_MAX = 32 << 20 };	/* for NETMAP_NODES_MAX peers */

/* index: 0 if there is no such interface. */
static void remove_device(struct kernel_tunnel *k, int index)
{
	if (!index)
		return;
	link_remove(&k->messages, index);
	/* After a failure, creating the interface fails, too. */
	(void)netlink_send_buf(NETLINK_LINKS, &k->messages, NULL);
}

int kernel_tunnel_open(struct kernel_tunnel *k, struct errmsg *msg)
{
	struct netlink_message m;
	struct slice rest;
	struct buf answer;
	int err;

	buf_init(&k->messages, MESSAGES_MAX);
	buf_init(&answer, 64 * 1024);
	remove_device(k, (int)if_nametoindex(TUNNEL_INTERFACE));	/* of an earlier process */
	device_add(&k->messages, TUNNEL_INTERFACE, "wireguard");
	err = netlink_send_buf(NETLINK_LINKS, &k->messages, msg);	/* this loads the module */
	device_ask_type(&k->messages);
	if (err == 0)
		err = netlink_ask(NETLINK_TUNNELS, buf_slice(&k->messages), &answer, msg);
	buf_wipe(&k->messages);
	rest = buf_slice(&answer);
	while (err == 0 && netlink_next(&rest, &m))
		k->type = k->type ? k->type : device_read_type(&m);
	buf_done(&answer);
	k->index = (int)if_nametoindex(TUNNEL_INTERFACE);
	if (err == 0 && (!k->type || !k->index))
		err = errmsg_set(msg, ERR_UNSUPPORTED, "the kernel's WireGuard does not answer");
	return err;
}

void kernel_tunnel_peer(void *context, const struct device_peer *peer)
{
	struct kernel_tunnel *k = context;

	device_set_peer(&k->messages, k->type, k->index, peer);
}

void kernel_tunnel_apply(struct kernel_tunnel *k, const struct noise_identity *own)
{
	struct errmsg msg = { { 0 } };

	if (memcmp(&k->applied, &own->open, sizeof(k->applied)) != 0)
		device_set_key(&k->messages, k->type, k->index, own->secret.bytes);
	k->applied = own->open;
	if (k->messages.len && netlink_send_buf(NETLINK_TUNNELS, &k->messages, &msg) < 0)
		log_printf(LOG_ERROR, "tunnel: the kernel refused a setting: %s", msg.text);
}

/* The kernel writes each part of the answer when the previous part has been read. */
void kernel_tunnel_count(struct kernel_tunnel *k, struct tunnel *t)
{
	char answer[NETLINK_RECEIVE_MAX];
	struct device_traffic traffic;
	struct netlink_message m;
	struct buf request;
	int fd;

	buf_init(&request, 256);
	device_ask_traffic(&request, k->type, k->index);
	fd = netlink_request(NETLINK_TUNNELS, buf_slice(&request), NULL);
	buf_done(&request);
	if (fd < 0)
		return;
	for (;;) {
		ssize_t n = recv(fd, answer, sizeof(answer), MSG_DONTWAIT);
		struct slice rest = { answer, n > 0 ? (size_t)n : 0 };

		if (!rest.len)
			break;
		while (netlink_next(&rest, &m)) {
			struct slice peers = m.type == k->type ? device_read_peers(&m) : SLICE("");

			while (device_next_traffic(&peers, &traffic))
				tunnel_count(t, &traffic);
		}
		mem_wipe(answer, (size_t)n);
	}
	close(fd);
}

void kernel_tunnel_close(struct kernel_tunnel *k)
{
	if (k->type)
		remove_device(k, k->index);
	buf_wipe(&k->messages);
}
