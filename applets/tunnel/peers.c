/* The tunnel's peers, which are the other nodes. Updates them from the netmap (the leader's routing
 * table), checks their traffic regularly, and saves their endpoints for the next process.
 * Implements a part of tunnel.h. */
#include <stdio.h>
#include <string.h>
#include "applets/tunnel/private.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "codec/base64.h"

enum {
	SLOTS_MAX = 65536,
	/* After this many reviews without a message from a peer, all its sessions have ended. */
	QUIET_REVIEWS = TUNNEL_REJECT_MS / TUNNEL_REVIEW_MS + 1,
	/* With more peers than this, a starting tunnel contacts only those that it has met before.
	 * Otherwise their answers would look like a flood of handshakes. */
	GREETED_MAX = TUNNEL_HANDSHAKES_MAX / 2,
};

/* A record of tunnel_save_endpoints. */
struct saved_endpoint {
	uint8_t address[4]; /* the peer's address in the tunnel */
	uint8_t port[2];
	struct ip listed, at;
};

_Static_assert(sizeof(struct saved_endpoint) == TUNNEL_SAVED_BYTES, "other versions read it");

void tunnel_init(struct tunnel *t, const struct noise_key *secret, const struct noise_key *former)
{
	t->next_ms = UINT64_MAX;
	t->nat_ms = TUNNEL_NAT_MS;
	map_init(&t->peers);
	noise_identity(&t->next, secret);
	noise_identity(&t->identity, former);
}

/* Tells the kernel's WireGuard about a peer. endpoint: where it is, if that is new. */
static void tell_kernel_peer(struct tunnel *t, const struct tunnel_peer *p, struct ip endpoint,
			     int is_removed)
{
	static const struct noise_key none;

	if (t->tell && memcmp(&p->key, &none, sizeof(none)) != 0)
		t->tell(t->context,
			&(struct device_peer){
				p->key.bytes, is_removed, endpoint, p->endpoint.port, p->address,
				t->is_behind_nat ? (uint16_t)(t->nat_ms / 1000) : 0 });
}

static void forget_peer(struct tunnel *t, struct tunnel_peer *p)
{
	if (p->is_silent)
		t->note(p->id, 0);
	tell_kernel_peer(t, p, IP_ANY_V4, 1);
	t->slots[p->slot] = NULL;
	(void)map_remove(&t->peers, address_key_of(&p->address));
	buf_done(&p->waiting);
	mem_wipe(p, sizeof(*p));
	mem_free(p);
}

void tunnel_done(struct tunnel *t)
{
	for (uint32_t i = 0; i < t->slot_count; i++) {
		if (t->slots[i])
			forget_peer(t, t->slots[i]);
	}
	mem_free(t->slots);
	map_done(&t->peers);
	mem_wipe(&t->identity, sizeof(t->identity));
	mem_wipe(&t->next, sizeof(t->next));
}

static struct tunnel_peer *add_peer(struct tunnel *t, uint32_t address)
{
	struct tunnel_peer *p;
	uint32_t slot = 0;

	while (slot < t->slot_count && t->slots[slot])
		slot++;
	if (slot == SLOTS_MAX)
		return NULL;
	if (slot == t->slot_count)
		t->slots = mem_resize(t->slots, ++t->slot_count * sizeof(struct tunnel_peer *));
	p = mem_new(sizeof(*p));
	p->address = address;
	p->slot = slot;
	buf_init(&p->waiting, WAITING_BYTES_MAX);
	t->slots[slot] = p;
	(void)map_set(&t->peers, address_key_of(&address), p);
	return p;
}

/* Parses "KEY" or "KEY@ADDRESS" (netmap.h); *nearby is 0 without an address. 0 or ERR_INVALID. */
static int parse_peer_key(const char *text, struct noise_key *key, uint32_t *nearby)
{
	struct slice rest = slice_of(text), first = slice_cut(&rest, '@');
	struct buf bytes;
	int err;

	*nearby = 0;
	(void)ipv4_parse(rest, nearby);
	buf_init(&bytes, sizeof(*key));
	err = base64_decode(first, &bytes);
	if (err == 0 && bytes.len == sizeof(*key))
		memcpy(key, bytes.data, sizeof(*key));
	else
		err = ERR_INVALID;
	buf_done(&bytes);
	return err;
}

/* Adds or updates the node's peer. path: the node's netmap_path. */
static void set_peer(struct tunnel *t, const struct netmap_node *node, struct ip path,
		     const struct noise_key *key, uint32_t nearby, uint64_t now_ms)
{
	uint32_t address = netmap_tunnel_address(node->id);
	struct tunnel_peer *p = map_get(&t->peers, address_key_of(&address));
	int is_key_new, is_hidden, is_moved;
	struct ip at;

	if (!p)
		p = add_peer(t, address);
	if (!p)
		return;
	p->round = t->round;
	snprintf(p->id, sizeof(p->id), "%s", node->id);
	is_key_new = memcmp(&p->key, key, sizeof(*key)) != 0;
	if (is_key_new)
		tell_kernel_peer(t, p, IP_ANY_V4, 1);
	/* A node that shares its address with others behind the same NAT is listed with its address
	 * in the tunnel. It contacts us, unless we are behind that NAT, too. */
	is_hidden = ip_v4(path) == address;
	at = is_hidden ? ip_of_v4(nearby) : path;
	is_moved = !ip_equal(p->listed, at) && (ip_is_set(p->listed) || ip_is_set(at));
	t->needs_ipv6 |= ip_family(at) == IP_V6;
	p->listed = at;
	if (is_moved && !(is_hidden && ip_is_set(p->endpoint.address)))
		p->endpoint = (struct tunnel_endpoint){ at, TUNNEL_PORT };
	p->key = *key;
	if (is_key_new || is_moved)
		tell_kernel_peer(t, p, p->endpoint.address, 0);
	if (t->tell || (!is_key_new && !is_moved))
		return;
	/* The peer has a new key or a new address. Its existing sessions may continue, but the next
	 * packet begins a new session. */
	if (is_key_new) {
		p->is_key_new = 1;
		end_handshake(p);
		p->begun_ms = 0;
		memset(p->time, 0, sizeof(p->time));
	}
	if (t->is_behind_nat || p->waiting.len ||
	    (t->stranger_ms && now_ms < t->stranger_ms + TUNNEL_RETRY_MS))
		contact_peer(t, p, now_ms);
}

static bool lists_key(const struct netmap_node *node, const struct noise_key *wanted)
{
	struct noise_key key;
	uint32_t nearby;

	return node && node->key && parse_peer_key(node->key, &key, &nearby) == 0 &&
	       memcmp(&key, wanted, sizeof(key)) == 0;
}

/* Switches to the new key, once the other nodes have dropped the previous one. Behind NAT, this
 * node must then contact those that have forgotten its endpoint. */
static void use_next_key(struct tunnel *t, uint64_t now_ms)
{
	if (memcmp(&t->identity.open, &t->next.open, sizeof(t->next.open)) == 0)
		return;
	t->identity = t->next;
	for (uint32_t i = 0; i < t->slot_count; i++) {
		if (t->slots[i] && t->is_behind_nat && !t->tell) {
			t->slots[i]->is_key_new = 1;
			set_timer(t, t->slots[i], TIMER_NAT, now_ms);
		}
	}
}

/* Sets the NAT keepalive period from the node's own heartbeat setting. The swarm's heartbeat is not
 * used, because only the operator knows how soon this node's router forgets a mapping. */
static void set_nat_period(struct tunnel *t, uint32_t heartbeat_ms, uint64_t now_ms)
{
	const uint32_t before_ms = t->nat_ms;

	t->nat_ms = heartbeat_ms > TUNNEL_NAT_MS ? heartbeat_ms : TUNNEL_NAT_MS;
	for (uint32_t i = 0; i < t->slot_count && t->nat_ms != before_ms; i++) {
		if (t->slots[i] && t->tell)
			tell_kernel_peer(t, t->slots[i], IP_ANY_V4, 0);
		else if (t->slots[i] && t->is_behind_nat)
			set_timer(t, t->slots[i], TIMER_NAT, now_ms);
	}
}

void tunnel_nodes(struct tunnel *t, const struct netmap *record, uint64_t now_ms)
{
	const struct netmap_node *own = netmap_find_node(record, record->node);

	set_nat_period(t, own ? own->heartbeat_s * 1000U : 0, now_ms);
	if (!lists_key(own, &t->identity.open))
		use_next_key(t, now_ms);
	t->round++;
	t->listed = own ? netmap_main_address(own) : IP_ANY_V4;
	t->needs_ipv6 = 0;
	for (uint32_t i = 0; i < record->node_count; i++) {
		const struct netmap_node *node = &record->nodes[i];
		struct noise_key key;
		uint32_t nearby;

		if (node == own || !node->key || parse_peer_key(node->key, &key, &nearby) < 0)
			continue;
		set_peer(t, node, netmap_path(own, node), &key, nearby, now_ms);
	}
	for (uint32_t i = 0; i < t->slot_count; i++) {
		if (t->slots[i] && t->slots[i]->round != t->round)
			forget_peer(t, t->slots[i]);
	}
}

void tunnel_behind_nat(struct tunnel *t, int is_behind_nat, uint64_t now_ms)
{
	int is_new = t->is_behind_nat != is_behind_nat;

	t->is_behind_nat = is_behind_nat;
	for (uint32_t i = 0; i < t->slot_count; i++) {
		if (t->slots[i] && t->tell && is_new)
			tell_kernel_peer(t, t->slots[i], IP_ANY_V4, 0);
		else if (t->slots[i] && !t->tell && is_behind_nat)
			begin_timer(t, t->slots[i], TIMER_NAT, now_ms);
	}
}

/* ---- reviews ---- */

void tunnel_count(struct tunnel *t, const struct device_traffic *traffic)
{
	struct tunnel_peer *p = map_get(&t->peers, address_key_of(&traffic->address));

	if (!p)
		return;
	p->traffic = (struct peer_traffic){ traffic->sent, traffic->received };
	if (ip_is_set(traffic->endpoint))
		p->endpoint = (struct tunnel_endpoint){ traffic->endpoint, traffic->port };
}

/* A host without a hardware clock may boot with an earlier time, and its handshakes then look like
 * replays. So the time of a peer's last handshake is cleared when its sessions have ended. The
 * kernel clears that time only if the peer is removed. A node behind NAT skips this, because it
 * begins the handshakes itself. */
static void review_quiet_peer(struct tunnel *t, struct tunnel_peer *p, int is_heard)
{
	p->quiet_reviews = is_heard ? 0 : p->quiet_reviews + 1;
	if (p->quiet_reviews != QUIET_REVIEWS || !p->traffic.received || t->is_behind_nat)
		return;
	memset(p->time, 0, sizeof(p->time));
	tell_kernel_peer(t, p, IP_ANY_V4, 1);
	tell_kernel_peer(t, p, p->endpoint.address, 0);
	p->traffic = p->reviewed = (struct peer_traffic){ 0 };
}

void tunnel_review(struct tunnel *t)
{
	for (struct map_entry *e = map_first(&t->peers); e; e = map_next(e)) {
		struct tunnel_peer *p = e->value;
		int is_heard = p->traffic.received != p->reviewed.received;
		int only_sent = !is_heard && p->traffic.sent != p->reviewed.sent;

		p->reviewed = p->traffic;
		p->is_met |= is_heard;
		review_quiet_peer(t, p, is_heard);
		p->reviews = only_sent == p->is_silent ? 0 : p->reviews + 1;
		if (p->reviews < TUNNEL_SILENT_REVIEWS && !(is_heard && p->is_silent))
			continue;
		p->is_silent = only_sent;
		p->reviews = 0;
		t->note(p->id, p->is_silent);
	}
}

/* ---- the next process ---- */

void tunnel_save_endpoints(const struct tunnel *t, struct buf *out)
{
	for (struct map_entry *e = map_first(&t->peers); e; e = map_next(e)) {
		const struct tunnel_peer *p = e->value;
		struct saved_endpoint saved = { .listed = p->listed, .at = p->endpoint.address };

		if (!p->is_met && !p->traffic.received)
			continue;
		bytes_put(saved.address, sizeof(saved.address), p->address);
		bytes_put(saved.port, sizeof(saved.port), p->endpoint.port);
		buf_add(out, &saved, sizeof(saved));
	}
}

static void restore_endpoint(struct tunnel *t, const struct saved_endpoint *saved)
{
	const uint32_t address = bytes_get_u32(saved->address);
	struct tunnel_peer *p = map_get(&t->peers, address_key_of(&address));

	if (!p)
		return;
	p->is_met = 1;
	if (!ip_equal(p->listed, saved->listed))
		return; /* the peer's address has changed, so the saved endpoint is stale */
	p->endpoint.address = saved->at;
	p->endpoint.port = (uint16_t)bytes_get(saved->port, sizeof(saved->port));
}

/* Setting a keepalive period makes the kernel send a keepalive at once, which begins a
 * handshake. */
static void greet_kernel_peer(struct tunnel *t, const struct tunnel_peer *p)
{
	t->tell(t->context, &(struct device_peer){ .key = p->key.bytes,
						   .endpoint = p->endpoint.address,
						   .port = p->endpoint.port,
						   .address = p->address,
						   .keepalive_s = 1 });
	tell_kernel_peer(t, p, IP_ANY_V4, 0);
}

void tunnel_resume(struct tunnel *t, struct slice saved, uint64_t now_ms)
{
	struct saved_endpoint record;

	for (size_t at = 0; at + sizeof(record) <= saved.len; at += sizeof(record)) {
		memcpy(&record, saved.data + at, sizeof(record));
		restore_endpoint(t, &record);
	}
	for (struct map_entry *e = map_first(&t->peers); e; e = map_next(e)) {
		struct tunnel_peer *p = e->value;

		if (!p->is_met && t->peers.count > GREETED_MAX)
			continue;
		if (t->tell)
			greet_kernel_peer(t, p);
		else
			contact_peer(t, p, now_ms);
	}
}
