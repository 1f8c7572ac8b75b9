/* `include` and `extends` of the Compose Specification: files and services that build on others.
 * Changes the tree before it is loaded. Paths in such a file are relative to that file, and become
 * absolute while it is read. */
#include <string.h>

#include "applets/stack/private.h"
#include "base/mem.h"

enum {
	EXTEND_MAX = 16,	/* services that a service may build on, one after the other */
	INCLUDE_MAX = 100,	/* included files */
};

static struct yaml *clone_node(struct loader *l, const struct yaml *from)
{
	struct yaml *node = arena_new(l->arena, sizeof(*node));

	*node = *from;
	node->first = node->next = NULL;
	return node;
}

/* Copies a tree. NULL: an error was set. */
static struct yaml *clone_tree(struct loader *l, const struct yaml *from)
{
	const struct yaml *sources[YAML_DEPTH_MAX + 1];
	struct yaml *copies[YAML_DEPTH_MAX + 1], *root = clone_node(l, from), *to = root;
	unsigned depth = 0;

	for (;;) {
		if (load_spend(l, from, sizeof(*from)) < 0)
			return NULL;
		if (from->first) {
			sources[depth] = from;
			copies[depth++] = to;
			from = from->first;
			to = to->first = clone_node(l, from);
			continue;
		}
		while (depth && !from->next) {
			from = sources[--depth];
			to = copies[depth];
		}
		if (depth == 0)
			return root;
		from = from->next;
		to = to->next = clone_node(l, from);
	}
}

/* Returns the absolute folder of the file that a scalar names. */
static const char *folder_of_file(struct loader *l, const struct yaml *at)
{
	return files_path(l, files_path(l, l->source->dir, at->text), SLICE(".."));
}

/* Gives each `build` without a context the folder of its file. */
static void add_build_contexts(struct loader *l, const struct yaml *root, const char *folder)
{
	const struct yaml *services = yaml_get(root, "services");

	for (struct yaml *s = services ? services->first : NULL; s; s = s->next) {
		struct yaml *build = yaml_get(s, "build"), *context;

		if (!build || build->type != YAML_MAP || yaml_get(build, "context"))
			continue;
		context = clone_node(l, build);
		*context = (struct yaml){
			.key = SLICE("context"), .text = slice_of(folder), .next = build->first,
			.file = build->file, .line = build->line, .column = build->column,
		};
		build->first = context;
		build->count++;
	}
}

/* Reads another file. folder: the base of its relative paths; root: its tree. */
static int read_other(struct loader *l, const struct yaml *at, const char *folder,
		      struct yaml **root)
{
	struct stack_source other = { .file = NULL };
	const char *here = l->file;
	struct buf text;
	int err = value_text(l, at, (void *)&other.file);

	buf_init(&text, YAML_TEXT_MAX);
	if (err == 0)
		err = files_read(l, at, other.file, &text);
	other.text = buf_slice(&text);
	l->folder = folder;
	if (err == 0)
		err = load_file(l, &other, root);
	if (err == 0 && load_is_compose(l))
		add_build_contexts(l, *root, folder);
	buf_done(&text);
	l->file = here;
	l->folder = NULL;
	return err;
}

/* Reads the variables of an included project: from its env_file, or from .env in its folder. */
static int read_project_variables(struct loader *l, const struct yaml *item, const char *folder)
{
	const struct yaml *files = yaml_get(item, "env_file");
	int err;

	if (files)
		return files_load_pairs(l, files, &l->included_variables);
	err = files_add_pairs(l, item, files_path(l, folder, SLICE(".env")),
			      &l->included_variables);
	return err == ERR_NOT_FOUND ? errmsg_set(l->msg, 0, "%s", "") : err;
}

/* Merges the files of one item of `include` into *all, which may be NULL. */
static int include_project(struct loader *l, const struct yaml *item, struct map *seen,
			   struct yaml **all)
{
	const struct yaml *paths = item->type == YAML_MAP ? yaml_get(item, "path") : item;
	const struct yaml *path = paths && paths->type == YAML_LIST ? paths->first : paths;
	const struct yaml *directory = yaml_get(item, "project_directory");
	const char *folder;
	int err;

	if (!path)
		return load_fail(l, item, "needs \"path\"");
	folder = directory ? files_path(l, l->source->dir, directory->text) :
		folder_of_file(l, path);
	err = read_project_variables(l, item, folder);
	for (; path && err == 0; path = path == paths ? NULL : path->next) {
		struct yaml *other = NULL;

		if (map_set(seen, slice_of(files_path(l, l->source->dir, path->text)), l))
			continue;
		err = seen->count > INCLUDE_MAX ?
			load_fail(l, path, "more than %d files", INCLUDE_MAX) :
			read_other(l, path, folder, &other);
		if (err == 0 && *all)
			merge_files(l, *all, other);
		else if (err == 0)
			*all = other;
	}
	map_done(&l->included_variables);
	return err;
}

/* Merges the files of one `include` list below the tree: what includes them wins. seen: the files
 * included so far, which are not read again. */
static int include_files(struct loader *l, struct yaml **root, const struct yaml *list,
			 struct map *seen)
{
	struct yaml *all = NULL;

	for (const struct yaml *item = list->first; item; item = item->next) {
		int err = include_project(l, item, seen, &all);

		if (err < 0)
			return err;
	}
	if (all) {
		merge_files(l, all, *root);
		*root = all;
	}
	return 0;
}

int extend_files(struct loader *l, struct yaml **root)
{
	struct yaml *list;
	struct map seen;
	int err = 0;

	map_init(&seen);
	while (err == 0 && (list = yaml_get(*root, "include")) != NULL) {
		merge_remove(*root, list);
		err = list->type == YAML_LIST ? include_files(l, root, list, &seen) :
			load_fail(l, list, "must be a list");
	}
	map_done(&seen);
	return err;
}

/* Puts what `base` has below the service's own settings. */
static int extend_service(struct loader *l, struct yaml *service, const struct yaml *base)
{
	struct yaml *copy = clone_tree(l, base), own = *service, *next = service->next;
	struct yaml lower = { .key = SLICE("services"), .type = YAML_MAP, .first = copy };
	struct yaml upper = { .key = SLICE("services"), .type = YAML_MAP, .first = &own };
	struct yaml to = { .type = YAML_MAP, .first = &lower };
	struct yaml from = { .type = YAML_MAP, .first = &upper };

	if (!copy)
		return ERR_LIMIT;
	own.merge = YAML_MERGE;		/* the service's own tag is about other files */
	copy->key = own.key;
	copy->next = own.next = NULL;
	merge_files(l, &to, &from);
	*service = *lower.first;
	service->next = next;
	return 0;
}

/* where: the file in which the service's `extends` is; changes with a `file`. */
static int extend_once(struct loader *l, struct yaml *service, const struct yaml *at,
		       struct yaml **where)
{
	const struct yaml *name = at->type == YAML_MAP ? yaml_get(at, "service") : at, *base;
	const struct yaml *file = yaml_get(at, "file");
	int err = file ? read_other(l, file, folder_of_file(l, file), where) : 0;

	if (err < 0)
		return err;
	base = name ? yaml_get(yaml_get(*where, "services"), arena_str(l->arena, name->text)) :
		      NULL;
	if (!base || base->type != YAML_MAP)
		return load_fail(l, at, "there is no service \"%.*s\"",
				 SLICE_SHOWN(name ? name->text : SLICE("")));
	merge_remove(service, at);
	return extend_service(l, service, base);
}

int extend_services(struct loader *l, struct yaml *root)
{
	const struct yaml *services = yaml_get(root, "services"), *at;
	int err = 0;

	for (struct yaml *s = services ? services->first : NULL; s && err == 0; s = s->next) {
		struct yaml *where = root;

		for (int n = 0; err == 0 && (at = yaml_get(s, "extends")) != NULL; n++)
			err = n == EXTEND_MAX ? load_fail(l, at, "the services extend each other") :
				extend_once(l, s, at, &where);
	}
	return err;
}
