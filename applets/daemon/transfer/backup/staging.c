/* Implements staging.h. */
#include "applets/daemon/transfer/backup/staging.h"
#include <fcntl.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/staging_pool.h"
#include "applets/daemon/transfer/manifest/manifest_index.h"
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/restore/mirror.h"
#include "base/bytes.h"
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/model/volume.h"

enum { KEPT_S = 7 * 86400 };

const char *staging_keep(struct job *job, const char *kind, const char *name)
{
	const struct timespec until = { .tv_sec = time(NULL) + KEPT_S };
	char id[ID_LEN + 1];
	struct errmsg why;

	volume_id(name, id);
	(void)mkdir(job->folder, 0700); /* it may exist */
	selinux_open_to_engine(job->folder);
	const char *folder = arena_printf(&job->arena, "%s/%s.%s", job->folder, kind, id);
	const int err = file_mkdirs(arena_printf(&job->arena, "%s/own", folder), 0700, &why);

	if (err < 0)
		job_fail(err, "%s", why.text);
	job_check(utimensat(AT_FDCWD, folder, (struct timespec[]){ until, until }, 0), folder);
	return folder;
}

bool staging_is_whole(struct job *job, const char *folder)
{
	return access(arena_printf(&job->arena, "%s/" STORED_COPY, folder), F_OK) == 0;
}

struct reflink_probe {
	struct job *job;
	int staging_fd;
	int has_worked;
};

/* Ends the walk at the first file with content. */
static int try_reflink(void *context, const struct dir_entry *e)
{
	struct reflink_probe *probe = context;

	if (container_mounts_find(probe->job, e->folder_fd, e->name))
		return DIR_SKIP;
	if (e->error || !S_ISREG(e->st.st_mode) || !e->st.st_size)
		return 0;
	const int from = openat(e->folder_fd, e->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
	const int to = openat(probe->staging_fd, ".", O_WRONLY | O_TMPFILE, 0600);

	probe->has_worked = from >= 0 && to >= 0 && ioctl(to, STAGING_POOL_REFLINK, from) == 0;
	if (from >= 0)
		close(from);
	if (to >= 0)
		close(to);
	return 1;
}

bool staging_has_room(struct job *job, const char *folder, const char *root,
		      uint64_t *planned_bytes)
{
	const int fd = job_check(open(folder, O_RDONLY | O_DIRECTORY), folder);
	const uint64_t left_bytes = room_left(job, fd);
	struct reflink_probe probe = { job, fd, .has_worked = 0 };

	(void)dir_walk(root, DIR_FOLLOW_TOP, try_reflink, &probe); /* the probe has the result */
	close(fd);
	if (probe.has_worked || left_bytes == UINT64_MAX)
		return true;
	const uint64_t needed_bytes = measure_bytes(job, root);
	const uint64_t present_bytes = measure_bytes(job, folder);

	if (2 * needed_bytes + *planned_bytes > left_bytes + present_bytes)
		return false;
	if (needed_bytes > present_bytes)
		*planned_bytes += needed_bytes - present_bytes;
	return true;
}

/* Opens the folder of a volume's staging copy, creating it if needed, and locks it until the job
 * ends. */
static void open_volume_staging(struct job *job, struct staging *c, const char *folder)
{
	c->folder = folder;
	(void)mkdir(folder, 0700); /* the folder, and `pool` below, may already exist */
	c->fd = job_check(open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW), folder);
	job_check(flock(c->fd, LOCK_EX), folder);
	(void)mkdirat(c->fd, "pool", 0700);
	c->pool = job_check(openat(c->fd, "pool", O_RDONLY), folder);
	c->old = manifest_file_read(job, arena_printf(&job->arena, "%s/" STORED_COPY, folder));
	if (c->old.is_whole)
		job_check(unlinkat(c->fd, STORED_COPY, 0), folder);
	else
		job_remove_tree(arena_printf(&job->arena, "%s/tree", folder));
	job_check(fsync(c->fd), folder);
}

static void sweep_staging_pool(const struct staging *c, const struct manifest_index *all,
			       uint32_t volume)
{
	struct dir d = dir_open_at(c->pool, ".");
	struct manifest_entry e;
	uint64_t inode;

	while (dir_next(&d)) {
		if (slice_to_u64(slice_of(d.name), UINT64_MAX, &inode) == 0 &&
		    (manifest_index_find(all, volume, inode, &e) == HASH_INDEX_NONE ||
		     !S_ISREG(e.numbers[ENTRY_MODE])))
			job_check(unlinkat(c->pool, d.name, 0), c->folder);
	}
	job_check(dir_close(&d), c->folder);
	close(c->pool);
}

static void finish_volume_staging(struct blocks *blocks, struct staging *c,
				  const struct manifest_index *all, uint32_t volume)
{
	struct buf own;

	buf_init(&own, MANIFEST_MAX);
	buf_add_uint(&own, MANIFEST_HEAD, 0);
	manifest_append(&own, manifest_index_tree(all, volume));
	const char *tree = arena_printf(&blocks->job->arena, "%s/tree", c->folder);
	const char *warning = mirror_write(blocks, tree, blocks_reader(buf_slice(&own)),
					   c->old.manifest, c->pool);

	if (warning)
		job_fail(ERR_IO, "in the backup, %s", warning);
	sweep_staging_pool(c, all, volume);
	manifest_file_write(c->fd, STORED_COPY, buf_slice(&own));
	manifest_file_done(&c->old);
	buf_done(&own);
}

void staging_volumes(struct capture *capture, const char *const *folders,
		     const struct capture_pause *pause)
{
	struct job *job = capture->job;
	const struct strings *names = &job->order.what->volumes;
	struct manifest_index all;
	struct buf old;

	buf_init(&old, MANIFEST_MAX);
	buf_add_uint(&old, MANIFEST_HEAD, 0);
	capture->stagings = arena_array(&job->arena, names->count, sizeof(*capture->stagings));
	for (capture->staging_count = 0; capture->staging_count < names->count;
	     capture->staging_count++) {
		open_volume_staging(job, &capture->stagings[capture->staging_count],
				    folders[capture->staging_count]);
		manifest_append(&old,
				slice_skip(capture->stagings[capture->staging_count].old.manifest,
					   MANIFEST_HEAD));
	}
	if (manifest_index_init(&all, capture_with(capture, buf_slice(&old), pause)) < 0)
		job_fail(ERR_CORRUPT, "invalid manifest");
	for (uint32_t i = 0; i < names->count; i++)
		finish_volume_staging(capture->blocks, &capture->stagings[i], &all,
				      manifest_index_volume(&all, names->items[i]));
	manifest_index_done(&all);
	buf_done(&old);
}
