/*
 * Implements image_receiver.h.
 *
 * The classic store reuses a layer only on top of the same lower layers; Podman reuses it anywhere.
 * containerd's store reuses blobs, but its API shows only diff ids. It usually has the same blobs
 * as the sender, which loading an archive without layers confirms at once. Otherwise an export of
 * the engine's image shows which blobs it has.
 */
#include "applets/daemon/transfer/images/image_receiver.h"
#include <unistd.h>
#include "applets/daemon/transfer/rights.h"
#include "docker/reference.h"

enum {
	BASES_MAX = 200, /* the engine's newest images are searched for layers */
	BASE_EXPORTS_MAX = 3,
	BASE_GAIN_MIN = 256 << 10, /* fewer bytes are not worth an export */
};

/* An image of the engine, compared with the offer. */
struct base {
	const char *id;
	uint32_t common; /* the number of leading layers that both images share */
	uint8_t has[IMAGE_LAYERS_MAX]; /* for each layer of the offer: this image has it */
	/* this image has exactly the offered image's layers; only the configurations may differ */
	int is_twin;
};

static void compare_base(const struct json *about, const struct image_offer *o, struct base *b)
{
	const struct json *ids = json_get(json_get(about, "RootFS"), "Layers");
	uint32_t index = 0;

	for (const struct json *e = json_first(ids); e; e = json_next(e), index++) {
		for (uint32_t i = 0; i < o->count; i++) {
			if (!slice_is(json_string(e), o->layers[i].diff_id))
				continue;
			b->has[i] = 1;
			b->common += i == index && b->common == index;
		}
	}
	b->is_twin = index == o->count && b->common == o->count &&
		     slice_is(json_string(json_get(about, "Created")), o->created);
}

static struct list list_bases(struct job *job, const struct image_offer *o)
{
	const struct json *e = json_first(runner_ask(&job->runner, "/images/%s", "json", 0));
	struct list all = { arena_array(&job->arena, BASES_MAX, sizeof(struct base)), 0 };

	for (; e && all.count < BASES_MAX; e = json_next(e)) {
		struct base *b = LIST_AT(&all, struct base, all.count++);
		const struct slice name = json_string(json_first(json_get(e, "RepoTags")));

		b->id = json_text(&job->arena, e, "Id");
		if (own_tags_kind(own_tags_key(name)) != OWN_TAG_LOADING)
			compare_base(engine_store_inspect(job, b->id), o, b);
	}
	return all;
}

/* ---- containerd's store ---- */

/* Returns true if the engine has all blobs of the image. Before API 1.47, the engine's list of
 * images omits an image that lacks a blob. */
static bool has_all_blobs(struct job *job, const char *name)
{
	struct arena *a = &job->arena;
	const char *filter = docker_escape(a, arena_printf(a, "{\"reference\":[\"%s\"]}", name));
	const struct json *image = json_first(
		runner_ask(&job->runner, "/images/json?manifests=1&filters=%s", filter, 0));
	const struct json *manifest = json_first(json_get(image, "Manifests"));

	return image && (!manifest || json_is_true(json_get(manifest, "Available")));
}

static int give_whole_archive(void *archive, struct buf *out, struct errmsg *msg)
{
	(void)msg;
	buf_add_slice(out, buf_slice(archive));
	return 0;
}

/* Returns an image of the offer's first layers. The engine has unpacked these already. */
static struct image_offer make_probe(struct arena *a, const struct image_offer *o, uint32_t count)
{
	struct image_offer probe;
	struct json_writer w;
	struct errmsg why;
	struct buf config;

	buf_init(&config, IMAGE_CONFIG_MAX);
	json_begin(&w, &config);
	json_open_object(&w);
	json_printf(&w, "'architecture':%s,'os':'linux','author':%s", o->architecture, o->digest);
	json_put_object(&w, "rootfs");
	json_put_str(&w, "type", "layers");
	json_put_array(&w, "diff_ids");
	for (uint32_t i = 0; i < count; i++)
		json_write_str(&w, o->layers[i].diff_id);
	json_close_array(&w);
	json_close_object(&w);
	json_close_object(&w);
	if (image_offer_init(a, arena_copy(a, buf_slice(&config)), &probe, &why) < 0)
		job_fail(ERR_CORRUPT, "%s", why.text);
	buf_done(&config);
	probe.layers = o->layers;
	probe.needs_layout = 1;
	return probe;
}

static bool has_senders_blobs(struct job *job, const struct image_offer *o, uint32_t count)
{
	const struct image_offer probe = make_probe(&job->arena, o, count);
	const char *name = engine_store_name(job, OWN_TAG_LOADING, probe.digest);
	struct buf archive;

	buf_init(&archive, JSON_TEXT_MAX);
	image_offer_pack_end(&job->arena, &probe, &archive);
	const bool has =
		!engine_store_load(job, give_whole_archive, &archive) && has_all_blobs(job, name);

	buf_done(&archive);
	engine_store_untag(job, name);
	return has;
}

/* Returns the image whose export would save the most bytes, or NULL. */
static struct base *choose_base(const struct list *bases, const struct image_offer *o)
{
	uint64_t most = BASE_GAIN_MIN;
	struct base *best = NULL;

	for (uint32_t n = 0; n < bases->count; n++) {
		struct base *b = LIST_AT(bases, struct base, n);
		uint64_t gain = 0;

		if (b->is_twin)
			return b;
		for (uint32_t i = 0; i < o->count; i++)
			gain += b->has[i] && o->layers[i].travels ? o->layers[i].blob.size : 0;
		if (gain > most) {
			most = gain;
			best = b;
		}
	}
	return best;
}

/* Exports the engine's image `id`, and marks the offered layers that it contains as not to be sent.
 * An incomplete image provides none. Returns true if it is the offered image itself. */
static bool reuse_exported_blobs(struct job *job, const char *id, struct image_offer *o)
{
	struct image_offer own = { .digest = "" };
	struct image_export x;
	struct errmsg ignored;

	image_export_init(&x, &job->arena);
	/* on failure, `own` has no layers */
	(void)engine_store_describe(job, id, &x, &own, &ignored);
	image_export_done(&x);
	for (struct image_layer *l = o->layers; l < o->layers + o->count; l++) {
		for (uint32_t i = 0; i < own.count && l->travels; i++) {
			if (strcmp(own.layers[i].diff_id, l->diff_id) != 0)
				continue;
			l->blob = own.layers[i].blob;
			l->travels = 0;
		}
	}
	return strcmp(own.digest, o->digest) == 0;
}

/* ---- the plan ---- */

/* Marks the layers that the engine can reuse. Returns the engine's id of the offered image if the
 * search finds it, or else NULL. A layer from a worker is reused only if this engine confirms it,
 * because a worker's digests and sizes may be false. */
static const char *reuse_layers(const struct engine_store *store, struct image_offer *o)
{
	const struct list bases = list_bases(store->job, o);
	const int is_trusted = !store->job->order.what->peer ||
			       transfer_as_image(store->job->order.what)->is_trusted;
	uint32_t common = 0;

	for (uint32_t n = 0; n < bases.count; n++) {
		const struct base *b = LIST_AT(&bases, struct base, n);

		common = b->common > common ? b->common : common;
		for (uint32_t i = 0;
		     i < o->count && store->kind == ENGINE_STORE_PODMAN && is_trusted; i++)
			o->layers[i].travels &= !b->has[i];
	}
	o->common = common;
	if (o->needs_layout && common && !(is_trusted && has_senders_blobs(store->job, o, common)))
		common = 0;
	for (uint32_t i = 0; i < common; i++)
		o->layers[i].travels = 0;
	for (int n = 0; o->needs_layout && n < BASE_EXPORTS_MAX; n++) {
		struct base *b = choose_base(&bases, o);

		if (!b)
			break;
		if (reuse_exported_blobs(store->job, b->id, o))
			return b->id;
		*b = (struct base){ 0 };
	}
	return NULL;
}

bool image_receiver_plan(const struct engine_store *store, struct image_offer *o, int reuses)
{
	const char *id = engine_store_find(store->job, OWN_TAG_CONFIG, o->digest);

	o->needs_layout = store->kind == ENGINE_STORE_CONTAINERD;
	for (struct image_layer *l = o->layers; l < o->layers + o->count; l++) {
		l->travels = 1;
		if (!*l->blob.digest)
			o->needs_layout = 0;
	}
	/* containerd's store can reuse layers only if the archive has an OCI layout; otherwise it
	 * needs each layer's file. */
	if (!id && reuses && (o->needs_layout || store->kind != ENGINE_STORE_CONTAINERD))
		id = reuse_layers(store, o);
	if (id)
		engine_store_tag(store->job, id,
				 engine_store_name(store->job, OWN_TAG_CONFIG, o->digest));
	else
		engine_store_require_load(store, image_offer_totals(o));
	return !id;
}

bool image_receiver_settle(const struct engine_store *store, const struct image_offer *o,
			   int is_loaded)
{
	const char *name = engine_store_name(store->job, OWN_TAG_LOADING, o->digest);
	const bool is_whole = is_loaded && (store->kind != ENGINE_STORE_CONTAINERD ||
					    has_all_blobs(store->job, name));

	if (is_whole)
		engine_store_tag(store->job, name,
				 engine_store_name(store->job, OWN_TAG_CONFIG, o->digest));
	engine_store_untag(store->job, name);
	return is_whole;
}

/* ---- a client ---- */

static void answer_offer(const struct engine_store *store, const struct json *offer, uint64_t step,
			 const char *name, struct json_writer *w)
{
	struct image_offer o;
	struct errmsg why;

	if (image_offer_read(&store->job->arena, offer, &o, &why) < 0)
		job_fail(ERR_INVALID, "%s", why.text);
	const int is_whole = step != IMAGE_OFFER_NEW &&
			     image_receiver_settle(store, &o, step == IMAGE_OFFER_LOADED);

	if (!is_whole && image_receiver_plan(store, &o, step == IMAGE_OFFER_NEW)) {
		json_write_key(w, "Offer");
		image_offer_write(w, &o);
	} else {
		engine_store_tag(store->job,
				 engine_store_name(store->job, OWN_TAG_CONFIG, o.digest), name);
	}
}

void image_receiver_answer_client(struct job *job)
{
	struct arena *a = &job->arena;
	const struct json *request;
	struct json_writer w;
	struct buf answer;
	struct engine_store store;
	uint64_t step;

	alarm(ENGINE_STORE_IMAGE_MAX_S);
	engine_store_init(&store, job);
	rights_load_image(job);
	if (json_parse(a, slice_of(job->order.request), &request, NULL) < 0 ||
	    json_to_u64(json_get(request, "Step"), &step) < 0 || step > IMAGE_OFFER_REFUSED ||
	    !reference_is_valid(json_string(json_get(request, "Name"))))
		job_fail(ERR_INVALID, "the request needs a valid Step and Name");
	const char *name = reference_familiar(a, json_text(a, request, "Name"));

	buf_init(&answer, JSON_TEXT_MAX);
	json_begin(&w, &answer);
	json_open_object(&w);
	answer_offer(&store, json_get(request, "Offer"), step, name, &w);
	json_close_object(&w);
	job->note = arena_str(a, buf_slice(&answer));
	buf_done(&answer);
}
