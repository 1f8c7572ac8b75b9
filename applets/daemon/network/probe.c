/* Implements probe.h. Sends the ARP request that hosts send before they use an address (RFC
 * 5227): it has no sender address, so it changes no ARP table, and the answer goes to our MAC
 * address. An invitation is such an answer without any address. */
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
#include "applets/lib/io/netlink.h"

enum { ARP_OPERATION = 6, ARP_TARGET = 24 };	/* offsets in struct ether_arp */

static void report_silent(struct probe *p)
{
	struct buf silent;

	buf_init(&silent, PROBE_PEERS_MAX * ETH_ALEN);
	for (uint32_t i = 0; i < p->count; i++) {
		if (p->peers[i].pace.silent_ms)
			buf_add(&silent, p->peers[i].peer.name, ETH_ALEN);
	}
	p->call(p->context, buf_slice(&silent));
	buf_done(&silent);
}

static void send_probe_arp(const struct probe *p, const struct probe_peer *peer, uint16_t operation)
{
	struct sockaddr_ll to = {
		.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP),
		.sll_ifindex = peer->link, .sll_halen = ETH_ALEN,
	};
	struct ether_arp question = {
		.ea_hdr = { htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(operation) },
	};
	uint32_t address = htonl(peer->address);

	memcpy(to.sll_addr, peer->mac, ETH_ALEN);
	memcpy(question.arp_sha, peer->own_mac, ETH_ALEN);
	memcpy(question.arp_tpa, &address, sizeof(address));
	(void)sendto(p->watch.fd, &question, sizeof(question), MSG_DONTWAIT,
		     (const struct sockaddr *)&to, sizeof(to));	/* a lost one is repeated */
}

void probe_invite(const struct probe *p, int link, struct mac gateway)
{
	struct probe_peer peer = { .link = link };

	memcpy(peer.mac, gateway.bytes, ETH_ALEN);
	if (p->watch.events)
		send_probe_arp(p, &peer, ARPOP_REPLY);
}

/* If the kernel cannot tell, the path counts as used. */
static bool is_path_used(struct probe *p, struct ip path)
{
	struct buf question;
	int err;

	if (p->plane->accepted_tables <= (int)ip_family(path))
		return p->plane->accepted_tables > 0;	/* without rules, lb chooses the tasks */
	buf_init(&question, 256);
	data_plane_ask_used(path, &question);
	err = netlink_send_kept(&p->rules_fd, NETLINK_RULES, buf_slice(&question), NULL);
	buf_done(&question);
	return err != ERR_NOT_FOUND;
}

static void on_probe_time(struct loop_timer *t)
{
	struct probe *p = t->context;
	struct pace_tick tick = { .now_ms = loop_now_ms(p->loop), .last_ms = p->tick_ms,
				  .has_news = p->plane->changes != p->changes };
	int changed = p->peers_changed;

	p->peers_changed = 0;
	for (uint32_t i = 0; i < p->count; i++) {
		struct probe_state *s = &p->peers[i];
		const uint64_t silent_ms = s->pace.silent_ms;

		tick.is_used = is_path_used(p, s->peer.path);
		tick.is_doubted = s->is_new || p->plane->rules_change > p->changes;
		s->is_new = false;
		if (pace_asks(&s->pace, &s->peer, tick))
			send_probe_arp(p, &s->peer, ARPOP_REQUEST);
		changed |= s->pace.silent_ms != silent_ms;
	}
	p->tick_ms = tick.now_ms;
	p->changes = p->plane->changes;
	if (p->count)
		loop_timer_set(p->loop, t, tick.now_ms + PACE_TICK_MS);
	if (changed)
		report_silent(p);
}

static void on_probe_answer(struct loop_watch *w, uint32_t events)
{
	struct probe *p = w->context;
	struct ether_arp answer;
	struct sockaddr_ll from;
	socklen_t size = sizeof(from);
	int changed = 0;

	(void)events;
	while (recvfrom(w->fd, &answer, sizeof(answer), MSG_DONTWAIT, (struct sockaddr *)&from,
			&size) == (ssize_t)sizeof(answer)) {
		p->is_invited |= memcmp(answer.arp_sha, (char[ETH_ALEN]){ 0 }, ETH_ALEN) == 0;
		for (uint32_t i = 0; i < p->count; i++) {
			struct probe_state *s = &p->peers[i];

			/* A node may have one MAC address on both paths. */
			if (s->peer.link != from.sll_ifindex ||
			    memcmp(s->peer.mac, answer.arp_sha, ETH_ALEN) != 0)
				continue;
			changed |= s->pace.silent_ms != 0;
			s->pace = (struct peer_pace){ 0 };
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

int probe_listen(struct probe *p, struct loop *l, struct errmsg *msg)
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
	*s = (struct probe_state){ .peer = *peer, .is_new = true };
	for (uint32_t i = 0; i < p->count; i++) {
		if (memcmp(p->peers[i].peer.name, peer->name, ETH_ALEN) != 0)
			continue;
		s->pace = p->peers[i].pace;
		s->is_new = p->peers[i].is_new;
	}
}

int probe_set(struct probe *p, struct loop *l, const struct probe_peer *peers, uint32_t count,
	      struct errmsg *msg)
{
	struct probe_state *states;
	int err = probe_listen(p, l, msg);

	if (err < 0)
		return err;
	count = count < PROBE_PEERS_MAX ? count : PROBE_PEERS_MAX;
	states = mem_new(count * sizeof(*states));
	for (uint32_t i = 0; i < count; i++)
		begin_peer(p, &states[i], &peers[i]);
	mem_free(p->peers);
	p->peers = states;
	p->count = count;
	p->peers_changed = 1;	/* also without peers: the last one may have been silent */
	if (!p->timer.place)
		loop_timer_set(l, &p->timer, loop_now_ms(l));
	return 0;
}

void probe_stop(struct probe *p)
{
	if (!p->loop)
		return;
	loop_timer_clear(p->loop, &p->timer);
	if (p->watch.events)
		loop_close(p->loop, &p->watch);
	if (p->rules_fd > 0)
		close(p->rules_fd);
	p->rules_fd = 0;
	mem_free(p->peers);
	p->peers = NULL;
	p->count = 0;
}
