/* committed.h - the file raft/committed: the last entry that a manager knew as committed. I/O.
 *
 * The log does not record which of its entries are committed. With this file, a manager that
 * restarts without a majority returns to the state that it had. The file is never synced, so after
 * a reboot it may refer to an earlier entry. It contains the kernel's boot id, which reveals a
 * reboot. A missing or damaged file is not an error.
 */
#ifndef SB_APPLETS_STORE_COMMITTED_H
#define SB_APPLETS_STORE_COMMITTED_H
#include <stdbool.h>
#include "applets/lib/step/step.h"
#include "applets/daemon/store/folder.h"
#include "raft/raft.h"

/* The file's content, in this host's byte order. With another byte order, the raft id does not
 * match, so the file is ignored. */
struct committed_content {
	uint64_t raft_id, index, term;
	char boot_id[40];
	uint8_t checksum[8]; /* the checksum of the fields above */
};

/* Zeroed at first; all private. */
struct committed {
	int fd;
	bool is_open;
	struct committed_content content;
};

/* Opens or creates the file, and sets the fields of `start` that tell of the commit. */
void committed_open(struct committed *c, const struct folder *folder, const struct raft *r,
		    struct event_start *start);
/* Writes r's commit index, if it has grown. Call it before a step's replies are sent. */
void committed_note(struct committed *c, const struct raft *r);
void committed_close(struct committed *c);
#endif
