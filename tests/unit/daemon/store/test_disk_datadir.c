/* The data folder: recognised or refused, locked, and deleted by file names. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/store/datadir.h"
#include "io/entropy.h"
#include "io/file.h"
#include "scratch.h"
#include "unit.h"

/* The mode bits of a file. */
static unsigned file_mode(const char *path)
{
	struct stat st;

	return stat(path, &st) < 0 ? 0 : (unsigned)st.st_mode & 07777;
}

TEST(a_missing_folder_is_made_private_and_opens_again)
{
	static struct datadir d, again;
	char top[SCRATCH_PATH], path[2 * SCRATCH_PATH];
	struct errmsg msg = { { 0 } };
	struct seal_key key;

	scratch_make(top);
	snprintf(path, sizeof(path), "%s", scratch_file(top, "a/b"));
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK_INT(file_mode(path), 0700);
	CHECK_INT(file_mode(scratch_file(path, "key")), 0600);
	CHECK_INT(file_mode(scratch_file(path, "raft")), 0700);
	key = d.key;
	datadir_close(&d);
	CHECK(memcmp(&d.key, &key, sizeof(key)) != 0);
	CHECK_INT(datadir_open(&again, path, &msg), 0);
	CHECK(memcmp(&again.key, &key, sizeof(key)) == 0);
	datadir_close(&again);
	scratch_remove(top);
}

TEST(a_second_daemon_learns_who_uses_the_folder)
{
	static struct datadir d, second;
	char path[SCRATCH_PATH], pid[32];
	struct errmsg msg = { { 0 } };

	scratch_make(path);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK_INT(datadir_open(&second, path, &msg), ERR_LOCKED);
	snprintf(pid, sizeof(pid), "pid %ld", (long)getpid());
	CHECK(strstr(msg.text, path) && strstr(msg.text, pid));
	datadir_close(&d);
	CHECK_INT(datadir_open(&second, path, &msg), 0);
	datadir_close(&second);
	scratch_remove(path);
}

TEST(foreign_folders_are_refused_and_not_touched)
{
	static struct datadir d;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };

	scratch_make(path);
	scratch_write(scratch_file(path, "letters.txt"), "dear", 4);
	CHECK_INT(datadir_open(&d, path, &msg), ERR_INVALID);
	CHECK(strstr(msg.text, "letters.txt") && strstr(msg.text, "--data-dir"));
	CHECK_INT(scratch_count(path, "", NULL), 3);
	CHECK_INT(datadir_open(&d, scratch_file(path, "letters.txt"), &msg), ERR_INVALID);
	CHECK(strstr(msg.text, "not a folder") != NULL);
	scratch_remove(path);
}

/* The process ended while it created the folder: the next one starts again. */
TEST(a_making_that_broke_off_is_done_again)
{
	static struct datadir d;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };

	scratch_make(path);
	scratch_write(scratch_file(path, "key"), "short", 5);
	scratch_write(scratch_file(path, "lock"), "1", 1);
	scratch_write(scratch_file(path, "swarmbox.json.tmp"), "{", 1);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	datadir_close(&d);
	scratch_remove(path);
}

static void check_marker(const char *text, int expected)
{
	static struct datadir d;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };

	scratch_make(path);
	scratch_write(scratch_file(path, "key"), "12345678901234567890123456789012", 32);
	scratch_write(scratch_file(path, "swarmbox.json"), text, strlen(text));
	CHECK_INT(datadir_open(&d, path, &msg), expected);
	if (expected == 0)
		datadir_close(&d);
	else
		CHECK(strstr(msg.text, path) != NULL);
	scratch_remove(path);
}

TEST(marker_and_key_are_checked)
{
	static struct datadir d;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };

	check_marker("{\"DataFormat\":1}\n", 0);
	check_marker("{\"DataFormat\":1}", 0);
	check_marker("{\"DataFormat\":2}\n", 0);
	check_marker("{\"DataFormat\":3}\n", 0);
	check_marker("{\"DataFormat\":4}\n", 0);
	check_marker("{\"DataFormat\":5}\n", 0);
	check_marker("{\"DataFormat\":6}\n", 0);
	check_marker("{\"DataFormat\":7}\n", 0);
	check_marker("{\"DataFormat\":8}\n", 0);
	check_marker("{\"DataFormat\":9}\n", ERR_UNSUPPORTED);
	check_marker("{\"DataFormat\":0}\n", ERR_CORRUPT);
	check_marker("", ERR_CORRUPT);
	check_marker("{\"DataFormat\":}", ERR_CORRUPT);
	check_marker("{\"DataFormat\":1}}", ERR_CORRUPT);
	check_marker("nothing of ours", ERR_CORRUPT);
	scratch_make(path);
	scratch_write(scratch_file(path, "swarmbox.json"), "{\"DataFormat\":1}\n", 17);
	CHECK_INT(datadir_open(&d, path, &msg), ERR_CORRUPT);
	CHECK(strstr(msg.text, "key") && strstr(msg.text, "swarmbox init"));
	CHECK(strstr(msg.text, "move it away") && strstr(msg.text, "swarmbox join"));
	scratch_remove(path);
}

TEST(a_wipe_takes_our_files_and_leaves_others)
{
	static struct datadir d;
	char path[SCRATCH_PATH], raft[2 * SCRATCH_PATH];
	struct errmsg msg = { { 0 } };

	scratch_make(path);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	snprintf(raft, sizeof(raft), "%s", scratch_file(path, "raft"));
	scratch_write(scratch_file(raft, "wal-0000000000000001"), "x", 1);
	scratch_write(scratch_file(raft, "snapshot-0000000000000001.new"), "x", 1);
	scratch_write(scratch_file(path, "node.json"), "{}", 2);
	CHECK_INT(datadir_wipe(&d, &msg), 0);
	CHECK_INT(scratch_count(path, "", NULL), 2);
	datadir_close(&d);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	scratch_write(scratch_file(path, "mine"), "x", 1);
	scratch_write(scratch_file(raft, "mine"), "x", 1);
	CHECK_INT(datadir_wipe(&d, &msg), 0);
	datadir_close(&d);
	CHECK_INT(scratch_count(path, "", NULL), 4);
	CHECK_INT(scratch_count(raft, "", NULL), 3);
	scratch_remove(path);
}

TEST(a_new_node_begins_beside_what_outlives_the_last_one)
{
	static const char *const staying[] = { "folders", "copies", "offsite-recovery",
					       "lost+found", "docker-socket", "docker-socket.tmp" };
	static const char *const going[] = { "identity.tmp", "engine", "accept_ra", "swarmbox",
					     "assignments.key.new", "swarmbox.new.tmp" };
	static struct datadir d;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };

	scratch_make(path);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	for (size_t i = 0; i < sizeof(staying) / sizeof(*staying); i++)
		CHECK_INT(mkdir(scratch_file(path, staying[i]), 0700), 0);
	for (size_t i = 0; i < sizeof(going) / sizeof(*going); i++)
		scratch_write(scratch_file(path, going[i]), "x", 1);
	CHECK_INT(datadir_wipe(&d, &msg), 0);
	datadir_close(&d);
	CHECK_INT(datadir_begin(&d, path, &msg), 0);
	CHECK_INT(datadir_wipe(&d, &msg), 0);
	datadir_close(&d);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK_INT(datadir_wipe(&d, &msg), 0);
	datadir_close(&d);
	CHECK_INT(scratch_count(path, "", NULL), 2 + sizeof(staying) / sizeof(*staying));
	scratch_write(scratch_file(path, "folders.txt"), "x", 1);
	CHECK_INT(datadir_open(&d, path, &msg), ERR_INVALID);
	scratch_remove(path);
}

TEST(a_locked_folder_opens_with_its_unlock_key_alone)
{
	static const struct seal_key none;
	struct seal_key unlock = { "one key" }, other = { "another key" }, key;
	static struct datadir d;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };

	scratch_make(path);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK_INT(d.locked, 0);
	key = d.key;
	CHECK_INT(datadir_lock(&d, &unlock, &msg), 0);
	datadir_close(&d);
	CHECK_INT(file_mode(scratch_file(path, "key")), 0600);

	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK_INT(d.locked, 1);
	CHECK(memcmp(&d.key, &none, sizeof(none)) == 0);
	CHECK_INT(datadir_unlock(&d, &other, &msg), ERR_DENIED);
	CHECK_STR(msg.text, "invalid key provided");
	CHECK_INT(d.locked, 1);
	CHECK_INT(datadir_unlock(&d, &unlock, &msg), 0);
	CHECK_INT(d.locked, 0);
	CHECK(memcmp(&d.key, &key, sizeof(key)) == 0);

	/* With another unlock key; then without one. */
	CHECK_INT(datadir_lock(&d, &other, &msg), 0);
	datadir_close(&d);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK_INT(datadir_unlock(&d, &unlock, &msg), ERR_DENIED);
	CHECK_INT(datadir_unlock(&d, &other, &msg), 0);
	CHECK_INT(datadir_lock(&d, NULL, &msg), 0);
	datadir_close(&d);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK_INT(d.locked, 0);
	CHECK(memcmp(&d.key, &key, sizeof(key)) == 0);
	datadir_close(&d);
	scratch_remove(path);
}

TEST(old_key_files_are_overwritten)
{
	struct seal_key unlock = { "one key" };
	static struct datadir d;
	char path[SCRATCH_PATH], key[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };
	char *bytes;
	size_t n = 0;

	scratch_make(path);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	snprintf(key, sizeof(key), "%s", scratch_file(path, "key"));
	for (int i = 0; i < 3; i++) {		/* open, sealed, sealed again */
		CHECK_INT(link(key, scratch_file(path, "old")), 0);
		CHECK_INT(datadir_lock(&d, i < 2 ? &unlock : NULL, &msg), 0);
		bytes = scratch_read(scratch_file(path, "old"), &n);
		CHECK(bytes != NULL && n >= SEAL_KEY_LEN);
		for (size_t k = 0; k < n; k++)
			CHECK_INT(bytes[k], 0);
		free(bytes);
		CHECK_INT(unlink(scratch_file(path, "old")), 0);
	}
	bytes = scratch_read(key, &n);
	CHECK(n == SEAL_KEY_LEN && memcmp(bytes, d.key.bytes, n) == 0);
	free(bytes);
	datadir_close(&d);
	scratch_remove(path);
}

TEST(a_log_can_be_wiped_alone)
{
	static struct datadir d;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };

	scratch_make(path);
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK_INT(file_write(scratch_file(path, "raft/wal-1"), SLICE("x"), 0600, FILE_VOLATILE,
			     &msg), 0);
	CHECK_INT(datadir_wipe_log(&d, &msg), 0);
	CHECK_INT(file_mode(scratch_file(path, "raft/wal-1")), 0);
	CHECK_INT(file_mode(scratch_file(path, "key")), 0600);
	datadir_close(&d);
	scratch_remove(path);
}

TEST(entropy_differs)
{
	unsigned char a[300] = { 0 }, b[300] = { 0 };

	entropy_fill(a, sizeof(a));
	entropy_fill(b, sizeof(b));
	CHECK(memcmp(a, b, sizeof(a)) != 0);
	CHECK(memcmp(a + 268, b + 268, 32) != 0);
}

/* Filled with files of another folder; valid only when it is finished. */
TEST(a_folder_that_is_filled_counts_when_it_is_finished)
{
	static struct datadir d, other;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };
	struct seal_key key;

	scratch_make(path);
	CHECK_INT(datadir_begin(&d, path, &msg), 0);
	key = d.key;
	CHECK_INT(scratch_count(path, "key", NULL), 0);
	CHECK_INT(datadir_open(&other, path, &msg), ERR_INVALID);	/* contains raft/ */
	CHECK_INT(datadir_begin(&other, path, &msg), ERR_INVALID);
	CHECK_INT(file_mode(scratch_file(path, "raft")), 0700);
	CHECK_INT(datadir_finish(&d, &msg), 0);
	datadir_close(&d);
	CHECK_INT(datadir_begin(&d, path, &msg), ERR_EXISTS);
	CHECK(strstr(msg.text, path) && strstr(msg.text, "--data-dir"));
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK(memcmp(&d.key, &key, sizeof(key)) == 0);
	CHECK_INT(datadir_begin(&other, path, &msg), ERR_LOCKED);
	/* It can be deleted like any other folder. */
	CHECK_INT(datadir_wipe(&d, &msg), 0);
	datadir_close(&d);
	CHECK_INT(scratch_count(path, "", NULL), 2);
	scratch_remove(path);
}

TEST(an_unfinished_folder_is_wiped_completely)
{
	static struct datadir d;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };

	scratch_make(path);
	CHECK_INT(datadir_begin(&d, path, &msg), 0);
	scratch_write(scratch_file(path, "raft/wal-0000000000000001"), "x", 1);
	scratch_write(scratch_file(path, "identity"), "x", 1);
	CHECK_INT(datadir_wipe(&d, &msg), 0);
	datadir_close(&d);
	CHECK_INT(scratch_count(path, "", NULL), 2);
	CHECK_INT(datadir_begin(&d, path, &msg), 0);
	datadir_close(&d);
	scratch_remove(path);
}

TEST(a_reader_changes_nothing_and_sees_who_uses_the_folder)
{
	static struct datadir d, reader;
	char path[SCRATCH_PATH];
	struct errmsg msg = { { 0 } };
	int fd;

	scratch_make(path);
	CHECK_INT(datadir_look(&reader, path, &msg), ERR_NOT_FOUND);
	CHECK_INT(datadir_look(&reader, scratch_file(path, "none"), &msg), ERR_NOT_FOUND);
	CHECK_INT(scratch_count(path, "", NULL), 2);	/* . and .. */
	CHECK_INT(datadir_open(&d, path, &msg), 0);
	CHECK_INT(datadir_look(&reader, path, &msg), 0);
	CHECK_INT(reader.in_use, 1);
	CHECK(memcmp(&reader.key, &d.key, sizeof(d.key)) == 0);
	datadir_close(&reader);
	datadir_close(&d);
	CHECK_INT(datadir_look(&reader, path, &msg), 0);
	CHECK_INT(reader.in_use, 0);
	fd = folder_create(&reader.raft, "file", &msg);
	CHECK(fd >= 0 && folder_write_at(&reader.raft, fd, "x", 1, 0) == 0);
	CHECK_INT(folder_publish(&reader.raft, fd, "file", &msg), 0);
	folder_file_close(&reader.raft, fd);
	CHECK_INT(scratch_count(scratch_file(path, "raft"), "", NULL), 2);
	CHECK_INT(datadir_open(&d, path, &msg), ERR_LOCKED);
	datadir_close(&reader);
	scratch_remove(path);
}
