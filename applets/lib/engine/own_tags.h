/* own_tags.h - the tags by which swarmbox holds and recognizes images in an engine. Pure.
 *
 * containerd's image store forgets an image when a build takes its last tag, and an image's id
 * differs between the stores. So each image that we need or have fetched has tags in one repository
 * that no registry serves. Such a tag is called a key, and is KIND-HEX.
 */
#ifndef SB_DOCKER_OWN_TAGS_H
#define SB_DOCKER_OWN_TAGS_H
#include "docker/docker.h"
#include "applets/lib/model/service.h"

#define OWN_TAGS_REPOSITORY "swarmbox.invalid/image"
#define OWN_TAGS_KEPT	    "swarmbox.invalid/kept" /* see own_tags_kept_name */

enum own_tag_kind {
	OWN_TAG_NONE, /* the text is no key */
	OWN_TAG_PUSHED, /* HEX: the id that the image had on the host of `image push` */
	OWN_TAG_NAMED, /* HEX: the SHA-256 of a name that we gave to the image after a fetch */
	OWN_TAG_CONFIG, /* HEX: the digest of the image's configuration, equal in all stores */
	/* HEX as for OWN_TAG_CONFIG, but the engine may not have checked the layers */
	OWN_TAG_LOADING,
	OWN_TAG_PULLED, /* HEX: the SHA-256 of a name that the engine got from our pull */
	OWN_TAG_LENT, /* another node has sent a registry's image, see own_tags_of_loan */
};

enum { OWN_TAG_SIZE = 80 }; /* holds a key, or an id, with its NUL */

enum own_tag_kind own_tags_kind(struct slice key);
/* Returns the key of that kind for "sha256:HEX", in a; NULL if id is NULL or has another form. */
const char *own_tags_of_id(struct arena *a, enum own_tag_kind kind, const char *id);
/* Returns the key of OWN_TAG_NAMED, in a. All spellings of a name have the same key. */
const char *own_tags_of_name(struct arena *a, const char *name);
/* Returns the key under which nodes may hold the spec's image: pushed or named. Returns NULL if
 * spec is NULL, or if its image comes only from a registry. */
const char *own_tags_of_spec(struct arena *a, const struct container_spec *spec);
/* Returns the key of OWN_TAG_PULLED for an image's name, in a. If the name has a digest, its tag is
 * ignored. */
const char *own_tags_of_pull(struct arena *a, const char *name);
/* Returns the key by which a prune recognises the spec's image: that of its pushed id, or else of
 * its pull. NULL: spec is NULL, or has no image. */
const char *own_tags_of_need(struct arena *a, const struct container_spec *spec);
/* Returns true if a node may accept the spec's image from a worker. No node can check such an image
 * against its registry's digest, so the container must have no privileges on its host. */
bool own_tags_trusts_workers(const struct task_spec *task);
/* Returns the key of OWN_TAG_LENT, in a: the tag for a registry's image that another node has sent.
 * It depends on the service and on own_tags_trusts_workers, so that an image from a worker is used
 * for nothing else. */
const char *own_tags_of_loan(struct arena *a, const char *service_id, const struct task_spec *task);
/* Returns "sha256:HEX" of a valid key, in a. */
const char *own_tags_id(struct arena *a, const char *key);
/* Returns "REPOSITORY:KEY", in a. */
const char *own_tags_reference(struct arena *a, const char *key);
/* Returns the tag that preserves a project's image after another project has given `name` to a
 * different image, in a. */
const char *own_tags_kept_name(struct arena *a, const char *project, const char *name);
/* Returns the key in an entry of RepoTags, as a part of it; empty for any other tag. */
struct slice own_tags_key(struct slice reference);
/* Returns the request that lists the images with our tags, as a JSON array. */
struct docker_request own_tags_list_request(struct arena *a);
#endif
