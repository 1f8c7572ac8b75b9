/* Implements ownership.h.
 *
 * Easy to get wrong: the managers do not list all of their own snapshots. A job's result may be
 * lost, and an append-only server keeps those that have expired. */
#include "applets/manager/backups/ownership.h"
#include <assert.h>
#include "applets/manager/backups/private.h"
#include "applets/manager/mounts/holder.h"
#include "applets/lib/model/backup_origin.h"

#define TAKE_OVER "'swarmbox offsite enable --take-over'"

enum { NAME_HOST_MAX = 30, NAME_RANDOM_LEN = 6 };

const char ownership_drill_text[] =
	"this swarm is a drill, and leaves the original swarm's backups alone. "
	"For backups of its own, run 'swarmbox offsite enable NEW-DESTINATION'. "
	"Only if the original is gone for good, run " TAKE_OVER;

enum ownership ownership_judge(const struct repository *r)
{
	if (!r || !r->plan)
		return OWNERSHIP_UNPROVEN;
	const struct offsite_plan *plan = r->plan;

	/* A drill is a recovered swarm that has backups off, and has not accepted even the backup
	 * from which it was recovered. */
	if (plan->is_recovered && !plan->is_on && r->checked_at < plan->run_at)
		return OWNERSHIP_DRILL;
	/* Another swarm has saved here. Only --take-over or a new destination clears that
	 * finding. */
	if (plan->foreign_writer)
		return OWNERSHIP_UNPROVEN;
	/* Each backup run must check for other swarms' backups again, after it has saved its own
	 * state. */
	return r->checked_at == plan->run_at ? OWNERSHIP_PROVEN : OWNERSHIP_UNPROVEN;
}

/* ---- whose a backup is ---- */

static bool has_own_name(const struct offsite_plan *plan, const struct restic_origin *o)
{
	return plan->writer && slice_is(slice_of(o->writer), plan->writer);
}

static bool is_listed_run(const struct repository *r, const struct restic_origin *o)
{
	const struct offsite_snapshot *snapshot =
		repository_newest(r, RESTIC_STATE, OFFSITE_SWARM, o->run_at);

	return snapshot && snapshot->run_at == o->run_at;
}

static bool is_accepted_backup(const struct repository *r, const struct restic_origin *o)
{
	const struct offsite_plan *plan = r->plan;
	const bool is_of_own_run = o->run_at <= r->checked_at || o->run_at == plan->run_at;

	/* The writer's name alone does not make the backup ours: a swarm that was copied with its
	 * disks has the same name. So the time of the backup run must fit, too. */
	if (has_own_name(plan, o) && is_of_own_run)
		return true;
	return is_listed_run(r, o) || backup_origin_is_accepted(&plan->accepted, o);
}

/* Returns the name of another swarm that has saved one of these backups, or NULL. */
static const char *find_foreign_writer(const struct repository *r, const struct list *origins)
{
	for (uint32_t i = origins->count; i-- > 0;) {
		const struct restic_origin *o = LIST_AT(origins, struct restic_origin, i);

		if (slice_is(slice_of(r->plan->foreign_writer), backup_origin_name(o)))
			return r->plan->foreign_writer;
		if (!is_accepted_backup(r, o))
			return backup_origin_name(o);
	}
	return nullptr;
}

/* Returns true if this swarm has saved at the destination, or if it is the current destination
 * under another address. After a recovery, `since` is just after the backup that was recovered. */
static bool is_familiar_destination(const struct repository *r, const struct list *origins)
{
	for (uint32_t i = 0; i < origins->count; i++) {
		const struct restic_origin *o = LIST_AT(origins, struct restic_origin, i);

		if (has_own_name(r->plan, o) ||
		    (o->run_at >= r->plan->since - 1 && is_listed_run(r, o)))
			return true;
	}
	return false;
}

/* ---- changes ---- */

static void accept_all_origins(struct arena *a, struct offsite_plan *plan,
			       const struct list *origins)
{
	for (uint32_t i = 0; i < origins->count; i++)
		backup_origin_accept(a, &plan->accepted, LIST_AT(origins, struct restic_origin, i));
}

static void accept_runs_until(struct repository *r, int64_t at_ns)
{
	if (r->checked_at < at_ns)
		r->checked_at = at_ns;
}

void ownership_take_over(struct arena *a, struct repository *r, const struct list *origins)
{
	assert(r->plan->ended_at);
	accept_all_origins(a, r->plan, origins);
	accept_runs_until(r, r->plan->run_at);
	for (uint32_t i = 0; i < origins->count; i++)
		accept_runs_until(r, LIST_AT(origins, struct restic_origin, i)->run_at);
	r->plan->foreign_writer = r->err = NULL;
	assert(ownership_judge(r) != OWNERSHIP_DRILL);
}

void ownership_drop_name(struct arena *a, struct offsite_plan *plan)
{
	if (plan->writer)
		backup_origin_accept(
			a, &plan->accepted,
			&(struct restic_origin){ plan->writer, .run_at = plan->run_at });
	plan->writer = NULL;
}

void ownership_close_run(struct repository *r)
{
	assert(r->plan->ended_at && ownership_judge(r) != OWNERSHIP_DRILL);
	accept_runs_until(r, r->plan->run_at);
}

/* Returns a new random name with which this swarm tags its backups. It begins with the leader's
 * host name, which tells the operator which swarm is meant. */
static const char *draw_writer_name(const struct backup_pass *backups)
{
	struct slice domain = slice_of(holder_hostname(
		backups->state, &(struct volume_holder){ .node_id = backups->control->node_id }));
	const struct slice host = slice_cut(&domain, '.');
	char id[ID_LEN + 1];

	id_new(backups->pass->rng, id);
	return arena_printf(backups->arena, "%.*s-%s", NAME_HOST_MAX,
			    name_is_valid(host) ? arena_str(backups->arena, host) : "swarm",
			    id + ID_LEN - NAME_RANDOM_LEN);
}

struct strings ownership_sign(const struct backup_pass *backups, struct repository *r)
{
	struct offsite_plan *plan = r->plan;

	if (!plan->writer)
		plan->writer = draw_writer_name(backups);
	assert(name_is_valid(slice_of(plan->writer)));
	return backup_origin_build_tags(backups->arena, plan->writer, &plan->accepted);
}

void ownership_checked(const struct backup_pass *backups, struct repository *r,
		       const struct list *origins)
{
	struct offsite_plan *plan = r->plan;
	const char *foreign_writer =
		plan->foreign_writer ? plan->foreign_writer : find_foreign_writer(r, origins);

	if (foreign_writer) {
		r->err = arena_printf(
			backups->arena,
			"another swarm (%s) has made newer backups there, so this one saves, but "
			"prunes nothing: run 'swarmbox offsite disable' in the swarm that should "
			"stop, if it still exists, and " TAKE_OVER " in the other",
			foreign_writer);
		plan->foreign_writer = foreign_writer;
		if (slice_is(slice_of(plan->writer), foreign_writer))
			ownership_drop_name(backups->arena, plan);
		/* an empty list proves nothing: it lacks even our own backup */
	} else if (origins->count) {
		accept_all_origins(backups->arena, plan, origins);
		r->checked_at = plan->run_at;
		assert(ownership_judge(r) == OWNERSHIP_PROVEN);
	}
}

/* What the destination of the pending settings is to this swarm. */
enum destination_kind {
	DESTINATION_TAKEN_OVER,
	DESTINATION_OF_ORIGINAL, /* this swarm is a drill */
	DESTINATION_PRESENT,
	DESTINATION_EMPTY,
	DESTINATION_FOREIGN,
	DESTINATION_OWN, /* an earlier one, or the present one at another address */
};

static enum destination_kind classify_destination(const struct backup_pass *backups,
						  const struct repository *r,
						  const struct list *origins)
{
	const struct offsite_plan *plan = r->plan;

	if (plan->pending->takes_over)
		return DESTINATION_TAKEN_OVER;
	if (origins->count && ownership_judge(r) == OWNERSHIP_DRILL)
		return DESTINATION_OF_ORIGINAL;
	if (slice_is(slice_of(plan->settings.destination), plan->pending->destination))
		return DESTINATION_PRESENT;
	if (!origins->count)
		return DESTINATION_EMPTY;
	if (find_foreign_writer(r, origins))
		return DESTINATION_FOREIGN;
	/* Managers that were restored may be a copy, whose original saves at that destination. */
	if (backups->control->era > 1 && !is_familiar_destination(r, origins))
		return DESTINATION_FOREIGN;
	return DESTINATION_OWN;
}

const char *ownership_check_pending(const struct backup_pass *backups, struct repository *r,
				    const struct list *origins)
{
	switch (classify_destination(backups, r, origins)) {
	case DESTINATION_TAKEN_OVER:
		ownership_take_over(backups->arena, r, origins);
		break;
	case DESTINATION_OF_ORIGINAL:
		return ownership_drill_text;
	case DESTINATION_PRESENT:
		break;
	case DESTINATION_EMPTY:
		r->plan->foreign_writer = r->err = nullptr;
		break;
	case DESTINATION_FOREIGN:
		return "that destination has backups of another swarm: choose an empty one, or "
		       "add --take-over if that swarm no longer saves there";
	case DESTINATION_OWN:
		/* The error about another swarm's backups belongs to the old destination. Other
		 * errors still apply. */
		if (r->plan->foreign_writer)
			r->plan->foreign_writer = r->err = nullptr;
		break;
	}
	return nullptr;
}
