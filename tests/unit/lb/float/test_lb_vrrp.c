/* Three hosts share an address, in a network that loses packets by a seed. */
#include "applets/lb/float/vrrp.h"
#include "base/rng.h"
#include "unit.h"

struct vrrp_net {
	struct vrrp hosts[3];
	int is_fit[3];
	uint64_t now_ms, loss_percent;
	uint8_t ttl;
	struct rng rng;
};

/* Steps a host, and sends its advertisement to all. A master answers a weaker one at once. */
static void step_vrrp_host(struct vrrp_net *n, uint8_t i, struct slice packet)
{
	uint8_t ip[20 + VRRP_OUT_MAX] = { 0x45, [8] = n->ttl, [15] = i, 224, 0, 0, 18 };
	int sends = vrrp_step(&n->hosts[i], n->now_ms, packet, n->is_fit[i], ip + 20);

	for (uint8_t k = 0; sends && k < 3; k++)
		if (!rng_chance(&n->rng, n->loss_percent, 100))
			step_vrrp_host(n, k, (struct slice){ (char *)ip, 32 });
}

/* Returns a bit for each master. */
static int run_vrrp_net(struct vrrp_net *n, uint64_t ms)
{
	int masters = 0;

	for (uint64_t end_ms = n->now_ms + ms; n->now_ms < end_ms; n->now_ms += 5)
		step_vrrp_host(n, (uint8_t)(n->now_ms % 3), SLICE(""));
	for (int i = 0; i < 3; i++)
		masters |= (n->hosts[i].state == VRRP_MASTER) << i;
	return masters;
}

TEST(the_best_fit_host_ends_as_the_only_master)
{
	for (uint64_t seed = 1; seed <= 20; seed++) {
		struct vrrp_net n = { .is_fit = { 1, 1, 1 }, .ttl = VRRP_TTL, .loss_percent = 70 };

		rng_init(&n.rng, seed);
		for (uint32_t i = 0; i < 3; i++)
			n.hosts[i] = (struct vrrp){ .address = 9,
						    .own = i,
						    .to = VRRP_GROUP,
						    .id = 1,
						    .priority = i ? 100 : 150,
						    .interval_cs = 25 };
		run_vrrp_net(&n, 5000);
		n.loss_percent = 0;
		CHECK_INT(run_vrrp_net(&n, 1000), 1);
		n.is_fit[0] = 0;	/* it resigns, so the others wait only the skew time */
		CHECK(run_vrrp_net(&n, 200) > 1);
		n.ttl--;		/* packets from behind a router do not count */
		CHECK_INT(run_vrrp_net(&n, 1000), 2 | 4);
		n.ttl++;		/* the higher address wins */
		CHECK_INT(run_vrrp_net(&n, 600), 4);
	}
}

/* RFC 1071. */
static uint16_t sum_words(const uint8_t *bytes, size_t len, uint32_t sum)
{
	for (size_t i = 0; i < len; i += 2)
		sum += (uint32_t)(bytes[i] << 8 | bytes[i + 1]);
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return (uint16_t)~sum;
}

struct maker {
	uint8_t priority, addresses, last, option_words, has_pseudo_header, damage;
};

/* Lets a master of 0.0.0.9 hear the host 0.0.0.2, which lists addresses up to 0.0.0.LAST. Returns
 * the result of that step. */
static int hear_other_maker(struct vrrp *v, struct maker m, uint8_t out[VRRP_OUT_MAX])
{
	uint8_t ip[VRRP_PACKET_MAX] = { (uint8_t)(0x45 + m.option_words), [8] = VRRP_TTL, [15] = 2,
					224, 0, 0, 18 };
	uint8_t *b = ip + 20 + 4 * m.option_words;
	size_t len = 8 + 4u * m.addresses;
	uint16_t sum;

	*v = (struct vrrp){ .address = 9, .own = 1, .to = VRRP_GROUP, .id = 1, .priority = 100,
			    .interval_cs = 25 };
	vrrp_step(v, 0, SLICE(""), 1, out);
	vrrp_step(v, 5000, SLICE(""), 1, out);
	memcpy(b, (uint8_t[]){ 0x31, 1, m.priority, m.addresses, 0, 100 }, 6);
	b[len - 1] = m.last;
	sum = sum_words(b, len, m.has_pseudo_header ?
			sum_words(ip + 12, 8, VRRP_PROTOCOL + (uint32_t)len) ^ 0xffffu : 0);
	b[6] = (uint8_t)(sum >> 8);
	b[7] = (uint8_t)(sum ^ m.damage);
	len += (size_t)(b - ip);
	return vrrp_step(v, 5001, (struct slice){ unit_guard(ip, len), len }, 1, out);
}

TEST(a_master_yields_to_the_packets_of_other_makers)
{
	static const struct maker valid[] = {
		{ 200, 1, 9, 0, 1, 0 }, { 200, 1, 9, 0, 0, 0 }, { 200, 3, 9, 0, 1, 0 },
		{ 255, 255, 9, 10, 0, 0 }, { 200, 1, 9, 1, 1, 0 },
	}, invalid[] = { { 200, 1, 9, 0, 1, 1 }, { 200, 1, 9, 0, 0, 1 }, { 200, 3, 8, 0, 1, 0 } };
	uint8_t out[VRRP_OUT_MAX];
	struct vrrp v;

	for (size_t i = 0; i < sizeof(valid) / sizeof(*valid); i++) {
		CHECK_INT(hear_other_maker(&v, valid[i], out), 0);
		CHECK_INT(v.state, VRRP_BACKUP);
	}
	for (size_t i = 0; i < sizeof(invalid) / sizeof(*invalid); i++) {
		CHECK_INT(hear_other_maker(&v, invalid[i], out), 0);
		CHECK_INT(v.state, VRRP_MASTER);
	}
}

TEST(a_master_answers_a_weaker_one_with_its_kind_of_checksum)
{
	uint8_t out[VRRP_OUT_MAX];
	struct vrrp v;

	CHECK_INT(hear_other_maker(&v, (struct maker){ 50, 1, 9, 0, 1, 0 }, out), 1);
	CHECK_INT(hear_other_maker(&v, (struct maker){ 50, 1, 9, 0, 0, 0 }, out), 2);
	CHECK_INT(sum_words(out, VRRP_BYTES, 1 + 0xe000 + 18 + VRRP_PROTOCOL + VRRP_BYTES), 0);
	CHECK_INT(sum_words(out + VRRP_BYTES, VRRP_BYTES, 0), 0);
	CHECK_INT(vrrp_step(&v, 5002, SLICE(""), 0, out), 2);	/* it resigns */
	CHECK_INT(out[VRRP_BYTES + 2], 0);
}
