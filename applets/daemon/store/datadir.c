/*
 * Implements datadir.h. A new folder gets its marker last. Without the marker, its content is not
 * trusted, and only files that an interrupted creation may have left behind are overwritten.
 */
#include "applets/daemon/store/datadir.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/entropy.h"
#include "applets/lib/model/level.h"

#define MARKER "swarmbox.json"
#define MARKER_HEAD "{\"DataFormat\":"
/* The first bytes of a locked key file. A salt follows, and then the key, sealed with a key derived
 * from the salt and the unlock key. An unlocked key file contains only the key itself. */
#define LOCKED "SWBXLOCK"
#define LOCKED_PURPOSE "swarmbox data folder key"

enum entry_life {
	LIFE_NODE,	/* datadir_wipe removes it; no new node begins beside it */
	LIFE_CREATION,	/* datadir_wipe removes it; an interrupted creation may leave it behind */
	LIFE_HOST,	/* it may outlive the node, and the next node begins beside it */
};

/* All entries but raft/, in the order of their removal: without the key, nothing else can be read.
 * The lock goes last. */
static const struct {
	const char *name;
	enum entry_life life;
} entries[] = {
	{ "key", LIFE_CREATION },
	{ DATADIR_IDENTITY, LIFE_NODE },
	{ DATADIR_NODE, LIFE_NODE },
	{ DATADIR_ENGINE, LIFE_NODE },
	{ DATADIR_ADVERTS, LIFE_NODE },
	{ DATADIR_ASSIGNMENTS, LIFE_NODE },
	{ DATADIR_ASSIGNMENTS_KEY, LIFE_NODE },
	{ DATADIR_CONFIRMATIONS, LIFE_NODE },
	{ DATADIR_PROGRAM ".base", LIFE_NODE },
	{ DATADIR_PROGRAM, LIFE_NODE },
	{ DATADIR_PROGRAM ".new", LIFE_NODE },
	{ DATADIR_PROGRAM ".failed", LIFE_NODE },
	{ MARKER, LIFE_CREATION },
	{ "lock", LIFE_CREATION },
	{ DATADIR_DOCKER_SOCKET, LIFE_HOST },
	{ DATADIR_RECOVERY, LIFE_HOST },
	{ DATADIR_FOLDERS, LIFE_HOST },	/* marks stay with their data, as those of volumes do */
	{ DATADIR_COPIES, LIFE_HOST },	/* `leave` empties it, but it may be a mount point */
	{ DATADIR_REQUESTS, LIFE_HOST },	/* likewise */
	{ "lost+found", LIFE_HOST },	/* in the root of every ext file system */
};
/* An entry also stands for the temporary files of file_write and folder_create. */
static const char *const endings[] = { ".tmp", ".new", "" };

enum {
	PID_TEXT_MAX = 24, MARKER_MAX = 4096, PATH_SIZE = FILE_PATH_MAX + 32,
	ENTRIES = sizeof(entries) / sizeof(entries[0]),
	ENDINGS = sizeof(endings) / sizeof(endings[0]),
	LOCKED_HEAD = 8 + SEAL_SALT_LEN,
	LOCKED_LEN = LOCKED_HEAD + SEAL_KEY_LEN + SEAL_TAG_LEN,
};

/* ---- is it our folder? --------------------------------------------------------------- */

struct look {
	int marker;
	char foreign[64];	/* a name that does not belong to an unfinished folder; empty:
				 * none */
};

static int is_name_of_entry(const char *name, const char *entry)
{
	if (!slice_has_prefix(slice_of(name), entry))
		return 0;
	for (size_t i = 0; i < ENDINGS; i++)
		if (strcmp(name + strlen(entry), endings[i]) == 0)
			return 1;
	return 0;
}

static int look_at(void *arg, const char *name)
{
	struct look *l = arg;

	if (strcmp(name, MARKER) == 0)
		l->marker = 1;
	for (size_t i = 0; i < ENTRIES; i++)
		if (entries[i].life != LIFE_NODE && is_name_of_entry(name, entries[i].name))
			return 0;
	snprintf(l->foreign, sizeof(l->foreign), "%s", name);
	return 0;
}

/* Returns 1 for a data folder, 0 for an empty or unfinished one, ERR_INVALID if it contains other
 * files. */
static int examine_folder(const struct datadir *d, struct errmsg *msg)
{
	struct look l = { 0 };
	int err = folder_each(&d->folder, look_at, &l, msg);

	if (err < 0)
		return err;
	if (l.marker)
		return 1;
	if (l.foreign[0])
		return errmsg_set(msg, ERR_INVALID, "%s: not a swarmbox data folder (it contains "
				  "'%s'); move that away, or choose another folder with --data-dir",
				  d->folder.path, l.foreign);
	return 0;
}

static int marker_check(struct datadir *d, struct errmsg *msg)
{
	struct slice text, number;
	uint64_t format = 0;
	struct buf b;
	int err;

	buf_init(&b, MARKER_MAX);
	err = folder_read(&d->folder, MARKER, &b, msg);
	text = slice_trim(buf_slice(&b));
	if (err == 0 && !slice_has_prefix(text, MARKER_HEAD))
		err = ERR_CORRUPT;
	if (err == 0) {
		text.data += strlen(MARKER_HEAD);
		text.len -= strlen(MARKER_HEAD);
		number = slice_cut(&text, '}');
		/* A newer version's marker may have more members. */
		if (slice_to_u64(slice_cut(&number, ','), UINT32_MAX, &format) < 0 || !format ||
		    (format <= LEVEL_OWN && (number.len > 0 || text.len > 0)))
			err = ERR_CORRUPT;
	}
	buf_done(&b);
	if (err == ERR_CORRUPT)
		return errmsg_set(msg, err, "%s/" MARKER ": damaged; its content should be "
				  MARKER_HEAD "%d}", d->folder.path, LEVEL_FIRST);
	if (err == 0 && format > LEVEL_OWN)
		return errmsg_set(msg, ERR_UNSUPPORTED, "%s: created by a newer version of "
				  "swarmbox (data format %llu); use that version", d->folder.path,
				  (unsigned long long)format);
	d->level = (uint32_t)format;
	return err;
}

/* ---- lock --------------------------------------------------------------------------- */

static int locked_by(struct datadir *d, struct errmsg *msg)
{
	char pid[PID_TEXT_MAX] = { 0 };
	ssize_t n = pread(d->lock, pid, sizeof(pid) - 1, 0);

	pid[n > 0 ? n : 0] = '\0';
	return errmsg_set(msg, ERR_LOCKED, "%s: in use by another swarmbox daemon (pid %s)",
			  d->folder.path, pid[0] ? pid : "unknown");
}

static int take_lock(struct datadir *d, struct errmsg *msg)
{
	char pid[PID_TEXT_MAX];
	struct stat st;
	int n;

	d->lock = openat(d->folder.fd, "lock", O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (d->lock < 0)
		return folder_error(&d->folder, "lock", msg);
	if (flock(d->lock, LOCK_EX | LOCK_NB) < 0)
		return errno == EWOULDBLOCK ? locked_by(d, msg) :
			folder_error(&d->folder, "lock", msg);
	/* The previous holder removed the file just before it released the lock: our lock protects
	 * nothing. */
	if (fstat(d->lock, &st) < 0 || st.st_nlink == 0)
		return errmsg_set(msg, ERR_LOCKED, "%s: the node is just leaving; try again",
				  d->folder.path);
	/* The pid is only for people, so no sync; a node with a full disk starts without it. */
	n = snprintf(pid, sizeof(pid), "%ld", (long)getpid());
	if (ftruncate(d->lock, 0) == 0)
		(void)!pwrite(d->lock, pid, (size_t)n, 0);
	return 0;
}

/* ---- opening ------------------------------------------------------------------------- */

static void write_path(char out[PATH_SIZE], const struct datadir *d, const char *name)
{
	snprintf(out, PATH_SIZE, "%s/%s", d->folder.path, name);
}

static int key_write(const struct datadir *d, struct slice content, struct errmsg *msg)
{
	char path[PATH_SIZE];

	write_path(path, d, "key");
	return file_write(path, content, 0600, FILE_DURABLE, msg);
}

static int marker_write(const struct datadir *d, uint32_t level, struct errmsg *msg)
{
	char path[PATH_SIZE], text[64];

	snprintf(text, sizeof(text), MARKER_HEAD "%u}\n", level);
	write_path(path, d, MARKER);
	return file_write(path, slice_of(text), 0600, FILE_DURABLE, msg);
}

int datadir_mark(struct datadir *d, uint32_t level, struct errmsg *msg)
{
	int err = d->level == level ? 0 : marker_write(d, level, msg);

	if (err == 0)
		d->level = level;
	return err;
}

int datadir_finish(const struct datadir *d, struct errmsg *msg)
{
	struct slice key = { (const char *)d->key.bytes, SEAL_KEY_LEN };
	int err = key_write(d, d->key_file.len ? d->key_file : key, msg);

	return err < 0 ? err : marker_write(d, d->level, msg);
}

static int make_key_file(struct datadir *d, struct errmsg *msg)
{
	entropy_fill(d->key.bytes, sizeof(d->key.bytes));
	return datadir_finish(d, msg);
}

int datadir_key_parse(struct slice bytes, struct seal_key *key)
{
	if (bytes.len == LOCKED_LEN && memcmp(bytes.data, LOCKED, 8) == 0)
		return 1;
	if (bytes.len != SEAL_KEY_LEN)
		return ERR_CORRUPT;
	memcpy(key->bytes, bytes.data, SEAL_KEY_LEN);
	return 0;
}

/* Reads the key file. 0, or an error with msg. */
static int key_file(const struct datadir *d, uint8_t bytes[LOCKED_LEN], size_t *len,
		    struct errmsg *msg)
{
	struct seal_key key;
	struct buf b;
	int err;

	buf_init(&b, MARKER_MAX);
	err = folder_read(&d->folder, "key", &b, msg);
	if (err == 0 && datadir_key_parse(buf_slice(&b), &key) < 0)
		err = ERR_CORRUPT;
	mem_wipe(&key, sizeof(key));
	if (err == 0)
		memcpy(bytes, b.data, b.len);
	*len = b.len;
	if (b.data)
		mem_wipe(b.data, b.len);
	buf_done(&b);
	if (err == ERR_CORRUPT || err == ERR_NOT_FOUND)
		return errmsg_set(msg, ERR_CORRUPT, "%s/key: missing or damaged, so nothing here "
				  "can be read; " DATADIR_REMEDY, d->folder.path);
	return err;
}

static int read_datadir_key(struct datadir *d, struct errmsg *msg)
{
	uint8_t bytes[LOCKED_LEN];
	size_t len;
	int err = key_file(d, bytes, &len, msg);

	if (err == 0)
		d->locked = datadir_key_parse((struct slice){ (char *)bytes, len }, &d->key);
	mem_wipe(bytes, sizeof(bytes));
	return err;
}

int datadir_unlock(struct datadir *d, const struct seal_key *unlock, struct errmsg *msg)
{
	static const uint8_t nonce[SEAL_NONCE_LEN];	/* constant, because the salt makes the key
							 * unique */
	uint8_t bytes[LOCKED_LEN];
	struct seal_key key;
	size_t len;
	int err = key_file(d, bytes, &len, msg);

	if (err < 0 || len != LOCKED_LEN)
		return err < 0 ? err : errmsg_set(msg, ERR_CORRUPT, "%s/key: no longer locked",
						  d->folder.path);
	seal_derive(unlock, bytes + 8, LOCKED_PURPOSE, &key);
	err = seal_open(&key, nonce, SLICE(LOCKED), (struct slice){ (char *)bytes + LOCKED_HEAD,
			SEAL_KEY_LEN + SEAL_TAG_LEN }, d->key.bytes);
	mem_wipe(&key, sizeof(key));
	if (err < 0)
		return errmsg_set(msg, ERR_DENIED, "invalid key provided");
	d->locked = 0;
	return 0;
}

/* Overwrites the replaced key file: its blocks would otherwise stay on the disk without a name. The
 * new file is already in place, so errors do not matter. */
static void scrub_old_key(int old)
{
	static const uint8_t zeros[LOCKED_LEN];

	if (old < 0)
		return;
	(void)!pwrite(old, zeros, sizeof(zeros), 0);
	(void)fdatasync(old);
	close(old);
}

static int key_replace(const struct datadir *d, struct slice content, struct errmsg *msg)
{
	int old = openat(d->folder.fd, "key", O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
	int err = key_write(d, content, msg);

	if (err == 0)
		scrub_old_key(old);
	else if (old >= 0)
		close(old);
	return err;
}

int datadir_lock(const struct datadir *d, const struct seal_key *unlock, struct errmsg *msg)
{
	static const uint8_t nonce[SEAL_NONCE_LEN];
	uint8_t bytes[LOCKED_LEN] = LOCKED;
	struct slice plain = { (const char *)d->key.bytes, SEAL_KEY_LEN };
	struct seal_key key;

	if (!unlock)
		return key_replace(d, plain, msg);
	entropy_fill(bytes + 8, SEAL_SALT_LEN);
	seal_derive(unlock, bytes + 8, LOCKED_PURPOSE, &key);
	seal_close(&key, nonce, SLICE(LOCKED), plain, bytes + LOCKED_HEAD);
	mem_wipe(&key, sizeof(key));
	return key_replace(d, (struct slice){ (char *)bytes, LOCKED_LEN }, msg);
}

/* Opens, examines and locks the folder. */
static int open_locked(struct datadir *d, const char *path, struct errmsg *msg)
{
	int err;

	*d = (struct datadir){ .folder.fd = -1, .raft.fd = -1, .lock = -1, .level = LEVEL_FIRST };
	err = folder_open(&d->folder, path, msg);
	if (err == 0)
		err = examine_folder(d, msg);
	/* Not even the lock changes in a newer version's folder. */
	if (err > 0 && marker_check(d, NULL) == ERR_UNSUPPORTED)
		err = marker_check(d, msg);
	if (err >= 0)
		err = take_lock(d, msg);
	/* Examine again: before we had the lock, another process may have been creating or wiping
	 * the folder. */
	return err < 0 ? err : examine_folder(d, msg);
}

static int open_raft(struct datadir *d, struct errmsg *msg)
{
	char raft[PATH_SIZE];

	write_path(raft, d, "raft");
	return folder_open(&d->raft, raft, msg);
}

int datadir_open(struct datadir *d, const char *path, struct errmsg *msg)
{
	int err = open_locked(d, path, msg);

	seal_init();
	if (err >= 0)
		err = err ? marker_check(d, msg) : make_key_file(d, msg);
	if (err == 0)
		err = read_datadir_key(d, msg);
	if (err == 0)
		err = open_raft(d, msg);
	if (err < 0)
		datadir_close(d);
	return err;
}

int datadir_begin(struct datadir *d, const char *path, struct errmsg *msg)
{
	int err = open_locked(d, path, msg);

	if (err > 0)
		err = errmsg_set(msg, ERR_EXISTS, "%s: already contains a node: choose another "
				 "folder with --data-dir, or stop its daemon and move it away",
				 path);
	if (err == 0)
		err = open_raft(d, msg);
	if (err < 0)
		datadir_close(d);
	else
		entropy_fill(d->key.bytes, sizeof(d->key.bytes));
	return err;
}

/* Takes a shared lock, like other readers. If the file system cannot lock, or a copied folder lacks
 * the file, no daemon uses the folder. */
static void share_lock(struct datadir *d)
{
	d->lock = openat(d->folder.fd, "lock", O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	d->in_use = d->lock >= 0 && flock(d->lock, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK;
}

int datadir_look(struct datadir *d, const char *path, struct errmsg *msg)
{
	char raft[PATH_SIZE];
	int err;

	*d = (struct datadir){ .folder.fd = -1, .raft.fd = -1, .lock = -1 };
	err = folder_open_to_read(&d->folder, path, msg);
	if (err == 0)
		err = examine_folder(d, msg);
	if (err == 0)
		err = errmsg_set(msg, ERR_NOT_FOUND, "%s: empty", path);
	if (err > 0)
		err = marker_check(d, msg);
	if (err == 0) {
		share_lock(d);
		err = read_datadir_key(d, msg);
	}
	write_path(raft, d, "raft");
	if (err == 0)
		err = folder_open_to_read(&d->raft, raft, msg);
	if (err < 0)
		datadir_close(d);
	return err;
}

void datadir_close(struct datadir *d)
{
	folder_close(&d->raft);
	folder_close(&d->folder);
	if (d->lock >= 0)
		close(d->lock);
	d->lock = -1;
	mem_wipe(&d->key, sizeof(d->key));
}

/* ---- removal ------------------------------------------------------------------------- */

struct wipe {
	const struct folder *folder;
	struct errmsg *msg;
};

static int raft_remove(void *arg, const char *name)
{
	const struct wipe *w = arg;

	if (strncmp(name, "wal-", 4) != 0 && strncmp(name, "snapshot-", 9) != 0 &&
	    strcmp(name, "committed") != 0)
		return 0;
	return folder_remove(w->folder, name, w->msg);
}

int datadir_wipe_log(struct datadir *d, struct errmsg *msg)
{
	struct wipe w = { &d->raft, msg };
	int err = folder_each(&d->raft, raft_remove, &w, msg);

	if (err >= 0)
		err = folder_sync(&d->raft, msg);
	return err < 0 ? err : datadir_mark(d, LEVEL_FIRST, msg);
}

static int remove_data_entry(const struct datadir *d, const char *entry, struct errmsg *msg)
{
	char name[PATH_SIZE];
	int err = 0;

	for (size_t i = 0; err == 0 && i < ENDINGS; i++) {
		snprintf(name, sizeof(name), "%s%s", entry, endings[i]);
		err = folder_remove(&d->folder, name, msg);
	}
	return err;
}

int datadir_wipe(struct datadir *d, struct errmsg *msg)
{
	int err = folder_remove(&d->folder, entries[0].name, msg);

	if (err == 0)
		err = datadir_wipe_log(d, msg);
	/* ENOTEMPTY: the folder contains files that are not ours. */
	if (err == 0 && unlinkat(d->folder.fd, "raft", AT_REMOVEDIR) < 0 && errno != ENOTEMPTY)
		err = folder_error(&d->folder, "raft", msg);
	for (size_t i = 0; err == 0 && i < ENTRIES; i++)
		if (entries[i].life != LIFE_HOST)
			err = remove_data_entry(d, entries[i].name, msg);
	return err < 0 ? err : folder_sync(&d->folder, msg);
}
