/* The record of a writable folder's git-tracked files (the "store" of model/tracked.h), on a fake
 * disk whose files are only their digests. */
#include <string.h>
#include "applets/lib/model/project.h"
#include "applets/lib/model/tracked.h"
#include "unit.h"

#define VOLUME PROJECTS_FOLDER "/shop/project/c"

struct test_disk {
	struct arena arena;
	struct labels folder, store;
	/* the changes until the job dies and changes nothing more; negative for no limit */
	int changes_left;
};

static struct label first_files[] = { { "./c/both", "f1" }, { "./c/old", "f1" } };
static struct label second_files[] = { { "./c/both", "f2" }, { "./c/new", "f2" } };
static const struct labels first = { first_files, 2 }, second = { second_files, 2 };

static void set_file(struct test_disk *d, struct labels *files, const char *name, const char *text)
{
	if (!d->changes_left)
		return;
	d->changes_left--;
	*files = text ? labels_with(&d->arena, files, name, text) :
			labels_without(&d->arena, files, name);
}

static struct slice read_file(const struct tracked *t, const char *name)
{
	return slice_of(labels_get(&((struct test_disk *)t->context)->store, name));
}

static void write_file(const struct tracked *t, const char *name, struct slice text)
{
	struct test_disk *d = t->context;

	set_file(d, &d->store, name, arena_str(t->arena, text));
}

static void sweep_files(const struct tracked *t, const struct map *needed)
{
	struct test_disk *d = t->context;
	const struct labels all = d->store;

	for (uint32_t i = 0; i < all.count; i++) {
		if (!map_find(needed, slice_of(all.items[i].key)))
			set_file(d, &d->store, all.items[i].key, NULL);
	}
}

static const char *look_at_file(const struct tracked *t, const char *path)
{
	return labels_get(&((struct test_disk *)t->context)->folder, path);
}

static void keep_file(const struct tracked *t, struct label file)
{
	if (release_is_same(look_at_file(t, file.key), file.value))
		write_file(t, tracked_name(t->arena, file), slice_of(file.value));
}

static int put_file(const struct tracked *t, struct label file, const char *present)
{
	struct test_disk *d = t->context;

	(void)present;
	if (file.value && !read_file(t, tracked_name(t->arena, file)).len)
		return 0;
	set_file(d, &d->folder, file.key, file.value);
	return 1;
}

static const struct tracked_disk disk = { read_file,	write_file, sweep_files,
					  look_at_file, keep_file,  put_file };

/* Starts a disk whose folder has the first release's files, and no record of them. */
static void begin_disk(struct test_disk *d)
{
	*d = (struct test_disk){ .folder = first, .changes_left = -1 };
	arena_init(&d->arena);
}

static bool has_files(struct test_disk *d, struct labels files)
{
	return strcmp(tracked_version(&d->arena, ".", &d->folder),
		      tracked_version(&d->arena, ".", &files)) == 0;
}

/* Returns true if the folder has exactly these files afterwards, and no file is reported. */
static bool fit_to(struct test_disk *d, struct labels files)
{
	const char *version = tracked_version(&d->arena, "./c", &files);
	const struct tracked_folder f = { VOLUME, .versions = { &version, 1 } };
	struct tracked t = { &disk, d, &d->arena, .folder = &f };

	tracked_fit(&t);
	return has_files(d, files) && !t.state.left.count;
}

/* Sends the differences between the releases, and keeps only `last` beside `next`. With is_listed
 * 0, it behaves as 0.6 does. */
static void deliver_files(struct test_disk *d, struct labels last, struct labels next,
			  int is_listed)
{
	static const char *const paths[] = { "./c/both", "./c/new", "./c/old" };
	const char *kept = tracked_version(&d->arena, "./c", &last);
	const struct tracked_folder listed = { VOLUME, { &kept, 1 }, 0, last, next },
				    ordered = { .volume = VOLUME };
	struct tracked t = { &disk, d, &d->arena, .folder = is_listed ? &listed : &ordered };
	enum release_step steps[3];

	tracked_open(&t, is_listed);
	for (int i = 0; i < 3; i++) {
		struct release_entry e = { paths[i], "project/c/file",
					   .last = labels_get(&last, paths[i]),
					   .next = labels_get(&next, paths[i]) };

		steps[i] = RELEASE_LEAVE;
		if (slice_equal(slice_of(e.last), slice_of(e.next)))
			continue;
		e.was_there = e.last != NULL;
		tracked_note(&t, &e, look_at_file(&t, e.name));
		steps[i] = release_decide(&e, look_at_file(&t, e.name), NULL, 0);
	}
	tracked_begin(&t, &(struct release_head){ .writes = 1 });
	for (int i = 0; i < 3; i++) {
		if (steps[i] == RELEASE_WRITE || steps[i] == RELEASE_REMOVE)
			set_file(d, &d->folder, paths[i], labels_get(&next, paths[i]));
	}
	tracked_finish(&t, &(struct strings){ &kept, 1 });
}

TEST(tracked_files_return_after_a_delivery_has_died_at_any_step)
{
	for (int steps = 0, is_whole = 0; !is_whole; steps++) {
		struct test_disk d;

		begin_disk(&d);
		d.changes_left = steps;
		deliver_files(&d, first, second, 1);
		is_whole = d.changes_left > 0;
		d.changes_left = -1;
		CHECK(fit_to(&d, first));
		arena_done(&d.arena);
	}
}

TEST(tracked_files_go_either_way_after_a_rollback_has_died_at_any_step)
{
	for (int n = 0, is_whole = 0; !is_whole; n++) {
		struct test_disk d;

		begin_disk(&d);
		deliver_files(&d, first, second, 1);
		d.changes_left = n / 2;
		(void)fit_to(&d, first);
		is_whole = d.changes_left > 0;
		d.changes_left = -1;
		CHECK(fit_to(&d, n % 2 ? first : second));
		arena_done(&d.arena);
	}
}

TEST(tracked_files_of_an_older_client_are_whole_after_a_rollback)
{
	struct test_disk d;

	begin_disk(&d);
	const struct labels third = labels_with(&d.arena, &second, "./c/both", "f3");

	deliver_files(&d, first, second, 1);
	CHECK(fit_to(&d, first));
	deliver_files(&d, second, third, 0);
	CHECK(has_files(&d, third));
	CHECK(fit_to(&d, second));
	arena_done(&d.arena);
}

/* An older client sends no files in this case. The node's record has the new version of the files
 * only if an earlier release had it. */
TEST(tracked_files_that_an_older_client_turns_into_data_stay)
{
	for (int is_known = 0; is_known <= 1; is_known++) {
		struct test_disk d;

		begin_disk(&d);
		const struct labels all = labels_with(&d.arena, &first, "./c/new", "f2");
		const struct labels rest = is_known ? first : (struct labels){ first_files, 1 };
		const char *version = tracked_version(&d.arena, "./c", &rest);
		const struct tracked_folder f = { VOLUME, { &version, 1 }, .unsure_at = 1 };

		deliver_files(&d, first, all, 1);
		tracked_fit(&(struct tracked){ &disk, &d, &d.arena, .folder = &f });
		CHECK(has_files(&d, all));
		CHECK(!fit_to(&d, first) && has_files(&d, all));
		deliver_files(&d, rest, rest, 1);
		CHECK(has_files(&d, all));
		arena_done(&d.arena);
	}
}

TEST(tracked_files_that_no_kept_version_has_leave_the_store)
{
	struct test_disk d;

	begin_disk(&d);
	deliver_files(&d, first, second, 1);
	CHECK(labels_get(&d.store, tracked_name(&d.arena, first_files[1])));
	deliver_files(&d, second, second, 1);
	CHECK(!labels_get(&d.store, tracked_name(&d.arena, first_files[1])));
	CHECK(!fit_to(&d, first) && has_files(&d, second));
	arena_done(&d.arena);
}

TEST(tracked_files_that_were_data_before_outlast_a_rollback)
{
	struct test_disk d;

	begin_disk(&d);
	set_file(&d, &d.folder, "./c/new", "f2");
	const struct labels before = d.folder;

	deliver_files(&d, first, second, 1);
	CHECK(!fit_to(&d, first) && has_files(&d, before));
	arena_done(&d.arena);
}

TEST(tracked_files_leave_no_folder_after_a_rollback_has_died_at_any_step)
{
	for (int steps = 0, is_whole = 0; !is_whole; steps++) {
		struct test_disk d;

		begin_disk(&d);
		set_file(&d, &d.folder, "./c/x/y/page", "f2");
		deliver_files(&d, first, d.folder, 1);
		set_file(&d, &d.folder, "./c/x", RELEASE_OF_FOLDER);
		set_file(&d, &d.folder, "./c/x/y", RELEASE_OF_FOLDER);
		d.changes_left = steps;
		(void)fit_to(&d, first);
		is_whole = d.changes_left > 0;
		d.changes_left = -1;
		CHECK(fit_to(&d, first));
		arena_done(&d.arena);
	}
}
