#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/arena.h"
#include "io/file.h"
#include "io/temporary.h"

int file_code(int error)
{
	switch (error) {
	case ENOENT:
	case ENOTDIR:
		return ERR_NOT_FOUND;
	case EACCES:
	case EPERM:
	case EROFS:
		return ERR_DENIED;
	case ENOSPC:
	case EDQUOT:
	case EFBIG:
		return ERR_FULL;
	case ENAMETOOLONG:
		return ERR_LIMIT;
	default:
		return ERR_IO;
	}
}

static int refuse_path(struct errmsg *msg, const char *path)
{
	return errmsg_set(msg, file_code(errno), "%s: %s", path, strerror(errno));
}

const char *file_resolve(struct arena *a, const char *path)
{
	char real[FILE_PATH_MAX];

	return realpath(path, real) ? arena_str(a, slice_of(real)) : path;
}

int file_read(const char *path, size_t max, struct buf *out, struct errmsg *msg)
{
	char piece[8192];
	size_t begin = out->len;
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	ssize_t n;
	int err = 0;

	if (fd < 0)
		return refuse_path(msg, path);
	do {
		n = read(fd, piece, sizeof(piece));
		if (n > 0)
			buf_add(out, piece, (size_t)n);
	} while ((n > 0 || (n < 0 && errno == EINTR)) && !out->failed && out->len - begin <= max);
	if (n < 0)
		err = refuse_path(msg, path);
	else if (out->failed || out->len - begin > max)
		err = errmsg_set(msg, ERR_LIMIT, "%s: over %zu bytes", path, max);
	close(fd);
	return err;
}

int file_write_all(int fd, struct slice content)
{
	while (content.len > 0) {
		ssize_t n = write(fd, content.data, content.len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -1;
		content.data += n;
		content.len -= (size_t)n;
	}
	return 0;
}

/* Syncs the folder, which makes the file's name durable. */
static int sync_folder(const char *path)
{
	char folder[FILE_PATH_MAX];
	const char *slash = strrchr(path, '/');
	size_t n = slash ? (size_t)(slash - path) : 0;
	int fd, r;

	memcpy(folder, path, n);
	folder[n] = '\0';
	fd = open(n ? folder : slash ? "/" : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	r = fsync(fd);
	close(fd);
	return r;
}

/* Creates the file at path completely, or not at all. 0, or -1 with errno. */
static int write_new(const char *path, struct slice content, mode_t mode, enum file_durable durable)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, mode);
	int error;

	if (fd < 0)
		return -1;
	if (fchmod(fd, mode) == 0 && file_write_all(fd, content) == 0 &&
	    (durable == FILE_VOLATILE || fsync(fd) == 0)) {
		if (close(fd) == 0)
			return 0;
		fd = -1;
	}
	error = errno;
	if (fd >= 0)
		close(fd);
	unlink(path);
	errno = error;
	return -1;
}

static int replace_file(const char *path, struct slice content, mode_t mode,
			enum file_durable durable, struct errmsg *msg)
{
	char temporary[FILE_PATH_MAX];
	int n = snprintf(temporary, sizeof(temporary), "%s.tmp", path);

	if (n < 0 || (size_t)n >= sizeof(temporary))
		return errmsg_set(msg, ERR_LIMIT, "%.64s...: the path is too long", path);
	/* Create a new file: one left behind by a crash may have another mode or owner. */
	unlink(temporary);
	if (write_new(temporary, content, mode, durable) < 0)
		return refuse_path(msg, temporary);
	if (rename(temporary, path) < 0) {
		n = refuse_path(msg, path);
		unlink(temporary);
		return n;
	}
	if (durable == FILE_DURABLE && sync_folder(path) < 0)
		return refuse_path(msg, path);
	return 0;
}

int file_write(const char *path, struct slice content, mode_t mode, enum file_durable durable,
	struct errmsg *msg)
{
	struct temporary_hold hold;
	int err;

	temporary_hold(&hold);
	err = replace_file(path, content, mode, durable, msg);
	temporary_release(&hold);
	return err;
}

int file_append(const char *path, struct slice lines, struct errmsg *msg)
{
	int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW);
	int err = 0;

	if (fd < 0)
		return refuse_path(msg, path);
	if (file_write_all(fd, lines) < 0)
		err = refuse_path(msg, path);
	if (close(fd) < 0 && err == 0)
		err = refuse_path(msg, path);
	return err;
}

void file_tail_close(struct file_tail *t)
{
	if (t->is_open)
		close(t->fd);
	*t = (struct file_tail){ 0 };
}

/* Continues with the open file if path still leads to it, and otherwise opens the new one. */
static int open_tail(struct file_tail *t, const char *path, int *whole)
{
	struct stat now, known;
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);

	if (fd < 0)
		return -1;
	*whole = !t->is_open || fstat(fd, &now) < 0 || fstat(t->fd, &known) < 0 ||
		 now.st_dev != known.st_dev || now.st_ino != known.st_ino || now.st_size < t->bytes;
	if (*whole) {
		file_tail_close(t);
		*t = (struct file_tail){ .is_open = 1, .fd = fd };
	} else {
		close(fd);
	}
	return 0;
}

int file_tail_read(struct file_tail *t, const char *path, size_t max, struct buf *out, int *whole,
	struct errmsg *msg)
{
	size_t begin = out->len, end, room;
	char piece[8192];
	ssize_t n;

	if (open_tail(t, path, whole) < 0)
		return refuse_path(msg, path);
	do {
		room = max - (out->len - begin);
		n = pread(t->fd, piece, room < sizeof(piece) ? room : sizeof(piece),
			  t->bytes + (off_t)(out->len - begin));
		if (n > 0)
			buf_add(out, piece, (size_t)n);
	} while ((n > 0 || (n < 0 && errno == EINTR)) && !out->failed && out->len - begin < max);
	if (n < 0)
		return refuse_path(msg, path);
	for (end = out->len; end > begin && out->data[end - 1] != '\n';)
		end--;
	if (out->failed || (n > 0 && end == begin))
		return errmsg_set(msg, ERR_LIMIT, "%s: a line has over %zu bytes", path, max);
	if (end > begin || !*whole)
		out->len = end;
	t->bytes += (off_t)(out->len - begin);
	return n > 0;
}

static int make_folder(const char *path, mode_t mode, struct errmsg *msg)
{
	struct stat st;
	int error;

	if (mkdir(path, mode) == 0)
		return 0;
	/* A read-only file system may report that before it reports that the folder exists. */
	error = errno;
	if (stat(path, &st) == 0)
		return S_ISDIR(st.st_mode) ? 0 :
			errmsg_set(msg, ERR_EXISTS, "%s: not a folder", path);
	errno = error;
	return refuse_path(msg, path);
}

int file_mkdirs(const char *path, mode_t mode, struct errmsg *msg)
{
	char part[FILE_PATH_MAX];
	size_t n = strlen(path);
	int err;

	if (n == 0 || n >= sizeof(part))
		return errmsg_set(msg, ERR_INVALID, "%.64s: not a folder's path", path);
	memcpy(part, path, n + 1);
	for (size_t i = 1; i <= n; i++) {
		if (part[i] != '/' && part[i] != '\0')
			continue;
		part[i] = '\0';
		err = make_folder(part, mode, msg);
		if (err < 0)
			return err;
		if (i < n)
			part[i] = '/';
	}
	return 0;
}

int file_hold(const char *path, struct errmsg *msg)
{
	int err, fd = open(path, O_RDONLY | O_CREAT | O_NOFOLLOW, 0600);

	if (fd >= 0 && fcntl(fd, F_SETLK, &(struct flock){ .l_type = F_RDLCK }) == 0)
		return 0;
	err = errmsg_set(msg, file_code(errno), "%s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return err;
}

pid_t file_find_holder(const char *path)
{
	struct flock lock = { .l_type = F_WRLCK };
	int is_held, fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

	if (fd < 0)
		return 0;
	is_held = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
	close(fd);
	return is_held && lock.l_pid > 0 ? lock.l_pid : 0;
}

static void folder_changed(struct loop_watch *lw, uint32_t events)
{
	struct file_watch *w = lw->context;
	char data[4096] __attribute__((aligned(__alignof__(struct inotify_event))));
	ssize_t n;
	int ours = 0;

	(void)events;
	while ((n = read(lw->fd, data, sizeof(data))) > 0) {
		for (char *at = data; at < data + n;) {
			const struct inotify_event *e = (const void *)at;

			/* qemu-user stops converting the byte order once a thread has closed its
			 * copy of the descriptor. An unreadable event may be ours. */
			if (e->len > (size_t)(data + n - at)) {
				ours = 1;
				break;
			}
			if ((e->mask & IN_Q_OVERFLOW) || (e->len && strcmp(e->name, w->name) == 0))
				ours = 1;
			at += sizeof(*e) + e->len;
		}
	}
	if (ours)
		w->call(w);
}

int file_watch_start(struct file_watch *w, struct loop *l, const char *path, struct errmsg *msg)
{
	char folder[FILE_PATH_MAX] = ".";
	const char *slash = strrchr(path, '/');
	const char *name = slash ? slash + 1 : path;
	size_t n = slash ? (size_t)(slash - path) : 0;
	int fd, err;

	if (!name[0] || strlen(name) >= sizeof(w->name) || n >= sizeof(folder))
		return errmsg_set(msg, ERR_INVALID, "%.64s: not a file's path", path);
	memcpy(w->name, name, strlen(name) + 1);
	if (slash) {
		memcpy(folder, path, n ? n : 1);
		folder[n ? n : 1] = '\0';
	}
	fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	if (fd < 0)
		return refuse_path(msg, path);
	w->loop = l;
	w->watch.call = folder_changed;
	w->watch.context = w;
	if (inotify_add_watch(fd, folder, IN_MOVED_TO | IN_CLOSE_WRITE | IN_DELETE | IN_MOVED_FROM |
			IN_ONLYDIR) < 0)
		err = refuse_path(msg, folder);
	else if (loop_watch(l, &w->watch, fd, EPOLLIN) < 0)
		err = errmsg_set(msg, ERR_IO, "%s: epoll refused it", folder);
	else
		return 0;
	close(fd);
	return err;
}

void file_watch_stop(struct file_watch *w)
{
	if (w->loop)
		loop_close(w->loop, &w->watch);
}
