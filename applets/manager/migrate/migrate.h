/* migrate.h - converts what older releases have stored to the current format. Pure.
 *
 * The control loops know one format of the state. But the log, a snapshot or a backup may come from
 * any release. So a new leader of a swarm at LEVEL_OLDEST or below runs the migrations before
 * anything else. It writes them to the log like any change, so all managers keep the same state.
 *
 * Up to level 6, a swarm may have the data of any lower level, because 0.7 left much of it as it
 * found it. A higher level shows that all migrations below that level have run.
 *
 * A migration is a step that looks for one old format, and writes the current one in its place. The
 * steps run in order, each until it finds nothing. No progress is stored: after a crash or an
 * election, the next leader begins again, and the finished steps find nothing. The last change
 * raises a lower level to LEVEL_OLDEST.
 *
 * After the first change, a downgrade to a release below LEVEL_OLDEST is impossible. So while the
 * operator holds such a level, the leader changes nothing, and runs nothing.
 *
 *	migrate.c        runs the steps
 *	from_level_N.c   the steps for what level N stored, and the next level stores differently
 */
#ifndef SB_APPLETS_MANAGER_MIGRATE_MIGRATE_H
#define SB_APPLETS_MANAGER_MIGRATE_MIGRATE_H
#include <stdbool.h>
#include "applets/manager/pass/pass.h"

/* The current leader's progress through the steps. Zero is the very first step. */
struct migration {
	uint32_t file, step;
};

/* Returns true if a new leader must run the migrations first. */
bool migrate_is_due(const struct state *s);
/* Returns true if --hold-level keeps the swarm below LEVEL_OLDEST, which forbids the migrations. */
bool migrate_is_held(const struct state *s);
/* Returns the first step that the state's level may need. */
struct migration migrate_begin(const struct state *s);
/* Writes the next changes to pass->txn, which must be empty. Returns true if none is left. */
bool migrate_run(struct migration *at, struct pass *pass);
#endif
