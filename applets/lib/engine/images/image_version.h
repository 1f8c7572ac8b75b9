/* image_version.h - tells the versions of one tag apart. Pure. */
#ifndef SB_DOCKER_IMAGE_VERSION_H
#define SB_DOCKER_IMAGE_VERSION_H
#include "applets/lib/model/service.h"

/* A label on a service of `compose up`: "NODE=ID," for each manager, with the id that its engine
 * had for the image's name at the last deploy. A user's rollback keeps the current value. The value
 * ends with IMAGE_ENGINES_BUILT if the image is known not to come from a registry. */
#define IMAGE_ENGINES_LABEL "com.docker.stack.image.engines"
#define IMAGE_ENGINES_BUILT "built,"
/* On a service: the name of its image as a file or `stack set-image` has written it. */
#define IMAGE_WRITTEN_LABEL "com.docker.stack.image"
/* Two labels on a project's service after `stack set-image`: the image that its compose file named
 * at that time, and the version of that image which is used for the service's configuration
 * hash. */
#define IMAGE_FILE_LABEL   "com.docker.stack.image.file"
#define IMAGE_HASHED_LABEL "com.docker.stack.image.hashed"
/* A label on a container whose spec used to identify a registry's image by its id: "DIGEST@ID". */
#define IMAGE_FORMER_LABEL "com.docker.stack.image.former"

/* Returns the first digits of the spec's pushed id or digest; empty without one. c may be NULL. */
struct slice image_version_short(const struct container_spec *c);
/* Keeps the stored digest of a tag that no registry has resolved. If `stored` has the same tag with
 * a digest, copies the digest and its platforms to `task`, and returns 1. Without the digest, each
 * node would run whatever it has under that tag, which may be older. */
int image_version_keep(struct arena *a, const struct task_spec *stored, struct task_spec *task);
/* Copies IMAGE_ENGINES_LABEL from `from` to `to`, if `from` has that label. */
void image_version_carry(struct arena *a, const struct service_spec *from, struct service_spec *to);
/* Writes the version of the spec's image into its IMAGE_HASHED_LABEL. */
void image_version_note_hashed(struct arena *a, struct service_spec *spec);
/* Sets the image's version in c from IMAGE_HASHED_LABEL, if the service's labels include it. */
void image_version_use_hashed(struct arena *a, const struct labels *labels,
			      struct container_spec *c);
/* Makes c identify its image by the registry's digest instead of the id from `image push`. Both
 * must refer to the same image. */
void image_version_correct(struct arena *a, struct container_spec *c, const char *digest);
/* Returns the spec as it was before image_version_correct. Compare specs in this form, so that a
 * correction replaces no container. */
struct task_spec image_version_uncorrected(struct arena *a, const struct task_spec *task);
#endif
