/* Implements backup_parts.h. */
#include "applets/manager/api/backups/backup_parts.h"
#include "base/timefmt.h"
#include "applets/manager/mounts/volume_alias.h"

struct offsite_part_status backup_parts_describe(struct arena *a, const struct state *s,
						 const struct covered *c)
{
	const struct backup_standing is = coverage_standing(s, c);
	uint64_t *bytes = arena_new(a, sizeof(*bytes));
	char *saved_at = arena_new(a, TIME_TEXT_MAX);

	*bytes = is.bytes;
	if (is.saved_at)
		time_format(is.saved_at, saved_at);
	return (struct offsite_part_status){
		.title = volume_alias_rewrite(a, s, coverage_title(a, &c->part, c)),
		.repository = c->repository,
		.saved_at = saved_at,
		.bytes = bytes,
		.omitted = c->omission ? coverage_reasons[c->omission] : "",
		.err = is.err ? is.err : "",
		.repository_err = is.doubt ? is.doubt : "",
		.gap = (int)coverage_gap(a, s, c),
		.outside = c->is_outside ? c->part.name : nullptr,
		.is_loose = c->is_loose,
		.is_dumped = is.is_dumped,
		.excused = is.excused,
		.is_empty = is.is_empty,
		.had_files = is.had_files,
		.obstacle = is.obstacle,
	};
}
