/* manifest_index.h - finds a manifest's entries by number and by inode, and chooses those that are
 * likely to change next. Pure. */
#ifndef SB_APPLETS_DAEMON_TRANSFER_MANIFEST_MANIFEST_INDEX_H
#define SB_APPLETS_DAEMON_TRANSFER_MANIFEST_MANIFEST_INDEX_H
#include "applets/daemon/transfer/manifest/hash_index.h"
#include "applets/daemon/transfer/manifest/manifest.h"

struct manifest_index_node {
	uint32_t offset; /* the entry's byte offset in the manifest */
	uint32_t end; /* the number of the first entry after this one and all entries below it */
	uint8_t is_chosen; /* see manifest_index_choose */
};

struct manifest_index {
	struct slice manifest; /* callers may read this field and the next two */
	struct manifest_index_node *nodes; /* one for each entry, and one for the manifest's end */
	uint32_t count; /* the number of entries */
	struct hash_index inodes; /* private */
};

/* The manifest must outlive the index. 0, or ERR_CORRUPT; call manifest_index_done in both
 * cases. */
[[nodiscard]] int manifest_index_init(struct manifest_index *entries, struct slice manifest);
void manifest_index_done(struct manifest_index *entries);
/* Returns an entry, which points into the manifest. */
struct manifest_entry manifest_index_entry(const struct manifest_index *entries, uint32_t number);
/* Returns the bytes of an entry, and of all entries below it. */
struct slice manifest_index_tree(const struct manifest_index *entries, uint32_t number);
/* Returns the number of the top entry of the volume `name`, or HASH_INDEX_NONE. */
uint32_t manifest_index_volume(const struct manifest_index *entries, const char *name);
/* Returns the number of the volume's first entry with that inode, and that entry; or
 * HASH_INDEX_NONE. `volume` is a result of manifest_index_volume. */
uint32_t manifest_index_find(const struct manifest_index *entries, uint32_t volume, uint64_t inode,
			     struct manifest_entry *e);
/* Sets is_chosen for the entries that are likely to change next: all without a recorded ctime, the
 * most recently changed of the others (at most `most` folders and `most` files), and the parent
 * folders of all chosen entries. */
void manifest_index_choose(struct manifest_index *entries, int64_t now_ns, uint32_t most);
#endif
