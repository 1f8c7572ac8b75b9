/* Implements selinux.h. */
#include "applets/daemon/transfer/job/selinux.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/lib/runner/job_fail.h"
#include "io/dir.h"
#include "io/file.h"

#define ATTRIBUTE "security.selinux"

enum { LABEL_MAX = 4096 };

struct selinux_label {
	ssize_t size; /* -1: the file has no label */
	char text[LABEL_MAX];
};

static struct selinux_label wanted; /* the label of the `model` path, which set_label applies */

static void read_label(const char *path, struct selinux_label *label)
{
	label->size = getxattr(path, ATTRIBUTE, label->text, sizeof(label->text));
}

/* EINVAL means that the policy does not know the type, and so does not confine containers. */
static int give_label(const char *path, const char *label)
{
	if (lsetxattr(path, ATTRIBUTE, label, strlen(label) + 1, 0) == 0)
		return 0;
	return errno == EINVAL || errno == ENOTSUP ? 0 : -1;
}

bool selinux_is_on(void)
{
	/* /run is not on a disk, which may keep old labels */
	return getxattr("/run", ATTRIBUTE, NULL, 0) > 0;
}

int selinux_share(const char *path)
{
	return selinux_is_on() ? give_label(path, "system_u:object_r:container_file_t:s0") : 0;
}

/* Labels the folder as the engine's own if this process runs as initrc_t. SELinux's reference
 * policy, which Debian uses, runs an unknown service as initrc_t, whose files would get types that
 * the engines must not mount. Fedora does not confine engines. */
void selinux_open_to_engine(const char *folder)
{
	struct buf own;

	buf_init(&own, LABEL_MAX);
	if (file_read("/proc/self/attr/current", LABEL_MAX, &own, NULL) == 0 &&
	    strstr(buf_str(&own), ":initrc_t:")) /* on failure, the mount fails later */
		(void)give_label(folder, "system_u:object_r:container_runtime_t:s0");
	buf_done(&own);
}

/* Reads the label of the path `model` into `wanted`. Returns true if `model` has a label, and
 * `path` lacks that label. */
static bool needs_label(const char *model, const char *path)
{
	struct selinux_label present;

	read_label(model, &wanted);
	if (wanted.size <= 0)
		return false;
	read_label(path, &present);
	return present.size != wanted.size ||
	       memcmp(present.text, wanted.text, (size_t)wanted.size) != 0;
}

/* On a mount with the option context=, all files have one label (ENOTSUP). If SELinux is off, old
 * labels remain on the disk, and only CAP_SYS_ADMIN could set new ones (EPERM). */
static int set_label(const char *path)
{
	if (lsetxattr(path, ATTRIBUTE, wanted.text, (size_t)wanted.size, 0) == 0)
		return 0;
	if (errno != ENOTSUP && errno != EPERM)
		job_fail(ERR_IO, "cannot give %s the SELinux label %.*s: %s; see the audit log",
			 path, (int)wanted.size, wanted.text, strerror(errno));
	return 1;
}

void selinux_copy(const char *model, const char *path)
{
	if (needs_label(model, path))
		(void)set_label(path); /* it returns an error only where labels do not matter */
}

static int label_entry(void *context, const struct dir_entry *e)
{
	(void)context;
	if (e->error)
		job_fail(ERR_IO, "%s: %s", e->path, strerror(e->error));
	return set_label(e->path);
}

void selinux_relabel(const char *model, const char *path)
{
	if (!needs_label(model, path))
		return;
	/* it stops early only where labels do not matter */
	(void)dir_walk(path, DIR_FOLDERS_LAST, label_entry, NULL);
	const int fd = job_check(open(path, O_RDONLY | O_CLOEXEC), path);

	job_check(syncfs(fd), path);
	close(fd);
}
