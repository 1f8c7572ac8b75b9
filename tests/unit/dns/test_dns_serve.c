/* The dns process itself, in a child. */
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "applets/dns/main.h"
#include "io/file.h"
#include "io/sock.h"
#include "io_clock.h"
#include "loopback.h"
#include "scratch.h"
#include "unit.h"

enum { LOOPBACK = 0x7f000001, SERVE_PORT = 19353, SILENT_PORT = 19354, PATIENCE_MS = 60000 };

static pid_t start_dns_child(const char *folder)
{
	char map[SCRATCH_PATH + 16], servers[SCRATCH_PATH + 16], listen[32];
	char *argv[] = { "dns", "--netmap", map, "--resolv-conf", servers, "--listen", listen,
			 NULL };
	pid_t pid;

	snprintf(map, sizeof(map), "%s/netmap.json", folder);
	snprintf(servers, sizeof(servers), "%s/resolv.conf", folder);
	snprintf(listen, sizeof(listen), "127.0.0.1:%d", SERVE_PORT);
	if (file_write(map, SLICE("{\"ports\":[]}"), 0644, FILE_VOLATILE, NULL) < 0 ||
	    file_write(servers, SLICE("nameserver 127.0.0.1:19354\n"), 0644, FILE_VOLATILE,
		       NULL) < 0)
		abort();
	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		alarm(200);	/* ends this process if the test fails */
		if (!freopen("/dev/null", "w", stderr))
			_exit(3);
		_exit(dns_main(7, argv));
	}
	return pid;
}

/* Connects from that address and sends a question. Returns the socket, or -1. */
static int ask_from(uint32_t address, const char *name)
{
	struct sockaddr_in from = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(address) };
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(LOOPBACK),
				  .sin_port = htons(SERVE_PORT) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	uint8_t message[2 + DNS_QUERY_MAX];
	struct dns_query q = { .type = DNS_A };
	size_t n;

	if (dns_name_from(slice_of(name), &q.name) < 0)
		abort();
	n = dns_build_query(message + 2, &q, 1, 0);
	message[0] = 0;
	message[1] = (uint8_t)n;
	if (bind(fd, (struct sockaddr *)&from, sizeof(from)) == 0 &&
	    connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0 &&
	    send(fd, message, n + 2, MSG_NOSIGNAL) == (ssize_t)n + 2)
		return fd;
	close(fd);
	return -1;
}

/* Returns 1 if an answer came. */
static int has_answer(int fd)
{
	struct pollfd p = { fd, POLLIN, 0 };
	char byte;

	return poll(&p, 1, PATIENCE_MS) == 1 && recv(fd, &byte, 1, 0) == 1;
}

/* Their questions wait for a server that never answers. */
TEST(waiting_connections_of_some_clients_do_not_stop_another)
{
	char folder[SCRATCH_PATH], name[32];
	int silent = sock_bind_udp(ip_of_v4(LOOPBACK), SILENT_PORT, NULL), fds[DNS_CONNECTIONS_MAX],
	fd = -1;
	int is_answered;
	pid_t pid;

	CHECK(silent >= 0);
	scratch_make(folder);
	pid = start_dns_child(folder);
	for (int ms = 0; fd < 0 && ms < PATIENCE_MS; ms += 20) {
		fd = ask_from(LOOPBACK, "missing");
		if (fd < 0)
			poll(NULL, 0, 20);
	}
	CHECK(fd >= 0 && has_answer(fd));
	close(fd);
	io_clock_stop();		/* no question times out */
	for (uint32_t i = 0; i < DNS_CONNECTIONS_MAX; i++) {
		snprintf(name, sizeof(name), "x%u.example.com", i);
		fds[i] = ask_from(LOOPBACK + 1 + i / DNS_CONNECTIONS_EACH, name);
		CHECK(fds[i] >= 0);
	}
	poll(NULL, 0, 200);		/* dns reads the questions */
	fd = ask_from(LOOPBACK + 99, "missing");
	is_answered = fd >= 0 && has_answer(fd);
	close(fd);
	for (uint32_t i = 0; i < DNS_CONNECTIONS_MAX; i++)
		close(fds[i]);
	io_clock_resume();
	kill(pid, SIGTERM);
	waitpid(pid, NULL, 0);
	close(silent);
	scratch_remove(folder);
	CHECK(is_answered);
}

/* Answers one question over TCP. Each name has an IPv6 address, and "both" also has IPv4. */
static void answer_in_families(int listener)
{
	static uint8_t asked[2 + DNS_QUERY_MAX], answer[2 + DNS_MESSAGE_MAX];
	struct dns_writer w = { .data = answer + 2 };
	int fd = accept(listener, NULL, NULL);
	ssize_t n = recv(fd, asked, sizeof(asked), 0);
	struct dns_query q;

	if (n > 2 && dns_parse_query(asked + 2, (size_t)n - 2, &q) == 0) {
		dns_begin(&w, &q, DNS_OK);
		if (q.type == DNS_AAAA)
			dns_add_ipv6(&w, (uint8_t[16]){ 0xfd, [15] = 6 });
		else if (memmem(asked, (size_t)n, "both", 4))
			dns_add_address(&w, 0x0a000004);
		dns_end(&w);
		answer[1] = (uint8_t)w.len;
		(void)send(fd, answer, w.len + 2, MSG_NOSIGNAL);	/* the output tells */
	}
	close(fd);
}

TEST(a_query_prints_ipv6_addresses_only_for_a_name_without_ipv4)
{
	const uint32_t address = loopback_address();
	const int listener = sock_listen_tcp(ip_of_v4(address), SERVE_PORT, NULL);
	struct pollfd fds[2] = { { listener, POLLIN, 0 } };
	char printed[64] = "";
	int output[2], status = -1;
	pid_t pid;

	CHECK(listener >= 0 && pipe(output) == 0);
	fflush(NULL);
	pid = fork();
	if (pid == 0)
		_exit(dup2(output[1], STDOUT_FILENO) < 0 ||
		      dns_query("both", NULL, address, SERVE_PORT) ||
		      dns_query("six", NULL, address, SERVE_PORT));
	close(output[1]);
	fds[1] = (struct pollfd){ output[0], 0, 0 };	/* until the child has ended */
	while (poll(fds, 2, PATIENCE_MS) > 0 && !fds[1].revents)
		answer_in_families(listener);
	waitpid(pid, &status, 0);
	CHECK(read(output[0], printed, sizeof(printed) - 1) >= 0);
	close(output[0]);
	close(listener);
	CHECK_INT(status, 0);
	CHECK_STR(printed, "10.0.0.4\nfd00::6\n");
}
