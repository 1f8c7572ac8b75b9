/* manifest.h - describes the files of a slot's volumes at one moment. Pure.
 *
 *	manifest	generation u64, then entries; a folder comes directly before its content
 *	entry		ENTRY_NUMBERS varints; then name, attributes and data, each after its length
 *
 * A file's data is the digest of each of its blocks, a symbolic link's data is its target. Another
 * node has written the manifest, so the reader trusts nothing in it. This folder has all such
 * formats and their indexes, so that fuzzers reach them. It calls only core.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_MANIFEST_MANIFEST_H
#define SB_APPLETS_DAEMON_TRANSFER_MANIFEST_MANIFEST_H
#include "base/buf.h"
#include "crypt/sha256.h"

/* For 10 million files and 4 TB. A job maps up to three manifests into its memory. */
#define MANIFEST_MAX ((size_t)(sizeof(size_t) > 4 ? 3072 : 256) << 20)
/* Of all files, with their holes: each block costs a digest. */
#define MANIFEST_DATA_MAX ((UINT64_C(4) << 40) / (sizeof(size_t) > 4 ? 1 : 12))
#define MANIFEST_TOO_LARGE "the volume has more files or data than a copy can hold"

enum {
	MANIFEST_BLOCK = 128 << 10,
	MANIFEST_DEPTH_MAX = 64,	/* folders inside each other: two descriptors each */
	MANIFEST_HEAD = 8,
};

enum manifest_number {
	ENTRY_DEPTH,		/* 0: a volume; if its name is a path, it may be a regular file */
	ENTRY_MODE,		/* st_mode of a folder, file, symbolic link or FIFO */
	ENTRY_UID, ENTRY_GID, ENTRY_MTIME_S, ENTRY_MTIME_NS, ENTRY_SIZE, ENTRY_LINKS,
	ENTRY_INODE,		/* see manifest_inode */
	ENTRY_STAMP,		/* ctime in ns, if each later change alters the ctime; else 0 */
	ENTRY_NUMBERS,
};

struct manifest_entry {
	uint64_t numbers[ENTRY_NUMBERS];
	struct slice name;
	struct slice attributes;	/* extended attributes: strings, name and value in turn */
	struct slice data;
};

struct manifest_reader {
	struct slice rest;	/* at first: the manifest without its head */
	uint64_t depth_max;	/* of the next entry; at first 0 */
};

void manifest_add(struct buf *out, const struct manifest_entry *e);
/* Returns 1 and the next entry, which points into the manifest; 0 at the end; or ERR_CORRUPT. Its
 * data fits its size. Unless it is a volume, it is in a folder, and its name has no slash. */
int manifest_next(struct manifest_reader *r, struct manifest_entry *e);
/* Its two steps, for an entry that comes in parts. Each returns 0 for ERR_CORRUPT. */
int manifest_cut(struct slice *rest, struct manifest_entry *e);
int manifest_may_follow(uint64_t *depth_max, const struct manifest_entry *e);
/* Returns 1 and the volume's own entry, or 0 if the manifest, with its head, lacks that volume. */
int manifest_find_volume(struct slice manifest, const char *name, struct manifest_entry *found);
/* Returns 1 for the st_mode of a folder, file, symbolic link or FIFO. */
int manifest_keeps(uint64_t mode);
/* Gives the digest of new data: BLAKE2b, with the length of a SHA-256. */
void manifest_hash(struct slice bytes, char hash[SHA256_LEN]);
/* Returns 1 if the hash is that digest of the bytes, or their SHA-256, which 0.3 and earlier have
 * stored. A block keeps the digest that it has, so a copy may mix them. */
int manifest_match(struct slice bytes, const char *hash);
/* As buf_add_slice and slice_equal, for bytes that may be too many for the memory (spill.h). */
void manifest_append(struct buf *out, struct slice bytes);
int manifest_equal(struct slice a, struct slice b);
/* Returns the number of a file in its volume: the inode, mixed with the device unless that is the
 * volume's own. A btrfs subvolume, or a mount below the volume, has its own inode numbers. */
uint64_t manifest_inode(uint64_t volume_device, uint64_t device, uint64_t inode);
/* Returns a key, in `key`, that only the names of one regular file share; empty for an entry with
 * one name. It covers the content, because 0.3 and earlier gave one number to several files. */
struct slice manifest_link_key(const struct manifest_entry *e, uint8_t key[SHA256_LEN]);
/* Write and read bytes after their length. manifest_cut_string returns 0 if *rest is too short. */
void manifest_add_string(struct buf *out, struct slice bytes);
int manifest_cut_string(struct slice *rest, struct slice *bytes);
#endif
