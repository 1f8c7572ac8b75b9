/* The cluster port: the first frame decides who may stay, and unknown clients use only limited
 * resources. */
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/clock.h"
#include "io/sock.h"
#include "io_nodes.h"
#include "loopback.h"
#include "applets/lib/model/session.h"
#include "unit.h"

/* A channel that the test controls: sends one frame after receiving the hello. */
struct guest {
	struct channel channel;
	struct slice says;
	struct buf heard;	/* everything received after the hello */
	int frames, end;
};

static void ignore_guest_ready(struct channel *c)
{
	(void)c;
}

static int hear_guest_frame(struct channel *c, struct slice body)
{
	struct guest *g = c->context;

	if (g->frames++ > 0) {
		buf_add_slice(&g->heard, body);
		return 0;
	}
	channel_keep(c, 1 << 16);	/* no time limit on this end */
	if (g->says.data)
		channel_send(c, g->says);
	channel_flush(c);
	return 0;
}

static void hear_guest_end(struct channel *c, int err, const struct errmsg *why)
{
	(void)why;
	((struct guest *)c->context)->end = err;
}

static void guest_dial(struct guest *g, struct nodes *s, struct nodes_who *who, struct slice says)
{
	*g = (struct guest){ .says = says };
	buf_init(&g->heard, 1 << 16);
	g->channel.context = g;
	g->channel.ready = ignore_guest_ready;
	g->channel.frame = hear_guest_frame;
	g->channel.ended = hear_guest_end;
	channel_init(&g->channel, &s->loop, &who->config, 1 << 16);
	channel_dial(&g->channel, ip_of_v4(nodes_address()), s->managers[0].number);
}

static void guest_done(struct guest *g)
{
	if (!g->end)
		channel_close(&g->channel);
	buf_done(&g->heard);
}

static struct slice hello_bytes(uint8_t bytes[HELLO_LEN], uint64_t id)
{
	struct hello h = { .id = id, .boot = 1, .turn = 1 };

	hello_build(bytes, &h);
	return (struct slice){ (char *)bytes, HELLO_LEN };
}

/* Opens the test's own socket. */
static int connect_stranger(struct nodes *s)
{
	int fd = sock_connect_tcp(ip_of_v4(nodes_address()), s->managers[0].number, NULL);
	struct pollfd p = { .fd = fd, .events = POLLOUT };

	if (fd < 0 || poll(&p, 1, 60000) != 1)
		abort();
	return fd;
}

TEST(a_manager_is_given_away_and_goes_on_speaking)
{
	struct nodes *s = nodes_open();
	struct manager_end *m = &s->managers[0];
	uint8_t bytes[HELLO_LEN];
	struct guest g;

	guest_dial(&g, s, &s->manager, hello_bytes(bytes, 7));
	NODES_WAIT(s, s->held);
	CHECK_STR(buf_str(&m->story), "manager:7 ");
	CHECK(!m->port.guests && m->port.stranger_count == 0);
	channel_keep(s->held, 1000);
	channel_send(&g.channel, SLICE("more"));
	channel_flush(&g.channel);
	NODES_WAIT(s, m->story.len > 10);
	CHECK_STR(buf_str(&m->story), "manager:7 held:more ");
	guest_done(&g);
	NODES_WAIT(s, !s->held);
	CHECK(!s->held);
	nodes_close(s);
}

TEST(an_unwanted_channel_is_closed)
{
	struct nodes *s = nodes_open();
	uint8_t bytes[HELLO_LEN];
	struct guest g;

	guest_dial(&g, s, &s->manager, hello_bytes(bytes, 9));
	NODES_WAIT(s, g.end);
	CHECK_INT(g.end, ERR_UNAVAILABLE);
	CHECK_STR(buf_str(&s->managers[0].story), "manager:9 ");
	CHECK(!s->managers[0].port.guests);
	guest_done(&g);
	nodes_close(s);
}

TEST(the_certificate_decides_the_role)
{
	struct nodes *s = nodes_open();
	uint8_t bytes[HELLO_LEN], agent[AGENT_LEN];
	struct guest guests[3];

	agent_hello_build(agent);
	guest_dial(&guests[0], s, &s->worker, hello_bytes(bytes, 7));
	guest_dial(&guests[1], s, &s->stranger, (struct slice){ (char *)agent, AGENT_LEN });
	NODES_WAIT(s, guests[0].end && guests[1].end);
	guest_dial(&guests[2], s, &s->stranger, hello_bytes(bytes, 7));
	NODES_WAIT(s, guests[2].end);
	for (int i = 0; i < 3; i++) {
		CHECK_INT(guests[i].end, ERR_UNAVAILABLE);
		CHECK_INT(guests[i].frames, 1);
		guest_done(&guests[i]);
	}
	CHECK_STR(buf_str(&s->managers[0].story), "");
	CHECK(!s->managers[0].port.guests);
	nodes_close(s);
}

TEST(an_invalid_first_frame_closes_the_connection)
{
	static char large[GREETING_MAX + 1] = "SWCR";
	const struct slice says[] = {
		SLICE("GET / HTTP/1.1"), SLICE("SW"), SLICE("SWC"), SLICE("SWAG\2\0\0\0"),
		SLICE("SWAG\1\0\0"), SLICE("SWBX\2\0\0\0"), SLICE(""), { large, sizeof(large) },
	};
	struct nodes *s = nodes_open();
	struct guest g;

	for (size_t i = 0; i < sizeof(says) / sizeof(says[0]); i++) {
		guest_dial(&g, s, &s->manager, says[i]);
		NODES_WAIT(s, g.end);
		CHECK_INT(g.end, ERR_UNAVAILABLE);
		CHECK_INT(g.frames, 1);
		CHECK(!s->managers[0].port.guests);
		guest_done(&g);
	}
	CHECK_STR(buf_str(&s->managers[0].story), "");
	CHECK_INT(s->managers[0].port.enrol_count, 0);
	nodes_close(s);
}

TEST(plain_http_is_closed_at_once)
{
	struct nodes *s = nodes_open();
	int http = connect_stranger(s), silent = connect_stranger(s);

	CHECK_INT(send(http, "GET / HTTP/1.1\r\n\r\n", 18, MSG_NOSIGNAL), 18);
	NODES_WAIT(s, loopback_is_closed(http));
	CHECK(loopback_is_closed(http));
	CHECK(!loopback_is_closed(silent));
	CHECK_INT(s->managers[0].port.stranger_count, 1);
	close(http);
	close(silent);
	nodes_close(s);
}

TEST(handshakes_that_are_slow_are_bounded_in_number)
{
	enum { COUNT = 300 };
	struct nodes *s = nodes_open();
	struct cluster_port *p = &s->managers[0].port;
	uint8_t bytes[HELLO_LEN];
	struct guest g, asks;
	int fds[COUNT], closed = 0;
	uint64_t full_ms;

	/* A client that waits for a certificate no longer counts as unknown: it keeps its place. */
	guest_dial(&asks, s, &s->stranger, SLICE("SWCRtext"));
	NODES_WAIT(s, p->enrol_count);
	for (int i = 0; i < COUNT; i++) {
		fds[i] = connect_stranger(s);
		/* An incomplete TLS record. */
		CHECK_INT(send(fds[i], "\26\3\1\1\0", 5, MSG_NOSIGNAL), 5);
		loop_turn(&s->loop, 0, NULL);
		CHECK(p->stranger_count <= PORT_STRANGERS_MAX);
	}
	NODES_WAIT(s, p->stranger_count == PORT_STRANGERS_MAX);
	CHECK_INT(p->stranger_count, PORT_STRANGERS_MAX);
	full_ms = clock_now_ms();
	NODES_WAIT(s, clock_now_ms() > full_ms + PORT_STRANGER_MS);
	guest_dial(&g, s, &s->manager, hello_bytes(bytes, 7));
	NODES_WAIT(s, s->held);
	CHECK(s->held);
	for (int i = 0; i < COUNT; i++)
		closed += loopback_is_closed(fds[i]);
	CHECK(closed > COUNT - PORT_STRANGERS_MAX);
	CHECK_INT(p->enrol_count, 1);
	CHECK_INT(asks.end, 0);
	for (int i = 0; i < COUNT; i++)
		close(fds[i]);
	guest_done(&g);
	guest_done(&asks);
	nodes_close(s);
}

/* To the port, 127.0.0.2 is another host. */
TEST(one_host_cannot_keep_others_out)
{
	enum { COUNT = 1000 };
	struct sockaddr_in other = { .sin_family = AF_INET,
				     .sin_addr.s_addr = htonl(0x7f000002) };
	struct nodes *s = nodes_open();
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(s->managers[0].number),
				  .sin_addr.s_addr = htonl(nodes_address()) };
	int fds[COUNT], fd = socket(AF_INET, SOCK_STREAM, 0);

	for (int i = 0; i < COUNT; i++)
		fds[i] = connect_stranger(s);
	CHECK_INT(bind(fd, (struct sockaddr *)&other, sizeof(other)), 0);
	CHECK_INT(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
	/* All earlier clients have a place or are closed. */
	NODES_WAIT(s, loopback_is_closed(fds[COUNT - 1]));
	CHECK(loopback_is_closed(fds[COUNT - 1]));
	for (int i = 0; i < 5; i++)
		nodes_turn(s);
	CHECK(!loopback_is_closed(fd));
	for (int i = 0; i < COUNT; i++)
		close(fds[i]);
	close(fd);
	nodes_close(s);
}

TEST(a_certificate_request_is_answered_once)
{
	struct nodes *s = nodes_open();
	struct manager_end *m = &s->managers[0];
	struct guest g, named;
	uint64_t since_ms;

	guest_dial(&g, s, &s->stranger, SLICE("SWCR{}"));
	NODES_WAIT(s, m->enrol == 1);
	guest_dial(&named, s, &s->worker, SLICE("SWCR{}"));
	NODES_WAIT(s, m->enrol == 2);
	CHECK_STR(buf_str(&m->story), "enrol::{} enrol:worker1:{} ");
	CHECK_INT(m->port.enrol_count, 2);
	CHECK_INT(m->port.stranger_count, 0);
	cluster_port_enrolled(&m->port, 0, 200, SLICE("not this"));
	cluster_port_enrolled(&m->port, 77, 200, SLICE("nor this"));
	cluster_port_enrolled(&m->port, 1, 403, SLICE("no"));
	cluster_port_enrolled(&m->port, 1, 200, SLICE("yes"));
	NODES_WAIT(s, g.heard.len);
	CHECK_INT(g.heard.len, 4);
	CHECK(memcmp(g.heard.data, "\223\1no", 4) == 0);
	/* The client does not leave by itself: the port closes it. */
	since_ms = clock_now_ms();
	NODES_WAIT(s, g.end);
	CHECK_INT(g.end, ERR_UNAVAILABLE);
	CHECK(clock_now_ms() - since_ms < 3 * PORT_LINGER_MS);
	/* The other client waits; it may send only one request. */
	CHECK_INT(named.end, 0);
	channel_send(&named.channel, SLICE("SWCR{}"));
	channel_flush(&named.channel);
	NODES_WAIT(s, named.end);
	CHECK_INT(named.end, ERR_UNAVAILABLE);
	CHECK_INT(m->port.enrol_count, 0);
	guest_done(&g);
	guest_done(&named);
	nodes_close(s);
}

/* Ends the time of all clients that wait after their handshake. Returns their number. */
static uint32_t end_those_who_wait(struct nodes *s)
{
	uint64_t now_ms = loop_now_ms(&s->loop);
	struct loop_timer *found[PORT_ENROLS_MAX + 1];
	uint32_t n = 0;

	for (uint32_t i = 0; i < s->loop.timer_count && n <= PORT_ENROLS_MAX; i++)
		if (s->loop.heap[i]->deadline_ms > now_ms + CHANNEL_SHAKE_MS &&
		    s->loop.heap[i]->deadline_ms <= now_ms + PORT_ENROL_MS)
			found[n++] = s->loop.heap[i];
	for (uint32_t i = 0; i < n; i++)
		loop_timer_set(&s->loop, found[i], 1);
	return n;
}

TEST(the_number_of_waiting_certificate_requests_is_limited)
{
	struct nodes *s = nodes_open();
	struct cluster_port *p = &s->managers[0].port;
	struct guest *guests = mem_new((PORT_ENROLS_MAX + 1) * sizeof(*guests));

	for (int i = 0; i <= PORT_ENROLS_MAX; i++) {
		guest_dial(&guests[i], s, &s->worker, SLICE("SWCR{}"));
		NODES_WAIT(s, s->managers[0].enrol == (uint64_t)i + 1 || guests[i].end);
	}
	CHECK_INT(p->enrol_count, PORT_ENROLS_MAX);
	CHECK_INT(guests[PORT_ENROLS_MAX].end, ERR_UNAVAILABLE);
	CHECK_INT(guests[0].end, 0);
	/* A client that stays after its answer makes room for another one. */
	cluster_port_enrolled(p, 2, 400, SLICE("no"));
	NODES_WAIT(s, guests[1].heard.len);
	guest_done(&guests[PORT_ENROLS_MAX]);
	guest_dial(&guests[PORT_ENROLS_MAX], s, &s->worker, SLICE("SWCR{}"));
	NODES_WAIT(s, guests[1].end);
	CHECK_INT(s->managers[0].enrol, PORT_ENROLS_MAX + 1);
	CHECK_INT(guests[PORT_ENROLS_MAX].end, 0);
	CHECK_INT(p->enrol_count, PORT_ENROLS_MAX);
	/* Without an answer there is a time limit, too: checks only that. */
	CHECK_INT(end_those_who_wait(s), PORT_ENROLS_MAX);
	NODES_WAIT(s, !p->guests && guests[0].end);
	CHECK_INT(p->enrol_count, 0);
	CHECK_INT(guests[0].end, ERR_UNAVAILABLE);
	for (int i = 0; i <= PORT_ENROLS_MAX; i++)
		guest_done(&guests[i]);
	mem_free(guests);
	nodes_close(s);
}

/* Connects as a node's agent that the test controls, and sends its hello. */
static void dial_as_agent(struct guest *g, struct nodes *s)
{
	static uint8_t hello[AGENT_LEN];

	s->managers[0].agents.period_ms = NODES_WAIT_MS;	/* this agent sends no heartbeats */
	agent_hello_build(hello);
	guest_dial(g, s, &s->worker, (struct slice){ (char *)hello, AGENT_LEN });
	NODES_WAIT(s, g->frames == 2);
}

static size_t count_words(struct buf *story, const char *word)
{
	size_t count = 0;

	for (const char *at = buf_str(story); (at = strstr(at, word)); at++)
		count++;
	return count;
}

TEST(a_flood_of_messages_waits_for_its_share_and_is_heard_whole)
{
	enum { COUNT = 2000, IN_A_TURN = 100 };
	struct nodes *s = nodes_open();
	struct buf *story = &s->managers[0].story;
	size_t heard = 0, most = 0;
	struct guest g;

	dial_as_agent(&g, s);
	for (int i = 0; i < COUNT; i++)
		channel_send_kind(&g.channel, 'M', SLICE("x"));
	channel_flush(&g.channel);
	for (uint64_t end_ms = clock_now_ms() + NODES_WAIT_MS;
	     heard < COUNT && clock_now_ms() < end_ms;) {
		size_t now;

		nodes_turn(s);
		now = count_words(story, "1:x ");
		most = now - heard > most ? now - heard : most;
		heard = now;
	}
	CHECK_INT(heard, COUNT);
	CHECK(most <= IN_A_TURN);
	guest_done(&g);
	nodes_close(s);
}

TEST(messages_that_have_come_in_part_share_one_memory)
{
	enum { COUNT = CHANNEL_UNFINISHED_MAX / SESSION_REPORT_MAX + 1 };
	struct nodes *s = nodes_open();
	struct channel_memory *m = &s->managers[0].agents.memory;
	struct slice large = { mem_new(SESSION_REPORT_MAX), SESSION_REPORT_MAX };
	struct guest g[COUNT], small;
	size_t most = 0;
	int ended = 0;

	dial_as_agent(&small, s);
	for (int i = 0; i < COUNT; i++)
		dial_as_agent(&g[i], s);
	for (int i = 0; i < COUNT; i++) {
		channel_send_kind(&g[i].channel, 'M', large);
		g[i].channel.out.len--;		/* the last byte never comes */
		channel_flush(&g[i].channel);
	}
	channel_send_kind(&small.channel, 'M', SLICE("small"));
	channel_flush(&small.channel);
	for (uint64_t end_ms = clock_now_ms() + NODES_WAIT_MS;
	     ended == 0 && clock_now_ms() < end_ms;) {
		nodes_turn(s);
		most = m->bytes > most ? m->bytes : most;
		ended = 0;
		for (int i = 0; i < COUNT; i++)
			ended += g[i].end != 0;
	}
	CHECK(ended > 0);
	CHECK(most <= CHANNEL_UNFINISHED_MAX);
	NODES_WAIT(s, strstr(buf_str(&s->managers[0].story), "1:small "));
	CHECK(strstr(buf_str(&s->managers[0].story), "1:small "));
	CHECK_INT(small.end, 0);
	for (int i = 0; i < COUNT; i++)
		guest_done(&g[i]);
	guest_done(&small);
	mem_free((char *)(uintptr_t)large.data);
	nodes_close(s);
}
