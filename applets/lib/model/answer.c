/* Implements answer.h, except for two functions that are in decode.c and encode.c. As in those
 * files, the recursion is bounded by the static tables. */
#include "applets/lib/model/answer.h"

static void fill_list(const struct table *table, const struct list *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		answer_fill_strings(table, (char *)all->items + i * table->size);
}

void answer_fill_strings(const struct table *table, void *in_out)
{
	for (const struct field *f = table->fields; f->name || f->table; f++) {
		void *at = (char *)in_out + f->offset;

		if (f->kind == FIELD_STRING && !*(const char **)at)
			*(const char **)at = "";
		else if (f->kind == FIELD_STRUCT || f->kind == FIELD_FLAT)
			answer_fill_strings(f->table, at);
		else if (f->kind == FIELD_POINTER && *(void **)at)
			answer_fill_strings(f->table, *(void **)at);
		else if (f->kind == FIELD_LIST)
			fill_list(f->table, at);
	}
}

void answer_decode(struct arena *a, const struct table *table, const struct json *node, void *out)
{
	/* Ignore the error: a value that cannot be read is treated as absent. */
	(void)model_decode_answer(a, table, node, out, nullptr);
	answer_fill_strings(table, out);
}

struct list answer_decode_list(struct arena *a, const struct table *table, const struct json *array)
{
	struct list all = { arena_array(a, json_count(array) + 1, table->size), 0 };

	for (const struct json *e = json_first(array); e; e = json_next(e))
		answer_decode(a, table, e, (char *)all.items + all.count++ * table->size);
	IF_TYPES_CHECKED(list_type_declare(&all, table));
	return all;
}

uint64_t *answer_number(struct arena *a, uint64_t value)
{
	uint64_t *copy = arena_new(a, sizeof(*copy));

	*copy = value;
	return copy;
}

const char *answer_name(struct arena *a, struct slice text)
{
	const struct json *name = nullptr;

	(void)json_parse(a, text, &name, nullptr); /* an absent member gives "" */
	return arena_str(a, json_string(name));
}
