/* step_images.h - refuses a pre_start step whose image its node cannot get. Pure.
 *
 * A built image is sent to a node only if it is the task's own image. If a step uses an image that
 * another service or a job builds, only the manager that has built it has it, and other nodes try
 * to pull it.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_STEP_IMAGES_H
#define SB_APPLETS_STACK_COMPOSE_UP_STEP_IMAGES_H
#include "applets/stack/compose/up/up.h"

/* Call it after up_check, and before the services get their images' versions. Returns ERR_INVALID
 * with u->msg if such a step may start on another node and no registry has its image. Warns if it
 * can start now, but another node would not get the build. */
[[nodiscard]] int step_images_check(struct up *u);
#endif
