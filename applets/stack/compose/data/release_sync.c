/* Brings a release's files, and a checkout's data, to the own folder. See release_plan.h.
 *
 * Each node gets its list twice (model/release.h): first to find conflicts and the files that it
 * lacks, before anything is built or changed; then with those files. */
#include <string.h>
#include "applets/lib/cli/stream.h"
#include "applets/stack/compose/data/release_sync.h"
#include "applets/stack/compose/data/data_nodes.h"
#include "applets/stack/compose/data/past_releases.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/project/dependency_order.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/swarm/volume/volume_tar.h"
#include "applets/swarm/volume/copy_now.h"
#include "base/timefmt.h"

/* What one node gets. */
struct shipment {
	struct release_plan *record;
	const char *node_id; /* NULL: the managers choose it */
	struct list parcels; /* struct parcel */
	struct strings sources; /* files and folders to adopt */
	int is_trial; /* it checks folders before their copy */
	int replaces; /* a parcel may win a conflict */
	int is_due; /* even without a parcel: a store must learn that a file has become data */
	struct release_head head;
	/* While it is sent: */
	struct buf piece;
	struct slice unsent_head;
	uint32_t lines, next; /* that are sent; the next parcel whose bytes may follow */
	const char *open; /* the file that is being read, or NULL */
	uint64_t left; /* its bytes */
};

/* Who may use a file besides its owner: all may read it, or none, or all may write. */
enum sharing { SHARING_USUAL, SHARING_PRIVATE, SHARING_OPEN };

struct parcel {
	struct release_entry e;
	const struct bind_root *place;
	enum sharing sharing;
};

/* ---- the lists ---- */

static const char *below_own_folder(const struct project *p, const char *path)
{
	return path + strlen(projects_folder(p->cli->arena, p->name, "/"));
}

/* The checkout's umask must change nothing, so a mode counts only where it differs from the compose
 * file's, as for a key or a folder of uploads. An empty file, such as Traefik's acme.json, is made
 * by hand. */
static enum sharing find_sharing(const struct release_plan *r, const struct bind_root *x,
				 const char *name)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct tar_entry e;

	if (p->edge->look(a, project_path_local(p, name), strcmp(name, x->path) == 0, &e, NULL) <
		    0 ||
	    e.kind == TAR_SYMLINK)
		return SHARING_USUAL;
	if (e.kind == TAR_FILE && !(e.mode & 077) &&
	    ((r->file_mode & 004) || (x->is_written && x->is_file && !e.size)))
		return SHARING_PRIVATE;
	return x->is_written && (e.mode & ~r->file_mode & 002) ? SHARING_OPEN : SHARING_USUAL;
}

static struct release_entry *add_parcel(struct shipment *s, const struct bind_root *x,
					const char *name, const char *last, const char *next)
{
	const struct project *p = s->record->project;
	struct arena *a = p->cli->arena;
	const char *below = name + strlen(x->path);
	const char *path = arena_printf(a, "%s%s", x->source, below);
	const char *from =
		x->other_version ? x->other_version : release_plan_locate(s->record, name);
	struct parcel parcel = { { name, below_own_folder(p, path), .last = last, .next = next },
				 x,
				 find_sharing(s->record, x, name) };
	struct tar_entry e = { 0 };

	if (s->is_trial) {
		parcel.e.root = x->adopted;
		parcel.e.path = below + 1;
	} else if (x->adopted && x->is_file) {
		parcel.e.from = x->adopted;
	} else if (next && projects_is_own(from) && strcmp(from, path) != 0) {
		parcel.e.from = below_own_folder(p, from);
	}
	/* If the file is gone since its digest was made, the node refuses it. */
	if (next && labels_get(&x->files, name))
		(void)p->edge->look(a, project_path_local(p, name), *next != RELEASE_LINK, &e,
				    NULL);
	parcel.e.size = e.size;
	parcel.e.target = e.link.len ? arena_str(a, e.link) : NULL;
	s->parcels.items = arena_grow(a, s->parcels.items, s->parcels.count, sizeof(parcel));
	*LIST_AT(&s->parcels, struct parcel, s->parcels.count) = parcel;
	return &LIST_AT(&s->parcels, struct parcel, s->parcels.count++)->e;
}

/* Returns the single files within the place that the own folder has had as places of their own. */
static struct strings list_former_files(const struct release_plan *r, const struct bind_root *x)
{
	struct strings all = { 0 };

	for (const struct label *f = r->folders.items; f < r->folders.items + r->folders.count;
	     f++) {
		const char *path = project_path_of_key(f->key);

		if (path && project_path_is_within(path, x->path) &&
		    projects_version_of(f->value).len && !labels_get(&r->stored.files, path))
			all = strings_with(r->project->cli->arena, &all, path);
	}
	return all;
}

/* The engine would create a missing source for root, and cannot create a mount point in a read-only
 * bind. A file of data begins empty, unless the own folder has it elsewhere. */
static void add_data_paths(struct shipment *s, const struct bind_root *x)
{
	const struct project *p = s->record->project;
	struct arena *a = p->cli->arena;
	const char *empty = release_digest(a, RELEASE_FILE, SLICE(""));
	const struct strings former = list_former_files(s->record, x);

	for (uint32_t i = 0; i < x->bound.count; i++) {
		const char *name = x->bound.items[i], *digest = RELEASE_OF_FOLDER;
		struct tar_entry e;

		if (labels_get(&x->files, name) || strings_have(&former, name))
			continue;
		if (x->is_file ||
		    (p->edge->look(a, project_path_local(p, name), 1, &e, NULL) == 0 &&
		     e.kind != TAR_FOLDER))
			digest = empty;
		add_parcel(s, x, name, digest, digest);
	}
	for (uint32_t i = 0; i < former.count; i++) {
		if (!labels_get(&x->files, former.items[i]))
			add_parcel(s, x, former.items[i], empty, empty);
	}
}

/* Returns the digests of what the last `up` has brought to where tasks have the place now. */
static struct labels list_last_files(const struct release_plan *r, const struct bind_root *x)
{
	const struct labels all =
		release_files_within(r->project->cli->arena, &r->stored.files, x->path);
	struct labels sure = { all.items, 0 };

	for (uint32_t i = 0; i < all.count && !x->other_version; i++) {
		if (!project_path_is_within_any(all.items[i].key, &r->stored.unsure))
			sure.items[sure.count++] = all.items[i];
	}
	return sure;
}

/* Returns 1 if the file stays in its writable folder, and is no bind's own source. A folder that
 * the swarm has forgotten begins afresh. */
static int is_hosts_to_delete(const struct release_plan *r, const struct bind_root *x,
			      const char *name)
{
	const char *path =
		arena_printf(r->project->cli->arena, "%s%s", x->adopted ? x->adopted : x->source,
			     name + strlen(x->path));

	if (x->is_new && !x->adopted && labels_get(&r->folders, x->key))
		return 0;
	return !projects_version_of(x->source).len && !strings_have(&x->bound, name) &&
	       slice_is(slice_of(release_plan_locate(r, name)), path);
}

/* Returns 1 if the release wins a conflict in that place. */
static int may_replace(const struct release_plan *r, const struct bind_root *x)
{
	return r->options->replaces_host_files > 0 ||
	       (x->is_replaced && !projects_version_of(x->source).len);
}

static struct release_entry *add_file(struct shipment *s, const struct bind_root *x,
				      const char *name, const char *last, const struct map *earlier)
{
	struct release_entry *e = add_parcel(s, x, name, last, labels_get(&x->files, name));

	e->earlier = map_get(earlier, slice_of(name));
	if (may_replace(s->record, x)) {
		e->top = below_own_folder(s->record->project, x->source);
		s->replaces = 1;
	}
	return e;
}

static int has_bind_within(const struct bind_root *x, const char *path)
{
	uint32_t i = 0;

	while (i < x->bound.count && !project_path_is_within(x->bound.items[i], path))
		i++;
	return i < x->bound.count;
}

/* Adds a file that the release no longer has to `gone`. Its folders go with their last file, as in
 * a checkout, unless they have data. */
static void note_removal(const struct project *p, const struct bind_root *x, struct label file,
			 struct map *gone)
{
	char *path = arena_str(p->cli->arena, slice_of(file.key));

	file.key = path;
	while (strcmp(path, x->path) != 0 && !labels_get(&x->files, path) &&
	       !map_find(gone, slice_of(path)) && !release_files_has_become_data(p, &file)) {
		map_set(gone, slice_of(path), (void *)file.value);
		*strrchr(path, '/') = '\0';
		file.value = RELEASE_OF_FOLDER;
		if (has_bind_within(x, path))
			return;
	}
}

static void add_removals(struct shipment *s, const struct bind_root *x, const struct labels *last,
			 const struct map *earlier)
{
	const struct project *p = s->record->project;
	struct map gone = { 0 };

	for (uint32_t i = 0; i < last->count; i++)
		note_removal(p, x, last->items[i], &gone);
	for (const struct map_entry *e = map_first(earlier); e; e = map_next(e))
		note_removal(p, x, (struct label){ e->key.data, e->value }, &gone);
	for (const struct map_entry *e = map_first(&gone); e; e = map_next(e)) {
		const char *name = arena_str(p->cli->arena, e->key);

		if (x->is_replaced)
			add_file(s, x, name, labels_get(last, name), earlier)->earlier =
				map_find(earlier, e->key) ? map_get(earlier, e->key) : e->value;
		else
			add_file(s, x, name, e->value, earlier);
	}
	map_done(&gone);
}

static void add_place(struct shipment *s, const struct bind_root *x, int is_whole)
{
	const struct release_plan *r = s->record;
	const struct labels last = list_last_files(r, x);
	const int is_version = projects_version_of(x->source).len > 0;
	const int is_moved = !slice_is(slice_of(labels_get(&r->folders, x->key)), x->source);
	/* Replaced data may have the files of any release, so the last one does not count. */
	const int is_set_back = x->is_replaced && !is_version;
	struct map earlier = { 0 };

	if (r->is_one_off && !x->is_new && (!is_moved || x->other_version))
		return;
	if (x->adopted && (x->is_file || s->is_trial))
		s->sources = strings_with(r->project->cli->arena, &s->sources, x->adopted);
	is_whole = (is_whole && is_version) || x->is_new || is_moved || x->is_replaced ||
		   x->is_off_record;
	s->is_due |= x->is_off_record || (!is_version && release_files_find_change(r, x, x->path));
	if ((x->is_new || is_moved || x->is_replaced) && !s->is_trial)
		add_data_paths(s, x);
	if (is_set_back)
		past_releases_list(r, x, &earlier);
	for (const struct label *f = x->files.items; f < x->files.items + x->files.count; f++) {
		const char *before = is_set_back ? NULL : labels_get(&last, f->key);

		if ((!is_whole && slice_is(slice_of(before), f->value)) ||
		    (s->is_trial && strcmp(f->key, x->path) == 0))
			continue;
		add_file(s, x, f->key, before, &earlier)->was_there =
			before && is_hosts_to_delete(r, x, f->key);
	}
	if (!is_version)
		add_removals(s, x, &last, &earlier);
	map_done(&earlier);
}

/* ---- the owners ---- */

/* A checkout's ids mean nothing on a node. A user's name cannot be looked up here, so then all
 * may write; the own folder keeps the host's users out. */
static void choose_owner(struct parcel *parcel)
{
	const struct declared_service *m = parcel->place->member;
	struct slice group = slice_of(m->container->user);

	if (!group.len)
		group = json_string(json_get(json_get(m->image, "Config"), "User"));
	const struct slice user = slice_cut(&group, ':');
	const int is_written = parcel->place->is_written;

	parcel->e.mode = parcel->sharing == SHARING_PRIVATE ? 0600 :
			 parcel->sharing == SHARING_OPEN    ? 0666 :
							      0644;
	if (!(is_written || parcel->sharing == SHARING_PRIVATE) || !user.len ||
	    slice_is(user, "root"))
		return;
	if (slice_to_u64(user, INT32_MAX, &parcel->e.uid) < 0)
		parcel->e.mode = is_written ? 0666 : 0644;
	else if (slice_to_u64(group, INT32_MAX, &parcel->e.gid) < 0)
		parcel->e.gid = 0;
}

/* ---- sending ---- */

static void add_json_line(struct buf *out, const struct table *table, const void *object)
{
	struct json_writer w;

	json_begin(&w, out);
	model_encode(&w, table, MODEL_STORE, object);
	buf_add_str(out, "\n");
}

static int add_file_bytes(struct shipment *s, struct errmsg *msg)
{
	const struct cli_stream *stream = s->record->project->cli->stream;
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

static int open_next_file(struct shipment *s, struct errmsg *msg)
{
	const struct project *p = s->record->project;
	const struct release_entry *e = &LIST_AT(&s->parcels, struct parcel, s->next++)->e;
	uint64_t size;

	if (!e->has_bytes || !e->size)
		return 0;
	s->open = project_path_local(p, e->name);
	const int err = p->cli->stream->open(s->open, CLI_STREAM_READ, &size, msg);

	s->left = err < 0 ? 0 : e->size;
	return err;
}

static int give_piece(void *shipment, size_t max, struct slice *bytes, struct errmsg *msg)
{
	struct shipment *s = shipment;
	int err = 0;

	buf_reset(&s->piece);
	buf_add(&s->piece, s->unsent_head.data,
		s->unsent_head.len < max ? s->unsent_head.len : max);
	s->unsent_head = slice_skip(s->unsent_head, s->piece.len);
	while (err == 0 && s->piece.len + RELEASE_BLOCK <= max) {
		if (s->lines < s->parcels.count)
			add_json_line(&s->piece, &release_entry_table,
				      &LIST_AT(&s->parcels, struct parcel, s->lines++)->e);
		else if (s->left)
			err = add_file_bytes(s, msg);
		else if (s->next < s->parcels.count)
			err = open_next_file(s, msg);
		else
			break;
	}
	*bytes = buf_slice(&s->piece);
	return err;
}

/* Returns the request's body: the paths to adopt, and the constraints of the members with new
 * places. */
static struct slice describe_shipment(const struct shipment *s)
{
	const struct release_plan *r = s->record;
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
	RELEASE_EACH_ROOT(r, x)
	{
		for (uint32_t i = 0; i < x->constraints.count && x->source && !x->node_id; i++)
			json_write_str(&w, x->constraints.items[i]);
	}
	json_close_array(&w);
	json_close_object(&w);
	const struct slice body = arena_copy(r->project->cli->arena, buf_slice(&text));

	buf_done(&text);
	return body;
}

static void tell_replaced(const struct shipment *s, const struct parcel *parcel)
{
	const struct project *p = s->record->project;
	const struct release_entry *e = &parcel->e;
	struct arena *a = p->cli->arena;
	const char *kept = e->from;

	if (!kept)
		kept = arena_printf(a, "%s" RELEASE_ASIDE "%ju%s", e->top, s->head.stamp,
				    e->path + strlen(e->top));
	cli_printf(p->cli, CLI_ERR, "warning: %s had other content on %s, which is kept in %s%s\n",
		   e->name, project_volume_host(p, s->node_id),
		   *kept == '/' ? "" : projects_folder(a, p->name, "/"), kept);
}

/* Takes the job's output (model/release.h). */
static void take_news(struct shipment *s, struct slice lines)
{
	while (lines.len && s->parcels.count) {
		const struct slice line = slice_cut(&lines, '\n');
		const int is_replaced = line.len && *line.data == RELEASE_HAS_REPLACED;
		const int has_letter =
			is_replaced || (line.len && *line.data == RELEASE_WOULD_CHANGE);
		uint64_t i;

		if (slice_to_u64(slice_skip(line, has_letter ? 1 : 0), s->parcels.count - 1, &i) <
		    0)
			continue;
		struct parcel *parcel = LIST_AT(&s->parcels, struct parcel, i);

		release_plan_find_root(s->record, parcel->place->local)->is_outdated = 1;
		parcel->e.has_bytes |= !has_letter;
		if (is_replaced && parcel->e.top)
			tell_replaced(s, parcel);
	}
}

/* Returns the node for the first folder of a project that has no home yet. */
static const char *find_preferred_node(const struct release_plan *r)
{
	const char *home = data_nodes_find_home(r);

	return home ? home : r->host->node_id;
}

static int send_shipment(struct shipment *s, int writes, struct errmsg *msg)
{
	const struct project *p = s->record->project;
	struct buf head, output;
	struct volume_tar_exchange x = {
		.title = p->name,
		.path = cli_path(p->cli->arena, "/swarm/projects/%s/files?node=%s&any=%s", p->name,
				 s->node_id ? s->node_id : find_preferred_node(s->record),
				 s->node_id ? "0" : "1"),
		.body = describe_shipment(s),
		.read = give_piece,
		.context = s,
		.output = &output,
		.is_quiet = p->is_quiet || !writes,
	};

	for (uint32_t i = 0; i < s->parcels.count; i++) {
		struct parcel *parcel = LIST_AT(&s->parcels, struct parcel, i);

		choose_owner(parcel);
		x.size += parcel->e.has_bytes ? parcel->e.size : 0;
	}
	if (s->replaces) {
		x.path = arena_printf(p->cli->arena, "%s&replace=1", x.path);
		s->head.stamp = (uint64_t)(p->cli->wall_ns(p->cli) / MS_NS);
	}
	s->head.count = s->parcels.count;
	s->head.writes = writes;
	s->head.keeps = s->record->options->keeps_host_files > 0;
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

/* Returns the id of the node with the project's other data, or NULL. */
static const char *find_node_for_new(const struct release_plan *r)
{
	RELEASE_EACH_ROOT(r, x)
	{
		if (x->node_id || (x->source && x->member->near_node))
			return x->node_id ? x->node_id : x->member->near_node;
	}
	const char *home = project_volume_find_node(r->project);

	return home || !r->project->is_dry ? home : r->first_home; /* a dry run asks no manager */
}

static struct shipment *find_shipment(struct release_plan *r, const char *node_id)
{
	struct shipment *all = r->shipments.items;

	for (struct shipment *s = all; s < all + r->shipments.count; s++) {
		if (slice_equal(slice_of(s->node_id), slice_of(node_id)))
			return s;
	}
	all = arena_grow(r->project->cli->arena, all, r->shipments.count, sizeof(*all));
	r->shipments.items = all;
	all[r->shipments.count] = (struct shipment){ r, .node_id = node_id };
	return &all[r->shipments.count++];
}

/* If the present version is gone, as with its host, its tasks do not run. */
static int may_lack_files(const struct bind_root *x, const struct list *tasks)
{
	const struct service *s = x->member->stored;

	for (const struct task *t = NULL; s && project_next_task(tasks, s, &t);) {
		if (task_is_active(t) && (in_place_is_well(t) || in_place_has_ended(t)))
			return 0;
	}
	return 1;
}

static int is_lost(const struct project *p, const struct bind_root *x)
{
	return slice_is(json_string(json_get(project_volume_find(p, "Name", x->volume), "State")),
			"lost");
}

/* Lists and checks all places; or only those whose data has just been copied. */
static int check_places(struct release_plan *r, const struct list *tasks, int is_copied,
			struct errmsg *msg)
{
	const char *new_node = find_node_for_new(r);
	int err = 0;

	RELEASE_EACH_ROOT(r, x)
	{
		if (!x->source || (x->adopted && !x->is_file) != is_copied)
			continue;
		if (!x->node_id)
			x->node_id = x->member->near_node ? x->member->near_node : new_node;
		if (is_lost(r->project, x) && !r->is_one_off &&
		    release_files_find_change(r, x, x->path))
			return errmsg_set(msg, ERR_NOT_FOUND,
					  "%s is missing, so it cannot take the files of %s: see "
					  "'swarmbox health'",
					  x->volume, x->path);
		if (!is_lost(r->project, x))
			add_place(find_shipment(r, x->node_id), x,
				  is_copied || may_lack_files(x, tasks));
	}
	for (uint32_t i = 0; i < r->shipments.count && err == 0 && !r->project->is_dry; i++) {
		struct shipment *s = LIST_AT(&r->shipments, struct shipment, i);

		if (s->parcels.count)
			err = send_shipment(s, 0, msg);
		RELEASE_EACH_ROOT(r, x)
		x->node_id = x->source && !x->node_id ? s->node_id : x->node_id;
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

/* Checks a place whose files are written where tasks see them. */
static int check_in_place(struct release_plan *r, const struct bind_root *x, struct errmsg *msg)
{
	struct arena *a = r->project->cli->arena;
	const struct labels last = list_last_files(r, x);
	const char *path = find_changed_kind(a, &last, &x->files);
	struct shipment trial = { r, x->node_id, .is_trial = 1 };

	path = path ? path : find_changed_kind(a, &x->files, &last);
	if (path && !r->is_one_off)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "%.200s changes between a file and a folder where tasks write: "
				  "first release its removal, and delete what remains of it with "
				  "'swarmbox compose exec'",
				  path);
	if (!x->adopted || r->project->is_dry || may_replace(r, x))
		return 0;
	add_place(&trial, x, 1);
	return trial.parcels.count ? send_shipment(&trial, 0, msg) : 0;
}

int release_sync_check(struct release_plan *r, const struct list *tasks, struct errmsg *msg)
{
	RELEASE_EACH_ROOT(r, x)
	{
		if (x->source && !projects_version_of(x->source).len &&
		    check_in_place(r, x, msg) < 0)
			return ERR_INVALID;
	}
	return check_places(r, tasks, 0, msg);
}

/* ---- the change ---- */

int release_sync_is_visible(const struct release_plan *r)
{
	RELEASE_EACH_ROOT(r, x)
	{
		if (x->adopted || (x->source && !x->is_new && !projects_version_of(x->source).len &&
				   !r->is_one_off &&
				   (x->is_outdated || release_files_find_change(r, x, x->path))))
			return 1;
	}
	return 0;
}

static int uses_adopted_data(const struct release_plan *r, const struct service *s)
{
	RELEASE_EACH_ROOT(r, x)
	{
		if (x->adopted && s->spec.task_template.container_spec &&
		    persistent_has_bind(s->spec.task_template.container_spec, x->adopted))
			return 1;
	}
	return 0;
}

static int wish_for_adopters(const struct release_plan *r, enum desired_action kind,
			     struct errmsg *msg)
{
	struct project *p = r->project;
	struct dependency_order w = { .project = p,
				      .kind = kind,
				      .is_final = kind == DESIRED_STOP };

	w.is_temporary = r->options->no_start <= 0;
	w.goes_on = kind == DESIRED_START;
	for (const struct service *s = p->services; s < p->services + p->service_count; s++)
		if (uses_adopted_data(r, s) && !project_is_stopped(s))
			dependency_order_add(&w, s);
	return dependency_order_finish(&w, msg);
}

/* Lists the writable folders with tracked files. */
static void list_tracked_folders(struct shipment *s)
{
	const struct release_plan *r = s->record;
	struct arena *a = r->project->cli->arena;
	struct tracked_folder *all = arena_array(a, r->places.count, sizeof(*all));
	uint32_t count = 0;

	RELEASE_EACH_ROOT(r, x)
	{
		struct tracked_folder f = { x->source, .next = x->files };

		if (!tracked_path(a, x->source) || !slice_is(slice_of(x->node_id), s->node_id) ||
		    is_lost(r->project, x) || (r->is_one_off && labels_get(&r->folders, x->key)))
			continue;
		f.last = release_files_within(a, &r->stored.files, x->path);
		for (uint32_t i = 0; i < x->bound.count; i++)
			f.versions = strings_with(a, &f.versions,
						  tracked_version(a, x->bound.items[i], &x->files));
		if (f.last.count || f.next.count || x->tracked.count)
			all[count++] = f;
	}
	s->head.folders = (struct list){ all, count };
}

/* If the deploy fails, the next `up` must still know what this one has written. */
static int deliver_shipment(struct shipment *s, struct errmsg *msg)
{
	struct release_plan *r = s->record;
	int is_in_place = 0;

	list_tracked_folders(s);
	if (send_shipment(s, 1, msg) < 0)
		return ERR_IO;
	RELEASE_EACH_ROOT(r, x)
	{
		if (!x->source || !slice_is(slice_of(x->node_id), s->node_id))
			continue;
		x->is_delivered = 1;
		is_in_place |= !projects_version_of(x->source).len;
	}
	return is_in_place ? project_record_save(r, 0, msg) : 0;
}

static int copy_and_send(struct release_plan *r, struct errmsg *msg)
{
	const struct project *p = r->project;
	int err = 0, has_copied = 0;

	RELEASE_EACH_ROOT(r, x)
	{
		if (err == 0 && x->adopted && !x->is_file) {
			err = volume_tar_copy_folder(p->cli, x->node_id, x->adopted, x->volume,
						     p->is_quiet, msg);
			has_copied = 1;
		}
	}
	if (err == 0 && has_copied) /* the record must not take those imports for a restore */
		err = project_read_volumes(r->project, &p->stack.volumes, msg);
	if (err == 0 && has_copied)
		err = check_places(r, &(struct list){ 0 }, 1, msg);
	for (uint32_t i = 0; i < r->shipments.count && err == 0; i++) {
		struct shipment *s = LIST_AT(&r->shipments, struct shipment, i);

		err = s->parcels.count || s->is_due ? deliver_shipment(s, msg) : 0;
	}
	return err;
}

static void tell_dry_delivery(const struct release_plan *r)
{
	RELEASE_EACH_ROOT(r, x)
	{
		if (x->adopted)
			project_tell(r->project, "Folder", x->adopted, "Copied");
		if (x->source &&
		    (x->is_new || x->is_replaced || release_files_find_change(r, x, x->path)))
			project_tell(r->project, "Files", x->path, "Sent");
	}
}

/* After a failover, the tasks need the versions that the deploy is about to name. */
static void copy_new_versions(const struct release_plan *r)
{
	const struct project *p = r->project;
	struct errmsg why = { "" };

	RELEASE_EACH_ROOT(r, x)
	{
		const struct json *copy = json_get(project_volume_named(p, x->volume), "Copy");

		if (!projects_is_releases(x->volume) || !json_get(copy, "NodeID") ||
		    (!x->is_outdated &&
		     slice_is(slice_of(labels_get(&r->folders, x->key)), x->source)))
			continue;
		project_tell(p, "Files", x->path, "Copying");
		if (copy_now_await(p->cli, x->volume, &why) < 0)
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
		tell_dry_delivery(r);
		return 0;
	}
	if (wish_for_adopters(r, DESIRED_STOP, msg) < 0 || copy_and_send(r, msg) < 0)
		return ERR_IO;
	copy_new_versions(r);
	RELEASE_EACH_ROOT(r, x)
	{
		if (x->adopted)
			cli_printf(r->project->cli, CLI_ERR,
				   "%s is copied to %s: the old one stays, and is no longer used\n",
				   x->adopted, x->source);
	}
	return 0;
}

void release_sync_give_up(struct release_plan *r)
{
	struct errmsg ignored = { "" }; /* the first error counts */

	if (!r->project->is_dry)
		(void)wish_for_adopters(r, DESIRED_START, &ignored);
	for (uint32_t i = 0; i < r->shipments.count; i++) {
		const struct shipment *s = LIST_AT(&r->shipments, struct shipment, i);
		struct shipment back = { r, s->node_id, .head.takes_back = 1 };

		if (s->head.folders.count)
			(void)send_shipment(&back, 0, &ignored); /* else `health` warns */
	}
}
