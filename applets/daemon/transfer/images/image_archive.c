/* Implements image_archive.h. */
#include "applets/daemon/transfer/images/image_archive.h"
#include <unistd.h>
#include "applets/daemon/transfer/images/engine_store.h"

enum { MANIFEST_JSON_MAX = 1 << 20, LOADED_PIECE_MAX = 64 << 10 };

/* Reads the head of the entry that begins at `at`. Returns false at the archive's end. */
static bool read_member_head(int fd, off_t at, struct tar_reader *r)
{
	char block[TAR_BLOCK];
	int event = TAR_HUNGRY;

	while (event == TAR_HUNGRY &&
	       pread(fd, block, TAR_BLOCK, at + (off_t)r->offset) == TAR_BLOCK)
		event = tar_read_next(r, &(struct slice){ block, TAR_BLOCK }, NULL);
	return event == TAR_ENTRY;
}

/* Moves fd to the content of a file in the archive, and returns its size. Follows a symbolic link,
 * as which the archive stores a repeated layer. */
static uint64_t seek_archived_file(struct job *job, int fd, const char *name)
{
	const off_t end = lseek(fd, 0, SEEK_END);
	uint64_t size = 0;
	off_t at = 0;

	for (int links = 0, is_found = 0; !is_found;) {
		struct tar_reader r; /* one for each entry, so that no layer is read */

		tar_read_init(&r);
		if (links == 2 || !read_member_head(fd, at, &r) ||
		    r.entry.size > (uint64_t)(end - at) - r.offset)
			job_fail(ERR_CORRUPT, IMAGE_EXPORT_LACKS, name);
		size = r.entry.size;
		at += (off_t)r.offset;
		if (!slice_is(r.entry.path, name)) {
			at += (off_t)(size + -size % TAR_BLOCK);
		} else if (r.entry.kind == TAR_SYMLINK) {
			(void)slice_cut(&r.entry.link, '/');
			name = arena_str(&job->arena, r.entry.link);
			at = 0;
			links++;
		} else {
			is_found = 1;
		}
		tar_read_done(&r);
	}
	(void)lseek(fd, at, SEEK_SET); /* a file can seek */
	return size;
}

static const struct json *describe_archived_image(struct job *job, int fd)
{
	const uint64_t size = seek_archived_file(job, fd, "manifest.json");
	char *text = size < MANIFEST_JSON_MAX ? arena_new(&job->arena, (size_t)size + 1) : NULL;
	const struct json *all = NULL;

	if (!text || read(fd, text, (size_t)size) != (ssize_t)size ||
	    json_parse(&job->arena, (struct slice){ text, (size_t)size }, &all, NULL) < 0)
		job_fail(ERR_CORRUPT, "invalid manifest");
	return json_first(all);
}

/* Returns the stored and the unpacked size of a layer in the archive. Reads only the layer's first
 * and last bytes, which give the unpacked size. */
static struct image_blob measure_archived_layer(struct job *job, int fd, const char *name)
{
	struct image_blob blob = { .size = seek_archived_file(job, fd, name) };
	const off_t start = lseek(fd, 0, SEEK_CUR);
	char bytes[sizeof(blob.head)];
	const uint64_t places[] = { 0, blob.size - sizeof(bytes) };

	for (int i = 0; i < 2 && blob.size >= 2 * sizeof(bytes); i++) {
		job_check((int)pread(fd, bytes, sizeof(bytes), start + (off_t)places[i]), name);
		image_offer_measure(&blob, places[i], (struct slice){ bytes, sizeof(bytes) });
	}
	return blob;
}

static struct image_totals measure_whole_archive(struct job *job, int fd)
{
	const struct json *about = describe_archived_image(job, fd);
	const char *config = json_text(&job->arena, about, "Config");
	struct image_totals totals = { 0 };

	/* only checks that the archive has the image's configuration */
	(void)seek_archived_file(job, fd, *config ? config : "a configuration");
	for (const struct json *l = json_first(json_get(about, "Layers")); l; l = json_next(l)) {
		const struct image_blob blob =
			measure_archived_layer(job, fd, arena_str(&job->arena, json_string(l)));

		totals.size += blob.size;
		totals.unpacked += blob.unpacked;
	}
	(void)lseek(fd, 0, SEEK_SET);
	return totals;
}

void image_archive_require_whole(struct job *job, int fd)
{
	(void)measure_whole_archive(job, fd); /* only its checks matter, not the sizes */
}

/* Writes the image's export to fd, and checks that it is complete. An engine that fails after its
 * first byte appends its error to an answer with the status 200. */
void image_archive_save(struct job *job, const char *image, int fd)
{
	const char zeros[2 * TAR_BLOCK] = { 0 };
	char end[sizeof(zeros)];
	struct engine_store store;

	engine_store_init(&store, job);
	engine_store_begin_turn(&store);
	(void)engine_store_require_export(&store, image,
					  fd); /* each write to fd checks for space */
	runner_ask(&job->runner, "/images/%s/get", image, fd);
	engine_store_done(&store);
	if (pread(fd, end, sizeof(end), lseek(fd, 0, SEEK_END) - (off_t)sizeof(end)) !=
		    sizeof(end) ||
	    !slice_same(end, zeros, sizeof(end)))
		job_fail(ERR_IO, "the engine has sent only a part of the image: see its log");
	image_archive_require_whole(job, fd);
}

static int give_archived_piece(void *fd, struct buf *out, struct errmsg *msg)
{
	const ssize_t n = read(*(int *)fd, buf_reserve(out, LOADED_PIECE_MAX), LOADED_PIECE_MAX);

	(void)msg;
	out->len += (size_t)job_check((int)n, "the image's archive");
	return n > 0;
}

void image_archive_load(struct job *job, int fd)
{
	struct engine_store store;

	engine_store_init(&store, job);
	engine_store_begin_turn(&store);
	engine_store_require_load(&store, measure_whole_archive(job, fd));
	const char *error = engine_store_load(job, give_archived_piece, &fd);

	if (error)
		job_fail(ERR_IO, "the engine says: %s", error);
	engine_store_done(&store);
}
