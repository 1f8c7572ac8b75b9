/* Implements measure.h. Containers may change their files while a folder is being measured. */
#include "applets/daemon/transfer/job/measure.h"
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include "applets/daemon/transfer/job/job.h"
#include "base/timefmt.h"
#include "io/dir.h"
#include "applets/lib/model/volume.h"

enum { STAT_BLOCK = 512 };

bool measure_is_no_data(int fd, const char *name)
{
	if (strcmp(name, "lost+found") != 0)
		return strcmp(name, OLD_DATA_FOLDER) == 0;
	struct dir d = dir_open_at(fd, name);
	const int has_name = dir_next(&d);

	return dir_close(&d) == 0 && !has_name;
}

bool measure_is_empty(const char *path)
{
	struct dir d = dir_open(path);
	bool has_data = false;

	while (!has_data && dir_next(&d))
		has_data = !measure_is_no_data(d.fd, d.name);
	return dir_close(&d) == 0 && !has_data;
}

struct measured {
	struct job *job;
	uint64_t bytes;
};

/* Adds one file or folder to the measured size. The size is an estimate, so an unreadable subfolder
 * is left out; an unreadable top folder ends the walk. */
static int add_entry_bytes(void *context, const struct dir_entry *e)
{
	const struct stat *st = &e->st;
	struct measured *m = context;

	if (container_mounts_find(m->job, e->folder_fd, e->name) ||
	    strcmp(e->name, OLD_DATA_FOLDER) == 0)
		return DIR_SKIP;
	if (!e->depth && !S_ISREG(st->st_mode))
		return e->error || !S_ISDIR(st->st_mode);
	m->bytes += (uint64_t)st->st_blocks * STAT_BLOCK /
		    (S_ISDIR(st->st_mode) || !st->st_nlink ? 1 : st->st_nlink);
	return e->error == ENAMETOOLONG;
}

uint64_t *measure_folder(struct job *job, const char *path)
{
	struct measured *m = arena_new(&job->arena, sizeof(*m));

	m->job = job;
	return dir_walk(path, DIR_FOLLOW_TOP, add_entry_bytes, m) ? NULL : &m->bytes;
}

static int is_entry_newer(void *context, const struct dir_entry *e)
{
	const int64_t changed_ns = e->st.st_ctim.tv_sec * SECOND_NS + e->st.st_ctim.tv_nsec;

	if (strcmp(e->name, OLD_DATA_FOLDER) == 0)
		return DIR_SKIP;
	return e->error || (e->depth ? changed_ns > *(int64_t *)context : !S_ISDIR(e->st.st_mode));
}

int measure_is_newer(const char *path, int64_t since_ns)
{
	return dir_walk(path, DIR_FOLLOW_TOP, is_entry_newer, &since_ns);
}

uint64_t measure_bytes(struct job *job, const char *path)
{
	const uint64_t *bytes = measure_folder(job, path);

	return bytes ? *bytes : 0;
}

void measure_add(struct job *job, struct list *sizes, const char *name, uint64_t bytes)
{
	struct session_holding h = { .name = name };

	if (!bytes || sizes->count == VOLUMES_OF_NODE_MAX)
		return;
	h.bytes = memcpy(arena_new(&job->arena, sizeof(bytes)), &bytes, sizeof(bytes));
	sizes->items = arena_grow(&job->arena, sizes->items, sizes->count, sizeof(h));
	*LIST_AT(sizes, struct session_holding, sizes->count++) = h;
}
