/* Implements assignment_file.h. The salt is durable before the file that needs it. */
#include "applets/daemon/store/assignment_file.h"
#include <errno.h>
#include "applets/daemon/store/datadir.h"
#include "base/mem.h"
#include "io/entropy.h"
#include "applets/lib/step/node.h"

#define TEXT_FILE DATADIR_ASSIGNMENTS
#define SALT_FILE DATADIR_ASSIGNMENTS_KEY

static const struct sealed_kind assignments_kind = {
	.magic = { 'S', 'W', 'B', 'X', 'A', 'S', 'G', 'N' },
	.version = 1,
	.purpose = "swarmbox assignments",
	.length_max = STORED_BYTES_MAX,
	.what = "list of assignments",
	.remedy = "",
};

static int derive_from_salt(const struct folder *f, const struct seal_key *master,
			    struct seal_key *key, struct errmsg *msg)
{
	struct buf salt;

	buf_init(&salt, SEAL_SALT_LEN);
	int err = folder_read(f, SALT_FILE, &salt, NULL);

	if (err == 0 && salt.len == SEAL_SALT_LEN)
		seal_derive(master, (const uint8_t *)salt.data, assignments_kind.purpose, key);
	else
		err = errmsg_set(msg, ERR_CORRUPT, "%s/" SALT_FILE ": missing or damaged", f->path);
	buf_wipe(&salt);
	return err;
}

/* Overwrites the salt file in place with random bytes, so that the old salt cannot be recovered.
 * Closes fd. */
static int renew_salt(const struct folder *f, int fd, struct errmsg *msg)
{
	uint8_t salt[SEAL_SALT_LEN];
	int err = 0;

	entropy_fill(salt, sizeof(salt));
	if (folder_write_at(f, fd, salt, sizeof(salt), 0) < 0 || folder_file_sync(f, fd) < 0)
		err = folder_error(f, SALT_FILE, msg);
	mem_wipe(salt, sizeof(salt));
	folder_file_close(f, fd);
	return err;
}

static int find_writing_key(const struct folder *f, const struct seal_key *master,
			    struct seal_key *key, struct errmsg *msg)
{
	if (derive_from_salt(f, master, key, NULL) == 0)
		return 0;
	const int fd = folder_create(f, SALT_FILE, msg);
	int err = fd < 0 ? fd : renew_salt(f, fd, msg);

	if (err == 0)
		err = folder_rename(f, SALT_FILE ".new", SALT_FILE, msg);
	if (err == 0)
		err = folder_sync(f, msg);
	return err < 0 ? err : derive_from_salt(f, master, key, msg);
}

static int seal_assignments(const struct folder *f, const struct seal_key *key, struct slice text,
			    struct errmsg *msg)
{
	const struct sealed_place place = { f, folder_create(f, TEXT_FILE, msg), TEXT_FILE };

	if (place.fd < 0)
		return place.fd;
	struct sealed_writer *w = mem_new(sizeof(*w));

	sealed_begin(w, &assignments_kind, &place, key, 0);
	(void)sealed_put(w, text); /* sealed_finish returns its error */
	int err = sealed_finish(w, msg);

	if (err == 0)
		err = folder_publish(f, place.fd, TEXT_FILE, msg);
	folder_file_close(f, place.fd);
	mem_free(w);
	return err;
}

int assignment_file_write(const struct folder *f, const struct seal_key *master, struct slice text,
			  struct errmsg *msg)
{
	struct seal_key key;

	if (!text.len)
		return assignment_file_wipe(f, msg);
	int err = find_writing_key(f, master, &key, msg);

	if (err == 0)
		err = seal_assignments(f, &key, text, msg);
	mem_wipe(&key, sizeof(key));
	if (err < 0)
		/* report the write's error, not that of the wipe */
		(void)assignment_file_wipe(f, NULL);
	return err;
}

int assignment_file_read(const struct folder *f, const struct seal_key *master, struct buf *out,
			 struct errmsg *msg)
{
	const struct sealed_place place = { f, folder_file_open(f, TEXT_FILE), TEXT_FILE };
	struct seal_key key;

	if (place.fd < 0)
		return errno == ENOENT ? 0 : folder_error(f, TEXT_FILE, msg);
	struct sealed_reader *r = mem_new(sizeof(*r));
	int err = derive_from_salt(f, master, &key, msg);

	if (err == 0)
		err = sealed_open(r, &assignments_kind, &place, &key, msg);
	if (err == 0)
		err = sealed_append(r, 0, r->length, out, msg);
	sealed_close(r);
	mem_free(r);
	mem_wipe(&key, sizeof(key));
	folder_file_close(f, place.fd);
	return err;
}

int assignment_file_wipe(const struct folder *f, struct errmsg *msg)
{
	const int fd = folder_file_open(f, SALT_FILE);

	if (fd >= 0)
		/* This may fail on a full disk; the files are removed anyway. */
		(void)renew_salt(f, fd, NULL);
	folder_abandon(f, TEXT_FILE);
	int err = folder_remove(f, TEXT_FILE, msg);

	if (err == 0)
		err = folder_remove(f, SALT_FILE, msg);
	return err < 0 ? err : folder_sync(f, msg);
}
