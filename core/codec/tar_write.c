/* Implements the writer of tar.h. What does not fit a ustar header goes into pax records before it.
 * Owners have no names, so that every program uses their numbers. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include "tar_private.h"

enum { NS_PER_S = 1000000000 };

#define OCTAL_MAX(field) ((UINT64_C(1) << 3 * (sizeof(field) - 1)) - 1)

static const char zero_block[TAR_BLOCK];

static void put_octal(char *field, size_t size, uint64_t value)
{
	for (size_t i = size - 1; i-- > 0; value >>= 3)
		field[i] = (char)('0' + (value & 7));
}

static void add_pax_record(struct buf *records, struct slice key, struct slice value)
{
	size_t length = key.len + value.len + strlen("0 =\n");

	for (size_t power = 10; power <= length; power *= 10)
		length++;
	buf_printf(records, "%zu ", length);
	buf_add_slice(records, key);
	buf_add_char(records, '=');
	buf_add_slice(records, value);
	buf_add_char(records, '\n');
}

static void put_tar_number(char *field, size_t size, uint64_t value, const char *key,
			   struct buf *records)
{
	int fits = value >> 3 * (size - 1) == 0;
	char text[24];

	put_octal(field, size, fits ? value : 0);
	if (fits)
		return;
	snprintf(text, sizeof(text), "%" PRIu64, value);
	add_pax_record(records, slice_of(key), slice_of(text));
}

static void put_tar_time(struct tar_header *h, const struct tar_entry *e, struct buf *records)
{
	int fits = e->mtime_s >= 0 && (uint64_t)e->mtime_s <= OCTAL_MAX(h->mtime);
	char text[40];

	put_octal(h->mtime, sizeof(h->mtime), fits ? (uint64_t)e->mtime_s : 0);
	if (fits && !e->mtime_ns)
		return;
	if (e->mtime_s < 0 && e->mtime_ns)
		snprintf(text, sizeof(text), "-%" PRId64 ".%09" PRIu32, -(e->mtime_s + 1),
			 NS_PER_S - e->mtime_ns);
	else
		snprintf(text, sizeof(text), "%" PRId64 ".%09" PRIu32, e->mtime_s, e->mtime_ns);
	add_pax_record(records, SLICE("mtime"), slice_of(text));
}

static bool has_high_byte(struct slice text)
{
	for (size_t i = 0; i < text.len; i++) {
		if (text.data[i] & 0x80)
			return true;
	}
	return false;
}

/* Returns the length of the prefix, if the path fits the header only with one; else 0. */
static size_t find_path_prefix(const struct tar_header *h, struct slice path)
{
	if (path.len <= sizeof(h->name))
		return 0;
	for (size_t n = path.len - sizeof(h->name) - 1; n <= sizeof(h->prefix); n++) {
		if (n && n + 1 < path.len && path.data[n] == '/')
			return n;
	}
	return 0;
}

static void put_tar_names(struct tar_header *h, const struct tar_entry *e, struct buf *records)
{
	size_t prefix = find_path_prefix(h, e->path);
	struct slice name = prefix ? slice_skip(e->path, prefix + 1) : e->path;
	int is_long_name = name.len > sizeof(h->name), is_long_link = e->link.len > sizeof(h->link);

	memcpy(h->prefix, e->path.data, prefix);
	memcpy(h->name, name.data, is_long_name ? sizeof(h->name) : name.len);
	if (e->link.len)
		memcpy(h->link, e->link.data, is_long_link ? sizeof(h->link) : e->link.len);
	/* Without this record, readers convert the names from UTF-8, and fail for other bytes or
	 * locales. */
	if ((is_long_name && has_high_byte(name)) || (is_long_link && has_high_byte(e->link)))
		add_pax_record(records, SLICE("hdrcharset"), SLICE("BINARY"));
	if (is_long_name)
		add_pax_record(records, SLICE("path"), e->path);
	if (is_long_link)
		add_pax_record(records, SLICE("linkpath"), e->link);
}

/* An ACL is written twice: bsdtar reads only its text, and `tar --xattrs` only the attribute. */
static void add_tar_attribute(struct buf *records, struct slice name, struct slice value)
{
	struct buf text;

	buf_init(&text, TAR_EXTENSION_MAX);
	for (int i = 0; i < TAR_ACLS; i++) {
		if (slice_is(name, tar_acl_kinds[i].attribute) && tar_acl_build(value, &text))
			add_pax_record(records, slice_of(tar_acl_kinds[i].key), buf_slice(&text));
	}
	buf_reset(&text);
	buf_add_str(&text, TAR_XATTR_KEY);
	for (size_t i = 0; i < name.len; i++) {
		if (name.data[i] == '=' || name.data[i] == '%')
			buf_printf(&text, "%%%02X", name.data[i]);
		else
			buf_add_char(&text, name.data[i]);
	}
	add_pax_record(records, buf_slice(&text), value);
	buf_done(&text);
}

static void add_tar_header(struct buf *out, struct tar_header *h)
{
	uint32_t sum = 0;

	memcpy(h->magic, "ustar", sizeof(h->magic));
	memset(h->version, '0', sizeof(h->version));
	memset(h->checksum, ' ', sizeof(h->checksum));
	for (size_t i = 0; i < sizeof(*h); i++)
		sum += ((const unsigned char *)h)[i];
	put_octal(h->checksum, sizeof(h->checksum) - 1, sum);
	h->checksum[sizeof(h->checksum) - 2] = '\0';
	buf_add(out, h, sizeof(*h));
}

static void add_pax_extension(struct buf *out, struct slice records)
{
	struct tar_header h = { .name = "PaxHeader", .mode = "0000600", .type = 'x' };

	put_octal(h.uid, sizeof(h.uid), 0);
	put_octal(h.gid, sizeof(h.gid), 0);
	put_octal(h.mtime, sizeof(h.mtime), 0);
	put_octal(h.size, sizeof(h.size), records.len);
	add_tar_header(out, &h);
	buf_add_slice(out, records);
	tar_write_padding(out, records.len);
}

void tar_write_head(struct buf *out, const struct tar_entry *e)
{
	static const char types[] = { [TAR_FILE] = '0',
				      [TAR_HARD_LINK] = '1',
				      [TAR_SYMLINK] = '2',
				      [TAR_FOLDER] = '5',
				      [TAR_FIFO] = '6' };
	struct tar_header h = { .type = types[e->kind] };
	struct buf records;

	assert(h.type && e->path.len);
	buf_init(&records, TAR_EXTENSION_MAX);
	put_tar_names(&h, e, &records);
	put_octal(h.mode, sizeof(h.mode), e->mode);
	put_tar_number(h.uid, sizeof(h.uid), e->uid, "uid", &records);
	put_tar_number(h.gid, sizeof(h.gid), e->gid, "gid", &records);
	put_tar_number(h.size, sizeof(h.size), e->size, "size", &records);
	put_tar_time(&h, e, &records);
	for (struct map_entry *x = map_first(&e->attributes); x; x = map_next(x))
		add_tar_attribute(&records, x->key, *(const struct slice *)x->value);
	if (records.failed)
		out->failed = records.failed;
	if (records.len)
		add_pax_extension(out, buf_slice(&records));
	add_tar_header(out, &h);
	buf_done(&records);
}

void tar_write_padding(struct buf *out, uint64_t size)
{
	buf_add(out, zero_block, (size_t)tar_padding_of(size));
}

void tar_write_end(struct buf *out)
{
	buf_add(out, zero_block, TAR_BLOCK);
	buf_add(out, zero_block, TAR_BLOCK);
}
