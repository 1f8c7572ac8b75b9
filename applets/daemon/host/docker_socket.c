/* Implements docker_socket.h. The socket and the link are swapped atomically, so
 * /var/run/docker.sock is never missing. While Docker's engine has no socket, no link is made:
 * dockerd removes the path and then binds it, and would fail if the link came between these two
 * steps. */
#include "applets/daemon/host/docker_socket.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "applets/daemon/host/same_file.h"
#include "applets/daemon/host/standby_link.h"
#include "applets/daemon/store/datadir.h"

#define DOCKER_SOCKET_NEXT DOCKER_SOCKET_MOVED ".new"

enum { EXCHANGE_NAMES = 1 << 1 }; /* RENAME_EXCHANGE, renameat2(2) */

static void name_socket_setting(const struct daemon_config *c, char path[STANDBY_PATH_MAX])
{
	(void)snprintf(path, STANDBY_PATH_MAX, "%s/" DATADIR_DOCKER_SOCKET, c->data_dir);
}

bool docker_socket_is_wanted(const struct daemon_config *c)
{
	char path[STANDBY_PATH_MAX];

	name_socket_setting(c, path);
	return access(path, F_OK) == 0;
}

int docker_socket_want(const struct daemon_config *c, struct errmsg *msg)
{
	char path[STANDBY_PATH_MAX];
	int err = file_mkdirs(c->data_dir, 0700, msg);

	name_socket_setting(c, path);
	return err < 0 ? err : file_write(path, SLICE("on\n"), 0600, FILE_DURABLE, msg);
}

void docker_socket_forget(const struct daemon_config *c)
{
	char path[STANDBY_PATH_MAX];

	name_socket_setting(c, path);
	(void)unlink(path); /* it may not exist */
}

/* Writes the target for the link at Docker's path. The target is relative if possible, so that the
 * link also works in a container that mounts the whole folder at another path. */
static void name_link_target(const struct daemon_config *c, char target[STANDBY_PATH_MAX])
{
	size_t n = strlen("/run/");
	bool is_beside =
		strncmp(c->api_path, "/run/", n) == 0 && same_file("/run", DOCKER_SOCKET_FOLDER);

	standby_path(c->api_path + (is_beside ? n : 0), STANDBY_HARD_LINK, target);
}

bool docker_socket_is_ours(const struct daemon_config *c)
{
	char hard_link[STANDBY_PATH_MAX];
	char target[STANDBY_PATH_MAX] = "";

	name_link_target(c, hard_link);
	return readlink(DAEMON_DOCKER_SOCKET, target, sizeof(target) - 1) > 0 &&
	       strcmp(target, hard_link) == 0;
}

static bool uses_dockers_socket(const struct daemon_config *c)
{
	return strcmp(c->engine_path, DAEMON_DOCKER_SOCKET) == 0 ||
	       strcmp(c->engine_path, "/run/docker.sock") == 0 ||
	       strcmp(c->engine_path, DOCKER_SOCKET_MOVED) == 0;
}

void docker_socket_follow(struct daemon_config *c, bool is_moved)
{
	if (is_moved ? uses_dockers_socket(c) : strcmp(c->engine_path, DOCKER_SOCKET_MOVED) == 0)
		(void)snprintf(c->engine_path, sizeof(c->engine_path), "%s",
			       is_moved ? DOCKER_SOCKET_MOVED : DAEMON_DOCKER_SOCKET);
}

static int fail_docker_socket(struct errmsg *msg)
{
	return errmsg_set(msg, file_code(errno), "cannot replace " DAEMON_DOCKER_SOCKET ": %s",
			  strerror(errno));
}

/* Keeps the group of the engine's socket. systemd sets the group a moment after it creates the
 * socket, and by then the path leads to our socket. The link gets the group too, because scripts
 * read it with stat(1), which does not follow links. */
static void keep_engine_group(const struct stat *fresh)
{
	gid_t group = fresh->st_gid;
	struct stat last;

	if (S_ISSOCK(fresh->st_mode) && group == 0 && lstat(DOCKER_SOCKET_MOVED, &last) == 0) {
		group = last.st_gid;
		(void)!lchown(DOCKER_SOCKET_NEXT, (uid_t)-1, group);
	}
	(void)!lchown(DAEMON_DOCKER_SOCKET, (uid_t)-1, group);
}

static int take_docker_socket(const struct daemon_config *c, struct errmsg *msg)
{
	char hard_link[STANDBY_PATH_MAX];
	struct stat found;

	name_link_target(c, hard_link);
	if (docker_socket_is_ours(c))
		return 0;
	if (lstat(DAEMON_DOCKER_SOCKET, &found) < 0) {
		if (uses_dockers_socket(c) || symlink(hard_link, DAEMON_DOCKER_SOCKET) == 0)
			return 0;
		return fail_docker_socket(msg);
	}
	if (!S_ISSOCK(found.st_mode) && !S_ISLNK(found.st_mode))
		return errmsg_set(msg, ERR_EXISTS,
				  DAEMON_DOCKER_SOCKET " is not a socket: remove "
						       "it");
	if ((found.st_mode & 0777) == 0)
		return 0; /* dockerd is about to set the group and the mode */
	(void)unlink(DOCKER_SOCKET_NEXT); /* left by an interrupted attempt */
	if (symlink(hard_link, DOCKER_SOCKET_NEXT) < 0 ||
	    syscall(SYS_renameat2, AT_FDCWD, DOCKER_SOCKET_NEXT, AT_FDCWD, DAEMON_DOCKER_SOCKET,
		    EXCHANGE_NAMES) < 0)
		return fail_docker_socket(msg);
	keep_engine_group(&found);
	return rename(DOCKER_SOCKET_NEXT, DOCKER_SOCKET_MOVED) < 0 ? fail_docker_socket(msg) : 0;
}

static void return_docker_socket(const struct daemon_config *c)
{
	if (docker_socket_is_ours(c) && rename(DOCKER_SOCKET_MOVED, DAEMON_DOCKER_SOCKET) < 0)
		/* no engine's socket was moved away, so only remove our link */
		(void)unlink(DAEMON_DOCKER_SOCKET);
}

/* Takes a lock, because the daemon, the standby process and a command may act at once. Returns a
 * descriptor that the caller closes, or -1. */
static int lock_docker_socket(const struct daemon_config *c)
{
	char path[STANDBY_PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/docker.lock", c->run_dir);
	int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd >= 0)
		(void)flock(fd, LOCK_EX);
	return fd;
}

void docker_socket_give_back(const struct daemon_config *c)
{
	if (!docker_socket_is_ours(c))
		return;
	int lock = lock_docker_socket(c);

	return_docker_socket(c);
	if (lock >= 0)
		close(lock);
}

int docker_socket_apply(struct daemon_config *c, struct errmsg *msg)
{
	bool is_needed = docker_socket_is_wanted(c) || docker_socket_is_ours(c);
	int lock = is_needed ? lock_docker_socket(c) : -1;
	bool is_wanted = is_needed && docker_socket_is_wanted(c);
	int err = is_wanted ? take_docker_socket(c, msg) : 0;

	if (is_needed && !is_wanted)
		return_docker_socket(c);
	if (lock >= 0)
		close(lock);
	docker_socket_follow(c, is_wanted && err == 0);
	return err;
}
