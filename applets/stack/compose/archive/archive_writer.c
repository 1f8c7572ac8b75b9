/* Implements archive_writer.h. */
#include "applets/stack/compose/archive/archive_writer.h"
#include <assert.h>
#include "base/timefmt.h"
#include "codec/gzip.h"
#include "codec/indent.h"

enum {
	PIECE_BYTES = 64 << 10, /* small entries are written together */
	DIRECT_BYTES = 16 << 10, /* larger data bypasses the buffer */
	OUT_MAX = PIECE_BYTES + 2 * TAR_EXTENSION_MAX,
};

void archive_writer_init(struct archive_writer *w, const struct archive_index *index,
			 int (*write)(struct slice bytes, struct errmsg *msg))
{
	*w = (struct archive_writer){ .write = write, .index = index };
	buf_init(&w->out, OUT_MAX);
	buf_init(&w->path, TAR_EXTENSION_MAX);
	buf_init(&w->link, TAR_EXTENSION_MAX);
	tar_read_init(&w->source);
}

void archive_writer_done(struct archive_writer *w)
{
	buf_wipe(&w->out);
	buf_done(&w->path);
	buf_done(&w->link);
	tar_read_done(&w->source);
}

static int write_counted(struct archive_writer *w, struct slice bytes, struct errmsg *msg)
{
	w->checksum = gzip_crc32(w->checksum, bytes);
	w->written_bytes += bytes.len;
	return w->write(bytes, msg);
}

static int flush_from(struct archive_writer *w, size_t bytes_min, struct errmsg *msg)
{
	if (w->out.failed || w->path.failed || w->link.failed)
		return errmsg_set(msg, ERR_LIMIT, "a file has too many attributes");
	if (w->out.len < bytes_min)
		return 0;
	const int err = write_counted(w, buf_slice(&w->out), msg);

	buf_reset(&w->out);
	return err;
}

static int put_head(struct archive_writer *w, const struct tar_entry *e, struct errmsg *msg)
{
	if (w->left_bytes || e->kind == TAR_DEVICE)
		return errmsg_set(msg, ERR_UNSUPPORTED, "the export has a device or a sparse file");
	tar_write_head(&w->out, e);
	w->file_bytes = w->left_bytes = e->size;
	return flush_from(w, PIECE_BYTES, msg);
}

static int put_data(struct archive_writer *w, struct slice bytes, struct errmsg *msg)
{
	assert(bytes.len <= w->left_bytes);
	if (!bytes.len)
		return 0;
	if (bytes.len < DIRECT_BYTES)
		buf_add_slice(&w->out, bytes);
	else if (flush_from(w, 1, msg) < 0 || write_counted(w, bytes, msg) < 0)
		return ERR_IO;
	w->left_bytes -= bytes.len;
	if (!w->left_bytes)
		tar_write_padding(&w->out, w->file_bytes);
	return flush_from(w, PIECE_BYTES, msg);
}

int archive_writer_add(struct archive_writer *w, struct tar_entry e, struct slice content,
		       struct errmsg *msg)
{
	e.size = content.len;
	e.mtime_s = w->index->origin.saved_at / SECOND_NS;
	const int err = put_head(w, &e, msg);

	return err < 0 ? err : put_data(w, content, msg);
}

int archive_writer_add_index(struct archive_writer *w, struct errmsg *msg)
{
	const struct tar_entry e = { TAR_FILE, SLICE(ARCHIVE_INDEX_FILE), .mode = 0600 };
	struct json_writer json;
	struct buf line, text;

	buf_init(&line, ARCHIVE_INDEX_MAX);
	buf_init(&text, ARCHIVE_INDEX_MAX);
	json_begin(&json, &line);
	model_encode(&json, &archive_index_table, MODEL_API, w->index);
	if (!line.failed)
		indent_json(&text, buf_slice(&line), 0);
	buf_add_char(&text, '\n');
	const int err = line.failed || text.failed ?
				errmsg_set(msg, ERR_LIMIT, "the project has too many parts") :
				archive_writer_add(w, e, buf_slice(&text), msg);

	buf_done(&line);
	buf_done(&text);
	return err;
}

static const struct archive_part *find_present_part(const struct archive_writer *w)
{
	return LIST_AT(&w->index->parts, struct archive_part, w->begun - 1);
}

int archive_writer_add_top(struct archive_writer *w, struct errmsg *msg)
{
	assert(w->begun < w->index->parts.count);
	w->begun++;
	const struct tar_entry e = { TAR_FOLDER, slice_of(find_present_part(w)->path),
				     .mode = 0700 };

	return archive_writer_add(w, e, SLICE(""), msg);
}

/* ---- a source ---- */

void archive_writer_begin_source(struct archive_writer *w, uint32_t count)
{
	w->wanted = w->begun + count;
	assert(w->wanted <= w->index->parts.count && w->wanted > 0);
	tar_read_done(&w->source);
	tar_read_init(&w->source);
}

static struct slice place_in_part(const struct archive_writer *w, struct slice name, struct buf *to)
{
	buf_reset(to);
	buf_add_str(to, find_present_part(w)->path);
	buf_add_char(to, '/');
	buf_add_slice(to, slice_has_prefix(name, "./") ? slice_after(name, "./") : name);
	return buf_slice(to);
}

/* Returns true if the path belongs to a later part: a read-only folder may contain a writable
 * folder, which is saved as a separate part. */
static bool lies_in_later_part(const struct archive_writer *w, struct slice path)
{
	const struct list *parts = &w->index->parts;

	if (find_present_part(w)->kind != ARCHIVE_OF_RELEASE)
		return false;
	for (uint32_t i = w->begun; i < parts->count; i++) {
		const struct archive_part *later = LIST_AT(parts, struct archive_part, i);

		if (archive_index_is_within(slice_of(later->path), find_present_part(w)->path) &&
		    archive_index_is_within(path, later->path))
			return true;
	}
	return false;
}

static bool begins_volume(const struct archive_writer *w, struct slice path)
{
	if (w->begun == w->wanted && find_present_part(w)->kind == ARCHIVE_OF_IMAGE)
		return false;
	return slice_is(path, "./") || !slice_has_prefix(path, "./");
}

static int begin_volume(struct archive_writer *w, struct tar_entry e, struct errmsg *msg)
{
	if (w->begun == w->wanted)
		return errmsg_set(msg, ERR_CORRUPT, "the host has sent too many volumes");
	w->begun++;
	const struct archive_part *part = find_present_part(w);

	if (archive_index_is_data(part) && (part->kind == ARCHIVE_OF_FILE) != (e.kind == TAR_FILE))
		return errmsg_set(msg, ERR_STALE, "%s has become a %s: run 'up', and try again",
				  part->name, e.kind == TAR_FILE ? "file" : "folder");
	w->omits_entry = false;
	e.path = slice_of(part->path);
	return put_head(w, &e, msg);
}

static int take_source_entry(struct archive_writer *w, struct errmsg *msg)
{
	struct tar_entry e = w->source.entry;

	if (begins_volume(w, e.path))
		return begin_volume(w, e, msg);
	if (!w->begun)
		return errmsg_set(msg, ERR_CORRUPT, "the host has sent a file without its volume");
	e.path = place_in_part(w, e.path, &w->path);
	if (e.kind == TAR_HARD_LINK)
		e.link = place_in_part(w, e.link, &w->link);
	w->omits_entry = lies_in_later_part(w, e.path);
	return w->omits_entry ? 0 : put_head(w, &e, msg);
}

int archive_writer_feed(void *writer, struct slice bytes, struct errmsg *msg)
{
	struct archive_writer *w = writer;
	int got = 0;

	while (bytes.len && got >= 0) {
		got = tar_read_next(&w->source, &bytes, msg);
		if (got == TAR_ENTRY)
			got = take_source_entry(w, msg);
		else if (got == TAR_DATA && !w->omits_entry)
			got = put_data(w, w->source.data, msg);
	}
	return got < 0 ? got : 0;
}

int archive_writer_end_source(struct archive_writer *w, struct errmsg *msg)
{
	const int err = tar_read_end(&w->source, msg);

	if (err == 0 && w->begun < w->wanted)
		return errmsg_set(msg, ERR_CORRUPT, "the host has not sent all volumes");
	return err;
}

/* ---- the end ---- */

int archive_writer_finish(struct archive_writer *w, struct errmsg *msg)
{
	const struct tar_entry e = { TAR_FILE, SLICE(ARCHIVE_CHECKSUM_FILE), .mode = 0600,
				     .size = ARCHIVE_CHECKSUM_LEN,
				     .mtime_s = w->index->origin.saved_at / SECOND_NS };

	assert(w->begun == w->index->parts.count);
	if (put_head(w, &e, msg) < 0 || flush_from(w, 1, msg) < 0)
		return ERR_IO;
	buf_printf(&w->out, "%08x\n", w->checksum);
	tar_write_padding(&w->out, ARCHIVE_CHECKSUM_LEN);
	tar_write_end(&w->out);
	return flush_from(w, 1, msg);
}

void archive_writer_spoil(struct archive_writer *w)
{
	struct errmsg ignored = { "" }; /* the command has already reported an error */

	/* In the middle of a file, no garbage is needed: tar notices the missing data. */
	for (size_t i = 0; i < TAR_BLOCK && !w->left_bytes; i++)
		buf_add_char(&w->out, '!');
	(void)flush_from(w, 1, &ignored);
}
