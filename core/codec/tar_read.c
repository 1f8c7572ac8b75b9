/*
 * Implements the reader of tar.h. Headers, extensions and the maps of sparse files are collected
 * whole; files' data is passed on as it comes. A plain file has one extent.
 *
 * Easy to get wrong: a file of zeros is a valid archive without entries, and other programs accept
 * an archive that is cut between two entries. Either would replace a volume by less than it had.
 */
#include <inttypes.h>
#include <stdckdint.h>
#include "base/bytes.h"
#include "tar_private.h"

enum reader_state {
	READS_HEADER,
	READS_EXTENSION,
	READS_GNU_MAP, /* further blocks of extents after a header of type 'S' */
	READS_PAX_MAP, /* decimal lines: the number of extents, then two for each */
	READS_DATA,
	READS_PADDING,
	READS_END, /* after a block of zeros */
};

enum {
	EXTENT_BYTES = 16, /* in tar_reader.extents */
	GNU_NUMBER = 12,
	GNU_EXTENTS = 21, /* in a block; the next byte says whether another block follows */
	DIGITS_MAX = 20,
};

#define NUMBERS_UNKNOWN UINT64_MAX

void tar_read_init(struct tar_reader *r)
{
	*r = (struct tar_reader){ .state = READS_HEADER, .wanted = TAR_BLOCK };
	arena_init(&r->arena);
	map_init(&r->entry.attributes);
	buf_init(&r->held, TAR_EXTENSION_MAX);
	buf_init(&r->global, TAR_GLOBAL_MAX);
	buf_init(&r->records, TAR_EXTENSION_MAX);
	buf_init(&r->long_path, TAR_EXTENSION_MAX);
	buf_init(&r->long_link, TAR_EXTENSION_MAX);
	buf_init(&r->extents, (size_t)TAR_EXTENTS_MAX * EXTENT_BYTES);
}

void tar_read_done(struct tar_reader *r)
{
	arena_done(&r->arena);
	map_done(&r->entry.attributes);
	buf_done(&r->held);
	buf_done(&r->global);
	buf_done(&r->records);
	buf_done(&r->long_path);
	buf_done(&r->long_link);
	buf_done(&r->extents);
}

/* ---- errors ---- */

static int refuse_damaged_tar(const struct tar_reader *r, const char *why, struct errmsg *msg)
{
	return errmsg_set(msg, ERR_CORRUPT, "the archive is damaged before byte %" PRIu64 ": %s",
			  r->offset, why);
}

/* Names the format of a file that does not begin with a header. */
static int refuse_foreign(struct slice start, struct errmsg *msg)
{
	static const struct {
		const char *magic, *program;
	} packers[] = {
		{ "\x1f\x8b", "gzip" }, { "\x28\xb5\x2f\xfd", "zstd" }, { "\3757zXZ", "xz" },
		{ "BZh", "bzip2" },	{ "\x04\x22\x4d\x18", "lz4" },	{ "LZIP", "lzip" },
	};

	for (size_t i = 0; i < sizeof(packers) / sizeof(packers[0]); i++) {
		if (slice_has_prefix(start, packers[i].magic))
			return errmsg_set(msg, ERR_UNSUPPORTED,
					  "the input is compressed: pipe it through '%s -dc'",
					  packers[i].program);
	}
	if (slice_has_prefix(start, "PK\3\4"))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "the input is a zip file: convert it with 'bsdtar -cf - @FILE'");
	if (slice_has_prefix(start, "\xff\xfe") || slice_has_prefix(start, "\xef\xbb\xbf"))
		return errmsg_set(msg, ERR_CORRUPT,
				  "the input is text, not a tar archive: an editor or PowerShell's "
				  "'>' may have converted it");
	return errmsg_set(
		msg, ERR_CORRUPT,
		"the input is not a tar archive: create one with 'tar -C FOLDER -cf FILE .'");
}

/* ---- fields ---- */

static bool is_all_zeros(struct slice s)
{
	return !s.len || (!s.data[0] && memcmp(s.data, s.data + 1, s.len - 1) == 0);
}

static struct slice text_of_field(const char *field, size_t size)
{
	return (struct slice){ field, slice_find((struct slice){ field, size }, '\0') };
}

/* Returns 0 for an invalid number. An empty field is 0. */
static int parse_tar_number(const char *field, size_t size, int64_t *value)
{
	const unsigned char *p = (const unsigned char *)field;
	struct slice digits = slice_trim(text_of_field(field, size));
	int64_t n = p[0] == 0xff ? -1 : 0;

	if (p[0] == 0x80 || p[0] == 0xff) {
		for (size_t i = 1; i < size; i++) {
			if (ckd_mul(&n, n, 256) || ckd_add(&n, n, p[i]))
				return 0;
		}
		digits.len = 0;
	}
	for (size_t i = 0; i < digits.len; i++) {
		if (digits.data[i] < '0' || digits.data[i] > '7')
			return 0;
		n = n * 8 + (digits.data[i] - '0');
	}
	*value = n;
	return 1;
}

static int parse_tar_size(const char *field, size_t size, uint64_t max, uint64_t *value)
{
	int64_t n;

	if (!parse_tar_number(field, size, &n) || n < 0 || (uint64_t)n > max)
		return 0;
	*value = (uint64_t)n;
	return 1;
}

static bool has_nonzero_digit(const char *field, size_t size)
{
	for (size_t i = 0; i < size; i++) {
		if (field[i] >= '1' && field[i] <= '7')
			return true;
	}
	return false;
}

/* Some old programs add the bytes as signed numbers. */
static bool has_right_checksum(const struct tar_header *h)
{
	/* Blank the checksum field in a copy. The loop then needs no branch, and the compiler can
	 * add many bytes at once. */
	struct tar_header blank = *h;
	const unsigned char *bytes = (const unsigned char *)&blank;
	int32_t sum = 0, high = 0;
	int64_t stated;

	memset(blank.checksum, ' ', sizeof(blank.checksum));
	for (size_t i = 0; i < sizeof(blank); i++) {
		sum += bytes[i];
		high += bytes[i] >> 7;
	}
	return parse_tar_number(h->checksum, sizeof(h->checksum), &stated) &&
	       (stated == sum || stated == sum - 256 * high);
}

/* ---- the steps after a collected block or extension; each returns an event or an error ---- */

static int collect_next(struct tar_reader *r, enum reader_state state, size_t wanted)
{
	buf_reset(&r->held);
	r->state = (int)state;
	r->wanted = wanted;
	return TAR_HUNGRY;
}

static int skip_to_header(struct tar_reader *r)
{
	return collect_next(r, r->skipped ? READS_PADDING : READS_HEADER, TAR_BLOCK);
}

/* Checks that the extents are in order, within the file, and as long as the stored data. */
static int begin_tar_data(struct tar_reader *r, struct errmsg *msg)
{
	uint64_t end = 0, sum = 0;

	if (r->extents.failed)
		return errmsg_set(msg, ERR_LIMIT, "%.*s has too many holes",
				  SLICE_SHOWN(r->entry.path));
	for (size_t at = 0; at < r->extents.len; at += EXTENT_BYTES) {
		uint64_t place = bytes_get_u64(r->extents.data + at);
		uint64_t length = bytes_get_u64(r->extents.data + at + 8);

		if (place < end || place > r->entry.size || length > r->entry.size - place)
			return refuse_damaged_tar(r, "a sparse file has an invalid map", msg);
		end = place + length;
		sum += length;
	}
	if (sum != r->stored)
		return refuse_damaged_tar(r, "a sparse file has an invalid map", msg);
	r->extent_at = 0;
	r->entries++;
	r->skipped += tar_padding_of(r->stored);
	if (r->stored)
		collect_next(r, READS_DATA, 0);
	else
		skip_to_header(r);
	return TAR_ENTRY;
}

static int take_gnu_map(struct tar_reader *r, const char *extents, size_t count, struct errmsg *msg)
{
	for (size_t i = 0; i < 2 * count && extents[i / 2 * 2 * GNU_NUMBER]; i++) {
		uint64_t n;

		if (!parse_tar_size(extents + i * GNU_NUMBER, GNU_NUMBER, INT64_MAX, &n))
			return refuse_damaged_tar(r, "a sparse file has an invalid map", msg);
		buf_add_uint(&r->extents, 8, n);
	}
	if (extents[2 * count * GNU_NUMBER] && !r->extents.failed)
		return collect_next(r, READS_GNU_MAP, TAR_BLOCK);
	return begin_tar_data(r, msg);
}

/* `held` has the start of a line from the previous block, and the next block. */
static int take_pax_map(struct tar_reader *r, struct errmsg *msg)
{
	struct slice rest = buf_slice(&r->held);

	if (r->stored < TAR_BLOCK)
		return refuse_damaged_tar(r, "a sparse file has an invalid map", msg);
	r->stored -= TAR_BLOCK;
	while (r->numbers && slice_find(rest, '\n') < rest.len) {
		int is_count = r->numbers == NUMBERS_UNKNOWN;
		uint64_t n;

		if (slice_to_u64(slice_cut(&rest, '\n'), INT64_MAX, &n) < 0)
			return refuse_damaged_tar(r, "a sparse file has an invalid map", msg);
		r->numbers = is_count ? 2 * n : r->numbers - 1;
		if (!is_count)
			buf_add_uint(&r->extents, 8, n);
	}
	if (!r->numbers || r->extents.failed)
		return begin_tar_data(r, msg);
	if (rest.len > DIGITS_MAX)
		return refuse_damaged_tar(r, "a sparse file has an invalid map", msg);
	buf_consume(&r->held, r->held.len - rest.len);
	r->wanted = r->held.len + TAR_BLOCK;
	return TAR_HUNGRY;
}

static int take_extension(struct tar_reader *r, struct errmsg *msg)
{
	struct buf *to = r->extension == 'g' ? &r->global : &r->records;
	struct slice text = buf_slice(&r->held);

	if (r->extension == 'L' || r->extension == 'K') {
		to = r->extension == 'L' ? &r->long_path : &r->long_link;
		text.len = slice_find(text, '\0');
		buf_reset(to);
	} else if (r->is_layer) {
		buf_reset(&r->records);
	}
	if (r->is_layer && r->extension == 'g') {
		buf_reset(&r->long_path);
		return skip_to_header(r);
	}
	buf_add_slice(to, text);
	if (to->failed)
		return errmsg_set(msg, ERR_LIMIT, "the archive has too many pax records");
	r->is_extended |= r->extension != 'g';
	return skip_to_header(r);
}

/* Sets the entry's kind. Returns 0 for an unknown type. */
static int find_tar_kind(char type, int is_layer, struct tar_entry *e)
{
	static const char types[] = "07S12345D6";
	static const uint8_t kinds[] = { TAR_FILE,    TAR_FILE,	  TAR_FILE,   TAR_HARD_LINK,
					 TAR_SYMLINK, TAR_DEVICE, TAR_DEVICE, TAR_FOLDER,
					 TAR_FOLDER,  TAR_FIFO };
	const char *found = strchr(types, type ? type : '0');

	if (!found)
		return 0;
	e->kind = kinds[found - types];
	if (e->kind == TAR_FILE && e->path.len && e->path.data[e->path.len - 1] == '/' &&
	    !(is_layer && type)) /* a trailing slash marks a folder, as in v7 tar */
		e->kind = TAR_FOLDER;
	return 1;
}

/* Fills the entry from its header and GNU's long names. Returns 0 for an invalid number. */
static int parse_tar_header(struct tar_reader *r, const struct tar_header *h)
{
	struct slice name = text_of_field(h->name, sizeof(h->name));
	struct slice prefix = text_of_field(h->prefix, sizeof(h->prefix));
	struct tar_entry *e = &r->entry;
	uint64_t mode, uid, gid;

	map_done(&e->attributes);
	arena_reset(&r->arena);
	*e = (struct tar_entry){ .link = text_of_field(h->link, sizeof(h->link)), .path = name };
	map_init(&e->attributes);
	if (r->long_path.len)
		e->path = buf_slice(&r->long_path);
	else if (prefix.len && memcmp(h->magic, "ustar", sizeof(h->magic)) == 0)
		e->path = slice_of(
			arena_printf(&r->arena, "%.*s/%.*s", SLICE_ARGS(prefix), SLICE_ARGS(name)));
	e->path = arena_copy(&r->arena, e->path);
	e->link = arena_copy(&r->arena, r->long_link.len ? buf_slice(&r->long_link) : e->link);
	if (!parse_tar_size(h->mode, sizeof(h->mode), UINT32_MAX, &mode) ||
	    !parse_tar_size(h->uid, sizeof(h->uid), UINT32_MAX, &uid) ||
	    !parse_tar_size(h->gid, sizeof(h->gid), UINT32_MAX, &gid))
		return 0;
	e->mode = mode & 07777;
	e->uid = (uint32_t)uid;
	e->gid = (uint32_t)gid;
	return parse_tar_number(h->mtime, sizeof(h->mtime), &e->mtime_s) &&
	       (h->type != 'S' ||
		parse_tar_size(h->sparse.size, sizeof(h->sparse.size), INT64_MAX, &e->size));
}

static int apply_extensions(struct tar_reader *r, struct tar_pax *pax, struct errmsg *msg)
{
	struct arena *a = &r->arena;
	int err = tar_pax_apply(a, arena_copy(a, buf_slice(&r->global)), &r->entry, pax, msg);

	if (err == 0)
		err = tar_pax_apply(a, arena_copy(a, buf_slice(&r->records)), &r->entry, pax, msg);
	if (r->is_layer)
		memset(pax->acls, 0, sizeof(pax->acls));
	if (err == 0)
		err = tar_pax_finish(a, &r->entry, pax, msg);
	buf_reset(&r->records);
	buf_reset(&r->long_path);
	buf_reset(&r->long_link);
	r->is_extended = 0;
	if (err == ERR_CORRUPT)
		errmsg_prefix(msg, err, "the archive is damaged before byte %" PRIu64, r->offset);
	return err;
}

static int take_entry_header(struct tar_reader *r, const struct tar_header *h, struct errmsg *msg)
{
	struct tar_pax pax = { .stored = r->stored };
	struct tar_entry *e = &r->entry;
	int err;

	if (!parse_tar_header(r, h))
		return refuse_damaged_tar(r, "a header has an invalid number", msg);
	err = apply_extensions(r, &pax, msg);
	if (err < 0)
		return err;
	if ((!e->path.len && !r->is_layer) || slice_find(e->path, '\0') < e->path.len ||
	    slice_find(e->link, '\0') < e->link.len)
		return refuse_damaged_tar(r, "an entry has an invalid name", msg);
	if (!find_tar_kind(h->type, r->is_layer, e))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "%.*s has the unsupported type '%c': create the archive in one "
				  "piece, with --format=pax",
				  SLICE_SHOWN(e->path), h->type & 0x80 ? '?' : h->type);
	buf_reset(&r->extents);
	r->stored = e->kind == TAR_FILE ? pax.stored : 0;
	if (e->kind != TAR_FILE) {
		e->size = 0;
		/* Skip the data of other types, such as the listing of GNU's type 'D'. */
		if (!r->is_layer && (h->type < '1' || h->type > '6'))
			r->skipped = pax.stored + tar_padding_of(pax.stored);
	} else if (h->type == 'S') {
		return take_gnu_map(r, (const char *)&h->sparse.extents, 4, msg);
	} else if (pax.is_sparse) {
		r->numbers = NUMBERS_UNKNOWN;
		return collect_next(r, READS_PAX_MAP, TAR_BLOCK);
	} else {
		e->size = r->stored;
		buf_add_uint(&r->extents, 8, 0);
		buf_add_uint(&r->extents, 8, e->size);
	}
	return begin_tar_data(r, msg);
}

static int take_tar_header(struct tar_reader *r, struct errmsg *msg)
{
	const struct tar_header *h = (const struct tar_header *)r->held.data;

	if (is_all_zeros(buf_slice(&r->held)) && !r->is_extended)
		return collect_next(r, READS_END, 0);
	if (!has_right_checksum(h) && r->offset == TAR_BLOCK)
		return refuse_foreign(buf_slice(&r->held), msg);
	if (!has_right_checksum(h))
		return refuse_damaged_tar(
			r,
			"a header has a wrong checksum. A terminal, as with 'docker "
			"run -t', changes the bytes",
			msg);
	/* In an image layer, refuse a size with NULs before its digits: the engines' Go reader
	 * skips the NULs, and would read another size. */
	if (!parse_tar_size(h->size, sizeof(h->size), INT64_MAX, &r->stored) ||
	    (r->is_layer && !r->stored && has_nonzero_digit(h->size, sizeof(h->size))))
		return refuse_damaged_tar(r, "a header has an invalid number", msg);
	if (h->type == 'V') { /* the archive's label */
		r->skipped = r->stored + tar_padding_of(r->stored);
		return skip_to_header(r);
	}
	if (!h->type || !strchr("xgLK", h->type))
		return take_entry_header(r, h, msg);
	if (r->stored > TAR_EXTENSION_MAX)
		return errmsg_set(msg, ERR_LIMIT, "an entry has over %d KB of names and attributes",
				  TAR_EXTENSION_MAX >> 10);
	r->extension = h->type;
	r->skipped = tar_padding_of(r->stored);
	return r->stored ? collect_next(r, READS_EXTENSION, (size_t)r->stored) : skip_to_header(r);
}

/* ---- the input ---- */

static struct slice cut_tar_input(struct tar_reader *r, struct slice *in, uint64_t max)
{
	struct slice part = { in->data, in->len < max ? in->len : (size_t)max };

	*in = slice_skip(*in, part.len);
	r->offset += part.len;
	return part;
}

static int pass_tar_data(struct tar_reader *r, struct slice *in)
{
	char *extent = r->extents.data + r->extent_at;
	uint64_t length = bytes_get_u64(extent + 8);

	r->data_at = bytes_get_u64(extent);
	r->data = cut_tar_input(r, in, length);
	bytes_put(extent, 8, r->data_at + r->data.len);
	bytes_put(extent + 8, 8, length - r->data.len);
	if (r->data.len == length)
		r->extent_at += EXTENT_BYTES;
	r->stored -= r->data.len;
	if (!r->stored)
		skip_to_header(r);
	return r->data.len ? TAR_DATA : TAR_HUNGRY;
}

static int step_tar_reader(struct tar_reader *r, struct slice *in, struct errmsg *msg)
{
	if (r->state < READS_DATA) {
		buf_add_slice(&r->held, cut_tar_input(r, in, r->wanted - r->held.len));
		if (r->held.len < r->wanted)
			return TAR_HUNGRY;
	}
	switch ((enum reader_state)r->state) {
	case READS_HEADER:
		return take_tar_header(r, msg);
	case READS_EXTENSION:
		return take_extension(r, msg);
	case READS_GNU_MAP:
		return take_gnu_map(r, r->held.data, GNU_EXTENTS, msg);
	case READS_PAX_MAP:
		return take_pax_map(r, msg);
	case READS_DATA:
		return pass_tar_data(r, in);
	case READS_PADDING:
		r->skipped -= cut_tar_input(r, in, r->skipped).len;
		return skip_to_header(r);
	case READS_END:
		break;
	}
	if (is_all_zeros(cut_tar_input(r, in, in->len)) || r->is_layer)
		return TAR_HUNGRY;
	if (!r->entries)
		return refuse_foreign(SLICE(""), msg);
	return errmsg_set(msg, ERR_CORRUPT,
			  "data follows the archive's end marker: it is damaged, or several "
			  "archives in a row");
}

int tar_read_next(struct tar_reader *r, struct slice *in, struct errmsg *msg)
{
	int event = TAR_HUNGRY;

	while (in->len && event == TAR_HUNGRY)
		event = step_tar_reader(r, in, msg);
	return event;
}

int tar_read_end(struct tar_reader *r, struct errmsg *msg)
{
	if (!r->offset)
		return errmsg_set(msg, ERR_CORRUPT, "the input is empty");
	if (r->offset < TAR_BLOCK)
		return refuse_foreign(buf_slice(&r->held), msg);
	if (r->state != READS_END)
		return errmsg_set(msg, ERR_CORRUPT,
				  "the archive is truncated: it breaks off after %" PRIu64 " bytes",
				  r->offset);
	return r->entries ? 0 : errmsg_set(msg, ERR_CORRUPT, "the archive has no entries");
}

void tar_read_spoil(const struct tar_reader *r, struct buf *out)
{
	static const char text[] = "This archive is incomplete.\n";
	size_t n = (size_t)tar_padding_of(r->offset) + TAR_BLOCK;

	/* Inside a file's data, readers notice the truncation. Extra bytes could complete the file
	 * with wrong content. */
	if (r->state == READS_DATA || r->state == READS_END || !r->offset)
		return;
	for (size_t i = 0; i < n; i++)
		buf_add_char(out, text[i % (sizeof(text) - 1)]);
}
