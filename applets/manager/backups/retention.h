/* retention.h - which snapshots stay. Pure.
 *
 * The problem. Each stack has its own repository, and the save of a part (a volume, dump or image)
 * may fail in some backup runs. If each repository applied the user's rules by itself, a snapshot
 * of the swarm's state could be kept while its data is deleted.
 *
 * The design. The user's rules choose only among the snapshots of the state. They apply twice, to
 * all runs and to the complete ones, so runs with a failure never push out a complete one. Each
 * state that stays then keeps what a recovery from it needs: the last snapshot of each part up to
 * its run. The last snapshot of a volume or a dump stays until `offsite forget`, unless a dump or
 * another volume has replaced it.
 *
 * The rules are applied once more for each stack that has been backed up alone, and only there are
 * these runs considered. So they push out neither a run of the whole swarm nor a run of another
 * stack.
 *
 * maintenance.h decides whether a run may apply these rules.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RETENTION_H
#define SB_APPLETS_MANAGER_BACKUPS_RETENTION_H
#include "applets/manager/backups/repository.h"

enum {
	RETENTION_RULES = 6,
	RETENTION_MAX = 400, /* the sum of all counts; the state must list each snapshot */
	RETENTION_RECENT_MAX = 400, /* runs kept by the rule `within`; the state lists these, too */
	RETENTION_WITHIN_LEVEL = 8, /* the first level at which all managers can read `within` */
	RETENTION_REMOVED_MAX = 20, /* runs that stay only for the services of removed stacks */
	RETENTION_EMPTIED_MAX = 20, /* runs that stay only for the files of emptied volumes */
};

/* The default for --keep below RETENTION_WITHIN_LEVEL. Where stored, it now means OFFSITE_KEEP. */
#define RETENTION_FORMER_DEFAULT "last=3,daily=7,weekly=4,monthly=6"

struct retention_rules {
	uint64_t counts[RETENTION_RULES]; /* last, hourly, daily, weekly, monthly and yearly */
	int64_t within_ns; /* a run stays until the newest run is this much newer */
};

/* Returns the --keep rules that apply for a stored text: today's default in place of the former
 * default, or else the text itself, which may be NULL. */
const char *retention_in_force(const char *text);
/* Reads a text like OFFSITE_KEEP. 0, or ERR_INVALID with msg. */
[[nodiscard]] int retention_parse(const char *text, struct retention_rules *out,
				  struct errmsg *msg);
/* Reads the share of the data that a check reads, as in "5%". Returns 0, or ERR_INVALID with
 * msg. */
[[nodiscard]] int retention_parse_share(const char *text, uint64_t *percent, struct errmsg *msg);
/* Returns the times, as int64_t in a, of the runs that stay regardless of the rules: the last run
 * of each recently removed stack, and for each emptied volume the last run with its files. */
struct list retention_pin(struct arena *a, const struct state *s);
/* Moves what need not stay from r->snapshots to r->expired. state: the state's repository. pinned:
 * the times of runs that stay in that repository, whatever the rules say. */
void retention_apply(struct arena *a, struct repository *r, const struct repository *state,
		     struct list pinned);
#endif
