/* image.h - requests to the engine about images. Pure. */
#ifndef SB_DOCKER_IMAGE_H
#define SB_DOCKER_IMAGE_H
#include "docker/docker.h"

/* Answered with 200 if the image exists, 404 if it must be pulled. */
struct docker_request image_inspect_request(struct arena *a, const char *image);

/* Where the engine's image of a name has come from. */
enum image_origin {
	IMAGE_MISSING,
	IMAGE_FIXED,	/* it was built, loaded or tagged here; or the name is an id or a digest */
	IMAGE_PULLED,	/* the registry of that name has had it */
	IMAGE_FETCHED,	/* from another node */
	IMAGE_UNSURE,	/* containerd's store and Podman give a digest to built images, too */
};

struct image {
	const char *id;		/* "": the answer has no id */
	enum image_origin origin;
	int is_ours;		/* it has the OWN_TAG_PULLED of that name */
	const char *with_digest;	/* "REPOSITORY@DIGEST"; NULL: it is no registry's */
	const char *architecture;	/* NULL or "": unknown */
};

/* What an engine shows of an image's origin. From API 1.53 on, Docker shows that an image has
 * met no registry. */
enum image_store { IMAGE_STORE_DOCKER, IMAGE_STORE_PODMAN, IMAGE_STORE_NAMING };

enum image_store image_store_of(const struct docker_versions *engine);
/* Reads the answer with the status 200 to an inspection of that name. Texts are in a. */
struct image image_parse(struct arena *a, struct slice body, const char *name,
			 enum image_store store);
/* The same for a parsed answer. */
struct image image_describe(struct arena *a, const struct json *about, const char *name,
			    enum image_store store);
/*
 * Decides whether an image was built or pulled, from its description's origin and the status of
 * image_proof_request; 0: no answer. An image counts as pulled only by swarmbox's own pull, by the
 * classic store's digest, or by the registry's yes. Treat IMAGE_UNSURE so that nothing is lost:
 * hold and save the version as a built one, pull nothing over it, and ask again later.
 */
enum image_origin image_settle(struct arena *a, enum image_origin shown, const char *name,
			       int status);
/* Returns 1 if a request that has failed with a login deserves one try without it. A registry
 * refuses an expired login also for a public image, and engines report that with any status. */
int image_may_blame_login(int status);
/* Gives the image a further name, "REPOSITORY:TAG". Answered with 201, or 404. */
struct docker_request image_tag_request(struct arena *a, const char *image, const char *name);
/* Removes a name, and with the last name the image, but not its parents. Answered with 200, 404,
 * or 409 if a container uses the image. */
struct docker_request image_remove_request(struct arena *a, const char *name);
/*
 * Builds POST /images/create. The tag is the text after the last ':' that follows the last '/'; a
 * digest counts as the tag; without either it is "latest". registry_auth: credentials in the form
 * of the header X-Registry-Auth, or NULL. The answer is a stream of lines.
 */
struct docker_request image_pull_request(struct arena *a, const char *image,
					 const char *registry_auth);
/* Asks the registry for the image's manifest, and stores nothing. Answered with the registry's
 * status. Podman lacks this request. */
struct docker_request image_manifest_request(struct arena *a, const char *image,
					     const char *registry_auth);
/* Asks whether the registry has the engine's image. */
struct docker_request image_proof_request(struct arena *a, const char *with_digest,
					  const char *registry_auth, enum image_store store);
/* Lists the containers of an image, also the stopped ones. */
struct docker_request image_users_request(struct arena *a, const char *name);
/* Returns the failure that a message of a pull, push, build or load reports, as a part of root;
 * empty if it reports none. */
struct slice image_message_error(const struct json *root);
/* Returns why the pull failed, if this line of the answer reports a failure; else NULL. In a. */
const char *image_pull_error(struct arena *a, struct slice line);
/* Returns why POST /images/load has failed, given its whole answer; else NULL. In a. */
const char *image_load_error(struct arena *a, int status, struct slice body);
/* Returns the name or id of the last image that this answer reports as loaded, or "". In a. */
const char *image_load_name(struct arena *a, struct slice body);
#endif
