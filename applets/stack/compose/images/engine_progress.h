/* engine_progress.h - a pull, push or build on the manager's engine: its login, and the progress
 * that it answers with. Pure. Errors are as in project/project.h. */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_ENGINE_PROGRESS_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_ENGINE_PROGRESS_H
#include "applets/stack/compose/project/project.h"

/* Returns the header X-Registry-Auth for an image, or NULL. */
const char *engine_progress_login_header(struct cli *cli, const char *image);
/* As registry_auth_query, but a login that cannot be read counts as absent. */
[[nodiscard]] int engine_progress_login(struct cli *cli, const char *image, const char **query,
					struct errmsg *msg);
/* Sends a POST whose answer is an engine's stream of progress, and prints that unless quiet.
 * source: the context for r's upload. */
[[nodiscard]] int engine_progress_post(struct cli *cli, struct cli_request *r, void *source,
				       int quiet, struct errmsg *msg);
#endif
