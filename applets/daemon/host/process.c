/* Implements process.h. A pid alone does not identify a container: after a reboot it may belong to
 * another process. */
#include "applets/daemon/host/process.h"
#include <stdio.h>
#include <sys/resource.h>
#include "io/file.h"

enum { CGROUP_TEXT_MAX = 64 * 1024 };	/* a dozen lines, each with a path */
enum { NUMBER_TEXT_MAX = 32 };

static int has_part(struct slice text, struct slice part)
{
	for (; text.len >= part.len; text.data++, text.len--) {
		if (slice_equal((struct slice){ text.data, part.len }, part))
			return 1;
	}
	return 0;
}

static int runs_in_container(uint64_t pid, struct slice container)
{
	char path[64];
	struct buf cgroups;
	int found;

	if (!container.len)
		return 0;
	snprintf(path, sizeof(path), "/proc/%llu/cgroup", (unsigned long long)pid);
	buf_init(&cgroups, CGROUP_TEXT_MAX);
	found = file_read(path, CGROUP_TEXT_MAX, &cgroups, NULL) == 0 &&
		has_part(buf_slice(&cgroups), container);
	buf_done(&cgroups);
	return found;
}

void process_living(struct slice lines, struct buf *out)
{
	while (lines.len) {
		struct slice line = slice_cut(&lines, '\n'), rest = line;
		uint64_t pid;

		(void)slice_cut(&rest, ' ');
		if (slice_to_u64(slice_cut(&rest, ' '), INT32_MAX, &pid) < 0 ||
		    !runs_in_container(pid, rest))
			continue;
		buf_add_slice(out, line);
		buf_add_char(out, '\n');
	}
}

/* Returns fs.nr_open, above which the kernel refuses a limit, also an inherited limit. */
static uint64_t read_files_ceiling(void)
{
	uint64_t ceiling = UINT64_MAX;
	struct buf text;

	buf_init(&text, NUMBER_TEXT_MAX);
	if (file_read("/proc/sys/fs/nr_open", NUMBER_TEXT_MAX, &text, NULL) == 0)
		(void)slice_to_u64(slice_trim(buf_slice(&text)), UINT64_MAX, &ceiling);
	buf_done(&text);
	return ceiling;
}

uint64_t process_choose_files(uint64_t hard, uint64_t ceiling)
{
	const uint64_t wanted = hard > PROCESS_FILES_HARD ? hard : PROCESS_FILES_HARD;

	return wanted < ceiling ? wanted : ceiling;
}

static int set_files_limit(uint64_t hard)
{
	const uint64_t soft = hard < PROCESS_FILES_SOFT ? hard : PROCESS_FILES_SOFT;

	return setrlimit(RLIMIT_NOFILE, &(struct rlimit){ soft, hard });
}

int process_raise_files(unsigned least, struct errmsg *msg)
{
	struct rlimit r;

	if (getrlimit(RLIMIT_NOFILE, &r) < 0 ||
	    set_files_limit(process_choose_files(r.rlim_max, read_files_ceiling())) == 0)
		return 0;
	(void)set_files_limit(r.rlim_max);	/* on failure the limit stays the same */
	if (r.rlim_max >= least)
		return 0;
	return errmsg_set(msg, ERR_LIMIT, "this process may open %u files only, but needs %u: "
			  "raise the limit with 'ulimit -n'", (unsigned)r.rlim_max, least);
}
