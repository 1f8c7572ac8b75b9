/* small_swarm.h - three hosts, two volumes and a service, as a value that a search can copy. Pure.
 *
 * A move is one step of the search, such as a command or a fault (enum small_action). The leader is
 * the product's own code: volume_set_step, with its translation and the scheduler's pinning. After
 * each move, the leader runs until nothing changes. Hosts carry out its orders only when the search
 * lets them, so any other move can come between two steps of an operation.
 *
 * A volume's content is the set of its writes, with one bit for each write.
 */
#ifndef SB_UNIT_MANAGER_VOLUMES_SMALL_SWARM_H
#define SB_UNIT_MANAGER_VOLUMES_SMALL_SWARM_H
#include "applets/manager/state/object.h"
#include "applets/manager/volumes/set/volume_set.h"

enum { SMALL_HOSTS = 3, SMALL_VOLUMES = 2, SMALL_COPIES = 8, SMALL_NOWHERE = -1 };

extern const char *const small_host_names[SMALL_HOSTS], *const small_volume_names[SMALL_VOLUMES];

struct small_disk {
	int exists;
	uint64_t content, generation, step, line;
};

struct small_copy {
	const char *folder; /* the copy's folder, or NULL if this entry is free */
	uint64_t generation, step;
	struct small_disk volumes[SMALL_VOLUMES];
	int is_kept; /* an order refers to the copy */
};

struct small_host {
	int is_down, is_drained, is_removed;
	uint64_t counted_era;
	struct object *node;
	struct small_disk disks[SMALL_VOLUMES];
	struct small_copy copies[SMALL_COPIES];
};

struct small_swarm {
	int64_t wall_ns;
	uint64_t era, index, next_write;
	struct small_host hosts[SMALL_HOSTS];
	struct object *records[SMALL_VOLUMES], *backup[SMALL_VOLUMES], *service, *task;
	int is_copied, is_stopped, mounts; /* the service mounts the first `mounts` volumes */
	int runs_on; /* index of the task's host, or SMALL_NOWHERE */
	const char *wait; /* why the task waits, or NULL */
	/* What the operator knows: */
	uint64_t newest[SMALL_VOLUMES]; /* all acknowledged writes that must survive */
	int has_consent[SMALL_VOLUMES]; /* a command has allowed losing those writes */
	int may_fail_over[SMALL_VOLUMES]; /* the writes were unreachable for the label's wait */
	int is_warned[SMALL_VOLUMES]; /* `health` has reported a loss since the last start */
	const char *violation; /* the broken invariant, or NULL */
};

enum small_action {
	SMALL_COMMAND, /* the operator submits `command` */
	SMALL_WORK, /* the host carries out its orders */
	SMALL_FAIL, /* the host's orders fail */
	/* More time passes than the failover wait in any service's label. Hosts delete the copies
	 * that no order of the leader refers to. */
	SMALL_WAIT,
	SMALL_POWER, /* this action and the next three switch something on or off */
	SMALL_DRAIN,
	SMALL_MOUNT,
	SMALL_SCALE,
	SMALL_REMOVE_HOST,
	SMALL_PRUNE, /* the host loses the volume */
	SMALL_LOSE_COPIES,
	SMALL_RESTORE, /* the managers return to their backup */
};

struct small_move {
	enum small_action action;
	enum set_event_kind command;
	int host, volume; /* host: may be SMALL_NOWHERE for a command */
};

/* Create and free the leader's state, which follows the swarm that is being played. */
void small_swarm_begin(void);
void small_swarm_end(void);
/* Returns a swarm without a task. Its objects, and all that its moves add, are allocated in `a`. */
struct small_swarm small_swarm_new(struct arena *a, int is_copied, int mounts);
/* Plays a move. Returns false if the move is impossible now or is refused; `w` must then not be
 * used. */
[[nodiscard]] bool small_swarm_play(struct small_swarm *w, struct arena *a, struct small_move move);
/* Returns the leader to the earlier swarm `w`. Call it before the last move's arena is reset. */
void small_swarm_return(const struct small_swarm *w);
/* Returns a number that is equal for swarms which differ only in times, generations and names. */
uint64_t small_swarm_hash(const struct small_swarm *w);
const struct volume *small_swarm_record(const struct small_swarm *w, int volume);
#endif
