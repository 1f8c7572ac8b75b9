/* `compose config --variables` and `--environment`. If a variable is used several times, the first
 * default is shown. */
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/config/compose_config.h"

struct used_variable {
	const char *name, *fallback, *alternate;
	int is_required;
};

static void note_used_variables(struct arena *a, struct slice text, struct map *all)
{
	for (struct interpolate_use use; interpolate_next(&text, &use);) {
		struct used_variable *v = map_get(all, use.name);

		if (!v) {
			v = arena_new(a, sizeof(*v));
			*v = (struct used_variable){ arena_str(a, use.name), "", "", 0 };
			map_set(all, use.name, v);
		}
		v->is_required |= use.kind == '?';
		if (use.kind == '-' && !*v->fallback)
			v->fallback = arena_str(a, use.text);
		if (use.kind == '+' && !*v->alternate)
			v->alternate = arena_str(a, use.text);
	}
}

static void find_used_variables(struct arena *a, const struct yaml *node, struct map *all)
{
	const struct yaml *parents[YAML_DEPTH_MAX + 1];
	unsigned depth = 0;

	while (node) {
		if (node->first) {
			parents[depth++] = node;
			node = node->first;
			continue;
		}
		note_used_variables(a, node->text, all);
		while (depth && !node->next)
			node = parents[--depth];
		node = node->next;
	}
}

static void write_variables_json(struct map *all, struct buf *out)
{
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	for (struct map_entry *e = map_first(all); e; e = map_next(e)) {
		const struct used_variable *v = e->value;

		json_put_object(&w, v->name);
		json_printf(&w, "'Name':%s,'DefaultValue':%s,'PresenceValue':%s", v->name,
			    v->fallback, v->alternate);
		json_put_bool(&w, "Required", v->is_required);
		json_close_object(&w);
	}
	json_close_object(&w);
}

static void write_variables_yaml(struct map *all, struct buf *out)
{
	struct json_writer w; /* a JSON string is valid YAML */

	for (struct map_entry *e = map_first(all); e; e = map_next(e)) {
		const struct used_variable *v = e->value;

		buf_printf(out, "%s:\n    name: %s\n    defaultvalue: ", v->name, v->name);
		json_begin(&w, out);
		json_write_str(&w, v->fallback);
		buf_add_str(out, "\n    presencevalue: ");
		json_begin(&w, out);
		json_write_str(&w, v->alternate);
		buf_printf(out, "\n    required: %s\n", v->is_required ? "true" : "false");
	}
}

static void write_variables_table(struct arena *a, struct map *all, struct buf *out)
{
	static const struct column columns[] = { { "NAME", "" },
						 { "REQUIRED", "" },
						 { "DEFAULT VALUE", "" },
						 { "ALTERNATE VALUE", "" } };
	struct rows rows;

	rows_init(&rows, a, columns, sizeof(columns) / sizeof(*columns));
	for (struct map_entry *e = map_first(all); e; e = map_next(e)) {
		const struct used_variable *v = e->value;
		const char *cells[] = { v->name, v->is_required ? "true" : "false", v->fallback,
					v->alternate };

		memcpy((void *)rows_add(&rows), (const void *)cells, sizeof(cells));
	}
	rows_write(&rows, ROWS_TABLE, out);
}

void variables_write(const struct project *p, struct buf *out)
{
	const struct config_options *o = p->cli->options;
	struct map all;

	map_init(&all);
	find_used_variables(p->cli->arena, p->stack.tree, &all);
	if (!o->format.given)
		write_variables_table(p->cli->arena, &all, out);
	else if (o->format.value == FORMAT_JSON)
		write_variables_json(&all, out);
	else
		write_variables_yaml(&all, out);
	map_done(&all);
}

void variables_write_environment(const struct project *p, struct buf *out)
{
	struct map all;

	/* The sources of variables are added in order of precedence: a later one overrides an
	 * earlier one. */
	map_init(&all);
	OBJECTS_EACH(label, v, &p->env_file_values)
		map_set(&all, slice_of(v->key), (void *)(uintptr_t)v->value);
	map_set(&all, SLICE("PWD"), (void *)(uintptr_t)p->cli->folder(p->cli));
	for (const char *const *entry = p->edge->environment; entry && *entry; entry++) {
		struct slice value = slice_of(*entry);
		const struct slice name = slice_cut(&value, '=');

		if (value.data)
			map_set(&all, name, (void *)(uintptr_t)value.data);
	}
	for (uint32_t i = 0; i < p->variables.count; i++)
		map_set(&all, slice_of(p->variables.items[i].key),
			(void *)(uintptr_t)p->variables.items[i].value);
	for (struct map_entry *e = map_first(&all); e; e = map_next(e))
		buf_printf(out, "%.*s=%s\n", SLICE_ARGS(e->key), (const char *)e->value);
	map_done(&all);
}
