/* Implements profile.h. */
#include "applets/lib/flags/profile.h"
#include "codec/json.h"

int profile_option(struct arena *a, const char *path, struct slice content, const char **option,
		   struct errmsg *msg)
{
	const struct json *root = NULL;
	struct json_writer w;
	struct buf text;

	if (json_parse(a, content, &root, msg) < 0)
		return errmsg_prefix(msg, ERR_INVALID, "the seccomp profile %s", path);
	if (json_type(root) != JSON_OBJECT)
		return errmsg_set(msg, ERR_INVALID, "the seccomp profile %s is not a JSON object",
				  path);
	buf_init(&text, JSON_TEXT_MAX);
	buf_add_str(&text, "seccomp=");
	json_begin(&w, &text);
	json_write_node(&w, root);
	*option = arena_str(a, buf_slice(&text));
	buf_done(&text);
	return 0;
}
