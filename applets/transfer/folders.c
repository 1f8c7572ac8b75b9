/* Implements folders.h.
 *
 * Easy to get wrong: only new content creates a folder. A node in a container may not see the
 * host's, and an empty one of its own would pass for the data. */
#include "applets/transfer/folders.h"
#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>
#include "io/file.h"
#include "model/kept.h"

static const char *records; /* DATA/folders, as an absolute path */

static const char *path_in_record(const char *name, const char *file)
{
	char id[ID_LEN + 1];

	volume_id(name, id);
	return arena_printf(&job_state.arena, "%s/%s/%s", records, id, file);
}

/* `_data` comes last, so a record that has it is whole. */
static int write_folder_record(const char *name, const char *place)
{
	struct errmsg ignored;

	if (file_mkdirs(path_in_record(name, "."), 0700, &ignored) < 0 ||
	    file_write(path_in_record(name, "name"), slice_of(name), 0600, FILE_DURABLE, &ignored) <
		    0)
		return -1;
	return kept_is_tie(name) ? mkdir(place, 0700) : symlink(name, place);
}

struct job_volume folders_find(const char *name)
{
	const char *place = path_in_record(name, "_data");
	struct job_volume v = { .place = place, .root = place, .exists = 1 };
	struct stat st;

	if (lstat(place, &st) < 0 && (kept_is_tie(name) || stat(name, &st) == 0))
		(void)write_folder_record(name, place); /* another job may be faster */
	marks_follow_link(place);
	v.identity = kept_is_tie(name) ? 0 : marks_identify(place);
	if (stat(place, &st) < 0)
		return marks_is_replacing(place) ? v : (struct job_volume){ 0 };
	v.is_foreign = !S_ISDIR(st.st_mode);
	v.root = v.is_foreign ? NULL : place;
	return v;
}

struct strings folders_names(void)
{
	struct arena *a = &job_state.arena;
	const struct list *marks = &job_state.order.what->marks;
	struct strings all = { 0 };
	DIR *folder = opendir(records);
	struct errmsg ignored;

	for (uint32_t i = 0; i < marks->count; i++) {
		if (kept_path(LIST_AT(marks, struct volume_mark, i)->name))
			all = strings_with(a, &all, LIST_AT(marks, struct volume_mark, i)->name);
	}
	if (!folder)
		return all;
	for (const struct dirent *e = readdir(folder); e; e = readdir(folder)) {
		struct buf name;

		buf_init(&name, FILE_PATH_MAX);
		if (file_read(arena_printf(a, "%s/%s/name", records, e->d_name), FILE_PATH_MAX - 1,
			      &name, &ignored) == 0 &&
		    kept_path(buf_str(&name)) && !strings_have(&all, buf_str(&name)))
			all = strings_with(a, &all, arena_str(a, buf_slice(&name)));
		buf_done(&name);
	}
	closedir(folder);
	return all;
}

int folders_is_user(const struct json *container, const char *name)
{
	const struct json *m = json_first(json_get(container, "Mounts"));

	while (m && !kept_is_within(json_text(&job_state.arena, m, "Source"), name))
		m = json_next(m);
	return m != NULL;
}

void folders_create(const char *name)
{
	struct errmsg why;

	if (!folders_find(name).exists && file_mkdirs(kept_path(name), 0755, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

void folders_forget(const char *name)
{
	const char *place = path_in_record(name, "_data");

	marks_refuse_newer(place);
	if (!kept_is_tie(name) && unlink(place) < 0 && errno != ENOENT)
		job_check(-1, place);
	job_remove_tree(path_in_record(name, ""));
}

static void refuse_occupied(const char *name)
{
	const char *path = kept_path(name), *place = path_in_record(name, "_data");
	const struct transfer *x = job_state.order.what;

	if (kept_is_tie(name) && (!kept_is_volatile(path) || kept_is_within(path, "/tmp")) &&
	    access(path, F_OK) < 0)
		job_fail(ERR_IO, "its tasks use %s, which the target lacks: copy it there", path);
	if (kept_is_tie(name) || access(path, F_OK) < 0 || survey_is_empty(path))
		return;
	marks_follow_link(place);
	if (x->action != TRANSFER_RESTORE ||
	    (marks_read(place) != x->generation && !marks_is_replacing(place)))
		job_fail(ERR_EXISTS, "%s has files on the target: rename or remove it there", path);
}

void folders_begin(void)
{
	const struct transfer *x = job_state.order.what;
	const char *copies = job_state.folder, *slash = strrchr(copies, '/');
	char here[FILE_PATH_MAX];
	int arrives = x->action == TRANSFER_RESTORE ?
			      !slice_has_prefix(slice_of(x->slot), ARCHIVE_FOLDER) :
			      x->action == TRANSFER_FETCH && x->is_move;

	records = arena_printf(&job_state.arena, "%.*sfolders",
			       slash ? (int)(slash + 1 - copies) : 0, copies);
	if (*records != '/' && getcwd(here, sizeof(here)))
		records = arena_printf(&job_state.arena, "%s/%s", here, records);
	for (uint32_t i = 0; i < x->volumes.count && arrives; i++) {
		if (kept_path(x->volumes.items[i]))
			refuse_occupied(x->volumes.items[i]);
	}
}
