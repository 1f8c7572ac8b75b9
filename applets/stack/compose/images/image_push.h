/* image_push.h - brings an image from the user's docker to the manager's engine. Pure.
 *
 * Only the layers that the manager asks for travel (images/image_offer.h), and no file is written
 * here. Calls upload.h, and the edge's programs.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGE_PUSH_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGE_PUSH_H
#include "applets/lib/cli/cli.h"

/* own: the image's inspection by the user's docker. The manager's image of that name changes only
 * if the new one is whole. 0, or an error with msg. */
[[nodiscard]] int image_push_send(struct cli *cli, const char *name, const struct json *own,
				  int quiet, struct errmsg *msg);
#endif
