/* Tests the folder that stores a volume's copy: its pack files, its generations, and what a failure
 * leaves behind. Each job runs as a process. */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/manifest/manifest_index.h"
#include "applets/daemon/transfer/blocks/pack.h"
#include "applets/daemon/transfer/job_run.h"
#include "golden.h"
#include "io/entropy.h"
#include "io_clock.h"
#include "scratch.h"
#include "unit.h"

enum { LOOSE = 64, MANY = 100, FAILED_CHECK = 100 };

static struct job_run tested; /* in the process of a job */
static char folder[SCRATCH_PATH];
static struct transfer order;
static int first_block, end_block; /* the numbers of the blocks that a job takes */

static void (*hash_block)(struct slice bytes, char hash[SHA256_LEN]); /* for job_reads */

static void hash_as_0_3(struct slice bytes, char hash[SHA256_LEN])
{
	sha256(bytes, (uint8_t *)hash);
}

static struct slice numbered_block(int number)
{
	return slice_of(arena_printf(&tested.job.arena, "block %d", number));
}

/* Stores the blocks, and returns a manifest with a file for each. */
static struct slice add_numbered_blocks(void)
{
	struct buf out;

	buf_init(&out, MANIFEST_MAX);
	buf_add_uint(&out, MANIFEST_HEAD, order.generation);
	manifest_add(&out, &(struct manifest_entry){ { 0, S_IFDIR }, .name = SLICE("data") });
	for (int i = first_block; i < end_block; i++) {
		struct slice block = numbered_block(i);
		struct manifest_entry e = { { 1, S_IFREG, [ENTRY_SIZE] = block.len },
					    .name = block };

		e.data = blocks_add(&tested.blocks, block);
		manifest_add(&out, &e);
	}
	return buf_slice(&out);
}

static void job_stores(void)
{
	blocks_commit(&tested.blocks, add_numbered_blocks());
}

static void job_gives_up(void)
{
	add_numbered_blocks();
	blocks_sync(&tested.blocks);
	job_fail(ERR_LIMIT, "too large");
}

static void job_reads(void)
{
	for (int i = first_block; i < end_block; i++) {
		char hash[SHA256_LEN];

		hash_block(numbered_block(i), hash);
		if (!blocks_have(&tested.blocks, (struct slice){ hash, SHA256_LEN }))
			job_fail(ERR_NOT_FOUND, "missing");
		if (!slice_equal(blocks_read(&tested.blocks, hash), numbered_block(i)))
			_exit(FAILED_CHECK);
	}
}

/* Runs the job in a new process, on the blocks numbered from `first` up to `end`. Returns its error
 * code. */
static int run_on_blocks(void (*job)(void), int first, int end)
{
	pid_t pid = fflush(stdout) == 0 ? fork() : -1;
	char drawn[256];
	int status = -1;
	int fd;

	/* Advance the parent's random generator. Otherwise each child would draw the same bytes,
	 * and so the same names for its pack files. */
	if (pid != 0)
		entropy_fill(drawn, sizeof(drawn));
	if (pid != 0)
		return waitpid(pid, &status, 0) > 0 && WIFEXITED(status) ? -WEXITSTATUS(status) : 1;
	tested.job =
		(struct job){ .order.what = &order, .folder = folder, .frozen_link = "frozen" };
	job_run_init(&tested);
	fd = open("/dev/null", O_WRONLY);
	if (fd < 0 || chdir(folder) < 0 || dup2(fd, STDOUT_FILENO) < 0)
		abort();
	first_block = first;
	end_block = end;
	blocks_open(&tested.blocks);
	job();
	_exit(0);
}

static void remove_block_folder(void)
{
	io_clock_resume();
	scratch_remove(folder);
}

/* Creates the folder for the blocks. Also stops the clock, because a pack file is closed after some
 * time. */
static void make_block_folder(void)
{
	order = (struct transfer){ .action = TRANSFER_SEND, .slot = "slot", .generation = 7 };
	hash_block = manifest_hash;
	scratch_make(folder);
	io_clock_stop();
	unit_after_test(remove_block_folder);
}

/* Returns the number of files with this ending. Unless `path` is NULL, it receives one of their
 * paths. */
static int count_by_ending(const char *ending, char path[2 * SCRATCH_PATH])
{
	DIR *names = opendir(folder);
	int count = 0;

	if (!names)
		abort();
	for (const struct dirent *e = readdir(names); e; e = readdir(names)) {
		size_t n = strlen(e->d_name);

		if (n < 2 * (size_t)SHA256_LEN ||
		    strcmp(e->d_name + n - strlen(ending), ending) != 0)
			continue;
		count++;
		if (path)
			(void)snprintf(path, 2 * (size_t)SCRATCH_PATH, "%s/%s", folder, e->d_name);
	}
	closedir(names);
	return count;
}

static struct slice read_only_pack(void)
{
	char path[2 * SCRATCH_PATH] = "";

	return count_by_ending(PACK_SUFFIX, path) == 1 ? golden_read_path(path) : SLICE("");
}

static void put_pack(struct slice bytes, int number)
{
	char name[SCRATCH_PATH];

	(void)snprintf(name, sizeof(name), "%064d" PACK_SUFFIX, number);
	scratch_write(scratch_file(folder, name), bytes.data, bytes.len);
}

static void damage_only_pack(off_t from_end)
{
	char path[2 * SCRATCH_PATH] = "";
	int fd;

	CHECK_INT(count_by_ending(PACK_SUFFIX, path), 1);
	fd = open(path, O_WRONLY);
	if (fd < 0)
		abort();
	CHECK_INT(pwrite(fd, "!", 1, lseek(fd, 0, SEEK_END) - from_end), 1);
	close(fd);
}

TEST(few_blocks_have_a_file_each_as_in_the_first_release)
{
	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, LOOSE), 0);
	CHECK_INT(count_by_ending("", NULL), LOOSE);
	CHECK_INT(count_by_ending(PACK_SUFFIX, NULL), 0);
}

TEST(a_pack_has_its_golden_bytes)
{
	char path[2 * SCRATCH_PATH];
	struct slice golden;

	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, MANY), 0);
	CHECK_INT(count_by_ending("", NULL), LOOSE + 1);
	golden = golden_check("level-3/copy.pack2", read_only_pack());
	CHECK_INT(count_by_ending(PACK_SUFFIX, path), 1);
	CHECK_INT(unlink(path), 0);
	CHECK_INT(run_on_blocks(job_reads, 0, MANY), ERR_NOT_FOUND);
	put_pack(golden, 1);
	CHECK_INT(run_on_blocks(job_reads, 0, MANY), 0);
}

static void job_reads_manifest(void)
{
	struct manifest_reader r = blocks_reader(blocks_open(&tested.blocks));
	struct manifest_entry e;
	int count = 0;

	while (blocks_next(&r, &e))
		count +=
			e.data.len && slice_equal(blocks_read(&tested.blocks, e.data.data), e.name);
	if (count != end_block - first_block)
		_exit(FAILED_CHECK);
}

TEST(a_manifest_has_its_golden_bytes)
{
	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, MANY), 0);
	golden_check("level-3/copy.manifest", golden_read_path(scratch_file(folder, STORED_COPY)));
	CHECK_INT(run_on_blocks(job_reads_manifest, 0, MANY), 0);
}

/* Keeps blocks of the last copy, as a new copy does for files that have not changed. */
static void job_keeps_old_blocks(void)
{
	struct buf out;

	buf_init(&out, MANIFEST_MAX);
	buf_add_uint(&out, MANIFEST_HEAD, order.generation);
	manifest_add(&out, &(struct manifest_entry){ { 0, S_IFDIR }, .name = SLICE("data") });
	for (int i = first_block; i < end_block; i++) {
		const struct slice block = numbered_block(i);
		char hash[SHA256_LEN];

		hash_as_0_3(block, hash);
		manifest_add(&out,
			     &(struct manifest_entry){ { 1, S_IFREG, [ENTRY_SIZE] = block.len },
						       .name = block,
						       .data = { hash, SHA256_LEN } });
	}
	blocks_commit(&tested.blocks, buf_slice(&out));
}

TEST(a_pack_of_0_3_is_read_and_shrinks_into_one_of_today)
{
	const struct slice pack = golden_read("level-2/copy.pack1");
	char name[SCRATCH_PATH];

	make_block_folder();
	hash_block = hash_as_0_3;
	(void)snprintf(name, sizeof(name), "%064d" PACK_FIRST_SUFFIX, 1);
	scratch_write(scratch_file(folder, name), pack.data, pack.len);
	CHECK_INT(run_on_blocks(job_reads, LOOSE, MANY), 0);
	CHECK_INT(run_on_blocks(job_keeps_old_blocks, LOOSE, MANY), 0);
	CHECK_INT(count_by_ending(PACK_FIRST_SUFFIX, NULL), 1);
	CHECK_INT(run_on_blocks(job_keeps_old_blocks, LOOSE, LOOSE + 2), 0);
	CHECK_INT(count_by_ending(PACK_FIRST_SUFFIX, NULL), 0);
	CHECK_INT(count_by_ending(PACK_SUFFIX, NULL), 1);
	CHECK_INT(run_on_blocks(job_reads_manifest, LOOSE, LOOSE + 2), 0);
	CHECK_INT(run_on_blocks(job_stores, LOOSE, LOOSE + 2), 0);
	CHECK_INT(run_on_blocks(job_reads, LOOSE, LOOSE + 1), ERR_NOT_FOUND);
	CHECK_INT(run_on_blocks(job_reads_manifest, LOOSE, LOOSE + 2), 0);
}

TEST(a_full_pack_is_followed_by_another)
{
	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, LOOSE + PACK_BLOCKS_MAX + 1), 0);
	CHECK_INT(count_by_ending(PACK_SUFFIX, NULL), 2);
	CHECK_INT(run_on_blocks(job_reads, 0, LOOSE + PACK_BLOCKS_MAX + 1), 0);
}

static void job_reads_before_a_sync(void)
{
	add_numbered_blocks();
	job_reads();
}

TEST(a_full_pack_counts_for_its_own_job_at_once_and_for_others_only_after_a_sync)
{
	make_block_folder();
	CHECK_INT(run_on_blocks(job_reads_before_a_sync, 0, LOOSE + PACK_BLOCKS_MAX + 1), 0);
	CHECK_INT(run_on_blocks(job_reads, LOOSE, LOOSE + 1), ERR_NOT_FOUND);
	CHECK_INT(count_by_ending(PACK_SUFFIX, NULL), 0);
}

TEST(a_pack_shrinks_and_goes_with_its_blocks)
{
	size_t whole;

	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, MANY), 0);
	whole = read_only_pack().len;
	CHECK_INT(run_on_blocks(job_stores, 0, MANY - 1), 0);
	CHECK_INT(read_only_pack().len, whole);
	CHECK_INT(run_on_blocks(job_stores, 0, LOOSE + 2), 0);
	CHECK_INT(read_only_pack().len, 2 * (sizeof("block 64") - 1 + PACK_ROW) + PACK_END);
	CHECK_INT(run_on_blocks(job_reads, 0, LOOSE + 2), 0);
	CHECK_INT(run_on_blocks(job_stores, 0, 1), 0);
	CHECK_INT(count_by_ending("", NULL), 1);
}

TEST(an_interrupted_rewrite_of_a_pack_loses_no_block)
{
	struct slice whole;

	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, MANY), 0);
	whole = read_only_pack();
	CHECK_INT(run_on_blocks(job_stores, 0, LOOSE + 2), 0);
	put_pack(whole, 1);
	put_pack(whole, 2);
	CHECK_INT(run_on_blocks(job_stores, 1, LOOSE + 2), 0);
	CHECK_INT(count_by_ending(PACK_SUFFIX, NULL), 1);
	CHECK_INT(run_on_blocks(job_reads, 1, LOOSE + 2), 0);
}

TEST(a_damaged_block_leaves_its_pack_and_is_stored_again)
{
	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, MANY), 0);
	damage_only_pack((MANY - LOOSE) * PACK_ROW + PACK_END + 1);
	CHECK_INT(run_on_blocks(job_reads, 0, MANY), ERR_CORRUPT);
	CHECK_INT(run_on_blocks(job_reads, 0, MANY - 1), 0);
	CHECK_INT(run_on_blocks(job_reads, 0, MANY), ERR_NOT_FOUND);
	CHECK_INT(run_on_blocks(job_stores, 0, MANY), 0);
	CHECK_INT(run_on_blocks(job_reads, 0, MANY), 0);
}

TEST(a_pack_with_a_damaged_table_counts_as_missing)
{
	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, MANY), 0);
	damage_only_pack(PACK_END + PACK_ROW);
	CHECK_INT(run_on_blocks(job_reads, LOOSE, LOOSE + 1), ERR_NOT_FOUND);
	CHECK_INT(count_by_ending(PACK_SUFFIX, NULL), 0);
}

TEST(no_part_of_a_pack_passes_for_a_whole_one)
{
	struct slice pack = golden_read("level-2/copy.pack1");
	struct slice rows;

	CHECK_INT(pack_parse(pack, pack.len, &rows), 0);
	CHECK_INT(rows.len, (MANY - LOOSE) * PACK_ROW);
	for (size_t n = 0; n < pack.len; n += 7) {
		CHECK_INT(pack_parse((struct slice){ unit_guard(pack.data, n), n }, n, &rows),
			  ERR_CORRUPT);
		CHECK_INT(pack_parse(slice_skip(pack, pack.len - n), n, &rows), ERR_CORRUPT);
	}
}

TEST(a_copy_that_fails_gives_its_blocks_back)
{
	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, 2), 0);
	CHECK_INT(run_on_blocks(job_gives_up, 0, MANY), ERR_LIMIT);
	CHECK_INT(count_by_ending("", NULL), 2);
	CHECK_INT(run_on_blocks(job_reads, 0, 2), 0);
}

TEST(a_fetch_that_breaks_keeps_its_blocks_for_the_next)
{
	make_block_folder();
	order.action = TRANSFER_FETCH;
	CHECK_INT(run_on_blocks(job_gives_up, 0, MANY), ERR_LIMIT);
	CHECK_INT(run_on_blocks(job_reads, 0, MANY), 0);
}

TEST(an_older_generation_does_not_replace_a_copy)
{
	make_block_folder();
	CHECK_INT(run_on_blocks(job_stores, 0, 2), 0);
	order.generation--;
	CHECK_INT(run_on_blocks(job_stores, 2, 3), ERR_STALE);
	CHECK_INT(run_on_blocks(job_reads, 0, 2), 0);
	order.generation += 2;
	CHECK_INT(run_on_blocks(job_stores, 2, 3), 0);
}

static void add_outlined(struct buf *out, uint64_t depth, uint64_t mode, uint64_t inode,
			 uint64_t stamp)
{
	manifest_add(out,
		     &(struct manifest_entry){
			     { depth, mode, [ENTRY_INODE] = inode, [ENTRY_STAMP] = stamp },
			     .name = inode == 1 && stamp == 2 ? SLICE("second") : SLICE("x") });
}

TEST(an_outline_keeps_volumes_apart_and_chooses_recent_entries_with_their_folders)
{
	struct manifest_entry e;
	struct manifest_index entries;
	struct buf out;
	char chosen[9] = "";

	buf_init(&out, MANIFEST_MAX);
	buf_add_uint(&out, MANIFEST_HEAD, 1);
	add_outlined(&out, 0, S_IFDIR, 1, 1);
	add_outlined(&out, 1, S_IFDIR, 2, 1);
	add_outlined(&out, 2, S_IFREG, 3, 999);
	add_outlined(&out, 1, S_IFDIR, 4, 1);
	add_outlined(&out, 2, S_IFREG, 5, 900);
	add_outlined(&out, 0, S_IFDIR, 1, 2);
	add_outlined(&out, 1, S_IFREG, 3, 0);
	add_outlined(&out, 1, S_IFREG, 6, 1);
	CHECK_INT(manifest_index_init(&entries, buf_slice(&out)), 0);
	CHECK_INT(manifest_index_volume(&entries, "second"), 5);
	CHECK_INT(manifest_index_find(&entries, 0, 3, &e), 2);
	CHECK_INT(manifest_index_find(&entries, 5, 3, &e), 6);
	CHECK_INT(manifest_index_find(&entries, 5, 4, &e), HASH_INDEX_NONE);
	manifest_index_choose(&entries, 1000, 1);
	for (uint32_t i = 0; i < entries.count; i++)
		chosen[i] = entries.nodes[i].is_chosen ? 'x' : '.';
	manifest_index_done(&entries);
	buf_done(&out);
	CHECK_STR(chosen, "xxx..xx.");
}
