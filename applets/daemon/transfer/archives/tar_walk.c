/* Implements tar_walk.h. */
#include "applets/daemon/transfer/archives/tar_walk.h"
#include <sys/stat.h>

void tar_walk_init(struct tar_walk *w)
{
	*w = (struct tar_walk){ 0 };
	buf_init(&w->path, TAR_EXTENSION_MAX);
}

void tar_walk_done(struct tar_walk *w)
{
	buf_done(&w->path);
	append_map_done(&w->links);
}

static void choose_tar_kind(struct tar_walk *w, const struct manifest_entry *e,
			    struct tar_entry *to)
{
	uint8_t key[SHA256_LEN];
	struct slice file = manifest_link_key(e, key);
	struct append_map_entry *first = file.len ? append_map_add(&w->links, file) : NULL;
	uint64_t mode = e->numbers[ENTRY_MODE];

	if (S_ISLNK(mode)) {
		to->kind = TAR_SYMLINK;
		to->link = e->data;
	} else if (!S_ISREG(mode)) {
		to->kind = S_ISDIR(mode) ? TAR_FOLDER : TAR_FIFO;
	} else if (first && first->value) {
		to->kind = TAR_HARD_LINK;
		to->link = slice_of(first->value);
	} else {
		to->kind = TAR_FILE;
		to->size = e->numbers[ENTRY_SIZE];
		if (first)
			first->value = append_map_copy(&w->links, to->path);
	}
}

/* A volume that is a single file has its own name in the archive, and no folder. */
static struct slice name_in_archive(const struct manifest_entry *e)
{
	struct slice name = e->name;

	if (!e->numbers[ENTRY_DEPTH] && S_ISDIR(e->numbers[ENTRY_MODE]))
		return SLICE(".");
	for (struct slice rest = name; rest.len;)
		name = slice_cut(&rest, '/');
	return name;
}

bool tar_walk_next(struct tar_walk *w, const struct manifest_entry *e, struct buf *out)
{
	const uint64_t *n = e->numbers, depth = n[ENTRY_DEPTH];
	struct tar_entry to = { .mode = n[ENTRY_MODE] & 07777,
				.uid = (uint32_t)n[ENTRY_UID],
				.gid = (uint32_t)n[ENTRY_GID],
				.mtime_s = (int64_t)n[ENTRY_MTIME_S],
				.mtime_ns = (uint32_t)n[ENTRY_MTIME_NS] };
	struct slice rest = e->attributes, name, value;
	struct arena values;

	/* A new volume begins at depth 0. Forget the hard links so far, because none leads into an
	 * earlier volume. */
	if (!depth) {
		append_map_done(&w->links);
		w->links = (struct append_map){ 0 };
	}
	w->path.len = depth ? w->ends[depth - 1] : 0;
	buf_add_slice(&w->path, name_in_archive(e));
	buf_add(&w->path, "/", S_ISDIR(n[ENTRY_MODE]));
	w->ends[depth] = w->path.len;
	to.path = buf_slice(&w->path);
	choose_tar_kind(w, e, &to);
	arena_init(&values);
	map_init(&to.attributes);
	while (to.kind != TAR_HARD_LINK && manifest_cut_string(&rest, &name) &&
	       manifest_cut_string(&rest, &value)) {
		struct slice *kept = arena_new(&values, sizeof(*kept));

		*kept = value;
		map_set(&to.attributes, name, kept);
	}
	tar_write_head(out, &to);
	map_done(&to.attributes);
	arena_done(&values);
	return to.kind == TAR_FILE;
}
