/* Reads the files that a compose file names: their paths, and the variables in env files. */
#include <string.h>

#include "applets/spec/environment.h"
#include "applets/stack/private.h"

/* ---- paths --------------------------------------------------------------------- */

const char *files_path(struct loader *l, const char *folder, struct slice path)
{
	struct slice rest = slice_has_prefix(path, "/") ? path :
		slice_of(arena_printf(l->arena, "%s/%.*s", folder, SLICE_ARGS(path)));
	char *out = arena_new(l->arena, rest.len + 2);
	size_t n = 0;

	while (rest.data) {
		struct slice part = slice_cut(&rest, '/');

		if (part.len == 0 || slice_is(part, "."))
			continue;
		if (slice_is(part, "..")) {
			while (n > 0 && out[--n] != '/')
				;
			continue;
		}
		out[n++] = '/';
		memcpy(out + n, part.data, part.len);
		n += part.len;
	}
	if (n == 0)
		out[n++] = '/';
	out[n] = '\0';
	return out;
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
		"secrets file", "configs file",
		"include", "include path", "include env_file", "include project_directory",
	};

	for (size_t i = 0; i < sizeof(places) / sizeof(*places); i++) {
		struct slice rest = slice_of(places[i]);
		unsigned k = 0;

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

	if (yaml_is_null(node) || !is_place_of_path(l) ||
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
	return value ? value : map_get(&l->included_variables, slice_of(name));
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
	/* Compose reads variables like a shell; docker's stacks keep a service's env_file raw. */
	if (m == &l->variables || m == &l->included_variables)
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

int files_add_pairs(struct loader *l, const struct yaml *at, const char *path, struct map *m)
{
	struct buf text;
	int err;

	buf_init(&text, YAML_TEXT_MAX);
	err = files_read(l, at, path, &text);
	if (err == 0)
		err = add_env_text(l, at, path, buf_slice(&text), m);
	buf_done(&text);
	return err;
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

/* at: a path, or a mapping with more. */
static int add_one_env_file(struct loader *l, const struct yaml *at, struct map *m)
{
	struct env_file file = { .required = 1 };
	int err = at->type == YAML_MAP ? load_map(l, at, env_file_keys, &file) :
		value_text(l, at, &file.path);

	if (err == 0 && !file.path)
		err = load_fail(l, at, "needs a \"path\"");
	if (err == 0)
		err = files_add_pairs(l, at, file.path, m);
	return err == ERR_NOT_FOUND && !file.required ? 0 : err;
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
