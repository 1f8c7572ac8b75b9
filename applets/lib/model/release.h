/* release.h - the files of a release on their way to a project's own folder (project.h). Pure.
 *
 * The problem. The host may have changed a file since the last `up`, and that edit must not be
 * lost.
 *
 * The design. Three digests decide, as for dpkg's configuration files: what the last `up` has
 * brought, what this one brings, and what is there (release_decide). Only a file that both the host
 * and the release have changed is a conflict.
 *
 * The input of TRANSFER_RELEASE is a line of JSON with struct release_head, a line for each struct
 * release_entry, and then the bytes of each entry with `has_bytes`. A job that only checks prints
 * the index of each entry whose bytes it would need, as a line. A line may begin with a
 * letter of enum release_news.
 */
#ifndef SB_MODEL_RELEASE_H
#define SB_MODEL_RELEASE_H
#include "crypt/blake2b.h"
#include "applets/lib/model/table.h"

enum {
	RELEASE_FILES_MAX = 10000, /* of a project, with its folders */
	RELEASE_NAMES_MAX = 1 << 20, /* bytes of their paths, together */
	RELEASE_BYTES_MAX = 1 << 30,
	RELEASE_ENTRIES_MAX = 3 * RELEASE_FILES_MAX, /* also what goes, and the binds themselves */
	RELEASE_BLOCK = 64 << 10,
};

/* Follows the name of a writable folder, before the head's `stamp`. The host's files that a release
 * has replaced lie there. */
#define RELEASE_ASIDE ".edited-"

enum release_news {
	RELEASE_WOULD_CHANGE = 'c', /* from a check: the entry needs a change, but no bytes */
	RELEASE_HAS_REPLACED = 'r', /* the host's content is set aside, or stays at `from` */
};

/* The first letter of a digest. A hash follows for the first three. */
enum release_kind {
	RELEASE_FILE = 'f',
	RELEASE_PROGRAM = 'x', /* a file that its owner may execute */
	RELEASE_LINK = 'l',
	RELEASE_FOLDER = 'd',
};

#define RELEASE_OF_FOLDER "d"
#define RELEASE_OF_OTHER  "?" /* on the host: a special file, or a path through a link or a file */

struct release_head {
	uint64_t count; /* of the entries */
	int writes; /* 0: the job only checks */
	int keeps; /* in a conflict, the host's file stays */
	uint64_t stamp; /* Unix ms, see RELEASE_ASIDE */
	struct list folders; /* with `writes`: struct tracked_folder (tracked.h) */
	int takes_back; /* the job only gives the folders the files of their services */
};

struct release_entry {
	const char *name; /* for messages: "./Caddyfile" */
	const char *path; /* below the project's own folder */
	const char *root; /* for a check: `path` lies below this one of the job's sources instead */
	/* Where tasks have it so far, if not at `path`: likewise, or one of the job's sources. */
	const char *from;
	const char *last, *next; /* digests; NULL: that release lacks it */
	const char *target; /* of a link */
	uint64_t size;
	uint64_t uid, gid, mode; /* unless it takes the place of a file */
	int has_bytes;
	int was_there; /* at `path`; if it is missing now, the host has deleted it */
	const char *earlier; /* digests, with blanks, that count like `last`; or NULL */
	const char *top; /* the path of the whole bind, if the release wins a conflict; or NULL */
};

extern const struct table release_head_table, release_entry_table;

enum release_step {
	RELEASE_LEAVE,
	RELEASE_WRITE,
	RELEASE_CARRY, /* the file at `from` gets the new path, too */
	RELEASE_REMOVE,
	RELEASE_CONFLICT,
	RELEASE_OBSTACLE, /* an earlier copy with other content is at `path` */
};

/* at_path, at_from: the digests of what the host has; NULL: nothing. */
enum release_step release_decide(const struct release_entry *e, const char *at_path,
				 const char *at_from, int keeps);
/* Returns the step by which the release wins a RELEASE_CONFLICT, once the host's content is set
 * aside. */
enum release_step release_overrule(const struct release_entry *e, const char *at_path,
				   const char *at_from);
/* Returns 1 if this is the whole content of a file that stands for a file in Git LFS. */
int release_is_pointer(struct slice content);
/* Returns 1 for the digest of a file or a program. digest may be NULL. */
int release_is_file(const char *digest);
/* Returns 1 if both exist and are equal, apart from the right to execute. */
int release_is_same(const char *a, const char *b);
/* Returns 1 if no path of the entry leaves the folder, and its other members fit together. */
int release_entry_is_valid(const struct release_entry *e);

/* Hashes bytes that come in any pieces. Begins zeroed. */
struct release_hash {
	size_t filled;
	char bytes[BLAKE2B_LEN + RELEASE_BLOCK]; /* the hash so far, and the next block */
};

void release_hash_add(struct release_hash *h, struct slice bytes);
/* Returns the digest in a, and begins again. */
const char *release_hash_finish(struct release_hash *h, struct arena *a, enum release_kind kind);
/* The same for a whole text. */
const char *release_digest(struct arena *a, enum release_kind kind, struct slice text);
/* Returns PROJECTS_VERSION_LEN digits for a bind's path and its files (path -> digest); in a. */
const char *release_version(struct arena *a, const char *path, const struct labels *files);
#endif
