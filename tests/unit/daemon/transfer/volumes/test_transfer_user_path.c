/* Whether a path has files. */
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/volumes/user_path.h"
#include "base/arena.h"
#include "io/file.h"
#include "scratch.h"
#include "unit.h"

/* Returns user_path_has_files for a new tree with these names, in which "tv" is the swarm's folder.
 * A name that ends in a slash is a folder. */
static int probe_tree(const char *const *names, int empty_folders)
{
	char top[SCRATCH_PATH];
	struct errmsg ignored;
	struct arena a;
	int err = 0;

	scratch_make(top);
	arena_init(&a);
	for (; *names; names++) {
		const char *path = arena_printf(&a, "%s/%s", top, *names);

		if (path[strlen(path) - 1] == '/')
			err |= file_mkdirs(path, 0700, &ignored);
		else
			scratch_write(path, "", 0);
	}
	for (int i = 0; i < empty_folders; i++)
		err |= mkdir(arena_printf(&a, "%s/%d", top, i), 0700);
	const char *ours = arena_printf(&a, "%s/tv", top);
	const int has_files = user_path_has_files(&a, top, &(struct strings){ &ours, 1 });

	arena_done(&a);
	scratch_remove(top);
	return err ? -1 : has_files;
}

#define PROBE(...) probe_tree((const char *[]){ __VA_ARGS__, NULL }, 0)

TEST(empty_folders_and_placeholders_are_no_files)
{
	CHECK_INT(PROBE("a/b/c/", "a/.gitkeep"), 0);
	CHECK_INT(PROBE("a/b/c/", "a/b/c/film"), 1);
}

TEST(the_swarms_own_folders_are_no_files_of_the_path_around_them)
{
	CHECK_INT(PROBE("tv/", "tv/new", "tv.before-7/", "tv.before-7/old", "tv.swarmbox-ready/",
			"tv.swarmbox-ready/manifest"),
		  0);
	CHECK_INT(PROBE("tv/", "tv2/", "tv2/film"), 1);
}

TEST(a_walk_ends_in_a_large_tree_and_takes_it_for_filled)
{
	CHECK_INT(probe_tree((const char *[]){ NULL }, USER_PATH_NAMES_MAX + 1), 1);
}

TEST(a_missing_path_has_no_files_and_a_single_file_counts)
{
	struct arena a;

	arena_init(&a);
	CHECK_INT(user_path_has_files(&a, "/proc/self/missing", &(struct strings){ 0 }), 0);
	CHECK_INT(user_path_has_files(&a, "/proc/self/status", &(struct strings){ 0 }), 1);
	arena_done(&a);
}

static int answer_unless_hung(const void *context)
{
	if (context)
		(void)raise(SIGSTOP); /* only SIGKILL ends it */
	return 7;
}

TEST(a_look_that_hangs_gives_no_answer)
{
	CHECK_INT(user_path_look_within(60000, answer_unless_hung, NULL), 7);
	CHECK_INT(user_path_look_within(1, answer_unless_hung, "hung"), 0);
}
