/*
 * Implements manager_links.h.
 *
 * A peer is a raft id that is in the set or has a connection. A link is one channel, from the first
 * byte until it ends. A peer has at most one open link and one link being dialed.
 *
 * How both ends agree on one connection: the dialing end says hello only if it has no connection at
 * that moment. The dialed end answers, except in two cases. First, it has itself said hello on a
 * link that it dialed, and has the higher id: then the other end answers that one instead. Second,
 * the hello is outdated: its `turn` is lower than that of the connection that is up, from the same
 * process.
 */
#include "applets/daemon/managing/manager_links.h"
#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include "base/mem.h"
#include "applets/lib/net/netmap.h"
#include "io/entropy.h"
#include "io/log.h"

enum link_stage {
	LINK_STRANGER,	/* the other end has not identified itself */
	LINK_OFFERED,	/* we dialed, and answered the other end's hello */
	LINK_UP,
};

struct peer_link {
	struct manager_links *peers;
	struct peer_link *next, *previous;
	struct channel *channel;	/* owned by this struct */
	enum link_stage stage;
	int dialed;
	struct peer *peer;	/* the peer whose `dial` or `link` this is */
	struct ip address;	/* the address that we dialed */
	uint16_t port;
	uint64_t boot, turn;	/* from the other end's newest hello, once the link is up */
};

enum told { TOLD_NOTHING, TOLD_UP, TOLD_DOWN };

struct peer {
	struct manager_links *peers;
	struct peer *next;
	uint64_t id;
	int in_set;
	struct ip address;
	uint16_t port;
	enum told told;
	int logged;			/* the last logged error of dialing since it was up */
	struct peer_link *link;		/* the connection, if it is up */
	struct peer_link *dial;		/* our current attempt to connect */
	uint32_t wait_ms;		/* for the next failure */
	struct loop_timer retry;
};

static void on_retry(struct loop_timer *t);

/* ---- peers ---- */

static struct peer *peer_by_id(const struct manager_links *p, uint64_t id)
{
	struct peer *peer = p->peers;

	while (peer && peer->id != id)
		peer = peer->next;
	return peer;
}

/* Returns NULL if PEERS_MAX peers exist. */
static struct peer *find_or_make(struct manager_links *p, uint64_t id)
{
	struct peer *peer = peer_by_id(p, id);

	if (peer || p->peer_count == PEERS_MAX)
		return peer;
	peer = mem_new(sizeof(*peer));
	peer->peers = p;
	peer->id = id;
	peer->wait_ms = PEERS_RETRY_MIN_MS;
	peer->retry.call = on_retry;
	peer->retry.context = peer;
	peer->next = p->peers;
	p->peers = peer;
	p->peer_count++;
	return peer;
}

/* Frees a peer that is not in the set and has no link. */
static void let_go(struct peer *peer)
{
	struct manager_links *p = peer->peers;
	struct peer **at = &p->peers;

	if (peer->in_set || peer->link || peer->dial)
		return;
	while (*at != peer)
		at = &(*at)->next;
	*at = peer->next;
	p->peer_count--;
	loop_timer_clear(p->loop, &peer->retry);
	mem_free(peer);
}

/* ---- links ---- */

static void await_hello(struct channel *c);
static int on_peer_frame(struct channel *c, struct slice body);
static void on_peer_end(struct channel *c, int err, const struct errmsg *why);

/* Creates a link that owns the channel. */
static struct peer_link *link_new(struct manager_links *p, struct channel *c, int dialed)
{
	struct peer_link *link = mem_new(sizeof(*link));

	link->peers = p;
	link->dialed = dialed;
	link->channel = c;
	c->context = link;
	c->ready = await_hello;
	c->frame = on_peer_frame;
	c->ended = on_peer_end;
	link->previous = p->last_link;
	if (link->previous)
		link->previous->next = link;
	else
		p->links = link;
	p->last_link = link;
	return link;
}

/* Removes the link from all lists, and frees it with its closed channel. */
static void link_free(struct peer_link *link)
{
	struct manager_links *p = link->peers;

	if (link->previous)
		link->previous->next = link->next;
	else
		p->links = link->next;
	if (link->next)
		link->next->previous = link->previous;
	else
		p->last_link = link->previous;
	if (link->dialed && !link->peer)
		p->dial_count--;
	if (link->peer && link->peer->link == link)
		link->peer->link = NULL;
	if (link->peer && link->peer->dial == link)
		link->peer->dial = NULL;
	mem_free(link->channel);
	mem_free(link);
}

static void link_close(struct peer_link *link)
{
	channel_close(link->channel);
	link_free(link);
}

void manager_links_hello(struct manager_links *p, struct hello *h)
{
	*h = (struct hello){ .version = HELLO_VERSION, .id = p->id, .boot = p->boot,
			     .turn = ++p->turn };
}

static void say_hello(struct peer_link *link)
{
	uint8_t bytes[HELLO_LEN];
	struct hello h;

	manager_links_hello(link->peers, &h);
	hello_build(bytes, &h);
	channel_send(link->channel, (struct slice){ (char *)bytes, HELLO_LEN });
}

/* ---- dialing ---- */

static void redial_peer_later(struct peer *peer)
{
	struct manager_links *p = peer->peers;
	uint64_t half = peer->wait_ms / 2;

	if (!peer->in_set || peer->link || peer->dial)
		return;
	loop_timer_set(p->loop, &peer->retry,
		       loop_now_ms(p->loop) + half + rng_below(&p->rng, half + 1));
	peer->wait_ms = peer->wait_ms < PEERS_RETRY_MAX_MS / 2 ? 2 * peer->wait_ms :
								 PEERS_RETRY_MAX_MS;
}

static void dial_peer(struct manager_links *p, struct ip address, uint16_t port, struct peer *peer)
{
	struct channel *c = mem_new(sizeof(*c));
	struct peer_link *link = link_new(p, c, 1);

	channel_init(c, p->loop, p->channels, HELLO_MAX);
	link->address = address;
	link->port = port;
	link->peer = peer;
	if (peer)
		peer->dial = link;
	else
		p->dial_count++;
	channel_dial(link->channel, address, port);
}

static void on_retry(struct loop_timer *t)
{
	struct peer *peer = t->context;

	if (peer->in_set && !peer->link && !peer->dial)
		dial_peer(peer->peers, peer->address, peer->port, peer);
}

/* ---- hello ---- */

/* Makes the link its peer's connection. */
static void go_up(struct peer_link *link, const struct hello *h)
{
	struct peer *peer = link->peer;
	struct manager_links *p = link->peers;
	struct peer_link *old = peer->link;
	uint64_t id = peer->id;

	assert(old != link && link->stage != LINK_UP);
	link->stage = LINK_UP;
	link->boot = h->boot;
	link->turn = h->turn;
	peer->link = link;
	if (peer->dial && peer->dial != link)
		link_close(peer->dial);
	peer->dial = NULL;
	if (old)
		link_close(old);
	peer->told = TOLD_UP;
	peer->logged = 0;
	peer->wait_ms = PEERS_RETRY_MIN_MS;
	loop_timer_clear(p->loop, &peer->retry);
	channel_keep(link->channel, PEERS_MESSAGE_MAX);
	if (old)
		p->handler->down(p->handler->context, id, 0);
	p->handler->up(p->handler->context, id, channel_peer_name(link->channel),
		       channel_peer_number(link->channel));
}

static int check_welcome(const struct manager_links *p, struct channel *c, uint64_t id)
{
	const struct manager_links_handler *h = p->handler;

	if (!h->welcome ||
	    h->welcome(h->context, id, channel_peer_name(c), channel_peer_number(c)))
		return 0;
	return errmsg_set(&c->why, ERR_DENIED, "node %s is not a manager of this swarm, or does "
			  "not have the id %016" PRIx64, channel_peer_name(c), id);
}

int manager_links_take(struct manager_links *p, struct channel *c, const struct hello *h)
{
	struct peer_link *link;
	struct peer *peer;

	if (h->id == p->id)
		return errmsg_set(&c->why, ERR_INVALID, "it is this manager itself, or has the "
							"same id");
	if (check_welcome(p, c, h->id) < 0)
		return ERR_DENIED;
	peer = find_or_make(p, h->id);
	if (!peer)
		return errmsg_set(&c->why, ERR_LIMIT, "too many managers");
	if ((peer->dial && peer->dial->stage == LINK_OFFERED && p->id > h->id) ||
	    (peer->link && peer->link->boot == h->boot && peer->link->turn > h->turn))
		return ERR_EXISTS;
	link = link_new(p, c, 0);
	link->peer = peer;
	say_hello(link);
	channel_flush(c);
	go_up(link, h);
	return 0;
}

/* Answers the hello of an end that we dialed. */
static int answer_hello(struct peer_link *link, const struct hello *h)
{
	struct manager_links *p = link->peers;
	struct peer *peer = link->peer ? link->peer : find_or_make(p, h->id);

	if (!peer)
		return errmsg_set(&link->channel->why, ERR_LIMIT, "too many managers");
	if (peer->id != h->id)
		return errmsg_set(&link->channel->why, ERR_NOT_FOUND,
				  "manager %016" PRIx64 " answers there", h->id);
	/* That attempt may go to an address that the manager has given up. */
	if (peer->dial && peer->dial->channel->stage == CHANNEL_CONNECTING)
		link_close(peer->dial);
	if (peer->link || (peer->dial && peer->dial != link)) {
		let_go(peer);
		return ERR_EXISTS;
	}
	if (!link->peer)
		p->dial_count--;
	link->peer = peer;
	peer->dial = link;
	link->stage = LINK_OFFERED;
	say_hello(link);
	return 0;
}

static int greet_peer(struct peer_link *link, struct slice body)
{
	struct manager_links *p = link->peers;
	struct errmsg *why = &link->channel->why;
	struct hello h;
	int err = hello_parse(body, &h);

	if (err == ERR_UNSUPPORTED)
		return hello_refuse(why, "managers", h.version, HELLO_VERSION);
	if (err < 0)
		return errmsg_set(why, err, "it is not a manager");
	if (p->unit && strcmp(channel_peer_unit(link->channel), p->unit) != 0)
		return errmsg_set(why, ERR_DENIED, "it does not have a manager's certificate");
	if (h.id == p->id)
		return errmsg_set(why, ERR_INVALID, "it is this manager itself, or has the same "
						    "id");
	if (check_welcome(p, link->channel, h.id) < 0)
		return ERR_DENIED;
	if (link->stage == LINK_STRANGER)
		return answer_hello(link, &h);
	if (h.id != link->peer->id)
		return errmsg_set(why, ERR_CORRUPT, "it changed its id");
	go_up(link, &h);
	return 0;
}

/* ---- the channel's callbacks ---- */

/* Does nothing: the dialed end sends first. */
static void await_hello(struct channel *c)
{
	(void)c;
}

static int on_peer_frame(struct channel *c, struct slice body)
{
	struct peer_link *link = c->context;
	struct manager_links *p = link->peers;

	if (link->stage != LINK_UP)
		return greet_peer(link, body);
	p->handler->message(p->handler->context, link->peer->id, body);
	return 0;
}

/* Limits these lines: a manager that wants to join dials the same addresses again and again. */
static void log_dial(struct manager_links *p, const char *at, const char *why)
{
	uint64_t now_ms = loop_now_ms(p->loop);

	if (now_ms < p->log_again_ms)
		return;
	p->log_again_ms = now_ms + PEERS_LOG_EVERY_MS;
	log_printf(LOG_WARNING, "managers: %s: %s", at, why);
}

static void log_end(const struct peer_link *link, int err, const char *why)
{
	struct peer *peer = link->peer;
	char at[IP_TEXT_MAX];

	ip_format_port(link->address, link->port, at);
	if (link->stage == LINK_UP)
		log_printf(LOG_INFO, "managers: connection with %016" PRIx64 " ended: %s",
			   peer->id, why);
	else if (err == ERR_EXISTS)
		return;		/* both managers dialed at the same time */
	else if (!peer)
		log_dial(link->peers, at, why);
	else if (peer->logged != err)
		log_printf(LOG_INFO, "managers: no connection with %016" PRIx64 " at %s: %s",
			   peer->id, at, why);
	if (peer && link->stage != LINK_UP)
		peer->logged = err;
}

static void on_peer_end(struct channel *c, int err, const struct errmsg *why)
{
	struct peer_link *link = c->context;
	struct manager_links *p = link->peers;
	struct peer *peer = link->peer;
	enum link_stage stage = link->stage;
	uint64_t id = peer ? peer->id : 0;
	int unanswered = err == ERR_TIMEOUT && c->stage == CHANNEL_CONNECTING;
	int is_silent = c->is_silent, tell;

	log_end(link, err, why->text[0] ? why->text : err_text(err));
	link_free(link);
	if (!peer)
		return;
	/* The attempt has already taken a second. */
	if (unanswered)
		peer->wait_ms = PEERS_RETRY_MIN_MS;
	/* An offer is refused only in favour of another connection, which then comes up. */
	tell = stage == LINK_UP || (stage == LINK_STRANGER && !peer->link && err != ERR_EXISTS &&
				    peer->told != TOLD_DOWN);
	if (tell)
		peer->told = TOLD_DOWN;
	redial_peer_later(peer);
	let_go(peer);
	if (tell)
		p->handler->down(p->handler->context, id, is_silent);
}

/* ---- functions of manager_links.h ---- */

void manager_links_init(struct manager_links *p, struct loop *l,
			const struct manager_links_handler *handler,
			const struct channel_config *channels, const char *unit, uint64_t id)
{
	uint64_t seed;

	assert(id != 0);
	*p = (struct manager_links){ .loop = l, .handler = handler,
				     .channels = channels, .unit = unit, .id = id };
	entropy_fill(&p->boot, sizeof(p->boot));
	entropy_fill(&seed, sizeof(seed));
	rng_init(&p->rng, seed);
}

void manager_links_done(struct manager_links *p)
{
	manager_links_flush(p);
	while (p->links)
		link_close(p->links);
	while (p->peers) {
		p->peers->in_set = 0;
		let_go(p->peers);
	}
}

static void add_member(struct manager_links *p, const struct manager_address *m)
{
	struct ip address;
	uint16_t port = 0;
	struct peer *peer;

	if (m->raft_id == p->id)
		return;
	if (ip_parse_port(m->address, &address, &port) < 0) {
		log_printf(LOG_ERROR, "managers: %016" PRIx64 " has an invalid address: %.*s",
			   m->raft_id, SLICE_ARGS(m->address));
		return;
	}
	peer = find_or_make(p, m->raft_id);
	if (!peer) {
		log_printf(LOG_ERROR, "managers: too many to connect to");
		return;
	}
	peer->address = address;
	peer->port = port;
	peer->in_set = 1;
	/* From the loop, because connecting may fail at once. */
	if (!peer->link && !peer->dial && !peer->retry.place)
		loop_timer_set(p->loop, &peer->retry, 0);
}

void manager_links_set(struct manager_links *p, const struct manager_address *managers,
		       uint32_t count)
{
	struct peer *next;

	if (count > PEERS_SET_MAX) {
		log_printf(LOG_ERROR, "managers: too many to connect to");
		count = PEERS_SET_MAX;
	}
	for (struct peer *peer = p->peers; peer; peer = peer->next)
		peer->in_set = 0;
	for (uint32_t i = 0; i < count; i++)
		add_member(p, &managers[i]);
	for (struct peer *peer = p->peers; peer; peer = next) {
		next = peer->next;
		if (peer->in_set)
			continue;
		loop_timer_clear(p->loop, &peer->retry);
		let_go(peer);
	}
}

void manager_links_dial(struct manager_links *p, struct slice text)
{
	struct ip address;
	uint16_t port = 0;

	if (ip_parse_port(text, &address, &port) < 0) {
		log_printf(LOG_ERROR, "managers: invalid address: %.*s",
			   SLICE_ARGS(text));
		return;
	}
	for (struct peer_link *link = p->links; link; link = link->next) {
		if (link->dialed && link->stage != LINK_UP && ip_equal(link->address, address) &&
		    link->port == port)
			return;
	}
	if (p->dial_count < PEERS_DIALS_MAX)
		dial_peer(p, address, port, NULL);
}

void manager_links_send(struct manager_links *p, uint64_t id, struct slice body)
{
	struct peer *peer = peer_by_id(p, id);

	assert(body.len <= PEERS_MESSAGE_MAX);
	if (peer && peer->link)
		channel_send(peer->link->channel, body);
}

void manager_links_drop(struct manager_links *p, uint64_t id)
{
	struct peer *peer = peer_by_id(p, id);

	if (peer && peer->link)
		channel_limit(peer->link->channel, PEERS_LINGER_MS);
}

void manager_links_flush(struct manager_links *p)
{
	for (struct peer_link *link = p->links; link; link = link->next)
		channel_flush(link->channel);
}

int manager_links_is_up(const struct manager_links *p, uint64_t id)
{
	const struct peer *peer = peer_by_id(p, id);

	return peer && peer->link;
}
