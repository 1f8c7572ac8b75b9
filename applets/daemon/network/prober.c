/* Implements prober.h. TCP probes turn quick acknowledgements off, so the kernel delays the last
 * packet of the handshake. The probe's reset then arrives first, and the task's program sees no
 * connection. */
#include "applets/daemon/network/prober.h"
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/sock.h"

enum { UDP_HEADERS = 20 + 8, DATAGRAM_MAX = 9000 };

struct open_probe {
	struct loop_watch watch;
	struct prober *all;
	struct connectivity_probe *probe;
};

static void close_open_probe(struct open_probe *o)
{
	int fd = o->watch.fd;

	if (o->probe->kind < PROBE_NAME) {
		loop_close(o->all->loop, &o->watch);
		return;
	}
	loop_unwatch(o->all->loop, &o->watch);
	frame_probe_close(&o->all->names, o->all->loop, fd);
}

static bool has_icmp_error(int fd)
{
	char byte;

	return recv(fd, &byte, 1, MSG_ERRQUEUE | MSG_DONTWAIT) >= 0;
}

static void on_probe_answered(struct loop_watch *w, uint32_t events)
{
	struct open_probe *o = w->context;
	socklen_t size = sizeof(int);
	int error = 0;

	(void)events;
	/* this cannot fail, because w->fd is a socket */
	(void)getsockopt(w->fd, SOL_SOCKET, SO_ERROR, &error, &size);
	if (!error)
		o->probe->outcome = PROBE_ACCEPTED;
	else if (error == ECONNRESET ||
		 (error == ECONNREFUSED &&
		  (o->probe->kind != PROBE_CONNECT || !has_icmp_error(w->fd))))
		o->probe->outcome = PROBE_REFUSED;
	else
		o->probe->outcome = PROBE_REJECTED;
	close_open_probe(o);
}

/* Sets the options that let a TCP probe reset its connection before the handshake is complete. If
 * that fails, the probe still works, but a task may notice it. */
static void keep_handshake_open(int fd)
{
	const struct linger reset = { 1, 0 };
	const int off = 0, on = 1;

	(void)setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof(off));
	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
	(void)setsockopt(fd, IPPROTO_IP, IP_RECVERR, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_RECVERR, &on, sizeof(on));
}

static bool send_probe_datagram(int fd, enum probe_kind kind)
{
	static const char zeros[DATAGRAM_MAX];
	socklen_t size = sizeof(int);
	int mtu = 0;

	if (kind == PROBE_FULL && getsockopt(fd, IPPROTO_IP, IP_MTU, &mtu, &size) < 0)
		return false;
	mtu = mtu < DATAGRAM_MAX ? mtu : DATAGRAM_MAX;
	return send(fd, zeros, mtu > UDP_HEADERS ? (size_t)(mtu - UDP_HEADERS) : 1, 0) >= 0;
}

static void on_frame_seen(struct loop_watch *w, uint32_t events)
{
	struct open_probe *o = w->context;

	(void)events;
	o->probe->outcome = frame_probe_read(w->fd);
	if (o->probe->outcome != PROBE_UNANSWERED)
		close_open_probe(o);
}

/* Sends a frame probe. A probe of this node itself is skipped unless its frame is seen in the
 * network, because a firewall may close the VXLAN port, which a single node does not need. */
static enum probe_outcome begin_frame_probe(struct open_probe *o)
{
	int fd = frame_probe_send(o->probe);

	o->watch.call = on_frame_seen;
	if (fd >= 0 && loop_watch(o->all->loop, &o->watch, fd, EPOLLIN) == 0)
		return o->probe->vxlan_id ? PROBE_SKIPPED : PROBE_UNANSWERED;
	if (fd >= 0)
		close(fd);
	return PROBE_SKIPPED;
}

static enum probe_outcome begin_socket_probe(struct open_probe *o)
{
	const struct connectivity_probe *probe = o->probe;
	const union sock_address to = sock_address_of(probe->address, probe->port);
	bool is_stream = probe->kind == PROBE_CONNECT;
	int fd = sock_open(ip_family(probe->address), is_stream ? SOCK_STREAM : SOCK_DGRAM);
	enum probe_outcome outcome = PROBE_SKIPPED;

	if (fd < 0)
		return outcome;
	if (is_stream)
		keep_handshake_open(fd);
	if ((connect(fd, &to.any, sock_address_size(&to)) < 0 && errno != EINPROGRESS) ||
	    (!is_stream && !send_probe_datagram(fd, probe->kind)))
		outcome = errno == ECONNREFUSED ? PROBE_REFUSED : PROBE_REJECTED;
	else if (loop_watch(o->all->loop, &o->watch, fd, is_stream ? EPOLLOUT : EPOLLIN) == 0)
		return PROBE_UNANSWERED;
	close(fd);
	return outcome;
}

static void end_open_probes(struct prober *t)
{
	for (uint32_t i = 0; t->open && i < t->probes.probe_count; i++) {
		if (t->open[i].watch.events)
			close_open_probe(&t->open[i]);
	}
	mem_free(t->open);
	t->open = NULL;
}

void prober_next_round(struct prober *t, struct loop *l, const struct data_plane *d)
{
	struct connectivity_probes *probes = &t->probes;

	t->loop = l;
	end_open_probes(t);
	connectivity_probes_judge(probes);
	if (d->nodes.node_count > 1 && data_plane_is_needed(d))
		/* If this fails, the node only misses other nodes' PROBE_INVITE messages. */
		(void)probe_listen(t->probe, l, NULL);
	probes->pace.is_invited |= t->probe->is_invited;
	t->probe->is_invited = false;
	connectivity_probes_plan(probes, d);
	if (probes->probe_count)
		t->open = mem_new(probes->probe_count * sizeof(*t->open));
	for (uint32_t i = 0; i < probes->probe_count; i++) {
		struct open_probe *o = &t->open[i];

		*o = (struct open_probe){ { .call = on_probe_answered, .context = o },
					  t,
					  &probes->probes[i] };
		if (o->probe->kind == PROBE_INVITE)
			probe_invite(t->probe, o->probe->link, o->probe->to_mac);
		else if (o->probe->kind >= PROBE_NAME)
			o->probe->outcome = begin_frame_probe(o);
		else
			o->probe->outcome = begin_socket_probe(o);
	}
}

void prober_done(struct prober *t)
{
	end_open_probes(t);
	frame_probe_done(&t->names);
	connectivity_probes_done(&t->probes);
}
