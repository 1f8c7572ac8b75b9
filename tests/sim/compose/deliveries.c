/* Implements deliveries.h, with the steps of applets/transfer/release/release_job.c. */
#include "deliveries.h"
#include <string.h>
#include "computers.h"
#include "model/project.h"
#include "model/release.h"

enum { FRESH_S = 120 }; /* so long, a version may wait for the deploy that names it */

struct delivered {
	struct release_entry e;
	const char *path, *text; /* absolute; of the file that it gets */
	enum release_step step;
	int sets_aside;
};

struct delivery {
	struct memfs *fs;
	struct arena *arena;
	const char *folder;
	struct release_head head;
	struct delivered *items, *end;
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

static const char *digest_on_disk(const struct delivery *d, const char *path)
{
	const struct memfs_file *file = path ? memfs_find(d->fs, path) : NULL;

	if (!file)
		return NULL;
	return file->text ? release_digest(d->arena, RELEASE_FILE, slice_of(file->text)) :
			    RELEASE_OF_FOLDER;
}

static int decide_delivered(const struct delivery *d, struct delivered *x)
{
	const char *from = x->e.from ? below_top(d, d->folder, x->e.from) : NULL;
	const char *at_path = digest_on_disk(d, x->path), *at_from = digest_on_disk(d, from);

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

	for (struct delivered *one = d.items; one < d.end && err == 0; one++)
		err = decide_delivered(&d, one);
	if (err < 0)
		return err;
	if (d.head.writes) {
		write_delivery(&d, out);
		prune_delivered(&d, x->kept);
	} else {
		report_needs(&d, out);
	}
	return 0;
}
