/* Implements memory_folder.h. The folder beneath a mount has no path, so /proc/self/fd names it. */
#include "applets/daemon/working/memory_folder.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/transfer/job/selinux.h"
#include "base/arena.h"
#include "io/dir.h"
#include "io/file.h"
#include "io/log.h"
#include "io/sock.h"

/* Temporary names in the tmpfs. Each exists only for a moment, unless the daemon is killed in that
 * moment. */
#define PEEPHOLE  ".beneath"
#define HALF_COPY ".copy"

#define MOUNT_NAME "swarmbox"
/* A container's bind mount would inherit MS_NOEXEC, but a config may be a program. */
#define MOUNT_FLAGS (MS_NOSUID | MS_NODEV)

enum {
	MOUNTS_BYTES_MAX = 16 << 20, /* of a process' mountinfo: some 50,000 mounts */
	MOVED_BYTES_MAX = 16 << 20, /* of a file: far more than a config may have */
	MODE_BITS = 07777,
};

static bool is_in_memory(const char *path)
{
	struct statfs fs;

	return statfs(path, &fs) == 0 &&
	       ((uint32_t)fs.f_type == TMPFS_MAGIC || (uint32_t)fs.f_type == RAMFS_MAGIC);
}

/* ---- whether the engine sees a mount ---- */

/* Returns the line of proc_pid_mountinfo(5) for the folder's file system, or an empty slice. */
static struct slice find_mount_line(struct arena *a, const char *process, const char *path)
{
	struct slice found = { NULL, 0 };
	struct stat folder;
	struct buf text;

	if (stat(path, &folder) < 0)
		return found;
	const char *device = arena_printf(a, "%u:%u", major(folder.st_dev), minor(folder.st_dev));

	buf_init(&text, MOUNTS_BYTES_MAX);
	(void)file_read(arena_printf(a, "/proc/%s/mountinfo", process), text.max, &text,
			NULL); /* on failure, no line is found */
	for (struct slice rest = buf_slice(&text); rest.len && !found.len;) {
		const struct slice line = slice_cut(&rest, '\n');
		struct slice fields = line;

		(void)slice_cut(&fields, ' '); /* the mount's id */
		(void)slice_cut(&fields, ' '); /* its parent's */
		if (slice_is(slice_cut(&fields, ' '), device))
			found = arena_copy(a, line);
	}
	buf_done(&text);
	return found;
}

/* Returns the process that listens at the socket. 0: it is outside of our container; -1: none. */
static pid_t find_listener(const char *engine_path)
{
	const int fd = sock_connect_unix(engine_path, NULL);
	struct ucred peer = { .pid = -1 };

	if (fd >= 0) {
		(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) });
		close(fd);
	}
	return peer.pid;
}

/* Returns true if the process sees the folder. That is false for a process that has exited, and for
 * a proxy in a container of its own. */
static bool has_folder(struct arena *a, pid_t pid, const char *path)
{
	return access(arena_printf(a, "/proc/%d/root%s", (int)pid, path), F_OK) == 0 ||
	       errno != ENOENT;
}

/* Returns true if the engine sees the mount at the path. A service unit or a container can give the
 * daemon a mount namespace that does not propagate mounts. If the engine's process cannot be
 * inspected, the host's first process is checked instead. */
static bool is_seen_by_engine(struct arena *a, const char *path, const char *engine_path)
{
	const pid_t engine = find_listener(engine_path);

	if (engine > 0 && has_folder(a, engine, path))
		return find_mount_line(a, arena_printf(a, "%d", (int)engine), path).len > 0;
	if (engine == 0 || in_image())
		return strstr(arena_str(a, find_mount_line(a, "self", path)), " shared:") != NULL;
	return find_mount_line(a, "1", path).len > 0;
}

/* ---- the files beneath a mount ---- */

/* Returns a descriptor of the folder that the mount at `path` hides, or -1. A bind mount of the
 * parent shows that folder, because it omits the parent's submounts. */
static int open_beneath(struct arena *a, const char *path)
{
	const char *peephole = arena_printf(a, "%s/" PEEPHOLE, path);
	int fd = -1;

	memory_folder_unmount(peephole);
	(void)mkdir(peephole, 0700); /* if this fails, so does the mount below */
	if (mount(arena_printf(a, "%s/..", path), peephole, NULL, MS_BIND, NULL) == 0)
		fd = open(arena_printf(a, "%s%s", peephole, strrchr(path, '/')),
			  O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	memory_folder_unmount(peephole);
	(void)rmdir(peephole); /* if this fails, the daemon's next start repeats it */
	return fd;
}

struct tree_copy {
	struct arena *arena;
	const char *from, *to;
	struct errmsg *msg;
};

static int copy_content(const char *from, const char *to, struct errmsg *msg)
{
	struct buf content;

	buf_init(&content, MOVED_BYTES_MAX);
	int err = file_read(from, content.max, &content, msg);

	if (err == 0)
		err = file_write(to, buf_slice(&content), 0600, FILE_VOLATILE, msg);
	buf_done(&content);
	return err;
}

static int copy_link(const char *from, const char *to, struct errmsg *msg)
{
	char target[FILE_PATH_MAX] = "";

	if (readlink(from, target, sizeof(target) - 1) < 0 || symlink(target, to) < 0)
		return errmsg_set(msg, file_code(errno), "%s: %s", to, strerror(errno));
	return 0;
}

static int copy_entry(void *context, const struct dir_entry *e)
{
	const struct tree_copy *copy = context;
	const char *to = arena_printf(copy->arena, "%s%s", copy->to, e->path + strlen(copy->from));

	if (e->error)
		return errmsg_set(copy->msg, file_code(e->error), "%s", strerror(e->error));
	if (S_ISLNK(e->st.st_mode))
		return copy_link(e->path, to, copy->msg);
	if (!S_ISDIR(e->st.st_mode) && !S_ISREG(e->st.st_mode))
		return 0;
	const int err = S_ISDIR(e->st.st_mode) ? file_mkdirs(to, 0700, copy->msg) :
						 copy_content(e->path, to, copy->msg);

	if (err < 0)
		return err;
	if (e->depth > 0)
		(void)selinux_share(to); /* on failure, the container reports the denial */
	if (chmod(to, e->st.st_mode & MODE_BITS) < 0 || chown(to, e->st.st_uid, e->st.st_gid) < 0)
		return errmsg_set(copy->msg, file_code(errno), "%s: %s", to, strerror(errno));
	return 0;
}

/* Moves the file or folder `from` into the tmpfs at `path`. The copy is renamed to its final name
 * only when it is complete. If the tmpfs already has an entry of that name, that entry is newer and
 * stays. */
static int move_into_memory(struct arena *a, const char *from, const char *path, struct errmsg *msg)
{
	struct tree_copy copy = { a, from, arena_printf(a, "%s/" HALF_COPY, path), msg };
	const char *to = arena_printf(a, "%s%s", path, strrchr(from, '/'));
	int err = 0;

	if (access(to, F_OK) < 0) {
		(void)dir_remove(copy.to); /* a crash may have left a partial copy */
		err = dir_walk(from, 0, copy_entry, &copy);
		if (err == 0 && rename(copy.to, to) < 0)
			err = errmsg_set(msg, file_code(errno), "%s", strerror(errno));
	}
	/* if this removal fails, the daemon's next start repeats it */
	(void)dir_remove(err < 0 ? copy.to : from);
	return err;
}

static void move_hidden_files(struct arena *a, int beneath, const char *path)
{
	struct errmsg why = { "" };

	for (struct dir d = dir_open_at(beneath, "."); dir_next(&d);) {
		const char *from = arena_printf(a, "/proc/self/fd/%d/%s", beneath, d.name);

		if (move_into_memory(a, from, path, &why) < 0)
			log_printf(LOG_ERROR, "cannot move %s/%s into memory: %s", path, d.name,
				   why.text);
	}
}

/* ---- the mount ---- */

/* Mounts a tmpfs at `path`. Returns a descriptor of the folder that the tmpfs hides, or -1 with msg
 * if nothing stays mounted. */
static int mount_tmpfs(struct arena *a, const char *path, const char *engine_path,
		       struct errmsg *msg)
{
	const int beneath = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (beneath < 0 || mount(MOUNT_NAME, path, "tmpfs", MOUNT_FLAGS, "mode=0700") < 0) {
		errmsg_set(msg, ERR_DENIED, "cannot mount a tmpfs: %s", strerror(errno));
	} else if (!is_seen_by_engine(a, path, engine_path)) {
		errmsg_set(msg, ERR_DENIED, "the engine does not see the daemon's mounts");
		memory_folder_unmount(path);
	} else {
		return beneath;
	}
	if (beneath >= 0)
		close(beneath);
	return -1;
}

/* Returns true if the tmpfs at `path` may hide files on the disk: the parent folder is not in
 * memory, and the engine sees the mount too. */
static bool may_hide_files(struct arena *a, const char *path, const char *engine_path)
{
	return !is_in_memory(arena_printf(a, "%s/..", path)) &&
	       is_seen_by_engine(a, path, engine_path);
}

/* Takes over a tmpfs that an earlier daemon has mounted, and returns the result of open_beneath.
 * Remounts it with today's flags, because up to 0.7 it had MS_NOEXEC. */
static int take_over_mount(struct arena *a, const char *path)
{
	if (strstr(arena_str(a, find_mount_line(a, "self", path)), " tmpfs " MOUNT_NAME " "))
		(void)mount(NULL, path, NULL, MS_REMOUNT | MS_BIND | MOUNT_FLAGS, NULL);
	return open_beneath(a, path);
}

void memory_folder_make(const char *path, const char *engine_path)
{
	struct errmsg why = { "" };
	int beneath = -1;
	struct arena a;

	if (file_mkdirs(path, 0700, &why) < 0) {
		log_printf(LOG_ERROR, "%s", why.text);
		return;
	}
	arena_init(&a);
	path = file_resolve(&a, path);
	if (!is_in_memory(path))
		beneath = mount_tmpfs(&a, path, engine_path, &why);
	else if (may_hide_files(&a, path, engine_path))
		beneath = take_over_mount(&a, path);
	if (why.text[0])
		log_printf(LOG_WARNING, "%s stays on a disk, and so gets no secrets: %s", path,
			   why.text);
	if (beneath >= 0) {
		move_hidden_files(&a, beneath, path);
		close(beneath);
	}
	arena_done(&a);
}

int memory_folder_check(const char *path, struct errmsg *msg)
{
	if (is_in_memory(path))
		return 0;
	return errmsg_set(msg, ERR_DENIED,
			  "%s is on a disk, but secrets must stay in memory: mount a tmpfs there "
			  "on the host, then restart the daemon",
			  path);
}

void memory_folder_unmount(const char *path)
{
	(void)umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW); /* fails if nothing is mounted there */
}
