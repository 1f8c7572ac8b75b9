/* See limits.h. */
#include <stdlib.h>
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/lib/flags/limits.h"

int limits_parse_ulimit(struct arena *a, const char *text, struct ulimit *out, struct errmsg *msg)
{
	const char *value;
	struct slice hard, soft;

	out->name = words_key(a, text, &value);
	hard = slice_of(value);
	soft = slice_cut(&hard, ':');
	if (!*out->name || slice_to_i64(soft, &out->soft) < 0 ||
	    (hard.data && slice_to_i64(hard, &out->hard) < 0))
		return errmsg_set(msg, ERR_INVALID, "\"%.*s\" is not name=soft[:hard]",
			SLICE_SHOWN(slice_of(text)));
	if (!hard.data)
		out->hard = out->soft;
	return 0;
}

static int compare_limits(const void *a, const void *b)
{
	const struct ulimit *x = a, *y = b;

	return strcmp(x->name, y->name);
}

void limits_sort(struct list *ulimits)
{
	if (ulimits->count)
		qsort(ulimits->items, ulimits->count, sizeof(struct ulimit), compare_limits);
}

int limits_parse_generic(struct arena *a, const char *text, struct generic_resource *out,
			 struct errmsg *msg)
{
	struct discrete_resource *r = arena_new(a, sizeof(*r));
	const char *value;

	r->kind = words_key(a, text, &value);
	if (!*r->kind || slice_to_i64(slice_of(value), &r->value) < 0 || r->value < 1)
		return errmsg_set(msg, ERR_INVALID, "\"%.*s\" is not KIND=COUNT",
			SLICE_SHOWN(slice_of(text)));
	*out = (struct generic_resource){ .discrete = r };
	return 0;
}

static const char *capability_name(struct arena *a, const char *text)
{
	char *name = arena_new(a, strlen(text) + sizeof("CAP_"));
	size_t n = slice_is_nocase(slice_of(text), "ALL") ||
		slice_is_nocase((struct slice){ text, strnlen(text, 4) }, "CAP_") ? 0 : 4;

	memcpy(name, "CAP_", n);
	for (; *text; text++)
		name[n++] = *text >= 'a' && *text <= 'z' ? (char)(*text - 'a' + 'A') : *text;
	return name;
}

struct strings limits_capabilities(struct arena *a, const struct strings *names)
{
	struct strings all = { arena_array(a, names->count, sizeof(char *)), names->count };
	uint32_t count = 0;

	for (uint32_t i = 0; i < all.count; i++)
		all.items[i] = capability_name(a, names->items[i]);
	if (strings_have(&all, "ALL")) {
		all.items[0] = "ALL";
		all.count = 1;
	}
	strings_sort(&all);
	for (uint32_t i = 0; i < all.count; i++)
		if (i == 0 || strcmp(all.items[i], all.items[count - 1]) != 0)
			all.items[count++] = all.items[i];
	all.count = count;
	return all;
}

struct strings limits_dropped(struct arena *a, const struct strings *add,
			      const struct strings *drop)
{
	struct strings out = { arena_array(a, drop->count, sizeof(char *)), 0 };

	for (uint32_t i = 0; i < drop->count; i++)
		if (!strings_have(add, drop->items[i]))
			out.items[out.count++] = drop->items[i];
	return out;
}
