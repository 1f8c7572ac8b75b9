/* What all files of the loader use: messages with their place, memory, and simple checks. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "applets/stack/load/job_tree.h"
#include "applets/stack/load/private.h"

/* ---- messages ------------------------------------------------------------------ */

/* The jobs have joined the services (job_tree.h). */
static bool is_in_job(const struct loader *l)
{
	return l->depth > 1 && slice_is(l->path[0], "services") &&
	       job_tree_is_job(map_get(&l->service_nodes, l->path[1]));
}

static void put_path(const struct loader *l, struct buf *out)
{
	const char *dot = "";

	for (unsigned i = 0; i < l->depth; i++) {
		if (l->path[i].len == 0)
			continue;
		buf_printf(out, "%s%.*s", dot,
			   SLICE_SHOWN(i == 0 && is_in_job(l) ? SLICE("jobs") : l->path[i]));
		dot = ".";
	}
	if (*dot)
		buf_add_str(out, ": ");
}

static const char *message_with_place(struct loader *l, const struct yaml *at, const char *text)
{
	struct buf out;
	char *line;

	buf_init(&out, (size_t)ERRMSG_MAX * 4);
	buf_printf(&out, "%s:%u:%u: ", at && at->file ? at->file : l->file, at ? at->line : 1,
		   at ? at->column : 1);
	put_path(l, &out);
	buf_add_str(&out, text);
	line = arena_str(l->arena, buf_slice(&out));
	buf_done(&out);
	return line;
}

int load_placed(struct loader *l, int err, const struct yaml *at)
{
	const char *line;

	if (!l->msg)
		return err;
	line = message_with_place(l, at, l->msg->text);
	return errmsg_set(l->msg, err, "%s", line);
}

int load_error(struct loader *l, int err, const struct yaml *at, const char *format, ...)
{
	char text[ERRMSG_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	return errmsg_set(l->msg, err, "%s", message_with_place(l, at, text));
}

int load_defer(struct loader *l, int err, const char *claim, const char *other)
{
	if (err == 0 || !l->source->defers_faults || !l->service ||
	    l->stack->faults.count == STACK_PORTS_MAX)
		return err;
	*(struct stack_fault *)load_item(l, &l->stack->faults, sizeof(struct stack_fault)) =
		(struct stack_fault){ l->service->key, claim, other,
				      arena_str(l->arena, slice_of(l->msg->text)) };
	return 0;
}

const char *load_place(struct loader *l, const struct yaml *at)
{
	struct slice line = slice_of(message_with_place(l, at, ""));

	line.len -= line.len < 2 ? 0 : 2;	/* ": " */
	return arena_str(l->arena, line);
}

int load_is_compose(const struct loader *l)
{
	return l->source->dialect == DIALECT_COMPOSE;
}

void load_note_variable(struct loader *l, const char *name, bool has_value)
{
	const size_t size = sizeof(struct variable_use) + strlen(name);

	if (!l->uses || !load_is_compose(l))
		return;
	/* At the limit, the next text fails the load. */
	l->text_left -= size < l->text_left ? size : l->text_left;
	if (!l->text_left)
		return;
	struct variable_use *use = arena_new(l->arena, sizeof(*use));

	*use = (struct variable_use){ arena_str(l->arena, slice_of(name)), has_value, *l->uses };
	*l->uses = use;
}

void load_add_warning(struct loader *l, const char *text)
{
	struct strings *all = &l->stack->warnings;
	struct errmsg line;

	if (all->count > STACK_WARNINGS_MAX)
		return;
	errmsg_set(&line, 0, "%s", all->count < STACK_WARNINGS_MAX ? text :
		   "more warnings than can be shown");
	load_string(l, all, arena_str(l->arena, slice_of(line.text)));
}

void load_warn(struct loader *l, const struct yaml *at, const char *format, ...)
{
	char text[ERRMSG_MAX];
	va_list args;

	if (l->stack->warnings.count > STACK_WARNINGS_MAX)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	load_add_warning(l, message_with_place(l, at, text));
}

void load_enter(struct loader *l, struct slice key)
{
	if (l->depth < YAML_DEPTH_MAX)
		l->path[l->depth] = key;
	l->depth++;
}

void load_leave(struct loader *l)
{
	l->depth--;
}

/* ---- memory -------------------------------------------------------------------- */

int load_spend(struct loader *l, const struct yaml *at, size_t n)
{
	if (n > l->text_left)
		return load_error(l, ERR_LIMIT, at, "the texts add up to more than %d bytes",
			STACK_TEXT_MAX);
	l->text_left -= n;
	return 0;
}

const char *load_copy(struct loader *l, const struct yaml *at, struct slice text)
{
	return load_spend(l, at, text.len + 1) < 0 ? NULL : arena_str(l->arena, text);
}

void *load_item(struct loader *l, struct list *list, size_t size)
{
	list->items = arena_grow(l->arena, list->items, list->count, size);
	return (char *)list->items + list->count++ * size;
}

void load_string(struct loader *l, struct strings *strings, const char *text)
{
	struct list list = { strings->items, strings->count };
	const char **item = load_item(l, &list, sizeof(*item));

	*item = text;
	*strings = (struct strings){ list.items, list.count };
}

const char *load_scoped(struct loader *l, struct slice name)
{
	return arena_printf(l->arena, "%s_%.*s", l->stack->name, SLICE_ARGS(name));
}

struct labels load_labels_of(struct loader *l, struct map *m)
{
	struct labels out = { NULL, 0 };

	if (m->count)
		out.items = arena_array(l->arena, m->count, sizeof(*out.items));
	for (struct map_entry *e = map_first(m); e; e = map_next(e))
		out.items[out.count++] = (struct label){
			arena_str(l->arena, e->key), e->value ? e->value : "",
		};
	map_done(m);
	return out;
}

struct labels load_stack_labels(struct loader *l, const struct labels *labels)
{
	return labels_with(l->arena, labels, STACK_LABEL, l->stack->name);
}

/* ---- checks --------------------------------------------------------------------- */

int load_fail_mistyped(struct loader *l, const struct yaml *at, const char *what,
		       const struct typos *meant)
{
	if (!meant->nearest.len || slice_equal(meant->nearest, meant->typed))
		return load_fail(l, at, "%s \"%.*s\"", what, SLICE_SHOWN(meant->typed));
	return load_fail(l, at, "%s \"%.*s\" (did you mean %.*s?)", what, SLICE_SHOWN(meant->typed),
			 SLICE_SHOWN(meant->nearest));
}

int load_fail_undefined(struct loader *l, const struct yaml *at, const char *what,
			struct slice name, const struct map *known)
{
	struct typos meant = { .typed = name };

	for (const struct map_entry *e = map_first(known); e; e = map_next(e))
		typos_offer(&meant, e->key);
	return load_fail_mistyped(l, at, what, &meant);
}

int load_fail_no_service(struct loader *l, const struct yaml *at, struct slice name)
{
	const struct list *all = &l->stack->details;
	struct typos meant = { .typed = name };

	if (strings_have(&l->stack->inactive, arena_str(l->arena, name)))
		return load_fail(l, at, "service \"%.*s\" is not active: choose its --profile",
				 SLICE_SHOWN(name));
	for (uint32_t i = 0; i < all->count; i++)
		typos_offer(&meant, slice_of(LIST_AT(all, struct stack_service, i)->key));
	return load_fail_mistyped(l, at, "there is no service", &meant);
}

int load_check_key(struct loader *l, const struct yaml *node)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
		"0123456789._-";

	if (node->key.len == 0 || node->key.len > LOAD_NAME_MAX)
		return load_fail(l, node, "a name has 1 to %d characters", LOAD_NAME_MAX);
	for (size_t i = 0; i < node->key.len; i++)
		if (!memchr(allowed, node->key.data[i], sizeof(allowed) - 1))
			return load_fail(l, node, "\"%.*s\" is not a name: letters, digits, "
				"'.', '_' and '-'", SLICE_SHOWN(node->key));
	return 0;
}

int load_check_list(struct loader *l, const struct yaml *node)
{
	if (node->type != YAML_LIST)
		return load_fail(l, node, "must be a list");
	if (node->count > MODEL_LIST_MAX)
		return load_error(l, ERR_LIMIT, node, "has more than %d elements", MODEL_LIST_MAX);
	return 0;
}
