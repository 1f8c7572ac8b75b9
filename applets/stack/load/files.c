/* Reads the files that a compose file names: their paths, and the variables in env files. */
#include <string.h>

#include "applets/lib/flags/environment.h"
#include "applets/lib/model/host_path.h"
#include "applets/stack/load/dotenv.h"
#include "applets/stack/load/private.h"
#include "base/path.h"

/* ---- paths --------------------------------------------------------------------- */

const char *files_path(struct loader *l, const char *folder, struct slice path)
{
	int is_home = load_is_compose(l) && (slice_is(path, "~") || slice_has_prefix(path, "~/"));
	const char *home = is_home ? l->source->env(l->source->context, "HOME") : NULL;

	if (home && *home == '/')
		path = slice_of(arena_printf(l->arena, "%s%.*s", home,
					     SLICE_ARGS(slice_skip(path, 1))));
	return path_clean(l->arena, folder, path);
}

int files_is_remote(struct slice context)
{
	return slice_has_prefix(context, "git@") || slice_has_prefix(context, "github.com/") ||
		(context.len && memmem(context.data, context.len, "://", 3));
}

int files_read(struct loader *l, const struct yaml *at, const char *path, struct buf *out)
{
	int err = l->source->read(l->source->context,
				  files_path(l, l->source->dir, slice_of(path)), out, l->msg);

	return err < 0 ? load_placed(l, err, at) : load_spend(l, at, out->len);
}

/* Returns 1 if the value at l->path may be a path. The second key is a name of the user's. */
static int is_place_of_path(const struct loader *l)
{
	static const char *const places[] = {
		"services env_file", "services env_file path", "services label_file",
		"services extends file", "services volumes", "services volumes source",
		"secrets file", "configs file", "services build", "services build context",
		"include", "include path", "include env_file", "include project_directory",
	};

	for (size_t i = 0; i < sizeof(places) / sizeof(*places); i++) {
		struct slice rest = slice_of(places[i]);
		unsigned k = 0;

		if (slice_is(l->path[0], "jobs") && slice_is(slice_cut(&rest, ' '), "services"))
			k++;
		while (k < l->depth && (k == 1 || l->path[k].len == 0 ||
					slice_equal(l->path[k], slice_cut(&rest, ' '))))
			k++;
		if (k == l->depth && !rest.data)
			return 1;
	}
	return 0;
}

int files_rebase(struct loader *l, struct yaml *node)
{
	int is_mount = l->depth > 2 && slice_is(l->path[2], "volumes");
	struct slice path = node->text;

	if (yaml_is_null(node) || !is_place_of_path(l) || files_is_remote(path) ||
	    (is_mount && !slice_has_prefix(path, ".")))
		return 0;
	if (is_mount)
		path.len = slice_find(path, ':');
	node->text = slice_of(arena_printf(l->arena, "%s%.*s", files_path(l, l->folder, path),
					   SLICE_ARGS(slice_skip(node->text, path.len))));
	node->plain = 0;
	return load_spend(l, node, node->text.len);
}

/* ---- env files ----------------------------------------------------------------- */

/* Returns a value of an env file without its quotes, or without the comment behind it. */
static const char *unquote_variable(struct loader *l, const char *value)
{
	const char *end = *value == '"' || *value == '\'' ? strchr(value + 1, *value) : NULL;

	if (end)
		return arena_str(l->arena, (struct slice){ value + 1, (size_t)(end - value - 1) });
	end = strstr(value, " #");
	return end ? arena_str(l->arena, slice_trim((struct slice){ value, (size_t)(end - value) }))
		   : value;
}

const char *files_variable(void *loader, const char *name)
{
	struct loader *l = loader;
	const char *value = l->source->env(l->source->context, name);

	if (!value)
		value = map_get(&l->variables, slice_of(name));
	if (!value)
		value = map_get(&l->included_variables, slice_of(name));
	load_note_variable(l, name, value && *value);
	return value;
}

static int is_of_variables(const struct loader *l, const struct map *m)
{
	return m == &l->variables || m == &l->included_variables;
}

/* Adds a variable. A name without a value gets the caller's value, or is left out. */
static int add_env_line(struct loader *l, const struct yaml *at, struct slice name,
			struct slice value, struct map *m)
{
	const char *copy;

	if (!value.data) {
		copy = files_variable(l, arena_str(l->arena, name));
		if (!copy)
			return 0;
		value = slice_of(copy);
	}
	copy = load_copy(l, at, value);
	if (!copy)
		return ERR_LIMIT;
	/* Docker's stacks keep a service's env_file raw. */
	if (is_of_variables(l, m))
		copy = unquote_variable(l, copy);
	map_set(m, name, (void *)(uintptr_t)copy);
	return 0;
}

static int add_env_text(struct loader *l, const struct yaml *at, const char *path,
			struct slice text, struct map *m)
{
	struct environment file = { text, 0 };
	struct slice name, value;
	int err;

	while ((err = environment_next(&file, &name, &value, l->msg)) > 0) {
		err = add_env_line(l, at, name, value, m);
		if (err < 0)
			return err;
	}
	if (err < 0)
		errmsg_prefix(l->msg, err, "%s", path);
	return err < 0 ? load_placed(l, err, at) : 0;
}

/* Returns a variable that comes before those of the env file itself. */
static const char *find_outer_variable(void *loader, const char *name)
{
	struct loader *l = loader;

	if (!l->own_environment)
		return l->source->env(l->source->context, name);
	return files_variable(l, name) ? files_variable(l, name) :
		map_get(l->own_environment, slice_of(name));
}

static struct dotenv dotenv_for(struct loader *l, const char *path, struct map *m)
{
	return (struct dotenv){
		.arena = l->arena, .path = path, .values = m,
		.outside = { l, find_outer_variable, DIALECT_COMPOSE },
	};
}

static int add_compose_text(struct loader *l, const struct yaml *at, const char *path,
			    struct slice text, struct map *m)
{
	struct dotenv file = dotenv_for(l, path, m);
	int err = dotenv_read(&file, text, l->msg);

	for (uint32_t i = 0; i < file.warnings.count; i++)
		load_add_warning(l, file.warnings.items[i]);
	return err < 0 ? err : load_spend(l, at, file.bytes);
}

/* Names the lines that gave m other values than Compose reads. */
static void warn_of_readings(struct loader *l, const char *path, struct slice text,
			     const struct map *m)
{
	struct map values, lines;
	struct dotenv file = dotenv_for(l, path, &values);
	struct errmsg why = { "" };
	unsigned cr_line = dotenv_find_cr(text);

	map_init(&values);
	map_init(&lines);
	file.lines = &lines;
	if (dotenv_read(&file, text, &why) < 0)
		load_add_warning(l, arena_printf(l->arena, "%s; a stack reads the file line by "
			"line, but " LOAD_COMPOSE_UP " refuses it", why.text));
	(void)load_spend(l, NULL, file.bytes < l->text_left ? file.bytes : l->text_left);
	if (cr_line)
		load_add_warning(l, arena_printf(l->arena, "%s:%u: " DOTENV_CR, path, cr_line));
	for (struct map_entry *e = map_first(&values); e; e = map_next(e))
		if (!slice_is(slice_of(map_get(m, e->key)), e->value))
			load_add_warning(l, arena_printf(l->arena, "%s:%u: a stack does not read "
				"the quotes, comment, blanks or variables of %.*s as Compose does; "
				LOAD_COMPOSE_UP " gives another value", path,
				*(const unsigned *)map_get(&lines, e->key), SLICE_SHOWN(e->key)));
	map_done(&values);
	map_done(&lines);
}

static int has_docker_form(struct slice text)
{
	struct environment file = { text, 0 };
	struct slice name, value;
	int more = 1;

	while (more > 0)
		more = environment_next(&file, &name, &value, NULL);
	return more == 0;
}

static int read_pairs_file(struct loader *l, const struct yaml *at, const char *path,
			   const struct map *m, struct buf *out)
{
	if (!is_of_variables(l, m) || !l->source->read_variables)
		return files_read(l, at, path, out);
	const int err = l->source->read_variables(
		l->source->context, files_path(l, l->source->dir, slice_of(path)), out, l->msg);

	return err < 0 ? load_placed(l, err, at) : load_spend(l, at, out->len);
}

static int add_file_pairs(struct loader *l, const struct yaml *at, const char *path, int is_raw,
			  struct map *m)
{
	struct buf text;
	int err;

	buf_init(&text, YAML_TEXT_MAX);
	err = read_pairs_file(l, at, path, m, &text);
	/* Docker's stacks have no files of variables, so these need not have Docker's form. */
	if (err == 0 && !is_raw &&
	    (load_is_compose(l) || (is_of_variables(l, m) && !has_docker_form(buf_slice(&text))))) {
		err = add_compose_text(l, at, path, buf_slice(&text), m);
	} else if (err == 0) {
		err = add_env_text(l, at, path, buf_slice(&text), m);
		if (err == 0 && !is_raw)
			warn_of_readings(l, path, buf_slice(&text), m);
	}
	buf_done(&text);
	return err;
}

int files_add_pairs(struct loader *l, const struct yaml *at, const char *path, struct map *m)
{
	return add_file_pairs(l, at, path, 0, m);
}

struct env_file {
	const char *path;
	int required;
	const char *format;	/* "raw" or NULL: stacks read all files as raw */
};

static const struct key env_file_keys[] = {
	{ "path", value_text, offsetof(struct env_file, path), KEY_LOAD },
	{ "required", value_bool, offsetof(struct env_file, required), KEY_LOAD },
	{ "format", value_text, offsetof(struct env_file, format), KEY_LOAD },
	{ NULL },
};

/* A missing optional file takes all its variables with it, so it counts as a variable itself. */
static void note_optional_file(struct loader *l, const char *written, bool exists)
{
	const char *path = files_path(l, l->source->dir, slice_of(written));
	const char *name = strrchr(path, '/') + 1;

	/* The name must be the same in each checkout. */
	if (l->source->dir[1] && host_path_is_within(path, l->source->dir))
		name = path + strlen(l->source->dir) + (path[strlen(l->source->dir)] == '/');
	load_note_variable(l, arena_printf(l->arena, "all of the file %s", name), exists);
}

/* at: a path, or a mapping with more. */
static int add_one_env_file(struct loader *l, const struct yaml *at, struct map *m)
{
	struct env_file file = { .required = 1 };
	int err = at->type == YAML_MAP ? load_map(l, at, env_file_keys, &file) :
		value_text(l, at, &file.path);

	if (err == 0 && !file.path)
		err = load_fail(l, at, "needs a \"path\"");
	if (err == 0 && file.format && strcmp(file.format, "raw") != 0 && load_is_compose(l))
		err = load_fail(l, at, "the only \"format\" is raw");
	if (err == 0)
		err = add_file_pairs(l, at, file.path, file.format != NULL, m);
	if (file.path && !file.required)
		note_optional_file(l, file.path, err != ERR_NOT_FOUND);
	if (err == ERR_NOT_FOUND && !file.required)
		return 0;
	if (err == ERR_NOT_FOUND && load_is_compose(l))	/* scripts look for Compose's words */
		errmsg_prefix(l->msg, err, "env file %s not found",
			      files_path(l, l->source->dir, slice_of(file.path)));
	return err == ERR_NOT_FOUND || err == ERR_DENIED ? load_defer(l, err, NULL, NULL) : err;
}

int files_load_pairs(struct loader *l, const struct yaml *node, struct map *m)
{
	int err = 0;

	if (!node)
		return 0;
	load_enter(l, node->key);
	if (node->type != YAML_LIST)
		err = add_one_env_file(l, node, m);
	else
		err = load_check_list(l, node);
	for (const struct yaml *at = node->type == YAML_LIST ? node->first : NULL; at && err == 0;
	     at = at->next)
		err = add_one_env_file(l, at, m);
	load_leave(l);
	return err;
}
