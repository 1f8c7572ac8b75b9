/* Implements folder_copy.h. The names in the table become file names, so only those of a data
 * folder's files are accepted. */
#include "applets/backup/folder_copy.h"
#include <errno.h>
#include <string.h>
#include "base/bytes.h"
#include "applets/daemon/store/wal.h"

enum {
	COPIED_FILES_MAX = COPIED_PARTS + WAL_SEGMENTS_MAX + 1,
	TABLE_END_BYTES = 8, /* count and length */
	SIZE_BYTES = 8,
	TABLE_MAX = COPIED_FILES_MAX * sizeof(struct copied_file),
	NUMBER_DIGITS = 16,
	DISCARDED = COPIED_FILES_MAX, /* the handle of a file that was created in the view */
};

const struct sealed_kind folder_copy_kind = {
	.magic = { 'S', 'W', 'B', 'X', 'B', 'A', 'K', '\n' },
	.version = 1,
	.purpose = "swarmbox backup 1",
	.length_max = UINT64_C(32) << 30,
	.what = "backup",
	.remedy = "; it cannot be restored",
};

/* ---- the table ---- */

static bool is_numbered_name(const char *name, const char *prefix)
{
	size_t n = strlen(prefix);

	return strncmp(name, prefix, n) == 0 && strlen(name) == n + NUMBER_DIGITS &&
	       strspn(name + n, "0123456789abcdef") == NUMBER_DIGITS;
}

/* Returns true if file i may follow the files before it. */
static bool has_expected_name(const struct folder_copy *c, uint32_t i)
{
	static const char *const parts[COPIED_PARTS] = { "node.json", "identity", "key" };
	const char *name = c->files[i].name;

	if (i < COPIED_PARTS)
		return strcmp(name, parts[i]) == 0;
	if (is_numbered_name(name, "snapshot-"))
		return i > COPIED_PARTS && i == c->count - 1;
	return is_numbered_name(name, "wal-") &&
	       (i == COPIED_PARTS || strcmp(c->files[i - 1].name, name) < 0);
}

/* files_bytes: the length of the text before the table. */
static int parse_file_table(struct folder_copy *c, struct slice table, uint64_t files_bytes)
{
	uint64_t offset = 0;

	for (uint32_t i = 0; i < c->count; i++) {
		struct copied_file *f = &c->files[i];
		size_t n = table.len ? (uint8_t)table.data[0] : 0;

		if (n >= sizeof(f->name) || table.len < 1 + n + SIZE_BYTES)
			return ERR_INVALID;
		memcpy(f->name, table.data + 1, n);
		f->offset = offset;
		f->size = bytes_get_u64(table.data + 1 + n);
		if (!has_expected_name(c, i) || f->size > files_bytes - offset)
			return ERR_INVALID;
		offset += f->size;
		table = slice_skip(table, 1 + n + SIZE_BYTES);
	}
	return table.len == 0 && offset == files_bytes ? 0 : ERR_INVALID;
}

int folder_copy_open(struct folder_copy *c, struct sealed_reader *text, struct arena *a,
		     struct errmsg *msg)
{
	uint64_t end = text->length - TABLE_END_BYTES, table_bytes = 0;
	struct buf bytes;
	int err;

	*c = (struct folder_copy){ .text = text };
	if (text->length < TABLE_END_BYTES)
		return ERR_INVALID;
	buf_init(&bytes, TABLE_MAX);
	err = sealed_append(text, end, TABLE_END_BYTES, &bytes, msg);
	if (err == 0) {
		c->count = bytes_get_u32(bytes.data);
		table_bytes = bytes_get_u32(bytes.data + 4);
	}
	if (err == 0 && (c->count <= COPIED_PARTS || c->count > COPIED_FILES_MAX ||
			 table_bytes > end || table_bytes > TABLE_MAX))
		err = ERR_INVALID;
	buf_reset(&bytes);
	if (err == 0)
		err = sealed_append(text, end - table_bytes, table_bytes, &bytes, msg);
	if (err == 0) {
		c->files = arena_array(a, c->count, sizeof(*c->files));
		err = parse_file_table(c, buf_slice(&bytes), end - table_bytes);
	}
	buf_wipe(&bytes);
	return err;
}

int folder_copy_read(const struct folder_copy *c, enum copied_part part, struct buf *out,
		     struct errmsg *msg)
{
	return sealed_append(c->text, c->files[part].offset, c->files[part].size, out, msg);
}

/* Returns the next piece of a file, of at most n bytes; empty at its end. */
static int read_copied_piece(const struct folder_copy *c, uint32_t file, uint64_t at, size_t n,
			     struct slice *piece, struct errmsg *msg)
{
	const struct copied_file *f = &c->files[file];

	*piece = (struct slice){ 0 };
	if (at >= f->size)
		return 0;
	return sealed_read(c->text, f->offset + at, f->size - at < n ? (size_t)(f->size - at) : n,
			   piece, msg);
}

/* ---- the view ---- */

static int create_in_view(void *context, const char *name)
{
	(void)context;
	(void)name;
	return DISCARDED;
}

static int open_in_view(void *context, const char *name)
{
	const struct folder_copy *c = context;

	for (uint32_t i = COPIED_PARTS; i < c->count; i++) {
		if (strcmp(c->files[i].name, name) == 0)
			return (int)i;
	}
	errno = ENOENT;
	return -1;
}

static ssize_t read_in_view(void *context, int fd, void *bytes, size_t n, uint64_t offset)
{
	struct slice piece = { 0 };

	if (fd != DISCARDED &&
	    read_copied_piece(context, (uint32_t)fd, offset, n, &piece, NULL) < 0) {
		errno = EIO;
		return -1;
	}
	if (piece.len)
		memcpy(bytes, piece.data, piece.len);
	return (ssize_t)piece.len;
}

static void close_in_view(void *context, int fd)
{
	(void)context;
	(void)fd;
}

static int list_view_files(void *context, int (*each)(void *arg, const char *name), void *arg)
{
	const struct folder_copy *c = context;
	int err = 0;

	for (uint32_t i = COPIED_PARTS; err >= 0 && i < c->count; i++)
		err = each(arg, c->files[i].name);
	return err < 0 ? err : 0;
}

void folder_copy_view(struct folder_copy *c, const char *path, struct folder *view)
{
	static struct folder_ops ops;

	ops = folder_discarding_ops;
	ops.create = create_in_view;
	ops.open = open_in_view;
	ops.read = read_in_view;
	ops.close = close_in_view;
	ops.each = list_view_files;
	folder_open_with(view, &ops, c, path);
}

/* ---- restoring ---- */

static int write_copied_file(const struct folder_copy *c, uint32_t file, const struct folder *to,
			     struct errmsg *msg)
{
	const char *name = c->files[file].name;
	struct slice piece = { 0 };
	int fd = folder_create(to, name, msg), err = 0;

	if (fd < 0)
		return fd;
	for (uint64_t at = 0; err == 0 && at < c->files[file].size; at += piece.len) {
		err = read_copied_piece(c, file, at, SEALED_PIECE, &piece, msg);
		if (err == 0 && folder_write_at(to, fd, piece.data, piece.len, at) < 0)
			err = folder_error(to, name, msg);
	}
	if (err == 0)
		err = folder_publish(to, fd, name, msg);
	else
		folder_abandon(to, name);
	folder_file_close(to, fd);
	return err;
}

int folder_copy_write(const struct folder_copy *c, const struct datadir *dir, struct errmsg *msg)
{
	int err = write_copied_file(c, COPIED_IDENTITY, &dir->folder, msg);

	for (uint32_t i = COPIED_PARTS; err == 0 && i < c->count; i++)
		err = write_copied_file(c, i, &dir->raft, msg);
	return err;
}
