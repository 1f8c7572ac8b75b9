/* tar.h - reads and writes tar archives as streams. Pure.
 *
 * The writer uses POSIX's pax format (pax(1), "pax Interchange Format"). The reader also takes the
 * formats ustar, v7 and GNU, with the sparse files of GNU tar and bsdtar. It checks the format, but
 * not what the names mean: a path may be absolute, or contain "..".
 */
#ifndef SB_CODEC_TAR_H
#define SB_CODEC_TAR_H
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/map.h"

enum {
	TAR_BLOCK = 512,
	TAR_EXTENSION_MAX = 1 << 20, /* bytes of one entry's long names and attributes */
	TAR_GLOBAL_MAX = 4096, /* bytes of pax records for all entries: each entry applies them */
	TAR_EXTENTS_MAX = 1 << 20, /* extents of one sparse file, at 16 bytes each */
};

enum tar_kind { TAR_FILE, TAR_HARD_LINK, TAR_SYMLINK, TAR_DEVICE, TAR_FOLDER, TAR_FIFO };

struct tar_entry {
	enum tar_kind kind;
	struct slice path; /* without NUL, like `link` */
	struct slice link; /* the target of either kind of link */
	uint32_t mode; /* the lower 12 bits of st_mode */
	uint32_t uid, gid;
	uint64_t size; /* of a file, with its holes; else 0 */
	int64_t mtime_s;
	uint32_t mtime_ns;
	/* Extended attributes: name -> struct slice. ACLs are among them, as Linux stores them. */
	struct map attributes;
};

/* ---- writing ---- */

/* Appends what precedes the entry's data. The entry must not be a device. */
void tar_write_head(struct buf *out, const struct tar_entry *e);
/* Appends what follows a file's data of that size. */
void tar_write_padding(struct buf *out, uint64_t size);
void tar_write_end(struct buf *out);

/* ---- reading ---- */

enum tar_event {
	TAR_HUNGRY, /* the input is used up */
	TAR_ENTRY,
	TAR_DATA,
};

struct tar_reader {
	/* set by TAR_ENTRY; valid until the next entry's first byte is read */
	struct tar_entry entry;
	/* Set by TAR_DATA: a part of the input, and its offset in the entry's file. Offsets only
	 * grow, and stay within the file's size. The gaps between them are zeros. */
	struct slice data;
	uint64_t data_at;
	uint64_t offset; /* read-only: the bytes consumed so far */
	uint64_t entries; /* read-only: the number of entries so far */
	/* Set after tar_read_init: the archive is an image's layer, and is read as the engines read
	 * it, with Go's archive/tar. They ignore ACLs' texts, global pax records, and all that
	 * follows the end marker. */
	int is_layer;
	/* private: */
	int state;
	struct arena arena; /* for the entry */
	struct buf held; /* the block or extension that is being collected */
	struct buf global, records, long_path, long_link;
	struct buf extents; /* pairs of uint64_t: a place in the file, and a length */
	size_t wanted; /* the number of bytes that `held` must reach */
	size_t extent_at; /* the current offset in `extents` */
	uint64_t stored; /* bytes of the entry or extension that are still to be read */
	uint64_t skipped; /* bytes to pass over before the next header */
	uint64_t numbers; /* numbers of a sparse file's map that are still to be read */
	char extension; /* the type of the extension that is being collected */
	int is_extended; /* an extension waits for its entry */
};

void tar_read_init(struct tar_reader *r);
void tar_read_done(struct tar_reader *r);
/* Takes bytes from the start of *in, which may be split anywhere. Returns an enum tar_event, or
 * ERR_CORRUPT, ERR_UNSUPPORTED or ERR_LIMIT with msg; after an error, only tar_read_done works. */
[[nodiscard]] int tar_read_next(struct tar_reader *r, struct slice *in, struct errmsg *msg);
/* At the input's end. Returns 0 if the archive had an entry and its end marker, else ERR_CORRUPT
 * or ERR_UNSUPPORTED with msg. */
[[nodiscard]] int tar_read_end(struct tar_reader *r, struct errmsg *msg);
/* For an archive that is cut off here: appends bytes that make other programs report an error. They
 * would otherwise accept an archive without an end marker, if it ends between two entries. */
void tar_read_spoil(const struct tar_reader *r, struct buf *out);
#endif
