/* outline.h - finds a manifest's entries by number and by inode, and chooses those that are likely
 * to change next. Pure. */
#ifndef SB_APPLETS_TRANSFER_OUTLINE_H
#define SB_APPLETS_TRANSFER_OUTLINE_H
#include "applets/daemon/transfer/format/lookup.h"
#include "applets/daemon/transfer/format/manifest.h"

struct outline_node {
	uint32_t offset; /* of the entry in the manifest */
	uint32_t end; /* the number of the first entry that is not this one, or below it */
	uint8_t is_chosen; /* see outline_choose */
};

struct outline {
	struct slice manifest; /* read, as are the next two */
	struct outline_node *nodes; /* one for each entry, and one for the manifest's end */
	uint32_t count; /* of entries */
	struct lookup inodes; /* private */
};

/* The manifest must outlive the outline. 0, or ERR_CORRUPT; call outline_done in both cases. */
int outline_init(struct outline *o, struct slice manifest);
void outline_done(struct outline *o);
/* Returns an entry, which points into the manifest. */
struct manifest_entry outline_entry(const struct outline *o, uint32_t number);
/* Returns the bytes of an entry, and of all entries below it. */
struct slice outline_tree(const struct outline *o, uint32_t number);
/* Returns the number of that volume's own entry, or LOOKUP_NONE. */
uint32_t outline_volume(const struct outline *o, const char *name);
/* Returns the number of the volume's first entry with that inode, and that entry; or LOOKUP_NONE.
 * `volume` is a result of outline_volume. */
uint32_t outline_find(const struct outline *o, uint32_t volume, uint64_t inode,
		      struct manifest_entry *e);
/* Chooses the entries without a stamp; of the others the most recently changed, at most `most`
 * folders and as many files; and the folders above all of these. */
void outline_choose(struct outline *o, int64_t now_ns, uint32_t most);
#endif
