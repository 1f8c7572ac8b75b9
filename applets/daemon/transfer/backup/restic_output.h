/* restic_output.h - follows what one run of restic prints, as JSON or as text. Pure.
 *
 * restic retries a failed request for 15 minutes, and waits for some servers forever. So a run must
 * show progress. restic reports the bytes that it has read, but that count does not grow while a
 * pack is uploaded, so its traffic also counts as progress. See "Scripting" in restic's manual.
 *
 * docs/reference/restic.md has the rules that users see.
 */
#ifndef SB_APPLETS_TRANSFER_RESTIC_OUTPUT_H
#define SB_APPLETS_TRANSFER_RESTIC_OUTPUT_H
#include "applets/lib/model/restic.h"

enum { RESTIC_FAILING_MS = 30000, RESTIC_COMPLAINTS_MAX = 4 };
enum {
	RESTIC_RETRIES_MAX = 8, /* the requests that are tracked; restic has two connections */
	RESTIC_REQUEST_MAX = 40, /* bytes of a name such as "Save(<data/0123456789>)" */
	/* the fewest bytes between two counts that mean progress; status lines alone are fewer */
	RESTIC_TRAFFIC_MIN = 32 << 10,
};

/* A request that has failed since the last progress, and that restic repeats. */
struct restic_retry {
	char request[RESTIC_REQUEST_MAX];
	uint64_t failures, first_ms, last_ms;
};

/* The caller zeroes it, and sets the first two. */
struct restic_output {
	struct arena *arena;
	uint64_t quiet_max_ms;
	struct restic_report report; /* callers may read this and the next three fields */
	struct errmsg progress;
	struct errmsg first, last; /* the first and the last error */
	uint64_t moved_ms, amount, traffic_bytes; /* private, as is the next */
	struct restic_retry retries[RESTIC_RETRIES_MAX];
};

void restic_output_take(struct restic_output *o, int is_error, struct slice line, uint64_t now_ms);
/* Takes the count of all bytes that restic has read and written. */
void restic_output_take_traffic(struct restic_output *o, uint64_t bytes, uint64_t now_ms);
/* Returns true after quiet_max_ms with neither progress nor traffic. Once a request has failed
 * RESTIC_COMPLAINTS_MAX times, also returns true after RESTIC_FAILING_MS without progress, or if
 * that request has been failing for so long. */
bool restic_output_is_stuck(const struct restic_output *o, uint64_t now_ms);
/* Returns what to do about the run's errors at that destination, or NULL. */
const char *restic_output_advice(const struct restic_output *o, const char *destination);
#endif
