/* Implements retention.h. Periods are those of UTC, and weeks begin on Monday. */
#include "applets/manager/backups/retention.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/runs.h"
#include "base/timefmt.h"

#define HOUR_NS (SECOND_NS * 3600)
#define WEEK_NS (HOUR_NS * 24 * 7)

enum { WITHIN_NUMBER_MAX = 9999 }; /* so many days fit into an int64_t of nanoseconds */

static const char *const rule_names[RETENTION_RULES] = { "last",   "hourly",  "daily",
							 "weekly", "monthly", "yearly" };

const char *retention_in_force(const char *text)
{
	return slice_is(slice_of(text), RETENTION_FORMER_DEFAULT) ? OFFSITE_KEEP : text;
}

/* Reads hours or days, as in "48h" and "2d". Returns false for any other text. */
static bool parse_age(struct slice text, int64_t *age_ns)
{
	uint64_t number;

	if (!text.len)
		return false;
	const char unit = text.data[--text.len];

	if ((unit != 'h' && unit != 'd') || slice_to_u64(text, WITHIN_NUMBER_MAX, &number) < 0)
		return false;
	*age_ns = (int64_t)number * (unit == 'd' ? 24 : 1) * HOUR_NS;
	return true;
}

/* Returns false for an unknown, repeated or malformed rule. */
static bool parse_rule(struct slice name, struct slice value, struct retention_rules *rules)
{
	if (slice_is(name, "within"))
		return !rules->within_ns && parse_age(value, &rules->within_ns);
	for (int i = 0; i < RETENTION_RULES; i++) {
		if (slice_is(name, rule_names[i]))
			return !rules->counts[i] &&
			       slice_to_u64(value, UINT32_MAX, &rules->counts[i]) == 0;
	}
	return false;
}

int retention_parse(const char *text, struct retention_rules *out, struct errmsg *msg)
{
	struct retention_rules rules = {};
	uint64_t sum = 0;

	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice value = slice_cut(&rest, ',');
		const struct slice name = slice_trim(slice_cut(&value, '='));

		if (!parse_rule(name, value, &rules))
			return errmsg_set(msg, ERR_INVALID,
					  "keep: write it as in " OFFSITE_KEEP
					  "; hourly and yearly exist, too");
	}
	for (int i = 0; i < RETENTION_RULES; i++)
		sum += rules.counts[i];
	if (!sum || sum > RETENTION_MAX)
		return errmsg_set(msg, ERR_INVALID,
				  "keep: the counts must add up to between 1 and %d",
				  RETENTION_MAX);
	*out = rules;
	return 0;
}

int retention_parse_share(const char *text, uint64_t *percent, struct errmsg *msg)
{
	struct slice rest = slice_of(text);
	const struct slice number = slice_trim(slice_cut(&rest, '%'));

	if (rest.len || !strchr(text, '%') || slice_to_u64(number, 100, percent) < 0)
		return errmsg_set(msg, ERR_INVALID,
				  "read share: must be a whole percentage, such as 5%% or 0%%");
	return 0;
}

/* ---- the state's snapshots ---- */

static int64_t period_of_run(int rule, int64_t at_ns)
{
	const int64_t hours = at_ns / (3600 * SECOND_NS), days = hours / 24;
	const struct date date = date_from_days(days);
	const int64_t periods[RETENTION_RULES] = {
		at_ns, hours, days, (days + 3) / 7, 12 * date.year + date.month, date.year
	};

	return periods[rule];
}

/* Sets stays[i] for each snapshot that a rule keeps: the newest one of each of the rule's last
 * periods. Considers the backup runs of the whole swarm, and those of only the repository `only`,
 * which may be nullptr. only_whole: ignore runs with a failure. */
static void keep_by_rules(const struct repository *r, struct retention_rules rules, bool only_whole,
			  const char *only, bool *stays)
{
	const struct offsite_snapshot *all = r->snapshots.items;
	uint64_t *counts = rules.counts;

	for (int rule = 0; rule < RETENTION_RULES; rule++) {
		int64_t last = -1;

		for (uint32_t i = r->snapshots.count; counts[rule] && i-- > 0;) {
			const int64_t period = period_of_run(rule, all[i].run_at);

			if (only_whole && all[i].is_partial)
				continue;
			if (all[i].only && !slice_is(slice_of(only), all[i].only))
				continue;
			/* A newer run stands for this period. */
			if (period == last)
				continue;
			last = period;
			stays[i] = true;
			counts[rule]--;
		}
	}
}

/* Applies the rules once more for each stack that has had runs of its own. */
static void keep_stack_runs(const struct repository *r, struct retention_rules rules, bool *stays)
{
	struct map done = {};

	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		const char *only = LIST_AT(&r->snapshots, struct offsite_snapshot, i)->only;

		if (!only || map_set(&done, slice_of(only), &done))
			continue;
		keep_by_rules(r, rules, false, only, stays);
		keep_by_rules(r, rules, true, only, stays);
	}
	map_done(&done);
}

/* Ages are measured from the newest run, as in restic, so they need no clock. */
static void keep_recent_runs(const struct repository *r, int64_t within_ns, bool *stays)
{
	const struct offsite_snapshot *all = r->snapshots.items;
	const uint32_t count = r->snapshots.count;

	for (uint32_t i = count > RETENTION_RECENT_MAX ? count - RETENTION_RECENT_MAX : 0;
	     i < count; i++)
		stays[i] |= within_ns && all[count - 1].run_at - all[i].run_at < within_ns;
}

/* Keeps the run that a recovery has come from until it is a week old: the original swarm may still
 * exist, and have no other backup. After a recovery, `since` is just after that run. */
static void keep_recovered_run(const struct repository *r, bool *stays)
{
	const struct offsite_snapshot *all = r->snapshots.items;
	const struct offsite_plan *plan = r->plan;

	if (plan->run_at - plan->since >= WEEK_NS)
		return;
	for (uint32_t i = 0; i < r->snapshots.count; i++)
		stays[i] |= all[i].run_at == plan->since - 1;
}

static int compare_newest_first(const void *left, const void *right)
{
	const int64_t a = *(const int64_t *)left, b = *(const int64_t *)right;

	return (a < b) - (a > b);
}

static struct list keep_newest_times(struct list times, uint32_t count_max)
{
	if (times.count > count_max) {
		qsort(times.items, times.count, sizeof(int64_t), compare_newest_first);
		times.count = count_max;
	}
	return times;
}

static struct list list_removed_runs(struct arena *a, const struct state *s)
{
	struct list times = { 0 };

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);
		const struct offsite_run *last =
			repository_stack(r->name) ? runs_choose(s, r, INT64_MAX) : NULL;

		if (!last || !last->has_services || last->run_at == repository_plan(s)->run_at)
			continue;
		/* Only that run's state has the services of a stack that was removed since. */
		if (!coverage_services(a, s, r->name).count)
			*(int64_t *)repository_append(a, &times, sizeof(int64_t)) = last->run_at;
	}
	return keep_newest_times(times, RETENTION_REMOVED_MAX);
}

/* Returns the time of the last run with files of the volume, if later runs have none; else 0. */
static int64_t find_run_before_emptying(const struct repository *r, const char *volume)
{
	int is_emptied = 0;

	for (uint32_t i = r->runs.count; i-- > 0;) {
		const struct offsite_run *run = LIST_AT(&r->runs, struct offsite_run, i);
		const struct offsite_run_part *part = runs_find_part(run, RESTIC_VOLUME, volume);

		if (!part || !runs_snapshot(r, run, part))
			continue;
		if (!part->is_empty)
			return is_emptied ? run->run_at : 0;
		is_emptied = 1;
	}
	return 0;
}

static struct list list_emptied_runs(struct arena *a, const struct state *s)
{
	struct list times = { 0 };

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		for (uint32_t i = 0; i < r->parts.count; i++) {
			const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);
			const int64_t run_at =
				p->kind == RESTIC_VOLUME ? find_run_before_emptying(r, p->name) : 0;

			if (run_at)
				*(int64_t *)repository_append(a, &times, sizeof(int64_t)) = run_at;
		}
	}
	return keep_newest_times(times, RETENTION_EMPTIED_MAX);
}

struct list retention_pin(struct arena *a, const struct state *s)
{
	const struct list emptied = list_emptied_runs(a, s);
	struct list times = list_removed_runs(a, s);

	for (uint32_t i = 0; i < emptied.count; i++)
		*(int64_t *)repository_append(a, &times, sizeof(int64_t)) =
			*LIST_AT(&emptied, int64_t, i);
	return times;
}

static void keep_pinned_runs(const struct repository *r, struct list pinned, bool *stays)
{
	const struct offsite_snapshot *all = r->snapshots.items;

	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		for (uint32_t n = 0; n < pinned.count; n++)
			stays[i] |= all[i].run_at == *LIST_AT(&pinned, int64_t, n);
	}
}

static void keep_states(const struct repository *r, struct list pinned, bool *stays)
{
	struct retention_rules rules;

	assert(r->plan);
	/* Rules that cannot be read delete nothing. */
	if (retention_parse(retention_in_force(r->plan->settings.keep), &rules, nullptr) < 0)
		rules = (struct retention_rules){ .counts = { UINT64_MAX } };
	keep_by_rules(r, rules, false, nullptr, stays);
	keep_by_rules(r, rules, true, nullptr, stays);
	keep_stack_runs(r, rules, stays);
	keep_recent_runs(r, rules.within_ns, stays);
	keep_recovered_run(r, stays);
	keep_pinned_runs(r, pinned, stays);
}

/* ---- the other repositories' snapshots ---- */

/* Returns the first snapshot after `snapshot` of a dump that replaces the volume, or NULL. */
static const struct offsite_snapshot *find_replacing_dump(const struct repository *r,
							  const struct offsite_snapshot *snapshot,
							  const char *volume)
{
	const struct offsite_snapshot *end =
		LIST_AT(&r->snapshots, struct offsite_snapshot, 0) + r->snapshots.count;
	const struct offsite_part *own = repository_part(r, RESTIC_VOLUME, volume);
	const int64_t failed_at = own && (own->excused || own->err) ? own->run_at : 0;

	for (const struct offsite_snapshot *later = snapshot; later < end; later++) {
		if (later->kind != RESTIC_DUMP || later->run_at <= snapshot->run_at)
			continue;
		const struct offsite_part *dump =
			repository_part(r, RESTIC_DUMP, later->names.items[0]);

		if (!dump || !strings_have(&dump->replaces, volume))
			continue;
		/* If the latest run has tried to save the volume and failed, the dump does not
		 * replace it: the volume has more data than the dump. */
		if (failed_at < dump->run_at)
			return later;
	}
	return nullptr;
}

/* Returns the first snapshot of a later volume that has replaced `volume`, or NULL. */
static const struct offsite_snapshot *find_replacing_volume(const struct repository *r,
							    const struct offsite_snapshot *snapshot,
							    const char *volume)
{
	const struct offsite_run_part *own = NULL;

	for (uint32_t i = 0; i < r->runs.count; i++) {
		const struct offsite_run *run = LIST_AT(&r->runs, struct offsite_run, i);
		const struct offsite_run_part *parts = run->parts.items;

		for (uint32_t k = 0; own && own->key && k < run->parts.count; k++) {
			if (slice_is(slice_of(parts[k].key), own->key) &&
			    runs_snapshot(r, run, &parts[k]))
				return runs_snapshot(r, run, &parts[k]);
		}
		if (run->run_at == snapshot->run_at)
			own = runs_find_part(run, RESTIC_VOLUME, volume);
	}
	return NULL;
}

/* Returns true if the snapshot of a volume, dump or image must stay. next: the next snapshot of the
 * same data, or of the data that has taken its place; or NULL. */
static bool is_snapshot_needed(const struct offsite_snapshot *snapshot,
			       const struct offsite_snapshot *next, const struct repository *r,
			       const struct repository *state)
{
	const struct offsite_part *image =
		snapshot->kind == RESTIC_OWN_IMAGE ?
			repository_part(r, snapshot->kind, snapshot->names.items[0]) :
			nullptr;

	/* The last snapshot of a volume or dump stays. That of an image need not: no saved state
	 * needs an image after the last backup run that has listed it. */
	if (!next && !image)
		return true;
	/* Any other snapshot stays if it was the newest one at the time of a saved state that is
	 * kept. */
	const struct offsite_snapshot *user = repository_newest(
		state, RESTIC_STATE, OFFSITE_SWARM, next ? next->run_at - 1 : image->run_at);

	return user && user->run_at >= snapshot->run_at;
}

/* Sets stays[i] for each snapshot of a stack's repository in which any volume, dump or image is
 * still needed. */
static void keep_needed_parts(struct arena *a, const struct repository *r,
			      const struct repository *state, bool *stays)
{
	struct offsite_snapshot *all = r->snapshots.items;
	struct map next = {}; /* a part's kind and name -> its next snapshot */

	assert(!r->plan);
	for (uint32_t i = r->snapshots.count; i-- > 0;) {
		for (uint32_t n = 0; n < all[i].names.count; n++) {
			const char *name = all[i].names.items[n];
			const char *key = arena_printf(a, "%d%s", all[i].kind, name);
			const struct offsite_snapshot *later =
				map_set(&next, slice_of(key), &all[i]);

			if (!later && all[i].kind == RESTIC_VOLUME)
				later = find_replacing_dump(r, &all[i], name);
			if (!later && all[i].kind == RESTIC_VOLUME)
				later = find_replacing_volume(r, &all[i], name);
			stays[i] |= is_snapshot_needed(&all[i], later, r, state);
		}
	}
	map_done(&next);
}

void retention_apply(struct arena *a, struct repository *r, const struct repository *state,
		     struct list pinned)
{
	struct offsite_snapshot *all = r->snapshots.items;
	bool *stays = arena_array(a, r->snapshots.count + 1, sizeof(*stays));
	uint32_t count = 0;

	if (r->plan)
		keep_states(r, pinned, stays);
	else
		keep_needed_parts(a, r, state, stays);
	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		if (stays[i])
			all[count++] = all[i];
		else
			r->expired = strings_with(a, &r->expired, all[i].id);
	}
	r->snapshots.count = count;
}
