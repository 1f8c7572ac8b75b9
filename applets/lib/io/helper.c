/* Implements helper.h. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/slice.h"
#include "io/file.h"
#include "applets/lib/io/helper.h"
#include "applets/lib/io/helper_problems.h"
#include "io/log.h"

#define ALIVE_PATH "%s.alive"

/* The content of a lock file. Older versions write and read only the first field. */
struct holder {
	char pid[24];		/* decimal */
	uint64_t program[2];	/* device and inode; /proc hides them once the user has changed */
};

static struct holder describe_this_process(void)
{
	struct holder h = { "", { 0 } };
	struct stat st;

	snprintf(h.pid, sizeof(h.pid), "%d\n", (int)getpid());
	if (stat("/proc/self/exe", &st) == 0) {
		h.program[0] = st.st_dev;
		h.program[1] = st.st_ino;
	}
	return h;
}

/* Returns the pid of the process that holds the lock; 0: it has not written its pid yet. */
static pid_t lock_holder(int fd, struct holder *h)
{
	uint64_t pid;

	*h = (struct holder){ "", { 0 } };
	if (pread(fd, h, sizeof(*h), 0) <= 0)
		return 0;
	h->pid[sizeof(h->pid) - 1] = '\0';
	return slice_to_u64(slice_trim(slice_of(h->pid)), 1 << 30, &pid) < 0 ? 0 : (pid_t)pid;
}

static int wait_for_lock(const char *path, int fd, struct errmsg *msg)
{
	pid_t told = 0;

	for (int i = 0; flock(fd, LOCK_EX | LOCK_NB) < 0; i++) {
		struct holder h;
		pid_t pid = lock_holder(fd, &h);

		if (pid > 0 && (pid != told || i == HELPER_TAKE_OVER_MS))
			(void)kill(pid, i == HELPER_TAKE_OVER_MS ? SIGKILL : SIGTERM);
		told = pid;
		if (i > 2 * HELPER_TAKE_OVER_MS)
			return errmsg_set(msg, ERR_LOCKED, "%s: locked by process %d, which does "
					  "not end", path, (int)pid);
		(void)poll(NULL, 0, 1);
	}
	return 0;
}

static void name_lock(const char *netmap, const char *applet, char path[HELPER_PATH_MAX])
{
	snprintf(path, HELPER_PATH_MAX, "%s.%s.lock", netmap, applet);
}

/* The descriptor that stays open cannot write: the pid in the file gets root's signals. */
int helper_take_over(const char *netmap, const char *applet, struct errmsg *msg)
{
	struct holder h = describe_this_process();
	char path[HELPER_PATH_MAX];
	int fd, writer, err;

	snprintf(path, sizeof(path), ALIVE_PATH, netmap);
	err = file_hold(path, msg);
	if (err < 0)
		return err;
	name_lock(netmap, applet, path);
	fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return errmsg_set(msg, ERR_IO, "%s: %s", path, strerror(errno));
	err = wait_for_lock(path, fd, msg);
	writer = err < 0 ? -1 : open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
	if (err == 0 && write(writer, &h, sizeof(h)) != (ssize_t)sizeof(h))
		err = errmsg_set(msg, ERR_IO, "%s: %s", path, strerror(errno));
	if (writer >= 0)
		close(writer);
	if (err == 0) {
		helper_problems_open(netmap, applet);
		return fd;
	}
	close(fd);
	return err;
}

pid_t helper_find(const char *netmap, const char *applet, int *is_same_program)
{
	struct holder ours = describe_this_process(), its;
	char path[HELPER_PATH_MAX];
	pid_t pid;
	int fd;

	name_lock(netmap, applet, path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	pid = fd < 0 || flock(fd, LOCK_EX | LOCK_NB) == 0 ? 0 : lock_holder(fd, &its);
	if (fd >= 0)
		close(fd);
	*is_same_program = pid > 0 && ours.program[1] &&
			   memcmp(ours.program, its.program, sizeof(its.program)) == 0;
	return pid;
}

pid_t helper_find_alive(const char *netmap)
{
	char path[HELPER_PATH_MAX];

	snprintf(path, sizeof(path), ALIVE_PATH, netmap);
	return file_find_holder(path);
}

/* Passes on one line. The record of the nodes names the receiving node, for all records. */
static int pass_on_record(struct helper_netmap *n, struct slice line, struct errmsg *msg)
{
	struct netmap map = { 0 };
	struct arena arena;
	int err;

	arena_init(&arena);
	err = netmap_parse(&arena, line, &map, msg);
	if (err == 0 && map.node)
		snprintf(n->node, sizeof(n->node), "%s", map.node);
	map.node = n->node[0] ? n->node : NULL;
	if (err == 0 && n->is_new)
		n->begin(n->context);
	if (err == 0) {
		n->is_new = 0;
		n->take(n->context, &map);
	}
	arena_done(&arena);
	return err;
}

int helper_read(struct helper_netmap *n, struct errmsg *msg)
{
	int whole = 0, err, invalid = 0;
	struct slice rest;
	struct buf text;

	buf_init(&text, HELPER_NETMAP_MAX);
	err = file_tail_read(&n->tail, n->path, HELPER_NETMAP_MAX, &text, &whole, msg);
	if (err > 0)
		err = errmsg_set(msg, ERR_LIMIT, "%s: over %d bytes", n->path, HELPER_NETMAP_MAX);
	n->is_new |= whole;
	rest = buf_slice(&text);
	while (err == 0 && rest.len) {
		struct slice line = slice_cut(&rest, '\n');
		int refused = 0;

		if (!n->only_nodes || !slice_has_prefix(line, "{\"id\""))
			refused = pass_on_record(n, line, invalid ? NULL : msg);
		invalid = invalid ? invalid : refused;
	}
	buf_done(&text);
	n->end(n->context);
	return invalid ? errmsg_prefix(msg, invalid, "%s", n->path) : err;
}

void helper_load(struct helper_netmap *n)
{
	struct errmsg msg = { { 0 } };
	int err = helper_read(n, &msg);

	if (err < 0 && err != ERR_NOT_FOUND)	/* the manager has not sent a netmap yet */
		log_printf(LOG_WARNING, "%s: %s", n->applet, msg.text);
}

static void on_netmap_change(struct file_watch *w)
{
	helper_load(w->context);
}

int helper_follow(struct helper_netmap *n, struct loop *l, struct errmsg *msg)
{
	n->watch.call = on_netmap_change;
	n->watch.context = n;
	helper_problems_beat(l);
	return file_watch_start(&n->watch, l, n->path, msg);
}

/* ---- the helper's own folder ---- */

static const char *name_in_folder(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

void helper_own_path(const char *netmap, const char *applet, const char *suffix,
		     char path[HELPER_PATH_MAX])
{
	snprintf(path, HELPER_PATH_MAX, "%s.%s/%s%s", netmap, applet, name_in_folder(netmap),
		 suffix);
}

void helper_folder_path(const char *netmap, const char *applet, char path[HELPER_PATH_MAX])
{
	snprintf(path, HELPER_PATH_MAX, "%s.%s", netmap, applet);
}

int helper_make_folder(const char *netmap, const char *applet, enum sandbox_user user,
		       struct errmsg *msg)
{
	char folder[HELPER_PATH_MAX];
	int err;

	helper_folder_path(netmap, applet, folder);
	err = file_mkdirs(folder, 0700, msg);
	/* The sticky bit keeps the helper from replacing the daemon's files. */
	if (err == 0 && chown(folder, (uid_t)-1, user) == 0 && chmod(folder, 01770) < 0)
		return errmsg_set(msg, file_code(errno), "%s: %s", folder, strerror(errno));
	return err;
}

int helper_share(const char *netmap, const char *applet, struct errmsg *msg)
{
	char path[HELPER_PATH_MAX], fresh[HELPER_PATH_MAX];
	int err = 0;

	helper_own_path(netmap, applet, "", path);
	if (access(netmap, F_OK) < 0) {
		(void)unlink(path);	/* it may not exist */
		return 0;
	}
	helper_own_path(netmap, applet, ".tmp", fresh);
	(void)unlink(fresh);
	if (link(netmap, fresh) < 0 || rename(fresh, path) < 0)
		err = errmsg_set(msg, file_code(errno), "%s: %s", path, strerror(errno));
	(void)unlink(fresh);	/* rename leaves both names if they lead to the same file */
	return err;
}

/* Moves a file that the helper writes into its folder, and leaves a link beside the netmap. A
 * helper without a folder of its own replaces that link by a file again. */
static void adopt_output(const char *netmap, const char *applet, const char *suffix)
{
	char outside[HELPER_PATH_MAX], inside[HELPER_PATH_MAX];
	struct stat st;

	snprintf(outside, sizeof(outside), "%s%s", netmap, suffix);
	helper_own_path(netmap, applet, suffix, inside);
	/* After a failure, only those who look for the file beside the netmap miss it. */
	if (lstat(outside, &st) == 0 && S_ISREG(st.st_mode))
		(void)rename(outside, inside);
	(void)!symlink(inside + (name_in_folder(netmap) - netmap), outside);
}

void helper_enter_folder(struct helper_netmap *n, enum sandbox_user user,
			 const char *const *outputs)
{
	char path[HELPER_PATH_MAX];
	const char *name = name_in_folder(n->path);
	struct stat st;

	helper_folder_path(n->path, n->applet, path);
	n->has_own_folder = lstat(path, &st) == 0 && S_ISDIR(st.st_mode);
	n->outputs = outputs;
	for (; n->has_own_folder && *outputs; outputs++)
		adopt_output(n->path, n->applet, *outputs);
	if (!n->has_own_folder)
		snprintf(path, sizeof(path), "%.*s.", (int)(name - n->path), n->path);
	if (chdir(path) < 0) {
		n->has_own_folder = 0;
		return;
	}
	n->path = name;
	/* The daemon must be able to stop the helper, and the helper to write its files. */
	n->user = n->has_own_folder && st.st_gid == user && sandbox_may_signal() ? user : 0;
}

/* The helper has written these files as root so far, and so may its predecessor have. In a sticky
 * folder, it could not replace them afterwards. */
static void give_outputs_to_user(const struct helper_netmap *n)
{
	char path[HELPER_PATH_MAX];

	for (const char *const *suffix = n->outputs; *suffix; suffix++) {
		snprintf(path, sizeof(path), "%s%s", n->path, *suffix);
		(void)!lchown(path, n->user, n->user);	/* it may not exist */
		snprintf(path, sizeof(path), "%s%s.tmp", n->path, *suffix);
		(void)unlink(path);	/* of a file_write that was interrupted */
	}
}

void helper_confine(const struct helper_netmap *n, unsigned rights)
{
	if (n->path == name_in_folder(n->path))
		sandbox_enter();
	if (n->user) {
		give_outputs_to_user(n);
		sandbox_become(n->user);
	}
	sandbox_confine(rights);
}
