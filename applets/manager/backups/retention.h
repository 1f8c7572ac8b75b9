/* retention.h - which snapshots stay. Pure.
 *
 * The problem. Each stack has its own repository, and a part may fail in some runs. If each
 * repository applied the user's rules by itself, a state could stay while its data goes.
 *
 * The design. The user's rules choose only among the snapshots of the state. They apply twice, to
 * all runs and to the whole ones, so runs with a failure never push out a whole one. Each state
 * that stays then keeps what a recovery from it needs: the last snapshot of each part up to its
 * run. The last snapshot of a volume or a dump stays until `offsite forget`, unless a dump or
 * another volume has taken its place.
 *
 * A run of a single stack counts only in that stack's own application of the rules. So it pushes
 * out neither a run of the whole swarm nor one of another stack.
 *
 * maintenance.h decides whether a run may apply these rules.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RETENTION_H
#define SB_APPLETS_MANAGER_BACKUPS_RETENTION_H
#include "applets/manager/backups/repository.h"

enum {
	RETENTION_RULES = 6,
	RETENTION_MAX = 400, /* of all counts: the state lists each snapshot */
	RETENTION_RECENT_MAX = 400, /* runs that stay for the rule `within`; for the same reason */
	RETENTION_WITHIN_LEVEL = 8, /* from which all managers read that rule */
	RETENTION_REMOVED_MAX = 20, /* runs that stay only for the services of removed stacks */
	RETENTION_EMPTIED_MAX = 20, /* likewise, for the files of volumes that have lost all */
};

/* The default of the levels before RETENTION_WITHIN_LEVEL. It stands for OFFSITE_KEEP. */
#define RETENTION_FORMER_DEFAULT "last=3,daily=7,weekly=4,monthly=6"

struct retention_rules {
	uint64_t counts[RETENTION_RULES]; /* last, hourly, daily, weekly, monthly and yearly */
	int64_t within_ns; /* each run stays until a later run begins so long after it */
};

/* Returns the rules that a stored text stands for. text may be NULL. */
const char *retention_in_force(const char *text);
/* Reads a text like OFFSITE_KEEP. 0, or ERR_INVALID with msg. */
[[nodiscard]] int retention_parse(const char *text, struct retention_rules *out,
				  struct errmsg *msg);
/* Reads the share of the data that a check reads, as in "5%". The same results. */
[[nodiscard]] int retention_parse_share(const char *text, uint64_t *percent, struct errmsg *msg);
/* Returns the times, as int64_t in a, of the runs that stay whatever the rules say: the last run of
 * each of the stacks removed last, and for each emptied volume the last run with its files. */
struct list retention_pin(struct arena *a, const struct state *s);
/* Moves what need not stay from r->snapshots to r->expired. state: the state's repository. pinned:
 * the times of runs that stay in that repository, whatever the rules say. */
void retention_apply(struct arena *a, struct repository *r, const struct repository *state,
		     struct list pinned);
#endif
