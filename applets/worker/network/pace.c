/* Implements pace.h. A gigabyte a month is 386 bytes a second, of which the session takes 280. A
 * question and its answer have 184 bytes, and a probe about 400. The tunnel doubles both, and adds
 * a handshake of 324 bytes at most every two minutes. */
#include "applets/worker/network/pace.h"
#include "applets/lib/model/session.h"

enum {
	/* The shortest pause between two probes of one peer, in heartbeats. With two more rounds to
	 * confirm it, a broken path is reported within a minute. */
	BEATS_MIN = 7,
	BEATS_OF_PEER = 2, /* in a larger swarm, that pause is this long for each other node */
	REST_MAX_MS = 24 * 3600 * 1000,
	/* the pause for a silent peer is the length of its silence divided by this */
	SILENCE_PARTS = 8,
	/* all nodes together send one probe of a service in this many heartbeats */
	BEATS_OF_PROBE = 5,
	FAULT_BEATS_MAX = 120,
	/* the shortest pause between passes, in rounds; a swarm's only node uses just this, as its
	 * probes do not leave the host */
	ROUNDS_ALONE = 3,
};

/* Returns the heartbeat that the netmap states for a node, in ms. */
static uint64_t listed_heartbeat(const struct data_plane *d, const struct netmap_node *node)
{
	const uint64_t ms =
		(node->heartbeat_s ? node->heartbeat_s : d->nodes.heartbeat_s) * 1000ULL;

	return ms > HEARTBEAT_USUAL_MS ? ms : HEARTBEAT_USUAL_MS;
}

void pace_set_rest(const struct data_plane *d, const struct netmap_node *own,
		   const struct netmap_node *node, struct probe_peer *peer)
{
	const uint64_t others = d->nodes.node_count - 1;
	const uint64_t place = (uint64_t)(node - own) + (node < own ? others + 1 : 0);
	const uint64_t beats = others * BEATS_OF_PEER;
	const uint64_t ours = listed_heartbeat(d, own), theirs = listed_heartbeat(d, node);
	const uint64_t ms =
		(beats > BEATS_MIN ? beats : BEATS_MIN) * (ours > theirs ? ours : theirs);

	peer->rest_ms = ms < REST_MAX_MS ? (uint32_t)ms : REST_MAX_MS;
	peer->phase_ms = (uint32_t)(peer->rest_ms * place / others);
}

/* Counts ticks instead of time, so that a stall of this process does not count as missed
 * answers. */
bool pace_asks(struct peer_pace *p, const struct probe_peer *peer, struct pace_tick tick)
{
	const bool has_turn = (tick.now_ms + peer->phase_ms) / peer->rest_ms !=
			      (tick.last_ms + peer->phase_ms) / peer->rest_ms;
	bool asks = has_turn || tick.is_used || tick.is_doubted;

	if (!p->silent_ms && p->misses >= (tick.is_used ? PACE_MISSES_USED : PACE_MISSES_IDLE))
		p->silent_ms = tick.now_ms;
	if (!p->silent_ms) {
		p->misses += asks || p->misses;
		return p->misses > 0;
	}
	asks |= tick.has_news || tick.now_ms >= p->again_ms;
	if (asks)
		p->again_ms = tick.now_ms + (tick.now_ms - p->silent_ms) / SILENCE_PARTS;
	return asks;
}

/* Returns the heartbeat interval, measured in batches of probes. A probe of a published port may
 * reach a task on any node, so the longest heartbeat of all nodes is used. */
static uint64_t rounds_of_heartbeat(const struct data_plane *d)
{
	uint64_t longest_ms = 0;

	for (uint32_t i = 0; i < d->nodes.node_count; i++) {
		const uint64_t ms = listed_heartbeat(d, &d->nodes.nodes[i]);

		longest_ms = ms > longest_ms ? ms : longest_ms;
	}
	return longest_ms / SESSION_LOAD_MS;
}

/* Returns a hash of those parts of the netmap's node list that the probes depend on. The list's own
 * change count is not used, because it also changes with each new key of a tunnel. */
static uint64_t digest_neighbours(const struct data_plane *d, const struct netmap_node *own)
{
	const struct netmap *all = &d->nodes;
	uint64_t digest = rounds_of_heartbeat(d) * 2 + all->is_ipv6_open;

	for (size_t i = 0; i < 3; i++) {
		const struct netmap_node *n =
			&all->nodes[((size_t)(own - all->nodes) + i) % all->node_count];

		digest = digest * 1000003 + n->address * 2ULL + n->has_tls_keys;
	}
	return digest;
}

bool pace_begin_round(struct pass_pace *p, const struct data_plane *d,
		      const struct netmap_node *own)
{
	const uint64_t neighbours = digest_neighbours(d, own);
	const bool has_new_rules = d->rules_change > p->until;
	const bool doubts_all = has_new_rules || p->is_invited || neighbours != p->neighbours;

	p->rest -= p->rest > 0;
	if (p->is_passing || (!doubts_all && p->rest && d->changes == p->until))
		return false;
	*p = (struct pass_pace){ .is_passing = true,
				 .since = doubts_all || !p->rest ? 0 : p->until,
				 .turn = doubts_all ? 0 : p->turn + !p->rest,
				 .until = d->changes,
				 .neighbours = neighbours,
				 .rest = p->rest };
	return has_new_rules;
}

void pace_end_pass(struct pass_pace *p, const struct data_plane *d, const struct netmap_node *own)
{
	/* After a change, all nodes have probed at the same time. So the first pause depends on
	 * this node's position in the list, and from then on the nodes take turns. */
	const uint64_t nodes = p->turn ? d->nodes.node_count : (uint64_t)(own - d->nodes.nodes) + 1;
	const uint64_t rest = p->probes * BEATS_OF_PROBE * rounds_of_heartbeat(d) * nodes;

	p->is_passing = false;
	if (!p->since)
		p->rest = ROUNDS_ALONE + (d->nodes.node_count > 1 ? rest : 0);
}

uint64_t pace_fault_rest(const struct data_plane *d, uint64_t repeats)
{
	const uint64_t longest = FAULT_BEATS_MAX * rounds_of_heartbeat(d);
	const uint64_t rest = d->nodes.node_count > 1 ? repeats * repeats / 8 : 0;

	return rest < longest ? rest : longest;
}
