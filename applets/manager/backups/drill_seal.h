/* drill_seal.h - keeps a recovery drill from changing anything outside its swarm. Pure.
 *
 * The problem. A drill is a test recovery of a swarm from its backups. It runs production's
 * services with production's secrets, and its hosts may reach production's servers and mount its
 * storage.
 *
 * The design. recovery_begin sets cluster.is_sealed before any manager starts, and only `offsite
 * unseal` clears it. The netmap carries the flag to the nodes, whose firewall rules and DNS then
 * keep each container inside the swarm (worker/network/seal_rules.h). Schedules, alerts and ACME
 * read the same field. A task is not scheduled if it could get around those rules, or could write
 * to data that the drill has not restored. Each repository stores which volumes the drill has
 * filled from the backups, and in which it has found existing data.
 *
 * docs/reference/backups.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_DRILL_SEAL_H
#define SB_APPLETS_MANAGER_BACKUPS_DRILL_SEAL_H
#include "applets/manager/backups/repository.h"

/* Returns why the task must not be scheduled, as a sentence in `a`. Returns nullptr if it may be,
 * which is always so in a swarm that is not sealed. */
const char *drill_seal_explain_task(struct arena *a, const struct state *s, const struct task *t);
/* Works like drill_seal_explain_task, for the next task of a service. */
const char *drill_seal_explain_service(struct arena *a, const struct state *s,
				       const struct service *service);

/* The following functions change r, a copy that the caller stores. They do nothing unless the swarm
 * is sealed. */

/* Notes that a recovery has found data in that volume or folder. */
void drill_seal_note_kept(struct arena *a, const struct state *s, struct repository *r,
			  const char *name);
/* Notes all volumes in which the new hosts have data. Call it before the first task starts. */
void drill_seal_note_present(struct arena *a, const struct state *s, struct repository *r);
/* Notes the volumes and folders that r's requests have filled. Call it when all are in place. */
void drill_seal_note_filled(struct arena *a, const struct state *s, struct repository *r);
#endif
