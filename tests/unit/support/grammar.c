/* Implements grammar.h. */
#include "grammar.h"

static const char wrong_values[] =
	"null|-1|65536|10001|9223372036854775807|-9223372036854775808|"
	"18446744073709551615|1e99|0.5|''|'='|'{{'|'%s%n'|'\\u0000'|'../..'|[]|[null]|[{}]|['']|{}|"
	"{'':''}|true";

void grammar_add_one_of(struct grammar *g, const char *values)
{
	struct slice rest = slice_of(values), chosen = rest;

	for (uint64_t n = 1; rest.data; n++) {
		struct slice one = slice_cut(&rest, '|');

		if (rng_chance(&g->rng, 1, n))
			chosen = one;
	}
	for (size_t i = 0; i < chosen.len; i++)
		buf_add_char(&g->text, chosen.data[i] == '\'' ? '"' : chosen.data[i]);
}

static const char *values_of_field(const struct field *f)
{
	static const char *const by_kind[] = {
		[FIELD_STRING] = "'x'|'1'",
		[FIELD_STRINGS] = "['x']|['1','2']",
		[FIELD_BOOL] = "true|false",
		[FIELD_BOOL_OPT] = "true|false",
		[FIELD_I64] = "0|5000000|1000000000",
		[FIELD_I64_OPT] = "0|1000000000",
		[FIELD_U64] = "0|1|2|80",
		[FIELD_U64_OPT] = "0|1|2|3",
		[FIELD_NANO] = "0|0.5|1",
		[FIELD_TIME] = "null",
		[FIELD_LABELS] = "{'a':'b'}",
		[FIELD_RAW] = "{}|{'a':[1]}",
	};

	return by_kind[f->kind];
}

/* Returns the first rule that matches the field, or else the empty rule at the end. */
static const struct grammar_rule *find_rule(const struct grammar *g, const struct table *table,
					    const struct field *f)
{
	const struct grammar_rule *r = g->rules;

	for (; r->field; r++) {
		struct slice name = slice_of(r->field);

		if (slice_is(name, f->name) ||
		    (slice_is(slice_cut(&name, '.'), table->name) && slice_is(name, f->name)))
			break;
	}
	return r;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tables */
static void add_random_value(struct grammar *g, const struct field *f, const struct grammar_rule *r)
{
	uint64_t n = 0;

	if (g->one_wrong_in && rng_chance(&g->rng, 1, g->one_wrong_in)) {
		grammar_add_one_of(g, wrong_values);
	} else if (r->add) {
		r->add(g);
	} else if (f->kind == FIELD_LIST) {
		buf_add_char(&g->text, '[');
		while (rng_chance(&g->rng, g->more_in_five, 5)) {
			buf_add_str(&g->text, n++ ? "," : "");
			grammar_add_object(g, f->table);
		}
		buf_add_char(&g->text, ']');
	} else if (f->kind == FIELD_STRUCT || f->kind == FIELD_POINTER) {
		grammar_add_object(g, f->table);
	} else if (f->kind == FIELD_ENUM) {
		while (f->names[n])
			n++;
		buf_printf(&g->text, "\"%s\"", f->names[rng_below(&g->rng, n)]);
	} else {
		grammar_add_one_of(g, r->values ? r->values : values_of_field(f));
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tables */
void grammar_add_object(struct grammar *g, const struct table *table)
{
	int n = 0;

	if (table->fields->name && !*table->fields->name) {
		add_random_value(g, table->fields, find_rule(g, table, table->fields));
		return;
	}
	buf_add_char(&g->text, '{');
	for (const struct field *f = table->fields; f->name; f++) {
		const struct grammar_rule *r = find_rule(g, table, f);

		if (!rng_chance(&g->rng, r->percent ? r->percent : g->percent, 100))
			continue;
		buf_printf(&g->text, "%s\"%s\":", n++ ? "," : "", f->name);
		add_random_value(g, f, r);
	}
	buf_add_char(&g->text, '}');
}
