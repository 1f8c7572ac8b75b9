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
#define BACKUP_ORIGIN_SERIAL_TAG "serial=" /* on each snapshot of a run that has a number */
#define BACKUP_ORIGIN_UNNAMED	 "unnamed" /* stands for all writers without a name */

enum {
	/* each writer is a tag on every state snapshot; a recovery adds one */
	BACKUP_ORIGIN_WRITERS_MAX = 200,
	BACKUP_ORIGIN_RECENT_MAX = 20, /* backups per writer in a report, which must stay small */
};

/* Returns the writer, or BACKUP_ORIGIN_UNNAMED. */
const char *backup_origin_name(const struct restic_origin *o);
/* Returns true if `accepted`, as in struct restic_origin, includes that backup. */
bool backup_origin_is_accepted(const struct labels *accepted, const struct restic_origin *o);
/* Marks that backup and its writer's earlier ones as accepted. Does nothing if a new writer would
 * exceed BACKUP_ORIGIN_WRITERS_MAX. */
void backup_origin_accept(struct arena *a, struct labels *accepted, const struct restic_origin *o);
/* Returns each writer's last BACKUP_ORIGIN_RECENT_MAX origins, without `accepted`, in a. */
struct list backup_origin_recent(struct arena *a, const struct list *origins);
/* Returns the tags for a named writer's state snapshot, except the `run` tag, in a. */
struct strings backup_origin_build_tags(struct arena *a, const char *writer,
					const struct labels *accepted);
/* Parses one tag into *o. Ignores unknown and malformed tags, because restic lets users add any. */
void backup_origin_parse_tag(struct arena *a, struct slice tag, struct restic_origin *o);
#endif
