/* tar_tree.h - turns a tar archive into the calls that create its files, as it arrives. Pure.
 *
 * Nothing in the archive is trusted. No name leaves the volume, and nothing lies below a symbolic
 * link; such a link's own target may be anything, because no job follows it. Entries may come in
 * any order, a missing folder is implied, and the last entry of a name counts.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_TREE_H
#define SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_TREE_H
#include "applets/daemon/transfer/manifest/append_map.h"
#include "applets/daemon/transfer/manifest/manifest.h"
#include "codec/tar.h"

enum {
	TAR_TREE_PATH_MAX =
		3500, /* as in a copy: Linux allows 4096 bytes with the volume's folder */
	TAR_TREE_MEMORY_FACTOR = 4, /* it keeps whole paths, and the manifest only names */
};

enum tar_tree_kind {
	TAR_TREE_FOLDER,
	TAR_TREE_FILE, /* the archive must have one regular file, which becomes the volume */
	/* A file if the archive has nothing but a file that is named as the volume's path ends. */
	TAR_TREE_EITHER,
};

/* Creates the files. A path is "" for the volume's own folder, and otherwise like "/a/b". All that
 * lies above a path is a folder of an earlier `create`, so no call passes through a link. */
struct tar_tree_sink {
	/* Creates a name that is free, with the kind of the entry. A file is empty. */
	void (*create)(void *context, struct slice path, const struct manifest_entry *e);
	/* Writes to the last file that was created. Blocks of zeros are left out. */
	void (*write)(void *context, struct slice bytes, uint64_t offset);
	/* Gives the size, owner, mode, time and attributes: to a folder after all that is in it,
	 * and to anything else before the next call for another name. */
	void (*finish)(void *context, struct slice path, const struct manifest_entry *e);
	/* Neither of these is called for a folder. The link's path is free. */
	void (*link)(void *context, struct slice path, struct slice target);
	void (*remove)(void *context, struct slice path);
};

struct tar_tree_config {
	const char *volume;
	size_t manifest_max; /* bytes; an archive is refused if a copy could not hold it */
	uint64_t strip; /* how many parts to remove from the start of each path */
	/* For the volume's own folder if the archive lacks it; implied folders get its owner. */
	uint32_t mode, uid, gid;
	const struct tar_tree_sink *sink;
	int (*keeps)(const char *attribute);
	void *context; /* for the sink */
	enum tar_tree_kind kind; /* of the volume */
};

struct tar_tree {
	uint64_t devices, attributes; /* read: how many of them were omitted */
	struct slice single_file; /* read at the end: its path if it is the volume, or empty */
	/* private: */
	struct tar_tree_config config;
	struct tar_reader reader;
	struct append_map names; /* path -> struct tar_node */
	struct buf key, target, scratch; /* `key` is also the path of the open file */
	struct tar_node *open; /* the file whose data is arriving, or NULL */
	uint64_t filled; /* bytes of that file, so far */
	size_t manifest_bytes, memory_bytes; /* estimates */
	int has_root;
	char block[MANIFEST_BLOCK];
};

/* Copies *config, but borrows its name. */
void tar_tree_init(struct tar_tree *t, const struct tar_tree_config *config);
void tar_tree_done(struct tar_tree *t);
/* Takes the archive's next bytes. 0; ERR_INVALID (a name or link), ERR_LIMIT or an error of
 * tar_read_next, with msg. After an error, only tar_tree_done works. */
[[nodiscard]] int tar_tree_feed(struct tar_tree *t, struct slice bytes, struct errmsg *msg);
/* At the archive's end: completes the files. Errors likewise. */
[[nodiscard]] int tar_tree_finish(struct tar_tree *t, struct errmsg *msg);
/* Then returns the name of the folder that has all else in it, if the archive does not have the
 * volume's own folder; else empty. Its author has probably meant that folder's content. */
struct slice tar_tree_wrapper(const struct tar_tree *t);
#endif
