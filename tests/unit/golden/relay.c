/* Implements relay.h. */
#include "relay.h"
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "base/bytes.h"
#include "golden.h"
#include "io/sock.h"
#include "scratch.h"
#include "unit.h"

enum { RELAY_PORT = 23770, TURN_MS = 10 };

static void on_side_ready(struct channel *c)
{
	struct relay_side *side = c->context;

	side->is_open = 1;
	channel_keep(c, GOLDEN_MAX);
}

static int on_side_frame(struct channel *c, struct slice body)
{
	struct relay_side *side = c->context;

	frames_add(&side->said, body);
	return 0;
}

static void on_side_ended(struct channel *c, int err, const struct errmsg *why)
{
	struct relay_side *side = c->context;

	(void)err;
	(void)why;
	side->is_open = side->is_used = 0;
}

static void begin_side(struct relay *r, struct relay_side *side, const struct nodes_who *who)
{
	channel_init(&side->channel, &r->nodes->loop, &who->config, GOLDEN_MAX);
	side->channel.context = side;
	side->channel.ready = on_side_ready;
	side->channel.frame = on_side_frame;
	side->channel.ended = on_side_ended;
	side->is_used = 1;
}

void relay_open(struct relay *r)
{
	uint32_t a = nodes_address();

	*r = (struct relay){ .nodes = nodes_open() };
	r->listener = sock_listen_tcp(ip_of_v4(a), RELAY_PORT, NULL);
	if (r->listener < 0)
		abort();
	(void)snprintf(r->address, sizeof(r->address), "%u.%u.%u.%u:%d", a >> 24, a >> 16 & 255,
		       a >> 8 & 255, a & 255, RELAY_PORT);
	buf_init(&r->client.said, GOLDEN_MAX);
	buf_init(&r->server.said, GOLDEN_MAX);
}

void relay_close(struct relay *r)
{
	if (r->client.is_used)
		channel_close(&r->client.channel);
	if (r->server.is_used)
		channel_close(&r->server.channel);
	close(r->listener);
	buf_done(&r->client.said);
	buf_done(&r->server.said);
	nodes_close(r->nodes);
}

static void pass_frames(struct relay_side *from, struct relay_side *to)
{
	while (to->is_open && from->passed_bytes < from->said.len) {
		const char *frame = from->said.data + from->passed_bytes;
		uint32_t n = bytes_get_u32(frame);

		channel_send(&to->channel, (struct slice){ frame + FRAMES_HEAD, n });
		channel_flush(&to->channel);
		from->passed_bytes += FRAMES_HEAD + n;
	}
}

void relay_turn(struct relay *r)
{
	struct nodes *s = r->nodes;
	int fd = r->server.said.len ? -1 : sock_accept(r->listener);

	if (fd >= 0) {
		begin_side(r, &r->client, &s->manager);
		channel_take(&r->client.channel, fd);
		begin_side(r, &r->server, &s->worker);
		channel_dial(&r->server.channel, ip_of_v4(nodes_address()), s->managers[0].number);
	}
	pass_frames(&r->client, &r->server);
	pass_frames(&r->server, &r->client);
	agent_server_flush(&s->managers[0].agents);
	agent_client_flush(&s->agent);
	if (loop_turn(&s->loop, TURN_MS, NULL) < 0)
		abort();
}

void relay_check(struct relay *r, const char *name)
{
	struct slice answers = buf_slice(&r->server.said);
	char file[SCRATCH_PATH];

	(void)snprintf(file, sizeof(file), "%s.client", name);
	(void)golden_check(golden_of_agents(file), buf_slice(&r->client.said));
	CHECK(answers.len > FRAMES_HEAD);
	(void)snprintf(file, sizeof(file), "%s.server", name);
	(void)golden_check(golden_of_agents(file),
			   slice_skip(answers, FRAMES_HEAD + bytes_get_u32(answers.data)));
}
