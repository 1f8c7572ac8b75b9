/* release.h - how a release's files are written to a project's own folder (project.h). Pure.
 *
 * A file may have been edited on the host since the last `up`, and that edit must not be lost.
 *
 * As for dpkg's configuration files, three digests decide: that of the last release's file, of the
 * new release's file, and of the file on the host (release_decide). Only a file that both the host
 * and the release have changed is a conflict.
 *
 * The input of TRANSFER_RELEASE is a line of JSON with struct release_head, a line for each struct
 * release_entry, and then the bytes of each entry with `has_bytes`. A job that only checks prints
 * the index of each entry whose bytes it would need, as a line. A line may begin with a letter of
 * enum release_news.
 */
#ifndef SB_MODEL_RELEASE_H
#define SB_MODEL_RELEASE_H
#include "crypt/blake2b.h"
#include "applets/lib/model/table.h"

enum {
	RELEASE_FILES_MAX = 10000, /* files and folders of one project */
	RELEASE_NAMES_MAX = 1 << 20, /* the total bytes of a project's file paths */
	RELEASE_BYTES_MAX = 1 << 30,
	/* the entries of one job: the release's files, the removed files, and the binds
	 * themselves */
	RELEASE_ENTRIES_MAX = 3 * RELEASE_FILES_MAX,
	RELEASE_BLOCK = 64 << 10,
};

/* When a release replaces files that were edited on the host, they are kept in a separate folder.
 * Its name is the writable folder's name, this suffix, and release_head.stamp. */
#define RELEASE_ASIDE ".edited-"

enum release_news {
	RELEASE_WOULD_CHANGE = 'c', /* from a check: the entry needs a change, but no bytes */
	/* the release has replaced a file that was edited on the host; the edit is set aside, or
	 * stays at `from` */
	RELEASE_HAS_REPLACED = 'r',
};

/* The first letter of a digest. Except for a folder, a hash follows. */
enum release_kind {
	RELEASE_FILE = 'f',
	RELEASE_PROGRAM = 'x', /* a file that its owner may execute */
	RELEASE_LINK = 'l',
	RELEASE_FOLDER = 'd',
};

#define RELEASE_OF_FOLDER "d"
/* the digest of a special file on the host, or of a path that leads through a link or a file */
#define RELEASE_OF_OTHER "?"

struct release_head {
	uint64_t count; /* the number of entries */
	int writes; /* 0: the job only checks */
	int keeps; /* in a conflict, the host's file stays */
	uint64_t stamp; /* Unix ms, see RELEASE_ASIDE */
	struct list folders; /* with `writes`: struct tracked_folder (tracked.h) */
	int takes_back; /* the job only restores the files that the folders' services expect */
};

struct release_entry {
	const char *name; /* for messages: "./Caddyfile" */
	const char *path; /* relative to the project's folder in PROJECTS_FOLDER */
	/* only in a check: the checkout's folder that `path` is relative to, instead of the
	 * project's folder */
	const char *root;
	/* Where tasks have had the file so far, if not at `path`: a path below the project's folder
	 * in PROJECTS_FOLDER, or one of the host paths that the job may read. */
	const char *from;
	/* digests in the last and the new release; NULL if it lacks the file */
	const char *last, *next;
	const char *target; /* a symbolic link's target */
	uint64_t size;
	uint64_t uid, gid, mode; /* used unless the entry replaces an existing file */
	int has_bytes;
	/* the file was at `path`; if it is missing now, it was deleted on the host */
	int was_there;
	/* the file's digests in earlier releases, separated by blanks; or NULL */
	const char *earlier;
	const char *top; /* the path of the whole bind, if the release wins a conflict; or NULL */
};

extern const struct table release_head_table, release_entry_table;

enum release_step {
	RELEASE_LEAVE,
	RELEASE_WRITE,
	RELEASE_CARRY, /* the file at `from` is also placed at the new path */
	RELEASE_REMOVE,
	RELEASE_CONFLICT,
	RELEASE_OBSTACLE, /* an earlier copy with other content is at `path` */
};

/* Decides what to do with one file of a release. at_path, at_from: the digests of what the host has
 * at e->path and e->from, or NULL for nothing. keeps: in a conflict, the host's file stays. */
enum release_step release_decide(const struct release_entry *e, const char *at_path,
				 const char *at_from, int keeps);
/* Returns what to do with a file after RELEASE_CONFLICT if the release's content takes precedence,
 * once the host's content is set aside. */
enum release_step release_overrule(const struct release_entry *e, const char *at_path,
				   const char *at_from);
/* Returns true if the content is a complete Git LFS pointer file. */
bool release_is_pointer(struct slice content);
/* Returns true for the digest of a file or a program. digest may be NULL. */
bool release_is_file(const char *digest);
/* Returns true if both digests are set and equal, ignoring the execute permission. */
bool release_is_same(const char *a, const char *b);
/* Returns true if no path of the entry leaves the folder, and its other members fit together. */
bool release_entry_is_valid(const struct release_entry *e);

/* Hashes bytes that come in any pieces. Begins zeroed. */
struct release_hash {
	size_t filled;
	char bytes[BLAKE2B_LEN + RELEASE_BLOCK]; /* the hash so far, and the next block */
};

void release_hash_add(struct release_hash *h, struct slice bytes);
/* Returns the digest in a, and begins again. */
const char *release_hash_finish(struct release_hash *h, struct arena *a, enum release_kind kind);
/* Returns the digest of a whole text, in a. */
const char *release_digest(struct arena *a, enum release_kind kind, struct slice text);
/* Returns PROJECTS_VERSION_LEN digits for a bind's path and its files (path -> digest); in a. */
const char *release_version(struct arena *a, const char *path, const struct labels *files);
#endif
