/* persistent.h - the binds and anonymous volumes that a service keeps like named volumes. Pure.
 *
 * Each is a struct volume (volume.h), whose name tells its kind:
 *
 *	/srv/shop/data		a folder or file of the user's, to which tasks write
 *	shop:/run/shop		a tie: the project's tasks need that path of one host, but keep
 *				no data there, because they only read it or a boot empties it
 *	shop_db.anonymous.HASH	an anonymous volume that we have named
 *	64 hexadecimal digits	an engine's anonymous volume, which a service has taken over
 *
 * A volume's key says what it was used as: "shop:./data" or "shop_db:/var/lib/mysql". By that a
 * deploy finds it again, also from another folder and after the service was removed.
 *
 * KEEP_LABEL keeps all writable binds. FOLDERS_LABEL lists the persistent ones instead, a line for
 * each: the name, and perhaps a tab and the key. Results are in `a`, or borrowed from the
 * arguments.
 *
 * Docker's client sends only absolute paths. So in its `stack deploy` over a project, any source
 * that ends in `/data` is taken for `./data`, with a warning.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_LIB_MODEL_PERSISTENT_H
#define SB_APPLETS_LIB_MODEL_PERSISTENT_H
#include "applets/lib/model/host_path.h"
#include "applets/lib/model/volume.h"

/* On a volume that the image declares, and the user does not. */
#define PERSISTENT_IMAGE_LABEL "com.docker.volume.anonymous"
/* On each service of `compose up`. */
#define PERSISTENT_COMPOSE_LABEL "com.docker.compose.config-hash"
/* Ties a service to a host where no volume can. */
#define PERSISTENT_CONSTRAINT "node.id=="

#define PERSISTENT_ADVICE \
	"the container label swarmbox.volume.keep=true keeps it; =false ends this warning"
/* With the service's name and the target. */
#define PERSISTENT_VOLUME_WARNING \
	"each new task of %s starts without the data in %s: " PERSISTENT_ADVICE

/* Returns the path in the name of a folder or tie; NULL for any other text, and for NULL. */
const char *persistent_path(const char *name);
int persistent_is_tie(const char *name);
/* Returns 1 for the name of a volume of any kind. name may be NULL. */
int persistent_name_is_valid(const char *name);

/* Returns the name of the folder if the mount is a bind that may have data, else NULL. */
const char *persistent_bind_name(struct arena *a, const struct mount *m);
/* Returns 1 if the container binds that path, or something below it. */
int persistent_has_bind(const struct container_spec *c, const char *path);
/* Returns 1 if persistent_folders has any. c may be NULL in both. */
int persistent_has_folders(const struct container_spec *c);
/* Returns the container's folders and ties: name -> key, or "". */
struct labels persistent_folders(struct arena *a, const struct container_spec *c);
/* Adds a line to FOLDERS_LABEL, unless it has that name. */
void persistent_add_folder(struct arena *a, struct container_spec *c, const char *name,
			   const char *key);
/* Returns 1 if the engine should create the bind's missing source, as it does for Compose. */
int persistent_creates_source(struct arena *a, const struct labels *labels, const struct mount *m);

/* Return 1 for an anonymous volume without a name, with a name, and from an image. */
int persistent_is_nameless(const struct mount *m);
int persistent_is_anonymous(const struct mount *m);
int persistent_is_of_image(const struct mount *m);
/* Returns 1 if the name has the form of an anonymous volume's, also with a replica's slot. */
int persistent_looks_anonymous(const char *name);
/* Returns the container's mount at that target, or NULL. */
struct mount *persistent_find_mount(const struct container_spec *c, const char *target);
void persistent_add_mount(struct arena *a, struct container_spec *c, const struct mount *m);
const char *persistent_anonymous_key(struct arena *a, const char *service, const char *target);
/* Returns the alias (applets/manager/mounts/volume_alias.h) of the anonymous volume with this key
 * and name: the key, with the slot in which the name may end. */
const char *persistent_alias(struct arena *a, const char *key, const char *name);
/* Adds a part of the volume's id. That alias stays valid when another volume takes its place. */
const char *persistent_lasting_alias(struct arena *a, const char *alias, const char *name);
/* Returns a name that depends only on the arguments. */
const char *persistent_anonymous_name(struct arena *a, const char *service, const char *target,
				      int64_t salt);
/* Returns the name of the service that has had this anonymous volume; NULL for any other volume. */
const char *persistent_anonymous_owner(struct arena *a, const struct volume *v);
/* Returns a mount's source that gives this slot that volume, and each other slot one of its own. */
const char *persistent_for_slots(struct arena *a, const char *name, uint64_t slot);
/* Returns the key of the task's volume with this name, or NULL. */
const char *persistent_key(struct arena *a, const struct task *t, const char *name);
/* Returns 1 if KEEP_LABEL is false. */
int persistent_is_declined(const struct container_spec *c);
/* Returns 1 for a service with one replica and without KEEP_LABEL. */
int persistent_wants_warning(const struct service_spec *spec);
/* Returns 1 if the user has asked for a volume for each slot. */
int persistent_has_slot_volume(const struct container_spec *c);

/* Returns 1 if the service's tasks must not be gathered on one host: it is global, has ports of
 * the host, spreads its replicas, has a volume for each slot, or its KEEP_LABEL is false. */
int persistent_needs_spread(const struct service_spec *spec);
/* Returns 1 for a named volume on a host's disk. Also without a writer, it has data. */
int persistent_is_data_volume(const struct mount *m);
/* Returns 1 if all replicas stay with this volume of theirs: because of a folder, or because
 * TOGETHER_LABEL lists it, with commas. */
int persistent_stays_together(const struct service_spec *spec, const char *name);

/* Returns the constraint of `had` that names a node's id and that `spec` lacks, or NULL. */
const char *persistent_find_constraint(const struct service_spec *had,
				       const struct service_spec *spec);
/* Points the binds of a stack's spec from a project's folders in this checkout to those that have
 * the data. checkout: NULL if it is not known; then the paths' ends decide. Returns one of the
 * changed mounts, or NULL. */
const struct mount *persistent_follow_project(struct arena *a, const struct service_spec *stored,
					      struct service_spec *spec, const char *checkout);
/* Lets a spec that is not from `compose up` keep what the stored one keeps, unless KEEP_LABEL is
 * false. */
void persistent_inherit(struct arena *a, const struct service_spec *stored,
			struct service_spec *spec);
/* The same for a manager, which also names the anonymous volumes under KEEP_LABEL.
 * stored may be NULL. */
void persistent_complete(struct arena *a, const struct service_spec *stored,
			 struct service_spec *spec);
#endif
