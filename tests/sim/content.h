/* content.h - the content of a volume: a history of writes. Pure. */
#ifndef SB_TESTS_SIM_CONTENT_H
#define SB_TESTS_SIM_CONTENT_H
#include "container.h"

enum { COPY_VOLUMES = 128 }; /* the most volumes in one copy; tests/bench/steps.c needs 100 */

/* One write, linked to the earlier ones. The last write represents the whole content, and NULL an
 * empty volume. */
struct write {
	const struct write *before;
	uint64_t at_us; /* when it was acknowledged */
	int is_start; /* the first write of a container's run */
	int is_outside; /* no task has made it */
	uint64_t runs; /* containers that have started on this content */
	int is_imported; /* it is an archive's whole content */
	int is_torn; /* a part of a dump, whose load has not succeeded */
};

/* The previous content that an import has set aside. */
struct displaced {
	const struct displaced *earlier;
	uint64_t generation; /* the version counter of the import */
	const struct write *last;
};

/* A named volume of an engine. Like all structs here, it lives until the run ends. */
struct content {
	const char *name;
	const struct write *last;
	uint64_t mark, step, line; /* the version counters, each 0 if it is not set */
	uint64_t identity; /* identifies the volume's folder */
	uint64_t created_us;
	int is_shared;
	uint64_t options; /* a hash of the volume's driver and options (volume_digest) */
	char stack[64]; /* the label of the mount that has created it, or "" */
	const struct displaced *displaced;
	/* the generation of the last import that restored the former content (ARCHIVE_FORMER), plus
	 * 1 */
	uint64_t returned_to;
	/* the files; set only in a copy, and if the run has files (compose/) */
	const struct memfs_tree *files;
	/* the record of the folder's git-tracked files (model/tracked.h); set only in a copy */
	const struct memfs_tree *store;
};

/* A copy of some volumes, as a node stores it in a folder under DATA/copies. */
struct content_copy {
	uint64_t generation, step, at_us;
	uint64_t confirmed_us; /* when a comparison last found it current, or 0 for never */
	uint64_t needed_us; /* when the node last had a use for it */
	struct content volumes[COPY_VOLUMES];
	uint32_t count;
};

/* Returns true if `content` has the write `wanted`. Both may be NULL. */
bool content_includes(const struct write *content, const struct write *wanted);
/* Returns the copy's volume of that name, or NULL. copy may be NULL. */
const struct content *content_in_copy(const struct content_copy *copy, const char *name);
/* Returns true if the container runs, and may write to that volume. */
bool content_is_written_by(const struct container *c, const char *name);
#endif
