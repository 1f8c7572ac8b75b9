/* Implements unchanged.h. */
#include "applets/daemon/transfer/capture/unchanged.h"
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/scan.h"
#include "applets/daemon/transfer/capture/volume_reader.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/measure.h"
#include "applets/lib/model/tracked.h"
#include "io/dir.h"

struct comparison {
	struct job *job;
	struct manifest_reader reader;
	struct manifest_entry next; /* at the manifest's end, it has the depth 0 and no name */
	bool is_corrupt;
	dev_t device; /* the device that holds the volume's folder */
	uint32_t depth; /* the number of open folders */
	struct dir folders[MANIFEST_DEPTH_MAX + 1];
};

static void take_next_entry(struct comparison *c)
{
	const int got = manifest_next(&c->reader, &c->next);

	c->is_corrupt |= got < 0;
	if (got <= 0)
		c->next = (struct manifest_entry){};
}

static bool is_next_entry(const struct comparison *c, const char *name)
{
	return c->next.numbers[ENTRY_DEPTH] == c->depth && slice_is(c->next.name, name);
}

static bool has_same_blocks(struct comparison *c, const struct volume_file *f)
{
	uint64_t no_stamp = 0;
	struct volume_reader r = volume_reader_open(c->job, f, &no_stamp);
	struct slice hashes = c->next.data;

	for (struct slice b = volume_reader_next(&r); b.len; b = volume_reader_next(&r)) {
		if (!hashes.len || !manifest_match(b, hashes.data)) {
			close(r.fd);
			return false;
		}
		hashes = slice_skip(hashes, SHA256_LEN);
	}
	return !hashes.len;
}

/* Compares a file on tmpfs by reading its content. Its timestamps prove nothing, because tmpfs does
 * not update them for a write through mmap. */
static bool is_same_in_memory(struct comparison *c, int folder, const char *path)
{
	const int how = O_PATH | O_CLOEXEC | (folder == AT_FDCWD ? 0 : O_NOFOLLOW);
	struct volume_file f = { .fd = openat(folder, path, how),
				 .depth = c->depth,
				 .volume_device = c->device,
				 .is_in_memory = 1 };

	if (f.fd < 0)
		return false;
	bool is_same = fstat(f.fd, &f.st) == 0 && S_ISREG(f.st.st_mode) &&
		       volume_reader_is_in_memory(f.fd);

	if (is_same) {
		(void)snprintf(f.name, sizeof(f.name), "%s", path); /* only for a message */
		struct manifest_entry e = volume_reader_describe(c->job, &f);

		volume_reader_complete(c->job, &f, &e);
		e.numbers[ENTRY_STAMP] = 0;
		is_same = memcmp(e.numbers, c->next.numbers, sizeof(e.numbers)) == 0 &&
			  slice_equal(e.attributes, c->next.attributes) && has_same_blocks(c, &f);
	}
	close(f.fd);
	return is_same;
}

/* Enters a folder, and returns true if it matches the next manifest entry. The open descriptor is
 * examined, because a container may replace the path meanwhile. */
static bool enter_same_folder(struct comparison *c, int folder, const char *path)
{
	struct dir *d = &c->folders[c->depth++];
	struct stat st;

	*d = folder == AT_FDCWD ? dir_open(path) : dir_open_at(folder, path);
	if (d->fd < 0 || fstat(d->fd, &st) < 0)
		return false;
	if (c->depth == 1)
		c->device = st.st_dev;
	return scan_matches_stamp(&c->next, &st, c->device);
}

static bool is_same_file(struct comparison *c, int folder, const char *path)
{
	struct stat st;

	if (fstatat(folder, path, &st, folder == AT_FDCWD ? 0 : AT_SYMLINK_NOFOLLOW) < 0)
		return false;
	if (!c->depth)
		c->device = st.st_dev;
	if (!c->next.numbers[ENTRY_STAMP])
		return S_ISREG(st.st_mode) && is_same_in_memory(c, folder, path);
	return scan_matches_stamp(&c->next, &st, c->device);
}

/* Returns true if the manifest's next entry matches the file at `path` in `folder`, and advances to
 * the following entry. A matching folder is entered. Follows a link only if `folder` is
 * AT_FDCWD. */
static bool take_same_entry(struct comparison *c, int folder, const char *path)
{
	/* What a container's mount hides cannot change. */
	if (container_mounts_find(c->job, folder, path)) {
		do
			take_next_entry(c);
		while (c->next.numbers[ENTRY_DEPTH] > c->depth);
		return true;
	}
	const bool is_same = S_ISDIR(c->next.numbers[ENTRY_MODE]) ?
				     enter_same_folder(c, folder, path) :
				     is_same_file(c, folder, path);

	take_next_entry(c);
	return is_same;
}

/* Returns true if copies omit this entry of the folder: old data, or a file type that a manifest
 * does not keep. */
static bool is_left_out(const struct dir *d)
{
	struct stat st;

	return strcmp(d->name, OLD_DATA_FOLDER) == 0 ||
	       (fstatat(d->fd, d->name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		!manifest_keeps(st.st_mode));
}

/* Takes the next name of the innermost folder, or leaves that folder. */
static bool step_in_folder(struct comparison *c)
{
	struct dir *d = &c->folders[c->depth - 1];

	if (!dir_next(d))
		return !d->error && c->next.numbers[ENTRY_DEPTH] < c->depth--;
	return is_next_entry(c, d->name) ? take_same_entry(c, d->fd, d->name) : is_left_out(d);
}

static bool is_same_volume(struct comparison *c, const char *name, const char *root)
{
	bool is_same = is_next_entry(c, name) && take_same_entry(c, AT_FDCWD, root);
	const char *store = c->depth ? volume_reader_find_store(c->job, name) : nullptr;

	if (is_same && store)
		is_same = is_next_entry(c, TRACKED_IN_COPY) && take_same_entry(c, AT_FDCWD, store);
	while (is_same && c->depth)
		is_same = step_in_folder(c);
	while (c->depth)
		(void)dir_close(&c->folders[--c->depth]); /* the volume differs anyway */
	return is_same;
}

bool unchanged_since(struct job *job, const char *const *roots, struct slice manifest)
{
	const struct strings *names = &job->order.what->volumes;
	struct comparison c = { .job = job, .reader.rest = slice_skip(manifest, MANIFEST_HEAD) };

	take_next_entry(&c);
	for (uint32_t i = 0; i < names->count; i++) {
		if (!is_same_volume(&c, names->items[i], roots[i]))
			return false;
	}
	return !c.next.name.len && !c.is_corrupt;
}
