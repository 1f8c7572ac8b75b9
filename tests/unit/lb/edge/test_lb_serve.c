/* The real lb in a child process: reads a netmap file and forwards connections. */
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "applets/lib/cli/cli.h"
#include "applets/lb/edge/main.h"
#include "base/buf.h"
#include "io/file.h"
#include "io/sock.h"
#include "io_clock.h"
#include "scratch.h"
#include "unit.h"

enum { LOCALHOST = 0x7f000001, BACKENDS = 3 };
/* Against hanging: the longest wait, and the same in steps of 10 ms. */
enum { PATIENCE_MS = 60000, TRIES = PATIENCE_MS / 10 };

struct stage {
	char folder[SCRATCH_PATH];
	char map[SCRATCH_PATH + 16];
	pid_t pid;
	int backend[BACKENDS];		/* listening sockets, or -1 */
	uint16_t backend_port[BACKENDS];
	uint16_t port;			/* the published port */
};

static uint16_t next_port = 31000;
static rlim_t descriptors;	/* limit for the next lb; 0 = the same as ours */

static int listen_somewhere(uint16_t *port)
{
	int fd = -1;

	while (fd < 0 && next_port < 39000)
		fd = sock_listen_tcp(ip_of_v4(LOCALHOST), *port = ++next_port, NULL);
	if (fd < 0)
		abort();
	return fd;
}

static int bind_somewhere(uint16_t *port)
{
	int fd = -1;

	while (fd < 0 && next_port < 39000)
		fd = sock_bind_udp(ip_of_v4(LOCALHOST), *port = ++next_port, NULL);
	if (fd < 0)
		abort();
	return fd;
}

/* Publishes s->port with the first n backends, and `extra` as another port if not 0. */
static void publish_port(struct stage *s, int n, uint16_t extra)
{
	struct buf text;

	buf_init(&text, 65536);
	buf_printf(&text, "{\"ports\":[{\"protocol\":\"tcp\",\"published\":%u,\"service\":\"web\","
		"\"backends\":[", s->port);
	for (int i = 0; i < n; i++)
		buf_printf(&text, "%s{\"task\":\"t%d\",\"address\":\"127.0.0.1\",\"port\":%u}",
			i ? "," : "", i, s->backend_port[i]);
	buf_add_str(&text, "]}");
	if (extra)
		buf_printf(&text, ",{\"protocol\":\"tcp\",\"published\":%u,\"service\":\"x\","
			"\"backends\":[]}", extra);
	buf_add_str(&text, "]}");
	if (file_write(s->map, buf_slice(&text), 0644, FILE_VOLATILE, NULL) < 0)
		abort();
	buf_done(&text);
}

static void open_stage(struct stage *s, int backends)
{
	int probe;

	memset(s, 0, sizeof(*s));
	scratch_make(s->folder);
	snprintf(s->map, sizeof(s->map), "%s/netmap.json", s->folder);
	for (int i = 0; i < BACKENDS; i++)
		s->backend[i] = listen_somewhere(&s->backend_port[i]);
	probe = listen_somewhere(&s->port);
	close(probe);
	publish_port(s, backends, 0);
	fflush(NULL);
	s->pid = fork();
	if (s->pid == 0) {
		struct cli cli = { .options = &(struct lb_settings){ .netmap = s->map } };

		for (int i = 0; i < BACKENDS; i++)
			close(s->backend[i]);
		if (descriptors)
			setrlimit(RLIMIT_NOFILE, &(struct rlimit){ descriptors, descriptors });
		if (!freopen("/dev/null", "w", stderr))
			_exit(3);
		_exit(lb_commands->run(&cli));
	}
}

/* Returns 1 if the newest line of the status file reports a port in use, -1 if there is no file. */
static int tells_port_in_use(const struct stage *s)
{
	char path[SCRATCH_PATH + 32];
	struct slice rest, line = { 0 };
	struct buf out;
	int result = -1;

	snprintf(path, sizeof(path), "%s.status", s->map);
	buf_init(&out, 65536);
	if (file_read(path, 65536, &out, NULL) == 0) {
		for (rest = buf_slice(&out); rest.len;)
			line = slice_cut(&rest, '\n');
		result = line.len && memmem(line.data, line.len, "in use", 6) != NULL;
	}
	buf_done(&out);
	return result;
}

static int exit_status(struct stage *s)
{
	int status = -1;

	waitpid(s->pid, &status, 0);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void close_stage(struct stage *s)
{
	for (int i = 0; i < BACKENDS; i++)
		if (s->backend[i] >= 0)
			close(s->backend[i]);
	scratch_remove(s->folder);
}

static int is_readable(int fd, int limit_ms)
{
	struct pollfd p = { fd, POLLIN, 0 };

	return poll(&p, 1, limit_ms) == 1;
}

/* Waits until lb listens, and connects. */
static int dial_lb(uint16_t port)
{
	for (int i = 0; i < TRIES; i++) {
		int fd = sock_connect_tcp(ip_of_v4(LOCALHOST), port, NULL);
		struct pollfd p = { fd, POLLOUT, 0 };

		poll(&p, 1, PATIENCE_MS);
		if (fd >= 0 && sock_connected(fd, NULL) == 0)
			return fd;
		close(fd);
		poll(NULL, 0, 10);
	}
	abort();
}

/* Returns the backend that gets the connection, with its socket in *fd, or -1. */
static int accept_arrival(struct stage *s, int *fd)
{
	struct pollfd p[BACKENDS];

	for (int i = 0; i < BACKENDS; i++)
		p[i] = (struct pollfd){ s->backend[i], POLLIN, 0 };
	if (poll(p, BACKENDS, PATIENCE_MS) < 1)
		return -1;
	for (int i = 0; i < BACKENDS; i++)
		if (p[i].revents & POLLIN) {
			*fd = sock_accept(s->backend[i]);
			return i;
		}
	return -1;
}

/* Makes a connection with a question and an answer; returns the backend that answered, or -1. */
static int ask_backend(struct stage *s)
{
	char data[8] = { 0 };
	int client = dial_lb(s->port), server = -1;
	int who = accept_arrival(s, &server);

	if (who < 0 || send(client, "ask", 3, 0) != 3 || !is_readable(server, PATIENCE_MS) ||
	    recv(server, data, sizeof(data), 0) != 3 || send(server, "tell", 4, 0) != 4)
		return -1;
	close(server);
	if (!is_readable(client, PATIENCE_MS) || recv(client, data, sizeof(data), 0) != 4 ||
	    memcmp(data, "tell", 4) != 0)
		return -1;
	if (!is_readable(client, PATIENCE_MS) || recv(client, data, sizeof(data), 0) != 0)
		return -1;
	close(client);
	return who;
}

TEST(serves_in_turn_and_stops)
{
	struct stage s;

	open_stage(&s, BACKENDS);
	for (int i = 0; i < 9; i++)
		CHECK_INT(ask_backend(&s), i % 3);
	kill(s.pid, SIGTERM);
	CHECK_INT(exit_status(&s), 0);
	close_stage(&s);
}

TEST(a_dead_backend_costs_nothing)
{
	struct stage s;

	open_stage(&s, BACKENDS);
	CHECK_INT(ask_backend(&s), 0);
	close(s.backend[1]);
	s.backend[1] = -1;
	for (int i = 0; i < 6; i++)
		CHECK_INT(ask_backend(&s), i % 2 ? 0 : 2);
	kill(s.pid, SIGTERM);
	CHECK_INT(exit_status(&s), 0);
	close_stage(&s);
}

TEST(no_backend_is_a_reset)
{
	struct stage s;
	char c;
	int fd;

	open_stage(&s, 0);
	fd = dial_lb(s.port);
	CHECK(is_readable(fd, PATIENCE_MS));
	CHECK_INT(recv(fd, &c, 1, 0), -1);
	CHECK_INT(errno, ECONNRESET);
	close(fd);
	kill(s.pid, SIGTERM);
	CHECK_INT(exit_status(&s), 0);
	close_stage(&s);
}

static void write_map(const struct stage *s, const char *text)
{
	if (file_write(s->map, slice_of(text), 0644, FILE_VOLATILE, NULL) < 0)
		abort();
}

/* The netmap sends lb's connections to itself, as two nodes with different netmaps might do to each
 * other. */
TEST(a_connection_is_not_passed_round_in_circles)
{
	struct stage s;
	char c, text[512];
	uint16_t other;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), client;
	int err = getsockopt(fd, IPPROTO_IP, IP_PKTOPTIONS, text, &(socklen_t){ sizeof(text) });

	close(fd);
	if (err < 0)
		return;		/* qemu-user cannot tell a connection's DSCP */
	open_stage(&s, 0);
	close(dial_lb(s.port));
	close(listen_somewhere(&other));	/* a free port */
	snprintf(text, sizeof(text), "{\"node\":\"n0\",\"nodes\":[{\"id\":\"n1\",\"address\":"
		 "\"127.0.0.1\"}],\"ports\":[{\"protocol\":\"tcp\",\"published\":%u,\"service\":"
		 "\"web\",\"backends\":[{\"task\":\"t\",\"address\":\"10.0.0.1\",\"port\":1,"
		 "\"node\":0}]},{\"protocol\":\"tcp\",\"published\":%u,\"service\":\"x\","
		 "\"backends\":[{\"task\":\"u\",\"address\":\"127.0.0.1\",\"port\":%u}]}]}",
		 s.port, other, s.backend_port[0]);
	write_map(&s, text);
	client = dial_lb(other);
	CHECK(accept_arrival(&s, &fd) == 0);	/* lb has read the netmap */
	close(fd);
	close(client);
	fd = dial_lb(s.port);
	CHECK(is_readable(fd, PATIENCE_MS));
	CHECK_INT(recv(fd, &c, 1, 0), -1);
	CHECK_INT(errno, ECONNRESET);
	close(fd);
	kill(s.pid, SIGTERM);
	CHECK_INT(exit_status(&s), 0);
	close_stage(&s);
}

/* A port in use is reported, and served as soon as it is free; a removed port is closed. */
TEST(follows_the_map)
{
	struct stage s;
	uint16_t taken_port;
	int taken, fd = -1, i;

	open_stage(&s, BACKENDS);
	taken = listen_somewhere(&taken_port);
	CHECK(ask_backend(&s) >= 0);
	publish_port(&s, 2, taken_port);
	for (i = 0; i < TRIES; i++) {
		if (tells_port_in_use(&s) == 1)
			break;
		poll(NULL, 0, 10);
	}
	CHECK(i < TRIES);
	CHECK(ask_backend(&s) >= 0);
	close(taken);
	for (i = 0; i < TRIES; i++) {
		if (tells_port_in_use(&s) == 0)
			break;
		poll(NULL, 0, 10);
	}
	CHECK(i < TRIES);
	fd = dial_lb(taken_port);
	close(fd);
	publish_port(&s, 2, 0);
	for (i = 0; i < TRIES && fd >= 0; i++) {
		fd = sock_listen_tcp(ip_of_v4(LOCALHOST), taken_port, NULL);
		if (fd >= 0) {
			close(fd);
			break;
		}
		fd = 0;
		poll(NULL, 0, 10);
	}
	CHECK(i < TRIES);
	kill(s.pid, SIGTERM);
	CHECK_INT(exit_status(&s), 0);
	close_stage(&s);
}

static void publish_udp(struct stage *s, uint16_t published, const uint16_t *ports, int n)
{
	struct buf text;

	buf_init(&text, 65536);
	buf_printf(&text, "{\"ports\":[{\"protocol\":\"udp\",\"published\":%u,"
		"\"service\":\"dns\",\"backends\":[", published);
	for (int i = 0; i < n; i++)
		buf_printf(&text, "%s{\"task\":\"u%u\",\"address\":\"127.0.0.1\",\"port\":%u}",
			i ? "," : "", ports[i], ports[i]);
	buf_add_str(&text, "]}]}");
	if (file_write(s->map, buf_slice(&text), 0644, FILE_VOLATILE, NULL) < 0)
		abort();
	buf_done(&text);
}

/* Sends until one of the two backends answers; returns its index, or -1. The questions have a
 * number, because copies of earlier ones may still be on their way. */
static int ask_udp(int client, const int backend[2])
{
	static int number;
	int data[2];

	number++;
	for (int i = 0; i < TRIES; i++) {
		struct pollfd p[] = { { backend[0], POLLIN, 0 }, { backend[1], POLLIN, 0 } };

		if (send(client, &number, sizeof(number), 0) < 0 && errno != ECONNREFUSED)
			return -1;
		poll(p, 2, 10);
		for (int who = 0; who < 2; who++) {
			struct sockaddr_in from;
			struct sockaddr *sender = (struct sockaddr *)&from;
			socklen_t size = sizeof(from);

			data[1] = who;
			while (recvfrom(backend[who], data, sizeof(number), 0, sender, &size) > 0)
				sendto(backend[who], data, sizeof(data), 0, sender, size);
		}
		while (is_readable(client, 10))
			if (recv(client, data, sizeof(data), 0) > 0 && data[0] == number)
				return data[1];
	}
	return -1;
}

TEST(datagrams_stay_with_a_backend_until_it_goes)
{
	struct stage s;
	uint16_t port, ports[2];
	int backend[2], client, first, probe;

	open_stage(&s, 0);
	for (int i = 0; i < 2; i++)
		backend[i] = bind_somewhere(&ports[i]);
	probe = bind_somewhere(&port);
	close(probe);
	publish_udp(&s, port, ports, 2);
	client = sock_connect_udp(ip_of_v4(LOCALHOST), port, NULL);
	first = ask_udp(client, backend);
	CHECK(first >= 0);
	for (int i = 0; i < 3; i++)
		CHECK_INT(ask_udp(client, backend), first);
	/* Switches to the other backend when the netmap loses the first one, and back when the
	 * other one fails. */
	publish_udp(&s, port, &ports[1 - first], 1);
	for (int i = 0; i < TRIES && ask_udp(client, backend) == first; i++)
		poll(NULL, 0, 10);
	CHECK_INT(ask_udp(client, backend), 1 - first);
	publish_udp(&s, port, ports, 2);
	close(backend[1 - first]);
	backend[1 - first] = -1;
	CHECK_INT(ask_udp(client, backend), first);
	close(client);
	close(backend[first]);
	kill(s.pid, SIGTERM);
	CHECK_INT(exit_status(&s), 0);
	close_stage(&s);
}

/* Publishes two ports of one protocol, each with its own backend. */
static void publish_two(struct stage *s, const char *protocol, const uint16_t backends[2])
{
	char text[1024];

	snprintf(text, sizeof(text), "{\"ports\":[{\"protocol\":\"%s\",\"published\":%u,"
		 "\"service\":\"a\",\"backends\":[{\"task\":\"a\",\"address\":\"127.0.0.1\","
		 "\"port\":%u}]},{\"protocol\":\"%s\",\"published\":%u,\"service\":\"b\","
		 "\"backends\":[{\"task\":\"b\",\"address\":\"127.0.0.1\",\"port\":%u}]}]}",
		 protocol, s->port, backends[0], protocol, s->port + 1, backends[1]);
	write_map(s, text);
}

/* Connects from another address of this host. Returns 1 if lb accepts and forwards the
 * connection. */
static int gets_in(uint32_t source, uint16_t port)
{
	struct sockaddr_in from = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(source) };
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(port),
		.sin_addr.s_addr = htonl(LOCALHOST) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int kept = bind(fd, (struct sockaddr *)&from, sizeof(from)) == 0 &&
		connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0 && !is_readable(fd, 100);

	close(fd);
	return kept;
}

/* 300 idle connections, with room for about a hundred. */
TEST(idle_connections_to_one_port_close_no_other)
{
	enum { FLOOD = 300 };
	struct stage s;
	int fds[FLOOD];

	descriptors = 400;
	open_stage(&s, 0);
	descriptors = 0;
	publish_two(&s, "tcp", s.backend_port);
	close(dial_lb((uint16_t)(s.port + 1)));
	io_clock_stop();
	for (int i = 0; i < FLOOD; i++)
		fds[i] = dial_lb(s.port);
	/* Refused: this client already has all the others. */
	CHECK(is_readable(fds[FLOOD - 1], PATIENCE_MS));
	CHECK(!is_readable(fds[0], 0));
	CHECK(gets_in(LOCALHOST, (uint16_t)(s.port + 1)));
	/* lb has closed the connection that was idle longest instead. */
	CHECK(is_readable(fds[0], PATIENCE_MS));
	CHECK(gets_in(LOCALHOST + 1, s.port));
	io_clock_advance(LB_BUSY_MS);
	io_clock_resume();
	CHECK(gets_in(LOCALHOST, s.port));
	for (int i = 0; i < FLOOD; i++)
		close(fds[i]);
	kill(s.pid, SIGTERM);
	CHECK_INT(exit_status(&s), 0);
	close_stage(&s);
}

/* One datagram each from 200 addresses, with room for about forty clients. */
TEST(datagrams_to_one_port_close_no_other)
{
	struct stage s;
	uint16_t ports[2];
	int backend[2], client;

	descriptors = 400;
	open_stage(&s, 0);
	descriptors = 0;
	for (int i = 0; i < 2; i++)
		backend[i] = bind_somewhere(&ports[i]);
	publish_two(&s, "udp", ports);
	client = sock_connect_udp(ip_of_v4(LOCALHOST), s.port, NULL);
	CHECK_INT(ask_udp(client, backend), 0);
	close(client);
	for (uint32_t i = 0; i < 200; i++) {
		struct sockaddr_in from = { .sin_family = AF_INET,
			.sin_addr.s_addr = htonl(LOCALHOST + i) };
		struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(s.port),
			.sin_addr.s_addr = htonl(LOCALHOST) };
		int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

		CHECK_INT(bind(fd, (struct sockaddr *)&from, sizeof(from)), 0);
		CHECK_INT(sendto(fd, "x", 1, 0, (struct sockaddr *)&to, sizeof(to)), 1);
		close(fd);
		poll(NULL, 0, 1);	/* a socket buffers about a hundred datagrams */
	}
	while (is_readable(backend[0], 100))
		recv(backend[0], &(char){ 0 }, 1, 0);
	for (uint16_t i = 0; i < 2; i++) {
		client = sock_connect_udp(ip_of_v4(LOCALHOST), (uint16_t)(s.port + i), NULL);
		CHECK_INT(ask_udp(client, backend), i);
		close(client);
		close(backend[i]);
		backend[i] = -1;
	}
	kill(s.pid, SIGTERM);
	CHECK_INT(exit_status(&s), 0);
	close_stage(&s);
}

TEST(a_stop_lets_connections_finish)
{
	struct stage s;
	char data[8];
	int client, server = -1, probe, i;

	open_stage(&s, BACKENDS);
	client = dial_lb(s.port);
	CHECK(accept_arrival(&s, &server) >= 0);
	kill(s.pid, SIGTERM);
	for (i = 0; i < TRIES; i++) {
		probe = sock_listen_tcp(ip_of_v4(LOCALHOST), s.port, NULL);
		if (probe >= 0)
			break;
		poll(NULL, 0, 10);
	}
	CHECK(i < TRIES);
	close(probe);
	CHECK_INT(send(client, "ask", 3, 0), 3);
	CHECK(is_readable(server, PATIENCE_MS));
	CHECK_INT(recv(server, data, sizeof(data), 0), 3);
	CHECK_INT(waitpid(s.pid, NULL, WNOHANG), 0);
	close(server);
	close(client);
	CHECK_INT(exit_status(&s), 0);
	close_stage(&s);
}
