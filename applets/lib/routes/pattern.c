/*
 * Implements pattern.h, as a backtracker that tries each branch once at each place of the text
 * (swtch.com/~rsc/regexp/regexp3.html, "bit state"). Jumps are relative, so code can be moved and
 * copied while it is compiled.
 */
#include "applets/lib/routes/pattern.h"
#include "base/ascii.h"
#include "base/err.h"
#include "base/mem.h"

enum {
	REPEAT_MAX = 1000, /* as in Go */
	ENDLESS = REPEAT_MAX + 1,
	TRIED_BITS_MAX = 8 << 20,
	UNGREEDY = 4, /* a flag in the same set as PATTERN_NOCASE and PATTERN_WHOLE */
	SET_BYTES = 32,
};

enum opcode {
	OP_BYTE, /* matches the byte x or y */
	OP_SET, /* matches a byte in sets[x] */
	OP_BRANCH, /* tries the code at x, and then that at y */
	OP_JUMP, /* jumps to x, which is 0 until its group is closed */
	OP_SAVE, /* saves the position in marks[x] */
	OP_PLACE, /* an anchor: x is the letter of \A, \z, \b or \B */
	OP_MATCH,
};

struct instruction {
	int16_t op, x, y;
	uint16_t branch; /* for OP_BRANCH: its number among the pattern's branches */
};

struct pattern {
	struct instruction *code;
	uint8_t (*sets)[SET_BYTES];
	const char **names; /* of the groups; "" without a name */
	uint32_t set_count, group_count, branch_count;
};

/* ---- compiling ---- */

struct open_group {
	/* the instructions at which the group and its current alternative begin */
	int start, alternative;
	int number; /* -1: it does not capture */
	unsigned outer_flags;
};

struct compilation {
	struct pattern *p;
	struct arena *arena;
	struct slice rest;
	const char *fault;
	unsigned flags;
	int count, depth;
	int atom; /* the start of the code that a repeat would apply to, or -1 */
	struct open_group groups[PATTERN_GROUPS_MAX];
	struct instruction code[PATTERN_CODE_MAX], copy[PATTERN_CODE_MAX];
};

static void insert_instruction(struct compilation *c, int at, enum opcode op, int x, int y)
{
	if (c->count == PATTERN_CODE_MAX) {
		c->fault = "it is too long";
		return;
	}
	memmove(c->code + at + 1, c->code + at, (size_t)(c->count++ - at) * sizeof(*c->code));
	c->code[at] = (struct instruction){ (int16_t)op, (int16_t)x, (int16_t)y, 0 };
}

static void emit_instruction(struct compilation *c, enum opcode op, int x, int y)
{
	insert_instruction(c, c->count, op, x, y);
}

static int skip_pattern_text(struct compilation *c, const char *text)
{
	if (!slice_has_prefix(c->rest, text))
		return 0;
	c->rest = slice_after(c->rest, text);
	return 1;
}

static int cut_pattern_byte(struct compilation *c)
{
	if (!c->rest.len) {
		c->fault = "it ends too early";
		return 0;
	}
	c->rest = slice_skip(c->rest, 1);
	return (uint8_t)c->rest.data[-1];
}

static int has_set_byte(const uint8_t *set, int byte)
{
	return set[byte >> 3] >> (byte & 7) & 1;
}

static void add_byte_range(const struct compilation *c, uint8_t *set, int first, int last)
{
	for (int byte = first; byte <= last; byte++) {
		int has_two_cases = (c->flags & PATTERN_NOCASE) && ascii_is_letter((char)byte);

		set[byte >> 3] |= (uint8_t)(1 << (byte & 7));
		if (has_two_cases)
			set[(byte ^ 0x20) >> 3] |= (uint8_t)(1 << (byte & 7));
	}
}

/* Adds a class such as "alpha" or "d". Returns false if it does not exist. */
static bool add_named_class(const struct compilation *c, uint8_t *set, struct slice name,
			    int is_negated)
{
	static const char classes[][2][9] = {
		{ "d", "09" },		 { "w", "09AZaz__" },	 { "s", "\t\n\f\r  " },
		{ "alnum", "09AZaz" },	 { "alpha", "AZaz" },	 { "ascii", "\1\177" },
		{ "blank", "\t\t  " },	 { "digit", "09" },	 { "cntrl", "\1\37\177\177" },
		{ "graph", "!~" },	 { "lower", "az" },	 { "print", " ~" },
		{ "punct", "!/:@[`{~" }, { "space", "\t\r  " },	 { "upper", "AZ" },
		{ "word", "09AZaz__" },	 { "xdigit", "09AFaf" },
	};

	for (size_t i = 0; i < sizeof(classes) / sizeof(*classes); i++) {
		uint8_t own[SET_BYTES] = { 0 };

		if (!slice_is(name, classes[i][0]))
			continue;
		for (const char *range = classes[i][1]; *range; range += 2)
			add_byte_range(c, own, range[0], range[1]);
		for (int k = 0; k < SET_BYTES; k++)
			set[k] |= is_negated ? (uint8_t)~own[k] : own[k];
		return true;
	}
	return false;
}

static int read_hex_escape(struct compilation *c)
{
	static const char digits[] = "0123456789abcdef";
	int has_braces = skip_pattern_text(c, "{"), value = 0;

	for (int i = 0; !c->fault && (has_braces ? !i || !skip_pattern_text(c, "}") : i < 2); i++) {
		const char *digit = memchr(digits, ascii_lower((char)cut_pattern_byte(c)), 16);

		if (!digit || value > 15)
			c->fault = "\\x needs a byte in hexadecimal digits";
		else
			value = value << 4 | (int)(digit - digits);
	}
	return value;
}

/* Reads a character or an escape. Returns its byte, or -1 after it has added a class to the set. */
static int read_pattern_char(struct compilation *c, uint8_t *set)
{
	static const char controls[] = "a\af\ft\tn\nr\rv\v";
	int byte = cut_pattern_byte(c);
	char lower;

	if (byte != '\\')
		return byte;
	byte = cut_pattern_byte(c);
	lower = ascii_lower((char)byte);
	if (!ascii_is_alnum(lower))
		return byte;
	if (byte == 'x')
		return read_hex_escape(c);
	if (strchr(controls, byte))
		return strchr(controls, byte)[1];
	if (!add_named_class(c, set, (struct slice){ &lower, 1 }, lower != byte))
		c->fault = "it has an escape that is not supported";
	return -1;
}

static void read_posix_class(struct compilation *c, uint8_t *set)
{
	int is_negated = skip_pattern_text(c, "^");
	struct slice name = slice_cut(&c->rest, ':');

	if (name.len < 2 || !skip_pattern_text(c, "]") ||
	    !add_named_class(c, set, name, is_negated))
		c->fault = "it has an unknown class";
}

static void read_bracket_class(struct compilation *c, uint8_t *set)
{
	int is_negated = skip_pattern_text(c, "^");

	do {
		int first, last;

		if (skip_pattern_text(c, "[:")) {
			read_posix_class(c, set);
			continue;
		}
		first = last = read_pattern_char(c, set);
		if (first >= 0 && !slice_has_prefix(c->rest, "-]") && skip_pattern_text(c, "-"))
			last = read_pattern_char(c, set);
		if (last < first && !c->fault)
			c->fault = "a range ends before its start";
		if (first >= 0)
			add_byte_range(c, set, first, last);
	} while (!c->fault && !skip_pattern_text(c, "]"));
	for (int i = 0; is_negated && i < SET_BYTES; i++)
		set[i] = (uint8_t)~set[i];
}

static void compile_pattern_atom(struct compilation *c)
{
	struct pattern *p = c->p;
	uint8_t set[SET_BYTES] = { 0 };
	int byte = -1;

	c->atom = c->count;
	if (skip_pattern_text(c, "."))
		memset(set, 0xff, sizeof(set));
	else if (skip_pattern_text(c, "["))
		read_bracket_class(c, set);
	else
		byte = read_pattern_char(c, set);
	if (byte >= 0) {
		int has_two_cases = (c->flags & PATTERN_NOCASE) && ascii_is_letter((char)byte);

		emit_instruction(c, OP_BYTE, byte, has_two_cases ? byte ^ 0x20 : byte);
		return;
	}
	emit_instruction(c, OP_SET, (int)p->set_count, 0);
	if (p->set_count == PATTERN_CODE_MAX)
		c->fault = "it is too long";
	p->sets = arena_grow(c->arena, p->sets, p->set_count, sizeof(set));
	memcpy(p->sets[p->set_count++], set, sizeof(set));
}

/* Begins a group in parentheses. name is NULL if the group does not capture. */
static void open_pattern_group(struct compilation *c, const char *name, unsigned flags)
{
	struct pattern *p = c->p;
	struct open_group g = { c->count, c->count, name ? (int)p->group_count : -1, c->flags };

	if (c->depth == PATTERN_GROUPS_MAX || g.number == PATTERN_GROUPS_MAX) {
		c->fault = "it has too many groups";
		return;
	}
	if (name) {
		p->names = arena_grow(c->arena, (void *)p->names, p->group_count, sizeof(name));
		p->names[p->group_count++] = name;
		emit_instruction(c, OP_SAVE, 2 * g.number, 0);
		g.alternative = c->count;
	}
	c->groups[c->depth++] = g;
	c->flags = flags;
	c->atom = -1;
}

static void close_pattern_group(struct compilation *c)
{
	const struct open_group *g = &c->groups[--c->depth];

	for (int i = g->start; i < c->count; i++)
		if (c->code[i].op == OP_JUMP && !c->code[i].x)
			c->code[i].x = (int16_t)(c->count - i);
	if (g->number >= 0)
		emit_instruction(c, OP_SAVE, 2 * g->number + 1, 0);
	c->flags = g->outer_flags;
	c->atom = g->start;
}

static void begin_alternative(struct compilation *c)
{
	struct open_group *g = &c->groups[c->depth - 1];

	insert_instruction(c, g->alternative, OP_BRANCH, 1, c->count - g->alternative + 2);
	emit_instruction(c, OP_JUMP, 0, 0);
	g->alternative = c->count;
	c->atom = -1;
}

static size_t count_name_bytes(struct slice text)
{
	size_t n = 0;

	while (n < text.len && (ascii_is_alnum(text.data[n]) || text.data[n] == '_'))
		n++;
	return n;
}

/* Reads what follows "(?". The flags m and s concern line breaks, which our texts do not have. */
static void compile_group_options(struct compilation *c)
{
	unsigned flags = c->flags;
	int is_cleared = 0, byte;

	if (skip_pattern_text(c, "P<") || skip_pattern_text(c, "<")) {
		struct slice name = { c->rest.data, count_name_bytes(c->rest) };

		c->rest = slice_skip(c->rest, name.len);
		open_pattern_group(c, arena_str(c->arena, name), flags);
		if (!name.len || !skip_pattern_text(c, ">"))
			c->fault = "it looks behind, or a group has a bad name";
		return;
	}
	for (byte = cut_pattern_byte(c); byte && strchr("imsU-", byte);
	     byte = cut_pattern_byte(c)) {
		unsigned flag = byte == 'i' ? PATTERN_NOCASE : 0;

		flag |= byte == 'U' ? UNGREEDY : 0;
		is_cleared |= byte == '-';
		flags = is_cleared ? flags & ~flag : flags | flag;
	}
	c->atom = -1;
	if (byte == ':')
		open_pattern_group(c, NULL, flags);
	else if (byte == ')')
		c->flags = flags;
	else
		c->fault = "it looks ahead, or has an unknown flag";
}

/* Reads a repeat, if one follows. Any other "{" is a character. */
static int read_repeat_counts(struct compilation *c, uint64_t *min, uint64_t *max)
{
	struct slice rest = c->rest, high, low;

	*min = slice_has_prefix(rest, "+") != 0;
	*max = slice_has_prefix(rest, "?") ? 1 : ENDLESS;
	if (skip_pattern_text(c, "*") || skip_pattern_text(c, "+") || skip_pattern_text(c, "?"))
		return 1;
	if (!slice_has_prefix(rest, "{"))
		return 0;
	high = slice_skip(slice_cut(&rest, '}'), 1);
	low = slice_cut(&high, ',');
	high = high.data ? high : low;
	if (!rest.data || slice_to_u64(low, UINT64_MAX, min) < 0 ||
	    (high.len && slice_to_u64(high, UINT64_MAX, max) < 0))
		return 0;
	if (*min > REPEAT_MAX || *max < *min || (high.len && *max > REPEAT_MAX))
		c->fault = "the counts of a repeat must rise, up to 1000";
	c->rest = rest;
	return 1;
}

static void compile_pattern_repeat(struct compilation *c, int min, int max)
{
	int is_lazy = skip_pattern_text(c, "?") != !!(c->flags & UNGREEDY);
	int size = c->count - c->atom, is_endless = max == ENDLESS;
	int copies = is_endless ? min + !min : max;
	int end = c->atom + copies * size + copies - min + is_endless;

	if (c->atom < 0 || end > PATTERN_CODE_MAX) {
		c->fault = c->atom < 0 ? "a repeat has nothing before it" : "it is too long";
		return;
	}
	memcpy(c->copy, c->code + c->atom, (size_t)size * sizeof(*c->code));
	c->count = c->atom;
	for (int i = 0; i < copies; i++) {
		int skip = end - c->count;

		if (i >= min)
			emit_instruction(c, OP_BRANCH, is_lazy ? skip : 1, is_lazy ? 1 : skip);
		memcpy(c->code + c->count, c->copy, (size_t)size * sizeof(*c->code));
		c->count += size;
	}
	if (is_endless)
		emit_instruction(c, OP_BRANCH, is_lazy ? 1 : -size, is_lazy ? -size : 1);
	c->atom = -1;
}

static void compile_next_part(struct compilation *c)
{
	static const char places[][2][3] = { { "^", "A" },   { "$", "z" },   { "\\A", "A" },
					     { "\\z", "z" }, { "\\b", "b" }, { "\\B", "B" } };
	uint64_t min, max;

	for (size_t i = 0; i < sizeof(places) / sizeof(*places); i++)
		if (skip_pattern_text(c, places[i][0])) {
			c->atom = c->count;
			emit_instruction(c, OP_PLACE, places[i][1][0], 0);
			return;
		}
	if (skip_pattern_text(c, "(?")) {
		compile_group_options(c);
	} else if (skip_pattern_text(c, "(")) {
		open_pattern_group(c, "", c->flags);
	} else if (skip_pattern_text(c, ")")) {
		close_pattern_group(c);
	} else if (skip_pattern_text(c, "|")) {
		begin_alternative(c);
	} else if (!read_repeat_counts(c, &min, &max)) {
		compile_pattern_atom(c);
	} else if (!c->fault) {
		compile_pattern_repeat(c, (int)min, (int)max);
	}
}

const char *pattern_compile(struct arena *a, struct slice expression, unsigned flags,
			    const struct pattern **pattern)
{
	struct compilation *c = mem_resize(NULL, sizeof(*c));
	struct pattern *p = arena_new(a, sizeof(*p));
	const char *fault;

	memset(c, 0, offsetof(struct compilation, code));
	c->p = p;
	c->arena = a;
	c->rest = expression;
	if (flags & PATTERN_WHOLE)
		emit_instruction(c, OP_PLACE, 'A', 0);
	open_pattern_group(c, "", flags & PATTERN_NOCASE);
	while (c->rest.len && c->depth && !c->fault)
		compile_next_part(c);
	if (c->depth != 1 && !c->fault)
		c->fault = "its parentheses do not pair";
	if (!c->fault)
		close_pattern_group(c);
	if (flags & PATTERN_WHOLE)
		emit_instruction(c, OP_PLACE, 'z', 0);
	emit_instruction(c, OP_MATCH, 0, 0);
	fault = c->fault;
	p->code = arena_array(a, (size_t)c->count, sizeof(*p->code));
	for (int i = 0; i < c->count; i++) {
		p->code[i] = c->code[i];
		if (p->code[i].op == OP_BRANCH)
			p->code[i].branch = (uint16_t)p->branch_count++;
	}
	mem_free(c);
	if (!fault)
		*pattern = p;
	return fault;
}

/* ---- searching ---- */

/* A backtracking step: after a failure, continue at `at` with instruction pc; or, if pc < 0,
 * restore the saved start or end of a capturing group. */
struct way_back {
	int32_t pc, at;
};

struct pattern_search {
	const struct pattern *p;
	struct slice text;
	uint8_t *tried; /* a row for each place in the text, with a bit for each branch */
	size_t row_bytes;
	struct way_back *ways;
	uint32_t way_count, way_room;
	int32_t steps_left;
	int32_t marks[2 * PATTERN_GROUPS_MAX]; /* starts and ends of the groups, or -1 */
};

static void open_pattern_search(struct pattern_search *s, const struct pattern *p,
				struct slice text)
{
	int fits;

	*s = (struct pattern_search){ .p = p, .text = text, .row_bytes = p->branch_count / 8 + 1 };
	fits = text.len < TRIED_BITS_MAX / 8 / s->row_bytes;
	s->tried = mem_new(fits ? (text.len + 1) * s->row_bytes : 0);
	s->steps_left = fits ? PATTERN_STEPS_MAX : 0;
}

static void close_pattern_search(struct pattern_search *s)
{
	mem_free(s->tried);
	mem_free(s->ways);
}

static void push_way_back(struct pattern_search *s, int32_t pc, int32_t at)
{
	if (s->way_count == s->way_room) {
		s->way_room = 2 * s->way_room + 128;
		s->ways = mem_resize(s->ways, s->way_room * sizeof(*s->ways));
	}
	s->ways[s->way_count++] = (struct way_back){ pc, at };
}

static bool is_at_place(struct slice text, size_t at, int place)
{
	int before, after;

	if (place == 'A' || place == 'z')
		return at == (place == 'A' ? 0 : text.len);
	before = at && count_name_bytes((struct slice){ text.data + at - 1, 1 });
	after = at < text.len && count_name_bytes((struct slice){ text.data + at, 1 });
	return (before != after) == (place == 'b');
}

/* Runs the code, taking the first choice of each branch. Returns 1 at a match, and 0 at a failure
 * or when the steps are used up. */
static int follow_way(struct pattern_search *s, int32_t pc, int32_t at)
{
	for (int goes_on = 1; goes_on && s->steps_left > 0; s->steps_left--) {
		const struct instruction *in = &s->p->code[pc];
		int byte = (size_t)at < s->text.len ? (uint8_t)s->text.data[at] : -1;
		uint8_t *row = s->tried + (size_t)at * s->row_bytes;

		switch ((enum opcode)in->op) {
		case OP_BYTE:
			goes_on = byte == in->x || byte == in->y;
			at++;
			break;
		case OP_SET:
			goes_on = byte >= 0 && has_set_byte(s->p->sets[in->x], byte);
			at++;
			break;
		case OP_BRANCH:
			goes_on = !has_set_byte(row, in->branch);
			row[in->branch >> 3] |= (uint8_t)(1 << (in->branch & 7));
			if (goes_on)
				push_way_back(s, pc + in->y, at);
			pc += in->x - 1;
			break;
		case OP_JUMP:
			pc += in->x - 1;
			break;
		case OP_SAVE:
			push_way_back(s, -1 - in->x, s->marks[in->x]);
			s->marks[in->x] = at;
			break;
		case OP_PLACE:
			goes_on = is_at_place(s->text, (size_t)at, in->x);
			break;
		case OP_MATCH:
			return 1;
		}
		pc++;
	}
	return 0;
}

/* Finds the first match at or after `from`, and leaves it in s->marks. Returns 1, 0 or ERR_LIMIT.
 * Branches that an earlier search has tried beyond its match's end have failed, so they stay marked
 * as tried. */
static int find_next_match(struct pattern_search *s, size_t from)
{
	if (s->steps_left <= 0)
		return ERR_LIMIT;
	memset(s->marks, 0xff, 2 * (size_t)s->p->group_count * sizeof(*s->marks));
	memset(s->tried + from * s->row_bytes, 0, s->row_bytes);
	for (size_t at = from; at <= s->text.len && s->steps_left > 0; at++) {
		s->way_count = 0;
		push_way_back(s, 0, (int32_t)at);
		while (s->way_count) {
			struct way_back w = s->ways[--s->way_count];

			if (w.pc < 0)
				s->marks[-1 - w.pc] = w.at;
			else if (follow_way(s, w.pc, w.at))
				return 1;
		}
	}
	return s->steps_left > 0 ? 0 : ERR_LIMIT;
}

int pattern_matches(const struct pattern *p, struct slice text)
{
	struct pattern_search s;
	int found;

	open_pattern_search(&s, p, text);
	found = find_next_match(&s, 0);
	close_pattern_search(&s);
	return found;
}

static struct slice find_group_text(const struct pattern_search *s, struct slice name)
{
	uint64_t number = 0;

	if (slice_to_u64(name, UINT64_MAX, &number) < 0)
		while (number < s->p->group_count &&
		       (!slice_is(name, s->p->names[number]) || s->marks[2 * number] < 0))
			number++;
	if (number >= s->p->group_count || s->marks[2 * number] < 0)
		return SLICE("");
	return (struct slice){ s->text.data + s->marks[2 * number],
			       (size_t)(s->marks[2 * number + 1] - s->marks[2 * number]) };
}

static void expand_replacement(struct pattern_search *s, struct slice rest, struct buf *out)
{
	s->steps_left -= (int32_t)(rest.len & 0xfffff);
	for (buf_add_slice(out, slice_cut(&rest, '$')); rest.data;
	     buf_add_slice(out, slice_cut(&rest, '$'))) {
		size_t brace = slice_has_prefix(rest, "{") != 0;
		struct slice name = { rest.data + brace,
				      count_name_bytes(slice_skip(rest, brace)) };

		if (!name.len ||
		    (brace && !slice_has_prefix(slice_skip(rest, name.len + 1), "}"))) {
			buf_add_char(out, '$');
			rest = slice_skip(rest, slice_has_prefix(rest, "$") != 0);
			continue;
		}
		buf_add_slice(out, find_group_text(s, name));
		rest = slice_skip(rest, name.len + 2 * brace);
	}
}

int pattern_replace(const struct pattern *p, struct slice text, struct slice replacement,
		    struct buf *out)
{
	size_t copied = 0;
	int found = 1, has_matched = 0;
	struct pattern_search s;

	text = text.len ? text : SLICE("");
	open_pattern_search(&s, p, text);
	for (size_t from = 0; from <= text.len && !out->failed;) {
		size_t end;

		found = find_next_match(&s, from);
		if (found <= 0)
			break;
		end = (size_t)s.marks[1];
		buf_add(out, text.data + copied, (size_t)s.marks[0] - copied);
		if (end > copied ||
		    !has_matched) /* an empty match right after a match is skipped */
			expand_replacement(&s, replacement, out);
		has_matched = 1;
		copied = end;
		from = end + (end == from);
	}
	buf_add_slice(out, slice_skip(text, copied));
	close_pattern_search(&s);
	return found < 0 || out->failed ? ERR_LIMIT : has_matched;
}
