/* See environment.h. */
#include <string.h>

#include "applets/lib/flags/environment.h"

static int line_error(const struct environment *e, struct errmsg *msg, const char *why)
{
	return errmsg_set(msg, ERR_INVALID, "line %u %s", e->line, why);
}

int environment_next(struct environment *e, struct slice *name, struct slice *value,
		     struct errmsg *msg)
{
	if (e->line == 0 && slice_has_prefix(e->rest, "\xef\xbb\xbf"))
		e->rest = (struct slice){ e->rest.data + 3, e->rest.len - 3 };
	while (e->rest.len) {
		struct slice line = slice_cut(&e->rest, '\n');

		e->line++;
		if (line.len && line.data[line.len - 1] == '\r')
			line.len--;
		while (line.len && (line.data[0] == ' ' || line.data[0] == '\t'))
			line = (struct slice){ line.data + 1, line.len - 1 };
		if (line.len == 0 || line.data[0] == '#')
			continue;
		if (slice_find(line, '\0') < line.len)
			return line_error(e, msg, "contains a NUL byte");
		*value = slice_skip(line, slice_has_prefix(line, "export ") ? 7 : 0);
		*name = slice_cut(value, '=');
		if (name->len == 0)
			return line_error(e, msg, "has no name");
		if (slice_find(*name, ' ') < name->len || slice_find(*name, '\t') < name->len)
			return line_error(e, msg, "has a blank in its name");
		return 1;
	}
	return 0;
}

const char *environment_join(struct arena *a, struct slice name, struct slice value)
{
	char *line = arena_new(a, name.len + value.len + 2);

	if (name.len)
		memcpy(line, name.data, name.len);
	line[name.len] = '=';
	if (value.len)
		memcpy(line + name.len + 1, value.data, value.len);
	return line;
}
