/* Plays every scenario of tests/sim/scenario, under the sanitizers. */
#include <glob.h>
#include "tests/sim/scenario.h"
#include "unit.h"

/* With the other byte order, the same seed gives other ids, and so other placements. */
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
TEST(every_scenario_happens_as_its_file_says)
{
	glob_t files;
	int different = 0;

	CHECK_INT(glob("tests/sim/scenario/*.scenario", 0, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++)
		different += !scenario_play(files.gl_pathv[i], 0, 0);
	globfree(&files);
	CHECK_INT(different, 0);
}
#endif
