/* When a disk counts as full. tests/lab/health/test_worn_disks.sh has real ones. */
#include <stdint.h>
#include <sys/statvfs.h>
#include "applets/daemon/host/disk_state.h"
#include "unit.h"

static bool is_full_with(uint64_t all_mb, uint64_t left_mb, bool was_full)
{
	const struct statvfs s = { .f_frsize = 1 << 20, .f_blocks = all_mb, .f_bavail = left_mb };

	return disk_state_lack(&s, was_full) != NULL;
}

TEST(a_disk_is_full_with_little_room_both_in_percent_and_in_bytes)
{
	CHECK(is_full_with(1000, 29, false));
	CHECK(!is_full_with(1000, 31, false));
	CHECK(is_full_with(4000000, 1000, false));
	CHECK(!is_full_with(4000000, 1100, false));
	CHECK(!is_full_with(0, 0, false));
}

TEST(a_full_disk_recovers_with_twice_that_room)
{
	CHECK(is_full_with(1000, 59, true));
	CHECK(!is_full_with(1000, 61, true));
}

TEST(a_disk_without_inodes_is_full)
{
	CHECK(disk_state_lack(&(struct statvfs){ .f_files = 1000, .f_favail = 30 }, false));
	CHECK(!disk_state_lack(&(struct statvfs){ .f_files = 1000, .f_favail = 31 }, false));
}
