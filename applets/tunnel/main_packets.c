/* Implements main_packets.h. The headers of the C library may be older than the offloads. */
#include "applets/tunnel/main_packets.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "io/file.h"
#include "io/sock.h"

enum {
	SOCKET_BUFFER = 4 << 20, /* datagrams that wait while the process does not run */
	OPTION_UDP_SEGMENT = 103,
	OPTION_UDP_GRO = 104,
	TUN_SPLITS_UDP = TUN_F_CSUM | 0x20 | 0x40, /* TUN_F_USO4, TUN_F_USO6 */
	TUN_GIVES_TCP = TUN_F_CSUM | TUN_F_TSO4 | 0x80 | 0x100, /* TUN_F_UDP_TUNNEL_GSO, _CSUM */
};

union segment_control {
	struct cmsghdr header;
	char bytes[CMSG_SPACE(sizeof(int))];
};

/* ---- to other nodes ---- */

/* Sends a batch's datagrams one by one. The kernel refuses a whole batch if its datagrams need
 * fragmenting, or if the interface cannot compute checksums. */
static void send_run_singly(const struct packets *p, struct packets_run *run)
{
	struct mmsghdr messages[OFFLOAD_SEGMENTS_MAX];
	struct iovec parts[OFFLOAD_SEGMENTS_MAX];
	unsigned count = 0;

	memset(messages, 0, sizeof(messages));
	for (size_t at = 0; at < run->bytes.iov_len; at += run->segment_bytes, count++) {
		size_t rest = run->bytes.iov_len - at;

		parts[count].iov_base = (char *)run->bytes.iov_base + at;
		parts[count].iov_len = rest < run->segment_bytes ? rest : run->segment_bytes;
		messages[count].msg_hdr.msg_name = &run->to;
		messages[count].msg_hdr.msg_namelen = sock_address_size(&run->to);
		messages[count].msg_hdr.msg_iov = &parts[count];
		messages[count].msg_hdr.msg_iovlen = 1;
	}
	sock_send_batch(p->wires[p->family].fd, messages, count);
}

static void describe_run(struct packets_run *run, struct msghdr *m, union segment_control *control)
{
	m->msg_name = &run->to;
	m->msg_namelen = sock_address_size(&run->to);
	m->msg_iov = &run->bytes;
	m->msg_iovlen = 1;
	if (run->bytes.iov_len == run->segment_bytes)
		return;
	memset(control, 0, sizeof(*control));
	control->header.cmsg_len = CMSG_LEN(sizeof(run->segment_bytes));
	control->header.cmsg_level = IPPROTO_UDP;
	control->header.cmsg_type = OPTION_UDP_SEGMENT;
	memcpy(CMSG_DATA(&control->header), &run->segment_bytes, sizeof(run->segment_bytes));
	m->msg_control = control;
	m->msg_controllen = CMSG_SPACE(sizeof(run->segment_bytes));
}

static void send_runs(struct packets *p)
{
	union segment_control controls[PACKETS_RUNS];
	struct mmsghdr messages[PACKETS_RUNS];

	memset(messages, 0, p->run_count * sizeof(*messages));
	for (unsigned i = 0; i < p->run_count; i++)
		describe_run(&p->runs[i], &messages[i].msg_hdr, &controls[i]);
	sock_send_batch(p->wires[p->family].fd, messages, p->run_count);
	for (unsigned i = 0; i < p->run_count; i++) {
		if (!messages[i].msg_len && messages[i].msg_hdr.msg_control)
			send_run_singly(p, &p->runs[i]);
	}
	p->run_count = 0;
	p->out_bytes = 0;
}

static bool continues_run(const struct packets_run *run, const union sock_address *to, size_t n)
{
	size_t bytes = run->bytes.iov_len;

	return memcmp(&run->to, to, sock_address_size(to)) == 0 && n <= run->segment_bytes &&
	       bytes % run->segment_bytes == 0 &&
	       bytes / run->segment_bytes < OFFLOAD_SEGMENTS_MAX && bytes + n <= PACKETS_RUN_BYTES;
}

static void queue_datagram(void *context, struct tunnel_endpoint to, const void *datagram, size_t n)
{
	const union sock_address address = sock_address_of(to.address, to.port);
	const enum ip_family family = ip_family(to.address);
	struct packets *p = context;

	if (family == IP_V6 && !p->is_ipv6_bound)
		return;
	if (family != p->family)
		send_runs(p);
	p->family = family;
	if (!p->has_gso || !p->run_count ||
	    !continues_run(&p->runs[p->run_count - 1], &address, n)) {
		if (p->run_count == PACKETS_RUNS ||
		    p->out_bytes + PACKETS_RUN_BYTES > sizeof(p->out))
			send_runs(p);
		p->runs[p->run_count++] =
			(struct packets_run){ address, { p->out + p->out_bytes, 0 }, (uint16_t)n };
	}
	memcpy(p->out + p->out_bytes, datagram, n);
	p->out_bytes += n;
	p->runs[p->run_count - 1].bytes.iov_len += n;
}

static void transmit_segment(void *context, struct slice packet)
{
	struct packets *p = context;

	tunnel_transmit(p->tunnel, packet, loop_now_ms(p->loop));
}

static void on_device(struct loop_watch *w, uint32_t events)
{
	struct packets *p = w->context;
	const struct offload_sink sink = { transmit_segment, p };
	size_t bytes = 0;

	(void)events;
	for (int i = 0; i < PACKETS_READS && bytes < PACKETS_OUT_BYTES; i++) {
		ssize_t n = read(w->fd, p->in[0], sizeof(p->in[0]));

		if (n < 0 && errno == EBADFD) /* device gone: the next process creates it */
			loop_stop(p->loop);
		if (n <= 0)
			break;
		bytes += (size_t)n;
		(void)offload_split(p->in[0], (size_t)n, &sink); /* an invalid frame is dropped */
	}
}

/* ---- from other nodes ---- */

static void write_tun_frame(void *context, struct slice frame)
{
	struct packets *p = context;
	const int is_joined_tcp = offload_is_joined_tcp(frame);

	/* A full queue drops the frame. TCP repeats the segments that a kernel has refused. */
	if (write(p->device.fd, frame.data, frame.len) < 0 && errno == EINVAL && is_joined_tcp)
		p->join.may_join_tcp = 0;
}

static void join_packet(void *context, const void *packet, size_t n)
{
	offload_join_add(&((struct packets *)context)->join, packet, n);
}

static void receive_run(struct packets *p, const struct mmsghdr *m)
{
	const union sock_address *from = m->msg_hdr.msg_name;
	const struct tunnel_endpoint sender = { sock_address_ip(&from->any),
						sock_address_port(from) };
	struct slice rest = { m->msg_hdr.msg_iov->iov_base, m->msg_len };
	struct cmsghdr *control = CMSG_FIRSTHDR(&m->msg_hdr);
	int segment_bytes = 0;

	if (control && control->cmsg_level == IPPROTO_UDP && control->cmsg_type == OPTION_UDP_GRO)
		memcpy(&segment_bytes, CMSG_DATA(control), sizeof(segment_bytes));
	while (rest.len) {
		size_t n = rest.len;

		if (segment_bytes > 0 && (size_t)segment_bytes < n)
			n = (size_t)segment_bytes;
		tunnel_receive(p->tunnel, sender, (struct slice){ rest.data, n },
			       loop_now_ms(p->loop));
		rest = (struct slice){ rest.data + n, rest.len - n };
	}
}

static void on_wire(struct loop_watch *w, uint32_t events)
{
	struct packets *p = w->context;
	union segment_control controls[PACKETS_RECEIVES];
	struct mmsghdr messages[PACKETS_RECEIVES];
	union sock_address from[PACKETS_RECEIVES];
	struct iovec parts[PACKETS_RECEIVES];
	int n;

	(void)events;
	memset(messages, 0, sizeof(messages));
	for (int i = 0; i < PACKETS_RECEIVES; i++) {
		struct msghdr *m = &messages[i].msg_hdr;

		parts[i] = (struct iovec){ p->in[i], sizeof(p->in[i]) };
		m->msg_name = &from[i];
		m->msg_namelen = sizeof(from[i]);
		m->msg_iov = &parts[i];
		m->msg_iovlen = 1;
		m->msg_control = &controls[i];
		m->msg_controllen = sizeof(controls[i]);
	}
	n = recvmmsg(w->fd, messages, PACKETS_RECEIVES, MSG_DONTWAIT, NULL);
	for (int i = 0; i < n; i++)
		receive_run(p, &messages[i]);
}

void packets_flush(struct packets *p)
{
	offload_join_flush(&p->join);
	send_runs(p);
}

/* ---- opening ---- */

/* Turns on the TUN device's offloads that the kernel supports; it refuses those that it does not
 * know. The first ioctl only tests for support. */
static void choose_offloads(struct packets *p, int fd)
{
	p->join.may_join = ioctl(fd, TUNSETOFFLOAD, (unsigned long)TUN_SPLITS_UDP) == 0;
	p->join.may_join_tcp = ioctl(fd, TUNSETOFFLOAD, (unsigned long)TUN_GIVES_TCP) == 0;
	if (!p->join.may_join_tcp)
		(void)ioctl(fd, TUNSETOFFLOAD, 0UL);
}

/* Returns the descriptor of a new TUN device, or an error with msg. */
static int open_tun(struct packets *p, struct errmsg *msg)
{
	struct ifreq request = { .ifr_name = TUNNEL_INTERFACE,
				 .ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR };
	int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
	int header_bytes = OFFLOAD_HEADER, err;

	if (fd < 0)
		return errmsg_set(msg, errno == ENODEV ? ERR_NOT_FOUND : file_code(errno),
				  "/dev/net/tun: %s", strerror(errno));
	if (ioctl(fd, TUNSETIFF, &request) == 0 && ioctl(fd, TUNSETVNETHDRSZ, &header_bytes) == 0) {
		choose_offloads(p, fd);
		return fd;
	}
	err = errmsg_set(msg, errno == EPERM ? ERR_DENIED : ERR_IO,
			 "cannot create the interface %s: %s", TUNNEL_INTERFACE, strerror(errno));
	close(fd);
	return err;
}

/* Sets the UDP socket's options. Failures are ignored, because the socket works without them.
 * Returns fd, which may be the error of opening the socket. */
static int tune_wire(struct packets *p, int fd)
{
	int size = SOCKET_BUFFER, fragment = IP_PMTUDISC_DONT, yes = 1, none = 0;

	if (fd < 0)
		return fd;
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size));
	/* Networks with a small MTU get fragments instead of nothing; IPv6 does that anyway. */
	(void)setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &fragment, sizeof(fragment));
	(void)setsockopt(fd, IPPROTO_UDP, OPTION_UDP_GRO, &yes, sizeof(yes));
	p->has_gso = setsockopt(fd, IPPROTO_UDP, OPTION_UDP_SEGMENT, &none, sizeof(none)) == 0;
	return fd;
}

static int open_wire(struct packets *p, struct errmsg *msg)
{
	int fd = tune_wire(p, sock_bind_udp(IP_ANY_V4, TUNNEL_PORT, msg));

	return fd < 0 ? errmsg_prefix(msg, fd, "UDP port %d", TUNNEL_PORT) : fd;
}

int packets_bind_ipv6(struct packets *p, struct errmsg *msg)
{
	const union sock_address at = sock_address_of(IP_ANY_V6, TUNNEL_PORT);

	if (!p->wires[IP_V6].events)
		return errmsg_set(msg, ERR_IO, "the kernel lacks IPv6");
	if (!p->is_ipv6_bound && bind(p->wires[IP_V6].fd, &at.any, sock_address_size(&at)) < 0)
		return errmsg_set(msg, ERR_IO, "%s", strerror(errno));
	p->is_ipv6_bound = 1;
	return 0;
}

/* Adds fd to the event loop. If fd is negative, it is the error of opening it, and is returned. */
static int watch_packets(struct packets *p, struct loop_watch *w, int fd, struct errmsg *msg)
{
	if (fd < 0)
		return fd;
	if (loop_watch(p->loop, w, fd, EPOLLIN) == 0)
		return 0;
	close(fd);
	return errmsg_set(msg, ERR_IO, "cannot watch its socket and its interface");
}

static void avoid_faulty_offloads(struct packets *p)
{
	struct utsname kernel = { .release = "" };

	(void)uname(&kernel); /* an unknown kernel counts as an old one */
	if (offload_loses_joined(kernel.release))
		p->join.may_join = 0;
	if (offload_damages_runs(kernel.release))
		p->has_gso = 0;
}

int packets_open(struct packets *p, struct loop *loop, struct tunnel *t, struct errmsg *msg)
{
	int err;

	p->loop = loop;
	p->tunnel = t;
	p->join.sink = (struct offload_sink){ write_tun_frame, p };
	p->wires[IP_V4] = p->wires[IP_V6] = (struct loop_watch){ .call = on_wire, .context = p };
	p->device = (struct loop_watch){ .call = on_device, .context = p };
	t->send = queue_datagram;
	t->deliver = join_packet;
	t->context = p;
	/* Open the IPv6 socket now, because its buffer sizes need a capability that the process
	 * later drops. It uses no port until it is bound. */
	(void)watch_packets(p, &p->wires[IP_V6], tune_wire(p, sock_open(IP_V6, SOCK_DGRAM)), NULL);
	err = watch_packets(p, &p->wires[IP_V4], open_wire(p, msg), msg);
	if (err == 0)
		err = watch_packets(p, &p->device, open_tun(p, msg), msg);
	if (err < 0)
		packets_close(p);
	else
		avoid_faulty_offloads(p);
	return err;
}

void packets_close(struct packets *p)
{
	if (p->device.events)
		loop_close(p->loop, &p->device);
	for (int family = 0; family < IP_FAMILIES; family++) {
		if (p->wires[family].events)
			loop_close(p->loop, &p->wires[family]);
	}
	p->is_ipv6_bound = 0;
}
