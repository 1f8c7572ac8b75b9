/* `include` and `extends` of the Compose Specification: files and services that build on others.
 * Changes the tree before it is loaded. Paths in such a file are relative to that file, and become
 * absolute while it is read. */

#include "applets/stack/load/job_tree.h"
#include "applets/stack/load/private.h"

enum {
	EXTEND_MAX = 16,	/* services that a service may build on, one after the other */
	INCLUDE_MAX = 1000,	/* included files */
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
	for (struct yaml *s = NULL; job_tree_next(root, &s);) {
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

/* Makes a path absolute that begins at the byte `from` of the node's text. */
static int rebase_rest(struct loader *l, struct yaml *node, size_t from)
{
	struct slice path = slice_skip(node->text, from);

	if (!path.len || node->type != YAML_SCALAR || yaml_is_null(node) ||
	    slice_find(path, ':') < path.len || files_is_remote(path))
		return 0;
	node->text = slice_of(arena_printf(l->arena, "%.*s%s", (int)from, node->text.data,
					   files_path(l, l->folder, path)));
	node->plain = 0;
	return load_spend(l, node, node->text.len);
}

/* pairs: a mapping, a list of "NAME=PATH", or NULL. */
static int rebase_pairs(struct loader *l, const struct yaml *pairs)
{
	int err = 0;

	for (struct yaml *e = pairs ? pairs->first : NULL; e && err == 0; e = e->next) {
		size_t from = pairs->type == YAML_MAP ? 0 : slice_find(e->text, '=') + 1;

		err = from > e->text.len ? 0 : rebase_rest(l, e, from);
	}
	return err;
}

/* Gives the names without a value in a list the values of the included project's variables. */
static int fill_bare_names(struct loader *l, const struct yaml *list)
{
	int err = 0;

	for (struct yaml *e = list && list->type == YAML_LIST ? list->first : NULL; e && err == 0;
	     e = e->next) {
		const struct variable_use *uses = e->note;
		const char *name;

		if (e->type != YAML_SCALAR || !map_get(&l->included_variables, e->text))
			continue;
		name = arena_str(l->arena, e->text);
		l->uses = &uses;
		e->text = slice_of(arena_printf(l->arena, "%s=%s", name, files_variable(l, name)));
		l->uses = NULL;
		e->note = uses;
		err = load_spend(l, e, e->text.len);
	}
	return err;
}

/* Ties a service to its file's folder and variables, where a scalar alone does not show that. */
static int localize_service(struct loader *l, const struct yaml *service)
{
	const struct yaml *build = yaml_get(service, "build");
	const struct yaml *mounts = yaml_get(service, "volumes");
	int err = fill_bare_names(l, yaml_get(service, "environment"));

	if (err == 0)
		err = rebase_pairs(l, yaml_get(build, "additional_contexts"));
	if (err == 0)
		err = rebase_pairs(l, yaml_get(build, "ssh"));
	for (const struct yaml *m = mounts ? mounts->first : NULL; m && err == 0; m = m->next) {
		const struct yaml *type = yaml_get(m, "type");
		struct yaml *source = yaml_get(m, "source");

		if (type && source && slice_is(type->text, "bind"))
			err = rebase_rest(l, source, 0);
	}
	return err;
}

/* Secrets and configs are read when the included project's variables are gone. So their values
 * stay as the variables "FILE=NAME". */
static void keep_payload_variables(struct loader *l, const struct yaml *payloads)
{
	for (const struct yaml *p = payloads ? payloads->first : NULL; p; p = p->next) {
		const struct yaml *name = yaml_get(p, "environment");
		void *value = name ? map_get(&l->included_variables, name->text) : NULL;

		if (value && load_spend(l, name, strlen(name->file) + name->text.len) == 0)
			map_set(&l->variables, slice_of(arena_printf(l->arena, "%s=%.*s",
				name->file, SLICE_ARGS(name->text))), value);
	}
}

static int localize_file(struct loader *l, const struct yaml *root)
{
	const struct yaml *volumes = yaml_get(root, "volumes");
	int err = 0;

	keep_payload_variables(l, yaml_get(root, "secrets"));
	keep_payload_variables(l, yaml_get(root, "configs"));
	for (struct yaml *s = NULL; err == 0 && job_tree_next(root, &s);)
		err = localize_service(l, s);
	for (const struct yaml *v = volumes ? volumes->first : NULL; v && err == 0; v = v->next)
		if (volumes_bound_folder(v))
			err = rebase_rest(l, volumes_bound_folder(v), 0);
	return err;
}

/* Reads another file. folder: the base of its relative paths; root: as for load_file. */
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
	if (err == ERR_NOT_FOUND && files_is_remote(at->text))
		err = load_fail(l, at, FILES_REMOTE_REFUSAL, other.file);
	other.text = buf_slice(&text);
	l->folder = folder;
	if (err == 0)
		err = load_file(l, &other, root);
	for (struct yaml *d = err == 0 && load_is_compose(l) ? *root : NULL; d && err == 0;
	     d = d->next)
		err = localize_file(l, d);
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

/* A file whose `include` is being read. Each item of that list is a project. */
struct includer {
	struct includer *parent;
	struct slice name;	/* the file's absolute path; empty without a parent */
	struct yaml *root;
	struct yaml *all;	/* the projects that have been read, or NULL */
	const struct yaml *item;	/* the project being read, or the next; NULL: no more */
	/* While a project is read: */
	const char *folder;	/* else NULL */
	const struct yaml *paths, *path;	/* its files, and the next of them or NULL */
	struct slice path_name;	/* the absolute path of the file before `path` */
	struct yaml *documents;	/* the rest of that file, or NULL */
	struct yaml *project;	/* its files so far, or NULL */
	struct map outer;	/* l->included_variables from before */
};

struct including {
	struct includer *top;
	/* The files that are not read again: in a stack all so far, for Compose the open ones. */
	struct map seen;
	unsigned count;
};

static void merge_into(struct loader *l, struct yaml **to, struct yaml *from)
{
	if (*to && from)
		merge_files(l, *to, from);
	else if (from)
		*to = from;
}

static void copy_variables(struct map *to, const struct map *from)
{
	for (struct map_entry *e = map_first(from); e; e = map_next(e))
		map_set(to, e->key, e->value);
}

static int take_include_list(struct loader *l, struct includer *f)
{
	const struct yaml *list = yaml_get(f->root, "include");

	merge_remove(f->root, list);
	if (list && list->type != YAML_LIST)
		return load_fail(l, list, "must be a list");
	f->item = list ? list->first : NULL;
	return 0;
}

static const struct key include_keys[] = {
	{ "env_file path project_directory", value_node, 0, KEY_LOAD },
	{ NULL },
};

/* The variables of the projects around this one win over its own. */
static int begin_project(struct loader *l, struct includer *f)
{
	const struct yaml *directory = yaml_get(f->item, "project_directory"), *unused;
	int err = f->item->type == YAML_MAP ? load_map(l, f->item, include_keys, &unused) : 0;

	if (err < 0)
		return err;
	f->paths = f->item->type == YAML_MAP ? yaml_get(f->item, "path") : f->item;
	f->path = f->paths && f->paths->type == YAML_LIST ? f->paths->first : f->paths;
	if (!f->path)
		return load_fail(l, f->item, "needs \"path\"");
	f->folder = directory ? files_path(l, l->source->dir, directory->text) :
		folder_of_file(l, f->path);
	f->outer = l->included_variables;
	map_init(&l->included_variables);
	copy_variables(&l->included_variables, &f->outer);
	err = read_project_variables(l, f->item, f->folder);
	copy_variables(&l->included_variables, &f->outer);
	return err;
}

static void restore_variables(struct loader *l, struct includer *f)
{
	map_done(&l->included_variables);
	l->included_variables = f->outer;
	f->folder = NULL;
}

static void end_project(struct loader *l, struct includer *f)
{
	for (struct yaml *s = NULL; job_tree_next(f->project, &s);)
		variable_uses_inherit(l, s, f->item);
	if (f->project && load_is_compose(l)) {
		merge_remove_tags(f->project);
		add_build_contexts(l, f->project, f->folder);
	}
	if (f->all && f->project)
		merge_below(l, f->all, f->project);
	else if (f->project)
		f->all = f->project;
	restore_variables(l, f);
	f->project = NULL;
	f->item = f->item->next;
}

/* Reads the project's next file. */
static int begin_included_file(struct loader *l, struct including *in)
{
	struct includer *f = in->top;
	const struct yaml *path = f->path;

	f->path = path == f->paths ? NULL : path->next;
	f->path_name = slice_of(files_path(l, l->source->dir, path->text));
	if (map_get(&in->seen, f->path_name))
		return 0;
	if (++in->count > INCLUDE_MAX)
		return load_fail(l, path, "more than %d files", INCLUDE_MAX);
	return read_other(l, path, f->folder, &f->documents);
}

/* Each document counts as a file. A stack leaves its `include` for another round. */
static int begin_included_document(struct loader *l, struct including *in)
{
	struct includer *f = in->top, *inner = arena_new(l->arena, sizeof(*inner));

	inner->parent = f;
	inner->name = f->path_name;
	inner->root = yaml_take_document(&f->documents);
	map_set(&in->seen, inner->name, l);
	in->top = inner;
	return load_is_compose(l) ? take_include_list(l, inner) : 0;
}

/* Merges the included projects below the file: what includes them wins. */
static int end_including_file(struct loader *l, struct including *in)
{
	struct includer *f = in->top;
	int err = 0;

	merge_into(l, &f->all, f->root);
	in->top = f->parent;
	if (load_is_compose(l)) {
		(void)map_remove(&in->seen, f->name);	/* the map owns no values */
		err = extend_services(l, f->all);
	}
	if (err == 0 && f->parent)
		merge_into(l, &f->parent->project, f->all);
	return err;
}

static int include_below(struct loader *l, struct including *in, struct yaml **root)
{
	struct includer first = { .root = *root };
	int err = take_include_list(l, &first);

	for (in->top = &first; in->top && err == 0;) {
		if (in->top->documents)
			err = begin_included_document(l, in);
		else if (in->top->path)
			err = begin_included_file(l, in);
		else if (in->top->folder)
			end_project(l, in->top);
		else if (in->top->item)
			err = begin_project(l, in->top);
		else
			err = end_including_file(l, in);
	}
	for (struct includer *f = in->top; f; f = f->parent)
		if (f->folder)
			restore_variables(l, f);
	in->top = NULL;
	if (err == 0)
		*root = first.all;
	return err;
}

int extend_files(struct loader *l, struct yaml **root)
{
	struct including in = { .top = NULL };
	int err;

	map_init(&in.seen);
	do
		err = include_below(l, &in, root);
	while (err == 0 && yaml_get(*root, "include"));
	map_done(&in.seen);
	return err == 0 && !load_is_compose(l) ? extend_services(l, *root) : err;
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
	lower.first->merge = load_is_compose(l) ? service->merge : lower.first->merge;
	*service = *lower.first;
	variable_uses_inherit(l, service, &(struct yaml){ .note = own.note });
	service->next = next;
	return 0;
}

static int read_extended(struct loader *l, const struct yaml *file, struct yaml **root)
{
	struct yaml *rest = NULL;
	int err = read_other(l, file, folder_of_file(l, file), &rest);

	for (*root = NULL; err == 0 && rest;)
		merge_into(l, root, yaml_take_document(&rest));
	return err;
}

static const struct key extends_keys[] = { { "file service", value_node, 0, KEY_LOAD }, { NULL } };

/* where: the file in which the service's `extends` is; changes with a `file`. */
static int extend_once(struct loader *l, struct yaml *service, const struct yaml *at,
		       const char *section, struct yaml **where)
{
	const struct yaml *name = at->type == YAML_MAP ? yaml_get(at, "service") : at, *base;
	const struct yaml *file = yaml_get(at, "file"), *unused;
	int err = at->type == YAML_MAP ? load_map(l, at, extends_keys, &unused) : 0;

	if (err == 0 && file)
		err = read_extended(l, file, where);
	if (err < 0)
		return err;
	base = name ? yaml_get(yaml_get(*where, section), arena_str(l->arena, name->text)) :
		      NULL;
	if (!base || (base->type != YAML_MAP && !yaml_is_null(base))) {
		const struct yaml *all = yaml_get(*where, section);
		struct typos meant = { .typed = name ? name->text : SLICE("") };

		for (const struct yaml *e = all ? all->first : NULL; e; e = e->next)
			if (e != service && e->key.len)
				typos_offer(&meant, e->key);
		return load_fail_mistyped(l, at, slice_is(SLICE("jobs"), section) ?
					  "there is no job" : "there is no service", &meant);
	}
	variable_uses_inherit(l, service, at);
	merge_remove(service, at);
	return yaml_is_null(base) ? 0 : extend_service(l, service, base);
}

static int extend_section(struct loader *l, struct yaml *root, const char *section)
{
	const struct yaml *services = yaml_get(root, section), *at;
	int err = 0;

	for (struct yaml *s = services ? services->first : NULL; s && err == 0; s = s->next) {
		struct yaml *where = root;

		for (int n = 0; err == 0 && (at = yaml_get(s, "extends")) != NULL; n++)
			err = n == EXTEND_MAX ?
				load_fail(l, at, "the %s extend each other", section) :
				extend_once(l, s, at, section, &where);
	}
	return err;
}

int extend_services(struct loader *l, struct yaml *root)
{
	const int err = extend_section(l, root, "services");

	return err < 0 ? err : extend_section(l, root, "jobs");
}
