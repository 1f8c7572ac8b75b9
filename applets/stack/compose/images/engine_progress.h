/* engine_progress.h - sends a pull, push or build to the manager's engine. Pure.
 *
 * It finds the registry's login, and prints the engine's progress. Errors are as in
 * project/project.h. */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_ENGINE_PROGRESS_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_ENGINE_PROGRESS_H
#include "applets/stack/compose/project/project.h"

/* Returns the header X-Registry-Auth for an image, or NULL. */
const char *engine_progress_login_header(struct cli *cli, const char *image);
/* Like registry_auth_query, but a login that cannot be read is treated as absent. */
[[nodiscard]] int engine_progress_login(struct cli *cli, const char *image, const char **query,
					struct errmsg *msg);
/* Sends a POST whose answer is an engine's progress stream, and prints the progress unless `quiet`.
 * `source` is the context for r's upload. */
[[nodiscard]] int engine_progress_post(struct cli *cli, struct cli_request *r, void *source,
				       int quiet, struct errmsg *msg);
#endif
