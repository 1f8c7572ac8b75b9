/* Implements json_list.h. Links the elements as cJSON's parser does, but omits the pointer to the
 * last element, which only cJSON's editing functions need. */
#include "codec/json_list.h"
#include <cJSON.h>

static struct slice skip_json_blanks(struct slice text)
{
	while (text.len && (*text.data == ' ' || *text.data == '\t' || *text.data == '\r' ||
			    *text.data == '\n'))
		text = slice_skip(text, 1);
	return text;
}

/* Parses one element, and removes it and the following blanks from *text. */
static int take_list_element(struct arena *a, struct slice *text, cJSON **element,
			     struct errmsg *msg)
{
	const struct slice window = { text->data,
				      text->len < JSON_TEXT_MAX ? text->len : JSON_TEXT_MAX };
	const struct json *node;
	struct slice rest;
	const int err = json_parse_first(a, window, &node, &rest, msg);

	if (err < 0)
		return err;
	*element = (cJSON *)node;
	*text = skip_json_blanks(slice_skip(*text, window.len - rest.len));
	return 0;
}

int json_list_parse(struct arena *a, struct slice text, const struct json **root,
		    struct errmsg *msg)
{
	struct slice rest = skip_json_blanks(text);

	/* Each JSON value takes two bytes or more, so a short text cannot exceed JSON_NODES_MAX and
	 * is parsed as a whole. */
	if (text.len < 2 * (size_t)JSON_NODES_MAX || !slice_has_prefix(rest, "["))
		return json_parse(a, text, root, msg);
	cJSON *array = arena_new(a, sizeof(*array));

	array->type = cJSON_Array;
	rest = skip_json_blanks(slice_skip(rest, 1));
	bool has_more = !slice_has_prefix(rest, "]");

	for (cJSON **next = &array->child; has_more; next = &(*next)->next) {
		const int err = take_list_element(a, &rest, next, msg);

		if (err < 0)
			return err;
		has_more = slice_has_prefix(rest, ",");
		rest = slice_skip(rest, has_more ? 1 : 0);
	}
	if (!slice_has_prefix(rest, "]") || skip_json_blanks(slice_skip(rest, 1)).len)
		return errmsg_set(msg, ERR_INVALID, "invalid JSON: no comma or end at byte %zu",
				  text.len - rest.len);
	*root = (const struct json *)array;
	return 0;
}
