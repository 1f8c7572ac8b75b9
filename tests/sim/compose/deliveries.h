/* deliveries.h - the job that writes a release's files, on a simulated disk. Pure.
 *
 * release_decide (model/release.h) decides, as for the real job. A file that versions share is
 * copied, and no node reports an edited version: the labs test writable single files.
 */
#ifndef SB_TESTS_SIM_COMPOSE_DELIVERIES_H
#define SB_TESTS_SIM_COMPOSE_DELIVERIES_H
#include "../contents.h"

/* Runs TRANSFER_RELEASE on its whole input, and appends its output to out. 0, or an error with
 * msg. */
[[nodiscard]] int deliveries_run(struct host *host, const struct transfer *x, struct slice input,
				 struct buf *out, struct errmsg *msg);
/* These two simulate release_store_fit and release_store_report
 * (daemon/transfer/release/release_store.h). The first updates the git-tracked files in a job's
 * folders, and the second adds their state to a volume's report. */
void deliveries_fit(const struct host *host, const struct transfer *x);
void deliveries_report(const struct host *host, struct session_holding *h);
/* These two put the record of a folder's git-tracked files (model/tracked.h) into a volume's copy,
 * and take it back out. */
void deliveries_pack_store(const struct host *host, struct content *copied);
void deliveries_unpack_store(const struct host *host, const struct transfer *x,
			     const struct content *copied);
/* Runs TRANSFER_STAGE: stores the files of the client's archive, or of a folder on the host, as a
 * copy that an import can unpack. 0, or an error with msg. */
[[nodiscard]] int deliveries_stage(struct host *host, const struct transfer *x, struct slice input,
				   struct errmsg *msg);
#endif
