/* Implements retention.h. Periods are those of UTC, and weeks begin on Monday. */
#include "applets/manager/offsite/retention.h"
#include <string.h>
#include "base/timefmt.h"

#define WEEK_NS (SECOND_NS * 3600 * 24 * 7)

static const char *const rule_names[RETENTION_RULES] = { "last",   "hourly",  "daily",
							 "weekly", "monthly", "yearly" };

int retention_parse(const char *text, uint64_t counts[RETENTION_RULES], struct errmsg *msg)
{
	uint64_t sum = 0;

	memset(counts, 0, RETENTION_RULES * sizeof(*counts));
	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice count = slice_cut(&rest, ','),
			     name = slice_trim(slice_cut(&count, '='));
		int rule = 0;

		while (rule < RETENTION_RULES && !slice_is(name, rule_names[rule]))
			rule++;
		if (rule == RETENTION_RULES || counts[rule] ||
		    slice_to_u64(count, UINT32_MAX, &counts[rule]) < 0)
			return errmsg_set(msg, ERR_INVALID,
					  "keep: write it as in " OFFSITE_KEEP
					  "; hourly and yearly exist, too");
		sum += counts[rule];
	}
	if (!sum || sum > RETENTION_MAX)
		return errmsg_set(msg, ERR_INVALID,
				  "keep: the counts must add up to between 1 and %d",
				  RETENTION_MAX);
	return 0;
}

static int64_t period_of_run(int rule, int64_t at_ns)
{
	const int64_t hours = at_ns / (3600 * SECOND_NS), days = hours / 24;
	const struct date date = date_from_days(days);
	const int64_t periods[RETENTION_RULES] = {
		at_ns, hours, days, (days + 3) / 7, 12 * date.year + date.month, date.year
	};

	return periods[rule];
}

static void keep_by_rules(const struct repository *r, int only_whole, int *stays)
{
	const struct offsite_snapshot *all = r->snapshots.items;
	uint64_t counts[RETENTION_RULES];

	if (retention_parse(r->plan->settings.keep, counts, NULL) < 0)
		counts[0] = UINT64_MAX;
	for (int rule = 0; rule < RETENTION_RULES; rule++) {
		int64_t last = -1;

		for (uint32_t i = r->snapshots.count; counts[rule] && i-- > 0;) {
			if ((only_whole && all[i].is_partial) ||
			    period_of_run(rule, all[i].run_at) == last)
				continue;
			last = period_of_run(rule, all[i].run_at);
			stays[i] = 1;
			counts[rule]--;
		}
	}
}

/* Keeps the run that a recovery has come from until it is a week old: the original may still live,
 * and have no other. A recovery's `since` follows right after that run. */
static void keep_recovered_run(const struct repository *r, int *stays)
{
	const struct offsite_snapshot *all = r->snapshots.items;
	const struct offsite_plan *plan = r->plan;

	if (plan->run_at - plan->since >= WEEK_NS)
		return;
	for (uint32_t i = 0; i < r->snapshots.count; i++)
		stays[i] |= all[i].run_at == plan->since - 1;
}

/* next: the part's next snapshot, or NULL. An image serves only the states that name it. */
static int is_snapshot_needed(const struct offsite_snapshot *n, const struct offsite_snapshot *next,
			      const struct repository *r, const struct repository *state)
{
	const struct offsite_part *image =
		n->kind == RESTIC_OWN_IMAGE ? records_part(r, n->kind, n->names.items[0]) : NULL;

	if (!next && !image)
		return 1;
	const struct offsite_snapshot *user = records_newest(
		state, RESTIC_STATE, OFFSITE_SWARM, next ? next->run_at - 1 : image->run_at);

	return user && user->run_at >= n->run_at;
}

void retention_apply(struct arena *a, struct repository *r, const struct repository *state)
{
	struct offsite_snapshot *all = r->snapshots.items;
	int *stays = arena_array(a, r->snapshots.count + 1, sizeof(*stays));
	struct map next = { 0 };
	uint32_t count = 0;

	if (r->plan) {
		keep_by_rules(r, 0, stays);
		keep_by_rules(r, 1, stays);
		keep_recovered_run(r, stays);
	}
	for (uint32_t i = r->snapshots.count; !r->plan && i-- > 0;) {
		for (uint32_t n = 0; n < all[i].names.count; n++) {
			const char *key =
				arena_printf(a, "%d%s", all[i].kind, all[i].names.items[n]);

			stays[i] |= is_snapshot_needed(
				&all[i], map_set(&next, slice_of(key), &all[i]), r, state);
		}
	}
	map_done(&next);
	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		if (stays[i])
			all[count++] = all[i];
		else
			r->expired = strings_with(a, &r->expired, all[i].id);
	}
	r->snapshots.count = count;
}
