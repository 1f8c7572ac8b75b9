/* Implements interpolate.h. */
#include <string.h>

#include "applets/stack/load/interpolate.h"
#include "base/ascii.h"

static int is_name(char c, int first)
{
	return ascii_is_letter(c) || c == '_' || (!first && ascii_is_digit(c));
}

static struct slice take_name(struct slice *rest)
{
	size_t n = 0;
	struct slice name;

	while (n < rest->len && is_name(rest->data[n], n == 0))
		n++;
	name = (struct slice){ rest->data, n };
	*rest = slice_skip(*rest, n);
	return name;
}

static int take_if(struct slice *rest, char c)
{
	if (rest->len == 0 || rest->data[0] != c)
		return 0;
	*rest = slice_skip(*rest, 1);
	return 1;
}

static int refuse_variable(struct slice from, struct errmsg *msg)
{
	size_t end = slice_find(from, '}');
	int shown = (int)(end < 80 ? end + (end < from.len) : from.len < 80 ? from.len : 80);

	return errmsg_set(msg, ERR_INVALID, "invalid variable at \"$%.*s\": a plain $ is "
		"written $$", shown, from.data ? from.data : "");
}

/* Returns the position of the } that ends the text, rest.len if it has none. */
static size_t find_brace(struct slice rest)
{
	int depth = 0;

	for (size_t i = 0; i < rest.len; i++) {
		if (rest.data[i] == '}' && depth-- == 0)
			return i;
		if (rest.data[i] == '{' && i && rest.data[i - 1] == '$' &&
		    ++depth > INTERPOLATE_DEPTH_MAX)
			break;
	}
	return rest.len;
}

/* The same for Compose, which does not look at the character after a {. If the braces of the line
 * do not pair up, its last } counts. */
static size_t find_paired_brace(struct slice rest)
{
	size_t last = rest.len, depth = 0;

	for (size_t i = 0; i < rest.len && rest.data[i] != '\n'; i++) {
		if (rest.data[i] == '}' && depth-- == 0)
			return i;
		if (rest.data[i] == '{' && i + 1 < rest.len && rest.data[i + 1] != '\n') {
			depth++;
			i++;
		}
		if (rest.data[i] == '}')
			last = i;
	}
	return last;
}

/* Parses the text after "${"; *rest is then the text after "}". */
static int take_braces(struct slice *rest, enum dialect dialect, struct interpolate_use *ref,
		       struct errmsg *msg)
{
	struct slice from = { rest->data - 1, rest->len + 1 };
	size_t end;

	ref->name = take_name(rest);
	if (ref->name.len == 0)
		return refuse_variable(from, msg);
	if (take_if(rest, '}'))
		return 0;
	ref->colon = take_if(rest, ':');
	ref->kind = rest->len ? rest->data[0] : 0;
	end = dialect == DIALECT_COMPOSE ? find_paired_brace(*rest) : find_brace(*rest);
	if ((ref->kind != '-' && ref->kind != '?' && ref->kind != '+') || end == rest->len)
		return refuse_variable(from, msg);
	ref->text = (struct slice){ rest->data + 1, end - 1 };
	*rest = slice_skip(*rest, end + 1);
	return 0;
}

/* Appends the variable's value, or sets *text to the text that replaces it. */
static int put_variable(const struct variables *vars, const struct interpolate_use *ref,
			struct buf *out, struct slice *text, struct slice *unset,
			struct errmsg *msg)
{
	char name[INTERPOLATE_NAME_MAX + 1];
	const char *value;

	if (ref->name.len > INTERPOLATE_NAME_MAX)
		return errmsg_set(msg, ERR_INVALID, "a variable's name has more than %d characters",
			INTERPOLATE_NAME_MAX);
	memcpy(name, ref->name.data, ref->name.len);
	name[ref->name.len] = '\0';
	value = vars->get(vars->context, name);
	if (ref->kind == '+') {
		if (value && (*value || !ref->colon))
			*text = ref->text;
		return 0;
	}
	if (value && (*value || !ref->colon)) {
		buf_add_str(out, value);
		return 0;
	}
	if (ref->kind == '?')
		return errmsg_set(msg, ERR_INVALID, "required variable %s is missing a value: %.*s",
			name, SLICE_ARGS(ref->text));
	if (ref->kind == '-')
		*text = ref->text;
	else if (!value && unset->len == 0)
		*unset = ref->name;
	return 0;
}

int interpolate(const struct variables *vars, struct slice text, struct buf *out,
		struct slice *unset, struct errmsg *msg)
{
	struct slice rests[INTERPOLATE_DEPTH_MAX + 1];	/* after the texts around this one */
	int is_compose = vars->dialect == DIALECT_COMPOSE;
	unsigned depth = 0;

	*unset = (struct slice){ NULL, 0 };
	while (text.len || depth) {
		struct interpolate_use ref = { .kind = 0 };
		struct slice inner = { NULL, 0 };
		size_t plain = slice_find(text, '$');
		int err = 0;

		buf_add(out, text.data, plain);
		if (plain == text.len) {
			text = depth ? rests[--depth] : (struct slice){ NULL, 0 };
			continue;
		}
		text = slice_skip(text, plain + 1);
		if (take_if(&text, '$') || (is_compose && !slice_has_prefix(text, "{") &&
					    !(text.len && is_name(text.data[0], 1)))) {
			buf_add_char(out, '$');
			continue;
		}
		if (take_if(&text, '{'))
			err = take_braces(&text, vars->dialect, &ref, msg);
		else if ((ref.name = take_name(&text)).len == 0)
			err = refuse_variable(text, msg);
		/* The text may be a password of an env file. */
		if (err < 0 && is_compose)
			errmsg_set(msg, err, "invalid variable: ${ needs a name, perhaps a "
				"default, and a }; a plain $ is written $$");
		if (err == 0)
			err = put_variable(vars, &ref, out, &inner, unset, msg);
		if (err < 0)
			return err;
		if (inner.len && memmem(inner.data, inner.len, "${", is_compose ? 1 : 2)) {
			if (depth > INTERPOLATE_DEPTH_MAX)
				return errmsg_set(msg, ERR_INVALID, "variables nest more than %d "
					"deep", INTERPOLATE_DEPTH_MAX);
			rests[depth++] = text;
			text = inner;
		} else {
			buf_add_slice(out, inner);
		}
	}
	return 0;
}

int interpolate_next(struct slice *rest, struct interpolate_use *use)
{
	while (slice_find(*rest, '$') < rest->len) {
		*rest = slice_skip(*rest, slice_find(*rest, '$') + 1);
		*use = (struct interpolate_use){ .name = take_name(rest) };
		if (use->name.len)
			return 1;
		if (take_if(rest, '$') || !take_if(rest, '{'))
			continue;
		/* The limit bounds the work for deeply nested texts. */
		struct slice inner = { rest->data, rest->len < INTERPOLATE_USE_MAX ? rest->len :
					       INTERPOLATE_USE_MAX };

		if (take_braces(&inner, DIALECT_COMPOSE, use, NULL) == 0 || use->name.len)
			return 1;
	}
	return 0;
}
