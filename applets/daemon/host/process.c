/* Implements process.h. A pid alone does not identify a container: after a reboot it may belong to
 * another process. */
#include "applets/daemon/host/process.h"
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#include "base/arena.h"
#include "io/file.h"

enum { CGROUP_TEXT_MAX = 64 * 1024 };	/* a dozen lines, each with a path */
enum { NUMBER_TEXT_MAX = 32 };
enum { PROCESS_TEXT_MAX = 1 << 20 };	/* `status` lists up to 65,536 groups */
enum { CONTAINER_ID_DIGITS = 64 };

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
	if (file_read(path, CGROUP_TEXT_MAX, &cgroups, NULL) == 0)
		found = has_part(buf_slice(&cgroups), container);
	else	/* /proc may hide a process that runs, as with its option hidepid */
		found = pid > 0 && (kill((pid_t)pid, 0) == 0 || errno == EPERM);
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

/* Returns in how many pid namespaces the process has a number. The link ns/pid would name its
 * namespace, but reading that link needs CAP_SYS_PTRACE, which our systemd unit lacks. */
static unsigned count_pid_namespaces(struct slice status)
{
	unsigned count = 0;

	while (status.len) {
		struct slice line = slice_cut(&status, '\n');

		if (!slice_is(slice_cut(&line, '\t'), "NSpid:"))
			continue;
		for (; line.len; count++)
			(void)slice_cut(&line, '\t');
	}
	return count;
}

/* Returns true if the text has a container's id that `own` lacks. */
static bool has_other_container_id(struct slice cgroup, struct slice own)
{
	size_t digits = 0;

	for (size_t i = 0; i < cgroup.len; i++) {
		const bool is_digit = cgroup.data[i] && strchr("0123456789abcdef", cgroup.data[i]);

		digits = is_digit ? digits + 1 : 0;
		if (digits == CONTAINER_ID_DIGITS &&
		    !has_part(own, (struct slice){ cgroup.data + i + 1 - digits, digits }))
			return true;
	}
	return false;
}

enum process_origin process_judge_origin(struct process_files other, struct process_files own)
{
	if (!other.status.len || !own.status.len)
		return PROCESS_UNKNOWN;
	if (count_pid_namespaces(other.status) > count_pid_namespaces(own.status))
		return PROCESS_IN_CONTAINER;
	/* A container with `--pid host` shows only in its cgroup. */
	if (has_other_container_id(other.cgroup, own.cgroup))
		return PROCESS_IN_CONTAINER;
	return PROCESS_BESIDE;
}

static struct slice read_process_file(struct arena *a, pid_t pid, const char *name)
{
	struct slice content = {};
	struct buf text;

	buf_init(&text, PROCESS_TEXT_MAX);
	if (file_read(arena_printf(a, "/proc/%d/%s", (int)pid, name), text.max, &text, NULL) == 0)
		content = arena_copy(a, buf_slice(&text));
	buf_done(&text);
	return content;
}

/* Reads `status` last: if that works, the process has not ended before its cgroup was read. */
static struct process_files read_process_files(struct arena *a, pid_t pid)
{
	const struct slice cgroup = read_process_file(a, pid, "cgroup");

	return (struct process_files){ read_process_file(a, pid, "status"), cgroup };
}

enum process_origin process_find_origin(pid_t pid)
{
	struct arena a;

	arena_init(&a);
	const enum process_origin origin =
		process_judge_origin(read_process_files(&a, pid), read_process_files(&a, getpid()));

	arena_done(&a);
	return origin;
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
