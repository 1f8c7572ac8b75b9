/* registry_auth.h - finds the user's credentials for an image's registry. Pure. */
#ifndef SB_APPLETS_CLI_REGISTRY_AUTH_H
#define SB_APPLETS_CLI_REGISTRY_AUTH_H
#include "applets/lib/cli/cli.h"

/*
 * Sets *query to "registryAuth=...", a parameter for a request that creates or updates a service
 * with this image; "" if the user has not logged in there. Takes the first login that it finds: in
 * $DOCKER_AUTH_CONFIG, in $REGISTRY_AUTH_FILE, in config.json in $DOCKER_CONFIG or ~/.docker, or in
 * Podman's default files (auth_file.h). A file may name a credential helper, which is asked once
 * for each registry.
 * 0, or an error with msg.
 */
int registry_auth_query(struct cli *cli, const char *image, const char **query,
			struct errmsg *msg);
/* Prints a warning for each registry of these images that has no login, for --with-registry-auth.
 * Docker Hub's official images are public: they count only if no image has a login. It
 * also warns if Docker's login hides a different one of Podman. */
void registry_auth_warn(struct cli *cli, struct strings images);
/* The same for a list of struct service_spec. */
void registry_auth_warn_of_services(struct cli *cli, const struct list *specs);
/* Parses that config.json into the command's arena. *path is set in any case. 0, ERR_NOT_FOUND, or
 * another error with msg. */
int docker_config_read(struct cli *cli, const struct json **root, const char **path,
		       struct errmsg *msg);
#endif
