/* docker_context.h - finds the address and the certificates of one of docker's contexts. Pure.
 *
 * Docker keeps contexts in the folder of its configuration: contexts/meta/ID/meta.json and
 * contexts/tls/ID/docker/{ca,cert,key}.pem, where ID is the SHA-256 sum of the name.
 */
#ifndef SB_APPLETS_CLI_DOCKER_CONTEXT_H
#define SB_APPLETS_CLI_DOCKER_CONTEXT_H
#include "base/arena.h"
#include "base/err.h"

/* In a context's Metadata: the address of the swarm's API, if the endpoint is the bare engine. */
#define DOCKER_CONTEXT_SWARM "SwarmboxHost"

/* Returns the folder of docker's configuration from $DOCKER_CONFIG and $HOME, which may be NULL. */
const char *docker_context_config(struct arena *a, const char *docker_config, const char *home);
/* Returns CONFIG/contexts/KIND/ID, in a. kind: "meta" or "tls". */
const char *docker_context_folder(struct arena *a, const char *config, const char *kind,
				  const char *name);
/* Reads the API's address from the text of a context's meta.json, into a. Returns 0, or with msg:
 * ERR_INVALID if it has no address, or ERR_UNSUPPORTED if the context does not verify its
 * server. */
[[nodiscard]] int docker_context_host(struct arena *a, struct slice meta, const char **host,
				      struct errmsg *msg);
#endif
