/* Implements past_releases.h. */
#include <string.h>
#include "applets/stack/compose/data/past_releases.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/data/release_plan.h"

/* Limit of the record's list of earlier digests: about 2,000 files. A file with content older than
 * the list is treated as an edit on the host, and so is set aside. */
enum { EARLIER_BYTES_MAX = 128 << 10 };

/* Returns the version counter `replaced` of the bound folder's volume, in decimal. It changes
 * whenever the volume's data is replaced. Returns NULL if the volume is unknown, or its data was
 * never replaced. */
static const char *read_replaced(const struct release_plan *r, const struct bind_root *root)
{
	const char *name = root->volume ? root->volume : labels_get(&r->next.folders, root->key);
	const struct volume_answer *v = project_volume_find(r->project, name);

	if (!v || !v->stored.replaced)
		return NULL;
	return arena_printf(r->project->cli->arena, "%ju", v->stored.replaced);
}

bool past_releases_is_replaced(const struct release_plan *r, const struct bind_root *root)
{
	const char *now = read_replaced(r, root);

	return now && !root->adopted && !r->is_one_off &&
	       !slice_is(slice_of(labels_get(&r->stored.replaced, root->key)), now);
}

void past_releases_note_sync(const struct release_plan *r, const struct bind_root *root,
			     struct project_record *to)
{
	const char *now = read_replaced(r, root);

	if (now)
		to->replaced = labels_with(r->project->cli->arena, &to->replaced, root->key, now);
}

struct history {
	/* the file digests of earlier releases, newest first; allocated with room for all */
	struct strings entries;
	struct map seen;
	size_t bytes;
};

static void add_entry(struct history *h, const char *entry)
{
	if (map_set(&h->seen, slice_of(entry), h) || h->bytes + strlen(entry) > EARLIER_BYTES_MAX)
		return;
	h->bytes += strlen(entry);
	h->entries.items[h->entries.count++] = entry;
}

/* The digests of a file that has become data are dropped: no later `up` may remove it. */
void past_releases_note_files(const struct release_plan *r, const struct bind_root *root,
			      struct project_record *to)
{
	struct arena *a = r->project->cli->arena;

	if (!root->source || projects_version_of(root->source).len)
		return;
	const struct labels last = release_files_within(a, &to->files, root->path);
	struct history h = { .entries.items = (const char **)arena_array(
				     a, last.count + to->earlier.count + 1, sizeof(char *)) };
	struct map data = { 0 };

	for (const struct label *f = last.items; f < last.items + last.count; f++) {
		const char *next = labels_get(&root->noted, f->key);

		if (!next && release_files_has_become_data(r->project, f))
			map_set(&data, slice_of(f->key), NULL);
		else if (*f->value != RELEASE_FOLDER && !release_is_same(next, f->value))
			add_entry(&h, arena_printf(a, "%s %s", f->value, f->key));
	}
	for (uint32_t i = 0; i < to->earlier.count; i++) {
		const char *blank = strchr(to->earlier.items[i], ' ');

		if (blank && !map_find(&data, slice_of(blank + 1)))
			add_entry(&h, to->earlier.items[i]);
	}
	to->earlier = h.entries;
	map_done(&h.seen);
	map_done(&data);
}

/* Adds a digest for the path, as long as all its digests fit into one line of the node's list. */
static void add_digest(struct arena *a, struct map *files, const char *path, struct slice digest)
{
	enum { DIGESTS_BYTES_MAX = 16 << 10 };
	const char *before = map_get(files, slice_of(path));

	if (slice_of(before).len < DIGESTS_BYTES_MAX)
		map_set(files, slice_of(path),
			arena_printf(a, "%s%s%.*s", before ? before : "", before ? " " : "",
				     SLICE_ARGS(digest)));
}

void past_releases_list(const struct release_plan *r, const struct bind_root *root,
			struct map *files)
{
	struct arena *a = r->project->cli->arena;
	const struct labels last = release_files_within(a, &r->stored.files, root->path);

	for (const struct label *f = last.items; f < last.items + last.count; f++)
		add_digest(a, files, f->key, slice_of(f->value));
	for (uint32_t i = 0; i < r->stored.earlier.count; i++) {
		struct slice path = slice_of(r->stored.earlier.items[i]);
		const struct slice digest = slice_cut(&path, ' ');

		if (path.len && project_path_is_within(path.data, root->path))
			add_digest(a, files, path.data, digest);
	}
}
