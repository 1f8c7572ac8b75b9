/* image.h - requests to the engine about images. Pure. */
#ifndef SB_DOCKER_IMAGE_H
#define SB_DOCKER_IMAGE_H
#include "docker/docker.h"

/* Answered with 200 if the image exists, 404 if it must be pulled. */
struct docker_request image_inspect_request(struct arena *a, const char *image);
/*
 * Builds POST /images/create. The tag is the text after the last ':' that follows the last '/'; a
 * digest counts as the tag; without either it is "latest". registry_auth: credentials in the form
 * of the header X-Registry-Auth, or NULL. The answer is a stream of lines.
 */
struct docker_request image_pull_request(struct arena *a, const char *image,
					 const char *registry_auth);
/* Returns why the pull failed, if this line of the answer reports a failure; else NULL. In a. */
const char *image_pull_error(struct arena *a, struct slice line);
/* Returns why POST /images/load has failed, given its whole answer; else NULL. In a. */
const char *image_load_error(struct arena *a, int status, struct slice body);
#endif
