/*
 * Sends a copy from a slot's folder to that of another node. Implements the copy part of copy.h.
 *
 *	receiver	the hash of its manifest
 *	sender		the new manifest; empty if it is the same, or the sender has lost a volume
 *	receiver	the hashes of the blocks that it lacks
 *	sender		each of these blocks
 */
#include "applets/transfer/copy.h"
#include <stdlib.h>
#include <sys/stat.h>
#include "applets/transfer/blocks.h"
#include "applets/transfer/capture.h"
#include "applets/transfer/job.h"
#include "applets/transfer/job_fail.h"
#include "applets/transfer/job_volumes.h"
#include "applets/transfer/ledger.h"
#include "applets/transfer/peer.h"
#include "applets/transfer/restore.h"
#include "applets/transfer/rights.h"
#include "applets/transfer/steps.h"
#include "base/bytes.h"
#include "io/entropy.h"

enum { SCRUB_BLOCKS = 8 }; /* stored blocks that each fetch checks, from a random place on */

static struct slice hash_of_manifest(struct slice manifest)
{
	static char hash[SHA256_LEN];

	manifest_hash(blocks_digest(), manifest, hash);
	return (struct slice){ hash, SHA256_LEN };
}

void copy_send(void)
{
	const struct transfer *x = job_state.order.what;
	struct slice manifest, known, wanted;
	int is_lost;

	peer_connect_apart();
	blocks_enter();
	manifest = blocks_open();
	job_volumes_find();
	rights_capture();
	steps_meet();
	blocks_refuse_older(x->generation);
	steps_check();
	/* Then the engine has an empty volume in its place, which must not replace the copies. */
	is_lost = (x->is_final || job_state.order.is_ordered) && unpack_is_needed(manifest);
	/* The leader will restore that volume. An older copy must not pass for the final one. */
	if (is_lost && job_state.order.is_ordered)
		job_fail(ERR_NO_VOLUME, "the engine has lost a volume that the last copy has");
	blocks_sweep(manifest); /* of a capture that was killed */
	if (blocks_are_newer() && !is_lost)
		manifest.len = MANIFEST_HEAD;
	if (is_lost)
		job_state.note = "the engine has lost a volume: the slot moves with its last copy";
	else
		manifest = capture_volumes(manifest);
	steps_advance();
	blocks_commit(manifest);
	rights_move_blocks();
	known = peer_receive(SHA256_LEN);
	steps_send();
	peer_send((is_lost && x->is_copied) || slice_equal(known, hash_of_manifest(manifest)) ?
			  SLICE("") :
			  manifest);
	wanted = peer_receive(manifest.len);
	for (; wanted.len >= SHA256_LEN; wanted = slice_skip(wanted, SHA256_LEN))
		(wanted.len / SHA256_LEN > 1 ? peer_queue : peer_send)(blocks_read(wanted.data));
}

/* Lists the blocks that are not stored, and returns the room that they need. */
static uint64_t list_wanted(struct slice manifest, struct buf *wanted)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct ledger listed = { 0 };
	struct manifest_entry e;
	uint64_t bytes = 0;

	while (blocks_next(&r, &e)) {
		const uint64_t tail_bytes = e.numbers[ENTRY_SIZE] % MANIFEST_BLOCK;

		while (S_ISREG(e.numbers[ENTRY_MODE]) && e.data.len) {
			const struct slice hash = { blocks_next_hash(&e.data), SHA256_LEN };

			if (blocks_have(hash) || ledger_add(&listed, hash)->number++)
				continue;
			buf_add_slice(wanted, hash);
			bytes += !e.data.len && tail_bytes ? tail_bytes : MANIFEST_BLOCK;
		}
	}
	ledger_done(&listed);
	return bytes;
}

/* Checks so many stored blocks, from that byte of the manifest on. Returns how many are left. */
static unsigned scrub_blocks(struct slice manifest, size_t from, unsigned count)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;

	while (count && blocks_next(&r, &e)) {
		while (count && S_ISREG(e.numbers[ENTRY_MODE]) && e.data.len) {
			const struct slice hash = { blocks_next_hash(&e.data), SHA256_LEN };

			if (hash.data < manifest.data + from || !blocks_have(hash))
				continue;
			blocks_read(hash.data);
			count--;
		}
	}
	return count;
}

static int compare_hashes(const void *a, const void *b)
{
	return memcmp(a, b, SHA256_LEN);
}

struct slice copy_begin_fetch(void)
{
	blocks_enter();
	peer_connect();
	rights_move_blocks();
	steps_meet();
	const struct slice manifest = blocks_open();

	blocks_refuse_older(job_state.order.what->generation);
	return manifest;
}

void copy_fetch(void)
{
	const struct slice old = copy_begin_fetch();
	struct buf wanted;
	size_t from;

	peer_send(hash_of_manifest(old));
	steps_receive();
	struct slice manifest = peer_receive(blocks_manifest_max());
	struct buf message = job_state.message;

	buf_init(&job_state.message, message.max);
	manifest = manifest.len ? manifest : old;
	if (manifest.len < MANIFEST_HEAD ||
	    bytes_get_u64(manifest.data) != job_state.order.what->generation)
		job_fail(manifest.data == old.data ? ERR_NO_COPY : ERR_CORRUPT,
			 manifest.data == old.data ? SESSION_COPY_LOST : "invalid manifest");
	entropy_fill(&from, sizeof(from));
	scrub_blocks(manifest, 0, scrub_blocks(manifest, from % manifest.len, SCRUB_BLOCKS));
	blocks_sweep(manifest); /* of a transfer that broke */
	buf_init(&wanted, MANIFEST_MAX);
	blocks_require_room(manifest, list_wanted(manifest, &wanted));
	if (wanted.len && !job_state.order.what->level) /* else packs keep the files' order */
		qsort(wanted.data, wanted.len / SHA256_LEN, SHA256_LEN, compare_hashes);
	peer_send(buf_slice(&wanted));
	blocks_receive(buf_slice(&wanted));
	buf_done(&wanted);
	steps_commit();
	blocks_commit(manifest);
	buf_done(&message);
}
