/* Implements sent.h. Any client may write these labels, and a node creates the paths as root. */
#include "applets/lib/model/sent.h"
#include <string.h>
#include "applets/lib/model/settings.h"

static int is_tree_path(struct slice path)
{
	unsigned count = 0;

	for (; path.data; count++) {
		struct slice name = slice_cut(&path, '/');

		if (!name.len || slice_is(name, ".") || slice_is(name, ".."))
			return 0;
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

static void add_sent_entry(struct arena *a, struct list *all, const struct sent_entry *e)
{
	if (all->count == SENT_ENTRIES_MAX)
		return;
	all->items = arena_grow(a, all->items, all->count, sizeof(*e));
	*LIST_AT(all, struct sent_entry, all->count++) = *e;
}

struct list sent_list(struct arena *a, const struct container_spec *c)
{
	struct list all = { NULL, 0 };
	uint32_t binds = 0;

	for (struct slice rest = slice_of(settings_of_container(c).sent_files); rest.len;) {
		struct slice words = slice_cut(&rest, '\n'), path = slice_cut(&words, '\t');
		struct sent_entry e = { .kind = words.data ? SENT_FOLDER : SENT_BIND };

		if (!is_tree_path(path))
			continue;
		if (e.kind == SENT_BIND)
			e.number = binds++;
		else if (!read_sent_number(&words, UINT32_MAX - 1, &e.uid) ||
			 !read_sent_number(&words, UINT32_MAX - 1, &e.gid) ||
			 !read_sent_number(&words, 0777, &e.mode))
			continue;
		e.path = arena_str(a, path);
		add_sent_entry(a, &all, &e);
	}
	for (uint32_t i = 0; i < c->secrets.count; i++) {
		struct sent_entry e = { .kind = SENT_FILE, .number = i };

		e.path = sent_path_of(c, LIST_AT(&c->secrets, struct payload_reference, i));
		if (!e.path)
			continue;
		e.path = arena_str(a, slice_of(e.path));
		add_sent_entry(a, &all, &e);
	}
	return all;
}

const char *sent_path_of(const struct container_spec *c, const struct payload_reference *secret)
{
	struct slice name = slice_of(secret->file ? secret->file->name : NULL);

	if (!slice_has_prefix(name, SENT_PREFIX) || !settings_of_container(c).sent_files)
		return NULL;
	name = slice_skip(name, strlen(SENT_PREFIX));
	return is_tree_path(name) ? name.data : NULL;
}

const char *sent_target(const struct sent_entry *e)
{
	return strchr(e->path, '/');
}

struct labels sent_sources(struct arena *a, const struct service_spec *spec, const char *node_id)
{
	struct slice rest = slice_of(settings_of_service(spec).sent_sources);
	struct labels all = { NULL, 0 };

	if (!slice_is(slice_cut(&rest, '\n'), node_id))
		return all;
	while (rest.len && all.count < SENT_ENTRIES_MAX) {
		struct slice source = slice_cut(&rest, '\n'), target = slice_cut(&source, '\t');

		if (slice_has_prefix(source, "/"))
			all = labels_with(a, &all, arena_str(a, target), arena_str(a, source));
	}
	return all;
}
