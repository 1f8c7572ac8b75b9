/* Implements load.h: walks a file by tables, writes messages, and loads the top level. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/stack/load/interpolate.h"
#include "applets/stack/load/private.h"
#include "base/id.h"

/* ---- messages ------------------------------------------------------------------ */

static void put_path(const struct loader *l, struct buf *out)
{
	const char *dot = "";

	for (unsigned i = 0; i < l->depth; i++) {
		if (l->path[i].len == 0)
			continue;
		buf_printf(out, "%s%.*s", dot, SLICE_SHOWN(l->path[i]));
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

/* ---- tables -------------------------------------------------------------------- */

static void warn_of_dropped(struct loader *l, const struct key *key, const struct yaml *child)
{
	const char *other = key->load ? "; " LOAD_COMPOSE_UP " applies it" : "";
	const char *why = key->use.class.instead;

	if (!why)
		why = load_is_compose(l) ? "swarmbox does not support it" :
			"stacks do not support it";
	if (key->use.support == SUPPORT_DEPRECATED)
		load_warn(l, child, "\"%s\" is deprecated and ignored%s", key->name, other);
	else if (key->use.support == SUPPORT_NOT_YET)
		load_warn(l, child, "\"%s\" is not supported yet and ignored%s", key->name, other);
	else
		load_warn(l, child, "\"%.*s\" is ignored: %s%s", SLICE_ARGS(child->key), why,
			  other);
}

static bool is_key_dropped(const struct loader *l, const struct key *key)
{
	return key->use.support >= SUPPORT_IGNORED && !(key->load && load_is_compose(l));
}

static int use_key(struct loader *l, const struct key *key, const struct yaml *child, void *out)
{
	const bool has_effect = !is_key_dropped(l, key) && key->use.support != SUPPORT_VOID;
	int err;

	if (!has_effect && restricting_is_value(&key->use.class, child))
		return restricting_refuse_key(l, key, child);
	if (is_key_dropped(l, key)) {
		warn_of_dropped(l, key, child);
		return 0;
	}
	if (!key->load)
		return 0;
	load_enter(l, child->key);
	err = key->load(l, child, (char *)out + key->offset);
	load_leave(l);
	return err;
}

static int is_row_of(const struct key *row, struct slice key)
{
	if (!key.len)
		return 0;
	if (!strchr(row->name, ' '))
		return key.data[0] == row->name[0] && slice_is(key, row->name);
	return words_have(row->name, key);
}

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

static int refuse_unknown_key(struct loader *l, const struct yaml *child, const struct key *keys)
{
	struct typos meant = { .typed = child->key };

	for (; keys->name; keys++)
		for (struct slice names = slice_of(keys->name); names.len;)
			typos_offer(&meant, slice_cut(&names, ' '));
	return load_fail_mistyped(l, child, "unknown key", &meant);
}

int load_map(struct loader *l, const struct yaml *node, const struct key *keys, void *out)
{
	if (yaml_is_null(node))
		return 0;
	if (node->type != YAML_MAP)
		return load_fail(l, node, "must be a mapping");
	for (const struct yaml *child = node->first; child; child = child->next) {
		const struct key *key = keys;
		int err;

		while (key->name && !is_row_of(key, child->key))
			key++;
		if (!key->name && slice_has_prefix(child->key, "x-"))
			continue;
		if (!key->name)
			return refuse_unknown_key(l, child, keys);
		err = use_key(l, key, child, out);
		if (err < 0)
			return err;
	}
	return 0;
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

/* ---- variables ----------------------------------------------------------------- */

/* Returns 1 if Compose gives the text a value, and the stack's dialect another or none (NULL). */
static int is_read_otherwise(struct loader *l, struct slice text, const struct buf *value)
{
	struct variables vars = { l, files_variable, DIALECT_COMPOSE };
	struct slice unset;
	struct buf out;
	int differs;

	if (load_is_compose(l))
		return 0;
	buf_init(&out, l->text_left);
	differs = interpolate(&vars, text, &out, &unset, NULL) == 0 &&
		(!value || !slice_equal(buf_slice(&out), buf_slice(value)));
	buf_done(&out);
	return differs;
}

static int interpolate_text(struct loader *l, struct yaml *node)
{
	struct variables vars = { l, files_variable, l->source->dialect };
	struct slice unset;
	struct buf out;
	int err;

	if (l->source->skip_interpolation || slice_find(node->text, '$') == node->text.len)
		return 0;
	buf_init(&out, l->text_left);
	err = interpolate(&vars, node->text, &out, &unset, l->msg);
	if (err < 0 && l->msg && is_read_otherwise(l, node->text, NULL))
		err = load_fail(l, node, "%s, except for " LOAD_COMPOSE_UP, l->msg->text);
	else if (err < 0)
		err = load_placed(l, err, node);
	else if (out.failed)
		err = load_error(l, ERR_LIMIT, node, "the texts add up to more than %d bytes",
			STACK_TEXT_MAX);
	else
		err = load_spend(l, node, out.len);
	if (err == 0 && is_read_otherwise(l, node->text, &out))
		load_warn(l, node, "a $ or { in a variable's default is read as in docker's "
			"stacks; " LOAD_COMPOSE_UP " gives another value");
	if (err == 0) {
		node->text = arena_copy(l->arena, buf_slice(&out));
		/* The value of a variable is always a text, never null or a boolean. */
		node->plain = 0;
		if (unset.len)
			load_warn(l, node, "variable %.*s is not set: taken as empty",
				SLICE_SHOWN(unset));
	}
	buf_done(&out);
	return err;
}

/* Gives the scalars in a section their variables' values and their folder, in the file's order. */
static int interpolate_section(struct loader *l, struct yaml *section)
{
	struct yaml *parents[YAML_DEPTH_MAX + 1], *node = section;
	unsigned depth = 0;
	int err;

	for (;;) {
		load_enter(l, node->key);
		err = node->type == YAML_SCALAR ? interpolate_text(l, node) : 0;
		if (err == 0 && node->type == YAML_SCALAR && l->folder)
			err = files_rebase(l, node);
		if (err < 0)
			return err;
		if (node->first) {
			parents[depth++] = node;
			node = node->first;
			continue;
		}
		load_leave(l);
		while (depth && !node->next) {
			node = parents[--depth];
			load_leave(l);
		}
		if (depth == 0)
			return 0;
		node = node->next;
	}
}

/* ---- the top level ------------------------------------------------------------- */

struct top {
	const struct yaml *version_at, *name, *include, *services, *networks, *volumes, *secrets,
		*configs;
};

static const struct key top_keys[] = {
	/* The Compose Specification has replaced the versions 2 and 3. */
	{ "version", value_node, offsetof(struct top, version_at), KEY_LOAD },
	/* The command names the stack. */
	{ "name", value_node, offsetof(struct top, name), KEY_LOAD },
	{ "include", value_node, offsetof(struct top, include), KEY_LOAD },
	{ "services", value_node, offsetof(struct top, services), KEY_LOAD },
	{ "networks", value_node, offsetof(struct top, networks), KEY_LOAD },
	{ "volumes", value_node, offsetof(struct top, volumes), KEY_LOAD },
	{ "secrets", value_node, offsetof(struct top, secrets), KEY_LOAD },
	{ "configs", value_node, offsetof(struct top, configs), KEY_LOAD },
	/* The services that use them cause a warning. */
	{ "models", NULL, 0, KEY_VOID(CLASS_HARMLESS(NULL)) },
	{ NULL },
};

static int load_section(struct loader *l, const struct yaml *node, const char *name,
			int (*load)(struct loader *l, const struct yaml *node))
{
	int err;

	if (!node)
		return 0;
	load_enter(l, slice_of(name));
	err = load(l, node);
	load_leave(l);
	return err;
}

static int load_document(struct loader *l, struct yaml *root)
{
	struct top top = { .version_at = NULL };
	int err;

	if (!root || root->type != YAML_MAP)
		return load_fail(l, root, "a compose file is a mapping with \"services\"");
	err = load_map(l, root, top_keys, &top);
	for (struct yaml *child = root->first; child && err == 0; child = child->next)
		if (child != top.version_at && !slice_has_prefix(child->key, "x-"))
			err = interpolate_section(l, child);
	return err;
}

int load_file(struct loader *l, const struct stack_source *source, struct yaml **root)
{
	int err;

	l->file = source->file;
	err = yaml_parse_all(l->arena, source->file, source->text, root, l->msg);
	if (err < 0)
		return err;
	if (!*root && load_is_compose(l)) {
		*root = arena_new(l->arena, sizeof(**root));
		**root = (struct yaml){ .type = YAML_MAP, .line = 1, .column = 1 };
	}
	if (*root && (*root)->next && !load_is_compose(l))
		return load_error(l, ERR_UNSUPPORTED, (*root)->next, "a further document may "
			"restrict, but a stack would drop it: make it a file of its own for a "
			"further -c, or deploy with " LOAD_COMPOSE_UP);
	err = load_document(l, *root);
	for (struct yaml *d = err == 0 ? (*root)->next : NULL; d && err == 0; d = d->next)
		err = load_document(l, d);
	return err;
}

/* Adds the service's profiles to a set. service may be NULL. */
static void add_profiles(struct loader *l, const struct yaml *service, struct map *set)
{
	const struct yaml *profiles = yaml_get(service, "profiles");

	for (const struct yaml *p = profiles ? profiles->first : NULL; p; p = p->next)
		map_set(set, p->text, l);
}

/* Returns 1 if one of the service's profiles is active, or if it has no profile. */
static int has_profile(const struct map *active, const struct yaml *service)
{
	const struct yaml *profiles = yaml_get(service, "profiles");

	if (!profiles || !profiles->first || map_get(active, SLICE("*")))
		return 1;
	for (const struct yaml *p = profiles->first; p; p = p->next)
		if (map_get(active, p->text))
			return 1;
	return 0;
}

/* Removes the services whose profiles are not active. */
static void drop_profiles(struct loader *l, struct yaml *services)
{
	struct yaml **link = services ? &services->first : NULL;
	struct slice rest = slice_of(files_variable(l, "COMPOSE_PROFILES"));
	struct map active, all;

	map_init(&active);
	map_init(&all);
	while (rest.len)
		map_set(&active, slice_trim(slice_cut(&rest, ',')), l);
	for (uint32_t i = 0; i < l->source->named.count; i++)
		add_profiles(l, yaml_get(services, l->source->named.items[i]), &active);
	while (link && *link) {
		add_profiles(l, *link, &all);
		map_set(&l->service_nodes, (*link)->key, *link);
		if (has_profile(&active, *link)) {
			link = &(*link)->next;
		} else {
			load_string(l, &l->stack->inactive, arena_str(l->arena, (*link)->key));
			mounts_note_inactive(l, *link);
			*link = (*link)->next;
			services->count--;
		}
	}
	for (struct map_entry *e = map_first(&all); e; e = map_next(e))
		load_string(l, &l->stack->profiles, arena_str(l->arena, e->key));
	map_done(&active);
	map_done(&all);
}

static int load_top(struct loader *l, const struct yaml *root)
{
	struct top top = { .version_at = NULL };
	int err = load_map(l, root, top_keys, &top);
	/* `down` needs no service. But an empty file may be a truncated one. */
	int needs_services = !l->source->skip_services || !root->first;

	if (err == 0 && needs_services && yaml_is_null(top.services))
		err = load_fail(l, root, "there are no services");
	if (err == 0)
		err = load_section(l, top.networks, "networks", networks_load);
	if (err == 0)
		err = load_section(l, top.volumes, "volumes", volumes_load);
	if (err < 0 || l->source->skip_services)
		return err;
	err = load_section(l, top.secrets, "secrets", secrets_load);
	if (err == 0)
		err = load_section(l, top.configs, "configs", configs_load);
	if (err == 0)
		err = load_section(l, top.services, "services", services_load);
	payloads_finish(l);
	return err == 0 ? networks_finish(l) : err;
}

int stack_check_name(const char *name, struct errmsg *msg)
{
	if (name_is_valid(slice_of(name)))
		return 0;
	return errmsg_set(msg, ERR_INVALID, "invalid stack name \"%.*s\": letters and digits, with "
		"- and _ between them, at most %d", SLICE_SHOWN(slice_of(name)), NAME_MAX_LEN);
}

/* Unlike in a file, a variable that has no value anywhere unsets nothing. */
static void merge_typed_options(struct loader *l, struct yaml *root, struct yaml *typed)
{
	const struct yaml *service =
		yaml_get(yaml_get(typed, "services"), l->source->named.items[0]);
	struct yaml *env = yaml_get(service, "environment");

	for (const struct yaml *e = env ? env->first : NULL; e; e = e->next)
		if (slice_find(e->text, '=') == e->text.len && !files_variable(l, e->text.data))
			merge_remove(env, e);
	merge_files(l, root, typed);
}

/* Merges a document into *root, which is NULL before the first one. */
static int add_document(struct loader *l, struct yaml **root, struct yaml *document)
{
	/* A later file also changes what a service has inherited. */
	int err = *root ? extend_services(l, *root) : 0;

	/* Compose completes each file before it merges the next, and a stack all files together. */
	if (err == 0 && load_is_compose(l))
		err = extend_files(l, &document);
	if (err == 0 && *root)
		merge_files(l, *root, document);
	else if (err == 0)
		*root = document;
	return err;
}

/* Each document counts as a file of its own. */
static int add_documents(struct loader *l, const struct stack_source *source, struct yaml **root)
{
	struct yaml *rest = NULL;
	int err = load_file(l, source, &rest);

	while (err == 0 && rest)
		err = add_document(l, root, yaml_take_document(&rest));
	return err;
}

/* Makes one tree of all files. */
static int read_all_files(struct loader *l, struct yaml **root)
{
	const struct stack_source *source = l->source;
	struct yaml *later;
	int err = 0;

	for (uint32_t i = 0; i < source->env_files.count && err == 0; i++)
		err = files_add_pairs(l, NULL, source->env_files.items[i], &l->variables);
	for (const struct stack_source *s = source; s && err == 0; s = s->over)
		err = add_documents(l, s, root);
	if (err == 0 && source->typed.len &&
	    yaml_get(yaml_get(*root, "services"), source->named.items[0])) {
		err = yaml_parse(l->arena, LOAD_TYPED, source->typed, &later, l->msg);
		if (err == 0)
			merge_typed_options(l, *root, later);
	}
	l->file = source->file;
	if (err == 0 && load_is_compose(l))
		merge_finish(*root);
	else if (err == 0)
		err = extend_files(l, root);
	if (err == 0)
		drop_profiles(l, yaml_get(*root, "services"));
	return err;
}

int stack_load(struct arena *a, const char *name, const struct stack_source *source,
	       struct stack *out, struct errmsg *msg)
{
	struct loader l = {
		.arena = a, .source = source, .file = source->file, .msg = msg, .stack = out,
		.text_left = STACK_TEXT_MAX,
	};
	struct map *const maps[] = {
		&l.variables, &l.included_variables, &l.network_specs, &l.volume_specs,
		&l.published, &l.payload_specs[PAYLOAD_SECRET], &l.payload_specs[PAYLOAD_CONFIG],
		&l.names, &l.service_nodes,
	};
	struct yaml *root = NULL;
	int err;

	*out = (struct stack){ .name = name };
	for (size_t i = 0; i < sizeof(maps) / sizeof(*maps); i++)
		map_init(maps[i]);
	err = read_all_files(&l, &root);
	out->tree = root;
	if (err == 0 && !source->skip_interpolation)
		err = load_top(&l, root);
	for (size_t i = 0; i < sizeof(maps) / sizeof(*maps); i++)
		map_done(maps[i]);
	return err;
}
