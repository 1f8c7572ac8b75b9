/* Implements memfs.h. In the map's order, a folder's paths do not follow it at once: "a.txt" lies
 * between "a" and "a/b". */
#include "memfs.h"
#include <string.h>
#include "base/timefmt.h"

static struct map_entry *skip_to_inside(struct map_entry *e, const char *path)
{
	const size_t n = strlen(path);

	while (e && slice_has_prefix(e->key, path) && n > 1 && e->key.data[n] &&
	       e->key.data[n] != '/')
		e = map_next(e);
	return e && slice_has_prefix(e->key, path) ? e : NULL;
}

static struct map_entry *first_inside(const struct memfs *fs, const char *path)
{
	return skip_to_inside(map_from(&fs->all, slice_of(path)), path);
}

int64_t memfs_now_s(const struct memfs *fs)
{
	return WALL_BASE / SECOND_NS + (int64_t)(fs->sim->now_us / SECOND);
}

const struct memfs_file *memfs_find(const struct memfs *fs, const char *path)
{
	static const struct memfs_file root;

	return strcmp(path, "/") == 0 ? &root : map_get(&fs->all, slice_of(path));
}

const char *memfs_read(const struct memfs *fs, const char *path)
{
	const struct memfs_file *file = memfs_find(fs, path);

	return file ? file->text : NULL;
}

static int64_t memfs_now_ns(const struct memfs *fs)
{
	return WALL_BASE + (int64_t)fs->sim->now_us * 1000;
}

/* Updates the change time of the path's parent folder. Another computer may share the folder's
 * struct, so the folder gets a new one. */
static void touch_folder_above(struct memfs *fs, struct slice path)
{
	while (path.len && path.data[path.len - 1] != '/')
		path.len--;
	if (path.len)
		path.len--; /* the slash */
	const struct memfs_file *old = map_get(&fs->all, path);

	if (!old)
		return;
	struct memfs_file *folder = arena_new(&fs->sim->data, sizeof(*folder));

	*folder = *old;
	folder->changed_ns = memfs_now_ns(fs);
	map_set(&fs->all, path, folder);
}

static void put_memfs_file(struct memfs *fs, struct slice path, const char *text)
{
	struct arena *a = &fs->sim->data;

	if (!text && map_get(&fs->all, path))
		return;
	struct memfs_file *file = arena_new(a, sizeof(*file));

	*file = (struct memfs_file){ text ? arena_str(a, slice_of(text)) : NULL, memfs_now_s(fs),
				     ++fs->inodes, memfs_now_ns(fs), memfs_now_ns(fs) };
	if (!map_set(&fs->all, path, file))
		touch_folder_above(fs, path);
}

void memfs_write(struct memfs *fs, const char *path, const char *text)
{
	for (const char *end = strchr(path + 1, '/'); end; end = strchr(end + 1, '/'))
		put_memfs_file(fs, (struct slice){ path, (size_t)(end - path) }, NULL);
	put_memfs_file(fs, slice_of(path), text);
}

void memfs_remove(struct memfs *fs, const char *path)
{
	if (memfs_find(fs, path))
		touch_folder_above(fs, slice_of(path));
	for (struct map_entry *e = first_inside(fs, path); e; e = first_inside(fs, path))
		(void)map_remove(&fs->all, e->key); /* the run's arena has the file */
}

struct strings memfs_list(const struct memfs *fs, struct arena *a, const char *path)
{
	const size_t n = path[1] ? strlen(path) : 0;
	struct strings names = { 0 };

	for (struct map_entry *e = first_inside(fs, path); e;
	     e = skip_to_inside(map_next(e), path)) {
		if (e->key.len > n + 1 && !strchr(e->key.data + n + 1, '/'))
			names = strings_with(a, &names, arena_str(a, slice_skip(e->key, n + 1)));
	}
	return names;
}

bool memfs_has_content(const struct memfs *fs, const char *path)
{
	const struct map_entry *e = first_inside(fs, path);

	return e && (memfs_read(fs, path) || skip_to_inside(map_next(e), path));
}

const struct memfs_tree *memfs_pack(const struct memfs *fs, const char *path)
{
	struct arena *a = &fs->sim->data;
	const struct memfs_tree *first = NULL, **end = &first;

	for (struct map_entry *e = first_inside(fs, path); e;
	     e = skip_to_inside(map_next(e), path)) {
		struct memfs_tree *one = arena_new(a, sizeof(*one));

		one->below = arena_str(a, slice_after(e->key, path));
		one->file = e->value;
		*end = one;
		end = &one->next;
	}
	return first;
}

void memfs_unpack(struct memfs *fs, const char *path, const struct memfs_tree *tree)
{
	memfs_remove(fs, path);
	memfs_write(fs, path, NULL);
	for (; tree; tree = tree->next)
		map_set(&fs->all, slice_of(arena_printf(&fs->sim->data, "%s%s", path, tree->below)),
			tree->file);
}
