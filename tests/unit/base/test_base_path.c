/* Paths as texts. */
#include "base/path.h"
#include "unit.h"

TEST(a_cleaned_path_never_leaves_the_root)
{
	struct arena a;

	arena_init(&a);
	CHECK_STR(path_clean(&a, "/srv/shop", SLICE("../a/./b//../c")), "/srv/a/c");
	CHECK_STR(path_clean(&a, "/srv", SLICE("../../../etc")), "/etc");
	CHECK_STR(path_clean(&a, "/srv", SLICE("/a/..")), "/");
	arena_done(&a);
}

TEST(a_path_of_the_mount_table_loses_only_whole_escapes)
{
	struct arena a;

	arena_init(&a);
	CHECK_STR(path_unescape(&a, SLICE("/my\\040disk\\134040\\012")), "/my disk\\040\n");
	CHECK_STR(path_unescape(&a, SLICE("/cut\\04")), "/cut\\04");
	arena_done(&a);
}
