/* `compose cp` writes nothing outside its destination. */
#include <sys/stat.h>

#include "applets/stack/compose/compose.h"
#include "scratch.h"
#include "unit.h"

static int extract_one(const char *top, enum tar_kind kind, const char *path, const char *link,
		       int is_whole)
{
	const struct tar_entry e = { .kind = kind,
				     .path = slice_of(path),
				     .link = slice_of(link),
				     .mode = 04755,
				     .size = 1 };
	struct errmsg msg = { "" };

	if (extract_to_disk.open(scratch_file(top, "in"), &msg) < 0)
		return ERR_NOT_FOUND;
	const int err = extract_to_disk.add(&e, &msg);

	return extract_to_disk.close(is_whole && err == 0, &msg) < 0 ? ERR_IO : err;
}

TEST(no_extracted_entry_leaves_its_folder)
{
	char top[SCRATCH_PATH];
	struct stat s;

	scratch_make(top);
	CHECK_INT(mkdir(scratch_file(top, "in"), 0700), 0);
	scratch_write(scratch_file(top, "own"), "mine", 4);
	CHECK_INT(extract_one(top, TAR_SYMLINK, "up", "..", 1), 0);
	CHECK_INT(extract_one(top, TAR_SYMLINK, "file", "../own", 1), 0);
	CHECK_INT(extract_one(top, TAR_FILE, "../own", NULL, 1), ERR_IO);
	CHECK_INT(extract_one(top, TAR_FILE, "up/own", NULL, 1), ERR_IO);
	CHECK_INT(extract_one(top, TAR_FOLDER, "up/", NULL, 1), ERR_IO);
	CHECK_INT(extract_one(top, TAR_HARD_LINK, "hard", "up/own", 1), ERR_IO);
	CHECK_INT(extract_one(top, TAR_HARD_LINK, "hard", "../own", 1), ERR_IO);
	CHECK_INT(extract_one(top, TAR_FILE, "file", NULL, 0), 0);
	CHECK(lstat(scratch_file(top, "in/file"), &s) == 0 && S_ISLNK(s.st_mode));
	CHECK_INT(extract_one(top, TAR_FILE, "/file", NULL, 1), 0);
	CHECK(lstat(scratch_file(top, "in/file"), &s) == 0 && s.st_mode == (S_IFREG | 0755));
	CHECK(stat(scratch_file(top, "own"), &s) == 0 && s.st_size == 4 && s.st_nlink == 1);
	CHECK_INT(scratch_count(scratch_file(top, "in"), ".swarmbox", NULL), 0);
	scratch_remove(top);
}
