/* Finds settings that restrict a container, and refuses to drop them (lib/flags/key_class.h).
 *
 * A running project must still be able to stop and go down. So in Compose's dialect, a refusal is
 * stored as a struct stack_fault, and takes effect only when a command deploys the service. */
#include "applets/stack/load/private.h"

int restricting_refuse(struct loader *l, const struct yaml *at, const char *text)
{
	const char *line = arena_printf(l->arena, "%s: %s", load_place(l, at), text);

	if (!l->network)
		return load_defer(l, errmsg_set(l->msg, ERR_UNSUPPORTED, "%s", line), NULL, NULL);
	if (!l->network->refusal)
		l->network->refusal = line;
	return 0;
}

int restricting_check_network(struct loader *l, const struct network_entry *network)
{
	if (!network->refusal)
		return 0;
	return load_defer(l, errmsg_set(l->msg, ERR_UNSUPPORTED, "%s", network->refusal), NULL,
			  NULL);
}

static bool is_restricting_item(const struct key_class *class, const struct yaml *item)
{
	struct yaml plain = *item;
	int is_true = 0;

	if (item->type != YAML_SCALAR)
		return item->first && key_class_restricts(class, SLICE(""));
	if (yaml_is_null(item) || !item->text.len)
		return false;
	plain.plain = 1;
	if (yaml_to_bool(&plain, &is_true) == 0)
		return key_class_restricts(class, slice_of(is_true ? "true" : "false"));
	return key_class_restricts(class, item->text);
}

bool restricting_is_value(const struct key_class *class, const struct yaml *value)
{
	if (value->type != YAML_LIST)
		return is_restricting_item(class, value);
	for (const struct yaml *item = value->first; item; item = item->next) {
		if (is_restricting_item(class, item))
			return true;
	}
	return false;
}

const struct yaml *restricting_keep_items(struct loader *l, const struct key_class *class,
					  const struct yaml *value)
{
	if (value->type != YAML_LIST)
		return value;
	struct yaml *list = arena_new(l->arena, sizeof(*list)), **end = &list->first;

	*list = *value;
	list->first = nullptr;
	list->count = 0;
	for (const struct yaml *item = value->first; item; item = item->next) {
		if (!is_restricting_item(class, item)) {
			load_warn(l, item,
				  "\"%.*s\" is ignored: stacks do not apply "
				  "this value; " LOAD_COMPOSE_UP " applies it",
				  SLICE_SHOWN(item->text));
			continue;
		}
		*end = arena_new(l->arena, sizeof(**end));
		**end = *item;
		end = &(*end)->next;
		*end = nullptr;
		list->count++;
	}
	return list;
}

int restricting_refuse_key(struct loader *l, const struct key *row, const struct yaml *value)
{
	struct arena *a = l->arena;
	const char *instead = row->use.class.instead;
	const bool has_other_command = row->load && row->use.support != SUPPORT_VOID;
	const char *remedy = has_other_command ? "deploy with " LOAD_COMPOSE_UP : "remove it";

	if (instead)
		remedy = arena_printf(a, "%s, or %s", instead, remedy);
	else if (has_other_command)
		remedy = arena_printf(a, "%s, or remove it", remedy);
	return restricting_refuse(l, value,
				  arena_printf(a, "\"%.*s\" restricts, but %s would drop it: %s",
					       SLICE_ARGS(value->key),
					       has_other_command ? "a stack" : "swarmbox", remedy));
}

int restricting_check_options(struct loader *l, enum driver_opts_place place,
			      const struct yaml *options)
{
	int err = 0;

	if (!options)
		return 0;
	load_enter(l, options->key);
	for (const struct yaml *e = options->first; e && err == 0; e = e->next) {
		const struct label option = { arena_str(l->arena, e->key),
					      arena_str(l->arena, e->text) };
		struct errmsg why = { "" };

		if (driver_opts_check(place, &option, &why) < 0)
			err = restricting_refuse(l, e, why.text);
	}
	load_leave(l);
	return err;
}
