/* Implements room.h. */
#include "applets/daemon/transfer/job/room.h"
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include "applets/daemon/store/wal.h"
#include "applets/daemon/transfer/job/job.h"
#include "io/dir.h"

enum {
	MB = 1 << 20,
	RESERVE_PART = 20,
	RESERVE_MAX = 256 * MB,
	/* The Raft log grows to about LOG_BYTES between two snapshots. Room is left for the rest of
	 * that growth, and for at least LOG_GROWTH_MIN, because a log of any size may begin a
	 * segment and prepare the next. That room never exceeds a quarter of the disk. */
	LOG_BYTES = 5 * WAL_SEGMENT_BYTES,
	LOG_PART = 4,
	LOG_GROWTH_MIN = 2 * WAL_SEGMENT_BYTES,
};

static uint64_t smaller_of(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

void room_init(struct job *job)
{
	const char *copies = job->folder;
	const char *slash = strrchr(copies, '/');
	const char *raft = arena_printf(&job->arena, "%.*sraft",
					slash ? (int)(slash + 1 - copies) : 0, copies);
	uint64_t log_bytes = 0;
	uint64_t snapshot_bytes = 0;
	struct statvfs disk;

	for (struct dir d = dir_open(raft); dir_next(&d);) {
		struct stat st;

		if (fstatat(d.fd, d.name, &st, 0) < 0)
			continue;
		if (slice_has_prefix(slice_of(d.name), "wal-"))
			log_bytes += (uint64_t)st.st_size;
		else if (slice_has_prefix(slice_of(d.name), "snapshot-"))
			snapshot_bytes += (uint64_t)st.st_size;
	}
	if (log_bytes + snapshot_bytes > 0 && statvfs(raft, &disk) == 0) {
		uint64_t growth = LOG_BYTES - smaller_of(log_bytes, LOG_BYTES - LOG_GROWTH_MIN);

		job->manager_disk_bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
		job->manager_reserve_bytes =
			smaller_of(growth, job->manager_disk_bytes / LOG_PART) + 2 * snapshot_bytes;
	}
}

uint64_t room_left(struct job *job, int fd)
{
	struct statvfs disk;
	uint64_t size;
	uint64_t free_bytes;
	uint64_t reserve;

	if (fstatvfs(fd, &disk) < 0 || !disk.f_blocks)
		return UINT64_MAX;
	if (disk.f_favail < disk.f_files / RESERVE_PART)
		return 0;
	size = (uint64_t)disk.f_blocks * disk.f_frsize;
	free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
	reserve = smaller_of(size / RESERVE_PART, RESERVE_MAX);
	if (size == job->manager_disk_bytes)
		reserve += job->manager_reserve_bytes;
	return free_bytes - smaller_of(reserve, free_bytes);
}

const char *room_name_owner(struct job *job)
{
	const enum transfer_action action = job->order.what->action;

	if (action == TRANSFER_EXPORT || action == TRANSFER_STAGE || action == TRANSFER_RELEASE ||
	    job->order.what->backup)
		return "node's";
	return action == TRANSFER_SEND ? "sender's" : "receiver's";
}

void room_refuse(struct job *job, uint64_t needed_bytes, uint64_t left_bytes)
{
	if (!needed_bytes)
		job_fail(ERR_FULL,
			 "the %s disk is almost full: the copy needs more than the %ju MB that are "
			 "available; make room on the disk of %s",
			 room_name_owner(job), left_bytes / MB, job->folder);
	job_fail(ERR_FULL,
		 "the %s disk is almost full: the copy needs %ju MB, but only %ju MB are "
		 "available; make room on the disk of %s",
		 room_name_owner(job), (needed_bytes + MB - 1) / MB, left_bytes / MB, job->folder);
}

void room_require(struct job *job, int fd, uint64_t bytes)
{
	uint64_t left_bytes = room_left(job, fd);

	if (bytes > left_bytes)
		room_refuse(job, bytes, left_bytes);
}

void job_check_room(struct job *job, int fd)
{
	if (!job->may_use_reserve && !room_left(job, fd))
		job_fail(ERR_FULL, "the %s disk is almost full", room_name_owner(job));
}
