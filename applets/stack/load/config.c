/* Writes the merged compose files as one file. Implements config.h. */
#include <string.h>

#include "applets/stack/load/config.h"
#include "applets/stack/load/private.h"
#include "base/ascii.h"
#include "codec/json.h"

/* Returns 1 if every reader of YAML takes this for the same text without quotes. */
static int needs_no_quotes(struct slice text)
{
	const struct yaml bare = { .text = text, .plain = 1 };
	int value;

	if (!text.len || yaml_is_null(&bare) || yaml_to_bool(&bare, &value) == 0 ||
	    slice_is_nocase(text, "y") || slice_is_nocase(text, "n"))
		return 0;
	for (size_t i = 0; i < text.len; i++) {
		const char c = text.data[i];
		const int ends_word = i + 1 == text.len || text.data[i + 1] == ' ';

		if (c < ' ' || c > '~' || c == '#' || (ends_word && (c == ':' || c == ' ')))
			return 0;
	}
	return ascii_is_letter(*text.data) || *text.data == '/' || *text.data == '$';
}

/* Writes text so that loading the file again gives the same: everything but a plain scalar of one
 * line is quoted. A quoted text of JSON is one of YAML as well. */
static void write_yaml_scalar(struct slice text, int plain, struct buf *out)
{
	struct json_writer w;

	if (plain && slice_find(text, '\n') == text.len) {
		buf_add_slice(out, text);
		return;
	}
	json_begin(&w, out);
	json_write_string(&w, text);
}

/* Writes a value in which variables have been replaced: each $ is doubled. */
static void write_final_value(const struct yaml *node, int plain, struct buf *out)
{
	struct buf text;

	buf_init(&text, out->max);
	for (struct slice rest = node->text; rest.data;) {
		buf_add_slice(&text, slice_cut(&rest, '$'));
		if (rest.data)
			buf_add_str(&text, "$$");
	}
	write_yaml_scalar(buf_slice(&text), plain, out);
	if (text.failed)
		out->failed = text.failed;
	buf_done(&text);
}

static int is_plain_key(struct slice key)
{
	for (size_t i = 0; i < key.len; i++) {
		char c = key.data[i];

		if (!(c >= 'a' && c <= 'z') && !(c >= 'A' && c <= 'Z') &&
		    !(i && (c == '_' || (c >= '-' && c <= '9'))))	/* - . / and digits */
			return 0;
	}
	return key.len > 0;
}

/* Only within a pre_start step does a tag still have a meaning (merge_remove_tags). */
static const char *tag_to_write(const struct yaml *node, const struct yaml *const *parents,
				unsigned depth)
{
	enum { STEPS_DEPTH = 3 };

	if (depth <= STEPS_DEPTH || !slice_is(parents[STEPS_DEPTH]->key, "pre_start"))
		return "";
	if (node->merge == YAML_MERGE)
		return "";
	return node->merge == YAML_RESET ? " !reset" : " !override";
}

/* Writes a node without its children, and ends the line. */
static void write_node_line(const struct yaml *node, const char *tag, unsigned depth, int style,
			    struct buf *out)
{
	const int is_compose = style & CONFIG_COMPOSE;
	const int plain = node->plain || (is_compose && needs_no_quotes(node->text));
	const int follows_dash = is_compose && out->len && out->data[out->len - 1] == '-';
	size_t blanks = follows_dash ? 1 : 2 * (depth - 1);
	char *indent = buf_reserve(out, blanks);

	if (!indent)
		return;
	memset(indent, ' ', blanks);
	out->len += blanks;
	if (node->key.data) {
		write_yaml_scalar(node->key, is_plain_key(node->key), out);
		buf_add_char(out, ':');
	} else {
		buf_add_char(out, '-');
		if (is_compose && node->first && !*tag)
			return;
	}
	buf_add_str(out, tag);
	if (node->type == YAML_SCALAR && !yaml_is_null(node)) {
		buf_add_char(out, ' ');
		if ((style & CONFIG_VARIABLES) || slice_find(node->text, '$') == node->text.len)
			write_yaml_scalar(node->text, plain, out);
		else
			write_final_value(node, plain, out);
	} else if (node->type == YAML_SCALAR && is_compose) {
		buf_add_str(out, " null");
	} else if (node->type != YAML_SCALAR && !node->first) {
		buf_add_str(out, node->type == YAML_MAP ? " {}" : " []");
	}
	buf_add_char(out, '\n');
}

void config_write(const struct yaml *root, int style, struct buf *out)
{
	const struct yaml *parents[YAML_DEPTH_MAX + 1], *node = root;
	unsigned depth = 0;

	for (;;) {
		if (depth)
			write_node_line(node, tag_to_write(node, parents, depth), depth, style,
					out);
		if (node->first) {
			parents[depth++] = node;
			node = node->first;
			continue;
		}
		while (depth && !node->next)
			node = parents[--depth];
		if (depth == 0)
			return;
		node = node->next;
	}
}

void config_remove_step_tags(const struct yaml *root)
{
	const struct yaml *services = yaml_get(root, "services");

	for (const struct yaml *s = services ? services->first : NULL; s; s = s->next) {
		const struct yaml *steps = yaml_get(s, "pre_start");

		for (struct yaml *step = steps ? steps->first : NULL; step; step = step->next)
			merge_remove_tags(step);
	}
}
