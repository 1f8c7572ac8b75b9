/* saved_states.h - lists a destination's saved states, and chooses one for `offsite recover`. Pure.
 *
 * The choice is the last backup of the writer that has accepted those of all others
 * (model/backup_origin.h). If there is no such writer, only the operator knows which swarm was the
 * real one.
 *
 * docs/reference/backups.md has the rules that users see.
 */
#ifndef SB_APPLETS_BACKUP_OFFSITE_SAVED_STATES_H
#define SB_APPLETS_BACKUP_OFFSITE_SAVED_STATES_H
#include "applets/backup/offsite/commands.h"

struct saved_states_query {
	struct list origins; /* struct restic_origin, of all states */
	int64_t at_ns; /* only the runs that had all their data by then, or began in that second */
	const char *writer; /* only its runs; NULL: those of all */
	int is_age; /* at_ns is no time of the list, so its second means no run */
};

/* Sets *index to that of the chosen origin. 0, or with msg: ERR_NOT_FOUND if no state matches,
 * and ERR_INVALID if the operator must choose a writer. */
[[nodiscard]] int saved_states_choose(const struct saved_states_query *q, uint32_t *index,
				      struct errmsg *msg);
/* Prints the matching states. 0, or with msg: ERR_NOT_FOUND, or the error of a wrong --format. */
[[nodiscard]] int saved_states_print(struct cli *cli, const struct saved_states_query *q,
				     struct errmsg *msg);
#endif
