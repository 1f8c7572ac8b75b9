/* Implements probe.h. Sends the ARP request that hosts send before they use an address (RFC
 * 5227): it has no sender address, so it changes no ARP table, and the answer goes to our MAC
 * address. */
#include "applets/daemon/network/probe.h"
#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/buf.h"
#include "base/err.h"
#include "base/mem.h"

enum { ARP_OPERATION = 6, ARP_TARGET = 24 };	/* offsets in struct ether_arp */

static void report_silent(struct probe *p)
{
	struct buf silent;

	buf_init(&silent, PROBE_PEERS_MAX * ETH_ALEN);
	for (uint32_t i = 0; i < p->count; i++) {
		if (p->peers[i].silent)
			buf_add(&silent, p->peers[i].peer.mac, ETH_ALEN);
	}
	p->call(p->context, buf_slice(&silent));
	buf_done(&silent);
}

static void ask_by_arp(const struct probe *p, const struct probe_peer *peer)
{
	struct sockaddr_ll to = {
		.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP),
		.sll_ifindex = peer->link, .sll_halen = ETH_ALEN,
	};
	struct ether_arp question = {
		.ea_hdr = { htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4,
			    htons(ARPOP_REQUEST) },
	};
	uint32_t address = htonl(peer->address);

	memcpy(to.sll_addr, peer->mac, ETH_ALEN);
	memcpy(question.arp_sha, peer->own_mac, ETH_ALEN);
	memcpy(question.arp_tpa, &address, sizeof(address));
	(void)sendto(p->watch.fd, &question, sizeof(question), MSG_DONTWAIT,
		     (const struct sockaddr *)&to, sizeof(to));	/* a lost one is repeated */
}

static void on_probe_time(struct loop_timer *t)
{
	struct probe *p = t->context;
	uint64_t now_ms = loop_now_ms(p->loop);
	/* This process was stopped for a while, so the answers were not missing. */
	int late = now_ms - p->asked_ms > 2 * PROBE_EVERY_MS;
	int changed = p->peers_changed;

	p->peers_changed = 0;
	for (uint32_t i = 0; i < p->count; i++) {
		struct probe_state *s = &p->peers[i];

		if (late && !s->silent)
			s->heard_ms = now_ms;
		if (!s->silent && now_ms - s->heard_ms > PROBE_SILENT_MS)
			s->silent = changed = 1;
		ask_by_arp(p, &s->peer);
	}
	p->asked_ms = now_ms;
	loop_timer_set(p->loop, t, now_ms + PROBE_EVERY_MS);
	if (changed)
		report_silent(p);
}

static void on_probe_answer(struct loop_watch *w, uint32_t events)
{
	struct probe *p = w->context;
	struct ether_arp answer;
	int changed = 0;

	(void)events;
	while (recv(w->fd, &answer, sizeof(answer), MSG_DONTWAIT) == (ssize_t)sizeof(answer)) {
		for (uint32_t i = 0; i < p->count; i++) {
			struct probe_state *s = &p->peers[i];

			if (memcmp(s->peer.mac, answer.arp_sha, ETH_ALEN) != 0)
				continue;
			s->heard_ms = loop_now_ms(p->loop);
			changed |= s->silent;
			s->silent = 0;
		}
	}
	if (changed)
		report_silent(p);
}

/* Lets only answers to our questions wake the process. */
static int open_probe_socket(struct errmsg *msg)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_H | BPF_ABS, ARP_OPERATION),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARPOP_REPLY, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, ARP_TARGET),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog program = { sizeof(code) / sizeof(code[0]), code };
	struct sockaddr_ll all = { .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP) };
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return errmsg_set(msg, ERR_IO, "a socket for ARP: %s", strerror(errno));
	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) == 0 &&
	    bind(fd, (const struct sockaddr *)&all, sizeof(all)) == 0)
		return fd;
	errmsg_set(msg, ERR_IO, "a socket for ARP: %s", strerror(errno));
	close(fd);
	return ERR_IO;
}

static int start_probe(struct probe *p, struct loop *l, struct errmsg *msg)
{
	int fd;

	p->loop = l;
	p->watch.call = on_probe_answer;
	p->watch.context = p;
	p->timer.call = on_probe_time;
	p->timer.context = p;
	if (p->watch.events)
		return 0;
	fd = open_probe_socket(msg);
	if (fd < 0)
		return fd;
	if (loop_watch(l, &p->watch, fd, EPOLLIN) == 0)
		return 0;
	close(fd);
	return errmsg_set(msg, ERR_IO, "a socket for ARP: it cannot be watched");
}

/* Keeps what is known of a peer that was asked before. */
static void begin_peer(const struct probe *p, struct probe_state *s, const struct probe_peer *peer)
{
	*s = (struct probe_state){ *peer, loop_now_ms(p->loop), 0 };
	for (uint32_t i = 0; i < p->count; i++) {
		if (memcmp(p->peers[i].peer.mac, peer->mac, ETH_ALEN) != 0)
			continue;
		s->heard_ms = p->peers[i].heard_ms;
		s->silent = p->peers[i].silent;
	}
}

int probe_set(struct probe *p, struct loop *l, const struct probe_peer *peers, uint32_t count,
	      struct errmsg *msg)
{
	struct probe_state *states;
	int err;

	if (count == 0) {
		probe_stop(p);
		return 0;
	}
	err = start_probe(p, l, msg);
	if (err < 0)
		return err;
	count = count < PROBE_PEERS_MAX ? count : PROBE_PEERS_MAX;
	states = mem_new(count * sizeof(*states));
	for (uint32_t i = 0; i < count; i++)
		begin_peer(p, &states[i], &peers[i]);
	mem_free(p->peers);
	p->peers = states;
	p->count = count;
	p->peers_changed = 1;
	if (!p->timer.place) {
		p->asked_ms = loop_now_ms(l);
		loop_timer_set(l, &p->timer, p->asked_ms);
	}
	return 0;
}

void probe_stop(struct probe *p)
{
	if (!p->loop)
		return;
	loop_timer_clear(p->loop, &p->timer);
	if (p->watch.events)
		loop_close(p->loop, &p->watch);
	mem_free(p->peers);
	p->peers = NULL;
	p->count = 0;
}
