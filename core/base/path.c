/* Implements path.h. */
#include "base/path.h"
#include <string.h>

const char *path_clean(struct arena *a, const char *folder, struct slice path)
{
	struct slice rest = slice_has_prefix(path, "/") ?
				    path :
				    slice_of(arena_printf(a, "%s/%.*s", folder, SLICE_ARGS(path)));
	char *out = arena_new(a, rest.len + 2);
	size_t n = 0;

	while (rest.data) {
		struct slice part = slice_cut(&rest, '/');

		if (part.len == 0 || slice_is(part, "."))
			continue;
		if (slice_is(part, "..")) {
			while (n > 0 && out[n - 1] != '/')
				n--;
			n -= n > 0; /* the slash */
			continue;
		}
		out[n++] = '/';
		memcpy(out + n, part.data, part.len);
		n += part.len;
	}
	if (n == 0)
		out[n++] = '/';
	out[n] = '\0';
	return out;
}

const char *path_unescape(struct arena *a, struct slice text)
{
	char *path = arena_new(a, text.len + 1);

	for (size_t i = 0, n = 0; i < text.len; i++, n++) {
		const char *c = &text.data[i];

		path[n] = *c;
		if (*c != '\\' || i + 3 >= text.len)
			continue;
		path[n] = (char)((c[1] & 3) << 6 | (c[2] & 7) << 3 | (c[3] & 7));
		i += 3;
	}
	return path;
}
