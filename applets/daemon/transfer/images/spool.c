/* Implements spool.h. A job must give up its access to the engine before it reads from another
 * node. So later exports come from a child process, which exports only this one image. */
#include "applets/daemon/transfer/images/spool.h"
#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/lib/engine/images/manifest_chain.h"
#include "io/spawn.h"

static int pass_exported_piece(void *fd, struct slice bytes)
{
	for (ssize_t n; bytes.len; bytes = slice_skip(bytes, (size_t)n)) {
		n = send(*(int *)fd, bytes.data, bytes.len, MSG_NOSIGNAL);
		if (n < 0)
			break; /* the parent has ended */
	}
	return 0;
}

/* Answers a byte on each socket with the export. */
static _Noreturn void serve_exports(struct job *job, const char *id, int fds[SPOOL_ROUNDS])
{
	struct errmsg ignored;
	struct engine_store store;
	char byte;

	job_fail_through(NULL, NULL);
	alarm(ENGINE_STORE_IMAGE_MAX_S);
	engine_store_init(&store, job);
	rights_load_image(job);
	for (int i = 0; i < SPOOL_ROUNDS && read(fds[i], &byte, 1) == 1; i++) {
		engine_store_begin_turn(&store);
		/* -1: only the engine's disk needs space */
		(void)engine_store_require_export(&store, id, -1);
		/* Errors are ignored: the parent process notices an incomplete export. */
		(void)engine_store_export(job, id, pass_exported_piece, &fds[i], &ignored);
		engine_store_end_turn(&store);
		close(fds[i]);
	}
	_exit(0);
}

static void start_exporter(struct spool *s, const char *id)
{
	struct spawn_copy copy = { .closes_others = true, .death_signal = SIGKILL };
	struct errmsg why;

	for (int i = 0; i < SPOOL_ROUNDS; i++) {
		int ends[2];

		job_check(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), "socketpair");
		s->exporters[i] = ends[0];
		copy.kept[i] = ends[1];
	}
	const pid_t pid = spawn_fork(&copy, &why);

	if (pid < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (pid == 0)
		serve_exports(s->job, id, copy.kept);
	for (int i = 0; i < SPOOL_ROUNDS; i++)
		close(copy.kept[i]);
}

void spool_init(struct spool *s, struct job *job, const char *id)
{
	struct errmsg why;
	struct engine_store store;

	*s = (struct spool){ .job = job };
	start_exporter(s, id);
	s->fd = job_check(open(".", O_RDWR | O_TMPFILE, 0600), job->folder);
	engine_store_init(&store, job);
	engine_store_begin_turn(&store);
	s->export_bytes = engine_store_require_export(&store, id, s->fd);
	rights_save_image(job);
	image_export_init(&s->export, &job->arena);
	const int err = engine_store_describe(job, id, &s->export, &s->offer, &why);

	engine_store_done(&store);
	if (err < 0)
		job_fail(err, "%s", why.text);
	image_export_add_manifests(&s->export, &s->offer);
	/* This tag reports the digest of the image's configuration to the leader. Receiving nodes
	 * check the image by that digest. */
	if (strcmp(s->offer.digest, id) != 0)
		engine_store_tag(job, id, engine_store_name(job, OWN_TAG_CONFIG, s->offer.digest));
	rights_send_image();
}

static void store_spooled_piece(struct spool *s, const struct image_piece *piece)
{
	for (uint32_t i = 0; i < s->offer.count && !piece->at; i++) {
		if (s->offer.layers[i].file == piece->layer->file)
			s->places[i] = (uint64_t)lseek(s->fd, 0, SEEK_CUR);
	}
	job_write(s->job, s->fd, piece->data);
}

/* Returns the socket with the export, or -1 if the layers are in memory. */
static int begin_spooling(struct spool *s)
{
	const struct image_offer *o = &s->offer;
	int needs_export = 0;

	for (uint32_t i = 0; i < o->count; i++)
		needs_export |= o->layers[i].travels && !o->layers[i].kept.data;
	room_require(s->job, s->fd,
		     image_offer_totals(o).size + (needs_export ? s->export_bytes : 0));
	(void)lseek(s->fd, 0, SEEK_SET); /* cannot fail on a regular file */
	if (!needs_export)
		return -1;
	assert(s->exports < SPOOL_ROUNDS);
	/* if this fails, the export is empty */
	(void)send(s->exporters[s->exports], "", 1, MSG_NOSIGNAL);
	return s->exporters[s->exports++];
}

void spool_fill(struct spool *s)
{
	static char bytes[IMAGE_EXPORT_PIECE_MAX];
	struct image_picker picker = { .offer = &s->offer };
	const int fd = begin_spooling(s);
	struct slice in = { NULL, 0 };
	struct image_piece piece;
	struct errmsg why;

	tar_read_init(&picker.tar);
	for (int pick = IMAGE_PICK_PIECE; pick != IMAGE_PICK_DONE;) {
		pick = image_export_pick(&picker, &in, &piece, &why);
		if (pick < 0)
			job_fail(pick, "%s", why.text);
		if (pick == IMAGE_PICK_PIECE)
			store_spooled_piece(s, &piece);
		if (pick != IMAGE_PICK_HUNGRY)
			continue;
		const ssize_t n = read(fd, bytes, sizeof(bytes));

		if (n <= 0)
			job_fail(ERR_IO,
				 "the engine has sent only a part of the image: check its log, and "
				 "the free space on its disk");
		in = (struct slice){ bytes, (size_t)n };
	}
	while (fd >= 0 && read(fd, bytes, sizeof(bytes)) > 0)
		; /* read and discard the rest of the export */
	tar_read_done(&picker.tar);
}

void spool_read(const struct spool *s, uint32_t layer, uint64_t at, char *bytes, size_t n)
{
	const ssize_t got = pread(s->fd, bytes, n, (off_t)(s->places[layer] + at));

	job_check(got == (ssize_t)n ? 0 : -1, s->job->folder);
}
