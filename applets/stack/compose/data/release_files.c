/* Implements release_files.h.
 *
 * Easy to get wrong: tasks write into a checkout that has the project's folders. A file that
 * differs from git there was changed on the host, and must not be recorded as part of a release. */
#include <string.h>
#include "applets/lib/cli/stream.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/deploy/checkout.h"
#include "base/path.h"

struct lister {
	const struct release_plan *release;
	struct project *project;
	struct arena *arena;
	struct strings written; /* paths of the writable binds */
	struct strings tracked;
	struct slice modified; /* for checkout_is_modified */
	struct map unwatched; /* for checkout_is_unwatched */
	int has_git;
	struct errmsg git_failure; /* empty if git has answered, or there is no repository */
	uint64_t files, bytes, name_bytes; /* totals of the bound paths listed so far */
	/* files of the bound path that is being listed: path -> struct tar_entry */
	struct map found;
	struct errmsg why; /* the first reason why the current bound path cannot be listed */
};

struct labels release_files_within(struct arena *a, const struct labels *files, const char *path)
{
	struct labels part = { arena_array(a, files->count, sizeof(struct label)), 0 };

	for (uint32_t i = 0; i < files->count; i++) {
		if (project_path_is_within(files->items[i].key, path))
			part.items[part.count++] = files->items[i];
	}
	return part;
}

/* ---- one file ---- */

/* Returns the digest of a local file, or NULL with msg. Sets *is_pointer, unless that is NULL, if
 * the file is a Git LFS pointer. */
static const char *hash_local_file(const struct project *p, const char *local,
				   const struct tar_entry *e, int *is_pointer, struct errmsg *msg)
{
	const struct cli_stream *stream = p->cli->stream;
	struct arena *a = p->cli->arena;
	struct release_hash hash = { 0 };
	struct slice bytes;
	uint64_t size;
	int err;

	if (e->kind != TAR_FILE)
		return e->kind == TAR_FOLDER ? RELEASE_OF_FOLDER :
					       release_digest(a, RELEASE_LINK, e->link);
	if (stream->open(local, CLI_STREAM_READ, &size, msg) < 0)
		return NULL;
	while ((err = stream->read(RELEASE_BLOCK, &bytes, msg)) == 0 && bytes.len) {
		if (is_pointer && bytes.len == e->size)
			*is_pointer = release_is_pointer(bytes);
		release_hash_add(&hash, bytes);
	}
	(void)stream->close(0, NULL); /* it was only read */
	return err < 0 ? NULL :
			 release_hash_finish(&hash, a,
					     e->mode & 0100 ? RELEASE_PROGRAM : RELEASE_FILE);
}

const char *release_files_hash(const struct project *p, const char *local,
			       const struct tar_entry *e, struct errmsg *msg)
{
	return hash_local_file(p, local, e, nullptr, msg);
}

struct service_user release_files_find_user(const struct bind_root *root)
{
	const struct declared_service *d = root->service;
	struct slice group = slice_of(d->container->user);
	struct service_user found = { .kind = SERVICE_USER_NUMBER };

	if (!group.len)
		group = json_string(json_get(json_get(d->image, "Config"), "User"));
	const struct slice user = slice_cut(&group, ':');

	if (!user.len || slice_is(user, "root"))
		return (struct service_user){ .kind = SERVICE_USER_ROOT };
	if (slice_to_u64(user, INT32_MAX, &found.uid) < 0)
		return (struct service_user){ .kind = SERVICE_USER_NAME };
	if (slice_to_u64(group, INT32_MAX, &found.gid) < 0)
		found.gid = 0;
	return found;
}

/* A new Git LFS pointer inside a bound folder causes only a warning: the folder may have files that
 * no task reads, such as the sources of its pictures. */
int release_files_judge_pointer(struct cli *cli, const char *path, enum pointer_past past,
				int is_bound, struct errmsg *msg)
{
	const char *text = arena_printf(cli->arena,
					"%.150s is a Git LFS pointer, so tasks would lack its "
					"content: run 'git lfs pull', or give actions/checkout "
					"'lfs: true'",
					path);

	if (past == POINTER_REPLACES || (past == POINTER_IS_NEW && is_bound))
		return errmsg_set(msg, ERR_INVALID, "%s", text);
	cli_printf(cli, CLI_ERR, "warning: %s\n", text);
	return 0;
}

/* Returns true if JSON can carry the name unchanged. */
static bool is_text(struct arena *a, struct slice name)
{
	const struct json *read = NULL;
	struct json_writer w;
	struct buf text;

	buf_init(&text, CLI_FILE_MAX);
	json_begin(&w, &text);
	json_write_str(&w, arena_str(a, name));
	(void)json_parse(a, buf_slice(&text), &read, NULL); /* after an error, the names differ */
	const bool is_same = slice_equal(json_string(read), name);

	buf_done(&text);
	return is_same;
}

/* Adds a path of the project to l->found, and returns its description. Returns NULL if the path is
 * missing, or is no file, folder or link. */
static const struct tar_entry *add_path(struct lister *l, const char *path, int follows)
{
	struct tar_entry *e = arena_new(l->arena, sizeof(*e));
	struct errmsg why = { "" };
	const int err = l->project->edge->look(l->arena, project_path_local(l->project, path),
					       follows, e, &why);

	if (err < 0 && err != ERR_NOT_FOUND)
		l->why = why;
	if (err < 0 || e->kind == TAR_FIFO || e->kind == TAR_DEVICE)
		return NULL;
	if (!is_text(l->arena, slice_of(path)) || !is_text(l->arena, e->link))
		errmsg_set(&l->why, 0, "the name of %.200s is not UTF-8: rename it", path);
	map_set(&l->found, slice_of(path), e);
	return e;
}

/* ---- one bind ---- */

static bool is_list_over(const struct lister *l)
{
	return *l->why.text || l->files + l->found.count > RELEASE_FILES_MAX;
}

static void add_read_only(struct lister *l, const char *top)
{
	struct strings queue = { 0 };

	queue = strings_with(l->arena, &queue, top);
	for (uint32_t i = 0; i < queue.count && !is_list_over(l); i++) {
		const char *path = queue.items[i];
		const struct tar_entry *e = project_path_is_within_any(path, &l->written) ?
						    NULL :
						    add_path(l, path, i == 0);
		struct strings names = { 0 };

		if (e && e->kind == TAR_FOLDER)
			(void)l->project->edge->list(l->arena, project_path_local(l->project, path),
						     &names, &l->why); /* an error ends the loop */
		for (uint32_t k = 0; k < names.count; k++) {
			if (strcmp(names.items[k], ".git") == 0)
				continue;
			queue.items = (const char **)arena_grow(l->arena, (void *)queue.items,
								queue.count, sizeof(char *));
			queue.items[queue.count++] =
				arena_printf(l->arena, "%s/%s", path, names.items[k]);
		}
	}
}

/* Returns the path with links resolved if the result is in the project, and otherwise `path`. */
static const char *resolve_in_project(const struct lister *l, const char *path)
{
	const struct project *p = l->project;
	const char *top = p->edge->resolve(l->arena, p->folder);
	const char *target = p->edge->resolve(l->arena, project_path_local(p, path));

	return host_path_is_within(target, top) ?
		       arena_printf(l->arena, ".%s", target + strlen(top)) :
		       path;
}

/* Adds the files that git tracks under `top`. For a placeholder such as .gitkeep, only its folder
 * is added. */
static void add_tracked(struct lister *l, const char *top, int is_folder)
{
	const char *target = is_folder ? resolve_in_project(l, top) : top;

	for (uint32_t i = 0; i < l->tracked.count && !is_list_over(l); i++) {
		if (!project_path_is_within(l->tracked.items[i], target))
			continue;
		char *path =
			arena_printf(l->arena, "%s%s", top, l->tracked.items[i] + strlen(target));
		char *last = strrchr(path, '/');

		if (last && host_path_is_placeholder(last + 1))
			*last = '\0';
		const int is_top = strcmp(path, top) == 0;

		if (project_path_is_within(path, top) && !(is_top && is_folder))
			(void)add_path(l, path, is_top);
	}
}

/* Adds the release's files in a writable bind. Returns false if the checkout lacks the folder, and
 * without git we cannot tell whether its removal is intended. */
static bool add_writable(struct lister *l, const char *top)
{
	const struct labels brought =
		release_files_within(l->arena, &l->release->stored.files, top);
	struct tar_entry e;
	const int exists = l->project->edge->look(l->arena, project_path_local(l->project, top), 1,
						  &e, NULL) == 0;

	if (l->has_git) {
		add_tracked(l, top, !exists || e.kind == TAR_FOLDER);
		return true;
	}
	/* add_path may find a file missing. Such a file is simply no part of the release. */
	if (exists && e.kind != TAR_FOLDER)
		(void)add_path(l, top, 1);
	for (uint32_t i = 0; i < brought.count && exists && e.kind == TAR_FOLDER; i++)
		(void)add_path(l, brought.items[i].key, 0);
	return exists || !brought.count || labels_get(&brought, top);
}

/* ---- one root ---- */

static struct strings list_written_paths(const struct project *p)
{
	struct strings all = { 0 };

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->details->binds.count; i++) {
			const struct mount *bind = project_bind_at(d, i);
			const char *key = project_path_key(p, bind->source);

			if (key && !bind->read_only &&
			    !LIST_AT(&d->details->binds, struct stack_bind, i)->is_passing)
				all = strings_with(p->cli->arena, &all, project_path_of_key(key));
		}
	}
	for (uint32_t i = 0; i < p->stack.inactive_binds.count; i++) {
		const char *key = project_path_key(p, p->stack.inactive_binds.items[i]);

		if (key)
			all = strings_with(p->cli->arena, &all, project_path_of_key(key));
	}
	return all;
}

/* Returns an error text if the path is a link that would not work on a node, because it is absolute
 * or leads out of the project. Otherwise returns NULL. */
static const char *find_leaving_link(const struct lister *l, const char *path,
				     const struct tar_entry *e)
{
	const struct project *p = l->project;
	const char *local = project_path_local(p, path),
		   *top = p->edge->resolve(l->arena, p->folder);
	const char *above = p->edge->resolve(l->arena, path_clean(l->arena, local, SLICE("..")));
	const char *target = e->kind == TAR_SYMLINK ? path_clean(l->arena, above, e->link) :
						      p->edge->resolve(l->arena, local);

	if (host_path_is_within(target, top) && !slice_has_prefix(e->link, "/"))
		return NULL;
	return arena_printf(l->arena,
			    "%.150s is a link that leaves the project, to %.150s: replace it with "
			    "the files, or make it relative",
			    path, target);
}

/* Returns why a node would lack files of the root that the repository has, or NULL. */
static const char *find_unknown_files(struct lister *l, const struct bind_root *root)
{
	const struct project *p = l->project;

	if (*l->git_failure.text && release_files_find_data(l->release, root, 0))
		return arena_printf(l->arena,
				    "cannot tell the release's files in %.100s from data: %s",
				    root->path, l->git_failure.text);
	for (uint32_t i = 0; i < l->tracked.count; i++) {
		const char *path = l->tracked.items[i];
		struct strings names = { 0 };
		struct tar_entry e;

		if (!project_path_is_within(path, root->path) &&
		    !project_path_is_within(root->path, path))
			continue;
		const int err = p->edge->look(l->arena, project_path_local(p, path), 0, &e, NULL);

		/* Git reports a file that the user has deleted as modified. So a missing file that
		 * is not modified was never checked out. */
		if (err == ERR_NOT_FOUND && !root->missing &&
		    !host_path_is_placeholder(strrchr(path, '/') + 1) &&
		    !checkout_is_modified(p->cli, p->folder, path + 2, &l->modified))
			return arena_printf(
				l->arena,
				"git tracks %.150s, but has not checked it out: run 'git "
				"sparse-checkout disable', or commit its removal",
				path);
		/* The only folders that git lists are submodules that are not initialized. */
		if (err == 0 && e.kind == TAR_FOLDER &&
		    p->edge->list(l->arena, project_path_local(p, path), &names, NULL) == 0 &&
		    (!names.count || project_path_is_within_any(path, &l->written)))
			return arena_printf(l->arena,
					    "the submodule %.150s is %s, so tasks would lack its "
					    "files: run 'git submodule update --init --recursive'",
					    path, names.count ? "not initialized" : "empty");
	}
	return NULL;
}

static void check_limits(struct lister *l, const struct bind_root *root)
{
	uint64_t bytes = l->bytes, name_bytes = l->name_bytes;

	for (const struct map_entry *e = map_first(&l->found); e; e = map_next(e)) {
		bytes += ((const struct tar_entry *)e->value)->size;
		name_bytes += e->key.len;
	}
	if (l->files + l->found.count > RELEASE_FILES_MAX || bytes > RELEASE_BYTES_MAX ||
	    name_bytes > RELEASE_NAMES_MAX)
		errmsg_set(&l->why, 0,
			   "with %.200s, the release has more than %d files and read-only folders, "
			   "%d MiB, or %d MiB of names: put the files into an image, or import "
			   "them into a volume",
			   root->path, RELEASE_FILES_MAX, RELEASE_BYTES_MAX >> 20,
			   RELEASE_NAMES_MAX >> 20);
	if (*l->why.text)
		return;
	l->files += l->found.count;
	l->bytes = bytes;
	l->name_bytes = name_bytes;
}

static void list_root(struct lister *l, struct bind_root *root)
{
	const struct strings *bound = &root->bound;

	*l->why.text = '\0';
	map_init(&l->found);
	for (uint32_t i = 0; i < bound->count; i++) {
		if (project_path_is_within_any(bound->items[i], &l->written)) {
			if (!add_writable(l, bound->items[i]))
				root->missing = bound->items[i];
			continue;
		}
		add_read_only(l, bound->items[i]);
		if (!map_get(&l->found, slice_of(bound->items[i])))
			root->missing = bound->items[i];
	}
	check_limits(l, root);
	root->files.items = arena_array(l->arena, l->found.count, sizeof(struct label));
	for (const struct map_entry *e = map_first(&l->found); e && !*l->why.text;
	     e = map_next(e)) {
		const char *path = arena_str(l->arena, e->key);
		const struct tar_entry *entry = e->value;
		int is_pointer = 0;

		if (!root->why_unsent && (entry->kind == TAR_SYMLINK || strings_have(bound, path)))
			root->why_unsent = find_leaving_link(l, path, entry);
		root->files.items[root->files.count++] =
			(struct label){ path, hash_local_file(l->project,
							      project_path_local(l->project, path),
							      entry, &is_pointer, &l->why) };
		if (is_pointer &&
		    !(l->release->is_one_off && release_plan_locate(l->release, path)))
			root->pointers = strings_with(l->arena, &root->pointers, path);
	}
	map_done(&l->found);
	if (!*l->why.text && !root->why_unsent && !l->release->is_one_off)
		root->why_unsent = find_unknown_files(l, root);
	if (!*l->why.text)
		return;
	root->files.count = 0;
	root->why_unsent = root->why_unlisted = arena_str(l->arena, slice_of(l->why.text));
}

/* Returns true if a task may have written the file that this checkout has at the path. */
static bool may_be_written(struct lister *l, const char *path)
{
	const struct project *p = l->project;

	if (!project_path_is_within_any(path, &l->written))
		return false;
	/* Tasks cannot have written the file if they mount another folder than this checkout's. */
	if (!release_plan_is_live(l->release, path))
		return false;
	/* Without git, we cannot tell whether the file is unchanged. */
	if (!l->has_git)
		return true;
	return checkout_is_modified(p->cli, p->folder, path + 2, &l->modified) ||
	       checkout_is_unwatched(p->cli, p->folder, path + 2, &l->unwatched);
}

/* Sets root->noted, the files and digests that the project's record will list for the bound path.
 * Where a task may have changed a file, the record keeps the last release's digest. */
static void choose_noted_files(struct lister *l, struct bind_root *root)
{
	const struct release_plan *r = l->release;
	const struct labels last = release_files_within(l->arena, &r->stored.files, root->path);

	if (root->missing && !root->why_unlisted) /* keep the last release's list */
		root->files = last;
	root->noted = root->files;
	for (const struct label *f = last.items; f < last.items + last.count; f++) {
		if (!root->why_unlisted &&
		    !slice_is(slice_of(labels_get(&root->files, f->key)), f->value) &&
		    may_be_written(l, f->key))
			root->noted = labels_with(l->arena, &root->noted, f->key, f->value);
	}
	const int is_recorded = project_path_is_within_any(root->path, &r->stored.listed);

	/* A new file has no digest in the last release. A task may have written it, or it may never
	 * reach the checkout that the tasks use. */
	for (const struct label *f = root->files.items; f < root->files.items + root->files.count;
	     f++) {
		if (!labels_get(&last, f->key) && release_plan_locate(r, f->key))
			root->is_unsure |= may_be_written(l, f->key) ||
					   (!is_recorded && !release_plan_is_live(r, f->key));
	}
	root->is_confirmed = l->has_git && !root->missing && release_plan_is_live(r, root->path);
	for (uint32_t i = 0; i < root->noted.count && root->is_confirmed; i++)
		root->is_confirmed = !may_be_written(l, root->noted.items[i].key);
}

static void ask_git(struct lister *l)
{
	const struct project *p = l->project;

	l->has_git = checkout_list_tracked(p->cli, p->folder, &l->tracked, &l->git_failure) > 0;
	for (uint32_t i = 0; i < l->tracked.count && l->has_git; i++)
		l->tracked.items[i] = arena_printf(l->arena, "./%s", l->tracked.items[i]);
	if (!l->has_git)
		l->tracked.count = 0;
}

void release_files_list(struct release_plan *r)
{
	struct lister l = { r, r->project, r->project->cli->arena,
			    .written = list_written_paths(r->project) };

	if (r->roots.count)
		ask_git(&l);
	RELEASE_EACH_ROOT(r, root)
	{
		if (!root->is_used)
			continue;
		list_root(&l, root);
		choose_noted_files(&l, root);
	}
	map_done(&l.unwatched);
}

/* ---- comparisons ---- */

const char *release_files_find_change(const struct release_plan *r, const struct bind_root *root,
				      const char *path)
{
	struct arena *a = r->project->cli->arena;
	const struct labels last = release_files_within(a, &r->stored.files, path);
	const struct labels next = release_files_within(a, &root->files, path);

	if (!project_path_is_within_any(path, &r->stored.listed))
		return NULL;
	for (uint32_t i = 0; i < next.count; i++) {
		if (!slice_is(slice_of(labels_get(&last, next.items[i].key)), next.items[i].value))
			return next.items[i].key;
	}
	for (uint32_t i = 0; i < last.count; i++) {
		if (!labels_get(&next, last.items[i].key))
			return last.items[i].key;
	}
	return root->why_unlisted ? path : NULL;
}

/* Returns the path of the first file in the folder that is not in `files` and was written after
 * since_s. With `compares`, a file whose content differs is returned, too. So is a file that cannot
 * be read. */
static const char *find_other_file(const struct project *p, const char *folder, const char *path,
				   const struct labels *files, int compares, int64_t since_s)
{
	struct arena *a = p->cli->arena;
	struct strings queue = { 0 };

	queue = strings_with(a, &queue, "");
	for (uint32_t i = 0; i < queue.count; i++) {
		const char *local = arena_printf(a, "%s%s", folder, queue.items[i]);
		const char *name = arena_printf(a, "%s%s", path, queue.items[i]);
		const char *digest = labels_get(files, name);
		struct strings names = { 0 };
		struct tar_entry e;
		const int err = p->edge->look(a, local, i == 0, &e, NULL);

		if (err == ERR_NOT_FOUND)
			continue;
		if (err < 0 || (e.kind == TAR_FOLDER && p->edge->list(a, local, &names, NULL) < 0))
			return name;
		const bool is_file = e.kind != TAR_FOLDER;

		if (is_file && !digest && (!since_s || e.mtime_s > since_s))
			return name;
		if (is_file && digest && compares &&
		    !release_is_same(hash_local_file(p, local, &e, NULL, NULL), digest))
			return name;
		for (uint32_t k = 0; k < names.count; k++) {
			if (host_path_is_placeholder(names.items[k]) ||
			    strcmp(names.items[k], ".git") == 0)
				continue;
			queue.items = (const char **)arena_grow(a, (void *)queue.items, queue.count,
								sizeof(char *));
			queue.items[queue.count++] =
				arena_printf(a, "%s/%s", queue.items[i], names.items[k]);
		}
	}
	return NULL;
}

const char *release_files_find_data(const struct release_plan *r, const struct bind_root *root,
				    int64_t since_s)
{
	if (!root->is_written)
		return NULL;
	return find_other_file(r->project, root->local, root->path, &root->files, 0, since_s);
}

bool release_files_has_digest(const struct project *p, const char *local, const char *digest)
{
	struct tar_entry e;

	return digest && p->edge->look(p->cli->arena, local, 0, &e, nullptr) == 0 &&
	       e.kind != TAR_FIFO &&
	       release_is_same(hash_local_file(p, local, &e, nullptr, nullptr), digest);
}

bool release_files_has_become_data(const struct project *p, const struct label *file)
{
	struct tar_entry e;

	return p->edge->look(p->cli->arena, project_path_local(p, file->key), 0, &e, NULL) == 0 &&
	       (e.kind == TAR_FOLDER) == (*file->value == RELEASE_FOLDER);
}

bool release_files_are_pristine(const struct release_plan *r, const char *folder, const char *path)
{
	return !find_other_file(r->project, folder, path, &r->stored.files, 1, 0);
}
