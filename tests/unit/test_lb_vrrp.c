/* Three hosts share an address, in a network that loses packets by a seed. */
#include "applets/lb/vrrp.h"
#include "base/rng.h"
#include "unit.h"

struct vrrp_net {
	struct vrrp hosts[3];
	int is_fit[3];
	uint64_t now_ms, loss_percent;
	uint8_t ttl;
	struct rng rng;
};

/* Returns a bit for each master. */
static int run_vrrp_net(struct vrrp_net *n, uint64_t ms)
{
	int masters = 0;

	for (uint64_t end_ms = n->now_ms + ms; n->now_ms < end_ms; n->now_ms += 5) {
		uint8_t i = (uint8_t)(n->now_ms % 3), lost[VRRP_BYTES];
		uint8_t ip[32] = { 0x45, [8] = n->ttl, [15] = i, 224, 0, 0, 18 };
		int sends = vrrp_step(&n->hosts[i], n->now_ms, SLICE(""), n->is_fit[i], ip + 20);

		for (int k = 0; sends && k < 3; k++)
			if (!rng_chance(&n->rng, n->loss_percent, 100))
				vrrp_step(&n->hosts[k], n->now_ms, (struct slice){ (char *)ip, 32 },
					  n->is_fit[k], lost);
	}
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
