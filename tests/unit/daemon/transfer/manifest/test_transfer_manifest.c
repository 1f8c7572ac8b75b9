/* The manifest of a volume's copy, which a compromised node may have written. */
#include <sys/stat.h>
#include "applets/daemon/transfer/volumes/fixed_folder.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "base/err.h"
#include "applets/daemon/transfer/manifest/hard_links.h"
#include "unit.h"

/* Reads a volume, a link in it, and this entry, without the last `cut` bytes. Returns the result
 * for this entry. */
static int read_third_entry(uint64_t depth, uint64_t mode, uint64_t size, struct slice name,
			    size_t cut)
{
	struct manifest_entry e = { { depth, mode, [ENTRY_SIZE] = size }, .name = name };
	struct manifest_reader r;
	struct buf b;
	int got = 1;

	buf_init(&b, 4096);
	manifest_add(&b, &(struct manifest_entry){ { 0, S_IFDIR }, .name = SLICE("data.1") });
	manifest_add(&b, &(struct manifest_entry){ { 1, S_IFLNK }, .name = SLICE("link"),
						   .data = SLICE("/etc") });
	manifest_add(&b, &e);
	r = (struct manifest_reader){ { unit_guard(b.data, b.len - cut), b.len - cut }, 0 };
	buf_done(&b);
	for (int i = 0; i < 3 && got == 1; i++)
		got = manifest_next(&r, &e);
	return got;
}

TEST(an_entry_is_read_only_if_it_is_whole)
{
	CHECK_INT(read_third_entry(1, S_IFREG, 0, SLICE("a"), 0), 1);
	for (size_t cut = 1; cut < 16; cut++)
		CHECK_INT(read_third_entry(1, S_IFREG, 0, SLICE("a"), cut), ERR_CORRUPT);
}

TEST(no_entry_leads_out_of_its_volume)
{
	CHECK_INT(read_third_entry(2, S_IFREG, 0, SLICE("passwd"), 0), ERR_CORRUPT);
	CHECK_INT(read_third_entry(1, S_IFREG, 0, SLICE("link/passwd"), 0), ERR_CORRUPT);
	CHECK_INT(read_third_entry(1, S_IFDIR, 0, SLICE(".."), 0), ERR_CORRUPT);
	CHECK_INT(read_third_entry(1, S_IFDIR, 0, SLICE("..\0"), 0), ERR_CORRUPT);
	CHECK_INT(read_third_entry(0, S_IFLNK, 0, SLICE("data.2"), 0), ERR_CORRUPT);
	CHECK_INT(read_third_entry(1, S_IFBLK, 0, SLICE("sda"), 0), ERR_CORRUPT);
}

TEST(only_a_volume_whose_name_is_a_path_may_be_a_file)
{
	CHECK_INT(read_third_entry(0, S_IFREG, 0, SLICE("/srv/app.db"), 0), 1);
	CHECK_INT(read_third_entry(0, S_IFREG, 1, SLICE("/srv/app.db"), 0), ERR_CORRUPT);
	CHECK_INT(read_third_entry(0, S_IFLNK, 0, SLICE("/srv/app.db"), 0), ERR_CORRUPT);
	CHECK_INT(read_third_entry(0, S_IFREG, 0, SLICE("data.2"), 0), ERR_CORRUPT);
}

TEST(a_file_needs_a_hash_for_each_block)
{
	CHECK_INT(read_third_entry(1, S_IFREG, 1, SLICE("a"), 0), ERR_CORRUPT);
	CHECK_INT(read_third_entry(1, S_IFREG, UINT64_MAX, SLICE("a"), 0), ERR_CORRUPT);
}

TEST(files_of_different_devices_have_different_numbers)
{
	CHECK(manifest_inode(40, 40, 257) == 257);	/* as in released copies */
	for (uint64_t a = 1; a < 300; a++) {
		for (uint64_t b = 0; b < a; b++)	/* no inodes of 48 bits can meet */
			CHECK((manifest_inode(40, a, 0) ^ manifest_inode(40, b, 0)) >> 48);
	}
}

static int are_linked(const struct manifest_entry *a, const struct manifest_entry *b)
{
	uint8_t first[SHA256_LEN], second[SHA256_LEN];
	struct slice key = manifest_link_key(a, first);

	return key.len && slice_equal(key, manifest_link_key(b, second));
}

TEST(an_equal_number_alone_makes_no_hard_link)
{
	const struct manifest_entry one = { { 1, S_IFREG, [ENTRY_LINKS] = 2, [ENTRY_INODE] = 257 },
					    .name = SLICE("one"), .data = SLICE("A") };
	struct manifest_entry other = one;

	other.name = SLICE("two");
	other.numbers[ENTRY_DEPTH] = other.numbers[ENTRY_STAMP] = 2;
	CHECK(are_linked(&one, &other));
	other.data = SLICE("B");
	CHECK(!are_linked(&one, &other));
	for (int i = ENTRY_MODE; i <= ENTRY_INODE; i++) {
		other = one;
		other.numbers[i]--;
		CHECK(!are_linked(&one, &other));
	}
}

TEST(a_file_that_changes_between_its_names_stays_one_file)
{
	static const char hash[SHA256_LEN] = "new";
	struct manifest_entry e = { { 1, S_IFREG, [ENTRY_LINKS] = 2, [ENTRY_INODE] = 257 },
				    .name = SLICE("one") }, got[3];
	struct manifest_reader r = { .depth_max = 1 };
	struct append_map firsts = { 0 };
	struct buf out;

	buf_init(&out, 4096);
	hard_links_add_entry(&out, &firsts, &e);
	e.name = SLICE("two");
	e.numbers[ENTRY_SIZE] = e.numbers[ENTRY_MTIME_S] = 1;
	e.data = (struct slice){ hash, sizeof(hash) };
	hard_links_add_entry(&out, &firsts, &e);
	e.numbers[ENTRY_INODE] = manifest_inode(40, 41, 257);
	hard_links_add_entry(&out, &firsts, &e);
	r.rest = buf_slice(&out);
	for (int i = 0; i < 3; i++)
		CHECK_INT(manifest_next(&r, &got[i]), 1);
	CHECK(are_linked(&got[0], &got[1]) && slice_is(got[1].name, "two"));
	CHECK(!are_linked(&got[0], &got[2]) && slice_equal(got[2].data, e.data));
	buf_done(&out);
	append_map_done(&firsts);
}

TEST(a_name_in_the_root_directory_is_known_in_each_spelling)
{
	struct job job = { 0 };
	struct job_volumes volumes = { .job = &job };

	arena_init(&job.arena);
	CHECK(fixed_folder_is_at_top(volumes.job, "/data"));
	CHECK(fixed_folder_is_at_top(volumes.job, "/dev/..//data"));
	CHECK(!fixed_folder_is_at_top(volumes.job, "/dev/data"));
	arena_done(&job.arena);
}
