/* Implements flush.h. */
#include "applets/daemon/working/flush.h"
#include <fcntl.h>
#include <unistd.h>
#include "codec/json.h"
#include "crypt/sha256.h"
#include "applets/lib/engine/images/image_flush.h"
#include "docker/reference.h"
#include "io/dir.h"
#include "io/file.h"

/* Syncs the file system of a folder. A node in a container may not see the engine's folder; its own
 * data folder, which is synced too, is then on the engine's disk. */
static void sync_disk_of(const char *folder)
{
	const int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return;
	(void)syncfs(fd); /* ignore errors, which may concern any other file on that disk */
	close(fd);
}

static void sync_engines_disks(const struct flush_folders *folders)
{
	sync_disk_of(folders->engine);
	sync_disk_of("/var/lib/containerd"); /* the layers of containerd's store */
	sync_disk_of(folders->copies);
}

void flush_at_exit(struct arena *a, const struct flush_folders *folders)
{
	for (struct dir d = dir_open(folders->run); dir_next(&d);) {
		if (!slice_has_prefix(slice_of(d.name), ".pull."))
			continue;
		sync_engines_disks(folders);
		(void)unlink(arena_printf(a, "%s/%s", folders->copies, d.name));
		(void)unlinkat(d.fd, d.name, 0); /* the volatile copy of the note */
	}
}

static int take_flush_step(struct arena *a, const struct flush_folders *folders, uint64_t step,
			   const char *name, struct buf *torn, struct errmsg *msg)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(reference_repository(name), hash);
	sha256_hex(hash, hex);
	const char *note = arena_printf(a, "%s/.pull.%s", folders->copies, hex);
	const char *volatile_note = arena_printf(a, "%s/.pull.%s", folders->run, hex);

	if (step == IMAGE_FLUSH_RELEASE)
		sync_disk_of(name);
	if (step >= IMAGE_FLUSH_PULLED)
		sync_engines_disks(folders);
	if (step == IMAGE_FLUSH_PULLED && unlink(note) == 0) {
		(void)unlink(volatile_note); /* a reboot may have removed it */
		sync_disk_of(folders->copies);
	}
	if ((access(volatile_note, F_OK) < 0 && file_read(note, FILE_PATH_MAX, torn, NULL) == 0) ||
	    step != IMAGE_FLUSH_PULLING)
		return 0;
	const int err = file_write(volatile_note, SLICE(""), 0600, FILE_VOLATILE, msg);

	return err < 0 ? err : file_write(note, slice_of(name), 0600, FILE_DURABLE, msg);
}

int flush_answer(const struct flush_folders *folders, struct slice body, struct buf *out,
		 struct errmsg *msg)
{
	const struct json *request;
	uint64_t step;
	struct json_writer w;
	struct arena a;
	struct buf torn;
	int err = file_mkdirs(folders->copies, 0700, msg);

	arena_init(&a);
	buf_init(&torn, FILE_PATH_MAX);
	if (json_parse(&a, body, &request, NULL) < 0 ||
	    json_to_u64(json_get(request, "Step"), &step) < 0 || step > IMAGE_FLUSH_RELEASE)
		err = errmsg_set(msg, ERR_INVALID, "the request has no valid step");
	else if (err == 0)
		err = take_flush_step(&a, folders, step, json_text(&a, request, "Name"), &torn,
				      msg);
	json_begin(&w, out);
	json_printf(&w, "{'Torn':%s}", buf_str(&torn));
	buf_done(&torn);
	arena_done(&a);
	return err;
}
