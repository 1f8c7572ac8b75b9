/*
 * Sends a stored copy of volumes to another node's block store. Implements copy_job.h, except for
 * moves. The messages are:
 *
 *	receiver	the hash of its manifest
 *	sender		the new manifest; empty if it is the same
 *	receiver	the hashes of the blocks that it lacks
 *	sender		each of these blocks
 */
#include "applets/daemon/transfer/copies/copy_job.h"
#include <sys/stat.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/copies/compare_job.h"
#include "applets/daemon/transfer/copies/copy_steps.h"
#include "applets/daemon/transfer/copies/failover_room.h"
#include "applets/daemon/transfer/manifest/append_map.h"
#include "applets/daemon/transfer/job/peer.h"
#include "applets/daemon/transfer/restore/unpack.h"
#include "applets/daemon/transfer/rights.h"
#include "base/bytes.h"
#include "io/entropy.h"

/* how many stored blocks each fetch checks for damage, starting at a random one */
enum { SCRUB_BLOCKS = 8 };

static struct slice hash_of_manifest(struct slice manifest)
{
	static char hash[SHA256_LEN];

	manifest_hash(manifest, hash);
	return (struct slice){ hash, SHA256_LEN };
}

void copy_job_pass(struct copy_job *copy, struct slice manifest)
{
	const struct slice known = peer_receive(copy->peer, SHA256_LEN);

	copy_steps_send(copy);
	peer_send(copy->peer,
		  slice_equal(known, hash_of_manifest(manifest)) ? SLICE("") : manifest);
	struct slice wanted = peer_receive(copy->peer, manifest.len);

	for (; wanted.len >= SHA256_LEN; wanted = slice_skip(wanted, SHA256_LEN))
		(wanted.len / SHA256_LEN > 1 ? peer_queue : peer_send)(
			copy->peer, blocks_read(copy->blocks, wanted.data));
}

void copy_job_send(struct copy_job *copy)
{
	struct job *job = copy->job;
	const struct transfer *x = job->order.what;
	struct slice manifest;

	peer_connect_apart(copy->peer);
	blocks_enter(copy->blocks);
	manifest = blocks_open(copy->blocks);
	job_volumes_find(copy->volumes);
	rights_capture(copy->volumes);
	copy_steps_meet(copy);
	blocks_refuse_older(copy->blocks, x->generation);
	copy_steps_check(copy);
	/* If the engine has lost a volume, it has an empty one in its place, which must not replace
	 * the copies. The leader will restore that volume. */
	if (unpack_is_needed(copy->volumes, manifest))
		job_fail(ERR_NO_VOLUME, "the engine has lost a volume that the last copy has");
	blocks_sweep(copy->blocks, manifest); /* removes the blocks of a killed capture */
	manifest = capture_volumes(copy->capture, manifest);
	copy_steps_advance(copy);
	blocks_commit(copy->blocks, manifest);
	rights_move_blocks(job);
	copy_job_pass(copy, manifest);
}

/* Lists the blocks that are not stored, and returns the room that they need. */
static uint64_t list_wanted(struct copy_job *copy, struct slice manifest, struct buf *wanted)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct append_map listed = { 0 };
	struct manifest_entry e;
	uint64_t bytes = 0;

	while (blocks_next(&r, &e)) {
		const uint64_t tail_bytes = e.numbers[ENTRY_SIZE] % MANIFEST_BLOCK;

		while (S_ISREG(e.numbers[ENTRY_MODE]) && e.data.len) {
			const struct slice hash = { blocks_next_hash(&e.data), SHA256_LEN };

			if (blocks_have(copy->blocks, hash) ||
			    append_map_add(&listed, hash)->number++)
				continue;
			buf_add_slice(wanted, hash);
			bytes += !e.data.len && tail_bytes ? tail_bytes : MANIFEST_BLOCK;
		}
	}
	append_map_done(&listed);
	return bytes;
}

struct scrub {
	size_t from; /* the offset in the manifest at which the check of blocks begins */
	uint64_t left; /* blocks that it has yet to check */
	bool may_fail; /* a damaged block ends the job */
	bool has_gap; /* a block is missing or damaged */
};

static void scrub_blocks(struct copy_job *copy, struct slice manifest, struct scrub *s)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;

	while (s->left && blocks_next(&r, &e)) {
		while (s->left && S_ISREG(e.numbers[ENTRY_MODE]) && e.data.len) {
			const struct slice hash = { blocks_next_hash(&e.data), SHA256_LEN };

			if (hash.data < manifest.data + s->from)
				continue;
			if (!blocks_have(copy->blocks, hash)) {
				s->has_gap = true;
				continue;
			}
			if (!(s->may_fail ? blocks_read : blocks_check)(copy->blocks, hash.data)
				     .len)
				s->has_gap = true;
			s->left--;
		}
	}
}

/* Returns false if one of the blocks is missing or damaged. */
static bool scrub_some_blocks(struct copy_job *copy, struct slice manifest, bool may_fail)
{
	struct scrub s = { .left = SCRUB_BLOCKS, .may_fail = may_fail };

	entropy_fill(&s.from, sizeof(s.from));
	s.from %= manifest.len;
	scrub_blocks(copy, manifest, &s);
	s.from = 0;
	scrub_blocks(copy, manifest, &s);
	return !s.has_gap;
}

bool copy_job_scrub(struct copy_job *copy, struct slice manifest, bool checks_all)
{
	struct scrub all = { .left = UINT64_MAX };

	if (!checks_all)
		return scrub_some_blocks(copy, manifest, false);
	scrub_blocks(copy, manifest, &all);
	return !all.has_gap;
}

struct slice copy_job_begin_fetch(struct copy_job *copy)
{
	blocks_enter(copy->blocks);
	peer_connect(copy->peer);
	rights_move_blocks(copy->job);
	copy_steps_meet(copy);
	const struct slice manifest = blocks_open(copy->blocks);

	blocks_refuse_older(copy->blocks, copy->job->order.what->generation);
	return manifest;
}

/* Returns the part of the job's result that the periodic check of copies needs (compare_job.h):
 * whether the copy was unchanged, its digest and its fingerprint. */
static const char *describe_stored(struct copy_job *copy, bool is_same)
{
	const struct manifest_file *stored = &copy->blocks->last;

	if (!stored->is_whole)
		return "";
	return arena_printf(&copy->job->arena, "%s,%ju,%ju", is_same ? TRANSFER_RESULT_SAME : "",
			    compare_job_digest(stored->manifest), compare_job_fingerprint("."));
}

void copy_job_fetch(struct copy_job *copy)
{
	const struct failover_room *room = failover_room_measure(copy->volumes);
	const struct slice old = copy_job_begin_fetch(copy);
	struct buf wanted;

	peer_send(copy->peer, hash_of_manifest(old));
	copy_steps_receive(copy);
	struct slice manifest = peer_receive(copy->peer, MANIFEST_MAX);
	struct buf message = copy->peer->message;

	buf_init(&copy->peer->message, message.max);
	const bool is_same = !manifest.len;

	manifest = is_same ? old : manifest;
	if (manifest.len < MANIFEST_HEAD ||
	    bytes_get_u64(manifest.data) != copy->job->order.what->generation)
		job_fail(ERR_CORRUPT, "invalid manifest");
	(void)scrub_some_blocks(copy, manifest, true); /* missing blocks are requested below */
	blocks_sweep(copy->blocks, manifest); /* removes the blocks of an interrupted transfer */
	buf_init(&wanted, MANIFEST_MAX);
	blocks_require_room(copy->blocks, manifest, list_wanted(copy, manifest, &wanted));
	peer_send(copy->peer, buf_slice(&wanted));
	blocks_receive(copy->peer, copy->blocks, buf_slice(&wanted));
	buf_done(&wanted);
	copy_steps_commit(copy);
	blocks_commit(copy->blocks, manifest);
	copy_steps_report(copy, failover_room_explain(room, copy->blocks, manifest),
			  describe_stored(copy, is_same));
	buf_done(&message);
}
