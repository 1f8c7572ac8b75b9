/* Implements failover_room.h. Disks are identified by their size, as in job/room.c. */
#include "applets/daemon/transfer/copies/failover_room.h"
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "applets/daemon/transfer/blocks/blocks.h"
#include "applets/daemon/transfer/capture/volume_reader.h"
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/restore/precopy.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/lib/model/persistent.h"
#include "base/path.h"

enum { MEGABYTE = 1 << 20 };

/* The disk to which a failover would write one volume. */
struct volume_disk {
	const char *path; /* a folder on it; nullptr: the volume needs no room, or we cannot tell */
	uint64_t size_bytes, left_bytes;
	uint64_t unit_bytes; /* the disk's allocation unit */
};

struct failover_room {
	struct job *job;
	uint64_t copies_disk_bytes; /* the size of the disk of DATA/copies */
	struct volume_disk *disks; /* one for each of the order's volumes */
};

/* ---- the room that is free ---- */

/* Returns the path to which a failover would write the volume's files, or nullptr. */
static const char *find_volume_path(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	const char *engine_dir = job->order.engine_dir;

	if (persistent_is_tie(name))
		return nullptr;
	if (persistent_path(name))
		return folders_find_outer(volumes, name) ? nullptr : persistent_path(name);
	if (!slice_of(engine_dir).len || access(engine_dir, F_OK) < 0)
		return nullptr;
	return arena_printf(&job->arena, "%s/volumes/%s/_data", engine_dir, name);
}

/* The path need not exist: a failover would create it in the nearest folder that does. */
static struct volume_disk measure_disk(struct job *job, const char *path)
{
	struct volume_disk disk = {};
	struct statvfs about;
	int fd = open(path, O_PATH | O_CLOEXEC);

	while (fd < 0 && strcmp(path, "/") != 0) {
		path = path_clean(&job->arena, path, SLICE(".."));
		fd = open(path, O_PATH | O_CLOEXEC);
	}
	if (fd < 0)
		return disk;
	if (fstatvfs(fd, &about) == 0 && about.f_frsize)
		disk = (struct volume_disk){ path, (uint64_t)about.f_blocks * about.f_frsize,
					     room_left(job, fd), about.f_frsize };
	close(fd);
	return disk;
}

const struct failover_room *failover_room_measure(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const struct strings *names = &job->order.what->volumes;
	struct failover_room *room = arena_new(&job->arena, sizeof(*room));

	room->job = job;
	room->copies_disk_bytes = measure_disk(job, job->folder).size_bytes;
	room->disks = arena_array(&job->arena, names->count, sizeof(*room->disks));
	for (uint32_t i = 0; i < names->count; i++) {
		const char *path = find_volume_path(volumes, names->items[i]);

		/* Skip a volume that a move has begun to unpack, because a failover would reuse
		 * those files. */
		if (path && *path == '/' && !precopy_has_begun(job, i))
			room->disks[i] = measure_disk(job, path);
	}
	return room;
}

/* ---- the room that is needed ---- */

/* Returns the disk space for a file's data. Whole blocks of zeros need none, because they become
 * holes. */
static uint64_t count_file_bytes(const struct manifest_entry *e, const char *zeros_hash)
{
	uint64_t bytes = e->numbers[ENTRY_SIZE];

	for (struct slice rest = e->data; rest.len;) {
		const size_t before = rest.len;
		const char *hash = blocks_next_hash(&rest);
		const uint64_t run_bytes =
			(uint64_t)((before - rest.len) / SHA256_LEN) * MANIFEST_BLOCK;

		if (memcmp(hash, zeros_hash, SHA256_LEN) == 0)
			bytes -= run_bytes < bytes ? run_bytes : bytes;
	}
	return bytes;
}

/* Returns the disk space for an entry. `links` records the hard-linked files seen so far, so that
 * each is counted once. */
static uint64_t count_entry_bytes(const struct manifest_entry *e, uint64_t unit_bytes,
				  const char *zeros_hash, struct append_map *links)
{
	uint8_t key[SHA256_LEN];

	if (!S_ISREG(e->numbers[ENTRY_MODE]))
		return S_ISDIR(e->numbers[ENTRY_MODE]) ? unit_bytes : 0;
	const struct slice file = manifest_link_key(e, key);

	if (file.len && append_map_add(links, file)->number++)
		return 0;
	return (count_file_bytes(e, zeros_hash) + unit_bytes - 1) / unit_bytes * unit_bytes;
}

/* Returns the first of the order's disks that has this volume, or nullptr. */
static const struct volume_disk *find_disk(const struct failover_room *room, struct slice name)
{
	const struct strings *names = &room->job->order.what->volumes;
	const struct volume_disk *first = room->disks;
	uint32_t i = 0;

	while (i < names->count && !slice_is(name, names->items[i]))
		i++;
	if (i == names->count || !room->disks[i].path)
		return nullptr;
	while (!first->path || first->size_bytes != room->disks[i].size_bytes)
		first++;
	return first;
}

/* Returns the bytes for each of room->disks; volumes on the same disk count for the first. */
static const uint64_t *count_needs(const struct failover_room *room, struct slice manifest)
{
	struct job *job = room->job;
	uint64_t *needs = arena_array(&job->arena, job->order.what->volumes.count, sizeof(*needs));
	struct manifest_reader r = blocks_reader(manifest);
	const struct volume_disk *disk = nullptr;
	struct append_map links = {};
	char zeros_hash[SHA256_LEN];
	struct manifest_entry e;

	manifest_hash(volume_reader_zeros(), zeros_hash);
	while (blocks_next(&r, &e)) {
		if (!e.numbers[ENTRY_DEPTH])
			disk = find_disk(room, e.name);
		if (disk)
			needs[disk - room->disks] +=
				count_entry_bytes(&e, disk->unit_bytes, zeros_hash, &links);
	}
	append_map_done(&links);
	return needs;
}

const char *failover_room_explain(const struct failover_room *room, struct blocks *blocks,
				  struct slice manifest)
{
	const uint64_t *needs = count_needs(room, manifest);

	for (uint32_t i = 0; i < room->job->order.what->volumes.count; i++) {
		const struct volume_disk *disk = &room->disks[i];
		const uint64_t left_bytes = disk->size_bytes == room->copies_disk_bytes ?
						    blocks_room(blocks) :
						    disk->left_bytes;

		if (needs[i] > left_bytes)
			return arena_printf(&room->job->arena,
					    "unpacking the copy needs %ju MB, but only %ju MB are "
					    "available: make room there on the disk of %s",
					    (needs[i] + MEGABYTE - 1) / MEGABYTE,
					    left_bytes / MEGABYTE, disk->path);
	}
	return nullptr;
}

void failover_room_require(const struct failover_room *room, struct blocks *blocks,
			   struct slice manifest)
{
	const char *why = room ? failover_room_explain(room, blocks, manifest) : nullptr;

	if (why)
		job_fail(ERR_FULL, "%s", why);
}
