/* Arrays that are longer than a JSON text may be. */
#include "codec/json_list.h"
#include <stdio.h>
#include "unit.h"

/* Parses `count` copies of the element, followed by `end`, and returns the parser's result. */
static int parse_long_list(const char *element, size_t count, const char *end, size_t *parsed)
{
	const struct json *root = nullptr;
	struct arena a;
	struct buf text;

	arena_init(&a);
	buf_init(&text, 4 * (size_t)JSON_TEXT_MAX);
	for (size_t i = 0; i < count; i++)
		buf_printf(&text, "%s%s", i ? " ,\n" : " [", element);
	buf_add_str(&text, end);
	const int err = json_list_parse(&a, buf_slice(&text), &root, nullptr);

	*parsed = json_count(root);
	buf_done(&text);
	arena_done(&a);
	return err;
}

TEST(a_list_may_have_more_bytes_and_nodes_than_a_json_text)
{
	char element[4096];
	size_t parsed;

	snprintf(element, sizeof(element), "{\"a\":\"%04000d\"}", 0);
	CHECK_INT(parse_long_list(element, 5000, "]\n", &parsed), 0);
	CHECK_INT(parsed, 5000);
	CHECK_INT(parse_long_list("[1,2,3,4,5,6,7,8,9]", JSON_NODES_MAX / 9, " ]", &parsed), 0);
	CHECK_INT(parsed, JSON_NODES_MAX / 9);
	CHECK_INT(parse_long_list(element, 600, "", &parsed), ERR_INVALID);
	CHECK_INT(parse_long_list(element, 600, ",]", &parsed), ERR_INVALID);
	CHECK_INT(parse_long_list(element, 600, "]]", &parsed), ERR_INVALID);
	CHECK_INT(parse_long_list(element, 600, " 1]", &parsed), ERR_INVALID);
}
