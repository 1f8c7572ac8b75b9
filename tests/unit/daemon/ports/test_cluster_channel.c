/* A single channel, and one among the managers' connections: limits of time, size and number, and
 * refused hellos. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"
#include "applets/lib/net/netmap.h"
#include "applets/daemon/managing/manager_links.h"
#include "applets/daemon/ports/cluster_port.h"
#include "io/sock.h"
#include "devcert.h"
#include "io_clock.h"
#include "loopback.h"
#include "unit.h"

enum { WAIT_MS = 8000, GUESTS = PEERS_MAX + 1, OWN_ID = 100 };

struct host;

/* A channel that the test controls. */
struct guest {
	struct channel channel;
	struct host *host;
	struct slice says;	/* the frame to send after the first one received */
	struct slice says_then;	/* the frame to send after the second one */
	int ready, frames, end;
	struct errmsg why;
};

struct host {
	struct loop loop;
	struct tls_identity identity;
	struct tls_anchor anchor;
	struct channel_config config;
	struct manager_links peers;
	struct manager_links_handler handler;
	struct cluster_port cluster;
	struct cluster_port_handler port_handler;
	struct buf story;
	struct guest guests[GUESTS];
	char address[32];
	uint16_t port;
};

static void on_host_up(void *context, uint64_t id, const char *name, uint64_t number)
{
	(void)name;
	(void)number;
	buf_printf(&((struct host *)context)->story, "+%u ", (unsigned)id);
}

static void on_host_down(void *context, uint64_t id, int is_silent)
{
	buf_printf(&((struct host *)context)->story, "-%u%s ", (unsigned)id,
		   is_silent ? " silent" : "");
}

static void on_host_message(void *context, uint64_t id, struct slice body)
{
	buf_printf(&((struct host *)context)->story, "%u:%zu ", (unsigned)id, body.len);
}

static void on_host_hello(void *context, struct hello *hello)
{
	manager_links_hello(&((struct host *)context)->peers, hello);
}

static int on_host_manager(void *context, struct channel *c, const struct hello *hello)
{
	return manager_links_take(&((struct host *)context)->peers, c, hello);
}

static struct host *host_open(void)
{
	static uint16_t port = 31000;
	struct host *h = mem_new(sizeof(*h));
	char host[16];
	int fd = -1;

	io_clock_stop();
	if (loop_init(&h->loop, NULL) < 0 ||
	    tls_anchor_init(&h->anchor, devcert_authority(), NULL) < 0)
		abort();
	devcert_identity(&h->identity);
	h->config = (struct channel_config){ .identity = &h->identity, .anchors = &h->anchor,
					       .anchor_count = 1 };
	h->handler = (struct manager_links_handler){
		.context = h, .up = on_host_up, .down = on_host_down, .message = on_host_message
	};
	buf_init(&h->story, 1 << 16);
	manager_links_init(&h->peers, &h->loop, &h->handler, &h->config, NULL, OWN_ID);
	h->port_handler = (struct cluster_port_handler){ .context = h,
							 .hello = on_host_hello,
							 .manager = on_host_manager };
	cluster_port_init(&h->cluster, &h->loop, &h->port_handler, &h->config, NULL);
	while (fd < 0 && port < 32700)
		fd = sock_listen_tcp(ip_of_v4(loopback_address()), ++port, NULL);
	close(fd);
	h->port = port;
	ipv4_format(loopback_address(), host);
	snprintf(h->address, sizeof(h->address), "%s:%u", host, port);
	return h;
}

static void host_close(struct host *h)
{
	for (int i = 0; i < GUESTS; i++)
		if (h->guests[i].host && !h->guests[i].end)
			channel_close(&h->guests[i].channel);
	cluster_port_done(&h->cluster);
	manager_links_done(&h->peers);
	loop_done(&h->loop);
	io_clock_resume();
	buf_done(&h->story);
	mem_free(h);
}

static void note_guest_ready(struct channel *c)
{
	((struct guest *)c->context)->ready++;
}

static int note_guest_frame(struct channel *c, struct slice body)
{
	struct guest *g = c->context;

	(void)body;
	g->frames++;
	if (g->frames == 1 && g->says.data)
		channel_send(c, g->says);
	if (g->frames == 2 && g->says_then.data)
		channel_send(c, g->says_then);
	return 0;
}

static void note_guest_end(struct channel *c, int err, const struct errmsg *why)
{
	struct guest *g = c->context;

	g->end = err;
	g->why = *why;
}

static struct guest *dial_guest(struct host *h, int i, const void *says, size_t n)
{
	struct guest *g = &h->guests[i];

	g->host = h;
	g->says = (struct slice){ says, n };
	g->channel.context = g;
	g->channel.ready = note_guest_ready;
	g->channel.frame = note_guest_frame;
	g->channel.ended = note_guest_end;
	channel_init(&g->channel, &h->loop, &h->config, GREETING_MAX);
	return g;
}

#define WAIT(h, condition)                                                                 \
	do {											\
		uint64_t end_ms = clock_now_ms() + WAIT_MS;					\
		bool holds;									\
		while (!(holds = (condition)) && clock_now_ms() < end_ms) {			\
			manager_links_flush(&(h)->peers);					\
			io_clock_turn(&(h)->loop, 20);						\
		}										\
		unit_check(holds, #condition, __FILE__, __LINE__);				\
	} while (0)

static void build_hello(uint8_t bytes[HELLO_LEN], uint64_t id)
{
	struct hello hello = { .id = id, .boot = 1, .turn = 1 };

	hello_build(bytes, &hello);
}

TEST(a_guest_with_a_good_hello_is_welcome_and_any_other_is_not)
{
	uint8_t good[HELLO_LEN], version[HELLO_LEN], self[HELLO_LEN];
	uint8_t large[GREETING_MAX + 1] = "SWBX";
	const struct slice hellos[] = {
		{ (char *)version, HELLO_LEN }, { (char *)self, HELLO_LEN },
		{ (char *)good, HELLO_LEN - 1 }, { "GET /", 5 }, { "", 0 },
		{ (char *)large, sizeof(large) }, { (char *)good, HELLO_LEN },
	};
	struct host *h = host_open();

	build_hello(good, 7);
	build_hello(version, 7);
	build_hello(self, OWN_ID);
	version[4] = HELLO_VERSION + 1;
	CHECK_INT(cluster_port_listen(&h->cluster, slice_of(h->address), NULL), 0);
	for (int i = 0; i < 7; i++) {
		struct guest *g = dial_guest(h, i, hellos[i].data, hellos[i].len);

		channel_dial(&g->channel, ip_of_v4(loopback_address()), h->port);
		WAIT(h, g->end || g->frames == 2);
		CHECK_INT(g->ready, 1);
		CHECK_STR(i < 6 ? "" : "+7 ", buf_str(&h->story));
		CHECK_INT(g->end, i < 6 ? ERR_UNAVAILABLE : 0);
		CHECK_INT(g->frames, i < 6 ? 1 : 2);
		CHECK_INT(h->cluster.stranger_count, 0);
		CHECK_INT(h->peers.peer_count, i == 6);
	}
	CHECK_STR(channel_peer_name(&h->guests[6].channel), "development node");
	host_close(h);
}

TEST(a_message_over_the_maximum_ends_the_connection)
{
	struct host *h = host_open();
	struct slice large = { mem_new(PEERS_MESSAGE_MAX + 1), PEERS_MESSAGE_MAX };
	uint8_t hello[HELLO_LEN];
	struct guest *g;

	build_hello(hello, 7);
	CHECK_INT(cluster_port_listen(&h->cluster, slice_of(h->address), NULL), 0);
	g = dial_guest(h, 0, hello, HELLO_LEN);
	channel_dial(&g->channel, ip_of_v4(loopback_address()), h->port);
	WAIT(h, g->frames == 2);
	channel_send(&g->channel, large);
	large.len++;
	channel_send(&g->channel, large);
	channel_flush(&g->channel);
	WAIT(h, g->end);
	CHECK_STR(buf_str(&h->story), "+7 7:8388608 -7 ");
	mem_free((char *)(uintptr_t)large.data);
	host_close(h);
}

TEST(the_small_records_of_a_long_message_share_their_writes)
{
	static char bytes[CHANNEL_WRITE_BYTES];
	struct host *h = host_open();
	struct channel_config small = h->config;
	uint8_t hello[HELLO_LEN];
	int pair[2], writes = 0;

	build_hello(hello, 7);
	small.small = 1;
	CHECK_INT(cluster_port_listen(&h->cluster, slice_of(h->address), nullptr), 0);
	struct guest *g = dial_guest(h, 0, hello, HELLO_LEN);

	g->channel.config = &small;
	channel_dial(&g->channel, ip_of_v4(loopback_address()), h->port);
	WAIT(h, g->frames == 2);
	/* This kind of socket keeps the bounds of each write. */
	CHECK_INT(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, pair), 0);
	CHECK(dup2(pair[0], g->channel.watch.fd) >= 0);
	channel_send(&g->channel, (struct slice){ bytes, sizeof(bytes) });
	channel_flush(&g->channel);
	while (recv(pair[1], bytes, sizeof(bytes), 0) > 0)
		writes++;
	CHECK_INT(writes, 2);
	close(pair[0]);
	close(pair[1]);
	host_close(h);
}

TEST(a_manager_that_changes_its_id_is_refused)
{
	struct host *h = host_open();
	struct manager_address m = { .raft_id = 7, .address = slice_of(h->address) };
	int listener = sock_listen_tcp(ip_of_v4(loopback_address()), h->port, NULL);
	uint8_t first[HELLO_LEN], second[HELLO_LEN];
	struct guest *g = dial_guest(h, 0, NULL, 0);
	int fd = ERR_MORE;

	build_hello(first, 7);
	build_hello(second, 8);
	manager_links_set(&h->peers, &m, 1);
	WAIT(h, (fd = sock_accept(listener)) >= 0);
	CHECK(fd >= 0);
	channel_take(&g->channel, fd);
	WAIT(h, g->ready);
	channel_send(&g->channel, (struct slice){ (char *)first, HELLO_LEN });
	channel_flush(&g->channel);
	g->says = (struct slice){ (char *)second, HELLO_LEN };
	WAIT(h, g->end);
	CHECK_INT(g->frames, 1);
	CHECK_INT(g->end, ERR_UNAVAILABLE);
	CHECK(!manager_links_is_up(&h->peers, 7) && !manager_links_is_up(&h->peers, 8));
	close(listener);
	host_close(h);
}

/* Both ends have connected to each other, and have sent a hello on their own connection. */
static void cross_dials(uint64_t id, int host_stays)
{
	struct host *h = host_open();
	struct manager_address m = { .raft_id = id, .address = slice_of(h->address) };
	int fd = ERR_MORE, listener = sock_listen_tcp(ip_of_v4(loopback_address()), h->port, NULL);
	struct guest *taken = dial_guest(h, 0, NULL, 0), *dials = dial_guest(h, 1, NULL, 0);
	uint8_t hello[HELLO_LEN];

	build_hello(hello, id);
	dials->says = (struct slice){ (char *)hello, HELLO_LEN };
	manager_links_set(&h->peers, &m, 1);
	WAIT(h, (fd = sock_accept(listener)) >= 0);
	CHECK(fd >= 0);
	channel_take(&taken->channel, fd);
	WAIT(h, taken->ready);
	channel_send(&taken->channel, (struct slice){ (char *)hello, HELLO_LEN });
	channel_flush(&taken->channel);
	WAIT(h, taken->frames == 1);
	CHECK_INT(taken->frames, 1);
	close(listener);
	/* The host now waits for the answer to its offer. */
	CHECK_INT(cluster_port_listen(&h->cluster, slice_of(h->address), NULL), 0);
	channel_dial(&dials->channel, ip_of_v4(loopback_address()), h->port);
	WAIT(h, dials->end || taken->end);
	CHECK_INT(dials->end, host_stays ? ERR_UNAVAILABLE : 0);
	CHECK_INT(taken->end, host_stays ? 0 : ERR_UNAVAILABLE);
	if (host_stays) {
		CHECK_STR(buf_str(&h->story), "");
		channel_send(&taken->channel, (struct slice){ (char *)hello, HELLO_LEN });
		channel_flush(&taken->channel);
	}
	WAIT(h, h->story.len);
	CHECK_INT(h->story.len, id < 10 ? 3 : 5);
	CHECK(h->story.data[0] == '+');
	host_close(h);
}

TEST(of_two_connections_the_one_dialed_by_the_higher_id_stays)
{
	cross_dials(OWN_ID - 93, 1);
	cross_dials(OWN_ID + 1, 0);
}

TEST(what_is_not_tls_costs_no_engine)
{
	struct host *h = host_open();
	struct guest *g = dial_guest(h, 0, NULL, 0);
	int listener = sock_listen_tcp(ip_of_v4(loopback_address()), h->port, NULL);
	int fd = ERR_MORE, other = sock_connect_tcp(ip_of_v4(loopback_address()), h->port, NULL);

	WAIT(h, (fd = sock_accept(listener)) >= 0);
	CHECK(fd >= 0);
	channel_take(&g->channel, fd);
	loop_turn(&h->loop, 0, NULL);
	CHECK(g->channel.stage == CHANNEL_SILENT && !g->channel.secret);
	CHECK_INT(write(other, "GET / HTTP/1.1\r\n", 16), 16);
	WAIT(h, g->end);
	CHECK_INT(g->end, ERR_CORRUPT);
	/* The TLS engine alone would give a less useful error. */
	CHECK_STR(g->why.text, "the other end does not use TLS");
	close(other);
	close(listener);
	host_close(h);
}

TEST(waiting_has_an_end)
{
	struct host *h = host_open();
	int listener = sock_listen_tcp(ip_of_v4(loopback_address()), h->port, NULL);
	struct guest *dials = dial_guest(h, 0, NULL, 0), *taken = dial_guest(h, 1, NULL, 0);
	int fd;

	/* The other end never starts a handshake: checks only that there is a time limit. */
	channel_dial(&dials->channel, ip_of_v4(loopback_address()), h->port);
	CHECK(dials->channel.timer.deadline_ms <= loop_now_ms(&h->loop) + CHANNEL_CONNECT_MS);
	WAIT(h, dials->channel.stage == CHANNEL_SHAKING);
	CHECK(dials->channel.timer.place);
	CHECK(dials->channel.timer.deadline_ms <= loop_now_ms(&h->loop) + CHANNEL_SHAKE_MS);
	CHECK(dials->channel.timer.deadline_ms > loop_now_ms(&h->loop) + CHANNEL_CONNECT_MS);
	loop_timer_set(&h->loop, &dials->channel.timer, 1);
	WAIT(h, dials->end);
	CHECK_INT(dials->end, ERR_TIMEOUT);
	CHECK_STR(dials->why.text, "the handshake took too long");
	fd = sock_accept(listener);
	CHECK(fd >= 0);
	channel_take(&taken->channel, fd);
	CHECK(taken->channel.timer.place);
	/* The connecting end left after its first message. */
	WAIT(h, taken->end);
	CHECK_INT(taken->end, ERR_UNAVAILABLE);
	close(listener);
	host_close(h);
}

TEST(a_dial_that_is_refused_is_told_from_the_loop)
{
	struct host *h = host_open();
	struct guest *g = dial_guest(h, 0, NULL, 0);

	channel_dial(&g->channel, ip_of_v4(loopback_address()), h->port);
	CHECK_INT(g->end, 0);
	WAIT(h, g->end);
	CHECK_INT(g->end, ERR_UNAVAILABLE);
	CHECK_STR(g->why.text, "connection refused");
	host_close(h);
}

TEST(the_tables_have_maxima)
{
	struct host *h = host_open();
	struct manager_address members[PEERS_SET_MAX + 1];
	uint8_t hellos[GUESTS][HELLO_LEN];
	char address[32];

	for (uint32_t i = 0; i < PEERS_SET_MAX + 1; i++)
		members[i] = (struct manager_address){ .raft_id = 1000 + i,
						       .address = SLICE("127.0.0.1:1") };
	manager_links_set(&h->peers, members, PEERS_SET_MAX + 1);
	CHECK_INT(h->peers.peer_count, PEERS_SET_MAX);
	manager_links_set(&h->peers, NULL, 0);
	CHECK_INT(h->peers.peer_count, 0);
	for (int i = 0; i < PEERS_DIALS_MAX + 4; i++) {
		snprintf(address, sizeof(address), "127.0.0.1:%d", 1 + i);
		manager_links_dial(&h->peers, slice_of(address));
	}
	CHECK_INT(h->peers.dial_count, PEERS_DIALS_MAX);
	WAIT(h, h->peers.dial_count == 0);
	CHECK_INT(h->peers.dial_count, 0);

	CHECK_INT(cluster_port_listen(&h->cluster, slice_of(h->address), NULL), 0);
	for (int i = 0; i < GUESTS; i++) {
		struct guest *g = dial_guest(h, i, hellos[i], HELLO_LEN);

		build_hello(hellos[i], 1 + (uint64_t)i);
		channel_dial(&g->channel, ip_of_v4(loopback_address()), h->port);
		WAIT(h, g->end || g->frames == 2);
		if (!g->end)
			channel_keep(&g->channel, HELLO_MAX);
	}
	CHECK_INT(h->peers.peer_count, PEERS_MAX);
	CHECK_INT(h->guests[PEERS_MAX - 1].frames, 2);
	CHECK_INT(h->guests[PEERS_MAX].end, ERR_UNAVAILABLE);
	/* A closed channel makes room for another one. */
	channel_close(&h->guests[0].channel);
	h->guests[0].end = 1;
	WAIT(h, h->peers.peer_count < PEERS_MAX);
	CHECK_INT(h->peers.peer_count, PEERS_MAX - 1);
	host_close(h);
}
