/* backups.h - the requests that change the backups off site (model/offsite.h). Pure.
 *
 * Each stores a request for the leader's loop. GET /swarm/offsite (backup_status.h) tells what
 * became of it. model/offsite_answers.h has the answers.
 *
 * docs/reference/api.md describes these requests.
 */
#ifndef SB_APPLETS_MANAGER_API_BACKUPS_BACKUPS_H
#define SB_APPLETS_MANAGER_API_BACKUPS_BACKUPS_H
#include "applets/manager/api/private.h"

/* POST /swarm/offsite with struct offsite_settings; those that it lacks stay. */
[[nodiscard]] enum api_outcome backups_enable(struct call *c);
/* POST /swarm/offsite/run[?all=1] */
[[nodiscard]] enum api_outcome backups_run(struct call *c);
/* POST /swarm/offsite/cancel[?disable=1]: ends the run, the restores, a verification and a
 * recovery. */
[[nodiscard]] enum api_outcome backups_cancel(struct call *c);
/* POST /swarm/offsite/verify[?name=STACK]: struct offsite_verify_answer */
[[nodiscard]] enum api_outcome backups_verify(struct call *c);
/* POST /swarm/offsite/forget?name=STACK */
[[nodiscard]] enum api_outcome backups_forget(struct call *c);
/* POST /swarm/offsite/restore, with the members of struct restore_query: ?name or ?stack, ?as,
 * ?services, ?force, ?skip, and one of ?at=TIME, ?ago=DURATION and ?run=SERIAL. Answers
 * struct offsite_restore_answer. With ?nodes=N instead, a recovery waits only for so many. */
[[nodiscard]] enum api_outcome backups_bring_back(struct call *c);
/* GET of the same: a preview, which changes nothing. */
[[nodiscard]] enum api_outcome backups_preview(struct call *c);
/* POST /swarm/offsite/get, with ?name and perhaps ?path, or ?stack, and the time as above. Answers
 * like the export of a volume. The archive has a folder with that one file or folder. */
[[nodiscard]] enum api_outcome backups_get(struct call *c);
/* POST /swarm/offsite/unseal: lifts a drill's seal (backups/drill_seal.h). */
[[nodiscard]] enum api_outcome backups_unseal(struct call *c);
/* GET /swarm/offsite/key: struct offsite_key_answer */
[[nodiscard]] enum api_outcome backups_key(struct call *c);
#endif
