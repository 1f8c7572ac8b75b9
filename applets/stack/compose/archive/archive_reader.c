/* Implements archive_reader.h.
 *
 * Easy to get wrong: one part's path may lie within another's. So only the entry that has exactly
 * the path of the index's next part begins that part. */
#include "applets/stack/compose/archive/archive_reader.h"
#include <assert.h>
#include "codec/gzip.h"

enum { READ_BYTES = 128 << 10 };

static int refuse_damage(const char *why, struct errmsg *msg)
{
	const struct errmsg said = *msg; /* a copy, since `why` may point into msg */

	return errmsg_set(msg, ERR_CORRUPT, "the archive is damaged or incomplete: %s",
			  why ? why : said.text);
}

/* Returns the next enum tar_event, or TAR_HUNGRY if the input has ended between tar entries. */
static int read_tar_event(struct archive_reader *r, struct errmsg *msg)
{
	for (;;) {
		if (!r->input.len && r->on_read)
			r->on_read(r->context);
		if (!r->input.len && r->read(READ_BYTES, &r->input, msg) < 0)
			return ERR_IO;
		if (!r->input.len)
			return tar_read_end(&r->tar, msg) < 0 ? refuse_damage(nullptr, msg) :
								TAR_HUNGRY;
		struct slice taken = r->input;
		const int got = tar_read_next(&r->tar, &r->input, msg);

		if (got < 0)
			return refuse_damage(nullptr, msg);
		taken.len -= r->input.len;
		r->checksum = gzip_crc32(r->checksum, taken);
		if (got != TAR_HUNGRY)
			return got;
	}
}

/* Returns the part with that number, counted from 1; or NULL. */
static const struct archive_part *find_part(const struct archive_reader *r, uint32_t number)
{
	return number >= 1 && number <= r->index.parts.count ?
		       LIST_AT(&r->index.parts, struct archive_part, number - 1) :
		       nullptr;
}

static bool is_top_of(const struct tar_entry *e, const struct archive_part *part)
{
	return part && archive_index_is_within(e->path, part->path) &&
	       e->path.len <= strlen(part->path) + 1;
}

static bool fits_part(const struct tar_entry *e, const struct archive_part *part)
{
	if (!part)
		return e->kind == TAR_FILE || e->kind == TAR_FOLDER;
	if (e->kind == TAR_DEVICE || !archive_index_is_within(e->path, part->path))
		return false;
	if (part->kind == ARCHIVE_OF_FILE)
		return e->kind == TAR_FILE && is_top_of(e, part);
	return e->kind != TAR_HARD_LINK || archive_index_is_within(e->link, part->path);
}

static int enter_entry(struct archive_reader *r, struct errmsg *msg)
{
	const struct tar_entry *e = &r->tar.entry;

	if (r->filled_bytes < r->file_bytes)
		return refuse_damage("it has a sparse file", msg);
	r->filled_bytes = 0;
	r->file_bytes = e->size;
	if (slice_is(e->path, ARCHIVE_CHECKSUM_FILE)) {
		r->place = ARCHIVE_AT_CHECKSUM;
		return r->begun < r->index.parts.count ? refuse_damage("a part is missing", msg) :
							 0;
	}
	r->place = ARCHIVE_AT_ENTRY;
	r->begun += is_top_of(e, find_part(r, r->begun + 1));
	return fits_part(e, find_part(r, r->begun)) ?
		       0 :
		       refuse_damage("a file belongs to no part", msg);
}

static int step_forward(struct archive_reader *r, struct errmsg *msg)
{
	assert(r->place != ARCHIVE_AT_CHECKSUM);
	const int got = read_tar_event(r, msg);

	if (got < 0)
		return got;
	if (got == TAR_HUNGRY)
		return refuse_damage("it has no checksum", msg);
	if (got == TAR_ENTRY)
		return enter_entry(r, msg);
	if (r->tar.data_at != r->filled_bytes)
		return refuse_damage("it has a sparse file", msg);
	r->filled_bytes += r->tar.data.len;
	r->place = ARCHIVE_AT_DATA;
	return 0;
}

/* Reads the content of the current entry into `out`, and stays at its last piece. */
static int read_whole_file(struct archive_reader *r, struct buf *out, struct errmsg *msg)
{
	const uint64_t size = r->tar.entry.size;

	if (size > out->max)
		return refuse_damage("a file is too large", msg);
	while (out->len < size) {
		const int got = read_tar_event(r, msg);

		if (got < 0)
			return got;
		if (got != TAR_DATA)
			return refuse_damage("it has a sparse file", msg);
		buf_add_slice(out, r->tar.data);
	}
	return 0;
}

static int read_index(struct archive_reader *r, struct arena *a, struct errmsg *msg)
{
	struct buf text;

	buf_init(&text, ARCHIVE_INDEX_MAX);
	int err = read_whole_file(r, &text, msg);

	if (err == 0) {
		err = archive_index_parse(a, arena_copy(a, buf_slice(&text)), &r->index, msg);
		err = err == ERR_CORRUPT ? refuse_damage(nullptr, msg) : err;
	}
	buf_done(&text);
	return err;
}

int archive_reader_open(struct archive_reader *r, struct arena *a,
			int (*read)(size_t, struct slice *, struct errmsg *), struct errmsg *msg)
{
	*r = (struct archive_reader){ .read = read };
	tar_read_init(&r->tar);
	buf_init(&r->path, TAR_EXTENSION_MAX);
	buf_init(&r->link, TAR_EXTENSION_MAX);
	const int got = read_tar_event(r, msg);

	if (got == ERR_IO)
		return got;
	if (got != TAR_ENTRY || !slice_is(r->tar.entry.path, ARCHIVE_INDEX_FILE))
		return errmsg_set(msg, ERR_INVALID,
				  r->tar.offset ?
					  "the input is not an archive of 'compose save', which "
					  "begins with " ARCHIVE_INDEX_FILE "; if it is "
					  "compressed, decompress it first" :
					  "the input is empty");
	const int err = read_index(r, a, msg);

	return err < 0 ? err : step_forward(r, msg);
}

void archive_reader_done(struct archive_reader *r)
{
	tar_read_done(&r->tar);
	buf_done(&r->path);
	buf_done(&r->link);
}

/* ---- the files of the release ---- */

static int add_folders_above(const struct extractor *to, struct slice path, struct errmsg *msg)
{
	for (size_t n = 1; n + 1 < path.len; n++) {
		const struct tar_entry e = { TAR_FOLDER, { path.data, n }, .mode = 0755 };

		if (path.data[n] == '/' && to->add(&e, msg) < 0)
			return ERR_IO;
	}
	return 0;
}

static int extract_entry(const struct extractor *to, const struct tar_entry *e, struct errmsg *msg)
{
	const int err = add_folders_above(to, e->path, msg);

	return err < 0 ? err : to->add(e, msg);
}

static bool is_before_images(const struct archive_reader *r)
{
	const struct archive_part *part = find_part(r, r->begun);

	return r->place != ARCHIVE_AT_CHECKSUM && (!part || part->kind == ARCHIVE_OF_RELEASE);
}

int archive_reader_extract(struct archive_reader *r, const struct extractor *to, struct errmsg *msg)
{
	int err = extract_entry(
		to, &(struct tar_entry){ TAR_FOLDER, SLICE(ARCHIVE_FILES), .mode = 0755 }, msg);

	while (err == 0 && is_before_images(r)) {
		err = r->place == ARCHIVE_AT_ENTRY ? extract_entry(to, &r->tar.entry, msg) :
						     to->write(r->tar.data, r->tar.data_at, msg);
		if (err == 0)
			err = step_forward(r, msg);
	}
	for (uint32_t i = 1; err == 0 && find_part(r, i); i++) {
		const struct tar_entry e = { TAR_FILE, slice_of(find_part(r, i)->path),
					     .mode = 0644 };

		if (find_part(r, i)->kind == ARCHIVE_OF_FILE)
			err = extract_entry(to, &e, msg);
	}
	return err;
}

/* ---- the other parts ---- */

static bool is_at_part(const struct archive_reader *r, const struct archive_part *part)
{
	return r->place != ARCHIVE_AT_CHECKSUM && find_part(r, r->begun) == part;
}

int archive_reader_seek(struct archive_reader *r, const struct archive_part *part,
			struct errmsg *msg)
{
	int err = 0;

	while (err == 0 && !is_at_part(r, part))
		err = step_forward(r, msg);
	return err;
}

static struct slice replace_top(struct slice path, const struct archive_part *part, const char *top,
				struct buf *to)
{
	buf_reset(to);
	buf_add_str(to, top);
	buf_add_slice(to, slice_after(path, part->path));
	return buf_slice(to);
}

static void pack_entry(struct archive_reader *r, const struct archive_part *part, const char *top,
		       struct buf *out)
{
	struct tar_entry e = r->tar.entry;

	e.path = replace_top(e.path, part, top, &r->path);
	if (e.kind == TAR_HARD_LINK)
		e.link = replace_top(e.link, part, top, &r->link);
	tar_write_head(out, &e);
}

int archive_reader_pack(struct archive_reader *r, const struct archive_part *part, const char *top,
			struct buf *out, size_t bytes_min, struct errmsg *msg)
{
	while (is_at_part(r, part)) {
		if (out->len >= bytes_min)
			return 1;
		if (r->place == ARCHIVE_AT_DATA)
			buf_add_slice(out, r->tar.data);
		else if (top)
			pack_entry(r, part, top, out);
		if (top && r->filled_bytes == r->file_bytes)
			tar_write_padding(out, r->file_bytes);
		if (out->failed || r->path.failed || r->link.failed)
			return refuse_damage("a file has too many attributes", msg);
		const int err = step_forward(r, msg);

		if (err < 0)
			return err;
	}
	return 0;
}

/* ---- the end ---- */

static int compare_checksum(struct archive_reader *r, struct errmsg *msg)
{
	struct buf wanted, found;

	buf_init(&wanted, ARCHIVE_CHECKSUM_LEN);
	buf_init(&found, ARCHIVE_CHECKSUM_LEN);
	buf_printf(&wanted, "%08x\n", r->checksum);
	int err = read_whole_file(r, &found, msg);

	if (err == 0 && !slice_equal(buf_slice(&wanted), buf_slice(&found)))
		err = refuse_damage("its checksum is wrong", msg);
	buf_done(&wanted);
	buf_done(&found);
	return err;
}

int archive_reader_finish(struct archive_reader *r, struct errmsg *msg)
{
	int got = 0;

	while (got == 0 && r->place != ARCHIVE_AT_CHECKSUM)
		got = step_forward(r, msg);
	if (got == 0)
		got = compare_checksum(r, msg);
	if (got == 0)
		got = read_tar_event(r, msg);
	return got > 0 ? refuse_damage("files follow its checksum", msg) : got;
}
