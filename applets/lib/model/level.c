/* Implements level.h. The walk follows the static tables, which contain no cycle. */
#include "applets/lib/model/level.h"
#include <string.h>
#include "applets/lib/model/hooks.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/settings.h"
#include "model_private.h"

uint32_t level_of_number(uint64_t number)
{
	if (number > LEVEL_MAX)
		return LEVEL_MAX;
	return number ? (uint32_t)number : LEVEL_FIRST;
}

uint32_t level_of_field(const struct field *f)
{
	const uint32_t level = f->flags >> FIELD_LEVEL_SHIFT;

	return level ? level : LEVEL_OLDEST;
}

uint32_t level_of_value(const struct field *f, int value)
{
	uint32_t of_value = f->levels ? f->levels[value] : 0;

	return of_value > level_of_field(f) ? of_value : level_of_field(f);
}

static void raise_need(struct level_need *need, uint32_t level, const char *what)
{
	if (level > need->level)
		*need = (struct level_need){ level, what };
}

uint32_t level_of_route_setting(struct slice key)
{
	for (struct slice rest = SLICE(ROUTE_NEWER_KEYS); rest.len;)
		if (slice_equal(slice_cut(&rest, ','), key))
			return LEVEL_OWN;
	return LEVEL_OLDEST;
}

/* Returns the feature level that a list of route settings, "KEY=VALUE,...", needs. */
static uint32_t level_of_route_defaults(struct slice list)
{
	while (list.len) {
		struct slice item = slice_cut(&list, ',');
		const uint32_t level = level_of_route_setting(slice_trim(slice_cut(&item, '=')));

		if (level > LEVEL_OLDEST)
			return level;
	}
	return LEVEL_OLDEST;
}

/* Returns the feature level that a label needs because of its value or the end of its key, which
 * settings_table cannot express; or 0. */
static uint32_t level_of_newer_label(const struct label_setting *s, const struct label *l)
{
	if (s->type == SETTING_ROUTES)
		return level_of_route_setting(slice_of(strrchr(l->key, '.') + 1));
	if (strcmp(l->key, ROUTE_DEFAULTS_LABEL) == 0)
		return level_of_route_defaults(slice_of(l->value));
	if (strcmp(l->key, HOOKS_LABEL) == 0 && strstr(l->value, "\"" HOOK_OVERRIDES "\""))
		return HOOK_OVERRIDES_LEVEL;
	return strcmp(l->key, RUN_PREFIX "umask") == 0 ? RUN_UMASK_LEVEL : 0;
}

static void walk_labels(const struct labels *labels, struct level_need *need)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		const struct label_setting *s = settings_find(labels->items[i].key, ~0U);

		if (!s)
			continue;
		raise_need(need, settings_level(s, labels->items[i].value), labels->items[i].key);
		raise_need(need, level_of_newer_label(s, &labels->items[i]), labels->items[i].key);
	}
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the tables */
static void walk_struct(const struct table *table, const char *in, struct level_need *need)
{
	for (const struct field *f = table->fields; f->name || f->table; f++) {
		const void *at = in + f->offset;
		const struct list *list = at;

		if ((f->flags & FIELD_CARRIED) || model_is_empty(f, at))
			continue;
		raise_need(need, level_of_field(f), f->name);
		if (f->kind == FIELD_ENUM)
			raise_need(need, level_of_value(f, *(const int *)at),
				   f->names[*(const int *)at]);
		else if (f->kind == FIELD_LABELS)
			walk_labels(at, need);
		else if (f->kind == FIELD_STRUCT || f->kind == FIELD_FLAT)
			walk_struct(f->table, at, need);
		/* An optional struct is skipped if its pointer is NULL. */
		else if (f->kind == FIELD_POINTER && *(const char *const *)at)
			walk_struct(f->table, *(const char *const *)at, need);
		for (uint32_t i = 0; f->kind == FIELD_LIST && i < list->count; i++)
			walk_struct(f->table, (const char *)list->items + i * f->table->size, need);
	}
}

struct level_need level_needed(const struct table *table, const void *in)
{
	struct level_need need = { LEVEL_OLDEST, NULL };

	walk_struct(table, in, &need);
	return need;
}
