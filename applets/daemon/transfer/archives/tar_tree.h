/* tar_tree.h - turns a tar archive into the calls that create its files, as it arrives. Pure.
 *
 * Nothing in the archive is trusted. No name may lead out of the volume, and nothing may be below a
 * symbolic link. A symbolic link's target may be anything, because no job follows it. Entries may
 * come in any order, a missing folder is implied, and the last entry of a name wins.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_TREE_H
#define SB_APPLETS_DAEMON_TRANSFER_ARCHIVES_TAR_TREE_H
#include "applets/daemon/transfer/manifest/append_map.h"
#include "applets/daemon/transfer/manifest/manifest.h"
#include "codec/tar.h"

enum {
	TAR_TREE_PATH_MAX = 3500, /* Linux allows 4096 bytes, including the volume's folder */
	/* the memory limit as a multiple of manifest_max: this code keeps whole paths, and a
	 * manifest only names */
	TAR_TREE_MEMORY_FACTOR = 4,
};

enum tar_tree_kind {
	TAR_TREE_FOLDER,
	TAR_TREE_FILE, /* the archive must have one regular file, which becomes the volume */
	/* The volume is a file if the archive contains only one file, whose name is the last part
	 * of the volume's path. Otherwise it is a folder. */
	TAR_TREE_EITHER,
};

/* The callbacks that create the files. A path is "" for the volume's top folder, and otherwise like
 * "/a/b". Every parent of a path is a folder from an earlier `create`, so no call passes through a
 * link. */
struct tar_tree_sink {
	/* Creates a name that is free, with the kind of the entry. A file is empty. */
	void (*create)(void *context, struct slice path, const struct manifest_entry *e);
	/* Writes to the last file that was created. Blocks of zeros are left out. */
	void (*write)(void *context, struct slice bytes, uint64_t offset);
	/* Sets the size, owner, mode, time and attributes. It is called for a folder after all of
	 * the folder's content, and for anything else before the next call for another name. */
	void (*finish)(void *context, struct slice path, const struct manifest_entry *e);
	/* Neither of these is called for a folder. The link's path is free. */
	void (*link)(void *context, struct slice path, struct slice target);
	void (*remove)(void *context, struct slice path);
};

struct tar_tree_config {
	const char *volume;
	size_t manifest_max; /* in bytes; a larger archive could not be copied, and is refused */
	uint64_t strip; /* how many parts to remove from the start of each path */
	/* For the volume's own folder if the archive lacks it; implied folders get its owner. */
	uint32_t mode, uid, gid;
	const struct tar_tree_sink *sink;
	int (*keeps)(const char *attribute);
	void *context; /* for the sink */
	enum tar_tree_kind kind; /* whether the volume is a folder or a file */
};

struct tar_tree {
	uint64_t devices, attributes; /* the numbers of omitted devices and attributes */
	/* after tar_tree_finish: the path of the file that is the volume, or empty */
	struct slice single_file;
	/* private: */
	struct tar_tree_config config;
	struct tar_reader reader;
	struct append_map names; /* path -> struct tar_node */
	struct buf key, target, scratch; /* `key` is also the path of the open file */
	struct tar_node *open; /* the file whose data is arriving, or NULL */
	uint64_t filled; /* the bytes of the file `open` that have arrived so far */
	size_t manifest_bytes, memory_bytes; /* estimates */
	int has_root;
	char block[MANIFEST_BLOCK];
};

/* Initialises t with a copy of *config. The string config->volume is borrowed. */
void tar_tree_init(struct tar_tree *t, const struct tar_tree_config *config);
void tar_tree_done(struct tar_tree *t);
/* Processes the archive's next bytes. Returns 0, ERR_INVALID for a bad name or link, ERR_LIMIT, or
 * an error of tar_read_next, with msg. After an error, only tar_tree_done may be called. */
[[nodiscard]] int tar_tree_feed(struct tar_tree *t, struct slice bytes, struct errmsg *msg);
/* Completes the files at the archive's end. Returns the same errors as tar_tree_feed. */
[[nodiscard]] int tar_tree_finish(struct tar_tree *t, struct errmsg *msg);
/* Call it after tar_tree_finish. If the archive has no entry for the volume's top folder, and a
 * single folder contains everything else, returns that folder's name; otherwise an empty slice. The
 * user probably meant to import that folder's content. */
struct slice tar_tree_wrapper(const struct tar_tree *t);
#endif
