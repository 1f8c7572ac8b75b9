/*
 * Moves an image from one engine to another. Implements layers.h.
 *
 *	sender		the image's configuration
 *	receiver	the number of the first layer that it needs, u64
 *	sender		for this and each further layer: its size, u64, then its bytes in pieces
 *
 * If the engine refuses a part, the last two steps repeat with all layers. Otherwise the receiver
 * closes the connection, which ends the sender.
 *
 * The receiver writes the archive for its engine itself (Docker Image Specification 1.2), so the
 * sender chooses no name and adds no other image. It checks the SHA-256 of the configuration,
 * which has the digest of each layer; the engine checks those. containerd's store keeps an image
 * whose check has failed, so an image gets its lasting tags only after the load.
 */
#include "applets/transfer/images/layers.h"
#include <fcntl.h>
#include <unistd.h>
#include "applets/transfer/format/manifest.h"
#include "applets/transfer/images/image_archive.h"
#include "applets/transfer/peer/peer.h"
#include "applets/transfer/rights.h"
#include "base/bytes.h"
#include "codec/tar.h"
#include "docker/image.h"
#include "docker/own_tags.h"
#include "docker/reference.h"
#include "http/fetch.h"
#include "io/clock.h"
#include "io/sock.h"

enum {
	WORKER_START_S = 300,	/* for a worker to read the image from its engine, */
	WORKER_MB_S = 30,	/* and to send each MB */
	CONFIG_MAX = 1 << 20,
	CHUNK_MAX = 2 * CONFIG_MAX,	/* the configuration or a piece of a layer, with framing */
	ANSWER_MAX = 1 << 20,		/* to a load: a line for each layer, at most */
	LAYERS_MAX = 256,		/* the engines allow about 128 */
	IMAGES_MAX = 200,		/* the engine's newest images are searched for layers */
	IMAGE_MAX_S = 3600,		/* as for a pull */
};
#define LAYER_MAX (UINT64_C(1) << 33)	/* receivers up to 0.3 take no more */

static uint64_t seek_member(struct job *job, int fd, const char *name)
{
	const uint64_t size = image_archive_seek(job, fd, name);

	if (size >= LAYER_MAX)
		job_fail(ERR_LIMIT, "a layer has more than 8 GB");
	return size;
}

static struct slice read_spool(struct job *job, int fd, char *bytes, uint64_t left, size_t max)
{
	size_t n = left < max ? (size_t)left : max;

	job_check(read(fd, bytes, n) == (ssize_t)n ? 0 : -1, job->folder);
	return (struct slice){ bytes, n };
}

static uint64_t receive_number(struct peer *peer)
{
	struct slice bytes = peer_receive(peer, 8);

	return bytes.len == 8 ? bytes_get_u64(bytes.data) : UINT64_MAX;
}

static void send_number(struct peer *peer, uint64_t n)
{
	char bytes[8];

	bytes_put(bytes, 8, n);
	peer_send(peer, (struct slice){ bytes, 8 });
}

/* Returns "sha256:HEX". */
static const char *digest_of_config(struct job *job, struct slice config)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(config, hash);
	sha256_hex(hash, hex);
	return arena_printf(&job->arena, "sha256:%s", hex);
}

/* Returns our tag of that kind, or NULL if the id is invalid. */
static const char *own_name(struct job *job, enum own_tag_kind kind, const char *id)
{
	const char *key = own_tags_of_id(&job->arena, kind, id);

	return key ? own_tags_reference(&job->arena, key) : NULL;
}

/* Returns the engine's id of the image that has our tag of that kind, or the id itself; or NULL. */
static const char *find_engine_image(struct job *job, enum own_tag_kind kind, const char *id)
{
	const char *name = own_name(job, kind, id);
	const struct json *about =
		name ? runner_ask(&job->runner, "/images/%s/json", name, 0) : NULL;

	about = about ? about : runner_ask(&job->runner, "/images/%s/json", id, 0);
	return about ? json_text(&job->arena, about, "Id") : NULL;
}

static void tell_engine(const struct runner *runner, struct docker_request request)
{
	runner_tell(runner, request.method, request.target, request.body);
}

static void tag_image(struct job *job, const char *image, const char *name)
{
	tell_engine(&job->runner, image_tag_request(&job->arena, image, name));
}

/* Returns the engine's id of the image that it has borrowed, or NULL. */
static const char *find_borrowed_image(struct job *job, const struct transfer *x)
{
	struct arena *a = &job->arena;

	return x->lent_key ? find_engine_image(job, OWN_TAG_LENT, own_tags_id(a, x->lent_key)) :
			     NULL;
}

/* Likewise for an image that this node has pulled: Docker's prune may have left it only our tag. */
static const char *find_pulled_image(struct job *job, const struct transfer *x)
{
	const char *key = own_tags_of_pull(&job->arena, x->image);

	return find_engine_image(job, OWN_TAG_PULLED, own_tags_id(&job->arena, key));
}

void layers_send(struct peer *peer)
{
	struct job *job = peer->job;
	const struct transfer *x = job->order.what;
	const char *id =
		find_engine_image(job, OWN_TAG_PUSHED, x->image_id ? x->image_id : x->image);
	struct arena *a = &job->arena;
	char *bytes = arena_new(a, CONFIG_MAX);
	const struct json *about;
	struct slice config;
	int fd;

	/* An image that was built here is not the registry's. */
	if (x->lent_key &&
	    (!id || !json_count(json_get(runner_ask(&job->runner, "/images/%s/json", id, 0),
					 "RepoDigests"))))
		id = find_borrowed_image(job, x);
	if (!id && !x->image_id)
		id = find_pulled_image(job, x);
	if (!id)
		job_fail(ERR_NOT_FOUND, "no such image");
	if (!x->image_id && x->config &&
	    slice_is(slice_of(find_engine_image(job, OWN_TAG_CONFIG, x->config)), id))
		job_fail(ERR_NOT_FOUND, "no other version of the image");
	alarm(IMAGE_MAX_S);
	fd = job_check(open(".", O_RDWR | O_TMPFILE, 0600), job->folder);
	rights_save_image(job);
	runner_ask(&job->runner, "/images/%s/get", id, fd);
	about = image_archive_describe(job, fd);
	config = read_spool(job, fd, bytes, seek_member(job, fd, json_text(a, about, "Config")),
			    CONFIG_MAX);
	/* From this tag the leader learns how nodes can check the image. */
	if (strcmp(digest_of_config(job, config), id) != 0)
		tag_image(job, id, own_name(job, OWN_TAG_CONFIG, digest_of_config(job, config)));
	rights_send_image();
	peer_send(peer, config);
	for (int round = 0; round < 2; round++) {
		uint64_t first = receive_number(peer), i = 0;

		for (const struct json *l = json_first(json_get(about, "Layers")); l;
		     l = json_next(l)) {
			uint64_t left = seek_member(job, fd, arena_str(a, json_string(l)));

			if (i++ < first)
				continue;
			send_number(peer, left);
			while (left) {
				struct slice piece =
					read_spool(job, fd, bytes, left, MANIFEST_BLOCK);

				peer_send(peer, piece);
				left -= piece.len;
			}
		}
	}
}

/* Returns how many of the first layers some image of the engine has, too. */
static unsigned count_present(struct job *job, const struct json *layers)
{
	const struct json *image = json_first(runner_ask(&job->runner, "/images/%s", "json", 0));
	unsigned most = 0;

	for (int i = 0; image && i < IMAGES_MAX; image = json_next(image), i++) {
		const struct json *about = runner_ask(&job->runner, "/images/%s/json",
						      json_text(&job->arena, image, "Id"), 0);
		const struct json *a = json_first(json_get(json_get(about, "RootFS"), "Layers"));
		const struct json *b = json_first(layers);
		unsigned n = 0;

		for (; a && b && slice_equal(json_string(a), json_string(b)); n++) {
			a = json_next(a);
			b = json_next(b);
		}
		most = n > most ? n : most;
	}
	return most;
}

/* The request that gives the engine an archive. Its answer says why a write has failed. */
struct image_load {
	struct peer *peer;
	int fd;
	struct http_fetch fetch;
	struct buf tar, chunks;		/* not yet sent: heads and padding; the body's next bytes */
};

static void begin_image_load(struct image_load *l)
{
	const struct http_request request = {
		.method = SLICE("POST"), .target = SLICE("/images/load?quiet=1"),
		.headers = SLICE("Connection: close\r\n"), .is_chunked = 1,
	};

	l->fd = job_check(sock_connect_unix(l->peer->job->runner.engine_path, NULL),
			  l->peer->job->runner.engine_path);
	buf_init(&l->tar, CHUNK_MAX);
	buf_init(&l->chunks, CHUNK_MAX);
	http_fetch_init(&l->fetch, ANSWER_MAX);
	http_fetch_start(&l->fetch, &request, HTTP_FETCH_WHOLE);
	(void)peer_put(l->peer, l->fd, http_fetch_out(&l->fetch));
	http_fetch_sent(&l->fetch, http_fetch_out(&l->fetch).len);
}

/* Sends what waits in l->tar, and then a piece of a file. */
static void put_member_piece(struct image_load *l, struct slice piece)
{
	http_chunk_add(&l->chunks, buf_slice(&l->tar));
	http_chunk_add(&l->chunks, piece);
	(void)peer_put(l->peer, l->fd, buf_slice(&l->chunks));
	buf_reset(&l->tar);
	buf_reset(&l->chunks);
}

static void begin_member(struct image_load *l, const char *name, uint64_t size)
{
	tar_write_head(&l->tar, &(struct tar_entry){ .kind = TAR_FILE, .path = slice_of(name),
						     .mode = 0600, .size = size });
}

static void put_whole_member(struct image_load *l, const char *name, struct slice content)
{
	begin_member(l, name, content.len);
	put_member_piece(l, content);
	tar_write_padding(&l->tar, content.len);
}

/* Ends the job after so many seconds if its source is a worker, and else at the job's limit. */
static void limit_worker(struct job *job, unsigned seconds)
{
	static uint64_t end_s;
	uint64_t now_s = clock_now_ms() / 1000;

	end_s = end_s ? end_s : now_s + IMAGE_MAX_S;
	if (now_s >= end_s)
		job_fail(ERR_TIMEOUT, "the image takes too long");
	alarm(job->order.what->is_trusted ? (unsigned)(end_s - now_s) : seconds);
}

/* Passes a layer on to the engine, which checks it only at its end. So a worker might send junk:
 * it may neither fill the engine's disk nor stall. Slow junk still takes IMAGE_MAX_S. */
static void pass_layer(struct image_load *l, int disk_fd, uint64_t size)
{
	for (uint64_t done = 0, due = 0; done < size;) {
		struct slice piece;

		if (done >= due) {
			limit_worker(l->peer->job, WORKER_MB_S);
			due = done + (1 << 20);
		}
		piece = peer_receive(l->peer,
				     size - done < CONFIG_MAX ? (size_t)(size - done) : CONFIG_MAX);
		job_check_room(l->peer->job, disk_fd);
		put_member_piece(l, piece);
		done += piece.len;
	}
}

/* Ends the request, reads the answer, and frees l. Returns the engine's error, or NULL. */
static const char *read_load_answer(struct image_load *l)
{
	struct http_fetch_event ev = { .kind = HTTP_FETCH_NONE };
	const char *error;

	http_chunk_add(&l->chunks, buf_slice(&l->tar));
	http_chunk_end(&l->chunks);
	(void)peer_put(l->peer, l->fd, buf_slice(&l->chunks));
	while (ev.kind != HTTP_FETCH_DONE && ev.kind != HTTP_FETCH_ERROR) {
		char bytes[4096];
		size_t n;

		if (http_fetch_next(&l->fetch, &ev) != HTTP_FETCH_NONE)
			continue;
		n = peer_get(l->peer, l->fd, bytes, sizeof(bytes));
		if (n)
			http_fetch_feed(&l->fetch, (struct slice){ bytes, n });
		else
			http_fetch_eof(&l->fetch);
	}
	error = ev.kind == HTTP_FETCH_ERROR ? ev.why :
		image_load_error(&l->peer->job->arena, ev.head.status, ev.body);
	http_fetch_done(&l->fetch);
	buf_done(&l->tar);
	buf_done(&l->chunks);
	close(l->fd);
	return error;
}

/* Passes the layers from `first` on to the engine. disk_fd: a file on the engine's disk, or -1.
 * Returns the engine's error, or NULL. */
static const char *load_image(struct peer *peer, struct slice config, unsigned first,
			      unsigned count, int disk_fd)
{
	struct job *job = peer->job;
	struct arena *a = &job->arena;
	const char *names = "";
	struct image_load l = { .peer = peer };

	begin_image_load(&l);
	limit_worker(job, WORKER_MB_S);
	send_number(peer, first);
	for (unsigned i = 0; i < count; i++) {
		uint64_t size = i < first ? 0 : receive_number(peer);

		names = arena_printf(a, "%s,\"%u\"", names, i);
		if (i < first)
			continue;
		if (size >= LAYER_MAX)
			job_fail(ERR_LIMIT, "a layer has more than 8 GB");
		begin_member(&l, arena_printf(a, "%u", i), size);
		pass_layer(&l, disk_fd, size);
		tar_write_padding(&l.tar, size);
	}
	alarm(IMAGE_MAX_S);	/* for the engine */
	put_whole_member(&l, "config", config);
	put_whole_member(&l, "manifest.json", slice_of(arena_printf(a,
		"[{\"Config\":\"config\",\"RepoTags\":[\"%s\"],\"Layers\":[%s]}]",
		own_name(job, OWN_TAG_LOADING, digest_of_config(job, config)),
		names + (count > 0))));
	return read_load_answer(&l);
}

/* Only Docker's classic store takes an archive without the layers that it has. */
static int takes_part_of_image(const struct json *info, const struct json *version)
{
	for (const struct json *e = json_first(json_get(info, "DriverStatus")); e;
	     e = json_next(e)) {
		if (slice_is(json_string(json_first(e)), "driver-type"))
			return 0;
	}
	return !slice_is(json_string(json_get(json_first(json_get(version, "Components")), "Name")),
			 "Podman Engine");
}

/* Gets the layers of that configuration, and gives the image the tag of its digest. */
static void fetch_layers(struct peer *peer, struct slice config, const struct json *info,
			 int disk_fd)
{
	struct job *job = peer->job;
	const struct transfer *x = job->order.what;
	const struct json *about, *layers, *version = runner_ask(&job->runner, "/%s", "version", 0);
	const char *error, *made_for, *digest = digest_of_config(job, config);
	struct arena *a = &job->arena;
	unsigned first, count;

	if (json_parse(a, config, &about, NULL) < 0)
		job_fail(ERR_CORRUPT, "the image has an invalid configuration");
	made_for = json_text(a, about, "architecture");
	if (!slice_is(json_string(json_get(version, "Arch")), made_for))
		job_fail(ERR_UNSUPPORTED, "the image is for %s", made_for);
	layers = json_get(json_get(about, "rootfs"), "diff_ids");
	count = (unsigned)json_count(layers);
	if (count > LAYERS_MAX)
		job_fail(ERR_LIMIT, "invalid manifest");
	first = takes_part_of_image(info, version) ? count_present(job, layers) : 0;
	error = load_image(peer, config, first, count, disk_fd);
	if (error && first) {		/* a prune may have taken the other layers */
		first = 0;
		error = load_image(peer, config, first, count, disk_fd);
	}
	if (error)
		job_fail(ERR_IO, "the engine says: %s", error);
	tag_image(job, own_name(job, OWN_TAG_LOADING, digest),
		  own_name(job, OWN_TAG_CONFIG, digest));
	tell_engine(&job->runner, image_remove_request(a, own_name(job, OWN_TAG_LOADING, digest)));
	job->note = arena_printf(a, "image %s: fetched %u of %u layers from %s", x->image,
				 count - first, count, x->address);
}

/* A pushed or lent image does not take the name: this host may have built one with that name. */
void layers_fetch(struct peer *peer)
{
	struct job *job = peer->job;
	const struct transfer *x = job->order.what;
	const char *pushed = own_name(job, OWN_TAG_PUSHED, x->image_id), *digest, *id;
	const struct json *info = runner_ask(&job->runner, "/%s", "info", 0);
	struct arena *a = &job->arena;
	int disk_fd = open(json_text(a, info, "DockerRootDir"), O_PATH);
	struct slice config;

	if (x->image_id && !pushed)
		job_fail(ERR_INVALID, "its pushed id is not sha256:HEX: push the image again");
	id = pushed ? find_engine_image(job, OWN_TAG_PUSHED, x->image_id) :
		      find_borrowed_image(job, x);
	if (x->lent_key)
		pushed = own_tags_reference(a, x->lent_key);
	if (!id) {
		peer_connect(peer);
		rights_load_image(job);
		peer_request(peer);
		limit_worker(job, WORKER_START_S);
		config = arena_copy(a, peer_receive(peer, CONFIG_MAX));
		digest = digest_of_config(job, config);
		if (!x->is_trusted && !x->lent_key &&
		    !slice_is(slice_of(x->config ? x->config : x->image_id), digest))
			job_fail(ERR_CORRUPT, "the image has the wrong digest");
		id = find_engine_image(job, OWN_TAG_CONFIG, digest);
		if (id)
			tag_image(job, id, own_name(job, OWN_TAG_CONFIG, digest));
		else
			fetch_layers(peer, config, info, disk_fd);
		id = own_name(job, OWN_TAG_CONFIG, digest);
	}
	tag_image(job, id, pushed ? pushed : own_tags_reference(a, own_tags_of_name(a, x->image)));
	if (!pushed)
		tag_image(job, id, reference_familiar(a, x->image));
}
