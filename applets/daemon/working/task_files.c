/* Implements task_files.h. File names consist of a task's id and a number, never of text that a
 * client chose; but see task_tree.h. */
#include "applets/daemon/working/task_files.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/working/dns_settings.h"
#include "applets/daemon/working/memory_folder.h"
#include "applets/daemon/working/resolv_conf.h"
#include "applets/daemon/working/task_tree.h"
#include "base/mem.h"
#include "applets/lib/routes/keyring.h"
#include "applets/daemon/transfer/job/selinux.h"
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/io/helper.h"
#include "io/log.h"

enum { PATH_MAX_LEN = FILE_PATH_MAX + 128 };

static int fail_path(struct errmsg *msg, const char *path)
{
	return errmsg_set(msg, file_code(errno), "%s: %s", path, strerror(errno));
}

static void remove_folder(const char *folder)
{
	task_tree_remove(folder);
	for (struct dir d = dir_open(folder); dir_next(&d);) {
		if (d.name[0] != '.')
			(void)unlinkat(d.fd, d.name, 0);
	}
	(void)rmdir(folder);	/* fails if it contains files that are not ours */
}

/* Creates a file. The owner is set last: changing another user's file would need CAP_FOWNER. */
static int write_file(const char *path, const struct task_file *file, struct errmsg *msg)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	int err = 0;

	if (fd < 0)
		return fail_path(msg, path);
	if (selinux_share(path) < 0)
		log_printf(LOG_WARNING, "%s: cannot set its SELinux label, so its container may be "
			   "unable to read it: %s", path, strerror(errno));
	if (file_write_all(fd, file->content) < 0 || fchmod(fd, file->mode) < 0)
		err = fail_path(msg, path);
	else if (fchown(fd, file->uid, file->gid) < 0)
		err = errmsg_set(msg, ERR_DENIED, "%s: another owner needs CAP_CHOWN: %s",
				 path, strerror(errno));
	close(fd);
	return err;
}

int task_files_apply(const char *run_dir, const struct effect_task_files *x,
		     const struct owners *owners, struct errmsg *msg)
{
	char all[PATH_MAX_LEN], folder[PATH_MAX_LEN + 80], path[PATH_MAX_LEN + 96];
	int has_secret = 0, err;

	snprintf(all, sizeof(all), "%s/tasks", run_dir);
	snprintf(folder, sizeof(folder), "%s/%.*s", all, SLICE_ARGS(x->task_id));
	remove_folder(folder);
	if (x->count == 0)
		return 0;
	for (uint32_t i = 0; i < x->count; i++)
		has_secret |= x->files[i].is_secret;
	err = file_mkdirs(all, 0700, msg);
	if (err == 0 && has_secret)
		err = memory_folder_check(all, msg);
	if (err == 0)
		err = file_mkdirs(folder, 0700, msg);
	for (uint32_t i = 0; i < x->count && err == 0; i++) {
		struct task_file file = x->files[i];
		struct buf text;

		buf_init(&text, RESOLV_CONF_MAX);
		if (file.is_resolver) {
			dns_settings_complete(run_dir, file.content, &text);
			file.content = buf_slice(&text);
		}
		snprintf(path, sizeof(path), "%s/%u", folder, (unsigned)i);
		file.uid = owners_map(owners, OWNERS_TO_HOST, OWNERS_USER, file.uid);
		file.gid = owners_map(owners, OWNERS_TO_HOST, OWNERS_GROUP, file.gid);
		err = write_file(path, &file, msg);
		buf_done(&text);
	}
	for (uint32_t i = 0; i < x->count; i++)
		mem_wipe((char *)(uintptr_t)x->files[i].content.data, x->files[i].content.len);
	if (err == 0)
		err = task_tree_build(folder, x, owners, msg);
	if (err < 0)
		remove_folder(folder);
	return err;
}

static int has_keyring(const char *path, struct slice keyring)
{
	struct buf old;
	int is_same;

	buf_init(&old, KEYRING_MAX);
	is_same = file_read(path, KEYRING_MAX, &old, NULL) == 0 &&
		  slice_equal(buf_slice(&old), keyring);
	buf_wipe(&old);
	return is_same;
}

int task_files_keyring(const char *run_dir, struct slice keyring, struct errmsg *msg)
{
	char all[PATH_MAX_LEN], path[PATH_MAX_LEN];

	snprintf(all, sizeof(all), "%s/tasks", run_dir);
	snprintf(path, sizeof(path), "%s/" KEYRING_FILE, run_dir);
	if (!keyring.len)
		return unlink(path) == 0;
	if (has_keyring(path, keyring))
		return 0;
	return file_mkdirs(all, 0700, msg) < 0 || memory_folder_check(all, msg) < 0 ||
	       file_write(path, keyring, 0600, FILE_VOLATILE, msg) < 0 ? ERR_IO : 1;
}

static void name_in_lb_folder(const char *netmap, const char *name, char path[PATH_MAX_LEN])
{
	char folder[HELPER_PATH_MAX];

	helper_folder_path(netmap, "lb", folder);
	snprintf(path, PATH_MAX_LEN, "%s/%s", folder, name);
}

/* The file has lb's group before it gets its name, so lb can read it at any time. */
static int write_lb_keyring(const char *netmap, struct slice keyring, struct errmsg *msg)
{
	char folder[PATH_MAX_LEN], path[PATH_MAX_LEN], fresh[PATH_MAX_LEN];

	name_in_lb_folder(netmap, KEYRING_LB_FOLDER, folder);
	name_in_lb_folder(netmap, KEYRING_LB_FILE, path);
	name_in_lb_folder(netmap, KEYRING_LB_FILE ".new", fresh);
	if (!keyring.len)
		return unlink(path) == 0;
	if (has_keyring(path, keyring))
		return 0;
	if (memory_folder_check(folder, msg) < 0 ||
	    file_write(fresh, keyring, 0600, FILE_VOLATILE, msg) < 0)
		return ERR_IO;
	/* A daemon that may not change groups has an lb of its own user. */
	if (chown(fresh, (uid_t)-1, SANDBOX_LB) == 0 &&
	    (chmod(fresh, 0640) < 0 || chmod(folder, 0711) < 0))
		return fail_path(msg, fresh);
	return rename(fresh, path) < 0 ? fail_path(msg, path) : 1;
}

void task_files_start_shared(const char *netmap, const char *engine_path)
{
	char folder[PATH_MAX_LEN];

	name_in_lb_folder(netmap, KEYRING_LB_FOLDER, folder);
	memory_folder_make(folder, engine_path);
}

int task_files_share_keyring(const char *run_dir, const char *netmap, struct errmsg *msg)
{
	char path[PATH_MAX_LEN];
	struct buf all, shared;
	int result;

	snprintf(path, sizeof(path), "%s/" KEYRING_FILE, run_dir);
	buf_init(&all, KEYRING_MAX);
	buf_init(&shared, KEYRING_MAX + 1);
	result = file_read(path, KEYRING_MAX, &all, NULL);
	for (struct slice rest = buf_slice(&all); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		if (slice_has_prefix(line, KEYRING_ACCOUNT " ") ||
		    slice_has_prefix(line, KEYRING_KEEPER))
			continue;
		buf_add_slice(&shared, line);
		buf_add_char(&shared, '\n');
	}
	if (result == 0 || result == ERR_NOT_FOUND)
		result = write_lb_keyring(netmap, buf_slice(&shared), msg);
	else
		errmsg_set(msg, result, "%s: %s", path, err_text(result));
	buf_wipe(&all);
	buf_wipe(&shared);
	return result;
}

void task_files_remove_shared(const char *netmap)
{
	char folder[PATH_MAX_LEN];

	name_in_lb_folder(netmap, KEYRING_LB_FOLDER, folder);
	memory_folder_unmount(folder);
	remove_folder(folder);
}

void task_files_list(const char *run_dir, struct buf *ids)
{
	char all[PATH_MAX_LEN];

	snprintf(all, sizeof(all), "%s/tasks", run_dir);
	for (struct dir d = dir_open(all); dir_next(&d);) {
		if (d.name[0] != '.')
			buf_printf(ids, "%s\n", d.name);
	}
}

void task_files_remove_all(const char *run_dir)
{
	char all[PATH_MAX_LEN], folder[PATH_MAX_LEN + 80];

	snprintf(all, sizeof(all), "%s/tasks", run_dir);
	for (struct dir d = dir_open(all); dir_next(&d);) {
		snprintf(folder, sizeof(folder), "%s/%.64s", all, d.name);
		if (d.name[0] != '.')
			remove_folder(folder);
	}
	(void)task_files_keyring(run_dir, SLICE(""), NULL);	/* only removes */
	memory_folder_unmount(all);
	(void)rmdir(all);
}
