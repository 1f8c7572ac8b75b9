/* Implements backup_parts.h. */
#include "applets/manager/api/backups/backup_parts.h"
#include "base/timefmt.h"

void backup_parts_write(struct arena *a, struct json_writer *w, const struct state *s,
			const struct covered *c)
{
	const struct backup_standing is = coverage_standing(s, c);
	const enum coverage_gap gap = coverage_gap(a, s, c);
	char time[TIME_TEXT_MAX];

	time_format(is.saved_at, time);
	json_open_object(w);
	json_printf(w,
		    "'Title':%s,'Repository':%s,'SavedAt':%s,'Bytes':%ju,"
		    "'Omitted':%s,'Err':%s,'RepositoryErr':%s",
		    coverage_title(a, &c->part, c), c->repository, is.saved_at ? time : "",
		    is.bytes, coverage_reasons[c->omission], is.err, is.doubt);
	if (gap)
		json_put_str(w, "Gap", gap == GAP_FAILING ? "failing" : "named");
	if (c->is_outside)
		json_put_str(w, "Outside", c->part.name);
	if (c->is_loose)
		json_put_bool(w, "Loose", 1);
	if (is.is_dumped)
		json_put_bool(w, "Dumped", 1);
	if (is.excused)
		json_put_str(w, "Excused", is.excused);
	if (is.is_empty)
		json_put_bool(w, "Empty", 1);
	if (is.had_files)
		json_put_bool(w, "HadFiles", 1);
	if (is.obstacle)
		json_put_str(w, "Obstacle", is.obstacle);
	json_close_object(w);
}
