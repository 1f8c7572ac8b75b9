/* Implements data_stop.h. */
#include "applets/manager/orchestrate/data_stop.h"
#include "applets/manager/backups/restore_holds.h"
#include "applets/manager/mounts/eviction.h"
#include "applets/manager/orchestrate/replace.h"
#include "applets/manager/project_placement/live_migration.h"

/* Returns true if a user's move or import stops the task. False for a job, which is not repeated
 * after such an interruption. */
static bool is_moved_by_user(const struct service_pass *sc, const struct task *t)
{
	const struct live_migration *migration = live_migration_of_service(sc->turn, sc->service);

	if (t->job_iteration)
		return false;
	if (live_migration_takes(migration, t) && !migration->from && !migration->is_return)
		return true;
	return eviction_is_requested(sc->turn->arena, sc->turn->state, t);
}

struct data_stop data_stop_find(struct service_pass *sc, const struct task *t)
{
	if (t->status.state < TASK_ASSIGNED)
		return (struct data_stop){};
	if (restore_holds_find(sc->turn, t).must_stop)
		return (struct data_stop){ .is_due = true, .is_requested = !task_is_dead(t) };
	return (struct data_stop){
		.is_due = eviction_is_required(sc->turn->arena, sc->turn->state, t) &&
			  !replace_delays_move(sc, t),
		.is_requested = is_moved_by_user(sc, t),
	};
}
