/* Implements legacy.h. */
#include "applets/lib/routes/legacy.h"
#include "applets/lib/model/level.h"
#include "applets/lib/routes/route.h"

const char *legacy_route_text(struct arena *a, const char *text)
{
	bool has_newer = false;
	struct buf out;

	buf_init(&out, 2 * (size_t)ROUTE_TEXT_MAX);
	for (struct slice rest = slice_of(text); rest.len;) {
		const struct slice line = slice_cut(&rest, '\n');
		const uint32_t level =
			level_of_route_setting((struct slice){ line.data, slice_find(line, '=') });

		has_newer |= level > LEVEL_OLDEST;
		if (level > LEVEL_OLDEST)
			buf_printf(&out, ROUTE_LEVEL "=%u ", level);
		buf_add_slice(&out, line);
		buf_add_char(&out, '\n');
	}
	if (has_newer)
		text = arena_str(a, buf_slice(&out));
	buf_done(&out);
	return text;
}
