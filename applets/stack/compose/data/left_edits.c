/* Implements left_edits.h.
 *
 * Easy to get wrong: `cp -p` and rsync set a file's mtime back, so we compare the inode's ctime. A
 * deleted file shows only in the ctime of its folder. */
#include "applets/stack/compose/data/left_edits.h"
#include <string.h>
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/release_files.h"
#include "base/path.h"
#include "base/timefmt.h"

struct left_search {
	const struct release_plan *release;
	const char *top; /* the folder or file on this host, without links */
	/* path of `top` in the project, such as "./conf"; nullptr if it is outside */
	const char *path;
	int64_t since_ns;
	const struct labels *delivered; /* the release's files with --folders=swarm, else nullptr */
	struct strings folders; /* the folders found so far, relative to `top`: "" or "/sub" */
};

/* Returns the Unix ns after which no container has written to this host's folder, or 0. */
static int64_t find_left_time(const struct release_plan *r, const struct volume_answer *v)
{
	const struct holder_answer *own = volume_answer_holder(v, r->host->node_id);

	if (!r->host->is_here || !own || own->standing == HOLDER_HOME)
		return 0;
	if (!persistent_path(v->stored.name) || projects_is_own(v->stored.name))
		return 0;
	return own->left_at ? own->left_at : own->replaceable_at;
}

bool left_edits_can_tell(const struct release_plan *r, const struct volume_answer *v)
{
	return find_left_time(r, v) != 0;
}

/* Returns true if the path has changed since the volume moved away from this host. Fills in
 * *inode. */
static bool has_changed(const struct left_search *x, const char *local, struct compose_inode *inode)
{
	return x->release->project->edge->identify(local, inode, nullptr) == 0 &&
	       inode->changed_ns > x->since_ns;
}

/* Returns true if the file is no edit: it has the content that the last `up` delivered, or this
 * `up` delivers it. */
static bool is_released_file(const struct left_search *x, const char *below)
{
	const struct release_plan *r = x->release;
	struct arena *a = r->project->cli->arena;

	if (x->delivered && labels_get(x->delivered, arena_printf(a, "%s%s", x->path, below)))
		return true;
	return x->path &&
	       release_files_has_digest(
		       r->project, arena_printf(a, "%s%s", x->top, below),
		       labels_get(&r->stored.files, arena_printf(a, "%s%s", x->path, below)));
}

/* Returns true if containers on this host still use the folder, although the one around it has
 * moved. */
static bool is_still_used(const struct left_search *x, const char *local)
{
	const struct volume_answer *v = project_volume_find(x->release->project, local);

	return v && strcmp(v->node_id, x->release->host->node_id) == 0;
}

/* Searches one folder, and adds its subfolders to x. Returns the edited path below the top, or
 * nullptr. The user cannot have edited a folder that the command may not read. */
static const char *search_folder(struct left_search *x, const char *below)
{
	const struct project *p = x->release->project;
	struct arena *a = p->cli->arena;
	const char *folder = arena_printf(a, "%s%s", x->top, below);
	struct compose_inode inode;
	struct strings names = {};
	bool has_new_entry = false;

	if (is_still_used(x, folder) || p->edge->list(a, folder, &names, nullptr) < 0)
		return nullptr;
	for (uint32_t i = 0; i < names.count; i++) {
		const char *local = arena_printf(a, "%s/%s", folder, names.items[i]);
		const char *name = local + strlen(x->top);

		inode = (struct compose_inode){};
		const bool is_changed = has_changed(x, local, &inode);

		has_new_entry |= inode.is_folder ? inode.born_ns > x->since_ns : is_changed;
		if (strcmp(names.items[i], ".git") == 0 || host_path_is_placeholder(names.items[i]))
			continue;
		if (inode.is_folder) {
			x->folders.items = (const char **)arena_grow(
				a, (void *)x->folders.items, x->folders.count, sizeof(char *));
			x->folders.items[x->folders.count++] = name;
		} else if (is_changed && !is_released_file(x, name)) {
			return name;
		}
	}
	/* If an old folder has changed but has no new entry, an entry was deleted. */
	if (!has_new_entry && has_changed(x, folder, &inode) && inode.born_ns <= x->since_ns)
		return below;
	return nullptr;
}

/* Returns a file of the last `up` that has been deleted since, relative to x->top; or nullptr. In a
 * new clone, the folders' times would not reveal such a deletion. */
static const char *find_deleted_file(const struct left_search *x)
{
	const struct project *p = x->release->project;
	struct arena *a = p->cli->arena;
	const struct labels files = release_files_within(a, &x->release->stored.files, x->path);

	for (uint32_t i = 0; i < files.count; i++) {
		const char *below = files.items[i].key + strlen(x->path);
		const char *local = arena_printf(a, "%s%s", x->top, below);
		const char *above = local;
		struct compose_inode inode;

		while (above[1] && p->edge->identify(above, &inode, nullptr) == ERR_NOT_FOUND)
			above = path_clean(a, above, SLICE(".."));
		if (above != local && has_changed(x, above, &inode))
			return below;
	}
	return nullptr;
}

/* Returns the first path that was edited after volume v left this host, relative to x->top; or
 * nullptr. */
static const char *search_left_volume(struct left_search *x, const struct volume_answer *v)
{
	const struct project *p = x->release->project;
	const struct holder_answer *own = volume_answer_holder(v, x->release->host->node_id);
	const char *found = nullptr;
	struct compose_inode inode;
	struct tar_entry e;

	if (p->edge->look(p->cli->arena, x->top, 1, &e, nullptr) < 0)
		return nullptr;
	if (e.kind != TAR_FOLDER) {
		/* The file has not been edited if its mtime is still `replaceable_at`, its time
		 * when the node confirmed that the swarm has exactly this content. */
		if (own->replaceable_at && e.mtime_s == own->replaceable_at / SECOND_NS)
			return nullptr;
		return has_changed(x, x->top, &inode) && !is_released_file(x, "") ? "" : nullptr;
	}
	if (x->path && !x->delivered)
		found = find_deleted_file(x);
	x->folders = strings_with(p->cli->arena, &x->folders, "");
	for (uint32_t i = 0; i < x->folders.count && !found; i++)
		found = search_folder(x, x->folders.items[i]);
	return found;
}

/* Returns the error's text for the first edit in the volume's folder, or nullptr. */
static const char *describe_left_edit(const struct release_plan *r, const char *key,
				      const struct volume_answer *v, const struct labels *delivered)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const char *folder = persistent_path(v->stored.name);
	struct left_search x = { r, .path = project_path_of_key(key),
				 .since_ns = find_left_time(r, v), .delivered = delivered };
	uint64_t kept_ns = 0;

	/* Skip a path outside the project that containers only read: each host has its own files
	 * there, so a change is not a lost edit. */
	if (!x.since_ns || (!x.path && persistent_is_tie(v->stored.name)))
		return nullptr;
	if (slice_to_u64(slice_of(labels_get(&r->stored.edits_kept, key)), INT64_MAX, &kept_ns) ==
		    0 &&
	    (int64_t)kept_ns > x.since_ns)
		x.since_ns = (int64_t)kept_ns;
	x.top = p->edge->resolve(a, folder);
	const char *below = search_left_volume(&x, v);

	if (!below)
		return nullptr;
	if (delivered)
		return arena_printf(a,
				    "%.150s has changed here since its move to %s, and "
				    "--folders=swarm delivers only the files that git tracks: make "
				    "that change on %s, then add --keep-host-files",
				    arena_printf(a, "%s%s", folder, below), v->host, v->host);
	return arena_printf(a,
			    "%.150s has changed here since its move to %s, so the containers do "
			    "not see that change: make it on %s, then confirm with 'swarmbox "
			    "compose up -d --keep-host-files'; or add --folders=swarm, so that "
			    "'up' delivers the files that git tracks",
			    arena_printf(a, "%s%s", folder, below), v->host, v->host);
}

int left_edits_check(struct release_plan *r, const char *key, const struct volume_answer *v,
		     struct errmsg *msg)
{
	struct cli *cli = r->project->cli;
	const char *edit = describe_left_edit(r, key, v, nullptr);

	if (!edit)
		return 0;
	if (r->is_one_off)
		cli_printf(cli, CLI_ERR, "warning: %s\n", edit);
	else if (r->options->keeps_host_files > 0)
		r->next.edits_kept =
			labels_with(cli->arena, &r->next.edits_kept, key,
				    arena_printf(cli->arena, "%jd", cli->wall_ns(cli)));
	else
		return errmsg_set(msg, ERR_EXISTS, "%s", edit);
	return 0;
}

int left_edits_check_adoption(const struct release_plan *r, const struct bind_root *root,
			      struct errmsg *msg)
{
	if (r->options->keeps_host_files > 0)
		return 0;
	for (uint32_t i = 0; i < r->folders.count; i++) {
		const struct label *folder = &r->folders.items[i];
		const struct volume_answer *v = project_volume_find(r->project, folder->value);
		const char *path = project_path_of_key(folder->key);

		if (!v || !path || !project_path_is_within(path, root->path))
			continue;
		const char *edit = describe_left_edit(r, folder->key, v, &root->files);

		if (edit)
			return errmsg_set(msg, ERR_EXISTS, "%s", edit);
	}
	return 0;
}

/* Returns the services' bound folders that are not under /var/lib/swarmbox-projects, as a map from
 * volume name to key in the project's record. */
static struct labels list_host_folders(struct arena *a, const struct list *services)
{
	struct labels all = {};

	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);
		const struct labels own =
			persistent_folders(a, s->spec.task_template.container_spec);

		for (uint32_t k = 0; k < own.count; k++) {
			if (!projects_is_own(own.items[k].key))
				all = labels_with(a, &all, own.items[k].key, own.items[k].value);
		}
	}
	return all;
}

int left_edits_report(struct project *p, const struct list *services)
{
	struct cli *cli = p->cli;
	const struct labels folders = list_host_folders(cli->arena, services);
	struct host host = {};
	struct release_plan r = { .project = p, .host = &host };
	struct errmsg msg = { "" };
	int status = 0;

	if (!folders.count)
		return 0;
	if (project_find_host(cli, &host, &msg) < 0)
		return cli_failed(cli, &msg);
	if (!host.is_here || host.is_alone)
		return 0;
	if (project_read_volumes(p, &(struct strings){}, &msg) < 0 ||
	    project_record_get(p, &r.stored, &msg) < 0)
		return cli_failed(cli, &msg);
	for (uint32_t i = 0; i < folders.count; i++) {
		const struct volume_answer *v = project_volume_find(p, folders.items[i].key);
		const char *edit =
			v ? describe_left_edit(&r, folders.items[i].value, v, nullptr) : nullptr;

		if (edit)
			status = cli_fail(cli, "%s", edit);
	}
	return status;
}
