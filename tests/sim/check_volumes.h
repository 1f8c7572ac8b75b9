/* check_volumes.h - checks that the managers' records of volumes agree with the disks. Whether data
 * is lost is for the judge to say (judge/judge.h). Pure. */
#ifndef SB_TESTS_SIM_CHECK_VOLUMES_H
#define SB_TESTS_SIM_CHECK_VOLUMES_H
#include "contents.h"

/* Observes a committed change. */
void check_volumes_changed(struct sim *sim, const struct change *change);
/* Returns the node's machine, or NULL. */
struct host *check_volumes_host(struct sim *sim, const char *node_id);
/* Returns true if the disk of the volume's home node lacks the version counter that the managers
 * have recorded. */
bool check_volumes_is_behind(struct sim *sim, const struct volume *v);
/* Returns true if the machine that holds this instance of a volume is still a node. h may be
 * NULL. */
bool check_volumes_is_alive(const struct sim *sim, const struct volume_holder *h);
/* Returns the copy that `volume ls` shows, which may be the former one; NULL: v is not copied. */
const struct volume_copy *check_volumes_last_copy(const struct volume *v);
/* Returns true if the managers know each volume on the swarm's nodes, and have finished all moves.
 * Otherwise writes the reason to `why`. */
bool check_volumes_settled(struct sim *sim, char why[256]);
#endif
