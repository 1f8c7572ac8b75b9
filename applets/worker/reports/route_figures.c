/* Implements route_figures.h. lb's counters begin again at 0 when lb restarts. */
#include "applets/worker/reports/route_figures.h"

static bool has_counter_fallen(const struct route_figures *before, const struct route_figures *now)
{
	for (int i = 0; i < LATENCY_BUCKETS; i++) {
		if (now->latency.counts[i] < before->latency.counts[i])
			return true;
	}
	return now->requests < before->requests || now->errors < before->errors ||
	       now->latency.sum_ms < before->latency.sum_ms;
}

void route_figures_take(struct route_window *w, const struct route_figures *totals, uint64_t now_ms,
			bool is_baseline)
{
	struct route_period *p = &w->periods[now_ms / SESSION_LOAD_MS % ROUTE_PERIODS];

	if (is_baseline)
		w->totals = *totals;
	else if (has_counter_fallen(&w->totals, totals))
		w->totals = (struct route_figures){};
	if (p->read_ms / SESSION_LOAD_MS != now_ms / SESSION_LOAD_MS)
		p->growth = (struct route_figures){};
	p->read_ms = now_ms;
	p->growth.requests += totals->requests - w->totals.requests;
	p->growth.errors += totals->errors - w->totals.errors;
	latency_add(&p->growth.latency, &totals->latency, &w->totals.latency);
	w->totals = *totals;
}

struct route_figures route_figures_sum(const struct route_window *w, uint64_t now_ms)
{
	struct route_figures sum = {};

	for (const struct route_period *p = w->periods; p < w->periods + ROUTE_PERIODS; p++) {
		if (now_ms - p->read_ms >= SESSION_FIGURES_MS)
			continue;
		sum.requests += p->growth.requests;
		sum.errors += p->growth.errors;
		latency_add(&sum.latency, &p->growth.latency, nullptr);
	}
	return sum;
}
