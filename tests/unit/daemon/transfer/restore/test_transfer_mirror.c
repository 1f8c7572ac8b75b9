/* A mirror folder follows its volume from manifest to manifest, even if jobs are killed. Each case
 * is a process in a folder that has the volume "v", its blocks, and the result. */
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/spill.h"
#include "applets/daemon/transfer/job_run.h"
#include "applets/daemon/transfer/restore/mirror.h"
#include "applets/daemon/transfer/restore/precopy.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "base/bytes.h"
#include "base/rng.h"
#include "scratch.h"
#include "unit.h"

#define REQUIRE(expr) ((expr) ? (void)0 : job_fail(ERR_INVALID, "line %d: " #expr, __LINE__))

enum { ROUNDS = 60, CHANGES = 12, FILE_MAX = 4 * MANIFEST_BLOCK, NO_PTRACE = 77 };

static struct job_run tested; /* the job under test; set only in its forked process */
static struct transfer order = { .action = TRANSFER_SEND, .generation = 7, .level = 3 };
static struct rng dice;
static uint64_t folder_sum;
static size_t root_length;

static int add_to_folder_sum(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	static char text[FILE_MAX + 2 * SCRATCH_PATH];
	char hash[SHA256_LEN];
	ssize_t n = snprintf(text, SCRATCH_PATH, "%s %o %d %jd.%ld %zd ", path + root_length,
			     st->st_mode, S_ISREG(st->st_mode) ? (int)st->st_nlink : 0,
			     (intmax_t)st->st_mtim.tv_sec, st->st_mtim.tv_nsec,
			     llistxattr(path, NULL, 0));
	int fd = S_ISREG(st->st_mode) ? open(path, O_RDONLY) : -1;

	(void)at;
	if (kind == FTW_SL)
		n += readlink(path, text + n, SCRATCH_PATH);
	if (fd >= 0) {
		n += read(fd, text + n, FILE_MAX);
		close(fd);
	}
	manifest_hash((struct slice){ text, (size_t)n }, hash);
	folder_sum += bytes_get_u64(hash);
	return 0;
}

static uint64_t sum_of_folder(const char *path)
{
	folder_sum = 0;
	root_length = strlen(path);
	REQUIRE(nftw(path, add_to_folder_sum, 8, FTW_PHYS) == 0);
	return folder_sum;
}

static void write_byte_at(const char *path, uint64_t offset, char byte)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW, 0644);

	if (fd < 0)
		return;
	REQUIRE(pwrite(fd, &byte, 1, (off_t)offset) == 1);
	close(fd);
}

static const char *random_tree_path(void)
{
	const char *path = "v";

	do
		path = arena_printf(&tested.job.arena, "%s/%d", path, (int)rng_below(&dice, 4));
	while (rng_chance(&dice, 1, 2));
	return path;
}

/* Makes a random change in the volume. Many changes fail, because their paths are missing or of
 * another file type. */
static void change_at_random(void)
{
	static const char acl[] =
		"\2\0\0\0\1\0\7\0----\2\0\7\0\0\0\0\0\4\0\5\0----\20\0\7\0----\40\0\5\0----";
	const char *a = random_tree_path(), *b = random_tree_path();
	const uint64_t offset = rng_below(&dice, 6) * (MANIFEST_BLOCK / 2);

	switch (rng_below(&dice, 14)) {
	case 0:
		job_remove_tree(a);
		break;
	case 1:
		(void)rename(a, b);
		break;
	case 2:
		(void)!symlink(b, a);
		break;
	case 3:
		(void)!truncate(a, (off_t)offset);
		break;
	case 4:
		(void)chmod(a, 0700 | (mode_t)rng_below(&dice, 0100));
		break;
	case 5:
		(void)setxattr(a, "system.posix_acl_default", acl, sizeof(acl) - 1, 0);
		break;
	case 6:
		(void)removexattr(a, "system.posix_acl_access");
		break;
	case 7:
	case 8:
		(void)!link(a, b);
		break;
	case 9:
	case 10:
		(void)mkdir(a, 0755);
		break;
	default:
		write_byte_at(a, offset, (char)rng_below(&dice, 3));
	}
}

static struct slice capture_after(struct slice old)
{
	return arena_copy(&tested.job.arena,
			  capture_with(&tested.capture, old, &(struct capture_pause){ 0 }));
}

/* Runs the case in a process, and returns the job's error code. Its folder is in memory, where the
 * many syncs cost nothing. */
static int run_tree_case(void (*run)(struct slice none))
{
	static struct job_volume volume = { .root = "./v" };
	static const char *name = "data";
	char folder[SCRATCH_PATH] = "/dev/shm/swarmbox-tree-XXXXXX";
	int status = -1;

	if (!mkdtemp(folder))
		scratch_make(folder);
	pid_t pid = fflush(stdout) == 0 ? fork() : -1;

	if (pid == 0) {
		order.volumes = (struct strings){ &name, 1 };
		tested.job = (struct job){ .order.what = &order,
					   .folder = ".",
					   .frozen_link = "frozen" };
		job_run_init(&tested);
		tested.volumes.items = &volume;
		REQUIRE(chdir(folder) == 0 && mkdir("v", 0755) == 0);
		run(blocks_open(&tested.blocks));
		_exit(0);
	}
	(void)waitpid(pid, &status, 0);
	scratch_remove(folder);
	return WIFEXITED(status) ? -WEXITSTATUS(status) : 1;
}

static void follow_random_changes(struct slice old)
{
	for (int round = 0; round < ROUNDS; round++) {
		for (int i = 0; i < CHANGES; i++)
			change_at_random();
		const struct slice next = capture_after(old);

		mirror_write(&tested.blocks, "tree", blocks_reader(next), old, -1);
		REQUIRE(sum_of_folder("tree") == sum_of_folder("v"));
		old = next;
	}
}

TEST(a_tree_follows_random_changes)
{
	for (uint64_t seed = 1; seed <= 5; seed++) {
		rng_init(&dice, seed);
		CHECK_INT(run_tree_case(follow_random_changes), 0);
	}
}

/* The marker bytes in the tree would be lost if the restore rewrote unchanged blocks. */
static void change_one_block(struct slice none)
{
	char byte = 0;

	write_byte_at("v/file", 0, 'a');
	write_byte_at("v/file", MANIFEST_BLOCK, 'b');
	const struct slice old = capture_after(none);

	mirror_write(&tested.blocks, "tree", blocks_reader(old), none, -1);
	write_byte_at("tree/file", 0, '!');
	write_byte_at("v/file", MANIFEST_BLOCK, 'c');
	mirror_write(&tested.blocks, "tree", blocks_reader(capture_after(old)), old, -1);
	int fd = open("tree/file", O_RDONLY);

	REQUIRE(fd >= 0 && pread(fd, &byte, 1, 0) == 1 && byte == '!');
	REQUIRE(pread(fd, &byte, 1, MANIFEST_BLOCK) == 1 && byte == 'c');
}

TEST(only_changed_blocks_are_written)
{
	CHECK_INT(run_tree_case(change_one_block), 0);
}

/* Restores the manifest, and kills the job after `calls` system calls. Returns 0 if the job has
 * finished before that. */
static int restore_until_killed(struct slice manifest, int calls)
{
	pid_t pid = fork();
	int status = 0;

	if (pid == 0) {
		if (calls && (ptrace(PTRACE_TRACEME, 0, NULL, NULL) < 0 || raise(SIGSTOP) != 0))
			_exit(NO_PTRACE);
		precopy_finish(&tested.volumes, &tested.blocks, "t/_data", blocks_reader(manifest));
		marks_replace(&tested.volumes, "t/_data");
		_exit(0);
	}
	for (int stops = 0; waitpid(pid, &status, 0) == pid && WIFSTOPPED(status); stops++)
		REQUIRE((stops < 2 * calls ? ptrace(PTRACE_SYSCALL, pid, NULL, NULL) :
					     kill(pid, SIGKILL)) == 0);
	REQUIRE(WIFSIGNALED(status) || !status ||
		WEXITSTATUS(status) == NO_PTRACE); /* an emulator may lack ptrace */
	return WIFSIGNALED(status);
}

static void kill_at_each_call(struct slice none)
{
	write_byte_at("v/changed", 0, 'a');
	write_byte_at("v/gone", 0, 'b');
	const struct slice draft = capture_after(none);
	const uint64_t old_sum = sum_of_folder("v");

	write_byte_at("v/changed", 1, 'c');
	REQUIRE(mkdir("v/new", 0755) == 0 && rename("v/gone", "v/new/name") == 0);
	const struct slice final = capture_after(draft);

	for (int calls = 1, is_killed = 1; is_killed; calls++) {
		REQUIRE(mkdir("t", 0700) == 0 && mkdir("t/_data.ready", 0700) == 0);
		int fd = job_check(open("t/_data.ready", O_RDONLY), "ready");

		mirror_write(&tested.blocks, "t/_data", blocks_reader(draft), none, -1);
		mirror_write(&tested.blocks, "t/_data.ready/tree", blocks_reader(draft), none, -1);
		manifest_file_write(fd, STORED_COPY, draft);
		close(fd);
		is_killed = restore_until_killed(final, calls);
		REQUIRE(marks_settle(&tested.volumes, "t/_data"));
		if (!marks_read(&tested.volumes, "t/_data")) {
			REQUIRE(sum_of_folder("t/_data") == old_sum);
			restore_until_killed(final, 0);
		}
		REQUIRE(sum_of_folder("t/_data") == sum_of_folder("v"));
		REQUIRE(sum_of_folder("t/_data.before-7") == old_sum);
		job_remove_tree("t");
	}
}

TEST(a_move_that_is_killed_at_any_call_leaves_the_old_or_the_new_content)
{
	CHECK_INT(run_tree_case(kill_at_each_call), 0);
}

/* A file of 160 GB needs a manifest so large that it is kept in a mapped file. 0.3 refused it. */
static void copy_huge_hole(struct slice none)
{
	const uint64_t size = UINT64_C(160) << 30;
	char byte = 0;

	spill_init(&tested.job);
	write_byte_at("v/sparse", size, 'z');
	blocks_commit(&tested.blocks,
		      capture_with(&tested.capture, none, &(struct capture_pause){ 0 }));
	const struct manifest_file copy = manifest_file_read(&tested.job, STORED_COPY);

	REQUIRE(copy.manifest.len > 32 << 20);
	mirror_write(&tested.blocks, "tree", blocks_reader(copy.manifest), none, -1);
	int fd = open("tree/sparse", O_RDONLY);

	REQUIRE(fd >= 0 && pread(fd, &byte, 1, (off_t)size) == 1 && byte == 'z');
}

TEST(a_copy_may_exceed_the_earlier_limit)
{
	CHECK_INT(run_tree_case(copy_huge_hole), 0);
}
