/*
 * Moves an image from one node's engine to another's. Implements layers.h.
 *
 *	sender		OFFER_MARK and the offer (images/image_offer.h)
 *	sender		the image's configuration
 *	receiver	a byte for each layer: enum layer_choice
 *	sender		for each layer that travels: its size, u64, then its bytes in pieces. An
 *			empty message says that the next piece is compressed (adaptive_gzip.h).
 *
 * If the image is not whole then, the last two steps repeat with all layers. Otherwise the receiver
 * closes the connection, which ends the sender.
 *
 * The receiver writes the archive for its engine itself, so the sender chooses no name and adds no
 * other image. From a worker, it checks the SHA-256 of the configuration, which has the digest of
 * each layer, and then each layer (images/layer_check.h).
 */
#include "applets/daemon/transfer/images/layers.h"
#include <unistd.h>
#include "applets/daemon/transfer/images/image_receiver.h"
#include "applets/daemon/transfer/images/spool.h"
#include "applets/daemon/transfer/job/peer.h"
#include "applets/daemon/transfer/rights.h"
#include "base/bytes.h"
#include "applets/lib/engine/images/layer_check.h"
#include "applets/lib/engine/images/manifest_chain.h"
#include "docker/reference.h"
#include "applets/lib/engine/images/adaptive_gzip.h"
#include "io/clock.h"
#include "io/entropy.h"

#define OFFER_MARK "offer "

enum {
	WORKER_START_S = 300,	/* for a worker to read the image from its engine, */
	WORKER_MB_S = 30,	/* and to send each MB */
};

/* These numbers are sent. */
enum layer_choice { LAYER_STAYS, LAYER_TRAVELS = 2 };

static uint64_t receive_number(struct peer_connection *peer)
{
	struct slice bytes = peer_receive(peer, 8);

	return bytes.len == 8 ? bytes_get_u64(bytes.data) : UINT64_MAX;
}

static void send_number(struct peer_connection *peer, uint64_t n)
{
	char bytes[8];

	bytes_put(bytes, 8, n);
	peer_send(peer, (struct slice){ bytes, 8 });
}

static const struct transfer_image *ordered_image(const struct job *job)
{
	return transfer_as_image(job->order.what);
}

/* ---- the sender ---- */

static const char *find_ordered_image(struct job *job)
{
	const struct transfer_image *x = ordered_image(job);
	const char *id = engine_store_find(job, OWN_TAG_PUSHED, x->id ? x->id : x->name);
	struct arena *a = &job->arena;

	/* An image that was built here is not the registry's. */
	if (x->lent_key &&
	    (!id || !json_count(json_get(runner_ask(&job->runner, "/images/%s/json", id, 0),
					 "RepoDigests"))))
		id = engine_store_find_borrowed(job);
	/* Docker's prune may have left a pulled image only our tag. */
	if (!id && !x->id)
		id = engine_store_find(job, OWN_TAG_PULLED,
				       own_tags_id(a, own_tags_of_pull(a, x->name)));
	if (!id)
		job_fail(ERR_NOT_FOUND, "no such image");
	if (!x->id && x->config &&
	    slice_is(slice_of(engine_store_find(job, OWN_TAG_CONFIG, x->config)), id))
		job_fail(ERR_NOT_FOUND, "no other version of the image");
	return id;
}

static void send_offer(struct peer_connection *peer, const struct image_offer *o)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, IMAGE_CONFIG_MAX);
	buf_add_str(&text, OFFER_MARK);
	json_begin(&w, &text);
	image_offer_write(&w, o);
	peer_queue(peer, buf_slice(&text));
	buf_done(&text);
}

static void receive_choice(struct peer_connection *peer, struct image_offer *o)
{
	const struct slice choice = peer_receive(peer, o->count);

	if (choice.len != o->count)
		job_fail(ERR_CORRUPT, "invalid message");
	for (uint32_t i = 0; i < o->count; i++)
		o->layers[i].travels = choice.data[i] != LAYER_STAYS;
}

static void send_squeezed_piece(struct peer_connection *peer, struct adaptive_gzip *q,
				struct slice piece)
{
	const uint64_t before_us = clock_used_us();

	if (adaptive_gzip_piece(q, &piece))
		peer_queue(peer, SLICE(""));
	const uint64_t used_us = clock_used_us() - before_us, begin_us = clock_now_us();

	peer_send(peer, piece);
	adaptive_gzip_note_sent(q, piece.len, used_us, clock_now_us() - begin_us);
}

static void send_layer(struct peer_connection *peer, const struct spool *s, uint32_t index,
		       struct adaptive_gzip *q)
{
	static char bytes[ADAPTIVE_GZIP_PIECE_MAX];
	const uint64_t size = s->offer.layers[index].blob.size;

	send_number(peer, size);
	for (uint64_t at = 0; at < size; at += sizeof(bytes)) {
		const size_t n = size - at < sizeof(bytes) ? (size_t)(size - at) : sizeof(bytes);

		spool_read(s, index, at, bytes, n);
		if (s->offer.layers[index].blob.packing == IMAGE_PLAIN)
			send_squeezed_piece(peer, q, (struct slice){ bytes, n });
		else
			peer_send(peer, (struct slice){ bytes, n });
	}
}

void layers_send(struct peer_connection *peer)
{
	const char *id = find_ordered_image(peer->job);
	struct adaptive_gzip q;
	struct spool s;

	adaptive_gzip_init(&q);
	alarm(ENGINE_STORE_IMAGE_MAX_S);
	spool_init(&s, peer->job, id);
	send_offer(peer, &s.offer);
	peer_send(peer, s.offer.config);
	for (int round = 0; round < SPOOL_ROUNDS; round++) {
		receive_choice(peer, &s.offer);
		spool_fill(&s);
		for (uint32_t i = 0; i < s.offer.count; i++) {
			if (s.offer.layers[i].travels)
				send_layer(peer, &s, i, &q);
		}
	}
	adaptive_gzip_done(&q);
}

/* ---- the receiver ---- */

struct arrival {
	struct peer_connection *peer;
	struct engine_store depot;
	const struct json *offered;
	struct image_offer offer;
	uint32_t index;		/* of the layer that arrives, */
	uint64_t at;		/* and its bytes so far */
	struct layer_check *check;	/* of that layer; NULL from a manager */
	uint64_t unpacked;	/* by the checks of the layers before it */
	struct adaptive_gzip squeeze;
};

/* Ends the job after so many seconds if its source is a worker, and else at the job's limit. */
static void limit_worker(struct job *job, unsigned seconds)
{
	static uint64_t end_s;
	uint64_t now_s = clock_now_ms() / 1000;

	end_s = end_s ? end_s : now_s + ENGINE_STORE_IMAGE_MAX_S;
	if (now_s >= end_s)
		job_fail(ERR_TIMEOUT, "the image takes too long");
	alarm(ordered_image(job)->is_trusted ? (unsigned)(end_s - now_s) : seconds);
}

static void receive_offer(struct arrival *r)
{
	struct job *job = r->peer->job;
	const struct transfer_image *x = ordered_image(job);
	struct arena *a = &job->arena;
	struct errmsg why;
	struct slice text;

	limit_worker(job, WORKER_START_S);
	text = arena_copy(a, peer_receive(r->peer, IMAGE_CONFIG_MAX));
	if (!slice_has_prefix(text, OFFER_MARK) ||
	    json_parse(a, slice_after(text, OFFER_MARK), &r->offered, NULL) < 0)
		job_fail(ERR_CORRUPT, "invalid message");
	text = arena_copy(a, peer_receive(r->peer, IMAGE_CONFIG_MAX));
	if (image_offer_init(a, text, &r->offer, &why) < 0)
		job_fail(ERR_CORRUPT, "%s", why.text);
	if (!x->is_trusted && !x->lent_key &&
	    !slice_is(slice_of(x->config ? x->config : x->id), r->offer.digest))
		job_fail(ERR_CORRUPT, "the image has the wrong digest");
	alarm(ENGINE_STORE_IMAGE_MAX_S);	/* for the engine */
}

static void send_choice(struct arrival *r)
{
	const struct image_offer *o = &r->offer;
	char choice[IMAGE_LAYERS_MAX];

	for (uint32_t i = 0; i < o->count; i++)
		choice[i] = o->layers[i].travels ? LAYER_TRAVELS : LAYER_STAYS;
	peer_send(r->peer, (struct slice){ choice, o->count });
	r->index = 0;
	r->unpacked = 0;
	limit_worker(r->peer->job, WORKER_START_S);
}

static void begin_arriving_layer(struct arrival *r, struct image_layer *l)
{
	if (receive_number(r->peer) != l->blob.size)
		job_fail(ERR_CORRUPT, "invalid message");
	limit_worker(r->peer->job, WORKER_MB_S);
	r->check = ordered_image(r->peer->job)->is_trusted ? NULL : layer_check_new(l);
}

static void check_workers_piece(struct arrival *r, struct slice data)
{
	struct job *job = r->peer->job;
	struct errmsg why;

	for (int more = 1; more;) {
		more = layer_check_next(r->check, &data, &why);
		if (more < 0)
			job_fail(more, "layer %u from the worker %s %s: build or pull the image "
				 "on a manager",
				 r->index + 1, job->order.what->peer, why.text);
		engine_store_require_load(&r->depot, (struct image_totals){
			.unpacked = r->unpacked + layer_check_unpacked(r->check) });
		if (more)	/* our own time does not count against the worker */
			limit_worker(job, WORKER_MB_S);
	}
}

static void end_arriving_layer(struct arrival *r, struct image_blob *blob)
{
	if (r->check && blob->packing != IMAGE_ZSTD)
		blob->unpacked = layer_check_unpacked(r->check);
	r->unpacked += blob->unpacked;
	layer_check_free(r->check);
	r->check = NULL;
	r->index++;
	r->at = 0;
}

/* Returns the layer's next bytes, at most `left`. */
static struct slice receive_layer_bytes(struct arrival *r, uint64_t left)
{
	const size_t max = left < IMAGE_CONFIG_MAX ? (size_t)left : IMAGE_CONFIG_MAX;
	struct slice bytes = peer_receive(r->peer, max);

	if (bytes.len || r->offer.layers[r->index].blob.packing != IMAGE_PLAIN)
		return bytes;
	bytes = peer_receive(r->peer, IMAGE_CONFIG_MAX);
	if (adaptive_gzip_undo(&r->squeeze, max, &bytes) < 0)
		job_fail(ERR_CORRUPT, "invalid message");
	return bytes;
}

/* Returns 0 after the last layer. The engine gets a worker's piece only after its check, so never
 * the end of a wrong layer. Slow junk still takes an hour. */
static int receive_piece(struct arrival *r, struct image_piece *piece)
{
	struct job *job = r->peer->job;

	while (r->index < r->offer.count && !r->offer.layers[r->index].travels)
		r->index++;
	if (r->index == r->offer.count)
		return 0;
	struct image_layer *l = &r->offer.layers[r->index];

	if (!r->at)
		begin_arriving_layer(r, l);
	const uint64_t left = l->blob.size - r->at;

	*piece = (struct image_piece){ .layer = l, .at = r->at };
	while (left && !piece->data.len)
		piece->data = receive_layer_bytes(r, left);
	job_check_room(job, r->depot.archives.fd);
	if (r->check)
		check_workers_piece(r, piece->data);
	image_offer_measure(&l->blob, r->at, piece->data);
	r->at += piece->data.len;
	if (r->at >> 20 != piece->at >> 20)
		limit_worker(job, WORKER_MB_S);
	if (r->at == l->blob.size)
		end_arriving_layer(r, &l->blob);
	return 1;
}

/* The engine unpacks after the archive's end. */
static int give_arrived_piece(void *arrival, struct buf *out, struct errmsg *msg)
{
	struct arrival *r = arrival;
	struct image_piece piece;

	(void)msg;
	if (receive_piece(r, &piece)) {
		image_offer_pack(&piece, out);
		return 1;
	}
	alarm(ENGINE_STORE_IMAGE_MAX_S);
	engine_store_begin_turn(&r->depot);
	engine_store_require_load(&r->depot, (struct image_totals){
		.unpacked = image_offer_totals(&r->offer).unpacked });
	image_offer_pack_end(&r->peer->job->arena, &r->offer, out);
	return 0;
}

/* Returns the digest by which a manager or a registry has named the image, or NULL. */
static const char *trusted_digest_of(const struct transfer_image *x)
{
	const char *at = strchr(x->name, '@');

	if (x->id)
		return x->id;
	return at ? at + 1 : NULL;
}

static void salt_layer_names(struct image_offer *o)
{
	uint64_t salt;

	entropy_fill(&salt, sizeof(salt));
	for (uint32_t i = 0; i < o->count; i++)
		o->layers[i].salt = salt;
}

/* Gives the engine the image under OWN_TAG_CONFIG. Returns why that has failed, or NULL. */
static const char *fetch_layers(struct arrival *r, int reuses)
{
	struct job *job = r->peer->job;
	const struct json *version = runner_ask(&job->runner, "/%s", "version", 0);
	struct image_offer *o = &r->offer;
	struct image_piece unread;
	struct errmsg why;

	if (image_offer_adopt(&job->arena, r->offered, o, &why) < 0)
		job_fail(ERR_CORRUPT, "%s", why.text);
	if (!ordered_image(job)->is_trusted)
		salt_layer_names(o);
	/* A manager may push later what it has sent by name: then its manifests are needed. */
	if (!ordered_image(job)->is_trusted || trusted_digest_of(ordered_image(job)))
		manifest_chain_follow(&job->arena, o, trusted_digest_of(ordered_image(job)));
	if (!image_receiver_plan(&r->depot, o, reuses))
		return NULL;
	if (!ordered_image(job)->is_second_copy &&
	    !slice_is(json_string(json_get(version, "Arch")), o->architecture))
		job_fail(ERR_UNSUPPORTED, "the image is for %s", o->architecture);
	send_choice(r);
	const char *error = engine_store_load(job, give_arrived_piece, r);

	engine_store_end_turn(&r->depot);
	while (receive_piece(r, &unread))
		;	/* the engine has stopped reading */
	alarm(ENGINE_STORE_IMAGE_MAX_S);
	if (!image_receiver_settle(&r->depot, o, !error))
		return error ? arena_printf(&job->arena, "the engine says: %s", error) :
			       "a layer is damaged: build or pull the image again";
	job->note = arena_printf(&job->arena,
				 "image %s: fetched %u of %u layers from %s, %ju bytes",
				 ordered_image(job)->name, image_offer_totals(o).count, o->count,
				 job->order.what->address, image_offer_totals(o).size);
	return NULL;
}

/* Returns the image's name in the engine. */
static const char *receive_image(struct peer_connection *peer)
{
	struct arrival r = { .peer = peer };

	adaptive_gzip_init(&r.squeeze);
	engine_store_init(&r.depot, peer->job);
	peer_connect(peer);
	rights_load_image(peer->job);
	peer_request(peer);
	receive_offer(&r);
	const char *error = fetch_layers(&r, 1);

	/* A prune may have taken the other layers. */
	if (error && image_offer_totals(&r.offer).count < r.offer.count)
		error = fetch_layers(&r, 0);
	adaptive_gzip_done(&r.squeeze);
	if (error)
		job_fail(ERR_IO, "%s", error);
	return engine_store_name(peer->job, OWN_TAG_CONFIG, r.offer.digest);
}

/* A pushed or lent image does not take the name: this host may have built one with that name. */
void layers_fetch(struct peer_connection *peer)
{
	struct job *job = peer->job;
	const struct transfer_image *x = ordered_image(job);
	const char *pushed = engine_store_name(job, OWN_TAG_PUSHED, x->id), *id;
	struct arena *a = &job->arena;

	if (!job->order.what->peer) {
		image_receiver_answer_client(job);
		return;
	}
	if (x->id && !pushed)
		job_fail(ERR_INVALID, "its pushed id is not sha256:HEX: push the image again");
	id = pushed ? engine_store_find(job, OWN_TAG_PUSHED, x->id) :
		      engine_store_find_borrowed(job);
	if (x->lent_key)
		pushed = own_tags_reference(a, x->lent_key);
	if (!id)
		id = receive_image(peer);
	engine_store_tag(job, id,
			 pushed ? pushed : own_tags_reference(a, own_tags_of_name(a, x->name)));
	if (!pushed)
		engine_store_tag(job, id, reference_familiar(a, x->name));
}
