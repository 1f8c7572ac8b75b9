/* Reads the tables of tasks' sockets, which every user may read. Implements a part of network.h.
 *
 * The TCP table begins with the listeners, and may continue with very many connections. Reading
 * even an empty table takes milliseconds, whereas reading the number of sockets is free. */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/network/network.h"
#include "io/file.h"

enum {
	/* how much of a socket table is read: about a hundred sockets */
	TABLE_BYTES_MAX = 16 << 10,
	ANSWER_BYTES_MAX = 64 << 20,
	/* short, because the task runs on this kernel, which mostly answers within connect() */
	HANDSHAKE_MS = 10,
};

/* Appends the file's beginning, or nothing. */
static void add_network_file(uint64_t pid, const char *name, struct buf *out)
{
	const size_t before = out->len;
	char path[64];

	(void)snprintf(path, sizeof(path), "/proc/%ju/net/%s", pid, name); /* it fits */
	(void)file_read(path, TABLE_BYTES_MAX, out, NULL);
	if (out->len > before)
		buf_add_char(out, '\n');
}

static void add_socket_tables(uint64_t pid, struct buf *out)
{
	struct buf counts;

	buf_init(&counts, TABLE_BYTES_MAX);
	add_network_file(pid, "sockstat6", &counts);
	add_network_file(pid, "tcp", out);
	if (!strstr(buf_str(&counts), "TCP6: inuse 0\n"))
		add_network_file(pid, "tcp6", out);
	add_network_file(pid, "udp", out);
	if (!strstr(buf_str(&counts), "UDP6: inuse 0\n"))
		add_network_file(pid, "udp6", out);
	buf_done(&counts);
}

/* Returns true if the port refuses. The kernel holds back the handshake's last packet, and sends a
 * reset instead, so the program accepts nothing. */
static bool is_handshake_refused(uint32_t address, uint16_t port)
{
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_port = htons(port),
					.sin_addr.s_addr = htonl(address) };
	const struct linger resets = { .l_onoff = 1 };
	const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int error = 0;

	if (fd < 0)
		return false;
	if (setsockopt(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &(int){ 1 }, sizeof(int)) < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_LINGER, &resets, sizeof(resets)) < 0 ||
	    connect(fd, (const struct sockaddr *)&to, sizeof(to)) < 0)
		error = errno;
	if (error == EINPROGRESS &&
	    poll(&(struct pollfd){ .fd = fd, .events = POLLOUT }, 1, HANDSHAKE_MS) > 0)
		(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof(error) });
	close(fd);
	return error == ECONNREFUSED;
}

/* Appends the ports whose listener at :: refuses IPv4 (worker/network/listeners.c). asked: "ADDRESS
 * PORT,PORT". tables_at: where the task's tables begin in out. */
static void add_ports_without_ipv4(struct slice asked, size_t tables_at, struct buf *out)
{
	const size_t before = out->len;
	uint32_t address;
	uint64_t port;
	char column[64];

	if (ipv4_parse(slice_cut(&asked, ' '), &address) < 0)
		return;
	while (asked.len && slice_to_u64(slice_cut(&asked, ','), UINT16_MAX, &port) == 0) {
		/* the buffer is large enough */
		(void)snprintf(column, sizeof(column), ": %032d:%04jX ", 0, port);
		if (strstr(buf_str(out) + tables_at, column) &&
		    is_handshake_refused(address, (uint16_t)port))
			buf_printf(out, "%c%ju", out->len > before ? ',' : '!', port);
	}
	if (out->len > before)
		buf_add_char(out, '\n');
}

void sockets_report(struct event_queue *queue, const struct effect_sockets *x)
{
	struct event ev = { .kind = EVENT_SOCKETS };
	struct buf lines;

	buf_init(&lines, ANSWER_BYTES_MAX);
	for (struct slice rest = x->lines; rest.len;) {
		struct slice line = slice_cut(&rest, '\n');
		const struct slice id = slice_cut(&line, ' ');
		uint64_t pid;

		buf_printf(&lines, "=%.*s\n", SLICE_ARGS(id));
		const size_t tables_at = lines.len;

		if (slice_to_u64(slice_cut(&line, ' '), INT32_MAX, &pid) == 0)
			add_socket_tables(pid, &lines);
		add_ports_without_ipv4(line, tables_at, &lines);
	}
	ev.sockets.lines = buf_slice(&lines);
	daemon_deliver(queue, WORKER, &ev);
	buf_done(&lines);
}
