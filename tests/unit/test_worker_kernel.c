/* The worker's requests to the host's firewall. */
#include "applets/worker/private.h"
#include "unit.h"

static int count_firewall_requests(struct worker *w)
{
	int count = 0;

	effects_reset(w->fx);
	kernel_run(w);
	for (uint32_t i = 0; i < w->fx->count; i++)
		count += w->fx->items[i].kind == EFFECT_FIREWALL;
	return count;
}

/* The starting engine may have changed the rules after the request's script had read them. */
TEST(the_firewall_is_set_again_if_the_engine_restarts_during_the_request)
{
	static struct worker w;
	struct effects fx;

	effects_init(&fx);
	data_plane_init(&w.plane);
	w.fx = &fx;
	w.leaving = 1;
	w.plane_due = 1;
	CHECK_INT(count_firewall_requests(&w), 1);
	kernel_check_firewall(&w);
	CHECK_INT(count_firewall_requests(&w), 0);
	kernel_firewall(&w, SLICE(""));
	CHECK_INT(count_firewall_requests(&w), 1);
	CHECK(!kernel_is_clean(&w));
	kernel_firewall(&w, SLICE(""));
	CHECK_INT(count_firewall_requests(&w), 0);
	CHECK(kernel_is_clean(&w));
	data_plane_done(&w.plane);
	effects_done(&fx);
}
