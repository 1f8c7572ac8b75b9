/* An autonomous node's file: its golden bytes, damage, power cuts, a full disk, and the wipe. */
#include <errno.h>
#include <string.h>
#include "applets/daemon/store/assignment_file.h"
#include "disk_fake.h"
#include "golden.h"
#include "unit.h"

static const struct seal_key master = { { 1 } };
static const char *const names[] = { "assignments", "assignments.key" };
static struct disk disk;

static int store_text(const char *text)
{
	return assignment_file_write(&disk.folder, &master, slice_of(text), NULL);
}

/* Returns 1 if the file has this text, 0 if it has another, or the error. */
static int has_stored_text(const char *text)
{
	struct buf out;

	buf_init(&out, GOLDEN_MAX);
	const int err = assignment_file_read(&disk.folder, &master, &out, NULL);
	const int is_same = slice_is(buf_slice(&out), text);

	buf_done(&out);
	return err < 0 ? err : is_same;
}

static void replace_stored_file(const char *name, struct slice bytes)
{
	const int fd = folder_create(&disk.folder, name, NULL);

	CHECK_INT(folder_write_at(&disk.folder, fd, bytes.data, bytes.len, 0), 0);
	CHECK_INT(folder_publish(&disk.folder, fd, name, NULL), 0);
	folder_file_close(&disk.folder, fd);
}

TEST(the_golden_assignments_open)
{
	static const char *const golden[] = { "level-3/assignments", "level-3/assignments.key" };
	const char *text = golden_read("level-3/assignments.txt").data;

	disk_fake_init(&disk);
	CHECK_INT(store_text(text), 0);
	for (int i = 0; i < 2; i++) {
		const struct disk_content *c = disk_fake_file(&disk, names[i]);

		replace_stored_file(names[i],
				    golden_keep(golden[i], (struct slice){ c->bytes, c->size }));
	}
	CHECK_INT(has_stored_text(text), 1);
	disk_fake_done(&disk);
}

TEST(each_changed_or_missing_byte_of_the_assignments_is_damage)
{
	disk_fake_init(&disk);
	CHECK_INT(store_text("orders"), 0);
	for (int i = 0; i < 2; i++) {
		struct disk_content *c = disk_fake_file(&disk, names[i]);
		const size_t size = c->size;

		for (size_t at = 0; at < size; at++) {
			c->bytes[at] ^= 1;
			CHECK_INT(has_stored_text("orders"), ERR_CORRUPT);
			c->bytes[at] ^= 1;
			c->size = at;
			CHECK_INT(has_stored_text("orders"), ERR_CORRUPT);
			c->size = size;
		}
	}
	disk_fake_done(&disk);
}

TEST(a_power_cut_leaves_the_old_assignments_or_the_new)
{
	for (uint32_t seed = 0; seed < 400; seed++) {
		const char *old = seed % 2 ? "old" : "";

		disk_fake_init(&disk);
		CHECK_INT(store_text(old), 0);
		disk.fail_at = disk.calls + (int)(seed / 2 % 20);
		disk.fail_errno = EIO;
		disk.dead = 1;
		const int err = store_text("new");

		disk_fake_crash(&disk, DISK_MIX, seed);
		CHECK(has_stored_text("new") == 1 || (err < 0 && has_stored_text(old) == 1));
		disk_fake_done(&disk);
	}
}

TEST(a_full_disk_keeps_no_outdated_assignments)
{
	disk_fake_init(&disk);
	CHECK_INT(store_text("old"), 0);
	disk.full = 1;
	CHECK_INT(store_text("new"), ERR_FULL);
	CHECK_INT(disk_fake_count(&disk, "assignments", NULL), 0);
	disk_fake_done(&disk);
}

TEST(a_wipe_overwrites_the_key_of_the_assignments)
{
	char salt[SEAL_SALT_LEN];

	disk_fake_init(&disk);
	CHECK_INT(store_text("secrets"), 0);
	memcpy(salt, disk_fake_file(&disk, names[1])->bytes, sizeof(salt));
	CHECK_INT(store_text(""), 0);
	CHECK_INT(disk_fake_count(&disk, "assignments", NULL), 0);
	for (const struct disk_inode *n = disk.inodes; n < disk.inodes + DISK_INODES; n++)
		CHECK(n->safe.size != sizeof(salt) ||
		      memcmp(n->safe.bytes, salt, sizeof(salt)) != 0);
	disk_fake_done(&disk);
}
