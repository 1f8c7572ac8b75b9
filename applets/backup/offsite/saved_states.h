/* saved_states.h - lists a destination's saved states, and chooses one for `offsite recover`. Pure.
 *
 * A writer is a swarm that saves to the destination. The choice is the last backup of the writer
 * that has accepted the backups of all other writers (model/backup_origin.h). If there is no such
 * writer, only the operator knows which swarm was the real one.
 *
 * docs/reference/backups.md has the rules that users see.
 */
#ifndef SB_APPLETS_BACKUP_OFFSITE_SAVED_STATES_H
#define SB_APPLETS_BACKUP_OFFSITE_SAVED_STATES_H
#include "applets/backup/offsite/commands.h"

struct saved_states_query {
	struct list origins; /* a restic_origin for each saved state of a swarm */
	/* Selects the runs that had saved all data by this time, or that began in this second. */
	int64_t at_ns;
	const char *writer; /* selects the backups that this swarm wrote, or all backups if NULL */
	/* 1 if at_ns comes from an age, so that its exact second does not select a run */
	int is_age;
};

/* Sets *index to the chosen origin's index. Returns 0, or with msg: ERR_NOT_FOUND if no state
 * matches, and ERR_INVALID if the operator must choose a writer. */
[[nodiscard]] int saved_states_choose(const struct saved_states_query *q, uint32_t *index,
				      struct errmsg *msg);
/* Prints the matching states. 0, or with msg: ERR_NOT_FOUND, or the error of a wrong --format. */
[[nodiscard]] int saved_states_print(struct cli *cli, const struct saved_states_query *q,
				     struct errmsg *msg);
#endif
