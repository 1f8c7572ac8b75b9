/* backups.h - the requests that change the backups off site (model/offsite.h). Pure.
 *
 * Each handler only stores a request, which the leader's loop carries out. GET /swarm/offsite
 * (backup_status.h) reports the result. model/offsite_answers.h defines the answers.
 *
 * docs/reference/api.md describes these requests.
 */
#ifndef SB_APPLETS_MANAGER_API_BACKUPS_BACKUPS_H
#define SB_APPLETS_MANAGER_API_BACKUPS_BACKUPS_H
#include "applets/manager/api/private.h"

/* POST /swarm/offsite with struct offsite_settings. Omitted settings keep their values. */
[[nodiscard]] enum api_outcome backups_enable(struct call *c);
/* POST /swarm/offsite/run[?all=1] */
[[nodiscard]] enum api_outcome backups_run(struct call *c);
/* POST /swarm/offsite/cancel[?disable=1]: cancels the backup run, the restores, a verification and
 * a recovery. */
[[nodiscard]] enum api_outcome backups_cancel(struct call *c);
/* POST /swarm/offsite/verify[?name=STACK]: struct offsite_verify_answer */
[[nodiscard]] enum api_outcome backups_verify(struct call *c);
/* POST /swarm/offsite/forget?name=STACK */
[[nodiscard]] enum api_outcome backups_forget(struct call *c);
/* POST /swarm/offsite/restore, with the members of struct restore_query: ?name or ?stack, ?as,
 * ?services, ?force, ?skip, and one of ?at=TIME, ?ago=DURATION and ?run=SERIAL. Answers struct
 * offsite_restore_answer. With ?nodes=N instead, a recovery waits for only N nodes. */
[[nodiscard]] enum api_outcome backups_bring_back(struct call *c);
/* GET /swarm/offsite/restore: previews a restore, and changes nothing. */
[[nodiscard]] enum api_outcome backups_preview(struct call *c);
/* POST /swarm/offsite/get, with ?name and optionally ?path, or with ?stack, and a time as for a
 * restore. Answers like the export of a volume. The archive has one folder, which contains the
 * requested file or folder. */
[[nodiscard]] enum api_outcome backups_get(struct call *c);
/* POST /swarm/offsite/unseal: lifts the restrictions (the seal) under which a swarm runs during a
 * recovery drill; see backups/drill_seal.h. */
[[nodiscard]] enum api_outcome backups_unseal(struct call *c);
/* GET /swarm/offsite/key: struct offsite_key_answer */
[[nodiscard]] enum api_outcome backups_key(struct call *c);
#endif
