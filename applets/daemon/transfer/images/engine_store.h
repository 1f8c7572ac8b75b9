/* engine_store.h - this node's engine as a store of images: its kind, its disks and our tags. I/O;
 * an error ends the job, unless a function returns it. */
#ifndef SB_APPLETS_DAEMON_TRANSFER_IMAGES_ENGINE_STORE_H
#define SB_APPLETS_DAEMON_TRANSFER_IMAGES_ENGINE_STORE_H
#include "applets/daemon/transfer/job/job.h"
#include "applets/lib/engine/images/image_export.h"
#include "applets/lib/engine/own_tags.h"

enum { ENGINE_STORE_IMAGE_MAX_S = 3600 }; /* the time limit for one image, the same as for a pull */

enum engine_store_kind { ENGINE_STORE_CLASSIC, ENGINE_STORE_CONTAINERD, ENGINE_STORE_PODMAN };

struct engine_store_disk {
	const char *path;
	int fd; /* a descriptor of `path`, or -1 if this process cannot see it */
};

struct engine_store {
	struct job *job;
	enum engine_store_kind kind;
	struct engine_store_disk layers; /* the disk with the unpacked layers */
	/* the disk that holds an archive while the engine reads or writes it */
	struct engine_store_disk archives;
	int lock_fd; /* private */
};

/* Opens the disks, so call it before the job is confined. */
void engine_store_init(struct engine_store *store, struct job *job);
void engine_store_done(struct engine_store *store);
/* These lock and unlock the engine's store (a turn). A node exports or unpacks one image at a time,
 * so that two jobs never rely on the same free space. Never wait for another node during a turn.
 * engine_store_done also ends the turn. */
void engine_store_begin_turn(const struct engine_store *store);
void engine_store_end_turn(const struct engine_store *store);
/* Fails with ERR_FULL unless the engine can load these layers. */
void engine_store_require_load(const struct engine_store *store, struct image_totals totals);
/* Fails with ERR_FULL unless the engine has space to export the image. Returns how many bytes the
 * export uses on other_fd's disk. */
uint64_t engine_store_require_export(const struct engine_store *store, const char *id,
				     int other_fd);

/* Returns the engine's description of the image, or NULL after any failure. */
const struct json *engine_store_inspect(struct job *job, const char *id);
/* Gives the image's export to `take`, which returns 0. 0, or ERR_IO with msg. */
[[nodiscard]] int engine_store_export(struct job *job, const char *id,
				      int (*take)(void *context, struct slice bytes), void *context,
				      struct errmsg *msg);
/* Exports the image, and reads the export into x, which must be initialized. Returns 0, or an error
 * with msg. */
[[nodiscard]] int engine_store_describe(struct job *job, const char *id, struct image_export *x,
					struct image_offer *out, struct errmsg *msg);
/* Loads an archive. give: as `upload` in io/api_client.h. Returns the engine's error, or NULL. */
[[nodiscard]] const char *engine_store_load(struct job *job,
					    int (*give)(void *context, struct buf *out,
							struct errmsg *msg),
					    void *context);
/* Ends the archive early, for a job that fails during engine_store_load. The engine then removes
 * the part that it has received. If the connection just broke, containerd's store would keep that
 * part for a day. */
void engine_store_abandon(struct job *job);

/* Returns the name of swarmbox's own tag of this kind for the image id, or NULL if the id is
 * invalid. */
const char *engine_store_name(struct job *job, enum own_tag_kind kind, const char *id);
/* Returns the engine's id of the image that has our tag of that kind, or the id itself; or NULL. */
const char *engine_store_find(struct job *job, enum own_tag_kind kind, const char *id);
/* Returns the engine's id of the order's image if the node got it from another node, or else
 * NULL. */
const char *engine_store_find_borrowed(struct job *job);
void engine_store_tag(struct job *job, const char *image, const char *name);
void engine_store_untag(struct job *job, const char *name);
#endif
