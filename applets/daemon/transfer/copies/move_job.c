/*
 * Streams volumes to the node that they move to (move_offer.h). Implements the move part of
 * copy_job.h.
 *
 * Easy to get wrong: while the tasks run, nothing freezes them, so the files are from different
 * moments. The target keeps these files as a draft, which never replaces its last complete copy.
 * The final transfer, after the tasks have stopped, reads only the files whose ctime differs from
 * the draft's.
 */
#include <sys/resource.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/capture/volume_reader.h"
#include "applets/daemon/transfer/copies/copy_steps.h"
#include "applets/daemon/transfer/copies/move_offer.h"
#include "applets/daemon/transfer/job/peer.h"
#include "applets/daemon/transfer/restore/precopy.h"
#include "applets/daemon/transfer/rights.h"
#include "base/mem.h"
#include "applets/lib/model/tracked.h"

enum {
	/* An offer, one message that lists files and blocks, is sent when it reaches any of the
	 * first three limits. Each offer costs a round trip. */
	BATCH_MAX = 2048, /* files asked about in one offer; each holds a descriptor */
	WINDOW_BYTES = 8 << 20,
	WINDOW_BLOCKS = 8192,
	OTHER_DESCRIPTORS = MANIFEST_DEPTH_MAX + 32,
};

struct mover {
	struct copy_job *copy;
	struct buf offer;
	struct volume_file files[BATCH_MAX];
	struct manifest_entry entries[BATCH_MAX];
	uint32_t file_count, files_max;
	/* the offered blocks; each points into `window`, or to the shared block of zeros */
	struct slice blocks[WINDOW_BLOCKS];
	uint32_t block_count;
	uint64_t total_bytes; /* the total size of the files so far */
	size_t window_used;
	char window[WINDOW_BYTES + MANIFEST_BLOCK];
	char zeros_hash[SHA256_LEN];
};

/* Sends the offer, which lists files and blocks, and then the blocks that the target lacks. Returns
 * the target's answers to the offer's last `questions` records, valid until the next call. */
static const char *exchange_offer(struct mover *m, uint32_t questions)
{
	const uint32_t count = m->block_count;

	if (m->offer.failed)
		job_fail(ERR_LIMIT, "a file has too many attributes");
	if (!m->offer.len)
		return "";
	peer_send(m->copy->peer, buf_slice(&m->offer));
	const struct slice answer = peer_receive(m->copy->peer, count + questions);

	if (answer.len != count + questions)
		job_fail(ERR_CORRUPT, "invalid message");
	for (uint32_t i = 0; i < count; i++) {
		if (answer.data[i])
			peer_queue(m->copy->peer, m->blocks[i]);
	}
	buf_reset(&m->offer);
	m->window_used = m->block_count = 0;
	return answer.data + count;
}

static void exchange_when_full(struct mover *m)
{
	if (m->window_used >= WINDOW_BYTES || m->block_count == WINDOW_BLOCKS ||
	    m->offer.len > MOVE_OFFER_MAX / 2)
		exchange_offer(m, 0);
}

static void add_offered_entry(struct mover *m, enum move_offer_kind kind,
			      const struct manifest_entry *e)
{
	buf_add_char(&m->offer, (char)kind);
	manifest_add(&m->offer, e);
}

static void add_offered_block(struct mover *m, struct slice block)
{
	const int is_zeros = block.data == volume_reader_zeros().data;
	char hash[SHA256_LEN];

	if (!is_zeros) {
		manifest_hash(block, hash);
		block.data = memcpy(m->window + m->window_used, block.data, block.len);
		m->window_used += block.len;
	}
	m->blocks[m->block_count++] = block;
	buf_add_char(&m->offer, MOVE_OFFER_BLOCK);
	buf_add(&m->offer, is_zeros ? m->zeros_hash : hash, SHA256_LEN);
	exchange_when_full(m);
}

static void add_offered_file(struct mover *m, const struct volume_file *f, struct manifest_entry e)
{
	struct job *job = m->copy->job;

	if (S_ISREG(f->st.st_mode)) {
		/* The final transfer records no ctime, because relying on it later would need a
		 * sync. */
		if (transfer_as_copy(job->order.what)->is_final)
			e.numbers[ENTRY_STAMP] = 0;
		struct volume_reader r = volume_reader_open(job, f, &e.numbers[ENTRY_STAMP]);

		for (struct slice block = volume_reader_next(&r); block.len;
		     block = volume_reader_next(&r))
			add_offered_block(m, block);
		e.numbers[ENTRY_SIZE] = r.done;
	}
	volume_reader_complete(job, f, &e);
	add_offered_entry(m, MOVE_OFFER_ENTRY, &e);
}

static void offer_batch(struct mover *m)
{
	const struct manifest_entry *entries = m->entries;
	const uint32_t count = m->file_count;
	char lacks[BATCH_MAX];

	for (uint32_t i = 0; i < count; i++)
		add_offered_entry(m, MOVE_OFFER_QUESTION, &entries[i]);
	memcpy(lacks, exchange_offer(m, count), count);
	for (uint32_t i = 0; i < count; i++) {
		if (lacks[i])
			add_offered_file(m, &m->files[i], entries[i]);
		else
			add_offered_entry(m, MOVE_OFFER_SAME, &entries[i]);
		close(m->files[i].fd);
		exchange_when_full(m);
	}
	m->file_count = 0;
}

/* Adds a file to the next offer. A volume's top entry is offered at once, because it must precede
 * the questions about its files. */
static void add_to_batch(void *context, const struct volume_file *f)
{
	struct mover *m = context;

	volume_reader_check_size(f, &m->total_bytes);
	m->files[m->file_count] = *f;
	m->entries[m->file_count] = volume_reader_describe(m->copy->job, &m->files[m->file_count]);
	if (++m->file_count >= m->files_max || !f->depth)
		offer_batch(m);
}

static uint32_t widest_batch(void)
{
	struct rlimit files;

	job_check(getrlimit(RLIMIT_NOFILE, &files), "getrlimit");
	if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){ files.rlim_max, files.rlim_max }) == 0)
		files.rlim_cur = files.rlim_max;
	if (files.rlim_cur > BATCH_MAX + OTHER_DESCRIPTORS)
		return BATCH_MAX;
	return files.rlim_cur > OTHER_DESCRIPTORS ? (uint32_t)files.rlim_cur - OTHER_DESCRIPTORS :
						    1;
}

struct store_walk {
	void *sender;
	struct stat volume;
};

static void add_stored_file(void *context, const struct volume_file *f)
{
	const struct store_walk *w = context;
	struct volume_file inner = *f;

	inner.depth++;
	inner.volume_device = w->volume.st_dev;
	add_to_batch(w->sender, &inner);
}

static void add_volume(struct job *job, const char *name, const char *root, void *sender)
{
	const char *store = volume_reader_find_store(job, name);
	struct store_walk w = { .sender = sender };

	volume_reader_walk(job, name, root, add_to_batch, sender);
	if (store && stat(root, &w.volume) == 0)
		volume_reader_walk(job, TRACKED_IN_COPY, store, add_stored_file, &w);
}

void move_job_send(struct copy_job *copy)
{
	const struct strings names = copy->job->order.what->volumes;
	struct mover *m = mem_new(sizeof(*m));

	m->copy = copy;
	m->files_max = widest_batch();
	buf_init(&m->offer, MOVE_OFFER_MAX);
	manifest_hash(volume_reader_zeros(), m->zeros_hash);
	peer_connect_apart(copy->peer);
	job_volumes_find(copy->volumes);
	rights_capture(copy->volumes);
	copy_steps_meet(copy);
	copy_steps_check(copy);
	const char **roots = capture_roots(copy->capture);

	if (transfer_as_copy(copy->job->order.what)->is_final)
		copy_steps_advance(copy);
	rights_stream(copy->volumes);
	copy_steps_send(copy);
	for (uint32_t i = 0; i < names.count; i++) {
		if (roots[i])
			add_volume(copy->job, names.items[i], roots[i], m);
	}
	offer_batch(m);
	exchange_offer(m, 0);
	peer_send(copy->peer, SLICE(""));
	peer_receive(copy->peer,
		     0); /* the target has read all: an earlier close might reset the connection */
	buf_done(&m->offer);
	mem_free(m);
}

static void receive_offers(struct copy_job *copy, struct move_offer_reader *r)
{
	for (struct slice in = peer_receive(copy->peer, MOVE_OFFER_MAX); in.len;
	     in = peer_receive(copy->peer, MOVE_OFFER_MAX)) {
		int err = move_offer_take(r, in);

		if (err < 0)
			job_fail(err, err == ERR_LIMIT ? MANIFEST_TOO_LARGE : "invalid manifest");
		peer_send(copy->peer, buf_slice(&r->answer));
		blocks_receive(copy->peer, copy->blocks, buf_slice(&r->wanted));
	}
	if (!move_offer_is_whole(r))
		job_fail(ERR_CORRUPT, "invalid manifest");
	peer_send(copy->peer, SLICE(""));
}

/* Stores a preliminary manifest (a draft) with only the volumes' names. If the move is interrupted,
 * stored_copies.c then knows to which volumes the received blocks belong. */
static void store_empty_draft(struct copy_job *copy, const struct transfer *x)
{
	struct buf names;

	buf_init(&names, MANIFEST_MAX);
	buf_add_uint(&names, MANIFEST_HEAD, 0);
	for (uint32_t i = 0; i < x->volumes.count; i++)
		manifest_add(&names,
			     &(struct manifest_entry){ { 0, S_IFDIR },
						       .name = slice_of(x->volumes.items[i]) });
	blocks_commit_draft(copy->blocks, buf_slice(&names));
	buf_done(&names);
}

static bool has_stored_blocks(void *context, struct slice hashes)
{
	struct blocks *blocks = context;

	return blocks_have(blocks, hashes);
}

void move_job_fetch(struct copy_job *copy)
{
	struct job *job = copy->job;
	const struct transfer *x = job->order.what;
	struct manifest_index base;
	struct move_offer_reader r = { .base = &base,
				       .has_blocks = has_stored_blocks,
				       .context = copy->blocks };

	precopy_note_move(job);
	const struct slice last = copy_job_begin_fetch(copy);
	struct manifest_file draft = manifest_file_read(job, STORED_DRAFT);

	if (manifest_index_init(&base, draft.is_whole ? draft.manifest : last) < 0)
		job_fail(ERR_CORRUPT, "invalid manifest");
	copy_steps_receive(copy);
	if (!draft.is_whole && last.len == MANIFEST_HEAD)
		store_empty_draft(copy, x);
	move_offer_init(&r, x->generation, MANIFEST_MAX);
	receive_offers(copy, &r);
	manifest_index_done(&base);
	manifest_file_done(&draft);
	copy_steps_commit(copy);
	if (transfer_as_copy(x)->is_final)
		blocks_commit(copy->blocks, buf_slice(&r.manifest));
	else
		blocks_commit_draft(copy->blocks, buf_slice(&r.manifest));
	/* no warning about space: a move checks it when it unpacks */
	copy_steps_report(copy, NULL, "");
	move_offer_done(&r);
}
