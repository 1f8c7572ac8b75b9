/* restic_output.h - follows what one run of restic prints, as JSON or as text. Pure.
 *
 * restic repeats a failed request for 15 minutes, and waits for some servers forever. So a run
 * must show progress. See "Scripting" in restic's manual.
 */
#ifndef SB_APPLETS_TRANSFER_RESTIC_OUTPUT_H
#define SB_APPLETS_TRANSFER_RESTIC_OUTPUT_H
#include "model/restic.h"

enum { RESTIC_FAILING_MS = 30000, RESTIC_COMPLAINTS_MAX = 4 };

/* The caller zeroes it, and sets the first two. */
struct restic_output {
	struct arena *arena;
	uint64_t quiet_max_ms;
	struct restic_report report; /* read, as are the next three */
	struct errmsg progress;
	struct errmsg first, last; /* errors */
	uint64_t moved_ms, amount, complaints; /* private */
};

void restic_output_take(struct restic_output *o, int is_error, struct slice line, uint64_t now_ms);
/* Returns 1 after quiet_max_ms without progress, or after RESTIC_FAILING_MS with several errors. */
int restic_output_is_stuck(const struct restic_output *o, uint64_t now_ms);
#endif
