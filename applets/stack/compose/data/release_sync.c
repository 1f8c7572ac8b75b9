/* Implements release_sync.h. */
#include <assert.h>
#include <string.h>
#include "applets/lib/cli/stream.h"
#include "applets/stack/compose/data/release_sync.h"
#include "applets/stack/compose/data/past_releases.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/data/untracked_content.h"
#include "applets/stack/compose/project/dependency_order.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/swarm/volume/volume_tar.h"
#include "applets/swarm/volume/copy_now.h"
#include "base/timefmt.h"

/* The list of files that is sent to one node. */
struct node_sync {
	struct release_plan *release;
	const char *node_id; /* NULL lets the managers choose the node */
	struct list entries; /* struct sync_entry */
	/* a checkout's files and folders on the node, to copy into the project's folder on the
	 * hosts */
	struct strings sources;
	/* only look for conflicts in a checkout's folder, before it is copied to the project's
	 * folder */
	int is_precheck;
	int replaces; /* an entry may overwrite a file that was changed on the host */
	int is_due; /* send even an empty list: the node must learn that a file has become data */
	struct release_head head;
	/* While it is sent: */
	struct buf piece;
	struct slice unsent_head;
	uint32_t lines, next; /* number of lines sent; the next entry whose bytes may follow */
	const char *open; /* the file that is being read, or NULL */
	uint64_t left; /* bytes of that file that are still to send */
};

/* Who may use a file besides its owner: all may read it, or none, or all may write. */
enum sharing { SHARING_USUAL, SHARING_PRIVATE, SHARING_OPEN };

struct sync_entry {
	struct release_entry e;
	const struct bind_root *root;
	enum sharing sharing;
	bool has_owner; /* the owner and the mode come from the checkout */
	/* the node's answer about this file tells whether the node lacks the whole bound path */
	bool is_probe;
};

/* ---- the lists ---- */

static const char *below_own_folder(const struct project *p, const char *path)
{
	return path + strlen(projects_folder(p->cli->arena, p->name, "/"));
}

/* Returns who may use a file. The checkout's umask must have no effect, so a mode matters only
 * where it differs from the compose file's mode, as for a key or a folder of uploads. An empty
 * file, such as Traefik's acme.json, is created by hand, so its private mode is kept. */
static enum sharing find_sharing(const struct release_plan *r, const struct bind_root *root,
				 const char *name)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct tar_entry e;

	if (p->edge->look(a, project_path_local(p, name), strcmp(name, root->path) == 0, &e, NULL) <
		    0 ||
	    e.kind == TAR_SYMLINK)
		return SHARING_USUAL;
	if (e.kind == TAR_FILE && !(e.mode & 077) &&
	    ((r->file_mode & 004) || (root->is_written && root->is_file && !e.size)))
		return SHARING_PRIVATE;
	return root->is_written && (e.mode & ~r->file_mode & 002) ? SHARING_OPEN : SHARING_USUAL;
}

static struct release_entry *add_entry(struct node_sync *s, const struct bind_root *root,
				       const char *name, const char *last, const char *next)
{
	const struct project *p = s->release->project;
	struct arena *a = p->cli->arena;
	const char *below = name + strlen(root->path);
	const char *path = arena_printf(a, "%s%s", root->source, below);
	const char *from =
		root->other_version ? root->other_version : release_plan_locate(s->release, name);
	struct sync_entry entry = { { name, below_own_folder(p, path), .last = last, .next = next },
				    root,
				    .sharing = find_sharing(s->release, root, name) };
	struct tar_entry e = { 0 };

	entry.is_probe = root->untracked && !*below;
	if (s->is_precheck) {
		entry.e.root = root->adopted;
		entry.e.path = below + 1;
	} else if (root->adopted && root->is_file) {
		entry.e.from = root->adopted;
	} else if (next && projects_is_own(from) && strcmp(from, path) != 0) {
		entry.e.from = below_own_folder(p, from);
	}
	/* Ignore a failure: if the file has vanished since its digest was computed, the node
	 * refuses it. */
	if (next && labels_get(&root->files, name))
		(void)p->edge->look(a, project_path_local(p, name), *next != RELEASE_LINK, &e,
				    NULL);
	entry.e.size = e.size;
	entry.e.target = e.link.len ? arena_str(a, e.link) : NULL;
	s->entries.items = arena_grow(a, s->entries.items, s->entries.count, sizeof(entry));
	*LIST_AT(&s->entries, struct sync_entry, s->entries.count) = entry;
	return &LIST_AT(&s->entries, struct sync_entry, s->entries.count++)->e;
}

/* Returns the single files inside the bound path that earlier releases have bound separately, and
 * that the project's folder on the hosts therefore stores elsewhere. */
static struct strings list_former_files(const struct release_plan *r, const struct bind_root *root)
{
	struct strings all = { 0 };

	for (const struct label *f = r->folders.items; f < r->folders.items + r->folders.count;
	     f++) {
		const char *path = project_path_of_key(f->key);

		if (path && project_path_is_within(path, root->path) &&
		    projects_version_of(f->value).len && !labels_get(&r->stored.files, path))
			all = strings_with(r->project->cli->arena, &all, path);
	}
	return all;
}

/* Adds each bind source that is data, and no part of the release, to the node's list. Otherwise the
 * engine would create a missing source with root as its owner, and it cannot create a mount point
 * in a read-only bind. A data file starts empty, unless the project's folder on the hosts has it
 * elsewhere. */
static void add_data_paths(struct node_sync *s, const struct bind_root *root)
{
	const struct project *p = s->release->project;
	struct arena *a = p->cli->arena;
	const char *empty = release_digest(a, RELEASE_FILE, SLICE(""));
	const struct strings former = list_former_files(s->release, root);

	for (uint32_t i = 0; i < root->bound.count; i++) {
		const char *name = root->bound.items[i], *digest = RELEASE_OF_FOLDER;
		struct tar_entry e;

		if (labels_get(&root->files, name) || strings_have(&former, name))
			continue;
		if (root->is_file ||
		    (p->edge->look(a, project_path_local(p, name), 1, &e, NULL) == 0 &&
		     e.kind != TAR_FOLDER))
			digest = empty;
		add_entry(s, root, name, digest, digest);
	}
	for (uint32_t i = 0; i < former.count; i++) {
		if (!labels_get(&root->files, former.items[i]))
			add_entry(s, root, former.items[i], empty, empty);
	}
}

/* Returns the digests of the files that the last `up` is known to have delivered to the host folder
 * that tasks now mount for this bound path. */
static struct labels list_last_files(const struct release_plan *r, const struct bind_root *root)
{
	const struct labels all =
		release_files_within(r->project->cli->arena, &r->stored.files, root->path);
	struct labels sure = { all.items, 0 };

	for (uint32_t i = 0; i < all.count && !root->other_version; i++) {
		if (!project_path_is_within_any(all.items[i].key, &r->stored.unsure))
			sure.items[sure.count++] = all.items[i];
	}
	return sure;
}

/* Returns true if the file may have been deleted on the host on purpose: it stays in the same
 * writable folder, and is not itself a bind's source. A folder that the swarm has forgotten starts
 * empty. */
static bool is_hosts_to_delete(const struct release_plan *r, const struct bind_root *root,
			       const char *name)
{
	const char *path = arena_printf(r->project->cli->arena, "%s%s",
					root->adopted ? root->adopted : root->source,
					name + strlen(root->path));

	if (root->is_new && !root->adopted && labels_get(&r->folders, root->key))
		return false;
	return !projects_version_of(root->source).len && !strings_have(&root->bound, name) &&
	       slice_is(slice_of(release_plan_locate(r, name)), path);
}

/* Returns true if the release's files may overwrite files in this bound path that were changed on
 * the host. */
static bool may_replace(const struct release_plan *r, const struct bind_root *root)
{
	return r->options->replaces_host_files > 0 ||
	       (root->is_replaced && !projects_version_of(root->source).len);
}

static struct release_entry *add_file(struct node_sync *s, const struct bind_root *root,
				      const char *name, const char *last, const struct map *earlier)
{
	struct release_entry *e = add_entry(s, root, name, last, labels_get(&root->files, name));

	e->earlier = map_get(earlier, slice_of(name));
	if (may_replace(s->release, root)) {
		e->top = below_own_folder(s->release->project, root->source);
		s->replaces = 1;
	}
	return e;
}

static bool has_bind_within(const struct bind_root *root, const char *path)
{
	uint32_t i = 0;

	while (i < root->bound.count && !project_path_is_within(root->bound.items[i], path))
		i++;
	return i < root->bound.count;
}

/* Adds a file that the release no longer has to `gone`. As in a git checkout, its parent folders
 * are removed with their last file, unless they have data. */
static void note_removal(const struct project *p, const struct bind_root *root, struct label file,
			 struct map *gone)
{
	char *path = arena_str(p->cli->arena, slice_of(file.key));

	file.key = path;
	while (strcmp(path, root->path) != 0 && !labels_get(&root->files, path) &&
	       !map_find(gone, slice_of(path)) && !release_files_has_become_data(p, &file)) {
		map_set(gone, slice_of(path), (void *)file.value);
		*strrchr(path, '/') = '\0';
		file.value = RELEASE_OF_FOLDER;
		if (has_bind_within(root, path))
			return;
	}
}

static void add_removals(struct node_sync *s, const struct bind_root *root,
			 const struct labels *last, const struct map *earlier)
{
	const struct project *p = s->release->project;
	struct map gone = { 0 };

	for (uint32_t i = 0; i < last->count; i++)
		note_removal(p, root, last->items[i], &gone);
	for (const struct map_entry *e = map_first(earlier); e; e = map_next(e))
		note_removal(p, root, (struct label){ e->key.data, e->value }, &gone);
	for (const struct map_entry *e = map_first(&gone); e; e = map_next(e)) {
		const char *name = arena_str(p->cli->arena, e->key);

		if (root->is_replaced)
			add_file(s, root, name, labels_get(last, name), earlier)->earlier =
				map_find(earlier, e->key) ? map_get(earlier, e->key) : e->value;
		else
			add_file(s, root, name, e->value, earlier);
	}
	map_done(&gone);
}

/* Which files of a bound path go into the list that is sent to its node. */
enum sync_scope {
	SYNC_NOTHING,
	SYNC_CHANGES, /* the files that differ from the last release */
	SYNC_ALL, /* all: the node may lack some */
	/* all files, and the binds' sources: the last release was never sent to that host folder */
	SYNC_AFRESH,
};

/* Chooses which files of a bound path go into the node's list. may_lack is true if the node may
 * have lost the files of the deployed release. */
static enum sync_scope choose_scope(const struct release_plan *r, const struct bind_root *root,
				    bool may_lack)
{
	const bool has_new_source =
		!slice_is(slice_of(labels_get(&r->folders, root->key)), root->source);

	if (root->is_new)
		return SYNC_AFRESH;
	/* `run` must not change the files that the project's deployed tasks use. */
	if (r->is_one_off && (!has_new_source || root->other_version))
		return SYNC_NOTHING;
	if (has_new_source || root->is_replaced)
		return SYNC_AFRESH;
	/* A rollback or a failed `up` has left the node with other files than the project's record
	 * lists. */
	if (root->is_off_record)
		return SYNC_ALL;
	if (may_lack && projects_version_of(root->source).len)
		return SYNC_ALL;
	return SYNC_CHANGES;
}

/* Adds the release's files in this bound path to the node's list, and a removal for each file that
 * the release no longer has. */
static void add_root_files(struct node_sync *s, const struct bind_root *root, bool skips_unchanged)
{
	const struct release_plan *r = s->release;
	const struct labels last = list_last_files(r, root);
	const bool is_version = projects_version_of(root->source).len > 0;
	/* After a restore or an import, the folder may have the files of any earlier release, not
	 * only those of the last one. */
	const bool is_set_back = root->is_replaced && !is_version;
	struct map earlier = {};

	if (is_set_back)
		past_releases_list(r, root, &earlier);
	for (const struct label *f = root->files.items; f < root->files.items + root->files.count;
	     f++) {
		const char *before = is_set_back ? nullptr : labels_get(&last, f->key);

		if (skips_unchanged && slice_is(slice_of(before), f->value))
			continue;
		/* When checking a checkout's folder before it is copied, list only the paths below
		 * that folder. */
		if (s->is_precheck && strcmp(f->key, root->path) == 0)
			continue;
		add_file(s, root, f->key, before, &earlier)->was_there =
			before && is_hosts_to_delete(r, root, f->key);
	}
	/* A path whose name depends on its content is always new, so it has no files to remove. */
	if (!is_version)
		add_removals(s, root, &last, &earlier);
	map_done(&earlier);
}

static void add_root(struct node_sync *s, const struct bind_root *root, bool may_lack)
{
	const struct release_plan *r = s->release;

	assert(root->source);
	const enum sync_scope scope = choose_scope(r, root, may_lack);

	switch (scope) {
	case SYNC_NOTHING:
		return;
	case SYNC_AFRESH:
		if (!s->is_precheck)
			add_data_paths(s, root);
		break;
	case SYNC_ALL:
	case SYNC_CHANGES:
		break;
	}
	add_root_files(s, root, scope == SYNC_CHANGES);
	/* Name the checkout's path if the node's job must read it: a single file, which the job
	 * copies itself, or a folder that is checked before it is copied. */
	if (root->adopted && (root->is_file || s->is_precheck))
		s->sources = strings_with(r->project->cli->arena, &s->sources, root->adopted);
	/* Send the list even if it is empty: the node must learn of a file that has left the
	 * release and is data now. */
	if (root->is_off_record)
		s->is_due = 1;
	if (!projects_version_of(root->source).len &&
	    release_files_find_change(r, root, root->path))
		s->is_due = 1;
}

/* ---- the owners ---- */

/* Chooses the owner and the mode of a sent file, since a checkout's user ids mean nothing on a
 * node. If the service's user is a name, which cannot be looked up here, everyone may write; the
 * own folder's permissions keep the host's users out. */
static void choose_owner(struct sync_entry *entry)
{
	const struct service_user user = release_files_find_user(entry->root);
	const int is_written = entry->root->is_written;

	entry->e.mode = entry->sharing == SHARING_PRIVATE ? 0600 :
			entry->sharing == SHARING_OPEN	  ? 0666 :
							    0644;
	if (!is_written && entry->sharing != SHARING_PRIVATE)
		return;
	if (user.kind == SERVICE_USER_NAME)
		entry->e.mode = is_written ? 0666 : 0644;
	entry->e.uid = user.uid;
	entry->e.gid = user.gid;
}

/* Makes the entry of a single data file carry the checkout's content. Its old and new digests are
 * equal, so the node keeps a file that has appeared since the check. */
static int add_untracked_file(struct sync_entry *entry, const struct release_plan *r,
			      struct errmsg *msg)
{
	const struct project *p = r->project;
	const struct bind_root *root = entry->root;
	struct tar_entry e;

	if (p->edge->look(p->cli->arena, root->local, 1, &e, msg) < 0)
		return ERR_IO;
	if (e.size > RELEASE_BYTES_MAX)
		return errmsg_set(msg, ERR_LIMIT,
				  "cannot send %s, because it is larger than %d MiB: put it into a "
				  "folder, and bind that",
				  root->path, RELEASE_BYTES_MAX >> 20);
	entry->e.last = entry->e.next = release_files_hash(p, root->local, &e, msg);
	if (!entry->e.next)
		return ERR_IO;
	untracked_content_set_owner(r, root, &e);
	entry->e.size = e.size;
	entry->e.uid = e.uid;
	entry->e.gid = e.gid;
	entry->e.mode = e.mode & 0666;
	entry->has_owner = true;
	return 0;
}

/* ---- sending ---- */

static void add_json_line(struct buf *out, const struct table *table, const void *object)
{
	struct json_writer w;

	json_begin(&w, out);
	model_encode(&w, table, MODEL_STORE, object);
	buf_add_str(out, "\n");
}

static int add_file_bytes(struct node_sync *s, struct errmsg *msg)
{
	const struct cli_stream *stream = s->release->project->cli->stream;
	struct slice bytes;
	const int err = stream->read(s->left < RELEASE_BLOCK ? (size_t)s->left : RELEASE_BLOCK,
				     &bytes, msg);

	if (err < 0)
		return err;
	if (!bytes.len)
		return errmsg_set(msg, ERR_IO, "%s has changed while it was sent: try again",
				  s->open);
	buf_add_slice(&s->piece, bytes);
	s->left -= bytes.len;
	if (!s->left)
		(void)stream->close(0, NULL); /* it was only read */
	return 0;
}

static int open_next_file(struct node_sync *s, struct errmsg *msg)
{
	const struct project *p = s->release->project;
	const struct release_entry *e = &LIST_AT(&s->entries, struct sync_entry, s->next++)->e;
	uint64_t size;

	if (!e->has_bytes || !e->size)
		return 0;
	s->open = project_path_local(p, e->name);
	const int err = p->cli->stream->open(s->open, CLI_STREAM_READ, &size, msg);

	s->left = err < 0 ? 0 : e->size;
	return err;
}

static void add_entry_line(struct node_sync *s, const struct sync_entry *entry)
{
	struct release_entry e = entry->e;

	/* The node reports a missing folder only if `top` is set for it, so set that when
	 * checking. */
	if (entry->is_probe && !entry->root->is_file && !s->head.writes)
		e.top = e.path;
	add_json_line(&s->piece, &release_entry_table, &e);
}

static int give_piece(void *node_sync, size_t max, struct slice *bytes, struct errmsg *msg)
{
	struct node_sync *s = node_sync;
	int err = 0;

	buf_reset(&s->piece);
	buf_add(&s->piece, s->unsent_head.data,
		s->unsent_head.len < max ? s->unsent_head.len : max);
	s->unsent_head = slice_skip(s->unsent_head, s->piece.len);
	while (err == 0 && s->piece.len + RELEASE_BLOCK <= max) {
		if (s->lines < s->entries.count)
			add_entry_line(s, LIST_AT(&s->entries, struct sync_entry, s->lines++));
		else if (s->left)
			err = add_file_bytes(s, msg);
		else if (s->next < s->entries.count)
			err = open_next_file(s, msg);
		else
			break;
	}
	*bytes = buf_slice(&s->piece);
	return err;
}

/* Returns the request's body: the checkout's paths that the node must copy, and the placement
 * constraints of the services that bind new paths. */
static struct slice describe_sync(const struct node_sync *s)
{
	const struct release_plan *r = s->release;
	struct buf text;
	struct json_writer w;

	buf_init(&text, CLI_TEXT_MAX);
	json_begin(&w, &text);
	json_open_object(&w);
	json_put_array(&w, "Sources");
	for (uint32_t i = 0; i < s->sources.count; i++)
		json_write_str(&w, s->sources.items[i]);
	json_close_array(&w);
	json_put_array(&w, "Constraints");
	RELEASE_EACH_ROOT(r, root)
	{
		for (uint32_t i = 0; i < root->constraints.count && root->source && !root->node_id;
		     i++)
			json_write_str(&w, root->constraints.items[i]);
	}
	json_close_array(&w);
	json_close_object(&w);
	const struct slice body = arena_copy(r->project->cli->arena, buf_slice(&text));

	buf_done(&text);
	return body;
}

static void tell_replaced(const struct node_sync *s, const struct sync_entry *entry)
{
	const struct project *p = s->release->project;
	const struct release_entry *e = &entry->e;
	struct arena *a = p->cli->arena;
	const char *kept = e->from;

	if (!kept)
		kept = arena_printf(a, "%s" RELEASE_ASIDE "%ju%s", e->top, s->head.stamp,
				    e->path + strlen(e->top));
	cli_printf(p->cli, CLI_ERR, "warning: %s had other content on %s, which is kept in %s%s\n",
		   e->name, project_volume_host(p, s->node_id),
		   *kept == '/' ? "" : projects_folder(a, p->name, "/"), kept);
}

/* Parses the output of the node's job (model/release.h). */
static void take_news(struct node_sync *s, struct slice lines)
{
	while (lines.len && s->entries.count) {
		const struct slice line = slice_cut(&lines, '\n');
		const int is_replaced = line.len && *line.data == RELEASE_HAS_REPLACED;
		const int has_letter =
			is_replaced || (line.len && *line.data == RELEASE_WOULD_CHANGE);
		uint64_t i;

		if (slice_to_u64(slice_skip(line, has_letter ? 1 : 0), s->entries.count - 1, &i) <
		    0)
			continue;
		struct sync_entry *entry = LIST_AT(&s->entries, struct sync_entry, i);
		struct bind_root *root = release_plan_find_root(s->release, entry->root->local);

		root->is_outdated = 1;
		root->is_absent |= entry->is_probe && !s->head.writes;
		entry->e.has_bytes |= !has_letter;
		if (is_replaced && entry->e.top)
			tell_replaced(s, entry);
	}
}

static int send_list(struct node_sync *s, int writes, struct errmsg *msg)
{
	const struct project *p = s->release->project;
	const char *home = s->release->home ? s->release->home : "";
	struct buf head, output;
	struct volume_tar_exchange x = {
		.title = p->name,
		.path = cli_path(p->cli->arena, "/swarm/projects/%s/files?node=%s&any=%s", p->name,
				 s->node_id ? s->node_id : home, s->node_id ? "0" : "1"),
		.body = describe_sync(s),
		.read = give_piece,
		.context = s,
		.output = &output,
		.is_quiet = p->is_quiet || !writes,
	};

	for (uint32_t i = 0; i < s->entries.count; i++) {
		struct sync_entry *entry = LIST_AT(&s->entries, struct sync_entry, i);

		if (!entry->has_owner)
			choose_owner(entry);
		x.size += entry->e.has_bytes ? entry->e.size : 0;
	}
	if (s->replaces) {
		x.path = arena_printf(p->cli->arena, "%s&replace=1", x.path);
		s->head.stamp = (uint64_t)(p->cli->wall_ns(p->cli) / MS_NS);
	}
	s->head.count = s->entries.count;
	s->head.writes = writes;
	s->head.keeps = s->release->options->keeps_host_files > 0;
	buf_init(&head, JSON_TEXT_MAX);
	add_json_line(&head, &release_head_table, &s->head);
	s->unsent_head = buf_slice(&head);
	s->lines = s->next = 0;
	buf_init(&output, CLI_TEXT_MAX);
	buf_init(&s->piece, CLI_TEXT_MAX);
	const int err = volume_tar_exchange(p->cli, &x, msg);

	if (s->left)
		(void)p->cli->stream->close(0, NULL); /* it was only read */
	s->node_id = x.node_id;
	take_news(s, buf_slice(&output));
	buf_done(&s->piece);
	buf_done(&output);
	buf_done(&head);
	return err;
}

/* ---- the check ---- */

static struct node_sync *find_node_sync(struct release_plan *r, const char *node_id)
{
	struct node_sync *all = r->syncs.items;

	for (struct node_sync *s = all; s < all + r->syncs.count; s++) {
		if (slice_equal(slice_of(s->node_id), slice_of(node_id)))
			return s;
	}
	all = arena_grow(r->project->cli->arena, all, r->syncs.count, sizeof(*all));
	r->syncs.items = all;
	all[r->syncs.count] = (struct node_sync){ r, .node_id = node_id };
	return &all[r->syncs.count++];
}

/* Returns true if the service that binds this path has no task that is healthy or has finished. The
 * deployed files may then be gone, for example with their host. */
static bool may_lack_files(const struct bind_root *root, const struct list *tasks)
{
	const struct service *s = root->service->stored;

	for (const struct task *t = NULL; s && project_next_task(tasks, s, &t);) {
		if (task_is_active(t) && (in_place_is_well(t) || in_place_has_ended(t)))
			return false;
	}
	return true;
}

static bool is_lost(const struct project *p, const struct bind_root *root)
{
	const struct volume_answer *v = project_volume_find(p, root->volume);

	return v && v->state == VOLUME_STATE_LOST;
}

/* Lists the files of the bound paths, and lets their nodes check the lists. With is_copied, it
 * handles the folders whose data has just been copied from a checkout, and otherwise all other
 * paths. */
static int check_roots(struct release_plan *r, const struct list *tasks, int is_copied,
		       struct errmsg *msg)
{
	/* The managers choose the node for a new path when they get its files. A dry run sends no
	 * files, so it assumes the project's home. */
	const char *new_node = r->project->is_dry ? r->home : nullptr;
	int err = 0;

	RELEASE_EACH_ROOT(r, root)
	{
		const bool needs_copy = root->adopted && !root->is_file;

		if (!root->source || needs_copy != is_copied)
			continue;
		if (!root->node_id)
			root->node_id =
				root->service->data_node ? root->service->data_node : new_node;
		if (is_lost(r->project, root) && !r->is_one_off &&
		    release_files_find_change(r, root, root->path))
			return errmsg_set(msg, ERR_NOT_FOUND,
					  "%s is missing, so it cannot take the files of %s: see "
					  "'swarmbox health'",
					  root->volume, root->path);
		if (!is_lost(r->project, root))
			add_root(find_node_sync(r, root->node_id), root,
				 is_copied || may_lack_files(root, tasks));
	}
	for (uint32_t i = 0; i < r->syncs.count && err == 0 && !r->project->is_dry; i++) {
		struct node_sync *s = LIST_AT(&r->syncs, struct node_sync, i);

		if (s->entries.count)
			err = send_list(s, 0, msg);
		RELEASE_EACH_ROOT(r, root)
		root->node_id = root->source && !root->node_id ? s->node_id : root->node_id;
	}
	return err;
}

/* Returns a file of one release that the other one has as a folder, or NULL. */
static const char *find_changed_kind(struct arena *a, const struct labels *one,
				     const struct labels *other)
{
	for (const struct label *f = one->items; f < one->items + one->count; f++) {
		char *path = arena_str(a, slice_of(f->key));
		char *end = *f->value == RELEASE_FOLDER ? path + strlen(path) : strrchr(path, '/');

		for (; end; end = strrchr(path, '/')) {
			*end = '\0';
			const char *digest = labels_get(other, path);

			if (digest && *digest != RELEASE_FOLDER)
				return path;
		}
	}
	return NULL;
}

/* Checks a bound folder whose files are updated in place, where running tasks see them. */
static int check_in_place(struct release_plan *r, const struct bind_root *root, struct errmsg *msg)
{
	struct arena *a = r->project->cli->arena;
	const struct labels last = list_last_files(r, root);
	const char *path = find_changed_kind(a, &last, &root->files);
	struct node_sync precheck = { r, root->node_id, .is_precheck = 1 };

	path = path ? path : find_changed_kind(a, &root->files, &last);
	if (path && !r->is_one_off)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "%.200s changes between a file and a folder, inside a writable "
				  "bind: first deploy a release without it, and delete what "
				  "remains of it with 'swarmbox compose exec'",
				  path);
	if (!root->adopted || r->project->is_dry || may_replace(r, root))
		return 0;
	add_root(&precheck, root, 1);
	return precheck.entries.count ? send_list(&precheck, 0, msg) : 0;
}

int release_sync_check(struct release_plan *r, const struct list *tasks, struct errmsg *msg)
{
	RELEASE_EACH_ROOT(r, root)
	{
		if (root->source && !projects_version_of(root->source).len &&
		    check_in_place(r, root, msg) < 0)
			return ERR_INVALID;
	}
	return check_roots(r, tasks, 0, msg);
}

/* ---- the change ---- */

static bool is_change_visible(const struct release_plan *r, const struct bind_root *root)
{
	/* Both count as visible changes: a copy of data from a checkout stops the services, and
	 * sending files that git does not track cannot be repeated. */
	if (root->adopted || root->sends_untracked)
		return true;
	/* `up` never writes into a checkout, and `run` never into a folder that deployed tasks
	 * mount. */
	if (!root->source || r->is_one_off)
		return false;
	/* No running task mounts a new folder, or a new version of read-only or single files. */
	if (root->is_new || projects_version_of(root->source).len)
		return false;
	return root->is_outdated || release_files_find_change(r, root, root->path);
}

bool release_sync_is_visible(const struct release_plan *r)
{
	RELEASE_EACH_ROOT(r, root)
	{
		if (is_change_visible(r, root))
			return true;
	}
	return false;
}

static bool uses_adopted_data(const struct release_plan *r, const struct service *s)
{
	RELEASE_EACH_ROOT(r, root)
	{
		if (root->adopted && s->spec.task_template.container_spec &&
		    persistent_has_bind(s->spec.task_template.container_spec, root->adopted))
			return true;
	}
	return false;
}

static int request_for_adopters(const struct release_plan *r, enum desired_action kind,
				struct errmsg *msg)
{
	struct project *p = r->project;
	struct dependency_order order = { .project = p,
					  .kind = kind,
					  .is_final = kind == DESIRED_STOP };

	order.is_temporary = r->options->no_start <= 0;
	order.goes_on = kind == DESIRED_START;
	for (const struct service *s = p->services; s < p->services + p->service_count; s++)
		if (uses_adopted_data(r, s) && !project_is_stopped(s))
			dependency_order_add(&order, s);
	return dependency_order_finish(&order, msg);
}

static bool is_on_node(const struct bind_root *root, const struct node_sync *s)
{
	return slice_is(slice_of(root->node_id), s->node_id);
}

/* Lists this node's writable bound folders that contain files of the release, for the head of the
 * request. */
static void list_tracked_folders(struct node_sync *s)
{
	const struct release_plan *r = s->release;
	struct arena *a = r->project->cli->arena;
	struct tracked_folder *all = arena_array(a, r->roots.count, sizeof(*all));
	uint32_t count = 0;

	RELEASE_EACH_ROOT(r, root)
	{
		struct tracked_folder f = { root->source, .next = root->files };

		if (!tracked_path(a, root->source) || !is_on_node(root, s))
			continue;
		if (is_lost(r->project, root) || release_plan_is_frozen(r, root->key))
			continue;
		f.last = release_files_within(a, &r->stored.files, root->path);
		for (uint32_t i = 0; i < root->bound.count; i++)
			f.versions = strings_with(
				a, &f.versions,
				tracked_version(a, root->bound.items[i], &root->files));
		if (f.last.count || f.next.count || root->tracked.count)
			all[count++] = f;
	}
	s->head.folders = (struct list){ all, count };
}

/* Sends the files to a node, and records them at once: if the deploy fails, the next `up` must
 * still know what was written. */
static int write_to_node(struct node_sync *s, struct errmsg *msg)
{
	struct release_plan *r = s->release;
	int is_in_place = 0;

	assert(!r->project->is_dry && !s->is_precheck);
	list_tracked_folders(s);
	for (uint32_t i = 0; i < s->entries.count; i++) {
		struct sync_entry *entry = LIST_AT(&s->entries, struct sync_entry, i);

		if (entry->is_probe && entry->root->is_file && entry->root->sends_untracked &&
		    add_untracked_file(entry, r, msg) < 0)
			return ERR_IO;
	}
	if (send_list(s, 1, msg) < 0)
		return ERR_IO;
	RELEASE_EACH_ROOT(r, root)
	{
		if (!root->source || !is_on_node(root, s))
			continue;
		root->is_synced = 1;
		is_in_place |= !projects_version_of(root->source).len;
	}
	return is_in_place ? project_record_save(r, RECORD_AFTER_SYNC, msg) : 0;
}

static int copy_and_send(struct release_plan *r, struct errmsg *msg)
{
	const struct project *p = r->project;
	int err = 0, has_copied = 0, has_sent = 0;

	RELEASE_EACH_ROOT(r, root)
	{
		if (err == 0 && root->adopted && !root->is_file) {
			err = volume_tar_copy_folder(p->cli, root->node_id, root->adopted,
						     root->volume, p->is_quiet, msg);
			has_copied = 1;
		} else if (err == 0 && root->sends_untracked && !root->is_file) {
			err = untracked_content_send_folder(r, root, msg);
			has_sent = 1;
		}
	}
	/* Read the volumes again, so that the project's record does not later mistake these imports
	 * for a restore. */
	if (err == 0 && (has_copied || has_sent))
		err = project_read_volumes(r->project, &p->stack.volumes, msg);
	if (err == 0 && has_copied)
		err = check_roots(r, &(struct list){ 0 }, 1, msg);
	for (uint32_t i = 0; i < r->syncs.count && err == 0; i++) {
		struct node_sync *s = LIST_AT(&r->syncs, struct node_sync, i);

		err = s->entries.count || s->is_due ? write_to_node(s, msg) : 0;
	}
	return err;
}

static void tell_dry_sync(const struct release_plan *r)
{
	RELEASE_EACH_ROOT(r, root)
	{
		if (root->adopted)
			project_tell(r->project, "Folder", root->adopted, "Copied");
		if (root->sends_untracked)
			project_tell(r->project, "Untracked content", root->path, "Sent");
		if (root->source && (root->is_new || root->is_replaced ||
				     release_files_find_change(r, root, root->path)))
			project_tell(r->project, "Files", root->path, "Sent");
	}
}

/* Updates the failover copy of the stored release files on the other node before the deploy,
 * because tasks would need the new files after a failover. */
static void copy_new_versions(const struct release_plan *r)
{
	const struct project *p = r->project;
	struct errmsg why = { "" };

	RELEASE_EACH_ROOT(r, root)
	{
		const struct volume_answer *v = project_volume_named(p, root->volume);
		const bool has_peer = v && v->stored.copy && v->stored.copy->peer;

		if (!projects_is_releases(root->volume) || !has_peer ||
		    (!root->is_outdated &&
		     slice_is(slice_of(labels_get(&r->folders, root->key)), root->source)))
			continue;
		project_tell(p, "Files", root->path, "Copying");
		if (copy_now_await(p->cli, root->volume, &why) < 0)
			cli_printf(p->cli, CLI_ERR,
				   "warning: the copy lacks this release's files (%s): if the host "
				   "fails before the next copy, run 'up' again\n",
				   why.text);
		return;
	}
}

int release_sync_run(struct release_plan *r, struct errmsg *msg)
{
	if (r->project->is_dry) {
		tell_dry_sync(r);
		return 0;
	}
	if (request_for_adopters(r, DESIRED_STOP, msg) < 0 || copy_and_send(r, msg) < 0)
		return ERR_IO;
	copy_new_versions(r);
	RELEASE_EACH_ROOT(r, root)
	{
		if (root->adopted)
			cli_printf(r->project->cli, CLI_ERR,
				   "%s is copied to %s: the old one stays, and is no longer used\n",
				   root->adopted, root->source);
		if (root->sends_untracked)
			cli_printf(r->project->cli, CLI_ERR,
				   "%s is sent: it is the project's data now, and 'up' will not "
				   "send its untracked content again\n",
				   root->path);
	}
	return 0;
}

void release_sync_give_up(struct release_plan *r)
{
	struct errmsg ignored = { "" }; /* the caller reports the first error */

	if (!r->project->is_dry)
		(void)request_for_adopters(r, DESIRED_START, &ignored);
	for (uint32_t i = 0; i < r->syncs.count; i++) {
		const struct node_sync *s = LIST_AT(&r->syncs, struct node_sync, i);
		struct node_sync back = { r, s->node_id, .head.takes_back = 1 };

		if (s->head.folders.count)
			(void)send_list(&back, 0, &ignored); /* after an error, `health` warns */
	}
}
