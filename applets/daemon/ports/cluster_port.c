/*
 * Implements cluster_port.h. A channel is handed over from inside its own frame callback: its new
 * owner receives all later frames, and its end.
 */
#include "applets/daemon/ports/cluster_port.h"
#include <assert.h>
#include <string.h>
#include <unistd.h>
#include "base/buf.h"
#include "base/mem.h"
#include "io/log.h"
#include "io/sock.h"
#include "applets/daemon/ports/dual_stack.h"

struct port_guest {
	struct cluster_port *port;
	struct port_guest *next, *previous;
	struct channel *channel;
	uint64_t id;		/* id of its request for a certificate; 0: its first frame has not
				 * arrived */
	uint64_t since_ms;
	struct ip address;
	int answered;
};

static int on_guest_frame(struct channel *c, struct slice body);
static void on_guest_open(struct channel *c);
static void on_guest_end(struct channel *c, int err, const struct errmsg *why);

static struct port_guest *guest_new(struct cluster_port *p)
{
	struct port_guest *g = mem_new(sizeof(*g));

	g->port = p;
	g->channel = mem_new(sizeof(*g->channel));
	g->channel->context = g;
	g->channel->ready = on_guest_open;
	g->channel->frame = on_guest_frame;
	g->channel->ended = on_guest_end;
	channel_init(g->channel, p->loop, p->channels, GREETING_MAX);
	channel_enter(g->channel, LANE_STRANGERS);
	g->previous = p->last_guest;
	if (g->previous)
		g->previous->next = g;
	else
		p->guests = g;
	p->last_guest = g;
	p->stranger_count++;
	g->since_ms = loop_now_ms(p->loop);
	return g;
}

/* Frees a stranger's place, and accepts the next connection. */
static void stranger_goes(struct cluster_port *p)
{
	p->stranger_count--;
	if (!p->accept_timer.place)
		return;
	loop_timer_clear(p->loop, &p->accept_timer);
	dual_stack_rewatch(p->loop, &p->listener, &p->twin, EPOLLIN);
}

/* Frees the struct; the channel has a new owner, or is closed. */
static void guest_free(struct port_guest *g)
{
	struct cluster_port *p = g->port;

	if (g->previous)
		g->previous->next = g->next;
	else
		p->guests = g->next;
	if (g->next)
		g->next->previous = g->previous;
	else
		p->last_guest = g->previous;
	if (g->id)
		p->enrol_count--;
	else
		stranger_goes(p);
	mem_free(g);
}

static void guest_route_close(struct port_guest *g)
{
	channel_close(g->channel);
	mem_free(g->channel);
	guest_free(g);
}

static void log_refused(const char *why)
{
	log_printf(LOG_WARNING, "cluster port: a connection was refused: %s", why);
}

/* ---- the first frame ---- */

static int check_managers_unit(const struct cluster_port *p, struct channel *c)
{
	if (*channel_peer_name(c) &&
	    (!p->manager_unit || strcmp(channel_peer_unit(c), p->manager_unit) == 0))
		return 0;
	return errmsg_set(&c->why, ERR_DENIED, "it claims to be a manager, but does not have a "
			  "manager's certificate");
}

static int take_leaders_call(const struct cluster_port *p, struct channel *c, struct slice address)
{
	if (check_managers_unit(p, c) < 0)
		return ERR_DENIED;
	if (p->handler->call)
		p->handler->call(p->handler->context, channel_peer_name(c), address);
	return ERR_UNAVAILABLE;
}

static int take_manager(struct port_guest *g, const struct hello *h)
{
	struct cluster_port *p = g->port;
	struct channel *c = g->channel;
	int err;

	if (!p->handler->manager)
		return ERR_UNAVAILABLE;
	if (check_managers_unit(p, c) < 0)
		return ERR_DENIED;
	err = p->handler->manager(p->handler->context, c, h);
	if (err == 0) {
		channel_enter(c, LANE_NONE);
		guest_free(g);
	}
	return err;
}

static int take_agent(struct port_guest *g, struct ip address)
{
	struct cluster_port *p = g->port;
	struct channel *c = g->channel;
	int err;

	if (!p->handler->agent)
		return errmsg_set(&c->why, ERR_UNSUPPORTED, "this node does not accept agents");
	if (channel_peer_name(c)[0] == '\0')
		return errmsg_set(&c->why, ERR_DENIED, "it claims to be a node's agent, but has no "
				  "certificate");
	err = p->handler->agent(p->handler->context, c, address);
	if (err == 0)
		guest_free(g);
	return err;
}

/* Closes the oldest connection that has its answer. Returns 0 if no connection has its answer. */
static int end_an_answered(struct cluster_port *p)
{
	struct port_guest *g = p->guests;

	while (g && !g->answered)
		g = g->next;
	if (g)
		guest_route_close(g);
	return g != NULL;
}

static int take_enrol(struct port_guest *g, struct slice request)
{
	struct cluster_port *p = g->port;
	struct channel *c = g->channel;

	if (!p->handler->enrol)
		return errmsg_set(&c->why, ERR_UNSUPPORTED, "this node does not issue "
							    "certificates");
	if (p->enrol_count == PORT_ENROLS_MAX && !end_an_answered(p))
		return errmsg_set(&c->why, ERR_LIMIT, "too many nodes wait for a certificate");
	g->id = p->handler->draw(p->handler->context);
	stranger_goes(p);
	p->enrol_count++;
	channel_limit(c, PORT_ENROL_MS);
	loop_charge(p->loop, LANE_STRANGERS, PORT_ENROL_US);
	p->handler->enrol(p->handler->context, g->id, channel_peer_name(c), request);
	return 0;
}

static int on_guest_frame(struct channel *c, struct slice body)
{
	struct port_guest *g = c->context;
	struct slice request;
	struct hello h;
	uint32_t version;
	int err;

	if (g->id)
		return errmsg_set(&c->why, ERR_CORRUPT, "it sent more than a request for a "
							"certificate");
	if (slice_has_prefix(body, TRANSFER_GREETING) && *channel_peer_name(c) &&
	    g->port->handler->transfer) {
		g->port->handler->transfer(g->port->handler->context, c,
					   slice_skip(body, strlen(TRANSFER_GREETING)));
		return ERR_UNAVAILABLE;
	}
	if (slice_has_prefix(body, CALL_GREETING))
		return take_leaders_call(g->port, c, slice_skip(body, strlen(CALL_GREETING)));
	if (enrol_parse(body, &request))
		return take_enrol(g, request);
	if (slice_is(body, WAITING_GREETING))
		return take_agent(g, WAITING_ADDRESS);
	err = agent_hello_parse(body, &version);
	if (err == 0)
		return take_agent(g, channel_peer_address(c));
	if (err == ERR_UNSUPPORTED)
		return hello_refuse(&c->why, "agents", version, AGENT_VERSION);
	err = hello_parse(body, &h);
	if (err == 0)
		return take_manager(g, &h);
	if (err == ERR_UNSUPPORTED)
		return hello_refuse(&c->why, "managers", h.version, HELLO_VERSION);
	return errmsg_set(&c->why, err, "it is neither a manager nor a node");
}

static void on_guest_open(struct channel *c)
{
	struct port_guest *g = c->context;
	uint8_t bytes[HELLO_LEN];
	struct hello h;

	g->port->handler->hello(g->port->handler->context, &h);
	hello_build(bytes, &h);
	channel_send(c, (struct slice){ (char *)bytes, HELLO_LEN });
}

static void on_guest_end(struct channel *c, int err, const struct errmsg *why)
{
	struct port_guest *g = c->context;

	/* Not errors: two managers dialed each other at the same time, the other end left without a
	 * message, or it has its answer. */
	if (err != ERR_EXISTS && err != ERR_UNAVAILABLE && !g->answered)
		log_refused(why->text[0] ? why->text : err_text(err));
	guest_free(g);
	mem_free(c);
}

int cluster_port_enrolled(struct cluster_port *p, uint64_t id, int status, struct slice answer)
{
	struct port_guest *g = p->guests;
	struct buf body;

	while (g && g->id != id)
		g = g->next;
	if (id == 0 || !g)
		return 0;
	if (g->answered)
		return 1;
	g->answered = 1;
	if (status >= 400)
		log_printf(LOG_WARNING, "cluster port: certificate refused: %.*s",
			   SLICE_ARGS(slice_trim(answer)));
	buf_init(&body, ENROL_ANSWER_HEAD + answer.len);
	enrol_answer_build(&body, status, answer);
	channel_send(g->channel, buf_slice(&body));
	channel_flush(g->channel);
	channel_limit(g->channel, PORT_LINGER_MS);
	buf_done(&body);
	return 1;
}

/* ---- listening ---- */

static void resume_listener(struct loop_timer *t)
{
	struct cluster_port *p = t->context;

	dual_stack_rewatch(p->loop, &p->listener, &p->twin, EPOLLIN);
}

/* Stops accepting until when_ms. EPOLLPRI never occurs; with EPOLLIN, epoll would report the
 * listener continuously. */
static void accept_at(struct cluster_port *p, uint64_t when_ms)
{
	dual_stack_rewatch(p->loop, &p->listener, &p->twin, EPOLLPRI);
	loop_timer_set(p->loop, &p->accept_timer, when_ms);
}

static uint32_t count_strangers(const struct cluster_port *p, struct ip address)
{
	uint32_t count = 0;

	for (const struct port_guest *g = p->guests; g; g = g->next)
		count += !g->id && ip_equal(g->address, address);
	return count;
}

/* Returns the stranger to close: the oldest one from the address with the most strangers. */
static struct port_guest *next_to_go(const struct cluster_port *p)
{
	struct port_guest *found = NULL;
	uint32_t most = 0;

	for (struct port_guest *g = p->guests; g; g = g->next) {
		uint32_t count = g->id ? 0 : count_strangers(p, g->address);

		if (count > most) {
			most = count;
			found = g;
		}
	}
	return found;
}

/* Returns 1 if the next connection must wait: no address has more than half of the places. It waits
 * until a place is free, or the oldest stranger's time is over. */
static int must_keep_waiting(struct cluster_port *p)
{
	const struct port_guest *g;

	if (p->stranger_count < PORT_STRANGERS_MAX)
		return 0;
	g = next_to_go(p);
	if (count_strangers(p, g->address) > PORT_STRANGERS_MAX / 2 ||
	    loop_now_ms(p->loop) >= g->since_ms + PORT_STRANGER_MS)
		return 0;
	accept_at(p, g->since_ms + PORT_STRANGER_MS);
	return 1;
}

/*
 * Makes room for a connection from that address. Returns 0 if the address already has the most
 * strangers: then close the connection. If it waited, later connections would have to wait too, and
 * one host could keep out all others.
 */
static int admit_address(struct cluster_port *p, struct ip address)
{
	struct port_guest *g;

	if (p->stranger_count < PORT_STRANGERS_MAX)
		return 1;
	g = next_to_go(p);
	if (loop_now_ms(p->loop) < g->since_ms + PORT_STRANGER_MS &&
	    count_strangers(p, address) + 1 >= count_strangers(p, g->address))
		return 0;
	log_refused("too many connections wait for their first message");
	guest_route_close(g);
	return 1;
}

static void on_accept(struct loop_watch *w, uint32_t events)
{
	struct cluster_port *p = w->context;

	(void)events;
	for (int i = 0; i < PORT_ACCEPT_TURN && !must_keep_waiting(p); i++) {
		int fd = sock_accept(w->fd);
		struct ip address;
		struct port_guest *g;

		if (fd == ERR_LIMIT || fd == ERR_IO)
			accept_at(p, loop_now_ms(p->loop) + PORT_ACCEPT_AGAIN_MS);
		if (fd < 0)
			return;
		address = ip_client(sock_peer_address(fd));
		if (!admit_address(p, address)) {
			log_refused("too many connections from its host wait for their first "
				    "message");
			close(fd);
			continue;
		}
		g = guest_new(p);
		g->address = address;
		channel_take(g->channel, fd);
	}
}

int cluster_port_listen(struct cluster_port *p, struct slice address, struct errmsg *msg)
{
	struct ip host;
	uint16_t port = 0;
	int fd;

	if (ip_parse_port(address, &host, &port) < 0)
		return errmsg_set(msg, ERR_INVALID, "%.*s: must be ADDRESS:PORT, with an IP "
				  "address", SLICE_ARGS(address));
	fd = p->awaits_address ? sock_bind_ahead(host, port, 1, msg) :
				 sock_listen_tcp(host, port, msg);
	if (fd < 0)
		return errmsg_prefix(msg, fd, "%.*s", SLICE_ARGS(address));
	if (loop_watch(p->loop, &p->listener, fd, EPOLLIN) == 0) {
		(void)cluster_port_reach(p, IPV6_CLOSED, NULL);	/* closing cannot fail */
		return 0;
	}
	close(fd);
	return errmsg_set(msg, ERR_IO, "%.*s: cannot be watched", SLICE_ARGS(address));
}

int cluster_port_reach(struct cluster_port *p, enum ipv6_reach reach, struct errmsg *msg)
{
	return dual_stack_follow(p->loop, &p->listener, &p->twin, reach, msg);
}

void cluster_port_init(struct cluster_port *p, struct loop *l,
		       const struct cluster_port_handler *handler,
		       const struct channel_config *channels, const char *manager_unit)
{
	*p = (struct cluster_port){ .loop = l, .handler = handler, .channels = channels,
			    .manager_unit = manager_unit };
	p->listener = (struct loop_watch){ .call = on_accept, .context = p, .fd = -1,
					   .lane = LANE_STRANGERS };
	p->accept_timer = (struct loop_timer){ .call = resume_listener, .context = p };
}

void cluster_port_done(struct cluster_port *p)
{
	while (p->guests)
		guest_route_close(p->guests);
	loop_timer_clear(p->loop, &p->accept_timer);
	if (!p->listener.events)
		return;
	loop_unwatch(p->loop, &p->listener);
	close(p->listener.fd);
	(void)cluster_port_reach(p, IPV6_CLOSED, NULL);	/* closing cannot fail */
}
