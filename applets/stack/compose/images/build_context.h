/* build_context.h - the files of a build, and of `cp`. Pure. Errors are as in project/project.h. */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_BUILD_CONTEXT_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_BUILD_CONTEXT_H
#include "applets/stack/compose/project/project.h"

/* Sends a build's folder and Dockerfile to the manager's engine. query: its other parameters. */
[[nodiscard]] int build_context_build(struct project *p, const struct stack_build *b,
				      const char *query, int quiet, struct errmsg *msg);
/* Sends r with a tar archive of a file or folder, which has this name there; "": its content. */
[[nodiscard]] int build_context_send(struct project *p, struct cli_request *r, const char *path,
				     const char *name, struct errmsg *msg);
/* For a build that is not remote: its Dockerfile's path, and its text, which may be inline. */
const char *build_context_dockerfile(struct arena *a, const struct stack_build *b);
[[nodiscard]] int build_context_read_dockerfile(struct cli *cli, const struct stack_build *b,
						struct slice *text, struct errmsg *msg);
/* As base64_decode, also for the alphabet of URLs. */
[[nodiscard]] int build_context_decode(struct arena *a, struct slice encoded, struct buf *out);
#endif
