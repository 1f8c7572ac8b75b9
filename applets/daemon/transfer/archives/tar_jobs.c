/*
 * Exports a volume, or unpacks an archive for its import. Implements tar_jobs.h.
 *
 * Both jobs use a folder of their own, which the daemon removes (jobs.c). Their connection leads to
 * the daemon, and looks like that of a command in a container: plain input, and output in frames
 * (docker/logmux.h).
 *
 * Easy to get wrong: the client may stall at any time, so nothing is sent while the snapshot of the
 * volume is taken. An idle volume needs neither a snapshot nor the job's folder.
 */
#include "applets/daemon/transfer/archives/tar_jobs.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/capture/volume_reader.h"
#include "applets/daemon/transfer/archives/tar_unpacker.h"
#include "applets/daemon/transfer/archives/tar_walk.h"
#include "applets/daemon/transfer/job/peer.h"
#include "applets/daemon/transfer/release/release_job.h"
#include "applets/daemon/transfer/restore/discard.h"
#include "applets/daemon/transfer/restore/staged_tree.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/obstacles.h"
#include "applets/lib/model/project.h"
#include "base/bytes.h"
#include "io/file.h"

enum {
	STALLED_S = 600, /* the job fails if its client transfers nothing for this long */
	PIECE_BYTES = 64 << 10,
	OUTPUT_MAX = PIECE_BYTES + MANIFEST_BLOCK + 2 * TAR_EXTENSION_MAX,
	NEW_VOLUME_MODE = 0755, /* as the engines create it */
};

enum frame_stream { FRAME_ARCHIVE = 1, FRAME_REMARK = 2 };

static void limit_stalls(struct peer_connection *peer)
{
	const struct timeval limit = { .tv_sec = STALLED_S };

	job_check(setsockopt(peer->fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)), "socket");
	job_check(setsockopt(peer->fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)), "socket");
}

static _Noreturn void lose_client(void)
{
	if (errno == EAGAIN)
		job_fail(ERR_TIMEOUT,
			 "the transfer of the archive has stalled for %d "
			 "minutes",
			 STALLED_S / 60);
	job_fail(ERR_IO, "the connection broke");
}

static void send_tar_frame(struct peer_connection *peer, enum frame_stream stream,
			   struct slice bytes)
{
	unsigned char head[8] = { (unsigned char)stream };

	for (int i = 0; i < 4; i++)
		head[7 - i] = (unsigned char)(bytes.len >> 8 * i);
	if (peer_put(peer, (struct slice){ (char *)head, sizeof(head) }) < 0 ||
	    peer_put(peer, bytes) < 0)
		lose_client();
}

/* ---- export ---- */

static void send_when_full(struct peer_connection *peer, struct buf *out, size_t bytes_min)
{
	if (out->failed)
		job_fail(ERR_LIMIT, "a file has too many attributes");
	if (out->len < bytes_min)
		return;
	send_tar_frame(peer, FRAME_ARCHIVE, buf_slice(out));
	buf_reset(out);
}

static void send_tar_archive(struct peer_connection *peer, struct blocks *blocks,
			     struct slice manifest)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;
	struct tar_walk walk;
	struct buf out;

	tar_walk_init(&walk);
	buf_init(&out, OUTPUT_MAX);
	while (blocks_next(&r, &e)) {
		if (tar_walk_next(&walk, &e, &out)) {
			for (size_t at = 0; at < e.data.len; at += SHA256_LEN) {
				buf_add_slice(&out, blocks_read(blocks, e.data.data + at));
				send_when_full(peer, &out, PIECE_BYTES);
			}
			tar_write_padding(&out, e.numbers[ENTRY_SIZE]);
		}
		send_when_full(peer, &out, PIECE_BYTES);
	}
	tar_write_end(&out);
	send_when_full(peer, &out, 0);
	buf_done(&out);
	tar_walk_done(&walk);
}

struct fingerprints {
	struct job *job;
	uint64_t sum;
};

struct idle_export {
	struct job *job;
	struct peer_connection *peer; /* receives the archive if `unpacker` is NULL */
	struct tar_unpacker *unpacker;
	struct tar_walk walk;
	struct buf out;
	struct fingerprints sent; /* the fingerprints of all entries sent */
};

static void pass_when_full(struct idle_export *x, size_t bytes_min)
{
	if (!x->unpacker || x->out.failed) {
		send_when_full(x->peer, &x->out, bytes_min);
		return;
	}
	tar_unpacker_feed(x->unpacker, buf_slice(&x->out));
	buf_reset(&x->out);
}

static _Noreturn void refuse_changed_volume(void)
{
	job_fail(ERR_IO, "the volume has changed during the export: try again");
}

static void add_fingerprint(void *context, const struct volume_file *f)
{
	struct fingerprints *all = context;
	struct manifest_entry e = volume_reader_describe(all->job, f);
	char hash[SHA256_LEN];

	e.numbers[ENTRY_STAMP] = (uint64_t)volume_reader_ctime_ns(&f->st);
	manifest_hash((struct slice){ (char *)e.numbers, sizeof(e.numbers) }, hash);
	all->sum += bytes_get_u64(hash);
}

static void send_idle_entry(void *context, const struct volume_file *f)
{
	struct idle_export *x = context;
	struct manifest_entry e = volume_reader_describe(x->job, f);

	volume_reader_complete(x->job, f, &e);
	if (tar_walk_next(&x->walk, &e, &x->out)) {
		struct volume_reader r = volume_reader_open(x->job, f, &(uint64_t){ 0 });

		for (struct slice b = volume_reader_next(&r);
		     b.len && r.done <= e.numbers[ENTRY_SIZE]; b = volume_reader_next(&r)) {
			buf_add_slice(&x->out, b);
			pass_when_full(x, PIECE_BYTES);
		}
		if (r.done != e.numbers[ENTRY_SIZE])
			refuse_changed_volume();
		tar_write_padding(&x->out, r.done);
	}
	pass_when_full(x, PIECE_BYTES);
	add_fingerprint(&x->sent, f);
	close(f->fd);
}

/* Sends volumes that no container uses. A container may start meanwhile, so the archive's end
 * marker is written only if nothing has changed. */
static void pass_idle_folders(struct idle_export x, const struct strings *names,
			      const char *const *roots)
{
	struct fingerprints after = { .job = x.job };

	x.sent.job = x.job;
	tar_walk_init(&x.walk);
	buf_init(&x.out, OUTPUT_MAX);
	for (uint32_t i = 0; i < names->count; i++)
		volume_reader_walk(x.job, names->items[i], roots[i], send_idle_entry, &x);
	for (uint32_t i = 0; i < names->count; i++)
		volume_reader_list(x.job, names->items[i], roots[i], add_fingerprint, &after);
	if (after.sum != x.sent.sum)
		refuse_changed_volume();
	tar_write_end(&x.out);
	pass_when_full(&x, 0);
	buf_done(&x.out);
	tar_walk_done(&x.walk);
}

void tar_jobs_copy_folder(struct tar_unpacker *to, const char *name, const char *root)
{
	pass_idle_folders((struct idle_export){ to->job, .unpacker = to },
			  &(struct strings){ &name, 1 }, &root);
}

/* Returns the volumes' folders, and fails if one is missing, because the client identifies the
 * volumes by their position in the archive. */
static const char **require_roots(struct capture *capture)
{
	const struct strings *names = &capture->job->order.what->volumes;
	const char **roots = capture_roots(capture);

	for (uint32_t i = 0; i < names->count; i++) {
		if (!roots[i])
			job_fail(ERR_IO, "%s does not exist", names->items[i]);
	}
	return roots;
}

static void send_idle_volumes(struct capture *capture, struct peer_connection *peer)
{
	rights_capture(capture->volumes);
	const char **roots = require_roots(capture);

	rights_stream(capture->volumes);
	pass_idle_folders((struct idle_export){ peer->job, .peer = peer },
			  &capture->job->order.what->volumes, roots);
}

void tar_jobs_send_folder(struct peer_connection *peer, const char *folder)
{
	const char *name = ".";

	limit_stalls(peer);
	pass_idle_folders((struct idle_export){ peer->job, .peer = peer },
			  &(struct strings){ &name, 1 }, &folder);
}

void tar_jobs_export(struct capture *capture, struct peer_connection *peer)
{
	struct job *job = capture->job;

	limit_stalls(peer);
	job_volumes_find(capture->volumes);
	if (!capture_find_writers(capture)) {
		send_idle_volumes(capture, peer);
		return;
	}
	job_enter_copies(job);
	blocks_enter(capture->blocks);
	struct slice manifest = blocks_open(capture->blocks);

	rights_capture(capture->volumes);
	(void)require_roots(capture); /* only a check; capture_volumes looks the folders up again */
	manifest = capture_volumes(capture, manifest);
	rights_move_blocks(job);
	send_tar_archive(peer, capture->blocks, manifest);
}

/* ---- import ---- */

/* Uses the volume's present owner and mode as the default, so that an archive without an entry for
 * the top folder does not lock the task out. */
static void take_present_owner(struct job_volumes *volumes, struct tar_tree_config *config)
{
	const char *root = job_volumes_get(volumes, config->volume)->root;
	struct stat st;

	if (!root || stat(root, &st) < 0)
		return;
	config->mode = st.st_mode & 07777;
	config->uid = owners_map(&volumes->job->owners, OWNERS_FROM_HOST, OWNERS_USER, st.st_uid);
	config->gid = owners_map(&volumes->job->owners, OWNERS_FROM_HOST, OWNERS_GROUP, st.st_gid);
}

static enum tar_tree_kind choose_tree_kind(const char *name, const struct job_volume *v)
{
	if (v->is_file)
		return TAR_TREE_FILE;
	return *name == '/' && !v->exists ? TAR_TREE_EITHER : TAR_TREE_FOLDER;
}

static void send_remark(struct peer_connection *peer, const char *text)
{
	send_tar_frame(peer, FRAME_REMARK, slice_of(text));
}

static void tell_omissions(struct peer_connection *peer, const struct tar_unpacker *u)
{
	const struct tar_tree *t = &u->tree;
	struct slice wrapper = tar_tree_wrapper(t);
	struct arena *a = &peer->job->arena;

	if (u->warning)
		send_remark(peer, arena_printf(a, "%s\n", u->warning));
	if (t->devices)
		send_remark(peer,
			    arena_printf(a, "device files are not imported: %" PRIu64 " skipped\n",
					 t->devices));
	if (t->attributes)
		send_remark(peer, arena_printf(a,
					       "extended attributes that belong to a host are not "
					       "imported: %" PRIu64 " skipped\n",
					       t->attributes));
	/* Do not warn for a project's `releases` volume, where a single top folder is normal: it is
	 * one version. */
	if (wrapper.len && !projects_is_releases(t->config.volume))
		send_remark(peer,
			    arena_printf(a,
					 "everything is in the folder %.*s: if that is the volume "
					 "itself, import again with --strip-components %" PRIu64
					 "\n",
					 SLICE_SHOWN(wrapper),
					 transfer_as_stage(peer->job->order.what)->strip + 1));
}

static void receive_tar_archive(struct peer_connection *peer, struct tar_unpacker *u)
{
	static char bytes[MANIFEST_BLOCK];
	ssize_t n;

	while ((n = read(peer->fd, bytes, sizeof(bytes))) > 0)
		tar_unpacker_feed(u, (struct slice){ bytes, (size_t)n });
	if (n < 0)
		lose_client();
}

static void read_source_folder(struct tar_unpacker *u, const char *source)
{
	struct stat st;
	/* The source is a regular file if it is the old data of a volume that is a single file. */
	const bool is_file = stat(source, &st) == 0 && S_ISREG(st.st_mode);

	tar_jobs_copy_folder(u, source,
			     is_file ? source : arena_printf(&u->job->arena, "%s/.", source));
}

/* Stores a database dump in the transfer's staging folder, in the same form as a fetch from a
 * backup does. Also stores a manifest without files there; importing that manifest empties a
 * volume. */
static void stage_dump(struct peer_connection *peer, struct blocks *blocks)
{
	static char bytes[PIECE_BYTES];
	struct buf manifest;
	ssize_t n;

	rights_move_blocks(peer->job);
	(void)blocks_open(blocks); /* a new folder has no manifest to return */
	const int fd = job_check(open(BACKUP_STAGED_DUMP, O_WRONLY | O_CREAT, 0600), "the dump");

	while ((n = read(peer->fd, bytes, sizeof(bytes))) > 0) {
		blocks_require_room(blocks, SLICE(""), (uint64_t)n);
		if (write(fd, bytes, (size_t)n) != n)
			job_fail(ERR_FULL, "the dump cannot be written: make room on the disk");
	}
	if (n < 0)
		lose_client();
	job_check(fsync(fd) | close(fd), "the dump");
	buf_init(&manifest, MANIFEST_HEAD);
	buf_add_uint(&manifest, MANIFEST_HEAD, ARCHIVE_GENERATION);
	blocks_commit(blocks, buf_slice(&manifest));
	buf_done(&manifest);
}

static void note_stage_owner(const char *owner)
{
	struct errmsg why = { "" };

	if (file_write(ARCHIVE_OWNER, slice_of(owner), 0600, FILE_VOLATILE, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

void tar_jobs_stage(struct peer_connection *peer, struct job_volumes *volumes,
		    struct blocks *blocks)
{
	struct job *job = peer->job;
	const struct transfer *x = job->order.what;
	const struct transfer_stage *stage = transfer_as_stage(x);
	struct tar_unpacker *u = arena_new(&job->arena, sizeof(*u));
	struct tar_tree_config config = { .volume = x->volumes.items[0],
					  .strip = stage->strip,
					  .mode = NEW_VOLUME_MODE };

	limit_stalls(peer);
	/* The order only discards staged data, which the daemon has already removed. Wait for the
	 * client's empty input, and end the job. */
	if (stage->dropped) {
		if (read(peer->fd, &(char){}, 1) < 0)
			lose_client();
		return;
	}
	obstacles_require_place(volumes, config.volume);
	blocks_enter(blocks);
	if (stage->owner)
		note_stage_owner(stage->owner);
	if (stage->is_dump) {
		stage_dump(peer, blocks);
		return;
	}
	job_volumes_find(volumes);
	take_present_owner(volumes, &config);
	config.kind = choose_tree_kind(config.volume, volumes->items);
	const struct staged_tree_disk disk = staged_tree_enter(volumes);

	if (stage->sources.count)
		rights_copy_source(job);
	else
		rights_unpack();
	u->job = job;
	u->top = STAGED_TREE_TOP;
	tar_unpacker_init(u, config);
	if (stage->sources.count)
		read_source_folder(u, stage->sources.items[0]);
	else
		receive_tar_archive(peer, u);
	tar_unpacker_finish(u);
	tell_omissions(peer, u);
	staged_tree_require_room(job, &disk, u->taken_bytes);
	const char *inner = arena_str(&job->arena, u->tree.single_file);

	tar_unpacker_sync(u);
	staged_tree_commit(inner);
}

void tar_jobs_release(struct peer_connection *peer)
{
	struct buf out;

	limit_stalls(peer);
	buf_init(&out, OUTPUT_MAX);
	release_job_run(peer->job, peer->fd, &out);
	send_when_full(peer, &out, 1);
	buf_done(&out);
}

void tar_jobs_discard(struct peer_connection *peer, struct job_volumes *volumes)
{
	limit_stalls(peer);
	const struct strings deleted = discard_run(volumes);

	for (uint32_t i = 0; i < deleted.count; i++)
		send_tar_frame(peer, FRAME_ARCHIVE,
			       slice_of(arena_printf(&peer->job->arena, "%s\n", deleted.items[i])));
}
