/* Finds the variables that each service uses. See private.h.
 *
 * Variables are replaced before the files are merged, so each scalar keeps a list of the variables
 * that it has read. A value that a later file replaces takes its list with it. */
#include <string.h>
#include "applets/stack/load/private.h"

static void copy_variable_uses(struct loader *l, const struct variable_use *from)
{
	for (; from; from = from->next)
		load_note_variable(l, from->name, from->has_value);
}

/* Adds the lists of a node and of all below it to *l->uses. node may be NULL. */
static void gather_variable_uses(struct loader *l, const struct yaml *node)
{
	const struct yaml *parents[YAML_DEPTH_MAX + 1];
	unsigned depth = 0;

	while (node) {
		copy_variable_uses(l, node->note);
		if (node->first && depth <= YAML_DEPTH_MAX) {
			parents[depth++] = node;
			node = node->first;
			continue;
		}
		while (depth && !node->next)
			node = parents[--depth];
		node = depth ? node->next : nullptr;
	}
}

void variable_uses_inherit(struct loader *l, struct yaml *to, const struct yaml *from)
{
	const struct variable_use *uses = to->note;

	l->uses = &uses;
	gather_variable_uses(l, from);
	l->uses = nullptr;
	to->note = uses;
}

/* Returns the key in the top-level section to which an item of a service's list refers. */
static struct slice key_of_reference(const struct yaml *list, const struct yaml *item)
{
	const struct yaml *source = yaml_get(item, "source");
	struct slice text = source ? source->text : item->text;

	return list->type == YAML_MAP ? item->key : slice_cut(&text, ':');
}

static void gather_definition(struct loader *l, const char *section, struct slice key)
{
	const struct yaml *definition =
		yaml_get(yaml_get(l->stack->tree, section), arena_str(l->arena, key));
	const struct yaml *variable = yaml_get(definition, "environment");

	gather_variable_uses(l, definition);
	if (!variable)
		return;
	const char *name = arena_str(l->arena, variable->text);
	/* Also note a variable that only an included project's env file sets (see
	 * keep_payload_variables in extend.c). */
	const char *included = map_get(
		&l->variables, slice_of(arena_printf(l->arena, "%s=%s", variable->file, name)));

	if (!files_variable(l, name) && included)
		load_note_variable(l, name, *included != '\0');
}

static void gather_definitions(struct loader *l, const struct yaml *owner, const char *section)
{
	const struct yaml *list = yaml_get(owner, section);

	for (const struct yaml *item = list ? list->first : nullptr; item; item = item->next)
		gather_definition(l, section, key_of_reference(list, item));
}

/* Notes the variables from which the project's env file has composed the value of `name`. */
static void gather_ingredients(struct loader *l, const char *name)
{
	const struct strings *names =
		l->source->ingredients ? map_get(l->source->ingredients, slice_of(name)) : nullptr;

	for (uint32_t i = 0; names && i < names->count; i++)
		(void)files_variable(l, names->items[i]); /* reading a variable notes it as used */
}

void variable_uses_finish(struct loader *l, const struct yaml *service, struct stack_service *to)
{
	static const char *const sections[] = { "networks", "volumes", "secrets", "configs" };
	const struct yaml *steps = yaml_get(service, "pre_start");
	struct map found = {};

	gather_variable_uses(l, service);
	for (size_t i = 0; i < sizeof(sections) / sizeof(*sections); i++) {
		gather_definitions(l, service, sections[i]);
		for (const struct yaml *step = steps ? steps->first : nullptr; step;
		     step = step->next)
			gather_definitions(l, step, sections[i]);
	}
	gather_definitions(l, yaml_get(service, "build"), "secrets");
	if (!yaml_get(service, "networks") && !yaml_get(service, "network_mode"))
		gather_definition(l, "networks", SLICE("default"));
	while (*l->uses) {
		const struct variable_use *use = *l->uses;
		const struct variable_use *known = map_get(&found, slice_of(use->name));

		*l->uses = use->next;
		if (!known)
			gather_ingredients(l, use->name);
		if (!known || use->has_value)
			map_set(&found, slice_of(use->name), (void *)use);
	}
	for (struct map_entry *e = map_first(&found); e; e = map_next(e)) {
		const struct variable_use *use = e->value;

		load_string(l, use->has_value ? &to->set_variables : &to->unset_variables,
			    use->name);
	}
	map_done(&found);
}
