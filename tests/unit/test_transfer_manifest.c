/* The manifest of a volume's copy, which a compromised node may have written. */
#include <sys/stat.h>
#include "applets/transfer/manifest.h"
#include "base/err.h"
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

TEST(a_file_needs_a_hash_for_each_block)
{
	CHECK_INT(read_third_entry(1, S_IFREG, 1, SLICE("a"), 0), ERR_CORRUPT);
	CHECK_INT(read_third_entry(1, S_IFREG, UINT64_MAX, SLICE("a"), 0), ERR_CORRUPT);
}
