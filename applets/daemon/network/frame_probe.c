/* Implements frame_probe.h. The DNS probe asks for the name "invalid", which swarmbox's dns never
 * forwards. The answer also reaches the imitated task at from_port, where the kernel refuses it. */
#include "applets/daemon/network/frame_probe.h"
#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/ip.h>
#include <net/ethernet.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <netpacket/packet.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/daemon/host/check.h"
#include "io/sock.h"

enum {
	AT_IP = ETH_HLEN,
	AT_ADDRESSES = AT_IP + offsetof(struct iphdr, saddr),
	AT_PORTS = AT_IP + sizeof(struct iphdr),
	AT_QUESTION = AT_PORTS + sizeof(struct udphdr),
	QUESTION_FRAME_BYTES = AT_QUESTION + sizeof(CHECK_QUESTION) - 1,
	SYN_FRAME_BYTES = AT_PORTS + sizeof(struct tcphdr),
	/* the filter reports what it saw by cutting the frame to this length or the next */
	SEEN_ANSWER = 1,
	SEEN_FRAME = 2,
};

/* Returns the Internet checksum (RFC 1071). `sum` is the sum of any further words to include. */
static uint16_t sum_header_words(const uint8_t *header, size_t size, uint32_t sum)
{
	for (size_t i = 0; i < size; i += 2)
		sum += (uint32_t)header[i] << 8 | header[i + 1];
	sum = (sum & UINT16_MAX) + (sum >> 16);
	return htons((uint16_t)~(sum + (sum >> 16)));
}

/* Returns the frame's size. */
static size_t build_probe_frame(const struct connectivity_probe *probe,
				uint8_t frame[QUESTION_FRAME_BYTES])
{
	const size_t size = probe->kind == PROBE_SYN ? SYN_FRAME_BYTES : QUESTION_FRAME_BYTES;
	struct ether_header ethernet = { .ether_type = htons(ETH_P_IP) };
	struct iphdr ip = { .version = IPVERSION,
			    .ihl = sizeof(ip) / 4,
			    .tot_len = htons((uint16_t)(size - AT_IP)),
			    .ttl = IPDEFTTL,
			    .protocol = probe->kind == PROBE_SYN ? IPPROTO_TCP : IPPROTO_UDP,
			    .saddr = htonl(probe->from),
			    .daddr = htonl(ip_v4(probe->address)) };
	const struct udphdr udp = { .source = htons(probe->from_port),
				    .dest = htons(probe->port),
				    .len = htons(QUESTION_FRAME_BYTES - AT_PORTS) };
	struct tcphdr tcp = { .source = udp.source,
			      .dest = udp.dest,
			      .seq = udp.source,
			      .doff = sizeof(tcp) / 4,
			      .syn = 1,
			      .window = UINT16_MAX };

	memcpy(ethernet.ether_dhost, probe->to_mac.bytes, ETH_ALEN);
	memcpy(ethernet.ether_shost, probe->from_mac.bytes, ETH_ALEN);
	memcpy(frame, &ethernet, ETH_HLEN);
	memcpy(frame + AT_IP, &ip, sizeof(ip));
	ip.check = sum_header_words(frame + AT_IP, sizeof(ip), 0);
	memcpy(frame + AT_IP, &ip, sizeof(ip));
	if (probe->kind == PROBE_SYN) {
		memcpy(frame + AT_PORTS, &tcp, sizeof(tcp));
		tcp.check = sum_header_words(frame + AT_ADDRESSES, size - AT_ADDRESSES,
					     IPPROTO_TCP + sizeof(tcp));
		memcpy(frame + AT_PORTS, &tcp, sizeof(tcp));
	} else {
		memcpy(frame + AT_PORTS, &udp, sizeof(udp));
		memcpy(frame + AT_QUESTION, CHECK_QUESTION, sizeof(CHECK_QUESTION) - 1);
	}
	return size;
}

/* Attaches a filter that accepts only the probe's frame and its answer. The answer to a SYN must be
 * addressed to the task, and a DNS answer must come from the probed node. */
static int filter_probe_frames(int fd, const struct connectivity_probe *probe)
{
	const uint8_t *mac = probe->to_mac.bytes;
	uint32_t mac_end =
		(uint32_t)mac[2] << 24 | (uint32_t)mac[3] << 16 | (uint32_t)mac[4] << 8 | mac[5];
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, AT_PORTS),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)probe->from_port << 16 | probe->port,
			 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SEEN_FRAME),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)probe->port << 16 | probe->from_port,
			 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
			 probe->kind == PROBE_SYN ? AT_ADDRESSES + 4 : ETH_ALEN + 2),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K,
			 probe->kind == PROBE_SYN ? probe->from : mac_end, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SEEN_ANSWER),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog program = { sizeof(code) / sizeof(code[0]), code };

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

/* Injects the frame through this node's own VXLAN device (RFC 7348). Without the right to enter a
 * container, that device is the only way into a bridge. */
static bool send_to_own_vxlan(const struct connectivity_probe *probe, const uint8_t *frame,
			      size_t size)
{
	const union sock_address from = sock_address_of(ip_of_v4(INADDR_LOOPBACK), OWN_VXLAN_PORT);
	const union sock_address to = sock_address_of(ip_of_v4(INADDR_LOOPBACK), probe->vxlan_port);
	const uint32_t header[] = { htonl(0x08000000), htonl(probe->vxlan_id << 8) };
	uint8_t packet[sizeof(header) + QUESTION_FRAME_BYTES];
	const int fd = sock_open(IP_V4, SOCK_DGRAM);
	bool is_sent;

	if (fd < 0)
		return false;
	memcpy(packet, header, sizeof(header));
	memcpy(packet + sizeof(header), frame, size);
	is_sent = bind(fd, &from.any, sock_address_size(&from)) == 0 &&
		  sendto(fd, packet, sizeof(header) + size, 0, &to.any, sock_address_size(&to)) > 0;
	close(fd);
	return is_sent;
}

int frame_probe_send(const struct connectivity_probe *probe)
{
	/* Listen for all protocols, because a bridge takes a device's frames before sockets of a
	 * single protocol see them. For a probe within this node, listen on all interfaces, because
	 * the answer may pass only the task's interface. */
	const struct sockaddr_ll device = { .sll_family = AF_PACKET,
					    .sll_protocol = htons(ETH_P_ALL),
					    .sll_ifindex = probe->vxlan_id ? 0 : probe->link };
	int fd = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	uint8_t frame[QUESTION_FRAME_BYTES] = { 0 };
	const size_t size = build_probe_frame(probe, frame);

	if (fd < 0)
		return -1;
	if (filter_probe_frames(fd, probe) == 0 &&
	    bind(fd, (const struct sockaddr *)&device, sizeof(device)) == 0 &&
	    (probe->vxlan_id ? send_to_own_vxlan(probe, frame, size) :
			       send(fd, frame, size, 0) > 0))
		return fd;
	close(fd);
	return -1;
}

enum probe_outcome frame_probe_read(int fd)
{
	char seen[SEEN_FRAME];
	const ssize_t n = recv(fd, seen, sizeof(seen), 0);

	if (n < 0)
		return PROBE_SKIPPED; /* the device is gone */
	return n == SEEN_ANSWER ? PROBE_ACCEPTED : PROBE_UNANSWERED;
}

static int close_spent_socket(void *context)
{
	return close(((struct frame_sockets *)context)->closing);
}

static void close_next_socket(void *context, int error)
{
	struct frame_sockets *s = context;

	(void)error;
	while (s->spent_count && !s->closer.busy) {
		s->closing = s->spent[--s->spent_count];
		if (background_begin(&s->closer) < 0)
			close(s->closing);
	}
}

void frame_probe_close(struct frame_sockets *s, struct loop *l, int fd)
{
	if (!s->has_closer)
		background_init(&s->closer, l, close_spent_socket, close_next_socket, s);
	s->has_closer = true;
	if (s->spent_count == ROUND_PROBES_MAX)
		close(fd);
	else
		s->spent[s->spent_count++] = fd;
	close_next_socket(s, 0);
}

void frame_probe_done(struct frame_sockets *s)
{
	if (s->has_closer)
		background_end(&s->closer);
	while (s->spent_count)
		close(s->spent[--s->spent_count]);
	s->has_closer = false;
}
