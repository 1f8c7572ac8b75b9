/* backup_origin.h - tells apart the swarms that save their state at one destination. Pure.
 *
 * A copy of a swarm has the original's id and key. So each swarm picks a random *writer* name, and
 * a new one when it is recovered from a backup. Each snapshot of its state has these tags:
 *
 *	run=TIME		when the run began
 *	writer=NAME		absent in the backups of 0.4
 *	after=NAME@TIME		the swarm has accepted that writer's backups up to that run
 *
 * A swarm's time never goes back, and each time is compared only with those of the same writer. So
 * wrong clocks do not matter, once the writers have names.
 *
 * A writer without a name is shown as `unnamed`.
 *
 * docs/reference/backups.md has the rules that users see.
 */
#ifndef SB_APPLETS_LIB_MODEL_BACKUP_ORIGIN_H
#define SB_APPLETS_LIB_MODEL_BACKUP_ORIGIN_H
#include "applets/lib/model/restic.h"

#define BACKUP_ORIGIN_RUN_TAG	 "run="
#define BACKUP_ORIGIN_SERIAL_TAG "serial=" /* on each snapshot of a numbered backup run */
#define BACKUP_ORIGIN_UNNAMED	 "unnamed" /* stands for all swarms whose backups lack `writer=` */

enum {
	/* the most swarms whose backups can be accepted; each adds a tag to every snapshot of the
	 * state, and each recovery adds a swarm */
	BACKUP_ORIGIN_WRITERS_MAX = 200,
	BACKUP_ORIGIN_RECENT_MAX = 20, /* backups per writer in a report, which must stay small */
};

/* Returns the name of the swarm that wrote the backup, or BACKUP_ORIGIN_UNNAMED. */
const char *backup_origin_name(const struct restic_origin *o);
/* Returns true if the backup o is accepted. `accepted` maps the name of each swarm that has written
 * backups to the time of its last accepted one. */
bool backup_origin_is_accepted(const struct labels *accepted, const struct restic_origin *o);
/* Records in `accepted` that this swarm accepts the backup o, and the earlier backups by the same
 * swarm. Does nothing if another entry would exceed BACKUP_ORIGIN_WRITERS_MAX. */
void backup_origin_accept(struct arena *a, struct labels *accepted, const struct restic_origin *o);
/* Returns the last BACKUP_ORIGIN_RECENT_MAX backups of each swarm in `origins` (struct
 * restic_origin), without their member `accepted`; in a. */
struct list backup_origin_recent(struct arena *a, const struct list *origins);
/* Returns the tags for a named writer's state snapshot, except the `run` tag, in a. */
struct strings backup_origin_build_tags(struct arena *a, const char *writer,
					const struct labels *accepted);
/* Parses one tag into *o. Ignores unknown and malformed tags, because restic lets users add any. */
void backup_origin_parse_tag(struct arena *a, struct slice tag, struct restic_origin *o);
#endif
