/* The manager's log through storage.h, on a disk that fails. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "applets/daemon/store/storage.h"
#include "disk_fake.h"
#include "unit.h"

struct news {
	int failed;
	char why[512];
};

static void note_storage_event(void *context, struct event *ev)
{
	struct news *news = context;

	if (ev->kind != EVENT_WAL_FAILED)
		return;
	news->failed++;
	snprintf(news->why, sizeof(news->why), "%.*s", SLICE_ARGS(ev->wal_failed.why));
}

static struct storage s;
static struct disk disk;

static void storage_open(struct news *news)
{
	static const struct seal_key key = { { 3, 1, 4 } };
	struct errmsg msg = { { 0 } };

	disk_fake_init(&disk);
	s = (struct storage){ .folder = &disk.folder, .key = &key, .context = news,
			      .deliver = note_storage_event };
	CHECK_INT(wal_open(&s.wal, &(struct wal_config){ .folder = &disk.folder, .key = &key,
							 .segment_bytes = 2048 }, &msg), 0);
}

static void storage_close(void)
{
	wal_close(&s.wal);
	storage_done(&s);
	disk_fake_done(&disk);
}

/* Appends and syncs records until the operation with that number has failed. */
static void fail_storage_at(int operation, struct news *news)
{
	char body[300] = "";

	storage_open(news);
	disk.fail_at = disk.calls + operation;
	disk.fail_errno = ENOSPC;
	for (uint64_t record = 1; record < 50 && !news->failed; record++) {
		storage_append(&s, &(struct effect_wal_append){ record, { body, sizeof(body) } });
		if (storage_sync_begin(&s) > 0)
			storage_sync_end(&s, wal_flush(&s.wal));
	}
	if (news->failed)
		CHECK(strstr(news->why, disk.folder.path) != NULL);
	storage_close();
}

TEST(the_manager_hears_which_file_could_not_be_written)
{
	int failed = 0;

	for (int operation = 0; operation < 60 && !unit_failed(); operation++) {
		struct news news = { 0 };

		fail_storage_at(operation, &news);
		failed += news.failed;
	}
	CHECK(failed > 20);
}

/* A thread calls wal_flush and storage_publish, the event loop all other functions. A sync may take
 * seconds, and without the loop there are no heartbeats. */
TEST(only_the_threads_wait_for_the_disk)
{
	struct effect_snapshot_store piece = { .index = 39, .more = 1, .wal_keep = 40 };
	struct news news = { 0 };
	char body[300] = "";
	int before = 0;

	storage_open(&news);
	for (uint64_t record = 1; record < 40; record++) {
		before = disk.syncs;
		storage_append(&s, &(struct effect_wal_append){ record, { body, sizeof(body) } });
		CHECK_INT(storage_sync_begin(&s), 1);
		CHECK_INT(disk.syncs, before);
		CHECK_INT(wal_flush(&s.wal), 0);
		before = disk.syncs;
		storage_sync_end(&s, 0);
		CHECK_INT(disk.syncs, before);
	}
	CHECK(s.wal.file_count > 3);
	for (piece.offset = 0; piece.offset < 3; piece.offset++) {
		piece.body = (struct slice){ body, 1 };
		piece.more = piece.offset < 2;
		CHECK_INT(storage_store(&s, &piece), !piece.more);
	}
	CHECK_INT(disk.syncs, before);
	CHECK_INT(storage_publish(&s), 0);
	before = disk.syncs;
	storage_stored(&s, 0);
	CHECK_INT(s.wal.file_count, 1);		/* the snapshot covers the others */
	CHECK_INT(disk.syncs, before);
	CHECK_INT(news.failed, 0);
	storage_close();
}
