/* Implements name_try.h. The question is for the name "invalid", which dns never forwards. The
 * answer goes on to the task's from_port, where its kernel refuses it. */
#include "applets/daemon/network/name_try.h"
#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/ip.h>
#include <net/ethernet.h>
#include <netinet/udp.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/daemon/host/check.h"

enum {
	AT_IP = ETH_HLEN,
	AT_UDP = AT_IP + sizeof(struct iphdr),
	AT_QUESTION = AT_UDP + sizeof(struct udphdr),
	QUESTION_FRAME_BYTES = AT_QUESTION + sizeof(CHECK_QUESTION) - 1,
};

/* RFC 1071. */
static uint16_t sum_ip_header(const uint8_t *header)
{
	uint32_t sum = 0;

	for (size_t i = 0; i < sizeof(struct iphdr); i += 2)
		sum += (uint32_t)header[i] << 8 | header[i + 1];
	sum = (sum & UINT16_MAX) + (sum >> 16);
	return htons((uint16_t)~(sum + (sum >> 16)));
}

static void build_question_frame(const struct round_try *t, uint8_t *frame)
{
	struct ether_header ethernet = { .ether_type = htons(ETH_P_IP) };
	struct iphdr ip = { .version = IPVERSION,
			    .ihl = sizeof(ip) / 4,
			    .tot_len = htons(QUESTION_FRAME_BYTES - AT_IP),
			    .ttl = IPDEFTTL,
			    .protocol = IPPROTO_UDP,
			    .saddr = htonl(t->from),
			    .daddr = htonl(ip_v4(t->address)) };
	const struct udphdr udp = { .source = htons(t->from_port),
				    .dest = htons(t->port),
				    .len = htons(QUESTION_FRAME_BYTES - AT_UDP) };

	memcpy(ethernet.ether_dhost, t->to_mac.bytes, ETH_ALEN);
	memcpy(ethernet.ether_shost, t->from_mac.bytes, ETH_ALEN);
	memcpy(frame, &ethernet, ETH_HLEN);
	memcpy(frame + AT_IP, &ip, sizeof(ip));
	ip.check = sum_ip_header(frame + AT_IP);
	memcpy(frame + AT_IP, &ip, sizeof(ip));
	memcpy(frame + AT_UDP, &udp, sizeof(udp));
	memcpy(frame + AT_QUESTION, CHECK_QUESTION, sizeof(CHECK_QUESTION) - 1);
}

/* Lets pass only what comes from that node's port 53 to the asking port. */
static int filter_name_answers(int fd, const struct round_try *t)
{
	const uint8_t *mac = t->to_mac.bytes;
	uint32_t mac_end =
		(uint32_t)mac[2] << 24 | (uint32_t)mac[3] << 16 | (uint32_t)mac[4] << 8 | mac[5];
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, AT_UDP),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)t->port << 16 | t->from_port, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, ETH_ALEN + 2),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, mac_end, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog program = { sizeof(code) / sizeof(code[0]), code };

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

int name_try_send(const struct round_try *t)
{
	/* The bridge takes the device's frames before sockets of a single protocol see them. */
	const struct sockaddr_ll device = { .sll_family = AF_PACKET,
					    .sll_protocol = htons(ETH_P_ALL),
					    .sll_ifindex = t->link };
	int fd = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	uint8_t frame[QUESTION_FRAME_BYTES] = { 0 };

	if (fd < 0)
		return -1;
	build_question_frame(t, frame);
	if (filter_name_answers(fd, t) == 0 &&
	    bind(fd, (const struct sockaddr *)&device, sizeof(device)) == 0 &&
	    send(fd, frame, sizeof(frame), 0) == (ssize_t)sizeof(frame))
		return fd;
	close(fd);
	return -1;
}

static int close_spent_socket(void *context)
{
	return close(((struct name_sockets *)context)->closing);
}

static void close_next_socket(void *context, int error)
{
	struct name_sockets *s = context;

	(void)error;
	while (s->spent_count && !s->closer.busy) {
		s->closing = s->spent[--s->spent_count];
		if (background_begin(&s->closer) < 0)
			close(s->closing);
	}
}

void name_try_close(struct name_sockets *s, struct loop *l, int fd)
{
	if (!s->has_closer)
		background_init(&s->closer, l, close_spent_socket, close_next_socket, s);
	s->has_closer = true;
	if (s->spent_count == ROUND_TRIES_MAX)
		close(fd);
	else
		s->spent[s->spent_count++] = fd;
	close_next_socket(s, 0);
}

void name_try_done(struct name_sockets *s)
{
	if (s->has_closer)
		background_end(&s->closer);
	while (s->spent_count)
		close(s->spent[--s->spent_count]);
	s->has_closer = false;
}
