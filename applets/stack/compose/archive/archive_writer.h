/* archive_writer.h - writes a project's archive as a stream, in constant memory. Pure.
 *
 * A part is one volume, folder, file, image or database dump, and the index lists all parts. The
 * index comes first, then files that belong to no part, then the parts in the index's order, and
 * last a checksum of everything before it. A part arrives as a tar archive of its own, from a node
 * or an engine; its entries get the part's path in front of their names.
 *
 * Each function with a msg returns 0, or an error with msg.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_ARCHIVE_WRITER_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_ARCHIVE_WRITER_H
#include "applets/lib/model/archive_index.h"
#include "codec/tar.h"

#define ARCHIVE_INDEX_FILE    "swarmbox.json"
#define ARCHIVE_COMPOSE_FILE  "compose.yaml"
#define ARCHIVE_CHECKSUM_FILE "checksum"
#define ARCHIVE_FILES	      "files" /* the project's directory */

enum { ARCHIVE_CHECKSUM_LEN = 9 }; /* eight hexadecimal digits, and a line break */

struct archive_writer {
	uint64_t written_bytes; /* callers may read it */
	/* private: */
	int (*write)(struct slice bytes, struct errmsg *msg);
	const struct archive_index *index;
	struct buf out, path, link;
	uint32_t checksum;
	/* number of parts begun so far, and expected at the end of the current source */
	uint32_t begun, wanted;
	struct tar_reader source;
	/* size of the last entry, and its bytes that are not written yet */
	uint64_t file_bytes, left_bytes;
	bool omits_entry;
};

/* Borrows the index, and writes nothing. */
void archive_writer_init(struct archive_writer *w, const struct archive_index *index,
			 int (*write)(struct slice bytes, struct errmsg *msg));
void archive_writer_done(struct archive_writer *w);
/* Adds a small file or a folder. The caller sets the entry's kind, path, mode and owner. */
[[nodiscard]] int archive_writer_add(struct archive_writer *w, struct tar_entry e,
				     struct slice content, struct errmsg *msg);
[[nodiscard]] int archive_writer_add_index(struct archive_writer *w, struct errmsg *msg);
/* Writes the top folder of the next part that the index lists, which must be an image or a dump. */
[[nodiscard]] int archive_writer_add_top(struct archive_writer *w, struct errmsg *msg);

/* Begins a source, which is a tar archive to copy into the stream. For an image, call
 * archive_writer_add_top first, and pass count = 0. Otherwise the source is a node's export of the
 * index's next `count` parts (daemon/transfer/archives/tar_walk.h). */
void archive_writer_begin_source(struct archive_writer *w, uint32_t count);
[[nodiscard]] int archive_writer_feed(void *writer, struct slice bytes, struct errmsg *msg);
[[nodiscard]] int archive_writer_end_source(struct archive_writer *w, struct errmsg *msg);

/* Writes the checksum and the end. */
[[nodiscard]] int archive_writer_finish(struct archive_writer *w, struct errmsg *msg);
/* Replaces archive_writer_finish after an error: ends the stream so that `tar` fails on it, too. */
void archive_writer_spoil(struct archive_writer *w);
#endif
