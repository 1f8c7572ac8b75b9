/* set_faults.h - the volumes for which an internal assertion has failed. Pure.
 *
 * After such a bug (a "fault"), the event is discarded, and the state lacks what it would have
 * stored. So the leader's loops leave the volume and those copied with it (its set) alone, and
 * start no task on them. Running tasks, the nodes' jobs and operators' commands continue. Nothing
 * is stored: the leader forgets the faults whenever it checks all volumes, and a fault that still
 * exists returns in that pass.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_SET_FAULTS_H
#define SB_APPLETS_MANAGER_VOLUMES_SET_FAULTS_H
#include "applets/manager/volumes/set/volume_set.h"

#define SET_FAULTS_RETRY_NS (30 * SECOND_NS)

/* Zeroed at first. */
struct set_faults {
	/* callers may read it: a volume's name -> the message of the failed assertion */
	struct map texts;
	struct arena arena;
};

/* Notes and logs a failed assertion about the volume, if the pass has a list of them. Copies the
 * texts. */
void set_faults_add(struct pass *pass, const char *volume, const char *text);
/* Returns the message of a failed assertion about one of the set's volumes, in the pass's arena; or
 * NULL. */
const char *set_faults_find(struct pass *pass, const struct volume_set *set);
/* Forgets all faults, and frees their memory. */
void set_faults_clear(struct set_faults *faults);
#endif
