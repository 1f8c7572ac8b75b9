/* Every field, enum value, object kind and label has a line in tests/golden/schema.txt, which
 * begins with its level. The code treats all levels up to LEVEL_OLDEST as one. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/state/state.h"
#include "applets/lib/routes/route.h"
#include "crypt/sha256.h"
#include "io/file.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/settings.h"
#include "unit.h"

#define SCHEMA_PATH "tests/golden/schema.txt"

enum { SCHEMA_MAX = 1 << 20, TABLES_MAX = 256 };

/* The SHA-256 of each released level's lines. Add one with each release that has a new level; never
 * change one. */
static const char *const released[] = {
	[1] = "a6f9af89eb44bf801352c94b63e34614fea12ca0f00d3bdce02eecba4738e3a4",
	[2] = "b906121c5b5c54c901fe39070d24fe682d61ad5be92d0823a0bc91bb8c469050",
	[3] = "3b77d846c995745103912113b4b9e375eca223d76b54c6441d4c0916c1b6b997",
	[4] = "1c6c4ad9b248fccac124d003a1fec393cbff57178cad288ac445087271193267",
	[5] = "1adc69de1283200480f7404ceaa69bbc5638fecaf1b876203a00dcd1ef7586a4",
	[6] = "4d61167f9d8c7c983dec266a5783922aa5ed7d9a73979e4abbfd8dd869767b24",
	[7] = "46a9a8905cfcefe174b8fd0692a16c32950791d034ffae2269b45c6880b123e0",
};
_Static_assert(sizeof(released) / sizeof(*released) >= LEVEL_OWN, "only the last level is open");

struct schema {
	struct arena arena;
	struct strings lines;
	const struct table *tables[TABLES_MAX];
	uint8_t levels[TABLES_MAX]; /* for each table, the lowest level at which it is used */
	uint32_t table_count;
	/* the number of leading tables that are stored; the others are only sent */
	uint32_t stored_count;
};

static void list_line(struct schema *s, uint32_t level, const char *text)
{
	level = level > LEVEL_OLDEST ? level : LEVEL_OLDEST;
	s->lines =
		strings_with(&s->arena, &s->lines, arena_printf(&s->arena, "%u %s", level, text));
}

static uint32_t higher_level(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tables */
static void reach_table(struct schema *s, const struct table *table, uint32_t level)
{
	uint32_t i = 0;

	while (i < s->table_count && s->tables[i] != table)
		i++;
	if (i < s->table_count && s->levels[i] <= level)
		return;
	CHECK(i < TABLES_MAX);
	s->table_count += i == s->table_count;
	s->tables[i] = table;
	s->levels[i] = (uint8_t)level;
	for (const struct field *f = table->fields; f->name || f->table; f++) {
		if (f->kind != FIELD_ENUM && f->table)
			reach_table(s, f->table, higher_level(level, level_of_field(f)));
	}
}

static const char *word_of_bit(unsigned bits, unsigned bit, const char *word)
{
	return bits & bit ? word : "";
}

/* Lists the lines of one field. `level` is the level of its table. */
static void list_field(struct schema *s, const struct table *table, const struct field *f,
		       uint32_t level)
{
	static const char *const kinds[] = {
		[FIELD_STRING] = "string", [FIELD_BOOL] = "bool",	[FIELD_BOOL_OPT] = "bool?",
		[FIELD_I64] = "i64",	   [FIELD_I64_OPT] = "i64?",	[FIELD_U64] = "u64",
		[FIELD_U64_OPT] = "u64?",  [FIELD_NANO] = "nano",	[FIELD_TIME] = "time",
		[FIELD_ENUM] = "enum",	   [FIELD_STRINGS] = "strings", [FIELD_LABELS] = "labels",
		[FIELD_STRUCT] = "struct", [FIELD_POINTER] = "struct?", [FIELD_LIST] = "list",
		[FIELD_FLAT] = "flat",	   [FIELD_RAW] = "raw",
	};
	const struct table *inner = f->kind == FIELD_ENUM ? NULL : f->table;
	const char *name = arena_printf(&s->arena, "%s.%s", table->name, f->name ? f->name : "");

	list_line(s, higher_level(level, level_of_field(f)),
		  arena_printf(&s->arena, "field %s %s%s%s%s%s%s", name, kinds[f->kind],
			       inner ? " " : "", inner ? inner->name : "",
			       word_of_bit(f->flags, FIELD_INTERNAL, " internal"),
			       word_of_bit(f->flags, FIELD_HIDDEN, " hidden"),
			       word_of_bit(f->flags, FIELD_CARRIED, " carried")));
	for (int i = 0; f->kind == FIELD_ENUM && f->names[i]; i++)
		list_line(s, higher_level(level, level_of_value(f, i)),
			  arena_printf(&s->arena, "value %s \"%s\"%s", name, f->names[i],
				       i ? "" : " default"));
	/* Without the table's `extra`, an older manager would drop the field. */
	CHECK(!(f->flags & FIELD_CARRIED) || table->extra != TABLE_NO_EXTRA);
}

static void add_labels(struct schema *s)
{
	for (const struct label_setting *l = settings_table; l->name; l++) {
		list_line(s, l->level,
			  arena_printf(&s->arena, "label %s%s%s%s%s%s", l->name,
				       word_of_bit(l->places, SETTING_OF_INTERFACE, " interface"),
				       word_of_bit(l->places, SETTING_OF_SERVICE, " service"),
				       word_of_bit(l->places, SETTING_OF_CONTAINER, " container"),
				       word_of_bit(l->places, SETTING_OF_NODE, " node"),
				       word_of_bit(l->places, SETTING_OF_SWARM, " swarm")));
		for (int i = 0; l->type == SETTING_RUN && i < RUN_IDS; i++)
			list_line(s, i == RUN_UMASK ? RUN_UMASK_LEVEL : l->level,
				  arena_printf(&s->arena, "label %s%s container", l->name,
					       run_options[i].name));
		for (int i = 0; l->choices && l->choices[i]; i++)
			list_line(
				s, settings_level(l, l->choices[i]),
				arena_printf(&s->arena, "value %s \"%s\"", l->name, l->choices[i]));
	}
	for (int i = 0; route_options[i].name; i++) {
		const struct option *o = &route_options[i];

		list_line(s, level_of_route_setting(slice_of(o->name)),
			  arena_printf(&s->arena, "route %s", o->name));
		for (int k = 0; o->choices && o->choices[k]; k++)
			list_line(
				s, LEVEL_OLDEST,
				arena_printf(&s->arena, "route %s \"%s\"", o->name, o->choices[k]));
	}
}

static void list_schema(struct schema *s)
{
	*s = (struct schema){ 0 };
	arena_init(&s->arena);
	for (int kind = 0; kind < OBJECT_KINDS; kind++) {
		const struct table *table = object_table((enum object_kind)kind);

		list_line(s, LEVEL_OLDEST,
			  arena_printf(&s->arena, "kind %s %s", object_kind_names[kind],
				       table->name));
		reach_table(s, table, LEVEL_OLDEST);
	}
	s->stored_count = s->table_count;
	reach_table(s, &session_order_table, LEVEL_OLDEST);
	reach_table(s, &session_report_table, LEVEL_OLDEST);
	for (uint32_t i = 0; i < s->table_count; i++) {
		for (const struct field *f = s->tables[i]->fields; f->name || f->table; f++)
			list_field(s, s->tables[i], f, s->levels[i]);
	}
	add_labels(s);
	strings_sort(&s->lines);
}

static struct strings read_golden_lines(struct arena *a)
{
	struct strings lines = { 0 };
	struct buf text;

	buf_init(&text, SCHEMA_MAX);
	(void)file_read(SCHEMA_PATH, SCHEMA_MAX, &text, NULL); /* on failure, the list is empty */
	for (struct slice rest = buf_slice(&text); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		if (line.len && line.data[0] != '#')
			lines = strings_with(a, &lines, arena_str(a, line));
	}
	buf_done(&text);
	strings_sort(&lines);
	return lines;
}

/* Returns true for the line of a field or value that is only sent, and never stored. */
static bool is_of_message(const struct schema *s, struct slice line)
{
	const struct slice kind = slice_cut(&line, ' '), table = slice_cut(&line, '.');

	if (!slice_is(kind, "field") && !slice_is(kind, "value"))
		return false;
	if (slice_is(table, "swarmbox")) /* a label's value */
		return false;
	for (uint32_t i = 0; i < s->stored_count; i++) {
		if (slice_is(table, s->tables[i]->name))
			return false;
	}
	return true;
}

/* Returns the file's lines as the code would list them. A message may drop fields that only
 * releases below LEVEL_OLDEST needed; stored data may drop nothing. */
static struct strings expect_lines(struct schema *s, const struct strings *file)
{
	struct strings lines = { 0 };

	for (uint32_t i = 0; i < file->count; i++) {
		struct slice rest = slice_of(file->items[i]);
		const char *line = file->items[i];
		uint64_t level = 0;

		(void)slice_to_u64(slice_cut(&rest, ' '), LEVEL_MAX, &level);
		if (level <= LEVEL_OLDEST && strstr(line, " carried"))
			rest.len -= strlen(" carried");
		if (level <= LEVEL_OLDEST)
			line = arena_printf(&s->arena, "%d %.*s", LEVEL_OLDEST, SLICE_ARGS(rest));
		if (level >= LEVEL_OLDEST || strings_have(&s->lines, line) ||
		    !is_of_message(s, rest))
			lines = strings_with(&s->arena, &lines, line);
	}
	strings_sort(&lines);
	return lines;
}

/* Prints what differs between two sorted lists, and returns the number of such lines. */
static uint32_t print_differences(const struct strings *code, const struct strings *file)
{
	uint32_t i = 0, k = 0, count = 0;

	while (i < code->count || k < file->count) {
		int order = i == code->count ? 1 : -1;

		if (i < code->count && k < file->count)
			order = strcmp(code->items[i], file->items[k]);
		if (order)
			printf(SCHEMA_PATH " %s: %s\n",
			       order < 0 ? "lacks" : "has, but the code lacks",
			       order < 0 ? code->items[i] : file->items[k]);
		count += order != 0;
		i += order <= 0;
		k += order >= 0;
	}
	return count;
}

TEST(the_golden_schema_lists_what_the_code_has)
{
	struct strings golden;
	struct schema s;
	uint32_t differences;

	list_schema(&s);
	golden = read_golden_lines(&s.arena);
	golden = expect_lines(&s, &golden);
	differences = print_differences(&s.lines, &golden);
	arena_done(&s.arena);
	CHECK_INT(differences, 0);
}

TEST(a_released_level_never_changes)
{
	for (uint32_t level = LEVEL_FIRST; level < sizeof(released) / sizeof(*released); level++) {
		uint8_t hash[SHA256_LEN];
		char sum[SHA256_HEX];
		struct schema s;
		struct buf text;

		arena_init(&s.arena);
		s.lines = read_golden_lines(&s.arena);
		buf_init(&text, SCHEMA_MAX);
		for (uint32_t i = 0; i < s.lines.count; i++) {
			if (slice_has_prefix(slice_of(s.lines.items[i]),
					     arena_printf(&s.arena, "%u ", level)))
				buf_printf(&text, "%s\n", s.lines.items[i]);
		}
		sha256(buf_slice(&text), hash);
		sha256_hex(hash, sum);
		buf_done(&text);
		arena_done(&s.arena);
		if (strcmp(sum, released[level]) != 0)
			printf("level %u is released: give what is new a higher level, and remove "
			       "nothing (applets/lib/model/level.h)\n",
			       level);
		CHECK_STR(sum, released[level]);
	}
}

TEST(nothing_has_a_level_above_the_binarys)
{
	uint64_t highest = 0;
	struct schema s;

	list_schema(&s);
	for (uint32_t i = 0; i < s.lines.count; i++) {
		struct slice rest = slice_of(s.lines.items[i]);
		uint64_t level = 0;

		(void)slice_to_u64(slice_cut(&rest, ' '), LEVEL_MAX,
				   &level); /* list_line wrote it */
		highest = level > highest ? level : highest;
	}
	arena_done(&s.arena);
	CHECK_INT(highest, LEVEL_OWN);
}
