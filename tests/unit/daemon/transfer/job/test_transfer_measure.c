/* A folder that is considered unchanged may be deleted, so any doubt must count as a change. */
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/measure.h"
#include "scratch.h"
#include "unit.h"

TEST(a_tree_with_an_unreadable_folder_counts_as_changed)
{
	char top[SCRATCH_PATH];
	struct rlimit old;

	scratch_make(top);
	CHECK_INT(mkdir(scratch_file(top, "inner"), 0700), 0);
	CHECK_INT(measure_is_newer(top, INT64_MAX), 0);
	CHECK_INT(getrlimit(RLIMIT_NOFILE, &old), 0);
	const int last_fd = open(top, O_PATH);

	CHECK(last_fd >= 0);
	close(last_fd);
	CHECK_INT(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ (rlim_t)last_fd + 1, old.rlim_max }),
		  0);
	const int is_newer = measure_is_newer(top, INT64_MAX);

	CHECK_INT(setrlimit(RLIMIT_NOFILE, &old), 0);
	scratch_remove(top);
	CHECK_INT(is_newer, 1);
}
