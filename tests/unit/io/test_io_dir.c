/* Folders and trees on a real file system. Each test works in a folder with "t" and "outside". */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>
#include "io/dir.h"
#include "applets/lib/model/table.h"
#include "scratch.h"
#include "unit.h"

#define REQUIRE(expr) ((expr) ? (void)0 : abort()) /* else a test could work in another folder */

static char scratch[SCRATCH_PATH];
static int home_fd, open_count;
static struct arena arena;
static const char *seen;

static void make_file(const char *path)
{
	scratch_write(path, "x", 1);
}

static void enter_scratch(void)
{
	open_count = scratch_count("/proc/self/fd", "", NULL);
	home_fd = open(".", O_PATH);
	arena_init(&arena);
	scratch_make(scratch);
	REQUIRE(chdir(scratch) == 0);
	REQUIRE(mkdir("t", 0700) == 0 && mkdir("t/a", 0700) == 0 && mkdir("outside", 0700) == 0);
	REQUIRE(symlink("../../outside", "t/a/link") == 0);
	make_file("outside/kept");
}

static void leave_scratch(void)
{
	CHECK_INT(access("outside/kept", F_OK), 0);
	REQUIRE(home_fd >= 0 && fchdir(home_fd) == 0);
	close(home_fd);
	scratch_remove(scratch);
	arena_done(&arena);
	CHECK_INT(scratch_count("/proc/self/fd", "", NULL), open_count);
}

/* Makes the next read of this folder fail with EBADF. */
static void spoil_listing(int fd)
{
	const int other = open(".", O_PATH);

	REQUIRE(other >= 0 && dup2(other, fd) == fd);
	close(other);
}

/* Notes "PATH/" for a folder, and "PATH!" for an error. */
static int note_entry(void *context, const struct dir_entry *e)
{
	(void)context;
	seen = arena_printf(&arena, "%s%s%s%s ", seen, e->path, S_ISDIR(e->st.st_mode) ? "/" : "",
			    e->error ? "!" : "");
	if (!e->error && e->fd >= 0)
		close(e->fd);
	return 0;
}

static const char *walk_with(const char *path, unsigned flags,
			     int (*visit)(void *context, const struct dir_entry *e))
{
	seen = "";
	return dir_walk(path, flags, visit, NULL) ? "stopped" : seen;
}

TEST(a_listing_has_each_name_once_and_only_lacks_the_dots)
{
	struct strings names;

	enter_scratch();
	make_file("t/...");
	for (int i = 0; i < 500; i++)
		make_file(arena_printf(&arena, "t/%0255d", i));
	CHECK_INT(dir_list(&arena, "t", &names, NULL), 0);
	CHECK(names.count == 502);
	CHECK_STR(names.items[0], "...");
	for (int i = 0; i < 500; i++)
		CHECK_STR(names.items[i + 1], arena_printf(&arena, "%0255d", i));
	leave_scratch();
}

TEST(a_folder_that_cannot_be_opened_is_not_an_empty_folder)
{
	struct strings names;

	enter_scratch();
	CHECK_INT(dir_list(&arena, "missing", &names, NULL), ERR_NOT_FOUND);
	CHECK_INT(dir_open("outside/kept").error, ENOTDIR);
	CHECK(dir_open_at(AT_FDCWD, "t/a/link").error);
	CHECK_STR(walk_with("missing", 0, note_entry), "missing! ");
	leave_scratch();
}

TEST(a_failed_read_is_not_the_end_of_a_listing)
{
	enter_scratch();
	struct dir d = dir_open("t");

	spoil_listing(d.fd);
	CHECK_INT(dir_next(&d), 0);
	errno = 0;
	CHECK(dir_close(&d) < 0 && errno == EBADF);
	leave_scratch();
}

TEST(a_walk_follows_no_link_but_its_top_on_request)
{
	enter_scratch();
	CHECK_STR(walk_with("t", DIR_FOLDERS_LAST, note_entry), "t/a/link t/a/ t/ ");
	for (unsigned how = 0; how <= DIR_PINNED; how += DIR_PINNED) {
		CHECK_STR(walk_with("t", how | DIR_FOLLOW_TOP, note_entry), "t/ t/a/ t/a/link ");
		CHECK_STR(walk_with("t/a/link", how, note_entry), "t/a/link ");
		CHECK_STR(walk_with("t/a/link", how | DIR_FOLLOW_TOP, note_entry),
			  "t/a/link/ t/a/link/kept ");
	}
	leave_scratch();
}

static int replace_top(void *context, const struct dir_entry *e)
{
	if (!e->depth)
		REQUIRE(rename("t", "old") == 0 && symlink("outside", "t") == 0);
	return note_entry(context, e);
}

TEST(a_walk_stays_in_a_folder_that_a_link_replaces)
{
	enter_scratch();
	CHECK_STR(walk_with("t", 0, replace_top), "t/ t/a/ t/a/link ");
	leave_scratch();
}

static int spoil_inner(void *context, const struct dir_entry *e)
{
	if (e->depth == 2)
		spoil_listing(e->folder_fd);
	return note_entry(context, e);
}

TEST(a_walk_reports_a_folder_that_it_cannot_read_to_the_end)
{
	enter_scratch();
	CHECK_STR(walk_with("t", 0, spoil_inner), "t/ t/a/ t/a/link t/a! ");
	CHECK_STR(walk_with("t", DIR_FOLDERS_LAST, spoil_inner), "t/a/link t/a! t/a/ t/ ");
	leave_scratch();
}

static int stop_at_error(void *context, const struct dir_entry *e)
{
	(void)context;
	return e->error;
}

TEST(a_walk_reports_a_tree_that_is_too_deep_and_a_removal_goes_deeper)
{
	const char *path = "t";

	enter_scratch();
	for (int i = 0; i < DIR_DEPTH_MAX; i++) {
		CHECK_INT(dir_walk("t", 0, stop_at_error, NULL), 0);
		path = arena_printf(&arena, "%s/d", path);
		CHECK_INT(mkdir(path, 0700), 0);
	}
	make_file(arena_printf(&arena, "%s/file", path));
	CHECK_INT(dir_walk("t", 0, stop_at_error, NULL), ENAMETOOLONG);
	CHECK_INT(dir_remove("t"), 0);
	leave_scratch();
}

TEST(a_removal_takes_links_but_not_their_targets)
{
	enter_scratch();
	for (int i = 0; i < 2000; i++)
		make_file(arena_printf(&arena, "t/a/.%d", i));
	CHECK_INT(symlink("outside", "link"), 0);
	CHECK_INT(dir_remove("link"), 0);
	CHECK_INT(dir_remove("t/"), 0);
	CHECK(access("link", F_OK) < 0 && access("t", F_OK) < 0);
	CHECK_INT(dir_remove("t"), 0);
	CHECK_INT(dir_remove(""), 0);
	leave_scratch();
}

static int remove_around_mount(void)
{
	if (unshare(CLONE_NEWNS) < 0 || mount("", "/", "", MS_REC | MS_PRIVATE, NULL) < 0 ||
	    mount("test", "t/a", "tmpfs", 0, NULL) < 0)
		return 0; /* only root can test it */
	make_file("t/a/kept");
	make_file("t/gone");
	return dir_remove("t") == 0 || errno != ENOTEMPTY || access("t/a/kept", F_OK) < 0 ||
	       access("t/gone", F_OK) == 0;
}

TEST(a_removal_leaves_another_file_system_alone_and_fails)
{
	int status = -1;

	enter_scratch();
	const pid_t child = fork();

	if (child == 0)
		_exit(remove_around_mount());
	CHECK_INT(waitpid(child, &status, 0), child);
	CHECK_INT(status, 0);
	leave_scratch();
}
