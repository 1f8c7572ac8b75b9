/* Implements struct extractor. Each path is opened one component at a time, so no symbolic link can
 * lead out of the folder, whether it comes from the archive or existed before. A new file replaces
 * an old one only when it is complete. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "applets/lib/cli/extract.h"
#include "io/temporary.h"

enum { KEPT_MODE = 01777 }; /* the files become the user's, so they must not be set-user-ID */

static struct {
	/* descriptors; folder and file belong to the current entry, or are -1 */
	int root, folder, file;
	char name[NAME_MAX + 1], partial[32];
	struct tar_entry entry; /* the current entry, without its strings */
	struct temporary temporary; /* tracks the file `partial` in `folder` for cleanup */
} target;

static int fail_extraction(struct slice path, struct errmsg *msg)
{
	return errmsg_set(msg, ERR_IO, "cannot write %.*s: %s", SLICE_SHOWN(path),
			  errno == EXDEV ? "it is outside the destination" : strerror(errno));
}

static void close_keeping_errno(int fd)
{
	/* NOLINTNEXTLINE(clang-analyzer-unix.Errno): it only matters after a failure */
	const int before = errno;

	close(fd);
	errno = before;
}

/* Opens the folder that contains the path's last component, and copies that component to `name`.
 * Returns the descriptor, or -1 with errno. */
static int open_entrys_folder(struct slice path, char name[NAME_MAX + 1])
{
	int folder = dup(target.root);

	snprintf(name, NAME_MAX + 1, ".");
	while (path.len && folder >= 0) {
		const struct slice part = slice_cut(&path, '/');
		int next = -1;

		if (!part.len || slice_is(part, "."))
			continue;
		errno = part.len > NAME_MAX ? ENAMETOOLONG : EXDEV;
		if (part.len <= NAME_MAX && !slice_is(part, ".."))
			next = openat(folder, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		close_keeping_errno(folder);
		folder = next;
		snprintf(name, NAME_MAX + 1, "%.*s", SLICE_ARGS(part));
	}
	return folder;
}

static int finish_extracted(int is_whole, struct errmsg *msg)
{
	const struct tar_entry *e = &target.entry;
	const struct timespec times[] = { { 0, UTIME_NOW }, { e->mtime_s, (long)e->mtime_ns } };
	int err = 0;

	if (target.folder < 0)
		return 0;
	if (target.file >= 0) {
		if (is_whole && ftruncate(target.file, (off_t)e->size) < 0)
			err = fail_extraction(slice_of(target.name), msg);
		(void)fchmod(target.file, e->mode & KEPT_MODE); /* some file systems lack modes */
		(void)futimens(target.file, times);
		if (close(target.file) < 0 && is_whole)
			err = fail_extraction(slice_of(target.name), msg);
	}
	if (is_whole && err == 0 && e->kind != TAR_FOLDER &&
	    renameat(target.folder, target.partial, target.folder, target.name) < 0)
		err = fail_extraction(slice_of(target.name), msg);
	/* after a successful rename, this name is already gone */
	(void)unlinkat(target.folder, target.partial, 0);
	target.temporary.parent_fd = -1;
	close(target.folder);
	target.folder = target.file = -1;
	return err;
}

/* Creates the entry's hard link under the temporary name. Returns 0, or -1 with errno. */
static int link_extracted(const struct tar_entry *e)
{
	char name[NAME_MAX + 1];
	const int folder = open_entrys_folder(e->link, name);

	if (folder < 0)
		return -1;
	const int result = linkat(folder, name, target.folder, target.partial, 0);

	close_keeping_errno(folder);
	return result;
}

/* Creates a folder; an existing one keeps its mode. A new folder is always writable by its owner,
 * because its entries are extracted next. */
static int create_extracted_folder(const struct tar_entry *e)
{
	struct stat old;

	if (fstatat(target.folder, target.name, &old, AT_SYMLINK_NOFOLLOW) == 0 &&
	    S_ISDIR(old.st_mode))
		return 0;
	if (mkdirat(target.folder, target.name, S_IRWXU) < 0)
		return -1;
	const int folder =
		openat(target.folder, target.name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (folder < 0)
		return -1;
	(void)fchmod(folder, (e->mode & KEPT_MODE) | S_IRWXU); /* some file systems lack modes */
	return close(folder);
}

static int create_extracted(const struct tar_entry *e)
{
	char link[PATH_MAX + 1];

	switch (e->kind) {
	case TAR_FOLDER:
		return create_extracted_folder(e);
	case TAR_SYMLINK:
		snprintf(link, sizeof(link), "%.*s", SLICE_ARGS(e->link));
		return symlinkat(link, target.folder, target.partial);
	case TAR_HARD_LINK:
		return link_extracted(e);
	case TAR_FIFO:
		return mkfifoat(target.folder, target.partial, e->mode & KEPT_MODE);
	case TAR_DEVICE:
	case TAR_FILE:
		break;
	}
	target.file = openat(target.folder, target.partial, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
			     0600);
	return target.file;
}

static int open_extraction(const char *folder, struct errmsg *msg)
{
	target.folder = target.file = -1;
	snprintf(target.partial, sizeof(target.partial), ".swarmbox-part-%d", (int)getpid());
	target.root = open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (target.root < 0)
		return fail_extraction(slice_of(folder), msg);
	target.temporary = (struct temporary){ .parent_fd = -1, .name = target.partial };
	temporary_track(&target.temporary);
	return 0;
}

static int add_extracted(const struct tar_entry *e, struct errmsg *msg)
{
	const int err = finish_extracted(1, msg);

	if (err < 0 || e->kind == TAR_DEVICE)
		return err;
	target.entry = *e;
	target.folder = open_entrys_folder(e->path, target.name);
	target.temporary.parent_fd = target.folder;
	return target.folder < 0 || create_extracted(e) < 0 ? fail_extraction(e->path, msg) : 0;
}

static int write_extracted(struct slice bytes, uint64_t at, struct errmsg *msg)
{
	for (size_t done = 0; done < bytes.len;) {
		const ssize_t n = pwrite(target.file, bytes.data + done, bytes.len - done,
					 (off_t)(at + done));

		if (n < 0)
			return fail_extraction(slice_of(target.name), msg);
		done += (size_t)n;
	}
	return 0;
}

static int close_extraction(int is_whole, struct errmsg *msg)
{
	const int err = finish_extracted(is_whole, msg);

	temporary_forget(&target.temporary);
	close(target.root);
	return err;
}

const struct extractor extract_to_disk = { open_extraction, add_extracted, write_extracted,
					   close_extraction };
