/* archive_index.h - the first file of a project's archive, which lists all that follows. Pure.
 *
 * A part is one item in the archive, such as a volume, a folder, a database dump or an image. The
 * parts are grouped by host. `Origin` has the project's name, the time, and digests of its secrets
 * and variables. `Released` has the digest that each writable single file had in its release.
 *
 * docs/reference/archives.md describes the format.
 */
#ifndef SB_APPLETS_LIB_MODEL_ARCHIVE_INDEX_H
#define SB_APPLETS_LIB_MODEL_ARCHIVE_INDEX_H
#include "applets/lib/model/sequence_answer.h"

enum {
	ARCHIVE_FORMAT = 1, /* rises if an older `load` would misread the archive */
	ARCHIVE_INDEX_MAX = 1 << 20, /* bytes; an index of 500 parts uses a tenth of this */
};

/* The kinds of parts, in their order in an archive. The last three kinds may be mixed. */
enum archive_kind {
	ARCHIVE_OF_RELEASE, /* a read-only folder or file of the project */
	ARCHIVE_OF_IMAGE,
	ARCHIVE_OF_DUMP,
	ARCHIVE_OF_VOLUME,
	ARCHIVE_OF_FOLDER,
	ARCHIVE_OF_FILE,
};

struct archive_part {
	int kind; /* enum archive_kind */
	/* The part's name as the compose file has it: "uploads", "./data", "/srv/media" or an
	 * image's name. For an anonymous volume it is like "db:/data", and for a dump it is the
	 * service's name. */
	const char *name;
	const char *path; /* in the archive */
	const char *service, *target; /* a mount of the whole part; may be NULL */
	uint64_t slot; /* the replica's number if each replica has its own volume; else 0 */
	const char *id; /* an image's id in the engine that exported it */
	struct strings users; /* the keys of the services that use an image */
};

/* A secret or config. */
struct archive_payload {
	const char *key, *name; /* its key in the compose file, and its name in the swarm */
	int has_value; /* the archive has its file */
};

struct archive_index {
	uint64_t format;
	struct data_origin origin; /* has the project's name */
	struct list parts; /* struct archive_part */
	struct list secrets, configs; /* struct archive_payload */
	struct labels specs; /* a service's key -> JSON of the settings that no key can express */
	/* The name of a writable single file -> the digest (release.h) that its release had. */
	struct labels released;
};

extern const struct table archive_index_table;

/* Returns true for a volume, and for a folder or file to which services write. */
bool archive_index_is_data(const struct archive_part *part);
/* Returns true if the path equals `outer`, or is below it. */
bool archive_index_is_within(struct slice path, const char *outer);
/* Decodes and checks an index, into a. No path of a part leads out of the archive.
 * 0; ERR_UNSUPPORTED for a later format, or ERR_CORRUPT; with msg. */
[[nodiscard]] int archive_index_parse(struct arena *a, struct slice text, struct archive_index *out,
				      struct errmsg *msg);
#endif
