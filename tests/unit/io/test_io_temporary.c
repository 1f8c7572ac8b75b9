/* Each test lets a forked copy write into a folder of its own, and ends that copy by a signal. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "applets/lib/cli/extract.h"
#include "io/spawn.h"
#include "io/temporary.h"
#include "unit.h"

enum { SURVIVED = 7, BY_SIGNAL = 128, BY_HANDLER = 9 };

struct ending {
	int status; /* the exit status, or BY_SIGNAL + the signal */
	bool has_left_files;
};

static int await_copy(pid_t pid)
{
	int status = 0;

	if (waitpid(pid, &status, 0) != pid)
		return -1;
	return WIFSIGNALED(status) ? BY_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}

/* Runs `prepare` in a forked process, and ends that process with the signal. Any file that it
 * leaves must be named "file". */
static struct ending end_by_signal(void (*prepare)(void), int number)
{
	char folder[] = "/tmp/swarmbox-temporary-XXXXXX", file[sizeof(folder) + sizeof("/file")];
	struct ending ending = { .status = -1 };
	sigset_t none;

	if (!mkdtemp(folder))
		return ending;
	(void)fflush(NULL);
	const pid_t pid = spawn_fork(&(struct spawn_copy){ 0 }, NULL);

	if (pid == 0) {
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
		(void)signal(number, SIG_DFL);
		if (chdir(folder) == 0)
			prepare();
		(void)raise(number);
		_exit(SURVIVED);
	}
	ending.status = await_copy(pid);
	ending.has_left_files = rmdir(folder) < 0;
	(void)snprintf(file, sizeof(file), "%s/file", folder);
	(void)unlink(file);
	(void)rmdir(folder);
	return ending;
}

static struct temporary tracked_file = { .parent_fd = AT_FDCWD, .name = "file" };

static void track_new_file(void)
{
	close(creat("file", 0600));
	temporary_track(&tracked_file);
}

static void track_folder_with_file(void)
{
	static struct temporary folder = { AT_FDCWD, "folder", .is_folder = true };
	static struct temporary inner = { .parent_fd = AT_FDCWD, .name = "folder/file" };

	(void)mkdir("folder", 0700);
	close(creat("folder/file", 0600));
	temporary_track(&folder);
	temporary_track(&inner);
}

TEST(each_ending_signal_removes_the_files_and_ends_the_process)
{
	static const int numbers[] = { SIGHUP, SIGINT, SIGPIPE, SIGTERM };

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
		const struct ending ending = end_by_signal(track_folder_with_file, numbers[i]);

		CHECK_INT(ending.status, BY_SIGNAL + numbers[i]);
		CHECK(!ending.has_left_files);
	}
}

static void track_and_forget(void)
{
	track_new_file();
	temporary_forget(&tracked_file);
}

TEST(a_forgotten_file_stays)
{
	const struct ending ending = end_by_signal(track_and_forget, SIGTERM);

	CHECK_INT(ending.status, BY_SIGNAL + SIGTERM);
	CHECK(ending.has_left_files);
}

static void track_under_nohup(void)
{
	(void)signal(SIGHUP, SIG_IGN);
	track_new_file();
}

TEST(an_ignored_signal_stays_ignored)
{
	const struct ending ending = end_by_signal(track_under_nohup, SIGHUP);

	CHECK_INT(ending.status, SURVIVED);
	CHECK(ending.has_left_files);
}

static void exit_by_handler(int number)
{
	(void)number;
	_exit(BY_HANDLER);
}

static void track_after_handler(void)
{
	(void)signal(SIGINT, exit_by_handler);
	track_new_file();
}

TEST(the_former_handler_runs_after_the_removal)
{
	const struct ending ending = end_by_signal(track_after_handler, SIGINT);

	CHECK_INT(ending.status, BY_HANDLER);
	CHECK(!ending.has_left_files);
}

static void track_and_end_a_copy(void)
{
	track_new_file();
	const pid_t pid = spawn_fork(&(struct spawn_copy){ 0 }, NULL);

	if (pid == 0)
		(void)raise(SIGTERM);
	_exit(await_copy(pid));
}

TEST(a_forked_copy_removes_nothing)
{
	const struct ending ending = end_by_signal(track_and_end_a_copy, SIGTERM);

	CHECK_INT(ending.status, BY_SIGNAL + SIGTERM);
	CHECK(ending.has_left_files);
}

static void extract_half_a_file(void)
{
	const struct tar_entry entry = { .kind = TAR_FILE, .path = SLICE("file"), .size = 2 };

	if (extract_to_disk.open(".", NULL) < 0 || extract_to_disk.add(&entry, NULL) < 0)
		_exit(1);
}

TEST(an_interrupted_extraction_leaves_no_part_of_a_file)
{
	const struct ending ending = end_by_signal(extract_half_a_file, SIGINT);

	CHECK_INT(ending.status, BY_SIGNAL + SIGINT);
	CHECK(!ending.has_left_files);
}
