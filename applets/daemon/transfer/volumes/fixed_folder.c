/* Implements fixed_folder.h. Easy to get wrong: a directory listing may skip names while other
 * names are moved out of the folder. */
#include "applets/daemon/transfer/volumes/fixed_folder.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/measure.h"
#include "io/dir.h"

enum { ACL_BYTES_MAX = 64 << 10 }; /* Linux's limit for any attribute */

bool fixed_folder_is_at_top(struct job *job, const char *path)
{
	const char *slash = strrchr(path, '/');
	struct stat above, root;

	if (!slash)
		return false;
	const char *folder =
		arena_str(&job->arena, (struct slice){ path, (size_t)(slash + 1 - path) });

	return stat(folder, &above) == 0 && stat("/", &root) == 0 && above.st_dev == root.st_dev &&
	       above.st_ino == root.st_ino;
}

bool fixed_folder_is(struct job *job, const char *path)
{
	struct stat st;

	if (container_mounts_find(job, AT_FDCWD, path) || stat(path, &st) < 0 ||
	    !S_ISDIR(st.st_mode))
		return false;
	if (fixed_folder_is_at_top(job, path))
		return true;
	/* Renaming "." always fails; the error tells a mount point from a btrfs subvolume. */
	return rename(arena_printf(&job->arena, "%s/.", path),
		      arena_printf(&job->arena, "%s.swarmbox-new", path)) < 0 &&
	       errno == EXDEV;
}

static int open_real_folder(const char *path)
{
	return job_check(open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), path);
}

/* Returns true if it has moved any entry. */
static bool move_listed_entries(int from_fd, int to_fd, const char *from)
{
	struct dir d = dir_open_at(from_fd, ".");
	bool has_moved = false;

	while (dir_next(&d)) {
		if (measure_is_no_data(from_fd, d.name) ||
		    fstatat(to_fd, d.name, &(struct stat){}, AT_SYMLINK_NOFOLLOW) == 0)
			continue;
		if (renameat(from_fd, d.name, to_fd, d.name) < 0)
			job_fail(ERR_IO, "%s/%s cannot be moved: %s", from, d.name,
				 strerror(errno));
		has_moved = true;
	}
	job_check(dir_close(&d), from);
	return has_moved;
}

void fixed_folder_move_entries(const char *from, const char *to)
{
	const int from_fd = open_real_folder(from), to_fd = open_real_folder(to);

	while (move_listed_entries(from_fd, to_fd, from))
		continue;
	job_check(fsync(to_fd), to);
	job_check(fsync(from_fd), from);
	close(from_fd);
	close(to_fd);
}

static void copy_acl(const char *from, const char *to, const char *name)
{
	static char value[ACL_BYTES_MAX];
	const ssize_t size = getxattr(from, name, value, sizeof(value));

	if (size >= 0)
		(void)lsetxattr(to, name, value, (size_t)size, 0); /* best effort */
	else if (errno == ENODATA)
		(void)lremovexattr(to, name); /* may fail: `to` seldom has the ACL */
}

/* Errors in setting the metadata are ignored. A job that only undoes an interrupted exchange lacks
 * these rights, as does root on some NFS servers. */
void fixed_folder_copy_metadata(const char *from, const char *to)
{
	struct stat st, present;

	job_check(lstat(from, &st), from);
	job_check(lstat(to, &present), to);
	if (!S_ISDIR(st.st_mode) || !S_ISDIR(present.st_mode))
		return;
	(void)!lchown(to, st.st_uid, st.st_gid);
	copy_acl(from, to, "system.posix_acl_access");
	copy_acl(from, to, "system.posix_acl_default");
	(void)chmod(to, st.st_mode & 07777);
}
