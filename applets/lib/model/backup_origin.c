/* Implements backup_origin.h. */
#include "applets/lib/model/backup_origin.h"
#include "base/id.h"
#include "base/timefmt.h"

#define WRITER_TAG "writer="
#define AFTER_TAG  "after="

const char *backup_origin_name(const struct restic_origin *o)
{
	return o->writer ? o->writer : BACKUP_ORIGIN_UNNAMED;
}

static bool is_run_up_to(const struct restic_origin *o, const char *time)
{
	int64_t last_ns = 0;

	return time && time_parse(slice_of(time), &last_ns) == 0 && o->run_at <= last_ns;
}

bool backup_origin_is_accepted(const struct labels *accepted, const struct restic_origin *o)
{
	const char *unnamed = labels_get(accepted, BACKUP_ORIGIN_UNNAMED);

	/* Version 0.4 has stored only one accepted time, so that time applies to the backups of all
	 * swarms. */
	if (unnamed && accepted->count == 1)
		return is_run_up_to(o, unnamed);
	return is_run_up_to(o, labels_get(accepted, backup_origin_name(o)));
}

void backup_origin_accept(struct arena *a, struct labels *accepted, const struct restic_origin *o)
{
	const char *last = labels_get(accepted, backup_origin_name(o));

	if (is_run_up_to(o, last) || (!last && accepted->count >= BACKUP_ORIGIN_WRITERS_MAX))
		return;
	char *time = arena_new(a, TIME_TEXT_MAX);

	time_format(o->run_at, time);
	*accepted = labels_with(a, accepted, backup_origin_name(o), time);
}

struct list backup_origin_recent(struct arena *a, const struct list *origins)
{
	const struct restic_origin *all = origins->items;
	struct restic_origin *recent = arena_array(a, origins->count + 1, sizeof(*recent));
	uint32_t count = 0;

	for (uint32_t i = 0; i < origins->count; i++) {
		uint32_t later = 0;

		for (uint32_t n = 0; n < origins->count && later < BACKUP_ORIGIN_RECENT_MAX; n++)
			later += all[n].run_at > all[i].run_at &&
				 strcmp(backup_origin_name(&all[n]), backup_origin_name(&all[i])) ==
					 0;
		if (later < BACKUP_ORIGIN_RECENT_MAX)
			recent[count++] =
				(struct restic_origin){ all[i].writer, .run_at = all[i].run_at };
	}
	return (struct list){ recent, count };
}

struct strings backup_origin_build_tags(struct arena *a, const char *writer,
					const struct labels *accepted)
{
	struct strings tags = { 0 };

	tags = strings_with(a, &tags, arena_printf(a, WRITER_TAG "%s", writer));
	for (uint32_t i = 0; i < accepted->count; i++) {
		const struct label *l = &accepted->items[i];

		tags = strings_with(a, &tags, arena_printf(a, AFTER_TAG "%s@%s", l->key, l->value));
	}
	return tags;
}

void backup_origin_parse_tag(struct arena *a, struct slice tag, struct restic_origin *o)
{
	int64_t ns = 0;

	if (slice_has_prefix(tag, BACKUP_ORIGIN_RUN_TAG)) {
		if (time_parse(slice_after(tag, BACKUP_ORIGIN_RUN_TAG), &ns) == 0)
			o->run_at = ns;
	} else if (slice_has_prefix(tag, WRITER_TAG)) {
		if (name_is_valid(slice_after(tag, WRITER_TAG)))
			o->writer = arena_str(a, slice_after(tag, WRITER_TAG));
	} else if (slice_has_prefix(tag, AFTER_TAG)) {
		struct slice time = slice_after(tag, AFTER_TAG);
		const struct slice name = slice_cut(&time, '@');

		if (name_is_valid(name) && time_parse(time, &ns) == 0)
			backup_origin_accept(
				a, &o->accepted,
				&(struct restic_origin){ arena_str(a, name), .run_at = ns });
	}
}
