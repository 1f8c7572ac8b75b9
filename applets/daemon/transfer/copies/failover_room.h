/* failover_room.h - checks whether a node could unpack the copy that it has stored. I/O.
 *
 * A copy is stored in DATA/copies, but a failover writes each volume to its own disk, beside any
 * old content there. The data grows and disks fill up, so each fetch compares the copy's size with
 * the free space again.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_COPIES_FAILOVER_ROOM_H
#define SB_APPLETS_DAEMON_TRANSFER_COPIES_FAILOVER_ROOM_H
#include "base/slice.h"

struct blocks;
struct failover_room;
struct job_volumes;

/* Returns the free room at the places of the order's volumes, in the job's arena. Call it in
 * DATA/copies, before the job is confined. It keeps no descriptor open. */
[[nodiscard]] const struct failover_room *failover_room_measure(struct job_volumes *volumes);
/* Returns which disk is too small for the manifest's files, and what to do; or nullptr. Call it
 * once the copy is stored, because that may have taken room on the same disk. */
[[nodiscard]] const char *failover_room_explain(const struct failover_room *room,
						struct blocks *blocks, struct slice manifest);
/* Fails with the text of failover_room_explain, if there is one. It is for data that is staged
 * before the tasks stop. `room` may be nullptr. */
void failover_room_require(const struct failover_room *room, struct blocks *blocks,
			   struct slice manifest);
#endif
