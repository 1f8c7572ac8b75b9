/* set_image.h - `stack set-image`, which needs only the routes of a deploy token. Pure. */
#ifndef SB_STACK_SET_IMAGE_H
#define SB_STACK_SET_IMAGE_H
#include "applets/lib/cli/cli.h"

struct set_image_options {
	int detach, force, rolls_back, skips_failed;
	const char *message;
};

extern const struct option set_image_rows[];

/* Runs the command, and returns its exit status. */
[[nodiscard]] int set_image_run(struct cli *cli);
#endif
