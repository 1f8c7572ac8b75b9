/* Implements deliveries.h, with the steps of daemon/transfer/release/release_job.c. */
#include "deliveries.h"
#include <string.h>
#include "../contents.h"
#include "codec/tar.h"
#include "computers.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/tracked.h"

/* how long a version of the release files may wait for the deploy that refers to it */
enum { FRESH_S = 120 };

struct delivered {
	struct release_entry e;
	const char *path, *text; /* the absolute path, and the text to write there */
	enum release_step step;
	int sets_aside;
};

struct delivery {
	struct memfs *fs;
	struct arena *arena;
	const char *folder;
	struct release_head head;
	struct delivered *items, *end;
	struct tracked *stores, *stores_end;
	struct errmsg *msg;
};

static const char *below_top(const struct delivery *d, const char *top, const char *path)
{
	return *path == '/' ? path : arena_printf(d->arena, "%s/%s", top, path);
}

static int read_delivery(struct delivery *d, struct slice input)
{
	int err = model_parse(d->arena, &release_head_table, MODEL_STORE, slice_cut(&input, '\n'),
			      &d->head, d->msg);

	if (err < 0)
		return err;
	d->items = arena_array(d->arena, (size_t)d->head.count + 1, sizeof(*d->items));
	d->end = d->items + d->head.count;
	for (struct delivered *x = d->items; x < d->end; x++) {
		if (model_parse(d->arena, &release_entry_table, MODEL_STORE,
				slice_cut(&input, '\n'), &x->e, NULL) < 0 ||
		    !release_entry_is_valid(&x->e))
			return errmsg_set(d->msg, ERR_INVALID, "the list of files is invalid");
		x->path = below_top(d, x->e.root ? x->e.root : d->folder, x->e.path);
	}
	for (struct delivered *x = d->items; x < d->end; x++) {
		if (!x->e.has_bytes)
			continue;
		if (input.len < x->e.size)
			return errmsg_set(d->msg, ERR_IO, "the files have not arrived whole");
		x->text = arena_str(d->arena, (struct slice){ input.data, (size_t)x->e.size });
		input = slice_skip(input, (size_t)x->e.size);
	}
	return 0;
}

static const char *digest_on_disk(const struct memfs *fs, const char *path)
{
	const struct memfs_file *file = path ? memfs_find(fs, path) : NULL;

	if (!file)
		return NULL;
	return file->text ? release_digest(&fs->sim->data, RELEASE_FILE, slice_of(file->text)) :
			    RELEASE_OF_FOLDER;
}

/* ---- struct tracked_disk ---- */

static const char *path_in_store(const struct tracked *t, const char *name)
{
	return arena_printf(t->arena, "%s/%s", tracked_object_store(t->arena, t->folder->volume),
			    name);
}

static const char *path_in_folder(const struct tracked *t, const char *path)
{
	const char *volume = t->folder->volume;

	return arena_printf(t->arena, "%.*s%s",
			    (int)(strlen(volume) - strlen(tracked_path(t->arena, volume) + 1)),
			    volume, path + 1);
}

static struct slice read_stored(const struct tracked *t, const char *name)
{
	return slice_of(memfs_read(t->context, path_in_store(t, name)));
}

static void write_stored(const struct tracked *t, const char *name, struct slice text)
{
	memfs_write(t->context, path_in_store(t, name), arena_str(t->arena, text));
}

static void sweep_stored(const struct tracked *t, const struct map *needed)
{
	const struct strings names =
		memfs_list(t->context, t->arena, tracked_object_store(t->arena, t->folder->volume));

	for (uint32_t i = 0; i < names.count; i++) {
		if (!map_find(needed, slice_of(names.items[i])))
			memfs_remove(t->context, path_in_store(t, names.items[i]));
	}
}

static const char *look_at_tracked(const struct tracked *t, const char *path)
{
	return digest_on_disk(t->context, path_in_folder(t, path));
}

static void keep_tracked(const struct tracked *t, struct label file)
{
	if (release_is_same(look_at_tracked(t, file.key), file.value))
		write_stored(t, tracked_name(t->arena, file),
			     slice_of(memfs_read(t->context, path_in_folder(t, file.key))));
}

static int put_tracked(const struct tracked *t, struct label file, const char *present)
{
	const char *path = path_in_folder(t, file.key);
	const char *text = file.value ? read_stored(t, tracked_name(t->arena, file)).data : NULL;

	if (strlen(path) <= strlen(t->folder->volume) || (release_is_file(file.value) && !text))
		return 0;
	if (file.value)
		memfs_write(t->context, path, text);
	else if (release_is_file(present) || !memfs_has_content(t->context, path))
		memfs_remove(t->context, path);
	return 1;
}

static struct tracked open_store(struct memfs *fs, const struct tracked_folder *folder)
{
	static const struct tracked_disk disk = { read_stored,	   write_stored, sweep_stored,
						  look_at_tracked, keep_tracked, put_tracked };

	return (struct tracked){ &disk, fs, &fs->sim->data, .folder = folder };
}

void deliveries_fit(const struct host *host, const struct transfer *x)
{
	const struct list tracked = transfer_tracked(x);

	for (uint32_t i = 0; i < tracked.count && computers_disk(host); i++) {
		struct tracked t = open_store(computers_disk(host),
					      LIST_AT(&tracked, struct tracked_folder, i));

		tracked_fit(&t);
	}
}

void deliveries_report(const struct host *host, struct session_holding *h)
{
	const struct tracked_folder folder = { .volume = h->name };

	if (!computers_disk(host) || !tracked_object_store(&host->sim->data, h->name))
		return;
	struct tracked t = open_store(computers_disk(host), &folder);

	tracked_read(&t);
	h->tracked = t.state.versions;
	h->edited = t.state.left;
}

void deliveries_pack_store(const struct host *host, struct content *copied)
{
	const char *store = tracked_object_store(&host->sim->data, copied->name);

	if (store && computers_disk(host))
		copied->store = memfs_pack(computers_disk(host), store);
}

void deliveries_unpack_store(const struct host *host, const struct transfer *x,
			     const struct content *copied)
{
	const char *store = tracked_object_store(&host->sim->data, copied->name);

	if (!store || !computers_disk(host))
		return;
	const struct tracked_folder folder = { .volume = copied->name };
	struct tracked t = open_store(computers_disk(host), &folder);

	if (slice_has_prefix(slice_of(x->slot), ARCHIVE_FOLDER))
		tracked_doubt(&t);
	else
		memfs_unpack(computers_disk(host), store, copied->store);
}

/* ---- a delivery ---- */

static void open_stores(struct delivery *d, const struct transfer *x)
{
	const struct list all = tracked_list(d->arena, &d->head, &transfer_as_release(x)->tracked);

	d->stores = arena_array(d->arena, all.count + 1, sizeof(*d->stores));
	d->stores_end = d->stores + all.count;
	for (uint32_t i = 0; i < all.count; i++) {
		d->stores[i] = open_store(d->fs, LIST_AT(&all, struct tracked_folder, i));
		tracked_open(&d->stores[i], i < d->head.folders.count);
	}
}

static int decide_delivered(const struct delivery *d, struct delivered *x)
{
	const char *from = x->e.from ? below_top(d, d->folder, x->e.from) : NULL;
	const char *at_path = digest_on_disk(d->fs, x->path),
		   *at_from = digest_on_disk(d->fs, from);

	for (struct tracked *t = d->stores; t < d->stores_end; t++)
		tracked_note(t, &x->e, at_path);
	x->step = release_decide(&x->e, at_path, at_from, d->head.keeps);
	if (x->step == RELEASE_CONFLICT && x->e.top) {
		x->step = release_overrule(&x->e, at_path, at_from);
		x->sets_aside = at_path && !release_is_file(at_from);
	}
	if (x->step == RELEASE_CONFLICT || x->step == RELEASE_OBSTACLE)
		return errmsg_set(d->msg, ERR_EXISTS,
				  "conflict: %s changed both in the checkout and on this host",
				  x->e.name);
	if (x->step == RELEASE_CARRY)
		x->text = memfs_read(d->fs, from);
	if (x->step == RELEASE_WRITE && release_is_file(x->e.next) && d->head.writes && !x->text)
		return errmsg_set(d->msg, ERR_STALE, "%s has just changed on this host: try again",
				  x->e.name);
	return 0;
}

static void write_delivery(const struct delivery *d, struct buf *out)
{
	for (const struct delivered *x = d->items; x < d->end; x++) {
		if (x->sets_aside) {
			memfs_unpack(d->fs,
				     arena_printf(d->arena, "%s/%s" RELEASE_ASIDE "%ju%s",
						  d->folder, x->e.top, d->head.stamp,
						  x->e.path + strlen(x->e.top)),
				     memfs_pack(d->fs, x->path));
			memfs_remove(d->fs, x->path);
			buf_printf(out, "%c%td\n", RELEASE_HAS_REPLACED, x - d->items);
		}
		if (x->step == RELEASE_WRITE || x->step == RELEASE_CARRY)
			memfs_write(d->fs, x->path, x->text);
	}
	for (const struct delivered *x = d->end; x-- > d->items;) {
		if (x->step == RELEASE_REMOVE &&
		    (memfs_read(d->fs, x->path) || !memfs_has_content(d->fs, x->path)))
			memfs_remove(d->fs, x->path);
	}
}

static void prune_delivered(const struct delivery *d, struct strings kept)
{
	const char *releases = below_top(d, d->folder, PROJECTS_RELEASES);
	const struct strings versions = memfs_list(d->fs, d->arena, releases);

	for (const struct delivered *x = d->items; x < d->end; x++)
		kept = strings_with(d->arena, &kept,
				    arena_str(d->arena, projects_version_of(x->path)));
	for (uint32_t i = 0; i < versions.count; i++) {
		const char *path = below_top(d, releases, versions.items[i]);

		if (!strings_have(&kept, versions.items[i]) &&
		    memfs_find(d->fs, path)->written_s + FRESH_S < memfs_now_s(d->fs))
			memfs_remove(d->fs, path);
	}
}

static void report_needs(const struct delivery *d, struct buf *out)
{
	for (const struct delivered *x = d->items; x < d->end; x++) {
		if (x->step == RELEASE_WRITE && release_is_file(x->e.next))
			buf_printf(out, "%td\n", x - d->items);
		else if (x->e.top && x->step != RELEASE_LEAVE)
			buf_printf(out, "%c%td\n", RELEASE_WOULD_CHANGE, x - d->items);
	}
}

int deliveries_run(struct host *host, const struct transfer *x, struct slice input, struct buf *out,
		   struct errmsg *msg)
{
	struct delivery d = { computers_disk(host), &host->sim->data, x->volumes.items[0],
			      .msg = msg };
	int err = read_delivery(&d, input);

	open_stores(&d, x);
	for (struct delivered *one = d.items; one < d.end && err == 0; one++)
		err = decide_delivered(&d, one);
	if (err < 0)
		return err;
	if (d.head.takes_back) {
		deliveries_fit(host, x);
	} else if (d.head.writes) {
		for (struct tracked *t = d.stores; t < d.stores_end; t++)
			tracked_begin(t, &d.head);
		write_delivery(&d, out);
		for (struct tracked *t = d.stores; t < d.stores_end; t++)
			tracked_finish(t, &transfer_as_release(x)->kept_versions);
		prune_delivered(&d, transfer_as_release(x)->kept_versions);
	} else {
		report_needs(&d, out);
	}
	return 0;
}

/* ---- archives ---- */

static int read_archive(struct memfs *to, const char *top, struct slice input, struct errmsg *msg)
{
	struct arena *a = &to->sim->data;
	const char *path = top;
	struct tar_reader r;
	int event;

	tar_read_init(&r);
	for (event = tar_read_next(&r, &input, msg); event > TAR_HUNGRY;
	     event = tar_read_next(&r, &input, msg)) {
		if (event == TAR_DATA) {
			memfs_write(to, path,
				    arena_printf(a, "%s%.*s", memfs_read(to, path),
						 SLICE_ARGS(r.data)));
			continue;
		}
		path = top;
		for (struct slice rest = r.entry.path; rest.len;) {
			const struct slice name = slice_cut(&rest, '/');

			if (name.len && !slice_is(name, "."))
				path = arena_printf(a, "%s/%.*s", path, SLICE_ARGS(name));
		}
		memfs_write(to, path, r.entry.kind == TAR_FOLDER ? nullptr : "");
	}
	const int err = event < 0 ? event : tar_read_end(&r, msg);

	tar_read_done(&r);
	return err;
}

int deliveries_stage(struct host *host, const struct transfer *x, struct slice input,
		     struct errmsg *msg)
{
	const struct transfer_stage *how = transfer_as_stage(x);
	struct memfs *fs = computers_disk(host);
	const char *scratch = "/staged",
		   *top = how->sources.count ? how->sources.items[0] : scratch;

	if (!fs || how->is_dump || how->strip)
		return errmsg_set(msg, ERR_UNSUPPORTED, "the simulator cannot stage this input");
	const int err = how->sources.count ? 0 : read_archive(fs, top, input, msg);
	const struct memfs_tree *files = memfs_pack(fs, top);

	memfs_remove(fs, scratch);
	if (err == 0)
		contents_stage(host, x->volumes.items[0], x->task_id)->files = files;
	return err;
}
