/*
 * Moves an image from one engine to another. Implements the layers part of job.h.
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
#include "applets/transfer/job.h"
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
#include "base/bytes.h"
#include "docker/image.h"
#include "docker/own_tags.h"
#include "docker/reference.h"
#include "http/fetch.h"
#include "io/clock.h"
#include "io/sock.h"

enum {
	WORKER_START_S = 300,	/* for a worker to read the image from its engine, */
	WORKER_MB_S = 30,	/* and to send each MB */
	TAR_BLOCK = 512,		/* then offsets in a header: POSIX, pax, "ustar" */
	TAR_MODE = 100, TAR_SIZE = 124, TAR_SUM = 148, TAR_TYPE = 156, TAR_LINK = 157,
	CONFIG_MAX = 1 << 20,
	ANSWER_MAX = 1 << 20,		/* to a load: a line for each layer, at most */
	LAYERS_MAX = 256,		/* the engines allow about 128 */
	IMAGES_MAX = 200,		/* the engine's newest images are searched for layers */
	IMAGE_MAX_S = 3600,		/* as for a pull */
};
#define LAYER_MAX (UINT64_C(1) << 33)	/* a header has 11 octal digits */

/* Moves to the content of a file in the engine's archive, and returns its size. A layer that occurs
 * twice is a link, "../NAME". */
static uint64_t seek_member(int fd, const char *name)
{
	char head[TAR_BLOCK + 1] = "";
	off_t at = 0;

	for (int links = 0; links < 2 && pread(fd, head, TAR_BLOCK, at) == TAR_BLOCK;) {
		uint64_t size = 0;

		if (head[TAR_SIZE] & 0x80)
			job_fail(ERR_LIMIT, "a layer has more than 8 GB");
		for (int i = 0; i < 11; i++)
			size = size * 8 + (head[TAR_SIZE + i] & 7);
		at += TAR_BLOCK;
		if (strcmp(head, name) != 0) {
			at += (off_t)(size + -size % TAR_BLOCK);
		} else if (head[TAR_TYPE] == '2') {
			name = arena_str(&job_state.arena, slice_of(head + TAR_LINK + 3));
			at = 0;
			links++;
		} else {
			(void)lseek(fd, at, SEEK_SET);
			return size;
		}
	}
	job_fail(ERR_CORRUPT, "the engine's archive lacks %s", name);
}

static struct slice read_spool(int fd, char *bytes, uint64_t left, size_t max)
{
	size_t n = left < max ? (size_t)left : max;

	job_check(read(fd, bytes, n) == (ssize_t)n ? 0 : -1, job_state.folder);
	return (struct slice){ bytes, n };
}

static uint64_t receive_number(void)
{
	struct slice bytes = job_receive(8);

	return bytes.len == 8 ? bytes_get_u64(bytes.data) : UINT64_MAX;
}

static void send_number(uint64_t n)
{
	char bytes[8];

	bytes_put(bytes, 8, n);
	job_send((struct slice){ bytes, 8 });
}

/* Returns "sha256:HEX". */
static const char *digest_of_config(struct slice config)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(config, hash);
	sha256_hex(hash, hex);
	return arena_printf(&job_state.arena, "sha256:%s", hex);
}

/* Returns our tag of that kind, or NULL if the id is invalid. */
static const char *own_name(enum own_tag_kind kind, const char *id)
{
	const char *key = own_tags_of_id(&job_state.arena, kind, id);

	return key ? own_tags_reference(&job_state.arena, key) : NULL;
}

/* Returns the engine's id of the image that has our tag of that kind, or the id itself; or NULL. */
static const char *find_engine_image(enum own_tag_kind kind, const char *id)
{
	const char *name = own_name(kind, id);
	const struct json *about = name ? job_ask("/images/%s/json", name, 0) : NULL;

	about = about ? about : job_ask("/images/%s/json", id, 0);
	return about ? json_text(&job_state.arena, about, "Id") : NULL;
}

static void tell_engine(struct docker_request request)
{
	job_tell(request.method, request.target, request.body);
}

static void tag_image(const char *image, const char *name)
{
	tell_engine(image_tag_request(&job_state.arena, image, name));
}

void layers_send(void)
{
	const struct transfer *x = job_state.order.what;
	const char *id = find_engine_image(OWN_TAG_PUSHED, x->image_id ? x->image_id : x->image);
	struct arena *a = &job_state.arena;
	char *bytes = arena_new(a, CONFIG_MAX);
	const struct json *about;
	struct slice config;
	int fd;

	if (!id)
		job_fail(ERR_NOT_FOUND, "no such image");
	if (!x->image_id && x->config &&
	    slice_is(slice_of(find_engine_image(OWN_TAG_CONFIG, x->config)), id))
		job_fail(ERR_NOT_FOUND, "no other version of the image");
	alarm(IMAGE_MAX_S);
	fd = job_check(open(".", O_RDWR | O_TMPFILE, 0600), job_state.folder);
	rights_save_image();
	job_ask("/images/%s/get", id, fd);
	if (json_parse(a, arena_copy(a, read_spool(fd, bytes, seek_member(fd, "manifest.json"),
						   CONFIG_MAX)), &about, NULL) < 0)
		job_fail(ERR_CORRUPT, "invalid manifest");
	about = json_first(about);
	config = read_spool(fd, bytes, seek_member(fd, json_text(a, about, "Config")), CONFIG_MAX);
	/* From this tag the leader learns how nodes can check the image. */
	if (strcmp(digest_of_config(config), id) != 0)
		tag_image(id, own_name(OWN_TAG_CONFIG, digest_of_config(config)));
	rights_send_image();
	job_send(config);
	for (int round = 0; round < 2; round++) {
		uint64_t first = receive_number(), i = 0;

		for (const struct json *l = json_first(json_get(about, "Layers")); l;
		     l = json_next(l)) {
			uint64_t left = seek_member(fd, arena_str(a, json_string(l)));

			if (i++ < first)
				continue;
			send_number(left);
			while (left) {
				struct slice piece = read_spool(fd, bytes, left, MANIFEST_BLOCK);

				job_send(piece);
				left -= piece.len;
			}
		}
	}
}

/* Returns how many of the first layers some image of the engine has, too. */
static unsigned count_present(const struct json *layers)
{
	const struct json *image = json_first(job_ask("/images/%s", "json", 0));
	unsigned most = 0;

	for (int i = 0; image && i < IMAGES_MAX; image = json_next(image), i++) {
		const struct json *about = job_ask("/images/%s/json",
						   json_text(&job_state.arena, image, "Id"), 0);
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

/* Begins a file of the archive, in one chunk (RFC 9112, 7.1). Here and below, the engine's answer
 * says why a write has failed. */
static void begin_member(int fd, const char *name, uint64_t size)
{
	char head[TAR_BLOCK] = "";
	unsigned sum = 8 * ' ';

	snprintf(head, TAR_SIZE, "%s", name);
	memcpy(head + TAR_MODE, "0000600", 7);
	snprintf(head + TAR_SIZE, TAR_SUM - TAR_SIZE, "%011jo", size);
	head[TAR_TYPE] = '0';
	for (int i = 0; i < TAR_BLOCK; i++)
		sum += (uint8_t)head[i];
	snprintf(head + TAR_SUM, 8, "%06o", sum & 0777777);
	(void)job_put(fd, slice_of(arena_printf(&job_state.arena, "\r\n%jx\r\n",
						TAR_BLOCK + size + -size % TAR_BLOCK)));
	(void)job_put(fd, (struct slice){ head, TAR_BLOCK });
}

static void end_member(int fd, uint64_t size)
{
	(void)job_put(fd, (struct slice){ (char[TAR_BLOCK]){ 0 }, -size % TAR_BLOCK });
}

static void put_whole_member(int fd, const char *name, struct slice content)
{
	begin_member(fd, name, content.len);
	(void)job_put(fd, content);
	end_member(fd, content.len);
}

/* Ends the job after so many seconds if its source is a worker, and else at the job's limit. */
static void limit_worker(unsigned seconds)
{
	static uint64_t end_s;
	uint64_t now_s = clock_now_ms() / 1000;

	end_s = end_s ? end_s : now_s + IMAGE_MAX_S;
	if (now_s >= end_s)
		job_fail(ERR_TIMEOUT, "the image takes too long");
	alarm(job_state.order.what->is_trusted ? (unsigned)(end_s - now_s) : seconds);
}

/* Passes a layer on to the engine, which checks it only at its end. So a worker might send junk:
 * it may neither fill the engine's disk nor stall. Slow junk still takes IMAGE_MAX_S. */
static void pass_layer(int engine_fd, int disk_fd, uint64_t size)
{
	for (uint64_t done = 0, due = 0; done < size;) {
		struct slice piece;

		if (done >= due) {
			limit_worker(WORKER_MB_S);
			due = done + (1 << 20);
		}
		piece = job_receive(size - done < CONFIG_MAX ? (size_t)(size - done) : CONFIG_MAX);
		job_check_room(disk_fd);
		(void)job_put(engine_fd, piece);
		done += piece.len;
	}
}

/* Reads the answer to a load, and closes fd. Returns the engine's error, or NULL. */
static const char *read_load_answer(int fd)
{
	struct http_request sent = { .method = SLICE("POST"), .target = SLICE("/images/load") };
	struct http_fetch_event ev = { .kind = HTTP_FETCH_NONE };
	struct http_fetch fetch;
	const char *error;

	/* load_image has written the request, because http_fetch cannot stream a body. */
	http_fetch_init(&fetch, ANSWER_MAX);
	http_fetch_start(&fetch, &sent, HTTP_FETCH_WHOLE);
	http_fetch_sent(&fetch, http_fetch_out(&fetch).len);
	while (ev.kind != HTTP_FETCH_DONE && ev.kind != HTTP_FETCH_ERROR) {
		char bytes[4096];
		size_t n;

		if (http_fetch_next(&fetch, &ev) != HTTP_FETCH_NONE)
			continue;
		n = job_get(fd, bytes, sizeof(bytes));
		if (n)
			http_fetch_feed(&fetch, (struct slice){ bytes, n });
		else
			http_fetch_eof(&fetch);
	}
	error = ev.kind == HTTP_FETCH_ERROR ? ev.why :
		image_load_error(&job_state.arena, ev.head.status, ev.body);
	http_fetch_done(&fetch);
	close(fd);
	return error;
}

/* Passes the layers from `first` on to the engine. disk_fd: a file on the engine's disk, or -1.
 * Returns the engine's error, or NULL. */
static const char *load_image(struct slice config, unsigned first, unsigned count, int disk_fd)
{
	struct arena *a = &job_state.arena;
	int fd = job_check(sock_connect_unix(job_state.engine_path, NULL), job_state.engine_path);
	const char *names = "";

	(void)job_put(fd, SLICE("POST /images/load?quiet=1 HTTP/1.1\r\nHost: localhost\r\n"
				"Connection: close\r\nTransfer-Encoding: chunked\r\n"));
	limit_worker(WORKER_MB_S);
	send_number(first);
	for (unsigned i = 0; i < count; i++) {
		uint64_t size = i < first ? 0 : receive_number();

		names = arena_printf(a, "%s,\"%u\"", names, i);
		if (i < first)
			continue;
		if (size >= LAYER_MAX)
			job_fail(ERR_LIMIT, "a layer has more than 8 GB");
		begin_member(fd, arena_printf(a, "%u", i), size);
		pass_layer(fd, disk_fd, size);
		end_member(fd, size);
	}
	alarm(IMAGE_MAX_S);	/* for the engine */
	put_whole_member(fd, "config", config);
	put_whole_member(fd, "manifest.json", slice_of(arena_printf(a,
		"[{\"Config\":\"config\",\"RepoTags\":[\"%s\"],\"Layers\":[%s]}]",
		own_name(OWN_TAG_LOADING, digest_of_config(config)), names + (count > 0))));
	(void)job_put(fd, SLICE("\r\n0\r\n\r\n"));
	return read_load_answer(fd);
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
static void fetch_layers(struct slice config, const struct json *info, int disk_fd)
{
	const struct transfer *x = job_state.order.what;
	const struct json *about, *layers, *version = job_ask("/%s", "version", 0);
	const char *error, *made_for, *digest = digest_of_config(config);
	struct arena *a = &job_state.arena;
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
	first = takes_part_of_image(info, version) ? count_present(layers) : 0;
	error = load_image(config, first, count, disk_fd);
	if (error && first) {		/* a prune may have taken the other layers */
		first = 0;
		error = load_image(config, first, count, disk_fd);
	}
	if (error)
		job_fail(ERR_IO, "the engine says: %s", error);
	tag_image(own_name(OWN_TAG_LOADING, digest), own_name(OWN_TAG_CONFIG, digest));
	tell_engine(image_remove_request(a, own_name(OWN_TAG_LOADING, digest)));
	job_state.note = arena_printf(a, "image %s: fetched %u of %u layers from %s", x->image,
				      count - first, count, x->address);
}

/* A pushed image does not take the name: this host may have built an image with that name. */
void layers_fetch(void)
{
	const struct transfer *x = job_state.order.what;
	const char *pushed = own_name(OWN_TAG_PUSHED, x->image_id), *digest, *id;
	const struct json *info = job_ask("/%s", "info", 0);
	struct arena *a = &job_state.arena;
	int disk_fd = open(json_text(a, info, "DockerRootDir"), O_PATH);
	struct slice config;

	if (x->image_id && !pushed)
		job_fail(ERR_INVALID, "its pushed id is not sha256:HEX: push the image again");
	id = pushed ? find_engine_image(OWN_TAG_PUSHED, x->image_id) : NULL;
	if (!id) {
		job_connect();
		rights_load_image();
		job_request();
		limit_worker(WORKER_START_S);
		config = arena_copy(a, job_receive(CONFIG_MAX));
		digest = digest_of_config(config);
		if (!x->is_trusted &&
		    !slice_is(slice_of(x->config ? x->config : x->image_id), digest))
			job_fail(ERR_CORRUPT, "the image has the wrong digest");
		id = find_engine_image(OWN_TAG_CONFIG, digest);
		if (id)
			tag_image(id, own_name(OWN_TAG_CONFIG, digest));
		else
			fetch_layers(config, info, disk_fd);
		id = own_name(OWN_TAG_CONFIG, digest);
	}
	tag_image(id, pushed ? pushed : own_tags_reference(a, own_tags_of_name(a, x->image)));
	if (!pushed)
		tag_image(id, reference_familiar(a, x->image));
}
