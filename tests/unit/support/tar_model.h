/* tar_model.h - a sink of tar_tree.h that keeps the files in memory. Pure.
 *
 * It describes the files by a manifest, and aborts at each call that the sink's rules forbid. A
 * unit test and a fuzzer use it.
 */
#ifndef SB_TESTS_UNIT_SUPPORT_TAR_MODEL_H
#define SB_TESTS_UNIT_SUPPORT_TAR_MODEL_H
#include <assert.h>
#include <sys/stat.h>
#include "applets/daemon/transfer/archives/tar_tree.h"
#include "base/arena.h"
#include "base/map.h"

struct tar_model_file {
	struct manifest_entry entry;
	bool is_finished;
};

/* The caller sets the first two members, and zeroes the others. */
struct tar_model {
	struct arena *arena;
	/* Keeps a block, and returns its hash. */
	struct slice (*store)(struct slice block);
	uint64_t write_count;
	struct map names; /* path, with a NUL for each slash -> struct tar_model_file */
	struct tar_model_file *open;
	char *hashes; /* the open file's block hashes; zeros stand for a hole */
};

static struct slice tar_model_key(struct tar_model *m, struct slice path)
{
	char *key = arena_new(m->arena, path.len + 1);

	for (size_t i = 0; i < path.len; i++)
		key[i] = path.data[i] == '/' ? '\0' : path.data[i];
	return (struct slice){ key, path.len };
}

static struct tar_model_file *tar_model_find(struct tar_model *m, struct slice path)
{
	return map_get(&m->names, tar_model_key(m, path));
}

static void tar_model_add(struct tar_model *m, struct slice path, struct tar_model_file *file)
{
	struct slice above = path;

	while (above.len && above.data[above.len - 1] != '/')
		above.len--;
	above.len -= above.len > 0;
	const struct tar_model_file *folder = tar_model_find(m, above);

	assert(!m->open && !tar_model_find(m, path));
	assert(!path.len ||
	       (folder && S_ISDIR(folder->entry.numbers[ENTRY_MODE]) && !folder->is_finished));
	file->entry.numbers[ENTRY_LINKS]++;
	map_set(&m->names, tar_model_key(m, path), file);
}

static void tar_model_create(void *context, struct slice path, const struct manifest_entry *e)
{
	struct tar_model *m = context;
	struct tar_model_file *file = arena_new(m->arena, sizeof(*file));
	const size_t blocks = (e->numbers[ENTRY_SIZE] + MANIFEST_BLOCK - 1) / MANIFEST_BLOCK;

	file->entry.numbers[ENTRY_MODE] = e->numbers[ENTRY_MODE] & S_IFMT;
	file->entry.data = arena_copy(m->arena, e->data);
	tar_model_add(m, path, file);
	if (!S_ISREG(e->numbers[ENTRY_MODE]))
		return;
	m->open = file;
	m->hashes = arena_new(m->arena, blocks * SHA256_LEN + 1);
	file->entry.data = (struct slice){ m->hashes, blocks * SHA256_LEN };
}

static void tar_model_write(void *context, struct slice bytes, uint64_t offset)
{
	struct tar_model *m = context;
	const size_t at = offset / MANIFEST_BLOCK * SHA256_LEN;

	assert(m->open && at < m->open->entry.data.len && offset % MANIFEST_BLOCK == 0);
	assert(bytes.len > 0 && bytes.len <= MANIFEST_BLOCK);
	memcpy(m->hashes + at, m->store(bytes).data, SHA256_LEN);
	m->write_count++;
}

static void tar_model_finish(void *context, struct slice path, const struct manifest_entry *e)
{
	struct tar_model *m = context;
	struct tar_model_file *file = tar_model_find(m, path);

	assert(file && !file->is_finished && (!m->open || m->open == file));
	assert(file->entry.numbers[ENTRY_MODE] == (e->numbers[ENTRY_MODE] & S_IFMT));
	memcpy(file->entry.numbers, e->numbers, ENTRY_LINKS * sizeof(uint64_t));
	file->entry.attributes = arena_copy(m->arena, e->attributes);
	file->is_finished = true;
	m->open = nullptr;
}

static void tar_model_link(void *context, struct slice path, struct slice target)
{
	struct tar_model_file *file = tar_model_find(context, target);

	assert(file && !S_ISDIR(file->entry.numbers[ENTRY_MODE]));
	tar_model_add(context, path, file);
}

static void tar_model_remove(void *context, struct slice path)
{
	struct tar_model *m = context;
	struct tar_model_file *file = tar_model_find(m, path);

	assert(file && !S_ISDIR(file->entry.numbers[ENTRY_MODE]));
	file->entry.numbers[ENTRY_LINKS]--;
	map_remove(&m->names, tar_model_key(m, path));
}

static const struct tar_tree_sink tar_model_sink = { tar_model_create, tar_model_write,
						     tar_model_finish, tar_model_link,
						     tar_model_remove };

/* Appends the manifest; call it after tar_tree_finish. The inodes are numbered in the order of the
 * names. */
static void tar_model_describe(struct tar_model *m, const struct tar_tree *t, struct buf *manifest)
{
	const struct tar_model_file *single =
		t->single_file.len ? tar_model_find(m, t->single_file) : nullptr;
	uint64_t inodes = 0;

	buf_add_uint(manifest, MANIFEST_HEAD, 1);
	for (struct map_entry *x = map_first(&m->names); x; x = map_next(x)) {
		struct tar_model_file *file = x->value;

		if (single && file != single)
			continue;
		assert(file->is_finished);
		if (!file->entry.numbers[ENTRY_INODE])
			file->entry.numbers[ENTRY_INODE] = ++inodes;
		struct manifest_entry e = file->entry;

		e.name = slice_of(t->config.volume);
		for (size_t i = 0; i < x->key.len && !single; i++) {
			if (x->key.data[i])
				continue;
			e.name = slice_skip(x->key, i + 1);
			e.numbers[ENTRY_DEPTH]++;
		}
		manifest_add(manifest, &e);
	}
}
#endif
