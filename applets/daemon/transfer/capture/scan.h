/* scan.h - one pass over the order's volumes, which reads what differs from an earlier manifest.
 * For capture.c. I/O; an error ends the job (job.h).
 *
 * A manifest lists a volume's files and folders, its entries. The earlier manifest is called the
 * base. An entry's stamp (its ctime; see manifest.h) proves that the entry is unchanged. Each later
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
	/* checks only the entries that manifest_index_choose has chosen, and assumes that the
	 * others are unchanged */
	SCAN_CHOSEN,
};

/* The input and the results of one scan. The caller zeroes the struct, and sets the fields up to
 * `room_bytes`. */
struct scan {
	enum scan_kind kind;
	/* the folders of the order's volumes; NULL for a volume that the engine lacks */
	const char *const *roots;
	const struct manifest_index *base; /* the earlier manifest */
	uint64_t room_bytes;
	struct buf out; /* the new manifest, which the caller frees */
	uint64_t needed_bytes; /* the result of SCAN_MEASURE */
	uint64_t work; /* files that were read, and blocks that differed */
	/* a file has changed so recently that its ctime cannot prove it unchanged later */
	int is_unsettled;
	struct buf assumed; /* private: the parts of `out` that were not looked at */
};

/* Allocates the memory for a scan in advance, so that this does not happen while containers are
 * frozen. */
void scan_init(struct blocks *blocks, struct scan *s);
/* Scans the volumes, and writes the new manifest to s->out. While containers are frozen, it never
 * waits for a sync. */
void scan_run(struct capture *capture, struct scan *s);
/* Checks the files that a SCAN_CHOSEN scan assumed to be unchanged, and returns how many have
 * changed by now. A result of 0 proves that none had changed during that scan. Call it once after
 * such a scan. */
uint32_t scan_doubts(struct job *job, struct scan *s);
/* Returns true if the ctime, inode and size in the manifest entry prove that the file is unchanged.
 * of_volume is the device of the volume's folder. */
bool scan_matches_stamp(const struct manifest_entry *e, const struct stat *st, dev_t of_volume);
#endif
