/*
 * Backups. Uses the input as a whole file, sealed with the seeds' key; and as the content of a file
 * of each format that this program seals. Each must be refused or locked, or a manager must run
 * from it and its state must be readable to the end.
 */
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
#include "applets/backup/backup.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct seal_key key = { { 1 } };

static ssize_t read_file(void *context, int fd, void *bytes, size_t n, uint64_t offset)
{
	(void)context;
	return pread(fd, bytes, n, (off_t)offset);
}

static ssize_t write_fuzz_file(void *context, int fd, const void *bytes, size_t n, uint64_t offset)
{
	(void)context;
	return pwrite(fd, bytes, n, (off_t)offset);
}

static const struct folder_ops ops = { .read = read_file, .write = write_fuzz_file };

static void try_backup(const struct sealed_place *place)
{
	static struct backup b;
	struct slice piece = { .len = 1 };
	struct arena a;

	arena_init(&a);
	if (backup_open(&b, place, &key, &a, NULL) == 0) {
		for (uint64_t at = 0; piece.len && !b.copy.count; at += piece.len)
			fuzz_require(backup_read_state(&b, at, &piece, NULL) == 0);
		fuzz_require(*b.seen.node_id);
		fuzz_require(b.seen.is_locked || (b.seen.index > 0 && *b.seen.swarm_id));
		backup_close(&b);
	}
	arena_done(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct sealed_writer w;
	struct slice bytes = { (const char *)data, size };
	struct sealed_place place = { .name = "input" };
	struct folder folder;

	folder_open_with(&folder, &ops, NULL, "folder");
	place.folder = &folder;
	place.fd = memfd_create("backup", 0);
	fuzz_require(place.fd >= 0 && pwrite(place.fd, data, size, 0) == (ssize_t)size);
	try_backup(&place);
	for (int i = 0; i < 2; i++) {
		fuzz_require(ftruncate(place.fd, 0) == 0);
		sealed_begin(&w, i ? &folder_copy_kind : &backup_kind, &place, &key, 1);
		(void)sealed_put(&w, bytes);
		fuzz_require(sealed_finish(&w, NULL) == 0);
		try_backup(&place);
	}
	close(place.fd);
	return 0;
}
