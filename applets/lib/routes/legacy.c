/* Implements legacy.h. */
#include "applets/lib/routes/legacy.h"
#include "applets/lib/model/level.h"
#include "applets/lib/routes/route.h"

/* For a route with require-tls13, appends weight=0 so that an older lb sends it no requests, and
 * then the real weight in a line that only a newer lb reads. lb uses the last value that it
 * reads. */
static void close_tls13_route(const char *text, struct buf *out)
{
	struct lb_route *route = nullptr;

	if (route_parse(text, &route, nullptr) == 0 && route->set.require_tls13 == OPTION_YES)
		buf_printf(out, "weight=0\n" ROUTE_LEVEL "=%d weight=%jd\n", LEVEL_OWN,
			   (intmax_t)route->set.weight.value);
	route_free(route);
}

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
	if (has_newer) {
		close_tls13_route(text, &out);
		text = arena_str(a, buf_slice(&out));
	}
	buf_done(&out);
	return text;
}
