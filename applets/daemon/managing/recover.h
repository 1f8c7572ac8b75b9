/* recover.h - creates the manager from the disk's content. I/O.
 *
 * The daemon and tests/sim call it at each start. If the log of one of several managers is damaged
 * or missing, the manager keeps the undamaged part, takes a new raft id, and copies the rest from
 * the others. So it is a new member for them, and no vote or promise that it has forgotten counts.
 * A swarm's only manager refuses to start instead.
 *
 * An outdated log (raft/raft.h) looks complete here. Another manager detects it, and then the node
 * restarts under a new raft id (EFFECT_RESTART with `outdated`).
 *
 * docs/reference/nodes.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_RECOVER_H
#define SB_APPLETS_DAEMON_MANAGING_RECOVER_H
#include "applets/manager/manager.h"
#include "applets/daemon/store/wal.h"

struct recovery {
	const struct folder *folder;	/* folder and key are borrowed as long as the wal is open */
	const struct seal_key *key;
	/* begin: FOUND becomes JOIN if there is a log. raft_id: see above. */
	struct manager_config *config;
	int create;			/* a new node: its empty log is not a loss */
	uint32_t segment_bytes;		/* daemon/store/wal.h; 0 in the daemon */
	/* out: the new manager, which the caller owns even after an error; NULL: none */
	struct manager *manager;
	struct wal *wal;		/* out: open on success */
	void *context;			/* for the functions below */
	/* Saves config durably. 0, or an error with msg. */
	int (*save)(void *context, struct errmsg *msg);
	void (*log)(void *context, enum log_level level, const char *text);
	/* For tests/sim and recordings, else NULL. begin: recovery starts reading the disk, maybe
	 * for a second time. record: it has read a record. */
	void (*begin)(void *context);
	void (*record)(void *context, uint64_t number, struct slice body);
	void (*piece)(void *context, struct slice piece);	/* it has read a piece of the
								 * snapshot */
	uint64_t seed;			/* out: the manager's seed */
};

/*
 * Creates the manager. 0: manager and wal are ready for EVENT_START; on a full disk, the wal may be
 * read-only. ERR_CORRUPT: damaged, and no other manager has the log. ERR_IO, ERR_FULL: the disk
 * cannot be read or written; its content is unchanged, or cut as above. ERR_NOT_FOUND: RAFT_FORCE
 * without a log. Other errors as wal_open, snapshot_open.
 */
int recover_manager(struct recovery *r, struct errmsg *msg);
/* Sets a new, random raft id. */
void recover_draw_raft_id(struct manager_config *config);
/* Sets a new raft id in config and saves it with `save`: for the other managers this is then a new
 * member. 0, or the error of save. */
int recover_as_another(struct manager_config *config, int (*save)(void *context,
		       struct errmsg *msg), void *context, struct errmsg *msg);
#endif
