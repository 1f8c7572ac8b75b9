/* Implements pool.h. One pass over the backends serves all methods: each backend gets a rank, which
 * the method cannot override, and a cost by the method. Stride scheduling breaks ties (Waldspurger
 * and Weihl 1995), and is weighted round robin by itself. */
#include "applets/lb/routing/pool.h"
#include "applets/lb/routing/origin.h"
#include "base/bytes.h"
#include <assert.h>
#include <stdio.h>
#include "base/mem.h"

enum {
	/* The bits of a rank, above the place of the zone. The lowest rank wins. */
	RANK_BACKUP = 1 << 4, RANK_ELSEWHERE = 1 << 5, RANK_NO_COOKIE = 1 << 6, RANK_FULL = 1 << 7,
	RANK_EJECTED = 1 << 8, RANK_DOWN = 1 << 9,
	STRIDE = 1 << 30,
	SLOW_STEPS = 16,	/* a slow start begins with one of so many parts of the weight */
};

struct bid {
	uint64_t rank, cost, due;
	uint32_t place;
};

uint64_t pool_mix(uint64_t n)
{
	n = (n ^ n >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	n = (n ^ n >> 27) * UINT64_C(0x94d049bb133111eb);
	return n ^ n >> 31;
}

struct lb_pool *pool_new(void)
{
	struct lb_pool *p = mem_new(sizeof(*p));

	p->route = &route_default;
	p->holds = 1;
	return p;
}

void pool_release(struct lb_pool *p)
{
	if (!p || --p->holds)
		return;
	pool_set(p, NULL, 0);
	mem_free(p->backends);
	mem_free(p);
}

static void free_unused_backend(struct lb_backend *b)
{
	if (b->gone && !b->open && !b->holds)
		mem_free(b);
}

static uint64_t address_number(struct ip address)
{
	return ip_family(address) == IP_V4 ? ip_v4(address) :
	       pool_mix(bytes_get_u64(address.bytes)) ^ bytes_get_u64(address.bytes + 8);
}

/* Takes the backend from the old list, or creates it. Successive lists mostly have the same order,
 * so the search continues where the last one ended. */
static struct lb_backend *keep_backend(struct lb_pool *p, const struct lb_target *t, uint32_t *at)
{
	uint64_t id = pool_mix(pool_mix(address_number(t->address) << 16 | t->port) +
			       route_hash(slice_of(t->task))) >> 8 | 1;
	struct lb_backend *b;

	for (uint32_t i = 0; i < p->backend_count; i++) {
		uint32_t place = (*at + i) % p->backend_count;

		b = p->backends[place];
		if (b && b->id == id) {
			p->backends[place] = NULL;
			*at = place + 1;
			return b;
		}
	}
	b = mem_new(sizeof(*b));
	b->id = id;
	snprintf(b->task, sizeof(b->task), "%s", t->task);
	return b;
}

void pool_set(struct lb_pool *p, const struct lb_target *targets, uint32_t count)
{
	struct lb_backend **list = mem_new(count * sizeof(*list));
	uint32_t at = 0;

	p->elsewhere = 0;
	p->has_weights = 0;
	for (uint32_t i = 0; i < count; i++) {
		const struct lb_target *t = &targets[i];
		struct lb_backend *b = list[i] = keep_backend(p, t, &at);

		b->address = t->address;
		b->port = t->port;
		b->zone = t->zone;
		b->weight = t->weight;
		b->backup = t->backup;
		b->elsewhere = t->elsewhere;
		b->down = b->down && p->route->set.check;
		p->elsewhere += t->elsewhere;
		p->has_weights |= t->weight != targets->weight;
	}
	for (uint32_t i = 0; i < p->backend_count; i++) {
		if (!p->backends[i])
			continue;
		p->backends[i]->gone = 1;
		p->backends[i]->member = NULL;
		free_unused_backend(p->backends[i]);
	}
	mem_free(p->backends);
	p->backends = list;
	p->backend_count = count;
}

/* ---- the choice ---- */

static int is_same_way(const struct lb_backend *a, const struct lb_backend *b)
{
	return ip_equal(a->address, b->address) && a->port == b->port;
}

/* Copies the result to backends with the same address (one lb): they succeed or fail together. */
static void share_health(struct lb_pool *p, const struct lb_backend *from)
{
	for (uint32_t i = 0; from->elsewhere && i < p->backend_count; i++) {
		struct lb_backend *b = p->backends[i];

		if (!is_same_way(b, from))
			continue;
		b->failures = from->failures;
		b->trial = from->trial;
		b->ejected_until_ms = from->ejected_until_ms;
		b->failed_at = from->failed_at;
	}
}

static int may_serve(const struct lb_backend *b, const struct lb_request *r)
{
	return b->failed_at <= r->since && !(b->elsewhere && r->passes >= LB_PASSES_MAX) &&
	       (b->weight || b->id == r->cookie);
}

/* Returns the distance between two turns of b: the inverse of its present weight. */
static uint64_t stride_of(const struct lb_pool *p, struct lb_backend *b, uint64_t now_ms)
{
	uint64_t slow_ms = (uint64_t)p->route->set.slow_start.value, steps = SLOW_STEPS;

	if (!b->up_ms)
		b->up_ms = now_ms;
	if (now_ms - b->up_ms < slow_ms)
		steps = 1 + (now_ms - b->up_ms) * SLOW_STEPS / slow_ms;
	return b->weight ? STRIDE / (uint32_t)(b->weight * steps) : STRIDE;
}

/* Returns about -log2(hash / 2^32) * 2^16. Divided by the weights, the lowest such number picks a
 * backend in proportion to its weight (weighted rendezvous hashing). */
static uint64_t draw_lot(uint32_t hash)
{
	unsigned zeros = (unsigned)__builtin_clz(hash | 1);
	uint64_t part = (hash << zeros) >> 15 & 0xffff;

	return ((zeros + 1) << 16) - part - (part * (0x10000 - part) * 22 >> 22);
}

static bool is_backend_full(const struct lb_pool *p, const struct lb_backend *b,
			    const struct lb_request *r)
{
	const int64_t limit = p->route->set.backend_limit.value;

	return (limit && b->open >= limit) || (r->limit && b->open >= r->limit);
}

static uint64_t rank_backend(const struct lb_pool *p, const struct lb_backend *b,
			     const struct lb_request *r, const struct lb_network *network)
{
	uint64_t place = !network && r->zone && b->zone != r->zone;

	while (network && place < ROUTE_ZONES_MAX && (!b->zone || network->zones[place] != b->zone))
		place++;
	return place | (b->backup ? RANK_BACKUP : 0) | (b->id != r->cookie ? RANK_NO_COOKIE : 0) |
	       (r->passes && b->elsewhere ? RANK_ELSEWHERE : 0) |
	       (is_backend_full(p, b, r) ? RANK_FULL : 0) |
	       (b->ejected_until_ms > r->now_ms ? RANK_EJECTED : 0) | (b->down ? RANK_DOWN : 0);
}

static int is_better_bid(const struct bid *a, const struct bid *b)
{
	if (a->rank != b->rank)
		return a->rank < b->rank;
	return a->cost != b->cost ? a->cost < b->cost : a->due < b->due;
}

enum lb_balance pool_balance(const struct lb_pool *p)
{
	const struct option_number *set = &p->route->set.balance;

	return !set->given && p->has_weights ? LB_ROUND_ROBIN : (enum lb_balance)set->value;
}

/* 0.0.0.0/0 stands for all clients, also for those of IPv6. */
static const struct lb_network *zones_of_client(const struct lb_route *route, struct ip client)
{
	const struct lb_network *own = route_network(&route->zones, client);

	return own ? own : route_network(&route->zones, IP_ANY_V4);
}

/* Finds the best two bids; their rank stays UINT64_MAX if there are fewer. */
static void collect_bids(struct lb_pool *p, struct lb_request *r, struct bid best[2])
{
	const struct lb_network *network = zones_of_client(p->route, r->client);
	enum lb_balance method = pool_balance(p);
	uint64_t key = method == LB_SOURCE ? origin_source(r->client) : r->random;
	const struct lb_backend *first = NULL;

	for (uint32_t i = 0; i < p->backend_count; i++) {
		struct bid bid = { .place = (p->turn + i) % p->backend_count };
		struct lb_backend *b = p->backends[bid.place];
		uint64_t stride = stride_of(p, b, r->now_ms);

		if (!may_serve(b, r))
			continue;
		first = first ? first : b;
		r->others |= !is_same_way(b, first);
		bid.rank = rank_backend(p, b, r, network);
		bid.due = b->due > p->clock ? b->due : p->clock;
		if (bid.rank & RANK_EJECTED)
			bid.cost = b->ejected_until_ms;
		else if (method == LB_LEAST)
			bid.cost = b->open * stride;
		else if (method != LB_ROUND_ROBIN)
			bid.cost = draw_lot((uint32_t)pool_mix(b->id + key)) * stride;
		if (is_better_bid(&bid, &best[0])) {
			best[1] = best[0];
			best[0] = bid;
		} else if (is_better_bid(&bid, &best[1])) {
			best[1] = bid;
		}
	}
}

static uint64_t load_of_bid(struct lb_pool *p, const struct bid *bid, uint64_t now_ms)
{
	return p->backends[bid->place]->open * stride_of(p, p->backends[bid->place], now_ms);
}

struct lb_backend *pool_pick(struct lb_pool *p, struct lb_request *r)
{
	struct bid bids[2] = { { .rank = UINT64_MAX }, { .rank = UINT64_MAX } }, *won = bids;
	struct lb_backend *b;

	r->others = r->is_full = 0;
	collect_bids(p, r, bids);
	if (won->rank == UINT64_MAX)
		return NULL;
	if (pool_balance(p) == LB_TWO_CHOICES && bids[1].rank == won->rank &&
	    load_of_bid(p, &bids[1], r->now_ms) < load_of_bid(p, won, r->now_ms))
		won++;
	b = p->backends[won->place];
	r->is_full = is_backend_full(p, b, r);
	if (r->is_full)
		return NULL;
	if (b->id != r->cookie) {
		p->turn = won->place + 1;
		p->clock = won->due;
		b->due = won->due + stride_of(p, b, r->now_ms);
	}
	if (b->failures > 0 && b->ejected_until_ms <= r->now_ms) {
		b->trial = 1;
		b->ejected_until_ms = r->now_ms + LB_TRIAL_MS;
		share_health(p, b);
	}
	b->open++;
	b->requests++;
	return b;
}

/* ---- health ---- */

void pool_succeeded(struct lb_pool *p, struct lb_backend *b)
{
	b->bad_answers = 0;
	if (b->failures == 0)
		return;
	b->failures = 0;
	b->trial = 0;
	b->ejected_until_ms = b->up_ms = 0;
	share_health(p, b);
}

static void eject_backend(struct lb_backend *b, uint64_t now_ms)
{
	uint64_t eject_ms = (uint64_t)LB_EJECT_MS << b->failures;

	/* Several requests that began while the backend worked may fail together: count one
	 * failure. */
	if (b->failures && !b->trial)
		return;
	b->ejected_until_ms = now_ms + (eject_ms < LB_EJECT_MAX_MS ? eject_ms : LB_EJECT_MAX_MS);
	b->trial = 0;
	if (b->failures < LB_DOUBLINGS)
		b->failures++;
}

/* Returns 1 if half of the backends, without the backups, would still work without one more. Any
 * client can cause bad answers, and must not take the site down with them. */
static int can_spare_backend(const struct lb_pool *p)
{
	int balance = 0;

	for (uint32_t i = 0; i < p->backend_count; i++) {
		const struct lb_backend *b = p->backends[i];

		if (!b->backup && b->weight)
			balance += b->failures || b->down ? -1 : 1;
	}
	return balance >= 2;
}

void pool_answered(struct lb_pool *p, struct lb_backend *b, int status, uint64_t now_ms)
{
	b->answered_ms = status ? now_ms : b->answered_ms;
	b->errors += !status;
	b->failed_at = status ? b->failed_at : ++p->failures;
	if (status && (status < 502 || status > 504))
		pool_succeeded(p, b);
	else if (b->failures || (++b->bad_answers >= LB_BAD_ANSWERS && can_spare_backend(p)))
		eject_backend(b, now_ms);
}

void pool_failed(struct lb_pool *p, struct lb_backend *b, uint64_t now_ms)
{
	eject_backend(b, now_ms);
	b->failed_at = ++p->failures;
	b->errors++;
	share_health(p, b);
}

void pool_close(struct lb_backend *b)
{
	assert(b->open > 0);
	b->open--;
	free_unused_backend(b);
}

void pool_let_go(struct lb_backend *b)
{
	b->holds--;
	free_unused_backend(b);
}

int pool_checked(struct lb_backend *b, int is_good)
{
	b->other_checks = is_good == b->down ? (uint8_t)(b->other_checks + 1) : 0;
	if (b->other_checks < LB_CHECKS)
		return 0;
	b->other_checks = 0;
	b->down = !is_good;
	b->ejected_until_ms = b->up_ms = 0;
	return 1;
}
