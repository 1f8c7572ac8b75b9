/* Implements maintenance.h.
 *
 * Easy to get wrong: a snapshot that a check misses may be at an earlier destination, or on a disk
 * that is not mounted. So its record is not deleted: it moves to r->elsewhere until a later check
 * finds it. */
#include "applets/manager/backups/maintenance.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/backups/ownership.h"
#include "applets/manager/backups/retention.h"
#include "applets/manager/backups/runs.h"

enum {
	RECORD_BYTES = 300, /* the size of a snapshot's record, without its names */
	RUN_BYTES = 80, /* the size of a run's record, and of each of its parts */
	/* all records of a repository must fit into half a transaction */
	RECORDS_BYTES_MAX = 640 << 10,
	SHARES_MAX = 256, /* restic divides a check into at most this many parts */
	PERCENT = 100,
	/* the most snapshots that await deletion; each is an argument of restic */
	EXPIRED_MAX = 500,
};
#define SWEEP_NS    (MINUTE_NS * 60 * (24 * 7 - 1)) /* a week, also if the clocks change */
#define READ_ALL_NS (MINUTE_NS * 60 * 24 * 30) /* by default, all data is read in this time */

static size_t measure_snapshots(const struct list *all)
{
	size_t bytes = (size_t)all->count * RECORD_BYTES;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct strings *names = &LIST_AT(all, struct offsite_snapshot, i)->names;

		for (uint32_t n = 0; n < names->count; n++)
			bytes += strlen(names->items[n]);
	}
	return bytes;
}

static size_t measure_labels(const struct labels *all)
{
	size_t bytes = 0;

	for (uint32_t i = 0; i < all->count; i++)
		bytes += strlen(all->items[i].key) + strlen(all->items[i].value) + strlen("'':'',");
	return bytes;
}

bool maintenance_has_room(const struct repository *r)
{
	size_t bytes = (size_t)r->expired.count * RESTIC_ID_LEN + measure_snapshots(&r->snapshots) +
		       measure_snapshots(&r->elsewhere);

	for (uint32_t i = 0; i < r->runs.count; i++) {
		const struct list *parts = &LIST_AT(&r->runs, struct offsite_run, i)->parts;

		bytes += RUN_BYTES +
			 measure_labels(&LIST_AT(&r->runs, struct offsite_run, i)->secrets);
		for (uint32_t n = 0; n < parts->count; n++) {
			const struct offsite_run_part *p =
				LIST_AT(parts, struct offsite_run_part, n);

			bytes += RUN_BYTES / 2 + strlen(p->name) + slice_of(p->key).len +
				 slice_of(p->dump).len + slice_of(p->pgdata).len +
				 measure_labels(&p->options);
		}
	}
	return bytes < RECORDS_BYTES_MAX;
}

/* ---- checks ---- */

/* Returns into how many shares the data is divided, of which each check reads one. Returns 0 if
 * checks read no data. */
static int64_t count_shares(const struct offsite_plan *plan)
{
	const int64_t first = repository_next_run(&plan->settings, plan->since);
	const int64_t shares =
		READ_ALL_NS / (repository_next_run(&plan->settings, first) - first + 1) + 1;
	uint64_t percent = 0;

	if (plan->settings.read_share &&
	    retention_parse_share(plan->settings.read_share, &percent, NULL) == 0)
		return percent ? (int64_t)(PERCENT / percent) : 0;
	return shares < SHARES_MAX ? shares : SHARES_MAX;
}

static bool has_new_snapshot(const struct backup_pass *backups, const struct repository *r)
{
	return r->snapshots.count &&
	       LIST_AT(&r->snapshots, struct offsite_snapshot, r->snapshots.count - 1)->run_at ==
		       backups->plan->run_at;
}

/* Starts a restic check, which reads one fraction of the repository's data. After a failure, the
 * next check reads the same fraction, so that the damage keeps being reported. */
static void begin_check(struct backup_pass *backups, struct repository *r)
{
	const int64_t shares = count_shares(backups->plan);
	const bool is_overdue =
		r->checked_at && backups->plan->run_at - r->checked_at >= READ_ALL_NS;
	struct restic_order order = { .verb = RESTIC_CHECK };

	r->reads_all |= backups->plan->reads_all;
	/* A repository without new snapshots is checked only once in READ_ALL_NS, so read all of
	 * it. */
	if (is_overdue && !backups->plan->settings.read_share && !has_new_snapshot(backups, r))
		r->reads_all = 1;
	if (!r->reads_all)
		order.share = shares ? arena_printf(backups->arena, "%ju/%jd",
						    r->checks % (uint64_t)shares + 1, shares) :
				       RESTIC_NO_SHARE;
	backup_jobs_begin(backups, r, backups->control->node_id, order);
}

static void insert_by_time(struct arena *a, struct list *list,
			   const struct offsite_snapshot *snapshot)
{
	struct offsite_snapshot *at = repository_append(a, list, sizeof(*snapshot));

	for (; at != list->items && at[-1].run_at > snapshot->run_at; at--)
		*at = at[-1];
	*at = *snapshot;
}

/* Moves the snapshots that the check has found, or those that it has missed, to the other list. */
static void move_snapshots(struct arena *a, struct list *from, struct list *to,
			   const struct strings *found, int if_found)
{
	struct offsite_snapshot *all = from->items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < from->count; i++) {
		if (strings_have(found, all[i].id) == if_found)
			insert_by_time(a, to, &all[i]);
		else
			all[count++] = all[i];
	}
	from->count = count;
}

static void sort_snapshots(struct backup_pass *backups, struct repository *r,
			   const struct strings *found)
{
	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		const struct offsite_snapshot *snapshot =
			LIST_AT(&r->snapshots, struct offsite_snapshot, i);

		if (snapshot->run_at >= backups->plan->since && !strings_have(found, snapshot->id))
			r->err = "backups are missing: they were deleted, or the nodes do not "
				 "share the destination";
	}
	move_snapshots(backups->arena, &r->elsewhere, &r->snapshots, found, 1);
	move_snapshots(backups->arena, &r->snapshots, &r->elsewhere, found, 0);
	if (measure_snapshots(&r->elsewhere) > RECORDS_BYTES_MAX / 4)
		r->elsewhere.count = 0;
}

static void take_check(struct backup_pass *backups, struct repository *r,
		       const struct restic_report *in)
{
	/* If a stack's repository is missing, only its snapshots are lost. The state's must
	 * exist. */
	const char *err = in->is_absent && !r->plan ? NULL : in->err;

	r->err = err ? arena_printf(backups->arena, "its check has failed: %s", err) : NULL;
	if (!err) {
		r->checks++;
		r->reads_all = 0;
		sort_snapshots(backups, r, &in->snapshots);
	}
	if (!r->plan)
		r->checked_at = backups->plan->run_at;
	else if (!err)
		ownership_checked(backups, r, &in->origins);
	/* skip pruning, so that this run does not repeat the check */
	if (r->checked_at != backups->plan->run_at)
		r->pruned_at = backups->plan->run_at;
}

void maintenance_take_result(struct backup_pass *backups, struct repository *r,
			     const struct restic_report *in)
{
	const char *err = in->is_absent ? NULL : in->err;

	if (r->job->order.verb == RESTIC_CHECK) {
		take_check(backups, r, in);
		return;
	}
	r->pruned_at = backups->plan->run_at;
	r->err = err ? arena_printf(backups->arena, "its pruning has failed: %s", err) : NULL;
	/* Clear the expired snapshots only if the job has deleted all of them: `offsite forget` may
	 * have added more while the job ran. */
	if (!err && r->expired.count == r->job->order.snapshots.count) {
		r->expired.count = 0;
		r->swept_at = backups->plan->run_at;
	}
}

/* ---- pruning ---- */

static void drop_former_parts(const struct backup_pass *backups, struct repository *r)
{
	struct offsite_part *all = r->parts.items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->parts.count; i++) {
		if (all[i].run_at == backups->plan->run_at ||
		    (all[i].kind == RESTIC_OWN_IMAGE &&
		     repository_newest(r, all[i].kind, all[i].name, INT64_MAX)))
			all[count++] = all[i];
	}
	r->parts.count = count;
}

static void expire_snapshots(struct backup_pass *backups, struct repository *r,
			     const struct repository *state)
{
	retention_apply(backups->arena, r, state,
			r->plan ? retention_pin(backups->arena, backups->state) :
				  (struct list){ 0 });
}

/* Returns true if this backup run must check the repository. A repository without new snapshots,
 * such as a removed stack's, is mostly skipped: its check would lengthen every run. */
static bool needs_check(struct backup_pass *backups, const struct repository *r,
			const struct repository *state)
{
	const struct offsite_plan *plan = backups->plan;

	/* A run checks once, and only if it has saved the state. */
	if (r->checked_at == plan->run_at || repository_has_failure(state, plan->run_at))
		return false;
	if (!r->snapshots.count && !r->elsewhere.count)
		return false;
	if (has_new_snapshot(backups, r) || r->err || plan->reads_all)
		return true;
	/* The last check was at another destination, or is too old. */
	if (r->checked_at < plan->since || plan->run_at - r->checked_at >= READ_ALL_NS)
		return true;
	/* Snapshots expire only after a check, so a check is needed if any would expire now. */
	struct repository *pruned = model_copy(backups->arena, &repository_table, r);

	expire_snapshots(backups, pruned, state);
	return pruned->expired.count > r->expired.count;
}

/* Returns true if a verification or another stack's restore reads from the repository. */
static bool is_being_read(const struct backup_pass *backups, const struct repository *r)
{
	const struct offsite_verification *v = backups->plan->verification;

	for (struct map_entry *e = state_first(backups->state, OBJECT_REPOSITORY); e;
	     e = map_next(e)) {
		const struct repository *other = state_entry(e);

		if (other->requests.count && !other->restore_err &&
		    slice_is(slice_of(other->restore.source), r->name))
			return true;
	}
	return v && v->repositories.count && strcmp(v->repositories.items[0], r->name) == 0;
}

/* Returns true if this run may expire the repository's snapshots, and delete expired ones. */
static bool may_prune(const struct backup_pass *backups, const struct repository *r,
		      const struct repository *state)
{
	/* If this run has failed to save the swarm's state, a recovery needs the older
	 * snapshots. */
	if (repository_has_failure(state, backups->plan->run_at))
		return false;
	/* After a failed check or prune, the newer snapshots may be damaged. */
	if (r->err)
		return false;
	/* A failed save prevents pruning, unless the repository's object has no room for more
	 * snapshot records: then no later run could save anything. */
	if (repository_has_failure(r, backups->plan->run_at) && maintenance_has_room(r))
		return false;
	/* Another swarm may need these snapshots. */
	if (ownership_judge(state) != OWNERSHIP_PROVEN)
		return false;
	/* Keep a stack's snapshots while expired snapshots of the swarm's state still exist: a
	 * recovery can choose such a state, which refers to them. */
	if (!r->plan && state->expired.count)
		return false;
	return !is_being_read(backups, r);
}

/* Returns true if restic should delete the expired snapshots now. That normally happens once a
 * week, because deleting in each run would make up half of all calls of restic. */
static bool is_sweep_due(const struct backup_pass *backups, const struct repository *r)
{
	if (!r->expired.count)
		return false;
	/* Delete expired snapshots of the swarm's state at once. A recovery lists them at the
	 * destination, without the managers, so it cannot tell that they have expired. */
	if (r->plan)
		return true;
	/* The weekly deletion. `offsite forget` clears swept_at, so the snapshots that it expires
	 * are deleted at once. */
	if (backups->plan->run_at - r->swept_at >= SWEEP_NS)
		return true;
	/* The user has asked with --prune, or has changed --keep. */
	if (r->swept_at < backups->plan->sweep_asked_at)
		return true;
	return r->expired.count >= EXPIRED_MAX || !maintenance_has_room(r);
}

void maintenance_step(struct backup_pass *backups, struct repository *r,
		      const struct repository *state)
{
	const int64_t run_at = backups->plan->run_at;
	const int *is_append_only = backups->plan->settings.is_append_only;

	assert(!r->job && !r->requests.count && r->pruned_at != run_at);
	drop_former_parts(backups, r);
	/* For a new repository, the week until the first deletion of expired snapshots begins
	 * now. */
	if (!r->swept_at && !r->expired.count && !r->checked_at)
		r->swept_at = run_at;
	/* If the repository has no snapshots left, clear an earlier run's error, which was about
	 * those snapshots. */
	if (!r->snapshots.count && r->checked_at != run_at)
		r->err = nullptr;
	if (needs_check(backups, r, state)) {
		begin_check(backups, r);
		return;
	}
	const bool is_prunable = may_prune(backups, r, state);

	/* Snapshots expire only after this run's check has read the repository. */
	if (is_prunable && r->checked_at == run_at)
		expire_snapshots(backups, r, state);
	runs_drop_spent(r, state);
	/* An append-only destination keeps expired snapshots; only their records go. */
	if (is_append_only && *is_append_only)
		r->expired.count = 0;
	if (is_prunable && is_sweep_due(backups, r))
		backup_jobs_begin(backups, r, backups->control->node_id,
				  (struct restic_order){ RESTIC_PRUNE, .snapshots = r->expired });
	else
		r->pruned_at = run_at;
}
