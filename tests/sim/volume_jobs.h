/* volume_jobs.h - what the jobs of daemon/transfer do with a machine's volumes and copies, as
 * model/session.h describes it. Pure. */
#ifndef SB_TESTS_SIM_VOLUME_JOBS_H
#define SB_TESTS_SIM_VOLUME_JOBS_H
#include "contents.h"

/* The next three functions return 0, or the error of EVENT_TRANSFER_DONE. */

/* TRANSFER_SEND: replaces the sender's own copy, and sets *sent. */
[[nodiscard]] int volume_jobs_capture(struct host *host, const struct effect_transfer *job,
				      struct content_copy *sent);
/* TRANSFER_FETCH: stores the received copy. */
[[nodiscard]] int volume_jobs_receive(struct host *host, const struct effect_transfer *job,
				      const struct content_copy *copy);
/* Runs a job with any action that has no function of its own here. TRANSFER_LIST appends its result
 * to out. */
[[nodiscard]] int volume_jobs_run(struct host *host, const struct effect_transfer *job,
				  struct buf *out);
/* Returns true if the host has no files at a tie's path that must have some. A tie is a host path
 * that tasks need, but in which they keep no data. */
bool volume_jobs_lack_files(const struct host *host, const struct transfer *x);
/* Returns true if two copies have the same content. a may be NULL. */
bool volume_jobs_is_same(const struct content_copy *a, const struct content_copy *b);
/* Returns true if the host could not unpack the copy of that transfer. */
bool volume_jobs_has_obstacle(const struct host *host, const struct transfer *x);
/* Runs TRANSFER_COMPARE. began_us is the time at which its job began. */
void volume_jobs_compare(struct host *host, const struct transfer *x, uint64_t began_us,
			 struct buf *out);
/* Runs TRANSFER_DISCARD, but only for a volume's own content. 0, or an error with msg. */
[[nodiscard]] int volume_jobs_discard(struct host *host, const struct transfer *x,
				      struct errmsg *msg);
#endif
