/* Implements disks.h.
 *
 * Easy to get wrong: devices get other numbers at a boot, and so do the inodes of some file
 * systems, so an identity must not depend on these numbers. In tmpfs, each boot makes a new folder,
 * and waiting for the old folder to return would be useless. */
#include "applets/daemon/transfer/volumes/disks.h"
#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include "applets/daemon/transfer/job/job.h"
#include "base/bytes.h"
#include "base/timefmt.h"
#include "crypt/sha256.h"
#include "io/dir.h"
#include "io/file.h"

enum { XFS_TYPE = 0x58465342, ZFS_TYPE = 0x2fc12fc1 }; /* statfs(2) */
enum { MOUNT_ROOT = 0x2000 }; /* statx(2), since Linux 5.8 */
enum { MOUNTS_TEXT_MAX = 64 << 20 }; /* a namespace has at most 100,000 mounts */

/* Removes the last name of an absolute path. Returns false if it has none. */
static bool cut_last_name(char *path)
{
	char *slash = strrchr(path, '/');

	if (!slash || !path[1])
		return false;
	slash[slash == path] = '\0';
	return true;
}

static const char *find_mount_point(struct job *job, const char *path)
{
	char *existing = arena_str(&job->arena, slice_of(path)), real[FILE_PATH_MAX];
	struct statx below = { 0 }, above = { 0 };

	while (!realpath(existing, real)) {
		if (!cut_last_name(existing))
			return "/";
	}
	/* on failure, the zeroed device number ends the loop */
	(void)statx(AT_FDCWD, real, 0, 0, &above);
	do {
		below = above;
		path = arena_str(&job->arena, slice_of(real));
	} while (!(below.stx_attributes & MOUNT_ROOT) && cut_last_name(real) &&
		 statx(AT_FDCWD, real, 0, 0, &above) == 0 &&
		 above.stx_dev_major == below.stx_dev_major &&
		 above.stx_dev_minor == below.stx_dev_minor);
	return path;
}

bool disks_is_mount_point(struct job *job, const char *path)
{
	char real[FILE_PATH_MAX];

	return realpath(path, real) && strcmp(find_mount_point(job, real), real) == 0;
}

uint64_t disks_identify_folder(struct job *job, const char *folder)
{
	static const uint32_t lasting[] = { EXT4_SUPER_MAGIC, XFS_TYPE, BTRFS_SUPER_MAGIC,
					    F2FS_SUPER_MAGIC, ZFS_TYPE };
	uint64_t facts[3] = { 0 };
	uint8_t hash[SHA256_LEN];
	struct statfs disk;
	struct stat st;

	/* statfs comes first: it triggers an automount, which stat does not. */
	if (statfs(folder, &disk) < 0 || stat(folder, &st) < 0 || !S_ISDIR(st.st_mode))
		return LINEAGE_NO_FOLDER;
	facts[0] = (uint32_t)disk.f_type;
	for (size_t i = 0; i < sizeof(lasting) / sizeof(*lasting); i++)
		facts[1] |= facts[0] == lasting[i] ? st.st_ino : 0;
	/* On overlayfs, use the creation time only if the folder was created in the upper layer. A
	 * lower layer's folder is created again at its first change: until then it is older than
	 * the overlay, and afterwards its link count is 1. */
	if (facts[1] || (facts[0] == OVERLAYFS_SUPER_MAGIC && st.st_nlink > 1 &&
			 dir_birth(folder) > dir_birth(find_mount_point(job, folder))))
		facts[2] = dir_birth(folder);
	sha256((struct slice){ (const char *)facts, sizeof(facts) }, hash);
	return bytes_get_u64((const char *)hash) % (LINEAGE_NUMBER_MAX / 2) + LINEAGE_NO_FOLDER + 1;
}

/* Adding the path's length distinguishes a mount from its parent mount on file systems where a
 * folder's identity is only the file system's type. */
uint64_t disks_identify(struct job *job, const char *path)
{
	const char *top = find_mount_point(job, path);

	return disks_identify_folder(job, top) + strlen(top);
}

/* Reads the mount table. Device numbers would mislead: a bind mount has the same one as its parent,
 * and a btrfs subvolume has another without being a mount. */
const char *disks_find_inner_mount(struct job *job, const char *folder)
{
	char real[FILE_PATH_MAX];
	const char *found = NULL;
	struct buf prefix, text;

	if (!realpath(folder, real))
		return NULL;
	buf_init(&prefix, 4 * (size_t)FILE_PATH_MAX);
	for (const char *c = real; *c; c++) /* as in proc_pid_mounts(5) */
		buf_printf(&prefix, strchr(" \t\n\\", *c) ? "\\%03o" : "%c", *c);
	buf_add_char(&prefix, '/');
	buf_init(&text, MOUNTS_TEXT_MAX);
	/* on failure, no mount is found */
	(void)file_read("/proc/self/mountinfo", MOUNTS_TEXT_MAX, &text, NULL);
	for (struct slice rest = buf_slice(&text); rest.len && !found;) {
		struct slice line = slice_cut(&rest, '\n');

		for (int i = 0; i < 4; i++)
			(void)slice_cut(&line, ' '); /* the mount point is the fifth word */
		if (slice_has_prefix(line, buf_str(&prefix)))
			found = arena_str(&job->arena, slice_cut(&line, ' '));
	}
	buf_done(&prefix);
	buf_done(&text);
	return found;
}
