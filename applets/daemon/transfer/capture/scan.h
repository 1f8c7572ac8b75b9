/* scan.h - one pass over the order's volumes, which reads what differs from an earlier manifest.
 * For capture.c. I/O; an error ends the job (job.h).
 *
 * An entry's stamp (its ctime; see manifest.h) proves that the entry is unchanged. Each later
 * write, new name, link or attribute changes the ctime, from any process, and whether or not
 * swarmbox runs.
 */
#ifndef SB_APPLETS_TRANSFER_SCAN_H
#define SB_APPLETS_TRANSFER_SCAN_H
#include <sys/stat.h>
#include "applets/daemon/transfer/manifest/manifest_index.h"

struct blocks;
struct capture;
struct job;

enum scan_kind {
	SCAN_MEASURE, /* reads no file: adds up by how much the files have grown */
	SCAN_COUNT, /* stores no block: fails if the new blocks exceed `room_bytes` */
	SCAN_FIRST, /* also lists each folder, and stores again the blocks that are lost */
	SCAN_ALL, /* looks at each entry */
	SCAN_CHOSEN, /* assumes that the entries are unchanged which the index has not chosen */
};

/* The caller zeroes it, and sets the fields up to `room_bytes`. */
struct scan {
	enum scan_kind kind;
	/* the folders of the order's volumes; NULL for a volume that the engine lacks */
	const char *const *roots;
	const struct manifest_index *base; /* the earlier manifest */
	uint64_t room_bytes;
	struct buf out; /* the new manifest, which the caller frees */
	uint64_t needed_bytes; /* the result of SCAN_MEASURE */
	uint64_t work; /* files that were read, and blocks that differed */
	int is_unsettled; /* an entry has changed so recently that it has no stamp */
	struct buf assumed; /* private: the parts of `out` that were not looked at */
};

/* Takes the memory that the pass needs, so that a freeze can begin after that. */
void scan_init(struct blocks *blocks, struct scan *s);
/* Makes the pass. While the job is frozen, it never waits for a sync. */
void scan_run(struct capture *capture, struct scan *s);
/* Checks the entries that SCAN_CHOSEN assumed to be unchanged, and returns how many have changed by
 * now. A result of 0 proves that none had changed during that pass. Call it once after such a
 * pass. */
uint32_t scan_doubts(struct job *job, struct scan *s);
/* Returns true if the entry's stamp proves that the file is unchanged. of_volume: the device of the
 * volume's folder. */
bool scan_matches_stamp(const struct manifest_entry *e, const struct stat *st, dev_t of_volume);
#endif
