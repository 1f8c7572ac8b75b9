/* The TCP clients of dns, on the loopback interface. */
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "applets/dns/main.h"
#include "io/sock.h"
#include "scratch.h"
#include "unit.h"

enum { LOOPBACK = 0x7f000001 };

static uint16_t port_of(int fd)
{
	struct sockaddr_in at = { 0 };
	socklen_t len = sizeof(at);

	return getsockname(fd, (struct sockaddr *)&at, &len) == 0 ? ntohs(at.sin_port) : 0;
}

/* Otherwise a client that asks again late on the same connection gets no answer from a slow
 * server. */
TEST(a_tcp_client_has_no_time_limit_while_others_look_for_its_answer)
{
	static const char question[] = "\0\x1d" "\0\7\1\0\0\1\0\0\0\0\0\0"
				       "\7example\3org\0\0\1\0\1";
	static struct dns_app app;
	struct dns_listener listener = { .app = &app, .network = NAMES_ALL };
	int silent = sock_bind_udp(ip_of_v4(LOOPBACK), 0, NULL), client;
	char folder[SCRATCH_PATH], text[64];

	scratch_make(folder);
	app.servers_path = scratch_file(folder, "resolv.conf");
	scratch_write(app.servers_path, text, (size_t)snprintf(text, sizeof(text),
		      "nameserver 127.0.0.1:%u\n", port_of(silent)));
	CHECK_INT(loop_init(&app.loop, NULL), 0);
	names_init(&app.names);
	cache_init(&app.cache, 1);
	listener.tcp = (struct loop_watch){ .call = dns_accept, .context = &listener };
	CHECK_INT(loop_watch(&app.loop, &listener.tcp, sock_listen_tcp(ip_of_v4(LOOPBACK), 0, NULL),
			     EPOLLIN), 0);
	client = sock_connect_tcp(ip_of_v4(LOOPBACK), port_of(listener.tcp.fd), NULL);
	while (app.connection_count == 0)
		CHECK_INT(loop_turn(&app.loop, 1000, NULL), 0);
	CHECK_INT(app.loop.timer_count, 1);
	CHECK_INT(send(client, question, sizeof(question) - 1, 0), sizeof(question) - 1);
	while (app.forward.waiter_count == 0)
		CHECK_INT(loop_turn(&app.loop, 1000, NULL), 0);
	CHECK_INT(app.loop.timer_count, 1);	/* the question's own */
	dns_drop_connections(&listener);
	loop_close(&app.loop, &listener.tcp);
	names_done(&app.names);
	loop_done(&app.loop);
	close(client);
	close(silent);
	scratch_remove(folder);
}
