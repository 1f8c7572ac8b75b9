/* persistent.h - the binds and anonymous volumes that a service keeps like named volumes. Pure.
 *
 * Each is a struct volume (volume.h), whose name shows its kind:
 *
 *	/srv/shop/data		a folder or file of the user's, to which tasks write
 *	shop:/run/shop		a tie: the project's tasks need that path of one host, but keep
 *				no data there, because they only read it or a boot empties it
 *	shop_db.anonymous.HASH	an anonymous volume that we have named
 *	64 hexadecimal digits	an engine's anonymous volume, which a service has taken over
 *
 * A volume's key says what it was used as: "shop:./data" or "shop_db:/var/lib/mysql". A deploy
 * finds the volume again by its key, even from another folder or after the service was removed.
 *
 * KEEP_LABEL makes all writable binds persistent. Alternatively, FOLDERS_LABEL lists the persistent
 * ones, a line for each: the name, and optionally a tab and the key. Results are in `a`, or
 * borrowed from the arguments.
 *
 * Docker's client sends only absolute paths. So when its `stack deploy` replaces a project, any
 * source that ends in `/data` is assumed to be `./data`, with a warning.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_LIB_MODEL_PERSISTENT_H
#define SB_APPLETS_LIB_MODEL_PERSISTENT_H
#include "applets/lib/model/host_path.h"
#include "applets/lib/model/volume.h"

/* The label on a volume that the image declares, and the user does not. */
#define PERSISTENT_IMAGE_LABEL "com.docker.volume.anonymous"
/* The label on each service that `compose up` has deployed. */
#define PERSISTENT_COMPOSE_LABEL "com.docker.compose.config-hash"
/* The start of a constraint that ties a service to a host, for cases in which no volume can. */
#define PERSISTENT_CONSTRAINT "node.id=="

#define PERSISTENT_ADVICE \
	"the container label swarmbox.volume.keep=true keeps it; =false ends this warning"
/* The format takes the service's name and the mount's target. */
#define PERSISTENT_VOLUME_WARNING \
	"each new task of %s starts without the data in %s: " PERSISTENT_ADVICE

/* Returns the host path in a volume name of the form "/PATH" or "PROJECT:/PATH". Returns NULL for
 * any other text, and for NULL. */
const char *persistent_path(const char *name);
bool persistent_is_tie(const char *name);
/* Returns true for the name of a volume of any kind. name may be NULL. */
bool persistent_name_is_valid(const char *name);

/* Returns the name of the folder if the mount is a bind that may have data, else NULL. */
const char *persistent_bind_name(struct arena *a, const struct mount *m);
/* Returns true if the container binds that path, or something below it. */
bool persistent_has_bind(const struct container_spec *c, const char *path);
/* Returns true if persistent_folders would return anything. c may be NULL for both functions. */
bool persistent_has_folders(const struct container_spec *c);
/* Returns the host paths that the swarm treats as the container's volumes. Each maps the volume's
 * name to what it is used as, such as "shop:./data", or to "". */
struct labels persistent_folders(struct arena *a, const struct container_spec *c);
/* Adds a line with the volume's name and key to FOLDERS_LABEL, unless the label already lists that
 * name. */
void persistent_add_folder(struct arena *a, struct container_spec *c, const char *name,
			   const char *key);
/* Returns true if the engine should create the bind's missing source, as it does for Compose. */
bool persistent_creates_source(struct arena *a, const struct labels *labels, const struct mount *m);

/* These return true for an anonymous volume that has no name yet, that has a name, and that the
 * image declares, respectively. */
bool persistent_is_nameless(const struct mount *m);
bool persistent_is_anonymous(const struct mount *m);
bool persistent_is_of_image(const struct mount *m);
/* Returns true if the name has the form of an anonymous volume's, with or without a replica's
 * number. */
bool persistent_looks_anonymous(const char *name);
/* Returns the container's mount at that target, or NULL. */
struct mount *persistent_find_mount(const struct container_spec *c, const char *target);
void persistent_add_mount(struct arena *a, struct container_spec *c, const struct mount *m);
const char *persistent_anonymous_key(struct arena *a, const char *service, const char *target);
/* Returns the name that users see (applets/manager/mounts/volume_alias.h) for the anonymous volume
 * with this key and stored name. It is the key, such as "shop_db:/data", plus the replica's number
 * if the stored name ends in one. */
const char *persistent_alias(struct arena *a, const char *key, const char *name);
/* Returns the alias extended by a part of the volume's id. This form stays valid when another
 * volume takes the volume's place. */
const char *persistent_lasting_alias(struct arena *a, const char *alias, const char *name);
/* Returns the name for an anonymous volume. It depends only on the arguments. */
const char *persistent_anonymous_name(struct arena *a, const char *service, const char *target,
				      int64_t salt);
/* Returns the name of the service that has had this anonymous volume; NULL for any other volume. */
const char *persistent_anonymous_owner(struct arena *a, const struct volume *v);
/* Returns a mount source, as a template, that expands to `name` for the replica with the number
 * `slot`, and to a separate volume for each other replica. */
const char *persistent_for_slots(struct arena *a, const char *name, uint64_t slot);
/* Returns what the task uses the named volume as, such as "shop:./data" or
 * "shop_db:/var/lib/mysql"; or NULL. */
const char *persistent_key(struct arena *a, const struct task *t, const char *name);
/* Returns true if KEEP_LABEL is false. */
bool persistent_is_declined(const struct container_spec *c);
/* Returns true for a service with one replica and without KEEP_LABEL. */
bool persistent_wants_warning(const struct service_spec *spec);
/* Returns true if the user has asked for a separate volume for each replica. */
bool persistent_has_slot_volume(const struct container_spec *c);

/* Returns true if the service's tasks must not be gathered on one host: it is global, has ports of
 * the host, spreads its replicas, has a volume for each replica, or its KEEP_LABEL is false. */
bool persistent_needs_spread(const struct service_spec *spec);
/* Returns true for a named volume on a host's disk. It counts as data even if no task writes to
 * it. */
bool persistent_is_data_volume(const struct mount *m);
/* Returns true if all of the service's replicas must run on the host of this volume: because of a
 * folder, or because the comma-separated TOGETHER_LABEL lists the volume. */
bool persistent_stays_together(const struct service_spec *spec, const char *name);

/* Returns the constraint of `had` that names a node's id and that `spec` lacks, or NULL. */
const char *persistent_find_constraint(const struct service_spec *had,
				       const struct service_spec *spec);
/* For a stack's spec that replaces a Compose project's: redirects the binds of folders in the
 * user's project folder (`checkout`) to the folders that have the data. If checkout is NULL, paths
 * are matched by their ends. Returns one of the changed mounts, or NULL. */
const struct mount *persistent_follow_project(struct arena *a, const struct service_spec *stored,
					      struct service_spec *spec, const char *checkout);
/* Makes a spec that is not from `compose up` keep the same folders and volumes as the stored spec,
 * unless KEEP_LABEL is false. */
void persistent_inherit(struct arena *a, const struct service_spec *stored,
			struct service_spec *spec);
/* Like persistent_inherit, for a manager. With KEEP_LABEL, it also gives names to the anonymous
 * volumes. stored may be NULL. */
void persistent_complete(struct arena *a, const struct service_spec *stored,
			 struct service_spec *spec);
#endif
