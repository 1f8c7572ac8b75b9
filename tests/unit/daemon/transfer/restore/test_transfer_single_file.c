/* A volume that is a single file. Each case is a process that stores a copy of the file, and then
 * plays the target at the same path. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/job_run.h"
#include "applets/daemon/transfer/restore/mirror.h"
#include "applets/daemon/transfer/restore/precopy.h"
#include "applets/daemon/transfer/restore/single_file.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/obstacles.h"
#include "applets/daemon/transfer/volumes/replaceable.h"
#include "scratch.h"
#include "unit.h"

#define REQUIRE(expr) ((expr) ? (void)0 : job_fail(ERR_INVALID, "line %d: " #expr, __LINE__))

enum { NO_PTRACE = 77, TEXT_MAX = 64, MODE = 0640, COPIED_S = 1000000, EDITED_S = 2000000 };

static struct job_run tested; /* in the process of a job */
static struct transfer order;
static struct job_volume items[2];
static const char *names[2]; /* the file, and a folder that follows it in the copy */
static const char *top, *file;
static struct slice copy;

static const char *path_in_case(const char *name)
{
	return arena_printf(&tested.job.arena, "%s/%s", top, name);
}

static void write_file_at(const char *text, time_t changed_s)
{
	const struct timespec changed = { changed_s, 5 };

	scratch_write(file, text, strlen(text));
	REQUIRE(utimensat(AT_FDCWD, file, (struct timespec[]){ changed, changed }, 0) == 0);
}

static bool has_text(const char *path, const char *text)
{
	char found[TEXT_MAX] = "";
	const int fd = open(path, O_RDONLY);
	const ssize_t n = read(fd, found, sizeof(found) - 1);

	if (fd >= 0)
		close(fd);
	return n >= 0 && strcmp(found, text) == 0;
}

static int count_neighbours(void)
{
	return scratch_count(path_in_case("shop"), "app.db.", NULL);
}

static struct slice capture_both(struct slice old)
{
	items[0] = (struct job_volume){ .root = file };
	items[1] = (struct job_volume){ .root = names[1] };
	order = (struct transfer){ TRANSFER_EXPORT, .slot = "slot", .volumes = { names, 2 } };
	return arena_copy(&tested.job.arena,
			  capture_with(&tested.capture, old, &(struct capture_pause){ 0 }));
}

/* Turns the host into a target: it has the copy, but neither the file nor its record. */
static void become_target(void)
{
	order = (struct transfer){ TRANSFER_RESTORE, .slot = "slot", .volumes = { names, 1 },
				   .generation = 7 };
	job_remove_tree(path_in_case("shop"));
	job_remove_tree(path_in_case("folders"));
	REQUIRE(mkdir(path_in_case("shop"), 0755) == 0);
	tested.volumes.expected_files.count = 0;
	folders_begin(&tested.volumes);
	obstacles_check(&tested.volumes);
}

static _Noreturn void play_case(const char *folder, void (*run)(void))
{
	tested.job = (struct job){ .order.what = &order, .frozen_link = "frozen" };
	job_run_init(&tested);
	top = folder;
	tested.job.folder = path_in_case("copies");
	tested.volumes.items = items;
	names[0] = file = path_in_case("shop/app.db");
	names[1] = path_in_case("data");
	REQUIRE(mkdir(path_in_case("shop"), 0755) == 0 && mkdir(names[1], 0755) == 0);
	REQUIRE(mkdir(tested.job.folder, 0700) == 0);
	REQUIRE(mkdir(path_in_case("copies/slot"), 0700) == 0);
	REQUIRE(chdir(path_in_case("copies/slot")) == 0);
	write_file_at("new", COPIED_S);
	REQUIRE(chmod(file, MODE) == 0);
	copy = capture_both(blocks_open(&tested.blocks));
	blocks_sync(&tested.blocks);
	manifest_file_write(open(".", O_RDONLY), STORED_COPY, copy);
	run();
	_exit(0);
}

/* Runs the case in a process, and returns the job's error code. Its folder is in memory, where the
 * many syncs cost nothing. */
static int run_file_case(void (*run)(void))
{
	char folder[SCRATCH_PATH] = "/dev/shm/swarmbox-file-XXXXXX";
	int status = -1;

	if (!mkdtemp(folder))
		scratch_make(folder);
	const pid_t pid = fflush(stdout) == 0 ? fork() : -1;

	if (pid == 0)
		play_case(folder, run);
	(void)waitpid(pid, &status, 0);
	if (status != 0)
		(void)putchar('\n'); /* a job's error has no line end */
	scratch_remove(folder);
	return WIFEXITED(status) ? -WEXITSTATUS(status) : 1;
}

static const char *find_place(void)
{
	single_file_expect(&tested.volumes, file, copy);
	folders_create(&tested.volumes, file);
	items[0] = folders_find(&tested.volumes, file);
	return items[0].place;
}

static void unpack_copy(const char *place)
{
	struct manifest_entry e;

	REQUIRE(manifest_find_volume(copy, file, &e));
	precopy_finish(&tested.volumes, &tested.blocks, place, blocks_reader(copy));
	single_file_replace(&tested.volumes, place, &e);
}

/* Checks the path as the node that holds the copy does: that node only records an obstacle, and
 * does not fail. */
static bool has_obstacle(void)
{
	tested.volumes.obstacle = NULL;
	order.action = TRANSFER_FETCH;
	folders_begin(&tested.volumes);
	obstacles_check(&tested.volumes);
	order.action = TRANSFER_RESTORE;
	const bool has = tested.volumes.obstacle != NULL;

	tested.volumes.obstacle = NULL;
	return has;
}

static void arrive_at_bare_host(void)
{
	struct stat st;

	become_target();
	REQUIRE(rmdir(path_in_case("shop")) == 0);
	const char *place = find_place();

	REQUIRE(access(file, F_OK) < 0);
	unpack_copy(place);
	REQUIRE(has_text(file, "new") && stat(file, &st) == 0 && st.st_mode == (S_IFREG | MODE));
	REQUIRE(st.st_mtim.tv_sec == COPIED_S && st.st_mtim.tv_nsec == 5);
	REQUIRE(marks_read(&tested.volumes, place) == 7 && !count_neighbours());
}

TEST(a_file_arrives_with_its_mode_and_time_and_no_folder_takes_its_place)
{
	CHECK_INT(run_file_case(arrive_at_bare_host), 0);
}

static void follow_changes(void)
{
	const char *tree = path_in_case("tree");
	const struct slice none = manifest_file_read(&tested.job, "").manifest;

	mirror_write(&tested.blocks, tree, blocks_reader(copy), none, -1);
	mirror_write(&tested.blocks, tree, blocks_reader(copy), copy, -1);
	REQUIRE(has_text(tree, "new"));
	write_file_at("n", EDITED_S);
	const struct slice shorter = capture_both(copy);

	mirror_write(&tested.blocks, tree, blocks_reader(shorter), copy, -1);
	REQUIRE(has_text(tree, "n") && rename(file, path_in_case("aside")) == 0);
	write_file_at("replaced", EDITED_S);
	mirror_write(&tested.blocks, tree, blocks_reader(capture_both(shorter)), shorter, -1);
	REQUIRE(has_text(tree, "replaced"));
}

TEST(a_draft_follows_a_file_that_is_unchanged_written_or_replaced)
{
	CHECK_INT(run_file_case(follow_changes), 0);
}

static void arrive_at_same_checkout(void)
{
	become_target();
	write_file_at("new", EDITED_S);
	REQUIRE(!has_obstacle());
	unpack_copy(find_place());
	REQUIRE(has_text(file, "new") && !count_neighbours());
}

TEST(an_equal_file_is_no_obstacle_and_leaves_no_former_content)
{
	CHECK_INT(run_file_case(arrive_at_same_checkout), 0);
}

static void outdate_same_checkout(void)
{
	become_target();
	write_file_at("new", EDITED_S);
	REQUIRE(!has_obstacle());
	REQUIRE(rename(file, path_in_case("aside")) == 0);
	write_file_at("newer", COPIED_S);
	const struct transfer of_target = order;

	copy = capture_both(copy);
	manifest_file_write(open(".", O_RDONLY), STORED_COPY, copy);
	order = of_target;
	REQUIRE(rename(path_in_case("aside"), file) == 0 && !has_obstacle());
	unpack_copy(find_place());
	REQUIRE(has_text(file, "newer") && has_text(path_in_case("shop/app.db.before-7"), "new"));
}

TEST(a_file_that_was_equal_stays_no_obstacle_when_the_home_writes)
{
	CHECK_INT(run_file_case(outdate_same_checkout), 0);
}

static void meet_other_files(void)
{
	become_target();
	write_file_at("", EDITED_S);
	REQUIRE(!has_obstacle());
	write_file_at("now", EDITED_S + 1);
	REQUIRE(has_obstacle());
	folders_begin(&tested.volumes);
	obstacles_check(&tested.volumes);
}

TEST(other_content_is_an_obstacle_but_an_empty_file_is_none)
{
	CHECK_INT(run_file_case(meet_other_files), ERR_EXISTS);
}

static void return_to_former_home(void)
{
	become_target();
	const char *place = find_place();

	unpack_copy(place);
	order.generation++;
	write_file_at("a task's", EDITED_S);
	REQUIRE(!has_obstacle()); /* as after a failover */
	replaceable_note(&tested.volumes, place, place);
	REQUIRE(!has_obstacle()); /* as after a move */
	write_file_at("an edit", EDITED_S + 1);
	REQUIRE(has_obstacle());
}

TEST(what_tasks_have_left_is_no_obstacle_but_an_edit_after_the_last_copy_is)
{
	CHECK_INT(run_file_case(return_to_former_home), 0);
}

/* Unpacks the copy, and kills the job after `calls` system calls. Returns 0 if the job has finished
 * before that. */
static int unpack_until_killed(const char *place, int calls)
{
	const pid_t pid = fork();
	int status = 0;

	if (pid == 0) {
		if (ptrace(PTRACE_TRACEME, 0, NULL, NULL) < 0 || raise(SIGSTOP) != 0)
			_exit(NO_PTRACE);
		unpack_copy(place);
		_exit(0);
	}
	for (int stops = 0; waitpid(pid, &status, 0) == pid && WIFSTOPPED(status); stops++)
		REQUIRE((stops < 2 * calls ? ptrace(PTRACE_SYSCALL, pid, NULL, NULL) :
					     kill(pid, SIGKILL)) == 0);
	REQUIRE(WIFSIGNALED(status) || !status || WEXITSTATUS(status) == NO_PTRACE);
	return WIFSIGNALED(status);
}

static void kill_over_old_file(void)
{
	for (int calls = 1, is_killed = 1; is_killed; calls++) {
		become_target();
		write_file_at("old", EDITED_S);
		const char *place = find_place();

		replaceable_note(&tested.volumes, place, place);
		is_killed = unpack_until_killed(place, calls);
		REQUIRE(has_text(file, "old") || has_text(file, "new"));
		REQUIRE(!has_obstacle() && marks_settle(&tested.volumes, place));
		if (!marks_read(&tested.volumes, place)) {
			REQUIRE(has_text(file, "old") && !has_obstacle());
			REQUIRE(!has_text(path_in_case("shop/app.db.undone-0"), "old"));
			unpack_copy(place);
		}
		REQUIRE(has_text(file, "new") &&
			marks_surely_displaced(&tested.volumes, place, 3).count);
		REQUIRE(has_text(marks_surely_displaced(&tested.volumes, place, 3).items[0],
				 "old"));
	}
}

TEST(a_job_that_is_killed_at_any_call_leaves_the_old_or_the_new_file)
{
	CHECK_INT(run_file_case(kill_over_old_file), 0);
}

static void kill_at_bare_host(void)
{
	for (int calls = 1, is_killed = 1; is_killed; calls++) {
		become_target();
		const char *place = find_place();

		is_killed = unpack_until_killed(place, calls);
		REQUIRE(marks_settle(&tested.volumes, place) && !count_neighbours());
		if (access(file, F_OK) < 0)
			REQUIRE(!marks_read(&tested.volumes, place));
		else
			REQUIRE(has_text(file, "new") &&
				(marks_read(&tested.volumes, place) ||
				 replaceable_is_unchanged(&tested.volumes, place, file)));
	}
}

TEST(a_file_that_a_killed_job_has_brought_does_not_pass_for_the_users)
{
	CHECK_INT(run_file_case(kill_at_bare_host), 0);
}
