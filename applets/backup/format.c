/* Prints the content of a backup. Implements format.h. */
#include "applets/backup/format.h"
#include "base/timefmt.h"

enum { SWARM, NODE, INDEX, CREATED, FIRST_COUNT };

/* Returns the column "SERVICES" / "Services" for "service". */
static struct column count_column(struct arena *a, const char *kind)
{
	char *title = arena_printf(a, "%ss", kind);
	char *field = arena_printf(a, "%ss", kind);

	for (char *p = title; *p; p++)
		*p = (char)(*p - 'a' + 'A');
	*field = *title;
	return (struct column){ title, field };
}

static const char *count_text(struct arena *a, const struct backup_seen *seen, uint64_t n)
{
	return seen->is_locked ? "" : arena_printf(a, "%llu", (unsigned long long)n);
}

void backup_seen_write(const struct backup_seen *seen, enum rows_form form, struct arena *a,
		       struct buf *out)
{
	struct column columns[FIRST_COUNT + OBJECT_KINDS] = {
		[SWARM] = { "SWARM", "Swarm" }, [NODE] = { "NODE", "Node" },
		[INDEX] = { "INDEX", "Index" }, [CREATED] = { "CREATED", "Created" },
	};
	char time[TIME_TEXT_MAX];
	unsigned width = FIRST_COUNT;
	const char **row;
	struct rows r;

	for (int kind = OBJECT_NODE; kind <= OBJECT_CONFIG; kind++)
		columns[width++] = count_column(a, object_kind_names[kind]);
	columns[width++] = (struct column){ "PAIRS", "Pairs" };
	rows_init(&r, a, columns, width);
	row = rows_add(&r);
	time_format(seen->time_ns, time);
	row[SWARM] = seen->swarm_id;
	row[NODE] = seen->node_id;
	row[INDEX] = count_text(a, seen, seen->index);
	row[CREATED] = arena_str(a, slice_of(time));
	for (int kind = OBJECT_NODE; kind <= OBJECT_CONFIG; kind++)
		row[FIRST_COUNT + kind - OBJECT_NODE] = count_text(a, seen, seen->counts[kind]);
	row[width - 1] = count_text(a, seen, seen->pairs);
	rows_write(&r, form, out);
}

const char *backup_seen_text(const struct backup_seen *seen, struct arena *a)
{
	const char *text = arena_printf(a, "node %s of swarm %s at index %llu (", seen->node_id,
					seen->swarm_id, (unsigned long long)seen->index);

	if (seen->is_locked)
		return arena_printf(a, "node %s, whose content is locked with the swarm's unlock "
				    "key", seen->node_id);
	for (int kind = OBJECT_NODE; kind <= OBJECT_CONFIG; kind++)
		text = arena_printf(a, "%s%zu %s%s, ", text, seen->counts[kind],
				    object_kind_names[kind], seen->counts[kind] == 1 ? "" : "s");
	return arena_printf(a, "%s%zu pair%s)", text, seen->pairs, seen->pairs == 1 ? "" : "s");
}
