/* Implements affinity_label.h. Any client may write the label, so reading it never fails. */
#include "applets/lib/model/affinity_label.h"
#include <string.h>
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"

static const char *const kind_names[AFFINITY_KINDS] = { "nothing", "host", "network", "neighbours",
							"engine" };

bool affinity_label_is_set(const struct service_spec *spec)
{
	return labels_get(&spec->labels, NEEDS_LABEL) != NULL;
}

static enum affinity_kind parse_kind(struct slice name)
{
	for (int kind = 0; kind < AFFINITY_KINDS; kind++) {
		if (slice_is(name, kind_names[kind]))
			return (enum affinity_kind)kind;
	}
	return name.len ? AFFINITY_HOST : AFFINITY_NOTHING;
}

struct list affinity_label_read(struct arena *a, const struct service_spec *spec)
{
	struct list all = { 0 };

	for (struct slice rest = slice_of(labels_get(&spec->labels, NEEDS_LABEL)); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');
		struct affinity_need need = { .kind = parse_kind(slice_cut(&line, '\t')) };

		if (need.kind == AFFINITY_NOTHING)
			continue;
		need.shared = arena_str(a, slice_cut(&line, '\t'));
		need.text = line.len ? arena_str(a, line) : NEEDS_LABEL;
		all.items = arena_grow(a, all.items, all.count, sizeof(need));
		*LIST_AT(&all, struct affinity_need, all.count++) = need;
	}
	return all;
}

/* Returns a copy of the text with blanks in place of tabs and newlines, which separate the label's
 * fields. text may be NULL. */
static const char *without_separators(struct arena *a, const char *text)
{
	char *copy = arena_str(a, slice_of(text));

	for (char *c = strpbrk(copy, "\t\n"); c; c = strpbrk(c, "\t\n"))
		*c = ' ';
	return copy;
}

void affinity_label_write(struct arena *a, struct service_spec *spec, const struct list *needs)
{
	const char *label = NULL;

	for (uint32_t i = 0; i < needs->count; i++) {
		const struct affinity_need *need = LIST_AT(needs, struct affinity_need, i);
		const char *line = arena_printf(a, "%s\t%s\t%s", kind_names[need->kind],
						without_separators(a, need->shared),
						without_separators(a, need->text));

		label = label ? arena_printf(a, "%s\n%s", label, line) : line;
	}
	spec->labels = labels_with(a, &spec->labels, NEEDS_LABEL,
				   label ? label : kind_names[AFFINITY_NOTHING]);
}

const struct affinity_need *affinity_label_find(const struct list *needs, enum affinity_kind kind)
{
	for (uint32_t i = 0; i < needs->count; i++) {
		if (LIST_AT(needs, struct affinity_need, i)->kind == kind)
			return LIST_AT(needs, struct affinity_need, i);
	}
	return NULL;
}

static int share_something(const struct affinity_need *a, const struct affinity_need *b)
{
	if (a->kind != AFFINITY_NEIGHBOURS || b->kind != AFFINITY_NEIGHBOURS)
		return 0;
	return host_path_is_within(a->shared, b->shared) ||
	       host_path_is_within(b->shared, a->shared);
}

const struct affinity_need *affinity_label_find_shared(const struct list *own,
						       const struct list *other)
{
	for (uint32_t i = 0; i < own->count; i++) {
		for (uint32_t k = 0; k < other->count; k++) {
			if (share_something(LIST_AT(own, struct affinity_need, i),
					    LIST_AT(other, struct affinity_need, k)))
				return LIST_AT(own, struct affinity_need, i);
		}
	}
	return NULL;
}
