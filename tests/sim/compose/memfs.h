/* memfs.h - the files of a simulated computer, in memory. Pure.
 *
 * There are only folders and text files: no links, owners or modes. Paths are absolute and clean.
 * Texts live until the run ends, so a caller may keep them.
 */
#ifndef SB_TESTS_SIM_COMPOSE_MEMFS_H
#define SB_TESTS_SIM_COMPOSE_MEMFS_H
#include "../sim.h"

struct memfs_file {
	const char *text; /* the content, or NULL for a folder */
	int64_t written_s; /* Unix time */
	uint64_t number; /* the inode number, which a rename keeps */
	int64_t born_ns, changed_ns; /* Unix time; a folder changes with its list of names */
};

struct memfs {
	struct sim *sim;
	uint64_t inodes; /* private: how many it has created */
	struct map all; /* private: path -> struct memfs_file */
};

/* A snapshot of a path and everything below it. Parents come first. */
struct memfs_tree {
	const struct memfs_tree *next;
	const char *below; /* "" or "/path" */
	struct memfs_file *file;
};

/* Returns the present time, as a file gets it. */
int64_t memfs_now_s(const struct memfs *fs);
/* Returns NULL if the path is missing. */
const struct memfs_file *memfs_find(const struct memfs *fs, const char *path);
/* Returns a file's text; NULL for a folder or a missing path. */
const char *memfs_read(const struct memfs *fs, const char *path);
/* Writes a file, and creates the folders above it. If text is NULL, creates a folder, unless the
 * path exists. */
void memfs_write(struct memfs *fs, const char *path, const char *text);
/* Removes the path with all below it. */
void memfs_remove(struct memfs *fs, const char *path);
/* Returns the names in a folder, sorted; in a. */
struct strings memfs_list(const struct memfs *fs, struct arena *a, const char *path);
/* Returns true for a file, and for a folder with anything in it. */
bool memfs_has_content(const struct memfs *fs, const char *path);
/* Returns a snapshot of the path, or NULL if the path is missing. */
const struct memfs_tree *memfs_pack(const struct memfs *fs, const char *path);
/* Replaces the path with the tree; with an empty folder for NULL. */
void memfs_unpack(struct memfs *fs, const char *path, const struct memfs_tree *tree);
#endif
