/* A copy must equal the volume at the moment of the last freeze, however a file was written. The
 * hooks of capture.h make the writes at exact moments, and describe the folder itself for the
 * comparison.
 *
 * Each case is a process, like a job. The cases run in parallel, because each waits until its files
 * settle. */
#include <fcntl.h>
#include <ftw.h>
#include <linux/aio_abi.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/transfer/backup/staging.h"
#include "applets/daemon/transfer/capture/unchanged.h"
#include "applets/daemon/transfer/capture/volume_reader.h"
#include "applets/daemon/transfer/job_run.h"
#include "base/rng.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "scratch.h"
#include "unit.h"
#include "unit_text.h"

#define IDLE	      "v/a/b/idle"
#define REQUIRE(expr) ((expr) ? (void)0 : end_case(#expr))

enum { PAGE = 4096, FILE_BYTES = 2 * PAGE, EXCHANGE = 2, CROWD = 150, CASES_MAX = 128 };

enum moment {
	BETWEEN_JOBS,
	BEFORE_FREEZE, /* before a short freeze that does not expect the write */
	EXPECTED, /* before a freeze that expects the write */
	AFTER_THAW,
};

struct way {
	const char *name;
	void (*write)(void);
};

static struct job_run tested; /* in the process of a job */
static struct {
	const struct way *way;
	enum moment moment;
	int fd; /* IDLE, open since before the first copy */
	char *mapped; /* IDLE, mapped with a dirty first page since before the first copy */
	int freezes;
	const char *frozen; /* the folder at the last freeze */
	struct strings lines;
	int is_in_staging; /* each file has a further name, in the pool */
} now;

static _Noreturn void end_case(const char *why)
{
	dprintf(STDOUT_FILENO, "%s, moment %d: %s\n", now.way->name, now.moment, why);
	_exit(1);
}

static void write_into(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CREAT, 0644);

	REQUIRE(fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text));
	close(fd);
}

/* ---- the ways to write ---- */

static void by_nothing(void)
{
}

static void by_open_descriptor(void)
{
	REQUIRE(pwrite(now.fd, "w", 1, 1) == 1);
}

static void by_hidden_write(void)
{
	struct stat st;

	REQUIRE(fstat(now.fd, &st) == 0);
	write_into(IDLE, "h");
	REQUIRE(futimens(now.fd, (struct timespec[]){ st.st_atim, st.st_mtim }) == 0);
}

static void by_truncation(void)
{
	REQUIRE(truncate(IDLE, 0) == 0 && truncate(IDLE, FILE_BYTES) == 0);
}

static void by_punched_hole(void)
{
	/* may be unsupported */
	(void)fallocate(now.fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, PAGE);
}

static void by_dirty_page(void)
{
	now.mapped[0]++;
}

static void by_clean_page(void)
{
	now.mapped[PAGE] = (char)(((volatile char *)now.mapped)[PAGE] + 1);
}

static void by_lost_mapping(void)
{
	by_dirty_page();
	REQUIRE(munmap(now.mapped, FILE_BYTES) == 0 && close(now.fd) == 0);
}

static void by_native_aio(void)
{
	struct iocb request = { .aio_lio_opcode = IOCB_CMD_PWRITE,
				.aio_fildes = (uint32_t)now.fd,
				.aio_buf = (uintptr_t)"aio",
				.aio_nbytes = 3 };
	struct iocb *list = &request;
	aio_context_t context = 0;

	if (syscall(SYS_io_setup, 1, &context) < 0) /* an emulator may lack it */
		return;
	REQUIRE(syscall(SYS_io_submit, context, 1, &list) == 1);
	REQUIRE(syscall(SYS_io_destroy, context) == 0); /* waits for the write */
}

static void by_sendfile(void)
{
	REQUIRE(sendfile(now.fd, open("v/c/other", O_RDONLY), NULL, 5) == 5);
}

static void by_outer_link(void)
{
	write_into("outside", "through a link");
}

static void by_new_link(void)
{
	REQUIRE(link(IDLE, "v/c/same") == 0);
}

static void by_file_rename(void)
{
	REQUIRE(rename("v/c/other", IDLE) == 0);
}

static void by_folder_rename(void)
{
	REQUIRE(rename("v/a", "v/c/deeper") == 0);
}

static void by_folder_exchange(void)
{
	if (syscall(SYS_renameat2, AT_FDCWD, "v/a", AT_FDCWD, "v/c", EXCHANGE) < 0)
		by_folder_rename();
}

static void by_new_folder(void)
{
	REQUIRE(mkdir("v/a/b/new", 0700) == 0);
	write_into("v/a/b/new/file", "new");
}

static void by_folder_as_link(void)
{
	REQUIRE(rename("v/a/b", "away") == 0 && symlink("../../away", "v/a/b") == 0);
}

static void by_removal(void)
{
	REQUIRE(unlink(IDLE) == 0);
}

static void by_other_target(void)
{
	REQUIRE(unlink("v/c/link") == 0 && symlink("two", "v/c/link") == 0);
}

static void by_new_mode(void)
{
	REQUIRE(chmod("v/a/b", 0711) == 0);
}

static void by_attribute(void)
{
	(void)setxattr(IDLE, "user.a", "b", 1, 0); /* not every file system has them */
}

static const struct way ways[] = {
	{ "nothing", by_nothing },
	{ "an open descriptor", by_open_descriptor },
	{ "the same size and mtime", by_hidden_write },
	{ "truncate", by_truncation },
	{ "fallocate", by_punched_hole },
	{ "a dirty page", by_dirty_page },
	{ "a clean page", by_clean_page },
	{ "a mapping that is gone", by_lost_mapping },
	{ "io_submit", by_native_aio },
	{ "sendfile", by_sendfile },
	{ "a hard link outside", by_outer_link },
	{ "a new hard link", by_new_link },
	{ "a renamed file", by_file_rename },
	{ "a renamed folder", by_folder_rename },
	{ "exchanged folders", by_folder_exchange },
	{ "a new folder", by_new_folder },
	{ "a link in a folder's place", by_folder_as_link },
	{ "unlink", by_removal },
	{ "another symbolic link", by_other_target },
	{ "chmod", by_new_mode },
	{ "setxattr", by_attribute },
};

/* ---- two descriptions of a tree ---- */

static void add_description(const char *path, const struct stat *st, struct slice attribute,
			    struct slice content)
{
	struct arena *a = &tested.job.arena;
	uint8_t hash[SHA256_LEN];

	sha256(content, hash);
	now.lines =
		strings_with(a, &now.lines,
			     arena_printf(a, "%s %o %ju %jd.%ld [%.*s] %.16s\n", path, st->st_mode,
					  (uintmax_t)st->st_nlink, (intmax_t)st->st_mtim.tv_sec,
					  st->st_mtim.tv_nsec, SLICE_ARGS(attribute),
					  unit_hex(a, (struct slice){ (char *)hash, 8 })));
}

static const char *end_description(void)
{
	struct buf all;

	buf_init(&all, MANIFEST_MAX);
	strings_sort(&now.lines);
	for (uint32_t i = 0; i < now.lines.count; i++)
		buf_add_str(&all, now.lines.items[i]);
	now.lines = (struct strings){ 0 };
	return buf_str(&all);
}

static int describe_visited(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	char content[FILE_BYTES];
	char value[8];
	struct stat shown = *st;
	ssize_t size = lgetxattr(path, "user.a", value, sizeof(value));
	ssize_t n = kind == FTW_SL ? readlink(path, content, sizeof(content)) : 0;

	(void)at;
	if (S_ISSOCK(st->st_mode))
		return 0;
	if (kind == FTW_F) {
		int fd = open(path, O_RDONLY);

		n = read(fd, content, sizeof(content));
		close(fd);
	}
	REQUIRE(n >= 0);
	shown.st_nlink = now.is_in_staging ? 0 : shown.st_nlink;
	add_description(path, &shown, (struct slice){ value, size < 0 ? 0 : (size_t)size },
			(struct slice){ content, (size_t)n });
	return 0;
}

static const char *describe_folder(void)
{
	REQUIRE(nftw("v", describe_visited, MANIFEST_DEPTH_MAX, FTW_PHYS) == 0);
	return end_description();
}

static const char *describe_stored(struct slice manifest)
{
	struct manifest_reader r = blocks_reader(manifest);
	const char *paths[MANIFEST_DEPTH_MAX + 1] = { 0 };
	struct manifest_entry e;

	while (blocks_next(&r, &e)) {
		const uint64_t *n = e.numbers;
		struct stat st = { .st_mode = (mode_t)n[ENTRY_MODE],
				   .st_nlink = (nlink_t)n[ENTRY_LINKS],
				   .st_mtim = { (time_t)n[ENTRY_MTIME_S],
						(long)n[ENTRY_MTIME_NS] } };
		uint64_t depth = n[ENTRY_DEPTH];
		struct slice value = SLICE("");
		struct slice name;

		paths[depth] = depth ? arena_printf(&tested.job.arena, "%s/%.*s", paths[depth - 1],
						    SLICE_ARGS(e.name)) :
				       "v";
		if (manifest_cut_string(&e.attributes, &name))
			REQUIRE(manifest_cut_string(&e.attributes, &value));
		add_description(paths[depth], &st, value,
				S_ISREG(st.st_mode) && e.data.len ?
					blocks_read(&tested.blocks, e.data.data) :
					e.data);
	}
	return end_description();
}

/* ---- a case ---- */

static bool is_on_tmpfs(const char *path)
{
	struct statfs disk;

	return statfs(path, &disk) == 0 && disk.f_type == TMPFS_MAGIC;
}

/* For s390x, the fstat of qemu-user 7.2 drops the nanoseconds that its fstatat reports. No file
 * stamp matches there, so copies need more freezes. They must still be correct. */
static bool has_exact_stamps(void)
{
	int folder = open(".", O_PATH);
	struct stat by_descriptor;
	struct stat by_name;

	REQUIRE(folder >= 0 && fstat(now.fd, &by_descriptor) == 0);
	REQUIRE(fstatat(folder, "outside", &by_name, AT_SYMLINK_NOFOLLOW) == 0);
	close(folder);
	return by_descriptor.st_ctim.tv_nsec == by_name.st_ctim.tv_nsec;
}

static void wait_until_settled(void)
{
	int64_t end_ns = clock_wall_ns() + 2 * SECOND_NS + SECOND_NS / 50;

	while (clock_wall_ns() < end_ns)
		(void)poll(NULL, 0, (int)((end_ns - clock_wall_ns()) / 1000000 & 0xfff));
}

/* Sets up one case in the folder, which becomes the working directory. It holds the copy, and the
 * volume as its subfolder "v". */
static void begin_case(const char *folder)
{
	static const char *name = "data";
	static struct transfer order = { .action = TRANSFER_SEND, .generation = 7 };
	static struct job_volume volume = { .root = "./v" };

	order.volumes = (struct strings){ &name, 1 };
	tested.job =
		(struct job){ .order.what = &order, .folder = folder, .frozen_link = "frozen" };
	job_run_init(&tested);
	tested.volumes.items = &volume;
	REQUIRE(mkdir(folder, 0700) == 0 && chdir(folder) == 0);
	REQUIRE(!mkdir("v", 0755) && !mkdir("v/a", 0755) && !mkdir("v/a/b", 0755) &&
		!mkdir("v/c", 0755) && !symlink("one", "v/c/link"));
	write_into("v/busy", "1");
	write_into("v/c/other", "other");
	write_into(IDLE, "idle");
	now.fd = open(IDLE, O_RDWR);
	REQUIRE(now.fd >= 0 && ftruncate(now.fd, FILE_BYTES) == 0 && link(IDLE, "outside") == 0);
	REQUIRE(fsync(now.fd) == 0); /* or ext4's next commit would clean the page */
	now.mapped = mmap(NULL, FILE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, now.fd, 0);
	REQUIRE(now.mapped != MAP_FAILED);
	by_dirty_page();
}

static void on_freeze(struct capture *unused)
{
	(void)unused;
	if (!now.freezes++ && (now.moment == BEFORE_FREEZE || now.moment == EXPECTED))
		now.way->write();
	now.frozen = describe_folder();
}

static void on_thaw(struct capture *unused)
{
	(void)unused;
	if (now.freezes == 1 && now.moment == AFTER_THAW)
		now.way->write();
	if (now.moment == EXPECTED)
		write_into("v/busy", "3");
}

static struct slice copy_and_compare(struct slice old, void (*thaw)(struct capture *capture),
				     uint32_t recent_max)
{
	struct slice manifest;
	const char *copy;

	now.frozen = describe_folder();
	now.freezes = 0;
	manifest = capture_with(&tested.capture, old,
				&(struct capture_pause){ on_freeze, thaw, recent_max });
	copy = describe_stored(manifest);
	if (strcmp(copy, now.frozen) != 0) {
		dprintf(STDOUT_FILENO, "the copy has\n%sthe volume had\n%s", copy, now.frozen);
		end_case("they differ");
	}
	return arena_copy(&tested.job.arena, manifest);
}

static struct slice make_first_copy(void)
{
	wait_until_settled();
	return capture_with(&tested.capture, blocks_open(&tested.blocks),
			    &(struct capture_pause){ 0 });
}

static void write_and_copy(void)
{
	struct slice old = make_first_copy();
	int counts_freezes = has_exact_stamps();

	if (now.moment == BETWEEN_JOBS)
		now.way->write();
	else
		write_into("v/busy", "2");
	copy_and_compare(old, on_thaw, now.moment == EXPECTED ? CROWD : 0);
	if (!counts_freezes)
		return;
	if (now.way->write == by_nothing || now.moment == EXPECTED)
		REQUIRE(now.freezes == (now.moment != BETWEEN_JOBS));
	if (now.way->write == by_new_mode && now.moment == BEFORE_FREEZE && !is_on_tmpfs("."))
		REQUIRE(now.freezes == 2); /* the first freeze missed the change */
}

static pid_t fork_case(const char *parent, int number, void (*run)(void))
{
	pid_t pid = fflush(stdout) == 0 ? fork() : -1;
	char folder[2 * SCRATCH_PATH];

	if (pid != 0)
		return pid;
	(void)snprintf(folder, sizeof(folder), "%s/%d", parent, number);
	begin_case(folder);
	run();
	_exit(0);
}

/* ---- cases of their own ---- */

static void write_to_next_file(struct capture *unused)
{
	(void)unused;
	write_into(arena_printf(&tested.job.arena, "v/a/%d", now.freezes), "after the thaw");
}

static void make_crowd(void)
{
	for (int i = 0; i < CROWD; i++)
		write_into(arena_printf(&tested.job.arena, "v/a/%d", i),
			   arena_printf(&tested.job.arena, "file %d", i));
}

static void copy_amid_surprises(void)
{
	struct slice old;

	make_crowd();
	old = make_first_copy();
	write_into("v/busy", "2");
	copy_and_compare(old, write_to_next_file, 0);
	if (has_exact_stamps())
		REQUIRE(now.freezes == (is_on_tmpfs(".") ? 1 : 3));
}

/* With this many mapped files, the capture syncs their file system once for all of them. */
static void copy_many_mappings(void)
{
	char *pages[CROWD];
	struct slice old;

	make_crowd();
	for (int i = 0; i < CROWD; i++) {
		int fd = open(arena_printf(&tested.job.arena, "v/a/%d", i), O_RDWR);

		pages[i] = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
		REQUIRE(pages[i] != MAP_FAILED);
		close(fd);
		pages[i][0]++;
	}
	old = make_first_copy();
	for (int i = 0; i < CROWD; i++)
		pages[i][0]++;
	copy_and_compare(old, on_thaw, 0);
}

static void copy_lost_blocks(void)
{
	struct slice old = make_first_copy();
	char name[SHA256_HEX];

	sha256_hex((const uint8_t *)blocks_add(&tested.blocks, SLICE("other")).data, name);
	REQUIRE(unlink(name) == 0);
	blocks_open(&tested.blocks); /* as the next job does */
	copy_and_compare(old, on_thaw, 0);
}

TEST(a_copy_has_each_write_until_its_last_freeze_and_none_after_it)
{
	static const struct way others[] = { { "surprises", by_nothing },
					     { "many mappings", by_nothing },
					     { "lost blocks", by_nothing } };
	void (*const runs[])(void) = { copy_amid_surprises, copy_many_mappings, copy_lost_blocks };
	char memory[SCRATCH_PATH] = "/dev/shm/swarmbox-XXXXXX";
	int has_memory = is_on_tmpfs("/dev/shm") && mkdtemp(memory);
	char folder[SCRATCH_PATH];
	pid_t cases[CASES_MAX];
	int count = 0;
	int failures = 0;

	scratch_make(folder);
	now.moment = BETWEEN_JOBS;
	for (now.way = others; now.way < others + sizeof(others) / sizeof(*others); now.way++) {
		cases[count] = fork_case(folder, count, runs[now.way - others]);
		count++;
	}
	for (now.way = ways; now.way < ways + sizeof(ways) / sizeof(*ways); now.way++) {
		int is_mapped = now.way->write == by_dirty_page || now.way->write == by_clean_page;

		for (now.moment = BETWEEN_JOBS; now.moment <= AFTER_THAW; now.moment++) {
			for (int i = 0; i <= (is_mapped && has_memory); i++, count++)
				cases[count] =
					fork_case(i ? memory : folder, count, write_and_copy);
		}
	}
	for (int i = 0; i < count; i++) {
		int status = -1;

		failures += waitpid(cases[i], &status, 0) < 0 || status != 0;
	}
	scratch_remove(folder);
	if (has_memory)
		scratch_remove(memory);
	CHECK_INT(failures, 0);
}

/* ---- idle rounds ---- */

enum { IDLE_SEEDS = 96, IDLE_PHASES = 3, NAMES = 4 };

static struct {
	uint64_t seed;
	struct rng rng;
	char *pages[NAMES]; /* of the first files in v/m, mapped and dirty since before each copy */
	struct slice manifest;
} idle;

static const char *draw_path(void)
{
	static const char *const folders[] = { "v", "v/m", "v/m", "v/m/n", "v/c" };

	return arena_printf(&tested.job.arena, "%s/%ju",
			    folders[rng_below(&idle.rng, sizeof(folders) / sizeof(*folders))],
			    rng_below(&idle.rng, NAMES));
}

/* Rewrites one byte of the file; with hides_time, it keeps the mtime. Returns false if the path has
 * no file. */
static bool rewrite_byte(const char *path, bool hides_time)
{
	const int fd = open(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK);
	struct stat st;
	char byte;

	if (fd < 0)
		return false;
	const bool has_byte = fstat(fd, &st) == 0 && pread(fd, &byte, 1, 0) == 1;

	if (has_byte) {
		byte++;
		REQUIRE(pwrite(fd, &byte, 1, 0) == 1);
		REQUIRE(!hides_time ||
			futimens(fd, (struct timespec[]){ st.st_atim, st.st_mtim }) == 0);
	}
	close(fd);
	return has_byte;
}

/* Makes one random change in the volume. Returns false if the drawn paths do not allow that
 * change. */
static bool try_random_change(void)
{
	const char *path = draw_path(), *other = draw_path();
	char *page = idle.pages[rng_below(&idle.rng, NAMES)];

	switch (rng_below(&idle.rng, 16)) {
	case 0:
	case 1:
	case 2:
		page[0]++; /* this page was dirty when the last capture began */
		return true;
	case 3:
		page[PAGE]++;
		return true;
	case 4:
		return rewrite_byte(path, false);
	case 5:
	case 6:
		return rewrite_byte(path, true);
	case 7:
		return rewrite_byte("outside", true);
	case 8:
		return rename(path, other) == 0;
	case 9:
		return syscall(SYS_renameat2, AT_FDCWD, path, AT_FDCWD, other, EXCHANGE) == 0;
	case 10:
		return link(path, other) == 0;
	case 11:
		return remove(path) == 0;
	case 12:
		return (rng_chance(&idle.rng, 1, 2) ? symlink("one", path) : mkdir(path, 0700)) ==
		       0;
	case 13:
		return rename("v/m/n", "v/c/n") == 0 || rename("v/c/n", "v/m/n") == 0;
	case 14:
		return chmod(path, 0700 | (mode_t)rng_below(&idle.rng, 0100)) == 0;
	default:
		return lsetxattr(path, "user.a", other + strlen(other) - 1, 1, 0) == 0;
	}
}

/* Runs a round as the daemons do: it makes a copy only if it finds a change. Returns true if it
 * found no change. */
static bool run_round(void)
{
	const bool is_idle = unchanged_since(&tested.job, (const char *[]){ "./v" }, idle.manifest);

	if (!is_idle)
		idle.manifest = copy_and_compare(idle.manifest, on_thaw, CROWD);
	else if (strcmp(describe_stored(idle.manifest), describe_folder()) != 0)
		end_case(arena_printf(&tested.job.arena, "seed %ju: a round has missed a change",
				      idle.seed));
	return is_idle;
}

static void make_mapped_files(void)
{
	REQUIRE(mkdir("v/m", 0755) == 0 && mkdir("v/m/n", 0755) == 0);
	REQUIRE(mknod("v/m/socket", S_IFSOCK | 0600, 0) == 0); /* copies omit sockets */
	for (int i = 0; i < NAMES; i++) {
		const int fd =
			open(arena_printf(&tested.job.arena, "v/m/%d", i), O_RDWR | O_CREAT, 0644);

		REQUIRE(fd >= 0 && ftruncate(fd, FILE_BYTES) == 0);
		idle.pages[i] = mmap(NULL, FILE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
		REQUIRE(idle.pages[i] != MAP_FAILED);
		close(fd);
		write_into(arena_printf(&tested.job.arena, "v/m/n/%d", i), "text");
	}
}

static void change_between_rounds(void)
{
	const bool may_be_idle = has_exact_stamps();

	rng_init(&idle.rng, idle.seed);
	make_mapped_files();
	idle.manifest = blocks_open(&tested.blocks);
	for (int phase = 0; phase < IDLE_PHASES; phase++) {
		for (int i = 0; i < NAMES; i++)
			idle.pages[i][0]++;
		wait_until_settled();
		(void)run_round();
		REQUIRE(run_round() || !may_be_idle);
		/* Make the later changes right after a copy, within one tick of the file system's
		 * clock. */
		for (uint64_t left = 1 + rng_below(&idle.rng, 4); left; left--) {
			while (!try_random_change())
				continue;
			(void)run_round();
		}
	}
}

/* IDLE_SEED=N sets the first seed. */
TEST(an_idle_round_misses_no_random_change)
{
	static const struct way random_ways = { "random changes", by_nothing };
	char memory[SCRATCH_PATH] = "/dev/shm/swarmbox-XXXXXX";
	const bool has_memory = is_on_tmpfs("/dev/shm") && mkdtemp(memory);
	char folder[SCRATCH_PATH];
	pid_t cases[IDLE_SEEDS];
	int failures = 0;

	if (slice_to_u64(slice_of(getenv("IDLE_SEED")), UINT32_MAX, &idle.seed) < 0)
		idle.seed = 1;
	scratch_make(folder);
	now.way = &random_ways;
	now.moment = BETWEEN_JOBS;
	for (int i = 0; i < IDLE_SEEDS; i++, idle.seed++)
		cases[i] = fork_case(has_memory && idle.seed % 3 == 0 ? memory : folder, i,
				     change_between_rounds);
	for (int i = 0; i < IDLE_SEEDS; i++) {
		int status = -1;

		failures += waitpid(cases[i], &status, 0) < 0 || status != 0;
	}
	scratch_remove(folder);
	if (has_memory)
		scratch_remove(memory);
	CHECK_INT(failures, 0);
}

/* ---- shadows ---- */

static void make_staging(const struct capture_pause *pause)
{
	tested.job.progress_fd = -1;
	staging_volumes(&tested.capture, (const char *[]){ "shadow" }, pause);
}

/* The first shadow comes from another process, whose lock ends with it. */
static void write_and_staging(void)
{
	const char *const untouched[] = { "shadow/tree/a/b/idle", "shadow/tree/a/b" };
	struct stat before[2], after;
	int status = -1;

	now.is_in_staging = 1;
	wait_until_settled();
	const pid_t child = fork();

	if (child == 0) {
		make_staging(&(struct capture_pause){ 0 });
		_exit(0);
	}
	REQUIRE(waitpid(child, &status, 0) == child && status == 0);
	REQUIRE(stat(untouched[0], &before[0]) == 0 && stat(untouched[1], &before[1]) == 0);
	if (now.moment == BETWEEN_JOBS)
		now.way->write();
	write_into("v/busy", "2");
	make_staging(
		&(struct capture_pause){ on_freeze, on_thaw, now.moment == EXPECTED ? CROWD : 0 });
	for (int i = 0; i < 2 && now.way->write == by_nothing && !is_on_tmpfs("."); i++) {
		REQUIRE(stat(untouched[i], &after) == 0);
		REQUIRE(volume_reader_ctime_ns(&after) == volume_reader_ctime_ns(&before[i]) ||
			!has_exact_stamps());
	}
	REQUIRE(chdir("shadow") == 0 && rename("tree", "v") == 0);
	if (strcmp(describe_folder(), now.frozen) != 0)
		end_case(arena_printf(&tested.job.arena, "the shadow has\n%sthe volume had\n%s",
				      describe_folder(), now.frozen));
}

TEST(a_staging_has_each_write_until_its_last_freeze_and_leaves_the_rest_untouched)
{
	char folder[SCRATCH_PATH];
	pid_t cases[CASES_MAX];
	int count = 0;
	int failures = 0;

	scratch_make(folder);
	for (now.way = ways; now.way < ways + sizeof(ways) / sizeof(*ways); now.way++) {
		for (now.moment = BETWEEN_JOBS; now.moment <= AFTER_THAW; now.moment++, count++)
			cases[count] = fork_case(folder, count, write_and_staging);
	}
	for (int i = 0; i < count; i++) {
		int status = -1;

		failures += waitpid(cases[i], &status, 0) < 0 || status != 0;
	}
	scratch_remove(folder);
	CHECK_INT(failures, 0);
}
