/*
 * Handshakes, sessions and packets. Implements a part of tunnel.h.
 *
 * A peer has up to three sessions: the current one; the previous one, for packets that are still
 * under way; and the next one, which this node has answered but the peer has not used yet. Only the
 * peer's first packet proves that the answer has arrived, so until then we send with the current
 * session.
 */
#include "applets/tunnel/private.h"
#include <endian.h>
#include <string.h>
#include "base/bytes.h"
#include "base/mem.h"

enum {
	DATA = 4,				/* message type; noise.h has the others */
	HEADER = 16,				/* of a data message */
	PADDING = 16,				/* packets are padded to a multiple of this */
	INDEX_IN_ANSWER = 8, INDEX = 4,		/* offsets of the receiver's index */
	COUNTER = 8,
	IP_HEADER = 20, IP_LENGTH = 2, IP_FROM = 12, IP_TO = 16,
	HELLO_PAUSE_MS = 20,			/* at least, between two handshakes of one peer */
	COOKIE_MS = 120000,			/* the lifetime of cookies */
	WIPE_MS = 3 * TUNNEL_REJECT_MS,
};

/* Nonces must not repeat: long before that, a session has ended. */
static const uint64_t counter_max = UINT64_MAX - (1 << 13);

/* Returns an index by which the peer addresses its messages: the peer's slot, and a number that
 * differs between its sessions. */
static uint32_t new_index(struct tunnel *t, const struct tunnel_peer *p)
{
	t->sessions = t->sessions % 0xffff + 1;
	return t->sessions << 16 | p->slot;
}

static struct tunnel_peer *peer_of_index(const struct tunnel *t, uint32_t index)
{
	uint32_t slot = index & 0xffff;

	return slot < t->slot_count ? t->slots[slot] : NULL;
}

/* Notes that an authentic message was sent or received. */
static void note_contact(struct tunnel *t, struct tunnel_peer *p, uint64_t now_ms)
{
	if (t->is_behind_nat)
		set_timer(t, p, TIMER_NAT, now_ms + t->nat_ms);
}

static void note_received(struct tunnel *t, struct tunnel_peer *p, struct tunnel_endpoint from,
			  uint64_t now_ms)
{
	p->endpoint = from;
	p->traffic.received++;
	p->due_ms[TIMER_SILENCE] = 0;
	note_contact(t, p, now_ms);
}

static void send_to_peer(struct tunnel *t, struct tunnel_peer *p, const uint8_t *message, size_t n,
			 uint64_t now_ms)
{
	p->due_ms[TIMER_ANSWER] = 0;
	p->traffic.sent++;
	note_contact(t, p, now_ms);
	t->send(t->context, p->endpoint, message, n);
}

/* ---- beginning a session ---- */

/* Writes the time as TAI64N, with the kernel's offset. Only the order matters: the peer refuses
 * repeated handshakes. */
static void write_time(uint8_t out[NOISE_TIME_LEN], uint64_t unix_ms)
{
	uint64_t seconds = htobe64((UINT64_C(1) << 62) + 10 + unix_ms / 1000);
	uint32_t ns = htobe32((uint32_t)(unix_ms % 1000) * 1000000);

	memcpy(out, &seconds, sizeof(seconds));
	memcpy(out + sizeof(seconds), &ns, sizeof(ns));
}

void contact_peer(struct tunnel *t, struct tunnel_peer *p, uint64_t now_ms)
{
	uint8_t message[NOISE_HELLO_LEN], time[NOISE_TIME_LEN];
	struct noise_key random;

	if (!ip_is_set(p->endpoint.address) ||
	    (p->begun_ms && now_ms < p->begun_ms + TUNNEL_RETRY_MS))
		return;
	p->begun_ms = now_ms;
	p->first_ms = p->first_ms ? p->first_ms : now_ms;
	p->handshake.own = new_index(t, p);
	t->random(&random, sizeof(random));
	write_time(time, t->epoch_ms + now_ms);
	if (noise_begin(&p->handshake, &t->identity, &p->key, &random, time, message) == 0) {
		noise_sign(message, sizeof(message), &p->key,
			   now_ms < p->cookie_ms ? p->cookie : NULL);
		memcpy(p->signature, message + sizeof(message) - 2 * NOISE_MAC_LEN,
		       sizeof(p->signature));
		send_to_peer(t, p, message, sizeof(message), now_ms);
	}
	/* The random part keeps two nodes from answering each other's handshakes endlessly. */
	set_timer(t, p, TIMER_RETRY, now_ms + TUNNEL_RETRY_MS + random.bytes[0]);
	mem_wipe(&random, sizeof(random));
}

void end_handshake(struct tunnel_peer *p)
{
	mem_wipe(&p->handshake, sizeof(p->handshake));
	p->first_ms = 0;
	p->due_ms[TIMER_RETRY] = 0;
}

static void note_session(struct tunnel *t, struct tunnel_peer *p, struct session *s,
			 uint64_t now_ms)
{
	s->born_ms = now_ms;
	p->is_key_new = 0;
	set_timer(t, p, TIMER_WIPE, now_ms + WIPE_MS);
}

/* ---- packets ---- */

static int is_session_usable(const struct session *s, uint64_t now_ms)
{
	return s->own && now_ms < s->born_ms + TUNNEL_REJECT_MS && s->sent < counter_max;
}

/* Encrypts and sends a packet with the current session. An empty one is a keepalive. */
static void send_packet(struct tunnel *t, struct tunnel_peer *p, struct slice packet,
			uint64_t now_ms)
{
	size_t padded = (packet.len + PADDING - 1) / PADDING * PADDING;
	uint8_t message[TUNNEL_DATAGRAM_MAX];
	struct session *s = &p->current;
	uint8_t nonce[SEAL_NONCE_LEN];

	bytes_put(message, 4, DATA);
	memset(message + HEADER + packet.len, 0, padded - packet.len);
	bytes_put(message + INDEX, 4, s->peer);
	bytes_put(message + COUNTER, 8, s->sent);
	seal_nonce(0, s->sent++, nonce);
	if (packet.len)
		memcpy(message + HEADER, packet.data, packet.len);
	seal_close(&s->keys.send, nonce, SLICE(""),
		   (struct slice){ (const char *)message + HEADER, padded }, message + HEADER);
	send_to_peer(t, p, message, HEADER + padded + SEAL_TAG_LEN, now_ms);
	if (packet.len)
		begin_timer(t, p, TIMER_SILENCE, now_ms + TUNNEL_KEEPALIVE_MS + TUNNEL_RETRY_MS);
	if (p->is_key_new || (s->is_ours && now_ms >= s->born_ms + TUNNEL_REKEY_MS))
		contact_peer(t, p, now_ms);
}

static void send_keepalive(struct tunnel *t, struct tunnel_peer *p, uint64_t now_ms)
{
	if (is_session_usable(&p->current, now_ms))
		send_packet(t, p, SLICE(""), now_ms);
	else
		contact_peer(t, p, now_ms);
}

/* Sends the packets that waited for the session. A session that we began needs a first packet in
 * any case. */
static void send_waiting(struct tunnel *t, struct tunnel_peer *p, uint64_t now_ms)
{
	struct slice rest = buf_slice(&p->waiting);

	if (!rest.len && p->current.is_ours)
		send_keepalive(t, p, now_ms);
	while (rest.len) {
		size_t n = (size_t)bytes_get(rest.data, 2);

		send_packet(t, p, (struct slice){ rest.data + 2, n }, now_ms);
		rest = (struct slice){ rest.data + 2 + n, rest.len - 2 - n };
	}
	buf_done(&p->waiting);
}

void tunnel_transmit(struct tunnel *t, struct slice packet, uint64_t now_ms)
{
	struct tunnel_peer *p;
	uint32_t to;

	if (packet.len < IP_HEADER || packet.len > TUNNEL_PACKET_MAX ||
	    (uint8_t)packet.data[0] >> 4 != 4)
		return;
	memcpy(&to, packet.data + IP_TO, sizeof(to));
	to = be32toh(to);
	p = map_get(&t->peers, address_key_of(&to));
	if (!p)
		return;
	if (is_session_usable(&p->current, now_ms)) {
		send_packet(t, p, packet, now_ms);
		return;
	}
	if (p->waiting.len + packet.len + 2 <= WAITING_BYTES_MAX) {
		buf_add_uint(&p->waiting, 2, packet.len);
		buf_add_slice(&p->waiting, packet);
	}
	contact_peer(t, p, now_ms);
}

/* Returns 1 if the session has not received this counter yet, and notes it. */
static int is_first_time(struct session *s, uint64_t counter)
{
	uint64_t *word = &s->seen[counter / 64 % (TUNNEL_WINDOW / 64)];
	uint64_t bit = UINT64_C(1) << counter % 64;

	if (counter >= s->newest) {
		uint64_t first = (s->newest + 63) / 64, last = counter / 64;

		/* Clear the words that the window enters. */
		if (last >= first + TUNNEL_WINDOW / 64)
			first = last - TUNNEL_WINDOW / 64 + 1;
		for (; first <= last; first++)
			s->seen[first % (TUNNEL_WINDOW / 64)] = 0;
		s->newest = counter + 1;
	} else if (s->newest - counter > TUNNEL_WINDOW - 64 || (*word & bit)) {
		return 0;
	}
	*word |= bit;
	return 1;
}

/* Passes on a packet if its sender has the address that belongs to the key. */
static void deliver_packet(struct tunnel *t, const struct tunnel_peer *p, const uint8_t *packet,
			   size_t n)
{
	uint32_t from;
	uint16_t length;

	if (n < IP_HEADER || packet[0] >> 4 != 4)
		return;
	memcpy(&from, packet + IP_FROM, sizeof(from));
	memcpy(&length, packet + IP_LENGTH, sizeof(length));
	length = be16toh(length);
	if (be32toh(from) == p->address && length >= IP_HEADER && length <= n)
		t->deliver(t->context, packet, length);
}

/* The peer uses the session that we answered: it replaces the current one. */
static void confirm_session(struct tunnel *t, struct tunnel_peer *p, uint64_t now_ms)
{
	p->previous = p->current;
	p->current = p->next;
	mem_wipe(&p->next, sizeof(p->next));
	end_handshake(p);
	send_waiting(t, p, now_ms);
}

static void handle_data(struct tunnel *t, struct tunnel_endpoint from, struct slice in,
			uint64_t now_ms)
{
	uint32_t index = bytes_get_u32(in.data + INDEX);
	uint64_t counter = bytes_get_u64(in.data + COUNTER);
	struct tunnel_peer *p = peer_of_index(t, index);
	uint8_t nonce[SEAL_NONCE_LEN], packet[TUNNEL_PACKET_MAX];
	struct session *s = p ? &p->previous : NULL;

	while (s && s->own != index)
		s = s == &p->previous ? &p->current : s == &p->current ? &p->next : NULL;
	if (!s || !index || now_ms >= s->born_ms + TUNNEL_REJECT_MS || counter >= counter_max)
		return;
	in = (struct slice){ in.data + HEADER, in.len - HEADER };
	seal_nonce(0, counter, nonce);
	if (seal_open(&s->keys.receive, nonce, SLICE(""), in, packet) < 0 ||
	    !is_first_time(s, counter))
		return;
	note_received(t, p, from, now_ms);
	if (s == &p->next) {
		confirm_session(t, p, now_ms);
		s = &p->current;
	}
	if (in.len > SEAL_TAG_LEN) {
		begin_timer(t, p, TIMER_ANSWER, now_ms + TUNNEL_KEEPALIVE_MS);
		deliver_packet(t, p, packet, in.len - SEAL_TAG_LEN);
	}
	/* We only receive, so send_packet does not renew the session in time. */
	if (s == &p->current && s->is_ours && now_ms >= s->born_ms + TUNNEL_REJECT_MS -
						       TUNNEL_KEEPALIVE_MS - TUNNEL_RETRY_MS)
		contact_peer(t, p, now_ms);
}

/* ---- the peers' handshakes ---- */

/* Counts a handshake of an address. Returns 1 if there are not too many. Addresses share
 * counters, but the secret hides which ones: so an attacker cannot use up a certain node's. */
static int count_sender(struct tunnel *t, struct ip address)
{
	const struct ip client = ip_client(address);
	uint8_t hash[NOISE_MAC_LEN], *count;

	noise_cookie(&t->cookie_secret, ip_packed(&client), hash);
	count = &t->senders[hash[0] % TUNNEL_SENDERS];
	*count = (uint8_t)(*count + (*count <= TUNNEL_SENDER_MAX));
	return *count <= TUNNEL_SENDER_MAX;
}

/* Returns 1 if the message is worth the expensive computations: its sender knows our key and, if
 * there are many handshakes, receives what we send to its address, and has sent only some. */
static int is_admitted(struct tunnel *t, struct tunnel_endpoint from, struct slice in,
		       uint64_t now_ms)
{
	const uint8_t *message = (const uint8_t *)in.data;
	uint8_t cookie[NOISE_MAC_LEN], nonce[NOISE_COOKIE_NONCE_LEN], out[NOISE_COOKIE_LEN];
	char address[sizeof(from.address) + 2];

	if (!noise_is_signed(message, in.len, &t->identity.open))
		return 0;
	if (t->second != now_ms / 1000) {
		t->second = now_ms / 1000;
		t->handshakes = 0;
		memset(t->senders, 0, sizeof(t->senders));
	}
	if (++t->handshakes <= TUNNEL_HANDSHAKES_MAX)
		return 1;
	if (now_ms >= t->cookie_ms) {
		t->random(&t->cookie_secret, sizeof(t->cookie_secret));
		t->cookie_ms = now_ms + COOKIE_MS;
	}
	memcpy(address, from.address.bytes, sizeof(from.address));
	bytes_put(address + sizeof(from.address), 2, from.port);
	noise_cookie(&t->cookie_secret, (struct slice){ address, sizeof(address) }, cookie);
	if (noise_has_cookie(message, in.len, cookie))
		return count_sender(t, from.address);
	t->random(nonce, sizeof(nonce));
	noise_send_cookie(message, in.len, &t->identity.open, cookie, nonce, out);
	t->send(t->context, from, out, sizeof(out));
	return 0;
}

static struct tunnel_peer *peer_of_key(const struct tunnel *t, const struct noise_key *key)
{
	for (uint32_t i = 0; i < t->slot_count; i++) {
		if (t->slots[i] && memcmp(&t->slots[i]->key, key, sizeof(*key)) == 0)
			return t->slots[i];
	}
	return NULL;
}

static void handle_hello(struct tunnel *t, struct tunnel_endpoint from, struct slice in,
			 uint64_t now_ms)
{
	const uint8_t *message = (const uint8_t *)in.data;
	uint8_t time[NOISE_TIME_LEN], answer[NOISE_ANSWER_LEN];
	struct noise_handshake h;
	struct noise_key key, random;
	struct tunnel_peer *p;
	struct session s = { 0 };

	if (noise_read(&h, &t->identity, message, &key, time) < 0)
		return;
	p = peer_of_key(t, &key);
	if (!p) {
		t->stranger_ms = now_ms;
		return;
	}
	const int order = memcmp(time, p->time, sizeof(time));

	/* The peer may have booted with an earlier time. Our own handshake does not need that. */
	if (order < 0)
		contact_peer(t, p, now_ms);
	/* A repeated message could otherwise end the sessions. */
	if (order <= 0 || (p->hello_ms && now_ms < p->hello_ms + HELLO_PAUSE_MS))
		return;
	memcpy(p->time, time, sizeof(time));
	p->hello_ms = now_ms;
	h.own = s.own = new_index(t, p);
	s.peer = h.peer;
	t->random(&random, sizeof(random));
	if (noise_answer(&h, &p->key, &random, answer, &s.keys) == 0) {
		note_received(t, p, from, now_ms);
		note_session(t, p, &s, now_ms);
		p->next = s;
		mem_wipe(&p->previous, sizeof(p->previous));
		noise_sign(answer, sizeof(answer), &p->key,
			   now_ms < p->cookie_ms ? p->cookie : NULL);
		memcpy(p->signature, answer + sizeof(answer) - 2 * NOISE_MAC_LEN,
		       sizeof(p->signature));
		send_to_peer(t, p, answer, sizeof(answer), now_ms);
	}
	mem_wipe(&random, sizeof(random));
	mem_wipe(&h, sizeof(h));
	mem_wipe(&s, sizeof(s));
}

static void handle_answer(struct tunnel *t, struct tunnel_endpoint from, struct slice in,
			  uint64_t now_ms)
{
	const uint8_t *message = (const uint8_t *)in.data;
	uint32_t index = bytes_get_u32(message + INDEX_IN_ANSWER);
	struct tunnel_peer *p = peer_of_index(t, index);
	struct session s = { .own = index, .is_ours = 1 };

	if (!p || !index || p->handshake.own != index ||
	    noise_end(&p->handshake, &t->identity, message, &s.keys) < 0)
		return;
	s.peer = p->handshake.peer;
	note_received(t, p, from, now_ms);
	end_handshake(p);
	note_session(t, p, &s, now_ms);
	p->previous = p->next.own ? p->next : p->current;
	p->current = s;
	mem_wipe(&p->next, sizeof(p->next));
	mem_wipe(&s, sizeof(s));
	send_waiting(t, p, now_ms);
}

/* The cookie is for the next message: the handshake is repeated anyway. */
static void handle_cookie(struct tunnel *t, struct slice in, uint64_t now_ms)
{
	struct tunnel_peer *p = peer_of_index(t, bytes_get_u32(in.data + INDEX));

	if (p && noise_read_cookie((const uint8_t *)in.data, &p->key, p->signature,
				   p->cookie) == 0)
		p->cookie_ms = now_ms + COOKIE_MS - TUNNEL_RETRY_MS;
}

void tunnel_receive(struct tunnel *t, struct tunnel_endpoint from, struct slice datagram,
		    uint64_t now_ms)
{
	uint32_t type = datagram.len < HEADER ? 0 : bytes_get_u32(datagram.data);

	if (type == DATA && datagram.len >= HEADER + SEAL_TAG_LEN &&
	    datagram.len <= TUNNEL_DATAGRAM_MAX)
		handle_data(t, from, datagram, now_ms);
	else if (type == NOISE_COOKIE && datagram.len == NOISE_COOKIE_LEN)
		handle_cookie(t, datagram, now_ms);
	else if (type == NOISE_HELLO && datagram.len == NOISE_HELLO_LEN &&
		 is_admitted(t, from, datagram, now_ms))
		handle_hello(t, from, datagram, now_ms);
	else if (type == NOISE_ANSWER && datagram.len == NOISE_ANSWER_LEN &&
		 is_admitted(t, from, datagram, now_ms))
		handle_answer(t, from, datagram, now_ms);
}

/* ---- time ---- */

static void run_peer_timer(struct tunnel *t, struct tunnel_peer *p, enum peer_timer timer,
		      uint64_t now_ms)
{
	switch (timer) {
	case TIMER_RETRY:
		if (now_ms < p->first_ms + TUNNEL_GIVE_UP_MS) {
			contact_peer(t, p, now_ms);
			return;
		}
		end_handshake(p);
		buf_done(&p->waiting);
		return;
	case TIMER_SILENCE:
		contact_peer(t, p, now_ms);
		return;
	case TIMER_ANSWER:
	case TIMER_NAT:
		send_keepalive(t, p, now_ms);
		if (t->is_behind_nat)	/* also if nothing could be sent */
			begin_timer(t, p, TIMER_NAT, now_ms + t->nat_ms);
		return;
	case TIMER_WIPE:
		mem_wipe(&p->previous, sizeof(p->previous));
		mem_wipe(&p->current, sizeof(p->current));
		mem_wipe(&p->next, sizeof(p->next));
		return;
	case TIMER_COUNT:
		return;
	}
}

void tunnel_tick(struct tunnel *t, uint64_t now_ms)
{
	if (now_ms < t->next_ms)
		return;
	t->next_ms = UINT64_MAX;
	for (uint32_t i = 0; i < t->slot_count; i++) {
		struct tunnel_peer *p = t->slots[i];

		for (int k = 0; p && k < TIMER_COUNT; k++) {
			if (p->due_ms[k] && p->due_ms[k] <= now_ms) {
				p->due_ms[k] = 0;
				run_peer_timer(t, p, (enum peer_timer)k, now_ms);
			}
		}
		for (int k = 0; p && k < TIMER_COUNT; k++) {
			if (p->due_ms[k] && p->due_ms[k] < t->next_ms)
				t->next_ms = p->due_ms[k];
		}
	}
}
