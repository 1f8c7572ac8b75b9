/* archive_reader.h - reads what archive_writer.h has written, in constant memory. Pure.
 *
 * Nothing in an archive is trusted, and only the checksum at its end proves that it is intact. So a
 * caller must change nothing until archive_reader_finish has succeeded.
 *
 * The reader is always positioned at an entry or a piece of data that the caller has not consumed
 * yet. A function that fails returns an error with msg; after that, call only
 * archive_reader_done.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_ARCHIVE_READER_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_ARCHIVE_READER_H
#include "applets/lib/cli/extract.h"
#include "applets/stack/compose/archive/archive_writer.h"

struct archive_reader {
	struct archive_index index; /* callers may read it */
	void (*on_read)(void *context); /* optional callback, called before each read */
	void *context;
	/* private: */
	int (*read)(size_t max, struct slice *bytes, struct errmsg *msg);
	struct tar_reader tar;
	struct slice input;
	enum { ARCHIVE_AT_ENTRY, ARCHIVE_AT_DATA, ARCHIVE_AT_CHECKSUM } place;
	uint32_t checksum;
	/* number of the archive's parts (volumes, folders, images, dumps) that have begun */
	uint32_t begun;
	/* bytes read of the last tar entry's content, and its full size */
	uint64_t filled_bytes, file_bytes;
	struct buf path, link;
};

/* Reads the index into a. `read` is as in lib/cli/stream.h. Always call archive_reader_done. */
[[nodiscard]] int archive_reader_open(struct archive_reader *r, struct arena *a,
				      int (*read)(size_t, struct slice *, struct errmsg *),
				      struct errmsg *msg);
void archive_reader_done(struct archive_reader *r);
/* Passes everything before the images and the data to an open extractor: the compose file, secrets,
 * configs and release files. It also creates an empty file for each part that is a single file. */
[[nodiscard]] int archive_reader_extract(struct archive_reader *r, const struct extractor *to,
					 struct errmsg *msg);
/* Skips forward to the start of `part`, which is one of the index's parts. */
[[nodiscard]] int archive_reader_seek(struct archive_reader *r, const struct archive_part *part,
				      struct errmsg *msg);
/* Appends more of the part to `out`, as a tar archive without an end marker. `top` replaces the
 * part's path in the entries' names, for example "."; if it is NULL, only the files' contents are
 * appended. Returns 1 once `out` holds at least bytes_min, or 0 after the part's last byte. */
[[nodiscard]] int archive_reader_pack(struct archive_reader *r, const struct archive_part *part,
				      const char *top, struct buf *out, size_t bytes_min,
				      struct errmsg *msg);
/* Skips the rest, and compares the checksum. */
[[nodiscard]] int archive_reader_finish(struct archive_reader *r, struct errmsg *msg);
#endif
