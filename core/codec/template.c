/*
 * Implements template.h. Evaluates a template while reading it: skips a branch that is not taken,
 * and returns to the start of a range for each element. Go parses the whole text first; here an
 * error in a skipped branch stays unnoticed.
 */
#include "codec/template.h"
#include <string.h>
#include "template_private.h"

enum {
	VARIABLES_MAX = 32,
	WORK_MAX = 16 * 1024 * 1024,	/* bytes that are read or allocated */
	ACTION_WORK = 128,		/* what an action counts besides */
};

enum block_kind { BLOCK_IF, BLOCK_WITH, BLOCK_RANGE };

struct block {
	enum block_kind kind;
	int outer_active;	/* the text around the block is carried out */
	int taken;		/* one of its branches was */
	struct value dot;	/* of the text around it */
	unsigned variable_count;
	const struct json *item;	/* of a range: the element under way */
	int64_t index;
	struct slice names[2];		/* $index, $element; empty without */
	size_t body;
	int body_trims;
};

struct variable {
	struct slice name;
	struct value value;
};

struct run {
	struct arena *arena;
	struct slice text;
	size_t at;
	int active;		/* what comes next is carried out */
	int trims;		/* the last action ended with -}} */
	struct value dot, root;
	const struct template_data *data;
	const char *why;	/* of the last error, without the quoted part */
	struct block blocks[TEMPLATE_DEPTH_MAX];
	unsigned depth, steps, variable_count;
	struct variable variables[VARIABLES_MAX];
	size_t work, arena_start;
	struct buf *out;
	struct errmsg *msg;
};

static int refuse_part(struct run *r, struct slice what, const char *why)
{
	r->why = why;
	return errmsg_set(r->msg, ERR_INVALID, "template: \"%.*s\" %s", SLICE_SHOWN(what), why);
}

static int refuse_size(struct run *r, const char *what)
{
	return errmsg_set(r->msg, ERR_LIMIT, "template: %s", what);
}

static struct slice slice_behind(struct slice s, size_t n)
{
	return (struct slice){ s.data + n, s.len - n };
}

static int is_word_char(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       c == '_';
}

static struct slice cut_name(struct slice *rest)
{
	struct slice name = { rest->data, 0 };

	while (name.len < rest->len && is_word_char(rest->data[name.len]))
		name.len++;
	*rest = slice_behind(*rest, name.len);
	return name;
}

/* The length of the text in quotes at the start of s, with both; 0: it does not end. */
static size_t quoted_length(struct slice s)
{
	char quote = s.data[0];

	for (size_t i = 1; i < s.len; i++) {
		if (s.data[i] == quote)
			return i + 1;
		if (s.data[i] == '\\' && quote == '"')
			i++;
	}
	return 0;
}

static size_t work_so_far(const struct run *r)
{
	return r->work + (r->arena->used - r->arena_start);
}

/* ---- operands ------------------------------------------------------------------ */

/* ".a.b" behind a value. */
static int cut_members(struct run *r, struct slice *rest, struct value *v)
{
	struct slice whole = *rest;
	int is_map = 0;

	while (rest->len > 1 && rest->data[0] == '.' && is_word_char(rest->data[1])) {
		const struct json *node = v->kind == VALUE_NODE ? v->node : NULL;
		struct slice name;

		*rest = slice_behind(*rest, 1);
		name = cut_name(rest);
		node = json_get(node, arena_str(r->arena, name));
		if (!node && r->data->missing == TEMPLATE_MISSING_FAILS && !is_map)
			return refuse_part(r, (struct slice){ whole.data,
				(size_t)(rest->data - whole.data) }, "is not there");
		is_map = r->data->maps && slice_is(name, r->data->maps);
		*v = value_of_node(node);
	}
	return 0;
}

static int cut_quoted(struct run *r, struct slice *rest, struct value *v)
{
	size_t n = quoted_length(*rest);
	struct slice text = { rest->data, n };
	const struct json *node;

	if (n == 0)
		return refuse_part(r, *rest, "has no closing quote");
	*rest = slice_behind(*rest, n);
	if (text.data[0] == '`') {
		*v = value_of_text((struct slice){ text.data + 1, n - 2 });
		return 0;
	}
	/* Go's escapes that people use are those of JSON. */
	if (json_parse(r->arena, text, &node, NULL) < 0)
		return refuse_part(r, text, "is not a text");
	*v = value_of_node(node);
	return 0;
}

static struct variable *find_variable(struct run *r, struct slice name)
{
	for (unsigned i = r->variable_count; i > 0; i--)
		if (slice_equal(r->variables[i - 1].name, name))
			return &r->variables[i - 1];
	return NULL;
}

static int cut_variable(struct run *r, struct slice *rest, struct value *v)
{
	const struct variable *found;
	struct slice name;

	*rest = slice_behind(*rest, 1);
	name = cut_name(rest);
	found = name.len ? find_variable(r, name) : NULL;
	if (name.len && !found)
		return refuse_part(r, name, "is not a variable");
	*v = found ? found->value : r->root;	/* "$" is the root */
	return cut_members(r, rest, v);
}

static int is_lookup(const struct run *r, struct slice name)
{
	return r->data->lookup &&
	       (slice_is(name, "env") || slice_is(name, "secret") || slice_is(name, "config"));
}

static int cut_word(struct run *r, struct slice *rest, struct value *v)
{
	int negative = rest->data[0] == '-';
	struct slice whole = *rest, name;
	int64_t number;

	*rest = slice_behind(*rest, (size_t)negative);
	name = cut_name(rest);
	name = (struct slice){ whole.data, name.len + (size_t)negative };
	if (slice_to_i64(name, &number) == 0)
		*v = value_of_number(r->arena, number);
	else if (slice_is(name, "true") || slice_is(name, "false"))
		*v = value_of_bool(slice_is(name, "true"));
	else if (slice_is(name, "nil"))
		*v = value_of_node(NULL);
	else if (function_exists(name) || is_lookup(r, name))
		*v = (struct value){ .kind = VALUE_FUNCTION, .text = name };
	else
		return refuse_part(r, name.len ? name : whole, "is not a known function");
	return 0;
}

static int cut_operand(struct run *r, struct slice *rest, struct value *v)
{
	switch (rest->data[0]) {
	case '.':
		*v = r->dot;
		if (rest->len > 1 && is_word_char(rest->data[1]))
			return cut_members(r, rest, v);
		*rest = slice_behind(*rest, 1);
		return 0;
	case '$':
		return cut_variable(r, rest, v);
	case '"': case '`':
		return cut_quoted(r, rest, v);
	default:
		return cut_word(r, rest, v);
	}
}

/* ---- pipelines ----------------------------------------------------------------- */

/* A command under way: its words so far. Each parenthesis opens another one. */
struct command {
	struct value words[ARGS_MAX + 1];
	unsigned count;
	int is_piped;		/* `piped` becomes its last word */
	struct value piped;
};

static int add_command_word(struct run *r, struct command *c, const struct value *v)
{
	if (c->count > ARGS_MAX)
		return refuse_size(r, "a function has too many values");
	c->words[c->count++] = *v;
	return 0;
}

/* Calls {{env "A"}} and the like. */
static int run_lookup(struct run *r, const struct command *c, struct value *out)
{
	struct slice text;

	if (c->count != 2)
		return refuse_part(r, c->words[0].text, "takes one value");
	text = r->data->lookup(r->data->context, c->words[0].text, c->words[1].text);
	if (!text.data)
		return refuse_part(r, c->words[1].text, "does not exist for this task");
	r->work += text.len;
	*out = value_of_text(text);
	return 0;
}

static int run_template_command(struct run *r, struct command *c, struct value *out)
{
	int err;

	if (c->count == 0)
		return refuse_part(r, SLICE("{{ }}"), "lacks a value");
	if (c->words[0].kind != VALUE_FUNCTION) {
		*out = c->words[0];
		return c->count == 1 && !c->is_piped ? 0 :
			refuse_part(r, c->words[0].text, "is not a function");
	}
	err = c->is_piped ? add_command_word(r, c, &c->piped) : 0;
	if (err == 0 && is_lookup(r, c->words[0].text))
		return run_lookup(r, c, out);
	if (err == 0)
		err = function_call(r->arena, c->words[0].text, c->words + 1, c->count - 1, out,
				    r->msg);
	return err == 0 && work_so_far(r) > WORK_MAX ? refuse_size(r, "it makes too much text") :
						       err;
}

/* The sign at the start of *rest, which is no operand: ( ) or |. */
static int take_sign(struct run *r, struct command *commands, unsigned *depth, struct slice *rest)
{
	char sign = rest->data[0];
	struct value v;
	int err;

	*rest = slice_behind(*rest, 1);
	if (sign == '(') {
		if (++*depth == TEMPLATE_DEPTH_MAX)
			return refuse_size(r, "parentheses are nested too deeply");
		commands[*depth].count = 0;
		commands[*depth].is_piped = 0;
		return 0;
	}
	err = run_template_command(r, &commands[*depth], &v);
	if (err < 0)
		return err;
	if (sign == '|') {
		commands[*depth] = (struct command){ .is_piped = 1, .piped = v };
		return 0;
	}
	if (*depth == 0)
		return refuse_part(r, SLICE(")"), "closes nothing");
	err = cut_members(r, rest, &v);
	return err == 0 ? add_command_word(r, &commands[--*depth], &v) : err;
}

static int run_pipeline(struct run *r, struct slice text, struct value *out)
{
	struct command commands[TEMPLATE_DEPTH_MAX];
	unsigned depth = 0;
	int err = 0;

	commands[0].count = 0;
	commands[0].is_piped = 0;
	for (text = slice_trim(text); text.len && err == 0; text = slice_trim(text)) {
		struct value v;

		if (strchr("()|", text.data[0])) {
			err = take_sign(r, commands, &depth, &text);
			continue;
		}
		err = cut_operand(r, &text, &v);
		if (err == 0)
			err = add_command_word(r, &commands[depth], &v);
	}
	if (err == 0 && depth)
		err = refuse_part(r, SLICE("("), "is not closed");
	return err == 0 ? run_template_command(r, &commands[0], out) : err;
}

/* Cuts "$a :=", "$a =" or "$a, $b :=" off *text; the number of names. */
static unsigned cut_names(struct slice *text, struct slice names[2])
{
	struct slice rest = slice_trim(*text);
	unsigned count = 0;

	while (count < 2 && rest.len && rest.data[0] == '$') {
		rest = slice_behind(rest, 1);
		names[count++] = cut_name(&rest);
		rest = slice_trim(rest);
		if (rest.len && rest.data[0] == ',' && count == 1) {
			rest = slice_trim(slice_behind(rest, 1));
			continue;
		}
		if (slice_has_prefix(rest, ":="))
			*text = slice_behind(rest, 2);
		else if (slice_has_prefix(rest, "="))
			*text = slice_behind(rest, 1);
		else
			return 0;
		return count;
	}
	return 0;
}

static int set_variable(struct run *r, struct slice name, const struct value *v)
{
	if (name.len == 0)
		return 0;
	if (r->variable_count == VARIABLES_MAX)
		return refuse_size(r, "too many variables");
	r->variables[r->variable_count++] = (struct variable){ name, *v };
	return 0;
}

/* Carries out "$a = ...": the variable may belong to a block further out. */
static int assign_variable(struct run *r, struct slice name, const struct value *v)
{
	struct variable *found = find_variable(r, name);

	if (!found)
		return refuse_part(r, name, "is not a variable");
	found->value = *v;
	return 0;
}

/* ---- blocks -------------------------------------------------------------------- */

/* The element of a range under way becomes the dot. */
static int enter_item(struct run *r, struct block *b)
{
	struct value key = json_key(b->item).data ? value_of_text(json_key(b->item)) :
		value_of_number(r->arena, b->index);
	int err;

	r->dot = value_of_node(b->item);
	r->variable_count = b->variable_count;
	err = set_variable(r, b->names[0], &key);
	return err == 0 ? set_variable(r, b->names[1], &r->dot) : err;
}

/* Asks a branch's question: text stands behind if, with or range. */
static int open_branch(struct run *r, struct block *b, struct slice text)
{
	struct slice names[2] = { { NULL, 0 }, { NULL, 0 } };
	unsigned count = cut_names(&text, names);
	struct value v;
	int err = run_pipeline(r, text, &v);

	if (err < 0)
		return err;
	r->active = b->taken = value_is_true(&v);
	if (b->kind != BLOCK_RANGE) {
		if (b->kind == BLOCK_WITH && r->active)
			r->dot = v;
		return set_variable(r, names[0], &v);
	}
	if (!r->active)
		return 0;
	if (v.kind != VALUE_NODE)
		return refuse_part(r, text, "is not a list or an object");
	b->names[count == 2 ? 0 : 1] = names[0];
	b->names[count == 2 ? 1 : 0] = names[1];
	b->item = json_first(v.node);
	b->body = r->at;
	b->body_trims = r->trims;
	return enter_item(r, b);
}

static int open_block(struct run *r, enum block_kind kind, struct slice text)
{
	struct block *b = &r->blocks[r->depth];

	if (r->depth == TEMPLATE_DEPTH_MAX)
		return refuse_size(r, "blocks are nested too deeply");
	r->depth++;
	*b = (struct block){ .kind = kind, .outer_active = r->active, .dot = r->dot,
			     .variable_count = r->variable_count };
	return r->active ? open_branch(r, b, text) : 0;
}

static int open_else(struct run *r, struct slice text)
{
	struct slice rest = slice_trim(text), word = cut_name(&rest);
	struct block *b = r->depth ? &r->blocks[r->depth - 1] : NULL;

	if (!b)
		return refuse_part(r, SLICE("else"), "has no if");
	/* A range that goes on ends here as well: close_block goes back. */
	r->active = b->outer_active && !b->taken;
	if (b->kind != BLOCK_RANGE || !b->item)
		r->dot = b->dot;
	if (word.len == 0 || !r->active)
		return 0;
	if (!slice_is(word, "if") && !slice_is(word, "with"))
		return refuse_part(r, word, "cannot follow else");
	b->kind = slice_is(word, "if") ? BLOCK_IF : BLOCK_WITH;
	return open_branch(r, b, rest);
}

static int close_block(struct run *r)
{
	struct block *b = r->depth ? &r->blocks[r->depth - 1] : NULL;

	if (!b)
		return refuse_part(r, SLICE("end"), "closes nothing");
	if (b->item && json_next(b->item)) {
		b->item = json_next(b->item);
		b->index++;
		r->at = b->body;
		r->trims = b->body_trims;
		r->active = 1;
		return enter_item(r, b);
	}
	r->depth--;
	r->active = b->outer_active;
	r->dot = b->dot;
	r->variable_count = b->variable_count;
	return 0;
}

/* ---- the text ------------------------------------------------------------------ */

static int run_value(struct run *r, struct slice text)
{
	struct slice names[2] = { { NULL, 0 }, { NULL, 0 } };
	const char *begin = text.data;
	unsigned count = cut_names(&text, names);
	int declares = count && text.data - begin >= 2 && text.data[-2] == ':';
	struct value v;
	int err = run_pipeline(r, text, &v);

	if (err < 0)
		return err;
	if (count)
		return declares ? set_variable(r, names[0], &v) : assign_variable(r, names[0], &v);
	value_print(r->out, &v);
	return 0;
}

static int run_action(struct run *r, struct slice text)
{
	struct slice rest = text, word = cut_name(&rest);

	if (++r->steps > TEMPLATE_STEPS_MAX || work_so_far(r) > WORK_MAX)
		return refuse_size(r, "it carries out too many actions");
	if (slice_is(word, "if"))
		return open_block(r, BLOCK_IF, rest);
	if (slice_is(word, "with"))
		return open_block(r, BLOCK_WITH, rest);
	if (slice_is(word, "range"))
		return open_block(r, BLOCK_RANGE, rest);
	if (slice_is(word, "else"))
		return open_else(r, rest);
	if (slice_is(word, "end"))
		return close_block(r);
	return r->active && !slice_has_prefix(text, "/*") ? run_value(r, text) : 0;
}

/* The length of an action up to its }}, which may stand in a text as well; s.len: it has none. */
static size_t action_length(struct slice s)
{
	size_t i = 0;

	while (i < s.len && !slice_has_prefix(slice_behind(s, i), "}}")) {
		size_t n = strchr("\"`", s.data[i]) && s.data[i] ?
			quoted_length(slice_behind(s, i)) : 1;

		i += n ? n : s.len - i;
	}
	return i;
}

/* What stands before the next action. */
static void put_plain(struct run *r, struct slice plain, int trims_end)
{
	struct slice trimmed = slice_trim(plain);

	if (!r->active)
		return;
	if (r->trims)
		plain = slice_behind(plain, (size_t)(trimmed.data - plain.data));
	if (trims_end)
		plain.len = (size_t)(trimmed.data + trimmed.len - plain.data);
	buf_add_slice(r->out, plain);
}

static int run_text(struct run *r)
{
	while (r->at < r->text.len) {
		struct slice rest = slice_behind(r->text, r->at), action;
		const char *open = memmem(rest.data, rest.len, "{{", 2);
		size_t plain = open ? (size_t)(open - rest.data) : rest.len, n;
		int trims, err;

		action = slice_behind(rest, open ? plain + 2 : plain);
		trims = action.len > 1 && action.data[0] == '-' && action.data[1] == ' ';
		put_plain(r, (struct slice){ rest.data, plain }, trims);
		if (!open)
			break;
		n = action_length(action);
		if (n == action.len)
			return refuse_part(r, slice_behind(rest, plain), "has no closing }}");
		r->at += plain + 2 + n + 2;
		r->work += plain + n + ACTION_WORK;
		r->trims = n > 1 && action.data[n - 1] == '-' && action.data[n - 2] == ' ';
		action = (struct slice){ action.data + trims, n - (size_t)trims };
		action.len -= r->trims && action.len;
		err = run_action(r, slice_trim(action));
		if (err < 0)
			return err;
		if (r->out->failed)
			break;
	}
	if (r->out->failed)
		return refuse_size(r, "the result is too long");
	return r->depth ? refuse_part(r, SLICE("{{end}}"), "is missing") : 0;
}

int template_run(struct arena *a, struct slice text, const struct template_data *data,
		 struct buf *out, struct errmsg *msg)
{
	struct run r = {
		.arena = a, .text = text, .active = 1, .dot = value_of_node(data->dot),
		.root = value_of_node(data->dot), .data = data, .out = out, .msg = msg,
		.why = "does not suit its function", .arena_start = a->used,
		.work = data->work ? *data->work : 0,
	};
	int err = run_text(&r);
	unsigned line = 1;

	if (data->work)
		*data->work = work_so_far(&r);
	if (err != ERR_INVALID || !data->lookup)
		return err;
	for (size_t i = 0; i < r.at; i++)
		line += text.data[i] == '\n';
	return errmsg_set(msg, err, "template: line %u: a word %s", line, r.why);
}
