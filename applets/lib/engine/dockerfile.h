/* dockerfile.h - what Docker's classic builder would make of a Dockerfile. Pure.
 *
 * That builder skips a heredoc, ignores some newer options, and has none of the arguments that
 * BuildKit sets. Source: the Dockerfile reference.
 */
#ifndef SB_DOCKER_DOCKERFILE_H
#define SB_DOCKER_DOCKERFILE_H
#include "base/err.h"
#include "applets/lib/model/table.h"

enum dockerfile_builder {
	DOCKERFILE_CLASSIC,
	DOCKERFILE_PODMAN_4, /* checks an instruction's options itself */
	DOCKERFILE_PODMAN_4_8, /* also reads heredocs */
	DOCKERFILE_PODMAN_5, /* 5 and later: reads all instructions, but ignores `# syntax` */
};

/* Returns 0 if that builder builds the same as BuildKit; else ERR_UNSUPPORTED, with the line and
 * its feature in msg. A stage that the image does not need may be misread. Another frontend's file
 * passes if it has only Docker's instructions. target: the last stage, or NULL. */
[[nodiscard]] int dockerfile_check(struct slice text, const char *target,
				   enum dockerfile_builder builder, struct errmsg *msg);
/* Returns the line of a WORKDIR whose new folder would belong to the stage's USER only with
 * BuildKit. Returns 0 if there is none. After a `chown`, it assumes that the author has set the
 * owners. */
unsigned dockerfile_find_users_workdir(struct slice text);
/* Returns "NAME=value" for BuildKit's TARGET* and BUILD* arguments, in a. A platform is
 * [OS/]ARCHITECTURE[/VARIANT]. If `text` is not NULL, it is a Dockerfile, and only the arguments
 * that it mentions are returned. */
struct strings dockerfile_arguments(struct arena *a, const char *text, const char *target_platform,
				    const char *build_platform);
/* Returns the text with a line that makes these arguments global defaults, as in BuildKit. In a. */
const char *dockerfile_declare(struct arena *a, const char *text, const struct strings *arguments);
#endif
