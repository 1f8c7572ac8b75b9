/* Implements disk_state.h. Easy to get wrong: after an error, XFS and newer versions of ext4 refuse
 * writes although their mount is still "rw". And even a sync of nothing wakes a disk. */
#include "applets/daemon/host/disk_state.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/host/in_image.h"
#include "io/file.h"
#include "applets/lib/model/problem.h"

enum { LEAST_PERCENT = 3, ENOUGH_BYTES = 1 << 30, ENOUGH_INODES = 100000, OPTIONS_MAX = 4096 };

static bool has_ext4_given_up(dev_t device)
{
	char path[FILE_PATH_MAX], target[FILE_PATH_MAX] = "";
	struct buf options;

	(void)snprintf(path, sizeof(path), "/sys/dev/block/%u:%u", major(device), minor(device));
	if (readlink(path, target, sizeof(target) - 1) < 0 || !strchr(target, '/'))
		return false;
	(void)snprintf(path, sizeof(path), "/proc/fs/ext4%.64s/options", strrchr(target, '/'));
	buf_init(&options, OPTIONS_MAX);
	const bool has = file_read(path, options.max, &options, NULL) == 0 &&
			 strstr(buf_str(&options), "\nemergency_ro");

	buf_done(&options);
	return has;
}

/* Returns true if it is normal for the folder to be read-only. Many hosts have a read-only root.
 * Other folders may be read-only for this process alone: by ProtectSystem in the systemd unit, or
 * in a container with --read-only. */
static bool may_be_read_only(const char *folder, dev_t device)
{
	char real[FILE_PATH_MAX];
	struct stat root;

	if (in_image() || strcmp(folder, "/") == 0)
		return stat("/", &root) == 0 && root.st_dev == device;
	return realpath(folder, real) && (slice_has_prefix(slice_of(real), "/usr/") ||
					  slice_has_prefix(slice_of(real), "/etc/"));
}

/* Returns true if too few bytes or inodes are left. `all` is their total, or 0 if the file system
 * has no such limit. */
static bool has_run_out(uint64_t left, uint64_t all, uint64_t enough)
{
	return all && left < enough && left <= all / 100 * LEAST_PERCENT;
}

const char *disk_state_lack(const struct statvfs *s, bool was_full)
{
	const uint64_t margin = was_full ? 2 : 1;

	if (has_run_out(s->f_bavail * s->f_frsize / margin, s->f_blocks * s->f_frsize,
			ENOUGH_BYTES))
		return "is full";
	if (has_run_out(s->f_favail / margin, s->f_files, ENOUGH_INODES))
		return "has too many files: its inodes are used up";
	return NULL;
}

static const char *find_disk_fault(const char *folder, bool was_full, dev_t *device)
{
	struct statvfs s;
	struct stat st = { 0 };
	const bool exists = stat(folder, &st) == 0 && statvfs(folder, &s) == 0;

	*device = st.st_dev;
	if (getxattr(folder, "user.swarmbox", NULL, 0) < 0 && errno == EIO)
		return "has failed";
	if (!exists || ((s.f_flag & ST_RDONLY) && may_be_read_only(folder, st.st_dev)))
		return NULL;
	if ((s.f_flag & ST_RDONLY) || has_ext4_given_up(st.st_dev))
		return "is read-only";
	return disk_state_lack(&s, was_full);
}

void disk_state_review(const char *data_dir, const char *engine_dir, struct problems *problems)
{
	const bool was_full = problems_find(problems, PROBLEM_UNFIT_DISK, NULL) != NULL;
	char volumes[FILE_PATH_MAX] = "";
	const char *const folders[] = { engine_dir, volumes, data_dir, "/" };
	dev_t named[sizeof(folders) / sizeof(*folders)];
	size_t count = 0;

	if (*engine_dir)
		(void)snprintf(volumes, sizeof(volumes), "%s/volumes", engine_dir);
	problems_clear(problems, PROBLEM_UNFIT_DISK, NULL);
	for (size_t i = 0; i < sizeof(folders) / sizeof(*folders); i++) {
		const char *fault = find_disk_fault(folders[i], was_full, &named[count]);
		size_t first = 0;

		while (named[first] != named[count])
			first++;
		if (!fault || first < count)
			continue;
		problems_set(problems, PROBLEM_UNFIT_DISK, folders[i], fault);
		count++;
	}
}
