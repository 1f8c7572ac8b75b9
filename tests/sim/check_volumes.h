/* check_volumes.h - the invariant of volumes. Pure.
 *
 * No bound task starts on content that lacks a write of an earlier bound task, unless a label, the
 * swarm's setting, a failover or a command has allowed it; and then `health` says so. Nor does
 * such content replace a copy. The check follows the writes (contents.h), and compares each loss
 * that the leader declares with what has really happened.
 */
#ifndef SB_TESTS_SIM_CHECK_VOLUMES_H
#define SB_TESTS_SIM_CHECK_VOLUMES_H
#include "contents.h"

void check_volumes_init(struct sim *sim);
void check_volumes_done(struct sim *sim);

/* Observe a committed change, and a client's request before a manager gets it. */
void check_volumes_changed(struct sim *sim, const struct change *change);
void check_volumes_request(struct sim *sim, const struct event_request *request);
/* The managers have returned to a backup, and the shadow state with them. */
void check_volumes_restored(struct sim *sim);

/* For contents.c: a container is about to start; a volume has a new last write; it has the
 * content of an archive. */
void check_volumes_start(struct host *host, const struct container *c,
			 const struct content *volume);
void check_volumes_written(struct host *host, const struct content *volume);
void check_volumes_imported(struct host *host, const struct content *volume);
/* The volume is gone, or has other content. is_unmounted: its disk has given way to another. */
void check_volumes_replaced(struct host *host, const struct content *old, int is_unmounted);
/* After that: it has the state that it had at from_us. */
void check_volumes_mounted(struct host *host, const struct content *volume, uint64_t from_us);
/* The host's disk has returned to a state with this copy. */
void check_volumes_reverted(struct host *host, const struct content_copy *copy);
/* A peer is about to store a copy. old may be NULL. */
void check_volumes_stored(struct host *host, const struct content_copy *old,
			  const struct content_copy *copy);

/* Returns the node's machine, or NULL. */
struct host *check_volumes_host(struct sim *sim, const char *node_id);
/* Returns the content of the volume's copy, if the swarm knows one and a node has it. */
const struct write *check_volumes_copied(struct sim *sim, const struct volume *v);
/* Returns 1 if a command for the volume, or a restore, may have taken effect since the task was
 * assigned. */
int check_volumes_was_led(struct sim *sim, const char *name, const struct task *t);
/* Returns 1 if a service has that volume on each of its nodes. */
int check_volumes_is_free(struct sim *sim, const char *name);

/* Returns 1 if the swarm knows each volume of its members, has finished all moves, and has each
 * copy that it can have; else explains in why. */
int check_volumes_settled(struct sim *sim, char why[256]);
#endif
