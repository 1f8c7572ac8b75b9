/* sealed.h - one encrypted file: written sequentially, read at any offset. I/O.
 *
 * A header of 80 bytes (magic 8, version u32, zero u32, number u64, length u64, salt 32, tag 16;
 * little endian), then the text in pieces of SEALED_PIECE bytes. Each piece is sealed with its own
 * number as nonce, and followed by a tag of 16 bytes. The file's key is derived from the master key
 * and the salt. The header contains the length, so it is written last, over zeros.
 */
#ifndef SB_APPLETS_STORE_SEALED_H
#define SB_APPLETS_STORE_SEALED_H
#include <stdint.h>
#include "base/buf.h"
#include "base/err.h"
#include "base/sink.h"
#include "base/slice.h"
#include "crypt/seal.h"
#include "applets/daemon/store/folder.h"

enum { SEALED_HEADER = 80, SEALED_PIECE = 64 << 10, SEALED_NAME_MAX = 256 };

/* The type of a file. */
struct sealed_kind {
	char magic[8];
	uint32_t version;
	const char *purpose;	/* for deriving the key (crypt/seal.h) */
	uint64_t length_max;	/* limit for the text */
	const char *what;	/* "snapshot", for messages */
	const char *remedy;	/* "; ...": advice for the user if the file is damaged */
};

/* An open file. The caller owns folder, whose functions read and write the file. */
struct sealed_place {
	const struct folder *folder;
	int fd;
	char name[SEALED_NAME_MAX];	/* for messages, after the folder's path */
};

/* Lives in the caller's memory; must not be moved. */
struct sealed_writer {
	struct sink sink;		/* read: a sink that calls sealed_put */
	uint64_t length;		/* read: length of the text so far */
	/* All fields below are private. */
	const struct sealed_kind *kind;
	struct sealed_place place;
	uint64_t number;
	int failed;			/* 0, or the error that sealed_put returns from now on */
	struct errmsg why;
	uint64_t pieces;		/* number of pieces written */
	uint32_t filled;		/* bytes in piece */
	struct seal_key key;
	uint8_t salt[SEAL_SALT_LEN];
	uint8_t piece[SEALED_PIECE + SEAL_TAG_LEN];
};

/* Begins the text of an empty file. kind is borrowed until sealed_finish or sealed_abandon, one of
 * which must follow. key is copied. number: for the caller's use. */
void sealed_begin(struct sealed_writer *w, const struct sealed_kind *kind,
		  const struct sealed_place *place, const struct seal_key *key, uint64_t number);
/* Appends to the text. 0, or an error, which sealed_finish will return with its reason. ERR_LIMIT:
 * more than kind->length_max. */
int sealed_put(struct sealed_writer *w, struct slice bytes);
/* Writes the rest and the header, without a sync. Wipes w, on failure too. */
int sealed_finish(struct sealed_writer *w, struct errmsg *msg);
/* Wipes w without completing the file. */
void sealed_abandon(struct sealed_writer *w);

/* Lives in the caller's memory. */
struct sealed_reader {
	uint64_t number, length;	/* read */
	/* All fields below are private. */
	const struct sealed_kind *kind;
	struct sealed_place place;
	uint64_t at;			/* offset for sealed_next */
	uint64_t loaded;		/* number of the piece in memory, from 1; 0: none */
	struct seal_key key;
	uint8_t piece[SEALED_PIECE + SEAL_TAG_LEN];
};

/*
 * Reads the header. kind is borrowed until sealed_close; key is copied. ERR_CORRUPT: damaged,
 * truncated, or sealed with another key; msg names file, offset and remedy. ERR_UNSUPPORTED:
 * created by a newer version. On failure r is wiped.
 */
int sealed_open(struct sealed_reader *r, const struct sealed_kind *kind,
		const struct sealed_place *place, const struct seal_key *key, struct errmsg *msg);
/* Returns the file's size, if it is complete. */
uint64_t sealed_size(const struct sealed_reader *r);
/* Returns the next piece of the text, authenticated and valid until the next call; empty at the
 * end. ERR_CORRUPT as above. */
int sealed_next(struct sealed_reader *r, struct slice *piece, struct errmsg *msg);
/* Returns up to n bytes of the text from offset, at most to the end of that piece: valid until the
 * next call, empty at the end. Does not affect sealed_next. ERR_CORRUPT as above. */
int sealed_read(struct sealed_reader *r, uint64_t offset, size_t n, struct slice *bytes,
		struct errmsg *msg);
/* Appends up to n bytes of the text from offset to out. Errors as sealed_read. */
int sealed_append(struct sealed_reader *r, uint64_t offset, uint64_t n, struct buf *out,
		  struct errmsg *msg);
/* Wipes r; the file stays open. */
void sealed_close(struct sealed_reader *r);
#endif
