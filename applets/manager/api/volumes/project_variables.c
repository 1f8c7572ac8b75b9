/* Implements project_variables.h. A quoted value may span lines, and such a line must not be
 * mistaken for another variable. */
#include "applets/manager/api/volumes/project_variables.h"
#include <string.h>
#include "base/ascii.h"
#include "codec/base64.h"
#include "codec/json.h"

static bool is_variable_name(struct slice name)
{
	for (size_t i = 0; i < name.len; i++)
		if (!ascii_is_alnum(name.data[i]) && name.data[i] != '_')
			return false;
	return name.len > 0;
}

/* Takes the value at the start of *rest, and the remainder of its last line. */
static struct slice take_saved_value(struct slice *rest)
{
	while (slice_has_prefix(*rest, " "))
		*rest = slice_skip(*rest, 1);
	if (!slice_has_prefix(*rest, "\"") && !slice_has_prefix(*rest, "'"))
		return slice_trim(slice_cut(rest, '\n'));
	size_t end = 1;

	while (end < rest->len && rest->data[end] != rest->data[0])
		end += rest->data[end] == '\\' && end + 1 < rest->len ? 2 : 1;
	const struct slice value = { rest->data + 1, end - 1 };

	*rest = slice_skip(*rest, end);
	(void)slice_cut(rest, '\n'); /* the closing quote, and perhaps a comment */
	return value;
}

static void write_saved_names(struct json_writer *w, struct slice rest)
{
	while (rest.len) {
		const size_t equals = slice_find(rest, '='), colon = slice_find(rest, ':');
		const size_t end = equals < colon ? equals : colon;
		struct slice name = slice_trim((struct slice){ rest.data, end });

		if (end >= slice_find(rest, '\n') || slice_has_prefix(name, "#")) {
			(void)slice_cut(&rest, '\n'); /* skip a line that sets no variable */
			continue;
		}
		rest = slice_skip(rest, end + 1);
		const struct slice value = take_saved_value(&rest);

		if (slice_has_prefix(name, "export "))
			name = slice_trim(slice_after(name, "export "));
		if (is_variable_name(name) && value.len && value.data[0] != '$' &&
		    value.data[0] != '#')
			json_write_string(w, name);
	}
}

const char *project_variables_list_saved(struct arena *a, const struct project_record *r)
{
	const struct json *files = nullptr;
	struct buf text, names;
	struct json_writer w;

	buf_init(&text, PROJECTS_SOURCES_MAX);
	buf_init(&names, 2 * (size_t)PROJECTS_SOURCES_MAX);
	if (base64_decode(slice_of(r->sources), &text) == 0) /* otherwise there are no names */
		(void)json_parse(a, arena_copy(a, buf_slice(&text)), &files, nullptr);
	json_begin(&w, &names);
	json_open_array(&w);
	buf_reset(&text);
	if (base64_decode(json_string(json_get(files, ".env")), &text) == 0)
		write_saved_names(&w, buf_slice(&text));
	json_close_array(&w);
	const char *array = arena_str(a, buf_slice(&names));

	buf_wipe(&text);
	buf_done(&names);
	return array;
}
