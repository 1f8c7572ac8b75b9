/* image_push.h - sends an image from the user's docker to the manager's engine. Pure.
 *
 * Only the layers that the manager asks for are sent (images/image_offer.h), and no file is written
 * here. It uses upload.h, and runs docker through struct compose_edge.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGE_PUSH_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGE_PUSH_H
#include "applets/lib/cli/cli.h"

/* Sends the image. `own` is the output of `docker image inspect` for it. The manager's image of
 * that name changes only if the new one arrives completely. Returns 0, or an error with msg. */
[[nodiscard]] int image_push_send(struct cli *cli, const char *name, const struct json *own,
				  int quiet, struct errmsg *msg);
#endif
