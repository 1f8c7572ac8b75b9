/* Implements stored_binary.h.
 *
 * Easy to get wrong: another user may own a parent of the folder, and swap it after the checks. So
 * a command opens the folder once, and reaches all files through that descriptor. */
#include "applets/daemon/processes/stored_binary.h"
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/store/datadir.h"
#include "io/file.h"
#include "io/spawn.h"
#include "applets/lib/model/version.h"

/* A path that is too long becomes empty, and so names no file. */
static const char *path_of_binary(const char *data_dir, const char *suffix,
				  char path[FILE_PATH_MAX])
{
	if (snprintf(path, FILE_PATH_MAX, "%s/" DATADIR_PROGRAM "%s", data_dir, suffix) >=
	    FILE_PATH_MAX)
		path[0] = '\0';
	return path;
}

bool stored_binary_replaces(const char *data_dir, const char *installed_version)
{
	char path[FILE_PATH_MAX];
	struct buf base;

	if (access(path_of_binary(data_dir, "", path), F_OK) < 0)
		return false;
	buf_init(&base, FILE_PATH_MAX);
	const int err = file_read(path_of_binary(data_dir, ".base", path), base.max, &base, NULL);
	const bool is_its_base =
		err == 0 && slice_equal(buf_slice(&base), slice_of(installed_version));

	buf_done(&base);
	return is_its_base;
}

static bool is_only_ours(const struct stat *s)
{
	return s->st_uid == geteuid() && !(s->st_mode & (S_IWGRP | S_IWOTH));
}

bool stored_binary_is_ours(const char *path)
{
	struct stat s;

	return stat(path, &s) == 0 && is_only_ours(&s);
}

void stored_binary_set_failed(const char *data_dir, bool has_failed)
{
	char path[FILE_PATH_MAX];

	path_of_binary(data_dir, ".failed", path);
	/* Errors are ignored: at worst, commands run another version than the daemon does. */
	if (has_failed)
		(void)file_write(path, SLICE(""), 0600, FILE_VOLATILE, NULL);
	else
		(void)unlink(path);
}

static bool may_command_run(const char *folder)
{
	char path[FILE_PATH_MAX];
	struct stat stored, self;

	if (!stored_binary_is_ours(folder))
		return false;
	if (lstat(path_of_binary(folder, "", path), &stored) < 0 || stat(SPAWN_SELF, &self) < 0)
		return false;
	if (!S_ISREG(stored.st_mode) || !is_only_ours(&stored))
		return false;
	/* After an upgrade and a downgrade, the stored binary has the installed version, so it may
	 * be this very program. */
	if (stored.st_dev == self.st_dev && stored.st_ino == self.st_ino)
		return false;
	if (access(path_of_binary(folder, ".failed", path), F_OK) == 0)
		return false;
	return stored_binary_replaces(folder, version_text);
}

void stored_binary_run(const char *data_dir, char **argv)
{
	char folder[32], path[FILE_PATH_MAX];

	if (access(path_of_binary(data_dir, "", path), R_OK | X_OK) < 0)
		return;
	const int fd = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return;
	(void)snprintf(folder, sizeof(folder), "/proc/self/fd/%d", fd);
	if (may_command_run(folder)) {
		const struct spawn_program stored = { .path = path_of_binary(folder, "", path),
						      .argv = (const char *const *)argv };

		/* on failure, the installed binary runs the command */
		(void)spawn_replace(&stored, NULL);
	}
	close(fd);
}
