/* Implements engine_store.h. No engine tells its free room, and only the classic store keeps
 * everything below DockerRootDir. */
#include "applets/daemon/transfer/images/engine_store.h"
#include <fcntl.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/room.h"
#include "applets/lib/engine/images/image.h"
#include "io/api_client.h"
#include "io/file.h"
#include "applets/lib/io/host_root.h"

#define CONTAINERD_SOCKET "/run/containerd/containerd.sock"

enum {
	ENGINE_STORE_MB = 1 << 20,
	CONTAINERD_CONFIG_MAX = 1 << 20,
	ABANDON_MS = 10000, /* how long the engine may take to refuse half an archive */
	BLOCKS_PART = 4, /* unpacked files fill whole blocks, which adds about a quarter */
};

/* ---- disks ---- */

static const char *path_on_host(struct job *job, const char *path)
{
	return arena_printf(&job->arena, "%s%s", host_root_path(), path);
}

/* Opens the folder `path` of the host. If this process cannot see that folder, as in a container,
 * it opens `instead`. */
static struct engine_store_disk open_store_disk(struct job *job, const char *path,
						const char *instead)
{
	struct engine_store_disk disk = { path, open(path_on_host(job, path), O_PATH) };

	if (disk.fd < 0)
		disk = (struct engine_store_disk){ instead, open(instead, O_PATH) };
	return disk;
}

/* Returns `root` of containerd-config.toml(5), which stands before the first table. */
static const char *read_containerd_root(struct job *job)
{
	const char *root = "/var/lib/containerd";
	struct buf text;

	buf_init(&text, CONTAINERD_CONFIG_MAX);
	/* Without the file, the default applies. */
	(void)file_read(path_on_host(job, "/etc/containerd/config.toml"), text.max, &text, NULL);
	for (struct slice rest = buf_slice(&text); rest.len;) {
		struct slice value = slice_cut(&rest, '\n');
		const struct slice key = slice_trim(slice_cut(&value, '='));

		value = slice_trim(value);
		if (slice_has_prefix(key, "["))
			break;
		if (!slice_is(key, "root") || !value.len)
			continue;
		struct slice quoted = slice_skip(value, 1);

		root = arena_str(&job->arena, slice_cut(&quoted, *value.data));
	}
	buf_done(&text);
	return root;
}

/* Returns true if dockerd uses the system's containerd. It starts its own unless the system's is
 * running, and reports which one it uses from API 1.46 on. */
static bool has_system_containerd(struct job *job, const struct json *info)
{
	const char *address = json_text(&job->arena, json_get(info, "Containerd"), "Address");

	if (*address)
		return strstr(address, CONTAINERD_SOCKET) != NULL;
	return access(path_on_host(job, CONTAINERD_SOCKET), F_OK) == 0;
}

static enum engine_store_kind kind_of_engine(const struct json *info)
{
	for (const struct json *e = json_first(json_get(info, "DriverStatus")); e;
	     e = json_next(e)) {
		if (slice_is(json_string(json_first(e)), "driver-type"))
			return ENGINE_STORE_CONTAINERD;
	}
	return json_get(info, "BuildahVersion") ? ENGINE_STORE_PODMAN : ENGINE_STORE_CLASSIC;
}

void engine_store_init(struct engine_store *store, struct job *job)
{
	const struct json *info = runner_ask(&job->runner, "/%s", "info", 0);
	struct arena *a = &job->arena;
	const char *root = json_text(a, info, "DockerRootDir");
	const char *layers = arena_printf(a, "%s/%s", root, json_text(a, info, "Driver"));
	const char *archives = arena_printf(a, "%s/tmp", root);

	*store = (struct engine_store){ .job = job, .kind = kind_of_engine(info) };
	if (store->kind == ENGINE_STORE_PODMAN)
		archives = "/var/tmp";
	else if (store->kind == ENGINE_STORE_CONTAINERD && has_system_containerd(job, info))
		archives = layers = read_containerd_root(job);
	else if (store->kind == ENGINE_STORE_CONTAINERD)
		archives = layers = arena_printf(a, "%s/containerd", root);
	store->layers = open_store_disk(job, layers, root);
	store->archives = open_store_disk(job, archives, root);
	store->lock_fd = job_check(open(job->folder, O_RDONLY | O_CLOEXEC), job->folder);
}

void engine_store_done(struct engine_store *store)
{
	close(store->layers.fd);
	close(store->archives.fd);
	close(store->lock_fd);
}

void engine_store_begin_turn(const struct engine_store *store)
{
	job_check(flock(store->lock_fd, LOCK_EX), store->job->folder);
}

void engine_store_end_turn(const struct engine_store *store)
{
	job_check(flock(store->lock_fd, LOCK_UN), store->job->folder);
}

/* Compares disks by their size, because the subvolumes of btrfs have ids of their own. */
static bool is_same_disk(int one_fd, int other_fd)
{
	struct statvfs a, b;

	return fstatvfs(one_fd, &a) == 0 && fstatvfs(other_fd, &b) == 0 && a.f_blocks == b.f_blocks;
}

static void require_store_room(struct job *job, struct engine_store_disk disk, uint64_t bytes)
{
	const uint64_t left = room_left(job, disk.fd);

	if (bytes > left)
		job_fail(ERR_FULL,
			 "the %s disk is almost full: the image needs %ju MB, but only %ju MB are "
			 "available; make room on the disk of %s",
			 room_name_owner(job), (bytes + ENGINE_STORE_MB - 1) / ENGINE_STORE_MB,
			 left / ENGINE_STORE_MB, disk.path);
}

/* Fails unless the engine has the disk space to load the layers. Podman needs the most: it stores
 * the request, then the uncompressed archive, and then each layer. */
void engine_store_require_load(const struct engine_store *store, struct image_totals totals)
{
	const uint64_t archive = store->kind == ENGINE_STORE_PODMAN ?
					 2 * totals.size + totals.unpacked :
					 totals.size;
	const uint64_t files = totals.unpacked + totals.unpacked / BLOCKS_PART;

	require_store_room(store->job, store->layers,
			   is_same_disk(store->layers.fd, store->archives.fd) ? files + archive :
										files);
	require_store_room(store->job, store->archives, archive);
}

/* containerd's store needs no space, because it exports without a temporary copy. Docker's classic
 * store makes one temporary copy, and Podman makes two. */
uint64_t engine_store_require_export(const struct engine_store *store, const char *id, int other_fd)
{
	uint64_t bytes = 0;

	if (store->kind == ENGINE_STORE_CONTAINERD)
		return 0;
	const struct json *about = runner_ask(&store->job->runner, "/images/%s/json", id, 0);

	/* if the image has no size, its export will fail anyway */
	(void)json_to_u64(json_get(about, "Size"), &bytes);
	bytes += store->kind == ENGINE_STORE_PODMAN ? bytes : bytes / 10; /* for tar's headers */
	require_store_room(store->job, store->archives, bytes);
	return is_same_disk(store->archives.fd, other_fd) ? bytes : 0;
}

/* ---- archives ---- */

/* Returns the answer's body. Without an answer, returns the reason, and the status is 0. */
static struct slice call_store(struct job *job, struct api_client_exchange x, int *status)
{
	struct api_client engine;
	struct errmsg why;
	struct buf body;

	buf_init(&body, CLIENT_BODY_MAX);
	x.body = &body;
	api_client_init(&engine, arena_printf(&job->arena, "unix://%s", job->runner.engine_path));
	job->upload = x.upload ? &engine : NULL;
	const int err = api_client_exchange(&engine, &x, &why);

	job->upload = NULL;
	const struct slice answer =
		arena_copy(&job->arena, err < 0 ? slice_of(why.text) : buf_slice(&body));

	*status = err < 0 ? 0 : x.status;
	api_client_done(&engine);
	buf_done(&body);
	return answer;
}

const struct json *engine_store_inspect(struct job *job, const char *id)
{
	const struct http_request request = {
		.method = SLICE("GET"),
		.target = slice_of(arena_printf(&job->arena, "/images/%s/json", id)),
	};
	const struct api_client_exchange x = { .request = &request };
	const struct json *about;
	int status;
	const struct slice answer = call_store(job, x, &status);

	return status == 200 && json_parse(&job->arena, answer, &about, NULL) == 0 ? about : NULL;
}

int engine_store_export(struct job *job, const char *id,
			int (*take)(void *context, struct slice bytes), void *context,
			struct errmsg *msg)
{
	const struct http_request request = {
		.method = SLICE("GET"),
		.target = slice_of(arena_printf(&job->arena, "/images/%s/get", id)),
	};
	const struct api_client_exchange x = { &request, .piece = take, .context = context };
	int status;
	const struct slice answer = call_store(job, x, &status);

	if (status == 200)
		return 0;
	return errmsg_set(msg, ERR_IO, "the engine says: %s",
			  docker_error(&job->arena, status, answer));
}

struct engine_store_reading {
	struct image_export *export;
	struct errmsg *msg;
	int err;
};

static int take_described_piece(void *context, struct slice bytes)
{
	struct engine_store_reading *r = context;

	if (r->err == 0)
		r->err = image_export_feed(r->export, bytes, r->msg);
	return 0;
}

int engine_store_describe(struct job *job, const char *id, struct image_export *x,
			  struct image_offer *out, struct errmsg *msg)
{
	struct engine_store_reading r = { x, msg, 0 };

	if (engine_store_export(job, id, take_described_piece, &r, msg) < 0)
		return ERR_IO;
	return r.err < 0 ? r.err : image_export_end(x, out, msg);
}

const char *engine_store_load(struct job *job,
			      int (*give)(void *context, struct buf *out, struct errmsg *msg),
			      void *context)
{
	const struct http_request request = {
		.method = SLICE("POST"),
		.target = SLICE("/images/load?quiet=1"),
		.is_chunked = 1,
	};
	const struct api_client_exchange x = { &request, .upload = give, .context = context };
	int status;
	const struct slice answer = call_store(job, x, &status);

	return image_load_error(&job->arena, status, answer);
}

void engine_store_abandon(struct job *job)
{
	if (job->upload)
		api_client_end_upload(job->upload, ABANDON_MS);
}

/* ---- tags ---- */

const char *engine_store_name(struct job *job, enum own_tag_kind kind, const char *id)
{
	const char *key = own_tags_of_id(&job->arena, kind, id);

	return key ? own_tags_reference(&job->arena, key) : NULL;
}

const char *engine_store_find(struct job *job, enum own_tag_kind kind, const char *id)
{
	const char *name = engine_store_name(job, kind, id);
	const struct json *about =
		name ? runner_ask(&job->runner, "/images/%s/json", name, 0) : NULL;

	about = about ? about : runner_ask(&job->runner, "/images/%s/json", id, 0);
	return about ? json_text(&job->arena, about, "Id") : NULL;
}

const char *engine_store_find_borrowed(struct job *job)
{
	const char *key = transfer_as_image(job->order.what)->lent_key;

	return key ? engine_store_find(job, OWN_TAG_LENT, own_tags_id(&job->arena, key)) : NULL;
}

void engine_store_tag(struct job *job, const char *image, const char *name)
{
	const struct docker_request r = image_tag_request(&job->arena, image, name);

	runner_tell(&job->runner, r.method, r.target, r.body);
}

void engine_store_untag(struct job *job, const char *name)
{
	const struct docker_request r = image_remove_request(&job->arena, name);

	runner_tell(&job->runner, r.method, r.target, r.body);
}
