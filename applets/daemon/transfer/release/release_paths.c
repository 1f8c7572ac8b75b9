/* Implements release_paths.h. */
#include "applets/daemon/transfer/release/release_paths.h"
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/lib/model/project.h"

enum { OPEN_FOLDER = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC };

static char block[RELEASE_BLOCK];

const char *release_paths_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

void release_paths_give(struct job *job, int above_fd, const char *name,
			const struct release_entry *owner)
{
	const uint32_t uid =
		owners_map(&job->owners, OWNERS_TO_HOST, OWNERS_USER, (uint32_t)owner->uid);
	const uint32_t gid =
		owners_map(&job->owners, OWNERS_TO_HOST, OWNERS_GROUP, (uint32_t)owner->gid);

	job_check(fchownat(above_fd, name, uid, gid, AT_SYMLINK_NOFOLLOW), owner->name);
}

void release_paths_make_folder(struct job *job, int above_fd, const char *name,
			       const struct release_entry *owner)
{
	const int err = mkdirat(above_fd, name, owner->mode & S_IWOTH ? 0777 : 0755);

	if (err < 0 && errno == EEXIST)
		return;
	job_check(err, owner->name);
	release_paths_give(job, above_fd, name, owner);
}

void release_paths_make_top(struct job *job, const char *path)
{
	if (!projects_is_own(path))
		return;
	struct slice rest = slice_of(path + strlen(PROJECTS_FOLDER "/"));
	const char *top =
		projects_folder(&job->arena, arena_str(&job->arena, slice_cut(&rest, '/')), "");

	if (mkdir(PROJECTS_FOLDER, 0755) < 0 && errno != EEXIST)
		job_check(-1, PROJECTS_FOLDER);
	if (mkdir(top, 0700) < 0)
		return;
	(void)selinux_share(top); /* on failure, `doctor` reports the mounts */
	release_paths_give(job, AT_FDCWD, top, &(struct release_entry){ .name = top });
}

int release_paths_open_above(struct job *job, int top_fd, const char *path,
			     const struct release_entry *owner)
{
	struct slice rest = slice_of(path);
	int fd = openat(top_fd, ".", OPEN_FOLDER);

	for (struct slice part = slice_cut(&rest, '/'); rest.data && fd >= 0;
	     part = slice_cut(&rest, '/')) {
		const char *name = arena_str(&job->arena, part);
		const int above = fd;

		if (owner)
			release_paths_make_folder(job, above, name, owner);
		fd = openat(above, name, OPEN_FOLDER);
		close(above); /* succeeds, so errno is still that of openat */
	}
	return fd;
}

int release_paths_open(struct job *job, int top_fd, const char *path)
{
	const int above = release_paths_open_above(job, top_fd, path, NULL);

	if (above < 0)
		return -1;
	const int fd = openat(above, release_paths_name(path),
			      O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	close(above);
	return fd;
}

static struct slice read_block(int fd, uint64_t at)
{
	return (struct slice){ block, (size_t)job_check(pread(fd, block, sizeof(block), (off_t)at),
							"read") };
}

const char *release_paths_hash(struct job *job, int fd, struct stat *st)
{
	static struct release_hash hash;
	uint64_t at = 0;

	job_check(fstat(fd, st), "stat");
	if (!S_ISREG(st->st_mode))
		return RELEASE_OF_OTHER;
	for (struct slice b = read_block(fd, at); b.len; b = read_block(fd, at)) {
		release_hash_add(&hash, b);
		at += b.len;
	}
	return release_hash_finish(&hash, &job->arena,
				   st->st_mode & S_IXUSR ? RELEASE_PROGRAM : RELEASE_FILE);
}

static const char *look_in_folder(struct job *job, int above, const char *path, struct stat *st)
{
	const char *name = release_paths_name(path);

	if (fstatat(above, name, st, AT_SYMLINK_NOFOLLOW) < 0) {
		if (errno != ENOENT)
			job_check(-1, path);
		return NULL;
	}
	if (S_ISLNK(st->st_mode)) {
		const int n = job_check(readlinkat(above, name, block, sizeof(block)), path);

		return release_digest(&job->arena, RELEASE_LINK,
				      (struct slice){ block, (size_t)n });
	}
	if (!S_ISREG(st->st_mode))
		return S_ISDIR(st->st_mode) ? RELEASE_OF_FOLDER : RELEASE_OF_OTHER;
	const int fd = job_check(release_paths_open(job, above, name), path);
	const char *digest = release_paths_hash(job, fd, st);

	close(fd);
	return digest;
}

const char *release_paths_look(struct job *job, int top_fd, const char *path, struct stat *st)
{
	const int above = release_paths_open_above(job, top_fd, path, NULL);

	if (above < 0 && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP))
		return errno == ENOENT ? NULL : RELEASE_OF_OTHER;
	const char *digest = look_in_folder(job, job_check(above, path), path, st);

	close(above);
	return digest;
}

void release_paths_copy(struct job *job, int from_fd, int above_fd, const char *name)
{
	struct stat st;
	uint64_t at = 0;

	job_check(fstat(from_fd, &st), name);
	const int fd = job_check(
		openat(above_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, st.st_mode & 0777),
		name);

	for (struct slice b = read_block(from_fd, at); b.len; b = read_block(from_fd, at)) {
		job_write(job, fd, b);
		at += b.len;
	}
	job_check(fchownat(fd, "", st.st_uid, st.st_gid, AT_EMPTY_PATH), name);
	job_check(close(fd), name);
}

void release_paths_copy_part(struct job *job, int from_fd, const char *name, int to_fd)
{
	const ssize_t n = readlinkat(from_fd, name, block, sizeof(block) - 1);

	(void)unlinkat(to_fd, RELEASE_PATHS_PART, 0); /* left by a killed job */
	if (n >= 0) {
		block[n] = '\0';
		job_check(symlinkat(block, to_fd, RELEASE_PATHS_PART), name);
		return;
	}
	const int fd = job_check(release_paths_open(job, from_fd, name), name);

	release_paths_copy(job, fd, to_fd, RELEASE_PATHS_PART);
	close(fd);
}
