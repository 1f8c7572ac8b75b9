/* Implements projected.h. Paths are validated, because any client may write these labels, and a
 * node creates the paths as root. */
#include "applets/lib/model/projected.h"
#include <string.h>
#include "applets/lib/model/settings.h"

static bool is_tree_path(struct slice path)
{
	unsigned count = 0;

	for (; path.data; count++) {
		struct slice name = slice_cut(&path, '/');

		if (!name.len || slice_is(name, ".") || slice_is(name, ".."))
			return false;
	}
	return count > 1;
}

static int read_sent_number(struct slice *words, uint32_t max, uint32_t *out)
{
	uint64_t number;

	if (slice_to_u64(slice_word(words), max, &number) < 0)
		return 0;
	*out = (uint32_t)number;
	return 1;
}

static void add_sent_entry(struct arena *a, struct list *all, const struct projected_entry *e)
{
	if (all->count == PROJECTED_ENTRIES_MAX)
		return;
	all->items = arena_grow(a, all->items, all->count, sizeof(*e));
	*LIST_AT(all, struct projected_entry, all->count++) = *e;
}

struct list projected_list(struct arena *a, const struct container_spec *c)
{
	struct list all = { NULL, 0 };
	uint32_t binds = 0;

	for (struct slice rest = slice_of(settings_of_container(c).sent_files); rest.len;) {
		struct slice words = slice_cut(&rest, '\n'), path = slice_cut(&words, '\t');
		struct projected_entry e = { .kind = words.data ? PROJECTED_FOLDER :
								  PROJECTED_BIND };

		if (!is_tree_path(path))
			continue;
		if (e.kind == PROJECTED_BIND)
			e.number = binds++;
		else if (!read_sent_number(&words, UINT32_MAX - 1, &e.uid) ||
			 !read_sent_number(&words, UINT32_MAX - 1, &e.gid) ||
			 !read_sent_number(&words, 0777, &e.mode))
			continue;
		e.path = arena_str(a, path);
		add_sent_entry(a, &all, &e);
	}
	for (uint32_t i = 0; i < c->secrets.count; i++) {
		struct projected_entry e = { .kind = PROJECTED_FILE, .number = i };

		e.path = projected_path_of(c, LIST_AT(&c->secrets, struct payload_reference, i));
		if (!e.path)
			continue;
		e.path = arena_str(a, slice_of(e.path));
		add_sent_entry(a, &all, &e);
	}
	return all;
}

const char *projected_path_of(const struct container_spec *c,
			      const struct payload_reference *secret)
{
	struct slice name = slice_of(secret->file ? secret->file->name : NULL);

	if (!slice_has_prefix(name, PROJECTED_PREFIX) || !settings_of_container(c).sent_files)
		return NULL;
	name = slice_skip(name, strlen(PROJECTED_PREFIX));
	return is_tree_path(name) ? name.data : NULL;
}

const char *projected_target(const struct projected_entry *e)
{
	return strchr(e->path, '/');
}

struct labels projected_sources(struct arena *a, const struct service_spec *spec,
				const char *node_id)
{
	struct slice rest = slice_of(settings_of_service(spec).sources_text);
	struct labels all = { NULL, 0 };

	if (!slice_is(slice_cut(&rest, '\n'), node_id))
		return all;
	while (rest.len && all.count < PROJECTED_ENTRIES_MAX) {
		struct slice source = slice_cut(&rest, '\n'), target = slice_cut(&source, '\t');

		if (slice_has_prefix(source, "/"))
			all = labels_with(a, &all, arena_str(a, target), arena_str(a, source));
	}
	return all;
}
