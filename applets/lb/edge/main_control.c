/* The control socket: the next lb gets the listeners there, and `lb top` the counters. Any process
 * can use an abstract name, so both ends check the other's user. */
#include <poll.h>
#include <unistd.h>
#include "applets/lb/edge/main.h"
#include "io/sock.h"

enum { ANSWER_MS = 2000 };

pid_t lb_control_peer(int fd)
{
	struct ucred peer;
	socklen_t size = sizeof(peer);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
	       (peer.uid == 0 || peer.uid == geteuid()) ? peer.pid : -1;
}

/* Adds a listener, which may be NULL, and first sends the others if there is no room. */
static void pass_listener(int fd, const struct lb_listener *from, struct sock_descriptors *passed)
{
	if (!from)
		return;
	if (passed->count == SOCK_DESCRIPTORS_MAX) {
		sock_send_descriptors(fd, '+', passed);
		passed->count = 0;
	}
	passed->fds[passed->count++] = from->watch.fd;
}

/* The other lb binds the ports that it does not get. */
void lb_hand_over(struct lb_app *app, int fd)
{
	struct sock_descriptors passed = { .count = 0 };

	app->has_successor = 1;
	for (struct lb_port *p = NULL; (p = lb_next(&app->lb, p)) != NULL;) {
		pass_listener(fd, p->listener, &passed);
		pass_listener(fd, p->twin, &passed);
	}
	pass_listener(fd, app->control.listener, &passed);
	sock_send_descriptors(fd, '+', &passed);
}

/* Only zeros: the control socket. */
struct inherited_key {
	struct ip address;
	uint16_t port, is_udp;
};

static void keep_inherited(struct map *sockets, int fd)
{
	const union sock_address a = sock_own_end(fd);
	struct inherited_key key = { sock_address_ip(&a.any), sock_address_port(&a), 0 };
	socklen_t size = sizeof(int);
	int type = 0;

	(void)getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size);	/* it is a socket */
	key.is_udp = type == SOCK_DGRAM;
	map_set(sockets, (struct slice){ (const char *)&key, sizeof(key) }, (void *)(intptr_t)fd);
}

int lb_inherited(struct lb_app *app, struct lb_listen at)
{
	const struct inherited_key bytes = { at.address, at.port, at.kind == LB_UDP };
	const struct slice key = { (const char *)&bytes, sizeof(bytes) };

	return map_find(&app->inherited, key) ? (int)(intptr_t)map_remove(&app->inherited, key) :
						-1;
}

/* Appends all that the lb answers. sockets: gets its listeners; NULL: asks for its counters.
 * Returns its process id, or -1. */
static pid_t ask_running_lb(const char *name, struct map *sockets, struct buf *out)
{
	const char *request =
		sockets ? "GET /sockets HTTP/1.0\r\n\r\n" : "GET /stats HTTP/1.0\r\n\r\n";
	struct pollfd p = { .fd = sock_connect_unix(name, NULL), .events = POLLIN };
	pid_t pid = lb_control_peer(p.fd);
	ssize_t n;

	if (p.fd < 0)
		return -1;
	n = sockets && pid <= 0 ? -1 : send(p.fd, request, strlen(request), MSG_NOSIGNAL);
	while (n > 0 && !out->failed && poll(&p, 1, ANSWER_MS) == 1) {
		struct sock_descriptors passed = { .count = 0 };
		char bytes[4096];

		n = sock_receive_descriptors(p.fd, bytes, sizeof(bytes), sockets ? &passed : NULL);
		buf_add(out, bytes, n > 0 ? (size_t)n : 0);
		for (unsigned i = 0; i < passed.count; i++)
			keep_inherited(sockets, passed.fds[i]);
	}
	close(p.fd);
	return pid;
}

pid_t lb_inherit(struct lb_app *app, const char *name)
{
	return ask_running_lb(name, &app->inherited, &app->out);
}

int lb_ask_all(struct buf *out)
{
	struct slice rest;
	struct buf list;
	int count = 0;

	buf_init(&list, LB_TEXT_MAX);
	(void)file_read("/proc/net/unix", LB_TEXT_MAX, &list, NULL);	/* then no lb answers */
	for (rest = slice_of(buf_str(&list)); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');
		size_t before = out->len;

		while (line.len && line.data[line.len - 1] == '@')	/* the name's padding */
			line.len--;
		list.data[line.data + line.len - list.data] = '\0';
		if (strstr(line.data, " 00010000 ") &&
		    strstr(line.data, LB_CONTROL_NAME)) /* listens */
			ask_running_lb(strstr(line.data, LB_CONTROL_NAME), NULL, out);
		count += out->len > before;
	}
	buf_done(&list);
	return count;
}
