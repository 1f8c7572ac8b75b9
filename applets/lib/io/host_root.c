/* Implements host_root.h. */
#include "applets/lib/io/host_root.h"
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "io/file.h"
#include "applets/lib/model/same_path.h"

bool host_root_is_apart(void)
{
	return getenv(HOST_ROOT_IN_IMAGE) && access("/bin/sh", F_OK) < 0;
}

const char *host_root_path(void)
{
	return getenv(HOST_ROOT_IN_IMAGE) && access(SAME_PATH_HOST "/etc", F_OK) == 0 ?
		       SAME_PATH_HOST :
		       "";
}

static bool look_at_own_file(struct arena *a, const char *path, struct same_path_file *out)
{
	char target[FILE_PATH_MAX];
	struct stat st;

	if (lstat(path, &st) < 0)
		return false;
	const ssize_t n = S_ISLNK(st.st_mode) ? readlink(path, target, sizeof(target)) : 0;

	if (n < 0)
		return false;
	*out = (struct same_path_file){ st.st_dev, st.st_ino,
					n ? arena_str(a, (struct slice){ target, (size_t)n }) :
					    NULL };
	return true;
}

int host_root_compare(struct arena *a, const char *path, const char **option)
{
	const struct same_path_views views = { a, look_at_own_file, *host_root_path() != '\0' };

	if (!views.has_host && !host_root_is_apart())
		return 0;
	return same_path_compare(&views, path, option);
}

int host_root_check(const char *path, struct errmsg *msg)
{
	const char *option = NULL;
	struct arena a;

	arena_init(&a);
	const int err = host_root_compare(&a, path, &option);
	struct utsname host;

	if (err < 0)
		same_path_explain(err, path, option, msg);
	/* name the host: the user may be on another node */
	if (err < 0 && msg && uname(&host) == 0)
		errmsg_prefix(msg, err, "on %s", host.nodename);
	arena_done(&a);
	return err;
}

/* Finds a file on the host. If the host's root is not mounted, uses this process's own view. */
static bool look_at_host_file(const char *path, struct same_path_file *out)
{
	struct stat st;
	struct arena a;

	if (!*host_root_path()) {
		if (stat(path, &st) < 0)
			return false;
		*out = (struct same_path_file){ st.st_dev, st.st_ino, NULL };
		return true;
	}
	arena_init(&a);
	const bool exists = same_path_find_on_host(
		&(struct same_path_views){ &a, look_at_own_file, true }, path, out);

	arena_done(&a);
	return exists;
}

int host_root_find(const char *path, struct errmsg *msg)
{
	if (look_at_host_file(path, &(struct same_path_file){ 0 }))
		return 0;
	if (*host_root_path() || host_root_check(path, NULL) != ERR_UNSUPPORTED)
		return ERR_NOT_FOUND;
	return host_root_check(path, msg);
}

bool host_root_is_file(const char *own_path, const char *host_path)
{
	struct same_path_file of_host;
	struct stat own;

	return stat(own_path, &own) == 0 && look_at_host_file(host_path, &of_host) &&
	       own.st_dev == of_host.device && own.st_ino == of_host.inode;
}

pid_t host_root_spawn(const struct spawn_program *p, struct errmsg *msg)
{
	static const char *const environment[] = {
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", NULL
	};
	struct spawn_program of_host = *p;

	if (*host_root_path() && p->path && access(p->path, F_OK) < 0) {
		of_host.root = host_root_path();
		of_host.environment = environment;
	}
	return spawn_start(&of_host, msg);
}
